/* Announces a change of the people on call to the schedule's `announce` receiver.
 *
 * Every node queues every change that shift_notices.c detects. The preferred live node sends it
 * immediately and publishes a receipt (replication/shift_receipts.h). The other nodes wait for that
 * receipt, because the preferred node may have just failed or may still have an older
 * configuration. Without a receipt, they take over one after the other. */
#pragma once

#include "common/core/engine/engine.h"
#include "global/core/config/people.h"
#include "global/core/config/people_set.h"

#define SHIFT_ANNOUNCEMENT_TURN_MS MS_PER_MIN /* How long to wait for each preferred node. */

struct global;

struct shift_announcements {
    struct shift_announcement *v; /* At most one for each schedule. */
    size_t n, cap;
    int64_t due_mono_ms;
    uint64_t created;
};

struct shift_change {
    const struct schedule *schedule;
    struct people_set before, after;
    struct str until; /* " until TIME", or "". */
};

/* Returns a hash of the users' names that does not depend on their order. */
uint64_t shift_people_hash(const struct people_set *people);

void shift_announcements_add(const struct global *g, struct shift_announcements *t,
                             const struct shift_change *change);
/* Returns the monotonic time at which to call it again. */
int64_t shift_announcements_run(struct global *g, struct shift_announcements *t, struct out *out);
void shift_announcements_clear(struct shift_announcements *t);
