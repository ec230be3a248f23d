/* Tests which alerts forward.receivers selects, and when they can page. */
#include "edge/core/alerts/forward.h"
#include "edge/core/alerts/forward_waits.h"
#include "edge/core/alerts/transitions.h"
#include "tests/unit/edge/standby_world.h"

/* The tests begin at midnight. */
#define TREE(routes) \
    "route:\n" \
    "  receiver: chat\n" \
    "  group_wait: 30s\n" \
    "  routes:\n" \
    "  - {matchers: [env = staging], receiver: nobody}\n" routes \
    "  - {matchers: [severity = page], receiver: pager}\n" \
    "time_intervals:\n" \
    "- {name: first, time_intervals: [{times: [{start_time: '00:00', end_time: '00:10'}]}]}\n" \
    "- {name: second, time_intervals: [{times: [{start_time: '00:05', end_time: '00:15'}]}]}\n" \
    "receivers:\n" \
    "- {name: nobody}\n" \
    "- {name: pager}\n" \
    "- {name: chat}\n" \
    "- {name: sms, webhook_configs: [{url: 'http://sms.example/'}]}\n" \
    "- {name: boss, webhook_configs: [{url: 'http://boss.example/'}]}\n"
#define RULE \
    "inhibit_rules: [{source_matchers: [alertname = Cause], target_matchers: [kind = symptom]}]\n"
#define CONFIG TREE("") RULE
#define BY_ROUTES FEDERATION "forward: {receivers: [pager]}\n"
#define HONORED FEDERATION "forward: {receivers: [pager], honor_group_wait: true}\n"
#define SLOW TREE("  - {receiver: pager, group_wait: 5m}\n")
#define PAGE ",\"severity\":\"page\""
#define CRITICAL ",\"severity\":\"critical\""
#define SYMPTOM PAGE ",\"kind\":\"symptom\""
#define NOT_FORWARDED "(not forwarded)"

static void post_with(struct driver *d, const char *name, const char *labels, const char *times)
{
    char body[400];

    (void)snprintf(body, sizeof(body), "[{\"labels\":{\"alertname\":\"%s\"%s}%s}]", name, labels,
                   times);
    (void)driver_request(d, "POST", "/api/v2/alerts", "", body);
}

static void post_until(struct driver *d, const char *name, const char *labels, int64_t lasts_ms)
{
    struct arena *a CLEARED_ARENA = arena_new(0);

    post_with(d, name, labels,
              arena_fmt(a, ",\"startsAt\":\"%s\",\"endsAt\":\"%s\"",
                        time_rfc3339_ms(a, d->now.wall_ms).p,
                        time_rfc3339_ms(a, d->now.wall_ms + lasts_ms).p)
                  .p);
}

static void post(struct driver *d, const char *name, const char *labels)
{
    post_until(d, name, labels, MS_PER_H);
}

static const struct alert *find_alert(struct driver *d, const char *name)
{
    const struct edge *e = edge_of(d->engine);
    const struct alert *a = alerts_from(edge_alerts(e), 0);

    while (a != NULL && !str_eq_c(alert_label(a, STR("alertname")), name))
        a = alerts_from(edge_alerts(e), a->fp + 1);
    assert_non_null(a);
    return a;
}

/* Returns the cause of the alert's suppression as the global tier receives it. */
static struct str cause_of(struct driver *d, const char *name)
{
    struct str cause;

    return forward_last_sent(edge_of(d->engine), find_alert(d, name), &cause) ? cause
                                                                              : STR(NOT_FORWARDED);
}

static int64_t suppressed_for_ms(struct driver *d, const char *name)
{
    return forward_last_sent_until(edge_of(d->engine), find_alert(d, name)) - d->now.wall_ms;
}

static void assert_waits_for(struct driver *d, const char *name, int64_t ms)
{
    assert_int_equal(suppressed_for_ms(d, name), ms);
    driver_advance(d, ms - 1);
    assert_str_eq(cause_of(d, name), FORWARD_WAIT_CAUSE);
    driver_advance(d, 1);
    assert_str_eq(cause_of(d, name), "");
}

static void routes_select_the_alerts(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, BY_ROUTES);
    post(&d, "Page", PAGE);
    post(&d, "Staging", PAGE ",\"env\":\"staging\"");
    post(&d, "Critical", CRITICAL);
    assert_str_eq(cause_of(&d, "Page"), "");
    assert_str_eq(cause_of(&d, "Staging"), NOT_FORWARDED);
    assert_str_eq(cause_of(&d, "Critical"), NOT_FORWARDED);
    edge_teardown(&d);
}

static void matchers_in_the_file_still_select_alerts_without_a_wait(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG,
               FEDERATION "forward: {receivers: [pager], matchers: [severity=critical]}\n");
    post(&d, "Page", PAGE);
    post(&d, "Critical", CRITICAL ",\"kind\":\"symptom\"");
    assert_str_eq(cause_of(&d, "Page"), "");
    assert_str_eq(cause_of(&d, "Critical"), "");
    edge_teardown(&d);
}

static void own_alarms_and_senders_follow_the_matchers(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG,
               BY_ROUTES
               "heartbeats: [{name: watchdog, matchers: [alertname=Watchdog], every: 1m}]\n"
               "senders: [{name: zabbix, key_hashes: ['sha256:"
               "0000000000000000000000000000000000000000000000000000000000000000']}]\n");
    post(&d, "Event", CRITICAL ",\"sender\":\"zabbix\",\"dedup_key\":\"1\"");
    post(&d, "RoutedEvent", PAGE ",\"sender\":\"zabbix\",\"dedup_key\":\"2\"");
    post(&d, "MailBounces", PAGE ",\"sender\":\"zabbix\"");
    post(&d, "TocsinBundledRule", CRITICAL);
    post(&d, "TocsinOwnRule", PAGE);
    assert_str_eq(cause_of(&d, "Event"), "");
    assert_str_eq(cause_of(&d, "RoutedEvent"), NOT_FORWARDED);
    assert_str_eq(cause_of(&d, "MailBounces"), "");
    assert_str_eq(cause_of(&d, "TocsinBundledRule"), "");
    assert_str_eq(cause_of(&d, "TocsinOwnRule"), "");
    driver_advance(&d, 10 * MS_PER_MIN);
    assert_str_eq(cause_of(&d, MONITOR_ALERTNAME), "");
    edge_teardown(&d);
}

static void only_routes_to_the_receivers_mute_a_page(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d,
               TREE("  - {matchers: [team = a], mute_time_intervals: [first], continue: true}\n"
                    "  - {matchers: [team = b], continue: true}\n"
                    "  - {matchers: [team = b], receiver: pager, mute_time_intervals: [first],\n"
                    "     continue: true}\n"
                    "  - {matchers: [team = b], receiver: pager, mute_time_intervals: [second]}\n"),
               BY_ROUTES);
    post(&d, "QuietChat", PAGE ",\"team\":\"a\"");
    post(&d, "TwoRoutes", ",\"team\":\"b\"");
    assert_str_eq(cause_of(&d, "QuietChat"), "");
    assert_str_eq(cause_of(&d, "TwoRoutes"), "");
    driver_advance(&d, 5 * MS_PER_MIN);
    assert_str_eq(cause_of(&d, "TwoRoutes"), "muted:first");
    assert_int_equal(suppressed_for_ms(&d, "TwoRoutes"), 5 * MS_PER_MIN);
    driver_advance(&d, 5 * MS_PER_MIN);
    assert_str_eq(cause_of(&d, "TwoRoutes"), "");
    edge_teardown(&d);
}

static void possible_target_waits_for_group_wait(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, BY_ROUTES);
    post(&d, "Symptom", SYMPTOM);
    post_with(&d, "Old", SYMPTOM, ",\"startsAt\":\"2025-12-31T23:59:00Z\"");
    assert_str_eq(cause_of(&d, "Old"), "");
    driver_advance(&d, 10 * MS_PER_S);
    post(&d, "Symptom", SYMPTOM);
    assert_waits_for(&d, "Symptom", 20 * MS_PER_S);
    edge_teardown(&d);
}

static void source_that_arrives_during_the_wait_prevents_the_page(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, BY_ROUTES);
    post(&d, "Symptom", SYMPTOM);
    for (int second = 0; second < 60; second++) {
        if (second == 18)
            post(&d, "Cause", "");
        assert_true(
            str_starts(cause_of(&d, "Symptom"), second < 18 ? STR("muted:") : STR("inhibited:")));
        driver_advance(&d, MS_PER_S);
    }
    edge_teardown(&d);
}

static void shortest_wait_of_the_active_routes_applies(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(
        &d,
        TREE("  - {group_wait: 1s, continue: true}\n"
             "  - {receiver: pager, group_wait: 2s, mute_time_intervals: [first], continue: true}\n"
             "  - {receiver: pager, group_wait: 9s, continue: true}\n") RULE,
        BY_ROUTES);
    post(&d, "Symptom", SYMPTOM);
    assert_waits_for(&d, "Symptom", 9 * MS_PER_S);
    edge_teardown(&d);
}

static void restart_neither_ends_nor_extends_the_wait(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, BY_ROUTES);
    post(&d, "Symptom", SYMPTOM);
    driver_advance(&d, 10 * MS_PER_S);
    edge_restart(&d, CONFIG, BY_ROUTES);
    assert_waits_for(&d, "Symptom", 20 * MS_PER_S);
    edge_restart(&d, CONFIG, BY_ROUTES);
    assert_str_eq(cause_of(&d, "Symptom"), "");
    edge_teardown(&d);
}

static void waiting_alert_pages_after_a_restart_without_the_setting(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, BY_ROUTES);
    post(&d, "Symptom", SYMPTOM);
    edge_restart(&d, CONFIG, FEDERATION);
    assert_str_eq(cause_of(&d, "Symptom"), "");
    edge_teardown(&d);
}

static void return_after(struct driver *d, int64_t gap_ms)
{
    driver_advance(d, MS_PER_S);
    post_until(d, "Symptom", SYMPTOM, 0);
    driver_advance(d, gap_ms);
    post(d, "Symptom", SYMPTOM);
}

static void flapping_alert_waits_once_for_each_firing(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, BY_ROUTES);
    post(&d, "Symptom", SYMPTOM);
    driver_advance(&d, 20 * MS_PER_S);
    post_until(&d, "Symptom", SYMPTOM, 0);
    assert_str_eq(cause_of(&d, "Symptom"), NOT_FORWARDED);
    driver_advance(&d, 5 * MS_PER_S);
    post(&d, "Symptom", SYMPTOM);
    assert_waits_for(&d, "Symptom", 5 * MS_PER_S);
    return_after(&d, 14 * MS_PER_S);
    assert_str_eq(cause_of(&d, "Symptom"), "");
    return_after(&d, 15 * MS_PER_S);
    assert_str_eq(cause_of(&d, "Symptom"), FORWARD_WAIT_CAUSE);
    return_after(&d, MS_PER_MIN);
    assert_waits_for(&d, "Symptom", 30 * MS_PER_S);
    for (int i = 0; i < 10; i++) {
        return_after(&d, MS_PER_MIN);
        assert_str_eq(cause_of(&d, "Symptom"), "");
        driver_advance(&d, i * (5 * MS_PER_MIN));
    }
    return_after(&d, MS_PER_H);
    assert_waits_for(&d, "Symptom", 30 * MS_PER_S);
    return_after(&d, MS_PER_MIN);
    assert_waits_for(&d, "Symptom", 30 * MS_PER_S);
    edge_teardown(&d);
}

static void reload_forwards_firing_alerts_and_withdraws_none(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    post(&d, "Critical", CRITICAL);
    post(&d, "Old", SYMPTOM);
    driver_advance(&d, 20 * MS_PER_S);
    post(&d, "Recent", SYMPTOM);
    driver_advance(&d, 20 * MS_PER_S);
    edge_reconfigure(&d, CONFIG, BY_ROUTES);
    assert_str_eq(cause_of(&d, "Critical"), "");
    assert_str_eq(cause_of(&d, "Old"), "");
    assert_waits_for(&d, "Recent", 10 * MS_PER_S);
    post_until(&d, "Critical", CRITICAL, 0);
    assert_str_eq(cause_of(&d, "Critical"), NOT_FORWARDED);
    edge_teardown(&d);
}

static void reload_can_only_shorten_a_wait(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, TREE(""), BY_ROUTES);
    post(&d, "Paged", SYMPTOM);
    edge_reconfigure(&d, CONFIG, BY_ROUTES);
    assert_str_eq(cause_of(&d, "Paged"), "");
    post(&d, "Longer", SYMPTOM);
    edge_reconfigure(&d, TREE("  - {receiver: pager, group_wait: 1h}\n") RULE, BY_ROUTES);
    assert_waits_for(&d, "Longer", 30 * MS_PER_S);
    post(&d, "Shorter", SYMPTOM);
    edge_reconfigure(&d, CONFIG, BY_ROUTES);
    assert_waits_for(&d, "Shorter", 30 * MS_PER_S);
    post(&d, "NoRule", SYMPTOM);
    edge_reconfigure(&d, TREE(""), BY_ROUTES);
    assert_str_eq(cause_of(&d, "NoRule"), "");
    edge_teardown(&d);
}

static void setup_site(struct world *w, size_t n)
{
    *w = (struct world){.net = cluster_net_new(n, CONFIG), .n = n};
    cluster_net_federate(w->net, BY_ROUTES STANDBY);
    for (size_t i = 0; i < n; i++) {
        fake_global_init(&w->g[i], "g1");
        cluster_net_start(w->net, i);
    }
    run(w, MS_PER_MIN);
}

static void source_at_a_peer_prevents_the_page(void **state)
{
    struct world w;

    (void)state;
    setup_site(&w, 2);
    post(cluster_net_node(w.net, 0), "Symptom", SYMPTOM);
    run(&w, 18 * MS_PER_S);
    post(cluster_net_node(w.net, 1), "Cause", "");
    run(&w, 20 * MS_PER_S);
    assert_true(str_starts(cause_of(cluster_net_node(w.net, 0), "Symptom"), STR("inhibited:")));
    teardown(&w);
}

static void peer_forwards_a_waiting_alert_of_a_disconnected_edge(void **state)
{
    struct world w;

    (void)state;
    setup_site(&w, 2);
    w.g[0].mode = FAKE_DROPS_REQUESTS;
    post(cluster_net_node(w.net, 0), "Symptom", SYMPTOM);
    run(&w, 10 * MS_PER_S);
    assert_str_eq(cause_of(cluster_net_node(w.net, 1), "Symptom"), FORWARD_WAIT_CAUSE);
    w.down[0] = true;
    run(&w, 30 * MS_PER_S);
    assert_str_eq(cause_of(cluster_net_node(w.net, 1), "Symptom"), "");
    teardown(&w);
}

static void standby_pages_when_the_wait_ends(void **state)
{
    struct world w;

    (void)state;
    setup_site(&w, 1);
    set_partitioned(&w, true);
    run(&w, 5 * MS_PER_MIN);
    post(cluster_net_node(w.net, 0), "Symptom", SYMPTOM);
    post(cluster_net_node(w.net, 0), "Staging", CRITICAL ",\"env\":\"staging\"");
    assert_paged(&w, 29 * MS_PER_S, "");
    assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
    teardown(&w);
}

static void standby_pages_after_a_partition_during_the_wait(void **state)
{
    struct world w;

    (void)state;
    setup_site(&w, 1);
    post(cluster_net_node(w.net, 0), "Symptom", SYMPTOM);
    run(&w, 5 * MS_PER_S);
    set_partitioned(&w, true);
    assert_paged(&w, 2 * MS_PER_MIN, "sms@0 ");
    teardown(&w);
}

static void source_that_follows_a_returning_alert_prevents_the_page(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, BY_ROUTES);
    post(&d, "Symptom", SYMPTOM);
    assert_waits_for(&d, "Symptom", 30 * MS_PER_S);
    for (int i = 0; i < 3; i++) {
        return_after(&d, 90 * MS_PER_S);
        driver_advance(&d, 3 * MS_PER_S);
        assert_str_eq(cause_of(&d, "Symptom"), FORWARD_WAIT_CAUSE);
        post(&d, "Cause", "");
        driver_advance(&d, MS_PER_MIN);
        assert_true(str_starts(cause_of(&d, "Symptom"), STR("inhibited:")));
        post_until(&d, "Cause", "", 0);
    }
    edge_teardown(&d);
}

static void honored_wait_survives_a_restart_and_ends_with_the_setting(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, SLOW, HONORED);
    post(&d, "Page", PAGE);
    post(&d, MONITOR_ALERTNAME, CRITICAL);
    assert_str_eq(cause_of(&d, MONITOR_ALERTNAME), "");
    driver_advance(&d, MS_PER_MIN);
    edge_restart(&d, SLOW, HONORED);
    assert_waits_for(&d, "Page", 4 * MS_PER_MIN);
    post(&d, "Later", PAGE);
    edge_reconfigure(&d, SLOW, BY_ROUTES);
    assert_str_eq(cause_of(&d, "Later"), "");
    edge_teardown(&d);
}

static void standby_pages_only_for_an_alert_that_outlasts_an_honored_wait(void **state)
{
    struct world w = {.net = cluster_net_new(1, SLOW), .n = 1};

    (void)state;
    cluster_net_federate(w.net, HONORED STANDBY);
    fake_global_init(&w.g[0], "g1");
    cluster_net_start(w.net, 0);
    run(&w, MS_PER_MIN);
    set_partitioned(&w, true);
    run(&w, 5 * MS_PER_MIN);
    post_until(cluster_net_node(w.net, 0), "Brief", PAGE, 15 * MS_PER_S);
    assert_paged(&w, 6 * MS_PER_MIN, "");
    post(cluster_net_node(w.net, 0), "Lasting", PAGE);
    assert_paged(&w, 299 * MS_PER_S, "");
    assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(routes_select_the_alerts),
        cmocka_unit_test(matchers_in_the_file_still_select_alerts_without_a_wait),
        cmocka_unit_test(own_alarms_and_senders_follow_the_matchers),
        cmocka_unit_test(only_routes_to_the_receivers_mute_a_page),
        cmocka_unit_test(possible_target_waits_for_group_wait),
        cmocka_unit_test(source_that_arrives_during_the_wait_prevents_the_page),
        cmocka_unit_test(shortest_wait_of_the_active_routes_applies),
        cmocka_unit_test(restart_neither_ends_nor_extends_the_wait),
        cmocka_unit_test(waiting_alert_pages_after_a_restart_without_the_setting),
        cmocka_unit_test(flapping_alert_waits_once_for_each_firing),
        cmocka_unit_test(reload_forwards_firing_alerts_and_withdraws_none),
        cmocka_unit_test(reload_can_only_shorten_a_wait),
        cmocka_unit_test(source_at_a_peer_prevents_the_page),
        cmocka_unit_test(peer_forwards_a_waiting_alert_of_a_disconnected_edge),
        cmocka_unit_test(honored_wait_survives_a_restart_and_ends_with_the_setting),
        cmocka_unit_test(standby_pages_only_for_an_alert_that_outlasts_an_honored_wait),
        cmocka_unit_test(standby_pages_when_the_wait_ends),
        cmocka_unit_test(standby_pages_after_a_partition_during_the_wait),
        cmocka_unit_test(source_that_follows_a_returning_alert_prevents_the_page),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
