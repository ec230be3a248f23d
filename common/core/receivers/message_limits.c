#include "common/core/receivers/message_limits.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/hash.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/integrations/services/slack.h"
#include "common/core/integrations/services/sms_gateway.h"
#include "common/core/integrations/services/twilio.h"
#include "common/core/receivers/receivers_load.h"
#include "common/core/schema/schema_string_visitor.h"

#define USER_FIELD ".User"
#define TWILIO_BURST 5 /* Twilio queues these requests, and we cannot cancel them there. */

static const char *const destination_keys[] = {
    "to",       "channel",  "room_id",      "to_user",   "to_party",
    "to_tag",   "agent_id", "phone_number", "topic_arn", "target_arn",
    "user_key", "device",   "token",        "topic",     NULL};

static const struct {
    const struct integration *integration;
    int64_t interval_ms, burst;
    const char *account_keys[6];
} rates[] = {
    /* https://docs.slack.dev/apis/web-api/rate-limits allows short bursts, but gives no size. */
    {&integration_slack,
     MS_PER_S,
     20,
     {"api_url", "api_url_file", "app_token", "app_token_file", "channel"}},
    /* https://core.telegram.org/bots/faq#my-bot-is-hitting-limits-how-do-i-avoid-this */
    {&integration_telegram, MS_PER_S / 30 + 1, 30, {"api_url", "bot_token", "bot_token_file"}},
    /* Twilio limits calls for each account, and text messages for each sending number. The interval
     * is a setting, because it depends on the contract and on the type of number. */
    {&integration_twilio, 0, TWILIO_BURST, {"api_url", "account_sid", "from"}},
};

static bool is_listed(const char *name, const char *const *list)
{
    while (*list != NULL && strcmp(*list, name) != 0)
        list++;
    return *list != NULL;
}

/* ---- destinations ---- */

struct destination {
    bool uses_user, uses_incident;
};

/* Examines the text between "{{" and "}}". A call of another template may use any data. */
static void examine_action(struct str action, struct destination *d)
{
    d->uses_incident |= str_contains(action, STR("template"));
    for (size_t i = 0; i + 1 < action.n; i++) {
        if (action.p[i] != '.' || (i > 0 && ascii_is_alnum(action.p[i - 1])))
            continue;
        if (str_starts(str_sub(action, i, action.n), STR(USER_FIELD)))
            d->uses_user = true;
        else if (action.p[i + 1] >= 'A' && action.p[i + 1] <= 'Z')
            d->uses_incident = true;
    }
}

static void examine_setting(const struct config_field *f, struct str text, void *arg)
{
    if ((f->kind != CONFIG_TEMPLATE_URL && !is_listed(f->name, destination_keys)) ||
        (f->fallback != NULL && str_eq_c(text, f->fallback)))
        return;
    for (size_t i = 0; i < text.n; i++) {
        struct str rest = str_sub(text, i, text.n);

        if (str_starts(rest, STR("{{")))
            examine_action(str_sub(rest, 2, str_find_char(rest, '}')), arg);
    }
}

static struct destination destination_of(const struct receiver_integration *to)
{
    struct destination d = {.uses_user = false};

    config_each_text(&to->integration->section, to->config, "http_config", examine_setting, &d);
    return d;
}

/* ---- digests ---- */

const char *message_limits_digest_obstacle(const struct receiver_integration *to)
{
    const struct integration *kind = to->integration;

    if (kind->keeps_pages || kind->tracks_incidents)
        return "the service tracks each incident separately";
    if (destination_of(to).uses_incident)
        return "its recipient depends on the incident";
    return NULL;
}

static const void *setting(const struct receiver_integration *to, const char *name,
                           const struct config_field **ret)
{
    *ret = config_find_field(&to->integration->section, name);
    return (const char *)to->config + (*ret)->offset;
}

static bool is_set(const struct receiver_integration *to, const char *name)
{
    const struct config_field *f;
    const void *value = setting(to, name, &f);

    return !config_is_unset(f, value);
}

/* Groups and channels have negative IDs. */
static int64_t telegram_chat_id(const struct receiver_integration *to)
{
    const struct config_field *f;

    return *(const int64_t *)setting(to, "chat_id", &f);
}

/* Digests are the default only if the recipient is certainly a person. */
static enum digest_mode default_digest(const struct receiver_integration *to)
{
    const struct integration *kind = to->integration;

    if (kind->is_phone || (kind == &integration_sns && is_set(to, "phone_number")))
        return DIGEST_ALWAYS;
    if (sms_gateway_of(kind, to->config) != NULL)
        return DIGEST_ALWAYS;
    if (kind->has_free_form_body)
        return DIGEST_NEVER;
    if (kind->is_mailbox || destination_of(to).uses_user ||
        (kind == &integration_telegram && telegram_chat_id(to) > 0))
        return DIGEST_FOR_USER;
    return DIGEST_NEVER;
}

/* ---- rates ---- */

struct account {
    const char *const *keys;
    bool is_call;
    struct account_rate rate;
};

static void add_account_setting(const struct config_field *f, struct str text, void *arg)
{
    struct account *a = arg;

    if (!is_listed(f->name, a->keys) || (a->is_call && strcmp(f->name, "from") == 0))
        return;
    a->rate.account = xxh64(text.p, text.n, a->rate.account);
    a->rate.per_recipient |= str_contains(text, STR(USER_FIELD));
}

static struct account_rate rate_of(const struct receiver_integration *to)
{
    for (size_t i = 0; i < ARRAY_SIZE(rates); i++) {
        struct account a = {.keys = rates[i].account_keys,
                            .is_call = to->is_call,
                            .rate = {rates[i].interval_ms, rates[i].burst, 2 * i + to->is_call}};

        if (rates[i].integration != to->integration)
            continue;
        /* If the channel depends on the incident, its messages may count against many limits. */
        if (to->integration == &integration_slack && destination_of(to).uses_incident)
            break;
        if (to->integration == &integration_twilio)
            a.rate.interval_ms = ((const struct twilio_config *)to->config)->send_interval_ms;
        /* A group accepts 20 messages a minute, and each group has a limit of its own. */
        if (to->integration == &integration_telegram && telegram_chat_id(to) < 0)
            a.rate = (struct account_rate){4 * MS_PER_S, 5, (uint64_t)telegram_chat_id(to)};
        config_each_text(&to->integration->section, to->config, "http_config", add_account_setting,
                         &a);
        return a.rate;
    }
    return (struct account_rate){.interval_ms = 0};
}

/* chat.update is in Slack's tier 3, which allows an app 50 requests a minute in all channels of a
 * workspace together. The interval leaves room for the burst. */
static struct account_rate update_rate_of(const struct receiver_integration *to)
{
    static const char *const keys[] = {"api_url", "api_url_file", "app_token", "app_token_file",
                                       NULL};
    struct account a = {
        .keys = keys, .rate = {.interval_ms = MS_PER_MIN / 40, .burst = 10, .account = UINT64_MAX}};

    if (to->integration != &integration_slack || !slack_updates_pages(to->config))
        return (struct account_rate){.interval_ms = 0};
    config_each_text(&to->integration->section, to->config, "http_config", add_account_setting, &a);
    return a.rate;
}

struct message_limits message_limits_of(const struct receiver_integration *to,
                                        enum config_maybe digest)
{
    struct message_limits ret = {
        .digest = DIGEST_NEVER, .rate = rate_of(to), .update_rate = update_rate_of(to)};

    if (digest != CONFIG_NO && message_limits_digest_obstacle(to) == NULL)
        ret.digest = digest == CONFIG_YES ? DIGEST_ALWAYS : default_digest(to);
    return ret;
}
