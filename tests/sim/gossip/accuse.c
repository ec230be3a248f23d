/* Measures how often live nodes are declared dead under packet loss or CPU starvation. As in the
 * Lifeguard paper, declaring a starved node dead is acceptable, and declaring any other node dead
 * is a false positive. */
#include "tests/sim/gossip/experiments.h"

#include <assert.h>

#define STARVED_MAX 64

struct watch {
    bool starved[GOSSIP_SIM_NODES_MAX];
    bool counts;
    struct accusations *ret;
};

const char *variant_name(enum variant v)
{
    static const char *const names[VARIANTS] = {[LIFEGUARD] = "Lifeguard",
                                                [NO_CONFIRMATIONS] = "without confirmations",
                                                [NO_HEALTH] = "without health awareness",
                                                [PLAIN_SWIM] = "without both: SWIM"};

    return names[v];
}

static void on_event(struct gossip_sim *m, size_t node, const struct gossip_event *e, void *arg)
{
    struct watch *w = arg;
    bool dead = e->kind == GOSSIP_GONE && e->peer.state == GOSSIP_DEAD;

    (void)m;
    if (!w->counts || (!dead && e->kind != GOSSIP_SUSPECTED))
        return;
    if (w->starved[gossip_sim_node_named(e->peer.name)]) {
        w->ret->starved_claims += dead;
        return;
    }
    w->ret->suspected += !dead;
    w->ret->claims += dead;
    w->ret->at_healthy += dead && !w->starved[node];
    w->ret->declared += dead && gossip_sim_node_named(e->text) == node;
}

static void choose_starved(struct gossip_sim *m, const struct strain *s, size_t nodes,
                           struct watch *w, size_t *ret)
{
    assert(s->starved <= STARVED_MAX && s->starved < nodes);
    for (size_t n = 0; n < s->starved;) {
        size_t i = (size_t)rand_below(gossip_sim_rand(m), nodes);

        if (w->starved[i])
            continue;
        w->starved[i] = true;
        ret[n++] = i;
    }
}

static void stall_together(struct gossip_sim *m, const struct strain *s, const size_t *v)
{
    int64_t end = gossip_sim_now_ms(m) + s->ms;

    while (gossip_sim_now_ms(m) < end) {
        for (size_t i = 0; i < s->starved; i++)
            gossip_sim_starve(m, v[i], s->how);
        gossip_sim_run(m, s->stall_ms);
        for (size_t i = 0; i < s->starved; i++)
            gossip_sim_starve(m, v[i], GOSSIP_SIM_RUNS);
        gossip_sim_run(m, s->run_ms);
    }
}

static void stall_independently(struct gossip_sim *m, const struct strain *s, const size_t *v)
{
    int64_t end = gossip_sim_now_ms(m) + s->ms, next[STARVED_MAX];
    bool stalled[STARVED_MAX] = {false};

    for (size_t i = 0; i < s->starved; i++)
        next[i] = gossip_sim_now_ms(m) + rand_between(gossip_sim_rand(m), 0, s->run_ms);
    while (gossip_sim_now_ms(m) < end) {
        for (size_t i = 0; i < s->starved; i++) {
            if (next[i] > gossip_sim_now_ms(m))
                continue;
            stalled[i] = !stalled[i];
            gossip_sim_starve(m, v[i], stalled[i] ? s->how : GOSSIP_SIM_RUNS);
            next[i] =
                gossip_sim_now_ms(m) +
                rand_between(gossip_sim_rand(m), 1, 2 * (stalled[i] ? s->stall_ms : s->run_ms));
        }
        gossip_sim_run(m, 1);
    }
    for (size_t i = 0; i < s->starved; i++)
        gossip_sim_starve(m, v[i], GOSSIP_SIM_RUNS);
}

static void accuse_once(const struct runs *r, uint64_t seed, const struct strain *s, enum variant v,
                        struct accusations *ret)
{
    struct watch w = {.ret = ret};
    struct gossip_sim_options o = {.seed = seed,
                                   .nodes = r->nodes,
                                   .no_awareness = v == NO_HEALTH || v == PLAIN_SWIM,
                                   .on_event = on_event,
                                   .arg = &w};
    size_t starved[STARVED_MAX];
    struct gossip_sim *m;
    int64_t began;

    if (v == NO_CONFIRMATIONS || v == PLAIN_SWIM)
        o.timing.suspicion_max_mult = 1;
    m = gossip_sim_new(&o);
    gossip_sim_warm_up(m);
    choose_starved(m, s, r->nodes, &w, starved);
    gossip_sim_set_loss(m, s->loss_per_10000);
    w.counts = true;
    began = gossip_sim_now_ms(m);
    if (s->starved == 0)
        gossip_sim_run(m, s->ms);
    else if (s->together)
        stall_together(m, s, starved);
    else
        stall_independently(m, s, starved);
    ret->minutes += (double)(gossip_sim_now_ms(m) - began) / MS_PER_MIN;
    ret->node_hours +=
        (double)(r->nodes - s->starved) * (double)(gossip_sim_now_ms(m) - began) / (double)MS_PER_H;
    gossip_sim_free(m);
}

void accuse(const struct runs *r, const struct strain *s, enum variant v, struct accusations *ret)
{
    for (uint64_t i = 0; i < r->seeds; i++) {
        accuse_once(r, r->first + i, s, v, ret);
        runs_print_progress(r, variant_name(v), i + 1);
    }
}
