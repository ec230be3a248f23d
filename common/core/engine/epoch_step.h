/* By how much an epoch rises after a loss. One backup may be restored twice, and the second life
 * must not give out the first one's numbers: so the step differs from start to start. It is small,
 * as global nodes refuse an epoch that is a million ahead of their own. */
#pragma once

#include "common/base/hash.h"
#include "common/core/engine/engine.h"

#define EPOCH_STEP_MAX 4096

static inline uint64_t epoch_step(const struct engine_start *start)
{
    return 1 + fnv1a_64(FNV1A_64_BASIS, start->boot, strlen(start->boot)) % EPOCH_STEP_MAX;
}
