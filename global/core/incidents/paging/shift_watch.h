/* Triggers a review of the open incidents when the people on call change. The review itself finds
 * out who must be paged, so a missed or repeated trigger cannot page the wrong person. */
#pragma once

#include <stdint.h>

struct global;
struct shift_watch;

struct shift_watch *shift_watch_new(void);
void shift_watch_free(struct global *g);
/* Makes the next run check all schedules, because the overrides or the configuration have changed.
 */
void shift_watch_recheck(struct global *g);
/* Returns the monotonic time at which to call it again. */
int64_t shift_watch_run(struct global *g);
