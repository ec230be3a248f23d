/* Tests simulations on a running node. */
#include "global/core/views/simulation/simulate_api.h"
#include "tests/unit/global/incident_world.h"

#define CONFIG(user) \
    "receivers: [{name: hook, webhook_configs: [{url: 'http://hook/'}]}]\n" \
    "users: [{name: alice, notify: [{receiver: hook}]}, {name: bob, notify: [{receiver: " \
    "hook}]}]\n" \
    "schedules: [{name: sre, time_zone: UTC, layers: [{users: [" user "]}]}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{schedule: sre}]}]}]\n" \
    "teams: [{name: root, escalation_policy: p}]\n"
#define ALERT "{\"labels\":{\"alertname\":\"A\"}}"

static uint64_t request(struct world *w, const char *body)
{
    return web(w, "POST", "/api/v1/simulate", "", body);
}

static const char *result_of(struct world *w, uint64_t id)
{
    while (world_answer(w, id) == NULL)
        tick(w);
    assert_int_equal(world_status(w, id), 200);
    return world_answer(w, id)->body;
}

static void overrides_apply_and_nothing_changes(void **state UNUSED)
{
    struct world w;
    size_t sent;

    world_init_config(&w, "g1", CONFIG("alice"));
    assert_contains(result_of(&w, request(&w, ALERT)), "\"user\":\"alice\"");
    web(&w, "POST", "/api/v1/schedules/sre/overrides", "", "{\"user\":\"bob\",\"for\":\"1h\"}");
    tick(&w);
    sent = w.sent.n;
    assert_contains(result_of(&w, request(&w, ALERT)), "\"user\":\"bob\"");
    assert_int_equal(w.sent.n, sent);
    assert_int_equal(count(&w), 0);
    assert_int_equal(world_metric(&w, "tocsin_global_simulations_total"), 2);
    world_clear(&w);
}

static void a_request_is_answered_in_slices_and_survives_a_reload(void **state UNUSED)
{
    struct world w;
    uint64_t id;

    world_init_config(&w, "g1", CONFIG("alice"));
    id = request(&w, ALERT);
    assert_null(world_answer(&w, id));
    w.config_text = CONFIG("bob");
    world_step(&w,
               &(struct engine_input){.kind = ENGINE_CONFIG, .global_config = world_config(&w)});
    assert_contains(result_of(&w, id), "\"user\":\"alice\"");
    assert_contains(result_of(&w, request(&w, ALERT)), "\"user\":\"bob\"");
    world_clear(&w);
}

static void concurrent_simulations_are_limited(void **state UNUSED)
{
    struct world w;
    uint64_t id = 0;

    world_init_config(&w, "g1", CONFIG("alice"));
    for (size_t n = 0; n < SIMULATIONS_MAX; n++)
        id = request(&w, ALERT);
    assert_answer(&w, request(&w, ALERT), 429, "too many simulations");
    world_step(&w, &(struct engine_input){.kind = ENGINE_CLIENT_GONE, .request_id = id});
    assert_null(world_answer(&w, request(&w, ALERT)));
    assert_int_equal(world_metric(&w, "tocsin_global_simulations_rejected_total"), 1);
    world_clear(&w);
}

static void invalid_requests_are_rejected(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", CONFIG("alice"));
    assert_answer(&w, request(&w, "{}"), 400, "at least one label");
    assert_answer(&w, request(&w, "{\"label\":{}}"), 400, "unknown field");
    assert_answer(&w, request(&w, "{\"labels\":{\"a\":1}}"), 400, "string values");
    assert_answer(&w, request(&w, "{\"labels\":{\"site\":\"A B\"}}"), 400, "invalid site");
    assert_answer(&w, request(&w, "{\"labels\":{\"a\":\"b\"},\"at\":\"9999-01-01\"}"), 400, "2099");
    world_clear(&w);
}

/* The alert fires at 22:13:20. */
static void a_step_that_a_silence_interrupts_is_not_a_repetition(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", CONFIG("alice"));
    web(&w, "POST", "/api/v2/silences", "",
        "{\"matchers\":[{\"name\":\"alertname\",\"value\":\"A\",\"isRegex\":false}],"
        "\"startsAt\":\"2023-11-14T22:15:00Z\",\"endsAt\":\"2023-11-14T22:30:00Z\","
        "\"createdBy\":\"alice\",\"comment\":\"maintenance\"}");
    assert_contains(result_of(&w, request(&w, ALERT)), "suppression_ended");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(overrides_apply_and_nothing_changes),
        cmocka_unit_test(a_request_is_answered_in_slices_and_survives_a_reload),
        cmocka_unit_test(concurrent_simulations_are_limited),
        cmocka_unit_test(invalid_requests_are_rejected),
        cmocka_unit_test(a_step_that_a_silence_interrupts_is_not_a_repetition),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
