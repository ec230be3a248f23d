/* Tests that follow-ups update all of an incident's Slack messages, within Slack's rate limit. */
#include "tests/unit/global/api/webhooks/button_world.h"

#define POST "http://s/chat.postMessage"
#define UPDATE "http://s/chat.update"
#define BOT(channel) "{app_url: '" POST "', app_token: t, channel: '" channel "'}"
#define CONFIG(entries) \
    "receivers: [{name: chat, slack_configs: [" entries "]}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{receiver: chat}], delay: 5m}]}]\n" \
    "teams: [{name: root, escalation_policy: p}]\n"

static void acknowledge_all(struct world *w)
{
    for (struct incident *i = incident_first(world_global(w)); i != NULL; i = incident_next(i))
        (void)incident_request(w, i, "ack", "{}");
}

static void the_last_ten_pages_are_updated_after_a_restart(void **state UNUSED)
{
    struct world w;

    start_paged(&w, CONFIG(BOT("a")));
    while (w.sent.n < 12)
        run(&w, MS_PER_MIN);
    world_restart(&w);
    acknowledge_all(&w);
    run(&w, MS_PER_MIN);
    assert_int_equal(pages_to(&w, UPDATE), 10);
    assert_non_null(strstr(w.sent.v[w.sent.n - 10].body, "\"ts\":\"1.2\""));
    assert_non_null(strstr(last_page(&w)->body, "\"ts\":\"1.11\""));
    world_clear(&w);
}

static void an_earlier_page_is_retried_only_after_a_temporary_error(void **state UNUSED)
{
    for (size_t is_temporary = 0; is_temporary < 2; is_temporary++) {
        struct world w;

        start_paged(&w, CONFIG(BOT("a")));
        run(&w, 6 * MS_PER_MIN);
        acknowledge_all(&w);
        respond(&w, 2, 200,
                is_temporary ? "{\"ok\":false,\"error\":\"internal_error\"}"
                             : "{\"ok\":false,\"error\":\"message_not_found\"}");
        run(&w, MS_PER_MIN);
        assert_int_equal(pages_to(&w, UPDATE), 2 + is_temporary);
        assert_int_equal(pages_to(&w, POST), 2);
        world_clear(&w);
    }
}

static void all_channels_share_the_limit_for_updates(void **state UNUSED)
{
    struct world w;

    start_paged(&w, CONFIG(BOT("a") "," BOT("{{ .CommonLabels.alertname }}")));
    fire(&w, 2, 60);
    run(&w, 8 * MS_PER_MIN);
    assert_int_equal(pages_to(&w, POST), 240);
    acknowledge_all(&w);
    for (int minute = 0; minute < 7; minute++) {
        size_t before = minute > 0 ? pages_to(&w, UPDATE) : 0;

        run(&w, MS_PER_MIN);
        assert_in_range(pages_to(&w, UPDATE) - before, 0, 50);
    }
    assert_int_equal(pages_to(&w, UPDATE), 240);
    assert_int_equal(pages_to(&w, POST), 240);
    world_clear(&w);
}

static void retry_after_holds_all_updates_but_no_page(void **state UNUSED)
{
    struct world w;
    size_t updates;

    start_paged(&w, CONFIG(BOT("a")));
    fire(&w, 2, 20);
    run(&w, MS_PER_MIN);
    acknowledge_all(&w);
    updates = pages_to(&w, UPDATE);
    deliver_after(&w, w.sent.n - 1, SEND_ANSWERED, 429, 30 * MS_PER_S);
    fire(&w, 21, 21);
    assert_int_equal(pages_to(&w, POST), 21);
    run(&w, 29 * MS_PER_S);
    assert_int_equal(pages_to(&w, UPDATE), updates);
    run(&w, MS_PER_MIN);
    assert_int_equal(pages_to(&w, UPDATE), 21);
    world_clear(&w);
}

static void a_throttled_update_never_becomes_a_new_message(void **state UNUSED)
{
    struct world w;

    start_paged(&w, CONFIG(BOT("a")));
    acknowledge_all(&w);
    for (int i = 0; i < 5; i++) {
        deliver_after(&w, w.sent.n - 1, SEND_ANSWERED, 429, MS_PER_S);
        advance_with_duty(&w, fra_e1, UUID_A, 10 * MS_PER_S);
        assert_string_equal(last_page(&w)->url, UPDATE);
    }
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_last_ten_pages_are_updated_after_a_restart),
        cmocka_unit_test(an_earlier_page_is_retried_only_after_a_temporary_error),
        cmocka_unit_test(all_channels_share_the_limit_for_updates),
        cmocka_unit_test(retry_after_holds_all_updates_but_no_page),
        cmocka_unit_test(a_throttled_update_never_becomes_a_new_message),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
