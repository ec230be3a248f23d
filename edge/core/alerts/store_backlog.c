/* A store that is behind: see edge_internal.h. */
#include "edge/core/alerts/store_backlog.h"

#include "common/base/vec.h"
#include "common/core/metrics/metrics.h"
#include "edge/core/alerts/am_import.h"
#include "edge/core/alerts/forward.h"
#include "edge/core/alerts/mute.h"
#include "edge/core/alerts/persist.h"
#include "edge/core/node/node.h"
#include "edge/core/node/rows.h"

/* At most so many rows of a kind in one step. */
#define ROWS_SLICE 2000
#define GROUP_ROWS_SLICE 4096
#define TELL_EVERY_MS MS_PER_MIN
#define STUCK_MS (10 * MS_PER_S) /* a store that has confirmed nothing for so long is stuck */

bool edge_spares_store(const struct edge *e, const struct out *out)
{
    return e->store_failing ||
           e->late.queue.bytes + out_row_bytes(out) + e->alert_rows.block.bytes.n >
               e->options.store_queue_bytes / 4;
}

bool edge_store_refuses(const struct edge *e, size_t bytes, struct now now)
{
    return !e->store_failing && now.mono_ms - e->late.moved_mono_ms < STUCK_MS &&
           e->late.queue.bytes + bytes > e->options.store_queue_bytes;
}

/* ---- steps ---- */

void edge_late_stored(struct edge *e, uint64_t txn, enum store_result result, struct now now)
{
    store_queue_stored(&e->late.queue, txn, result);
    if (result == STORE_OK) {
        e->late.moved_mono_ms = now.mono_ms;
    } else if (result == STORE_FULL) {
        if (!e->late.rows_lost || txn < e->late.lost_txn)
            e->late.lost_txn = txn;
        e->late.rows_lost = true;
    }
}

void edge_late_begin(struct edge *e, const struct out *out)
{
    nflog_postpone(e->nflog, e->started && edge_spares_store(e, out));
}

/* Which of them were refused is not known: all are put again. */
static void begin_again(struct edge *e, struct now now, struct out *out)
{
    if (!e->late.rows_lost)
        return;
    edge_alert_rows_touch_all(e, out);
    nflog_touch_all(e->nflog);
    groups_touch_all(e->groups);
    edge_mute_touch_all(e, now, out_arena(out));
    edge_import_put_rows(e, out);
    e->hooks->on_rows_lost(e, out);
    e->late.rows_lost = false;
}

bool edge_late_write(struct edge *e, struct now now, struct out *out)
{
    size_t slice = e->options.store_queue_bytes / 16;
    bool done;

    if (edge_spares_store(e, out))
        return true; /* until the next report */
    begin_again(e, now, out);
    /* Answers depend on silences. The spool before the alerts: an answer needs both. */
    if (!edge_mute_write(e, slice, out) || !forward_put_again(e, slice, out))
        return false;
    done = edge_alert_rows_write(e, now, out);
    done = groups_write(e->groups, EDGE_ROW_GROUP, GROUP_ROWS_SLICE, now, out) && done;
    return nflog_write(e->nflog, ROWS_SLICE, slice, out) && done;
}

static size_t silences_unwritten(const struct edge *e)
{
    return e->mute->late.n - e->mute->late.next;
}

static size_t rows_waiting(const struct edge *e)
{
    return edge_alert_rows_waiting(e) + groups_unwritten(e->groups) + nflog_unwritten(e->nflog) +
           silences_unwritten(e);
}

/* An overload may come and go many times a second: it is logged once a minute at most, and its end
 * when its beginning was. */
static void tell(struct edge *e, struct now now, struct out *out)
{
    struct edge_late *l = &e->late;

    if (l->behind && !l->logged && now.mono_ms >= l->log_mono_ms) {
        OUT_LOG(out, LOG_WARN, "store",
                "the store is behind: rows that nobody waits for are written later",
                KV("unconfirmed_bytes", l->queue.bytes), KV("rows", rows_waiting(e)));
        l->logged = true;
        l->log_mono_ms = now.mono_ms + TELL_EVERY_MS;
    } else if (l->logged && !l->behind && !l->rows_lost && rows_waiting(e) == 0) {
        OUT_LOG(out, LOG_INFO, "store", "the store has caught up", KV("times", l->times));
        l->logged = false;
    }
}

void edge_late_count(struct edge *e, struct now now, struct out *out)
{
    bool behind;

    if (e->late.queue.bytes == 0)
        e->late.moved_mono_ms = now.mono_ms; /* it has had nothing to do */
    if (out_has_rows(out))
        store_queue_put(&e->late.queue, out_txn(out), out_row_bytes(out));
    behind = e->late.queue.bytes > e->options.store_queue_bytes / 4;
    e->late.times += behind && !e->late.behind;
    e->late.behind = behind;
    tell(e, now, out);
}

/* ---- life ---- */

void edge_late_metrics(const struct edge *e, struct metrics *m)
{
    const struct {
        const char *kind;
        size_t n;
    } rows[] = {{"alerts", e->alert_rows.late_n},
                {"alerts_gone", e->alert_rows.gone.n},
                {"groups", groups_unwritten(e->groups)},
                {"notification_log", nflog_unwritten(e->nflog)},
                {"silences", silences_unwritten(e)}};

    metrics_family(m, "tocsin_rows_late", "gauge",
                   "Rows that nobody waits for and that are written when the store has room.");
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        metrics_u64(m, "tocsin_rows_late", &(struct metric_label){"kind", str_from(rows[i].kind)},
                    1, rows[i].n);
    metrics_gauge(m, "tocsin_store_unconfirmed_bytes",
                  "Of rows given to the store and not yet reported durable.",
                  (int64_t)e->late.queue.bytes);
    metrics_counter(m, "tocsin_store_behind_total",
                    "Times that more than a quarter of the store's queue was taken.",
                    e->late.times);
    edge_alert_rows_metrics(e, m);
}

void edge_late_free(struct edge *e)
{
    store_queue_clear(&e->late.queue);
}
