/* What a webhook of PagerDuty (version 3) says that has been done to an incident there. */
#pragma once

#include "common/base/json/json.h"
#include "global/core/incident/incident.h"

#define PAGERDUTY_ID_MAX 64

struct json_object;

enum pagerduty_deed { PAGERDUTY_NOTHING, PAGERDUTY_ACK, PAGERDUTY_RESOLVE, PAGERDUTY_UNACK };

struct pagerduty_said {
    enum pagerduty_deed deed; /* PAGERDUTY_NOTHING: the rest may be empty */
    bool person;              /* somebody did it; else a rule, a service, or we did */
    char event[PAGERDUTY_ID_MAX + 1], incident[PAGERDUTY_ID_MAX + 1];
    char who[ACK_USER_MAX + 1];
    int64_t at_wall_ms;
};

/* ret_key: the incident's own key, lent by o. False: it is no webhook of that version. */
bool pagerduty_said_read(struct json_object *o, struct pagerduty_said *ret, struct str *ret_key);

struct str pagerduty_text(struct json_object *o, const char *name); /* empty: there is none */
