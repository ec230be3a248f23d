/* Hours to come in which a team's escalation policy finds nobody. Each is an incident of that team,
 * TocsinNobodyOnCall, opened one to two days ahead: at 10:00 by the clock of the schedule, so that
 * it wakes nobody. It ends when an override or another configuration fills the hour, or when that
 * has passed.
 *
 * All nodes find the same, as it follows from the configuration and the overrides. They look anew
 * when either changes, and when the next hour comes into sight; a little in each step of the
 * engine, so that no page waits for it. Teams that share their schedules have one incident, that of
 * the highest of them. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/metrics/metrics.h"

struct global;
struct uncovered;

struct uncovered *uncovered_new(void);
void uncovered_free(struct global *g);

void uncovered_start(struct global *g); /* incidents have been restored */
void uncovered_changed(
    struct global *g); /* the configuration or an override: before the next run */
int64_t uncovered_run(struct global *g, struct out *out); /* once a step; the next wake-up, mono */
void uncovered_metrics(const struct global *g, struct metrics *m);
