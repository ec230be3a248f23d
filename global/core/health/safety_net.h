/* Raises TocsinAlertNotPaged for an incident with a high-urgency firing that has no accepted page,
 * no answer and no suppression long after a page was due (rule M2).
 *
 * The safety net must detect errors in the escalation code, so it never calls that code and uses
 * none of its timers. It reads the recorded facts, and derives an upper limit for the wait from the
 * configuration. Each node measures the wait itself, and starts again after a restart. */
#pragma once

#include "common/base/now.h"

#define SAFETY_NET_CHECK_MS (30 * MS_PER_S)
/* The time that is added to the configured waits. It covers digests, retries and a failover. */
#define SAFETY_NET_GRACE_MS (5 * MS_PER_MIN)
/* Limit on the open alarms. The metric and the status check also count the other alerts. */
#define SAFETY_NET_ALARMS_MAX 10
#define SAFETY_NET_LOG_MESSAGE "alert is firing but no one was paged; paging the root team"

struct findings;
struct global;
struct metrics;
struct out;
struct safety_net;

struct safety_net *safety_net_new(void);
void safety_net_free(struct global *g);

/* Finds the open alarms. Call it after the incidents have been restored. */
void safety_net_start(struct global *g);
/* Checks the next reports if a check is due. Returns the next wake-up time (monotonic). */
int64_t safety_net_run(struct global *g, struct out *out);

void safety_net_findings(const struct global *g, struct findings *f);
void safety_net_metrics(const struct global *g, struct metrics *m);
