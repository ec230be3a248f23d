#include "edge/core/cluster/gossip_dispatch.h"

#include "common/core/gossip/unicast.h"
#include "edge/core/cluster/cluster_internal.h"
#include "edge/core/node/node.h"

static void receive(struct edge *e, const struct part *p, bool in_full_state, struct out *out)
{
    struct edge_cluster *m = edge_modules(e)->cluster;
    struct received_part in = {.part = *p, .in_full_state = in_full_state, .now = m->base.now};

    for (size_t i = 0; i < m->parts_n; i++) {
        if (!str_eq_c(p->key, m->parts[i].name))
            continue;
        if (m->parts[i].receive(e, &in, out) < 0)
            m->count.bad_parts++;
        return;
    }
    m->count.unknown_parts++;
}

static void bad_part(struct edge *e, const struct err *err, struct out *out)
{
    uint64_t n = ++edge_modules(e)->cluster->count.bad_parts;

    if ((n & (n - 1)) == 0)
        OUT_LOG(out, LOG_WARN, "cluster", "cannot parse a message from a peer; ignoring it",
                KV("err", (const char *)err->text), KV("times", n));
}

void gossip_parts_receive_message(struct edge *e, struct str bytes, struct out *out)
{
    struct part p;
    struct err err;

    if (part_read(bytes, &p, &err) < 0)
        bad_part(e, &err, out);
    else
        receive(e, &p, false, out);
}

void gossip_parts_receive_state(struct edge *e, struct str bytes, struct out *out)
{
    struct full_state f;
    struct part p;
    struct err err;

    full_state_begin(&f, bytes);
    while (full_state_next(&f, &p))
        receive(e, &p, true, out);
    if (full_state_result(&f, &err) < 0)
        bad_part(e, &err, out);
}

int64_t gossip_parts_send(struct edge *e, struct out *out)
{
    const struct edge_cluster *m = edge_modules(e)->cluster;
    int64_t wake = TIME_NEVER;

    for (size_t i = 0; i < m->parts_n; i++) {
        if (m->parts[i].send != NULL)
            wake = min_i64(wake, m->parts[i].send(e, m->base.now, out));
    }
    return wake;
}

bool gossip_parts_can_send(const struct edge *e)
{
    const struct cluster *c = &edge_modules(e)->cluster->base;

    return c->gossip != NULL && !c->leaving;
}

void gossip_parts_send_to_all(struct edge *e, struct str name, struct str data)
{
    (void)cluster_send_all(&edge_modules(e)->cluster->base, name, data);
}

bool gossip_parts_send_to(struct edge *e, struct str peer, struct str name, struct str data,
                          bool allow_packet)
{
    struct cluster *c = &edge_modules(e)->cluster->base;
    struct buf part CLEARED = BUF_EMPTY;

    part_add(&part, name, data);
    if (allow_packet && gossip_send_packet(c->gossip, peer, buf_str(&part), &c->out))
        return true;
    (void)gossip_send(c->gossip, c->now, peer, buf_str(&part), &c->out);
    return false;
}

size_t gossip_parts_peers(const struct edge *e, struct arena *a, const struct str **ret)
{
    const struct gossip_peer **peers;
    size_t all = gossip_peers(edge_modules(e)->cluster->base.gossip, false, a, &peers), n = 0;
    struct str *names = ARENA_ARRAY(a, struct str, all);

    for (size_t i = 0; i < all; i++) {
        if (peers[i]->is_tocsin && !peers[i]->self)
            names[n++] = peers[i]->name;
    }
    *ret = names;
    return n;
}
