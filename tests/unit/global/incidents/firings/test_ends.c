/* Tests how long an ack applies to an alert that resolves and fires again while its site is
 * partitioned. */
#include "tests/unit/global/incident_world.h"

/* Sends one batch in which the alert resolves and fires again ten seconds later. */
static void send_refire_batch(struct world *w, struct peer peer, const char *uuid)
{
    static const char rows[] =
        "{\"seq\":2,\"kind\":\"episode\",\"fp\":\"0000000000000001\",\"episode\":1,"
        "\"state\":\"resolved\",\"starts_at_ms\":1,\"ends_at_ms\":1700000000000,\"resolved_age_"
        "ms\":10000},"
        "{\"seq\":3,\"kind\":\"episode\",\"fp\":\"0000000000000001\",\"episode\":3,"
        "\"state\":\"firing\",\"reason\":\"open\",\"starts_at_ms\":1700000010000,\"labels\":{"
        "\"alertname\":\"A\",\"severity\":\"critical\",\"team\":\"plat\"}}";

    assert_answer(w, world_batch(w, peer, uuid, 1, "backlog", false, 2, 3, rows, ""), 200,
                  "cursor");
}

static void setup(struct world *w, size_t edges)
{
    world_init_config(w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1);
    if (edges > 1)
        SEND_ALERT(w, fra_e2, UUID_B, .seq = 1);
    grant(w, fra_e1, UUID_A);
    deliver_all(w);
    assert_answer(w, incident_request(w, newest(w), "ack", "{}"), 200, "true");
    advance_with_duty(w, fra_e1, UUID_A, MS_PER_MIN);
}

/* With two edges, the incident never resolves on this node, because the second edge has not
 * reported the resolve yet. */
static void an_ack_expires_after_a_refire_with_one_or_two_edges(void **state)
{
    (void)state;
    for (size_t edges = 1; edges <= 2; edges++) {
        struct world w;

        setup(&w, edges);
        send_refire_batch(&w, fra_e1, UUID_A);
        if (edges > 1)
            send_refire_batch(&w, fra_e2, UUID_B);
        advance_with_duty(&w, fra_e1, UUID_A, 5 * MS_PER_MIN - 1000);
        assert_string_equal(incident_state(newest(&w)), "acknowledged");
        assert_int_equal(w.sent.n, 1);
        advance_with_duty(&w, fra_e1, UUID_A, 2000);
        assert_int_equal(pages_to(&w, "http://pager/"), 2);
        assert_non_null(strstr(last_page(&w)->body, "\"reason\":\"reopened\""));
        world_clear(&w);
    }
}

/* The live lane reports the new firing before the backlog reports the earlier resolve. */
static void an_ack_ends_even_if_the_resolve_arrives_late(void **state)
{
    static const char live[] =
        "{\"seq\":3,\"kind\":\"episode\",\"fp\":\"0000000000000001\",\"episode\":3,"
        "\"state\":\"firing\",\"reason\":\"open\",\"starts_at_ms\":1699990900000,\"labels\":{"
        "\"alertname\":\"A\",\"severity\":\"critical\",\"team\":\"plat\"}}";
    static const char backlog[] =
        "{\"seq\":2,\"kind\":\"episode\",\"fp\":\"0000000000000001\",\"episode\":1,"
        "\"state\":\"resolved\",\"starts_at_ms\":1,\"ends_at_ms\":1699990000000,\"resolved_age_"
        "ms\":900000}";
    struct world w;

    (void)state;
    setup(&w, 1);
    assert_answer(&w, world_batch(&w, fra_e1, UUID_A, 1, "live", true, 3, 3, live, ""), 200,
                  "cursor");
    assert_answer(&w, world_batch(&w, fra_e1, UUID_A, 1, "backlog", false, 2, 2, backlog, ""), 200,
                  "cursor");
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_MIN);
    assert_string_equal(incident_state(newest(&w)), "triggered");
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    world_clear(&w);
}

/* Sends a row for one episode of alert `fp`. The alert is firing if `ends_s` is 0. */
static void send_episode(struct world *w, struct peer peer, const char *uuid, uint64_t seq,
                         unsigned fp, uint64_t episode, long starts_s, long ends_s)
{
    char row[400];

    (void)snprintf(row, sizeof(row),
                   "{\"seq\":%lu,\"kind\":\"episode\",\"fp\":\"%016x\",\"episode\":%lu,"
                   "\"state\":\"%s\",\"reason\":\"%s\",\"starts_at_ms\":%ld,\"ends_at_ms\":%ld,"
                   "\"first_seen_ms\":%ld,\"age_ms\":%ld,\"resolved_age_ms\":%ld,"
                   "\"labels\":{\"alertname\":\"A\",\"severity\":\"critical\",\"team\":\"plat\"}}",
                   seq, fp, episode, ends_s > 0 ? "resolved" : "firing",
                   ends_s > 0 ? "explicit" : "open", 1000 * starts_s, 1000 * ends_s,
                   1000 * starts_s, max_i64(0, w->now.wall_ms - 1000 * starts_s),
                   max_i64(0, w->now.wall_ms - 1000 * ends_s));
    assert_answer(w, world_batch(w, peer, uuid, 1, "backlog", false, seq, seq, row, ""), 200,
                  "cursor");
}

/* Alert 1 had resolved before this incident began, but one edge reported that late. An ack of this
 * incident does not cover alert 1. */
static void an_ack_does_not_cover_an_alert_left_open_by_a_stale_edge(void **state)
{
    const long day = 1699990000;
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    send_episode(&w, fra_e1, UUID_A, 1, 1, 1, day, 0);
    send_episode(&w, fra_e2, UUID_B, 1, 1, 1, day, 0);
    grant(&w, fra_e1, UUID_A);
    deliver_all(&w);
    assert_answer(&w, incident_request(&w, newest(&w), "ack", "{}"), 200, "true");
    send_episode(&w, fra_e1, UUID_A, 2, 1, 1, day, day + 10);
    send_episode(&w, fra_e1, UUID_A, 3, 2, 3, day + 900, 0);
    grant(&w, fra_e1, UUID_A);
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    deliver_all(&w);
    send_episode(&w, fra_e2, UUID_B, 2, 1, 1, day, day + 10);
    assert_answer(&w, incident_request(&w, newest(&w), "ack", "{}"), 200, "true");
    send_episode(&w, fra_e1, UUID_A, 4, 1, 4, day + 960, 0);
    send_episode(&w, fra_e2, UUID_B, 3, 1, 3, day + 960, 0);
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_MIN);
    assert_int_equal(pages_to(&w, "http://pager/"), 3);
    world_clear(&w);
}

/* Both edges report the alert, but only the first one reports that it resolves and fires again. */
static void refire_at_first_edge(struct world *w, bool second_edge_is_up)
{
    long day;

    for (int n = 0; n < 9 && second_edge_is_up; n++) {
        advance_with_duty(w, fra_e1, UUID_A, 10 * MS_PER_S);
        (void)world_heartbeat(w, fra_e2, UUID_B, 1, "");
    }
    day = w->now.wall_ms / MS_PER_S;
    send_episode(w, fra_e1, UUID_A, 2, 1, 1, 1, day);
    if (second_edge_is_up) /* The resolve makes the node probe the second edge, which responds. */
        (void)world_heartbeat(w, fra_e2, UUID_B, 1, "");
    advance_with_duty(w, fra_e1, UUID_A, 10 * MS_PER_S);
    if (second_edge_is_up)
        (void)world_heartbeat(w, fra_e2, UUID_B, 1, "");
    send_episode(w, fra_e1, UUID_A, 3, 1, 3, day + 10, 0);
}

static void a_failed_edge_does_not_hide_a_refire(void **state UNUSED)
{
    for (int is_up = 0; is_up <= 1; is_up++) {
        struct world w;

        setup(&w, 2);
        refire_at_first_edge(&w, is_up);
        for (int s = 1; s < 300; s++) {
            if (is_up)
                (void)world_heartbeat(&w, fra_e2, UUID_B, 1, "");
            advance_with_duty(&w, fra_e1, UUID_A, MS_PER_S);
        }
        assert_int_equal(pages_to(&w, "http://pager/"), 1);
        advance_with_duty(&w, fra_e1, UUID_A, 2 * MS_PER_S);
        assert_int_equal(pages_to(&w, "http://pager/"), is_up ? 1 : 2);
        world_clear(&w);
    }
}

static void a_renewed_ack_survives_the_return_of_the_failed_edge(void **state UNUSED)
{
    struct world w;

    setup(&w, 2);
    refire_at_first_edge(&w, false);
    (void)incident_request(&w, world_report(&w, UUID_A, 1)->incident, "ack", "{}");
    advance_with_duty(&w, fra_e1, UUID_A, 2 * MS_PER_MIN);
    send_refire_batch(&w, fra_e2, UUID_B);
    advance_with_duty(&w, fra_e1, UUID_A, 10 * MS_PER_MIN);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    world_clear(&w);
}

static void a_refire_restarts_an_ended_policy_despite_a_failed_edge(void **state UNUSED)
{
    struct world w;

    world_init_config(
        &w, "g1",
        "receivers: [{name: r, webhook_configs: [{url: 'http://pager/'}]}]\n"
        "escalation_policies:\n"
        "- {name: p, on_exhausted: stop, steps: [{notify: [{receiver: r}], delay: 30s}]}\n"
        "teams: [{name: root, escalation_policy: p}]\n");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, fra_e2, UUID_B, .seq = 1);
    grant(&w, fra_e1, UUID_A);
    deliver_all(&w);
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_MIN);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    send_episode(&w, fra_e1, UUID_A, 2, 1, 1, 1, w.now.wall_ms / MS_PER_S);
    advance_with_duty(&w, fra_e1, UUID_A, 20 * MS_PER_S); /* This gap ends the firing (M1). */
    send_episode(&w, fra_e1, UUID_A, 3, 1, 3, w.now.wall_ms / MS_PER_S, 0);
    advance_with_duty(&w, fra_e1, UUID_A, 5 * MS_PER_S);
    assert_contains(last_to(&w, "http://pager/"), "\"reason\":\"reopened\"");
    world_clear(&w);
}

static void an_ack_stays_active_while_another_alert_keeps_firing(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, ams_e1, UUID_C, .seq = 1);
    grant(&w, fra_e1, UUID_A);
    deliver_all(&w);
    assert_answer(&w, incident_request(&w, newest(&w), "ack", "{}"), 200, "true");
    send_refire_batch(&w, fra_e1, UUID_A);
    advance_with_duty(&w, fra_e1, UUID_A, 15 * MS_PER_MIN);
    assert_string_equal(incident_state(world_report(&w, UUID_A, 1)->incident), "acknowledged");
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    world_clear(&w);
}

static void an_outage_does_not_extend_the_ack_of_a_reopened_incident(void **state UNUSED)
{
    struct world w;

    setup(&w, 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    advance(&w, 4 * MS_PER_MIN + MS_PER_S);
    world_restart(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3,
               .first_seen_ms = w.now.wall_ms - 4 * MS_PER_MIN);
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_MIN - MS_PER_S);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    advance_with_duty(&w, fra_e1, UUID_A, 2 * MS_PER_S);
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    world_clear(&w);
}

static void an_outage_does_not_extend_the_wait_for_new_alerts(void **state UNUSED)
{
    struct world w;

    setup(&w, 1);
    world_restart(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2,
               .first_seen_ms = w.now.wall_ms - MS_PER_MIN);
    advance_with_duty(&w, fra_e1, UUID_A, 11 * MS_PER_S);
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    world_clear(&w);
}

/* Both edges have lost their data, and one replacement reports the resolve and a new firing. */
static void replaced_edges_do_not_hide_a_long_pause(void **state UNUSED)
{
    for (int acked = 0; acked <= 1; acked++) {
        struct world w;
        long now_s;

        world_init_config(&w, "g1", ONE_NODE_CONFIG);
        now_s = w.now.wall_ms / MS_PER_S;
        send_episode(&w, fra_e1, UUID_A, 1, 1, 1, now_s - 2000, 0);
        send_episode(&w, fra_e2, UUID_B, 1, 1, 1, now_s - 2000, 0);
        grant(&w, fra_e1, UUID_A);
        deliver_all(&w);
        if (acked)
            assert_answer(&w, incident_request(&w, newest(&w), "ack", "{}"), 200, "true");
        world_restart(&w);
        advance(&w, MS_PER_S);
        send_episode(&w, fra_e1, UUID_C, 1, 1, 1, now_s - 2000, now_s - 1000);
        send_episode(&w, fra_e1, UUID_C, 2, 1, 2, now_s, 0);
        advance_with_duty(&w, fra_e1, UUID_C, 10 * MS_PER_S);
        assert_int_equal(pages_to(&w, "http://pager/"), 2);
        assert_int_equal(newest(&w)->generation, 2);
        world_clear(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_ack_expires_after_a_refire_with_one_or_two_edges),
        cmocka_unit_test(an_ack_ends_even_if_the_resolve_arrives_late),
        cmocka_unit_test(an_ack_does_not_cover_an_alert_left_open_by_a_stale_edge),
        cmocka_unit_test(a_failed_edge_does_not_hide_a_refire),
        cmocka_unit_test(a_renewed_ack_survives_the_return_of_the_failed_edge),
        cmocka_unit_test(a_refire_restarts_an_ended_policy_despite_a_failed_edge),
        cmocka_unit_test(an_ack_stays_active_while_another_alert_keeps_firing),
        cmocka_unit_test(an_outage_does_not_extend_the_ack_of_a_reopened_incident),
        cmocka_unit_test(an_outage_does_not_extend_the_wait_for_new_alerts),
        cmocka_unit_test(replaced_edges_do_not_hide_a_long_pause),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
