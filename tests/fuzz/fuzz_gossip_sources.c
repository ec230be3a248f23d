/* Fuzzes the messages in which edges share inhibition source alerts. A message that parses must
 * survive a write and read round trip. */
#include "tests/fuzz/fuzz.h"

#include "edge/core/cluster/inhibit_codec.h"

static void write_message(struct buf *b, const struct sources_message *m)
{
    sources_message_add(b, m);
    for (size_t i = 0; i < m->begun_n; i++)
        sources_message_add_begun(b, m->begun[i]);
}

static void check_bounds(const struct sources_message *m)
{
    assert(m->begun_n <= SOURCES_MAX);
    assert(m->ended.n % SOURCE_FP_BYTES == 0 && m->ended.n / SOURCE_FP_BYTES <= SOURCES_MAX);
    for (size_t i = 0; i < m->ended.n / SOURCE_FP_BYTES; i++)
        (void)source_fp_at(m->ended, i);
    for (size_t i = 0; i < m->begun_n; i++) {
        struct labels l = m->begun[i];

        assert(l.n > 0);
        for (size_t k = 0; k < l.n; k++) {
            assert(l.v[k].name.n > 0 && l.v[k].value.n > 0);
            assert(k == 0 || str_cmp(l.v[k - 1].name, l.v[k].name) < 0);
        }
    }
}

static void check_round_trip(const struct sources_message *m, struct arena *a)
{
    struct sources_message again;
    struct buf first, second;
    struct err err = {0};
    int rc;

    buf_init(&first, 0);
    buf_init(&second, 0);
    write_message(&first, m);
    rc = sources_message_read(buf_str(&first), a, &again, &err);
    assert(rc == 0);
    assert(again.begun_n == m->begun_n);
    for (size_t i = 0; i < m->begun_n; i++)
        assert(labels_eq(again.begun[i], m->begun[i]));
    write_message(&second, &again);
    assert(str_eq(buf_str(&first), buf_str(&second)));
    buf_clear(&first);
    buf_clear(&second);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena *a = arena_new(0);
    struct sources_message m;
    struct err err = {0};

    if (sources_message_read(fuzz_text(data, size), a, &m, &err) < 0) {
        assert(err.text[0] != '\0');
    } else {
        check_bounds(&m);
        check_round_trip(&m, a);
    }
    arena_free(a);
    return 0;
}
