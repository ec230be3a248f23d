/* Tests that configured secrets are redacted from error messages when a service's response repeats
 * them. */
#include "tests/lib/integration_asserts.h"

#define PATH "/services/T024BE7LD/wZq8xKpLmNvB"
#define URL "'https://hooks.example.org" PATH "'"
#define TOKEN "wZq8xKpLmNvB"

static void no_integration_quotes_its_secret(void **state UNUSED)
{
    static const struct sending entries[] = {
        {"webhook", "{url: " URL "}"},
        {"webhook", "{url_file: f}", NULL, "https://hooks.example.org" PATH "\n"},
        {"webhook", "{url: 'https://example.org/{{ .Status }}/x?key=" TOKEN "&a=b'}"},
        {"webhook", "{url: 'https://ann:" TOKEN "@example.org/'}"},
        {"webhook", "{url: 'http://x', http_config: {authorization: {credentials: " TOKEN "}}}"},
        {"slack", "{api_url: " URL "}"},
        {"slack", "{}", "{slack_api_url: " URL "}"},
        {"discord", "{webhook_url: " URL "}"},
        {"mattermost", "{webhook_url: " URL "}"},
        {"msteams", "{webhook_url: " URL "}"},
        {"msteamsv2", "{webhook_url: " URL "}"},
        {"incidentio", "{url: 'http://x', alert_source_token: " TOKEN "}"},
        {"opsgenie", "{api_key: " TOKEN "}"},
        {"pagerduty", "{routing_key: " TOKEN "}"},
        {"pagerduty", "{routing_key: '{{ if .Status }}" TOKEN "{{ else }}other{{ end }}'}"},
        {"pushover", "{user_key: u, token: " TOKEN "}"},
        {"rocketchat", "{token_id: i, token: " TOKEN "}"},
        {"telegram", "{chat_id: 1, bot_token: " TOKEN "}"},
        {"victorops", "{routing_key: r, api_key: " TOKEN "}"},
        {"wechat", "{corp_id: c, api_secret: " TOKEN "}"},
    };
    static const char *const bodies[] = {
        "Cannot POST " PATH,
        "{\"message\":\"bad " TOKEN "\",\"errors\":[\"" TOKEN "\"],\"description\":\"" TOKEN "\"}",
        "<p>No such page: &#x2F;services&#x2F;T024BE7LD&#x2F;" TOKEN "</p>",
    };
    static const int statuses[] = {200, 400, 404, 500};

    for (size_t i = 0; i < ARRAY_SIZE(entries); i++) {
        for (size_t k = 0; k < ARRAY_SIZE(bodies) * ARRAY_SIZE(statuses); k++) {
            struct integration_case *c = sending_built(&entries[i], CASE_FIRING);
            struct integration_result j =
                case_answer(c, statuses[k % ARRAY_SIZE(statuses)], "text/plain",
                            bodies[k / ARRAY_SIZE(statuses)]);

            if (str_contains(j.error, STR(TOKEN)))
                fail_msg("%s %s: " STR_FMT, entries[i].kind, entries[i].entry, STR_ARG(j.error));
            case_free(c);
        }
    }
}

static void the_rest_of_the_response_stays_readable(void **state UNUSED)
{
#define QUOTES(body, text) \
    { \
        404, body, VERDICT_GIVE_UP, "clientError", "unexpected status code 404: " text \
    }
    static const struct sending s = {
        "webhook", "{url: 'https://example.org/hook/a%20b?sig=c2f9&format=json'}"};
    static const struct response_row rows[] = {
        QUOTES("Cannot POST /hook/a%20b?sig=c2f9&format=json", "Cannot POST <secret>"),
        QUOTES("/hook/a b was not found on example.org", "<secret> was not found on example.org"),
        QUOTES("{\"path\":\"\\/hook\\/a%20b\"}", "{\"path\":\"<secret>\"}"),
        QUOTES("signature c2f9 has expired", "signature <secret> has expired"),
        QUOTES("cut off at /hook/a%2", "cut off at <secret>"),
        QUOTES("this hook does not accept json", "this hook does not accept json"),
    };

    assert_responses(&s, rows, ARRAY_SIZE(rows));
}

static void an_error_does_not_quote_the_recipients_contacts(void **state UNUSED)
{
    static const struct label contacts[] = {{STR_INIT("email"), STR_INIT("ann@example.org")},
                                            {STR_INIT("phone"), STR_INIT("+491715550101")}};
    const struct user ann = {.name = STR_INIT("ann"), .contacts = {contacts, ARRAY_SIZE(contacts)}};
    struct integration_case *c = case_new("webhook", "{url: 'http://x'}", NULL);
    struct notice notice = *case_notice(c, CASE_FIRING);

    notice.user = &ann;
    assert_int_equal(case_build(c, &notice), 0);
    assert_str_eq(
        case_answer(
            c, 400, "text/plain",
            "ann: +491715550101, 491715550101, %2B491715550101, ann%40example.org, Ann@EXAMPLE.org")
            .error,
        "unexpected status code 400: ann: <secret>, <secret>, <secret>, <secret>, <secret>");
    case_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_integration_quotes_its_secret),
        cmocka_unit_test(the_rest_of_the_response_stays_readable),
        cmocka_unit_test(an_error_does_not_quote_the_recipients_contacts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
