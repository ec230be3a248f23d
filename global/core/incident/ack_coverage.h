/* Decides which alerts an acknowledgement (ack) covers, and when new alerts in an acknowledged
 * incident page again.
 *
 * An ack covers the alerts that the accepting node had received, and the alerts that people had
 * already been paged for. An alert is identified by (site, fingerprint), and stays covered for as
 * long as the incident is open. An ack that has no recorded stream positions covers every alert,
 * and so does any ack if the rule sets `ack_covers: incident`.
 *
 * Alerts that no ack covers are collected for NEW_ALERTS_WAIT_MS. Then paging/escalate.c starts a
 * new lap, unless the previous lap for new alerts was too recent. The first round of that lap pages
 * only the user who acknowledged, and then the policy restarts. Once the new alerts have resolved,
 * an ack from an earlier lap applies again. */
#pragma once

#include "common/base/base.h"

#define NEW_ALERTS_WAIT_MS (30 * MS_PER_S)
/* Minimum interval between laps for new alerts. It doubles with each lap. */
#define NEW_ALERTS_INTERVAL_MS (5 * MS_PER_MIN)
#define NEW_ALERTS_INTERVAL_MAX_MS (60 * MS_PER_MIN)

struct ack;
struct global;
struct incident;
struct member;
struct person;
struct stream;

/* Determines whether an ack covers member `m`, which has just joined incident `i`. */
void ack_coverage_join(struct global *g, struct incident *i, struct member *m);
/* Records that the alert has begun to fire, so that an answer to an earlier page does not cover it.
 */
void ack_coverage_note_firing(const struct global *g, struct member *m);
/* Clears the member's coverage state. Call it before the member leaves its incident. */
void ack_coverage_leave(struct member *m);
/* Updates the incident's count of uncovered alerts after the member has started or stopped firing,
 * or its suppression has changed. */
void ack_coverage_update_member(struct global *g, struct incident *i, struct member *m);
/* Recomputes the coverage of all members. Call it when the incident's acks or its rule have
 * changed. */
void ack_coverage_review(struct global *g, struct incident *i);
/* Sets the coverage of an ack that this node is accepting now. It covers all alerts that this node
 * has received for the incident. */
void ack_coverage_set_received(const struct incident *i, struct ack *a);
/* Limits the coverage to the alerts that had joined by `wall_ms`. Does nothing and returns false if
 * no alert has joined later, or if `wall_ms` is 0. */
bool ack_coverage_set_seen(const struct global *g, const struct incident *i, struct ack *a,
                           int64_t wall_ms);
/* Limits the coverage of an ack to the alerts that people have been paged for. Use it for an ack
 * that was given elsewhere some time ago, because its user has not seen newer alerts. */
void ack_coverage_set_paged(const struct incident *i, struct ack *a);

/* Adds the covered alerts that are missing from the list in another node's ack. A node that has
 * lost its database does not know the resolved alerts, and would treat them as new if they fired
 * again. */
void ack_coverage_complete_list(const struct incident *i, struct ack *a);

/* Returns whether the ack covers every alert of the incident, including alerts that join later. */
bool ack_coverage_is_total(const struct incident *i, const struct ack *a);

/* Returns when the next lap for uncovered alerts is due, or TIME_NEVER if there are no such
 * alerts. */
int64_t ack_coverage_lap_due_mono(const struct global *g, const struct incident *i);
/* Records that this node is starting a lap for uncovered alerts. */
void ack_coverage_begin_lap(struct global *g, struct incident *i);
/* Merges another node's count of laps for uncovered alerts. `wall_ms` is when the last of these
 * laps began, by that node's clock. */
void ack_coverage_merge_laps(const struct global *g, struct incident *i, uint64_t rounds,
                             int64_t wall_ms);
/* Returns the user to page first for new alerts, which is the user who acknowledged last. Returns
 * NULL if the lap should start directly with the policy. That is the case if global.yml has no such
 * user, or if the user was on call when acknowledging and the shift has since ended, so that the
 * current on-call engineer is woken instead. */
const struct person *ack_coverage_user_to_page(const struct global *g, const struct incident *i);
/* Returns the user who acknowledged last, or NULL if there is no such user. It ignores shift
 * changes, so use it once the lap for new alerts has begun. */
const struct person *ack_coverage_last_user(const struct global *g, const struct incident *i);
/* Returns the number of firing alerts that no ack covers. An alert that several edges of a site
 * report counts once. */
size_t ack_coverage_uncovered_count(const struct global *g, const struct incident *i);

/* Transfers the state of member `m` to the given episode of stream `heir`, which continues the same
 * alert. If `m` was acknowledged or paged for, that episode counts as acknowledged or paged for
 * too. Called just before the stream of `m` is evicted. */
void incident_on_heir(struct global *g, struct member *m, const struct stream *heir, uint64_t epoch,
                      uint64_t episode);
/* Extends the ack to the affected sites that the user was shown, but whose alerts only another node
 * has received. */
void ack_coverage_add_remote_sites(const struct global *g, const struct incident *i, struct ack *a);
