/* Internal declarations shared by store.c (queue and reports, on the loop thread), writer.c
 * (commits and retries, on the writer thread), open.c (startup and loading), migrate.c and
 * data_directory.c (files and locking). */
#pragma once

#include "common/base/queue.h"
#include "common/io/store/db.h"
#include "common/io/store/store.h"
#include "common/io/sys/files.h"

#include <pthread.h>

#define STORE_CHECK_LIMIT_MS 5000
/* How long to wait for another program that is reading the database. Startup can afford a long
 * wait. At run time the wait is short, because the writer retries anyway. */
#define STORE_START_BUSY_TIMEOUT_MS 30000
#define STORE_BUSY_TIMEOUT_MS 2000
#define STORE_FILES 4 /* Number of files that the store keeps open in the data directory. */

struct txn {
    TAILQ_ENTRY(txn) entry;
    uint64_t id;
    size_t bytes;
    size_t n;
    struct row_op ops[]; /* Followed in memory by the keys and values that they point to. */
};

/* The members from `mutex` to `busy_since_ms` are shared between threads and protected by the
 * mutex. The members after them belong to the writer. The writer is the writer thread, or the
 * calling thread in `manual` mode and before the writer thread starts. */
struct store {
    char *directory, *file, *vfs;
    void (*on_stored)(const struct store_report *report, void *arg);
    void (*wake)(void *arg);
    void *arg;
    size_t queue_bytes_max, queue_txns_min;
    size_t largest_txn_bytes; /* Since the queue was last empty. Only store_put uses it. */
    bool manual;
    bool running; /* True once the writer thread has been started. */
    pthread_t thread;

    pthread_mutex_t mutex;
    pthread_cond_t work_cond;     /* Wakes the writer for new transactions or shutdown. */
    pthread_cond_t reported_cond; /* Wakes store_wait when a report is queued. */
    TAILQ_HEAD(, txn) queue;      /* The writer frees each transaction once it is durable. */
    size_t queue_bytes, queue_txns;
    uint64_t put_id;           /* Newest accepted transaction. */
    uint64_t urgent_id;        /* Newest transaction that must be written without delay. */
    int64_t batch_deadline_ms; /* Deadline for writing the delayed transactions. */
    int64_t wait_ms;           /* Shortest delay allowed by any delayed transaction. */
    uint64_t reported_id;      /* Newest transaction that has a report. */
    /* Newest transaction that failed or preceded a rejected one. It must be durable before
     * `recovered` is reported. */
    uint64_t recovery_target_id;
    uint64_t durable_id; /* Newest transaction on disk. */
    uint64_t lost;       /* Rejected transactions not yet counted in a `recovered` report. */
    bool failing;        /* True while the database is closed after an error. */
    bool recovered_report_due;
    bool incomplete;
    bool stop;
    struct {
        struct store_report *v;
        size_t n, cap;
    } reports;
    struct store_stats stats;
    int64_t busy_since_ms; /* Start of the running commit, or 0 if there is none. */

    /* The remaining members are used only by the writer. */
    struct store_db db;
    char aside[STORE_PATH_MAX]; /* Path of the last damaged database that was set aside. */
    /* True if the rows in `aside` still have to be copied to a new database, because the disk was
     * full. */
    bool salvage_pending;
    struct hwm hwm;
    int lock_fd;
    /* IDs of the files when they were opened, or zero if not recorded yet. */
    struct file_id files[STORE_FILES];
    uint64_t seq;         /* Highest sequence number assigned to a committed operation. */
    uint64_t durable_seq; /* Highest sequence number reported as durable. */
    bool seq_marked;      /* True if `seq` has been written to the high-water mark. */
    /* True if rows were lost. Saved in the high-water mark, so that the next start reports
     * `regressed`. */
    bool missing;
    /* True if the loss was reported at this start. The first commit then contains the owner's
     * response and clears `missing`. */
    bool missing_reported;
    int64_t hwm_next_ms;
    int64_t retry_ms, retry_delay_ms;
    unsigned corruption_errors; /* Consecutive corruption errors since the last commit. */
    int64_t measure_ms;
    bool idle_checkpointed;

    row_converter convert;
    struct row_migration migration;
    struct {
        struct row_op *v;
        size_t n, cap;
    } converted; /* The converted rows that have not been written yet. */
    struct store_migration migration_result;
    bool has_tried_table_conversion;
};

static inline void store_lock(struct store *s)
{
    pthread_mutex_lock(&s->mutex);
}

static inline void store_unlock(struct store *s)
{
    pthread_mutex_unlock(&s->mutex);
}

/* Allocates a store without opening any file. */
struct store *store_new(const struct store_options *options);
void store_free(struct store *s);

/* Functions that queue reports. Call the *_locked ones with the mutex held, and store_wake without
 * it. */
void store_report_locked(struct store *s, struct store_report report);
/* Reports a failure for all transactions that have no report yet. */
void store_report_failed_locked(struct store *s);
void store_wake(struct store *s); /* Calls the wake callback if reports are pending. */

/* Creates and locks the data directory and checks that its files are writable. Can be called again,
 * for example after the directory has been emptied. */
int store_acquire_directory(struct store *s, struct err *err);
/* Returns -ENOENT if a file in the data directory has been deleted or replaced since this function
 * first saw it, because further writes would be lost. */
int store_check_files(struct store *s, struct err *err);

/* ---- Migration (migrate.c) ---- */
/* Converts a loaded row, and keeps the result for store_write_migration if the row has changed. */
void store_convert_row(struct store *s, struct row_op *row);
void store_forget_converted(struct store *s);
/* Brings the database to the current format, if necessary. Call it outside a transaction. */
int store_write_migration(struct store *s, struct err *err);

/* ---- Writer (writer.c) ---- */
/* Returns true if the queue must be written now. */
bool store_is_due_locked(const struct store *s);
/* Starts the writer thread, unless it is already running or the store is in `manual` mode. */
void store_start_writer(struct store *s);
bool store_work_round(struct store *s, bool now);
bool store_work_idle(struct store *s, bool long_idle);
void store_start_failing(struct store *s, int code, const struct err *err);
void store_note_error(struct store *s, int code, const struct err *err);
void store_write_mark(struct store *s, bool clean);
void store_measure(struct store *s);
/* Sets the damaged database aside and creates a new one from its readable rows. On failure, the
 * connection is closed. If `salvage_pending` is then set, the old database was renamed and only the
 * new one is missing. */
int store_replace(struct store *s, uint64_t *ret_salvaged, struct err *err);
/* If salvage_pending is set, copies the rows of the damaged database into the newly opened one.
 * Closes the connection on failure. */
int store_salvage(struct store *s, uint64_t *ret_salvaged, struct err *err);
