/* Tests the fallback receiver, which is notified when the primary receiver fails. */
#include "tests/lib/edge_setup.h"
#include "tests/lib/test.h"

/* No global node responds in these tests, so TocsinUplinkDown is routed to an empty receiver. */
#define AM \
    "route: {receiver: chat, group_by: [alertname], group_wait: 0s, group_interval: 10m,\n" \
    "        repeat_interval: 4h,\n" \
    "        routes: [{matchers: [alertname=TocsinUplinkDown], receiver: nobody}]}\n" \
    "receivers:\n" \
    "- {name: nobody}\n" \
    "- {name: chat, webhook_configs: [{url: 'http://chat/1'}, {url: 'http://chat/2'}]}\n" \
    "- {name: mail, webhook_configs: [{url: 'http://mail'}]}\n"
#define FEDERATION \
    "version: 1\nsite: fra1\n" \
    "uplink: {trust_domain: example.org, tls: {cert_file: c, key_file: k, ca_file: a},\n" \
    "         globals: [{name: g1, url: 'https://g1:9195'}]}\n" \
    "fallback: {chat: {receiver: mail, after: 2m}}\n"
#define FIRING(name) "[{\"labels\":{\"alertname\":\"" name "\"}}]"
#define FIRING_LONG(name) \
    "[{\"labels\":{\"alertname\":\"" name \
    "\"},\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-01-02T00:00:00Z\"}]"
#define ENDED(name) \
    "[{\"labels\":{\"alertname\":\"" name \
    "\"},\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-01-01T00:00:01Z\"}]"

static void start_and_post(struct driver *d, const char *post)
{
    edge_setup(d, AM, FEDERATION);
    edge_post(d, post);
    driver_settle(d);
    assert_int_equal(driver_open_sends(d), 2);
}

/* Responds with `status` to the in-flight notification for `url`. */
static void respond(struct driver *d, const char *url, int status)
{
    for (size_t i = 0; i < driver_open_sends(d); i++) {
        if (strcmp(driver_open_send(d, i)->url.p, url) == 0) {
            driver_deliver(d, driver_open_send(d, i)->id, status);
            driver_settle(d);
            return;
        }
    }
    fail_msg("nothing is under way to %s", url);
}

static size_t sent_to(const struct driver *d, const char *url)
{
    size_t n = 0;

    for (size_t i = 0; i < d->sends.n; i++)
        n += strcmp(d->sends.v[i].url.p, url) == 0;
    return n;
}

static void permanent_failure_notifies_the_fallback_immediately(void **state)
{
    struct driver d;

    (void)state;
    start_and_post(&d, FIRING_LONG("Down"));
    respond(&d, "http://chat/1", 200);
    assert_int_equal(sent_to(&d, "http://mail"), 0);
    respond(&d, "http://chat/2", 404);
    assert_int_equal(sent_to(&d, "http://mail"), 1);
    assert_non_null(strstr(driver_open_send(&d, 0)->body.p, "{\"receiver\":\"mail\",\"status\":"
                                                            "\"firing\""));
    respond(&d, "http://mail", 200);
    driver_advance(&d, 10 * MS_PER_MIN); /* The next flush tries the primary receiver again. */
    respond(&d, "http://chat/2", 404);
    assert_int_equal(sent_to(&d, "http://mail"), 1); /* The fallback is not notified twice. */
    edge_teardown(&d);
}

static void reject_both(struct driver *d)
{
    respond(d, "http://chat/1", 404);
    respond(d, "http://chat/2", 404);
}

/* The fallback has the resolved notification, but the edge crashes before it can record that. */
static void alert_that_returns_after_a_crash_reaches_the_fallback(void **state)
{
    struct driver d;

    (void)state;
    start_and_post(&d, FIRING_LONG("Down"));
    reject_both(&d);
    respond(&d, "http://mail", 200);
    driver_advance(&d, MS_PER_MIN);
    edge_post(&d, ENDED("Down"));
    driver_advance(&d, 9 * MS_PER_MIN);
    assert_int_equal(driver_open_sends(&d), 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "all alerts resolved");
    d.crashed = true;
    edge_setup_options.start_delay_ms = 500;
    edge_restart(&d, AM, FEDERATION);
    edge_setup_options.start_delay_ms = 0;
    edge_post(&d, FIRING_LONG("Down"));
    driver_advance(&d, MS_PER_S);
    reject_both(&d);
    assert_int_equal(driver_open_sends(&d), 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "\"mail\",\"status\":\"firing\"");
    edge_teardown(&d);
}

static void two_failing_integrations_notify_the_fallback_once(void **state)
{
    struct driver d;

    (void)state;
    start_and_post(&d, FIRING_LONG("Down"));
    respond(&d, "http://chat/1", 400);
    respond(&d, "http://chat/2", 400);
    assert_int_equal(sent_to(&d, "http://mail"), 1);
    edge_teardown(&d);
}

static void long_failure_notifies_the_fallback_while_retries_continue(void **state)
{
    struct driver d;

    (void)state;
    start_and_post(&d, FIRING_LONG("Down"));
    respond(&d, "http://chat/1", 200);
    respond(&d, "http://chat/2", 503);
    for (int i = 0; i < 1000 && sent_to(&d, "http://mail") == 0; i++) {
        driver_advance(&d, MS_PER_S);
        if (driver_open_sends(&d) > 0 && sent_to(&d, "http://mail") == 0)
            respond(&d, "http://chat/2", 503);
    }
    assert_int_equal(sent_to(&d, "http://mail"), 1);
    assert_in_range(d.now.mono_ms - DRIVER_MONO_START, 2 * MS_PER_MIN, 4 * MS_PER_MIN);
    respond(&d, "http://mail", 200);
    driver_advance(&d, 90 * MS_PER_S);
    /* The primary receiver is still being retried, and now it recovers. */
    respond(&d, "http://chat/2", 200);
    driver_advance(&d, 10 * MS_PER_MIN);
    assert_int_equal(driver_open_sends(&d), 0);
    edge_teardown(&d);
}

static void hanging_receiver_triggers_the_fallback_on_time(void **state)
{
    struct driver d;

    (void)state;
    start_and_post(&d, FIRING_LONG("Down"));
    respond(&d, "http://chat/1", 200);
    driver_advance(&d, 2 * MS_PER_MIN - 1);
    assert_int_equal(sent_to(&d, "http://mail"), 0);
    driver_advance(&d, 1);
    assert_int_equal(sent_to(&d, "http://mail"), 1);
    /* While the receiver is failing, new groups do not wait for the fallback delay. */
    edge_post(&d, FIRING_LONG("Other"));
    driver_settle(&d);
    respond(&d, "http://chat/2", 503);
    edge_teardown(&d);
}

static void known_outage_sends_new_groups_to_the_fallback(void **state)
{
    struct driver d;

    (void)state;
    start_and_post(&d, FIRING_LONG("Down"));
    respond(&d, "http://chat/1", 200);
    driver_advance(&d, 2 * MS_PER_MIN);
    respond(&d, "http://mail", 200);
    driver_advance(&d, 8 * MS_PER_MIN); /* The receiver never responds, so the flush fails. */
    assert_int_equal(sent_to(&d, "http://mail"), 1);
    edge_post(&d, FIRING_LONG("Other"));
    driver_settle(&d);
    assert_int_equal(sent_to(&d, "http://mail"), 2);
    edge_teardown(&d);
}

/* Counts of the log lines for the start and the end of an outage, and the last logged reason. */
struct outage_logs {
    unsigned begins, ends;
    char reason[200];
};

static void on_log(const struct log_record *r, void *arg)
{
    struct outage_logs *outage_logs = arg;

    outage_logs->ends +=
        strcmp(r->msg, "receiver has recovered; stopped notifying its fallback receiver") == 0;
    if (strcmp(r->msg, "receiver is failing; notifying its fallback receiver") != 0)
        return;
    outage_logs->begins++;
    for (size_t i = 0; i < r->kv_n; i++) {
        if (strcmp(r->kv[i].key, "err") == 0)
            (void)snprintf(outage_logs->reason, sizeof(outage_logs->reason), STR_FMT,
                           STR_ARG(r->kv[i].s));
    }
}

/* Every group's flush notifies the fallback, but only the start and the end of the outage are
 * logged. */
static void start_and_end_of_an_outage_are_logged(void **state)
{
    struct outage_logs outage_logs = {0};
    struct driver d;

    (void)state;
    start_and_post(&d, FIRING_LONG("Down"));
    d.on_log = on_log;
    d.log_arg = &outage_logs;
    respond(&d, "http://chat/1", 200);
    driver_advance(&d, 2 * MS_PER_MIN);
    respond(&d, "http://mail", 200);
    assert_int_equal(outage_logs.begins, 1);
    assert_string_equal(outage_logs.reason, "no response for 120s");
    driver_advance(&d, 8 * MS_PER_MIN);
    edge_post(&d, FIRING_LONG("Other"));
    driver_settle(&d);
    assert_int_equal(sent_to(&d, "http://mail"), 2);
    assert_int_equal(outage_logs.begins, 1);
    assert_int_equal(outage_logs.ends, 0);
    respond(&d, "http://chat/2", 200);
    assert_int_equal(outage_logs.ends, 1);
    edge_post(&d, FIRING_LONG("Third"));
    driver_settle(&d);
    respond(&d, "http://chat/2", 404);
    /* Also fail the notification for Down, which was still in flight. */
    respond(&d, "http://chat/2", 404);
    assert_int_equal(outage_logs.begins, 2);
    edge_teardown(&d);
}

/* An old outage does not count if no notification since then has confirmed it. */
static void old_outage_is_forgotten(void **state)
{
    struct driver d;

    (void)state;
    start_and_post(&d, FIRING_LONG("Down"));
    respond(&d, "http://chat/1", 200);
    respond(&d, "http://chat/2", 404);
    respond(&d, "http://mail", 200);
    driver_advance(&d, 2 * MS_PER_S);
    edge_post(&d, ENDED("Down"));
    driver_advance(&d, 10 * MS_PER_MIN);
    respond(&d, "http://chat/1", 200);
    respond(&d, "http://mail", 200);
    driver_advance(&d, MS_PER_H);
    edge_post(&d, FIRING_LONG("Other"));
    driver_settle(&d);
    driver_advance(&d, MS_PER_S);
    assert_int_equal(sent_to(&d, "http://mail"), 2);
    edge_teardown(&d);
}

static void fallback_also_gets_the_resolved_notification(void **state)
{
    struct driver d;

    (void)state;
    start_and_post(&d, FIRING_LONG("Down"));
    respond(&d, "http://chat/1", 200);
    respond(&d, "http://chat/2", 404);
    respond(&d, "http://mail", 200);
    /* The edge remembers across a restart that the fallback was notified. */
    edge_restart(&d, AM, FEDERATION);
    driver_advance(&d, 2 * MS_PER_S);
    edge_post(&d, ENDED("Down"));
    driver_advance(&d, 10 * MS_PER_MIN);
    /* chat/2 never accepted the firing notification, so it gets no resolved one. */
    assert_int_equal(driver_open_sends(&d), 2);
    assert_non_null(strstr(driver_open_send(&d, 1)->body.p, "{\"receiver\":\"mail\",\"status\":"
                                                            "\"resolved\""));
    respond(&d, "http://chat/1", 200);
    respond(&d, "http://mail", 200);
    driver_advance(&d, MS_PER_H);
    assert_int_equal(driver_open_sends(&d), 0);
    edge_teardown(&d);
}

/* Runs for `ms`, accepts every notification and asserts that none goes to the fallback. */
static void run_without_fallback(struct driver *d, int64_t ms)
{
    for (int64_t i = 0; i < ms; i += MS_PER_MIN) {
        driver_advance(d, MS_PER_MIN);
        while (driver_open_sends(d) > 0) {
            assert_string_not_equal(driver_open_send(d, 0)->url.p, "http://mail");
            driver_deliver(d, driver_open_send(d, 0)->id, 200);
        }
    }
}

static void fallback_gets_the_resolved_notification_however_late(void **state)
{
    struct driver d;

    (void)state;
    start_and_post(&d, FIRING_LONG("Down"));
    respond(&d, "http://chat/1", 200);
    respond(&d, "http://chat/2", 404);
    respond(&d, "http://mail", 200);
    run_without_fallback(&d, 12 * MS_PER_H); /* Wait for more than twice repeat_interval. */
    edge_post(&d, ENDED("Down"));
    driver_advance(&d, 10 * MS_PER_MIN);
    respond(&d, "http://chat/1", 200);
    respond(&d, "http://chat/2", 200);
    respond(&d, "http://mail", 200);
    edge_teardown(&d);
}

static void no_fallback_is_notified_unless_configured(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, AM, NULL);
    edge_post(&d, FIRING("Down"));
    driver_settle(&d);
    respond(&d, "http://chat/1", 400);
    respond(&d, "http://chat/2", 400);
    assert_int_equal(sent_to(&d, "http://mail"), 0);
    edge_teardown(&d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(permanent_failure_notifies_the_fallback_immediately),
        cmocka_unit_test(two_failing_integrations_notify_the_fallback_once),
        cmocka_unit_test(long_failure_notifies_the_fallback_while_retries_continue),
        cmocka_unit_test(hanging_receiver_triggers_the_fallback_on_time),
        cmocka_unit_test(known_outage_sends_new_groups_to_the_fallback),
        cmocka_unit_test(start_and_end_of_an_outage_are_logged),
        cmocka_unit_test(old_outage_is_forgotten),
        cmocka_unit_test(fallback_also_gets_the_resolved_notification),
        cmocka_unit_test(fallback_gets_the_resolved_notification_however_late),
        cmocka_unit_test(alert_that_returns_after_a_crash_reaches_the_fallback),
        cmocka_unit_test(no_fallback_is_notified_unless_configured),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
