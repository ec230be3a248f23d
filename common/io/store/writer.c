/* The writer's side of the store. Handles group commit, the high-water mark, checkpoints and
 * recovery from errors. */
#include "common/io/store/online_copy.h"
#include "common/io/store/store_internal.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/thread.h"

#include <errno.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#define RETRY_FIRST_MS 100
#define RETRY_MAX_MS 5000
#define HWM_EVERY_MS 100
#define IDLE_CHECKPOINT_MS 1000
#define IDLE_CHECKPOINT_BYTES KIB(256)
#define FULL_CHECKPOINT_BYTES MIB(4)
#define MEASURE_EVERY_MS 10000
#define CORRUPTION_ERRORS_MAX 3

static void set_busy(struct store *s, bool busy)
{
    store_lock(s);
    s->busy_since_ms = busy ? clock_mono_ms() : 0;
    store_unlock(s);
}

void store_note_error(struct store *s, int code, const struct err *err)
{
    store_lock(s);
    s->stats.errors++;
    s->stats.last_error = code;
    (void)snprintf(s->stats.last_error_text, sizeof(s->stats.last_error_text), "%s", err->text);
    store_unlock(s);
}

/* Enters the failing state and closes the connection, which cannot be trusted after an error. See
 * "Failure" in store.h. */
void store_start_failing(struct store *s, int code, const struct err *err)
{
    int64_t now_ms = clock_mono_ms();

    store_db_close(&s->db);
    store_note_error(s, code, err);
    s->corruption_errors = code == -EBADMSG ? s->corruption_errors + 1 : 0;
    s->retry_delay_ms =
        s->retry_delay_ms == 0 ? RETRY_FIRST_MS : min_i64(2 * s->retry_delay_ms, RETRY_MAX_MS);
    s->retry_ms = now_ms + s->retry_delay_ms;
    store_lock(s);
    s->failing = true;
    s->recovered_report_due = true;
    s->stats.failing = true;
    s->busy_since_ms = 0;
    store_report_failed_locked(s);
    store_unlock(s);
}

/* Queues a `recovered` report if one is due, and returns true if it did. */
static bool report_recovered_locked(struct store *s)
{
    if (!s->recovered_report_due || s->failing || s->durable_id < s->recovery_target_id)
        return false;
    if (s->lost > 0 && s->queue_bytes > s->queue_bytes_max / 2)
        return false; /* The queue does not yet have room for the rejected transactions. */
    store_report_locked(s, (struct store_report){.txn = s->reported_id,
                                                 .recovered = true,
                                                 .incomplete = s->incomplete,
                                                 .lost = s->lost});
    if (s->lost > 0) {
        /* Record the loss in the high-water mark, in case the process exits before the owner has
         * written the rows again. */
        s->missing = true;
        s->missing_reported = s->seq_marked = false;
    }
    s->recovered_report_due = false;
    s->incomplete = false;
    s->lost = 0;
    return true;
}

void store_write_mark(struct store *s, bool clean)
{
    struct hwm_mark mark = {.seq = s->seq, .clean = clean, .missing = s->missing};
    int rc;

    memcpy(mark.store_id, s->db.id, sizeof(mark.store_id));
    rc = hwm_write(&s->hwm, &mark);
    s->hwm_next_ms = clock_mono_ms() + HWM_EVERY_MS;
    s->seq_marked = rc == 0;
    if (rc < 0) {
        store_lock(s);
        s->stats.hwm_errors++;
        store_unlock(s);
    }
}

int store_salvage(struct store *s, uint64_t *ret_salvaged, struct err *err)
{
    int rc = s->salvage_pending ? store_db_salvage(&s->db, s->aside, ret_salvaged, err) : 0;

    s->salvage_pending = rc < 0;
    if (rc < 0)
        store_db_close(&s->db);
    return rc;
}

int store_replace(struct store *s, uint64_t *ret_salvaged, struct err *err)
{
    int rc;

    store_db_close(&s->db);
    rc = store_db_set_aside(s->file, s->aside, sizeof(s->aside), err);
    s->salvage_pending = rc == 0;
    if (rc < 0)
        return rc;
    store_lock(s);
    s->stats.set_aside++;
    store_unlock(s);
    /* The store replaced the files itself, so forget their old IDs. */
    memset(s->files, 0, sizeof(s->files));
    rc = store_db_open(&s->db, err);
    return rc < 0 ? rc : store_salvage(s, ret_salvaged, err);
}

/* Reopens the database after an error. The WAL's content may exist only in the page cache, so it
 * counts as durable only after a checkpoint has written and synced the database file. */
static bool reopen(struct store *s)
{
    struct err err = {0};
    uint64_t salvaged = 0;
    bool replaced = false;
    int rc;

    set_busy(s, true);
    rc = store_acquire_directory(s, &err);
    if (rc == 0)
        rc = store_db_open(&s->db, &err);
    if (rc == 0)
        rc = store_salvage(s, &salvaged, &err);
    /* Repeated corruption errors indicate damage that store_db_check misses. */
    if (rc == 0 && s->corruption_errors >= CORRUPTION_ERRORS_MAX)
        rc = err_set(&err, -EBADMSG, "%s", s->stats.last_error_text);
    else if (rc == 0 && s->corruption_errors > 0)
        rc = store_db_check(&s->db, STORE_CHECK_LIMIT_MS, &err);
    if (rc == -EBADMSG) {
        store_note_error(s, rc, &err);
        rc = store_replace(s, &salvaged, &err);
        replaced = true;
    }
    if (rc == 0)
        rc = store_db_checkpoint(&s->db, true, &err);
    if (replaced || (rc == 0 && s->db.seq < s->durable_seq)) {
        store_lock(s);
        /* Set this even if the attempt fails, because the next attempt would not detect the
         * loss. */
        s->incomplete = true;
        store_unlock(s);
        s->missing = true;
        s->missing_reported = false;
    }
    if (rc < 0) {
        store_start_failing(s, rc, &err);
        return false;
    }
    if (s->db.seq > s->seq)
        s->seq = s->db.seq;
    s->seq_marked = false; /* Rewrite the mark, because the database may have been replaced. */
    hwm_close_file(&s->hwm);
    memset(s->files, 0, sizeof(s->files));
    (void)store_check_files(s, &err);
    store_lock(s);
    s->failing = false;
    s->stats.failing = false;
    s->busy_since_ms = 0;
    store_unlock(s);
    return true;
}

static int write_batch(struct store *s, struct txn *first, size_t txns, uint64_t *ret_seq,
                       struct err *err)
{
    uint64_t seq = s->seq;
    struct txn *t = first;
    int rc = store_write_migration(s, err);

    if (rc == 0)
        rc = store_db_begin(&s->db, err);
    for (; rc == 0 && txns > 0; txns--) {
        for (size_t i = 0; rc == 0 && i < t->n; i++)
            rc = store_db_apply(&s->db, &t->ops[i], ++seq, err);
        /* No lock is needed here. Only this thread removes transactions, the other thread only
         * appends, and the link of the batch's last transaction is never read. */
        if (txns > 1)
            t = TAILQ_NEXT(t, entry);
    }
    if (rc == 0)
        rc = store_db_commit(&s->db, seq, err);
    if (rc == 0)
        *ret_seq = seq;
    return rc;
}

static void batch_done(struct store *s, size_t txns, uint64_t ops, int64_t us)
{
    uint64_t last_id = 0;

    store_lock(s);
    for (size_t i = 0; i < txns; i++) {
        struct txn *t = TAILQ_FIRST(&s->queue);

        TAILQ_REMOVE(&s->queue, t, entry);
        s->queue_bytes -= t->bytes;
        s->queue_txns--;
        last_id = t->id;
        free(t);
    }
    s->busy_since_ms = 0;
    /* Set the deadline for transactions that were queued during the commit. */
    s->batch_deadline_ms = clock_mono_ms() + min_i64(s->wait_ms, STORE_BATCH_DELAY_MS);
    s->durable_id = last_id;
    s->stats.commits++;
    s->stats.txns += txns;
    s->stats.ops += ops;
    s->stats.commit_us_sum += (uint64_t)us;
    if ((uint64_t)us > s->stats.commit_us_max)
        s->stats.commit_us_max = (uint64_t)us;
    s->stats.seq = s->seq;
    if (last_id > s->reported_id)
        store_report_locked(s, (struct store_report){.txn = last_id});
    store_unlock(s);
}

bool store_is_due_locked(const struct store *s)
{
    return !TAILQ_EMPTY(&s->queue) &&
           (s->urgent_id > s->durable_id || s->recovered_report_due ||
            s->queue_bytes >= STORE_BATCH_BYTES || s->queue_txns >= STORE_BATCH_TXNS ||
            clock_mono_ms() >= s->batch_deadline_ms);
}

/* Performs one group commit. Returns false if the queue is empty, or if nothing is due and `now` is
 * false. */
static bool commit_batch(struct store *s, bool now)
{
    struct err err = {0};
    struct txn *first;
    size_t txns = 0;
    size_t bytes = 0;
    uint64_t seq = 0;
    int64_t start_us = clock_mono_us();
    int rc;

    store_lock(s);
    first = now || store_is_due_locked(s) ? TAILQ_FIRST(&s->queue) : NULL;
    for (struct txn *t = first; t != NULL && txns < STORE_BATCH_TXNS; t = TAILQ_NEXT(t, entry)) {
        if (txns > 0 && bytes + t->bytes > STORE_BATCH_BYTES)
            break;
        txns++;
        bytes += t->bytes;
    }
    s->busy_since_ms = txns > 0 ? clock_mono_ms() : 0;
    store_unlock(s);
    if (txns == 0)
        return false;
    rc = write_batch(s, first, txns, &seq, &err);
    if (rc < 0) {
        store_start_failing(s, rc, &err);
    } else {
        uint64_t ops = seq - s->seq;

        s->seq_marked = s->seq_marked && ops == 0;
        s->seq = s->durable_seq = seq;
        if (s->missing_reported && ops > 0)
            s->missing = s->missing_reported = false;
        s->retry_delay_ms = 0;
        s->corruption_errors = 0;
        s->idle_checkpointed = false;
        batch_done(s, txns, ops, clock_mono_us() - start_us);
    }
    store_wake(s);
    return true;
}

/* Checkpoints the WAL. This is postponed while the database is being copied, unless the WAL has
 * grown too large. */
static void checkpoint(struct store *s)
{
    struct err err = {0};
    int rc;

    if (!store_checkpoint_trylock(s->lock_fd) && s->db.wal_bytes < STORE_POSTPONED_WAL_BYTES_MAX)
        return;
    set_busy(s, true);
    rc = store_db_checkpoint(&s->db, false, &err);
    set_busy(s, false);
    store_checkpoint_unlock(s->lock_fd);
    if (rc < 0) {
        store_start_failing(s, rc, &err);
        store_wake(s);
    }
}

void store_measure(struct store *s)
{
    char backup[STORE_PATH_MAX];
    struct statvfs vfs;
    struct stat st;
    uint64_t db_bytes = stat(s->file, &st) == 0 ? (uint64_t)st.st_size : 0;
    uint64_t free_bytes =
        statvfs(s->directory, &vfs) == 0 ? (uint64_t)vfs.f_bavail * vfs.f_frsize : 0;
    int64_t backup_ms;

    (void)snprintf(backup, sizeof(backup), "%s/" STORE_BACKUP_FILE, s->directory);
    backup_ms = stat(backup, &st) == 0 ? (int64_t)st.st_mtim.tv_sec * MS_PER_S : 0;
    s->measure_ms = clock_mono_ms() + MEASURE_EVERY_MS;
    store_lock(s);
    s->stats.backup_wall_ms = backup_ms;
    s->stats.db_bytes = db_bytes;
    s->stats.free_bytes = free_bytes;
    store_unlock(s);
}

/* Checks that the files have not been replaced, and refreshes the disk statistics. Runs only
 * periodically because it accesses the disk. */
static void check_disk(struct store *s)
{
    struct err err = {0};
    int rc = s->db.handle != NULL ? store_check_files(s, &err) : 0;

    store_measure(s);
    if (rc < 0)
        store_start_failing(s, rc, &err);
}

/* Runs one round of the writer. As needed, it reopens the database, commits, writes the high-water
 * mark and checkpoints. Returns true if there was work to do. */
bool store_work_round(struct store *s, bool now)
{
    bool worked = false;
    bool failing;
    bool reported;

    if (s->manual || clock_mono_ms() >= s->measure_ms)
        check_disk(s);
    store_lock(s);
    failing = s->failing;
    store_unlock(s);
    if (failing) {
        if (!now && clock_mono_ms() < s->retry_ms)
            return false;
        if (!reopen(s)) {
            store_wake(s);
            return true;
        }
        worked = true;
    }
    if (commit_batch(s, now))
        worked = true;
    store_lock(s);
    reported = report_recovered_locked(s);
    failing = s->failing;
    store_unlock(s);
    if (reported)
        store_wake(s);
    if (failing)
        return true;
    if (!s->seq_marked && clock_mono_ms() >= s->hwm_next_ms)
        store_write_mark(s, false);
    if (s->db.wal_bytes >= FULL_CHECKPOINT_BYTES)
        checkpoint(s);
    return worked;
}

/* Uses idle time to write the high-water mark or else to checkpoint the WAL. Returns true if it did
 * either, in which case the caller should check the queue again. */
bool store_work_idle(struct store *s, bool long_idle)
{
    if (s->db.handle == NULL)
        return false;
    if (!s->seq_marked && (s->manual || clock_mono_ms() >= s->hwm_next_ms)) {
        store_write_mark(s, false);
        if (s->seq_marked)
            return true;
    }
    if (long_idle && !s->idle_checkpointed && s->db.wal_bytes >= IDLE_CHECKPOINT_BYTES) {
        s->idle_checkpointed = true;
        checkpoint(s);
        return true;
    }
    return false;
}

/* Returns true if new work has arrived during a wait. `queued` and `batch_deadline_ms` describe the
 * queue at the start of the wait. */
static bool has_new_work_locked(const struct store *s, bool queued, int64_t batch_deadline_ms)
{
    return !s->failing &&
           (s->recovered_report_due ||
            (queued ? s->batch_deadline_ms < batch_deadline_ms || store_is_due_locked(s)
                    : !TAILQ_EMPTY(&s->queue)));
}

/* Waits for work. Returns true if the wait timed out after at least IDLE_CHECKPOINT_MS. */
static bool wait_for_work(struct store *s, bool *ret_stop)
{
    int64_t wait_ms = s->idle_checkpointed || s->db.wal_bytes < IDLE_CHECKPOINT_BYTES
                          ? MEASURE_EVERY_MS
                          : IDLE_CHECKPOINT_MS;
    struct timespec until;
    int64_t until_ns, batch_deadline_ms;
    bool queued;
    int rc = 0;

    if (s->db.handle == NULL)
        wait_ms = max_i64(s->retry_ms - clock_mono_ms(), 1);
    else if (!s->seq_marked)
        wait_ms = clamp_i64(s->hwm_next_ms - clock_mono_ms(), 1, HWM_EVERY_MS);
    store_lock(s);
    queued = !s->failing && !TAILQ_EMPTY(&s->queue);
    batch_deadline_ms = s->batch_deadline_ms;
    if (queued)
        wait_ms = clamp_i64(batch_deadline_ms - clock_mono_ms(), 1, wait_ms);
    clock_gettime(CLOCK_MONOTONIC, &until);
    until_ns = (int64_t)until.tv_nsec + wait_ms % MS_PER_S * 1000000;
    until.tv_sec += wait_ms / MS_PER_S + until_ns / 1000000000;
    until.tv_nsec = until_ns % 1000000000;
    while (rc == 0 && !s->stop && !has_new_work_locked(s, queued, batch_deadline_ms))
        rc = pthread_cond_timedwait(&s->work_cond, &s->mutex, &until);
    *ret_stop = s->stop;
    store_unlock(s);
    return rc == ETIMEDOUT && wait_ms >= IDLE_CHECKPOINT_MS;
}

static void *writer_main(void *arg)
{
    struct store *s = arg;
    bool long_idle = false;
    bool stop = false;

    while (!stop) {
        if (store_work_round(s, false) || store_work_idle(s, long_idle))
            long_idle = false;
        else
            long_idle = wait_for_work(s, &stop);
    }
    return NULL;
}

void store_start_writer(struct store *s)
{
    if (s->manual || s->running)
        return;
    if (thread_start(&s->thread, writer_main, s) < 0)
        abort(); /* Handle this like running out of memory, because a restart is cheap. */
    s->running = true;
}
