/* Tracks the clock offsets of the global nodes, as measured from heartbeat responses. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

#define UPLINK_CLOCKS_AGREE_MS MS_PER_MIN /* Clocks that differ by less than this agree. */

struct uplink;

struct uplink_clock {
    struct str name; /* name of the global node; borrowed */
    int64_t ahead_ms;
    int64_t corrected_ms; /* the correction that the node adds to its own system clock */
};

/* Stores in `ret` the clock offsets of the nodes that have responded within the last minute, and
 * returns their number. `ret` must have room for UPLINK_GLOBALS_MAX entries. The offsets compare
 * the system clocks of the two machines, without the corrections that either side applies. */
size_t uplink_clocks(const struct uplink *u, struct now now, struct uplink_clock *ret);
/* Returns how many of the `n` clocks agree with a clock that is `ahead_ms` ahead. */
size_t uplink_clocks_agreeing(const struct uplink_clock *v, size_t n, int64_t ahead_ms);
/* Returns whether the system clock of the global node `name` disagrees with the local one, and the
 * local one is in the majority. */
bool uplink_clock_is_outvoted(const struct uplink *u, struct str name, struct now now);
void uplink_clock_corrected(struct uplink *u, int64_t corrected_ms);
/* Returns the value last passed to uplink_clock_corrected. */
int64_t uplink_clock_correction_ms(const struct uplink *u);
/* Adjusts the stored offsets after the local system clock has jumped forward by `by_ms` (backward
 * if negative). */
void uplink_clock_stepped(struct uplink *u, int64_t by_ms);
