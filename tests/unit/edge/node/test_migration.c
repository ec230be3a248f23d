/* Tests the conversion of an edge's rows from database formats 1 and 2. test_spool.c checks the
 * resolve time that a converted spool row has. */
#include "edge/core/node/migration.h"

#include "tests/unit/edge/uplink_world.h"

#define ROW_SENDER_CLOCK 23

static bool is_removed(uint32_t kind, const char *key)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct row_op row = {.kind = kind, .key = str_from(key), .value = STR("1")};

    edge_migrate_row(&(struct row_migration){.format = 2, .arena = a}, &row);
    return row.remove;
}

static void assert_unchanged(uint32_t kind, struct str key, struct str value)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct row_op row = {.kind = kind, .key = key, .value = value};

    edge_migrate_row(&(struct row_migration){.format = 1, .arena = a}, &row);
    assert_ptr_equal(row.value.p, value.p);
    assert_false(row.remove);
}

static void the_clocks_of_senders_are_removed(void **state UNUSED)
{
    assert_true(is_removed(ROW_SENDER_CLOCK, "00000000000000a1"));
    assert_false(is_removed(EDGE_ROW_SENDER_ALERT, "00000000000000a1"));
}

static void the_records_of_supported_features_are_removed(void **state UNUSED)
{
    assert_true(is_removed(EDGE_ROW_STANDBY, "may-snooze"));
    assert_true(is_removed(EDGE_ROW_STANDBY, "message-links"));
    assert_false(is_removed(EDGE_ROW_STANDBY, "site-key"));
    assert_false(is_removed(EDGE_ROW_STANDBY, "reopen-window"));
    assert_false(is_removed(EDGE_ROW_MONITOR, "may-snooze"));
}

static void current_rows_stay_unchanged(void **state UNUSED)
{
    struct world w;

    setup(&w, FED);
    w.g[0].mode = FAKE_UNREACHABLE;
    assert_int_equal(post(&w, 0, 2, true), 200);
    assert_int_equal(post(&w, 0, 1, false), 200);
    run(&w, 2 * MS_PER_S);
    assert_true(spool_rows(&w) >= 2);
    VEC_EACH (&w.d.rows, const struct driver_row, r)
        assert_unchanged(r->kind, (struct str){r->key.p, r->key.n},
                         (struct str){r->value.p, r->value.n});
    teardown(&w);
}

static void unparsable_rows_and_other_kinds_stay_unchanged(void **state UNUSED)
{
    assert_unchanged(EDGE_ROW_SPOOL, STR("1"), STR(""));
    assert_unchanged(EDGE_ROW_SPOOL, STR("1"), STR("{\"state\":\"resolved\",\"ends_at_ms\":5"));
    assert_unchanged(EDGE_ROW_SPOOL, STR("1"), STR("{\"state\":\"resolved\",\"ends_at_ms\":[]}"));
    assert_unchanged(EDGE_ROW_MIRROR, STR("1"), STR("{\"state\":\"resolved\",\"ends_at_ms\":5}"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_clocks_of_senders_are_removed),
        cmocka_unit_test(the_records_of_supported_features_are_removed),
        cmocka_unit_test(current_rows_stay_unchanged),
        cmocka_unit_test(unparsable_rows_and_other_kinds_stay_unchanged),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
