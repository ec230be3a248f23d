/* One SQLite connection to tocsin.db, with its schema and prepared statements. This is the
 * low-level layer of the store, and only one thread may use a connection at a time.
 *
 * The error codes are -ENOSPC (disk or quota full), -EBADMSG (corrupt), -ENOTSUP (newer schema),
 * -EACCES, -EBUSY, -ENOMEM (also if out of file descriptors), -EIO (disk error, commit outcome
 * unknown) and -ENOTRECOVERABLE (any other SQLite error). Only -EBADMSG and -EIO suggest that the
 * file is damaged. After any error except -ENOTSUP, the connection must be closed. */
#pragma once

#include "common/base/err.h"
#include "common/base/id_map.h"
#include "common/base/store_row.h"
#include "common/io/store/coalescing_sqlite_vfs.h"
#include "common/io/store/high_water_mark.h"

#include <sqlite3.h>

struct store_db {
    const char *file; /* Path of the database, borrowed. */
    const char *vfs;  /* Borrowed VFS name, or NULL for SQLite's default. */
    bool synchronous_off;
    int busy_timeout_ms; /* How long to wait if another program is reading the database. */
    /* Called each time the connection starts to wait for another program. May be NULL. */
    void (*on_busy_wait)(void *arg);
    void *arg;

    /* NULL if closed. The members below are valid only while the connection is open. */
    sqlite3 *handle;
    struct store_coalescer gather;
    sqlite3_stmt *insert, *update, *remove, *set_meta, *begin, *commit;
    uint8_t id[STORE_ID_BYTES]; /* Random ID, generated when the database was created. */
    uint64_t seq;               /* Sequence number of the last committed operation. */
    int64_t page_bytes;         /* Page size, which is fixed when the database is created. */
    uint64_t wal_bytes;         /* Size of the WAL pages not yet checkpointed. */
    bool created;               /* True if this open created the database. */
    int64_t version;            /* Schema version. */
    bool keyed;                 /* True if the rows table has the indexed layout of schema 1. */
    bool rowids_loaded;         /* True if `rowids` contains all rows. */
    /* Maps store_row_hash values to rowids. This replaces an on-disk index, which would cost each
     * commit one page write per key. */
    struct id_map rowids;
    /* Random seed for store_row_hash, so that clients cannot choose colliding keys. */
    uint64_t hash_seed;
    int64_t last_number; /* Highest counter value used in any rowid. */
};

/* Opens the database, or creates it if the file is missing or empty. Recovers the WAL but does not
 * checkpoint it. */
MUST_CHECK int store_db_open(struct store_db *d, struct err *err);
/* Closes the connection without a checkpoint. Does nothing if it is already closed. */
void store_db_close(struct store_db *d);
/* Runs SQLite's quick_check on the file. Exceeding limit_ms stops the check and counts as
 * success. */
MUST_CHECK int store_db_check(struct store_db *d, int64_t limit_ms, struct err *err);

/* A transaction consists of store_db_begin, any number of store_db_apply calls, and
 * store_db_commit. The first begin scans all rows, unless store_db_scan has already done so. */
MUST_CHECK int store_db_begin(struct store_db *d, struct err *err);
MUST_CHECK int store_db_apply(struct store_db *d, const struct row_op *op, uint64_t seq,
                              struct err *err);
MUST_CHECK int store_db_commit(struct store_db *d, uint64_t seq, struct err *err);

/* Checkpoints the WAL into the database and syncs the database. If `truncate` is set, also empties
 * the WAL file. */
MUST_CHECK int store_db_checkpoint(struct store_db *d, bool truncate, struct err *err);

struct store_db_row {
    uint32_t kind;
    struct str key, value;
    uint64_t seq;
    int64_t rowid; /* SQLite rowid, always positive. */
    bool good;     /* True if the column types and the CRC are correct. */
};

uint64_t store_row_hash(uint64_t seed, uint32_t kind, struct str key);
void store_rows_sort(struct store_db_row *v, size_t n); /* Sorts by kind, then by key. */

/* Calls on_row for all rows, ordered by kind and then by key. Kinds in `any_order` (see
 * row_kinds_have) are not sorted by key, which is faster. Corrupt rows can appear at any position.
 * The strings are valid only during the callback. on_row may be NULL. */
MUST_CHECK int store_db_scan(struct store_db *d, uint64_t any_order,
                             void (*on_row)(const struct store_db_row *row, void *arg), void *arg,
                             struct err *err);

/* Works like store_db_scan, but reads ahead on a second thread, which is faster on multiple CPUs.
 * on_row must not use the connection. */
MUST_CHECK int store_db_scan_prefetched(struct store_db *d, uint64_t any_order,
                                        void (*on_row)(const struct store_db_row *row, void *arg),
                                        void *arg, struct err *err);

/* Returns false to stop the scan. */
typedef bool (*store_on_row)(const struct store_db_row *row, void *arg);

/* Calls on_row for the rows with a rowid greater than `after`, in ascending or (with `backwards`)
 * descending rowid order. Does not validate the order, so it can be used on a damaged file. */
MUST_CHECK int store_db_scan_by_rowid(struct store_db *d, int64_t after, bool backwards,
                                      store_on_row on_row, void *arg, struct err *err);
/* Moves a row that failed its CRC check to the bad_rows table for manual inspection. */
MUST_CHECK int store_db_move_bad(struct store_db *d, int64_t place, struct err *err);

/* Sets a damaged database aside by renaming it and its WAL to FILE.damaged-N. Stores the new path
 * in ret_name. */
MUST_CHECK int store_db_set_aside(const char *file, char *ret_name, size_t size, struct err *err);
/* Calls on_row, in no particular order, for each valid row that can still be read from a damaged
 * database. The database is not modified. on_row returns false to stop. */
void store_db_rescue(const char *damaged, const char *vfs,
                     bool (*on_row)(const struct store_db_row *row, void *arg), void *arg);
/* Returns the format of a damaged database, or the current format if it cannot be read. */
int64_t store_db_format(const char *damaged, const char *vfs);
/* Copies the readable rows of a damaged database into the empty database d, and stores their number
 * in *ret_rows. Uses one transaction, so d gets no rows on failure. */
MUST_CHECK int store_db_salvage(struct store_db *d, const char *damaged, uint64_t *ret_rows,
                                struct err *err);
/* Returns true if the most recent FILE.damaged-N database has the given ID. Stores its path in
 * ret_name. */
bool store_db_find_aside(const char *file, const char *vfs, const uint8_t id[STORE_ID_BYTES],
                         char *ret_name, size_t size);
MUST_CHECK int store_db_read_id(struct store_db *d); /* Reads the database ID into d->id. */
