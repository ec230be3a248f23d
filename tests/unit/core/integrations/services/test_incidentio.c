/* Tests the incident.io integration: its alert events, size limit and response handling. */
#include "tests/lib/integration_asserts.h"
#include "tests/lib/notice_json.h"
#include "tests/lib/test.h"

#include <errno.h>

#define HEADERS "\nContent-Type: application/json\n"
#define TOKEN "Authorization: Bearer T\n"
#define AGENT "User-Agent: Alertmanager/0.34.0\n\n"
#define POST "POST https://api.incident.io/v2/alert_events/alertmanager/X" HEADERS
#define ENTRY \
    "{url: 'https://api.incident.io/v2/alert_events/alertmanager/X', alert_source_token: T"
#define BODY(...) JSON_NOTICE("1", __VA_ARGS__)

static void default_event_describes_the_alerts(void **state UNUSED)
{
    static const struct {
        enum case_notice notice;
        const char *want;
    } cases[] = {
        {CASE_FIRING,
         POST TOKEN AGENT BODY("firing", JSON_FIRING("Latency is high"), "HighLatency",
                               JSON_LABELS("1"), JSON_ANNOTATIONS("Latency is high"), "0")},
        {CASE_RESOLVED,
         POST TOKEN AGENT BODY("resolved", JSON_RESOLVED_1, "HighLatency", JSON_LABELS("1"),
                               JSON_ANNOTATIONS("Latency is high"), "0")},
        {CASE_TWO, POST TOKEN AGENT BODY(
                       "firing", JSON_FIRING("Latency is high") "," JSON_RESOLVED_2, "HighLatency",
                       JSON_COMMON_LABELS, JSON_ANNOTATIONS("Latency is high"), "0")},
        {CASE_UNICODE,
         POST TOKEN AGENT BODY("firing", JSON_FIRING(JSON_UNICODE_SUMMARY), "HighLatency",
                               JSON_LABELS("1"), JSON_ANNOTATIONS(JSON_UNICODE_SUMMARY), "0")},
        {CASE_BARE,
         POST TOKEN AGENT BODY("firing", JSON_BARE, "Bare", "{\"alertname\":\"Bare\"}", "{}", "0")},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_sends(&(struct sending){"incidentio", ENTRY "}", NULL, NULL}, cases[i].notice,
                     cases[i].want);
}

/* With max_alerts, the common labels and annotations are computed from the remaining alerts
 * only. */
static void every_option_is_used(void **state UNUSED)
{
    assert_sends(&(struct sending){"incidentio", ENTRY ", max_alerts: 1, timeout: 5s}", NULL, NULL},
                 CASE_TWO,
                 POST TOKEN AGENT BODY("firing", JSON_FIRING("Latency is high"), "HighLatency",
                                       JSON_LABELS("1"), JSON_ANNOTATIONS("Latency is high"), "1"));
    assert_sends(&(struct sending){"incidentio", "{url_file: f, alert_source_token: T}", NULL,
                                   " http://i/{{ .Status }}\n"},
                 CASE_FIRING,
                 "POST http://i/{{ .Status }}" HEADERS TOKEN AGENT BODY(
                     "firing", JSON_FIRING("Latency is high"), "HighLatency", JSON_LABELS("1"),
                     JSON_ANNOTATIONS("Latency is high"), "0"));
    assert_sends(&(struct sending){"incidentio", "{url: 'http://i', alert_source_token_file: f}",
                                   NULL, " T\n"},
                 CASE_FIRING,
                 "POST http://i" HEADERS TOKEN AGENT BODY(
                     "firing", JSON_FIRING("Latency is high"), "HighLatency", JSON_LABELS("1"),
                     JSON_ANNOTATIONS("Latency is high"), "0"));
    /* A token is optional if the integration has no http_config. */
    assert_sends(&(struct sending){"incidentio", "{url: 'http://i'}", NULL, NULL}, CASE_FIRING,
                 "POST http://i" HEADERS AGENT BODY("firing", JSON_FIRING("Latency is high"),
                                                    "HighLatency", JSON_LABELS("1"),
                                                    JSON_ANNOTATIONS("Latency is high"), "0"));
}

static void configured_timeout_is_used(void **state UNUSED)
{
    struct integration_case *c = case_new("incidentio", ENTRY ", timeout: 5s}", NULL);

    assert_int_equal(case_build(c, case_notice(c, CASE_FIRING)), 0);
    assert_int_equal(c->send.timeout_ms, 5000);
    case_free(c);
}

static size_t count(struct str s, struct str what)
{
    size_t n = 0;

    for (; s.n >= what.n; s = str_sub(s, 1, s.n))
        n += str_starts(s, what);
    return n;
}

static const struct notice *with_summary(struct integration_case *c, enum case_notice which,
                                         const char *summary)
{
    const struct notice *n = case_notice(c, which);
    struct notice_alert *v = ARENA_ARRAY(c->arena, struct notice_alert, n->alerts_n);
    struct notice *ret = ARENA_NEW(c->arena, struct notice);
    struct label *l = ARENA_NEW(c->arena, struct label);

    *l = (struct label){STR("summary"), str_from(summary)};
    *ret = *n;
    memcpy(v, n->alerts, n->alerts_n * sizeof(*v));
    for (size_t i = 0; i < n->alerts_n; i++)
        v[i].annotations = (struct labels){l, 1};
    ret->alerts = v;
    ret->common_annotations = (struct labels){0};
    return ret;
}

/* A body of 524,288 bytes is sent unchanged. With one more byte, an alert is dropped. */
static void oversized_body_drops_alerts(void **state UNUSED)
{
    struct integration_case *c = case_new("incidentio", ENTRY "}", NULL);
    char *text = test_malloc(524289);
    struct notice n;
    size_t rest;

    memset(text, 'x', 524288);
    text[1000] = '\0';
    assert_int_equal(case_build(c, with_summary(c, CASE_TWO, text)), 0);
    rest = (524288 - (case_body(c).n - 2000)) / 2;
    text[1000] = 'x';
    text[rest] = '\0';
    n = *with_summary(c, CASE_TWO, text);
    /* Pad by one byte if necessary to reach the exact size. */
    n.receiver = (524288 - case_body(c).n) % 2 != 0 ? STR("teams") : STR("team");
    assert_int_equal(case_build(c, &n), 0);
    assert_int_equal(case_body(c).n, 524288);
    assert_int_equal(count(case_body(c), STR("\"fingerprint\"")), 2);
    n.receiver = arena_fmt(c->arena, STR_FMT "s", STR_ARG(n.receiver));
    assert_int_equal(case_build(c, &n), 0);
    assert_int_equal(count(case_body(c), STR("\"fingerprint\"")), 1);
    assert_true(str_contains(case_body(c), STR("\"instance\":\"web-1\"")));
    assert_true(
        str_contains(case_body(c), STR("\"commonLabels\":{\"alertname\":\"HighLatency\","
                                       "\"service\":\"checkout\",\"severity\":\"critical\"}")));
    assert_true(str_ends(case_body(c), STR("\"truncatedAlerts\":1}\n")));
    test_free(text);
    case_free(c);
}

/* Firing alerts are kept in preference to resolved ones. If a single alert is still too large, its
 * strings are truncated. */
static void firing_alerts_are_kept_first(void **state UNUSED)
{
    struct integration_case *c = case_new("incidentio", ENTRY "}", NULL);
    char *text = test_malloc(600001);
    struct notice n;
    struct notice_alert v[2];

    memset(text, 'x', 600000);
    text[600000] = '\0';
    n = *with_summary(c, CASE_TWO, text);
    v[0] = n.alerts[1];
    v[1] = n.alerts[0];
    n.alerts = v;
    assert_int_equal(case_build(c, &n), 0);
    assert_int_equal(count(case_body(c), STR("\"fingerprint\"")), 1);
    assert_true(
        str_starts(case_body(c), STR("{\"receiver\":\"team\",\"status\":\"firing\",\"alerts\":["
                                     "{\"status\":\"firing\"")));
    assert_true(case_body(c).n < 20000);
    test_free(text);
    case_free(c);
}

static void many_alerts_are_all_sent(void **state UNUSED)
{
    struct integration_case *c = case_new("incidentio", ENTRY "}", NULL);

    assert_int_equal(case_build(c, case_notice(c, CASE_MANY)), 0);
    assert_int_equal(count(case_body(c), STR("\"fingerprint\"")), 120);
    assert_true(str_ends(case_body(c), STR("\"truncatedAlerts\":0}\n")));
    case_free(c);
}

static void long_annotation_is_not_truncated(void **state UNUSED)
{
    struct integration_case *c = case_new("incidentio", ENTRY "}", NULL);
    const struct notice *n = case_notice(c, CASE_LONG);
    const char *text = labels_get(n->common_annotations, STR("summary")).p;

    assert_int_equal(case_build(c, n), 0);
    assert_str_eq(case_body(c), arena_fmt(c->arena,
                                          BODY("firing", JSON_FIRING("%s"), "HighLatency",
                                               JSON_LABELS("1"), JSON_ANNOTATIONS("%s"), "0"),
                                          text, text)
                                    .p);
    case_free(c);
}

static void build_errors_are_reported(void **state UNUSED)
{
    static const struct {
        struct sending s;
        int code;
        const char *error;
    } cases[] = {
        {{"incidentio", "{url_file: f, alert_source_token: T}", NULL, NULL},
         -ENOENT,
         "read url_file: could not read f: no such file"},
        {{"incidentio", "{url: 'http://i', alert_source_token_file: f}", NULL, NULL},
         -ENOENT,
         "failed to read alert_source_token_file: could not read f: no such file"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_request_not_built(&cases[i].s, cases[i].code, cases[i].error);
}

static void responses_are_classified(void **state UNUSED)
{
    static const struct sending g = {"incidentio", ENTRY "}", NULL, NULL};
    static const struct response_row cases[] = {
        {202, "{\"status\":\"success\"}", VERDICT_SENT, NULL, NULL},
        {303, "", VERDICT_GIVE_UP, "other", "unexpected status code 303"},
        {400, "{\"message\":\"m\",\"errors\":[\"a\",\"b\"],\"error\":\"e\"}", VERDICT_GIVE_UP,
         "clientError", "unexpected status code 400: m: e: a, b"},
        {400, "{\"error\":\"e\",\"errors\":[]}", VERDICT_GIVE_UP, "clientError",
         "unexpected status code 400: e"},
        {400, "{\"errors\":[\"a\"]}", VERDICT_GIVE_UP, "clientError",
         "unexpected status code 400: a"},
        {400, "{\"errors\":[{\"code\":1}]}", VERDICT_GIVE_UP, "clientError",
         "unexpected status code 400"},
        {400, "null", VERDICT_GIVE_UP, "clientError", "unexpected status code 400"},
        {401, "nope", VERDICT_GIVE_UP, "authError", "unexpected status code 401"},
        {429, "{\"message\":\"slow down\"}", VERDICT_RETRY, "rateLimited",
         "unexpected status code 429: slow down"},
        {500, "", VERDICT_RETRY, "serverError", "unexpected status code 500"},
    };
    struct integration_case *c = case_new("incidentio", ENTRY "}", NULL);

    assert_responses(&g, cases, ARRAY_SIZE(cases));
    assert_int_equal(case_build(c, case_notice(c, CASE_FIRING)), 0);
    assert_int_equal(case_connect_failure(c).verdict, VERDICT_RETRY);
    case_free(c);
}

static void metadata_is_rendered(void **state UNUSED)
{
    static const struct sending good = {"incidentio",
                                        "{url: 'https://i/', alert_source_token: t, metadata: "
                                        "{state: '{{ .Status }}', n: '1', q: '\"'}}",
                                        NULL, NULL};
    static const struct sending broken = {
        "incidentio", "{url: 'https://i/', alert_source_token: t, metadata: {a: '{{ .Nope }}'}}",
        NULL, NULL};
    struct integration_case *c = sending_built(&good, CASE_FIRING);

    assert_true(str_ends(str_trim(case_body(c)),
                         STR(",\"metadata\":{\"n\":\"1\",\"q\":\"\\\"\",\"state\":\"firing\"}}")));
    assert_str_eq(sending_text(c, "version"), "1");
    case_free(c);
    assert_request_not_built(&broken, 0, NOPE_TEMPLATE_ERROR);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(default_event_describes_the_alerts),
        cmocka_unit_test(every_option_is_used),
        cmocka_unit_test(configured_timeout_is_used),
        cmocka_unit_test(oversized_body_drops_alerts),
        cmocka_unit_test(firing_alerts_are_kept_first),
        cmocka_unit_test(many_alerts_are_all_sent),
        cmocka_unit_test(long_annotation_is_not_truncated),
        cmocka_unit_test(build_errors_are_reported),
        cmocka_unit_test(responses_are_classified),
        cmocka_unit_test(metadata_is_rendered),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
