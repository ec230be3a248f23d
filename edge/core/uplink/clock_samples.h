/* The clocks of the global nodes, as the answers to heartbeats tell them. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

struct uplink;

struct uplink_clock {
    struct str name; /* the node's; lent */
    int64_t ahead_ms;
    int64_t corrected_ms; /* the time that it goes by is so far ahead of its machine's */
};

/* Of those that have answered within the last minute; ret has room for UPLINK_GLOBALS_MAX. Compared
 * are the machines' own clocks: ours may be corrected by `corrected_ms` in what `now` says. */
size_t uplink_clocks(const struct uplink *u, struct now now, struct uplink_clock *ret);
void uplink_clock_corrected(struct uplink *u, int64_t corrected_ms);
/* Returns the value last passed to uplink_clock_corrected. */
int64_t uplink_clock_correction_ms(const struct uplink *u);
void uplink_clock_set(struct uplink *u, int64_t by_ms); /* this machine's own, forward */
