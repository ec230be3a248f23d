/* Fuzzes the decoder of drill records. Two edges must stop gossiping once they have merged. */
#include "tests/fuzz/fuzz.h"

#include "edge/core/standby/drill/record.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct drill_record local = {.sent.id = 5, .confirmed = {5, 9, "ann"}}, peer;
    bool has_changed;

    if (drill_record_decode(fuzz_text(data, size), &peer, NULL) < 0)
        return 0;
    (void)drill_record_merge(&local, &peer);
    (void)drill_record_merge(&peer, &local);
    has_changed = drill_record_merge(&local, &peer);
    assert(!has_changed && local.sent.id == peer.sent.id);
    assert(strcmp(local.confirmed.by, peer.confirmed.by) == 0);
    return 0;
}
