/* Tests what a node sends to its peers: membership updates, broadcasts, full state exchanges, joins
 * and leave messages. */
#include "tests/lib/gossip_solo.h"

#include "common/core/gossip/broadcasts.h"

/* ---- gossip and broadcasts ---- */

static void test_updates_are_sent_up_to_the_transmit_limit(void **state)
{
    struct solo *s = solo();
    size_t n, reached = 0;

    (void)state;
    with_peers(s, 2);
    solo_run_acking_probes(s, T0 + 5000); /* Drain the initial broadcasts. */
    solo_receive_accusation(s, WIRE_DEAD, STR("n2"), 1, "n2");
    run_to(s, T0 + 15000);
    n = count_sent(s, WIRE_DEAD);
    for (size_t i = 0; i < n; i++)
        reached += str_eq(sent(s, WIRE_DEAD, i, NULL).accusation.node, STR("n2"));
    assert_int_equal(reached, 4);
    done(s);
}

static void test_gossip_goes_to_dead_peers_but_not_to_peers_that_left(void **state)
{
    struct solo *s = solo();
    struct gossip_address to;
    bool reached[8] = {false};
    size_t n;

    (void)state;
    with_peers(s, 3);
    solo_run_acking_probes(s, T0 + 5000);
    solo_receive_accusation(s, WIRE_DEAD, STR("n2"), 1, "n4");
    solo_receive_accusation(s, WIRE_DEAD, STR("n3"), 1, "n3");
    run_to(s, T0 + 6000);
    n = count_sent(s, WIRE_DEAD);
    for (size_t i = 0; i < n; i++) {
        (void)sent(s, WIRE_DEAD, i, &to);
        reached[to.bytes[3]] = true;
    }
    assert_true(reached[2] && reached[4]);
    assert_false(reached[3]);
    solo_run_acking_probes(s, T0 + 38000); /* Dead peers are removed at the end of a probe round. */
    assert_null(gossip_find(s->g, STR("n2")));
    assert_null(gossip_find(s->g, STR("n3")));
    done(s);
}

static void test_tocsin_only_broadcasts_skip_alertmanager_peers(void **state)
{
    struct solo *s = solo();
    struct gossip_address to;
    size_t n;

    (void)state;
    with_peers(s, 1);
    solo_receive_alive_at(s, STR("n3"), 1, address_of(3), STR("tocsin/1"));
    solo_run_acking_probes(s, T0 + 5000);
    assert_true(gossip_broadcast(s->g, s->now, GOSSIP_TO_TOCSIN, STR("k"), STR("one"), &s->out));
    assert_true(gossip_broadcast(s->g, s->now, GOSSIP_TO_TOCSIN, STR("k"), STR("two"), &s->out));
    run_to(s, T0 + 9000);
    n = count_sent(s, WIRE_USER);
    assert_int_equal(n, 3);
    for (size_t i = 0; i < n; i++) {
        /* The second message replaced the first, which has the same key. */
        assert_str_eq(sent(s, WIRE_USER, i, &to).user, "two");
        assert_int_equal(to.bytes[3], 3);
    }
    done(s);
}

static void test_large_broadcasts_use_a_limited_number_of_connections(void **state)
{
    struct gossip_options o = options();
    struct solo *s;
    char text[3000] = "";
    struct str message = {.p = text, .n = sizeof(text)};

    (void)state;
    o.oversize_max = 2;
    s = solo_with(o);
    with_peers(s, 2);
    for (int i = 0; i < 6; i++)
        assert_true(gossip_broadcast(s->g, s->now, GOSSIP_TO_ALL, STR_EMPTY, message, &s->out));
    assert_false(gossip_broadcast(s->g, s->now, GOSSIP_TO_ALL, STR_EMPTY, message, &s->out));
    assert_int_equal(gossip_stats(s->g).oversize_dropped, 1);
    assert_int_equal(gossip_stats(s->g).oversize_waiting, 2);
    assert_int_equal(s->out.ops_n, 8); /* Four messages, each to both peers. */
    gossip_conn_opened(s->g, s->now, s->out.ops[0].id, &s->out);
    assert_int_equal(s->out.ops_n, 9);
    assert_int_equal(s->out.ops[8].what, GOSSIP_CONN_WRITE);
    gossip_conn_closed(s->g, s->now, s->out.ops[1].id, STR("refused"), &s->out);
    assert_int_equal(events(s, GOSSIP_UNDELIVERED), 0); /* The message will be retried. */
    /* The first message has stopped blocking the queue, so the fifth one starts. */
    assert_int_equal(s->out.ops_n, 11);
    assert_int_equal(gossip_stats(s->g).oversize_waiting, 1);
    assert_false(gossip_send(s->g, s->now, STR("stranger"), message, &s->out));
    assert_true(gossip_send(s->g, s->now, STR("n2"), STR("x"), &s->out));
    forget(s);
    run_to(s, T0 + 10000); /* No other connection is established, so all messages time out. */
    assert_int_equal(gossip_stats(s->g).oversize_waiting, 0);
    assert_true(events(s, GOSSIP_UNDELIVERED) >= 7);
    done(s);
}

static uint64_t first_dialed_conn(struct solo *s)
{
    for (size_t i = 0; i < s->out.ops_n; i++)
        if (s->out.ops[i].what == GOSSIP_CONN_OPEN)
            return s->out.ops[i].id;
    return 0;
}

/* A peer that has read a message closes the connection cleanly, so a reset means that the message
 * must be resent. */
static void test_message_is_resent_after_a_connection_reset(void **state)
{
    struct solo *s = solo();
    uint64_t first, again;

    (void)state;
    with_peers(s, 1);
    for (int refused = 0; refused <= 2; refused++) {
        forget(s);
        assert_true(gossip_send(s->g, s->now, STR("n2"), STR("message"), &s->out));
        first = first_dialed_conn(s);
        gossip_conn_opened(s->g, s->now, first, &s->out);
        forget(s);
        gossip_conn_closed(s->g, s->now, first, refused > 0 ? STR("reset") : STR_EMPTY, &s->out);
        solo_run_acking_probes(s, s->now.mono_ms + 900);
        forget(s);
        run_to(s, s->now.mono_ms + 100);
        again = first_dialed_conn(s);
        assert_int_equal(again != 0, refused > 0);
        gossip_conn_opened(s->g, s->now, again, &s->out);
        gossip_conn_closed(s->g, s->now, again, refused > 1 ? STR("reset") : STR_EMPTY, &s->out);
        assert_int_equal(events(s, GOSSIP_UNDELIVERED), refused > 1);
    }
    done(s);
}

static void test_message_is_resent_after_a_failed_connect(void **state)
{
    struct solo *s = solo();

    (void)state;
    with_peers(s, 1);
    assert_true(gossip_send(s->g, s->now, STR("n2"), STR("message"), &s->out));
    gossip_conn_closed(s->g, s->now, first_dialed_conn(s), STR("refused"), &s->out);
    assert_int_equal(events(s, GOSSIP_UNDELIVERED), 0);
    solo_run_acking_probes(s, s->now.mono_ms + 900);
    run_to(s, s->now.mono_ms + 100);
    gossip_conn_closed(s->g, s->now, first_dialed_conn(s), STR("refused again"), &s->out);
    assert_int_equal(events(s, GOSSIP_UNDELIVERED), 1);
    for (size_t i = 0; i < s->out.events_n; i++) {
        if (s->out.events[i].kind != GOSSIP_UNDELIVERED)
            continue;
        assert_str_eq(s->out.events[i].bytes, "message");
        assert_str_eq(s->out.events[i].text, "refused again");
    }
    done(s);
}

/* After a timeout the connection is closed cleanly, not reset, so that a paused peer can still read
 * the message when it resumes. */
static void test_connection_to_a_paused_peer_is_closed_cleanly(void **state)
{
    struct solo *s = solo();
    bool closed = false;

    (void)state;
    with_peers(s, 1);
    forget(s);
    assert_true(gossip_send(s->g, s->now, STR("n2"), STR("message"), &s->out));
    gossip_conn_opened(s->g, s->now, first_dialed_conn(s), &s->out);
    run_to(s, s->now.mono_ms + 10000);
    assert_int_equal(events(s, GOSSIP_UNDELIVERED), 1);
    for (size_t i = 0; i < s->out.ops_n; i++)
        closed |=
            s->out.ops[i].id == first_dialed_conn(s) && s->out.ops[i].what == GOSSIP_CONN_CLOSE;
    assert_true(closed);
    done(s);
}

/* Every queued message reaches both peers, even if the queue does not fit in one packet. */
static void test_queued_broadcasts_reach_every_peer(void **state)
{
    char text[300];

    (void)state;
    memset(text, 'x', sizeof(text));
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct gossip_options o = options();
        bool reached[10][4] = {{false}};
        struct gossip_address to;
        struct solo *s;
        size_t n;

        o.seed = seed;
        s = solo_with(o);
        with_peers(s, 2);
        solo_run_acking_probes(s, T0 + 5000);
        for (char i = 0; i < 10; i++) {
            text[0] = i;
            assert_true(gossip_broadcast(s->g, s->now, GOSSIP_TO_ALL, STR_EMPTY,
                                         (struct str){.p = text, .n = sizeof(text)}, &s->out));
        }
        run_to(s, T0 + 7500);
        n = count_sent(s, WIRE_USER);
        for (size_t i = 0; i < n; i++) {
            struct str user = sent(s, WIRE_USER, i, &to).user;

            reached[(size_t)user.p[0]][to.bytes[3]] = true;
        }
        for (size_t i = 0; i < 10; i++)
            assert_true(reached[i][2] && reached[i][3]);
        done(s);
    }
}

static void test_packets_are_filled_to_their_budget(void **state)
{
    struct solo *s = solo();
    char text[600];

    (void)state;
    with_peers(s, 1);
    solo_run_acking_probes(s, T0 + 5000);
    memset(text, 'x', sizeof(text));
    for (int i = 0; i < 500; i++)
        assert_true(gossip_broadcast(s->g, s->now, GOSSIP_TO_ALL, STR_EMPTY,
                                     (struct str){.p = text, .n = 20 + (size_t)i}, &s->out));
    run_to(s, T0 + 5200);
    assert_true(s->out.packets_n >= 1);
    for (size_t i = 0; i < s->out.packets_n; i++) {
        assert_true(s->out.packets[i].bytes.n <= 1407);
        assert_true(s->out.packets[i].bytes.n >= 1350);
    }
    done(s);
}

/* ---- state exchanges ---- */

static struct wire_record record(struct solo *s, const char *who, uint8_t last, uint8_t state,
                                 uint32_t incarnation)
{
    struct gossip_address a = address_of(last);

    return (struct wire_record){
        .incarnation = incarnation,
        .port = 9094,
        .state = state,
        .name = str_from(who),
        .address = arena_str(s->arena, (struct str){.p = (const char *)a.bytes, .n = 4}),
        .versions = {.p = (const char *)solo_versions, .n = sizeof(solo_versions)}};
}

static struct str push_pull_message(struct solo *s, const struct wire_record *records, uint32_t n)
{
    struct wire_push_pull head = {.join = true, .nodes = n, .user_state = 5};
    struct str text;
    struct buf b;

    buf_init(&b, 0);
    conn_add_push_pull(&b, &head, records);
    buf_add(&b, "state", 5);
    text = arena_str(s->arena, buf_str(&b));
    buf_clear(&b);
    return text;
}

static void test_exchange_response_has_the_state_before_the_merge(void **state)
{
    struct solo *s = solo();
    struct gossip_address from = address_of(9);
    struct wire_record records[] = {record(s, "n5", 5, 0, 7), record(s, "n2", 2, 2, 1),
                                    record(s, "n3", 3, 3, 1), record(s, "n4", 4, 1, 1),
                                    record(s, "n6", 6, 2, 1), record(s, "me", 1, 2, 3)};
    struct conn_reader r;
    struct conn_message m;
    uint64_t id;

    (void)state;
    with_peers(s, 3);
    id = gossip_accept(s->g, s->now, &from);
    assert_true(id != 0);
    gossip_conn_bytes(s->g, s->now, id, push_pull_message(s, records, ARRAY_SIZE(records)),
                      &s->out);
    m = answer(s, &r);
    assert_int_equal(m.type, WIRE_PUSH_PULL);
    assert_true(m.head.join);
    assert_int_equal(m.head.nodes, 4);
    /* An unidentified peer gets the state that any implementation can read. */
    assert_str_eq(m.user, "for all");
    for (uint32_t i = 0; i < m.head.nodes; i++)
        assert_int_equal(m.records[i].state, GOSSIP_ALIVE);
    conn_reader_clear(&r);
    assert_int_equal(s->out.ops[1].what, GOSSIP_CONN_CLOSE);
    assert_int_equal(state_of(s, 5), GOSSIP_ALIVE);
    /* A peer that is reported dead is only suspected at first. */
    assert_int_equal(state_of(s, 2), GOSSIP_SUSPECT);
    assert_int_equal(state_of(s, 3), GOSSIP_LEFT);
    assert_int_equal(state_of(s, 4), GOSSIP_SUSPECT);
    assert_null(gossip_find(s->g, STR("n6")));
    assert_int_equal(gossip_self(s->g)->incarnation, 4); /* The node has refuted its own death. */
    assert_int_equal(events(s, GOSSIP_STATE), 1);
    done(s);
}

static void test_one_invalid_version_rejects_the_whole_exchange(void **state)
{
    static const struct {
        uint8_t v[6];
        size_t n, state;
        /* A dead node's versions count too. */
    } cases[] = {{{1, 5, 6}, 6, 0}, {{3, 5, 3}, 6, 0}, /* Excludes version 2, the local one. */
                 {{1, 1, 1}, 6, 0}, {{1, 5, 9}, 6, 2}, {{1, 5, 2, 1, 1, 1}, 6, 0},
                 {{1, 5, 2}, 3, 0}, {{0}, 0, 2}};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct solo *s = solo();
        struct gossip_address from = address_of(9);
        struct wire_record records[] = {record(s, "n5", 5, 0, 1),
                                        record(s, "n6", 6, (uint8_t)cases[i].state, 1)};
        struct conn_reader r;
        uint64_t id = gossip_accept(s->g, s->now, &from);

        records[1].versions = (struct str){.p = (const char *)cases[i].v, .n = cases[i].n};
        gossip_conn_bytes(s->g, s->now, id, push_pull_message(s, records, 2), &s->out);
        assert_int_equal(answer(s, &r).type, WIRE_PUSH_PULL); /* The node responds anyway. */
        conn_reader_clear(&r);
        assert_null(gossip_find(s->g, STR("n5")));
        assert_int_equal(events(s, GOSSIP_STATE), 0);
        assert_int_equal(gossip_stats(s->g).rejected[GOSSIP_BAD_VERSIONS], 1);
        done(s);
    }
}

static void test_join_reports_its_result(void **state)
{
    static const struct {
        const char *answer; /* NULL if the peer does not respond. */
        bool opens, closed;
        const char *why;
    } cases[] = {
        {NULL, false, false, "timed out waiting for a response"},
        {NULL, true, false, "timed out waiting for a response"},
        {NULL, false, true, "connection refused"},
        {"\x0d\x81\xa5"
         "Error\xa4nope",
         true, false, "nope"},
        {"\xff", true, false, "unknown or unexpected message type"},
    };
    struct gossip_address to = address_of(2);
    struct solo *s;

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        uint64_t id;

        s = solo();
        gossip_join(s->g, s->now, &to, &s->out);
        id = s->out.ops[0].id;
        if (cases[i].opens)
            gossip_conn_opened(s->g, s->now, id, &s->out);
        if (cases[i].answer != NULL)
            gossip_conn_bytes(s->g, s->now, id, str_from(cases[i].answer), &s->out);
        if (cases[i].closed)
            gossip_conn_closed(s->g, s->now, id, STR("connection refused"), &s->out);
        run_to(s, T0 + 10000);
        assert_int_equal(events(s, GOSSIP_JOIN_FAILED), 1);
        for (size_t k = 0; k < s->out.events_n; k++)
            if (s->out.events[k].kind == GOSSIP_JOIN_FAILED) {
                assert_str_eq(s->out.events[k].text, cases[i].why);
                assert_true(gossip_address_eq(&s->out.events[k].address, &to));
            }
        done(s);
    }
    s = solo();
    gossip_join(s->g, s->now, &to, &s->out);
    gossip_conn_opened(s->g, s->now, s->out.ops[0].id, &s->out);
    gossip_conn_bytes(s->g, s->now, s->out.ops[0].id,
                      push_pull_message(s, (struct wire_record[]){record(s, "n2", 2, 0, 1)}, 1),
                      &s->out);
    assert_int_equal(events(s, GOSSIP_JOIN_OK), 1);
    assert_int_equal(events(s, GOSSIP_JOINED), 1);
    done(s);
}

static void test_send_all_reaches_every_tocsin_peer_immediately(void **state)
{
    struct solo *s = solo();

    (void)state;
    solo_receive_alive(s, 200, 1); /* An Alertmanager peer. */
    for (uint8_t i = 2; i < 2 + GOSSIP_SEND_ALL_MAX; i++) {
        char name[8];

        (void)snprintf(name, sizeof(name), "n%u", i);
        solo_receive_alive_at(s, str_from(name), 1, address_of(i), STR(GOSSIP_TOCSIN_META));
    }
    forget(s);
    assert_true(gossip_send_all(s->g, STR("begun"), &s->out));
    assert_int_equal(s->out.packets_n, GOSSIP_SEND_ALL_MAX);
    solo_receive_alive_at(s, STR("one more"), 1, address_of(100), STR(GOSSIP_TOCSIN_META));
    forget(s);
    assert_false(gossip_send_all(s->g, STR("begun"), &s->out));
    assert_int_equal(s->out.packets_n, GOSSIP_SEND_ALL_MAX);
    done(s);
}

static void test_node_without_state_joins_the_sender_of_a_ping(void **state)
{
    struct wire_message ping = {.type = WIRE_PING, .ping = {.seq = 7, .node = STR("before")}};
    struct solo *s = solo();
    struct gossip_address from = address_of(2);

    (void)state;
    solo_receive_alive(s, 3,
                       1); /* Knowing of a peer is not the same as having received its state. */
    forget(s);
    solo_receive_packet(s, 2, &ping);
    solo_receive_packet(s, 3, &ping);
    assert_int_equal(s->out.packets_n, 0);
    assert_int_equal(s->out.ops_n, 1);
    assert_int_equal(s->out.ops[0].what, GOSSIP_CONN_OPEN);
    assert_true(gossip_address_eq(&s->out.ops[0].to, &from));
    gossip_conn_closed(s->g, s->now, s->out.ops[0].id, STR("refused"), &s->out);
    forget(s);
    s->now.mono_ms += 4000;
    solo_receive_packet(s, 2, &ping);
    assert_int_equal(s->out.ops_n, 1);
    gossip_conn_opened(s->g, s->now, s->out.ops[0].id, &s->out);
    gossip_conn_bytes(s->g, s->now, s->out.ops[0].id,
                      push_pull_message(s, (struct wire_record[]){record(s, "n2", 2, 0, 1)}, 1),
                      &s->out);
    assert_int_equal(events(s, GOSSIP_JOIN_OK), 1);
    forget(s);
    s->now.mono_ms += 4000;
    solo_receive_packet(s, 2, &ping);
    assert_int_equal(s->out.ops_n, 0);
    done(s);
    s = solo();
    gossip_leave(s->g, s->now, &s->out);
    solo_receive_packet(s, 2, &ping);
    assert_int_equal(s->out.ops_n, 0);
    done(s);
}

static void test_connections_are_limited_in_number_and_duration(void **state)
{
    struct gossip_options o = options();
    struct solo *s;

    (void)state;
    o.conns_max = 5;
    o.per_source_max = 3;
    s = solo_with(o);
    for (uint8_t i = 0; i < 4; i++) {
        struct gossip_address from = address_of(7);

        from.port = 1000 + i;
        assert_int_equal(gossip_accept(s->g, s->now, &from) != 0, i < 3);
    }
    for (uint8_t i = 0; i < 4; i++) {
        struct gossip_address from = address_of(20 + i);

        assert_int_equal(gossip_accept(s->g, s->now, &from) != 0, i < 2);
    }
    assert_int_equal(gossip_stats(s->g).rejected[GOSSIP_TOO_MANY_CONNS], 3);
    run_to(s, T0 + 10000); /* The connections time out without sending anything. */
    assert_int_equal(gossip_stats(s->g).rejected[GOSSIP_TIMED_OUT], 5);
    assert_int_equal(s->out.ops_n, 5);
    assert_int_equal(s->out.ops[0].what, GOSSIP_CONN_DROP);
    gossip_conn_bytes(s->g, s->now, s->out.ops[0].id, STR("late"), &s->out);
    done(s);
}

static void test_unreadable_stream_gets_an_error_response(void **state)
{
    struct solo *s = solo();
    struct gossip_address from = address_of(9);
    struct conn_reader r;
    uint64_t id = gossip_accept(s->g, s->now, &from);

    (void)state;
    gossip_conn_bytes(s->g, s->now, id, (struct str){.p = "\x0a\0\0\0\0", .n = 5}, &s->out);
    assert_int_equal(answer(s, &r).type, WIRE_ERR);
    conn_reader_clear(&r);
    assert_int_equal(s->out.ops[1].what, GOSSIP_CONN_CLOSE);
    forget(s);
    id = gossip_accept(s->g, s->now, &from); /* An error later in the message gets no response. */
    gossip_conn_bytes(s->g, s->now, id, STR("\x06\x90"), &s->out);
    assert_int_equal(s->out.ops_n, 1);
    assert_int_equal(s->out.ops[0].what, GOSSIP_CONN_DROP);
    done(s);
}

static void test_a_label_keeps_clusters_apart(void **state)
{
    struct gossip_options o = options();
    struct gossip_address from = address_of(2);
    static const struct str nack = STR_INIT("\x0b\x81\xa5SeqNo\x01");
    struct solo *s;
    struct buf b;

    (void)state;
    o.label = STR("eu");
    s = solo_with(o);
    gossip_packet(s->g, s->now, &from, nack, &s->out);
    assert_int_equal(gossip_stats(s->g).rejected[GOSSIP_FOREIGN_LABEL], 1);
    buf_init(&b, 0);
    packet_add(&b, STR("eu"), true, &nack, 1);
    gossip_packet(s->g, s->now, &from, buf_str(&b), &s->out);
    assert_int_equal(gossip_stats(s->g).rejected[GOSSIP_FOREIGN_LABEL], 1);
    buf_clear(&b);
    forget(s);
    gossip_join(s->g, s->now, &from, &s->out);
    gossip_conn_opened(s->g, s->now, s->out.ops[0].id, &s->out);
    assert_true(str_starts(s->out.ops[1].bytes, STR("\xf4\x02"
                                                    "eu\x06")));
    done(s);
}

/* ---- leaving ---- */

static void test_leave_is_announced_and_never_refuted(void **state)
{
    struct gossip_options o = options();
    struct solo *s = solo_with(o);
    struct wire_message m;

    (void)state;
    with_peers(s, 2);
    solo_run_acking_probes(s, T0 + 5000);
    gossip_leave(s->g, s->now, &s->out);
    assert_int_equal(gossip_self(s->g)->state, GOSSIP_LEFT);
    solo_receive_alive_at(s, STR("me"), 9, o.address, STR_EMPTY);
    solo_receive_accusation(s, WIRE_SUSPECT, STR("me"), 9, "n2");
    assert_int_equal(gossip_self(s->g)->state, GOSSIP_LEFT);
    run_to(s, T0 + 9000);
    m = sent(s, WIRE_DEAD, 0, NULL);
    assert_int_equal(m.type, WIRE_DEAD);
    assert_true(str_eq(m.accusation.node, m.accusation.from));
    assert_int_equal(count_sent(s, WIRE_DEAD), 4);
    assert_int_equal(count_sent(s, WIRE_ALIVE), 0);
    assert_int_equal(events(s, GOSSIP_LEFT_DONE), 1);
    done(s);
    s = solo(); /* A node without peers finishes leaving immediately. */
    gossip_leave(s->g, s->now, &s->out);
    assert_int_equal(events(s, GOSSIP_LEFT_DONE), 1);
    done(s);
}

/* ---- options and the broadcast queue ---- */

static void test_invalid_options_are_rejected(void **state)
{
    struct gossip_options good = options(), o;
    char long_text[600] = "";
    struct err err;

    (void)state;
    assert_int_equal(gossip_options_check(&good, &err), 0);
    o = good, o.name = STR_EMPTY;
    assert_int_equal(gossip_options_check(&o, &err), -EINVAL);
    o = good, o.name = STR("a\tb");
    assert_int_equal(gossip_options_check(&o, &err), -EINVAL);
    o = good, o.address.port = 0;
    assert_int_equal(gossip_options_check(&o, &err), -EINVAL);
    o = good, o.meta = (struct str){.p = long_text, .n = 513};
    assert_int_equal(gossip_options_check(&o, &err), -EINVAL);
    o = good, o.label = (struct str){.p = long_text, .n = 256};
    assert_int_equal(gossip_options_check(&o, &err), -EINVAL);
}

static size_t fill(struct broadcasts *b, struct arena *a, size_t budget, struct str *ret)
{
    return broadcasts_fill(b, &budget, 2, 1, 3, a, ret, 255);
}

static void test_queue_prefers_least_sent_then_longest_then_newest(void **state)
{
    struct arena *a = arena_new(0);
    struct broadcasts *b = broadcasts_new(4);
    struct str v[255];
    char text[100];

    (void)state;
    memset(text, 'x', sizeof(text));
    broadcasts_put(b, STR("a"), STR("short a"));
    broadcasts_put(b, STR("b"), STR("short b"));
    broadcasts_put(b, STR("c"), (struct str){.p = text, .n = 100});
    assert_int_equal(fill(b, a, 111, v), 2);
    assert_int_equal(v[0].n, 100);
    assert_str_eq(v[1], "short b");
    assert_int_equal(fill(b, a, 9, v), 1); /* "a" has been sent least often. */
    assert_str_eq(v[0], "short a");
    broadcasts_put(b, STR("a"), STR("new a"));
    assert_int_equal(broadcasts_count(b), 3);
    assert_int_equal(fill(b, a, 1000, v), 3);
    assert_str_eq(v[0], "new a");
    assert_int_equal(fill(b, a, 1000, v), 3);
    assert_int_equal(fill(b, a, 1000, v), 1); /* The other messages have been sent three times. */
    assert_str_eq(v[0], "new a");
    assert_int_equal(broadcasts_count(b), 0);
    for (int i = 0; i < 6; i++) /* A full queue drops the oldest of otherwise equal messages. */
        broadcasts_put(b, STR_EMPTY, arena_fmt(a, "%d", i));
    assert_int_equal(broadcasts_count(b), 4);
    assert_int_equal(broadcasts_dropped(b), 2);
    assert_int_equal(fill(b, a, 1000, v), 4);
    assert_str_eq(v[0], "5");
    assert_str_eq(v[3], "2");
    assert_false(broadcasts_has(b, STR("a")));
    broadcasts_free(b);
    arena_free(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_updates_are_sent_up_to_the_transmit_limit),
        cmocka_unit_test(test_gossip_goes_to_dead_peers_but_not_to_peers_that_left),
        cmocka_unit_test(test_tocsin_only_broadcasts_skip_alertmanager_peers),
        cmocka_unit_test(test_large_broadcasts_use_a_limited_number_of_connections),
        cmocka_unit_test(test_message_is_resent_after_a_connection_reset),
        cmocka_unit_test(test_message_is_resent_after_a_failed_connect),
        cmocka_unit_test(test_connection_to_a_paused_peer_is_closed_cleanly),
        cmocka_unit_test(test_queued_broadcasts_reach_every_peer),
        cmocka_unit_test(test_packets_are_filled_to_their_budget),
        cmocka_unit_test(test_exchange_response_has_the_state_before_the_merge),
        cmocka_unit_test(test_one_invalid_version_rejects_the_whole_exchange),
        cmocka_unit_test(test_join_reports_its_result),
        cmocka_unit_test(test_send_all_reaches_every_tocsin_peer_immediately),
        cmocka_unit_test(test_node_without_state_joins_the_sender_of_a_ping),
        cmocka_unit_test(test_connections_are_limited_in_number_and_duration),
        cmocka_unit_test(test_unreadable_stream_gets_an_error_response),
        cmocka_unit_test(test_a_label_keeps_clusters_apart),
        cmocka_unit_test(test_leave_is_announced_and_never_refuted),
        cmocka_unit_test(test_invalid_options_are_rejected),
        cmocka_unit_test(test_queue_prefers_least_sent_then_longest_then_newest),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
