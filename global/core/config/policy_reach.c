#include "global/core/config/policy_reach.h"

#include "common/base/vec.h"
#include "common/core/integrations/integration.h"

/* ---- reachable targets ---- */

bool receiver_wakes(const struct receiver *r)
{
    for (size_t i = 0; i < r->n; i++) {
        if (!r->v[i].integration->is_quiet)
            return true;
    }
    return false;
}

bool person_wakes(const struct person *p)
{
    for (size_t i = 0; i < p->rules_n; i++) {
        if (!p->rules[i].low_urgency && receiver_wakes(p->rules[i].receiver))
            return true;
    }
    return false;
}

static bool schedule_wakes(const struct schedule *s)
{
    for (size_t i = 0; i < s->layers_n; i++) {
        for (size_t k = 0; k < s->layers[i].people_n; k++) {
            if (person_wakes(s->layers[i].people[k]))
                return true;
        }
    }
    return false;
}

static void add_holder(struct reach *r, const struct receiver *receiver,
                       const struct person *person, const struct schedule *schedule)
{
    ANALYZER_ASSUME(receiver != NULL || person != NULL || schedule != NULL);
    r->always |= person != NULL || (receiver != NULL && receiver_wakes(receiver));
    r->wakes = r->wakes || (schedule != NULL ? schedule_wakes(schedule)
                            : person != NULL ? person_wakes(person)
                                             : receiver_wakes(receiver));
    for (size_t i = 0; i < r->schedules.n && schedule != NULL; i++) {
        if (r->schedules.v[i] == schedule)
            return;
    }
    if (schedule != NULL)
        *VEC_PUSH(&r->schedules) = schedule;
}

static void add_step(struct reach *r, const struct team *t, const struct policy_step *step,
                     int depth)
{
    for (size_t i = 0; i < step->targets_n; i++) {
        const struct policy_target *to = &step->targets[i];
        const struct team_role *role = to->kind == TARGET_ROLE ? team_role(t, to->role) : NULL;

        if (to->kind == TARGET_MEMBERS)
            continue;
        if (role != NULL)
            add_holder(r, role->receiver, role->person, role->schedule);
        else if (to->kind != TARGET_PARENT)
            add_holder(r, to->receiver, to->person, to->schedule);
        else if (depth < TEAM_DEPTH_MAX && t->parent != NULL)
            add_step(r, t->parent, policy_first_recipients(t->parent->policy), depth + 1);
    }
}

void reach_add_step(struct reach *r, const struct team *t, const struct policy_step *step)
{
    add_step(r, t, step, 0);
}

void reach_add_policy(struct reach *r, const struct team *t)
{
    for (size_t i = 0; i < t->policy->steps_n; i++)
        add_step(r, t, &t->policy->steps[i], 0);
}

void reach_clear(struct reach *r)
{
    VEC_CLEAR(&r->schedules);
}

/* ---- coverage gaps ---- */

void gaps_add(struct gaps *gaps, struct gap gap)
{
    struct gap *last = gaps->n > 0 ? &gaps->v[gaps->n - 1] : NULL;

    if (last != NULL && last->until_ms == gap.from_ms && last->intended == gap.intended)
        last->until_ms = gap.until_ms;
    else
        *VEC_PUSH(gaps) = gap;
}

/* Returns the intersection of two lists of gaps, and frees `a`. */
static struct gaps intersect_gaps(struct gaps a, const struct gaps *b)
{
    struct gaps ret = {0};

    for (size_t i = 0, k = 0; i < a.n && k < b->n;) {
        struct gap both = {max_i64(a.v[i].from_ms, b->v[k].from_ms),
                           min_i64(a.v[i].until_ms, b->v[k].until_ms),
                           a.v[i].intended && b->v[k].intended};

        if (both.from_ms < both.until_ms)
            *VEC_PUSH(&ret) = both;
        if (a.v[i].until_ms < b->v[k].until_ms)
            i++;
        else
            k++;
    }
    VEC_CLEAR(&a);
    return ret;
}

struct gaps reach_gaps(const struct reach *r, const struct team *t, const struct global_config *c,
                       const struct gaps *by_schedule)
{
    struct gaps all = {0}, ret = {0};

    for (size_t i = 0; i < r->schedules.n && !r->always; i++) {
        const struct gaps *of = &by_schedule[r->schedules.v[i] - c->schedules];

        if (i > 0)
            all = intersect_gaps(all, of);
        for (size_t k = 0; i == 0 && k < of->n; k++)
            *VEC_PUSH(&all) = of->v[k];
    }
    VEC_EACH (&all, const struct gap, gap) {
        if (!gap->intended || t->parent == NULL)
            gaps_add(&ret, (struct gap){.from_ms = gap->from_ms, .until_ms = gap->until_ms});
    }
    VEC_CLEAR(&all);
    return ret;
}
