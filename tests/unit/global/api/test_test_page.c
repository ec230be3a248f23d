/* Tests the page that a user sends to their own contact methods. Requests are made by alice. */
#include "global/core/api/test_page.h"
#include "tests/unit/global/incident_world.h"

#define CONFIG(users) \
    "receivers:\n" \
    "- {name: push, webhook_configs: [{url: 'http://push/'}]}\n" \
    "- {name: sms, webhook_configs: [{url: 'http://sms/'}]}\n" \
    "- {name: pd, pagerduty_configs: [{routing_key: k, url: 'http://pd/'}]}\n" \
    "users: [" users "]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{receiver: push}]}]}]\n" \
    "teams: [{name: root, escalation_policy: p}]\n"
#define PUSH_AND_SMS \
    CONFIG("{name: alice, notify: [{receiver: push}, {receiver: sms, after: 5m}, " \
           "{receiver: push, after: 9m}]}")

static uint64_t request_test(struct world *w)
{
    return web(w, "POST", "/api/v1/test-page", "", "{}");
}

static void each_contact_method_is_tried_once_and_reported(void **state)
{
    struct world w;
    uint64_t id;

    (void)state;
    world_init_config(&w, "g1", PUSH_AND_SMS);
    id = request_test(&w);
    assert_int_equal(w.sent.n, 2);
    assert_contains(w.sent.v[0].body, "TocsinTestPage");
    deliver(&w, 0, SEND_ANSWERED, 200);
    assert_null(world_answer(&w, id));
    deliver(&w, 1, SEND_ANSWERED, 503);
    assert_answer(&w, id, 200, "\"push\",\"integration\":\"webhook\",\"accepted\":true");
    assert_answer(&w, id, 200, "\"sms\",\"integration\":\"webhook\",\"accepted\":false");
    assert_answer(&w, id, 200, "503");
    advance(&w, MS_PER_H);
    assert_int_equal(w.sent.n, 2);
    assert_int_equal(world_metric(&w, "tocsin_global_test_pages_total"), 1);
    assert_int_equal(world_metric(&w, "tocsin_global_test_pages_failed_total"), 1);
    world_clear(&w);
}

static void a_receiver_that_hangs_does_not_hold_the_response(void **state)
{
    struct world w;
    uint64_t id;

    (void)state;
    world_init_config(&w, "g1", PUSH_AND_SMS);
    id = request_test(&w);
    deliver(&w, 0, SEND_ANSWERED, 200);
    advance(&w, TEST_PAGE_WAIT_MS);
    assert_answer(&w, id, 200, "did not respond in time");
    assert_true(w.sent.v[1].cancelled);
    world_clear(&w);
}

static void a_user_gets_one_test_per_minute(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", PUSH_AND_SMS);
    (void)request_test(&w);
    deliver_all(&w);
    advance(&w, TEST_PAGE_INTERVAL_MS - 1);
    assert_answer(&w, request_test(&w), 429, "one test page per minute");
    advance(&w, 1);
    (void)request_test(&w);
    assert_int_equal(w.sent.n, 4);
    world_clear(&w); /* Frees the pages that are still in flight. */
}

static void a_page_that_stays_open_is_resolved_even_after_a_reload(void **state)
{
    struct engine_input reload = {.kind = ENGINE_CONFIG};
    const char *key;
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG("{name: alice, notify: [{receiver: pd}]}"));
    (void)request_test(&w);
    assert_contains(w.sent.v[0].body, "\"event_action\":\"trigger\"");
    w.config_text = CONFIG("");
    reload.global_config = world_config(&w);
    world_step(&w, &reload);
    deliver_all(&w);
    advance(&w, TEST_PAGE_INTERVAL_MS);
    assert_int_equal(w.sent.n, 2);
    assert_contains(w.sent.v[1].body, "\"event_action\":\"resolve\"");
    key = strstr(w.sent.v[0].body, "\"dedup_key\"");
    assert_non_null(key);
    assert_non_null(memmem(w.sent.v[1].body, strlen(w.sent.v[1].body), key, strcspn(key, ",}")));
    assert_answer(&w, request_test(&w), 404, "no user with that name");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_contact_method_is_tried_once_and_reported),
        cmocka_unit_test(a_receiver_that_hangs_does_not_hold_the_response),
        cmocka_unit_test(a_user_gets_one_test_per_minute),
        cmocka_unit_test(a_page_that_stays_open_is_resolved_even_after_a_reload),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
