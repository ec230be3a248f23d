/* Tests compression of history blocks. */
#include "common/io/history/block_compression.h"

#include "tests/lib/test.h"

static void add_lines(struct buf *b, size_t n)
{
    for (size_t i = 0; i < n; i++)
        buf_add_fmt(b, "{\"at_ms\":%zu,\"what\":\"turned\",\"cause\":\"firing\"}\n", i);
}

/* Very short blocks are stored uncompressed, which is also the format of all blocks in schema 1. */
static void blocks_round_trip(void **state)
{
    static const size_t lines[] = {0, 1, 1000, 20000};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(lines); i++) {
        struct buf text CLEARED = BUF_EMPTY, packed CLEARED = BUF_EMPTY,
                        unpacked CLEARED = BUF_EMPTY;
        struct str body;

        add_lines(&text, lines[i]);
        body = history_body_pack(buf_str(&text), &packed);
        assert_true(lines[i] > 1 ? body.n < text.n / 4 : str_eq(body, buf_str(&text)));
        buf_add_str(&unpacked, STR("of the block before"));
        history_body_unpack(body, &unpacked);
        assert_str_eq(buf_str(&unpacked), text.p);
    }
}

static void corrupt_block_returns_no_lines(void **state)
{
    struct buf text CLEARED = BUF_EMPTY, body CLEARED = BUF_EMPTY, unpacked CLEARED = BUF_EMPTY;

    (void)state;
    add_lines(&text, 100);
    (void)history_body_pack(buf_str(&text), &body);
    for (size_t i = 4; i < body.n; i++) {
        history_body_unpack((struct str){body.p, i}, &unpacked);
        assert_int_equal(unpacked.n, 0);
        body.p[i] ^= 0x10;
        history_body_unpack(buf_str(&body), &unpacked);
        assert_int_equal(unpacked.n, 0);
        body.p[i] ^= 0x10;
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(blocks_round_trip),
                                       cmocka_unit_test(corrupt_block_returns_no_lines)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
