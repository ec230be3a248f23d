/* Injects faults of random kind, location, time and duration. Each seed uses a random subset of the
 * fault kinds (swarm testing), so that some runs concentrate on a few of them. All faults end with
 * the fault phase of the run. */
#include "tests/sim/sim.h"

#include <stdio.h>

void fault_cut(struct sim *s, int a, int b, bool on)
{
    s->links[a][b].cut += on ? 1U : -1U;
    s->links[b][a].cut += on ? 1U : -1U;
}

static struct rand *fault_rand(struct sim *s)
{
    return &s->rand.nemesis;
}

static int random_edge(struct sim *s)
{
    return (int)rand_below(fault_rand(s), (uint64_t)s->sites_n * (uint64_t)s->edges_n);
}

static int random_global(struct sim *s)
{
    return sim_global(s, (int)rand_below(fault_rand(s), (uint64_t)s->globals_n));
}

/* Picks a global node as often as an edge. */
static int random_node(struct sim *s)
{
    return rand_chance(fault_rand(s), 5000) ? random_edge(s) : random_global(s);
}

int64_t fault_length(struct sim *s, int64_t low, int64_t high)
{
    int doublings = 0;
    int64_t v;

    while (low << (doublings + 1) <= high)
        doublings++;
    v = low << rand_below(fault_rand(s), (uint64_t)doublings + 1);
    return min_i64(high, v + (int64_t)rand_below(fault_rand(s), (uint64_t)v));
}

/* ---- Link faults ---- */

static void cut_site(struct sim *s, int site, bool on)
{
    for (int k = 0; k < s->edges_n; k++) {
        for (int g = 0; g < s->globals_n; g++)
            fault_cut(s, sim_site_edge(s, site, k), sim_global(s, g), on);
    }
}

static void isolate(struct sim *s, const struct sim_fault *f, bool on)
{
    for (int i = 0; i < s->sites_n * s->edges_n; i++)
        fault_cut(s, i, f->node, on);
    if (f->flag)
        s->nodes[f->node].isolated += on ? 1U : -1U;
}

static void congest(struct sim *s, const struct sim_fault *f, int64_t until)
{
    for (int i = 0; i < s->nodes_n; i++) {
        struct sim_link *to = &s->links[i][f->node], *from = &s->links[f->node][i];

        if (f->other >= 0 && i != f->other)
            continue;
        to->clog_until = until;
        to->clog_ms = f->amount;
        if (f->flag) {
            from->clog_until = until;
            from->clog_ms = f->amount;
        }
    }
}

static void set_loss(struct sim *s, const struct sim_fault *f, bool on)
{
    for (int i = 0; i < s->nodes_n; i++) {
        s->links[i][f->node].loss_per_10000 = on ? (unsigned)f->amount : 0;
        s->links[f->node][i].loss_per_10000 = on ? (unsigned)f->amount : 0;
    }
}

/* ---- Starting and ending a fault ---- */

static enum receiver_mode receiver_mode_for(enum mark_kind k)
{
    switch (k) {
    case MARK_FAULT_RECEIVER_5XX:
        return RECEIVER_5XX;
    case MARK_FAULT_RECEIVER_HANG:
        return RECEIVER_HANGS;
    case MARK_FAULT_RECEIVER_4XX:
        return RECEIVER_4XX;
    case MARK_FAULT_RECEIVER_MUTE:
        return RECEIVER_LOSES_RESPONSE;
    default:
        return RECEIVER_DOWN;
    }
}

static bool needs_node_up(enum mark_kind k)
{
    return k == MARK_FAULT_CRASH || k == MARK_FAULT_STOP || k == MARK_FAULT_PAUSE ||
           k == MARK_FAULT_REGRESS || k == MARK_FAULT_WIPE;
}

static void take_node_down(struct sim *s, struct sim_node *n, const struct sim_fault *f)
{
    if (f->kind == MARK_FAULT_STOP) {
        node_stop(s, n);
        return;
    }
    if (f->kind == MARK_FAULT_CRASH && f->flag) {
        /* Delay the crash until the next write or page, which is the worst moment. */
        n->crash_on = n->edge || f->amount > 0 ? 1 : 2;
        return;
    }
    node_crash(s, n);
    if (f->kind == MARK_FAULT_REGRESS) {
        history_store_lost(s, n, disk_regress(&n->disk, (size_t)f->amount));
        n->regressed = true;
        if (f->flag) /* Replay an old batch after the node has restarted its row numbering. */
            net_repeat_batch(s, n, rand_between(fault_rand(s), 20 * MS_PER_S, 300 * MS_PER_S));
    }
    if (f->kind == MARK_FAULT_WIPE) {
        disk_wipe(&n->disk);
        history_store_lost(s, n, 0);
        n->wiped = true;
    }
}

static bool apply_fault(struct sim *s, const struct sim_fault *f, int64_t until)
{
    struct sim_node *n = &s->nodes[f->node];

    if (needs_node_up(f->kind) && (n->engine == NULL || n->stopping || n->paused_until > s->now))
        return false;
    switch (f->kind) {
    case MARK_FAULT_CRASH:
    case MARK_FAULT_STOP:
    case MARK_FAULT_REGRESS:
    case MARK_FAULT_WIPE:
        take_node_down(s, n, f);
        return true;
    case MARK_FAULT_PAUSE:
        n->paused_until = until;
        return true;
    case MARK_FAULT_CUT:
        fault_cut(s, f->node, f->other, true);
        return true;
    case MARK_FAULT_ONE_WAY:
        s->links[f->node][f->other].cut++;
        return true;
    case MARK_FAULT_CUT_SITE:
    case MARK_FAULT_OUTAGE:
        cut_site(s, f->other, true);
        return true;
    case MARK_FAULT_ISOLATE:
        isolate(s, f, true);
        return true;
    case MARK_FAULT_EDGES_CUT:
    case MARK_FAULT_GLOBALS_CUT:
        fault_cut(s, f->node, f->other, true);
        return true;
    case MARK_FAULT_EDGES_ONE_WAY:
    case MARK_FAULT_GLOBALS_ONE_WAY:
        s->links[f->node][f->other].cut++;
        return true;
    case MARK_FAULT_CLOG:
    case MARK_FAULT_EDGES_CLOG:
    case MARK_FAULT_GLOBALS_CLOG:
        congest(s, f, until);
        return true;
    case MARK_FAULT_LOSS:
        set_loss(s, f, true);
        return true;
    case MARK_FAULT_DISK_FULL:
    case MARK_FAULT_DISK_ERROR:
        if (n->disk.state != STORE_OK)
            return false;
        node_disk_state(s, n, f->kind == MARK_FAULT_DISK_FULL ? STORE_FULL : STORE_UNKNOWN);
        return true;
    case MARK_FAULT_DISK_SLOW:
        n->disk_max_ms = f->amount;
        return true;
    case MARK_FAULT_WALL:
        n->wall_offset_ms += f->amount;
        return true;
    default:
        if (s->receivers[f->other].mode != RECEIVER_HEALTHY)
            return false;
        s->receivers[f->other].mode = receiver_mode_for(f->kind);
        return true;
    }
}

static void revert_fault(struct sim *s, const struct sim_fault *f)
{
    struct sim_node *n = &s->nodes[f->node];

    switch (f->kind) {
    case MARK_FAULT_CRASH:
    case MARK_FAULT_STOP:
    case MARK_FAULT_REGRESS:
    case MARK_FAULT_WIPE:
        n->crash_on = 0;
        if (n->engine == NULL)
            node_start(s, n);
        break;
    case MARK_FAULT_CUT:
    case MARK_FAULT_EDGES_CUT:
    case MARK_FAULT_GLOBALS_CUT:
        fault_cut(s, f->node, f->other, false);
        break;
    case MARK_FAULT_ONE_WAY:
    case MARK_FAULT_EDGES_ONE_WAY:
    case MARK_FAULT_GLOBALS_ONE_WAY:
        s->links[f->node][f->other].cut--;
        break;
    case MARK_FAULT_CUT_SITE:
    case MARK_FAULT_OUTAGE:
        cut_site(s, f->other, false);
        break;
    case MARK_FAULT_ISOLATE:
        isolate(s, f, false);
        break;
    case MARK_FAULT_LOSS:
        set_loss(s, f, false);
        break;
    case MARK_FAULT_DISK_FULL:
    case MARK_FAULT_DISK_ERROR:
        node_disk_state(s, n, STORE_OK);
        break;
    case MARK_FAULT_DISK_SLOW:
        n->disk_max_ms = n->disk_min_ms + 10;
        break;
    case MARK_FAULT_WALL:
        n->wall_offset_ms -= f->amount;
        break;
    case MARK_FAULT_PAUSE:
    case MARK_FAULT_CLOG:
    case MARK_FAULT_EDGES_CLOG:
    case MARK_FAULT_GLOBALS_CLOG:
        break; /* These faults expire automatically. */
    default:
        s->receivers[f->other].mode = RECEIVER_HEALTHY;
        break;
    }
}

/* ---- Choosing faults ---- */

/* Picks two different edges of one site, in random order. */
static void choose_edges(struct sim *s, struct sim_fault *f)
{
    int k = (int)rand_between(fault_rand(s), 1, s->edges_n - 1), first;

    f->node = random_edge(s);
    first = f->node - f->node % s->edges_n;
    f->other = first + (f->node - first + k) % s->edges_n;
}

static void choose_globals(struct sim *s, struct sim_fault *f)
{
    int a = (int)rand_below(fault_rand(s), (uint64_t)s->globals_n);
    int k = (int)rand_between(fault_rand(s), 1, s->globals_n - 1);

    f->node = sim_global(s, a);
    f->other = sim_global(s, (a + k) % s->globals_n);
}

static int64_t choose_fault(struct sim *s, enum mark_kind kind, struct sim_fault *ret)
{
    struct rand *r = fault_rand(s);
    int64_t ms = fault_length(s, 4 * MS_PER_S, 200 * MS_PER_S);

    *ret = (struct sim_fault){.kind = kind, .node = random_node(s), .other = -1};
    ret->flag = rand_chance(r, 5000);
    switch (kind) {
    case MARK_FAULT_CRASH:
        ret->amount = (int64_t)rand_below(r, 2);
        ms += ret->flag ? 20 * MS_PER_S : 0;
        break;
    case MARK_FAULT_STOP:
        ms += 20 * MS_PER_S;
        break;
    case MARK_FAULT_CUT:
    case MARK_FAULT_ONE_WAY:
        ret->node = random_edge(s);
        ret->other = random_global(s);
        if (kind == MARK_FAULT_ONE_WAY && ret->flag) {
            int swap = ret->node;

            ret->node = ret->other;
            ret->other = swap;
        }
        break;
    case MARK_FAULT_CUT_SITE:
        ret->other = (int)rand_below(r, (uint64_t)s->sites_n);
        break;
    /* The outage is long enough for acknowledged alerts to resolve and fire again. */
    case MARK_FAULT_OUTAGE:
        ret->other = (int)rand_below(r, (uint64_t)s->sites_n);
        ms = rand_between(r, 8 * MS_PER_MIN, 30 * MS_PER_MIN);
        break;
    case MARK_FAULT_ISOLATE:
        ret->node = random_global(s);
        break;
    case MARK_FAULT_CLOG:
        ret->node = random_global(s);
        ret->other = rand_chance(r, 5000) ? random_edge(s) : -1;
        ret->amount = fault_length(s, 4 * MS_PER_S, 60 * MS_PER_S);
        break;
    case MARK_FAULT_EDGES_CUT:
    case MARK_FAULT_EDGES_ONE_WAY:
        choose_edges(s, ret);
        break;
    case MARK_FAULT_GLOBALS_CUT:
    case MARK_FAULT_GLOBALS_ONE_WAY:
        choose_globals(s, ret);
        break;
    case MARK_FAULT_GLOBALS_CLOG:
        choose_globals(s, ret);
        ret->amount = fault_length(s, 500, 20 * MS_PER_S);
        break;
    case MARK_FAULT_EDGES_CLOG:
        choose_edges(s, ret);
        ret->amount = fault_length(s, 500, 20 * MS_PER_S);
        break;
    case MARK_FAULT_LOSS:
        ret->amount = rand_between(r, 500, 5000);
        break;
    case MARK_FAULT_DISK_SLOW:
        ret->amount = fault_length(s, 300, 9000);
        break;
    case MARK_FAULT_WALL:
        ret->amount = fault_length(s, MS_PER_S, 24 * MS_PER_H) * (ret->flag ? 1 : -1);
        break;
    case MARK_FAULT_REGRESS:
        ret->amount = fault_length(s, 1, 60);
        break;
    default:
        if (kind >= MARK_FAULT_RECEIVER_5XX && kind <= MARK_FAULT_RECEIVER_DOWN)
            ret->other = (int)rand_below(r, (uint64_t)s->receivers_n);
        break;
    }
    return ms;
}

static void on_end(struct sim *s, struct sim_event *e)
{
    const struct sim_fault *f = (const struct sim_fault *)(const void *)e->text;

    sim_trace(s, "fault ends: %s", mark_names[f->kind]);
    s->faults_active--;
    revert_fault(s, f);
}

bool fault_begin(struct sim *s, const struct sim_fault *f, int64_t until)
{
    struct sim_fault *copy;

    if (!apply_fault(s, f, until))
        return false;
    sim_trace(s, "fault begins: %s node=%s other=%d amount=%ld until %.3f", mark_names[f->kind],
              s->nodes[f->node].id, f->other, f->amount, (double)until / 1000);
    history_mark(s, f->kind);
    s->faults_active++;
    *VEC_PUSH(&s->h.faults) = (struct h_fault){
        .from = s->now, .to = until, .kind = f->kind, .node = f->node, .other = f->other};
    copy = xmalloc(sizeof(*copy));
    *copy = *f;
    sim_schedule(s, until, on_end)->text = (char *)copy;
    return true;
}

/* Records a clock fault for each edge if the wrong clock of global node `n` agrees with that of
 * another one. An edge adopts the time of the majority, and compares the clocks once a minute. */
static void record_outvoted_clocks(struct sim *s, const struct sim_node *n, int64_t until)
{
    int edges_n = s->sites_n * s->edges_n, agreeing = 0;

    for (int i = edges_n; i < s->nodes_n; i++)
        agreeing += llabs(s->nodes[i].wall_offset_ms - n->wall_offset_ms) < MS_PER_MIN;
    if (n->edge || agreeing < 2 || llabs(n->wall_offset_ms) < MS_PER_MIN)
        return;
    for (int i = 0; i < edges_n; i++)
        *VEC_PUSH(&s->h.faults) = (struct h_fault){.from = s->now,
                                                   .to = until + 2 * MS_PER_MIN,
                                                   .kind = MARK_FAULT_WALL,
                                                   .node = i,
                                                   .other = n->index};
}

/* e->a is the kind of fault, and e->b is the time by which it must end. */
static void on_begin(struct sim *s, struct sim_event *e)
{
    for (int tries = 0; tries <= 20; tries++) {
        struct sim_fault f;
        int64_t until = s->now + choose_fault(s, (enum mark_kind)e->a, &f);

        until = min_i64(until, (int64_t)e->b);
        if (!fault_begin(s, &f, until))
            continue;
        if (f.kind == MARK_FAULT_WALL)
            record_outvoted_clocks(s, &s->nodes[f.node], until);
        return;
    }
}

static void on_heal(struct sim *s, struct sim_event *e)
{
    (void)e;
    faults_heal(s);
}

/* Schedules faults on the links within a cluster. They are added on top of the other faults,
 * because they affect only the cluster. */
static void schedule_cluster_faults(struct sim *s, enum mark_kind first, int64_t from, int64_t to)
{
    struct rand *r = &s->rand.cluster;

    for (int64_t n = rand_chance(r, 2000) ? 0 : rand_between(r, 3, 12); n > 0; n--) {
        struct sim_event *e = sim_schedule(s, rand_between(r, from, to - 30 * MS_PER_S), on_begin);

        e->a = first + rand_below(r, 3);
        e->b = (uint64_t)to;
    }
}

void faults_start(struct sim *s, int64_t from, int64_t to)
{
    struct rand *r = fault_rand(s);
    enum mark_kind kinds[MARK_FAULT_WIPE + 1];
    size_t kinds_n = 0;
    int64_t n = rand_between(r, 26, 46);

    while (kinds_n < 5) {
        kinds_n = 0;
        for (int k = MARK_FAULT_CRASH; k <= MARK_FAULT_RECEIVER_DOWN; k++) {
            if (rand_chance(r, 6500))
                kinds[kinds_n++] = (enum mark_kind)k;
        }
    }
    for (int64_t i = 0; i < n; i++) {
        struct sim_event *e = sim_schedule(s, rand_between(r, from, to - 30 * MS_PER_S), on_begin);

        e->a = kinds[rand_below(r, kinds_n)];
        e->b = (uint64_t)to;
    }
    /* Database losses are rare. A seed has at most one rollback and one wipe. */
    for (int k = MARK_FAULT_REGRESS; k <= MARK_FAULT_WIPE; k++) {
        struct sim_event *e;

        if (!rand_chance(r, 3500))
            continue;
        e = sim_schedule(s, rand_between(r, from, to - 30 * MS_PER_S), on_begin);
        e->a = (uint64_t)k;
        e->b = (uint64_t)to;
    }
    if (s->o.seed % 8 == 5) {
        struct sim_event *e =
            sim_schedule(s, rand_between(r, from, to - 30 * MS_PER_MIN), on_begin);

        e->a = MARK_FAULT_OUTAGE;
        e->b = (uint64_t)to;
    }
    if (cluster_is_on(s))
        schedule_cluster_faults(s, MARK_FAULT_EDGES_CUT, from, to);
    if (cluster_of_globals(s))
        schedule_cluster_faults(s, MARK_FAULT_GLOBALS_CUT, from, to);
    sim_schedule(s, to, on_heal);
}

void faults_heal(struct sim *s)
{
    s->healed = true;
    s->loss_per_10000 = s->dup_per_10000 = 0;
    s->h.heal_at = s->now;
    sim_trace(s, "healed");
}
