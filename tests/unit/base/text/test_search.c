/* Tests the searches in strings, lists of words and tables. */
#include "common/base/text/search.h"

#include "tests/lib/test.h"

static void a_missing_substring_is_at_the_end(void **state UNUSED)
{
    assert_int_equal(str_find(STR("abcbc"), STR("bc")), 1);
    assert_int_equal(str_find(STR("abc"), STR("cd")), 3);
    assert_int_equal(str_find(STR("abc"), STR_EMPTY), 0);
    assert_int_equal(str_find((struct str){0}, STR("a")), 0);
}

static void affixes_ignore_case(void **state UNUSED)
{
    assert_true(str_starts_nocase(STR("HTTPS://x"), STR("https:")));
    assert_false(str_starts_nocase(STR("http"), STR("https")));
    assert_true(str_ends_nocase(STR("a.YML"), STR(".yml")));
    assert_false(str_ends_nocase(STR("yml"), STR(".yml")));
}

static void only_whole_words_match(void **state UNUSED)
{
    static const struct {
        int id;
        const char *name;
    } table[] = {{1, "get"}, {2, "head"}, {3, "head"}};

    assert_true(STR_IS_ONE_OF(STR("head"), "get", "head"));
    assert_false(STR_IS_ONE_OF(STR("HEAD"), "get", "head"));
    assert_true(STR_IS_ONE_OF_NOCASE(STR("HEAD"), "get", "head"));
    assert_false(STR_IS_ONE_OF(STR_EMPTY, "get", "head"));
    assert_ptr_equal(TABLE_FIND(table, name, STR("head")), &table[1]);
    assert_null(TABLE_FIND(table, name, STR("hea")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_missing_substring_is_at_the_end),
        cmocka_unit_test(affixes_ignore_case),
        cmocka_unit_test(only_whole_words_match),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
