/* The adapter between the facts of an incident and the rows, mirrors and messages of releases up to
 * 0.4.0, which record only times. Importing this node's own output adds nothing. See
 * docs/decisions/paging-facts.md. */
#pragma once

#include "global/core/incident/incident.h"

/* Completes the fields from which an older node or edge derives the coverage of a new ack. */
void older_export_ack(const struct global *g, const struct incident *i, struct ack *a);
/* Records for older nodes that the incident has reopened with the member's alert. */
void older_export_end(struct incident *i, const struct member *m, bool notified);

/* Derives the End facts of a row that has none. */
void older_import_row(struct incident *i);
/* Derives End facts from the reopenings of a mirror that has none, before the mirror is merged. */
void older_import_mirror(struct incident *i, const struct shared_incident *remote);
/* An older release continues its run after the firings have ended. If it has paged since then, that
 * run counts as the new one. */
void older_import_run(struct incident *i, const struct incident *remote, bool has_new_step);
/* Returns how many gaps preceded an ack or a message of which only the time is known. */
unsigned older_gaps_before(const struct incident *i, int64_t wall_ms);
/* Returns whether an ack that lists no episodes covers the member through its list of alerts. */
bool older_ack_covers(const struct global *g, const struct ack *a, const struct member *m);
/* Adds to `ret` the firings that had begun when a message without a Message fact was sent. */
void older_message_firings(const struct global *g, const struct incident *i, int64_t sent_wall_ms,
                           struct firing_set *ret);
