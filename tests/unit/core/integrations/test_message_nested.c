/* Tests nested configuration values whose strings are templates, and how the rendered strings are
 * parsed as YAML. */
#include "tests/lib/integration_case.h"
#include "tests/lib/test.h"

#include <errno.h>

static const struct notice *notice_with(struct integration_case *c, struct str text)
{
    struct notice *n = ARENA_NEW(c->arena, struct notice);
    struct label *l = ARENA_NEW(c->arena, struct label);

    *n = *case_notice(c, CASE_FIRING);
    *l = (struct label){STR("text"), text};
    n->common_annotations = (struct labels){l, 1};
    return n;
}

static int render_json(struct integration_case *c, const struct yaml_node *value, struct str text,
                       enum message_keys keys, struct str *ret)
{
    struct json_writer w;
    struct message m;
    struct buf b;
    int r;

    c->call.config = c->to->config;
    c->call.env = &c->env;
    c->call.notice = notice_with(c, text);
    c->err = (struct err){0};
    message_init(&m, &c->call);
    buf_init(&b, MIB(1));
    json_writer_init(&w, &b);
    r = message_render_nested(&m, value, keys, &w, &c->err);
    *ret = arena_str(c->arena, buf_str(&b));
    buf_clear(&b);
    return r;
}

static struct yaml_node *parse(struct integration_case *c, const char *yaml)
{
    struct yaml_node *ret = NULL;
    struct error_list m;

    error_list_init(&m);
    if (yaml_parse(str_from(yaml), c->arena, &ret, &m) < 0)
        fail_msg("%s: %s", yaml, m.v[0].text);
    error_list_clear(&m);
    return ret;
}

static void assert_value(const char *yaml, enum message_keys keys, const char *want)
{
    struct integration_case *c = case_new("webhook", "{url: 'http://x'}", NULL);
    struct str got;

    if (render_json(c, parse(c, yaml), STR("t"), keys, &got) < 0)
        fail_msg("%s: %s", yaml, c->err.text);
    if (!str_eq_c(got, want))
        fail_msg("%s\ngot  " STR_FMT "\nwant %s", yaml, STR_ARG(got), want);
    case_free(c);
}

static void config_values_are_converted_to_json(void **state UNUSED)
{
    static const struct {
        const char *yaml, *want;
    } cases[] = {
        {"~", "null"},
        {"12", "12"},
        {"0x1F", "31"},
        {"18446744073709551615", "18446744073709551615"},
        {"1.0", "1"},
        {"1e21", "1e+21"},
        {"0.0000001", "1e-7"},
        {"yes", "true"},
        {"'yes'", "true"}, /* A string, but its rendered output is parsed again. */
        {"'\"yes\"'", "\"\\\"yes\\\"\""},
        {"2026-01-01", "\"2026-01-01\""},
        {"!!str 12", "12"},
        {"[1, a, [~, {}], []]", "[1,\"a\",[null,{}],[]]"},
        {"{b: 1, a: {z: 1, x: 2, y: 3}, B: 4}", "{\"B\":4,\"a\":{\"x\":2,\"z\":1},\"b\":1}"},
        {"{1: a, true: b, ~: c, 2.5: d, x: e, '2': f}", "{\"2\":\"f\",\"x\":\"e\"}"},
        {"{'{{ .Status }}': '{{ .Receiver }}', firin: 1}", "{\"firin\":1,\"firing\":\"team\"}"},
        {"{firing: 1, '{{ .Status }}': 2}", "{\"firing\":2}"},
        {"'{{ .Alerts | len }}'", "1"},
        {"'{{ .Alerts | len }} '", "1"},
        {"'{{ .CommonAnnotations.none }}'", "null"},
        {"'{{ .GroupLabels | toJson }}'", "{\"alertname\":\"HighLatency\"}"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_value(cases[i].yaml, MESSAGE_KEYS_RENDERED, cases[i].want);
    assert_value("{'{{ .Status }}': {'{{ .Status }}': 1}, 1: a}", MESSAGE_KEYS_LITERAL,
                 "{\"1\":\"a\",\"{{ .Status }}\":{\"firing\":1}}");
}

/* Annotation values, and the JSON that results when a template outputs them. */
static const struct parse_case {
    const char *text, *want; /* want is NULL if the text is expected to stay a string. */
} parse_cases[] = {
    {"plain words", NULL},
    {"007", "7"},
    {"1e3", "1000"},
    {"1_000", "1000"},
    {"08", "8"},
    {"-0", "0"},
    {"-0.0", "-0"},
    {"9223372036854775808", "9223372036854775808"},
    {"1e400", NULL},
    {"y", "true"},
    {"Off", "false"},
    {"null", "null"},
    {"# x", "null"},
    {"---", "null"},
    {"12:30", NULL},
    {"2026-01-01T00:00:00Z", NULL},
    {"[1, 2]", "[1,2]"},
    {"{\"a\":{\"b\":[true,null,1.50,\"x\"]}}", "{\"a\":{\"b\":[true,null,1.5,\"x\"]}}"},
    {"[FIRING:1] HighLatency api", "[\"FIRING:1\"]"},
    {"[FIRING:1] HighLatency note: x", NULL},
    {"{a} tail", "{\"a\":null}"},
    {"a: b\nc: [d]", "{\"a\":\"b\",\"c\":[\"d\"]}"},
    {"a: 1\na: 2", "{\"a\":2}"},
    {"1: a\n'1': b\n0x1: c", "{\"1\":\"b\"}"},
    {"{y: 1, n: 2, x: 3, ~: 4}", "{\"x\":3}"},
    {"- a\n- b", "[\"a\",\"b\"]"},
    {"Labels:\n - alertname = A\n - job = b\nAnnotations:\nSource: http://x/?a=b\nLabels:\n - c = "
     "d\n",
     "{\"Annotations\":null,\"Labels\":[\"c = d\"],\"Source\":\"http://x/?a=b\"}"},
    {"\"15129\"", "\"15129\""},
    {"'1.50'\n", "\"1.50\""},
    {"\"1 # a\"", NULL},
    {"'quoted' junk", NULL},
    {"\"quoted\"", NULL},
    {"*x", NULL},
    {"%x", NULL},
    {"@x", NULL},
    {"`x", NULL},
    {"| x", NULL},
    {"\tx: y", NULL},
    {"a: b: c", NULL},
    {"[unclosed", NULL},
    {"[a] @b", NULL},
    {"[a]\n---\nb: [", "[\"a\"]"},
    {"a\n---\nb", NULL},
    {"[down?] x", NULL}, /* In Go's YAML library, a ? inside brackets starts a key. */
    {"{a: http://x/?y}", NULL},
    {"a: why?", "{\"a\":\"why?\"}"},
    {"[&x 1, *x]", "[1,1]"},
    {"&x [*x]", NULL},
    {"{<<: {a: 1, b: 2}, b: 3}", "{\"a\":1,\"b\":3}"},
    {"{b: 3, <<: {a: 1, b: 2}}", "{\"a\":1,\"b\":2}"},
    {"{<<: 1}", NULL},
    {"{[a]: b}", NULL},
    {"{a: {[b]: c}}", NULL},
    {"[!!int '12', !!str 12, !!float 1, !!bool yes]", "[12,\"12\",1,true]"},
    {"[!!int x]", NULL},
    {"[!!binary aGk=, !other 1]", "[\"hi\",\"1\"]"},
    {"[!!binary x]", NULL},
    {"!other 1", NULL},
    /* Nested strings are not parsed again. */
    {"{\"a\": \"yes\", \"b\": \"a: b\"}", "{\"a\":\"yes\",\"b\":\"a: b\"}"},
    {"{\"a\": \"{{ .Status }}\"}", "{\"a\":\"{{ .Status }}\"}"},
    {"[<b>&]", "[\"\\u003cb\\u003e\\u0026\"]"},
    {"line\r\nof: x", NULL},
    {"\xff", "\"\\ufffd\""},
    {"[a] \xff", "\"[a] \\ufffd\""},
    {"[a] \x01", "\"[a] \\u0001\""},
};

static void rendered_strings_are_parsed_as_yaml(void **state UNUSED)
{
    struct integration_case *c = case_new("webhook", "{url: 'http://x'}", NULL);
    struct yaml_node *value = parse(c, "'{{ .CommonAnnotations.text }}'");

    for (size_t i = 0; i < ARRAY_SIZE(parse_cases); i++) {
        struct str got, text = str_from(parse_cases[i].text);
        struct json_writer w;
        struct buf want;

        buf_init(&want, 0);
        json_writer_init(&w, &want);
        if (parse_cases[i].want != NULL)
            buf_add_str(&want, str_from(parse_cases[i].want));
        else
            json_add_str(&w, text);
        if (render_json(c, value, text, MESSAGE_KEYS_RENDERED, &got) < 0)
            fail_msg("%s: %s", parse_cases[i].text, c->err.text);
        if (!str_eq(got, buf_str(&want)))
            fail_msg("%s\ngot  " STR_FMT "\nwant %s", parse_cases[i].text, STR_ARG(got), want.p);
        buf_clear(&want);
    }
    case_free(c);
}

static struct str repeat(struct integration_case *c, const char *what, size_t n)
{
    struct str ret;
    struct buf b;

    buf_init(&b, 0);
    for (size_t i = 0; i < n; i++)
        buf_add_str(&b, str_from(what));
    ret = arena_str(c->arena, buf_str(&b));
    buf_clear(&b);
    return ret;
}

/* Go's YAML parser reads its input in chunks, so an invalid character far after the root node is
 * never seen. */
static void input_far_after_the_root_node_is_ignored(void **state UNUSED)
{
    struct integration_case *c = case_new("webhook", "{url: 'http://x'}", NULL);
    struct yaml_node *value = parse(c, "'{{ .CommonAnnotations.text }}'");
    struct str tail = repeat(c, "word ", 120), got;

    assert_int_equal(
        render_json(c, value, arena_fmt(c->arena, "[a]\nb #\nc # " STR_FMT "\x01", STR_ARG(tail)),
                    MESSAGE_KEYS_RENDERED, &got),
        0);
    assert_str_eq(got, "[\"a\"]");
    case_free(c);
}

/* Rendered text that exceeds the limits on depth or node count stays a string, so the message
 * remains valid. */
static void yaml_over_the_limits_stays_a_string(void **state UNUSED)
{
    struct integration_case *c = case_new("webhook", "{url: 'http://x'}", NULL);
    struct yaml_node *value = parse(c, "[[['{{ .CommonAnnotations.text }}']]]");
    struct str got, text;

    text = arena_fmt(c->arena, STR_FMT STR_FMT, STR_ARG(repeat(c, "[", 60)),
                     STR_ARG(repeat(c, "]", 60)));
    assert_int_equal(render_json(c, value, text, MESSAGE_KEYS_RENDERED, &got), 0);
    assert_str_eq(got, arena_fmt(c->arena, "[[[" STR_FMT "]]]", STR_ARG(text)).p);
    text = arena_fmt(c->arena, STR_FMT STR_FMT, STR_ARG(repeat(c, "[", 61)),
                     STR_ARG(repeat(c, "]", 61)));
    assert_int_equal(render_json(c, value, text, MESSAGE_KEYS_RENDERED, &got), 0);
    assert_str_eq(got, arena_fmt(c->arena, "[[[\"" STR_FMT "\"]]]", STR_ARG(text)).p);
    text = arena_fmt(c->arena, "[" STR_FMT "]", STR_ARG(repeat(c, "x,", YAML_LOOSE_NODES_MAX - 1)));
    assert_int_equal(render_json(c, value, text, MESSAGE_KEYS_RENDERED, &got), 0);
    assert_true(str_starts(got, STR("[[[[\"x\",\"x\"")));
    text = arena_fmt(c->arena, "[" STR_FMT "]", STR_ARG(repeat(c, "x,", YAML_LOOSE_NODES_MAX)));
    assert_int_equal(render_json(c, value, text, MESSAGE_KEYS_RENDERED, &got), 0);
    assert_true(str_starts(got, STR("[[[\"[x,x,")));
    text = STR("{a: &a [x,x,x,x,x,x,x,x,x,x], b: &b [*a,*a,*a,*a,*a,*a,*a,*a,*a,*a],"
               "c: &c [*b,*b,*b,*b,*b,*b,*b,*b,*b,*b], d: &d [*c,*c,*c,*c,*c,*c,*c,*c,*c,*c],"
               "e: &e [*d,*d,*d,*d,*d,*d,*d,*d,*d,*d], f: [*e,*e,*e,*e,*e,*e,*e,*e,*e,*e]}");
    assert_int_equal(render_json(c, value, text, MESSAGE_KEYS_RENDERED, &got), 0);
    assert_true(str_starts(got, STR("[[[\"{a: \\u0026a [x,")));
    case_free(c);
}

static void template_errors_and_non_finite_numbers_fail(void **state UNUSED)
{
    static const struct {
        const char *yaml, *error;
        int code;
    } cases[] = {
        {"['{{ .Nothing }}']",
         "template: :1:3: executing \"\" at <.Nothing>: can't evaluate field Nothing in type "
         "*template.Data",
         -EINVAL},
        {"{'{{ .Nothing }}': 1}",
         "template: :1:3: executing \"\" at <.Nothing>: can't evaluate field Nothing in type "
         "*template.Data",
         -EINVAL},
        {"[.nan]", "json: unsupported value: NaN", -EDOM},
        {"['-.inf']", "json: unsupported value: -Inf", -EDOM},
        {"'[.Inf]'", "json: unsupported value: +Inf", -EDOM},
    };
    struct integration_case *c = case_new("webhook", "{url: 'http://x'}", NULL);
    struct str got;

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_int_equal(
            render_json(c, parse(c, cases[i].yaml), STR("t"), MESSAGE_KEYS_RENDERED, &got),
            cases[i].code);
        assert_string_equal(c->err.text, cases[i].error);
    }
    case_free(c);
}

static void oversized_message_fails(void **state UNUSED)
{
    struct integration_case *c = case_new("webhook", "{url: 'http://x'}", NULL);
    struct yaml_node *value =
        parse(c, "['{{ .CommonAnnotations.text }}', '{{ .CommonAnnotations.text }}', 1]");
    struct str got;

    assert_int_equal(render_json(c, value, repeat(c, "x", 600000), MESSAGE_KEYS_RENDERED, &got),
                     -E2BIG);
    assert_string_equal(c->err.text, "the message is too large (maximum 1048576 bytes)");
    case_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(config_values_are_converted_to_json),
        cmocka_unit_test(rendered_strings_are_parsed_as_yaml),
        cmocka_unit_test(input_far_after_the_root_node_is_ignored),
        cmocka_unit_test(yaml_over_the_limits_stays_a_string),
        cmocka_unit_test(template_errors_and_non_finite_numbers_fail),
        cmocka_unit_test(oversized_message_fails),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
