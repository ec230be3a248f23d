/* Runs one seed of --escalation, with a random topology, alerts, faults and reloads. */
#include "tests/sim/escalation/checks.h"

const char *const esc_alert_names[ESC_ALERTS_PER_SITE] = {"DiskFull", "ApiErrors", "QueueStuck"};

struct escalation *escalation_new(uint64_t seed)
{
    struct escalation *x = xcalloc(1, sizeof(*x));

    esc_plan_draw(&x->plan, seed);
    return x;
}

void escalation_free(struct escalation *x)
{
    if (x == NULL)
        return;
    VEC_CLEAR(&x->pages);
    VEC_CLEAR(&x->actions);
    VEC_CLEAR(&x->topologies);
    VEC_CLEAR(&x->views);
    free(x);
}

/* ---- Nodes ---- */

unsigned esc_globals(const struct sim *s)
{
    return (BIT(s->globals_n) - 1) << sim_global(s, 0);
}

unsigned esc_edges(const struct sim *s, int site)
{
    return (BIT(s->edges_n) - 1) << sim_site_edge(s, site, 0);
}

int esc_pick_node(struct sim *s, unsigned nodes)
{
    int running[SIM_NODES_MAX];
    size_t n = 0;

    for (int i = 0; i < s->nodes_n; i++) {
        if ((nodes & BIT(i)) != 0 && s->nodes[i].engine != NULL)
            running[n++] = i;
    }
    return n > 0 ? running[rand_below(&s->rand.human, n)] : -1;
}

static bool are_linked(const struct sim *s, const struct sim_node *a, const struct sim_node *b)
{
    if (a->engine == NULL || b->engine == NULL || s->links[a->index][b->index].cut > 0)
        return false;
    if (a->edge != b->edge)
        return true;
    return a->edge ? strcmp(a->site, b->site) == 0 : cluster_of_globals(s);
}

static void record_topology(struct sim *s, unsigned changed)
{
    struct esc_topology t = {.from = s->now, .changed = changed};

    for (int i = 0; i < s->nodes_n; i++) {
        if (s->nodes[i].engine != NULL)
            t.up |= BIT(i);
        for (int k = 0; k < s->nodes_n; k++) {
            if (k != i && are_linked(s, &s->nodes[i], &s->nodes[k]))
                t.links[i] |= BIT(k);
        }
    }
    *VEC_PUSH(&s->escalation->topologies) = t;
}

/* ---- Faults ---- */

/* A fault. It partitions `nodes` from `others`, or powers off `nodes` if `others` is 0. */
struct fault {
    enum mark_kind kind;
    unsigned nodes, others;
};

static void set_power(struct sim *s, int node, bool off)
{
    unsigned *outages = &s->escalation->outages[node];

    if (off && (*outages)++ == 0)
        node_crash(s, &s->nodes[node]);
    if (!off && --*outages == 0)
        node_start(s, &s->nodes[node]);
}

static void on_fault(struct sim *s, struct sim_event *e)
{
    const struct fault *f = (const struct fault *)(const void *)e->text;
    bool begins = e->a != 0;

    sim_trace(s, "fault %s: %s, nodes %#x and %#x", begins ? "begins" : "ends", mark_names[f->kind],
              f->nodes, f->others);
    if (begins)
        history_mark(s, f->kind);
    for (int i = 0; i < s->nodes_n; i++) {
        if ((f->nodes & BIT(i)) == 0)
            continue;
        if (f->others == 0)
            set_power(s, i, begins);
        for (int k = 0; k < s->nodes_n; k++) {
            if ((f->others & BIT(k)) != 0)
                fault_cut(s, i, k, begins);
        }
    }
    record_topology(s, f->nodes);
}

static void plan_change(struct sim *s, int64_t at, struct fault f, bool begins)
{
    struct fault *copy = xmalloc(sizeof(*copy));
    struct sim_event *e = sim_schedule(s, at, on_fault);

    *copy = f;
    e->text = (char *)copy;
    e->a = begins;
}

static struct fault draw_fault(struct sim *s)
{
    struct rand *r = &s->rand.nemesis;
    int site = (int)rand_below(r, (uint64_t)s->sites_n);
    unsigned edges = esc_edges(s, site), globals = esc_globals(s);
    unsigned edge = BIT(sim_site_edge(s, site, (int)rand_below(r, (uint64_t)s->edges_n)));
    unsigned global = BIT(sim_global(s, (int)rand_below(r, (uint64_t)s->globals_n)));
    const struct fault faults[] = {
        {MARK_ESC_PARTITION, edges, globals},
        {MARK_ESC_PARTITION, edges, globals},
        {MARK_ESC_PARTITION, edges, globals},
        {MARK_ESC_POWER_OFF, edges},
        {MARK_ESC_POWER_OFF, edges},
        {MARK_ESC_SITE_DIES, edges},
        {MARK_ESC_EDGE_CRASH, edge},
        {MARK_ESC_GLOBAL_CRASH, global},
        {MARK_ESC_GLOBAL_CRASH, global},
        {MARK_ESC_UPLINK_CUT, edges, global},
        {MARK_ESC_GLOBALS_CUT, global, globals & ~global},
    };

    return faults[rand_below(r, ARRAY_SIZE(faults) - (s->globals_n == 1))];
}

static void plan_faults(struct sim *s)
{
    struct rand *r = &s->rand.nemesis;

    for (int64_t n = rand_between(r, 0, 4); n > 0; n--) {
        struct fault f = draw_fault(s);
        int64_t from = rand_between(r, ESC_WARM_UP_MS, ESC_FAULTS_END_MS - MS_PER_MIN);
        int64_t ms = rand_chance(r, 5000) ? fault_length(s, 4 * MS_PER_S, 4 * MS_PER_MIN)
                                          : rand_between(r, 4 * MS_PER_MIN, 20 * MS_PER_MIN);

        plan_change(s, from, f, true);
        if (f.kind != MARK_ESC_SITE_DIES)
            plan_change(s, min_i64(from + ms, ESC_FAULTS_END_MS), f, false);
    }
}

/* ---- Reloads ---- */

static void on_reload(struct sim *s, struct sim_event *e)
{
    int node = esc_pick_node(s, ~0U);

    (void)e;
    if (node < 0)
        return;
    sim_trace(s, "%-8s reloads unchanged files", s->nodes[node].id);
    history_mark(s, MARK_ESC_RELOAD);
    node_configure(s, &s->nodes[node]);
}

static void on_new_version(struct sim *s, struct sim_event *e)
{
    (void)e;
    history_mark(s, MARK_ESC_NEW_VERSION);
    config_make(s);
    for (int i = sim_global(s, 0); i < s->nodes_n; i++) {
        if (s->nodes[i].engine != NULL)
            node_configure(s, &s->nodes[i]);
    }
}

static void plan_reloads(struct sim *s)
{
    for (int64_t n = rand_between(&s->rand.work, 0, 2); n > 0; n--)
        sim_schedule(s, rand_between(&s->rand.work, ESC_WARM_UP_MS, ESC_END_MS), on_reload);
    sim_schedule(s, s->escalation->plan.changed_at, on_new_version);
}

/* ---- Alerts ---- */

static void on_fire(struct sim *s, struct sim_event *e)
{
    struct rand *r = &s->rand.work;

    work_fire(s, &s->alerts.v[e->a],
              rand_chance(r, 3000) ? rand_between(r, MS_PER_MIN, 25 * MS_PER_MIN) : 0);
}

static void on_resend(struct sim *s, struct sim_event *e)
{
    work_post(s, (int)e->a);
    sim_schedule(s, s->now + ESC_RESEND_MS, on_resend)->a = e->a;
}

/* Schedules the alerts. Each alert fires once and is a separate incident. */
static void plan_alerts(struct sim *s)
{
    struct rand *r = &s->rand.work;

    for (int site = 0; site < s->sites_n; site++) {
        for (int i = 0; i < ESC_ALERTS_PER_SITE; i++) {
            int64_t at = ESC_WARM_UP_MS + rand_between(r, 0, (2 + 9 * i) * MS_PER_MIN);

            if (s->o.inhibition && s->o.seed % 5 == 0) /* Sources and targets arrive together. */
                at = 2 * ESC_WARM_UP_MS;
            sim_schedule(s, at, on_fire)->a = s->alerts.n;
            (void)work_alert(s, site, esc_alert_names[i], s->site_names[site], "platform",
                             "critical");
        }
        sim_schedule(s, rand_between(r, 0, ESC_RESEND_MS), on_resend)->a = (uint64_t)site;
    }
}

/* ---- Running a seed ---- */

static struct sim_options draw_topology(struct sim_options o)
{
    static const int globals[] = {1, 1, 1, 2, 2, 2, 2, 3};
    struct rand r;

    rand_seed(&r, hash_mix(o.seed, 101));
    o.sites = rand_chance(&r, 2000) || o.inhibition ? 2 : 1;
    o.edges = rand_chance(&r, 4000) ? 2 : 1;
    o.globals = globals[rand_below(&r, ARRAY_SIZE(globals))];
    return o;
}

struct sim *escalation_run(const struct sim_options *o)
{
    struct sim_options own = draw_topology(*o);
    struct sim *s = sim_new(&own);

    s->loss_per_10000 = s->dup_per_10000 = 0;
    sim_trace(s, "global.yml, with a standby delay of %ld s:\n%s",
              s->escalation->plan.standby_delay_ms / MS_PER_S, s->global_yml);
    record_topology(s, ~0U);
    plan_alerts(s);
    plan_reloads(s);
    esc_users_start(s);
    if (o->inhibition)
        esc_inhibition_start(s);
    if (o->faults)
        plan_faults(s);
    sim_run_until(s, ESC_END_MS);
    s->h.end_at = s->now;
    if (!s->stuck)
        esc_check(s);
    return s;
}
