/* Lets a simulation skip the flushes that cannot send anything. The remaining flushes keep their
 * times. The caller must count the flushes with group_count_flush. */
#pragma once

#include "common/core/group/groups.h"

/* Skips the flushes up to and including `until_mono_ms`. Call it at the time of a flush. */
void group_skip_flushes(struct groups *g, struct group *group, int64_t until_mono_ms,
                        struct now now);
/* Restores the skipped flushes that are still in the future. */
void group_resume_flushes(struct groups *g, struct group *group, struct now now);
