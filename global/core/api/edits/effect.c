#include "global/core/api/edits/effect.h"

#include "common/base/arrays.h"
#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "global/core/api/edits/rotation_warnings.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/local_time.h"
#include "global/core/config/schedule_teams.h"
#include "global/core/incidents/paging/contact_validation.h"
#include "global/core/oncall/comparison/comparison.h"
#include "global/core/oncall/policy_targets.h"
#include "global/core/oncall/rota.h"
#include "global/core/oncall/timeline.h"
#include "global/core/views/organization/step_targets.h"

#define EFFECT_PERIOD_MS (90 * MS_PER_DAY)
#define EFFECT_TEAMS_MAX 50
#define EFFECT_ABSENCES_MAX 50
#define EFFECT_OVERRIDES_MAX 100
#define EFFECT_WARNINGS_MAX 20 /* Limit for each kind of warning. */
#define EFFECT_BUDGET 40000    /* Measured in lookups of one layer, interval or override. */
#define CALENDAR_MS (35 * MS_PER_DAY)
#define CALENDAR_LEAD_MS (7 * MS_PER_DAY) /* How long before the change the calendar begins. */
#define CALENDAR_BUDGET 5000

struct effect {
    struct comparison c;
    struct edit_key key;
    const struct schedule *edited; /* In the new configuration. NULL if a team is edited. */
    /* The objects to check. An object has the same index in both configurations. */
    bool *teams, *schedules, *users;
    size_t teams_total, schedules_n;
    struct arena *arena;
};

/* ---- the affected objects ---- */

static bool pages_parent(const struct policy_step *step)
{
    for (size_t i = 0; i < step->targets_n; i++) {
        if (step->targets[i].kind == TARGET_PARENT)
            return true;
    }
    return false;
}

static bool has_edited_policy(const struct effect *e, const struct team *t)
{
    while (!str_eq(t->name, e->key.name) && t->inherits_policy)
        t = t->parent;
    return str_eq(t->name, e->key.name);
}

static bool uses_edited_policy(const struct effect *e, const struct team *t)
{
    bool continues = false;

    for (size_t i = 0; i < t->policy->steps_n; i++)
        continues |= pages_parent(&t->policy->steps[i]);
    while (!has_edited_policy(e, t) && continues && t->parent != NULL) {
        t = t->parent;
        continues = pages_parent(policy_first_recipients(t->policy));
    }
    return has_edited_policy(e, t);
}

static bool uses_edited_schedule(const struct effect *e, const struct team *t)
{
    struct step_targets targets = {0};
    bool found = schedule_is_used_by(e->edited, t);

    policy_targets_list(&targets, t);
    VEC_EACH (&targets, const struct step_target, target)
        found |= target->schedule == e->edited;
    VEC_CLEAR(&targets);
    return found;
}

static void select_schedule(struct effect *e, enum side side, const struct schedule *s)
{
    bool *selected = &e->schedules[s - e->c.configs[side]->schedules];

    e->schedules_n += !*selected;
    *selected = true;
}

static void select_user(struct effect *e, const struct person *p)
{
    if (!p->is_missing)
        e->users[p - e->c.configs[SIDE_NEW]->users] = true;
}

static void select_team(struct effect *e, size_t index)
{
    struct step_targets targets = {0};

    e->teams[index] = true;
    for (enum side side = 0; side < SIDES; side++) {
        policy_targets_list(&targets, &e->c.configs[side]->teams[index]);
        VEC_EACH (&targets, const struct step_target, target) {
            if (target->schedule != NULL)
                select_schedule(e, side, target->schedule);
            else if (side == SIDE_NEW && e->edited == NULL)
                select_user(e, target->person);
        }
    }
    VEC_CLEAR(&targets);
}

static void select_objects(struct effect *e)
{
    const struct global_config *c = e->c.configs[SIDE_NEW];

    for (size_t i = c->teams_n; i-- > 0;) { /* Parents come first. */
        const struct team *t = c->deepest_first[i];
        bool is_affected =
            e->edited != NULL ? uses_edited_schedule(e, t) : uses_edited_policy(e, t);

        if (is_affected && e->teams_total++ < EFFECT_TEAMS_MAX)
            select_team(e, t->index);
    }
    if (e->edited == NULL)
        return;
    select_schedule(e, SIDE_NEW, e->edited);
    for (size_t i = 0; i < e->edited->layers_n; i++) {
        for (size_t k = 0; k < e->edited->layers[i].people_n; k++)
            select_user(e, e->edited->layers[i].people[k]);
    }
}

static void select_overrides(struct effect *e, struct override_list all)
{
    const struct global_config *c = e->c.configs[SIDE_NEW];
    struct {
        struct override *v;
        size_t n, cap;
    } selected = {0};

    VEC_EACH (&all, const struct override, o) {
        const struct schedule *s;

        if (o->cancelled || o->ends_wall_ms <= e->c.from_wall_ms)
            continue;
        s = global_config_find_schedule(c, str_from(o->schedule));
        if (s != NULL && e->schedules[s - c->schedules])
            *ARENA_PUSH(e->arena, &selected) = *o;
    }
    e->c.overrides = (struct override_list){selected.v, selected.n};
}

/* Shortens the period if the schedule has too many shifts for its share of the budget. */
static void limit_period(struct effect *e, enum side side, size_t index)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct schedule *s = &e->c.configs[side]->schedules[index];
    struct rota rota = rota_of_schedule(e->c.configs[side], s, e->c.overrides, a);
    size_t cost = s->layers_n + s->intended_gaps.n + rota.overrides.n;
    int64_t at = e->c.from_wall_ms;

    for (size_t i = 0; i < s->layers_n; i++)
        cost += s->layers[i].time_intervals.n;
    for (size_t spent = 0; spent < EFFECT_BUDGET && at < e->c.until_wall_ms;
         spent += cost * e->schedules_n)
        at = rota_at(&rota, at, zones_of_templates(&e->c.zones)).until_wall_ms;
    e->c.until_wall_ms = min_i64(e->c.until_wall_ms, at);
}

/* ---- the checks ---- */

static void report_unchecked(const struct effect *e, const char *what)
{
    (void)plan_report_add(e->c.report, PART_NOTES,
                          "This preview is incomplete, because the change affects too many %s.",
                          what);
}

static void check_absences(const struct effect *e, struct override_list overrides)
{
    const struct global_config *c = e->c.configs[SIDE_NEW];
    struct absences all = absences_select(overrides, e->c.from_wall_ms, e->arena);
    size_t lookups = ABSENCE_LOOKUPS_MAX, checked = 0;

    VEC_EACH (&all, struct absence, absence) {
        const struct person *p = global_config_find_user(c, str_from(absence->user));

        if (p == NULL || !e->users[p - c->users] || absence->from_wall_ms >= e->c.until_wall_ms)
            continue;
        absence->until_wall_ms = min_i64(absence->until_wall_ms, e->c.until_wall_ms);
        compare_absence(&e->c, absence, &lookups);
        if (lookups == 0 || ++checked > EFFECT_ABSENCES_MAX) {
            report_unchecked(e, "absences");
            return;
        }
    }
}

static void check_overrides(const struct effect *e)
{
    if (e->c.overrides.n > EFFECT_OVERRIDES_MAX) {
        report_unchecked(e, "overrides");
        return;
    }
    compare_overrides_until(&e->c, e->c.until_wall_ms);
    if (e->edited != NULL)
        warn_of_moved_overrides(&e->c, e->edited);
}

static void check_contacts(const struct effect *e, const struct global *g)
{
    const struct global_config *c = e->c.configs[SIDE_NEW];

    for (size_t i = 0, checked = 0; i < c->users_n && checked < LAYER_USERS_MAX; i++) {
        struct str warning =
            e->users[i] ? person_contact_warning(g, &c->users[i], e->arena) : STR_EMPTY;

        checked += e->users[i];
        if (warning.n > 0)
            (void)plan_report_add(e->c.report, PART_NOTES, "User %s.",
                                  plan_report_quote(e->c.report, warning));
    }
}

/* ---- the response ---- */

static void put_calendar(struct json_writer *w, const struct effect *e, const struct global *g)
{
    int64_t from = max_i64(node_now(g).wall_ms, e->c.from_wall_ms - CALENDAR_LEAD_MS);

    json_key_object(w, "calendar");
    for (enum side side = 0; side < SIDES; side++) {
        const struct schedule *s = global_config_find_schedule(e->c.configs[side], e->key.name);
        struct timeline_query q = {
            .schedule = s,
            .overrides = overrides_select(overrides_all(g), e->c.configs[side], s, e->arena),
            .zones = zones_of_templates(&e->c.zones),
            .from_wall_ms = from,
            .until_wall_ms = from + CALENDAR_MS,
            .budget = CALENDAR_BUDGET};
        struct timeline t = timeline_of_schedule(q, e->arena);

        json_key_array(w, side == SIDE_OLD ? "old" : "new");
        VEC_EACH (&t, const struct timeline_shift, it) {
            json_open_object(w);
            JSON_PUT(w, KV_TIME("from", max_i64(it->from_wall_ms, from)),
                     KV_TIME("until", it->shift.until_wall_ms));
            people_put_names(w, "users", &it->shift.people);
            json_put_flag(w, "intended_gap", it->shift.intended_gap);
            json_close_object(w);
        }
        json_close_array(w);
    }
    json_close_object(w);
}

static void put_shifts(struct json_writer *w, const struct effect *e, const struct global *g)
{
    size_t index = (size_t)(e->edited - e->c.configs[SIDE_NEW]->schedules);
    struct people_set now[SIDES];

    json_key_object(w, "on_call");
    for (enum side side = 0; side < SIDES; side++) {
        const struct global_config *c = e->c.configs[side];
        struct rota rota = rota_of_schedule(c, &c->schedules[index], overrides_all(g), e->arena);

        now[side] = rota_at(&rota, node_now(g).wall_ms, zones_of_templates(&e->c.zones)).people;
        people_put_names(w, side == SIDE_OLD ? "old" : "new", &now[side]);
    }
    json_close_object(w);
    if (!people_set_equal(&now[SIDE_OLD], &now[SIDE_NEW]))
        (void)plan_report_add(e->c.report, PART_CHANGES, "This changes who is on call right now.");
    compare_shifts_of(&e->c, e->edited->name);
    json_put_raw(w, "shifts", plan_report_part_json(e->c.report, PART_SHIFTS));
}

static void put_policy(struct json_writer *w, const struct effect *e, const struct global *g)
{
    struct target_writer targets = target_writer_new(g, w, e->arena);

    targets.config = e->c.configs[SIDE_NEW];
    team_policy_put(&targets, global_config_find_team(targets.config, e->key.name));
}

static void put_teams(struct json_writer *w, const struct effect *e)
{
    json_key_array(w, "teams");
    for (size_t i = 0; i < e->c.configs[SIDE_NEW]->teams_n; i++) {
        if (e->teams[i])
            json_add_str(w, e->c.configs[SIDE_NEW]->teams[i].name);
    }
    json_close_array(w);
    json_put_u64(w, "teams_total", e->teams_total);
}

static void put_warnings(struct json_writer *w, const struct effect *e)
{
    static const enum report_part parts[] = {PART_CHANGES, PART_GAPS, PART_ABSENCES, PART_OVERRIDES,
                                             PART_NOTES};

    json_key_array(w, "warnings");
    for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
        struct str_list rows = plan_report_part_rows(e->c.report, parts[i]);

        for (size_t k = 0; k < rows.n && k < EFFECT_WARNINGS_MAX; k++) {
            struct buf text CLEARED = BUF_EMPTY;

            plan_report_add_plain(&text, rows.v[k]);
            json_add_str(w, buf_str(&text));
        }
        if (rows.n > EFFECT_WARNINGS_MAX)
            json_add_str(w, STR("More warnings of this kind are not shown."));
    }
    json_close_array(w);
}

void edit_effect_put(struct json_writer *w, const struct global *g, struct edit_key key,
                     const struct edit_draft *draft, struct arena *a)
{
    struct global_config *candidate = draft->candidate;
    int64_t now = node_now(g).wall_ms;
    struct effect e = {.c = {.configs = {node_config(g), candidate},
                             .from_wall_ms = max_i64(now, draft->first_wall_ms),
                             .until_wall_ms = max_i64(now, draft->last_wall_ms) + EFFECT_PERIOD_MS,
                             .zones = node_context(g)->zones,
                             .report = plan_report_new()},
                       .key = key,
                       .edited = key.kind == EDIT_SCHEDULE
                                     ? global_config_find_schedule(candidate, key.name)
                                     : NULL,
                       .teams = ARENA_ARRAY(a, bool, candidate->teams_n),
                       .schedules = ARENA_ARRAY(a, bool, candidate->schedules_n),
                       .users = ARENA_ARRAY(a, bool, candidate->users_n),
                       .arena = a};

    VEC_EACH (&draft->warnings, const struct str, text)
        (void)plan_report_add(e.c.report, PART_CHANGES, "%s", text->p);
    select_objects(&e);
    select_overrides(&e, overrides_all(g));
    for (size_t i = 0; i < candidate->schedules_n; i++) {
        for (enum side side = 0; side < SIDES && e.schedules[i]; side++)
            limit_period(&e, side, i);
    }
    if (e.teams_total > EFFECT_TEAMS_MAX)
        report_unchecked(&e, "teams");
    compare_gaps_of(&e.c, e.teams, e.schedules);
    check_absences(&e, overrides_all(g));
    check_overrides(&e);
    check_contacts(&e, g);
    if (e.edited != NULL) {
        put_shifts(w, &e, g);
        put_calendar(w, &e, g);
        warn_of_own_backup(&e.c, e.edited, e.teams);
        warn_of_non_members(&e.c, e.edited);
    } else {
        put_policy(w, &e, g);
    }
    put_teams(w, &e);
    put_warnings(w, &e);
    JSON_PUT(w, KV("time_zone", e.edited != NULL ? e.edited->time_zone : candidate->time_zone),
             KV_TIME("until", e.c.until_wall_ms));
    plan_report_free(e.c.report);
}
