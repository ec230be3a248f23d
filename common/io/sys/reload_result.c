#include "common/io/sys/reload_result.h"

#include "common/io/sys/clock_and_entropy.h"

bool reload_status_record_failure(struct reload_status *s, const char *reason)
{
    bool changed =
        !reload_status_is_failing(s) || strncmp(s->reason, reason, sizeof(s->reason) - 1) != 0;

    if (!reload_status_is_failing(s))
        s->failing_wall_ms = max_i64(clock_wall_ms(), 1);
    (void)snprintf(s->reason, sizeof(s->reason), "%s", reason);
    return changed;
}

void reload_status_record_success(struct reload_status *s)
{
    *s = (struct reload_status){0};
}
