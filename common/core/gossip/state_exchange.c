/* The TCP side of the gossip protocol. It handles full state exchanges (on join and periodically),
 * messages that are too long for a packet, and fallback pings when UDP fails. */
#include "common/core/gossip/gossip_state.h"
#include "common/core/gossip/unicast.h"

#include <assert.h>

static struct conn *conn_find(const struct gossip *g, uint64_t id)
{
    struct conn *s = NULL;

    HASH_FIND(hh, g->conns, &id, sizeof(id), s);
    return s;
}

static struct conn *conn_new(struct gossip *g, enum purpose purpose,
                             const struct gossip_address *address, int64_t deadline_ms)
{
    struct conn *s = xcalloc(1, sizeof(*s));

    s->id = g->next_conn++;
    s->purpose = purpose;
    s->address = *address;
    s->timer.kind = TIMER_CONN;
    conn_reader_init(&s->reader, purpose == CONN_ACCEPTED, g->options.label);
    timer_set(g, &s->timer, deadline_ms);
    HASH_ADD(hh, g->conns, id, sizeof(s->id), s);
    if (purpose == CONN_ACCEPTED) {
        g->accepted++;
        g->stats.conns_in.n++;
    } else {
        g->stats.conns_out.n++;
    }
    return s;
}

static void shared_unref(struct shared_message *m)
{
    if (m != NULL && --m->refs == 0)
        free(m);
}

/* Records that one more connection of a long broadcast has been written or has failed. Once all
 * have, the next broadcast can start, no matter how long the peers take to read this one. */
static void oversize_write_done(struct gossip *g, struct shared_message *m)
{
    if (--m->unwritten == 0)
        g->oversize_open--;
}

static void send_written(struct gossip *g, struct conn *s)
{
    if (s->send.is_pending_write)
        oversize_write_done(g, s->send.message);
    s->send.is_pending_write = false;
}

static void conn_free(struct gossip *g, struct conn *s)
{
    timer_stop(g, &s->timer);
    HASH_DEL(g->conns, s);
    if (s->purpose == CONN_ACCEPTED)
        g->accepted--;
    send_written(g, s);
    shared_unref(s->send.message);
    conn_reader_clear(&s->reader);
    free(s->peer);
    free(s);
}

void gossip_conns_clear(struct gossip *g)
{
    while (g->conns != NULL)
        conn_free(g, g->conns);
    while (!TAILQ_EMPTY(&g->oversize)) {
        struct shared_message *m = TAILQ_FIRST(&g->oversize);

        TAILQ_REMOVE(&g->oversize, m, link);
        shared_unref(m);
    }
}

static void conn_finish(struct gossip *g, struct conn *s, enum gossip_conn_action how,
                        struct gossip_output *out)
{
    (void)out_op(out, how, s->id);
    conn_free(g, s);
}

static struct conn *dial(struct gossip *g, enum purpose purpose, const struct gossip_address *to,
                         struct str peer, int64_t deadline_ms, struct gossip_output *out)
{
    struct conn *s = conn_new(g, purpose, to, deadline_ms);

    if (peer.n > 0)
        s->peer = xstrndup(peer.p, peer.n);
    out_op(out, GOSSIP_CONN_OPEN, s->id)->to = *to;
    return s;
}

uint64_t conn_dial(struct gossip *g, struct now now, enum purpose purpose,
                   const struct gossip_address *to, struct str peer, int64_t deadline_ms,
                   struct gossip_output *out)
{
    return dial(g, purpose, to, peer, max_i64(deadline_ms, now.mono_ms), out)->id;
}

void conn_drop(struct gossip *g, uint64_t id, struct gossip_output *out)
{
    struct conn *s = conn_find(g, id);

    if (s != NULL)
        conn_finish(g, s, GOSSIP_CONN_DROP, out);
}

/* ---- writing ---- */

static void write_out(struct gossip *g, const struct conn *s, struct buf *b,
                      struct gossip_output *out)
{
    out_op(out, GOSSIP_CONN_WRITE, s->id)->bytes = arena_str(out->arena, buf_str(b));
    g->stats.conns_out.bytes += b->n; /* Includes replies on incoming connections. */
    buf_clear(b);
}

static struct wire_record record_of(const struct peer *m)
{
    return (struct wire_record){
        .incarnation = m->m.incarnation,
        .port = m->m.address.port,
        .state = (uint8_t)m->m.state,
        .name = m->m.name,
        .address = address_bytes(&m->m.address),
        .meta = m->m.meta,
        .versions = {.p = (const char *)m->m.versions, .n = GOSSIP_VERSIONS}};
}

/* Writes this node's full state, which consists of all peers (including dead ones) and the
 * application's state. */
static void write_state(struct gossip *g, struct now now, const struct conn *s, bool join,
                        struct gossip_output *out)
{
    struct wire_record *records = ARENA_ARRAY(out->arena, struct wire_record, g->n);
    struct wire_push_pull head = {.join = join, .nodes = (uint32_t)g->n};
    const struct peer *peer = s->peer != NULL ? peer_find(g, str_from(s->peer)) : NULL;
    struct buf state CLEARED = BUF_UP_TO(CONN_USER_STATE_MAX), b = BUF_EMPTY;

    for (size_t i = 0; i < g->n; i++)
        records[i] = record_of(g->list[i]);
    if (g->options.local_state != NULL)
        g->options.local_state(&state, peer != NULL ? &peer->m : NULL, g->options.arg);
    if (state.overflow) { /* A truncated state would be useless, so send none. */
        buf_reset(&state);
        reject_input(g, now, GOSSIP_MALFORMED, &s->address, "the local state is too large to send",
                     out);
    }
    head.user_state = (uint32_t)state.n;
    if (s->purpose != CONN_ACCEPTED)
        conn_add_label(&b, g->options.label);
    conn_add_push_pull(&b, &head, records);
    buf_add_str(&b, buf_str(&state));
    count(&g->stats.states_out, state.n);
    write_out(g, s, &b, out);
}

static void write_message(struct gossip *g, const struct conn *s, const struct wire_message *m,
                          struct gossip_output *out)
{
    struct buf b = BUF_EMPTY;

    if (s->purpose != CONN_ACCEPTED)
        conn_add_label(&b, g->options.label);
    wire_add(&b, m);
    write_out(g, s, &b, out);
}

static void write_user(struct gossip *g, const struct conn *s, struct gossip_output *out)
{
    const struct shared_message *m = s->send.message;
    struct buf b = BUF_EMPTY;

    conn_add_label(&b, g->options.label);
    conn_add_user(&b, (struct str){.p = m->data, .n = m->n});
    count(&g->stats.updates_out, m->n);
    write_out(g, s, &b, out);
}

/* ---- failures and closing ---- */

/* Emits the failure event for a message or a join. Other connections fail without an event. */
static void report_failure(struct gossip *g, const struct conn *s, struct str why,
                           struct gossip_output *out)
{
    const struct shared_message *m = s->send.message;
    struct gossip_event *e;

    if (s->purpose == CONN_SEND) {
        e = out_event(out, GOSSIP_UNDELIVERED, peer_find(g, str_from(s->peer)));
        e->bytes = arena_str(out->arena, (struct str){.p = m->data, .n = m->n});
        g->stats.undelivered++;
    } else if (s->purpose == CONN_JOIN) {
        e = out_event(out, GOSSIP_JOIN_FAILED, NULL);
    } else {
        return;
    }
    e->address = s->address;
    e->text = arena_str(out->arena, why);
}

/* Schedules one retry of a message, because the peer may have been at its connection limit or
 * briefly unreachable. A peer that stays unreachable catches up through a state exchange when it
 * returns. */
static void schedule_retry(struct gossip *g, struct now now, const struct conn *refused)
{
    struct conn *s = conn_new(g, CONN_SEND, &refused->address, now.mono_ms + SEND_RETRY_MS);

    s->peer = xstrndup(refused->peer, strlen(refused->peer));
    s->send.message = refused->send.message;
    s->send.message->refs++;
    s->send.is_retry = s->send.dial_pending = true;
}

void conn_due(struct gossip *g, struct now now, struct conn *s, struct gossip_output *out)
{
    if (s->send.dial_pending) {
        s->send.dial_pending = false;
        timer_set(g, &s->timer, now.mono_ms + g->timing.tcp_timeout_ms);
        out_op(out, GOSSIP_CONN_OPEN, s->id)->to = s->address;
        return;
    }
    reject_input(g, now, GOSSIP_TIMED_OUT, &s->address, NULL, out);
    report_failure(g, s, STR("timed out waiting for a response"), out);
    /* If the message was written, close cleanly, because a paused peer may still read it. */
    conn_finish(g, s, s->send.written ? GOSSIP_CONN_CLOSE : GOSSIP_CONN_DROP, out);
    oversize_next(g, now, out);
}

void gossip_conn_closed(struct gossip *g, struct now now, uint64_t id, struct str why,
                        struct gossip_output *out)
{
    struct conn *s = conn_find(g, id);
    bool sent = s != NULL && s->send.written && why.n == 0;

    if (s == NULL)
        return;
    if (s->purpose == CONN_SEND && !sent && !s->send.is_retry)
        schedule_retry(g, now, s);
    else if (!sent)
        report_failure(g, s, why.n > 0 ? why : STR("connection closed by peer"), out);
    if (s->purpose == CONN_PROBE)
        probe_refused(g, now, id);
    conn_free(g, s);
    oversize_next(g, now, out);
}

static void abort_on_error(struct gossip *g, struct now now, struct conn *s, const char *why,
                           struct gossip_output *out)
{
    struct wire_message err = {.type = WIRE_ERR, .err = {.text = str_from(why)}};
    bool send_error = s->purpose == CONN_ACCEPTED && !s->reader.head_read && !s->reader.foreign;

    reject_input(g, now, s->reader.foreign ? GOSSIP_FOREIGN_LABEL : GOSSIP_MALFORMED, &s->address,
                 why, out);
    report_failure(g, s, str_from(why), out);
    if (send_error)
        write_message(g, s, &err, out);
    conn_finish(g, s, send_error ? GOSSIP_CONN_CLOSE : GOSSIP_CONN_DROP, out);
}

/* ---- reading ---- */

/* Returns whether the peer lists this node's name as present at a different address. Either a
 * crashed previous instance has not been declared dead yet, or another machine has the same
 * name. */
static bool lists_self_at_other_address(const struct gossip *g, const struct conn_message *m)
{
    for (size_t i = 0; i < m->head.nodes; i++) {
        const struct wire_record *r = &m->records[i];
        struct gossip_address a;

        if (str_eq(r->name, g->self->m.name))
            return (r->state == GOSSIP_ALIVE || r->state == GOSSIP_SUSPECT) &&
                   address_read(&a, r->address, r->port) &&
                   !gossip_address_eq(&a, &g->self->m.address);
    }
    return false;
}

static void merge(struct gossip *g, struct now now, struct conn *s, const struct conn_message *m,
                  struct gossip_output *out)
{
    const char *why = merge_error(g, m->records, m->head.nodes);
    struct gossip_event *e;

    if (why != NULL) {
        reject_input(g, now, GOSSIP_BAD_VERSIONS, &s->address, why, out);
        report_failure(g, s, str_from(why), out);
        return;
    }
    count(&g->stats.states_in, m->user.n);
    merge_records(g, now, m->records, m->head.nodes, out);
    /* An exchange with this node itself, which may be a configured peer, does not count. */
    g->has_synced |= g->present > 1;
    if (m->user.n > 0) {
        e = out_event(out, GOSSIP_STATE, NULL);
        e->address = s->address;
        e->bytes = arena_str(out->arena, m->user);
    }
    if (s->purpose == CONN_JOIN)
        out_event(out,
                  lists_self_at_other_address(g, m) ? GOSSIP_JOIN_NAME_CONFLICT : GOSSIP_JOIN_OK,
                  NULL)
            ->address = s->address;
}

/* Handles a message on an incoming connection. A push/pull is answered before merging, so the reply
 * contains the state from before the exchange. */
static void handle_request(struct gossip *g, struct now now, struct conn *s,
                           const struct conn_message *m, struct gossip_output *out)
{
    struct wire_message ack = {.type = WIRE_ACK};
    const struct wire_ping *ping = &m->small.ping;
    struct gossip_event *e;

    switch (m->type) {
    case WIRE_PUSH_PULL:
        write_state(g, now, s, m->head.join, out);
        merge(g, now, s, m, out);
        break;
    case WIRE_USER:
        count(&g->stats.updates_in, m->user.n);
        e = out_event(out, GOSSIP_MESSAGE, NULL);
        e->address = s->address;
        e->bytes = arena_str(out->arena, m->user);
        break;
    case WIRE_PING:
        if (ping->node.n > 0 && !str_eq(ping->node, g->self->m.name))
            break;
        ack.ack.seq = ping->seq;
        write_message(g, s, &ack, out);
        break;
    default:
        reject_input(g, now, GOSSIP_MALFORMED, &s->address, "received an unsolicited response",
                     out);
    }
}

static void handle_reply(struct gossip *g, struct now now, struct conn *s,
                         const struct conn_message *m, struct gossip_output *out)
{
    if (m->type == WIRE_PUSH_PULL && (s->purpose == CONN_JOIN || s->purpose == CONN_EXCHANGE)) {
        merge(g, now, s, m, out);
    } else if (m->type == WIRE_ACK && s->purpose == CONN_PROBE) {
        probe_tcp_ack(g, m->small.ack.seq);
    } else {
        reject_input(g, now, GOSSIP_MALFORMED, &s->address, "unexpected response type", out);
        report_failure(
            g, s, m->type == WIRE_ERR ? m->small.err.text : STR("unexpected response type"), out);
    }
}

static size_t bytes_buffered(const struct gossip *g)
{
    size_t n = 0;

    for (const struct conn *s = g->conns; s != NULL; s = s->hh.next)
        n += s->reader.in.n;
    return n;
}

void gossip_conn_bytes(struct gossip *g, struct now now, uint64_t id, struct str bytes,
                       struct gossip_output *out)
{
    struct conn *s = conn_find(g, id);
    struct conn_message m;
    const char *why = NULL;
    int done;

    if (s == NULL)
        return;
    g->stats.conns_in.bytes += bytes.n;
    if (bytes.n + s->reader.in.n > KIB(64) && bytes_buffered(g) + bytes.n > CONN_BUFFERED_MAX) {
        abort_on_error(g, now, s, "too much incoming gossip data is buffered", out);
        return;
    }
    done = conn_reader_add(&s->reader, bytes, &why);
    if (done == 0)
        return;
    if (done < 0 || conn_reader_message(&s->reader, out->arena, &m, &why) < 0) {
        abort_on_error(g, now, s, why, out);
        return;
    }
    if (s->purpose == CONN_ACCEPTED)
        handle_request(g, now, s, &m, out);
    else
        handle_reply(g, now, s, &m, out);
    conn_finish(g, s, GOSSIP_CONN_CLOSE, out);
}

void gossip_conn_opened(struct gossip *g, struct now now, uint64_t id, struct gossip_output *out)
{
    struct conn *s = conn_find(g, id);
    struct wire_message ping = {.type = WIRE_PING};

    if (s == NULL)
        return;
    switch (s->purpose) {
    case CONN_JOIN:
    case CONN_EXCHANGE:
        write_state(g, now, s, s->purpose == CONN_JOIN, out);
        timer_set(g, &s->timer, now.mono_ms + g->timing.tcp_timeout_ms);
        break;
    case CONN_SEND:
        write_user(g, s, out); /* The receiver closes the connection after reading the message. */
        s->send.written = true;
        timer_set(g, &s->timer, now.mono_ms + g->timing.tcp_timeout_ms);
        send_written(g, s);
        oversize_next(g, now, out);
        break;
    case CONN_PROBE:
        ping.ping = probe_ping_of(g, str_from(s->peer), g->probe.seq);
        write_message(g, s, &ping, out);
        break;
    case CONN_ACCEPTED:
        break;
    }
}

/* ---- accepting and opening connections ---- */

uint64_t gossip_accept(struct gossip *g, struct now now, const struct gossip_address *from)
{
    size_t same = 0;

    for (const struct conn *s = g->conns; s != NULL; s = s->hh.next)
        if (s->purpose == CONN_ACCEPTED && s->address.n == from->n &&
            memcmp(s->address.bytes, from->bytes, from->n) == 0)
            same++;
    if (g->accepted >= g->options.conns_max || same >= g->options.per_source_max) {
        g->stats.rejected[GOSSIP_TOO_MANY_CONNS]++;
        return 0;
    }
    return conn_new(g, CONN_ACCEPTED, from, now.mono_ms + g->timing.tcp_timeout_ms)->id;
}

void gossip_join(struct gossip *g, struct now now, const struct gossip_address *to,
                 struct gossip_output *out)
{
    (void)conn_dial(g, now, CONN_JOIN, to, STR_EMPTY, now.mono_ms + g->timing.tcp_timeout_ms, out);
}

static void exchange_with(struct gossip *g, struct now now, const struct peer *m,
                          struct gossip_output *out)
{
    (void)conn_dial(g, now, CONN_EXCHANGE, &m->m.address, m->m.name,
                    now.mono_ms + g->timing.tcp_timeout_ms, out);
}

void exchange_with_another(struct gossip *g, struct now now, const struct peer *except,
                           struct gossip_output *out)
{
    struct peer *m;

    if (peers_pick(g, 1, &m, is_alive_other, except) == 1)
        exchange_with(g, now, m, out);
}

static bool is_exchanging_with(const struct gossip *g, const struct peer *m)
{
    for (const struct conn *s = g->conns; s != NULL; s = s->hh.next)
        if (s->purpose == CONN_EXCHANGE && str_eq(str_from(s->peer), m->m.name))
            return true;
    return false;
}

bool gossip_exchange(struct gossip *g, struct now now, struct str peer, struct gossip_output *out)
{
    const struct peer *m = peer_find(g, peer);

    if (m == NULL || m == g->self || !is_present(m) || is_exchanging_with(g, m))
        return false;
    exchange_with(g, now, m, out);
    return true;
}

/* ---- messages over connections ---- */

static struct shared_message *shared_new(struct str bytes)
{
    struct shared_message *m = xmalloc(sizeof(*m) + bytes.n);

    *m = (struct shared_message){.refs = 1, .n = bytes.n};
    memcpy(m->data, bytes.p, bytes.n);
    return m;
}

static struct conn *send_to(struct gossip *g, struct now now, const struct peer *to,
                            struct shared_message *message, struct gossip_output *out)
{
    struct conn *s =
        dial(g, CONN_SEND, &to->m.address, to->m.name, now.mono_ms + g->timing.tcp_timeout_ms, out);

    s->send.message = message;
    message->refs++;
    return s;
}

/* Starts queued long broadcasts, up to OVERSIZE_OPEN_MAX at a time. Each goes to all peers in
 * parallel, so one unresponsive peer delays only some of the messages. */
void oversize_next(struct gossip *g, struct now now, struct gossip_output *out)
{
    while (g->oversize_open < OVERSIZE_OPEN_MAX && !TAILQ_EMPTY(&g->oversize)) {
        struct shared_message *m = TAILQ_FIRST(&g->oversize);

        TAILQ_REMOVE(&g->oversize, m, link);
        g->oversize_n--;
        g->oversize_open++;
        m->unwritten = 1; /* Extra count that is released after the loop. */
        for (size_t i = 0; i < g->n; i++) {
            const struct peer *to = g->list[i];

            if (!is_present(to) || to == g->self || (m->ours_only && !to->m.is_tocsin))
                continue;
            m->unwritten++;
            send_to(g, now, to, m, out)->send.is_pending_write = true;
        }
        oversize_write_done(g, m);
        shared_unref(m);
    }
}

static bool oversize_put(struct gossip *g, struct now now, enum gossip_scope scope,
                         struct str bytes, struct gossip_output *out)
{
    struct shared_message *m;

    g->stats.oversize++;
    if (g->oversize_n >= g->options.oversize_max) {
        g->stats.oversize_dropped++;
        return false;
    }
    m = shared_new(bytes);
    m->ours_only = scope == GOSSIP_TO_TOCSIN;
    TAILQ_INSERT_TAIL(&g->oversize, m, link);
    g->oversize_n++;
    oversize_next(g, now, out);
    return true;
}

bool gossip_broadcast(struct gossip *g, struct now now, enum gossip_scope scope, struct str name,
                      struct str bytes, struct gossip_output *out)
{
    struct wire_message m = {.type = WIRE_USER, .user = bytes};

    if (bytes.n == 0 || bytes.n > GOSSIP_MESSAGE_MAX)
        return false;
    if (bytes.n > GOSSIP_PACKED_MAX) {
        broadcasts_drop(g->user[scope], name);
        return oversize_put(g, now, scope, bytes, out);
    }
    broadcasts_put(g->user[scope], name, wire_text(out->arena, &m));
    return true;
}

bool gossip_send_all(struct gossip *g, struct str bytes, struct gossip_output *out)
{
    struct wire_message m = {.type = WIRE_USER, .user = bytes};
    size_t sent_n = 0;

    assert(bytes.n > 0 && bytes.n <= GOSSIP_SINGLE_PACKET_MAX);
    for (size_t i = 0; i < g->n; i++) {
        const struct peer *to = g->list[i];

        if (!is_present(to) || to == g->self || !to->m.is_tocsin)
            continue;
        if (++sent_n > GOSSIP_SEND_ALL_MAX)
            return false;
        send_single(g, &to->m.address, to, &m, true, out);
        count(&g->stats.updates_out, bytes.n);
    }
    return true;
}

bool gossip_send_packet(struct gossip *g, struct str peer, struct str bytes,
                        struct gossip_output *out)
{
    struct wire_message m = {.type = WIRE_USER, .user = bytes};
    const struct peer *to = peer_find(g, peer);

    if (to == NULL || !is_present(to) || bytes.n > GOSSIP_SINGLE_PACKET_MAX)
        return false;
    send_single(g, &to->m.address, to, &m, true, out);
    count(&g->stats.updates_out, bytes.n);
    return true;
}

bool gossip_send(struct gossip *g, struct now now, struct str peer, struct str bytes,
                 struct gossip_output *out)
{
    const struct peer *m = peer_find(g, peer);
    struct shared_message *message;

    if (m == NULL || !is_present(m) || m == g->self || bytes.n == 0 ||
        bytes.n > GOSSIP_MESSAGE_MAX || HASH_COUNT(g->conns) >= g->options.peers_max)
        return false;
    message = shared_new(bytes);
    (void)send_to(g, now, m, message, out);
    shared_unref(message);
    return true;
}
