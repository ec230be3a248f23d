/* Tests that lists of email addresses are parsed in the same way as by Go's net/mail. */
#include "common/core/integrations/mail_address.h"

#include "tests/lib/test.h"

#include "common/base/buf.h"

static void assert_list(const char *text, size_t text_n, const char *want)
{
    struct arena *a = arena_new(0);
    const struct str *v = NULL;
    struct err err = {0};
    size_t n = 0;
    struct buf b;

    buf_init(&b, 0);
    if (address_list_parse(a, (struct str){text, text_n}, &v, &n, &err) < 0)
        buf_add_fmt(&b, "! %s", err.text);
    for (size_t i = 0; i < n; i++)
        buf_add_fmt(&b, "%s" STR_FMT, i > 0 ? " | " : "", STR_ARG(v[i]));
    if (strcmp(b.p, want) != 0)
        fail_msg("%s\n  gives %s\n  not   %s", text, b.p, want);
    buf_clear(&b);
    arena_free(a);
}

static void address_lists_are_parsed_as_in_go(void **state)
{
    static const struct {
        const char *text, *want;
    } cases[] = {
        {"a@example.org", "a@example.org"},
        {" a@example.org\t", "a@example.org"},
        {"a@example.org, b@example.org", "a@example.org | b@example.org"},
        {",, a@x ,, b@y,", "a@x | b@y"},
        {"a.b+c@x.y", "a.b+c@x.y"},
        {"A <a@x>", "a@x"},
        {"<a@x>", "a@x"},
        {"On Call <a@x>, \"Ops, all\" <b@y>", "a@x | b@y"},
        {"J. R. <a@x>", "a@x"},
        {"a@x (by night)", "a@x"},
        {"On (the) Call <a@x> (late (very)) , b@y", "a@x | b@y"},
        {"=?utf-8?q?J=C3=B6rg?= <a@x>", "a@x"},
        {"J\xc3\xb6rg <j\xc3\xb6rg@b\xc3\xbc"
         "cher.example>",
         "j\xc3\xb6rg@b\xc3\xbc"
         "cher.example"},
        {"team: a@x, B <b@y>;", "a@x | b@y"},
        {"team: a@x; , c@z", "a@x | c@z"},
        {"nobody:;", ""},
        {"\"a b\"@x", "\"a b\"@x"},
        {"\"a\"@x", "a@x"},
        {"\"a\\\"b\\\\\"@x", "\"a\\\"b\\\\\"@x"},
        {"\"a> b\"@x", "\"a> b\"@x"},
        {"a@[192.0.2.1]", "a@[192.0.2.1]"},
        {"", "! mail: no address"},
        {"  ", "! mail: no address"},
        {",", "! mail: no address"},
        {"a", "! mail: missing '@' or angle-addr"},
        {"On Call", "! mail: no angle-addr"},
        {"a@", "! mail: missing '@' or angle-addr"},
        {"a@b c", "! mail: expected comma"},
        {"a@b; c@d", "! mail: expected comma"},
        {"A <a@x", "! mail: unclosed angle-addr"},
        {"A <a>", "! mail: missing @ in addr-spec"},
        {"A <@x>", "! mail: invalid string"},
        {"A <\"\"@x>", "! mail: empty quoted string in addr-spec"},
        {"A <.a@x>", "! mail: leading dot in atom"},
        {"A <a..b@x>", "! mail: double dot in atom"},
        {"A <a.@x>", "! mail: trailing dot in atom"},
        {"A <a@x.>", "! mail: trailing dot in atom"},
        {"A <a@>", "! mail: invalid string"},
        {"A <a@", "! mail: no domain in addr-spec"},
        {"A <", "! mail: no addr-spec"},
        {"\"A", "! mail: missing word in phrase: mail: unclosed quoted-string"},
        {"@x", "! mail: missing word in phrase: mail: invalid string"},
        {"a@x (open", "! mail: misformatted parenthetical comment"},
        {"team: a@x", "! mail: expected comma"},
        {"team: other: a@x;;", "! mail: missing '@' or angle-addr"},
        {"a@[x\r\ny]", "! mail: missing '@' or angle-addr"},
        {"A <a@[192.0.2.1>", "! mail: bad character in domain-literal: \">\""},
        {"A <a@[192.0.2.1", "! mail: unclosed domain-literal"},
        {"\xff@x", "! mail: missing word in phrase: mail: invalid utf-8 in address: \"\\xff@x\""},
        {"\"\xff\" <a@x>", "! mail: missing word in phrase: mail: invalid utf-8 in quoted-string: "
                           "\"\\xff\\\" <a@x>\""},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_list(cases[i].text, strlen(cases[i].text), cases[i].want);
}

/* An address that could break out of the SMTP command MAIL FROM:<…> is rejected. */
static void addresses_cannot_inject_smtp_commands(void **state)
{
    static const char *const hostile[] = {"a@x\r\nRCPT TO:<b@y>",
                                          "a\r\n@x",
                                          "\"a\r\nb\"@x",
                                          "\"a\\\rb\"@x",
                                          "a@x\n",
                                          "<a@x\r\n>",
                                          "\x01@x",
                                          "\"\x7f\"@x",
                                          "A <a@x> SIZE=1",
                                          "\"a\\\nb\" <a@x\n>"};
    struct arena *a = arena_new(0);

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(hostile); i++) {
        const struct str *v;
        size_t n;

        assert_true(address_list_parse(a, str_from(hostile[i]), &v, &n, NULL) < 0);
    }
    assert_list("a@[\0]", 6, "! mail: missing '@' or angle-addr");
    assert_list("a\0b@x", 5, "! mail: missing '@' or angle-addr");
    arena_free(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(address_lists_are_parsed_as_in_go),
        cmocka_unit_test(addresses_cannot_inject_smtp_commands),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
