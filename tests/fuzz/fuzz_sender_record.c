/* Fuzzes the decoder of sender records, and merges and encodes what it accepts. */
#include "tests/fuzz/fuzz.h"

#include "edge/core/senders/record_codec.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct now now = {.mono_ms = 1000000, .wall_ms = INT64_C(1767225600000)};
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct named_record r, merged, copy;
    struct buf b CLEARED = BUF_EMPTY;

    if (record_decode(fuzz_text(data, size), RECORD_FOR_STORE, now, a, &r, NULL) < 0)
        return 0;
    merged = (struct named_record){r.sender, r.id, {.resolved_mono_ms = RECORD_NO_RESOLVE}};
    (void)record_merge(&merged.record, &r.record);
    assert(!record_merge(&merged.record, &r.record));
    if (record_current(&merged.record) != NULL)
        assert(record_content(record_current(&merged.record), a).labels.n > 0);
    record_encode(&b, &merged, RECORD_FOR_PEER, now);
    assert(record_decode(buf_str(&b), RECORD_FOR_PEER, now, a, &copy, NULL) == 0);
    assert(record_eq(&merged.record, &copy.record));
    record_clear(&merged.record);
    return 0;
}
