/* Tests the Webex integration, which posts up to 7,439 bytes of Markdown to a room. */
#include "tests/lib/integration_asserts.h"

#include "common/core/schema/http_config.h"

#include <errno.h>

#define AUTH "http_config: {authorization: {credentials: c}}"

static const struct sending plain = {"webex", "{room_id: r-1, " AUTH "}", NULL, NULL};
static const struct sending summary = {
    "webex", "{room_id: r-1, message: '{{ .CommonAnnotations.summary }}', " AUTH "}", NULL, NULL};

static void default_message_describes_the_alerts(void **state)
{
    struct integration_case *c = sending_built(&plain, CASE_FIRING);

    (void)state;
    assert_string_equal(
        case_request(c),
        "POST https://webexapis.com/v1/messages\nContent-Type: application/json\n"
        "User-Agent: Alertmanager/0.34.0\n\n"
        "{\"markdown\":\"https://runbooks.example.org/latency Latency is high\\n\\nAlerts "
        "Firing:\\nLabels:\\n - alertname = HighLatency\\n - instance = web-1\\n - service = "
        "checkout\\n - severity = critical\\nAnnotations:\\n - runbook_url = "
        "https://runbooks.example.org/latency\\n - summary = Latency is high\\nSource: "
        "http://prometheus.example.org/graph?g0.expr=latency\\n\\n\\n\\n\",\"roomId\":\"r-1\"}\n");
    assert_str_eq(c->send.http->authorization->credentials, "c");
    case_free(c);
}

static void room_message_and_url_follow_the_configuration(void **state)
{
    static const struct sending s = {
        "webex", "{room_id: '{{ .CommonLabels.service }}', message: '{{ .Status }}', " AUTH "}",
        "{webex_api_url: 'https://webex.example/v2'}", NULL};
    static const struct sending own_url = {
        "webex", "{room_id: r, api_url: 'https://own.example/v3', " AUTH "}",
        "{webex_api_url: 'https://webex.example/v2'}", NULL};
    struct integration_case *c = sending_built(&s, CASE_RESOLVED);

    (void)state;
    assert_str_eq(c->send.url, "https://webex.example/v2");
    assert_str_eq(case_body(c), "{\"markdown\":\"resolved\",\"roomId\":\"checkout\"}\n");
    case_free(c);
    c = sending_built(&own_url, CASE_FIRING);
    assert_str_eq(c->send.url, "https://own.example/v3");
    case_free(c);
    assert_body(&s, CASE_TWO, "{\"markdown\":\"firing\",\"roomId\":\"checkout\"}");
    /* roomId is omitted because its label is missing. */
    assert_body(&s, CASE_BARE, "{\"markdown\":\"firing\"}");
    assert_body(&summary, CASE_UNICODE,
                "{\"markdown\":\"延迟 过高 🔥 e\xcc\x81 \\ufffd \\u003cb\\u003e\\u0026\\\"'\","
                "\"roomId\":\"r-1\"}");
}

/* Asserts that sending `text` results in a message of n bytes that ends with `end`. */
static void assert_cut(struct str text, size_t n, const char *end)
{
    struct integration_case *c = case_new(summary.kind, summary.entry, NULL);
    struct notice notice = *case_notice(c, CASE_FIRING);
    struct label annotation = {STR("summary"), text};
    struct str got;

    notice.common_annotations = (struct labels){&annotation, 1};
    assert_int_equal(case_build(c, &notice), 0);
    got = sending_text(c, "markdown");
    assert_int_equal(got.n, n);
    assert_true(str_ends(got, str_from(end)));
    assert_int_equal(c->call.truncated, str_ends(str_from(end), STR("…")));
    case_free(c);
}

static struct str repeated(struct arena *a, const char *unit, size_t bytes)
{
    char *p = arena_alloc(a, bytes + 8);
    size_t n = 0;

    while (n < bytes) {
        /* NOLINTNEXTLINE(bugprone-not-null-terminated-result): copies part of the text */
        memcpy(p + n, unit, strlen(unit));
        n += strlen(unit);
    }
    return (struct str){p, n};
}

static void limit_is_in_bytes_and_splits_no_character(void **state)
{
    struct arena *a = arena_new(0);

    (void)state;
    assert_cut(repeated(a, "x", 7439), 7439, "x");
    assert_cut(repeated(a, "x", 7440), 7439, "x…");
    assert_cut(repeated(a, "ж", 7438), 7438, "ж");
    assert_cut(repeated(a, "ж", 7440), 7439, "ж…");
    assert_cut(repeated(a, "延", 7441), 7437, "延…");
    assert_cut(repeated(a, "🔥", 7440), 7439, "🔥…");
    /* An invalid byte counts as three bytes, the size of the U+FFFD that replaces it. */
    assert_cut(repeated(a, "\xff", 2479), 7437, "\xef\xbf\xbd");
    assert_cut(repeated(a, "\xff", 2480), 7437, "\xef\xbf\xbd…");
    assert_cut(repeated(a, "\xff", 9000), 7437, "\xef\xbf\xbd…");
    arena_free(a);
}

static void long_fields_are_truncated(void **state)
{
    struct integration_case *c = sending_built(&summary, CASE_LONG);
    struct str text, got;

    (void)state;
    text = labels_get(c->call.notice->common_annotations, STR("summary"));
    got = sending_text(c, "markdown");
    assert_int_equal(got.n, 7439);
    assert_true(str_eq(str_sub(got, 0, 7436), str_sub(text, 0, 7436)));
    assert_true(str_ends(got, STR("…")));
    assert_true(c->call.truncated);
    case_free(c);
}

static void failed_template_does_not_prevent_sending(void **state)
{
    static const struct sending message = {
        "webex", "{room_id: r, message: '{{ .Nope }}', " AUTH "}", NULL, NULL};
    static const struct sending room = {"webex", "{room_id: '{{ .Nope }}', message: m, " AUTH "}",
                                        NULL, NULL};

    (void)state;
    assert_request_not_built(&message, 0, NOPE_TEMPLATE_ERROR);
    assert_request_not_built(&room, 0, NOPE_TEMPLATE_ERROR);
}

static void responses_are_classified(void **state)
{
    static const struct response_row locked = {
        423,  "busy", VERDICT_RETRY, "clientError", "unexpected status code 423: busy",
        NULL, 20,     20000};

    (void)state;
    assert_default_responses(&plain, "");
    assert_responses(&plain, &locked, 1);
}

static void hostile_values_cannot_change_the_request(void **state)
{
    static const struct sending all = {"webex",
                                       "{room_id: '{{ .CommonAnnotations.evil }}', message: '**{{ "
                                       ".CommonAnnotations.evil }}**', " AUTH "}",
                                       NULL, NULL};

    (void)state;
    assert_hostile_strings_escaped(&plain, NULL);
    assert_hostile_strings_escaped(&all, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(default_message_describes_the_alerts),
        cmocka_unit_test(room_message_and_url_follow_the_configuration),
        cmocka_unit_test(limit_is_in_bytes_and_splits_no_character),
        cmocka_unit_test(long_fields_are_truncated),
        cmocka_unit_test(failed_template_does_not_prevent_sending),
        cmocka_unit_test(responses_are_classified),
        cmocka_unit_test(hostile_values_cannot_change_the_request),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
