/* Tests that global nodes agree on the alerts that a forced resolve covers. */
#include "tests/unit/global/incidents/lifecycle/mirror_pair.h"

static void a_forced_resolve_is_replicated(void **state)
{
    struct pair p;

    (void)state;
    pair_init(&p);
    BOTH(&p, .seq = 1);
    relay_both_ways(&p);
    assert_answer(&p.a, incident_request(&p.a, newest(&p.a), "resolve", ""), 409, "force");
    assert_answer(&p.a, incident_request(&p.a, newest(&p.a), "resolve", "{\"force\":true}"), 200,
                  "true");
    relay_both_ways(&p);
    assert_true(newest(&p.b)->facts.resolved);
    fail_over(&p);
    assert_int_equal(p.b.sent.n, 0);
    pair_clear(&p);
}

/* An alert that started after a forced resolve reaches g2 before the forced resolve does. */
static void an_alert_newer_than_a_forced_resolve_stays_open(void **state)
{
    struct pair p;

    (void)state;
    pair_init(&p);
    BOTH(&p, .seq = 1);
    deliver_all(&p.a);
    relay_both_ways(&p);
    assert_answer(&p.a, incident_request(&p.a, newest(&p.a), "resolve", "{\"force\":true}"), 200,
                  "true");
    BOTH(&p, .seq = 2, .fp = 2, .episode = 2, .first_seen_ms = p.a.now.wall_ms + 1000);
    assert_int_equal(newest(&p.a)->generation, 2);
    assert_int_equal(newest(&p.b)->reports_n, 2);
    relay_both_ways(&p);
    assert_string_equal(newest(&p.a)->id, newest(&p.b)->id);
    assert_int_equal(newest(&p.b)->reports_n, 1);
    assert_int_equal(world_metric(&p.b, "tocsin_global_incidents_open"), 1);
    fail_over(&p);
    /* g1's page for the new incident was never accepted. */
    assert_int_equal(pages_to(&p.b, "http://pager/"), 1);
    pair_clear(&p);
}

/* A third node learns of the forced resolve indirectly, from g2. */
static void a_relayed_forced_resolve_keeps_its_coverage(void **state)
{
    struct relay bc = {0};
    struct world c;
    struct pair p;

    (void)state;
    pair_init(&p);
    world_init_config(&c, "g3", TWO_NODE_CONFIG);
    BOTH(&p, .seq = 1);
    SEND_ALERT(&c, fra_e1, UUID_A, .seq = 1);
    deliver_all(&p.a);
    relay_both_ways(&p);
    assert_answer(&p.a, incident_request(&p.a, newest(&p.a), "resolve", "{\"force\":true}"), 200,
                  "true");
    SEND_ALERT(&p.b, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2);
    SEND_ALERT(&c, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2);
    relay_both_ways(&p);
    relay(&bc, &p.b, &c, fra_e1, UUID_A);
    assert_int_equal(world_metric(&p.b, "tocsin_global_incidents_open"), 1);
    assert_int_equal(world_metric(&c, "tocsin_global_incidents_open"), 1);
    assert_int_equal(newest(&c)->generation, 2);
    world_clear(&c);
    pair_clear(&p);
}

/* The edge's clock is ahead, so the alert appears to have started after the forced resolve. */
static void an_alert_known_at_a_forced_resolve_stays_resolved(void **state)
{
    struct pair p;

    (void)state;
    pair_init(&p);
    BOTH(&p, .seq = 1, .first_seen_ms = p.a.now.wall_ms + MS_PER_H);
    SEND_ALERT(&p.b, fra_e2, UUID_B, .seq = 1, .first_seen_ms = p.a.now.wall_ms + MS_PER_H);
    deliver_all(&p.a);
    relay_both_ways(&p);
    assert_answer(&p.a, incident_request(&p.a, newest(&p.a), "resolve", "{\"force\":true}"), 200,
                  "true");
    relay_both_ways(&p);
    assert_int_equal(count(&p.b), 1);
    assert_true(newest(&p.b)->facts.resolved);
    pair_clear(&p);
}

/* The second edge's report reaches g1 after the forced resolve, and g2 before it. Its start time
 * differs slightly if the sender omits startsAt, and by more if it comes from another sender. */
static void nodes_agree_on_a_report_that_races_with_a_forced_resolve(void **state UNUSED)
{
    for (int is_other_sender = 0; is_other_sender < 2; is_other_sender++) {
        int64_t starts_ms = is_other_sender ? MS_PER_MIN : 5;
        struct pair p;

        pair_init(&p);
        BOTH(&p, .seq = 1, .starts_ms = 1);
        deliver_all(&p.a);
        relay_both_ways(&p);
        SEND_ALERT(&p.b, fra_e2, UUID_B, .seq = 1, .starts_ms = starts_ms);
        (void)incident_request(&p.a, newest(&p.a), "resolve", "{\"force\":true}");
        SEND_ALERT(&p.a, fra_e2, UUID_B, .seq = 1, .starts_ms = starts_ms);
        relay_both_ways(&p);
        assert_int_equal(world_metric(&p.a, "tocsin_global_incidents_open"), is_other_sender);
        assert_int_equal(world_metric(&p.b, "tocsin_global_incidents_open"), is_other_sender);
        assert_string_equal(newest(&p.a)->id, newest(&p.b)->id);
        pair_clear(&p);
    }
}

/* Without startsAt, the start is the sender's endsAt, so each edge's time of arrival counts. */
static void a_report_without_a_start_time_follows_the_forced_resolve(void **state UNUSED)
{
    int64_t now_ms;
    struct pair p;

    pair_init(&p);
    now_ms = p.a.now.wall_ms;
    BOTH(&p, .seq = 1, .starts_ms = now_ms + MS_PER_H, .first_seen_ms = now_ms);
    (void)incident_request(&p.a, newest(&p.a), "resolve", "{\"force\":true}");
    SEND_ALERT(&p.b, fra_e2, UUID_B, .seq = 1, .starts_ms = now_ms + MS_PER_H + 5,
               .first_seen_ms = now_ms + 5);
    relay_both_ways(&p);
    assert_int_equal(world_metric(&p.b, "tocsin_global_incidents_open"), 0);
    pair_clear(&p);
}

/* At the forced resolve, each node has received the second alert from a different edge. */
static void nodes_agree_after_crossed_reports_and_a_forced_resolve(void **state UNUSED)
{
    struct pair p;

    pair_init(&p);
    BOTH(&p, .seq = 1);
    SEND_ALERT(&p.a, fra_e1, UUID_A, .seq = 2, .episode = 2, .fp = 2, .starts_ms = 1);
    SEND_ALERT(&p.b, fra_e2, UUID_B, .seq = 1, .fp = 2, .starts_ms = 5);
    (void)incident_request(&p.a, newest(&p.a), "resolve", "{\"force\":true}");
    relay_both_ways(&p);
    SEND_ALERT(&p.b, fra_e1, UUID_A, .seq = 2, .episode = 2, .fp = 2, .starts_ms = 1);
    SEND_ALERT(&p.a, fra_e2, UUID_B, .seq = 1, .fp = 2, .starts_ms = 5);
    relay_both_ways(&p);
    assert_int_equal(world_metric(&p.a, "tocsin_global_incidents_open"), 0);
    assert_int_equal(world_metric(&p.b, "tocsin_global_incidents_open"), 0);
    pair_clear(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_forced_resolve_is_replicated),
        cmocka_unit_test(an_alert_newer_than_a_forced_resolve_stays_open),
        cmocka_unit_test(a_relayed_forced_resolve_keeps_its_coverage),
        cmocka_unit_test(an_alert_known_at_a_forced_resolve_stays_resolved),
        cmocka_unit_test(nodes_agree_on_a_report_that_races_with_a_forced_resolve),
        cmocka_unit_test(a_report_without_a_start_time_follows_the_forced_resolve),
        cmocka_unit_test(nodes_agree_after_crossed_reports_and_a_forced_resolve),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
