/* Tests each rule for granting paging duty, and that two global nodes never hold duty at the same
 * time under clock drift and network faults. The edge under test is e2. */
#include "tests/lib/test.h"

#include <stdlib.h>

#include "common/base/rand.h"
#include "edge/core/uplink/paging_duty_grant.h"

#define LEASE (30 * MS_PER_S)
#define TERM (LEASE + 30)

static struct edge_duty d;

static void start_with(bool known, const char *granted)
{
    const struct str names[] = {STR("g1"), STR("g2"), STR("g3")};

    edge_duty_init(&d, LEASE);
    memcpy(d.self, "e2", 3);
    edge_duty_set_nodes(&d, names, ARRAY_SIZE(names));
    edge_duty_start(&d, known, str_from(granted), 0);
}

static void answer(size_t i, int64_t now_ms, bool released)
{
    struct edge_duty_token t = {.boot = "b", .mono_ms = now_ms + 777};

    if (d.unanswered)
        edge_duty_confirmed(&d, i, now_ms);
    edge_duty_answered(&d, i, &t, released, now_ms);
}

/* Tries to grant duty to node i as the uplink does, by storing its name and then echoing its token.
 * Returns true if the grant was sent. */
static bool grant(size_t i, int64_t now_ms)
{
    if (edge_duty_wants_persist(&d, i, now_ms)) {
        assert_false(edge_duty_may_echo(&d, i, now_ms));
        edge_duty_persisting(&d, i);
        assert_false(edge_duty_may_echo(&d, i, now_ms));
        edge_duty_persisted(&d);
    }
    if (!edge_duty_may_echo(&d, i, now_ms))
        return false;
    edge_duty_echo_sent(&d, i, now_ms);
    return true;
}

static void first_grant_ever_is_immediate(void **state)
{
    (void)state;
    start_with(true, "");
    assert_string_equal(edge_duty_holder(&d, 0), "");
    answer(1, 10, false);
    assert_true(grant(1, 10));
    assert_string_equal(edge_duty_holder(&d, 10), "g2");
    assert_string_equal(edge_duty_holder(&d, 10 + TERM - 1), "g2");
    assert_string_equal(edge_duty_holder(&d, 10 + TERM), "");
}

static void unknown_grant_history_waits_for_a_full_term(void **state)
{
    (void)state;
    start_with(false, "");
    answer(0, TERM - 1, false);
    assert_false(grant(0, TERM - 1));
    assert_true(grant(0, TERM));
}

static void answer_vacant(size_t i, int64_t now_ms, bool vacant)
{
    answer(i, now_ms, false);
    edge_duty_set_vacant(&d, i, vacant, now_ms);
}

static void first_start_waits_until_every_node_is_vacant(void **state)
{
    (void)state;
    start_with(false, "");
    d.first_start = true;
    answer_vacant(0, 10, true);
    answer_vacant(1, 10, true);
    assert_false(grant(0, 10));
    answer_vacant(2, 20, false);
    assert_false(grant(0, 20));
    edge_duty_failed(&d, 1);
    answer_vacant(2, 30, true);
    assert_false(grant(0, 30));
    answer_vacant(1, 40, true);
    assert_true(grant(0, 40));
    /* A response that was sent before the grant arrived must not end the new term. */
    answer_vacant(0, 50, true);
    assert_string_equal(edge_duty_holder(&d, 40 + TERM - 1), "g1");
}

static void vacant_nodes_do_not_shorten_any_other_wait(void **state)
{
    struct edge_duty_message peer = {.edge = "e3", .node = "g2", .left_ms = LEASE};

    (void)state;
    start_with(false, ""); /* The database has lost rows. */
    for (size_t i = 0; i < 3; i++)
        answer_vacant(i, 10, true);
    assert_false(grant(0, 10));

    start_with(false, "");
    d.first_start = true;
    edge_duty_receive(&d, &peer, 5);
    for (size_t i = 0; i < 3; i++)
        answer_vacant(i, 10, true);
    assert_false(grant(0, 10));
    assert_string_equal(edge_duty_holder(&d, 10), "g2");
}

static void last_granted_node_continues_after_a_restart(void **state)
{
    (void)state;
    start_with(true, "g2");
    answer(0, 5, false);
    assert_false(grant(0, 5));
    answer(1, 6, false);
    assert_true(grant(1, 6));
}

static void old_token_grants_nothing(void **state)
{
    (void)state;
    start_with(true, "");
    answer(0, 0, false);
    assert_false(grant(0, 15001));
    answer(0, 15001, false);
    assert_true(grant(0, 30001));
}

static void unanswered_echo_is_not_repeated(void **state)
{
    (void)state;
    start_with(true, "");
    answer(0, 0, false);
    assert_true(grant(0, 0));
    assert_false(grant(0, 1));
    edge_duty_failed(&d, 0);
    answer(1, 100, false);
    answer(1, TERM / 3, false);
    answer(1, TERM * 2 / 3, false);
    assert_false(grant(1, TERM - 1));
    answer(1, TERM, false);
    assert_true(grant(1, TERM)); /* g1's duty lapsed with the term of the first echo. */
}

static void unsent_echo_does_not_extend_the_term(void **state)
{
    (void)state;
    start_with(true, "");
    answer(0, 0, false);
    assert_true(grant(0, 0));
    answer(0, 10000, false);
    assert_true(grant(0, 10000));
    edge_duty_echo_not_sent(&d);
    edge_duty_failed(&d, 0);
    answer(1, TERM - DUTY_FAILOVER_WAIT_MS, false);
    assert_true(grant(1, TERM));
}

static void release_frees_duty_immediately(void **state)
{
    (void)state;
    start_with(true, "");
    answer(0, 0, false);
    assert_true(grant(0, 0));
    answer(1, 1, false);
    assert_false(grant(1, 1));
    answer(0, 2, true);
    assert_string_equal(edge_duty_holder(&d, 2), "");
    assert_false(grant(0, 2));
    assert_true(grant(1, 2));
}

static void new_holder_needs_every_mirror(void **state)
{
    (void)state;
    start_with(true, "");
    answer(0, 0, false);
    assert_true(grant(0, 0));
    edge_duty_failed(&d, 0);
    d.nodes[1].mirrors_lacking = true;
    answer(1, TERM - DUTY_FAILOVER_WAIT_MS, false);
    assert_false(grant(1, TERM));
    d.nodes[1].mirrors_lacking = false;
    assert_true(grant(1, TERM));
}

static void missing_mirror_delays_duty_only_for_a_limited_time(void **state)
{
    (void)state;
    start_with(true, "");
    answer(0, 0, false);
    d.nodes[0].mirrors_lacking = true;
    answer(0, DUTY_GATE_WAIT_MS / 2, false);
    assert_false(grant(0, DUTY_GATE_WAIT_MS - 1));
    answer(0, DUTY_GATE_WAIT_MS, false);
    assert_true(grant(0, DUTY_GATE_WAIT_MS));
}

/* While the node was unreachable, the site's other edges may have granted duty to another node,
 * which may have paged. */
static void new_term_of_the_same_node_needs_every_mirror(void **state)
{
    (void)state;
    start_with(true, "g2");
    d.nodes[1].mirrors_lacking = true;
    answer(1, 6, false);
    assert_false(grant(1, 6));
    d.nodes[1].mirrors_lacking = false;
    assert_true(grant(1, 7));
    d.nodes[1].mirrors_lacking = true;
    answer(1, 10000, false);
    assert_true(grant(1, 10000)); /* Renewing a running term does not wait for mirrors. */
    edge_duty_failed(&d, 1);
    answer(1, 10000 + TERM, false);
    assert_false(grant(1, 10000 + TERM));
    answer(1, 10000 + TERM + DUTY_GATE_WAIT_MS / 2, false);
    answer(1, 10000 + TERM + DUTY_GATE_WAIT_MS, false);
    assert_true(grant(1, 10000 + TERM + DUTY_GATE_WAIT_MS));

    start_with(true, "g2");
    d.nodes[1].mirrors_lacking = true;
    answer(1, 0, false);
    answer(1, TERM / 3, false);
    answer(1, TERM * 2 / 3, false);
    assert_false(grant(1, TERM - 1));
    assert_true(grant(1, TERM)); /* The wait for mirrors is also limited after a restart. */
}

/* After a partition, the global nodes come back one at a time. Each edge waits for the node that it
 * granted last, or else the edges of a site could grant different nodes. */
static void edge_waits_for_the_last_holder_after_a_partition(void **state)
{
    int64_t reconnected = 10 * TERM;

    (void)state;
    start_with(true, "");
    answer(1, 0, false);
    assert_true(grant(1, 0));
    answer(0, 0, false);
    for (size_t i = 0; i < 2; i++)
        edge_duty_failed(&d, i);
    answer(0, reconnected, false);
    assert_false(grant(0, reconnected));
    assert_int_equal(edge_duty_next_ms(&d, reconnected), reconnected + DUTY_FAILOVER_WAIT_MS);
    answer(1, reconnected + DUTY_FAILOVER_WAIT_MS - 1, false);
    assert_true(grant(1, reconnected + DUTY_FAILOVER_WAIT_MS - 1));

    start_with(true, "g2"); /* In this case the last holder, g2, does not come back. */
    answer(0, reconnected, false);
    assert_false(grant(0, reconnected + DUTY_FAILOVER_WAIT_MS - 1));
    assert_true(grant(0, reconnected + DUTY_FAILOVER_WAIT_MS));
}

/* A node that returns after a long outage must receive the missing mirrors before it gets duty. */
static void returning_node_gets_the_mirrors_before_duty(void **state)
{
    int64_t back = 20 * TERM;

    (void)state;
    start_with(true, "");
    answer(0, 0, false);
    assert_true(grant(0, 0));
    answer(0, 5, true); /* g1 shuts down while g2 is unreachable. */
    edge_duty_failed(&d, 0);
    d.nodes[1].mirrors_lacking = true;
    answer(1, back, false);
    assert_false(grant(1, back));
    answer(1, back + DUTY_TOKEN_AGE_MAX_MS, false);
    edge_duty_failed(&d, 1); /* A lost heartbeat does not restart the wait. */
    answer(1, back + DUTY_GATE_WAIT_MS - 1, false);
    assert_false(grant(1, back + DUTY_GATE_WAIT_MS - 1));
    assert_int_equal(edge_duty_next_ms(&d, back + DUTY_GATE_WAIT_MS - 1), back + DUTY_GATE_WAIT_MS);
    assert_true(grant(1, back + DUTY_GATE_WAIT_MS));

    d.nodes[1].mirrors_lacking = false;
}

static void edge_does_not_wait_for_a_removed_node(void **state)
{
    const struct str others[] = {STR("g1"), STR("g3")};

    (void)state;
    start_with(true, "g2");
    edge_duty_set_nodes(&d, others, ARRAY_SIZE(others)); /* g2 is removed from the configuration. */
    answer(1, TERM, false);
    assert_true(grant(1, TERM));
}

static void edges_of_a_site_converge_on_one_node(void **state)
{
    const struct edge_duty_other below = {.node = "e1", .holder = "g3"};
    const struct edge_duty_other above = {.node = "e3", .holder = "g3"};

    (void)state;
    start_with(true, "");
    answer(0, 0, false);
    answer(2, 0, false);
    assert_true(grant(0, 0));
    answer(0, 1, false);
    edge_duty_set_others(&d, &above);
    /* e2 keeps its choice, because its name sorts before e3. */
    assert_int_equal(edge_duty_choice(&d, 1), 0);
    edge_duty_set_others(&d, &below);
    assert_false(grant(0, 1)); /* e2 stops renewing its grant, because e1 has chosen g3. */
    assert_false(grant(2, 1));
    answer(2, TERM, false);
    assert_true(grant(2, TERM)); /* After g1's term has lapsed, e2 follows e1. */

    start_with(true, "");
    edge_duty_set_others(&d, &above);
    answer(0, 0, false);
    answer(2, 0, false);
    assert_false(grant(0, 0));
    assert_true(grant(2, 0)); /* If e2 has not granted any node, it follows even e3. */

    start_with(true, "");
    edge_duty_set_others(&d, &below);
    answer(0, 0, false); /* g3 does not respond to e2. */
    assert_true(grant(0, 0));
}

/* ---- Coordination with the site's other edges ---- */

static void receive_announcement(const char *edge, const char *node, int64_t left_ms, bool granting,
                                 int64_t now_ms)
{
    struct edge_duty_message w = {.left_ms = left_ms, .granting = granting};

    (void)snprintf(w.edge, sizeof(w.edge), "%s", edge);
    (void)snprintf(w.node, sizeof(w.node), "%s", node);
    edge_duty_receive(&d, &w, now_ms);
}

/* Sets whether the global nodes confirm that they receive grants from e1. */
static void confirm(bool confirmed)
{
    for (size_t i = 0; i < 3; i++)
        d.nodes[i].granted_by_earlier_edge = confirmed;
}

static void answer_all(int64_t now_ms)
{
    for (size_t i = 0; i < 3; i++)
        answer(i, now_ms, false);
}

/* Stores the name of the chosen node if necessary, as the uplink does in each step. */
static void persist(int64_t now_ms)
{
    size_t i = edge_duty_choice(&d, now_ms);

    if (i < d.nodes_n && edge_duty_wants_persist(&d, i, now_ms)) {
        edge_duty_persisting(&d, i);
        edge_duty_persisted(&d);
    }
}

static void first_edge_grants_for_all(void **state)
{
    struct edge_duty_message w;

    (void)state;
    start_with(true, "");
    answer_all(0);
    receive_announcement("e1", "g2", TERM, true, 0);
    assert_string_equal(edge_duty_granter(&d, 0), "e1");
    assert_string_equal(edge_duty_holder(&d, 0), "g2");
    for (size_t i = 0; i < 3; i++)
        assert_false(grant(i, 0));
    assert_false(edge_duty_message(&d, 0, &w)); /* e2 has no grant to announce. */

    start_with(true, ""); /* e2 takes over from e3, because its name sorts first. */
    answer_all(0);
    receive_announcement("e3", "g2", TERM, true, 0);
    assert_true(grant(1, 0));
    assert_true(edge_duty_message(&d, 1000, &w));
    assert_string_equal(w.edge, "e2");
    assert_string_equal(w.node, "g2");
    assert_int_equal(w.left_ms, TERM - 1000);
    assert_true(w.granting);
    edge_duty_failed(&d, 1);
    assert_true(edge_duty_message(&d, 1000, &w));
    assert_false(w.granting);
}

/* However the granting edge is lost, the next edge renews the grant, so the node holds duty without
 * a gap. */
static void next_edge_takes_over_immediately(void **state)
{
    (void)state;
    for (int how = 0; how < 3; how++) {
        start_with(true, "");
        confirm(true);
        receive_announcement("e1", "g2", TERM, true, 0);
        answer_all(10000);
        persist(10000);
        edge_duty_check_granter(&d, true, 10000);
        assert_false(grant(1, 10000));
        if (how == 0)
            edge_duty_check_granter(&d, false, 10001); /* e1 is suspected to be dead. */
        else if (how == 1) /* e1 reports that it cannot reach the node. */
            receive_announcement("e1", "g2", TERM - 10001, false, 10001);
        else
            edge_duty_check_granter(&d, true, DUTY_MESSAGE_MS); /* e1 stops sending messages. */
        assert_false(grant(0, DUTY_MESSAGE_MS));
        assert_true(edge_duty_grant_is_urgent(&d, DUTY_MESSAGE_MS));
        assert_true(grant(1, DUTY_MESSAGE_MS));
        assert_string_equal(edge_duty_granter(&d, DUTY_MESSAGE_MS), "e2");
    }
}

/* The global node may have restarted without its database while the previous granting edge could
 * not reach it. */
static void edge_that_takes_over_sends_missing_mirrors_first(void **state)
{
    (void)state;
    start_with(true, "");
    receive_announcement("e1", "g2", TERM, true, 0);
    receive_announcement("e1", "g2", TERM - 5000, false, 5000);
    answer_all(6000);
    d.nodes[1].mirrors_lacking = true;
    assert_false(grant(1, 6000));
    d.nodes[1].mirrors_lacking = false;
    assert_true(grant(1, 6001));
}

/* An edge ignores another edge's announced grant if the global node does not confirm it. */
static void unconfirmed_grant_of_another_edge_is_ignored(void **state)
{
    struct edge_duty_message w;

    (void)state;
    start_with(true, "");
    receive_announcement("e1", "g2", TERM, true, 0);
    answer_all(DUTY_CONFIRM_MS - 1); /* The grant may not have reached the node yet. */
    receive_announcement("e1", "g2", TERM, true, 9999);
    assert_false(grant(1, DUTY_CONFIRM_MS - 1));
    answer_all(DUTY_CONFIRM_MS);
    assert_true(grant(1, DUTY_CONFIRM_MS));
    receive_announcement("e1", "g2", TERM, true, 12000);
    answer_all(20000);
    /* e2 keeps granting, because the node has confirmed only e2's grant, not e1's. */
    assert_true(grant(1, 20000));
    assert_true(edge_duty_message(&d, 20000, &w));
    assert_true(w.granting);
    answer_all(30000);
    confirm(true);
    assert_false(grant(1, 30000));
}

/* The announcement of the lost edge's last grant may not have arrived, so e2 waits for a full term
 * after the loss. */
static void new_holder_waits_for_possible_grants_of_a_lost_edge(void **state)
{
    int64_t lost = 9000, free = lost + TERM;

    (void)state;
    start_with(true, "");
    receive_announcement("e1", "g2", TERM, true, 0);
    edge_duty_check_granter(&d, false, lost);
    answer(0, free - DUTY_FAILOVER_WAIT_MS, false);
    assert_false(grant(0, free - 1));
    assert_int_equal(edge_duty_next_ms(&d, free - 1), free);
    assert_true(grant(0, free));

    /* If e1 has announced that it stopped granting, e2 relies on the remaining time that e1
     * reported. */
    start_with(true, "");
    receive_announcement("e1", "g2", 1000, false, 0);
    answer(0, 0, false);
    answer(0, 8000, false);
    assert_false(grant(0, 1000));
    assert_true(grant(0, 8000));
}

static void new_term_waits_for_the_turn_of_this_edge(void **state)
{
    (void)state;
    start_with(true, "");
    d.turn_ms = DUTY_TURN_MS;
    answer(0, 0, false);
    assert_false(grant(0, DUTY_TURN_MS - 1));
    assert_true(grant(0, DUTY_TURN_MS));
    answer(0, 10000, false);
    assert_true(grant(0, 10000)); /* Renewing a running term does not wait for a turn. */
}

static void starting_edge_listens_before_it_grants(void **state)
{
    (void)state;
    start_with(true, "g1");
    d.listen_until_ms = 5000;
    answer_all(0);
    assert_false(grant(0, 4999));
    receive_announcement("e3", "g2", 20000, true, 4999);
    assert_false(grant(0, 5000));
    persist(5000);
    assert_false(grant(1, 5000)); /* g1 may still hold duty from a grant before the restart. */
    answer(1, TERM, false);
    assert_true(grant(1, TERM));

    start_with(true, "g1"); /* In this case no other edge announces a grant. */
    d.listen_until_ms = 5000;
    answer_all(0);
    assert_true(grant(0, 5000));
}

/* Two edges that were partitioned from each other have granted duty to different nodes. */
static void split_ends_with_the_node_of_the_first_edge(void **state)
{
    struct edge_duty_message w;

    (void)state;
    start_with(true, ""); /* The other edge, e1, takes precedence over e2. */
    answer_all(0);
    assert_true(grant(0, 0));
    answer(0, 5000, false);
    receive_announcement("e1", "g2", 20000, true, 5000);
    assert_int_equal(d.splits, 1);
    persist(5000);
    assert_false(grant(0, 5000));
    assert_false(edge_duty_message(&d, 5000, &w));
    edge_duty_check_granter(&d, false, 6000); /* e1 dies while e2's grant to g1 is still valid. */
    answer(1, 6000, false);
    assert_false(grant(1, 6000));
    answer(1, TERM, false);
    assert_true(grant(1, TERM));

    start_with(true, ""); /* e2 takes precedence over the other edge, e3. */
    answer_all(0);
    assert_true(grant(0, 0));
    answer(0, 10000, false);
    receive_announcement("e3", "g2", TERM, true, 10000);
    receive_announcement("e3", "g2", TERM - 1000, false, 11000);
    assert_int_equal(d.splits, 1);
    assert_true(grant(0, 11000));
    answer(0, 12000, true); /* g1 releases duty, but g3 has to wait until g2's term has lapsed. */
    edge_duty_failed(&d, 1);
    answer(2, 30000, false);
    assert_false(grant(2, 10000 + TERM - 1));
    answer(2, 45000, false);
    assert_true(grant(2, 45000));
}

/* e1 has no cluster, so it would keep granting another node forever unless e2 follows it. */
static void edge_known_only_through_global_nodes_is_followed(void **state)
{
    struct edge_duty_other silent = {.node = "e1", .holder = "g1"};

    (void)state;
    start_with(true, "");
    answer(1, 0, false);
    assert_true(grant(1, 0));
    answer_all(10000);
    receive_announcement("e3", "g2", TERM, false, 10000);
    edge_duty_set_others(&d, &silent);
    assert_false(grant(1, 10000));
    answer_all(2 * TERM);
    assert_true(grant(0, 2 * TERM));

    /* If the other edge's name sorts after e2, that edge has to follow instead. */
    start_with(true, "");
    answer(1, 0, false);
    assert_true(grant(1, 0));
    answer_all(10000);
    receive_announcement("e3", "g2", TERM, false, 10000);
    memcpy(silent.node, "e4", 3);
    edge_duty_set_others(&d, &silent);
    assert_true(grant(1, 10000));
}

/* Two edges alternately try a node that responds occasionally but never receives an echo. */
static void lost_echoes_do_not_block_another_node_forever(void **state)
{
    int64_t last = 0;

    (void)state;
    start_with(true, "");
    answer(0, 0, false);
    assert_true(grant(0, 0));
    answer(0, 1, false); /* g1 receives only this one grant. */
    for (int64_t t = 5000; t < 3 * TERM; t += 5000) {
        edge_duty_failed(&d, 0);
        d.unanswered = false; /* Simulate a brief moment of connectivity. */
        d.nodes[0].responding = true;
        d.nodes[0].token_at_ms = t;
        if (t % 10000 == 0)
            receive_announcement("e3", "g1", min_i64(TERM, max_i64(1, 2 * TERM - t)), false, t);
        else if (edge_duty_may_echo(&d, 0, t) && t < d.until_ms) {
            edge_duty_echo_sent(&d, 0, t);
            last = t;
        }
    }
    assert_true(last > 0);
    assert_true(last < TERM);
}

/* The edge that starts a new term may have a bad link, so the other edges repeat its grant. */
static void unconfirmed_new_term_is_repeated_by_other_edges(void **state)
{
    (void)state;
    start_with(true, "g1");
    d.turn_ms = DUTY_TURN_MS;
    for (int64_t t = 2 * TERM; t < 4 * TERM; t += TERM) {
        /* The first round switches to g2, and the second starts another term of g2. */
        receive_announcement("e1", "g2", TERM, false, t);
        answer_all(t);
        assert_false(grant(1, t + DUTY_TURN_MS - 1));
        assert_int_equal(edge_duty_next_ms(&d, t), t + DUTY_TURN_MS);
        persist(t + DUTY_TURN_MS);
        assert_false(edge_duty_may_echo(&d, 0, t + DUTY_TURN_MS));
        assert_true(edge_duty_may_echo(&d, 1, t + DUTY_TURN_MS));
        assert_true(edge_duty_may_echo(&d, 1, t + DUTY_BEGIN_MS - 1));
        /* The grant is repeated only for a limited time. */
        assert_false(edge_duty_may_echo(&d, 1, t + DUTY_BEGIN_MS));
    }
}

/* An edge announces only the time left from its own grant. It must not prolong a term by repeating
 * another edge's announcement. */
static void announcements_do_not_prolong_a_term(void **state)
{
    struct edge_duty_message w;

    (void)state;
    start_with(true, "");
    answer_all(0);
    assert_true(grant(0, 0));
    edge_duty_failed(&d, 0);
    receive_announcement("e3", "g1", TERM, true, 20000);
    assert_true(edge_duty_message(&d, 21000, &w));
    assert_int_equal(w.left_ms, TERM - 21000);
    assert_false(edge_duty_message(&d, TERM, &w));
    assert_string_equal(edge_duty_holder(&d, TERM), "g1");
}

/* ---- Randomized check that at most one node holds duty ---- */

#define NODES 3
#define PACKETS 64

/* A model of a global node as specified in docs/formats/federation.md. With `mutate` set in the
 * trial, it wrongly starts its term when the echo arrives. */
struct holder {
    double rate; /* Speed of its clock relative to real time, within 1 ± the maximum drift. */
    int64_t offset_ms;
    double until; /* End of its term, by its own clock. */
    int boot;
    bool up;
};

struct packet { /* A heartbeat in transit to a node, or the response in transit back to the edge. */
    bool used, back, echo;
    size_t node;
    int64_t at; /* Arrival in real time. */
    int boot;   /* Boot ID in the echoed token or in the response. */
    int64_t mono_ms;
};

struct trial {
    struct rand r;
    struct holder nodes[NODES];
    struct packet packets[PACKETS];
    double edge_rate;
    int64_t edge_offset;
    int64_t next_beat[NODES];
    bool busy[NODES];
    char stored[64];
    bool mutate;
    unsigned grants, switches;
};

static int64_t clock_of(double rate, int64_t offset, int64_t real)
{
    return (int64_t)((double)real * rate) + offset;
}

static bool holds_duty(const struct trial *t, size_t i, int64_t real)
{
    const struct holder *h = &t->nodes[i];

    return h->up && (double)real * h->rate + (double)h->offset_ms < h->until;
}

static struct packet *send_packet(struct trial *t, size_t node, int64_t now)
{
    int64_t delay =
        rand_chance(&t->r, 3000) ? rand_between(&t->r, 0, 40000) : rand_between(&t->r, 0, 200);

    for (size_t i = 0; i < PACKETS; i++) {
        if (!t->packets[i].used) {
            t->packets[i] = (struct packet){.used = true, .node = node, .at = now + delay};
            return &t->packets[i];
        }
    }
    return NULL;
}

static void send_heartbeat(struct trial *t, size_t i, int64_t real)
{
    int64_t now = clock_of(t->edge_rate, t->edge_offset, real);
    struct packet *f;

    if (t->busy[i] || real < t->next_beat[i])
        return;
    if (edge_duty_wants_persist(&d, i, now)) {
        edge_duty_persisting(&d, i);
        (void)snprintf(t->stored, sizeof(t->stored), "%s", d.nodes[i].name);
        edge_duty_persisted(&d);
    }
    f = send_packet(t, i, real);
    if (f == NULL)
        return;
    t->busy[i] = true;
    t->next_beat[i] = real + 5000; /* The heartbeat times out at this point. */
    if (edge_duty_may_echo(&d, i, now)) {
        f->echo = true;
        f->boot = (int)strtol(d.nodes[i].token.boot, NULL, 10);
        f->mono_ms = d.nodes[i].token.mono_ms;
        t->switches += strcmp(d.granted, d.nodes[i].name) != 0;
        edge_duty_echo_sent(&d, i, now);
        t->grants++;
    }
    if (rand_chance(&t->r, 1000))
        f->used = false; /* The heartbeat is lost. */
}

static void deliver_packet(struct trial *t, struct packet *f, int64_t real)
{
    struct holder *h = &t->nodes[f->node];
    int64_t mono = clock_of(h->rate, h->offset_ms, real);
    struct packet *response;

    f->used = false;
    if (f->back) {
        struct edge_duty_token token = {.mono_ms = f->mono_ms};

        if (!t->busy[f->node])
            return; /* The heartbeat has already timed out. */
        (void)snprintf(token.boot, sizeof(token.boot), "%d", f->boot);
        t->busy[f->node] = false;
        t->next_beat[f->node] = real + 10000;
        edge_duty_answered(&d, f->node, &token, false,
                           clock_of(t->edge_rate, t->edge_offset, real));
        return;
    }
    if (!h->up)
        return;
    if (f->echo && f->boot == h->boot) {
        double from = t->mutate ? (double)mono : (double)f->mono_ms;

        if (from + (double)LEASE > h->until)
            h->until = from + (double)LEASE;
    }
    response = send_packet(t, f->node, real);
    if (response != NULL) {
        response->back = true;
        response->boot = h->boot;
        response->mono_ms = mono;
        if (rand_chance(&t->r, 1000))
            response->used = false;
    }
}

static void inject_fault(struct trial *t, int64_t real)
{
    size_t i = rand_below(&t->r, NODES);

    if (rand_chance(&t->r, 5000)) { /* A global node restarts or stays down for a while. */
        t->nodes[i].boot++;
        t->nodes[i].until = 0;
        t->nodes[i].offset_ms += rand_between(&t->r, -5000, 5000);
        t->nodes[i].up = rand_chance(&t->r, 6000);
    } else { /* The edge restarts. In-flight requests still take effect, but their responses are
                lost. */
        char stored[64];

        memcpy(stored, t->stored, sizeof(stored));
        t->edge_offset += rand_between(&t->r, 0, 100000);
        start_with(true, stored);
        d.until_ms += clock_of(t->edge_rate, t->edge_offset, real);
        memset(t->busy, 0, sizeof(t->busy));
        memset(t->next_beat, 0, sizeof(t->next_beat));
        for (size_t k = 0; k < PACKETS; k++)
            t->packets[k].used = t->packets[k].used && !t->packets[k].back;
    }
}

/* Simulates four hours and returns the highest number of nodes that held duty at the same time. */
static unsigned most_holders(uint64_t seed, bool mutate, struct trial *t)
{
    unsigned most = 0;
    const double rho = 0.0005;

    *t = (struct trial){.mutate = mutate, .edge_rate = 1};
    rand_seed(&t->r, seed);
    t->edge_rate += rho * ((double)rand_between(&t->r, -100, 100) / 100);
    for (size_t i = 0; i < NODES; i++)
        t->nodes[i] = (struct holder){
            .rate = 1 + rho * ((double)rand_between(&t->r, -100, 100) / 100),
            .offset_ms = rand_between(&t->r, 0, 1000000),
            .boot = 1,
            .up = true,
        };
    start_with(true, "");
    for (int64_t real = 0; real < 4 * MS_PER_H; real += 25) {
        unsigned n = 0;

        for (size_t k = 0; k < PACKETS; k++) {
            if (t->packets[k].used && t->packets[k].at <= real)
                deliver_packet(t, &t->packets[k], real);
        }
        for (size_t i = 0; i < NODES; i++) {
            if (t->busy[i] && real >= t->next_beat[i]) {
                t->busy[i] = false;
                t->next_beat[i] = real + 2000;
                edge_duty_failed(&d, i);
            }
            send_heartbeat(t, i, real);
            n += holds_duty(t, i, real);
        }
        if (rand_chance(&t->r, 3))
            inject_fault(t, real);
        most = n > most ? n : most;
    }
    return most;
}

static void two_nodes_never_hold_duty_at_the_same_time(void **state)
{
    struct trial t;
    unsigned grants = 0, switches = 0;

    (void)state;
    for (uint64_t seed = 1; seed <= 12; seed++) {
        unsigned most = most_holders(seed, false, &t);

        if (most > 1)
            print_error("seed %llu\n", (unsigned long long)seed);
        assert_true(most <= 1);
        grants += t.grants;
        switches += t.switches;
    }
    assert_true(grants > 1000);
    assert_true(switches > 20);
}

/* Verifies the checker itself. It must catch a node that wrongly starts its term when the echo
 * arrives. */
static void checker_catches_a_term_counted_from_arrival(void **state)
{
    struct trial t;
    unsigned caught = 0;

    (void)state;
    for (uint64_t seed = 1; seed <= 12; seed++)
        caught += most_holders(seed, true, &t) > 1;
    assert_true(caught > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(first_grant_ever_is_immediate),
        cmocka_unit_test(unknown_grant_history_waits_for_a_full_term),
        cmocka_unit_test(first_start_waits_until_every_node_is_vacant),
        cmocka_unit_test(vacant_nodes_do_not_shorten_any_other_wait),
        cmocka_unit_test(last_granted_node_continues_after_a_restart),
        cmocka_unit_test(old_token_grants_nothing),
        cmocka_unit_test(unanswered_echo_is_not_repeated),
        cmocka_unit_test(unsent_echo_does_not_extend_the_term),
        cmocka_unit_test(release_frees_duty_immediately),
        cmocka_unit_test(new_holder_needs_every_mirror),
        cmocka_unit_test(missing_mirror_delays_duty_only_for_a_limited_time),
        cmocka_unit_test(new_term_of_the_same_node_needs_every_mirror),
        cmocka_unit_test(edge_waits_for_the_last_holder_after_a_partition),
        cmocka_unit_test(returning_node_gets_the_mirrors_before_duty),
        cmocka_unit_test(edge_does_not_wait_for_a_removed_node),
        cmocka_unit_test(edges_of_a_site_converge_on_one_node),
        cmocka_unit_test(first_edge_grants_for_all),
        cmocka_unit_test(next_edge_takes_over_immediately),
        cmocka_unit_test(edge_that_takes_over_sends_missing_mirrors_first),
        cmocka_unit_test(unconfirmed_grant_of_another_edge_is_ignored),
        cmocka_unit_test(new_holder_waits_for_possible_grants_of_a_lost_edge),
        cmocka_unit_test(new_term_waits_for_the_turn_of_this_edge),
        cmocka_unit_test(starting_edge_listens_before_it_grants),
        cmocka_unit_test(split_ends_with_the_node_of_the_first_edge),
        cmocka_unit_test(edge_known_only_through_global_nodes_is_followed),
        cmocka_unit_test(lost_echoes_do_not_block_another_node_forever),
        cmocka_unit_test(unconfirmed_new_term_is_repeated_by_other_edges),
        cmocka_unit_test(announcements_do_not_prolong_a_term),
        cmocka_unit_test(two_nodes_never_hold_duty_at_the_same_time),
        cmocka_unit_test(checker_catches_a_term_counted_from_arrival),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
