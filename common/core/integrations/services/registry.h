/* Lists all integrations. */
#pragma once

#include "common/core/integrations/integration.h"

/* One row per integration, with its position in the configuration when that is printed. To add an
 * integration, follow "Add a channel" in docs/HACKING.md. */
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
    ROW(request, 19) \
    ROW(ntfy, 20)

#define INTEGRATION_DECLARE(name, place) extern const struct integration integration_##name;
INTEGRATIONS(INTEGRATION_DECLARE)

/* Returns all integrations in the order in which Alertmanager constructs them. */
const struct integration *const *integrations_all(size_t *ret_n);
/* Returns all integrations in the order in which the configuration is printed. */
const struct integration *const *integrations_as_written(size_t *ret_n);
