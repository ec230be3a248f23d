/* Tests that the answers and pages for one host do not hide another host on standby (M2 to M4). */
#include "tests/unit/edge/standby_hosts.h"

#include "edge/core/spool/spool_query.h"

#define FOR(duration) "{\"duration\":\"" duration "\"}"

/* Checks that the first step is paged at that time, and that the page leads with the host. */
static void assert_host_pages_at(struct world *w, const char *host, int64_t at_ms)
{
    static const char label[] = "\"instance\":\"";

    assert_first_page_at(w, at_ms);
    assert_memory_equal(strstr(w->last_body, label) + strlen(label), host, strlen(host));
}

static void a_snooze_belongs_to_its_own_host(void **state UNUSED)
{
    static const struct {
        const char *federation, *verb, *body;
        int64_t second_ms; /* When the second host pages again, or 0. */
    } cases[] = {
        {FEDERATION LINKED "  ack_timeout: 3m\n", "ack", "", 3 * MS_PER_MIN},
        {FEDERATION LINKED, "snooze", FOR("2m"), 2 * MS_PER_MIN},
        {FEDERATION LINKED, "ack", "", 0},
    };

    for (size_t n = 0; n < 2 * ARRAY_SIZE(cases); n++) {
        int64_t snoozed_ms, answered_ms;
        struct world w;

        start_standby(&w, cases[n / 2].federation);
        fire(&w, HOST("a"), true);
        assert_paged(&w, 3 * MS_PER_S, "sms@0 ");
        snoozed_ms = wall_ms(&w);
        act(&w, "snooze", FOR("15m"));
        run(&w, 10 * MS_PER_S);
        fire(&w, HOST("b"), true);
        assert_paged(&w, 3 * MS_PER_S, "sms@0 ");
        answered_ms = wall_ms(&w);
        act(&w, cases[n / 2].verb, cases[n / 2].body);
        if (n % 2 == 1)
            restart_all(&w);
        if (cases[n / 2].second_ms > 0) {
            assert_host_pages_at(&w, "b", answered_ms + cases[n / 2].second_ms);
            assert_paged(&w, 5 * MS_PER_MIN, "boss@0 ");
            fire(&w, HOST("b"), false);
        }
        assert_host_pages_at(&w, "a", snoozed_ms + 15 * MS_PER_MIN);
        teardown(&w);
    }
}

static void a_long_pause_begins_a_new_run(void **state UNUSED)
{
    for (int restarts = 0; restarts <= 1; restarts++) {
        char key[KEY_MAX];
        int64_t ends_ms;
        struct world w;

        page_first_host(&w, key);
        ends_ms = wall_ms(&w) + 20 * MS_PER_MIN;
        silence(&w, "a", 20 * MS_PER_MIN);
        assert_paged(&w, 17 * MS_PER_MIN, "");
        if (restarts)
            restart_all(&w);
        assert_host_pages_at(&w, "a", ends_ms);
        assert_paged(&w, 5 * MS_PER_MIN, "boss@0 ");
        teardown(&w);
    }
}

static void a_later_snooze_extends_or_deliberately_shortens_a_snooze(void **state UNUSED)
{
    for (int shortens = 0; shortens <= 1; shortens++) {
        char key[KEY_MAX];
        struct world w;

        page_first_host(&w, key);
        act(&w, "snooze", FOR("5m"));
        run(&w, 10 * MS_PER_S);
        fire(&w, HOST("b"), true);
        assert_paged(&w, 3 * MS_PER_S, "sms@0 ");
        act(&w, "snooze", FOR("10m"));
        if (shortens)
            act(&w, "snooze", FOR("1m"));
        fire(&w, HOST("b"), false);
        assert_host_pages_at(&w, "a", wall_ms(&w) + (shortens ? 1 : 10) * MS_PER_MIN);
        teardown(&w);
    }
}

static void a_snooze_ends_during_a_gap_of_its_host(void **state UNUSED)
{
    char key[KEY_MAX];
    struct world w;

    page_first_host(&w, key);
    act(&w, "snooze", FOR("2m"));
    run(&w, 10 * MS_PER_S);
    fire(&w, HOST("b"), true);
    assert_paged(&w, 3 * MS_PER_S, "sms@0 ");
    act(&w, "ack", "");
    fire(&w, HOST("a"), false);
    assert_paged(&w, 3 * MS_PER_MIN, "");
    fire(&w, HOST("c"), true);
    await_link(&w, 3 * MS_PER_S, key);
    assert_int_equal(answer(&w, 0, key), 200);
    run(&w, 10 * MS_PER_S);
    fire(&w, HOST("a"), true);
    assert_host_pages_at(&w, "a", wall_ms(&w));
    teardown(&w);
}

static void global_answers_end_separately_for_each_host(void **state UNUSED)
{
    static const char *const second[] = {"", ",\"snooze_ms\":120000,\"only_extends\":true"};

    for (size_t n = 0; n < ARRAY_SIZE(second); n++) {
        const char *stream;
        char mirror[500];
        struct world w;
        int64_t at_ms;

        setup(&w, 1, FEDERATION LINKED);
        fire(&w, HOST("a"), true);
        fire(&w, HOST("b"), true);
        run(&w, 2 * MS_PER_S);
        at_ms = wall_ms(&w);
        stream =
            spool_stream(uplink_spool(edge_uplink(edge_of(cluster_net_node(w.net, 0)->engine)))).p;
        (void)snprintf(
            mirror, sizeof(mirror),
            ",\"next_ms\":-1,\"ack_timeout_ms\":180000,\"acks\":["
            "{\"id\":\"a1\",\"at_ms\":%ld,\"known\":{\"%s\":[1,1]},\"snooze_ms\":600000},"
            "{\"id\":\"a2\",\"at_ms\":%ld,\"known\":{\"%s\":[1,2]}%s}]%s",
            at_ms, stream, at_ms, stream, second[n], standby_member());
        send_mirror(&w, mirror);
        run(&w, 3 * MS_PER_S);
        set_partitioned(&w, true);
        assert_host_pages_at(&w, "b", at_ms + (n == 0 ? 3 : 2) * MS_PER_MIN);
        fire(&w, HOST("b"), false);
        assert_host_pages_at(&w, "a", at_ms + 10 * MS_PER_MIN);
        teardown(&w);
    }
}

static void a_host_does_not_join_a_run_whose_hosts_have_recovered(void **state UNUSED)
{
    char key[KEY_MAX];
    struct world w;

    page_first_host(&w, key);
    act(&w, "ack", "");
    run(&w, 10 * MS_PER_S);
    fire(&w, HOST("b"), true);
    assert_paged(&w, 6 * MS_PER_MIN, "sms@0 boss@0 ");
    fire(&w, HOST("b"), false);
    assert_paged(&w, 6 * MS_PER_MIN, "");
    fire(&w, HOST("c"), true);
    assert_host_pages_at(&w, "c", wall_ms(&w));
    teardown(&w);
}

static void the_first_step_is_paged_when_only_unnamed_hosts_remain(void **state UNUSED)
{
    for (int is_silenced = 0; is_silenced <= 1; is_silenced++) {
        int64_t began_ms, joined_ms;
        char key[KEY_MAX];
        struct world w;

        page_first_host(&w, key);
        began_ms = wall_ms(&w);
        assert_paged(&w, 6 * MS_PER_MIN, "boss@0 ");
        joined_ms = wall_ms(&w);
        fire(&w, HOST("b"), true);
        run(&w, 5 * MS_PER_S);
        if (is_silenced)
            silence(&w, "a", MS_PER_H);
        else
            fire(&w, HOST("a"), false);
        assert_host_pages_at(&w, "b", joined_ms + 30 * MS_PER_S);

        /* Both edges keep the spacing until the host has failed for 4 minutes, also after a
         * restart, and the run keeps its place. */
        joined_ms = wall_ms(&w);
        fire(&w, HOST("c"), true);
        run(&w, 5 * MS_PER_S);
        fire(&w, HOST("b"), false);
        if (is_silenced)
            restart_all(&w);
        assert_host_pages_at(&w, "c", joined_ms + 4 * MS_PER_MIN);
        assert_host_pages_at(&w, "c", began_ms + 15 * MS_PER_MIN);
        teardown(&w);
    }
}

static void a_step_about_only_unnamed_hosts_also_pages_the_first_step(void **state UNUSED)
{
    char key[KEY_MAX];
    struct world w;

    page_first_host(&w, key);
    assert_paged(&w, 280 * MS_PER_S, "");
    fire(&w, HOST("b"), true);
    run(&w, 5 * MS_PER_S);
    fire(&w, HOST("a"), false);
    assert_paged(&w, 5 * MS_PER_MIN, "boss@0 sms@0 ");
    teardown(&w);
}

static void the_forecast_has_the_page_for_an_unnamed_host(void **state UNUSED)
{
    for (int is_late = 0; is_late <= 1; is_late++) {
        const char *steps;
        char key[KEY_MAX];
        struct world w;

        page_first_host(&w, key);
        run(&w, (is_late ? 280 : 10) * MS_PER_S);
        fire(&w, HOST("b"), true);
        run(&w, 3 * MS_PER_S);
        fire(&w, HOST("a"), false);
        run(&w, 3 * MS_PER_S);
        steps = strstr(request_with_key(&w, 0, key, "GET", incident(), "")->body.p,
                       is_late ? "\"steps\":[{\"step\":2," : "\"steps\":[{\"step\":1,");
        assert_non_null(steps);
        assert_non_null(memmem(steps, strcspn(steps, "]"), "\"sms\"", strlen("\"sms\"")));
        teardown(&w);
    }
}

static void an_answer_covers_the_hosts_that_its_view_listed(void **state UNUSED)
{
    for (size_t edge = 0; edge < 2; edge++) {
        char key[KEY_MAX], body[600];
        const char *field;
        struct world w;

        page_first_host(&w, key);
        fire(&w, HOST("b"), true);
        run(&w, 8 * MS_PER_S);
        field = strstr(request_with_key(&w, 0, key, "GET", incident(), "")->body.p, "\"viewed\"");
        assert_non_null(field);
        (void)snprintf(body, sizeof(body), "{%.*s}", (int)strcspn(field, ",}"), field);
        fire(&w, HOST("c"), true);
        assert_int_equal(
            send_with_key(&w, edge, key, "POST", incident(), "/ack", "{\"viewed\":1}")->status,
            400);
        assert_int_equal(send_with_key(&w, edge, key, "POST", incident(), "/ack", body)->status,
                         200);
        assert_paged(&w, 10 * MS_PER_S, "sms@0 ");
        fire(&w, HOST("c"), false);
        assert_paged(&w, QUIET_MS, "");
        teardown(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_snooze_belongs_to_its_own_host),
        cmocka_unit_test(a_long_pause_begins_a_new_run),
        cmocka_unit_test(a_later_snooze_extends_or_deliberately_shortens_a_snooze),
        cmocka_unit_test(a_snooze_ends_during_a_gap_of_its_host),
        cmocka_unit_test(global_answers_end_separately_for_each_host),
        cmocka_unit_test(a_host_does_not_join_a_run_whose_hosts_have_recovered),
        cmocka_unit_test(the_first_step_is_paged_when_only_unnamed_hosts_remain),
        cmocka_unit_test(a_step_about_only_unnamed_hosts_also_pages_the_first_step),
        cmocka_unit_test(the_forecast_has_the_page_for_an_unnamed_host),
        cmocka_unit_test(an_answer_covers_the_hosts_that_its_view_listed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
