/* Tests regex_is_simple, which recognizes simple valid patterns without compiling them. */
#include "tests/lib/test.h"

#include "common/base/buf.h"
#include "common/base/rand.h"
#include "common/base/text/regex.h"
#include "common/base/text/regex_fast_check.h"

static void simple_patterns_are_recognized(void **state UNUSED)
{
    static const struct {
        const char *pattern;
        bool plain, empty;
    } cases[] = {
        {"", true, true},
        {"host-1[.].*", true, false},
        {"host-1\\.example\\.org:(9100|9101)", true, false},
        {"web-[0-9]+(?:a|b)?", true, false},
        {"[^a-z_.]*", true, true},
        {"a|", true, true},
        {"a|b*", true, true},
        {"(a*|b)(c?)", true, true},
        {"(a*|b)c", true, false},
        {"^$", true, true},
        {"^a$|b", true, false},
        {"(^|x)y*", true, true},
        {"\\d+\\w*\\s", true, false},
        {"a**", false, false},
        {"a+?", false, false},
        {"*a", false, false},
        {"a|*", false, false},
        {"^*", false, false},
        {"a$b", false, false},
        {"a$*", false, false},
        {"(a", false, false},
        {"a)", false, false},
        {"a)|(?:b", false, false},
        {"(?i)a", false, false},
        {"(?P<n>a)", false, false},
        {"a{2}", false, false},
        {"\\C", false, false},
        {"\\Qa", false, false},
        {"\\x41", false, false},
        {"a\\", false, false},
        {"[", false, false},
        {"[]a]", false, false},
        {"[b-a]", false, false},
        {"[[:alpha:]]", false, false},
        {"\xc3\xa4", false, false},
        {"((((((((((a))))))))))", false, false},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        bool empty = false, plain = regex_is_simple(str_from(cases[i].pattern), &empty);

        if (plain != cases[i].plain || (plain && empty != cases[i].empty))
            fail_msg("\"%s\"", cases[i].pattern);
    }
}

/* Appends a random pattern made of simple syntax elements and some fragments that can make it
 * invalid. */
static void add_random(struct rand *r, struct buf *b)
{
    static const char *const pieces[] = {"a", "b",   "-",   ".",    "(",  "(?:", ")",    "|",
                                         "*", "+",   "?",   "[ab]", "^",  "$",   "[^a]", "\\.",
                                         "1", "[.]", "\\d", "[a-",  "z]", "\\",  ".*",   "]"};

    for (size_t n = rand_below(r, 12); n > 0; n--)
        buf_add_str(b, str_from(pieces[rand_below(r, ARRAY_SIZE(pieces))]));
}

static void fast_check_agrees_with_re2(void **state UNUSED)
{
    struct buf b CLEARED = BUF_EMPTY, whole CLEARED = BUF_EMPTY;
    size_t plain = 0;
    struct rand r;

    rand_seed(&r, 11);
    for (int i = 0; i < 20000; i++) {
        struct regex *compiled = NULL;
        struct err err = {0};
        bool empty;

        buf_reset(&b);
        add_random(&r, &b);
        if (!regex_is_simple(buf_str(&b), &empty))
            continue;
        plain++;
        buf_reset(&whole);
        buf_add_fmt(&whole, "^(?:" STR_FMT ")$", STR_ARG(buf_str(&b)));
        if (regex_new_search(buf_str(&whole), &compiled, &err) < 0)
            fail_msg("%s: %s", whole.p, err.text);
        if (regex_match(compiled, STR_EMPTY) != empty)
            fail_msg("%s and the empty text", whole.p);
        regex_free(compiled);
    }
    assert_true(plain > 2000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(simple_patterns_are_recognized),
        cmocka_unit_test(fast_check_agrees_with_re2),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
