#include "global/core/config/schedule.h"

#include "global/core/config/local_time.h"

/* ---- layers ---- */

/* Returns the person whose turn it is in the layer, or NULL before the first turn. Lowers *until to
 * the time of the next handoff. */
static const struct person *person_in_rotation(const struct schedule *s,
                                               const struct schedule_layer *l, int64_t wall_ms,
                                               struct interval_zones zones, int64_t *until)
{
    int64_t local_ms = wall_ms + interval_offset_ms(s->time_zone, wall_ms, zones);
    int64_t turns = (local_ms - l->start_local_ms) / l->every_ms, next;

    if (l->people_n == 1 && l->start_local_ms == 0)
        return l->people[0];
    if (local_ms < l->start_local_ms)
        turns = -1;
    /* After the clocks go back, the local time can be earlier than a handoff that has already
     * happened. */
    while ((next = zone_instant_of_local(
                s->time_zone, l->start_local_ms + (turns + 1) * l->every_ms, zones)) <= wall_ms)
        turns++;
    *until = min_i64(*until, next);
    return turns < 0 ? NULL : l->people[(size_t)turns % l->people_n];
}

static const struct person *layer_at(const struct schedule *s, const struct schedule_layer *l,
                                     int64_t wall_ms, struct interval_zones zones, int64_t *until)
{
    if (l->time_intervals.n > 0) {
        *until = min_i64(*until, named_interval_until(&l->time_intervals, wall_ms, zones));
        if (!named_interval_contains(&l->time_intervals, wall_ms, zones))
            return NULL;
    }
    return person_in_rotation(s, l, wall_ms, zones, until);
}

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

struct shift schedule_at(const struct schedule *s, struct schedule_overrides o, int64_t wall_ms,
                         struct interval_zones zones)
{
    struct shift ret = {.until_wall_ms = INT64_MAX};

    for (size_t i = s->layers_n; i-- > 0 && ret.planned.n == 0;) {
        const struct person *p = layer_at(s, &s->layers[i], wall_ms, zones, &ret.until_wall_ms);

        if (p != NULL)
            people_set_add(&ret.planned, p);
    }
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
    return ret;
}

bool shift_continues(const struct shift *shift, const struct shift *next)
{
    return people_set_equal(&shift->people, &next->people) &&
           people_set_equal(&shift->planned, &next->planned);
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
