#include "tests/fuzz/fuzz.h"

#include "common/core/mute/silence_row.h"

/* Fuzzes the database row of a silence. A row that parses must survive a write and read round
 * trip. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str text = fuzz_text(data, size);
    struct arena *a = arena_new(0);
    struct silence s, again;
    struct matchers *sets = NULL;
    struct err err = {0};
    struct buf b CLEARED = BUF_EMPTY;
    size_t n = 0;

    if (silence_row_parse(text, a, &s, &err) == 0) {
        silence_row_add(&b, &s);
        assert(silence_row_parse(buf_str(&b), a, &again, &err) == 0);
        assert(silence_hash(&again) == silence_hash(&s));
        assert(silence_sets_read(text, "sets", a, &sets, &n, &err) == 0 && n == s.sets_n);
    } else {
        assert(err.text[0] != '\0');
    }
    arena_free(a);
    return 0;
}
