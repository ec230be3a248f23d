/* Tests the integration for the legacy Microsoft Teams connector, which posts a MessageCard. */
#include "tests/lib/integration_asserts.h"

#include <errno.h>

#define CARD "{\"@context\":\"http://schema.org/extensions\",\"type\":\"MessageCard\","
#define SUBJECT "[FIRING:1] HighLatency (web-1 checkout critical)"
#define LABELS \
    "\\nLabels:\\n  - alertname = HighLatency\\n  - instance = web-1\\n  - service = checkout\\n" \
    "  - severity = critical\\n"
#define ANNOTATIONS \
    "\\nAnnotations:\\n  - runbook_url = https://runbooks.example.org/latency\\n" \
    "  - summary = Latency is high\\n"
#define SOURCE "\\nSource: http://prometheus.example.org/graph?g0.expr=latency\\n\\n"

static const struct sending plain = {"msteams", "{webhook_url: 'https://teams.example/hook'}", NULL,
                                     NULL};
static const struct sending brief = {
    "msteams", "{webhook_url: 'https://t/', title: t, summary: s, text: '{{ .Status }}'}", NULL,
    NULL};

static void default_card_describes_the_alerts(void **state)
{
    (void)state;
    assert_sends(&plain, CASE_FIRING,
                 "POST https://teams.example/hook\n"
                 "Content-Type: application/json\n"
                 "User-Agent: Alertmanager/0.34.0\n\n" CARD "\"title\":\"" SUBJECT
                 "\",\"summary\":\"" SUBJECT
                 "\",\"text\":\"\\n\\n# Alerts Firing:\\n" LABELS ANNOTATIONS SOURCE
                 "\\n\\n\\n\",\"themeColor\":\"8C1A1A\"}\n");
}

static void color_shows_firing_or_resolved(void **state)
{
    (void)state;
    assert_body(&brief, CASE_FIRING,
                CARD "\"title\":\"t\",\"summary\":\"s\",\"text\":\"firing\","
                     "\"themeColor\":\"8C1A1A\"}");
    assert_body(&brief, CASE_TWO,
                CARD "\"title\":\"t\",\"summary\":\"s\",\"text\":\"firing\","
                     "\"themeColor\":\"8C1A1A\"}");
    assert_body(&brief, CASE_RESOLVED,
                CARD "\"title\":\"t\",\"summary\":\"s\",\"text\":\"resolved\","
                     "\"themeColor\":\"2DC72D\"}");
}

static void empty_fields_are_still_sent(void **state)
{
    static const struct sending s = {
        "msteams",
        "{webhook_url: 'https://t/', title: '{{ .CommonAnnotations.summary }}', summary: '', text: "
        "t}",
        NULL, NULL};

    (void)state;
    assert_body(&s, CASE_BARE,
                CARD "\"title\":\"\",\"summary\":\"\",\"text\":\"t\",\"themeColor\":\"8C1A1A\"}");
    assert_body(&s, CASE_UNICODE,
                CARD "\"title\":\"延迟 过高 🔥 e\xcc\x81 \\ufffd "
                     "\\u003cb\\u003e\\u0026\\\"'\",\"summary\":\"\",\"text\":\"t\","
                     "\"themeColor\":\"8C1A1A\"}");
}

static void oversized_card_is_truncated(void **state)
{
    static const struct sending s = {
        "msteams", "{webhook_url: 'https://t/', text: '{{ .CommonAnnotations.summary }}'}", NULL,
        NULL};
    struct integration_case *c = sending_built(&s, CASE_LONG);

    (void)state;
    assert_true(c->call.truncated);
    assert_int_equal(sending_text(c, "text").n, 4096);
    case_free(c);
}

static void url_can_be_read_from_a_file(void **state)
{
    (void)state;
    assert_webhook_url_file("msteams");
}

/* Templates are rendered in the order title, text, summary. The first template error is reported in
 * preference to the unreadable URL file. */
static void template_error_is_reported_before_an_unreadable_url_file(void **state)
{
    static const struct sending s = {
        "msteams", "{webhook_url_file: f, summary: '{{ .S }}', text: '{{ .Nope }}'}", NULL, NULL};

    (void)state;
    assert_request_not_built(&s, -EINVAL, NOPE_TEMPLATE_ERROR);
}

static void responses_are_classified(void **state)
{
    static const struct response_row rows[] = {
        {200, "1", VERDICT_SENT},
        {202, "", VERDICT_SENT},
        {200,
         "Webhook message delivery failed with error: Microsoft Teams endpoint returned HTTP error "
         "429 with ContextId x",
         VERDICT_RETRY, "rateLimited",
         "error response from Microsoft Teams: Webhook message delivery failed with error: "
         "Microsoft Teams endpoint returned HTTP error 429 with ContextId x"},
        {200,
         "Webhook message delivery failed with error: Microsoft Teams endpoint returned HTTP error "
         "502",
         VERDICT_RETRY, "serverError",
         "error response from Microsoft Teams: Webhook message delivery failed with error: "
         "Microsoft Teams endpoint returned HTTP error 502"},
    };

    (void)state;
    assert_responses(&plain, rows, ARRAY_SIZE(rows));
    assert_default_error_responses(&plain, "");
}

static void hostile_values_cannot_change_the_request(void **state)
{
    static const struct sending all = {
        "msteams",
        "{webhook_url: 'https://t/', title: '{{ .CommonAnnotations.evil }}', "
        "summary: '{{ .CommonAnnotations.evil }}', text: '<{{ .CommonAnnotations.evil }}>'}",
        NULL, NULL};

    (void)state;
    assert_hostile_strings_escaped(&plain, NULL);
    assert_hostile_strings_escaped(&all, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(default_card_describes_the_alerts),
        cmocka_unit_test(color_shows_firing_or_resolved),
        cmocka_unit_test(empty_fields_are_still_sent),
        cmocka_unit_test(oversized_card_is_truncated),
        cmocka_unit_test(url_can_be_read_from_a_file),
        cmocka_unit_test(template_error_is_reported_before_an_unreadable_url_file),
        cmocka_unit_test(responses_are_classified),
        cmocka_unit_test(hostile_values_cannot_change_the_request),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
