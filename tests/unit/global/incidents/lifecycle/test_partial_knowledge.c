/* Tests incidents at a global node that has only part of the information, because an edge is down,
 * rows are still in transit, or the node has lost its database. */
#include "tests/unit/global/incident_world.h"

/* Sends the row that resolves the first firing of the default alert. */
static void resolve_at(struct world *w, struct peer peer, const char *uuid, int64_t ends_ms)
{
    char row[512];

    (void)snprintf(
        row, sizeof(row),
        "{\"seq\":2,\"kind\":\"episode\",\"fp\":\"0000000000000001\",\"episode\":1,"
        "\"state\":\"resolved\",\"reason\":\"explicit\",\"labels\":{\"alertname\":\"A\","
        "\"severity\":\"critical\",\"team\":\"plat\"},\"annotations\":{},"
        "\"starts_at_ms\":1,\"ends_at_ms\":%ld,\"first_seen_ms\":1,\"resolved_age_ms\":%ld}",
        ends_ms, max_i64(0, w->now.wall_ms - ends_ms));
    assert_int_equal(
        world_status(w, world_batch(w, peer, uuid, 1, "backlog", false, 2, 2, row, "")), 200);
}

static struct incident *incident_of_alert(struct world *w)
{
    return world_report(w, UUID_A, 1)->incident;
}

static const struct mirror *own_mirror(struct world *w)
{
    return mirror_find(global_of_world(w), str_from(w->options.node),
                       incident_id(incident_of_alert(w)));
}

static void escalation_continues_if_the_only_edge_with_the_alert_dies(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    grant(&w, fra_e2, UUID_B);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    advance_with_duty(&w, fra_e2, UUID_B, 130 * MS_PER_S);
    assert_true(report_stale(world_report(&w, UUID_A, 1)));
    assert_int_equal(pages_to(&w, "http://lead/"), 1);
    world_clear(&w);
}

static void a_start_time_in_the_future_does_not_open_a_second_incident(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .starts_ms = w.now.wall_ms + MS_PER_H);
    deliver_all(&w);
    advance(&w, MS_PER_S);
    (void)incident_request(&w, newest(&w), "ack", "");
    advance(&w, MS_PER_S);
    SEND_ALERT(&w, fra_e2, UUID_B, .seq = 1, .starts_ms = w.now.wall_ms + MS_PER_H);
    resolve_at(&w, fra_e1, UUID_A, w.now.wall_ms);
    resolve_at(&w, fra_e2, UUID_B, w.now.wall_ms);
    assert_int_equal(count(&w), 1);
    assert_true(newest(&w)->facts.resolved);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    world_clear(&w);
}

/* g1 receives the resolve late, while g2 cannot reach the site. */
static void a_late_resolve_at_another_node_applies_only_to_earlier_firings(void **state)
{
    (void)state;
    for (int refired = 0; refired < 2; refired++) {
        struct world a, b;
        int64_t ends_ms;

        world_init_config(&a, "g1", TWO_NODE_CONFIG);
        world_init_config(&b, "g2", TWO_NODE_CONFIG);
        ends_ms = a.now.wall_ms;
        grant(&a, ams_e1, UUID_A);
        SEND_ALERT(&a, ams_e1, UUID_A, .seq = 1);
        deliver_all(&a);
        SEND_ALERT(&b, ams_e1, UUID_B, .seq = 1);
        if (refired) {
            resolve_at(&b, ams_e1, UUID_B, ends_ms);
            SEND_ALERT(&b, ams_e1, UUID_B, .seq = 3, .episode = 3, .starts_ms = ends_ms + 1);
        }
        advance(&a, 100 * MS_PER_S);
        advance(&b, 100 * MS_PER_S);
        resolve_at(&a, ams_e1, UUID_A, ends_ms);
        relay_mirror(&b, own_mirror(&a));
        assert_int_equal(world_report(&b, UUID_B, 1)->incident->facts.resolved, !refired);
        if (!refired) /* A third node may learn of the resolve only from g2. */
            assert_int_equal(world_report(&b, UUID_B, 1)->incident->ended_wall_ms, ends_ms);
        world_clear(&a);
        world_clear(&b);
    }
}

/* Starts g1 and lets it page a policy with `on_exhausted: stop` to its end. */
static void exhaust_policy(struct world *w)
{
    world_init_config(w, "g1", TWO_NODE_CONFIG);
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1, .team = "quiet");
    deliver_all(w);
    advance_with_duty(w, fra_e1, UUID_A, 3 * MS_PER_MIN);
    assert_non_null(incident_of_alert(w)->terminal);
}

static void an_ended_policy_from_a_mirror_restarts_for_a_new_firing(void **state)
{
    (void)state;
    for (int refired = 0; refired < 2; refired++) {
        struct world a, b;

        exhaust_policy(&a);
        world_init_config(&b, "g2", TWO_NODE_CONFIG);
        b.now.wall_ms = a.now.wall_ms;
        relay_mirror(&b, own_mirror(&a));
        SEND_ALERT(&b, fra_e1, UUID_A, .seq = 3, .live = true, .episode = refired ? 3 : 1,
                   .team = "quiet", .starts_ms = refired ? b.now.wall_ms : 1,
                   .first_seen_ms = refired ? b.now.wall_ms : 1);
        advance_with_duty(&b, fra_e1, UUID_A, 40 * MS_PER_S);
        assert_int_equal(pages_to(&b, "http://one/"), refired);
        world_clear(&a);
        world_clear(&b);
    }
}

static void a_node_without_paging_duty_replicates_that_it_reopened(void **state)
{
    struct world w;

    (void)state;
    exhaust_policy(&w);
    advance(&w, MS_PER_MIN);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .team = "quiet", .state = "resolved");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3, .team = "quiet");
    advance(&w, 20 * MS_PER_S);
    assert_int_equal(incident_of_alert(&w)->facts.shared.at.run,
                     0); /* A short gap begins no run (M4). */
    assert_true(str_contains(own_mirror(&w)->body, STR("\"state\":\"triggered\"")));
    world_clear(&w);
}

static void an_alarm_soon_after_a_database_loss_is_a_possible_duplicate(void **state)
{
    (void)state;
    for (int lost = 0; lost < 2; lost++) {
        struct world before, w;
        struct engine_input in = {
            .kind = ENGINE_HEALTH,
            .health = {.ca_ends_wall_ms = TIME_NEVER, .crl_ends_wall_ms = TIME_NEVER}};

        exhaust_policy(&before);
        world_init_config(&w, "g1", TWO_NODE_CONFIG);
        if (lost)
            relay_mirror(&w, own_mirror(&before));
        advance(&w, 10 * MS_PER_S);
        in.health.cert_ends_wall_ms = w.now.wall_ms + MS_PER_H;
        world_step(&w, &in);
        assert_int_equal(
            strstr(last_to(&w, "http://sre/"), "\"possible_duplicate\":\"restart\"") != NULL, lost);
        world_clear(&before);
        world_clear(&w);
    }
}

/* g1 receives the new firing first, then the old resolve, and finally the old ack from g2. */
static void a_late_ack_does_not_cover_a_firing_after_a_long_pause(void **state UNUSED)
{
    struct world a, b;
    int64_t ends_ms;

    world_init_config(&a, "g1", TWO_NODE_CONFIG);
    world_init_config(&b, "g2", TWO_NODE_CONFIG);
    ends_ms = a.now.wall_ms;
    grant(&a, fra_e1, UUID_A);
    SEND_ALERT(&a, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&b, fra_e1, UUID_A, .seq = 1);
    deliver_all(&a);
    (void)incident_request(&b, newest(&b), "ack", "");
    advance_with_duty(&a, fra_e1, UUID_A, 20 * MS_PER_S);
    a.now.wall_ms += MS_PER_H;
    a.now.mono_ms += MS_PER_H;
    SEND_ALERT(&a, fra_e2, UUID_B, .seq = 1, .starts_ms = a.now.wall_ms);
    resolve_at(&a, fra_e1, UUID_A, ends_ms);
    SEND_ALERT(&a, fra_e1, UUID_A, .seq = 3, .episode = 3, .starts_ms = a.now.wall_ms);
    relay_mirror(&a, own_mirror(&b));
    advance_with_duty(&a, fra_e1, UUID_A, 20 * MS_PER_S);
    assert_int_equal(world_report(&a, UUID_B, 1)->incident->generation, 2);
    assert_int_equal(pages_to(&a, "http://pager/"), 2);
    world_clear(&a);
    world_clear(&b);
}

/* Neither node has the other's status, so only the edges can tell that they share the duty. */
static void two_paging_nodes_both_mark_the_first_page(void **state UNUSED)
{
    for (int n = 0; n < 2; n++) {
        struct world w;

        world_init_config(&w, n == 0 ? "g1" : "g2", TWO_NODE_CONFIG);
        grant(&w, fra_e1, UUID_A);
        heartbeat_with_holder(&w, ams_e1, UUID_B, n == 0 ? "g2" : "g1", "");
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        assert_int_equal(w.sent.n, 1);
        assert_contains(last_page(&w)->body, "\"possible_duplicate\":\"dc_split\"");
        world_clear(&w);
    }
}

static void an_ack_returns_before_its_alert_after_a_database_loss(void **state UNUSED)
{
    struct world before, w;

    exhaust_policy(&before);
    (void)incident_request(&before, incident_of_alert(&before), "ack", "");
    world_init_config(&w, "g1", TWO_NODE_CONFIG);
    w.now.wall_ms = before.now.wall_ms;
    relay_mirror(&w, own_mirror(&before));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .team = "quiet");
    advance_with_duty(&w, fra_e1, UUID_A, 20 * MS_PER_S);
    assert_true(incident_acked(incident_of_alert(&w)));
    assert_int_equal(w.sent.n, 0);
    world_clear(&before);
    world_clear(&w);
}

/* g2 was offline. It learns of the ack from g1, and only then receives an old firing. */
static void an_old_resolve_does_not_split_an_acknowledged_incident(void **state UNUSED)
{
    struct world a, b;
    int64_t starts_ms;

    world_init_config(&a, "g1", TWO_NODE_CONFIG);
    world_init_config(&b, "g2", TWO_NODE_CONFIG);
    starts_ms = a.now.wall_ms;
    grant(&a, fra_e1, UUID_A);
    SEND_ALERT(&a, fra_e1, UUID_A, .seq = 1, .starts_ms = starts_ms);
    deliver_all(&a);
    (void)incident_request(&a, newest(&a), "ack", "");
    advance(&b, 20 * MS_PER_S);
    SEND_ALERT(&b, fra_e1, UUID_A, .seq = 1, .starts_ms = starts_ms);
    relay_mirror(&b, own_mirror(&a));
    SEND_ALERT(&b, fra_e2, UUID_B, .seq = 1);
    resolve_at(&b, fra_e2, UUID_B, starts_ms - MS_PER_H);
    assert_int_equal(count(&b), 1);
    assert_true(incident_acked(incident_of_alert(&b)));
    world_clear(&a);
    world_clear(&b);
}

/* The sender reuses startsAt, and the new firing reaches only the other edge. */
static void a_forced_resolve_ends_when_its_alert_resolves(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    (void)incident_request(&w, newest(&w), "resolve", "{\"force\":true,\"comment\":\"fixed\"}");
    assert_true(newest(&w)->facts.shared.forced);
    resolve_at(&w, fra_e1, UUID_A, w.now.wall_ms);
    advance_with_duty(&w, fra_e1, UUID_A, 10 * MS_PER_MIN);
    SEND_ALERT(&w, fra_e2, UUID_B, .seq = 1, .first_seen_ms = w.now.wall_ms);
    advance_with_duty(&w, fra_e2, UUID_B, 20 * MS_PER_S);
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    world_clear(&w);
}

static void a_mirror_goes_only_to_its_own_site_while_that_site_is_reachable(void **state UNUSED)
{
    struct world w;

    exhaust_policy(&w);
    assert_false(own_mirror(&w)->all_sites);
    world_clear(&w);
}

static void an_incident_that_a_node_missed_appears_after_the_reopen_window(void **state UNUSED)
{
    struct world a, b;

    exhaust_policy(&a);
    resolve_at(&a, fra_e1, UUID_A, a.now.wall_ms);
    world_init_config(&b, "g2", TWO_NODE_CONFIG);
    advance(&b, a.now.wall_ms - b.now.wall_ms);
    relay_mirror(&b, own_mirror(&a));
    assert_false(incident_exists(global_of_world(&b), incident_id(incident_of_alert(&a))));
    advance(&b, 5 * MS_PER_MIN + 15 * MS_PER_S);
    assert_true(incident_exists(global_of_world(&b), incident_id(incident_of_alert(&a))));
    world_clear(&a);
    world_clear(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(escalation_continues_if_the_only_edge_with_the_alert_dies),
        cmocka_unit_test(a_start_time_in_the_future_does_not_open_a_second_incident),
        cmocka_unit_test(a_late_resolve_at_another_node_applies_only_to_earlier_firings),
        cmocka_unit_test(an_ended_policy_from_a_mirror_restarts_for_a_new_firing),
        cmocka_unit_test(a_node_without_paging_duty_replicates_that_it_reopened),
        cmocka_unit_test(an_alarm_soon_after_a_database_loss_is_a_possible_duplicate),
        cmocka_unit_test(a_late_ack_does_not_cover_a_firing_after_a_long_pause),
        cmocka_unit_test(two_paging_nodes_both_mark_the_first_page),
        cmocka_unit_test(an_ack_returns_before_its_alert_after_a_database_loss),
        cmocka_unit_test(an_old_resolve_does_not_split_an_acknowledged_incident),
        cmocka_unit_test(a_forced_resolve_ends_when_its_alert_resolves),
        cmocka_unit_test(a_mirror_goes_only_to_its_own_site_while_that_site_is_reachable),
        cmocka_unit_test(an_incident_that_a_node_missed_appears_after_the_reopen_window),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
