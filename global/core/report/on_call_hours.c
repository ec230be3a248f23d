#include "global/core/report/on_call_hours.h"

#include "common/base/vec.h"
#include "global/core/config/policy_reach.h"

#define LOOKUPS_MAX 2000000 /* Limits the time and memory of one report. */

struct spans {
    struct span {
        size_t user;
        int64_t from_wall_ms, until_wall_ms;
    } * v;
    size_t n, cap;
    size_t lookups;
};

static void select_team_schedules(const struct global_config *c, const struct team *t,
                                  bool *selected)
{
    struct reach reach = {0};

    reach_add_policy(&reach, t);
    VEC_EACH (&reach.schedules, const struct schedule *const, s)
        selected[*s - c->schedules] = true;
    reach_clear(&reach);
    for (size_t n = 0; n < t->roles_n; n++) {
        if (t->roles[n].schedule != NULL)
            selected[t->roles[n].schedule - c->schedules] = true;
    }
}

/* Returns by schedule index whether the report covers the schedule. */
static const bool *select_schedules(const struct report_request *r)
{
    const struct global_config *c = r->config;
    bool *selected = ARENA_ARRAY(r->arena, bool, c->schedules_n);

    for (size_t n = 0; n < c->schedules_n; n++)
        selected[n] = r->team == c->root;
    for (size_t n = 0; n < c->teams_n && r->team != c->root; n++) {
        if (report_request_covers(r, &c->teams[n]))
            select_team_schedules(c, &c->teams[n], selected);
    }
    return selected;
}

static void add_schedule(const struct report_request *r, const struct schedule *s,
                         struct interval_zones zones, struct spans *all)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct schedule_overrides overrides = overrides_select(r->overrides, r->config, s, a);
    int64_t end_wall_ms = report_request_end(r);

    for (int64_t at = r->since_wall_ms; at < end_wall_ms && all->lookups < LOOKUPS_MAX;) {
        struct shift shift = schedule_at(s, overrides, at, zones);
        int64_t until = min_i64(shift.until_wall_ms, end_wall_ms);

        for (size_t n = 0; n < shift.people.n; n++)
            *VEC_PUSH(all) =
                (struct span){(size_t)(shift.people.v[n] - r->config->users), at, until};
        all->lookups += 1 + shift.people.n;
        at = until;
    }
}

static void add_role(const struct report_request *r, const struct team_role *role,
                     struct spans *all)
{
    if (role != NULL && role->person != NULL)
        *VEC_PUSH(all) = (struct span){(size_t)(role->person - r->config->users), r->since_wall_ms,
                                       report_request_end(r)};
}

/* A user who holds a role without a schedule is always on call. The policy may page inherited
 * roles too. */
static void add_permanent_roles(const struct report_request *r, const struct team *t,
                                struct spans *all)
{
    for (size_t n = 0; n < t->roles_n; n++)
        add_role(r, &t->roles[n], all);
    for (size_t n = 0; n < t->policy->steps_n; n++) {
        const struct policy_step *step = &t->policy->steps[n];

        for (size_t k = 0; k < step->targets_n; k++) {
            if (step->targets[k].kind == TARGET_ROLE)
                add_role(r, team_role(t, step->targets[k].role), all);
        }
    }
}

static int by_start(const void *pa, const void *pb)
{
    const struct span *a = pa, *b = pb;

    return (a->from_wall_ms > b->from_wall_ms) - (a->from_wall_ms < b->from_wall_ms);
}

static void add_gaps(struct report_request *r, const struct spans *all)
{
    int64_t expired_wall_ms = r->now_wall_ms - overrides_retention_ms();

    if (all->lookups >= LOOKUPS_MAX)
        report_request_add_gap(
            r, (struct report_gap){.kind = "too_many_shifts",
                                   .text = STR("On-call hours are incomplete because there are too "
                                               "many shifts. Choose a team or a shorter period."),
                                   .until_wall_ms = TIME_NEVER});
    if (all->lookups > 0 && r->since_wall_ms < expired_wall_ms)
        report_request_add_gap(
            r, (struct report_gap){.kind = "overrides_expired",
                                   .text = STR("Overrides from this time may have been deleted, so "
                                               "on-call hours may not include them."),
                                   .until_wall_ms = expired_wall_ms});
}

const int64_t *report_on_call_ms(struct report_request *r, struct interval_zones zones)
{
    const struct global_config *c = r->config;
    const bool *selected = select_schedules(r);
    int64_t *total_ms = ARENA_ARRAY(r->arena, int64_t, c->users_n);
    int64_t *counted_until = ARENA_ARRAY(r->arena, int64_t, c->users_n);
    struct spans all = {0};

    for (size_t n = 0; n < c->schedules_n; n++) {
        if (selected[n])
            add_schedule(r, &c->schedules[n], zones, &all);
    }
    for (size_t n = 0; n < c->teams_n; n++) {
        if (report_request_covers(r, &c->teams[n]))
            add_permanent_roles(r, &c->teams[n], &all);
    }
    if (all.n > 0)
        qsort(all.v, all.n, sizeof(*all.v), by_start);
    VEC_EACH (&all, const struct span, s) {
        int64_t from = max_i64(s->from_wall_ms, counted_until[s->user]);

        total_ms[s->user] += max_i64(s->until_wall_ms - from, 0);
        counted_until[s->user] = max_i64(from, s->until_wall_ms);
    }
    add_gaps(r, &all);
    VEC_CLEAR(&all);
    return total_ms;
}
