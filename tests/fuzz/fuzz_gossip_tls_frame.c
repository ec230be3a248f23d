/* Fuzzes the frames of the gossip TLS transport. A parsed frame must not be longer than the input,
 * and must survive a write and read round trip. */
#include "tests/fuzz/fuzz.h"

#include "common/core/gossip/wire/tls_frame.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str rest = {.p = (const char *)data, .n = size};
    struct tls_frame f, again;
    struct err err = {0};
    struct buf b;
    int64_t used;

    buf_init(&b, 0);
    while ((used = tls_frame_read(rest, &f, &err)) > 0) {
        assert((size_t)used <= rest.n);
        buf_reset(&b);
        tls_frame_add(&b, &f);
        assert(tls_frame_read(buf_str(&b), &again, &err) == (int64_t)b.n);
        assert(again.kind == f.kind && str_eq(again.from, f.from) &&
               str_eq(again.packet, f.packet));
        rest = str_sub(rest, (size_t)used, rest.n);
    }
    assert(used == 0 || err.text[0] != '\0');
    buf_clear(&b);
    return 0;
}
