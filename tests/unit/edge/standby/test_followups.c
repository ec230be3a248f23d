/* Tests the follow-ups that an edge sends to the receivers that it paged while on standby. */
#include "tests/unit/edge/standby_world.h"

#define WITH_ACK_FOLLOWUPS \
    "receivers:\n" \
    "- {name: own, webhook_configs: [{url: 'http://sms.example/', send_acknowledged: true}]}\n" \
    "standby: {steps: [{notify: [{receiver: own}], delay: 5m}]}\n"
#define WITH_TWO_INTEGRATIONS \
    "receivers:\n- {name: own, webhook_configs: [{url: 'http://sms.example/'}, " \
    "{url: 'http://sms.example/slow'}]}\n" \
    "standby: {steps: [{notify: [{receiver: own}], delay: 5m}]}\n"

static void assert_followups(struct world *w, int64_t within_ms, const char *want)
{
    run(w, within_ms);
    assert_string_equal(w->followups, want);
    w->followups[0] = '\0';
}

static void each_paged_receiver_gets_one_resolved_followup(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 10 * MS_PER_MIN, "sms@0 boss@0 ");
    fire(&w, "DiskFull", false);
    assert_followups(&w, 30 * MS_PER_S, "sms@0:resolved boss@0:resolved ");
    assert_non_null(strstr(w.last_body, "\"alertname\":\"DiskFull\""));
    assert_non_null(strstr(w.last_body, "\"status\":\"resolved\""));
    assert_followups(&w, MS_PER_H, "");
    teardown(&w);
}

static void acknowledge(struct world *w)
{
    char path[80], id[STANDBY_ID_N + 1];

    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    (void)snprintf(path, sizeof(path), INCIDENTS "/%s/ack", id);
    assert_int_equal(request_as(w, 0, "bob", "POST", path, "{\"user\":\"\"}")->status, 200);
}

static void reopened_incident_pages_once_and_then_flaps_quietly(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 6 * MS_PER_MIN, "sms@0 boss@0 ");
    fire(&w, "DiskFull", false);
    assert_followups(&w, 30 * MS_PER_S, "sms@0:resolved boss@0:resolved ");
    fire(&w, "DiskFull", true);
    assert_paged(&w, 10 * MS_PER_S, "sms@0 ");
    assert_non_null(strstr(w.last_body, "\"reason\":\"firing_again\""));
    assert_followups(&w, MS_PER_MIN, "boss@0:reopened ");
    cluster_net_kill(w.net, 0);
    cluster_net_start(w.net, 0);
    for (int n = 0; n < 3; n++) {
        fire(&w, "DiskFull", false);
        assert_followups(&w, 3 * MS_PER_MIN, "");
        fire(&w, "DiskFull", true);
        assert_followups(&w, 3 * MS_PER_MIN, "");
    }
    fire(&w, "DiskFull", false);
    run(&w, STANDBY_REOPEN_MS + 10 * MS_PER_S);
    assert_non_null(strstr(w.followups, "sms@0:resolved "));
    assert_non_null(strstr(w.followups, "boss@0:resolved "));
    teardown(&w);
}

static void slower_integration_gets_only_the_page_for_a_reopening(void **state UNUSED)
{
    struct world w;
    struct driver *d;

    setup(&w, 1, FEDERATION WITH_TWO_INTEGRATIONS);
    d = cluster_net_node(w.net, 0);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, MS_PER_MIN, "sms@0 sms@0 ");
    fire(&w, "DiskFull", false);
    assert_followups(&w, 30 * MS_PER_S, "sms@0:resolved sms@0:resolved ");
    w.sms_hangs = true;
    fire(&w, "DiskFull", true);
    run(&w, 2 * MS_PER_S);
    driver_deliver(d, driver_open_send(d, 0)->id, 200);
    run(&w, 2 * MS_PER_S);
    assert_non_null(driver_open_send(d, 0));
    assert_null(driver_open_send(d, 1));
    w.sms_hangs = false;
    assert_followups(&w, MS_PER_MIN, "");
    teardown(&w);
}

/* The two resolved notifications and the two pages get their responses in every order. */
static void reopening_during_the_resolved_notification_pages_once(void **state UNUSED)
{
    for (size_t order = 0; order < 24; order++) {
        struct world w;
        struct driver *d;

        setup(&w, 1, FEDERATION WITH_TWO_INTEGRATIONS);
        d = cluster_net_node(w.net, 0);
        set_partitioned(&w, true);
        fire(&w, "DiskFull", true);
        assert_paged(&w, MS_PER_MIN, "sms@0 sms@0 ");
        w.sms_hangs = true;
        fire(&w, "DiskFull", false);
        run(&w, 17 * MS_PER_S);
        assert_non_null(driver_open_send(d, 1));
        fire(&w, "DiskFull", true);
        run(&w, 2 * MS_PER_S);
        assert_non_null(driver_open_send(d, 3));
        for (size_t left = 4, choices = order; left > 0; choices /= left--) {
            const struct driver_send *send = driver_open_send(d, choices % left);

            if (send != NULL) /* An accepted page cancels its integration's notification. */
                driver_deliver(d, send->id, 200);
            run(&w, 200);
        }
        w.sms_hangs = false;
        run(&w, MS_PER_MIN);
        assert_int_equal(edge_standby(edge_of(d->engine))->count.steps, 2);
        assert_null(strstr(w.followups, "reopened"));
        teardown(&w);
    }
}

static void an_ack_ends_with_the_resolved_notification(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION WITH_ACK_FOLLOWUPS);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, MS_PER_MIN, "sms@0 ");
    acknowledge(&w);
    assert_followups(&w, 10 * MS_PER_S, "sms@0:acknowledged ");
    fire(&w, "DiskFull", false);
    assert_followups(&w, 30 * MS_PER_S, "sms@0:resolved ");
    fire(&w, "DiskFull", true);
    assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
    assert_followups(&w, MS_PER_MIN, "");
    teardown(&w);
}

static void new_incident_does_not_count_as_flapping(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    set_partitioned(&w, true);
    for (int n = 0; n < 2; n++) {
        fire(&w, "DiskFull", true);
        assert_paged(&w, MS_PER_MIN, "sms@0 ");
        fire(&w, "DiskFull", false);
        assert_followups(&w, 30 * MS_PER_S, "sms@0:resolved ");
        assert_followups(&w, STANDBY_REOPEN_MS, "");
    }
    teardown(&w);
}

/* The edge must send the follow-up itself, because the global nodes do not know the standby
 * receivers. */
static void resolved_followup_is_sent_after_the_partition_ends(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, MS_PER_MIN, "sms@0 ");
    set_partitioned(&w, false);
    assert_followups(&w, 3 * MS_PER_H, "");
    fire(&w, "DiskFull", false);
    assert_followups(&w, STANDBY_REOPEN_MS + 30 * MS_PER_S, "sms@0:resolved ");
    teardown(&w);
}

static void ack_followup_is_sent_with_send_acknowledged(void **state)
{
    static const char *const ack = "{\"user\":\"\",\"comment\":\"a new disk is on its way\"}";
    struct world w;
    char path[80], id[STANDBY_ID_N + 1];

    (void)state;
    setup(&w, 1, FEDERATION WITH_ACK_FOLLOWUPS);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, MS_PER_MIN, "sms@0 ");
    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    (void)snprintf(path, sizeof(path), INCIDENTS "/%s/ack", id);
    assert_int_equal(request_as(&w, 0, "bob", "POST", path, ack)->status, 200);
    assert_followups(&w, 10 * MS_PER_S, "sms@0:acknowledged ");
    assert_non_null(strstr(w.last_body, "\"by\":\"bob\""));
    fire(&w, "DiskFull", false);
    assert_followups(&w, MS_PER_H, "sms@0:resolved ");
    teardown(&w);
}

/* A failed follow-up is retried regardless of how long the edge has been running. */
static void failed_followup_is_retried(void **state)
{
    const struct driver_send *s;
    struct driver *d;
    struct world w;
    char path[80], id[STANDBY_ID_N + 1];

    (void)state;
    setup(&w, 1, FEDERATION WITH_ACK_FOLLOWUPS);
    run(&w, 2 * MS_PER_H);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 2 * MS_PER_MIN, "sms@0 ");
    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    (void)snprintf(path, sizeof(path), INCIDENTS "/%s/ack", id);
    w.sms_hangs = true;
    assert_int_equal(request_as(&w, 0, "bob", "POST", path, "{\"user\":\"\"}")->status, 200);
    run(&w, 10 * MS_PER_S);
    d = cluster_net_node(w.net, 0);
    s = driver_open_send(d, 0);
    assert_non_null(strstr(s->body.p, "acknowledged"));
    driver_deliver(d, s->id, 503);
    w.sms_hangs = false;
    assert_followups(&w, MS_PER_MIN, "sms@0:acknowledged ");
    teardown(&w);
}

/* The alert resolves while the page is still waiting for a slow receiver. */
static void possibly_delivered_page_gets_a_resolved_followup(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    set_partitioned(&w, true);
    w.sms_hangs = true;
    fire(&w, "DiskFull", true);
    run(&w, 50 * MS_PER_S);
    assert_non_null(driver_open_send(cluster_net_node(w.net, 0), 0));
    fire(&w, "DiskFull", false);
    run(&w, 3 * MS_PER_S);
    w.sms_hangs = false;
    assert_followups(&w, STANDBY_REOPEN_MS + MS_PER_MIN, "sms@0:resolved ");
    assert_string_equal(w.pages, "sms@0 "); /* R12: the request has continued until its response. */
    teardown(&w);
}

static void global_ack_is_followed_up_after_the_partition_ends(void **state)
{
    struct world w;
    char text[400];

    (void)state;
    setup(&w, 1, FEDERATION WITH_ACK_FOLLOWUPS);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, MS_PER_MIN, "sms@0 ");
    set_partitioned(&w, false);
    run(&w, MS_PER_MIN);
    (void)snprintf(text, sizeof(text),
                   ",\"state\":\"acknowledged\",\"acks\":[{\"id\":\"a1\",\"user\":\"ann\","
                   "\"at_ms\":%lld}]%s",
                   (long long)cluster_net_node(w.net, 0)->now.wall_ms, standby_member());
    send_mirror(&w, text);
    assert_followups(&w, 30 * MS_PER_S, "sms@0:acknowledged ");
    assert_non_null(strstr(w.last_body, "\"by\":\"ann\""));
    teardown(&w);
}

static void last_edge_that_paged_sends_the_followup(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 2, FEDERATION "standby: {steps: [{notify: [{receiver: sms}], delay: 5m}]}\n");
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS + 5 * MS_PER_S, "sms@0 ");
    cluster_net_pause(w.net, 0, true);
    w.down[0] = true;
    assert_paged(&w, 5 * MS_PER_MIN, "sms@1 ");
    cluster_net_pause(w.net, 0, false);
    w.down[0] = false;
    run(&w, 30 * MS_PER_S);
    fire(&w, "DiskFull", false);
    assert_followups(&w, MS_PER_H, "sms@1:resolved ");
    teardown(&w);
}

static void paged_receivers_are_remembered_across_a_restart(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, MS_PER_MIN, "sms@0 ");
    cluster_net_kill(w.net, 0);
    cluster_net_start(w.net, 0);
    run(&w, MS_PER_MIN);
    fire(&w, "DiskFull", false);
    assert_followups(&w, 20 * MS_PER_MIN, "sms@0:resolved ");
    teardown(&w);
}

/* Advances the time while every request times out. */
static void lose_responses(struct world *w, int64_t ms)
{
    struct driver *d = cluster_net_node(w->net, 0);
    struct engine_delivery lost = {.outcome = SEND_AMBIGUOUS, .retry_after_ms = -1};
    const struct driver_send *s;

    for (w->sms_hangs = true; ms > 0; ms -= 100) {
        run(w, 100);
        while ((s = driver_open_send(d, 0)) != NULL) {
            lost.send_id = s->id;
            driver_deliver_full(d, &lost);
        }
    }
    w->sms_hangs = false;
}

static void a_reopened_followup_without_a_response_is_resolved(void **state UNUSED)
{
    struct world w;

    setup(&w, 1, FEDERATION STANDBY);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 6 * MS_PER_MIN, "sms@0 boss@0 ");
    fire(&w, "DiskFull", false);
    assert_followups(&w, 30 * MS_PER_S, "sms@0:resolved boss@0:resolved ");
    fire(&w, "DiskFull", true);
    lose_responses(&w, MS_PER_MIN);
    fire(&w, "DiskFull", false);
    lose_responses(&w, 10 * MS_PER_S);
    run(&w, 6 * MS_PER_MIN);
    assert_contains(w.followups, "sms@0:resolved ");
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_paged_receiver_gets_one_resolved_followup),
        cmocka_unit_test(failed_followup_is_retried),
        cmocka_unit_test(possibly_delivered_page_gets_a_resolved_followup),
        cmocka_unit_test(reopened_incident_pages_once_and_then_flaps_quietly),
        cmocka_unit_test(slower_integration_gets_only_the_page_for_a_reopening),
        cmocka_unit_test(reopening_during_the_resolved_notification_pages_once),
        cmocka_unit_test(an_ack_ends_with_the_resolved_notification),
        cmocka_unit_test(new_incident_does_not_count_as_flapping),
        cmocka_unit_test(resolved_followup_is_sent_after_the_partition_ends),
        cmocka_unit_test(ack_followup_is_sent_with_send_acknowledged),
        cmocka_unit_test(global_ack_is_followed_up_after_the_partition_ends),
        cmocka_unit_test(last_edge_that_paged_sends_the_followup),
        cmocka_unit_test(paged_receivers_are_remembered_across_a_restart),
        cmocka_unit_test(a_reopened_followup_without_a_response_is_resolved),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
