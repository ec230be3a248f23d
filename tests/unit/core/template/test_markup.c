/* Tests how text is escaped and shortened for a service. */
#include "tests/lib/test.h"

#include "common/base/utf8.h"
#include "common/core/template/brevity.h"
#include "common/core/template/text/markup.h"

#define SPLIT "\u200b"

static void only_markup_is_changed(void **state UNUSED)
{
    static const char *const cases[][3] = {
        {"slack", "a<b & https://x/?a=1&b=2>", "a&lt;b &amp; https://x/?a=1&amp;b=2&gt;"},
        {"slack", "ann@example.org @ 5, @here", "ann@example.org @ 5, @" SPLIT "here"},
        {"discord", "a_b https://x/#/a_b", "a\\_b https://x/#/a_b"},
        {"discord", "https://x/[a](b)", "https://x/\\[a\\](b)"},
        {"discord", "\\[a](b)", "\\\\\\[a\\](b)"},
        {"mattermost", "&#64;all\n<a|b>", "&amp;\\#64;all\n\n&lt;a\\|b&gt;"},
        {"teams", "[::1]:9100 < 5", "[::1]:9100 < 5"},
        {"teams", "[a]: //e", "[a]" SPLIT ": //e"},
        {"teams", "```", "`" SPLIT "`" SPLIT "`"},
        {"jira", "\\{code}", "&#92;\\{code\\}"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct buf b CLEARED = BUF_EMPTY;

        markup_add_text(&b, markup_find(str_from(cases[i][0])), str_from(cases[i][1]));
        assert_str_eq(buf_str(&b), cases[i][2]);
    }
}

static void a_url_cannot_end_its_link(void **state UNUSED)
{
    static const char *const cases[][2] = {{"slack", "<http://[::1]/%29%5D%7C%3E&amp;|L>"},
                                           {"teams", "[L](http://[::1]/%29%5D%7C%3E&)"},
                                           {"plain", "L: http://[::1]/%29%5D%7C%3E&"}};

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct buf b CLEARED = BUF_EMPTY;

        markup_add_link(&b, markup_find(str_from(cases[i][0])), STR("L"),
                        STR("http://[::1]/)]|>&"));
        assert_str_eq(buf_str(&b), cases[i][1]);
    }
}

static void shortening_splits_no_url_or_character(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str text = STR("磁盘已满磁盘已满https://example.org/z 磁盘\n磁盘已满");

    for (size_t max = 0; max <= text.n; max++) {
        struct str got = brevity_shorten(text, max, a);

        assert_true(got.n <= max && utf8_valid(got));
        assert_int_equal(str_find_any(got, 0, "hz") < got.n,
                         str_contains(got, STR("https://example.org/z")));
    }
}

static void shortening_keeps_both_ends_of_every_line(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str got =
        brevity_shorten(arena_fmt(a, "Full %0900d (db1)\nSlow %0900d (db2)\nEnd", 0, 0), 400, a);

    assert_in_range(got.n, 300, 400);
    assert_true(str_starts(got, STR("Full 0")) && str_ends(got, STR("0 (db2)\nEnd")));
    assert_contains(got.p, "0 (db1)\nSlow 0");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_markup_is_changed),
        cmocka_unit_test(a_url_cannot_end_its_link),
        cmocka_unit_test(shortening_splits_no_url_or_character),
        cmocka_unit_test(shortening_keeps_both_ends_of_every_line),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
