/* Derives what an answer or a message covers where its exact list of episodes is missing, because
 * the list has overflowed, a mirror was shortened, or the Message fact was compacted. */
#pragma once

#include "global/core/incidents/record/incident.h"

/* Adds the rows of the covered firings and the hashes of their alerts to a new ack. A snooze uses
 * the hashes to recognize later firings of the same alerts. */
void ack_add_rows_and_hashes(const struct global *g, const struct incident *i, struct ack *a);
/* Returns whether an ack that lists no episodes covers the report through its list of alerts. */
bool ack_covers_by_hash(const struct global *g, const struct ack *a, const struct report *report);
/* Adds to `ret` the firings that had begun when a message without a Message fact was sent. The
 * message may have left up to `rounded_up_ms` before `sent_wall_ms`. */
void firings_begun_by(const struct global *g, const struct incident *i, int64_t sent_wall_ms,
                      int64_t rounded_up_ms, struct firing_set *ret);
