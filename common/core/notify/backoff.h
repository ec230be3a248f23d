/* Exponential backoff that matches Alertmanager's notification retries. The first attempt is
 * immediate. Later delays are 500 ms × 1.5ⁿ, capped at 60 s, with ±50% jitter. Each delay is
 * measured from the start of the previous attempt. */
#pragma once

#include "common/base/now.h"
#include "common/base/rand.h"

#define RETRY_FIRST_MS 500
#define RETRY_CAP_MS (60 * MS_PER_S)
/* Longest delay that a receiver may request. It allows for jitter on top of the cap, as the backoff
 * does. */
#define RETRY_AFTER_MAX_MS (RETRY_CAP_MS * 3 / 2)

/* Returns the delay before the next attempt. `attempts` is the number made so far, at least 1. */
int64_t retry_delay_ms(struct rand *r, unsigned attempts);

/* Returns the time of the next attempt, which is began_mono_ms plus the backoff, but at least
 * at_least_ms from now. at_least_ms is the delay requested by the receiver, or 0. It is capped at
 * RETRY_AFTER_MAX_MS because a page cannot wait for an hour. */
int64_t retry_at_ms(struct rand *r, unsigned attempts, int64_t began_mono_ms, int64_t now_mono_ms,
                    int64_t at_least_ms);
