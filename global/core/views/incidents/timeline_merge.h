/* Merges the timeline entries that all global nodes have recorded for an incident into the single
 * timeline that the API shows. */
#pragma once

#include "global/core/incidents/record/timeline_mirror.h"

struct global;
struct incident;
struct json_writer;

/* Returns the entries in order. They borrow from the incident and the arena. The caller frees the
 * list with VEC_CLEAR. */
struct gathered_entries timeline_merge(const struct global *g, const struct incident *i,
                                       struct arena *a);
/* Writes the "timeline" and "timeline_left_out" fields. The result is the same on all nodes once
 * they have exchanged their entries. */
void timeline_view(struct json_writer *w, const struct global *g, const struct incident *i);
