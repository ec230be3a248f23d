/* Runs a timeline on the real engines. This file injects its faults and applies its reloads. */
#include "tests/sim/combined/combined.h"

#include <assert.h>

/* Faults begin on the second, and everything else follows after this time. */
#define AFTER_FAULTS_MS 10
#define CONGESTION_MAX_MS (20 * MS_PER_S)
/* The uptime at which a node starts after a reboot. */
#define BOOT_MS (5 * MS_PER_S)

unsigned running(const struct sim *s, unsigned nodes)
{
    EACH_IN (nodes &world_of(s)->record.org.nodes, node) {
        const struct sim_node *n = &s->nodes[world_of(s)->index[node]];

        if (n->engine == NULL || n->stopping || n->paused_until > s->now)
            nodes &= ~ONE(node);
    }
    return nodes & world_of(s)->record.org.nodes;
}

int pick_node(const struct sim *s, unsigned preferred, unsigned fallback)
{
    unsigned nodes = running(s, preferred) != 0 ? running(s, preferred) : running(s, fallback);

    return nodes != 0 ? __builtin_ctz(nodes) : -1;
}

size_t record_event(struct sim *s, struct event e)
{
    struct record *r = &world_of(s)->record;

    e.t = second_of(s);
    *VEC_PUSH(&r->events) = e;
    return r->events.n - 1;
}

static void on_configure(struct sim *s, struct sim_event *e)
{
    node_configure(s, &s->nodes[e->node]);
}

/* A node that is down reads the new file when it starts. */
static void reload(struct sim *s, const struct event *e)
{
    struct world *w = world_of(s);
    int colleague = e->user < RITA && (e->user - ANN) % 3 == 1 ? e->user - 1 : e->user + 1;

    if (e->verb == REMOVE_USER && e->user < RITA && HAS(w->removed, colleague))
        return; /* A rotation needs one user. */
    if (e->verb == SET_PRIMARY)
        w->primary[e->team] = e->user;
    w->removed |= e->verb == REMOVE_USER ? ONE(e->user) : 0;
    w->has_low_noise |= e->verb == LOWER_URGENCY;
    w->has_moved_web |= e->verb == MOVE_WEB;
    if (e->verb != RELOAD)
        (void)record_event(s, *e);
    config_make(s);
    EACH_IN (w->record.org.nodes, node)
        sim_schedule_for(s, s->now, on_configure, &s->nodes[w->index[node]]);
}

static void set_links(struct sim *s, const struct event *e, bool on)
{
    const struct world *w = world_of(s);

    EACH_IN (e->nodes, a) {
        EACH_IN (e->others & ~ONE(a), b) {
            struct sim_link *there = &s->links[w->index[a]][w->index[b]],
                            *back = &s->links[w->index[b]][w->index[a]];

            if (e->verb == CUT) {
                fault_cut(s, w->index[a], w->index[b], on);
            } else if (on) {
                there->clog_until = back->clog_until =
                    max_i64(there->clog_until, s->now + e->span * MS_PER_S);
                there->clog_ms = back->clog_ms = min_i64(CONGESTION_MAX_MS, e->span * MS_PER_S);
            }
        }
    }
}

static void on_repair(struct sim *s, struct sim_event *at)
{
    const struct event *e = &world_of(s)->record.events.v[at->a];

    if (e->verb == CUT)
        set_links(s, e, false);
    EACH_IN (e->verb == KILL || e->verb == STOP || e->verb == WIPE ? e->nodes : 0, node) {
        struct sim_node *n = &s->nodes[world_of(s)->index[node]];

        node_crash(s, n); /* The node may not have finished its shutdown. */
        if (e->reboot)
            n->mono_offset_ms = BOOT_MS - s->now;
        node_start(s, n);
    }
}

static void fail_node(struct sim *s, const struct event *e, struct sim_node *n)
{
    if (e->verb == STOP)
        node_stop(s, n);
    else if (e->verb == FREEZE)
        n->paused_until = s->now + e->span * MS_PER_S;
    else
        node_crash(s, n);
    if (e->verb == WIPE) {
        disk_wipe(&n->disk);
        n->wiped = true;
    }
}

static void inject(struct sim *s, struct event e)
{
    struct world *w = world_of(s);
    int *until = e.verb == PROVIDER_DOWN   ? &w->down_until
                 : e.verb == PROVIDER_SLOW ? &w->slow_until
                 : e.verb == PROVIDER_MUTE ? &w->mute_until
                                           : &w->unreachable_until[e.user];

    e.nodes = e.verb <= WIPE ? running(s, e.nodes) : e.nodes & w->record.org.nodes;
    e.others &= w->record.org.nodes;
    if (e.verb >= PROVIDER_DOWN) {
        *until = (int)max_i64(*until, e.t + e.span);
    } else if (e.nodes == 0 ||
               (e.verb >= CUT && (e.others == 0 || __builtin_popcount(e.nodes | e.others) == 1))) {
        return;
    } else if (e.verb >= CUT) {
        set_links(s, &e, true);
    } else {
        EACH_IN (e.nodes, node)
            fail_node(s, &e, &s->nodes[w->index[node]]);
    }
    sim_schedule(s, s->now + e.span * MS_PER_S, on_repair)->a = record_event(s, e);
}

static void declare(struct sim *s, const struct event *e)
{
    world_of(s)->incidents[e->incident].declared = *e;
    (void)record_event(s, *e);
}

static void on_event(struct sim *s, struct sim_event *at)
{
    const struct event *e = at->arg;

    if (world_of(s)->shows_messages)
        event_print(e);
    if (e->verb == DECLARE)
        declare(s, e);
    else if (e->verb <= RESTART_REPLICA)
        client_post(s, e);
    else if (e->verb <= OVERRIDE)
        client_act(s, e);
    else if (e->verb <= RELOAD)
        reload(s, e);
    else
        inject(s, *e);
}

static int64_t wall_offset_ms(const struct sim *s, const struct sim_node *n)
{
    const struct organization *org = &world_of(s)->record.org;

    EACH_IN (org->ahead | org->behind, node) {
        if (strcmp(node_names[node], n->id) == 0)
            return (HAS(org->ahead, node) ? 1 : -1) * (org->skew * MS_PER_S + org->skew_ms);
    }
    return 0;
}

struct record timeline_play(const struct record *timeline, enum detail detail)
{
    static const struct sim_setup setup = {.group_interval = "10s",
                                           .add_global_yml = files_add_global,
                                           .add_standby_yml = files_add_federation,
                                           .add_alertmanager_yml = files_add_alertmanager,
                                           .add_routes_yml = files_add_routes,
                                           .wall_offset_ms = wall_offset_ms,
                                           .observe = rosters_observe,
                                           .receive = provider_receive};
    unsigned nodes = timeline->org.nodes;
    struct world w = {.record = {.org = timeline->org, .end = timeline->end},
                      .shows_messages = detail != SHOW_NOTHING};
    struct sim *s = sim_new(&(struct sim_options){.seed = 1,
                                                  .trace = detail == SHOW_LOGS,
                                                  .exact = true,
                                                  .setup = &setup,
                                                  .state = &w,
                                                  .sites = nodes & OF_SITE(1) ? 2 : 1,
                                                  .edges = __builtin_popcount(nodes & OF_SITE(0)),
                                                  .globals = __builtin_popcount(nodes & GLOBALS)});

    EACH_IN (nodes, node) {
        w.index[node] = sim_node_by_name(s, node_names[node]);
        assert(w.index[node] >= 0);
    }
    VEC_EACH (&timeline->events, struct event, e)
        sim_schedule(s, e->t * MS_PER_S + (e->verb >= KILL ? 0 : AFTER_FAULTS_MS), on_event)->arg =
            e;
    sim_run_until(s, timeline->end * MS_PER_S);
    assert(!s->stuck);
    sim_free(s);
    VEC_EACH (&w.answer_urls, char *, url)
        free(*url);
    VEC_CLEAR(&w.answer_urls);
    return w.record;
}

void timeline_judge(const struct record *timeline, enum detail detail, struct verdict *ret)
{
    struct record record = timeline_play(timeline, detail);

    memset(ret, 0, sizeof(*ret));
    named_judge(&record, ret);
    safety_net_judge(&record, ret);
    if (record.org.rosters)
        rosters_judge(&record, ret);
    if (!timeline->skips_oracle)
        oracle_judge(&record, ret);
    missed_pages_mark(&record, ret);
    timeline_release(&record);
}
