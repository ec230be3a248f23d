/* People who are paged for an incident besides its policy, as somebody has asked for them: a user,
 * whoever a schedule has on call, or those whom a team's first step names. So is a user to whom it
 * was given. The request is a deed with a number K, the pages are marks with a reason of their own,
 * "responder:K", which stay while steps follow. Each request waits for its own people, even if the
 * incident is acknowledged. It is answered permanently when one of them acknowledges. */
#pragma once

#include "common/base/json/json.h"

#define RESPONDER_REASON "responder:"

struct ack;
struct deed;
struct global;
struct incident;
struct notice_page;
struct out;
struct responders;

struct responders *responders_new(void);
void responders_free(struct global *g);

bool is_responder_reason(const char *reason);
/* Returns whether the action is a request for responders that is still unanswered. */
bool responder_request_waits(const struct incident *i, const struct deed *d);
/* Is the page for this reason still owed, whatever was acknowledged before? */
bool responder_waits(const struct incident *i, const char *reason);
/* Returns the unanswered request that a page with this reason belongs to, or NULL. */
const struct deed *responder_request(const struct incident *i, const char *reason);
/* Records which requests the active acknowledgements answer. */
void responders_note_answers(struct global *g, struct incident *i);
/* Undoes that for an acknowledgement that could not be stored. */
void responders_forget_answer(struct global *g, struct incident *i, const struct ack *a);
/* … or not any more, even if the ack that answered it has ended since? The page may be heard of
 * before the request: then it is neither. */
bool responder_is_done(const struct incident *i, const char *reason);
bool responders_wait(const struct incident *i);
/* Is this user called, and an ack of theirs would end it? */
bool responders_await(const struct incident *i, struct str user);
/* Is the target one of those? Then they are not told of an ack that they are to follow up. */
bool responder_is_called(const struct incident *i, const char *target);

/* Has nobody got the page that it asks for? */
bool responder_failed(const struct incident *i, const struct deed *d);

/* Who has asked for them, and what they said: when the page is for that reason. */
void responder_say(const struct incident *i, const char *reason, struct notice_page *page,
                   struct arena *a);

/* Completes the request: its number, and the acks that do not answer it. */
void responder_prepare(const struct global *g, const struct incident *i, struct deed *d);
/* Makes the marks of those who have none yet: at the node that pages; here, when that one is not
 * seen to do it, as with an older version, so that it hears of them by the incident's mirror. */
void responders_review(struct global *g, struct incident *i, struct out *out);
/* Has the incident reviewed again in a few seconds. Call it when a page is left to another node,
 * because no event follows if this node turns out to be the one that pages. */
void responders_review_later(struct global *g, struct incident *i);
void responders_tick(struct global *g);
int64_t responders_next_ms(const struct global *g);
void responders_view(struct json_writer *w, const struct incident *i);
