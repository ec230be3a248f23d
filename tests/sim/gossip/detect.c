/* Measures failure detection. It kills nodes and records the time until the first suspicion, until
 * the first node declares one of them dead, and until all survivors know of all failures. */
#include "tests/sim/gossip/experiments.h"

#include <assert.h>

#define WITHIN_MS (3 * MS_PER_MIN)

struct watch {
    bool killed[GOSSIP_SIM_NODES_MAX];
    /* Observed and expected death events, one for each pair of killed node and survivor. */
    size_t dead, wanted;
    int64_t killed_ms, suspected_ms, dead_ms; /* Each time is 0 until the event has occurred. */
    uint64_t false_deaths;
};

static void on_event(struct gossip_sim *m, size_t node, const struct gossip_event *e, void *arg)
{
    struct watch *w = arg;

    (void)node;
    if (e->kind != GOSSIP_SUSPECTED && e->kind != GOSSIP_GONE)
        return;
    if (w->killed_ms == 0 || !w->killed[gossip_sim_node_named(e->peer.name)]) {
        w->false_deaths += e->kind == GOSSIP_GONE;
    } else if (e->kind == GOSSIP_SUSPECTED) {
        w->suspected_ms = w->suspected_ms != 0 ? w->suspected_ms : gossip_sim_now_ms(m);
    } else {
        w->dead_ms = w->dead_ms != 0 ? w->dead_ms : gossip_sim_now_ms(m);
        w->dead++;
    }
}

static bool all_know_of_deaths(struct gossip_sim *m, void *arg)
{
    const struct watch *w = arg;

    (void)m;
    return w->dead == w->wanted;
}

static void kill_some(struct gossip_sim *m, size_t nodes, size_t kills, struct watch *w)
{
    for (size_t n = 0; n < kills;) {
        size_t node = (size_t)rand_below(gossip_sim_rand(m), nodes);

        if (w->killed[node])
            continue;
        w->killed[node] = true;
        gossip_sim_kill(m, node);
        n++;
    }
}

static void detect_once(const struct runs *r, uint64_t seed, size_t kills, struct detection *ret)
{
    struct watch w = {.wanted = kills * (r->nodes - kills)};
    struct gossip_sim *m = gossip_sim_new(&(struct gossip_sim_options){
        .seed = seed, .nodes = r->nodes, .on_event = on_event, .arg = &w});
    bool known;

    gossip_sim_warm_up(m);
    gossip_sim_run(m, rand_between(gossip_sim_rand(m), 0, 2 * MS_PER_S));
    w.killed_ms = gossip_sim_now_ms(m);
    kill_some(m, r->nodes, kills, &w);
    known = gossip_sim_run_until(m, all_know_of_deaths, &w, 1, WITHIN_MS);
    assert(known);
    samples_add(&ret->suspected, w.suspected_ms - w.killed_ms);
    samples_add(&ret->dead, w.dead_ms - w.killed_ms);
    samples_add(&ret->all_dead, gossip_sim_now_ms(m) - w.killed_ms);
    for (size_t i = 0; i < r->nodes; i++)
        if (gossip_sim_is_up(m, i))
            samples_add(&ret->health, gossip_health(gossip_sim_gossip(m, i)));
    ret->false_deaths += w.false_deaths;
    gossip_sim_free(m);
}

void detect(const struct runs *r, size_t kills, struct detection *ret)
{
    for (uint64_t i = 0; i < r->seeds; i++) {
        detect_once(r, r->first + i, kills, ret);
        if ((i + 1) % 20 == 0)
            runs_print_progress(r, "detection", i + 1);
    }
}

void detection_clear(struct detection *d)
{
    samples_clear(&d->suspected);
    samples_clear(&d->dead);
    samples_clear(&d->all_dead);
    samples_clear(&d->health);
}
