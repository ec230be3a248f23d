/* Tests the eviction of streams left behind by edges that start with an empty database every
 * time. */
#include "tests/unit/global/incident_world.h"

#define INCARNATIONS (3 * STREAMS_PER_SITE_MAX)

struct incarnation {
    char uuid[STREAM_UUID_MAX + 1];
};

static struct incarnation incarnation(int n)
{
    struct incarnation l;

    (void)snprintf(l.uuid, sizeof(l.uuid), "%08x-0000-4000-8000-000000000000",
                   (unsigned)n * 2654435761U); /* Scrambled, because real UUIDs have no order. */
    return l;
}

static void send_heartbeat(struct world *w, struct peer peer, struct incarnation l, uint64_t high,
                           bool settled)
{
    char body[256];

    (void)snprintf(body, sizeof(body),
                   "{\"v\":1,\"stream\":\"%s\",\"epoch\":1,\"boot\":\"9f\",\"high\":%lu,"
                   "\"settled\":%s,\"firing\":0,\"holder\":\"\"," PROTOCOL_MEMBER "}",
                   l.uuid, high, settled ? "true" : "false");
    assert_answer(w, world_post(w, peer, "heartbeats", body), 200, "token");
}

/* Keeps one incarnation of an edge alive for two minutes. */
static void run_incarnation(struct world *w, struct peer peer, struct incarnation l, bool settled)
{
    for (int n = 0; n < 4; n++) {
        send_heartbeat(w, peer, l, 0, settled);
        advance(w, 30 * MS_PER_S);
    }
}

static size_t streams_n(struct world *w)
{
    return site_find(global_of_world(w), STR("fra1"))->streams_n;
}

/* The alert keeps firing, and every incarnation of the edge reports it. */
static void an_ack_survives_any_number_of_edge_restarts(void **state)
{
    struct world w;
    size_t pages;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    grant(&w, fra_e1, incarnation(0).uuid);
    SEND_ALERT(&w, fra_e1, incarnation(0).uuid, .seq = 1, .team = "quiet");
    tick(&w);
    deliver_all(&w);
    pages = w.sent.n;
    assert_true(pages > 0);
    assert_answer(&w, incident_request(&w, newest(&w), "ack", ""), 200, "\"effective\":true");
    for (int n = 1; n < INCARNATIONS; n++) {
        grant(&w, fra_e1, incarnation(n).uuid);
        assert_answer(&w,
                      send_alert_row(&w, fra_e1, incarnation(n).uuid,
                                     (struct test_alert){.seq = 1, .team = "quiet"}),
                      200, "cursor");
        advance_with_duty(&w, fra_e1, incarnation(n).uuid, 2 * MS_PER_MIN);
        if (n % 50 == 0)
            world_restart(&w);
    }
    assert_int_equal(streams_n(&w), STREAMS_PER_SITE_MAX);
    assert_int_equal(count(&w), 1);
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    assert_int_equal(w.sent.n, pages);
    SEND_ALERT(&w, fra_e1, incarnation(INCARNATIONS - 1).uuid, .seq = 2, .state = "resolved",
               .team = "quiet");
    send_heartbeat(&w, fra_e1, incarnation(INCARNATIONS - 1), 2, true);
    assert_string_equal(incident_state(newest(&w)), "resolved");
    world_clear(&w);
}

/* Only the first incarnation of the edge reports the alert. Later incarnations exit before they are
 * settled, so the alert stays open. It resolves when an incarnation settles without reporting
 * it. */
static void an_alert_survives_the_eviction_of_its_stream(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, incarnation(0).uuid, .seq = 1);
    for (int n = 1; n < INCARNATIONS; n++) {
        run_incarnation(&w, fra_e1, incarnation(n), false);
        assert_string_equal(incident_state(newest(&w)), "triggered");
        if (n % 50 == 0)
            world_restart(&w);
    }
    assert_null(stream_find(global_of_world(&w), str_from(incarnation(0).uuid)));
    assert_int_equal(report_count(global_of_world(&w)), 1);
    send_heartbeat(&w, fra_e1, incarnation(INCARNATIONS), 0, true);
    assert_string_equal(incident_state(newest(&w)), "resolved");
    assert_int_equal(count(&w), 1);
    world_clear(&w);
}

/* The edge restarts faster than its old streams are declared silent. */
static void an_edge_in_a_crash_loop_is_never_rejected(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, incarnation(0).uuid, .seq = 1);
    for (int n = 1; n < INCARNATIONS; n++) {
        send_heartbeat(&w, fra_e1, incarnation(n), 0, false);
        advance(&w, 100);
    }
    assert_string_equal(incident_state(newest(&w)), "triggered");
    assert_int_equal(streams_n(&w), STREAMS_PER_SITE_MAX);
    assert_non_null(stream_find(global_of_world(&w), str_from(incarnation(INCARNATIONS - 1).uuid)));
    world_clear(&w);
}

/* The eviction order also applies after a restart, before any stream has sent a heartbeat. */
static void the_longest_silent_stream_is_evicted_first(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    for (int n = 0; n < STREAMS_PER_SITE_MAX; n++) {
        run_incarnation(&w, fra_e1, incarnation(n), true);
    }
    world_restart(&w);
    advance(&w, 2 * MS_PER_MIN);
    for (int n = 0; n < STREAMS_PER_SITE_MAX; n++) {
        assert_non_null(stream_find(global_of_world(&w), str_from(incarnation(n).uuid)));
        send_heartbeat(&w, fra_e2, incarnation(1000 + n), 0, true);
        assert_null(stream_find(global_of_world(&w), str_from(incarnation(n).uuid)));
    }
    assert_int_equal(stream_evicted_count(global_of_world(&w)), STREAMS_PER_SITE_MAX);
    world_clear(&w);
}

/* All edges of a large site are alive. An edge is rejected only at the much higher limit on live
 * streams, and keeps its alerts while it waits. If that lasts for a minute, the node opens an
 * incident. */
static void live_edges_are_accepted_up_to_the_live_stream_limit(void **state)
{
    struct incarnation last = incarnation(STREAMS_LIVE_PER_SITE_MAX);
    struct world w;
    char node[16];

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    for (int n = 0; n < STREAMS_LIVE_PER_SITE_MAX; n++) {
        (void)snprintf(node, sizeof(node), "n%d", n);
        send_heartbeat(&w, (struct peer){"fra1", node}, incarnation(n), 0, true);
    }
    assert_int_equal(streams_n(&w), STREAMS_LIVE_PER_SITE_MAX);
    for (int n = 0; n < 8; n++) {
        assert_answer(&w, world_heartbeat(&w, fra_e1, last.uuid, 0, ""), 503, "too_many_streams");
        assert_int_equal(count(&w), n * 10 >= 60);
        advance(&w, 10 * MS_PER_S);
    }
    assert_string_equal(newest(&w)->title, "TocsinTableFull g1 streams");
    assert_int_equal(pages_to(&w, "http://sre/"), 1);
    advance(&w, 10 * MS_PER_S); /* The first streams are silent by this time. */
    send_heartbeat(&w, fra_e1, last, 0, true);
    advance(&w, 5 * MS_PER_MIN);
    assert_non_null(strstr(newest(&w)->title, "TocsinSiteSilent"));
    assert_true(incident_first(global_of_world(&w))->facts.resolved);
    world_clear(&w);
}

/* The edge has a new node name after each restart. An edge with a different name cannot resolve the
 * alert of an earlier one. */
static void an_edge_with_a_new_name_does_not_resolve_alerts(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, incarnation(0).uuid, .seq = 1);
    for (int n = 1; n < INCARNATIONS; n++) {
        char name[16];

        (void)snprintf(name, sizeof(name), "pod-%d", n);
        run_incarnation(&w, (struct peer){"fra1", name}, incarnation(n), true);
    }
    assert_string_equal(incident_state(newest(&w)), "triggered");
    assert_int_equal(report_count(global_of_world(&w)), 1);
    world_clear(&w);
}

/* When a stream is evicted, its alert resolves only if the other edge's resolve arrived after the
 * evicted stream's last report. */
static void eviction_resolves_an_alert_only_if_the_resolve_came_last(void **state)
{
    (void)state;
    for (int resolved_last = 0; resolved_last < 2; resolved_last++) {
        struct world w;

        world_init_config(&w, "g1", ONE_NODE_CONFIG);
        global_of_world(&w)->context.limits.streams_max = 2;
        SEND_ALERT(&w, fra_e2, UUID_B, .seq = 1);
        if (resolved_last)
            SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        SEND_ALERT(&w, fra_e2, UUID_B, .seq = 2, .state = "resolved");
        if (!resolved_last)
            SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        advance(&w, 30 * MS_PER_S);
        send_heartbeat(&w, fra_e2, (struct incarnation){UUID_B}, 3,
                       true); /* One row has not arrived yet. */
        advance(&w, 70 * MS_PER_S);
        assert_false(newest(&w)->facts.resolved);
        send_heartbeat(&w, ams_e1, (struct incarnation){UUID_C}, 0, true);
        assert_null(stream_find(global_of_world(&w), STR(UUID_A)));
        assert_int_equal(newest(&w)->facts.resolved, resolved_last);
        world_clear(&w);
    }
}

/* Every incarnation of the edge reports its firing alerts again, which would eventually fill the
 * report table. */
static void alerts_of_old_streams_do_not_fill_the_report_table(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    global_of_world(&w)->context.limits.reports_max = 16;
    for (int n = 0; n < 40; n++) {
        for (uint64_t seq = 1; seq <= 3; seq++)
            assert_answer(&w,
                          send_alert_row(&w, fra_e1, incarnation(n).uuid,
                                         (struct test_alert){.seq = seq, .fp = seq}),
                          200, "cursor");
        for (int k = 0; k < 4; k++) {
            send_heartbeat(&w, fra_e1, incarnation(n), 3, true);
            advance(&w, 30 * MS_PER_S);
        }
    }
    assert_string_equal(incident_state(newest(&w)), "triggered");
    assert_int_equal(newest(&w)->generation, 1);
    world_clear(&w);
}

static void a_full_table_accepts_alerts_once_the_old_stream_is_silent(void **state)
{
    struct world w;
    int64_t t;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    global_of_world(&w)->context.limits.reports_max = 4;
    for (uint64_t seq = 1; seq <= 4; seq++)
        SEND_ALERT(&w, fra_e1, incarnation(0).uuid, .seq = seq, .fp = seq);
    t = w.now.mono_ms;
    while (world_status(&w, send_alert_row(&w, fra_e1, incarnation(1).uuid,
                                           (struct test_alert){.seq = 1})) == 503) {
        send_heartbeat(&w, fra_e1, incarnation(1), 1, true);
        advance(&w, 5 * MS_PER_S);
        assert_true(w.now.mono_ms - t <= SILENT_AFTER_MS + 10 * MS_PER_S);
    }
    assert_non_null(world_report(&w, incarnation(1).uuid, 1));
    assert_string_equal(incident_state(newest(&w)), "triggered");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_ack_survives_any_number_of_edge_restarts),
        cmocka_unit_test(an_alert_survives_the_eviction_of_its_stream),
        cmocka_unit_test(an_edge_in_a_crash_loop_is_never_rejected),
        cmocka_unit_test(the_longest_silent_stream_is_evicted_first),
        cmocka_unit_test(live_edges_are_accepted_up_to_the_live_stream_limit),
        cmocka_unit_test(an_edge_with_a_new_name_does_not_resolve_alerts),
        cmocka_unit_test(eviction_resolves_an_alert_only_if_the_resolve_came_last),
        cmocka_unit_test(alerts_of_old_streams_do_not_fill_the_report_table),
        cmocka_unit_test(a_full_table_accepts_alerts_once_the_old_stream_is_silent),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
