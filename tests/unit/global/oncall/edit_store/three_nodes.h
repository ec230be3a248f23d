/* Test fixture with three clustered global nodes in virtual time. Each pair can be partitioned. */
#pragma once

#include "common/base/queue.h"
#include "tests/unit/global/incident_world.h"

#define NODES 3

struct transit {
    TAILQ_ENTRY(transit) link;
    int64_t at_ms;
    int to;
    size_t connection; /* An index plus one, or 0. */
    struct engine_cluster_input in;
    char bytes[];
};

struct connection {
    int from, to;
    uint64_t ids[NODES];
    bool is_broken;
};

static struct {
    struct world nodes[NODES];
    bool partitioned[NODES][NODES];
    TAILQ_HEAD(, transit) events;
    struct {
        struct connection *v;
        size_t n, cap;
    } connections;
    uint64_t boots;
} net;

static inline struct gossip_address net_address(int node)
{
    return (struct gossip_address){.n = 4, .bytes = {10, 0, 0, (uint8_t)(node + 1)}, .port = 9194};
}

static inline bool net_reaches(int from, int to)
{
    return !net.partitioned[from][to] && !net.partitioned[to][from] && net.nodes[to].engine != NULL;
}

static inline void net_queue(int from, int to, size_t connection, enum cluster_event what,
                             struct str bytes)
{
    struct transit *t = xcalloc(1, sizeof(*t) + bytes.n);

    t->at_ms = net.nodes[0].now.mono_ms + 1;
    t->to = to;
    t->connection = connection;
    if (bytes.n > 0)
        memcpy(t->bytes, bytes.p, bytes.n);
    t->in = (struct engine_cluster_input){.what = what,
                                          .address = net_address(from),
                                          .number = what == CLUSTER_ACCEPTED ? connection : 0,
                                          .bytes = {.p = t->bytes, .n = bytes.n}};
    TAILQ_INSERT_TAIL(&net.events, t, link);
}

static inline void net_apply(int self, const struct gossip_conn_op *op)
{
    size_t n = net.connections.n;
    struct connection *c;
    int other;

    if (op->what == GOSSIP_CONN_OPEN) {
        c = VEC_PUSH(&net.connections);
        *c = (struct connection){.from = self, .to = op->to.bytes[3] - 1};
        c->ids[self] = op->id;
        if (c->to != self && net_reaches(self, c->to))
            net_queue(self, c->to, n + 1, CLUSTER_ACCEPTED, STR_EMPTY);
        else
            net_queue(c->to, self, n + 1, CLUSTER_CLOSED, STR("refused"));
        return;
    }
    while (n > 0 && net.connections.v[n - 1].ids[self] != op->id)
        n--;
    if (n == 0)
        return;
    c = &net.connections.v[n - 1];
    other = c->from == self ? c->to : c->from;
    c->is_broken |= !net_reaches(self, other);
    if (!c->is_broken)
        net_queue(self, other, n, op->what == GOSSIP_CONN_WRITE ? CLUSTER_BYTES : CLUSTER_CLOSED,
                  op->bytes);
}

static inline void net_on_output(struct world *w, const struct engine_cluster *o)
{
    int self = (int)(w - net.nodes);

    for (size_t i = 0; i < o->packets_n; i++) {
        int to = o->packets[i].to.bytes[3] - 1;

        if (net_reaches(self, to))
            net_queue(self, to, 0, CLUSTER_PACKET, o->packets[i].bytes);
    }
    if (o->accepted.number != 0) {
        struct connection *c = &net.connections.v[o->accepted.number - 1];

        c->ids[self] = o->accepted.conn_id;
        net_queue(self, c->from, o->accepted.number,
                  c->ids[self] != 0 ? CLUSTER_OPENED : CLUSTER_CLOSED, STR_EMPTY);
    }
    for (size_t i = 0; i < o->conns_n; i++)
        net_apply(self, &o->conns[i]);
    if (o->resolve)
        net_queue(self, self, 0, CLUSTER_RESOLVED, STR_EMPTY);
}

static inline void net_deliver(struct transit *t)
{
    struct gossip_address all[] = {net_address(0), net_address(1), net_address(2)};
    struct engine_input in = {.kind = ENGINE_CLUSTER, .cluster = t->in};

    TAILQ_REMOVE(&net.events, t, link);
    if (t->connection != 0)
        in.cluster.conn_id = net.connections.v[t->connection - 1].ids[t->to];
    if (t->in.what == CLUSTER_RESOLVED) {
        in.cluster.addresses = all;
        in.cluster.addresses_n = NODES;
    }
    if (net.nodes[t->to].engine != NULL)
        world_step(&net.nodes[t->to], &in);
    free(t);
}

/* Advances the time. Receivers accept every notification. */
static inline void net_run(int64_t ms)
{
    const int64_t end_ms = net.nodes[0].now.mono_ms + ms;

    while (net.nodes[0].now.mono_ms < end_ms) {
        int64_t at_ms =
            TAILQ_EMPTY(&net.events) ? end_ms : min_i64(end_ms, TAILQ_FIRST(&net.events)->at_ms);

        for (int i = 0; i < NODES; i++)
            at_ms = min_i64(at_ms, net.nodes[i].wake);
        at_ms = max_i64(at_ms, net.nodes[0].now.mono_ms);
        for (struct world *w = net.nodes; w < net.nodes + NODES; w++) {
            w->now.wall_ms += at_ms - w->now.mono_ms;
            w->now.mono_ms = at_ms;
        }
        if (!TAILQ_EMPTY(&net.events) && TAILQ_FIRST(&net.events)->at_ms <= at_ms)
            net_deliver(TAILQ_FIRST(&net.events));
        for (struct world *w = net.nodes; w < net.nodes + NODES; w++) {
            if (w->wake <= at_ms)
                tick(w);
            if (w->engine != NULL)
                deliver_all(w);
        }
    }
}

static inline void net_kill(int node)
{
    struct world *w = &net.nodes[node];

    if (w->engine != NULL)
        engine_free(w->engine);
    w->engine = NULL;
    w->wake = TIME_NEVER;
    rows_drop(&w->queued);
    VEC_EACH (&w->sent, struct page_sent, p)
        p->cancelled |= !p->done;
    VEC_EACH (&net.connections, struct connection, c) {
        c->is_broken |= c->ids[node] != 0;
        c->ids[node] = 0;
    }
}

static inline void net_restart(int node, bool regressed)
{
    char boot[17];

    net_kill(node);
    (void)snprintf(boot, sizeof(boot), "%016lx", ++net.boots);
    world_start(&net.nodes[node], boot, regressed);
}

static inline void net_reconnect(void)
{
    memset(net.partitioned, 0, sizeof(net.partitioned));
}

static inline void net_start(const char *config)
{
    static const char *const names[NODES] = {"g1", "g2", "g3"};

    memset(&net, 0, sizeof(net));
    TAILQ_INIT(&net.events);
    for (int i = 0; i < NODES; i++) {
        struct world *w = &net.nodes[i];

        world_init_config(w, names[i], config);
        rows_drop(&w->disk);
        w->on_cluster = net_on_output;
        w->options.cluster = (struct cluster_options){.name = str_from(names[i]),
                                                      .at = net_address(i),
                                                      .peers_n = NODES,
                                                      .settle_timeout_ms = MS_PER_MIN,
                                                      .timing = {.gossip_interval_ms = 200}};
        net_restart(i, false);
    }
    net_run(12 * MS_PER_S);
}

static inline void net_clear(void)
{
    for (int i = 0; i < NODES; i++)
        world_clear(&net.nodes[i]);
    for (struct transit *t = TAILQ_FIRST(&net.events), *next; t != NULL; t = next) {
        next = TAILQ_NEXT(t, link);
        free(t);
    }
    VEC_CLEAR(&net.connections);
}
