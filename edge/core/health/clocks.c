/* Compares this machine's clock with those of the global nodes. Alert senders have no part in it.
 *
 * Nobody's clock is the right one by itself. What most agree on is taken for the time: of two, our
 * own. When that is another time than this machine's, the edge goes by it: silences and time
 * intervals would mute at the wrong hours else. */
#include "edge/core/health/clocks.h"

#include "common/core/metrics/metrics.h"
#include "edge/core/health/alarms.h"
#include "edge/core/node/node.h"
#include "edge/core/uplink/clock_samples.h"

#include <stdlib.h>

#define COMPARE_MS MS_PER_MIN
#define COMPARE_FIRST_MS (10 * MS_PER_S) /* for some minutes after the start */
#define SETTLE_MS (15 * MS_PER_MIN) /* after a start: alarms stand until the clocks are known */
#define AGREE_MS MS_PER_MIN         /* clocks that differ by less than this agree */

/* Adds by_ms to the correction. */
static void correct(struct edge *e, int64_t by_ms)
{
    e->clock_corrected_ms += by_ms;
    if (llabs(e->clock_corrected_ms) < AGREE_MS) /* this machine's clock is right again */
        e->clock_corrected_ms = 0;
    uplink_clock_corrected(e->uplink, e->clock_corrected_ms);
}

/* The clocks of the global nodes, relative to our corrected time. */
static size_t global_clocks(const struct edge *e, struct now now, struct uplink_clock *ret)
{
    size_t n = uplink_clocks(e->uplink, now, ret);

    for (size_t i = 0; i < n; i++)
        ret[i].ahead_ms -= e->clock_corrected_ms;
    return n;
}

static size_t agreeing(const struct uplink_clock *v, size_t n, int64_t ahead_ms)
{
    size_t agree = 0;

    for (size_t i = 0; i < n; i++)
        agree += llabs(v[i].ahead_ms - ahead_ms) < AGREE_MS;
    return agree;
}

/* By how much the time is ahead of our clock. */
static int64_t time_ahead_ms(const struct uplink_clock *v, size_t n)
{
    size_t most = agreeing(v, n, 0) + 1; /* with us */
    int64_t ahead = 0;

    for (size_t i = 0; i < n; i++) {
        size_t agree = agreeing(v, n, v[i].ahead_ms);

        if (agree > most) {
            most = agree;
            ahead = v[i].ahead_ms;
        }
    }
    return ahead;
}

struct now edge_clock_now(struct edge *e, struct now machine)
{
    int64_t offset_ms = machine.wall_ms - machine.mono_ms, step_ms = offset_ms - e->wall_offset_ms;
    int64_t before_ms = e->clock_corrected_ms;
    bool stepped = e->started && llabs(step_ms) > AGREE_MS;
    struct now now = machine;

    e->wall_offset_ms = offset_ms;
    if (stepped) {
        struct uplink_clock v[UPLINK_GLOBALS_MAX];

        uplink_clock_set(e->uplink, step_ms);
        if (before_ms != 0) /* our time did not come from this machine, so it does not jump */
            correct(e, -step_ms);
        correct(e, time_ahead_ms(v, global_clocks(e, machine, v)));
        e->clocks_mono_ms = machine.mono_ms; /* update the alarms in this step */
    }
    now.wall_ms += e->clock_corrected_ms;
    if (stepped && step_ms + e->clock_corrected_ms - before_ms > AGREE_MS)
        alerts_clock_forward(e->alerts, now);
    return now;
}

static struct str summary(struct arena *a, struct str whose, int64_t ahead_ms)
{
    int64_t s = llabs(ahead_ms) / MS_PER_S;

    return arena_fmt(a,
                     "The clock of " STR_FMT " is %ld h %ld min %ld s %s. Check the time "
                     "synchronization on that machine.",
                     STR_ARG(whose), s / 3600, s / 60 % 60, s % 60,
                     ahead_ms > 0 ? "ahead" : "behind");
}

static void compare(struct edge *e, struct now now, struct out *out)
{
    struct arena *a = out_arena(out);
    struct uplink_clock v[UPLINK_GLOBALS_MAX];
    struct str wrong[UPLINK_GLOBALS_MAX + 1];
    size_t n = global_clocks(e, now, v), wrong_n = 0;
    int64_t ahead = time_ahead_ms(v, n);

    correct(e, ahead); /* applies from the next step on */
    if (ahead > 0)
        alerts_clock_forward(e->alerts,
                             (struct now){.mono_ms = now.mono_ms, .wall_ms = now.wall_ms + ahead});
    if (e->clock_corrected_ms != 0) {
        struct str us = arena_fmt(a, "this edge, " STR_FMT ",", STR_ARG(e->options.node));

        wrong[wrong_n++] = e->options.node;
        edge_alarm_clock(e, e->options.node, summary(a, us, -e->clock_corrected_ms), now, out);
    }
    for (size_t i = 0; i < n; i++) {
        if (llabs(v[i].ahead_ms - ahead) < AGREE_MS)
            continue;
        wrong[wrong_n++] = v[i].name;
        edge_alarm_clock(e, v[i].name, summary(a, v[i].name, v[i].ahead_ms - ahead), now, out);
    }
    if (now.mono_ms - e->started_mono_ms > SETTLE_MS)
        edge_alarm_clocks_right(e, wrong, wrong_n, now, out);
}

int64_t edge_clocks_run(struct edge *e, struct now now, struct out *out)
{
    bool first = now.mono_ms - e->started_mono_ms < SETTLE_MS / 3;
    int64_t settled = e->started_mono_ms + SETTLE_MS + 1;

    if (e->config->federation == NULL) {
        /* nobody to compare with: once, to end the alarms that a restart has brought back */
        if (now.mono_ms < settled)
            return settled;
        if (e->clocks_mono_ms >= settled + COMPARE_MS)
            return TIME_NEVER;
    }
    if (now.mono_ms >= e->clocks_mono_ms) {
        compare(e, now, out);
        e->clocks_mono_ms = now.mono_ms + (first ? COMPARE_FIRST_MS : COMPARE_MS);
    }
    return e->clocks_mono_ms;
}

void edge_clocks_metrics(const struct edge *e, struct metrics *m)
{
    metrics_gauge(m, "tocsin_clock_corrected_seconds",
                  "By how much most clocks are ahead of this machine's, which does not count then.",
                  e->clock_corrected_ms / MS_PER_S);
}
