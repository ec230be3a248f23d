/* Tests the YAML parser, including aliases, merge keys, encodings, error messages and limits. */
#include "tests/lib/test.h"

#include "common/base/buf.h"
#include "common/base/yaml/yaml.h"

#include <errno.h>
#include <stdlib.h>

/* Appends a compact form of the tree. Null is written as ~, and quoted scalars keep their
 * quotes. */
static void render(struct buf *b, const struct yaml_node *n)
{
    switch (n->kind) {
    case YAML_NULL:
        buf_add_char(b, '~');
        break;
    case YAML_SCALAR:
        buf_add_fmt(b, n->quoted ? "\"" STR_FMT "\"" : STR_FMT, STR_ARG(n->text));
        break;
    case YAML_LIST:
    case YAML_MAP:
        buf_add_char(b, n->kind == YAML_LIST ? '[' : '{');
        for (size_t i = 0; i < n->n; i++) {
            if (i != 0)
                buf_add_char(b, ',');
            if (n->kind == YAML_MAP)
                buf_add_fmt(b, STR_FMT ":", STR_ARG(n->keys[i]));
            render(b, n->items[i]);
        }
        buf_add_char(b, n->kind == YAML_LIST ? ']' : '}');
        break;
    }
}

typedef int parse_function(struct str text, struct arena *a, struct yaml_node **ret,
                           struct error_list *m);

/* Parses the text and stores the rendered tree in b, or one "line: message" line per error. */
static void parse_with(parse_function *parse, struct buf *b, struct str text)
{
    struct arena *a = arena_new(0);
    struct yaml_node *node = NULL;
    struct error_list m;

    error_list_init(&m);
    buf_reset(b);
    if (parse(text, a, &node, &m) == 0) {
        assert_int_equal(m.n, 0);
        render(b, node);
    } else {
        assert_null(node);
        assert_true(m.n > 0);
    }
    for (size_t i = 0; i < m.n; i++)
        buf_add_fmt(b, "%d: %s\n", m.v[i].line, m.v[i].text);
    error_list_clear(&m);
    arena_free(a);
}

static void parse_and_render(struct buf *b, struct str text)
{
    parse_with(yaml_parse, b, text);
}

struct yaml_case {
    const char *text, *want;
};

static void check(const struct yaml_case *cases, size_t n)
{
    struct buf b;

    buf_init(&b, 0);
    for (size_t i = 0; i < n; i++) {
        parse_and_render(&b, str_from(cases[i].text));
        if (!str_eq_c(buf_str(&b), cases[i].want))
            fail_msg("%s\ngot  %s\nwant %s", cases[i].text, b.p, cases[i].want);
    }
    buf_clear(&b);
}

static void documents_are_parsed_into_trees(void **state UNUSED)
{
    static const struct yaml_case cases[] = {
        {"", "~"},
        {" \n# nothing\n", "~"},
        {"---\n", "~"},
        {"a", "a"},
        {"- a\n- 'b'\n- \"c\\td\"\n-\n", "[a,\"b\",\"c\td\",~]"},
        {"a: 1\nb: {c: [x, y], d: }\n", "{a:1,b:{c:[x,y],d:~}}"},
        {"- ~\n- null\n- Null\n- NULL\n- nULL\n- 'null'\n- ''\n- !!str\n- !!str null\n",
         "[~,~,~,~,nULL,\"null\",\"\",\"\",\"null\"]"},
        {"t: |\n  [[[[\n  {{ x }}\n", "{t:\"[[[[\n{{ x }}\n\"}"},
        {"t: >-\n  a\n  b\n", "{t:\"a b\"}"},
        {"t: '{{ range .Alerts }}[{{ . }}]{{ end }}'\n",
         "{t:\"{{ range .Alerts }}[{{ . }}]{{ end }}\"}"},
        {"a: 1\n---\nb: 2\n--- [", "{a:1}"},
        {"a: 1\n...\n\t[", "{a:1}"},
        {"\xEF\xBB\xBF"
         "a: \xC3\xA4\nb: 2\n",
         "{a:\xC3\xA4,b:2}"},
        {"a: 1\r\nb: 2\r\n", "{a:1,b:2}"},
        {"{\"a\":{\"b\":[1,\"2\"]}}", "{a:{b:[1,\"2\"]}}"},
        {"? a\n: b\n", "{a:b}"},
        {"~: x\n", "{~:x}"},
        {"a: !!binary aGk=\nb: !!binary bnVsbA==\n", "{a:\"hi\",b:\"null\"}"},
    };

    check(cases, ARRAY_SIZE(cases));
}

static void single_quotes_can_be_escaped_as_in_go(void **state UNUSED)
{
    static const struct yaml_case cases[] = {
        {"\"it\\'s\"", "\"it's\""},
        {"\xEF\xBB\xBF\xC3\xA4: \"\\\\\\'\\\"\\'\xC3\xA4\\'\"\r\nb: [\"\\'\", '\\']\n",
         "{\xC3\xA4:\"\\'\"'\xC3\xA4'\",b:[\"'\",\"\\\"]}"},
        {"a: \"b\\\n  \\'c\\'\n  d\"\n", "{a:\"b'c' d\"}"},
        {"- \\'a\"\\'\n- |\n  \"\\'\n- \"\\'\" # \"\\'\n", "[\\'a\"\\',\"\"\\'\n\",\"'\"]"},
        {"a: \"\\'\"\nb: \"\n\\'\\q\"\n",
         "3: found unknown escape character while parsing a quoted scalar (line 2)\n"},
        {"a: \"\\'", "1: found unexpected end of stream while scanning a quoted scalar (line 1)\n"},
    };

    check(cases, ARRAY_SIZE(cases));
}

static void aliases_are_copied_and_merges_apply_in_order(void **state UNUSED)
{
    static const struct yaml_case cases[] = {
        {"a: &x 1\nb: *x\n", "{a:1,b:1}"},
        {"a: &x {k: [1]}\nb: *x\nc: [*x]\n", "{a:{k:[1]},b:{k:[1]},c:[{k:[1]}]}"},
        {"- &x 1\n- &x 2\n- *x\n", "[1,2,2]"},
        {"&k a: 1\n*k : 2\n", "2: key \"a\" already set in map, on line 1\n"},
        {"b: &b {x: 1, y: 2}\nm:\n  <<: *b\n  y: 3\n", "{b:{x:1,y:2},m:{x:1,y:3}}"},
        {"b: &b {x: 1, y: 2}\nm:\n  y: 3\n  <<: *b\n", "{b:{x:1,y:2},m:{y:2,x:1}}"},
        {"m:\n  <<: [{x: 1}, {x: 2, y: 2}]\n", "{m:{x:1,y:2}}"},
        {"m:\n  '<<': {x: 1}\n", "{m:{<<:{x:1}}}"},
        {"m:\n  <<: {x: 1}\n  x: 2\n  x: 3\n", "4: key \"x\" already set in map, on line 3\n"},
        {"m:\n  <<: 5\n", "2: map merge requires a map or a list of maps as the value\n"},
        {"m:\n  <<: [5]\n", "2: map merge requires a map or a list of maps as the value\n"},
        {"a: *x\n", "1: unknown anchor \"x\"\n"},
        {"a: &x\n  - b: *x\n", "2: anchor \"x\" contains itself\n"},
        {"a: &x [&x 1, *x]\nb: *x\n", "{a:[1,1],b:1}"},
    };

    check(cases, ARRAY_SIZE(cases));
}

/* In files that only tocsin reads, merges follow the YAML specification. An explicit key overrides
 * a merged key regardless of the position of <<. */
static void merges_in_tocsin_files_follow_the_yaml_spec(void **state UNUSED)
{
    static const struct yaml_case cases[] = {
        {"m:\n  y: 3\n  <<: {x: 1, y: 2}\n", "{m:{y:3,x:1}}"},
        {"m:\n  <<: {x: 1, y: 2}\n  y: 3\n", "{m:{x:1,y:3}}"},
        {"m:\n  <<: [{x: 1}, {x: 2, y: 2}]\n", "{m:{x:1,y:2}}"},
        {"m:\n  x: 3\n  <<: [{x: 1}, {x: 2, y: 2}]\n", "{m:{x:3,y:2}}"},
    };
    struct buf b;

    buf_init(&b, 0);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        parse_with(yaml_parse_standard, &b, str_from(cases[i].text));
        assert_string_equal(b.p, cases[i].want);
    }
    buf_clear(&b);
}

static void windows_encodings_are_supported(void **state UNUSED)
{
    static const struct {
        struct str text;
        const char *want;
    } cases[] = {
        {STR_INIT("\xEF\xBB\xBF"
                  "a: \xC3\xBC\r\n"),
         "{a:\xC3\xBC}"},
        {STR_INIT("\xFF\xFE"
                  "a\0:\0 \0\xFC\0\n\0"),
         "{a:\xC3\xBC}"},
        {STR_INIT("\xFE\xFF\0a\0:\0 \xD8\x3D\xDE\x42"), "{a:\xF0\x9F\x99\x82}"},
        {STR_INIT("\xFF\xFE"
                  "a\0:\0 \0\x3D\xD8"),
         "{a:\xEF\xBF\xBD}"}, /* Unpaired surrogate. */
        {STR_INIT("\xFE\xFF\0a\0:\0 \xD8\x3D\0x\xDE\x42\0y"), "{a:\xEF\xBF\xBDx\xEF\xBF\xBDy}"},
        {STR_INIT("a\0:\0 \0b\0"), "1: the file is not valid UTF-8 (it appears to be UTF-16 "
                                   "without a byte order mark); save it as UTF-8\n"},
    };
    struct buf b;

    buf_init(&b, 0);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        parse_and_render(&b, cases[i].text);
        assert_string_equal(b.p, cases[i].want);
    }
    buf_clear(&b);
}

static void second_document_is_detected(void **state UNUSED)
{
    static const struct {
        const char *text;
        int line;
    } cases[] = {
        {"a: b\n---\nc: d\n", 2}, {"a: b\n...\n", 0}, {"a: b\n", 0}, {"--- a\n--- [\n", 2}};

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct arena *a = arena_new(0);
        struct yaml_node *node = NULL;
        struct error_list m;

        error_list_init(&m);
        assert_int_equal(yaml_parse(str_from(cases[i].text), a, &node, &m), 0);
        assert_int_equal(node->next_line, cases[i].line);
        arena_free(a);
    }
}

static void errors_include_line_numbers(void **state UNUSED)
{
    static const struct yaml_case cases[] = {
        {"a: b\nc: !!binary \"?\"\n", "2: !!binary value contains invalid base64 data\n"},
        {"a: !!binary /w==\n", "1: a !!binary value must decode to valid UTF-8\n"},
        {"a: 1\nb: 2\na: 3\nb: 4\n", "3: key \"a\" already set in map, on line 1\n"
                                     "4: key \"b\" already set in map, on line 2\n"},
        {"[a]: 1\nb: 2\nb: 3\n", "1: a key must be a scalar, not a list or a map\n"
                                 "3: key \"b\" already set in map, on line 2\n"},
        {"a: 1\n{b: 2}: 3\n", "2: a key must be a scalar, not a list or a map\n"},
        {"a:\n\tb: 1\n",
         "2: found character that cannot start any token while scanning for the next token (line "
         "2); this line contains a tab, but YAML must be indented with spaces\n"},
        {"a: 1\nb:\xC2\xA0{\nc: 1\n", "3: could not find expected ':' while scanning a simple key "
                                      "(line 2); line 2 contains a non-breaking space (U+00A0)\n"},
        {"a: [1,\nb: 2\n", "3: did not find expected ',' or ']' while parsing a flow sequence "
                           "(line 1)\n"},
        {"a: 'x\n\n\n", "4: found unexpected end of stream while scanning a quoted scalar "
                        "(line 1)\n"},
        {"a: 1\n b: 2\n",
         "2: mapping values are not allowed in this context; line 1 contains a key that already "
         "has a value, so the next key must not be indented further\n"},
        {"a:\n  b:1\n\n  c: 2\n", "4: mapping values are not allowed in this context; line 2 "
                                  "contains a colon that is not followed by a space\n"},
        {"a:\xC2\xA0\n  c: 2\n", "2: mapping values are not allowed in this context; line 1 "
                                 "contains a non-breaking space (U+00A0)\n"},
        {"a: 1\nb: \xFF\n", "2: the file is not valid UTF-8 (it appears to be Windows-1252 or "
                            "another legacy encoding); save it as UTF-8\n"},
        {"a: 1\n\nb: \x01\n", "3: control characters are not allowed\n"},
        /* A non-breaking space in line 1 is unrelated to these errors. */
        {"# \xC2\xA0\nb: \x01\n", "2: control characters are not allowed\n"},
        {"# \xC2\xA0\na: b: c\n", "2: mapping values are not allowed in this context; this line "
                                  "contains a value with \": \" in it, which must be quoted\n"},
        {"a: @x\n",
         "1: found character that cannot start any token while scanning for the next token (line "
         "1); this line contains a value that starts with @, ` or %, which must be quoted\n"},
        {"a: b: c\n", "1: mapping values are not allowed in this context; this line contains a "
                      "value with \": \" in it, which must be quoted\n"},
        {"a: 1\na: 2\n]\n",
         "2: key \"a\" already set in map, on line 1\n"
         "3: did not find expected key while parsing a block mapping (line 1)\n"},
    };

    check(cases, ARRAY_SIZE(cases));
}

static void nodes_record_their_line_numbers(void **state UNUSED)
{
    struct arena *a = arena_new(0);
    struct yaml_node *root = NULL;
    const struct yaml_node *b;
    struct error_list m;

    error_list_init(&m);
    assert_int_equal(yaml_parse(STR("# c\na: 1\nb:\n  - x\n\n  - y: z\n"), a, &root, &m), 0);
    b = yaml_find(root, "b");
    assert_int_equal(root->line, 2);
    assert_int_equal(root->key_lines[1], 3);
    assert_int_equal(b->items[0]->line, 4);
    assert_int_equal(b->items[1]->line, 6);
    assert_int_equal(b->items[1]->items[0]->line, 6);
    assert_null(yaml_find(root, "c"));
    assert_null(yaml_find(b, "y"));
    assert_null(yaml_find(NULL, "y"));
    root = NULL;
    assert_int_equal(yaml_parse(STR(""), a, &root, &m), 0);
    assert_non_null(root->text.p); /* Even an empty node has a NUL-terminated string. */
    error_list_clear(&m);
    arena_free(a);
}

static void only_unquoted_keywords_are_booleans(void **state UNUSED)
{
    static const struct {
        const char *text;
        bool is_bool, is_true;
    } cases[] = {
        {"true", true, true},         {"True", true, true},     {"TRUE", true, true},
        {"yes", true, true},          {"on", true, true},       {"y", true, true},
        {"false", true, false},       {"No", true, false},      {"OFF", true, false},
        {"n", true, false},           {"'true'", false, false}, {"tRUE", false, false},
        {"1", false, false},          {"~", false, false},      {"[true]", false, false},
        {"!!str true", false, false},
    };
    struct arena *a = arena_new(0);
    struct error_list m;

    error_list_init(&m);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct yaml_node *n = NULL;

        assert_int_equal(yaml_parse(str_from(cases[i].text), a, &n, &m), 0);
        assert_int_equal(yaml_is_bool(n), cases[i].is_bool);
        assert_int_equal(yaml_is_true(n), cases[i].is_true);
    }
    assert_false(yaml_is_bool(NULL));
    assert_false(yaml_is_true(NULL));
    arena_free(a);
}

/* Builds an oversized input from `count` copies of `piece` followed by `ending`, and checks that
 * parsing fails with an error that contains `want`. */
static void assert_rejected(const char *piece, size_t count, const char *ending, const char *want)
{
    struct buf text, got;

    buf_init(&text, 0);
    buf_init(&got, 0);
    for (size_t i = 0; i < count; i++)
        buf_add_str(&text, str_from(piece));
    buf_add_str(&text, str_from(ending));
    parse_and_render(&got, buf_str(&text));
    if (!str_contains(buf_str(&got), str_from(want)))
        fail_msg("%zu times \"%s\": %.200s", count, piece, got.p);
    buf_clear(&text);
    buf_clear(&got);
}

static void depth_size_and_value_count_are_limited(void **state UNUSED)
{
    struct buf b;
    char bomb[1000];
    size_t n = 0;

    assert_rejected("[", 4000000, "", "the document is nested too deeply (maximum 64 levels)");
    assert_rejected("[\n", 2000000, "", "the document is nested too deeply (maximum 64 levels)");
    assert_rejected("{a: ", 1000000, "", "the document is nested too deeply (maximum 64 levels)");
    assert_rejected("{? ", 1000000, "", "the document is nested too deeply (maximum 64 levels)");
    assert_rejected("- ", 2000000, "", "the document is nested too deeply (maximum 64 levels)");
    assert_rejected("? ", 2000000, "", "the document is nested too deeply (maximum 64 levels)");
    assert_rejected("%TAG ! x\n", 100000, "", "%TAG");
    assert_rejected("[", 65, "]", "the document is nested too deeply (maximum 64 levels)");
    assert_rejected("a", YAML_BYTES_MAX + 1, "", "bytes");
    assert_rejected("- \"\\'\"\n", 10000, "", "unknown escape character");
    assert_rejected("-\n", 1000001, "", "the document has too many values (maximum 1000000)");

    n += (size_t)snprintf(bomb, sizeof(bomb), "a0: &a0 x\n");
    for (int i = 1; i < 20; i++)
        n += (size_t)snprintf(bomb + n, sizeof(bomb) - n, "a%d: &a%d [*a%d, *a%d, *a%d]\n", i, i,
                              i - 1, i - 1, i - 1);
    assert_rejected(bomb, 1, "", "too many values after expanding aliases (maximum 1000000)");

    buf_init(&b, 0);
    buf_add_str(&b, STR("- &a0 [x]\n"));
    for (int i = 1; i < 70; i++)
        buf_add_fmt(&b, "- &a%d [*a%d]\n", i, i - 1);
    assert_rejected(
        b.p, 1, "",
        "the document is nested too deeply after expanding aliases (maximum 64 levels)");

    buf_reset(&b); /* Merged values count toward the limit even if another key overrides them. */
    buf_add_str(&b, STR("- &a0 {k: x}\n"));
    for (int i = 1; i < 20; i++)
        buf_add_fmt(&b, "- &a%d {<<: [*a%d, *a%d, *a%d], k: }\n", i, i - 1, i - 1, i - 1);
    assert_rejected(b.p, 1, "", "too many values after expanding aliases (maximum 1000000)");
    buf_reset(&b);
    buf_add_str(&b, STR("- &a0 {k: x}\n"));
    for (int i = 1; i < 70; i++)
        buf_add_fmt(&b, "- &a%d {<<: {k: *a%d}, k: }\n", i, i - 1);
    assert_rejected(
        b.p, 1, "",
        "the document is nested too deeply after expanding aliases (maximum 64 levels)");
    buf_clear(&b);
}

static void large_but_shallow_files_are_read(void **state UNUSED)
{
    struct buf text, got;

    buf_init(&text, 0);
    buf_init(&got, 0);
    for (int i = 0; i < 64; i++)
        buf_add_char(&text, '[');
    for (int i = 0; i < 64; i++)
        buf_add_char(&text, ']');
    parse_and_render(&got, buf_str(&text));
    assert_true(str_eq(buf_str(&text), buf_str(&got)));
    buf_reset(&text);
    for (int i = 0; i < 50000; i++)
        buf_add_fmt(&text, "key%d: [[a, '[[[['], {b: \"{{{{\"}] # [[[[\n", i);
    parse_and_render(&got, buf_str(&text));
    assert_true(str_ends(buf_str(&got), STR("key49999:[[a,\"[[[[\"],{b:\"{{{{\"}]}")));
    buf_clear(&text);
    buf_clear(&got);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(documents_are_parsed_into_trees),
        cmocka_unit_test(single_quotes_can_be_escaped_as_in_go),
        cmocka_unit_test(aliases_are_copied_and_merges_apply_in_order),
        cmocka_unit_test(merges_in_tocsin_files_follow_the_yaml_spec),
        cmocka_unit_test(windows_encodings_are_supported),
        cmocka_unit_test(second_document_is_detected),
        cmocka_unit_test(errors_include_line_numbers),
        cmocka_unit_test(nodes_record_their_line_numbers),
        cmocka_unit_test(only_unquoted_keywords_are_booleans),
        cmocka_unit_test(depth_size_and_value_count_are_limited),
        cmocka_unit_test(large_but_shallow_files_are_read),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
