/* The list of all integrations. */
#pragma once

#include "common/core/integrations/integration.h"

/* Each integration, with its place in the configuration's text. A new one is a row at the end, a
 * file with what this page asks for, and a row of what its service takes (services.h). */
#define INTEGRATIONS(ROW) \
    ROW(webhook, 5) \
    ROW(email, 1) \
    ROW(pagerduty, 3) \
    ROW(opsgenie, 6) \
    ROW(wechat, 7) \
    ROW(slack, 4) \
    ROW(victorops, 9) \
    ROW(pushover, 8) \
    ROW(sns, 10) \
    ROW(telegram, 11) \
    ROW(discord, 0) \
    ROW(webex, 12) \
    ROW(msteams, 13) \
    ROW(msteamsv2, 14) \
    ROW(jira, 15) \
    ROW(incidentio, 2) \
    ROW(rocketchat, 16) \
    ROW(mattermost, 17) \
    ROW(twilio, 18) \
    ROW(request, 19)

#define INTEGRATION_DECLARE(name, place) extern const struct integration integration_##name;
INTEGRATIONS(INTEGRATION_DECLARE)

/* In Alertmanager's order of construction. */
const struct integration *const *integrations_all(size_t *ret_n);
/* In the order of the configuration's text. */
const struct integration *const *integrations_as_written(size_t *ret_n);
