/* The Rocket.Chat integration. It posts a message with one attachment as a user, through
 * chat.postMessage in the REST API. */
#include "common/base/arrays.h"
#include "common/core/integrations/field_sanitizers.h"
#include "common/core/integrations/message_url.h"
#include "common/core/integrations/page_details.h"
#include "common/core/integrations/services/chat_common.h"
#include "common/core/integrations/services/registry.h"

#define KEYS_OF struct chat_field
static const struct config_field rocketchat_field_fields[] = {
    KEY_AT(short, is_short, MAYBE,
           "Whether the field is short enough to be shown next to other fields."),
    KEY(title, TEMPLATE, "Title of the field."),
    KEY(value, TEMPLATE, "Value of the field."),
};

static const struct config_section rocketchat_field_section = {"Rocket.Chat field",
                                                               KEYS(rocketchat_field_fields)};

struct rocketchat_action {
    struct str type, text, url, imageurl;
    bool iswebview;
    struct str webviewheightratio, msg;
    bool msginchatwindow;
    struct str msgprocessingtype;
};

#define DEFAULT_COLOR "{{ if eq .Status \"firing\" }}red{{ else }}green{{ end }}"
#define PAGE_COLOR \
    "{{ if eq .Status \"firing\" }}red{{ else if eq .Status \"resolved\" }}green{{ else }}orange" \
    "{{ end }}"
#define WITHOUT_EFFECT "Accepted for compatibility with Alertmanager, but ignored."

#undef KEYS_OF
#define KEYS_OF struct rocketchat_action
static const struct config_field action_fields[] = {
    KEY(type, STR,
        "Accepted for compatibility with Alertmanager, but ignored. An action is always a button."),
    KEY(text, TEMPLATE, "Label of the button."),
    KEY(url, TEMPLATE, "URL that the button opens."),
    KEY(imageurl, STR, WITHOUT_EFFECT),
    KEY(iswebview, BOOL, WITHOUT_EFFECT),
    KEY(webviewheightratio, STR, WITHOUT_EFFECT),
    KEY(msg, TEMPLATE, "Message to post when a user clicks the button."),
    KEY(msginchatwindow, BOOL, WITHOUT_EFFECT),
    KEY(msgprocessingtype, STR, WITHOUT_EFFECT),
};

static const struct config_section action_section = {"Rocket.Chat action", KEYS(action_fields)};

struct rocketchat_config {
    bool send_resolved;
    const struct http_config *http_config;
    struct str api_url, token_id, token_id_file, token, token_file, channel, color;
    struct str title, title_link, text, message_text;
    struct config_list fields; /* Items are struct chat_field. */
    bool short_fields;
    struct str emoji, icon_url, image_url, thumb_url;
    bool link_names;
    struct config_list actions; /* Items are struct rocketchat_action. */
};

#undef KEYS_OF
#define KEYS_OF struct rocketchat_config
static const struct config_field fields[] = {
    SEND_RESOLVED("false"),
    HTTP_CONFIG,
    KEY(api_url, URL, "URL of the Rocket.Chat server.", .global = "rocketchat_api_url"),
    KEY(token_id, SECRET, "ID of the Rocket.Chat user that posts the messages.",
        .global = "rocketchat_token_id", .global_with = "token_id_file"),
    KEY_FILE(token_id, .global = "rocketchat_token_id_file", .global_with = "token_id"),
    KEY(token, SECRET, "Access token of the Rocket.Chat user that posts the messages.",
        .global = "rocketchat_token", .global_with = "token_file"),
    KEY_FILE(token, .global = "rocketchat_token_file", .global_with = "token"),
    KEY(channel, TEMPLATE, "Channel or user to send the message to."),
    KEY(color, TEMPLATE, "Color of the attachment's left border.", .fallback = DEFAULT_COLOR),
    KEY(title, TEMPLATE, "Title of the attachment.",
        .fallback = TEMPLATE_CALL("rocketchat.default.title")),
    KEY(title_link, TEMPLATE, "URL that the title links to.",
        .fallback = TEMPLATE_CALL("rocketchat.default.titlelink")),
    KEY(text, TEMPLATE, "Body text of the attachment.",
        .fallback = TEMPLATE_CALL("rocketchat.default.text")),
    KEY(message_text, TEMPLATE,
        "Text to show above the attachment and in desktop and push notifications."),
    CHAT_FIELDS(&rocketchat_field_section),
    KEY(emoji, TEMPLATE, "Emoji to use as the author's avatar.",
        .fallback = TEMPLATE_CALL("rocketchat.default.emoji")),
    KEY(icon_url, TEMPLATE, "URL of an image to use as the author's avatar.",
        .fallback = TEMPLATE_CALL("rocketchat.default.iconurl")),
    KEY(image_url, TEMPLATE, "URL of an image to show in the attachment."),
    KEY(thumb_url, TEMPLATE, "URL of a thumbnail to show in the attachment."),
    KEY(link_names, BOOL, WITHOUT_EFFECT, .always = true),
    KEY(actions, SECTIONS, "Buttons to show in the attachment.", .section = &action_section),
};

static int complete(void *config, const struct am_global *g UNUSED, struct arena *a UNUSED,
                    struct err *err)
{
    const struct rocketchat_config *c = config;

    if (c->token_id.n == 0 && c->token_id_file.n == 0)
        return err_set(err, -EINVAL, "no global Rocketchat TokenID set either inline or in a file");
    if (c->token.n == 0 && c->token_file.n == 0)
        return err_set(err, -EINVAL, "no global Rocketchat Token set either inline or in a file");
    return 0;
}

/* ---- request ---- */

struct flow {
    struct str channel; /* Must be the first member, because chat_prefix_channel reads it. */
    bool has_avatar, avatar_rejected;
};

/* Returns a rendered copy of the actions, because the original list belongs to the
 * configuration. */
static struct config_list render_actions(struct message *m, struct config_list actions)
{
    struct rocketchat_action *v = arena_copy(m->call->arena, actions.v, actions.n * sizeof(*v));

    for (size_t i = 0; i < actions.n; i++) {
        MESSAGE_RENDER(m, &v[i].text, &v[i].url, &v[i].msg);
        v[i].url = required_url(v[i].url);
    }
    return (struct config_list){.v = v, .n = actions.n};
}

/* Returns only the fields that have both a title and a value. Rocket.Chat rejects the whole message
 * for an incomplete field, as it does for an invalid link. */
static struct config_list complete_fields(struct config_list all, struct arena *a)
{
    const struct chat_field *from = all.v;
    struct chat_field *v = ARENA_ARRAY(a, struct chat_field, all.n);
    size_t n = 0;

    for (size_t i = 0; i < all.n; i++) {
        if (from[i].title.n > 0 && from[i].value.n > 0)
            v[n++] = from[i];
    }
    return (struct config_list){.v = v, .n = n};
}

/* Returns `url` if it is a valid URL or a path on the Rocket.Chat server, and an empty string
 * otherwise. */
static struct str avatar_url(struct str url)
{
    return str_starts(url, STR("/")) ? url : required_url(url);
}

static void render(struct message *m, struct rocketchat_config *c)
{
    c->fields = chat_page_fields(m, c->fields, c->text, TEMPLATE_CALL("rocketchat.default.text"));
    c->color = page_text(m, c->color, DEFAULT_COLOR, PAGE_COLOR);
    if (chat_state(m->call->notice) == CHAT_NEUTRAL && str_eq_c(c->color, DEFAULT_COLOR))
        c->color = STR("#808080");
    c->title = service_text(m, "title", c->title);
    c->title_link = required_url(message_text(m, c->title_link));
    c->text = service_text(m, "text", c->text);
    MESSAGE_RENDER(m, &c->image_url, &c->thumb_url, &c->color);
    c->image_url = required_url(c->image_url);
    c->thumb_url = required_url(c->thumb_url);
    c->fields = complete_fields(
        chat_render_fields(m, c->fields, c->short_fields ? CONFIG_YES : CONFIG_NO), m->call->arena);
    c->actions = render_actions(m, c->actions);
    MESSAGE_RENDER(m, &c->channel, &c->emoji, &c->icon_url);
    c->icon_url = avatar_url(c->icon_url);
    c->message_text = service_text(m, "message_text", c->message_text);
}

static void put_actions(struct json_writer *w, struct config_list actions)
{
    const struct rocketchat_action *v = actions.v;

    if (actions.n == 0)
        return;
    json_key_array(w, "actions");
    for (size_t i = 0; i < actions.n; i++) {
        json_open_object(w);
        json_put_str(w, "type", STR("button"));
        json_put_nonempty(w, "text", v[i].text);
        json_put_nonempty(w, "url", v[i].url);
        json_put_bool(w, "is_webview", false);
        json_put_nonempty(w, "msg", v[i].msg);
        json_put_bool(w, "msg_in_chat_window", false);
        json_close_object(w);
    }
    json_close_array(w);
}

static void put_message(struct json_writer *w, const struct rocketchat_config *c)
{
    json_open_object(w);
    json_put_nonempty(w, "channel", c->channel);
    json_put_nonempty(w, "text", c->message_text);
    json_put_nonempty(w, "emoji", c->emoji);
    json_put_nonempty(w, "avatar", c->icon_url);
    json_key_array(w, "attachments");
    json_open_object(w);
    json_put_nonempty(w, "title", c->title);
    json_put_nonempty(w, "title_link", c->title_link);
    json_put_nonempty(w, "text", c->text);
    json_put_nonempty(w, "image_url", c->image_url);
    json_put_nonempty(w, "thumb_url", c->thumb_url);
    json_put_nonempty(w, "color", c->color);
    chat_put_fields(w, c->fields, CHAT_SHORT_FIRST);
    put_actions(w, c->actions);
    json_close_object(w);
    json_close_array(w);
    json_close_object(w);
}

static void update_flow(struct integration_call *call, struct rocketchat_config *c)
{
    struct flow *flow = call->flow;

    if (flow == NULL)
        call->flow = flow = ARENA_NEW(call->arena, struct flow);
    if (flow->avatar_rejected)
        c->icon_url = STR_EMPTY;
    flow->channel = c->channel;
    flow->has_avatar = c->icon_url.n > 0;
}

static int rocketchat_build(struct integration_call *call, struct engine_send *ret, struct err *err)
{
    struct rocketchat_config c = *(const struct rocketchat_config *)call->config;
    struct message m;
    struct message_json body;
    int r;

    message_init(&m, call);
    render(&m, &c);
    r = message_check(&m, err);
    if (r < 0)
        return r;
    /* Retry, because the file may be missing only briefly while it is replaced. */
    if (message_secret(call, c.token, c.token_file, &c.token, err) < 0 ||
        message_secret(call, c.token_id, c.token_id_file, &c.token_id, err) < 0)
        return -EAGAIN;
    update_flow(call, &c);
    message_json_init(&body);
    put_message(&body.w, &c);
    r = message_json_post(&body, call,
                          url_join(call->arena, c.api_url, STR("api/v1/chat.postMessage")),
                          c.http_config, ret, err);
    if (r < 0)
        return r;
    message_add_header(ret, "X-Auth-Token", c.token);
    message_add_header(ret, "X-User-Id", c.token_id);
    return 0;
}

/* ---- response ---- */

static struct integration_result read_response(const struct integration_call *c,
                                               const struct engine_delivery *d)
{
    bool success = false;
    struct str error = STR_EMPTY;
    const struct message_member members[] = {{"success", MESSAGE_BOOL, &success},
                                             {"error", MESSAGE_TEXT, &error}};
    struct integration_result j = {.verdict = VERDICT_GIVE_UP, .reason = "clientError"};
    struct err err = {0};

    if (message_read_response(c, d->body, members, ARRAY_SIZE(members), &err) < 0)
        return chat_invalid_response(c, d, &err);
    if (success)
        return (struct integration_result){.verdict = VERDICT_SENT};
    j.error = arena_fmt(c->arena, "error response from Rocketchat: " STR_FMT, STR_ARG(error));
    return j;
}

/* Rebuilds the message without the avatar if the user lacks the permission to set one. Returns true
 * if *next holds the new request. */
static bool retry_without_avatar(struct integration_call *c, const struct engine_delivery *d,
                                 struct engine_send *next)
{
    struct flow *flow = c->flow;
    struct err err = {0};

    if (!flow->has_avatar || !str_contains(d->body, STR("Not enough permission")))
        return false;
    flow->avatar_rejected = true;
    return integration_build(&integration_rocketchat, c, next, &err) == 0;
}

static struct integration_result rocketchat_handle_response(struct integration_call *c,
                                                            const struct engine_delivery *d,
                                                            struct engine_send *next)
{
    const struct flow *flow = c->flow;
    struct integration_result j = message_handle_response(c, d, next);

    if (j.verdict == VERDICT_SENT)
        j = read_response(c, d);
    if (j.verdict == VERDICT_GIVE_UP && retry_without_avatar(c, d, next))
        return (struct integration_result){.verdict = VERDICT_NEXT};
    if (j.verdict == VERDICT_SENT && flow->avatar_rejected)
        j.config_warning = STR("icon_url was ignored because the Rocket.Chat user does not have "
                               "the message-impersonate permission");
    return chat_prefix_channel(c, j);
}

const struct integration integration_rocketchat = {
    .name = "rocketchat",
    .is_quiet = true,
    .section = {"rocketchat_configs", KEYS(fields)},
    .complete = complete,
    .build = rocketchat_build,
    .handle_response = rocketchat_handle_response,
};
