/* Decides which alerts an acknowledgement (ack) covers, and when new alerts in an acknowledged
 * incident page again.
 *
 * An ack covers the firings that it has recorded (rule M3), and a snooze also covers the later
 * firings of the same alerts. An ack without such a record covers every alert, and so does any ack
 * if the rule sets `ack_covers: incident`.
 *
 * Alerts that no ack covers are collected for the delay of the policy's leading `wait` step, or
 * else for the longer of NEW_ALERTS_WAIT_MS and group_wait. Then `decide` starts a new run, as soon
 * as the spacing of such runs allows it (M2). That run may first page the user who acknowledged
 * (M4). Once the new alerts have resolved, an ack from an earlier run applies again. */
#pragma once

#include "common/core/escalation/decide/decide.h"

struct ack;
struct global;
struct incident;
struct report;
struct stream;

/* Clears the report's coverage state. Call it before the report leaves its incident. */
void ack_coverage_leave(struct report *report);
/* Updates the coverage of a report that has joined the incident or changed. */
void ack_coverage_update_report(struct global *g, struct incident *i, struct report *report);
/* Recomputes the coverage of all reports. Call it when the incident's acks or its rule have
 * changed. */
void ack_coverage_review(struct global *g, struct incident *i);

/* Returns whether the ack covers every alert of the incident, including alerts that join later. */
bool ack_coverage_is_total(const struct incident *i, const struct ack *a);

/* Returns whether the snooze was given for the report's alert. M3: until the snooze ends, it also
 * covers that alert's later firings. */
bool snooze_includes(const struct ack *a, const struct report *report);

/* Returns the set of all acks that cover the report (see ack_bit), even if it is not firing. */
uint64_t ack_coverage_answers(const struct global *g, const struct incident *i,
                              const struct report *report);

/* Returns whether the alert has resolved, but would continue its firing if it returned (M1). */
bool report_is_in_gap(const struct global *g, const struct incident *i,
                      const struct report *report);
/* Returns whether any of the firings is unanswered, including those that are in a gap. */
bool ack_coverage_lacks_any(const struct global *g, const struct incident *i,
                            const struct firing_set *firings, bool counts_suppressed);

/* Returns when the wait of NEW_ALERTS_WAIT_MS begins for an alert that has just become new. */
int64_t new_alert_since_mono(const struct global *g, const struct report *report);
/* Begins or continues that wait for the report's firing, and for its incident, which follows the
 * firing that has waited longest. */
void new_alert_begin_wait(const struct global *g, const struct report *report, int64_t *firing_ms,
                          int64_t *incident_ms);
/* Returns whether the acks cover all firing alerts, including the suppressed ones other than
 * bystanders. */
bool ack_coverage_is_complete(const struct incident *i);
/* Returns the number of firing alerts that no ack covers. An alert that several edges of a site
 * report counts once. */
size_t ack_coverage_uncovered_count(const struct incident *i);

/* Transfers the state of `report` to the given episode of stream `heir`, which continues the same
 * alert. If `report` was acknowledged or paged for, that episode counts as acknowledged or paged
 * for too. Called just before the stream of `report` is evicted. */
void incident_on_heir(struct global *g, struct report *report, const struct stream *heir,
                      uint64_t epoch, uint64_t episode);
