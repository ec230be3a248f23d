/* Tests the relay of alert updates and liveness between two clustered global nodes (M7). */
#include "global/core/api/federation/relay_message.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "tests/unit/global/cluster_pair.h"

#define SOON_MS 100

static struct stream *stream_at_g2(struct cluster_pair *p)
{
    return stream_find(global_of_world(&p->v[1]), STR(UUID_A));
}

/* Runs for a number of heartbeats, which reach both nodes. */
static void run_connected(struct cluster_pair *p, int heartbeats)
{
    while (heartbeats-- > 0) {
        pair_grant_duty(p);
        pair_run(p, 10 * MS_PER_S);
    }
}

/* Runs for a number of heartbeats, which reach only g1. */
static void run_without_g2(struct cluster_pair *p, int heartbeats)
{
    while (heartbeats-- > 0) {
        grant(&p->v[0], fra_e1, UUID_A);
        pair_run(p, 10 * MS_PER_S);
    }
}

static void connected_nodes_send_no_requests(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
    uint64_t before;

    (void)state;
    run_without_g2(p, 2);
    run_connected(p, 2);
    before = world_metric(&p->v[1], "tocsin_global_relay_requests_total");
    PAIR_SEND_ALERT(p, .seq = 1);
    run_connected(p, 12);
    assert_int_equal(world_metric(&p->v[1], "tocsin_global_relay_requests_total"), before);
    assert_int_equal(world_metric(&p->v[1], "tocsin_global_relayed_edges"), 0);
    pair_free(p);
}

static void a_peer_relays_firing_suppression_and_resolve(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);

    (void)state;
    run_connected(p, 2);
    run_without_g2(p, 2);
    SEND_ALERT(&p->v[0], fra_e1, UUID_A, .seq = 1);
    pair_run(p, SOON_MS);
    assert_false(newest(&p->v[1])->facts.resolved);
    SEND_ALERT(&p->v[0], fra_e1, UUID_A, .seq = 2, .suppressed = "silence:1");
    pair_run(p, SOON_MS);
    assert_true(report_suppressed(TAILQ_FIRST(&stream_at_g2(p)->reports)));
    SEND_ALERT(&p->v[0], fra_e1, UUID_A, .seq = 3, .state = "resolved");
    pair_run(p, SOON_MS);
    assert_true(newest(&p->v[1])->facts.resolved);
    assert_int_equal(p->v[1].sent.n, 0);
    pair_free(p);
}

static void a_relayed_update_is_not_confirmed_to_the_edge(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);

    (void)state;
    SEND_ALERT(&p->v[0], fra_e1, UUID_A, .seq = 1);
    run_without_g2(p, 2);
    assert_int_equal(stream_at_g2(p)->firing_n, 1);
    assert_answer(&p->v[1], world_heartbeat(&p->v[1], fra_e1, UUID_A, 1, ""), 200,
                  "\"cursor\":0,\"taken\":0");
    SEND_ALERT(&p->v[1], fra_e1, UUID_A, .seq = 1);
    assert_int_equal(stream_at_g2(p)->stored.cursor, 1);
    assert_int_equal(p->v[1].ledger[LEDGER_APPLIED], 1);
    pair_free(p);
}

static void a_relayed_edge_is_live_until_it_fails_and_grants_no_duty(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);

    (void)state;
    run_connected(p, 1);
    run_without_g2(p, 12);
    assert_true(stream_connected(stream_at_g2(p)));
    assert_int_equal(world_metric(&p->v[1], "tocsin_global_relayed_edges"), 1);
    assert_int_equal(duty_count(global_of_world(&p->v[1])), 0);
    pair_run(p, SILENT_AFTER_MS - 9 * MS_PER_S);
    for (int n = 0; n < 2; n++)
        assert_int_equal(site_silent_count(global_of_world(&p->v[n])), 1);
    pair_free(p);
}

/* There are more alerts than fit in one response. */
static void a_node_receives_the_alerts_of_an_edge_that_has_failed(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);

    (void)state;
    p->partitioned = true;
    for (uint64_t n = 1; n <= RELAY_ROWS_MAX + 20; n++)
        SEND_ALERT(&p->v[0], fra_e1, UUID_A, .seq = n, .fp = n);
    pair_run(p, 2 * SILENT_AFTER_MS);
    p->partitioned = false;
    pair_run(p, 30 * MS_PER_S);
    assert_int_equal(stream_at_g2(p)->firing_n, RELAY_ROWS_MAX + 20);
    assert_false(stream_live(stream_at_g2(p)));
    pair_free(p);
}

static void the_alert_limit_postpones_relayed_alerts(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);

    (void)state;
    global_of_world(&p->v[1])->context.limits.reports_max = 1;
    SEND_ALERT(&p->v[0], fra_e1, UUID_A, .seq = 1, .fp = 1);
    SEND_ALERT(&p->v[0], fra_e1, UUID_A, .seq = 2, .fp = 2);
    run_without_g2(p, 2);
    assert_int_equal(stream_at_g2(p)->firing_n, 1);
    assert_in_range(world_metric(&p->v[1], "tocsin_global_relays_deferred_total"), 1, 8);
    SEND_ALERT(&p->v[0], fra_e1, UUID_A, .seq = 3, .fp = 1, .state = "resolved");
    run_without_g2(p, 2);
    assert_non_null(report_find(stream_at_g2(p), 2));
    pair_free(p);
}

static void a_peer_does_not_restore_a_retired_site(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);

    (void)state;
    run_connected(p, 1);
    pair_run(p, SILENT_AFTER_MS);
    assert_answer(&p->v[1], web(&p->v[1], "DELETE", "/api/v1/sites/fra1", "", ""), 200, "fra1");
    grant(&p->v[0], ams_e1, UUID_B);
    pair_run(p, 20 * MS_PER_S);
    assert_non_null(stream_find(global_of_world(&p->v[1]), STR(UUID_B)));
    assert_null(stream_at_g2(p));
    world_restart(&p->v[1]);
    pair_run(p, MS_PER_MIN);
    assert_true(world_metric(&p->v[1], "tocsin_global_relay_requests_total") > 0);
    assert_null(stream_at_g2(p));
    pair_free(p);
}

static void a_node_with_another_secret_receives_nothing(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, "a different secret of sufficient length");

    (void)state;
    run_connected(p, 1);
    SEND_ALERT(&p->v[0], fra_e1, UUID_A, .seq = 1);
    run_without_g2(p, 3);
    assert_int_equal(stream_at_g2(p)->firing_n, 0);
    assert_false(stream_connected(stream_at_g2(p)));
    pair_free(p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(connected_nodes_send_no_requests),
        cmocka_unit_test(a_peer_relays_firing_suppression_and_resolve),
        cmocka_unit_test(a_relayed_update_is_not_confirmed_to_the_edge),
        cmocka_unit_test(a_relayed_edge_is_live_until_it_fails_and_grants_no_duty),
        cmocka_unit_test(a_node_receives_the_alerts_of_an_edge_that_has_failed),
        cmocka_unit_test(the_alert_limit_postpones_relayed_alerts),
        cmocka_unit_test(a_peer_does_not_restore_a_retired_site),
        cmocka_unit_test(a_node_with_another_secret_receives_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
