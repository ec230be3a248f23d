/* Tests notifications for alerts that their sender could not refresh, because the edge was down or
 * suspended or had a wrong clock. */
#include "tests/unit/edge/cluster_edges.h"

#define SINGLE_CONFIG CONFIG_WITH("5m")
#define POST(name, instance, ends) \
    "[{\"labels\":{\"alertname\":\"" name "\",\"instance\":\"" instance "\"}," \
    "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"" ends "\"}]"
#define POST_BOTH(ends) \
    "[{\"labels\":{\"alertname\":\"Down\",\"instance\":\"a\"}," \
    "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"" ends "\"}," \
    "{\"labels\":{\"alertname\":\"Down\",\"instance\":\"b\"}," \
    "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"" ends "\"}]"
#define SOON "2026-01-01T00:04:00Z"
#define LATER "2026-01-01T12:00:00Z"
#define ENDED "2026-01-01T00:00:01Z"

static void accept_all(struct driver *d)
{
    while (driver_open_sends(d) > 0)
        driver_deliver(d, driver_open_send(d, 0)->id, 200);
}

/* ---- Single edge ---- */

/* Starts an edge that notifies `alert` and is then down for `hours`, which exceeds the repeat
 * interval of four hours. */
static void notify_and_restart_after(struct driver *d, int hours, const char *alert)
{
    edge_setup(d, SINGLE_CONFIG, NULL);
    edge_post(d, alert);
    driver_advance(d, MS_PER_S);
    assert_int_equal(driver_open_sends(d), 1);
    accept_all(d);
    d->now.mono_ms += hours * MS_PER_H;
    d->now.wall_ms += hours * MS_PER_H;
    edge_restart(d, SINGLE_CONFIG, NULL);
    driver_advance(d, MS_PER_MIN);
    assert_int_equal(driver_open_sends(d), 0);
}

static void repeat_waits_for_the_sender_after_downtime(void **state)
{
    static const int hours[] = {5, 9}; /* The notification log entry expires after 8 hours. */
    struct driver d;

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(hours); i++) {
        notify_and_restart_after(&d, hours[i], POST("Down", "a", SOON));
        edge_post(&d, POST("Down", "a", LATER));
        driver_settle(&d);
        assert_int_equal(driver_open_sends(&d), 1);
        assert_contains(driver_open_send(&d, 0)->body.p, "repeat interval elapsed");
        edge_teardown(&d);
    }
}

static void repeat_waits_only_briefly_for_the_sender(void **state)
{
    struct driver d;

    (void)state;
    /* The sender never resends the alert. */
    notify_and_restart_after(&d, 5, POST("Down", "a", LATER));
    driver_advance(&d, 4 * MS_PER_MIN);
    assert_int_equal(driver_open_sends(&d), 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "repeat interval elapsed");
    edge_teardown(&d);
}

static void reload_does_not_end_the_wait(void **state)
{
    struct driver d;

    (void)state;
    notify_and_restart_after(&d, 5, POST("Down", "a", SOON));
    edge_reconfigure(&d, CONFIG_WITH("6m"), NULL);
    driver_advance(&d, MS_PER_MIN);
    assert_int_equal(driver_open_sends(&d), 0);
    edge_post(&d, POST("Down", "a", LATER));
    driver_settle(&d);
    assert_int_equal(driver_open_sends(&d), 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "repeat interval elapsed");
    edge_teardown(&d);
}

static void new_receiver_does_not_wait_for_the_sender(void **state)
{
    struct driver d;

    (void)state;
    notify_and_restart_after(&d, 5, POST("Down", "a", SOON));
    edge_reconfigure(&d,
                     "route: {receiver: others, group_by: [alertname]}\n"
                     "receivers: [{name: others, webhook_configs: [{url: 'http://others'}]}]\n",
                     NULL);
    assert_int_equal(driver_open_sends(&d), 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "first notification");
    edge_teardown(&d);
}

static void unrefreshed_alert_is_notified_as_resolved(void **state)
{
    struct driver d;

    (void)state;
    notify_and_restart_after(&d, 5, POST("Down", "a", SOON));
    driver_advance(&d, 4 * MS_PER_MIN);
    assert_int_equal(driver_open_sends(&d), 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "all alerts resolved");
    edge_teardown(&d);
}

static void first_notification_does_not_wait_for_the_sender(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, SINGLE_CONFIG, NULL);
    edge_post(&d, POST("Down", "a", SOON));
    d.now.mono_ms += 5 * MS_PER_MIN;
    d.now.wall_ms += 5 * MS_PER_MIN;
    edge_restart(&d, SINGLE_CONFIG, NULL);
    driver_settle(&d);
    assert_int_equal(driver_open_sends(&d), 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "first notification");
    edge_teardown(&d);
}

static void suspended_edge_waits_for_its_senders(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, SINGLE_CONFIG, NULL);
    edge_post(&d, POST("Down", "a", SOON));
    edge_post(&d, POST("Gone", "a", SOON));
    driver_advance(&d, MS_PER_S);
    accept_all(&d);
    d.now.mono_ms += 5 * MS_PER_H;
    d.now.wall_ms += 5 * MS_PER_H;
    driver_advance(&d, MS_PER_S);
    assert_int_equal(driver_open_sends(&d), 0);
    edge_post(&d, POST("Down", "a", LATER));
    driver_settle(&d);
    assert_int_equal(driver_open_sends(&d), 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "repeat interval elapsed");
    accept_all(&d);
    driver_advance(&d, 5 * MS_PER_MIN);
    assert_int_equal(driver_open_sends(&d), 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "\"alertname\":\"Gone\"");
    assert_contains(driver_open_send(&d, 0)->body.p, "all alerts resolved");
    edge_teardown(&d);
}

static void count_suspension_logs(const struct log_record *r, void *arg)
{
    unsigned *n = arg;

    *n += strstr(r->msg, "process was paused") != NULL;
}

/* The suspension is logged only once, even though the overdue work takes several engine steps. */
static void suspension_is_logged_once(void **state)
{
    struct driver d;
    unsigned n = 0;

    (void)state;
    edge_setup(&d, SINGLE_CONFIG, NULL);
    for (int i = 0; i < 300; i++) {
        char body[200];

        (void)snprintf(body, sizeof(body), "[{\"labels\":{\"alertname\":\"Down%d\"}}]", i);
        assert_int_equal(edge_post(&d, body), 200);
    }
    driver_advance(&d, MS_PER_S);
    accept_all(&d);
    d.on_log = count_suspension_logs;
    d.log_arg = &n;
    d.now.mono_ms += MS_PER_H;
    d.now.wall_ms += MS_PER_H;
    driver_advance(&d, MS_PER_S);
    assert_int_equal(n, 1);
    edge_teardown(&d);
}

/* While the edge's clock is three hours behind, the endsAt of a resolve appears to be in the
 * future. */
static void clock_correction_applies_an_earlier_resolve(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, SINGLE_CONFIG, NULL);
    edge_post(&d, POST("Down", "a", "2026-01-01T03:04:00Z"));
    edge_post(&d, POST("Down", "a", "2026-01-01T03:05:00Z"));
    edge_post(&d, POST("Once", "a", "2026-01-01T03:05:00Z"));
    edge_post(&d, POST("Down", "a", "2026-01-01T03:02:00Z"));
    driver_advance(&d, MS_PER_MIN);
    accept_all(&d);
    d.now.wall_ms += 3 * MS_PER_H;
    driver_advance(&d, 10 * MS_PER_MIN);
    assert_int_equal(driver_open_sends(&d), 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "\"alertname\":\"Down\"");
    assert_contains(driver_open_send(&d, 0)->body.p, "all alerts resolved");
    edge_teardown(&d);
}

/* ---- Cluster ---- */

/* Returns a cluster that has notified alerts a and b. Alert a then resolves while e0 is down, e1
 * sends the resolved notification, and e0 restarts. */
static struct cluster_net *resolve_while_e0_is_down(void)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);

    cluster_net_start_all(net);
    post_everywhere(net, 2, POST_BOTH(SOON));
    cluster_net_advance(net, 2 * MS_PER_S);
    for (size_t i = 0; i < 2; i++)
        accept_all(cluster_net_node(net, i));
    cluster_net_advance(net, MS_PER_S);
    cluster_net_kill(net, 0);
    edge_post(cluster_net_node(net, 1), POST("Down", "a", ENDED));
    edge_post(cluster_net_node(net, 1), POST("Down", "b", LATER));
    cluster_net_advance(net, MS_PER_MIN);
    assert_int_equal(driver_open_sends(cluster_net_node(net, 1)), 1);
    assert_contains(driver_open_send(cluster_net_node(net, 1), 0)->body.p, "some alerts resolved");
    accept_all(cluster_net_node(net, 1));
    cluster_net_advance(net, 30 * MS_PER_MIN);
    cluster_net_start(net, 0);
    cluster_net_advance(net, MS_PER_MIN);
    edge_post(cluster_net_node(net, 0), POST("Down", "b", LATER));
    cluster_net_advance(net, MS_PER_MIN);
    assert_int_equal(driver_open_sends(cluster_net_node(net, 0)), 0);
    return net;
}

static void resolve_notified_by_a_peer_is_trusted(void **state)
{
    struct cluster_net *net = resolve_while_e0_is_down();

    (void)state;
    cluster_net_advance(net, 10 * MS_PER_MIN);
    assert_int_equal(driver_open_sends(cluster_net_node(net, 0)), 0);
    assert_int_equal(driver_open_sends(cluster_net_node(net, 1)), 0);
    cluster_net_free(net);
}

static void resolve_notified_by_a_peer_survives_a_suspension(void **state)
{
    struct cluster_net *net = resolve_while_e0_is_down();
    size_t sends = cluster_net_sends(net);

    (void)state;
    cluster_net_suspend(net, 0, 2 * MS_PER_MIN);
    cluster_net_advance(net, 10 * MS_PER_MIN);
    assert_int_equal(cluster_net_sends(net), sends);
    cluster_net_free(net);
}

static void resolve_notified_by_a_peer_survives_a_reload(void **state)
{
    struct cluster_net *net = resolve_while_e0_is_down();
    size_t sends = cluster_net_sends(net);

    (void)state;
    edge_reconfigure(cluster_net_node(net, 0), CONFIG_WITH("11s"), NULL);
    cluster_net_advance(net, 10 * MS_PER_MIN);
    assert_int_equal(cluster_net_sends(net), sends);
    cluster_net_free(net);
}

static void refiring_alert_is_notified_immediately(void **state)
{
    struct cluster_net *net = resolve_while_e0_is_down();

    (void)state;
    edge_post(cluster_net_node(net, 0), POST("Down", "a", LATER));
    cluster_net_advance(net, 2 * CLUSTER_NET_PEER_TIMEOUT_MS);
    assert_int_equal(driver_open_sends(cluster_net_node(net, 0)), 1);
    assert_contains(driver_open_send(cluster_net_node(net, 0), 0)->body.p, "new alerts added");
    cluster_net_free(net);
}

static void greatly_extended_end_time_survives_a_restart(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, SINGLE_CONFIG, NULL);
    edge_post(&d, POST("Down", "a", "2026-01-01T00:03:00Z"));
    edge_post(&d, POST("Down", "a", SOON));
    edge_post(&d, POST("Down", "a", LATER));
    driver_advance(&d, MS_PER_S);
    accept_all(&d);
    edge_restart(&d, SINGLE_CONFIG, NULL);
    driver_advance(&d, MS_PER_H);
    assert_non_null(
        strstr(edge_call_api(&d, "GET", "/api/v2/alerts", "", "")->body.p, "2026-01-01T12:00:00"));
    assert_int_equal(driver_open_sends(&d), 0);
    edge_teardown(&d);
}

/* The sender is a script that uses the same startsAt for both firings. */
static void second_resolve_of_a_quick_flap_applies(void **state)
{
    static const char *const posts[][4] = {
        {POST("Down", "a", LATER), POST("Down", "a", "2026-01-01T00:00:02Z"),
         POST("Down", "a", LATER), POST("Down", "a", "2026-01-01T00:00:06Z")},
        {POST("Down", "a", "2026-01-01T00:00:10Z"), POST("Down", "a", "2026-01-01T00:00:02Z"),
         POST("Down", "a", "2026-01-01T00:00:14Z"), POST("Down", "a", "2026-01-01T00:00:06Z")}};

    (void)state;
    for (size_t k = 0; k < ARRAY_SIZE(posts); k++) {
        struct driver d;

        edge_setup(&d, SINGLE_CONFIG, NULL);
        for (size_t i = 0; i < ARRAY_SIZE(posts[k]); i++) {
            edge_post(&d, posts[k][i]);
            assert_int_equal(
                strstr(edge_call_api(&d, "GET", "/api/v2/alerts", "", "")->body.p, "Down") != NULL,
                i % 2 == 0);
            driver_advance(&d, 2 * MS_PER_S);
        }
        edge_teardown(&d);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(repeat_waits_for_the_sender_after_downtime),
        cmocka_unit_test(repeat_waits_only_briefly_for_the_sender),
        cmocka_unit_test(reload_does_not_end_the_wait),
        cmocka_unit_test(new_receiver_does_not_wait_for_the_sender),
        cmocka_unit_test(unrefreshed_alert_is_notified_as_resolved),
        cmocka_unit_test(first_notification_does_not_wait_for_the_sender),
        cmocka_unit_test(suspended_edge_waits_for_its_senders),
        cmocka_unit_test(suspension_is_logged_once),
        cmocka_unit_test(clock_correction_applies_an_earlier_resolve),
        cmocka_unit_test(resolve_notified_by_a_peer_is_trusted),
        cmocka_unit_test(resolve_notified_by_a_peer_survives_a_suspension),
        cmocka_unit_test(resolve_notified_by_a_peer_survives_a_reload),
        cmocka_unit_test(refiring_alert_is_notified_immediately),
        cmocka_unit_test(greatly_extended_end_time_survives_a_restart),
        cmocka_unit_test(second_resolve_of_a_quick_flap_applies),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
