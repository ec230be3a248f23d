/* Tests manual reassignment of an incident to another team or to a user. */
#define WRITES_FACTS
#include "global/core/incidents/paging/reconcile.h"
#include "tests/unit/global/cluster_pair.h"

#define SOON_MS 20
#define CONFIG \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n" \
    "receivers:\n" \
    "- {name: sre, webhook_configs: [{url: 'http://sre/'}]}\n" \
    "- {name: pager, webhook_configs: [{url: 'http://pager/', send_acknowledged: true}]}\n" \
    "- {name: disks, webhook_configs: [{url: 'http://disks/'}]}\n" \
    "- {name: push, webhook_configs: [{url: 'http://push/'}]}\n" \
    "users: [{name: bob, notify: [{receiver: push}]}, {name: dora, notify: [{receiver: " \
    "disks}]}]\n" \
    "escalation_policies:\n" \
    "- {name: both, steps: [{notify: [{user: bob}, {user: dora}], delay: 5m}]}\n" \
    "- {name: default, steps: [{notify: [{role: first}], delay: 5m}, {notify: [{receiver: sre}], " \
    "delay: 1h}]}\n" \
    "teams:\n" \
    "- {name: root, escalation_policy: default, roles: {first: sre}, members: [carl]}\n" \
    "- {name: plat, parent: root, owns: ['team=\"plat\"'], roles: {first: pager}, members: " \
    "[alice]}\n" \
    "- {name: backups, parent: root, owns: ['team=\"backups\"'], escalation_policy: both}\n" \
    "- {name: storage, parent: root, owns: ['team=\"storage\"'], roles: {first: disks}, " \
    "members: [ann]}\n"

static struct cluster_pair *paged_pair(void)
{
    struct cluster_pair *p = pair_new(CONFIG, NULL);

    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    pair_run(p, SOON_MS);
    deliver_all(&p->v[0]);
    pair_run(p, SOON_MS);
    assert_int_equal(pages_to(&p->v[0], "http://pager/"), 1);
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

static uint64_t reassign_as(struct world *w, const char *user, const char *body)
{
    struct engine_input in = {.kind = ENGINE_REQUEST};
    char path[128];

    (void)snprintf(path, sizeof(path), "/api/v1/incidents/%s/reassign", newest(w)->id);
    in.request = (struct engine_request){.id = w->next_request++,
                                         .listener = LISTENER_WEB,
                                         .who = {.kind = PRINCIPAL_USER, .user = str_from(user)},
                                         .method = STR("POST"),
                                         .path = str_from(path),
                                         .body = str_from(body)};
    world_step(w, &in);
    return in.request.id;
}

/* The new team is paged even if the incident was acknowledged, and even if the request goes to the
 * node that does not page. */
static void the_first_step_of_the_new_team_is_due(void **state)
{
    (void)state;
    for (int acked = 0; acked < 2; acked++) {
        struct cluster_pair *p = paged_pair();
        struct world *g1 = &p->v[0];
        uint64_t id;

        if (acked)
            (void)incident_request(g1, newest(g1), "ack", "");
        pair_run(p, SOON_MS);
        id = reassign_as(&p->v[1], "alice", "{\"team\":\"storage\",\"comment\":\"full disk\"}");
        pair_run(p, SOON_MS);
        assert_answer(&p->v[1], id, 200, "true");
        assert_int_equal(pages_to(g1, "http://disks/"), 1);
        assert_int_equal(p->v[1].sent.n, 0);
        for (int i = 0; i < 2; i++) {
            assert_string_equal(newest(&p->v[i])->facts.shared.team_name, "storage");
            assert_string_equal(incident_state(newest(&p->v[i])), "triggered");
            assert_answer(&p->v[i], incident_request(&p->v[i], newest(&p->v[i]), "", ""), 200,
                          "\"text\":\"team storage: full disk\"");
        }
        run_with_duty(p, MS_PER_MIN);
        assert_int_equal(pages_to(g1, "http://disks/"), 1);
        /* The previous team was notified of the acknowledgement and of the reassignment. */
        assert_int_equal(pages_to(g1, "http://pager/"), 2 + acked);
        assert_contains(last_to(g1, "http://disks/"), "\"reason\":\"owner\"");
        assert_contains(last_to(g1, "http://disks/"), "\"comment\":\"full disk\"");
        assert_contains(last_to(g1, "http://pager/"), "\"event\":\"reassigned\"");
        pair_free(p);
    }
}

static void a_reassignment_survives_a_restart_and_a_reload(void **state)
{
    struct engine_input in = {.kind = ENGINE_CONFIG};
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    assert_answer(&w, incident_request(&w, newest(&w), "reassign", "{\"team\":\"quiet\"}"), 200,
                  "true");
    deliver_all(&w);
    world_restart(&w);
    grant(&w, fra_e1, UUID_A);
    w.config_text = RECEIVERS TEAMS POLICIES "rules: [{name: other, matchers: ['a=\"b\"']}]\n";
    in.global_config = world_config(&w);
    world_step(&w, &in);
    tick(&w);
    assert_string_equal(newest(&w)->facts.shared.team_name, "quiet");
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200,
                  "the incident was reassigned manually");
    assert_int_equal(pages_to(&w, "http://one/"), 1);
    /* Reassigning the incident back pages the original team again. */
    assert_answer(&w, incident_request(&w, newest(&w), "reassign", "{\"team\":\"plat\"}"), 200,
                  "true");
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    world_clear(&w);
}

/* The user gets the full delay of the first step to respond (M4). */
static void an_assigned_user_is_paged_before_the_first_step(void **state)
{
    struct cluster_pair *p = paged_pair();
    struct world *g1 = &p->v[0];

    (void)state;
    run_with_duty(p, 4 * MS_PER_MIN);
    (void)reassign_as(&p->v[1], "bob", "{\"user\":\"bob\"}");
    pair_run(p, SOON_MS);
    assert_int_equal(pages_to(g1, "http://push/"), 1);
    for (int i = 0; i < 2; i++)
        assert_answer(&p->v[i], incident_request(&p->v[i], newest(&p->v[i]), "", ""), 200,
                      "\"given_to\":\"bob\"");
    run_with_duty(p, 4 * MS_PER_MIN + 50 * MS_PER_S);
    /* The previous recipients were notified of the reassignment. */
    assert_int_equal(pages_to(g1, "http://pager/"), 2);
    assert_contains(last_to(g1, "http://pager/"), "\"event\":\"reassigned\"");
    assert_int_equal(pages_to(g1, "http://sre/"), 0);
    run_with_duty(p, 20 * MS_PER_S);
    assert_int_equal(pages_to(g1, "http://pager/"), 3);
    assert_contains(last_to(g1, "http://pager/"), "\"reason\":\"step\"");
    assert_int_equal(pages_to(g1, "http://sre/"), 0);
    assert_int_equal(pages_to(g1, "http://push/"), 1);
    pair_free(p);
}

#define OWN_RULES \
    "receivers:\n" \
    "- {name: push, webhook_configs: [{url: 'http://push/'}]}\n" \
    "- {name: sms, webhook_configs: [{url: 'http://sms/'}]}\n" \
    "- {name: call, webhook_configs: [{url: 'http://call/'}]}\n" \
    "users:\n" \
    "- {name: ann, notify: [{receiver: push}, {receiver: sms, after: 1m}]}\n" \
    "- {name: bob, notify: [{receiver: push}, {receiver: call, after: 2m}]}\n" \
    "escalation_policies:\n" \
    "- {name: default, steps: [{notify: [{user: ann}], delay: 10m}], repeat: 1}\n" \
    "teams: [{name: root, escalation_policy: default}]\n"

static void run(struct world *w, int64_t ms)
{
    for (; ms > 0; ms -= 10000) {
        advance_with_duty(w, fra_e1, UUID_A, 10000);
        deliver_all(w);
    }
}

/* The previous recipient was notified of the reassignment, so their remaining notification rules
 * are canceled. They are paged again when the policy repeats. */
static void reassignment_cancels_the_previous_recipients_rules(void **state)
{
    (void)state;
    for (int acked = 0; acked < 2; acked++) {
        struct world w;

        world_init_config(&w, "g1", OWN_RULES);
        grant(&w, fra_e1, UUID_A);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        deliver_all(&w);
        assert_int_equal(pages_to(&w, "http://push/"), 1);
        if (acked)
            assert_answer(&w, incident_request(&w, newest(&w), "ack", ""), 200, "true");
        assert_answer(&w, incident_request(&w, newest(&w), "reassign", "{\"user\":\"bob\"}"), 200,
                      "true");
        run(&w, 3 * MS_PER_MIN);
        assert_int_equal(pages_to(&w, "http://call/"), 1);
        assert_contains(last_to(&w, "http://call/"), "\"reason\":\"given:1\"");
        assert_int_equal(pages_to(&w, "http://sms/"), 0);
        run(&w, 10 * MS_PER_MIN);
        assert_int_equal(pages_to(&w, "http://sms/"), 1);
        world_clear(&w);
    }
}

/* The assignee has already been paged, so a new run would only postpone the next step. */
static void an_assignment_without_begins_run_continues_the_run(void **state UNUSED)
{
    struct cluster_pair *p = paged_pair();
    struct world *g2 = &p->v[1];

    (void)reassign_as(g2, "bob", "{\"user\":\"bob\"}");
    assert_int_equal(decision_of(global_of_world(g2), newest(g2)).next.cause, CAUSE_ASSIGNED);
    newest(g2)->facts.actions.v[0].begins_run = false;
    assert_int_equal(decision_of(global_of_world(g2), newest(g2)).next.cause, CAUSE_POLICY);
    pair_free(p);
}

/* The policy does not wait for a response from a user whose page was rejected. */
static void an_unreachable_assignee_does_not_delay_the_policy(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", OWN_RULES);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    assert_answer(&w, incident_request(&w, newest(&w), "reassign", "{\"user\":\"bob\"}"), 200,
                  "true");
    for (int n = 0; n < 5; n++) {
        for (size_t i = 0; i < w.sent.n; i++) {
            if (!w.sent.v[i].done && strstr(w.sent.v[i].body, "\"reason\":\"given:1\"") != NULL)
                deliver(&w, i, SEND_ANSWERED, 404);
        }
        advance_with_duty(&w, fra_e1, UUID_A, 10000);
    }
    assert_int_equal(pages_to(&w, "http://call/"), 1);
    assert_contains(last_to(&w, "http://push/"), "\"reason\":\"step\"");
    assert_contains(last_to(&w, "http://push/"), "\"round\":2");
    world_clear(&w);
}

/* While g2 is partitioned, Bob acknowledges the incident and is then paged for a new alert. */
static void a_returning_node_learns_that_the_acker_was_paged(void **state)
{
    struct cluster_pair *p = paged_pair();
    const struct position *here, *there;

    (void)state;
    p->partitioned = true;
    (void)reassign_as(&p->v[0], "carl", "{\"team\":\"backups\"}");
    run_with_duty(p, 10 * MS_PER_S);
    (void)incident_action_as(&p->v[0], "bob", "ack");
    run_with_duty(p, 10 * MS_PER_S);
    PAIR_SEND_ALERT(p, .seq = 2, .fp = 2, .episode = 2);
    run_with_duty(p, 40 * MS_PER_S);
    assert_int_equal(pages_to(&p->v[0], "http://push/"), 2);
    p->partitioned = false;
    run_with_duty(p, 20 * MS_PER_S);
    here = &newest(&p->v[0])->facts.shared.at;
    there = &newest(&p->v[1])->facts.shared.at;
    assert_true(here->to_acker && there->to_acker);
    assert_int_equal(there->step, here->step);
    pair_free(p);
}

static void concurrent_reassignments_converge(void **state)
{
    struct cluster_pair *p = paged_pair();

    (void)state;
    p->partitioned = true;
    (void)reassign_as(&p->v[0], "carl", "{\"team\":\"root\"}");
    (void)reassign_as(&p->v[1], "carl", "{\"team\":\"storage\"}");
    pair_run(p, MS_PER_S);
    p->partitioned = false;
    run_with_duty(p, MS_PER_MIN);
    for (int i = 0; i < 2; i++) {
        /* The reassignment on g2 wins. */
        assert_string_equal(newest(&p->v[i])->facts.shared.team_name, "storage");
        assert_answer(&p->v[i], incident_request(&p->v[i], newest(&p->v[i]), "", ""), 200,
                      "team root");
        assert_answer(&p->v[i], incident_request(&p->v[i], newest(&p->v[i]), "", ""), 200,
                      "team storage");
    }
    assert_int_equal(pages_to(&p->v[0], "http://disks/"), 1);
    pair_free(p);
}

static void reassignment_requires_team_membership_and_a_valid_target(void **state)
{
    static const struct {
        const char *who, *body;
        int status;
        const char *message;
    } cases[] = {
        {"dora", "{\"team\":\"storage\"}", 403, "dora is not a member of team plat"},
        {"ann", "{\"team\":\"root\"}", 403, "ann is not a member of team plat"},
        {"ann", "{\"user\":\"bob\"}", 403, "ann is not a member of team plat"},
        {"alice", "{\"schedule\":\"all\"}", 400, "schedule \\\"all\\\" is not defined"},
        {"alice", "{\"team\":\"none\"}", 400, "team \\\"none\\\" is not defined"},
        {"ann", "{\"team\":\"storage\"}", 200, "true"},
    };
    struct cluster_pair *p = paged_pair();

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        uint64_t id = reassign_as(&p->v[0], cases[n].who, cases[n].body);

        pair_run(p, SOON_MS);
        assert_answer(&p->v[0], id, cases[n].status, cases[n].message);
    }
    pair_free(p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_step_of_the_new_team_is_due),
        cmocka_unit_test(a_reassignment_survives_a_restart_and_a_reload),
        cmocka_unit_test(an_assigned_user_is_paged_before_the_first_step),
        cmocka_unit_test(reassignment_cancels_the_previous_recipients_rules),
        cmocka_unit_test(an_assignment_without_begins_run_continues_the_run),
        cmocka_unit_test(an_unreachable_assignee_does_not_delay_the_policy),
        cmocka_unit_test(a_returning_node_learns_that_the_acker_was_paged),
        cmocka_unit_test(concurrent_reassignments_converge),
        cmocka_unit_test(reassignment_requires_team_membership_and_a_valid_target),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
