/* Tests the frames that carry gossip packets and streams over TLS connections. */
#include "tests/lib/test.h"

#include "common/core/gossip/wire/tls_frame.h"

#include <errno.h>

#define CONN "\x08\x00\x00\x00\x0a\x06v0.1.0"

static struct str bytes(const char *p, size_t n)
{
    return (struct str){.p = p, .n = n};
}

static void stream_starts_with_a_short_frame(void **state)
{
    struct tls_frame f;
    struct buf b;
    struct err err;

    (void)state;
    buf_init(&b, 0);
    tls_frame_add(&b, &(struct tls_frame){.from = STR_EMPTY, .packet = STR_EMPTY});
    assert_int_equal(b.n, sizeof(CONN) - 1);
    assert_memory_equal(b.p, CONN, b.n);
    for (size_t n = 0; n < b.n; n++)
        assert_int_equal(tls_frame_read(bytes(b.p, n), &f, &err), 0);
    buf_add_str(&b, STR("what follows"));
    assert_int_equal(tls_frame_read(buf_str(&b), &f, &err), sizeof(CONN) - 1);
    assert_int_equal(f.kind, TLS_FRAME_STREAM);
    buf_clear(&b);
}

static void a_packet_carries_its_sender(void **state)
{
    struct tls_frame f = {
        .kind = TLS_FRAME_PACKET, .from = STR("[::]:9094"), .packet = STR("\x07packet")};
    struct buf b;
    struct err err;

    (void)state;
    buf_init(&b, 0);
    tls_frame_add(&b, &f);
    assert_int_equal(tls_frame_read(buf_str(&b), &f, &err), b.n);
    assert_int_equal(f.kind, TLS_FRAME_PACKET);
    assert_str_eq(f.from, "[::]:9094");
    assert_str_eq(f.packet, "\x07packet");
    buf_clear(&b);
}

static void invalid_frames_are_rejected(void **state)
{
    static const struct {
        const char *p;
        size_t n;
    } cases[] = {
        {"\x00\x00\x00\x00", 4}, /* Empty frame. */
        {"\x01\x00\x02\x00", 4}, /* A length of 128 KiB + 1 is rejected before the data arrives. */
        {"\x08\x00\x00\x00\x0a\x06v0.2.0", 12}, /* Unsupported version. */
        {"\x0a\x00\x00\x00\x0a\x06v0.1.0\x10\x02", 14},
        {"\x0b\x00\x00\x00\x0a\x06v0.1.0\x22\x7f"
         "a",
         15}, /* Truncated field. */
        {"\x02\x00\x00\x00\x10\x01", 6},
    };
    struct tls_frame f;

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct err err = {0};

        if (tls_frame_read(bytes(cases[i].p, cases[i].n), &f, &err) != -EINVAL ||
            err.text[0] == '\0')
            fail_msg("case %zu is taken", i);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stream_starts_with_a_short_frame),
        cmocka_unit_test(a_packet_carries_its_sender),
        cmocka_unit_test(invalid_frames_are_rejected),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
