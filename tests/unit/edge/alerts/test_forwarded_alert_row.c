/* Tests the encoding and parsing of an alert's database row and key. */
#include "edge/core/alerts/forwarded_alert_row.h"

#include "tests/lib/test.h"

#define ROW(members) \
    "{\"labels\":{\"alertname\":\"Disk \\u003cfull\\u003e\",\"job\":\"a\"}," \
    "\"annotations\":{\"text\":\"90 %, \\\"now\\\"\",\"link\":\"\"},\"generator_url\":\"/g?a&b\"," \
    "\"starts_ms\":1000,\"ends_ms\":61000,\"left_ms\":60000" members "}"

static const struct now now = {.mono_ms = 500, .wall_ms = 2000};

static void assert_all_fields(const struct alert_row *row)
{
    assert_int_equal(row->in.labels.n, 2);
    assert_str_eq(row->in.labels.v[0].name, "alertname");
    assert_str_eq(row->in.labels.v[0].value, "Disk <full>");
    assert_int_equal(row->in.annotations.n, 2);
    assert_str_eq(row->in.annotations.v[0].value, "90 %, \"now\"");
    assert_str_eq(row->in.annotations.v[1].value, "");
    assert_str_eq(row->in.generator_url, "/g?a&b");
    assert_int_equal(row->in.starts_wall_ms, 1000);
    assert_int_equal(row->in.ends_wall_ms, 61000);
}

static void row_survives_a_round_trip(void **state)
{
    struct arena *arena = arena_new(0);
    struct alerts *alerts = alerts_new(1);
    struct alert_row row;
    enum alert_change change;
    struct alert *a;
    struct err err;
    struct buf b;

    (void)state;
    assert_int_equal(alert_row_read(STR(ROW("")), arena, &row, &err), 0);
    assert_all_fields(&row);
    assert_int_equal(alerts_put(alerts, &row.in, now, &a, &change), 0);
    a->repeated = true;
    a->forwarded = true;
    buf_init(&b, 0);
    alert_row_add(&b, a, NULL, now, arena);
    assert_int_equal(alert_row_read(buf_str(&b), arena, &row, &err), 0);
    assert_all_fields(&row);
    assert_int_equal(row.left_ms, 59000);
    assert_true(row.firing && row.repeated && row.forwarded && !row.in.timeout);
    buf_clear(&b);
    alerts_free(alerts);
    arena_free(arena);
}

static void unknown_members_are_ignored_and_invalid_ones_rejected(void **state)
{
    static const struct {
        const char *text;
        bool valid;
    } cases[] = {
        {ROW(",\"later\":[{\"a\":null}],\"firing\":true"), true},
        {ROW(",\"firing\":1"), false},
        {ROW(",\"starts_ms\":\"1000\""), false},
        {ROW(",\"starts_ms\":1.5"), false},
        {ROW(",\"starts_ms\":99999999999999999999"), false},
        {ROW(",\"annotations\":{\"a\":null}"), false},
        {ROW(",\"annotations\":[]"), false},
        {ROW(",\"labels\":{}"), false},
        {ROW(",\"generator_url\":\"\xff\""), false},
        {ROW(",\"generator_url\":\""), false},
        {ROW("") " 1", false},
        {"[]", false},
        {"", false},
        {"{\"labels\":{\"a\":\"b\"},\"starts_ms\":1}", false},
    };
    struct arena *arena = arena_new(0);

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct alert_row row;
        struct err err;
        int r = alert_row_read(str_from(cases[i].text), arena, &row, &err);

        if ((r == 0) != cases[i].valid)
            fail_msg("%s: %d", cases[i].text, r);
    }
    arena_free(arena);
}

static void key_is_the_fingerprint_in_hexadecimal(void **state)
{
    char key[17];

    (void)state;
    assert_str_eq(alert_row_key(UINT64_C(0x0123456789abcdef), key), "0123456789abcdef");
    assert_str_eq(alert_row_key(0, key), "0000000000000000");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(row_survives_a_round_trip),
        cmocka_unit_test(unknown_members_are_ignored_and_invalid_ones_rejected),
        cmocka_unit_test(key_is_the_fingerprint_in_hexadecimal),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
