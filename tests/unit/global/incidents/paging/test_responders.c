/* Tests responders, who are paged for an incident at the request of a user. */
#include "tests/unit/global/cluster_pair.h"

#include "global/core/incidents/paging/targets.h"

#define SOON_MS 20
#define CONFIG \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n" \
    "receivers:\n" \
    "- {name: push, webhook_configs: [{url: 'http://push/', send_acknowledged: true}]}\n" \
    "- {name: call, webhook_configs: [{url: 'http://call/'}]}\n" \
    "- {name: lead, webhook_configs: [{url: 'http://lead/', send_resolved: false}]}\n" \
    "- {name: sre, webhook_configs: [{url: 'http://sre/', send_resolved: false}]}\n" \
    "users:\n" \
    "- {name: ann, notify: [{receiver: push}, {receiver: call, after: 5m}]}\n" \
    "schedules:\n" \
    "- {name: all, time_zone: UTC, layers: [{users: [ann]}]}\n" \
    "- {name: late, time_zone: UTC, layers: [{users: [ann], start: 2030-01-01 00:00}]}\n" \
    "escalation_policies:\n" \
    "- {name: p, steps: [{notify: [{receiver: lead}], delay: 3m}, {notify: [{receiver: lead}], " \
    "delay: 1h}]}\n" \
    "- {name: q, steps: [{notify: [{schedule: all}], delay: 1h}]}\n" \
    "teams:\n" \
    "- {name: root, escalation_policy: p}\n" \
    "- {name: storage, parent: root, owns: ['team=\"storage\"'], escalation_policy: q}\n"

static struct cluster_pair *paged_pair(void)
{
    struct cluster_pair *p = pair_new(CONFIG, NULL);

    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    pair_run(p, SOON_MS);
    deliver_all(&p->v[0]);
    pair_run(p, SOON_MS);
    return p;
}

static void run_with_duty(struct cluster_pair *p, int64_t ms)
{
    for (; ms > 0; ms -= 10000) {
        pair_grant_duty(p);
        pair_run(p, min_i64(ms, 10000));
        deliver_all(&p->v[0]);
    }
    pair_run(p, SOON_MS);
}

/* A responder is paged by their own notification rules even if the incident is already
 * acknowledged. The pages stop only when a different user acknowledges it. */
static void a_user_is_paged_for_an_acknowledged_incident(void **state)
{
    (void)state;
    for (int answered = 0; answered < 2; answered++) {
        struct cluster_pair *p = paged_pair();
        struct world *g1 = &p->v[0];
        uint64_t id;

        (void)incident_action_as(g1, "bob", "ack");
        pair_run(p, SOON_MS);
        id = incident_request(&p->v[1], newest(&p->v[1]), "responders",
                              "{\"user\":\"ann\",\"comment\":\"the array\"}");
        pair_run(p, SOON_MS);
        assert_answer(&p->v[1], id, 200, "true");
        assert_int_equal(pages_to(g1, "http://push/"), 1);
        assert_contains(last_page(g1)->body, "\"reason\":\"responder:2\"");
        assert_contains(last_page(g1)->body, "\"by\":\"alice\",\"comment\":\"the array\"");
        for (int i = 0; i < 2; i++)
            assert_answer(
                &p->v[i], incident_request(&p->v[i], newest(&p->v[i]), "", ""), 200,
                "\"what\":\"responder\",\"who\":\"alice\",\"text\":\"user ann: the array\"");
        deliver_all(g1);
        (void)incident_action_as(g1, answered ? "ann" : "bob", "ack");
        run_with_duty(p, 4 * MS_PER_MIN);
        assert_int_equal(pages_to(g1, "http://call/"), 0);
        run_with_duty(p, 2 * MS_PER_MIN);
        assert_int_equal(pages_to(g1, "http://call/"), answered ? 0 : 1);
        assert_int_equal(pages_to(g1, "http://lead/"), 1);
        assert_int_equal(pages_to(g1, "http://push/"), 1);
        assert_int_equal(p->v[1].sent.n, 0);
        pair_free(p);
    }
}

/* A responder can acknowledge even if they had already acknowledged the incident. Otherwise they
 * could not stop the pages. */
static void a_responder_who_already_acked_can_answer_the_request(void **state)
{
    static const char *const called[] = {"{\"user\":\"ann\"}", "{\"schedule\":\"all\"}"};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(called); n++) {
        struct cluster_pair *p = paged_pair();
        struct world *g1 = &p->v[0];

        (void)incident_action_as(g1, "ann", "ack");
        (void)incident_action_as(g1, "bob", "ack");
        pair_run(p, SOON_MS);
        (void)incident_request(g1, newest(g1), "responders", called[n]);
        pair_run(p, SOON_MS);
        assert_int_equal(pages_to(g1, "http://push/"), 1);
        deliver_all(g1);
        /* Bob had already acknowledged, so this does not answer the request. */
        (void)incident_action_as(&p->v[1], "bob", "ack");
        pair_run(p, SOON_MS);
        assert_true(requests_wait(&newest(g1)->facts));
        (void)incident_action_as(&p->v[1], "ann", "ack");
        run_with_duty(p, 6 * MS_PER_MIN);
        assert_int_equal(pages_to(g1, "http://call/"), 0);
        assert_false(requests_wait(&newest(g1)->facts));
        pair_free(p);
    }
}

/* Escalating or reassigning ends all acks. A user who has acknowledged or escalated is awake, so
 * their remaining notification rules are canceled anyway. */
static void a_user_who_has_reacted_gets_no_further_pages(void **state)
{
    static const struct {
        /* The action that follows the optional ack by Ann. If `who` is "", the default user sends
         * `body`. */
        const char *who, *verb, *body;
        bool called, acks;
    } cases[] = {
        {"ann", "escalate", "", false, true},
        {"ann", "escalate", "", false, false},
        {"bob", "escalate", "", false, true},
        {"bob", "escalate", "", true, true},
        {"", "reassign", "{\"team\":\"root\"}", true, true},
    };

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world w;

        world_init_config(&w, "g1", CONFIG);
        grant(&w, fra_e1, UUID_A);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .team = cases[n].called ? "plat" : "storage");
        deliver_all(&w);
        if (cases[n].called)
            (void)incident_request(&w, newest(&w), "responders", "{\"user\":\"ann\"}");
        deliver_all(&w);
        assert_int_equal(pages_to(&w, "http://push/"), 1);
        advance(&w, MS_PER_MIN);
        if (cases[n].acks)
            (void)incident_action_as(&w, "ann", "ack");
        advance(&w, MS_PER_S);
        if (cases[n].who[0] != '\0')
            (void)incident_action_as(&w, cases[n].who, cases[n].verb);
        else
            (void)incident_request(&w, newest(&w), cases[n].verb, cases[n].body);
        advance_with_duty(&w, fra_e1, UUID_A, 8 * MS_PER_MIN);
        assert_int_equal(pages_to(&w, "http://call/"), 0);
        assert_true(pages_to(&w, "http://lead/") > 0); /* The other recipients are still paged. */
        world_clear(&w);
    }
}

/* Later steps are paged as usual and do not cancel the responder's pending pages. */
static void adding_a_responder_does_not_affect_the_policy(void **state)
{
    (void)state;
    for (int restarts = 0; restarts < 2; restarts++) {
        struct world w;

        world_init_config(&w, "g1", CONFIG);
        grant(&w, fra_e1, UUID_A);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        deliver_all(&w);
        (void)incident_request(&w, newest(&w), "responders", "{\"schedule\":\"all\"}");
        assert_int_equal(pages_to(&w, "http://push/"), 1);
        deliver_all(&w);
        if (restarts)
            world_restart(&w);
        advance_with_duty(&w, fra_e1, UUID_A, 4 * MS_PER_MIN);
        assert_int_equal(pages_to(&w, "http://lead/"), 2);
        deliver_all(&w);
        advance_with_duty(&w, fra_e1, UUID_A, 2 * MS_PER_MIN);
        assert_int_equal(pages_to(&w, "http://call/"), 1);
        assert_int_equal(w.sent.n, 4);
        world_clear(&w);
    }
}

/* The request is also replicated as a pending page, so that a node that does not support responder
 * requests still sends it. */
static void a_request_is_replicated_as_a_pending_page(void **state)
{
    struct cluster_pair *p = paged_pair();
    struct incident *i = newest(&p->v[1]);

    (void)state;
    p->partitioned = true;
    (void)incident_request(&p->v[1], i, "responders", "{\"team\":\"storage\"}");
    pair_run(p, 4 * MS_PER_S);
    assert_null(step_page_find(&i->facts.step_pages, STR("ann/push"),
                               &(struct reason){.text = "responder:2"}));
    pair_run(p, 2 * MS_PER_S);
    assert_non_null(step_page_find(&i->facts.step_pages, STR("ann/push"),
                                   &(struct reason){.text = "responder:2"}));
    assert_int_equal(p->v[1].sent.n, 0);
    p->partitioned = false;
    run_with_duty(p, MS_PER_MIN);
    assert_int_equal(pages_to(&p->v[0], "http://push/"), 1);
    assert_int_equal(p->v[1].sent.n, 0);
    pair_free(p);
}

/* The pending page and the responder request are replicated separately, so the page can arrive
 * first. */
static void a_pending_page_may_arrive_before_its_request(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    (void)facts_add(&newest(&w)->facts,
                    &(struct new_fact){FACT_PAGE, .page = {STR("ann/push"),
                                                           reason_with_number(REASON_REQUEST, 1),
                                                           .is_announcement = true}},
                    w.now);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .severity = "warning");
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_MIN);
    assert_int_equal(pages_to(&w, "http://push/"), 1);
    world_clear(&w);
}

/* During the partition, the paging node moves on to the next step, so it ignores pending pages that
 * belong to the earlier step. */
static void a_request_survives_a_network_partition(void **state)
{
    struct cluster_pair *p = paged_pair();
    const struct incident *i = newest(&p->v[0]);

    (void)state;
    p->partitioned = true;
    (void)incident_request(&p->v[1], newest(&p->v[1]), "responders", "{\"user\":\"ann\"}");
    run_with_duty(p, 4 * MS_PER_MIN);
    assert_int_equal(i->facts.shared.at.step, 1);
    assert_int_equal(pages_to(&p->v[0], "http://push/"), 0);
    p->partitioned = false;
    run_with_duty(p, MS_PER_MIN);
    assert_int_equal(pages_to(&p->v[0], "http://push/"), 1);
    assert_int_equal(pages_to(&p->v[1], "http://push/"), 0);
    pair_free(p);
}

static void a_responders_rules_survive_a_partition_between_the_nodes(void **state)
{
    struct cluster_pair *p = paged_pair();
    struct world *g2 = &p->v[1];

    (void)state;
    p->partitioned = true; /* Both nodes page for the unreachable site. */
    pair_run(p, 2 * MS_PER_MIN);
    (void)incident_request(g2, incident_first(global_of_world(g2)), "responders",
                           "{\"user\":\"ann\"}");
    pair_run(p, MS_PER_S);
    deliver_all(g2);
    assert_int_equal(pages_to(g2, "http://push/"), 1);
    (void)incident_request(&p->v[0], incident_first(global_of_world(&p->v[0])), "escalate", "");
    pair_run(p, MS_PER_S);
    p->partitioned = false;
    run_with_duty(p, 6 * MS_PER_MIN);
    assert_int_equal(pages_to(&p->v[0], "http://call/"), 1);
    pair_free(p);
}

static void invalid_responder_requests_are_rejected(void **state)
{
    static const struct {
        const char *body;
        int status;
        const char *message;
    } cases[] = {
        {"", 400, "must specify exactly one of"},
        {"{\"user\":\"ann\",\"team\":\"root\"}", 400, "must specify exactly one of"},
        {"{\"user\":5}", 400, "must specify exactly one of"},
        {"{\"user\":\"nobody\"}", 400, "user \\\"nobody\\\" is not defined in global.yml"},
        {"{\"schedule\":\"late\"}", 409, "no one is on call for schedule late"},
    };
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++)
        assert_answer(&w, incident_request(&w, newest(&w), "responders", cases[n].body),
                      cases[n].status, cases[n].message);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    assert_answer(&w, incident_request(&w, newest(&w), "responders", "{\"user\":\"ann\"}"), 409,
                  "is already resolved");
    assert_int_equal(w.sent.n, 1);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_user_is_paged_for_an_acknowledged_incident),
        cmocka_unit_test(a_responder_who_already_acked_can_answer_the_request),
        cmocka_unit_test(a_user_who_has_reacted_gets_no_further_pages),
        cmocka_unit_test(adding_a_responder_does_not_affect_the_policy),
        cmocka_unit_test(a_request_is_replicated_as_a_pending_page),
        cmocka_unit_test(a_pending_page_may_arrive_before_its_request),
        cmocka_unit_test(a_request_survives_a_network_partition),
        cmocka_unit_test(a_responders_rules_survive_a_partition_between_the_nodes),
        cmocka_unit_test(invalid_responder_requests_are_rejected),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
