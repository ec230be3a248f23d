#include "global/core/config/second_person_check.h"

#include "global/core/config/policy_reach.h"
#include "global/core/config/schedule.h"
#include "global/core/config/team_members.h"

#define SECOND_PERSON_MINUTES 15

struct reached { /* The recipients of an incident that opens at wall_ms. */
    int64_t wall_ms, until_wall_ms;
    struct interval_zones zones;
    const struct person *first;
    bool has_second;
    size_t pages;
};

static void add_people(struct reached *r, const struct person *const *v, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        r->first = r->first != NULL ? r->first : v[i];
        r->has_second |= v[i] != r->first;
    }
    r->pages += n;
}

static void add_target(struct reached *r, const struct global_config *c,
                       const struct policy_target *t)
{
    const struct team_role *role = t->kind == TARGET_ROLE ? team_role(c->root, t->role) : NULL;
    struct team_role to =
        role != NULL ? *role : (struct team_role){STR_EMPTY, t->receiver, t->person, t->schedule};

    if (t->kind == TARGET_MEMBERS) {
        struct paged_members members = team_paged_members(c, c->root);

        add_people(r, members.v, members.n);
    } else if (to.schedule != NULL) {
        struct shift shift =
            schedule_at(to.schedule, (struct schedule_overrides){0}, r->wall_ms, r->zones);

        add_people(r, shift.people.v, shift.people.n);
        r->until_wall_ms = min_i64(r->until_wall_ms, shift.until_wall_ms);
    } else if (to.person != NULL) {
        add_people(r, &to.person, 1);
    } else if (to.receiver != NULL) {
        r->has_second |= receiver_wakes(to.receiver); /* Any number of people can be behind it. */
        r->pages++;
    }
}

static void follow_policy(struct reached *r, const struct global_config *c)
{
    const struct policy *p = c->root->policy;
    int64_t elapsed_ms = 0;

    for (size_t i = 0; i < p->steps_n && elapsed_ms <= SECOND_PERSON_MINUTES * MS_PER_MIN; i++) {
        size_t before = r->pages;

        for (size_t k = 0; k < p->steps[i].targets_n; k++)
            add_target(r, c, &p->steps[i].targets[k]);
        if (r->pages > before) /* A step without anyone on call is skipped. */
            elapsed_ms += p->steps[i].delay_ms;
    }
}

void second_person_check(const struct global_config *c, int64_t from_wall_ms, int64_t until_wall_ms,
                         struct interval_zones zones, struct error_list *ret)
{
    for (int64_t at = from_wall_ms; c->users_n > 1 && at < until_wall_ms;) {
        struct reached r = {.wall_ms = at, .until_wall_ms = TIME_NEVER, .zones = zones};

        follow_policy(&r, c);
        if (r.first != NULL && !r.has_second) {
            error_list_add_note(
                ret, c->root->policy->line,
                "if " STR_FMT
                " misses a page, the root team's policy reaches no second person within %d "
                "minutes; add an early step with {team: members}, and list the team's members",
                STR_ARG(r.first->user.name), SECOND_PERSON_MINUTES);
            return;
        }
        at = r.until_wall_ms;
    }
}
