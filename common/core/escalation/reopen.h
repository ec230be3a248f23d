/* Timing rules for incidents that fire again after resolving.
 *
 * If an alert fires again within the reopen window, the incident reopens with its escalation step
 * and acknowledgements. After the window, the alert opens a new incident. An acknowledgement ends
 * if the resolved notification was due before the incident reopened. After a shorter gap, it lasts
 * for one more window. A snooze lasts until its own end. See docs/decisions/ack-after-the-end.md.
 *
 * Both tiers must use these rules. Otherwise one tier would page for an incident that the other
 * considers acknowledged. */
#pragma once

#include "common/base/now.h"

/* Reason given in pages and notices for an incident that reopened after its resolved notification
 * was sent. */
#define REASON_FIRING_AGAIN "firing_again"
/* Delay before the resolved notification. It prevents a resolved notification followed by a new
 * page when Prometheus replicas disagree for one evaluation. */
#define RESOLVED_DELAY_MS (15 * MS_PER_S)

/* Returns the delay between an incident resolving and its resolved notification. An incident counts
 * as flapping once it has reopened after such a notification. */
static inline int64_t reopen_resolved_delay_ms(bool flapping, int64_t window_ms)
{
    return flapping || window_ms < RESOLVED_DELAY_MS ? window_ms : RESOLVED_DELAY_MS;
}

static inline bool reopen_within_window(int64_t resolved_mono_ms, int64_t window_ms, struct now now)
{
    return now.mono_ms - resolved_mono_ms < window_ms;
}

/* Returns when the acknowledgement of a reopened incident expires. again_mono_ms is the time at
 * which the incident started firing again. */
static inline int64_t reopen_ack_ends_mono(int64_t again_mono_ms, int64_t window_ms)
{
    return again_mono_ms + window_ms;
}
