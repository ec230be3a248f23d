/* Tests how the store handles files with the wrong owner, files that are deleted while in use, and
 * corruption on a full disk. */
#include "common/io/store/store.h"

#include "tests/lib/crash_vfs.h"
#include "tests/lib/store_bench.h"
#include "tests/lib/temp_dir.h"
#include "tests/lib/test.h"

#include <errno.h>
#include <fcntl.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

/* An unprivileged user ID, needed because root can write to any file. */
#define UNPRIVILEGED_UID 65534
#define ROWS 400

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
    store_bench_clear(*state);
    free(*state);
    crash_vfs_reset(1);
    return 0;
}

static void put(struct store_bench *b, uint64_t from, uint64_t to)
{
    char key[32], value[901];

    memset(value, 'x', sizeof(value) - 1); /* Long values spread the table over many pages. */
    value[sizeof(value) - 1] = '\0';
    for (uint64_t id = from; id <= to; id++) {
        (void)snprintf(key, sizeof(key), "k%03u", (unsigned)id);
        assert_int_equal(store_bench_put(b, id, 1, key, value), 0);
    }
    store_bench_work(b);
}

static bool exists(const struct store_bench *b, const char *name)
{
    char *path = temp_dir_file(b->directory, name);
    bool found = access(path, F_OK) == 0;

    free(path);
    return found;
}

static void set_mode_and_owner(const struct store_bench *b, const char *name, mode_t mode,
                               uid_t owner)
{
    char *path = temp_dir_file(b->directory, name);

    assert_int_equal(chmod(path, mode), 0);
    if (geteuid() == 0)
        assert_int_equal(chown(path, owner, (gid_t)-1), 0);
    free(path);
}

/* Simulates a restore with `sudo cp backup/tocsin.db .`, which leaves a file that only root can
 * write. */
static void unwritable_files_prevent_startup_and_are_left_intact(void **state)
{
    static const char *const names[] = {"tocsin.db", "hwm", "lock"};
    struct store_bench *b = *state;
    bool root = geteuid() == 0;

    store_bench_open(b);
    put(b, 1, 3);
    assert_int_equal(store_bench_close(b), 0);
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        struct err err = {0};

        set_mode_and_owner(b, ".", 0700, UNPRIVILEGED_UID);
        for (size_t k = 0; k < ARRAY_SIZE(names); k++)
            set_mode_and_owner(b, names[k], 0600, UNPRIVILEGED_UID);
        set_mode_and_owner(b, names[i], 0444, 0);
        if (root)
            assert_int_equal(seteuid(UNPRIVILEGED_UID), 0);
        assert_int_equal(store_bench_try_open(b, &err), -EACCES);
        if (root)
            assert_int_equal(seteuid(0), 0);
        assert_non_null(strstr(err.text, names[i]));
        assert_non_null(strstr(err.text, "is owned by"));
        assert_false(exists(b, "tocsin.db.damaged-1"));
        set_mode_and_owner(b, names[i], 0600, 0);
    }
    store_bench_open(b);
    assert_int_equal(b->n, 3);
    assert_true(b->opening.clean);
}

static void files_deleted_while_in_use_are_recreated(void **state)
{
    static const char *const names[] = {"tocsin.db", "tocsin.db-wal", "hwm", "lock"};
    struct store_bench *b = *state;
    struct store_stats stats;

    store_bench_open(b);
    put(b, 1, 3);
    for (unsigned i = 0; i < ARRAY_SIZE(names); i++) {
        char *path = temp_dir_file(b->directory, names[i]);

        assert_int_equal(unlink(path), 0);
        for (int n = 0; n < 10 && b->recovered == i; n++)
            store_bench_work(b);
        assert_int_equal(b->recovered, i + 1);
        store_stats(b->store, &stats);
        assert_non_null(strstr(stats.last_error_text, path));
        assert_non_null(strstr(stats.last_error_text, "deleted"));
        put(b, 4 + 3 * i, 6 + 3 * i); /* Write more rows, as the caller would after a recovery. */
        assert_true(exists(b, names[i]));
        free(path);
    }
    assert_int_equal(b->incomplete, 2); /* Only the database and the WAL contain rows. */
    assert_int_equal(store_bench_close(b), 0);
    store_bench_open(b);
    assert_non_null(store_bench_value(b, 1, "k015"));
}

static void corrupt_database(const struct store_bench *b)
{
    char *path = temp_dir_file(b->directory, "tocsin.db");
    char *wal = temp_dir_file(b->directory, "tocsin.db-wal");
    char zero[4096] = {0};
    int fd = open(path, O_RDWR);
    off_t middle = lseek(fd, 0, SEEK_END) / 4096 / 2 * 4096;

    assert_true(middle > 0);
    assert_int_equal(pwrite(fd, zero, sizeof(zero), middle), sizeof(zero));
    close(fd);
    /* SQLite truncated the WAL on close, but may not have synced the truncation. */
    assert_int_equal(truncate(wal, 0), 0);
    free(path);
    free(wal);
}

/* The store reads the salvageable rows from the damaged database that it set aside, and copies them
 * as soon as there is space. This must also work if the process restarts before then. */
static void rows_are_salvaged_even_on_a_full_disk(void **state)
{
    struct store_bench *b = *state;

    store_bench_open(b);
    put(b, 1, ROWS);
    assert_int_equal(store_bench_close(b), 0);
    crash_vfs_reset(1); /* Drop the VFS cache, so that SQLite sees the damage. */
    corrupt_database(b);
    crash_vfs_set_fault(CRASH_VFS_FULL);
    for (int run = 0; run < 2; run++) {
        store_bench_open(b);
        assert_true(b->opening.damaged);
        assert_true(b->opening.regressed);
        assert_in_range(b->n, ROWS - 20, ROWS - 1);
        assert_int_equal(b->opening.salvaged, b->n);
        for (size_t i = 1; i < b->n; i++)
            assert_true(strcmp(b->v[i - 1].key, b->v[i].key) < 0);
        if (run == 0)
            (void)store_bench_close(b);
    }
    crash_vfs_set_fault(CRASH_VFS_HEALTHY);
    put(b, 1, 1);
    assert_int_equal(b->recovered, 1);
    assert_int_equal(store_bench_close(b), 0);
    store_bench_open(b);
    assert_in_range(b->n, ROWS - 20, ROWS);
    assert_non_null(store_bench_value(b, 1, "k400"));
    assert_false(exists(b, "tocsin.db.damaged-2"));
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(unwritable_files_prevent_startup_and_are_left_intact),
        TEST(files_deleted_while_in_use_are_recreated),
        TEST(rows_are_salvaged_even_on_a_full_disk),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
