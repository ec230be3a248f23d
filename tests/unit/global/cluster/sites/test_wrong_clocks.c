/* Tests that clock differences between nodes and edges do not affect paging. */
#include "common/base/text/time_text.h"
#include "global/core/cluster/sites/clock_skew.h"
#include "global/core/incidents/paging/reconcile.h"
#include "tests/unit/global/cluster_pair.h"

#define CONFIG \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n" \
    "receivers:\n" \
    "- {name: sre, webhook_configs: [{url: 'http://sre/'}]}\n" \
    "- {name: lead, webhook_configs: [{url: 'http://lead/'}]}\n" \
    "escalation_policies: [{name: default, steps: [{notify: [{receiver: sre}], delay: 5m}, " \
    "{notify: [{receiver: lead}], delay: 1h}]}]\n" \
    "teams: [{name: root, escalation_policy: default}]\n"

/* Sends a heartbeat to both nodes that gives paging duty to g1. The edge's clock is `ahead_ms`
 * ahead of each node's clock. */
static void send_heartbeats(struct cluster_pair *p, struct peer edge, int64_t ahead_ms)
{
    char more[300], body[600];

    (void)snprintf(more, sizeof(more),
                   ",\"echo\":{\"node\":\"g1\",\"boot\":\"%s\",\"mono_ms\":%ld},\"wall_ms\":%ld",
                   node_context(global_of_world(&p->v[0]))->boot, p->v[0].now.mono_ms,
                   p->v[0].now.wall_ms + ahead_ms);
    (void)world_heartbeat(&p->v[0], edge, UUID_A, 0, more);
    (void)snprintf(body, sizeof(body),
                   "{\"v\":1,\"stream\":\"%s\",\"epoch\":1,\"boot\":\"9f\",\"high\":0,"
                   "\"settled\":true,\"firing\":0,\"holder\":\"g1\",\"granter\":\"\","
                   "\"wall_ms\":%ld," PROTOCOL_MEMBER "}",
                   UUID_A, p->v[1].now.wall_ms + ahead_ms);
    (void)world_post(&p->v[1], edge, "heartbeats", body);
}

static void run_with_duty(struct cluster_pair *p, struct peer edge, int64_t ahead_ms, int64_t ms)
{
    for (; ms > 0; ms -= 10 * MS_PER_S) {
        send_heartbeats(p, edge, ahead_ms);
        pair_run(p, 10 * MS_PER_S);
        deliver_all(&p->v[0]);
        deliver_all(&p->v[1]);
    }
}

/* Tries several site names, because the name determines which node is preferred. */
static void only_one_node_pages_for_an_edges_wrong_clock(void **state)
{
    static const char *const sites[] = {"fra1", "ams1", "lon1", "par1", "nyc1", "sin1"};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(sites); i++) {
        struct cluster_pair *p = pair_new(CONFIG, NULL);
        struct peer edge = {sites[i], "e1"};

        run_with_duty(p, edge, 0, MS_PER_MIN);
        run_with_duty(p, edge, 10 * MS_PER_MIN, 4 * MS_PER_MIN);
        assert_contains(newest(&p->v[0])->title, "TocsinClockWrong");
        assert_int_equal(pages_to(&p->v[0], "http://sre/") + pages_to(&p->v[1], "http://sre/"), 1);
        pair_free(p);
    }
}

static void a_second_escalation_is_not_mistaken_for_a_retry(void **state)
{
    struct cluster_pair *p = pair_new(CONFIG, NULL);
    uint64_t id;
    int step;

    (void)state;
    p->v[1].now.wall_ms += 50 * MS_PER_S;
    run_with_duty(p, fra_e1, 0, 10 * MS_PER_S);
    PAIR_SEND_ALERT(p, .seq = 1);
    run_with_duty(p, fra_e1, 0, 20 * MS_PER_S);
    (void)incident_action_as(&p->v[1], "alice", "escalate");
    run_with_duty(p, fra_e1, 0, 30 * MS_PER_S);
    step = newest(&p->v[0])->facts.shared.at.step;
    assert_int_equal(step, 1);
    id = incident_action_as(&p->v[0], "alice", "escalate");
    run_with_duty(p, fra_e1, 0, 20 * MS_PER_S);
    assert_int_equal(world_status(&p->v[0], id), 200);
    assert_int_not_equal(newest(&p->v[0])->facts.shared.at.round, 0);
    pair_free(p);
}

/* The job sends its heartbeats to the node whose clock is behind. */
static void a_healthy_job_opens_no_incident_despite_clock_skew(void **state)
{
    struct cluster_pair *p = pair_new(CONFIG "heartbeats: [{name: backup, every: 2m}]\n", NULL);

    (void)state;
    p->v[1].now.wall_ms -= 50 * MS_PER_S;
    run_with_duty(p, fra_e1, 0, MS_PER_MIN);
    for (int n = 0; n < 10; n++) {
        (void)web(&p->v[1], "POST", "/api/v1/heartbeats/backup", "", "");
        run_with_duty(p, fra_e1, 0, 100 * MS_PER_S);
    }
    assert_int_equal(count(&p->v[0]) + count(&p->v[1]), 0);
    run_with_duty(p, fra_e1, 0, 5 * MS_PER_MIN);
    assert_int_equal(count(&p->v[0]), 1);
    pair_free(p);
}

static void run_with_three_edges(struct world *w, int64_t ahead_ms, int64_t ms)
{
    const struct peer edges[] = {fra_e1, fra_e2, ams_e1};
    static const char *const uuids[] = {UUID_A, UUID_B, UUID_C};

    for (; ms > 0; ms -= 10 * MS_PER_S) {
        for (size_t i = 0; i < ARRAY_SIZE(edges); i++) {
            char more[300];

            (void)snprintf(
                more, sizeof(more),
                ",\"echo\":{\"node\":\"g1\",\"boot\":\"%s\",\"mono_ms\":%ld},\"wall_ms\":%ld",
                node_context(global_of_world(w))->boot, w->now.mono_ms, w->now.wall_ms + ahead_ms);
            (void)world_heartbeat(w, edges[i], uuids[i], 0, more);
        }
        advance(w, 10 * MS_PER_S);
        deliver_all(w);
    }
}

/* The node's rows hold corrected times, which differ from its system clock. */
static void an_ack_survives_a_restart_with_a_fast_system_clock(void **state)
{
    const struct incident *i;
    struct world w;
    size_t acked = 0;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    run_with_three_edges(&w, -MS_PER_H, 2 * MS_PER_MIN);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    run_with_three_edges(&w, -MS_PER_H, 20 * MS_PER_S);
    (void)incident_action_as(&w, "alice", "ack");
    run_with_three_edges(&w, -MS_PER_H, MS_PER_MIN);
    world_restart(&w);
    assert_int_equal(clocks_corrected_ms(global_of_world(&w)), -MS_PER_H);
    run_with_three_edges(&w, -MS_PER_H, MS_PER_MIN);
    for (i = incident_first(global_of_world(&w)); i != NULL; i = incident_next(i))
        acked += incident_acked(i);
    assert_int_equal(acked, 1);
    world_clear(&w);
}

/* A stored clock correction is discarded after the system clock has been set. */
static void setting_the_system_clock_discards_the_correction(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    run_with_three_edges(&w, -MS_PER_H, 2 * MS_PER_MIN);
    assert_int_equal(clocks_corrected_ms(global_of_world(&w)), -MS_PER_H);
    w.now.wall_ms -= MS_PER_H;
    world_restart(&w);
    assert_int_equal(clocks_corrected_ms(global_of_world(&w)), 0);
    world_clear(&w);
}

/* Starts a node with an alert that is silenced for two hours. The edges' clocks are `ahead_ms`
 * ahead of its system clock. */
static void start_with_silenced_alert(struct world *w, int64_t ahead_ms)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str ends, body;

    world_init_config(w, "g1", ONE_NODE_CONFIG);
    run_with_three_edges(w, ahead_ms, 2 * MS_PER_MIN);
    ends = time_rfc3339_ms(a, w->now.wall_ms + ahead_ms + 2 * MS_PER_H);
    body = arena_fmt(a,
                     "{\"matchers\":[{\"name\":\"team\",\"value\":\"plat\",\"isRegex\":false}],"
                     "\"startsAt\":\"2000-01-01T00:00:00Z\",\"endsAt\":\"" STR_FMT "\","
                     "\"createdBy\":\"alice\",\"comment\":\"Maintenance\"}",
                     STR_ARG(ends));
    assert_int_equal(world_status(w, web(w, "POST", "/api/v2/silences", "", body.p)), 200);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1);
    run_with_three_edges(w, ahead_ms, MS_PER_MIN);
}

/* The clock either becomes wrong, is repaired, or goes from one wrong time to another. */
static void a_silence_outlasts_a_step_of_the_system_clock(void **state)
{
    static const int64_t offsets_ms[] = {-14 * MS_PER_H, 0, 14 * MS_PER_H};

    (void)state;
    for (size_t from = 0; from < ARRAY_SIZE(offsets_ms); from++) {
        for (size_t to = 0; to < ARRAY_SIZE(offsets_ms); to++) {
            struct world w;

            start_with_silenced_alert(&w, offsets_ms[from]);
            w.now.wall_ms += offsets_ms[from] - offsets_ms[to];
            tick(&w);
            assert_int_equal(clocks_corrected_ms(global_of_world(&w)), offsets_ms[to]);
            run_with_three_edges(&w, offsets_ms[to], 2 * MS_PER_MIN);
            assert_int_equal(pages_to(&w, "http://pager/"), 0);
            run_with_three_edges(&w, offsets_ms[to], 2 * MS_PER_H - 2 * MS_PER_MIN);
            assert_int_equal(pages_to(&w, "http://pager/"), 1);
            world_clear(&w);
        }
    }
}

static void a_restart_keeps_the_correction_for_a_step(void **state)
{
    struct world w;

    (void)state;
    start_with_silenced_alert(&w, 0);
    w.now.wall_ms += MS_PER_DAY;
    tick(&w);
    world_restart(&w);
    assert_int_equal(clocks_corrected_ms(global_of_world(&w)), -MS_PER_DAY);
    world_clear(&w);
}

static void a_step_of_all_clocks_is_accepted_at_the_next_comparison(void **state)
{
    struct world w;

    (void)state;
    start_with_silenced_alert(&w, 0);
    w.now.wall_ms += 3 * MS_PER_H;
    run_with_three_edges(&w, 0, 40 * MS_PER_S);
    assert_int_equal(clocks_corrected_ms(global_of_world(&w)), 0);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    assert_int_equal(count(&w), 1); /* There is no alarm about a clock. */
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_one_node_pages_for_an_edges_wrong_clock),
        cmocka_unit_test(a_second_escalation_is_not_mistaken_for_a_retry),
        cmocka_unit_test(a_healthy_job_opens_no_incident_despite_clock_skew),
        cmocka_unit_test(an_ack_survives_a_restart_with_a_fast_system_clock),
        cmocka_unit_test(setting_the_system_clock_discards_the_correction),
        cmocka_unit_test(a_silence_outlasts_a_step_of_the_system_clock),
        cmocka_unit_test(a_restart_keeps_the_correction_for_a_step),
        cmocka_unit_test(a_step_of_all_clocks_is_accepted_at_the_next_comparison),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
