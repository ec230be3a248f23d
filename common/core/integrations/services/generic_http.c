/* The generic HTTP request integration, for services without a dedicated integration. The
 * configuration defines the whole request. Alert data cannot change the structure of a form, a JSON
 * body or a header: form values are escaped, rendered JSON values are always strings, and header
 * values are reduced to one line. */
#include "common/base/ascii_and_encodings.h"
#include "common/core/integrations/field_sanitizers.h"
#include "common/core/integrations/message_url.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/integrations/services/sms_gateway.h"

#include <errno.h>

/* Leaves room for User-Agent and Idempotency-Key. */
#define HEADERS_MAX (ENGINE_SEND_HEADERS_MAX - 2)

struct request_config {
    bool send_resolved, send_acknowledged;
    const struct http_config *http_config;
    struct str url, url_file, method;
    struct labels form;
    const struct yaml_node *json;
    struct str body, content_type;
    struct labels headers;
    struct str secret, secret_file, secret_field;
    struct str accepted;
    int64_t timeout_ms;
    const struct sms_gateway *sms;
};

#define KEYS_OF struct request_config
static const struct config_field fields[] = {
    SEND_RESOLVED("true"),
    HTTP_CONFIG,
    KEY(url, TEMPLATE_URL,
        "URL to send the request to. Escape template values with `urlquery`, for example `?to={{ "
        ".User.phone | urlquery }}`.",
        .rendering = CONFIG_AS_TEXT),
    KEY_FILE(url, .required_or_previous = true, .rendering = CONFIG_AS_TEXT),
    KEY(method, TEMPLATE, "HTTP method, such as GET, POST or PUT.", .fallback = "POST"),
    KEY(form, MAP,
        "Form fields to send as the request body. For GET, HEAD and DELETE requests, they are sent "
        "in the query string. Set only one of `form`, `json` and `body`.",
        .rendering = CONFIG_AS_TEXT),
    KEY(json, ANY,
        "Value to send as a JSON request body. Every string in it is a template, and the output is "
        "always sent as a string. Set only one of `form`, `json` and `body`.",
        .rendering = CONFIG_DEEP),
    KEY(body, TEMPLATE,
        "Raw request body. Escape template values with `toJson` or `html`. Set only one of `form`, "
        "`json` and `body`."),
    KEY(content_type, TEMPLATE,
        "Content type of the request body. Defaults to the type that matches `form`, `json` or "
        "`body` (plain text)."),
    KEY(headers, MAP,
        "Additional request headers (maximum 6). Use `http_config` for static headers and headers "
        "that contain secrets.",
        .rendering = CONFIG_AS_TEXT),
    KEY(secret, SECRET,
        "API key or other credential, for services that expect it in a form field. Requires "
        "`secret_field`."),
    KEY_FILE(secret),
    KEY(secret_field, STR, "Name of the form field in which `secret` is sent."),
    KEY(accepted, STR,
        "Text that a response must contain, as whole words, to count as successful. Use it for "
        "services that report errors with status 200."),
    ATTEMPT_TIMEOUT(),
    KEY(send_acknowledged, BOOL, "Whether to send a notification when a page is acknowledged."),
    KEY(sms, SECTION_REF,
        "Marks the service as an SMS gateway that forwards replies and delivery reports. The "
        "request's templates can then use `.SMS.To`, `.SMS.Text`, `.SMS.Unicode` (set if the text "
        "needs UCS-2), `.SMS.Code`, `.SMS.ID` (for delivery reports) and `.SMS.Secret`.",
        .section = &sms_gateway_section),
};

const struct sms_gateway *sms_gateway_of(const struct integration *in, const void *config)
{
    return in == &integration_request ? ((const struct request_config *)config)->sms : NULL;
}

/* ---- validating the settings ---- */

static int check_headers(struct labels headers, struct err *err)
{
    static const char *const reserved[] = {"content-type", "content-length", "transfer-encoding",
                                           "connection", "host"};

    if (headers.n > HEADERS_MAX)
        return err_set(err, -EINVAL, "too many headers (maximum %d)", HEADERS_MAX);
    LABELS_EACH (&headers, it) {
        if (!ascii_is_token(it->name))
            return err_set(err, -EINVAL, "invalid header name \"" STR_FMT "\"",
                           STR_ARG(str_sub(it->name, 0, 100)));
        for (size_t i = 0; i < ARRAY_SIZE(reserved); i++) {
            if (str_eq_nocase(it->name, str_from(reserved[i])))
                return err_set(err, -EINVAL, "setting header \"%s\" is not allowed", reserved[i]);
        }
    }
    return 0;
}

static int check(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct request_config *c = config;
    bool secret = c->secret.n > 0 || c->secret_file.n > 0;

    if ((c->form.n > 0) + (c->json != NULL) + (c->body.n > 0) > 1)
        return err_set(err, -EINVAL, "only one of form, json and body can be set");
    if (secret && (c->secret_field.n == 0 || c->json != NULL || c->body.n > 0))
        return err_set(err, -EINVAL,
                       "secret is sent as a form field, so it requires secret_field and cannot be "
                       "combined with json or body");
    return check_headers(c->headers, err);
}

/* ---- request ---- */

struct rendered {
    struct str url, method, body;
    const char *content_type;
};

static bool has_query_only(struct str method)
{
    return str_eq_c(method, "GET") || str_eq_c(method, "HEAD") || str_eq_c(method, "DELETE");
}

static int build_form(struct message *m, const struct request_config *c, struct rendered *ret,
                      struct err *err)
{
    struct buf b CLEARED = BUF_UP_TO(MESSAGE_BYTES_MAX);
    struct str secret = STR_EMPTY;
    int r = message_secret(m->call, c->secret, c->secret_file, &secret, err);

    if (r < 0)
        return err_wrap(err, "secret_file");
    LABELS_EACH (&c->form, it)
        query_add(&b, it->name.p, message_text(m, it->value));
    if (secret.n > 0)
        query_add(&b, c->secret_field.p, secret);
    if (b.overflow)
        return err_set(err, -E2BIG, "the form is too large (maximum %zu bytes)", MESSAGE_BYTES_MAX);
    if (has_query_only(ret->method)) {
        ret->url = arena_fmt(m->call->arena, STR_FMT "%c" STR_FMT, STR_ARG(ret->url),
                             str_contains(ret->url, STR("?")) ? '&' : '?', STR_ARG(buf_str(&b)));
        return 0;
    }
    ret->body = arena_str(m->call->arena, buf_str(&b));
    ret->content_type = "application/x-www-form-urlencoded";
    return 0;
}

static int build_json(struct message *m, const struct request_config *c, struct rendered *ret,
                      struct err *err)
{
    struct message_json body;
    int r;

    message_json_init(&body);
    m->literal = true;
    r = message_render_nested(m, c->json, MESSAGE_KEYS_RENDERED, &body.w, err);
    if (r == 0)
        r = message_body(&body.b, m->call->arena, &ret->body, err);
    buf_clear(&body.b);
    ret->content_type = "application/json";
    return r;
}

static int build_body(struct message *m, const struct request_config *c, struct rendered *ret,
                      struct err *err)
{
    struct str type;
    int r = 0;

    if (c->json != NULL) {
        r = build_json(m, c, ret, err);
    } else if (c->body.n > 0) {
        ret->body = message_text(m, c->body);
        ret->content_type = "text/plain; charset=utf-8";
    } else if (c->form.n > 0 || c->secret_field.n > 0) {
        r = build_form(m, c, ret, err);
    }
    type = required_line(message_text(m, c->content_type), m->call->arena);
    if (type.n > 0)
        ret->content_type = type.p;
    return r;
}

static int build_target(struct message *m, const struct request_config *c, struct rendered *ret,
                        struct err *err)
{
    struct str url;
    int r = message_secret(m->call, c->url, c->url_file, &url, err);

    if (r < 0)
        return err_wrap(err, "url_file");
    ret->url = unicode_trim(message_text(m, url));
    ret->method = unicode_trim(message_text(m, c->method));
    r = message_check(m, err);
    if (r == 0 && required_url(ret->url).n == 0)
        r = err_set(err, -EINVAL, "the rendered url is not a valid HTTP or HTTPS URL");
    if (r == 0 && (ret->method.n > 16 || !ascii_is_token(ret->method)))
        r = err_set(err, -EINVAL, "the rendered method is not a valid HTTP method");
    return r;
}

static int request_build(struct integration_call *call, struct engine_send *ret, struct err *err)
{
    const struct request_config *c = call->config;
    struct rendered rendered = {0};
    struct message m;
    int r;

    message_init(&m, call);
    r = c->sms != NULL ? sms_gateway_prepare(c->sms, &m, err) : 0;
    if (r == 0)
        r = build_target(&m, c, &rendered, err);
    if (r == 0)
        r = build_body(&m, c, &rendered, err);
    if (r < 0)
        return r;
    *ret = (struct engine_send){.method = arena_str(call->arena, rendered.method).p,
                                .url = rendered.url,
                                .content_type = rendered.content_type,
                                .body = rendered.body,
                                .http = c->http_config,
                                .timeout_ms = max_i64(c->timeout_ms, 0)};
    LABELS_EACH (&c->headers, it) {
        struct str value = required_line(message_text(&m, it->value), call->arena);

        if (value.n > 0)
            message_add_header(ret, it->name.p, value);
    }
    if (call->notice->page != NULL)
        message_add_header(ret, "Idempotency-Key", call->notice->page->dedup_key);
    return message_check(&m, err);
}

/* ---- response ---- */

static bool is_inside_word(struct str s, size_t at)
{
    return at > 0 && at < s.n &&
           ((ascii_is_letter(s.p[at - 1]) && ascii_is_letter(s.p[at])) ||
            (ascii_is_digit(s.p[at - 1]) && ascii_is_digit(s.p[at])));
}

static bool is_whole_word(struct str s, size_t from, size_t to)
{
    return !is_inside_word(s, from) && !is_inside_word(s, to);
}

/* Returns true for `"ok": false`, `"ok":0`, `ok=0` and `<ok>0</ok>`, where `at` is the end of the
 * "ok". Some gateways report success as "OK: 0", so a zero counts only as the value of a field. */
static bool has_false_value(struct str s, size_t at)
{
    bool is_field = at < s.n && str_contains(STR("\"=>"), str_sub(s, at, at + 1));
    struct str value;

    while (at < s.n && str_contains(STR(" \":=>"), str_sub(s, at, at + 1)))
        at++;
    value = str_sub(s, at, s.n);
    if (is_field && str_starts(value, STR("0")))
        return value.n == 1 || str_contains(STR(" \r\n\",;&}<"), str_sub(value, 1, 2));
    return str_eq_nocase(str_sub(value, 0, 5), STR("false"));
}

/* Returns true if the success word at [from, to) is negated, as in "NOT OK", "not_ok" or `"ok":
 * false`. */
static bool is_negated(struct str s, size_t from, size_t to)
{
    while (from > 0 && str_contains(STR(" _-"), str_sub(s, from - 1, from)))
        from--;
    return (from >= 3 && str_eq_nocase(str_sub(s, from - 3, from), STR("not")) &&
            !is_inside_word(s, from - 3)) ||
           has_false_value(s, to);
}

/* Returns true if the response contains a word, such as "denied", which indicates that a retry
 * would not help. */
static bool has_rejection_word(struct str s)
{
    static const struct str words[] = {STR_INIT("invalid"),      STR_INIT("denied"),
                                       STR_INIT("unauthorized"), STR_INIT("forbidden"),
                                       STR_INIT("rejected"),     STR_INIT("nok")};

    for (size_t at = 0; at < s.n; at++) {
        for (size_t i = 0; i < ARRAY_SIZE(words); i++) {
            if (str_eq_nocase(str_sub(s, at, at + words[i].n), words[i]) &&
                is_whole_word(s, at, at + words[i].n))
                return true;
        }
    }
    return false;
}

static enum verdict verdict_of(struct str body, struct str accepted)
{
    bool negated = false;

    for (size_t from = 0, to = accepted.n; to <= body.n; from++, to++) {
        struct str word = str_sub(body, from, to);

        if (!str_eq_nocase(word, accepted) || !is_whole_word(body, from, to))
            continue;
        if (is_negated(body, from, to))
            negated = true;
        else if (str_eq(word, accepted) &&
                 !(negated && str_ends(str_sub(body, 0, from), STR("</"))))
            return VERDICT_SENT;
    }
    return negated || has_rejection_word(body) ? VERDICT_GIVE_UP : VERDICT_RETRY;
}

static struct integration_result request_handle_response(struct integration_call *call,
                                                         const struct engine_delivery *d,
                                                         struct engine_send *next UNUSED)
{
    const struct request_config *c = call->config;
    struct integration_result j = message_classify_response(call, d, NULL, d->body);
    struct str shown = str_sub(d->body, 0, 700);

    if (j.verdict != VERDICT_SENT || c->accepted.n == 0)
        return j;
    switch (verdict_of(d->body, c->accepted)) {
    case VERDICT_GIVE_UP:
        return message_failure(call->arena, VERDICT_GIVE_UP, "clientError",
                               "the service rejected the request: " STR_FMT, STR_ARG(shown));
    case VERDICT_RETRY:
        return message_failure(call->arena, VERDICT_RETRY, "other",
                               "the response does not contain the expected text \"" STR_FMT
                               "\": " STR_FMT,
                               STR_ARG(str_sub(c->accepted, 0, 100)), STR_ARG(shown));
    default:
        return j;
    }
}

const struct integration integration_request = {
    .name = "request",
    .has_free_form_body = true,
    .section = {"request_configs", KEYS(fields), .check = check},
    .is_extension = true,
    .build = request_build,
    .handle_response = request_handle_response,
};
