/* The Pushover integration. As in Alertmanager, all parameters go in the URL query and the body is
 * empty. If the URL would be too long for servers to accept, they go in the body instead.
 *
 * A priority 2 message repeats until the user acknowledges it in Pushover, so a follow-up first
 * cancels the page by its tag. See https://pushover.net/api/receipts#cancel_by_tag */
#include "common/core/integrations/services/pushover.h"
#include "common/base/hash.h"
#include "common/core/integrations/message_url.h"
#include "common/core/integrations/page_details.h"
#include "common/core/integrations/pinned_destination.h"
#include "common/core/integrations/service_limits.h"
#include "common/core/integrations/services/registry.h"

#include <errno.h>

#define PUSHOVER_URL "https://api.pushover.net/1/"
#define QUERY_BYTES_MAX 6000
#define RETRY_MS_MIN (30 * MS_PER_S)
#define RETRIES_MAX 50 /* Pushover stops after this many, even if the message has not expired. */
/* No follow-up cancels a digest, so it repeats only for long enough to wake the user. */
#define DIGEST_EXPIRE_MS_MAX (3 * MS_PER_MIN)

struct pushover_config {
    bool send_resolved;
    const struct http_config *http_config;
    struct str user_key, user_key_file, token, token_file, title, message, url;
    struct str url_title, device, sound, priority;
    int64_t retry_ms, expire_ms, ttl_ms, retrigger_ms;
    bool html, monospace, read_receipts;
};

#define KEYS_OF struct pushover_config
static const struct config_field fields[] = {
    SEND_RESOLVED("true"),
    HTTP_CONFIG,
    KEY(user_key, SECRET, "Pushover user key of the recipient.", .rendering = CONFIG_AS_TEXT),
    KEY_FILE(user_key, .required_or_previous = true, .rendering = CONFIG_AS_TEXT),
    KEY(token, SECRET, "API token of your Pushover application.", .rendering = CONFIG_AS_TEXT),
    KEY_FILE(token, .required_or_previous = true, .rendering = CONFIG_AS_TEXT),
    KEY(title, TEMPLATE, "Title of the message.",
        .fallback = TEMPLATE_CALL("pushover.default.title")),
    KEY(message, TEMPLATE,
        "Body text of the message. If `html` is true, template values are HTML-escaped.",
        .fallback = TEMPLATE_CALL("pushover.default.message")),
    KEY(url, TEMPLATE, "URL of a link to show below the message.",
        .fallback = TEMPLATE_CALL("pushover.default.url")),
    KEY(url_title, TEMPLATE, "Text of the link that is set in `url`."),
    KEY(device, TEMPLATE,
        "Name of the device to notify. By default, all of the user's devices are notified."),
    KEY(sound, TEMPLATE, "Name of the notification sound."),
    KEY(priority, TEMPLATE, "Priority of the message, from -2 (lowest) to 2 (emergency).",
        .fallback = "{{ if eq .Status \"firing\" }}2{{ else }}0{{ end }}"),
    KEY_AT(retry, retry_ms, GO_TEXT,
           "How often Pushover repeats an emergency (priority 2) notification until the user "
           "acknowledges it.",
           .fallback = "1m"),
    KEY_AT(expire, expire_ms, GO_TEXT,
           "How long Pushover keeps repeating an emergency (priority 2) notification. It stops "
           "earlier after 50 repeats.",
           .fallback = "1h"),
    KEY_AT(ttl, ttl_ms, GO_TEXT,
           "Time after which the message is deleted from the user's devices."),
    KEY(html, BOOL, "Whether to format the message as HTML. Cannot be combined with `monospace`."),
    KEY(monospace, BOOL,
        "Whether to show the message in a monospace font. Cannot be combined with `html`."),
    RETRIGGER_AFTER,
    KEY(read_receipts, BOOL,
        "Whether acknowledging an emergency (priority 2) page in Pushover also acknowledges the "
        "incident. Not allowed in `alertmanager.yml`.",
        .omit_default = true, .tocsin_only = true),
};

static int check(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct pushover_config *c = config;

    if (c->read_receipts && str_contains(c->token, STR("{{")))
        return err_set(err, -EINVAL, "read_receipts requires a token that is not a template");
    if (c->html && c->monospace)
        return err_set(err, -EINVAL, "at most one of monospace & html must be configured");
    return 0;
}

struct texts {
    struct str token, user, title, message, url, url_title, priority, device, sound;
};

/* Renders the message text. An empty result is replaced with a placeholder, because Pushover
 * rejects empty messages. */
static struct str render_message(struct message *m, const struct pushover_config *c)
{
    struct str text = c->html ? message_html(m, c->message) : message_text(m, c->message);

    text = service_fit(m, "message", unicode_trim(text));
    return text.n > 0 ? text : STR("(no details)");
}

static int render_texts(struct message *m, const struct pushover_config *c, struct texts *ret,
                        struct err *err)
{
    struct str token = STR_EMPTY, user = STR_EMPTY;

    if (message_secret(m->call, c->token, c->token_file, &token, err) < 0)
        return err_wrap(err, "read token_file");
    if (message_secret(m->call, c->user_key, c->user_key_file, &user, err) < 0)
        return err_wrap(err, "read user_key_file");
    ret->token = message_address(m, "token", token);
    ret->user = message_address(m, "user_key", user);
    ret->title = service_text(m, "title", c->title);
    ret->message = render_message(m, c);
    ret->url = service_text(m, "url", c->url);
    ret->url_title = service_text(m, "url_title",
                                  page_text(m, c->url_title, "", TEMPLATE_CALL("__tocsin_open")));
    ret->priority =
        service_value(m->call, "priority", str_trim(message_text_all_alerts(m, c->priority)));
    /* Lower a "reopened" follow-up from priority 2, which repeats until the user responds, because
     * only pages are canceled later. */
    if (m->call->notice->page != NULL && m->call->notice->page->event == NOTICE_REOPENED &&
        str_eq_c(ret->priority, "2"))
        ret->priority = STR("1");
    /* Priorities 1 and 2 ignore the user's quiet hours. */
    if ((m->call->notice->page != NULL ? m->call->notice->page->low_urgency
                                       : m->call->is_informational) &&
        (str_eq_c(ret->priority, "1") || str_eq_c(ret->priority, "2")))
        ret->priority = STR("0");
    ret->device = m->call->notice->page != NULL ? message_address(m, "device", c->device)
                                                : message_text_all_alerts(m, c->device);
    ret->sound = message_text_all_alerts(m, c->sound);
    return message_check(m, err);
}

static void add_seconds(struct buf *b, struct arena *a, const char *name, int64_t ms)
{
    query_add(b, name, arena_fmt(a, "%lld", (long long)(ms / MS_PER_S)));
}

/* Returns the Pushover tag that all pages for one incident and one target share. */
static struct str page_tag(const struct integration_call *call)
{
    const struct notice_page *p = call->notice->page;

    return arena_fmt(call->arena, STR_FMT "-%016llx", STR_ARG(p->incident),
                     (unsigned long long)xxh64(p->target.p, p->target.n, 0));
}

static bool is_page(const struct notice *n)
{
    return n->page != NULL && n->page->event == NOTICE_PAGE;
}

static bool is_digest(const struct notice *n)
{
    return n->page != NULL && n->page->digest != NULL;
}

/* Returns the interval that Pushover is asked for, which is a whole number of seconds. */
static int64_t retry_ms(const struct pushover_config *c)
{
    return max_i64(c->retry_ms / MS_PER_S * MS_PER_S, RETRY_MS_MIN);
}

/* Returns how long an emergency message rings if the user does not respond. The last retry does not
 * count, so that a repeat of the policy that is due at the same time is not skipped. */
static int64_t ringing_ms(const struct pushover_config *c)
{
    return min_i64(min_i64(c->expire_ms, PUSHOVER_EXPIRE_MS_MAX), (RETRIES_MAX - 1) * retry_ms(c));
}

/* Appends the request parameters, sorted by name. Empty strings are sent too. */
static void add_query(struct buf *b, const struct integration_call *call, const struct texts *t)
{
    const struct pushover_config *c = call->config;
    struct arena *a = call->arena;

    query_add(b, "device", t->device);
    add_seconds(b, a, "expire",
                min_i64(c->expire_ms,
                        is_digest(call->notice) ? DIGEST_EXPIRE_MS_MAX : PUSHOVER_EXPIRE_MS_MAX));
    if (c->html)
        query_add(b, "html", STR("1"));
    query_add(b, "message", t->message);
    if (c->monospace)
        query_add(b, "monospace", STR("1"));
    query_add(b, "priority", t->priority);
    add_seconds(b, a, "retry", retry_ms(c));
    query_add(b, "sound", t->sound);
    if (is_page(call->notice))
        query_add(b, "tags", page_tag(call));
    query_add(b, "title", t->title);
    query_add(b, "token", t->token);
    if (c->ttl_ms >= MS_PER_S)
        add_seconds(b, a, "ttl", c->ttl_ms);
    query_add(b, "url", t->url);
    query_add(b, "url_title", t->url_title);
    query_add(b, "user", t->user);
}

struct flow {
    struct engine_send message;
    bool canceling; /* True while the cancel request is in flight. `message` is sent next. */
};

static void cancel_page_first(struct integration_call *call, struct str token,
                              struct engine_send *send)
{
    struct flow *f = ARENA_NEW(call->arena, struct flow);
    struct buf form CLEARED = BUF_EMPTY;

    *f = (struct flow){.message = *send, .canceling = true};
    call->flow = f;
    query_add(&form, "token", token);
    *send = (struct engine_send){
        .method = "POST",
        .http = send->http,
        .url = arena_fmt(call->arena, PUSHOVER_URL "receipts/cancel_by_tag/" STR_FMT ".json",
                         STR_ARG(page_tag(call))),
        .content_type = "application/x-www-form-urlencoded",
        .body = arena_str(call->arena, buf_str(&form))};
}

static int pushover_build(struct integration_call *call, struct engine_send *ret, struct err *err)
{
    const struct pushover_config *c = call->config;
    struct texts t = {0};
    struct message m;
    struct buf query CLEARED = BUF_UP_TO(MESSAGE_BYTES_MAX);
    int r;

    message_init(&m, call);
    r = render_texts(&m, c, &t, err);
    if (r < 0)
        return r;
    /* Send nothing, because the emergency message is still repeating and Pushover does not
     * deduplicate. */
    if (is_page(call->notice) && call->notice->page->repeats_open)
        return 1;
    if (str_eq_c(t.priority, "2"))
        call->escalates_ms = ringing_ms(c);
    add_query(&query, call, &t);
    *ret = (struct engine_send){.method = "POST", .http = c->http_config};
    if (query.n <= QUERY_BYTES_MAX) {
        ret->url =
            arena_fmt(call->arena, PUSHOVER_URL "messages.json?" STR_FMT, STR_ARG(buf_str(&query)));
        ret->content_type = "text/plain";
    } else {
        ret->url = STR(PUSHOVER_URL "messages.json");
        ret->content_type = "application/x-www-form-urlencoded";
        ret->body = arena_str(call->arena, buf_str(&query));
    }
    if (call->notice->page != NULL && !is_page(call->notice) && !is_digest(call->notice))
        cancel_page_first(call, t.token, ret);
    if (query.overflow)
        r = err_set(err, -E2BIG, "the message is too large (maximum %zu bytes)", MESSAGE_BYTES_MAX);
    return r;
}

/* The handle consists of the receipt, a space and the button token. */
static void save_receipt(struct integration_call *call, struct str body)
{
    struct str receipt = STR_EMPTY, token = call->buttons.token;
    const struct message_member member = {"receipt", MESSAGE_TEXT, &receipt};
    struct err err;

    if (token.n == 0 || !is_page(call->notice) ||
        message_read_response(call, body, &member, 1, &err) < 0)
        return;
    receipt = url_segment(call->arena, receipt);
    if (receipt.n > 0 && receipt.n + token.n < MESSAGE_HANDLE_MAX)
        call->handle =
            arena_fmt(call->arena, STR_FMT " " STR_FMT, STR_ARG(receipt), STR_ARG(token));
}

struct str pushover_handle_token(struct str handle)
{
    return str_sub(handle, str_find_char(handle, ' ') + 1, handle.n);
}

int pushover_receipt_request(const struct integration_call *call, struct engine_send *ret,
                             struct err *err)
{
    const struct pushover_config *c = call->config;
    struct str token, receipt = str_sub(call->handle, 0, str_find_char(call->handle, ' '));
    struct str url =
        arena_fmt(call->arena, PUSHOVER_URL "receipts/" STR_FMT ".json", STR_ARG(receipt));

    if (message_secret(call, c->token, c->token_file, &token, err) < 0)
        return err_wrap(err, "read token_file");
    *ret = (struct engine_send){.method = "GET",
                                .http = c->http_config,
                                .url = url_with_parameter(call->arena, url, "token", token)};
    return 0;
}

bool pushover_receipt_parse(struct str body, struct arena *a, struct pushover_receipt *ret)
{
    int64_t status = 0, acknowledged = 0, expired = 0, at_s = 0;
    struct str user_key = STR_EMPTY;
    const struct message_member members[] = {{"status", MESSAGE_NUMBER, &status},
                                             {"acknowledged", MESSAGE_NUMBER, &acknowledged},
                                             {"acknowledged_at", MESSAGE_NUMBER, &at_s},
                                             {"acknowledged_by", MESSAGE_TEXT, &user_key},
                                             {"expired", MESSAGE_NUMBER, &expired}};
    const struct integration_call call = {.arena = a};
    struct err err;

    if (message_read_response(&call, body, members, ARRAY_SIZE(members), &err) < 0 || status != 1)
        return false;
    *ret =
        (struct pushover_receipt){.acknowledged = acknowledged == 1,
                                  .expired = expired == 1,
                                  .acknowledged_wall_ms = clamp_i64(at_s, 0, UINT32_MAX) * MS_PER_S,
                                  .user_key = user_key};
    return true;
}

static struct integration_result pushover_handle_response(struct integration_call *call,
                                                          const struct engine_delivery *d,
                                                          struct engine_send *next)
{
    int64_t status = 1;
    const struct message_member member = {"status", MESSAGE_NUMBER, &status};
    struct integration_result j = message_classify_response(call, d, NULL, d->body);
    struct flow *f = call->flow;
    struct err err;

    if (f != NULL && f->canceling && j.verdict != VERDICT_RETRY) {
        /* Continue even if the cancel request was rejected, because there may have been nothing to
         * cancel. */
        f->canceling = false;
        *next = f->message;
        return (struct integration_result){.verdict = VERDICT_NEXT};
    }
    /* Pushover can report an error in the body of a 200 response. */
    if (j.verdict == VERDICT_SENT && message_read_response(call, d->body, &member, 1, &err) == 0 &&
        status != 1)
        return message_failure(call->arena, VERDICT_GIVE_UP, "clientError",
                               "error response from Pushover: " STR_FMT,
                               STR_ARG(str_sub(d->body, 0, 900)));
    if (j.verdict == VERDICT_SENT)
        save_receipt(call, d->body);
    return j;
}

const struct integration integration_pushover = {
    .name = "pushover",
    .is_phone = true,
    .section = {"pushover_configs", KEYS(fields), .check = check},
    .build = pushover_build,
    .handle_response = pushover_handle_response,
};
