/* The Microsoft Teams integration for workflows. It posts a full-width Adaptive Card with a heading
 * and a text. */
#include "common/core/integrations/service_limits.h"
#include "common/core/integrations/services/chat_common.h"
#include "common/core/integrations/services/registry.h"

struct msteamsv2_config {
    bool send_resolved;
    const struct http_config *http_config;
    struct str webhook_url, webhook_url_file, title, text;
};

#define KEYS_OF struct msteamsv2_config
static const struct config_field fields[] = {
    SEND_RESOLVED("true"),
    HTTP_CONFIG,
    WEBHOOK_URL,
    KEY(title, TEMPLATE, "Title of the card.",
        .fallback = TEMPLATE_CALL("msteamsv2.default.title")),
    KEY(text, TEMPLATE, "Body text of the card.",
        .fallback = TEMPLATE_CALL("msteamsv2.default.text")),
};

static int complete(void *config, const struct am_global *g, struct arena *a,
                    struct err *err UNUSED)
{
    struct msteamsv2_config *c = config;

    struct http_config *http;

    if (c->http_config == g->http_config || c->http_config->proxy.url.n > 0 ||
        g->http_config->proxy.url.n == 0)
        return 0;
    /* This is the only integration whose http_config inherits the global proxy URL. */
    http = ARENA_NEW(a, struct http_config);
    *http = *c->http_config;
    http->proxy.url = g->http_config->proxy.url;
    c->http_config = http;
    return 0;
}

static void put_title(struct json_writer *w, struct str title, enum chat_state state)
{
    static const char *const colors[] = {[CHAT_FIRING] = "Attention",
                                         [CHAT_HANDLED] = "Warning",
                                         [CHAT_RESOLVED] = "Good",
                                         [CHAT_NEUTRAL] = "Default"};

    JSON_OBJECT(w, KV("type", STR("TextBlock")), KV("text", title), KV("weight", STR("Bolder")),
                KV("size", STR("Medium")), kv_bool("wrap", true), KV("style", STR("heading")),
                KV("color", str_from(colors[state])));
}

static void put_card(struct json_writer *w, const struct msteamsv2_config *c, enum chat_state state)
{
    json_open_object(w);
    JSON_PUT(w, KV("$schema", STR("http://adaptivecards.io/schemas/adaptive-card.json")),
             KV("type", STR("AdaptiveCard")), KV("version", STR("1.2")));
    json_key_array(w, "body");
    put_title(w, c->title, state);
    JSON_OBJECT(w, KV("type", STR("TextBlock")), KV("text", c->text), kv_bool("wrap", true));
    json_close_array(w);
    json_put_raw(w, "msteams", STR("{\"width\":\"full\"}"));
    json_close_object(w);
}

static void put_message(struct json_writer *w, const void *config, enum chat_state state)
{
    const struct msteamsv2_config *c = config;

    json_open_object(w);
    json_put_str(w, "type", STR("message"));
    json_key_array(w, "attachments");
    json_open_object(w);
    json_put_str(w, "contentType", STR("application/vnd.microsoft.card.adaptive"));
    json_put_raw(w, "contentUrl", STR("null"));
    json_key(w, "content");
    put_card(w, c, state);
    json_close_object(w);
    json_close_array(w);
    json_close_object(w);
}

static int msteamsv2_build(struct integration_call *call, struct engine_send *ret, struct err *err)
{
    struct msteamsv2_config c = *(const struct msteamsv2_config *)call->config;
    struct message m;

    message_init(&m, call);
    c.title = service_text(&m, "title", c.title);
    c.text = service_text(&m, "text", c.text);
    return chat_post(&m,
                     &(struct chat_post){.url = c.webhook_url,
                                         .file = c.webhook_url_file,
                                         .http = c.http_config,
                                         .put = put_message,
                                         .config = &c},
                     ret, err);
}

const struct integration integration_msteamsv2 = {
    .name = "msteamsv2",
    .is_quiet = true,
    .section = {"msteamsv2_configs", KEYS(fields)},
    .complete = complete,
    .build = msteamsv2_build,
    .handle_response =
        chat_handle_teams_response, /* Legacy connectors also accept Adaptive Cards. */
};
