/* A change that takes effect at a date ends a layer, and starts the next layer in the list at the
 * same time. Such layers are versions of one rotation, and the editors show only the last one. */
#pragma once

#include "global/core/config/people.h"

/* Returns whether the next layer in the list is a later version of this one. */
bool layer_is_replaced(const struct schedule *s, size_t layer);
size_t layer_first_version(const struct schedule *s, size_t layer);
bool layer_has_ended(const struct schedule *s, size_t layer, int64_t wall_ms,
                     struct interval_zones zones);
/* Returns whether the editors show the layer. This is true for at least one layer. */
bool layer_is_editable(const struct schedule *s, size_t layer, int64_t wall_ms,
                       struct interval_zones zones);

/* Returns the list of layers as it was written. */
struct yaml_node *layers_written(const struct schedule *s, struct arena *a);
/* Returns whether two written layers have the same settings. */
bool layers_are_equal(const struct yaml_node *x, const struct yaml_node *y);
/* Returns the layers as JSON, without the replaced versions that have ended. */
struct str layers_remaining_json(const struct schedule *s, int64_t wall_ms,
                                 struct interval_zones zones, struct arena *a);
/* Returns whether `rest` has the layers of `s`, apart from any replaced versions. */
bool layers_remain_in(const struct schedule *s, const struct schedule *rest, struct arena *a);
