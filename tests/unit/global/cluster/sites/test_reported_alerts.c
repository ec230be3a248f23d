/* Tests how reports change with incoming rows, and when a report of a silent stream stops keeping
 * its incident open. */
#include "global/core/state_digest.h"
#include "tests/unit/global/fixture.h"

static uint64_t send_row(struct world *w, uint64_t seq, const char *fields)
{
    char row[512];

    (void)snprintf(row, sizeof(row),
                   "{\"seq\":%lu,\"kind\":\"episode\",\"fp\":\"0000000000000007\",%s}", seq,
                   fields);
    return world_batch(w, fra_e1, UUID_A, 1, "backlog", false, seq, seq, row, "");
}

static void test_each_row_reports_the_expected_change(void **state)
{
    static const struct {
        const char *fields;
        enum report_change want;
    } cases[] = {
        {"\"episode\":1,\"state\":\"firing\"", REPORT_OPENED},
        {"\"episode\":1,\"state\":\"firing\",\"reason\":\"refresh\"", REPORT_REFRESHED},
        {"\"episode\":1,\"state\":\"firing\",\"suppressed\":\"silence:x\"", REPORT_SUPPRESSED},
        {"\"episode\":1,\"state\":\"firing\"", REPORT_UNSUPPRESSED},
        {"\"episode\":1,\"state\":\"resolved\"", REPORT_RESOLVED},
        {"\"episode\":1,\"state\":\"resolved\"", REPORT_REFRESHED},
        {"\"episode\":7,\"state\":\"firing\"", REPORT_OPENED},
        /* The resolve in between was skipped. */
        {"\"episode\":8,\"state\":\"firing\"", REPORT_OPENED},
        {"\"episode\":8,\"state\":\"resolved\"", REPORT_RESOLVED},
        /* The start of this episode was never received. */
        {"\"episode\":10,\"state\":\"resolved\"", REPORT_RESOLVED},
    };
    struct world w;

    (void)state;
    world_init(&w);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        memset(&heard, 0, sizeof(heard));
        assert_answer(&w, send_row(&w, i + 1, cases[i].fields), 200, "cursor");
        for (size_t c = 0; c < ARRAY_SIZE(heard.changes); c++)
            assert_int_equal(heard.changes[c], c == cases[i].want);
    }
    world_clear(&w);
}

/* Starts a node and has two edges of one site report the same firing alert. */
static void setup_two_edges(struct world *w)
{
    world_init(w);
    (void)world_send_row(w, fra_e1, UUID_A, 1, 7, "firing");
    (void)world_send_row(w, fra_e2, UUID_B, 1, 7, "firing");
}

static void keep_second_alive(struct world *w, int64_t until_mono_ms, uint64_t high)
{
    while (w->now.mono_ms < until_mono_ms) {
        world_run_to(w, min_i64(until_mono_ms, w->now.mono_ms + 10000));
        (void)world_heartbeat(w, fra_e2, UUID_B, high, "");
    }
}

static bool keeps_incident_open(struct world *w)
{
    struct report *report = world_report(w, UUID_A, 7);

    return report->holds_open;
}

static void test_dead_stream_is_released_by_a_later_resolve(void **state)
{
    struct world w;
    int64_t t;

    (void)state;
    setup_two_edges(&w);
    t = w.now.mono_ms;
    keep_second_alive(&w, t + 50000, 1);
    (void)world_send_row(&w, fra_e2, UUID_B, 2, 7, "resolved");
    keep_second_alive(&w, t + 89999, 2);
    assert_true(keeps_incident_open(&w)); /* The first edge may still be alive. */
    keep_second_alive(&w, t + 90000, 2);
    assert_false(keeps_incident_open(&w));
    assert_int_equal(heard.changes[REPORT_RELEASED], 1);
    world_restart(&w);
    keep_second_alive(&w, t + 90500, 2);
    assert_false(keeps_incident_open(&w));
    /* The first edge reconnects, so its report counts again. */
    (void)world_heartbeat(&w, fra_e1, UUID_A, 1, "");
    assert_true(keeps_incident_open(&w));
    assert_int_equal(heard.changes[REPORT_HELD], 1);
    world_clear(&w);
}

static void test_resolve_releases_an_already_silent_stream(void **state)
{
    struct world w;
    int64_t t;

    (void)state;
    setup_two_edges(&w);
    t = w.now.mono_ms;
    keep_second_alive(&w, t + 200000, 1);
    assert_true(keeps_incident_open(&w));
    (void)world_send_row(&w, fra_e2, UUID_B, 2, 7, "resolved");
    assert_false(keeps_incident_open(&w));
    assert_int_equal(heard.changes[REPORT_RELEASED], 1);
    world_clear(&w);
}

/* In a batch from an edge that was partitioned, only the final state of the alert counts, not the
 * intermediate states. */
static void test_only_the_final_state_of_a_batch_releases(void **state)
{
    struct world w;
    struct buf rows;

    (void)state;
    setup_two_edges(&w);
    keep_second_alive(&w, w.now.mono_ms + 200000, 1);
    buf_init(&rows, 0);
    row_text(&rows, 2, 7, 1, "resolved");
    row_text(&rows, 3, 7, 3, "firing");
    row_text(&rows, 4, 7, 3, "resolved");
    row_text(&rows, 5, 7, 5, "firing");
    assert_answer(&w, world_batch(&w, fra_e2, UUID_B, 1, "backlog", false, 2, 5, rows.p, ""), 200,
                  "cursor");
    buf_clear(&rows);
    assert_int_equal(heard.changes[REPORT_RELEASED], 0);
    assert_true(keeps_incident_open(&w));
    (void)world_send_row(&w, fra_e2, UUID_B, 6, 7, "resolved");
    assert_false(keeps_incident_open(&w));
    world_clear(&w);
}

/* Over a slow link, the resolve arrives in one batch and the new firing in a later one. */
static void test_only_the_final_state_of_a_backlog_releases(void **state)
{
    struct world w;

    (void)state;
    setup_two_edges(&w);
    world_run_to(&w, w.now.mono_ms + 200000);
    /* The row arrives before the edge's first heartbeat. */
    (void)world_send_row(&w, fra_e2, UUID_B, 2, 7, "resolved");
    assert_true(keeps_incident_open(&w));
    (void)world_heartbeat(&w, fra_e2, UUID_B, 4, "");
    assert_true(keeps_incident_open(&w));
    (void)world_send_row(&w, fra_e2, UUID_B, 3, 7, "firing");
    assert_true(keeps_incident_open(&w));
    (void)world_send_row(&w, fra_e2, UUID_B, 4, 7, "resolved");
    assert_false(keeps_incident_open(&w));
    assert_int_equal(heard.changes[REPORT_RELEASED], 1);
    world_clear(&w);
}

/* A report stays released even if the edge that reported the resolve restarts or goes silent. */
static void test_a_released_report_stays_released(void **state)
{
    struct world w;

    (void)state;
    setup_two_edges(&w);
    keep_second_alive(&w, w.now.mono_ms + 200000, 1);
    (void)world_send_row(&w, fra_e2, UUID_B, 2, 7, "resolved");
    assert_false(keeps_incident_open(&w));
    for (int restarts = 0; restarts < 2; restarts++) {
        assert_answer(&w,
                      world_post(&w, fra_e2, "heartbeats",
                                 "{\"v\":1,\"stream\":\"" UUID_B
                                 "\",\"epoch\":1,\"high\":2,\"settled\":false," PROTOCOL_MEMBER
                                 "}"),
                      200, "token");
        assert_false(keeps_incident_open(&w));
        world_run_to(&w, w.now.mono_ms + 200000);
        assert_false(keeps_incident_open(&w));
        world_restart(&w);
        assert_false(keeps_incident_open(&w));
    }
    assert_int_equal(heard.changes[REPORT_HELD], 0);
    (void)world_heartbeat(&w, fra_e1, UUID_A, 1, "");
    assert_true(keeps_incident_open(&w));
    world_clear(&w);
}

/* The second edge reported the resolve before the last heartbeat of the dead edge, so the most
 * recent report is that the alert is firing. */
static void test_an_earlier_resolve_does_not_release(void **state)
{
    struct world w;
    int64_t t;

    (void)state;
    setup_two_edges(&w);
    t = w.now.mono_ms;
    (void)world_send_row(&w, fra_e2, UUID_B, 2, 7, "resolved");
    world_run_to(&w, t + 10000);
    (void)world_heartbeat(&w, fra_e1, UUID_A, 1, "");
    keep_second_alive(&w, t + 300000, 2);
    assert_true(world_report(&w, UUID_A, 7)->stream->silent);
    assert_true(keeps_incident_open(&w));
    world_restart(&w);
    keep_second_alive(&w, t + 600000, 2);
    assert_true(keeps_incident_open(&w));
    world_clear(&w);
}

/* The node restarts before the dead stream has been declared silent. */
static void test_a_pending_release_survives_a_restart(void **state)
{
    struct world w;
    int64_t t;

    (void)state;
    setup_two_edges(&w);
    t = w.now.mono_ms;
    keep_second_alive(&w, t + 50000, 1);
    (void)world_send_row(&w, fra_e2, UUID_B, 2, 7, "resolved");
    world_restart(&w);
    keep_second_alive(&w, t + 139999, 2);
    assert_true(keeps_incident_open(&w));
    keep_second_alive(&w, t + 140000, 2);
    assert_false(keeps_incident_open(&w));
    world_clear(&w);
}

static void test_unsettled_stream_releases_nothing(void **state)
{
    struct world w;
    int64_t t;

    (void)state;
    setup_two_edges(&w);
    t = w.now.mono_ms;
    keep_second_alive(&w, t + 50000, 1);
    (void)world_send_row(&w, fra_e2, UUID_B, 2, 7, "resolved");
    keep_second_alive(&w, t + 80000, 2);
    assert_answer(&w,
                  world_post(&w, fra_e2, "heartbeats",
                             "{\"v\":1,\"stream\":\"" UUID_B
                             "\",\"epoch\":1,\"high\":2,\"settled\":false," PROTOCOL_MEMBER "}"),
                  200, "token");
    world_run_to(&w, t + 95000);
    assert_true(keeps_incident_open(&w));
    keep_second_alive(&w, t + 100000, 2); /* The second edge is settled again. */
    assert_false(keeps_incident_open(&w));
    world_clear(&w);
}

/* A stream that never reported the alert cannot release it. */
static void test_stream_without_the_alert_releases_nothing(void **state)
{
    struct world w;

    (void)state;
    world_init(&w);
    (void)world_send_row(&w, fra_e1, UUID_A, 1, 7, "firing");
    keep_second_alive(&w, w.now.mono_ms + 300000, 0);
    assert_true(keeps_incident_open(&w));
    world_clear(&w);
}

/* The edge loses its database and reconnects with a new stream. */
static void test_new_stream_of_the_same_edge_releases_old_reports(void **state)
{
    struct world w;

    (void)state;
    world_init(&w);
    (void)world_send_row(&w, fra_e1, UUID_A, 1, 7, "firing");
    (void)world_send_row(&w, fra_e1, UUID_A, 2, 8, "firing");
    (void)world_send_row(&w, fra_e1, UUID_C, 1, 8, "firing");
    world_run_to(&w, w.now.mono_ms + 90000);
    assert_true(keeps_incident_open(&w));
    (void)world_heartbeat(&w, fra_e1, UUID_C, 2, ""); /* One row has not arrived yet. */
    assert_true(keeps_incident_open(&w));
    (void)world_heartbeat(&w, fra_e1, UUID_C, 1, "");
    assert_false(keeps_incident_open(&w));
    /* The new stream also reports alert 8 as firing. */
    assert_true(world_report(&w, UUID_A, 8)->holds_open);
    world_clear(&w);
}

static void test_reports_are_restored_after_a_restart(void **state)
{
    struct world w;
    uint64_t digest;
    struct report *report;

    (void)state;
    world_init(&w);
    (void)send_row(&w, 1,
                   "\"episode\":1,\"state\":\"firing\",\"suppressed\":\"silence:é\",\"labels\":{"
                   "\"alertname\":\"A\",\"b\":\"<\\u0000\\\"\"},\"annotations\":{\"s\":\"t\"},"
                   "\"generator_url\":\"http://x/?a=b&c\",\"starts_at_ms\":5,\"first_seen_ms\":6,"
                   "\"transitions\":3");
    digest = global_digest_alerts(world_global(&w));
    world_restart(&w);
    assert_true(global_digest_alerts(world_global(&w)) == digest);
    report = world_report(&w, UUID_A, 7);
    assert_str_eq(report->s.generator_url, "http://x/?a=b&c");
    assert_str_eq(labels_get(report->s.annotations, STR("s")), "t");
    assert_int_equal(report->s.transitions, 3);
    assert_int_equal(report->s.first_seen_wall_ms, 6);
    assert_true(report->holds_open);
    world_clear(&w);
}

static void test_orphaned_reports_are_deleted_after_an_hour(void **state)
{
    struct world w;

    (void)state;
    world_init(&w);
    (void)world_send_row(&w, fra_e1, UUID_A, 1, 7, "resolved");
    world_run_to(&w, w.now.mono_ms + REPORT_ORPHAN_MS - 1);
    assert_non_null(world_report(&w, UUID_A, 7));
    world_run_to(&w, w.now.mono_ms + 1);
    assert_null(world_report(&w, UUID_A, 7));
    (void)world_send_row(&w, fra_e1, UUID_A, 2, 8, "resolved");
    world_restart(&w);
    world_run_to(&w, w.now.mono_ms + REPORT_ORPHAN_MS);
    assert_null(world_report(&w, UUID_A, 8));
    world_restart(&w);
    assert_int_equal(report_count(world_global(&w)), 0);
    world_clear(&w);
}

static void test_damaged_rows_are_skipped(void **state)
{
    static const struct {
        uint32_t kind;
        const char *key, *value;
    } rows[] = {
        {GLOBAL_ROW_META, "directives", "{\"epoch\":\"x\"}"},
        {GLOBAL_ROW_META, "node", "{"},
        {GLOBAL_ROW_SITE, "Bad Site", "{}"},
        {GLOBAL_ROW_STREAM, UUID_B, "{\"site\":\"x\"}"},
        {GLOBAL_ROW_STREAM, UUID_C,
         "{\"site\":\"a\",\"group\":\"main\",\"node\":\"n\",\"cursor\":5,\"live\":[3,4]}"},
        {GLOBAL_ROW_REPORT, UUID_C " 0000000000000007", "{}"},
        {GLOBAL_ROW_REPORT, UUID_A " 0000000000000009", "{\"seq\":1}"},
        {GLOBAL_ROW_MIRROR, "x", "{}"},
        {99, "x", "{}"},
    };
    struct world w;

    (void)state;
    world_init(&w);
    (void)world_send_row(&w, fra_e1, UUID_A, 1, 7, "firing");
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct row_copy r = {.kind = rows[i].kind,
                             .key = xstrdup(rows[i].key),
                             .key_n = strlen(rows[i].key),
                             .value = xstrdup(rows[i].value),
                             .value_n = strlen(rows[i].value)};

        rows_apply(&w.disk, &r);
        free(r.key);
        free(r.value);
    }
    world_restart(&w);
    assert_int_equal(node_context(world_global(&w))->rows_damaged, ARRAY_SIZE(rows));
    assert_true(keeps_incident_open(&w));
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_row_reports_the_expected_change),
        cmocka_unit_test(test_dead_stream_is_released_by_a_later_resolve),
        cmocka_unit_test(test_resolve_releases_an_already_silent_stream),
        cmocka_unit_test(test_only_the_final_state_of_a_batch_releases),
        cmocka_unit_test(test_only_the_final_state_of_a_backlog_releases),
        cmocka_unit_test(test_a_released_report_stays_released),
        cmocka_unit_test(test_an_earlier_resolve_does_not_release),
        cmocka_unit_test(test_a_pending_release_survives_a_restart),
        cmocka_unit_test(test_unsettled_stream_releases_nothing),
        cmocka_unit_test(test_stream_without_the_alert_releases_nothing),
        cmocka_unit_test(test_new_stream_of_the_same_edge_releases_old_reports),
        cmocka_unit_test(test_reports_are_restored_after_a_restart),
        cmocka_unit_test(test_orphaned_reports_are_deleted_after_an_hour),
        cmocka_unit_test(test_damaged_rows_are_skipped),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
