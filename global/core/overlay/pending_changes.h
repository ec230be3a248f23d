/* Describes the changes of a rotation that are scheduled for later. See layer_versions.h. */
#pragma once

#include "global/core/config/people.h"

struct template_zones;

/* Returns sentences that say when the layer replaces its previous version, and who joins or leaves
 * then. Returns "" unless that is after `wall_ms`. */
struct str pending_change_text(const struct schedule *s, size_t layer, int64_t wall_ms,
                               const struct template_zones *zones, struct arena *a);
