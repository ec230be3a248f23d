/* Detects upcoming gaps in which a team's escalation policy has no one on call, and opens a
 * TocsinNobodyOnCall incident for each affected team and day. The incident opens one to two days
 * ahead, at 10:00 in the schedule's time zone, so that it does not wake anyone. A gap that is found
 * later is reported immediately. The incident resolves when an override or a configuration change
 * fills the gap, or when the gap has passed. Teams with the same schedules share one incident,
 * which belongs to the highest of them in the team tree.
 *
 * This module owns the state of the scan and the list of reported days. All nodes find the same
 * gaps, because the result depends only on the configuration and the overrides. A new scan starts
 * when either changes, and at least every hour. Each scan is spread over many engine steps, so that
 * it does not delay pages. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/metrics/metrics_writer.h"

struct global;
struct oncall_gaps;

struct oncall_gaps *oncall_gaps_new(void);
void oncall_gaps_free(struct global *g);

/* Finds the open gap incidents and schedules the first scan. Call it after the incidents have been
 * restored. */
void oncall_gaps_start(struct global *g);
/* Restarts the scan. Call it after the configuration or an override has changed, before the next
 * run. */
void oncall_gaps_rescan(struct global *g);
/* Continues the scan. Call it once per step. Returns the next wake-up time (monotonic). */
int64_t oncall_gaps_run(struct global *g, struct out *out);
void oncall_gaps_metrics(const struct global *g, struct metrics *m);
