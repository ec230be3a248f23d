/* The Webex integration. It posts a Markdown message to a room, and authenticates with the
 * credentials in http_config. */
#include "common/core/integrations/field_sanitizers.h"
#include "common/core/integrations/services/registry.h"

struct webex_config {
    bool send_resolved;
    const struct http_config *http_config;
    struct str api_url, message, room_id;
};

#define KEYS_OF struct webex_config
static const struct config_field fields[] = {
    SEND_RESOLVED("true"),
    HTTP_CONFIG,
    KEY(api_url, URL, "URL of the Webex messages API.", .global = "webex_api_url"),
    KEY(message, TEMPLATE, "Body text of the message, in Markdown.",
        .fallback = TEMPLATE_CALL("webex.default.message")),
    KEY(room_id, TEMPLATE, "ID of the Webex room to send messages to.", .required_by_check = true,
        .always = true),
};

static int check(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct webex_config *c = config;

    if (c->room_id.n == 0)
        return err_set(err, -EINVAL, "missing room_id on webex_config");
    if (c->http_config == NULL || c->http_config->authorization == NULL)
        return err_set(err, -EINVAL, "missing webex_configs.http_config.authorization");
    return 0;
}

static int complete(void *config, const struct am_global *g UNUSED, struct arena *a UNUSED,
                    struct err *err)
{
    const struct webex_config *c = config;

    if (c->api_url.n == 0)
        return err_set(err, -EINVAL, "no global Webex URL set");
    return 0;
}

static int webex_build(struct integration_call *call, struct engine_send *ret, struct err *err)
{
    const struct webex_config *c = call->config;
    struct message m;
    struct message_json body;
    struct str markdown, room;
    int r;

    message_init(&m, call);
    markdown = required_text(&m, "message", c->message);
    r = message_check(&m, err);
    if (r < 0)
        return r;
    room = message_text(&m, c->room_id);
    /* Send even if room_id failed to render, because Webex reports a missing room. */
    message_ignore(&m);
    message_json_init(&body);
    json_open_object(&body.w);
    json_put_str(&body.w, "markdown", markdown);
    json_put_nonempty(&body.w, "roomId", room);
    json_close_object(&body.w);
    return message_json_post(&body, call, c->api_url, c->http_config, ret, err);
}

const struct integration integration_webex = {
    .name = "webex",
    .is_quiet = true,
    .section = {"webex_configs", KEYS(fields), .check = check},
    .complete = complete,
    .build = webex_build,
    .handle_response = message_handle_response,
};
