/* Tests when sites and streams are declared silent, and the limits on the number of streams. */
#include "tests/unit/global/fixture.h"

static void test_site_is_silent_after_exactly_90_seconds(void **state)
{
    struct world w;
    int64_t t;

    (void)state;
    world_init(&w);
    (void)world_heartbeat(&w, fra_e1, UUID_A, 0, "");
    (void)world_heartbeat(&w, ams_e1, UUID_B, 0, "");
    t = w.now.mono_ms;
    world_run_to(&w, t + 60000);
    (void)world_heartbeat(&w, ams_e1, UUID_B, 0, "");
    world_run_to(&w, t + 89999);
    assert_int_equal(heard.site_silent, 0);
    assert_int_equal(w.wake, t + 90000);
    world_run_to(&w, t + 90000);
    assert_int_equal(heard.site_silent, 1);
    assert_true(site_find(world_global(&w), STR("fra1"))->silent);
    assert_false(site_find(world_global(&w), STR("ams1"))->silent);
    (void)world_heartbeat(&w, fra_e1, UUID_A, 0, "");
    assert_int_equal(heard.site_heard, 1);
    assert_int_equal(w.ledger[LEDGER_SITE], 2);
    world_clear(&w);
}

static void test_one_live_stream_keeps_the_site_alive(void **state)
{
    struct world w;
    int64_t t;

    (void)state;
    world_init(&w);
    (void)world_heartbeat(&w, fra_e1, UUID_A, 0, "");
    (void)world_heartbeat(&w, fra_e2, UUID_B, 0, "");
    t = w.now.mono_ms;
    world_run_to(&w, t + 80000);
    (void)world_heartbeat(&w, fra_e2, UUID_B, 0, "");
    world_run_to(&w, t + 169999);
    assert_int_equal(heard.site_silent, 0);
    assert_true(stream_find(world_global(&w), STR(UUID_A))->silent);
    world_run_to(&w, t + 170000);
    assert_int_equal(heard.site_silent, 1);
    world_clear(&w);
}

/* A restart resets the silence timer, and does not report an already silent site again. */
static void test_restart_resets_the_silence_timer(void **state)
{
    struct world w;
    int64_t t;

    (void)state;
    world_init(&w);
    (void)world_heartbeat(&w, fra_e1, UUID_A, 0, "");
    t = w.now.mono_ms;
    world_run_to(&w, t + 80000);
    world_restart(&w);
    world_run_to(&w, t + 169999);
    assert_int_equal(heard.site_silent, 0);
    world_run_to(&w, t + 170000);
    assert_int_equal(heard.site_silent, 1);
    world_restart(&w);
    assert_true(site_find(world_global(&w), STR("fra1"))->silent);
    world_run_to(&w, t + 400000);
    assert_int_equal(heard.site_silent, 1);
    assert_int_equal(heard.site_heard, 0);
    (void)world_heartbeat(&w, fra_e1, UUID_A, 0, "");
    assert_int_equal(heard.site_heard, 1);
    world_clear(&w);
}

/* The node was suspended for minutes and could not receive heartbeats, so the edges get a full
 * timeout to reconnect. */
static void test_suspended_node_does_not_declare_sites_silent(void **state)
{
    struct engine_input tick = {.kind = ENGINE_TICK};
    struct world w;
    int64_t t;

    (void)state;
    world_init(&w);
    (void)world_heartbeat(&w, fra_e1, UUID_A, 0, "");
    t = w.now.mono_ms += 200000;
    world_step(&w, &tick);
    assert_int_equal(heard.site_silent, 0);
    world_run_to(&w, t + 89999);
    assert_int_equal(heard.site_silent, 0);
    world_run_to(&w, t + 90000);
    assert_int_equal(heard.site_silent, 1);
    world_clear(&w);
}

/* A silent site does not resolve its alerts. */
static void test_reports_of_a_silent_site_are_stale_but_not_resolved(void **state)
{
    struct world w;

    (void)state;
    world_init(&w);
    (void)world_send_row(&w, fra_e1, UUID_A, 1, 7, "firing");
    assert_false(report_stale(world_report(&w, UUID_A, 7)));
    world_run_to(&w, w.now.mono_ms + 500000);
    assert_int_equal(heard.site_silent, 1);
    assert_int_equal(heard.changes[REPORT_RESOLVED] + heard.changes[REPORT_RELEASED], 0);
    assert_true(report_stale(world_report(&w, UUID_A, 7)));
    assert_true(world_report(&w, UUID_A, 7)->holds_open);
    world_clear(&w);
}

/* Connects `n` edges of fra1, each with a separate stream. */
static void fill_site(struct world *w, int n)
{
    for (int i = 0; i < n; i++) {
        char uuid[37], node[16];

        (void)snprintf(uuid, sizeof(uuid), "00000000-0000-4000-8000-%012d", i);
        (void)snprintf(node, sizeof(node), "n%d", i);
        assert_answer(w, world_heartbeat(w, (struct peer){"fra1", node}, uuid, 0, ""), 200,
                      "token");
    }
}

static void test_number_of_streams_is_limited(void **state)
{
    struct world w;

    (void)state;
    world_init(&w);
    fill_site(&w, STREAMS_LIVE_PER_SITE_MAX);
    assert_answer(&w, world_heartbeat(&w, fra_e1, UUID_A, 0, ""), 503, "too_many_streams");
    assert_answer(&w, world_heartbeat(&w, ams_e1, UUID_B, 0, ""), 200, "token");
    world_clear(&w);
    world_init(&w);
    fill_site(&w, STREAMS_PER_SITE_MAX);
    /* A silent stream is evicted to make room. */
    world_run_to(&w, w.now.mono_ms + 90000);
    assert_answer(&w, world_heartbeat(&w, fra_e1, UUID_A, 0, ""), 200, "token");
    world_restart(&w);
    assert_int_equal(site_find(world_global(&w), STR("fra1"))->streams_n, STREAMS_PER_SITE_MAX);
    /* At the total stream limit, a silent stream is also evicted for a different site. */
    world_global(&w)->context.limits.streams_max = STREAMS_PER_SITE_MAX + 1;
    assert_answer(&w, world_heartbeat(&w, ams_e1, UUID_C, 0, ""), 200, "token");
    assert_int_equal(stream_count(world_global(&w)), STREAMS_PER_SITE_MAX + 1);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_site_is_silent_after_exactly_90_seconds),
        cmocka_unit_test(test_one_live_stream_keeps_the_site_alive),
        cmocka_unit_test(test_restart_resets_the_silence_timer),
        cmocka_unit_test(test_suspended_node_does_not_declare_sites_silent),
        cmocka_unit_test(test_reports_of_a_silent_site_are_stale_but_not_resolved),
        cmocka_unit_test(test_number_of_streams_is_limited),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
