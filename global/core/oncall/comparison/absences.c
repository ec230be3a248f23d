/* Finds the periods in which an absent user is paged under the new configuration only. */
#include "common/base/vec.h"
#include "global/core/oncall/comparison/comparison.h"

static struct str subject_of(const struct absence_conflict *c)
{
    return c->schedule != NULL ? c->schedule->name : c->team->name;
}

static struct gaps periods_before(const struct absence_conflicts *old,
                                  const struct absence_conflict *new)
{
    VEC_EACH (old, const struct absence_conflict, c) {
        if ((c->schedule != NULL) == (new->schedule != NULL) &&
            str_eq(subject_of(c), subject_of(new)))
            return c->periods;
    }
    return (struct gaps){0};
}

static void report_conflict(struct plan_report *r, const struct conflict_search *search,
                            const struct absence_conflict *c)
{
    struct json_writer *w = plan_report_add(r, PART_ABSENCES, "%s",
                                            plan_report_quote(r, absence_conflict_text(search, c)));

    JSON_PUT(w, KV("id", c->absence->id), KV("user", c->absence->user));
    json_put_str(w, c->schedule != NULL ? "schedule" : "team", subject_of(c));
    json_key_array(w, "periods");
    VEC_EACH (&c->periods, const struct gap, period)
        JSON_OBJECT(w, KV_TIME("from", period->from_ms), KV_TIME("until", period->until_ms));
    json_close_array(w);
}

void compare_absence(const struct comparison *c, const struct absence *absence, size_t *lookups)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct conflict_search search = {.overrides = c->overrides,
                                     .zones = &c->zones,
                                     .now_wall_ms = c->from_wall_ms,
                                     .with_later_steps = true,
                                     .lookups = *lookups,
                                     .arena = a};
    struct absence_conflicts conflicts[SIDES];

    for (enum side side = 0; side < SIDES; side++) {
        search.config = c->configs[side];
        conflicts[side] = absence_conflicts(&search, absence);
    }
    *lookups = search.lookups;
    VEC_EACH (&conflicts[SIDE_NEW], struct absence_conflict, conflict) {
        struct gaps before = periods_before(&conflicts[SIDE_OLD], conflict);

        conflict->periods = new_gaps(&before, &conflict->periods);
        if (conflict->periods.n > 0)
            report_conflict(c->report, &search, conflict);
        VEC_CLEAR(&conflict->periods);
    }
}

void compare_absences(const struct comparison *c, const struct absences *absences)
{
    plan_report_checked(c->report, PART_ABSENCES);
    VEC_EACH (absences, const struct absence, absence)
        compare_absence(c, absence, &(size_t){SIZE_MAX});
}
