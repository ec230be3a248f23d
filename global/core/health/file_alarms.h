/* Notifies a team, with a low-urgency incident, if its file was rejected or if the global nodes
 * have had different versions of it for a long time. */
#pragma once

#include "common/base/base.h"

#define FILE_MISMATCH_ALARM_MS (10 * MS_PER_MIN)

struct global;
struct global_config;
struct metrics;
struct out;

struct file_alarms *file_alarms_new(void);
void file_alarms_free(struct global *g);

/* Call this after a reload, and with `old` NULL at startup. */
void file_alarms_on_config(struct global *g, const struct global_config *old, struct out *out);
/* Returns when it must be called again (mono). */
int64_t file_alarms_run(struct global *g, struct out *out);
void file_alarms_metrics(const struct global *g, struct metrics *m);
