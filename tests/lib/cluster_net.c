#include "tests/lib/cluster_net.h"

#include "tests/lib/test.h"

#include "common/base/queue.h"
#include "common/base/vec.h"
#include "common/core/gossip/wire/messages.h"

#include <assert.h>

/* One end of a connection. An accepting end is identified by the connection's index until it has an
 * id. */
struct end {
    size_t node;
    uint64_t conn_id;
};

struct conn {
    struct end v[2];
    bool closed[2]; /* The end is closed and receives no more events. */
};

struct event {
    TAILQ_ENTRY(event) link;
    int64_t at_ms;
    size_t to;
    struct engine_cluster_input in;
    size_t conn_id; /* Index in net->conns. */
    int end;        /* The connection end that receives the event, or -1 if there is none. */
    char *bytes;
    struct gossip_address addresses[CLUSTER_NET_NODES];
};

struct node {
    struct cluster_net *net;
    struct driver d;
    bool created, up, paused, cut, left, alone, no_peers;
    uint8_t moves; /* Number of times that the node has changed its address. */
    const char *hold;
    int64_t ahead_ms; /* How far the node's wall clock is ahead. */
    char name[8];
};

struct cluster_net {
    struct node v[CLUSTER_NET_NODES];
    size_t n;
    const char *am, *federation;
    struct now now;
    TAILQ_HEAD(events, event) events; /* Sorted by time, then by order of insertion. */
    struct events held;               /* Packets that are held back. */
    size_t held_n;
    bool resolve_ready_only;
    uint32_t introduced;
    struct {
        struct conn *v;
        size_t n, cap;
    } conns;
};

static struct gossip_address address_of_node(const struct cluster_net *net, size_t i)
{
    return (struct gossip_address){
        .n = 4, .bytes = {10, 0, net->v[i].moves, (uint8_t)(i + 1)}, .port = 9094};
}

/* Returns an address that belongs to none of the nodes. */
static struct gossip_address external_address(void)
{
    return (struct gossip_address){.n = 4, .bytes = {10, 0, 0, 201}, .port = 9094};
}

static size_t node_of(const struct cluster_net *net, const struct gossip_address *a)
{
    size_t i = (size_t)a->bytes[3] - 1;

    /* net->n means that no node has this address. */
    return i < net->n && net->v[i].moves == a->bytes[2] ? i : net->n;
}

/* ---- events ---- */

static void event_put(struct cluster_net *net, struct event *e, int64_t delay_ms)
{
    struct event *before = TAILQ_LAST(&net->events, events);

    e->at_ms = net->now.mono_ms + delay_ms;
    while (before != NULL && before->at_ms > e->at_ms)
        before = TAILQ_PREV(before, events, link);
    if (before != NULL)
        TAILQ_INSERT_AFTER(&net->events, before, e, link);
    else
        TAILQ_INSERT_HEAD(&net->events, e, link);
}

static struct event *event_add(struct cluster_net *net, size_t to, int64_t delay_ms)
{
    struct event *e = xcalloc(1, sizeof(*e));

    e->to = to;
    e->end = -1;
    event_put(net, e, delay_ms);
    return e;
}

static void event_bytes(struct event *e, struct str bytes)
{
    e->bytes = xmalloc(bytes.n + 1);
    if (bytes.n > 0)
        memcpy(e->bytes, bytes.p, bytes.n);
    e->in.bytes = (struct str){.p = e->bytes, .n = bytes.n};
}

static void event_free(struct event *e)
{
    free(e->bytes);
    free(e);
}

static bool reaches(const struct cluster_net *net, size_t from, size_t to)
{
    return to < net->n && net->v[to].up && !net->v[to].cut && !net->v[from].cut;
}

static bool should_hold(struct cluster_net *net, size_t node, struct str bytes)
{
    const char *text = net->v[node].hold;
    bool found = text != NULL && memmem(bytes.p, bytes.n, text, strlen(text)) != NULL;

    net->held_n += found;
    return found;
}

/* ---- connections ---- */

static struct event *conn_event(struct cluster_net *net, size_t conn_id, int end,
                                enum cluster_event what)
{
    struct event *e = event_add(net, net->conns.v[conn_id].v[end].node, CLUSTER_NET_DELAY_MS);

    e->conn_id = conn_id;
    e->end = end;
    e->in.what = what;
    return e;
}

static bool find_end(const struct cluster_net *net, size_t node, uint64_t id, size_t *ret,
                     int *ret_end)
{
    for (size_t i = net->conns.n; i-- > 0;) {
        for (int end = 0; end < 2; end++) {
            const struct conn *s = &net->conns.v[i];

            if (s->v[end].node == node && s->v[end].conn_id == id && !s->closed[end]) {
                *ret = i;
                *ret_end = end;
                return true;
            }
        }
    }
    return false;
}

static void conn_open(struct cluster_net *net, size_t from, const struct gossip_conn_op *op)
{
    size_t to = node_of(net, &op->to), i = net->conns.n;

    *VEC_PUSH(&net->conns) = (struct conn){.v = {{.node = from, .conn_id = op->id}, {.node = to}}};
    if (!reaches(net, from, to)) {
        event_bytes(conn_event(net, i, 0, CLUSTER_CLOSED), STR("refused"));
        net->conns.v[i].closed[1] = true;
        return;
    }
    conn_event(net, i, 1, CLUSTER_ACCEPTED)->in.address = address_of_node(net, from);
}

static void apply_conn_op(struct cluster_net *net, size_t node, const struct gossip_conn_op *op)
{
    size_t i;
    int end;

    if (op->what == GOSSIP_CONN_OPEN) {
        conn_open(net, node, op);
        return;
    }
    if (!find_end(net, node, op->id, &i, &end))
        return;
    if (op->what == GOSSIP_CONN_WRITE) {
        if (!should_hold(net, node, op->bytes) && !net->conns.v[i].closed[1 - end] &&
            reaches(net, node, net->conns.v[i].v[1 - end].node))
            event_bytes(conn_event(net, i, 1 - end, CLUSTER_BYTES), op->bytes);
        return;
    }
    net->conns.v[i].closed[end] = true;
    event_bytes(conn_event(net, i, 1 - end, CLUSTER_CLOSED),
                op->what == GOSSIP_CONN_DROP ? STR("reset") : STR_EMPTY);
}

/* ---- node output ---- */

static void on_cluster(struct driver *d, const struct engine_cluster *cluster, void *arg)
{
    struct node *node = arg;
    struct cluster_net *net = node->net;
    size_t self = (size_t)(node - net->v);

    (void)d;
    for (size_t i = 0; i < cluster->packets_n; i++) {
        size_t to = node_of(net, &cluster->packets[i].to);
        struct event *e;

        if (!reaches(net, self, to))
            continue;
        e = event_add(net, to, CLUSTER_NET_DELAY_MS);
        e->in.what = CLUSTER_PACKET;
        e->in.address = address_of_node(net, self);
        event_bytes(e, cluster->packets[i].bytes);
        if (should_hold(net, self, cluster->packets[i].bytes)) {
            TAILQ_REMOVE(&net->events, e, link);
            TAILQ_INSERT_TAIL(&net->held, e, link);
        }
    }
    if (cluster->accepted.number != 0) {
        size_t i = (size_t)cluster->accepted.number - 1;

        net->conns.v[i].v[1].conn_id = cluster->accepted.conn_id;
        net->conns.v[i].closed[1] = cluster->accepted.conn_id == 0;
        if (cluster->accepted.conn_id == 0)
            event_bytes(conn_event(net, i, 0, CLUSTER_CLOSED), STR("refused"));
        else
            (void)conn_event(net, i, 0, CLUSTER_OPENED);
    }
    for (size_t i = 0; i < cluster->conns_n; i++)
        apply_conn_op(net, self, &cluster->conns[i]);
    if (cluster->resolve) {
        struct event *e = event_add(net, self, CLUSTER_NET_DELAY_MS);

        e->in.what = CLUSTER_RESOLVED;
        e->in.addresses_n = node->no_peers ? 0 : net->n;
        for (size_t i = 0; i < net->n; i++)
            e->addresses[i] = address_of_node(net, i);
    }
    node->left = cluster->left;
}

static void keep_ready(struct cluster_net *net, struct event *e)
{
    size_t n = 0;

    for (size_t i = 0; i < e->in.addresses_n; i++) {
        struct node *node = &net->v[i];

        if (node->up && edge_call_api(&node->d, "GET", "/-/ready", "", "")->status == 200)
            e->addresses[n++] = e->addresses[i];
    }
    e->in.addresses_n = n;
}

static void deliver(struct cluster_net *net, struct event *e)
{
    struct node *node = &net->v[e->to];
    struct engine_input in = {.kind = ENGINE_CLUSTER};

    if (!node->up)
        return;
    if (e->end >= 0) {
        const struct conn *s = &net->conns.v[e->conn_id];

        if (s->closed[e->end])
            return;
        if (e->in.what == CLUSTER_ACCEPTED)
            e->in.number = e->conn_id + 1;
        e->in.conn_id = s->v[e->end].conn_id;
        if (e->in.what == CLUSTER_CLOSED)
            net->conns.v[e->conn_id].closed[e->end] = true;
    }
    if (e->in.what == CLUSTER_RESOLVED) {
        if (net->resolve_ready_only)
            keep_ready(net, e);
        e->in.addresses = e->addresses;
    }
    in.cluster = e->in;
    driver_step(&node->d, &in);
}

/* ---- time ---- */

#define PAUSED_RETRY_MS 10

static bool is_running(const struct node *node)
{
    return node->up && !node->paused;
}

static int64_t next_ms(const struct cluster_net *net)
{
    const struct event *first = TAILQ_FIRST(&net->events);
    int64_t at = first != NULL ? first->at_ms : TIME_NEVER;

    for (size_t i = 0; i < net->n; i++)
        if (is_running(&net->v[i]))
            at = min_i64(at, net->v[i].d.wake_mono_ms);
    return max_i64(at, net->now.mono_ms);
}

static void set_time(struct cluster_net *net, int64_t mono_ms)
{
    net->now.wall_ms += mono_ms - net->now.mono_ms;
    net->now.mono_ms = mono_ms;
    for (size_t i = 0; i < net->n; i++) {
        net->v[i].d.now = net->now;
        net->v[i].d.now.wall_ms += net->v[i].ahead_ms;
    }
}

void cluster_net_advance(struct cluster_net *net, int64_t ms)
{
    int64_t end = net->now.mono_ms + ms, at;
    struct event *e;

    while ((at = next_ms(net)) <= end) {
        set_time(net, at);
        while ((e = TAILQ_FIRST(&net->events)) != NULL && e->at_ms <= at) {
            TAILQ_REMOVE(&net->events, e, link);
            if (net->v[e->to].up && net->v[e->to].paused) {
                event_put(net, e, PAUSED_RETRY_MS); /* The message waits in the socket. */
                continue;
            }
            deliver(net, e);
            event_free(e);
        }
        for (size_t i = 0; i < net->n; i++)
            if (is_running(&net->v[i]))
                driver_settle(&net->v[i].d);
    }
    set_time(net, end);
}

/* ---- nodes ---- */

static void set_options(const struct cluster_net *net, size_t i)
{
    edge_setup_options.node = str_from(net->v[i].name);
    edge_setup_options.seed = 100 + i;
    edge_setup_options.cluster =
        (struct cluster_options){.name = str_from(net->v[i].name),
                                 .at = address_of_node(net, i),
                                 .peers_n = net->v[i].no_peers ? 0 : net->n,
                                 .settle_timeout_ms = MS_PER_MIN};
    edge_setup_options.peer_timeout_ms = CLUSTER_NET_PEER_TIMEOUT_MS;
    edge_setup_options.no_shared_inhibition = net->v[i].alone;
}

struct cluster_net *cluster_net_new(size_t n, const char *am)
{
    struct cluster_net *net = xcalloc(1, sizeof(*net));

    assert(n <= CLUSTER_NET_NODES);
    TAILQ_INIT(&net->events);
    TAILQ_INIT(&net->held);
    net->n = n;
    net->am = am;
    net->now = (struct now){.mono_ms = DRIVER_MONO_START, .wall_ms = DRIVER_WALL_START};
    for (size_t i = 0; i < n; i++) {
        net->v[i].net = net;
        (void)snprintf(net->v[i].name, sizeof(net->v[i].name), "e%zu", i);
    }
    return net;
}

void cluster_net_federate(struct cluster_net *net, const char *federation)
{
    net->federation = federation;
}

void cluster_net_disable_inhibit_sharing(struct cluster_net *net, size_t i)
{
    net->v[i].alone = true;
}

void cluster_net_set_no_peers(struct cluster_net *net, size_t i)
{
    net->v[i].no_peers = true;
}

void cluster_net_resolve_ready_only(struct cluster_net *net)
{
    net->resolve_ready_only = true;
}

void cluster_net_move(struct cluster_net *net, size_t i)
{
    net->v[i].moves++;
}

void cluster_net_start(struct cluster_net *net, size_t i)
{
    struct node *node = &net->v[i];
    struct edge_options saved = edge_setup_options;

    set_options(net, i);
    if (node->created) {
        edge_restart(&node->d, net->am, net->federation);
    } else {
        edge_setup_unstarted(&node->d, net->am, net->federation);
        node->d.on_cluster = on_cluster;
        node->d.cluster_arg = node;
        node->d.now = net->now;
        driver_restore_and_start(&node->d);
    }
    node->created = node->up = true;
    edge_setup_options = saved;
}

void cluster_net_start_all(struct cluster_net *net)
{
    for (size_t i = 0; i < net->n; i++)
        cluster_net_start(net, i);
    /* A node that finds only itself takes longer, because it waits for other peers to resolve. */
    cluster_net_advance(net, (net->n > 1 ? 12 : 17) * MS_PER_S);
}

void cluster_net_kill(struct cluster_net *net, size_t i)
{
    net->v[i].up = false;
    for (size_t k = 0; k < net->conns.n; k++) { /* The kernel resets the node's connections. */
        for (int end = 0; end < 2; end++) {
            struct conn *s = &net->conns.v[k];

            if (s->v[end].node != i || s->closed[end])
                continue;
            s->closed[end] = true;
            if (!s->closed[1 - end])
                event_bytes(conn_event(net, k, 1 - end, CLUSTER_CLOSED), STR("reset"));
        }
    }
}

void cluster_net_pause(struct cluster_net *net, size_t i, bool paused)
{
    net->v[i].paused = paused;
}

void cluster_net_set_clock(struct cluster_net *net, size_t i, int64_t ahead_ms)
{
    net->v[i].ahead_ms = ahead_ms;
}

void cluster_net_stop(struct cluster_net *net, size_t i)
{
    struct engine_input in = {.kind = ENGINE_STOP};

    driver_step(&net->v[i].d, &in);
}

void cluster_net_hold(struct cluster_net *net, size_t i, const char *text)
{
    net->v[i].hold = text;
}

void cluster_net_release_held(struct cluster_net *net)
{
    struct event *e;

    while ((e = TAILQ_FIRST(&net->held)) != NULL) {
        TAILQ_REMOVE(&net->held, e, link);
        event_put(net, e, 0);
    }
}

size_t cluster_net_held(const struct cluster_net *net)
{
    return net->held_n;
}

void cluster_net_reverse_held(struct cluster_net *net)
{
    struct events reversed;
    struct event *e;

    TAILQ_INIT(&reversed);
    while ((e = TAILQ_FIRST(&net->held)) != NULL) {
        TAILQ_REMOVE(&net->held, e, link);
        TAILQ_INSERT_HEAD(&reversed, e, link);
    }
    TAILQ_CONCAT(&net->held, &reversed, link);
}

void cluster_net_drop_held(struct cluster_net *net)
{
    struct event *e;

    while ((e = TAILQ_FIRST(&net->held)) != NULL) {
        TAILQ_REMOVE(&net->held, e, link);
        event_free(e);
    }
}

void cluster_net_partition(struct cluster_net *net, size_t i, bool cut)
{
    net->v[i].cut = cut;
}

void cluster_net_suspend(struct cluster_net *net, size_t i, int64_t ms)
{
    cluster_net_partition(net, i, true);
    cluster_net_pause(net, i, true);
    cluster_net_advance(net, ms);
    cluster_net_pause(net, i, false);
    cluster_net_partition(net, i, false);
}

bool cluster_net_left(const struct cluster_net *net, size_t i)
{
    return net->v[i].left;
}

struct driver *cluster_net_node(struct cluster_net *net, size_t i)
{
    return &net->v[i].d;
}

size_t cluster_net_sends(const struct cluster_net *net)
{
    size_t n = 0;

    for (size_t i = 0; i < net->n; i++)
        n += net->v[i].d.sends.n;
    return n;
}

static void inject_message(struct cluster_net *net, size_t i, const struct wire_message *m)
{
    struct engine_input in = {.kind = ENGINE_CLUSTER};
    struct buf b;

    buf_init(&b, 0);
    wire_add(&b, m);
    in.cluster = (struct engine_cluster_input){
        .what = CLUSTER_PACKET, .address = external_address(), .bytes = buf_str(&b)};
    driver_step(&net->v[i].d, &in);
    buf_clear(&b);
}

void cluster_net_inject_message(struct cluster_net *net, size_t i, struct str user_message)
{
    inject_message(net, i, &(struct wire_message){.type = WIRE_USER, .user = user_message});
}

void cluster_net_introduce(struct cluster_net *net, size_t i, const char *name)
{
    struct gossip_address at = external_address();
    struct wire_alive alive = {.incarnation = ++net->introduced,
                               .node = str_from(name),
                               .address = {(const char *)at.bytes, at.n},
                               .port = at.port,
                               .meta = STR_EMPTY,
                               .versions = STR("\1\5\2\0\0\0")};

    inject_message(net, i, &(struct wire_message){.type = WIRE_ALIVE, .alive = alive});
}

void cluster_net_free(struct cluster_net *net)
{
    struct event *e;

    while ((e = TAILQ_FIRST(&net->events)) != NULL) {
        TAILQ_REMOVE(&net->events, e, link);
        event_free(e);
    }
    cluster_net_drop_held(net);
    for (size_t i = 0; i < net->n; i++)
        if (net->v[i].created)
            driver_clear(&net->v[i].d);
    VEC_CLEAR(&net->conns);
    free(net);
}
