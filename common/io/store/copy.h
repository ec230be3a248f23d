/* A copy of a store's database, whether or not a daemon has it open.
 *
 * The daemon's connection keeps all others out, so the files themselves are copied: tocsin.db, then
 * its WAL. That works while nobody moves the WAL into the database. So whoever copies *holds* it: a
 * shared lock on one byte of the file `lock`, beside the daemon's flock. The writer takes the same
 * byte for itself while it moves, and puts that off while a copier has it: commits go on, the WAL
 * grows. Beyond STORE_HELD_PAGES_MAX, and after an error of the disk, it moves all the same; the
 * copier sees that by the file's times and begins anew. */
#pragma once

#include "common/base/err.h"
#include "common/io/store/db.h"

#define STORE_HELD_PAGES_MAX 65536 /* 256 MiB of WAL */

/* The writer's side, with the descriptor of `lock`. False: somebody copies. */
bool store_hold_keep_out(int lock_fd);
void store_hold_let_in(int lock_fd);

struct store_contents {
    uint8_t id[STORE_ID_BYTES];
    uint64_t rows, seq;
};

/* Checks the whole database, every row's CRC included, and calls on_row (NULL: nothing) for each
 * row. -EBADMSG when anything is damaged, -ENOTSUP when it is of a newer schema. Leaves one file
 * without a WAL. */
MUST_CHECK int store_examine(const char *file, struct store_contents *ret,
                             void (*on_row)(const struct store_db_row *row, void *arg), void *arg,
                             struct err *err);

/* Copies the database of that folder to the file `to`, which is new, and syncs it. It has
 * everything that was committed before the call. -ENOENT when there is no store. */
MUST_CHECK int store_copy(const char *folder, const char *to, struct err *err);
