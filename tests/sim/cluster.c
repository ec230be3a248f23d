/* Simulates the gossip transport (packets, TCP connections and name resolution) between the edges
 * of a site and between the global nodes. It uses the same links as all other traffic, but the
 * latency between edges is low.
 *
 * Packets can be lost, delayed, reordered and duplicated. A connection either delivers all bytes in
 * order or breaks. A crash closes both ends of the process's connections, and a paused process
 * receives everything when it resumes. */
#include "tests/sim/sim.h"

#include "common/base/queue.h"
#include "common/core/engine/cluster_driver.h"
#include "edge/core/edge.h"

#include <stdio.h>

#define LATENCY_MAX_MS H_CLUSTER_MS /* Maximum one-way latency between edges. */
/* Timeout for connecting or sending across a network partition. */
#define CONN_TIMEOUT_MS (10 * MS_PER_S)
#define SEEDS_WITH_DEFAULT_TIMERS 16 /* One seed in this many uses the default gossip timers. */
/* In one seed in this many, an edge gets a new member name at each start. */
#define SEEDS_WITH_FRESH_NAMES 4
/* In one seed in this many, the global nodes do not form a cluster. */
#define SEEDS_WITHOUT_GLOBAL_CLUSTER 4
#define CLUSTER_PORT 9094

/* An event queued for in-order delivery to one end of a connection. */
struct item {
    TAILQ_ENTRY(item) link;
    enum cluster_event what;
    char *bytes;
    size_t n;
};

struct end {
    int node;
    unsigned life;
    uint64_t id;     /* The engine's connection ID, or 0 if the connection has not been accepted. */
    bool closed;     /* This end receives no more events. */
    int64_t last_at; /* Arrival time of the last queued event. */
    TAILQ_HEAD(items, item) items;
};

struct sim_conn {
    uint64_t number;
    struct end v[2]; /* The client end and the server end. */
    bool broken;
    UT_hash_handle hh;
};

bool cluster_is_on(const struct sim *s)
{
    return (!s->o.quiet || s->o.clusters) && s->edges_n > 1;
}

bool cluster_of_globals(const struct sim *s)
{
    return !s->o.quiet && s->globals_n > 1 && s->o.seed % SEEDS_WITHOUT_GLOBAL_CLUSTER != 3;
}

/* ---- Links ---- */

static bool cut(const struct sim *s, int a, int b)
{
    return s->links[a][b].cut > 0;
}

static int64_t delay(struct sim *s, int from, int to)
{
    const struct sim_link *l = &s->links[from][to];
    int64_t ms =
        rand_between(&s->rand.cluster, 1, LATENCY_MAX_MS) + (s->nodes[to].edge ? 0 : s->latency_ms);

    /* Occasional long delays reorder packets. They count as faults, because each one suspends some
     * checks at the site for several minutes. */
    if (s->o.faults && rand_chance(&s->rand.cluster, 100))
        ms += rand_between(&s->rand.cluster, 0, 400);
    if (l->clog_until > s->now)
        ms += rand_between(&s->rand.cluster, 0, l->clog_ms);
    return ms;
}

static struct gossip_address address_of(const struct sim_node *n)
{
    return (struct gossip_address){
        .n = 4, .bytes = {10, 0, 0, (uint8_t)(n->index + 1)}, .port = CLUSTER_PORT};
}

/* Returns the index of the node with the address, or -1 if there is none. */
static int node_of(const struct sim *s, const struct gossip_address *a)
{
    int i = a->n == 4 ? a->bytes[3] - 1 : -1;

    return i >= 0 && i < s->nodes_n ? i : -1;
}

static void step(struct sim *s, struct sim_node *n, const struct engine_cluster_input *cluster)
{
    struct engine_input in = {.kind = ENGINE_CLUSTER, .cluster = *cluster};

    node_step(s, n, &in);
}

static char *copy(struct str bytes)
{
    char *p = xmalloc(bytes.n + 1);

    if (bytes.n > 0)
        memcpy(p, bytes.p, bytes.n);
    return p;
}

/* ---- Packets ---- */

/* e->a is the sending node. */
static void on_packet(struct sim *s, struct sim_event *e)
{
    struct sim_node *n = &s->nodes[e->node];

    if (n->engine == NULL)
        return;
    s->h.cluster_packets++;
    step(s, n,
         &(struct engine_cluster_input){.what = CLUSTER_PACKET,
                                        .address = address_of(&s->nodes[e->a]),
                                        .bytes = {.p = e->text, .n = e->text_n}});
}

/* Records a lost or late packet to an edge, because the checkers allow duplicate or late
 * notifications after one. */
static void record_loss(struct sim *s, int to)
{
    if (s->nodes[to].edge)
        *VEC_PUSH(&s->h.losses) = (struct h_loss){.t = s->now, .to = to};
}

static void transmit(struct sim *s, int from, int to, struct str bytes)
{
    int64_t ms = delay(s, from, to);
    struct sim_event *e = sim_schedule(s, s->now + ms, on_packet);

    if (ms > LATENCY_MAX_MS)
        record_loss(s, to);

    e->node = to;
    e->a = (uint64_t)from;
    e->text = copy(bytes);
    e->text_n = bytes.n;
}

static void send_packet(struct sim *s, const struct sim_node *from, const struct gossip_packet *p)
{
    int to = node_of(s, &p->to);

    if (to < 0 || cut(s, from->index, to))
        return;
    if (rand_chance(&s->rand.cluster,
                    (unsigned)s->loss_per_10000 + s->links[from->index][to].loss_per_10000)) {
        record_loss(s, to);
        return;
    }
    transmit(s, from->index, to, p->bytes);
    if (rand_chance(&s->rand.cluster, (unsigned)s->dup_per_10000))
        transmit(s, from->index, to, p->bytes);
}

/* ---- Connections ---- */

static void free_items(struct end *e)
{
    struct item *i;

    while ((i = TAILQ_FIRST(&e->items)) != NULL) {
        TAILQ_REMOVE(&e->items, i, link);
        free(i->bytes);
        free(i);
    }
}

static void free_conn(struct sim *s, struct sim_conn *t)
{
    HASH_DEL(s->conns, t);
    free_items(&t->v[0]);
    free_items(&t->v[1]);
    free(t);
}

void cluster_free(struct sim *s)
{
    struct sim_conn *t, *next;

    HASH_ITER (hh, s->conns, t, next)
        free_conn(s, t);
}

static void free_if_closed(struct sim *s, struct sim_conn *t)
{
    if (t->v[0].closed && t->v[1].closed)
        free_conn(s, t);
}

static struct sim_conn *find_conn(struct sim *s, uint64_t number)
{
    struct sim_conn *t;

    HASH_FIND(hh, s->conns, &number, sizeof(number), t);
    return t;
}

static struct sim_conn *find_end(struct sim *s, const struct sim_node *n, uint64_t id, int *ret_end)
{
    for (struct sim_conn *t = s->conns; t != NULL; t = t->hh.next) {
        for (int i = 0; i < 2; i++) {
            const struct end *e = &t->v[i];

            if (e->node == n->index && e->life == n->life && e->id == id && !e->closed) {
                *ret_end = i;
                return t;
            }
        }
    }
    return NULL;
}

/* e->a is the connection number, and e->b is the end that receives the event. */
static void on_item(struct sim *s, struct sim_event *ev)
{
    struct sim_conn *t = find_conn(s, ev->a);
    struct end *e = t != NULL ? &t->v[ev->b] : NULL;
    struct item *i = e != NULL ? TAILQ_FIRST(&e->items) : NULL;
    struct engine_cluster_input in;

    if (i == NULL)
        return;
    TAILQ_REMOVE(&e->items, i, link);
    if (!e->closed) {
        in = (struct engine_cluster_input){.what = i->what,
                                           .address = address_of(&s->nodes[t->v[1 - ev->b].node]),
                                           .number = i->what == CLUSTER_ACCEPTED ? t->number : 0,
                                           .conn_id = e->id,
                                           .bytes = {.p = i->bytes, .n = i->n}};
        e->closed = i->what == CLUSTER_CLOSED;
        step(s, &s->nodes[e->node], &in); /* The step may free the connection. */
    }
    free(i->bytes);
    free(i);
    t = find_conn(s, ev->a);
    if (t != NULL)
        free_if_closed(s, t);
}

/* Queues an event for one end of a connection. It arrives at `at`, but never before an event that
 * was queued earlier. */
static void queue_item(struct sim *s, struct sim_conn *t, int end, int64_t at,
                       enum cluster_event what, struct str bytes)
{
    struct end *e = &t->v[end];
    struct item *i = xcalloc(1, sizeof(*i));
    struct sim_event *ev;

    e->last_at = max_i64(e->last_at, at);
    *i = (struct item){.what = what, .bytes = copy(bytes), .n = bytes.n};
    TAILQ_INSERT_TAIL(&e->items, i, link);
    ev = sim_schedule(s, e->last_at, on_item);
    ev->node = e->node;
    ev->life = e->life;
    ev->a = t->number;
    ev->b = (uint64_t)end;
}

static bool is_usable(const struct sim *s, const struct sim_conn *t)
{
    int a = t->v[0].node, b = t->v[1].node;

    return !t->broken && !cut(s, a, b) && !cut(s, b, a);
}

/* Breaks the connection, so that it carries no more data. Both ends get a timeout later. */
static void break_conn(struct sim *s, struct sim_conn *t)
{
    if (t->broken)
        return;
    t->broken = true;
    for (int i = 0; i < 2; i++) {
        if (!t->v[i].closed)
            queue_item(s, t, i, s->now + CONN_TIMEOUT_MS, CLUSTER_CLOSED, STR("timed out"));
    }
    history_mark(s, MARK_CLUSTER_BROKEN);
}

static void open_conn(struct sim *s, struct sim_node *from, const struct gossip_conn_op *op)
{
    struct sim_conn *t = xcalloc(1, sizeof(*t));
    int to = node_of(s, &op->to);

    t->number = ++s->next_id;
    t->v[0] = (struct end){.node = from->index, .life = from->life, .id = op->id};
    TAILQ_INIT(&t->v[0].items);
    TAILQ_INIT(&t->v[1].items);
    HASH_ADD(hh, s->conns, number, sizeof(t->number), t);
    if (to < 0 || s->nodes[to].engine == NULL) {
        t->v[1].closed = true;
        queue_item(s, t, 0, s->now + LATENCY_MAX_MS, CLUSTER_CLOSED, STR("connection refused"));
        return;
    }
    t->v[1].node = to;
    t->v[1].life = s->nodes[to].life;
    if (!is_usable(s, t)) {
        t->v[1].closed = true;
        queue_item(s, t, 0, s->now + CONN_TIMEOUT_MS, CLUSTER_CLOSED, STR("connection timed out"));
        return;
    }
    queue_item(s, t, 1, s->now + delay(s, from->index, to), CLUSTER_ACCEPTED, STR_EMPTY);
}

static void complete_accept(struct sim *s, uint64_t number, uint64_t conn_id)
{
    struct sim_conn *t = find_conn(s, number);
    int64_t at;

    if (t == NULL)
        return;
    at = s->now + delay(s, t->v[1].node, t->v[0].node);
    t->v[1].id = conn_id;
    t->v[1].closed = conn_id == 0;
    if (!is_usable(s, t))
        break_conn(s, t);
    else if (conn_id == 0)
        queue_item(s, t, 0, at, CLUSTER_CLOSED, STR("refused"));
    else
        queue_item(s, t, 0, at, CLUSTER_OPENED, STR_EMPTY);
}

static void run_conn_op(struct sim *s, struct sim_node *n, const struct gossip_conn_op *op)
{
    struct sim_conn *t;
    int end;
    int64_t at;

    if (op->what == GOSSIP_CONN_OPEN) {
        open_conn(s, n, op);
        return;
    }
    t = find_end(s, n, op->id, &end);
    if (t == NULL)
        return;
    at = s->now + delay(s, n->index, t->v[1 - end].node);
    if (op->what != GOSSIP_CONN_WRITE)
        t->v[end].closed = true;
    if (!is_usable(s, t))
        break_conn(s, t);
    else if (op->what == GOSSIP_CONN_WRITE && !t->v[1 - end].closed)
        queue_item(s, t, 1 - end, at, CLUSTER_BYTES, op->bytes);
    else if (!t->v[1 - end].closed)
        queue_item(s, t, 1 - end, at, CLUSTER_CLOSED,
                   op->what == GOSSIP_CONN_DROP ? STR("reset") : STR_EMPTY);
    if (op->what != GOSSIP_CONN_WRITE)
        free_if_closed(s, t);
}

/* Closes the connections of a node whose process has exited. Reachable peers get a reset, and the
 * other peers get a timeout. */
void cluster_node_down(struct sim *s, const struct sim_node *n)
{
    struct sim_conn *t, *next;

    HASH_ITER (hh, s->conns, t, next) {
        bool reset = is_usable(s, t);

        for (int i = 0; i < 2; i++) {
            struct end *other = &t->v[1 - i];

            if (t->v[i].node != n->index || t->v[i].life != n->life || t->v[i].closed)
                continue;
            t->v[i].closed = true;
            if (other->closed)
                continue;
            if (reset)
                queue_item(s, t, 1 - i, s->now + LATENCY_MAX_MS, CLUSTER_CLOSED,
                           STR("connection reset"));
            else
                break_conn(s, t);
        }
        free_if_closed(s, t);
    }
}

/* ---- Name resolution and engine output ---- */

static void on_resolved(struct sim *s, struct sim_event *e)
{
    struct sim_node *n = &s->nodes[e->node];
    struct gossip_address v[SIM_EDGES_MAX + SIM_GLOBALS_MAX];
    int peers = n->edge ? s->edges_n : s->globals_n;
    int first = n->edge ? n->index - n->index % s->edges_n : sim_global(s, 0);

    for (int k = 0; k < peers; k++)
        v[k] = address_of(&s->nodes[first + k]);
    step(s, n,
         &(struct engine_cluster_input){
             .what = CLUSTER_RESOLVED, .addresses = v, .addresses_n = (size_t)peers});
}

/* Schedules the exit of a stopping edge once it has left the cluster. A global node keeps running,
 * because it still serves the edges. */
static void exit_after_leaving(struct sim *s, struct sim_node *n)
{
    if (!n->edge || !n->stopping || n->left)
        return;
    n->left = true;
    node_ends_at(s, n, s->now + rand_between(&s->rand.cluster, 1, 500));
}

void cluster_execute_output(struct sim *s, struct sim_node *n, const struct engine_cluster *cluster)
{
    for (size_t i = 0; i < cluster->packets_n; i++)
        send_packet(s, n, &cluster->packets[i]);
    if (cluster->accepted.number != 0)
        complete_accept(s, cluster->accepted.number, cluster->accepted.conn_id);
    for (size_t i = 0; i < cluster->conns_n; i++)
        run_conn_op(s, n, &cluster->conns[i]);
    if (cluster->resolve)
        sim_schedule_for(s, s->now + rand_between(&s->rand.cluster, 1, 200), on_resolved, n);
    if (cluster->left)
        exit_after_leaving(s, n);
}

static void set_timers(const struct sim *s, struct gossip_timing *timing,
                       int64_t *settle_timeout_ms)
{
    if (!s->o.exact && s->o.seed % SEEDS_WITH_DEFAULT_TIMERS != 5) {
        /* Most seeds use slower timers, because gossip costs CPU time in every run. */
        timing->gossip_interval_ms = MS_PER_S;
        timing->probe_interval_ms = 4 * MS_PER_S;
        *settle_timeout_ms = 20 * MS_PER_S;
    } else {
        timing->gossip_interval_ms = EDGE_GOSSIP_MS_DEFAULT;
    }
}

struct cluster_options cluster_edge(const struct sim *s, const struct sim_node *n, char *name,
                                    size_t size)
{
    bool fresh = s->o.seed % SEEDS_WITH_FRESH_NAMES == 2;
    struct cluster_options o = {
        .at = address_of(n), .peers_n = (size_t)s->edges_n, .settle_timeout_ms = MS_PER_MIN};

    if (!cluster_is_on(s))
        return (struct cluster_options){0};
    if (fresh)
        (void)snprintf(name, size, "%s-%u", n->name, n->life);
    else
        (void)snprintf(name, size, "%s", n->name);
    o.name = str_from(name);
    set_timers(s, &o.timing, &o.settle_timeout_ms);
    return o;
}

struct cluster_options cluster_global(const struct sim *s, const struct sim_node *n)
{
    struct cluster_options o = {.name = str_from(n->name),
                                .at = address_of(n),
                                .peers_n = (size_t)s->globals_n,
                                .settle_timeout_ms = MS_PER_MIN};

    if (!cluster_of_globals(s))
        return (struct cluster_options){0};
    set_timers(s, &o.timing, &o.settle_timeout_ms);
    return o;
}
