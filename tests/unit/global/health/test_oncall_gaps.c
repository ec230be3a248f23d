/* Tests incidents about gaps in on-call coverage: which team is notified, when, and how the
 * incident resolves. */
#include "tests/unit/global/cluster_pair.h"

/* A schedule with a gap from 02:00 to 03:00 on `day` of November 2023, and a one-minute gap on
 * every other day. Tests start on 14 November at 22:13 UTC. */
#define LATE(before, day, after) \
    "- name: late\n" \
    "  time_zone: UTC\n" \
    "  layers:\n" \
    "  - users: [ann]\n" \
    "    time_intervals:\n" \
    "    - {days_of_month: ['1:" before "', '" after \
    ":31'], times: [{start_time: '00:00', end_time: " \
    "'23:59'}]}\n" \
    "    - days_of_month: ['" day "']\n" \
    "      times: [{start_time: '00:00', end_time: '02:00'}, {start_time: '03:00', end_time: " \
    "'24:00'}]\n"
#define PEOPLE \
    "receivers: [{name: push, webhook_configs: [{url: 'http://push/', send_resolved: false}]}]\n" \
    "users: [{name: ann, notify: [{receiver: push}]}, {name: bob, notify: [{receiver: push}]}]\n" \
    "schedules:\n" \
    "- {name: all, time_zone: UTC, layers: [{users: [ann]}]}\n"
#define TEAM_LATE \
    "- {name: disks, owns: ['service=\"disks\"'], roles: {primary: late}}\n" \
    "- {name: tapes, parent: disks, owns: ['service=\"tapes\"']}\n"
#define TEAMS_OF(late) \
    "escalation_policies: [{name: p, steps: [{notify: [{role: primary}], delay: 1h}]}]\n" \
    "teams:\n" \
    "- {name: root, escalation_policy: p, roles: {primary: all}}\n" late
#define WITH_GAP PEOPLE LATE("17", "18", "19") TEAMS_OF(TEAM_LATE)
#define WITH_EARLY_GAP PEOPLE LATE("15", "16", "17") TEAMS_OF(TEAM_LATE)
#define WITHOUT_GAP PEOPLE TEAMS_OF("- {name: disks, owns: ['service=\"disks\"']}\n")
#define GLOBALS \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"

#define NOTIFY_AFTER_MS (35 * MS_PER_H + 46 * MS_PER_MIN + 40 * MS_PER_S) /* 16 Nov, 10:00. */

static void reload(struct world *w, const char *text)
{
    struct engine_input in = {.kind = ENGINE_CONFIG};

    w->config_text = text;
    in.global_config = world_config(w);
    world_step(w, &in);
}

static void a_team_is_notified_a_day_ahead_during_daytime(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", WITH_GAP);
    advance(&w, NOTIFY_AFTER_MS - MS_PER_S);
    assert_int_equal(count(&w), 0);
    advance(&w, 2 * MS_PER_S);
    assert_int_equal(count(&w), 1);
    assert_string_equal(newest(&w)->title, "TocsinNobodyOnCall disks 2023-11-18");
    assert_contains(w.sent.v[0].body, "\"day\":\"2023-11-17\"");
    assert_string_equal(newest(&w)->facts.shared.team_name, "disks");
    assert_int_equal(w.sent.n, 1);
    assert_contains(w.sent.v[0].body, "from Sat 18 Nov 02:00 UTC until Sat 18 Nov 03:00 UTC");
    assert_contains(w.sent.v[0].body, "This also affects team tapes.");
    deliver_all(&w);
    (void)incident_request(&w, newest(&w), "ack", "");
    advance(&w, 10 * MS_PER_H);
    world_restart(&w);
    advance(&w, 30 * MS_PER_H - MS_PER_MIN);
    assert_false(newest(&w)->facts.resolved);
    advance(&w, MS_PER_H + 2 * MS_PER_MIN); /* The gap ends at 03:00. */
    assert_true(newest(&w)->facts.resolved);
    advance(&w, 5 * MS_PER_DAY);
    assert_int_equal(count(&w), 1);
    assert_int_equal(w.sent.n, 1);
    world_clear(&w);
}

static void an_override_on_any_node_resolves_the_incident(void **state)
{
    struct cluster_pair *p = pair_new(WITH_EARLY_GAP GLOBALS, NULL);
    uint64_t request;

    (void)state;
    pair_run(p, MS_PER_MIN);
    /* A node that has just started may not have received all overrides. */
    assert_int_equal(count(&p->v[0]), 0);
    pair_run(p, 2 * MS_PER_MIN);
    assert_int_equal(count(&p->v[0]), 1);
    assert_int_equal(count(&p->v[1]), 1);
    assert_string_equal(newest(&p->v[0])->id, newest(&p->v[1])->id);
    assert_int_equal(p->v[0].sent.n + p->v[1].sent.n, 1);
    /* An override that covers half of the gap does not resolve the incident. */
    request =
        web(&p->v[1], "POST", "/api/v1/schedules/late/overrides", "",
            "{\"user\":\"bob\",\"from\":\"2023-11-16 01:00\",\"until\":\"2023-11-16 02:30\"}");
    pair_run(p, MS_PER_MIN);
    assert_answer(&p->v[1], request, 200, "bob");
    assert_false(newest(&p->v[0])->facts.resolved);
    request =
        web(&p->v[1], "POST", "/api/v1/schedules/late/overrides", "",
            "{\"user\":\"bob\",\"from\":\"2023-11-16 02:00\",\"until\":\"2023-11-16 03:00\"}");
    pair_run(p, MS_PER_MIN);
    assert_answer(&p->v[1], request, 200, "bob");
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(count(&p->v[i]), 1);
        assert_true(newest(&p->v[i])->facts.resolved);
    }
    pair_free(p);
}

static void a_reload_opens_or_resolves_the_incident_immediately(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", WITHOUT_GAP);
    advance(&w, NOTIFY_AFTER_MS + 5 * MS_PER_H);
    assert_int_equal(count(&w), 0);
    reload(&w, WITH_GAP);
    advance(&w, 1);
    assert_int_equal(count(&w), 1);
    assert_false(newest(&w)->facts.resolved);
    reload(&w, WITHOUT_GAP); /* Removes the schedule and one of the teams. */
    advance(&w, 1);
    assert_true(newest(&w)->facts.resolved);
    world_clear(&w);
}

static void a_gap_that_began_days_ago_has_the_current_date(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", PEOPLE LATE("5", "6", "20") TEAMS_OF(TEAM_LATE));
    advance(&w, 3 * MS_PER_MIN);
    assert_int_equal(count(&w), 1);
    assert_string_equal(newest(&w)->title, "TocsinNobodyOnCall disks 2023-11-14");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_team_is_notified_a_day_ahead_during_daytime),
        cmocka_unit_test(an_override_on_any_node_resolves_the_incident),
        cmocka_unit_test(a_reload_opens_or_resolves_the_incident_immediately),
        cmocka_unit_test(a_gap_that_began_days_ago_has_the_current_date),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
