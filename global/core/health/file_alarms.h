/* Opens a low-urgency incident if a file was rejected, or if nodes have had different versions of a
 * configuration file for a long time. */
#pragma once

#include "global/core/health/config_comparison.h"

#define CONFIG_MISMATCH_ALERTNAME "TocsinConfigMismatch"
#define FILE_MISMATCH_ALARM_MS (10 * MS_PER_MIN)

struct global_config;
struct metrics;
struct out;

/* Returns the differences that exist now, and since when. The result is allocated in the arena. */
struct config_differences config_differences(const struct global *g, struct arena *a);

struct file_alarms *file_alarms_new(void);
void file_alarms_free(struct global *g);

/* Call this after a reload, and with `old` NULL at startup. */
void file_alarms_on_config(struct global *g, const struct global_config *old, struct out *out);
void file_alarms_on_health(struct global *g, struct out *out);
/* Returns when it must be called again (mono). */
int64_t file_alarms_run(struct global *g, struct out *out);
void file_alarms_metrics(const struct global *g, struct metrics *m);
