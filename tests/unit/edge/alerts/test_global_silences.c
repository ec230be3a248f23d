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

/* Makes g1 send `body` as the next version of the origin's mirror, and lets the edge process it. */
static void send_mirror(struct world *w, const char *origin, const char *body)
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
    json_put_str(&j, "origin", str_from(origin));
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

static void send_global_silence(struct world *w, const char *body)
{
    send_mirror(w, "g1", body);
}

static const char *list_silences(struct world *w, const char *state)
{
    char query[64];

    (void)snprintf(query, sizeof(query), "active=%s&expired=%s&pending=false",
                   state[0] == 'a' ? "true" : "false", state[0] == 'e' ? "true" : "false");
    return edge_call_api(&w->d, "GET", "/api/v2/silences", query, "")->body.p;
}

static void matcher_sets_become_local_silences(void **state)
{
    struct world w;
    const char *list;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    send_global_silence(&w, BODY("[[\"=\",\"alertname\",\"Down\"],[\"=\",\"site\",\"fra1\"]],"
                                 "[[\"=\",\"alertname\",\"Up\"],[\"=\",\"site\",\"ams1\"]],"
                                 "[[\"=~\",\"site\",\"fra.*\"]]",
                                 "", "5", LATER));
    list = list_silences(&w, "active");
    assert_non_null(strstr(list, "\"createdBy\":\"alice\""));
    assert_non_null(strstr(list, "\"comment\":\"disks\""));
    assert_non_null(strstr(list, "\"value\":\"Down\""));
    /* A set that matches only on the site silences every alert that has a name. */
    assert_non_null(strstr(list, "\"value\":\".+\""));
    assert_null(strstr(list, "\"value\":\"Up\"")); /* The set for another site is ignored. */
    assert_null(strstr(list, "\"name\":\"site\""));
    edge_restart(&w.d, AM, w.fed);
    assert_non_null(strstr(list_silences(&w, "active"), "\"value\":\"Down\""));
    teardown(&w);
}

static void newest_version_of_a_global_silence_wins(void **state)
{
    struct world w;
    char id[64];

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    send_global_silence(&w, BODY("[[\"=\",\"alertname\",\"Down\"]]", "", "5", LATER));
    (void)snprintf(id, sizeof(id), "\"%.36s\"",
                   strstr(list_silences(&w, "active"), "\"id\":\"") + 6);
    /* Replace the matcher set, as happens when the silence's teams change. The local silence of the
     * old set must expire only when its ID is listed in "gone". */
    send_global_silence(&w,
                        BODY("[[\"=\",\"alertname\",\"Other\"]]", "\"11111111-1111\"", "6", LATER));
    assert_non_null(strstr(list_silences(&w, "active"), id)); /* Its ID was not listed in "gone". */
    {
        char body[1024];

        (void)snprintf(body, sizeof(body),
                       BODY("[[\"=\",\"alertname\",\"Other\"]]", "%s", "7", LATER), id);
        send_global_silence(&w, body);
    }
    assert_null(strstr(list_silences(&w, "active"), id));
    assert_non_null(strstr(list_silences(&w, "expired"), id));
    /* Restoring the original set reactivates its silence. */
    send_global_silence(&w, BODY("[[\"=\",\"alertname\",\"Down\"]]", "", "8", LATER));
    assert_non_null(strstr(list_silences(&w, "active"), id));
    /* The author expires the global silence. */
    send_global_silence(&w, BODY("[[\"=\",\"alertname\",\"Down\"]]", "", "9", "1000"));
    assert_null(strstr(list_silences(&w, "active"), id));
    teardown(&w);
}

static void relayed_global_silences_are_applied_at_startup(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    send_global_silence(&w, BODY("[[\"=\",\"alertname\",\"Down\"]]", "", "5", LATER));
    for (size_t i = 0; i < w.d.rows.n; i++) {
        /* Erase the local silences, so that only the mirror remains. */
        if (w.d.rows.v[i].kind == EDGE_ROW_SILENCE)
            w.d.rows.v[i].value.n = 0;
    }
    edge_restart(&w.d, AM, w.fed);
    assert_non_null(strstr(list_silences(&w, "active"), "\"value\":\"Down\""));
    teardown(&w);
}

static void invalid_global_silence_mutes_nothing(void **state)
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
        send_global_silence(&w, bodies[i]);
        assert_string_equal(list_silences(&w, "active"), "[]\n");
    }
    teardown(&w);
}

static bool is_team_notified(const struct world *w)
{
    for (size_t i = 0; i < driver_open_sends(&w->d); i++) {
        if (strstr(driver_open_send(&w->d, i)->url.p, "team.example") != NULL)
            return true;
    }
    return false;
}

/* When the silence expires, the notification is sent long before the group's next regular flush. */
static void firing_alert_is_notified_soon_after_the_silence_expires(void **state)
{
    (void)state;
    for (int manually = 0; manually < 2; manually++) {
        struct world w;

        setup(&w, FED);
        run(&w, 100);
        send_global_silence(&w, BODY("[[\"=\",\"alertname\",\"Down\"]]", "", "5", IN_AN_HOUR));
        assert_int_equal(post(&w, 0, 1, true), 200);
        run(&w, 58 * MS_PER_MIN);
        assert_false(is_team_notified(&w));
        if (manually == 1)
            send_global_silence(&w, BODY("[[\"=\",\"alertname\",\"Down\"]]", "", "9", "1000"));
        else
            run(&w, 2 * MS_PER_MIN);
        run(&w, MS_PER_S);
        assert_true(is_team_notified(&w));
        teardown(&w);
    }
}

/* Returns the time at which the in-flight long poll was sent, or 0 if there is none. */
static int64_t poll_sent_at(const struct world *w)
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
static void edge_polls_again_after_a_partition(void **state)
{
    struct world w;
    int64_t partition_ms;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    assert_int_not_equal(poll_sent_at(&w), 0);
    partition_ms = w.d.now.mono_ms;
    w.g[0].mode = FAKE_DROPS_REQUESTS;
    run(&w, 12 * MS_PER_S);
    assert_true(poll_sent_at(&w) <= partition_ms);
    w.g[0].mode = FAKE_HEALTHY;
    run(&w, 3 * MS_PER_S);
    assert_true(poll_sent_at(&w) > partition_ms);
    teardown(&w);
}

#define DOWN "[[\"=\",\"alertname\",\"Down\"]]"
#define FED_WITH_STANDBY FED "standby: {steps: [{notify: [{receiver: team}], delay: 10m}]}\n"

static void read_active_id(struct world *w, char ret[37])
{
    const char *found = strstr(list_silences(w, "active"), "\"id\":\"");

    assert_non_null(found);
    (void)snprintf(ret, 37, "%.36s", found + 6);
}

/* Sends a request that changes a silence, and waits until the change is stored. */
static const struct driver_reply *change(struct world *w, const char *method, const char *path,
                                         const char *body)
{
    uint64_t request = driver_request(&w->d, method, path, "", body);

    driver_settle(&w->d);
    return driver_reply(&w->d, request);
}

static const struct driver_reply *expire(struct world *w, const char *id)
{
    char path[64];

    (void)snprintf(path, sizeof(path), "/api/v2/silence/%s", id);
    return change(w, "DELETE", path, "");
}

/* Makes the silence end two hours after the edge's clock starts. */
static const struct driver_reply *extend(struct world *w, const char *id)
{
    char body[320];

    (void)snprintf(body, sizeof(body),
                   "{\"id\":\"%s\",\"matchers\":[{\"name\":\"alertname\",\"value\":\"Down\","
                   "\"isRegex\":false}],\"startsAt\":\"2026-01-01T00:00:00Z\","
                   "\"endsAt\":\"2026-01-01T02:00:00Z\",\"createdBy\":\"bob\",\"comment\":\"x\"}",
                   id);
    return change(w, "POST", "/api/v2/silences", body);
}

static bool are_copies_locked(struct world *w)
{
    return strstr(edge_call_api(&w->d, "GET", "/api/tocsin/v1/node", "", "")->body.p,
                  "silence.change_copy") != NULL;
}

static void a_copy_can_be_changed_only_while_the_site_is_disconnected(void **state UNUSED)
{
    static const char *const federations[] = {FED, FED_WITH_STANDBY};

    for (size_t i = 0; i < 2 * ARRAY_SIZE(federations); i++) {
        typeof(expire) *request = i % 2 == 0 ? expire : extend;
        const struct driver_reply *reply;
        struct world w;
        char id[37];

        setup(&w, federations[i / 2]);
        run(&w, 100);
        send_global_silence(&w, BODY(DOWN, "", "5", IN_AN_HOUR));
        read_active_id(&w, id);
        reply = request(&w, id);
        assert_int_equal(reply->status, 400);
        assert_non_null(strstr(reply->body.p, ID " on the global node g1"));
        assert_non_null(strstr(list_silences(&w, "active"), "\"createdBy\":\"alice\""));
        assert_true(are_copies_locked(&w));

        w.g[0].mode = FAKE_UNREACHABLE;
        run(&w, 2 * MS_PER_MIN);
        assert_false(are_copies_locked(&w));
        assert_int_equal(request(&w, id)->status, 200);
        assert_null(strstr(list_silences(&w, "active"), "\"createdBy\":\"alice\""));
        teardown(&w);
    }
}

static void a_copy_without_an_original_can_be_expired(void **state UNUSED)
{
    struct world w;
    char id[37];

    setup(&w, FED);
    run(&w, 100);
    send_global_silence(&w, BODY(DOWN, "", "5", LATER));
    read_active_id(&w, id);
    send_global_silence(&w, BODY("", "", "6", LATER));
    assert_int_equal(expire(&w, id)->status, 200);
    assert_string_equal(list_silences(&w, "active"), "[]\n");
    teardown(&w);
}

/* The first 10 minutes of each hour. */
#define HOURLY(updated, annotations) \
    "{\"v\":1,\"id\":\"" ID "\",\"sets\":[" DOWN "],\"starts_ms\":1767225600000," \
    "\"ends_ms\":1767226200000,\"updated_us\":" updated ",\"annotations\":{" annotations "}," \
    "\"created_by\":\"alice\",\"comment\":\"disks\",\"whole\":true,\"at_edges\":[" DOWN "]}"
#define EVERY_HOUR "\"repeat_every\":\"1h\""
#define START_WALL_MS INT64_C(1767225600000)

static bool is_muted_at(struct world *w, int minute)
{
    run(w, START_WALL_MS + minute * MS_PER_MIN - w->d.now.wall_ms);
    return strcmp(list_silences(w, "active"), "[]\n") != 0;
}

static void disconnect_during(struct world *w, const char *body)
{
    setup(w, FED_WITH_STANDBY);
    run(w, 100);
    send_global_silence(w, body);
    w->g[0].mode = FAKE_UNREACHABLE;
    assert_true(is_muted_at(w, 5));
}

static void a_disconnected_edge_repeats_a_recurring_silence(void **state UNUSED)
{
    struct world w;

    disconnect_during(&w, HOURLY("5", EVERY_HOUR));
    assert_false(is_muted_at(&w, 59));
    assert_true(is_muted_at(&w, 61));
    assert_int_equal(post(&w, 0, 1, true), 200);
    assert_true(is_muted_at(&w, 69));
    assert_non_null(
        strstr(edge_call_api(&w.d, "GET", "/api/v2/alerts", "", "")->body.p, "\"suppressed\""));
    assert_false(is_muted_at(&w, 71));
    edge_restart(&w.d, AM, w.fed);
    assert_true(is_muted_at(&w, 121));
    teardown(&w);
}

static void an_edge_does_not_repeat_in_an_unknown_time_zone(void **state UNUSED)
{
    struct world w;

    disconnect_during(&w, HOURLY("5", EVERY_HOUR ",\"repeat_zone\":\"Mars/Base\""));
    assert_false(is_muted_at(&w, 61));
    teardown(&w);
}

static void a_change_on_standby_applies_to_one_repetition(void **state UNUSED)
{
    for (int is_extended = 0; is_extended < 2; is_extended++) {
        struct world w;
        char id[37];

        disconnect_during(&w, HOURLY("5", EVERY_HOUR));
        read_active_id(&w, id);
        assert_int_equal((is_extended ? extend : expire)(&w, id)->status, 200);
        assert_int_equal(is_muted_at(&w, 8), is_extended);
        assert_int_equal(is_muted_at(&w, 30), is_extended);
        assert_true(is_muted_at(&w, 122));
        assert_false(is_muted_at(&w, 131));
        teardown(&w);
    }
}

/* The mirror of a node that has been removed never shows the cancellation. */
static void an_outdated_mirror_does_not_revive_a_canceled_series(void **state UNUSED)
{
    struct world w;

    setup(&w, FED_WITH_STANDBY);
    run(&w, 100);
    send_mirror(&w, "g2", HOURLY("5", EVERY_HOUR));
    assert_true(is_muted_at(&w, 5));
    assert_false(is_muted_at(&w, 11));
    send_global_silence(&w, HOURLY("1767226260000000", ""));
    w.g[0].mode = FAKE_UNREACHABLE;
    assert_false(is_muted_at(&w, 61));
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(matcher_sets_become_local_silences),
        cmocka_unit_test(newest_version_of_a_global_silence_wins),
        cmocka_unit_test(relayed_global_silences_are_applied_at_startup),
        cmocka_unit_test(firing_alert_is_notified_soon_after_the_silence_expires),
        cmocka_unit_test(edge_polls_again_after_a_partition),
        cmocka_unit_test(invalid_global_silence_mutes_nothing),
        cmocka_unit_test(a_copy_can_be_changed_only_while_the_site_is_disconnected),
        cmocka_unit_test(a_copy_without_an_original_can_be_expired),
        cmocka_unit_test(a_disconnected_edge_repeats_a_recurring_silence),
        cmocka_unit_test(an_edge_does_not_repeat_in_an_unknown_time_zone),
        cmocka_unit_test(a_change_on_standby_applies_to_one_repetition),
        cmocka_unit_test(an_outdated_mirror_does_not_revive_a_canceled_series),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
