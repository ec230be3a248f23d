/* Describes whether an alert is suppressed and why, as shown by the API. The API code does not
 * evaluate silences or inhibitions itself. At query time, it calls an alert_status_fn of the
 * serving tier for each alert whose status a filter or a listing needs. */
#pragma once

#include "common/base/arena.h"
#include "common/base/now.h"
#include "common/base/str.h"

struct alert;

struct alert_status {
    const struct str *silenced_by; /* silence IDs */
    size_t silenced_by_n;
    const struct str *inhibited_by; /* fingerprints as 16 hexadecimal digits */
    size_t inhibited_by_n;
    /* Names of time intervals. They apply to groups, so this is always empty in a list of
     * alerts. */
    const struct str *muted_by;
    size_t muted_by_n;
    bool suppressed; /* at least one of the lists is not empty */
};

/* Fills *ret for an alert, which may be firing or resolved. The data that *ret points to is either
 * in the arena or valid until any silence changes. */
typedef void (*alert_status_fn)(void *arg, const struct alert *a, struct now now,
                                struct arena *arena, struct alert_status *ret);
