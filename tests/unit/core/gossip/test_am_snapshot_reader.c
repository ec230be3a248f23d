/* Tests reading Alertmanager's snapshot files of silences and notification log entries. */
#include "common/core/gossip/am_snapshot_reader.h"
#include "tests/lib/test.h"

static struct arena *arena;

static void add_silence(struct buf *b, const char *id)
{
    struct matchers set = {0};
    struct silence s = {.id = str_from(id), .sets = &set, .sets_n = 1, .updated_wall_us = 1};
    size_t opened = pb_open(b, 0);

    matchers_add(&set, (struct matcher){.name = STR("a"), .value = STR("b")}, arena);
    silence_record_add(b, &s);
    pb_close(b, opened);
}

static void add_entry(struct buf *b, const char *group_key)
{
    struct nflog_record e = {.group_key = str_from(group_key), .receiver = STR("r")};
    size_t opened = pb_open(b, 0);

    nflog_record_add(b, &e);
    pb_close(b, opened);
}

/* Imports all silences and returns one line per record, containing its ID, or "!" and the error if
 * the record is invalid. */
static const char *import_all(struct str records, size_t base)
{
    struct import im = {.records = records, .base = base};
    struct silence s;
    struct err err;
    struct buf b;
    const char *text;
    enum import_step step;

    buf_init(&b, 0);
    while ((step = import_silence(&im, arena, &s, &err)) != IMPORT_END) {
        if (step == IMPORT_RECORD)
            buf_add_fmt(&b, STR_FMT "\n", STR_ARG(s.id));
        else
            buf_add_fmt(&b, "!%s\n", err.text);
    }
    assert_int_equal(import_silence(&im, arena, &s, &err), IMPORT_END);
    text = arena_str(arena, buf_str(&b)).p;
    buf_clear(&b);
    return text;
}

static void invalid_record_does_not_affect_its_neighbors(void **state)
{
    struct buf b;

    (void)state;
    buf_init(&b, 0);
    assert_string_equal(import_all(buf_str(&b), 0), "");
    add_silence(&b, "one");
    buf_add_str(&b, STR("\x03\x0a\x01\x0a")); /* A silence that is truncated inside a field. */
    buf_add_char(&b, '\0');                   /* An empty record. */
    add_silence(&b, "two");

    size_t first = b.n;

    assert_string_equal(import_all(buf_str(&b), 1000),
                        arena_fmt(arena,
                                  "one\n"
                                  "!invalid silence at byte %zu: truncated varint\n"
                                  "!invalid silence at byte %zu: missing silence field\n"
                                  "two\n",
                                  1000 + (first - 5) / 2 + 4, 1000 + (first - 5) / 2 + 5)
                            .p);
    buf_clear(&b);
}

static void corrupt_length_ends_the_import(void **state)
{
    struct buf b;

    (void)state;
    buf_init(&b, 0);
    add_silence(&b, "one");

    size_t first = b.n;

    buf_add_str(&b, STR("\x05xyz"));
    assert_string_equal(import_all(buf_str(&b), 0),
                        arena_fmt(arena,
                                  "one\n"
                                  "!invalid data at byte %zu: field length exceeds the remaining "
                                  "data; skipping the remaining 4 bytes\n",
                                  first)
                            .p);
    b.n = first;
    buf_add_str(&b, STR("\x81\x80\x80\x02")); /* A length of 4 MiB + 1. */
    assert_non_null(strstr(import_all(buf_str(&b), 0), "message is too large"));
    buf_clear(&b);
}

static void notification_log_entries_are_imported(void **state)
{
    struct import im;
    struct nflog_record e;
    struct err err;
    struct buf b;

    (void)state;
    buf_init(&b, 0);
    add_entry(&b, "{}:{}");
    add_entry(&b, "");
    add_entry(&b, "{}:{a=\"b\"}");
    im = (struct import){.records = buf_str(&b)};
    assert_int_equal(import_nflog(&im, arena, &e, &err), IMPORT_RECORD);
    assert_str_eq(e.group_key, "{}:{}");
    assert_int_equal(import_nflog(&im, arena, &e, &err), IMPORT_BAD);
    assert_non_null(strstr(err.text, "missing group key"));
    assert_int_equal(import_nflog(&im, arena, &e, &err), IMPORT_RECORD);
    assert_str_eq(e.group_key, "{}:{a=\"b\"}");
    assert_int_equal(import_nflog(&im, arena, &e, &err), IMPORT_END);
    buf_clear(&b);
}

static void chunks_contain_whole_records(void **state)
{
    size_t ends[10], at = 0;
    struct buf b;

    (void)state;
    buf_init(&b, 0);
    assert_int_equal(import_piece(buf_str(&b), 100), 0);
    for (size_t i = 0; i < ARRAY_SIZE(ends); i++) {
        add_silence(&b, "some id");
        ends[i] = b.n;
    }
    assert_int_equal(import_piece(buf_str(&b), 1), ends[0]); /* A chunk has at least one record. */
    assert_int_equal(import_piece(buf_str(&b), ends[3]), ends[3]);
    assert_int_equal(import_piece(buf_str(&b), ends[3] + 1), ends[3]);
    assert_int_equal(import_piece(buf_str(&b), MIB(1)), b.n);
    for (size_t i = 0; at < b.n; i++) {
        size_t n = import_piece(str_sub(buf_str(&b), at, b.n), ends[2]);

        assert_true(n > 0);
        at += n;
        assert_int_equal(at, i < 3 ? ends[3 * i + 2] : b.n);
    }
    /* A truncated record is included in the chunk, so that the reader reports the error. */
    buf_add_char(&b, '\x7f');
    assert_int_equal(import_piece(str_sub(buf_str(&b), ends[8], b.n), MIB(1)), b.n - ends[8]);
    buf_clear(&b);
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
        cmocka_unit_test(invalid_record_does_not_affect_its_neighbors),
        cmocka_unit_test(corrupt_length_ends_the_import),
        cmocka_unit_test(notification_log_entries_are_imported),
        cmocka_unit_test(chunks_contain_whole_records),
    };

    return cmocka_run_group_tests(tests, setup, teardown);
}
