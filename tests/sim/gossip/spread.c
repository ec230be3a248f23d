/* Measures how long silences created at one edge take to reach all edges, both one at a time and in
 * bulk. */
#include "common/base/text/time_text.h"
#include "tests/sim/gossip/experiments.h"
#include "tests/sim/gossip/silences.h"

#include <assert.h>
#include <stdio.h>

/* Gossip about a change has stopped after this long, so only a full state exchange can still
 * deliver it. */
#define GOSSIP_ENDS_MS (10 * MS_PER_S)
#define WITHIN_MS (30 * MS_PER_MIN)

struct watch {
    size_t nodes, known_by;
    char id[40];
    bool known[GOSSIP_SIM_NODES_MAX];
    int64_t last_ms;
    size_t wanted; /* Number of silences that each node must have in spread_many(). */
};

static void on_step(struct gossip_sim *m, size_t node, void *arg)
{
    struct watch *w = arg;

    if (w->id[0] == '\0' || w->known[node] || !silences_find(m, node, w->id, NULL))
        return;
    w->known[node] = true;
    w->known_by++;
    w->last_ms = gossip_sim_now_ms(m);
}

static bool known_by_all(struct gossip_sim *m, void *arg)
{
    const struct watch *w = arg;

    (void)m;
    return w->known_by == w->nodes;
}

static void create_and_wait(struct gossip_sim *m, struct watch *w, struct spread *ret)
{
    size_t node = (size_t)rand_below(gossip_sim_rand(m), w->nodes);
    int64_t made;
    char id[40] = "";
    int status;
    bool known;

    gossip_sim_run(m, rand_between(gossip_sim_rand(m), 0, MS_PER_S));
    made = gossip_sim_now_ms(m);
    status = silences_put(m, node, id, "spreads", WALL_ABSENT, MS_PER_H);
    assert(status == 200);
    memset(w->known, 0, sizeof(w->known));
    w->known_by = 0;
    memcpy(w->id, id, sizeof(w->id));
    on_step(m, node, w);
    ret->created++;
    if (gossip_sim_run_until(m, known_by_all, w, 10, GOSSIP_ENDS_MS)) {
        samples_add(&ret->all_ms, w->last_ms - made);
    } else {
        ret->missed++;
        known = gossip_sim_run_until(m, known_by_all, w, 100, WITHIN_MS);
        assert(known);
        samples_add(&ret->late_ms, w->last_ms - made);
    }
    w->id[0] = '\0';
}

void spread_one(const struct runs *r, size_t silences, unsigned loss_per_10000, struct spread *ret)
{
    for (uint64_t i = 0; i < r->seeds; i++) {
        struct watch w = {.nodes = r->nodes};
        struct gossip_sim *m = gossip_sim_new(&(struct gossip_sim_options){
            .seed = r->first + i, .nodes = r->nodes, .edges = true, .on_step = on_step, .arg = &w});

        gossip_sim_warm_up(m);
        gossip_sim_set_loss(m, loss_per_10000);
        for (size_t k = 0; k < silences; k++)
            create_and_wait(m, &w, ret);
        gossip_sim_free(m);
        runs_print_progress(r, "a silence", i + 1);
    }
}

/* ---- Many silences at the same time ---- */

static bool counted_by_all(struct gossip_sim *m, void *arg)
{
    struct watch *w = arg;

    for (size_t i = 0; i < w->nodes; i++) {
        if (!w->known[i])
            w->known[i] = silences_active(m, i) == w->wanted;
        if (!w->known[i])
            return false;
    }
    return true;
}

void spread_many(const struct runs *r, size_t silences, struct spread *ret)
{
    for (uint64_t i = 0; i < r->seeds; i++) {
        struct watch w = {.nodes = r->nodes, .wanted = silences};
        struct gossip_sim *m = gossip_sim_new(
            &(struct gossip_sim_options){.seed = r->first + i, .nodes = r->nodes, .edges = true});
        size_t node = (size_t)rand_below(gossip_sim_rand(m), r->nodes);
        int64_t made;
        bool known;

        gossip_sim_warm_up(m);
        made = gossip_sim_now_ms(m);
        for (size_t k = 0; k < silences; k++) {
            char id[40] = "", comment[24];
            int status;

            (void)snprintf(comment, sizeof(comment), "one of many: %zu", k);
            status = silences_put(m, node, id, comment, WALL_ABSENT, MS_PER_H);
            assert(status == 200);
        }
        known = gossip_sim_run_until(m, counted_by_all, &w, 10, WITHIN_MS);
        assert(known);
        ret->created += silences;
        if (gossip_sim_now_ms(m) - made > GOSSIP_ENDS_MS) {
            ret->missed++;
            samples_add(&ret->late_ms, gossip_sim_now_ms(m) - made);
        } else {
            samples_add(&ret->all_ms, gossip_sim_now_ms(m) - made);
        }
        gossip_sim_free(m);
        runs_print_progress(r, "many silences", i + 1);
    }
}

void spread_clear(struct spread *s)
{
    samples_clear(&s->all_ms);
    samples_clear(&s->late_ms);
}
