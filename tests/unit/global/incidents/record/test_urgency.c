/* Tests low-urgency incidents and support hours. Each test starts on a Tuesday at 22:13:20 UTC. */
#include "global/core/config/oncall_coverage_check.h"
#include "global/core/incidents/record/urgency.h"
#include "tests/lib/config_text.h"
#include "tests/unit/global/phone_world.h"

#define ROOT "http://root/"
#define PUSH "http://push/"
#define MAIL "http://mail/"
#define CALL "{receiver: call}"
#define OFFICE "{times: [{start_time: '01:00', end_time: '03:00'}]}"
#define UNTIL_OFFICE_S (2 * 3600 + 46 * 60 + 40)
#define WITH_HOURS(hours, ann, rule) \
    PHONE_RECEIVERS \
    "- {name: root, webhook_configs: [{url: '" ROOT "', send_resolved: false}]}\n" \
    "- {name: push, webhook_configs: [{url: '" PUSH "', send_resolved: false}]}\n" \
    "- {name: mail, webhook_configs: [{url: '" MAIL "', send_resolved: false}]}\n" \
    "users: [{name: ann, contacts: {phone: '" ANN "'}, notify: [" ann "]}]\n" \
    "teams:\n" \
    "- {name: root, escalation_policy: top, roles: {primary: root}}\n" \
    "- {name: plat, parent: root, owns: ['team=plat'], escalation_policy: own,\n" \
    "   support_hours: {time_zone: UTC, time_intervals: [" hours "]}}\n" \
    "escalation_policies:\n" \
    "- {name: top, steps: [{notify: [{receiver: root}], delay: 10h}]}\n" \
    "- {name: own, steps: [{notify: [{user: ann}], delay: 5m}]}\n" \
    "rules: [{name: r, matchers: ['alertname=A'], " rule "}]\n"
#define CONFIG(ann, rule) WITH_HOURS(OFFICE, ann, rule)
#define PUSH_AND_CALL "{receiver: push}, " CALL

static void run_seconds(struct world *w, int seconds)
{
    for (int s = 0; s < seconds; s += 10) {
        advance_with_duty(w, fra_e1, UUID_A, 10 * MS_PER_S);
        deliver_all(w);
    }
}

static void setup(struct world *w, const char *config)
{
    world_init_config(w, "g1", config);
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1);
    deliver_all(w);
}

static size_t calls(const struct world *w)
{
    size_t n = 0;

    for (size_t k = 0; k < w->sent.n; k++)
        n += strstr(w->sent.v[k].url, "/Calls.json") != NULL;
    return n;
}

static void low_urgency_makes_no_call_and_stays_in_the_team(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG(PUSH_AND_CALL, "urgency: low"));
    run_seconds(&w, 1800);
    assert_int_equal(w.sent.n, 1);
    assert_contains(last_to(&w, PUSH), "\"urgency\":\"low\"");
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200, "\"urgency\":\"low\"");
    world_clear(&w);
}

static void each_urgency_has_its_own_notification_rules(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG(PUSH_AND_CALL ", {receiver: mail, urgency: low}", "urgency: low"));
    assert_int_equal(w.sent.n, 1);
    assert_int_equal(pages_to(&w, MAIL), 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .name = "B");
    assert_int_equal(pages_to(&w, MAIL), 1);
    assert_int_equal(pages_to(&w, PUSH), 1);
    assert_int_equal(calls(&w), 1);
    world_clear(&w);
}

static void the_parent_team_is_notified_if_the_user_only_has_calls(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG(CALL, "urgency: low"));
    run_seconds(&w, 60);
    assert_int_equal(calls(&w), 0);
    assert_int_equal(pages_to(&w, ROOT), 1);
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200, "never makes a phone call");
    world_clear(&w);
}

static void a_deferred_incident_is_paged_when_support_hours_begin(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG(PUSH_AND_CALL, "outside_support_hours: wait"));
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200, "\"deferred\":true");

    run_seconds(&w, 600);
    world_restart(&w);
    run_seconds(&w, UNTIL_OFFICE_S - 610);
    assert_int_equal(w.sent.n, 0);
    run_seconds(&w, 10);
    assert_int_equal(calls(&w), 1);
    assert_null(strstr(last_to(&w, PUSH), "\"urgency\""));
    assert_null(strstr(last_to(&w, PUSH), "restart"));
    run_seconds(&w, 300);
    assert_int_equal(pages_to(&w, ROOT), 1);
    world_clear(&w);
}

static void a_deferred_incident_that_resolves_pages_no_one(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG(PUSH_AND_CALL, "outside_support_hours: wait"));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    run_seconds(&w, UNTIL_OFFICE_S + 60);
    assert_int_equal(w.sent.n, 0);
    world_clear(&w);
}

static void a_responder_is_notified_without_a_call_while_the_incident_waits(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG(PUSH_AND_CALL, "outside_support_hours: wait"));
    (void)incident_request(&w, newest(&w), "responders", "{\"user\":\"ann\"}");
    run_seconds(&w, 20);
    assert_int_equal(pages_to(&w, PUSH), 1);
    assert_int_equal(calls(&w), 0);
    assert_null(strstr(world_answer(&w, incident_request(&w, newest(&w), "", ""))->body,
                       "\"what\":\"severity\""));
    run_seconds(&w, UNTIL_OFFICE_S);
    assert_int_equal(calls(&w), 1);
    world_clear(&w);
}

static void urgency_rises_when_support_hours_begin(void **state)
{
    (void)state;
    for (int acked = 0; acked < 2; acked++) {
        struct world w;

        setup(&w, CONFIG(PUSH_AND_CALL, "outside_support_hours: low"));
        run_seconds(&w, UNTIL_OFFICE_S - 60);
        assert_int_equal(w.sent.n, 1);
        if (acked)
            (void)incident_request(&w, newest(&w), "ack", "");
        run_seconds(&w, 70);
        assert_int_equal(calls(&w), !acked);
        if (!acked)
            assert_contains(last_to(&w, PUSH), "support_hours");
        world_clear(&w);
    }
}

static void escalation_pauses_when_support_hours_end(void **state)
{
    struct world w;

    (void)state;
    setup(&w, WITH_HOURS("{times: [{start_time: '22:00', end_time: '22:15'}, "
                         "{start_time: '23:00', end_time: '24:00'}]}",
                         "{receiver: push}, {receiver: call, after: 3m}",
                         "outside_support_hours: wait"));
    run_seconds(&w, 46 * 60);
    assert_int_equal(w.sent.n, 1);
    run_seconds(&w, 60);
    assert_int_equal(pages_to(&w, PUSH), 2);
    assert_int_equal(pages_to(&w, ROOT), 0);
    world_clear(&w);
}

static void pages_that_wait_for_a_digest_outlast_the_support_hours(void **state)
{
#define CLOSING "{times: [{start_time: '22:00', end_time: '22:14'}]}"
#define RULES_WITH_MAIL "{receiver: sms}, " CALL ", {receiver: mail, urgency: low}"
    static const char *const configs[] = {
        WITH_HOURS(CLOSING, RULES_WITH_MAIL, "outside_support_hours: wait, dedup: false"),
        WITH_HOURS(CLOSING, RULES_WITH_MAIL, "outside_support_hours: low, dedup: false")};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(configs); n++) {
        struct world w;

        setup(&w, configs[n]);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2);
        run_seconds(&w, 200);
        assert_int_equal(calls(&w), 1);
        assert_int_equal(pages_to(&w, MAIL), 1);
        assert_int_equal(w.sent.n,
                         3); /* The second incident goes to the mailbox instead of the phone. */
        world_clear(&w);
    }
}

static void the_policy_restarts_if_a_reload_raises_the_urgency(void **state)
{
    (void)state;
    for (int by_restart = 0; by_restart < 2; by_restart++) {
        struct engine_input in = {.kind = ENGINE_CONFIG};
        struct world w;

        setup(&w, CONFIG(PUSH_AND_CALL, "urgency: low"));
        run_seconds(&w, 600);
        w.config_text = CONFIG(PUSH_AND_CALL, "urgency: high");
        if (by_restart) {
            world_restart(&w);
        } else {
            in.global_config = world_config(&w);
            world_step(&w, &in);
        }
        run_seconds(&w, 120);
        assert_int_equal(calls(&w), 1);
        assert_contains(last_to(&w, PUSH), "\"reason\":\"urgency\"");
        assert_int_equal(pages_to(&w, ROOT), 0);
        world_clear(&w);
    }
}

static void support_hours_that_have_ended_permanently_do_not_hold_a_page(void **state)
{
    struct error_list found;
    struct world w;

    (void)state;
    setup(&w, WITH_HOURS("{years: ['2020']}", PUSH_AND_CALL, "outside_support_hours: wait"));
    assert_int_equal(calls(&w), 1);
    error_list_init(&found);
    coverage_check(node_config(global_of_world(&w)), w.now.wall_ms, (struct interval_zones){0},
                   &found);
    assert_contains(config_errors_text(w.arena, &found), "do not occur in the next 31 days");
    error_list_clear(&found);
    world_clear(&w);
}

static void invalid_settings_are_reported(void **state)
{
    static const struct {
        const char *config, *text;
        bool is_error;
    } cases[] = {
        {WITH_HOURS("{months: [february], days_of_month: ['30']}", PUSH_AND_CALL, "urgency: low"),
         "the support hours never occur", true},
        {WITH_HOURS("{location: Local}", PUSH_AND_CALL, "urgency: low"), "must not depend", true},
        {CONFIG(PUSH_AND_CALL, "urgency: medium"), "must be high or low", true},
        {CONFIG("{receiver: push}, {receiver: call, urgency: low}", "urgency: low"),
         "never make phone calls", true},
        {CONFIG("{receiver: push, urgency: low}", "urgency: low"), "high-urgency", true},
        {CONFIG(CALL, "urgency: low"), "cannot be notified of low-urgency incidents", false},
    };
    struct arena *a CLEARED_ARENA = arena_new(0);

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct global_config *c = NULL;
        struct config_report report;

        config_report_init(&report, STR("global.yml"));
        assert_int_equal(
            global_config_parse(str_from(cases[n].config), MATCHER_FALLBACK, &c, &report) < 0,
            cases[n].is_error);
        assert_contains(
            config_errors_text(a, cases[n].is_error ? &report.errors : &report.warnings),
            cases[n].text);
        config_report_clear(&report);
        global_config_unref(c);
    }
}

static void a_request_outranks_support_hours(void **state UNUSED)
{
    static const char *const requests[][2] = {
        {"escalate", ""}, {"reassign", "{\"user\":\"ann\"}"}, {"reassign", "{\"team\":\"plat\"}"}};

    for (size_t n = 0; n < ARRAY_SIZE(requests); n++) {
        struct world w;

        setup(&w, CONFIG(PUSH_AND_CALL, "outside_support_hours: wait"));
        assert_answer(&w, incident_request(&w, newest(&w), requests[n][0], requests[n][1]), 200,
                      "\"paging\":\"ann\"");
        run_seconds(&w, 10);
        assert_int_equal(calls(&w), 1);
        assert_int_equal(pages_to(&w, PUSH), 1);
        world_clear(&w);
    }
}

static void a_request_can_raise_the_urgency(void **state UNUSED)
{
    struct world w;

    setup(&w, CONFIG(PUSH_AND_CALL, "urgency: low"));
    assert_answer(&w, incident_request(&w, newest(&w), "escalate", "{\"urgency\":\"low\"}"), 400,
                  "only raise");
    assert_int_equal(calls(&w), 0);
    assert_answer(
        &w, incident_request(&w, newest(&w), "reassign", "{\"user\":\"ann\",\"urgency\":\"high\"}"),
        200, "ann");
    run_seconds(&w, 10);
    assert_int_equal(calls(&w), 1);
    (void)incident_request(&w, newest(&w), "ack", "");
    world_restart(&w);
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200, "\"urgency\":\"high\"");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(low_urgency_makes_no_call_and_stays_in_the_team),
        cmocka_unit_test(each_urgency_has_its_own_notification_rules),
        cmocka_unit_test(the_parent_team_is_notified_if_the_user_only_has_calls),
        cmocka_unit_test(a_deferred_incident_is_paged_when_support_hours_begin),
        cmocka_unit_test(a_deferred_incident_that_resolves_pages_no_one),
        cmocka_unit_test(a_responder_is_notified_without_a_call_while_the_incident_waits),
        cmocka_unit_test(urgency_rises_when_support_hours_begin),
        cmocka_unit_test(escalation_pauses_when_support_hours_end),
        cmocka_unit_test(pages_that_wait_for_a_digest_outlast_the_support_hours),
        cmocka_unit_test(the_policy_restarts_if_a_reload_raises_the_urgency),
        cmocka_unit_test(support_hours_that_have_ended_permanently_do_not_hold_a_page),
        cmocka_unit_test(invalid_settings_are_reported),
        cmocka_unit_test(a_request_outranks_support_hours),
        cmocka_unit_test(a_request_can_raise_the_urgency),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
