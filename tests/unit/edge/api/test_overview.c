/* Tests GET /api/tocsin/v1/alerts and GET /api/tocsin/v1/labels, which the web interface uses. */
#include "common/core/api/overview/overview.h"
#include "tests/lib/edge_setup.h"
#include "tests/lib/test.h"

#define CONFIG \
    "global: {resolve_timeout: 10h}\n" \
    "route:\n" \
    "  receiver: team\n" \
    "  group_by: [alertname]\n" \
    "  group_wait: 1h\n" \
    "  routes: [{matchers: [night=yes], receiver: quiet, group_wait: 0s,\n" \
    "            mute_time_intervals: [always]}]\n" \
    "time_intervals: [{name: always, time_intervals: [{months: ['1:12']}]}]\n" \
    "inhibit_rules: [{source_matchers: [alertname=Down], target_matchers: [severity=info],\n" \
    "                 equal: [host]}]\n" \
    "receivers: [{name: team}, {name: quiet}]\n"

/* Sends a GET request and steps the engine until it responds. `tag` is the ETag of the previous
 * response, or "" for an unconditional request. */
static const struct driver_reply *get(struct driver *d, const char *path, const char *query,
                                      const char *tag)
{
    struct engine_input in = {.kind = ENGINE_REQUEST,
                              .request = {.id = d->next_request++,
                                          .method = STR("GET"),
                                          .path = str_from(path),
                                          .query = str_from(query),
                                          .if_none_match = str_from(tag)}};

    driver_step(d, &in);
    driver_settle(d);
    assert_non_null(driver_reply(d, in.request.id));
    return driver_reply(d, in.request.id);
}

static const char *list(struct driver *d, const char *query)
{
    const struct driver_reply *r = get(d, "/api/tocsin/v1/alerts", query, "");

    if (r->status != 200)
        fail_msg("%s: %d %s", query, r->status, r->body.p);
    return r->body.p;
}

static const char *complete_labels(struct driver *d, const char *query)
{
    return get(d, "/api/tocsin/v1/labels", query, "")->body.p;
}

/* Returns the response's ETag. The string is valid until the next call. */
static const char *etag_of(const struct driver_reply *r)
{
    static char tag[100];
    const char *at = strstr(r->headers.p, "ETag: ");

    assert_non_null(at);
    (void)snprintf(tag, sizeof(tag), "%.*s", (int)strcspn(at + 6, "\n"), at + 6);
    return tag;
}

static void assert_order(const char *text, const char *first, const char *second)
{
    const char *at = strstr(text, first);

    if (at == NULL || strstr(at, second) == NULL)
        fail_msg("not %s and then %s in %s", first, second, text);
}

static void groups_have_counts_and_are_sorted_by_severity(void **state)
{
    struct driver d;
    const char *text;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    assert_string_equal(list(&d, ""),
                        "{\"v\":1,\"alerts\":0,\"active\":0,\"matching_groups\":0,\"groups\":[]}");
    edge_post(&d, "[{\"labels\":{\"alertname\":\"Slow\",\"n\":\"1\"}},"
                  "{\"labels\":{\"alertname\":\"Slow\",\"n\":\"2\"}},"
                  "{\"labels\":{\"alertname\":\"Full\",\"severity\":\"critical\"},"
                  "\"annotations\":{\"summary\":\"97 %\"},\"generatorURL\":\"http://p/\"}]");
    text = list(&d, "alerts=1");
    assert_contains(text, "\"alerts\":3,\"active\":3,\"matching_groups\":2,\"groups\":[{");
    assert_order(text,
                 "{\"labels\":{\"alertname\":\"Full\"},\"receiver\":\"team\",\"muted_by\":[],"
                 "\"alerts\":1,\"active\":1,\"severity\":\"critical\",\"shown\":[{\"fingerprint\":",
                 "\"alerts\":2,\"active\":2,\"severity\":\"\",\"shown\":[");
    assert_contains(text, "\"annotations\":{\"summary\":\"97 %\"},\"generator_url\":\"http://p/\","
                          "\"silenced_by\":[],\"inhibited_by\":[],\"muted_by\":[]}]}");
    assert_null(strstr(text, "\"n\":\"2\"")); /* Only one alert per group is shown. */
    assert_contains(list(&d, "by=n,severity"), "\"matching_groups\":3,");
    assert_contains(list(&d, "by=n&filter=n%3D%222%22"),
                    "\"groups\":[{\"labels\":{\"n\":\"2\"},\"alerts\":1,");
    assert_contains(list(&d, "groups=1"), "\"matching_groups\":2,");
    assert_null(strstr(list(&d, "groups=1"), "Slow"));
    edge_teardown(&d);
}

static void suppressed_alerts_show_the_cause(void **state)
{
    struct driver d;
    const char *text;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    edge_post(&d, "[{\"labels\":{\"alertname\":\"Down\",\"host\":\"h\"}},"
                  "{\"labels\":{\"alertname\":\"Slow\",\"host\":\"h\",\"severity\":\"info\"}},"
                  "{\"labels\":{\"alertname\":\"Full\"}},"
                  "{\"labels\":{\"alertname\":\"Late\",\"night\":\"yes\"}}]");
    edge_call_api(&d, "POST", "/api/v2/silences", "",
                  "{\"matchers\":[{\"name\":\"alertname\",\"value\":\"Full\",\"isRegex\":false}],"
                  "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-01-01T02:00:00Z\","
                  "\"createdBy\":\"ann\",\"comment\":\"new disk\"}");
    driver_advance(&d, 1000);
    text = list(&d, "");
    assert_contains(text, "\"alerts\":4,\"active\":1,\"matching_groups\":4,");
    assert_contains(text, "\"created_by\":\"ann\",\"comment\":\"new disk\","
                          "\"ends_at\":\"2026-01-01T02:00:00.000Z\"}]");
    assert_contains(text, "\",\"alertname\":\"Down\"}]"); /* The inhibiting alert is named. */
    assert_contains(text, "\"receiver\":\"quiet\",\"muted_by\":[\"always\"],\"alerts\":1,"
                          "\"active\":0,");
    assert_contains(list(&d, "silenced=false&inhibited=false&muted=false"), "\"alerts\":1,");
    assert_contains(list(&d, "active=false"), "\"alerts\":3,\"active\":0,");
    assert_contains(list(&d, "active=false&by=alertname"), "\"matching_groups\":3,");
    assert_contains(list(&d, "receiver=quiet"), "\"alerts\":1,");
    driver_advance(&d, 2 * MS_PER_H);
    assert_contains(list(&d, "active=false"), "\"alerts\":2,"); /* The silence has expired. */
    edge_teardown(&d);
}

static uint64_t count_scans(struct driver *d)
{
    const char *text = edge_call_api(d, "GET", "/metrics", "", "")->body.p;
    const char *at = strstr(text, "\ntocsin_web_walks_total ");

    assert_non_null(at);
    return strtoull(strchr(at, ' '), NULL, 10);
}

static void unchanged_overview_is_served_from_the_cache(void **state)
{
    static const char *const path = "/api/tocsin/v1/alerts";
    const struct driver_reply *r;
    struct driver d;
    char tag[100];

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    edge_post(&d, "[{\"labels\":{\"alertname\":\"A\"}}]");
    (void)snprintf(tag, sizeof(tag), "%s", etag_of(get(&d, path, "", "")));
    driver_advance(&d, MS_PER_MIN);
    edge_post(&d, "[{\"labels\":{\"alertname\":\"A\"}}]"); /* Resend the alert unchanged. */
    r = get(&d, path, "", tag);
    assert_int_equal(r->status, 304);
    assert_int_equal(r->body.n, 0);
    assert_int_equal(count_scans(&d), 1);
    /* Another client gets the cached response. */
    assert_int_equal(get(&d, path, "", "")->status, 200);
    assert_int_equal(count_scans(&d), 1);
    edge_post(&d, "[{\"labels\":{\"alertname\":\"A\"},\"annotations\":{\"summary\":\"worse\"}}]");
    r = get(&d, path, "", tag);
    assert_int_equal(r->status, 200);
    assert_contains(r->body.p, "worse");
    assert_int_equal(count_scans(&d), 2);
    edge_teardown(&d);
}

static void post_many(struct driver *d, size_t n, const char *more)
{
    struct buf b CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < n; i++)
        buf_add_fmt(&b, "%c{\"labels\":{\"alertname\":\"A%zu\",\"i\":\"%zu\"%s}}",
                    i > 0 ? ',' : '[', i % 700, i, more);
    buf_add_char(&b, ']');
    assert_int_equal(edge_post(d, b.p), 200);
}

static void response_size_is_limited(void **state)
{
    struct buf text CLEARED = BUF_EMPTY;
    const struct driver_reply *r;
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    post_many(&d, 20000, "");
    r = get(&d, "/api/tocsin/v1/alerts", "", "");
    assert_contains(r->body.p, "\"alerts\":20000,\"active\":20000,\"matching_groups\":700,");
    assert_true(r->body.n < KIB(100));
    assert_true(get(&d, "/api/tocsin/v1/alerts", "by=i", "")->body.n < KIB(20));
    buf_add_str(&text, STR(",\"text\":\""));
    for (size_t i = 0; i < 5000; i++)
        buf_add_str(&text, STR("long "));
    buf_add_char(&text, '"');
    post_many(&d, 300, text.p);
    r = get(&d, "/api/tocsin/v1/alerts", "groups=500&alerts=500", "");
    assert_true(r->body.n < OVERVIEW_BYTES_MAX + KIB(100));
    edge_teardown(&d);
}

static void label_completion_returns_names_and_values_with_counts(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    edge_post(&d, "[{\"labels\":{\"team\":\"storage\",\"host\":\"a\"}},"
                  "{\"labels\":{\"team\":\"web\",\"host\":\"b\"}},"
                  "{\"labels\":{\"team\":\"web\",\"steam\":\"c\"}}]");
    assert_string_equal(complete_labels(&d, ""),
                        "{\"v\":1,\"names\":[{\"text\":\"team\",\"alerts\":3},"
                        "{\"text\":\"host\",\"alerts\":2},{\"text\":\"steam\",\"alerts\":1}]}");
    assert_string_equal(complete_labels(&d, "like=TEA"), /* Prefix matches come first. */
                        "{\"v\":1,\"names\":[{\"text\":\"team\",\"alerts\":3},"
                        "{\"text\":\"steam\",\"alerts\":1}]}");
    assert_string_equal(complete_labels(&d, "name=team"),
                        "{\"v\":1,\"values\":[{\"text\":\"web\",\"alerts\":2},"
                        "{\"text\":\"storage\",\"alerts\":1}]}");
    assert_string_equal(complete_labels(&d, "name=team&filter=host%3D%22a%22"),
                        "{\"v\":1,\"values\":[{\"text\":\"storage\",\"alerts\":1}]}");
    edge_teardown(&d);
}

static void invalid_queries_return_an_error_message(void **state)
{
    static const struct {
        const char *query, *error_text;
    } cases[] = {
        {"filter=x", "bad matcher format: x"},
        {"receiver=(", "failed to parse receiver param"},
        {"groups=501", "parameter \\\"groups\\\" must be an integer between 0 and 500"},
        {"alerts=-1", "parameter \\\"alerts\\\" must be an integer between 0 and 500"},
        {"fingerprint=12", "parameter \\\"fingerprint\\\" must be 16 hexadecimal digits"},
        {"by=a,b,c,d,e,f,g,h,i", "too many labels to group by (maximum 8)"},
    };
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct driver_reply *r = get(&d, "/api/tocsin/v1/alerts", cases[i].query, "");

        assert_int_equal(r->status, 400);
        assert_contains(r->body.p, cases[i].error_text);
    }
    assert_int_equal(edge_call_api(&d, "POST", "/api/tocsin/v1/alerts", "", "")->status, 405);
    edge_teardown(&d);
}

static uint64_t start_request(struct driver *d, const char *query)
{
    return driver_request(d, "GET", "/api/tocsin/v1/alerts", query, "");
}

static void concurrent_requests_are_queued_up_to_a_limit(void **state)
{
    uint64_t ids[2 * OVERVIEW_CACHED_MAX], same;
    struct engine_input gone = {.kind = ENGINE_CLIENT_GONE};
    struct driver d;
    char query[20];
    size_t rejected = 0;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    post_many(&d, 10000, "");
    for (size_t i = 0; i < ARRAY_SIZE(ids); i++) {
        (void)snprintf(query, sizeof(query), "x=%zu", i);
        ids[i] = start_request(&d, query);
        rejected += driver_reply(&d, ids[i]) != NULL && driver_reply(&d, ids[i])->status == 503;
    }
    assert_true(rejected > 0 && rejected < OVERVIEW_CACHED_MAX);
    same = start_request(&d, "x=30");
    gone.request_id = ids[29]; /* The client cancels this request because the user kept typing. */
    driver_step(&d, &gone);
    driver_settle(&d);
    assert_null(driver_reply(&d, ids[29]));
    assert_int_equal(driver_reply(&d, ids[0])->status, 200);
    assert_int_equal(driver_reply(&d, ids[30])->status, 200);
    assert_int_equal(driver_reply(&d, same)->status, 200);
    assert_int_equal(get(&d, "/api/tocsin/v1/alerts", "x=30", "")->status, 200);
    edge_teardown(&d);
}

static void request_after_a_change_sees_that_change(void **state)
{
    uint64_t before, after;
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    post_many(&d, 10000, "");
    before = start_request(&d, "");
    edge_post(&d, "[{\"labels\":{\"alertname\":\"New\",\"severity\":\"critical\"}}]");
    after = start_request(&d, "");
    driver_settle(&d);
    assert_int_equal(driver_reply(&d, before)->status, 200);
    assert_contains(driver_reply(&d, after)->body.p, "\"alerts\":10001,");
    assert_contains(driver_reply(&d, after)->body.p, "\"alertname\":\"New\"");
    edge_teardown(&d);
}

static void waiting_requests_do_not_delay_shutdown(void **state)
{
    struct engine_input stop = {.kind = ENGINE_STOP};
    struct driver d;
    uint64_t id;

    (void)state;
    edge_setup(&d, CONFIG, NULL);
    post_many(&d, 10000, "");
    id = start_request(&d, "");
    assert_null(driver_reply(&d, id));
    driver_step(&d, &stop);
    assert_int_equal(driver_reply(&d, id)->status, 503);
    id = start_request(&d, "");
    assert_int_equal(driver_reply(&d, id)->status, 503);
    edge_teardown(&d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(groups_have_counts_and_are_sorted_by_severity),
        cmocka_unit_test(suppressed_alerts_show_the_cause),
        cmocka_unit_test(unchanged_overview_is_served_from_the_cache),
        cmocka_unit_test(response_size_is_limited),
        cmocka_unit_test(label_completion_returns_names_and_values_with_counts),
        cmocka_unit_test(invalid_queries_return_an_error_message),
        cmocka_unit_test(concurrent_requests_are_queued_up_to_a_limit),
        cmocka_unit_test(waiting_requests_do_not_delay_shutdown),
        cmocka_unit_test(request_after_a_change_sees_that_change),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
