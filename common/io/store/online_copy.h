/* Copies and verifies a node's database, even while a daemon has it open.
 *
 * The daemon's SQLite connection is exclusive, so the copier copies the files directly, first
 * tocsin.db and then its WAL. This is safe as long as no checkpoint runs. The copier therefore
 * acquires the checkpoint lock, a byte-range lock on the file `lock` that is independent of the
 * daemon's flock, in shared mode. The writer needs that lock exclusively for a checkpoint, and
 * postpones the checkpoint while a copier holds it. Commits continue and the WAL grows.
 *
 * If the WAL reaches STORE_POSTPONED_WAL_BYTES_MAX, or after a disk error, the writer
 * checkpoints anyway. The copier detects this from the file's modification time and starts again.
 */
#pragma once

#include "common/base/err.h"
#include "common/io/store/db.h"

#define STORE_POSTPONED_WAL_BYTES_MAX MIB(256)

/* Used by the writer to acquire and release the checkpoint lock, where lock_fd is the open file
 * `lock`. Acquiring does not block, and returns false while a copy is in progress. */
bool store_checkpoint_trylock(int lock_fd);
void store_checkpoint_unlock(int lock_fd);

struct store_contents {
    uint8_t id[STORE_ID_BYTES];
    uint64_t rows, seq;
};

/* Checks the whole database, including each row's CRC, and calls on_row for each row unless on_row
 * is NULL. Returns -EBADMSG if anything is corrupt and -ENOTSUP if the schema is too new. On
 * success, the database is a single file without a WAL. */
MUST_CHECK int store_examine(const char *file, struct store_contents *ret,
                             void (*on_row)(const struct store_db_row *row, void *arg), void *arg,
                             struct err *err);

/* Copies the database in the given directory to the new file `to`, together with its WAL. The copy
 * contains everything committed before the call. It is not synced to disk. Returns -ENOENT if there
 * is no database. */
MUST_CHECK int store_copy(const char *directory, const char *to, struct err *err);
