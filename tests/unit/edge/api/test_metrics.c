/* Tests the optional metric labels that --enable-feature adds. */
#include "tests/lib/edge_setup.h"
#include "tests/lib/test.h"

/* The two child routes have the same matchers, so their groups have the same keys. */
#define CONFIG \
    "route: {receiver: log, group_wait: 0s, group_by: [alertname], routes: [\n" \
    "  {receiver: team, matchers: ['severity=page'], continue: true},\n" \
    "  {receiver: boss, matchers: ['severity=page']}]}\n" \
    "receivers:\n" \
    "- {name: log, webhook_configs: [{url: 'http://log/'}]}\n" \
    "- {name: boss, webhook_configs: [{url: 'http://boss/'}]}\n" \
    "- {name: nobody, webhook_configs: [{url: 'http://nobody/'}]}\n"
#define TEAM "- {name: team, webhook_configs: [{url: 'http://team/1'}, {url: 'http://team/2'}]}\n"
#define TEAM_ON_DISCORD "- {name: team, discord_configs: [{webhook_url: 'http://team/'}]}\n"

#define ALERT(name, severity) \
    "[{\"labels\":{\"alertname\":\"" name "\",\"severity\":\"" severity "\"}}]"

static const char *metrics(struct driver *d)
{
    return edge_call_api(d, "GET", "/metrics", "", "")->body.p;
}

static void accept_all(struct driver *d)
{
    driver_settle(d);
    while (driver_open_sends(d) > 0)
        driver_deliver(d, driver_open_send(d, 0)->id, 200);
}

static void notification_metrics_have_a_receiver_name_label(void **state)
{
    struct driver d;

    (void)state;
    edge_setup_options.receiver_names_in_metrics = true;
    edge_setup(&d, CONFIG TEAM, NULL);
    edge_setup_options.receiver_names_in_metrics = false;
    edge_post(&d, ALERT("Down", "page"));
    accept_all(&d);
    assert_contains(metrics(&d), "\nalertmanager_notifications_total{integration=\"webhook\","
                                 "receiver_name=\"team\"} 2\n");
    assert_contains(metrics(&d), "\nalertmanager_notification_requests_total{"
                                 "integration=\"webhook\",receiver_name=\"boss\"} 1\n");
    assert_contains(metrics(&d),
                    "\nalertmanager_notifications_failed_total{integration=\"webhook\","
                    "receiver_name=\"log\",reason=\"other\"} 0\n");
    assert_contains(metrics(&d), "\nalertmanager_notification_latency_seconds_bucket{integration="
                                 "\"webhook\",receiver_name=\"team\",le=\"+Inf\"} 2\n");
    assert_null(strstr(metrics(&d), "\"nobody\"")); /* No route uses this receiver. */
    assert_null(strstr(metrics(&d), "\"discord\""));

    /* Integrations that survive the reload keep their counters. */
    edge_reconfigure(&d, CONFIG TEAM_ON_DISCORD, NULL);
    assert_contains(metrics(&d), "\nalertmanager_notifications_total{integration=\"webhook\","
                                 "receiver_name=\"boss\"} 1\n");
    assert_contains(metrics(&d), "\nalertmanager_notifications_total{integration=\"discord\","
                                 "receiver_name=\"team\"} 1\n");
    assert_null(strstr(metrics(&d), "{integration=\"webhook\",receiver_name=\"team\""));
    edge_teardown(&d);
}

static void alert_metrics_have_a_group_key_label(void **state)
{
    struct driver d;

    (void)state;
    edge_setup_options.group_keys_in_metrics = true;
    edge_setup(&d, CONFIG TEAM, NULL);
    edge_setup_options.group_keys_in_metrics = false;
    edge_post(&d, ALERT("Down", "page"));
    edge_post(&d, ALERT("Slow", "ticket"));
    edge_post(&d, ALERT("Slow", "info"));
    accept_all(&d);
    assert_contains(metrics(&d), "\nalertmanager_alerts{state=\"active\","
                                 "group_key=\"{}:{alertname=\\\"Slow\\\"}\"} 1\n");
    assert_contains(metrics(&d), "\nalertmanager_alerts{state=\"unprocessed\","
                                 "group_key=\"{}:{alertname=\\\"Slow\\\"}\"} 1\n");
    assert_contains(metrics(&d),
                    "\nalertmanager_alerts{state=\"active\","
                    "group_key=\"{}/{severity=\\\"page\\\"}:{alertname=\\\"Down\\\"}\"} 2\n");
    driver_advance(&d, 5 * MS_PER_MIN); /* The alerts expire. */
    assert_contains(metrics(&d), "\nalertmanager_alerts{state=\"active\","
                                 "group_key=\"{}:{alertname=\\\"Slow\\\"}\"} 0\n");
    accept_all(&d);
    assert_null(strstr(metrics(&d), "group_key")); /* The groups have been deleted. */
    edge_teardown(&d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(notification_metrics_have_a_receiver_name_label),
        cmocka_unit_test(alert_metrics_have_a_group_key_label),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
