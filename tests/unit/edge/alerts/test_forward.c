/* Tests how the edge stores forwarded alerts, that it responds only when they are durable, and the
 * grace period that they get after a restart. */
#include "common/core/alerts/alert_table.h"
#include "edge/core/node/node.h"
#include "edge/core/node/rows.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/uplink/uplink.h"
#include "tests/lib/edge_setup.h"
#include "tests/lib/test.h"

#define CONFIG \
    "route: {receiver: team, group_wait: 0s, group_by: [alertname]}\n" \
    "receivers: [{name: team, webhook_configs: [{url: 'http://team.example/'}]}]\n"
#define CONFIG_NO_INTEGRATIONS \
    "route: {receiver: nobody, group_wait: 0s}\nreceivers: [{name: nobody}]\n"
#define FEDERATION \
    "version: 1\n" \
    "site: fra1\n" \
    "uplink:\n" \
    "  trust_domain: example.org\n" \
    "  tls: {cert_file: edge.pem, key_file: edge.key, ca_file: ca.pem}\n" \
    "  globals: [{name: g1, url: 'https://g1:9195'}]\n"

#define CRITICAL "[{\"labels\":{\"alertname\":\"Down\",\"severity\":\"critical\"}}]"
#define WARNING "[{\"labels\":{\"alertname\":\"Slow\",\"severity\":\"warning\"}}]"
#define CRITICAL_ENDED \
    "[{\"labels\":{\"alertname\":\"Down\",\"severity\":\"critical\"}," \
    "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-01-01T00:00:00Z\"}]"

/* Returns the alert that the test posted, or NULL. It skips the alarms that the edge raises because
 * no global node responds in these tests. */
static const struct alert *find_test_alert(struct driver *d)
{
    const struct edge *e = edge_of(d->engine);
    const struct alert *a = alerts_from(edge_alerts(e), 0);

    while (a != NULL && !str_eq_c(alert_label(a, STR("alertname")), "Down") &&
           !str_eq_c(alert_label(a, STR("alertname")), "Slow"))
        a = alerts_from(edge_alerts(e), a->fp + 1);
    return a;
}

/* Returns the in-flight notification for the Down alert, or NULL if there is none. */
static const struct driver_send *find_test_send(struct driver *d)
{
    const struct driver_send *s = NULL;

    for (size_t i = 0; s == NULL && i < driver_open_sends(d); i++) {
        if (strstr(driver_open_send(d, i)->body.p, "\"alertname\":\"Down\"") != NULL)
            s = driver_open_send(d, i);
    }
    return s;
}

static void every_firing_alert_is_stored(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    edge_post(&d, WARNING);
    assert_int_equal(edge_stored_alerts(&d), 1);
    edge_post(&d, CRITICAL);
    assert_int_equal(edge_stored_alerts(&d), 2);
    edge_teardown(&d);
}

static void only_forwarded_alerts_are_written_immediately(void **state)
{
    struct driver d;
    unsigned before;

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    before = d.txns_delayable;
    edge_post(&d, WARNING);
    assert_int_equal(d.txns_delayable, before + 1);
    edge_post(&d, CRITICAL);
    assert_int_equal(d.txns_delayable, before + 1);
    edge_teardown(&d);
}

static void response_waits_for_the_disk(void **state)
{
    struct driver d;
    uint64_t first, again, other;

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    d.manual_store = true;
    first = driver_request(&d, "POST", "/api/v2/alerts", "", CRITICAL);
    assert_null(driver_reply(&d, first));
    again = driver_request(&d, "POST", "/api/v2/alerts", "", CRITICAL);
    /* A duplicate post also waits, because its 200 would promise durability too. */
    assert_null(driver_reply(&d, again));
    other = driver_request(&d, "POST", "/api/v2/alerts", "", WARNING);
    assert_int_equal(driver_reply(&d, other)->status, 200);
    driver_stored(&d, d.txn, STORE_OK);
    assert_int_equal(driver_reply(&d, first)->status, 200);
    assert_int_equal(driver_reply(&d, again)->status, 200);
    assert_int_equal(edge_post(&d, CRITICAL), 200); /* Resending a stored alert does not wait. */
    edge_teardown(&d);
}

static void database_failure_returns_503_but_still_notifies(void **state)
{
    struct driver d;
    uint64_t id;

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    d.manual_store = true;
    id = driver_request(&d, "POST", "/api/v2/alerts", "", CRITICAL);
    driver_settle(&d);
    assert_non_null(find_test_send(&d));
    driver_stored(&d, d.txn, STORE_FULL);
    assert_int_equal(driver_reply(&d, id)->status, 503);
    assert_non_null(strstr(driver_reply(&d, id)->headers.p, "Retry-After: "));
    /* The alert is in memory, but it is still not durable. */
    assert_int_equal(edge_post(&d, CRITICAL), 503);
    assert_int_equal(edge_post(&d, WARNING), 200);
    edge_teardown(&d);
}

/* The database reports all failed transactions in a single result. */
static void one_database_failure_fails_all_waiting_requests(void **state)
{
    struct driver d;
    uint64_t first, second;

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    d.manual_store = true;
    first = driver_request(&d, "POST", "/api/v2/alerts", "", CRITICAL);
    second = driver_request(&d, "POST", "/api/v2/alerts", "",
                            "[{\"labels\":{\"alertname\":\"Other\",\"severity\":\"critical\"}}]");
    driver_stored(&d, d.txn, STORE_FULL);
    assert_int_equal(driver_reply(&d, second)->status, 503);
    assert_non_null(driver_reply(&d, first));
    assert_int_equal(driver_reply(&d, first)->status, 503);
    edge_teardown(&d);
}

/* If a post has both valid and invalid alerts, the response waits until the valid ones are on
 * disk. */
static void mixed_post_is_answered_400_after_the_commit(void **state)
{
    static const char mixed[] =
        "[{\"labels\":{}},{\"labels\":{\"alertname\":\"Down\",\"severity\":\"critical\"}}]";
    struct driver d;
    uint64_t id;

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    d.manual_store = true;
    id = driver_request(&d, "POST", "/api/v2/alerts", "", mixed);
    driver_settle(&d);
    assert_null(driver_reply(&d, id));
    driver_stored(&d, d.txn, STORE_OK);
    assert_int_equal(driver_reply(&d, id)->status, 400);
    assert_string_equal(driver_reply(&d, id)->body.p, "\"at least one label pair required\"\n");
    edge_teardown(&d);

    edge_setup(&d, CONFIG, FEDERATION);
    d.manual_store = true;
    id = driver_request(&d, "POST", "/api/v2/alerts", "", mixed);
    driver_stored(&d, d.txn, STORE_FULL);
    /* The status must be 503, because the client would not retry after a 400. */
    assert_int_equal(driver_reply(&d, id)->status, 503);
    edge_teardown(&d);
}

/* A hanging commit delays only the HTTP response. */
static void hanging_disk_delays_no_notification(void **state)
{
    struct driver d;
    uint64_t id;

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    d.manual_store = true;
    id = driver_request(&d, "POST", "/api/v2/alerts", "", CRITICAL);
    driver_settle(&d);
    assert_non_null(find_test_send(&d));
    driver_advance(&d, MS_PER_MIN);
    assert_null(driver_reply(&d, id));
    edge_teardown(&d);
}

/* When the database has space again, a rejected alert becomes durable only once its rewritten rows
 * are committed. */
static void response_waits_for_rewritten_rows(void **state)
{
    struct driver d;
    uint64_t id;

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    d.manual_store = true;
    driver_request(&d, "POST", "/api/v2/alerts", "", CRITICAL);
    driver_stored(&d, d.txn, STORE_FULL);
    driver_request(&d, "POST", "/api/v2/alerts", "",
                   "[{\"labels\":{\"alertname\":\"Other\",\"severity\":\"critical\"}}]");
    driver_stored(&d, d.txn, STORE_OK);
    id = driver_request(&d, "POST", "/api/v2/alerts", "", CRITICAL);
    assert_null(driver_reply(&d, id));
    driver_stored(&d, d.txn, STORE_OK);
    assert_int_equal(driver_reply(&d, id)->status, 200);
    edge_teardown(&d);
}

static void rejected_rows_are_written_again(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    d.manual_store = true;
    driver_request(&d, "POST", "/api/v2/alerts", "", CRITICAL);
    driver_stored(&d, d.txn, STORE_FULL);
    for (size_t i = d.rows.n; i > 0; i--) {
        /* Drop the alert's row, as if it had never been written. */
        if (d.rows.v[i - 1].kind == EDGE_ROW_ALERT) {
            free(d.rows.v[i - 1].key.p);
            free(d.rows.v[i - 1].value.p);
            memmove(&d.rows.v[i - 1], &d.rows.v[i], (d.rows.n - i) * sizeof(d.rows.v[0]));
            d.rows.n--;
        }
    }
    driver_stored(&d, d.txn, STORE_OK);
    assert_int_equal(edge_stored_alerts(&d), 1);
    edge_teardown(&d);
}

/* The database rejected the resolve, but all receivers were notified, so the alert could be garbage
 * collected. It must stay until the resolve is durable, so that a resent resolve gets the correct
 * status code. */
static void unstored_resolve_survives_garbage_collection(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    edge_post(&d, CRITICAL);
    driver_settle(&d);
    driver_deliver(&d, find_test_send(&d)->id, 200);
    d.manual_store = true;
    driver_request(&d, "POST", "/api/v2/alerts", "", CRITICAL_ENDED);
    driver_stored(&d, d.txn, STORE_FULL);
    driver_advance(&d, 5 * MS_PER_MIN);
    driver_deliver(&d, find_test_send(&d)->id, 200);
    driver_advance(&d, EDGE_ALERTS_GC_MS_DEFAULT);
    assert_non_null(find_test_alert(&d));
    assert_null(find_test_alert(&d)->groups); /* No group keeps the alert in memory. */
    assert_int_equal(edge_post(&d, CRITICAL_ENDED), 503);
    driver_stored(&d, d.txn, STORE_OK);
    driver_stored(&d, d.txn, STORE_OK);
    assert_int_equal(edge_post(&d, CRITICAL_ENDED), 200);
    driver_advance(&d, EDGE_ALERTS_GC_MS_DEFAULT);
    assert_null(find_test_alert(&d));
    edge_teardown(&d);
}

/* A resolved alert must survive garbage collection while its commit is in progress, even if the
 * collection is due in the same step that receives the resolve. */
static void uncommitted_resolve_survives_garbage_collection(void **state)
{
    struct driver d;
    uint64_t first, again;

    (void)state;
    edge_setup(&d, CONFIG_NO_INTEGRATIONS, FEDERATION);
    edge_post(&d, CRITICAL);
    driver_settle(&d);
    d.manual_store = true;
    d.now.mono_ms += EDGE_ALERTS_GC_MS_DEFAULT; /* Advance the clock without stepping the engine. */
    first = driver_request(&d, "POST", "/api/v2/alerts", "", CRITICAL_ENDED);
    again = driver_request(&d, "POST", "/api/v2/alerts", "", CRITICAL_ENDED);
    assert_null(driver_reply(&d, first));
    assert_null(driver_reply(&d, again));
    driver_stored(&d, d.txn, STORE_OK);
    assert_int_equal(driver_reply(&d, first)->status, 200);
    assert_int_equal(driver_reply(&d, again)->status, 200);
    edge_teardown(&d);
}

static void resent_alert_gets_a_grace_period_after_a_restart(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    edge_post(&d, "[{\"labels\":{\"alertname\":\"Down\",\"severity\":\"critical\"},"
                  "\"startsAt\":\"2025-12-31T00:00:00Z\",\"endsAt\":\"2026-01-01T00:00:30Z\"}]");
    edge_post(&d, "[{\"labels\":{\"alertname\":\"Down\",\"severity\":\"critical\"},"
                  "\"annotations\":{\"s\":\"t\",\"e\":\"\"},\"generatorURL\":\"http://p/\","
                  "\"startsAt\":\"2025-12-31T00:00:00Z\",\"endsAt\":\"2026-01-01T00:01:00Z\"}]");
    driver_settle(&d);
    driver_deliver(&d, find_test_send(&d)->id, 200);
    driver_advance(&d, 50 * MS_PER_S);
    edge_restart(&d, CONFIG, FEDERATION);
    assert_true(find_test_alert(&d)->firing && find_test_alert(&d)->forwarded);
    assert_int_equal(find_test_alert(&d)->starts_wall_ms, DRIVER_WALL_START - MS_PER_DAY);
    assert_true(str_eq_c(alert_generator_url(find_test_alert(&d), d.arena), "http://p/"));
    /* The alert had one minute left when it was stored, but it gets a grace period of five. */
    driver_advance(&d, 5 * MS_PER_MIN - 1);
    assert_true(find_test_alert(&d)->firing);
    assert_null(find_test_send(&d)); /* The notification log shows that the team was notified. */
    driver_advance(&d, 1);
    assert_false(find_test_alert(&d)->firing);
    driver_advance(&d, 5 * MS_PER_MIN);
    assert_non_null(find_test_send(&d));
    assert_non_null(strstr(find_test_send(&d)->body.p, "all alerts resolved"));
    edge_teardown(&d);
}

static void resolved_alert_stays_resolved_after_a_restart(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    edge_post(&d, CRITICAL);
    driver_settle(&d);
    driver_deliver(&d, find_test_send(&d)->id, 200);
    edge_post(&d, CRITICAL_ENDED);
    edge_restart(&d, CONFIG, FEDERATION);
    driver_settle(&d);
    assert_false(find_test_alert(&d)->firing);
    /* The resolved notification waits for the group's next flush. */
    assert_null(find_test_send(&d));
    driver_advance(&d, 5 * MS_PER_MIN);
    assert_non_null(find_test_send(&d));
    assert_non_null(strstr(find_test_send(&d)->body.p, "\"status\":\"resolved\""));
    driver_deliver(&d, find_test_send(&d)->id, 200);
    driver_advance(&d, MS_PER_H); /* Garbage collection removes the alert and its row. */
    /* The remaining row is the edge's alarm that its uplink is down. */
    assert_int_equal(edge_stored_alerts(&d), 1);
    assert_null(find_test_alert(&d));
    edge_teardown(&d);
}

static void assert_resolved_at(struct driver *d, int64_t wall_ms)
{
    struct spool_row row;
    char want[64];

    assert_true(
        spool_newest(uplink_spool(edge_uplink(edge_of(d->engine))), find_test_alert(d)->fp, &row));
    assert_false(row.firing);
    (void)snprintf(want, sizeof(want), "\"ends_at_ms\":%lld", (long long)wall_ms);
    assert_non_null(memmem(row.json.p, row.json.n, want, strlen(want)));
}

/* The sender's clock is one hour behind the edge's. Its endsAt is accepted because it is consistent
 * with its startsAt. */
static void end_time_from_a_slow_sender_clock_is_accepted(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    edge_post(&d, "[{\"labels\":{\"alertname\":\"Down\",\"severity\":\"critical\"},"
                  "\"startsAt\":\"2025-12-31T23:00:00Z\",\"endsAt\":\"2026-01-01T00:04:00Z\"}]");
    driver_advance(&d, MS_PER_MIN);
    edge_post(&d, "[{\"labels\":{\"alertname\":\"Down\",\"severity\":\"critical\"},"
                  "\"startsAt\":\"2025-12-31T23:00:00Z\",\"endsAt\":\"2025-12-31T23:01:00Z\"}]");
    assert_resolved_at(&d, DRIVER_WALL_START - 59 * MS_PER_MIN);
    edge_teardown(&d);
}

/* People who resolve an alert manually often send an endsAt far in the past. The edge uses the
 * current time instead, or else the global tier would treat the next firing as a new incident. */
static void end_time_before_the_start_is_replaced_by_now(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    edge_post(&d, CRITICAL);
    driver_advance(&d, MS_PER_MIN);
    edge_post(&d, "[{\"labels\":{\"alertname\":\"Down\",\"severity\":\"critical\"},"
                  "\"endsAt\":\"2020-01-01T00:00:00Z\"}]");
    assert_resolved_at(&d, DRIVER_WALL_START + MS_PER_MIN);
    edge_teardown(&d);
}

#define TEAM_AT(url) \
    "route: {receiver: team, group_wait: 10s, group_interval: 1h, repeat_interval: 4h}\n" \
    "receivers: [{name: team, webhook_configs: [{url: 'http://" url "/'}]}]\n"

/* An operator who fixes the configuration may restart the edge instead of reloading it. */
static void rejected_notification_is_retried_right_after_a_restart(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, TEAM_AT("wrong"), NULL);
    edge_post(&d, "[{\"labels\":{\"alertname\":\"Down\"},\"endsAt\":\"2027-01-01T00:00:00Z\"}]");
    driver_advance(&d, 11 * MS_PER_S);
    driver_deliver(&d, find_test_send(&d)->id, 404);
    driver_advance(&d, MS_PER_MIN);
    assert_null(find_test_send(&d));
    edge_restart(&d, TEAM_AT("right"), NULL);
    driver_advance(&d, MS_PER_S);
    assert_string_equal(find_test_send(&d)->url.p, "http://right/");
    edge_teardown(&d);
}

static void new_forward_matchers_apply_to_firing_alerts(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    edge_post(&d, WARNING);
    edge_reconfigure(&d, CONFIG, FEDERATION "forward: {matchers: ['severity=\"warning\"']}\n");
    assert_int_equal(edge_stored_alerts(&d), 1);
    assert_true(find_test_alert(&d)->forwarded);
    edge_teardown(&d);
}

static void invalid_rows_are_counted_and_skipped(void **state)
{
    static const char *const values[] = {"", "{}", "[]", "{\"labels\":{\"a\":7}}",
                                         "{\"labels\":{\"a\":\"b\"},\"starts_ms\":0}"};
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    for (size_t i = 0; i < ARRAY_SIZE(values); i++) {
        struct engine_input in = {.kind = ENGINE_RESTORE,
                                  .row = {.kind = EDGE_ROW_ALERT,
                                          .key = STR("0000000000000000"),
                                          .value = str_from(values[i])}};

        driver_step(&d, &in);
        in.row.kind = EDGE_ROW_NFLOG;
        driver_step(&d, &in);
    }
    assert_int_equal(edge_counts(edge_of(d.engine))->rows_bad, 2 * ARRAY_SIZE(values));
    assert_null(find_test_alert(&d));
    edge_teardown(&d);
}

/* The alert is stored in the alert log before it is forwarded. A second Prometheus then resolves it
 * with an earlier startsAt, and the old log record must not revive it after a restart. */
static void old_log_record_does_not_revive_a_forwarded_alert(void **state)
{
    static const char wider[] = FEDERATION "forward: {matchers: ['severity=\"warning\"']}\n";
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    edge_post(&d, "[{\"labels\":{\"alertname\":\"Slow\",\"severity\":\"warning\"},"
                  "\"startsAt\":\"2025-12-31T23:00:00Z\",\"endsAt\":\"2026-02-01T00:00:00Z\"}]");
    edge_reconfigure(&d, CONFIG, wider);
    edge_post(&d, "[{\"labels\":{\"alertname\":\"Slow\",\"severity\":\"warning\"},"
                  "\"startsAt\":\"2025-12-31T22:00:00Z\",\"endsAt\":\"2025-12-31T23:30:00Z\"}]");
    assert_false(find_test_alert(&d)->firing);
    driver_settle(&d);
    edge_restart(&d, CONFIG, wider);
    assert_false(find_test_alert(&d)->firing);
    edge_teardown(&d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_firing_alert_is_stored),
        cmocka_unit_test(only_forwarded_alerts_are_written_immediately),
        cmocka_unit_test(response_waits_for_the_disk),
        cmocka_unit_test(database_failure_returns_503_but_still_notifies),
        cmocka_unit_test(one_database_failure_fails_all_waiting_requests),
        cmocka_unit_test(mixed_post_is_answered_400_after_the_commit),
        cmocka_unit_test(hanging_disk_delays_no_notification),
        cmocka_unit_test(response_waits_for_rewritten_rows),
        cmocka_unit_test(rejected_rows_are_written_again),
        cmocka_unit_test(unstored_resolve_survives_garbage_collection),
        cmocka_unit_test(uncommitted_resolve_survives_garbage_collection),
        cmocka_unit_test(resent_alert_gets_a_grace_period_after_a_restart),
        cmocka_unit_test(resolved_alert_stays_resolved_after_a_restart),
        cmocka_unit_test(end_time_from_a_slow_sender_clock_is_accepted),
        cmocka_unit_test(end_time_before_the_start_is_replaced_by_now),
        cmocka_unit_test(rejected_notification_is_retried_right_after_a_restart),
        cmocka_unit_test(new_forward_matchers_apply_to_firing_alerts),
        cmocka_unit_test(invalid_rows_are_counted_and_skipped),
        cmocka_unit_test(old_log_record_does_not_revive_a_forwarded_alert),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
