/* Runs one seed of --digests, with a random topology and storms of alerts. */
#include "tests/sim/digests/digests.h"

#include <stdio.h>

#define STORMS 3
#define STORM_EVERY_MS (4 * MS_PER_MIN)
#define FIRST_STORM_MS (2 * MS_PER_MIN)

int dig_alert_named(const struct sim *s, struct str name)
{
    uint64_t index;

    if (!str_starts(name, STR("A")) || !str_to_u64(str_sub(name, 1, name.n), &index))
        return -1;
    return index < s->alerts.n ? (int)index : -1;
}

int dig_pick_global(struct sim *s)
{
    int first = (int)rand_below(&s->rand.human, (uint64_t)s->globals_n);

    for (int i = 0; i < s->globals_n; i++) {
        int node = sim_global(s, (first + i) % s->globals_n);

        if (s->nodes[node].engine != NULL)
            return node;
    }
    return -1;
}

static void on_fire(struct sim *s, struct sim_event *e)
{
    struct rand *r = &s->rand.work;

    work_fire(s, &s->alerts.v[e->a],
              rand_chance(r, 3000) ? rand_between(r, 20 * MS_PER_S, 8 * MS_PER_MIN) : 0);
}

static void on_resend(struct sim *s, struct sim_event *e)
{
    work_post(s, (int)e->a);
    sim_schedule(s, s->now + MS_PER_MIN, on_resend)->a = e->a;
}

static void on_partition(struct sim *s, struct sim_event *e)
{
    dig_partition_site(s, (int)e->a, rand_between(&s->rand.nemesis, 3, 7) * MS_PER_MIN);
}

/* Schedules the alerts of a storm at one site. Some storms occur while the site is on standby. */
static void plan_storm(struct sim *s, int64_t from)
{
    struct rand *r = &s->rand.work;
    int site = (int)rand_below(r, (uint64_t)s->sites_n);
    int64_t length_ms = rand_between(r, 0, 150 * MS_PER_S);

    for (int64_t n = rand_between(r, 4, DIG_ALERTS_MAX / STORMS); n > 0; n--) {
        char name[24];

        (void)snprintf(name, sizeof(name), "A%zu", s->alerts.n);
        sim_schedule(s, from + rand_between(r, 0, length_ms), on_fire)->a = s->alerts.n;
        (void)work_alert(s, site, name, "db", rand_chance(r, 1500) ? "storage" : "platform",
                         "critical");
    }
    if (s->o.faults && rand_chance(r, 3000))
        sim_schedule(s, from - rand_between(r, 0, MS_PER_MIN), on_partition)->a = (uint64_t)site;
}

static struct sim *start(struct sim_options o, struct digests *x)
{
    static const struct sim_setup setup = {.add_global_yml = dig_add_global_yml,
                                           .add_standby_yml = dig_add_standby_yml,
                                           .receive = dig_provider_receive};
    struct rand r;

    rand_seed(&r, hash_mix(o.seed, 201));
    o.sites = rand_chance(&r, 2000) ? 2 : 1;
    o.edges = rand_chance(&r, 5000) ? 2 : 1;
    o.globals = rand_chance(&r, 2500) ? 3 : 2;
    o.setup = &setup;
    o.state = x;
    x->faults_left = o.faults ? (int)rand_between(&r, 0, 4) : 0;
    return sim_new(&o);
}

struct sim *digests_run(const struct sim_options *o)
{
    struct digests x = {.plan = dig_plan_draw(o->seed)};
    struct sim *s = start(*o, &x);

    s->loss_per_10000 = s->dup_per_10000 = 0;
    sim_trace(s, "global.yml:\n%s", s->global_yml);
    for (int i = 0; i < STORMS; i++)
        plan_storm(s, FIRST_STORM_MS + i * STORM_EVERY_MS);
    for (int site = 0; site < s->sites_n; site++)
        sim_schedule(s, rand_between(&s->rand.work, 0, MS_PER_MIN), on_resend)->a = (uint64_t)site;
    sim_run_until(s, DIG_END_MS);
    dig_list_incidents(s);
    sim_run_until(s, DIG_END_MS + 10 * MS_PER_S);
    s->h.end_at = s->now;
    if (!s->stuck) {
        dig_check_messages(s);
        dig_check_replies(s);
    }
    VEC_CLEAR(&x.messages);
    VEC_CLEAR(&x.replies);
    s->o.state = NULL;
    return s;
}
