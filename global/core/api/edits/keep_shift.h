/* Adjusts the changed layers of a schedule so that the people of the current turn finish it.
 *
 * It takes two passes, because the second one needs the result of the first one as a loaded layer.
 * Both change `written`, which is the new layer as the files would have it. */
#pragma once

#include "common/base/yaml/yaml.h"
#include "global/core/config/rotation.h"

struct layer_change {
    const struct schedule_layer *old, *new;
    struct yaml_node *written;
    struct str zone;
    int64_t now_wall_ms;
    struct interval_zones zones;
    struct arena *arena;
};

/* Gives a `leaves` date to people who were removed during their turn, and a `joins` date to people
 * who were added to it. Returns the people who leave. */
struct people_set keep_shift_members(const struct layer_change *c);
/* Moves `start` by whole turns. Returns the new start, or "" if it stays. */
struct str keep_shift_start(const struct layer_change *c, int64_t budget);

/* Returns the position in `new` at which the rotation continues after the entry `last` of `old`. */
size_t entry_following(const struct schedule_layer *old, const struct layer_entry *last,
                       const struct schedule_layer *new);
