/* The durable state of a node. The store owns one SQLite database of rows that map (kind, key) to a
 * value, and a writer thread that uses group commit. It does not interpret the rows. Below, "the
 * owner" is the caller that writes them. docs/formats/store.md describes the file formats.
 *
 *     loop thread                                   writer thread
 *     store_put(txn, ops) ──▶ queue (bounded) ──▶ one batch of ≤ 256 transactions or 1 MiB
 *     store_dispatch()    ◀── reports ◀── wake() ◀── one COMMIT (WAL, synchronous=FULL)
 *
 * Call all functions in this header from the loop thread.
 *
 * Ordering. Transactions commit atomically, in the order they were queued. Their IDs must strictly
 * increase. Reports arrive in the same order and are cumulative. Each report covers all
 * transactions after the previous report's `txn`, up to and including its own, except those that
 * store_put rejected.
 *
 * Batching. Transactions queued with store_put_within are delayed for up to their wait_ms, or
 * until a batch is full or store_put queues an urgent one. This saves work because each commit
 * costs a sync and writes whole pages, even for a small change.
 *
 * Failure. After an error at COMMIT, the rows may or may not survive a crash. The store then enters
 * the failing state:
 *   1. The transactions in that batch, and all others queued until the database is reopened, are
 *      immediately reported as failed (-ENOSPC if the disk is full, otherwise -EIO), so that the
 *      caller can respond with 503. Each transaction is reported once, so a failed one is never
 *      reported as stored later.
 *   2. The failed transactions stay in the queue, in order, up to queue_bytes_max.
 *   3. The connection is closed, and reopened after a delay that doubles from 100 ms to 5 s. The
 *      WAL is recovered using its checksums, compared with the commits that were reported, and
 *      fully checkpointed. The checkpoint must succeed. A failed fsync is never retried on the
 *      same pages, because the kernel may have marked them clean. If the database is found to be
 *      damaged, or three consecutive attempts report corruption, it is set aside as at startup.
 *   4. The queued transactions are written again. This is safe even if they had reached the disk,
 *      because row operations are idempotent.
 *   5. When all failed transactions are written, a report with `recovered` confirms that everything
 *      up to its `txn` is durable, with two exceptions. `lost` counts the transactions that
 *      found the queue full, and the owner must write those rows again. `incomplete` means that the
 *      database has lost rows, and the owner must write all of its rows again.
 *
 * If the process dies in the failing state, the disk holds a prefix of the transactions, each of
 * them complete. That prefix includes all transactions reported with result 0.
 *
 * A commit that hangs is not an error. stats.busy_ms shows its duration, and callers that wait for
 * a report need their own deadline.
 *
 * High-water mark. The file `hwm` holds the sequence number of the last commit. It is written and
 * synced after the commit has been reported, at most once every 100 ms, so that it does not slow
 * down a busy store. A database with a lower sequence number has lost its latest commits, which
 * SQLite cannot detect by itself. Only losses from the last 100 ms before a crash go undetected. */
#pragma once

#include "common/base/err.h"
#include "common/base/row_migration.h"

struct store;

#define STORE_SCHEMA 3 /* The database format, stored in SQLite's user_version. */
#define STORE_BATCH_TXNS 256
#define STORE_BATCH_BYTES MIB(1)
#define STORE_BATCH_DELAY_MS 50
#define STORE_QUEUE_BYTES_DEFAULT MIB(64)
#define STORE_PATH_MAX 1024
/* The modification time of this file is the time of the last backup. */
#define STORE_BACKUP_FILE "last-backup"

struct store_report {
    uint64_t txn;
    /* 0 if the transactions are on disk. -ENOSPC or -EIO if the outcome is unknown, in which case
     * they stay queued and are retried. */
    int result;
    /* True if the store has recovered from a failure (step 5 of "Failure" above). `result` is then
     * 0. */
    bool recovered;
    /* Set only with `recovered`. True if rows were lost and the owner must write all rows again. */
    bool incomplete;
    /* Set only with `recovered`. Number of transactions that found the queue full since the
     * previous `recovered` report. */
    uint64_t lost;
};

struct store_options {
    const char *path; /* Data directory, created with mode 0700 if missing. The string is copied. */
    /* Queue limit, including keys, values and overhead. 0 means STORE_QUEUE_BYTES_DEFAULT. */
    size_t queue_bytes_max;
    /* The limit is raised as far as needed to hold this many transactions of the largest size that
     * has been queued since the queue was last empty. 0 keeps the limit fixed. */
    size_t queue_txns_min;
    row_converter convert; /* Converts the rows of an earlier format. May be NULL. */
    /* Receives the reports. Called only from store_dispatch. */
    void (*on_stored)(const struct store_report *report, void *arg);
    /* Asks the loop to call store_dispatch soon. Called from the writer thread or from store_put.
     * Must not block or call into the store. May be NULL. */
    void (*wake)(void *arg);
    /* Called when store_open starts to wait, for up to 30 s, for another program that is reading
     * the database, such as a backup. May be NULL. */
    void (*on_busy_wait)(void *arg);
    void *arg; /* Passed to all callbacks. */

    /* The remaining options are for tests. */

    /* If true, there is no writer thread, and each store_work call runs one round of its work. */
    bool manual;
    bool synchronous_off; /* Uses PRAGMA synchronous=OFF, so a crash can lose committed data. */
    const char *vfs;      /* SQLite VFS name, or NULL for the default. */
};

/* The state of the database at startup. None of these conditions prevents startup. */
struct store_opening {
    bool fresh; /* True if there was no database. */
    bool clean; /* True if the previous run ended with store_close. */
    /* True if data that was reported as stored has been lost, or may have been. This is the case if
     * the database is behind the high-water mark, the mark is missing, the database or a row is
     * corrupt, or a report in the previous run had `incomplete` or `lost` set. The owner must
     * increment its epoch with the first rows that it writes. Until then, every start sets this
     * flag again. */
    bool regressed;
    bool restored; /* True at the first start after "tocsinctl restore". It implies `regressed`. */
    /* True if the database was corrupt. It was renamed to `set_aside`, and its readable rows were
     * salvaged. */
    bool damaged;
    char set_aside[STORE_PATH_MAX];
    char reason[240]; /* Why the database was considered damaged. */
    uint64_t rows;    /* Number of rows loaded by store_load. */
    /* Number of rows that failed the CRC check. They were skipped and moved to the bad_rows
     * table. */
    uint64_t bad_rows;
    uint64_t salvaged; /* Number of rows recovered from the damaged database. */
};

/* Opens, checks and locks the store. After an unclean shutdown, the file is checked for up to 5 s.
 *
 * Fails without modifying the database if the directory or one of its files is not accessible
 * (-EACCES, and the message names the owner), another process is using it (-EBUSY), or the schema
 * is newer than this program supports (-ENOTSUP). A damaged database is not an error, unless it
 * cannot be set aside. If the disk is too full to create a new database, the store starts in the
 * failing state (see "Failure" above). */
MUST_CHECK int store_open(struct store **ret, const struct store_options *options,
                          struct store_opening *ret_opening, struct err *err);

/* Calls on_row for every valid row, ordered by kind and then bytewise by key. Kinds in `any_order`
 * (see ROW_KIND) are not sorted by key, which is faster. The strings are valid only during the
 * callback. Call this once, before the first store_put.
 *
 * Damage found while loading is handled as in store_open and recorded in *opening, and no row is
 * delivered twice. Fails if a damaged database cannot be set aside or three scans in a row fail, in
 * which case some rows may already have been delivered. */
MUST_CHECK int store_load(struct store *s, struct store_opening *opening, uint64_t any_order,
                          void (*on_row)(uint32_t kind, struct str key, struct str value,
                                         void *arg),
                          void *arg, struct err *err);

struct store_migration {
    int64_t format;            /* The earlier format of the database, or 0 if it was current. */
    char copy[STORE_PATH_MAX]; /* The copy of the database in that format. */
    struct err copy_error;     /* Why there is no copy. Its code is 0 if there is one. */
};

/* Keeps a copy of a database in an earlier format, and writes the rows that store_load has
 * converted. Call it before the first store_put. If it fails, the store enters the failing state,
 * and repeats both steps before its first commit. */
MUST_CHECK int store_migrate(struct store *s, struct store_migration *ret, struct err *err);

/* Copies the operations and queues them as one transaction. txn must be greater than all earlier
 * IDs. n may be 0, which acts as a barrier.
 *
 * Returns -ENOSPC if the queue is full. The transaction is then dropped and gets no report, but a
 * `recovered` report always follows and counts it in `lost`. Returns -EMSGSIZE if an operation
 * exceeds the limits in common/base/store_row.h. That also drops the transaction, but no
 * `recovered` report follows. */
MUST_CHECK int store_put(struct store *s, uint64_t txn, const struct row_op *ops, size_t n);

/* Works like store_put, but lets the writer delay the commit by up to wait_ms to batch it with
 * other transactions. */
MUST_CHECK int store_put_within(struct store *s, uint64_t txn, const struct row_op *ops, size_t n,
                                int64_t wait_ms);

/* Calls on_stored for each pending report. */
void store_dispatch(struct store *s);

/* Waits until every queued transaction has a report, and then dispatches the reports. Used for
 * shutdown and tests. In `manual` mode, it also does the writer's work. Returns -ETIMEDOUT after
 * timeout_ms. */
MUST_CHECK int store_wait(struct store *s, int64_t timeout_ms);

/* Runs one round of the writer's work, ignoring retry delays. Returns true if there was work to do.
 * Only for `manual` mode. */
bool store_work(struct store *s);

/* Writes the queued transactions, dispatches the last reports, marks the store as cleanly closed
 * and frees it. In the failing state, it makes only one attempt to write. It waits for a running
 * commit without a timeout. Returns 0, or -EIO if queued transactions had to be discarded. Accepts
 * NULL. */
int store_close(struct store *s);

struct store_stats {
    uint64_t commits;   /* Number of successful commits. */
    uint64_t txns, ops; /* Transactions and operations in successful commits. */
    uint64_t errors;    /* Number of failed commits, opens and checkpoints. */
    /* Transactions rejected because the queue was full or an operation was too large. */
    uint64_t rejected;
    uint64_t hwm_errors;    /* Number of failed high-water mark writes. */
    uint64_t set_aside;     /* Damaged databases set aside since the process started. */
    uint64_t commit_us_sum; /* Total duration of the successful commits, in microseconds. */
    uint64_t commit_us_max; /* Longest commit since startup, in microseconds. */
    size_t queue_bytes, queue_txns;
    uint64_t queue_bytes_max;
    int64_t busy_ms; /* Duration of the running commit so far, or 0 if there is none. */
    bool failing;
    int last_error; /* Negative errno, or 0 if no error has occurred. */
    char last_error_text[240];
    uint64_t seq; /* Sequence number of the last durable operation. */
    uint64_t db_bytes;
    /* File system space available to unprivileged users. This and db_bytes are refreshed every 10
     * s. */
    uint64_t free_bytes;
    /* Time of the last backup, or 0 if there was none. Refreshed every 10 s. */
    int64_t backup_wall_ms;
};

void store_stats(struct store *s, struct store_stats *ret);
