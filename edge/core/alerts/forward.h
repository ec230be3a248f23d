/* Forwards alerts to the global tier: turns their transitions into spool rows, and passes the
 * engine's inputs on to the uplink. Without a federation, nothing is forwarded.
 *
 * Call forward_config with the first configuration, restore the uplink's rows, and then call
 * forward_start. All rows that a step writes go into that step's transaction. */
#pragma once

#include "common/core/alerts/alert_table.h"
#include "common/core/engine/engine.h"

struct edge;
struct out;

/* Applies the new configuration in edge_config(e). The first call must come before any row is
 * restored. */
void forward_config(struct edge *e, struct now now, struct out *out);

/* Applies reports_for to the forwarded alerts and to the copies of the global silences. */
void forward_follow_sites(struct edge *e, struct now now, struct out *out);
void forward_start(struct edge *e, const struct engine_start *start, struct now now,
                   struct out *out);

/* Returns whether the spool has room for `new_episodes` more firing alerts, after freeing the rows
 * that enough global nodes have. If it does not, the caller still notifies the alerts locally but
 * responds with 503. Forwarding is retried when the sender repeats the alerts. */
bool forward_admits(struct edge *e, size_t new_episodes, struct out *out);

/* Appends a spool row for a transition of a forwarded alert. ALERT_NEW and ALERT_REFIRED open an
 * episode. ALERT_RESOLVED and ALERT_TIMED_OUT close it, with the reason "explicit" or "timeout".
 * Returns true if the response to the sender must wait for this step's transaction. The caller
 * updates a->forwarded afterwards.
 *
 * Muted alerts are forwarded too. The row that opens an episode records whether the alert is
 * suppressed at that moment, and each later change is a separate transition (see
 * suppression_changes.c). A restored alert already has `forwarded` set and gets no new row, unless
 * its spool row is missing. */
bool forward_on_alert(struct edge *e, struct alert *a, enum alert_change change, struct now now,
                      struct out *out);

/* Records that the sender has repeated a firing alert that is already forwarded. */
void forward_repeated(struct edge *e, const struct alert *a, struct now now, struct out *out);

/* Stores in *ret_suppressed the suppression cause from the alert's newest spool row. The string is
 * valid until the spool next changes. Returns false if the spool does not have the alert as
 * firing. */
bool forward_last_sent(const struct edge *e, const struct alert *a, struct str *ret_suppressed);
/* Returns the end of the suppression in the alert's newest spool row, or 0. */
int64_t forward_last_sent_until(const struct edge *e, const struct alert *a);
/* Forwards the alert again if it was a copy from a peer, because its sender has now posted it here.
 */
void forward_no_longer_copy(struct edge *e, const struct alert *a, struct now now, struct out *out);
/* Forwards the resolve of an alert that this edge has not seen firing. Another edge may have
 * reported that firing, or this edge before it lost its database. */
void forward_resolved_unseen(struct edge *e, struct alert *a, struct now now, struct out *out);
/* Forwards a certain resolve if the alert's last forwarded resolve is still in doubt. */
void forward_doubt_ended(struct edge *e, struct alert *a, struct now now, struct out *out);
/* Reports that the alert's gap in doubt was real. If a recurrence has already been forwarded, it
 * becomes a new firing (M1). */
void forward_gap_confirmed(struct edge *e, struct alert *a, struct now now, struct out *out);
/* Forwards a change in the suppression of an already forwarded alert. `cause` is "" if the alert is
 * not suppressed anymore. */
void forward_suppressed(struct edge *e, const struct alert *a, struct str cause, struct now now,
                        struct out *out);

void forward_stored(struct edge *e, uint64_t txn, enum store_result result, struct now now,
                    struct out *out);
/* Rewrites the uplink's rows (see uplink_rewrite_rows). Returns true when nothing is left to write.
 */
bool forward_rewrite_rows(struct edge *e, size_t bytes_max, struct out *out);
/* Handles the result of an outgoing request. Returns false if the uplink did not send that
 * request. */
bool forward_delivered(struct edge *e, const struct engine_delivery *d, struct now now,
                       struct out *out);

/* Sends the uplink requests that are due, and returns the next wake-up time (monotonic). Requires a
 * federation. */
int64_t forward_run(struct edge *e, struct now now, struct out *out);
/* Schedules restored alerts to expire in the next step if a global node knows that they have
 * resolved. Returns whether there were any. */
bool forward_end_overruled(struct edge *e, struct now now);
/* Forwards the new annotations of an alert that was forwarded as firing. */
void forward_text_changed(struct edge *e, const struct alert *a, struct now now, struct out *out);
/* Adopts the start time of the first post after a restart, pause or partition, or for a peer's
 * copy. This edge may have missed that the alert resolved and fired again, and that resolve must
 * not end the new firing. */
void forward_restarted_firing(struct edge *e, struct alert *a, int64_t starts_wall_ms,
                              struct now now, struct out *out);
