/* M2: if an outage has kept incidents from paging until they resolved, one low-urgency alarm for
 * each team lists them. M1: when support hours begin, another lists the events that have expired
 * while they waited.
 *
 * Every node collects the episodes that ended before it could page for them. The node with paging
 * duty raises the alarm, and the others open the same incident when they receive its mirror. The
 * collected episodes are stored until then. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

/* The rest of the backlog, and the pages of standby and of other nodes, arrive within this time. */
#define MISSED_SETTLE_MS (15 * MS_PER_S)
#define MISSED_DUTY_WAIT_MS MS_PER_MIN /* Longer than a failover. */
#define MISSED_ALARM_MS MS_PER_DAY     /* How long the alarm stays open. */
#define MISSED_LISTED_MAX 10
#define MISSED_ROW_PREFIX "missed/"

struct global;
struct json_view;
struct report;
struct missed_alerts;
struct out;

struct missed_alerts *missed_alerts_new(void);
void missed_alerts_free(struct global *g);
bool missed_alerts_restore(struct global *g, struct str row_key, const struct json_view *o);
/* Call this when a row has resolved the report, before its incident is updated. */
void missed_alerts_note(struct global *g, const struct report *report, struct out *out);
/* Raises and resolves the alarms. Returns the next wake-up time. */
int64_t missed_alerts_run(struct global *g, struct out *out);
