/* Tracks the transactions that an engine has submitted but has no result for yet, so that it can
 * estimate how full the store's write queue is without I/O. The estimate is never too low, unless
 * the store keeps a transaction that it reported as STORE_FULL. */
#pragma once

#include "common/core/engine/engine.h"

struct store_queue {
    struct store_queue_txn {
        uint64_t txn, bytes;
    } * v; /* Pending transactions in txn order, starting at index `first`. */
    /* Limited by the queue's byte limit, because every transaction has a minimum size. */
    size_t n, cap;
    size_t first;   /* Entries before this index are complete. */
    uint64_t bytes; /* Total size of the pending transactions. */
};

void store_queue_clear(struct store_queue *q);
/* Records a step's transaction. `bytes` is the value of out_row_bytes. */
void store_queue_put(struct store_queue *q, uint64_t txn, uint64_t bytes);
/* Applies a transaction result. STORE_OK removes all transactions up to txn, STORE_FULL removes
 * only txn, and STORE_UNKNOWN leaves everything pending. */
void store_queue_stored(struct store_queue *q, uint64_t txn, enum store_result result);
