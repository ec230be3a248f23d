/* Test fixture for the store module. It records the store's commit reports and the rows loaded from
 * the database. Tests derive transaction ids and row contents from numbers, so that they can
 * compute the expected contents. */
#pragma once

#include "common/io/store/store.h"

#define STORE_BENCH_TXNS 4096

struct store_bench {
    char *directory;
    /* The path, the callback and `manual` are preset. A test may change the other options. */
    struct store_options options;
    uint64_t any_order; /* Passed to store_load. */
    struct store *store;
    struct store_opening opening;
    /* Result by transaction id, which is 1 if not yet reported, 0 if stored, or an error code. */
    int result[STORE_BENCH_TXNS];
    uint64_t reported;              /* Newest transaction id that was reported. */
    unsigned recovered, incomplete; /* Number of reports with each of these flags. */
    uint64_t lost;                  /* Sum of `lost` over all recovery reports. */
    struct store_bench_row {
        uint32_t kind;
        char *key, *value;
    } * v; /* Vector of the loaded rows. */
    size_t n, cap;
};

/* Creates a temporary directory, but does not open the database. */
void store_bench_init(struct store_bench *b);
void store_bench_clear(struct store_bench *b); /* Closes the database and deletes the directory. */

/* Opens the database and loads its rows. Fails the test on error. */
void store_bench_open(struct store_bench *b);
int store_bench_try_open(struct store_bench *b, struct err *err);
int store_bench_close(struct store_bench *b);

/* These functions change the database, which must be closed. */
void store_bench_run_sql(const struct store_bench *b, const char *sql);
void store_bench_to_schema_1(const struct store_bench *b); /* Also restores the table's index. */
void store_bench_set_format(const struct store_bench *b, int format); /* Changes only the number. */

/* Writes one row in one transaction, or deletes the row if `value` is NULL. Returns the result of
 * store_put. */
int store_bench_put(struct store_bench *b, uint64_t txn, uint32_t kind, const char *key,
                    const char *value);
/* Runs store_work until no work is left, then dispatches the reports. */
void store_bench_work(struct store_bench *b);
/* Returns the value of a loaded row, or NULL if there is no such row. */
const char *store_bench_value(const struct store_bench *b, uint32_t kind, const char *key);
