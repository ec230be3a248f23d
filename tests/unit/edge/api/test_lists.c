/* Tests GET /api/v2/alerts/groups, and how the alert and group lists handle many alerts, filters
 * and changes between two slices of a response. */
#include "common/core/alerts/alert_index.h"
#include "common/core/api/api_v2_common.h"
#include "tests/lib/edge_setup.h"
#include "tests/lib/test.h"

#define CONFIG \
    "global: {resolve_timeout: 10m}\n" \
    "route:\n" \
    "  receiver: root\n" \
    "  group_by: [team]\n" \
    "  routes:\n" \
    "    - {matchers: [severity=page], receiver: pager, group_by: [alertname], continue: true,\n" \
    "       labels: {tier: '{{ .GroupLabels.alertname }}-{{ len .Alerts }}', plain: x,\n" \
    "                bad: '{{ .Nope }}', via: 'v{{ routeLabels \"plain\" }}'}}\n" \
    "    - {matchers: [severity=page], receiver: log}\n" \
    "    - {matchers: [night=yes], receiver: quiet, mute_time_intervals: [always]}\n" \
    "time_intervals: [{name: always, time_intervals: [{months: ['1:12']}]}]\n" \
    "receivers: [{name: root}, {name: pager, labels: {owner: ops}}, {name: log}, {name: quiet}]\n"

static const struct driver_reply *get(struct driver *d, const char *path, const char *query)
{
    uint64_t id = driver_request(d, "GET", path, query, "");

    driver_more(d, id);
    return driver_reply(d, id);
}

static const char *groups(struct driver *d, const char *query)
{
    const struct driver_reply *r = get(d, "/api/v2/alerts/groups", query);

    if (r->status != 200)
        fail_msg("%s: %d %s", query, r->status, r->body.p);
    return r->body.p;
}

/* Asserts that `text` contains the n strings in the given order. */
static void assert_order(const char *text, const char *const *pieces, size_t n)
{
    const char *at = text;

    for (size_t i = 0; i < n; i++) {
        at = strstr(at, pieces[i]);
        if (at == NULL)
            fail_msg("no %s at its place in %s", pieces[i], text);
        at++;
    }
}
#define ASSERT_ORDER(text, ...) \
    assert_order((text), (const char *const[]){__VA_ARGS__}, \
                 ARRAY_SIZE(((const char *const[]){__VA_ARGS__})))

static void group_json_matches_alertmanager(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    assert_int_equal(edge_post(&d, "[{\"labels\":{\"alertname\":\"A\",\"team\":\"x\"}}]"), 200);
    assert_string_equal(
        groups(&d, ""),
        "[{\"alerts\":[{\"annotations\":{},\"endsAt\":\"2026-01-01T00:10:00.000Z\","
        "\"fingerprint\":\"a0de7763374450e2\",\"receivers\":[{\"name\":\"root\"}],"
        "\"startsAt\":\"2026-01-01T00:00:00.000Z\",\"status\":{\"inhibitedBy\":[],\"mutedBy\":[],"
        "\"silencedBy\":[],\"state\":\"active\"},\"updatedAt\":\"2026-01-01T00:00:00.000Z\","
        "\"labels\":{\"alertname\":\"A\",\"team\":\"x\"}}],\"labels\":{\"team\":\"x\"},"
        "\"receiver\":{\"name\":\"root\"},\"routeLabels\":{}}]\n");
    edge_teardown(&d);
}

static void groups_and_their_alerts_are_sorted(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    assert_string_equal(groups(&d, ""), "[]\n");
    edge_post(&d, "[{\"labels\":{\"team\":\"b\",\"n\":\"1\"}},"
                  "{\"labels\":{\"team\":\"a\",\"instance\":\"2\",\"job\":\"j\"}},"
                  "{\"labels\":{\"team\":\"a\",\"instance\":\"1\",\"job\":\"j\"}},"
                  "{\"labels\":{\"team\":\"a\",\"job\":\"i\"}},"
                  "{\"labels\":{\"team\":\"a\"}},{\"labels\":{\"n\":\"none\"}},"
                  "{\"labels\":{\"team\":\"a\",\"severity\":\"page\",\"alertname\":\"P\"}}]");
    ASSERT_ORDER(groups(&d, ""), "\"n\":\"none\"", "\"labels\":{},\"receiver\":{\"name\":\"root\"}",
                 "\"labels\":{\"team\":\"a\"},\"receiver\":{\"name\":\"log\"}", "\"job\":\"i\"",
                 "\"instance\":\"1\"", "\"instance\":\"2\"", "\"labels\":{\"team\":\"a\"}}],",
                 "\"receiver\":{\"name\":\"root\"}", "\"labels\":{\"team\":\"b\"},\"receiver\"",
                 "\"labels\":{\"alertname\":\"P\"},\"receiver\":{\"name\":\"pager\"}");
    edge_teardown(&d);
}

static void alert_lists_the_receivers_of_all_its_groups(void **state)
{
    const char *both = "\"receivers\":[{\"name\":\"log\"},{\"name\":\"pager\"}]";
    struct driver d;
    const char *text;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    edge_post(&d, "[{\"labels\":{\"severity\":\"page\",\"alertname\":\"P\"}}]");
    text = groups(&d, "");
    ASSERT_ORDER(text, both, "\"name\":\"log\"", both);
    text = groups(&d, "receiver=pager");
    assert_contains(text, "\"receivers\":[{\"name\":\"pager\"}]");
    assert_null(strstr(text, "log"));
    /* The regex is anchored, so "page" does not match "pager". */
    assert_string_equal(groups(&d, "receiver=page"), "[]\n");
    assert_null(strstr(groups(&d, "receiver_matchers=name%3D%22log%22"), "pager"));
    assert_null(strstr(groups(&d, "receiver_matchers=owner%3D%22ops%22"), "log"));
    assert_string_equal(
        get(&d, "/api/v2/receivers", "receiver_matchers=owner%3D%22ops%22")->body.p,
        "[{\"labels\":{\"name\":\"pager\",\"owner\":\"ops\"},\"name\":\"pager\"}]\n");
    assert_int_equal(get(&d, "/api/v2/alerts/groups", "receiver=(")->status, 400);
    assert_int_equal(get(&d, "/api/v2/alerts/groups", "filter=%22")->status, 400);
    edge_teardown(&d);
}

static void route_labels_are_rendered_from_the_whole_group(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    edge_post(&d, "[{\"labels\":{\"severity\":\"page\",\"alertname\":\"P\",\"i\":\"1\"}},"
                  "{\"labels\":{\"severity\":\"page\",\"alertname\":\"P\",\"i\":\"2\"}}]");
    assert_contains(groups(&d, "filter=i%3D%221%22"),
                    "\"routeLabels\":{\"plain\":\"x\",\"tier\":\"P-2\",\"via\":\"vx\"}}");
    edge_teardown(&d);
}

static void muted_group_is_suppressed(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    edge_post(&d, "[{\"labels\":{\"night\":\"yes\"}},{\"labels\":{\"day\":\"yes\"}}]");
    /* The group is shown as muted even though it has not been flushed yet. */
    ASSERT_ORDER(groups(&d, ""), "\"mutedBy\":[\"always\"]", "\"state\":\"suppressed\"",
                 "\"night\":\"yes\"");
    assert_null(strstr(groups(&d, "muted=false"), "night"));
    assert_contains(groups(&d, "muted=false"), "day");
    /* The "active" filter ignores the group's mute, so active=false excludes both alerts. */
    assert_string_equal(groups(&d, "active=false"), "[]\n");
    assert_null(strstr(get(&d, "/api/v2/alerts", "")->body.p, "suppressed"));
    edge_teardown(&d);
}

static void silenced_alerts_can_be_filtered_out(void **state)
{
    struct driver d;
    uint64_t id;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    edge_post(&d, "[{\"labels\":{\"a\":\"1\"}},{\"labels\":{\"a\":\"2\"}}]");
    id = driver_request(&d, "POST", "/api/v2/silences", "",
                        "{\"matchers\":[{\"name\":\"a\",\"value\":\"1\",\"isRegex\":false}],"
                        "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-01-02T00:00:00Z\","
                        "\"createdBy\":\"me\",\"comment\":\"c\"}");
    assert_int_equal(driver_reply(&d, id)->status, 200);
    ASSERT_ORDER(groups(&d, ""), "\"silencedBy\":[\"", "\"state\":\"suppressed\"", "\"a\":\"1\"",
                 "\"silencedBy\":[]", "\"state\":\"active\"", "\"a\":\"2\"");
    for (int i = 0; i < 2; i++) {
        const char *path = i == 0 ? "/api/v2/alerts/groups" : "/api/v2/alerts";

        assert_null(strstr(get(&d, path, "silenced=false")->body.p, "\"a\":\"1\""));
        assert_contains(get(&d, path, "silenced=false")->body.p, "\"a\":\"2\"");
        assert_null(strstr(get(&d, path, "active=false")->body.p, "\"a\":\"2\""));
        assert_contains(get(&d, path, "active=false&inhibited=false")->body.p, "\"a\":\"1\"");
    }
    edge_teardown(&d);
}

/* Posts n alerts, spread evenly over ten teams. Each has a unique label and a long label. */
static void post_many(struct driver *d, unsigned n)
{
    struct buf b;

    buf_init(&b, 0);
    buf_add_char(&b, '[');
    for (unsigned i = 0; i < n; i++)
        buf_add_fmt(&b, "%s{\"labels\":{\"n\":\"%u\",\"team\":\"t%u\",\"all\":\"%0500u\"}}",
                    i > 0 ? "," : "", i, i % 10, 0);
    buf_add_char(&b, ']');
    assert_int_equal(edge_post(d, b.p), 200);
    buf_clear(&b);
}

static size_t count(const char *text, const char *piece)
{
    size_t n = 0;

    for (const char *p = text; (p = strstr(p, piece)) != NULL; p++)
        n++;
    return n;
}

static void long_group_list_is_sent_in_slices(void **state)
{
    struct engine_input more = {.kind = ENGINE_MORE};
    unsigned slices = 1;
    struct driver d;
    const char *text;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    post_many(&d, 2000);
    more.request_id = driver_request(&d, "GET", "/api/v2/alerts/groups", "", "");
    while (driver_reply(&d, more.request_id)->more) {
        size_t before = driver_reply(&d, more.request_id)->body.n;

        /* Between two slices, add a group and post a resolved alert to a group that may be in the
         * middle of being listed. */
        edge_post(&d, "[{\"labels\":{\"team\":\"t55\"}},"
                      "{\"labels\":{\"n\":\"1999\",\"team\":\"t9\"},\"endsAt\":"
                      "\"2026-01-01T00:00:00Z\"}]");
        driver_step(&d, &more);
        assert_true(driver_reply(&d, more.request_id)->body.n - before < KIB(256));
        slices++;
    }
    text = driver_reply(&d, more.request_id)->body.p;
    assert_in_range(slices, 5, 30);
    assert_int_equal(count(text, "\"all\":"), 2000);
    assert_int_equal(count(text, "\"receiver\":{"), 11);
    ASSERT_ORDER(text, "],\"labels\":{\"team\":\"t0\"}", "],\"labels\":{\"team\":\"t5\"}",
                 "],\"labels\":{\"team\":\"t55\"}", "],\"labels\":{\"team\":\"t6\"}");
    edge_teardown(&d);
}

/* A filter that uses the label index must return the same alerts as a full scan. */
static void indexed_and_unindexed_filters_agree(void **state)
{
    static const struct {
        const char *query;
        size_t want;
    } cases[] = {
        {"filter=n%3D%2217%22", 1},
        {"filter=n%3D%22nobody%22", 0},
        {"filter=n%3D~%22(17%7C18%7C99999)%22", 2},
        {"filter=n%3D~%2217%7C17%22", 1},
        {"filter=n%3D~%22.*17%22", 20},
        {"filter=team%3D%22t3%22", 200},
        {"filter=team%3D%22t3%22&filter=n%3D%2213%22", 1},
        {"filter=team%3D%22t3%22&filter=n%3D%2214%22", 0},
        {"filter=team%3D%22t3%22&filter=n!%3D%2213%22", 199},
        {"filter=team%3D~%22t3%7Ct4%22", 400},
        {"filter=nope%3D%22%22&filter=n%3D%225%22", 1},
    };
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    post_many(&d, 2000);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const char *text = get(&d, "/api/v2/alerts", cases[i].query)->body.p;

        if (count(text, "\"fingerprint\"") != cases[i].want)
            fail_msg("%s: %zu", cases[i].query, count(text, "\"fingerprint\""));
        text = groups(&d, cases[i].query);
        if (count(text, "\"fingerprint\"") != cases[i].want)
            fail_msg("groups %s: %zu", cases[i].query, count(text, "\"fingerprint\""));
    }
    edge_teardown(&d);
}

static void garbage_collected_alert_is_not_found_by_filters(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    post_many(&d, 100);
    driver_advance(&d, 20 * MS_PER_MIN); /* All alerts expire, and their notifications are sent. */
    while (driver_open_sends(&d) > 0)
        driver_deliver(&d, driver_open_send(&d, 0)->id, 200);
    driver_advance(&d, 2 * MS_PER_H);
    assert_string_equal(get(&d, "/api/v2/alerts", "filter=n%3D%2217%22")->body.p, "[]\n");
    edge_post(&d, "[{\"labels\":{\"n\":\"17\"}}]");
    assert_int_equal(
        count(get(&d, "/api/v2/alerts", "filter=n%3D%2217%22")->body.p, "\"fingerprint\""), 1);
    edge_teardown(&d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(group_json_matches_alertmanager),
        cmocka_unit_test(groups_and_their_alerts_are_sorted),
        cmocka_unit_test(alert_lists_the_receivers_of_all_its_groups),
        cmocka_unit_test(route_labels_are_rendered_from_the_whole_group),
        cmocka_unit_test(muted_group_is_suppressed),
        cmocka_unit_test(silenced_alerts_can_be_filtered_out),
        cmocka_unit_test(long_group_list_is_sent_in_slices),
        cmocka_unit_test(indexed_and_unindexed_filters_agree),
        cmocka_unit_test(garbage_collected_alert_is_not_found_by_filters),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
