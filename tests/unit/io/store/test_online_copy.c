/* Tests copying the database while the store is writing to it. */
#include "common/io/store/online_copy.h"

#include "common/io/sys/files.h"
#include "tests/lib/store_bench.h"
#include "tests/lib/temp_dir.h"
#include "tests/lib/test.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/stat.h>
#include <unistd.h>

#define COPIES 40
#define REUSED_ROWS 256 /* Number of rows that the writer overwrites repeatedly. */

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

static void put(struct store_bench *b, uint64_t from, uint64_t to)
{
    char key[32], value[2001];

    memset(value, 'x', sizeof(value) - 1);
    value[sizeof(value) - 1] = '\0';
    for (uint64_t id = from; id <= to; id++) {
        (void)snprintf(key, sizeof(key), "k%04u", (unsigned)id);
        assert_int_equal(store_bench_put(b, id, 1, key, value), 0);
    }
    store_bench_work(b);
}

/* Makes a temporary copy of the database, checks it and returns a summary of its contents. */
static struct store_contents copy_and_examine(const struct store_bench *b)
{
    struct store_contents c = {0};
    char *to = temp_dir_file(b->directory, "copy.db");
    struct err err = {0};

    if (store_copy(b->directory, to, &err) < 0 || store_examine(to, &c, NULL, NULL, &err) < 0)
        fail_msg("%s", err.text);
    assert_int_equal(unlink(to), 0);
    free(to);
    return c;
}

static void copy_contains_all_committed_rows(void **state)
{
    struct store_bench *b = *state;

    store_bench_open(b);
    assert_int_equal(copy_and_examine(b).rows, 0);
    put(b, 1, 5);
    assert_int_equal(copy_and_examine(b).rows, 5); /* These rows exist only in the WAL so far. */
    assert_int_equal(store_bench_put(b, 6, 1, "k0002", NULL), 0);
    store_bench_work(b);
    assert_int_equal(copy_and_examine(b).rows, 4);
    assert_int_equal(copy_and_examine(b).seq, 6);
    assert_int_equal(store_bench_close(b), 0);
    assert_int_equal(copy_and_examine(b).rows,
                     4); /* Copying also works while the store is closed. */
}

static off_t size_of(const struct store_bench *b, const char *name)
{
    char *path = temp_dir_file(b->directory, name);
    struct stat st;

    assert_int_equal(stat(path, &st), 0);
    free(path);
    return st.st_size;
}

static int take_copy_lock(const struct store_bench *b)
{
    struct flock l = {.l_type = F_RDLCK, .l_whence = SEEK_SET, .l_start = 1024, .l_len = 1};
    char *path = temp_dir_file(b->directory, "lock");
    int fd = open(path, O_RDONLY | O_CLOEXEC);

    assert_true(fd >= 0);
    assert_int_equal(fcntl(fd, F_OFD_SETLK, &l), 0);
    free(path);
    return fd;
}

static void database_file_is_unchanged_while_the_copy_lock_is_held(void **state)
{
    struct store_bench *b = *state;
    off_t before;
    int fd;

    store_bench_open(b);
    put(b, 1, 3);
    fd = take_copy_lock(b);
    before = size_of(b, "tocsin.db");
    put(b, 4, 2500); /* This is far more data than would normally trigger a WAL checkpoint. */
    assert_int_equal(b->result[2500], 0);
    assert_int_equal(size_of(b, "tocsin.db"), before);
    assert_int_equal(store_bench_close(b), 0);
    assert_int_equal(size_of(b, "tocsin.db"), before);

    store_bench_open(b);
    assert_true(b->opening.clean);
    assert_false(b->opening.regressed);
    assert_int_equal(b->n, 2500);
    close(fd);
    put(b, 1, 1);
    assert_true(size_of(b, "tocsin.db") > before);
}

/* ---- Copying during concurrent writes ---- */

struct writer {
    struct store *store;
    uint64_t put;    /* ID of the last queued transaction. Used only by the write_loop thread. */
    uint64_t stored; /* ID of the last stored transaction. Accessed atomically. */
    bool stop;       /* Accessed atomically. */
};

static void on_stored(const struct store_report *report, void *arg)
{
    struct writer *w = arg;

    assert_int_equal(report->result, 0);
    __atomic_store_n(&w->stored, report->txn, __ATOMIC_SEQ_CST);
}

/* Writes transactions until asked to stop. Each transaction stores its ID in two rows, so that a
 * copy with a partial transaction can be detected. */
static void *write_loop(void *arg)
{
    struct writer *w = arg;
    char value[2000], key[16];

    memset(value, ' ', sizeof(value));
    while (!__atomic_load_n(&w->stop, __ATOMIC_SEQ_CST)) {
        struct row_op ops[2] = {{.kind = 1, .key = STR("newest")}, {.kind = 2}};

        w->put++;
        (void)snprintf(value, sizeof(value), "%llu", (unsigned long long)w->put);
        (void)snprintf(key, sizeof(key), "%u", (unsigned)(w->put * 7 % REUSED_ROWS));
        ops[1].key = str_from(key);
        ops[0].value = ops[1].value = (struct str){.p = value, .n = sizeof(value)};
        assert_int_equal(store_put(w->store, w->put, ops, 2), 0);
        if (w->put % 8 == 0)
            assert_int_equal(store_wait(w->store, 60000), 0);
    }
    assert_int_equal(store_wait(w->store, 60000), 0);
    return NULL;
}

struct found {
    /* `newest` is the transaction ID in the "newest" row, and `greatest` is the highest ID in the
     * other rows. */
    uint64_t newest, greatest;
};

static void on_row(const struct store_db_row *row, void *arg)
{
    struct found *f = arg;
    uint64_t n = strtoull(row->value.p, NULL, 10);

    if (row->kind == 1)
        f->newest = n;
    else if (n > f->greatest)
        f->greatest = n;
}

static void copy_under_load_is_consistent_and_complete(void **state)
{
    struct store_bench *b = *state;
    char *to = temp_dir_file(b->directory, "copy.db");
    struct store_opening opening;
    struct writer w = {0};
    struct store_options options = {.path = b->directory, .on_stored = on_stored, .arg = &w};
    struct err err = {0};
    pthread_t thread;

    assert_int_equal(store_open(&w.store, &options, &opening, &err), 0);
    assert_int_equal(pthread_create(&thread, NULL, write_loop, &w), 0);
    for (int i = 0; i < COPIES; i++) {
        uint64_t stored = __atomic_load_n(&w.stored, __ATOMIC_SEQ_CST);
        struct store_contents c;
        struct found f = {0};

        if (store_copy(b->directory, to, &err) < 0 || store_examine(to, &c, on_row, &f, &err) < 0)
            fail_msg("copy %d: %s", i, err.text);
        assert_true(f.newest >= stored);
        assert_int_equal(f.newest, f.greatest);
        assert_int_equal(c.seq, 2 * f.newest);
        assert_int_equal(unlink(to), 0);
    }
    __atomic_store_n(&w.stop, true, __ATOMIC_SEQ_CST);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(store_close(w.store), 0);
    free(to);
}

static void corruption_in_a_copy_is_detected(void **state)
{
    struct store_bench *b = *state;
    char *to = temp_dir_file(b->directory, "copy.db"), *none = temp_dir_file(b->directory, "none");
    struct store_contents c;
    struct err err = {0};
    struct buf content CLEARED = BUF_EMPTY;
    const char *row;
    int fd;

    assert_int_equal(store_copy(b->directory, to, &err), -ENOENT);
    assert_int_equal(store_examine(none, &c, NULL, NULL, &err), -ENOENT);
    store_bench_open(b);
    put(b, 1, 200);
    assert_int_equal(store_copy(b->directory, to, &err), 0);
    assert_int_equal(store_examine(to, &c, NULL, NULL, &err), 0);
    fd = open(to, O_RDWR | O_CLOEXEC);
    /* Corrupt one byte of a row's value. */
    assert_int_equal(file_read(to, MIB(64), &content, NULL), 0);
    row = memmem(content.p, content.n, "k0200", 5);
    assert_non_null(row);
    assert_int_equal(row[20], 'x');
    assert_int_equal(pwrite(fd, "y", 1, row + 20 - content.p), 1);
    close(fd);
    assert_int_equal(store_examine(to, &c, NULL, NULL, &err), -EBADMSG);
    free(to);
    free(none);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(copy_contains_all_committed_rows, set_up, tear_down),
        cmocka_unit_test_setup_teardown(database_file_is_unchanged_while_the_copy_lock_is_held,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(copy_under_load_is_consistent_and_complete, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(corruption_in_a_copy_is_detected, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
