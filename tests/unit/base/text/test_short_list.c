/* Tests lists that name only their first items. */
#include "common/base/text/short_list.h"

#include "tests/lib/test.h"

static void items_beyond_the_limit_are_counted(void **state UNUSED)
{
    static const char *const items[] = {"a", "b", "c", "d"};
    static const struct {
        size_t n;
        const char *opening, *want;
    } cases[] = {
        {0, " at ", ""},
        {1, NULL, "a"},
        {2, NULL, "a, b"},
        {3, NULL, "a, b and 1 more"},
        {4, " at ", " at a, b and 2 more"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct buf b CLEARED = BUF_EMPTY;
        struct short_list list = {.out = &b, .max = 2, .opening = cases[i].opening};

        for (size_t k = 0; k < cases[i].n; k++)
            short_list_add(&list, str_from(items[k]));
        short_list_end(&list);
        assert_str_eq(buf_str(&b), cases[i].want);
        assert_int_equal(list.n, cases[i].n);
    }
}

static void the_suffix_is_empty_if_nothing_is_omitted(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);

    assert_string_equal(short_list_suffix(a, 0, 1), "");
    assert_string_equal(short_list_suffix(a, 1, 1), "");
    assert_string_equal(short_list_suffix(a, 3, 1), " and 2 more");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(items_beyond_the_limit_are_counted),
        cmocka_unit_test(the_suffix_is_empty_if_nothing_is_omitted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
