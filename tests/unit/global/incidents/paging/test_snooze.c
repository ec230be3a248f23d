/* Tests snoozes at the global tier. Tests start at 22:13:20 UTC. */
#include "tests/unit/global/cluster_pair.h"

#include "common/core/escalation/reopen.h"
#include "common/core/escalation/standby_id.h"

#define ONE_NODE(policy) \
    "receivers:\n" \
    "- {name: first, webhook_configs: [{url: 'http://first/', send_acknowledged: true}]}\n" \
    "- {name: second, webhook_configs: [{url: 'http://second/'}]}\n" \
    "escalation_policies:\n" \
    "- {name: p, " policy "steps: [{notify: [{receiver: first}], delay: 2h}, {notify: " \
    "[{receiver: second}], delay: 2h}]}\n" \
    "teams: [{name: root, escalation_policy: p}]\n"
#define TWO_NODES \
    ONE_NODE("") \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"
#define FOR(duration) "{\"duration\":\"" duration "\"}"

static uint64_t snooze(struct world *w, const char *body)
{
    return incident_request(w, newest(w), "snooze", body);
}

static void setup(struct world *w, const char *config)
{
    world_init_config(w, "g1", config);
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1);
    deliver_all(w);
}

static size_t restarts(const struct world *w)
{
    size_t n = 0;

    for (size_t i = 0; i < w->sent.n; i++)
        n += strcmp(w->sent.v[i].url, "http://first/") == 0 &&
             strstr(w->sent.v[i].body, "\"reason\":\"ack_ended\"") != NULL;
    return n;
}

static void run(struct world *w, int64_t ms)
{
    for (; ms > 0; ms -= 10000) {
        advance_with_duty(w, fra_e1, UUID_A, min_i64(ms, 10000));
        deliver_all(w);
    }
}

static void assert_restart_after(struct world *w, int64_t ms)
{
    run(w, ms - MS_PER_S);
    assert_true(incident_acked(newest(w)));
    assert_int_equal(restarts(w), 0);
    run(w, 2 * MS_PER_S);
    assert_int_equal(restarts(w), 1);
    assert_false(incident_has_ack(newest(w)));
}

static void assert_shown(struct world *w, const char *text)
{
    assert_answer(w, incident_request(w, newest(w), "", ""), 200, text);
}

static void a_snooze_replaces_the_timeout_and_survives_a_restart(void **state)
{
    static const char *const configs[] = {ONE_NODE(""), ONE_NODE("ack_timeout: 2m, "),
                                          ONE_NODE("ack_timeout: 1h, ")};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(configs); n++) {
        struct world w;

        setup(&w, configs[n]);
        assert_answer(
            &w, snooze(&w, "{\"until\":\"2023-11-14T23:23:20+01:00\",\"comment\":\"rebuild\"}"),
            200, "true");
        run(&w, 4 * MS_PER_MIN);
        assert_contains(last_page(&w)->body, "snoozed until 14 Nov 22:23 UTC (rebuild)");
        world_restart(&w);
        assert_shown(&w, "\"snoozed_by\":\"alice\",\"snoozed_until\":\"2023-11-14T22:23:20");
        assert_shown(&w, "snoozed until 14 Nov 22:23 UTC (rebuild)");
        assert_restart_after(&w, 6 * MS_PER_MIN);
        assert_shown(&w, "the snooze ended");
        world_clear(&w);
    }
}

static void invalid_requests_are_rejected(void **state)
{
    static const char *const cases[][2] = {
        {"", "exactly one"},
        {"{\"duration\":\"1h\",\"until\":\"2023-11-15\"}", "exactly one"},
        {"{\"duration\":60}", "a string"},
        {FOR("soon"), "invalid duration"},
        {FOR("0"), "in the future"},
        {FOR("1y"), "maximum 7 days"},
        {FOR("7d1s"), "maximum 7 days"},
        {"{\"until\":\"09:00\"}", "must be a time"},
        {"{\"until\":\"2023-11-14T22:00:00Z\"}", "in the future"},
        {"{\"until\":\"0001-01-01T00:00:00Z\"}", "in the future"},
        {"{\"until\":\"2024-11-14T22:00:00Z\"}", "maximum 7 days"},
    };
    struct world w;

    (void)state;
    setup(&w, ONE_NODE(""));
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++)
        assert_answer(&w, snooze(&w, cases[n][0]), 400, cases[n][1]);
    assert_false(incident_has_ack(newest(&w)));
    assert_answer(&w, snooze(&w, FOR("7d")), 200, "true");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    advance_with_duty(&w, fra_e1, UUID_A, RESOLVED_DELAY_MS);
    assert_answer(&w, snooze(&w, FOR("1h")), 409, "already resolved");
    world_clear(&w);
}

static void only_another_snooze_moves_the_end(void **state)
{
    static const char *const first[] = {FOR("5m"), FOR("1h")};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(first); n++) {
        struct world w;

        setup(&w, ONE_NODE(""));
        (void)incident_action_as(&w, "bob", "ack");
        assert_answer(&w, snooze(&w, first[n]), 200, "true");
        assert_answer(&w, snooze(&w, FOR("10m")), 200, "true");
        run(&w, MS_PER_MIN);
        for (int k = 0; k < INCIDENT_ACKS_MAX + 5; k++) {
            w.now.wall_ms++;
            (void)incident_request(&w, newest(&w), "ack", "{\"comment\":\"again\"}");
        }
        assert_restart_after(&w, 9 * MS_PER_MIN);
        (void)incident_action_as(&w, "bob", "ack");
        run(&w, 15 * MS_PER_MIN);
        assert_true(incident_acked(newest(&w)));
        world_clear(&w);
    }
}

static void new_alerts_page_during_a_snooze(void **state)
{
    struct world w;

    (void)state;
    setup(&w, ONE_NODE(""));
    (void)snooze(&w, FOR("10m"));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2);
    run(&w, MS_PER_MIN);
    assert_contains(last_page(&w)->body, "new_alerts:1");
    (void)incident_action_as(&w, "alice", "ack");
    assert_restart_after(&w, 9 * MS_PER_MIN);
    world_clear(&w);
}

/* ---- a second alert beside a snoozed one ---- */

static void page_for_second_alert(struct world *w, unsigned seq)
{
    SEND_ALERT(w, fra_e1, UUID_A, .seq = seq, .fp = 999, .episode = seq);
    run(w, MS_PER_MIN);
    assert_contains(last_page(w)->body, "new_alerts:1");
}

static void assert_next_restart_after(struct world *w, int64_t ms)
{
    size_t before = restarts(w);

    run(w, ms - MS_PER_S);
    assert_int_equal(restarts(w), before);
    run(w, 2 * MS_PER_S);
    assert_int_equal(restarts(w), before + 1);
}

/* The second alert is acknowledged or snoozed, before or after its page, in a small or large
 * incident. */
static void each_firing_keeps_its_own_end(void **state UNUSED)
{
    for (unsigned n = 0; n < 8; n++) {
        bool is_snoozed = n & 1, is_paged = n & 2;
        unsigned seq = 2, alerts = n & 4 ? 200 : 1;
        struct world w;

        setup(&w, ONE_NODE("ack_timeout: 3m, "));
        for (; seq <= alerts; seq++)
            SEND_ALERT(&w, fra_e1, UUID_A, .seq = seq, .fp = seq, .episode = seq);
        (void)snooze(&w, FOR("20m"));
        if (is_paged) {
            page_for_second_alert(&w, seq);
        } else {
            run(&w, MS_PER_MIN);
            SEND_ALERT(&w, fra_e1, UUID_A, .seq = seq, .fp = 999, .episode = seq);
        }
        if (is_snoozed)
            (void)snooze(&w, FOR("3m"));
        else
            (void)incident_action_as(&w, "bob", "ack");
        world_restart(&w);
        assert_next_restart_after(&w, 3 * MS_PER_MIN);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = seq + 1, .fp = 999, .episode = seq,
                   .state = "resolved");
        assert_true(incident_acked(newest(&w)));
        assert_next_restart_after(&w, 16 * MS_PER_MIN - MS_PER_S);
        world_clear(&w);
    }
}

static void the_snooze_of_a_resolved_alert_can_only_extend_another(void **state UNUSED)
{
    for (int is_longer = 0; is_longer < 2; is_longer++) {
        struct world w;

        setup(&w, ONE_NODE(""));
        (void)snooze(&w, FOR("10m"));
        page_for_second_alert(&w, 2);
        (void)snooze(&w, is_longer ? FOR("15m") : FOR("1m"));
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .fp = 999, .episode = 2, .state = "resolved");
        assert_restart_after(&w, (is_longer ? 15 : 9) * MS_PER_MIN);
        world_clear(&w);
    }
}

static void a_snooze_that_ends_in_a_gap_pages_when_its_alert_returns(void **state UNUSED)
{
    struct world w;

    setup(&w, ONE_NODE(""));
    (void)snooze(&w, FOR("2m"));
    page_for_second_alert(&w, 2);
    (void)incident_action_as(&w, "bob", "ack");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .state = "resolved");
    run(&w, 3 * MS_PER_MIN);
    assert_int_equal(restarts(&w), 0);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 4, .episode = 4);
    run(&w, MS_PER_S);
    assert_int_equal(restarts(&w), 1);
    world_clear(&w);
}

static void a_snooze_pages_for_its_firings_after_another_run_has_finished(void **state UNUSED)
{
    for (int is_firing = 0; is_firing < 2; is_firing++) {
        struct world w;

        setup(&w, ONE_NODE("repeat: 0, on_exhausted: stop, "));
        (void)snooze(&w, FOR("5h"));
        page_for_second_alert(&w, 2);
        if (!is_firing)
            SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .state = "resolved");
        run(&w, 5 * MS_PER_H - MS_PER_MIN - MS_PER_S);
        assert_non_null(newest(&w)->terminal);
        assert_int_equal(restarts(&w), 0);
        run(&w, 2 * MS_PER_S);
        assert_int_equal(restarts(&w), is_firing);
        world_clear(&w);
    }
}

static void a_snooze_leaves_out_an_alert_whose_firing_has_ended(void **state UNUSED)
{
    struct world w;

    setup(&w, ONE_NODE(""));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 999, .episode = 2);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .fp = 999, .episode = 2, .state = "resolved");
    run(&w, 6 * MS_PER_MIN);
    (void)snooze(&w, FOR("1h"));
    page_for_second_alert(&w, 4);
    world_clear(&w);
}

/* ---- gaps, other nodes and standby ---- */

static void a_snooze_outlasts_a_flap(void **state)
{
    struct world w;

    (void)state;
    setup(&w, ONE_NODE(""));
    (void)snooze(&w, FOR("1h"));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    run(&w, MS_PER_MIN);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3);
    run(&w, 58 * MS_PER_MIN);
    assert_true(incident_acked(newest(&w)));
    run(&w, 2 * MS_PER_MIN);
    assert_false(incident_acked(newest(&w)));
    world_clear(&w);
}

static void matchers_select_acknowledged_incidents_too(void **state)
{
    struct world w;

    (void)state;
    setup(&w, ONE_NODE(""));
    (void)incident_action_as(&w, "bob", "ack");
    assert_answer(&w,
                  web(&w, "POST", "/api/v1/incidents/acts", "",
                      "{\"act\":\"snooze\",\"matchers\":[\"alertname=A\"],\"with\":" FOR("5m") "}"),
                  200, "\"status\":200");
    assert_restart_after(&w, 5 * MS_PER_MIN);
    world_clear(&w);
}

static void a_snooze_works_if_a_configured_node_has_never_started(void **state UNUSED)
{
    struct world w;
    uint64_t request;

    setup(&w, TWO_NODES);
    request = snooze(&w, FOR("2m"));
    run(&w, 10 * MS_PER_S);
    assert_in_range(world_status(&w, request), 200, 202);
    assert_true(incident_has_ack(newest(&w)));
    run(&w, 2 * MS_PER_MIN);
    assert_int_equal(restarts(&w), 1);
    world_clear(&w);
}

/* The snooze is accepted by one node, and ends at the other one or after the first has lost its
 * database. */
static void a_snooze_survives_a_failover_and_a_database_loss(void **state)
{
    (void)state;
    for (int loses_database = 0; loses_database < 2; loses_database++) {
        struct cluster_pair *p = pair_new(TWO_NODES, NULL);
        struct world *g1 = &p->v[0], *pager = &p->v[loses_database ? 0 : 1];

        pair_grant_duty(p);
        PAIR_SEND_ALERT(p, .seq = 1);
        deliver_all(g1);
        (void)snooze(g1, FOR("10m"));
        pair_run(p, 10 * MS_PER_S);
        if (loses_database) {
            engine_free(g1->engine);
            rows_drop(&g1->disk);
            pair_start(p, 0, "b007b007b007b00a", false);
            SEND_ALERT(g1, fra_e1, UUID_A, .seq = 1);
        }
        for (int n = 0; n < 60; n++) {
            assert_int_equal(restarts(pager), 0);
            grant(pager, fra_e1, UUID_A);
            pair_run(p, n == 58 ? 9 * MS_PER_S : 10 * MS_PER_S);
            deliver_all(pager);
            if (n == 58)
                assert_true(incident_acked(newest(pager)));
        }
        assert_int_equal(restarts(pager), 1);
        pair_free(p);
    }
}

/* Reports that bob snoozed the incident on standby `ago_ms` ago. */
static void post_standby_snooze(struct world *w, int64_t ago_ms, int64_t duration_ms)
{
    char id[STANDBY_ID_N + 1], body[600];

    standby_make_id(id, STR("fra1"), STR("A"), STR_EMPTY);
    (void)snprintf(
        body, sizeof(body),
        "{\"v\":1,\"stream\":\"" UUID_A "\",\"mirrors\":[],\"standby\":[{\"incident\":\"%s\","
        "\"ack\":\"a1\",\"ack_by\":\"bob\",\"ack_ago_ms\":%ld,\"ack_timeout_ms\":%ld,"
        "\"ack_snoozed\":true,\"ack_stream\":\"" UUID_A "\",\"ack_epoch\":1,\"ack_seq\":1}]}",
        id, ago_ms, duration_ms);
    assert_int_equal(world_status(w, world_post(w, fra_e1, "journal", body)), 200);
}

static void a_snooze_from_standby_ends_on_time(void **state)
{
    (void)state;
    for (int has_ended = 0; has_ended < 2; has_ended++) {
        struct world w;

        setup(&w, ONE_NODE(""));
        (void)incident_action_as(&w, "alice", "ack");
        run(&w, 5 * MS_PER_MIN);
        post_standby_snooze(&w, 2 * MS_PER_MIN, has_ended ? MS_PER_MIN : 10 * MS_PER_MIN);
        if (has_ended)
            run(&w, MS_PER_S);
        else
            assert_restart_after(&w, 8 * MS_PER_MIN);
        assert_int_equal(restarts(&w), 1);
        assert_shown(&w, "snoozed until 14 Nov 22:");
        world_clear(&w);
    }
}

static void an_acknowledgement_after_the_end_is_not_affected(void **state)
{
    struct world w;

    (void)state;
    setup(&w, ONE_NODE(""));
    run(&w, 5 * MS_PER_MIN);
    (void)incident_action_as(&w, "alice", "ack");
    post_standby_snooze(&w, 2 * MS_PER_MIN, MS_PER_MIN);
    run(&w, 5 * MS_PER_MIN);
    assert_true(incident_acked(newest(&w)));
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_snooze_replaces_the_timeout_and_survives_a_restart),
        cmocka_unit_test(invalid_requests_are_rejected),
        cmocka_unit_test(only_another_snooze_moves_the_end),
        cmocka_unit_test(new_alerts_page_during_a_snooze),
        cmocka_unit_test(each_firing_keeps_its_own_end),
        cmocka_unit_test(the_snooze_of_a_resolved_alert_can_only_extend_another),
        cmocka_unit_test(a_snooze_that_ends_in_a_gap_pages_when_its_alert_returns),
        cmocka_unit_test(a_snooze_pages_for_its_firings_after_another_run_has_finished),
        cmocka_unit_test(a_snooze_leaves_out_an_alert_whose_firing_has_ended),
        cmocka_unit_test(a_snooze_outlasts_a_flap),
        cmocka_unit_test(matchers_select_acknowledged_incidents_too),
        cmocka_unit_test(a_snooze_works_if_a_configured_node_has_never_started),
        cmocka_unit_test(a_snooze_survives_a_failover_and_a_database_loss),
        cmocka_unit_test(a_snooze_from_standby_ends_on_time),
        cmocka_unit_test(an_acknowledgement_after_the_end_is_not_affected),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
