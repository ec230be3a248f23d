/* Tests tracking of active web requests, including the limit on concurrent GET requests, path
 * correction and request metrics. */
#include "common/daemon/active_requests.h"

#include "tests/lib/test.h"

static void concurrent_get_requests_are_limited(void **state)
{
    struct active_requests x;
    struct active_request *a, *b;

    (void)state;
    active_requests_init(&x, 2);
    a = active_request_begin(&x, 1, STR("GET"), STR("/metrics"));
    b = active_request_begin(&x, 2, STR("GET"), STR("/"));
    assert_non_null(a);
    assert_non_null(b);
    assert_null(active_request_begin(&x, 3, STR("GET"), STR("/-/ready")));
    assert_non_null(active_request_begin(&x, 4, STR("POST"), STR("/api/v2/alerts")));
    assert_non_null(active_request_begin(&x, 5, STR("HEAD"), STR("/-/ready")));
    assert_non_null(
        active_request_track(&x, 6)); /* Requests from other listeners are not limited. */
    a->status = 200;
    active_request_end(&x, a);
    a = active_request_begin(&x, 7, STR("GET"), STR("/-/ready"));
    assert_non_null(a);
    active_request_forget(&x, b); /* The client of request b has disconnected. */
    active_request_forget(
        &x, active_request_find(&x, 2)); /* Forgetting request 2 again has no effect. */
    assert_non_null(active_request_begin(&x, 8, STR("GET"), STR("/")));
    assert_int_equal(x.reads_rejected, 1);
    active_requests_clear(&x);
    active_requests_init(&x, 0);
    assert_true(x.reads_max >= 8);
    active_requests_clear(&x);
}

static void clients_cannot_create_arbitrary_metric_series(void **state)
{
    struct active_requests x;
    struct buf b;

    (void)state;
    active_requests_init(&x, 8);
    for (unsigned i = 0; i < 200; i++) {
        char path[32];
        struct active_request *e;

        (void)snprintf(path, sizeof(path), i % 2 == 0 ? "/%u" : "/api/v2/%u", i);
        e = active_request_begin(&x, i + 1, i % 4 == 0 ? STR("BREW") : STR("POST"), str_from(path));
        e->status = 404;
        e->bytes = UINT64_C(1000) * i;
        active_request_end(&x, e);
    }
    assert_true(x.durations.n <= 4 && x.sizes.n <= 2);
    buf_init(&b, 0);
    active_requests_metrics(&x, &b);
    assert_non_null(strstr(b.p,
                           "alertmanager_http_request_duration_seconds_count{handler=\"other\","
                           "method=\"other\",code=\"404\"} 50\n"));
    assert_non_null(strstr(b.p, "alertmanager_http_request_duration_seconds_bucket{handler=\"/api/"
                                "v2/*\",method=\"post\",code=\"404\",le=\"+Inf\"} 100\n"));
    assert_non_null(strstr(b.p, "alertmanager_http_response_size_bytes_bucket{handler=\"other\","
                                "method=\"other\",le=\"100000\"} 26\n"));
    buf_clear(&b);
    active_requests_clear(&x);
}

static void wrong_trailing_slash_or_case_is_corrected(void **state)
{
    static const struct {
        const char *path, *want;
    } cases[] = {
        {"/-/ready/", "/-/ready"},
        {"/metrics/", "/metrics"},
        {"/api/v2", "/api/v2/"},
        {"/-/ready", NULL},
        {"/", NULL},
        {"", NULL},
        {"/api/v2/", NULL},
        {"/api/v2/alerts/", NULL},
        {"//", NULL},
        {"/nowhere/", NULL},
        {"/-/ready//", NULL},
        {"/-/Ready", "/-/ready"},
        {"/METRICS/", "/metrics"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const char *corrected = canonical_request_path(str_from(cases[i].path));

        if ((corrected == NULL) != (cases[i].want == NULL) ||
            (corrected != NULL && strcmp(corrected, cases[i].want) != 0))
            fail_msg("%s: %s", cases[i].path, corrected != NULL ? corrected : "none");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(concurrent_get_requests_are_limited),
        cmocka_unit_test(clients_cannot_create_arbitrary_metric_series),
        cmocka_unit_test(wrong_trailing_slash_or_case_is_corrected),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
