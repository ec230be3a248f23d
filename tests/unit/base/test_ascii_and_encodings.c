/* Tests ASCII character classes, base64, base62 and URL escaping. */
#include "common/base/ascii_and_encodings.h"

#include "common/base/rand.h"
#include "tests/lib/test.h"

#include <ctype.h>
#include <limits.h>

static void non_ascii_bytes_belong_to_no_class(void **state UNUSED)
{
    for (int c = CHAR_MIN; c <= CHAR_MAX; c++) {
        char ch = (char)c;
        bool ascii = c >= 0 && c < 0x80;

        assert_int_equal(ascii_is_digit(ch), ascii && isdigit(c) != 0);
        assert_int_equal(ascii_is_letter(ch), ascii && isalpha(c) != 0);
        assert_int_equal(ascii_is_alnum(ch), ascii && isalnum(c) != 0);
        assert_int_equal(hex_digit(ch) >= 0, ascii && isxdigit(c) != 0);
        assert_int_equal(ascii_lower(ch), ascii ? tolower(c) : c);
    }
}

static void base64_decoding_matches_go(void **state UNUSED)
{
    static const struct {
        const char *text;
        bool for_url;
        const char *want; /* NULL if decoding must fail at `error_offset`. */
        size_t error_offset;
    } cases[] = {
        {"", false, "", 0},
        {"YQ==", false, "a", 0},
        {"YWI=", false, "ab", 0},
        {"YWJj\r\nZA==\n", false, "abcd", 0},
        {"Y\nQ=\n=", false, "a", 0},
        {"+/+/", false, "\xfb\xff\xbf", 0},
        {"-_-_", true, "\xfb\xff\xbf", 0},
        {"Pz8/", true, NULL, 3},
        {"Pz8_", false, NULL, 3},
        {"YQ", false, NULL, 2},
        {"YQ=", false, NULL, 3},
        {"YQ===", false, NULL, 4},
        {"Y===", false, NULL, 1},
        {"YQ==YQ==", false, NULL, 4},
        {"YQ=a", false, NULL, 3},
        {"Y Q=", false, NULL, 1},
        {"YR==", false, "a", 0},
        {" YQ==", false, NULL, 0},
        {"YWJj====", false, NULL, 4},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        size_t error_offset = 99;
        struct buf b;

        buf_init(&b, 0);
        assert_int_equal(base64_read(&b, str_from(cases[i].text), cases[i].for_url, &error_offset),
                         cases[i].want != NULL);
        if (cases[i].want != NULL)
            assert_string_equal(b.p, cases[i].want);
        else
            assert_int_equal(error_offset, cases[i].error_offset);
        buf_clear(&b);
    }
}

static void base64_round_trips(void **state UNUSED)
{
    char bytes[256];
    struct buf text, b;

    for (size_t i = 0; i < sizeof(bytes); i++)
        bytes[i] = (char)(i * 37);
    for (size_t n = 0; n <= sizeof(bytes); n++) {
        struct str all = {.p = bytes, .n = n};

        buf_init(&text, 0);
        buf_init(&b, 0);
        base64_add(&text, all, n % 2 == 0);
        assert_int_equal(text.n, (n + 2) / 3 * 4);
        assert_true(base64_read(&b, buf_str(&text), n % 2 == 0, NULL));
        assert_true(str_eq(buf_str(&b), all));
        buf_clear(&text);
        buf_clear(&b);
    }
}

static void url_escape_preserves_the_listed_characters(void **state UNUSED)
{
    static const struct {
        const char *text, *also, *want;
    } cases[] = {
        {"aZ09-_.~", "", "aZ09-_.~"},    {"a b+c/d", "", "a%20b%2Bc%2Fd"},
        {"a b+c/d", " ", "a+b%2Bc%2Fd"}, {"a b+c/d", "/+", "a%20b+c/d"},
        {"\xc3\xa4%", "", "%C3%A4%25"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        bool form = strchr(cases[i].also, ' ') != NULL;
        struct buf b, back;

        buf_init(&b, 0);
        buf_init(&back, 0);
        url_escape(&b, str_from(cases[i].text), cases[i].also);
        assert_string_equal(b.p, cases[i].want);
        assert_true(url_unescape(&back, buf_str(&b), form, NULL));
        assert_string_equal(back.p, cases[i].text);
        buf_clear(&b);
        buf_clear(&back);
    }
}

static void percent_escape_requires_two_hex_digits(void **state UNUSED)
{
    static const char *const cases[] = {"ab%", "ab%4", "ab%4g", "ab%g4"};

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        size_t error_offset = 99;
        struct buf b;

        buf_init(&b, 0);
        assert_false(url_unescape(&b, str_from(cases[i]), false, &error_offset));
        assert_int_equal(error_offset, 2);
        buf_clear(&b);
    }
}

static void base62_round_trips(void **state)
{
    (void)state;
    struct arena *a = arena_new(0);
    struct rand r;

    rand_seed(&r, 62);
    for (size_t n = 0; n < 140; n++) {
        struct buf b CLEARED = BUF_EMPTY;
        struct str read = STR_EMPTY;
        char *bytes = arena_alloc(a, n + 1);

        for (size_t i = 0; i < n; i++)
            bytes[i] = (char)(i < n / 8 ? 0 : rand_below(&r, 256));
        base62_add(&b, (struct str){bytes, n});
        assert_true(b.n <= n * 1376 / 1024 + 2);
        for (size_t i = 0; i < b.n; i++)
            assert_true(ascii_is_alnum(b.p[i]));
        assert_int_equal(base62_read(buf_str(&b), a, &read, NULL), 0);
        assert_int_equal(read.n, n);
        assert_memory_equal(read.p, bytes, n);
    }
    arena_free(a);
}

static void invalid_base62_is_rejected(void **state)
{
    (void)state;
    static const char *const cases[] = {"", "0", "2", "a_b", "a-", "\xc3\xa4", "zz"};
    struct arena *a = arena_new(0);
    struct str read;

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_int_equal(base62_read(str_from(cases[i]), a, &read, NULL), -EINVAL);
    arena_free(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(non_ascii_bytes_belong_to_no_class),
        cmocka_unit_test(base64_decoding_matches_go),
        cmocka_unit_test(base64_round_trips),
        cmocka_unit_test(base62_round_trips),
        cmocka_unit_test(invalid_base62_is_rejected),
        cmocka_unit_test(url_escape_preserves_the_listed_characters),
        cmocka_unit_test(percent_escape_requires_two_hex_digits),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
