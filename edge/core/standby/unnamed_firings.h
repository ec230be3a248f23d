/* Finds out whether all pages of a run are about alerts that are gone, in which case the first step
 * gets an extra page for the remaining alerts (M2). These pages are spaced, and the edges share the
 * spacing through the incident's record. */
#pragma once

#include "common/base/now.h"

struct edge;
struct json_view;
struct json_writer;
struct standby_incident;

/* Updates i->only_unnamed. */
void standby_unnamed_review(const struct edge *e, struct standby_incident *i, struct now now);
void standby_spacing_write(struct json_writer *w, const struct standby_incident *i);
/* Returns whether the record has an extra page that this edge did not know. */
bool standby_spacing_merge(struct standby_incident *i, const struct json_view *record,
                           struct now now);
