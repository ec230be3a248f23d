#include "tests/lib/gossip_net.h"

#include "tests/lib/test.h"

#include <stdio.h>
#include <stdlib.h>

#define PORT 9094

struct gossip_net_conn {
    int node[2]; /* The dialing node and the listening node. */
    uint64_t id[2];
    int64_t last_ms[2]; /* Last delivery time at each end, which keeps the data in order. */
    bool closed;
};

struct delivery {
    struct heap_node at;
    enum { PACKET, CONNECT, OPENED, BYTES, CLOSED } kind;
    int from, to;
    size_t conn;
    int end; /* The end of the connection that receives this delivery. */
    size_t n;
    char data[];
};

static struct gossip_address address_of(int i)
{
    return (struct gossip_address){.n = 4, .bytes = {10, 0, 0, (uint8_t)(i + 1)}, .port = PORT};
}

static int node_at(const struct gossip_net *net, const struct gossip_address *a)
{
    int i = a->bytes[3] - 1;

    return i >= 0 && i < net->n ? i : -1;
}

const char *gossip_net_name(int i)
{
    static char name[16];

    (void)snprintf(name, sizeof(name), "node-%02d", i);
    return name;
}

static int node_named(struct str name)
{
    return (name.p[5] - '0') * 10 + name.p[6] - '0';
}

static bool reach(const struct gossip_net *net, int a, int b)
{
    return net->v[a].side == net->v[b].side && (net->v[a].blocked_to & BIT(b)) == 0;
}

/* ---- simulated network ---- */

static struct delivery *post(struct gossip_net *net, int kind, int from, int to, struct str bytes,
                             int64_t at_ms)
{
    struct delivery *d = xmalloc(sizeof(*d) + bytes.n);

    *d = (struct delivery){.kind = kind, .from = from, .to = to, .n = bytes.n};
    if (bytes.n > 0)
        memcpy(d->data, bytes.p, bytes.n);
    heap_set(&net->wire, &d->at, at_ms);
    return d;
}

static int64_t arrival_time(struct gossip_net *net)
{
    return net->now.mono_ms + rand_between(&net->rand, net->latency_min_ms, net->latency_max_ms);
}

static void post_conn(struct gossip_net *net, int kind, size_t conn, int end, struct str bytes)
{
    struct gossip_net_conn *c = &net->conns[conn];
    int64_t at = max_i64(arrival_time(net), c->last_ms[end]);
    struct delivery *d = post(net, kind, c->node[!end], c->node[end], bytes, at);

    c->last_ms[end] = at;
    d->conn = conn;
    d->end = end;
}

static size_t conn_find(const struct gossip_net *net, int node, uint64_t id, int *ret_end)
{
    for (size_t i = net->conns_n; i-- > 0;) {
        for (int end = 0; end < 2; end++) {
            if (net->conns[i].node[end] == node && net->conns[i].id[end] == id) {
                *ret_end = end;
                return i;
            }
        }
    }
    return SIZE_MAX;
}

static void dial(struct gossip_net *net, int from, const struct gossip_conn_op *op)
{
    struct gossip_net_conn c = {.node = {from, node_at(net, &op->to)}, .id = {op->id, 0}};

    if (net->conns_n == net->conns_cap) {
        net->conns_cap = net->conns_cap == 0 ? 64 : 2 * net->conns_cap;
        net->conns = xrealloc(net->conns, net->conns_cap, sizeof(c));
    }
    net->conns[net->conns_n++] = c;
    assert_true(c.node[1] >= 0);
    post_conn(net, CONNECT, net->conns_n - 1, 1, STR_EMPTY);
}

static void conn_op(struct gossip_net *net, int node, const struct gossip_conn_op *op)
{
    size_t conn;
    int end = 0;

    if (op->what == GOSSIP_CONN_OPEN) {
        dial(net, node, op);
        return;
    }
    conn = conn_find(net, node, op->id, &end);
    assert_true(conn != SIZE_MAX); /* A node must only use valid connection ids. */
    if (op->what == GOSSIP_CONN_WRITE) {
        post_conn(net, BYTES, conn, !end, op->bytes);
        return;
    }
    post_conn(net, CLOSED, conn, !end, op->what == GOSSIP_CONN_DROP ? STR("reset") : STR_EMPTY);
}

static bool is_running(const struct gossip_net *net, int i)
{
    return net->v[i].up && !net->v[i].paused;
}

static void on_event(struct gossip_net *net, int node, const struct gossip_event *e)
{
    struct gossip_node *me = &net->v[node];

    switch (e->kind) {
    case GOSSIP_SUSPECTED:
        net->suspected++;
        break;
    case GOSSIP_REFUTED:
        net->refuted++;
        break;
    case GOSSIP_GONE:
        net->deaths++;
        if (net->first_death_ms == 0)
            net->first_death_ms = net->now.mono_ms;
        net->last_death_ms = net->now.mono_ms;
        if (e->peer.state == GOSSIP_DEAD && is_running(net, node_named(e->peer.name)) &&
            reach(net, node, node_named(e->peer.name)))
            net->false_deaths++;
        break;
    case GOSSIP_MESSAGE:
        me->messages++;
        me->knows_message[(uint8_t)e->bytes.p[0] & 63] = true;
        break;
    case GOSSIP_STATE:
        assert_int_equal(e->bytes.n, sizeof(uint64_t));
        for (size_t i = 0; i < 8; i++)
            me->state |= (uint64_t)(uint8_t)e->bytes.p[i] << (8 * i);
        break;
    case GOSSIP_JOIN_FAILED:
        me->join_failed++;
        break;
    case GOSSIP_LEFT_DONE:
        me->left_done++;
        break;
    case GOSSIP_ONLY_TCP:
        me->only_tcp++;
        break;
    case GOSSIP_ACCUSED:
        me->accused++;
        break;
    case GOSSIP_REJECTED:
        /* The only expected error is a timeout caused by the network. */
        if (!net->allow_any_error)
            assert_str_eq(e->text, "timed out");
        break;
    case GOSSIP_JOINED:
    case GOSSIP_UNDELIVERED:
    case GOSSIP_UPDATED:
    case GOSSIP_CONFLICT:
    case GOSSIP_JOIN_OK:
    case GOSSIP_JOIN_NAME_CONFLICT:
    case GOSSIP_PROCESS_PAUSED:
        break;
    }
}

void gossip_net_apply_output(struct gossip_net *net, int node, const struct gossip_output *out)
{
    for (size_t i = 0; i < out->packets_n; i++) {
        int to = node_at(net, &out->packets[i].to);

        net->packets++;
        assert_true(to >= 0 && out->packets[i].bytes.n <= 1500);
        if (rand_chance(&net->rand, net->loss_per_10000) || !reach(net, node, to) ||
            net->v[node].drop_udp || net->v[to].drop_udp)
            continue;
        (void)post(net, PACKET, node, to, out->packets[i].bytes, arrival_time(net));
    }
    for (size_t i = 0; i < out->ops_n; i++)
        conn_op(net, node, &out->ops[i]);
    for (size_t i = 0; i < out->events_n; i++) {
        on_event(net, node, &out->events[i]);
        if (net->v[node].discovery != NULL)
            discovery_event(net->v[node].discovery, net->now, &out->events[i]);
    }
    arena_reset(net->arena);
}

static void deliver(struct gossip_net *net, struct delivery *d)
{
    struct str bytes = {.p = d->data, .n = d->n};
    struct gossip_node *to = &net->v[d->to];
    struct gossip_net_conn *c = d->kind == PACKET ? NULL : &net->conns[d->conn];
    struct gossip_address from = address_of(d->from);
    struct gossip_output out;

    if (to->paused) { /* Retry the delivery until the node resumes. */
        heap_set(&net->wire, &d->at, net->now.mono_ms + 100);
        return;
    }
    gossip_output_init(&out, net->arena);
    if (!reach(net, d->from, d->to) || (c != NULL && c->closed)) {
        free(d);
        return;
    }
    if (!to->up) {
        if (d->kind == CONNECT) /* The host refuses the connection, because the node is down. */
            post_conn(net, CLOSED, d->conn, 0, STR("refused"));
        free(d);
        return;
    }
    switch (d->kind) {
    case PACKET:
        gossip_packet(to->g, net->now, &from, bytes, &out);
        break;
    case CONNECT:
        from.port = 40000;
        c->id[1] = gossip_accept(to->g, net->now, &from);
        if (c->id[1] != 0)
            post_conn(net, OPENED, d->conn, 0, STR_EMPTY);
        else
            post_conn(net, CLOSED, d->conn, 0, STR("refused"));
        break;
    case OPENED:
        gossip_conn_opened(to->g, net->now, c->id[0], &out);
        break;
    case BYTES:
        gossip_conn_bytes(to->g, net->now, c->id[d->end], bytes, &out);
        break;
    case CLOSED:
        gossip_conn_closed(to->g, net->now, c->id[d->end], bytes, &out);
        c->closed = true;
        break;
    }
    gossip_net_apply_output(net, d->to, &out);
    free(d);
}

static int64_t node_next_ms(const struct gossip_net *net, int i)
{
    const struct gossip_node *v = &net->v[i];

    if (!is_running(net, i))
        return TIME_NEVER;
    return v->discovery == NULL ? gossip_next_ms(v->g)
                                : min_i64(gossip_next_ms(v->g), discovery_next_ms(v->discovery));
}

static int64_t next_ms(const struct gossip_net *net)
{
    int64_t at = heap_next_ms(&net->wire);

    for (int i = 0; i < net->n; i++)
        at = min_i64(at, node_next_ms(net, i));
    return at;
}

static void tick(struct gossip_net *net, int i)
{
    struct gossip_address first = address_of(0);
    struct gossip_output out;

    gossip_output_init(&out, net->arena);
    gossip_tick(net->v[i].g, net->now, &out);
    if (net->v[i].discovery != NULL &&
        discovery_tick(net->v[i].discovery, net->now, net->v[i].g, &out))
        discovery_resolved(net->v[i].discovery, net->now, net->v[i].g, &first, 1, &out);
    gossip_net_apply_output(net, i, &out);
}

static void run_until(struct gossip_net *net, int64_t until_ms)
{
    for (int64_t at = next_ms(net); at <= until_ms; at = next_ms(net)) {
        net->now.mono_ms = max_i64(net->now.mono_ms, at);
        while (heap_next_ms(&net->wire) <= net->now.mono_ms) {
            struct delivery *d = CONTAINER_OF(heap_first(&net->wire), struct delivery, at);

            heap_remove(&net->wire, &d->at);
            deliver(net, d);
        }
        for (int i = 0; i < net->n; i++)
            if (node_next_ms(net, i) <= net->now.mono_ms)
                tick(net, i);
    }
    net->now.mono_ms = until_ms;
}

void gossip_net_run(struct gossip_net *net, int64_t for_ms)
{
    run_until(net, net->now.mono_ms + for_ms);
}

/* ---- clusters ---- */

static void local_state(struct buf *b, const struct gossip_peer *peer, void *arg)
{
    const struct gossip_node *me = arg;

    (void)peer;
    for (unsigned i = 0; i < 8; i++)
        buf_add_char(b, (char)(me->state >> (8 * i)));
}

void gossip_net_start(struct gossip_net *net, int i, const struct gossip_timing *timing,
                      bool no_awareness)
{
    struct gossip_options o = {.name = str_from(gossip_net_name(i)),
                               .address = address_of(i),
                               .meta = STR(GOSSIP_TOCSIN_META),
                               .seed = rand_u64(&net->rand),
                               .no_awareness = no_awareness,
                               .per_source_max = 64,
                               .local_state = local_state,
                               .arg = &net->v[i]};
    struct err err;

    if (timing != NULL)
        o.timing = *timing;
    assert_int_equal(gossip_options_check(&o, &err), 0);
    net->v[i] = (struct gossip_node){.g = gossip_new(&o, net->now), .up = true};
    net->v[i].state = UINT64_C(1) << i;
}

void gossip_net_join(struct gossip_net *net, int i, int to)
{
    struct gossip_address a = address_of(to);
    struct gossip_output out;

    gossip_output_init(&out, net->arena);
    gossip_join(net->v[i].g, net->now, &a, &out);
    gossip_net_apply_output(net, i, &out);
}

struct gossip_net *gossip_net_new(uint64_t seed, int n, const struct gossip_timing *timing,
                                  bool no_awareness)
{
    struct gossip_net *net = xcalloc(1, sizeof(*net));

    rand_seed(&net->rand, seed);
    heap_init(&net->wire);
    net->arena = arena_new(0);
    net->now = (struct now){.mono_ms = 1000000, .wall_ms = INT64_C(1767225600000)};
    net->latency_min_ms = 1;
    net->latency_max_ms = 20;
    net->n = n;
    for (int i = 0; i < n; i++)
        gossip_net_start(net, i, timing, no_awareness);
    for (int i = 1; i < n; i++)
        gossip_net_join(net, i, 0);
    return net;
}

void gossip_net_with_peers(struct gossip_net *net)
{
    for (int i = 0; i < net->n; i++)
        net->v[i].discovery = discovery_new((struct discovery_options){0}, net->now);
}

void gossip_net_kill(struct gossip_net *net, int i)
{
    net->v[i].up = false;
    gossip_free(net->v[i].g);
    net->v[i].g = NULL;
}

void gossip_net_free(struct gossip_net *net)
{
    for (int i = 0; i < net->n; i++) {
        gossip_free(net->v[i].g);
        discovery_free(net->v[i].discovery);
    }
    while (heap_first(&net->wire) != NULL) {
        struct delivery *d = CONTAINER_OF(heap_first(&net->wire), struct delivery, at);

        heap_remove(&net->wire, &d->at);
        free(d);
    }
    heap_clear(&net->wire);
    arena_free(net->arena);
    free(net->conns);
    free(net);
}

/* ---- checks ---- */

bool gossip_net_sees(const struct gossip_net *net, int a, int b, enum gossip_state state)
{
    const struct gossip_peer *m = gossip_find(net->v[a].g, str_from(gossip_net_name(b)));

    return m != NULL && m->state == state;
}

unsigned gossip_net_unaware_pairs(const struct gossip_net *net)
{
    unsigned n = 0;

    for (int a = 0; a < net->n; a++)
        for (int b = 0; b < net->n; b++)
            if (is_running(net, a) && is_running(net, b) && reach(net, a, b) &&
                !gossip_net_sees(net, a, b, GOSSIP_ALIVE))
                n++;
    return n;
}

unsigned gossip_net_count_seeing(const struct gossip_net *net, int i)
{
    unsigned n = 0;

    for (int a = 0; a < net->n; a++)
        if (a != i && is_running(net, a) &&
            (gossip_net_sees(net, a, i, GOSSIP_ALIVE) ||
             gossip_net_sees(net, a, i, GOSSIP_SUSPECT)))
            n++;
    return n;
}
