/* Decides what the resolve of a rule evaluator's alert means for paging (M1), and maintains the
 * alert's bits `has_reports`, `kept_firing`, `in_doubt`, `resolved_early` and `gap_confirmed`.
 *
 * Only forwarded alerts and inhibition sources are tracked. An entry lives as long as its alert, so
 * --alerts.max also limits this table. */
#pragma once

#include "edge/core/alerts/forwarded_alert_row.h"

struct edge;
struct edge_doubts;
struct engine_request;
struct metrics;

struct edge_doubts *edge_doubts_new(void);
void edge_doubts_free(struct edge_doubts *t);

/* ---- inputs ---- */

/* Sets whether the edge has lost all its peers and all global nodes. If so, doubt_on_post can set
 * alert.new_firing, which the caller must forward and reset. */
void doubt_set_isolated(struct edge *e, bool is_isolated);
/* Call this before alerts_put for an alert with reports. The post's start can show that an earlier
 * post was a resolve (M1). Returns what that means for paging, or ALERT_IGNORED. */
enum alert_change doubt_before_post(struct edge *e, const struct alert *a,
                                    const struct engine_request *r, const struct alert_input *in,
                                    struct now now);
/* Records a post that alerts_put has applied with the result `change`. Call it before
 * edge_alert_changed. Returns what the post means for paging, where the end of a doubt is
 * ALERT_RESOLVED. */
enum alert_change doubt_on_post(struct edge *e, struct alert *a, enum alert_change change,
                                const struct engine_request *r, const struct alert_input *in,
                                struct now now);
/* Like doubt_on_post, for an alert from a peer. `peer` is NULL if the peer has sent no reports.
 * `in` is NULL if only the reports are applied. */
void doubt_on_peer(struct edge *e, struct alert *a, enum alert_change change,
                   const struct alert_input *in, const struct row_reports *peer, struct now now);
/* Adds the reports of a peer whose alert does not replace this edge's firing one. */
void doubt_merge_reports(struct edge *e, const struct alert *a, const struct row_reports *peer,
                         struct now now);
/* Handles any change of an alert that has reports. Returns whether its row must be written. */
bool doubt_on_change(struct edge *e, struct alert *a, enum alert_change change, struct now now);
/* Discards the reports, so that the alert's next expiry is certain. If the alert is only kept
 * firing, it expires immediately. */
void doubt_overrule(struct edge *e, const struct alert *a, struct now now);
/* Gives the replicas time to repeat their reports after the edge was suspended. */
void doubt_grant_grace(struct edge *e, struct now now);
void doubt_restore(struct edge *e, struct alert *a, const struct row_reports *row, struct now now);
/* Call this before removing an alert from the alert table. */
void doubt_forget(struct edge *e, struct alert *a);

/* Ends the doubts that have lasted for reopen_window. Returns the next alert that was kept firing
 * and has now expired, whose gap is now confirmed, or whose moved-back end has arrived. Returns
 * NULL if there is none. */
struct alert *doubt_expire(struct edge *e, struct now now, enum alert_change *ret_change);
int64_t doubt_next_ms(const struct edge *e);

/* ---- queries ---- */

/* Returns whether a peer's resolve only repeats resolves that this edge knows, while another
 * replica still reports the alert as firing. */
bool doubt_is_repeated_resolve(const struct edge *e, const struct alert *a,
                               const struct row_reports *peer, struct now now);
/* Returns when an alert with reports stops firing for paging or being in doubt, unless it is posted
 * again. The time may be in the past. */
int64_t doubt_ends_mono(const struct edge *e, const struct alert *a);
/* Return the alert's startsAt and endsAt for paging (see struct paging_times). */
int64_t paging_starts_wall_ms(const struct edge *e, const struct alert *a);
int64_t paging_ends_wall_ms(const struct edge *e, const struct alert *a);
/* If the alert resolves in this step, returns how long ago its sender posted that resolve. */
int64_t paging_resolve_delay_ms(const struct edge *e, const struct alert *a, struct now now);
/* Returns the reports for the alert's row, or NULL if it has none. */
const struct row_reports *doubt_row(const struct edge *e, const struct alert *a, struct now now,
                                    struct arena *arena);
/* Returns when a sender last continued a firing that it had resolved, or INT64_MIN. One evaluator
 * never does that, so the sender consists of replicas that the edge cannot tell apart. */
int64_t doubt_replicas_confused_mono(const struct edge *e);
void doubt_metrics(const struct edge *e, struct metrics *m);
