/* Tests the integration for the legacy Microsoft Teams connector, which posts a MessageCard. */
#include "tests/lib/sending.h"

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

static void a_card_says_what_fires(void **state)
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

static void the_colour_tells_what_has_resolved(void **state)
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

static void members_are_there_when_they_are_empty(void **state)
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

static void a_card_that_is_too_large_says_less(void **state)
{
    static const struct sending s = {
        "msteams", "{webhook_url: 'https://t/', text: '{{ .CommonAnnotations.summary }}'}", NULL,
        NULL};
    struct integration_case *c = sending_built(&s, CASE_LONG);

    (void)state;
    assert_true(c->call.cut);
    assert_int_equal(sending_text(c, "text").n, 4096);
    case_free(c);
}

static void the_url_may_be_in_a_file(void **state)
{
    (void)state;
    assert_webhook_url_file("msteams");
}

/* Templates are rendered in the order title, text, summary. The first template error is reported in
 * preference to the unreadable URL file. */
static void a_template_that_fails_sends_nothing(void **state)
{
    static const struct sending s = {
        "msteams", "{webhook_url_file: f, summary: '{{ .S }}', text: '{{ .Nope }}'}", NULL, NULL};

    (void)state;
    assert_unbuilt(&s, -EINVAL, NOPE);
}

static void answers(void **state)
{
    static const struct answer_row rows[] = {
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
    assert_answers(&plain, rows, ARRAY_SIZE(rows));
    assert_usual_refusals(&plain, "");
}

static void hostile_texts_stay_texts(void **state)
{
    static const struct sending all = {
        "msteams",
        "{webhook_url: 'https://t/', title: '{{ .CommonAnnotations.evil }}', "
        "summary: '{{ .CommonAnnotations.evil }}', text: '<{{ .CommonAnnotations.evil }}>'}",
        NULL, NULL};

    (void)state;
    assert_unbroken(&plain, NULL);
    assert_unbroken(&all, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_card_says_what_fires),
        cmocka_unit_test(the_colour_tells_what_has_resolved),
        cmocka_unit_test(members_are_there_when_they_are_empty),
        cmocka_unit_test(a_card_that_is_too_large_says_less),
        cmocka_unit_test(the_url_may_be_in_a_file),
        cmocka_unit_test(a_template_that_fails_sends_nothing),
        cmocka_unit_test(answers),
        cmocka_unit_test(hostile_texts_stay_texts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
