/* Tests the store on a healthy disk, and with its files modified externally. */
#include "common/io/store/store.h"

#include "common/base/rand.h"
#include "common/io/sys/files.h"
#include "tests/lib/store_bench.h"
#include "tests/lib/temp_dir.h"
#include "tests/lib/test.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sqlite3.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

static int set_up(void **state)
{
    struct store_bench *b = xcalloc(1, sizeof(*b));

    store_bench_init(b);
    *state = b;
    return 0;
}

static int tear_down(void **state)
{
    store_bench_clear(*state);
    free(*state);
    return 0;
}

static void put_and_work(struct store_bench *b, uint64_t from, uint64_t to)
{
    for (uint64_t id = from; id <= to; id++) {
        char key[32];
        char value[32];

        (void)snprintf(key, sizeof(key), "k%03u", (unsigned)(id % 500));
        (void)snprintf(value, sizeof(value), "v%u", (unsigned)id);
        assert_int_equal(store_bench_put(b, id, 1, key, value), 0);
    }
    store_bench_work(b);
}

static void modify_file(const struct store_bench *b, const char *name,
                        void (*change)(int fd, off_t size))
{
    char *path = temp_dir_file(b->directory, name);
    struct stat st;
    int fd = open(path, O_RDWR);

    assert_true(fd >= 0);
    assert_int_equal(fstat(fd, &st), 0);
    change(fd, st.st_size);
    close(fd);
    free(path);
}

/* Copies a file within the data directory, to simulate a crash or a restore. The copy is complete
 * because SQLite's default VFS does not buffer writes. */
static void copy_file(const struct store_bench *b, const char *from, const char *to)
{
    char *a = temp_dir_file(b->directory, from);
    char *c = temp_dir_file(b->directory, to);
    struct buf content;

    buf_init(&content, 0);
    assert_int_equal(file_read(a, MIB(64), &content, NULL), 0);
    assert_int_equal(file_write_atomic(c, buf_str(&content), 0600, NULL), 0);
    buf_clear(&content);
    free(a);
    free(c);
}

static int save_first_column(void *arg, int columns UNUSED, char **values, char **names UNUSED)
{
    int64_t *ret = arg;

    return str_to_i64(str_from(values[0]), ret) ? 0 : 1;
}

/* Runs SQL on the database and returns the first column of the result, or -1 if there are no
 * rows. */
static int64_t run_sql(const struct store_bench *b, const char *text)
{
    char *path = temp_dir_file(b->directory, "tocsin.db");
    int64_t number = -1;
    sqlite3 *db = NULL;

    assert_int_equal(sqlite3_open(path, &db), SQLITE_OK);
    if (sqlite3_exec(db, text, save_first_column, &number, NULL) != SQLITE_OK)
        fail_msg("%s: %s", text, sqlite3_errmsg(db));
    sqlite3_close(db);
    free(path);
    return number;
}

static void rows_are_loaded_in_order_after_a_clean_close(void **state)
{
    struct store_bench *b = *state;
    const struct row_op ops[] = {
        {.kind = 2, .key = STR("b"), .value = STR("two-b")},
        {.kind = 1, .key = STR("\0z"), .value = STR("")},
        {.kind = 2, .key = STR("a"), .value = STR("old")},
        {.kind = 2, .key = STR("a"), .value = STR("two-a")},
        {.kind = UINT32_MAX, .key = STR(""), .value = STR("last")},
        {.kind = 3, .key = STR("gone"), .value = STR("x")},
        {.kind = 3, .key = STR("gone"), .remove = true},
        {.kind = 3, .key = STR("never was"), .remove = true},
    };

    store_bench_open(b);
    assert_true(b->opening.fresh);
    assert_false(b->opening.clean);
    assert_false(b->opening.regressed);
    assert_int_equal(store_put(b->store, 1, ops, ARRAY_SIZE(ops)), 0);
    assert_int_equal(b->result[1], 1); /* 1 means that no result has been reported yet. */
    store_bench_work(b);
    assert_int_equal(b->result[1], 0);
    assert_int_equal(store_bench_close(b), 0);

    store_bench_open(b);
    assert_false(b->opening.fresh);
    assert_true(b->opening.clean);
    assert_false(b->opening.regressed);
    assert_int_equal(b->opening.rows, 4);
    assert_int_equal(b->n, 4);
    assert_int_equal(b->v[0].kind, 1);
    assert_string_equal(b->v[1].key, "a");
    assert_string_equal(b->v[1].value, "two-a");
    assert_string_equal(b->v[2].key, "b");
    assert_int_equal(b->v[3].kind, UINT32_MAX);
}

static void one_commit_batches_up_to_256_transactions(void **state)
{
    struct store_bench *b = *state;
    struct store_stats stats;

    store_bench_open(b);
    put_and_work(b, 1, 256);
    store_stats(b->store, &stats);
    assert_int_equal(stats.commits, 1);
    put_and_work(b, 257, 600);
    store_stats(b->store, &stats);
    assert_int_equal(stats.commits, 3);
    assert_int_equal(stats.txns, 600);
    assert_int_equal(stats.seq, 600);
    assert_int_equal(b->reported, 600);
    assert_int_equal(stats.queue_bytes, 0);
}

static void batch_size_is_limited_to_1_mib(void **state)
{
    struct store_bench *b = *state;
    struct store_stats stats;
    char *big = xcalloc(1, KIB(600));
    struct row_op op = {.kind = 1, .key = STR("k"), .value = {.p = big, .n = KIB(600)}};

    store_bench_open(b);
    for (uint64_t id = 1; id <= 3; id++)
        assert_int_equal(store_put(b->store, id, &op, 1), 0);
    store_bench_work(b);
    store_stats(b->store, &stats);
    assert_int_equal(stats.commits, 3);
    free(big);
}

static void empty_transaction_is_reported(void **state)
{
    struct store_bench *b = *state;

    store_bench_open(b);
    assert_int_equal(store_put(b->store, 7, NULL, 0), 0);
    store_bench_work(b);
    assert_int_equal(b->result[7], 0);
}

static void unclean_shutdown_is_detected_and_loses_nothing(void **state)
{
    struct store_bench *b = *state;

    store_bench_open(b);
    put_and_work(b, 1, 50);
    copy_file(b, "tocsin.db", "db");
    copy_file(b, "tocsin.db-wal", "wal");
    copy_file(b, "hwm", "mark");
    assert_int_equal(store_bench_close(b), 0);
    copy_file(b, "db", "tocsin.db");
    copy_file(b, "wal", "tocsin.db-wal");
    copy_file(b, "mark", "hwm");
    store_bench_open(b);
    assert_false(b->opening.clean);
    assert_false(b->opening.regressed);
    assert_false(b->opening.damaged);
    assert_int_equal(b->n, 50);
}

static void truncate_to_half(int fd, off_t size)
{
    assert_int_equal(ftruncate(fd, size / 2), 0);
}

static void lost_wal_tail_is_detected_and_no_sequence_is_reused(void **state)
{
    struct store_bench *b = *state;
    struct store_stats stats;

    store_bench_open(b);
    for (uint64_t id = 1; id <= 50; id++)
        put_and_work(b, id, id);
    copy_file(b, "tocsin.db", "db");
    copy_file(b, "tocsin.db-wal", "wal");
    copy_file(b, "hwm", "mark");
    assert_int_equal(store_bench_close(b), 0);
    copy_file(b, "db", "tocsin.db");
    copy_file(b, "wal", "tocsin.db-wal");
    copy_file(b, "mark", "hwm");
    modify_file(b, "tocsin.db-wal", truncate_to_half);
    store_bench_open(b);
    assert_true(b->opening.regressed);
    assert_false(b->opening.damaged);
    assert_in_range(b->n, 1, 49);
    put_and_work(b, 1, 1);
    store_stats(b->store, &stats);
    assert_int_equal(stats.seq, 51);
    assert_int_equal(store_bench_close(b), 0);
    store_bench_open(b); /* The loss is not reported again on the next start. */
    assert_false(b->opening.regressed);
    assert_true(b->opening.clean);
}

static void restoring_an_older_database_is_a_regression(void **state)
{
    struct store_bench *b = *state;

    store_bench_open(b);
    put_and_work(b, 1, 5);
    assert_int_equal(store_bench_close(b), 0);
    copy_file(b, "tocsin.db", "backup");
    store_bench_open(b);
    put_and_work(b, 6, 9);
    assert_int_equal(store_bench_close(b), 0);
    copy_file(b, "backup", "tocsin.db");
    store_bench_open(b);
    assert_true(b->opening.regressed);
    assert_int_equal(b->n, 5);
}

static void overwrite_all(int fd, off_t size)
{
    for (off_t at = 0; at < size; at += 64)
        assert_int_equal(pwrite(fd, "not the file you are looking for", 32, at), 32);
}

static void corrupt_high_water_mark_is_a_regression(void **state)
{
    struct store_bench *b = *state;

    store_bench_open(b);
    put_and_work(b, 1, 5);
    assert_int_equal(store_bench_close(b), 0);
    modify_file(b, "hwm", overwrite_all);
    store_bench_open(b);
    assert_true(b->opening.regressed);
    assert_false(b->opening.clean);
    assert_int_equal(b->n, 5);
}

static void corrupt_newest_slot(int fd, off_t size UNUSED)
{
    uint8_t generation[2];

    assert_int_equal(pread(fd, &generation[0], 1, 8), 1);
    assert_int_equal(pread(fd, &generation[1], 1, 4096 + 8), 1);
    assert_int_equal(pwrite(fd, "torn", 4, generation[0] > generation[1] ? 16 : 4096 + 16), 4);
}

static void torn_high_water_mark_falls_back_to_the_previous_slot(void **state)
{
    struct store_bench *b = *state;

    store_bench_open(b);
    put_and_work(b, 1, 5);
    assert_int_equal(store_bench_close(b), 0);
    modify_file(b, "hwm", corrupt_newest_slot);
    store_bench_open(b);
    assert_false(b->opening.regressed);
    assert_false(b->opening.clean);
    assert_int_equal(b->n, 5);
}

static void missing_database_is_a_regression(void **state)
{
    struct store_bench *b = *state;
    char *path = temp_dir_file(b->directory, "tocsin.db");

    store_bench_open(b);
    put_and_work(b, 1, 5);
    assert_int_equal(store_bench_close(b), 0);
    assert_int_equal(unlink(path), 0);
    free(path);
    store_bench_open(b);
    assert_true(b->opening.fresh);
    assert_true(b->opening.regressed);
    assert_int_equal(b->n, 0);
}

static void flip_a_value(int fd, off_t size)
{
    char *p = xmalloc((size_t)size);
    char *found;

    assert_int_equal(pread(fd, p, (size_t)size, 0), size);
    found = memmem(p, (size_t)size, "value under test", 16);
    assert_non_null(found);
    assert_int_equal(pwrite(fd, "V", 1, found - p), 1);
    free(p);
}

static void corrupt_row_is_skipped_and_moved_to_bad_rows(void **state)
{
    struct store_bench *b = *state;

    store_bench_open(b);
    assert_int_equal(store_bench_put(b, 1, 1, "good", "unharmed"), 0);
    assert_int_equal(store_bench_put(b, 2, 1, "bad", "value under test"), 0);
    assert_int_equal(store_bench_put(b, 3, 2, "good", "unharmed"), 0);
    store_bench_work(b);
    assert_int_equal(store_bench_close(b), 0);
    modify_file(b, "tocsin.db", flip_a_value);
    store_bench_open(b);
    assert_int_equal(b->opening.bad_rows, 1);
    assert_int_equal(b->opening.rows, 2);
    assert_true(b->opening.regressed);
    assert_false(b->opening.damaged);
    assert_null(store_bench_value(b, 1, "bad"));
    assert_non_null(store_bench_value(b, 2, "good"));
    assert_int_equal(store_bench_close(b), 0);
    assert_int_equal(run_sql(b, "SELECT count(*) FROM bad_rows"
                                " WHERE value = x'56616c756520756e6465722074657374'"),
                     1);
    /* The bad row is reported only once, but `regressed` stays set until the caller writes
     * again. */
    store_bench_open(b);
    assert_int_equal(b->opening.bad_rows, 0);
    assert_true(b->opening.regressed);
    put_and_work(b, 1, 1);
    assert_int_equal(store_bench_close(b), 0);
    store_bench_open(b);
    assert_false(b->opening.regressed);
}

static void check_set_aside(struct store_bench *b, const char *name)
{
    char *path = temp_dir_file(b->directory, name);

    assert_true(b->opening.damaged);
    assert_true(b->opening.regressed);
    assert_string_equal(b->opening.set_aside, path);
    assert_int_equal(access(path, F_OK), 0);
    assert_true(b->opening.reason[0] != '\0');
    put_and_work(b, 1, 3);
    assert_int_equal(b->result[3], 0);
    /* The store must not mistake its new files for externally replaced ones. */
    assert_int_equal(b->recovered, 0);
    assert_int_equal(store_bench_close(b), 0);
    store_bench_open(b);
    assert_false(b->opening.damaged);
    assert_false(b->opening.regressed);
    free(path);
}

static void file_that_is_not_a_database_is_set_aside(void **state)
{
    struct store_bench *b = *state;

    store_bench_open(b);
    put_and_work(b, 1, 5);
    assert_int_equal(store_bench_close(b), 0);
    modify_file(b, "tocsin.db", overwrite_all);
    store_bench_open(b);
    check_set_aside(b, "tocsin.db.damaged-1");
    assert_int_equal(store_bench_close(b), 0);
    modify_file(b, "tocsin.db", overwrite_all);
    store_bench_open(b);
    check_set_aside(b, "tocsin.db.damaged-2");
}

static void database_of_another_program_is_set_aside(void **state)
{
    struct store_bench *b = *state;

    run_sql(b, "CREATE TABLE theirs(x)");
    store_bench_open(b);
    check_set_aside(b, "tocsin.db.damaged-1");
}

static void zero_a_page_in_the_middle(int fd, off_t size)
{
    char zero[4096] = {0};
    off_t middle = size / 4096 / 2 * 4096;

    assert_true(middle > 0);
    assert_int_equal(pwrite(fd, zero, sizeof(zero), middle), sizeof(zero));
}

/* Writes 400 rows with long values, so that the table spans many pages. */
static void fill(struct store_bench *b)
{
    char value[901];

    memset(value, 'x', sizeof(value) - 1);
    value[sizeof(value) - 1] = '\0';
    for (uint64_t id = 1; id <= 400; id++) {
        char key[32];

        (void)snprintf(key, sizeof(key), "k%03u", (unsigned)id);
        assert_int_equal(store_bench_put(b, id, 1, key, value), 0);
    }
    store_bench_work(b);
}

static void readable_rows_of_a_corrupt_database_are_salvaged(void **state)
{
    struct store_bench *b = *state;

    store_bench_open(b);
    fill(b);
    assert_int_equal(store_bench_close(b), 0);
    modify_file(b, "tocsin.db", zero_a_page_in_the_middle);
    /* After a clean close there is no full check, so the damage is found while loading. */
    store_bench_open(b);
    assert_in_range(b->n, 380, 399);
    assert_int_equal(b->opening.rows, b->n);
    assert_int_equal(b->opening.salvaged, b->n);
    for (size_t i = 1; i < b->n; i++) {
        assert_true(b->any_order != 0 || strcmp(b->v[i - 1].key, b->v[i].key) < 0);
        /* Each row is loaded only once. */
        assert_ptr_equal(store_bench_value(b, 1, b->v[i].key), b->v[i].value);
    }
    assert_non_null(store_bench_value(b, 1, "k001"));
    assert_non_null(store_bench_value(b, 1, "k400"));
    check_set_aside(b, "tocsin.db.damaged-1");
}

static void salvage_loads_no_row_twice_with_any_order(void **state)
{
    struct store_bench *b = *state;

    b->any_order = ROW_KIND(1);
    readable_rows_of_a_corrupt_database_are_salvaged(state);
}

static void row_with_a_wrong_rowid_is_detected_and_salvaged(void **state)
{
    struct store_bench *b = *state;

    store_bench_open(b);
    put_and_work(b, 1, 5);
    assert_int_equal(store_bench_put(b, 6, 2, "other", "kind"), 0);
    store_bench_work(b);
    assert_int_equal(store_bench_close(b), 0);
    run_sql(b, "UPDATE rows SET rowid = rowid + (4 << 48) WHERE key = CAST('k003' AS BLOB)");
    store_bench_open(b);
    assert_true(b->opening.damaged);
    assert_int_equal(b->opening.salvaged, 6);
    assert_int_equal(store_bench_close(b), 0);
    store_bench_open(b);
    assert_int_equal(b->n, 6);
}

#define MODEL_KINDS 4
#define MODEL_KEYS 300

/* Writes and deletes random rows across several restarts, and compares the store with `model` after
 * each start. `model` holds each row's value as a number, or 0 if the row is absent. */
static void check_against_model(struct store_bench *b, unsigned model[MODEL_KINDS][MODEL_KEYS])
{
    static const uint32_t kinds[MODEL_KINDS] = {1, 2, 40000, UINT32_MAX};
    struct rand rand;
    char key[16], value[16];

    rand_seed(&rand, 7);
    b->any_order = ROW_KIND(2);
    for (unsigned run = 0, number = 1000; run < 5; run++) {
        size_t n = 0;

        store_bench_open(b);
        for (size_t k = 0; k < (size_t)MODEL_KINDS * MODEL_KEYS; k++) {
            unsigned want = model[k / MODEL_KEYS][k % MODEL_KEYS];
            const char *got;

            (void)snprintf(key, sizeof(key), "k%03zu", k % MODEL_KEYS);
            (void)snprintf(value, sizeof(value), "v%u", want);
            got = store_bench_value(b, kinds[k / MODEL_KEYS], key);
            assert_string_equal(got != NULL ? got : "v0", value);
            n += want != 0;
        }
        assert_int_equal(b->n, n);
        for (size_t i = 1; i < b->n; i++)
            assert_true(b->v[i - 1].kind < b->v[i].kind ||
                        (b->v[i - 1].kind == b->v[i].kind &&
                         (b->v[i].kind == 2 || strcmp(b->v[i - 1].key, b->v[i].key) < 0)));
        for (uint64_t txn = 1; txn <= 2000; txn++) {
            size_t kind = rand_below(&rand, MODEL_KINDS), k = rand_below(&rand, MODEL_KEYS);

            model[kind][k] = rand_chance(&rand, run == 2 ? 9900 : 3000) ? 0 : ++number;
            (void)snprintf(key, sizeof(key), "k%03zu", k);
            (void)snprintf(value, sizeof(value), "v%u", model[kind][k]);
            assert_int_equal(
                store_bench_put(b, txn, kinds[kind], key, model[kind][k] != 0 ? value : NULL), 0);
        }
        store_bench_work(b);
        assert_int_equal(store_bench_close(b), 0);
    }
}

static void each_key_keeps_its_latest_value(void **state)
{
    unsigned model[MODEL_KINDS][MODEL_KEYS] = {{0}};

    check_against_model(*state, model);
}

#define INDEXES "SELECT count(*) FROM sqlite_schema WHERE type = 'index' AND tbl_name = 'rows'"

static void schema_1_is_readable_and_upgraded_by_the_first_commit(void **state)
{
    struct store_bench *b = *state;
    unsigned model[MODEL_KINDS][MODEL_KEYS] = {{0}};

    store_bench_open(b);
    put_and_work(b, 1, 200);
    assert_int_equal(store_bench_close(b), 0);
    store_bench_to_schema_1(b);
    for (unsigned k = 1; k <= 200; k++)
        model[0][k] = k;
    store_bench_open(b);
    assert_true(b->opening.clean);
    assert_int_equal(b->n, 200);
    assert_int_equal(store_bench_close(b), 0);
    assert_int_equal(run_sql(b, "PRAGMA user_version"), 1);
    assert_int_equal(run_sql(b, INDEXES), 1);
    check_against_model(b, model);
    assert_false(b->opening.regressed);
    assert_int_equal(run_sql(b, "PRAGMA user_version"), STORE_SCHEMA);
    assert_int_equal(run_sql(b, INDEXES), 0);
}

static void corruption_is_detected_after_an_unclean_shutdown(void **state)
{
    struct store_bench *b = *state;

    store_bench_open(b);
    fill(b);
    copy_file(b, "hwm", "mark");
    assert_int_equal(store_bench_close(b), 0);
    copy_file(b, "mark", "hwm");
    modify_file(b, "tocsin.db", zero_a_page_in_the_middle);
    store_bench_open(b);
    assert_in_range(b->n, 380, 399);
    check_set_aside(b, "tocsin.db.damaged-1");
}

static void newer_schema_is_rejected_and_left_unmodified(void **state)
{
    struct store_bench *b = *state;
    struct err err = {0};
    struct stat before;
    struct stat after;
    char *path = temp_dir_file(b->directory, "tocsin.db");

    store_bench_open(b);
    put_and_work(b, 1, 5);
    assert_int_equal(store_bench_close(b), 0);
    run_sql(b, "PRAGMA user_version=1000");
    assert_int_equal(stat(path, &before), 0);
    assert_int_equal(store_bench_try_open(b, &err), -ENOTSUP);
    assert_non_null(strstr(err.text, "schema version 1000"));
    assert_int_equal(stat(path, &after), 0);
    assert_int_equal(before.st_mtim.tv_nsec, after.st_mtim.tv_nsec);
    assert_int_equal(before.st_size, after.st_size);
    run_sql(b, "PRAGMA user_version=2");
    store_bench_open(b);
    assert_int_equal(b->n, 5);
    free(path);
}

static void second_open_of_the_same_store_is_rejected(void **state)
{
    struct store_bench *b = *state;
    struct store_bench other = *b;
    struct store *second = NULL;
    struct store_opening opening;
    struct err err = {0};

    store_bench_open(b);
    assert_int_equal(store_open(&second, &other.options, &opening, &err), -EBUSY);
    assert_non_null(strstr(err.text, "lock"));
    assert_null(second);
}

static void full_queue_rejects_writes_and_reports_the_loss(void **state)
{
    struct store_bench *b = *state;
    struct store_stats stats;
    uint64_t id = 0;
    int rc;

    b->options.queue_bytes_max = KIB(4);
    store_bench_open(b);
    do
        rc = store_bench_put(b, ++id, 1, "k", "a value of some length");
    while (rc == 0);
    assert_int_equal(rc, -ENOSPC);
    assert_in_range(id, 10, 100);
    store_bench_work(b);
    assert_int_equal(b->result[id - 1], 0);
    assert_int_equal(b->result[id], 1);
    assert_int_equal(b->recovered, 1);
    assert_int_equal(b->lost, 1);
    assert_int_equal(b->incomplete, 0);
    store_stats(b->store, &stats);
    assert_int_equal(stats.rejected, 1);
    assert_int_equal(store_bench_put(b, id + 1, 1, "k", "fits again"), 0);
    store_bench_work(b);
    assert_int_equal(b->result[id + 1], 0);
    assert_int_equal(store_bench_close(b), 0);
    store_bench_open(b);
    assert_true(b->opening.clean);
    assert_true(b->opening.regressed);
}

static void queue_grows_for_large_transactions_until_it_is_empty(void **state)
{
    static char big[KIB(8)];
    struct store_bench *b = *state;
    struct row_op op = {.kind = 1, .key = STR("big"), .value = {.p = big, .n = sizeof(big)}};
    uint64_t id = 4;

    b->options.queue_bytes_max = KIB(4);
    b->options.queue_txns_min = 3;
    store_bench_open(b);
    assert_int_equal(store_put(b->store, 1, &op, 1), 0);
    assert_int_equal(store_bench_put(b, 2, 1, "k", "small"), 0);
    assert_int_equal(store_put(b->store, 3, &op, 1), 0);
    assert_int_equal(store_put(b->store, 4, &op, 1), -ENOSPC);
    store_bench_work(b);
    assert_int_equal(b->result[3], 0);
    while (store_bench_put(b, ++id, 1, "k", "a value of some length") == 0)
        continue;
    assert_in_range(id, 10, 100);
}

static void oversized_key_or_value_is_rejected(void **state)
{
    struct store_bench *b = *state;
    char *big = xcalloc(1, ROW_VALUE_MAX + 1);
    struct row_op op = {.kind = 1, .key = {.p = big, .n = ROW_KEY_MAX + 1}};

    store_bench_open(b);
    assert_int_equal(store_put(b->store, 1, &op, 1), -EMSGSIZE);
    op.key.n = ROW_KEY_MAX;
    op.value = (struct str){.p = big, .n = ROW_VALUE_MAX + 1};
    assert_int_equal(store_put(b->store, 2, &op, 1), -EMSGSIZE);
    op.value.n = ROW_VALUE_MAX;
    assert_int_equal(store_put(b->store, 3, &op, 1), 0);
    store_bench_work(b);
    assert_int_equal(b->result[3], 0);
    assert_int_equal(b->recovered, 0);
    free(big);
}

static void wake(void *arg)
{
    struct store_bench *b = arg;

    assert_int_equal(eventfd_write((int)b->lost, 1), 0);
}

static void writer_thread_calls_wake_for_reports(void **state)
{
    struct store_bench *b = *state;
    eventfd_t count;
    int fd = eventfd(0, EFD_CLOEXEC);

    b->options.manual = false;
    b->options.wake = wake;
    store_bench_open(b);
    b->lost = (uint64_t)fd; /* Pass the descriptor to wake() in an unused field. */
    for (uint64_t id = 1; id <= 1000; id++)
        assert_int_equal(store_bench_put(b, id, 1, "k", "v"), 0);
    while (b->reported < 1000) {
        assert_int_equal(eventfd_read(fd, &count), 0);
        store_dispatch(b->store);
    }
    for (uint64_t id = 1; id <= 1000; id++)
        assert_int_equal(b->result[id], 0);
    assert_int_equal(store_bench_put(b, 1001, 1, "k", "w"), 0);
    assert_int_equal(store_wait(b->store, 10000), 0);
    assert_int_equal(b->result[1001], 0);
    assert_int_equal(store_bench_put(b, 1002, 1, "k", "x"), 0);
    assert_int_equal(store_bench_close(b), 0); /* Closing writes the queued transaction. */
    assert_int_equal(b->result[1002], 0);
    close(fd);
    store_bench_open(b);
    assert_true(b->opening.clean);
    assert_string_equal(store_bench_value(b, 1, "k"), "x");
}

static void delayed_transactions_are_written_by_their_deadline(void **state)
{
    static const struct row_op op = {.kind = 1, .key = STR_INIT("k"), .value = STR_INIT("v")};
    struct store_bench *b = *state;
    eventfd_t count;
    int fd = eventfd(0, EFD_CLOEXEC);

    b->options.manual = false;
    b->options.wake = wake;
    store_bench_open(b);
    b->lost = (uint64_t)fd; /* Pass the descriptor to wake() in an unused field. */
    for (uint64_t id = 1; id <= 3; id++) {
        /* Queue one transaction at a time, so that only its deadline can wake the writer. */
        assert_int_equal(store_put_within(b->store, id, &op, 1, STORE_BATCH_DELAY_MS), 0);
        while (b->reported < id) {
            assert_int_equal(eventfd_read(fd, &count), 0);
            store_dispatch(b->store);
        }
        assert_int_equal(b->result[id], 0);
    }
    assert_int_equal(store_put_within(b->store, 4, &op, 1, MS_PER_H), 0);
    /* The shortest delay applies to both queued transactions. */
    assert_int_equal(store_put_within(b->store, 5, &op, 1, 1), 0);
    while (b->reported < 5) {
        assert_int_equal(eventfd_read(fd, &count), 0);
        store_dispatch(b->store);
    }
    assert_int_equal(store_put_within(b->store, 6, &op, 1, STORE_BATCH_DELAY_MS), 0);
    assert_int_equal(store_bench_close(b), 0); /* Closing writes the delayed transaction. */
    assert_int_equal(b->result[6], 0);
    close(fd);
}

static void full_batch_is_written_without_delay(void **state)
{
    struct store_bench *b = *state;

    b->options.manual = false;
    store_bench_open(b);
    for (uint64_t id = 1; id <= STORE_BATCH_TXNS; id++)
        assert_int_equal(store_put_within(b->store, id, NULL, 0, MS_PER_H), 0);
    assert_int_equal(store_wait(b->store, MS_PER_MIN), 0);
}

static void only_a_new_database_gets_small_pages(void **state)
{
    struct store_bench *b = *state;
    char *path = temp_dir_file(b->directory, "tocsin.db");
    sqlite3 *db = NULL;

    store_bench_open(b);
    put_and_work(b, 1, 5);
    assert_int_equal(store_bench_close(b), 0);
    assert_int_equal(run_sql(b, "PRAGMA page_size"), 1024);
    assert_int_equal(sqlite3_open(path, &db), SQLITE_OK);
    assert_int_equal(
        sqlite3_exec(
            db,
            "PRAGMA journal_mode=DELETE; PRAGMA page_size=4096; VACUUM; PRAGMA journal_mode=WAL",
            NULL, NULL, NULL),
        SQLITE_OK);
    sqlite3_close(db);
    store_bench_open(b);
    assert_true(b->opening.clean);
    put_and_work(b, 6, 9);
    assert_int_equal(store_bench_close(b), 0);
    assert_int_equal(run_sql(b, "PRAGMA page_size"), 4096);
    assert_int_equal(run_sql(b, "SELECT count(*) FROM rows"), 9);
    free(path);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(rows_are_loaded_in_order_after_a_clean_close),
        TEST(one_commit_batches_up_to_256_transactions),
        TEST(batch_size_is_limited_to_1_mib),
        TEST(empty_transaction_is_reported),
        TEST(unclean_shutdown_is_detected_and_loses_nothing),
        TEST(lost_wal_tail_is_detected_and_no_sequence_is_reused),
        TEST(restoring_an_older_database_is_a_regression),
        TEST(corrupt_high_water_mark_is_a_regression),
        TEST(torn_high_water_mark_falls_back_to_the_previous_slot),
        TEST(missing_database_is_a_regression),
        TEST(corrupt_row_is_skipped_and_moved_to_bad_rows),
        TEST(file_that_is_not_a_database_is_set_aside),
        TEST(database_of_another_program_is_set_aside),
        TEST(readable_rows_of_a_corrupt_database_are_salvaged),
        TEST(corruption_is_detected_after_an_unclean_shutdown),
        TEST(salvage_loads_no_row_twice_with_any_order),
        TEST(row_with_a_wrong_rowid_is_detected_and_salvaged),
        TEST(each_key_keeps_its_latest_value),
        TEST(schema_1_is_readable_and_upgraded_by_the_first_commit),
        TEST(newer_schema_is_rejected_and_left_unmodified),
        TEST(second_open_of_the_same_store_is_rejected),
        TEST(full_queue_rejects_writes_and_reports_the_loss),
        TEST(queue_grows_for_large_transactions_until_it_is_empty),
        TEST(oversized_key_or_value_is_rejected),
        TEST(writer_thread_calls_wake_for_reports),
        TEST(delayed_transactions_are_written_by_their_deadline),
        TEST(full_batch_is_written_without_delay),
        TEST(only_a_new_database_gets_small_pages),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
