/* Records the Answer facts of a standby incident, and matches them with this edge's firings.
 *
 * An answer covers the firings that its message named, or those that the edge knows if it has no
 * message (M3). Each edge flags its own entries for these firings (firings.h), and lists them for
 * its peers, which may know the same firings under another startsAt. The record has only the newest
 * answer, which takes over the firings of the earlier answers that are still in effect. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"
#include "common/core/page_text/answer_caveats.h"

struct alert;
struct edge;
struct json_view;
struct json_writer;
struct standby_ack;
struct standby_verdict;
struct standby_firing;
struct standby_incident;
struct standby_message_ref;

/* Records an answer, and makes it the record's acknowledgement. Its time is on this edge's clock.
 */
void standby_answer_record(const struct edge *e, struct standby_incident *i,
                           const struct standby_ack *ack, struct now now);
/* Records the global tier's answers for a firing, and returns whether they still cover it. */
bool standby_answers_import(const struct edge *e, struct standby_incident *i,
                            const struct standby_verdict *from, struct now now);
/* Ends the answers that the global tier has ended. */
void standby_answers_import_ends(const struct edge *e, struct standby_incident *i);
/* Records a user's answer at this edge and the firings that it covers. `message` may be NULL.
 * `viewed` is the token of the view from which the user answered it, or "". */
void standby_answer_accept(const struct edge *e, struct standby_incident *i,
                           struct standby_ack *ack, const struct standby_message_ref *message,
                           struct str viewed, struct now now);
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
/* Returns the timeout for a new acknowledgement of the incident, or 0 if it has none. */
int64_t standby_ack_timeout_ms(const struct edge *e, const char *id);
/* Returns the same for the answers that the incident has. */
int64_t standby_answers_timeout_ms(const struct edge *e, const struct standby_incident *i);
/* If several global incidents share the standby incident, its answers end as soon as those of one
 * incident do (M8). Returns that time, or TIME_NEVER. */
int64_t standby_answers_first_expiry(const struct edge *e, const struct standby_incident *i);
/* Keeps only the record's answer, because the others may belong to different global incidents. */
void standby_answers_separate(struct standby_incident *i);
/* Records that the answers cover no firing anymore. */
void standby_answers_uncover(struct standby_incident *i);
/* Returns whether the record shows its acknowledgement as timed out. */
bool standby_ack_has_timed_out(const struct standby_incident *i, struct now now);

struct unanswered_alerts standby_unanswered_alerts(const struct standby_incident *i);
