#include "common/io/client/client_internal.h"
#include "common/io/tls/tls_federation_client.h"

#include <assert.h>
#include <curl/curl.h>
#include <errno.h>
#include <locale.h>

#define QUEUE_CONNECTIONS_DEFAULT 8
#define UNACKNOWLEDGED_DEFAULT_MS (20 * MS_PER_S)
#define PATIENCE_DEFAULT_MS (10 * MS_PER_S)
#define IN_FLIGHT_DEFAULT 1024
#define QUEUE_DEFAULT 16384
#define QUEUE_BYTES_DEFAULT MIB(256)
/* Pushover may block an IP address that has more concurrent requests (https://pushover.net/api). */
#define PUSHOVER_ORIGIN "https://api.pushover.net"
#define PUSHOVER_CONNECTIONS 2

const char *client_outcome_name(enum client_outcome o)
{
    static const char *const names[CLIENT_OUTCOMES] = {
        [CLIENT_OK] = "ok",
        [CLIENT_CONNECT] = "connect",
        [CLIENT_TIMEOUT] = "timeout",
        [CLIENT_TLS] = "tls",
        [CLIENT_TOO_LARGE] = "too_large",
        [CLIENT_SENT_UNKNOWN] = "sent_unknown",
        [CLIENT_FAILED] = "failed",
    };

    assert((unsigned)o < CLIENT_OUTCOMES);
    return names[o];
}

/* ---- Queues and pools ---- */

static bool has_room(const struct request_queue *l)
{
    return l->in_flight - l->slow < l->connections;
}

void client_queue_update(struct client *c, struct request_queue *l)
{
    bool ready = l->queued > 0 && has_room(l) && !l->waits_for_token;

    if (ready && !l->ready)
        TAILQ_INSERT_TAIL(&c->ready, l, link);
    else if (!ready && l->ready)
        TAILQ_REMOVE(&c->ready, l, link);
    l->ready = ready;
    if (l->queued == 0 && l->in_flight == 0) {
        /* NOLINTNEXTLINE(clang-analyzer-core.NullPointerArithm): uthash keeps its links valid */
        HASH_DEL(c->queues, l);
        tls_client_free(l->tls);
        client_transport_unref(l->transport);
        client_profile_unref(l->profile);
        free(l);
    }
}

/* Returns the queue for a request, creating it if necessary. The key is
 * "queue\0scheme://host:port\0tls profile transport background peer". The port is not normalized,
 * so spelling out the default port gives a separate queue, which is harmless. The queue name is
 * ignored for Pushover, because its limit applies to all receivers together. */
struct request_queue *client_queue_for(struct client *c, const struct client_request *r,
                                       struct str origin, struct client_profile *profile,
                                       struct client_transport *transport)
{
    const uintptr_t identity[] = {(uintptr_t)r->tls, (uintptr_t)profile, (uintptr_t)transport,
                                  r->is_background};
    size_t peer_n = r->tls != NULL ? r->peer.n : 0;
    bool is_pushover = str_eq_c(origin, PUSHOVER_ORIGIN);
    struct str name = is_pushover ? STR_EMPTY : r->queue;
    size_t n = name.n + 1 + origin.n + 1 + sizeof(identity) + peer_n;
    struct request_queue *l;
    struct buf key CLEARED = BUF_UP_TO(n);

    buf_add_str(&key, name);
    buf_add_char(&key, '\0');
    buf_add_str(&key, origin);
    buf_add_char(&key, '\0');
    buf_add(&key, identity, sizeof(identity));
    buf_add(&key, r->peer.p, peer_n);
    HASH_FIND(hh, c->queues, key.p, key.n, l);
    if (l != NULL)
        return l;
    l = xcalloc(1, sizeof(*l) + n + 1);
    memcpy(l->key, key.p, key.n);
    l->key_n = n;
    l->connections = is_pushover ? PUSHOVER_CONNECTIONS : c->opt.queue_connections;
    l->is_background = r->is_background;
    l->peer = (struct str){.p = l->key + n - peer_n, .n = peer_n};
    l->tls = r->tls != NULL ? tls_client_ref(r->tls) : NULL;
    l->profile = profile != NULL ? client_profile_ref(profile) : NULL;
    l->transport = transport != NULL ? client_transport_ref(transport) : NULL;
    TAILQ_INIT(&l->calls);
    HASH_ADD_KEYPTR(hh, c->queues, l->key, l->key_n, l);
    return l;
}

static void pool_entry_free(struct client *c, struct pool_entry *e)
{
    TAILQ_REMOVE(&c->pools, e, link);
    c->freed_pool_connections += client_pool_connections(e->pool);
    client_pool_free(e->pool);
    free(e);
}

static void set_timer(struct client *c)
{
    int64_t next_ms = heap_next_ms(&c->deadlines);

    if (c->stats.in_flight == 0)
        next_ms = min_i64(next_ms, c->sweep_mono_ms);
    loop_timer_set(&c->timer, TAILQ_EMPTY(&c->failed_calls) ? next_ms : loop_now(c->loop).mono_ms);
}

/* Frees pools that are no longer needed, which closes their connections. A pool with outdated
 * certificates is freed after its last transfer, and an unused pool after a timeout. The default
 * pool, which has no TLS profile or transport, is kept. */
static void on_idle(void *arg)
{
    struct client *c = arg;
    int64_t now = loop_now(c->loop).mono_ms;
    struct pool_entry *e, *next;

    if (c->delivering > 0)
        return;
    c->sweep_mono_ms = TIME_NEVER;
    TAILQ_FOREACH_SAFE (e, &c->pools, link, next) {
        int64_t until = client_pool_expiry_mono_ms(e->pool);

        if (client_pool_busy(e->pool) > 0 || client_pool_matches(e->pool, NULL, STR_EMPTY, NULL))
            continue;
        if (until <= now || client_pool_stale(e->pool))
            pool_entry_free(c, e);
        else
            c->sweep_mono_ms = min_i64(c->sweep_mono_ms, until);
    }
    if (c->stats.in_flight == 0)
        set_timer(c);
}

struct client_pool *client_pool_for(struct client *c, const struct request_queue *l,
                                    struct err *err)
{
    struct client_pool_options opt = {
        .loop = c->loop,
        .dns = c->dns,
        .tls = l->tls,
        .peer = l->peer,
        .transport = l->transport,
        .destinations = c->opt.destinations,
        .user_agent = c->user_agent,
        .idle_max = c->opt.in_flight_max,
        .patience_ms = c->opt.slow_after_ms,
        .unacknowledged_ms = c->opt.unacknowledged_ms,
        .on_end = client_on_transfer_end,
        .on_idle = on_idle,
        .arg = c,
    };
    struct client_pool *pool;
    struct pool_entry *e;

    TAILQ_FOREACH (e, &c->pools, link)
        if (client_pool_matches(e->pool, l->tls, l->peer, l->transport) &&
            e->is_background == l->is_background && !client_pool_stale(e->pool))
            return e->pool;
    if (client_pool_new(&opt, &pool, err) < 0)
        return NULL;
    e = xcalloc(1, sizeof(*e));
    e->pool = pool;
    e->is_background = l->is_background;
    TAILQ_INSERT_TAIL(&c->pools, e, link);
    return pool;
}

/* ---- Calls ---- */

/* Removes a call from its queue. The caller must then call client_queue_update. */
static void dequeue(struct client *c, struct call *call)
{
    TAILQ_REMOVE(&call->queue->calls, call, link);
    heap_remove(&c->deadlines, &call->deadline);
    call->queue->queued--;
    call->queue->queued_bytes -= call->bytes;
    c->stats.queued--;
    c->stats.queued_bytes -= call->bytes;
}

/* Marks a call that could not be started as failed. It counts as in flight until its result is
 * delivered. */
static void fail_call(struct client *c, struct call *call, enum client_outcome outcome,
                      const char *why)
{
    call->state = CALL_FAILED;
    call->outcome = outcome;
    (void)snprintf(call->error, sizeof(call->error), "%s", why);
    TAILQ_INSERT_TAIL(&c->failed_calls, call, link);
}

static void begin_in_flight(struct client *c, struct call *call)
{
    int64_t now_ms = loop_now(c->loop).mono_ms;

    dequeue(c, call);
    if (call->attempt_timeout_ms > 0)
        call->due_mono_ms = now_ms + call->attempt_timeout_ms;
    call->queue->in_flight++;
    c->stats.in_flight++;
    call->state = CALL_IN_FLIGHT;
    heap_set(&c->deadlines, &call->deadline, now_ms + c->opt.slow_after_ms);
}

/* Removes a call from the in-flight counts. The caller must then call client_queue_update. */
static void end_in_flight(struct client *c, struct call *call)
{
    heap_remove(&c->deadlines, &call->deadline);
    call->queue->in_flight--;
    c->stats.in_flight--;
    call->queue->slow -= call->slow;
    c->slow -= call->slow;
}

/* Marks a call as slow, which frees its slot in its queue. Slow calls are limited to half of
 * in_flight_max, so that hung receivers cannot delay the others. */
static void mark_slow(struct client *c, struct call *call)
{
    if (c->slow >= c->opt.in_flight_max / 2) {
        heap_set(&c->deadlines, &call->deadline, loop_now(c->loop).mono_ms + c->opt.slow_after_ms);
        return;
    }
    heap_remove(&c->deadlines, &call->deadline);
    call->slow = true;
    call->queue->slow++;
    c->slow++;
    client_queue_update(c, call->queue);
}

void client_fail_queued(struct client *c, struct request_queue *l, enum client_outcome outcome,
                        const char *why)
{
    struct call *call;

    while ((call = TAILQ_FIRST(&l->calls)) != NULL) {
        begin_in_flight(c, call);
        fail_call(c, call, outcome, why);
    }
}

/* Starts as many queued calls as the limits allow. Queues are served round-robin, so that a
 * receiver with thousands of requests does not delay other receivers. */
static void client_pump(struct client *c)
{
    struct request_queue *l;

    while (c->stats.in_flight < c->opt.in_flight_max && (l = TAILQ_FIRST(&c->ready)) != NULL) {
        TAILQ_REMOVE(&c->ready, l, link);
        l->ready = false;
        if (client_token_ready(c, l)) {
            struct call *call = TAILQ_FIRST(&l->calls);
            enum client_outcome outcome = CLIENT_FAILED;
            struct err err;

            begin_in_flight(c, call);
            /* The failure is reported later from the timer, because on_done must not run inside
             * client_send. */
            if (client_hop_start(c, call, &outcome, &err) < 0)
                fail_call(c, call, outcome, err.text);
        }
        client_queue_update(c, l);
    }
    set_timer(c);
}

static void deliver_result(struct client *c, struct call *call, struct client_result *r)
{
    r->id = call->id;
    r->took_ms = max_i64(loop_now(c->loop).mono_ms - call->sent_mono_ms, 0);
    HASH_DEL(c->calls, call);
    client_queue_update(c, call->queue);
    c->delivering++;
    if (call->token_profile != NULL) {
        client_on_token(c, call, r);
    } else {
        c->stats.done[r->outcome]++;
        c->on_done(r, c->arg);
    }
    c->delivering--;
    client_call_free(call);
}

void client_end_call(struct client *c, struct call *call, struct client_result *r)
{
    end_in_flight(c, call);
    deliver_result(c, call, r);
    client_pump(c);
}

void client_requeue_call(struct client *c, struct call *call)
{
    end_in_flight(c, call);
    call->state = CALL_QUEUED;
    call->slow = false;
    HASH_DEL(c->calls, call);
    client_enqueue(c, call, call->queue);
    client_pump(c);
}

static void deliver_unsent(struct client *c, struct call *call, enum client_outcome outcome,
                           const char *why, bool unstarted)
{
    struct client_result r = {
        .outcome = outcome,
        .timed_out = outcome == CLIENT_TIMEOUT,
        .unstarted = unstarted,
        .body = STR_EMPTY,
        .content_type = STR_EMPTY,
    };

    snprintf(r.error, sizeof(r.error), "%s", why);
    deliver_result(c, call, &r);
}

static void on_timer(void *arg)
{
    struct client *c = arg;
    struct call *call;
    bool for_token;

    while ((call = TAILQ_FIRST(&c->failed_calls)) != NULL) {
        TAILQ_REMOVE(&c->failed_calls, call, link);
        end_in_flight(c, call);
        deliver_unsent(c, call, call->outcome, call->error, false);
    }
    while (heap_next_ms(&c->deadlines) <= loop_now(c->loop).mono_ms) {
        call = CONTAINER_OF(heap_first(&c->deadlines), struct call, deadline);
        if (call->state != CALL_QUEUED) {
            mark_slow(c, call);
            continue;
        }
        dequeue(c, call);
        for_token = call->queue->waits_for_token;
        deliver_unsent(c, call, CLIENT_TIMEOUT,
                       for_token ? "timed out waiting for an OAuth 2.0 token"
                                 : "timed out waiting for a free connection",
                       !for_token);
    }
    client_pump(c);
    on_idle(c);
}

/* ---- Sending ---- */

void client_flush(struct client *c)
{
    struct pool_entry *e = c->delivering == 0 ? TAILQ_FIRST(&c->pools) : NULL;

    while (e != NULL && !client_pool_flush(e->pool))
        e = TAILQ_NEXT(e, link);
}

/* Returns true if a new request would exceed a queue limit. One queue may use at most half of the
 * total, so that a hung receiver leaves room for the others. */
static bool is_full(const struct client *c, const struct request_queue *l, size_t bytes)
{
    bool starts_now = l->queued == 0 && has_room(l) && c->stats.in_flight < c->opt.in_flight_max;

    return !starts_now && (c->stats.queued >= c->opt.queue_max ||
                           l->queued >= c->opt.queue_max - c->opt.queue_max / 2 ||
                           c->stats.queued_bytes + bytes > c->opt.queue_bytes_max ||
                           l->queued_bytes + bytes > c->opt.queue_bytes_max / 2);
}

void client_enqueue(struct client *c, struct call *call, struct request_queue *l)
{
    call->queue = l;
    HASH_ADD(hh, c->calls, id, sizeof(call->id), call);
    TAILQ_INSERT_TAIL(&l->calls, call, link);
    heap_set(&c->deadlines, &call->deadline, call->due_mono_ms);
    l->queued++;
    l->queued_bytes += call->bytes;
    c->stats.queued++;
    c->stats.queued_bytes += call->bytes;
    client_queue_update(c, l);
}

static int check_new(const struct client *c, const struct client_request *r, struct arena *a,
                     struct url_parts *ret_url, struct err *err)
{
    struct call *found;
    int rc = client_check_request(r, err);

    if (rc == 0 && r->mail == NULL)
        rc = client_check_url(r->url, a, ret_url, err);
    if (rc < 0)
        return rc;
    HASH_FIND(hh, c->calls, &r->id, sizeof(r->id), found);
    if (found != NULL || r->id > CLIENT_ID_MAX)
        return err_set(err, -EINVAL, "request ID %llu is already in use or out of range",
                       (unsigned long long)r->id);
    return 0;
}

/* Determines the request's profile and transport and returns its queue, creating it if
 * necessary. */
static struct request_queue *queue_for_request(struct client *c, const struct client_request *r,
                                               const struct url_parts *url)
{
    struct client_profile *profile = NULL;
    struct client_transport *transport = NULL;
    struct buf where CLEARED = BUF_EMPTY;
    struct request_queue *l;

    if (r->mail != NULL) {
        transport = client_transport_get(c->transports, r->mail->tls, NULL, false);
        if (r->http != NULL && r->http->oauth2 != NULL)
            profile = client_profile_get(c->profiles, r->http, loop_now(c->loop).mono_ms);
        buf_add_fmt(&where, "smtp://" STR_FMT ":" STR_FMT, STR_ARG(r->mail->host),
                    STR_ARG(r->mail->port));
    } else {
        if (r->receiver) {
            profile = client_profile_get(c->profiles, r->http, loop_now(c->loop).mono_ms);
            transport = client_transport_ref(client_profile_transport(profile));
        }
        buf_add_fmt(&where, "%s" STR_FMT, url->https ? "https://" : "http://",
                    STR_ARG(url->authority));
    }
    l = client_queue_for(c, r, buf_str(&where), profile, transport);
    client_profile_unref(profile);
    client_transport_unref(transport);
    return l;
}

int client_send(struct client *c, const struct client_request *r, struct err *err)
{
    struct client_request escaped = *r;
    struct arena *a CLEARED_ARENA = arena_new(KIB(1) / 2);
    struct url_parts parts = {0};
    struct buf url CLEARED = BUF_EMPTY;
    struct call *call;
    struct request_queue *l;
    int rc;

    if (r->receiver && r->mail == NULL && r->url.n <= CLIENT_URL_BYTES_MAX) {
        /* A template may have inserted label values into the URL. */
        client_escape_url(r->url, &url);
        escaped.url = buf_str(&url);
    }
    rc = check_new(c, &escaped, a, &parts, err);
    if (rc < 0)
        return rc;
    l = queue_for_request(c, &escaped, &parts);
    if (is_full(c, l, client_call_bytes(&escaped))) {
        c->stats.rejected_full++;
        rc = err_set(err, -ENOSPC, "the outgoing request queue is full (%zu requests, %zu bytes)",
                     c->stats.queued, c->stats.queued_bytes);
        client_queue_update(c, l); /* Free the queue if it was created only for this request. */
        return rc;
    }
    call = client_call_new(&escaped, loop_now(c->loop).mono_ms);
    if (r->mail == NULL)
        client_call_set_destination(call, &parts);
    c->stats.accepted++;
    client_enqueue(c, call, l);
    client_pump(c);
    return 0;
}

/* Aborts a call and removes it from everything except the ID table. The caller must then call
 * client_queue_update. */
static void withdraw(struct client *c, struct call *call)
{
    switch (call->state) {
    case CALL_QUEUED:
        dequeue(c, call);
        return;
    case CALL_FAILED:
        TAILQ_REMOVE(&c->failed_calls, call, link);
        break;
    case CALL_IN_FLIGHT:
        if (call->smtp != NULL)
            smtp_abort(call->smtp);
        else
            client_pool_abort(call->pool, call->transfer);
        break;
    }
    end_in_flight(c, call);
}

bool client_cancel(struct client *c, uint64_t id)
{
    struct call *call;

    HASH_FIND(hh, c->calls, &id, sizeof(id), call);
    if (call == NULL || id > CLIENT_ID_MAX)
        return false;
    withdraw(c, call);
    HASH_DEL(c->calls, call);
    c->stats.cancelled++;
    client_queue_update(c, call->queue);
    client_call_free(call);
    client_pump(c);
    return true;
}

void client_stats_get(const struct client *c, struct client_stats *ret)
{
    struct pool_entry *e;

    *ret = c->stats;
    ret->connections = c->freed_pool_connections;
    TAILQ_FOREACH (e, &c->pools, link)
        ret->connections += client_pool_connections(e->pool);
}

int client_new(struct loop *loop, const struct client_options *opt, struct client **ret,
               struct err *err, client_on_done on_done, void *arg)
{
    static bool curl_ready;
    struct client *c;

    if (!curl_ready && curl_global_init(CURL_GLOBAL_ALL) != CURLE_OK)
        return err_set(err, -EIO, "failed to initialize libcurl");
    /* libcurl needs a UTF-8 locale to convert host names such as bücher.example. */
    if (!curl_ready)
        (void)setlocale(LC_CTYPE, "C.UTF-8");
    curl_ready = true;
    c = xcalloc(1, sizeof(*c));
    if (opt != NULL)
        c->opt = *opt;
    if (c->opt.queue_connections == 0)
        c->opt.queue_connections = QUEUE_CONNECTIONS_DEFAULT;
    if (c->opt.slow_after_ms == 0)
        c->opt.slow_after_ms = PATIENCE_DEFAULT_MS;
    if (c->opt.unacknowledged_ms == 0)
        c->opt.unacknowledged_ms = UNACKNOWLEDGED_DEFAULT_MS;
    if (c->opt.in_flight_max == 0)
        c->opt.in_flight_max = IN_FLIGHT_DEFAULT;
    if (c->opt.queue_max == 0)
        c->opt.queue_max = QUEUE_DEFAULT;
    if (c->opt.queue_bytes_max == 0)
        c->opt.queue_bytes_max = QUEUE_BYTES_DEFAULT;
    c->user_agent =
        xstrdup(c->opt.user_agent != NULL ? c->opt.user_agent : "tocsin/" TOCSIN_VERSION);
    c->opt.user_agent = c->user_agent;
    c->allow_all = xcalloc(1, sizeof(*c->allow_all));
    if (c->opt.destinations == NULL)
        c->opt.destinations = c->allow_all;
    c->transports = client_transports_new();
    c->profiles = client_profiles_new(c->transports);
    c->sessions = smtp_sessions_new();
    c->dns = dns_cache_new(loop);
    c->loop = loop;
    c->on_done = on_done;
    c->arg = arg;
    TAILQ_INIT(&c->ready);
    TAILQ_INIT(&c->pools);
    TAILQ_INIT(&c->failed_calls);
    heap_init(&c->deadlines);
    c->sweep_mono_ms = TIME_NEVER;
    loop_timer_init(&c->timer, loop, on_timer, c);
    *ret = c;
    return 0;
}

void client_free(struct client *c)
{
    struct call *call, *next;
    struct pool_entry *e;

    if (c == NULL)
        return;
    assert(c->delivering == 0);
    HASH_ITER (hh, c->calls, call, next) {
        withdraw(c, call);
        HASH_DEL(c->calls, call);
        client_queue_update(c, call->queue);
        client_call_free(call);
    }
    while ((e = TAILQ_FIRST(&c->pools)) != NULL)
        pool_entry_free(c, e);
    smtp_sessions_free(c->sessions);
    dns_cache_free(c->dns);
    client_profiles_free(c->profiles);
    client_transports_free(c->transports);
    loop_timer_cancel(&c->timer);
    heap_clear(&c->deadlines);
    free(c->allow_all);
    free(c->user_agent);
    free(c);
}
