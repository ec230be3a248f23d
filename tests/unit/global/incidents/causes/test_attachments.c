/* Tests attaching incidents to their cause, and each way in which an attachment ends. */
#include "tests/unit/global/incidents/causes/outage_world.h"

#include "global/core/incidents/firings/viewed_firings.h"

static bool is_attached(struct world *w, const char *title)
{
    return attachment_of(&named(w, title)->facts) != NULL;
}

/* Asserts that no one is paged for this long, and that team web is paged once soon afterward. */
static void assert_shop_pages_after(struct world *w, int seconds)
{
    size_t all = sent(w, "", PAGE), own = sent(w, "//web/", PAGE), backup = sent(w, "backup", PAGE);

    run(w, seconds - 5);
    assert_int_equal(sent(w, "", PAGE), all);
    run(w, 10);
    assert_int_equal(sent(w, "//web/", PAGE), own + 1);
    assert_int_equal(sent(w, "backup", PAGE), backup);
    assert_false(is_attached(w, "Shop"));
}

static void only_the_symptom_that_outlasts_its_cause_pages(void **state UNUSED)
{
    struct world w;

    start_attached(&w);
    assert_true(incident_acked(named(&w, "Switch")));
    assert_int_equal(world_metric(&w, "tocsin_global_attached_incidents"), 3);
    run(&w, 600);
    resolve(&w, SWITCH);
    resolve(&w, DATABASE);
    resolve(&w, REPLICA);
    assert_shop_pages_after(&w, 300);
    assert_int_equal(sent(&w, "", PAGE), 5);
    assert_answer(&w, act(&w, "Shop", "", ""), 200, "its cause Switch is resolved");
    assert_int_equal(world_metric(&w, "tocsin_global_attachments_released_total"), 1);
    world_clear(&w);
}

static void a_release_ends_the_earlier_acknowledgements(void **state UNUSED)
{
    struct world w;

    start_outage(&w, COMPANY);
    (void)act(&w, "Shop", "ack", "");
    (void)attach(&w, "Switch", "Database Replica Shop", "");
    resolve(&w, SWITCH);
    assert_shop_pages_after(&w, 300);
    world_clear(&w);
}

static void a_silenced_cause_releases_its_symptoms(void **state UNUSED)
{
    struct world w;

    start_attached(&w);
    hosts[SWITCH].suppressed = "silence:1";
    send_host(&w, SWITCH);
    assert_shop_pages_after(&w, 300);
    world_clear(&w);
}

static void a_cause_that_reopens_keeps_its_symptoms(void **state UNUSED)
{
    struct world w;

    start_attached(&w);
    resolve(&w, SWITCH);
    run(&w, 240);
    fire(&w, SWITCH, "Switch", "net");
    run(&w, 120);
    assert_true(is_attached(&w, "Shop"));
    resolve(&w, SWITCH);
    assert_shop_pages_after(&w, 300);
    world_clear(&w);
}

static void a_symptom_that_returns_after_its_cause_is_gone_pages(void **state UNUSED)
{
    struct world w;

    start_attached(&w);
    resolve(&w, SWITCH);
    run(&w, 200);
    resolve(&w, SHOP);
    run(&w, 200);
    fire(&w, SHOP, "Shop", "web");
    run(&w, 5);
    assert_int_equal(sent(&w, "//web/", PAGE), 2);
    world_clear(&w);
}

static void attaching_again_extends_the_snooze(void **state UNUSED)
{
    struct world w;

    start_outage(&w, COMPANY);
    (void)attach(&w, "Switch", "Database Replica Shop", ",\"duration\":\"10m\"");
    run(&w, 300);
    (void)attach(&w, "Switch", "Database Replica Shop", ",\"duration\":\"10m\"");
    assert_shop_pages_after(&w, 600);
    world_clear(&w);
}

static void a_symptom_can_move_to_another_cause(void **state UNUSED)
{
    struct world w;

    start_attached(&w);
    fire(&w, OTHER_HOST, "Power", "app");
    assert_answer(&w, attach(&w, "Power", "Database Replica Shop", ""), 200, "\"attached\":3");
    resolve(&w, SWITCH);
    run(&w, 400);
    resolve(&w, OTHER_HOST);
    assert_shop_pages_after(&w, 300);
    world_clear(&w);
}

static void a_new_host_pages_and_leaves_the_fold(void **state UNUSED)
{
    struct world w;

    start_attached(&w);
    assert_answer(&w, web(&w, "GET", "/api/v1/incidents", "fold=true", ""), 200,
                  "\"matching\":4,\"folded\":3,\"folded_attached\":3");
    fire(&w, OTHER_HOST, "Shop", "web");
    run(&w, 35);
    assert_int_equal(sent(&w, "//web/", PAGE), 2);
    assert_answer(&w, web(&w, "GET", "/api/v1/incidents", "fold=true", ""), 200,
                  "\"matching\":4,\"folded\":2");
    world_clear(&w);
}

static void the_pages_of_an_attached_incident_name_its_cause(void **state UNUSED)
{
    struct world w;

    start_outage(
        &w,
        "receivers: [{name: push, digest: false, ntfy_configs: [{url: 'http://push', topic: t}]}]\n"
        "teams: [{name: root, escalation_policy: p}]\n"
        "escalation_policies: [{name: p, steps: [{notify: [{receiver: push}], delay: 1h}]}]\n");
    (void)attach(&w, "Switch", "Shop", "");
    fire(&w, OTHER_HOST, "Shop", "web");
    run(&w, 35);
    assert_contains(last_page(&w)->body, "The earlier alerts are attached to their cause, Switch.");
    resolve(&w, SWITCH);
    run(&w, 305);
    assert_contains(last_page(&w)->body, "still firing, and its cause Switch is resolved.");
    world_clear(&w);
}

static void a_host_that_was_not_listed_pages(void **state UNUSED)
{
    struct world w;

    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str viewed;

    start_outage(&w, COMPANY);
    viewed = arena_fmt(a, ",\"viewed\":{\"%s\":\"%s\"}", named(&w, "Shop")->id,
                       viewed_token(world_global(&w), named(&w, "Shop"), a).p);
    fire(&w, OTHER_HOST, "Shop", "web");
    assert_answer(&w, attach(&w, "Switch", "Shop", viewed.p), 200, "\"unanswered_alerts\":1");
    run(&w, 35);
    assert_int_equal(sent(&w, "//web/", PAGE), 2);
    world_clear(&w);
}

static void taking_an_incident_back_ends_the_attachment_without_a_page(void **state UNUSED)
{
    struct world w;

    start_attached(&w);
    w.now.wall_ms -= 10 * MS_PER_S; /* The order of the answers does not depend on the clock. */
    assert_answer(&w, act(&w, "Shop", "takeback", ""), 200, "true");
    assert_false(is_attached(&w, "Shop"));
    assert_answer(&w, act(&w, "Shop", "takeback", ""), 409, "not attached");
    resolve(&w, SWITCH);
    run(&w, 600);
    assert_int_equal(sent(&w, "//web/", PAGE), 1);
    assert_true(incident_acked(named(&w, "Shop")));
    world_clear(&w);
}

static void acknowledging_or_snoozing_leaves_the_incident_attached(void **state UNUSED)
{
    static const char *const answers[][2] = {
        {"ack", ""}, {"snooze", "{\"duration\":\"1m\"}"}, {"snooze", "{\"duration\":\"1d\"}"}};

    for (size_t n = 0; n < ARRAY_SIZE(answers); n++) {
        struct world w;

        start_attached(&w);
        assert_answer(&w, act(&w, "Shop", answers[n][0], answers[n][1]), 200,
                      "stays attached to Switch");
        run(&w, 120);
        assert_true(is_attached(&w, "Shop"));
        resolve(&w, SWITCH);
        assert_shop_pages_after(&w, 300);
        world_clear(&w);
    }
}

static void a_release_keeps_a_later_answer_for_other_alerts(void **state UNUSED)
{
    struct world w;

    start_attached(&w);
    hosts[SHOP].suppressed = "silence:1";
    send_host(&w, SHOP);
    fire(&w, OTHER_HOST, "Shop", "web");
    (void)act(&w, "Shop", "ack", "");
    hosts[SHOP].suppressed = NULL;
    send_host(&w, SHOP);
    resolve(&w, SWITCH);
    assert_shop_pages_after(&w, 300);
    assert_true(world_report(&w, UUID_A, OTHER_HOST)->covered);
    world_clear(&w);
}

static void unacknowledging_ends_the_attachment(void **state UNUSED)
{
    struct world w;

    start_attached(&w);
    (void)act(&w, "Shop", "unack", "");
    run(&w, 5);
    assert_false(is_attached(&w, "Shop"));
    assert_int_equal(sent(&w, "//web/", PAGE), 2);
    world_clear(&w);
}

static void an_attachment_outlasts_many_notes_and_a_restart(void **state UNUSED)
{
    struct world w;

    start_attached(&w);
    for (int n = 0; n < INCIDENT_ACTIONS_MAX + 5; n++) {
        struct buf body CLEARED = BUF_EMPTY;

        buf_add_fmt(&body, "{\"comment\":\"%d", n);
        for (int k = 0; k < 900; k++) /* These notes also overflow the mirror. */
            buf_add_str(&body, STR("\\u0001"));
        buf_add_str(&body, STR("\"}"));
        assert_answer(&w, act(&w, "Shop", "note", body.p), 200, "true");
    }
    world_restart(&w);
    run(&w, 400);
    assert_true(is_attached(&w, "Shop"));
    resolve(&w, SWITCH);
    assert_shop_pages_after(&w, 300);
    world_clear(&w);
}

static void restarts_do_not_postpone_a_release(void **state UNUSED)
{
    for (int is_silenced = 0; is_silenced <= 1; is_silenced++) {
        struct world w;

        start_attached(&w);
        if (is_silenced)
            hosts[SWITCH].suppressed = "silence:1";
        else
            hosts[SWITCH].state = "resolved";
        send_host(&w, SWITCH);
        for (int n = 0; n < 2; n++) {
            run(&w, 100);
            world_restart(&w);
        }
        assert_shop_pages_after(&w, 100);
        world_clear(&w);
    }
}

static void an_overdue_release_follows_soon_after_a_restart(void **state UNUSED)
{
    struct world w;

    start_attached(&w);
    resolve(&w, SWITCH);
    run(&w, 100);
    w.now.wall_ms += 10 * MS_PER_MIN;
    world_restart(&w);
    assert_shop_pages_after(&w, 30);
    world_clear(&w);
}

static void a_restarted_node_first_learns_that_the_cause_has_returned(void **state UNUSED)
{
    struct world w;

    start_attached(&w);
    hosts[SWITCH].suppressed = "silence:1";
    send_host(&w, SWITCH);
    run(&w, 100);
    w.now.wall_ms += 10 * MS_PER_MIN;
    world_restart(&w);
    run(&w, 20);
    hosts[SWITCH].suppressed = NULL;
    send_host(&w, SWITCH);
    run(&w, 100);
    world_restart(&w);
    resolve(&w, SWITCH);
    assert_int_equal(sent(&w, "//web/", PAGE), 1);
    assert_shop_pages_after(&w, 300);
    world_clear(&w);
}

static void a_release_pages_the_person_who_is_on_call_then(void **state UNUSED)
{
    struct world w;

    start_outage(
        &w, COMPANY
        "- {name: ops, owns: ['team=\"ops\"'], escalation_policy: team, roles: {primary: shifts}}\n"
        "schedules: [{name: shifts, time_zone: UTC, layers: [{users: [db-1, app-1], start: "
        "'2023-11-13 22:20', every: 1d}]}]\n");
    fire(&w, OTHER_HOST, "Queue", "ops");
    run(&w, 5);
    (void)attach(&w, "Switch", "Queue", "");
    run(&w, 600);
    assert_int_equal(sent(&w, "//app/", PAGE), 0);
    resolve(&w, SWITCH);
    run(&w, 305);
    assert_int_equal(sent(&w, "//app/", PAGE), 1);
    world_clear(&w);
}

static void snoozed_and_requested_incidents_are_skipped_and_named(void **state UNUSED)
{
    struct world w;

    uint64_t request;

    start_outage(&w, COMPANY);
    (void)act(&w, "Database", "snooze", "{\"duration\":\"1h\"}");
    (void)act(&w, "Replica", "escalate", "");
    assert_answer(&w, attach(&w, "Switch", "Database", ""), 409, "nothing was attached");
    assert_false(incident_acked(named(&w, "Switch")));
    request = attach(&w, "Switch", "Database Replica Shop Shop Switch", "");
    assert_answer(&w, request, 200, "\"attached\":1");
    assert_answer(&w, request, 200, "\"Database\",\"reason\":\"the incident is already snoozed");
    assert_answer(&w, request, 200, "\"Replica\",\"reason\":\"the incident has an unanswered");
    world_clear(&w);
}

static void impossible_requests_get_a_clear_error(void **state UNUSED)
{
    struct world w;

    start_attached(&w);
    fire(&w, OTHER_HOST, "Low", "app");
    fire(&w, OTHER_HOST + 1, "Power", "app");
    assert_answer(&w, attach(&w, "Low", "Shop", ""), 409, "has low urgency");
    assert_answer(&w, attach(&w, "Shop", "Low", ""), 409, "is attached to another incident");
    assert_answer(&w, attach(&w, "Power", "Switch", ""), 409, "is the cause of other incidents");
    assert_answer(&w, attach(&w, "Power", "Power", ""), 409, "attached to itself");
    assert_answer(&w, attach(&w, "Power", "Low", ",\"duration\":\"8d\""), 400, "7");
    assert_answer(&w, act(&w, "Power", "attach", "{\"incidents\":[\"0000000\"]}"), 409,
                  "not found");
    assert_answer(&w, act(&w, "Power", "attach", "{\"incidents\":[1]}"), 400, "an incident ID");
    assert_answer(&w, act(&w, "Power", "attach", "{}"), 400, "1 to 500");
    assert_answer(&w, act(&w, "Power", "attach", ""), 400, "invalid request body");
    resolve(&w, SWITCH);
    assert_answer(&w, attach(&w, "Switch", "Low", ""), 409, "is resolved");
    world_clear(&w);
}

static void attaching_works_if_a_configured_node_has_never_started(void **state UNUSED)
{
    struct world w;
    uint64_t request;

    start_outage(&w, COMPANY TWO_NODES);
    request = attach(&w, "Switch", "Shop", "");
    run(&w, 10);
    assert_in_range(world_status(&w, request), 200, 202);
    assert_contains(world_answer(&w, request)->body, "\"attached\":1");
    assert_true(incident_has_ack(named(&w, "Shop")));
    world_clear(&w);
}

static void digests_and_webhooks_name_the_cause(void **state UNUSED)
{
    static const char *const receivers[] = {"//push", "//single", "//digest"};
    struct world w;

    start_outage(&w, "receivers:\n"
                     "- {name: a, digest: true, ntfy_configs: [{url: 'http://push', topic: t}]}\n"
                     "- {name: b, webhook_configs: [{url: 'http://single'}]}\n"
                     "- {name: c, digest: true, webhook_configs: [{url: 'http://digest'}]}\n"
                     "teams: [{name: root, escalation_policy: p}]\n"
                     "escalation_policies:\n"
                     "- {name: p, steps: [{notify: [{receiver: a}, {receiver: b}, {receiver: c}], "
                     "delay: 1h}]}\n");
    run(&w, 180);
    (void)attach(&w, "Switch", "Database Shop", "");
    fire(&w, OTHER_HOST, "Shop", "web");
    fire(&w, OTHER_HOST + 1, "Database", "db");
    run(&w, 35);
    resolve(&w, SWITCH);
    run(&w, 305);
    for (size_t n = 0; n < ARRAY_SIZE(receivers); n++) {
        size_t messages = strcmp(receivers[n], "//single") == 0 ? 2 : 1;

        assert_int_equal(sent(&w, receivers[n], "attached to their cause, Switch."), messages);
        assert_int_equal(sent(&w, receivers[n], "its cause Switch is resolved."), messages);
    }
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_symptom_that_outlasts_its_cause_pages),
        cmocka_unit_test(a_release_ends_the_earlier_acknowledgements),
        cmocka_unit_test(a_silenced_cause_releases_its_symptoms),
        cmocka_unit_test(a_cause_that_reopens_keeps_its_symptoms),
        cmocka_unit_test(a_symptom_that_returns_after_its_cause_is_gone_pages),
        cmocka_unit_test(attaching_again_extends_the_snooze),
        cmocka_unit_test(a_symptom_can_move_to_another_cause),
        cmocka_unit_test(a_new_host_pages_and_leaves_the_fold),
        cmocka_unit_test(the_pages_of_an_attached_incident_name_its_cause),
        cmocka_unit_test(a_host_that_was_not_listed_pages),
        cmocka_unit_test(taking_an_incident_back_ends_the_attachment_without_a_page),
        cmocka_unit_test(acknowledging_or_snoozing_leaves_the_incident_attached),
        cmocka_unit_test(a_release_keeps_a_later_answer_for_other_alerts),
        cmocka_unit_test(unacknowledging_ends_the_attachment),
        cmocka_unit_test(an_attachment_outlasts_many_notes_and_a_restart),
        cmocka_unit_test(restarts_do_not_postpone_a_release),
        cmocka_unit_test(an_overdue_release_follows_soon_after_a_restart),
        cmocka_unit_test(a_restarted_node_first_learns_that_the_cause_has_returned),
        cmocka_unit_test(a_release_pages_the_person_who_is_on_call_then),
        cmocka_unit_test(snoozed_and_requested_incidents_are_skipped_and_named),
        cmocka_unit_test(impossible_requests_get_a_clear_error),
        cmocka_unit_test(attaching_works_if_a_configured_node_has_never_started),
        cmocka_unit_test(digests_and_webhooks_name_the_cause),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
