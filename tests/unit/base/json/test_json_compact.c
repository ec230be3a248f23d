/* Tests json_compact, which validates JSON and removes whitespace from it. */
#include "tests/lib/test.h"

#include "common/base/json/json_compact.h"

static void whitespace_is_removed_and_invalid_json_is_rejected(void **state UNUSED)
{
    static const struct {
        const char *text, *want; /* `want` is NULL if the input must be rejected. */
    } cases[] = {
        {" { \"a\" : [ 1 , -2.50 , 1e+3 , { } , [ ] ] , \"b\" : null } \n",
         "{\"a\":[1,-2.50,1e+3,{},[]],\"b\":null}"},
        {"\"<a>&\\u003c\xe2\x80\xa8 \\\\ \\\" \\/\"",
         "\"\\u003ca\\u003e\\u0026\\u003c\\u2028 \\\\ \\\" \\/\""},
        {"\"\xff\xf0\x9f\x94\xa5\"", "\"\xef\xbf\xbd\xf0\x9f\x94\xa5\""},
        {"true", "true"},
        {"false ", "false"},
        {"0", "0"},
        {"", NULL},
        {" ", NULL},
        {"01", NULL},
        {"+1", NULL},
        {"1.", NULL},
        {".5", NULL},
        {"1e", NULL},
        {"-", NULL},
        {"tru", NULL},
        {"nullx", NULL},
        {"{} x", NULL},
        {"{}{}", NULL},
        {"[1,]", NULL},
        {"[,]", NULL},
        {"[1 2]", NULL},
        {"{\"a\"}", NULL},
        {"{a:1}", NULL},
        {"{\"a\":1,}", NULL},
        {"[", NULL},
        {"{", NULL},
        {"\"", NULL},
        {"\"\\", NULL},
        {"\"\\x\"", NULL},
        {"\"\\u12g4\"", NULL},
        {"\"\\u12", NULL},
        {"\"\n\"", NULL},
        {"'a'", NULL},
        {"[}", NULL},
    };
    struct buf b;

    buf_init(&b, 0);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        buf_reset(&b);
        if (json_compact(str_from(cases[i].text), &b) != (cases[i].want != NULL))
            fail_msg("%s: %s", cases[i].text, cases[i].want != NULL ? "refused" : "taken");
        if (cases[i].want != NULL)
            assert_str_eq(buf_str(&b), cases[i].want);
    }
    buf_reset(&b);
    assert_false(json_compact((struct str){"[\0]", 3}, &b));
    buf_clear(&b);
}

static void nesting_depth_is_limited(void **state UNUSED)
{
    char text[2 * JSON_COMPACT_DEPTH_MAX + 2];
    struct buf b;

    buf_init(&b, 0);
    memset(text, '[', JSON_COMPACT_DEPTH_MAX + 1);
    memset(text + JSON_COMPACT_DEPTH_MAX + 1, ']', JSON_COMPACT_DEPTH_MAX + 1);
    assert_true(json_compact((struct str){text + 1, sizeof(text) - 2}, &b));
    assert_false(json_compact((struct str){text, sizeof(text)}, &b));
    buf_clear(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(whitespace_is_removed_and_invalid_json_is_rejected),
        cmocka_unit_test(nesting_depth_is_limited),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
