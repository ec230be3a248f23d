#include "global/core/api/webhooks/chat_payloads.h"

#include "common/base/json/json_output.h"
#include "common/base/utf8.h"
#include "common/core/api/http_params.h"
#include "common/core/integrations/buttons.h"

#define ID_MAX 64
#define TELEGRAM_ANSWER_MAX 200

/* ---- accessors that accept NULL and values of the wrong type ---- */

static struct json_object *member(struct json_object *o, const char *name)
{
    return json_object_is_type(o, json_type_object) ? json_object_object_get(o, name) : NULL;
}

static struct json_object *list_of(struct json_object *o, const char *name)
{
    return json_object_is_type(member(o, name), json_type_array) ? member(o, name) : NULL;
}

static struct str text_of(struct json_object *o, const char *name)
{
    return json_object_is_type(member(o, name), json_type_string) ? json_str(member(o, name))
                                                                  : STR_EMPTY;
}

static struct str as_json(struct json_object *o)
{
    return str_from(json_object_to_json_string_ext(o, JSON_C_TO_STRING_PLAIN));
}

/* ---- Slack ---- */

static bool read_interaction(struct json_object *o, struct arena *a, struct chat_press *ret)
{
    JSON_EACH (list_of(o, "actions"), it) {
        if (str_eq_c(text_of(it.o, "block_id"), BUTTONS_SLACK_BLOCK_ID))
            ret->data = arena_str(a, text_of(it.o, "value"));
    }
    ret->user_id = arena_str(a, text_of(member(o, "user"), "id"));
    ret->reply_to = arena_str(a, text_of(o, "response_url"));
    ret->message = arena_str(a, as_json(member(o, "message")));
    ret->message_ts = arena_str(a, text_of(member(o, "container"), "message_ts"));
    return ret->data.n == 0 || (ret->user_id.n > 0 && ret->user_id.n <= ID_MAX);
}

bool slack_press_parse(struct str body, struct arena *a, struct chat_press *ret)
{
    struct http_params form = http_query_parse(body, a);
    struct json_object *o = NULL;
    bool ok;

    *ret = (struct chat_press){.data = STR_EMPTY};
    if (http_param_get(&form, "ssl_check").n > 0)
        return true;
    if (json_parse_object(http_param_get(&form, "payload"), &o, NULL) < 0)
        return false;
    ok = read_interaction(o, a, ret);
    json_object_put(o);
    return ok;
}

bool slack_message_parse(struct str body, struct arena *a, struct slack_message *ret)
{
    struct json_object *o = NULL;
    struct str type;
    bool ok;

    *ret = (struct slack_message){.type = SLACK_OTHER};
    if (json_parse_object(body, &o, NULL) < 0)
        return false;
    type = text_of(o, "type");
    ok = type.n > 0;
    if (text_of(o, "envelope_id").n <= SLACK_ENVELOPE_ID_MAX)
        ret->envelope_id = arena_str(a, text_of(o, "envelope_id"));
    if (str_eq_c(type, "hello")) {
        ret->type = SLACK_HELLO;
    } else if (str_eq_c(type, "disconnect")) {
        ret->type = SLACK_DISCONNECT;
        ret->reason = arena_str(a, text_of(o, "reason"));
    } else if (str_eq_c(type, "interactive")) {
        ret->type = SLACK_INTERACTIVE;
        ok = ret->envelope_id.n > 0 &&
             json_object_is_type(member(o, "payload"), json_type_object) &&
             read_interaction(member(o, "payload"), a, &ret->press);
    }
    json_object_put(o);
    return ok;
}

static struct json_object *buttons_in(struct json_object *attachment)
{
    JSON_EACH (list_of(attachment, "blocks"), it) {
        if (str_eq_c(text_of(it.o, "block_id"), BUTTONS_SLACK_BLOCK_ID))
            return list_of(it.o, "elements");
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

static void put_updated_buttons(struct json_writer *w, struct json_object *buttons, struct str text)
{
    enum button_action action;
    struct str token;

    json_open_object(w);
    json_key_array(w, "blocks");
    put_text_block(w, text);
    json_open_object(w);
    JSON_PUT(w, KV("type", STR("actions")), KV("block_id", STR(BUTTONS_SLACK_BLOCK_ID)));
    json_key_array(w, "elements");
    JSON_EACH (buttons, it) {
        if (button_data_parse(text_of(it.o, "value"), &action, &token) && action != BUTTON_ACK)
            json_add_raw(w, as_json(it.o));
    }
    json_close_array(w);
    json_close_object(w);
    json_close_array(w);
    json_close_object(w);
}

static void put_updated_message(struct json_writer *w, struct json_object *message, struct str text)
{
    json_put_str(w, "text", text_of(message, "text"));
    json_key_array(w, "attachments");
    JSON_EACH (list_of(message, "attachments"), it) {
        if (buttons_in(it.o) != NULL)
            put_updated_buttons(w, buttons_in(it.o), text);
        else
            json_add_raw(w, as_json(it.o));
    }
    json_close_array(w);
}

struct str slack_answer_body(struct str message, struct str text, struct arena *a)
{
    struct json_object *o = NULL;
    struct json_writer *w = json_start(a);
    bool replaces = false;

    if (json_parse_object(message, &o, NULL) == 0) {
        JSON_EACH (list_of(o, "attachments"), it)
            replaces |= buttons_in(it.o) != NULL;
    }
    json_put_bool(w, "replace_original", replaces);
    if (replaces) {
        put_updated_message(w, o, text);
    } else {
        JSON_PUT(w, KV("response_type", STR("ephemeral")), KV("text", STR("Reply from tocsin")));
        json_key_array(w, "blocks");
        put_text_block(w, text);
        json_close_array(w);
    }
    json_object_put(o);
    return json_finish(w);
}

/* ---- Telegram ---- */

bool telegram_press_parse(struct str body, struct arena *a, struct chat_press *ret)
{
    struct json_object *o = NULL, *query, *user_id;

    if (json_parse_object(body, &o, NULL) < 0)
        return false;
    query = member(o, "callback_query");
    user_id = member(member(query, "from"), "id");
    *ret = (struct chat_press){.data = arena_str(a, text_of(query, "data")),
                               .reply_to = arena_str(a, text_of(query, "id"))};
    if (json_object_is_type(user_id, json_type_int))
        ret->user_id = arena_str(a, as_json(user_id));
    json_object_put(o);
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
