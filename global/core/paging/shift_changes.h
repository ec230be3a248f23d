/* Applies shift changes to escalations that are in progress. A person who comes on call is paged
 * for the unacknowledged incidents that have already reached their schedule, and the pending
 * notification rules of the person who went off call are canceled.
 *
 * The module keeps the latest change of each schedule in memory. Each node watches the schedules
 * itself, so rotations, overrides and reloads are all handled the same way. Nothing is stored,
 * because a node can find the latest change in the schedule at startup. */
#pragma once

#include <stdint.h>

struct global;
struct incident;
struct out;
struct shift_changes;

struct shift_changes *shift_changes_new(void);
void shift_changes_free(struct global *g);

/* Makes the next shift_changes_run check all schedules. Call it after the overrides or the
 * configuration have changed, with the time at which that edit took effect. */
void shift_changes_recheck(struct global *g, int64_t edited_wall_ms);
/* Detects shift changes, and triggers a review of the open incidents if there are any. Returns the
 * monotonic time at which to call it again. */
int64_t shift_changes_run(struct global *g);
/* Cancels the incident's pending pages to people who went off call, and pages the people who came
 * on call after `since_wall_ms`. */
void shift_changes_apply(struct global *g, struct incident *i, int64_t since_wall_ms,
                         struct out *out);
/* Like shift_changes_apply, but for users who became recipients of a step through a configuration
 * reload, for example because a role was reassigned. */
void shift_changes_apply_config(struct global *g, struct incident *i, struct out *out);
