/* Tests the Opsgenie integration: creating, updating and closing alerts. */
#include "tests/lib/integration_asserts.h"
#include "tests/lib/test.h"

#include <errno.h>

#define HEADERS \
    "Content-Type: application/json\nAuthorization: GenieKey K\n" \
    "User-Agent: Alertmanager/0.34.0\n\n"
#define ALERTS "https://api.opsgenie.com/v2/alerts"
#define BY_ALIAS(what) ALERTS "/" SENDING_HASH "/" what "?identifierType=alias\n" HEADERS
#define CREATE "POST " ALERTS "\n" HEADERS "{\"alias\":\"" SENDING_HASH "\","
#define SOURCE "\"source\":\"http://am.example.org/#/alerts?receiver=team\""
#define LABELS \
    "\"details\":{\"alertname\":\"HighLatency\",\"instance\":\"web-1\",\"service\":\"checkout\"," \
    "\"severity\":\"critical\"},"
#define TEXT(title, n, summary) \
    title "\\nLabels:\\n - alertname = HighLatency\\n - instance = web-" n \
          "\\n - service = checkout\\n - severity = critical\\nAnnotations:\\n" \
          " - runbook_url = https://runbooks.example.org/latency\\n - summary = " summary \
          "\\nSource: http://prometheus.example.org/graph?g0.expr=latency\\n"
#define COMMON(summary) "https://runbooks.example.org/latency " summary "\\n"
#define FIRING(summary) COMMON(summary) TEXT("Alerts Firing:", "1", summary) "\\n"
#define UNICODE_TEXT "延迟 过高 🔥 e\xcc\x81 \\ufffd \\u003cb\\u003e\\u0026\\\"'"

static void alerts_are_created_and_closed(void **state UNUSED)
{
    static const struct {
        enum case_notice notice;
        const char *want;
    } cases[] = {
        {CASE_FIRING,
         CREATE "\"message\":\"[FIRING:1] HighLatency (web-1 checkout critical)\","
                "\"description\":\"" FIRING("Latency is high") "\"," LABELS SOURCE "}\n"},
        {CASE_RESOLVED, "POST " BY_ALIAS("close") "{" SOURCE "}\n"},
        {CASE_TWO, CREATE
         "\"message\":\"[FIRING:1] HighLatency (checkout critical)\",\"description\":\"" FIRING(
             "Latency is high") TEXT("Alerts Resolved:", "2",
                                     "Latency is high") "\",\"details\":{\"alertname\":"
                                                        "\"HighLatency\",\"service\":\"checkout\","
                                                        "\"severity\":\"critical\"}," SOURCE "}\n"},
        {CASE_UNICODE, CREATE "\"message\":\"[FIRING:1] HighLatency (web-1 checkout critical)\","
                              "\"description\":\"" FIRING(UNICODE_TEXT) "\"," LABELS SOURCE "}\n"},
        {CASE_BARE, CREATE "\"message\":\"[FIRING:1] Bare \",\"description\":\"\\nAlerts Firing:\\n"
                           "Labels:\\n - alertname = Bare\\nAnnotations:\\nSource: \\n\\n\","
                           "\"details\":{\"alertname\":\"Bare\"}," SOURCE "}\n"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_sends(&(struct sending){"opsgenie", "{api_key: K}", NULL, NULL}, cases[i].notice,
                     cases[i].want);
}

static void every_option_is_used(void **state UNUSED)
{
    assert_sends(
        &(struct sending){
            "opsgenie",
            "{api_key: '{{ \"k\" | toUpper }}', api_url: 'https://og.example.org/base?b=1&a=2', "
            "message: 'm {{ .Status }}', description: 'd', source: '', entity: 'e', note: 'n', "
            "priority: 'P{{ len .Alerts }}', tags: ' a,, b ,c', actions: ',', "
            "details: {severity: '{{ .Status }}', zone: z, empty: ''}, "
            "responders: [{id: i, type: team}, {name: ' x, y,,z ', type: teams}, "
            "{username: '{{ .Receiver }}', type: user}, {name: '{{ .CommonLabels.none }}', type: "
            "'{{ "
            "\"\" }}'}, "
            "{name: '{{ .CommonLabels.none }}', type: escalation}, {name: n, type: TEAM}]}",
            NULL, NULL},
        CASE_FIRING,
        "POST https://og.example.org/base/v2/alerts?b=1&a=2\n" HEADERS "{\"alias\":\"" SENDING_HASH
        "\",\"message\":\"m "
        "firing\",\"description\":\"d\",\"details\":{\"alertname\":\"HighLatency\","
        "\"empty\":\"\",\"instance\":\"web-1\",\"service\":\"checkout\",\"severity\":\"firing\","
        "\"zone\":\"z\"},\"source\":\"\",\"responders\":[{\"id\":\"i\",\"type\":\"team\"},"
        "{\"name\":\"x\",\"type\":\"team\"},{\"name\":\" y\",\"type\":\"team\"},"
        "{\"name\":\"z\",\"type\":\"team\"},{\"username\":\"team\",\"type\":\"user\"},"
        "{\"name\":\"n\",\"type\":\"team\"}],\"tags\":[\"a\",\" b "
        "\",\"c\"],"
        "\"note\":\"n\",\"priority\":\"P1\",\"entity\":\"e\"}\n");
    assert_sends(&(struct sending){"opsgenie",
                                   "{message: m, description: '', details: {}, source: s, actions: "
                                   "'restart, {{ .CommonLabels.alertname }} '}",
                                   "{opsgenie_api_key_file: f, opsgenie_api_url: 'http://og'}",
                                   " {{ \"K\" }}\n"},
                 CASE_BARE,
                 "POST http://og/v2/alerts\n" HEADERS "{\"alias\":\"" SENDING_HASH
                 "\",\"message\":\"m\",\"details\":{\"alertname\":\"Bare\"},"
                 "\"source\":\"s\",\"actions\":[\"restart\",\" Bare\"]}\n");
    assert_sends(
        &(struct sending){
            "opsgenie",
            "{api_url: 'http://og/?z=1&a=%20&identifierType=id', source: s, update_alerts: true}",
            "{opsgenie_api_key: K}", NULL},
        CASE_RESOLVED,
        "POST http://og/v2/alerts/" SENDING_HASH "/close?a=+&identifierType=alias&z=1\n" HEADERS
        "{\"source\":\"s\"}\n");
}

/* With update_alerts, the create request is followed by updates of the message and the
 * description. */
static void updates_follow_a_creation(void **state UNUSED)
{
    struct integration_case *c =
        case_new("opsgenie",
                 "{api_key: K, message: m, description: d, source: s, update_alerts: true}", NULL);
    struct integration_result j;

    assert_int_equal(case_build(c, case_notice(c, CASE_BARE)), 0);
    assert_string_equal(case_request(c),
                        CREATE "\"message\":\"m\",\"description\":\"d\","
                               "\"details\":{\"alertname\":\"Bare\"},\"source\":\"s\"}\n");
    assert_response(c, &(struct response_row){202, "", VERDICT_NEXT, NULL, NULL});
    assert_string_equal(case_request(c), "PUT " BY_ALIAS("message") "{\"message\":\"m\"}\n");
    assert_response(c, &(struct response_row){202, "", VERDICT_NEXT, NULL, NULL});
    assert_string_equal(case_request(c),
                        "PUT " BY_ALIAS("description") "{\"description\":\"d\"}\n");
    assert_response(c, &(struct response_row){202, "", VERDICT_SENT, NULL, NULL});

    assert_int_equal(case_build(c, case_notice(c, CASE_BARE)), 0);
    assert_response(c, &(struct response_row){202, "", VERDICT_NEXT, NULL, NULL});
    j = case_answer(c, 404, "application/json", "{\"message\":\"no\"}");
    /* A failed update still counts as sent, because the alert exists and must be closed later. */
    assert_int_equal(j.verdict, VERDICT_SENT);
    assert_str_eq(j.config_warning,
                  "update_alerts has no effect because the service rejected the update request: "
                  "unexpected status code 404: {\"message\":\"no\"}");
    assert_int_equal(case_build(c, case_notice(c, CASE_BARE)), 0);
    assert_true(str_contains(case_body(c), STR("\"alias\"")));
    assert_response(c, &(struct response_row){503, "", VERDICT_RETRY, "serverError",
                                              "unexpected status code 503"});
    case_free(c);

    c = case_new("opsgenie",
                 "{api_key: K, message: '', description: '', source: s, update_alerts: true}",
                 NULL);
    assert_int_equal(case_build(c, case_notice(c, CASE_BARE)), 0);
    assert_response(c, &(struct response_row){202, "", VERDICT_NEXT, NULL, NULL});
    assert_str_eq(case_body(c), "{\"message\":\"[FIRING:1] Bare \"}\n");
    assert_response(c, &(struct response_row){202, "", VERDICT_SENT, NULL, NULL});
    case_free(c);
}

/* Notifications that share a group key get distinct aliases, because Opsgenie would treat them as
 * one alert otherwise. */
static void notifications_sharing_a_group_key_get_distinct_aliases(void **state UNUSED)
{
    struct integration_case *c = case_new("opsgenie", "{api_key: K}", NULL);
    struct notice first = *case_notice(c, CASE_FIRING);
    struct str alias;

    first.key_suffix = STR("b/opsgenie[0]");
    assert_int_equal(case_build(c, &first), 0);
    assert_int_equal(c->call.receiver_data.n, 1);
    alias = c->call.receiver_data.v[0].value;
    assert_int_equal(alias.n, strlen(SENDING_HASH));
    assert_false(str_eq_c(alias, SENDING_HASH));
    assert_true(str_contains(case_body(c), alias));
    assert_int_equal(case_build(c, case_notice(c, CASE_RESOLVED)), 0);
    assert_true(str_contains(c->send.url, alias));
    /* An alert that was opened without a distinct alias is closed with the default alias. */
    c->call.receiver_data = (struct labels){0};
    assert_int_equal(case_build(c, case_notice(c, CASE_RESOLVED)), 0);
    assert_true(str_contains(c->send.url, STR(SENDING_HASH)));
    case_free(c);
}

static void long_messages_are_truncated(void **state UNUSED)
{
    struct integration_case *c = case_new(
        "opsgenie",
        "{api_key: K, message: '{{ .CommonAnnotations.summary }}', update_alerts: true}", NULL);

    assert_int_equal(case_build(c, case_notice(c, CASE_LONG)), 0);
    /* The message is cut after 129 letters (at "y") and ends with an ellipsis. */
    assert_true(str_contains(case_body(c), STR("wxy…\",\"description\":\"")));
    assert_true(case_body(c).n > 15000 && case_body(c).n < 15500);
    assert_response(c, &(struct response_row){202, "", VERDICT_NEXT, NULL, NULL});
    assert_int_equal(case_body(c).n, strlen("{\"message\":\"\"}\n") + 129 + 3);
    case_free(c);
}

/* Opsgenie counts UTF-16 code units, so the emoji uses two of the 130 characters. */
static void length_is_counted_in_utf16_code_units(void **state UNUSED)
{
    struct integration_case *c =
        case_new("opsgenie", "{api_key: K, message: '🔥{{ .CommonAnnotations.summary }}'}", NULL);

    assert_int_equal(case_build(c, case_notice(c, CASE_LONG)), 0);
    assert_int_equal(sending_text(c, "message").n, strlen("🔥") + 127 + strlen("…"));
    case_free(c);
}

static void large_group_is_sent_up_to_the_size_limit(void **state UNUSED)
{
    struct integration_case *c = case_new("opsgenie", "{api_key: K}", NULL);

    assert_int_equal(case_build(c, case_notice(c, CASE_MANY)), 0);
    assert_true(str_contains(case_body(c), STR("[FIRING:120]")));
    assert_true(c->call.omitted_alerts > 0 && str_contains(case_body(c), STR(" more alerts\",")));
    assert_false(c->call.truncated);
    case_free(c);
}

static void assert_body_has(const char *entry, const char *key, const char *want)
{
    struct integration_case *c = case_new("opsgenie", entry, NULL);

    assert_int_equal(case_build(c, case_notice(c, CASE_FIRING)), 0);
    if (!str_contains(case_body(c), str_from(want)) ||
        (want[0] == '\0' && str_contains(case_body(c), str_from(key))))
        fail_msg("%s\n%s", entry, arena_str(c->arena, case_body(c)).p);
    case_free(c);
}

static void values_are_normalized_for_opsgenie(void **state UNUSED)
{
    static const char *const priorities[][2] = {
        {"P2", "\"priority\":\"P2\""},
        {"p5 ", "\"priority\":\"P5\""},
        {"1", "\"priority\":\"P1\""},
        {"{{ .CommonLabels.severity }}", "\"priority\":\"P1\""},
        {"sev2", ""},
        {"{{ .CommonLabels.none }}", ""},
    };
    struct arena *a = arena_new(0);
    struct integration_case *c;

    for (size_t i = 0; i < ARRAY_SIZE(priorities); i++)
        assert_body_has(arena_fmt(a, "{api_key: K, priority: '%s'}", priorities[i][0]).p,
                        "\"priority\"", priorities[i][1]);
    assert_body_has(
        "{api_key: K, responders: [{name: n, type: '{{ .CommonLabels.none }}'}, "
        "{username: u, type: '{{ .Status }}'}]}",
        "",
        "\"responders\":[{\"name\":\"n\",\"type\":\"team\"},{\"username\":\"u\",\"type\":"
        "\"user\"}]");
    assert_body_has(
        "{api_key: K, tags: '{{ range (list 1 2 3 4 5 6 7 8 9 10 11) }}a,b,{{ end }}'}", "",
        "\"tags\":[\"a\",\"b\",\"a\",\"b\",\"a\",\"b\",\"a\",\"b\",\"a\",\"b\",\"a\",\"b\",\"a\","
        "\"b\",\"a\",\"b\",\"a\",\"b\",\"a\",\"b\"]");
    c = case_new("opsgenie", "{api_key: K, details: {x: '{{ .CommonAnnotations.summary }}'}}",
                 NULL);
    assert_int_equal(case_build(c, case_notice(c, CASE_LONG)), 0);
    assert_true(str_contains(case_body(c), STR("\"severity\":\"critical\",\"x\":\"abc")));
    assert_true(sending_text(c, "details/x").n < 8000);
    case_free(c);
    arena_free(a);
}

/* A responder name that comes from a label is not rendered again as a template. */
static void labels_are_not_rendered(void **state UNUSED)
{
    static const char *const pairs[] = {"teams", "a,{{ .Nothing }},{{", NULL};
    struct integration_case *c =
        case_new("opsgenie",
                 "{api_key: K, message: m, description: '', source: s, "
                 "responders: [{name: '{{ .CommonLabels.teams }}', type: teams}]}",
                 NULL);

    assert_int_equal(case_build(c, notice_of(c, pairs)), 0);
    assert_true(str_contains(case_body(c), STR("\"responders\":[{\"name\":\"a\",\"type\":\"team\"},"
                                               "{\"name\":\"{{ .Nothing }}\",\"type\":\"team\"},"
                                               "{\"name\":\"{{\",\"type\":\"team\"}]")));
    case_free(c);
}

static void build_errors_are_reported(void **state UNUSED)
{
    static const struct {
        struct sending s;
        int code;
        const char *error;
    } cases[] = {
        {{"opsgenie", "{api_key_file: f}", NULL, NULL},
         -ENOENT,
         "read key_file error: could not read f: no such file"},
        {{"opsgenie", "{api_key_file: f}", NULL, "{{ .X }}"},
         0,
         "templating error: template: :1:3: executing \"\" at <.X>: can't evaluate field X in type "
         "*template.Data"},
        {{"opsgenie", "{api_key: K, note: '{{ .Y }}', details: {a: '{{ .X }}'}}", NULL, NULL},
         0,
         "templating error: template: :1:3: executing \"\" at <.X>: can't evaluate field X in type "
         "*template.Data"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_request_not_built(&cases[i].s, cases[i].code, cases[i].error);
    assert_sends(
        &(struct sending){"opsgenie", "{api_key: K, source: s, note: '{{ .Y }}'}", NULL, NULL},
        CASE_RESOLVED, /* Fields that the close request does not use are not rendered. */
        "POST " BY_ALIAS("close") "{\"source\":\"s\"}\n");
}

static void responses_are_classified(void **state UNUSED)
{
    static const struct sending g = {"opsgenie", "{api_key: K}", NULL, NULL};
    static const struct response_row cases[] = {
        {202, "{\"result\":\"Request will be processed\"}", VERDICT_SENT, NULL, NULL},
        {302, "", VERDICT_GIVE_UP, "other", "unexpected status code 302"},
        {401, "no", VERDICT_GIVE_UP, "authError", "unexpected status code 401: no"},
        {403, "", VERDICT_GIVE_UP, "authError", "unexpected status code 403"},
        {422, "{}", VERDICT_GIVE_UP, "clientError", "unexpected status code 422: {}"},
        {429, "", VERDICT_RETRY, "rateLimited", "unexpected status code 429"},
        {500, "oops", VERDICT_RETRY, "serverError", "unexpected status code 500: oops"},
    };
    struct integration_case *c = case_new("opsgenie", "{api_key: K}", NULL);

    assert_responses(&g, cases, ARRAY_SIZE(cases));
    assert_int_equal(case_build(c, case_notice(c, CASE_FIRING)), 0);
    assert_int_equal(case_connect_failure(c).verdict, VERDICT_RETRY);
    case_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(alerts_are_created_and_closed),
        cmocka_unit_test(every_option_is_used),
        cmocka_unit_test(updates_follow_a_creation),
        cmocka_unit_test(notifications_sharing_a_group_key_get_distinct_aliases),
        cmocka_unit_test(long_messages_are_truncated),
        cmocka_unit_test(length_is_counted_in_utf16_code_units),
        cmocka_unit_test(large_group_is_sent_up_to_the_size_limit),
        cmocka_unit_test(values_are_normalized_for_opsgenie),
        cmocka_unit_test(labels_are_not_rendered),
        cmocka_unit_test(build_errors_are_reported),
        cmocka_unit_test(responses_are_classified),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
