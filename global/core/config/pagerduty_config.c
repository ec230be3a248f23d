#include "global/core/config/pagerduty_config.h"

#define KEYS_OF struct pagerduty_acks_config
static const struct config_field fields[] = {
    KEY_AT(webhook_secrets, secrets, SECRET_LIST,
           "What PagerDuty shows once for each webhook subscription (version 3) to "
           "`/api/v1/pagerduty`.",
           .required = true),
    KEY(api_key, SECRET,
        "A read-only key of PagerDuty's REST API. Needed for services that make alerts as well as "
        "incidents, as new ones do."),
    KEY(api_url, URL, "`https://api.eu.pagerduty.com` for accounts in the EU.",
        .fallback = "https://api.pagerduty.com"),
};

const struct config_section pagerduty_acks_section = {"pagerduty", KEYS(fields)};
