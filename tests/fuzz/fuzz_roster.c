/* Fuzzes the roster decoder. An accepted roster must survive a round trip, and after its end, a
 * schedule with any users must still return some. */
#include "tests/fuzz/fuzz.h"

#include "common/base/vec.h"
#include "common/core/roster/roster.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct roster r, again;
    struct str text;

    if (roster_decode(fuzz_text(data, size), a, &r, NULL) < 0)
        return 0;
    VEC_EACH (&r.schedules, const struct roster_schedule, s) {
        VEC_EACH (&s->shifts, const struct roster_shift, shift)
            assert(shift->users_n == 0 || roster_shift_at(s, INT64_MAX).users_n > 0);
    }
    text = roster_encode(&r, a);
    if (roster_decode(text, a, &again, NULL) < 0)
        assert(text.n > ROSTER_BYTES_MAX);
    else
        assert(str_eq(text, roster_encode(&again, a)));
    return 0;
}
