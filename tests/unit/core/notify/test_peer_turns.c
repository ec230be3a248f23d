/* Tests which peer notifies a group and when, with peers that are alive, suspected, dead, failing
 * or running Alertmanager. */
#include "common/core/notify/peer_turns.h"
#include "tests/lib/test.h"

#define T (15 * MS_PER_S)
#define NAMES 4

static const char *const names[NAMES] = {"a", "b", "c", "d"};

struct world {
    struct turns *turns;
    struct turn_peer m[NAMES];
    size_t n;
    struct now now;
};

/* Returns a cluster of n live tocsin peers, in which the peer at index `self` is the local node. */
static struct world new_world(size_t n, size_t self)
{
    struct world w = {.turns = turns_new(T), .n = n, .now = {.mono_ms = 1000000}};

    for (size_t i = 0; i < n; i++)
        w.m[i] = (struct turn_peer){
            .name = str_from(names[i]), .address = i + 1, .self = i == self, .is_tocsin = true};
    return w;
}

static bool update_peers(struct world *w)
{
    return turns_peers(w->turns, w->m, w->n, w->now);
}

static bool set_peer_state(struct world *w, size_t i, int state)
{
    w->m[i].state = state;
    w->m[i].since_mono_ms = w->now.mono_ms;
    return update_peers(w);
}

/* Returns a group for which the peers rank in the given order, such as "bac". */
static uint64_t group_of(size_t n, const char *order)
{
    for (uint64_t g = 1;; g++) {
        size_t i = 1;

        while (i < n && turns_weight((struct str){order + i - 1, 1}, g) >
                            turns_weight((struct str){order + i, 1}, g))
            i++;
        if (i == n)
            return g;
    }
}

static struct turn turn_after(struct world *w, uint64_t group, int64_t due, int64_t announced)
{
    struct turn_query asked = {.group = group, .due_mono_ms = due, .announced_mono_ms = announced};

    return turns_of(w->turns, &asked, w->now);
}

static void assert_turn_at(struct world *w, uint64_t group, int64_t due, int64_t at,
                           enum turn_cause cause, int line)
{
    struct turn t = turn_after(w, group, due, 0);

    if (t.at_mono_ms != at || t.cause != cause)
        fail_msg("line %d: %lld %s", line, (long long)(t.at_mono_ms - due),
                 turn_cause_text(t.cause));
}
#define assert_turn(w, group, due, at, cause) assert_turn_at(w, group, due, at, cause, __LINE__)

static void each_group_has_its_own_peer_order(void **state)
{
    struct world w = new_world(3, 0);
    int64_t due = w.now.mono_ms;
    size_t first = 0;

    (void)state;
    assert_true(update_peers(&w));
    assert_false(update_peers(&w));
    assert_turn(&w, group_of(3, "abc"), due, due, TURN_OURS);
    assert_turn(&w, group_of(3, "bac"), due, due + T, TURN_SILENT);
    assert_turn(&w, group_of(3, "cba"), due, due + 2 * T, TURN_SILENT);
    for (uint64_t g = 0; g < 3000; g++)
        first +=
            turn_after(&w, turns_group(str_from(names[g % 4]), (struct str){(char *)&g, 8}), due, 0)
                .cause == TURN_OURS;
    assert_in_range(first, 900, 1100);
    turns_free(w.turns);
}

static void single_node_never_waits(void **state)
{
    struct world w = new_world(1, 0);

    (void)state;
    assert_turn(&w, 1, w.now.mono_ms, w.now.mono_ms, TURN_OURS);
    (void)update_peers(&w);
    assert_turn(&w, 1, w.now.mono_ms, w.now.mono_ms, TURN_OURS);
    assert_false(turns_has_tocsin_peers(w.turns));
    turns_free(w.turns);
}

/* Peers a and c are Alertmanagers and wait for zero and two peer timeouts. The tocsin peers b and d
 * share the second and fourth positions, and the owner of a group always uses the earlier one. */
static void tocsin_peers_share_their_positions_among_alertmanagers(void **state)
{
    (void)state;
    for (size_t self = 1; self < 4; self += 2) {
        struct world w = new_world(4, self);
        uint64_t first = group_of(2, self == 1 ? "bd" : "db");
        uint64_t second = group_of(2, self == 1 ? "db" : "bd");
        int64_t due = w.now.mono_ms;

        w.m[0].is_tocsin = w.m[2].is_tocsin = false;
        (void)update_peers(&w);
        assert_true(turns_has_tocsin_peers(w.turns));
        assert_turn(&w, first, due, due + T, TURN_SILENT);
        assert_turn(&w, second, due, due + 3 * T, TURN_SILENT);
        assert_true(turns_receive(w.turns, str_from(names[4 - self]), 1, second, TURN_HAS_FAILED,
                                  (struct now){.mono_ms = due + T}));
        assert_turn(&w, second, due, due + T + TURNS_SPREAD_MS, TURN_FAILED);
        turns_free(w.turns);
    }
}

static void later_alertmanagers_do_not_delay_the_owner(void **state)
{
    struct world w = new_world(4, 3);
    uint64_t owned = group_of(2, "da"), other = group_of(2, "ad");
    int64_t due = w.now.mono_ms;

    (void)state;
    (void)update_peers(&w);
    assert_false(turns_has_alertmanager(w.turns));
    w.m[1].is_tocsin = w.m[2].is_tocsin = false;
    w.m[1].state = w.m[2].state = TURN_PEER_LEFT;
    (void)update_peers(&w);
    assert_turn(&w, other, due, due + T, TURN_SILENT);
    for (unsigned peer = 1; peer < 3; peer++) {
        (void)set_peer_state(&w, peer, TURN_PEER_ALIVE);
        assert_true(turns_has_alertmanager(w.turns));
        assert_turn(&w, owned, due, due, TURN_OURS);
        /* The Alertmanagers go before the second tocsin peer. */
        assert_turn(&w, other, due, due + (1 + peer) * T, TURN_SILENT);
    }
    for (unsigned peer = 2; peer > 0; peer--) {
        (void)set_peer_state(&w, peer, TURN_PEER_DEAD);
        assert_turn(&w, owned, due, due, TURN_OURS);
        /* The remaining Alertmanager is already waiting for the dead one, so a flush that was
         * already due keeps its position. */
        assert_turn(&w, other, due, due + (peer == 2 ? 3 : 1) * T, TURN_DEAD);
        assert_turn(&w, other, due + 1, due + 1 + peer * T, TURN_DEAD);
    }
    turns_free(w.turns);
}

/* An Alertmanager has a new name after a restart, so it is recognized by its address. */
static void restarted_alertmanager_is_counted_once(void **state)
{
    struct world w = new_world(4, 3);
    int64_t due = w.now.mono_ms;

    (void)state;
    w.m[0].is_tocsin = w.m[1].is_tocsin = w.m[2].is_tocsin = false;
    w.m[2].state = TURN_PEER_LEFT;
    w.m[2].address = w.m[0].address;
    (void)update_peers(&w);
    assert_turn(&w, 1, due, due + 2 * T, TURN_SILENT);
    w.now.mono_ms++;
    (void)set_peer_state(&w, 0, TURN_PEER_LEFT);
    assert_turn(&w, 1, due, due + 2 * T, TURN_SILENT);
    (void)set_peer_state(&w, 2, TURN_PEER_ALIVE);
    assert_turn(&w, 1, due, due + 2 * T, TURN_SILENT);
    w.now.mono_ms++;
    (void)set_peer_state(&w, 2, TURN_PEER_LEFT);
    assert_turn(&w, 1, due, due + 2 * T, TURN_SILENT);
    assert_int_equal(turn_after(&w, 1, due, 0).ask_mono_ms, due + 2 * T - TURNS_SPREAD_MS);
    /* A tocsin peer replaces the Alertmanager at the same address. The other Alertmanager does not
     * wait for it. */
    w.m[2].is_tocsin = true;
    (void)set_peer_state(&w, 2, TURN_PEER_ALIVE);
    assert_turn(&w, group_of(2, "dc"), due, due + 2 * T, TURN_SILENT);
    w.m[2].is_tocsin = false;
    (void)set_peer_state(&w, 2, TURN_PEER_LEFT);
    (void)set_peer_state(&w, 1, TURN_PEER_LEFT);
    assert_turn(&w, 1, due, w.now.mono_ms + TURNS_SPREAD_MS, TURN_OURS);
    assert_int_equal(turn_after(&w, 1, due, 0).ask_mono_ms, TIME_NEVER);
    turns_free(w.turns);
}

/* An Alertmanager that is ahead is waited for until it is dead, as other Alertmanagers would do.
 * Its last log entry may still be in transit then, so the owner waits briefly, and the next peer
 * waits a little longer to let the owner start. */
static void death_of_an_earlier_alertmanager_causes_a_short_wait(void **state)
{
    struct world w = new_world(3, 2);
    uint64_t owned = group_of(2, "cb"), other = group_of(2, "bc");
    int64_t due = w.now.mono_ms, gone;

    (void)state;
    w.m[0].is_tocsin = false;
    (void)update_peers(&w);
    assert_turn(&w, owned, due, due + T, TURN_SILENT);
    assert_true(set_peer_state(&w, 0, TURN_PEER_SUSPECT));
    w.now.mono_ms += TURNS_HOLD_MS;
    (void)update_peers(&w);
    assert_turn(&w, owned, due, due + T, TURN_SILENT);
    w.now.mono_ms = gone = due + T - 1;
    assert_true(set_peer_state(&w, 0, TURN_PEER_DEAD));
    assert_turn(&w, owned, due, gone + TURNS_SPREAD_MS, TURN_DEAD);
    assert_turn(&w, other, due, gone + TURNS_SPREAD_MS + TURNS_STAGGER_MS, TURN_DEAD);
    w.now.mono_ms += MS_PER_MIN;
    assert_turn(&w, owned, w.now.mono_ms, w.now.mono_ms, TURN_DEAD);
    turns_free(w.turns);
}

/* The owner is silent, and the turns of both other peers come at the same time, as happens when a
 * peer leaves. Both announce their start, and the peer that ranks higher sends. */
static void higher_ranked_peer_wins_a_simultaneous_start(void **state)
{
    (void)state;
    for (size_t self = 1; self < 3; self++) {
        struct world w = new_world(3, self);
        uint64_t g = group_of(3, "abc");
        int64_t due = w.now.mono_ms - 2 * T, announced;

        (void)update_peers(&w);
        assert_int_equal(turn_after(&w, g, due + 2 * T, 0).announce_mono_ms,
                         due + (2 + (int64_t)self) * T - TURNS_SPREAD_MS);
        assert_true(turn_after(&w, g, due, 0).announce_mono_ms <= w.now.mono_ms);
        announced = w.now.mono_ms;
        assert_int_equal(turn_after(&w, g, due, announced).at_mono_ms, announced + TURNS_SPREAD_MS);
        w.now.mono_ms++;
        assert_true(turns_receive(w.turns, str_from(names[3 - self]), 1, g, TURN_BEGUN, w.now));
        assert_int_equal(turn_after(&w, g, due, announced).at_mono_ms,
                         self == 1 ? announced + TURNS_SPREAD_MS : w.now.mono_ms + 3 * T);
        /* After the owner has failed, no announcement is needed, but the two peers still must not
         * wait for each other. */
        assert_true(turns_receive(w.turns, STR("a"), 1, g, TURN_HAS_FAILED, w.now));
        assert_int_equal(turn_after(&w, g, due, announced).at_mono_ms,
                         w.now.mono_ms + (self == 1 ? TURNS_SPREAD_MS : 2 * T));
        assert_int_equal(turn_after(&w, g, w.now.mono_ms + 2 * T, announced).announce_mono_ms,
                         TIME_NEVER);
        w.now.mono_ms = announced + 2 * T; /* The announcement has expired on the other peers. */
        assert_true(turn_after(&w, g, w.now.mono_ms, announced).announce_mono_ms < TIME_NEVER);
        turns_free(w.turns);
    }
}

/* A peer that has announced its start goes first, even if the local node ranks higher. */
static void owner_yields_to_a_peer_that_announced_its_start(void **state)
{
    struct world w = new_world(2, 0);
    uint64_t g = group_of(2, "ab");

    (void)state;
    (void)update_peers(&w);
    assert_true(turns_receive(w.turns, STR("b"), 1, g, TURN_BEGUN, w.now));
    assert_int_equal(turn_after(&w, g, w.now.mono_ms, 0).at_mono_ms, w.now.mono_ms + 2 * T);
    assert_int_equal(turn_after(&w, g, w.now.mono_ms, 0).announce_mono_ms, TIME_NEVER);
    turns_free(w.turns);
}

static void suspected_peer_gets_time_to_refute(void **state)
{
    struct world w = new_world(2, 0);
    uint64_t g = group_of(2, "ba");
    int64_t due = w.now.mono_ms;

    (void)state;
    (void)update_peers(&w);
    assert_int_equal(turns_next_ms(w.turns), TIME_NEVER);
    assert_true(set_peer_state(&w, 1, TURN_PEER_SUSPECT));
    assert_int_equal(turns_next_ms(w.turns), w.now.mono_ms + TURNS_HOLD_MS);
    assert_turn(&w, g, due, due + T, TURN_SILENT);
    w.now.mono_ms += TURNS_HOLD_MS;
    assert_true(update_peers(&w));
    assert_int_equal(turns_next_ms(w.turns), TIME_NEVER);
    assert_turn(&w, g, due, due, TURN_SUSPECTED);
    assert_true(set_peer_state(&w, 1, TURN_PEER_ALIVE));
    assert_turn(&w, g, due, due + T, TURN_SILENT);
    turns_free(w.turns);
}

static void cause_shows_whether_the_dead_peer_was_sending(void **state)
{
    struct world w = new_world(2, 0);
    uint64_t g = group_of(2, "ba"), other = group_of(2, "ab");
    int64_t due = w.now.mono_ms;

    (void)state;
    (void)update_peers(&w);
    assert_true(turns_receive(w.turns, STR("b"), 1, g, TURN_BEGUN, w.now));
    (void)set_peer_state(&w, 1, TURN_PEER_SUSPECT);
    w.now.mono_ms += TURNS_HOLD_MS;
    (void)update_peers(&w);
    assert_turn(&w, g, due, due, TURN_SUSPECTED_SENDING);
    (void)set_peer_state(&w, 1, TURN_PEER_DEAD);
    assert_turn(&w, g, due, due, TURN_DEAD_SENDING);
    assert_turn(&w, g + 1, due, due,
                TURN_DEAD * (turns_weight(STR("b"), g + 1) > turns_weight(STR("a"), g + 1)));
    assert_turn(&w, other, due, due, TURN_OURS);
    turns_free(w.turns);
}

static void dead_peers_are_remembered_for_hours(void **state)
{
    struct world w = new_world(3, 0);
    uint64_t g = group_of(2, "ba");
    int64_t due = w.now.mono_ms;

    (void)state;
    (void)update_peers(&w);
    (void)set_peer_state(&w, 1, TURN_PEER_DEAD);
    (void)set_peer_state(&w, 2, TURN_PEER_LEFT);
    w.n = 1; /* The cluster has forgotten both peers. */
    w.now.mono_ms += MS_PER_H;
    (void)update_peers(&w);
    assert_turn(&w, g, due, due, TURN_DEAD);
    w.now.mono_ms += TURNS_LOST_MS;
    (void)update_peers(&w);
    assert_turn(&w, g, due, due, TURN_OURS);
    turns_free(w.turns);
}

static void dead_peer_is_forgotten_when_its_address_is_reused(void **state)
{
    struct world w = new_world(3, 0);
    uint64_t g = group_of(3, "bac");
    int64_t due = w.now.mono_ms;

    (void)state;
    w.n = 2;
    (void)update_peers(&w);
    (void)set_peer_state(&w, 1, TURN_PEER_DEAD);
    assert_turn(&w, g, due, due, TURN_DEAD);
    w.m[2].address = w.m[1].address;
    w.m[1] = w.m[2];
    (void)update_peers(&w);
    assert_turn(&w, g, due, due, TURN_OURS);
    turns_free(w.turns);
}

static void node_waits_for_a_peer_that_is_sending(void **state)
{
    struct world w = new_world(3, 0);
    uint64_t first = group_of(3, "abc"), last = group_of(3, "cba");
    int64_t due = w.now.mono_ms;

    (void)state;
    (void)update_peers(&w);
    w.now.mono_ms += 1;
    assert_true(turns_receive(w.turns, STR("b"), 1, first, TURN_BEGUN, w.now));
    assert_true(turns_busy(w.turns, first, w.now));
    /* The local node waits for b although it owns the group. */
    assert_turn(&w, first, due, w.now.mono_ms + 2 * T, TURN_SLOW);
    assert_true(turns_receive(w.turns, STR("c"), 1, last, TURN_BEGUN, w.now));
    /* The local node waits longer than b, so they do not start together. */
    assert_turn(&w, last, due, w.now.mono_ms + 3 * T, TURN_SLOW);
    assert_true(turns_receive(w.turns, STR("b"), 2, first, TURN_DONE, w.now));
    assert_false(turns_busy(w.turns, first, w.now));
    assert_turn(&w, first, due, w.now.mono_ms + TURNS_SPREAD_MS, TURN_OURS);
    assert_turn(&w, first, due + T, due + T, TURN_OURS);
    assert_true(turns_receive(w.turns, STR("c"), 2, last, TURN_DONE, w.now));
    /* Both remaining turns are overdue, so they are staggered. */
    assert_turn(&w, last, due - 2 * T,
                w.now.mono_ms + TURNS_SPREAD_MS + INT64_C(2) * TURNS_STAGGER_MS, TURN_SILENT);
    assert_true(turns_receive(w.turns, STR("c"), 3, last, TURN_BEGUN, w.now));
    w.now.mono_ms += 2 * T + 1;
    assert_false(turns_busy(w.turns, last, w.now));
    turns_free(w.turns);
}

static void node_does_not_wait_for_a_peer_that_failed(void **state)
{
    struct world w = new_world(3, 0);
    uint64_t second = group_of(3, "bac"), last = group_of(3, "cba");
    int64_t due = w.now.mono_ms, at;

    (void)state;
    (void)update_peers(&w);
    assert_true(turns_receive(w.turns, STR("b"), 1, second, TURN_BEGUN, w.now));
    w.now.mono_ms += 100;
    at = w.now.mono_ms + TURNS_SPREAD_MS;
    assert_true(turns_receive(w.turns, STR("b"), 2, second, TURN_HAS_FAILED, w.now));
    assert_turn(&w, second, due, at, TURN_FAILED);
    assert_true(turns_receive(w.turns, STR("c"), 1, last, TURN_HAS_FAILED, w.now));
    assert_turn(&w, last, due, at + T, TURN_FAILED); /* Peer b is also ahead of the local node. */
    /* The failure does not apply to a later flush. */
    assert_turn(&w, second, due + 2 * T, due + 3 * T, TURN_SILENT);
    turns_free(w.turns);
}

/* The order is c, b, local node, and b is silent. Repeated failures of c must not restart the wait
 * for b. */
static void repeated_failures_do_not_restart_the_wait(void **state)
{
    struct world w = new_world(3, 0);
    uint64_t g = group_of(3, "cba");
    int64_t due = w.now.mono_ms;

    (void)state;
    (void)update_peers(&w);
    for (unsigned i = 0; i < 3; i++) {
        assert_true(turns_receive(w.turns, STR("c"), 2 * i + 1, g, TURN_BEGUN, w.now));
        w.now.mono_ms += 10 * MS_PER_S;
        assert_true(turns_receive(w.turns, STR("c"), 2 * i + 2, g, TURN_HAS_FAILED, w.now));
        assert_turn(&w, g, due, max_i64(due + 10 * MS_PER_S + T, w.now.mono_ms) + TURNS_SPREAD_MS,
                    TURN_FAILED);
    }
    assert_true(turns_receive(w.turns, STR("c"), 7, g, TURN_DONE, w.now));
    assert_true(turns_receive(w.turns, STR("c"), 8, g, TURN_HAS_FAILED, w.now));
    assert_turn(&w, g, due, w.now.mono_ms + TURNS_SPREAD_MS + T, TURN_FAILED);
    turns_free(w.turns);
}

static void node_lets_other_peers_try_after_it_fails(void **state)
{
    struct world w = new_world(3, 0);
    uint64_t g = group_of(3, "abc");
    int64_t due = w.now.mono_ms, at = due + 2 * TURNS_SPREAD_MS;

    (void)state;
    (void)update_peers(&w);
    assert_int_equal(turns_retry_at_ms(w.turns, g), 0);
    turns_failed(w.turns, g, w.now);
    assert_int_equal(turns_retry_at_ms(w.turns, g), at);
    assert_turn(&w, g, due, at, TURN_OURS); /* The next flush also waits until the retry time. */
    assert_turn(&w, g, due + MS_PER_MIN, due + MS_PER_MIN, TURN_OURS);
    /* Peer b tries and also fails. The local node failed first, so it retries first. */
    w.now.mono_ms += 5 * MS_PER_S;
    assert_true(turns_receive(w.turns, STR("b"), 1, g, TURN_HAS_FAILED, w.now));
    at = w.now.mono_ms + 2 * TURNS_SPREAD_MS;
    assert_int_equal(turns_retry_at_ms(w.turns, g), at);
    w.now.mono_ms += 5 * MS_PER_S; /* The local node fails again, so b retries first. */
    turns_failed(w.turns, g, w.now);
    at = w.now.mono_ms + 2 * TURNS_SPREAD_MS;
    assert_int_equal(turns_retry_at_ms(w.turns, g), at + TURNS_STAGGER_MS);
    (void)set_peer_state(&w, 1, TURN_PEER_DEAD);
    (void)set_peer_state(&w, 2, TURN_PEER_LEFT);
    assert_int_equal(turns_retry_at_ms(w.turns, g), 0); /* No other peer is left to wait for. */
    turns_free(w.turns);
}

/* A peer's announcement that it is done arrives immediately in a packet, but its notification log
 * entry may take longer. The local node waits for the entry even if the peer has left. */
static void node_waits_for_the_log_entry_of_a_peer_that_left(void **state)
{
    struct world w = new_world(3, 0);
    uint64_t g = group_of(3, "bac");
    int64_t due = w.now.mono_ms;

    (void)state;
    (void)update_peers(&w);
    assert_true(turns_receive(w.turns, STR("b"), 1, g, TURN_BEGUN, w.now));
    w.now.mono_ms += 3 * MS_PER_S;
    assert_true(turns_receive(w.turns, STR("b"), 2, g, TURN_DONE, w.now));
    (void)set_peer_state(&w, 1, TURN_PEER_LEFT);
    assert_turn(&w, g, due, w.now.mono_ms + TURNS_SPREAD_MS, TURN_OURS);
    assert_turn(&w, g, due + MS_PER_MIN, due + MS_PER_MIN, TURN_OURS);
    turns_free(w.turns);
}

static void stale_announcements_and_unknown_peers_are_ignored(void **state)
{
    struct world w = new_world(3, 0);

    (void)state;
    w.m[2].is_tocsin = false;
    (void)update_peers(&w);
    assert_true(turns_receive(w.turns, STR("b"), 7, 1, TURN_HAS_FAILED, w.now));
    assert_false(turns_receive(w.turns, STR("b"), 6, 1, TURN_BEGUN, w.now));
    assert_false(turns_receive(w.turns, STR("b"), 7, 1, TURN_BEGUN, w.now));
    assert_false(turns_receive(w.turns, STR("c"), 1, 1, TURN_BEGUN, w.now));
    assert_false(turns_receive(w.turns, STR("x"), 1, 1, TURN_BEGUN, w.now));
    /* "a" is the local node's own name. */
    assert_false(turns_receive(w.turns, STR("a"), 1, 1, TURN_BEGUN, w.now));
    /* No packet is delayed this long, so a lower sequence number means that b has restarted with a
     * different clock. */
    w.now.mono_ms += 4 * T;
    assert_true(turns_receive(w.turns, STR("b"), 6, 1, TURN_BEGUN, w.now));
    turns_free(w.turns);
}

static void stored_announcements_are_limited(void **state)
{
    struct world w = new_world(2, 0);
    uint64_t g = group_of(2, "ba");

    (void)state;
    (void)update_peers(&w);
    assert_true(turns_receive(w.turns, STR("b"), 1, g, TURN_BEGUN, w.now));
    for (uint64_t i = 0; i < TURNS_ANNOUNCEMENTS_MAX; i++)
        assert_true(turns_receive(w.turns, STR("b"), 2 + i, (g + 1) + i, TURN_BEGUN, w.now));
    assert_false(turns_busy(w.turns, g, w.now)); /* The oldest announcement has been evicted. */
    /* The wait for peer b still ends, after the normal peer timeout. */
    assert_turn(&w, g, w.now.mono_ms, w.now.mono_ms + T, TURN_SILENT);
    turns_free(w.turns);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_group_has_its_own_peer_order),
        cmocka_unit_test(single_node_never_waits),
        cmocka_unit_test(tocsin_peers_share_their_positions_among_alertmanagers),
        cmocka_unit_test(later_alertmanagers_do_not_delay_the_owner),
        cmocka_unit_test(restarted_alertmanager_is_counted_once),
        cmocka_unit_test(death_of_an_earlier_alertmanager_causes_a_short_wait),
        cmocka_unit_test(higher_ranked_peer_wins_a_simultaneous_start),
        cmocka_unit_test(owner_yields_to_a_peer_that_announced_its_start),
        cmocka_unit_test(suspected_peer_gets_time_to_refute),
        cmocka_unit_test(cause_shows_whether_the_dead_peer_was_sending),
        cmocka_unit_test(dead_peers_are_remembered_for_hours),
        cmocka_unit_test(dead_peer_is_forgotten_when_its_address_is_reused),
        cmocka_unit_test(node_waits_for_a_peer_that_is_sending),
        cmocka_unit_test(node_does_not_wait_for_a_peer_that_failed),
        cmocka_unit_test(repeated_failures_do_not_restart_the_wait),
        cmocka_unit_test(node_lets_other_peers_try_after_it_fails),
        cmocka_unit_test(node_waits_for_the_log_entry_of_a_peer_that_left),
        cmocka_unit_test(stale_announcements_and_unknown_peers_are_ignored),
        cmocka_unit_test(stored_announcements_are_limited),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
