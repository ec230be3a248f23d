/* Runs the gossip simulator's event loop in virtual time, and injects faults into nodes. */
#include "tests/sim/gossip/world.h"
#include "common/base/vec.h"

#include <assert.h>
#include <stdio.h>

#define MONO_START 1000000
/* The limit is long because a node that misses a gossip message must wait for a full state
 * exchange. */
#define WARM_UP_MAX_MS (15 * MS_PER_MIN)

int64_t gossip_sim_now_ms(const struct gossip_sim *m)
{
    return m->now_ms;
}

struct rand *gossip_sim_rand(struct gossip_sim *m)
{
    return &m->plan;
}

int64_t gossip_sim_wall_ms(const struct gossip_sim *m, size_t node)
{
    return GOSSIP_SIM_WALL_START + m->now_ms - MONO_START + m->v[node].ahead_ms;
}

struct gossip_sim_traffic gossip_sim_traffic(const struct gossip_sim *m)
{
    return m->traffic;
}

const char *gossip_sim_name(size_t node)
{
    static char name[16];

    (void)snprintf(name, sizeof(name), "node-%03zu", node);
    return name;
}

size_t gossip_sim_node_named(struct str name)
{
    uint64_t node = GOSSIP_SIM_NODES_MAX;

    assert(name.n == 8 && str_to_u64(str_sub(name, 5, 8), &node) && node < GOSSIP_SIM_NODES_MAX);
    return (size_t)node;
}

struct gossip_sim *gossip_sim_new(const struct gossip_sim_options *o)
{
    struct gossip_sim *m = xcalloc(1, sizeof(*m));

    assert(o->nodes >= 2 && o->nodes <= GOSSIP_SIM_NODES_MAX && !(o->edges && o->no_awareness));
    m->o = *o;
    m->now_ms = MONO_START;
    rand_seed(&m->net, o->seed);
    rand_seed(&m->plan, ~o->seed);
    heap_init(&m->due);
    m->arena = arena_new(0);
    for (size_t i = 0; i < o->nodes; i++) {
        struct node *v = &m->v[i];

        v->cluster = m;
        v->wake = (struct event){.what = WAKE, .from = i, .to = i};
        TAILQ_INIT(&v->inbox);
        TAILQ_INIT(&v->outbox);
    }
    for (size_t i = 0; i < o->nodes; i++)
        heap_set(&m->due, &m->v[i].wake.at, m->now_ms + rand_between(&m->plan, 0, MS_PER_S));
    return m;
}

void gossip_sim_free(struct gossip_sim *m)
{
    struct heap_node *first;

    for (size_t i = 0; i < m->o.nodes; i++) {
        if (m->v[i].up)
            gossip_sim_kill(m, i);
        heap_remove(&m->due, &m->v[i].wake.at);
    }
    while ((first = heap_first(&m->due)) != NULL) {
        heap_remove(&m->due, first);
        free(CONTAINER_OF(first, struct event, at));
    }
    heap_clear(&m->due);
    VEC_CLEAR(&m->conns);
    arena_free(m->arena);
    free(m);
}

/* ---- Event loop ---- */

static void run_event(struct gossip_sim *m, struct event *e)
{
    struct node *v = &m->v[e->to];

    if (e->what != WAKE)
        wire_deliver(m, e);
    else if (!v->up)
        node_start(m, e->to); /* The first wake-up starts the node. */
    else if (v->starved != GOSSIP_SIM_HALTED)
        node_handle_event(m, e->to, e);
}

void gossip_sim_run(struct gossip_sim *m, int64_t ms)
{
    int64_t end = m->now_ms + ms;

    while (heap_next_ms(&m->due) <= end) {
        struct event *e = CONTAINER_OF(heap_first(&m->due), struct event, at);

        m->now_ms = max_i64(m->now_ms, e->at.at_ms);
        heap_remove(&m->due, &e->at);
        run_event(m, e);
    }
    m->now_ms = end;
}

bool gossip_sim_run_until(struct gossip_sim *m, bool (*is_done)(struct gossip_sim *m, void *arg),
                          void *arg, int64_t every_ms, int64_t max_ms)
{
    int64_t end = m->now_ms + max_ms;

    while (!is_done(m, arg)) {
        if (m->now_ms >= end)
            return false;
        gossip_sim_run(m, every_ms);
    }
    return true;
}

static bool all_see_all(struct gossip_sim *m, void *arg)
{
    (void)arg;
    for (size_t i = 0; i < m->o.nodes; i++)
        if (!m->v[i].up || gossip_sim_present(m, i) != m->o.nodes)
            return false;
    return true;
}

void gossip_sim_warm_up(struct gossip_sim *m)
{
    bool seen = gossip_sim_run_until(m, all_see_all, NULL, MS_PER_S, WARM_UP_MAX_MS);

    assert(seen);
    gossip_sim_run(m, 10 * MS_PER_S);
}

/* ---- Faults ---- */

void gossip_sim_kill(struct gossip_sim *m, size_t node)
{
    assert(m->v[node].up);
    heap_remove(&m->due, &m->v[node].wake.at);
    node_stop(m, node);
    wire_forget(m, node);
    m->v[node].up = false;
    m->v[node].starved = GOSSIP_SIM_RUNS;
    VEC_EACH (&m->conns, struct conn, c) {
        if (c->node[0] == node || c->node[1] == node)
            c->over = true;
    }
}

void gossip_sim_start(struct gossip_sim *m, size_t node)
{
    assert(!m->v[node].up);
    node_start(m, node);
}

bool gossip_sim_is_up(const struct gossip_sim *m, size_t node)
{
    return m->v[node].up;
}

void gossip_sim_set_side(struct gossip_sim *m, size_t node, unsigned side)
{
    m->v[node].side = side;
}

void gossip_sim_set_clock(struct gossip_sim *m, size_t node, int64_t ahead_ms)
{
    m->v[node].ahead_ms = ahead_ms;
}

void gossip_sim_set_loss(struct gossip_sim *m, unsigned per_10000)
{
    m->o.loss_per_10000 = per_10000;
}

void gossip_sim_starve(struct gossip_sim *m, size_t node, enum gossip_sim_starved how)
{
    struct node *v = &m->v[node];

    v->starved = how;
    if (how != GOSSIP_SIM_RUNS)
        return;
    wire_resume(m, node);
    if (!heap_has(&v->wake.at)) /* The node's wake-up was skipped while it was halted. */
        heap_set(&m->due, &v->wake.at, m->now_ms);
}
