/* Tests peer discovery: which addresses a node joins, and when the cluster counts as settled. */
#include "tests/lib/gossip_solo.h"

#include "common/core/gossip/gossip_metrics.h"

static size_t count_joins(const struct solo *s)
{
    size_t n = 0;

    for (size_t i = 0; i < s->out.ops_n; i++)
        n += s->out.ops[i].what == GOSSIP_CONN_OPEN;
    return n;
}

/* Forwards the pending gossip events to discovery, as the cluster driver does, and clears the
 * output. */
static void forward_events(struct discovery *p, struct solo *s)
{
    for (size_t i = 0; i < s->out.events_n; i++)
        discovery_event(p, s->now, &s->out.events[i]);
    forget(s);
}

static void fail_all_joins(struct discovery *p, struct solo *s)
{
    size_t n = s->out.ops_n;

    for (size_t i = 0; i < n; i++)
        gossip_conn_closed(s->g, s->now, s->out.ops[i].id, STR("refused"), &s->out);
    forward_events(p, s);
}

static void test_configured_peers_are_joined_until_they_are_peers(void **state)
{
    struct solo *s = solo();
    struct discovery *p = discovery_new((struct discovery_options){0}, s->now);
    struct gossip_address v[] = {address_of(1), address_of(2), address_of(3)};

    (void)state;
    assert_true(discovery_tick(p, s->now, s->g, &s->out));
    assert_false(discovery_tick(p, s->now, s->g, &s->out));
    discovery_resolved(p, s->now, s->g, v, 3, &s->out);
    assert_int_equal(count_joins(s), 2); /* The node skips its own address. */
    discovery_resolved(p, s->now, s->g, v, 3, &s->out);
    assert_int_equal(count_joins(s), 2); /* Joins in progress are not repeated. */
    fail_all_joins(p, s);
    assert_int_equal(discovery_stats(p).refreshes_failed, 2);
    assert_int_equal(discovery_stats(p).failed, 2);
    solo_receive_alive(s, 2, 1);
    forward_events(p, s);
    assert_int_equal(discovery_stats(p).failed, 1);
    s->now.mono_ms += 15000;
    assert_true(discovery_tick(p, s->now, s->g, &s->out));
    assert_int_equal(count_joins(s), 1); /* A reconnection attempt is due. */
    fail_all_joins(p, s);
    assert_int_equal(discovery_stats(p).reconnections_failed, 1);
    discovery_resolved(p, s->now, s->g, v, 3, &s->out);
    /* The known peer is joined too, because no state exchange has succeeded yet. */
    assert_int_equal(count_joins(s), 2);
    discovery_event(p, s->now, &(struct gossip_event){.kind = GOSSIP_JOIN_OK, .address = v[1]});
    fail_all_joins(p, s);
    discovery_resolved(p, s->now, s->g, v, 3, &s->out);
    assert_int_equal(count_joins(s), 1);
    assert_true(gossip_address_eq(&s->out.ops[0].to, &v[2]));
    discovery_free(p);
    done(s);
}

static void test_live_peer_does_not_count_as_failed_during_a_join(void **state)
{
    struct solo *s = solo();
    struct discovery *p = discovery_new((struct discovery_options){0}, s->now);
    struct gossip_address configured = address_of(2);

    (void)state;
    solo_receive_alive(s, 2, 1); /* The peer has contacted this node first. */
    forward_events(p, s);
    discovery_resolved(p, s->now, s->g, &configured, 1, &s->out);
    assert_int_equal(count_joins(s), 1);
    assert_int_equal(discovery_stats(p).failed, 0);
    fail_all_joins(p, s);
    assert_int_equal(discovery_stats(p).failed, 0);
    solo_receive_accusation(s, WIRE_DEAD, STR("n2"), 1, "n3");
    forward_events(p, s);
    assert_int_equal(discovery_stats(p).failed, 1);
    discovery_free(p);
    done(s);
}

static void test_lost_peer_is_retried_until_it_returns_or_times_out(void **state)
{
    struct solo *s = solo();
    struct discovery *p =
        discovery_new((struct discovery_options){.reconnect_timeout_ms = 60000}, s->now);

    (void)state;
    with_peers(s, 3);
    solo_receive_accusation(s, WIRE_DEAD, STR("n2"), 1, "n4");
    solo_receive_accusation(s, WIRE_DEAD, STR("n3"), 1,
                            "n3"); /* A peer that left gracefully is also retried. */
    forward_events(p, s);
    assert_int_equal(discovery_stats(p).failed, 2);
    for (int i = 1; i <= 6; i++) {
        s->now.mono_ms = T0 + 10 * MS_PER_S * i;
        (void)discovery_tick(p, s->now, s->g, &s->out);
        assert_int_equal(count_joins(s), i <= 3 ? 2 : 1);
        fail_all_joins(p, s);
        if (i == 3) {
            solo_receive_alive(s, 3, 2);
            forward_events(p, s);
        }
    }
    assert_int_equal(discovery_stats(p).given_up, 0);
    s->now.mono_ms = T0 + 70001;
    (void)discovery_tick(p, s->now, s->g, &s->out);
    assert_int_equal(count_joins(s), 0);
    assert_int_equal(discovery_stats(p).given_up, 1);
    assert_int_equal(discovery_stats(p).failed, 0);
    discovery_free(p);
    done(s);
}

static void test_new_peer_at_the_same_address_stops_reconnection(void **state)
{
    struct solo *s = solo();
    struct discovery *p = discovery_new((struct discovery_options){0}, s->now);

    (void)state;
    with_peers(s, 1);
    solo_receive_alive_at(s, STR("again"), 1, address_of(2), STR_EMPTY);
    solo_receive_accusation(s, WIRE_DEAD, STR("n2"), 1, "again");
    forward_events(p, s);
    assert_int_equal(discovery_stats(p).failed, 1);
    s->now.mono_ms += 10000;
    (void)discovery_tick(p, s->now, s->g, &s->out);
    assert_int_equal(count_joins(s), 0);
    assert_int_equal(discovery_stats(p).failed, 0);
    discovery_free(p);
    done(s);
}

static void test_old_address_of_a_moved_peer_is_not_retried(void **state)
{
    struct solo *s = solo();
    struct discovery *p = discovery_new((struct discovery_options){0}, s->now);

    (void)state;
    with_peers(s, 2);
    solo_receive_accusation(s, WIRE_DEAD, STR("n2"), 1, "n3");
    solo_receive_accusation(s, WIRE_DEAD, STR("n3"), 1, "me");
    forward_events(p, s);
    assert_int_equal(discovery_stats(p).failed, 2);
    solo_receive_alive_at(s, STR("n2"), 1, address_of(77), STR_EMPTY);
    forward_events(p, s);
    assert_int_equal(discovery_stats(p).failed, 1);
    s->now.mono_ms += 10000;
    (void)discovery_tick(p, s->now, s->g, &s->out);
    assert_int_equal(count_joins(s), 1);
    assert_int_equal(s->out.ops[0].to.bytes[3], 3);
    discovery_free(p);
    done(s);
}

static void test_list_of_failed_peers_is_limited(void **state)
{
    struct solo *s = solo();
    struct discovery *p = discovery_new((struct discovery_options){0}, s->now);
    struct gossip_event e = {.kind = GOSSIP_GONE};

    (void)state;
    for (unsigned i = 0; i < DISCOVERY_FAILED_MAX + 10; i++) {
        e.address = (struct gossip_address){
            .n = 4, .bytes = {10, 1, (uint8_t)(i >> 8), (uint8_t)i}, .port = 9094};
        s->now.mono_ms++;
        discovery_event(p, s->now, &e);
    }
    assert_int_equal(discovery_stats(p).failed, DISCOVERY_FAILED_MAX);
    assert_int_equal(discovery_stats(p).evicted, 10);
    discovery_free(p);
    done(s);
}

static void test_settling_waits_for_a_stable_peer_count(void **state)
{
    static const struct {
        int64_t joins_until_ms; /* A new peer joins every second until this time. */
        int64_t ready_ms;
    } cases[] = {{0, 10000}, {5000, 14000}, {200000, 60000}};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct solo *s = solo();
        struct discovery *p = discovery_new((struct discovery_options){0}, s->now);
        int next = 2;

        for (int64_t t = 0; !discovery_ready(p); t += 500) {
            s->now.mono_ms = T0 + t;
            if (t % 1000 == 0 && t <= cases[i].joins_until_ms && t > 0)
                solo_receive_alive(s, next++, 1);
            (void)discovery_tick(p, s->now, s->g, &s->out);
            forget(s);
            assert_int_equal(discovery_ready(p), t >= cases[i].ready_ms);
        }
        discovery_free(p);
        done(s);
    }
}

/* Alertmanager peers do not count toward the expected number of nodes. */
static void test_settling_waits_for_the_expected_nodes(void **state)
{
    static const struct {
        size_t expected;
        int64_t joins_ms; /* When the second tocsin node joins, or -1 for never. */
        int64_t ready_ms;
    } cases[] = {{0, -1, 10000},    {1, -1, 10000},   {2, -1, 60000},
                 {2, 20000, 28000}, {2, 1000, 10000}, {3, 1000, 60000}};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct solo *s = solo();
        struct discovery *p = discovery_new((struct discovery_options){0}, s->now);

        discovery_expect(p, cases[i].expected);
        solo_receive_alive(s, 9, 1);
        for (int64_t t = 0; !discovery_ready(p); t += 500) {
            s->now.mono_ms = T0 + t;
            if (t == cases[i].joins_ms)
                solo_receive_alive_at(s, STR("ours"), 1, address_of(2), STR(GOSSIP_TOCSIN_META));
            (void)discovery_tick(p, s->now, s->g, &s->out);
            forget(s);
            assert_int_equal(discovery_ready(p), t >= cases[i].ready_ms);
        }
        discovery_free(p);
        done(s);
    }
}

/* Settling waits for slow name resolution and slow peers, because those peers may know which
 * notifications have been sent in the meantime. */
static void test_settling_waits_for_joins_to_configured_peers(void **state)
{
    static const struct {
        int64_t resolved_ms, answered_ms, ready_ms;
        bool ok;
    } cases[] = {{0, 0, 10000, true},         {0, 0, 10000, false},
                 {0, 11000, 12000, true},     {0, 11000, 12000, false},
                 {13000, 13500, 14000, true}, {90000, 90000, 60000, true}};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct solo *s = solo();
        struct discovery *p =
            discovery_new((struct discovery_options){.has_configured_peers = true}, s->now);
        struct gossip_address v[] = {address_of(1), address_of(2)};

        if (cases[i].ok) /* A node that responds is already a peer by then. */
            solo_receive_alive(s, 2, 1);
        for (int64_t t = 0; !discovery_ready(p); t += 500) {
            s->now.mono_ms = T0 + t;
            if (t == cases[i].resolved_ms)
                discovery_resolved(p, s->now, s->g, v, 2, &s->out);
            if (t == cases[i].answered_ms)
                discovery_event(p, s->now,
                                &(struct gossip_event){.kind = cases[i].ok ? GOSSIP_JOIN_OK
                                                                           : GOSSIP_JOIN_FAILED,
                                                       .address = v[1]});
            (void)discovery_tick(p, s->now, s->g, &s->out);
            forget(s);
            assert_int_equal(discovery_ready(p), t >= cases[i].ready_ms);
        }
        discovery_free(p);
        done(s);
    }
}

/* Settling is delayed if no other node is found, because the DNS server may still be starting. A
 * join may also reach only the local node, because the host's name can resolve to an address other
 * than the advertised one. */
static void test_settling_is_delayed_if_no_other_node_is_found(void **state)
{
    static const struct {
        uint8_t found; /* Last byte of the resolved address, or 0 if none. */
        int64_t found_ms;
        enum gossip_event_kind answer;
        int64_t ready_ms;
    } cases[] = {{0, 0, GOSSIP_JOIN_FAILED, 16000},
                 {1, 0, GOSSIP_JOIN_FAILED, 16000}, /* The node's own address is not tried. */
                 {99, 0, GOSSIP_JOIN_OK, 16000},    /* The join reaches only the local node. */
                 {2, 0, GOSSIP_JOIN_FAILED, 10000},
                 {2, 12000, GOSSIP_JOIN_FAILED, 12000}};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct solo *s = solo();
        struct discovery *p =
            discovery_new((struct discovery_options){.has_configured_peers = true}, s->now);
        struct gossip_address a = address_of(cases[i].found);

        for (int64_t t = 0; !discovery_ready(p); t += 500) {
            s->now.mono_ms = T0 + t;
            if (t % 4000 == 0) {
                size_t n = cases[i].found != 0 && t >= cases[i].found_ms;

                discovery_resolved(p, s->now, s->g, &a, n, &s->out);
                if (count_joins(s) > 0)
                    discovery_event(p, s->now,
                                    &(struct gossip_event){.kind = cases[i].answer, .address = a});
            }
            (void)discovery_tick(p, s->now, s->g, &s->out);
            forget(s);
            assert_int_equal(discovery_ready(p), t >= cases[i].ready_ms);
        }
        discovery_free(p);
        done(s);
    }
}

/* Settling is delayed while peers have this node's name at another address, because they may not
 * yet have noticed that the previous instance is gone. The delay is limited, because another live
 * machine may have the same name. */
static void test_settling_waits_until_peers_accept_this_node(void **state)
{
    static const struct {
        enum gossip_event_kind first, then;
        int64_t ready_ms;
    } cases[] = {{GOSSIP_JOIN_OK, GOSSIP_JOIN_OK, 10000},
                 {GOSSIP_JOIN_NAME_CONFLICT, GOSSIP_JOIN_OK, 16000},
                 {GOSSIP_JOIN_NAME_CONFLICT, GOSSIP_JOIN_NAME_CONFLICT, 16000}};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct solo *s = solo();
        struct discovery *p =
            discovery_new((struct discovery_options){.has_configured_peers = true}, s->now);
        struct gossip_address a = address_of(2);

        solo_receive_alive(s, 2, 1);
        for (int64_t t = 0; !discovery_ready(p); t += 500) {
            s->now.mono_ms = T0 + t;
            if (discovery_tick(p, s->now, s->g, &s->out)) {
                forget(s);
                discovery_resolved(p, s->now, s->g, &a, 1, &s->out);
                if (count_joins(s) > 0)
                    discovery_event(
                        p, s->now,
                        &(struct gossip_event){.kind = t == 0 ? cases[i].first : cases[i].then,
                                               .address = a});
            }
            forget(s);
            assert_int_equal(discovery_ready(p), t >= cases[i].ready_ms);
        }
        discovery_free(p);
        done(s);
    }
}

static void test_standalone_node_needs_to_settle_only_after_a_pause(void **state)
{
    static const struct gossip_event paused = {.kind = GOSSIP_PROCESS_PAUSED};
    struct solo *s = solo();
    struct discovery *p =
        discovery_new((struct discovery_options){.skip_initial_settle = true}, s->now);

    (void)state;
    assert_true(discovery_ready(p));
    /* A pause is only reported if other nodes have joined. */
    discovery_event(p, s->now, &paused);
    for (int64_t t = 0; t <= 10000; t += 500) {
        assert_false(discovery_ready(p));
        s->now.mono_ms = T0 + t;
        (void)discovery_tick(p, s->now, s->g, &s->out);
    }
    assert_true(discovery_ready(p));
    discovery_free(p);
    done(s);
}

static void test_cluster_settles_again_after_a_pause(void **state)
{
    static const struct gossip_event paused = {.kind = GOSSIP_PROCESS_PAUSED};
    (void)state;
    for (int waits = 0; waits < 2; waits++) {
        struct solo *s = solo();
        struct discovery *p =
            discovery_new((struct discovery_options){.settle_timeout_ms = waits ? 0 : -1}, s->now);

        for (int64_t t = 0; t <= 10000; t += 500) {
            s->now.mono_ms = T0 + t;
            (void)discovery_tick(p, s->now, s->g, &s->out);
        }
        assert_true(discovery_ready(p));
        discovery_expect(p, 3); /* Missing expected nodes do not delay settling after a pause. */
        discovery_event(p, s->now, &paused);
        assert_int_equal(discovery_ready(p), !waits);
        for (int64_t t = 0; t <= 10000; t += 500) {
            s->now.mono_ms = T0 + 10000 + t;
            (void)discovery_tick(p, s->now, s->g, &s->out);
            assert_int_equal(discovery_ready(p), !waits || t >= 10000);
        }
        discovery_free(p);
        done(s);
    }
}

static void test_repeated_pauses_do_not_block_settling_forever(void **state)
{
    static const struct gossip_event paused = {.kind = GOSSIP_PROCESS_PAUSED};
    struct solo *s = solo();
    struct discovery *p = discovery_new((struct discovery_options){0}, s->now);

    (void)state;
    for (int64_t t = 0; t < MS_PER_MIN; t += 5000) {
        s->now.mono_ms = T0 + t;
        (void)discovery_tick(p, s->now, s->g, &s->out);
        assert_false(discovery_ready(p));
        discovery_event(p, s->now, &paused);
    }
    s->now.mono_ms = T0 + MS_PER_MIN;
    (void)discovery_tick(p, s->now, s->g, &s->out);
    assert_true(discovery_ready(p));
    discovery_free(p);
    done(s);
}

static void test_metrics_reflect_cluster_events(void **state)
{
    static const char *const lines[] = {
        "alertmanager_cluster_members 3\n",
        "alertmanager_cluster_failed_peers 1\n",
        "alertmanager_peer_position 0\n",
        "alertmanager_cluster_peers_left_total 1\n",
        "alertmanager_cluster_peer_info{peer=\"me\"} 1\n",
        "alertmanager_cluster_alive_messages_total{peer=\"n3\"} 2\n",
        "alertmanager_cluster_pings_seconds_bucket{peer=\"n3\",le=\"0.005\"} 0\n",
        "alertmanager_cluster_pings_seconds_bucket{peer=\"n3\",le=\"+Inf\"} 0\n",
        "alertmanager_cluster_messages_received_total{msg_type=\"update\"} 1\n",
        "alertmanager_cluster_messages_received_size_total{msg_type=\"update\"} 5\n",
        "tocsin_gossip_nodes{state=\"dead\"} 1\n",
        "tocsin_gossip_refused_total{reason=\"malformed\"} 1\n",
    };
    struct solo *s = solo();
    struct discovery *p =
        discovery_new((struct discovery_options){.settle_timeout_ms = -1}, s->now);
    struct wire_message user = {.type = WIRE_USER, .user = STR("hello")};
    struct gossip_address from = address_of(3);
    struct metrics m;
    struct buf b;

    (void)state;
    assert_true(discovery_ready(p));
    with_peers(s, 3);
    solo_receive_alive(s, 3, 1);
    solo_receive_accusation(s, WIRE_DEAD, STR("n2"), 1, "n3");
    solo_receive_packet(s, 3, &user);
    gossip_packet(s->g, s->now, &from, STR("\xff"), &s->out);
    forward_events(p, s);
    buf_init(&b, 0);
    metrics_init(&m, &b);
    gossip_metrics(&m, s->g, p, s->arena);
    for (size_t i = 0; i < ARRAY_SIZE(lines); i++)
        if (!str_contains(buf_str(&b), str_from(lines[i])))
            fail_msg("no line %s in\n%s", lines[i], b.p);
    buf_clear(&b);
    discovery_free(p);
    done(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_configured_peers_are_joined_until_they_are_peers),
        cmocka_unit_test(test_live_peer_does_not_count_as_failed_during_a_join),
        cmocka_unit_test(test_lost_peer_is_retried_until_it_returns_or_times_out),
        cmocka_unit_test(test_new_peer_at_the_same_address_stops_reconnection),
        cmocka_unit_test(test_old_address_of_a_moved_peer_is_not_retried),
        cmocka_unit_test(test_list_of_failed_peers_is_limited),
        cmocka_unit_test(test_metrics_reflect_cluster_events),
        cmocka_unit_test(test_cluster_settles_again_after_a_pause),
        cmocka_unit_test(test_repeated_pauses_do_not_block_settling_forever),
        cmocka_unit_test(test_settling_waits_for_a_stable_peer_count),
        cmocka_unit_test(test_settling_waits_for_the_expected_nodes),
        cmocka_unit_test(test_settling_waits_for_joins_to_configured_peers),
        cmocka_unit_test(test_settling_is_delayed_if_no_other_node_is_found),
        cmocka_unit_test(test_settling_waits_until_peers_accept_this_node),
        cmocka_unit_test(test_standalone_node_needs_to_settle_only_after_a_pause),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
