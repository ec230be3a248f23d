/* Parses a PagerDuty v3 webhook into the action that was taken on the PagerDuty incident, who took
 * it and when. */
#pragma once

#include "common/base/json/json.h"
#include "global/core/incident/incident.h"

#define PAGERDUTY_ID_MAX 64

struct json_object;

enum pagerduty_deed { PAGERDUTY_NOTHING, PAGERDUTY_ACK, PAGERDUTY_RESOLVE, PAGERDUTY_UNACK };

struct pagerduty_said {
    enum pagerduty_deed deed; /* If this is PAGERDUTY_NOTHING, the other members may be empty. */
    bool person; /* True if a person took the action, false if a rule, a service or tocsin did. */
    char event[PAGERDUTY_ID_MAX + 1], incident[PAGERDUTY_ID_MAX + 1];
    char who[ACK_USER_MAX + 1];
    int64_t at_wall_ms;
};

/* Parses the webhook body `o`. For a relevant event, sets *ret_key to the PagerDuty incident's key,
 * borrowed from `o`. Returns false if the body is not a valid v3 webhook. */
bool pagerduty_said_read(struct json_object *o, struct pagerduty_said *ret, struct str *ret_key);

/* Returns the string field `name` of `o`, or an empty string if there is none. */
struct str pagerduty_text(struct json_object *o, const char *name);
