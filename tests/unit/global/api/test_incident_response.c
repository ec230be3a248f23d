/* Tests that the API's view of an incident matches the incident's actual state. */
#include "common/base/text/time_text.h"
#include "tests/unit/global/incident_world.h"

static const char *show(struct world *w)
{
    uint64_t request = incident_request(w, newest(w), "", "");

    assert_int_equal(world_status(w, request), 200);
    return world_answer(w, request)->body;
}

static size_t occurrences(const char *text, const char *part)
{
    size_t n = 0;

    for (; (text = strstr(text, part)) != NULL; text++)
        n++;
    return n;
}

static void a_silenced_incident_keeps_its_severity(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .suppressed = "silence:1");
    assert_non_null(strstr(show(&w), "\"severity\":\"critical\",\"team\":\"plat\",\"generation\""));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved", .suppressed = "silence:1");
    assert_null(strstr(show(&w), "\"severity\":\"none\""));
    world_clear(&w);
}

static void the_second_edge_of_a_site_is_a_duplicate(void **state)
{
    struct world w;
    const char *text;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, fra_e2, UUID_B, .seq = 1);
    SEND_ALERT(&w, fra_e2, UUID_B, .seq = 2, .fp = 2);
    text = show(&w);
    assert_int_equal(occurrences(text, "\"fingerprint\""), 3);
    assert_int_equal(occurrences(text, "\"duplicate\":true"), 1);

    /* The unsuppressed report represents the alert, and the silenced one is the duplicate. */
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .suppressed = "silence:1");
    text = show(&w);
    assert_int_equal(occurrences(text, "\"duplicate\":true"), 1);
    assert_non_null(strstr(text, "\"suppressed\":\"silence:1\",\"duplicate\":true"));
    world_clear(&w);
}

static size_t forecast_steps(struct world *w)
{
    return occurrences(show(w), "\"policy\":");
}

/* Checks that the incident takes each step at the time and with the recipients of the forecast. */
static void follow_forecast(struct world *w, size_t expected)
{
    struct json_object *body = json_tokener_parse(show(w));
    struct json_object *steps =
        json_object_object_get(json_object_object_get(body, "escalation"), "steps");

    assert_int_equal(json_object_array_length(steps), expected);
    for (size_t n = 0; n < expected; n++) {
        struct json_object *step = json_object_array_get_idx(steps, n);
        struct json_object *pages = json_object_object_get(step, "pages");
        size_t before = w->sent.n;
        int64_t at_ms;

        assert_int_equal(
            time_parse(str_from(json_object_get_string(json_object_object_get(step, "at"))), &at_ms,
                       NULL),
            0);
        advance_with_duty(w, fra_e1, UUID_A, at_ms - w->now.wall_ms - 1000);
        assert_int_equal(w->sent.n, before);
        advance_with_duty(w, fra_e1, UUID_A, 2000);
        assert_int_equal(w->sent.n, before + json_object_array_length(pages));
        for (size_t k = before; k < w->sent.n; k++) {
            char name[32];

            assert_int_equal(sscanf(w->sent.v[k].url, "http://%31[a-z]", name), 1);
            assert_non_null(strstr(json_object_get_string(pages), name));
        }
        deliver_all(w);
    }
    json_object_put(body);
}

static void start_paging(struct world *w, const char *config)
{
    world_init_config(w, "g1", config);
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1);
    advance_with_duty(w, fra_e1, UUID_A, 1000);
    deliver_all(w);
}

static void the_forecast_includes_repeats_and_the_root_team(void **state)
{
    struct world w;

    (void)state;
    start_paging(&w, ONE_NODE_CONFIG);
    assert_int_equal(occurrences(show(&w), "\"fallback\":true"), 1);
    assert_non_null(strstr(show(&w), "\"kind\":\"repeats\""));
    follow_forecast(&w, 4);
    follow_forecast(&w, 1);
    world_clear(&w);
}

static void the_forecast_restarts_when_an_acknowledgement_times_out(void **state)
{
    struct world w;

    (void)state;
    start_paging(&w, ONE_NODE_CONFIG);
    (void)incident_request(&w, newest(&w), "ack", "");
    edges_confirm_mirrors(&w);
    follow_forecast(&w, 5);
    world_clear(&w);
}

static void a_silenced_incident_has_steps_without_times(void **state)
{
    struct world w;

    (void)state;
    start_paging(&w, ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .suppressed = "silence:1");
    assert_int_equal(forecast_steps(&w), 5);
    assert_null(strstr(show(&w), "\"step\":2,\"at\""));

    /* The interrupted step is the first of them. */
    advance_with_duty(&w, fra_e1, UUID_A, 10000);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3);
    advance_with_duty(&w, fra_e1, UUID_A, 1000);
    deliver_all(&w);
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    follow_forecast(&w, 4);
    world_clear(&w);
}

static void the_forecast_ends_with_a_policy_that_stops(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .team = "quiet");
    assert_int_equal(forecast_steps(&w), 1);
    assert_non_null(strstr(show(&w), "\"kind\":\"ended\""));
    world_clear(&w);
}

/* The world starts at 22:13 UTC, so two steps fit into the support hours. */
static void the_forecast_follows_support_hours(void **state)
{
    struct world w;

    (void)state;
    world_init_config(
        &w, "g1",
        RECEIVERS TEAMS
        "- {name: office, parent: root, owns: ['team=\"office\"'], escalation_policy: default,\n"
        "   roles: {primary: pager, secondary: lead}, support_hours: {time_zone: UTC,\n"
        "   time_intervals: [{times: [{start_time: '22:30', end_time: '22:34'}]}]}}\n" POLICIES
        "rules: [{name: office, matchers: ['team=\"office\"'], outside_support_hours: wait}]\n");
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .team = "office");
    assert_non_null(
        strstr(show(&w), "\"kind\":\"support_hours_end\",\"at\":\"2023-11-14T22:34:00"));
    follow_forecast(&w, 2);
    world_clear(&w);
}

#define ALICE "users: [{name: alice, notify: [{receiver: chat}, {receiver: pair, after: 50m}]}]\n"
#define STEP(receiver) "{notify: [{receiver: " receiver "}], delay: 10m}"
#define PLAT(team, policy) \
    RECEIVERS "- {name: batch, digest: true, webhook_configs: [{url: 'http://batch/'}]}\n" \
              "teams: [{name: root, escalation_policy: sre},\n" \
              "  {name: plat, parent: root, owns: ['team=plat'], escalation_policy: p" team "}]\n" \
              "escalation_policies: [{name: sre, steps: [" STEP("sre") "]}, {name: p, " policy \
                                                                       "}]\n"
#define TWO_STEPS "steps: [" STEP("pager") ", " STEP("lead") "]"

static void run_seconds(struct world *w, int seconds)
{
    for (int s = 0; s < seconds; s++) {
        advance_with_duty(w, fra_e1, UUID_A, MS_PER_S);
        deliver_all(w);
    }
}

static void reload(struct world *w, const char *config)
{
    w->config_text = config;
    world_step(w, &(struct engine_input){.kind = ENGINE_CONFIG, .global_config = world_config(w)});
}

static void the_forecast_keeps_the_delay_of_a_step_that_waits(void **state UNUSED)
{
    struct world w;

    start_paging(&w, PLAT("", "repeat: 1, steps: [{wait: true, delay: 2m}, " STEP("pager") "]"));
    follow_forecast(&w, 4);
    world_clear(&w);
}

/* The digest is sent at 22:14:20. */
static void the_next_step_is_timed_from_the_digest(void **state UNUSED)
{
    struct world w;

    start_paging(&w, PLAT("", "steps: [" STEP("batch") ", " STEP("lead") "]"));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .name = "B");
    for (size_t sent = 1; sent <= 2; sent++) {
        run_seconds(&w, 40);
        assert_int_equal(w.sent.n, sent);
        assert_contains(show(&w), "\"next_step_at\":\"2023-11-14T22:24:20");
        assert_contains(show(&w), "\"step\":2,\"at\":\"2023-11-14T22:24:20");
    }
    world_clear(&w);
}

static void a_policy_stops_after_a_page_that_waits_for_a_digest(void **state UNUSED)
{
    struct world w;

    start_paging(&w, PLAT("", "on_exhausted: stop, steps: [" STEP("batch") "]"));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .name = "B");
    run_seconds(&w, 1);
    assert_int_equal(forecast_steps(&w), 0);
    assert_null(strstr(show(&w), "next_step_at"));
    run_seconds(&w, 720);
    assert_int_equal(pages_to(&w, "http://sre/"), 0);
    world_clear(&w);
}

static void the_next_step_has_the_urgency_of_its_due_time(void **state UNUSED)
{
    struct world w;

    start_paging(&w,
                 PLAT(", support_hours: {time_zone: UTC, time_intervals: "
                      "[{times: [{start_time: '21:00', end_time: '22:15'}]}]}",
                      "steps: [" STEP("pager") "]") "rules: [{name: r, matchers: ['team=plat'], "
                                                    "outside_support_hours: low}]\n");
    assert_null(strstr(show(&w), "\"at\":\"2023-11-14T22:23"));
    assert_contains(show(&w), "\"next_step_at\":\"2023-11-15T21:00");
    follow_forecast(&w, 2);
    world_clear(&w);
}

static void an_acknowledgement_times_out_after_a_page_about_new_alerts(void **state UNUSED)
{
    struct world w;

    start_paging(
        &w,
        PLAT("",
             "ack_timeout: 8m, steps: [{notify: [{user: alice}, {user: bob}], delay: 10m}, " STEP(
                 "lead") "]") "users: [{name: alice, notify: [{receiver: chat}]}, {name: bob, "
                              "notify: [{receiver: pager}]}]\n");
    (void)incident_request(&w, newest(&w), "ack", "");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2);
    follow_forecast(&w, 4);
    world_clear(&w);
}

static void a_running_policy_continues_when_an_old_acknowledgement_expires(void **state UNUSED)
{
    struct world w;

    start_paging(&w, PLAT("", TWO_STEPS) "reopen_window: 8m\n");
    (void)incident_request(&w, newest(&w), "ack", "");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 4, .fp = 2, .episode = 4);
    run_seconds(&w, 300);
    assert_true(incident_has_ack(newest(&w)) && !incident_acked(newest(&w)));
    follow_forecast(&w, 2);
    world_clear(&w);
}

static void the_forecast_includes_the_page_for_an_unnamed_alert(void **state UNUSED)
{
    struct world w;

    start_paging(&w, ONE_NODE_CONFIG);
    run_seconds(&w, 10);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .state = "resolved");
    assert_non_null(strstr(show(&w), "\"next\":[\"pager\"]"));
    follow_forecast(&w, 5);
    world_clear(&w);
}

static void a_silenced_incident_has_no_due_pages(void **state UNUSED)
{
    struct world w;

    start_paging(&w, PLAT("", "steps: [{notify: [{user: alice}], delay: 1h}]") ALICE);
    assert_contains(show(&w), "\"due_at\"");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .suppressed = "silence:1");
    assert_null(strstr(show(&w), "\"due_at\""));
    world_clear(&w);
}

static void a_removed_user_is_not_the_assignee(void **state UNUSED)
{
    struct world w;

    start_paging(&w, PLAT("", TWO_STEPS) ALICE);
    (void)incident_request(&w, newest(&w), "reassign", "{\"user\":\"alice\"}");
    run_seconds(&w, 1);
    assert_contains(show(&w), "\"given_to\":\"alice\"");
    reload(&w, PLAT("", TWO_STEPS));
    run_seconds(&w, 1);
    assert_null(strstr(show(&w), "\"given_to\""));
    follow_forecast(&w, 2);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_silenced_incident_keeps_its_severity),
        cmocka_unit_test(the_second_edge_of_a_site_is_a_duplicate),
        cmocka_unit_test(the_forecast_includes_repeats_and_the_root_team),
        cmocka_unit_test(the_forecast_restarts_when_an_acknowledgement_times_out),
        cmocka_unit_test(a_silenced_incident_has_steps_without_times),
        cmocka_unit_test(the_forecast_ends_with_a_policy_that_stops),
        cmocka_unit_test(the_forecast_follows_support_hours),
        cmocka_unit_test(the_forecast_keeps_the_delay_of_a_step_that_waits),
        cmocka_unit_test(the_next_step_is_timed_from_the_digest),
        cmocka_unit_test(a_policy_stops_after_a_page_that_waits_for_a_digest),
        cmocka_unit_test(the_next_step_has_the_urgency_of_its_due_time),
        cmocka_unit_test(an_acknowledgement_times_out_after_a_page_about_new_alerts),
        cmocka_unit_test(a_running_policy_continues_when_an_old_acknowledgement_expires),
        cmocka_unit_test(the_forecast_includes_the_page_for_an_unnamed_alert),
        cmocka_unit_test(a_silenced_incident_has_no_due_pages),
        cmocka_unit_test(a_removed_user_is_not_the_assignee),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
