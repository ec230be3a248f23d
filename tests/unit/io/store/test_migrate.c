/* Tests how the store converts a database in an earlier format. */
#include "common/io/store/store.h"

#include "common/io/store/db.h"
#include "tests/lib/crash_vfs.h"
#include "tests/lib/store_bench.h"
#include "tests/lib/temp_dir.h"
#include "tests/lib/test.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

static struct store_bench b;
static int64_t converted_format; /* The format that the converter has last seen, or 0. */
/* The conversion of this row takes several writes, even after coalescing. */
static char large[KIB(600)];

/* Removes the row "obsolete", and replaces "old" with "new" at the start of a value. */
static void convert(struct row_migration *m, struct row_op *row)
{
    converted_format = m->format;
    row->remove = str_eq_c(row->key, "obsolete");
    if (str_starts(row->value, STR("old")))
        row->value =
            arena_fmt(m->arena, "new" STR_FMT, STR_ARG(str_sub(row->value, 3, row->value.n)));
}

static int set_up(void **state UNUSED)
{
    assert_int_equal(crash_vfs_register(false), SQLITE_OK);
    crash_vfs_reset(1);
    store_bench_init(&b);
    b.options.vfs = CRASH_VFS_NAME;
    memset(large, 'x', sizeof(large) - 1);
    large[0] = 'o';
    large[1] = 'l';
    large[2] = 'd';
    return 0;
}

static int tear_down(void **state UNUSED)
{
    crash_vfs_set_fault(CRASH_VFS_HEALTHY);
    crash_vfs_restart();
    store_bench_clear(&b);
    crash_vfs_reset(1);
    return 0;
}

static void write_old_rows(int format)
{
    store_bench_open(&b);
    assert_int_equal(store_bench_put(&b, 1, 1, "changed", "old value"), 0);
    assert_int_equal(store_bench_put(&b, 2, 1, "kept", "same value"), 0);
    assert_int_equal(store_bench_put(&b, 3, 1, "obsolete", "unused"), 0);
    assert_int_equal(store_bench_put(&b, 4, 2, "large", large), 0);
    store_bench_work(&b);
    assert_int_equal(store_bench_close(&b), 0);
    if (format == 1)
        store_bench_to_schema_1(&b);
    else
        store_bench_set_format(&b, format);
}

static void open_with_converter(void)
{
    converted_format = 0;
    b.options.convert = convert;
    store_bench_open(&b);
    b.options.convert = NULL;
}

static void assert_loaded_rows(bool are_converted)
{
    assert_int_equal(b.n, are_converted ? 3 : 4);
    assert_string_equal(store_bench_value(&b, 1, "changed"),
                        are_converted ? "new value" : "old value");
    assert_string_equal(store_bench_value(&b, 1, "kept"), "same value");
    assert_int_equal(store_bench_value(&b, 1, "obsolete") == NULL, are_converted);
    assert_int_equal(strlen(store_bench_value(&b, 2, "large")), strlen(large));
    assert_memory_equal(store_bench_value(&b, 2, "large"), are_converted ? "new" : "old", 3);
}

/* Loads the rows as they are stored, closes the database and returns its format. */
static int64_t load_without_converter(void)
{
    char *path = temp_dir_file(b.directory, "tocsin.db");
    struct store_db db = {.file = path, .vfs = b.options.vfs};
    struct err err = {0};
    int64_t format;

    store_bench_open(&b);
    assert_false(b.opening.damaged);
    assert_int_equal(store_bench_close(&b), 0);
    assert_int_equal(store_db_open(&db, &err), 0);
    format = db.version;
    store_db_close(&db);
    free(path);
    return format;
}

static struct store_migration migrate(void)
{
    struct store_migration m;
    struct err err = {0};

    if (store_migrate(b.store, &m, &err) < 0)
        fail_msg("%s", err.text);
    return m;
}

static void crash(void)
{
    crash_vfs_crash();
    (void)store_bench_close(&b);
    crash_vfs_restart();
}

static void converted_rows_are_delivered_and_stored(void **state UNUSED)
{
    for (int format = 1; format < STORE_SCHEMA; format++) {
        write_old_rows(format);
        open_with_converter();
        assert_int_equal(converted_format, format);
        assert_loaded_rows(true);
        assert_int_equal(migrate().format, format);
        crash();
        assert_int_equal(load_without_converter(), STORE_SCHEMA);
        assert_false(b.opening.regressed);
        assert_loaded_rows(true);
    }
}

static void the_copy_restores_the_earlier_format(void **state UNUSED)
{
    char *path = temp_dir_file(b.directory, "tocsin.db");
    char *wal = temp_dir_file(b.directory, "tocsin.db-wal");

    for (int format = 1; format < STORE_SCHEMA; format++) {
        char name[32];
        struct store_migration m;
        struct stat st;

        write_old_rows(format);
        open_with_converter();
        m = migrate();
        assert_int_equal(store_bench_close(&b), 0);
        assert_int_equal(m.copy_error.code, 0);
        (void)snprintf(name, sizeof(name), "/tocsin.db.format-%d", format);
        assert_string_equal(strrchr(m.copy, '/'), name);
        assert_int_equal(stat(m.copy, &st), 0);
        assert_int_equal(st.st_mode & 0777, 0600);

        assert_int_equal(rename(m.copy, path), 0);
        (void)unlink(wal);
        assert_int_equal(load_without_converter(), format);
        assert_loaded_rows(false);
    }
    free(wal);
    free(path);
}

static void a_copy_that_cannot_be_written_does_not_prevent_the_conversion(void **state UNUSED)
{
    char *obstacle = temp_dir_file(b.directory, "tocsin.db.format-2");

    write_old_rows(2);
    assert_int_equal(mkdir(obstacle, 0700), 0);
    open_with_converter();
    assert_int_equal(migrate().copy_error.code, -EISDIR);
    assert_int_equal(store_bench_close(&b), 0);
    assert_int_equal(load_without_converter(), STORE_SCHEMA);
    assert_loaded_rows(true);
    assert_int_equal(rmdir(obstacle), 0);
    free(obstacle);
}

static void a_current_database_is_neither_converted_nor_copied(void **state UNUSED)
{
    write_old_rows(STORE_SCHEMA);
    open_with_converter();
    assert_int_equal(migrate().format, 0);
    assert_int_equal(converted_format, 0);
    assert_loaded_rows(false);
    for (int format = 0; format <= STORE_SCHEMA; format++) {
        char copy[STORE_PATH_MAX];

        (void)snprintf(copy, sizeof(copy), "%s/tocsin.db.format-%d", b.directory, format);
        assert_int_equal(access(copy, F_OK), -1);
    }
}

static void a_full_disk_postpones_the_write_until_the_first_commit(void **state UNUSED)
{
    struct store_migration m;
    struct err err = {0};

    write_old_rows(2);
    crash_vfs_set_fault(CRASH_VFS_FULL);
    open_with_converter();
    assert_loaded_rows(true);
    assert_int_equal(store_migrate(b.store, &m, &err), -ENOSPC);
    assert_int_equal(store_bench_put(&b, 1, 1, "changed", "later value"), 0);
    assert_int_equal(store_bench_put(&b, 2, 1, "obsolete", "used again"), 0);
    store_bench_work(&b);
    assert_int_equal(b.recovered, 0);

    crash_vfs_set_fault(CRASH_VFS_HEALTHY);
    store_bench_work(&b);
    assert_int_equal(b.recovered, 1);
    assert_int_equal(store_bench_put(&b, 3, 1, "added", "value"), 0);
    store_bench_work(&b);
    assert_int_equal(b.result[3], 0);
    crash();
    assert_int_equal(load_without_converter(), STORE_SCHEMA);
    assert_string_equal(store_bench_value(&b, 1, "changed"), "later value");
    assert_string_equal(store_bench_value(&b, 1, "obsolete"), "used again");
    assert_memory_equal(store_bench_value(&b, 2, "large"), "new", 3);
}

/* Returns false if the conversion has finished before the crash. */
static bool crash_during_conversion(int format, uint64_t calls)
{
    struct store_migration m;
    struct err err = {0};
    int64_t stored;
    bool crashed;

    write_old_rows(format);
    open_with_converter();
    crash_vfs_crash_after(calls, NULL);
    (void)!store_migrate(b.store, &m, &err);
    crashed = crash_vfs_crashed();
    crash_vfs_crash_after(0, NULL);
    crash();
    stored = load_without_converter();
    assert_true(stored == STORE_SCHEMA || (crashed && stored == format));
    assert_loaded_rows(stored == STORE_SCHEMA);
    return crashed;
}

static void a_crash_leaves_one_of_the_formats_whole(void **state UNUSED)
{
    for (int format = 1; format < STORE_SCHEMA; format++) {
        uint64_t calls = 1;

        while (crash_during_conversion(format, calls))
            calls++;
        assert_true(calls > 2);
    }
}

static void salvaged_rows_are_converted(void **state UNUSED)
{
    write_old_rows(2);
    store_bench_run_sql(&b, "UPDATE meta SET crc = crc + 1");
    open_with_converter();
    assert_true(b.opening.damaged);
    assert_int_equal(converted_format, 2);
    assert_loaded_rows(true);
    crash(); /* The salvaged rows are committed, but their conversions are not. */
    open_with_converter();
    assert_loaded_rows(true);
    (void)migrate();
    crash();
    assert_int_equal(load_without_converter(), STORE_SCHEMA);
    assert_loaded_rows(true);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(converted_rows_are_delivered_and_stored),
        TEST(the_copy_restores_the_earlier_format),
        TEST(a_copy_that_cannot_be_written_does_not_prevent_the_conversion),
        TEST(a_current_database_is_neither_converted_nor_copied),
        TEST(a_full_disk_postpones_the_write_until_the_first_commit),
        TEST(a_crash_leaves_one_of_the_formats_whole),
        TEST(salvaged_rows_are_converted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
