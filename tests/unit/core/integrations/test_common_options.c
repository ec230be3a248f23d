/* Tests the options that all integration types share: send_resolved, and http_config, which must
 * apply to every request. */
#include "tests/lib/integration_asserts.h"

#include "common/core/schema/http_config.h"

#define ROLE \
    "<AccessKeyId>A</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t" \
    "</SessionToken>"

/* The integration types to test. `entry` is a minimal YAML configuration without the braces.
 * `answers` is a NULL-terminated list of response bodies that lead through all requests of a
 * notification. */
static const struct kind {
    const char *name, *entry;
    bool send_resolved; /* The expected default. */
    const char *answers[4];
} kinds[] = {
    {"discord", "webhook_url: 'http://x'", true},
    {"incidentio", "url: 'http://x', alert_source_token: t", true},
    {"jira",
     "api_url: 'http://x', project: p, issue_type: t, reopen_transition: again",
     true,
     {"{\"issues\":[{\"key\":\"A-1\",\"fields\":{\"status\":{\"statusCategory\":{\"key\":\"done\"}}"
      "}"
      "}]}",
      "", "{\"transitions\":[{\"id\":\"1\",\"name\":\"again\"}]}"}},
    {"mattermost", "webhook_url: 'http://x'", true},
    {"msteams", "webhook_url: 'http://x'", true},
    {"msteamsv2", "webhook_url: 'http://x'", true},
    {"opsgenie", "api_key: k, update_alerts: true", true, {"", ""}},
    {"pagerduty", "routing_key: k", true},
    {"pushover", "token: t, user_key: u", true},
    {"request", "url: 'http://x'", true},
    {"rocketchat", "token_id: i, token: t", false},
    {"slack", "api_url: 'http://x'", false},
    {"sns",
     "topic_arn: t, sigv4: {region: r, access_key: a, secret_key: s, role_arn: r}",
     true,
     {ROLE}},
    {"telegram", "bot_token: t, chat_id: 1", true},
    {"twilio", "account_sid: a, secret: s, to: '1', from: '2'", true},
    {"victorops", "api_key: k, routing_key: r", true},
    {"webhook", "url: 'http://x'", true},
    {"wechat", "api_secret: s, corp_id: c", false, {"{\"access_token\":\"t\"}"}},
};

static void assert_proxies(struct integration_case *c, const struct kind *k, const char *proxy)
{
    if (case_build(c, case_notice(c, CASE_FIRING)) < 0)
        fail_msg("%s: %s", k->name, c->err.text);
    assert_str_eq(c->send.http->proxy.url, proxy);
    for (const char *const *answer = k->answers; *answer != NULL; answer++) {
        assert_int_equal(case_answer(c, 200, "", *answer).verdict, VERDICT_NEXT);
        assert_str_eq(c->send.http->proxy.url, proxy);
    }
    case_free(c);
}

static void every_request_uses_http_config(void **state)
{
    static const char global[] = "{http_config: {proxy_url: 'http://global:1'}}";
    struct arena *a = arena_new(0);

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
        const struct kind *k = &kinds[i];
        const char *plain = arena_fmt(a, "{%s}", k->entry).p;
        const char *own =
            arena_fmt(a, "{%s, http_config: {proxy_url: 'http://own:1'}}", k->entry).p;

        assert_proxies(case_new(k->name, plain, NULL), k, "");
        assert_proxies(case_new(k->name, plain, global), k, "http://global:1");
        assert_proxies(case_new(k->name, own, global), k, "http://own:1");
    }
    arena_free(a);
}

/* Webex requires its own http_config with an authorization, so the global one never applies. */
static void webex_uses_its_own_http_config(void **state)
{
    static const struct kind webex = {"webex", NULL, true};

    (void)state;
    assert_proxies(case_new("webex",
                            "{room_id: r, http_config: {authorization: {credentials: c}, "
                            "proxy_url: 'http://own:1'}}",
                            "{http_config: {proxy_url: 'http://global:1'}}"),
                   &webex, "http://own:1");
}

static void assert_send_resolved(const char *kind, const char *entry, bool fallback)
{
    static const char *const more[] = {"", ", send_resolved: true", ", send_resolved: false"};
    struct arena *a = arena_new(0);

    for (size_t i = 0; i < ARRAY_SIZE(more); i++) {
        struct integration_case *c = case_new(
            kind, arena_fmt(a, "{%s%s}", entry, more[i]).p,
            strcmp(kind, "email") == 0 ? "{smtp_smarthost: 'm:25', smtp_from: f@x}" : NULL);

        if (c->to->send_resolved != (i == 0 ? fallback : i == 1))
            fail_msg("%s%s", kind, more[i]);
        case_free(c);
    }
    arena_free(a);
}

static void send_resolved_default_depends_on_the_integration(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
        assert_send_resolved(kinds[i].name, kinds[i].entry, kinds[i].send_resolved);
    assert_send_resolved("webex", "room_id: r, http_config: {authorization: {credentials: c}}",
                         true);
    assert_send_resolved("email", "to: a@x", false);
}

/* If the connection closes in the middle of a response, the status code is enough for integrations
 * that do not need the body. */
static void truncated_response_counts_if_the_body_is_not_needed(void **state)
{
    static const struct {
        const char *kind, *entry, *body;
        int status;
        enum verdict want;
    } cases[] = {
        {"webhook", "{url: 'http://x'}", "acc", 200, VERDICT_SENT},
        {"webhook", "{url: 'http://x'}", "", 0, VERDICT_RETRY},
        {"webhook", "{url: 'http://x'}", "", 100, VERDICT_RETRY},
        {"webhook", "{url: 'http://x'}", "", 404, VERDICT_RETRY},
        {"pagerduty", "{routing_key: k}", "{\"sta", 202, VERDICT_SENT},
        {"opsgenie", "{api_key: k, update_alerts: true}", "{", 202, VERDICT_NEXT},
        {"slack", "{api_url: 'http://x'}", "o", 200, VERDICT_RETRY},
        {"telegram", "{bot_token: t, chat_id: 1}", "{\"ok\":tr", 200, VERDICT_RETRY},
        {"msteams", "{webhook_url: 'http://x'}", "1", 200, VERDICT_SENT},
        {"msteams", "{webhook_url: 'http://x'}", "", 200, VERDICT_RETRY},
        {"msteams", "{webhook_url: 'http://x'}", "Webhook mess", 200, VERDICT_RETRY},
        {"msteams", "{webhook_url: 'http://x'}",
         "Webhook message delivery failed with error: Microsoft Teams end", 200, VERDICT_RETRY},
        {"jira", "{api_url: 'http://x', project: p, issue_type: t}", "{", 200, VERDICT_RETRY},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_case *c = case_new(cases[i].kind, cases[i].entry, NULL);
        struct engine_delivery d = {.outcome = SEND_AMBIGUOUS,
                                    .status = cases[i].status,
                                    .body = str_from(cases[i].body),
                                    .retry_after_ms = -1,
                                    .error = STR("transfer closed")};
        struct engine_send next;
        struct integration_result j;

        assert_int_equal(case_build(c, case_notice(c, CASE_FIRING)), 0);
        j = integration_handle_response(c->to->integration, &c->call, &d, &next);
        if (j.verdict != cases[i].want)
            fail_msg("%s %d: %d", cases[i].kind, cases[i].status, (int)j.verdict);
        assert_str_eq(j.error, j.verdict == VERDICT_RETRY ? "transfer closed" : "");
        case_free(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_request_uses_http_config),
        cmocka_unit_test(webex_uses_its_own_http_config),
        cmocka_unit_test(send_resolved_default_depends_on_the_integration),
        cmocka_unit_test(truncated_response_counts_if_the_body_is_not_needed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
