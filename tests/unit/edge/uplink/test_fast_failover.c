/* Tests when an edge uses short leases, and when it may end a term early. The edges e1 and e2 can
 * both reach the nodes g1, g2 and g3, and e1 grants paging duty to g1. */
#include "tests/lib/test.h"

#include "edge/core/uplink/fast_failover.h"

enum { G1, G2, G3, NODES };

#define LAST_RESPONSE_MS 41000
#define SUSPECTED_MS (LAST_RESPONSE_MS + FAILOVER_RENEW_MS + FAILOVER_OVERDUE_MS)
#define EXPIRED_MS (LAST_RESPONSE_MS + edge_duty_term_ms(DUTY_SHORT_LEASE_MS))

static struct edge_duty e1, e2;

static void respond(struct edge_duty *d, size_t i, int64_t now_ms)
{
    edge_duty_answered(d, i, &(struct edge_duty_token){.boot = "b", .mono_ms = now_ms}, false,
                       now_ms);
    d->nodes[i].offers_short_lease = true;
    d->nodes[i].needs_heartbeat = false;
}

static bool grant(struct edge_duty *d, size_t i, int64_t now_ms)
{
    if (edge_duty_wants_persist(d, i, now_ms)) {
        edge_duty_persisting(d, i);
        edge_duty_persisted(d);
    }
    if (!edge_duty_may_echo(d, i, now_ms))
        return false;
    if (failover_uses_short_lease(d, i, now_ms))
        edge_duty_renewal_sent(d, i, now_ms);
    else
        edge_duty_echo_sent(d, i, now_ms);
    return true;
}

static void announce(const struct edge_duty *from, struct edge_duty *to, int64_t now_ms)
{
    struct edge_duty_message message;

    assert_true(edge_duty_message(from, now_ms, &message));
    edge_duty_receive(to, &message, now_ms);
}

static void start(struct edge_duty *d, const char name[3])
{
    const struct str names[NODES] = {STR("g1"), STR("g2"), STR("g3")};

    edge_duty_init(d, DUTY_LEASE_MS);
    memcpy(d->self, name, 3);
    d->fast.enabled = true;
    edge_duty_set_nodes(d, names, NODES);
    edge_duty_start(d, true, STR_EMPTY, 0);
}

/* Runs without faults until LAST_RESPONSE_MS. */
static int setup(void **state UNUSED)
{
    start(&e1, "e1");
    start(&e2, "e2");
    for (int64_t t = 1000; t <= LAST_RESPONSE_MS; t += FAILOVER_RENEW_MS) {
        for (size_t i = 0; i < NODES; i++) {
            respond(&e1, i, t);
            respond(&e2, i, t);
        }
        assert_true(grant(&e1, G1, t));
        assert_int_equal(e1.last_grant, t == 1000 ? GRANT_FULL : GRANT_SHORT);
        failover_renewed(&e1, G1, t, t);
        announce(&e1, &e2, t);
        assert_int_equal(failover_run(&e1, t), FAILOVER_NONE);
    }
    assert_true(failover_is_ready(&e1, LAST_RESPONSE_MS));
    return 0;
}

static void lose_renewal(void)
{
    assert_true(grant(&e1, G1, LAST_RESPONSE_MS + FAILOVER_RENEW_MS));
    assert_int_equal(failover_run(&e1, SUSPECTED_MS - 1), FAILOVER_NONE);
    assert_int_equal(failover_next_ms(&e1, SUSPECTED_MS - 1), SUSPECTED_MS);
    assert_int_equal(failover_run(&e1, SUSPECTED_MS), FAILOVER_SUSPECTED);
    announce(&e1, &e2, SUSPECTED_MS);
}

static void duty_moves_when_the_short_lease_has_expired(void **state UNUSED)
{
    lose_renewal();
    respond(&e1, G2, SUSPECTED_MS);
    assert_int_equal(failover_next_ms(&e1, SUSPECTED_MS), EXPIRED_MS);
    assert_int_equal(failover_run(&e1, EXPIRED_MS - 1), FAILOVER_NONE);
    assert_int_equal(failover_run(&e1, EXPIRED_MS), FAILOVER_MOVED);
    announce(&e1, &e2, EXPIRED_MS);
    assert_string_equal(edge_duty_holder(&e2, EXPIRED_MS), "g2");
    assert_true(e2.nodes[G2].needs_heartbeat);
    assert_false(grant(&e1, G2, EXPIRED_MS + DUTY_ANNOUNCE_MS - 1));
    assert_true(grant(&e1, G2, EXPIRED_MS + DUTY_ANNOUNCE_MS));
    assert_int_equal(e1.last_grant, GRANT_FULL);
}

static void outage_of_the_whole_site_does_not_move_duty(void **state UNUSED)
{
    lose_renewal();
    respond(&e1, G2, SUSPECTED_MS + FAILOVER_PROBE_MS + 1);
    assert_int_equal(failover_run(&e1, EXPIRED_MS), FAILOVER_NONE);
    assert_true(edge_duty_lapses_ms(&e1) > LAST_RESPONSE_MS + DUTY_LEASE_MS);
    for (int64_t t = EXPIRED_MS; !grant(&e1, G2, t); t += 1000)
        respond(&e1, G2, t);
    assert_true(e1.begun_ms > LAST_RESPONSE_MS + DUTY_LEASE_MS);
    assert_true(failover_is_recent(&e1, e1.begun_ms));
}

static void replacement_must_have_all_mirrors(void **state UNUSED)
{
    lose_renewal();
    respond(&e1, G2, SUSPECTED_MS);
    e1.nodes[G2].mirrors_lacking = true;
    assert_int_equal(failover_run(&e1, EXPIRED_MS), FAILOVER_NONE);
    e1.nodes[G2].mirrors_lacking = false;
    assert_int_equal(failover_run(&e1, EXPIRED_MS + 1), FAILOVER_MOVED);
}

static void slow_holder_keeps_duty_with_full_leases(void **state UNUSED)
{
    int64_t t = EXPIRED_MS - 1;

    lose_renewal();
    respond(&e1, G2, SUSPECTED_MS);
    failover_renewed(&e1, G1, t, t);
    assert_int_equal(failover_run(&e1, EXPIRED_MS), FAILOVER_NONE);
    assert_true(failover_needs_full_lease(&e1, G1, EXPIRED_MS));
    for (t = EXPIRED_MS; t < SUSPECTED_MS + FAILOVER_UNRELIABLE_MS; t += 10000) {
        assert_true(grant(&e1, G1, t));
        assert_int_equal(e1.last_grant, GRANT_FULL);
        respond(&e1, G1, t);
    }
    /* The holder would reject a renewal with the token of the previous heartbeat. */
    assert_true(grant(&e1, G1, t));
    assert_int_equal(e1.last_grant, GRANT_FULL);
    respond(&e1, G1, t);
    assert_true(failover_uses_short_lease(&e1, G1, t + FAILOVER_RENEW_MS));
}

static void a_lease_that_outlasts_the_announced_term_is_announced(void **state UNUSED)
{
    int64_t t = e1.own_until_ms - MS_PER_S;

    respond(&e1, G1, t);
    e1.must_announce = false;
    assert_true(grant(&e1, G1, t));
    assert_true(e1.must_announce);
}

static void peer_renews_only_if_the_holder_responds_to_it(void **state UNUSED)
{
    lose_renewal();
    respond(&e1, G2, SUSPECTED_MS);
    assert_false(grant(&e2, G1, SUSPECTED_MS));
    assert_true(e2.nodes[G1].needs_heartbeat);
    respond(&e2, G1, SUSPECTED_MS + 1);
    assert_true(grant(&e2, G1, SUSPECTED_MS + 1));
    /* Only the last of the repeated announcements arrives. */
    for (int64_t t = SUSPECTED_MS + 1; (t = failover_next_ms(&e2, t)) < EXPIRED_MS;) {
        e2.must_announce = false;
        (void)failover_run(&e2, t);
        if (e2.must_announce && t + FAILOVER_REANNOUNCE_MS >= EXPIRED_MS)
            announce(&e2, &e1, t);
    }
    assert_int_equal(failover_run(&e1, EXPIRED_MS), FAILOVER_NONE);
}

static void last_moment_renewal_by_a_peer_blocks_the_grant(void **state UNUSED)
{
    lose_renewal();
    respond(&e1, G2, SUSPECTED_MS);
    respond(&e2, G1, EXPIRED_MS);
    assert_true(grant(&e2, G1, EXPIRED_MS));
    assert_int_equal(failover_run(&e1, EXPIRED_MS), FAILOVER_MOVED);
    announce(&e2, &e1, EXPIRED_MS + 5);
    for (int64_t t = EXPIRED_MS + DUTY_ANNOUNCE_MS; t < EXPIRED_MS + DUTY_LEASE_MS; t += 250) {
        respond(&e1, G2, t);
        assert_false(grant(&e1, G2, t));
    }
    assert_true(grant(&e1, G2, EXPIRED_MS + DUTY_LEASE_MS + 100));
}

static void possible_full_lease_prevents_a_fast_failover(void **state UNUSED)
{
    edge_duty_assume_full_lease(&e1, LAST_RESPONSE_MS);
    assert_false(failover_is_ready(&e1, LAST_RESPONSE_MS));
    lose_renewal();
    respond(&e1, G2, SUSPECTED_MS);
    assert_int_equal(failover_run(&e1, LAST_RESPONSE_MS + DUTY_LEASE_MS), FAILOVER_NONE);
}

static void stalled_edge_gives_the_holder_time_to_respond(void **state UNUSED)
{
    int64_t resumed_ms = EXPIRED_MS + 5000;

    assert_true(grant(&e1, G1, LAST_RESPONSE_MS + FAILOVER_RENEW_MS));
    assert_int_equal(failover_run(&e1, resumed_ms), FAILOVER_SUSPECTED);
    respond(&e1, G2, resumed_ms);
    assert_int_equal(failover_run(&e1, resumed_ms + FAILOVER_SUSPECT_MS - 1), FAILOVER_NONE);
}

static void short_leases_need_support_one_granter_and_a_second_node(void **state UNUSED)
{
    struct edge_duty cases[] = {e1, e1, e1, e1, e1};

    cases[0].fast.enabled = false;
    cases[1].nodes[G1].offers_short_lease = false;
    cases[2].nodes[G1].granted_by_other_edge = true;
    cases[4].nodes[G2].offers_short_lease = false;
    cases[3].nodes[G2].responding = cases[3].nodes[G3].responding = false;
    assert_false(failover_needs_full_lease(&e1, G1, LAST_RESPONSE_MS));
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_true(failover_needs_full_lease(&cases[i], G1, LAST_RESPONSE_MS));
}

static void released_duty_is_not_assumed_to_be_renewed(void **state UNUSED)
{
    edge_duty_released(&e2, G1, LAST_RESPONSE_MS);
    edge_duty_check_granter(&e2, true, LAST_RESPONSE_MS + DUTY_MESSAGE_MS);
    assert_int_equal(edge_duty_lapses_ms(&e2), LAST_RESPONSE_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(duty_moves_when_the_short_lease_has_expired, setup),
        cmocka_unit_test_setup(outage_of_the_whole_site_does_not_move_duty, setup),
        cmocka_unit_test_setup(replacement_must_have_all_mirrors, setup),
        cmocka_unit_test_setup(slow_holder_keeps_duty_with_full_leases, setup),
        cmocka_unit_test_setup(a_lease_that_outlasts_the_announced_term_is_announced, setup),
        cmocka_unit_test_setup(peer_renews_only_if_the_holder_responds_to_it, setup),
        cmocka_unit_test_setup(last_moment_renewal_by_a_peer_blocks_the_grant, setup),
        cmocka_unit_test_setup(possible_full_lease_prevents_a_fast_failover, setup),
        cmocka_unit_test_setup(stalled_edge_gives_the_holder_time_to_respond, setup),
        cmocka_unit_test_setup(short_leases_need_support_one_granter_and_a_second_node, setup),
        cmocka_unit_test_setup(released_duty_is_not_assumed_to_be_renewed, setup),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
