/* Builds the gossip module's output. It appends events and connection operations, and fills
 * outgoing packets with queued broadcasts. */
#include "common/base/arrays.h"
#include "common/core/gossip/gossip_state.h"
#include "common/core/gossip/timing.h"
#include "common/core/gossip/wire/packet.h"

#define BUDGET 1400     /* Maximum packet size in bytes, counted as memberlist does. */
#define PART_OVERHEAD 2 /* Size of the length field that each part adds to a compound message. */

/* ---- output ---- */

void gossip_output_init(struct gossip_output *out, struct arena *arena)
{
    *out = (struct gossip_output){.arena = arena};
}

struct gossip_event *out_event(struct gossip_output *out, enum gossip_event_kind kind,
                               const struct peer *m)
{
    struct gossip_event *e;

    out->events = arena_grow(out->arena, out->events, out->events_n, &out->events_cap, sizeof(*e));
    e = &out->events[out->events_n++];
    *e = (struct gossip_event){.kind = kind, .bytes = STR_EMPTY, .text = STR_EMPTY};
    if (m != NULL) {
        e->peer = m->m;
        e->peer.name = arena_str(out->arena, m->m.name);
        e->peer.meta = arena_str(out->arena, m->m.meta);
        e->address = m->m.address;
    }
    return e;
}

struct gossip_conn_op *out_op(struct gossip_output *out, enum gossip_conn_action what, uint64_t id)
{
    struct gossip_conn_op *op;

    out->ops = arena_grow(out->arena, out->ops, out->ops_n, &out->ops_cap, sizeof(*op));
    op = &out->ops[out->ops_n++];
    *op = (struct gossip_conn_op){.what = what, .id = id, .bytes = STR_EMPTY};
    return op;
}

static void out_packet(struct gossip *g, const struct gossip_address *to, bool crc,
                       const struct str *messages, size_t n, struct gossip_output *out)
{
    struct gossip_packet *p;
    struct buf b = BUF_UP_TO(PACKET_BYTES_MAX);

    packet_add(&b, g->options.label, crc, messages, n);
    out->packets =
        arena_grow(out->arena, out->packets, out->packets_n, &out->packets_cap, sizeof(*p));
    p = &out->packets[out->packets_n++];
    *p = (struct gossip_packet){.to = *to, .bytes = buf_take(&b, out->arena)};
    count(&g->stats.packets_out, p->bytes.n);
}

struct str wire_text(struct arena *a, const struct wire_message *m)
{
    struct buf b = BUF_UP_TO(PACKET_BYTES_MAX);

    wire_add(&b, m);
    return buf_take(&b, a);
}

/* ---- membership broadcasts ---- */

void broadcast_state(struct gossip *g, const struct wire_message *m, struct str about)
{
    struct buf b CLEARED = BUF_UP_TO(PACKET_BYTES_MAX);

    wire_add(&b, m);
    broadcasts_put(g->membership, about, buf_str(&b));
}

/* Queues an alive message for this node. Unlike in memberlist, a refutation replaces the node's
 * previously queued alive message. */
void broadcast_self(struct gossip *g)
{
    const struct gossip_peer *s = &g->self->m;
    struct wire_message m = {
        .type = WIRE_ALIVE,
        .alive = {.incarnation = s->incarnation,
                  .port = s->address.port,
                  .node = s->name,
                  .address = address_bytes(&s->address),
                  .meta = s->meta,
                  .versions = {.p = (const char *)s->versions, .n = GOSSIP_VERSIONS}}};

    broadcast_state(g, &m, s->name);
}

/* ---- packets ---- */

static size_t label_overhead(const struct gossip *g)
{
    return g->options.label.n > 0 ? 2 + g->options.label.n : 0;
}

/* A packet being filled, with its remaining capacity. */
struct packet_builder {
    struct str *parts;
    size_t n, capacity, budget;
};

static void fill(struct packet_builder *f, struct broadcasts *from, size_t times, size_t limit,
                 struct arena *a)
{
    f->n += broadcasts_fill(from, &f->budget, PART_OVERHEAD, times, limit, a, f->parts + f->n,
                            f->capacity - f->n);
}

static void fill_membership(struct gossip *g, struct packet_builder *f, size_t times,
                            struct arena *a)
{
    fill(f, g->membership, times, timing_transmit_limit(g->timing.retransmit_mult, g->n), a);
}

static void fill_user(struct gossip *g, struct packet_builder *f, enum gossip_scope scope,
                      size_t times, struct arena *a)
{
    fill(f, g->user[scope], times,
         timing_send_limit(g->timing.user_mult, g->present, g->timing.gossip_nodes), a);
}

static void count_updates(struct gossip *g, const struct str *v, size_t n)
{
    for (size_t i = 0; i < n; i++)
        count(&g->stats.updates_out, v[i].n - 1);
}

/* Piggybacks queued broadcasts on a packet for one peer (NULL if the recipient is unknown).
 * Application messages do not count as transmitted here, because several such packets may go to the
 * same peer before any other peer gets one. */
static void fill_piggyback(struct gossip *g, const struct peer *to, struct packet_builder *f,
                           struct arena *a)
{
    size_t membership_n;

    fill_membership(g, f, 1, a);
    membership_n = f->n;
    fill_user(g, f, GOSSIP_TO_ALL, 0, a);
    if (to != NULL && to->m.is_tocsin)
        fill_user(g, f, GOSSIP_TO_TOCSIN, 0, a);
    count_updates(g, f->parts + membership_n, f->n - membership_n);
}

/* Sends a message in one packet, optionally with piggybacked broadcasts. The packet has no CRC,
 * like memberlist's probe traffic. */
void send_single(struct gossip *g, const struct gossip_address *to, const struct peer *m,
                 const struct wire_message *first, bool piggyback, struct gossip_output *out)
{
    struct str parts[PACKET_PARTS_MAX];
    struct packet_builder f = {.parts = parts, .capacity = PACKET_PARTS_MAX};
    size_t used;

    parts[f.n++] = wire_text(out->arena, first);
    used = parts[0].n + 2 + label_overhead(g);
    if (piggyback && used < BUDGET) {
        f.budget = BUDGET - used;
        fill_piggyback(g, m, &f, out->arena);
    }
    out_packet(g, to, false, parts, f.n, out);
}

static bool supports_crc(const struct peer *m)
{
    return m->m.versions[1] >= 5;
}

void send_pair(struct gossip *g, const struct peer *to, const struct wire_message *first,
               const struct wire_message *second, struct gossip_output *out)
{
    struct str parts[2] = {wire_text(out->arena, first), wire_text(out->arena, second)};

    out_packet(g, &to->m.address, supports_crc(to), parts, ARRAY_SIZE(parts), out);
}

/* Sends the same queued broadcasts to all n peers. If messages were selected per peer and the queue
 * held more than one packet's worth, a message could go to the same one of two peers every time and
 * never reach the other. */
void send_gossip(struct gossip *g, struct peer *const *to, size_t n, struct gossip_output *out)
{
    struct str parts[PACKET_PARTS_MAX];
    struct packet_builder f = {
        .parts = parts, .capacity = PACKET_PARTS_MAX, .budget = BUDGET - 2 - label_overhead(g)};
    size_t membership_n, for_all, ours = 0;

    if (n == 0) /* With no recipients, leave the queued messages unsent. */
        return;
    for (size_t i = 0; i < n; i++)
        ours += to[i]->m.is_tocsin;
    fill_membership(g, &f, n, out->arena);
    membership_n = f.n;
    fill_user(g, &f, GOSSIP_TO_ALL, n, out->arena);
    for_all = f.n;
    if (ours > 0)
        fill_user(g, &f, GOSSIP_TO_TOCSIN, ours, out->arena);
    for (size_t i = 0; i < n; i++) {
        size_t parts_n = to[i]->m.is_tocsin ? f.n : for_all;

        if (parts_n == 0)
            continue;
        out_packet(g, &to[i]->m.address, supports_crc(to[i]), parts, parts_n, out);
        count_updates(g, parts + membership_n, parts_n - membership_n);
    }
}
