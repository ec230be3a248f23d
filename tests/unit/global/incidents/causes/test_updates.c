/* Tests who gets the updates about an outage, and when. */
#include "tests/unit/global/cluster_pair.h"
#include "tests/unit/global/incidents/causes/outage_world.h"
#include "tests/unit/global/phone_world.h"

#define TEXT_OF(text) "{\"comment\":\"" text "\"}"

static void attaching_sends_each_paged_person_one_message(void **state UNUSED)
{
    struct world w;

    start_attached(&w);
    run(&w, 600);
    assert_int_equal(sent(&w, "//db/", "alice is handling it at fra1, with 3 attached incidents"),
                     1);
    assert_int_equal(sent(&w, "", UPDATE), 3);
    assert_int_equal(w.sent.n, 4 + 3);
    world_clear(&w);
}

static void attaching_also_notifies_a_team_that_was_not_paged_yet(void **state UNUSED)
{
    struct world w;

    start_outage(&w, COMPANY "group_wait: 5s\n");
    fire(&w, OTHER_HOST, "Queue", "app");
    (void)attach(&w, "Switch", "Queue", "");
    run(&w, 70);
    (void)act(&w, "Switch", "update", TEXT_OF("booting"));
    run(&w, 5);
    assert_int_equal(sent(&w, "//app/", ""), 2);
    assert_int_equal(sent(&w, "//app/", "Cause found: Switch"), 1);
    resolve(&w, SWITCH);
    run(&w, 305);
    assert_int_equal(sent(&w, "//app/", PAGE), 1);
    world_clear(&w);
}

static void updates_within_a_minute_wait_and_are_sent_together(void **state UNUSED)
{
    struct world w;

    start_attached(&w);
    assert_answer(&w, act(&w, "Switch", "update", TEXT_OF("one")), 200, "will be sent in 56s");
    (void)act(&w, "Switch", "update", TEXT_OF("two"));
    (void)act(&w, "Switch", "update", TEXT_OF("two"));
    run(&w, 55);
    assert_int_equal(sent(&w, "", UPDATE), 3);
    run(&w, 5);
    assert_int_equal(sent(&w, "", "\"alice: two\\nalice: one\\n"), 3);
    run(&w, 120);
    assert_int_equal(sent(&w, "", UPDATE), 6);
    assert_answer(&w, act(&w, "Switch", "update", "{}"), 400, "comment");
    world_clear(&w);
}

static void a_restart_neither_loses_nor_repeats_a_waiting_update(void **state UNUSED)
{
    struct world w;

    start_attached(&w);
    (void)act(&w, "Switch", "update", TEXT_OF("booting"));
    for (int n = 0; n < 2; n++) {
        advance(&w, 1);
        world_restart(&w);
        run(&w, 120);
        assert_int_equal(sent(&w, "//db/", "booting"), 1);
    }
    world_clear(&w);
}

static void run_pair(struct cluster_pair *p, int holder, int seconds)
{
    for (int n = 0; n < seconds; n += 2) {
        grant(&p->v[holder], fra_e1, UUID_A);
        pair_run(p, 2 * MS_PER_S);
        deliver_all(&p->v[holder]);
    }
}

static void another_node_sends_the_waiting_update_of_a_failed_node(void **state UNUSED)
{
    struct cluster_pair *p = pair_new(COMPANY TWO_NODES, NULL);

    PAIR_SEND_ALERT(p, .seq = 1, .name = "Switch", .team = "net");
    run_pair(p, 0, 4);
    (void)act(&p->v[0], "Switch", "update", TEXT_OF("one"));
    run_pair(p, 0, 4);
    (void)act(&p->v[0], "Switch", "update", TEXT_OF("two"));
    run_pair(p, 0, 4);
    engine_free(p->v[0].engine);
    p->v[0].engine = NULL;
    run_pair(p, 1, 150);
    assert_int_equal(sent(&p->v[0], "", UPDATE), 1);
    assert_int_equal(sent(&p->v[1], "", UPDATE), 1);
    assert_int_equal(sent(&p->v[1], "//net/", "\"alice: two\\n"), 1);
    pair_free(p);
}

static void an_update_can_follow_long_after_the_outage(void **state UNUSED)
{
    struct world w;

    start_attached(&w);
    for (uint64_t host = SWITCH; host <= SHOP; host++)
        resolve(&w, host);
    run(&w, 900);
    (void)act(&w, "Switch", "update", TEXT_OF("replaced"));
    run(&w, 5);
    assert_int_equal(sent(&w, "", "alice: replaced"), 3);
    world_clear(&w);
}

static void an_update_is_never_a_call_or_a_page_at_a_service(void **state UNUSED)
{
    struct world w;

    start(&w, PHONE_RECEIVERS
          "- {name: service, pagerduty_configs: [{routing_key: k, url: 'http://service/'}]}\n"
          "users: [{name: ann, contacts: {phone: '+491711'}, notify: [{receiver: call}, {receiver: "
          "sms, after: 9m}]}]\n"
          "teams: [{name: root, escalation_policy: p}]\n"
          "escalation_policies: [{name: p, steps: [{notify: [{user: ann}, {receiver: service}], "
          "delay: 1h}]}]\n");
    fire(&w, SWITCH, "Switch", "net");
    run(&w, 5);
    (void)act(&w, "Switch", "update", TEXT_OF("booting"));
    run(&w, 5);
    assert_int_equal(sent(&w, "", "booting"), 1);
    assert_int_equal(sent(&w, "Messages.json", "booting"), 1);
    world_clear(&w);
}

static void a_reply_to_an_update_acknowledges_nothing(void **state UNUSED)
{
    struct world w;

    start(&w, PHONES);
    fire(&w, SWITCH, "Switch", "net");
    run(&w, 5);
    (void)act(&w, "Switch", "update", TEXT_OF("booting"));
    run(&w, 5);
    assert_answer(&w, TEXT(&w, ANN, SM("1"), "ok"), 200, "could refer to another message");
    assert_false(incident_acked(named(&w, "Switch")));
    world_clear(&w);
}

static void a_reply_does_not_replace_the_comment_in_the_related_list(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct world w;
    struct str path;

    start(&w, PHONES);
    fire(&w, SWITCH, "Switch", "net");
    (void)act(&w, "Switch", "note", TEXT_OF("switch 3 is dead"));
    run(&w, 5);
    assert_answer(&w, TEXT(&w, ANN, SM("1"), "ok"), 200, "Acknowledged");
    path = arena_fmt(a, "/api/v1/incidents/%s/related", named(&w, "Switch")->id);
    assert_answer(&w, web(&w, "GET", path.p, "", ""), 200, "\"comment\":\"switch 3 is dead\"");
    world_clear(&w);
}

static void notes_do_not_displace_a_waiting_update(void **state UNUSED)
{
    struct world w;

    start_attached(&w);
    (void)act(&w, "Switch", "update", TEXT_OF("booting"));
    for (int n = 0; n < INCIDENT_ACTIONS_MAX + 5; n++) {
        char body[32];

        snprintf(body, sizeof(body), TEXT_OF("note %d"), n);
        advance(&w, 100);
        assert_answer(&w, act(&w, "Switch", "note", body), 200, "");
    }
    run(&w, 120);
    assert_int_equal(sent(&w, "//db/", "booting"), 1);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(attaching_sends_each_paged_person_one_message),
        cmocka_unit_test(attaching_also_notifies_a_team_that_was_not_paged_yet),
        cmocka_unit_test(updates_within_a_minute_wait_and_are_sent_together),
        cmocka_unit_test(a_restart_neither_loses_nor_repeats_a_waiting_update),
        cmocka_unit_test(another_node_sends_the_waiting_update_of_a_failed_node),
        cmocka_unit_test(an_update_can_follow_long_after_the_outage),
        cmocka_unit_test(an_update_is_never_a_call_or_a_page_at_a_service),
        cmocka_unit_test(a_reply_to_an_update_acknowledges_nothing),
        cmocka_unit_test(a_reply_does_not_replace_the_comment_in_the_related_list),
        cmocka_unit_test(notes_do_not_displace_a_waiting_update),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
