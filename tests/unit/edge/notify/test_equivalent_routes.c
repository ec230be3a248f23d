/* Tests that routes with the same matchers, receiver and settings share their groups. */
#include "tests/lib/edge_setup.h"
#include "tests/lib/test.h"

#define CONFIG(routes) \
    "route: {receiver: db, group_by: [alertname], routes: [" routes "]}\n" \
    "receivers:\n" \
    "- {name: db, webhook_configs: [{url: 'http://db.example/'}]}\n" \
    "- {name: web, webhook_configs: [{url: 'http://web.example/'}]}\n" \
    "time_intervals:\n" \
    "- {name: past, time_intervals: [{years: [2001]}]}\n" \
    "- {name: future, time_intervals: [{years: [2101]}]}\n" \
    "- {name: always, time_intervals: [{}]}\n"
#define SIBLINGS(first, second) \
    CONFIG("{matchers: [team=db], continue: true, " first "}, {matchers: [team=db], " second "}")
#define ALERT(host, ends) \
    "[{\"labels\":{\"alertname\":\"ReplicaLag\",\"team\":\"db\",\"host\":\"" host "\"}," \
    "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"" ends "\"}]"
#define FIRING(host) ALERT(host, "2026-02-01T00:00:00Z")
#define RESOLVED(host) ALERT(host, "2026-01-01T00:00:01Z")

static size_t count_groups(struct driver *d)
{
    const char *at = edge_call_api(d, "GET", "/api/v2/alerts/groups", "", NULL)->body.p;
    size_t n = 0;

    for (; (at = strstr(at, "\"alerts\":")) != NULL; at++)
        n++;
    return n;
}

static void accept_one(struct driver *d, const char *text)
{
    assert_int_equal(driver_open_sends(d), 1);
    assert_contains(driver_open_send(d, 0)->body.p, text);
    driver_deliver(d, driver_open_send(d, 0)->id, 200);
}

static void equal_siblings_notify_once(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, SIBLINGS("", ""), NULL);
    edge_post(&d, FIRING("a"));
    driver_advance(&d, 31 * MS_PER_S);
    accept_one(&d, "\"status\":\"firing\"");
    edge_restart(&d, SIBLINGS("", ""), NULL);
    edge_post(&d, RESOLVED("a"));
    driver_advance(&d, 5 * MS_PER_MIN);
    accept_one(&d, "all alerts resolved");
    edge_teardown(&d);
}

static void only_routes_with_equal_effective_settings_share_groups(void **state)
{
    static const struct {
        const char *config;
        size_t groups;
    } cases[] = {
        {SIBLINGS("receiver: db", "group_wait: 30s"), 1},
        {SIBLINGS("group_by: [host, team]", "group_by: [team, host]"), 1},
        {SIBLINGS("mute_time_intervals: [past, future]", "mute_time_intervals: [future, past]"), 1},
        {SIBLINGS("receiver: web, routes: [{receiver: db}]", "routes: [{}]"), 1},
        {SIBLINGS("", "receiver: web"), 2},
        {SIBLINGS("", "group_by: [host]"), 2},
        {SIBLINGS("group_by: []", "group_by: ['...']"), 2},
        {SIBLINGS("", "group_wait: 1s"), 2},
        {SIBLINGS("", "group_interval: 1m"), 2},
        {SIBLINGS("", "repeat_interval: 1h"), 2},
        {SIBLINGS("labels: {tier: one}", "labels: {tier: two}"), 2},
        {SIBLINGS("mute_time_intervals: [always]", ""), 2},
        {SIBLINGS("", "active_time_intervals: [always]"), 2},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct driver d;

        edge_setup(&d, cases[i].config, NULL);
        edge_post(&d, FIRING("a"));
        if (count_groups(&d) != cases[i].groups)
            fail_msg("expected %zu groups with %s", cases[i].groups, cases[i].config);
        edge_teardown(&d);
    }
}

/* Alert "a" reaches only the second of the equivalent routes, because an earlier sibling of the
 * first one matches it. */
static void an_alert_that_matches_only_the_later_route_joins_the_shared_group(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, SIBLINGS("routes: [{matchers: [host=a], group_wait: 1h}, {}]", "routes: [{}]"),
               NULL);
    edge_post(&d, FIRING("a"));
    edge_post(&d, FIRING("b"));
    driver_advance(&d, 31 * MS_PER_S);
    assert_contains(driver_open_send(&d, 0)->body.p, "\"host\":\"b\"");
    accept_one(&d, "\"host\":\"a\"");
    edge_teardown(&d);
}

static void a_reload_merges_and_splits_groups(void **state)
{
    static const char different[] = SIBLINGS("mute_time_intervals: [always]", "");
    struct driver d;

    (void)state;
    edge_setup(&d, different, NULL);
    edge_post(&d, FIRING("a"));
    driver_advance(&d, 31 * MS_PER_S);
    accept_one(&d, "\"status\":\"firing\"");
    edge_reconfigure(&d, SIBLINGS("", ""), NULL);
    driver_advance(&d, 6 * MS_PER_MIN);
    assert_int_equal(count_groups(&d), 1);
    assert_int_equal(driver_open_sends(&d), 0);
    edge_post(&d, FIRING("b"));
    edge_reconfigure(&d, different, NULL);
    driver_advance(&d, MS_PER_S);
    assert_int_equal(count_groups(&d), 2);
    accept_one(&d, "\"host\":\"b\"");
    edge_teardown(&d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(equal_siblings_notify_once),
        cmocka_unit_test(only_routes_with_equal_effective_settings_share_groups),
        cmocka_unit_test(an_alert_that_matches_only_the_later_route_joins_the_shared_group),
        cmocka_unit_test(a_reload_merges_and_splits_groups),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
