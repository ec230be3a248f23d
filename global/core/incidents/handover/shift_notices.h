/* Sends a reminder before a user's shift, and a handover summary when the user comes on call, if
 * `shift_notices` in global.yml turns them on. After a short break (user_shifts.h), the user gets
 * no reminder, and gets a handover summary only if there are open incidents.
 *
 * The module keeps a timer for each schedule, along with the people who were last seen on call. It
 * compares those people with the current ones, so it also notices an override or a reload that
 * takes effect immediately. Every node checks every schedule, and one live node sends its notices
 * (user_notices.h).
 *
 * The same comparison finds the changes for shift_announcements.h. The module also runs
 * daily_notices.h.
 *
 * A personal notice is not replicated, and is lost rather than repeated. A node stores the time of
 * the latest notice. After a restart, a single node sends the notices that it has just missed. A
 * node with peers does not, because a peer may have sent them. */
#pragma once

#include "common/core/engine/engine.h"

#define SHIFT_NOTICES_ROW "shift_notices" /* Key of the GLOBAL_ROW_META row. */
/* Notices that are later than this are skipped, for example after an outage or a clock step. */
#define SHIFT_NOTICE_LATE_MS (10 * MS_PER_MIN)

struct global;
struct json_view;
struct metrics;
struct shift_notices;

struct shift_notices *shift_notices_new(void);
void shift_notices_free(struct global *g);

bool shift_notices_restore(struct global *g, const struct json_view *row);
/* Makes the next runs check all schedules. Call it after the overrides or the configuration have
 * changed. */
void shift_notices_recheck(struct global *g);
/* Checks a limited number of the schedules that are due. Call it once per engine step, before the
 * outboxes run. Returns the monotonic time at which to call it again. */
int64_t shift_notices_run(struct global *g, struct out *out);
void shift_notices_metrics(const struct global *g, struct metrics *m);
