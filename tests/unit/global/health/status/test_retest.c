/* Tests the test notification that an admin sends to a receiver that has failed. */
#include "common/core/monitoring/retest.h"
#include "tests/unit/global/incident_world.h"

#define CONFIG(integration) \
    "receivers: [{name: pager, " integration "}]\n" \
    "users: [{name: alice, notify: [{receiver: pager}]}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{user: alice}]}]}]\n" \
    "teams: [{name: root, members: [alice], escalation_policy: p}]\n"
#define PAGERDUTY \
    CONFIG("pagerduty_configs: [{routing_key: k, url: 'http://pd/', " \
           "description: '{{ .Incident.Title }} for {{ .User.name }}'}]")
#define FAILURE "The last delivery from global node g1 to alice/pager/pagerduty[0] failed"

static uint64_t retest(struct world *w)
{
    return web(w, "POST", "/api/tocsin/v1/receivers/retest", "",
               "{\"integration\":\"alice/pager/pagerduty[0]\"}");
}

static bool status_reports_failure(struct world *w)
{
    uint64_t id = web(w, "GET", "/api/v1/status", "", "");

    advance(w, 3 * MS_PER_S);
    return strstr(world_answer(w, id)->body, FAILURE) != NULL;
}

static void start_with_failure(struct world *w)
{
    world_init_config(w, "g1", PAGERDUTY);
    assert_answer(w, retest(w), 404, "no failed delivery");
    (void)web(w, "POST", "/api/v1/test-page", "", "{}");
    deliver(w, 0, SEND_ANSWERED, 400);
    assert_true(status_reports_failure(w));
}

static void an_accepted_test_clears_the_failure_and_is_resolved(void **state)
{
    struct world w;
    uint64_t id;

    (void)state;
    start_with_failure(&w);
    id = retest(&w);
    assert_contains(w.sent.v[1].body, "for alice");
    deliver(&w, 1, SEND_ANSWERED, 202);
    assert_answer(&w, id, 200, "\"accepted\":true");
    assert_false(status_reports_failure(&w));
    advance(&w, RETEST_WAIT_MS);
    assert_int_equal(w.sent.n, 3);
    assert_contains(w.sent.v[2].body, "\"event_action\":\"resolve\"");
    world_clear(&w);
}

static void a_failed_test_is_not_retried(void **state)
{
    struct world w;
    uint64_t id;

    (void)state;
    start_with_failure(&w);
    id = retest(&w);
    deliver(&w, 1, SEND_ANSWERED, 429);
    assert_answer(&w, id, 200, "\"accepted\":false");
    advance(&w, 10 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 2);
    assert_true(status_reports_failure(&w));
    world_clear(&w);
}

static void requests_are_validated_and_limited(void **state)
{
    struct world w;

    (void)state;
    start_with_failure(&w);
    assert_answer(&w, web(&w, "POST", "/api/tocsin/v1/receivers/retest", "", "[1"), 400, "JSON");
    assert_answer(&w,
                  web(&w, "POST", "/api/tocsin/v1/receivers/retest", "", "{\"integration\":\"x\"}"),
                  404, "no failed delivery");
    for (size_t i = 0; i < RETESTS_MAX; i++)
        assert_null(world_answer(&w, retest(&w)));
    assert_answer(&w, retest(&w), 429, "too many tests");
    world_clear(&w);
}

static void replacing_the_integration_clears_the_failure(void **state)
{
    struct engine_input reload = {.kind = ENGINE_CONFIG};
    struct world w;

    (void)state;
    start_with_failure(&w);
    w.config_text = CONFIG("webhook_configs: [{url: 'http://push/'}]");
    reload.global_config = world_config(&w);
    world_step(&w, &reload);
    assert_false(status_reports_failure(&w));
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_accepted_test_clears_the_failure_and_is_resolved),
        cmocka_unit_test(a_failed_test_is_not_retried),
        cmocka_unit_test(requests_are_validated_and_limited),
        cmocka_unit_test(replacing_the_integration_clears_the_failure),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
