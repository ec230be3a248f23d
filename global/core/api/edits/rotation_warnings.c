#include "global/core/api/edits/rotation_warnings.h"

#include "common/base/vec.h"
#include "global/core/config/display_name.h"
#include "global/core/config/local_time.h"
#include "global/core/config/schedule_teams.h"
#include "global/core/oncall/policy_targets.h"
#include "global/core/oncall/rota.h"
#include "global/core/oncall/user_shifts.h"

#define BACKUPS_MAX 20 /* Limit on the other recipients that a schedule is compared with. */

static const struct schedule *old_version(const struct comparison *c, const struct schedule *s)
{
    return global_config_find_schedule(c->configs[SIDE_OLD], s->name);
}

static struct shift shift_at(const struct comparison *c, const struct rota *r, int64_t wall_ms)
{
    return rota_at(r, wall_ms, zones_of_templates(&c->zones));
}

static const char *names(const struct comparison *c, const struct people_set *people)
{
    struct str text = people_set_names(people, plan_report_arena(c->report));

    return people->n > 0 ? plan_report_quote(c->report, text) : "no one";
}

/* ---- overrides ---- */

static bool is_reported(const struct comparison *c, const struct override *o)
{
    struct str_list rows = plan_report_part_rows(c->report, PART_OVERRIDES);

    for (size_t i = 0; i < rows.n; i++) {
        if (str_contains(rows.v[i], str_from(o->id)))
            return true;
    }
    return false;
}

static void check_override(const struct comparison *c, const struct schedule *edited,
                           const struct override *o)
{
    const struct rota old = {.schedule = old_version(c, edited)}, new = {.schedule = edited};
    int64_t end = min_i64(o->ends_wall_ms, c->until_wall_ms);

    for (int64_t at = max_i64(o->starts_wall_ms, c->from_wall_ms); at < end;) {
        struct shift was = shift_at(c, &old, at), is = shift_at(c, &new, at);

        if (!people_set_equal(&was.people, &is.people)) {
            (void)plan_report_add(c->report, PART_OVERRIDES,
                                  "Check the %s for %s, because the shift on %s that it covers "
                                  "moves from %s to %s.",
                                  o->swap ? "swap" : "override",
                                  plan_report_quote(c->report, str_from(o->user)),
                                  comparison_time(c, edited->time_zone, at), names(c, &was.people),
                                  names(c, &is.people));
            return;
        }
        at = min_i64(was.until_wall_ms, is.until_wall_ms);
    }
}

void warn_of_moved_overrides(const struct comparison *c, const struct schedule *edited)
{
    VEC_EACH (&c->overrides, const struct override, o) {
        if (str_eq_c(edited->name, o->schedule) && !is_reported(c, o))
            check_override(c, edited, o);
    }
}

/* ---- backups ---- */

static struct people_set in_both(const struct people_set *a, const struct people_set *b)
{
    struct people_set only_a = people_set_minus(a, b);

    return people_set_minus(a, &only_a);
}

static void check_backup(const struct comparison *c, const struct schedule *edited,
                         const struct step_target *target)
{
    struct arena *a = plan_report_arena(c->report);
    struct rota old =
        rota_of_schedule(c->configs[SIDE_OLD], old_version(c, edited), c->overrides, a);
    struct rota new = rota_of_schedule(c->configs[SIDE_NEW], edited, c->overrides, a);
    struct rota other = rota_of_schedule(c->configs[SIDE_NEW], target->schedule, c->overrides, a);

    other.person = target->person;
    for (int64_t at = c->from_wall_ms; at < c->until_wall_ms;) {
        struct shift was = shift_at(c, &old, at), is = shift_at(c, &new, at);
        struct shift backup = shift_at(c, &other, at);
        struct people_set added = people_set_minus(&is.people, &was.people);
        struct people_set twice = in_both(&added, &backup.people);

        if (twice.n > 0) {
            (void)plan_report_add(c->report, PART_CHANGES,
                                  "From %s, %s would be on call both in this schedule and for "
                                  "step %zu of team %s.",
                                  comparison_time(c, edited->time_zone, at), names(c, &twice),
                                  target->step + 1,
                                  plan_report_quote(c->report, target->team->name));
            return;
        }
        at = min_i64(min_i64(was.until_wall_ms, is.until_wall_ms), backup.until_wall_ms);
    }
}

static bool has_recipient(const struct step_targets *all, const struct step_target *target)
{
    VEC_EACH (all, const struct step_target, t) {
        if (t->schedule == target->schedule && t->person == target->person)
            return true;
    }
    return false;
}

void warn_of_own_backup(const struct comparison *c, const struct schedule *edited,
                        const bool *teams)
{
    struct step_targets targets = {0}, checked = {0};

    for (size_t i = 0; i < c->configs[SIDE_NEW]->teams_n; i++) {
        if (!teams[i])
            continue;
        policy_targets_list(&targets, &c->configs[SIDE_NEW]->teams[i]);
        if (!has_recipient(&targets, &(struct step_target){.schedule = edited}))
            continue;
        VEC_EACH (&targets, const struct step_target, t) {
            if (t->schedule == edited || checked.n == BACKUPS_MAX || has_recipient(&checked, t))
                continue;
            *VEC_PUSH(&checked) = *t;
            check_backup(c, edited, t);
        }
    }
    VEC_CLEAR(&targets);
    VEC_CLEAR(&checked);
}

/* ---- members ---- */

void warn_of_non_members(const struct comparison *c, const struct schedule *edited)
{
    const struct global_config *new = c->configs[SIDE_NEW];
    const struct schedule *old = old_version(c, edited);
    bool *is_known = ARENA_ARRAY(plan_report_arena(c->report), bool, new->users_n);
    const struct team *owner = NULL;

    for (const struct team *t = NULL; (t = schedule_next_owner(new, edited, t)) != NULL;) {
        for (size_t i = 0; i < t->members.n; i++) {
            const struct person *p = global_config_find_user(new, t->members.v[i]);

            owner = owner != NULL ? owner : t;
            if (p != NULL)
                is_known[p - new->users] = true;
        }
    }
    for (size_t i = 0; owner != NULL && i < edited->layers_n; i++) {
        for (size_t k = 0; k < edited->layers[i].people_n; k++) {
            const struct person *p = edited->layers[i].people[k];

            if (p->is_missing || is_known[p - new->users])
                continue;
            is_known[p - new->users] = true;
            if (!schedule_lists_user(old, &c->configs[SIDE_OLD]->users[p - new->users]))
                (void)plan_report_add(c->report, PART_NOTES,
                                      "%s is not a member of team %s, and may lack permission to "
                                      "silence its alerts or change its shifts.",
                                      plan_report_quote(c->report, person_display_name(p)),
                                      plan_report_quote(c->report, owner->name));
        }
    }
}
