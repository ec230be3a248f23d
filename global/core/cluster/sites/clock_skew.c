#include "global/core/cluster/sites/clock_skew.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/metrics/metrics_writer.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stream_site_tables.h"

#include <stdlib.h>

#define COMPARE_MS (30 * MS_PER_S)
#define WRONG_MS (5 * MS_PER_MIN) /* A skew of this size or more is reported as an incident. */

struct clocks {
    /* How far the majority of clocks is ahead of this machine's clock. `now` already includes this
     * correction. */
    int64_t corrected_ms;
    /* When this machine booted, according to its uncorrected wall clock in the current step. */
    int64_t booted_wall_ms;
    int64_t compare_mono_ms;
    enum clock_verdict verdict; /* Verdict on this node's clock. */
    bool is_outvoted;           /* From the last heartbeat of any edge. */
};

struct clocks *clocks_new(void)
{
    return xcalloc(1, sizeof(struct clocks));
}

void clocks_on_heartbeat(const struct global *g, struct stream *s, int64_t wall_ms,
                         int64_t corrected_ms, bool is_outvoted)
{
    int64_t ahead_ms = wall_ms - (node_now(g).wall_ms - node_modules(g)->clocks->corrected_ms);

    /* The heartbeat may have waited during a stall, which would make the edge's clock look slow. */
    if (node_now(g).mono_ms < node_context(g)->caught_up_mono_ms)
        return;
    node_modules(g)->clocks->is_outvoted = is_outvoted;
    s->clock_known = wall_ms > 0;
    s->clock_ahead_ms = ahead_ms;
    s->time_ahead_ms = ahead_ms + corrected_ms - node_modules(g)->clocks->corrected_ms;
}

int64_t clocks_translate(const struct stream *s, int64_t wall_ms)
{
    bool off = s->clock_known && llabs(s->time_ahead_ms) >= CLOCKS_AGREE_MS;

    return off && wall_ms > 0 ? wall_ms - s->time_ahead_ms : wall_ms;
}

int64_t clocks_corrected_ms(const struct global *g)
{
    return node_modules(g)->clocks->corrected_ms;
}

/* For each live edge, how far its machine's clock is ahead of this machine's clock. */
struct clock_offsets {
    int64_t *v;
    size_t n, cap;
};

static struct clock_offsets collect_offsets(const struct global *g)
{
    struct clock_offsets w = {0};

    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        if (s->clock_known && stream_live(s) && !s->is_relayed)
            *VEC_PUSH(&w) = s->clock_ahead_ms;
    }
    return w;
}

static size_t count_agreeing(const struct clock_offsets *all, int64_t ahead_ms)
{
    size_t n = llabs(ahead_ms) < CLOCKS_AGREE_MS; /* Count this machine's clock if it agrees. */

    VEC_EACH (all, const int64_t, other_ms)
        n += llabs(*other_ms - ahead_ms) < CLOCKS_AGREE_MS;
    return n;
}

/* Returns how far the majority time is ahead of this machine's clock, or 0 if the two agree. Sets
 * *ret_most to the number of clocks in the majority. */
static int64_t time_ahead_ms(const struct clock_offsets *all, size_t *ret_most)
{
    size_t most = count_agreeing(all, 0);
    int64_t ahead = 0;

    VEC_EACH (all, const int64_t, other_ms) {
        size_t n = count_agreeing(all, *other_ms);

        if (n > most) {
            most = n;
            ahead = *other_ms;
        }
    }
    *ret_most = most;
    return llabs(ahead) < CLOCKS_AGREE_MS ? 0 : ahead;
}

/* Updates the verdict on one clock and raises on_clock when the clock becomes right or wrong. A
 * clock is wrong only after two consecutive comparisons find it skewed. `site` is "" for this
 * node's clock. */
static void update_verdict(struct global *g, enum clock_verdict *verdict, struct str site,
                           struct str node, int64_t ahead_ms, struct out *out)
{
    bool wrong = llabs(ahead_ms) >= WRONG_MS;

    if (wrong && *verdict != CLOCK_WRONG && *verdict != CLOCK_SUSPECT) {
        *verdict = CLOCK_SUSPECT;
    } else if (*verdict != (wrong ? CLOCK_WRONG : CLOCK_RIGHT)) {
        node_events(g)->on_clock(g, site, node, wrong, ahead_ms, out);
        *verdict = wrong ? CLOCK_WRONG : CLOCK_RIGHT;
    }
}

static void store_correction(const struct clocks *c, struct out *out)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &b};

    JSON_OBJECT(&w, KV("corrected_ms", c->corrected_ms), KV("booted_ms", c->booted_wall_ms));
    out_put(out, GLOBAL_ROW_META, STR("clock"), buf_str(&b));
}

bool clocks_restore(struct global *g, const struct json_view *row)
{
    int64_t corrected_ms = 0, booted_ms = 0;

    if (JSON_GET(row, NULL, INTO("corrected_ms", &corrected_ms), INTO("booted_ms", &booted_ms)) < 0)
        return false;
    if (llabs(node_modules(g)->clocks->booted_wall_ms - booted_ms) < CLOCKS_AGREE_MS)
        node_modules(g)->clocks->corrected_ms = corrected_ms;
    return true;
}

/* Returns whether to use the time of the only live edge. A correction lasts while that edge agrees
 * with it, because the global node that confirmed it may have stopped. */
static bool follows_only_edge(const struct clocks *c, int64_t ahead_ms, int64_t kept_ms)
{
    return llabs(ahead_ms) >= CLOCKS_AGREE_MS &&
           (c->is_outvoted || llabs(ahead_ms - kept_ms) < CLOCKS_AGREE_MS);
}

/* Sets the correction that gives this node the majority's time. `kept_ms` is the correction that
 * keeps its current time, which applies if no edge is live. Returns whether any edge is live. */
static bool correct(struct global *g, int64_t kept_ms, struct out *out)
{
    struct clocks *c = node_modules(g)->clocks;
    struct clock_offsets all = collect_offsets(g);
    size_t most, edges = all.n;
    int64_t ahead = time_ahead_ms(&all, &most);

    if (edges == 0)
        ahead = llabs(kept_ms) < CLOCKS_AGREE_MS ? 0 : kept_ms;
    else if (edges == 1 && follows_only_edge(c, all.v[0], kept_ms))
        ahead = all.v[0];
    if (ahead != c->corrected_ms &&
        (ahead == 0 || llabs(ahead - c->corrected_ms) >= CLOCKS_AGREE_MS)) {
        OUT_LOG(out, LOG_WARN, "clocks",
                ahead == 0
                    ? "system clock is correct again"
                    : "system clock disagrees with most other nodes; using their time instead",
                KV("ahead_ms", -ahead), KV("agree", most), KV("of", edges + 1));
        for (struct stream *s = stream_first(g); s != NULL; s = stream_next(s))
            s->time_ahead_ms -= ahead - c->corrected_ms;
        c->corrected_ms = ahead;
        store_correction(c, out);
    }
    VEC_CLEAR(&all);
    return edges > 0;
}

/* The edges' clocks were measured against the system clock as it was before the step. */
static void follow_clock_step(struct global *g, int64_t step_ms, struct out *out)
{
    int64_t corrected_ms = node_modules(g)->clocks->corrected_ms;

    for (struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        s->clock_ahead_ms -= step_ms;
        s->time_ahead_ms -= step_ms;
    }
    /* Only a corrected time was known to be right. Otherwise, the step may be a repair. */
    (void)correct(g, corrected_ms != 0 ? corrected_ms - step_ms : 0, out);
}

struct now clocks_now(struct global *g, struct now machine, struct out *out)
{
    struct clocks *c = node_modules(g)->clocks;
    int64_t step_ms = machine.wall_ms - machine.mono_ms - c->booted_wall_ms;

    c->booted_wall_ms += step_ms;
    if (node_context(g)->started && llabs(step_ms) >= CLOCKS_AGREE_MS)
        follow_clock_step(g, step_ms, out);
    machine.wall_ms += c->corrected_ms;
    return machine;
}

static void compare_clocks(struct global *g, struct out *out)
{
    if (!correct(g, node_modules(g)->clocks->corrected_ms, out))
        return;
    update_verdict(g, &node_modules(g)->clocks->verdict, STR_EMPTY, str_from(node_name(g)),
                   -node_modules(g)->clocks->corrected_ms, out);
    for (struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        if (s->clock_known && stream_live(s) && !s->is_relayed)
            update_verdict(g, &s->clock_verdict, str_from(s->site->name), str_from(s->node),
                           s->clock_ahead_ms - node_modules(g)->clocks->corrected_ms, out);
    }
}

int64_t clocks_run(struct global *g, struct out *out)
{
    if (stream_first(g) == NULL)
        return TIME_NEVER;
    if (node_now(g).mono_ms >= node_modules(g)->clocks->compare_mono_ms) {
        compare_clocks(g, out);
        node_modules(g)->clocks->compare_mono_ms = node_now(g).mono_ms + COMPARE_MS;
    }
    return node_modules(g)->clocks->compare_mono_ms;
}

void clocks_metrics(const struct global *g, struct metrics *m)
{
    metrics_family(m, "tocsin_global_edge_clock_ahead_seconds", "gauge",
                   "Offset of the edge's clock from this node's system clock, in seconds. Positive "
                   "if the edge is ahead.");
    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        struct metric_label labels[] = {{"node", str_from(s->node)},
                                        {"site", str_from(s->site->name)}};

        if (s->clock_known && stream_live(s) && !s->is_relayed)
            metrics_i64(m, "tocsin_global_edge_clock_ahead_seconds", labels, ARRAY_SIZE(labels),
                        s->clock_ahead_ms / MS_PER_S);
    }
    metrics_gauge(m, "tocsin_clock_corrected_seconds",
                  "Correction applied to the system clock, in seconds, when it disagrees with the "
                  "majority of the other nodes. Positive if the system clock is behind.",
                  node_modules(g)->clocks->corrected_ms / MS_PER_S);
}
