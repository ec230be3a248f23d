/* Tests the options, lookups and conversions of the read-only JSON tree. test_json.c tests the
 * syntax. */
#include "common/base/json/json_arena_tree.h"

#include "common/base/json/json.h"
#include "tests/lib/test.h"

static const struct json_view *parse(const char *text, struct json_opt opt, struct arena *a)
{
    const struct json_view *v = NULL;

    assert_int_equal(json_view_parse_with(str_from(text), opt, a, &v, NULL), 0);
    return v;
}

static void a_repeated_key_keeps_its_first_position_and_last_value(void **state UNUSED)
{
    const char *text = "{\"b\":1,\"a\":2,\"b\":3,\"c\":{\"x\":4,\"x\":null},\"b\":\"last\"}";
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct json_view *o = parse(text, (struct json_opt){0}, a);

    assert_int_equal(o->n, 5);
    assert_str_eq(json_view_text(o, "b"), "last");
    assert_int_equal(json_view_parse_unique(str_from(text), a, &o, NULL), 0);
    assert_int_equal(o->n, 3);
    assert_str_eq(o->v[0].key, "b");
    assert_str_eq(o->v[0].text, "last");
    assert_str_eq(o->v[1].key, "a");
    assert_int_equal(o->v[2].n, 1);
    assert_int_equal(o->v[2].v[0].kind, JSON_NULL);
}

static void the_limit_counts_values_at_all_levels(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct json_opt opt = {.values_max = 4};
    const struct json_view *v = NULL;
    struct err err;

    assert_int_equal(parse("[1,[2]]", opt, a)->n, 2);
    assert_int_equal(json_view_parse_with(STR("[1,[2,3]]"), opt, a, &v, &err), -EINVAL);
    assert_string_equal(err.text, "invalid JSON at byte 6: too many values");
}

static void lookups_differ_in_case_and_null(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct json_view *o =
        parse("{\"ab\":1,\"AB\":2,\"x\":null,\"X\":3}", (struct json_opt){0}, a);

    assert_ptr_equal(json_view_find_nocase(o, "ab"), &o->v[0]);
    assert_ptr_equal(json_view_find_nocase(o, "Ab"), &o->v[1]);
    assert_null(json_view_find_nocase(o, "x"));
    assert_null(json_view_find_nocase(NULL, "x"));
    assert_null(json_view_find_nocase(parse("[1]", (struct json_opt){0}, a), ""));
    assert_null(json_view_find(o, STR("x")));
    assert_ptr_equal(json_view_member(o, STR("x")), &o->v[2]);
    assert_null(json_view_member(o, STR("y")));
}

static void formatting_writes_compact_json(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct json_view *v = parse("[ 1.50, -0, \"</a>\\n\", null ]", (struct json_opt){0}, a);

    assert_str_eq(json_view_format(v, a), "[1.50,0,\"</a>\\n\",null]");
    assert_str_eq(json_view_format_escaped(v, a), "[1.50,0,\"<\\/a>\\n\",null]");
    assert_str_eq(json_view_format(NULL, a), "null");
}

static void conversions_clamp_numbers(void **state UNUSED)
{
    static const struct {
        const char *text;
        int64_t i;
        uint64_t u;
    } cases[] = {
        {"7", 7, 7},
        {"-7", -7, 0},
        {"2.9", 2, 2},
        {"9223372036854775809", INT64_MAX, UINT64_C(9223372036854775809)},
        {"99999999999999999999", INT64_MAX, UINT64_MAX},
        {"-99999999999999999999", INT64_MIN, 0},
        {"1e30", INT64_MAX, UINT64_MAX},
        {"\"7\"", 0, 0},
    };
    struct arena *a CLEARED_ARENA = arena_new(0);

    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        const struct json_view *v = parse(cases[n].text, (struct json_opt){0}, a);

        if (json_view_clamped_i64(v) != cases[n].i || json_view_clamped_u64(v) != cases[n].u)
            fail_msg("%s", cases[n].text);
    }
    assert_int_equal((int)(4 * json_view_double(parse("2.5e-1", (struct json_opt){0}, a))), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_repeated_key_keeps_its_first_position_and_last_value),
        cmocka_unit_test(the_limit_counts_values_at_all_levels),
        cmocka_unit_test(lookups_differ_in_case_and_null),
        cmocka_unit_test(formatting_writes_compact_json),
        cmocka_unit_test(conversions_clamp_numbers),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
