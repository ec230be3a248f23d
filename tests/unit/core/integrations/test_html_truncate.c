/* Tests measuring and truncating the visible text of an HTML message. */
#include "common/core/integrations/html_truncate.h"
#include "tests/lib/test.h"

static void only_visible_text_is_counted(void **state UNUSED)
{
    static const struct {
        const char *html;
        size_t size;
    } cases[] = {
        {"", 0},
        {"abc", 3},
        {"<b>abc</b>", 3},
        {"<a href=\"http://x/?a=1&amp;b=2\">a&amp;b</a>", 3},
        {"&lt;&#39;&#x27;", 3},
        {"🔥ж", 3},
        {"a & b; c", 8},
        {"&nbsp;&mdash;", 13}, /* Telegram does not support these entities. */
        {"1 < 2", 5},          /* Not a tag, because there is no closing ">". */
        {"a <> b", 6},         /* Not a tag, because there is no name. */
        {"\xff", 1},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        if (html_text_size(str_from(cases[i].html)) != cases[i].size)
            fail_msg("%s: %zu", cases[i].html, html_text_size(str_from(cases[i].html)));
    }
}

static void truncation_closes_tags_and_splits_no_characters(void **state UNUSED)
{
    static const struct {
        const char *html;
        size_t max;
        const char *want;
    } cases[] = {
        {"abcdef", 4, "abc…"},
        {"<b>abcdef</b>", 4, "<b>abc…</b>"},
        {"<b>a<i>b</i>cdef</b>", 4, "<b>a<i>b</i>c…</b>"},
        {"<a href=\"u\"><i>abcd", 3, "<a href=\"u\"><i>ab…</i></a>"},
        {"a&amp;bcd", 3, "a&amp;…"},
        {"ab🔥c", 4, "ab…"},
        {"abc<b>d</b>", 4, "abc<b>…</b>"},
    };
    struct arena *a = arena_new(0);

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_str_eq(html_text_truncate(str_from(cases[i].html), cases[i].max, a), cases[i].want);
    arena_free(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_visible_text_is_counted),
        cmocka_unit_test(truncation_closes_tags_and_splits_no_characters),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
