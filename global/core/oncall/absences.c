#include "global/core/oncall/absences.h"

#include "common/base/arrays.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/local_time.h"
#include "global/core/oncall/policy_targets.h"

/* ---- Listing absences ---- */

static bool is_listed(const struct absences *all, const char *id)
{
    for (size_t i = all->n; i-- > 0;) {
        if (strcmp(all->v[i].id, id) == 0)
            return true;
    }
    return false;
}

/* Any member of a group counts, because the record of its absence is optional. */
struct absences absences_select(struct override_list all, int64_t now_wall_ms, struct arena *a)
{
    struct absences ret = {0};

    VEC_EACH (&all, const struct override, o) {
        struct absence *absence;

        if (o->cancelled || o->ended || o->away_until_wall_ms <= now_wall_ms ||
            is_listed(&ret, o->group))
            continue;
        absence = ARENA_PUSH(a, &ret);
        memcpy(absence->id, o->group, sizeof(absence->id));
        memcpy(absence->user, o->instead_of, sizeof(absence->user));
        absence->from_wall_ms = o->away_from_wall_ms;
        absence->until_wall_ms = o->away_until_wall_ms;
    }
    return ret;
}

bool absences_include(const struct absences *all, const struct person *p, int64_t wall_ms,
                      int64_t *until_wall_ms)
{
    VEC_EACH (all, const struct absence, absence) {
        if (absence->until_wall_ms <= wall_ms || !str_eq_c(p->user.name, absence->user))
            continue;
        if (absence->from_wall_ms <= wall_ms)
            return true;
        *until_wall_ms = min_i64(*until_wall_ms, absence->from_wall_ms);
    }
    return false;
}

/* ---- Finding conflicts ---- */

struct conflict_search conflict_search_new(const struct global *g, size_t lookups, struct arena *a)
{
    return (struct conflict_search){.config = node_config(g),
                                    .overrides = overrides_all(g),
                                    .zones = &node_context(g)->zones,
                                    .now_wall_ms = node_now(g).wall_ms,
                                    .lookups = lookups,
                                    .arena = a};
}

static struct gap remainder_of(const struct conflict_search *s, const struct absence *absence)
{
    return (struct gap){.from_ms = max_i64(absence->from_wall_ms, s->now_wall_ms),
                        .until_ms = absence->until_wall_ms};
}

struct gaps absence_shifts(struct conflict_search *s, const struct absence *absence,
                           const struct person *p, const struct schedule_view *v)
{
    struct gap period = remainder_of(s, absence);
    struct shift_search search = {period.from_ms, period.until_ms, s->lookups};
    struct gaps ret = {0};

    while (user_shift_seek(v, p, true, &search)) {
        int64_t from_ms = search.at_wall_ms;

        (void)user_shift_seek(v, p, false, &search);
        if (from_ms < search.at_wall_ms)
            *ARENA_PUSH(s->arena, &ret) =
                (struct gap){.from_ms = from_ms, .until_ms = search.at_wall_ms};
    }
    s->lookups = search.lookups;
    return ret;
}

static void add_shift_conflicts(struct conflict_search *s, struct absence_conflict c,
                                struct absence_conflicts *ret)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const bool *selected = schedules_of_user(s->config, s->overrides, c.person, scratch);

    for (size_t i = 0; i < s->config->schedules_n; i++) {
        struct schedule_view v = {&s->config->schedules[i], .zones = zones_of_templates(s->zones)};

        if (!selected[i])
            continue;
        v.overrides = overrides_select(s->overrides, s->config, v.schedule, scratch);
        c.schedule = v.schedule;
        c.periods = absence_shifts(s, c.absence, c.person, &v);
        if (c.periods.n > 0)
            *ARENA_PUSH(s->arena, ret) = c;
    }
}

static void add_step_conflicts(struct conflict_search *s, struct absence_conflict c,
                               struct absence_conflicts *ret)
{
    struct step_targets targets = policy_targets_find(s->config, c.person, NULL, s->arena);

    *ARENA_PUSH(s->arena, &c.periods) = remainder_of(s, c.absence);
    VEC_EACH (&targets, const struct step_target, target) {
        c.team = target->team;
        c.step = target->step;
        *ARENA_PUSH(s->arena, ret) = c;
    }
}

struct absence_conflicts absence_conflicts(struct conflict_search *s, const struct absence *absence)
{
    struct absence_conflict c = {
        absence, .person = global_config_find_user(s->config, str_from(absence->user))};
    struct absence_conflicts ret = {0};

    if (c.person == NULL || absence->until_wall_ms <= s->now_wall_ms)
        return ret;
    add_shift_conflicts(s, c, &ret);
    if (s->with_later_steps || absence->from_wall_ms <= s->now_wall_ms + ABSENCE_SOON_MS)
        add_step_conflicts(s, c, &ret);
    return ret;
}

/* ---- Describing conflicts ---- */

static const char *time_text(const struct conflict_search *s, const struct absence_conflict *c,
                             int64_t wall_ms)
{
    struct str zone = c->schedule != NULL ? c->schedule->time_zone : s->config->time_zone;

    return wall_ms <= s->now_wall_ms ? "now"
                                     : zone_format_readable(s->arena, zone, wall_ms, s->zones).p;
}

struct str absence_conflict_text(const struct conflict_search *s, const struct absence_conflict *c)
{
    size_t more = c->periods.n - 1;
    struct str duty =
        c->schedule != NULL
            ? arena_fmt(s->arena, "on call in schedule " STR_FMT, STR_ARG(c->schedule->name))
            : arena_fmt(s->arena, "is paged by step %zu of team " STR_FMT, c->step + 1,
                        STR_ARG(c->team->name));

    return arena_fmt(
        s->arena, "User %s is away but " STR_FMT " from %s until %s%s.", c->absence->user,
        STR_ARG(duty), time_text(s, c, c->periods.v->from_ms),
        time_text(s, c, c->periods.v->until_ms),
        more > 0 ? arena_fmt(s->arena, ", and in %zu later period%s", more, more > 1 ? "s" : "").p
                 : "");
}

struct str absence_conflict_fix(const struct conflict_search *s, const struct absence_conflict *c)
{
    struct interval_zones zones = zones_of_templates(s->zones);
    /* The command has no fractions of a second, so the end is rounded up. */
    int64_t until_ms = c->periods.v[c->periods.n - 1].until_ms + MS_PER_S - 1;

    if (c->schedule == NULL)
        return arena_fmt(s->arena,
                         "Edit " STR_FMT " so that the step pages another user or a schedule.",
                         STR_ARG(c->team->file != NULL ? c->team->file->name : STR("global.yml")));
    return arena_fmt(
        s->arena,
        "Choose a substitute, and run \"tocsinctl schedule override " STR_FMT
        " SUBSTITUTE --instead-of %s --from " STR_FMT " --until " STR_FMT "\".",
        STR_ARG(c->schedule->name), c->absence->user,
        STR_ARG(zone_rfc3339(s->arena, c->schedule->time_zone, c->periods.v->from_ms, zones)),
        STR_ARG(
            zone_rfc3339(s->arena, c->schedule->time_zone, until_ms - until_ms % MS_PER_S, zones)));
}
