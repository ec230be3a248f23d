/* Simulates the network. Datagrams are delayed and lost. Connections are delayed, preserve order,
 * and retransmit lost data with TCP's backoff. Messages for a stalled node wait in its socket
 * buffers, up to their capacity. */
#include "common/base/vec.h"
#include "tests/sim/gossip/world.h"

#include <assert.h>

#define LATENCY_MIN_MS 1
#define LATENCY_MAX_MS 5
/* Number of small datagrams that fit in Linux's default socket buffer of 208 KiB. */
#define INBOX_PACKETS_MAX 256
#define RESEND_MS 200
#define RECONNECT_MS 1000

struct gossip_address wire_address(size_t node)
{
    return (struct gossip_address){.n = 4, .bytes = {10, 0, 0, (uint8_t)(node + 1)}, .port = 9094};
}

static size_t node_at(const struct gossip_sim *m, const struct gossip_address *a)
{
    size_t node = (size_t)a->bytes[3] - 1;

    assert(node < m->o.nodes);
    return node;
}

static bool reaches(const struct gossip_sim *m, size_t a, size_t b)
{
    return m->v[a].side == m->v[b].side;
}

/* ---- Sending ---- */

static struct event *event_new(enum event_kind what, size_t from, size_t to, struct str bytes)
{
    struct event *e = xmalloc(sizeof(*e) + bytes.n);

    *e =
        (struct event){.what = what, .from = from, .to = to, .n = bytes.n, .data = (char *)(e + 1)};
    if (bytes.n > 0)
        memcpy(e->data, bytes.p, bytes.n);
    return e;
}

static int64_t conn_delay(struct gossip_sim *m, enum event_kind what)
{
    int64_t again = what == CONNECT ? RECONNECT_MS : RESEND_MS;
    int64_t ms = rand_between(&m->net, LATENCY_MIN_MS, LATENCY_MAX_MS);

    for (int i = 0; i < 6 && rand_chance(&m->net, m->o.loss_per_10000); i++, again *= 2)
        ms += again;
    return ms;
}

/* Puts a message on the network, which either schedules its arrival or drops it. */
static void transmit(struct gossip_sim *m, struct event *e)
{
    int64_t at = m->now_ms;

    if (e->what == PACKET) {
        if (rand_chance(&m->net, m->o.loss_per_10000) || !reaches(m, e->from, e->to)) {
            free(e);
            return;
        }
        at += rand_between(&m->net, LATENCY_MIN_MS, LATENCY_MAX_MS);
    } else {
        int64_t *last = &m->conns.v[e->conn].last_ms[e->end];

        at = *last = max_i64(at + conn_delay(m, e->what), *last);
    }
    heap_set(&m->due, &e->at, at);
}

static void post(struct gossip_sim *m, struct event *e)
{
    if (m->v[e->from].starved == GOSSIP_SIM_HELD)
        TAILQ_INSERT_TAIL(&m->v[e->from].outbox, e, link);
    else
        transmit(m, e);
}

void wire_packet(struct gossip_sim *m, size_t from, const struct gossip_packet *p)
{
    m->traffic.packets++;
    m->traffic.packet_bytes += p->bytes.n;
    post(m, event_new(PACKET, from, node_at(m, &p->to), p->bytes));
}

static void post_conn(struct gossip_sim *m, enum event_kind what, size_t conn, int end,
                      struct str bytes)
{
    const struct conn *c = &m->conns.v[conn];
    struct event *e = event_new(what, c->node[!end], c->node[end], bytes);

    e->conn = conn;
    e->end = end;
    post(m, e);
}

/* Returns the index of the node's connection with the ID. The search starts at the newest
 * connection, because connections are short-lived. */
static size_t conn_find(const struct gossip_sim *m, size_t node, uint64_t id, int *ret_end)
{
    for (size_t i = m->conns.n; i-- > 0;) {
        for (int end = 0; end < 2; end++) {
            if (m->conns.v[i].node[end] == node && m->conns.v[i].id[end] == id) {
                *ret_end = end;
                return i;
            }
        }
    }
    assert(false); /* A node uses only the IDs of existing connections. */
    return SIZE_MAX;
}

void wire_conn(struct gossip_sim *m, size_t from, const struct gossip_conn_op *op)
{
    size_t conn;
    int end = 0;

    if (op->what == GOSSIP_CONN_OPEN) {
        *VEC_PUSH(&m->conns) = (struct conn){.node = {from, node_at(m, &op->to)}, .id = {op->id}};
        m->traffic.conns++;
        post_conn(m, CONNECT, m->conns.n - 1, 1, STR_EMPTY);
        return;
    }
    conn = conn_find(m, from, op->id, &end);
    m->traffic.conn_bytes += op->bytes.n;
    post_conn(m, op->what == GOSSIP_CONN_WRITE ? BYTES : CLOSED, conn, !end,
              op->what == GOSSIP_CONN_DROP ? STR("reset") : op->bytes);
}

void wire_accepted(struct gossip_sim *m, size_t conn, uint64_t id)
{
    m->conns.v[conn].id[1] = id;
    post_conn(m, id != 0 ? OPENED : CLOSED, conn, 0, id != 0 ? STR_EMPTY : STR("refused"));
}

/* Schedules the result of a DNS lookup, which always succeeds after 2 ms. */
void wire_resolve(struct gossip_sim *m, size_t node)
{
    struct event *e = event_new(RESOLVED, node, node, STR_EMPTY);

    heap_set(&m->due, &e->at, m->now_ms + 2);
}

/* ---- Receiving ---- */

static bool queue_if_starved(struct node *to, struct event *e)
{
    if (to->starved == GOSSIP_SIM_RUNS)
        return false;
    if (e->what == PACKET && to->inbox_packets >= INBOX_PACKETS_MAX) {
        to->cluster->traffic.overrun++;
        free(e);
        return true;
    }
    to->inbox_packets += e->what == PACKET;
    TAILQ_INSERT_TAIL(&to->inbox, e, link);
    return true;
}

void wire_deliver(struct gossip_sim *m, struct event *e)
{
    struct node *to = &m->v[e->to];
    struct conn *c = e->what == PACKET || e->what == RESOLVED ? NULL : &m->conns.v[e->conn];

    if (!reaches(m, e->from, e->to) || (c != NULL && c->over) || !to->up) {
        /* If the process is down but its host is reachable, the host refuses the connection. */
        if (c != NULL && !to->up && e->what == CONNECT && reaches(m, e->from, e->to))
            post_conn(m, CLOSED, e->conn, 0, STR("refused"));
        free(e);
        return;
    }
    if (queue_if_starved(to, e))
        return;
    if (c != NULL && e->what == CLOSED)
        c->over = true;
    node_handle_event(m, e->to, e);
    free(e);
}

void wire_resume(struct gossip_sim *m, size_t node)
{
    struct node *v = &m->v[node];
    struct event *e;

    v->inbox_packets = 0;
    while ((e = TAILQ_FIRST(&v->outbox)) != NULL) {
        TAILQ_REMOVE(&v->outbox, e, link);
        transmit(m, e);
    }
    while ((e = TAILQ_FIRST(&v->inbox)) != NULL) {
        TAILQ_REMOVE(&v->inbox, e, link);
        heap_set(&m->due, &e->at, m->now_ms);
    }
}

void wire_forget(struct gossip_sim *m, size_t node)
{
    struct node *v = &m->v[node];
    struct event *e, *next;

    TAILQ_FOREACH_SAFE (e, &v->outbox, link, next)
        free(e);
    TAILQ_FOREACH_SAFE (e, &v->inbox, link, next)
        free(e);
    TAILQ_INIT(&v->outbox);
    TAILQ_INIT(&v->inbox);
    v->inbox_packets = 0;
}
