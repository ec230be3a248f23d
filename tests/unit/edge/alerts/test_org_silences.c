/* Tests that the edge turns the global silences that it receives from a global node into ordinary
 * local silences. */
#include "tests/unit/edge/uplink_world.h"

#define ID "0f7b1c6e-5a4d-4c5e-9f54-0d6e6a1b2c3d"
#define BODY(sets, gone, updated, ends) \
    "{\"v\":1,\"id\":\"" ID "\",\"sets\":[[[\"=\",\"alertname\",\"Down\"]]],\"starts_ms\":0," \
    "\"ends_ms\":" ends ",\"updated_us\":" updated \
    ",\"created_by\":\"alice\",\"comment\":\"disks\"," \
    "\"whole\":true,\"at_edges\":[" sets "],\"gone\":[" gone "]}"
#define LATER "2000000000000"
#define IN_AN_HOUR "1767229200000" /* one hour after the edge's clock starts */

/* Makes g1 send `body` as the next version of the global silence, and lets the edge process it. */
static void send_down(struct world *w, const char *body)
{
    struct fake_global *g = &w->g[0];
    struct json_writer j;
    struct buf b;

    free(g->mirrors);
    buf_init(&b, 0);
    json_writer_init(&j, &b);
    json_open_array(&j);
    json_open_object(&j);
    json_put_str(&j, "incident", STR("silence/" ID));
    json_put_str(&j, "origin", STR("g1"));
    json_put_u64(&j, "epoch", 1);
    json_put_u64(&j, "ver", ++g->mirrors_upto);
    json_put_str(&j, "body", str_from(body));
    json_put_str(&j, "mac",
                 STR("0000000000000000000000000000000000000000000000000000000000000000"));
    json_close_object(&j);
    json_close_array(&j);
    g->directive_epoch = 1;
    g->mirrors = xstrndup(b.p, b.n);
    buf_clear(&b);
    run(w, 30 * MS_PER_S);
}

static const char *listed(struct world *w, const char *state)
{
    char query[64];

    (void)snprintf(query, sizeof(query), "active=%s&expired=%s&pending=false",
                   state[0] == 'a' ? "true" : "false", state[0] == 'e' ? "true" : "false");
    return edge_ask(&w->d, "GET", "/api/v2/silences", query, "")->body.p;
}

static void sets_are_ordinary_silences(void **state)
{
    struct world w;
    const char *list;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    send_down(&w, BODY("[[\"=\",\"alertname\",\"Down\"],[\"=\",\"site\",\"fra1\"]],"
                       "[[\"=\",\"alertname\",\"Up\"],[\"=\",\"site\",\"ams1\"]],"
                       "[[\"=~\",\"site\",\"fra.*\"]]",
                       "", "5", LATER));
    list = listed(&w, "active");
    assert_non_null(strstr(list, "\"createdBy\":\"alice\""));
    assert_non_null(strstr(list, "\"comment\":\"disks\""));
    assert_non_null(strstr(list, "\"value\":\"Down\""));
    /* A set that matches only on the site silences every alert that has a name. */
    assert_non_null(strstr(list, "\"value\":\".+\""));
    assert_null(strstr(list, "\"value\":\"Up\"")); /* The set for another site is ignored. */
    assert_null(strstr(list, "\"name\":\"site\""));
    edge_restart(&w.d, AM, w.fed);
    assert_non_null(strstr(listed(&w, "active"), "\"value\":\"Down\""));
    teardown(&w);
}

static void the_newest_version_holds(void **state)
{
    struct world w;
    char id[64];

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    send_down(&w, BODY("[[\"=\",\"alertname\",\"Down\"]]", "", "5", LATER));
    (void)snprintf(id, sizeof(id), "\"%.36s\"", strstr(listed(&w, "active"), "\"id\":\"") + 6);
    /* Replace the matcher set, as happens when the silence's teams change. The local silence of the
     * old set must expire only when its ID is listed in "gone". */
    send_down(&w, BODY("[[\"=\",\"alertname\",\"Other\"]]", "\"11111111-1111\"", "6", LATER));
    assert_non_null(strstr(listed(&w, "active"), id)); /* Its ID was not listed in "gone". */
    {
        char body[1024];

        (void)snprintf(body, sizeof(body),
                       BODY("[[\"=\",\"alertname\",\"Other\"]]", "%s", "7", LATER), id);
        send_down(&w, body);
    }
    assert_null(strstr(listed(&w, "active"), id));
    assert_non_null(strstr(listed(&w, "expired"), id));
    /* Restoring the original set reactivates its silence. */
    send_down(&w, BODY("[[\"=\",\"alertname\",\"Down\"]]", "", "8", LATER));
    assert_non_null(strstr(listed(&w, "active"), id));
    /* The author expires the global silence. */
    send_down(&w, BODY("[[\"=\",\"alertname\",\"Down\"]]", "", "9", "1000"));
    assert_null(strstr(listed(&w, "active"), id));
    teardown(&w);
}

/* Simulates an upgrade from an edge version that relayed global silences without applying them. */
static void what_was_carried_is_taken_at_the_start(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    send_down(&w, BODY("[[\"=\",\"alertname\",\"Down\"]]", "", "5", LATER));
    for (size_t i = 0; i < w.d.rows.n; i++) {
        /* Erase the local silences, because the old version did not create them. */
        if (w.d.rows.v[i].kind == EDGE_ROW_SILENCE)
            w.d.rows.v[i].value.n = 0;
    }
    edge_restart(&w.d, AM, w.fed);
    assert_non_null(strstr(listed(&w, "active"), "\"value\":\"Down\""));
    teardown(&w);
}

static void what_is_not_understood_silences_nothing(void **state)
{
    static const char *const bodies[] = {
        "{}",
        "{\"v\":2}",
        BODY("[[\"=\",\"alertname\"]]", "", "5", LATER),
        BODY("[[\"=~\",\"alertname\",\"(\"]]", "", "5", LATER),
        BODY("5", "", "5", LATER),
        BODY("", "5", "5", LATER),
    };
    struct world w;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    for (size_t i = 0; i < ARRAY_SIZE(bodies); i++) {
        send_down(&w, bodies[i]);
        assert_string_equal(listed(&w, "active"), "[]\n");
    }
    teardown(&w);
}

static bool is_team_told(const struct world *w)
{
    for (size_t i = 0; i < driver_open_sends(&w->d); i++) {
        if (strstr(driver_open_send(&w->d, i)->url.p, "team.example") != NULL)
            return true;
    }
    return false;
}

/* When the silence expires, the notification is sent long before the group's next regular flush. */
static void what_still_fires_at_its_end_is_told_soon(void **state)
{
    (void)state;
    for (int by_hand = 0; by_hand < 2; by_hand++) {
        struct world w;

        setup(&w, FED);
        run(&w, 100);
        send_down(&w, BODY("[[\"=\",\"alertname\",\"Down\"]]", "", "5", IN_AN_HOUR));
        assert_int_equal(post(&w, 0, 1, true), 200);
        run(&w, 58 * MS_PER_MIN);
        assert_false(is_team_told(&w));
        if (by_hand == 1)
            send_down(&w, BODY("[[\"=\",\"alertname\",\"Down\"]]", "", "9", "1000"));
        else
            run(&w, 2 * MS_PER_MIN);
        run(&w, MS_PER_S);
        assert_true(is_team_told(&w));
        teardown(&w);
    }
}

/* Returns the time at which the in-flight long poll was sent, or 0 if there is none. */
static int64_t polls_since(const struct world *w)
{
    for (size_t i = 0; i < w->d.sends.n; i++) {
        const struct driver_send *s = &w->d.sends.v[i];

        if (!s->done && !s->cancelled && strstr(s->url.p, "/directives?") != NULL)
            return s->at_mono_ms;
    }
    return 0;
}

/* After a partition the edge sends a new long poll, because the response to the previous one may
 * have been lost. */
static void a_site_that_was_cut_off_asks_anew(void **state)
{
    struct world w;
    int64_t cut_ms;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    assert_int_not_equal(polls_since(&w), 0);
    cut_ms = w.d.now.mono_ms;
    w.g[0].mood = FAKE_DEAF;
    run(&w, 12 * MS_PER_S);
    assert_true(polls_since(&w) <= cut_ms);
    w.g[0].mood = FAKE_WELL;
    run(&w, 3 * MS_PER_S);
    assert_true(polls_since(&w) > cut_ms);
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sets_are_ordinary_silences),
        cmocka_unit_test(the_newest_version_holds),
        cmocka_unit_test(what_was_carried_is_taken_at_the_start),
        cmocka_unit_test(what_still_fires_at_its_end_is_told_soon),
        cmocka_unit_test(a_site_that_was_cut_off_asks_anew),
        cmocka_unit_test(what_is_not_understood_silences_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
