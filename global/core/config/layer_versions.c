#include "global/core/config/layer_versions.h"

#include "global/core/config/local_time.h"
#include "global/core/config/written_value.h"

static bool ends_where_next_starts(const struct schedule *s, size_t layer)
{
    return layer + 1 < s->layers_n && s->layers[layer].end_local_ms != 0 &&
           s->layers[layer].end_local_ms == s->layers[layer + 1].start_local_ms;
}

bool layer_is_replaced(const struct schedule *s, size_t layer)
{
    size_t last = layer;
    bool is_single_shift;

    while (ends_where_next_starts(s, last))
        last++;
    /* Consecutive single shifts, such as those for holidays, are independent of each other. */
    is_single_shift = s->layers[last].entries_n == 1 && s->layers[last].end_local_ms != 0;
    return last > layer && !is_single_shift;
}

size_t layer_first_version(const struct schedule *s, size_t layer)
{
    while (layer > 0 && layer_is_replaced(s, layer - 1))
        layer--;
    return layer;
}

bool layer_has_ended(const struct schedule *s, size_t layer, int64_t wall_ms,
                     struct interval_zones zones)
{
    int64_t end_local_ms = s->layers[layer].end_local_ms;

    return end_local_ms != 0 && zone_instant_of_local(s->time_zone, end_local_ms, zones) <= wall_ms;
}

bool layer_is_editable(const struct schedule *s, size_t layer, int64_t wall_ms,
                       struct interval_zones zones)
{
    if (!layer_has_ended(s, layer, wall_ms, zones))
        return !layer_is_replaced(s, layer);
    for (size_t i = 0; i < layer; i++) {
        if (!layer_has_ended(s, i, wall_ms, zones))
            return false;
    }
    return layer + 1 == s->layers_n;
}

/* ---- written layers ---- */

struct yaml_node *layers_written(const struct schedule *s, struct arena *a)
{
    const struct json_view *list;

    if (json_view_parse(s->written_layers, a, &list, NULL) < 0)
        list = NULL;
    return written_value_yaml(list, 0, a);
}

bool layers_are_equal(const struct yaml_node *x, const struct yaml_node *y)
{
    struct arena *a CLEARED_ARENA = arena_new(KIB(1));

    return edit_value_hash(written_value_json(x, NULL, a)) ==
           edit_value_hash(written_value_json(y, NULL, a));
}

struct str layers_remaining_json(const struct schedule *s, int64_t wall_ms,
                                 struct interval_zones zones, struct arena *a)
{
    struct yaml_node *list = layers_written(s, a);
    size_t n = 0;

    for (size_t i = 0; i < list->n; i++) {
        if (i >= s->layers_n || !layer_is_replaced(s, i) || !layer_has_ended(s, i, wall_ms, zones))
            list->items[n++] = list->items[i];
    }
    list->n = n;
    return written_value_json(list, NULL, a);
}

bool layers_remain_in(const struct schedule *s, const struct schedule *rest, struct arena *a)
{
    const struct yaml_node *all = layers_written(s, a), *others = layers_written(rest, a);
    size_t found = 0;

    for (size_t i = 0; i < all->n && i < s->layers_n; i++) {
        if (found < others->n && layers_are_equal(all->items[i], others->items[found]))
            found++;
        else if (!layer_is_replaced(s, i))
            return false;
    }
    return found == others->n;
}
