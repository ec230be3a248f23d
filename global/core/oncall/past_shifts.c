#include "global/core/oncall/past_shifts.h"

#include "common/base/arrays.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"

struct past_shifts past_shifts_of(const struct global *g, const struct schedule *s, struct arena *a)
{
    return (struct past_shifts){.served = served_shifts_of(g, s->name),
                                .config = node_config(g),
                                .now_wall_ms = node_now(g).wall_ms,
                                .arena = a};
}

/* Returns the first record that ends after the time, or NULL. */
static const struct served_shift *find_record(const struct served_position *p, int64_t wall_ms)
{
    size_t low = 0, high = p->n;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (p->v[middle].until_wall_ms <= wall_ms)
            low = middle + 1;
        else
            high = middle;
    }
    return low < p->n ? &p->v[low] : NULL;
}

static struct people_set people_of(const struct past_shifts *past, const struct served_shift *s)
{
    struct people_set ret = {.n = 0};
    struct str rest = str_from(s->users), name;

    while (rest.n > 0 && ret.n < PEOPLE_SET_MAX && str_split(&rest, ',', &name)) {
        const struct person *p = global_config_find_user(past->config, name);
        const struct person deleted = {.user.name = name, .is_missing = true};

        people_set_add(&ret, p != NULL ? p : arena_copy(past->arena, &deleted, sizeof(deleted)));
    }
    return ret;
}

struct shift past_shifts_correct(const struct past_shifts *past, int64_t wall_ms,
                                 struct shift computed)
{
    const struct served_shift *s =
        wall_ms < past->now_wall_ms ? find_record(&past->served, wall_ms) : NULL;
    struct people_set people;

    if (s == NULL)
        return computed;
    if (s->from_wall_ms > wall_ms) {
        computed.until_wall_ms = min_i64(computed.until_wall_ms, s->from_wall_ms);
        return computed;
    }
    computed.until_wall_ms = min_i64(computed.until_wall_ms, s->until_wall_ms);
    people = people_of(past, s);
    /* A record from time 0 covers the time before the schedule was added. */
    if (s->from_wall_ms == 0 || people_set_equal(&people, &computed.people))
        return computed;
    return (struct shift){.people = people,
                          .planned = people,
                          .until_wall_ms = min_i64(computed.until_wall_ms, past->now_wall_ms)};
}
