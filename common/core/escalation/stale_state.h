/* What both tiers must agree on when they judge state that its owner cannot confirm. */
#pragma once

#include "common/base/str.h"
#include "common/core/escalation/lease_times.h"

/* A resolved alert remains a source for this long, because symptoms outlast their cause (M5). */
#define INHIBITION_LINGER_MS MS_PER_MIN

/* An inhibition ends this long after it was last confirmed. */
#define UNCONFIRMED_INHIBITION_MS (10 * MS_PER_MIN)

/* An edge whose clock is ahead takes a firing alert for a resolved one. Another edge's resolve
 * therefore counts only if its end time is at most this far in the future. */
#define RESOLVE_AHEAD_MAX_MS (30 * MS_PER_S)

/* Edges on standby do not page for held alerts until the first of these two limits. */
struct standby_hold {
    int64_t for_ms;        /* Counted from the loss of contact. 0 if the alerts are not held. */
    int64_t until_wall_ms; /* The start of support hours, the end of a silence, or 0. */
    uint64_t alerts_hash; /* Changes with the alerts, so that the edges receive their list again. */
    /* 1 if a reassignment overrides the reported suppressions, and 2 if a request overrides all. */
    int64_t overrides;
};

/* Returns whether two edges' start times of an alert belong to the same firing. They are equal,
 * unless the sender has omitted startsAt and each edge has used the arrival time instead. */
static inline bool is_same_firing(int64_t a_wall_ms, int64_t b_wall_ms)
{
    return (uint64_t)max_i64(a_wall_ms, b_wall_ms) - (uint64_t)min_i64(a_wall_ms, b_wall_ms) <
           MS_PER_S;
}

/* An alert that is posted without startsAt gets its end time as its start time. Such a start time
 * identifies no firing. The margin allows for a clock error. */
static inline bool start_is_in_future(int64_t starts_wall_ms, int64_t now_wall_ms)
{
    return starts_wall_ms > MS_PER_MIN && starts_wall_ms - MS_PER_MIN > now_wall_ms;
}

/* The most alerts of disconnected edges to which a peer applies its silences. */
#define ORPHANED_ALERTS_MAX 200
