#include "global/core/incidents/paging/shift_watch.h"

#include "common/base/hash.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/config/people.h"
#include "global/core/config/policy_reach.h"
#include "global/core/config/schedule.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/oncall/overrides.h"

/* Maximum time between checks of the schedules, because the wall clock may jump. */
#define RECHECK_MS MS_PER_H

struct shift_watch {
    struct watched_shift {
        uint64_t hash; /* Of the schedule's name and the people on call. */
        bool is_new;
    } * v; /* One entry per schedule, in configuration order. NULL before the first check. */
    size_t n;
    /* Times of the last and the next check. No shift ends between them. */
    int64_t checked_wall_ms, next_wall_ms;
};

struct shift_watch *shift_watch_new(void)
{
    return xcalloc(1, sizeof(struct shift_watch));
}

void shift_watch_free(struct global *g)
{
    free(node_modules(g)->shift_watch->v);
    free(node_modules(g)->shift_watch);
}

void shift_watch_recheck(struct global *g)
{
    node_modules(g)->shift_watch->next_wall_ms = INT64_MIN;
}

/* The search starts at the schedule's own index, which changes only in a reload. */
static bool has_shift(const struct shift_watch *t, size_t index, uint64_t hash)
{
    for (size_t n = 0; n < t->n; n++) {
        if (t->v[(index + n) % t->n].hash == hash)
            return true;
    }
    return false;
}

/* Returns whether any shift has changed. The first check finds none, because all open incidents are
 * reviewed at startup anyway. */
static bool check_schedules(const struct global *g, struct shift_watch *t)
{
    struct shift_watch now = {.v = xcalloc(node_config(g)->schedules_n + 1, sizeof(*t->v)),
                              .n = node_config(g)->schedules_n,
                              .checked_wall_ms = node_now(g).wall_ms,
                              .next_wall_ms = node_now(g).wall_ms + RECHECK_MS};
    bool changed = false;

    for (size_t n = 0; n < now.n; n++) {
        const struct schedule *s = &node_config(g)->schedules[n];
        struct shift shift = on_call(g, s);
        uint64_t hash = xxh64(s->name.p, s->name.n, 0);

        for (size_t k = 0; k < shift.people.n; k++)
            hash = xxh64(shift.people.v[k]->user.name.p, shift.people.v[k]->user.name.n, hash);
        now.v[n] = (struct watched_shift){hash, t->v != NULL && !has_shift(t, n, hash)};
        now.next_wall_ms = min_i64(now.next_wall_ms, shift.until_wall_ms);
        changed |= now.v[n].is_new;
    }
    free(t->v);
    *t = now;
    return changed;
}

static bool root_schedule_has_changed(const struct global_config *c, const struct shift_watch *t)
{
    for (size_t n = 0; n < (c->root_part != NULL ? c->root_part : c)->schedules_n; n++) {
        if (t->v[n].is_new)
            return true;
    }
    return false;
}

/* Returns whether the policy of the team or of a team above it uses a schedule that has changed. */
static bool uses_changed_schedule(const struct global *g, const struct team *team)
{
    struct reach r = {.wakes = true}; /* Setting `wakes` skips its computation. */
    bool found = false;

    for (; team != NULL; team = team->parent)
        reach_add_policy(&r, team);
    VEC_EACH (&r.schedules, const struct schedule *, s)
        found |= node_modules(g)->shift_watch->v[*s - node_config(g)->schedules].is_new;
    reach_clear(&r);
    return found;
}

/* A review is expensive, so a change in a team file's schedule is kept away from the incidents of
 * other teams. An action, such as adding a responder, can involve any schedule. */
static void review_incidents(struct global *g)
{
    bool all = root_schedule_has_changed(node_config(g), node_modules(g)->shift_watch);

    for (struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        if (!i->facts.resolved &&
            (all || i->facts.actions.n > 0 || uses_changed_schedule(g, i->team)))
            incident_changed(g, i);
    }
}

int64_t shift_watch_run(struct global *g)
{
    struct shift_watch *t = node_modules(g)->shift_watch;

    if ((node_now(g).wall_ms >= t->next_wall_ms || node_now(g).wall_ms < t->checked_wall_ms) &&
        check_schedules(g, t))
        review_incidents(g);
    return t->n == 0 ? TIME_NEVER : node_now(g).mono_ms + (t->next_wall_ms - node_now(g).wall_ms);
}
