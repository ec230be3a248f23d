/* The actions that users can take at an edge on standby: acknowledge, snooze and add a note. A
 * request is read once, and can then be applied to any number of incidents. */
#pragma once

#include "common/base/now.h"
#include "edge/core/standby/messages.h"

struct edge;
struct engine_request;
struct out;
struct standby;
struct standby_incident;
struct standby_verb;

struct standby_action {
    const struct standby_verb *verb;
    struct str user, comment;
    int64_t snooze_ms; /* The duration of a snooze, or 0 for other actions. */
    bool has_message;  /* The action answers a page or a digest. */
    struct standby_message_ref message;
    struct str viewed;     /* The token of the link's view (firing_token.h), or "". */
    bool skips_suppressed; /* The user has not chosen this incident individually. */
};

enum standby_answer_status {
    STANDBY_ANSWER_OK,
    STANDBY_ANSWER_UNKNOWN,    /* This edge has no record of the message. */
    STANDBY_ANSWER_SUPPRESSED, /* The action skips an incident with only suppressed alerts. */
    STANDBY_ANSWER_ENDED       /* All firings that the answer would cover have ended. */
};

/* Returns the action with this name, such as "ack", or NULL if an edge does not support it. */
const struct standby_verb *standby_verb_find(struct str name);
/* Authorizes the request and parses the action's JSON `body`. If the action cannot be accepted,
 * responds with an error and returns false. */
bool standby_action_read(struct edge *e, const struct standby_verb *verb,
                         const struct engine_request *r, struct str body, struct now now,
                         struct standby_action *ret, struct out *out);
enum standby_answer_status standby_action_check(const struct edge *e,
                                                const struct standby_incident *i,
                                                const struct standby_action *a, struct now now);
/* Returns whether the firings of the action's message are already acknowledged. */
bool standby_action_is_redundant(const struct edge *e, const struct standby_incident *i,
                                 const struct standby_action *action);
void standby_action_apply(struct edge *e, struct standby_incident *i,
                          const struct standby_action *a, struct now now, struct out *out);

/* Returns false after standby, when an action has yet to reach the paging node. It is also false if
 * the edge has peers but no site key, because they will not trust its actions. */
bool standby_actions_are_effective(const struct edge *e);
/* Returns the JSON response to an action on one incident. */
struct str standby_action_result(const struct edge *e);
/* Also warns about the alerts that an answer to a message has left unacknowledged. */
struct str standby_action_result_for(const struct edge *e, const struct standby_incident *i,
                                     const struct standby_action *a, struct out *out);
/* Responds with status 200 or 202 once the transaction is stored. */
void standby_action_reply(const struct edge *e, const struct engine_request *r, uint64_t txn,
                          struct str body, struct out *out);
