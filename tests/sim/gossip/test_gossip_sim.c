/* Tests the properties that a gossip cluster must have for any seed, using short versions of the
 * gossipsim experiments. */
#include "tests/lib/test.h"
#include "tests/sim/gossip/experiments.h"

#define RECONNECT_MS (10 * MS_PER_S)
#define TCP_TIMEOUT_MS (10 * MS_PER_S)
#define PROPAGATION_MS (5 * MS_PER_S)

/* ---- Failure detection ---- */

/* The lower bound is the time for a probe to fail plus the time that the suspect has to refute it.
 * The upper bound is the 99th percentile under memberlist's rules plus the time for gossip to
 * spread. */
static void all_nodes_detect_a_failure_in_time(void **state)
{
    static const struct {
        size_t nodes;
        uint64_t seeds;
    } cases[] = {{3, 10}, {8, 10}, {32, 4}, {128, 1}};
    const int64_t refused_ms = 750; /* The probe timeout, plus half of it for the TCP ping. */

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct runs r = {.nodes = cases[i].nodes, .first = 1, .seeds = cases[i].seeds};
        struct expect_death e = expect_death(r.nodes);
        int64_t propagation_ms = expect_serf_ms(r.nodes, 0.9999, 0);
        struct detection d = {0};

        detect(&r, 1, &d);
        print_message("%zu nodes: suspected after %ld ms, dead to all after %ld ms, at most\n",
                      r.nodes, samples_at(&d.suspected, 1000), samples_at(&d.all_dead, 1000));
        assert_true(samples_at(&d.suspected, 0) >= refused_ms);
        assert_true(samples_at(&d.suspected, 1000) <= e.suspected_ms[1] + MS_PER_S);
        assert_true(samples_at(&d.dead, 0) >= refused_ms + expect_suspicion_ms(r.nodes, 2));
        assert_true(samples_at(&d.all_dead, 1000) <= e.dead_ms[1] + propagation_ms + MS_PER_S);
        assert_int_equal(d.false_deaths, 0);
        /* A peer's failure must not worsen any survivor's health score. */
        assert_int_equal(samples_at(&d.health, 1000), 0);
        detection_clear(&d);
    }
}

/* ---- False positives ---- */

static struct accusations count_false_positives(size_t nodes, uint64_t seeds,
                                                const struct strain *s, enum variant v)
{
    struct runs r = {.nodes = nodes, .first = 1, .seeds = seeds};
    struct accusations a = {0};

    accuse(&r, s, v, &a);
    return a;
}

static void healthy_cluster_suspects_no_node(void **state)
{
    struct strain few = {.ms = 2 * MS_PER_H}, many = {.ms = 15 * MS_PER_MIN};
    struct accusations a = count_false_positives(3, 1, &few, LIFEGUARD),
                       b = count_false_positives(32, 1, &many, LIFEGUARD);

    (void)state;
    assert_int_equal(a.claims + a.suspected + b.claims + b.suspected, 0);
}

static void packet_loss_causes_no_false_positives(void **state)
{
    struct strain s = {.loss_per_10000 = 1000, .ms = 5 * MS_PER_MIN};

    (void)state;
    assert_int_equal(count_false_positives(32, 2, &s, LIFEGUARD).claims, 0);
}

static void each_lifeguard_feature_reduces_false_positives(void **state)
{
    struct strain s = {.starved = 4,
                       .how = GOSSIP_SIM_HELD,
                       .together = true,
                       .stall_ms = 16384,
                       .run_ms = 4096,
                       .ms = 2 * MS_PER_MIN};
    uint64_t claims[VARIANTS];

    (void)state;
    for (enum variant v = 0; v < VARIANTS; v++) {
        claims[v] = count_false_positives(32, 2, &s, v).claims;
        print_message("%s: %lu claims\n", variant_name(v), claims[v]);
    }
    assert_true(claims[LIFEGUARD] < claims[NO_HEALTH]);
    assert_true(claims[LIFEGUARD] < claims[NO_CONFIRMATIONS]);
    assert_true(claims[NO_HEALTH] < claims[PLAIN_SWIM]);
    assert_true(claims[NO_CONFIRMATIONS] < claims[PLAIN_SWIM]);
    assert_true(10 * claims[LIFEGUARD] < claims[PLAIN_SWIM]);
}

static void stalled_node_does_not_declare_peers_dead(void **state)
{
    struct strain s = {.starved = 4,
                       .how = GOSSIP_SIM_HALTED,
                       .stall_ms = 10 * MS_PER_S,
                       .run_ms = 5,
                       .ms = 2 * MS_PER_MIN};

    (void)state;
    assert_int_equal(count_false_positives(32, 2, &s, LIFEGUARD).claims, 0);
    /* Without Lifeguard, the same stalls cause false positives. */
    assert_true(count_false_positives(32, 2, &s, PLAIN_SWIM).claims > 0);
}

/* ---- Silences ---- */

static void silence_reaches_all_nodes_in_time(void **state)
{
    static const size_t nodes[] = {3, 8, 12, 128};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(nodes); i++) {
        struct runs r = {.nodes = nodes[i], .first = 1, .seeds = 1};
        struct spread s = {0};

        spread_one(&r, nodes[i] < 128 ? 40 : 5, 0, &s);
        assert_int_equal(s.missed, 0);
        assert_true(samples_at(&s.all_ms, 1000) <= expect_serf_ms(nodes[i], 0.9999, 0));
        spread_clear(&s);
    }
}

static void thousand_silences_reach_all_nodes_within_a_second(void **state)
{
    struct runs r = {.nodes = 8, .first = 1, .seeds = 1};
    struct spread s = {0};

    (void)state;
    spread_many(&r, 1000, &s);
    assert_int_equal(s.all_ms.n, 1);
    assert_true(samples_at(&s.all_ms, 1000) <= MS_PER_S);
    spread_clear(&s);
}

static void silences_converge_and_stay_expired_after_a_partition(void **state)
{
    struct split s = {.ms = 3 * MS_PER_MIN, .clocks_ms = 5 * MS_PER_MIN, .restarts = true};
    struct runs r = {.nodes = 8, .first = 1, .seeds = 2};
    struct healing h = {0};

    (void)state;
    heal(&r, &s, &h);
    print_message("%lu writes, %lu silences changed on both sides; equal %ld ms after the heal\n",
                  h.writes, h.conflicts, samples_at(&h.equal_ms, 1000));
    assert_true(h.conflicts > 0 && h.ends > 0);
    assert_int_equal(h.unequal, 0);
    assert_int_equal(h.lost, 0);
    assert_int_equal(h.resurrected, 0);
    assert_int_equal(h.went_back, 0);
    assert_true(samples_at(&h.equal_ms, 1000) <= RECONNECT_MS + TCP_TIMEOUT_MS + PROPAGATION_MS);
    healing_clear(&h);
}

/* ---- Determinism ---- */

static void same_seed_produces_the_same_run(void **state)
{
    struct runs r = {.nodes = 5, .first = 7, .seeds = 1};
    struct traffic t[2];

    (void)state;
    for (int i = 0; i < 2; i++)
        traffic(&r, 1, MS_PER_MIN, &t[i]);
    assert_true(t[0].packet_bytes == t[1].packet_bytes && t[0].packets == t[1].packets &&
                t[0].conn_bytes == t[1].conn_bytes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_nodes_detect_a_failure_in_time),
        cmocka_unit_test(healthy_cluster_suspects_no_node),
        cmocka_unit_test(packet_loss_causes_no_false_positives),
        cmocka_unit_test(each_lifeguard_feature_reduces_false_positives),
        cmocka_unit_test(stalled_node_does_not_declare_peers_dead),
        cmocka_unit_test(silence_reaches_all_nodes_in_time),
        cmocka_unit_test(thousand_silences_reach_all_nodes_within_a_second),
        cmocka_unit_test(silences_converge_and_stay_expired_after_a_partition),
        cmocka_unit_test(same_seed_produces_the_same_run),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
