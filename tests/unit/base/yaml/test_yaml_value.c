/* Tests how YAML scalars are resolved to null, booleans, numbers and strings. */
#include "tests/lib/test.h"

#include "common/base/json/json.h"
#include "common/base/yaml/yaml_value.h"

#include <math.h>

/* Writes the type and value to b, for example "int 5", "float 0.5" or "text". */
static void describe(struct buf *b, const struct yaml_value *v)
{
    static const char *const names[] = {"null", "bool", "int", "uint", "float", "text"};

    buf_reset(b);
    buf_add_fmt(b, "%s", names[v->type]);
    if (v->type == YAML_IS_BOOL)
        buf_add_fmt(b, " %s", v->b ? "true" : "false");
    else if (v->type == YAML_IS_INT)
        buf_add_fmt(b, " %lld", (long long)v->i);
    else if (v->type == YAML_IS_UINT)
        buf_add_fmt(b, " %llu", (unsigned long long)v->u);
    else if (v->type == YAML_IS_FLOAT)
        buf_add_fmt(b, " %.17g", v->f);
}

static void plain_scalars_resolve_as_in_go(void **state UNUSED)
{
    static const struct {
        const char *text, *want;
    } cases[] = {
        {"", "null"},
        {"~", "null"},
        {"Null", "null"},
        {"nUll", "text"},
        {"y", "bool true"},
        {"YES", "bool true"},
        {"On", "bool true"},
        {"TRUE", "bool true"},
        {"n", "bool false"},
        {"oFF", "text"},
        {"Off", "bool false"},
        {"0", "int 0"},
        {"-0", "int 0"},
        {"+12", "int 12"},
        {"007", "int 7"},
        {"010", "int 8"},
        {"08", "float 8"},
        {"0x1F", "int 31"},
        {"0X1f", "int 31"},
        {"-0x10", "int -16"},
        {"0b101", "int 5"},
        {"0b102", "text"},
        {"0o17", "int 15"},
        {"0o8", "text"},
        {"0x", "text"},
        {"1_000", "int 1000"},
        {"1_", "int 1"},
        {"_1", "text"},
        {"9223372036854775807", "int 9223372036854775807"},
        {"-9223372036854775808", "int -9223372036854775808"},
        {"9223372036854775808", "uint 9223372036854775808"},
        {"18446744073709551615", "uint 18446744073709551615"},
        {"18446744073709551616", "float 1.8446744073709552e+19"},
        {"+9223372036854775808", "float 9.2233720368547758e+18"},
        {"-9223372036854775809", "float -9.2233720368547758e+18"},
        {"1.5", "float 1.5"},
        {"1.", "float 1"},
        {"-.5", "float -0.5"},
        {".5", "float 0.5"},
        {".5_0", "float 0.5"},
        {"._5", "text"},
        {".5_", "text"},
        {".", "text"},
        {"-", "text"},
        {"+_", "text"},
        {"..", "text"},
        {"1e3", "float 1000"},
        {"1E-2", "float 0.01"},
        {"1e", "text"},
        {"1e+", "text"},
        {"1.5.2", "text"},
        {"1e400", "text"},
        {"-1e400", "text"},
        {"1e-400", "float 0"},
        {"0.0000001e-400", "float 0"},
        {"0e999999999999", "float 0"},
        {".inf", "float inf"},
        {"-.INF", "float -inf"},
        {"inf", "text"},
        {"0x1p3", "text"},
        {"12:30", "text"},
        {"190:20:30", "text"},
        {"2001-12-14", "text"},
        {"2001-12-14t21:59:43.10-05:00", "text"},
        {"1 2", "text"},
        {"<<", "text"},
        {"deadbeef", "text"},
        {"nothing", "text"},
    };
    struct buf b;

    buf_init(&b, 0);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct yaml_value v = yaml_resolve_plain(str_from(cases[i].text));

        describe(&b, &v);
        if (!str_eq_c(buf_str(&b), cases[i].want))
            fail_msg("\"%s\": got %s, want %s", cases[i].text, b.p, cases[i].want);
    }
    assert_true(isnan(yaml_resolve_plain(STR(".NaN")).f));
    buf_clear(&b);
}

static void explicit_tags_determine_the_type(void **state UNUSED)
{
    static const struct {
        const char *tag, *text, *want; /* `want` is NULL if the value must be rejected. */
    } cases[] = {
        {"tag:yaml.org,2002:int", "12", "int 12"},
        {"tag:yaml.org,2002:int", "1.5", NULL},
        {"tag:yaml.org,2002:int", "x", NULL},
        {"tag:yaml.org,2002:float", "1", "float 1"},
        {"tag:yaml.org,2002:float", "x", NULL},
        {"tag:yaml.org,2002:bool", "yes", "bool true"},
        {"tag:yaml.org,2002:bool", "1", NULL},
        {"tag:yaml.org,2002:null", "~", "null"},
        {"tag:yaml.org,2002:null", "x", NULL},
        {"tag:yaml.org,2002:str", "12", "text"},
        {"!mine", "12", "text"},
        {"!mine", "", "text"},
    };
    struct buf b;

    buf_init(&b, 0);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct yaml_node n = {
            .kind = YAML_SCALAR, .text = str_from(cases[i].text), .tag = cases[i].tag};
        struct yaml_value v;

        if (!yaml_resolve(&n, &v)) {
            assert_null(cases[i].want);
            continue;
        }
        describe(&b, &v);
        assert_str_eq(buf_str(&b), cases[i].want);
    }
    buf_clear(&b);
}

static void quoted_scalars_are_strings(void **state UNUSED)
{
    struct yaml_node n = {.kind = YAML_SCALAR, .text = STR("12"), .quoted = true};
    struct yaml_value v;

    assert_true(yaml_resolve(&n, &v));
    assert_int_equal(v.type, YAML_IS_TEXT);
}

static void binary_values_are_decoded(void **state UNUSED)
{
    static const struct {
        const char *text, *want; /* `want` is NULL if the input must be rejected. */
    } cases[] = {
        {"", ""},          {"aGk=", "hi"},     {"aGkh", "hi!"}, {"aA==", "h"},
        {"aG\nkh", "hi!"}, {"aGk", NULL},      {"aGk==", NULL}, {"=", NULL},
        {"a===", NULL},    {"aGk=aGk=", NULL}, {"aG-h", NULL},  {"aGkhaGk=", "hi!hi"},
    };
    struct arena *a = arena_new(0);

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct str got = STR_EMPTY;

        if (yaml_decode_binary(str_from(cases[i].text), a, &got))
            assert_str_eq(got, cases[i].want);
        else
            assert_null(cases[i].want);
    }
    arena_free(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(plain_scalars_resolve_as_in_go),
        cmocka_unit_test(explicit_tags_determine_the_type),
        cmocka_unit_test(quoted_scalars_are_strings),
        cmocka_unit_test(binary_values_are_decoded),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
