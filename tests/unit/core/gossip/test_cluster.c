/* Tests gossip in clusters of many nodes, over a simulated network with delays, packet loss and
 * partitions. */
#include "common/core/gossip/blocked_udp.h"
#include "tests/lib/gossip_net.h"
#include "tests/lib/test.h"

#include <stdlib.h>

static const int sizes[] = {2, 3, 5, 12, 32};

static void test_healthy_cluster_converges_and_stays_stable(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
        for (uint64_t seed = 1; seed <= 3; seed++) {
            struct gossip_net *net = gossip_net_new(seed, sizes[i], NULL, false);

            gossip_net_run(net, 5000);
            assert_int_equal(gossip_net_unaware_pairs(net), 0);
            gossip_net_run(net, 60000);
            assert_int_equal(gossip_net_unaware_pairs(net), 0);
            assert_int_equal(net->suspected, 0);
            assert_int_equal(net->deaths, 0);
            for (int k = 0; k < net->n; k++) {
                assert_int_equal(gossip_present(net->v[k].g), net->n);
                assert_int_equal(gossip_position(net->v[k].g), k);
                assert_int_equal(gossip_health(net->v[k].g), 0);
            }
            gossip_net_free(net);
        }
    }
}

/* Detection takes up to one probe round, one probe interval and the suspicion timeout. That timeout
 * falls from its maximum to its minimum once two other nodes confirm the suspicion, which takes a
 * few more probes. */
static void test_a_killed_node_is_declared_dead_in_time(void **state)
{
    static const struct {
        int n;
        int64_t within_ms;
    } cases[] = {{2, 8000}, {3, 9000}, {5, 20000}, {12, 20000}, {32, 20000}};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        int64_t worst = 0;

        for (uint64_t seed = 1; seed <= 5; seed++) {
            struct gossip_net *net = gossip_net_new(seed, cases[i].n, NULL, false);
            int64_t killed;

            gossip_net_run(net, 10000);
            gossip_net_kill(net, cases[i].n - 1);
            killed = net->now.mono_ms;
            while (gossip_net_count_seeing(net, cases[i].n - 1) > 0 &&
                   net->now.mono_ms - killed < 60000)
                gossip_net_run(net, 100);
            worst = max_i64(worst, net->now.mono_ms - killed);
            assert_int_equal(net->false_deaths, 0);
            assert_int_equal(net->deaths, cases[i].n - 1);
            /* No node declares the death before the minimum suspicion timeout. */
            assert_true(net->first_death_ms - killed >= 4000);
            gossip_net_free(net);
        }
        print_message("%d nodes: a dead one is dead to all after at most %d ms\n", cases[i].n,
                      (int)worst);
        assert_true(worst <= cases[i].within_ms);
    }
}

static int compare_i64(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

    return (x > y) - (x < y);
}

/* Kills the last `killed` nodes of a three-node cluster at a random time. Returns how long it takes
 * until every survivor has detected all deaths. */
static int64_t detection_time_ms(uint64_t seed, int killed)
{
    struct gossip_net *net = gossip_net_new(seed, 3, NULL, false);
    int64_t began, took;

    gossip_net_run(net, 10000 + rand_between(&net->rand, 0, 5000));
    began = net->now.mono_ms;
    for (int i = 3 - killed; i < 3; i++)
        gossip_net_kill(net, i);
    while ((gossip_net_count_seeing(net, 1) > 0 && killed > 1) ||
           gossip_net_count_seeing(net, 2) > 0)
        gossip_net_run(net, 20);
    took = net->now.mono_ms - began;
    assert_int_equal(net->false_deaths, 0);
    gossip_net_free(net);
    return took;
}

/* Whenever a node dies, detection takes at most one probe round, one failed probe and the suspicion
 * timeout. This limits how long a notification waits for a dead peer. With two dead nodes, no peer
 * helps with indirect probes, so probing takes longer. */
static void test_three_node_cluster_detects_deaths_in_time(void **state)
{
    static const struct {
        int killed;
        int64_t within_ms;
    } cases[] = {
        {1, 6750 + 200},
        {2, 7500}}; /* The extra 200 ms are for gossiping the death to the other survivor. */
    static int64_t ms[400];

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        for (uint64_t k = 0; k < ARRAY_SIZE(ms); k++)
            ms[k] = detection_time_ms(k + 1, cases[i].killed);
        qsort(ms, ARRAY_SIZE(ms), sizeof(ms[0]), compare_i64);
        print_message("%d of 3 killed: seen within %d ms, in 99 %% of all cases %d, in half %d\n",
                      cases[i].killed, (int)ms[ARRAY_SIZE(ms) - 1],
                      (int)ms[ARRAY_SIZE(ms) * 99 / 100], (int)ms[ARRAY_SIZE(ms) / 2]);
        assert_true(ms[ARRAY_SIZE(ms) - 1] <= cases[i].within_ms);
    }
}

static void test_briefly_paused_node_refutes_the_suspicion(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 5; seed++) {
        struct gossip_net *net = gossip_net_new(seed, 12, NULL, false);

        gossip_net_run(net, 10000);
        net->v[4].paused = true;
        gossip_net_run(net, 4000);
        net->v[4].paused = false;
        assert_true(net->suspected > 0);
        gossip_net_run(net, 20000);
        assert_int_equal(gossip_net_unaware_pairs(net), 0);
        assert_int_equal(net->deaths, 0);
        assert_true(net->v[4].accused > 0);
        assert_true(gossip_self(net->v[4].g)->incarnation > 1);
        gossip_net_free(net);
    }
}

static void test_long_paused_node_rejoins_without_accusing_peers(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 5; seed++) {
        struct gossip_net *net = gossip_net_new(seed, 6, NULL, false);

        gossip_net_run(net, 10000);
        net->v[2].paused = true;
        gossip_net_run(net, 40000);
        assert_int_equal(gossip_net_count_seeing(net, 2), 0);
        assert_int_equal(net->deaths, 5);
        net->v[2].paused = false;
        gossip_net_run(net, 1500);
        gossip_net_join(net, 2, 0); /* Rejoin, as automatic reconnection would. */
        gossip_net_run(net, 10000);
        assert_int_equal(gossip_net_unaware_pairs(net), 0);
        assert_int_equal(net->deaths, 5);
        gossip_net_free(net);
    }
}

static void partition_at(struct gossip_net *net, int first)
{
    for (int i = 0; i < net->n; i++)
        net->v[i].side = i >= first;
}

/* Nodes that consider each other dead do not exchange messages on their own, so the caller must
 * retry lost peers. One successful join reconnects the whole cluster. */
static void test_one_join_reconnects_a_partition(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 5; seed++) {
        struct gossip_net *net = gossip_net_new(seed, 10, NULL, false);

        gossip_net_run(net, 10000);
        partition_at(net, 4);
        gossip_net_run(net, 28000);
        assert_int_equal(net->false_deaths, 0);
        assert_true(net->deaths > 0);
        /* This only counts pairs on the same side of the partition. */
        assert_int_equal(gossip_net_unaware_pairs(net), 0);
        partition_at(net, 10);
        assert_true(gossip_net_unaware_pairs(net) > 0);
        gossip_net_join(net, 1, 6);
        gossip_net_run(net, 15000);
        assert_int_equal(gossip_net_unaware_pairs(net), 0);
        gossip_net_free(net);
    }
}

static void test_one_join_reconnects_after_dead_peers_are_removed(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 3; seed++) {
        struct gossip_net *net = gossip_net_new(seed, 10, NULL, false);

        gossip_net_run(net, 10000);
        partition_at(net, 5);
        gossip_net_run(net, 150000);
        for (int i = 5; i < 10; i++) {
            assert_false(gossip_net_sees(net, 0, i, GOSSIP_ALIVE));
            /* The dead node has been removed. */
            assert_true(gossip_find(net->v[0].g, str_from(gossip_net_name(i))) == NULL);
        }
        partition_at(net, 10);
        gossip_net_join(net, 7, 2);
        gossip_net_run(net, 15000);
        /* Gossip may miss a node, but state exchanges reach it. */
        for (int k = 0; k < 9 && gossip_net_unaware_pairs(net) > 0; k++)
            gossip_net_run(net, 15000);
        assert_int_equal(gossip_net_unaware_pairs(net), 0);
        gossip_net_free(net);
    }
}

static void test_discovery_forms_and_reconnects_the_cluster(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 5; seed++) {
        struct gossip_net *net = gossip_net_new(seed, 0, NULL, false);

        net->n = 9;
        for (int i = 0; i < net->n; i++)
            gossip_net_start(net, i, NULL, false);
        gossip_net_with_peers(net);
        gossip_net_run(net, 30000);
        assert_int_equal(gossip_net_unaware_pairs(net), 0);
        for (int i = 0; i < net->n; i++)
            assert_true(discovery_ready(net->v[i].discovery));
        partition_at(net, 3);
        gossip_net_run(net, 30000 + 60000 * (int64_t)(seed % 3));
        assert_true(net->deaths > 0);
        partition_at(net, 9);
        gossip_net_run(net, 40000);
        assert_int_equal(gossip_net_unaware_pairs(net), 0);
        for (int i = 0; i < net->n; i++)
            assert_int_equal(discovery_stats(net->v[i].discovery).failed, 0);
        gossip_net_free(net);
    }
}

static void test_packet_loss_causes_no_false_deaths(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 3; seed++) {
        struct gossip_net *net = gossip_net_new(seed, 16, NULL, false);

        gossip_net_run(net, 10000);
        net->loss_per_10000 = 1000;
        gossip_net_run(net, 180000);
        assert_int_equal(net->deaths, 0);
        gossip_net_free(net);
    }
}

/* Packets from node 0 to node 1 are lost, and the two cannot connect to each other. Indirect probes
 * keep both alive, and node 0's state reaches node 1 through the third node long before the next
 * regular exchange. */
static void test_one_way_partition_delays_state_only_by_seconds(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct gossip_net *net = gossip_net_new(seed, 3, NULL, false);
        uint64_t update;

        gossip_net_run(net, 10000);
        net->v[0].blocked_to = BIT(1);
        gossip_net_run(net, 10000);
        for (int k = 0; k < 3; k++) {
            net->v[0].state |= update = UINT64_C(256) << k;
            net->v[2].state |= update; /* Node 2 has received the update from node 0. */
            gossip_net_run(net, 10000);
            assert_true((net->v[1].state & update) != 0);
        }
        assert_int_equal(net->deaths, 0);
        gossip_net_free(net);
    }
}

static void test_tcp_pings_keep_a_node_without_udp_alive(void **state)
{
    struct gossip_net *net = gossip_net_new(7, 4, NULL, false);
    unsigned sent = 0;

    (void)state;
    gossip_net_run(net, 10000);
    net->v[3].drop_udp = true;
    gossip_net_run(net, 60000);
    assert_int_equal(net->deaths, 0);
    for (int i = 0; i < 3; i++)
        sent += net->v[i].only_tcp;
    assert_true(sent > 0);
    assert_non_null(gossip_next_without_udp(net->v[0].g, &(size_t){0}));
    net->v[3].drop_udp = false;
    gossip_net_run(net, 10000);
    assert_null(gossip_next_without_udp(net->v[0].g, &(size_t){0}));
    gossip_net_free(net);
}

static void test_leaving_node_is_marked_left_without_suspicion(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 3; seed++) {
        struct gossip_net *net = gossip_net_new(seed, 8, NULL, false);
        struct gossip_output out;

        gossip_net_run(net, 10000);
        gossip_output_init(&out, net->arena);
        gossip_leave(net->v[3].g, net->now, &out);
        gossip_net_apply_output(net, 3, &out);
        gossip_net_run(net, 3000);
        assert_int_equal(net->v[3].left_done, 1);
        for (int i = 0; i < 8; i++)
            assert_true(gossip_net_sees(net, i, 3, GOSSIP_LEFT));
        assert_int_equal(net->suspected, 0);
        gossip_net_free(net);
    }
}

static void test_restarted_node_rejoins_with_a_higher_incarnation(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 3; seed++) {
        struct gossip_net *net = gossip_net_new(seed, 5, NULL, false);

        gossip_net_run(net, 10000);
        gossip_net_kill(net, 4);
        gossip_net_run(net, 30000);
        assert_int_equal(gossip_net_count_seeing(net, 4), 0);
        gossip_net_start(net, 4, NULL, false);
        gossip_net_join(net, 4, 1);
        gossip_net_run(net, 5000);
        assert_int_equal(gossip_net_unaware_pairs(net), 0);
        assert_true(gossip_self(net->v[4].g)->incarnation > 1);
        gossip_net_free(net);
    }
}

static void broadcast(struct gossip_net *net, int from, char first, size_t n)
{
    char text[8192];
    struct gossip_output out;

    memset(text, first, sizeof(text));
    assert_true(n <= sizeof(text));
    gossip_output_init(&out, net->arena);
    assert_true(gossip_broadcast(net->v[from].g, net->now, GOSSIP_TO_ALL, STR_EMPTY,
                                 (struct str){.p = text, .n = n}, &out));
    gossip_net_apply_output(net, from, &out);
}

static void test_broadcasts_of_any_size_are_delivered(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 3; seed++) {
        struct gossip_net *net = gossip_net_new(seed, 3, NULL, false);

        gossip_net_run(net, 10000);
        broadcast(net, 0, 1, 100);
        broadcast(net, 0, 2, 8000);
        broadcast(net, 2, 3, 700);
        broadcast(net, 2, 4, 701);
        gossip_net_run(net, 2000);
        for (int i = 0; i < 3; i++) {
            assert_true(net->v[i].knows_message[2] || i == 0);
            assert_true(net->v[i].knows_message[4] || i == 2);
        }
        /* Small messages are only sent a few times to random peers. Reaching all nodes relies on
         * the application to forward new messages. */
        assert_true(net->v[1].knows_message[1] || net->v[2].knows_message[1]);
        assert_true(net->v[0].knows_message[3] || net->v[1].knows_message[3]);
        gossip_net_free(net);
    }
}

static void test_state_exchanges_reach_all_nodes(void **state)
{
    struct gossip_net *net = gossip_net_new(3, 8, NULL, false);

    (void)state;
    gossip_net_run(net, 400000);
    for (int i = 0; i < 8; i++)
        assert_int_equal(net->v[i].state, 0xff);
    gossip_net_free(net);
}

/* Verifies that the checks in gossip_net detect a broken cluster. With timeouts shorter than the
 * network latency, live nodes are suspected and declared dead. After a partition that the checks do
 * not know about, some live nodes do not see each other. */
static void test_checks_detect_a_broken_cluster(void **state)
{
    static const struct gossip_timing short_timeouts = {.probe_interval_ms = 30,
                                                        .probe_timeout_ms = 5,
                                                        .suspicion_mult = 1,
                                                        .suspicion_max_mult = 1,
                                                        .awareness_max = 1};
    struct gossip_net *net = gossip_net_new(5, 8, &short_timeouts, true);

    (void)state;
    net->allow_any_error = true;
    net->latency_min_ms = 40;
    net->latency_max_ms = 90;
    gossip_net_run(net, 20000);
    assert_true(net->suspected > 0);
    assert_true(net->false_deaths > 0);
    gossip_net_free(net);

    net = gossip_net_new(5, 8, NULL, false);
    gossip_net_run(net, 10000);
    partition_at(net, 4);
    gossip_net_run(net, 30000);
    for (int i = 0; i < 8; i++)
        net->v[i].side = 0;
    assert_true(gossip_net_unaware_pairs(net) > 0);
    gossip_net_free(net);
}

static void test_same_seed_gives_the_same_run(void **state)
{
    unsigned packets[2];

    (void)state;
    for (int i = 0; i < 2; i++) {
        struct gossip_net *net = gossip_net_new(11, 9, NULL, false);

        net->loss_per_10000 = 500;
        gossip_net_run(net, 20000);
        gossip_net_kill(net, 8);
        gossip_net_run(net, 20000);
        packets[i] = net->packets;
        gossip_net_free(net);
    }
    assert_int_equal(packets[0], packets[1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_healthy_cluster_converges_and_stays_stable),
        cmocka_unit_test(test_a_killed_node_is_declared_dead_in_time),
        cmocka_unit_test(test_three_node_cluster_detects_deaths_in_time),
        cmocka_unit_test(test_briefly_paused_node_refutes_the_suspicion),
        cmocka_unit_test(test_long_paused_node_rejoins_without_accusing_peers),
        cmocka_unit_test(test_one_join_reconnects_a_partition),
        cmocka_unit_test(test_one_join_reconnects_after_dead_peers_are_removed),
        cmocka_unit_test(test_discovery_forms_and_reconnects_the_cluster),
        cmocka_unit_test(test_packet_loss_causes_no_false_deaths),
        cmocka_unit_test(test_one_way_partition_delays_state_only_by_seconds),
        cmocka_unit_test(test_tcp_pings_keep_a_node_without_udp_alive),
        cmocka_unit_test(test_leaving_node_is_marked_left_without_suspicion),
        cmocka_unit_test(test_restarted_node_rejoins_with_a_higher_incarnation),
        cmocka_unit_test(test_broadcasts_of_any_size_are_delivered),
        cmocka_unit_test(test_state_exchanges_reach_all_nodes),
        cmocka_unit_test(test_checks_detect_a_broken_cluster),
        cmocka_unit_test(test_same_seed_gives_the_same_run),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
