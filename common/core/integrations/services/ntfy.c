/* The ntfy integration. It publishes a push notification to a topic. See
 * https://docs.ntfy.sh/publish/#publish-as-json
 *
 * Every page has its own sequence ID, because a phone may update an existing notification without a
 * sound. A follow-up reuses the ID of the latest page to replace or clear its notification. */
#include "common/base/ascii_and_encodings.h"
#include "common/core/integrations/buttons.h"
#include "common/core/integrations/field_sanitizers.h"
#include "common/core/integrations/message_url.h"
#include "common/core/integrations/pinned_destination.h"
#include "common/core/integrations/services/chat_common.h"
#include "common/core/integrations/services/registry.h"

#include <errno.h>

#define TOPIC_MAX 64
#define TOPIC_ERROR "the ntfy topic must consist of 1 to 64 letters, digits, \"-\" and \"_\""
#define PRIORITY_SILENT 2
#define PRIORITY_HIGH 4
#define PRIORITY_MAX 5
#define FORBIDDEN_RETRIES_MAX 3

struct ntfy_config {
    bool send_resolved;
    const struct http_config *http_config;
    struct str url, topic, token, token_file, title, message, click;
    int64_t priority, low_urgency_priority;
    bool clears;
};

#define KEYS_OF struct ntfy_config
static const struct config_field fields[] = {
    SEND_RESOLVED("true"),
    HTTP_CONFIG,
    KEY(url, URL, "Base URL of the ntfy server, without a topic.", .required = true),
    KEY(topic, SECRET, "Topic to publish to, such as `{{ .User.ntfy }}`.", .required = true,
        .rendering = CONFIG_AS_TEXT),
    KEY(token, SECRET, "Access token for the ntfy server."),
    KEY_FILE(token),
    KEY(title, TEMPLATE, "Title of the notification.",
        .fallback = TEMPLATE_CALL("ntfy.default.title")),
    KEY(message, TEMPLATE, "Body text of the notification.",
        .fallback = TEMPLATE_CALL("ntfy.default.message")),
    KEY(click, TEMPLATE, "URL that opens when the user taps the notification.",
        .fallback = TEMPLATE_CALL("ntfy.default.click")),
    KEY(priority, INT, "Priority of high-urgency pages and test pages.", .fallback = "5", .min = 1,
        .max = PRIORITY_MAX),
    KEY(low_urgency_priority, INT, "Priority of low-urgency pages and informational notices.",
        .fallback = "2", .min = 1, .max = PRIORITY_MAX),
    KEY_AT(follow_ups, clears, WORD,
           "Whether a follow-up replaces the page's notification with a silent one, or clears it.",
           .fallback = "replace", .words = {"replace", "clear"}),
};

static bool is_topic(struct str s)
{
    for (size_t i = 0; i < s.n; i++) {
        if (!ascii_is_alnum(s.p[i]) && s.p[i] != '-' && s.p[i] != '_')
            return false;
    }
    return s.n > 0 && s.n <= TOPIC_MAX;
}

static int check(void *config, struct arena *a UNUSED, struct err *err)
{
    struct ntfy_config *c = config;

    while (str_ends(c->url, STR("/")))
        c->url.n--;
    /* ntfy would publish the JSON as the text of a message, at the default priority. */
    if (url_path(c->url).n > 0)
        return err_set(err, -EINVAL,
                       "the ntfy url must not have a path; set the topic in \"topic\"");
    if (!is_topic(c->topic) && !str_contains(c->topic, STR("{{")) &&
        !str_eq_c(c->topic, "<secret>"))
        return err_set(err, -EINVAL, TOPIC_ERROR);
    return 0;
}

static int64_t priority_of(const struct integration_call *call)
{
    const struct ntfy_config *c = call->config;
    const struct notice_page *p = call->notice->page;
    bool is_low = p != NULL ? p->low_urgency : call->is_informational;
    int64_t priority = is_low ? c->low_urgency_priority : c->priority;

    if (p != NULL && p->event == NOTICE_REOPENED)
        return min_i64(priority, PRIORITY_HIGH);
    if (call->notice->resolved || chat_state(call->notice) == CHAT_HANDLED)
        return min_i64(priority, PRIORITY_SILENT);
    return priority;
}

static void put_action(struct json_writer *w, const struct integration_call *call)
{
    struct button buttons[BUTTON_ACTIONS];
    struct json_writer press;
    struct buf b;

    if (buttons_of(call, buttons) == 0 || buttons[0].action != BUTTON_ACK)
        return;
    json_begin(&press, &b);
    JSON_PUT(&press, KV("user", call->notice->user->name), KV("token", call->buttons.token));
    json_key_array(w, "actions");
    json_open_object(w);
    JSON_PUT(w, KV("action", STR("http")), KV("label", buttons[0].label), KV("method", STR("POST")),
             KV("url", call->buttons.url), kv_bool("clear", true));
    /* With this content type, ntfy's web app sends no CORS preflight request. */
    json_put_raw(w, "headers", STR("{\"Content-Type\":\"text/plain\"}"));
    json_put_str(w, "body", json_end(&press));
    json_close_object(w);
    json_close_array(w);
    buf_clear(&b);
}

static int build_publish(struct message *m, struct str topic, struct engine_send *ret,
                         struct err *err)
{
    struct integration_call *call = m->call;
    const struct ntfy_config *c = call->config;
    struct str title = service_text(m, "title", c->title);
    struct str text = unicode_trim(required_text(m, "message", c->message));
    struct str click = service_text(m, "click", c->click);
    struct str sequence_id = message_to_update(call);
    struct message_json body;

    if (m->failed != 0)
        return message_check(m, err);
    if (notice_starts_message(call->notice))
        sequence_id = call->handle = message_key(call);
    message_json_init(&body);
    json_open_object(&body.w);
    JSON_PUT(&body.w, KV("topic", topic), KV("title", title), KV("message", text),
             KV("priority", priority_of(call)));
    json_put_nonempty(&body.w, "click", click);
    json_put_nonempty(&body.w, "sequence_id", sequence_id);
    put_action(&body.w, call);
    json_close_object(&body.w);
    return message_json_post(&body, call, arena_fmt(call->arena, STR_FMT "/", STR_ARG(c->url)),
                             c->http_config, ret, err);
}

static int ntfy_build(struct integration_call *call, struct engine_send *ret, struct err *err)
{
    const struct ntfy_config *c = call->config;
    struct str topic, token, page = message_to_update(call);
    struct message m;
    int r = 0;

    /* Retry, because the file may be missing only briefly while it is replaced. */
    if (message_secret(call, c->token, c->token_file, &token, err) < 0)
        return -EAGAIN;
    message_init(&m, call);
    topic = message_address(&m, "topic", c->topic);
    if (m.failed != 0)
        return message_check(&m, err);
    if (!is_topic(topic))
        return err_set(err, -EINVAL, TOPIC_ERROR);
    if (c->clears && page.n > 0)
        *ret = (struct engine_send){
            .method = "PUT",
            .http = c->http_config,
            .url = arena_fmt(call->arena, STR_FMT "/" STR_FMT "/" STR_FMT "/clear", STR_ARG(c->url),
                             STR_ARG(topic), STR_ARG(page))};
    else
        r = build_publish(&m, topic, ret, err);
    if (r == 0 && token.n > 0)
        message_add_header(ret, "Authorization",
                           arena_fmt(call->arena, "Bearer " STR_FMT, STR_ARG(token)));
    return r;
}

/* ntfy keeps the logged-in user for each client address, not for each request. It can therefore
 * reject a valid token with status 403 while it handles another request from the same address. */
static struct integration_result ntfy_handle_response(struct integration_call *call,
                                                      const struct engine_delivery *d,
                                                      struct engine_send *next)
{
    struct integration_result result = message_handle_response(call, d, next);

    if (d->outcome == SEND_ANSWERED && d->status == 403 && call->retries < FORBIDDEN_RETRIES_MAX)
        result.verdict = VERDICT_RETRY;
    return result;
}

const struct integration integration_ntfy = {
    .name = "ntfy",
    .is_phone = true,
    .section = {"ntfy_configs", KEYS(fields), .check = check},
    .is_extension = true,
    .build = ntfy_build,
    .handle_response = ntfy_handle_response,
};
