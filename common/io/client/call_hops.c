/* Runs a call as a sequence of hops (individual requests). Prepares the headers and proxy for each
 * hop, and decides whether to retry, follow a redirect or end the call. */
#include "common/base/text/search.h"
#include "common/io/client/client_internal.h"

#define MIN_TIMEOUT_MS 1
#define SMTP_CREDENTIALS_INVALID 535

/* ---- Starting a hop ---- */

static int set_proxy(struct client *c, const struct call *call, struct client_call_spec *spec,
                     enum client_outcome *ret_outcome, struct err *err)
{
    const struct call_destination *to = &call->destination;
    struct str host = str_from(to->host);
    struct client_transport *transport = call->queue->transport;
    int r = client_transport_proxy(transport, to->https, host, to->port, &spec->proxy, err);
    struct ip ip;

    if (r < 0 || spec->proxy.url == NULL)
        return r;
    /* libcurl connects only to the proxy, so the socket check does not see the real destination. A
     * literal IP address is checked here. Resolving and filtering names is left to the proxy. */
    if (ip_from_text(&ip, host))
        r = destinations_check(c->opt.destinations, &ip, err);
    if (r < 0) {
        c->stats.rejected_destinations++;
        *ret_outcome = CLIENT_CONNECT;
    }
    return r;
}

static int set_headers(struct client *c, const struct call *call, struct client_call_spec *spec,
                       struct client_headers *headers, struct err *err)
{
    struct client_profile *p = call->queue->profile;
    struct client_hop hop = {.credentials = !call->left_host,
                             .authorized = call->destination.has_user,
                             .body = !call->is_get,
                             .token = STR_EMPTY};
    int r;

    if (client_profile_oauth2(p) != NULL && hop.credentials)
        (void)oauth2_token(client_profile_oauth2(p), loop_now(c->loop).mono_ms, &hop.token);
    r = client_profile_headers(p, call->spec.headers, call->spec.headers_n, &hop, headers, err);
    spec->headers = headers->v;
    spec->headers_n = headers->n;
    return r;
}

static void set_mail(const struct call *call, struct client_call_spec *spec, struct arena *a)
{
    const struct engine_mail *m = call->mail;
    bool v6 = str_find_char(m->host, ':') < m->host.n;

    spec->connect_only = true;
    spec->method = "GET";
    spec->body = STR_EMPTY;
    if (m->step_ms > 0)
        spec->connect_timeout_ms = min_i64(spec->connect_timeout_ms, m->step_ms);
    spec->url = arena_fmt(a, "http://%s" STR_FMT "%s:" STR_FMT "/", v6 ? "[" : "", STR_ARG(m->host),
                          v6 ? "]" : "", STR_ARG(m->port))
                    .p;
}

/* Copies the token for an email, because the cached one may change while the call connects. */
static int set_mail_token(struct client *c, struct call *call, struct err *err)
{
    struct str token;

    if (call->mail == NULL || call->queue->profile == NULL || call->mail_token.n > 0)
        return 0;
    if (!oauth2_token(client_profile_oauth2(call->queue->profile), loop_now(c->loop).mono_ms,
                      &token))
        return err_set(err, -EAGAIN, "oauth2: the secret file changed while sending the email");
    call->mail_token = arena_str(call->mail_arena, token);
    return 0;
}

/* Adjusts spec for the next hop. The hop gets the call's remaining time. After a redirect, it also
 * gets the new URL, and possibly fewer credentials and a different proxy. */
static int prepare(struct client *c, const struct call *call, struct client_call_spec *spec,
                   struct client_headers *headers, enum client_outcome *ret_outcome,
                   struct err *err)
{
    struct request_queue *l = call->queue;
    int64_t left_ms = call->due_mono_ms - loop_now(c->loop).mono_ms;
    int r = 0;

    if (left_ms <= 0 && call->redirects > 0) {
        *ret_outcome = CLIENT_TIMEOUT;
        return err_set(err, -ETIMEDOUT, "timed out while following redirects");
    }
    spec->timeout_ms = max_i64(left_ms, MIN_TIMEOUT_MS);
    spec->connect_timeout_ms = min_i64(spec->connect_timeout_ms, spec->timeout_ms);
    *ret_outcome = CLIENT_TLS;
    if (l->transport != NULL)
        r = client_transport_check(l->transport, err);
    *ret_outcome = r < 0 ? CLIENT_TLS : CLIENT_FAILED;
    if (r == 0 && call->mail != NULL) {
        set_mail(call, spec, headers->arena);
        return 0;
    }
    spec->conn_mode = call->conn_mode;
    if (call->url != NULL)
        spec->url = call->url;
    if (call->is_get) {
        spec->method = "GET";
        spec->body = STR_EMPTY;
    }
    if (r == 0 && l->profile != NULL)
        r = set_headers(c, call, spec, headers, err);
    if (r == 0 && l->transport != NULL)
        r = set_proxy(c, call, spec, ret_outcome, err);
    return r;
}

int client_hop_start(struct client *c, struct call *call, enum client_outcome *ret_outcome,
                     struct err *err)
{
    struct client_call_spec spec = call->spec;
    struct client_headers headers = {.arena = arena_new(KIB(1))};
    int r = prepare(c, call, &spec, &headers, ret_outcome, err);

    if (r == 0)
        r = set_mail_token(c, call, err);
    if (r == 0) {
        call->pool = client_pool_for(c, call->queue, err);
        r = call->pool != NULL ? client_pool_start(call->pool, &spec, &call->transfer, err) : -EIO;
    }
    free(headers.v);
    arena_free(headers.arena);
    return r;
}

/* ---- Redirects ---- */

static bool is_redirect_status(int status)
{
    return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

/* Returns true if `other` is the same host as `first` or, as in Go, one of its subdomains. IP
 * addresses must match exactly. */
static bool is_same_host(struct str first, struct str other)
{
    struct ip ip;

    if (str_eq_nocase(first, other))
        return true;
    return !ip_from_text(&ip, other) && other.n > first.n &&
           other.p[other.n - first.n - 1] == '.' && str_ends_nocase(other, first);
}

/* Returns true if the URLs have the same path and query. A trailing slash in the path is ignored,
 * because servers often add one. */
static bool is_same_resource(const char *first, const char *second)
{
    struct arena *a CLEARED_ARENA = arena_new(KIB(1));
    struct url_parts x, y;

    if (url_split(str_from(first), a, &x, NULL) < 0 || url_split(str_from(second), a, &y, NULL) < 0)
        return false;
    x.path.n -= str_ends(x.path, STR("/"));
    y.path.n -= str_ends(y.path, STR("/"));
    return str_eq(x.path, y.path) && str_eq(x.query, y.query);
}

/* Returns true if the redirect means that the receiver has moved and has not processed the message.
 * That is assumed for 301, and for 302 to the same path and query, such as from http to https. The
 * body must then be sent again, because a GET could return 200 without delivering anything. Any
 * other 302 or 303 means that the message was processed. */
static bool has_moved(const struct call *call, const char *to, int status)
{
    const char *from = call->url != NULL ? call->url : call->spec.url;

    return status == 301 || (status == 302 && is_same_resource(from, to));
}

static int follow(struct client *c, struct call *call, const char *to, int status,
                  enum client_outcome *ret_outcome, struct err *err)
{
    struct arena *a CLEARED_ARENA = arena_new(KIB(1));
    struct url_parts first, next;

    *ret_outcome = CLIENT_FAILED;
    if (call->redirects == CLIENT_REDIRECTS_MAX)
        return err_set(err, -ELOOP, "stopped after %d redirects", CLIENT_REDIRECTS_MAX);
    if (url_split(str_from(call->spec.url), a, &first, err) < 0 ||
        client_check_url(str_from(to), a, &next, err) < 0)
        return err_wrap(err, "cannot follow the redirect");
    /* A redirect from HTTPS to HTTP would expose the credentials to eavesdroppers. */
    if (!is_same_host(first.host, next.host) || (first.https && !next.https))
        call->left_host = true;
    if (status < 307 && strcmp(call->spec.method, "HEAD") != 0 && !has_moved(call, to, status))
        call->is_get = true;
    free(call->url);
    call->url = xstrdup(to);
    client_call_set_destination(call, &next);
    call->redirects++;
    c->stats.redirects++;
    return client_hop_start(c, call, ret_outcome, err);
}

/* Returns true if redirects turned the request into a GET without the message, or led to a
 * different path or query than the receiver's URL. */
static bool reached_other_resource(const struct call *call)
{
    return call->url != NULL && (call->is_get || !is_same_resource(call->spec.url, call->url));
}

/* Turns a failure after a redirect into CLIENT_SENT_UNKNOWN, because the server that sent the
 * redirect may already have processed the request. */
static enum client_outcome after_redirect(const struct call *call, enum client_outcome o)
{
    return call->redirects > 0 && o != CLIENT_OK && o != CLIENT_TOO_LARGE ? CLIENT_SENT_UNKNOWN : o;
}

/* ---- Finishing a hop ---- */

struct mail_end {
    struct client *client;
    struct call *call;
};

/* Discards the token that the server has rejected, unless another call has replaced it already. */
static void discard_mail_token(struct client *c, const struct call *call)
{
    struct oauth2 *o = client_profile_oauth2(call->queue->profile);
    struct str cached;

    if (oauth2_token(o, loop_now(c->loop).mono_ms, &cached) && str_eq(cached, call->mail_token))
        oauth2_discard(o);
}

/* Removes the token from a reply that quotes it. */
static void redact_mail_token(const struct call *call, struct client_result *r)
{
    struct redactor secrets = {.arena = call->mail_arena};
    struct str token = call->mail_token;

    redactor_add(&secrets, str_sub(token, str_find_char(token, ' ') + 1, token.n));
    r->body = redactor_apply(&secrets, r->body, call->mail_arena);
}

/* An email whose token is rejected is sent once more with a new token. The token may have been
 * revoked, and the engine does not retry a page after a permanent SMTP error. */
static void on_smtp_end(struct client_result *r, void *arg)
{
    struct mail_end end = *(struct mail_end *)arg;
    struct call *call = end.call;

    call->smtp = NULL;
    if (call->mail_token.n > 0 && r->status == SMTP_CREDENTIALS_INVALID) {
        discard_mail_token(end.client, call);
        if (!call->token_rejected) {
            call->token_rejected = true;
            call->mail_token = STR_EMPTY;
            client_requeue_call(end.client, call);
            return;
        }
    }
    if (call->mail_token.n > 0)
        redact_mail_token(call, r);
    client_end_call(end.client, call, r);
}

static bool begin_mail(struct client *c, struct call *call, struct client_transfer *t)
{
    int fd = client_transfer_take_socket(t);
    struct mail_end *end = ARENA_NEW(call->mail_arena, struct mail_end);
    struct smtp_options o = {.loop = c->loop,
                             .sessions = c->sessions,
                             .transport = call->queue->transport,
                             .mail = call->mail,
                             .body = call->spec.body,
                             .token = call->mail_token,
                             .fd = fd,
                             .due_mono_ms = call->due_mono_ms,
                             .on_end = on_smtp_end,
                             .arg = end};

    if (fd < 0)
        return false;
    *end = (struct mail_end){.client = c, .call = call};
    call->transfer = NULL;
    call->smtp = smtp_new(&o);
    return true;
}

static void on_mail_connected(struct client *c, struct call *call, struct client_transfer *t,
                              struct client_result *r)
{
    if (r->outcome == CLIENT_OK && begin_mail(c, call, t))
        return;
    if (r->outcome == CLIENT_OK) {
        r->outcome = CLIENT_FAILED;
        (void)snprintf(r->error, sizeof(r->error),
                       "cannot allocate a file descriptor for the SMTP connection");
    }
    client_end_call(c, call, r);
}

static void fail(struct client_result *r, enum client_outcome outcome, const struct err *why,
                 bool timed_out)
{
    *r = (struct client_result){
        .outcome = outcome, .timed_out = timed_out, .body = STR_EMPTY, .content_type = STR_EMPTY};
    (void)snprintf(r->error, sizeof(r->error), "%s", why->text);
}

/* Removes credentials from the body of an error response. The engine redacts the secrets that it
 * knows, but only the client knows OAuth 2.0 tokens and the content of http_config's secret files.
 * A successful response is data and stays unchanged. */
static void redact_error_body(struct client *c, const struct call *call, struct client_result *r,
                              struct arena *a)
{
    struct client_call_spec spec = call->spec;
    struct client_headers headers = {.arena = a};
    struct redactor secrets = {.arena = a};
    struct err err;

    if (call->queue->profile == NULL || r->status / 100 == 2 || r->body.n == 0)
        return;
    /* If this fails, redact using the headers that were built before the error. */
    (void)set_headers(c, call, &spec, &headers, &err);
    client_profile_secrets(call->queue->profile, &headers, &secrets);
    if (secrets.n > 0)
        r->body = redactor_apply(&secrets, r->body, a);
    free(headers.v);
}

void client_on_transfer_end(void *call_arg, struct client_transfer *t, struct client_result *r,
                            void *arg)
{
    struct client *c = arg;
    struct call *call = call_arg;
    struct client_profile *p = call->queue->profile;
    const char *to = client_transfer_redirect(t);
    enum client_outcome outcome;
    struct arena *a;
    struct err err;

    call->transfer = NULL;
    call->conn_mode = client_transfer_retry_mode(t);
    if (call->conn_mode != CLIENT_CONN_ANY) {
        if (client_hop_start(c, call, &outcome, &err) == 0)
            return;
        fail(r, after_redirect(call, outcome), &err, outcome == CLIENT_TIMEOUT);
        client_end_call(c, call, r);
        return;
    }
    if (client_transfer_denied(t) && r->outcome == CLIENT_CONNECT)
        c->stats.rejected_destinations++;
    if (call->mail != NULL) {
        on_mail_connected(c, call, t, r);
        return;
    }
    if (p != NULL && r->outcome == CLIENT_OK && is_redirect_status(r->status) && to != NULL &&
        client_profile_follows_redirects(p)) {
        if (follow(c, call, to, r->status, &outcome, &err) == 0)
            return;
        fail(r, CLIENT_SENT_UNKNOWN, &err, outcome == CLIENT_TIMEOUT);
    }
    a = arena_new(KIB(1));
    redact_error_body(c, call, r, a);
    if (p != NULL && r->status == 401 && client_profile_oauth2(p) != NULL)
        oauth2_discard(client_profile_oauth2(p)); /* The token may have been revoked. */
    r->outcome = after_redirect(call, r->outcome);
    r->other_resource = reached_other_resource(call);
    client_end_call(c, call, r);
    arena_free(a);
}
