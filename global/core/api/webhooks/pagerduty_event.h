/* Parses a PagerDuty v3 webhook into the action that was taken on the PagerDuty incident, who took
 * it and when. */
#pragma once

#include "common/base/json/json.h"
#include "global/core/incidents/record/incident.h"

#define PAGERDUTY_ID_MAX 64

struct json_view;

enum pagerduty_action { PAGERDUTY_NO_ACTION, PAGERDUTY_ACK, PAGERDUTY_RESOLVE, PAGERDUTY_UNACK };

struct pagerduty_event {
    /* If this is PAGERDUTY_NO_ACTION, the other members may be empty. */
    enum pagerduty_action action;
    /* True if a person took the action, false if a rule, a service or tocsin did. */
    bool by_person;
    char id[PAGERDUTY_ID_MAX + 1], incident[PAGERDUTY_ID_MAX + 1];
    char who[ACK_USER_MAX + 1];
    int64_t at_wall_ms;
};

/* Parses the webhook body `o`. For a relevant event, sets *ret_key to the PagerDuty incident's key,
 * borrowed from `o`. Returns false if the body is not a valid v3 webhook. */
bool pagerduty_event_parse(const struct json_view *o, struct pagerduty_event *ret,
                           struct str *ret_key);
