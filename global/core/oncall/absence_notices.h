/* Notifies an absent user and their team if the user would still be paged during the absence
 * (oncall/absences.h). A notice is sent when a conflict appears or grows, and again a day before it
 * begins. The conflicts are derived from the current state, so their cause does not matter.
 *
 * Every node checks one absence per engine step, and one live node sends the notices
 * (user_notices.h). Each node stores the conflicts that it has seen, so that a restart repeats no
 * notice, and a configuration that changed during the restart is still noticed. */
#pragma once

#include "common/core/engine/engine.h"

#define ABSENCE_NOTICES_ROW "absence_notices" /* Key of the GLOBAL_ROW_META row. */

struct absence_notices;
struct global;
struct json_view;
struct metrics;

struct absence_notices *absence_notices_new(void);
void absence_notices_free(struct global *g);

bool absence_notices_restore(struct global *g, const struct json_view *row);
/* Schedules a check. Call it after the overrides or the configuration have changed. */
void absence_notices_recheck(struct global *g);
/* Call it once per engine step, before the outboxes run. Returns the monotonic time at which to
 * call it again. */
int64_t absence_notices_run(struct global *g, struct out *out);
void absence_notices_metrics(const struct global *g, struct metrics *m);
