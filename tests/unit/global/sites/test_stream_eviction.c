/* Tests the eviction of streams left behind by edges that start with an empty database every
 * time. */
#include "tests/unit/global/incident_world.h"

#define LIVES (3 * STREAMS_PER_SITE_MAX)

struct life {
    char uuid[STREAM_UUID_MAX + 1];
};

static struct life life(int n)
{
    struct life l;

    (void)snprintf(l.uuid, sizeof(l.uuid), "%08x-0000-4000-8000-000000000000",
                   (unsigned)n * 2654435761U); /* Scrambled, because real UUIDs have no order. */
    return l;
}

static void beat(struct world *w, struct peer peer, struct life l, uint64_t high, bool settled)
{
    char body[256];

    (void)snprintf(body, sizeof(body),
                   "{\"v\":1,\"stream\":\"%s\",\"epoch\":1,\"boot\":\"9f\",\"high\":%lu,"
                   "\"settled\":%s,\"firing\":0,\"holder\":\"\"}",
                   l.uuid, high, settled ? "true" : "false");
    assert_answer(w, world_post(w, peer, "heartbeats", body), 200, "token");
}

/* Keeps one incarnation of an edge alive for two minutes. */
static void live(struct world *w, struct peer peer, struct life l, bool settled)
{
    for (int n = 0; n < 4; n++) {
        beat(w, peer, l, 0, settled);
        advance(w, 30 * MS_PER_S);
    }
}

static size_t streams_n(struct world *w)
{
    return site_find(real(w), STR("fra1"))->streams_n;
}

/* The alert keeps firing, and every incarnation of the edge reports it. */
static void who_has_acked_is_left_alone_however_often_the_edge_restarts(void **state)
{
    struct world w;
    size_t pages;

    (void)state;
    world_init_config(&w, "g1", ONE);
    grant(&w, fra_e1, life(0).uuid);
    SAY(&w, fra_e1, life(0).uuid, .seq = 1, .team = "quiet");
    tick(&w);
    deliver_all(&w);
    pages = w.sent.n;
    assert_true(pages > 0);
    assert_answer(&w, act(&w, newest(&w), "ack", ""), 200, "\"effective\":true");
    for (int n = 1; n < LIVES; n++) {
        grant(&w, fra_e1, life(n).uuid);
        assert_answer(&w,
                      say_full(&w, fra_e1, life(n).uuid, (struct say){.seq = 1, .team = "quiet"}),
                      200, "cursor");
        stay(&w, fra_e1, life(n).uuid, 2 * MS_PER_MIN);
        if (n % 50 == 0)
            world_restart(&w);
    }
    assert_int_equal(streams_n(&w), STREAMS_PER_SITE_MAX);
    assert_int_equal(count(&w), 1);
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    assert_int_equal(w.sent.n, pages);
    SAY(&w, fra_e1, life(LIVES - 1).uuid, .seq = 2, .state = "resolved", .team = "quiet");
    beat(&w, fra_e1, life(LIVES - 1), 2, true);
    assert_string_equal(incident_state(newest(&w)), "resolved");
    world_clear(&w);
}

/* Only the first incarnation of the edge reports the alert. Later incarnations exit before they are
 * settled, so the alert stays open. It resolves when an incarnation settles without reporting
 * it. */
static void an_alert_outlasts_the_stream_that_told_of_it(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE);
    SAY(&w, fra_e1, life(0).uuid, .seq = 1);
    for (int n = 1; n < LIVES; n++) {
        live(&w, fra_e1, life(n), false);
        assert_string_equal(incident_state(newest(&w)), "triggered");
        if (n % 50 == 0)
            world_restart(&w);
    }
    assert_null(stream_find(real(&w), str_from(life(0).uuid)));
    assert_int_equal(member_count(real(&w)), 1);
    beat(&w, fra_e1, life(LIVES), 0, true);
    assert_string_equal(incident_state(newest(&w)), "resolved");
    assert_int_equal(count(&w), 1);
    world_clear(&w);
}

/* The edge restarts faster than its old streams are declared silent. */
static void a_crash_loop_refuses_nobody(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE);
    SAY(&w, fra_e1, life(0).uuid, .seq = 1);
    for (int n = 1; n < LIVES; n++) {
        beat(&w, fra_e1, life(n), 0, false);
        advance(&w, 100);
    }
    assert_string_equal(incident_state(newest(&w)), "triggered");
    assert_int_equal(streams_n(&w), STREAMS_PER_SITE_MAX);
    assert_non_null(stream_find(real(&w), str_from(life(LIVES - 1).uuid)));
    world_clear(&w);
}

/* The eviction order also applies after a restart, before any stream has sent a heartbeat. */
static void who_has_been_silent_the_longest_goes_first(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE);
    for (int n = 0; n < STREAMS_PER_SITE_MAX; n++) {
        live(&w, fra_e1, life(n), true);
    }
    world_restart(&w);
    advance(&w, 2 * MS_PER_MIN);
    for (int n = 0; n < STREAMS_PER_SITE_MAX; n++) {
        assert_non_null(stream_find(real(&w), str_from(life(n).uuid)));
        beat(&w, fra_e2, life(1000 + n), 0, true);
        assert_null(stream_find(real(&w), str_from(life(n).uuid)));
    }
    assert_int_equal(stream_evicted_count(real(&w)), STREAMS_PER_SITE_MAX);
    world_clear(&w);
}

/* All edges of a large site are alive. An edge is rejected only at the much higher limit on live
 * streams, and keeps its alerts while it waits. If that lasts for a minute, the node opens an
 * incident. */
static void many_live_edges_have_room(void **state)
{
    struct life last = life(STREAMS_LIVE_PER_SITE_MAX);
    struct world w;
    char node[16];

    (void)state;
    world_init_config(&w, "g1", ONE);
    for (int n = 0; n < STREAMS_LIVE_PER_SITE_MAX; n++) {
        (void)snprintf(node, sizeof(node), "n%d", n);
        beat(&w, (struct peer){"fra1", node}, life(n), 0, true);
    }
    assert_int_equal(streams_n(&w), STREAMS_LIVE_PER_SITE_MAX);
    for (int n = 0; n < 8; n++) {
        assert_answer(&w, world_beat(&w, fra_e1, last.uuid, 0, ""), 503, "too_many_streams");
        assert_int_equal(count(&w), n * 10 >= 60);
        advance(&w, 10 * MS_PER_S);
    }
    assert_string_equal(newest(&w)->title, "TocsinTableFull g1 streams");
    assert_int_equal(pages_to(&w, "http://sre/"), 1);
    advance(&w, 10 * MS_PER_S); /* The first streams are silent by this time. */
    beat(&w, fra_e1, last, 0, true);
    advance(&w, 5 * MS_PER_MIN);
    assert_non_null(strstr(newest(&w)->title, "TocsinSiteSilent"));
    assert_true(incident_first(real(&w))->resolved);
    world_clear(&w);
}

/* The edge has a new node name after each restart. An edge with a different name cannot resolve the
 * alert of an earlier one. */
static void a_new_name_ends_nothing(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE);
    SAY(&w, fra_e1, life(0).uuid, .seq = 1);
    for (int n = 1; n < LIVES; n++) {
        char name[16];

        (void)snprintf(name, sizeof(name), "pod-%d", n);
        live(&w, (struct peer){"fra1", name}, life(n), true);
    }
    assert_string_equal(incident_state(newest(&w)), "triggered");
    assert_int_equal(member_count(real(&w)), 1);
    world_clear(&w);
}

/* When a stream is evicted, its alert resolves only if the other edge's resolve arrived after the
 * evicted stream's last report. */
static void an_end_counts_if_it_was_sent_last(void **state)
{
    (void)state;
    for (int since = 0; since < 2; since++) {
        struct world w;

        world_init_config(&w, "g1", ONE);
        real(&w)->context.limits.streams_max = 2;
        SAY(&w, fra_e2, UUID_B, .seq = 1);
        if (since)
            SAY(&w, fra_e1, UUID_A, .seq = 1);
        SAY(&w, fra_e2, UUID_B, .seq = 2, .state = "resolved");
        if (!since)
            SAY(&w, fra_e1, UUID_A, .seq = 1);
        advance(&w, 30 * MS_PER_S);
        beat(&w, fra_e2, (struct life){UUID_B}, 3, true); /* One row has not arrived yet. */
        advance(&w, 70 * MS_PER_S);
        assert_false(newest(&w)->resolved);
        beat(&w, ams_e1, (struct life){UUID_C}, 0, true);
        assert_null(stream_find(real(&w), STR(UUID_A)));
        assert_int_equal(newest(&w)->resolved, since);
        world_clear(&w);
    }
}

/* Every incarnation of the edge reports its firing alerts again, which would eventually fill the
 * member table. */
static void alerts_that_are_told_anew_take_no_room_for_ever(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE);
    real(&w)->context.limits.members_max = 16;
    for (int n = 0; n < 40; n++) {
        for (uint64_t seq = 1; seq <= 3; seq++)
            assert_answer(&w,
                          say_full(&w, fra_e1, life(n).uuid, (struct say){.seq = seq, .fp = seq}),
                          200, "cursor");
        for (int k = 0; k < 4; k++) {
            beat(&w, fra_e1, life(n), 3, true);
            advance(&w, 30 * MS_PER_S);
        }
    }
    assert_string_equal(incident_state(newest(&w)), "triggered");
    assert_int_equal(newest(&w)->generation, 1);
    world_clear(&w);
}

static void a_full_table_takes_more_once_the_former_life_is_over(void **state)
{
    struct world w;
    int64_t t;

    (void)state;
    world_init_config(&w, "g1", ONE);
    real(&w)->context.limits.members_max = 4;
    for (uint64_t seq = 1; seq <= 4; seq++)
        SAY(&w, fra_e1, life(0).uuid, .seq = seq, .fp = seq);
    t = w.now.mono_ms;
    while (world_status(&w, say_full(&w, fra_e1, life(1).uuid, (struct say){.seq = 1})) == 503) {
        beat(&w, fra_e1, life(1), 1, true);
        advance(&w, 5 * MS_PER_S);
        assert_true(w.now.mono_ms - t <= SILENT_AFTER_MS + 10 * MS_PER_S);
    }
    assert_non_null(world_member(&w, life(1).uuid, 1));
    assert_string_equal(incident_state(newest(&w)), "triggered");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_has_acked_is_left_alone_however_often_the_edge_restarts),
        cmocka_unit_test(an_alert_outlasts_the_stream_that_told_of_it),
        cmocka_unit_test(a_crash_loop_refuses_nobody),
        cmocka_unit_test(who_has_been_silent_the_longest_goes_first),
        cmocka_unit_test(many_live_edges_have_room),
        cmocka_unit_test(a_new_name_ends_nothing),
        cmocka_unit_test(an_end_counts_if_it_was_sent_last),
        cmocka_unit_test(alerts_that_are_told_anew_take_no_room_for_ever),
        cmocka_unit_test(a_full_table_takes_more_once_the_former_life_is_over),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
