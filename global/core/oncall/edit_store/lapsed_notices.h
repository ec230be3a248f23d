/* Notifies the author of an edit that no longer applies because the files have changed. Once a
 * receiver has accepted the notice, a replicated record keeps all nodes from repeating it. */
#pragma once

#include "common/core/engine/engine.h"

struct global;

struct lapsed_notices {         /* Starts zeroed. */
    uint64_t configs, sequence; /* The configuration and the table's position at the last check. */
    int64_t due_mono_ms;
};

/* Call this only while the edits are synchronized. Returns the next wake-up time. */
int64_t lapsed_notices_run(struct global *g, struct lapsed_notices *t, struct out *out);
