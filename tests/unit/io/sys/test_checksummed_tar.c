/* Tests writing and unpacking tar bundles, and the rejection of corrupt bundles and unsafe file
 * names. */
#include "common/io/sys/checksummed_tar.h"

#include "common/io/sys/files.h"
#include "tests/lib/temp_dir.h"
#include "tests/lib/test.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

struct fixture {
    char *dir, *file, *out;
};

static int set_up(void **state)
{
    struct fixture *w = xcalloc(1, sizeof(*w));

    w->dir = temp_dir_new();
    w->file = temp_dir_file(w->dir, "b.tar");
    w->out = temp_dir_file(w->dir, "out");
    assert_int_equal(mkdir(w->out, 0700), 0);
    *state = w;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *w = *state;

    temp_dir_remove(w->dir);
    free(w->file);
    free(w->out);
    free(w);
    return 0;
}

static const char *const names[] = {"a.json", "big", "empty"};

static void clear_output_dir(const struct fixture *w)
{
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        char *path = temp_dir_file(w->out, names[i]);

        (void)unlink(path);
        free(path);
    }
}

/* Writes a bundle with a short text file, a file of the given size, and an empty file. */
static void make_bundle(const struct fixture *w, size_t size)
{
    char *big = temp_dir_file(w->dir, "source");
    struct buf content CLEARED = BUF_EMPTY;
    struct bundle *b = NULL;
    struct err err = {0};

    for (size_t i = 0; i < size; i++)
        buf_add_char(&content, (char)('a' + i % 23));
    assert_int_equal(file_write_atomic(big, buf_str(&content), 0600, &err), 0);
    (void)unlink(w->file);
    assert_int_equal(bundle_new(w->file, &b, &err), 0);
    assert_int_equal(bundle_add_text(b, "a.json", STR("{}\n"), &err), 0);
    assert_int_equal(bundle_add_file(b, "big", big, &err), 0);
    assert_int_equal(bundle_add_text(b, "empty", STR_EMPTY, &err), 0);
    assert_int_equal(bundle_finish(b, &err), 0);
    bundle_free(b);
    free(big);
}

static int unpack(const struct fixture *w)
{
    struct err err = {0};
    int rc;

    clear_output_dir(w);
    rc = bundle_unpack(w->file, w->out, &err);
    if (rc < 0)
        assert_non_null(strstr(err.text, "b.tar"));
    return rc;
}

static void files_round_trip(void **state)
{
    static const size_t sizes[] = {0, 1, 511, 512, 513, MIB(1), MIB(2) + 7};
    struct fixture *w = *state;

    for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
        struct buf got CLEARED = BUF_EMPTY;
        char *path = temp_dir_file(w->out, "big");

        make_bundle(w, sizes[i]);
        assert_int_equal(unpack(w), 0);
        assert_int_equal(file_read(path, MIB(4), &got, NULL), 0);
        assert_int_equal(got.n, sizes[i]);
        for (size_t k = 0; k < got.n; k++)
            assert_int_equal(got.p[k], 'a' + k % 23);
        free(path);
    }
}

/* Users must be able to unpack and verify a bundle with standard tools. */
static void tar_and_sha256sum_accept_the_bundle(void **state)
{
    struct fixture *w = *state;
    struct buf command CLEARED = BUF_EMPTY;

    make_bundle(w, 3000);
    clear_output_dir(w);
    buf_add_fmt(&command, "cd '%s' && tar xf ../b.tar && sha256sum --quiet --strict -c SHA256SUMS",
                w->out);
    assert_int_equal(system(command.p), 0); /* NOLINT(cert-env33-c) */
}

static void any_changed_byte_is_detected(void **state)
{
    struct fixture *w = *state;
    struct stat st;
    int fd;

    make_bundle(w, 700);
    assert_int_equal(stat(w->file, &st), 0);
    fd = open(w->file, O_RDWR | O_CLOEXEC);
    for (off_t at = 0; at < st.st_size; at++) {
        char original, other;

        assert_int_equal(pread(fd, &original, 1, at), 1);
        other = (char)(original ^ (1 << at % 8));
        assert_int_equal(pwrite(fd, &other, 1, at), 1);
        if (unpack(w) != -EBADMSG)
            fail_msg("byte %lld has changed, and nobody sees it", (long long)at);
        assert_int_equal(pwrite(fd, &original, 1, at), 1);
    }
    assert_int_equal(unpack(w), 0);
    assert_int_equal(pwrite(fd, "x", 1, st.st_size), 1);
    assert_int_equal(unpack(w), -EBADMSG);
    for (off_t size = st.st_size - 1; size >= 0; size -= 97) {
        assert_int_equal(ftruncate(fd, size), 0);
        assert_int_equal(unpack(w), -EBADMSG);
    }
    close(fd);
}

static void unsafe_file_names_are_rejected(void **state)
{
    static const char *const bad[] = {"", "..", ".hidden", "a/b", "/etc/passwd", "a b", "a\nb"};
    struct fixture *w = *state;
    struct bundle *b = NULL;
    struct err err = {0};

    assert_int_equal(bundle_new(w->file, &b, &err), 0);
    for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
        assert_int_equal(bundle_add_text(b, bad[i], STR("x"), &err), -EINVAL);
    bundle_free(b);
    b = NULL;
    assert_int_equal(bundle_new(w->file, &b, &err), -EEXIST);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(files_round_trip, set_up, tear_down),
        cmocka_unit_test_setup_teardown(tar_and_sha256sum_accept_the_bundle, set_up, tear_down),
        cmocka_unit_test_setup_teardown(any_changed_byte_is_detected, set_up, tear_down),
        cmocka_unit_test_setup_teardown(unsafe_file_names_are_rejected, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
