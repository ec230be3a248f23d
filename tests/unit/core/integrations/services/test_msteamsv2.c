/* Tests the integration for Microsoft Teams workflows, which posts an Adaptive Card. */
#include "tests/lib/integration_asserts.h"

#include <errno.h>

#define BEFORE \
    "{\"type\":\"message\",\"attachments\":[{\"contentType\":" \
    "\"application/vnd.microsoft.card.adaptive\",\"contentUrl\":null,\"content\":{\"$schema\":" \
    "\"http://adaptivecards.io/schemas/adaptive-card.json\",\"type\":\"AdaptiveCard\"," \
    "\"version\":\"1.2\",\"body\":[{\"type\":\"TextBlock\",\"text\":\""
#define TITLE_END \
    "\",\"weight\":\"Bolder\",\"size\":\"Medium\",\"wrap\":true,\"style\":\"heading\",\"color\":" \
    "\""
#define BETWEEN "\"},{\"type\":\"TextBlock\",\"text\":\""
#define AFTER "\",\"wrap\":true}],\"msteams\":{\"width\":\"full\"}}}]}"

static const struct sending plain = {"msteamsv2", "{webhook_url: 'https://teams.example/wf?sig=s'}",
                                     NULL, NULL};
static const struct sending brief = {
    "msteamsv2", "{webhook_url: 'https://t/', title: 'T', text: '{{ .Status }}'}", NULL, NULL};

static void default_card_describes_the_alerts(void **state)
{
    (void)state;
    assert_sends(
        &plain, CASE_FIRING,
        "POST https://teams.example/wf?sig=s\n"
        "Content-Type: application/json\n"
        "User-Agent: Alertmanager/0.34.0\n\n" BEFORE
        "[FIRING:1] HighLatency (web-1 checkout critical)" TITLE_END "Attention" BETWEEN
        "\\n\\n# Alerts Firing:\\n\\nLabels:\\n  - alertname = HighLatency\\n  - instance = "
        "web-1\\n  - service = checkout\\n  - severity = critical\\n\\nAnnotations:\\n  - "
        "runbook_url = https://runbooks.example.org/latency\\n  - summary = Latency is "
        "high\\n\\nSource: "
        "http://prometheus.example.org/graph?g0.expr=latency\\n\\n\\n\\n\\n" AFTER "\n");
}

static void color_shows_firing_or_resolved(void **state)
{
    (void)state;
    assert_body(&brief, CASE_FIRING, BEFORE "T" TITLE_END "Attention" BETWEEN "firing" AFTER);
    assert_body(&brief, CASE_TWO, BEFORE "T" TITLE_END "Attention" BETWEEN "firing" AFTER);
    assert_body(&brief, CASE_RESOLVED, BEFORE "T" TITLE_END "Good" BETWEEN "resolved" AFTER);
}

static void fields_can_be_empty_or_contain_unicode(void **state)
{
    static const struct sending s = {"msteamsv2",
                                     "{webhook_url: 'https://t/', title: '{{ "
                                     ".CommonAnnotations.summary }}', text: ''}",
                                     NULL, NULL};

    (void)state;
    assert_body(&s, CASE_BARE, BEFORE TITLE_END "Attention" BETWEEN AFTER);
    assert_body(&s, CASE_UNICODE,
                BEFORE "延迟 过高 🔥 e\xcc\x81 \\ufffd \\u003cb\\u003e\\u0026\\\"'" TITLE_END
                       "Attention" BETWEEN AFTER);
}

static void oversized_card_is_truncated(void **state)
{
    static const struct sending s = {
        "msteamsv2", "{webhook_url: 'https://t/', title: '{{ .CommonAnnotations.summary }}'}", NULL,
        NULL};
    struct integration_case *c = sending_built(&s, CASE_LONG);

    (void)state;
    assert_true(c->call.truncated);
    assert_int_equal(sending_text(c, "attachments/0/content/body/0/text").n, 4096);
    case_free(c);
}

static void url_can_be_read_from_a_file(void **state)
{
    (void)state;
    assert_webhook_url_file("msteamsv2");
}

static void template_error_is_reported_before_an_unreadable_url_file(void **state)
{
    static const struct sending s = {
        "msteamsv2", "{webhook_url_file: f, title: '{{ .Nope }}', text: '{{ .B }}'}", NULL, NULL};

    (void)state;
    assert_request_not_built(&s, -EINVAL, NOPE_TEMPLATE_ERROR);
}

static void responses_are_classified(void **state)
{
    static const struct response_row rate_limited = {
        200,
        "Webhook message delivery failed with error: Microsoft Teams endpoint returned HTTP "
        "error 429 with ContextId x",
        VERDICT_RETRY, "rateLimited",
        "error response from Microsoft Teams: Webhook message delivery failed with error: "
        "Microsoft "
        "Teams endpoint returned HTTP error 429 with ContextId x"};

    (void)state;
    assert_default_responses(&plain, "");
    assert_responses(&plain, &rate_limited, 1);
}

static void hostile_values_cannot_change_the_request(void **state)
{
    static const struct sending all = {
        "msteamsv2",
        "{webhook_url: 'https://t/', title: '{{ .CommonAnnotations.evil }}', "
        "text: '<{{ .CommonAnnotations.evil }}>'}",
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
        cmocka_unit_test(fields_can_be_empty_or_contain_unicode),
        cmocka_unit_test(oversized_card_is_truncated),
        cmocka_unit_test(url_can_be_read_from_a_file),
        cmocka_unit_test(template_error_is_reported_before_an_unreadable_url_file),
        cmocka_unit_test(responses_are_classified),
        cmocka_unit_test(hostile_values_cannot_change_the_request),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
