/* Tests that a reload between an alert's resolve and the next flush does not lose the resolved
 * notification. */
#include "tests/lib/edge_setup.h"
#include "tests/lib/test.h"

#define CONFIG(routes) \
    "route: {receiver: other, group_by: [alertname], group_wait: 1s, routes: [" routes "]}\n" \
    "receivers:\n" \
    "- {name: team, webhook_configs: [{url: 'http://team.example/'}]}\n" \
    "- {name: other, webhook_configs: [{url: 'http://other.example/'}]}\n"
#define BEFORE CONFIG("{receiver: team, matchers: [team=db]}")
#define WIDER CONFIG("{receiver: team, matchers: ['team=~db|web']}")
#define OLD_KEY "\"groupKey\":\"{}/{team=\\\"db\\\"}:{alertname=\\\"Down\\\"}\""
#define LABELS(instance) \
    "\"labels\":{\"alertname\":\"Down\",\"team\":\"db\",\"instance\":\"" instance "\"}"
#define FIRING(instance) \
    "[{" LABELS( \
        instance) ",\"endsAt\":\"2026-01-02T00:00:00Z\",\"startsAt\":\"2026-01-01T00:00:00Z\"}]"
#define RESOLVED(instance) "[{" LABELS(instance) ",\"endsAt\":\"2026-01-01T00:00:01Z\"}]"

struct sent {
    unsigned firing, resolved; /* Number of notifications with the old group key. */
    unsigned new_key;
};

static struct sent run_for(struct driver *d, int minutes, int status)
{
    struct sent sent = {0};

    for (int s = 0; s < 60 * minutes; s++) {
        driver_advance(d, MS_PER_S);
        while (driver_open_sends(d) > 0) {
            const struct driver_send *send = driver_open_send(d, 0);

            if (strstr(send->body.p, OLD_KEY) == NULL)
                sent.new_key++;
            else if (strstr(send->body.p, "\"status\":\"firing\"") != NULL)
                sent.firing++;
            else
                sent.resolved++;
            driver_deliver(d, send->id, status);
        }
    }
    return sent;
}

static void notify_and_resolve(struct driver *d, bool with_second_alert)
{
    edge_setup(d, BEFORE, NULL);
    edge_post(d, FIRING("a"));
    if (with_second_alert)
        edge_post(d, FIRING("b"));
    assert_int_equal(run_for(d, 1, 200).firing, 1);
    edge_post(d, RESOLVED("a"));
}

static void resolve_is_sent_once_under_the_old_key(void **state)
{
    static const char *const configs[] = {
        WIDER,
        CONFIG("{receiver: team, matchers: [team=web]}"),
        CONFIG("{receiver: team, matchers: [team=db], group_by: [instance]}"),
        CONFIG("{receiver: team, matchers: [team=db], group_interval: 2m}"),
        CONFIG("{matchers: [team=db]}, {receiver: team, matchers: [team=web]}"),
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(configs); i++) {
        struct driver d;
        struct sent sent;

        notify_and_resolve(&d, false);
        edge_reconfigure(&d, configs[i], NULL);
        sent = run_for(&d, 12, 200);
        assert_int_equal(sent.resolved, 1);
        assert_int_equal(sent.firing + sent.new_key, 0);
        assert_contains(edge_call_api(&d, "GET", "/metrics", "", "")->body.p,
                        "\nalertmanager_dispatcher_aggregation_groups 0\n");
        edge_teardown(&d);
    }
}

static void alerts_that_still_fire_move_to_the_new_key(void **state)
{
    struct driver d;
    struct sent sent;

    (void)state;
    notify_and_resolve(&d, true);
    edge_reconfigure(&d, WIDER, NULL);
    sent = run_for(&d, 12, 200);
    assert_int_equal(sent.resolved, 1);
    assert_int_equal(sent.firing, 0);
    assert_int_equal(sent.new_key, 1);
    edge_teardown(&d);
}

static void failed_resolve_survives_another_reload(void **state)
{
    struct driver d;

    (void)state;
    notify_and_resolve(&d, false);
    edge_reconfigure(&d, WIDER, NULL);
    assert_true(run_for(&d, 1, 500).resolved > 0);
    edge_reconfigure(&d, WIDER, NULL);
    assert_int_equal(run_for(&d, 12, 200).resolved, 1);
    edge_teardown(&d);
}

static void alert_that_fires_again_leaves_the_old_key(void **state)
{
    struct driver d;
    struct sent sent;

    (void)state;
    notify_and_resolve(&d, false);
    edge_reconfigure(&d, WIDER, NULL);
    assert_true(run_for(&d, 1, 400).resolved > 0);
    edge_post(&d, FIRING("a"));
    sent = run_for(&d, 12, 200);
    assert_int_equal(sent.firing + sent.resolved, 0);
    assert_int_equal(sent.new_key, 1);
    edge_teardown(&d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(resolve_is_sent_once_under_the_old_key),
        cmocka_unit_test(alerts_that_still_fire_move_to_the_new_key),
        cmocka_unit_test(failed_resolve_survives_another_reload),
        cmocka_unit_test(alert_that_fires_again_leaves_the_old_key),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
