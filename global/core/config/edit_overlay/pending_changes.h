/* Describes the changes of a rotation that are scheduled for later. See layer_versions.h. */
#pragma once

#include "global/core/config/people.h"

struct template_zones;

/* Returns whether the layer only continues its previous version, which it must have. Undoing a
 * pending change leaves such a layer. */
bool pending_change_is_empty(const struct schedule *s, size_t layer);
/* Returns sentences that say when the layer replaces its previous version, and who joins or leaves
 * then. Returns "" unless that is after `wall_ms` and changes something. */
struct str pending_change_text(const struct schedule *s, size_t layer, int64_t wall_ms,
                               const struct template_zones *zones, struct arena *a);
