#include "common/io/websocket/websocket.h"

#include "common/base/queue.h"
#include "common/io/client/pool.h"
#include "common/io/client/request_check.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/websocket/websocket_codec.h"

#include <errno.h>
#include <event2/event.h>

/* A connection reads at most this much, and then pauses, so that a flood cannot delay pages. */
#define READ_BYTES KIB(1)
#define READ_PAUSE_MS 1

struct websocket {
    TAILQ_ENTRY(websocket) link;
    struct websockets *set;
    uint64_t id;
    struct client_pool *pool;
    struct client_transfer *stream; /* NULL until libcurl has connected. */
    struct websocket_codec *codec;
    struct event *readable, *writable;
    struct loop_timer timer;
    int64_t deadline_mono_ms, ping_mono_ms;
    bool is_closing;
    struct err end; /* If its code is not 0, the next run ends the connection. */
};

struct websockets {
    struct websockets_options o;
    struct client_transports *transports;
    TAILQ_HEAD(, websocket) all;
};

static int64_t now_ms(const struct websocket *w)
{
    return loop_now(w->set->o.loop).mono_ms;
}

static void websocket_free(struct websocket *w)
{
    TAILQ_REMOVE(&w->set->all, w, link);
    loop_timer_cancel(&w->timer);
    if (w->readable != NULL)
        event_free(w->readable);
    if (w->writable != NULL)
        event_free(w->writable);
    client_pool_free(w->pool);
    websocket_codec_free(w->codec);
    free(w);
}

static void finish(struct websocket *w)
{
    const struct websockets_options *o = &w->set->o;
    struct client_result r = {
        .id = w->id, .outcome = CLIENT_CONNECT, .body = STR_EMPTY, .content_type = STR_EMPTY};

    str_copy(r.error, sizeof(r.error), str_from(w->end.text));
    websocket_free(w);
    o->on_result(&r, o->arg);
}

/* ---- reading and writing ---- */

static void end_with(struct websocket *w, const char *why)
{
    if (w->end.code == 0)
        (void)err_set(&w->end, -EIO, "%s", why);
    loop_timer_set(&w->timer, now_ms(w));
}

static void flush(struct websocket *w)
{
    while (w->stream != NULL && websocket_codec_output(w->codec).n > 0) {
        int n = client_stream_write(w->stream, websocket_codec_output(w->codec));

        if (n > 0) {
            websocket_codec_sent(w->codec, (size_t)n);
            continue;
        }
        if (n == -EIO || event_add(w->writable, NULL) < 0)
            end_with(w, "the connection was lost");
        return;
    }
}

static void on_text(struct str text, void *arg)
{
    const struct websocket *w = arg;
    const struct client_result r = {
        .id = w->id, .status = 101, .body = text, .content_type = STR_EMPTY};

    w->set->o.on_result(&r, w->set->o.arg);
}

/* Returns true if more input may be waiting. TLS can buffer it, so the socket does not show that.
 */
static bool receive(struct websocket *w)
{
    char bytes[READ_BYTES];
    int n = client_stream_read(w->stream, bytes, sizeof(bytes));
    struct err err;

    if (n == -EAGAIN)
        return false;
    if (n <= 0)
        end_with(w, "the connection was lost");
    else if (websocket_codec_receive(w->codec, (struct str){bytes, (size_t)n}, &err) < 0)
        end_with(w, err.text);
    if (websocket_codec_is_open(w->codec) && !w->is_closing) {
        w->deadline_mono_ms = now_ms(w) + WEBSOCKET_SILENCE_MS;
        w->ping_mono_ms = now_ms(w) + WEBSOCKET_PING_MS;
    }
    return true;
}

static void run(void *arg)
{
    struct websocket *w = arg;
    bool has_more = w->stream != NULL && w->end.code == 0 && receive(w);

    if (now_ms(w) >= w->ping_mono_ms) {
        w->ping_mono_ms = now_ms(w) + WEBSOCKET_PING_MS;
        websocket_codec_ping(w->codec);
    }
    flush(w);
    if (now_ms(w) >= w->deadline_mono_ms)
        end_with(w, "the server did not respond in time");
    if (w->stream != NULL && (has_more ? event_del(w->readable) : event_add(w->readable, NULL)) < 0)
        end_with(w, "cannot watch the connection");
    if (w->end.code != 0)
        finish(w);
    else if (has_more)
        loop_timer_set(&w->timer, clock_mono_ms() + READ_PAUSE_MS);
    else
        loop_timer_set(&w->timer, min_i64(w->deadline_mono_ms, w->ping_mono_ms));
}

static void on_ready(evutil_socket_t fd UNUSED, short events UNUSED, void *arg)
{
    struct websocket *w = arg;

    loop_enter(w->set->o.loop);
    run(w);
}

/* ---- connecting ---- */

static void on_connected(void *call_arg, struct client_transfer *t, struct client_result *r,
                         void *arg UNUSED)
{
    struct websocket *w = call_arg;
    struct event_base *base = loop_base(w->set->o.loop);

    if (r->outcome != CLIENT_OK) {
        end_with(w, r->error);
        return;
    }
    w->readable = event_new(base, client_stream_fd(t), EV_READ, on_ready, w);
    w->writable = event_new(base, client_stream_fd(t), EV_WRITE, on_ready, w);
    if (w->readable == NULL || w->writable == NULL) {
        end_with(w, "cannot watch the connection");
        return;
    }
    w->stream = t;
    loop_timer_set(&w->timer, now_ms(w));
}

static void on_pool_idle(void *arg UNUSED)
{
}

static void prepare_handshake(struct websocket *w, const struct url_parts *to, struct arena *a)
{
    struct str target = arena_fmt(a, "%s%s%s", to->path.p, to->query.n > 0 ? "?" : "", to->query.p);
    struct websocket_codec_options o = {.authority = to->authority,
                                        .target = target,
                                        .user_agent = w->set->o.user_agent,
                                        .on_text = on_text,
                                        .arg = w};

    entropy_fill(o.nonce, sizeof(o.nonce));
    w->codec = websocket_codec_new(&o);
}

static int connect_to(struct websocket *w, struct str url, struct client_transport *transport,
                      int64_t timeout_ms, struct err *err)
{
    const struct websockets_options *o = &w->set->o;
    const struct client_pool_options pool = {.loop = o->loop,
                                             .transport = transport,
                                             .destinations = o->destinations,
                                             .user_agent = o->user_agent,
                                             .idle_max = 1,
                                             .on_end = on_connected,
                                             .on_idle = on_pool_idle};
    struct client_call_spec spec = {.method = "GET",
                                    .url = url.p,
                                    .timeout_ms = timeout_ms,
                                    .connect_timeout_ms = timeout_ms,
                                    .response_bytes_max = CLIENT_RESPONSE_BYTES_DEFAULT,
                                    .connect_only = true,
                                    .is_stream = true,
                                    .arg = w};
    struct client_transfer *transfer;
    struct arena *a CLEARED_ARENA = arena_new(KIB(1));
    struct url_parts to;
    struct ip ip;

    if (client_check_url(url, a, &to, err) < 0 || client_transport_check(transport, err) < 0 ||
        client_transport_proxy(transport, to.https, to.host, to.port, &spec.proxy, err) < 0)
        return -EINVAL;
    /* With a proxy, the pool checks only the proxy's address. */
    if (ip_from_text(&ip, to.host) && destinations_check(o->destinations, &ip, err) < 0)
        return -EPERM;
    prepare_handshake(w, &to, a);
    if (client_pool_new(&pool, &w->pool, err) < 0)
        return -ENOMEM;
    return client_pool_start(w->pool, &spec, &transfer, err);
}

void websocket_open(struct websockets *set, uint64_t id, struct str url,
                    const struct http_config *http, int64_t timeout_ms)
{
    struct client_transport *transport =
        client_transport_get(set->transports, http != NULL ? &http->tls : NULL,
                             http != NULL ? &http->proxy : NULL, false);
    struct websocket *w = xcalloc(1, sizeof(*w));
    struct buf http_url CLEARED = BUF_EMPTY;
    struct err err;

    *w = (struct websocket){.set = set, .id = id, .ping_mono_ms = TIME_NEVER};
    w->deadline_mono_ms = now_ms(w) + timeout_ms;
    TAILQ_INSERT_TAIL(&set->all, w, link);
    loop_timer_init(&w->timer, set->o.loop, run, w);
    loop_timer_set(&w->timer, w->deadline_mono_ms);
    buf_add_str(&http_url, STR("http"));
    buf_add_str(&http_url, str_sub(url, sizeof("ws") - 1, url.n));
    if (connect_to(w, buf_str(&http_url), transport, timeout_ms, &err) < 0)
        end_with(w, err.text);
    client_transport_unref(transport);
}

static struct websocket *find_active(const struct websockets *set, uint64_t id)
{
    struct websocket *w;

    TAILQ_FOREACH (w, &set->all, link) {
        if (w->id == id && w->end.code == 0 && !w->is_closing)
            return w;
    }
    return NULL;
}

void websocket_send(struct websockets *set, uint64_t id, struct str text)
{
    struct websocket *w = find_active(set, id);

    if (w == NULL)
        return;
    websocket_codec_send(w->codec, text);
    flush(w);
}

void websocket_close(struct websockets *set, uint64_t id)
{
    struct websocket *w = find_active(set, id);

    if (w == NULL)
        return;
    if (!websocket_codec_is_open(w->codec)) {
        end_with(w, "the connection was canceled");
        return;
    }
    w->is_closing = true;
    w->deadline_mono_ms = now_ms(w) + WEBSOCKET_CLOSE_MS;
    websocket_codec_close(w->codec);
    flush(w);
    loop_timer_set(&w->timer, now_ms(w));
}

struct websockets *websockets_new(const struct websockets_options *o)
{
    struct websockets *set = xcalloc(1, sizeof(*set));

    set->o = *o;
    set->transports = client_transports_new();
    TAILQ_INIT(&set->all);
    return set;
}

void websockets_free(struct websockets *set)
{
    if (set == NULL)
        return;
    for (struct websocket *w = TAILQ_FIRST(&set->all), *next; w != NULL; w = next) {
        next = TAILQ_NEXT(w, link);
        websocket_free(w);
    }
    client_transports_free(set->transports);
    free(set);
}
