/* Measures the pause between the resolution of an incident and an alert that fires again, using the
 * timestamps of the alerts' senders. The pause decides whether the incident continues or a new one
 * opens. */
#pragma once

#include "common/base/base.h"

struct global;
struct incident;
struct member;
struct site;

/* Updates the time at which the incident's last alert resolved, after member `m` has changed. If
 * `m` is firing and no other edge has reported it as resolved, the time becomes unknown. */
void incident_record_end(const struct global *g, struct incident *i, const struct member *m);
/* Records when an alert resolved, for a report that arrives after the alert has started firing
 * again. */
void incident_record_end_at(const struct global *g, struct incident *i, const struct site *site,
                            int64_t ended_wall_ms);
/* Returns how long `m` has been firing if it began during an outage that has just ended, and 0
 * otherwise. Timers that start with the firing subtract this time, so that an outage does not
 * extend them. */
int64_t member_backlog_ms(const struct global *g, const struct member *m);
/* Returns whether the current firing of `m` has been paged or acknowledged as part of incident
 * `i`. */
bool incident_has_paged_or_acked(const struct incident *i, const struct member *m);
/* Returns how long no alert of the incident was firing before the current episode of `m` began,
 * according to the senders' timestamps. The result is 0 if that is unknown, and at most
 * reopen_window. If the two timestamps come from different sites, it is also limited to the time
 * that can have passed since the resolution on this node's clock. */
int64_t incident_pause_ms(const struct global *g, const struct incident *i, const struct member *m);
/* Returns whether `m` comes from a backlog, and was already firing when another site's alert
 * resolved the incident. */
bool incident_end_is_overlapped(const struct global *g, const struct incident *i,
                                const struct member *m);
/* Returns whether incident_pause_ms could be at least `ms` for any member, without scanning the
 * members. `ms` must be positive. */
bool incident_may_pause(const struct incident *i, int64_t ms);
/* Returns whether `m` is firing again after a pause, and the incident is only still open because
 * other edges have not reported the resolution. If the pause is shorter than reopen_window, those
 * edges must have sent nothing since. */
bool incident_has_hidden_pause(const struct global *g, const struct incident *i,
                               const struct member *m);
/* Returns whether a late report shows that the firing alerts belong to a new incident. That is the
 * case if all of them began at least reopen_window after the last resolution, and there has been no
 * page or ack since they began. */
bool incident_is_new_after_late_end(const struct global *g, const struct incident *i);
/* Updates a resolved incident's end time if this node has missed a later firing, so that
 * all nodes use the same reopen window. */
void incident_extend_end(const struct global *g, struct incident *i, int64_t ended_wall_ms);
/* Returns when the last alert resolved, by its sender's clock if that is known. */
int64_t incident_end_wall_ms(const struct incident *i);
/* Returns for how long an outage delayed the news that resolved the incident. */
int64_t incident_end_backlog_ms(const struct incident *i);
