/* No single clock is trusted. The time on which most clocks agree counts as correct, and the local
 * clock wins a tie. If that time differs from the system clock, the edge uses it, because silences
 * and time intervals would otherwise apply at the wrong hours. The clocks of alert senders are not
 * considered. */
#include "edge/core/health/clock_skew.h"

#include "common/core/metrics/metrics_writer.h"
#include "edge/core/alerts/forward.h"
#include "edge/core/alerts/recorder_events.h"
#include "edge/core/alerts/transitions.h"
#include "edge/core/cluster/alert_sharing.h"
#include "edge/core/config/config.h"
#include "edge/core/health/alarms.h"
#include "edge/core/node/node.h"
#include "edge/core/uplink/clock_samples.h"

#include <stdlib.h>

#define COMPARE_MS MS_PER_MIN
/* comparison interval during the first minutes after startup */
#define COMPARE_FIRST_MS (10 * MS_PER_S)
/* For this long after startup, clock alarms are not resolved, because not all clocks may be known
 * yet. */
#define SETTLE_MS (15 * MS_PER_MIN)

struct edge_clocks {
    int64_t compare_mono_ms; /* when the clocks are compared next */
    int64_t corrected_ms;    /* added to this machine's wall time in every step */
    int64_t wall_offset_ms;  /* this machine's wall time minus its mono time, in the last step */
};

struct edge_clocks *edge_clocks_new(void)
{
    return xcalloc(1, sizeof(struct edge_clocks));
}

/* Adds `by_ms` to the clock correction. */
static void correct(struct edge *e, int64_t by_ms)
{
    struct edge_clocks *clocks = edge_modules(e)->clocks;

    clocks->corrected_ms += by_ms;
    if (llabs(clocks->corrected_ms) <
        UPLINK_CLOCKS_AGREE_MS) /* the system clock is correct again */
        clocks->corrected_ms = 0;
    uplink_clock_corrected(edge_uplink(e), clocks->corrected_ms);
}

/* Stores in `ret` the clock offsets of the global nodes, relative to this edge's corrected time.
 * Returns their number. */
static size_t global_clocks(const struct edge *e, struct now now, struct uplink_clock *ret)
{
    size_t n = uplink_clocks(edge_uplink(e), now, ret);

    for (size_t i = 0; i < n; i++)
        ret[i].ahead_ms -= edge_modules(e)->clocks->corrected_ms;
    return n;
}

/* Returns how far the majority of the clocks is ahead of this edge's time, or 0 if this edge is
 * part of the majority. */
static int64_t time_ahead_ms(const struct uplink_clock *v, size_t n)
{
    size_t most = uplink_clocks_agreeing(v, n, 0) + 1; /* count this edge's own clock too */
    int64_t ahead = 0;

    for (size_t i = 0; i < n; i++) {
        size_t agree = uplink_clocks_agreeing(v, n, v[i].ahead_ms);

        if (agree > most) {
            most = agree;
            ahead = v[i].ahead_ms;
        }
    }
    return ahead;
}

struct now edge_clock_now(struct edge *e, struct now machine)
{
    struct edge_clocks *clocks = edge_modules(e)->clocks;
    int64_t offset_ms = machine.wall_ms - machine.mono_ms,
            step_ms = offset_ms - clocks->wall_offset_ms;
    int64_t before_ms = clocks->corrected_ms;
    bool stepped = edge_is_started(e) && llabs(step_ms) > UPLINK_CLOCKS_AGREE_MS;
    struct now now = machine;

    clocks->wall_offset_ms = offset_ms;
    if (stepped) {
        struct uplink_clock v[UPLINK_GLOBALS_MAX];

        uplink_clock_stepped(edge_uplink(e), step_ms);
        /* The corrected time did not follow the system clock, so cancel out the jump. */
        if (before_ms != 0)
            correct(e, -step_ms);
        correct(e, time_ahead_ms(v, global_clocks(e, machine, v)));
        clocks->compare_mono_ms = machine.mono_ms; /* update the alarms in this step */
    }
    now.wall_ms += clocks->corrected_ms;
    if (stepped && step_ms + clocks->corrected_ms - before_ms > UPLINK_CLOCKS_AGREE_MS)
        alerts_clock_forward(edge_alerts(e), now);
    return now;
}

static struct str summary(struct arena *a, struct str whose, int64_t ahead_ms)
{
    int64_t s = llabs(ahead_ms) / MS_PER_S;

    return arena_fmt(
        a,
        "The clock on " STR_FMT
        " is %ld h %ld min %ld s %s. Check time synchronization (NTP) on that machine.",
        STR_ARG(whose), s / 3600, s / 60 % 60, s % 60, ahead_ms > 0 ? "ahead" : "behind");
}

/* Applies the posts again that looked expired on arrival only because the clock was ahead. */
static void fire_unexpired_alerts(struct edge *e, struct now now, struct out *out)
{
    for (struct alert *a = alerts_from(edge_alerts(e), 0); a != NULL;
         a = a->fp == UINT64_MAX ? NULL : alerts_from(edge_alerts(e), a->fp + 1)) {
        /* The alert keeps the later of two past end times, so only the track shows a resolve. */
        const struct alert_track *t = &a->tracks[0];
        bool is_repeat =
            t->key != 0 && !t->resolved && (int32_t)(t->ends_wall_ms - (uint32_t)now.wall_ms) > 0;
        enum alert_change change;

        if (!a->posted || !a->posted_resolved || a->from_peer || !(a->is_later || is_repeat) ||
            a->starts_wall_ms > now.wall_ms || a->ends_wall_ms <= now.wall_ms)
            continue;
        const struct alert_input in = {.labels = alert_labels(a, out_arena(out)),
                                       .annotations = alert_annotations(a, out_arena(out)),
                                       .generator_url = alert_generator_url(a, out_arena(out)),
                                       .starts_wall_ms = a->starts_wall_ms,
                                       .ends_wall_ms = a->ends_wall_ms};

        if (alerts_put(edge_alerts(e), &in, now, &a, &change) < 0)
            continue;
        alert_sharing_on_post(e, a, change, now, out);
        edge_alert_changed(e, a, change, forward_admits(e, 1, out), now, out);
        edge_events_alert(e, a, change);
    }
}

static void compare(struct edge *e, struct now now, struct out *out)
{
    struct edge_clocks *clocks = edge_modules(e)->clocks;
    struct arena *a = out_arena(out);
    struct uplink_clock v[UPLINK_GLOBALS_MAX];
    struct str wrong[UPLINK_GLOBALS_MAX + 1];
    size_t n = global_clocks(e, now, v), wrong_n = 0;
    int64_t ahead = time_ahead_ms(v, n);
    struct now corrected = {.mono_ms = now.mono_ms, .wall_ms = now.wall_ms + ahead};

    correct(e, ahead); /* the correction applies from the next step on */
    if (ahead > 0)
        alerts_clock_forward(edge_alerts(e), corrected);
    else if (ahead < 0)
        fire_unexpired_alerts(e, corrected, out);
    if (clocks->corrected_ms != 0) {
        struct str us = arena_fmt(a, "this edge (" STR_FMT ")", STR_ARG(edge_options(e)->node));

        wrong[wrong_n++] = edge_options(e)->node;
        edge_alarm_clock(e, edge_options(e)->node, summary(a, us, -clocks->corrected_ms), now, out);
    }
    for (size_t i = 0; i < n; i++) {
        if (llabs(v[i].ahead_ms - ahead) < UPLINK_CLOCKS_AGREE_MS)
            continue;
        wrong[wrong_n++] = v[i].name;
        edge_alarm_clock(e, v[i].name, summary(a, v[i].name, v[i].ahead_ms - ahead), now, out);
    }
    if (now.mono_ms - edge_started_at(e).mono_ms > SETTLE_MS)
        edge_alarm_resolve_clocks(e, wrong, wrong_n, now, out);
}

int64_t edge_clocks_run(struct edge *e, struct now now, struct out *out)
{
    struct edge_clocks *clocks = edge_modules(e)->clocks;
    bool first = now.mono_ms - edge_started_at(e).mono_ms < SETTLE_MS / 3;
    int64_t settled = edge_started_at(e).mono_ms + SETTLE_MS + 1;

    if (edge_config(e)->federation == NULL) {
        /* Without a federation there are no other clocks. Compare only once, to resolve alarms that
         * were restored from the database. */
        if (now.mono_ms < settled)
            return settled;
        if (clocks->compare_mono_ms >= settled + COMPARE_MS)
            return TIME_NEVER;
    }
    if (now.mono_ms >= clocks->compare_mono_ms) {
        compare(e, now, out);
        clocks->compare_mono_ms = now.mono_ms + (first ? COMPARE_FIRST_MS : COMPARE_MS);
    }
    return clocks->compare_mono_ms;
}

void edge_clocks_metrics(const struct edge *e, struct metrics *m)
{
    metrics_gauge(m, "tocsin_clock_corrected_seconds",
                  "Correction applied to the system clock, in seconds, when it disagrees with the "
                  "majority of the other nodes. Positive if the system clock is behind.",
                  edge_modules(e)->clocks->corrected_ms / MS_PER_S);
}
