/* In every fourth seed, each site has an alert that resolves around the time when its group is
 * flushed. The edges receive the alert a few seconds apart, so each edge has a different flush
 * time. Each edge receives the resolve just before or just after its own flush. */
#include "tests/sim/sim.h"

#include <stdio.h>

#define DUE_MS (10 * MS_PER_S + MS_PER_MIN) /* group_wait plus one group_interval. */
#define SPREAD_MS (4 * MS_PER_S)
#define JITTER_MS 400

static void on_post(struct sim *s, struct sim_event *e)
{
    work_post_alert(s, &s->alerts.v[e->a], (int)e->b);
}

static void schedule_post(struct sim *s, size_t alert, int edge, int64_t at)
{
    struct sim_event *e = sim_schedule(s, at, on_post);

    e->a = alert;
    e->b = (uint64_t)edge;
}

static void on_fire(struct sim *s, struct sim_event *e);

/* Resolves the alert. e->b has one byte per edge, which gives the delay with which that edge
 * received the firing alert, in units of SPREAD_MS / 255. */
static void on_resolve(struct sim *s, struct sim_event *e)
{
    int64_t begun = s->now + JITTER_MS - DUE_MS;

    work_set_firing(s, &s->alerts.v[e->a], false);
    for (int k = 0; k < s->edges_n; k++)
        schedule_post(s, e->a, k,
                      begun + DUE_MS + (int64_t)(e->b >> 8 * k & 255) * SPREAD_MS / 255 +
                          rand_between(&s->rand.work, -JITTER_MS, JITTER_MS));
    sim_schedule(s, s->now + rand_between(&s->rand.work, MS_PER_MIN, 3 * MS_PER_MIN), on_fire)->a =
        e->a;
}

static void on_fire(struct sim *s, struct sim_event *e)
{
    struct sim_event *end;

    if (s->work_stopped)
        return;
    work_set_firing(s, &s->alerts.v[e->a], true);
    end = sim_schedule(s, s->now + DUE_MS - JITTER_MS, on_resolve);
    end->a = e->a;
    for (int k = 0; k < s->edges_n; k++) {
        uint64_t later = rand_below(&s->rand.work, 256);

        end->b |= later << 8 * k;
        schedule_post(s, e->a, k, s->now + (int64_t)later * SPREAD_MS / 255);
    }
}

bool resolving_alerts_in_seed(uint64_t seed)
{
    return seed % 4 == 1;
}

void resolving_alerts_start(struct sim *s)
{
    for (int site = 0; !s->o.quiet && resolving_alerts_in_seed(s->o.seed) && site < s->sites_n;
         site++) {
        char name[sizeof(s->alerts.v->alertname)];

        (void)snprintf(name, sizeof(name), "Brief-%.16s", s->site_names[site]);
        (void)work_alert(s, site, name, "batch", "platform", "warning");
        sim_schedule(s, s->now + rand_between(&s->rand.work, 30 * MS_PER_S, 3 * MS_PER_MIN),
                     on_fire)
            ->a = s->alerts.n - 1;
    }
}
