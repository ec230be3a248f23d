/* Tests the helpers that build and split the URLs of requests to services. */
#include "tests/lib/test.h"

#include "common/core/integrations/message_url.h"

#define CHECK(call, want) \
    do { \
        struct arena *a = arena_new(0); \
        assert_str_eq((call), (want)); \
        arena_free(a); \
    } while (0)

static void appended_paths_are_escaped(void **state UNUSED)
{
    CHECK(url_append(a, STR("https://x/api/"), STR("v2/alerts")), "https://x/api/v2/alerts");
    CHECK(url_append(a, STR("https://x"), STR("v2")), "https://x/v2");
    CHECK(url_append(a, STR("https://u:p@x:8/?k=v#f"), STR("a b/c?d#e%\r\n\xff")),
          "https://u:p@x:8/a%20b/c%3Fd%23e%25%0D%0A%FF?k=v");
    CHECK(url_append(a, STR("https://x/%20y/"), STR("z'(")), "https://x/%20y/z%27%28");
}

static void paths_are_joined_and_cleaned(void **state UNUSED)
{
    CHECK(url_join(a, STR("https://x/rest/api/2"), STR("issue")), "https://x/rest/api/2/issue");
    CHECK(url_join(a, STR("https://x/rest/api/2/"), STR("/search")), "https://x/rest/api/2/search");
    CHECK(url_join(a, STR("https://x"), STR("issue/A-1/transitions")),
          "https://x/issue/A-1/transitions");
    CHECK(url_join(a, STR("https://x//a/./b/../c/?q=1#f"), STR("d")), "https://x/a/c/d?q=1");
    CHECK(url_join(a, STR("https://x/../.."), STR("d")), "https://x/d");
    CHECK(url_join(a, STR("https://x/a%2Fb"), STR("d")), "https://x/a%2Fb/d");
}

static void queries_are_sorted(void **state UNUSED)
{
    CHECK(url_with_parameter(a, STR("https://x/y"), "k", STR("v w&")), "https://x/y?k=v+w%26");
    CHECK(url_with_parameter(a, STR("https://x/y?z=1&a=2&k=old&a=1&&bad;x&%zz=1&e"), "k", STR("v")),
          "https://x/y?a=2&a=1&e=&k=v&z=1");
    CHECK(url_with_parameter(a, STR("https://x/?q=%C3%A9+%2B"), "k", STR("")),
          "https://x/?k=&q=%C3%A9+%2B");
}

static void authority_and_path_are_extracted(void **state UNUSED)
{
    assert_str_eq(url_authority(STR("https://u:p@x.atlassian.net/a@b")), "x.atlassian.net");
    assert_str_eq(url_authority(STR("https://x:8080?y@z")), "x:8080");
    assert_str_eq(url_path(STR("https://x/rest/api/3/?q")), "/rest/api/3/");
    assert_str_eq(url_path(STR("https://x")), "");
}

static void slashes_in_a_segment_are_escaped(void **state UNUSED)
{
    CHECK(url_segment(a, STR("../A-1?x#%")), "..%2FA-1%3Fx%23%25");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(appended_paths_are_escaped),
        cmocka_unit_test(paths_are_joined_and_cleaned),
        cmocka_unit_test(queries_are_sorted),
        cmocka_unit_test(authority_and_path_are_extracted),
        cmocka_unit_test(slashes_in_a_segment_are_escaped),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
