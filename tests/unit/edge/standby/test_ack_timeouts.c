/* Tests standby in combination with acknowledgement timeouts, reloads and the loss of an edge. */
#include "tests/lib/edge_setup.h"
#include "tests/unit/edge/standby_world.h"

static void acknowledge(struct world *w, size_t edge, const char *id)
{
    char path[120];

    (void)snprintf(path, sizeof(path), INCIDENTS "/%s/ack", id);
    assert_int_equal(request_as(w, edge, "mia", "POST", path, "")->status, 200);
}

static void ack_from_the_global_tier_times_out(void **state)
{
    (void)state;
    for (size_t edges = 1; edges <= 2; edges++) {
        char mirror[300];
        struct world w;

        setup(&w, edges, FEDERATION STANDBY);
        fire(&w, "DiskFull", true);
        run(&w, 2 * MS_PER_S);
        (void)snprintf(mirror, sizeof(mirror),
                       ",\"next_ms\":-1,\"ack_timeout_ms\":180000,"
                       "\"acks\":[{\"id\":\"a1\",\"at_ms\":%lld}]%s",
                       (long long)cluster_net_node(w.net, 0)->now.wall_ms, standby_member());
        for (size_t i = 0; i < edges; i++)
            send_mirror_to(&w, i, mirror);
        run(&w, 3 * MS_PER_S);
        set_partitioned(&w, true);
        assert_paged(&w, 175 * MS_PER_S, "");
        assert_paged(&w, 10 * MS_PER_S, "sms@0 ");
        assert_null(
            strstr(request_as(&w, edges - 1, NULL, "GET", INCIDENTS, "")->body.p, "acked_by"));
        assert_paged(&w, 5 * MS_PER_MIN, "boss@0 ");

        /* An ack at the edge also uses the timeout of the incident's policy. */
        acknowledge(&w, edges - 1, INCIDENT);
        assert_paged(&w, 175 * MS_PER_S, "");
        assert_paged(&w, 10 * MS_PER_S, "sms@0 ");
        teardown(&w);
    }
}

static void ack_on_standby_times_out_and_the_steps_start_again(void **state)
{
    char id[STANDBY_ID_N + 1];
    struct world w;

    (void)state;
    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    setup(&w, 2, FEDERATION STANDBY "  ack_timeout: 20m\n");
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS + 5 * MS_PER_S, "sms@0 ");
    acknowledge(&w, 1, id);
    assert_paged(&w, 10 * MS_PER_MIN, "");
    cluster_net_kill(w.net, 0);
    cluster_net_start(w.net, 0);
    assert_paged(&w, 595 * MS_PER_S, "");
    assert_paged(&w, 15 * MS_PER_S, "sms@0 ");
    assert_paged(&w, 280 * MS_PER_S, "");
    assert_paged(&w, 20 * MS_PER_S, "boss@0 ");
    teardown(&w);
}

static const struct standby *standby_of(struct world *w, size_t i)
{
    return edge_standby(edge_of(cluster_net_node(w->net, i)->engine));
}

static void revoked_ack_stays_revoked_in_the_next_partition(void **state)
{
    char id[STANDBY_ID_N + 1], mirror[300];
    struct world w;

    (void)state;
    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    setup(&w, 2, FEDERATION STANDBY);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS + 5 * MS_PER_S, "sms@0 ");
    acknowledge(&w, 1, id);
    (void)snprintf(
        mirror, sizeof(mirror),
        ",\"next_ms\":180000,\"acks\":[{\"id\":\"%s\",\"user\":\"alice\"}],\"revoked\":[\"%s\"]%s",
        standby_find(standby_of(&w, 1), str_from(id))->r.ack.id,
        standby_find(standby_of(&w, 1), str_from(id))->r.ack.id, standby_member());
    set_partitioned(&w, false);
    run(&w, 2 * MS_PER_MIN);
    for (size_t i = 0; i < w.n; i++)
        send_mirror_to(&w, i, mirror);
    run(&w, 20 * MS_PER_S);
    w.g[0].mode = FAKE_DROPS_REQUESTS;
    run(&w, 9 * MS_PER_S); /* The edges go on standby at different times. */
    set_partitioned(&w, true);
    assert_paged(&w, 3 * MS_PER_MIN, "sms@0 ");
    teardown(&w);
}

static void new_ack_from_another_edge_replaces_an_expired_one(void **state)
{
    char id[STANDBY_ID_N + 1];
    struct world w;

    (void)state;
    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    setup(&w, 2, FEDERATION STANDBY "  ack_timeout: 2m\n");
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS + 5 * MS_PER_S, "sms@0 ");
    acknowledge(&w, 0, id);
    assert_paged(&w, 150 * MS_PER_S, "sms@0 ");
    /* This triggers a review of the alerts, so the next review is briefly delayed. */
    fire(&w, "Other", true);
    run(&w, 100);
    acknowledge(&w, 0, id);
    run(&w, 5 * MS_PER_S);
    assert_int_equal(standby_of(&w, 1)->count.steps, 0);
    teardown(&w);
}

static void reload_does_not_pause_standby(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    set_partitioned(&w, true);
    run(&w, LAPSE_MS + 5 * MS_PER_S);
    edge_reconfigure(cluster_net_node(w.net, 0), AM, FEDERATION STANDBY);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 2 * MS_PER_S, "sms@0 ");
    assert_int_equal(standby_of(&w, 0)->count.begun, 1);
    teardown(&w);
}

/* The second edge needs some time to notice that the granting edge has stopped reporting. */
static void losing_the_granting_edge_does_not_pause_standby(void **state)
{
    (void)state;
    for (int64_t phase_s = 0; phase_s < 10; phase_s += 3) {
        for (int64_t after_s = 0; after_s < 21; after_s += 4) {
            struct world w;

            setup(&w, 2, FEDERATION STANDBY);
            run(&w, phase_s * MS_PER_S);
            w.g[0].mode = w.g[1].mode = FAKE_UNREACHABLE;
            run(&w, after_s * MS_PER_S);
            cluster_net_partition(w.net, 0, true);
            run(&w, 90 * MS_PER_S);
            assert_true(standby_of(&w, 1)->on);
            assert_int_equal(standby_of(&w, 1)->count.begun, 1);
            teardown(&w);
        }
    }
}

static void restarting_one_edge_does_not_pause_standby_at_the_other(void **state)
{
    (void)state;
    for (size_t restarted = 0; restarted < 2; restarted++) {
        struct world w;

        setup(&w, 2, FEDERATION STANDBY);
        set_partitioned(&w, true);
        run(&w, 2 * MS_PER_MIN);
        cluster_net_kill(w.net, restarted);
        cluster_net_start(w.net, restarted);
        run(&w, 2 * MS_PER_MIN);
        assert_true(standby_of(&w, 1 - restarted)->on);
        assert_int_equal(standby_of(&w, 1 - restarted)->count.begun, 1);
        teardown(&w);
    }
}

/* The mirror has no stream position for the edge's current epoch, as happens after a restore. The
 * forced resolve therefore has to identify the alert by name. */
static void forced_resolve_applies_by_name_after_a_restore(void **state)
{
    (void)state;
    for (int is_same = 0; is_same < 2; is_same++) {
        struct label labels[] = {{STR("alertname"), STR("DiskFull")},
                                 {STR("severity"), STR("critical")}};
        uint64_t fp = labels_fingerprint((struct labels){labels, ARRAY_SIZE(labels)});
        int64_t starts_wall_ms = INT64_C(1767139200000) + (is_same ? 0 : 1);
        char mirror[200];
        struct world w;

        (void)snprintf(mirror, sizeof(mirror),
                       ",\"next_ms\":0,\"forced\":true,\"known\":{},\"forced_alerts\":[\"%016lx\"]",
                       standby_site_firing_id(STR("fra1"), fp, starts_wall_ms));
        fire_and_partition(&w, mirror);
        assert_paged(&w, LAPSE_MS + 5 * MS_PER_S, is_same ? "" : "sms@0 ");
        teardown(&w);
    }
}

static void ack_covers_an_alert_that_reaches_the_other_edge_later(void **state)
{
    char id[STANDBY_ID_N + 1];
    struct world w;
    const char *again =
        "[{\"labels\":{\"alertname\":\"DiskFull\",\"severity\":\"critical\"},"
        "\"startsAt\":\"2025-12-31T02:00:00Z\",\"endsAt\":\"2027-01-01T00:00:00Z\"}]";

    (void)state;
    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    setup(&w, 2, FEDERATION STANDBY);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS + 5 * MS_PER_S, "sms@0 ");
    fire(&w, "DiskFull", false);
    run(&w, 6 * MS_PER_MIN);
    (void)driver_request(cluster_net_node(w.net, 0), "POST", "/api/v2/alerts", "", again);
    assert_paged(&w, 10 * MS_PER_S, "sms@0 ");
    acknowledge(&w, 0, id);
    run(&w, 30 * MS_PER_S);
    (void)driver_request(cluster_net_node(w.net, 1), "POST", "/api/v2/alerts", "", again);
    run(&w, 5 * MS_PER_S);
    fire(&w, "Other", true); /* This triggers another review of the alerts. */
    assert_paged(&w, MS_PER_MIN, "sms@0 ");
    teardown(&w);
}

static void a_senders_ack_ends_with_its_timeout_or_the_next_trigger(void **state)
{
    static const char query[] = "apiKey=abc&identifierType=alias",
                      alert[] = "{\"alias\":\"a\",\"message\":\"Down\"}";
    struct driver *d;
    struct world w;

    (void)state;
    setup(&w, 1,
          FEDERATION STANDBY
          "  ack_timeout: 7m\n"
          "senders:\n- {name: tool, on_acknowledge: acknowledge, key_hashes: "
          "['sha256:ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad']}\n");
    d = cluster_net_node(w.net, 0);
    set_partitioned(&w, true);
    (void)driver_request(d, "POST", "/v2/alerts", query, alert);
    assert_paged(&w, LAPSE_MS, "sms@0 ");
    (void)driver_request(d, "POST", "/v2/alerts/a/acknowledge", query, "{}");
    assert_paged(&w, MS_PER_MIN, "");
    (void)driver_request(d, "POST", "/v2/alerts", query, alert);
    assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
    (void)driver_request(d, "POST", "/v2/alerts/a/acknowledge", query, "{}");
    assert_paged(&w, 7 * MS_PER_MIN - MS_PER_S, "");
    assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
    assert_paged(&w, 5 * MS_PER_MIN, "boss@0 ");
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ack_from_the_global_tier_times_out),
        cmocka_unit_test(ack_on_standby_times_out_and_the_steps_start_again),
        cmocka_unit_test(revoked_ack_stays_revoked_in_the_next_partition),
        cmocka_unit_test(new_ack_from_another_edge_replaces_an_expired_one),
        cmocka_unit_test(reload_does_not_pause_standby),
        cmocka_unit_test(losing_the_granting_edge_does_not_pause_standby),
        cmocka_unit_test(restarting_one_edge_does_not_pause_standby_at_the_other),
        cmocka_unit_test(forced_resolve_applies_by_name_after_a_restore),
        cmocka_unit_test(ack_covers_an_alert_that_reaches_the_other_edge_later),
        cmocka_unit_test(a_senders_ack_ends_with_its_timeout_or_the_next_trigger),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
