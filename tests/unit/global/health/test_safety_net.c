/* Tests the alarm for alerts that no one was paged for. Most tests withhold paging duty or remove a
 * fact, because the escalation code would otherwise page. */
#define WRITES_FACTS
#include "common/core/monitoring/findings.h"
#include "global/core/health/safety_net.h"
#include "global/core/incidents/record/system_alert.h"
#include "tests/unit/global/incident_world.h"

#define CONFIG(policy) \
    RECEIVERS "teams:\n" \
              "- {name: root, escalation_policy: sre}\n" \
              "- {name: plat, owns: ['severity=\"critical\"'], escalation_policy: plat}\n" \
              "escalation_policies:\n" \
              "- {name: sre, steps: [{notify: [{receiver: sre}], delay: 1h}]}\n" \
              "- {name: plat, " policy "}\n"
#define PAGER(delay) "{notify: [{receiver: pager}], delay: " delay "}"
#define ONE_PAGE CONFIG("steps: [" PAGER("2m") "], on_exhausted: stop")

enum site_contact { SILENT, NO_DUTY, DUTY };

static void run(struct world *w, enum site_contact contact, int minutes)
{
    for (int n = 0; n < 6 * minutes; n++) {
        if (contact == DUTY)
            grant(w, fra_e1, UUID_A);
        else if (contact == NO_DUTY)
            heartbeat_with_holder(w, fra_e1, UUID_A, "", "");
        deliver_all(w);
        advance(w, 10 * MS_PER_S);
    }
}

static void fire(struct world *w, uint64_t n)
{
    SEND_ALERT(w, fra_e1, UUID_A, .seq = n, .episode = n, .fp = n);
}

static struct incident *start(struct world *w, const char *config)
{
    world_init_config(w, "g1", config);
    fire(w, 1);
    return newest(w);
}

/* Also counts the resolved alarms. */
static size_t alarms(struct world *w)
{
    size_t n = 0;

    for (const struct incident *i = newest(w); i != NULL; i = incident_prev(i))
        n += str_starts(str_from(i->title), STR(NOT_PAGED_ALERTNAME));
    return n;
}

static uint64_t overdue(struct world *w)
{
    return world_metric(w, "tocsin_global_alerts_not_paged");
}

static enum check_state status(struct world *w)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct findings f = {.arena = a};
    enum check_state state;

    safety_net_findings(global_of_world(w), &f);
    state = findings_state(&f, CHECK_RECEIVERS);
    VEC_CLEAR(&f);
    return state;
}

static void the_root_team_is_paged_until_the_alert_is(void **state UNUSED)
{
    struct world w;

    (void)start(&w, ONE_PAGE);
    run(&w, NO_DUTY, 5);
    assert_int_equal(alarms(&w), 0);
    run(&w, NO_DUTY, 2);
    assert_string_equal(newest(&w)->title, "TocsinAlertNotPaged A");
    assert_non_null(strstr(last_to(&w, "http://sre/"), "alertname=\\\"A\\\""));
    assert_int_equal(overdue(&w), 1);
    assert_int_equal(status(&w), CHECK_CRITICAL);

    world_restart(&w);
    run(&w, NO_DUTY, 2);
    assert_false(newest(&w)->facts.resolved);
    assert_int_equal(overdue(&w), 1);

    run(&w, DUTY, 2);
    assert_true(newest(&w)->facts.resolved);
    assert_int_equal(overdue(&w), 0);
    assert_int_equal(status(&w), CHECK_OK);
    assert_int_equal(pages_to(&w, "http://sre/"), 1);
    world_clear(&w);
}

static void a_page_without_a_result_has_reached_no_one(void **state UNUSED)
{
    struct world w;

    (void)start(&w, ONE_PAGE);
    run(&w, DUTY, 3);
    fire(&w, 2);
    advance_with_duty(&w, fra_e1, UUID_A, 80 * MS_PER_MIN);
    assert_true(pages_to(&w, "http://pager/") > 1);
    assert_int_equal(alarms(&w), 1);
    world_clear(&w);
}

static void configured_waits_raise_no_alarm(void **state UNUSED)
{
    static const struct {
        const char *config;
        enum site_contact contact;
    } cases[] = {
        {ONE_PAGE, DUTY},
        {CONFIG("steps: [{wait: true, delay: 1h}, " PAGER("1m") "]"), DUTY},
        {CONFIG("steps: [{wait: true, delay: 20m}], repeat: 3"), DUTY},
        {CONFIG("steps: [{wait: true, delay: 1m}], on_exhausted: stop"), DUTY},
        {CONFIG("steps: [" PAGER("2h") "]"), DUTY},
        {CONFIG("steps: [" PAGER("1m") "]"), DUTY}, /* The root team's step is the long one. */
        {CONFIG(
             "steps: [{notify: [{user: ann}], delay: 30m}], repeat: 2") "users: [{name: ann, "
                                                                        "notify: [{receiver: "
                                                                        "pager, after: 40m}]}]\n",
         DUTY},
        {CONFIG(
             "steps: [{notify: [{user: ann}], delay: 1m}], on_exhausted: stop") "users: [{name: "
                                                                                "ann, notify: "
                                                                                "[{receiver: "
                                                                                "pager}, "
                                                                                "{receiver: lead, "
                                                                                "after: 1h}]}]\n",
         DUTY},
        {ONE_PAGE "rules: [{name: r, matchers: ['team=plat'], urgency: low}]\n", NO_DUTY},
        {ONE_PAGE "rules: [{name: r, matchers: ['team=plat'], on_site_silent: hold}]\n", SILENT}};

    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world w;

        (void)start(&w, cases[n].config);
        run(&w, cases[n].contact, 3);
        fire(&w, 2);
        run(&w, cases[n].contact, 240);
        if (alarms(&w) > 0)
            fail_msg("false alarm in case %zu", n);
        world_clear(&w);
    }
}

static void the_spacing_of_new_alerts_raises_no_alarm(void **state UNUSED)
{
    for (int answers = 0; answers < 2; answers++) {
        struct world w;
        struct incident *i = start(&w, ONE_PAGE);

        for (uint64_t n = 1; n < 9; n++) {
            for (int minutes = 0; pages_to(&w, "http://pager/") < n; minutes++) {
                assert_true(minutes < 65);
                run(&w, DUTY, 1);
            }
            run(&w, DUTY, 1); /* The page would include an alert that follows within a second. */
            if (answers)
                (void)incident_request(&w, i, "ack", "{}");
            fire(&w, n + 1);
        }
        assert_int_equal(alarms(&w), 0);
        world_clear(&w);
    }
}

static void the_spacing_excuses_only_an_alert_with_gaps(void **state UNUSED)
{
    for (int has_gaps = 0; has_gaps < 2; has_gaps++) {
        struct world w;
        struct incident *i = start(&w, ONE_PAGE);

        for (uint64_t n = 2; n <= 7; n++) {
            run(&w, DUTY, 5);
            (void)incident_request(&w, i, "ack", "{}");
            fire(&w, n);
        }
        for (uint64_t n = 0; n < 20; n++) {
            if (has_gaps) {
                uint64_t seq = 8 + 2 * n;

                SEND_ALERT(&w, fra_e1, UUID_A, .seq = seq, .episode = seq - 1, .fp = 7,
                           .state = "resolved");
                SEND_ALERT(&w, fra_e1, UUID_A, .seq = seq + 1, .episode = seq + 1, .fp = 7);
            } else { /* Keep the escalation code from paging. */
                i->facts.shared.new_alerts.since_mono_ms = w.now.mono_ms + MS_PER_H;
            }
            run(&w, DUTY, 2);
        }
        assert_int_equal(pages_to(&w, "http://pager/"), 6);
        assert_int_equal(alarms(&w), !has_gaps);
        world_clear(&w);
    }
}

static void the_wait_begins_when_a_suppression_ends(void **state UNUSED)
{
    struct world w;

    (void)start(&w, ONE_PAGE);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .suppressed = "silence:1");
    run(&w, NO_DUTY, 60);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3);
    run(&w, NO_DUTY, 5);
    assert_int_equal(alarms(&w), 0);
    run(&w, NO_DUTY, 2);
    assert_int_equal(alarms(&w), 1);
    world_clear(&w);
}

static void only_complete_facts_show_that_a_page_left_out_an_alert(void **state UNUSED)
{
    enum { COMPLETE, COMPACTED, OLDER_PAGE, NO_FACTS, CASES };

    for (int n = 0; n < CASES; n++) {
        struct world w;
        struct incident *i = start(&w, ONE_PAGE);

        run(&w, DUTY, 1);
        firing_set_clear(&i->facts.messages.v[0].firings);
        i->facts.messages.v[0].clock += n == COMPACTED;
        i->facts.messages.v[0].sent_wall_ms -= n == OLDER_PAGE;
        if (n == NO_FACTS)
            message_facts_clear(&i->facts.messages);
        run(&w, DUTY, 20);
        assert_int_equal(overdue(&w), n == COMPLETE);
        (void)incident_request(&w, i, "ack", "{}");
        run(&w, DUTY, 20);
        assert_int_equal(overdue(&w), 0);
        world_clear(&w);
    }
}

static void a_storm_raises_few_alarms_and_is_counted_in_full(void **state UNUSED)
{
    struct world w;

    (void)start(&w, ONE_PAGE);
    for (uint64_t n = 2; n <= 1500; n++) {
        char name[16];

        (void)snprintf(name, sizeof(name), "A%lu", n % 50);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = n, .episode = n, .fp = n, .name = name);
    }
    run(&w, NO_DUTY, 10);
    assert_int_equal(alarms(&w), SAFETY_NET_ALARMS_MAX);
    assert_int_equal(overdue(&w), 1500);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_root_team_is_paged_until_the_alert_is),
        cmocka_unit_test(a_page_without_a_result_has_reached_no_one),
        cmocka_unit_test(configured_waits_raise_no_alarm),
        cmocka_unit_test(the_spacing_of_new_alerts_raises_no_alarm),
        cmocka_unit_test(the_spacing_excuses_only_an_alert_with_gaps),
        cmocka_unit_test(the_wait_begins_when_a_suppression_ends),
        cmocka_unit_test(only_complete_facts_show_that_a_page_left_out_an_alert),
        cmocka_unit_test(a_storm_raises_few_alarms_and_is_counted_in_full)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
