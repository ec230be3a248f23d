/* Tests reading, atomic writing and locking of files, directory creation, and the clocks. */
#include "common/io/sys/files.h"

#include "common/base/confined_path.h"
#include "common/base/mono_origin.h"
#include "common/io/sys/clock_and_entropy.h"
#include "tests/lib/temp_dir.h"
#include "tests/lib/test.h"

#include <errno.h>
#include <limits.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static int set_up(void **state)
{
    *state = temp_dir_new();
    return 0;
}

static int tear_down(void **state)
{
    temp_dir_remove(*state);
    return 0;
}

static void written_file_can_be_read_back(void **state)
{
    char *path = temp_dir_file(*state, "f");
    struct stat st;
    struct buf b;

    buf_init(&b, 0);
    assert_int_equal(file_write_atomic(path, STR("first\0part"), 0600, NULL), 0);
    assert_int_equal(file_write_atomic(path, STR("second"), 0640, NULL), 0);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0640);
    buf_add_str(&b, STR("before "));
    assert_int_equal(file_read(path, 6, &b, NULL), 0);
    assert_str_eq(buf_str(&b), "before second");
    buf_clear(&b);
    free(path);
}

static void world_accessible_files_are_detected(void **state)
{
    static const struct {
        mode_t mode;
        bool is_public;
    } cases[] = {{0600, false}, {0640, false}, {0644, true}, {0602, true}};
    char *path = temp_dir_file(*state, "key");

    assert_false(file_is_public(path)); /* The file does not exist yet. */
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_int_equal(file_write_atomic(path, STR("x"), 0600, NULL), 0);
        assert_int_equal(chmod(path, cases[i].mode), 0);
        assert_int_equal(file_is_public(path), cases[i].is_public);
    }
    free(path);
}

static void failed_read_leaves_the_buffer_unchanged(void **state)
{
    char *path = temp_dir_file(*state, "f");
    struct err err = {0};
    struct buf b;

    buf_init(&b, 0);
    buf_add_str(&b, STR("kept"));
    assert_int_equal(file_write_atomic(path, STR("1234567"), 0600, NULL), 0);
    assert_int_equal(file_read(path, 6, &b, &err), -EFBIG);
    assert_non_null(strstr(err.text, path));
    assert_str_eq(buf_str(&b), "kept");
    assert_int_equal(file_read(*state, 100, &b, &err), -EISDIR);
    assert_int_equal(file_read("/nonexistent/file", 100, &b, &err), -ENOENT);
    assert_str_eq(buf_str(&b), "kept");
    buf_clear(&b);
    free(path);
}

static void failed_write_leaves_no_temporary_file(void **state)
{
    char *dir = temp_dir_file(*state, "target");
    char *inside = temp_dir_file(dir, "x");
    struct err err = {0};

    assert_int_equal(dir_make(inside, 0700, NULL), 0);
    assert_int_equal(file_write_atomic(dir, STR("a file over a folder"), 0600, &err), -EISDIR);
    assert_int_equal(rmdir(inside), 0);
    assert_int_equal(rmdir(dir), 0);
    /* rmdir succeeds only if no temporary file was left behind. */
    assert_int_equal(rmdir(*state), 0);
    assert_int_equal(mkdir(*state, 0700), 0);
    free(dir);
    free(inside);
}

static void dir_make_creates_missing_parents(void **state)
{
    char *path = temp_dir_file(*state, "a//b/c/");
    char *file = temp_dir_file(*state, "file");
    char *below = temp_dir_file(*state, "file/d");
    struct stat st;

    assert_int_equal(dir_make(path, 0700, NULL), 0);
    assert_int_equal(dir_make(path, 0755, NULL), 0);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0700);
    assert_int_equal(file_write_atomic(file, STR(""), 0600, NULL), 0);
    assert_int_equal(dir_make(file, 0700, NULL), -ENOTDIR);
    assert_int_equal(dir_make(below, 0700, NULL), -ENOTDIR);
    assert_int_equal(dir_make("", 0700, NULL), -EINVAL);
    free(path);
    free(file);
    free(below);
}

static void lock_is_exclusive_and_released_on_close(void **state)
{
    char *path = temp_dir_file(*state, "lock");
    char pid[32];
    struct err err = {0};
    int fd = -1;
    int other = -1;

    assert_int_equal(file_lock(path, &fd, NULL), 0);
    assert_int_equal(file_lock(path, &other, &err), -EBUSY);
    (void)snprintf(pid, sizeof(pid), "process %ld ", (long)getpid());
    assert_non_null(strstr(err.text, pid));
    assert_int_equal(other, -1);
    close(fd);
    assert_int_equal(file_lock(path, &fd, NULL), 0);
    close(fd);
    free(path);
}

static void clocks_are_consistent(void **state)
{
    struct now a = clock_now();
    int64_t us = clock_mono_us();
    struct now b = clock_now();

    (void)state;
    assert_true(a.mono_ms <= us / 1000 && us / 1000 <= b.mono_ms);
    assert_true(a.mono_ms >= MONO_ORIGIN_MS);
    /* The wall clock must be later than November 2023. */
    assert_true(a.wall_ms > INT64_C(1700000000000));
    assert_true(entropy_seed() != entropy_seed());
}

static void confined_path_cannot_lead_out_of_its_directory(void **state)
{
    static const struct {
        const char *path;
        int result;
    } cases[] = {{"team" CONFINED_MARK "own", 0},
                 {"team" CONFINED_MARK "to-own", 0},
                 {"alias" CONFINED_MARK "own", 0},
                 {"team" CONFINED_MARK "none", -ENOENT},
                 {"team" CONFINED_MARK "to-secret", -EACCES},
                 {"team" CONFINED_MARK "up/team-secret", -EACCES},
                 {"team" CONFINED_MARK "up" CONFINED_MARK "team-secret", -EACCES},
                 {"team" CONFINED_MARK "pipe", -EINVAL},
                 {"team/to-secret", 0}};
    char before[PATH_MAX];

    assert_non_null(getcwd(before, sizeof(before)));
    assert_int_equal(chdir(*state) | mkdir("team", 0700) | mkfifo("team/pipe", 0600), 0);
    assert_int_equal(file_write_atomic("team-secret", STR("x"), 0600, NULL), 0);
    assert_int_equal(file_write_atomic("team/own", STR("x"), 0600, NULL), 0);
    assert_int_equal(symlink("own", "team/to-own") | symlink("../team-secret", "team/to-secret") |
                         symlink("..", "team/up") | symlink("team", "alias"),
                     0);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct buf b CLEARED = BUF_EMPTY;

        assert_int_equal(file_read(cases[i].path, 10, &b, NULL), cases[i].result);
        assert_int_equal(file_read_regular(cases[i].path, 10, &b, NULL), cases[i].result);
        assert_int_equal(path_is_inside(cases[i].path), cases[i].result != -EACCES);
    }
    assert_int_equal(chdir(before), 0);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(written_file_can_be_read_back),
        TEST(confined_path_cannot_lead_out_of_its_directory),
        TEST(world_accessible_files_are_detected),
        TEST(failed_read_leaves_the_buffer_unchanged),
        TEST(failed_write_leaves_no_temporary_file),
        TEST(dir_make_creates_missing_parents),
        TEST(lock_is_exclusive_and_released_on_close),
        cmocka_unit_test(clocks_are_consistent),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
