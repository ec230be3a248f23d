/* Tests the splitting of HTTP and HTTPS URLs. */
#include "common/io/sys/url_parts.h"

#include "tests/lib/test.h"

#include <errno.h>

static void url_is_split_into_its_parts(void **state UNUSED)
{
    static const struct {
        const char *url, *authority, *host, *path, *query;
        unsigned port;
        bool https, has_user;
    } cases[] = {
        {"http://h", "h", "h", "/", "", 80, false, false},
        {"HTTPS://h?a=b#c", "h", "h", "/", "a=b", 443, true, false},
        {"https://u:p@h:8/a/../b%2F?c@d", "h:8", "h", "/a/../b%2F", "c@d", 8, true, true},
        {"http://[::1]:9093/a b", "[::1]:9093", "::1", "/a b", "", 9093, false, false},
        {"http://0x7f.1:/", "127.0.0.1", "127.0.0.1", "/", "", 80, false, false},
    };
    struct arena *a CLEARED_ARENA = arena_new(0);

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct url_parts got;

        assert_int_equal(url_split(str_from(cases[i].url), a, &got, NULL), 0);
        assert_str_eq(got.authority, cases[i].authority);
        assert_str_eq(got.host, cases[i].host);
        assert_str_eq(got.path, cases[i].path);
        assert_str_eq(got.query, cases[i].query);
        assert_int_equal(got.port, cases[i].port);
        assert_int_equal(got.https, cases[i].https);
        assert_int_equal(got.has_user, cases[i].has_user);
    }
}

static void invalid_url_is_rejected(void **state UNUSED)
{
    static const char *const urls[] = {
        "h:9093",          /* No scheme. */
        "ftp://h/",        /* Another scheme. */
        "http://u@/",      /* No host. */
        "http:///hook",    /* No host, for example because a template inserted an empty label. */
        "http://h:65536/", /* Invalid port. */
    };
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct url_parts got;

    for (size_t i = 0; i < ARRAY_SIZE(urls); i++)
        assert_int_equal(url_split(str_from(urls[i]), a, &got, NULL), -EINVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(url_is_split_into_its_parts),
        cmocka_unit_test(invalid_url_is_rejected),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
