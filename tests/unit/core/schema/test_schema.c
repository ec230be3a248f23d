/* Tests loading YAML into a struct through a table of fields: defaults, value types and error
 * messages. */
#include "tests/lib/config_text.h"
#include "tests/lib/test.h"

#include "common/core/schema/scalar.h"
#include "common/core/schema/schema.h"

struct thing {
    struct str name, secret, url, secret_url;
    bool on, off;
    int64_t count, wait_ms, go_ms;
    uint64_t bytes;
    struct str_list list, listed;
};

#define KEYS_OF struct thing
static const struct config_field fields[] = {
    KEY(name, STR, "", .required = true),
    KEY(secret, SECRET, ""),
    KEY(url, URL, ""),
    KEY(secret_url, SECRET_URL, ""),
    KEY(on, BOOL, "", .fallback = "true"),
    KEY(off, BOOL, ""),
    KEY(count, INT, "", .fallback = "7", .min = -1, .max = 100),
    KEY_AT(wait, wait_ms, DURATION, "", .fallback = "5m", .min = 1000, .max = 3600000),
    KEY_AT(go, go_ms, GO_DURATION, ""),
    KEY(bytes, SIZE, "", .fallback = "1GiB"),
    KEY(list, STR_LIST, ""),
    KEY(listed, STR_LIST, "", .fallback = "a,b"),
    KEY_WHOLE(other, IGNORED, ""),
    KEY_WHOLE(future, UNSUPPORTED, ""),
};
static const struct config_section section = {"thing", KEYS(fields)};

static struct arena *arena;

static const char *load(const char *yaml, struct thing *ret)
{
    struct error_list m;
    struct config_loader l = {.arena = arena, .errors = &m};
    struct yaml_node *node;

    error_list_init(&m);
    *ret = (struct thing){0};
    assert_int_equal(yaml_parse(str_from(yaml), arena, &node, &m), 0);
    config_load(&l, node, &section, ret);

    const char *text = config_errors_text(arena, &m);

    error_list_clear(&m);
    return text;
}

static void missing_keys_get_their_defaults(void **state)
{
    (void)state;
    struct thing t;

    assert_string_equal(load("name: x", &t), "");
    assert_str_eq(t.name, "x");
    assert_true(t.on);
    assert_int_equal(t.count, 7);
    assert_int_equal(t.wait_ms, 300000);
    assert_int_equal(t.bytes, MIB(1024));
    assert_int_equal(t.list.n, 0);
    assert_int_equal(t.listed.n, 2);
    assert_str_eq(t.listed.v[1], "b");
}

static void values_are_parsed_by_field_type(void **state)
{
    (void)state;
    struct thing t;

    assert_string_equal(load("name: 010\nsecret: yes\nurl: https://h:1/p?q=%20#f\n"
                             "secret_url: <secret>\non: off\noff: 'on'\n",
                             &t),
                        "6: off must be true or false, not \"on\"\n");
    assert_str_eq(t.name, "010");
    assert_str_eq(t.secret, "yes");
    assert_str_eq(t.url, "https://h:1/p?q=%20#f");
    assert_str_eq(t.secret_url, "<secret>");
    assert_false(t.on);

    assert_string_equal(load("name: x\ncount: 0x1_0\nwait: 1h\ngo: 1.5s\nbytes: 3KiB\n"
                             "list: [a, 1, null]\nother: {any: thing}\nfuture: []\n",
                             &t),
                        "");
    assert_int_equal(t.count, 16);
    assert_int_equal(t.wait_ms, 3600000);
    assert_int_equal(t.go_ms, 1500);
    assert_int_equal(t.bytes, 3072);
    assert_int_equal(t.list.n, 3);
    assert_int_equal(t.list.v[2].n, 0);

    assert_string_equal(load("name: x\ngo: 2000000000\ncount: -1\n", &t), "");
    assert_int_equal(t.go_ms, 2000);
    assert_int_equal(t.count, -1);

    /* A duration below one millisecond is rounded up to 1 ms, 08 is not parsed as octal, and a
     * float is truncated to an integer. */
    assert_string_equal(load("name: x\ngo: 2us\ncount: 08\n", &t), "");
    assert_int_equal(t.go_ms, 1);
    assert_int_equal(t.count, 8);
    assert_string_equal(load("name: x\ngo: -1s\ncount: 1.9\n", &t), "");
    assert_int_equal(t.go_ms, -1000);
    assert_int_equal(t.count, 1);
    /* A small number without a unit is parsed as seconds, because five nanoseconds cannot be
     * intended. */
    assert_string_equal(load("name: x\ngo: 5\n", &t), "");
    assert_int_equal(t.go_ms, 5000);
    assert_string_equal(load("name: x\ngo: 1000000\n", &t), "");
    assert_int_equal(t.go_ms, 1);
}

static void null_is_the_zero_value(void **state)
{
    (void)state;
    struct thing t;

    assert_string_equal(load("name: x\non:\ncount: ~\nlisted: null\n", &t), "");
    assert_false(t.on);
    assert_int_equal(t.count, 0);
    assert_int_equal(t.listed.n, 0);
    assert_string_equal(load("name: x\nwait:\n", &t), "");
    assert_int_equal(t.wait_ms, 300000); /* The default applies, because 0 is out of range. */
}

static void errors_include_the_line_number(void **state)
{
    (void)state;
    struct thing t;
    static const struct {
        const char *yaml, *want;
    } cases[] = {
        {"name:\n", "1: missing name in thing\n"},
        {"on: true\n", "1: missing name in thing\n"},
        {"name: [x]\n", "1: name must be a single value, not a list\n"},
        {"[1]", "1: thing must be a map, not a list\n"},
        {"name: x\nlist: y", "2: list must be a list, not a single value\n"},
        {"name: x\nlist: [[y]]", "2: list must be a single value, not a list\n"},
        {"name: x\ncount: 1.5x", "2: count: must be a whole number, not \"1.5x\"\n"},
        {"name: x\ncount: '5'", "2: count: must be a whole number, not \"5\"\n"},
        {"name: x\ncount: 9999999999999999999",
         "2: count: must be a whole number, not \"9999999999999999999\"\n"},
        {"name: x\ncount: 101", "2: count must be in the range -1 to 100\n"},
        {"name: x\nwait: 5",
         "2: wait: not a valid duration string: \"5\"; add a unit such as s, m or h\n"},
        {"name: x\nwait: 0", "2: wait must be in the range 1s to 1h\n"},
        {"name: x\nwait: 2h", "2: wait must be in the range 1s to 1h\n"},
        {"name: x\ngo: 1d", "2: go: time: unknown unit \"d\" in duration \"1d\"\n"},
        {"name: x\nurl: ''", "2: url: unsupported scheme \"\" for URL\n"},
        {"name: x\non: 1\noff: {}",
         "2: on must be true or false, not \"1\"\n3: off must be a single value, not a map\n"},
        {"name: x\nurl: ftp://h\nsecret_url: https://",
         "2: url: unsupported scheme \"ftp\" for URL\n3: secret_url: missing host for URL\n"},
        {"name: x\nfuture: 1", "2: future is not supported yet\n"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_string_equal(load(cases[i].yaml, &t), cases[i].want);
}

static void unknown_key_error_suggests_a_valid_key(void **state)
{
    (void)state;
    struct thing t;

    assert_string_equal(load("name: x\n\nNAME: y\n", &t),
                        "3: field NAME not found in thing; did you mean name?\n");
}

static void urls_are_validated(void **state)
{
    (void)state;
    static const struct {
        const char *url, *want;
    } cases[] = {
        {"http://h", NULL},
        {"HTTPS://u:p@h:80/x", NULL},
        {"http://[::1]:9/", NULL},
        {"http://[::1]", NULL},
        {"http://h/%20?q=100%&r=%zz#%20?", NULL},
        {"http://h:", NULL},
        {"", "unsupported scheme \"\" for URL"},
        {"h:80", "unsupported scheme \"h\" for URL"},
        {"//h", "unsupported scheme \"\" for URL"},
        {"http:h", "missing host for URL"},
        {"http://:80", "missing host for URL"},
        {"http://?q", "missing host for URL"},
        {"http://h:8x", "parse URL: invalid port after host"},
        {"http://h\n", "parse URL: invalid control character in URL"},
        {"http://h/%2", "parse URL: invalid URL escape"},
        {"http://h/%zz?q", "parse URL: invalid URL escape"},
        {"http://h/?q#100%", "parse URL: invalid URL escape"},
        {"http://h/#?100%", "parse URL: invalid URL escape"},
        {"http://a b/", "parse URL: invalid character in host name"},
        {"http://[::1", "parse URL: missing ']' in host"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct err err = {0};
        int rc = config_check_url(str_from(cases[i].url), &err);

        if (cases[i].want == NULL)
            assert_int_equal(rc, 0);
        else
            assert_string_equal(err.text, cases[i].want);
    }
}

static int setup(void **state)
{
    (void)state;
    arena = arena_new(0);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    arena_free(arena);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(missing_keys_get_their_defaults),
        cmocka_unit_test(values_are_parsed_by_field_type),
        cmocka_unit_test(null_is_the_zero_value),
        cmocka_unit_test(errors_include_the_line_number),
        cmocka_unit_test(unknown_key_error_suggests_a_valid_key),
        cmocka_unit_test(urls_are_validated),
    };

    return cmocka_run_group_tests(tests, setup, teardown);
}
