#include "edge/core/alerts/alert_persistence.h"

#include "common/base/vec.h"
#include "common/core/engine/deferred_replies.h"
#include "common/core/metrics/metrics_writer.h"
#include "edge/core/alerts/doubt.h"
#include "edge/core/alerts/forwarded_alert_row.h"
#include "edge/core/alerts/mute.h"
#include "edge/core/alerts/store_backlog.h"
#include "edge/core/alerts/suppression_changes.h"
#include "edge/core/alerts/unforwarded_alert_log.h"
#include "edge/core/node/node.h"
#include "edge/core/node/rows.h"

#include <errno.h>
#include <stdlib.h>

/* Limits per step for the number of alerts written, alerts scanned and blocks deleted. */
#define ROWS_SLICE 2000
#define SCAN_SLICE 20000
#define BLOCKS_SLICE 256
#define SCAN_BATCH 64

#define BLOCK_BYTES KIB(64) /* a block of this size is written, and a new one is started */
#define ROW_BYTES 256       /* fixed cost of restoring one row, expressed in bytes */
#define STATE_BYTES 32      /* estimated size of a log record without its strings */
#define REWRITE_BYTES_MIN MIB(1)

struct edge_alert_rows {
    struct alert_log_block block;   /* the block that the current step is filling */
    struct alert_log_reader reader; /* used only while restoring */
    /* The database may contain the blocks numbered from `first` to `next` - 1. */
    uint64_t first, next;
    /* Bytes written to the log since the last rewrite began, and the value of that count when the
     * rewrite finished. */
    uint64_t bytes, rewrite_bytes;
    struct {
        bool running;
        /* A compaction is not urgent, so each slice waits until the previous one is committed.
         * Otherwise the slices would pile up in the write queue, whose memory the process keeps. */
        bool paced;
        size_t position; /* iteration position for alerts_next */
        uint64_t before; /* blocks below this number are obsolete once the rewrite is done */
        uint64_t gone;   /* blocks below this number are deleted once `txn` is committed */
        uint64_t txn;    /* must be committed before the next paced slice or deletion */
        uint64_t times;
    } rewrite;
    size_t postponed_n;        /* number of alerts whose write has been postponed */
    size_t postponed_position; /* where the search for postponed alerts continues */
    struct {
        struct removed_alert {
            uint64_t fp;
            bool own_row, logged;
        } * v;
        size_t n, cap;
    } gone; /* removed alerts whose deletion from the database has been postponed */
};

struct edge_alert_rows *edge_alert_rows_new(void)
{
    struct edge_alert_rows *rows = xcalloc(1, sizeof(*rows));

    buf_init(&rows->block.bytes, 0);
    return rows;
}

void edge_alert_rows_free(struct edge_alert_rows *rows)
{
    if (rows == NULL)
        return;
    alert_log_block_clear(&rows->block);
    alert_log_reader_clear(&rows->reader);
    VEC_CLEAR(&rows->gone);
    free(rows);
}

/* ---- writing ---- */

void edge_alert_rows_end_step(struct edge *e, struct out *out)
{
    struct edge_alert_rows *r = edge_modules(e)->alert_rows;
    char key[8];

    if (r->block.bytes.n == 0)
        return;
    out_put_delayed(out, EDGE_ROW_ALERT_LOG, alert_log_key(r->next++, key),
                    alert_log_value(&r->block, out_arena(out)));
    r->bytes += ROW_BYTES + r->block.bytes.n;
    alert_log_next_block(&r->block);
}

static struct alert_log_block *block_with_room(struct edge *e, struct out *out)
{
    struct edge_alert_rows *rows = edge_modules(e)->alert_rows;

    if (rows->block.bytes.n >= BLOCK_BYTES)
        edge_alert_rows_end_step(e, out);
    return &rows->block;
}

static void set_postponed(struct edge *e, struct alert *a, bool late)
{
    struct edge_alert_rows *rows = edge_modules(e)->alert_rows;

    if (late && !a->dirty)
        rows->postponed_n++;
    else if (!late && a->dirty)
        rows->postponed_n--;
    a->dirty = late;
}

static void put_own_row(const struct edge *e, struct alert *a, struct now now, struct out *out)
{
    struct buf b CLEARED = BUF_EMPTY;
    char key[17];

    buf_reserve(&b, KIB(2)); /* enough for most alerts */
    alert_row_add(&b, a, doubt_row(e, a, now, out_arena(out)), now, out_arena(out));
    /* The write may be delayed unless a response depends on it. */
    if (a->forward_txn == out_txn(out))
        out_put(out, EDGE_ROW_ALERT, alert_row_key(a->fp, key), buf_str(&b));
    else
        out_put_delayed(out, EDGE_ROW_ALERT, alert_row_key(a->fp, key), buf_str(&b));
    a->own_row = true;
    if (a->forward_txn == EDGE_TXN_REJECTED)
        a->forward_txn = out_txn(out);
}

void edge_put_alert_row(struct edge *e, struct alert *a, struct now now, struct out *out)
{
    set_postponed(e, a, a->forward_txn == 0 && edge_must_postpone_writes(e, out));
    if (a->dirty)
        return;
    if (a->own_row || a->forwarded || a->forward_txn != 0 || a->kept_firing || a->in_doubt) {
        put_own_row(e, a, now, out);
        /* Delete the alert from the log every time, because the database may have rejected an
         * earlier deletion. */
        if (a->logged)
            alert_log_add_gone(block_with_room(e, out), a->fp);
        return;
    }
    if (a->text_logged)
        alert_log_add_state(block_with_room(e, out), a, now);
    else
        alert_log_add_alert(block_with_room(e, out), a, now);
    a->logged = a->text_logged = true;
}

/* Deletes a removed alert from the database, except where a new alert with the same fingerprint has
 * overwritten it since. */
static void delete_stored(struct edge *e, struct removed_alert gone, struct out *out)
{
    const struct alert *again = alerts_find(edge_alerts(e), gone.fp);
    char key[17];

    if (gone.own_row && (again == NULL || !again->own_row))
        out_delete(out, EDGE_ROW_ALERT, alert_row_key(gone.fp, key));
    if (gone.logged && (again == NULL || !again->logged))
        alert_log_add_gone(block_with_room(e, out), gone.fp);
}

void edge_delete_alert_row(struct edge *e, struct alert *a, struct out *out)
{
    struct removed_alert gone = {.fp = a->fp, .own_row = a->own_row, .logged = a->logged};

    set_postponed(e, a, false);
    a->own_row = a->logged = a->text_logged = false;
    if (!edge_must_postpone_writes(e, out))
        delete_stored(e, gone, out);
    /* this list is bounded by the number of alerts in the database */
    else if (gone.own_row || gone.logged)
        *VEC_PUSH(&edge_modules(e)->alert_rows->gone) = gone;
}

uint64_t edge_alert_txn(const struct edge *e, const struct alert *a, const struct out *out)
{
    bool lost = store_backlog_may_have_lost(e, a->forward_txn);

    return lost && a->forward_txn != out_txn(out) ? EDGE_TXN_REJECTED : a->forward_txn;
}

/* ---- postponed writes ---- */

static bool write_deletions(struct edge *e, struct out *out)
{
    struct edge_alert_rows *r = edge_modules(e)->alert_rows;

    for (size_t n = 0; r->gone.n > 0 && n < ROWS_SLICE; n++)
        delete_stored(e, r->gone.v[--r->gone.n], out);
    if (r->gone.n > 0)
        return false;
    VEC_CLEAR(&r->gone);
    return true;
}

static bool write_postponed(struct edge *e, struct now now, struct out *out)
{
    struct edge_alert_rows *r = edge_modules(e)->alert_rows;
    struct alert *a;

    for (size_t i = 0, rows = 0; r->postponed_n > 0 && i < SCAN_SLICE && rows < ROWS_SLICE; i++) {
        if (edge_must_postpone_writes(e, out))
            return true; /* continue when the database reports a commit, which frees queue space */
        if (alerts_next(edge_alerts(e), &r->postponed_position, &a, 1) == 0) {
            r->postponed_position = 0; /* wrap around until no postponed alerts are left */
        } else if (a->dirty) {
            edge_put_alert_row(e, a, now, out);
            rows++;
        }
    }
    return r->postponed_n == 0;
}

/* ---- rewriting the log ---- */

static void begin_rewrite(struct edge *e, bool paced, struct out *out)
{
    struct edge_alert_rows *r = edge_modules(e)->alert_rows;

    edge_alert_rows_end_step(e, out);
    r->rewrite.running = true;
    r->rewrite.paced = paced;
    r->rewrite.position = 0;
    r->rewrite.before = r->next;
    r->rewrite.gone = r->first;
    r->rewrite.times++;
    r->bytes = 0;
}

/* Returns whether the log is large enough to be rewritten, which is about twice the size of the
 * live data. The estimate includes the size of the last rewrite, because every block repeats the
 * forms (shared label patterns) of its alerts. */
static bool needs_rewrite(const struct edge *e)
{
    const struct edge_alert_rows *r = edge_modules(e)->alert_rows;
    struct alerts_stats s = alerts_stats(edge_alerts(e));

    if (s.count == 0)
        return r->bytes > 0;
    return r->bytes > REWRITE_BYTES_MIN + 2 * (r->rewrite_bytes + s.text_bytes +
                                               s.referenced_bytes + STATE_BYTES * s.count);
}

static bool is_rewrite_due(struct edge *e)
{
    const struct edge_alert_rows *r = edge_modules(e)->alert_rows;

    return r->rewrite.running &&
           (!r->rewrite.paced || deferred_stored_txn(edge_deferred_replies(e)) >= r->rewrite.txn);
}

static void continue_rewrite(struct edge *e, struct now now, struct out *out)
{
    struct edge_alert_rows *r = edge_modules(e)->alert_rows;
    struct alert *a = NULL;
    size_t found = 1;

    for (size_t i = 0; i < ROWS_SLICE && found > 0 && !edge_must_postpone_writes(e, out); i++) {
        found = alerts_next(edge_alerts(e), &r->rewrite.position, &a, 1);
        if (found > 0 && a->logged && !a->own_row) {
            a->text_logged = false;
            edge_put_alert_row(e, a, now, out);
        }
    }
    edge_alert_rows_end_step(e, out);
    r->rewrite.txn = out_has_rows(out) ? out_txn(out) : out_txn(out) - 1;
    if (found > 0)
        return;
    r->rewrite.running = false;
    r->rewrite_bytes = r->bytes;
}

/* Deletes the obsolete blocks, oldest first, one slice at a time. Each slice waits until the
 * previous one is committed, because an old record of an alert must not outlive the later record
 * that deletes it. */
static void remove_old_blocks(struct edge *e, struct out *out)
{
    struct edge_alert_rows *r = edge_modules(e)->alert_rows;
    char key[8];

    if (deferred_stored_txn(edge_deferred_replies(e)) < r->rewrite.txn)
        return;
    r->first = r->rewrite.gone;
    for (; r->rewrite.gone < r->rewrite.before && r->rewrite.gone - r->first < BLOCKS_SLICE;
         r->rewrite.gone++)
        out_delete(out, EDGE_ROW_ALERT_LOG, alert_log_key(r->rewrite.gone, key));
    if (r->rewrite.gone > r->first)
        r->rewrite.txn = out_txn(out);
}

/* A transition that the database rejected is not durable until it has been rewritten, so
 * `forward_txn` is updated as well. */
void edge_alert_rows_touch_all(struct edge *e, struct out *out)
{
    struct alert *v[SCAN_BATCH];
    size_t n;

    for (size_t position = 0; (n = alerts_next(edge_alerts(e), &position, v, ARRAY_SIZE(v))) > 0;) {
        for (size_t i = 0; i < n; i++) {
            v[i]->text_logged = false;
            if (!v[i]->own_row)
                continue;
            set_postponed(e, v[i], true);
            v[i]->forward_txn = edge_alert_txn(e, v[i], out);
        }
    }
    begin_rewrite(e, false, out);
}

bool edge_alert_rows_write(struct edge *e, struct now now, struct out *out)
{
    struct edge_alert_rows *r = edge_modules(e)->alert_rows;
    bool done = write_deletions(e, out);

    done = write_postponed(e, now, out) && done;
    if (!r->rewrite.running && r->first >= r->rewrite.before && needs_rewrite(e))
        begin_rewrite(e, true, out);
    if (is_rewrite_due(e))
        continue_rewrite(e, now, out);
    if (!r->rewrite.running && r->first < r->rewrite.before)
        remove_old_blocks(e, out);
    return done && (!is_rewrite_due(e) || edge_must_postpone_writes(e, out));
}

size_t edge_alert_rows_waiting(const struct edge *e)
{
    const struct edge_alert_rows *r = edge_modules(e)->alert_rows;

    return r->postponed_n + r->gone.n + r->rewrite.running;
}

size_t edge_alert_rows_block_bytes(const struct edge *e)
{
    return edge_modules(e)->alert_rows->block.bytes.n;
}

struct edge_alert_rows_stats edge_alert_rows_stats(const struct edge *e)
{
    const struct edge_alert_rows *rows = edge_modules(e)->alert_rows;

    return (struct edge_alert_rows_stats){
        .late = rows->postponed_n, .gone = rows->gone.n, .rewrites = rows->rewrite.times};
}

/* ---- restoring at startup ---- */

/* Returns how long a restored alert keeps firing. This is the time until its end time, but no more
 * than it had left when it was stored. */
static int64_t restored_left_ms(const struct alert_row *row, struct now now)
{
    return clamp_i64(row->in.ends_wall_ms - now.wall_ms, 0, max_i64(row->left_ms, 0));
}

static int restore(struct edge *e, uint64_t fp, struct alert_row *row, struct arena *scratch,
                   struct now now, struct alert **ret, struct err *err)
{
    int64_t left = restored_left_ms(row, now);
    struct alert *a;
    int r;

    row->in.fp = labels_fingerprint(row->in.labels);
    if (row->in.fp != fp)
        return err_set(err, -EINVAL,
                       "the record key does not match the fingerprint of the alert's labels");
    /* Cap the end time, because a later one would take precedence over the end times that senders
     * post from now on. */
    if (row->firing)
        row->in.ends_wall_ms = min_i64(row->in.ends_wall_ms, now.wall_ms + left);
    row->in.starts_wall_ms = min_i64(row->in.starts_wall_ms, row->in.ends_wall_ms);
    r = alerts_restore(edge_alerts(e), &row->in, row->firing, left, now, &a);
    if (r < 0)
        return err_set(err, r, "cannot add the alert to the alert table");
    a->repeated = row->repeated;
    a->extended = row->extended && row->firing;
    a->overdue = row->firing && left == 0;
    if (row->firing)
        alerts_grant_grace(edge_alerts(e), a, row->left_ms, now);
    if (row->reports != NULL)
        doubt_restore(e, a, row->reports, now);
    a->forwarded = row->forwarded && alert_fires_for_paging(a);
    edge_suppress_watch(e, a, scratch);
    edge_mute_alert(e, a, now, scratch);
    *ret = a;
    return 0;
}

int edge_restore_alert(struct edge *e, struct str key, struct str value, struct now now,
                       struct err *err)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct alert *a = NULL;
    struct alert_row row;
    uint64_t fp = 0;
    int r = alert_row_read(value, scratch, &row, err);

    if (r == 0 && !str_to_hex_u64(key, &fp))
        r = err_set(err, -EINVAL, "the record key is not a valid alert fingerprint");
    if (r == 0)
        r = restore(e, fp, &row, scratch, now, &a, err);
    if (a != NULL)
        a->own_row = true;
    return r;
}

struct restoring {
    struct edge *e;
    struct now now;
    struct arena *scratch;
    struct err *err;
    int result;
};

static void restore_logged(uint64_t fp, struct alert_row *row, void *arg)
{
    struct restoring *r = arg;
    struct alert *a = alerts_find(edge_alerts(r->e), fp);
    bool own_row = a != NULL;
    int rc;

    if (own_row && !alert_log_is_newer(row, a->firing, a->starts_wall_ms)) {
        a->logged = true;
        return;
    }
    if (own_row) {
        doubt_forget(r->e, a);
        alerts_remove(edge_alerts(r->e), a);
    }
    rc = restore(r->e, fp, row, r->scratch, r->now, &a, r->err);
    arena_reset(r->scratch);
    if (rc < 0) {
        r->result = rc;
        return;
    }
    a->logged = a->text_logged = true;
    a->own_row = own_row;
    set_postponed(r->e, a, own_row);
}

int edge_restore_alert_log(struct edge *e, struct str key, struct str value, struct now now,
                           struct err *err)
{
    struct edge_alert_rows *rows = edge_modules(e)->alert_rows;
    struct restoring r = {.e = e, .now = now, .err = err};
    uint64_t number;
    int rc;

    if (!alert_log_number(key, &number))
        return err_set(err, -EINVAL, "the record key is not a valid alert log block number");
    if (rows->next == 0)
        rows->next = number + 1;
    rows->first = number;
    rows->bytes += ROW_BYTES;
    r.scratch = arena_new(0);
    rc = alert_log_read(&rows->reader, value, restore_logged, &r, err);
    arena_free(r.scratch);
    return rc < 0 ? rc : r.result;
}

void edge_alert_rows_start(struct edge *e)
{
    struct edge_alert_rows *rows = edge_modules(e)->alert_rows;

    rows->bytes += rows->reader.bytes;
    alert_log_reader_clear(&rows->reader);
}

void edge_alert_rows_metrics(const struct edge *e, struct metrics *m)
{
    const struct edge_alert_rows *rows = edge_modules(e)->alert_rows;

    metrics_gauge(m, "tocsin_alert_log_blocks",
                  "Number of database blocks in the alert log, which stores the alerts that are "
                  "not forwarded.",
                  (int64_t)(rows->next - rows->first));
    metrics_counter(m, "tocsin_alert_log_rewrites_total",
                    "Total number of times the alert log was compacted to remove obsolete entries.",
                    rows->rewrite.times);
}
