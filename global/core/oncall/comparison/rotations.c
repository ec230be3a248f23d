/* Suggests how to change the users of a rotation without moving its current shift. */
#include "global/core/config/local_time.h"
#include "global/core/config/rotation.h"
#include "global/core/oncall/comparison/comparison.h"

static void compare_layer(const struct comparison *c, const struct schedule *s, size_t layer,
                          const struct schedule_layer *old)
{
    int64_t local_ms;
    struct start_search search = {s->time_zone, c->from_wall_ms, zones_of_templates(&c->zones),
                                  .budget = INT64_MAX};

    if (!rotation_find_start(old, &s->layers[layer], search, &local_ms))
        return;
    (void)plan_report_add(c->report, PART_NOTES,
                          "The change moves the current shift in layer %zu of schedule %s. To keep "
                          "that shift, set the layer's start to %s.",
                          layer + 1, plan_report_quote(c->report, s->name),
                          local_time_format(local_ms, plan_report_arena(c->report)).p);
}

void compare_rotations(const struct comparison *c)
{
    const struct global_config *new = c->configs[SIDE_NEW];

    for (const struct schedule *s = new->schedules; s < new->schedules + new->schedules_n; s++) {
        const struct schedule *old = global_config_find_schedule(c->configs[SIDE_OLD], s->name);

        if (old == NULL || old->layers_n != s->layers_n || !str_eq(old->time_zone, s->time_zone))
            continue;
        for (size_t i = 0; i < s->layers_n; i++)
            compare_layer(c, s, i, &old->layers[i]);
    }
}
