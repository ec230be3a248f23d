/* Tests the VictorOps integration: its requests, size limit and response handling. */
#include "tests/lib/integration_asserts.h"
#include "tests/lib/test.h"

#include <errno.h>

#define HEADERS "\nContent-Type: application/json\nUser-Agent: Alertmanager/0.34.0\n\n"
#define POST "POST https://alert.victorops.com/integrations/generic/20131114/alert/K/team" HEADERS
#define ID "\"entity_id\":\"" SENDING_HASH "\","
#define TEXT(title, n, summary) \
    title "\\nLabels:\\n - alertname = HighLatency\\n - instance = web-" n \
          "\\n - service = checkout\\n - severity = critical\\nAnnotations:\\n" \
          " - runbook_url = https://runbooks.example.org/latency\\n - summary = " summary \
          "\\nSource: http://prometheus.example.org/graph?g0.expr=latency\\n"
#define COMMON(summary) "https://runbooks.example.org/latency " summary "\\n"
#define FIRING(summary) COMMON(summary) TEXT("Alerts Firing:", "1", summary) "\\n"
#define UNICODE_TEXT "延迟 过高 🔥 e\xcc\x81 \\ufffd \\u003cb\\u003e\\u0026\\\"'"
#define BODY(name, type, message) \
    "{\"entity_display_name\":\"" name "\"," ID "\"message_type\":\"" type \
    "\",\"monitoring_tool\":\"Alertmanager\",\"state_message\":\"" message "\"}\n"

static void incidents_fire_and_recover(void **state UNUSED)
{
    static const struct {
        enum case_notice notice;
        const char *want;
    } cases[] = {
        {CASE_FIRING, POST BODY("[FIRING:1] HighLatency (web-1 checkout critical)", "CRITICAL",
                                FIRING("Latency is high"))},
        {CASE_RESOLVED, POST BODY("[RESOLVED] HighLatency (web-1 checkout critical)", "RECOVERY",
                                  COMMON("Latency is high") "\\n" TEXT("Alerts Resolved:", "1",
                                                                       "Latency is high"))},
        {CASE_TWO,
         POST BODY("[FIRING:1] HighLatency (checkout critical)", "CRITICAL",
                   FIRING("Latency is high") TEXT("Alerts Resolved:", "2", "Latency is high"))},
        {CASE_UNICODE, POST BODY("[FIRING:1] HighLatency (web-1 checkout critical)", "CRITICAL",
                                 FIRING(UNICODE_TEXT))},
        {CASE_BARE, POST BODY("[FIRING:1] Bare ", "CRITICAL",
                              "\\nAlerts Firing:\\nLabels:\\n - alertname = Bare\\nAnnotations:\\n"
                              "Source: \\n\\n")},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_sends(&(struct sending){"victorops", "{api_key: K, routing_key: team}", NULL, NULL},
                     cases[i].notice, cases[i].want);
}

#define SHORT "entity_display_name: e, state_message: s, monitoring_tool: t"

static void every_option_is_used(void **state UNUSED)
{
    assert_sends(
        &(struct sending){
            "victorops",
            "{api_key: 'k k', api_url: 'http://vo/x?y=1', routing_key: '{{ .Status }}/a?b#c d%', "
            "message_type: '{{ \"info\" | toUpper }}', " SHORT
            ", custom_fields: {zone: '{{ .Receiver }}', Aa: '', service: '{{ .CommonLabels.service "
            "}}'}}",
            NULL, NULL},
        CASE_FIRING,
        "POST http://vo/x/k%20k/firing/a%3Fb%23c%20d%25?y=1" HEADERS
        "{\"Aa\":\"\",\"entity_display_name\":\"e\"," ID
        "\"message_type\":\"INFO\",\"monitoring_tool\":\"t\",\"service\":\"checkout\","
        "\"state_message\":\"s\",\"zone\":\"team\"}\n");
    assert_sends(
        &(struct sending){"victorops", "{routing_key: r, message_type: WARNING, " SHORT "}",
                          "{victorops_api_url: 'http://vo', victorops_api_key_file: f}", " K\n"},
        CASE_BARE,
        "POST http://vo/K/r" HEADERS "{\"entity_display_name\":\"e\"," ID
        "\"message_type\":\"WARNING\",\"monitoring_tool\":\"t\","
        "\"state_message\":\"s\"}\n");
    assert_sends(&(struct sending){"victorops",
                                   "{routing_key: r, message_type: ACKNOWLEDGEMENT, " SHORT "}",
                                   "{victorops_api_url: 'http://vo', victorops_api_key: K}", NULL},
                 CASE_BARE,
                 "POST http://vo/K/r" HEADERS "{\"entity_display_name\":\"e\"," ID
                 "\"message_type\":\"CRITICAL\",\"monitoring_tool\":\"t\","
                 "\"state_message\":\"s\"}\n");
    assert_sends(&(struct sending){"victorops",
                                   "{routing_key: r, message_type: INFO, api_key_file: f, "
                                   "api_url: 'http://vo/', " SHORT "}",
                                   NULL, "K"},
                 CASE_RESOLVED,
                 "POST http://vo/K/r" HEADERS "{\"entity_display_name\":\"e\"," ID
                 "\"message_type\":\"RECOVERY\",\"monitoring_tool\":\"t\","
                 "\"state_message\":\"s\"}\n");
}

static void long_messages_are_truncated(void **state UNUSED)
{
    struct integration_case *c = case_new(
        "victorops",
        "{api_key: K, routing_key: r, state_message: '{{ .CommonAnnotations.summary }}'}", NULL);

    assert_int_equal(case_build(c, case_notice(c, CASE_LONG)), 0);
    /* The message is cut after 20,479 letters (at "q") and ends with an ellipsis. */
    assert_true(str_contains(case_body(c), STR("opq…\"}\n")));
    assert_true(case_body(c).n < 21000);
    case_free(c);
}

static void large_group_is_sent_up_to_the_size_limit(void **state UNUSED)
{
    struct integration_case *c = case_new("victorops", "{api_key: K, routing_key: r}", NULL);

    assert_int_equal(case_build(c, case_notice(c, CASE_MANY)), 0);
    assert_true(str_contains(case_body(c), STR("[FIRING:120]")));
    assert_true(str_contains(case_body(c), STR("web-50")));
    assert_true(str_ends(case_body(c), STR(" more alerts\"}\n")));
    assert_false(c->call.truncated);
    case_free(c);
}

static void build_errors_are_reported(void **state UNUSED)
{
    static const struct {
        struct sending s;
        int code;
        const char *error;
    } cases[] = {
        {{"victorops", "{api_key_file: f, routing_key: r}", NULL, NULL},
         -ENOENT,
         "failed to read API key from file: could not read f: no such file"},
        {{"victorops", "{api_key: K, routing_key: '{{ .X }}'}", NULL, NULL},
         0,
         "templating error: template: :1:3: executing \"\" at <.X>: can't evaluate field X in type "
         "*template.Data"},
        {{"victorops", "{api_key: K, routing_key: r, custom_fields: {a: '{{ .Y }}'}}", NULL, NULL},
         0,
         "templating error: template: :1:3: executing \"\" at <.Y>: can't evaluate field Y in type "
         "*template.Data"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_request_not_built(&cases[i].s, cases[i].code, cases[i].error);
}

static void responses_are_classified(void **state UNUSED)
{
    static const struct sending g = {"victorops", "{api_key: K, routing_key: r}", NULL, NULL};
    static const struct response_row cases[] = {
        {200, "{\"result\":\"success\"}", VERDICT_SENT, NULL, NULL},
        {304, "", VERDICT_GIVE_UP, "other", "unexpected status code 304"},
        {400, "bad", VERDICT_GIVE_UP, "clientError", "unexpected status code 400: bad"},
        {401, "", VERDICT_GIVE_UP, "authError", "unexpected status code 401"},
        {429, "", VERDICT_RETRY, "rateLimited", "unexpected status code 429"},
        {500, "oops", VERDICT_RETRY, "serverError", "unexpected status code 500: oops"},
    };
    struct integration_case *c = case_new("victorops", "{api_key: K, routing_key: r}", NULL);

    assert_responses(&g, cases, ARRAY_SIZE(cases));
    assert_int_equal(case_build(c, case_notice(c, CASE_FIRING)), 0);
    assert_int_equal(case_connect_failure(c).verdict, VERDICT_RETRY);
    case_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(incidents_fire_and_recover),
        cmocka_unit_test(every_option_is_used),
        cmocka_unit_test(long_messages_are_truncated),
        cmocka_unit_test(large_group_is_sent_up_to_the_size_limit),
        cmocka_unit_test(build_errors_are_reported),
        cmocka_unit_test(responses_are_classified),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
