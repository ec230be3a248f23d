/* Tests the page that a user sends to their own contact methods. Requests are made by alice. */
#include "common/core/web/link_page.h"
#include "global/core/health/status/test_page.h"
#include "tests/unit/global/cluster_pair.h"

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

static uint64_t confirm_page(struct world *w, size_t n)
{
    char body[32];

    (void)snprintf(body, sizeof(body), "{\"code\":\"%.4s\"}",
                   strstr(w->sent.v[n].body, "with code ") + strlen("with code "));
    return web(w, "POST", "/api/v1/test-page/confirm", "", body);
}

static void slack_gets_the_code_and_a_link_to_the_web_url(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1",
                      "web_url: https://tocsin.example.org\n"
                      "receivers: [{name: chat, slack_configs: [{api_url: 'http://chat/'}]}]\n"
                      "users: [{name: alice, notify: [{receiver: chat}]}]\n"
                      "escalation_policies: [{name: p, steps: [{notify: [{receiver: chat}]}]}]\n"
                      "teams: [{name: root, escalation_policy: p}]\n");
    (void)request_test(&w);
    assert_contains(w.sent.v[0].body, "\"username\":\"tocsin\"");
    assert_contains(w.sent.v[0].body, "\"text\":\"Confirm with code ");
    assert_contains(w.sent.v[0].body, "\"title_link\":\"https://tocsin.example.org/");
    assert_answer(&w, confirm_page(&w, 0), 200, "\"chat\"");
    world_clear(&w);
}

static void a_code_confirms_only_its_own_contact_method(void **state)
{
    struct world w;
    uint64_t id;

    (void)state;
    world_init_config(&w, "g1", PUSH_AND_SMS);
    assert_answer(&w, web(&w, "GET", "/api/v1/test-page", "", ""), 200, "\"results\":[]");
    (void)request_test(&w);
    advance(&w, 2 * MS_PER_S);
    deliver_all(&w);
    advance(&w, 2 * MS_PER_MIN);
    assert_answer(&w, web(&w, "POST", "/api/v1/test-page/confirm", "", "{}"), 400,
                  "does not match");
    (void)confirm_page(&w, 1);
    advance(&w, MS_PER_MIN);
    id = confirm_page(&w, 1);
    assert_answer(&w, id, 200, "\"accepted_after_ms\":2000},{\"receiver\":\"sms\"");
    assert_answer(&w, id, 200, "\"confirmed_after_ms\":122000}]");
    assert_int_equal(world_metric(&w, "tocsin_global_test_pages_confirmed_total"), 1);
    advance(&w, TEST_PAGE_KEPT_MS);
    assert_answer(&w, confirm_page(&w, 0), 404, "send a new test");
    world_clear(&w);
}

static void a_missing_phone_number_names_the_file_to_change(void **state)
{
    struct world w;
    uint64_t id;

    (void)state;
    world_init_config(&w, "g1",
                      "receivers: [{name: sms, twilio_configs: [{account_sid: AC1, secret: t, "
                      "from: '+1 202 555 0100', to: '{{ .User.phone }}'}]}]\n"
                      "users: [{name: alice, notify: [{receiver: sms}]}]\n"
                      "escalation_policies: [{name: p, steps: [{notify: [{user: alice}]}]}]\n"
                      "teams: [{name: root, escalation_policy: p}]\n");
    id = request_test(&w);
    advance(&w, MS_PER_S);
    assert_answer(&w, id, 200,
                  "\"the contact field \\\"phone\\\" is not set; check the contacts of user alice "
                  "in global.yml, line 2\"");
    assert_answer(&w, web(&w, "GET", "/api/v1/me", "", ""), 200, "\"from\":\"+12025550100\"");
    world_clear(&w);
}

static uint64_t use_link(struct world *w, const char *method, const struct ack_link *link)
{
    const struct engine_request r = {
        .id = w->next_request++, .method = str_from(method), .path = STR("/")};
    struct arena *a CLEARED_ARENA = arena_new(0);

    world_step(w, &(struct engine_input){.kind = ENGINE_REQUEST,
                                         .request = link_page_request(link, &r, a)});
    return r.id;
}

static void a_link_confirms_at_any_node_without_a_login(void **state)
{
    struct cluster_pair *p = pair_new(
        PUSH_AND_SMS
        "web_url: https://all.example\ncluster: {secret_file: key}\n"
        "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n",
        NULL);
    struct world *sender = &p->v[0], *other = &p->v[1];
    struct ack_link links[2], mixed;

    (void)state;
    pair_run(p, MS_PER_MIN);
    (void)request_test(sender);
    pair_run(p, MS_PER_S);
    for (size_t i = 0; i < ARRAY_SIZE(links); i++) {
        const char *url = strstr(sender->sent.v[i].body, "https://all.example/?");

        assert_non_null(url);
        assert_true(ack_link_parse(STR("/"), str_from(strchr(url, '?') + 1), &links[i]));
    }
    mixed = links[0];
    mixed.key = links[1].key;
    assert_answer(other, use_link(other, "POST", &mixed), 403, "this link is incomplete");
    assert_answer(other, use_link(other, "GET", &links[0]), 200, "\"confirmed\":false");
    assert_answer(other, use_link(other, "POST", &links[0]), 200, "\"confirmed\":true");
    pair_run(p, MS_PER_S);
    assert_int_equal(world_metric(sender, "tocsin_global_test_pages_confirmed_total"), 1);
    assert_answer(sender, use_link(sender, "GET", &links[0]), 200, "\"confirmed\":true");
    assert_answer(sender, use_link(sender, "GET", &links[1]), 200, "\"confirmed\":false");
    pair_run(p, TEST_PAGE_KEPT_MS);
    assert_answer(other, use_link(other, "POST", &links[1]), 404, "send a new test");
    pair_free(p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_contact_method_is_tried_once_and_reported),
        cmocka_unit_test(a_receiver_that_hangs_does_not_hold_the_response),
        cmocka_unit_test(a_user_gets_one_test_per_minute),
        cmocka_unit_test(a_page_that_stays_open_is_resolved_even_after_a_reload),
        cmocka_unit_test(slack_gets_the_code_and_a_link_to_the_web_url),
        cmocka_unit_test(a_code_confirms_only_its_own_contact_method),
        cmocka_unit_test(a_missing_phone_number_names_the_file_to_change),
        cmocka_unit_test(a_link_confirms_at_any_node_without_a_login),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
