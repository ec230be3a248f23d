/* Finds the periods in which no one is on call under the new configuration only. */
#include "common/base/vec.h"
#include "global/core/config/local_time.h"
#include "global/core/config/policy_reach.h"
#include "global/core/oncall/comparison/comparison.h"

static void find_gaps(const struct comparison *c, const struct global_config *config,
                      const struct schedule *s, struct gaps *ret)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct schedule_overrides overrides = overrides_select(c->overrides, config, s, a);

    for (int64_t at = c->from_wall_ms; at < c->until_wall_ms;) {
        struct shift shift =
            schedule_shift(s, overrides, at, c->until_wall_ms, zones_of_templates(&c->zones));

        if (shift.people.n == 0)
            gaps_add(ret, (struct gap){at, shift.until_wall_ms, shift.intended_gap});
        at = shift.until_wall_ms;
    }
}

/* Returns the gaps of each schedule, by schedule index. */
static struct gaps *schedule_gaps(const struct comparison *c, enum side side, const bool *selected)
{
    const struct global_config *config = c->configs[side];
    struct gaps *ret = xcalloc(config->schedules_n + 1, sizeof(*ret));

    for (size_t i = 0; i < config->schedules_n; i++) {
        if (selected == NULL || selected[i])
            find_gaps(c, config, &config->schedules[i], &ret[i]);
    }
    return ret;
}

struct gaps new_gaps(const struct gaps *old, const struct gaps *new)
{
    struct gaps ret = {0};
    size_t first = 0;

    VEC_EACH (new, const struct gap, gap) {
        int64_t at = gap->intended ? gap->until_ms : gap->from_ms;

        while (first < old->n && old->v[first].until_ms <= gap->from_ms)
            first++;
        for (size_t i = first; i < old->n && old->v[i].from_ms < gap->until_ms; i++) {
            if (old->v[i].intended)
                continue;
            if (at < old->v[i].from_ms)
                gaps_add(&ret, (struct gap){.from_ms = at, .until_ms = old->v[i].from_ms});
            at = max_i64(at, old->v[i].until_ms);
        }
        if (at < gap->until_ms)
            gaps_add(&ret, (struct gap){.from_ms = at, .until_ms = gap->until_ms});
    }
    return ret;
}

/* `kind` is "schedule" or "team". Recurring gaps are reported as one row. */
static void report_gaps(const struct comparison *c, const char *kind, struct str name,
                        struct str zone, const struct gaps *old, const struct gaps *new)
{
    struct gaps gaps = new_gaps(old, new);
    struct buf more CLEARED = BUF_EMPTY;
    struct json_writer *w;

    if (gaps.n == 0)
        return;
    if (gaps.n > 1)
        buf_add_fmt(&more, ", and in %zu later period%s", gaps.n - 1, gaps.n > 2 ? "s" : "");
    w = plan_report_add(c->report, PART_GAPS, "No one is on call for %s %s from %s until %s%s%s.",
                        kind, plan_report_quote(c->report, name),
                        comparison_time(c, zone, gaps.v[0].from_ms),
                        gaps.v[0].until_ms == c->until_wall_ms ? "at least " : "",
                        comparison_time(c, zone, gaps.v[0].until_ms), more.p);
    json_put_str(w, kind, name);
    json_key_array(w, "periods");
    VEC_EACH (&gaps, const struct gap, gap)
        JSON_OBJECT(w, KV_TIME("from", gap->from_ms), KV_TIME("until", gap->until_ms));
    json_close_array(w);
    VEC_CLEAR(&gaps);
}

static void compare_team(const struct comparison *c, const struct team *new,
                         struct gaps *const by_schedule[SIDES])
{
    const struct team *teams[SIDES] = {global_config_find_team(c->configs[SIDE_OLD], new->name),
                                       new};
    struct reach reach[SIDES] = {{.wakes = teams[SIDE_OLD] == NULL}, {.wakes = false}};
    struct gaps gaps[SIDES] = {{0}, {0}};

    for (enum side side = 0; side < SIDES; side++) {
        if (teams[side] == NULL)
            continue;
        reach_add_policy(&reach[side], teams[side]);
        gaps[side] = reach_gaps(&reach[side], teams[side], c->configs[side], by_schedule[side]);
    }
    if (gaps[SIDE_NEW].n > 0)
        report_gaps(c, "team", new->name, reach[SIDE_NEW].schedules.v[0]->time_zone,
                    &gaps[SIDE_OLD], &gaps[SIDE_NEW]);
    if (reach[SIDE_OLD].wakes && !reach[SIDE_NEW].wakes)
        JSON_PUT(
            plan_report_add(c->report, PART_GAPS,
                            "Team %s is paged only by email or chat, which is unlikely to wake "
                            "anyone.",
                            plan_report_quote(c->report, new->name)),
            KV("team", new->name));
    for (enum side side = 0; side < SIDES; side++) {
        VEC_CLEAR(&gaps[side]);
        reach_clear(&reach[side]);
    }
}

void compare_gaps(const struct comparison *c)
{
    compare_gaps_of(c, NULL, NULL);
}

void compare_gaps_of(const struct comparison *c, const bool *teams, const bool *schedules)
{
    const struct global_config *old = c->configs[SIDE_OLD], *new = c->configs[SIDE_NEW];
    struct gaps *by_schedule[SIDES] = {schedule_gaps(c, SIDE_OLD, schedules),
                                       schedule_gaps(c, SIDE_NEW, schedules)};

    plan_report_checked(c->report, PART_GAPS);
    for (size_t i = 0; i < new->teams_n; i++) {
        if (teams == NULL || teams[i])
            compare_team(c, &new->teams[i], by_schedule);
    }
    for (size_t i = 0; i < new->schedules_n; i++) {
        const struct schedule *s = &new->schedules[i];
        const struct schedule *was = global_config_find_schedule(old, s->name);

        report_gaps(c, "schedule", s->name, s->time_zone,
                    was != NULL ? &by_schedule[SIDE_OLD][was - old->schedules] : &(struct gaps){0},
                    &by_schedule[SIDE_NEW][i]);
    }
    for (enum side side = 0; side < SIDES; side++) {
        for (size_t i = 0; i < c->configs[side]->schedules_n; i++)
            VEC_CLEAR(&by_schedule[side][i]);
        free(by_schedule[side]);
    }
}
