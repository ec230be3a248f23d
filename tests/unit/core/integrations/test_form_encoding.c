/* Tests that forms and query strings are escaped in the same way as in Go. */
#include "common/core/integrations/message_url.h"

#include "tests/lib/test.h"

static void values_are_escaped(void **state)
{
    static const struct {
        const char *value, *want;
    } cases[] = {{"", "k="},
                 {"aZ09-_.~", "k=aZ09-_.~"},
                 {"a b+c", "k=a+b%2Bc"},
                 {"a&b=c;d?e/f#g%h", "k=a%26b%3Dc%3Bd%3Fe%2Ff%23g%25h"},
                 {"*'()!@:,$[]\"<>", "k=%2A%27%28%29%21%40%3A%2C%24%5B%5D%22%3C%3E"},
                 {"\r\n\t\x01\x7f\xff", "k=%0D%0A%09%01%7F%FF"},
                 {"\xc3\xa9", "k=%C3%A9"}};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct buf b;

        buf_init(&b, 0);
        query_add(&b, "k", str_from(cases[i].value));
        assert_string_equal(b.p, cases[i].want);
        buf_clear(&b);
    }
}

static void fields_are_joined(void **state)
{
    struct buf b;

    (void)state;
    buf_init(&b, 0);
    query_add(&b, "a", STR("1"));
    query_add(&b, "b c", ((struct str){.p = "x\0y", .n = 3}));
    assert_string_equal(b.p, "a=1&b+c=x%00y");
    buf_clear(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_are_escaped),
        cmocka_unit_test(fields_are_joined),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
