/* The origin of the monotonic clock, which every source of a struct now must add. */
#pragma once

#include "common/base/base.h"

/* The monotonic time at which a machine boots. The core places stored and replicated events on this
 * clock by their age, and uses 0 for an event that has not happened. With this origin, events from
 * before the boot have positive times too, so no timer depends on the uptime (M10). */
#define MONO_ORIGIN_MS (3650 * MS_PER_DAY)
