#include "global/core/config/settings/buttons_config.h"

#include "common/core/escalation/snooze.h"
#include "common/core/integrations/services/registry.h"

#include <errno.h>

#define SECRET_MIN 16

static int check_secrets(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct chat_buttons_config *c = config;

    for (size_t i = 0; i < c->secrets.n; i++) {
        if (c->secrets.v[i].n < SECRET_MIN)
            return err_set(err, -EINVAL, "each secret must have at least %d characters",
                           SECRET_MIN);
    }
    return 0;
}

#define KEYS_OF struct chat_buttons_config
static const struct config_field slack_fields[] = {
    KEY_AT(signing_secrets, secrets, SECRET_LIST,
           "Signing secrets of the Slack apps that post to `/api/v1/slack`.", .required = true),
    KEY(contact, STR, "Key in each user's `contacts` that contains their Slack member ID.",
        .fallback = "slack"),
    KEY(response_url, URL,
        "Base URL under which Slack accepts replies to button presses. Replies are never sent to "
        "any other address.",
        .fallback = "https://hooks.slack.com"),
};

static const struct config_field telegram_fields[] = {
    KEY_AT(webhook_secrets, secrets, SECRET_LIST,
           "The `secret_token` values of the Telegram webhooks that post to `/api/v1/telegram`.",
           .required = true),
    KEY(contact, STR, "Key in each user's `contacts` that contains their Telegram user ID.",
        .fallback = "telegram"),
};

static const struct config_section slack_section = {"Slack buttons", KEYS(slack_fields),
                                                    .check = check_secrets};
static const struct config_section telegram_section = {"Telegram buttons", KEYS(telegram_fields),
                                                       .check = check_secrets};

#undef KEYS_OF
#define KEYS_OF struct buttons_config
static const struct config_field fields[] = {
    KEY_AT(snooze, snooze_ms, DURATION, "How long the Snooze button snoozes an incident.",
           .fallback = "1h", .min = MS_PER_MIN, .max = SNOOZE_MAX_MS),
    KEY(slack, SECTION_REF, "Settings for button presses in Slack.", .section = &slack_section),
    KEY(telegram, SECTION_REF, "Settings for button presses in Telegram.",
        .section = &telegram_section),
};

const struct config_section buttons_section = {"buttons", KEYS(fields)};

bool buttons_config_accepts(const struct buttons_config *c, const struct integration *service)
{
    return (service != &integration_slack || c->slack != NULL) &&
           (service != &integration_telegram || c->telegram != NULL);
}
