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
struct uncovered_look;

struct uncovered_day { /* that has an incident; it begins at 10:00 */
    char *team;
    char day[11]; /* 2026-12-24 */
};

struct uncovered {
    int64_t look_mono_ms;        /* the next time */
    struct uncovered_look *look; /* under way; NULL */
    struct {
        struct uncovered_day *v;
        size_t n, cap;
    } told;
};

void uncovered_start(struct global *g); /* incidents have been restored */
void uncovered_changed(
    struct global *g); /* the configuration or an override: before the next run */
int64_t uncovered_run(struct global *g, struct out *out); /* once a step; the next wake-up, mono */
void uncovered_clear(struct global *g);
void uncovered_metrics(const struct global *g, struct metrics *m);
