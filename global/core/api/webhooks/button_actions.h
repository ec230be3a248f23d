/* Authorizes a button press and applies it to the incidents of its message. All services use this
 * module.
 *
 * A replayed press changes nothing, for two reasons. The token's epoch must be current
 * (paging/button_tokens.h). And the ID of the acknowledgement or escalation is derived from the
 * token, so a node that has not received the original creates the same record, not a second one. */
#pragma once

#include "common/core/integrations/buttons.h"
#include "global/core/incidents/paging/button_tokens.h"
#include "global/core/incidents/record/digest_members.h"

enum button_service {
    BUTTONS_NTFY,
    BUTTONS_PUSHOVER,
    BUTTONS_SLACK,
    BUTTONS_TELEGRAM,
    BUTTON_SERVICES
};

/* If the incidents of a digest have different results, the press has the first in this order. */
enum press_result {
    PRESS_APPLIED,
    PRESS_DENIED,   /* The user is unknown or lacks the permission. */
    PRESS_UNKNOWN,  /* This node has not received the incident, or has deleted it. */
    PRESS_OUTDATED, /* The token has expired, or is from an earlier epoch. */
    PRESS_REJECTED, /* The action is not possible in the incident's state. */
    PRESS_REPEATED, /* The action was already in effect. */
    PRESS_RESOLVED,
    PRESS_FAILED, /* The database is failing, or too many presses are waiting. */
    PRESS_FORGED,
    PRESS_RESULTS
};

struct button_press {
    enum button_service service;
    enum button_action action;
    struct button_token token;
    struct str user;
    bool is_recipient; /* The message was sent only to this user, who therefore needs no role. */
    bool late;         /* See struct external_ack. */
};

struct press_effect {
    enum press_result result;
    struct str text;             /* Describes the effect to the user. */
    bool is_complete;            /* Each incident is resolved or has the action in effect. */
    struct incident **incidents; /* The incidents for which the action is in effect. */
    size_t incidents_n;
    const struct incident_action *escalation; /* NULL unless the press escalated an incident. */
};

/* Returns the name for metrics and the audit log, such as "slack". */
const char *button_service_name(enum button_service s);
/* Returns the incidents that a token's subject refers to. */
struct digest_members button_incidents(const struct global *g, struct str subject, struct arena *a);
/* The result is valid during this engine step. */
struct press_effect button_press_apply(struct global *g, const struct button_press *p,
                                       struct out *out);
/* Returns whether the token can still acknowledge the incident. */
bool button_token_is_current(const struct global *g, const struct button_token *t,
                             const struct incident *i);
