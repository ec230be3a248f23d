#include "edge/core/dry_run.h"

#include "common/base/mono_origin.h"
#include "edge/core/node/dry_run_mode.h"
#include "edge/core/node/node.h"
#include "edge/core/node/rows.h"
#include "edge/core/spool/spool_batch.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/uplink/uplink.h"

#include <errno.h>

#define ROWS_PER_BATCH 2000
#define SWEEP_MS (6 * MS_PER_H) /* Sweeps affect only the memory usage. */

struct edge_dry_run {
    /* Wraps the edge's engine, so that the spool is emptied within each step. */
    struct engine wrapper;
    struct engine *engine;
    struct edge_dry_run_options options;
    struct dry_run_groups *groups; /* NULL if the caller does not observe notifications. */
    int64_t wake_wall_ms;
    uint64_t requests;
};

static void drain_spool(const struct edge_dry_run *d, struct now now, struct out *out)
{
    struct spool *spool = uplink_spool(edge_uplink(edge_of(d->engine)));

    while (spool_floor(spool) < spool_sendable(spool)) {
        struct buf batch CLEARED = BUF_EMPTY;
        uint64_t last;
        size_t rows;

        buf_add_char(&batch, '{');
        last = spool_write_batch(spool, spool_floor(spool) + 1, spool_sendable(spool), NULL,
                                 ROWS_PER_BATCH, MIB(4), now, &batch, &rows);
        buf_add_char(&batch, '}');
        d->options.on_batch(buf_str(&batch), d->options.arg);
        spool_free_to(spool, last, out);
    }
    spool_expire_resolves(spool, now, out);
}

static int64_t step(struct engine *wrapper, const struct engine_input *in, struct out *out)
{
    const struct edge_dry_run *d = (const struct edge_dry_run *)wrapper;
    int64_t wake = d->engine->ops->step(d->engine, in, out);

    drain_spool(d, in->now, out);
    return wake;
}

static struct now now_at(const struct edge_dry_run *d, int64_t wall_ms)
{
    return (struct now){.mono_ms = MONO_ORIGIN_MS + wall_ms - d->options.start_wall_ms,
                        .wall_ms = wall_ms};
}

/* Applies the input and commits its transactions. Fails if the edge replies with an error. */
static int feed(struct edge_dry_run *d, int64_t wall_ms, struct engine_input in,
                struct arena *scratch, struct err *err)
{
    struct now now = now_at(d, wall_ms);
    struct engine_output o;
    int rc = 0;

    do {
        in.now = now;
        o = engine_step(&d->wrapper, &in, scratch);
        if (o.replies_n > 0 && o.replies[0].status != 200)
            rc = err_set(err, -EINVAL, STR_FMT, STR_ARG(str_trim(o.replies[0].body)));
        for (size_t i = 0; d->groups != NULL && i < o.ledger_n; i++) {
            if (o.ledger[i].verdict == LEDGER_FIRING_CHANGED)
                dry_run_groups_update(d->groups, o.ledger[i].fp, now, scratch);
        }
        in = (struct engine_input){.kind = ENGINE_STORED, .stored = {o.txn, STORE_OK}};
        arena_reset(scratch);
    } while (o.rows_n > 0);
    d->wake_wall_ms = wall_ms + min_i64(o.wake_mono_ms - now.mono_ms, SWEEP_MS);
    return rc;
}

struct edge_dry_run *edge_dry_run_new(const struct edge_dry_run_options *options)
{
    static const struct engine_ops ops = {.step = step};
    struct edge_dry_run *d = xcalloc(1, sizeof(*d));
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct engine_input inputs[] = {
        {.kind = ENGINE_CONFIG, .edge_config = edge_config_ref(options->config)},
        {.kind = ENGINE_RESTORE,
         .row = {.kind = EDGE_ROW_STANDBY,
                 .key = STR("reopen-window"),
                 .value = arena_fmt(a, "%ld", options->reopen_window_ms)}},
        {.kind = ENGINE_START,
         .start = {.fresh = true,
                   .uuid = "00000000-0000-4000-8000-000000000000",
                   .boot = "0000000000000000"}}};

    d->wrapper = (struct engine){.ops = &ops, .next_txn = 1};
    d->options = *options;
    d->engine = edge_new(&(struct edge_options){.node = STR("dry-run"),
                                                .zones = options->zones,
                                                .maintenance_ms = SWEEP_MS,
                                                .alerts_gc_ms = SWEEP_MS});
    edge_set_dry_run(edge_of(d->engine));
    for (size_t i = 0; i < ARRAY_SIZE(inputs); i++)
        (void)feed(d, options->start_wall_ms, inputs[i], scratch, NULL);
    if (options->notifications.on_flush != NULL)
        d->groups = dry_run_groups_new(edge_of(d->engine), options->notifications,
                                       now_at(d, options->start_wall_ms));
    return d;
}

void edge_dry_run_free(struct edge_dry_run *d)
{
    if (d == NULL)
        return;
    if (d->groups != NULL)
        dry_run_groups_free(d->groups);
    engine_free(d->engine);
    free(d);
}

int64_t edge_dry_run_next_ms(const struct edge_dry_run *d)
{
    int64_t flush_mono_ms = d->groups != NULL ? dry_run_groups_next_ms(d->groups) : TIME_NEVER;

    return d->wake_wall_ms + min_i64(flush_mono_ms - now_at(d, d->wake_wall_ms).mono_ms, 0);
}

void edge_dry_run_tick(struct edge_dry_run *d, int64_t wall_ms, struct arena *scratch)
{
    if (wall_ms >= d->wake_wall_ms)
        (void)feed(d, wall_ms, (struct engine_input){.kind = ENGINE_TICK}, scratch, NULL);
    if (d->groups != NULL)
        dry_run_groups_flush(d->groups, now_at(d, wall_ms), scratch);
}

int edge_dry_run_post(struct edge_dry_run *d, int64_t wall_ms, struct str alerts,
                      struct arena *scratch, struct err *err)
{
    const struct engine_input in = {.kind = ENGINE_REQUEST,
                                    .request = {.id = ++d->requests,
                                                .from = STR("127.0.0.1"),
                                                .method = STR("POST"),
                                                .path = STR("/api/v2/alerts"),
                                                .content_type = STR("application/json"),
                                                .user_agent = STR("Prometheus/3.0.0"),
                                                .body = alerts}};

    return feed(d, wall_ms, in, scratch, err);
}

const struct edge *edge_dry_run_node(const struct edge_dry_run *d)
{
    return edge_of(d->engine);
}
