#include "global/core/api/webhooks/chat_payloads.h"

#include "common/base/json/json_output.h"
#include "common/base/utf8.h"
#include "common/core/api/http_params.h"
#include "common/core/integrations/buttons.h"

#define ID_MAX 64
#define TELEGRAM_ANSWER_MAX 200

/* ---- accessors that accept NULL and values of the wrong type ---- */

static const struct json_view *member(const struct json_view *o, const char *name)
{
    return json_view_find(o, str_from(name));
}

static const struct json_view *list_of(const struct json_view *o, const char *name)
{
    return json_view_is(member(o, name), JSON_ARRAY) ? member(o, name) : NULL;
}

/* ---- Slack ---- */

static bool read_interaction(const struct json_view *o, struct arena *a, struct chat_press *ret)
{
    const struct json_view *actions = list_of(o, "actions");

    JSON_VIEW_EACH (actions, it) {
        if (str_eq_c(json_view_text(it, "block_id"), BUTTONS_SLACK_BLOCK_ID))
            ret->data = arena_str(a, json_view_text(it, "value"));
    }
    ret->user_id = arena_str(a, json_view_text(member(o, "user"), "id"));
    ret->reply_to = arena_str(a, json_view_text(o, "response_url"));
    ret->message = json_view_format_escaped(member(o, "message"), a);
    ret->message_ts = arena_str(a, json_view_text(member(o, "container"), "message_ts"));
    return ret->data.n == 0 || (ret->user_id.n > 0 && ret->user_id.n <= ID_MAX);
}

bool slack_press_parse(struct str body, struct arena *a, struct chat_press *ret)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct http_params form = http_query_parse(body, a);
    const struct json_view *o = NULL;

    *ret = (struct chat_press){.data = STR_EMPTY};
    if (http_param_get(&form, "ssl_check").n > 0)
        return true;
    if (json_view_parse_object(http_param_get(&form, "payload"), scratch, &o, NULL) < 0)
        return false;
    return read_interaction(o, a, ret);
}

bool slack_message_parse(struct str body, struct arena *a, struct slack_message *ret)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;
    struct str type;
    bool ok;

    *ret = (struct slack_message){.type = SLACK_OTHER};
    if (json_view_parse_object(body, scratch, &o, NULL) < 0)
        return false;
    type = json_view_text(o, "type");
    ok = type.n > 0;
    if (json_view_text(o, "envelope_id").n <= SLACK_ENVELOPE_ID_MAX)
        ret->envelope_id = arena_str(a, json_view_text(o, "envelope_id"));
    if (str_eq_c(type, "hello")) {
        ret->type = SLACK_HELLO;
    } else if (str_eq_c(type, "disconnect")) {
        ret->type = SLACK_DISCONNECT;
        ret->reason = arena_str(a, json_view_text(o, "reason"));
    } else if (str_eq_c(type, "interactive")) {
        ret->type = SLACK_INTERACTIVE;
        ok = ret->envelope_id.n > 0 && json_view_is(member(o, "payload"), JSON_OBJECT) &&
             read_interaction(member(o, "payload"), a, &ret->press);
    }
    return ok;
}

static const struct json_view *buttons_in(const struct json_view *attachment)
{
    const struct json_view *blocks = list_of(attachment, "blocks");

    JSON_VIEW_EACH (blocks, it) {
        if (str_eq_c(json_view_text(it, "block_id"), BUTTONS_SLACK_BLOCK_ID))
            return list_of(it, "elements");
    }
    return NULL;
}

static void put_text_block(struct json_writer *w, struct str text)
{
    json_open_object(w);
    json_put_str(w, "type", STR("section"));
    json_key(w, "text");
    JSON_OBJECT(w, KV("type", STR("plain_text")), KV("text", text));
    json_close_object(w);
}

static void put_updated_buttons(struct json_writer *w, const struct json_view *buttons,
                                struct str text, struct arena *a)
{
    enum button_action action;
    struct str token;

    json_open_object(w);
    json_key_array(w, "blocks");
    put_text_block(w, text);
    json_open_object(w);
    JSON_PUT(w, KV("type", STR("actions")), KV("block_id", STR(BUTTONS_SLACK_BLOCK_ID)));
    json_key_array(w, "elements");
    JSON_VIEW_EACH (buttons, it) {
        if (button_data_parse(json_view_text(it, "value"), &action, &token) && action != BUTTON_ACK)
            json_add_raw(w, json_view_format_escaped(it, a));
    }
    json_close_array(w);
    json_close_object(w);
    json_close_array(w);
    json_close_object(w);
}

static void put_updated_message(struct json_writer *w, const struct json_view *message,
                                struct str text, struct arena *a)
{
    const struct json_view *attachments = list_of(message, "attachments");

    json_put_str(w, "text", json_view_text(message, "text"));
    json_key_array(w, "attachments");
    JSON_VIEW_EACH (attachments, it) {
        if (buttons_in(it) != NULL)
            put_updated_buttons(w, buttons_in(it), text, a);
        else
            json_add_raw(w, json_view_format_escaped(it, a));
    }
    json_close_array(w);
}

struct str slack_answer_body(struct str message, struct str text, struct arena *a)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;
    struct json_writer *w = json_start(a);
    bool replaces = false;

    if (json_view_parse_object(message, scratch, &o, NULL) == 0) {
        const struct json_view *attachments = list_of(o, "attachments");

        JSON_VIEW_EACH (attachments, it)
            replaces |= buttons_in(it) != NULL;
    }
    json_put_bool(w, "replace_original", replaces);
    if (replaces) {
        put_updated_message(w, o, text, scratch);
    } else {
        JSON_PUT(w, KV("response_type", STR("ephemeral")), KV("text", STR("Reply from tocsin")));
        json_key_array(w, "blocks");
        put_text_block(w, text);
        json_close_array(w);
    }
    return json_finish(w);
}

/* ---- Telegram ---- */

bool telegram_press_parse(struct str body, struct arena *a, struct chat_press *ret)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL, *query, *user_id;

    if (json_view_parse_object(body, scratch, &o, NULL) < 0)
        return false;
    query = member(o, "callback_query");
    user_id = member(member(query, "from"), "id");
    *ret = (struct chat_press){.data = arena_str(a, json_view_text(query, "data")),
                               .reply_to = arena_str(a, json_view_text(query, "id"))};
    if (json_view_is_integer(user_id))
        ret->user_id = json_view_format(user_id, a);
    return ret->data.n == 0 ||
           (ret->user_id.n > 0 && ret->reply_to.n > 0 && ret->reply_to.n <= ID_MAX);
}

struct str telegram_answer_body(struct str query_id, struct str text, bool is_alert,
                                struct arena *a)
{
    struct json_writer *w = json_start(a);

    JSON_PUT(w, KV("method", STR("answerCallbackQuery")), KV("callback_query_id", query_id),
             KV("text", str_sub(text, 0, utf8_truncated_length(text, TELEGRAM_ANSWER_MAX))),
             KV("show_alert", is_alert));
    return json_finish(w);
}
