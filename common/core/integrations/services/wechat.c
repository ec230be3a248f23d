/* The WeCom (WeChat Work) integration. An attempt first requests an access token, unless one is
 * cached, and then sends the message. All templates are rendered before the first request, unlike
 * in Alertmanager, which requests a token even if a template then fails. */
#include "common/base/json/json_fields.h"
#include "common/core/integrations/message_url.h"
#include "common/core/integrations/service_limits.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/schema/am_global_section.h"
#include "common/core/schema/scalar.h"

#define TOKEN_MS (2 * MS_PER_H) /* Maximum time to cache a token. WeCom may specify less. */
#define TOKEN_EXPIRED 42001
#define TOKEN_INVALID 40014 /* The token was revoked before it expired. */
#define BUSY (-1)
#define RATE_LIMITED 45009
#define TOO_MANY_CONCURRENT 45033 /* Too many concurrent requests. */

struct wechat_config {
    bool send_resolved;
    const struct http_config *http_config;
    struct str api_secret, api_secret_file, corp_id, message, api_url, to_user;
    struct str to_party, to_tag, agent_id, message_type;
};

#define KEYS_OF struct wechat_config
static const struct config_field fields[] = {
    SEND_RESOLVED("false"),
    HTTP_CONFIG,
    KEY(api_secret, SECRET, "Secret of the WeChat application.", .global = "wechat_api_secret",
        .global_with = "api_secret_file", .rendering = CONFIG_AS_TEXT),
    KEY(api_secret_file, FILE,
        "Path to a file that contains the secret of the WeChat application. Cannot be combined "
        "with `api_secret`.",
        .excludes_previous = true, .global = "wechat_api_secret_file", .global_with = "api_secret",
        .rendering = CONFIG_AS_TEXT),
    KEY(corp_id, TEMPLATE, "Corporation ID of your WeChat organization.",
        .global = "wechat_api_corp_id"),
    KEY(message, TEMPLATE, "Body text of the message.",
        .fallback = TEMPLATE_CALL("wechat.default.message")),
    KEY(api_url, URL, "Base URL of the WeChat API.", .global = "wechat_api_url"),
    KEY(to_user, TEMPLATE, "IDs of the users to notify, separated by vertical bars.",
        .fallback = TEMPLATE_CALL("wechat.default.to_user")),
    KEY(to_party, TEMPLATE, "IDs of the departments to notify, separated by vertical bars.",
        .fallback = TEMPLATE_CALL("wechat.default.to_party")),
    KEY(to_tag, TEMPLATE, "IDs of the tags whose members are notified, separated by vertical bars.",
        .fallback = TEMPLATE_CALL("wechat.default.to_tag")),
    KEY(agent_id, TEMPLATE, "Agent ID of the WeChat application that sends the message.",
        .fallback = TEMPLATE_CALL("wechat.default.agent_id")),
    KEY(message_type, STR, "Format of the message. Defaults to `text`.",
        .words = {"text", "markdown"}),
};

static int check(void *config, struct arena *a UNUSED, struct err *err)
{
    struct wechat_config *c = config;

    if (c->message_type.n == 0)
        c->message_type = STR("text");
    if (!str_eq_c(c->message_type, "text") && !str_eq_c(c->message_type, "markdown"))
        return err_set(err, -EINVAL,
                       "weChat message type \"" STR_FMT
                       "\" does not match valid options ^(text|markdown)$",
                       STR_ARG(str_sub(c->message_type, 0, 60)));
    return 0;
}

static int complete(void *config, const struct am_global *g UNUSED, struct arena *a,
                    struct err *err)
{
    struct wechat_config *c = config;

    if (c->api_url.n == 0)
        return err_set(err, -EINVAL, "no global Wechat URL set");
    if (c->api_secret.n == 0 && c->api_secret_file.n == 0)
        return err_set(err, -EINVAL, "no global Wechat Api Secret set either inline or in a file");
    if (c->corp_id.n == 0)
        return err_set(err, -EINVAL, "no global Wechat CorpID set");
    c->api_url = url_with_slash(a, c->api_url);
    return 0;
}

/* ---- requests ---- */

struct wechat_flow {
    struct str body;       /* Body of the request that sends the message. */
    bool requesting_token; /* True if the request in flight is the token request. */
};

/* Appends `path` and `query` to the API URL, and keeps any query that the URL already has. */
static struct str build_url(struct arena *a, struct str api, const char *path, struct str query)
{
    struct str base = str_sub(api, 0, str_find_char(api, '#')), existing;

    existing = str_sub(base, str_find_char(base, '?') + 1, base.n);
    base = str_sub(base, 0, str_find_char(base, '?'));
    return arena_fmt(a, STR_FMT "%s?" STR_FMT "%s" STR_FMT, STR_ARG(base), path, STR_ARG(existing),
                     existing.n > 0 ? "&" : "", STR_ARG(query));
}

static int request_token(struct message *m, struct engine_send *ret, struct err *err)
{
    const struct wechat_config *c = m->call->config;
    struct wechat_flow *f = m->call->flow;
    struct str secret = STR_EMPTY, corp;
    struct buf b = BUF_EMPTY;
    int r = message_secret(m->call, c->api_secret, c->api_secret_file, &secret, err);

    if (r < 0)
        return r;
    secret = message_text(m, secret);
    corp = message_text(m, c->corp_id);
    query_add(&b, "corpid", corp);
    query_add(&b, "corpsecret", secret);
    *ret = (struct engine_send){
        .method = "GET",
        .url = build_url(m->call->arena, c->api_url, "gettoken", buf_take(&b, m->call->arena)),
        .http = c->http_config};
    f->requesting_token = true;
    return 0;
}

static struct engine_send send_message(const struct integration_call *call, struct str token)
{
    const struct wechat_config *c = call->config;
    const struct wechat_flow *f = call->flow;
    struct buf b = BUF_EMPTY;

    query_add(&b, "access_token", token);
    return message_post_json(
        build_url(call->arena, c->api_url, "message/send", buf_take(&b, call->arena)), f->body,
        c->http_config);
}

/* Renders the message text. The default text starts with the group's title, which includes an alert
 * count. If alerts are omitted, the title is rendered again so that it counts all alerts. */
static struct str render_content(struct message *m, const struct wechat_config *c)
{
    static const struct str title = STR_INIT("{{ template \"__subject\" . }}");
    struct str text = message_text(m, c->message), part;

    if (m->call->notice->truncated_alerts > 0) {
        part = message_text(m, title);
        if (part.n > 0 && str_starts(text, part))
            text = arena_fmt(m->call->arena, STR_FMT STR_FMT,
                             STR_ARG(message_text_all_alerts(m, title)),
                             STR_ARG(str_sub(text, part.n, text.n)));
    }
    return service_fit(m, "message", text);
}

static int write_body(struct message *m, struct str *ret, struct err *err)
{
    const struct wechat_config *c = m->call->config;
    bool markdown = str_eq_c(c->message_type, "markdown");
    struct str user = message_text(m, c->to_user), party = message_text(m, c->to_party);
    struct str tag = message_text(m, c->to_tag), agent = message_text(m, c->agent_id);
    struct str content = render_content(m, c);
    struct buf b = BUF_UP_TO(MESSAGE_BYTES_MAX);
    struct json_writer w = {.out = &b};

    json_open_object(&w);
    json_key(&w, "text");
    JSON_OBJECT(&w, KV("content", markdown ? STR_EMPTY : content));
    json_put_nonempty(&w, "touser", user);
    json_put_nonempty(&w, "toparty", party);
    json_put_nonempty(&w, "totag", tag);
    json_put_nonempty(&w, "agentid", agent);
    JSON_PUT(&w, KV("safe", STR("0")), KV("msgtype", c->message_type));
    json_key(&w, "markdown");
    JSON_OBJECT(&w, KV("content", markdown ? content : STR_EMPTY));
    json_close_object(&w);
    return message_body(&b, m->call->arena, ret, err);
}

static int wechat_build(struct integration_call *call, struct engine_send *ret, struct err *err)
{
    struct wechat_flow *f = ARENA_NEW(call->arena, struct wechat_flow);
    struct str token = arena_str(call->arena, message_cache_get(call));
    struct message m;
    int r = 0;

    message_init(&m, call);
    call->flow = f;
    if (token.n == 0)
        r = request_token(&m, ret, err);
    if (r == 0)
        r = write_body(&m, &f->body, err);
    if (r == 0 && message_check(&m, err) < 0)
        return err_wrap(err, "templating error");
    if (r == 0 && token.n > 0)
        *ret = send_message(call, token);
    return r;
}

/* ---- responses ---- */

/* Parses a response body that must be a JSON object or null. For null, *ret is NULL. */
static int parse_response(struct str body, bool ignore_trailing, struct arena *a,
                          const struct json_view **ret, struct err *err)
{
    struct json_opt opt = {.repair_utf8 = true, .ignore_trailing = ignore_trailing};
    int r = json_view_parse_with(body, opt, a, ret, err);

    if (r < 0)
        return r;
    *ret = json_view_nonnull(*ret);
    if (*ret != NULL && !json_view_is(*ret, JSON_OBJECT))
        return err_set(err, -EINVAL, "the response is not a JSON object");
    return 0;
}

/* Extracts the access token and its lifetime from the response body. As in Alertmanager, the HTTP
 * status is ignored. */
static int read_token(struct str body, struct arena *a, struct str *ret, int64_t *ret_ms,
                      struct err *err)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;
    struct str token = STR_EMPTY;
    int64_t seconds = 0;
    int r = parse_response(body, true, scratch, &o, err);

    if (r < 0)
        return r;
    if (o != NULL)
        r = JSON_GET(o, err, INTO("access_token", &token));
    if (o != NULL && JSON_GET(o, NULL, INTO("expires_in", &seconds)) < 0)
        seconds = 0;
    *ret = arena_str(a, token);
    *ret_ms = seconds > 0 && seconds < TOKEN_MS / MS_PER_S ? seconds * MS_PER_S : TOKEN_MS;
    return r;
}

static bool is_temporary(int64_t code)
{
    return code == BUSY || code == RATE_LIMITED || code == TOO_MANY_CONCURRENT;
}

/* Returns true if the token request failed temporarily, so that a retry may succeed. */
static bool is_token_error_temporary(const struct integration_call *call,
                                     const struct engine_delivery *d)
{
    int64_t code = 0;
    const struct message_member member = {"errcode", MESSAGE_NUMBER, &code};
    struct err err;

    return d->status / 100 == 5 || d->status == 429 ||
           (message_read_response(call, d->body, &member, 1, &err) == 0 && is_temporary(code));
}

static struct integration_result handle_token_response(struct integration_call *call,
                                                       const struct engine_delivery *d,
                                                       struct engine_send *next)
{
    const struct wechat_config *c = call->config;
    struct wechat_flow *f = call->flow;
    enum verdict on_failure = is_token_error_temporary(call, d) ? VERDICT_RETRY : VERDICT_GIVE_UP;
    struct err err = {0};
    struct str token;
    int64_t ms;

    if (read_token(d->body, call->arena, &token, &ms, &err) < 0)
        return message_failure(call->arena, on_failure, "other", "%s", err.text);
    if (token.n == 0 && on_failure == VERDICT_RETRY)
        return message_failure(call->arena, on_failure, "other",
                               "failed to get a WeChat access token: " STR_FMT,
                               STR_ARG(str_sub(str_trim(d->body), 0, 500)));
    if (token.n == 0)
        return message_failure(call->arena, on_failure, "other",
                               "invalid APISecret for CorpID: " STR_FMT,
                               STR_ARG(str_sub(c->corp_id, 0, 200)));
    message_cache_set(call, token, ms);
    f->requesting_token = false;
    *next = send_message(call, token);
    return (struct integration_result){.verdict = VERDICT_NEXT};
}

static int read_result(struct str body, struct arena *a, int64_t *ret_code, struct str *ret_text,
                       struct err *err)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;
    int r = parse_response(body, false, scratch, &o, err);

    if (r < 0 || o == NULL)
        return r;
    r = JSON_GET(o, err, INTO("errcode", ret_code));
    if (r == 0)
        r = JSON_GET(o, err, INTO("errmsg", ret_text));
    *ret_text = arena_str(a, *ret_text);
    return r;
}

/* Returns the unknown or unlicensed recipients that a successful response lists, or an empty string
 * if there are none. */
static struct str rejected_recipients(const struct integration_call *call,
                                      const struct engine_delivery *d)
{
    static const char *const keys[] = {"invaliduser", "invalidparty", "invalidtag",
                                       "unlicenseduser"};
    struct str ret = STR_EMPTY;
    struct err err;

    for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
        struct str who = STR_EMPTY;
        const struct message_member member = {keys[i], MESSAGE_TEXT, &who};

        if (message_read_response(call, d->body, &member, 1, &err) == 0 && who.n > 0)
            ret = arena_fmt(call->arena, STR_FMT "%s%s " STR_FMT, STR_ARG(ret),
                            ret.n > 0 ? ", " : "", keys[i], STR_ARG(who));
    }
    return ret;
}

static struct integration_result wechat_handle_response(struct integration_call *call,
                                                        const struct engine_delivery *d,
                                                        struct engine_send *next)
{
    const struct wechat_flow *f = call->flow;
    struct str text = STR_EMPTY;
    struct err err = {0};
    int64_t code = 0;

    if (f->requesting_token)
        return handle_token_response(call, d, next);
    if (d->status != 200) {
        struct integration_result j =
            message_failure(call->arena, VERDICT_RETRY, message_reason(d->status),
                            "unexpected status code %d", d->status);

        j.delay_ms = max_i64(d->retry_after_ms, 0);
        return j;
    }
    if (read_result(d->body, call->arena, &code, &text, &err) < 0)
        return message_failure(call->arena, VERDICT_RETRY, "other", "%s", err.text);
    if (code == 0)
        return (struct integration_result){.verdict = VERDICT_SENT,
                                           .partial_failure = rejected_recipients(call, d)};
    text = text.n > 0 ? text
                      : arena_fmt(call->arena, "WeChat returned error code %lld", (long long)code);
    if (code != TOKEN_EXPIRED && code != TOKEN_INVALID)
        return message_failure(call->arena, is_temporary(code) ? VERDICT_RETRY : VERDICT_GIVE_UP,
                               "other", STR_FMT, STR_ARG(str_sub(text, 0, 900)));
    message_cache_set(call, STR_EMPTY, 0);
    return message_failure(call->arena, VERDICT_RETRY, "other", STR_FMT,
                           STR_ARG(str_sub(text, 0, 900)));
}

const struct integration integration_wechat = {
    .name = "wechat",
    .is_quiet = true,
    .section = {"wechat_configs", KEYS(fields), .check = check},
    .complete = complete,
    .build = wechat_build,
    .handle_response = wechat_handle_response,
};
