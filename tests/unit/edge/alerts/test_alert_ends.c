/* Tests when alerts fire and resolve if their sender behaves in a way that could be mistaken for a
 * wrong clock. */
#include "tests/lib/edge_setup.h"
#include "tests/lib/test.h"

#include "common/base/text/time_text.h"
#include "common/core/alerts/sender_clock_stats.h"

#define CONFIG \
    "route: {receiver: team, group_by: [alertname], group_wait: 1s, group_interval: 10s}\n" \
    "inhibit_rules: [{source_matchers: [alertname=Deploying], target_matchers: " \
    "[alertname=Slow]}]\n" \
    "receivers: [{name: team, webhook_configs: [{url: 'http://team.example/'}]}]\n"
#define PROMETHEUS "Prometheus/3.5.0"
#define SCRIPT "curl/8.5.0"
#define VALID_S 240
#define NONE INT64_MIN

struct world {
    struct driver d;
    int64_t begin_wall_ms;
    const char *url;
    unsigned slow_notified, expired_logs;
};

static void count_log(const struct log_record *r, void *arg)
{
    struct world *w = arg;

    w->expired_logs += strstr(r->msg, "whose end time is in the past") != NULL;
}

static void setup(struct world *w)
{
    *w = (struct world){.url = "http://sender:9090/graph"};
    edge_setup(&w->d, CONFIG, NULL);
    w->begin_wall_ms = w->d.now.wall_ms;
    w->d.on_log = count_log;
    w->d.log_arg = w;
}

/* Returns the seconds since the start of the test. All times in this file use this scale. */
static int64_t now_s(const struct world *w)
{
    return (w->d.now.wall_ms - w->begin_wall_ms) / MS_PER_S;
}

static void run_seconds(struct world *w, int64_t seconds)
{
    while (seconds-- > 0) {
        driver_advance(&w->d, MS_PER_S);
        while (driver_open_sends(&w->d) > 0) {
            const struct driver_send *s = driver_open_send(&w->d, 0);

            w->slow_notified += strstr(s->body.p, "\"alertname\":\"Slow\"") != NULL;
            driver_deliver(&w->d, s->id, 200);
        }
    }
}

static void post(struct world *w, const char *agent, const char *name, int64_t starts_s,
                 int64_t ends_s)
{
    struct engine_input in = {.kind = ENGINE_REQUEST};
    struct buf b CLEARED = BUF_EMPTY;

    buf_add_fmt(&b, "[{\"labels\":{\"alertname\":\"%s\"},\"generatorURL\":\"%s", name, w->url);
    if (starts_s != NONE) {
        buf_add_str(&b, STR("\",\"startsAt\":\""));
        time_add_rfc3339_ms(&b, w->begin_wall_ms + starts_s * MS_PER_S);
    }
    buf_add_str(&b, STR("\",\"endsAt\":\""));
    time_add_rfc3339_ms(&b, w->begin_wall_ms + ends_s * MS_PER_S);
    buf_add_str(&b, STR("\"}]"));
    in.request = (struct engine_request){.id = w->d.next_request++,
                                         .method = STR("POST"),
                                         .path = STR("/api/v2/alerts"),
                                         .content_type = STR("application/json"),
                                         .from = STR("10.0.0.1"),
                                         .user_agent = str_from(agent),
                                         .body = buf_str(&b)};
    driver_step(&w->d, &in);
    assert_int_equal(driver_reply(&w->d, in.request.id)->status, 200);
}

static bool is_firing(struct world *w, const char *name)
{
    return strstr(edge_call_api(&w->d, "GET", "/api/v2/alerts", "", "")->body.p, name) != NULL;
}

static const char *metrics(struct world *w)
{
    return edge_call_api(&w->d, "GET", "/metrics", "", "")->body.p;
}

static void restart_after(struct world *w, int64_t seconds)
{
    w->d.now.mono_ms += seconds * MS_PER_S;
    w->d.now.wall_ms += seconds * MS_PER_S;
    edge_restart(&w->d, CONFIG, NULL);
}

/* ---- The edge's clock ---- */

static void senders_never_change_the_edge_clock(void **state)
{
    static const struct {
        /* starts_s is relative to the first post, and ends_s is relative to each post. */
        int64_t starts_s, ends_s;
    } cases[] = {
        {-3L * 86400, VALID_S}, /* alerts that started days ago */
        {-90, VALID_S - 90},    /* an evaluator that backdates alerts, or a delayed queue */
        {8L * 3600, 8 * 3600 + VALID_S}, /* local time mislabeled as UTC */
        {-3L * 3600, VALID_S - 3 * 3600},
    };
    static const char *const urls[] = {"http://a/graph", "http://b/graph", "http://c/graph"};

    (void)state;
    for (size_t c = 0; c < ARRAY_SIZE(cases); c++) {
        struct world w;

        setup(&w);
        for (int64_t minute = 0; minute < 6; minute++) {
            for (size_t i = 0; i < ARRAY_SIZE(urls); i++) {
                w.url = urls[i];
                for (int64_t k = 0; k <= minute; k++) { /* Add one more alert every minute. */
                    char name[32];

                    (void)snprintf(name, sizeof(name), "A%zu_%ld", i, k);
                    post(&w, PROMETHEUS, name, cases[c].starts_s + 60 * k,
                         now_s(&w) + cases[c].ends_s);
                }
            }
            post(&w, PROMETHEUS, "Ended", -3L * 86400, -120);
            run_seconds(&w, 60);
        }
        assert_contains(metrics(&w), "\ntocsin_clock_corrected_seconds 0\n");
        assert_false(is_firing(&w, "TocsinClockWrong"));
        edge_teardown(&w.d);
    }
}

/* ---- Resolving alerts ---- */

static void repeated_resolve_with_a_newer_end_stays_resolved(void **state)
{
    static const char *const agents[] = {SCRIPT, PROMETHEUS};
    static const int64_t every_s[] = {15, 35, 60};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(agents) * ARRAY_SIZE(every_s); i++) {
        const char *agent = agents[i % ARRAY_SIZE(agents)];
        struct world w;

        setup(&w);
        post(&w, agent, "Job", 0, VALID_S);
        for (int n = 0; n < 40; n++) {
            run_seconds(&w, every_s[i / ARRAY_SIZE(agents)]);
            post(&w, agent, "Job", 0, now_s(&w));
            assert_false(is_firing(&w, "Job"));
        }
        edge_teardown(&w.d);
    }
}

static void only_prometheus_alerts_are_extended(void **state)
{
    static const char *const agents[] = {"", SCRIPT, "vmalert", "Grafana", PROMETHEUS};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(agents); i++) {
        struct world w;

        setup(&w);
        for (int n = 0; n < 5; n++) {
            post(&w, agents[i], "Job", -600, now_s(&w) - 600 + VALID_S);
            run_seconds(&w, 60);
        }
        assert_int_equal(is_firing(&w, "Job"), strcmp(agents[i], PROMETHEUS) == 0);
        edge_teardown(&w.d);
    }
}

static void extended_alert_resolves_after_a_restart(void **state UNUSED)
{
    struct world w;
    int64_t resolved_s;

    setup(&w);
    for (int n = 0; n < 5; n++) {
        post(&w, PROMETHEUS, "Job", -600, now_s(&w) - 600 + VALID_S);
        run_seconds(&w, 60);
    }
    resolved_s = now_s(&w) - 600;
    restart_after(&w, 1);
    /* One post could also be a firing alert, even if it is delivered twice. */
    for (int n = 0; n < 2; n++) {
        post(&w, PROMETHEUS, "Job", -600, resolved_s);
        run_seconds(&w, 30);
        assert_true(is_firing(&w, "Job"));
    }
    post(&w, PROMETHEUS, "Job", -600, resolved_s);
    assert_false(is_firing(&w, "Job"));
    edge_teardown(&w.d);
}

static void repeated_events_expire_at_their_end_time(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    for (int n = 0; n < 10; n++) {
        post(&w, SCRIPT, "Event", 0, now_s(&w) + 20);
        run_seconds(&w, 19);
        assert_true(is_firing(&w, "Event"));
        run_seconds(&w, 1);
        assert_false(is_firing(&w, "Event"));
        run_seconds(&w, 20);
    }
    edge_teardown(&w.d);
}

static void alert_fires_until_an_end_less_than_a_second_away(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    driver_advance(&w.d, 100);
    post(&w, SCRIPT, "Job", 0, 1);
    driver_advance(&w.d, 899);
    assert_true(is_firing(&w, "Job"));
    driver_advance(&w.d, 1);
    assert_false(is_firing(&w, "Job"));
    edge_teardown(&w.d);
}

static void resolve_after_a_near_end_applies_immediately(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    for (int n = 0; n < 30; n++) {
        post(&w, PROMETHEUS, "Job", 0, now_s(&w) + 4);
        run_seconds(&w, 1);
    }
    post(&w, PROMETHEUS, "Job", 0, now_s(&w));
    assert_false(is_firing(&w, "Job"));
    edge_teardown(&w.d);
}

/* Prometheus replicas evaluate rules at the same instants, so they can send the same startsAt. */
static void replica_resolves_one_evaluation_apart_do_not_refire(void **state)
{
    enum { SAW_FIRING, RESTARTED, NEW_EDGE, KINDS };

    (void)state;
    for (int kind = 0; kind < KINDS; kind++) {
        struct world w;

        setup(&w);
        for (int n = 0; n < 3; n++) {
            if (kind != NEW_EDGE)
                post(&w, PROMETHEUS, "Job", 0, now_s(&w) + VALID_S);
            run_seconds(&w, 60);
        }
        if (kind == RESTARTED)
            restart_after(&w, 300);
        for (int n = 0; n < 15; n++) {
            post(&w, PROMETHEUS, "Job", 0, 180);
            assert_false(is_firing(&w, "Job"));
            run_seconds(&w, 15);
            post(&w, PROMETHEUS, "Job", 0, 195);
            assert_false(is_firing(&w, "Job"));
            run_seconds(&w, 45);
        }
        edge_teardown(&w.d);
    }
}

static void draining_queue_of_expired_posts_fires_nothing(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    run_seconds(&w, 1800);
    for (int64_t n = 0; n < 10; n++) {
        post(&w, PROMETHEUS, "Job", 0, 60 * n + VALID_S);
        assert_false(is_firing(&w, "Job"));
        run_seconds(&w, 1);
    }
    edge_teardown(&w.d);
}

static void resolve_of_an_earlier_firing_is_ignored(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    post(&w, PROMETHEUS, "Job", -100, -10);
    for (int n = 0; n < 6; n++) {
        post(&w, PROMETHEUS, "Job", 0, now_s(&w) + VALID_S);
        run_seconds(&w, 30);
        if (n == 3)
            restart_after(&w, 1);
        post(&w, PROMETHEUS, "Job", -100, -10);
        assert_true(is_firing(&w, "Job"));
    }
    post(&w, PROMETHEUS, "Job", 0, now_s(&w));
    assert_false(is_firing(&w, "Job"));
    edge_teardown(&w.d);
}

static void manual_resolve_applies_regardless_of_its_date(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    post(&w, SCRIPT, "Job", 0, 3600);
    post(&w, SCRIPT, "Job", NONE, -86400);
    assert_false(is_firing(&w, "Job"));
    post(&w, SCRIPT, "Job", 3600, 7200);
    post(&w, SCRIPT, "Job", -1, 0);
    assert_false(is_firing(&w, "Job"));
    edge_teardown(&w.d);
}

/* ---- Grace period after a restart or suspension ---- */

static void grace_period_does_not_extend_an_inhibition(void **state)
{
    enum { QUICK_RESTART, TWO_RESTARTS, SLOW_RESTART, SUSPENSION, KINDS };

    (void)state;
    for (int kind = 0; kind < KINDS; kind++) {
        struct world w;

        setup(&w);
        post(&w, SCRIPT, "Deploying", 0, 100);
        post(&w, SCRIPT, "Slow", 0, 3600);
        run_seconds(&w, 80);
        if (kind == SUSPENSION) {
            w.d.now.mono_ms += 120 * MS_PER_S;
            w.d.now.wall_ms += 120 * MS_PER_S;
        } else {
            restart_after(&w, kind == SLOW_RESTART ? 120 : 1);
        }
        if (kind == TWO_RESTARTS)
            restart_after(&w, 1);
        run_seconds(&w, 99 - now_s(&w));
        assert_int_equal(w.slow_notified, 0);
        run_seconds(&w, 12);
        assert_int_equal(w.slow_notified, 1);
        /* The grace period lasts as long as the alert's original validity of 100 s. */
        run_seconds(&w, 100);
        assert_false(is_firing(&w, "Deploying"));
        edge_teardown(&w.d);
    }
}

/* The stored endsAt of a resent alert is out of date, because resends are not written to disk. */
static void repeated_alert_keeps_inhibiting_across_a_restart(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    for (int n = 0; n < 20; n++) {
        post(&w, PROMETHEUS, "Deploying", 0, now_s(&w) + VALID_S);
        post(&w, PROMETHEUS, "Slow", 0, now_s(&w) + 3600);
        if (n == 10)
            restart_after(&w, 1);
        run_seconds(&w, 60);
    }
    restart_after(&w, 1);
    run_seconds(&w, VALID_S - 1);
    assert_int_equal(w.slow_notified, 0);
    run_seconds(&w, 12);
    assert_int_equal(w.slow_notified, 1);
    edge_teardown(&w.d);
}

static void target_that_expired_with_its_source_is_not_notified(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    post(&w, SCRIPT, "Deploying", 0, 100);
    post(&w, SCRIPT, "Slow", 0, 90);
    run_seconds(&w, 20);
    restart_after(&w, 600);
    run_seconds(&w, 400);
    assert_int_equal(w.slow_notified, 0);
    edge_teardown(&w.d);
}

/* ---- Logs and metrics ---- */

static void expired_alerts_are_counted_and_logged(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    post(&w, SCRIPT, "Job", 0, 60);
    post(&w, SCRIPT, "Job", 0, 0); /* An ordinary resolve is not reported as expired. */
    assert_int_equal(w.expired_logs, 0);
    w.url = "https://bob:secret@cron.example/jobs?id=1";
    post(&w, SCRIPT, "Backup", -7200, -6900);
    post(&w, SCRIPT, "Restore", -7200, -6900);
    assert_int_equal(w.expired_logs, 1);
    assert_contains(metrics(&w), "\ntocsin_alerts_received_expired_total{address=\"10.0.0.1\","
                                 "sender=\"cron.example\"} 2\n");
    edge_teardown(&w.d);
}

static void number_of_counted_senders_is_limited(void **state)
{
    unsigned series = 0;
    struct world w;
    char text[32];

    (void)state;
    setup(&w);
    for (int i = 0; i < 3 * SENDERS_MAX; i++) {
        (void)snprintf(text, sizeof(text), "http://host%d/", i);
        w.url = text;
        post(&w, SCRIPT, text, -7200, -6900);
    }
    for (const char *p = metrics(&w); (p = strstr(p, "_expired_total{")) != NULL; p++)
        series++;
    assert_int_equal(series, SENDERS_MAX);
    assert_int_equal(w.expired_logs, SENDERS_MAX);
    edge_teardown(&w.d);
}

static void script_can_resolve_with_the_real_times_of_the_event(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    (void)driver_request(&w.d, "POST", "/api/v2/alerts", "",
                         "[{\"labels\":{\"alertname\":\"Job\"}}]");
    run_seconds(&w, 20);
    assert_true(is_firing(&w, "Job"));
    post(&w, SCRIPT, "Job", -3600, -60);
    assert_false(is_firing(&w, "Job"));
    edge_teardown(&w.d);
}

static void two_resolves_of_a_missed_firing_do_not_fire(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    run_seconds(&w, 1200);
    for (int n = 0; n < 3; n++) {
        post(&w, PROMETHEUS, "Job", 900, 1100);
        run_seconds(&w, 15);
        post(&w, PROMETHEUS, "Job", 900, 1115);
        assert_false(is_firing(&w, "Job"));
        run_seconds(&w, 45);
    }
    edge_teardown(&w.d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(senders_never_change_the_edge_clock),
        cmocka_unit_test(repeated_resolve_with_a_newer_end_stays_resolved),
        cmocka_unit_test(only_prometheus_alerts_are_extended),
        cmocka_unit_test(extended_alert_resolves_after_a_restart),
        cmocka_unit_test(repeated_events_expire_at_their_end_time),
        cmocka_unit_test(alert_fires_until_an_end_less_than_a_second_away),
        cmocka_unit_test(resolve_after_a_near_end_applies_immediately),
        cmocka_unit_test(replica_resolves_one_evaluation_apart_do_not_refire),
        cmocka_unit_test(draining_queue_of_expired_posts_fires_nothing),
        cmocka_unit_test(resolve_of_an_earlier_firing_is_ignored),
        cmocka_unit_test(manual_resolve_applies_regardless_of_its_date),
        cmocka_unit_test(grace_period_does_not_extend_an_inhibition),
        cmocka_unit_test(repeated_alert_keeps_inhibiting_across_a_restart),
        cmocka_unit_test(target_that_expired_with_its_source_is_not_notified),
        cmocka_unit_test(expired_alerts_are_counted_and_logged),
        cmocka_unit_test(number_of_counted_senders_is_limited),
        cmocka_unit_test(script_can_resolve_with_the_real_times_of_the_event),
        cmocka_unit_test(two_resolves_of_a_missed_firing_do_not_fire),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
