/* Tests the Pushover integration: its request parameters, size limits and response handling. */
#include "tests/lib/integration_asserts.h"
#include "tests/lib/test.h"

#include <errno.h>

#define POST "POST https://api.pushover.net/1/messages.json?"
#define END "\nContent-Type: text/plain\nUser-Agent: Alertmanager/0.34.0\n\n"
#define ACCOUNT "{token: T, user_key: U"
#define COMMON(summary) "https%3A%2F%2Frunbooks.example.org%2Flatency+" summary "%0A%0A"
#define ALERT(title, n, summary) \
    title "%0ALabels%3A%0A+-+alertname+%3D+HighLatency%0A+-+instance+%3D+web-" n \
          "%0A+-+service+%3D+checkout%0A+-+severity+%3D+critical%0AAnnotations%3A%0A" \
          "+-+runbook_url+%3D+https%3A%2F%2Frunbooks.example.org%2Flatency%0A+-+summary+%" \
          "3D+" summary \
          "%0ASource%3A+http%3A%2F%2Fprometheus.example.org%2Fgraph%3Fg0.expr%3Dlatency"
#define UNICODE_TEXT \
    "%E5%BB%B6%E8%BF%9F+%E8%BF%87%E9%AB%98+%F0%9F%94%A5+e%CC%81+%FF+%3Cb%3E%26%22%27"
#define USUAL(message, priority, title) \
    POST "device=&expire=3600&message=" message "&priority=" priority \
         "&retry=60&sound=&title=" title "&token=T&url=http%3A%2F%2Fam.example.org%2F%23%" \
         "2Falerts%3Freceiver%3Dteam&url_title=&user=U" END

static void default_message_describes_the_alerts(void **state UNUSED)
{
    static const struct {
        enum case_notice notice;
        const char *want;
    } cases[] = {
        {CASE_FIRING,
         USUAL(COMMON("Latency+is+high") ALERT("Alerts+Firing%3A", "1", "Latency+is+high"), "2",
               "%5BFIRING%3A1%5D+HighLatency+%28web-1+checkout+critical%29")},
        {CASE_RESOLVED,
         USUAL(COMMON("Latency+is+high") "%0A" ALERT("Alerts+Resolved%3A", "1", "Latency+is+high"),
               "0", "%5BRESOLVED%5D+HighLatency+%28web-1+checkout+critical%29")},
        {CASE_TWO, USUAL(COMMON("Latency+is+high")
                             ALERT("Alerts+Firing%3A", "1", "Latency+is+high") "%0A%0A%0A%0A" ALERT(
                                 "Alerts+Resolved%3A", "2", "Latency+is+high"),
                         "2", "%5BFIRING%3A1%5D+HighLatency+%28checkout+critical%29")},
        {CASE_UNICODE, USUAL(COMMON(UNICODE_TEXT) ALERT("Alerts+Firing%3A", "1", UNICODE_TEXT), "2",
                             "%5BFIRING%3A1%5D+HighLatency+%28web-1+checkout+critical%29")},
        {CASE_BARE,
         USUAL("Alerts+Firing%3A%0ALabels%3A%0A+-+alertname+%3D+Bare%0AAnnotations%3A%0ASource%3A",
               "2", "%5BFIRING%3A1%5D+Bare+")},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_sends(&(struct sending){"pushover", ACCOUNT "}", NULL, NULL}, cases[i].notice,
                     cases[i].want);
}

static void every_option_is_used(void **state UNUSED)
{
    assert_sends(
        &(struct sending){
            "pushover",
            "{token: '{{ \"t\" | toUpper }}', user_key: 'u&x=1', title: ' t ', message: ' <b>{{ "
            ".Receiver }}</b> ', "
            "url: 'http://x?a=b', url_title: 'u t', device: 'd,{{ .Status }}', sound: s, priority: "
            "'-1', "
            "retry: 90s, expire: 2h, ttl: 30m, html: true}",
            NULL, NULL},
        CASE_FIRING,
        POST
        "device=d%2Cfiring&expire=7200&html=1&message=%3Cb%3Eteam%3C%2Fb%3E&priority=-1&retry=90"
        "&sound=s&title=+t+&token=T&ttl=1800&url=http%3A%2F%2Fx%3Fa%3Db&url_title=u+t"
        "&user=u%26x%3D1" END);
    assert_sends(
        &(struct sending){"pushover",
                          "{token_file: f, user_key: U, title: '', message: '{{ .CommonLabels.none "
                          "}}\u00a0', url: "
                          "'', "
                          "priority: '', retry: 0, expire: 1500ms, ttl: 999ms, monospace: true}",
                          NULL, "T\n"},
        CASE_FIRING,
        POST
        "device=&expire=1&message=%28no+details%29&monospace=1&priority=0&retry=30&sound=&title="
        "&token=T&url=&url_title=&user=U" END);
    assert_sends(
        &(struct sending){"pushover",
                          "{token: T, user_key_file: f, title: '', message: m, url: ''}", NULL,
                          " {{ \"U\" }} "},
        CASE_RESOLVED,
        POST
        "device=&expire=3600&message=m&priority=0&retry=60&sound=&title=&token=T&url=&url_title="
        "&user=U" END);
}

/* With `html: true`, values are HTML-escaped in the message but not in other fields. */
static void html_is_escaped(void **state UNUSED)
{
    static const char *const pairs[] = {"x", "<i>&", NULL};
    struct integration_case *c = case_new(
        "pushover",
        ACCOUNT
        ", title: '{{ .CommonLabels.x }}', message: '<b>{{ .CommonLabels.x }}</b>', html: true}",
        NULL);

    assert_int_equal(case_build(c, notice_of(c, pairs)), 0);
    assert_true(
        str_contains(c->send.url, STR("&message=%3Cb%3E%26lt%3Bi%26gt%3B%26amp%3B%3C%2Fb%3E&")));
    assert_true(str_contains(c->send.url, STR("&title=%3Ci%3E%26&")));
    case_free(c);
}

static void long_fields_are_truncated(void **state UNUSED)
{
    struct integration_case *c = case_new(
        "pushover",
        ACCOUNT
        ", title: '{{ .CommonAnnotations.summary }}', message: '{{ .CommonAnnotations.summary }}', "
        "url: '{{ .CommonAnnotations.summary }}'}",
        NULL);

    assert_int_equal(case_build(c, case_notice(c, CASE_LONG)), 0);
    /* The message is cut after 1,023 letters, the title after 249 and the URL after 511. Each ends
     * with an ellipsis. */
    assert_true(str_contains(c->send.url, STR("fghi%E2%80%A6&priority=")));
    assert_true(str_contains(c->send.url, STR("lmno%E2%80%A6&token=")));
    assert_true(str_contains(c->send.url, STR("nopq%E2%80%A6&url_title=")));
    case_free(c);
}

static void large_group_is_sent_up_to_the_size_limit(void **state UNUSED)
{
    struct integration_case *c = case_new("pushover", ACCOUNT "}", NULL);

    assert_int_equal(case_build(c, case_notice(c, CASE_MANY)), 0);
    assert_true(str_contains(c->send.url, STR("title=%5BFIRING%3A120%5D")));
    assert_true(c->send.url.n < 3000);
    case_free(c);
}

static void build_errors_are_reported(void **state UNUSED)
{
    static const struct {
        struct sending s;
        int code;
        const char *error;
    } cases[] = {
        {{"pushover", "{token_file: f, user_key: U}", NULL, NULL},
         -ENOENT,
         "read token_file: could not read f: no such file"},
        {{"pushover", "{token: T, user_key_file: f}", NULL, NULL},
         -ENOENT,
         "read user_key_file: could not read f: no such file"},
        {{"pushover", ACCOUNT ", device: '{{ .Z }}', url_title: '{{ .Y }}', message: '{{ .X }}'}",
          NULL, NULL},
         0,
         "template: :1:3: executing \"\" at <.X>: can't evaluate field X in type *template.Data"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_request_not_built(&cases[i].s, cases[i].code, cases[i].error);
}

static void responses_are_classified(void **state UNUSED)
{
    static const struct sending g = {"pushover", ACCOUNT "}", NULL, NULL};
    static const struct response_row cases[] = {
        {200, "{\"status\":1}", VERDICT_SENT, NULL, NULL},
        {200, "", VERDICT_SENT, NULL, NULL},
        {200, "{\"user\":\"invalid\",\"status\":0}", VERDICT_GIVE_UP, "clientError",
         "error response from Pushover: {\"user\":\"invalid\",\"status\":0}"},
        {301, "", VERDICT_GIVE_UP, "other", "unexpected status code 301"},
        {400, "{\"status\":0}", VERDICT_GIVE_UP, "clientError",
         "unexpected status code 400: {\"status\":0}"},
        {401, "", VERDICT_GIVE_UP, "authError", "unexpected status code 401"},
        {429, "", VERDICT_RETRY, "rateLimited", "unexpected status code 429", NULL, 0, 5000},
        {429, "{\"errors\":[\"over quota\"]}", VERDICT_GIVE_UP, "rateLimited",
         "unexpected status code 429: {\"errors\":[\"over quota\"]}"},
        {503, "oops", VERDICT_RETRY, "serverError", "unexpected status code 503: oops", NULL, 0,
         5000},
        {503, "oops", VERDICT_RETRY, "serverError", "unexpected status code 503: oops", NULL, 9,
         9000},
    };
    struct integration_case *c = case_new("pushover", ACCOUNT "}", NULL);

    assert_responses(&g, cases, ARRAY_SIZE(cases));
    assert_int_equal(case_build(c, case_notice(c, CASE_FIRING)), 0);
    assert_int_equal(case_connect_failure(c).verdict, VERDICT_RETRY);
    assert_int_equal(case_connect_failure(c).delay_ms, 5000);
    case_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(default_message_describes_the_alerts),
        cmocka_unit_test(every_option_is_used),
        cmocka_unit_test(html_is_escaped),
        cmocka_unit_test(long_fields_are_truncated),
        cmocka_unit_test(large_group_is_sent_up_to_the_size_limit),
        cmocka_unit_test(build_errors_are_reported),
        cmocka_unit_test(responses_are_classified),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
