#include "global/core/config/oncall_coverage_check.h"

#include "common/base/text/short_list.h"
#include "common/base/vec.h"
#include "global/core/config/local_time.h"
#include "global/core/config/policy_reach.h"
#include "global/core/config/rotation.h"
#include "global/core/config/schedule.h"
#include "global/core/config/schedule_teams.h"
#include "global/core/config/second_person_check.h"
#include "global/core/config/team_members.h"

#define GAPS_SHOWN 3 /* Maximum number of gaps listed per team. */
#define YEAR_MS (366 * MS_PER_DAY)

/* ---- schedule checks ---- */

/* Reports layers that start more than a year from now. A typo such as 2062 for 2026 leaves the
 * layer empty, so its pages fall to the next step of the policy. */
static void check_distant_starts(const struct schedule *s, int64_t from,
                                 struct interval_zones zones, struct error_list *ret)
{
    for (size_t i = 0; i < s->layers_n; i++) {
        const struct schedule_layer *l = &s->layers[i];
        struct arena *a;

        if (l->start_local_ms - from <= YEAR_MS)
            continue;
        a = arena_new(0);
        error_list_add(ret, l->line,
                       "schedule \"" STR_FMT "\": this layer does not start until " STR_FMT
                       ", which is more than a year from now; check the year in \"start\"",
                       STR_ARG(s->name),
                       STR_ARG(zone_rfc3339(
                           a, s->time_zone,
                           zone_instant_of_local(s->time_zone, l->start_local_ms, zones), zones)));
        arena_free(a);
    }
}

/* Reports layers that start at a local time that is skipped when daylight saving time begins. */
static void check_skipped_starts(const struct schedule *s, struct interval_zones zones,
                                 struct error_list *ret)
{
    for (size_t i = 0; i < s->layers_n; i++) {
        const struct schedule_layer *l = &s->layers[i];
        int64_t first_ms = zone_instant_of_local(s->time_zone, l->start_local_ms, zones);
        struct arena *a;

        if (l->start_local_ms == 0 ||
            first_ms + interval_offset_ms(s->time_zone, first_ms, zones) == l->start_local_ms)
            continue;
        a = arena_new(0);
        error_list_add(ret, l->line,
                       "schedule \"" STR_FMT
                       "\": this layer's start time is skipped by a daylight saving time change, "
                       "so the first shift begins at " STR_FMT,
                       STR_ARG(s->name), STR_ARG(zone_rfc3339(a, s->time_zone, first_ms, zones)));
        arena_free(a);
    }
}

/* Reports a layer that never applies because a later layer always has a person on call. This
 * typically happens when day and night shifts are written as two 12-hour layers that start at 06:00
 * and 18:00. A layer that starts more than one turn later, or that follows a layer with an end, is
 * an intended replacement and is not reported. */
static void check_shadowed_layer(const struct schedule *s, size_t layer, struct error_list *ret)
{
    const struct schedule_layer *l = &s->layers[layer];

    for (size_t i = layer + 1; i < s->layers_n; i++) {
        const struct schedule_layer *later = &s->layers[i];

        if (!rotation_is_continuous(later) ||
            later->start_local_ms > l->start_local_ms + (l->end_local_ms == 0 ? l->every_ms : 0))
            continue;
        error_list_add(ret, l->line,
                       "schedule \"" STR_FMT
                       "\": this layer is always overridden by the layer on line %d; add "
                       "time_intervals to that layer to limit when it applies",
                       STR_ARG(s->name), later->line);
        return;
    }
}

/* Returns whether the layer can skip users, and repeats often enough for a year to show that. */
static bool may_skip_users(const struct schedule_layer *l)
{
    return l->time_intervals.n > 0 && l->advance == ADVANCE_ALWAYS && l->end_local_ms == 0 &&
           l->joins.n + l->leaves.n == 0 && l->entries_n > 1 &&
           (int64_t)l->entries_n * l->every_ms <= YEAR_MS / 7;
}

/* Reports users whose turns always fall outside the layer's time intervals. By default, the
 * rotation also advances outside those intervals. For example, if seven users rotate daily in a
 * weekday-only layer, the turns of two of them always fall on the weekend. */
static void check_never_on_call(const struct schedule *s, const struct schedule_layer *l,
                                int64_t from, struct interval_zones zones, struct error_list *ret)
{
    struct schedule single_layer = *s;
    int64_t end = from + YEAR_MS;
    struct buf never CLEARED = BUF_EMPTY;
    bool *seen = xcalloc(l->people_n, sizeof(*seen));
    size_t left = l->people_n;

    single_layer.layers = l;
    single_layer.layers_n = 1;
    while (from < end && left > 0) {
        struct shift shift =
            schedule_shift(&single_layer, (struct schedule_overrides){0}, from, end, zones);

        for (size_t i = 0; i < l->people_n; i++) {
            if (!seen[i] && people_set_has(&shift.people, l->people[i])) {
                seen[i] = true;
                left--;
            }
        }
        from = shift.until_wall_ms;
    }
    for (size_t i = 0; i < l->people_n; i++) {
        if (!seen[i])
            buf_add_fmt(&never, "%s" STR_FMT, never.n > 0 ? ", " : "",
                        STR_ARG(l->people[i]->user.name));
    }
    if (left > 0 && left < l->people_n)
        error_list_add(ret, l->line,
                       "schedule \"" STR_FMT
                       "\": some users are never on call in this layer, because their shifts "
                       "always fall outside its time_intervals: %s",
                       STR_ARG(s->name), never.p);
    free(seen);
}

static struct gaps schedule_gaps(const struct schedule *s, int64_t from,
                                 struct interval_zones zones)
{
    int64_t end = from + COVERAGE_MS;
    struct gaps ret = {0};

    while (from < end) {
        struct shift shift = schedule_shift(s, (struct schedule_overrides){0}, from, end, zones);

        if (shift.people.n == 0)
            *VEC_PUSH(&ret) = (struct gap){from, shift.until_wall_ms, shift.intended_gap};
        from = shift.until_wall_ms;
    }
    return ret;
}

static void report_gaps(const struct team *t, const struct gaps *gaps, const struct schedule *s,
                        struct interval_zones zones, struct error_list *ret)
{
    struct arena *a = arena_new(0);
    struct buf b CLEARED = BUF_EMPTY;
    struct short_list list = {.out = &b, .max = GAPS_SHOWN};
    int64_t all_ms = 0;

    for (size_t i = 0; i < gaps->n; i++) {
        struct gap g = gaps->v[i];

        all_ms += g.until_ms - g.from_ms;
        if (short_list_next(&list))
            buf_add_fmt(&b, STR_FMT " to " STR_FMT,
                        STR_ARG(zone_rfc3339(a, s->time_zone, g.from_ms, zones)),
                        STR_ARG(zone_rfc3339(a, s->time_zone, g.until_ms, zones)));
    }
    short_list_end(&list);
    if (t->parent == NULL && s->intended_gaps.n > 0)
        buf_add_str(&b, STR("; intended_gaps does not apply to the root team, because its "
                            "incidents cannot escalate to another team"));
    error_list_add(ret, t->line,
                   "team \"" STR_FMT "\": escalation policy \"" STR_FMT
                   "\" has no one on call for %lldh in the next 30 days: %s",
                   STR_ARG(t->name), STR_ARG(t->policy->name),
                   (long long)((all_ms + MS_PER_H - 1) / MS_PER_H), b.p);
    arena_free(a);
}

/* Reports the periods in which the team's policy reaches no one. `by_schedule` holds the gaps of
 * each schedule, by schedule index. */
static void check_team(const struct global_config *c, const struct team *t,
                       const struct gaps *by_schedule, struct interval_zones zones,
                       struct error_list *ret)
{
    struct reach r = {.always = false};
    struct gaps gaps;

    reach_add_policy(&r, t);
    gaps = reach_gaps(&r, t, c, by_schedule);
    if (gaps.n > 0)
        report_gaps(t, &gaps, r.schedules.v[0], zones, ret);
    VEC_CLEAR(&gaps);
    reach_clear(&r);
}

static void check_members(const struct global_config *c, const struct team *t,
                          struct error_list *ret)
{
    for (size_t i = 0; i < t->policy->steps_n; i++) {
        struct paged_members members;

        if (!step_pages_members(&t->policy->steps[i]))
            continue;
        members = team_paged_members(c, t);
        if (members.has_more && (members.team == t || !t->inherits_policy))
            error_list_add(ret, t->line,
                           "team \"" STR_FMT "\": step %zu pages only the first %d of the team's "
                           "members; page a schedule or specific users instead",
                           STR_ARG(t->name), i + 1, POLICY_TARGETS_MAX);
        if (members.n == 0 && !t->inherits_policy)
            error_list_add(ret, t->line,
                           "team \"" STR_FMT "\": step %zu pages the team's members, but no user "
                           "is a member; add users to \"members\"",
                           STR_ARG(t->name), i + 1);
    }
}

/* Reports a policy whose last step cannot wake anyone. Each policy is checked only once, for the
 * first team that uses it. */
static void check_last_step(const struct global_config *c, const struct team *t, bool *checked,
                            struct error_list *ret)
{
    const struct policy *p = t->policy;
    struct reach r = {.always = false};

    if (checked[p->index] || p->trial) /* A trial policy is meant to wake no one. */
        return;
    checked[p->index] = true;
    reach_add_step(&r, t, &p->steps[p->steps_n - 1]);
    if (step_pages_members(&p->steps[p->steps_n - 1])) {
        struct paged_members members = team_paged_members(c, t);

        r.wakes |= members.n == 0; /* check_members reports this. */
        for (size_t i = 0; i < members.n; i++)
            r.wakes |= person_wakes(members.v[i]);
    }
    if (!r.wakes)
        error_list_add(ret, p->steps[p->steps_n - 1].line,
                       "the last step of escalation policy \"" STR_FMT
                       "\" sends only email or chat messages, which are unlikely to wake anyone",
                       STR_ARG(p->name));
    reach_clear(&r);
}

static void check_support_hours(const struct team *t, int64_t from_wall_ms,
                                struct interval_zones zones, struct error_list *ret)
{
    const struct support_hours *h = t->support_hours;

    if (h != NULL && support_hours_next(h, from_wall_ms, zones) == from_wall_ms &&
        !named_interval_contains(&h->time_intervals, from_wall_ms, zones))
        error_list_add(ret, h->line,
                       "team \"" STR_FMT "\": the support hours do not occur in the next 31 days, "
                       "so they are ignored and incidents page at any time",
                       STR_ARG(t->name));
}

/* Returns the list for warnings about an element of `c`'s schedules or policies. */
static struct error_list *warnings_for(const struct global_config *c, const struct schedule *s,
                                       const struct policy *p, struct error_list *root)
{
    for (size_t i = 0; i < c->files_n; i++) {
        const struct global_config *part = c->files[i]->part;

        if (part != NULL && ((s != NULL && part->schedules_n > 0 && s >= part->schedules &&
                              s < part->schedules + part->schedules_n) ||
                             (p != NULL && part->policies_n > 0 && p >= part->policies &&
                              p < part->policies + part->policies_n)))
            return &c->files[i]->report.warnings;
    }
    return root;
}

static void check_schedule(const struct schedule *s, int64_t from_wall_ms,
                           struct interval_zones zones, struct error_list *ret)
{
    check_distant_starts(s, from_wall_ms, zones, ret);
    check_skipped_starts(s, zones, ret);
    for (size_t k = 0; k < s->layers_n; k++) {
        check_shadowed_layer(s, k, ret);
        if (may_skip_users(&s->layers[k]))
            check_never_on_call(s, &s->layers[k], from_wall_ms, zones, ret);
    }
}

void coverage_check(const struct global_config *c, int64_t from_wall_ms,
                    struct interval_zones zones, struct error_list *ret)
{
    struct gaps *gaps = xcalloc(c->schedules_n + 1, sizeof(*gaps));
    bool *checked = xcalloc(c->policies_n, sizeof(*checked));

    for (size_t i = 0; i < c->schedules_n; i++) {
        struct error_list *own = warnings_for(c, &c->schedules[i], NULL, ret);

        check_schedule(&c->schedules[i], from_wall_ms, zones, own);
        schedule_note_owners(c, &c->schedules[i], own);
        gaps[i] = schedule_gaps(&c->schedules[i], from_wall_ms, zones);
    }
    for (size_t i = 0; i < c->teams_n; i++) {
        struct team t = c->teams[i];
        struct error_list *own = t.file != NULL ? unconst(&t.file->report.warnings) : ret;

        if (t.file != t.declared_in)
            t.line = 1; /* The team's line belongs to the file above. */
        check_team(c, &t, gaps, zones, own);
        check_members(c, &t, own);
        check_last_step(c, &t, checked, warnings_for(c, NULL, t.policy, ret));
        check_support_hours(&t, from_wall_ms, zones, own);
    }
    second_person_check(c, from_wall_ms, from_wall_ms + COVERAGE_MS, zones, ret);
    for (size_t i = 0; i < c->schedules_n; i++)
        VEC_CLEAR(&gaps[i]);
    free(checked);
    free(gaps);
}
