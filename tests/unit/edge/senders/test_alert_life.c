/* The life of a sender's alert at one edge: storage, limits and manual resolves. */
#include "tests/unit/edge/senders/sender_site.h"

#include "common/core/escalation/standby_id.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/uplink/uplink.h"

static const char *metrics(struct driver *d)
{
    return edge_call_api(d, "GET", "/metrics", "", "")->body.p;
}

static void test_an_alert_outlives_restarts_and_its_sender(void **state UNUSED)
{
    struct driver d;

    edge_setup(&d, AM, SITE_WITH(""));
    (void)trigger(&d, 1);
    (void)trigger_with(&d, 2, "P5", 1);
    d.now.wall_ms += 1000 * MS_PER_DAY;
    edge_restart(&d, AM, SITE);
    driver_advance(&d, MS_PER_H);
    assert_int_equal(status(&d, resolve(&d, 1)), 401);
    assert_true(firing(&d, 1) != NULL && firing(&d, 2) != NULL);
    edge_teardown(&d);
}

static void test_the_response_waits_for_the_commit(void **state UNUSED)
{
    struct driver d;
    uint64_t request;

    edge_setup(&d, AM, SITE_WITH(""));
    d.manual_store = true;
    request = trigger_with(&d, 1, "P5", 1);
    assert_int_equal(status(&d, request), 0);
    driver_stored(&d, d.txn, STORE_OK);
    assert_int_equal(status(&d, request), 202);
    request = trigger(&d, 2);
    driver_stored(&d, d.txn, STORE_FULL);
    assert_int_equal(status(&d, request), 503);
    assert_non_null(firing(&d, 2));
    edge_teardown(&d);
}

static void test_the_rate_limit_recovers_and_exempts_resolves(void **state UNUSED)
{
    struct driver d;

    edge_setup(&d, AM, SITE_WITH("max_events_per_minute: 3,"));
    for (size_t key = 0; key < 4; key++)
        assert_int_equal(status(&d, trigger(&d, key)), key < 3 ? 202 : 429);
    assert_int_equal(status(&d, resolve(&d, 0)), 202);
    assert_int_equal(status(&d, resolve(&d, 9)), 429);
    driver_advance(&d, 20 * MS_PER_S);
    assert_int_equal(status(&d, trigger(&d, 4)), 202);
    assert_int_equal(status(&d, trigger(&d, 5)), 429);
    driver_advance(&d, MS_PER_MIN);
    assert_int_equal(status(&d, trigger_with(&d, 6, "P1", 4000)), 202);
    assert_int_equal(status(&d, trigger(&d, 7)), 429);
    edge_teardown(&d);
}

static void test_bytes_and_tombstones_are_limited(void **state UNUSED)
{
    struct driver d;

    edge_setup(&d, AM, SITE_WITH("max_bytes: 4KiB, max_resolved_alerts: 10,"));
    assert_int_equal(status(&d, trigger_with(&d, 1, "P1", 3000)), 202);
    assert_int_equal(status(&d, trigger_with(&d, 2, "P1", 3000)), 429);
    assert_int_equal(status(&d, trigger_with(&d, 1, "P1", 4000)), 429);
    for (size_t key = 10; key < 50; key++)
        assert_int_equal(status(&d, resolve(&d, key)), 202);
    driver_advance(&d, 5 * MS_PER_S);
    edge_restart(&d, AM, SITE);
    assert_contains(metrics(&d), "tocsin_sender_resolved_alerts{sender=\"tool\"} 9\n");
    d.now.wall_ms += 91 * MS_PER_DAY;
    edge_restart(&d, AM, SITE);
    assert_contains(metrics(&d), "tocsin_sender_resolved_alerts{sender=\"tool\"} 0\n");
    assert_non_null(firing(&d, 1));
    edge_teardown(&d);
}

static void test_alerts_are_forwarded_once_the_spool_has_room(void **state UNUSED)
{
    struct fake_global g;
    struct driver d;

    edge_setup(&d, AM, SITE_WITH("") "spool: {max_bytes: 1MiB}\n");
    for (size_t key = 0; key < 300; key++)
        assert_int_equal(status(&d, trigger_with(&d, key, "P1", 4000)), 202);
    assert_false(firing(&d, 299)->forwarded);
    for (size_t key = 0; key < 200; key++)
        (void)resolve(&d, key);
    fake_global_init(&g, "g1");
    fake_globals_run(&g, 1, &d, MS_PER_MIN);
    assert_int_equal(fake_global_firing(&g), 100);
    fake_global_clear(&g);
    edge_teardown(&d);
}

static uint64_t firing_id(struct driver *d, size_t key)
{
    const struct alert *a = firing(d, key);

    return a != NULL ? standby_site_firing_id(STR("fra1"), a->fp, a->starts_wall_ms) : 0;
}

static void
test_a_trigger_before_the_mirror_of_a_manual_resolve_starts_a_new_firing(void **state UNUSED)
{
    for (int64_t ahead_ms = -30 * MS_PER_S; ahead_ms <= 30 * MS_PER_S; ahead_ms += 30 * MS_PER_S) {
        struct fake_global g;
        struct driver d;
        char mirror[500];
        uint64_t second;

        edge_setup(&d, AM, SITE_WITH(""));
        fake_global_init(&g, "g1");
        g.wall_offset_ms = d.now.wall_ms - d.now.mono_ms + ahead_ms;
        for (size_t i = 0; i < 4; i++) {
            (void)trigger(&d, i % 2);
            fake_globals_run(&g, 1, &d, 5 * MS_PER_S);
        }
        second = firing_id(&d, 1);
        (void)snprintf(mirror, sizeof(mirror),
                       "[{\"incident\":\"0123456789abcdef\",\"origin\":\"g1\",\"epoch\":1,\"ver\":"
                       "1,\"mac\":\"%064d\","
                       "\"body\":\"{\\\"state\\\":\\\"resolved\\\",\\\"resolved_at_ms\\\":%ld,"
                       "\\\"forced_alerts\\\":[\\\"%016lx\\\",\\\"%016lx\\\"]}\"}]",
                       0, d.now.wall_ms + ahead_ms, firing_id(&d, 0), second);
        (void)trigger(&d, 1);
        fake_globals_run(&g, 1, &d, 20 * MS_PER_S);
        g.mirrors = xstrdup(mirror);
        g.mirrors_upto = 1;
        fake_globals_run(&g, 1, &d, 5 * MS_PER_S);
        assert_null(firing(&d, 0));
        assert_true(firing(&d, 1) != NULL && firing_id(&d, 1) != second);
        fake_global_clear(&g);
        edge_teardown(&d);
    }
}

static const char *alerts(struct driver *d)
{
    return edge_call_api(d, "GET", "/api/v2/alerts", "", "")->body.p;
}

static void test_a_rejected_trigger_is_replaced_by_an_alarm(void **state UNUSED)
{
    struct fake_global g;
    struct driver d;

    edge_setup(&d, AM, SITE_WITH("max_events_per_minute: 1,"));
    fake_global_init(&g, "g1");
    (void)trigger(&d, 1);
    /* None of these events would have paged. */
    assert_int_equal(status(&d, trigger(&d, 1)), 429);
    assert_int_equal(status(&d, resolve(&d, 2)), 429);
    assert_int_equal(status(&d, trigger_with(&d, 2, "P5", 1)), 429);
    assert_int_equal(edge_call_api(&d, "POST", "/v2/alerts/1/close", "apiKey=abc", "{}")->status,
                     422);
    fake_globals_run(&g, 1, &d, 5 * MS_PER_S);
    assert_int_equal(fake_global_firing(&g), 1);

    assert_int_equal(status(&d, trigger(&d, 2)), 429);
    assert_int_equal(status(&d, trigger(&d, 3)), 429);
    fake_globals_run(&g, 1, &d, 50 * MS_PER_MIN);
    assert_int_equal(fake_global_firing(&g), 2);
    assert_int_equal(edge_call_api(&d, "POST", "/v2/alerts", "apiKey=abc", "{")->status, 400);
    edge_restart(&d, AM, SITE_WITH(""));
    fake_globals_run(&g, 1, &d, 50 * MS_PER_MIN);
    assert_int_equal(fake_global_firing(&g), 2);
    fake_globals_run(&g, 1, &d, 20 * MS_PER_MIN);
    assert_int_equal(fake_global_firing(&g), 1);
    assert_null(strstr(alerts(&d), "Rejected"));
    fake_global_clear(&g);
    edge_teardown(&d);
}

static void test_an_unknown_key_raises_only_a_local_alarm(void **state UNUSED)
{
    struct fake_global g;
    struct driver d;

    edge_setup(&d, AM, SITE);
    assert_int_equal(status(&d, trigger(&d, 1)), 401);
    assert_null(strstr(alerts(&d), "Rejected"));
    edge_reconfigure(&d, AM, SITE_WITH("") "forward: {matchers: ['severity=~\".+\"']}\n");
    assert_int_equal(edge_call_api(&d, "POST", "/v2/alerts", "apiKey=wrong", "{}")->status, 401);
    assert_contains(alerts(&d), "TocsinEventsRejected");
    fake_global_init(&g, "g1");
    fake_globals_run(&g, 1, &d, 5 * MS_PER_S);
    assert_int_equal(fake_global_firing(&g), 0);
    fake_global_clear(&g);
    edge_teardown(&d);
}

static void test_resolve_after_counts_from_the_last_event(void **state UNUSED)
{
    struct driver d;

    edge_setup(&d, AM, SITE_WITH("resolve_after: 10m,"));
    (void)trigger(&d, 1);
    driver_advance(&d, 5 * MS_PER_MIN);
    (void)trigger(&d, 1);
    driver_advance(&d, 5 * MS_PER_MIN);
    edge_restart(&d, AM, SITE_WITH("resolve_after: 10m,"));
    driver_advance(&d, 4 * MS_PER_MIN);
    assert_non_null(firing(&d, 1));
    driver_advance(&d, 70 * MS_PER_S);
    assert_null(firing(&d, 1));
    edge_teardown(&d);
}

static void test_a_key_keeps_its_labels_within_the_reopen_window(void **state UNUSED)
{
    struct driver d;
    uint64_t fp;

    edge_setup(&d, AM, SITE_WITH(""));
    (void)trigger(&d, 1);
    fp = firing(&d, 1)->fp;
    for (int64_t minutes = 4; minutes <= 6; minutes += 2) {
        (void)resolve(&d, 1);
        driver_advance(&d, minutes * MS_PER_MIN);
        edge_restart(&d, AM, SITE_WITH(""));
        (void)trigger(&d, 1);
        assert_int_equal(firing(&d, 1)->fp == fp, minutes < 5);
    }
    edge_teardown(&d);
}

static uint64_t first_episode(struct driver *d)
{
    struct spool_row row;

    assert_true(
        spool_newest(uplink_spool(edge_uplink(edge_of(d->engine))), firing(d, 1)->fp, &row));
    return row.chain.first_episode;
}

static void test_a_higher_priority_begins_one_new_firing(void **state UNUSED)
{
    struct driver d;
    uint64_t raised;

    edge_setup(&d, AM, SITE_WITH(""));
    (void)trigger_with(&d, 1, "P2", 1);
    (void)trigger_with(&d, 1, "P3", 2);
    assert_int_equal(first_episode(&d), 1);
    (void)trigger_with(&d, 1, "P1", 1);
    raised = first_episode(&d);
    assert_true(raised > 1);
    edge_restart(&d, AM, SITE_WITH(""));
    (void)trigger_with(&d, 1, "P1", 2);
    assert_int_equal(first_episode(&d), raised);
    edge_teardown(&d);
}

static void test_a_label_counts_the_rises_of_the_priority(void **state UNUSED)
{
    static const struct {
        bool reopens;
        const char *priority, *rises;
    } events[] = {{false, "P4", ""}, {false, "P3", "1"}, {false, "P4", "1"}, {false, "P3", "1"},
                  {true, "P3", "1"}, {true, "P2", "2"},  {true, "P3", "2"},  {false, "P2", "3"}};
    struct driver d;

    edge_setup(&d, AM, SITE_WITH(""));
    for (size_t i = 0; i < ARRAY_SIZE(events); i++) {
        if (events[i].reopens)
            (void)resolve(&d, 1);
        driver_advance(&d, MS_PER_S);
        (void)trigger_with(&d, 1, events[i].priority, 1);
        assert_true(str_eq_c(alert_label(firing(&d, 1), STR("severity_rises")), events[i].rises));
    }
    edge_teardown(&d);
}

static void notify_as_grafana(struct driver *d, const char *state, int start_hour)
{
    char body[200];

    (void)snprintf(body, sizeof(body),
                   "{\"alerts\":[{\"status\":\"%s\",\"fingerprint\":\"1\",\"labels\":{\"a\":\"b\"},"
                   "\"startsAt\":\"2025-12-31T%02d:00:00Z\"}]}",
                   state, start_hour);
    assert_int_equal(edge_call_api(d, "POST", "/webhooks/grafana", "apiKey=abc", body)->status,
                     200);
    driver_advance(d, MS_PER_S);
}

static void test_a_later_start_after_a_short_gap_begins_a_new_firing(void **state UNUSED)
{
    struct driver d;

    edge_setup(&d, AM, SITE_WITH(""));
    notify_as_grafana(&d, "firing", 1);
    notify_as_grafana(&d, "resolved", 1);
    notify_as_grafana(&d, "firing", 1);
    assert_int_equal(first_episode(&d), 1);
    notify_as_grafana(&d, "resolved", 1);
    notify_as_grafana(&d, "firing", 2);
    assert_true(first_episode(&d) > 1);
    edge_teardown(&d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_higher_priority_begins_one_new_firing),
        cmocka_unit_test(test_a_label_counts_the_rises_of_the_priority),
        cmocka_unit_test(test_a_later_start_after_a_short_gap_begins_a_new_firing),
        cmocka_unit_test(test_an_alert_outlives_restarts_and_its_sender),
        cmocka_unit_test(test_the_response_waits_for_the_commit),
        cmocka_unit_test(test_the_rate_limit_recovers_and_exempts_resolves),
        cmocka_unit_test(test_bytes_and_tombstones_are_limited),
        cmocka_unit_test(test_alerts_are_forwarded_once_the_spool_has_room),
        cmocka_unit_test(test_a_trigger_before_the_mirror_of_a_manual_resolve_starts_a_new_firing),
        cmocka_unit_test(test_a_rejected_trigger_is_replaced_by_an_alarm),
        cmocka_unit_test(test_an_unknown_key_raises_only_a_local_alarm),
        cmocka_unit_test(test_resolve_after_counts_from_the_last_event),
        cmocka_unit_test(test_a_key_keeps_its_labels_within_the_reopen_window),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
