/* Resolves an incident at a user's request, even if its alerts are still firing. */
#pragma once

#include "common/base/str.h"

struct global;
struct incident;
struct stream_cursors;
struct out;

void incident_force_resolve(struct global *g, struct incident *i, struct str user,
                            struct str comment, struct out *out);
/* Moves firing alerts to the next generation if the node that forced the resolve had not received
 * them. `known` holds the rows that that node had received. If it is NULL, the alerts first seen
 * after `since_wall_ms` are moved. */
void incident_move_unforced_alerts(struct global *g, struct incident *i,
                                   const struct stream_cursors *known, int64_t since_wall_ms,
                                   struct out *out);
/* Moves the alerts that a user has resolved in `i` out of another generation, which they had joined
 * on this node. */
void incident_adopt_forced_alerts(struct global *g, struct incident *i, struct incident *other,
                                  struct out *out);
/* Undoes a forced resolve that could not be stored, so that the firing alerts have an open incident
 * again. */
void incident_undo_force_resolve(struct global *g, struct incident *i, struct out *out);
