#include "common/io/cluster/transport.h"

#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/core/gossip/wire/tls_frame.h"
#include "common/io/cluster/socket_options.h"
#include "common/io/cluster/transport_tls.h"
#include "common/io/sys/gossip_sockaddr.h"
#include "common/io/sys/log_writer.h"
#include "common/io/sys/loop.h"
#include "common/io/tls/tls_server.h"

#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#define LOG_COMPONENT "cluster"

#define PACKET_BYTES_MAX 65536
#define PACKETS_PER_WAKE 128 /* Datagrams read per wakeup before yielding to other events. */
#define ACCEPTS_PER_WAKE 32  /* Connections accepted per wakeup before yielding to other events. */
/* Pause in accepting connections after running out of file descriptors. */
#define ACCEPT_PAUSE_MS 100
#define CHUNK_BYTES KIB(64) /* Maximum stream data passed to the engine in one event. */
#define LOG_EVERY_MS (10 * MS_PER_S)

enum conn_kind {
    CONN_STREAM,     /* A gossip stream. */
    CONN_NEW,        /* An incoming TLS connection whose first frame will determine its kind. */
    CONN_PACKETS_IN, /* An incoming TLS connection that carries only datagrams. */
    CONN_PACKETS_OUT /* A persistent outgoing TLS connection for the datagrams to one address. */
};

/* A TCP connection. An outgoing stream has its conn_id from the start. An incoming stream gets one
 * when the engine accepts it. Until then it is identified by `number` and is not read. */
struct conn {
    TAILQ_ENTRY(conn) link;
    UT_hash_handle by_conn, by_number, by_address;
    struct transport *t;
    struct bufferevent *bev;
    struct tls_peer *client; /* Certificate of the peer of an incoming TLS connection, or NULL. */
    enum conn_kind kind;
    uint64_t conn_id, number;
    /* Remote address of an incoming connection. For CONN_PACKETS_OUT it is the destination and hash
     * key, with unused bytes zeroed. */
    struct gossip_address address;
    bool incoming;
    bool opened; /* Whether an outgoing connection has been established. */
    /* If set, nothing more is read or reported, and the connection closes once its output is
     * written. */
    bool closing;
    bool reset; /* Whether to close with a TCP reset, so that the peer sees an abnormal end. */
    /* Deadline for the first frame, or for draining the output when closing. It is absolute, so a
     * peer cannot extend it by transferring one byte at a time. */
    struct loop_timer deadline;
};

/* A connection failure that occurred inside transport_carry_out. It is queued and reported later
 * from the event loop. */
struct failure {
    STAILQ_ENTRY(failure) link;
    uint64_t conn_id;
    int error;
};

struct transport {
    struct loop *loop;
    struct transport_options o;
    struct event *on_accept, *on_packet;
    struct loop_timer resume_accept, failed;
    TAILQ_HEAD(, conn) conns;
    struct conn *by_conn, *by_number, *by_address;
    STAILQ_HEAD(, failure) failures;
    uint64_t next_number;
    int udp_family;
    int64_t log_again_ms;
    struct transport_stats stats;
    char packet[PACKET_BYTES_MAX];
    char chunk[CHUNK_BYTES];
};

/* ---- Connections ---- */

static void conn_free(struct conn *c)
{
    struct transport *t = c->t;

    TAILQ_REMOVE(&t->conns, c, link);
    loop_timer_cancel(&c->deadline);
    if (c->conn_id != 0)
        HASH_DELETE(by_conn, t->by_conn, c);
    if (c->number != 0)
        HASH_DELETE(by_number, t->by_number, c);
    if (c->kind == CONN_PACKETS_OUT)
        HASH_DELETE(by_address, t->by_address, c);
    if (c->incoming)
        t->stats.incoming--;
    else
        t->stats.outgoing--;
    if (c->reset)
        socket_reset_at_close(bufferevent_getfd(c->bev));
    else if (t->o.tls != NULL)
        transport_tls_close(c->bev);
    bufferevent_free(c->bev);
    tls_peer_free(c->client);
    free(c);
}

/* Closes the connection with a TCP reset, so that the peer knows its data was not read. */
static void conn_drop(struct conn *c)
{
    c->reset = true;
    conn_free(c);
}

static struct conn *conn_find(const struct transport *t, uint64_t conn_id)
{
    struct conn *c;

    HASH_FIND(by_conn, t->by_conn, &conn_id, sizeof(conn_id), c);
    return c;
}

static void conn_set_id(struct conn *c, uint64_t conn_id)
{
    c->conn_id = conn_id;
    HASH_ADD(by_conn, c->t->by_conn, conn_id, sizeof(c->conn_id), c);
}

static void notify_engine(struct transport *t, const struct engine_cluster_input *in)
{
    (void)loop_enter(t->loop);
    t->o.on_event(in, t->o.arg);
}

static void notify_closed(struct transport *t, uint64_t conn_id, const char *why)
{
    notify_engine(t, &(struct engine_cluster_input){
                         .what = CLUSTER_CLOSED, .conn_id = conn_id, .bytes = str_from(why)});
}

/* Logs a warning at most once per LOG_EVERY_MS, because a bad certificate fails on every connection
 * attempt. */
static void log_throttled(struct transport *t, const char *msg, const char *why)
{
    int64_t now_ms = loop_now(t->loop).mono_ms;

    if (now_ms < t->log_again_ms)
        return;
    t->log_again_ms = now_ms + LOG_EVERY_MS;
    log_warn(msg, KV("err", why));
}

static void log_rejected(const struct conn *c, const char *why)
{
    log_throttled(c->t,
                  c->incoming
                      ? "incoming TLS connection from a peer failed or was rejected"
                      : "TLS connection to a peer failed; check the certificates on both nodes",
                  why);
}

/* Frees a connection that ended without a request from the engine, and notifies the engine if it
 * still uses the connection. */
static void conn_ended(struct conn *c, const char *why)
{
    struct transport *t = c->t;
    uint64_t conn_id = c->closing ? 0 : c->conn_id;

    conn_free(c);
    if (conn_id != 0)
        notify_closed(t, conn_id, why);
}

/* Closes and frees the connection if the peer's certificate is no longer trusted, and returns true
 * in that case. This runs on every read and for every datagram sent, because datagram connections
 * stay open indefinitely. */
static bool close_if_untrusted(struct conn *c)
{
    struct err err;

    if (c->t->o.tls == NULL || transport_tls_check(c->t->o.tls, c->bev, c->client, &err) == 0)
        return false;
    log_rejected(c, err.text);
    c->reset = true;
    conn_ended(c, err.text);
    return true;
}

static void bad_conn(struct conn *c)
{
    c->t->stats.tls_read_errors++;
    conn_free(c);
}

/* Offers an incoming stream to the engine, which accepts or rejects it. */
static void offer(struct conn *c)
{
    struct transport *t = c->t;

    c->number = ++t->next_number;
    HASH_ADD(by_number, t->by_number, number, sizeof(c->number), c);
    notify_engine(t, &(struct engine_cluster_input){
                         .what = CLUSTER_ACCEPTED, .number = c->number, .address = c->address});
}

/* ---- TLS frames ---- */

static void free_frame(const void *p UNUSED, size_t n UNUSED, void *arg)
{
    free(arg);
}

/* Queues the frame as a separate evbuffer chain, so that libevent writes it in a separate TLS
 * record. This is necessary because Alertmanager loses any data that follows a frame in the same
 * record. */
static bool write_frame(struct conn *c, enum tls_frame_kind kind, struct str packet)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct tls_frame f = {.kind = kind, .from = STR_EMPTY, .packet = packet};
    struct buf b = BUF_EMPTY;
    bool ok;

    if (kind == TLS_FRAME_PACKET)
        f.from = gossip_address_text(&c->t->o.advertised, a);
    tls_frame_add(&b, &f);
    ok = evbuffer_add_reference(bufferevent_get_output(c->bev), b.p, b.n, free_frame, b.p) == 0;
    if (!ok)
        buf_clear(&b);
    return ok;
}

/* Returns the sender address of a datagram, combining the connection's host with the frame's port.
 * The host in the frame is often unusable, for example [::]. */
static struct gossip_address sender_of(const struct conn *c, struct str from)
{
    struct gossip_address named, a = c->address;
    char text[128];
    struct err err;

    str_copy(text, sizeof(text), str_sub(from, 0, sizeof(text) - 1));
    if (net_address_parse(text, &named, &err) == 0)
        a.port = named.port;
    return a;
}

static void become_stream(struct conn *c)
{
    c->t->stats.tls_streams_in++;
    c->kind = CONN_STREAM;
    loop_timer_cancel(&c->deadline);
    (void)bufferevent_disable(c->bev, EV_READ);
    offer(c);
}

static void deliver_packet(struct conn *c, const struct tls_frame *f)
{
    struct transport *t = c->t;

    loop_timer_cancel(&c->deadline);
    c->kind = CONN_PACKETS_IN;
    t->stats.tls_bytes_in += f->packet.n;
    notify_engine(t, &(struct engine_cluster_input){.what = CLUSTER_PACKET,
                                                    .address = sender_of(c, f->from),
                                                    .bytes = f->packet});
}

/* Processes the complete frames in the input buffer. The engine cannot free `c` during a callback,
 * because a datagram connection has no conn_id. */
static void read_frames(struct conn *c)
{
    struct evbuffer *in = bufferevent_get_input(c->bev);

    for (;;) {
        size_t have = evbuffer_get_length(in);
        char *p = have > 0 ? (char *)evbuffer_pullup(in, -1) : NULL;
        struct tls_frame f;
        struct err err;
        int64_t n = p != NULL ? tls_frame_read((struct str){.p = p, .n = have}, &f, &err) : 0;

        if (n == 0)
            return;
        if (n < 0 || (f.kind == TLS_FRAME_STREAM && c->kind != CONN_NEW)) {
            bad_conn(c);
            return;
        }
        if (f.kind == TLS_FRAME_STREAM) {
            (void)evbuffer_drain(in, (size_t)n);
            become_stream(c);
            return;
        }
        deliver_packet(c, &f);
        (void)evbuffer_drain(in, (size_t)n);
    }
}

/* ---- libevent callbacks ---- */

static void read_conn(struct conn *c)
{
    struct transport *t = c->t;
    uint64_t conn_id = c->conn_id;

    if (conn_id == 0)
        return;                        /* The engine has not accepted the stream yet. */
    while (c != NULL && !c->closing) { /* The engine may close the connection in each callback. */
        int n = evbuffer_remove(bufferevent_get_input(c->bev), t->chunk, sizeof(t->chunk));

        if (n <= 0)
            break;
        notify_engine(t, &(struct engine_cluster_input){.what = CLUSTER_BYTES,
                                                        .conn_id = conn_id,
                                                        .bytes = {.p = t->chunk, .n = (size_t)n}});
        c = conn_find(t, conn_id);
    }
}

static void on_read(struct bufferevent *bev, void *arg)
{
    struct conn *c = arg;

    if (close_if_untrusted(c))
        return;
    if (c->kind == CONN_STREAM)
        read_conn(c);
    /* Peers send nothing useful on this connection, so discard it. */
    else if (c->kind == CONN_PACKETS_OUT)
        (void)evbuffer_drain(bufferevent_get_input(bev), SIZE_MAX);
    else
        read_frames(c);
}

static void on_written(struct bufferevent *bev, void *arg)
{
    struct conn *c = arg;

    if (c->closing && evbuffer_get_length(bufferevent_get_output(bev)) == 0)
        conn_free(c);
}

static void on_connected(struct conn *c)
{
    struct transport *t = c->t;
    struct err err;

    if (c->incoming) {
        /* For an incoming connection, this event means that the TLS handshake is complete. */
        if (transport_tls_admit(t->o.tls, c->bev, &c->client, &err) < 0) {
            log_rejected(c, err.text);
            bad_conn(c);
        }
        return;
    }
    if (close_if_untrusted(c))
        return;
    c->opened = true;
    (void)bufferevent_enable(c->bev, EV_READ);
    if (c->kind == CONN_PACKETS_OUT) /* Reading is enabled only to detect when the peer closes. */
        return;
    if (t->o.tls != NULL) {
        t->stats.tls_streams_out++;
        if (!write_frame(c, TLS_FRAME_STREAM, STR_EMPTY)) {
            conn_ended(c, "out of memory");
            return;
        }
    }
    notify_engine(t, &(struct engine_cluster_input){.what = CLUSTER_OPENED, .conn_id = c->conn_id});
}

static void count_end(struct conn *c, bool by_error)
{
    struct transport_stats *s = &c->t->stats;

    if (!c->incoming && !c->opened)
        s->dials_failed++;
    if (c->t->o.tls == NULL || !by_error)
        return;
    if (c->incoming)
        s->tls_read_errors++;
    else if (c->kind == CONN_PACKETS_OUT)
        s->tls_write_errors_packet++;
    else
        s->tls_write_errors_stream++;
}

static size_t
queued_bytes(const struct conn *c) /* Returns the number of bytes queued for writing. */
{
    return evbuffer_get_length(bufferevent_get_output(c->bev));
}

static void on_change(struct bufferevent *bev, short what, void *arg)
{
    struct conn *c = arg;
    int error = EVUTIL_SOCKET_ERROR();
    char why[256] = "";

    if ((what & BEV_EVENT_CONNECTED) != 0) {
        on_connected(c);
        return;
    }
    count_end(c, (what & BEV_EVENT_EOF) == 0);
    if (c->t->o.tls != NULL)
        transport_tls_error_text(bev, why, sizeof(why));
    if (why[0] != '\0')
        log_rejected(c, why);
    else if ((what & BEV_EVENT_EOF) != 0)
        (void)snprintf(why, sizeof(why), "%s",
                       queued_bytes(c) == 0 ? "" : "connection closed before all data was sent");
    else if ((what & BEV_EVENT_TIMEOUT) != 0)
        (void)snprintf(why, sizeof(why), "timed out");
    else
        (void)snprintf(why, sizeof(why), "%s",
                       error != 0 ? strerrordesc_np(error) : "connection lost");
    conn_ended(c, why);
}

static void on_deadline(void *arg)
{
    struct conn *c = arg;

    if (c->kind == CONN_NEW)
        c->t->stats.tls_read_errors++;
    conn_drop(c);
}

/* Creates a connection that takes ownership of `bev`. Returns NULL if `bev` is NULL. */
static struct conn *conn_new(struct transport *t, struct bufferevent *bev, bool incoming)
{
    struct conn *c;

    if (bev == NULL)
        return NULL;
    c = xcalloc(1, sizeof(*c));
    c->t = t;
    c->bev = bev;
    c->incoming = incoming;
    loop_timer_init(&c->deadline, t->loop, on_deadline, c);
    bufferevent_setcb(bev, on_read, on_written, on_change, c);
    TAILQ_INSERT_TAIL(&t->conns, c, link);
    if (incoming)
        t->stats.incoming++;
    else
        t->stats.outgoing++;
    return c;
}

/* ---- Incoming connections ---- */

static struct bufferevent *incoming_bev(struct transport *t, int fd)
{
    struct event_base *base = loop_base(t->loop);
    struct bufferevent *bev;

    if (t->o.tls != NULL)
        return transport_tls_accept(t->o.tls, base, fd);
    bev = bufferevent_socket_new(base, fd, BEV_OPT_CLOSE_ON_FREE);
    if (bev == NULL)
        close(fd);
    return bev;
}

static bool is_from(const struct conn *c, const struct gossip_address *host)
{
    return c->incoming && c->address.n == host->n &&
           memcmp(c->address.bytes, host->bytes, host->n) == 0;
}

static bool has_free_slot(const struct transport *t, const struct gossip_address *host)
{
    const struct conn *c;
    size_t n = 0;

    TAILQ_FOREACH (c, &t->conns, link)
        n += is_from(c, host);
    return n < TRANSPORT_SOURCE_MAX && t->stats.incoming < TRANSPORT_INCOMING_MAX;
}

static void accepted(struct transport *t, int fd, const struct sockaddr_storage *from)
{
    struct gossip_address address = net_address_of((const struct sockaddr *)from);
    struct conn *c;

    if (!has_free_slot(t, &address)) {
        t->stats.rejected++;
        socket_reset_at_close(fd);
        close(fd);
        return;
    }
    socket_set_tcp_option(fd, TCP_NODELAY, 1);
    socket_enable_keepalive(fd);
    c = conn_new(t, incoming_bev(t, fd), true);
    if (c == NULL) {
        t->stats.rejected++;
        return;
    }
    t->stats.accepted++;
    c->address = address;
    if (t->o.tls == NULL) {
        offer(c);
        return;
    }
    c->kind = CONN_NEW;
    loop_timer_set(&c->deadline, loop_now(t->loop).mono_ms + TRANSPORT_FIRST_FRAME_MS);
    (void)bufferevent_enable(c->bev, EV_READ | EV_WRITE);
}

static void on_resume_accept(void *arg)
{
    struct transport *t = arg;

    (void)event_add(t->on_accept, NULL);
}

static void on_accept(evutil_socket_t listener, short what UNUSED, void *arg)
{
    struct transport *t = arg;

    for (int i = 0; i < ACCEPTS_PER_WAKE; i++) {
        struct sockaddr_storage from = {0};
        socklen_t n = sizeof(from);
        int fd = accept4(listener, (struct sockaddr *)&from, &n, SOCK_NONBLOCK | SOCK_CLOEXEC);

        if (fd >= 0) {
            accepted(t, fd, &from);
            continue;
        }
        if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
            (void)event_del(t->on_accept);
            loop_timer_set(&t->resume_accept, loop_enter(t->loop).mono_ms + ACCEPT_PAUSE_MS);
        }
        if (errno != ECONNABORTED && errno != EINTR)
            break;
    }
}

/* ---- Outgoing connections ---- */

/* Starts a connection, or returns NULL and sets *ret_error to an errno value. It calls connect()
 * directly because libevent may invoke callbacks from within bufferevent_socket_connect. */
static struct conn *dial(struct transport *t, const struct gossip_address *to, int *ret_error)
{
    struct event_base *base = loop_base(t->loop);
    struct sockaddr_storage at;
    int family = net_address_family(to), fd = -1;
    socklen_t n = net_address_to(to, family, &at);
    struct bufferevent *bev;
    struct err err;

    t->stats.dialed++;
    *ret_error = n == 0 ? EAFNOSUPPORT : EMFILE;
    if (n == 0 || t->stats.outgoing >= TRANSPORT_OUTGOING_MAX)
        return NULL;
    fd = socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0 || (connect(fd, (struct sockaddr *)&at, n) < 0 && errno != EINPROGRESS)) {
        *ret_error = errno;
        if (fd >= 0)
            close(fd);
        return NULL;
    }
    socket_set_tcp_option(fd, TCP_NODELAY, 1);
    *ret_error = EPROTO;
    if (t->o.tls != NULL) {
        bev = transport_tls_dial(t->o.tls, base, fd, to, &err);
        if (bev == NULL)
            log_throttled(t, "cannot set up a TLS connection to a peer", err.text);
        return conn_new(t, bev, false);
    }
    bev = bufferevent_socket_new(base, fd, BEV_OPT_CLOSE_ON_FREE);
    /* With a NULL address, this only waits for the pending connect(). */
    if (bev != NULL)
        (void)bufferevent_socket_connect(bev, NULL, 0);
    else
        close(fd);
    return conn_new(t, bev, false);
}

static void fail_later(struct transport *t, uint64_t conn_id, int error)
{
    struct failure *f = xcalloc(1, sizeof(*f));

    *f = (struct failure){.conn_id = conn_id, .error = error};
    STAILQ_INSERT_TAIL(&t->failures, f, link);
    loop_timer_set(&t->failed, loop_now(t->loop).mono_ms);
}

static void on_failed(void *arg)
{
    struct transport *t = arg;
    struct failure *f;

    while ((f = STAILQ_FIRST(&t->failures)) != NULL) {
        STAILQ_REMOVE_HEAD(&t->failures, link);
        notify_closed(t, f->conn_id, strerrordesc_np(f->error));
        free(f);
    }
}

static void open_conn(struct transport *t, uint64_t conn_id, const struct gossip_address *to)
{
    int error;
    struct conn *c = dial(t, to, &error);

    if (c != NULL) {
        conn_set_id(c, conn_id);
        return;
    }
    t->stats.dials_failed++;
    fail_later(t, conn_id, error);
}

/* Returns the connection for datagrams to the address, opening one if necessary. */
static struct conn *packets_to(struct transport *t, const struct gossip_address *to)
{
    const struct timeval write_timeout = {.tv_sec = TRANSPORT_CLOSE_MS / MS_PER_S};
    struct gossip_address key;
    struct conn *c;
    int error;

    memset(&key, 0, sizeof(key)); /* Zero the padding too, because it is part of the hash key. */
    key.n = to->n;
    key.port = to->port;
    memcpy(key.bytes, to->bytes, to->n);
    HASH_FIND(by_address, t->by_address, &key, sizeof(key), c);
    if (c != NULL)
        return c;
    c = dial(t, to, &error);
    if (c == NULL) {
        t->stats.dials_failed++;
        return NULL;
    }
    c->kind = CONN_PACKETS_OUT;
    memcpy(&c->address, &key, sizeof(key));
    HASH_ADD(by_address, t->by_address, address, sizeof(c->address), c);
    (void)bufferevent_set_timeouts(c->bev, NULL, &write_timeout);
    /* Limit the time that data can stay unacknowledged. Otherwise the kernel's retransmission
     * backoff would delay all queued datagrams for minutes after a network partition. */
    socket_set_tcp_option(bufferevent_getfd(c->bev), TCP_USER_TIMEOUT, TRANSPORT_CLOSE_MS);
    return c;
}

/* ---- Datagrams ---- */

static void on_packet(evutil_socket_t fd, short what UNUSED, void *arg)
{
    struct transport *t = arg;

    for (int i = 0; i < PACKETS_PER_WAKE; i++) {
        struct sockaddr_storage from = {0};
        socklen_t n = sizeof(from);
        ssize_t got = recvfrom(fd, t->packet, sizeof(t->packet), 0, (struct sockaddr *)&from, &n);

        if (got < 0)
            break;
        notify_engine(t, &(struct engine_cluster_input){
                             .what = CLUSTER_PACKET,
                             .address = net_address_of((const struct sockaddr *)&from),
                             .bytes = {.p = t->packet, .n = (size_t)got}});
    }
}

static void send_frame(struct transport *t, const struct gossip_packet *p)
{
    struct conn *c = packets_to(t, &p->to);

    if (c == NULL || (c->opened && close_if_untrusted(c)) ||
        evbuffer_get_length(bufferevent_get_output(c->bev)) + p->bytes.n >
            TRANSPORT_PACKET_QUEUE_MAX ||
        !write_frame(c, TLS_FRAME_PACKET, p->bytes))
        t->stats.packets_dropped++;
    else
        t->stats.tls_bytes_out += p->bytes.n;
}

static void send_packet(struct transport *t, const struct gossip_packet *p)
{
    struct sockaddr_storage to;
    socklen_t n = net_address_to(&p->to, t->udp_family, &to);

    if (n == 0 ||
        sendto(t->o.sockets.udp, p->bytes.p, p->bytes.n, 0, (struct sockaddr *)&to, n) < 0)
        t->stats.packets_dropped++;
}

/* ---- Requests from the engine ---- */

static void apply_accept_decision(struct transport *t, uint64_t number, uint64_t conn_id)
{
    struct conn *c;

    HASH_FIND(by_number, t->by_number, &number, sizeof(number), c);
    if (c == NULL)
        return;
    if (conn_id == 0) {
        t->stats.rejected++;
        conn_drop(c);
        return;
    }
    HASH_DELETE(by_number, t->by_number, c);
    c->number = 0;
    conn_set_id(c, conn_id);
    (void)bufferevent_enable(c->bev, EV_READ | EV_WRITE);
    /* With TLS, data may have arrived together with the first frame. */
    if (evbuffer_get_length(bufferevent_get_input(c->bev)) > 0)
        bufferevent_trigger(c->bev, EV_READ, BEV_TRIG_DEFER_CALLBACKS | BEV_TRIG_IGNORE_WATERMARKS);
}

static void close_conn(struct conn *c)
{
    struct transport *t = c->t;

    if (queued_bytes(c) == 0) {
        conn_free(c);
        return;
    }
    c->closing = true;
    HASH_DELETE(by_conn, t->by_conn, c);
    c->conn_id = 0;
    (void)bufferevent_disable(c->bev, EV_READ);
    loop_timer_set(&c->deadline, loop_now(t->loop).mono_ms +
                                     (t->o.close_ms > 0 ? t->o.close_ms : TRANSPORT_CLOSE_MS));
}

/* Returns whether `more` bytes can be queued on the connection. Incoming connections share their
 * limits, because a peer could request large responses on many connections and never read them. */
static bool has_room(const struct conn *c, size_t more)
{
    size_t same = more, all = more;
    const struct conn *other;

    if (!c->incoming)
        return queued_bytes(c) + more <= TRANSPORT_CONN_BYTES_MAX;
    TAILQ_FOREACH (other, &c->t->conns, link) {
        all += other->incoming ? queued_bytes(other) : 0;
        same += is_from(other, &c->address) ? queued_bytes(other) : 0;
    }
    return same <= TRANSPORT_CONN_BYTES_MAX && all <= TRANSPORT_INCOMING_BYTES_MAX;
}

static void write_conn(struct conn *c, struct str bytes)
{
    if (!has_room(c, bytes.n) || bufferevent_write(c->bev, bytes.p, bytes.n) < 0) {
        fail_later(c->t, c->conn_id, ENOBUFS);
        conn_free(c);
    }
}

static void apply_conn_op(struct transport *t, const struct gossip_conn_op *op)
{
    struct conn *c;

    if (op->what == GOSSIP_CONN_OPEN) {
        open_conn(t, op->id, &op->to);
        return;
    }
    c = conn_find(t, op->id);
    if (c == NULL) /* The connection has already closed. */
        return;
    if (op->what == GOSSIP_CONN_WRITE)
        write_conn(c, op->bytes);
    else if (op->what == GOSSIP_CONN_CLOSE)
        close_conn(c);
    else
        conn_drop(c);
}

void transport_carry_out(struct transport *t, const struct engine_cluster *cluster)
{
    for (size_t i = 0; i < cluster->packets_n; i++) {
        if (t->o.tls != NULL)
            send_frame(t, &cluster->packets[i]);
        else
            send_packet(t, &cluster->packets[i]);
    }
    if (cluster->accepted.number != 0)
        apply_accept_decision(t, cluster->accepted.number, cluster->accepted.conn_id);
    for (size_t i = 0; i < cluster->conns_n; i++)
        apply_conn_op(t, &cluster->conns[i]);
}

/* ---- Setup and teardown ---- */

static bool listen_on(struct transport *t)
{
    struct event_base *base = loop_base(t->loop);
    short what = EV_READ | EV_PERSIST;

    t->on_accept = event_new(base, t->o.sockets.tcp, what, on_accept, t);
    if (t->on_accept == NULL || event_add(t->on_accept, NULL) < 0)
        return false;
    if (t->o.sockets.udp < 0)
        return true;
    t->udp_family = socket_family(t->o.sockets.udp);
    t->on_packet = event_new(base, t->o.sockets.udp, what, on_packet, t);
    return t->on_packet != NULL && event_add(t->on_packet, NULL) == 0;
}

int transport_new(struct loop *loop, const struct transport_options *options,
                  struct transport **ret, struct err *err)
{
    struct transport *t = xcalloc(1, sizeof(*t));

    t->loop = loop;
    t->o = *options;
    TAILQ_INIT(&t->conns);
    STAILQ_INIT(&t->failures);
    loop_timer_init(&t->resume_accept, loop, on_resume_accept, t);
    loop_timer_init(&t->failed, loop, on_failed, t);
    if (!listen_on(t)) {
        transport_free(t);
        return err_set(err, -ENOMEM, "cannot register the cluster sockets with the event loop");
    }
    *ret = t;
    return 0;
}

void transport_free(struct transport *t)
{
    struct failure *f;
    struct conn *c;

    if (t == NULL)
        return;
    while ((c = TAILQ_FIRST(&t->conns)) != NULL)
        conn_free(c);
    while ((f = STAILQ_FIRST(&t->failures)) != NULL) {
        STAILQ_REMOVE_HEAD(&t->failures, link);
        free(f);
    }
    loop_timer_cancel(&t->resume_accept);
    loop_timer_cancel(&t->failed);
    if (t->on_accept != NULL)
        event_free(t->on_accept);
    if (t->on_packet != NULL)
        event_free(t->on_packet);
    transport_sockets_close(&t->o.sockets);
    transport_tls_free(t->o.tls);
    free(t);
}

struct transport_stats transport_stats(const struct transport *t)
{
    return t->stats;
}

bool transport_has_tls(const struct transport *t)
{
    return t->o.tls != NULL;
}

struct reload_status transport_tls_state(const struct transport *t)
{
    return transport_tls_load_state(t->o.tls);
}
