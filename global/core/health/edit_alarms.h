/* Reports problems with edits in system incidents and in status checks. A team gets one incident
 * for all its edits that conflict with the files, and one for those that no longer apply. */
#pragma once

#include "common/core/engine/engine.h"

struct findings;
struct global;

struct edit_alarms *edit_alarms_new(void);
void edit_alarms_free(struct global *g);
/* Returns the next wake-up time. */
int64_t edit_alarms_run(struct global *g, struct out *out);
void edit_alarms_findings(const struct global *g, struct findings *f);
