/* Tests the encoding of an email: encoded words in headers, quoted-printable bodies and MIME
 * parts. */
#include "common/core/integrations/services/email_message.h"

#include "tests/lib/test.h"

#define A10 "aaaaaaaaaa"
#define A60 A10 A10 A10 A10 A10 A10
#define E_ACUTE "\xc3\xa9"

static void non_ascii_headers_are_encoded(void **state)
{
    static const struct {
        const char *value, *want;
    } cases[] = {
        {"", "X: \r\n"},
        {"plain, with \"all\" of it ~!", "X: plain, with \"all\" of it ~!\r\n"},
        {"a\ttab", "X: a\ttab\r\n"},
        {"=?utf-8?q?already?=", "X: =?utf-8?q?already?=\r\n"},
        {"caf" E_ACUTE, "X: =?utf-8?q?caf=C3=A9?=\r\n"},
        {"a_b=c?d " E_ACUTE, "X: =?utf-8?q?a=5Fb=3Dc=3Fd_=C3=A9?=\r\n"},
        {"\t" E_ACUTE, "X: =?utf-8?q?=09=C3=A9?=\r\n"},
        {"a\r\nBcc: b@x", "X: =?utf-8?q?a=0D=0ABcc:_b@x?=\r\n"},
        {"\x7f\xff", "X: =?utf-8?q?=7F=FF?=\r\n"},
        /* An encoded word holds 63 characters of text, and a rune is never split across two
         * words. */
        {A60 "\n", "X: =?utf-8?q?" A60 "=0A?=\r\n"},
        {A60 "a\n", "X: =?utf-8?q?" A60 "a?= =?utf-8?q?=0A?=\r\n"},
        {A60 E_ACUTE, "X: =?utf-8?q?" A60 "?= =?utf-8?q?=C3=A9?=\r\n"},
        {"\xf0\x9f\x94\xa5" A60, "X: =?utf-8?q?=F0=9F=94=A5" A10 A10 A10 A10 A10 "a?= =?utf-8?q?"
                                 "aaaaaaaaa?=\r\n"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct buf b;

        buf_init(&b, 0);
        email_add_header(&b, STR("X"), str_from(cases[i].value));
        assert_string_equal(b.p, cases[i].want);
        buf_clear(&b);
    }
}

static void only_display_names_are_encoded(void **state)
{
    static const struct {
        const char *value, *want;
    } cases[] = {
        {"\"On Call\" <a@x>, b@y (B)", "\"On Call\" <a@x>, b@y (B)"},
        {"\"" E_ACUTE "tage 1\" <a@x>", "=?utf-8?q?=C3=A9tage_1?= <a@x>"},
        {E_ACUTE " (x) B. <a@x>", "=?utf-8?q?=C3=A9_B=2E?= <a@x>"},
        {"a@x (" E_ACUTE ")", "=?utf-8?q?=C3=A9?= <a@x>"},
        {"\"" E_ACUTE ", \\\"b\\\" <c@z>\" <a@x>",
         "=?utf-8?q?=C3=A9=2C_=22b=22_=3Cc=40z=3E?= <a@x>"},
        {"c@z, \"D, d\" <d@z>, =?utf-8?q?=C3=A9?= <e@z>, team: " E_ACUTE " <a@x>;",
         "c@z, \"D, d\" <d@z>, =?utf-8?q?=C3=A9?= <e@z>, =?utf-8?q?=C3=A9?= <a@x>"},
        {"a@caf" E_ACUTE ".example", "a@caf" E_ACUTE ".example"}, /* Left unencoded for SMTPUTF8. */
        {"caf" E_ACUTE, "=?utf-8?q?caf=C3=A9?="},
        {"a@x (\r\nBcc: b@y)", "=?utf-8?q?=0D=0ABcc=3A_b=40y?= <a@x>"},
        {"a@x\r\nBcc: b@y", "=?utf-8?q?a@x=0D=0ABcc:_b@y?="},
    };
    struct arena *a = arena_new(0);

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct buf b;

        buf_init(&b, 0);
        email_add_address_header(&b, STR("To"), str_from(cases[i].value), a);
        assert_string_equal(b.p, arena_fmt(a, "To: %s\r\n", cases[i].want).p);
        buf_clear(&b);
    }
    arena_free(a);
}

static size_t longest_line(const char *text)
{
    size_t longest = 0;

    for (const char *e; (e = strstr(text, "\r\n")) != NULL; text = e + 2) {
        longest = (size_t)(e - text) > longest ? (size_t)(e - text) : longest;
        assert_true(e[2] == ' ' || e[2] == '\t' || e[2] == '\0');
    }
    return longest;
}

static void fill(struct buf *b, const char *word, size_t n)
{
    for (size_t i = 0; i < n; i++)
        buf_add_str(b, str_from(word));
}

/* A long plain value is folded at whitespace and otherwise unchanged. A value that cannot be folded
 * is encoded instead. */
static void lines_beyond_the_limit_are_folded(void **state)
{
    static const struct {
        const char *word;
        size_t n, longest;
    } cases[] = {
        {"x", 995, 998},     {"x", 996, 78},       {"x", 70000, 78},    {"word ", 199, 998},
        {"word ", 200, 997}, {"a@x,  ", 900, 997}, {E_ACUTE, 5000, 75}, {" ", 2000, 78},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct buf value, b;

        buf_init(&value, 0);
        buf_init(&b, 0);
        fill(&value, cases[i].word, cases[i].n);
        email_add_header(&b, STR("X"), buf_str(&value));
        if (longest_line(b.p) != cases[i].longest)
            fail_msg("%s * %zu: %zu", cases[i].word, cases[i].n, longest_line(b.p));
        buf_clear(&value);
        buf_clear(&b);
    }
}

static void header_names_are_validated(void **state)
{
    (void)state;
    assert_true(email_header_name(STR("X-Team_1")));
    assert_false(email_header_name(STR("")));
    assert_false(email_header_name(STR("X:")));
    assert_false(email_header_name(STR("X Y")));
    assert_false(email_header_name(STR("X\r\nBcc")));
    assert_false(email_header_name(STR("X\xc3\xa9")));
}

static void bodies_are_quoted_printable(void **state)
{
    static const struct {
        const char *body, *want;
    } cases[] = {
        {"", ""},
        {"1=1", "1=3D1"},
        {"caf" E_ACUTE, "caf=C3=A9"},
        {"a\nb\r\nc\rd\n\n", "a\r\nb\r\nc\r\nd\r\n\r\n"},
        {"\r\r\n\n", "\r\n\r\n\r\n"},
        {"a \nb\t\r\nc d ", "a=20\r\nb=09\r\nc d=20"},
        {" ", "=20"},
        {".\n..", ".\r\n.."},
        {"From here", "From here"},
        {A60 A10 "aaaaa", A60 A10 "aaaaa"},            /* 75 characters fit on a line. */
        {A60 A10 "aaaaaa", A60 A10 "aaaaa=\r\na"},     /* 76 characters need a soft line break. */
        {A60 A10 "aa=", A60 A10 "aa=3D"},              /* The escape ends in column 75. */
        {A60 A10 "aaa=", A60 A10 "aaa=\r\n=3D"},       /* An escape is never split. */
        {A60 A10 "aaaaa\n", A60 A10 "aaaaa\r\n"},      /* No soft break before a line end. */
        {A60 A10 "aaa \n", A60 A10 "aaa=\r\n=20\r\n"}, /* Trailing whitespace is encoded. */
        {A60 A10 "aaaa b", A60 A10 "aaaa =\r\nb"},     /* A space may precede a soft break. */
        {"\x01\x7f\xff", "=01=7F=FF"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct buf b;

        buf_init(&b, 0);
        email_add_quoted_printable(&b, str_from(cases[i].body));
        assert_string_equal(b.p, cases[i].want);
        buf_clear(&b);
    }
}

static void assert_parts(const char *text, const char *html, const char *want)
{
    struct str t = str_from(text), h = str_from(html);
    struct buf b;

    buf_init(&b, 0);
    email_add_parts(&b, "B", text != NULL ? &t : NULL, html != NULL ? &h : NULL);
    assert_string_equal(b.p, want);
    buf_clear(&b);
}

static void text_and_html_become_mime_parts(void **state)
{
#define TEXT_HEAD \
    "--B\r\nContent-Transfer-Encoding: quoted-printable\r\n" \
    "Content-Type: text/plain; charset=UTF-8\r\n\r\n"
#define HTML_HEAD \
    "--B\r\nContent-Transfer-Encoding: quoted-printable\r\n" \
    "Content-Type: text/html; charset=UTF-8\r\n\r\n"
    (void)state;
    assert_parts("t\n", "<p>", TEXT_HEAD "t\r\n\r\n" HTML_HEAD "<p>\r\n--B--\r\n");
    assert_parts("t", NULL, TEXT_HEAD "t\r\n--B--\r\n");
    assert_parts(NULL, "<p>", HTML_HEAD "<p>\r\n--B--\r\n");
    assert_parts("", NULL, TEXT_HEAD "\r\n--B--\r\n");
    assert_parts(NULL, NULL, "\r\n--B--\r\n");
}

static void boundaries_have_sixty_hex_digits(void **state)
{
    char a[EMAIL_BOUNDARY_BYTES + 1], b[EMAIL_BOUNDARY_BYTES + 1];
    struct rand r;

    (void)state;
    rand_seed(&r, 1);
    email_boundary(&r, a);
    email_boundary(&r, b);
    assert_int_equal(strspn(a, "0123456789abcdef"), 60);
    assert_int_equal(strlen(a), 60);
    assert_string_not_equal(a, b);
    email_boundary(NULL, a);
    assert_int_equal(strspn(a, "0"), 60);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(non_ascii_headers_are_encoded),
        cmocka_unit_test(only_display_names_are_encoded),
        cmocka_unit_test(lines_beyond_the_limit_are_folded),
        cmocka_unit_test(header_names_are_validated),
        cmocka_unit_test(bodies_are_quoted_printable),
        cmocka_unit_test(text_and_html_become_mime_parts),
        cmocka_unit_test(boundaries_have_sixty_hex_digits),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
