/* Tests number parsing, comparison, searching and splitting of struct str. */
#include "tests/lib/test.h"

static void integer_parsing_accepts_only_integers_in_range(void **state UNUSED)
{
    static const struct {
        const char *text;
        bool u_ok, i_ok;
        uint64_t u;
        int64_t i;
    } cases[] = {
        {"0", true, true, 0, 0},
        {"-0", false, true, 0, 0},
        {"007", true, true, 7, 7},
        {"18446744073709551615", true, false, UINT64_MAX, 0},
        {"18446744073709551616", false, false, 0, 0},
        {"99999999999999999999999", false, false, 0, 0},
        {"9223372036854775807", true, true, INT64_MAX, INT64_MAX},
        {"9223372036854775808", true, false, UINT64_C(9223372036854775808), 0},
        {"-9223372036854775808", false, true, 0, INT64_MIN},
        {"-9223372036854775809", false, false, 0, 0},
        {"", false, false, 0, 0},
        {"-", false, false, 0, 0},
        {"+1", false, false, 0, 0},
        {" 1", false, false, 0, 0},
        {"1 ", false, false, 0, 0},
        {"1.0", false, false, 0, 0},
        {"--1", false, false, 0, 0},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        uint64_t u = 42;
        int64_t v = 42;

        assert_int_equal(str_to_u64(str_from(cases[i].text), &u), cases[i].u_ok);
        assert_true(u == (cases[i].u_ok ? cases[i].u : 42));
        assert_int_equal(str_to_i64(str_from(cases[i].text), &v), cases[i].i_ok);
        assert_true(v == (cases[i].i_ok ? cases[i].i : 42));
    }
}

static void hex_parsing_requires_sixteen_digits(void **state UNUSED)
{
    static const struct {
        const char *text;
        bool ok;
        uint64_t want;
    } cases[] = {
        {"0123456789abcdef", true, UINT64_C(0x0123456789abcdef)},
        {"FFFFFFFFFFFFFFFF", true, UINT64_MAX},
        {"0123456789abcde", false, 0},
        {"0123456789abcdef0", false, 0},
        {"0123456789abcdeg", false, 0},
        {"0x23456789abcdef", false, 0},
        {"", false, 0},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        uint64_t got = 7;

        assert_int_equal(str_to_hex_u64(str_from(cases[i].text), &got), cases[i].ok);
        assert_true(got == (cases[i].ok ? cases[i].want : 7));
    }
}

static void comparison_is_bytewise_with_prefixes_first(void **state UNUSED)
{
    static const struct {
        const char *a, *b;
        int want;
    } cases[] = {
        {"", "", 0},    {"", "a", -1},  {"a", "ab", -1},
        {"b", "ab", 1}, {"Z", "a", -1}, {"z", "\xC3\xA4", -1},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct str a = str_from(cases[i].a), b = str_from(cases[i].b);
        int ab = str_cmp(a, b), ba = str_cmp(b, a);

        assert_int_equal((ab > 0) - (ab < 0), cases[i].want);
        assert_int_equal((ba > 0) - (ba < 0), -cases[i].want);
        assert_int_equal(str_eq(a, b), cases[i].want == 0);
    }
    assert_true(str_eq_nocase(STR("AbC9_"), STR("aBc9_")));
    assert_false(str_eq_nocase(STR("ab"), STR("abc")));
    assert_false(str_eq_nocase(STR("\xC3\x84"), STR("\xC3\xA4"))); /* Only ASCII is folded. */
    /* '@' and '`' differ only in the case bit, but are not letters. */
    assert_false(str_eq_nocase(STR("@"), STR("`")));
}

static void searches_handle_empty_strings(void **state UNUSED)
{
    struct str none = {.p = NULL, .n = 0};

    assert_true(str_starts(STR("abc"), STR("ab")));
    assert_true(str_starts(STR("abc"), STR("")));
    assert_true(str_starts(none, none));
    assert_false(str_starts(STR("ab"), STR("abc")));
    assert_true(str_ends(STR("abc"), STR("bc")));
    assert_true(str_ends(none, STR("")));
    assert_false(str_ends(STR("c"), STR("bc")));
    assert_true(str_contains(STR("abc"), STR("b")));
    assert_true(str_contains(none, STR("")));
    assert_false(str_contains(none, STR("a")));
    assert_int_equal(str_find_char(STR("a,b"), ','), 1);
    assert_int_equal(str_find_char(STR("ab"), ','), 2);
    assert_int_equal(str_find_char(none, ','), 0);
    assert_str_eq(str_trim(STR(" \t\r\n\v\fa b\n ")), "a b");
    assert_str_eq(str_trim(STR(" \n ")), "");
    assert_int_equal(str_trim(none).n, 0);
    assert_str_eq(str_sub(STR("abc"), 1, 9), "bc");
    assert_str_eq(str_sub(STR("abc"), 5, 9), "");
    assert_int_equal(str_from(NULL).n, 0);
}

static void split_returns_every_part_once(void **state UNUSED)
{
    static const struct {
        const char *text, *want; /* `want` has each expected part followed by '|'. */
    } cases[] = {{"a,b,c", "a|b|c|"}, {"", "|"}, {",", "||"}, {"a,", "a||"}, {",a", "|a|"}};

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct str rest = str_from(cases[i].text), head;
        char got[32] = "";
        size_t n = 0;

        while (str_split(&rest, ',', &head)) {
            memcpy(got + n, head.p, head.n);
            n += head.n;
            got[n++] = '|';
        }
        assert_string_equal(got, cases[i].want);
        assert_null(rest.p);
    }
}

static void find_any_starts_at_the_offset_and_ignores_nul(void **state UNUSED)
{
    assert_int_equal(str_find_any(STR("a/b?c"), 0, "?/"), 1);
    assert_int_equal(str_find_any(STR("a/b?c"), 2, "?/"), 3);
    assert_int_equal(str_find_any(STR("a\0b"), 0, "?/"), 3);
}

static void is_among_compares_whole_strings(void **state UNUSED)
{
    const struct str v[] = {STR("fra1"), STR("ams1")};

    assert_true(str_is_among(STR("ams1"), v, 2));
    assert_false(str_is_among(STR("ams1"), v, 1));
    assert_false(str_is_among(STR("ams"), v, 2));
}

static void consume_removes_only_the_given_byte(void **state UNUSED)
{
    struct str s = STR("-");

    assert_false(str_consume(&s, '+'));
    assert_true(str_consume(&s, '-'));
    assert_false(str_consume(&s, '-'));
}

static void copy_truncates_and_terminates(void **state UNUSED)
{
    char to[4];

    str_copy(to, sizeof(to), STR("abcdef"));
    assert_string_equal(to, "abc");
    str_copy(to, sizeof(to), str_sub(STR("xyz"), 0, 1));
    assert_string_equal(to, "x");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(integer_parsing_accepts_only_integers_in_range),
        cmocka_unit_test(hex_parsing_requires_sixteen_digits),
        cmocka_unit_test(comparison_is_bytewise_with_prefixes_first),
        cmocka_unit_test(searches_handle_empty_strings),
        cmocka_unit_test(split_returns_every_part_once),
        cmocka_unit_test(find_any_starts_at_the_offset_and_ignores_nul),
        cmocka_unit_test(is_among_compares_whole_strings),
        cmocka_unit_test(consume_removes_only_the_given_byte),
        cmocka_unit_test(copy_truncates_and_terminates),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
