/* Tests that a suppressed alert does not affect the pages for other alerts on standby (M9). */
#include "tests/unit/edge/standby_hosts.h"

#include "edge/core/spool/spool_query.h"

#define SILENCE_MS (20 * MS_PER_MIN)

static void fire_hosts(struct world *w, const char *prefix, size_t n, bool firing)
{
    char name[64];

    for (size_t k = 0; k < n; k++) {
        (void)snprintf(name, sizeof(name), HOST("%s%zu"), prefix, k);
        fire(w, name, firing);
    }
}

/* Returns when the silence ends. */
static int64_t fire_silenced_hosts(struct world *w, size_t n)
{
    int64_t ends_ms = wall_ms(w) + SILENCE_MS;

    silence(w, "quiet.*", SILENCE_MS);
    fire_hosts(w, "quiet", n, true);
    assert_paged(w, 5 * MS_PER_S, "");
    return ends_ms;
}

static const char *list(struct world *w, size_t edge)
{
    return request_as(w, edge, "bob", "GET", INCIDENTS, "")->body.p;
}

static void an_answer_leaves_out_a_silenced_host(void **state UNUSED)
{
    for (unsigned n = 0; n < 8; n++) {
        bool by_link = n & 1, recovers = n & 2, restarts = n & 4;
        char key[KEY_MAX];
        struct world w;
        int64_t ends_ms;

        start_standby(&w, FEDERATION LINKED);
        ends_ms = fire_silenced_hosts(&w, 1);
        fire(&w, HOST("b"), true);
        await_link(&w, 3 * MS_PER_S, key);
        if (by_link)
            assert_int_equal(answer(&w, 1, key), 200);
        else
            act(&w, "snooze", "{\"duration\":\"2h\"}");
        fire(&w, HOST("b"), !recovers);
        assert_followups(&w, MS_PER_MIN, recovers ? "sms@0:resolved " : "");
        if (restarts)
            restart_all(&w);
        assert_first_page_at(&w, ends_ms);
        teardown(&w);
    }
}

/* The page is recorded with a cursor, which includes the silenced host's row. */
static void an_answer_to_200_alerts_leaves_out_a_silenced_host(void **state UNUSED)
{
    char key[KEY_MAX];
    struct world w;
    int64_t ends_ms;

    setup(&w, 2, FEDERATION LINKED);
    ends_ms = fire_silenced_hosts(&w, 1);
    set_partitioned(&w, true);
    fire_hosts(&w, "web", 200, true);
    await_link(&w, LAPSE_MS + 5 * MS_PER_S, key);
    assert_int_equal(answer(&w, 1, key), 200);
    run(&w, 5 * MS_PER_S);
    restart_all(&w);
    assert_first_page_at(&w, ends_ms);
    assert_true(strstr(w.last_body, "\"instance\":\"quiet0") ==
                strstr(w.last_body, "\"instance\""));
    fire_hosts(&w, "quiet", 1, false);
    assert_paged(&w, 6 * MS_PER_MIN, "");
    teardown(&w);
}

static void each_outage_pages_and_resolves_beside_silenced_hosts(void **state UNUSED)
{
    struct world w;

    start_standby(&w, FEDERATION LINKED);
    (void)fire_silenced_hosts(&w, 200);
    fire(&w, HOST("b"), true);
    assert_paged(&w, 3 * MS_PER_S, "sms@0 ");
    assert_true(strstr(w.last_body, "\"instance\":\"b") == strstr(w.last_body, "\"instance\""));
    assert_contains(w.last_body, "\"suppressed\":true");
    assert_contains(w.last_body, "\"suppressed_alerts\":200");
    act(&w, "ack", "");
    fire(&w, HOST("b"), false);
    assert_followups(&w, 20 * MS_PER_S, "sms@0:resolved ");
    assert_null(strstr(w.last_body, "quiet"));
    assert_contains(w.last_body, "\"suppressed_alerts\":200");

    fire(&w, HOST("b"), true);
    assert_paged(&w, 3 * MS_PER_S, "sms@0 ");
    act(&w, "ack", "");
    fire(&w, HOST("b"), false);
    run(&w, 4 * MS_PER_MIN);
    fire_hosts(&w, "quiet", 1, false);
    assert_followups(&w, 65 * MS_PER_S, "sms@0:resolved ");
    assert_contains(list(&w, 0), "\"state\":\"triggered\"");
    assert_contains(list(&w, 0), "\"suppressed\":\"silenced\"");
    teardown(&w);
}

static void an_answer_to_a_silenced_host_ends_with_the_incident(void **state UNUSED)
{
    for (int resolves = 0; resolves <= 1; resolves++) {
        char key[KEY_MAX];
        struct world w;

        page_first_host(&w, key);
        fire(&w, HOST("b"), true);
        act(&w, "ack", "");
        silence(&w, resolves ? "a" : "a|b", 2 * MS_PER_MIN);
        fire(&w, HOST("b"), false);
        assert_followups(&w, 110 * MS_PER_S, resolves ? "sms@0:resolved " : "");
        assert_paged(&w, 20 * MS_PER_S, resolves ? "sms@0 " : "");
        teardown(&w);
    }
}

static void a_paged_and_silenced_host_outlasts_only_a_short_gap(void **state UNUSED)
{
    for (int is_short = 0; is_short <= 1; is_short++) {
        char key[KEY_MAX];
        struct world w;

        page_first_host(&w, key);
        act(&w, "ack", "");
        silence(&w, "a", 2 * MS_PER_MIN);
        flap(&w, HOST("a"), (is_short ? 6 : 20) * MS_PER_S);
        assert_followups(&w, MS_PER_MIN, is_short ? "" : "sms@0:resolved ");
        assert_paged(&w, 2 * MS_PER_MIN, is_short ? "" : "sms@0 ");
        teardown(&w);
    }
}

static void only_an_answer_by_id_covers_a_silenced_incident(void **state UNUSED)
{
    for (int by_id = 0; by_id <= 1; by_id++) {
        struct world w;
        char path[80];

        start_standby(&w, FEDERATION LINKED);
        (void)fire_silenced_hosts(&w, 1);
        (void)snprintf(path, sizeof(path), INCIDENTS "/%s/ack", incident());
        assert_int_equal(
            request_as(&w, 0, "bob", "POST", path, "{\"skip_suppressed\":true}")->status, 409);
        if (by_id)
            act(&w, "ack", "");
        else
            assert_contains(request_as(&w, 0, "bob", "POST", INCIDENTS "/acts",
                                       "{\"act\":\"ack\",\"site\":\"fra1\"}")
                                ->body.p,
                            "\"matching\":0");
        run(&w, 5 * MS_PER_S);
        assert_contains(list(&w, 0),
                        by_id ? "\"state\":\"acknowledged\"" : "\"state\":\"triggered\"");
        assert_paged(&w, SILENCE_MS, by_id ? "" : "sms@0 ");
        teardown(&w);
    }
}

static void a_global_answer_does_not_cover_the_host_that_it_left_out(void **state UNUSED)
{
    static const struct {
        const char *ack, *hint;
    } cases[] = {
        {",\"omits_ms\":1", ""},    /* The hint is truncated. */
        {"", ",\"complete\":true"}, /* The silenced host belongs to another incident. */
    };

    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        const struct spool *spool;
        char mirror[400];
        struct world w;
        int64_t ends_ms;

        setup(&w, 1, FEDERATION LINKED);
        ends_ms = fire_silenced_hosts(&w, 1);
        fire(&w, HOST("b"), true);
        run(&w, 2 * MS_PER_S);
        spool = uplink_spool(edge_uplink(edge_of(cluster_net_node(w.net, 0)->engine)));
        (void)snprintf(mirror, sizeof(mirror),
                       ",\"next_ms\":-1,\"acks\":[{\"id\":\"a1\",\"at_ms\":%ld,\"known\":{\"%s\":["
                       "1,%lu]}%s}]%s%s",
                       wall_ms(&w), spool_stream(spool).p, spool_high(spool), cases[n].ack,
                       cases[n].hint, standby_member());
        send_mirror(&w, mirror);
        run(&w, 3 * MS_PER_S);
        set_partitioned(&w, true);
        assert_first_page_at(&w, ends_ms);
        teardown(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_answer_leaves_out_a_silenced_host),
        cmocka_unit_test(an_answer_to_200_alerts_leaves_out_a_silenced_host),
        cmocka_unit_test(each_outage_pages_and_resolves_beside_silenced_hosts),
        cmocka_unit_test(an_answer_to_a_silenced_host_ends_with_the_incident),
        cmocka_unit_test(a_paged_and_silenced_host_outlasts_only_a_short_gap),
        cmocka_unit_test(only_an_answer_by_id_covers_a_silenced_incident),
        cmocka_unit_test(a_global_answer_does_not_cover_the_host_that_it_left_out),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
