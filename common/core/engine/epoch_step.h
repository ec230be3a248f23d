/* Computes how much an epoch increases after data loss.
 *
 * The increment differs at each start, because the same backup may be restored twice and the second
 * run must not reuse the first run's numbers. It is small because global nodes reject an epoch that
 * is a million ahead of the one they know. */
#pragma once

#include "common/base/hash.h"
#include "common/core/engine/engine.h"

#define EPOCH_STEP_MAX 4096

static inline uint64_t epoch_step(const struct engine_start *start)
{
    return 1 + str_hash(str_from(start->boot)) % EPOCH_STEP_MAX;
}
