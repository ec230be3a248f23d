/* Tests coalescing on top of an in-memory file that counts calls and fails on demand. */
#include "tests/lib/test.h"

#include "common/base/rand.h"
#include "common/io/store/coalescing_sqlite_vfs.h"

#define FILE_BYTES KIB(512)

static struct {
    char bytes[FILE_BYTES];
    size_t reads, writes, syncs;
    int fails;
} disk;

static int disk_close(sqlite3_file *file UNUSED)
{
    return SQLITE_OK;
}

static int disk_read(sqlite3_file *file UNUSED, void *p, int n, sqlite3_int64 at)
{
    disk.reads++;
    if (at + n > (sqlite3_int64)FILE_BYTES) {
        memset(p, 0, (size_t)n);
        return SQLITE_IOERR_SHORT_READ;
    }
    memcpy(p, disk.bytes + at, (size_t)n);
    return SQLITE_OK;
}

static int disk_write(sqlite3_file *file UNUSED, const void *p, int n, sqlite3_int64 at)
{
    disk.writes++;
    if (disk.fails == SQLITE_OK)
        memcpy(disk.bytes + at, p, (size_t)n);
    return disk.fails;
}

static int disk_truncate(sqlite3_file *file UNUSED, sqlite3_int64 size)
{
    memset(disk.bytes + size, 0, FILE_BYTES - (size_t)size);
    return SQLITE_OK;
}

static int disk_sync(sqlite3_file *file UNUSED, int flags UNUSED)
{
    disk.syncs++;
    return SQLITE_OK;
}

static int disk_open(sqlite3_vfs *vfs UNUSED, const char *name UNUSED, sqlite3_file *file,
                     int flags UNUSED, int *ret_flags UNUSED)
{
    static const sqlite3_io_methods methods = {.iVersion = 1,
                                               .xClose = disk_close,
                                               .xRead = disk_read,
                                               .xWrite = disk_write,
                                               .xTruncate = disk_truncate,
                                               .xSync = disk_sync};

    file->pMethods = &methods;
    return SQLITE_OK;
}

static sqlite3_vfs disk_vfs = {
    .iVersion = 1, .szOsFile = sizeof(sqlite3_file), .zName = "disk", .xOpen = disk_open};
static struct store_coalescer gather;

static int setup(void **state)
{
    memset(&disk, 0, sizeof(disk));
    assert_int_equal(sqlite3_vfs_register(&disk_vfs, 0), SQLITE_OK);
    assert_true(store_coalescer_register(&gather, "disk"));
    *state = xmalloc((size_t)gather.vfs.szOsFile);
    return gather.vfs.xOpen(&gather.vfs, "file", *state, SQLITE_OPEN_WAL, NULL);
}

static int teardown(void **state)
{
    sqlite3_file *f = *state;

    assert_int_equal(f->pMethods->xClose(f), SQLITE_OK);
    free(f);
    store_coalescer_unregister(&gather);
    return sqlite3_vfs_unregister(&disk_vfs);
}

static void consecutive_writes_are_merged_into_one(void **state)
{
    static const char page[4096] = "page";
    sqlite3_file *f = *state;

    for (sqlite3_int64 i = 0; i < 20; i++)
        assert_int_equal(f->pMethods->xWrite(f, page, sizeof(page), i * 4096), SQLITE_OK);
    assert_int_equal(f->pMethods->xSync(f, 0), SQLITE_OK);
    assert_int_equal(disk.writes, 1);
}

static void reads_and_syncs_see_all_earlier_writes(void **state)
{
    static char model[FILE_BYTES], got[FILE_BYTES];
    sqlite3_file *f = *state;
    int64_t at = 0;
    struct rand r;

    rand_seed(&r, 1);
    for (int step = 0; step < 3000; step++) {
        int64_t what = rand_between(&r, 0, 39), n = rand_between(&r, 1, what < 4 ? 200000 : 9000);

        if (what % 10 == 0 || at + n > (int64_t)FILE_BYTES)
            at = rand_between(&r, 0, (int64_t)FILE_BYTES - n);
        memset(model + at, step, (size_t)n);
        assert_int_equal(f->pMethods->xWrite(f, model + at, (int)n, at), SQLITE_OK);
        at += n;
        if (what == 38) {
            assert_int_equal(f->pMethods->xRead(f, got, FILE_BYTES, 0), SQLITE_OK);
            assert_true(memcmp(got, model, FILE_BYTES) == 0);
        } else if (what == 39) {
            assert_int_equal(f->pMethods->xSync(f, 0), SQLITE_OK);
            assert_true(memcmp(disk.bytes, model, FILE_BYTES) == 0);
        }
    }
}

/* Reads pages as a checkpoint does, and compares them with the file. */
static void read_frames(sqlite3_file *f, size_t from, size_t to)
{
    char page[1024];

    for (size_t at = from; at + sizeof(page) <= to; at += sizeof(page) + 24) {
        assert_int_equal(f->pMethods->xRead(f, page, sizeof(page), (sqlite3_int64)at), SQLITE_OK);
        assert_memory_equal(page, disk.bytes + at, sizeof(page));
    }
}

static void consecutive_reads_are_merged_up_to_the_end_of_the_file(void **state)
{
    sqlite3_file *f = *state;
    char page[1024];

    for (size_t i = 0; i < FILE_BYTES; i++)
        disk.bytes[i] = (char)(i % 251);
    read_frames(f, 0, FILE_BYTES);
    assert_in_range(disk.reads, 1, 60); /* for 500 pages */
    assert_int_equal(f->pMethods->xRead(f, page, sizeof(page), FILE_BYTES - 1),
                     SQLITE_IOERR_SHORT_READ);
}

static void reads_after_a_write_or_truncation_are_not_stale(void **state)
{
    sqlite3_file *f = *state;

    memset(disk.bytes, 'a', FILE_BYTES);
    read_frames(f, 0, KIB(100));
    assert_int_equal(f->pMethods->xWrite(f, "new", 3, KIB(100)), SQLITE_OK);
    read_frames(f, KIB(100), KIB(200));
    assert_int_equal(f->pMethods->xTruncate(f, 0), SQLITE_OK);
    read_frames(f, KIB(199), KIB(210));
}

static void sync_always_fails_after_a_lost_write(void **state)
{
    sqlite3_file *f = *state;

    disk.fails = SQLITE_FULL;
    assert_int_equal(f->pMethods->xWrite(f, "lost", 4, 0), SQLITE_OK);
    assert_int_equal(f->pMethods->xSync(f, 0), SQLITE_FULL);
    disk.fails = SQLITE_OK;
    assert_int_equal(f->pMethods->xWrite(f, "next", 4, 4), SQLITE_FULL);
    assert_int_equal(f->pMethods->xSync(f, 0), SQLITE_FULL);
    assert_int_equal(disk.syncs, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(consecutive_writes_are_merged_into_one),
        TEST(reads_and_syncs_see_all_earlier_writes),
        TEST(consecutive_reads_are_merged_up_to_the_end_of_the_file),
        TEST(reads_after_a_write_or_truncation_are_not_stale),
        TEST(sync_always_fails_after_a_lost_write),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
