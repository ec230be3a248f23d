/* Tests the snitch, which pings an external service only while the edge is healthy. */
#include "tests/unit/edge/uplink_world.h"

#define SNITCH "snitch: {url: 'http://snitch.example/ping/x', every: 1m}\n"

static void report_health(struct world *w, bool store_failing)
{
    struct engine_input in = {.kind = ENGINE_HEALTH,
                              .health = {.cert_ends_wall_ms = TIME_NEVER,
                                         .ca_ends_wall_ms = TIME_NEVER,
                                         .crl_ends_wall_ms = TIME_NEVER,
                                         .store_failing = store_failing}};

    driver_step(&w->d, &in);
}

/* Runs for `ms` and returns the number of pings. Each ping is answered with `status`, where 0
 * stands for no response. */
static size_t count_pings(struct world *w, int64_t ms, int status)
{
    size_t n = 0;

    for (int64_t at = 0; at < ms; at += MS_PER_S) {
        run(w, MS_PER_S);
        for (size_t i = 0; i < driver_open_sends(&w->d);) {
            const struct driver_send *s = driver_open_send(&w->d, i);
            bool snitch = strstr(s->url.p, "snitch.example/ping/x") != NULL;

            n += snitch;
            driver_deliver(&w->d, s->id, snitch ? status : 200);
        }
    }
    return n;
}

static void snitch_is_pinged_only_while_the_edge_is_healthy(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED SNITCH);
    assert_in_range(count_pings(&w, 10 * MS_PER_MIN, 200), 10, 11);
    report_health(&w, true);
    assert_int_equal(count_pings(&w, 10 * MS_PER_MIN, 200), 0);
    report_health(&w, false);
    assert_int_equal(count_pings(&w, 10 * MS_PER_MIN, 200), 10);
    /* The only global node fails. The edge counts as unhealthy after 5 minutes. */
    w.g[0].mode = FAKE_UNREACHABLE;
    assert_in_range(count_pings(&w, 10 * MS_PER_MIN, 200), 4, 5);
    w.g[0].mode = FAKE_HEALTHY;
    assert_in_range(count_pings(&w, 10 * MS_PER_MIN, 200), 9, 10);
    assert_contains(edge_call_api(&w.d, "GET", "/metrics", "", "")->body.p,
                    "\ntocsin_snitch_total{result=\"withheld\"} 1");
    teardown(&w);
}

static void failed_ping_is_retried_sooner(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED SNITCH);
    assert_in_range(count_pings(&w, 10 * MS_PER_MIN, 503), 35, 40);
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(snitch_is_pinged_only_while_the_edge_is_healthy),
        cmocka_unit_test(failed_ping_is_retried_sooner),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
