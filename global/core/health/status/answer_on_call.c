#include "common/base/text/short_list.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/policy_reach.h"
#include "global/core/health/status/answer_internal.h"
#include "global/core/incidents/paging/contact_validation.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/oncall/overrides.h"

#define TRIAL_TEAMS_NAMED_MAX 5

/* Applies the rule of the alarm for gaps (health/oncall_gaps.h) to the present. */
static void check_gap(struct answer *t, const struct team *team, const struct gaps *by_schedule)
{
    struct reach r = {.wakes = true};
    struct gaps gaps;

    reach_add_policy(&r, team);
    gaps = reach_gaps(&r, team, node_config(t->g), by_schedule);
    if (gaps.n > 0)
        findings_add(&t->f, CHECK_ONCALL, CHECK_CRITICAL,
                     arena_fmt(t->a, "Add an override to the schedule " STR_FMT ".",
                               STR_ARG(r.schedules.v[0]->name))
                         .p,
                     "No one is on call for team " STR_FMT ".", STR_ARG(team->name));
    VEC_CLEAR(&gaps);
    reach_clear(&r);
}

static void check_contacts(struct answer *t, const struct team *team, bool *checked)
{
    const struct global_config *c = node_config(t->g);
    struct planned_pages pages = targets_plan_first(t->g, team, t->a);

    if (pages.n == 0 && team->parent == NULL && findings_state(&t->f, CHECK_ONCALL) == CHECK_OK)
        findings_add(&t->f, CHECK_ONCALL, CHECK_CRITICAL, "Correct the team's escalation policy.",
                     "The escalation policy of the root team pages no one.");
    for (size_t i = 0; i < pages.n; i++) {
        const struct person *p = global_config_find_user(c, pages.v[i].user);
        struct str warning;

        if (p == NULL || checked[p - c->users])
            continue;
        checked[p - c->users] = true;
        warning = person_contact_warning(t->g, p, t->a);
        if (warning.n > 0)
            findings_add(&t->f, CHECK_ONCALL, CHECK_WARNING, "Correct the user's contact details.",
                         "The user who is paged first for team " STR_FMT " has a problem: " STR_FMT
                         ".",
                         STR_ARG(team->name), STR_ARG(warning));
    }
}

/* All teams share one finding, because a cutover begins with all of them on trial. */
static void check_trials(struct answer *t)
{
    const struct global_config *c = node_config(t->g);
    struct buf names CLEARED = BUF_EMPTY;
    struct short_list list = {.out = &names, .max = TRIAL_TEAMS_NAMED_MAX};

    for (size_t i = 0; i < c->teams_n; i++) {
        if (c->teams[i].policy->trial)
            short_list_add(&list, c->teams[i].name);
    }
    if (list.n == 0)
        return;
    short_list_end(&list);
    findings_add(&t->f, CHECK_ONCALL, CHECK_WARNING,
                 "Restore each team's escalation_policy, and reset any edit of it, before you "
                 "disconnect its old pager.",
                 "A trial policy, which wakes no one, applies to %s %s.",
                 list.n == 1 ? "team" : "teams", names.p);
}

void answer_check_on_call(struct answer *t)
{
    const struct global_config *c = node_config(t->g);
    struct gaps *by_schedule = ARENA_ARRAY(t->a, struct gaps, c->schedules_n);
    bool *checked = ARENA_ARRAY(t->a, bool, c->users_n);
    size_t covered = 0, uncertain = 0;

    for (size_t i = 0; i < c->schedules_n; i++) {
        struct shift shift = on_call(t->g, &c->schedules[i]);

        by_schedule[i] = (struct gaps){ARENA_NEW(t->a, struct gap), .n = shift.people.n == 0};
        *by_schedule[i].v = (struct gap){.until_ms = 1, .intended = shift.intended_gap};
    }
    for (size_t i = 0; i < c->teams_n; i++) {
        size_t before = t->f.counts[CHECK_ONCALL][CHECK_CRITICAL];

        check_gap(t, &c->teams[i], by_schedule);
        check_contacts(t, &c->teams[i], checked);
        if (c->teams[i].policy->trial)
            continue;
        if (t->f.counts[CHECK_ONCALL][CHECK_CRITICAL] != before || t->unreachable[i])
            continue;
        uncertain += t->uncertain[i];
        covered += !t->uncertain[i];
    }
    check_trials(t);
    t->summaries[CHECK_ONCALL] =
        arena_fmt(t->a, "%zu of %zu teams covered%s", covered, c->teams_n,
                  uncertain > 0 ? arena_fmt(t->a, ", %zu not checked", uncertain).p : "");
}
