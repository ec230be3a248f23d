/* Pages added responders, who are requested by a person in addition to the escalation policy. A
 * request names a user, a schedule (the person on call) or a team (the targets of its first step).
 * A user to whom the incident is reassigned is paged in the same way.
 *
 * Each request is an action (incident/action_log.h) with a number K. Its marks have the reason
 * "responder:K" and are kept across steps. A request stays open, even if the incident is
 * acknowledged, until one of the requested people acknowledges. It is then answered permanently. */
#pragma once

#include "common/base/json/json.h"

#define RESPONDER_REASON "responder:"

struct ack;
struct incident_action;
struct global;
struct incident;
struct out;
struct responders;

struct responders *responders_new(void);

bool is_responder_reason(const char *reason);
/* Returns whether the action is a responder request that is still unanswered. */
bool responder_request_waits(const struct incident *i, const struct incident_action *d);
/* Returns whether the page reason belongs to an unanswered responder request. Such a page is sent
 * even if the incident is acknowledged. */
bool responder_waits(const struct incident *i, const char *reason);
/* Returns the unanswered request that a page with this reason belongs to, or NULL if there is
 * none. */
const struct incident_action *responder_request(const struct incident *i, const char *reason);
/* Marks the requests that an active acknowledgement answers as answered. */
void responders_record_answers(struct global *g, struct incident *i);
/* Reopens the requests that `a` answered, because that acknowledgement could not be stored. */
void responders_forget_answer(struct global *g, struct incident *i, const struct ack *a);
/* Returns whether the page reason belongs to a responder request that is closed, even if the
 * acknowledgement that answered it has ended since. A mark can be replicated before its request, in
 * which case both this function and responder_waits return false. */
bool responder_is_done(const struct incident *i, const char *reason);
bool responders_wait(const struct incident *i);
/* Returns whether the user is paged by an unanswered request, which their acknowledgement would
 * answer. */
bool responders_await_user(const struct incident *i, struct str user);
/* Returns whether the target is paged by an unanswered request. Such a target is not notified of
 * other people's acknowledgements, because it is still expected to respond. */
bool responder_target_is_pending(const struct incident *i, const char *target);

/* Returns whether the request has been processed and all of its pages have failed. */
bool responder_failed(const struct incident *i, const struct incident_action *d);

/* Completes a new request by assigning its number and recording the existing acknowledgements,
 * which cannot answer it. */
void responder_prepare(const struct global *g, const struct incident *i, struct incident_action *d);
/* Creates the marks for requests that have none yet. The paging node does this immediately. Other
 * nodes do it after TAKEOVER_MS, because the paging node may run an older release that only learns
 * of the marks through the incident's mirror. */
void responders_review(struct global *g, struct incident *i, struct out *out);
/* Schedules another review of the incident within TAKEOVER_MS. Call it when a page is left to
 * another node, because no event is raised if this node later becomes the paging node. */
void responders_review_later(struct global *g, struct incident *i);
void responders_review_by(struct global *g, struct incident *i, int64_t mono_ms);
void responders_tick(struct global *g);
int64_t responders_next_ms(const struct global *g);
void responders_view(struct json_writer *w, const struct incident *i);

/* Returns whether the user was paged for the incident, which lets them respond without a role. */
bool incident_has_paged(const struct incident *i, struct str user);
/* Returns whether the request's node had the acknowledgement when the request was made. */
bool ack_predates_request(const struct incident_action *d, const struct ack *a);
