/* Defers standby pages for alerts that a global node had already paged for, until that node's next
 * step would have been due.
 *
 * An edge that restarted during the network partition may not know of the global node's pages and
 * would page immediately, so the edges send each other their deferrals. A deferral applies only to
 * the alerts that it lists, and lasts no longer than the step's delay. */
#pragma once

#include "common/base/now.h"

struct json_view;
struct json_writer;
struct standby;
struct standby_incident;

/* Defers pages for the alert until due_mono_ms, and queues the deferral to be sent to the peers. */
void standby_defer(struct standby *s, struct standby_incident *i, uint64_t firing_id,
                   int64_t due_mono_ms, struct now now);
/* Writes the deferrals that still have to be sent to peers as the array `held`. Returns their
 * number, or one more than the limit per message if some did not fit. */
size_t standby_write_deferrals(struct standby *s, struct now now, struct json_writer *w);
/* Merges an element of the `held` array of a peer's message. */
void standby_merge_deferral(struct standby *s, const struct json_view *o, struct now now);
