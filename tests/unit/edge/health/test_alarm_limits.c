/* Tests the edge's alarms about itself when its alert table is full. */
#include "tests/unit/edge/cluster_edges.h"
#include "tests/unit/edge/uplink_world.h"

#include "common/base/text/time_text.h"

#define HEARTBEATS \
    "heartbeats:\n- {name: watchdog, matchers: ['alertname=\"Watchdog\"'], every: 5m}\n"

/* Runs for `ms` and accepts every notification. Returns how many of them reported a correct
 * clock. */
static unsigned run_and_accept(struct world *w, int64_t ms)
{
    unsigned clock_ok = 0;

    for (; ms > 0; ms -= 10 * MS_PER_S) {
        run(w, 10 * MS_PER_S);
        while (driver_open_sends(&w->d) > 0) {
            const struct driver_send *s = driver_open_send(&w->d, 0);

            clock_ok += strstr(s->body.p, "The clock is correct again.") != NULL;
            driver_deliver(&w->d, s->id, 200);
        }
    }
    return clock_ok;
}

static void full_alert_table_only_delays_an_alarm(void **state)
{
    struct world w;
    unsigned n = 0;

    (void)state;
    edge_setup_options.alerts_max = 20;
    setup(&w, FED HEARTBEATS);
    edge_setup_options.alerts_max = 0;
    edge_reconfigure(&w.d, CONFIG, w.fed);
    while (post(&w, n, 1, true) == 200)
        n++;
    (void)run_and_accept(&w, 6 * MS_PER_MIN);
    assert_false(has_alarm(&w, "TocsinHeartbeatMissing"));
    (void)post(&w, 0, n, false);
    (void)run_and_accept(&w, MS_PER_H);
    assert_true(has_alarm(&w, "TocsinHeartbeatMissing"));
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(full_alert_table_only_delays_an_alarm),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
