/* Fuzzes regular expressions, and the code that analyzes a pattern without compiling it. */
#include "tests/fuzz/fuzz.h"

#include "common/base/text/regex.h"
#include "common/base/text/regex_fast_check.h"
#include "common/base/utf8.h"
#include "common/core/model/regex_prefixes.h"
#include "common/core/mute/trigram_filter.h"

/* Checks that the result of regex_is_simple agrees with the compiled pattern. */
static void check_plain(struct str pattern)
{
    struct buf whole CLEARED = BUF_EMPTY;
    struct regex *r = NULL;
    struct err err = {0};
    bool empty;

    if (!regex_is_simple(pattern, &empty))
        return;
    buf_add_fmt(&whole, "^(?:" STR_FMT ")$", STR_ARG(pattern));
    assert(regex_new_search(buf_str(&whole), &r, &err) == 0);
    assert(regex_match(r, STR_EMPTY) == empty);
    regex_free(r);
}

/* Checks that a matching string contains the literals and trigrams that the indexes extract from
 * the pattern. For any other string, the functions only have to terminate. */
static void check_literals(struct str pattern, struct str text, bool matches)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct trigrams_needed needed = trigrams_needed_by(pattern, a);
    struct literal literals[LITERALS_MAX];
    struct str runs[LITERALS_MAX];
    size_t n = literals_of(pattern, a, literals), runs_n = literals_any_substring(pattern, a, runs);
    bool begins = n == 0, within = runs_n == 0;

    for (size_t i = 0; i < n; i++)
        begins |=
            literals[i].exact ? str_eq(text, literals[i].text) : str_starts(text, literals[i].text);
    for (size_t i = 0; i < runs_n; i++)
        within |= str_contains(text, runs[i]);
    assert(!matches || (begins && within && trigrams_may_match(&needed, trigrams_of(text))));
    trigrams_needed_clear(&needed);
}

/* The first line of the input is the pattern, and the rest is the string to match. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str rest = fuzz_text(data, size), pattern = STR_EMPTY;
    struct regex *r = NULL;
    struct err err = {0};

    if (size == 0 || !str_split(&rest, '\n', &pattern))
        pattern = STR_EMPTY;
    check_plain(pattern);
    if (regex_new(pattern, &r, &err) < 0) {
        assert(r == NULL && utf8_valid(str_from(err.text)));
        return 0;
    }
    assert(regex_match(r, rest) == regex_match(r, rest));
    check_literals(pattern, rest, utf8_valid(rest) && regex_match(r, rest));
    regex_free(r);
    return 0;
}
