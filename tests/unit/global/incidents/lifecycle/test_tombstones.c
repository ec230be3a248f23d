/* Tests that two nodes agree on incidents that are past their retention (M10). */
#include "tests/unit/global/incident_world.h"

#include "global/core/cluster/replication/mirrors.h"

static struct world g1, g2;

static int setup(void **state UNUSED)
{
    world_init_config(&g1, "g1", TWO_NODE_CONFIG);
    world_init_config(&g2, "g2", TWO_NODE_CONFIG);
    grant(&g1, fra_e1, UUID_A);
    heartbeat_with_holder(&g2, fra_e1, UUID_A, "g1", "");
    return 0;
}

static int teardown(void **state UNUSED)
{
    world_clear(&g1);
    world_clear(&g2);
    return 0;
}

static void replicate(struct world *from, struct world *to)
{
    for (struct mirror *m = mirror_own_first(world_global(from)); m != NULL;
         m = TAILQ_NEXT(m, link))
        relay_mirror(to, m);
}

/* g2 is off for `ms`. g1 deletes what has expired, and then loses what it has only in memory. */
static void pass_time(int64_t ms)
{
    g1.now.wall_ms = g2.now.wall_ms = g1.now.wall_ms + ms;
    world_restart(&g1);
    world_restart(&g1);
    world_restart(&g2);
    grant(&g1, fra_e1, UUID_A);
    heartbeat_with_holder(&g2, fra_e1, UUID_A, "g1", "");
}

static void send_row(struct world *w, uint64_t seq, uint64_t episode, const char *state)
{
    SEND_ALERT(w, fra_e1, UUID_A, .seq = seq, .episode = episode, .state = state,
               .first_seen_ms = w->now.wall_ms, .starts_ms = w->now.wall_ms);
    advance(w, 6 * MS_PER_S);
    deliver_all(w);
}

static void check_next_incident(int64_t away_ms, bool mirror_comes_first)
{
    for (uint64_t seq = 1; seq <= 2; seq++) {
        send_row(&g1, seq, 1, seq == 1 ? "firing" : "resolved");
        replicate(&g1, &g2);
        send_row(&g2, seq, 1, seq == 1 ? "firing" : "resolved");
        replicate(&g2, &g1);
    }
    pass_time(away_ms);
    send_row(&g1, 3, 3, "firing");
    assert_int_equal(newest(&g1)->generation, 1);
    (void)incident_request(&g1, newest(&g1), "ack", "");
    if (mirror_comes_first)
        replicate(&g1, &g2);
    send_row(&g2, 3, 3, "firing");
    replicate(&g1, &g2);
    world_restart(&g2);
    assert_int_equal(count(&g2), 1);
    assert_string_equal(newest(&g2)->id, newest(&g1)->id);
    assert_true(incident_acked(newest(&g2)));
    advance_with_duty(&g2, fra_e1, UUID_A, 5 * MS_PER_MIN);
    assert_int_equal(pages_to(&g2, "http://pager/"), 0);
}

static void a_returning_node_forgets_a_key_that_its_peer_has_forgotten(void **state UNUSED)
{
    check_next_incident(33 * MS_PER_DAY, false);
}

static void a_node_that_remembers_a_key_adopts_the_lower_number(void **state UNUSED)
{
    check_next_incident(30 * MS_PER_DAY + MS_PER_H, true);
}

static void an_unused_incident_gives_way_to_the_lower_number(void **state UNUSED)
{
    check_next_incident(30 * MS_PER_DAY + MS_PER_H, false);
}

static void a_tombstone_resolves_a_manual_incident_for_90_days(void **state UNUSED)
{
    char id[INCIDENT_ID_N + 1];

    advance(&g1, 6 * MS_PER_S);
    advance(&g2, 6 * MS_PER_S);
    replicate(&g2, &g1);
    (void)web(&g1, "POST", "/api/v1/incidents", "", "{\"title\":\"Outage\",\"team\":\"plat\"}");
    memcpy(id, newest(&g1)->id, sizeof(id));
    deliver_all(&g1);
    replicate(&g1, &g2);
    replicate(&g2, &g1);
    (void)incident_request(&g1, newest(&g1), "resolve", "{}");
    pass_time(89 * MS_PER_DAY);
    heartbeat_with_last_contact(&g1, fra_e1, UUID_A, "g1", 1);
    replicate(&g2, &g1);
    assert_int_equal(count(&g1), 0);
    replicate(&g1, &g2);
    assert_true(incident_get(world_global(&g2), str_from(id))->facts.resolved);
    replicate(&g2, &g1);
    pass_time(31 * MS_PER_DAY);
    assert_null(mirror_find(world_global(&g1), STR("g1"), str_from(id)));
}

static void run_with_both_edges(int minutes)
{
    for (int n = 0; n < 6 * minutes; n++) {
        heartbeat_with_holder(&g1, fra_e2, UUID_B, "g1", "e1");
        advance_with_duty(&g1, fra_e1, UUID_A, 10 * MS_PER_S);
        deliver_all(&g1);
    }
}

static void report_until(struct peer edge, const char *uuid, uint64_t seq, const char *state,
                         const char *reason, int64_t starts_ms, int64_t ends_ms)
{
    struct buf row CLEARED = BUF_EMPTY;

    buf_add_fmt(&row,
                "{\"seq\":%lu,\"kind\":\"episode\",\"fp\":\"0000000000000001\",\"episode\":1,"
                "\"state\":\"%s\",\"reason\":\"%s\",\"suppressed\":\"\",\"labels\":{\"alertname\":"
                "\"A\",\"severity\":\"critical\",\"team\":\"plat\"},\"annotations\":{},"
                "\"starts_at_ms\":%ld,\"first_seen_ms\":%ld,\"ends_at_ms\":%ld,\"transitions\":1}",
                seq, state, reason, starts_ms, starts_ms, ends_ms);
    assert_answer(&g1, world_batch(&g1, edge, uuid, 1, "backlog", false, seq, seq, row.p, ""), 200,
                  "");
}

static void report(struct peer edge, const char *uuid, uint64_t seq, const char *state,
                   const char *reason, int64_t starts_ms)
{
    report_until(edge, uuid, seq, state, reason, starts_ms, g1.now.wall_ms);
}

/* e2 misses a resolve, and returns after the incident was deleted. Returns the alert's start. */
static int64_t return_with_outdated_alert(void)
{
    int64_t starts_ms = g1.now.wall_ms;

    report(fra_e1, UUID_A, 1, "firing", "open", starts_ms);
    report(fra_e2, UUID_B, 1, "firing", "open", starts_ms);
    run_with_both_edges(1);
    report(fra_e1, UUID_A, 2, "resolved", "explicit", starts_ms);
    advance_with_duty(&g1, fra_e1, UUID_A, 2 * MS_PER_MIN);
    pass_time(61 * MS_PER_DAY);
    advance_with_duty(&g1, fra_e1, UUID_A, 70 * MS_PER_MIN);
    world_restart(&g1);
    run_with_both_edges(5);
    assert_int_equal(pages_to(&g1, "http://pager/"), 1);
    return starts_ms;
}

static void an_outdated_alert_of_a_returning_edge_pages_no_one(void **state UNUSED)
{
    report(fra_e2, UUID_B, 2, "resolved", "timeout", return_with_outdated_alert());
    run_with_both_edges(20);
    assert_int_equal(pages_to(&g1, "http://pager/"), 1);
    assert_null(world_report(&g1, UUID_A, 1));
}

static void an_alert_that_keeps_firing_at_a_returning_edge_pages(void **state UNUSED)
{
    (void)return_with_outdated_alert();
    run_with_both_edges(2);
    assert_int_equal(pages_to(&g1, "http://pager/"), 2);
}

/* The node is off while e1 receives a resolve that e2 lacks. Returns the incident. */
static const struct incident *return_after(int64_t away_ms, const char *uptime_of_e2)
{
    int64_t starts_ms = g1.now.wall_ms, back_ms;
    const struct incident *i;

    report(fra_e1, UUID_A, 1, "firing", "open", starts_ms);
    report(fra_e2, UUID_B, 1, "firing", "open", starts_ms);
    run_with_both_edges(1);
    back_ms = g1.now.wall_ms + away_ms;
    g1.now.wall_ms = back_ms;
    world_restart(&g1);
    i = newest(&g1);
    (void)world_heartbeat(&g1, fra_e2, UUID_B, 1, uptime_of_e2);
    report_until(fra_e1, UUID_A, 2, "resolved", "explicit", starts_ms, back_ms - away_ms);
    (void)world_heartbeat(&g1, fra_e2, UUID_B, 1, uptime_of_e2);
    return i;
}

static void an_edge_that_returns_with_the_node_has_time_to_catch_up(void **state UNUSED)
{
    const struct incident *i = return_after(7 * MS_PER_DAY, ",\"up_ms\":900");

    run_with_both_edges(5);
    assert_true(i->facts.resolved);
    assert_int_equal(pages_to(&g1, "http://pager/"), 1);
    run_with_both_edges(2);
    assert_int_equal(pages_to(&g1, "http://pager/"), 2);
}

static void check_page_after_power_cut(uint64_t fp)
{
    (void)return_after(7 * MS_PER_DAY, ",\"up_ms\":900");
    grant(&g1, fra_e1, UUID_A);
    deliver_all(&g1);
    assert_int_equal(pages_to(&g1, "http://pager/"), 1);
    /* The edge has restored the first alert as firing, so its episode continues. */
    SEND_ALERT(&g1, fra_e2, UUID_B, .seq = 2, .episode = fp, .fp = fp, .name = "A",
               .starts_ms = g1.now.wall_ms);
    deliver_all(&g1);
    assert_int_equal(pages_to(&g1, "http://pager/"), 2);
}

static void a_new_alert_after_a_power_cut_pages_immediately(void **state UNUSED)
{
    check_page_after_power_cut(2);
}

static void an_alert_that_fires_again_after_a_power_cut_pages_immediately(void **state UNUSED)
{
    check_page_after_power_cut(1);
}

static void a_returning_node_trusts_an_edge_that_kept_running(void **state UNUSED)
{
    assert_false(return_after(7 * MS_PER_DAY, ",\"up_ms\":900000")->facts.resolved);
}

static void a_short_restart_of_both_overrides_no_report(void **state UNUSED)
{
    assert_false(return_after(10 * MS_PER_S, ",\"up_ms\":900")->facts.resolved);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_returning_node_forgets_a_key_that_its_peer_has_forgotten),
        TEST(a_node_that_remembers_a_key_adopts_the_lower_number),
        TEST(an_unused_incident_gives_way_to_the_lower_number),
        TEST(a_tombstone_resolves_a_manual_incident_for_90_days),
        TEST(an_outdated_alert_of_a_returning_edge_pages_no_one),
        TEST(an_alert_that_keeps_firing_at_a_returning_edge_pages),
        TEST(an_edge_that_returns_with_the_node_has_time_to_catch_up),
        TEST(a_new_alert_after_a_power_cut_pages_immediately),
        TEST(an_alert_that_fires_again_after_a_power_cut_pages_immediately),
        TEST(a_returning_node_trusts_an_edge_that_kept_running),
        TEST(a_short_restart_of_both_overrides_no_report),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
