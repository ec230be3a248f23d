/* Fuzzes the token with which a link's view names its firings. The input is tried both as a token
 * and as its content. Writing an accepted set and reading it again must keep its episodes. */
#include "tests/fuzz/fuzz.h"

#include "common/base/ascii_and_encodings.h"
#include "common/core/escalation/firing_token.h"

static void check(struct str token)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct firing_set set = {0}, again = {0};

    firing_token_read(token, &set);
    assert(set.listed.n <= LISTED_EPISODES_MAX);
    token = firing_token_write(a, &set);
    firing_token_read(token, &again);
    assert(token.n == 0 || again.listed.n == set.listed.n);
    firing_set_clear(&again);
    firing_set_clear(&set);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buf token CLEARED = BUF_EMPTY;

    check(fuzz_text(data, size));
    base64_add(&token, fuzz_text(data, size), true);
    check(buf_str(&token));
    return 0;
}
