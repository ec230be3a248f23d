/* The Telegram integration. It sends a message as a bot. See
 * https://core.telegram.org/bots/api#sendmessage */
#include "common/base/text/search.h"
#include "common/core/integrations/buttons.h"
#include "common/core/integrations/field_sanitizers.h"
#include "common/core/integrations/page_details.h"
#include "common/core/integrations/services/registry.h"

#include <errno.h>

/* For Telegram, Alertmanager sends the default User-Agent of Go's HTTP client instead of its usual
 * one. */
#define USER_AGENT "Go-http-client/1.1"
#define CHAT_ID_CACHE_MS (365 * MS_PER_DAY)
#define MIGRATIONS_MAX 3
#define DEFAULT_MESSAGE TEMPLATE_CALL("telegram.default.message")

struct telegram_config {
    bool send_resolved;
    const struct http_config *http_config;
    struct str api_url, bot_token, bot_token_file;
    int64_t chat_id;
    struct str chat_id_file;
    int64_t message_thread_id;
    struct str message;
    bool disable_notifications, buttons;
    struct str parse_mode;
    int64_t timeout_ms;
};

#define KEYS_OF struct telegram_config
static const struct config_field fields[] = {
    SEND_RESOLVED("true"),
    HTTP_CONFIG,
    KEY(api_url, URL, "Base URL of the Telegram Bot API.", .global = "telegram_api_url",
        .always = true),
    KEY(bot_token, SECRET, "Token of the Telegram bot.", .global = "telegram_bot_token",
        .global_with = "bot_token_file"),
    KEY_FILE(bot_token, .global = "telegram_bot_token_file", .global_with = "bot_token"),
    KEY(chat_id, INT,
        "ID of the chat to send messages to. Either this key or `chat_id_file` is required.",
        .min = INT64_MIN, .max = INT64_MAX),
    KEY_FILE(chat_id),
    KEY(message_thread_id, INT, "ID of the topic to post in, for chats that have topics.",
        .min = INT64_MIN, .max = INT64_MAX),
    KEY(message, HTML,
        "Body text of the message. If `parse_mode` is `HTML`, template values are HTML-escaped.",
        .fallback = DEFAULT_MESSAGE),
    KEY(disable_notifications, BOOL,
        "Whether to deliver the message without a notification sound."),
    KEY(parse_mode, STR,
        "Format of the message: `Markdown`, `MarkdownV2`, `HTML`, or an empty string for plain "
        "text.",
        .fallback = "HTML", .words = {"Markdown", "MarkdownV2", "HTML"}),
    KEY(buttons, BOOL,
        "Whether pages have buttons to acknowledge, snooze and escalate. Requires "
        "`buttons.telegram` in `global.yml`. Not allowed in `alertmanager.yml`.",
        .omit_default = true, .tocsin_only = true),
    ATTEMPT_TIMEOUT(),
};

static int check(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct telegram_config *c = config;

    if (c->chat_id == 0 && c->chat_id_file.n == 0)
        return err_set(err, -EINVAL, "missing chat_id or chat_id_file on telegram_config");
    if (!STR_IS_ONE_OF(c->parse_mode, "", "Markdown", "MarkdownV2", "HTML"))
        return err_set(err, -EINVAL,
                       "unknown parse_mode on telegram_config, must be Markdown, MarkdownV2, HTML "
                       "or empty string");
    return 0;
}

static int complete(void *config, const struct am_global *g UNUSED, struct arena *a UNUSED,
                    struct err *err)
{
    const struct telegram_config *c = config;

    if (c->bot_token.n == 0 && c->bot_token_file.n == 0)
        return err_set(err, -EINVAL, "missing bot_token or bot_token_file on telegram_config");
    return 0;
}

/* ---- request ---- */

static int build_text(struct integration_call *call, const struct telegram_config *c,
                      struct str *ret, struct err *err)
{
    struct message m;

    message_init(&m, call);
    if (str_eq_c(c->parse_mode, "HTML")) {
        *ret = service_fit(&m, "message as HTML", message_html(&m, c->message));
        if (unicode_trim(*ret).n == 0)
            *ret = message_html(&m, STR(TEMPLATE_CALL("__subject")));
    } else {
        *ret = required_text(&m, "message", c->message);
    }
    return message_check(&m, err);
}

/* Adjustments to the settings during one attempt. For example, a group gets a new chat ID when it
 * becomes a supergroup. Telegram returns the new ID in response to the old one, and it is then
 * cached for later attempts. */
struct flow {
    int64_t chat_id; /* Chat ID used in the request, or 0 if not yet known. */
    bool moved;      /* True if chat_id differs from the configured one. */
    int migrations;  /* Number of chat migrations followed in this attempt. */
    /* Telegram's markup error. If it is not empty, the message is sent as plain text. */
    struct str markup_error;
    bool without_topic; /* True if the configured topic is closed or does not exist. */
};

static int read_chat_id(const struct integration_call *call, const struct telegram_config *c,
                        int64_t *ret, struct err *err)
{
    struct str text;

    *ret = c->chat_id;
    if (c->chat_id_file.n == 0)
        return 0;
    if (message_secret(call, STR_EMPTY, c->chat_id_file, &text, err) < 0)
        return -EAGAIN;
    if (!str_to_i64(text, ret))
        return err_set(err, -EAGAIN,
                       "could not parse chat_id from " STR_FMT ": the file must contain an integer",
                       STR_ARG(c->chat_id_file));
    return 0;
}

static void put_buttons(struct json_writer *w, const struct integration_call *call)
{
    struct button v[BUTTON_ACTIONS];
    size_t n = buttons_of(call, v);

    if (n == 0)
        return;
    json_key_object(w, "reply_markup");
    json_key_array(w, "inline_keyboard");
    json_open_array(w);
    for (size_t i = 0; i < n; i++)
        JSON_OBJECT(w, KV("text", v[i].label), KV("callback_data", v[i].data));
    json_close_array(w);
    json_close_array(w);
    json_close_object(w);
}

/* Writes the request body. All scalars are JSON strings, and the keys are sorted. */
static void put_message(struct json_writer *w, const struct telegram_config *c,
                        const struct integration_call *call, int64_t chat_id, struct str text)
{
    json_open_object(w);
    json_put_str(w, "chat_id", arena_fmt(call->arena, "%lld", (long long)chat_id));
    if (c->disable_notifications)
        json_put_str(w, "disable_notification", STR("true"));
    json_put_str(w, "disable_web_page_preview", STR("true"));
    if (c->message_thread_id != 0)
        json_put_str(w, "message_thread_id",
                     arena_fmt(call->arena, "%lld", (long long)c->message_thread_id));
    json_put_nonempty(w, "parse_mode", c->parse_mode);
    put_buttons(w, call);
    json_put_str(w, "text", text);
    json_close_object(w);
}

static int telegram_build(struct integration_call *call, struct engine_send *ret, struct err *err)
{
    struct telegram_config c = *(const struct telegram_config *)call->config;
    struct str text, token, url;
    struct message_json body;
    struct flow *flow = call->flow;
    int r;

    if (flow == NULL)
        call->flow = flow = ARENA_NEW(call->arena, struct flow);
    if (flow->markup_error.n > 0)
        c.parse_mode = STR_EMPTY;
    if (flow->without_topic)
        c.message_thread_id = 0;
    r = build_text(call, &c, &text, err);
    if (r < 0)
        return r;
    /* tocsin's own text is either HTML or plain, so Telegram must not read it as Markdown. */
    if (!str_eq_c(c.parse_mode, "HTML") && rendered_own_text(call, c.message, DEFAULT_MESSAGE))
        c.parse_mode = STR_EMPTY;
    /* Retry, because the file may be missing only briefly while it is replaced. */
    if (message_secret(call, c.bot_token, c.bot_token_file, &token, err) < 0)
        return -EAGAIN;
    if (flow->chat_id == 0) {
        flow->moved = str_to_i64(message_cache_get(call), &flow->chat_id);
        r = flow->moved ? 0 : read_chat_id(call, &c, &flow->chat_id, err);
        if (r < 0)
            return r;
    }
    url = arena_fmt(call->arena, STR_FMT "/bot" STR_FMT "/sendMessage", STR_ARG(c.api_url),
                    STR_ARG(token));
    message_json_init(&body);
    put_message(&body.w, &c, call, flow->chat_id, text);
    r = message_json_post(&body, call, url, c.http_config, ret, err);
    if (r < 0)
        return r;
    ret->timeout_ms = max_i64(c.timeout_ms, 0);
    message_add_header(ret, "User-Agent", STR(USER_AGENT));
    return 0;
}

/* ---- response ---- */

/* The errors that Alertmanager's Telegram library recognizes by their description. They are
 * reported with the code from this table, and without the prefix before the colon. */
static const struct {
    int code;
    const char *text;
} known_errors[] = {
    {400, "Request Entity Too Large"},
    {401, "Unauthorized"},
    {404, "Not Found"},
    {500, "Internal Server Error"},
    {400, "Bad Request: chat not found"},
    {400, "Bad Request: chat_id is empty"},
    {400, "Bad Request: USER_ID_INVALID"},
    {400, "Bad Request: text is empty"},
    {400, "Bad Request: message must be non-empty"},
    {400, "Bad Request: message is too long"},
    {400, "Bad Request: have no rights to send a message"},
    {403, "Forbidden: bot was blocked by the user"},
    {403, "Forbidden: bot was kicked from the group chat"},
    {403, "Forbidden: bot was kicked from the supergroup chat"},
    {403, "Forbidden: bot was kicked from the channel chat"},
    {403, "Forbidden: bot can't initiate conversation with a user"},
    {403, "Forbidden: user is deactivated"},
    {403, "Forbidden: bot is not a member of the channel chat"},
};

struct response {
    bool ok;
    int64_t code;
    struct str description;
    int64_t moved_to; /* The chat's new ID, or 0 if the chat has not migrated. */
};

/* Removes a prefix such as "Bad Request: " from an error description. The string is returned
 * unchanged unless it contains exactly one ": ". */
static struct str without_error_prefix(struct str s)
{
    size_t at = str_find(s, STR(": "));

    if (at == s.n || str_contains(str_sub(s, at + 2, s.n), STR(": ")))
        return s;
    return str_sub(s, at + 2, s.n);
}

/* Returns the result for an error response. As in Alertmanager, a notification is retried after any
 * error, because an administrator may grant the bot access in the meantime. A page fails
 * immediately after a 4xx other than 429, so that the user's other contact methods are not
 * delayed. */
static struct integration_result rejected(const struct integration_call *c,
                                          const struct response *a)
{
    struct integration_result j = {.verdict = VERDICT_RETRY, .reason = "other"};
    struct str text = a->description;
    int64_t code = a->code;
    bool known = code == 429;

    for (size_t i = 0; i < ARRAY_SIZE(known_errors) && !known; i++) {
        known = str_eq_c(a->description, known_errors[i].text);
        code = known ? known_errors[i].code : code;
    }
    if (known) {
        j.reason = message_reason((int)code);
        text = without_error_prefix(text);
    }
    if (c->notice->page != NULL && code >= 400 && code < 500 && code != 429)
        j.verdict = VERDICT_GIVE_UP;
    j.error = arena_fmt(c->arena, "telegram: " STR_FMT " (%lld)", STR_ARG(text), (long long)code);
    return j;
}

/* Caches the chat's new ID and rebuilds the message for it. Returns true if *next holds the new
 * request. */
static bool follow_migration(struct integration_call *c, int64_t chat_id, struct engine_send *next)
{
    struct flow *flow = c->flow;
    struct err err = {0};

    if (chat_id == 0 || chat_id == flow->chat_id || flow->migrations == MIGRATIONS_MAX)
        return false;
    flow->chat_id = chat_id;
    flow->moved = true;
    flow->migrations++;
    message_cache_set(c, arena_fmt(c->arena, "%lld", (long long)chat_id), CHAT_ID_CACHE_MS);
    return integration_build(&integration_telegram, c, next, &err) == 0;
}

/* Rebuilds the message without its markup or its topic if Telegram rejected either, because a plain
 * retry would fail again. Returns true if *next holds the new request. */
static bool retry_simplified(struct integration_call *c, const struct response *a,
                             struct engine_send *next)
{
    static const char *const no_topic[] = {"message thread not found", "TOPIC_CLOSED",
                                           "TOPIC_DELETED"};
    const struct telegram_config *config = c->config;
    struct flow *flow = c->flow;
    struct err err = {0};
    bool changed = false;

    if (str_contains(a->description, STR("can't parse entities")) && flow->markup_error.n == 0) {
        flow->markup_error = a->description;
        changed = config->parse_mode.n > 0;
    }
    for (size_t i = 0; i < ARRAY_SIZE(no_topic) && !flow->without_topic; i++) {
        flow->without_topic = str_contains(a->description, str_from(no_topic[i]));
        changed = changed || (flow->without_topic && config->message_thread_id != 0);
    }
    return changed && integration_build(&integration_telegram, c, next, &err) == 0;
}

static struct integration_result sent_result(struct integration_call *c)
{
    const struct telegram_config *config = c->config;
    const struct flow *flow = c->flow;
    struct integration_result j = {.verdict = VERDICT_SENT};

    if (flow->markup_error.n > 0)
        c->ignored_error = arena_fmt(c->arena,
                                     "the message is not valid for parse_mode " STR_FMT
                                     " and was sent as plain text: " STR_FMT,
                                     STR_ARG(config->parse_mode), STR_ARG(flow->markup_error));
    if (flow->moved)
        j.config_warning =
            arena_fmt(c->arena, "the Telegram chat has a new ID; set chat_id to %lld",
                      (long long)flow->chat_id);
    else if (flow->without_topic)
        j.config_warning = arena_fmt(c->arena,
                                     "the Telegram topic with message_thread_id %lld is closed or "
                                     "does not exist, so the message was sent to the main chat",
                                     (long long)config->message_thread_id);
    return j;
}

static struct integration_result telegram_handle_response(struct integration_call *c,
                                                          const struct engine_delivery *d,
                                                          struct engine_send *next)
{
    struct response a = {0};
    const struct message_member members[] = {
        {"ok", MESSAGE_BOOL, &a.ok},
        {"error_code", MESSAGE_NUMBER, &a.code},
        {"description", MESSAGE_TEXT, &a.description},
        {"parameters/migrate_to_chat_id", MESSAGE_NUMBER, &a.moved_to},
    };
    struct err err = {0};
    struct integration_result j;

    if (message_read_response(c, d->body, members, ARRAY_SIZE(members), &err) < 0) {
        j = (struct integration_result){.verdict = VERDICT_RETRY, .reason = "other"};
        j.error = arena_fmt(c->arena, "telegram: cannot parse the response: %s (status %d)",
                            err.text, d->status);
        return j;
    }
    if (a.ok)
        return sent_result(c);
    if (follow_migration(c, a.moved_to, next) || retry_simplified(c, &a, next))
        return (struct integration_result){.verdict = VERDICT_NEXT};
    return rejected(c, &a);
}

const struct integration integration_telegram = {
    .name = "telegram",
    .section = {"telegram_configs", KEYS(fields), .check = check},
    .complete = complete,
    .build = telegram_build,
    .handle_response = telegram_handle_response,
};
