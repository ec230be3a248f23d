/* Tests escalation while no global node can reach the incident's site or edge group. */
#include "tests/unit/global/cluster_pair.h"

#define SOON_MS 20
#define SILENT "\"possible_duplicate\":\"site_silent\""
#define CONFIG \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n" \
    "receivers:\n" \
    "- {name: sms, webhook_configs: [{url: 'http://sms/', send_resolved: false}]}\n" \
    "- {name: call, webhook_configs: [{url: 'http://call/', send_resolved: false}]}\n" \
    "- {name: lead, webhook_configs: [{url: 'http://lead/', send_resolved: false}]}\n" \
    "- {name: sre, webhook_configs: [{url: 'http://sre/', send_resolved: false}]}\n" \
    "- {name: cto, webhook_configs: [{url: 'http://cto/', send_resolved: false}]}\n" \
    "- {name: app, webhook_configs: [{url: 'http://app/', send_resolved: false}]}\n" \
    "- {name: dc, webhook_configs: [{url: 'http://dc/', send_resolved: false}]}\n" \
    "- {name: ops, webhook_configs: [{url: 'http://ops/', send_resolved: false}]}\n" \
    "users:\n" \
    "- {name: mia, notify: [{receiver: sms}, {receiver: call, after: 1m}]}\n" \
    "- {name: noah, notify: [{receiver: app}]}\n" \
    "escalation_policies:\n" \
    "- name: sre\n" \
    "  steps: [{notify: [{receiver: sre}], delay: 5m}, {notify: [{receiver: cto}], delay: 5m}]\n" \
    "- {name: dc, steps: [{notify: [{receiver: dc}], delay: 12h}]}\n" \
    "- {name: ops, steps: [{notify: [{receiver: ops}], delay: 12h}]}\n" \
    "- name: p\n" \
    "  ack_timeout: 10m\n" \
    "  steps: [{notify: [{user: mia}], delay: 70s}, {notify: [{receiver: lead}], delay: 5m}]\n" \
    "teams:\n" \
    "- {name: root, escalation_policy: sre}\n" \
    "- {name: plat, parent: root, owns: ['team=\"plat\"'], escalation_policy: p}\n" \
    "- {name: dc, parent: root, owns: ['alertname=\"TocsinSiteSilent\"', 'team=\"\"'], " \
    "escalation_policy: " \
    "dc}\n" \
    "- {name: ops, parent: root, owns: ['alertname=\"TocsinEdgeMissing\"', 'team=\"\"'], " \
    "escalation_policy: ops}\n" \
    "rules: [{name: held, matchers: ['alertname=\"Held\"'], on_site_silent: hold}]\n"

/* Advances the time without any heartbeat from the site. */
static void run(struct cluster_pair *p, int64_t ms)
{
    for (; ms > 0; ms -= MS_PER_S) {
        pair_run(p, min_i64(ms, MS_PER_S));
        deliver_all(&p->v[0]);
        deliver_all(&p->v[1]);
    }
}

static void send_heartbeats(struct cluster_pair *p, int holder)
{
    grant(&p->v[holder], fra_e1, UUID_A);
    heartbeat_with_holder(&p->v[1 - holder], fra_e1, UUID_A, holder == 0 ? "g1" : "g2", "");
    heartbeat_with_holder(&p->v[holder], fra_e1, UUID_A, holder == 0 ? "g1" : "g2", "");
}

static struct cluster_pair *setup(const char *alertname, int holder)
{
    struct cluster_pair *p = pair_new(CONFIG, NULL);

    for (int n = 0; n < 4; n++) {
        send_heartbeats(p, holder);
        run(p, 10 * MS_PER_S);
    }
    send_heartbeats(p, holder);
    PAIR_SEND_ALERT(p, .seq = 1, .name = alertname);
    run(p, SOON_MS);
    assert_int_equal(pages_to(&p->v[holder], "http://sms/"), 1);
    return p;
}

static struct incident *incident_at(struct world *w)
{
    return incident_first(global_of_world(w));
}

static size_t total_pages_to(const struct cluster_pair *p, const char *url)
{
    return pages_to(&p->v[0], url) + pages_to(&p->v[1], url);
}

static void the_last_holder_escalates_through_one_round_of_root(void **state)
{
    (void)state;
    for (int holder = 0; holder < 2; holder++) {
        struct cluster_pair *p = setup("A", holder);
        struct world *w = &p->v[holder];

        run(p, 85 * MS_PER_S);
        assert_contains(last_to(w, "http://call/"), SILENT);
        assert_int_equal(total_pages_to(p, "http://lead/"), 0); /* The site is not silent yet. */
        run(p, 10 * MS_PER_S);
        assert_contains(last_to(w, "http://lead/"), SILENT);
        run(p, MS_PER_H);
        assert_int_equal(total_pages_to(p, "http://call/"), 1);
        assert_int_equal(total_pages_to(p, "http://lead/"), 1);
        assert_int_equal(total_pages_to(p, "http://sre/"), 1);
        assert_int_equal(total_pages_to(p, "http://cto/"), 1);
        assert_int_equal(pages_to(w, "http://cto/"), 1);
        for (int n = 0; n < 2; n++)
            assert_answer(&p->v[n], incident_request(&p->v[n], incident_at(&p->v[n]), "", ""), 200,
                          "\"terminal\":\"escalation is paused because the site is unreachable and "
                          "the root team's policy has already run once");

        send_heartbeats(p, holder);
        run(p, MS_PER_S);
        assert_int_equal(total_pages_to(p, "http://sre/"), 2);
        assert_contains(last_to(w, "http://sre/"), "\"possible_duplicate\":\"takeover\"");
        pair_free(p);
    }
}

static void the_forecast_ends_after_one_round_of_root(void **state)
{
    struct cluster_pair *p = setup("A", 0);
    struct world *w = &p->v[0];

    (void)state;
    send_heartbeats(p, 0); /* The last contact is later than the current step. */
    run(p, 45 * MS_PER_S);
    assert_answer(w, incident_request(w, incident_at(w), "", ""), 200,
                  "\"end\":{\"kind\":\"paused\"");
    pair_free(p);
}

static void user_requests_are_paged_before_the_site_is_silent(void **state)
{
    struct cluster_pair *p = setup("Held", 0);
    struct world *other = &p->v[1];
    uint64_t id;

    (void)state;
    run(p, 45 * MS_PER_S);
    id = incident_request(other, incident_at(other), "responders", "{\"user\":\"noah\"}");
    run(p, MS_PER_S);
    assert_answer(other, id, 200, "true");
    assert_contains(last_to(&p->v[0], "http://app/"), SILENT);
    (void)incident_request(other, incident_at(other), "escalate", "");
    run(p, MS_PER_S);
    assert_contains(last_to(&p->v[0], "http://lead/"), SILENT);
    pair_free(p);
}

static void a_rule_can_hold_the_steps(void **state)
{
    struct cluster_pair *p = setup("Held", 0);
    struct world *w = &p->v[0];
    uint64_t id;

    (void)state;
    run(p, 20 * MS_PER_MIN);
    assert_int_equal(total_pages_to(p, "http://call/"), 1);
    assert_int_equal(total_pages_to(p, "http://lead/"), 0);
    id = incident_request(w, incident_at(w), "", "");
    assert_answer(w, id, 200, "on_site_silent is set to hold");
    assert_null(strstr(world_answer(w, id)->body, "next_step_at"));
    send_heartbeats(p, 0);
    run(p, MS_PER_S);
    assert_int_equal(total_pages_to(p, "http://lead/"), 1);
    pair_free(p);
}

static void escalate_pages_a_held_incident_whose_ack_has_timed_out(void **state)
{
    struct cluster_pair *p = setup("Held", 0);
    struct world *w = &p->v[0];

    (void)state;
    (void)incident_request(w, incident_at(w), "ack", "");
    run(p, 11 * MS_PER_MIN);
    assert_int_equal(total_pages_to(p, "http://sms/"), 1);
    (void)incident_request(w, incident_at(w), "escalate", "");
    run(p, MS_PER_S);
    assert_int_equal(total_pages_to(p, "http://sms/"), 2);
    pair_free(p);
}

static void an_ack_stops_the_pages_until_it_times_out(void **state)
{
    struct cluster_pair *p = setup("A", 0);

    (void)state;
    run(p, 2 * MS_PER_MIN);
    (void)incident_request(&p->v[1], incident_at(&p->v[1]), "ack", "");
    run(p, 9 * MS_PER_MIN);
    assert_int_equal(total_pages_to(p, "http://sre/"), 0);
    assert_int_equal(total_pages_to(p, "http://sms/"), 1);
    run(p, 65 * MS_PER_S);
    assert_int_equal(total_pages_to(p, "http://sms/"), 2);
    assert_contains(last_to(&p->v[0], "http://sms/"), SILENT);
    pair_free(p);
}

static void a_replaced_duty_holder_stops_paging(void **state)
{
    struct cluster_pair *p = setup("A", 0);

    (void)state;
    run(p, 30 * MS_PER_S);
    for (int n = 0; n < 60; n++) { /* The site can reach only g2. */
        grant(&p->v[1], fra_e1, UUID_A);
        run(p, 10 * MS_PER_S);
    }
    assert_int_equal(pages_to(&p->v[1], "http://lead/"), 1);
    assert_int_equal(pages_to(&p->v[0], "http://lead/"), 0);
    assert_int_equal(pages_to(&p->v[0], "http://sre/"), 0);
    assert_int_equal(total_pages_to(p, "http://call/"), 1);
    pair_free(p);
}

static void a_restart_neither_ends_nor_repeats_the_round(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    for (int n = 1; n < 120; n++) {
        deliver_all(&w);
        advance(&w, 20 * MS_PER_S);
        deliver_all(&w);
        if (n % 10 == 0)
            world_restart(&w);
    }
    assert_int_equal(pages_to(&w, "http://lead/"), 1);
    assert_int_equal(pages_to(&w, "http://sre/"), 1);
    assert_int_equal(pages_to(&w, "http://cto/"), 1);
    world_clear(&w);
}

static void a_node_that_missed_the_resolve_does_not_page(void **state)
{
    struct cluster_pair *p = setup("A", 0);

    (void)state;
    SEND_ALERT(&p->v[1], fra_e1, UUID_A, .seq = 2, .state = "resolved");
    run(p, 20 * MS_PER_MIN);
    assert_int_equal(total_pages_to(p, "http://lead/"), 0);
    assert_true(incident_at(&p->v[0])->facts.resolved);
    pair_free(p);
}

static void only_a_global_silence_expires_while_the_site_is_unreachable(void **state)
{
    (void)state;
    for (int is_global = 0; is_global < 2; is_global++) {
        struct cluster_pair *p = setup("A", 0);
        struct world *w = &p->v[0];

        if (is_global)
            assert_answer(
                w,
                web(w, "POST", "/api/v2/silences", "",
                    "{\"matchers\":[{\"name\":\"alertname\",\"value\":\"A\",\"isRegex\":false}],"
                    "\"startsAt\":\"2023-11-14T22:00:00Z\",\"endsAt\":\"2023-11-14T22:24:00Z\","
                    "\"createdBy\":\"alice\",\"comment\":\"work\"}"),
                200, "silenceID");
        run(p, MS_PER_S);
        PAIR_SEND_ALERT(p, .seq = 2,
                        .suppressed = is_global ? "silence:4f8adfbd-424d-8504-8b8e-15fd3b73ad53"
                                                : "silence:1");
        run(p, 9 * MS_PER_MIN);
        assert_int_equal(total_pages_to(p, "http://lead/"), 0);
        run(p, 2 * MS_PER_MIN);
        assert_int_equal(total_pages_to(p, "http://sms/"),
                         1 + is_global); /* The current step is taken again. */
        run(p, 2 * MS_PER_MIN);
        assert_int_equal(total_pages_to(p, "http://lead/"), is_global);
        pair_free(p);
    }
}

/* ---- edge groups ---- */

#define LOST (-1)

static const struct peer storage_s1 = {"fra1", "s1", "storage"};

/* Assigns paging duty, and reports that the edge is in contact with both nodes. */
static void assign_duty(struct cluster_pair *p, struct peer edge, const char *uuid, int holder)
{
    char body[512];

    (void)snprintf(body, sizeof(body),
                   "{\"v\":1,\"stream\":\"%s\",\"epoch\":1,\"boot\":\"9f\",\"settled\":true,"
                   "\"holder\":\"g%d\",\"globals\":[{\"name\":\"g1\",\"heard_ms\":0},"
                   "{\"name\":\"g2\",\"heard_ms\":0}]," PROTOCOL_MEMBER "}",
                   uuid, holder + 1);
    grant(&p->v[holder], edge, uuid);
    for (int n = 0; n < 2; n++)
        (void)world_post(&p->v[n], edge, "heartbeats", body);
}

/* Advances the time while each group assigns paging duty to the given node, or is LOST. */
static void run_groups(struct cluster_pair *p, int main_holder, int storage_holder, int64_t ms)
{
    for (; ms > 0; ms -= 10 * MS_PER_S) {
        if (main_holder != LOST)
            assign_duty(p, fra_e1, UUID_A, main_holder);
        if (storage_holder != LOST)
            assign_duty(p, storage_s1, UUID_B, storage_holder);
        run(p, min_i64(ms, 10 * MS_PER_S));
    }
}

static void send_storage_alert(struct cluster_pair *p)
{
    for (int n = 0; n < 2; n++)
        SEND_ALERT(&p->v[n], storage_s1, UUID_B, .seq = 1);
}

/* Opens an incident whose only alert comes from the storage group. */
static struct cluster_pair *setup_groups(int main_holder, int storage_holder)
{
    struct cluster_pair *p = pair_new(CONFIG, NULL);

    run_groups(p, main_holder, storage_holder, 40 * MS_PER_S);
    assign_duty(p, storage_s1, UUID_B, storage_holder);
    send_storage_alert(p);
    /* A node that shares paging duty first waits for the preferred node. */
    run(p, main_holder == storage_holder ? SOON_MS : 1500 + SOON_MS);
    assert_int_equal(total_pages_to(p, "http://sms/"), 1);
    return p;
}

static void a_lost_group_escalates_like_an_unreachable_site(void **state)
{
    (void)state;
    for (int n = 0; n < 4; n++) {
        int main_holder = n / 2, holder = n % 2;
        struct cluster_pair *p = setup_groups(main_holder, holder);
        struct world *w = &p->v[holder];

        run_groups(p, main_holder, LOST, 85 * MS_PER_S);
        assert_contains(last_to(w, "http://call/"), SILENT);
        assert_int_equal(total_pages_to(p, "http://lead/"), 0);
        run_groups(p, main_holder, LOST, 10 * MS_PER_S);
        assert_contains(last_to(w, "http://lead/"), SILENT);
        run_groups(p, main_holder, LOST, 20 * MS_PER_MIN);
        assert_int_equal(total_pages_to(p, "http://call/"), 1);
        assert_int_equal(total_pages_to(p, "http://lead/"), 1);
        assert_int_equal(total_pages_to(p, "http://sre/"), 1);
        assert_int_equal(total_pages_to(p, "http://cto/"), 1);
        assert_int_equal(total_pages_to(p, "http://dc/"), 0);
        assert_answer(w, incident_request(w, incident_at(w), "", ""), 200,
                      "\"terminal\":\"escalation is paused");

        /* The group may have an acknowledgement to report before it assigns paging duty. */
        for (int k = 0; k < 2; k++)
            heartbeat_with_holder(&p->v[k], storage_s1, UUID_B, "", "");
        run_groups(p, main_holder, LOST, 10 * MS_PER_S);
        assert_int_equal(total_pages_to(p, "http://sre/"), 1);
        run_groups(p, main_holder, holder, MS_PER_S);
        assert_int_equal(total_pages_to(p, "http://sre/"), 2);
        assert_contains(last_to(w, "http://sre/"), "\"possible_duplicate\":\"takeover\"");
        pair_free(p);
    }
}

static void the_main_group_can_be_lost_too(void **state)
{
    (void)state;
    for (int storage_holder = 0; storage_holder < 2; storage_holder++) {
        struct cluster_pair *p = setup("A", 0);

        run_groups(p, LOST, storage_holder, 95 * MS_PER_S);
        assert_contains(last_to(&p->v[0], "http://lead/"), SILENT);
        assert_int_equal(total_pages_to(p, "http://lead/"), 1);
        pair_free(p);
    }
}

static void a_connected_group_keeps_a_shared_incident_reachable(void **state)
{
    struct cluster_pair *p = setup_groups(1, 0);

    (void)state;
    PAIR_SEND_ALERT(p, .seq = 1);
    run_groups(p, 1, LOST, 20 * MS_PER_MIN);
    assert_int_equal(total_pages_to(p, "http://lead/"), 1);
    assert_int_equal(pages_to(&p->v[1], "http://sre/"), 2);
    assert_contains(last_to(&p->v[1], "http://sre/"), "\"possible_duplicate\":\"\"");
    pair_free(p);
}

static void a_group_that_reaches_another_node_is_not_lost(void **state)
{
    struct cluster_pair *p = setup_groups(0, 0);

    (void)state;
    run_groups(p, 0, LOST, 30 * MS_PER_S);
    for (int n = 0; n < 60; n++) { /* The storage group can reach only g2. */
        grant(&p->v[1], storage_s1, UUID_B);
        run_groups(p, 0, LOST, 10 * MS_PER_S);
    }
    assert_int_equal(pages_to(&p->v[1], "http://lead/"), 1);
    assert_int_equal(pages_to(&p->v[1], "http://sre/"), 1);
    assert_int_equal(pages_to(&p->v[0], "http://lead/"), 0);
    assert_int_equal(pages_to(&p->v[0], "http://sre/"), 0);
    pair_free(p);
}

static void an_ack_reports_that_a_lost_group_has_not_received_it(void **state)
{
    struct cluster_pair *p = setup_groups(0, 0);
    struct world *w = &p->v[0];
    uint64_t id;

    (void)state;
    run_groups(p, 0, LOST, 2 * MS_PER_MIN);
    id = incident_request(w, incident_at(w), "ack", "");
    pair_confirm_mirrors(p);
    run_groups(p, 0, LOST, 9 * MS_PER_MIN);
    assert_answer(w, id, 202, "\"cut_off\":[\"fra1\"]");
    assert_int_equal(total_pages_to(p, "http://sre/"), 0);
    pair_free(p);
}

static void a_lost_group_keeps_escalating_across_restarts(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG);
    grant(&w, storage_s1, UUID_B);
    SEND_ALERT(&w, storage_s1, UUID_B, .seq = 1);
    for (int n = 1; n < 120; n++) {
        grant(&w, fra_e1, UUID_A);
        deliver_all(&w);
        advance(&w, 20 * MS_PER_S);
        deliver_all(&w);
        if (n % 10 == 0)
            world_restart(&w);
    }
    assert_int_equal(pages_to(&w, "http://lead/"), 1);
    assert_int_equal(pages_to(&w, "http://sre/"), 1);
    assert_int_equal(pages_to(&w, "http://cto/"), 1);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_last_holder_escalates_through_one_round_of_root),
        cmocka_unit_test(the_forecast_ends_after_one_round_of_root),
        cmocka_unit_test(user_requests_are_paged_before_the_site_is_silent),
        cmocka_unit_test(a_rule_can_hold_the_steps),
        cmocka_unit_test(escalate_pages_a_held_incident_whose_ack_has_timed_out),
        cmocka_unit_test(an_ack_stops_the_pages_until_it_times_out),
        cmocka_unit_test(a_replaced_duty_holder_stops_paging),
        cmocka_unit_test(a_restart_neither_ends_nor_repeats_the_round),
        cmocka_unit_test(a_node_that_missed_the_resolve_does_not_page),
        cmocka_unit_test(only_a_global_silence_expires_while_the_site_is_unreachable),
        cmocka_unit_test(a_lost_group_escalates_like_an_unreachable_site),
        cmocka_unit_test(the_main_group_can_be_lost_too),
        cmocka_unit_test(a_connected_group_keeps_a_shared_incident_reachable),
        cmocka_unit_test(a_group_that_reaches_another_node_is_not_lost),
        cmocka_unit_test(an_ack_reports_that_a_lost_group_has_not_received_it),
        cmocka_unit_test(a_lost_group_keeps_escalating_across_restarts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
