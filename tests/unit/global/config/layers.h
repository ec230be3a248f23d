/* Builds schedule layers without a configuration file. */
#pragma once

#include "global/core/config/rotation.h"

/* Gives each of the layer's people a turn of their own, and computes the derived members. */
static inline void layer_finish(struct schedule_layer *l, struct arena *a)
{
    struct layer_entry *entries = ARENA_ARRAY(a, struct layer_entry, l->people_n);

    for (size_t i = 0; i < l->people_n; i++)
        entries[i] = (struct layer_entry){.people = &l->people[i], .n = 1, .index = i};
    l->entries = entries;
    l->entries_n = l->people_n;
    rotation_prepare(l, a);
}
