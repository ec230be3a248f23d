/* Classifies the claim of a step, which determines whether its pages are marked as possible
 * duplicates (M8). */
#pragma once

#include "global/core/incident/incident.h"
#include "global/core/paging/paging_node_selection.h"

/* Call it before the step that was due at `due_mono_ms` is recorded. */
void claim_next_step(const struct global *g, struct incident *i, enum pager who,
                     int64_t due_mono_ms);
