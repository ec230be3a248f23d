/* Tests the alarm for incidents that resolved before an outage ended. */
#include "global/core/health/missed_alerts.h"
#include "global/core/incidents/record/system_alert.h"
#include "tests/unit/global/cluster_pair.h"

#define CONFIG(first_step) \
    RECEIVERS "teams:\n" \
              "- {name: root, escalation_policy: sre}\n" \
              "- {name: plat, owns: ['team=\"plat\"'], escalation_policy: plat}\n" \
              "escalation_policies:\n" \
              "- {name: sre, steps: [{notify: [{receiver: sre}], delay: 1h}]}\n" \
              "- {name: plat, steps: [" first_step "{notify: [{receiver: pager}], delay: 1h}]}\n"
#define ONE_MINUTE "\"age_ms\":70000,\"resolved_age_ms\":10000"

static void run(struct world *w, int seconds)
{
    for (int n = 0; n < seconds; n += 5) {
        grant(w, fra_e1, UUID_A);
        advance(w, 5 * MS_PER_S);
        deliver_all(w);
    }
}

/* Reports alert `n` only after it has resolved. */
static void report(struct world *w, uint64_t n, const char *team, const char *times)
{
    char row[512];

    (void)snprintf(row, sizeof(row),
                   "{\"seq\":%lu,\"kind\":\"episode\",\"fp\":\"%016lx\",\"episode\":%lu,\"state\":"
                   "\"resolved\",\"reason\":\"explicit\","
                   "\"labels\":{\"alertname\":\"A%lu\",\"team\":\"%s\"},\"starts_at_ms\":1,\"first_"
                   "seen_ms\":1,%s}",
                   n, n, n, n, team, times);
    (void)world_batch(w, fra_e1, UUID_A, 1, "backlog", false, n, n, row, "");
}

static void each_team_gets_one_alarm_for_each_outage(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", CONFIG(""));
    for (uint64_t n = 1; n <= 13; n++)
        report(&w, n, n == 1 ? "other" : "plat", ONE_MINUTE);
    run(&w, 90);
    assert_int_equal(pages_to(&w, "http://sre/"), 1);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    assert_non_null(strstr(last_to(&w, "http://pager/"), "for 1 min; and 2 more."));
    report(&w, 14, "plat", ONE_MINUTE);
    run(&w, 30);
    assert_int_equal(pages_to(&w, "http://pager/"), 2);

    world_restart(&w);
    const struct incident *alarm = newest(&w);

    run(&w, 30);
    assert_false(alarm->facts.resolved);
    w.now.wall_ms += MISSED_ALARM_MS;
    w.now.mono_ms += MISSED_ALARM_MS;
    run(&w, 5);
    assert_true(alarm->facts.resolved);
    world_clear(&w);
}

static void a_restart_neither_loses_nor_repeats_the_alarm(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", CONFIG(""));
    report(&w, 1, "plat", ONE_MINUTE);
    run(&w, 5);
    assert_int_equal(pages_to(&w, "http://pager/"), 0);
    for (int n = 0; n < 2; n++) {
        world_restart(&w);
        run(&w, 90);
        assert_int_equal(pages_to(&w, "http://pager/"), 1);
    }
    world_clear(&w);
}

static void an_alert_that_would_not_have_paged_raises_no_alarm(void **state UNUSED)
{
    static const char *const cases[][2] = {
        {CONFIG(""), "\"age_ms\":11000,\"resolved_age_ms\":10000"},
        {CONFIG(""), ONE_MINUTE ",\"suppressed_until_ms\":5"},
        {CONFIG("{wait: true, delay: 2m}, "), ONE_MINUTE},
    };

    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world w;

        world_init_config(&w, "g1", cases[n][0]);
        report(&w, 1, "plat", cases[n][1]);
        run(&w, 90);
        assert_int_equal(w.sent.n, 0);
        world_clear(&w);
    }
}

static void an_incident_that_resolves_without_paging_duty_is_listed(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", CONFIG(""));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    advance(&w, 20 * MS_PER_S);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    run(&w, 30);
    assert_string_equal(newest(&w)->title, MISSED_ALERTNAME " plat");
    world_clear(&w);
}

static void two_nodes_share_one_alarm(void **state UNUSED)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);

    report(&p->v[0], 1, "plat", ONE_MINUTE);
    report(&p->v[1], 1, "plat", ONE_MINUTE);
    for (int n = 0; n < 80; n++) {
        grant(&p->v[1], fra_e1, UUID_A);
        heartbeat_with_holder(&p->v[0], fra_e1, UUID_A, "g2", "");
        pair_run(p, MS_PER_S);
        deliver_all(&p->v[0]);
        deliver_all(&p->v[1]);
    }
    assert_string_equal(newest(&p->v[0])->id, newest(&p->v[1])->id);
    assert_int_equal(p->v[0].sent.n + p->v[1].sent.n, 1);
    pair_free(p);
}

#define WITH_HOURS(begin, end, outside) \
    RECEIVERS \
    "teams:\n" \
    "- name: root\n" \
    "  escalation_policy: p\n" \
    "  support_hours:\n" \
    "    time_zone: UTC\n" \
    "    time_intervals: [{times: [{start_time: '" begin "', end_time: '" end "'}]}]\n" \
    "- {name: plat, owns: ['team=plat'], escalation_policy: p}\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{receiver: pager}], delay: 1h}]}]\n" \
    "rules: [{name: r, matchers: ['alertname=A1'], outside_support_hours: " outside "}]\n"

/* The alert fires from 22:03:20 to 22:08:20, and is reported at 22:13:20. */
static void an_alert_that_waited_for_support_hours_raises_no_alarm(void **state UNUSED)
{
    static const struct {
        const char *config;
        size_t alarms;
    } cases[] = {
        {WITH_HOURS("09:00", "17:00", "wait"), 0}, {WITH_HOURS("22:10", "23:00", "wait"), 0},
        {WITH_HOURS("22:08", "23:00", "wait"), 1}, {WITH_HOURS("09:00", "22:04", "wait"), 1},
        {WITH_HOURS("09:00", "17:00", "low"), 1},
    };

    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world w;

        world_init_config(&w, "g1", cases[n].config);
        report(&w, 1, "plat", "\"age_ms\":600000,\"resolved_age_ms\":300000");
        run(&w, 90);
        assert_int_equal(pages_to(&w, "http://pager/"), cases[n].alarms);
        world_clear(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_team_gets_one_alarm_for_each_outage),
        cmocka_unit_test(a_restart_neither_loses_nor_repeats_the_alarm),
        cmocka_unit_test(an_alert_that_would_not_have_paged_raises_no_alarm),
        cmocka_unit_test(an_incident_that_resolves_without_paging_duty_is_listed),
        cmocka_unit_test(an_alert_that_waited_for_support_hours_raises_no_alarm),
        cmocka_unit_test(two_nodes_share_one_alarm),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
