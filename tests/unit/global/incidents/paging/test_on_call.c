/* Tests escalation to users and schedules: who is on call when a step is due, and how that user is
 * paged. */
#include "global/core/oncall/overrides.h"
#include "tests/unit/global/cluster_pair.h"

#define PEOPLE \
    "receivers:\n" \
    "- {name: push, webhook_configs: [{url: 'http://push/'}]}\n" \
    "- {name: call, webhook_configs: [{url: 'http://call/'}]}\n" \
    "- {name: lead, webhook_configs: [{url: 'http://lead/'}]}\n" \
    "- {name: chat, slack_configs: [{api_url: 'http://chat/', channel: ops}]}\n" \
    "users:\n" \
    "- {name: ann, notify: [{receiver: push}, {receiver: call, after: 5m}]}\n" \
    "- {name: bob, notify: [{receiver: lead}]}\n" \
    "schedules:\n" /* Schedule "late" is empty until 22:20, 6 min 40 s into a test. */ \
    "- {name: late, time_zone: UTC, layers: [{users: [bob, ann], start: 2023-11-14 22:20, every: " \
    "1d}]}\n" \
    "- {name: all, time_zone: UTC, layers: [{users: [ann]}]}\n"
#define TEAM(steps) \
    PEOPLE "escalation_policies: [{name: p, steps: [" steps "]}]\n" \
           "teams: [{name: root, escalation_policy: p, roles: {primary: all, second: bob}}]\n"

static void setup(struct world *w, const char *config)
{
    world_init_config(w, "g1", config);
    grant(w, fra_e1, UUID_A);
}

static void a_users_notification_rules_continue_during_later_steps(void **state)
{
    struct world w;

    (void)state;
    setup(&w,
          TEAM("{notify: [{role: primary}], delay: 2m}, {notify: [{role: second}], delay: 1h}"));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    assert_int_equal(pages_to(&w, "http://push/"), 1);
    assert_contains(last_page(&w)->body, "\"receiver\":\"push\"");
    deliver_all(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 2 * MS_PER_MIN);
    assert_int_equal(pages_to(&w, "http://lead/"), 1);
    deliver_all(&w);
    world_restart(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 2 * MS_PER_MIN + 50 * MS_PER_S);
    assert_int_equal(w.sent.n, 2);
    advance_with_duty(&w, fra_e1, UUID_A, 20 * MS_PER_S);
    assert_int_equal(pages_to(&w, "http://call/"), 1);
    deliver_all(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 20 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 3);
    world_clear(&w);
}

#define REMINDERS \
    "receivers: [{name: push, webhook_configs: [{url: 'http://push/'}]}]\n" \
    "users: [{name: ann, notify: [{receiver: push}, {receiver: push, after: 2m}, {receiver: " \
    "push, after: 4m}, {receiver: push, after: 8m}]}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{user: ann}], delay: 1h}]}]\n" \
    "teams: [{name: root, escalation_policy: p}]\n"

/* The reminders use the same receiver as the first page, and each one is a separate page. */
static void a_user_is_reminded_until_an_ack(void **state)
{
    (void)state;
    for (int as_responder = 0; as_responder < 2; as_responder++) {
        struct world w;

        setup(&w, REMINDERS);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        deliver_all(&w);
        if (as_responder) {
            (void)incident_request(&w, newest(&w), "ack", "");
            (void)incident_request(&w, newest(&w), "responders", "{\"user\":\"ann\"}");
            deliver_all(&w);
        }
        assert_int_equal(w.sent.n, 1 + as_responder);
        for (size_t n = 1; n <= 2; n++) {
            advance_with_duty(&w, fra_e1, UUID_A, 2 * MS_PER_MIN);
            assert_int_equal(w.sent.n, 1 + as_responder + n);
            assert_contains(last_page(&w)->body, as_responder ? "\"reason\":\"responder:1:reminder:"
                                                              : "\"reason\":\"step:reminder:");
            deliver_all(&w);
            world_restart(&w);
        }
        (void)incident_action_as(&w, "ann", "ack");
        advance_with_duty(&w, fra_e1, UUID_A, 10 * MS_PER_MIN);
        assert_int_equal(w.sent.n, 3 + as_responder);
        world_clear(&w);
    }
}

/* Of several overdue reminders, only the last is sent. The skipped reminder must not be marked as
 * done, because other nodes would conclude that it was delivered. */
static void only_the_last_overdue_reminder_is_sent(void **state)
{
    struct world w;
    size_t done = 0;

    (void)state;
    setup(&w, REMINDERS);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    w.now.mono_ms += 5 * MS_PER_MIN; /* The process is frozen. */
    w.now.wall_ms += 5 * MS_PER_MIN;
    advance_with_duty(&w, fra_e1, UUID_A, 10 * MS_PER_S);
    assert_int_equal(w.sent.n, 2);
    assert_contains(last_page(&w)->body, "\"reason\":\"step:reminder:2\"");
    VEC_EACH (&newest(&w)->facts.step_pages, const struct step_page, page)
        done += page->done;
    assert_int_equal(done, 1);
    deliver_all(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 5 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 3);
    world_clear(&w);
}

/* If the user cannot be reached, the next step follows soon instead of waiting for the
 * reminders. */
static void reminders_do_not_delay_the_next_step(void **state)
{
    struct world w;

    (void)state;
    setup(&w, REMINDERS);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_after(&w, 0, SEND_ANSWERED, 404, 0);
    advance_with_duty(&w, fra_e1, UUID_A, 31 * MS_PER_S);
    assert_int_equal(newest(&w)->facts.shared.at.round, 1);
    world_clear(&w);
}

static bool zone_at(struct str location, int64_t epoch_s, int *ret_offset_s, struct str *ret_name,
                    void *arg)
{
    (void)arg;
    (void)epoch_s;
    *ret_name = str_eq_c(location, "Europe/Berlin") ? STR("CET") : STR("EST");
    *ret_offset_s = str_eq_c(location, "Europe/Berlin") ? 3600 : -18000;
    return true;
}

/* Virtual time starts on 14 November 2023 at 22:13:20 UTC. */
static void pages_use_the_time_zone_of_the_recipient(void **state)
{
    static const struct {
        const char *zones, *want;
    } cases[] = {{", time_zone: Europe/Berlin", "Started 14 Nov 23:13 CET"},
                 {"", "Started 14 Nov 17:13 EST"}};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char config[1000];
        struct world w;

        (void)snprintf(
            config, sizeof(config),
            "time_zone: America/New_York\n"
            "receivers: [{name: push, rocketchat_configs: [{api_url: 'http://push/', token: t, "
            "token_id: i, text: '{{ template \"__tocsin_facts\" . }}'}]}]\n"
            "users: [{name: ann%s, notify: [{receiver: push}]}]\n"
            "escalation_policies: [{name: p, steps: [{notify: [{user: ann}]}]}]\n"
            "teams: [{name: root, escalation_policy: p}]\n",
            cases[i].zones);
        world_init_config(&w, "g1", config);
        w.options.zones.at = zone_at;
        world_restart(&w);
        grant(&w, fra_e1, UUID_A);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        advance(&w, MS_PER_MIN);
        assert_contains(last_page(&w)->body, cases[i].want);
        world_clear(&w);
    }
}

static void an_ack_cancels_the_remaining_notification_rules(void **state)
{
    struct world w;

    (void)state;
    setup(&w, TEAM("{notify: [{user: ann}], delay: 1h}"));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    assert_int_equal(world_status(&w, incident_request(&w, newest(&w), "ack", "")), 200);
    advance_with_duty(&w, fra_e1, UUID_A, 30 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 1);
    world_clear(&w);
}

static void a_step_with_no_one_on_call_is_skipped_immediately(void **state)
{
    struct world w;

    (void)state;
    setup(&w,
          TEAM("{notify: [{schedule: late}], delay: 1h}, {notify: [{schedule: all}], delay: 1h}"));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    advance(&w, 0);
    assert_int_equal(pages_to(&w, "http://push/"), 1);
    assert_int_equal(newest(&w)->facts.shared.at.step, 1);
    world_clear(&w);
}

static void a_round_with_no_one_on_call_waits_before_repeating(void **state)
{
    struct world w;

    (void)state;
    setup(&w,
          TEAM("{notify: [{schedule: late}], delay: 1h}, {notify: [{schedule: late}], delay: 1h}"));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    advance_with_duty(&w, fra_e1, UUID_A, 29 * MS_PER_S);
    assert_int_equal(newest(&w)->facts.shared.at.round, 0);
    advance_with_duty(&w, fra_e1, UUID_A, 2 * MS_PER_S);
    assert_int_equal(newest(&w)->facts.shared.at.round, 1);
    assert_int_equal(w.sent.n, 0);
    advance_with_duty(&w, fra_e1, UUID_A, 7 * MS_PER_MIN); /* Bob's shift has begun. */
    /* The alert has waited for so long that Bob also receives the alarm about it. */
    assert_string_equal(newest(&w)->title, "TocsinAlertNotPaged A");
    assert_int_equal(pages_to(&w, "http://lead/"), 2);
    world_clear(&w);
}

static void an_override_applies_on_all_nodes(void **state)
{
    struct cluster_pair *p = pair_new(
        TEAM("{notify: [{schedule: all}], delay: 1h}") "cluster: {secret_file: key}\n"
                                                       "globals: [{name: g1, url: "
                                                       "'https://g1:9193'}, {name: g2, url: "
                                                       "'https://g2:9193'}]\n",
        NULL);
    static const char path[] = "/api/v1/schedules/all/overrides";
    uint64_t request;

    (void)state;
    pair_grant_duty(p);
    assert_answer(&p->v[1], web(&p->v[1], "POST", path, "", "{\"user\":\"eve\",\"for\":\"1h\"}"),
                  400, "user \\\"eve\\\" is not defined");
    assert_answer(&p->v[1],
                  web(&p->v[1], "POST", path, "", "{\"user\":\"bob\",\"until\":\"2023-11-01\"}"),
                  400, "must end after it starts");
    assert_answer(&p->v[1], web(&p->v[1], "POST", path, "", "{\"user\":\"bob\",\"for\":\"3y\"}"),
                  400, "must end within a year");
    assert_answer(
        &p->v[1],
        web(&p->v[1], "POST", path, "", "{\"user\":\"ann\",\"instead_of\":\"bob\",\"for\":\"1h\"}"),
        400, "bob is not on call during that period");
    request = web(&p->v[1], "POST", path, "", "{\"user\":\"bob\",\"for\":\"1h\"}");
    pair_run(p, MS_PER_S);
    assert_answer(&p->v[1], request, 200, "\"user\":\"bob\"");
    for (size_t i = 0; i < 2; i++) {
        assert_answer(&p->v[i], web(&p->v[i], "GET", "/api/v1/oncall", "", ""), 200,
                      "\"schedule\":\"all\",\"user\":\"bob\",\"planned\":\"ann\"");
        assert_answer(&p->v[i], web(&p->v[i], "GET", "/api/v1/schedules/all", "", ""), 200,
                      "\"by\":\"alice\"");
    }
    PAIR_SEND_ALERT(p, .seq = 1);
    pair_run(p, MS_PER_S);
    /* Both users were notified of the override, and Bob was paged. */
    assert_int_equal(pages_to(&p->v[0], "http://lead/") + pages_to(&p->v[1], "http://lead/"), 2);
    assert_int_equal(pages_to(&p->v[0], "http://push/") + pages_to(&p->v[1], "http://push/"), 1);
    pair_free(p);
}

static uint64_t override(struct world *w, const char *body)
{
    return web(w, "POST", "/api/v1/schedules/all/overrides", "", body);
}

static void assert_on_call(struct world *w, const char *user)
{
    char text[100];

    (void)snprintf(text, sizeof(text), "\"schedule\":\"all\",\"user\":\"%s\"", user);
    assert_answer(w, web(w, "GET", "/api/v1/oncall", "", ""), 200, text);
}

/* Users must be notified of an override, because otherwise they would not know that they are on
 * call. */
static void users_are_notified_of_overrides_to_their_shifts(void **state)
{
    static const char alice[] = "{\"user\":\"alice\",\"for\":\"1h\"}";
    struct world w;

    (void)state;
    setup(&w, TEAM("{notify: [{schedule: all}], delay: 1h}"));
    assert_answer(&w, override(&w, "{\"user\":\"bob\",\"for\":\"2h\",\"comment\":\"ann is ill\"}"),
                  200, "bob");
    assert_int_equal(w.sent.n, 2);
    assert_contains(last_to(&w, "http://lead/"),
                    "\"alertname\":\"You are on call: all, from Tue 14 Nov "
                    "22:13 UTC to Wed 15 Nov 00:13 UTC\"");
    assert_contains(last_to(&w, "http://lead/"),
                    "alice created a schedule override. Comment: ann is ill");
    assert_contains(last_to(&w, "http://push/"), "You are not on call: all, from Tue 14 Nov");
    deliver_all(&w);
    (void) override(&w, "{\"user\":\"bob\",\"for\":\"2h\",\"comment\":\"ann is ill\"}");
    assert_int_equal(w.sent.n, 2); /* A retry of the same request sends no more notices. */
    assert_answer(&w, override(&w, alice), 400, "user \\\"alice\\\" is not defined");

    assert_answer(&w, override(&w, "{\"user\":\"ann\",\"instead_of\":\"bob\",\"for\":\"1h\"}"), 200,
                  "ann");
    assert_int_equal(pages_to(&w, "http://lead/"), 2);
    assert_contains(last_page(&w)->body, "ann is covering your shifts: all, from ");
    assert_int_equal(pages_to(&w, "http://push/"), 2);
    deliver_all(&w);
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_H);
    assert_int_equal(w.sent.n, 4);
    world_clear(&w);
}

/* No one is on call before 22:20, and a chat message does not count as reaching a person. */
static void a_chat_message_does_not_count_as_reaching_a_person(void **state)
{
    struct world w;

    (void)state;
    setup(&w, TEAM("{notify: [{schedule: late}, {receiver: chat}], delay: 10m}, "
                   "{notify: [{receiver: lead}], delay: 1h}"));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    assert_int_equal(pages_to(&w, "http://chat/"), 1);
    advance_with_duty(&w, fra_e1, UUID_A, 40000);
    assert_int_equal(pages_to(&w, "http://lead/"), 1);
    deliver_all(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 5 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 2);
    world_clear(&w);
}

static void the_on_call_list_includes_steps_without_a_role(void **state)
{
    struct world w;
    uint64_t id;

    (void)state;
    setup(&w, TEAM("{notify: [{role: second}]}, {notify: [{schedule: all}, {user: bob}]}"));
    for (int i = 0; i < 2; i++) {
        id = web(&w, "GET", "/api/v1/oncall", i == 0 ? "" : "team=root", "");
        assert_answer(&w, id, 200, "\"role\":\"step 2\",\"schedule\":\"all\",\"user\":\"ann\"");
        assert_answer(&w, id, 200, "\"role\":\"step 2\",\"user\":\"bob\"");
    }
    world_clear(&w);
}

/* The most recent override takes precedence, even if it is identical to an earlier one. */
static void the_most_recent_override_wins(void **state)
{
    static const char bob[] = "{\"user\":\"bob\",\"until\":\"2023-11-20\"}";
    static const char swap[] =
        "{\"user\":\"bob\",\"instead_of\":\"ann\",\"swap\":true,\"for\":\"8h\"}";
    struct world w;

    (void)state;
    setup(&w, TEAM("{notify: [{schedule: all}], delay: 1h}"));
    assert_answer(&w, override(&w, swap), 200, "\"user\":\"bob\"");
    advance(&w, 10 * MS_PER_S);
    /* The client retries after a lost response. */
    assert_answer(&w, override(&w, swap), 200, "\"user\":\"bob\"");
    assert_int_equal(overrides_all(global_of_world(&w)).n, 1);
    advance(&w, MS_PER_MIN);
    assert_answer(&w,
                  override(&w, "{\"user\":\"ann\",\"instead_of\":\"bob\",\"swap\":true,"
                               "\"for\":\"1h\"}"),
                  400, "have already swapped shifts");
    assert_on_call(&w, "bob");

    assert_answer(&w, override(&w, bob), 200, "\"user\":\"bob\"");
    assert_answer(&w, override(&w, "{\"user\":\"ann\",\"until\":\"2023-11-20\"}"), 200, "ann");
    assert_on_call(&w, "ann");
    assert_answer(&w, override(&w, bob), 200, "\"user\":\"bob\"");
    assert_on_call(&w, "bob");
    assert_int_equal(overrides_all(global_of_world(&w)).n, 4);
    assert_answer(&w, override(&w, bob), 200, "\"user\":\"bob\"");
    assert_int_equal(overrides_all(global_of_world(&w)).n, 4);
    world_clear(&w);
}

static size_t reload_and_count_logs(struct world *w, const char *config, const char *message)
{
    struct engine_input in = {.kind = ENGINE_CONFIG, .now = w->now};
    struct engine_output o;
    size_t n = 0;

    w->config_text = config;
    in.global_config = world_config(w);
    o = engine_step(w->engine, &in, w->arena);
    for (size_t i = 0; i < o.logs_n; i++)
        n += strcmp(o.logs[i].msg, message) == 0;
    return n;
}

/* Adding a user to a rotation moves every shift, including the current one. */
static void a_reload_that_changes_who_is_on_call_is_logged(void **state)
{
    static const char config[] =
        PEOPLE "- {name: day, time_zone: UTC, layers: [{users: [%sann, bob], start: 2023-11-14, "
               "every: 1d}]}\n"
               "escalation_policies: [{name: p, steps: [{notify: [{schedule: day}]}]}]\n"
               "teams: [{name: root, escalation_policy: p}]\n";
    struct world w;

    (void)state;
    for (int joins = 0; joins < 2; joins++) {
        char text[sizeof(config) + 8];

        (void)snprintf(text, sizeof(text), config, "");
        setup(&w, text);
        (void)snprintf(text, sizeof(text), config, joins ? "bob, " : "");
        assert_int_equal(
            reload_and_count_logs(&w, text, "configuration change affects who is on call"), joins);
        world_clear(&w);
    }
}

static void an_override_invalidated_by_a_reload_is_logged(void **state)
{
    static const char config[] =
        "receivers: [{name: push, webhook_configs: [{url: 'http://push/'}]}]\n"
        "users: [{name: ann, notify: [{receiver: push}]}, {name: %s, notify: [{receiver: push}]}]\n"
        "schedules: [{name: %s, time_zone: UTC, layers: [{users: [ann]}]}]\n"
        "escalation_policies: [{name: p, steps: [{notify: [{user: ann}]}]}]\n"
        "teams: [{name: root, escalation_policy: p}]\n";
    static const struct {
        const char *user, *schedule;
        size_t warnings;
    } cases[] = {{"bob", "all", 0}, {"eve", "all", 1}, {"bob", "every", 1}};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char text[sizeof(config) + 16];
        struct world w;

        (void)snprintf(text, sizeof(text), config, "bob", "all");
        setup(&w, text);
        assert_answer(&w, override(&w, "{\"user\":\"bob\",\"from\":\"2023-11-16\",\"for\":\"8h\"}"),
                      200, "bob");
        (void)snprintf(text, sizeof(text), config, cases[i].user, cases[i].schedule);
        assert_int_equal(
            reload_and_count_logs(
                &w, text, "override refers to a user or schedule that is not in the configuration"),
            cases[i].warnings);
        world_clear(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_users_notification_rules_continue_during_later_steps),
        cmocka_unit_test(a_user_is_reminded_until_an_ack),
        cmocka_unit_test(only_the_last_overdue_reminder_is_sent),
        cmocka_unit_test(reminders_do_not_delay_the_next_step),
        cmocka_unit_test(pages_use_the_time_zone_of_the_recipient),
        cmocka_unit_test(an_ack_cancels_the_remaining_notification_rules),
        cmocka_unit_test(a_step_with_no_one_on_call_is_skipped_immediately),
        cmocka_unit_test(a_round_with_no_one_on_call_waits_before_repeating),
        cmocka_unit_test(an_override_applies_on_all_nodes),
        cmocka_unit_test(the_most_recent_override_wins),
        cmocka_unit_test(users_are_notified_of_overrides_to_their_shifts),
        cmocka_unit_test(a_chat_message_does_not_count_as_reaching_a_person),
        cmocka_unit_test(the_on_call_list_includes_steps_without_a_role),
        cmocka_unit_test(a_reload_that_changes_who_is_on_call_is_logged),
        cmocka_unit_test(an_override_invalidated_by_a_reload_is_logged),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
