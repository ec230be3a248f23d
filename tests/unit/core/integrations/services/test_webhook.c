/* Tests the webhook integration: its URL, its body and its response handling. */
#include "tests/lib/integration_asserts.h"
#include "tests/lib/notice_json.h"
#include "tests/lib/test.h"

static void assert_url(const char *entry, const char *file, const char *want)
{
    struct integration_case *c = case_new("webhook", entry, NULL);

    if (file != NULL)
        case_set_file(c, "hook", file);
    assert_int_equal(case_build(c, case_notice(c, CASE_FIRING)), 0);
    assert_string_equal(arena_str(c->arena, c->send.url).p, want);
    case_free(c);
}

static void assert_build_fails(const char *entry, const char *file, const char *want)
{
    struct integration_case *c = case_new("webhook", entry, NULL);

    if (file != NULL)
        case_set_file(c, "other", file);
    assert_true(case_build(c, case_notice(c, CASE_FIRING)) < 0);
    assert_string_equal(c->err.text, want);
    case_free(c);
}

static void url_can_be_inline_or_in_a_file(void **state)
{
    (void)state;
    assert_url("{url: 'http://x/y'}", NULL, "http://x/y");
    assert_url("{url: 'http://x/{{ .CommonLabels.service }}'}", NULL, "http://x/checkout");
    assert_url("{url_file: hook}", " http://x/from-file\n", "http://x/from-file");
    assert_url("{url_file: hook}", "http://x/{{ .Status }}\n", "http://x/firing");
    assert_build_fails("{url_file: hook}", "never", "secret file hook has not been loaded");
    assert_build_fails("{url: '{{ .CommonLabels.nothing }}'}", NULL,
                       "webhook URL is empty after templating");
    assert_build_fails(
        "{url: 'http://x/{{ .Nothing }}'}", NULL,
        "failed to template webhook URL: template: :1:12: executing \"\" at <.Nothing>: "
        "can't evaluate field Nothing in type *template.Data");
}

static void configured_timeout_is_used(void **state)
{
    struct integration_case *c = case_new("webhook", "{url: 'http://x', timeout: 3s}", NULL);

    (void)state;
    assert_int_equal(case_build(c, case_notice(c, CASE_BARE)), 0);
    assert_int_equal(c->send.timeout_ms, 3000);
    case_free(c);
}

#define POST "POST http://x\nContent-Type: application/json\nUser-Agent: Alertmanager/0.34.0\n\n"
#define BODY(...) JSON_NOTICE("4", __VA_ARGS__)

static void body_contains_the_whole_notice(void **state)
{
    static const struct sending s = {"webhook", "{url: 'http://x'}", NULL, NULL};
    static const struct {
        enum case_notice notice;
        const char *want;
    } cases[] = {
        {CASE_FIRING, POST BODY("firing", JSON_FIRING("Latency is high"), "HighLatency",
                                JSON_LABELS("1"), JSON_ANNOTATIONS("Latency is high"), "0")},
        {CASE_RESOLVED, POST BODY("resolved", JSON_RESOLVED_1, "HighLatency", JSON_LABELS("1"),
                                  JSON_ANNOTATIONS("Latency is high"), "0")},
        {CASE_TWO,
         POST BODY("firing", JSON_FIRING("Latency is high") "," JSON_RESOLVED_2, "HighLatency",
                   JSON_COMMON_LABELS, JSON_ANNOTATIONS("Latency is high"), "0")},
        {CASE_UNICODE, POST BODY("firing", JSON_FIRING(JSON_UNICODE_SUMMARY), "HighLatency",
                                 JSON_LABELS("1"), JSON_ANNOTATIONS(JSON_UNICODE_SUMMARY), "0")},
        {CASE_BARE, POST BODY("firing", JSON_BARE, "Bare", "{\"alertname\":\"Bare\"}", "{}", "0")},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_sends(&s, cases[i].notice, cases[i].want);
}

/* Without max_alerts, no alerts are dropped and no strings are truncated. */
static void large_notice_is_not_truncated(void **state)
{
    struct integration_case *c = case_new("webhook", "{url: 'http://x'}", NULL);
    const struct notice *n = case_notice(c, CASE_LONG);
    const char *text = labels_get(n->common_annotations, STR("summary")).p;

    (void)state;
    assert_int_equal(case_build(c, n), 0);
    assert_str_eq(case_body(c), arena_fmt(c->arena,
                                          BODY("firing", JSON_FIRING("%s"), "HighLatency",
                                               JSON_LABELS("1"), JSON_ANNOTATIONS("%s"), "0"),
                                          text, text)
                                    .p);
    assert_false(c->call.truncated);
    assert_int_equal(case_build(c, case_notice(c, CASE_MANY)), 0);
    assert_true(str_contains(case_body(c), STR("\"instance\":\"web-119\"")));
    assert_true(str_ends(case_body(c), STR("\"truncatedAlerts\":0}\n")));
    case_free(c);
}

/* The status and the common labels and annotations are computed from the remaining alerts only. */
static void max_alerts_keeps_the_first_alerts(void **state)
{
    static const struct sending two = {"webhook", "{url: 'http://x', max_alerts: 2}", NULL, NULL};
    static const struct sending one = {"webhook", "{url: 'http://x', max_alerts: 1}", NULL, NULL};

    (void)state;
    assert_sends(&two, CASE_MANY,
                 POST BODY("firing",
                           JSON_FIRES("0", "efc5609d171d9357",
                                      "Latency is high") "," JSON_FIRING("Latency is high"),
                           "HighLatency", JSON_COMMON_LABELS, JSON_ANNOTATIONS("Latency is high"),
                           "118"));
    assert_sends(&one, CASE_TWO,
                 POST BODY("firing", JSON_FIRING("Latency is high"), "HighLatency",
                           JSON_LABELS("1"), JSON_ANNOTATIONS("Latency is high"), "1"));
}

static void assert_payload(const char *payload, enum case_notice which, const char *want)
{
    struct arena *a = arena_new(0);
    const char *entry = arena_fmt(a, "{url: 'http://x', payload: %s}", payload).p;
    struct integration_case *c = case_new("webhook", entry, NULL);

    if (case_build(c, case_notice(c, which)) < 0)
        fail_msg("%s", c->err.text);
    assert_str_eq(case_body(c), want);
    case_free(c);
    arena_free(a);
}

static void failed_payload_template_falls_back_to_the_alert_list(void **state)
{
    struct integration_case *c =
        case_new("webhook", "{url: 'http://x', payload: {to: ops, text: '{{ .Nope }}'}}", NULL);

    (void)state;
    assert_int_equal(case_build(c, case_notice(c, CASE_FIRING)), 0);
    assert_true(c->call.ignored_error.n > 0);
    assert_true(str_contains(case_body(c), STR("{\"text\":\"[firing] alertname=HighLatency")));
    assert_true(str_contains(case_body(c), STR("Template error in this receiver")));
    assert_true(str_contains(case_body(c), STR("\"to\":\"ops\"")));
    case_free(c);
}

static void custom_payload_replaces_the_body(void **state)
{
    (void)state;
    assert_payload("'{{ .Status }}'", CASE_FIRING, "\"firing\"\n");
    assert_payload("'[{{ .Status }}]'", CASE_RESOLVED, "[\"resolved\"]\n");
    assert_payload("7", CASE_FIRING, "7\n");
    assert_payload("{text: '[{{ .Status | toUpper }}] {{ .CommonLabels.service }}'}", CASE_FIRING,
                   "{\"text\":[\"FIRING\"]}\n");
    assert_payload("{count: '{{ .Alerts | len }}', ok: yes, list: [a, ~, 1.50], "
                   "'{{ .CommonLabels.alertname }}': {severity: '{{ .CommonLabels.severity }}'}, "
                   "7: gone}",
                   CASE_TWO,
                   "{\"HighLatency\":{\"severity\":\"critical\"},\"count\":2,\"list\":[\"a\",null,"
                   "1.5],\"ok\":true}\n");
    assert_payload("{text: '{{ .CommonAnnotations.summary }}'}", CASE_UNICODE,
                   "{\"text\":\"延迟 过高 🔥 e\xcc\x81 \\ufffd "
                   "\\u003cb\\u003e\\u0026\\\"'\"}\n");
    assert_payload("{text: '{{ .CommonAnnotations.summary }}'}", CASE_BARE, "{\"text\":null}\n");
    assert_payload("'{{ .GroupLabels | toJson }}'", CASE_FIRING,
                   "{\"alertname\":\"HighLatency\"}\n");
}

static void max_alerts_applies_to_custom_payloads(void **state)
{
    struct integration_case *c = case_new(
        "webhook", "{url: 'http://x', max_alerts: 3, payload: ['{{ .Alerts | len }}']}", NULL);

    (void)state;
    assert_int_equal(case_build(c, case_notice(c, CASE_MANY)), 0);
    assert_str_eq(case_body(c), "[3]\n");
    case_free(c);
}

static void payload_that_is_not_valid_json_is_reported(void **state)
{
    (void)state;
    assert_build_fails("{url: 'http://x', payload: ['.inf']}", NULL,
                       "failed to render custom payload: json: unsupported value: +Inf");
}

static void responses_are_classified(void **state)
{
    static const struct sending s = {"webhook", "{url: 'http://x'}", NULL, NULL};
    static const struct response_row rows[] = {
        {200, "", VERDICT_SENT},
        {204, "", VERDICT_SENT},
        {299, "{\"error\":\"not read\"}", VERDICT_SENT},
        {302, "", VERDICT_GIVE_UP, "other", "unexpected status code 302"},
        {400, "bad alert", VERDICT_GIVE_UP, "clientError", "unexpected status code 400: bad alert"},
        {401, "", VERDICT_GIVE_UP, "authError", "unexpected status code 401"},
        {403, "no", VERDICT_GIVE_UP, "authError", "unexpected status code 403: no"},
        {429, "", VERDICT_RETRY, "rateLimited", "unexpected status code 429"},
        {429, "slow down", VERDICT_RETRY, "rateLimited", "unexpected status code 429: slow down",
         NULL, 7, 7000},
        {500, "oops", VERDICT_RETRY, "serverError", "unexpected status code 500: oops"},
        {503, "", VERDICT_RETRY, "serverError", "unexpected status code 503", NULL, 30, 30000},
    };

    (void)state;
    assert_responses(&s, rows, ARRAY_SIZE(rows));
}

static void a_resolve_that_looks_like_a_page_is_not_sent(void **state UNUSED)
{
    static const struct {
        const char *entry;
        bool sent;
    } cases[] = {
        {"{url: 'http://h/', payload: {siren: 1}}", false},
        {"{url: 'http://h/', payload: {text: '{{ .CommonLabels.alertname }} is down'}}", false},
        {"{url: 'http://h/'}", true},
        {"{url: 'http://h/', payload: {state: '{{ .Status }}'}}", true},
        {"{url: 'http://h/', payload: {count: '{{ len .Alerts.Firing }}'}}", true},
        {"{url: 'http://h/', payload: {why: '{{ .NotificationReason }}'}}", true},
        {"{url: 'http://h/{{ .Status }}', payload: {siren: 1}}", true},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_case *c = case_new("webhook", cases[i].entry, NULL);
        struct notice n = *case_notice(c, CASE_RESOLVED);
        struct notice_page page = {.event = NOTICE_RESOLVED, .dedup_key = STR("k")};

        /* An edge's resolved notification is always sent, as in Alertmanager. */
        assert_int_equal(case_build(c, &n), 0);
        n.page = &page;
        assert_int_equal(case_build(c, &n), cases[i].sent ? 0 : 1);
        page.event = NOTICE_REOPENED;
        assert_int_equal(case_build(c, &n), cases[i].sent ? 0 : 1);
        page.event = NOTICE_PAGE;
        assert_int_equal(case_build(c, &n), 0);
        case_free(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(url_can_be_inline_or_in_a_file),
        cmocka_unit_test(configured_timeout_is_used),
        cmocka_unit_test(body_contains_the_whole_notice),
        cmocka_unit_test(large_notice_is_not_truncated),
        cmocka_unit_test(max_alerts_keeps_the_first_alerts),
        cmocka_unit_test(custom_payload_replaces_the_body),
        cmocka_unit_test(failed_payload_template_falls_back_to_the_alert_list),
        cmocka_unit_test(max_alerts_applies_to_custom_payloads),
        cmocka_unit_test(payload_that_is_not_valid_json_is_reported),
        cmocka_unit_test(responses_are_classified),
        cmocka_unit_test(a_resolve_that_looks_like_a_page_is_not_sent),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
