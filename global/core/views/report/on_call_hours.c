#include "global/core/views/report/on_call_hours.h"

#include "common/base/arrays.h"
#include "common/base/vec.h"
#include "global/core/config/policy_reach.h"
#include "global/core/oncall/rota.h"

#define LOOKUPS_MAX 2000000 /* Limits the time and memory of one report. */

struct spans {
    struct span {
        struct str user;
        int64_t from_wall_ms, until_wall_ms;
    } * v;
    size_t n, cap;
    struct interval_zones zones;
    size_t lookups;
    bool lacks_overrides; /* Shifts were computed for a time whose overrides may be deleted. */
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

static void add_span(const struct report_request *r, struct span span, struct spans *all)
{
    span.from_wall_ms = max_i64(span.from_wall_ms, r->since_wall_ms);
    span.until_wall_ms = min_i64(span.until_wall_ms, report_request_end(r));
    if (span.user.n > 0 && span.from_wall_ms < span.until_wall_ms)
        *VEC_PUSH(all) = span;
}

static void add_recorded(const struct report_request *r, const struct served_position *p,
                         struct spans *all)
{
    VEC_EACH (p, const struct served_shift, shift) {
        for (struct str rest = str_from(shift->users), user; str_split(&rest, ',', &user);)
            add_span(r, (struct span){user, shift->from_wall_ms, shift->until_wall_ms}, all);
    }
}

static void add_computed(const struct report_request *r, const struct rota *rota,
                         int64_t from_wall_ms, int64_t until_wall_ms, struct spans *all)
{
    int64_t at = max_i64(from_wall_ms, r->since_wall_ms);
    int64_t end = min_i64(until_wall_ms, report_request_end(r));

    while (at < end && all->lookups < LOOKUPS_MAX) {
        struct shift shift = rota_at(rota, at, all->zones);
        int64_t until = min_i64(shift.until_wall_ms, end);

        for (size_t n = 0; n < shift.people.n; n++)
            add_span(r, (struct span){shift.people.v[n]->user.name, at, until}, all);
        if (rota->schedule != NULL && at < r->now_wall_ms - overrides_retention_ms())
            all->lacks_overrides = true;
        all->lookups += 1 + shift.people.n;
        at = until;
    }
}

static void add_position(const struct report_request *r, struct str name, struct rota rota,
                         struct spans *all)
{
    const struct served_position *p = served_position_find(&r->served, name);

    if (p == NULL) {
        add_computed(r, &rota, 0, TIME_NEVER, all);
        return;
    }
    add_computed(r, &rota, 0, p->from_wall_ms, all);
    add_recorded(r, p, all);
    add_computed(r, &rota, p->until_wall_ms, TIME_NEVER, all);
}

static void add_schedule(const struct report_request *r, const struct schedule *s,
                         struct spans *all)
{
    struct arena *a CLEARED_ARENA = arena_new(0);

    add_position(r, s->name, rota_of_schedule(r->config, s, r->overrides, a), all);
}

static void add_role(const struct report_request *r, const struct team *t, struct str name,
                     struct spans *all)
{
    const struct team_role *role = team_role(t, name);

    if (role == NULL)
        return;
    while (t->parent != NULL && team_role(t->parent, name) == role)
        t = t->parent;
    add_position(r, served_role_name(t->name, name, r->arena),
                 (struct rota){.person = role->person}, all);
}

/* A user who holds a role without a schedule is always on call. The policy may page inherited
 * roles too. */
static void add_permanent_roles(const struct report_request *r, const struct team *t,
                                struct spans *all)
{
    for (size_t n = 0; n < t->roles_n; n++)
        add_role(r, t, t->roles[n].role, all);
    for (size_t n = 0; n < t->policy->steps_n; n++) {
        const struct policy_step *step = &t->policy->steps[n];

        for (size_t k = 0; k < step->targets_n; k++) {
            if (step->targets[k].kind == TARGET_ROLE)
                add_role(r, t, step->targets[k].role, all);
        }
    }
}

static int by_user_and_start(const void *pa, const void *pb)
{
    const struct span *a = pa, *b = pb;
    int order = str_cmp(a->user, b->user);

    return order != 0 ? order : COMPARE(a->from_wall_ms, b->from_wall_ms);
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
    if (all->lacks_overrides)
        report_request_add_gap(
            r, (struct report_gap){.kind = "overrides_expired",
                                   .text = STR("Overrides from this time may have been deleted, so "
                                               "on-call hours may not include them."),
                                   .until_wall_ms = expired_wall_ms});
}

static struct on_call_times sum_by_user(struct spans *all, struct arena *a)
{
    struct on_call_times times = {0};
    struct on_call_time *total = NULL;
    int64_t counted_wall_ms = 0;

    if (all->n > 0)
        qsort(all->v, all->n, sizeof(*all->v), by_user_and_start);
    VEC_EACH (all, const struct span, s) {
        if (total == NULL || !str_eq(total->user, s->user)) {
            total = ARENA_PUSH(a, &times);
            *total = (struct on_call_time){.user = s->user};
            counted_wall_ms = 0;
        }
        total->ms += max_i64(s->until_wall_ms - max_i64(s->from_wall_ms, counted_wall_ms), 0);
        counted_wall_ms = max_i64(counted_wall_ms, s->until_wall_ms);
    }
    return times;
}

struct on_call_times report_on_call_times(struct report_request *r, struct interval_zones zones)
{
    const struct global_config *c = r->config;
    const bool *selected = select_schedules(r);
    struct spans all = {.zones = zones};
    struct on_call_times times;

    for (size_t n = 0; n < c->schedules_n; n++) {
        if (selected[n])
            add_schedule(r, &c->schedules[n], &all);
    }
    for (size_t n = 0; n < c->teams_n; n++) {
        if (report_request_covers(r, &c->teams[n]))
            add_permanent_roles(r, &c->teams[n], &all);
    }
    /* A report on all teams also covers the schedules and roles that have been removed. */
    VEC_EACH (&r->served, const struct served_position, p) {
        if (r->team == c->root && global_config_find_schedule(c, p->name) == NULL)
            add_recorded(r, p, &all);
    }
    times = sum_by_user(&all, r->arena);
    add_gaps(r, &all);
    VEC_CLEAR(&all);
    return times;
}
