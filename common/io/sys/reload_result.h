/* Tracks whether the last reload of a set of files succeeded. Each component that reloads files at
 * run time keeps one of these structs. After a failed reload the previously loaded content stays
 * active, and the failure is recorded here until a reload succeeds. */
#pragma once

#include "common/base/err.h"

struct reload_status {       /* All zero if the last load succeeded. */
    int64_t failing_wall_ms; /* Time of the first failure since the last success, or 0. */
    char reason[480];        /* Error message of the last attempt. */
};

/* Records a failed load. Returns true if the previous load succeeded or failed for a different
 * reason. */
bool reload_status_record_failure(struct reload_status *s, const char *reason);
void reload_status_record_success(struct reload_status *s);

static inline bool reload_status_is_failing(const struct reload_status *s)
{
    return s->failing_wall_ms != 0;
}
