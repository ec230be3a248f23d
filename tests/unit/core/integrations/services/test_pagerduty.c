/* Tests the PagerDuty integration with versions 1 and 2 of the Events API. */
#include "tests/lib/integration_asserts.h"
#include "tests/lib/test.h"

#include <errno.h>

#define HEADERS "Content-Type: application/json\nUser-Agent: Alertmanager/0.34.0\n\n"
#define V2 "POST https://events.pagerduty.com/v2/enqueue\n" HEADERS "{\"routing_key\":\"RK\","
#define V1 \
    "POST https://events.pagerduty.com/generic/2010-04-15/create_event.json\n" HEADERS \
    "{\"service_key\":\"SK\",\"incident_key\":\"" SENDING_HASH "\","
#define DEDUP "\"dedup_key\":\"" SENDING_HASH "\","
#define SUMMARY "HighLatency (web-1 checkout critical)"
#define ALERT(status, n, fp, ends, summary) \
    "{\"annotations\":{\"runbook_url\":\"https://runbooks.example.org/" \
    "latency\",\"summary\":\"" summary "\"},\"endsAt\":\"" ends "\",\"fingerprint\":\"" fp "\"," \
    "\"generatorURL\":\"http://prometheus.example.org/graph?g0.expr=latency\",\"labels\":{" \
    "\"alertname\":\"HighLatency\",\"instance\":\"web-" n "\",\"service\":\"checkout\"," \
    "\"severity\":\"critical\"},\"startsAt\":\"2026-01-01T00:00:0" n "Z\",\"status\":\"" status \
    "\"}"
#define FIRING_1(summary) ALERT("firing", "1", "6bb710ed11b2b558", "0001-01-01T00:00:00Z", summary)
#define RESOLVED(n, fp) ALERT("resolved", n, fp, "2026-01-01T00:05:00Z", "Latency is high")
#define DETAILS(firing, n, m, resolved) \
    "{\"firing\":[" firing "],\"num_firing\":" n ",\"num_resolved\":" m ",\"resolved\":[" resolved \
    "]}"
#define CLIENT \
    "\"client\":\"Alertmanager\"," \
    "\"client_url\":\"http://am.example.org/#/alerts?receiver=team\""
#define USUAL "\"source\":\"Alertmanager\",\"severity\":\"error\",\"custom_details\":"

static void v2_events_describe_the_alerts(void **state UNUSED)
{
    static const struct {
        enum case_notice notice;
        const char *want;
    } cases[] = {
        {CASE_FIRING,
         V2 DEDUP "\"event_action\":\"trigger\",\"payload\":{\"summary\":\"[FIRING:1] " SUMMARY
                  "\"," USUAL DETAILS(FIRING_1("Latency is high"), "1", "0", "") "}," CLIENT "}\n"},
        {CASE_RESOLVED, V2 DEDUP
         "\"event_action\":\"resolve\",\"payload\":{\"summary\":\"[RESOLVED] " SUMMARY
         "\"," USUAL DETAILS("", "0", "1", RESOLVED("1", "6bb710ed11b2b558")) "}," CLIENT "}\n"},
        {CASE_TWO, V2 DEDUP
         "\"event_action\":\"trigger\",\"payload\":{\"summary\":\"[FIRING:1] HighLatency (checkout "
         "critical)\"," USUAL DETAILS(FIRING_1("Latency is high"), "1", "1",
                                      RESOLVED("2", "85f15ddb216eb399")) "}," CLIENT "}\n"},
        {CASE_UNICODE,
         V2 DEDUP "\"event_action\":\"trigger\",\"payload\":{\"summary\":\"[FIRING:1] " SUMMARY
                  "\"," USUAL DETAILS(FIRING_1("延迟 过高 🔥 e\xcc\x81 \xef\xbf\xbd "
                                               "\\u003cb\\u003e\\u0026\\\"'"),
                                      "1", "0", "") "}," CLIENT "}\n"},
        {CASE_BARE, V2 DEDUP
         "\"event_action\":\"trigger\",\"payload\":{\"summary\":\"[FIRING:1] Bare \"," USUAL
             DETAILS("{\"annotations\":{},\"endsAt\":\"0001-01-01T00:00:00Z\","
                     "\"fingerprint\":\"adc400b8c371a698\",\"generatorURL\":\"\",\"labels\":{"
                     "\"alertname\":\"Bare\"},"
                     "\"startsAt\":\"2026-01-01T00:00:00Z\",\"status\":\"firing\"}",
                     "1", "0", "") "}," CLIENT "}\n"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_sends(&(struct sending){"pagerduty", "{routing_key: RK}", NULL, NULL},
                     cases[i].notice, cases[i].want);
}

static void v1_events_describe_the_alerts(void **state UNUSED)
{
    assert_sends(&(struct sending){"pagerduty", "{service_key: SK}", NULL, NULL}, CASE_FIRING,
                 V1 "\"event_type\":\"trigger\",\"description\":\"[FIRING:1] " SUMMARY
                    "\",\"event_action\":\"\",\"payload\":null," CLIENT
                    ",\"details\":" DETAILS(FIRING_1("Latency is high"), "1", "0", "") "}\n");
    assert_sends(&(struct sending){"pagerduty", "{service_key: SK}", NULL, NULL}, CASE_RESOLVED,
                 V1 "\"event_type\":\"resolve\",\"description\":\"[RESOLVED] " SUMMARY
                    "\",\"event_action\":\"\",\"payload\":null,"
                    "\"details\":" DETAILS("", "0", "1", RESOLVED("1", "6bb710ed11b2b558")) "}\n");
}

/* If both are set, the service key takes precedence over the routing key. */
static void every_option_is_used(void **state UNUSED)
{
    assert_sends(
        &(struct sending){
            "pagerduty",
            "{routing_key: '{{ \"rk\" | toUpper }}', url: 'https://pd.example.org/in?x=1', "
            "client: me, client_url: 'http://{{ .Receiver }}', description: 'd {{ .Status }}', "
            "severity: '{{ .CommonLabels.severity }}', class: c, component: '{{ "
            ".CommonLabels.service "
            "}}', "
            "group: g, timeout: 3s, details: {num_firing: '{{ .Alerts.Firing | len }} of them', "
            "firing: x, resolved: ~, num_resolved: [], '{{ .Status }}': '[FIRING:1] gone', "
            "build: '007', nested: {'{{ .Receiver }}': yes, 1: gone}}, "
            "images: [{src: 'https://i/{{ .Status }}', alt: a, href: 'http://h'}, "
            "{src: '{{ .CommonLabels.none }}', alt: gone}, {src: 'https://s'}], "
            "links: [{href: 'http://l', text: '{{ .Status }}'}, {text: gone}]}",
            NULL, NULL},
        CASE_FIRING,
        "POST https://pd.example.org/in?x=1\n" HEADERS "{\"routing_key\":\"RK\"," DEDUP
        "\"event_action\":\"trigger\",\"payload\":{\"summary\":\"d firing\",\"source\":\"me\","
        "\"severity\":\"critical\",\"class\":\"c\",\"component\":\"checkout\",\"group\":\"g\","
        "\"custom_details\":{\"build\":7,\"firing\":\"x\",\"nested\":{\"team\":true},"
        "\"num_firing\":\"1 of them\",\"num_resolved\":[],\"resolved\":null,"
        "\"{{ .Status }}\":[\"FIRING:1\"]}},\"client\":\"me\",\"client_url\":\"http://team\","
        "\"images\":[{\"src\":\"https://i/firing\",\"alt\":\"a\",\"href\":\"http://h\"},"
        "{\"src\":\"https://s\",\"alt\":\"\",\"href\":\"\"}],"
        "\"links\":[{\"href\":\"http://l\",\"text\":\"firing\"}]}\n");
    assert_sends(
        &(struct sending){
            "pagerduty",
            "{service_key: SK, routing_key: RK, url: 'http://unused', client: '', client_url: '', "
            "description: '', images: [{src: 'https://s'}], links: [{href: 'http://h'}], class: c, "
            "details: {firing: 1, resolved: 2, num_firing: 3, num_resolved: 4}}",
            NULL, NULL},
        CASE_FIRING,
        V1 "\"event_type\":\"trigger\",\"description\":\"[FIRING:1] " SUMMARY
           "\",\"event_action\":\"\",\"payload\":null,"
           "\"details\":{\"firing\":1,\"num_firing\":3,\"num_resolved\":4,\"resolved\":2}}\n");
    assert_sends(
        &(struct sending){
            "pagerduty",
            "{routing_key_file: f, source: src, client: '', client_url: '', severity: '', "
            "details: {firing: 1, resolved: 2, num_firing: 3, num_resolved: 4}}",
            "{pagerduty_url: 'http://pd'}", " R{{ \"K\" }}\n"},
        CASE_FIRING,
        "POST http://pd\n" HEADERS "{\"routing_key\":\"RK\"," DEDUP
        "\"event_action\":\"trigger\",\"payload\":{\"summary\":\"[FIRING:1] " SUMMARY
        "\",\"source\":\"src\",\"severity\":\"error\",\"custom_details\":{\"firing\":1,"
        "\"num_firing\":3,\"num_resolved\":4,\"resolved\":2}}}\n");
    assert_sends(
        &(struct sending){"pagerduty", "{service_key_file: f, details: {firing: 1, resolved: 2}}",
                          NULL, "SK\n"},
        CASE_RESOLVED,
        V1 "\"event_type\":\"resolve\",\"description\":\"[RESOLVED] " SUMMARY
           "\",\"event_action\":\"\",\"payload\":null,"
           "\"details\":{\"firing\":1,\"num_firing\":0,\"num_resolved\":1,\"resolved\":2}}\n");
}

static void configured_timeout_is_used(void **state UNUSED)
{
    struct integration_case *c = case_new("pagerduty", "{routing_key: RK, timeout: 3s}", NULL);

    assert_int_equal(case_build(c, case_notice(c, CASE_FIRING)), 0);
    assert_int_equal(c->send.timeout_ms, 3000);
    case_free(c);
}

static void severities_are_mapped_to_pagerduty_values(void **state UNUSED)
{
    static const char *const cases[][2] = {
        {"critical", "critical"}, {"Warning", "warning"}, {" info\\n", "info"},
        {"page", "critical"},     {"warn", "warning"},    {"{{ .CommonLabels.none }}", "error"},
        {"sev3", "error"},
    };
    struct arena *a = arena_new(0);

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_case *c = case_new(
            "pagerduty", arena_fmt(a, "{routing_key: R, severity: \"%s\"}", cases[i][0]).p, NULL);

        assert_int_equal(case_build(c, case_notice(c, CASE_FIRING)), 0);
        assert_str_eq(sending_text(c, "payload/severity"), cases[i][1]);
        case_free(c);
    }
    arena_free(a);
}

/* Blank required fields get defaults and invalid URLs are omitted, because PagerDuty would reject
 * the whole event. */
static void blank_fields_get_defaults_and_invalid_urls_are_omitted(void **state UNUSED)
{
    struct integration_case *c = case_new(
        "pagerduty",
        "{routing_key: R, description: '{{ .CommonAnnotations.none }} ', source: ' ', client_url: "
        "nowhere, images: [{src: 'http://i'}, {src: i}], links: [{href: '/x', text: t}]}",
        NULL);

    assert_int_equal(case_build(c, case_notice(c, CASE_FIRING)), 0);
    assert_str_eq(sending_text(c, "payload/summary"), "[FIRING:1] " SUMMARY);
    assert_str_eq(sending_text(c, "payload/source"), "Alertmanager");
    assert_false(str_contains(case_body(c), STR("\"client_url\"")));
    assert_false(str_contains(case_body(c), STR("\"images\"")));
    assert_false(str_contains(case_body(c), STR("\"links\"")));
    case_free(c);
}

static void assert_dropped(const char *entry, bool dropped)
{
    static const struct str error =
        STR_INIT("{\"error\":\"Custom details have been removed because the original event exceeds "
                 "the maximum size of 512KB\"}");
    struct integration_case *c = case_new("pagerduty", entry, NULL);

    assert_int_equal(case_build(c, case_notice(c, CASE_LONG)), 0);
    assert_int_equal(str_contains(case_body(c), error), dropped);
    assert_true(case_body(c).n <= 512000);
    case_free(c);
}

/* Details that repeat the 60,000-byte summary annotation are kept, because the annotation can be
 * shortened to fit. Detail y is too large regardless of the alerts, so the details are dropped. */
static void details_that_are_too_large_are_dropped(void **state UNUSED)
{
    struct arena *a = arena_new(0);
    const char *text = "'{{ .CommonAnnotations.summary }}'";
    struct str details = STR("a: '{{ .Alerts | len }}'");

    for (int i = 0; i < 7; i++)
        details = arena_fmt(a, STR_FMT ", x%d: %s", STR_ARG(details), i, text);
    assert_dropped(arena_fmt(a, "{routing_key: R, details: {" STR_FMT "}}", STR_ARG(details)).p,
                   false);
    assert_dropped(
        arena_fmt(a, "{routing_key: R, details: {x: %s, " STR_FMT "}}", text, STR_ARG(details)).p,
        false);
    assert_dropped("{routing_key: R, details: {y: '{{ printf \"%0600000dx\" 1 }}'}}", true);
    assert_dropped("{service_key: R, details: {y: '{{ printf \"%0600000dx\" 1 }}'}}", true);
    arena_free(a);
}

/* A body of 512,000 bytes, including the final newline, is sent unchanged. With one more byte, the
 * strings are shortened. */
static void size_limit_is_exact(void **state UNUSED)
{
    struct integration_case *c = case_new("pagerduty",
                                          "{routing_key: R, description: d, details: {firing: '{{ "
                                          ".CommonAnnotations.x }}', resolved: 1}}",
                                          NULL);
    char *text = test_malloc(512001);
    const char *pairs[] = {"x", text, NULL};
    size_t rest;

    memset(text, 'x', 512000);
    text[1000] = '\0';
    assert_int_equal(case_build(c, notice_of(c, pairs)), 0);
    rest = 512000 - (case_body(c).n - 1000);
    text[1000] = 'x';
    text[rest] = '\0';
    assert_int_equal(case_build(c, notice_of(c, pairs)), 0);
    assert_int_equal(case_body(c).n, 512000);
    text[rest] = 'x';
    text[rest + 1] = '\0';
    assert_int_equal(case_build(c, notice_of(c, pairs)), 0);
    assert_true(case_body(c).n < 5000);
    test_free(text);
    case_free(c);
}

static void long_summary_is_truncated(void **state UNUSED)
{
    struct integration_case *c = case_new(
        "pagerduty", "{routing_key: R, description: '{{ .CommonAnnotations.summary }}'}", NULL);
    struct str body;

    assert_int_equal(case_build(c, case_notice(c, CASE_LONG)), 0);
    body = case_body(c);
    assert_true(str_contains(body, STR("\"payload\":{\"summary\":\"abcdefgh")));
    /* The summary is cut after 1,023 letters (at "i") and ends with an ellipsis. */
    assert_true(str_contains(body, STR("fghi…\",\"source\"")));
    case_free(c);
}

static void many_alerts_are_all_sent(void **state UNUSED)
{
    struct integration_case *c = case_new("pagerduty", "{routing_key: R}", NULL);

    assert_int_equal(case_build(c, case_notice(c, CASE_MANY)), 0);
    assert_true(str_contains(case_body(c), STR("\"num_firing\":120,")));
    assert_true(str_contains(case_body(c), STR("\"instance\":\"web-119\"")));
    case_free(c);
}

static void build_errors_are_reported(void **state UNUSED)
{
    static const struct {
        struct sending s;
        int code;
        const char *error;
    } cases[] = {
        {{"pagerduty", "{routing_key: '{{ .CommonLabels.none }}'}", NULL, NULL},
         -EINVAL,
         "routing key cannot be empty"},
        {{"pagerduty", "{service_key: '{{ .CommonLabels.none }}'}", NULL, NULL},
         -EINVAL,
         "service key cannot be empty"},
        {{"pagerduty", "{routing_key_file: f}", NULL, NULL},
         -ENOENT,
         "failed to read routing key from file: could not read f: no such file"},
        {{"pagerduty", "{service_key_file: f}", NULL, NULL},
         -ENOENT,
         "failed to read service key from file: could not read f: no such file"},
        {{"pagerduty", "{routing_key: R, class: '{{ .X }}', group: '{{ .Y }}'}", NULL, NULL},
         0,
         "failed to template PagerDuty v2 message: template: :1:3: executing \"\" at <.X>: can't "
         "evaluate field X in type *template.Data"},
        {{"pagerduty", "{service_key: S, client: '{{ .X }}'}", NULL, NULL},
         0,
         "failed to template PagerDuty v1 message: template: :1:3: executing \"\" at <.X>: can't "
         "evaluate field X in type *template.Data"},
        {{"pagerduty", "{routing_key: R, class: '{{ .X }}', details: {a: ['{{ .Y }}']}}", NULL,
          NULL},
         0,
         "failed to render details: template: :1:3: executing \"\" at <.Y>: can't evaluate field Y "
         "in "
         "type *template.Data"},
        {{"pagerduty", "{routing_key: R, details: {a: '.nan'}}", NULL, NULL},
         -EDOM,
         "failed to encode PagerDuty message: json: unsupported value: NaN"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_request_not_built(&cases[i].s, cases[i].code, cases[i].error);
    /* A v1 resolve event has no client field, so that template is not rendered. */
    assert_sends(
        &(struct sending){"pagerduty",
                          "{service_key: SK, client: '{{ .X }}', "
                          "details: {firing: 1, resolved: 1, num_firing: 1, num_resolved: 1}}",
                          NULL, NULL},
        CASE_RESOLVED,
        V1 "\"event_type\":\"resolve\",\"description\":\"[RESOLVED] " SUMMARY
           "\",\"event_action\":\"\",\"payload\":null,\"details\":{"
           "\"firing\":1,\"num_firing\":1,\"num_resolved\":1,"
           "\"resolved\":1}}\n");
}

static void responses_are_classified(void **state UNUSED)
{
    static const struct sending v1 = {"pagerduty", "{service_key: S}", NULL, NULL};
    static const struct sending v2 = {"pagerduty", "{routing_key: R}", NULL, NULL};
    static const struct response_row v2_responses[] = {
        {202, "{\"status\":\"success\"}", VERDICT_SENT, NULL, NULL},
        {200, "", VERDICT_SENT, NULL, NULL},
        {301, "", VERDICT_GIVE_UP, "other", "unexpected status code 301"},
        {400,
         "{\"status\":\"invalid event\",\"message\":\"Event object is "
         "invalid\",\"errors\":[\"a\",\"b\"]}",
         VERDICT_GIVE_UP, "clientError",
         "unexpected status code 400: Event object is invalid: a,b"},
        {400, "{\"MESSAGE\":\"m\",\"errors\":null} tail", VERDICT_GIVE_UP, "clientError",
         "unexpected status code 400: m: "},
        {400, "{}", VERDICT_GIVE_UP, "clientError", "unexpected status code 400: : "},
        {400, "{\"message\":\"m\",\"errors\":[null,\"x\"]}", VERDICT_GIVE_UP, "clientError",
         "unexpected status code 400: m: ,x"},
        {400, "{\"message\":1}", VERDICT_GIVE_UP, "clientError", "unexpected status code 400"},
        {400, "{\"status\":1,\"message\":\"m\"}", VERDICT_GIVE_UP, "clientError",
         "unexpected status code 400"},
        {400, "{\"message\":\"m\",\"errors\":\"e\"}", VERDICT_GIVE_UP, "clientError",
         "unexpected status code 400"},
        {400, "[]", VERDICT_GIVE_UP, "clientError", "unexpected status code 400"},
        {400, "<html>", VERDICT_GIVE_UP, "clientError", "unexpected status code 400"},
        {400, "", VERDICT_GIVE_UP, "clientError", "unexpected status code 400"},
        {403, "{\"message\":\"m\"}", VERDICT_GIVE_UP, "authError", "unexpected status code 403"},
        {429, "", VERDICT_RETRY, "rateLimited", "unexpected status code 429"},
        {500, "x", VERDICT_RETRY, "serverError", "unexpected status code 500"},
        {503, "", VERDICT_RETRY, "serverError", "unexpected status code 503"},
    };
    static const struct response_row v1_responses[] = {
        {200, "", VERDICT_SENT, NULL, NULL},
        {400, "{\"message\":\"m\",\"errors\":[\"e\"]}", VERDICT_GIVE_UP, "other",
         "unexpected status code 400: m: e"},
        {403, "", VERDICT_RETRY, "other", "unexpected status code 403"},
        {429, "", VERDICT_RETRY, "other", "unexpected status code 429"},
        {502, "", VERDICT_RETRY, "other", "unexpected status code 502"},
    };
    struct integration_case *c = case_new("pagerduty", "{routing_key: R}", NULL);

    assert_responses(&v1, v1_responses, ARRAY_SIZE(v1_responses));
    assert_responses(&v2, v2_responses, ARRAY_SIZE(v2_responses));
    assert_int_equal(case_build(c, case_notice(c, CASE_FIRING)), 0);
    assert_int_equal(case_connect_failure(c).verdict, VERDICT_RETRY);
    case_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(v2_events_describe_the_alerts),
        cmocka_unit_test(v1_events_describe_the_alerts),
        cmocka_unit_test(every_option_is_used),
        cmocka_unit_test(configured_timeout_is_used),
        cmocka_unit_test(severities_are_mapped_to_pagerduty_values),
        cmocka_unit_test(blank_fields_get_defaults_and_invalid_urls_are_omitted),
        cmocka_unit_test(details_that_are_too_large_are_dropped),
        cmocka_unit_test(size_limit_is_exact),
        cmocka_unit_test(long_summary_is_truncated),
        cmocka_unit_test(many_alerts_are_all_sent),
        cmocka_unit_test(build_errors_are_reported),
        cmocka_unit_test(responses_are_classified),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
