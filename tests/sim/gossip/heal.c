/* Partitions the cluster into two halves for several minutes and then reconnects it. During the
 * partition, users create, edit and expire silences on both sides, and some nodes restart with no
 * state.
 *
 * The result is checked only against the merge rule: the version with the latest updatedAt wins at
 * every node, and a silence that this version expired never becomes active again. Timestamps come
 * from the clock of the node that accepted the write. */
#include "common/base/hash.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "tests/sim/gossip/experiments.h"
#include "tests/sim/gossip/silences.h"

#include <assert.h>
#include <stdio.h>

#define INITIAL_WRITES 24
#define RESTARTED 4
/* A restarted node receives no writes for this long after it is back up. */
#define NO_WRITES_MS (20 * MS_PER_S)
#define DOWN_MS (30 * MS_PER_S)
#define PRINTED_MAX 5
#define EQUAL_WITHIN_MS (5 * MS_PER_MIN)

struct version {
    struct silence_version silence_version;
    size_t node;
    bool ended; /* A user expired the silence with this version. */
    bool while_split;
};

struct world {
    struct gossip_sim *m;
    const struct runs *r;
    const struct split *s;
    struct healing *ret;
    struct {
        struct version *v;
        size_t n, cap;
    } written;
    struct view views[GOSSIP_SIM_NODES_MAX], scratch;
    struct {
        size_t node;
        int64_t at_ms;
    } restarts[RESTARTED];
    size_t restarts_n;
    uint64_t last_version; /* Counter that gives each version a unique comment. */
    uint64_t seed;
    unsigned failures; /* Number of failures found, used to limit the output. */
};

static unsigned side_of(size_t node)
{
    return node % 2;
}

/* ---- Writing silences ---- */

/* Returns whether the node must not receive writes because it will restart with no state or has
 * just done so. It might hold the only copy of a write, because all of its gossip may go to nodes
 * on the other side of the partition. */
static bool must_not_write(const struct world *w, size_t node)
{
    int64_t now = gossip_sim_now_ms(w->m);

    for (size_t i = 0; i < w->restarts_n; i++)
        if (w->restarts[i].node == node && now < w->restarts[i].at_ms + DOWN_MS + NO_WRITES_MS)
            return true;
    return false;
}

static size_t pick_node(struct world *w)
{
    size_t node;

    do {
        node = (size_t)rand_below(gossip_sim_rand(w->m), w->r->nodes);
    } while (must_not_write(w, node));
    return node;
}

static void record_version(struct world *w, size_t node, const char *id, bool ended,
                           bool while_split)
{
    struct version v = {.node = node, .ended = ended, .while_split = while_split};
    bool found = silences_find(w->m, node, id, &v.silence_version);

    assert(found);
    *VEC_PUSH(&w->written) = v;
}

/* Edits the silence `old` at the node, or creates a new silence if `old` is NULL. */
static void put(struct world *w, size_t node, const struct silence_version *old, bool while_split)
{
    int64_t for_ms = rand_between(gossip_sim_rand(w->m), MS_PER_MIN, 20 * MS_PER_MIN);
    char id[40] = "", comment[24];
    int status;

    (void)snprintf(comment, sizeof(comment), "version %lu", ++w->last_version);
    if (old != NULL)
        memcpy(id, old->id, sizeof(id));
    status = silences_put(w->m, node, id, comment, old != NULL ? old->starts_wall_ms : WALL_ABSENT,
                          for_ms);
    assert(status == 200);
    /* The edit expired the old silence and created a new one. */
    if (old != NULL && strcmp(id, old->id) != 0)
        record_version(w, node, old->id, true, while_split);
    record_version(w, node, id, false, while_split);
    w->ret->writes++;
    w->ret->edits += old != NULL;
}

static void change(struct world *w, bool while_split)
{
    size_t node = pick_node(w);
    uint64_t what = rand_below(gossip_sim_rand(w->m), 100);
    struct silence_version old;

    silences_read(w->m, node, &w->scratch);
    if (what < 30 || w->scratch.n == 0) {
        put(w, node, NULL, while_split);
        return;
    }
    old = w->scratch.v[rand_below(gossip_sim_rand(w->m), w->scratch.n)];
    if (what < 70) {
        put(w, node, &old, while_split);
    } else if (silences_end(w->m, node, old.id) == 200) {
        record_version(w, node, old.id, true, while_split);
        w->ret->writes++;
        w->ret->ends++;
    }
}

/* ---- Reading silences and checking that versions only advance ---- */

static bool same(const struct silence_version *a, const struct silence_version *b)
{
    return a->updated_wall_ms == b->updated_wall_ms && a->ends_wall_ms == b->ends_wall_ms &&
           strcmp(a->comment, b->comment) == 0;
}

static void check_node(struct world *w, size_t node)
{
    struct view *old = &w->views[node], fresh = {0};

    silences_read(w->m, node, &fresh);
    VEC_EACH (old, const struct silence_version, was) {
        const struct silence_version *is = view_find(&fresh, was->id);

        if (is == NULL || is->updated_wall_ms < was->updated_wall_ms)
            w->ret->went_back++;
        else if (was->expired && !is->expired && same(was, is))
            w->ret->resurrected++;
    }
    view_clear(old);
    *old = fresh;
}

static void check_all_nodes(struct world *w)
{
    for (size_t i = 0; i < w->r->nodes; i++)
        if (gossip_sim_is_up(w->m, i))
            check_node(w, i);
}

static uint64_t digest(const struct view *view)
{
    uint64_t sum = 0;

    VEC_EACH (view, const struct silence_version, s) {
        uint64_t h = hash_mix(xxh64(s->id, strlen(s->id), 0), (uint64_t)s->updated_wall_ms);

        h = hash_mix(h, (uint64_t)s->ends_wall_ms);
        sum = hash_mix(sum, hash_mix(h, xxh64(s->comment, strlen(s->comment), 0)));
    }
    return sum;
}

static bool all_equal(struct gossip_sim *m, void *arg)
{
    struct world *w = arg;

    (void)m;
    check_all_nodes(w);
    for (size_t i = 1; i < w->r->nodes; i++)
        if (digest(&w->views[i]) != digest(&w->views[0]))
            return false;
    return true;
}

/* ---- Checking the final state ---- */

/* Returns whether this is the latest version written. Two versions from the same millisecond both
 * count as the latest, because the API has no finer resolution. */
static bool is_latest(const struct world *w, const struct silence_version *silence_version)
{
    int64_t latest = 0;
    bool written = false;

    VEC_EACH (&w->written, const struct version, v) {
        if (strcmp(v->silence_version.id, silence_version->id) != 0)
            continue;
        latest = max_i64(latest, v->silence_version.updated_wall_ms);
        written |= same(&v->silence_version, silence_version);
    }
    return written && silence_version->updated_wall_ms == latest;
}

static bool ended(const struct world *w, const struct silence_version *silence_version)
{
    VEC_EACH (&w->written, const struct version, v) {
        if (strcmp(v->silence_version.id, silence_version->id) == 0 &&
            same(&v->silence_version, silence_version))
            return v->ended;
    }
    return false;
}

static bool changed_on(const struct world *w, const char *id, unsigned side)
{
    VEC_EACH (&w->written, const struct version, v) {
        if (v->while_split && side_of(v->node) == side && strcmp(v->silence_version.id, id) == 0)
            return true;
    }
    return false;
}

static void print_versions(struct world *w, size_t node, const struct silence_version *held)
{
    if (w->failures++ >= PRINTED_MAX)
        return;
    (void)fprintf(stderr, "seed %lu: %s holds %s \"%s\", updated %ld, ends %ld; written were:\n",
                  w->seed, gossip_sim_name(node), held->id, held->comment, held->updated_wall_ms,
                  held->ends_wall_ms);
    VEC_EACH (&w->written, const struct version, v) {
        if (strcmp(v->silence_version.id, held->id) == 0)
            (void)fprintf(stderr, "  to %s \"%s\", updated %ld, ends %ld%s%s\n",
                          gossip_sim_name(v->node), v->silence_version.comment,
                          v->silence_version.updated_wall_ms, v->silence_version.ends_wall_ms,
                          v->ended ? ", ended" : "", v->while_split ? ", while split" : "");
    }
}

static void check_final_state(struct world *w)
{
    VEC_EACH (&w->written, const struct version, v) {
        for (size_t i = 0; i < w->r->nodes; i++)
            w->ret->lost += view_find(&w->views[i], v->silence_version.id) == NULL;
    }
    for (size_t i = 0; i < w->r->nodes; i++) {
        VEC_EACH (&w->views[i], const struct silence_version, s) {
            bool old = !is_latest(w, s), again = ended(w, s) && !s->expired;

            w->ret->lost += old;
            w->ret->resurrected += again;
            if (old || again)
                print_versions(w, i, s);
        }
    }
    w->ret->silences += w->views[0].n;
    VEC_EACH (&w->views[0], const struct silence_version, s)
        w->ret->conflicts += changed_on(w, s->id, 0) && changed_on(w, s->id, 1);
}

/* ---- Running the experiment ---- */

static void plan_restarts(struct world *w)
{
    int64_t now = gossip_sim_now_ms(w->m), room = w->s->ms - DOWN_MS - NO_WRITES_MS;

    if (!w->s->restarts)
        return;
    assert(room > 0 && w->r->nodes >= (size_t)2 * RESTARTED);
    for (size_t i = 0; i < RESTARTED; i++) { /* Restart two nodes on each side. */
        w->restarts[i].node = w->r->nodes - 1 - i;
        w->restarts[i].at_ms = now + rand_between(gossip_sim_rand(w->m), 0, room);
    }
    w->restarts_n = RESTARTED;
}

static void restart(struct world *w)
{
    for (size_t i = 0; i < w->restarts_n; i++) {
        size_t node = w->restarts[i].node;
        int64_t since = gossip_sim_now_ms(w->m) - w->restarts[i].at_ms;

        if (since >= 0 && since < DOWN_MS && gossip_sim_is_up(w->m, node)) {
            gossip_sim_kill(w->m, node);
            w->views[node].n = 0; /* The node has lost all silences. */
        } else if (since >= DOWN_MS && !gossip_sim_is_up(w->m, node)) {
            gossip_sim_start(w->m, node);
        }
    }
}

static void run_partitioned(struct world *w)
{
    int64_t end = gossip_sim_now_ms(w->m) + w->s->ms, next_look = 0;

    plan_restarts(w);
    for (size_t i = 0; i < w->r->nodes; i++)
        gossip_sim_set_side(w->m, i, side_of(i));
    while (gossip_sim_now_ms(w->m) < end) {
        restart(w);
        change(w, true);
        if (gossip_sim_now_ms(w->m) >= next_look) {
            check_all_nodes(w);
            next_look = gossip_sim_now_ms(w->m) + 5 * MS_PER_S;
        }
        gossip_sim_run(w->m, rand_between(gossip_sim_rand(w->m), 500, 3 * MS_PER_S));
    }
}

static void reconnect(struct world *w)
{
    int64_t began = gossip_sim_now_ms(w->m);

    for (size_t i = 0; i < w->r->nodes; i++)
        gossip_sim_set_side(w->m, i, 0);
    if (gossip_sim_run_until(w->m, all_equal, w, 500, EQUAL_WITHIN_MS))
        samples_add(&w->ret->equal_ms, gossip_sim_now_ms(w->m) - began);
    else
        w->ret->unequal++;
    /* Wait until a silence that was expired by a node with a fast clock has also expired at the
     * nodes with slow clocks. */
    for (int64_t rest = MS_PER_MIN + 2 * w->s->clocks_ms; rest > 0; rest -= 30 * MS_PER_S) {
        gossip_sim_run(w->m, 30 * MS_PER_S);
        check_all_nodes(w);
    }
}

static void heal_once(const struct runs *r, uint64_t seed, const struct split *s,
                      struct healing *ret)
{
    struct world *w = xcalloc(1, sizeof(*w));

    w->m = gossip_sim_new(
        &(struct gossip_sim_options){.seed = seed, .nodes = r->nodes, .edges = true});
    w->r = r;
    w->seed = seed;
    w->s = s;
    w->ret = ret;
    for (size_t i = 0; i < r->nodes; i++)
        if (rand_chance(gossip_sim_rand(w->m), 2500))
            gossip_sim_set_clock(w->m, i,
                                 rand_between(gossip_sim_rand(w->m), -s->clocks_ms, s->clocks_ms));
    gossip_sim_warm_up(w->m);
    for (size_t i = 0; i < INITIAL_WRITES; i++)
        change(w, false);
    gossip_sim_run(w->m, 10 * MS_PER_S);
    run_partitioned(w);
    reconnect(w);
    check_final_state(w);
    gossip_sim_free(w->m);
    for (size_t i = 0; i < r->nodes; i++)
        view_clear(&w->views[i]);
    view_clear(&w->scratch);
    VEC_CLEAR(&w->written);
    free(w);
}

void heal(const struct runs *r, const struct split *s, struct healing *ret)
{
    for (uint64_t i = 0; i < r->seeds; i++) {
        heal_once(r, r->first + i, s, ret);
        runs_print_progress(r, "partition", i + 1);
    }
}

void healing_clear(struct healing *h)
{
    samples_clear(&h->equal_ms);
}
