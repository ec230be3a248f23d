/* In every fourth seed, each site has an alert that resolves around the time when its group is
 * flushed. The edges receive the alert a few seconds apart, so each edge has a different flush
 * time. Each edge receives the resolve just before or just after its own flush. */
#include "tests/sim/sim.h"

#include <stdio.h>

#define DUE_MS (10 * MS_PER_S + MS_PER_MIN) /* group_wait plus one group_interval. */
#define APART_MS (4 * MS_PER_S)
#define NEAR_MS 400

static void on_tell(struct sim *s, struct sim_event *e)
{
    work_tell(s, &s->alerts.v[e->a], (int)e->b);
}

static void tell(struct sim *s, size_t alert, int edge, int64_t at)
{
    struct sim_event *e = sim_file(s, at, on_tell);

    e->a = alert;
    e->b = (uint64_t)edge;
}

static void on_begin(struct sim *s, struct sim_event *e);

/* Resolves the alert. e->b has one byte per edge, which gives the delay with which that edge
 * received the firing alert, in units of APART_MS / 255. */
static void on_end(struct sim *s, struct sim_event *e)
{
    int64_t begun = s->now + NEAR_MS - DUE_MS;

    work_turn(s, &s->alerts.v[e->a], false);
    for (int k = 0; k < s->edges_n; k++)
        tell(s, e->a, k,
             begun + DUE_MS + (int64_t)(e->b >> 8 * k & 255) * APART_MS / 255 +
                 rand_between(&s->rand.work, -NEAR_MS, NEAR_MS));
    sim_file(s, s->now + rand_between(&s->rand.work, MS_PER_MIN, 3 * MS_PER_MIN), on_begin)->a =
        e->a;
}

static void on_begin(struct sim *s, struct sim_event *e)
{
    struct sim_event *end;

    if (s->work_over)
        return;
    work_turn(s, &s->alerts.v[e->a], true);
    end = sim_file(s, s->now + DUE_MS - NEAR_MS, on_end);
    end->a = e->a;
    for (int k = 0; k < s->edges_n; k++) {
        uint64_t later = rand_below(&s->rand.work, 256);

        end->b |= later << 8 * k;
        tell(s, e->a, k, s->now + (int64_t)later * APART_MS / 255);
    }
}

bool ends_in_seed(uint64_t seed)
{
    return seed % 4 == 1;
}

void ends_start(struct sim *s)
{
    for (int site = 0; !s->o.quiet && ends_in_seed(s->o.seed) && site < s->sites_n; site++) {
        char name[sizeof(s->alerts.v->alertname)];

        (void)snprintf(name, sizeof(name), "Brief-%.16s", s->site_names[site]);
        (void)work_alert(s, site, name, "batch", "platform", "warning");
        sim_file(s, s->now + rand_between(&s->rand.work, 30 * MS_PER_S, 3 * MS_PER_MIN), on_begin)
            ->a = s->alerts.n - 1;
    }
}
