/* Tests snoozes at edges on standby. */
#include "tests/unit/edge/standby_world.h"

#define FOR(duration) "{\"duration\":\"" duration "\"}"
#define STANDBY_WITH_FOLLOWUPS \
    "receivers:\n" \
    "- {name: own, webhook_configs: [{url: 'http://sms.example/', send_acknowledged: true}]}\n" \
    "standby:\n  steps:\n" \
    "  - {notify: [{receiver: own}], delay: 5m}\n" \
    "  - {notify: [{receiver: boss}], delay: 10m}\n"

static int act(struct world *w, size_t edge, const char *verb, const char *body)
{
    char id[STANDBY_ID_N + 1], path[120];

    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    (void)snprintf(path, sizeof(path), INCIDENTS "/%s/%s", id, verb);
    return request_as(w, edge, "mia", "POST", path, body)->status;
}

static void page_on_standby(struct world *w)
{
    set_partitioned(w, true);
    fire(w, "DiskFull", true);
    assert_paged(w, LAPSE_MS + 5 * MS_PER_S, "sms@0 ");
}

/* Checks that the first step is paged after `ms`, and that the escalation continues from there. */
static void assert_restart_after(struct world *w, int64_t ms)
{
    assert_paged(w, ms - 5 * MS_PER_S, "");
    assert_paged(w, 10 * MS_PER_S, "sms@0 ");
    assert_paged(w, 5 * MS_PER_MIN, "boss@0 ");
}

/* Makes the global node report an acknowledgement that is given now. */
static void send_global_ack(struct world *w, int64_t snooze_ms)
{
    char mirror[300];

    (void)snprintf(mirror, sizeof(mirror),
                   ",\"next_ms\":-1,\"acks\":[{\"id\":\"a1\",\"at_ms\":%lld,\"snooze_ms\":%lld}]%s",
                   (long long)cluster_net_node(w->net, 0)->now.wall_ms, (long long)snooze_ms,
                   standby_member());
    for (size_t i = 0; i < w->n; i++)
        send_mirror_to(w, i, mirror);
    run(w, 3 * MS_PER_S);
}

static void a_snooze_that_is_too_long_is_rejected(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 2, FEDERATION STANDBY);
    page_on_standby(&w);
    assert_int_equal(act(&w, 0, "snooze", FOR("1y")), 400);
    assert_paged(&w, 5 * MS_PER_MIN, "boss@0 ");
    teardown(&w);
}

static void a_snooze_survives_a_restart_and_a_plain_acknowledgement(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 2, FEDERATION STANDBY_WITH_FOLLOWUPS "  ack_timeout: 1m\n");
    page_on_standby(&w);
    assert_int_equal(act(&w, 1, "snooze", FOR("1h")), 200);
    assert_paged(&w, 10 * MS_PER_S, "");
    assert_contains(w.last_body, "snoozed until ");
    assert_int_equal(act(&w, 0, "snooze", FOR("10m")), 200);
    assert_paged(&w, 2 * MS_PER_MIN, "");
    assert_int_equal(act(&w, 1, "ack", ""), 200);
    cluster_net_kill(w.net, 0);
    cluster_net_start(w.net, 0);
    assert_paged(&w, 2 * MS_PER_MIN, "");
    assert_contains(request_as(&w, 0, NULL, "GET", INCIDENTS, "")->body.p, "snoozed_until");
    assert_restart_after(&w, 6 * MS_PER_MIN);
    assert_int_equal(act(&w, 0, "snooze", FOR("10m")), 200);
    teardown(&w);
}

static void a_snooze_from_the_global_tier_ends_on_standby(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 2, FEDERATION STANDBY);
    fire(&w, "DiskFull", true);
    run(&w, 2 * MS_PER_S);
    send_global_ack(&w, 3 * MS_PER_MIN);
    set_partitioned(&w, true);
    assert_restart_after(&w, 177 * MS_PER_S);
    teardown(&w);
}

static void a_snooze_on_standby_overrides_the_global_tier(void **state)
{
    static const int64_t global_snoozes_ms[] = {0, 2 * MS_PER_MIN, MS_PER_H};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(global_snoozes_ms); n++) {
        struct world w;

        setup(&w, 2, FEDERATION STANDBY);
        fire(&w, "DiskFull", true);
        run(&w, 2 * MS_PER_S);
        send_global_ack(&w, global_snoozes_ms[n]);
        set_partitioned(&w, true);
        assert_paged(&w, LAPSE_MS + 5 * MS_PER_S, "");
        assert_int_equal(act(&w, 1, "snooze", FOR("3m")), 200);
        assert_restart_after(&w, 3 * MS_PER_MIN);
        teardown(&w);
    }
}

static void a_global_snooze_overrides_an_earlier_standby_period(void **state)
{
    static const char *const verbs[] = {"ack", "snooze"};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(verbs); n++) {
        struct world w;

        setup(&w, 2, FEDERATION STANDBY);
        page_on_standby(&w);
        assert_int_equal(act(&w, 1, verbs[n], FOR("1h")), 200);
        set_partitioned(&w, false);
        run(&w, 2 * MS_PER_MIN);
        send_global_ack(&w, 3 * MS_PER_MIN);
        set_partitioned(&w, true);
        assert_restart_after(&w, 177 * MS_PER_S);
        teardown(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_snooze_that_is_too_long_is_rejected),
        cmocka_unit_test(a_snooze_survives_a_restart_and_a_plain_acknowledgement),
        cmocka_unit_test(a_snooze_from_the_global_tier_ends_on_standby),
        cmocka_unit_test(a_snooze_on_standby_overrides_the_global_tier),
        cmocka_unit_test(a_global_snooze_overrides_an_earlier_standby_period),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
