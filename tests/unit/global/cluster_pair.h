/* Test fixture with two clustered global nodes, g1 and g2, in virtual time. A message from one node
 * reaches the other after one millisecond, unless the test has partitioned them. The test decides
 * which mirrors the edges relay between the nodes. */
#pragma once

#include "common/base/queue.h"
#include "tests/unit/global/incident_world.h"

#define CLUSTER_DELAY_MS 1
#define CONNECTIONS_MAX 4096

struct pair_event { /* A cluster event in transit. */
    TAILQ_ENTRY(pair_event) link;
    int64_t at_ms;
    int to;
    uint64_t number; /* Connection number, or 0 for a packet. */
    struct engine_cluster_input in;
    char *bytes;
};

struct cluster_pair {
    struct world v[2];
    struct relay down[2]; /* The edge of fra1, which stores each node's mirrors. */
    bool partitioned;
    /* In delivery order, because all events have the same delay. */
    TAILQ_HEAD(, pair_event) events;
    /* Connection IDs at both ends, indexed by connection number starting at 1. */
    uint64_t conns[CONNECTIONS_MAX][2];
    uint64_t connections;
};

static struct cluster_pair *the_pair; /* The pair that the cluster callbacks operate on. */

static inline struct gossip_address pair_address(int i)
{
    return (struct gossip_address){.n = 4, .bytes = {10, 0, 0, (uint8_t)(i + 1)}, .port = 9194};
}

static inline void pair_queue_event(int to, uint64_t number, enum cluster_event what,
                                    struct str bytes)
{
    struct pair_event *n = xcalloc(1, sizeof(*n));

    n->at_ms = the_pair->v[1 - to].now.mono_ms + CLUSTER_DELAY_MS;
    n->to = to;
    n->number = number;
    n->bytes = xmalloc(bytes.n + 1);
    if (bytes.n > 0)
        memcpy(n->bytes, bytes.p, bytes.n);
    n->in = (struct engine_cluster_input){.what = what,
                                          .address = pair_address(1 - to),
                                          .number = what == CLUSTER_ACCEPTED ? number : 0,
                                          .bytes = {.p = n->bytes, .n = bytes.n}};
    TAILQ_INSERT_TAIL(&the_pair->events, n, link);
}

static inline uint64_t pair_connection(int end, uint64_t conn_id)
{
    for (uint64_t c = the_pair->connections; c > 0; c--) {
        if (the_pair->conns[c][end] == conn_id)
            return c;
    }
    return 0;
}

static inline void pair_apply_conn_op(int self, const struct gossip_conn_op *op)
{
    uint64_t c;

    if (op->what == GOSSIP_CONN_OPEN) {
        c = ++the_pair->connections;
        assert_true(c < CONNECTIONS_MAX);
        the_pair->conns[c][self] = op->id;
        if (the_pair->partitioned)
            pair_queue_event(self, c, CLUSTER_CLOSED, STR("refused"));
        else
            pair_queue_event(1 - self, c, CLUSTER_ACCEPTED, STR_EMPTY);
        return;
    }
    c = pair_connection(self, op->id);
    if (c == 0 || the_pair->partitioned)
        return;
    pair_queue_event(1 - self, c, op->what == GOSSIP_CONN_WRITE ? CLUSTER_BYTES : CLUSTER_CLOSED,
                     op->bytes);
}

static inline void pair_on_cluster(struct world *w, const struct engine_cluster *cluster)
{
    int self = w == &the_pair->v[1];

    for (size_t i = 0; i < cluster->packets_n && !the_pair->partitioned; i++)
        pair_queue_event(1 - self, 0, CLUSTER_PACKET, cluster->packets[i].bytes);
    if (cluster->accepted.number != 0) {
        the_pair->conns[cluster->accepted.number][self] = cluster->accepted.conn_id;
        pair_queue_event(1 - self, cluster->accepted.number,
                         cluster->accepted.conn_id != 0 ? CLUSTER_OPENED : CLUSTER_CLOSED,
                         STR_EMPTY);
    }
    for (size_t i = 0; i < cluster->conns_n; i++)
        pair_apply_conn_op(self, &cluster->conns[i]);
    if (cluster->resolve)
        pair_queue_event(self, 0, CLUSTER_RESOLVED, STR_EMPTY);
}

static inline void pair_deliver(struct pair_event *n)
{
    struct gossip_address all[] = {pair_address(0), pair_address(1)};
    struct engine_input in = {.kind = ENGINE_CLUSTER, .cluster = n->in};

    in.cluster.conn_id = n->number != 0 ? the_pair->conns[n->number][n->to] : 0;
    if (n->in.what == CLUSTER_RESOLVED) {
        in.cluster.addresses = all;
        in.cluster.addresses_n = 2;
    }
    if (the_pair->v[n->to].engine != NULL)
        world_step(&the_pair->v[n->to], &in);
    free(n->bytes);
    free(n);
}

static inline void pair_set_time(struct cluster_pair *p, int64_t mono_ms)
{
    for (int i = 0; i < 2; i++) {
        p->v[i].now.wall_ms += mono_ms - p->v[i].now.mono_ms;
        p->v[i].now.mono_ms = mono_ms;
    }
}

/* Advances the time of both nodes by `ms`, running their timers and delivering cluster events. */
static inline void pair_run(struct cluster_pair *p, int64_t ms)
{
    int64_t end = p->v[0].now.mono_ms + ms;

    for (;;) {
        struct pair_event *n = TAILQ_FIRST(&p->events);
        int64_t wake[2], at;

        for (int i = 0; i < 2; i++)
            wake[i] = p->v[i].engine != NULL ? p->v[i].wake : TIME_NEVER;
        at = min_i64(min_i64(wake[0], wake[1]), n != NULL ? n->at_ms : TIME_NEVER);
        if (at > end)
            break;
        pair_set_time(p, max_i64(at, p->v[0].now.mono_ms));
        if (n != NULL && n->at_ms <= at) {
            TAILQ_REMOVE(&p->events, n, link);
            pair_deliver(n);
        } else {
            tick(&p->v[wake[0] <= at ? 0 : 1]);
        }
    }
    pair_set_time(p, end);
}

static inline void pair_start(struct cluster_pair *p, int i, const char *boot, bool regressed)
{
    p->v[i].on_cluster = pair_on_cluster;
    p->v[i].options.cluster = (struct cluster_options){.name = str_from(p->v[i].options.node),
                                                       .at = pair_address(i),
                                                       .peers_n = 2,
                                                       .settle_timeout_ms = MS_PER_MIN,
                                                       .timing = {.gossip_interval_ms = 200}};
    world_start(&p->v[i], boot, regressed);
}

/* Starts both nodes and lets them form a cluster. `secret` is the cluster secret of g2. If it is
 * NULL, g2 uses the same secret as g1. */
static inline struct cluster_pair *pair_new(const char *config, const char *secret)
{
    struct cluster_pair *p = xcalloc(1, sizeof(*p));

    the_pair = p;
    TAILQ_INIT(&p->events);
    for (int i = 0; i < 2; i++) {
        world_init_config(&p->v[i], i == 0 ? "g1" : "g2", config);
        engine_free(p->v[i].engine);
        rows_drop(&p->v[i].disk);
        if (i == 1 && secret != NULL)
            p->v[i].secret = secret;
        pair_start(p, i, i == 0 ? BOOT : "b007b007b007b009", false);
    }
    pair_run(p, 5 * MS_PER_S);
    return p;
}

static inline void pair_free(struct cluster_pair *p)
{
    struct pair_event *n;

    for (int i = 0; i < 2; i++)
        world_clear(&p->v[i]);
    while ((n = TAILQ_FIRST(&p->events)) != NULL) {
        TAILQ_REMOVE(&p->events, n, link);
        free(n->bytes);
        free(n);
    }
    free(p);
}

/* Sends a heartbeat from the edge of fra1 to both nodes. It grants paging duty to g1 and reports to
 * g2 that g1 holds it. */
static inline void pair_grant_duty(struct cluster_pair *p)
{
    grant(&p->v[0], fra_e1, UUID_A);
    heartbeat_with_holder(&p->v[1], fra_e1, UUID_A, "g1", "");
}

static inline void pair_confirm_mirrors(struct cluster_pair *p)
{
    for (int i = 0; i < 2; i++)
        relay(&p->down[i], &p->v[i], NULL, fra_e1, UUID_A);
}

#define PAIR_SEND_ALERT(p, ...) \
    do { \
        SEND_ALERT(&(p)->v[0], fra_e1, UUID_A, __VA_ARGS__); \
        SEND_ALERT(&(p)->v[1], fra_e1, UUID_A, __VA_ARGS__); \
    } while (0)
