/* The part of the adapter for releases up to 0.4.0 that needs the incident's alerts. The rest is in
 * common/core/escalation/facts. See docs/decisions/paging-facts.md. */
#pragma once

#include "global/core/incidents/record/incident.h"

/* Completes the fields from which an older node or edge derives the coverage of a new ack. */
void older_export_ack(const struct global *g, const struct incident *i, struct ack *a);
/* Returns whether an ack that lists no episodes covers the report through its list of alerts. */
bool older_ack_covers(const struct global *g, const struct ack *a, const struct report *report);
/* Adds to `ret` the firings that had begun when a message without a Message fact was sent. The
 * message may have left up to `rounded_up_ms` before `sent_wall_ms`. */
void older_message_firings(const struct global *g, const struct incident *i, int64_t sent_wall_ms,
                           int64_t rounded_up_ms, struct firing_set *ret);
/* Release 0.1.0 stored only the time of a step. This adds the firings that had begun by then. */
void older_restore_step(const struct global *g, struct incident *i);
