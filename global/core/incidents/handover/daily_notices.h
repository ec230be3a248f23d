/* Reminds each team's on-call engineer once a day of the answered alerts that keep firing, if
 * `shift_notices.daily` in global.yml is set. Teams that are due together share one message for
 * each recipient.
 *
 * As in shift_announcements.h, the preferred live node sends the notices and publishes a receipt
 * (daily_receipts.h). Without a receipt, the other nodes take over one after the other. */
#pragma once

#include "common/core/engine/engine.h"

#define DAILY_NOTICE_AGE_MS (12 * MS_PER_H) /* Only alerts that are older than this are listed. */
#define DAILY_NOTICE_LATE_MS MS_PER_H       /* A notice that is later than this is skipped. */

struct global;

struct daily_notices {
    /* The teams need no check between these times, unless the configuration changes. */
    int64_t checked_wall_ms, next_wall_ms;
    uint64_t configs;
    int64_t due_since_mono_ms; /* Since when this node has waited for its turn, or 0. */
    uint64_t created;
};

/* Returns the monotonic time at which to call it again. */
int64_t daily_notices_run(struct global *g, struct daily_notices *t, struct out *out);
