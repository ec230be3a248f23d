/* Simulates a node's database in virtual time. As in common/io/store/store.h, a row maps a kind and
 * a key to a value. The disk owns copies of all rows and pending transactions.
 *
 * Transactions commit in order and in groups, after a delay. A crash keeps the transactions that
 * were reported as committed and some prefix of the remaining ones. A failing disk reports the
 * failure of each transaction once, keeps the transaction, and writes it after recovering. */
#pragma once

#include "common/base/map.h"
#include "common/base/rand.h"
#include "common/base/vec.h"
#include "common/core/engine/engine.h"

struct disk_row {
    char *key; /* The hash key, which is the row's kind followed by its key. */
    size_t key_n;
    char *value;
    size_t value_n;
    UT_hash_handle hh;
};

struct disk_op {
    char *key;
    size_t key_n;
    char *value; /* NULL if the operation deletes the row. */
    size_t value_n;
};

struct disk_txn {
    uint64_t txn;
    bool failed; /* The failure has been reported, and the write will be retried. */
    struct disk_op *v;
    size_t n;
};

/* The previous state of a row that a committed operation changed. It is used to simulate a database
 * that has lost its most recent writes. */
struct disk_undo {
    uint64_t txn;
    struct disk_op old;
};

struct disk {
    struct disk_row *rows;
    struct {
        struct disk_txn *v;
        size_t n, cap;
    } queue; /* Transactions that are not yet written, oldest first. */
    struct {
        struct disk_undo *v;
        size_t n, cap;
    } undo;
    uint64_t durable_txn; /* All transactions of the current process up to this one are on disk. */
    enum store_result state; /* The result that commits currently return. */
    bool committing;         /* A commit is in progress. */
    bool ever_used;
};

void disk_clear(struct disk *d);
void disk_put(struct disk *d, const struct engine_output *o);
/* Completes a commit of all queued transactions. Returns the result to report to the engine and the
 * newest transaction of the group, which is 0 if the queue was empty. */
void disk_commit(struct disk *d, uint64_t *ret_txn, enum store_result *ret_result);
bool disk_wants_commit(const struct disk *d);
/* Simulates a crash. The first `keep` pending transactions are written, and the rest are lost. */
void disk_crash(struct disk *d, size_t keep);
size_t disk_pending(const struct disk *d);
/* Rolls back the last `ops` operations, rounded up to whole transactions. Returns the newest
 * remaining transaction of the node's last process, or 0 if none remains. */
uint64_t disk_regress(struct disk *d, size_t ops);
void disk_wipe(struct disk *d);
/* Returns the rows sorted by kind and key, except that the rows of each kind in `any_order` are
 * shuffled. The caller frees the array. */
const struct disk_row **disk_sorted(const struct disk *d, uint64_t any_order, size_t *ret_n);
/* Returns the number of rows of the kind. */
size_t disk_count(const struct disk *d, uint32_t kind);
/* Returns the row, or NULL if there is none. */
const struct disk_row *disk_find(const struct disk *d, uint32_t kind, struct str key);
struct row_op disk_row_op(const struct disk_row *r);
