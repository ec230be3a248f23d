/* Fuzzes the decoder of snapshot parts, and the table that a global node keeps. Each accepted
 * record must come out of the table unchanged. */
#include "tests/fuzz/fuzz.h"

#include "global/core/cluster/sites/edge_snapshot.h"

static void check_round_trip(struct edge_snapshot *s, const struct snapshot_record *r)
{
    struct buf before CLEARED = BUF_EMPTY, after CLEARED = BUF_EMPTY;
    struct unpacked_record unpacked;

    edge_snapshot_put(s, r);
    snapshot_record_add(&before, r);
    snapshot_record_add(&after, snapshot_entry_unpack(edge_snapshot_find(s, r->key), &unpacked));
    assert(str_eq(buf_str(&before), buf_str(&after)));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct edge_snapshot s = {0};
    struct snapshot_part p;

    if (snapshot_part_decode(fuzz_text(data, size), a, &p, NULL) < 0)
        return 0;
    for (size_t i = 0; i < p.records_n; i++) {
        p.records[i].labels = labels_with(a, p.records[i].labels, STR("site"), STR("fra1"));
        check_round_trip(&s, &p.records[i]);
    }
    for (size_t i = 0; i < p.removed_n; i++)
        edge_snapshot_remove(&s, p.removed[i]);
    for (size_t i = 0; i < p.records_n; i++)
        edge_snapshot_remove(&s, p.records[i].key);
    assert(s.n == 0 && s.bytes == 0);
    edge_snapshot_discard(&s);
    return 0;
}
