/* Implements --cuts, in which sites are partitioned from the whole global tier for seconds to
 * hours, so that their edges go on standby (docs/concepts/failover.md).
 *
 * The simulations are small, so that a thousand seeds are cheap. Each alert is a separate incident,
 * and it stays resolved long enough for its next episode to open a new incident. Around the
 * partitions, nodes crash and clocks are skewed. Users usually acknowledge at the tier that paged
 * them, and sometimes at the other tier. */
#include "tests/sim/checks/check.h"

#include <stdio.h>

#define WARM_UP_MS (2 * MS_PER_MIN)
#define SPAN_MS (45 * MS_PER_MIN) /* Length of the fault phase in most seeds. */
#define LONG_SPAN_MS (200 * MS_PER_MIN)
#define SEEDS_WITH_LONG_CUTS 8 /* One seed in this many has a long fault phase. */
#define RECOVERY_MS (12 * MS_PER_MIN)
/* Minimum time between two episodes of an alert. It allows for STANDBY_REOPEN_MS, reopen_window and
 * the delivery of the resolve. */
#define PAUSE_MIN_MS (7 * MS_PER_MIN)
#define ALERTS_PER_SITE 4
#define TRIES_MAX 5

/* ---- Alerts ---- */

static void on_fire(struct sim *s, struct sim_event *e);

static void on_resolve(struct sim *s, struct sim_event *e)
{
    work_resolve(s, &s->alerts.v[e->a]);
    sim_schedule(s, s->now + rand_between(&s->rand.work, PAUSE_MIN_MS, 2 * PAUSE_MIN_MS), on_fire)
        ->a = e->a;
}

static void on_fire(struct sim *s, struct sim_event *e)
{
    int64_t ms = fault_length(s, 30 * MS_PER_S, 2 * MS_PER_H);

    if (s->work_stopped)
        return;
    work_fire(s, &s->alerts.v[e->a], 0);
    sim_schedule(s, s->now + ms, on_resolve)->a = e->a;
}

static void on_minute(struct sim *s, struct sim_event *e)
{
    work_post(s, (int)e->a);
    sim_schedule(s, s->now + MS_PER_MIN, on_minute)->a = e->a;
}

static void plan_alerts(struct sim *s)
{
    static const char *const names[ALERTS_PER_SITE] = {"DiskFull", "ApiErrors", "FanStopped",
                                                       "QueueStuck"};

    for (int site = 0; site < s->sites_n; site++) {
        for (int i = 0; i < ALERTS_PER_SITE; i++) {
            sim_schedule(s, rand_between(&s->rand.work, WARM_UP_MS / 2, 15 * MS_PER_MIN), on_fire)
                ->a = s->alerts.n;
            (void)work_alert(s, site, names[i], s->site_names[site], i < 2 ? "platform" : "other",
                             "critical");
        }
        sim_schedule(s, rand_between(&s->rand.work, 0, MS_PER_MIN), on_minute)->a = (uint64_t)site;
    }
}

/* ---- Faults ---- */

/* e->b is when the fault ends. */
static void on_fault(struct sim *s, struct sim_event *e)
{
    (void)fault_begin(s, (const struct sim_fault *)(const void *)e->text, (int64_t)e->b);
}

static void plan_fault(struct sim *s, int64_t from, int64_t to, const struct sim_fault *f)
{
    struct sim_fault *copy;
    struct sim_event *e;

    if (from >= s->h.heal_at)
        return;
    copy = xmalloc(sizeof(*copy));
    *copy = *f;
    e = sim_schedule(s, from, on_fault);
    e->text = (char *)copy;
    e->b = (uint64_t)min_i64(to, s->h.heal_at);
}

static void plan_kill(struct sim *s, int node, int64_t from, int64_t to)
{
    struct rand *r = &s->rand.nemesis;
    int64_t at = rand_between(r, from, to);

    plan_fault(
        s, at, at + fault_length(s, MS_PER_S, 3 * MS_PER_MIN),
        &(struct sim_fault){.kind = MARK_FAULT_CRASH,
                            .node = node,
                            .other = -1,
                            .flag = rand_chance(r, 3000)}); /* Crash at the next write or page. */
}

/* Schedules a loss of the global tier, either by partitioning one site or by crashing all global
 * nodes. May also crash single nodes around that time. */
static void plan_cut(struct sim *s, int64_t from, int64_t to)
{
    struct rand *r = &s->rand.nemesis;
    int site = (int)rand_below(r, (uint64_t)s->sites_n);
    int64_t kills_from = max_i64(WARM_UP_MS, from - 40 * MS_PER_S), kills_to = to + MS_PER_MIN;

    if (rand_chance(r, 2000)) {
        for (int g = 0; g < s->globals_n; g++)
            plan_fault(s, from, to,
                       &(struct sim_fault){
                           .kind = MARK_FAULT_CRASH, .node = sim_global(s, g), .other = -1});
    } else {
        plan_fault(s, from, to, &(struct sim_fault){.kind = MARK_FAULT_CUT_SITE, .other = site});
    }
    if (rand_chance(r, 4000))
        plan_kill(s, sim_site_edge(s, site, (int)rand_below(r, (uint64_t)s->edges_n)), kills_from,
                  kills_to);
    if (rand_chance(r, 2500))
        plan_kill(s, sim_global(s, (int)rand_below(r, (uint64_t)s->globals_n)), kills_from,
                  kills_to);
}

static void plan_faults(struct sim *s, int64_t from, int64_t to)
{
    struct rand *r = &s->rand.nemesis;

    for (int64_t t = from + rand_between(r, 0, 5 * MS_PER_MIN); t < to - MS_PER_MIN;) {
        int64_t ends = min_i64(to, t + fault_length(s, 4 * MS_PER_S, to - from));

        plan_cut(s, t, ends);
        t = ends + fault_length(s, 10 * MS_PER_S, 12 * MS_PER_MIN);
    }
    for (int64_t n = rand_chance(r, 5000) ? 0 : rand_between(r, 1, 3); n > 0; n--)
        plan_fault(s, rand_between(r, from, to), to,
                   &(struct sim_fault){.kind = MARK_FAULT_WALL,
                                       .node = (int)rand_below(r, (uint64_t)s->nodes_n),
                                       .other = -1,
                                       .amount = fault_length(s, MS_PER_S, 24 * MS_PER_H) *
                                                 (rand_chance(r, 5000) ? 1 : -1)});
}

/* ---- Users ---- */

struct ack {
    size_t page;
    int tries;
    int64_t asked_at;
};

static void acknowledge(struct sim *s, int node, size_t page, int tries);

static void on_ack_due(struct sim *s, struct sim_event *e)
{
    acknowledge(s, (int)(e->b & 0xff), e->a, (int)(e->b >> 8));
}

/* Returns whether an edge sent the page. */
static bool sent_by_edge(const struct sim *s, size_t page)
{
    return s->nodes[s->h.pages.v[page].node].edge;
}

/* Returns a random edge of the page's site if `edge` is set, or else a random global node. */
static int pick_node(struct sim *s, size_t page, bool edge)
{
    struct rand *r = &s->rand.human;
    int site = 0;

    if (!edge)
        return sim_global(s, (int)rand_below(r, (uint64_t)s->globals_n));
    while (site < s->sites_n - 1 && strstr(s->h.pages.v[page].sites, s->site_names[site]) == NULL)
        site++;
    return sim_site_edge(s, site, (int)rand_below(r, (uint64_t)s->edges_n));
}

static void on_ack_response(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    const struct ack *a = c->arg;
    const struct h_page *p = &s->h.pages.v[a->page];
    int status = outcome == SEND_ANSWERED ? c->status : 0;
    bool edge = s->nodes[c->to].edge;
    struct sim_event *e;

    *VEC_PUSH(&s->h.user_actions) = (struct h_action){.t = s->now,
                                                      .node = c->to,
                                                      .verb = history_text(&s->h, STR("ack")),
                                                      .incident = p->incident,
                                                      .generation = p->generation,
                                                      .status = status,
                                                      .asked_at = a->asked_at,
                                                      .page = a->page};
    sim_trace(s, "human    ack of %.8s at %s: %d", p->incident, s->nodes[c->to].id, status);
    if (status == 200)
        history_mark(s, edge ? MARK_STANDBY_ACK : MARK_ACK_200);
    if (status == 200 || status == 202 || a->tries == TRIES_MAX)
        return;
    if (status == 404 || status == 409) /* Retry at the other tier. */
        edge = !edge;
    e = sim_schedule(s, s->now + 3 * MS_PER_S, on_ack_due);
    e->a = a->page;
    e->b = (uint64_t)pick_node(s, a->page, edge) | (uint64_t)(a->tries + 1) << 8;
}

static void acknowledge(struct sim *s, int node, size_t page, int tries)
{
    struct ack *a = xcalloc(1, sizeof(*a));
    struct sim_call *c;
    char path[128];

    (void)snprintf(path, sizeof(path), "/api/v1/incidents/%s/ack", s->h.pages.v[page].incident);
    c = net_web(s, node, "POST", path, "", "{}", "alice");
    *a = (struct ack){.page = page, .tries = tries, .asked_at = s->now};
    c->arg = a;
    c->on_answer = on_ack_response;
}

void cuts_read_page(struct sim *s, size_t page)
{
    struct rand *r = &s->rand.human;
    struct sim_event *e;

    if (!rand_chance(r, 2000))
        return;
    e = sim_schedule(s, s->now + fault_length(s, 5 * MS_PER_S, 10 * MS_PER_MIN), on_ack_due);
    e->a = page;
    e->b = (uint64_t)pick_node(s, page, rand_chance(r, 8500) == sent_by_edge(s, page));
}

/* ---- Running a seed ---- */

struct sim *cuts_run(const struct sim_options *o)
{
    struct sim_options own = *o;
    bool is_long = o->seed % SEEDS_WITH_LONG_CUTS == 0;
    int64_t heal = WARM_UP_MS + (is_long ? LONG_SPAN_MS : SPAN_MS);
    struct sim *s;

    own.standby = true;
    own.sites = o->seed % 4 == 1 ? 2 : 1;
    own.edges = o->seed % 3 == 2 ? 1 : 2;
    own.globals = o->seed % 5 == 3 ? 1 : 2;
    s = sim_new(&own);
    s->loss_per_10000 = s->dup_per_10000 = 0;
    s->h.heal_at = heal;
    plan_alerts(s);
    if (o->faults)
        plan_faults(s, WARM_UP_MS, heal);
    sim_run_until(s, heal);
    faults_heal(s);
    sim_run_until(s, heal + RECOVERY_MS);
    s->h.end_at = s->now;
    for (int i = 0; i < s->nodes_n; i++)
        sim_mix(s, engine_digest(s->nodes[i].engine));
    check_all(s);
    return s;
}
