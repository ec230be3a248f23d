/* Keeps the alerts of senders that post each event once, to one edge (edge/core/senders/protocols).
 * The records in this module are authoritative, and each open record is raised as an ordinary alert
 * that does not expire. Without senders and records, the module has no timers and sends nothing. */
#pragma once

#include "common/core/engine/engine.h"

struct edge;
struct labels;
struct sender_alerts;

struct sender_alerts *sender_alerts_new(void);
void sender_alerts_free(struct sender_alerts *s);

/* Applies the new configuration. The alerts of a removed sender stay open. */
void sender_alerts_config(struct edge *e, struct out *out);
/* Restores a row of kind EDGE_ROW_SENDER_ALERT. */
MUST_CHECK int sender_alerts_restore(struct edge *e, struct str value, struct now now,
                                     struct err *err);
void sender_alerts_start(struct edge *e, struct now now, struct out *out);
/* Runs the timers, before the uplink runs. Returns the next wake-up time. */
int64_t sender_alerts_run(struct edge *e, struct now now, struct out *out);

/* Writes a slice of the rows that no response waits for. Their commit starts the next step. */
void sender_alerts_write_rows(struct edge *e, struct now now, struct out *out);
/* Marks all records to be written again, after the database has rejected rows. */
void sender_alerts_rewrite_rows(struct edge *e);
/* Returns when this edge accepted a resolve for the sender and the key in the labels. Returns 0 if
 * it has not, or if the alert is open again. A nonzero `ended_mono_ms` is the time of a resolve at
 * another edge, which ends the alert. A trigger since then begins a new episode. */
int64_t sender_alerts_exchange_resolve(struct edge *e, struct labels labels, int64_t ended_mono_ms,
                                       struct now now, struct out *out);
