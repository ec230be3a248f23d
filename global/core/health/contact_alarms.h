/* Decides when to raise TocsinSiteSilent and TocsinEdgeMissing. The cluster judges, so a site or an
 * edge is out of contact only if no global node that this node can reach is in contact with it. */
#pragma once

#include "common/base/str.h"

struct global;
struct out;

/* Updates the alarms if `due_mono_ms` has passed or any contact has changed. Returns the time to
 * pass as `due_mono_ms` in the next call. */
int64_t contact_alarms_run(struct global *g, int64_t due_mono_ms, struct out *out);
