#include "tests/lib/store_bench.h"

#include "common/base/vec.h"
#include "common/io/store/db_internal.h"
#include "tests/lib/temp_dir.h"
#include "tests/lib/test.h"

static void on_stored(const struct store_report *report, void *arg)
{
    struct store_bench *b = arg;

    assert_true(report->txn >= b->reported);
    assert_true(report->txn < STORE_BENCH_TXNS);
    for (uint64_t id = b->reported + 1; id <= report->txn; id++)
        if (b->result[id] == 1)
            b->result[id] = report->result;
    b->reported = report->txn;
    if (report->recovered) {
        b->recovered++;
        b->lost += report->lost;
        if (report->incomplete)
            b->incomplete++;
    }
}

static void on_row(uint32_t kind, struct str key, struct str value, void *arg)
{
    struct store_bench *b = arg;

    *VEC_PUSH(b) = (struct store_bench_row){
        .kind = kind, .key = xstrndup(key.p, key.n), .value = xstrndup(value.p, value.n)};
}

static void free_rows(struct store_bench *b)
{
    VEC_EACH (b, struct store_bench_row, row) {
        free(row->key);
        free(row->value);
    }
    VEC_CLEAR(b);
}

void store_bench_init(struct store_bench *b)
{
    *b = (struct store_bench){.directory = temp_dir_new()};
    b->options = (struct store_options){
        .path = b->directory, .on_stored = on_stored, .arg = b, .manual = true};
}

int store_bench_try_open(struct store_bench *b, struct err *err)
{
    int rc;

    free_rows(b);
    for (size_t i = 0; i < STORE_BENCH_TXNS; i++)
        b->result[i] = 1;
    b->reported = 0;
    b->recovered = b->incomplete = 0;
    b->lost = 0;
    rc = store_open(&b->store, &b->options, &b->opening, err);
    if (rc == 0)
        rc = store_load(b->store, &b->opening, b->any_order, on_row, b, err);
    return rc;
}

void store_bench_open(struct store_bench *b)
{
    struct err err = {0};

    if (store_bench_try_open(b, &err) < 0)
        fail_msg("open: %s", err.text);
}

int store_bench_close(struct store_bench *b)
{
    int rc = store_close(b->store);

    b->store = NULL;
    return rc;
}

void store_bench_run_sql(const struct store_bench *b, const char *sql)
{
    char *path = temp_dir_file(b->directory, "tocsin.db");
    struct store_db db = {.file = path, .vfs = b->options.vfs};
    struct err err = {0};

    if (store_db_open(&db, &err) < 0 || store_db_run(&db, sql, &err) < 0 ||
        store_db_checkpoint(&db, true, &err) < 0)
        fail_msg("%s", err.text);
    store_db_close(&db);
    free(path);
}

void store_bench_to_schema_1(const struct store_bench *b)
{
    store_bench_run_sql(b, "BEGIN; ALTER TABLE rows RENAME TO shelved_rows;"
                           "CREATE TABLE rows(kind INTEGER NOT NULL, key BLOB NOT NULL,"
                           " seq INTEGER NOT NULL, value BLOB NOT NULL, crc INTEGER NOT NULL,"
                           " PRIMARY KEY(kind, key)) STRICT;"
                           "INSERT INTO rows SELECT kind, key, seq, value, crc FROM shelved_rows;"
                           "DROP TABLE shelved_rows; PRAGMA user_version=1; COMMIT");
}

void store_bench_set_format(const struct store_bench *b, int format)
{
    char sql[40];

    (void)snprintf(sql, sizeof(sql), "PRAGMA user_version=%d", format);
    store_bench_run_sql(b, sql);
}

void store_bench_clear(struct store_bench *b)
{
    (void)store_bench_close(b);
    free_rows(b);
    temp_dir_remove(b->directory);
}

int store_bench_put(struct store_bench *b, uint64_t txn, uint32_t kind, const char *key,
                    const char *value)
{
    struct row_op op = {
        .kind = kind, .key = str_from(key), .value = str_from(value), .remove = value == NULL};

    return store_put(b->store, txn, &op, 1);
}

void store_bench_work(struct store_bench *b)
{
    struct store_stats stats;

    do {
        (void)store_work(b->store);
        store_stats(b->store, &stats);
    } while (!stats.failing && stats.queue_txns > 0);
    while (!stats.failing && store_work(b->store)) /* Write the high-water mark. */
        store_stats(b->store, &stats);
    store_dispatch(b->store);
}

const char *store_bench_value(const struct store_bench *b, uint32_t kind, const char *key)
{
    for (size_t i = 0; i < b->n; i++)
        if (b->v[i].kind == kind && strcmp(b->v[i].key, key) == 0)
            return b->v[i].value;
    return NULL;
}
