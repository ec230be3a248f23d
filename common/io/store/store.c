/* The event loop's side of the store. Queues transactions and delivers their reports. */
#include "common/io/store/store.h"

#include "common/base/buf.h"
#include "common/base/vec.h"
#include "common/io/store/online_copy.h"
#include "common/io/store/store_internal.h"
#include "common/io/sys/clock_and_entropy.h"

#include <assert.h>
#include <errno.h>
#include <unistd.h>

/* Queues a report. Consecutive reports with the same result are merged unless one has `recovered`,
 * so the list stays short even if store_dispatch is not called for a long time. */
void store_report_locked(struct store *s, struct store_report report)
{
    struct store_report *last = s->reports.n > 0 ? &s->reports.v[s->reports.n - 1] : NULL;

    assert(report.txn >= s->reported_id);
    s->reported_id = report.txn;
    if (report.result < 0)
        s->recovery_target_id = report.txn;
    if (last != NULL && !report.recovered && !last->recovered && last->result == report.result)
        last->txn = report.txn;
    else
        *VEC_PUSH(&s->reports) = report;
    pthread_cond_broadcast(&s->reported_cond);
}

void store_report_failed_locked(struct store *s)
{
    if (s->put_id > s->reported_id)
        store_report_locked(
            s, (struct store_report){.txn = s->put_id,
                                     .result = s->stats.last_error == -ENOSPC ? -ENOSPC : -EIO});
}

void store_wake(struct store *s)
{
    bool any;

    store_lock(s);
    any = s->reports.n > 0;
    store_unlock(s);
    if (any && s->wake != NULL)
        s->wake(s->arg);
}

static void copy_ops(struct txn *t, const struct row_op *ops, size_t n)
{
    char *at = (char *)(t->ops + n);

    for (size_t i = 0; i < n; i++) {
        struct row_op *op = &t->ops[i];

        *op = ops[i];
        if (op->remove)
            op->value = STR_EMPTY;
        op->key.p = at;
        if (op->key.n > 0)
            memcpy(at, ops[i].key.p, op->key.n);
        at += op->key.n;
        op->value.p = at;
        if (op->value.n > 0)
            memcpy(at, ops[i].value.p, op->value.n);
        at += op->value.n;
    }
}

static int reject_oversized(struct store *s)
{
    store_lock(s);
    s->stats.rejected++;
    store_unlock(s);
    return -EMSGSIZE;
}

/* Must be called with the lock held. */
static bool has_room(struct store *s, size_t bytes)
{
    size_t limit;

    if (s->queue_bytes == 0 || bytes > s->largest_txn_bytes)
        s->largest_txn_bytes = bytes;
    limit = s->largest_txn_bytes * s->queue_txns_min;
    limit = limit > s->queue_bytes_max ? limit : s->queue_bytes_max;
    return bytes <= limit && s->queue_bytes <= limit - bytes;
}

int store_put_within(struct store *s, uint64_t txn, const struct row_op *ops, size_t n,
                     int64_t wait_ms)
{
    size_t bytes = sizeof(struct txn) + n * sizeof(struct row_op);
    struct txn *t = NULL;
    bool failing, sooner, due;

    for (size_t i = 0; i < n; i++) {
        if (ops[i].key.n > ROW_KEY_MAX || (!ops[i].remove && ops[i].value.n > ROW_VALUE_MAX))
            return reject_oversized(s);
        bytes += ops[i].key.n + (ops[i].remove ? 0 : ops[i].value.n);
    }
    store_start_writer(s);
    store_lock(s);
    assert(txn > s->put_id);
    if (!has_room(s, bytes)) {
        s->stats.rejected++;
        s->lost++;
        s->recovered_report_due = true;
        s->recovery_target_id = s->put_id;
        pthread_cond_signal(&s->work_cond);
        store_unlock(s);
        return -ENOSPC;
    }
    /* Reserve the space, so that the operations can be copied without the lock. */
    s->queue_bytes += bytes;
    store_unlock(s);

    t = xmalloc(bytes);
    t->id = txn;
    t->bytes = bytes;
    t->n = n;
    copy_ops(t, ops, n);

    store_lock(s);
    if (TAILQ_EMPTY(&s->queue))
        s->wait_ms = s->batch_deadline_ms = TIME_NEVER;
    sooner = wait_ms > 0 && wait_ms < s->wait_ms;
    if (sooner) {
        s->wait_ms = wait_ms;
        s->batch_deadline_ms = min_i64(s->batch_deadline_ms, clock_mono_ms() + wait_ms);
    }
    TAILQ_INSERT_TAIL(&s->queue, t, entry);
    s->queue_txns++;
    s->put_id = txn;
    if (wait_ms == 0)
        s->urgent_id = txn;
    failing = s->failing;
    if (failing)
        store_report_failed_locked(s);
    /* Also wake the writer for an earlier deadline, so that it shortens its wait. */
    due = sooner || store_is_due_locked(s);
    store_unlock(s);
    if (failing)
        store_wake(s);
    /* Signal after unlocking, so that the writer does not immediately block on the mutex. */
    else if (due)
        pthread_cond_signal(&s->work_cond);
    return 0;
}

int store_put(struct store *s, uint64_t txn, const struct row_op *ops, size_t n)
{
    return store_put_within(s, txn, ops, n, 0);
}

void store_dispatch(struct store *s)
{
    for (;;) {
        struct store_report *v;
        size_t n;

        store_lock(s);
        v = s->reports.v;
        n = s->reports.n;
        s->reports.v = NULL;
        s->reports.n = s->reports.cap = 0;
        store_unlock(s);
        for (size_t i = 0; i < n; i++)
            if (s->on_stored != NULL)
                s->on_stored(&v[i], s->arg);
        free(v);
        if (n == 0)
            return;
    }
}

bool store_work(struct store *s)
{
    assert(s->manual);
    return store_work_round(s, true) || store_work_idle(s, false);
}

int store_wait(struct store *s, int64_t timeout_ms)
{
    int64_t deadline_ms = clock_mono_ms() + timeout_ms;
    bool done;

    do {
        struct timespec until;
        int64_t until_ns;

        if (s->manual)
            (void)store_work_round(s, true);
        clock_gettime(CLOCK_MONOTONIC, &until);
        until_ns = until.tv_nsec + 10000000;
        until.tv_sec += until_ns / 1000000000;
        until.tv_nsec = until_ns % 1000000000;
        store_lock(s);
        done = s->reported_id >= s->put_id;
        if (!done && !s->manual)
            (void)pthread_cond_timedwait(&s->reported_cond, &s->mutex, &until);
        store_unlock(s);
    } while (!done && clock_mono_ms() < deadline_ms);
    store_dispatch(s);
    return done ? 0 : -ETIMEDOUT;
}

void store_stats(struct store *s, struct store_stats *ret)
{
    store_lock(s);
    *ret = s->stats;
    ret->queue_bytes = s->queue_bytes;
    ret->queue_txns = s->queue_txns;
    ret->queue_bytes_max = s->queue_bytes_max;
    ret->busy_ms = s->busy_since_ms != 0 ? clock_mono_ms() - s->busy_since_ms : 0;
    store_unlock(s);
}

void store_free(struct store *s)
{
    struct txn *t;

    store_db_close(&s->db);
    hwm_close(&s->hwm);
    while ((t = TAILQ_FIRST(&s->queue)) != NULL) {
        TAILQ_REMOVE(&s->queue, t, entry);
        free(t);
    }
    VEC_CLEAR(&s->reports);
    store_forget_converted(s);
    pthread_cond_destroy(&s->work_cond);
    pthread_cond_destroy(&s->reported_cond);
    pthread_mutex_destroy(&s->mutex);
    if (s->lock_fd >= 0)
        close(s->lock_fd);
    free(s->directory);
    free(s->file);
    free(s->vfs);
    free(s);
}

/* Checkpoints and truncates the WAL at shutdown. If a copy is in progress, the WAL is left in
 * place, which is safe because it is already on disk. Returns false if the checkpoint fails. */
static bool final_checkpoint(struct store *s)
{
    struct err ignored = {0};

    return !store_checkpoint_trylock(s->lock_fd) ||
           store_db_checkpoint(&s->db, true, &ignored) == 0;
}

int store_close(struct store *s)
{
    bool discarded;

    if (s == NULL)
        return 0;
    if (s->running) {
        store_lock(s);
        s->stop = true;
        pthread_cond_signal(&s->work_cond);
        store_unlock(s);
        pthread_join(s->thread, NULL);
    }
    if (s->db.handle != NULL || s->queue_txns > 0)
        do
            (void)store_work_round(s, true);
        while (s->queue_txns > 0 && s->db.handle != NULL);
    discarded = s->queue_txns > 0;
    if (s->db.handle != NULL && final_checkpoint(s) && !discarded)
        store_write_mark(s, true);
    store_dispatch(s);
    store_free(s);
    return discarded ? -EIO : 0;
}

struct store *store_new(const struct store_options *options)
{
    struct store *s = xcalloc(1, sizeof(*s));
    pthread_condattr_t attr;
    struct buf name CLEARED = BUF_UP_TO(KIB(8));

    *s = (struct store){
        .directory = xstrdup(options->path),
        .vfs = options->vfs != NULL ? xstrdup(options->vfs) : NULL,
        .on_stored = options->on_stored,
        .wake = options->wake,
        .convert = options->convert,
        .arg = options->arg,
        .queue_bytes_max =
            options->queue_bytes_max > 0 ? options->queue_bytes_max : STORE_QUEUE_BYTES_DEFAULT,
        .queue_txns_min = options->queue_txns_min,
        .manual = options->manual,
        .hwm = {.fd = -1},
        .lock_fd = -1,
    };
    buf_add_fmt(&name, "%s/tocsin.db", s->directory);
    s->file = xstrndup(name.p, name.n);
    s->db = (struct store_db){.file = s->file,
                              .vfs = s->vfs,
                              .synchronous_off = options->synchronous_off,
                              .busy_timeout_ms = STORE_START_BUSY_TIMEOUT_MS,
                              .on_busy_wait = options->on_busy_wait,
                              .arg = options->arg};
    TAILQ_INIT(&s->queue);
    pthread_mutex_init(&s->mutex, NULL);
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_cond_init(&s->work_cond, &attr);
    pthread_cond_init(&s->reported_cond, &attr);
    pthread_condattr_destroy(&attr);
    return s;
}
