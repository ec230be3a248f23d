#include "edge/core/alerts/store_backlog.h"

#include "common/core/engine/store_queue_estimate.h"
#include "common/core/group/groups.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/core/notify/nflog.h"
#include "edge/core/alerts/alert_persistence.h"
#include "edge/core/alerts/am_import.h"
#include "edge/core/alerts/forward.h"
#include "edge/core/alerts/hooks.h"
#include "edge/core/alerts/mute.h"
#include "edge/core/node/node.h"
#include "edge/core/node/rows.h"

#include <stdlib.h>

/* Maximum number of postponed rows of one kind that are written per step. */
#define ROWS_SLICE 2000
#define GROUP_ROWS_SLICE 4096
#define LOG_EVERY_MS MS_PER_MIN
/* The database counts as stuck after this long without a commit. */
#define STUCK_MS (10 * MS_PER_S)

/* Tracks the transactions that the database has not confirmed yet, and those that it has
 * rejected. */
struct store_backlog {
    struct store_queue queue; /* submitted transactions that have no result yet */
    int64_t progress_mono_ms; /* when the database last committed a transaction or was idle */
    bool failing;             /* the last reported transaction failed */
    /* The database has rejected rows, so all rows are rewritten as soon as there is room. */
    bool rows_lost;
    /* If `rows_lost` is set, the first transaction that may have been rejected. */
    uint64_t lost_txn;
    /* Whether the queue is more than a quarter full, and whether that has been logged. */
    bool behind, logged;
    int64_t log_mono_ms; /* earliest time for the next warning */
    uint64_t times;      /* how often the database has fallen behind */
};

struct store_backlog *store_backlog_new(void)
{
    return xcalloc(1, sizeof(struct store_backlog));
}

void store_backlog_free(struct store_backlog *backlog)
{
    if (backlog == NULL)
        return;
    store_queue_clear(&backlog->queue);
    free(backlog);
}

bool edge_must_postpone_writes(const struct edge *e, const struct out *out)
{
    const struct store_backlog *backlog = edge_modules(e)->backlog;

    return backlog->failing ||
           backlog->queue.bytes + out_row_bytes(out) + edge_alert_rows_block_bytes(e) >
               edge_options(e)->store_queue_bytes / 4;
}

bool edge_store_queue_is_full(const struct edge *e, size_t bytes, struct now now)
{
    const struct store_backlog *backlog = edge_modules(e)->backlog;

    return !backlog->failing && now.mono_ms - backlog->progress_mono_ms < STUCK_MS &&
           backlog->queue.bytes + bytes > edge_options(e)->store_queue_bytes;
}

bool edge_store_is_failing(const struct edge *e)
{
    return edge_modules(e)->backlog->failing;
}

bool store_backlog_is_behind(const struct edge *e)
{
    return edge_modules(e)->backlog->behind;
}

bool store_backlog_has_lost_rows(const struct edge *e)
{
    return edge_modules(e)->backlog->rows_lost;
}

bool store_backlog_may_have_lost(const struct edge *e, uint64_t txn)
{
    const struct store_backlog *backlog = edge_modules(e)->backlog;

    return backlog->rows_lost && txn >= backlog->lost_txn;
}

/* ---- steps ---- */

void store_backlog_stored(struct edge *e, uint64_t txn, enum store_result result, struct now now)
{
    struct store_backlog *backlog = edge_modules(e)->backlog;

    backlog->failing = result != STORE_OK;
    store_queue_stored(&backlog->queue, txn, result);
    if (result == STORE_OK) {
        backlog->progress_mono_ms = now.mono_ms;
    } else if (result == STORE_FULL) {
        if (!backlog->rows_lost || txn < backlog->lost_txn)
            backlog->lost_txn = txn;
        backlog->rows_lost = true;
    }
}

void store_backlog_begin(struct edge *e, const struct out *out)
{
    nflog_postpone(edge_nflog(e), edge_is_started(e) && edge_must_postpone_writes(e, out));
}

/* Marks all rows to be written again after the database has rejected some, because it is not known
 * which rows were affected. */
static void mark_all_for_rewrite(struct edge *e, struct now now, struct out *out)
{
    struct store_backlog *backlog = edge_modules(e)->backlog;

    if (!backlog->rows_lost)
        return;
    edge_alert_rows_touch_all(e, out);
    nflog_touch_all(edge_nflog(e));
    groups_touch_all(edge_groups(e));
    edge_mute_touch_all(e, now, out_arena(out));
    edge_import_put_rows(e, out);
    edge_alert_hooks(e)->on_rows_lost(e, out);
    backlog->rows_lost = false;
}

bool store_backlog_write(struct edge *e, struct now now, struct out *out)
{
    size_t slice = edge_options(e)->store_queue_bytes / 16;
    bool done;

    if (edge_must_postpone_writes(e, out))
        return true; /* wait for the next transaction result */
    mark_all_for_rewrite(e, now, out);
    /* Write the silences first, because responses depend on them. Write the spool before the
     * alerts, because a repeated post is confirmed once the alert's row is stored, and by then its
     * spool row must be stored too. */
    if (!edge_mute_write(e, slice, out) || !forward_rewrite_rows(e, slice, out))
        return false;
    done = edge_alert_rows_write(e, now, out);
    done = groups_write(edge_groups(e), EDGE_ROW_GROUP, GROUP_ROWS_SLICE, now, out) && done;
    return nflog_write(edge_nflog(e), ROWS_SLICE, slice, out) && done;
}

static size_t rows_waiting(const struct edge *e)
{
    return edge_alert_rows_waiting(e) + groups_unwritten(edge_groups(e)) +
           nflog_unwritten(edge_nflog(e)) + edge_mute_unwritten(e);
}

/* Logs when the database falls behind and when it has caught up. An overload may come and go many
 * times per second, so the warning is logged at most once a minute, and the recovery only after a
 * warning. */
static void log_backlog(struct edge *e, struct now now, struct out *out)
{
    struct store_backlog *l = edge_modules(e)->backlog;

    if (l->behind && !l->logged && now.mono_ms >= l->log_mono_ms) {
        OUT_LOG(out, LOG_WARN, "store",
                "database writes are falling behind; postponing non-urgent writes",
                KV("unconfirmed_bytes", l->queue.bytes), KV("rows", rows_waiting(e)));
        l->logged = true;
        l->log_mono_ms = now.mono_ms + LOG_EVERY_MS;
    } else if (l->logged && !l->behind && !l->rows_lost && rows_waiting(e) == 0) {
        OUT_LOG(out, LOG_INFO, "store", "database writes have caught up", KV("times", l->times));
        l->logged = false;
    }
}

void store_backlog_count(struct edge *e, struct now now, struct out *out)
{
    struct store_backlog *backlog = edge_modules(e)->backlog;
    bool behind;

    if (backlog->queue.bytes == 0)
        backlog->progress_mono_ms = now.mono_ms; /* an idle database is not stuck */
    if (out_has_rows(out))
        store_queue_put(&backlog->queue, out_txn(out), out_row_bytes(out));
    behind = backlog->queue.bytes > edge_options(e)->store_queue_bytes / 4;
    backlog->times += behind && !backlog->behind;
    backlog->behind = behind;
    log_backlog(e, now, out);
}

/* ---- metrics ---- */

void store_backlog_metrics(const struct edge *e, struct metrics *m)
{
    const struct store_backlog *backlog = edge_modules(e)->backlog;
    const struct {
        const char *kind;
        size_t n;
    } rows[] = {{"alerts", edge_alert_rows_stats(e).late},
                {"alerts_gone", edge_alert_rows_stats(e).gone},
                {"groups", groups_unwritten(edge_groups(e))},
                {"notification_log", nflog_unwritten(edge_nflog(e))},
                {"silences", edge_mute_unwritten(e)}};

    metrics_family(
        m, "tocsin_rows_late", "gauge",
        "Number of non-urgent database writes that are postponed until the write queue has room.");
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        metrics_labeled(m, "tocsin_rows_late", "kind", rows[i].kind, rows[i].n);
    metrics_gauge(m, "tocsin_store_unconfirmed_bytes",
                  "Number of bytes queued for writing to the database but not yet committed.",
                  (int64_t)backlog->queue.bytes);
    metrics_counter(m, "tocsin_store_behind_total",
                    "Total number of times the database write queue became more than 25% full.",
                    backlog->times);
    edge_alert_rows_metrics(e, m);
}
