/* Tests the follow-ups that an edge sends to the receivers that it paged while on standby. */
#include "tests/unit/edge/standby_world.h"

#define TELLS_ACKS \
    "receivers:\n" \
    "- {name: own, webhook_configs: [{url: 'http://sms.example/', send_acknowledged: true}]}\n" \
    "standby: {steps: [{notify: [{receiver: own}], delay: 5m}]}\n"

static void assert_told(struct world *w, int64_t within_ms, const char *want)
{
    run(w, within_ms);
    assert_string_equal(w->told, want);
    w->told[0] = '\0';
}

static void the_end_is_told_once_to_each(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    cut(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 10 * MS_PER_MIN, "sms@0 boss@0 ");
    fire(&w, "DiskFull", false);
    assert_told(&w, 30 * MS_PER_S, "sms@0:resolved boss@0:resolved ");
    assert_non_null(strstr(w.last, "\"alertname\":\"DiskFull\""));
    assert_non_null(strstr(w.last, "\"status\":\"resolved\""));
    assert_told(&w, MS_PER_H, "");
    teardown(&w);
}

static void acknowledge(struct world *w)
{
    char path[80], id[STANDBY_ID_N + 1];

    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    (void)snprintf(path, sizeof(path), INCIDENTS "/%s/ack", id);
    assert_int_equal(ask_as(w, 0, "bob", "POST", path, "{\"user\":\"\"}")->status, 200);
}

static void an_incident_that_reopens_is_paged_again_and_then_flaps_quietly(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    cut(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 6 * MS_PER_MIN, "sms@0 boss@0 ");
    fire(&w, "DiskFull", false);
    assert_told(&w, 30 * MS_PER_S, "sms@0:resolved boss@0:resolved ");
    fire(&w, "DiskFull", true);
    assert_paged(&w, 10 * MS_PER_S, "boss@0 ");
    assert_non_null(strstr(w.last, "\"reason\":\"firing_again\""));
    assert_told(&w, MS_PER_MIN, "sms@0:reopened ");
    cluster_net_kill(w.net, 0);
    cluster_net_start(w.net, 0);
    for (int n = 0; n < 3; n++) {
        fire(&w, "DiskFull", false);
        assert_told(&w, 3 * MS_PER_MIN, "");
        fire(&w, "DiskFull", true);
        assert_told(&w, 3 * MS_PER_MIN, "");
    }
    fire(&w, "DiskFull", false);
    run(&w, STANDBY_REOPEN_MS + 10 * MS_PER_S);
    assert_non_null(strstr(w.told, "sms@0:resolved "));
    assert_non_null(strstr(w.told, "boss@0:resolved "));
    teardown(&w);
}

static void an_acknowledged_incident_that_reopens_is_reported_without_a_page(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION TELLS_ACKS);
    cut(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, MS_PER_MIN, "sms@0 ");
    acknowledge(&w);
    assert_told(&w, 10 * MS_PER_S, "sms@0:acknowledged ");
    fire(&w, "DiskFull", false);
    assert_told(&w, 30 * MS_PER_S, "sms@0:resolved ");
    fire(&w, "DiskFull", true);
    assert_told(&w, MS_PER_MIN, "sms@0:reopened ");
    assert_non_null(strstr(w.last, "\"by\":\"bob\""));
    assert_string_equal(w.pages, "");
    teardown(&w);
}

static void the_next_incident_is_not_flapping(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    cut(&w, true);
    for (int n = 0; n < 2; n++) {
        fire(&w, "DiskFull", true);
        assert_paged(&w, MS_PER_MIN, "sms@0 ");
        fire(&w, "DiskFull", false);
        assert_told(&w, 30 * MS_PER_S, "sms@0:resolved ");
        assert_told(&w, STANDBY_REOPEN_MS, "");
    }
    teardown(&w);
}

/* The edge must send the follow-up itself, because the global nodes do not know the standby
 * receivers. */
static void the_end_is_told_after_the_cut_too(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    cut(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, MS_PER_MIN, "sms@0 ");
    cut(&w, false);
    assert_told(&w, 3 * MS_PER_H, "");
    fire(&w, "DiskFull", false);
    assert_told(&w, STANDBY_REOPEN_MS + 30 * MS_PER_S, "sms@0:resolved ");
    teardown(&w);
}

static void an_ack_is_told_to_those_who_ask_for_it(void **state)
{
    static const char *const ack = "{\"user\":\"\",\"comment\":\"a new disk is on its way\"}";
    struct world w;
    char path[80], id[STANDBY_ID_N + 1];

    (void)state;
    setup(&w, 1, FEDERATION TELLS_ACKS);
    cut(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, MS_PER_MIN, "sms@0 ");
    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    (void)snprintf(path, sizeof(path), INCIDENTS "/%s/ack", id);
    assert_int_equal(ask_as(&w, 0, "bob", "POST", path, ack)->status, 200);
    assert_told(&w, 10 * MS_PER_S, "sms@0:acknowledged ");
    assert_non_null(strstr(w.last, "\"by\":\"bob\""));
    fire(&w, "DiskFull", false);
    assert_told(&w, MS_PER_H, "sms@0:resolved ");
    teardown(&w);
}

/* A failed follow-up is retried regardless of how long the edge has been running. */
static void one_failure_gives_nothing_up(void **state)
{
    const struct driver_send *s;
    struct driver *d;
    struct world w;
    char path[80], id[STANDBY_ID_N + 1];

    (void)state;
    setup(&w, 1, FEDERATION TELLS_ACKS);
    run(&w, 2 * MS_PER_H);
    cut(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 2 * MS_PER_MIN, "sms@0 ");
    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    (void)snprintf(path, sizeof(path), INCIDENTS "/%s/ack", id);
    w.sms_hangs = true;
    assert_int_equal(ask_as(&w, 0, "bob", "POST", path, "{\"user\":\"\"}")->status, 200);
    run(&w, 10 * MS_PER_S);
    d = cluster_net_node(w.net, 0);
    s = driver_open_send(d, 0);
    assert_non_null(strstr(s->body.p, "acknowledged"));
    driver_deliver(d, s->id, 503);
    w.sms_hangs = false;
    assert_told(&w, MS_PER_MIN, "sms@0:acknowledged ");
    teardown(&w);
}

/* The alert resolves while the page is still waiting for a slow receiver. */
static void a_page_that_may_have_arrived_is_followed_by_the_end(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    cut(&w, true);
    w.sms_hangs = true;
    fire(&w, "DiskFull", true);
    run(&w, 50 * MS_PER_S);
    assert_non_null(driver_open_send(cluster_net_node(w.net, 0), 0));
    fire(&w, "DiskFull", false);
    run(&w, 3 * MS_PER_S);
    w.sms_hangs = false;
    assert_told(&w, STANDBY_REOPEN_MS + MS_PER_MIN, "sms@0:resolved ");
    assert_string_equal(w.pages, "");
    teardown(&w);
}

static void an_ack_of_the_global_tier_is_told_after_the_cut(void **state)
{
    struct world w;
    char text[400];

    (void)state;
    setup(&w, 1, FEDERATION TELLS_ACKS);
    cut(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, MS_PER_MIN, "sms@0 ");
    cut(&w, false);
    run(&w, MS_PER_MIN);
    (void)snprintf(text, sizeof(text),
                   ",\"state\":\"acknowledged\",\"acks\":[{\"id\":\"a1\",\"user\":\"ann\","
                   "\"at_ms\":%lld}]%s",
                   (long long)cluster_net_node(w.net, 0)->now.wall_ms, keys());
    tell(&w, text);
    assert_told(&w, 30 * MS_PER_S, "sms@0:acknowledged ");
    assert_non_null(strstr(w.last, "\"by\":\"ann\""));
    teardown(&w);
}

static void of_two_edges_the_last_to_page_tells(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 2, FEDERATION "standby: {steps: [{notify: [{receiver: sms}], delay: 5m}]}\n");
    cut(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS + 5 * MS_PER_S, "sms@0 ");
    cluster_net_pause(w.net, 0, true);
    w.down[0] = true;
    assert_paged(&w, 5 * MS_PER_MIN, "sms@1 ");
    cluster_net_pause(w.net, 0, false);
    w.down[0] = false;
    run(&w, 30 * MS_PER_S);
    fire(&w, "DiskFull", false);
    assert_told(&w, MS_PER_H, "sms@1:resolved ");
    teardown(&w);
}

static void a_restart_forgets_nobody(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    cut(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, MS_PER_MIN, "sms@0 ");
    cluster_net_kill(w.net, 0);
    cluster_net_start(w.net, 0);
    run(&w, MS_PER_MIN);
    fire(&w, "DiskFull", false);
    assert_told(&w, 20 * MS_PER_MIN, "sms@0:resolved ");
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_end_is_told_once_to_each),
        cmocka_unit_test(one_failure_gives_nothing_up),
        cmocka_unit_test(a_page_that_may_have_arrived_is_followed_by_the_end),
        cmocka_unit_test(an_incident_that_reopens_is_paged_again_and_then_flaps_quietly),
        cmocka_unit_test(an_acknowledged_incident_that_reopens_is_reported_without_a_page),
        cmocka_unit_test(the_next_incident_is_not_flapping),
        cmocka_unit_test(the_end_is_told_after_the_cut_too),
        cmocka_unit_test(an_ack_is_told_to_those_who_ask_for_it),
        cmocka_unit_test(an_ack_of_the_global_tier_is_told_after_the_cut),
        cmocka_unit_test(of_two_edges_the_last_to_page_tells),
        cmocka_unit_test(a_restart_forgets_nobody),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
