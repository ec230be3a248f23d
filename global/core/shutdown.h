/* Implements graceful shutdown.
 *
 * The node sends no new pages, and waits up to SHUTDOWN_DRAIN_MS for responses to the pages in
 * flight. It releases paging duty only after their results are available to the other nodes,
 * because the next paging node would otherwise send them again. A page that still has no response
 * is handed over as possibly delivered. */
#pragma once

#include "common/base/base.h"

#define SHUTDOWN_DRAIN_MS (8 * MS_PER_S)
/* Time limit for sending the final mirrors, so that a hung disk cannot block the shutdown. */
#define SHUTDOWN_FLUSH_MS MS_PER_S

struct global;
struct out;

/* Advances the shutdown. Call it in every engine step while the node is stopping, until
 * `handed_over` is set. Returns the next wake-up time on the monotonic clock. */
int64_t shutdown_run(struct global *g, struct out *out);
