/* Tests the wait before an incident's first page (rule M2). */
#include "tests/unit/global/incident_world.h"

#define CONFIG ONE_NODE_CONFIG "group_wait: 35s\n"
#define PAGER "http://pager/"
#define FIRE(w, n, ...) \
    SEND_ALERT(w, fra_e1, UUID_A, .seq = (n), .episode = (n), .fp = (n), __VA_ARGS__)

static void run(struct world *w, int64_t seconds)
{
    advance_with_duty(w, fra_e1, UUID_A, seconds * MS_PER_S);
}

static void start(struct world *w, const char *config)
{
    world_init_config(w, "g1", config);
    run(w, 60);
}

/* Leaves the incident 20 seconds into its wait. */
static void start_waiting(struct world *w, const char *config)
{
    start(w, config);
    FIRE(w, 1, .name = "A");
    run(w, 20);
    assert_int_equal(w->sent.n, 0);
}

static void assert_first_pages_after(struct world *w, int64_t seconds, size_t pages)
{
    run(w, seconds - 1);
    assert_int_equal(w->sent.n, 0);
    run(w, 1);
    assert_int_equal(w->sent.n, pages);
}

static void the_page_and_its_forecast_follow_the_wait(void **state UNUSED)
{
    struct world w;

    start_waiting(&w, CONFIG);
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1);
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200,
                  "\"group_wait_until\":\"2023-11-14T22:14:55.000Z\"");
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200,
                  "\"step\":1,\"at\":\"2023-11-14T22:14:55.000Z\"");
    assert_first_pages_after(&w, 15, 1);
    assert_non_null(strstr(last_to(&w, PAGER), "[\"ams1\",\"fra1\"]"));
    world_clear(&w);
}

static void only_incidents_of_one_team_share_a_wait(void **state UNUSED)
{
    struct world w;

    start_waiting(&w, CONFIG);
    FIRE(&w, 2, .name = "B");
    FIRE(&w, 3, .team = "other");
    assert_first_pages_after(&w, 15, 2);
    run(&w, 20);
    assert_int_equal(pages_to(&w, "http://sre/"), 1);
    world_clear(&w);
}

static void a_restart_continues_the_wait(void **state UNUSED)
{
    struct world w;

    start_waiting(&w, CONFIG);
    world_restart(&w);
    assert_first_pages_after(&w, 15, 1);
    world_clear(&w);
}

static void a_clock_that_is_set_back_does_not_extend_the_wait(void **state UNUSED)
{
    for (int restarts = 0; restarts < 2; restarts++) {
        struct world w;

        start_waiting(&w, CONFIG);
        w.now.wall_ms -= MS_PER_H;
        if (restarts > 0)
            world_restart(&w);
        run(&w, 15);
        assert_int_equal(pages_to(&w, PAGER), 1);
        world_clear(&w);
    }
}

static void only_the_first_reopening_waits_again(void **state UNUSED)
{
    struct world w;

    start_waiting(&w, CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    run(&w, 20);
    assert_int_equal(w.sent.n, 0);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3, .starts_ms = w.now.wall_ms);
    run(&w, 20);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 4, .episode = 3, .state = "resolved");
    run(&w, 20);
    assert_int_equal(w.sent.n, 0);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 5, .episode = 5, .starts_ms = w.now.wall_ms);
    advance(&w, 0);
    assert_int_equal(pages_to(&w, PAGER), 1);
    world_clear(&w);
}

static void a_suppressed_alert_does_not_use_up_the_wait(void **state UNUSED)
{
    struct world w;

    start(&w, CONFIG);
    FIRE(&w, 1, .suppressed = "silenced:1");
    run(&w, 60);
    FIRE(&w, 2, .name = "A");
    assert_first_pages_after(&w, 35, 1);
    world_clear(&w);
}

static void an_alarm_and_a_request_do_not_wait(void **state UNUSED)
{
    struct world w;

    start_waiting(&w, CONFIG);
    (void)incident_action_as(&w, "ann", "escalate");
    advance(&w, 0);
    assert_int_equal(pages_to(&w, PAGER), 1);
    FIRE(&w, 2, .name = "TocsinSpoolFull");
    advance(&w, 0);
    assert_int_equal(pages_to(&w, PAGER), 2);
    world_clear(&w);
}

static void a_target_ends_the_wait_of_its_source(void **state UNUSED)
{
    struct world w;

    start_waiting(
        &w, CONFIG
        "inhibit_rules: [{source_matchers: [alertname=A], target_matchers: [alertname=B]}]\n");
    FIRE(&w, 2, .name = "B");
    advance(&w, 0);
    assert_int_equal(w.sent.n, 1);
    deliver_all(&w);
    run(&w, 60);
    assert_int_equal(w.sent.n, 1);
    world_clear(&w);
}

static void a_site_that_is_lost_during_the_wait_does_not_hold_the_first_page(void **state UNUSED)
{
    struct world w;

    start(&w, RECEIVERS TEAMS POLICIES
          "group_wait: 2m\n"
          "rules: [{name: held, matchers: [alertname=A], on_site_silent: hold}]\n");
    FIRE(&w, 1, .name = "A");
    for (int second = 0; second < 600; second++) {
        advance(&w, MS_PER_S);
        deliver_all(&w);
    }
    assert_int_equal(pages_to(&w, PAGER), 1);
    world_clear(&w);
}

static void after_an_outage_the_first_page_waits_for_announced_updates(void **state UNUSED)
{
    for (int resolves = 0; resolves < 2; resolves++) {
        struct world w;

        start(&w, CONFIG);
        FIRE(&w, 1, .name = "A");
        for (int second = 0; second < 34; second++)
            advance(&w, MS_PER_S);
        advance(&w, 900); /* The site returns just before the wait ends. */
        grant_with_high(&w, fra_e1, UUID_A, 2);
        advance(&w, 200);
        if (resolves)
            SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
        advance(&w, 800);
        assert_int_equal(pages_to(&w, PAGER), !resolves);
        world_clear(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_page_and_its_forecast_follow_the_wait),
        cmocka_unit_test(only_incidents_of_one_team_share_a_wait),
        cmocka_unit_test(a_restart_continues_the_wait),
        cmocka_unit_test(a_clock_that_is_set_back_does_not_extend_the_wait),
        cmocka_unit_test(only_the_first_reopening_waits_again),
        cmocka_unit_test(a_suppressed_alert_does_not_use_up_the_wait),
        cmocka_unit_test(an_alarm_and_a_request_do_not_wait),
        cmocka_unit_test(a_target_ends_the_wait_of_its_source),
        cmocka_unit_test(a_site_that_is_lost_during_the_wait_does_not_hold_the_first_page),
        cmocka_unit_test(after_an_outage_the_first_page_waits_for_announced_updates),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
