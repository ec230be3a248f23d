/* The Microsoft Teams integration for legacy connectors. It posts a MessageCard. */
#include "common/core/integrations/field_sanitizers.h"
#include "common/core/integrations/services/chat_common.h"
#include "common/core/integrations/services/registry.h"

struct msteams_config {
    bool send_resolved;
    const struct http_config *http_config;
    struct str webhook_url, webhook_url_file, title, summary, text;
};

#define KEYS_OF struct msteams_config
static const struct config_field fields[] = {
    SEND_RESOLVED("true"),
    HTTP_CONFIG,
    WEBHOOK_URL,
    KEY(title, TEMPLATE, "Title of the card.", .fallback = TEMPLATE_CALL("msteams.default.title")),
    KEY(summary, TEMPLATE, "Summary of the card, which Teams shows in notifications.",
        .fallback = TEMPLATE_CALL("msteams.default.summary")),
    KEY(text, TEMPLATE, "Body text of the card.",
        .fallback = TEMPLATE_CALL("msteams.default.text")),
};

static void put_card(struct json_writer *w, const void *config, enum chat_state state)
{
    static const char *const colors[] = {[CHAT_FIRING] = "8C1A1A",
                                         [CHAT_HANDLED] = "E0A100",
                                         [CHAT_RESOLVED] = "2DC72D",
                                         [CHAT_NEUTRAL] = "808080"};
    const struct msteams_config *c = config;

    JSON_OBJECT(w, KV("@context", STR("http://schema.org/extensions")),
                KV("type", STR("MessageCard")), KV("title", c->title), KV("summary", c->summary),
                KV("text", c->text), KV("themeColor", str_from(colors[state])));
}

static int msteams_build(struct integration_call *call, struct engine_send *ret, struct err *err)
{
    struct msteams_config c = *(const struct msteams_config *)call->config;
    struct message m;

    message_init(&m, call);
    c.title = service_text(&m, "title", c.title);
    c.text = service_text(&m, "text", c.text);
    if (unicode_trim(c.text).n > 0)
        c.summary = service_text(&m, "summary", c.summary);
    else /* A card needs either a text or a summary. */
        c.summary = required_text(&m, "summary", c.summary);
    return chat_post(&m,
                     &(struct chat_post){.url = c.webhook_url,
                                         .file = c.webhook_url_file,
                                         .http = c.http_config,
                                         .put = put_card,
                                         .config = &c},
                     ret, err);
}

#define DELIVERY_FAILED "Webhook message delivery failed with error"

/* An incomplete response also counts as an error if its body is a prefix of Teams' error
 * message. */
struct integration_result chat_handle_teams_response(struct integration_call *c,
                                                     const struct engine_delivery *d,
                                                     struct engine_send *next)
{
    struct integration_result j = message_handle_response(c, d, next);
    bool maybe_failed = d->outcome != SEND_ANSWERED && str_starts(STR(DELIVERY_FAILED), d->body);

    if (j.verdict != VERDICT_SENT ||
        (!maybe_failed && !str_contains(d->body, STR(DELIVERY_FAILED))))
        return j;
    j = (struct integration_result){.verdict = VERDICT_RETRY, .reason = "serverError"};
    if (str_contains(d->body, STR("HTTP error 429")))
        j.reason = "rateLimited";
    j.error =
        arena_fmt(c->arena, "error response from Microsoft Teams: " STR_FMT, STR_ARG(d->body));
    return j;
}

const struct integration integration_msteams = {
    .name = "msteams",
    .is_quiet = true,
    .section = {"msteams_configs", KEYS(fields)},
    .build = msteams_build,
    .handle_response = chat_handle_teams_response,
};
