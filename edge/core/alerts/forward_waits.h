/* Gives an inhibition source time to arrive before its target pages, as Alertmanager's group_wait
 * does. This applies to the alerts that forward.receivers selects and that an inhibition rule could
 * target. With forward.honor_group_wait, it applies to all alerts of those receivers.
 *
 * A waiting alert is forwarded immediately, but as suppressed until a stated time. It is therefore
 * as durable as any other alert, and it pages at that time even if the edge has died. */
#pragma once

#include "common/base/now.h"
#include "common/core/model/forward_wait.h"

struct alert;
struct arena;
struct edge;
struct forward_waits;

struct forward_waits *forward_waits_new(void);
void forward_waits_free(struct forward_waits *t);

/* Starts the alert's wait, if it needs one. Call it before forwarding a new episode. */
void forward_waits_begin(struct forward_waits *t, const struct edge *e, const struct alert *a,
                         struct now now, struct arena *scratch);
/* Continues a wait that began at `began_mono_ms`, before the edge restarted. */
void forward_waits_resume(struct forward_waits *t, const struct edge *e, const struct alert *a,
                          int64_t began_mono_ms, struct now now, struct arena *scratch);
/* Records the start of a gap. An alert that could page does not wait again if it returns as the
 * same firing (M1), so that it reaches the backup even if it never fires for a whole wait (M4). */
void forward_waits_resolved(struct forward_waits *t, const struct edge *e, const struct alert *a,
                            bool could_page, struct now now, struct arena *scratch);
/* Shortens or ends the waits that the new configuration does not need. */
void forward_waits_config(struct forward_waits *t, const struct edge *e, struct now now);

/* Returns when the alert's wait ends on the wall clock, or 0 if it is not waiting. */
int64_t forward_waits_until(const struct forward_waits *t, uint64_t fp, struct now now);
/* Ends one wait that is due, or forgets one resolved alert. Returns false if nothing is due. */
bool forward_waits_pop(struct forward_waits *t, struct now now, uint64_t *ret_fp);
/* Returns when forward_waits_pop is next due (monotonic), or TIME_NEVER. */
int64_t forward_waits_next_ms(const struct forward_waits *t);
