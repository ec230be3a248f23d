/* What of the global engine's output goes into the node's history: alerts as edges tell of them,
 * and what happens to incidents. A fact is a line at the node where it arises, and at no other;
 * docs/operate/history.md has the fields. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/io/history/history.h"
#include "global/io/history_repeats.h"

void history_facts_take(struct history *h, struct history_repeats *repeats, const char *node,
                        const struct engine_output *o, struct now now);
