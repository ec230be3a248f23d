/* Tests which firings an answer covers on standby (M1 and M3). */
#include "tests/unit/edge/standby_hosts.h"

#include "common/base/text/time_text.h"
#include "edge/core/spool/spool_query.h"

/* Posts DiskFull as Prometheus does. The times are relative to now. */
static void evaluate(struct world *w, size_t edge, int64_t starts_ms, int64_t ends_ms)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct driver *d = cluster_net_node(w->net, edge);
    struct engine_input in = {.kind = ENGINE_REQUEST};

    in.request = (struct engine_request){
        .id = ++d->next_request + 100000,
        .listener = LISTENER_WEB,
        .method = STR("POST"),
        .path = STR("/api/v2/alerts"),
        .content_type = STR("application/json"),
        .user_agent = STR("Prometheus/3.0.0"),
        .body = arena_fmt(a,
                          "[{\"labels\":{\"alertname\":\"DiskFull\",\"severity\":\"critical\"},"
                          "\"startsAt\":\"%s\",\"endsAt\":\"%s\"}]",
                          time_rfc3339_ms(a, d->now.wall_ms + starts_ms).p,
                          time_rfc3339_ms(a, d->now.wall_ms + ends_ms).p)};
    driver_step(d, &in);
}

/* The second alert has a startsAt from before the page. */
static void link_leaves_an_alert_that_arrived_after_its_page(void **state UNUSED)
{
    char key[KEY_MAX];
    struct world w;

    for (size_t n = 0; n < 6; n++) {
        page_first_host(&w, key);
        run(&w, n < 2 ? 0 : MS_PER_MIN);
        fire(&w, HOST("b"), true);
        run(&w, 5 * MS_PER_S);
        if (n >= 4)
            restart_all(&w);
        assert_int_equal(answer(&w, n % 2, key), 200);
        assert_paged(&w, 10 * MS_PER_S, "sms@0 ");
        fire(&w, HOST("b"), false);
        assert_paged(&w, QUIET_MS, "");
        teardown(&w);
    }
}

static void each_link_answers_its_own_page(void **state UNUSED)
{
    char first[KEY_MAX], second[KEY_MAX];
    struct world w;

    page_first_host(&w, first);
    fire(&w, HOST("b"), true);
    assert_paged(&w, 6 * MS_PER_MIN, "boss@0 ");
    await_link(&w, 10 * MS_PER_MIN, second);
    assert_int_equal(answer(&w, 1, first), 200);
    assert_paged(&w, 10 * MS_PER_S, "sms@0 ");
    memcpy(strchr(first, '-'), "-00000001", sizeof("-00000001"));
    assert_int_equal(answer(&w, 1, first), 409);
    assert_int_equal(answer(&w, 1, second), 200);
    assert_paged(&w, QUIET_MS, "");
    teardown(&w);
}

static void link_leaves_an_alert_whose_page_waits_for_a_digest(void **state UNUSED)
{
    char key[KEY_MAX];
    struct world w;

    start_standby(&w, FEDERATION
                  "receivers: [{name: phone, digest: true, webhook_configs: [{url: "
                  "'http://sms.example/'}]}]\n"
                  "standby: {steps: [{notify: [{receiver: phone, user: ann}], delay: 20s}]}\n");
    fire(&w, HOST("a"), true);
    await_link(&w, 5 * MS_PER_S, key);
    fire(&w, "Other", true);
    fire(&w, HOST("b"), true);
    assert_paged(&w, 30 * MS_PER_S, "");
    assert_int_equal(answer(&w, 1, key), 200);
    await_link(&w, 30 * MS_PER_S, key);
    assert_contains(w.last_body, "\"count\":2");
    /* The digest's link in turn leaves an alert that arrived after the digest. */
    fire(&w, "Other", false);
    fire(&w, HOST("c"), true);
    assert_int_equal(answer(&w, 1, key), 200);
    assert_paged(&w, 65 * MS_PER_S, "sms@0 ");
    fire(&w, HOST("c"), false);
    assert_paged(&w, QUIET_MS, "");
    teardown(&w);
}

static void link_covers_a_page_about_many_alerts(void **state UNUSED)
{
    char key[KEY_MAX], name[64];
    struct world w;

    for (size_t edge = 0; edge < 2; edge++) {
        setup(&w, 2, FEDERATION LINKED);
        set_partitioned(&w, true);
        for (int n = 0; n < 2 * STANDBY_ALERT_SET_MAX; n++) {
            (void)snprintf(name, sizeof(name), HOST("%d"), n);
            fire(&w, name, true);
        }
        await_link(&w, MS_PER_MIN, key);
        assert_int_equal(answer(&w, edge, key), 200);
        assert_paged(&w, 6 * MS_PER_MIN, "");
        restart_all(&w);
        assert_paged(&w, 6 * MS_PER_MIN, "");
        fire(&w, HOST("new"), true);
        assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
        teardown(&w);
    }
}

static void link_covers_an_alert_with_another_start_at_each_edge(void **state UNUSED)
{
    char key[KEY_MAX];
    struct world w;

    for (size_t edge = 0; edge < 2; edge++) {
        start_standby(&w, FEDERATION LINKED);
        evaluate(&w, 0, 0, MS_PER_H);
        evaluate(&w, 1, -20 * MS_PER_S, MS_PER_H);
        await_link(&w, 10 * MS_PER_S, key);
        assert_int_equal(answer(&w, edge, key), 200);
        assert_paged(&w, QUIET_MS, "");
        teardown(&w);
    }
}

static void answer_during_or_after_a_gap_counts(void **state UNUSED)
{
    char key[KEY_MAX];
    struct world w;

    for (int during = 0; during < 2; during++) {
        page_first_host(&w, key);
        run(&w, 2 * MS_PER_MIN);
        fire(&w, HOST("a"), false);
        run(&w, 4 * MS_PER_S);
        fire(&w, HOST("a"), !during);
        run(&w, 2 * MS_PER_S);
        assert_int_equal(answer(&w, 1, key), 200);
        run(&w, 2 * MS_PER_S);
        fire(&w, HOST("a"), true);
        assert_paged(&w, STANDBY_REOPEN_MS - 5 * MS_PER_S, "");
        assert_paged(&w, MS_PER_MIN, during ? "sms@0 " : "");
        teardown(&w);
    }
}

static void link_is_rejected_after_its_firings_have_ended(void **state UNUSED)
{
    char old[KEY_MAX], key[KEY_MAX];
    struct world w;

    page_first_host(&w, old);
    flap(&w, HOST("a"), MS_PER_MIN);
    await_link(&w, 10 * MS_PER_S, key);
    assert_int_equal(answer(&w, 0, old), 409);
    assert_int_equal(answer(&w, 1, old), 409);
    /* The incident is flapping now, so its firing outlasts a longer gap. */
    fire(&w, HOST("a"), false);
    run(&w, 2 * MS_PER_MIN);
    assert_contains(request_with_key(&w, 1, key, "GET", incident(), "")->body.p,
                    "\"may_return\":true");
    assert_int_equal(answer(&w, 1, key), 200);
    fire(&w, HOST("a"), true);
    assert_paged(&w, 4 * MS_PER_MIN, "");
    teardown(&w);
}

static void only_a_snooze_covers_a_later_firing_while_other_alerts_fire(void **state UNUSED)
{
    char key[KEY_MAX];
    struct world w;

    for (int snoozed = 0; snoozed < 2; snoozed++) {
        page_first_host(&w, key);
        fire(&w, HOST("b"), true);
        act(&w, snoozed ? "snooze" : "ack", snoozed ? "{\"duration\":\"2h\"}" : "");
        flap(&w, HOST("a"), STANDBY_REOPEN_MS + 5 * MS_PER_S);
        assert_paged(&w, 10 * MS_PER_S, snoozed ? "" : "sms@0 ");
        teardown(&w);
    }
}

static void journal_lists_only_the_answered_firings(void **state UNUSED)
{
    char key[KEY_MAX];
    struct world w;

    page_first_host(&w, key);
    fire(&w, HOST("b"), true);
    assert_int_equal(answer(&w, 0, key), 200);
    set_partitioned(&w, false);
    run(&w, 30 * MS_PER_S);
    for (size_t n = 0; n < w.n; n++) {
        const char *list = strstr(w.g[n].journal, "\"covered\":[");

        assert_non_null(list);
        assert_true(strcspn(list, "]") < strcspn(list, ","));
        assert_null(strstr(w.g[n].journal, "ack_seq"));
    }
    teardown(&w);
}

static void link_acknowledges_after_the_reconnect(void **state UNUSED)
{
    char key[KEY_MAX];
    struct world w;

    for (int has_ended = 0; has_ended < 2; has_ended++) {
        page_first_host(&w, key);
        set_partitioned(&w, false);
        run(&w, STANDBY_RETENTION_MS + 2 * MS_PER_MIN);
        if (has_ended)
            flap(&w, HOST("a"), MS_PER_MIN);
        restart_all(&w);
        assert_int_equal(answer(&w, 1, key), has_ended ? 409 : 202);
        assert_paged(&w, 5 * MS_PER_S, "");
        assert_int_equal(strstr(w.g[0].journal, "\"ack_by\":\"ann_b\"") == NULL, has_ended);
        teardown(&w);
    }
}

/* The peer's review follows the page, and the alert resolves before its next review. */
static void peer_accepts_the_link_for_a_very_short_episode(void **state UNUSED)
{
    char key[KEY_MAX];
    struct world w;

    start_standby(&w, FEDERATION LINKED);
    evaluate(&w, 0, 0, MS_PER_H);
    await_link(&w, 5 * MS_PER_S, key);
    evaluate(&w, 0, -5 * MS_PER_S, 0);
    run(&w, MS_PER_MIN);
    evaluate(&w, 0, 0, MS_PER_H);
    await_link(&w, 200, key);
    evaluate(&w, 1, -200, MS_PER_H);
    for (size_t n = 0; n < w.n; n++)
        evaluate(&w, n, -200, 0);
    assert_int_equal(answer(&w, 1, key), 200);
    run(&w, MS_PER_MIN);
    evaluate(&w, 0, 0, MS_PER_H);
    assert_paged(&w, MS_PER_MIN, "");
    teardown(&w);
}

static void evaluate_at_all(struct world *w, int64_t ends_ms)
{
    for (size_t n = 0; n < w->n; n++)
        evaluate(w, n, 0, ends_ms);
}

static void gap_in_doubt_sends_no_message(void **state UNUSED)
{
    char key[KEY_MAX];
    struct world w;

    for (int restarts = 0; restarts < 2; restarts++) {
        start_standby(&w, FEDERATION LINKED);
        evaluate_at_all(&w, MS_PER_MIN);
        await_link(&w, 5 * MS_PER_S, key);
        assert_int_equal(answer(&w, 1, key), 200);
        run(&w, 3 * MS_PER_MIN);
        assert_null(strstr(request_as(&w, 0, "bob", "GET", INCIDENTS, "")->body.p, "DiskFull"));
        if (restarts)
            restart_all(&w);
        evaluate_at_all(&w, QUIET_MS);
        assert_paged(&w, QUIET_MS + STANDBY_REOPEN_MS - 10 * MS_PER_S, "");
        assert_null(strstr(w.followups, "resolved"));
        run(&w, MS_PER_MIN);
        assert_contains(w.followups, "resolved");
        evaluate_at_all(&w, MS_PER_H);
        assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
        teardown(&w);
    }
}

/* Sends a mirror with `before` and `after` around a list of the edge's first episode. */
static void mirror_first_episode(struct world *w, const char *before, const char *after)
{
    const struct spool *spool =
        uplink_spool(edge_uplink(edge_of(cluster_net_node(w->net, 0)->engine)));
    struct spool_row row;
    char text[500];

    assert_true(spool_next(spool, 1, &row));
    (void)snprintf(text, sizeof(text),
                   "%s{\"%s\":[\"%016lx\",1,%lu,0]}%s,\"complete\":true,\"forced_"
                   "alerts\":[\"%016lx\"]%s",
                   before, spool_stream(spool).p, firing_alert_id(STR("fra1"), row.fp), row.episode,
                   after, standby_site_firing_id(STR("fra1"), row.fp, row.starts_wall_ms),
                   standby_member());
    send_mirror(w, text);
    run(w, 3 * MS_PER_S);
}

/* The site loses contact before the gap or during it. */
static void gap_in_doubt_ends_no_answer_at_the_global_tier(void **state UNUSED)
{
    static const char *const mirrors[][2] = {
        {",\"acks\":[{\"id\":\"a1\",\"known\":{},", "}]"},
        {",\"state\":\"resolved\",\"acks\":[{\"id\":\"a1\",\"known\":{},", "}]"},
        {",\"state\":\"resolved\",\"forced\":true,\"known\":{},", ""}};
    struct world w;

    for (size_t n = 0; n < 2 * ARRAY_SIZE(mirrors); n++) {
        if (n == 2) /* The incident cannot be resolved before the gap. */
            continue;
        setup(&w, 1, FEDERATION STANDBY);
        evaluate_at_all(&w, MS_PER_MIN);
        run(&w, 2 * MS_PER_S);
        char before[200];

        (void)snprintf(before, sizeof(before), "%s\"episodes\":", mirrors[n / 2][0]);
        mirror_first_episode(&w, before, mirrors[n / 2][1]);
        run(&w, n % 2 == 0 ? 0 : MS_PER_MIN);
        set_partitioned(&w, true);
        run(&w, 3 * MS_PER_MIN);
        evaluate_at_all(&w, QUIET_MS);
        assert_paged(&w, QUIET_MS + STANDBY_REOPEN_MS + MS_PER_MIN, "");
        evaluate_at_all(&w, MS_PER_H);
        assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
        teardown(&w);
    }
}

static void unnamed_firing_pages_after_the_global_policy_has_ended(void **state UNUSED)
{
    struct world w;

    for (int has_second = 0; has_second < 2; has_second++) {
        setup(&w, 1, FEDERATION STANDBY);
        fire(&w, HOST("a"), true);
        fire(&w, HOST("b"), has_second);
        run(&w, 2 * MS_PER_S);
        mirror_first_episode(&w, ",\"next_ms\":-1,\"messages\":[[\"ann\",\"\",0,1,", "]]");
        set_partitioned(&w, true);
        assert_paged(&w, MS_PER_MIN, has_second ? "sms@0 " : "");
        teardown(&w);
    }
}

static void resolved_notification_marks_an_alert_that_only_expired(void **state UNUSED)
{
    struct world w;

    for (int expires = 0; expires <= 1; expires++) {
        setup(&w, 1, FEDERATION LINKED);
        set_partitioned(&w, true);
        evaluate(&w, 0, 0, 2 * MS_PER_MIN);
        assert_paged(&w, MS_PER_MIN, "sms@0 ");
        if (!expires)
            evaluate(&w, 0, -MS_PER_MIN, 0);
        assert_followups(&w, 10 * MS_PER_MIN, "sms@0:resolved ");
        assert_int_equal(strstr(w.last_body, "\"expired_alerts\":1") != NULL, expires);
        teardown(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(link_leaves_an_alert_that_arrived_after_its_page),
        cmocka_unit_test(each_link_answers_its_own_page),
        cmocka_unit_test(link_leaves_an_alert_whose_page_waits_for_a_digest),
        cmocka_unit_test(link_covers_a_page_about_many_alerts),
        cmocka_unit_test(link_covers_an_alert_with_another_start_at_each_edge),
        cmocka_unit_test(answer_during_or_after_a_gap_counts),
        cmocka_unit_test(link_is_rejected_after_its_firings_have_ended),
        cmocka_unit_test(only_a_snooze_covers_a_later_firing_while_other_alerts_fire),
        cmocka_unit_test(journal_lists_only_the_answered_firings),
        cmocka_unit_test(peer_accepts_the_link_for_a_very_short_episode),
        cmocka_unit_test(link_acknowledges_after_the_reconnect),
        cmocka_unit_test(gap_in_doubt_sends_no_message),
        cmocka_unit_test(gap_in_doubt_ends_no_answer_at_the_global_tier),
        cmocka_unit_test(unnamed_firing_pages_after_the_global_policy_has_ended),
        cmocka_unit_test(resolved_notification_marks_an_alert_that_only_expired),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
