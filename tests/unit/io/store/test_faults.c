/* Tests the store on a disk that is full, returns I/O errors or loses data. */
#include "common/io/store/store.h"

#include "common/base/rand.h"
#include "tests/lib/crash_vfs.h"
#include "tests/lib/store_bench.h"
#include "tests/lib/temp_dir.h"
#include "tests/lib/test.h"

#include <errno.h>
#include <fcntl.h>
#include <sqlite3.h>
#include <unistd.h>

static int set_up(void **state)
{
    struct store_bench *b = xcalloc(1, sizeof(*b));

    assert_int_equal(crash_vfs_register(false), SQLITE_OK);
    crash_vfs_reset(1);
    store_bench_init(b);
    b->options.vfs = CRASH_VFS_NAME;
    *state = b;
    return 0;
}

static int tear_down(void **state)
{
    crash_vfs_set_fault(CRASH_VFS_HEALTHY);
    crash_vfs_restart();
    store_bench_clear(*state);
    free(*state);
    crash_vfs_reset(1); /* Also closes the files that the VFS has open. */
    return 0;
}

static void put(struct store_bench *b, uint64_t txn)
{
    char key[32];
    char value[32];

    (void)snprintf(key, sizeof(key), "k%u", (unsigned)txn);
    (void)snprintf(value, sizeof(value), "v%u", (unsigned)txn);
    assert_int_equal(store_bench_put(b, txn, 1, key, value), 0);
}

static void check_rows(const struct store_bench *b, uint64_t from, uint64_t to)
{
    for (uint64_t txn = from; txn <= to; txn++) {
        char key[32];
        char value[32];

        (void)snprintf(key, sizeof(key), "k%u", (unsigned)txn);
        (void)snprintf(value, sizeof(value), "v%u", (unsigned)txn);
        if (store_bench_value(b, 1, key) == NULL)
            fail_msg("transaction %s is gone", key);
        assert_string_equal(store_bench_value(b, 1, key), value);
    }
}

/* Simulates a power failure, which discards everything in memory, and then reopens the store. */
static void crash_and_reopen(struct store_bench *b)
{
    crash_vfs_crash();
    (void)store_bench_close(b);
    crash_vfs_restart();
    store_bench_open(b);
}

static void check_failure_and_recovery(struct store_bench *b, enum crash_vfs_fault fault,
                                       int result)
{
    struct store_stats stats;

    store_bench_open(b);
    put(b, 1);
    store_bench_work(b);
    crash_vfs_set_fault(fault);
    put(b, 2);
    put(b, 3);
    store_bench_work(b);
    assert_int_equal(b->result[1], 0);
    assert_int_equal(b->result[2], result);
    assert_int_equal(b->result[3], result);
    put(b, 4); /* While the store is failing, a new transaction fails immediately. */
    store_dispatch(b->store);
    assert_int_equal(b->result[4], result);
    (void)store_work(b->store);
    store_stats(b->store, &stats);
    assert_true(stats.failing);
    assert_int_equal(stats.last_error, result);
    assert_true(stats.last_error_text[0] != '\0');
    assert_int_equal(stats.queue_txns, 3);
    assert_true(stats.errors >= 2);
    assert_int_equal(b->recovered, 0);

    crash_vfs_set_fault(CRASH_VFS_HEALTHY);
    store_bench_work(b);
    assert_int_equal(b->recovered, 1);
    assert_int_equal(b->incomplete, 0);
    assert_int_equal(b->lost, 0);
    assert_int_equal(b->result[2], result); /* A failed transaction is not reported again. */
    put(b, 5);
    store_bench_work(b);
    assert_int_equal(b->result[5], 0);
    store_stats(b->store, &stats);
    assert_false(stats.failing);
    assert_int_equal(stats.queue_txns, 0);

    crash_and_reopen(b);
    assert_false(b->opening.regressed);
    assert_false(b->opening.damaged);
    check_rows(b, 1, 5);
}

static void full_disk_fails_writes_and_then_recovers(void **state)
{
    check_failure_and_recovery(*state, CRASH_VFS_FULL, -ENOSPC);
}

/* After a failed sync, the kernel marks the unwritten pages as clean. If the store kept appending
 * to the same WAL, it would report rows as stored that follow a gap and cannot be recovered. */
static void sync_error_fails_writes_and_then_recovers(void **state)
{
    check_failure_and_recovery(*state, CRASH_VFS_SYNC_ERROR, -EIO);
}

static void new_store_on_a_full_disk_starts_in_the_failing_state(void **state)
{
    struct store_bench *b = *state;

    crash_vfs_set_fault(CRASH_VFS_FULL);
    store_bench_open(b);
    assert_true(b->opening.fresh);
    assert_false(b->opening.damaged);
    put(b, 1);
    store_dispatch(b->store);
    assert_int_equal(b->result[1], -ENOSPC);
    crash_vfs_set_fault(CRASH_VFS_HEALTHY);
    store_bench_work(b);
    assert_int_equal(b->recovered, 1);
    assert_int_equal(b->incomplete, 0);
    crash_and_reopen(b);
    check_rows(b, 1, 1);
}

static void existing_store_on_a_full_disk_is_readable(void **state)
{
    struct store_bench *b = *state;

    store_bench_open(b);
    put(b, 1);
    store_bench_work(b);
    assert_int_equal(store_bench_close(b), 0);
    crash_vfs_set_fault(CRASH_VFS_FULL);
    store_bench_open(b);
    assert_false(b->opening.damaged);
    assert_false(b->opening.fresh);
    check_rows(b, 1, 1);
    put(b, 2);
    store_bench_work(b);
    assert_int_equal(b->result[2], -ENOSPC);
}

/* A disk can have enough space for commits but not for the second table that the schema upgrade
 * needs. */
static void store_keeps_working_if_the_schema_upgrade_fails(void **state)
{
    struct store_bench *b = *state;

    store_bench_open(b);
    for (uint64_t txn = 1; txn <= 20; txn++)
        put(b, txn);
    store_bench_work(b);
    assert_int_equal(store_bench_close(b), 0);
    store_bench_to_schema_1(b);
    store_bench_set_format(b, STORE_SCHEMA); /* Only the table remains to be converted. */
    crash_vfs_set_fault(CRASH_VFS_FULL);
    store_bench_open(b);
    check_rows(b, 1, 20);
    put(b, 15);
    store_bench_work(b);
    assert_int_equal(b->result[15], -ENOSPC);
    crash_vfs_set_fault(CRASH_VFS_HEALTHY);
    for (uint64_t txn = 16; txn <= 30; txn++)
        put(b, txn);
    store_bench_work(b);
    assert_int_equal(b->recovered, 1);
    crash_and_reopen(b);
    assert_false(b->opening.regressed);
    assert_int_equal(b->n, 30);
    check_rows(b, 1, 30);
}

static void crash_during_the_schema_upgrade_loses_nothing(void **state)
{
    struct store_bench *b = *state;
    /* Large enough that the upgrade needs several writes even after coalescing. */
    static char large[MIB(1)];
    bool crashed = true;

    memset(large, 'x', sizeof(large) - 1);
    store_bench_open(b);
    assert_int_equal(store_bench_put(b, 1, 1, "large", large), 0);
    for (uint64_t txn = 2; txn <= 300; txn++)
        put(b, txn);
    store_bench_work(b);
    for (uint64_t calls = 1; crashed; calls++) {
        put(b, 301); /* Finish any upgrade that the previous crash interrupted. */
        store_bench_work(b);
        assert_int_equal(store_bench_close(b), 0);
        store_bench_to_schema_1(b);
        store_bench_open(b);
        crash_vfs_crash_after(calls, NULL);
        put(b, 302);
        store_bench_work(b);
        crashed = crash_vfs_crashed();
        crash_vfs_crash_after(0, NULL);
        crash_and_reopen(b);
        assert_false(b->opening.damaged);
        assert_in_range(b->n, 301, 302);
        assert_string_equal(store_bench_value(b, 1, "large"), large);
        check_rows(b, 2, crashed ? 301 : 302);
        assert_true(crashed || calls > 10);
    }
}

static void transactions_rejected_while_failing_count_as_lost(void **state)
{
    struct store_bench *b = *state;
    uint64_t txn = 1;

    b->options.queue_bytes_max = KIB(4);
    store_bench_open(b);
    crash_vfs_set_fault(CRASH_VFS_FULL);
    put(b, txn);
    store_bench_work(b);
    while (store_bench_put(b, ++txn, 1, "k", "some value") == 0)
        store_dispatch(b->store);
    assert_int_equal(b->result[txn - 1], -ENOSPC);
    assert_int_equal(store_bench_put(b, ++txn, 1, "k", "some value"), -ENOSPC);
    crash_vfs_set_fault(CRASH_VFS_HEALTHY);
    store_bench_work(b);
    assert_int_equal(b->recovered, 1);
    assert_int_equal(b->lost, 2);
}

static void close_returns_an_error_if_it_discards_transactions(void **state)
{
    struct store_bench *b = *state;

    store_bench_open(b);
    put(b, 1);
    store_bench_work(b);
    crash_vfs_set_fault(CRASH_VFS_FULL);
    put(b, 2);
    assert_int_equal(store_bench_close(b), -EIO);
    assert_int_equal(b->result[2], -ENOSPC);
    crash_vfs_set_fault(CRASH_VFS_HEALTHY);
    store_bench_open(b);
    assert_false(b->opening.clean);
    check_rows(b, 1, 1);
}

static void close_retries_failed_transactions_once(void **state)
{
    struct store_bench *b = *state;

    store_bench_open(b);
    crash_vfs_set_fault(CRASH_VFS_FULL);
    put(b, 1);
    store_bench_work(b);
    crash_vfs_set_fault(CRASH_VFS_HEALTHY);
    assert_int_equal(store_bench_close(b), 0);
    store_bench_open(b);
    assert_true(b->opening.clean);
    check_rows(b, 1, 1);
}

/* Causes corruption at run time by overwriting the file while the failing store has its SQLite
 * connection closed. */
static void database_corrupted_while_failing_is_set_aside(void **state)
{
    struct store_bench *b = *state;
    struct store_stats stats;
    char *path = temp_dir_file(b->directory, "tocsin.db");
    char *wal = temp_dir_file(b->directory, "tocsin.db-wal");
    int fd;

    store_bench_open(b);
    put(b, 1);
    store_bench_work(b);
    crash_vfs_set_fault(CRASH_VFS_FULL);
    put(b, 2);
    store_bench_work(b);
    crash_vfs_reset(1); /* Drop the VFS cache, so that the files are read from disk again. */
    fd = open(path, O_WRONLY);
    assert_int_equal(pwrite(fd, "rubbish rubbish rubbish ", 24, 0), 24);
    close(fd);
    assert_int_equal(truncate(wal, 0), 0);
    store_bench_work(b);
    store_stats(b->store, &stats);
    assert_int_equal(stats.set_aside, 1);
    assert_int_equal(b->recovered, 1);
    assert_int_equal(b->incomplete, 1);
    put(b, 1 + 2);
    store_bench_work(b);
    assert_int_equal(b->result[3], 0);
    crash_and_reopen(b);
    assert_true(b->opening.regressed); /* The caller may have crashed before it rewrote all rows. */
    check_rows(b, 2, 3);
    put(b, 1);
    store_bench_work(b);
    crash_and_reopen(b);
    assert_false(b->opening.regressed);
    free(path);
    free(wal);
}

/* Corrupts a page that is not read when the store opens, so that the first commit that needs the
 * page finds the damage. */
static void database_with_a_page_corrupted_in_use_is_set_aside(void **state)
{
    struct store_bench *b = *state;
    struct store_stats stats;
    char *path = temp_dir_file(b->directory, "tocsin.db");
    char *wal = temp_dir_file(b->directory, "tocsin.db-wal");
    char zero[4096] = {0};
    char value[901];
    char key[16];
    off_t middle;
    int fd;

    memset(value, 'x', sizeof(value) - 1);
    value[sizeof(value) - 1] = '\0';
    store_bench_open(b);
    for (unsigned txn = 1; txn <= 400; txn++) {
        (void)snprintf(key, sizeof(key), "k%03u", txn);
        assert_int_equal(store_bench_put(b, txn, 1, key, value), 0);
    }
    store_bench_work(b);
    assert_int_equal(store_bench_close(b), 0);
    store_bench_open(b);
    crash_vfs_reset(1); /* Drop the VFS cache, so that SQLite sees the change below. */
    fd = open(path, O_RDWR);
    middle = lseek(fd, 0, SEEK_END) / 4096 / 2 * 4096;
    assert_true(middle > 0);
    assert_int_equal(pwrite(fd, zero, sizeof(zero), middle), sizeof(zero));
    close(fd);
    /* SQLite truncated the WAL on close, but may not have synced the truncation. */
    assert_int_equal(truncate(wal, 0), 0);
    for (unsigned txn = 1; txn <= 400; txn++) {
        (void)snprintf(key, sizeof(key), "k%03u", txn);
        assert_int_equal(store_bench_put(b, txn, 1, key, "new"), 0);
    }
    for (int i = 0; i < 10 && b->recovered == 0; i++)
        store_bench_work(b);
    assert_int_equal(b->recovered, 1);
    assert_int_equal(b->incomplete, 1);
    store_stats(b->store, &stats);
    assert_int_equal(stats.set_aside, 1);
    crash_and_reopen(b);
    assert_true(b->opening.regressed);
    assert_int_equal(b->n, 400);
    assert_string_equal(store_bench_value(b, 1, "k200"), "new");
    free(path);
    free(wal);
}

static void database_unreadable_at_startup_is_set_aside(void **state)
{
    struct store_bench *b = *state;

    store_bench_open(b);
    put(b, 1);
    store_bench_work(b);
    assert_int_equal(store_bench_close(b), 0);
    crash_vfs_set_fault(CRASH_VFS_READ_ERROR);
    store_bench_open(b);
    assert_true(b->opening.damaged);
    assert_true(b->opening.regressed);
    assert_int_equal(b->n, 0);
    crash_vfs_set_fault(CRASH_VFS_HEALTHY);
    put(b, 1);
    store_bench_work(b);
    crash_and_reopen(b);
    check_rows(b, 1, 1);
}

static void writer_thread_recovers_automatically(void **state)
{
    struct store_bench *b = *state;

    b->options.manual = false;
    store_bench_open(b);
    crash_vfs_set_fault(CRASH_VFS_FULL);
    put(b, 1);
    assert_int_equal(store_wait(b->store, 10000), 0);
    assert_int_equal(b->result[1], -ENOSPC);
    crash_vfs_set_fault(CRASH_VFS_HEALTHY);
    while (b->recovered == 0) {
        usleep(1000);
        store_dispatch(b->store);
    }
    put(b, 2);
    assert_int_equal(store_wait(b->store, 10000), 0);
    assert_int_equal(b->result[2], 0);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(full_disk_fails_writes_and_then_recovers),
        TEST(sync_error_fails_writes_and_then_recovers),
        TEST(new_store_on_a_full_disk_starts_in_the_failing_state),
        TEST(existing_store_on_a_full_disk_is_readable),
        TEST(store_keeps_working_if_the_schema_upgrade_fails),
        TEST(crash_during_the_schema_upgrade_loses_nothing),
        TEST(transactions_rejected_while_failing_count_as_lost),
        TEST(close_returns_an_error_if_it_discards_transactions),
        TEST(close_retries_failed_transactions_once),
        TEST(database_corrupted_while_failing_is_set_aside),
        TEST(database_with_a_page_corrupted_in_use_is_set_aside),
        TEST(database_unreadable_at_startup_is_set_aside),
        TEST(writer_thread_recovers_automatically),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
