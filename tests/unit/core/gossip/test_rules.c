/* Tests the membership rules on a single node: when a peer is alive, suspected, dead or has left,
 * and how probes detect this. */
#include "tests/lib/gossip_solo.h"

#include "common/core/gossip/timing.h"

/* ---- formulas ---- */

static void test_formulas_agree_with_memberlist(void **state)
{
    static const struct {
        size_t n;
        size_t limit;
        int64_t min_ms, push_pull_ms;
    } cases[] = {
        {1, 4, 4000, 60000},     {3, 4, 4000, 60000},       {9, 4, 4000, 60000},
        {10, 8, 4000, 60000},    {32, 8, 6020, 60000},      {33, 8, 6072, 120000},
        {64, 8, 7224, 120000},   {65, 8, 7248, 180000},     {99, 8, 7980, 180000},
        {100, 12, 8000, 180000}, {1000, 16, 12000, 360000},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_int_equal(timing_transmit_limit(4, cases[i].n), cases[i].limit);
        assert_int_equal(timing_suspicion_min_ms(4, cases[i].n, 1000), cases[i].min_ms);
        assert_int_equal(timing_push_pull_ms(60000, cases[i].n), cases[i].push_pull_ms);
    }
    assert_int_equal(timing_suspicion_ms(0, 2, 4000, 24000), 24000);
    /* 24000 - 20000 * ln(2) / ln(3) */
    assert_int_equal(timing_suspicion_ms(1, 2, 4000, 24000), 11381);
    assert_int_equal(timing_suspicion_ms(2, 2, 4000, 24000), 4000);
    assert_int_equal(timing_suspicion_ms(0, 0, 4000, 24000), 4000);
}

/* Application messages have a higher transmit limit, because with memberlist's limit one message in
 * ten misses a node in an eight-node cluster. */
static void test_application_messages_have_a_higher_transmit_limit(void **state)
{
    static const struct {
        unsigned mult;
        size_t n, limit;
    } cases[] = {
        {3, 1, 3},    {3, 3, 3},     {3, 4, 3},    {3, 5, 9},      {3, 7, 9},   {3, 8, 10},
        {3, 9, 10},   {3, 20, 10},   {3, 21, 11},  {3, 54, 11},    {3, 55, 12}, {3, 99, 12},
        {3, 128, 12}, {3, 1000, 14}, {16, 32, 32}, {64, 128, 192},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_int_equal(timing_send_limit(cases[i].mult, cases[i].n, 3), cases[i].limit);
    assert_int_equal(timing_send_limit(3, 7, 6), 3); /* A single gossip round reaches all peers. */
}

/* ---- alive messages ---- */

static void test_alive_message_needs_a_higher_incarnation(void **state)
{
    struct solo *s = solo();

    (void)state;
    solo_receive_alive(s, 2, 0); /* A live node never uses incarnation 0. */
    assert_null(gossip_find(s->g, STR("n2")));
    solo_receive_alive(s, 2, 1);
    assert_int_equal(events(s, GOSSIP_JOINED), 1);
    solo_receive_alive(s, 2, 1);
    solo_receive_alive(s, 2, 1);
    assert_int_equal(events(s, GOSSIP_JOINED), 1);
    solo_receive_alive_at(s, STR("n2"), 2, address_of(2), STR("tocsin/1 x"));
    assert_int_equal(events(s, GOSSIP_UPDATED), 1);
    assert_true(gossip_find(s->g, STR("n2"))->is_tocsin);
    solo_receive_alive_at(s, STR("n2"), 1, address_of(2), STR("old"));
    assert_str_eq(gossip_find(s->g, STR("n2"))->meta, "tocsin/1 x");
    assert_int_equal(gossip_present(s->g), 2);
    done(s);
}

static void test_invalid_node_names_and_addresses_are_rejected(void **state)
{
    static const uint8_t v6_multicast[16] = {0xff, 2};
    struct gossip_address a = address_of(2), none = {0};
    struct solo *s = solo();
    char longest[256];

    (void)state;
    memset(longest, 'x', sizeof(longest));
    solo_receive_alive_at(s, STR_EMPTY, 1, a, STR_EMPTY);
    solo_receive_alive_at(s, STR("a\nb"), 1, a, STR_EMPTY);
    solo_receive_alive_at(s, STR("\xff"), 1, a, STR_EMPTY);
    solo_receive_alive_at(s, STR("n"), 1, none, STR_EMPTY);
    solo_receive_alive_at(s, STR("n"), 1, (struct gossip_address){.n = 4, .port = 1}, STR_EMPTY);
    a.port = 0;
    solo_receive_alive_at(s, STR("n"), 1, a, STR_EMPTY);
    a = (struct gossip_address){.n = 4, .bytes = {224, 0, 0, 1}, .port = 1};
    solo_receive_alive_at(s, STR("n"), 1, a, STR_EMPTY);
    a = (struct gossip_address){.n = 16, .port = 1};
    memcpy(a.bytes, v6_multicast, sizeof(v6_multicast));
    solo_receive_alive_at(s, STR("n"), 1, a, STR_EMPTY);
    assert_int_equal(gossip_stats(s->g).rejected[GOSSIP_BAD_NODE], 8);
    solo_receive_alive_at(s, (struct str){.p = longest, .n = 256}, 1, address_of(2), STR_EMPTY);
    assert_int_equal(gossip_stats(s->g).rejected[GOSSIP_MALFORMED], 1);
    assert_int_equal(gossip_present(s->g), 1);
    solo_receive_alive_at(s, (struct str){.p = longest, .n = 255}, 1, address_of(2), STR_EMPTY);
    assert_int_equal(gossip_present(s->g), 2);
    /* Every rejection is counted, but only the first one causes an event. */
    assert_int_equal(events(s, GOSSIP_REJECTED), 1);
    done(s);
}

static void test_invalid_protocol_versions_are_rejected(void **state)
{
    static const struct {
        uint8_t v[6];
        size_t n;
    } cases[] = {{{0, 5, 2}, 6},          {{1, 0, 2}, 6}, {{3, 2, 2}, 6},
                 {{3, 5, 3}, 6},          {{1, 1, 1}, 6}, {{1, 5, 6}, 6},
                 {{1, 5, 2, 1, 1, 1}, 6}, {{1, 5, 2}, 5}, {{0}, 0}};
    struct solo *s = solo();

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct gossip_address a = address_of(2);
        struct wire_message m = {
            .type = WIRE_ALIVE,
            .alive = {.incarnation = 1,
                      .port = 9094,
                      .node = STR("n"),
                      .address = {.p = (const char *)a.bytes, .n = 4},
                      .versions = {.p = (const char *)cases[i].v, .n = cases[i].n}}};

        solo_receive_packet(s, 2, &m);
        assert_int_equal(gossip_stats(s->g).rejected[GOSSIP_BAD_VERSIONS], i + 1);
    }
    assert_int_equal(gossip_present(s->g), 1);
    done(s);
}

static void test_number_of_peers_is_limited(void **state)
{
    struct gossip_options o = options();
    struct solo *s;

    (void)state;
    o.peers_max = 5;
    s = solo_with(o);
    for (int i = 2; i < 12; i++)
        solo_receive_alive(s, i, 1);
    assert_int_equal(gossip_present(s->g), 5);
    assert_int_equal(gossip_stats(s->g).rejected[GOSSIP_TOO_MANY_PEERS], 6);
    done(s);
}

static void test_name_keeps_its_address_until_the_peer_is_gone(void **state)
{
    struct solo *s = solo();
    struct gossip_address other = address_of(77), mapped = {.n = 16, .port = 9094};

    (void)state;
    with_peers(s, 3);
    memcpy(mapped.bytes, "\0\0\0\0\0\0\0\0\0\0\xff\xff\x0a\0\0\x02", 16);
    /* The same address in IPv4-mapped IPv6 form. */
    solo_receive_alive_at(s, STR("n2"), 5, mapped, STR_EMPTY);
    assert_int_equal(events(s, GOSSIP_CONFLICT), 0);
    assert_int_equal(gossip_find(s->g, STR("n2"))->incarnation, 5);
    assert_int_equal(gossip_find(s->g, STR("n2"))->address.n, 4);
    solo_receive_alive_at(s, STR("n2"), 50, other, STR_EMPTY);
    assert_int_equal(events(s, GOSSIP_CONFLICT), 1);
    assert_true(gossip_address_eq(&s->out.events[0].address, &other));
    assert_int_equal(gossip_find(s->g, STR("n2"))->incarnation, 5);
    /* A conflict over the local node's name is detected too. */
    solo_receive_alive_at(s, STR("me"), 50, other, STR_EMPTY);
    assert_int_equal(events(s, GOSSIP_CONFLICT), 2);
    assert_true(s->out.events[1].peer.self);
    assert_int_equal(gossip_self(s->g)->incarnation, 1);
    /* A suspected peer keeps its name because it may still refute. */
    solo_receive_accusation(s, WIRE_SUSPECT, STR("n2"), 5, "n3");
    solo_receive_alive_at(s, STR("n2"), 50, other, STR_EMPTY);
    assert_int_equal(state_of(s, 2), GOSSIP_SUSPECT);
    for (int i = 2; i <= 3; i++) {
        /* Once a peer is dead or has left, another address can use its name with any
         * incarnation. */
        struct str name = arena_fmt(s->arena, "n%d", i);

        other.port++;
        solo_receive_accusation(s, WIRE_DEAD, name, 5, i == 2 ? "n4" : "n3");
        assert_int_equal(state_of(s, i), i == 2 ? GOSSIP_DEAD : GOSSIP_LEFT);
        forget(s);
        solo_receive_alive_at(s, name, 1, other, STR_EMPTY);
        assert_int_equal(state_of(s, i), GOSSIP_ALIVE);
        assert_true(gossip_address_eq(&gossip_find(s->g, name)->address, &other));
        assert_int_equal(events(s, GOSSIP_JOINED), 1);
        assert_int_equal(events(s, GOSSIP_CONFLICT), 0);
    }
    done(s);
}

/* ---- suspicion ---- */

static void test_confirmations_shorten_a_suspicion(void **state)
{
    static const struct {
        int peers; /* Not counting the local node. */
        const char *accusers[4];
        int64_t dead_after_ms;
    } cases[] = {
        {4, {"a"}, 24000},
        {4, {"a", "a", "a"}, 24000}, /* Repeats from the same accuser do not count. */
        {4, {"a", "b"}, 11381},
        {4, {"a", "b", "c"}, 4000},
        {2, {"a"}, 4000}, /* With three nodes, no confirmations are expected. */
        {31, {"a", "b", "c"}, 6020},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct solo *s = solo();

        with_peers(s, cases[i].peers);
        for (size_t k = 0; k < 4 && cases[i].accusers[k] != NULL; k++)
            solo_receive_accusation(s, WIRE_SUSPECT, STR("n2"), 1, cases[i].accusers[k]);
        assert_int_equal(events(s, GOSSIP_SUSPECTED), 1);
        assert_int_equal(gossip_present(s->g), cases[i].peers + 1);
        solo_run_acking_probes(s, T0 + cases[i].dead_after_ms - 1);
        assert_int_equal(state_of(s, 2), GOSSIP_SUSPECT);
        solo_run_acking_probes(s, T0 + cases[i].dead_after_ms);
        assert_int_equal(state_of(s, 2), GOSSIP_DEAD);
        assert_int_equal(gossip_present(s->g), cases[i].peers);
        done(s);
    }
}

static void test_refutation_needs_a_higher_incarnation(void **state)
{
    struct solo *s = solo();

    (void)state;
    with_peers(s, 4);
    solo_receive_accusation(s, WIRE_SUSPECT, STR("n2"), 0, "a"); /* The incarnation is outdated. */
    solo_receive_accusation(s, WIRE_SUSPECT, STR("stranger"), 1, "a");
    assert_int_equal(state_of(s, 2), GOSSIP_ALIVE);
    solo_receive_accusation(s, WIRE_SUSPECT, STR("n2"), 3, "a");
    solo_receive_alive(s, 2, 3);
    assert_int_equal(state_of(s, 2), GOSSIP_SUSPECT);
    solo_receive_alive(s, 2, 4);
    assert_int_equal(state_of(s, 2), GOSSIP_ALIVE);
    assert_int_equal(events(s, GOSSIP_REFUTED), 1);
    solo_run_acking_probes(s, T0 + 60000);
    assert_int_equal(state_of(s, 2), GOSSIP_ALIVE); /* The suspicion timer has been canceled. */
    done(s);
}

static void test_dead_message_from_the_peer_itself_means_left(void **state)
{
    struct solo *s = solo();

    (void)state;
    with_peers(s, 4);
    solo_receive_accusation(s, WIRE_DEAD, STR("n2"), 0, "n3");
    assert_int_equal(state_of(s, 2), GOSSIP_ALIVE);
    solo_receive_accusation(s, WIRE_DEAD, STR("n2"), 1, "n3");
    assert_int_equal(state_of(s, 2), GOSSIP_DEAD);
    solo_receive_accusation(s, WIRE_DEAD, STR("n3"), 1, "n3");
    assert_int_equal(state_of(s, 3), GOSSIP_LEFT);
    assert_int_equal(events(s, GOSSIP_GONE), 2);
    solo_receive_accusation(s, WIRE_DEAD, STR("n2"), 9,
                            "n2"); /* Ignored, because the peer is already dead. */
    solo_receive_accusation(s, WIRE_SUSPECT, STR("n2"), 9, "n4");
    assert_int_equal(state_of(s, 2), GOSSIP_DEAD);
    assert_int_equal(gossip_find(s->g, STR("n2"))->incarnation, 1);
    solo_receive_alive(s, 2, 1);
    assert_int_equal(state_of(s, 2), GOSSIP_DEAD);
    solo_receive_alive(s, 2, 2);
    assert_int_equal(state_of(s, 2), GOSSIP_ALIVE);
    assert_int_equal(events(s, GOSSIP_JOINED), 1);
    done(s);
}

static void test_node_refutes_accusations_against_itself(void **state)
{
    struct gossip_options o = options();
    struct solo *s = solo_with(o);

    (void)state;
    with_peers(s, 2);
    solo_receive_accusation(s, WIRE_SUSPECT, STR("me"), 0, "n2");
    assert_int_equal(gossip_self(s->g)->incarnation, 1);
    solo_receive_accusation(s, WIRE_SUSPECT, STR("me"), 1, "n2");
    assert_int_equal(gossip_self(s->g)->incarnation, 2);
    solo_receive_accusation(s, WIRE_DEAD, STR("me"), 10, "n2");
    assert_int_equal(gossip_self(s->g)->incarnation, 11);
    /* An echo of the node's own alive message needs no refutation. */
    solo_receive_alive_at(s, STR("me"), 11, o.address, STR(GOSSIP_TOCSIN_META));
    assert_int_equal(gossip_self(s->g)->incarnation, 11);
    solo_receive_alive_at(s, STR("me"), 11, o.address, STR("others"));
    assert_int_equal(gossip_self(s->g)->incarnation, 12);
    assert_int_equal(gossip_self(s->g)->state, GOSSIP_ALIVE);
    assert_int_equal(gossip_health(s->g), 3);
    assert_int_equal(events(s, GOSSIP_ACCUSED), 3);
    forget(s);
    run_to(s, T0 + 1000);
    /* The refutation is gossiped. */
    assert_int_equal(sent(s, WIRE_ALIVE, 0, NULL).type, WIRE_ALIVE);
    done(s);
}

static void test_incarnations_far_ahead_are_ignored(void **state)
{
    struct solo *s = solo();

    (void)state;
    with_peers(s, 4);
    solo_receive_accusation(s, WIRE_SUSPECT, STR("me"), UINT32_MAX, "x");
    solo_receive_accusation(s, WIRE_DEAD, STR("me"), UINT32_MAX - 1, "x");
    solo_receive_accusation(s, WIRE_SUSPECT, STR("n2"), UINT32_MAX, "x");
    solo_receive_accusation(s, WIRE_DEAD, STR("n2"), (1U << 20) + 2, "x");
    solo_receive_alive(s, 2, UINT32_MAX);
    solo_receive_alive(s, 50, UINT32_MAX);
    assert_int_equal(gossip_self(s->g)->incarnation, 1);
    assert_int_equal(gossip_find(s->g, STR("n2"))->incarnation, 1);
    assert_int_equal(state_of(s, 2), GOSSIP_ALIVE);
    assert_null(gossip_find(s->g, STR("n50")));
    assert_int_equal(gossip_stats(s->g).rejected[GOSSIP_FAR_INCARNATION], 6);
    solo_receive_accusation(s, WIRE_SUSPECT, STR("n2"), 1U << 20, "x");
    assert_int_equal(state_of(s, 2), GOSSIP_SUSPECT);
    done(s);
}

/* The refutation of the highest accepted incarnation must be accepted even by a node that missed
 * the accusation or does not know the accused. The accused must also be able to refute again after
 * a restart. */
static void test_accusation_with_highest_incarnation_can_be_refuted(void **state)
{
    const uint32_t highest = 1 + (UINT32_C(1) << 20);

    (void)state;
    for (int known = 0; known < 2; known++) {
        struct solo *s = solo();

        if (known)
            with_peers(s, 1);
        solo_receive_alive(s, 2, highest + 1);
        assert_int_equal(gossip_find(s->g, STR("n2"))->incarnation, highest + 1);
        solo_receive_accusation(s, WIRE_SUSPECT, STR("me"), known ? highest : highest + 1, "x");
        assert_int_equal(gossip_self(s->g)->incarnation, known ? highest + 1 : highest + 2);
        done(s);
    }
}

/* ---- probes ---- */

/* Advances the clock to the next probe and returns its ping. Stores the destination in *to, unless
 * `to` is NULL. */
static struct wire_message next_probe(struct solo *s, struct gossip_address *to)
{
    struct wire_message m;

    for (;;) {
        forget(s);
        s->now.mono_ms = gossip_next_ms(s->g);
        gossip_tick(s->g, s->now, &s->out);
        m = sent(s, WIRE_PING, 0, to);
        if (m.type == WIRE_PING)
            return m;
    }
}

static void test_ack_completes_a_probe(void **state)
{
    struct solo *s = solo();
    struct wire_message ping, ack = {.type = WIRE_ACK};
    struct gossip_address to;

    (void)state;
    with_peers(s, 3);
    solo_run_acking_probes(s, T0 + 5000);
    for (int i = 0; i < 6; i++) {
        ping = next_probe(s, &to);
        assert_str_eq(ping.ping.source_node, "me");
        assert_int_equal(ping.ping.source_port, 9094);
        ack.ack.seq = ping.ping.seq;
        solo_receive_packet(s, 99, &ack); /* An ack is matched by sequence number, not by sender. */
        assert_true(gossip_next_ms(s->g) > s->now.mono_ms);
    }
    assert_int_equal(gossip_stats(s->g).indirect_probes, 0);
    assert_int_equal(gossip_stats(s->g).suspicions, 0);
    done(s);
}

static void test_indirect_and_tcp_probes_precede_suspicion(void **state)
{
    struct solo *s = solo();
    struct wire_message ping, ask;
    struct gossip_address to = {0};
    int64_t began;

    (void)state;
    with_peers(s, 5);
    ping = next_probe(s, &to);
    began = s->now.mono_ms;
    forget(s);
    run_to(s, began + 499);
    assert_int_equal(count_sent(s, WIRE_INDIRECT_PING), 0);
    run_to(s, began + 500);
    assert_int_equal(count_sent(s, WIRE_INDIRECT_PING), 3);
    for (size_t i = 0; i < 3; i++) {
        struct gossip_address helper;

        ask = sent(s, WIRE_INDIRECT_PING, i, &helper);
        assert_int_equal(ask.indirect.seq, ping.ping.seq);
        assert_true(ask.indirect.nack);
        assert_str_eq(ask.indirect.node, arena_str(s->arena, ping.ping.node).p);
        assert_int_equal(ask.indirect.port, 9094);
        assert_memory_equal(ask.indirect.target.p, to.bytes, 4);
        assert_false(gossip_address_eq(&helper, &to));
    }
    assert_int_equal(s->out.ops_n, 1);
    assert_int_equal(s->out.ops[0].what, GOSSIP_CONN_OPEN);
    assert_true(gossip_address_eq(&s->out.ops[0].to, &to));
    run_to(s, began + 999);
    assert_int_equal(events(s, GOSSIP_SUSPECTED), 0);
    run_to(s, began + 1000);
    assert_int_equal(events(s, GOSSIP_SUSPECTED), 1);
    assert_str_eq(s->out.events[0].text, "me");
    assert_int_equal(s->out.ops[1].what, GOSSIP_CONN_DROP); /* The TCP ping is abandoned. */
    done(s);
}

/* If the TCP connection is refused, nothing is listening on the target host. The probe then waits
 * only briefly for an indirect ack. */
static void test_refused_connection_ends_a_probe_early(void **state)
{
    (void)state;
    for (int helped = 0; helped < 2; helped++) {
        struct solo *s = solo();
        struct wire_message ping, ack = {.type = WIRE_ACK};
        int64_t began;

        with_peers(s, 5);
        ping = next_probe(s, NULL);
        ack.ack = (struct wire_ack){.seq = ping.ping.seq, .payload = STR_EMPTY};
        began = s->now.mono_ms;
        forget(s);
        run_to(s, began + 500);
        gossip_conn_closed(s->g, s->now, s->out.ops[0].id, STR("refused"), &s->out);
        run_to(s, began + 749);
        assert_int_equal(events(s, GOSSIP_SUSPECTED), 0);
        if (helped)
            solo_receive_packet(s, 3, &ack);
        run_to(s, began + 750);
        assert_int_equal(events(s, GOSSIP_SUSPECTED), !helped);
        assert_int_equal(gossip_health(s->g), 0);
        done(s);
    }
}

static void test_health_follows_probes_and_nacks(void **state)
{
    static const struct {
        int peers, nacks;
        unsigned health;
    } cases[] = {{1, 0, 1}, {5, 0, 3}, {5, 2, 1}, {5, 3, 0}, {3, 2, 0}, {3, 0, 2}};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct solo *s = solo();
        struct wire_message ping, nack = {.type = WIRE_NACK};
        int64_t began;

        with_peers(s, cases[i].peers);
        ping = next_probe(s, NULL);
        began = s->now.mono_ms;
        run_to(s, began + 600);
        nack.nack.seq = ping.ping.seq;
        for (int k = 0; k < cases[i].nacks; k++)
            solo_receive_packet(s, 9, &nack);
        run_to(s, began + 1000);
        assert_int_equal(events(s, GOSSIP_SUSPECTED), 1);
        assert_int_equal(gossip_health(s->g), cases[i].health);
        done(s);
    }
}

static void test_poor_health_extends_the_probe_timeout(void **state)
{
    struct solo *s = solo();
    struct wire_message ping, ack = {.type = WIRE_ACK};
    int64_t began;

    (void)state;
    with_peers(s, 3);
    solo_receive_accusation(s, WIRE_SUSPECT, STR("me"), 1, "x");
    solo_receive_accusation(s, WIRE_SUSPECT, STR("me"), 2, "x");
    assert_int_equal(gossip_health(s->g), 2);
    ping = next_probe(s, NULL);
    began = s->now.mono_ms;
    forget(s);
    run_to(s, began + 2999);
    assert_int_equal(events(s, GOSSIP_SUSPECTED), 0);
    ack.ack.seq = ping.ping.seq;
    solo_receive_packet(s, 9, &ack); /* Late, but within the extended timeout. */
    assert_int_equal(gossip_health(s->g), 1);
    solo_run_acking_probes(s, began + 20000);
    assert_int_equal(gossip_health(s->g), 0);
    done(s);
}

static void test_successful_tcp_ping_prevents_suspicion(void **state)
{
    struct solo *s = solo();
    struct wire_message ping, ack = {.type = WIRE_ACK};
    struct gossip_address to;
    uint64_t id;
    int64_t began;
    struct buf b;

    (void)state;
    with_peers(s, 1);
    ping = next_probe(s, &to);
    began = s->now.mono_ms;
    forget(s);
    run_to(s, began + 500);
    assert_int_equal(s->out.ops_n, 1);
    id = s->out.ops[0].id;
    gossip_conn_opened(s->g, s->now, id, &s->out);
    assert_int_equal(s->out.ops[1].what, GOSSIP_CONN_WRITE);
    ack.ack.seq = ping.ping.seq;
    buf_init(&b, 0);
    wire_add(&b, &ack);
    gossip_conn_bytes(s->g, s->now, id, buf_str(&b), &s->out);
    buf_clear(&b);
    assert_int_equal(s->out.ops[2].what, GOSSIP_CONN_CLOSE);
    run_to(s, began + 1000);
    assert_int_equal(events(s, GOSSIP_ONLY_TCP), 1);
    assert_int_equal(events(s, GOSSIP_SUSPECTED), 0);
    assert_int_equal(gossip_health(s->g), 0);
    done(s);
}

static void test_probe_of_a_suspect_carries_the_suspicion(void **state)
{
    struct solo *s = solo();
    struct packet p;
    const char *why;
    struct gossip_address to;

    (void)state;
    with_peers(s, 1);
    solo_receive_accusation(s, WIRE_SUSPECT, STR("n2"), 1, "x");
    (void)next_probe(s, &to);
    for (size_t i = 0; i < s->out.packets_n; i++) {
        assert_int_equal(packet_read(s->out.packets[i].bytes, STR_EMPTY, s->arena, &p, &why), 0);
        if ((uint8_t)p.v[0].p[0] == WIRE_PING)
            break;
    }
    assert_true(p.checked); /* The packet has a CRC, because the peer's version is known. */
    assert_int_equal(p.n, 2);
    assert_int_equal((uint8_t)p.v[1].p[0], WIRE_SUSPECT);
    done(s);
}

static void test_ack_goes_to_the_claimed_source_only_if_it_is_a_peer(void **state)
{
    static const struct {
        const char *node;
        uint8_t from, source;
        const char *source_node;
        uint8_t answer_to; /* Destination of the ack, or 0 if none is sent. */
        bool piggyback;
    } cases[] = {
        {"me", 2, 2, "n2", 2, true},
        {"", 2, 2, "n2", 2, true},
        {"other", 2, 2, "n2", 0, false},
        {"me", 40, 2, "n2", 2, true},  /* A peer's ping arrives through a relay. */
        {"me", 40, 3, "new", 3, true}, /* Relayed from a peer's address with a new name. */
        /* The ack does not go to an unknown source address, which could be the victim of a
         * reflection attack. */
        {"me", 40, 66, "n2", 40, false},
        {"me", 2, 0, "n2", 2, true},
        {"me", 40, 0, "", 40, false},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct solo *s = solo();
        struct gossip_address source = address_of(cases[i].source), to = {0};
        struct wire_message ping = {.type = WIRE_PING,
                                    .ping = {.seq = 77,
                                             .node = str_from(cases[i].node),
                                             .source_node = str_from(cases[i].source_node)}};

        with_peers(s, 2);
        if (cases[i].source != 0) {
            ping.ping.source_address = (struct str){.p = (const char *)source.bytes, .n = 4};
            ping.ping.source_port = 9094;
        }
        solo_receive_packet(s, cases[i].from, &ping);
        assert_int_equal(s->out.packets_n, cases[i].answer_to != 0);
        if (cases[i].answer_to != 0) {
            assert_int_equal(sent(s, WIRE_ACK, 0, &to).ack.seq, 77);
            assert_int_equal(to.bytes[3], cases[i].answer_to);
            assert_int_equal(sent(s, WIRE_ALIVE, 0, NULL).type == WIRE_ALIVE, cases[i].piggyback);
        }
        done(s);
    }
}

static void request_indirect_ping(struct solo *s, struct str node, uint8_t target, bool nack)
{
    struct gossip_address t = address_of(target), source = address_of(3);
    struct wire_message m = {
        .type = WIRE_INDIRECT_PING,
        .indirect = {.seq = 900,
                     .port = 9094,
                     .nack = nack,
                     .node = node,
                     .target = {.p = (const char *)t.bytes, .n = 4},
                     .source_port = 9094,
                     .source_address = {.p = (const char *)source.bytes, .n = 4},
                     .source_node = STR("n3")}};

    solo_receive_packet(s, 3, &m);
}

static void test_indirect_probes_only_target_known_peers(void **state)
{
    struct solo *s = solo();
    struct wire_message ping, ack = {.type = WIRE_ACK};
    struct gossip_address to = {0};

    (void)state;
    with_peers(s, 3);
    request_indirect_ping(s, STR("n2"), 2, true);
    ping = sent(s, WIRE_PING, 0, &to);
    assert_int_equal(to.bytes[3], 2);
    assert_int_not_equal(ping.ping.seq, 900);
    forget(s);
    ack.ack.seq = ping.ping.seq;
    solo_receive_packet(s, 2, &ack);
    ping = sent(s, WIRE_ACK, 0, &to);
    assert_int_equal(ping.ack.seq, 900);
    assert_null(ping.ack.payload.p); /* Encoded as nil. */
    assert_int_equal(to.bytes[3], 3);

    forget(s);
    request_indirect_ping(s, STR("n2"), 2, false);
    request_indirect_ping(s, STR("n2"), 66, true);       /* A known peer at the wrong address. */
    request_indirect_ping(s, STR("stranger"), 66, true); /* An unknown node. */
    assert_int_equal(gossip_stats(s->g).rejected[GOSSIP_NOT_A_PEER], 2);
    s->now.mono_ms += 400; /* Stay within the local node's own probe interval. */
    done(s);
}

/* The requester of an indirect probe waits 500 ms, so the nack is sent after 400 ms. A nack sent at
 * the deadline would arrive too late and worsen the requester's health score. */
static void test_nack_is_sent_early_and_an_ack_may_still_follow(void **state)
{
    struct solo *s = solo();
    struct wire_message ping, ack = {.type = WIRE_ACK};
    struct gossip_address to = {0};

    (void)state;
    with_peers(s, 3);
    request_indirect_ping(s, STR("n2"), 2, true);
    ping = sent(s, WIRE_PING, 0, NULL);
    forget(s);
    run_to(s, s->now.mono_ms + 399);
    assert_int_equal(count_sent(s, WIRE_NACK), 0);
    run_to(s, s->now.mono_ms + 1);
    assert_int_equal(sent(s, WIRE_NACK, 0, &to).nack.seq, 900);
    assert_int_equal(to.bytes[3], 3);
    forget(s);
    run_to(s, s->now.mono_ms + 99);
    assert_int_equal(count_sent(s, WIRE_NACK), 0); /* The nack is sent only once. */
    ack.ack.seq = ping.ping.seq;
    solo_receive_packet(s, 2, &ack);
    assert_int_equal(sent(s, WIRE_ACK, 0, &to).ack.seq, 900);
    assert_int_equal(to.bytes[3], 3);

    forget(s);
    request_indirect_ping(s, STR("n2"), 2, true);
    ping = sent(s, WIRE_PING, 0, NULL);
    run_to(s, s->now.mono_ms + 500);
    forget(s);
    ack.ack.seq = ping.ping.seq;
    solo_receive_packet(s, 2, &ack); /* The request has timed out, so the ack is not relayed. */
    assert_int_equal(count_sent(s, WIRE_ACK), 0);
    done(s);
}

static void test_local_pause_does_not_mark_peers_dead(void **state)
{
    struct solo *s = solo();

    (void)state;
    with_peers(s, 2);
    solo_run_acking_probes(s, T0 + 5000);
    solo_receive_accusation(s, WIRE_SUSPECT, STR("n2"), 1, "n3");
    solo_run_acking_probes(s, T0 + 6000);
    assert_int_equal(state_of(s, 2), GOSSIP_SUSPECT);
    s->now.mono_ms = T0 + 60000; /* The local process was paused. */
    gossip_tick(s->g, s->now, &s->out);
    assert_int_equal(state_of(s, 2), GOSSIP_SUSPECT);
    solo_receive_alive(s, 2, 2); /* The peer's refutation was waiting in the socket buffer. */
    assert_int_equal(state_of(s, 2), GOSSIP_ALIVE);
    assert_int_equal(events(s, GOSSIP_GONE), 0);
    assert_true(gossip_health(s->g) > 0);
    done(s);
}

static void test_long_pause_is_reported_and_starts_a_state_exchange(void **state)
{
    static const struct {
        size_t peers;
        int64_t stopped_ms;
        bool reported;
    } cases[] = {{2, 3000, false}, {2, 5300, true}, {0, 60000, false}};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct solo *s = solo();

        if (cases[i].peers > 0)
            with_peers(s, (int)cases[i].peers);
        solo_run_acking_probes(s, T0 + 5000);
        forget(s);
        s->now.mono_ms += cases[i].stopped_ms;
        gossip_tick(s->g, s->now, &s->out);
        assert_int_equal(events(s, GOSSIP_PROCESS_PAUSED), cases[i].reported);
        /* The node connects to a peer to catch up. */
        assert_int_equal(s->out.ops_n > 0, cases[i].reported);
        done(s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_formulas_agree_with_memberlist),
        cmocka_unit_test(test_application_messages_have_a_higher_transmit_limit),
        cmocka_unit_test(test_alive_message_needs_a_higher_incarnation),
        cmocka_unit_test(test_invalid_node_names_and_addresses_are_rejected),
        cmocka_unit_test(test_invalid_protocol_versions_are_rejected),
        cmocka_unit_test(test_number_of_peers_is_limited),
        cmocka_unit_test(test_name_keeps_its_address_until_the_peer_is_gone),
        cmocka_unit_test(test_confirmations_shorten_a_suspicion),
        cmocka_unit_test(test_refutation_needs_a_higher_incarnation),
        cmocka_unit_test(test_dead_message_from_the_peer_itself_means_left),
        cmocka_unit_test(test_node_refutes_accusations_against_itself),
        cmocka_unit_test(test_incarnations_far_ahead_are_ignored),
        cmocka_unit_test(test_accusation_with_highest_incarnation_can_be_refuted),
        cmocka_unit_test(test_ack_completes_a_probe),
        cmocka_unit_test(test_indirect_and_tcp_probes_precede_suspicion),
        cmocka_unit_test(test_refused_connection_ends_a_probe_early),
        cmocka_unit_test(test_health_follows_probes_and_nacks),
        cmocka_unit_test(test_poor_health_extends_the_probe_timeout),
        cmocka_unit_test(test_successful_tcp_ping_prevents_suspicion),
        cmocka_unit_test(test_probe_of_a_suspect_carries_the_suspicion),
        cmocka_unit_test(test_ack_goes_to_the_claimed_source_only_if_it_is_a_peer),
        cmocka_unit_test(test_indirect_probes_only_target_known_peers),
        cmocka_unit_test(test_nack_is_sent_early_and_an_ack_may_still_follow),
        cmocka_unit_test(test_local_pause_does_not_mark_peers_dead),
        cmocka_unit_test(test_long_pause_is_reported_and_starts_a_state_exchange),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
