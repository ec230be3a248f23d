/* Tests the path from a posted alert to its receiver, including Alertmanager's timing rules, in
 * virtual time. */
#include "tests/lib/edge_setup.h"
#include "tests/lib/test.h"

#include "common/base/vec.h"
#include "common/core/integrations/secret_file_table.h"

#define CONFIG_PLAIN \
    "route:\n" \
    "  receiver: team\n" \
    "  group_by: [alertname]\n" \
    "  group_wait: 30s\n" \
    "  group_interval: 5m\n" \
    "  repeat_interval: 4h\n" \
    "receivers:\n" \
    "- name: team\n" \
    "  webhook_configs: [{url: 'http://team.example/hook'}]\n"

#define ALERT(name, instance, rest) \
    "{\"labels\":{\"alertname\":\"" name "\",\"instance\":\"" instance "\"}" rest "}"
#define POST(alerts) "[" alerts "]"
#define LONG ",\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-02-01T00:00:00Z\""

/* Asserts that exactly one notification is in flight, and accepts it. */
static void accept_one(struct driver *d)
{
    assert_int_equal(driver_open_sends(d), 1);
    driver_deliver(d, driver_open_send(d, 0)->id, 200);
}

static void new_group_waits_for_group_wait(void **state)
{
    struct driver d;
    const struct driver_send *s;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    assert_int_equal(edge_post(&d, POST(ALERT("Down", "a", LONG))), 200);
    driver_advance(&d, 29999);
    assert_int_equal(driver_open_sends(&d), 0);
    driver_advance(&d, 1);
    assert_int_equal(driver_open_sends(&d), 1);
    s = driver_open_send(&d, 0);
    assert_string_equal(s->url.p, "http://team.example/hook");
    assert_string_equal(s->headers.p, "User-Agent: Alertmanager/0.34.0\n");
    assert_string_equal(
        s->body.p,
        "{\"receiver\":\"team\",\"status\":\"firing\",\"alerts\":[{\"status\":\"firing\","
        "\"labels\":{\"alertname\":\"Down\",\"instance\":\"a\"},\"annotations\":{},"
        "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"0001-01-01T00:00:00Z\","
        "\"generatorURL\":\"\",\"fingerprint\":\"b095cbba435360b4\"}],"
        "\"notification_reason\":\"first notification\",\"groupLabels\":{\"alertname\":\"Down\"},"
        "\"commonLabels\":{\"alertname\":\"Down\",\"instance\":\"a\"},\"commonAnnotations\":{},"
        "\"routeLabels\":{},\"externalURL\":\"http://edge.example:9093\",\"version\":\"4\","
        "\"groupKey\":\"{}:{alertname=\\\"Down\\\"}\",\"truncatedAlerts\":0}\n");
    edge_teardown(&d);
}

/* The process ends before the receiver responds, so the notification may be sent twice. */
static void possible_duplicate_after_a_crash_is_counted(void **state)
{
    static const char counted[] =
        "\ntocsin_notifications_possible_duplicates_total{cause=\"restart\"} 1\n";

    (void)state;
    for (int crashed = 0; crashed < 2; crashed++) {
        struct driver d;
        const char *metrics;

        edge_setup(&d, CONFIG_PLAIN, NULL);
        edge_post(&d, POST(ALERT("Down", "a", LONG)));
        driver_advance(&d, 30 * MS_PER_S);
        assert_int_equal(driver_open_sends(&d), 1);
        d.crashed = crashed == 1;
        edge_restart(&d, CONFIG_PLAIN, NULL);
        edge_post(&d, POST(ALERT("Next", "a", LONG)));
        driver_advance(&d, 30 * MS_PER_S);
        assert_int_equal(driver_open_sends(&d), 2);
        metrics = edge_call_api(&d, "GET", "/metrics", "", "")->body.p;
        assert_int_equal(strstr(metrics, counted) != NULL, crashed);
        edge_teardown(&d);
    }
}

static void second_alert_waits_for_group_interval(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    edge_post(&d, POST(ALERT("Down", "b", LONG)));
    driver_advance(&d, 30 * MS_PER_S);
    accept_one(&d);
    edge_post(&d, POST(ALERT("Down", "a", LONG)));
    driver_advance(&d, 5 * MS_PER_MIN - 1);
    assert_int_equal(driver_open_sends(&d), 0);
    driver_advance(&d, 1);
    assert_contains(driver_open_send(&d, 0)->body.p,
                    "\"notification_reason\":\"new alerts added\"");
    /* Alerts are sorted, so instance a comes first. */
    assert_contains(driver_open_send(&d, 0)->body.p, "\"instance\":\"a\"},\"annotations\":{},");
    assert_true(strstr(driver_open_send(&d, 0)->body.p, "\"instance\":\"a\"") <
                strstr(driver_open_send(&d, 0)->body.p, "\"instance\":\"b\""));
    accept_one(&d);
    assert_int_equal(driver_ledger_count(&d, LEDGER_NOTIFIED), 2);
    edge_teardown(&d);
}

static void old_alert_does_not_wait(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    edge_post(&d, POST(ALERT("Down", "a",
                             ",\"startsAt\":\"2025-12-31T23:59:29.999Z\","
                             "\"endsAt\":\"2026-02-01T00:00:00Z\"")));
    assert_int_equal(driver_open_sends(&d), 1);
    edge_teardown(&d);
}

static void resolved_alert_is_sent_once_and_then_removed(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    edge_post(&d, POST(ALERT("Down", "a", LONG)));
    driver_advance(&d, 30 * MS_PER_S);
    accept_one(&d);
    edge_post(&d, POST(ALERT("Down", "a",
                             ",\"startsAt\":\"2026-01-01T00:00:00Z\","
                             "\"endsAt\":\"2026-01-01T00:00:30Z\"")));
    driver_advance(&d, 5 * MS_PER_MIN);
    assert_contains(driver_open_send(&d, 0)->body.p, "\"status\":\"resolved\",\"alerts\"");
    assert_contains(driver_open_send(&d, 0)->body.p, "\"endsAt\":\"2026-01-01T00:00:30Z\"");
    assert_contains(driver_open_send(&d, 0)->body.p, "all alerts resolved");
    accept_one(&d);
    driver_advance(&d, 24 * MS_PER_H);
    assert_int_equal(driver_open_sends(&d), 0);
    /* The group has been deleted, so a new firing waits for group_wait again and counts as a first
     * notification. */
    edge_post(&d, POST("{\"labels\":{\"alertname\":\"Down\",\"instance\":\"a\"}}"));
    driver_advance(&d, 30 * MS_PER_S - 1);
    assert_int_equal(driver_open_sends(&d), 0);
    driver_advance(&d, 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "first notification");
    edge_teardown(&d);
}

static void alert_resolved_before_group_wait_is_not_sent(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    edge_post(&d, POST(ALERT("Down", "a", LONG)));
    driver_advance(&d, 10 * MS_PER_S);
    edge_post(&d, POST(ALERT("Down", "a",
                             ",\"startsAt\":\"2026-01-01T00:00:00Z\","
                             "\"endsAt\":\"2026-01-01T00:00:05Z\"")));
    driver_advance(&d, MS_PER_H);
    assert_int_equal(driver_open_sends(&d), 0);
    edge_teardown(&d);
}

static void alert_resolves_after_resolve_timeout(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    /* The alert has no endsAt, so resolve_timeout applies. */
    edge_post(&d, POST("{\"labels\":{\"alertname\":\"Down\"}}"));
    driver_advance(&d, 30 * MS_PER_S);
    accept_one(&d);
    /* The alert resolves at 5m, and the notification follows at 5m30s. */
    driver_advance(&d, 4 * MS_PER_MIN + 30 * MS_PER_S);
    assert_int_equal(driver_open_sends(&d), 0);
    driver_advance(&d, 30 * MS_PER_S);
    assert_contains(driver_open_send(&d, 0)->body.p, "all alerts resolved");
    edge_teardown(&d);
}

static void wall_clock_jump_resolves_nothing(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    edge_post(&d, POST("{\"labels\":{\"alertname\":\"Down\"}}"));
    driver_advance(&d, 30 * MS_PER_S);
    accept_one(&d);
    d.now.wall_ms += 12 * MS_PER_H;
    driver_advance(&d, 4 * MS_PER_MIN);
    edge_post(&d, POST("{\"labels\":{\"alertname\":\"Down\"}}")); /* The alert keeps firing. */
    driver_advance(&d, 4 * MS_PER_MIN);
    assert_int_equal(driver_open_sends(&d), 0);
    edge_teardown(&d);
}

static void notification_is_repeated_after_repeat_interval(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    edge_post(&d, POST(ALERT("Down", "a", LONG)));
    driver_advance(&d, 30 * MS_PER_S);
    /* The response takes 10 ms, so the log entry is slightly newer than the flush. */
    driver_advance(&d, 10);
    accept_one(&d);
    driver_advance(&d, 4 * MS_PER_H);
    /* The flush after 4 h is 10 ms too early for a repeat. */
    assert_int_equal(driver_open_sends(&d), 0);
    driver_advance(&d, 5 * MS_PER_MIN);
    assert_contains(driver_open_send(&d, 0)->body.p, "repeat interval elapsed");
    accept_one(&d);
    edge_teardown(&d);
}

#define CONFIG_CONTINUE \
    "route:\n" \
    "  receiver: root\n" \
    "  group_wait: 0s\n" \
    "  routes:\n" \
    "  - {receiver: log, continue: true, matchers: ['severity=~\"page|mail\"']}\n" \
    "  - {receiver: team, matchers: ['severity=\"page\"']}\n" \
    "  - {receiver: never, matchers: ['severity=\"page\"']}\n" \
    "receivers:\n" \
    "- {name: root, webhook_configs: [{url: 'http://root/'}]}\n" \
    "- {name: log, webhook_configs: [{url: 'http://log/'}]}\n" \
    "- {name: never, webhook_configs: [{url: 'http://never/'}]}\n" \
    "- name: team\n" \
    "  webhook_configs: [{url: 'http://team/1'}, {url: 'http://team/2', send_resolved: false}]\n"

static void continue_also_matches_the_next_sibling_route(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_CONTINUE, NULL);
    edge_post(&d, "[{\"labels\":{\"severity\":\"page\"}}]");
    driver_settle(&d);
    assert_int_equal(driver_open_sends(&d), 3);
    assert_string_equal(driver_open_send(&d, 0)->url.p, "http://log/");
    assert_string_equal(driver_open_send(&d, 1)->url.p, "http://team/1");
    assert_string_equal(driver_open_send(&d, 2)->url.p, "http://team/2");
    assert_contains(driver_open_send(&d, 1)->body.p,
                    "\"groupKey\":\"{}/{severity=\\\"page\\\"}:{}\"");
    edge_teardown(&d);
}

static void one_failing_integration_does_not_repeat_the_other(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_CONTINUE, NULL);
    edge_post(&d, "[{\"labels\":{\"severity\":\"page\"},\"endsAt\":\"2026-02-01T00:00:00Z\","
                  "\"startsAt\":\"2026-01-01T00:00:00Z\"}]");
    driver_settle(&d);
    driver_deliver(&d, driver_open_send(&d, 0)->id, 200); /* receiver "log" */
    driver_deliver(&d, driver_open_send(&d, 0)->id, 200); /* team/1 */
    driver_deliver(&d, driver_open_send(&d, 0)->id, 400); /* team/2 fails permanently */
    assert_int_equal(driver_ledger_count(&d, LEDGER_NOTIFY_FAILED), 1);
    driver_advance(&d, 5 * MS_PER_MIN);
    assert_int_equal(driver_open_sends(&d), 1); /* Only team/2 is retried at the next flush. */
    assert_string_equal(driver_open_send(&d, 0)->url.p, "http://team/2");
    accept_one(&d);
    edge_teardown(&d);
}

static void send_resolved_false_records_the_resolve_without_sending(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_CONTINUE, NULL);
    edge_post(&d, "[{\"labels\":{\"severity\":\"page\"}}]");
    driver_settle(&d);
    while (driver_open_sends(&d) > 0)
        driver_deliver(&d, driver_open_send(&d, 0)->id, 200);
    driver_advance(&d, 5 * MS_PER_MIN); /* Wait for resolve_timeout and then for the next flush. */
    driver_advance(&d, 5 * MS_PER_MIN);
    /* Only the receiver "log" and team/1 get the resolved notification. */
    assert_int_equal(driver_open_sends(&d), 2);
    while (driver_open_sends(&d) > 0)
        driver_deliver(&d, driver_open_send(&d, 0)->id, 200);
    edge_post(&d, "[{\"labels\":{\"severity\":\"page\"}}]");
    driver_settle(&d);
    /* The notification log recorded the resolve, so team/2 gets a first notification too. */
    assert_int_equal(driver_open_sends(&d), 3);
    assert_contains(driver_open_send(&d, 2)->body.p, "first notification");
    edge_teardown(&d);
}

static void failing_receiver_is_retried_with_backoff_until_the_deadline(void **state)
{
    struct driver d;
    int64_t last = 0, shortest = INT64_MAX, longest = 0;
    unsigned attempts = 0;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    edge_post(&d, POST(ALERT("Down", "a", LONG)));
    driver_advance(&d, 30 * MS_PER_S);
    while (driver_ledger_count(&d, LEDGER_NOTIFY_FAILED) == 0) {
        if (driver_open_sends(&d) > 0) {
            const struct driver_send *s = driver_open_send(&d, 0);

            if (attempts++ > 0) {
                shortest = min_i64(shortest, s->at_mono_ms - last);
                longest = max_i64(longest, s->at_mono_ms - last);
            }
            last = s->at_mono_ms;
            driver_deliver(&d, s->id, 503);
        }
        driver_advance(&d, 10);
    }
    assert_in_range(d.now.mono_ms - DRIVER_MONO_START, 330 * MS_PER_S, 330 * MS_PER_S + 20);
    assert_in_range(attempts, 10, 40);
    assert_in_range(shortest, 250, 1200);
    assert_in_range(longest, 10 * MS_PER_S, 90 * MS_PER_S);
    driver_settle(&d); /* The next flush is due at the deadline, and it tries again. */
    assert_int_equal(driver_open_sends(&d), 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "first notification");
    edge_teardown(&d);
}

static void unanswered_request_is_canceled_at_the_deadline(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    edge_post(&d, POST(ALERT("Down", "a", LONG)));
    driver_advance(&d, 30 * MS_PER_S);
    for (int i = 0; i < 2; i++) {
        /* The first attempt times out after one minute, and the second after two. */
        int64_t wait_ms = driver_open_send(&d, 0)->timeout_ms;

        assert_int_equal(wait_ms, (i + 1) * MS_PER_MIN);
        driver_advance(&d, wait_ms);
        driver_deliver_full(&d, &(struct engine_delivery){.send_id = driver_open_send(&d, 0)->id,
                                                          .outcome = SEND_AMBIGUOUS,
                                                          .retry_after_ms = -1});
        driver_advance(&d, 2 * MS_PER_S);
    }
    assert_in_range(driver_open_send(&d, 0)->timeout_ms, MS_PER_MIN, 2 * MS_PER_MIN);
    driver_advance(&d, 2 * MS_PER_MIN);
    assert_true(d.sends.v[2].cancelled);
    assert_int_equal(driver_open_sends(&d), 1); /* This attempt belongs to the next flush. */
    /* The result of the canceled attempt arrives too late and is ignored. */
    driver_deliver_full(&d, &(struct engine_delivery){.send_id = d.sends.v[2].id,
                                                      .outcome = SEND_NOT_SENT,
                                                      .retry_after_ms = -1});
    assert_int_equal(driver_open_sends(&d), 1);
    edge_teardown(&d);
}

/* Each team gets a separate Opsgenie alias, and the resolve closes both aliases even after a
 * restart. */
static void two_teams_on_one_opsgenie_get_separate_aliases(void **state)
{
    static const char config[] =
        "route: {receiver: a, group_wait: 1s, group_interval: 5m, routes: [{matchers: "
        "['alertname=\"Down\"'], continue: true}, {matchers: ['alertname=\"Down\"'], receiver: "
        "b}]}\n"
        "receivers: [{name: a, opsgenie_configs: [{api_key: A}]}, "
        "{name: b, opsgenie_configs: [{api_key: B}]}]\n";
    char aliases[2][65];
    struct driver d;

    (void)state;
    edge_setup(&d, config, NULL);
    edge_post(&d, POST(ALERT("Down", "a", LONG)));
    driver_advance(&d, 2 * MS_PER_S);
    assert_int_equal(driver_open_sends(&d), 2);
    for (size_t i = 0; i < 2; i++) {
        const struct driver_send *s = driver_open_send(&d, 0);

        assert_int_equal(sscanf(s->body.p, "{\"alias\":\"%64[0-9a-f]", aliases[i]), 1);
        driver_deliver(&d, s->id, 202);
    }
    assert_string_not_equal(aliases[0], aliases[1]);
    edge_restart(&d, config, NULL);
    edge_post(&d, POST(ALERT("Down", "a",
                             ",\"startsAt\":\"2026-01-01T00:00:00Z\","
                             "\"endsAt\":\"2026-01-01T00:00:01Z\"")));
    driver_advance(&d, 6 * MS_PER_MIN);
    assert_int_equal(driver_open_sends(&d), 2);
    for (size_t i = 0; i < 2; i++) {
        const char *first = driver_open_send(&d, 0)->url.p,
                   *second = driver_open_send(&d, 1)->url.p;

        assert_non_null(strstr(second, "/close?"));
        assert_true(strstr(first, aliases[i]) != NULL || strstr(second, aliases[i]) != NULL);
    }
    edge_teardown(&d);
}

/* Two integrations with the same API URL may share an account, so they need different aliases. An
 * integration with another URL uses the same alias as Alertmanager would. */
static void opsgenie_integrations_with_one_url_get_separate_aliases(void **state)
{
    static const char config[] =
        "route: {receiver: a, group_wait: 1s}\n"
        "receivers: [{name: a, opsgenie_configs: [{api_key: A}, {api_key: B}, "
        "{api_key: C, api_url: 'http://eu/'}]}]\n";
    char aliases[3][65];
    struct driver d;

    (void)state;
    edge_setup(&d, config, NULL);
    edge_post(&d, POST(ALERT("Down", "a", LONG)));
    driver_advance(&d, 2 * MS_PER_S);
    assert_int_equal(driver_open_sends(&d), 3);
    for (size_t i = 0; i < 3; i++) {
        const struct driver_send *s = driver_open_send(&d, 0);

        assert_int_equal(strncmp(s->url.p, "http://eu/", 10) == 0, i == 2);
        assert_int_equal(sscanf(s->body.p, "{\"alias\":\"%64[0-9a-f]", aliases[i]), 1);
        driver_deliver(&d, s->id, 202);
    }
    assert_string_not_equal(aliases[0], aliases[1]);
    assert_string_equal(aliases[0], aliases[2]);
    edge_teardown(&d);
}

/* An unanswered firing notification may have been delivered. Without a resolved notification, the
 * receiver would show the alert as firing forever. */
static void possibly_delivered_notification_is_followed_by_a_resolve(void **state)
{
    (void)state;
    for (int restarted = 0; restarted < 2; restarted++) {
        struct driver d;

        edge_setup(&d, CONFIG_PLAIN, NULL);
        edge_post(&d, POST(ALERT("Down", "a", LONG)));
        driver_advance(&d, 30 * MS_PER_S);
        edge_post(&d, POST(ALERT("Down", "a", ",\"endsAt\":\"2026-01-01T00:00:30Z\"")));
        driver_advance(&d, 5 * MS_PER_MIN - 1);
        assert_int_equal(driver_open_sends(&d), 1); /* The receiver has not responded. */
        if (restarted == 1) {
            driver_deliver_full(&d,
                                &(struct engine_delivery){.send_id = driver_open_send(&d, 0)->id,
                                                          .outcome = SEND_AMBIGUOUS,
                                                          .retry_after_ms = -1});
            edge_restart(&d, CONFIG_PLAIN, NULL);
        }
        driver_advance(&d, 5 * MS_PER_MIN);
        assert_int_equal(driver_open_sends(&d), 1);
        assert_contains(driver_open_send(&d, 0)->body.p, "\"status\":\"resolved\"");
        accept_one(&d);
        driver_advance(&d, MS_PER_H);
        assert_int_equal(driver_open_sends(&d), 0);
        edge_teardown(&d);
    }
}

static void transport_errors_and_429_are_retried(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    edge_post(&d, POST(ALERT("Down", "a", LONG)));
    driver_advance(&d, 30 * MS_PER_S);
    driver_deliver_full(&d, &(struct engine_delivery){.send_id = driver_open_send(&d, 0)->id,
                                                      .outcome = SEND_AMBIGUOUS,
                                                      .retry_after_ms = -1,
                                                      .error = STR("reset")});
    driver_advance(&d, 1000);
    driver_deliver_full(&d, &(struct engine_delivery){.send_id = driver_open_send(&d, 0)->id,
                                                      .outcome = SEND_ANSWERED,
                                                      .status = 429,
                                                      .retry_after_ms = 20000});
    driver_advance(&d, 19999);
    assert_int_equal(driver_open_sends(&d), 0);
    /* Retries are spread out by up to half of the Retry-After delay. */
    driver_advance(&d, 1 + 20000 / 2);
    accept_one(&d);
    assert_int_equal(driver_ledger_count(&d, LEDGER_NOTIFIED), 1);
    edge_teardown(&d);
}

#define ENDED ",\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-01-01T00:00:01Z\""

static unsigned count_not_notified(const struct driver *d, const char *cause)
{
    unsigned n = 0;

    VEC_EACH (&d->ledger, const struct driver_ledger, l) {
        if (l->verdict != LEDGER_NOT_NOTIFIED)
            continue;
        assert_string_equal(l->target.p, "team/webhook[0]");
        n += strcmp(l->cause.p, cause) == 0;
    }
    return n;
}

static void ledger_records_why_no_notification_was_sent(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    edge_post(&d, POST(ALERT("Down", "a", LONG)));
    edge_post(&d, POST(ALERT("Down", "b", LONG)));
    driver_advance(&d, 2000);
    edge_post(&d, POST(ALERT("Down", "a", ENDED)));
    driver_advance(&d, 28 * MS_PER_S);
    assert_int_equal(count_not_notified(&d, NOT_NOTIFIED_RESOLVED), 1);
    accept_one(&d);
    edge_post(&d, POST(ALERT("Down", "a", ENDED))); /* Resend the resolve, as Prometheus does. */
    driver_advance(&d, 10 * MS_PER_MIN);
    assert_int_equal(count_not_notified(&d, NOT_NOTIFIED_RESOLVED), 1);
    /* The alert resolves and fires again between two flushes, so the receiver needs no
     * notification. */
    edge_post(&d, POST(ALERT("Down", "b", ENDED)));
    driver_advance(&d, 1000);
    edge_post(&d, POST(ALERT("Down", "b", LONG)));
    assert_int_equal(count_not_notified(&d, NOT_NOTIFIED_RESOLVED), 1);
    assert_int_equal(count_not_notified(&d, NOT_NOTIFIED_ALREADY_SENT), 0);
    driver_advance(&d, 15 * MS_PER_MIN);
    assert_int_equal(count_not_notified(&d, NOT_NOTIFIED_ALREADY_SENT), 1);
    assert_int_equal(driver_ledger_count(&d, LEDGER_NOTIFIED), 1);
    edge_teardown(&d);
}

static void restart_repeats_nothing(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    edge_post(&d, POST(ALERT("Down", "a", LONG)));
    driver_advance(&d, 30 * MS_PER_S);
    accept_one(&d);
    /* The alert, its group and the notification log entry each have a row. */
    assert_int_equal(d.rows.n, 3);
    driver_advance(&d, MS_PER_MIN);
    edge_restart(&d, CONFIG_PLAIN, NULL);
    /* The alert is old by now, so its group does not wait for group_wait. */
    edge_post(&d, POST(ALERT("Down", "a", LONG)));
    driver_settle(&d);
    driver_advance(&d, MS_PER_H);
    assert_int_equal(d.sends.n, 0);
    assert_int_equal(driver_ledger_count(&d, LEDGER_NOT_NOTIFIED), 0);
    edge_post(&d, POST(ALERT("Down", "b", LONG)));
    driver_advance(&d, 5 * MS_PER_MIN);
    assert_contains(driver_open_send(&d, 0)->body.p, "new alerts added");
    edge_teardown(&d);
}

static void notification_log_entries_expire(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    edge_post(&d, POST("{\"labels\":{\"alertname\":\"Down\"}}"));
    driver_advance(&d, 30 * MS_PER_S);
    accept_one(&d);
    driver_advance(&d, 6 * MS_PER_MIN);
    accept_one(&d);                   /* Accept the resolved notification. */
    driver_advance(&d, 9 * MS_PER_H); /* Log entries expire after twice repeat_interval. */
    assert_int_equal(d.rows.n, 0);
    edge_teardown(&d);
}

static void reload_with_unchanged_routes_sends_nothing(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    edge_post(&d, POST(ALERT("Down", "a", LONG)));
    driver_advance(&d, 20 * MS_PER_S);
    edge_reconfigure(&d, CONFIG_PLAIN, NULL); /* The reload does not restart group_wait. */
    driver_advance(&d, 10 * MS_PER_S - 1);
    assert_int_equal(driver_open_sends(&d), 0);
    driver_advance(&d, 1);
    edge_reconfigure(&d, CONFIG_PLAIN, NULL); /* Reload while a notification is in flight. */
    accept_one(&d);
    edge_reconfigure(&d, CONFIG_PLAIN, NULL);
    driver_advance(&d, MS_PER_H);
    assert_int_equal(driver_open_sends(&d), 0);
    edge_teardown(&d);
}

static void reload_with_changed_routes_regroups_alerts(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    edge_post(&d, POST(ALERT("Down", "a", LONG)));
    driver_advance(&d, 31 * MS_PER_S);
    edge_reconfigure(&d, CONFIG_CONTINUE, NULL);
    assert_true(d.sends.v[0].cancelled);
    driver_settle(&d);
    assert_int_equal(driver_open_sends(&d), 1);
    assert_string_equal(driver_open_send(&d, 0)->url.p, "http://root/");
    edge_teardown(&d);
}

static void alert_that_refires_during_its_resolve_notification_is_kept(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    edge_post(&d, POST("{\"labels\":{\"alertname\":\"Down\"}}"));
    driver_advance(&d, 30 * MS_PER_S);
    accept_one(&d);
    /* The alert expires, and its resolved notification is in flight. */
    driver_advance(&d, 5 * MS_PER_MIN);
    assert_int_equal(driver_open_sends(&d), 1);
    edge_post(&d, POST("{\"labels\":{\"alertname\":\"Down\"}" LONG "}"));
    accept_one(&d);
    driver_advance(&d, 5 * MS_PER_MIN - 1);
    assert_int_equal(driver_open_sends(&d), 0);
    driver_advance(&d, 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "first notification");
    edge_teardown(&d);
}

static void overdue_flush_starts_when_the_previous_one_completes(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d,
               "route: {receiver: r, group_wait: 0s, group_interval: 1s}\n"
               "receivers: [{name: r, webhook_configs: [{url: 'http://r/'}]}]\n",
               NULL);
    edge_post(&d, POST(ALERT("Down", "a", LONG)));
    driver_settle(&d);
    edge_post(&d, POST(ALERT("Down", "b", LONG)));
    driver_advance(&d, 5 * MS_PER_S);
    /* A group has only one notification in flight at a time. */
    assert_int_equal(driver_open_sends(&d), 1);
    accept_one(&d);
    driver_settle(&d);
    assert_contains(driver_open_send(&d, 0)->body.p, "new alerts added");
    edge_teardown(&d);
}

/* Two of the webhooks have payloads that cannot be encoded. Each of their notifications fails and
 * is recorded as failed. */
static void unencodable_payload_is_recorded_as_a_failure(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d,
               "route: {receiver: r, group_wait: 0s, group_interval: 1m}\n"
               "receivers:\n"
               "- name: r\n"
               "  webhook_configs: [{url: 'http://r/'}, {url: 'http://r/', payload: [.nan]},\n"
               "    {url: 'http://r/', payload: {a: .inf}}]\n",
               NULL);
    edge_post(&d, POST(ALERT("Down", "a", LONG)));
    driver_settle(&d);
    assert_int_equal(driver_ledger_count(&d, LEDGER_NOTIFY_FAILED), 2);
    accept_one(&d); /* Only the webhook without a payload sends a request. */
    driver_settle(&d);
    assert_int_equal(driver_ledger_count(&d, LEDGER_NOTIFIED), 1);
    /* The next flush retries the failed integrations, but does not repeat the successful one. */
    driver_advance(&d, MS_PER_MIN);
    assert_int_equal(driver_ledger_count(&d, LEDGER_NOTIFY_FAILED), 4);
    assert_int_equal(driver_open_sends(&d), 0);
    edge_teardown(&d);
}

static void load_secret_file(struct driver *d, const char *path, const char *content)
{
    struct secret_file f = {.path = str_from(path), .content = str_from(content)};

    driver_step(d, &(struct engine_input){.kind = ENGINE_FILES, .files = secret_files_new(&f, 1)});
}

/* The token file does not exist at first, so attempts fail until it appears. */
static void notification_waits_for_a_missing_secret_file(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d,
               "route: {receiver: r, group_wait: 0s, group_interval: 1m}\n"
               "receivers:\n"
               "- name: r\n"
               "  telegram_configs: [{bot_token_file: token, chat_id: 7}]\n",
               NULL);
    edge_post(&d, POST(ALERT("Down", "a", LONG)));
    driver_settle(&d);
    driver_advance(&d, 5 * MS_PER_S);
    assert_int_equal(d.sends.n, 0);
    assert_int_equal(driver_ledger_count(&d, LEDGER_NOTIFY_FAILED), 0);
    load_secret_file(&d, "token", "42:ABC\n");
    driver_advance(&d, 10 * MS_PER_S);
    assert_int_equal(driver_open_sends(&d), 1);
    assert_string_equal(driver_open_send(&d, 0)->url.p,
                        "https://api.telegram.org/bot42:ABC/sendMessage");
    edge_teardown(&d);
}

static void missing_secret_file_fails_at_the_deadline(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d,
               "route: {receiver: r, group_wait: 0s, group_interval: 1m}\n"
               "receivers: [{name: r, telegram_configs: [{bot_token_file: token, chat_id: 7}]}]\n",
               NULL);
    edge_post(&d, POST(ALERT("Down", "a", LONG)));
    driver_advance(&d, MS_PER_MIN);
    driver_settle(&d);
    assert_int_equal(d.sends.n, 0);
    assert_int_equal(driver_ledger_count(&d, LEDGER_NOTIFY_FAILED), 1);
    edge_teardown(&d);
}

/* The summary exceeds Discord's limit of 4,096 characters. */
static void truncated_notification_is_counted_once(void **state)
{
    struct driver d;
    char summary[5001] = {0}, alert[6000];

    (void)state;
    memset(summary, 'x', sizeof(summary) - 1);
    (void)snprintf(alert, sizeof(alert),
                   "[{\"labels\":{\"alertname\":\"Down\"},\"annotations\":{\"summary\":\"%s\"}}]",
                   summary);
    edge_setup(&d,
               "route: {receiver: r, group_wait: 0s, group_interval: 1m}\n"
               "receivers: [{name: r, discord_configs: [{webhook_url: 'http://r/'}]}]\n",
               NULL);
    assert_int_equal(edge_post(&d, alert), 200);
    driver_settle(&d);
    driver_deliver(&d, driver_open_send(&d, 0)->id, 503);
    driver_advance(&d, 5 * MS_PER_S);
    accept_one(&d);
    assert_contains(edge_call_api(&d, "GET", "/metrics", "", "")->body.p,
                    "tocsin_notifications_cut_total{integration=\"discord\"} 1\n");
    edge_teardown(&d);
}

/* Responds to the only in-flight notification as Slack's bot API would. */
static void respond_as_slack(struct driver *d, const char *ts)
{
    char body[100];

    (void)snprintf(body, sizeof(body), "{\"ok\":true,\"channel\":\"C024\",\"ts\":\"%s\"}", ts);
    assert_int_equal(driver_open_sends(d), 1);
    driver_deliver_full(d, &(struct engine_delivery){.send_id = driver_open_send(d, 0)->id,
                                                     .outcome = SEND_ANSWERED,
                                                     .status = 200,
                                                     .content_type = STR("application/json"),
                                                     .body = str_from(body),
                                                     .retry_after_ms = -1});
    driver_settle(d);
}

/* The Slack message is updated until the group resolves, even across a restart. The next firing
 * posts a new message. */
static void slack_message_is_updated_until_the_group_resolves(void **state)
{
    static const char config[] =
        "route: {receiver: r, group_by: [alertname], group_wait: 0s, group_interval: 1m}\n"
        "receivers:\n"
        "- name: r\n"
        "  slack_configs: [{api_url: 'https://slack.com/api/chat.postMessage', channel: '#ops',\n"
        "                   send_resolved: true, update_message: true}]\n";
    static const char past_end[] = ",\"endsAt\":\"2026-01-01T00:00:00Z\"";
    struct driver d;
    char resolved[300];

    (void)state;
    (void)snprintf(resolved, sizeof(resolved),
                   "[{\"labels\":{\"alertname\":\"Down\",\"instance\":\"a\"}%s},"
                   "{\"labels\":{\"alertname\":\"Down\",\"instance\":\"b\"}%s}]",
                   past_end, past_end);
    edge_setup(&d, config, NULL);
    edge_post(&d, POST(ALERT("Down", "a", LONG)));
    driver_settle(&d);
    assert_string_equal(driver_open_send(&d, 0)->url.p, "https://slack.com/api/chat.postMessage");
    respond_as_slack(&d, "17.5");
    edge_restart(&d, config, NULL);
    edge_post(&d, POST(ALERT("Down", "a", LONG) "," ALERT("Down", "b", LONG)));
    driver_advance(&d, MS_PER_MIN);
    assert_string_equal(driver_open_send(&d, 0)->url.p, "https://slack.com/api/chat.update");
    assert_contains(driver_open_send(&d, 0)->body.p, "{\"channel\":\"C024\",\"ts\":\"17.5\",");
    respond_as_slack(&d, "17.5");
    edge_post(&d, resolved);
    driver_advance(&d, MS_PER_MIN);
    assert_contains(driver_open_send(&d, 0)->body.p, "\"ts\":\"17.5\"");
    assert_contains(driver_open_send(&d, 0)->body.p, "[RESOLVED]");
    respond_as_slack(&d, "17.5");
    driver_advance(&d, 5 * MS_PER_MIN);
    edge_post(&d, POST(ALERT("Down", "a", LONG)));
    driver_advance(&d, MS_PER_MIN);
    assert_string_equal(driver_open_send(&d, 0)->url.p, "https://slack.com/api/chat.postMessage");
    respond_as_slack(&d, "99.1");
    edge_teardown(&d);
}

static void respond_as_wechat(struct driver *d, const char *body)
{
    assert_int_equal(driver_open_sends(d), 1);
    driver_deliver_full(d, &(struct engine_delivery){.send_id = driver_open_send(d, 0)->id,
                                                     .outcome = SEND_ANSWERED,
                                                     .status = 200,
                                                     .body = str_from(body),
                                                     .retry_after_ms = -1});
    driver_settle(d);
}

static void attempt_with_two_requests_counts_once(void **state)
{
    static const char config[] =
        "route: {receiver: r, group_by: [alertname], group_wait: 0s, group_interval: 1m}\n"
        "receivers:\n"
        "- {name: r, wechat_configs: [{api_url: 'http://w/', corp_id: c, api_secret: s}]}\n";
    const char *metrics;
    struct driver d;

    (void)state;
    edge_setup(&d, config, NULL);
    edge_post(&d, POST(ALERT("Down", "a", LONG)));
    driver_settle(&d);
    assert_string_equal(driver_open_send(&d, 0)->url.p, "http://w/gettoken?corpid=c&corpsecret=s");
    respond_as_wechat(&d, "{\"access_token\":\"t\"}");
    assert_string_equal(driver_open_send(&d, 0)->url.p, "http://w/message/send?access_token=t");
    respond_as_wechat(&d, "{\"errcode\":0}");
    metrics = edge_call_api(&d, "GET", "/metrics", "", "")->body.p;
    assert_contains(metrics, "_notification_requests_total{integration=\"wechat\"} 1\n");
    assert_contains(metrics, "_notification_latency_seconds_count{integration=\"wechat\"} 1\n");
    edge_teardown(&d);
}

static void same_inputs_give_the_same_digest(void **state)
{
    struct driver d[2];

    (void)state;
    for (int i = 0; i < 2; i++) {
        edge_setup(&d[i], CONFIG_CONTINUE, NULL);
        edge_post(&d[i], POST(ALERT("Down", "a", LONG) "," ALERT("Up", "b", LONG)));
        driver_advance(&d[i], 30 * MS_PER_S);
    }
    assert_true(engine_digest(d[0].engine) == engine_digest(d[1].engine));
    edge_post(&d[0], POST(ALERT("Other", "a", LONG)));
    assert_true(engine_digest(d[0].engine) != engine_digest(d[1].engine));
    edge_teardown(&d[0]);
    edge_teardown(&d[1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(new_group_waits_for_group_wait),
        cmocka_unit_test(possible_duplicate_after_a_crash_is_counted),
        cmocka_unit_test(second_alert_waits_for_group_interval),
        cmocka_unit_test(old_alert_does_not_wait),
        cmocka_unit_test(resolved_alert_is_sent_once_and_then_removed),
        cmocka_unit_test(alert_resolved_before_group_wait_is_not_sent),
        cmocka_unit_test(alert_resolves_after_resolve_timeout),
        cmocka_unit_test(wall_clock_jump_resolves_nothing),
        cmocka_unit_test(notification_is_repeated_after_repeat_interval),
        cmocka_unit_test(continue_also_matches_the_next_sibling_route),
        cmocka_unit_test(one_failing_integration_does_not_repeat_the_other),
        cmocka_unit_test(send_resolved_false_records_the_resolve_without_sending),
        cmocka_unit_test(failing_receiver_is_retried_with_backoff_until_the_deadline),
        cmocka_unit_test(unanswered_request_is_canceled_at_the_deadline),
        cmocka_unit_test(two_teams_on_one_opsgenie_get_separate_aliases),
        cmocka_unit_test(opsgenie_integrations_with_one_url_get_separate_aliases),
        cmocka_unit_test(possibly_delivered_notification_is_followed_by_a_resolve),
        cmocka_unit_test(transport_errors_and_429_are_retried),
        cmocka_unit_test(ledger_records_why_no_notification_was_sent),
        cmocka_unit_test(restart_repeats_nothing),
        cmocka_unit_test(notification_log_entries_expire),
        cmocka_unit_test(reload_with_unchanged_routes_sends_nothing),
        cmocka_unit_test(reload_with_changed_routes_regroups_alerts),
        cmocka_unit_test(alert_that_refires_during_its_resolve_notification_is_kept),
        cmocka_unit_test(overdue_flush_starts_when_the_previous_one_completes),
        cmocka_unit_test(notification_waits_for_a_missing_secret_file),
        cmocka_unit_test(missing_secret_file_fails_at_the_deadline),
        cmocka_unit_test(truncated_notification_is_counted_once),
        cmocka_unit_test(slack_message_is_updated_until_the_group_resolves),
        cmocka_unit_test(unencodable_payload_is_recorded_as_a_failure),
        cmocka_unit_test(attempt_with_two_requests_counts_once),
        cmocka_unit_test(same_inputs_give_the_same_digest),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
