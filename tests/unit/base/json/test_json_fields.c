/* Tests reading and writing structs with JSON field tables. */
#include "common/base/json/json_fields.h"

#include "tests/lib/test.h"

#include <errno.h>
#include <stdlib.h>

struct record {
    uint64_t u, hash;
    int64_t i;
    unsigned small;
    int step;
    bool on, off;
    struct str borrowed;
    char *text, *note;
    char id[5];
};

static const struct json_field fields[] = {
    JSON_FIELD(struct record, "u", u),
    JSON_FIELD_HEX(struct record, "hash", hash),
    JSON_FIELD(struct record, "i", i),
    JSON_FIELD(struct record, "small", small),
    JSON_FIELD(struct record, "step", step),
    JSON_FIELD(struct record, "on", on),
    JSON_FIELD(struct record, "off", off, .optional = true),
    JSON_FIELD(struct record, "lent", borrowed),
    JSON_FIELD(struct record, "text", text),
    JSON_FIELD(struct record, "said", note, .optional = true, .max = 3),
    JSON_FIELD(struct record, "id", id),
};

static struct json_object *parsed(const char *text)
{
    struct json_object *o = NULL;

    assert_int_equal(json_parse(str_from(text), (struct json_opt){0}, &o, NULL), 0);
    return o;
}

/* Reads the fields both from a json_view and from a json-c object, and checks that the results
 * agree. Stores the json_view result in *ret, which may point into the arena. */
static int read_record(const char *text, struct arena *a, struct record *ret, struct err *err)
{
    struct json_object *o = parsed(text);
    struct record other = {.borrowed = STR_EMPTY};
    struct buf written[2] = {BUF_EMPTY, BUF_EMPTY};
    const struct json_view *v = NULL;
    struct err other_err = {0};
    int r;

    *ret = other;
    *err = other_err;
    assert_int_equal(json_view_parse(str_from(text), a, &v, NULL), 0);
    r = JSON_GET_FIELDS(v, fields, ret, err);
    assert_int_equal(JSON_GET_FIELDS(o, fields, &other, &other_err), r);
    assert_string_equal(err->text, other_err.text);
    for (size_t i = 0; i < 2; i++) {
        struct json_writer w = {.out = &written[i]};

        json_open_object(&w);
        JSON_PUT_FIELDS(&w, fields, i == 0 ? ret : &other);
    }
    assert_string_equal(written[0].p, written[1].p);
    buf_clear(&written[0]);
    buf_clear(&written[1]);
    free(other.text);
    free(other.note);
    json_object_put(o);
    return r;
}

static void fields_round_trip(void **state)
{
    static const struct {
        const char *text, *want; /* `want` is NULL if the output must equal the input. */
    } cases[] = {
        {"{\"u\":18446744073709551614,\"hash\":\"00000000000000ff\",\"i\":-5,\"small\":4294967294,"
         "\"step\":-1,\"on\":true,\"off\":true,\"lent\":\"a\\u003cb\",\"text\":\"t\",\"said\":"
         "\"x\","
         "\"id\":\"abcd\"}",
         NULL},
        {"{\"later\":[1],\"u\":null,\"said\":\"long\"}",
         "{\"u\":0,\"hash\":\"0000000000000000\",\"i\":0,\"small\":0,\"step\":0,\"on\":false,"
         "\"lent\":\"\",\"text\":\"\",\"said\":\"lon\",\"id\":\"\"}"},
    };

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct arena *a CLEARED_ARENA = arena_new(0);
        struct record t;
        struct json_writer w;
        struct err err;
        struct buf b;

        buf_init(&b, 0);
        json_writer_init(&w, &b);
        assert_int_equal(read_record(cases[n].text, a, &t, &err), 0);
        json_open_object(&w);
        JSON_PUT_FIELDS(&w, fields, &t);
        json_close_object(&w);
        assert_str_eq(buf_str(&b), cases[n].want != NULL ? cases[n].want : cases[n].text);
        buf_clear(&b);
        free(t.text);
        free(t.note);
    }
}

static void errors_name_the_invalid_field(void **state)
{
    static const struct {
        const char *text, *want;
        int r;
    } cases[] = {
        {"{\"u\":-1}", "\"u\" is out of range", -ERANGE},
        {"{\"u\":18446744073709551615}", "\"u\" is out of range", -ERANGE},
        {"{\"u\":1,\"u\":1.0}", "\"u\" must be an integer", -EINVAL},
        {"{\"i\":-9223372036854775808}", "\"i\" is out of range", -ERANGE},
        {"{\"i\":99999999999999999999}", "\"i\" is out of range", -ERANGE},
        {"{\"hash\":\"xyz\"}", "\"hash\" must be a hexadecimal number", -EINVAL},
        {"{\"small\":4294967295}", "\"small\" is out of range", -ERANGE},
        {"{\"small\":-1}", "\"small\" is out of range", -ERANGE},
        {"{\"step\":2147483648}", "\"step\" is out of range", -ERANGE},
        {"{\"on\":1}", "\"on\" must be true or false", -EINVAL},
        {"{\"text\":1}", "\"text\" must be a string", -EINVAL},
        {"{\"id\":\"abcde\"}", "\"id\" is too long", -ERANGE},
    };

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct arena *a CLEARED_ARENA = arena_new(0);
        struct record t;
        struct err err;

        assert_int_equal(read_record(cases[n].text, a, &t, &err), cases[n].r);
        assert_string_equal(err.text, cases[n].want);
        free(t.text);
    }
}

static void json_get_reads_members_into_variables(void **state)
{
    struct json_object *o = parsed("{\"epoch\":7,\"lane\":\"live\",\"rows\":[1,null],\"of\":{}}");
    struct json_object *rows = NULL, *of = NULL;
    struct str lane = STR_EMPTY;
    uint64_t epoch = 0, absent = 3;
    size_t n = 0, nulls = 0;
    struct err err;

    (void)state;
    assert_int_equal(JSON_GET(o, &err, INTO("epoch", &epoch), INTO("lane", &lane),
                              INTO("absent", &absent), INTO_ARRAY("rows", &rows),
                              INTO_OBJECT("of", &of)),
                     0);
    assert_int_equal(epoch, 7);
    assert_int_equal(absent, 3);
    assert_str_eq(lane, "live");
    assert_non_null(of);
    JSON_EACH (rows, it) {
        n++;
        nulls += it.o == NULL;
    }
    assert_int_equal(n, 2);
    assert_int_equal(nulls, 1);
    assert_int_equal(JSON_GET(o, &err, INTO_ARRAY("of", &rows)), -EINVAL);
    assert_string_equal(err.text, "\"of\" must be an array");
    json_object_put(o);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fields_round_trip),
        cmocka_unit_test(errors_name_the_invalid_field),
        cmocka_unit_test(json_get_reads_members_into_variables),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
