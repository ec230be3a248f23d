/* Tests what happens when an acknowledgement ends or a shift changes during an escalation. */
#include "tests/unit/global/cluster_pair.h"

#include "global/core/incidents/paging/targets.h"

#define SOON_MS 20
/* Tests start at 22:13:20. Mia is on call until 22:20, and then Noah. */
#define CONFIG(policy) \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n" \
    "receivers:\n" \
    "- {name: mia-sms, webhook_configs: [{url: 'http://mia-sms/', send_resolved: false}]}\n" \
    "- {name: mia-call, webhook_configs: [{url: 'http://mia-call/', send_resolved: false}]}\n" \
    "- {name: noah-sms, webhook_configs: [{url: 'http://noah-sms/', send_resolved: false}]}\n" \
    "- {name: noah-call, webhook_configs: [{url: 'http://noah-call/', send_resolved: false}]}\n" \
    "- {name: lead, webhook_configs: [{url: 'http://lead/', send_resolved: false}]}\n" \
    "- {name: sre, webhook_configs: [{url: 'http://sre/', send_resolved: false}]}\n" \
    "users:\n" \
    "- {name: mia, notify: [{receiver: mia-sms}, {receiver: mia-call, after: 8m}]}\n" \
    "- {name: noah, notify: [{receiver: noah-sms}, {receiver: noah-call, after: 8m}]}\n" \
    "- {name: zoe, notify: [{receiver: lead}]}\n" \
    "schedules:\n" \
    "- {name: rota, time_zone: UTC, layers: [{users: [mia, noah], start: 2023-11-13 22:20, " \
    "every: 1d}]}\n" \
    "escalation_policies:\n" \
    "- {name: sre, steps: [{notify: [{receiver: sre}], delay: 1h}]}\n" \
    "- {name: p, " policy "}\n" \
    "teams:\n" \
    "- {name: root, escalation_policy: sre}\n" \
    "- {name: plat, parent: root, owns: ['team=\"plat\"'], escalation_policy: p}\n" \
    "- {name: db, parent: root, owns: ['team=\"db\"'], members: [olga], escalation_policy: sre}\n"
#define MIA "{notify: [{user: mia}], delay: 1m}"
#define LEAD "{notify: [{receiver: lead}], delay: 30m}"
#define ROTA "{notify: [{schedule: rota}], delay: 30m}"

static void run(struct cluster_pair *p, int64_t ms)
{
    for (; ms > 0; ms -= 10000) {
        pair_grant_duty(p);
        pair_run(p, min_i64(ms, 10000));
        deliver_all(&p->v[0]);
    }
    pair_run(p, SOON_MS);
}

static struct cluster_pair *setup(const char *config)
{
    struct cluster_pair *p = pair_new(config, NULL);

    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    run(p, SOON_MS);
    return p;
}

static void act_at(struct cluster_pair *p, int node, const char *user, const char *verb)
{
    (void)incident_action_as(&p->v[node], user, verb);
    run(p, SOON_MS);
}

static void teardown(struct cluster_pair *p)
{
    assert_int_equal(p->v[1].sent.n, 0);
    pair_free(p);
}

static void a_timeout_restarts_a_stopped_policy(void **state)
{
    struct cluster_pair *p =
        setup(CONFIG("steps: [" MIA ", " LEAD "], on_exhausted: stop, ack_timeout: 10m"));
    struct world *w = &p->v[0];

    (void)state;
    run(p, 2 * MS_PER_MIN);
    assert_non_null(newest(w)->terminal);
    act_at(p, 0, "olga", "ack");
    run(p, 9 * MS_PER_MIN + 50 * MS_PER_S);
    assert_int_equal(w->sent.n, 2);
    run(p, 20 * MS_PER_S);
    assert_int_equal(pages_to(w, "http://mia-sms/"), 2);
    assert_contains(last_page(w)->body, "\"reason\":\"ack_ended\"");
    assert_contains(last_page(w)->body, "\"possible_duplicate\":\"\"");
    assert_int_equal(pages_to(w, "http://mia-call/"), 0);
    assert_null(newest(w)->terminal);
    run(p, MS_PER_MIN);
    assert_int_equal(pages_to(w, "http://lead/"), 2);
    teardown(p);
}

static void unacknowledging_at_any_node_restarts_and_skips_the_user(void **state)
{
    (void)state;
    for (int node = 0; node < 2; node++) {
        for (int by_mia = 0; by_mia < 2; by_mia++) {
            struct cluster_pair *p =
                setup(CONFIG("steps: [" MIA ", " LEAD "], on_exhausted: stop"));
            struct world *w = &p->v[0];

            run(p, 2 * MS_PER_MIN);
            act_at(p, node, "mia", "ack");
            act_at(p, node, by_mia ? "mia" : "olga", "unack");
            assert_int_equal(pages_to(w, "http://mia-sms/"), by_mia ? 1 : 2);
            assert_int_equal(pages_to(w, "http://lead/"), by_mia ? 2 : 1);
            teardown(p);
        }
    }
}

static void the_only_step_is_not_skipped(void **state)
{
    struct cluster_pair *p = setup(CONFIG("steps: [" MIA "], on_exhausted: stop"));

    (void)state;
    act_at(p, 0, "mia", "ack");
    act_at(p, 0, "mia", "unack");
    assert_int_equal(pages_to(&p->v[0], "http://mia-sms/"), 2);
    teardown(p);
}

static void escalating_an_acked_incident_restarts_a_stopped_policy(void **state)
{
    struct cluster_pair *p = setup(CONFIG("steps: [" LEAD "], on_exhausted: stop"));
    struct world *w = &p->v[0];

    (void)state;

    act_at(p, 0, "olga", "ack");
    act_at(p, 1, "olga", "escalate");
    assert_int_equal(pages_to(w, "http://lead/"), 2);
    teardown(p);
}

static void a_round_that_was_acknowledged_and_escalated_does_not_stop(void **state)
{
    (void)state;
    for (int acked = 0; acked < 2; acked++) {
        struct cluster_pair *p = setup(CONFIG("steps: [" MIA ", " LEAD "], on_exhausted: stop"));

        if (acked)
            act_at(p, 0, "mia", "ack");
        act_at(p, 1, "mia", "escalate");
        assert_int_equal(pages_to(&p->v[0], "http://lead/"), 1);
        run(p, 31 * MS_PER_MIN);
        assert_int_equal(pages_to(&p->v[0], "http://sre/"), acked);
        teardown(p);
    }
}

static void a_pending_restart_survives_a_restart_of_the_node(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .team = "quiet");
    deliver_all(&w);
    (void)incident_action_as(&w, "mia", "ack");
    world_restart(&w); /* The node has no paging duty until the next heartbeat. */
    (void)incident_action_as(&w, "mia", "unack");
    world_restart(&w);
    assert_int_equal(pages_to(&w, "http://one/"), 1);
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_S);
    assert_int_equal(pages_to(&w, "http://one/"), 2);
    world_clear(&w);
}

static void a_timeout_pages_the_person_who_is_on_call_now(void **state)
{
    struct cluster_pair *p = setup(CONFIG("steps: [" ROTA "], ack_timeout: 10m"));
    struct world *w = &p->v[0];

    (void)state;
    act_at(p, 0, "mia", "ack");
    run(p, 9 * MS_PER_MIN);
    assert_int_equal(w->sent.n, 1);
    run(p, 20 * MS_PER_MIN);
    assert_int_equal(pages_to(w, "http://noah-sms/"), 1);
    assert_int_equal(pages_to(w, "http://noah-call/"), 1);
    assert_int_equal(w->sent.n, 3);
    teardown(p);
}

static void escalating_does_not_resume_the_rules_that_an_ack_canceled(void **state)
{
    (void)state;
    for (int node = 0; node < 2; node++) {
        struct cluster_pair *p = setup(CONFIG("steps: [" MIA ", " LEAD "]"));

        act_at(p, node, "olga", "ack");
        act_at(p, node, "olga", "escalate");
        run(p, 10 * MS_PER_MIN);
        assert_int_equal(pages_to(&p->v[0], "http://lead/"), 1);
        assert_int_equal(pages_to(&p->v[0], "http://mia-call/"), 0);
        teardown(p);
    }
}

static void escalating_keeps_the_rules_of_a_user_whose_ack_ended_earlier(void **state)
{
    struct cluster_pair *p = setup(CONFIG("steps: [{notify: [{user: mia}], delay: 5m}, " LEAD "]"));

    (void)state;
    act_at(p, 0, "mia", "ack");
    act_at(p, 0, "olga", "unack");
    act_at(p, 0, "olga", "escalate");
    run(p, 9 * MS_PER_MIN);
    assert_int_equal(pages_to(&p->v[0], "http://mia-call/"), 1);
    teardown(p);
}

static void a_shift_change_moves_the_pages_to_the_incoming_person(void **state)
{
    struct cluster_pair *p = setup(CONFIG("steps: [{notify: [{schedule: rota}], delay: 1m}, "
                                          "{notify: [{receiver: lead}], delay: 9m}, " LEAD "]"));
    struct world *w = &p->v[0];

    (void)state;
    run(p, 6 * MS_PER_MIN);
    assert_int_equal(pages_to(w, "http://noah-sms/"), 0);
    run(p, MS_PER_MIN);
    assert_contains(last_to(w, "http://noah-sms/"), "\"reason\":\"shift_change\"");
    run(p, 20 * MS_PER_MIN);
    assert_int_equal(pages_to(w, "http://mia-call/"), 0);
    assert_int_equal(pages_to(w, "http://noah-sms/"), 1);
    assert_int_equal(pages_to(w, "http://noah-call/"), 1);
    assert_int_equal(pages_to(w, "http://lead/"), 2);
    teardown(p);
}

static void a_second_shift_change_cancels_the_rules_of_the_first_person(void **state)
{
    struct cluster_pair *p = setup(CONFIG("steps: [" ROTA "]"));
    struct world *w = &p->v[0];

    (void)state;
    /* A late mirror has added a rule of a user who was on call before Mia. */
    run(p, 6 * MS_PER_MIN);
    (void)facts_add(&newest(w)->facts,
                    &(struct new_fact){FACT_PAGE, .page = {STR("zoe/lead"), reason_of(REASON_STEP),
                                                           2 * MS_PER_MIN}},
                    w->now);
    run(p, 5 * MS_PER_MIN);
    assert_int_equal(pages_to(w, "http://noah-sms/"), 1);
    assert_int_equal(pages_to(w, "http://lead/"), 0);
    teardown(p);
}

static void a_shift_change_does_not_page_for_a_future_step(void **state)
{
    struct cluster_pair *p = setup(CONFIG("steps: [" LEAD ", " ROTA "]"));

    (void)state;
    run(p, 20 * MS_PER_MIN);
    assert_int_equal(p->v[0].sent.n, 1);
    teardown(p);
}

static void an_override_counts_as_a_shift_change(void **state)
{
    struct cluster_pair *p = setup(CONFIG("steps: [" ROTA "]"));
    struct world *w = &p->v[0];
    uint64_t id;

    (void)state;
    run(p, MS_PER_MIN);
    id = web(&p->v[1], "POST", "/api/v1/schedules/rota/overrides", "",
             "{\"user\":\"noah\",\"until\":\"2023-11-14T23:00:00Z\"}");
    run(p, MS_PER_S);
    assert_in_range(world_status(&p->v[1], id), 200, 202);
    assert_contains(last_to(w, "http://noah-sms/"), "\"reason\":\"shift_change\"");
    run(p, 10 * MS_PER_MIN);
    assert_int_equal(pages_to(w, "http://mia-call/"), 0);
    pair_free(p);
}

static void a_shift_change_applies_to_a_requested_schedule(void **state)
{
    struct cluster_pair *p = setup(CONFIG("steps: [" LEAD "]"));
    struct world *w = &p->v[0];

    (void)state;
    act_at(p, 0, "olga", "ack");
    (void)incident_request(w, newest(w), "responders", "{\"schedule\":\"rota\"}");
    run(p, 20 * MS_PER_MIN);
    assert_int_equal(pages_to(w, "http://mia-sms/"), 1);
    assert_int_equal(pages_to(w, "http://mia-call/"), 0);
    assert_int_equal(pages_to(w, "http://noah-sms/"), 1);
    assert_int_equal(pages_to(w, "http://noah-call/"), 1);
    teardown(p);
}

static void each_request_waits_for_its_own_responder(void **state)
{
    struct cluster_pair *p = setup(CONFIG("steps: [" LEAD "]"));
    struct world *w = &p->v[0];

    (void)state;
    (void)incident_request(w, newest(w), "responders", "{\"user\":\"mia\"}");
    (void)incident_request(w, newest(w), "responders", "{\"user\":\"noah\"}");
    run(p, SOON_MS);
    act_at(p, 1, "mia", "ack");
    act_at(p, 1, "olga", "unack"); /* This does not undo Mia's response to the request. */
    act_at(p, 1, "olga", "ack");
    run(p, 10 * MS_PER_MIN);
    assert_int_equal(pages_to(w, "http://mia-call/"), 0);
    assert_int_equal(pages_to(w, "http://noah-call/"), 1);
    teardown(p);
}

static void simultaneous_requests_at_two_nodes_stay_separate(void **state)
{
    struct cluster_pair *p = setup(CONFIG("steps: [" LEAD "]"));
    struct world *w = &p->v[0], *other = &p->v[1];

    (void)state;
    (void)incident_request(w, newest(w), "responders", "{\"user\":\"mia\"}");
    (void)incident_request(other, newest(other), "responders", "{\"user\":\"noah\"}");
    run(p, SOON_MS);
    act_at(p, 0, "mia", "ack");
    run(p, 10 * MS_PER_MIN);
    assert_int_equal(pages_to(w, "http://mia-call/"), 0);
    assert_int_equal(pages_to(w, "http://noah-call/"), 1);
    teardown(p);
}

static void a_colleague_answers_for_a_requested_team_or_schedule(void **state)
{
    static const struct {
        const char *request, *user, *waits;
    } cases[] = {{"{\"team\":\"db\"}", "olga", "\"waits\":false"},
                 {"{\"team\":\"db\"}", "mia", "\"waits\":true"},
                 {"{\"schedule\":\"rota\"}", "noah", "\"waits\":false"},
                 {"{\"schedule\":\"rota\"}", "olga", "\"waits\":true"}};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct cluster_pair *p = setup(CONFIG("steps: [" LEAD "]"));
        struct world *w = &p->v[0];

        (void)incident_request(w, newest(w), "responders", cases[n].request);
        run(p, SOON_MS);
        act_at(p, 1, cases[n].user, "ack");
        assert_answer(w, incident_request(w, newest(w), "", ""), 200, cases[n].waits);
        teardown(p);
    }
}

static void a_responder_is_paged_if_the_ack_came_before_the_first_step(void **state)
{
    struct cluster_pair *p = pair_new(CONFIG("steps: [" LEAD ", " MIA "]"), NULL);
    struct world *w = &p->v[0];

    (void)state;
    PAIR_SEND_ALERT(p, .seq = 1); /* No node has paging duty yet. */
    (void)incident_action_as(w, "olga", "ack");
    run(p, MS_PER_S);
    (void)incident_request(&p->v[1], newest(&p->v[1]), "responders", "{\"user\":\"noah\"}");
    run(p, MS_PER_MIN);
    assert_int_equal(pages_to(w, "http://noah-sms/"), 1);
    assert_int_equal(w->sent.n, 1);
    act_at(p, 0, "olga", "escalate");
    assert_contains(last_to(w, "http://lead/"), "\"reason\":\"step\"");
    teardown(p);
}

static void a_person_who_comes_back_on_call_gets_their_canceled_call(void **state)
{
    struct cluster_pair *p = setup(CONFIG("steps: [" ROTA "]"));
    struct world *w = &p->v[0];

    (void)state;
    run(p, 7 * MS_PER_MIN); /* Noah's shift has begun. */
    (void)web(w, "POST", "/api/v1/schedules/rota/overrides", "",
              "{\"user\":\"mia\",\"until\":\"2023-11-14T23:30:00Z\"}");
    run(p, 20 * MS_PER_MIN);
    assert_int_equal(pages_to(w, "http://mia-call/"), 1);
    assert_int_equal(pages_to(w, "http://noah-call/"), 0);
    pair_free(p);
}

static void a_reassignment_leaves_requests_waiting(void **state)
{
    static const char *const owners[] = {"{\"user\":\"mia\"}", "{\"team\":\"db\"}"};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(owners); n++) {
        struct cluster_pair *p = setup(CONFIG("steps: [" LEAD "]"));
        struct world *w = &p->v[0];

        (void)incident_request(w, newest(w), "responders", "{\"user\":\"noah\"}");
        run(p, MS_PER_S);
        assert_answer(w, incident_request(w, newest(w), "reassign", owners[n]), 200, "true");
        run(p, 10 * MS_PER_MIN);
        assert_int_equal(pages_to(w, "http://noah-call/"), 1);
        teardown(p);
    }
}

static void a_reloaded_timeout_reaches_the_edges_and_the_view(void **state)
{
    struct cluster_pair *p = setup(CONFIG("steps: [" MIA "], on_exhausted: stop"));
    struct world *w = &p->v[0];
    struct engine_input reload = {.kind = ENGINE_CONFIG};
    uint64_t id;

    (void)state;
    act_at(p, 0, "olga", "ack");
    w->config_text = CONFIG("steps: [" MIA "], on_exhausted: stop, ack_timeout: 10m");
    reload.global_config = world_config(w);
    world_step(w, &reload);
    assert_contains(mirror_find(global_of_world(w), STR("g1"), incident_id(newest(w)))->body.p,
                    "\"ack_timeout_ms\":600000");
    id = incident_request(w, newest(w), "", "");
    assert_answer(w, id, 200, "\"ack_ends_at\":\"2023-11-14T22:23:2");
    assert_answer(w, id, 200, "\"after_ack\":[\"mia\"]");
    assert_null(strstr(world_answer(w, id)->body, "\"terminal\""));
    assert_null(strstr(world_answer(w, id)->body, "\"due_at\""));
    teardown(p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_timeout_restarts_a_stopped_policy),
        cmocka_unit_test(unacknowledging_at_any_node_restarts_and_skips_the_user),
        cmocka_unit_test(the_only_step_is_not_skipped),
        cmocka_unit_test(escalating_an_acked_incident_restarts_a_stopped_policy),
        cmocka_unit_test(a_round_that_was_acknowledged_and_escalated_does_not_stop),
        cmocka_unit_test(a_pending_restart_survives_a_restart_of_the_node),
        cmocka_unit_test(a_timeout_pages_the_person_who_is_on_call_now),
        cmocka_unit_test(escalating_does_not_resume_the_rules_that_an_ack_canceled),
        cmocka_unit_test(escalating_keeps_the_rules_of_a_user_whose_ack_ended_earlier),
        cmocka_unit_test(a_shift_change_moves_the_pages_to_the_incoming_person),
        cmocka_unit_test(a_second_shift_change_cancels_the_rules_of_the_first_person),
        cmocka_unit_test(a_shift_change_does_not_page_for_a_future_step),
        cmocka_unit_test(an_override_counts_as_a_shift_change),
        cmocka_unit_test(a_shift_change_applies_to_a_requested_schedule),
        cmocka_unit_test(each_request_waits_for_its_own_responder),
        cmocka_unit_test(simultaneous_requests_at_two_nodes_stay_separate),
        cmocka_unit_test(a_colleague_answers_for_a_requested_team_or_schedule),
        cmocka_unit_test(a_responder_is_paged_if_the_ack_came_before_the_first_step),
        cmocka_unit_test(a_person_who_comes_back_on_call_gets_their_canceled_call),
        cmocka_unit_test(a_reassignment_leaves_requests_waiting),
        cmocka_unit_test(a_reloaded_timeout_reaches_the_edges_and_the_view),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
