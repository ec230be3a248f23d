/* Tests that alerts from Prometheus are notified even if its clock or the edge's clock is wrong.
 * The tests run in virtual time, and the times in `firings` are those of a correct clock. */
#include "tests/lib/edge_setup.h"
#include "tests/lib/test.h"

#include "common/base/buf.h"
#include "common/base/text/time_text.h"

#define CONFIG \
    "route: {receiver: team, group_by: ['...'], group_wait: 30s, group_interval: 1m, " \
    "repeat_interval: 100h}\n" \
    "receivers: [{name: team, webhook_configs: [{url: 'http://team.example/'}]}]\n"

#define STEP_MS (5 * MS_PER_S)
#define EVALUATE_MS (15 * MS_PER_S)
#define RESEND_MS MS_PER_MIN
#define VALID_MS (4 * RESEND_MS)
#define RESOLVED_RESEND_MS (15 * MS_PER_MIN) /* how long Prometheus resends a resolved alert */

/* The alerts of each run, with their start and end in minutes. */
static const struct {
    const char *name;
    int64_t from, to;
} firings[] = {{"First", 1, 12}, {"Short", 20, 23}, {"Long", 25, 66}, {"Late", 70, 78}};
#define FIRINGS ARRAY_SIZE(firings)
#define RUN_MIN 100

struct prometheus {
    const char *url, *from;
    int64_t ahead_ms;
    int64_t phase_ms; /* Offset of its evaluations within the evaluation interval. */
    bool every_step;  /* True if it evaluates and resends at every step. */
    /* When each alert was last sent, fired and resolved, by this server's clock. 0 means not
     * yet. */
    int64_t sent_ms[FIRINGS], fired_ms[FIRINGS], ended_ms[FIRINGS];
};

struct world {
    struct driver d;
    int64_t at_ms; /* Time since the start of the run. */
    int64_t begin_wall_ms;
    struct prometheus *v;
    size_t n;
    unsigned notified[FIRINGS], ended[FIRINGS];
    int64_t notified_ms[FIRINGS], ended_ms[FIRINGS];
    unsigned alarms;
};

/* ---- Simulated Prometheus ---- */

static void add_alert(struct buf *b, const struct prometheus *p, size_t i, int64_t ts)
{
    buf_add_fmt(b, "%s{\"labels\":{\"alertname\":\"%s\"},\"generatorURL\":\"%s/graph?g0.expr=x\",",
                b->n > 1 ? "," : "", firings[i].name, p->url);
    buf_add_str(b, STR("\"startsAt\":\""));
    time_add_rfc3339_ms(b, p->fired_ms[i]);
    buf_add_str(b, STR("\",\"endsAt\":\""));
    time_add_rfc3339_ms(b, p->ended_ms[i] != 0 ? p->ended_ms[i]
                           : p->every_step     ? ts + 4 * STEP_MS
                                               : ts + VALID_MS);
    buf_add_str(b, STR("\"}"));
}

/* Returns true if alert i must be sent, following the logic of Prometheus's rule manager. */
static bool is_due(struct prometheus *p, size_t i, int64_t at_ms, int64_t ts)
{
    bool fires = at_ms >= firings[i].from * MS_PER_MIN && at_ms < firings[i].to * MS_PER_MIN;

    if (fires && p->fired_ms[i] == 0)
        p->fired_ms[i] = ts;
    if (p->fired_ms[i] == 0)
        return false;
    if (!fires && p->ended_ms[i] == 0) {
        p->ended_ms[i] = ts;
        return true;
    }
    if (p->ended_ms[i] != 0 && at_ms > firings[i].to * MS_PER_MIN + RESOLVED_RESEND_MS)
        return false;
    return p->every_step || p->sent_ms[i] + RESEND_MS <= ts;
}

static void evaluate(struct world *w, struct prometheus *p)
{
    int64_t ts = w->begin_wall_ms + w->at_ms + p->ahead_ms;
    struct engine_input in = {.kind = ENGINE_REQUEST};
    struct buf b;

    buf_init(&b, 0);
    buf_add_char(&b, '[');
    for (size_t i = 0; i < FIRINGS; i++) {
        if (is_due(p, i, w->at_ms, ts)) {
            add_alert(&b, p, i, ts);
            p->sent_ms[i] = ts;
        }
    }
    buf_add_char(&b, ']');
    in.request = (struct engine_request){.id = w->d.next_request++,
                                         .method = STR("POST"),
                                         .path = STR("/api/v2/alerts"),
                                         .content_type = STR("application/json"),
                                         .from = str_from(p->from),
                                         .user_agent = STR("Prometheus/3.5.0"),
                                         .body = buf_str(&b)};
    if (b.n > 2) {
        driver_step(&w->d, &in);
        assert_int_equal(driver_reply(&w->d, in.request.id)->status, 200);
    }
    buf_clear(&b);
}

/* ---- Simulated receiver ---- */

static void record_notification(struct world *w, const char *body)
{
    bool firing = strstr(body, "\"status\":\"firing\"") != NULL;

    w->alarms += strstr(body, "\"alertname\":\"TocsinClockWrong\"") != NULL;
    for (size_t i = 0; i < FIRINGS; i++) {
        char name[64];

        (void)snprintf(name, sizeof(name), "\"alertname\":\"%s\"", firings[i].name);
        if (strstr(body, name) == NULL)
            continue;
        (firing ? w->notified : w->ended)[i]++;
        if (!firing || w->notified[i] == 1)
            (firing ? w->notified_ms : w->ended_ms)[i] = w->at_ms;
    }
}

static void advance(struct world *w)
{
    driver_advance(&w->d, STEP_MS);
    w->at_ms += STEP_MS;
    while (driver_open_sends(&w->d) > 0) {
        const struct driver_send *s = driver_open_send(&w->d, 0);

        record_notification(w, s->body.p);
        driver_deliver(&w->d, s->id, 200);
    }
}

/* ---- Test runs ---- */

static void setup(struct world *w, struct prometheus *v, size_t n, int64_t edge_ahead_ms)
{
    *w = (struct world){.v = v, .n = n};
    edge_setup(&w->d, CONFIG, NULL);
    w->begin_wall_ms = w->d.now.wall_ms;
    w->d.now.wall_ms += edge_ahead_ms;
}

static void run_until(struct world *w, int64_t min)
{
    while (w->at_ms < min * MS_PER_MIN) {
        for (size_t i = 0; i < w->n; i++) {
            if (w->v[i].every_step || w->at_ms % EVALUATE_MS == w->v[i].phase_ms)
                evaluate(w, &w->v[i]);
        }
        advance(w);
    }
}

static unsigned failures; /* Number of failed checks in the current test. */

/* Checks the notifications of a run and tears down the edge. ahead_ms is how far the Prometheus
 * with the wrong clock is ahead of the edge.
 *
 * If that clock is behind, a notification waits for up to two resends. If it is ahead, the resolve
 * is late by the same amount, as in Alertmanager, and a second replica with a correct clock makes
 * the alert flap. */
static void check_run(struct world *w, const char *what, int64_t ahead_ms)
{
    assert_int_equal(w->alarms, 0);
    for (size_t i = 0; i < FIRINGS; i++) {
        int64_t notified = w->notified_ms[i] - firings[i].from * MS_PER_MIN;
        int64_t ended = w->ended_ms[i] - firings[i].to * MS_PER_MIN;
        int64_t ended_max = 3 * MS_PER_MIN + (ahead_ms > 0 ? ahead_ms + VALID_MS : 0);
        bool ends_later = firings[i].to * MS_PER_MIN + ended_max > RUN_MIN * MS_PER_MIN;
        /* If posts arrive with less than one resend period of validity left, the first two expire
         * at their endsAt, so the alert can be notified three times. */
        unsigned times_max = ahead_ms > -VALID_MS && ahead_ms < RESEND_MS - VALID_MS ? 3 : 1;
        bool may_flap = ahead_ms > 0 && w->n > 1;

        if (w->notified[i] >= 1 && notified <= 3 * MS_PER_MIN &&
            (may_flap ||
             (w->notified[i] <= times_max &&
              (ends_later || (w->ended[i] == w->notified[i] && ended >= 0 && ended <= ended_max)))))
            continue;
        failures++;
        print_error(
            "%s %ld s ahead: %s told %u times, after %ld s, its end %u times, after %ld s\n", what,
            ahead_ms / MS_PER_S, firings[i].name, w->notified[i], notified / MS_PER_S, w->ended[i],
            ended / MS_PER_S);
    }
    edge_teardown(&w->d);
}

static int reset_failures(void **state)
{
    (void)state;
    failures = 0;
    return 0;
}

static const int64_t offsets_s[] = {0,    30,   -30,   45,    -45,    90,    -90,   210,  -210,
                                    235,  -235, 240,   -240,  -242,   -250,  300,   -300, 600,
                                    -600, 1800, -1800, 10800, -10800, 86400, -86400};

static void no_alert_is_missed_with_a_wrong_prometheus_clock(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(offsets_s); i++) {
        struct prometheus p = {.url = "http://prom:9090", .ahead_ms = offsets_s[i] * MS_PER_S};
        struct world w;

        setup(&w, &p, 1, 0);
        run_until(&w, RUN_MIN);
        check_run(&w, "Prometheus", p.ahead_ms);
    }
    assert_int_equal(failures, 0);
}

static void no_alert_is_missed_with_a_wrong_edge_clock(void **state)
{
    (void)state;
    for (size_t i = 0; i < 2 * ARRAY_SIZE(offsets_s); i++) {
        struct prometheus p = {.url = "http://prom:9090", .every_step = i % 2 == 1};
        struct world w;

        setup(&w, &p, 1, offsets_s[i / 2] * MS_PER_S);
        run_until(&w, RUN_MIN);
        check_run(&w, p.every_step ? "for a source in a hurry, the edge" : "the edge",
                  -offsets_s[i / 2] * MS_PER_S);
    }
    assert_int_equal(failures, 0);
}

/* Two Prometheus replicas post from different addresses or from the same one, and they evaluate
 * either simultaneously or one after the other. */
static void no_alert_is_missed_with_a_wrong_replica_clock(void **state)
{
    static const struct {
        const char *what, *from;
        int64_t phase_ms[2];
    } cases[] = {{"a replica", "10.0.0.2", {0, 0}},
                 {"a replica that comes first", "10.0.0.2", {5000, 0}},
                 {"a replica that comes last", "10.0.0.2", {0, 10000}},
                 {"a replica behind the same address", "10.0.0.1", {0, 0}},
                 {"a replica behind the same address, later", "10.0.0.1", {0, 5000}}};

    (void)state;
    for (size_t c = 0; c < ARRAY_SIZE(cases); c++) {
        for (size_t i = 0; i < ARRAY_SIZE(offsets_s); i++) {
            struct prometheus v[] = {
                {.url = "http://prom", .from = "10.0.0.1", .phase_ms = cases[c].phase_ms[0]},
                {.url = "http://prom", .from = cases[c].from, .phase_ms = cases[c].phase_ms[1]}};
            struct world w;

            v[1].ahead_ms = offsets_s[i] * MS_PER_S;
            setup(&w, v, 2, 0);
            run_until(&w, RUN_MIN);
            check_run(&w, cases[c].what, v[1].ahead_ms);
        }
    }
    assert_int_equal(failures, 0);
}

/* One of three or four independent Prometheus servers has a wrong clock. */
static void no_alert_is_missed_if_one_of_several_clocks_is_wrong(void **state)
{
    (void)state;
    for (size_t i = 0; i < 2 * ARRAY_SIZE(offsets_s); i++) {
        struct prometheus v[] = {{.url = "http://a"},
                                 {.url = "http://b", .phase_ms = 5000},
                                 {.url = "http://c", .phase_ms = 10000},
                                 {.url = "http://d"}};
        struct world w;

        v[i % 2].ahead_ms = offsets_s[i / 2] * MS_PER_S;
        setup(&w, v, 3 + i % 2, 0);
        run_until(&w, RUN_MIN);
        check_run(&w, "one of several", v[i % 2].ahead_ms);
    }
    assert_int_equal(failures, 0);
}

/* A clock jumps in the middle of the run. Setting Prometheus's clock back is not tested, because
 * Prometheus then stops sending until its clock has caught up. */
static void no_alert_is_missed_when_a_clock_jumps(void **state)
{
    (void)state;
    for (size_t edge = 0; edge < 2; edge++) {
        for (size_t i = 0; i < ARRAY_SIZE(offsets_s); i++) {
            struct prometheus p = {.url = "http://prom:9090"};
            int64_t by = offsets_s[i] * MS_PER_S;
            struct world w;

            if (!edge && by < 0)
                continue;
            setup(&w, &p, 1, 0);
            run_until(&w, 40);
            *(edge ? &w.d.now.wall_ms : &p.ahead_ms) += by;
            run_until(&w, 60);
            if (edge)
                w.d.now.wall_ms -= by;
            run_until(&w, RUN_MIN);
            check_run(&w, edge ? "for 20 min, the edge" : "from then on, Prometheus",
                      edge ? -by : by);
        }
    }
    assert_int_equal(failures, 0);
}

/* The first alert resolves at minute 12. After the step, the endsAt of the resolve that Prometheus
 * keeps resending is in the future on the edge's clock. */
static void resolved_alert_stays_resolved_when_the_edge_clock_steps_back(void **state)
{
    (void)state;
    /* If Prometheus is a second ahead, the resolve arrives before its end time. */
    for (int64_t ahead_ms = 0; ahead_ms <= MS_PER_S; ahead_ms += MS_PER_S) {
        struct prometheus p = {.url = "http://prom:9090", .ahead_ms = ahead_ms};
        struct world w;

        setup(&w, &p, 1, 0);
        run_until(&w, 14);
        assert_int_equal(w.ended[0], 1);
        w.d.now.wall_ms -= 10 * MS_PER_MIN;
        run_until(&w, 30);
        assert_int_equal(w.notified[0], 1);
        assert_int_equal(w.ended[0], 1);
        edge_teardown(&w.d);
    }
}

static void no_alert_is_missed_after_a_restart_with_a_wrong_clock(void **state)
{
    (void)state;
    for (size_t i = 0; i < 2 * ARRAY_SIZE(offsets_s); i++) {
        int64_t by = offsets_s[i / 2] * MS_PER_S;
        struct prometheus p = {.url = "http://prom:9090", .ahead_ms = by};
        struct world w;

        setup(&w, &p, 1, 0);
        /* Restart either while an alert is firing or just after one has resolved. */
        run_until(&w, i % 2 == 0 ? 40 : 13);
        edge_restart(&w.d, CONFIG, NULL);
        run_until(&w, RUN_MIN);
        check_run(&w, "with a restart, Prometheus", by);
    }
    assert_int_equal(failures, 0);
}

/* The edge cannot distinguish the first post after the restart from a resolve, so the alert may be
 * resolved briefly. */
static void edge_that_restarts_with_a_fast_clock_keeps_notifying(void **state)
{
    static const int64_t ahead_s[] = {600, 10800};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(ahead_s); i++) {
        struct prometheus p = {.url = "http://prom:9090"};
        struct world w;

        setup(&w, &p, 1, 0);
        run_until(&w, 40);
        w.d.now.wall_ms += ahead_s[i] * MS_PER_S;
        edge_restart(&w.d, CONFIG, NULL);
        run_until(&w, 45);
        assert_int_equal(w.notified[2], w.ended[2] + 1);
        run_until(&w, RUN_MIN);
        assert_int_equal(w.notified[2], w.ended[2]);
        assert_int_equal(w.notified[3], 1);
        edge_teardown(&w.d);
    }
}

/* One of two replicas has a wrong clock, which the edge has seen before it restarts. The restart
 * happens either while an alert is firing or while a resolved alert is being resent. */
static void no_alert_is_missed_after_a_restart_with_a_skewed_replica(void **state)
{
    (void)state;
    for (size_t i = 0; i < 2 * ARRAY_SIZE(offsets_s); i++) {
        struct prometheus v[] = {{.url = "http://prom", .from = "10.0.0.1"},
                                 {.url = "http://prom", .from = "10.0.0.2", .phase_ms = 5000}};
        struct world w;

        v[1].ahead_ms = offsets_s[i / 2] * MS_PER_S;
        setup(&w, v, 2, 0);
        run_until(&w, i % 2 == 0 ? 40 : 24);
        edge_restart(&w.d, CONFIG, NULL);
        run_until(&w, RUN_MIN);
        check_run(&w, i % 2 == 0 ? "with a restart, a replica" : "with one after an end, a replica",
                  v[1].ahead_ms);
    }
    assert_int_equal(failures, 0);
}

static void a_corrected_clock_does_not_delay_a_resolve_after_a_restart(void **state)
{
    struct prometheus p = {.url = "http://prom:9090"};
    struct world w;

    (void)state;
    setup(&w, &p, 1, 0);
    run_until(&w, 30);
    w.d.now.wall_ms += MS_PER_H;
    run_until(&w, 35);
    w.d.now.wall_ms -= MS_PER_H;
    run_until(&w, 65);
    w.n = 0; /* The first post after the restart must be the resolve. */
    run_until(&w, 66);
    edge_restart(&w.d, CONFIG, NULL);
    w.n = 1;
    run_until(&w, 67);
    assert_contains(edge_call_api(&w.d, "GET", "/metrics", "", "")->body.p,
                    "\ntocsin_senders_clock_wrong 0\n");
    assert_int_equal(w.ended[2], 1);
    edge_teardown(&w.d);
}

static void slow_prometheus_clock_shows_in_the_metrics(void **state)
{
    struct prometheus p = {.url = "http://prom:9090", .from = "10.0.0.1", .ahead_ms = -MS_PER_H};
    const char *metrics;
    struct world w;

    (void)state;
    setup(&w, &p, 1, 0);
    run_until(&w, 5);
    metrics = edge_call_api(&w.d, "GET", "/metrics", "", "")->body.p;
    assert_contains(metrics, "_expired_total{address=\"10.0.0.1\",sender=\"prom:9090\"} 3\n");
    assert_contains(metrics, "\ntocsin_senders_clock_wrong 1\n");
    assert_contains(metrics, "\ntocsin_senders_clock_ahead_seconds -3360\n");
    run_until(&w, RUN_MIN);
    assert_contains(edge_call_api(&w.d, "GET", "/metrics", "", "")->body.p,
                    "\ntocsin_senders_clock_wrong 0\n");
    edge_teardown(&w.d);
}

static void fast_prometheus_clock_shows_in_the_metrics(void **state)
{
    struct prometheus p = {.url = "http://prom:9090", .ahead_ms = 10 * MS_PER_MIN};
    struct world w;

    (void)state;
    setup(&w, &p, 1, 0);
    run_until(&w, 19);
    assert_contains(edge_call_api(&w.d, "GET", "/metrics", "", "")->body.p,
                    "\ntocsin_senders_clock_ahead_seconds 600\n");
    edge_teardown(&w.d);
}

static void an_offset_that_delays_resolves_shows_in_the_metrics(void **state)
{
    static const struct {
        int64_t prometheus_ahead_s, edge_ahead_s, reported_s;
    } cases[] = {{5, 0, 0}, {0, -5, 0}, {6, 0, 6}, {0, -20, 20}, {0, -59, 59}, {0, 20, 0}};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct prometheus p = {.url = "http://prom:9090",
                               .ahead_ms = cases[i].prometheus_ahead_s * MS_PER_S};
        char line[64];
        struct world w;

        setup(&w, &p, 1, cases[i].edge_ahead_s * MS_PER_S);
        run_until(&w, 19);
        (void)snprintf(line, sizeof(line), "\ntocsin_senders_clock_ahead_seconds %ld\n",
                       cases[i].reported_s);
        assert_contains(edge_call_api(&w.d, "GET", "/metrics", "", "")->body.p, line);
        edge_teardown(&w.d);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(no_alert_is_missed_with_a_wrong_prometheus_clock, reset_failures),
        cmocka_unit_test_setup(no_alert_is_missed_with_a_wrong_edge_clock, reset_failures),
        cmocka_unit_test_setup(no_alert_is_missed_with_a_wrong_replica_clock, reset_failures),
        cmocka_unit_test_setup(no_alert_is_missed_if_one_of_several_clocks_is_wrong,
                               reset_failures),
        cmocka_unit_test_setup(no_alert_is_missed_when_a_clock_jumps, reset_failures),
        cmocka_unit_test(resolved_alert_stays_resolved_when_the_edge_clock_steps_back),
        cmocka_unit_test_setup(no_alert_is_missed_after_a_restart_with_a_wrong_clock,
                               reset_failures),
        cmocka_unit_test_setup(no_alert_is_missed_after_a_restart_with_a_skewed_replica,
                               reset_failures),
        cmocka_unit_test(edge_that_restarts_with_a_fast_clock_keeps_notifying),
        cmocka_unit_test(a_corrected_clock_does_not_delay_a_resolve_after_a_restart),
        cmocka_unit_test(slow_prometheus_clock_shows_in_the_metrics),
        cmocka_unit_test(fast_prometheus_clock_shows_in_the_metrics),
        cmocka_unit_test(an_offset_that_delays_resolves_shows_in_the_metrics),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
