/* Events at different edges of a cluster, with partitions, restarts and wrong clocks. */
#include "tests/unit/edge/senders/sender_site.h"

#include "common/base/rand.h"

#include <stdlib.h>

#define EDGES 3
#define KEYS_N 6
#define EDGE(i) cluster_net_node(net, i)

static struct cluster_net *start(int64_t skew_ms)
{
    struct cluster_net *net = cluster_net_new(EDGES, AM);

    cluster_net_federate(net, SITE_WITH(""));
    cluster_net_set_clock(net, 1, skew_ms);
    cluster_net_start_all(net);
    return net;
}

static void test_the_response_waits_until_the_peers_have_the_event(void **state UNUSED)
{
    struct cluster_net *net = start(0);

    for (size_t key = 0; key < 2; key++) {
        uint64_t request = trigger_with(EDGE(0), key, "P1", key == 0 ? 1 : 4000);

        while (status(EDGE(0), request) == 0)
            cluster_net_advance(net, 1);
        assert_int_equal(status(EDGE(0), request), 202);
        assert_true(firing(EDGE(1), key) != NULL && firing(EDGE(2), key) != NULL);
    }
    cluster_net_free(net);
}

static void test_a_silent_peer_delays_only_the_first_response(void **state UNUSED)
{
    struct cluster_net *net = start(0);
    uint64_t request;

    cluster_net_hold(net, 1, "tocsin/senders");
    request = trigger(EDGE(0), 1);
    cluster_net_advance(net, 1999);
    assert_int_equal(status(EDGE(0), request), 0);
    cluster_net_advance(net, 1);
    assert_int_equal(status(EDGE(0), request), 202);
    request = trigger(EDGE(0), 2);
    cluster_net_advance(net, 20);
    assert_int_equal(status(EDGE(0), request), 202);
    cluster_net_free(net);
}

static void test_the_later_event_wins_after_a_partition_with_any_clocks(void **state UNUSED)
{
    for (int64_t skew_ms = -MS_PER_DAY; skew_ms <= MS_PER_DAY; skew_ms += MS_PER_DAY) {
        struct cluster_net *net = start(skew_ms);

        cluster_net_partition(net, 1, true);
        (void)trigger(EDGE(0), 1);
        (void)resolve(EDGE(1), 2);
        (void)trigger(EDGE(0), 2);
        cluster_net_advance(net, MS_PER_S);
        (void)resolve(EDGE(1), 1);
        cluster_net_partition(net, 1, false);
        cluster_net_advance(net, MS_PER_MIN);
        for (size_t i = 0; i < EDGES; i++)
            assert_true(firing(EDGE(i), 1) == NULL && firing(EDGE(i), 2) != NULL);
        cluster_net_free(net);
    }
}

static void test_a_restarted_edge_does_not_forward_a_resolved_alert(void **state UNUSED)
{
    for (int shared = 0; shared <= 1; shared++) {
        struct cluster_net *net = start(0);
        struct fake_global g;

        cluster_net_partition(net, 0, shared == 0);
        (void)trigger(EDGE(0), 1);
        (void)trigger(EDGE(0), 2);
        cluster_net_advance(net, MS_PER_S);
        cluster_net_kill(net, 0);
        cluster_net_partition(net, 0, false);
        (void)resolve(EDGE(1), 1);
        cluster_net_advance(net, MS_PER_MIN);
        cluster_net_start(net, 0);
        fake_global_init(&g, "g1");
        for (int ms = 0; ms < 3000; ms++) {
            fake_globals_serve(&g, 1, EDGE(0));
            assert_true(fake_global_firing(&g) <= 1);
            cluster_net_advance(net, 1);
        }
        assert_true(fake_global_firing(&g) == 1 && firing(EDGE(0), 1) == NULL);
        fake_global_clear(&g);
        cluster_net_free(net);
    }
}

static void test_a_clock_jump_does_not_move_a_trigger_before_a_resolve(void **state UNUSED)
{
    struct cluster_net *net = start(0);

    (void)resolve(EDGE(0), 1);
    (void)trigger(EDGE(1), 1);
    cluster_net_advance(net, MS_PER_S);
    cluster_net_kill(net, 1);
    cluster_net_set_clock(net, 1, MS_PER_H);
    cluster_net_advance(net, MS_PER_S);
    cluster_net_start(net, 1);
    cluster_net_advance(net, MS_PER_MIN);
    assert_true(firing(EDGE(0), 1) != NULL && firing(EDGE(1), 1) != NULL);
    cluster_net_free(net);
}

static void test_an_edge_without_senders_receives_the_full_state(void **state UNUSED)
{
    struct cluster_net *net = start(0);

    cluster_net_kill(net, 2);
    for (size_t key = 0; key < 200; key++)
        (void)trigger_with(EDGE(0), key, "P1", 4000);
    cluster_net_federate(net, SITE);
    cluster_net_start(net, 2);
    cluster_net_advance(net, 20 * MS_PER_S);
    for (size_t key = 0; key < 200; key++)
        assert_non_null(firing(EDGE(2), key));
    cluster_net_free(net);
}

static void test_a_cluster_without_senders_exchanges_nothing(void **state UNUSED)
{
    struct cluster_net *net = cluster_net_new(2, AM);

    cluster_net_hold(net, 0, "tocsin/senders");
    cluster_net_start_all(net);
    cluster_net_advance(net, MS_PER_MIN);
    assert_int_equal(cluster_net_held(net), 0);
    cluster_net_free(net);
}

struct history {
    struct rand rand;
    bool down[EDGES], open[KEYS_N];
};

static void random_step(struct cluster_net *net, struct history *h)
{
    size_t i = rand_below(&h->rand, EDGES), key = rand_below(&h->rand, KEYS_N);
    uint64_t action = rand_below(&h->rand, 12);
    bool heads = rand_chance(&h->rand, 5000);

    if (h->down[i]) {
        cluster_net_start(net, i);
        h->down[i] = false;
    } else if (action == 0) {
        cluster_net_kill(net, i);
        h->down[i] = true;
    } else if (action <= 2) {
        cluster_net_partition(net, i, heads);
    } else if (action == 3) {
        cluster_net_hold(net, i, heads ? "tocsin/senders" : NULL);
    } else if (action <= 7) {
        (void)trigger_with(EDGE(i), key, heads ? "P1" : "P5", action == 4 ? 3000 : 1);
        h->open[key] = true;
    } else {
        (void)resolve(EDGE(i), key);
        h->open[key] = false;
    }
    cluster_net_advance(net, rand_between(&h->rand, MS_PER_S, 3 * MS_PER_S));
}

static void run_seed(uint64_t seed)
{
    struct history h = {0};
    struct cluster_net *net;

    rand_seed(&h.rand, seed);
    net = start(rand_between(&h.rand, -MS_PER_H, MS_PER_H));
    for (int step = 0; step < 60; step++)
        random_step(net, &h);
    for (size_t i = 0; i < EDGES; i++) {
        cluster_net_partition(net, i, false);
        cluster_net_hold(net, i, NULL);
        if (h.down[i])
            cluster_net_start(net, i);
    }
    cluster_net_advance(net, 2 * MS_PER_MIN);
    cluster_net_reverse_held(net);
    cluster_net_release_held(net);
    cluster_net_advance(net, 20 * MS_PER_S);
    for (size_t key = 0; key < KEYS_N; key++) {
        for (size_t i = 0; i < EDGES; i++) {
            const struct alert *a = firing(EDGE(i), key), *first = firing(EDGE(0), key);

            if ((a != NULL) != h.open[key] ||
                (a != NULL && (a->fp != first->fp || a->starts_wall_ms != first->starts_wall_ms)))
                fail_msg("seed %lu: edge %zu is wrong about key %zu (firing: %d, expected: %d)",
                         seed, i, key, a != NULL, h.open[key]);
        }
    }
    cluster_net_free(net);
}

static void test_all_edges_converge_on_the_last_event(void **state UNUSED)
{
    uint64_t seeds = str_eq_c(str_from(getenv("TOCSIN_LONG")), "1") ? 500 : 30;

    for (uint64_t seed = 1; seed <= seeds; seed++)
        run_seed(seed);
}

static void test_a_restart_without_peers_does_not_delay_new_alerts(void **state UNUSED)
{
    for (size_t posted = 0; posted <= 1; posted++) {
        struct cluster_net *net = start(0);
        struct fake_global g;

        (void)trigger(EDGE(0), 1);
        for (size_t i = 0; i < EDGES; i++)
            cluster_net_kill(net, i);
        cluster_net_start(net, 0);
        fake_global_init(&g, "g1");
        if (posted > 0)
            assert_int_equal(edge_post(EDGE(0), "[{\"labels\":{\"severity\":\"critical\"}}]"), 200);
        else
            cluster_net_advance(net, 3 * MS_PER_S);
        for (int ms = 0; ms < 500; ms++) {
            fake_globals_serve(&g, 1, EDGE(0));
            cluster_net_advance(net, 1);
        }
        assert_int_equal(fake_global_firing(&g), 1 + posted);
        fake_global_clear(&g);
        cluster_net_free(net);
    }
}

static void test_the_higher_severity_wins_after_a_partition(void **state UNUSED)
{
    struct cluster_net *net = start(0);

    cluster_net_partition(net, 1, true);
    (void)trigger(EDGE(0), 1);
    cluster_net_advance(net, MS_PER_S);
    (void)trigger_with(EDGE(1), 1, "P5", 1);
    cluster_net_partition(net, 1, false);
    cluster_net_advance(net, MS_PER_MIN);
    for (size_t i = 0; i < EDGES; i++)
        assert_str_eq(alert_label(firing(EDGE(i), 1), STR("severity")), "critical");
    cluster_net_free(net);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_response_waits_until_the_peers_have_the_event),
        cmocka_unit_test(test_a_silent_peer_delays_only_the_first_response),
        cmocka_unit_test(test_the_later_event_wins_after_a_partition_with_any_clocks),
        cmocka_unit_test(test_a_restarted_edge_does_not_forward_a_resolved_alert),
        cmocka_unit_test(test_a_clock_jump_does_not_move_a_trigger_before_a_resolve),
        cmocka_unit_test(test_an_edge_without_senders_receives_the_full_state),
        cmocka_unit_test(test_a_cluster_without_senders_exchanges_nothing),
        cmocka_unit_test(test_all_edges_converge_on_the_last_event),
        cmocka_unit_test(test_a_restart_without_peers_does_not_delay_new_alerts),
        cmocka_unit_test(test_the_higher_severity_wins_after_a_partition),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
