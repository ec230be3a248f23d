/* The current time as the core sees it. The event loop or the simulator reads the clocks once per
 * input and passes the result in. */
#pragma once

#include "common/base/base.h"

struct now {
    int64_t mono_ms; /* CLOCK_BOOTTIME, for delays and deadlines. It never jumps. */
    int64_t wall_ms; /* Unix time, for timestamps shown to users or sent to peers. It may jump. */
};

#define TIME_NEVER INT64_MAX
