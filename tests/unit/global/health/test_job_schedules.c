/* Tests cron schedules and failure reports of job monitors. Each test starts on Tuesday,
 * 2023-11-14, at 22:13:20 UTC. */
#include "common/base/text/time_text.h"
#include "common/core/monitoring/job_failure.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/incidents/record/system_alert.h"
#include "tests/unit/global/cluster_pair.h"

#define MONITOR(keys) "heartbeats: [{name: backup, labels: {team: plat}, " keys "}]\n"
#define HOURLY MONITOR("every: 1h")
#define AT_2230 MONITOR("cron: '30 22 * * *', grace: 10m")
#define PATH "/api/v1/heartbeats"
#define MISSING "TocsinHeartbeatMissing backup"
#define FAILED "TocsinJobFailed backup"

static int64_t at(const char *text)
{
    int64_t ms = 0;

    assert_int_equal(time_parse(str_from(text), &ms, NULL), 0);
    return ms;
}

static void run_to(struct world *w, const char *time)
{
    advance(w, at(time) - w->now.wall_ms);
    tick(w);
}

static void pair_run_to(struct cluster_pair *p, const char *time)
{
    pair_run(p, at(time) - p->v[0].now.wall_ms);
}

static void succeed(struct world *w)
{
    assert_int_equal(world_status(w, web(w, "POST", PATH "/backup", "", "")), 200);
}

static void report_failure(struct world *w, const char *message)
{
    assert_int_equal(world_status(w, web(w, "POST", PATH "/backup/fail", "", message)), 200);
}

static void assert_listed(struct world *w, const char *part)
{
    assert_answer(w, web(w, "GET", PATH, "", ""), 200, part);
}

static bool is_open(struct world *w, const char *title)
{
    return count(w) > 0 && !newest(w)->facts.resolved && strcmp(newest(w)->title, title) == 0;
}

static void reload(struct world *w, const char *text)
{
    struct engine_input in = {.kind = ENGINE_CONFIG};

    w->config_text = text;
    in.global_config = world_config(w);
    world_step(w, &in);
}

/* ---- cron schedules ---- */

static void invalid_schedules_are_rejected(void **state)
{
    static const char *const cases[][2] = {
        {ONE_NODE_CONFIG MONITOR("severity: info"), "one of every or cron"},
        {ONE_NODE_CONFIG MONITOR("every: 1h, cron: '@daily', grace: 1h"), "at most one of"},
        {ONE_NODE_CONFIG MONITOR("every: 1h, grace: 1h"), "require \"cron\""},
        {ONE_NODE_CONFIG MONITOR("every: 1h, time_zone: UTC"), "require \"cron\""},
        {ONE_NODE_CONFIG MONITOR("cron: '@daily'"), "requires \"grace\""},
        {ONE_NODE_CONFIG MONITOR("cron: '@daily', grace: 0s"), "1m"},
        {ONE_NODE_CONFIG MONITOR("cron: '@daily', grace: 1y"), "30d"},
        {ONE_NODE_CONFIG MONITOR("cron: '0 0 30 2 *', grace: 1h"), "would never run"},
        {ONE_NODE_CONFIG MONITOR("cron: '@daily', grace: 1h, time_zone: Local"), "on the host"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct buf errors CLEARED = BUF_EMPTY;
        struct global_config *c = NULL;
        struct config_report report;

        config_report_init(&report, STR("global.yml"));
        assert_true(global_config_parse(str_from(cases[i][0]), MATCHER_FALLBACK, &c, &report) < 0);
        config_report_add_errors(&errors, &report);
        if (!str_contains(buf_str(&errors), str_from(cases[i][1])))
            fail_msg("case %zu: " STR_FMT, i, STR_ARG(buf_str(&errors)));
        config_report_clear(&report);
    }
}

static void a_run_is_missing_when_its_grace_time_ends(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG AT_2230);
    succeed(&w); /* A manual run does not replace the scheduled one. */
    assert_listed(&w, "\"cron\":\"30 22 * * *\",\"time_zone\":\"UTC\",\"grace\":\"10m\"");
    assert_listed(&w, "\"deadline\":\"2023-11-14T22:40:00.000Z\"");
    run_to(&w, "2023-11-14 22:39:59");
    assert_int_equal(count(&w), 0);
    run_to(&w, "2023-11-14 22:40:00");
    assert_true(is_open(&w, MISSING));
    assert_non_null(strstr(last_page(&w)->body, "within 10m of its scheduled start on Tue 14 Nov"));
    world_restart(&w);
    assert_listed(&w, "\"missing\"");
    succeed(&w);
    assert_false(is_open(&w, MISSING));
    assert_listed(&w, "\"deadline\":\"2023-11-15T22:40:00.000Z\"");
    world_clear(&w);
}

static void a_slightly_early_heartbeat_counts_for_the_closest_run(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG MONITOR("cron: '30,31 22 * * *', grace: 10m"));
    run_to(&w, "2023-11-14 22:28:59");
    succeed(&w);
    assert_listed(&w, "\"deadline\":\"2023-11-14T22:40");
    run_to(&w, "2023-11-14 22:29:10");
    succeed(&w);
    world_restart(&w);
    assert_listed(&w, "\"deadline\":\"2023-11-14T22:41");
    run_to(&w, "2023-11-14 22:30:05");
    succeed(&w);
    assert_listed(&w, "\"deadline\":\"2023-11-14T22:41");
    world_clear(&w);
}

static void restarts_and_reloads_keep_the_expected_run(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG AT_2230);
    run_to(&w, "2023-11-14 22:38:00");
    reload(&w, ONE_NODE_CONFIG AT_2230);
    assert_listed(&w, "\"deadline\":\"2023-11-14T22:40");
    world_restart(&w);
    run_to(&w, "2023-11-14 22:42:59");
    assert_int_equal(count(&w), 0);
    run_to(&w, "2023-11-14 22:43:00");
    assert_true(is_open(&w, MISSING));
    reload(&w, ONE_NODE_CONFIG MONITOR("cron: '30 22 * * 1-5', grace: 10m"));
    assert_true(is_open(&w, MISSING));
    world_clear(&w);
}

static void past_runs_of_a_new_schedule_are_not_expected(void **state)
{
    (void)state;
    for (int by_restart = 0; by_restart < 2; by_restart++) {
        struct world w;

        world_init_config(&w, "g1", ONE_NODE_CONFIG HOURLY);
        succeed(&w);
        run_to(&w, "2023-11-14 23:00:00");
        w.config_text = ONE_NODE_CONFIG AT_2230;
        if (!by_restart)
            reload(&w, w.config_text);
        world_restart(&w);
        run_to(&w, "2023-11-15 22:35:00");
        assert_int_equal(count(&w), 0);
        world_restart(&w);
        run_to(&w, "2023-11-15 22:40:00");
        assert_true(is_open(&w, MISSING));
        world_clear(&w);
    }
}

static void runs_are_expected_after_the_clock_was_set_back(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG AT_2230);
    w.now.wall_ms += 30 * MS_PER_DAY;
    succeed(&w);
    w.now.wall_ms -= 30 * MS_PER_DAY;
    run_to(&w, "2023-11-14 22:40:00");
    assert_true(is_open(&w, MISSING));
    world_clear(&w);
}

/* A zone that skips 02:00 to 03:00 on November 15, and repeats that hour on November 16. */
static bool test_zone(struct str location UNUSED, int64_t epoch_s, int *ret_offset_s,
                      struct str *ret_abbreviation, void *arg UNUSED)
{
    int64_t ms = epoch_s * MS_PER_S;

    *ret_offset_s = ms >= at("2023-11-15 02:00:00") && ms < at("2023-11-16 02:00:00") ? 3600 : 0;
    *ret_abbreviation = STR("TST");
    return true;
}

static void clock_changes_cause_no_false_or_missed_incident(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    w.options.zones.at = test_zone;
    w.config_text = ONE_NODE_CONFIG MONITOR("cron: '30 2 * * *', grace: 10m, time_zone: Test/Zone");
    world_restart(&w);
    run_to(&w, "2023-11-15 02:09:59");
    assert_int_equal(count(&w), 0);
    run_to(&w, "2023-11-15 02:10:00");
    assert_true(is_open(&w, MISSING));
    succeed(&w);
    assert_listed(&w, "\"deadline\":\"2023-11-16T01:40");
    run_to(&w, "2023-11-16 01:31:00");
    succeed(&w);
    run_to(&w, "2023-11-17 02:39:59");
    assert_false(is_open(&w, MISSING));
    run_to(&w, "2023-11-17 02:40:00");
    assert_true(is_open(&w, MISSING));
    world_clear(&w);
}

static void both_nodes_expect_the_same_run(void **state)
{
    struct cluster_pair *p =
        pair_new(TWO_NODE_CONFIG MONITOR("cron: '*/5 * * * *', grace: 2m"), NULL);

    (void)state;
    p->v[1].now.wall_ms -= 50 * MS_PER_S;
    pair_run_to(p, "2023-11-14 22:15:01");
    succeed(&p->v[1]);
    pair_run_to(p, "2023-11-14 22:21:58");
    succeed(&p->v[0]);
    pair_run_to(p, "2023-11-14 22:26:59");
    assert_int_equal(count(&p->v[0]) + count(&p->v[1]), 0);
    pair_run(p, MS_PER_MIN);
    assert_true(is_open(&p->v[0], MISSING) && is_open(&p->v[1], MISSING));
    assert_int_equal(pages_to(&p->v[0], "http://pager/") + pages_to(&p->v[1], "http://pager/"), 1);
    pair_free(p);
}

static void a_heartbeat_just_before_the_deadline_is_replicated_in_time(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG AT_2230, NULL);

    (void)state;
    pair_run_to(p, "2023-11-14 22:39:58");
    node_status_changed(global_of_world(&p->v[1])); /* Starts a pause in the status updates. */
    tick(&p->v[1]);
    succeed(&p->v[1]);
    pair_run(p, MS_PER_MIN);
    assert_int_equal(count(&p->v[0]) + count(&p->v[1]), 0);
    pair_free(p);
}

/* ---- failures ---- */

static void a_failure_opens_an_incident_until_the_next_success(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG HOURLY);
    succeed(&w);
    report_failure(&w, " disk\r\n\x1b full \xff{{ .Status }}\n");
    assert_true(is_open(&w, FAILED));
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    assert_non_null(strstr(last_page(&w)->body, "a failure: disk full \uFFFD{{ .Status }}\""));
    assert_int_equal(world_metric(&w, "tocsin_heartbeat_failed{name=\"backup\"}"), 1);
    report_failure(&w, "again");
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    world_restart(&w);
    reload(&w, w.config_text);
    assert_listed(&w, "\"state\":\"failed\"");
    assert_listed(&w, "\"message\":\"again\"");
    assert_true(is_open(&w, FAILED) && count(&w) == 1);
    assert_true(str_ends(newest(&w)->system->summary, STR(": again")));
    succeed(&w);
    assert_false(is_open(&w, FAILED));
    world_restart(&w);
    assert_listed(&w, "\"state\":\"ok\"");
    assert_int_equal(world_status(&w, web(&w, "POST", PATH "/other/fail", "", "")), 404);
    assert_int_equal(world_status(&w, web(&w, "GET", PATH "/backup/fail", "", "")), 405);
    world_clear(&w);
}

static void a_failed_run_is_not_also_missing_but_the_next_one_is(void **state)
{
    static const char *const cases[][2] = {{ONE_NODE_CONFIG HOURLY, "2023-11-14 23:35:00"},
                                           {ONE_NODE_CONFIG AT_2230, "2023-11-15 22:40:00"}};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct world w;

        world_init_config(&w, "g1", cases[i][0]);
        run_to(&w, "2023-11-14 22:35:00");
        report_failure(&w, "");
        world_restart(&w);
        advance(&w, at(cases[i][1]) - w.now.wall_ms - 1);
        assert_int_equal(count(&w), 1);
        run_to(&w, cases[i][1]);
        assert_true(is_open(&w, MISSING));
        world_clear(&w);
    }
}

static void only_a_new_failure_follows_a_manual_resolve(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG HOURLY);
    report_failure(&w, "");
    (void)incident_request(&w, newest(&w), "resolve", "{\"force\":true}");
    world_restart(&w);
    advance(&w, MS_PER_MIN);
    assert_false(is_open(&w, FAILED));
    report_failure(&w, "");
    assert_true(is_open(&w, FAILED) && count(&w) == 2);
    reload(&w, ONE_NODE_CONFIG);
    assert_false(is_open(&w, FAILED));
    world_clear(&w);
}

static void either_node_accepts_a_failure_and_the_success_after_it(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        struct cluster_pair *p = pair_new(TWO_NODE_CONFIG HOURLY, NULL);
        struct world *a = &p->v[i % 2], *b = &p->v[1 - i % 2];

        b->now.wall_ms += i < 2 ? 50 * MS_PER_S : -50 * MS_PER_S;
        pair_run(p, MS_PER_MIN);
        succeed(b);
        report_failure(a, "disk full");
        pair_run(p, MS_PER_S);
        assert_int_equal(pages_to(a, "http://pager/") + pages_to(b, "http://pager/"), 1);
        pair_run(p, 30 * MS_PER_S);
        assert_true(is_open(a, FAILED) && is_open(b, FAILED));
        assert_listed(b, "\"message\":\"disk full\"");
        succeed(b);
        pair_run(p, MS_PER_S);
        assert_false(is_open(a, FAILED) || is_open(b, FAILED));
        report_failure(b, "");
        pair_run(p, MS_PER_S);
        assert_true(is_open(a, FAILED) && is_open(b, FAILED));
        pair_free(p);
    }
}

static void rolling_restarts_do_not_turn_an_earlier_success_into_a_later_one(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG HOURLY, NULL);

    (void)state;
    succeed(&p->v[0]);
    pair_run(p, 11 * MS_PER_S);
    report_failure(&p->v[0], "");
    for (int i = 0; i < 6; i++) {
        pair_run(p, 2 * MS_PER_MIN);
        world_restart(&p->v[i % 2]);
    }
    pair_run(p, MS_PER_MIN);
    assert_true(is_open(&p->v[0], FAILED) && is_open(&p->v[1], FAILED));
    pair_free(p);
}

static void the_later_report_wins_after_a_partition(void **state)
{
    (void)state;
    for (int fails_last = 0; fails_last < 2; fails_last++) {
        struct cluster_pair *p = pair_new(TWO_NODE_CONFIG HOURLY, NULL);

        p->partitioned = true;
        if (!fails_last)
            report_failure(&p->v[0], "");
        pair_run(p, 2 * MS_PER_MIN);
        succeed(&p->v[1]);
        pair_run(p, 2 * MS_PER_MIN);
        if (fails_last)
            report_failure(&p->v[0], "");
        p->partitioned = false;
        pair_run(p, 3 * MS_PER_MIN);
        assert_int_equal(is_open(&p->v[0], FAILED), fails_last);
        assert_int_equal(is_open(&p->v[1], FAILED), fails_last);
        pair_free(p);
    }
}

static void the_status_has_room_for_a_failure_of_every_monitor(void **state)
{
    struct buf config CLEARED = BUF_EMPTY;
    char path[128], message[2 * JOB_MESSAGE_MAX] = {0};
    struct cluster_pair *p;

    (void)state;
    memset(message, '"', sizeof(message) - 1);
    buf_add_str(&config, STR(TWO_NODE_CONFIG "heartbeats:\n"));
    for (int i = 0; i < 256; i++)
        buf_add_fmt(&config, "- {name: j%062d, every: 1h}\n", i);
    buf_add_char(&config, '\0');
    p = pair_new(config.p, NULL);
    for (int i = 0; i < 256; i++) {
        (void)snprintf(path, sizeof(path), PATH "/j%062d/fail", i);
        (void)web(&p->v[0], "POST", path, "", message);
    }
    pair_run(p, MS_PER_S);
    assert_int_equal(count(&p->v[1]), 256);
    assert_listed(&p->v[1], "\\\"...\"");
    pair_free(p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(invalid_schedules_are_rejected),
        cmocka_unit_test(a_run_is_missing_when_its_grace_time_ends),
        cmocka_unit_test(a_slightly_early_heartbeat_counts_for_the_closest_run),
        cmocka_unit_test(restarts_and_reloads_keep_the_expected_run),
        cmocka_unit_test(past_runs_of_a_new_schedule_are_not_expected),
        cmocka_unit_test(runs_are_expected_after_the_clock_was_set_back),
        cmocka_unit_test(clock_changes_cause_no_false_or_missed_incident),
        cmocka_unit_test(both_nodes_expect_the_same_run),
        cmocka_unit_test(a_heartbeat_just_before_the_deadline_is_replicated_in_time),
        cmocka_unit_test(a_failure_opens_an_incident_until_the_next_success),
        cmocka_unit_test(a_failed_run_is_not_also_missing_but_the_next_one_is),
        cmocka_unit_test(only_a_new_failure_follows_a_manual_resolve),
        cmocka_unit_test(either_node_accepts_a_failure_and_the_success_after_it),
        cmocka_unit_test(rolling_restarts_do_not_turn_an_earlier_success_into_a_later_one),
        cmocka_unit_test(the_later_report_wins_after_a_partition),
        cmocka_unit_test(the_status_has_room_for_a_failure_of_every_monitor),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
