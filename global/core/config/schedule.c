#include "global/core/config/schedule.h"

#include "global/core/config/rotation.h"

/* ---- overrides ---- */

static const struct person *substitute(const struct person *who, const struct schedule_override *o)
{
    if (who == o->instead_of)
        return o->person;
    return o->swap && who == o->person ? o->instead_of : who;
}

static struct people_set apply_override(const struct people_set *people,
                                        const struct schedule_override *o)
{
    struct people_set ret = {.n = 0};

    if (o->instead_of == NULL)
        return (struct people_set){.v = {o->person}, .n = 1};
    for (size_t i = 0; i < people->n; i++)
        people_set_add(&ret, substitute(people->v[i], o));
    return ret;
}

static bool override_is_active(const struct schedule_override *o, int64_t wall_ms)
{
    return o->starts_wall_ms <= wall_ms && wall_ms < o->ends_wall_ms;
}

/* Returns whether the override at index `at` repeats an earlier active swap between the same two
 * people. A user who enters a swap twice does not want to undo it. */
static bool is_repeated_swap(struct schedule_overrides o, size_t at, int64_t wall_ms)
{
    const struct schedule_override *v = &o.v[at];

    for (size_t i = 0; v->swap && i < at; i++) {
        const struct schedule_override *w = &o.v[i];

        if (w->swap && override_is_active(w, wall_ms) &&
            ((w->person == v->person && w->instead_of == v->instead_of) ||
             (w->person == v->instead_of && w->instead_of == v->person)))
            return true;
    }
    return false;
}

/* ---- shifts ---- */

struct shift schedule_at(const struct schedule *s, struct schedule_overrides o, int64_t wall_ms,
                         struct interval_zones zones)
{
    struct shift ret = {.until_wall_ms = INT64_MAX};

    for (size_t i = s->layers_n; i-- > 0 && ret.planned.n == 0;)
        ret.planned = rotation_at(&s->layers[i], s->time_zone, wall_ms, zones, &ret.until_wall_ms);
    ret.people = ret.planned;
    for (size_t i = 0; i < o.n; i++) {
        const struct schedule_override *v = &o.v[i];

        if (v->ends_wall_ms <= wall_ms)
            continue;
        if (override_is_active(v, wall_ms) && !is_repeated_swap(o, i, wall_ms))
            ret.people = apply_override(&ret.people, v);
        ret.until_wall_ms = min_i64(
            ret.until_wall_ms, v->starts_wall_ms > wall_ms ? v->starts_wall_ms : v->ends_wall_ms);
    }
    if (ret.people.n == 0) {
        ret.intended_gap = named_interval_contains(&s->intended_gaps, wall_ms, zones);
        ret.until_wall_ms =
            min_i64(ret.until_wall_ms, named_interval_until(&s->intended_gaps, wall_ms, zones));
    }
    return ret;
}

bool shift_continues(const struct shift *shift, const struct shift *next)
{
    return people_set_equal(&shift->people, &next->people) &&
           people_set_equal(&shift->planned, &next->planned) &&
           shift->intended_gap == next->intended_gap;
}

struct shift schedule_shift(const struct schedule *s, struct schedule_overrides o, int64_t wall_ms,
                            int64_t end_wall_ms, struct interval_zones zones)
{
    struct shift ret = schedule_at(s, o, wall_ms, zones);

    while (ret.until_wall_ms < end_wall_ms) {
        struct shift next = schedule_at(s, o, ret.until_wall_ms, zones);

        if (!shift_continues(&ret, &next))
            return ret;
        ret.until_wall_ms = next.until_wall_ms;
    }
    ret.until_wall_ms = end_wall_ms;
    return ret;
}

bool schedule_has_member(const struct schedule *s, struct str user, int64_t wall_ms,
                         struct interval_zones zones)
{
    for (size_t i = 0; i < s->layers_n; i++) {
        if (rotation_has_member(&s->layers[i], s->time_zone, user, wall_ms, zones))
            return true;
    }
    return false;
}
