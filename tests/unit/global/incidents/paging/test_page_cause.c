/* Tests the sentence in which a page explains why it was sent. */
#include "tests/unit/global/api/webhooks/button_world.h"

#define CONFIG \
    "receivers: [{name: chat, slack_configs: [{api_url: 'http://s/', send_resolved: false}]}]\n" \
    "users:\n" \
    "- {name: ann, notify: [{receiver: chat}]}\n" \
    "- {name: bob, full_name: Bob Ng, notify: [{receiver: chat}]}\n" \
    "escalation_policies:\n" \
    "- name: p\n" \
    "  ack_timeout: 10m\n" \
    "  on_exhausted: stop\n" \
    "  steps: [{notify: [{user: ann}], delay: 1h}, {notify: [{receiver: chat}], delay: 1h}]\n" \
    "teams: [{name: root, escalation_policy: p}]\n"

static void expect_page(struct world *w, int64_t after_ms, const char *sentence)
{
    run(w, after_ms + 15 * MS_PER_S);
    if (strstr(last_page(w)->body, sentence) == NULL)
        fail_msg("expected \"%s\" in %s", sentence, last_page(w)->body);
}

static void act(struct world *w, const char *verb)
{
    (void)incident_action_as(w, "bob", verb);
    run(w, MS_PER_S);
}

static void each_end_of_an_answer_has_its_own_sentence(void **state UNUSED)
{
    struct world w;

    start_paged(&w, CONFIG);
    (void)incident_request(&w, newest(&w), "snooze", "{\"duration\":\"5m\"}");
    expect_page(&w, 5 * MS_PER_MIN, "The snooze has ended.");
    act(&w, "escalate");
    act(&w, "ack");
    act(&w, "unack");
    expect_page(&w, 0, "Bob Ng unacknowledged this incident.");
    act(&w, "ack");
    expect_page(&w, 10 * MS_PER_MIN, "The acknowledgement timed out.");
    world_clear(&w);
}

static void an_escalation_names_its_user_at_every_step(void **state UNUSED)
{
    for (int is_acknowledged = 0; is_acknowledged < 2; is_acknowledged++) {
        struct world w;

        start_paged(&w, CONFIG);
        for (int step = 0; step < 3; step++) {
            size_t before;

            if (is_acknowledged)
                act(&w, "ack");
            before = w.sent.n;
            act(&w, "escalate");
            expect_page(&w, 0, "Bob Ng escalated this incident.");
            assert_true(w.sent.n > before);
        }
        world_clear(&w);
    }
}

static void the_step_after_an_escalation_names_no_one(void **state UNUSED)
{
    struct world w;

    start_paged(&w, CONFIG);
    act(&w, "escalate");
    run(&w, MS_PER_MIN);
    act(&w, "escalate");
    expect_page(&w, MS_PER_H, "This incident is unacknowledged.");
    world_clear(&w);
}

static void a_responder_learns_who_asked(void **state UNUSED)
{
    struct world w;

    start_paged(&w, CONFIG);
    (void)incident_request(&w, newest(&w), "responders", "{\"user\":\"bob\"}");
    expect_page(&w, 0, " added you as a responder.");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_end_of_an_answer_has_its_own_sentence),
        cmocka_unit_test(an_escalation_names_its_user_at_every_step),
        cmocka_unit_test(the_step_after_an_escalation_names_no_one),
        cmocka_unit_test(a_responder_learns_who_asked),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
