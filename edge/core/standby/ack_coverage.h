/* Decides which alerts an acknowledgement covers on standby, and when the acknowledgement times
 * out.
 *
 * An answer covers the firings that its message named, or those that the edge knows if it has no
 * message (M3). Each edge marks its own entries for these firings (firings.h), and lists them for
 * its peers, which may know the same firings under another startsAt. The record has only the newest
 * answer, which takes over the firings of the earlier answers that are still in effect. */
#pragma once

#include "common/base/now.h"

struct alert;
struct edge;
struct firing_set;
struct json_view;
struct json_writer;
struct standby;
struct standby_firing;
struct standby_incident;

/* Prepares the incident for a newer answer. Call it before replacing the record's acknowledgement.
 */
void standby_ack_renew(struct standby_incident *i, struct now now);
/* Each of these sets the firings that a new answer at this edge covers. The last one is for a
 * message that an older release sent. */
void standby_ack_cover_named(const struct edge *e, struct standby_incident *i,
                             const struct firing_set *named, struct now now);
void standby_ack_cover_known(const struct edge *e, struct standby_incident *i, struct now now);
void standby_ack_cover_last_step(const struct edge *e, struct standby_incident *i, struct now now);
/* Updates f->covered from what the peers have sent, and the firing IDs that they are sent. `a` is
 * NULL during a gap. */
void standby_ack_review_firing(const struct edge *e, struct standby_incident *i,
                               struct standby_firing *f, const struct alert *a, struct now now);
/* Writes the JSON fields that tell an edge what the acknowledgement covers. */
void standby_ack_write(struct json_writer *w, const struct standby_incident *i);
/* Merges these fields. `is_new` is true if the record has just replaced the acknowledgement.
 * Returns whether a review is needed. */
bool standby_ack_merge(struct standby_incident *i, const struct json_view *record, bool is_new);
/* Removes the incident's acknowledgement, so that no alert is covered. */
void standby_ack_clear(struct standby_incident *i);
/* Returns when the incident's acknowledgement times out, or TIME_NEVER. The timeout does not modify
 * the record. Each edge computes it instead, so that a peer's copy of the record cannot make the
 * acknowledgement active again. */
int64_t standby_ack_ends_mono(const struct standby_incident *i);
/* Returns whether the escalation must restart at the first step, because the acknowledgement has
 * timed out and no edge has taken a step since. */
bool standby_is_restarting(const struct standby_incident *i);
/* Returns the timeout for a new acknowledgement of the incident, or 0 if it has none. */
int64_t standby_ack_timeout_ms(const struct edge *e, const struct standby *s, const char *id);
/* Makes the incident's acknowledgement end with the global tier's snooze, if one applies to it. */
void standby_ack_follow_global_snooze(const struct standby *s, struct standby_incident *i);
