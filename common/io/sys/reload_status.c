#include "common/io/sys/reload_status.h"

#include "common/io/sys/clock.h"

bool load_state_failed(struct load_state *s, const char *reason)
{
    bool changed = !load_state_fails(s) || strncmp(s->reason, reason, sizeof(s->reason) - 1) != 0;

    if (!load_state_fails(s))
        s->failing_wall_ms = max_i64(clock_wall_ms(), 1);
    (void)snprintf(s->reason, sizeof(s->reason), "%s", reason);
    return changed;
}

void load_state_taken(struct load_state *s)
{
    *s = (struct load_state){0};
}
