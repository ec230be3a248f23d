/* Tests the streaming JSON reader. */
#include "tests/lib/test.h"

#include "common/base/json/json_reader.h"

static void document_is_read_in_place(void **state UNUSED)
{
    struct str text =
        STR(" {\"a\" : [1, \"x\", \"\\u00e4\"], \"b\":{\"skipped\":[{}, null]}, \"c\":true}x");
    struct arena *a = arena_new(0);
    struct json_reader r;
    struct str key, s;
    bool whole;

    json_reader_init(&r, text, false);
    assert_int_equal(json_reader_kind(&r), JSON_OBJECT);
    json_reader_open(&r);
    assert_true(json_reader_key(&r, &key));
    assert_str_eq(key, "a");
    assert_int_equal(json_reader_kind(&r), JSON_ARRAY);
    json_reader_open(&r);
    assert_true(json_reader_more(&r));
    assert_int_equal(json_reader_kind(&r), JSON_NUMBER);
    assert_str_eq(json_reader_number(&r, &whole), "1");
    assert_true(whole);
    assert_true(json_reader_more(&r));
    assert_int_equal(json_reader_kind(&r), JSON_STRING);
    s = json_reader_str(&r, a);
    assert_str_eq(s, "x");
    assert_true(s.p > text.p && s.p < text.p + text.n);
    assert_true(json_reader_more(&r));
    assert_int_equal(json_reader_kind(&r), JSON_STRING);
    s = json_reader_str(&r, a);
    assert_false(json_reader_more(&r));
    assert_true(json_reader_key(&r, &key));
    json_reader_skip(&r);
    assert_true(json_reader_key(&r, &key));
    assert_str_eq(key, "c");
    assert_int_equal(json_reader_kind(&r), JSON_BOOL);
    assert_true(json_reader_bool(&r));
    assert_false(json_reader_key(&r, &key));
    assert_null(r.fault);
    assert_true(json_reader_has_more(&r));
    /* The unescaped string is a copy, so it is still valid after other strings were read. */
    assert_str_eq(s, "\xC3\xA4");
    json_reader_clear(&r);
    arena_free(a);
}

/* Skipping a value must validate it as strictly as reading it. */
static void skipped_values_are_validated(void **state UNUSED)
{
    static const char *const bad[] = {
        "[1",
        "[1,]",
        "[1 2]",
        "{\"a\"}",
        "{\"a\":1,}",
        "{1:2}",
        "nul",
        "tru",
        "01",
        "\"\\x\"",
        "\"\n\"",
        "\"\\ud800\"",
        "[[[[[[[[[[[[[[[[[",
        "{\"\\u0000\":1}",
        "",
    };

    for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
        struct json_reader r;

        json_reader_init(&r, str_from(bad[i]), false);
        json_reader_skip(&r);
        if (r.fault == NULL)
            fail_msg("%s was taken", bad[i]);
        assert_int_equal(json_reader_kind(&r), JSON_END);
        json_reader_clear(&r);
    }
}

/* The scanner must find a quote or a control character at any position in a long string. */
static void special_bytes_are_found_at_every_string_position(void **state UNUSED)
{
    char text[72];

    for (size_t at = 1; at < 64; at++) {
        struct json_reader r;

        memset(text, 'x', sizeof(text));
        text[0] = '"';
        text[at] = '"';
        json_reader_init(&r, (struct str){.p = text, .n = sizeof(text)}, false);
        assert_int_equal(json_reader_str(&r, NULL).n, at - 1);
        json_reader_clear(&r);

        text[at] = '\x1f';
        text[70] = '"';
        json_reader_init(&r, (struct str){.p = text, .n = sizeof(text)}, false);
        (void)json_reader_str(&r, NULL);
        assert_non_null(r.fault);
        assert_ptr_equal(r.at, text + at);
        json_reader_clear(&r);

        text[at] = '\xC3'; /* Bytes above 0x7f must not be mistaken for control characters. */
        text[at + 1] = '\xA4';
        json_reader_init(&r, (struct str){.p = text, .n = sizeof(text)}, false);
        assert_int_equal(json_reader_str(&r, NULL).n, 69);
        json_reader_clear(&r);
    }
}

/* Reads an object and appends each key and each string value to `ret` on a separate line, followed
 * by the parse error, if any. `most` is the maximum number of pairs per call of the fast path. */
static void read_object(struct str text, size_t most, struct buf *ret)
{
    struct json_reader r;
    struct str key, pairs[4];

    json_reader_init(&r, text, false);
    assert_int_equal(json_reader_kind(&r), JSON_OBJECT);
    json_reader_open(&r);
    for (;;) {
        size_t n = json_reader_plain_pairs(&r, pairs, most);

        for (size_t i = 0; i < 2 * n; i++)
            buf_add_fmt(ret, STR_FMT "\n", STR_ARG(pairs[i]));
        if (!json_reader_key(&r, &key))
            break;
        buf_add_fmt(ret, STR_FMT "\n", STR_ARG(key));
        if (json_reader_kind(&r) != JSON_STRING) {
            json_reader_skip(&r);
            continue;
        }
        key = json_reader_str(&r, NULL);
        buf_add_fmt(ret, STR_FMT "\n", STR_ARG(key));
    }
    buf_add_str(ret, str_from(r.fault));
    json_reader_clear(&r);
}

/* Replaces each byte of an object with each JSON delimiter, or truncates the object there. The fast
 * path, json_reader_plain_pairs, must give the same result as reading members one by one. */
static void plain_pairs_fast_path_matches_the_slow_path(void **state UNUSED)
{
    static const char whole[] =
        "{\"a\":\"b\",\"\":\"\",\"longer than sixteen bytes\":\"c\",\"d\":1}";
    static const char others[] = "\"\\,:} x\n";

    for (size_t i = 1; i < sizeof(whole) - 1; i++) {
        for (size_t k = 0; k < sizeof(others); k++) {
            struct buf slow CLEARED = BUF_EMPTY, fast CLEARED = BUF_EMPTY;
            char changed[sizeof(whole)];

            memcpy(changed, whole, sizeof(whole));
            changed[i] = others[k];
            read_object(str_from(changed), 0, &slow);
            read_object(str_from(changed), 2, &fast);
            assert_string_equal(fast.p, slow.p);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(document_is_read_in_place),
        cmocka_unit_test(skipped_values_are_validated),
        cmocka_unit_test(special_bytes_are_found_at_every_string_position),
        cmocka_unit_test(plain_pairs_fast_path_matches_the_slow_path),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
