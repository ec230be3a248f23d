/* Converts HTTP requests to engine inputs and engine replies to HTTP responses. Also serves the
 * endpoints that the daemon handles itself, and decides which paths require authentication. */
#include "common/base/text/search.h"
#include "common/core/api/cors.h"
#include "common/core/template/gotime.h"
#include "common/core/web/link_page.h"
#include "common/daemon/daemon_internal.h"
#include "common/daemon/reload_report.h"
#include "common/daemon/request_identity.h"
#include "common/io/server/gzip.h"

#define LOG_COMPONENT "web"

static struct str method_for(const struct http_request *req, struct str path)
{
    if (!str_eq_c(req->method, "HEAD") || str_starts(path, STR("/api/v2/")))
        return req->method;
    return STR("GET");
}

/* Strips the route prefix from the path. The result has p == NULL if the path is outside the
 * prefix. */
static struct str strip_route_prefix(const struct daemon *d, struct str path)
{
    struct str prefix = str_from(d->prefix);

    if (!str_starts(path, prefix) || (path.n > prefix.n && path.p[prefix.n] != '/'))
        return (struct str){0};
    return path.n == prefix.n ? STR("") : str_sub(path, prefix.n, path.n);
}

const struct endpoint *daemon_endpoint_of(const struct daemon *d, const struct http_request *req)
{
    struct str path = strip_route_prefix(d, req->path);

    return endpoint_find(d->program->endpoints, method_for(req, path), path).exact;
}

size_t daemon_body_limit(struct str method, struct str path, void *arg)
{
    const struct daemon *d = arg;
    const struct endpoint *e =
        daemon_endpoint_of(d, &(struct http_request){.method = method, .path = path});

    /* Without a row, no handler parses the body. It can be a batch of alerts for a wrong URL, whose
     * client needs the redirect or the error about the path. */
    return e != NULL ? e->body_bytes_max : BODY_LARGE;
}

static bool endpoint_has_flag(const struct daemon *d, const struct http_request *req, unsigned flag)
{
    const struct endpoint *e = daemon_endpoint_of(d, req);

    return e != NULL && (e->flags & flag) != 0;
}

static bool has_link_key(const struct daemon *d, const struct http_request *req)
{
    return http_request_header(req, ACK_LINK_HEADER).n > 0 &&
           endpoint_has_flag(d, req, ENDPOINT_LINK);
}

/* Returns whether the request is for the page of a quick link. Only edges have the path /act/. */
static bool is_link_page(const struct daemon *d, const struct http_request *req,
                         struct ack_link *ret)
{
    return (str_eq_c(req->method, "GET") || str_eq_c(req->method, "POST")) &&
           ack_link_parse(strip_route_prefix(d, req->path), req->query, ret) &&
           ret->at_edge != d->program->requires_login;
}

/* Returns the query to pass to the engine. If the request has a page link's key in a header, the
 * key is passed as the query, because those paths take no other parameters. */
static struct str query_for(const struct daemon *d, const struct http_request *req, struct buf *b)
{
    if (!has_link_key(d, req))
        return req->query;
    buf_add_fmt(b, ACK_LINK_QUERY STR_FMT, STR_ARG(http_request_header(req, ACK_LINK_HEADER)));
    return buf_str(b);
}

static struct str bearer_for(const struct daemon *d, const struct http_request *req, struct buf *b)
{
    struct str header = http_request_header(req, "authorization");

    return header.n > 0 && endpoint_has_flag(d, req, ENDPOINT_SENDER_KEY)
               ? login_sender_key(header, b)
               : web_request_bearer(req);
}

static bool origin_allowed(const struct daemon *d, const struct http_request *req)
{
    return cors_origin_allowed(d->settings->cors_origins, http_request_header(req, "origin"));
}

static void pass_to_engine(struct daemon *d, const struct http_request *req,
                           enum engine_listener listener, struct principal who, struct str path,
                           const char *password_hash)
{
    struct buf key CLEARED = BUF_EMPTY, bearer CLEARED = BUF_EMPTY;
    struct engine_input in = {
        .kind = ENGINE_REQUEST,
        .request = {.id = req->id,
                    .listener = listener,
                    .who = who,
                    .from = req->peer.address,
                    .method = method_for(req, path),
                    .path = path,
                    .query = query_for(d, req, &key),
                    .host = http_request_header(req, "host"),
                    .content_type = http_request_header(req, "content-type"),
                    .accept = http_request_header(req, "accept"),
                    .user_agent = http_request_header(req, "user-agent"),
                    .if_none_match = http_request_header(req, "if-none-match"),
                    .origin = http_request_header(req, "origin"),
                    .origin_allowed = origin_allowed(d, req),
                    .origin_excluded = d->settings->cors_origins != NULL && !origin_allowed(d, req),
                    .cors_method = http_request_header(req, "access-control-request-method"),
                    .cors_headers = http_request_header(req, "access-control-request-headers"),
                    .slack_signature = http_request_header(req, "x-slack-signature"),
                    .slack_timestamp = http_request_header(req, "x-slack-request-timestamp"),
                    .telegram_secret = http_request_header(req, "x-telegram-bot-api-secret-token"),
                    .signature = http_request_header(req, "x-twilio-signature"),
                    .pagerduty_signature = http_request_header(req, "x-pagerduty-signature"),
                    .cookies = http_request_header(req, "cookie"),
                    .bearer = bearer_for(d, req, &bearer),
                    .tls = req->peer.tls,
                    .has_login_form =
                        listener == LISTENER_WEB && web_config_has_login_form(d->web, req),
                    .body = req->body}};
    struct arena *a CLEARED_ARENA = NULL;
    struct ack_link link;

    str_copy(in.request.password_hash, sizeof(in.request.password_hash), str_from(password_hash));
    if (listener == LISTENER_WEB && is_link_page(d, req, &link)) {
        a = arena_new(0);
        in.request = link_page_request(&link, &in.request, a);
    }
    daemon_step(d, &in);
}

void daemon_repeat_with_hash(struct daemon *d, const struct http_request *req,
                             const char *password_hash)
{
    pass_to_engine(d, req, LISTENER_WEB, login_principal(d, req), strip_route_prefix(d, req->path),
                   password_hash);
}

/* ---- Requests that the daemon handles without the engine ---- */

void daemon_reply_direct(struct daemon *d, struct active_request *e, const struct http_reply *reply)
{
    uint64_t id = e->id;

    e->status = reply->status;
    e->bytes = reply->body.n;
    audit_log_finish(d, e, reply->status, reply->body);
    /* End the request first, because replying may start the connection's next request. */
    active_request_end(&d->exchanges, e);
    http_reply(d->http, id, reply);
}

static void reply_text(struct daemon *d, struct active_request *e, int status, struct str text)
{
    daemon_reply_direct(d, e,
                        &(struct http_reply){.status = status,
                                             .content_type = STR("text/plain; charset=utf-8"),
                                             .body = text});
}

static void redirect(struct daemon *d, struct active_request *e, int status, const char *base,
                     struct str to, struct str query)
{
    struct buf location CLEARED = BUF_EMPTY;
    struct http_header header = {.name = STR("Location")};

    buf_add_fmt(&location, "%s" STR_FMT, base, STR_ARG(to));
    if (query.n > 0)
        buf_add_fmt(&location, "?" STR_FMT, STR_ARG(query));
    header.value = buf_str(&location);
    daemon_reply_direct(d, e,
                        &(struct http_reply){.status = status, .headers = &header, .headers_n = 1});
}

static void reload(struct daemon *d, const struct http_request *req, struct active_request *e)
{
    static const struct http_header allow = {STR_INIT("Allow"), STR_INIT("POST")};

    if (!str_eq_c(req->method, "POST")) {
        daemon_reply_direct(d, e,
                            &(struct http_reply){.status = 405,
                                                 .content_type = STR("text/plain; charset=utf-8"),
                                                 .headers = &allow,
                                                 .headers_n = 1,
                                                 .body = STR("Method Not Allowed\n")});
        return;
    }
    daemon_reload(d, RELOAD_BY_API, e);
}

static void reply_json(struct daemon *d, struct active_request *e, const struct buf *b)
{
    static const struct http_header no_store = {STR_INIT("Cache-Control"), STR_INIT("no-store")};

    daemon_reply_direct(d, e,
                        &(struct http_reply){.status = 200,
                                             .content_type = STR("application/json"),
                                             .headers = &no_store,
                                             .headers_n = 1,
                                             .body = buf_str(b)});
}

static void reply_logout(struct daemon *d, const struct http_request *req, struct active_request *e)
{
    static const struct http_header basic = {STR_INIT("WWW-Authenticate"), STR_INIT("Basic")};
    struct buf b CLEARED = BUF_EMPTY;

    if (str_eq_c(req->query, LOGOUT_CHECK)) {
        login_logout_json(req, &b);
        reply_json(d, e, &b);
    } else if (login_is_logout_user(req)) {
        daemon_reply_direct(d, e, &(struct http_reply){.status = 204});
    } else {
        daemon_reply_direct(d, e,
                            &(struct http_reply){.status = 401, .headers = &basic, .headers_n = 1});
    }
}

/* Returns true for a path of Alertmanager's upcoming UI, which uses paths where the current UI uses
 * # fragments. These paths redirect to the matching view. The redirect is relative, because a proxy
 * may have stripped a path prefix. */
static bool is_view_path(struct str path)
{
    return STR_IS_ONE_OF(path, "/alerts", "/silences", "/status", "/config");
}

/* A proxy that serves the web interface without a login still protects /login. The interface sends
 * the browser there to start the proxy's login, and this redirect brings it back. */
static void redirect_after_login(struct daemon *d, struct active_request *e)
{
    redirect(d, e, 302, "./", STR_EMPTY, STR_EMPTY);
}

/* Serves a request that the engine has authorized and passed back. */
static void serve_daemon_endpoint(struct daemon *d, const struct http_request *req,
                                  struct active_request *e)
{
    struct str path = strip_route_prefix(d, req->path);
    bool get = str_eq_c(req->method, "GET");
    struct buf b CLEARED = BUF_EMPTY;

    if (str_eq_c(path, "/-/reload")) {
        reload(d, req, e);
    } else if (endpoint_has_flag(d, req, ENDPOINT_NEW_PASSWORD)) {
        daemon_hash_password(d, req);
    } else if (get && str_eq_c(path, RELOAD_STATUS_PATH)) {
        reload_status_json(d, &b);
        reply_json(d, e, &b);
    } else if (get && (str_eq_c(path, HISTORY_PATH) || str_eq_c(path, "/api/v1/history"))) {
        history_feed_request(d, req, e);
    } else if (get && str_eq_c(path, AUDIT_PATH)) {
        history_feed_audit_request(d, req, e);
    } else if (str_eq_c(req->method, "POST") && str_eq_c(path, LOGOUT_PATH)) {
        reply_logout(d, req, e);
    } else if (d->program->serve == NULL ||
               !d->program->serve(req->id, path, req->query, d->program->arg)) {
        struct http_reply reply = http_error(req, 404, STR("not_found\n"), &b);

        daemon_reply_direct(d, e, &reply);
    }
}

static void reject_over_get_limit(struct daemon *d, const struct http_request *req)
{
    static const struct http_header nosniff = {STR_INIT("X-Content-Type-Options"),
                                               STR_INIT("nosniff")};
    struct http_reply reply;
    struct buf text CLEARED = BUF_EMPTY, b CLEARED = BUF_EMPTY;

    buf_add_fmt(&text, "Limit of concurrent GET requests reached (%u), try again later.\n\n",
                d->exchanges.reads_max);
    reply = http_error(req, 503, buf_str(&text), &b);
    reply.headers = &nosniff;
    reply.headers_n = 1;
    http_reply(d->http, req->id, &reply);
}

static void reject_cross_origin(struct daemon *d, const struct http_request *req,
                                struct active_request *e)
{
    struct http_reply reply;
    struct buf b CLEARED = BUF_EMPTY;

    d->exchanges.cross_origin++;
    audit_log_guard_rejection(d, req, 403, req->user);
    reply = http_error(req, 403, STR(CORS_REJECTED), &b);
    daemon_reply_direct(d, e, &reply);
}

static void set_timeout(struct daemon *d)
{
    const struct active_request *oldest = d->exchanges.by_id;

    while (oldest != NULL && !oldest->web)
        oldest = oldest->hh.next;
    loop_timer_set(&d->web_timeout,
                   oldest != NULL ? oldest->started_ms + d->settings->web_timeout_ms : TIME_NEVER);
}

void daemon_on_web_request(const struct http_request *req, void *arg)
{
    struct daemon *d = arg;
    struct str path = strip_route_prefix(d, req->path);
    struct active_request *e = active_request_begin(&d->exchanges, req->id, req->method, path);
    bool get = str_eq_c(req->method, "GET") || str_eq_c(req->method, "HEAD");
    const char *canonical = canonical_request_path(path);
    struct ack_link link;

    ANALYZER_ASSUME(req->path.p != NULL);
    if (e == NULL) {
        reject_over_get_limit(d, req);
        return;
    }
    e->req = req;
    if (path.p == NULL)
        web_health_answered(d, req, 404);
    if (cors_rejects(req->method, http_request_header(req, "origin"),
                     http_request_header(req, "host"), str_from(d->external_url),
                     d->settings->cors_allow_writes || origin_allowed(d, req)) &&
        !endpoint_has_flag(d, req, ENDPOINT_ANY_ORIGIN) && !is_link_page(d, req, &link))
        reject_cross_origin(d, req, e);
    else if (path.p == NULL && str_eq_c(req->path, "/") && get)
        redirect(d, e, 302, d->prefix, STR(""), STR_EMPTY);
    else if (path.p == NULL)
        reply_text(d, e, 404, STR("404 page not found\n"));
    else if (path.n == 0)
        redirect(d, e, get ? 301 : 308, d->prefix, STR("/"), req->query);
    else if (canonical != NULL)
        redirect(d, e, get ? 301 : 308, d->prefix, str_from(canonical), req->query);
    else if (str_eq_c(req->method, "GET") && is_view_path(path))
        redirect(d, e, 302, "./#", path, req->query);
    else if (str_eq_c(req->method, "GET") && str_eq_c(path, "/login"))
        redirect_after_login(d, e);
    else
        pass_to_engine(d, req, LISTENER_WEB, login_principal(d, req), path, "");
    if (d->settings->web_timeout_ms > 0)
        set_timeout(d);
}

/* Ends the requests that have exceeded --web.timeout. A response that has already started is
 * aborted, because it is too late to send an error. */
void daemon_on_web_timeout(void *arg)
{
    struct daemon *d = arg;
    int64_t cutoff_ms = loop_now(d->loop).mono_ms - d->settings->web_timeout_ms;
    struct active_request *e, *next;
    struct buf text CLEARED = BUF_EMPTY;

    buf_add_str(&text, STR("Exceeded configured timeout of "));
    go_duration_string(&text, d->settings->web_timeout_ms * 1000000);
    buf_add_str(&text, STR(".\n"));
    HASH_ITER (hh, d->exchanges.by_id, e, next) {
        struct engine_input gone = {.kind = ENGINE_CLIENT_GONE, .request_id = e->id};

        if (!e->web || e->started_ms > cutoff_ms)
            continue;
        d->exchanges.timed_out++;
        if (e->streaming) {
            http_abort(d->http, e->id);
            active_request_forget(&d->exchanges, e);
        } else {
            reply_text(d, e, 503, buf_str(&text));
        }
        daemon_step(d, &gone);
        /* Restart the iteration, because the step may have ended other requests. */
        next = d->exchanges.by_id;
    }
    set_timeout(d);
}

void daemon_on_federation_request(const struct http_request *req, void *arg)
{
    struct daemon *d = arg;
    struct principal who = {.kind = PRINCIPAL_NONE};

    if (req->peer.cert != NULL && req->peer.cert->verified) {
        who.kind = PRINCIPAL_PEER;
        who.identity = req->peer.cert->identity;
    }
    (void)active_request_track(&d->exchanges, req->id);
    pass_to_engine(d, req, LISTENER_FEDERATION, who, req->path, "");
}

void daemon_on_drain(struct http_server *server UNUSED, uint64_t id, void *arg)
{
    struct engine_input in = {.kind = ENGINE_MORE, .request_id = id};

    daemon_step(arg, &in);
}

void daemon_on_gone(struct http_server *server UNUSED, uint64_t id, void *arg)
{
    struct daemon *d = arg;
    struct engine_input in = {.kind = ENGINE_CLIENT_GONE, .request_id = id};
    struct active_request *e = active_request_find(&d->exchanges, id);

    if (e != NULL) {
        e->req = NULL;
        audit_log_finish(d, e, 0, STR_EMPTY);
    }
    daemon_step(d, &in);
}

static void reply_slice(struct daemon *d, struct active_request *e,
                        const struct engine_reply *reply)
{
    e->bytes += reply->body.n;
    if (!reply->more)
        active_request_end(&d->exchanges, e);
    http_reply_part(d->http, reply->request_id, reply->body, reply->more);
}

void daemon_reply(struct daemon *d, const struct engine_reply *reply)
{
    struct active_request *e = active_request_find(&d->exchanges, reply->request_id);
    struct http_header headers[ENGINE_REPLY_HEADERS_MAX + 2];
    struct buf changed CLEARED = BUF_EMPTY;
    struct arena *a CLEARED_ARENA = NULL;
    struct engine_reply page;
    struct ack_link link;
    struct http_reply r;

    if (e == NULL) /* The client has disconnected or the request has timed out. */
        return;
    if (e->streaming) {
        reply_slice(d, e, reply);
        return;
    }
    if (reply->for_daemon) {
        if (e->req != NULL)
            serve_daemon_endpoint(d, e->req, e);
        return;
    }
    if (e->req != NULL)
        web_health_answered(d, e->req, reply->status);
    audit_log_finish(d, e, reply->status, reply->body);
    if (e->req != NULL && is_link_page(d, e->req, &link)) {
        a = arena_new(0);
        page = link_page_reply(&link, str_eq_c(e->req->method, "POST"), reply, a);
        reply = &page;
    }
    r = (struct http_reply){.status = reply->status,
                            .content_type = str_from(reply->content_type),
                            .headers = headers,
                            .body = reply->body,
                            .more = reply->more};
    for (size_t i = 0; i < ENGINE_REPLY_HEADERS_MAX && reply->headers[i].name != NULL; i++)
        headers[r.headers_n++] = (struct http_header){.name = str_from(reply->headers[i].name),
                                                      .value = reply->headers[i].value};
    if (reply->io_metrics) {
        buf_add_str(&changed, reply->body);
        io_metrics_add(d, &changed);
        if (d->events != NULL)
            recorder_metrics(d->events, &changed);
        r.body = buf_str(&changed);
    }
    if (reply->compress && e->req != NULL) {
        headers[r.headers_n++] = (struct http_header){STR("Vary"), STR("Accept-Encoding")};
        if (gzip_response(&changed, r.body, http_request_header(e->req, "accept-encoding"))) {
            headers[r.headers_n++] = (struct http_header){STR("Content-Encoding"), STR("gzip")};
            r.body = buf_str(&changed);
        }
    }
    e->status = reply->status;
    e->bytes = r.body.n;
    e->streaming = reply->more;
    if (!reply->more)
        active_request_end(&d->exchanges, e);
    http_reply(d->http, reply->request_id, &r);
}

/* ---- Authentication guard ----
 *
 * Wraps the web configuration's guard so that health checks and static files can stay public. A
 * request that has a page link's key but no login is admitted, and the engine verifies the key. */

static bool has_login(const struct daemon *d, const struct http_request *req)
{
    const char *why;
    struct str name;

    return (http_request_header(req, "authorization").n > 0 && !login_is_logout_user(req)) ||
           web_proxy_user(web_config_proxy(d->web), req, &name, &why) > WEB_PROXY_IGNORED;
}

/* Like Alertmanager, an edge without an `access` section requires a password for every path, except
 * for the links in its pages, the logout and the endpoints that verify a sender's key. */
static bool is_public(const struct daemon *d, const struct http_request *req, struct str path)
{
    const struct endpoint *e;
    struct ack_link link;

    if (is_link_page(d, req, &link))
        return true;
    if (!d->program->requires_login && web_config_logins(d->web)->access == NULL &&
        !str_starts(path, STR(ACK_LINK_PATH_PREFIX "/")) && !str_eq_c(path, LOGOUT_PATH))
        return endpoint_has_flag(d, req, ENDPOINT_SENDER_KEY);
    e = daemon_endpoint_of(d, req);
    if (e != NULL && (e->flags & ENDPOINT_LINK) != 0)
        return has_link_key(d, req) && !has_login(d, req);
    return e != NULL && e->permission == PERMISSION_PUBLIC;
}

/* Tabs load scripts in the background, also after a logout. Status 401 would make the browser ask
 * for a password, and each request would hold a connection until the user answers. */
static bool is_web_file_after_logout(const struct daemon *d, const struct http_request *req,
                                     struct str path)
{
    return str_starts(path, STR("/web/")) && web_config_logins(d->web)->users_n > 0 &&
           login_is_logout_user(req) && !has_login(d, req);
}

static void guard_authenticate(const struct http_request *req, void *arg)
{
    struct daemon *d = arg;
    const struct http_guard *inner = web_config_guard(d->web);
    struct str path = strip_route_prefix(d, req->path);

    if (is_public(d, req, path))
        http_admit(d->http, req->id, STR_EMPTY);
    else if (is_web_file_after_logout(d, req, path))
        http_reply_text(d->http, req->id, 403, STR("You have logged out.\n"));
    else
        inner->authenticate(req, inner->arg);
}

static struct str guard_headers(void *arg)
{
    struct daemon *d = arg;
    const struct http_guard *inner = web_config_guard(d->web);

    return inner->headers != NULL ? inner->headers(inner->arg) : (struct str){0};
}

static void guard_gone(struct http_server *server, uint64_t id, void *arg)
{
    struct daemon *d = arg;
    const struct http_guard *inner = web_config_guard(d->web);

    if (inner->on_client_gone != NULL)
        inner->on_client_gone(server, id, inner->arg);
}

void daemon_guard_init(struct daemon *d)
{
    d->guard = (struct http_guard){.authenticate = guard_authenticate,
                                   .headers = guard_headers,
                                   .on_client_gone = guard_gone,
                                   .arg = d};
}
