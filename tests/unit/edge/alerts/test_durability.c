/* Tests which alert, group and notification state survives a restart or a configuration reload. */
#include "edge/core/node/node.h"
#include "edge/core/node/rows.h"
#include "tests/lib/edge_setup.h"
#include "tests/lib/test.h"

#define CONFIG_OF(routes) \
    "route:\n" \
    "  receiver: team\n" \
    "  group_by: [alertname]\n" \
    "  group_wait: 30s\n" \
    "  group_interval: 5m\n" \
    "  repeat_interval: 4h\n" routes "receivers:\n" \
    "- {name: team, webhook_configs: [{url: 'http://team.example/hook'}]}\n" \
    "- {name: other, webhook_configs: [{url: 'http://other.example/hook'}]}\n"
#define CONFIG CONFIG_OF("")
#define ALERT(name, instance, ends) \
    "[{\"labels\":{\"alertname\":\"" name "\",\"instance\":\"" instance "\"},\"endsAt\":\"" ends \
    "\"}]"
#define ENDED(name, instance) \
    "[{\"labels\":{\"alertname\":\"" name "\",\"instance\":\"" instance \
    "\"},\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-01-01T00:00:00Z\"}]"
#define FAR "2026-02-01T00:00:00Z"

static void accept_one(struct driver *d)
{
    assert_int_equal(driver_open_sends(d), 1);
    driver_deliver(d, driver_open_send(d, 0)->id, 200);
}

static size_t count_rows(const struct driver *d, uint32_t kind)
{
    size_t n = 0;

    for (size_t i = 0; i < d->rows.n; i++)
        n += d->rows.v[i].kind == kind;
    return n;
}

/* Advances the clocks without stepping the engine. */
static void skip_time(struct driver *d, int64_t ms)
{
    d->now.mono_ms += ms;
    d->now.wall_ms += ms;
}

static void group_timer_survives_a_restart(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    edge_post(&d, ALERT("Down", "a", FAR));
    driver_advance(&d, 10 * MS_PER_S);
    edge_restart(&d, CONFIG, NULL);
    driver_advance(&d, 20 * MS_PER_S - 1);
    assert_int_equal(driver_open_sends(&d), 0);
    driver_advance(&d, 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "first notification");
    accept_one(&d);
    /* A restart between two flushes also preserves the timer. */
    edge_post(&d, ALERT("Down", "b", FAR));
    driver_advance(&d, MS_PER_MIN);
    edge_restart(&d, CONFIG, NULL);
    driver_advance(&d, 4 * MS_PER_MIN - 1);
    assert_int_equal(driver_open_sends(&d), 0);
    driver_advance(&d, 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "new alerts added");
    edge_teardown(&d);
}

/* If the edge restarts with a different group_interval or receiver, the group does not wait for the
 * timer of the old configuration. A reload behaves the same way. */
static void changed_interval_or_receiver_applies_after_a_restart(void **state)
{
    static const char *const routes[] = {
        "  routes: [{matchers: [alertname = Down], group_interval: 12h}]\n",
        "  routes: [{matchers: [alertname = Down], group_interval: 1m}]\n",
        "  routes: [{matchers: [alertname = Down], group_interval: 1m, receiver: other}]\n"};
    char config[3][1024];
    struct driver d;

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(routes); i++)
        (void)snprintf(config[i], sizeof(config[i]), CONFIG_OF("%s"), routes[i]);
    edge_setup(&d, config[0], NULL);
    edge_post(&d, ALERT("Down", "a", FAR));
    driver_advance(&d, MS_PER_MIN);
    accept_one(&d);
    edge_restart(&d, config[1], NULL);
    edge_post(&d, ALERT("Down", "b", FAR));
    driver_advance(&d, MS_PER_MIN);
    assert_contains(driver_open_send(&d, 0)->body.p, "new alerts added");
    accept_one(&d);
    edge_restart(&d, config[2], NULL);
    driver_advance(&d, 30 * MS_PER_S);
    assert_string_equal(driver_open_send(&d, 0)->url.p, "http://other.example/hook");
    accept_one(&d);
    edge_teardown(&d);
}

static void overdue_group_is_flushed_immediately_after_a_restart(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    edge_post(&d, ALERT("Down", "a", FAR));
    skip_time(&d, MS_PER_H);
    edge_restart(&d, CONFIG, NULL);
    driver_settle(&d);
    accept_one(&d);
    edge_teardown(&d);
}

/* Setting the clock back delays a group by at most its configured wait. */
static void clock_set_back_delays_a_group_by_at_most_its_wait(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    edge_post(&d, ALERT("Down", "a", FAR));
    driver_advance(&d, 10 * MS_PER_S);
    d.now.wall_ms -= MS_PER_DAY;
    edge_restart(&d, CONFIG, NULL);
    driver_advance(&d, 30 * MS_PER_S - 1);
    assert_int_equal(driver_open_sends(&d), 0);
    driver_advance(&d, 1);
    accept_one(&d);
    edge_teardown(&d);
}

static void interrupted_flush_is_repeated_after_a_restart(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    edge_post(&d, ALERT("Down", "a", FAR));
    driver_advance(&d, 31 * MS_PER_S);
    assert_int_equal(driver_open_sends(&d), 1); /* The receiver has not responded yet. */
    edge_restart(&d, CONFIG, NULL);
    driver_settle(&d);
    accept_one(&d);
    edge_teardown(&d);
}

static void pending_resolved_notification_survives_a_restart(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    edge_post(&d, ALERT("Down", "a", FAR));
    driver_advance(&d, 30 * MS_PER_S);
    accept_one(&d);
    edge_post(&d, ENDED("Down", "a"));
    edge_restart(&d, CONFIG, NULL);
    driver_advance(&d, 5 * MS_PER_MIN);
    assert_contains(driver_open_send(&d, 0)->body.p, "all alerts resolved");
    accept_one(&d);
    /* The resolved notification was delivered, so another restart must not repeat it. */
    edge_restart(&d, CONFIG, NULL);
    driver_advance(&d, MS_PER_H);
    assert_int_equal(driver_open_sends(&d), 0);
    assert_int_equal(edge_stored_alerts(&d), 0);
    assert_int_equal(count_rows(&d, EDGE_ROW_GROUP), 0);
    edge_teardown(&d);
}

/* The resolve is on disk, but the notification log does not yet record the firing notification. The
 * resolved notification must still be sent after a restart. */
static void resolve_follows_an_in_flight_notification_after_a_restart(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    edge_post(&d, ALERT("Down", "a", FAR));
    driver_advance(&d, 30 * MS_PER_S);
    assert_int_equal(driver_open_sends(&d), 1); /* Assume that this request reaches the receiver. */
    edge_post(&d, ENDED("Down", "a"));
    edge_restart(&d, CONFIG, NULL);
    driver_settle(&d);
    assert_int_equal(driver_open_sends(&d), 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "all alerts resolved");
    accept_one(&d);
    edge_restart(&d, CONFIG, NULL);
    driver_advance(&d, MS_PER_H);
    assert_int_equal(driver_open_sends(&d), 0);
    edge_teardown(&d);
}

/* Notifies an alert, and then resolves it. Its group's next flush is due in 5 minutes. */
static void notify_and_resolve(struct driver *d)
{
    edge_setup(d, CONFIG, NULL);
    edge_post(d, ALERT("Down", "a", FAR));
    driver_advance(d, 30 * MS_PER_S);
    accept_one(d);
    edge_post(d, ENDED("Down", "a"));
}

static void expect_firing_once(struct driver *d)
{
    driver_advance(d, MS_PER_S);
    assert_int_equal(driver_open_sends(d), 1);
    assert_contains(driver_open_send(d, 0)->body.p, "\"status\":\"firing\"");
    accept_one(d);
    driver_advance(d, MS_PER_H);
    assert_int_equal(driver_open_sends(d), 0);
}

/* The receiver got the resolved notification, but the stored log lists the alert as firing. */
static void alert_that_returns_before_a_crash_is_notified(void **state)
{
    struct driver d;

    (void)state;
    notify_and_resolve(&d);
    driver_advance(&d, 5 * MS_PER_MIN);
    assert_contains(driver_open_send(&d, 0)->body.p, "all alerts resolved");
    edge_post(&d, ALERT("Down", "a", FAR));
    d.crashed = true;
    edge_restart(&d, CONFIG, NULL);
    expect_firing_once(&d);
    edge_teardown(&d);
}

/* The alert returns before the edge can repeat the interrupted flush. */
static void alert_that_returns_after_a_crash_is_notified(void **state)
{
    struct driver d;

    (void)state;
    notify_and_resolve(&d);
    driver_advance(&d, 5 * MS_PER_MIN);
    assert_contains(driver_open_send(&d, 0)->body.p, "all alerts resolved");
    d.crashed = true;
    edge_setup_options.start_delay_ms = 500;
    edge_restart(&d, CONFIG, NULL);
    edge_setup_options.start_delay_ms = 0;
    edge_post(&d, ALERT("Down", "a", FAR));
    expect_firing_once(&d);
    edge_teardown(&d);
}

static void crash_before_the_flush_does_not_repeat_a_returning_alert(void **state)
{
    struct driver d;

    (void)state;
    notify_and_resolve(&d);
    d.crashed = true;
    edge_restart(&d, CONFIG, NULL);
    edge_post(&d, ALERT("Down", "a", FAR));
    driver_advance(&d, 10 * MS_PER_MIN);
    assert_int_equal(driver_open_sends(&d), 0);
    edge_teardown(&d);
}

static void restored_alert_expires_at_its_original_end(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    edge_post(&d, ALERT("Down", "a", "2026-01-01T00:20:00Z"));
    driver_advance(&d, 30 * MS_PER_S);
    accept_one(&d);
    edge_restart(&d, CONFIG, NULL);
    driver_advance(&d, 20 * MS_PER_MIN); /* Advance to 00:20:30. */
    assert_contains(driver_open_send(&d, 0)->body.p, "\"endsAt\":\"2026-01-01T00:20:00Z\"");
    edge_teardown(&d);
}

/* Prometheus posted the alert once and could not extend its endsAt while the edge was down, so it
 * gets time to do that after the restart. */
static void alert_that_expired_during_downtime_can_be_extended(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    edge_post(&d, ALERT("Down", "a", "2026-01-01T00:04:00Z"));
    edge_post(&d, ALERT("Gone", "a", "2026-01-01T00:04:00Z"));
    driver_advance(&d, 30 * MS_PER_S);
    driver_deliver(&d, driver_open_send(&d, 0)->id, 200);
    accept_one(&d);
    skip_time(&d, 6 * MS_PER_MIN);
    edge_restart(&d, CONFIG, NULL); /* The restart happens at 00:06:30. */
    driver_advance(&d, MS_PER_MIN);
    edge_post(&d, ALERT("Down", "a", "2026-01-01T00:30:00Z"));
    driver_advance(&d, 4 * MS_PER_MIN - 1);
    assert_int_equal(driver_open_sends(&d), 0);
    driver_advance(&d, 6 * MS_PER_MIN);
    assert_int_equal(driver_open_sends(&d), 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "\"alertname\":\"Gone\"");
    assert_contains(driver_open_send(&d, 0)->body.p, "all alerts resolved");
    edge_teardown(&d);
}

/* Alert b keeps firing after alert a is resolved. Later notifications for b must not repeat the
 * resolved notification for a. */
static void sent_resolve_is_not_repeated(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    edge_post(&d, ALERT("Down", "a", FAR));
    edge_post(&d, ALERT("Down", "b", FAR));
    driver_advance(&d, 30 * MS_PER_S);
    accept_one(&d);
    edge_post(&d, ENDED("Down", "a"));
    driver_advance(&d, 5 * MS_PER_MIN);
    assert_contains(driver_open_send(&d, 0)->body.p, "some alerts resolved");
    accept_one(&d);
    /* The log entry of this repeat notification does not mention alert a. */
    driver_advance(&d, 4 * MS_PER_H + 5 * MS_PER_MIN);
    assert_contains(driver_open_send(&d, 0)->body.p, "repeat interval elapsed");
    accept_one(&d);
    edge_reconfigure(&d, CONFIG_OF("  routes: [{matchers: [x = y]}]\n"), NULL);
    driver_advance(&d, MS_PER_H);
    edge_restart(&d, CONFIG, NULL);
    driver_advance(&d, MS_PER_H);
    assert_int_equal(driver_open_sends(&d), 0);
    edge_teardown(&d);
}

/* Inserting another route before a group's route must neither send a notification nor reset the
 * group's timer. */
static void reload_does_not_affect_unchanged_routes(void **state)
{
    static const char before[] = CONFIG_OF("  routes:\n"
                                           "  - {matchers: [alertname = Down], receiver: other}\n");
    static const char after[] = CONFIG_OF("  routes:\n"
                                          "  - {matchers: [x = y]}\n"
                                          "  - {matchers: [alertname = Down], receiver: other}\n");
    struct driver d;

    (void)state;
    edge_setup(&d, before, NULL);
    edge_post(&d, ALERT("Down", "a", FAR));
    driver_advance(&d, 30 * MS_PER_S);
    accept_one(&d);
    edge_post(&d, ALERT("Down", "b", FAR));
    driver_advance(&d, MS_PER_MIN);
    edge_reconfigure(&d, after, NULL);
    driver_advance(&d, 4 * MS_PER_MIN - 1);
    assert_int_equal(driver_open_sends(&d), 0);
    driver_advance(&d, 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "new alerts added");
    accept_one(&d);
    edge_post(&d, ALERT("Down", "c", FAR)); /* The timer also survives a restart. */
    driver_advance(&d, MS_PER_MIN);
    edge_restart(&d, before, NULL);
    driver_advance(&d, 4 * MS_PER_MIN - 1);
    assert_int_equal(driver_open_sends(&d), 0);
    driver_advance(&d, 1);
    accept_one(&d);
    edge_teardown(&d);
}

/* A resolved notification that was muted counts as handled, so a reload does not send it. */
static void reload_does_not_send_a_muted_resolve(void **state)
{
    static const char silence[] =
        "{\"matchers\":[{\"name\":\"alertname\",\"value\":\"Down\",\"isRegex\":false}],"
        "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-01-01T00:10:00Z\","
        "\"createdBy\":\"\",\"comment\":\"\"}";
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    edge_post(&d, ALERT("Down", "a", FAR));
    driver_advance(&d, 30 * MS_PER_S);
    accept_one(&d);
    driver_request(&d, "POST", "/api/v2/silences", "", silence);
    edge_post(&d, ENDED("Down", "a"));
    driver_advance(&d, 10 * MS_PER_MIN);
    edge_reconfigure(&d, CONFIG_OF("  routes: [{matchers: [x = y]}]\n"), NULL);
    driver_advance(&d, 10 * MS_PER_MIN);
    assert_int_equal(driver_open_sends(&d), 0);
    edge_teardown(&d);
}

/* The route changes after the firing notification was sent. The new route sends the resolved
 * notification, because both routes have the same key in the notification log. */
static void changed_route_sends_the_pending_resolve(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_OF("  routes: [{matchers: [alertname = Down], receiver: other}]\n"),
               NULL);
    edge_post(&d, ALERT("Down", "a", FAR));
    driver_advance(&d, 30 * MS_PER_S);
    accept_one(&d);
    edge_post(&d, ENDED("Down", "a"));
    driver_advance(&d, 1);
    edge_reconfigure(
        &d,
        CONFIG_OF(
            "  routes: [{matchers: [alertname = Down], receiver: other, group_interval: 1m}]\n"),
        NULL);
    driver_settle(&d);
    assert_contains(driver_open_send(&d, 0)->body.p, "all alerts resolved");
    accept_one(&d);
    edge_teardown(&d);
}

static void routes_with_equal_matchers_keep_separate_timers(void **state)
{
    static const char config[] =
        CONFIG_OF("  routes:\n"
                  "  - {matchers: [alertname = Down], continue: true}\n"
                  "  - {matchers: [alertname = Down], receiver: other, group_wait: 1m}\n");
    struct driver d;

    (void)state;
    edge_setup(&d, config, NULL);
    edge_post(&d, ALERT("Down", "a", FAR));
    driver_advance(&d, 10 * MS_PER_S);
    edge_restart(&d, config, NULL);
    driver_advance(&d, 20 * MS_PER_S);
    assert_string_equal(driver_open_send(&d, 0)->url.p, "http://team.example/hook");
    accept_one(&d);
    driver_advance(&d, 30 * MS_PER_S);
    assert_string_equal(driver_open_send(&d, 0)->url.p, "http://other.example/hook");
    accept_one(&d);
    edge_teardown(&d);
}

static void rejected_rows_are_written_again(void **state)
{
    struct driver d;
    size_t alerts, groups;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    d.manual_store = true;
    edge_post(&d, ALERT("Down", "a", FAR));
    edge_post(&d, ALERT("Up", "a", FAR));
    alerts = edge_stored_alerts(&d);
    groups = count_rows(&d, EDGE_ROW_GROUP);
    assert_int_equal(alerts, 2);
    assert_int_equal(groups, 2);
    for (size_t i = 0; i < d.rows.n; i++) {
        free(d.rows.v[i].key.p);
        free(d.rows.v[i].value.p);
    }
    d.rows.n = 0;
    driver_stored(&d, d.txn, STORE_FULL);
    driver_stored(&d, d.txn, STORE_OK);
    driver_settle(&d);
    assert_int_equal(edge_stored_alerts(&d), alerts);
    assert_int_equal(count_rows(&d, EDGE_ROW_GROUP), groups);
    edge_teardown(&d);
}

/* While the database is failing, the edge does not write ordinary alerts, so that any remaining
 * space is left for more important rows. It writes them when the database recovers. */
static void writes_pause_while_the_database_fails_and_then_resume(void **state)
{
    struct driver d;
    uint64_t txn;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    d.manual_store = true;
    edge_post(&d, ALERT("Down", "a", FAR));
    driver_stored(&d, d.txn, STORE_UNKNOWN);
    txn = d.txn;
    edge_post(&d, ALERT("Up", "a", FAR));
    driver_advance(&d, MS_PER_MIN);
    assert_int_equal(driver_open_sends(&d), 2); /* Notifications do not wait for the database. */
    assert_int_equal(d.txn, txn);
    driver_stored(&d, txn, STORE_OK);
    driver_settle(&d);
    assert_int_equal(edge_stored_alerts(&d), 2);
    /* Only the group of Down has a row, because the flush of Up is still in progress. */
    assert_int_equal(count_rows(&d, EDGE_ROW_GROUP), 1);
    edge_teardown(&d);
}

/* A sender that resends its alert every minute causes one additional write, not one per resend. */
static void resends_are_not_written_to_disk(void **state)
{
    struct driver d;
    uint64_t txn;
    char body[160];

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    edge_post(&d, ALERT("Down", "a", "2026-01-01T00:04:00Z"));
    edge_post(&d, ALERT("Down", "a", "2026-01-01T00:04:01Z"));
    txn = d.txn;
    for (int i = 2; i < 60; i++) {
        (void)snprintf(body, sizeof(body),
                       "[{\"labels\":{\"alertname\":\"Down\",\"instance\":\"a\"},\"endsAt\":"
                       "\"2026-01-01T00:04:%02dZ\"}]",
                       i);
        edge_post(&d, body);
    }
    assert_int_equal(d.txn, txn);
    edge_teardown(&d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(group_timer_survives_a_restart),
        cmocka_unit_test(changed_interval_or_receiver_applies_after_a_restart),
        cmocka_unit_test(overdue_group_is_flushed_immediately_after_a_restart),
        cmocka_unit_test(clock_set_back_delays_a_group_by_at_most_its_wait),
        cmocka_unit_test(interrupted_flush_is_repeated_after_a_restart),
        cmocka_unit_test(pending_resolved_notification_survives_a_restart),
        cmocka_unit_test(resolve_follows_an_in_flight_notification_after_a_restart),
        cmocka_unit_test(alert_that_returns_before_a_crash_is_notified),
        cmocka_unit_test(alert_that_returns_after_a_crash_is_notified),
        cmocka_unit_test(crash_before_the_flush_does_not_repeat_a_returning_alert),
        cmocka_unit_test(restored_alert_expires_at_its_original_end),
        cmocka_unit_test(alert_that_expired_during_downtime_can_be_extended),
        cmocka_unit_test(sent_resolve_is_not_repeated),
        cmocka_unit_test(reload_does_not_affect_unchanged_routes),
        cmocka_unit_test(reload_does_not_send_a_muted_resolve),
        cmocka_unit_test(changed_route_sends_the_pending_resolve),
        cmocka_unit_test(routes_with_equal_matchers_keep_separate_timers),
        cmocka_unit_test(rejected_rows_are_written_again),
        cmocka_unit_test(writes_pause_while_the_database_fails_and_then_resume),
        cmocka_unit_test(resends_are_not_written_to_disk),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
