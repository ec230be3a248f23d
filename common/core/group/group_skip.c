#include "common/core/group/group_skip.h"

#include "common/core/group/groups_internal.h"

void group_skip_flushes(struct groups *g, struct group *group, int64_t until_mono_ms,
                        struct now now)
{
    int64_t interval_ms = group->route->group_interval_ms;
    int64_t skipped = (until_mono_ms - now.mono_ms) / interval_ms;

    if (skipped > 0)
        group_reschedule(g, group, (skipped + 1) * interval_ms, now);
}

void group_resume_flushes(struct groups *g, struct group *group, struct now now)
{
    int64_t interval_ms = group->route->group_interval_ms;
    int64_t left_ms = group->timer.at_ms - now.mono_ms;

    if (group->flushes > 0 && left_ms > interval_ms)
        group_reschedule(g, group, (left_ms - 1) % interval_ms + 1, now);
}
