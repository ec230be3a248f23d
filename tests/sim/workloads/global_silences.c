/* In every sixteenth seed, the user olga, who belongs only to the team `storage`, creates a global
 * silence for an alertname at a random global node. One site has two alerts with that name.
 *
 * The alert of olga's team starts to fire once the silence is active at all global nodes and at the
 * site's edges, and must not be paged (checks/muting.c). The other team's alert fires like any
 * other alert and must be paged (checks/first_page.c). */
#include "tests/sim/sim.h"

#include <stdio.h>

#define NAME "Planned"
#define RETRY_MS (15 * MS_PER_S)

struct poll_state {
    size_t alert;
    uint64_t nth; /* Position of the node that is being queried for the silence. */
};

static void on_create(struct sim *s, struct sim_event *e);
static void on_poll(struct sim *s, struct sim_event *e);

static void on_begin(struct sim *s, struct sim_event *e)
{
    work_schedule(s, e->a, s->now + rand_between(&s->rand.work, MS_PER_S, 5 * MS_PER_MIN));
}

/* Returns the nth node in a list of the global nodes followed by the site's edges, or -1 if n is
 * past the end. */
static int nth_node(const struct sim *s, int site, uint64_t n)
{
    if (n < (uint64_t)s->globals_n)
        return sim_global(s, (int)n);
    n -= (uint64_t)s->globals_n;
    return n < (uint64_t)s->edges_n ? sim_site_edge(s, site, (int)n) : -1;
}

static void on_listed(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    const struct poll_state *query = c->arg;
    bool active = outcome == SEND_ANSWERED && c->status == 200 &&
                  str_contains((struct str){c->answer, c->answer_n}, STR(NAME));
    struct sim_event *e;

    if (active && nth_node(s, s->alerts.v[query->alert].site, query->nth + 1) < 0)
        e = sim_schedule(s, s->now + 100, on_begin);
    else
        e = sim_schedule(s, s->now + (active ? 100 : RETRY_MS), on_poll);
    e->a = query->alert;
    e->b = query->nth + active;
}

/* Queries one node for the silence. The response handler retries or continues with the next
 * node. */
static void on_poll(struct sim *s, struct sim_event *e)
{
    struct poll_state *query = xcalloc(1, sizeof(*query));
    struct sim_call *c = net_web(s, nth_node(s, s->alerts.v[e->a].site, e->b), "GET",
                                 "/api/v2/silences", "expired=false&pending=false", "", "olga");

    *query = (struct poll_state){.alert = e->a, .nth = e->b};
    c->arg = query;
    c->on_answer = on_listed;
}

static void on_created(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    bool created = outcome == SEND_ANSWERED && c->status == 200;
    const size_t *alert = c->arg;

    sim_trace(s, "human    olga silences " NAME " at %s: %d", s->nodes[c->to].id, c->status);
    sim_schedule(s, s->now + (created ? 100 : RETRY_MS), created ? on_poll : on_create)->a = *alert;
}

static void on_create(struct sim *s, struct sim_event *e)
{
    int node = sim_global(s, (int)rand_below(&s->rand.work, (uint64_t)s->globals_n));
    size_t *alert = xcalloc(1, sizeof(*alert));
    struct sim_call *c =
        net_web(s, node, "POST", "/api/v2/silences", "",
                "{\"matchers\":[{\"name\":\"alertname\",\"value\":\"" NAME "\",\"isRegex\":false}],"
                "\"startsAt\":\"2000-01-01T00:00:00Z\",\"endsAt\":\"2100-01-01T00:00:00Z\","
                "\"createdBy\":\"\",\"comment\":\"planned\"}",
                "olga");

    *alert = e->a;
    c->arg = alert;
    c->on_answer = on_created;
}

void global_silence_workload_start(struct sim *s)
{
    int site;

    if (s->o.seed % 16 != 6)
        return;
    site = (int)rand_below(&s->rand.work, (uint64_t)s->sites_n);
    (void)work_alert(s, site, NAME, "racks", "quiet", "critical");
    work_schedule(s, s->alerts.n - 1, rand_between(&s->rand.work, MS_PER_MIN, 10 * MS_PER_MIN));
    work_alert(s, site, NAME, "disks", "storage", "critical")->muted = true;
    sim_schedule(s, s->now + 20 * MS_PER_S, on_create)->a = s->alerts.n - 1;
}
