/* Tests heartbeat monitors, which raise an alert when a Watchdog alert stops arriving, on a single
 * edge and in a cluster. */
#include "tests/unit/edge/cluster_edges.h"
#include "tests/unit/edge/uplink_world.h"

#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/core/monitoring/findings.h"
#include "edge/core/health/heartbeat_monitors.h"
#include "edge/core/node/node.h"

#define HEARTBEATS \
    "heartbeats:\n" \
    "- {name: watchdog, matchers: ['alertname=\"Watchdog\"'], every: 5m, labels: {team: sre}}\n"
#define MISSING "\"TocsinHeartbeatMissing\""
#define PROMETHEUS_MS MS_PER_MIN /* interval between two resends of the alert */

/* Posts the Watchdog alert as Prometheus resends it for a rule that has been firing for a long
 * time. */
static void post_watchdog(struct driver *d)
{
    struct arena *a = arena_new(0);

    assert_int_equal(
        edge_post(d, arena_fmt(a,
                               "[{\"labels\":{\"alertname\":\"Watchdog\",\"severity\":\"none\"},"
                               "\"startsAt\":\"2025-12-31T00:00:00Z\",\"endsAt\":\"" STR_FMT "\"}]",
                               STR_ARG(time_rfc3339_ms(a, d->now.wall_ms + 4 * MS_PER_MIN)))
                         .p),
        200);
    arena_free(a);
}

struct notifications { /* Counts of the notifications by type. */
    size_t missing, resolved, others;
};

static void deliver(struct driver *d, struct notifications *t)
{
    while (driver_open_sends(d) > 0) {
        const struct driver_send *s = driver_open_send(d, 0);

        if (strstr(s->body.p, MISSING) == NULL)
            t->others += strstr(s->body.p, "\"Watchdog\"") == NULL;
        else if (strstr(s->body.p, "\"status\":\"resolved\"") == NULL)
            t->missing++;
        else
            t->resolved++;
        driver_deliver(d, s->id, 200);
    }
}

/* ---- Single edge ---- */

/* Starts an edge with the heartbeat monitor and a route that groups by alertname. */
static void start_edge(struct world *w)
{
    setup(w, FED HEARTBEATS);
    edge_reconfigure(&w->d, CONFIG, w->fed);
}

/* Runs for `ms` and returns the notification counts. The Watchdog alert is posted regularly if
 * `prometheus` is true. */
static struct notifications run_for(struct world *w, int64_t ms, bool prometheus)
{
    struct notifications t = {0};

    for (int64_t at = 0; at < ms; at += MS_PER_S) {
        if (prometheus && at % PROMETHEUS_MS == 0)
            post_watchdog(&w->d);
        run(w, MS_PER_S);
        deliver(&w->d, &t);
    }
    return t;
}

static bool is_forwarded(const struct world *w)
{
    return fake_global_firing(&w->g[0]) > 0;
}

static void missing_watchdog_fires_an_alert_until_it_returns(void **state)
{
    struct world w;
    struct notifications t;

    (void)state;
    start_edge(&w);
    t = run_for(&w, 20 * MS_PER_MIN, true);
    assert_int_equal(t.missing + t.resolved + t.others, 0);

    /* The last Watchdog alert arrived one minute ago. The notification is due five minutes after
     * that alert, plus group_wait. */
    t = run_for(&w, 4 * MS_PER_MIN - MS_PER_S, false);
    assert_int_equal(t.missing, 0);
    t = run_for(&w, 4 * MS_PER_S, false);
    assert_int_equal(t.missing, 1);
    assert_true(is_forwarded(&w));
    t = run_for(&w, 30 * MS_PER_MIN, false);
    assert_int_equal(t.missing + t.resolved + t.others, 0);

    t = run_for(&w, 6 * MS_PER_MIN, true);
    assert_int_equal(t.resolved, 1);
    assert_int_equal(t.missing + t.others, 0);
    assert_false(is_forwarded(&w));
    teardown(&w);
}

static void missing_heartbeat_alert_describes_the_problem(void **state)
{
    struct world w;
    const char *body;

    (void)state;
    start_edge(&w);
    run(&w, 5 * MS_PER_MIN + 2 * MS_PER_S); /* The Watchdog alert never arrives. */
    assert_int_equal(driver_open_sends(&w.d), 1);
    body = driver_open_send(&w.d, 0)->body.p;
    assert_contains(body, "{\"alertname\":\"TocsinHeartbeatMissing\",\"name\":\"watchdog\","
                          "\"severity\":\"critical\",\"site\":\"fra1\",\"team\":\"sre\"}");
    assert_contains(body, "Heartbeat watchdog is missing: no alert matching "
                          "{alertname=\\\"Watchdog\\\"} has been received for 5m.");
    teardown(&w);
}

static void resolved_alert_does_not_count_as_a_heartbeat(void **state)
{
    struct world w;

    (void)state;
    start_edge(&w);
    post_watchdog(&w.d);
    for (unsigned i = 0; i < 6; i++) {
        run(&w, MS_PER_MIN);
        assert_int_equal(edge_post(&w.d, "[{\"labels\":{\"alertname\":\"Watchdog\",\"severity\":"
                                         "\"none\"},\"startsAt\":\"2025-12-31T00:00:00Z\","
                                         "\"endsAt\":\"2026-01-01T00:00:30Z\"}]"),
                         200);
    }
    assert_true(has_alarm(&w, MISSING));
    teardown(&w);
}

static void restart(struct world *w, int64_t downtime_ms)
{
    w->d.now.mono_ms += downtime_ms;
    w->d.now.wall_ms += downtime_ms;
    edge_restart(&w->d, CONFIG, w->fed);
}

#define DAILY "heartbeats: [{name: watchdog, matchers: [alertname=Watchdog], every: 1d}]\n"

static bool reports_expiry(struct world *w)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct findings f = {.arena = a};
    bool found;

    edge_monitors_findings(edge_of(w->d.engine), &f);
    found = f.n > 0 && str_contains(f.v[0].problem, STR("has expired"));
    VEC_CLEAR(&f);
    return found;
}

static void an_expired_watchdog_is_reported_until_it_returns(void **state UNUSED)
{
    for (int restarts = 0; restarts < 2; restarts++) {
        struct world w;

        setup(&w, FED DAILY);
        (void)run_for(&w, 3 * MS_PER_MIN, true);
        if (restarts)
            restart(&w, MS_PER_H);
        (void)run_for(&w, MS_PER_MIN, false);
        assert_false(reports_expiry(&w));
        (void)run_for(&w, (restarts ? 10 : 3) * MS_PER_MIN, false);
        assert_true(reports_expiry(&w));
        (void)run_for(&w, 40 * MS_PER_MIN, false); /* The alert is deleted. */
        assert_true(reports_expiry(&w));
        post_watchdog(&w.d);
        assert_false(reports_expiry(&w));
        teardown(&w);
    }
}

static void a_restart_keeps_the_warning_about_an_expired_watchdog(void **state UNUSED)
{
    struct world w;

    setup(&w, FED DAILY);
    (void)run_for(&w, 3 * MS_PER_MIN, true);
    (void)run_for(&w, 5 * MS_PER_MIN, false);
    restart(&w, MS_PER_S);
    (void)run_for(&w, MS_PER_MIN, false);
    assert_true(reports_expiry(&w));
    (void)run_for(&w, MS_PER_MIN, true);
    restart(&w, MS_PER_S);
    assert_false(reports_expiry(&w));
    teardown(&w);
}

static void the_alert_of_a_periodic_job_may_end_between_heartbeats(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct world w;

    setup(&w, FED DAILY);
    post_watchdog(&w.d);
    (void)run_for(&w, 10 * MS_PER_MIN, false);
    assert_false(reports_expiry(&w));

    (void)run_for(&w, 3 * MS_PER_MIN, true);
    assert_int_equal(
        edge_post(&w.d, arena_fmt(a,
                                  "[{\"labels\":{\"alertname\":\"Watchdog\",\"severity\":\"none\"},"
                                  "\"startsAt\":\"2025-12-31T00:00:00Z\",\"endsAt\":\"%s\"}]",
                                  time_rfc3339_ms(a, w.d.now.wall_ms).p)
                            .p),
        200);
    (void)run_for(&w, 10 * MS_PER_MIN, false);
    assert_false(reports_expiry(&w));
    teardown(&w);
}

static void restart_does_not_fire_resolve_or_repeat_the_alert(void **state)
{
    struct world w;
    struct notifications t;

    (void)state;
    start_edge(&w);
    (void)run_for(&w, 10 * MS_PER_MIN, true);
    restart(&w, MS_PER_H);
    /* After a restart, each monitor waits for a full period. */
    t = run_for(&w, 4 * MS_PER_MIN, false);
    assert_int_equal(t.missing, 0);
    t = run_for(&w, 2 * MS_PER_MIN, false);
    assert_int_equal(t.missing, 1);
    restart(&w, MS_PER_MIN);
    assert_true(has_alarm(&w, MISSING));
    t = run_for(&w, 30 * MS_PER_MIN, false);
    assert_int_equal(t.missing + t.resolved, 0);
    assert_true(has_alarm(&w, MISSING));
    restart(&w, MS_PER_MIN);
    t = run_for(&w, 6 * MS_PER_MIN, true);
    assert_int_equal(t.missing, 0);
    assert_int_equal(t.resolved, 1);
    teardown(&w);
}

static void alert_is_forwarded_once_the_spool_has_room(void **state)
{
    static const struct label v[] = {{STR_INIT("alertname"), STR_INIT("TocsinHeartbeatMissing")},
                                     {STR_INIT("name"), STR_INIT("watchdog")},
                                     {STR_INIT("severity"), STR_INIT("critical")},
                                     {STR_INIT("site"), STR_INIT("fra1")},
                                     {STR_INIT("team"), STR_INIT("sre")}};
    uint64_t fp = labels_fingerprint((struct labels){v, ARRAY_SIZE(v)});
    struct world w;
    unsigned n = 0;

    (void)state;
    setup(&w, FED HEARTBEATS "spool: {max_bytes: 1MiB}\n");
    w.g[0].mode = FAKE_UNREACHABLE;
    while (post(&w, n, 50, true) == 200)
        n += 50;
    while (post(&w, n, 1, true) == 200)
        n++;
    run(&w, 6 * MS_PER_MIN);
    assert_true(has_alarm(&w, MISSING));
    assert_null(fake_global_find(&w.g[0], fp));
    w.g[0].mode = FAKE_HEALTHY;
    assert_int_equal(post(&w, 0, n, false), 200);
    run(&w, 2 * MS_PER_MIN);
    assert_non_null(fake_global_find(&w.g[0], fp));
    teardown(&w);
}

static void removing_or_changing_a_monitor_resolves_its_alert(void **state)
{
    static const char *const others[] = {
        FED,
        FED "heartbeats:\n- {name: other, matchers: [a=b], every: 1h}\n",
        FED "heartbeats:\n- {name: watchdog, matchers: ['alertname=\"Watchdog\"'], every: 1h}\n",
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(others); i++) {
        struct world w;

        start_edge(&w);
        (void)run_for(&w, 6 * MS_PER_MIN, false);
        assert_true(has_alarm(&w, MISSING));
        edge_reconfigure(&w.d, CONFIG, FED HEARTBEATS);
        assert_true(has_alarm(&w, MISSING));
        edge_reconfigure(&w.d, CONFIG, others[i]);
        assert_false(has_alarm(&w, MISSING));
        teardown(&w);
    }
}

static void monitor_state_is_shown_in_the_api_and_metrics(void **state)
{
    static const char path[] = "/api/tocsin/v1/heartbeats";
    struct world w;

    (void)state;
    start_edge(&w);
    assert_string_equal(edge_call_api(&w.d, "GET", path, "", "")->body.p,
                        "{\"heartbeats\":[{\"name\":\"watchdog\",\"state\":\"waiting\","
                        "\"every\":\"5m\"}]}");
    post_watchdog(&w.d);
    assert_string_equal(edge_call_api(&w.d, "GET", path, "", "")->body.p,
                        "{\"heartbeats\":[{\"name\":\"watchdog\",\"state\":\"ok\","
                        "\"every\":\"5m\",\"last\":\"2026-01-01T00:00:00.000Z\"}]}");
    assert_int_equal(edge_call_api(&w.d, "POST", path, "", "")->status, 405);
    run(&w, 5 * MS_PER_MIN);
    assert_contains(edge_call_api(&w.d, "GET", path, "", "")->body.p, "\"state\":\"missing\"");
    assert_contains(edge_call_api(&w.d, "GET", "/metrics", "", "")->body.p,
                    "\ntocsin_heartbeat_missing{name=\"watchdog\"} 1\n");
    teardown(&w);
}

/* ---- Cluster ---- */

/* Runs the cluster for `ms` and returns the notification counts. Prometheus posts the Watchdog
 * alert only to the edges in the bit mask `receiving_edges`. */
static struct notifications run_cluster_for(struct cluster_net *net, size_t n,
                                            unsigned receiving_edges, int64_t ms)
{
    struct notifications t = {0};

    for (int64_t at = 0; at < ms; at += MS_PER_S) {
        for (size_t i = 0; i < n; i++) {
            if ((receiving_edges & BIT(i)) != 0 && at % PROMETHEUS_MS == 0)
                post_watchdog(cluster_net_node(net, i));
            deliver(cluster_net_node(net, i), &t);
        }
        cluster_net_advance(net, MS_PER_S);
    }
    return t;
}

static void heartbeat_received_by_one_edge_counts_for_the_cluster(void **state)
{
    struct cluster_net *net = cluster_net_new(3, CONFIG);
    struct notifications t;

    (void)state;
    cluster_net_federate(net, FED HEARTBEATS);
    cluster_net_start_all(net);
    t = run_cluster_for(net, 3, BIT(1), 20 * MS_PER_MIN);
    assert_int_equal(t.missing, 0);
    t = run_cluster_for(net, 3, 0, 20 * MS_PER_MIN);
    assert_int_equal(t.missing, 1); /* The cluster notifies once, not once per edge. */
    assert_int_equal(t.resolved, 0);
    t = run_cluster_for(net, 3, BIT(2), 10 * MS_PER_MIN);
    assert_int_equal(t.missing, 0);
    assert_int_equal(t.resolved, 1);
    cluster_net_free(net);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(missing_watchdog_fires_an_alert_until_it_returns),
        cmocka_unit_test(missing_heartbeat_alert_describes_the_problem),
        cmocka_unit_test(resolved_alert_does_not_count_as_a_heartbeat),
        cmocka_unit_test(restart_does_not_fire_resolve_or_repeat_the_alert),
        cmocka_unit_test(an_expired_watchdog_is_reported_until_it_returns),
        cmocka_unit_test(a_restart_keeps_the_warning_about_an_expired_watchdog),
        cmocka_unit_test(the_alert_of_a_periodic_job_may_end_between_heartbeats),
        cmocka_unit_test(alert_is_forwarded_once_the_spool_has_room),
        cmocka_unit_test(removing_or_changing_a_monitor_resolves_its_alert),
        cmocka_unit_test(monitor_state_is_shown_in_the_api_and_metrics),
        cmocka_unit_test(heartbeat_received_by_one_edge_counts_for_the_cluster),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
