/* Tests the protobuf reader and writer. */
#include "common/core/gossip/wire/protobuf.h"
#include "common/core/gossip/wire/protobuf_time.h"
#include "tests/lib/test.h"

#define BYTES(literal) ((struct str){.p = "" literal, .n = sizeof(literal) - 1})

static struct arena *arena;

static void fields_have_a_number_type_and_offset(void **state)
{
    struct pb_error fault = {0};
    /* Field 1 is the varint 150, field 2 is "hi", field 3 is the fixed32 1, field 4 is the fixed64
     * 2, and field 536870911 is the varint 0. */
    struct pb_reader r = pb_reader(BYTES("\x08\x96\x01"
                                         "\x12\x02hi"
                                         "\x1d\x01\0\0\0"
                                         "\x21\x02\0\0\0\0\0\0\0"
                                         "\xf8\xff\xff\xff\x0f\0"),
                                   100, &fault);
    static const struct {
        uint32_t number;
        enum pb_type type;
        uint64_t value;
        size_t at, whole;
    } want[] = {{1, PB_VARINT, 150, 100, 3},
                {2, PB_BYTES, 0, 103, 4},
                {3, PB_FIXED32, 1, 107, 5},
                {4, PB_FIXED64, 2, 112, 9},
                {536870911, PB_VARINT, 0, 121, 6}};
    struct pb_field f;

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(want); i++) {
        assert_true(pb_next(&r, &f));
        assert_int_equal(f.number, want[i].number);
        assert_int_equal(f.type, want[i].type);
        assert_int_equal(f.value, want[i].value);
        assert_int_equal(f.at, want[i].at);
        assert_int_equal(f.whole.n, want[i].whole);
        if (f.type == PB_BYTES) {
            assert_str_eq(f.bytes, "hi");
            assert_int_equal(f.bytes_at, 105);
        }
    }
    assert_false(pb_next(&r, &f));
    assert_int_equal(pb_result(&fault, "x", NULL), 0);
}

static void errors_include_the_byte_offset(void **state)
{
    static const struct {
        struct str bytes;
        const char *want;
    } cases[] = {
        {{"\x08", 1}, "invalid m at byte 1: truncated varint"},
        {{"\x08\x80", 2}, "invalid m at byte 1: truncated varint"},
        {{"\x88", 1}, "invalid m at byte 0: truncated varint"},
        {{"\x08\xff\xff\xff\xff\xff\xff\xff\xff\xff\x02", 11},
         "invalid m at byte 1: varint overflows 64 bits"},
        {{"\x08\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80\x01", 12},
         "invalid m at byte 1: varint overflows 64 bits"},
        {{"\x08\x01\0\x01", 4}, "invalid m at byte 2: invalid field number"},
        {{"\x80\x80\x80\x80\x10\0", 6}, "invalid m at byte 0: invalid field number"},
        {{"\x12\x03hi", 4}, "invalid m at byte 1: field length exceeds the remaining data"},
        {{"\x12\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01", 11},
         "invalid m at byte 1: field length exceeds the remaining data"},
        {{"\x0d\0\0\0", 4}, "invalid m at byte 1: truncated fixed-size integer"},
        {{"\x09\0\0\0\0\0\0\0", 8}, "invalid m at byte 1: truncated fixed-size integer"},
        {{"\x0b\x0c", 2}, "invalid m at byte 0: unsupported wire type"},
        {{"\x0e", 1}, "invalid m at byte 0: unsupported wire type"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct pb_error fault = {0};
        struct pb_reader r = pb_reader(cases[i].bytes, 0, &fault);
        struct pb_field f;
        struct err err = {0};

        while (pb_next(&r, &f))
            ;
        assert_int_equal(pb_result(&fault, "m", &err), -EINVAL);
        assert_string_equal(err.text, cases[i].want);
        assert_false(pb_next(&r, &f)); /* The reader stays in the error state. */
    }
}

static void the_largest_varint_is_read(void **state)
{
    struct pb_error fault = {0};
    struct pb_reader r =
        pb_reader(BYTES("\x08\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"), 0, &fault);
    struct pb_field f;

    (void)state;
    assert_true(pb_next(&r, &f));
    assert_true(f.value == UINT64_MAX);
}

static void delimited_messages_stop_at_the_first_invalid_length(void **state)
{
    struct pb_error fault = {0};
    struct pb_reader r = pb_reader(BYTES("\x01"
                                         "a"
                                         "\0"
                                         "\x05"
                                         "abc"),
                                   0, &fault);
    struct pb_field f;
    struct err err = {0};

    (void)state;
    assert_true(pb_next_delimited(&r, 4, &f));
    assert_str_eq(f.bytes, "a");
    assert_true(pb_next_delimited(&r, 4, &f));
    assert_int_equal(f.bytes.n, 0);
    assert_false(pb_next_delimited(&r, 4, &f));
    assert_int_equal(pb_result(&fault, "run", &err), -EINVAL);
    assert_string_equal(err.text, "invalid run at byte 3: message is too large");
    fault = (struct pb_error){0};
    assert_false(pb_next_delimited(&r, 8, &f));
    assert_true(fault.why != NULL);
}

static void packed_and_unpacked_lists_are_read(void **state)
{
    /* Field 6 occurs four times: as the packed list [1, 300], as the single value 7, as an empty
     * packed list, and as a fixed32, which is not valid in a list of varints. */
    struct str bytes = BYTES("\x32\x03\x01\xac\x02"
                             "\x30\x07"
                             "\x32\0"
                             "\x35\0\0\0\0");
    bool accepted[] = {true, true, true, false};

    (void)state;
    for (size_t max = 2; max <= 3; max++) {
        struct pb_error fault = {0};
        struct pb_reader r = pb_reader(bytes, 0, &fault);
        struct pb_u64s list = {0};
        struct pb_field f;
        size_t i = 0;

        while (pb_next(&r, &f))
            assert_int_equal(pb_get_u64s(&r, &f, max, arena, &list), accepted[i++]);
        assert_int_equal(pb_result(&fault, "list", NULL), max == 3 ? 0 : -EINVAL);
        assert_int_equal(list.n, max);
        assert_int_equal(list.v[1], 300);
    }
}

static void written_fields_round_trip(void **state)
{
    static const uint64_t list[] = {0, 1, UINT64_MAX};
    struct pb_error fault = {0};
    struct pb_reader r;
    struct pb_field f;
    struct buf b;
    size_t outer, inner;
    char text[300];

    (void)state;
    memset(text, 'x', sizeof(text));
    buf_init(&b, 0);
    pb_put_u64(&b, 1, 0);
    pb_put_bytes(&b, 1, STR_EMPTY);
    pb_put_u64s(&b, 1, NULL, 0);
    assert_int_equal(b.n, 0);
    outer = pb_open(&b, 1);
    inner = pb_open(&b, 2);
    /* Long enough to need two-byte length prefixes. */
    pb_add_bytes(&b, 3, (struct str){.p = text, .n = sizeof(text)});
    pb_close(&b, inner);
    pb_put_u64s(&b, 4, list, 3);
    pb_close(&b, outer);
    pb_add_u64(&b, 5, 0);
    r = pb_reader(buf_str(&b), 0, &fault);
    assert_true(pb_next(&r, &f) && f.number == 1);

    struct pb_reader in = pb_within(&r, &f);
    struct pb_u64s got = {0};

    assert_true(pb_next(&in, &f) && f.number == 2);
    assert_int_equal(f.bytes.n, 303);
    assert_true(pb_next(&in, &f) && pb_get_u64s(&in, &f, 9, arena, &got));
    assert_int_equal(got.n, 3);
    assert_memory_equal(got.v, list, sizeof(list));
    assert_false(pb_next(&in, &f));
    assert_true(pb_next(&r, &f) && f.number == 5 && f.value == 0);
    assert_false(pb_next(&r, &f));
    assert_int_equal(pb_result(&fault, "", NULL), 0);
    buf_clear(&b);
}

static void closing_a_message_in_a_full_buffer_reports_overflow(void **state)
{
    struct buf b;
    size_t opened;

    (void)state;
    buf_init(&b, 8);
    opened = pb_open(&b, 1);
    buf_add_str(&b, STR("1234567"));
    pb_close(&b, opened);
    assert_true(b.overflow);
    buf_clear(&b);
}

static void timestamps_are_truncated_and_range_checked(void **state)
{
    static const struct {
        struct str bytes; /* A message with a Timestamp in field 1. */
        int64_t ms, us;   /* ms is WALL_ABSENT if an error is expected. */
    } cases[] = {
        {{"\x0a\0", 2}, 0, 0},
        {{"\x0a\x02\x08\x01", 4}, 1000, 1000000},
        {{"\x0a\x06\x10\xff\x93\xeb\xdc\x03", 8}, 999, 999999},
        {{"\x0a\x06\x10\x80\x94\xeb\xdc\x03", 8}, WALL_ABSENT, 0}, /* nanos = 1e9 */
        /* nanos = -1 */
        {{"\x0a\x0b\x10\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01", 13}, WALL_ABSENT, 0},
        {{"\x0a\x0d\x08\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01\x10\x01", 15}, -1000, -1000000},
        {{"\x0a\x0b\x08\xff\xff\xff\xff\xff\xff\xff\xff\x7f\x10", 13}, WALL_ABSENT, 0},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct pb_error fault = {0};
        struct pb_reader r = pb_reader(cases[i].bytes, 0, &fault);
        struct pb_time t = {0};
        struct pb_field f;

        assert_true(pb_next(&r, &f));
        assert_true(pb_get_time(&r, &f, &t));
        assert_int_equal(fault.why != NULL, cases[i].ms == WALL_ABSENT);
        if (fault.why != NULL)
            continue;
        assert_int_equal(pb_time_ms(t), cases[i].ms);
        assert_int_equal(pb_time_us(t), cases[i].us);
    }
    assert_int_equal(pb_time_ms(pb_time_of_ms(-1)), -1);
    assert_int_equal(pb_time_us(pb_time_of_us(-1)), -1);
    assert_int_equal(pb_time_of_ms(INT64_MIN).seconds, PB_TIME_YEAR_1_S);
    assert_int_equal(pb_time_of_ms(INT64_MAX).seconds, INT64_C(253402300799));
}

static int setup(void **state)
{
    (void)state;
    arena = arena_new(0);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    arena_free(arena);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fields_have_a_number_type_and_offset),
        cmocka_unit_test(errors_include_the_byte_offset),
        cmocka_unit_test(the_largest_varint_is_read),
        cmocka_unit_test(delimited_messages_stop_at_the_first_invalid_length),
        cmocka_unit_test(packed_and_unpacked_lists_are_read),
        cmocka_unit_test(written_fields_round_trip),
        cmocka_unit_test(closing_a_message_in_a_full_buffer_reports_overflow),
        cmocka_unit_test(timestamps_are_truncated_and_range_checked),
    };

    return cmocka_run_group_tests(tests, setup, teardown);
}
