/* Tests the trigram filter, which rules out strings that cannot match a regular expression without
 * running the expression. */
#include "common/base/buf.h"
#include "common/base/rand.h"
#include "common/base/text/regex.h"
#include "common/core/mute/trigram_filter.h"
#include "tests/lib/test.h"

static bool passes(struct str pattern, struct str text)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct trigrams_needed t = trigrams_needed_by(pattern, a);
    bool may = trigrams_may_match(&t, trigrams_of(text));

    trigrams_needed_clear(&t);
    return may;
}

static void filter_rejects_strings_that_cannot_match(void **state)
{
    static const struct {
        /* other is a string that the filter must reject. It is NULL if the pattern yields no
         * trigrams, so that every string passes. */
        const char *pattern, *matches, *other;
    } cases[] = {
        {".*host-12[.]example.*", "a.host-12.example", "a.host-34.example"},
        {"(?i).*host-12[.]example.*", "HOST-12.Example", "HOST-34.Example"},
        {".*(host-12[.]example|storage).*", "my-storage", "host-34.example"},
        {".*host-12[.]example.*|.*storage.*", "host-12.example", "host-34.example"},
        {".*(?:front|back)(-left|-right)+", "back-left-right", "back-middle"},
        {".*{\"code\":(\\d{3}|null)}.*", "{\"code\":404}", "{\"status\":404}"},
        {"(?i).*disks", "di\u017f\u212a\u017f", "volumes"},
        {"(?i).*di\u017f\u212as", "DISKS", NULL},
        {"(?i).*gr\u00fcn", "GR\u00dcN", NULL},
        {".*(front|back)?", "", NULL},
        {".*(front|)", "", NULL},
        {".*(?i:front)", "FRONT", NULL},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct str pattern = str_from(cases[i].pattern);
        struct regex *re;

        assert_int_equal(regex_new(pattern, &re, NULL), 0);
        assert_true(regex_match(re, str_from(cases[i].matches)));
        regex_free(re);
        if (!passes(pattern, str_from(cases[i].matches)) ||
            passes(pattern, str_from(cases[i].other != NULL ? cases[i].other : "?")) !=
                (cases[i].other == NULL))
            fail_msg("%s", cases[i].pattern);
    }
}

static void fill_with_random_parts(struct buf *b, struct rand *r, const char *const *v, size_t n,
                                   uint64_t max_parts)
{
    buf_reset(b);
    for (uint64_t k = 1 + rand_below(r, max_parts); k > 0; k--)
        buf_add_str(b, str_from(v[rand_below(r, n)]));
}

static void filter_never_rejects_a_matching_string(void **state)
{
    static const char *const parts[] = {
        "abc", "kkk", "ab", ".*", ".*",    "(",    ")",   "(?:",       "|",    "?", "*",
        "+",   "{",   "}",  "2",  "{0,1}", "[}(]", "\\(", "(abc|kkk)", "(?i)", "^", "$"};
    static const char *const words[] = {"abc", "ABC", "kkk", "k\u212aK", "ab",
                                        "c",   "{",   "}",   "2",        "("};
    struct buf pattern CLEARED = BUF_EMPTY, text CLEARED = BUF_EMPTY;
    size_t matched = 0, filtered_out = 0;
    struct rand r;

    (void)state;
    rand_seed(&r, 5);
    for (int round = 0; round < 10000; round++) {
        struct regex *re;

        fill_with_random_parts(&pattern, &r, parts, ARRAY_SIZE(parts), 8);
        /* The filter must terminate even if the pattern is invalid. */
        (void)passes(buf_str(&pattern), STR_EMPTY);
        if (regex_new(buf_str(&pattern), &re, NULL) < 0)
            continue;
        for (int i = 0; i < 30; i++) {
            bool matches, may;

            fill_with_random_parts(&text, &r, words, ARRAY_SIZE(words), 3);
            matches = regex_match(re, buf_str(&text));
            may = passes(buf_str(&pattern), buf_str(&text));
            if (matches && !may)
                fail_msg("%s matches %s", pattern.p, text.p);
            matched += matches;
            filtered_out += !may;
        }
        regex_free(re);
    }
    assert_true(matched > 1000 && filtered_out > 1000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(filter_rejects_strings_that_cannot_match),
        cmocka_unit_test(filter_never_rejects_a_matching_string),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
