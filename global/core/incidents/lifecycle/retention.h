/* Deletes resolved incidents, reports and mirrors when their retention ends or a table is full. */
#pragma once

#include "common/base/base.h"

#define RETENTION_ROW "retention"

struct global;
struct incident;
struct json_view;
struct report;
struct out;
struct retention;

struct retention *retention_new(void);
bool retention_restore(struct global *g, const struct json_view *row);

/* Deletes data whose retention has ended, and makes room in full tables. Returns the next wake-up
 * time on the monotonic clock. */
int64_t incidents_purge(struct global *g, struct out *out);
/* Schedules the next purge for no later than `at_mono_ms`. */
void incidents_purge_by(struct global *g, int64_t at_mono_ms);
/* Deletes a resolved incident with its rows, reports and mirrors, and frees it. */
void incident_forget(struct global *g, struct incident *i, struct out *out);
/* Restores the generation numbers of deleted incidents from their tombstones, at startup. */
void retention_restore_tombstones(struct global *g, struct out *out);
void incident_free(struct incident *i);
/* Returns the effective retention. It is shorter than the configured one if the incident limit has
 * forced early deletions. */
int64_t incidents_retention_ms(const struct global *g);

/* Removes a report from its incident and deletes it. The report must not hold the incident open. */
void incident_drop_report(struct global *g, struct report *report, struct out *out);

/* Frees all incidents when the engine is freed. The reports keep dangling pointers to them, which
 * must not be used afterwards. */
void incident_free_all(struct global *g);
