/* Fuzzes the reader of the edge's alert log. */
#include "tests/fuzz/fuzz.h"

#include "edge/core/alerts/unforwarded_alert_log.h"

static void assert_same(uint64_t fp, struct alert_row *again, void *arg)
{
    struct alert_row *row = arg;

    assert(fp == labels_fingerprint(row->in.labels));
    assert(labels_eq(again->in.labels, row->in.labels));
    assert(labels_eq(again->in.annotations, row->in.annotations));
    assert(str_eq(again->in.generator_url, row->in.generator_url));
    assert(again->firing == row->firing);
    row->forwarded = true; /* Used here to record that the callback ran. */
}

/* Checks that an alert that was parsed survives a write and read round trip. */
static void check_round_trip(uint64_t fp, struct alert_row *row, void *arg)
{
    struct alert_log_block block = {.bytes = BUF_EMPTY};
    struct alert_log_reader reader = {0};
    struct alerts *t = alerts_new(1);
    struct arena *arena CLEARED_ARENA = arena_new(0);
    struct alert *a;

    (void)fp;
    (void)arg;
    /* An edge does the same. */
    row->in.starts_wall_ms = min_i64(row->in.starts_wall_ms, row->in.ends_wall_ms);
    assert(alerts_restore(t, &row->in, row->firing, 1000, (struct now){0}, &a) == 0);
    alert_log_add_alert(&block, a, (struct now){0});
    assert(alert_log_read(&reader, alert_log_value(&block, arena), assert_same, row, NULL) == 0);
    assert(row->forwarded);
    alert_log_reader_clear(&reader);
    alert_log_block_clear(&block);
    alerts_free(t);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct alert_log_reader reader = {0};
    struct err err = {0};

    if (alert_log_read(&reader, fuzz_text(data, size), check_round_trip, NULL, &err) < 0)
        assert(err.text[0] != '\0');
    alert_log_reader_clear(&reader);
    return 0;
}
