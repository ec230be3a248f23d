/* Combines the stored layers of a schedule with the changed ones, so that the change takes effect
 * at a date. The result uses only `start` and `end`, so it is an ordinary list of layers.
 *
 * A changed layer takes over at its first handoff on or after the date, and its previous version
 * (config/layer_versions.h) runs until then. Layers that have ended are dropped. */
#pragma once

#include "global/core/config/people.h"

#define NO_ORIGIN SIZE_MAX

enum effective { EFFECTIVE_NOW, EFFECTIVE_NEXT_HANDOFF, EFFECTIVE_DATE };

struct dated_change {
    const struct schedule *old, *new;
    const struct yaml_node *written; /* The layers of `new`, as the author wrote them. */
    const size_t *origins; /* For each new layer, a different editable old layer or NO_ORIGIN. */
    enum effective effective;
    int64_t date_wall_ms, now_wall_ms;
    struct interval_zones zones;
    struct arena *arena;
};

struct dated_layers {
    struct yaml_node *written;
    const struct schedule_layer **sources; /* The old or new layer from which each was made. */
    int64_t first_wall_ms, last_wall_ms;   /* When the first and the last layer change, or 0. */
    int64_t displaced_wall_ms; /* The date of a pending change that this one replaces, or 0. */
    size_t displaced_layer;    /* The old layer that starts at that date. */
};

MUST_CHECK int dated_change_apply(const struct dated_change *c, struct dated_layers *ret,
                                  struct err *err);
