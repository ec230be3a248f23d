/* M10: an edge that is away still reports the alerts that have resolved since. These reports, and
 * the resolves that override them, outlive their incident, so that the edge's return pages no one.
 */
#pragma once

#include "common/base/base.h"

struct global;
struct report;
struct out;

bool report_is_tombstone(const struct global *g, const struct report *report);
/* Deletes the reports that have outlived their incident and are not tombstones anymore. */
void report_tombstones_purge(struct global *g, struct out *out);
