/* Tests how a node uses heartbeats to detect a wrong clock on an edge or on its own machine. */
#include "global/core/cluster/sites/clock_skew.h"
#include "tests/unit/global/incident_world.h"

static const int64_t skews_ms[] = {-3 * MS_PER_H, -10 * MS_PER_MIN, 10 * MS_PER_MIN, 3 * MS_PER_H};

/* Sends a heartbeat from an edge whose clock is `ahead_ms` ahead of the node's system clock. */
static void send_heartbeat(struct world *w, struct peer peer, const char *uuid, int64_t ahead_ms)
{
    char more[100];

    (void)snprintf(more, sizeof(more), ",\"wall_ms\":%ld,\"corrected_ms\":0",
                   w->now.wall_ms + ahead_ms);
    (void)world_heartbeat(w, peer, uuid, 0, more);
}

static void run_with_skew(struct world *w, int64_t ms, int64_t fra_e1_ms, int64_t others_ms)
{
    for (int64_t end = w->now.mono_ms + ms; w->now.mono_ms < end; advance(w, 10 * MS_PER_S)) {
        send_heartbeat(w, fra_e1, UUID_A, fra_e1_ms);
        send_heartbeat(w, fra_e2, UUID_B, others_ms);
        send_heartbeat(w, ams_e1, UUID_C, others_ms);
    }
}

static void setup(struct world *w)
{
    world_init_config(w, "g1", ONE_NODE_CONFIG);
}

static void an_edge_with_a_wrong_clock_opens_an_incident(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(skews_ms); i++) {
        struct world w;

        setup(&w);
        run_with_skew(&w, MS_PER_MIN, 0, 0);
        assert_int_equal(count(&w), 0);
        run_with_skew(&w, 2 * MS_PER_MIN, skews_ms[i], 0);
        assert_int_equal(count(&w), 1);
        assert_string_equal(newest(&w)->title, "TocsinClockWrong fra1/e1");
        assert_int_equal(clocks_corrected_ms(global_of_world(&w)), 0);
        assert_false(newest(&w)->facts.resolved);
        run_with_skew(&w, MS_PER_MIN, 0, 0);
        assert_true(newest(&w)->facts.resolved);
        world_clear(&w);
    }
}

static void the_status_check_names_an_edge_with_a_wrong_clock(void **state)
{
    struct world w;
    uint64_t request;

    (void)state;
    setup(&w);
    run_with_skew(&w, MS_PER_MIN, -30 * MS_PER_MIN, 0);
    request = web(&w, "GET", "/api/v1/status", "", "");
    advance(&w, 3 * MS_PER_S);
    assert_answer(&w, request, 200,
                  "The clock of edge fra1/e1 is 30m behind that of global node g1.");
    assert_null(strstr(world_answer(&w, request)->body, "The clock of edge fra1/e2"));
    world_clear(&w);
}

/* The node adopts the time of the majority, so the times that it reports are correct. */
static void a_node_with_a_wrong_clock_adopts_the_time_of_the_edges(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(skews_ms); i++) {
        struct world w;

        setup(&w);
        run_with_skew(&w, 2 * MS_PER_MIN, skews_ms[i], skews_ms[i]);
        assert_int_equal(node_now(global_of_world(&w)).wall_ms, w.now.wall_ms + skews_ms[i]);
        assert_int_equal(count(&w), 1);
        assert_string_equal(newest(&w)->title, "TocsinClockWrong g1");
        run_with_skew(&w, MS_PER_MIN, 0, 0);
        assert_int_equal(node_now(global_of_world(&w)).wall_ms, w.now.wall_ms);
        assert_true(newest(&w)->facts.resolved);
        world_clear(&w);
    }
}

/* With only two clocks, there is no way to know which one is right. */
static void a_single_edge_cannot_correct_the_nodes_clock(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    for (unsigned n = 0; n < 10; n++) {
        send_heartbeat(&w, fra_e1, UUID_A, MS_PER_H);
        advance(&w, 10 * MS_PER_S);
    }
    assert_int_equal(clocks_corrected_ms(global_of_world(&w)), 0);
    assert_string_equal(newest(&w)->title, "TocsinClockWrong fra1/e1");
    assert_int_equal(clocks_translate(stream_find(global_of_world(&w), STR(UUID_A)), 2 * MS_PER_H),
                     MS_PER_H);
    world_clear(&w);
}

static void run_with_one_edge(struct world *w, int64_t ahead_ms, bool is_outvoted)
{
    char more[100];

    for (unsigned n = 0; n < 10; n++) {
        (void)snprintf(more, sizeof(more), ",\"wall_ms\":%ld%s", w->now.wall_ms + ahead_ms,
                       is_outvoted ? ",\"clock_outvoted\":true" : "");
        (void)world_heartbeat(w, fra_e1, UUID_A, 0, more);
        advance(w, 10 * MS_PER_S);
    }
}

static void a_single_edge_and_another_global_node_correct_the_nodes_clock(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    run_with_one_edge(&w, MS_PER_H, true);
    assert_int_equal(clocks_corrected_ms(global_of_world(&w)), MS_PER_H);
    assert_int_equal(count(&w), 1);
    assert_string_equal(newest(&w)->title, "TocsinClockWrong g1");
    run_with_one_edge(&w, MS_PER_H, false); /* The other global node has stopped. */
    assert_int_equal(clocks_corrected_ms(global_of_world(&w)), MS_PER_H);
    assert_int_equal(count(&w), 1);
    run_with_one_edge(&w, 0, false);
    assert_int_equal(clocks_corrected_ms(global_of_world(&w)), 0);
    assert_true(newest(&w)->facts.resolved);
    world_clear(&w);
}

static void one_of_several_edges_cannot_claim_a_majority(void **state)
{
    char more[100];
    struct world w;

    (void)state;
    setup(&w);
    for (unsigned n = 0; n < 10; n++) {
        send_heartbeat(&w, ams_e1, UUID_C, 0);
        (void)snprintf(more, sizeof(more), ",\"wall_ms\":%ld,\"clock_outvoted\":true",
                       w.now.wall_ms + MS_PER_H);
        (void)world_heartbeat(&w, fra_e1, UUID_A, 0, more);
        advance(&w, 10 * MS_PER_S);
    }
    assert_int_equal(clocks_corrected_ms(global_of_world(&w)), 0);
    assert_string_equal(newest(&w)->title, "TocsinClockWrong fra1/e1");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_edge_with_a_wrong_clock_opens_an_incident),
        cmocka_unit_test(the_status_check_names_an_edge_with_a_wrong_clock),
        cmocka_unit_test(a_node_with_a_wrong_clock_adopts_the_time_of_the_edges),
        cmocka_unit_test(a_single_edge_cannot_correct_the_nodes_clock),
        cmocka_unit_test(a_single_edge_and_another_global_node_correct_the_nodes_clock),
        cmocka_unit_test(one_of_several_edges_cannot_claim_a_majority),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
