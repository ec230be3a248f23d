/* One SQLite connection to tocsin.db, its schema and its statements. For the store's own files, by
 * one thread at a time. Errors are -ENOSPC (disk or quota full), -EBADMSG (damaged), -ENOTSUP
 * (newer schema), -EACCES, -EBUSY, -ENOMEM (or no descriptors) and -EIO (the disk, commit outcome
 * unknown). Only -EBADMSG and -EIO speak against the file. After any error but -ENOTSUP the only
 * thing to do with the connection is to close it. */
#pragma once

#include "common/base/err.h"
#include "common/base/id_map.h"
#include "common/base/store_row.h"
#include "common/io/store/high_water_mark.h"
#include "common/io/store/write_coalescing.h"

#include <sqlite3.h>

struct store_db {
    const char *file; /* borrowed */
    const char *vfs;  /* borrowed; NULL: the default */
    bool synchronous_off;
    int patience_ms;            /* with other programs that read the database */
    void (*on_held)(void *arg); /* by such a program, once an opening; may be NULL */
    void *arg;
    bool stays_keyed; /* see `keyed`: an opening before this one could not change that */

    sqlite3 *handle; /* NULL when closed; all below is valid while it is open */
    struct store_gather gather;
    sqlite3_stmt *insert, *update, *remove, *set_meta, *begin, *commit;
    uint8_t id[STORE_ID_BYTES]; /* drawn when the database was made */
    uint64_t seq;               /* of the last committed operation */
    int wal_pages;              /* not yet moved into the database */
    bool made;                  /* by this very opening */
    int64_t version;            /* of its schema */
    bool keyed;                 /* the table of rows is that of schema 1, with an index */
    bool placed;                /* `places` has all rows */
    /* Rowids by store_row_hash, in the place of an index on disk, of which a commit would write a
     * page for each key. */
    struct id_map places;
    uint64_t hash_seed;  /* of them: nobody outside can choose keys that fall on one place */
    int64_t last_number; /* the greatest in any rowid */
};

/* Opens, or makes when absent or empty. The connection reads the WAL back, but moves nothing. */
MUST_CHECK int store_db_open(struct store_db *d, struct err *err);
void store_db_close(struct store_db *d); /* without a checkpoint; fine when closed */
MUST_CHECK int store_db_check(struct store_db *d, int64_t limit_ms, struct err *err); /* the file */

/* begin, any number of applies, commit. The first begin brings an older schema up to date, and
 * reads all rows unless store_db_scan has. */
MUST_CHECK int store_db_begin(struct store_db *d, struct err *err);
MUST_CHECK int store_db_apply(struct store_db *d, const struct row_op *op, uint64_t seq,
                              struct err *err);
MUST_CHECK int store_db_commit(struct store_db *d, uint64_t seq, struct err *err);

/* Last in a transaction: makes it a database of schema 1. */
MUST_CHECK int store_db_downgrade(struct store_db *d, struct err *err);

/* Moves the WAL into the database and syncs it; truncate also empties the WAL file. */
MUST_CHECK int store_db_checkpoint(struct store_db *d, bool truncate, struct err *err);

struct store_db_row {
    uint32_t kind;
    struct str key, value;
    uint64_t seq;
    int64_t place; /* rowid; positive */
    bool good;     /* columns of the right types and CRC right */
};

uint64_t store_row_hash(uint64_t seed, uint32_t kind, struct str key);
void store_rows_sort(struct store_db_row *v, size_t n); /* by kind, then key */

/* All rows by kind, and those of a kind by key unless it is among `any_order` (row_kinds_have),
 * which is faster. Bad ones come anywhere. Strings live for the call; on_row may be NULL. */
MUST_CHECK int store_db_scan(struct store_db *d, uint64_t any_order,
                             void (*on_row)(const struct store_db_row *row, void *arg), void *arg,
                             struct err *err);

/* The same, sooner where there is a second processor. on_row must not use the connection. */
MUST_CHECK int store_db_scan_ahead(struct store_db *d, uint64_t any_order,
                                   void (*on_row)(const struct store_db_row *row, void *arg),
                                   void *arg, struct err *err);

typedef bool (*store_on_row)(const struct store_db_row *row, void *arg); /* false: no more */

/* Rows as they lie in the file, however wrong that is: places after `after` upwards, or all down to
 * it. */
MUST_CHECK int store_db_scan_places(struct store_db *d, int64_t after, bool backwards,
                                    store_on_row on_row, void *arg, struct err *err);
/* Moves a row that failed its CRC to the table bad_rows, for people to look at. */
MUST_CHECK int store_db_move_bad(struct store_db *d, int64_t place, struct err *err);

/* Renames the database and its WAL to file.damaged-N; ret_name gets the new path. */
MUST_CHECK int store_db_set_aside(const char *file, char *ret_name, size_t size, struct err *err);
/* Calls on_row for the readable good rows of a database set aside, in any order; it stays as it is.
 * on_row returns false to stop. */
void store_db_rescue(const char *damaged, const char *vfs,
                     bool (*on_row)(const struct store_db_row *row, void *arg), void *arg);
/* Copies them into d, which is empty. *ret_rows tells how many. Failing midway leaves d without any
 * of them. */
MUST_CHECK int store_db_salvage(struct store_db *d, const char *damaged, uint64_t *ret_rows,
                                struct err *err);
/* Whether the last database set aside beside `file` is the one with that id; ret_name gets its
 * path. */
bool store_db_find_aside(const char *file, const char *vfs, const uint8_t id[STORE_ID_BYTES],
                         char *ret_name, size_t size);
MUST_CHECK int store_db_read_id(struct store_db *d); /* into d->id */
