/* Tests the WeChat integration, which fetches an access token and reuses it until it expires. */
#include "tests/lib/integration_asserts.h"

#define ENTRY "api_secret: 's&c', corp_id: corp, to_user: '@all', agent_id: '7'"
#define API "http://w/cgi-bin/"
#define GLOBAL "{wechat_api_url: '" API "'}"

static struct integration_case *build(const char *entry, enum case_notice which)
{
    struct integration_case *c = case_new("wechat", entry, GLOBAL);

    if (case_build(c, case_notice(c, which)) != 0)
        fail_msg("%s", c->err.text);
    return c;
}

static struct integration_result give_token(struct integration_case *c)
{
    return case_answer(c, 200, "application/json",
                       "{\"errcode\":0,\"access_token\":\"t+1\",\"expires_in\":7200}");
}

static void assert_sent_body(const char *entry, enum case_notice which, const char *want)
{
    struct integration_case *c = build(entry, which);

    assert_int_equal(give_token(c).verdict, VERDICT_NEXT);
    assert_str_eq(case_body(c), want);
    case_free(c);
}

static void token_is_fetched_and_cached(void **state)
{
    struct integration_case *c = build("{" ENTRY ", message: m}", CASE_FIRING);

    (void)state;
    assert_string_equal(case_request(c), "GET " API "gettoken?corpid=corp&corpsecret=s%26c\n"
                                         "User-Agent: Alertmanager/0.34.0\n\n");
    assert_int_equal(give_token(c).verdict, VERDICT_NEXT);
    assert_string_equal(case_request(c),
                        "POST " API "message/send?access_token=t%2B1\n"
                        "Content-Type: application/json\n"
                        "User-Agent: Alertmanager/0.34.0\n\n"
                        "{\"text\":{\"content\":\"m\"},\"touser\":\"@all\",\"agentid\":\"7\","
                        "\"safe\":\"0\",\"msgtype\":\"text\",\"markdown\":{\"content\":\"\"}}\n");
    assert_int_equal(case_answer(c, 200, "", "{\"errcode\":0}").verdict, VERDICT_SENT);

    c->env.now.mono_ms += 7199000;
    assert_int_equal(case_build(c, case_notice(c, CASE_RESOLVED)), 0);
    assert_str_eq(c->send.url, API "message/send?access_token=t%2B1");
    c->env.now.mono_ms += 2000;
    assert_int_equal(case_build(c, case_notice(c, CASE_RESOLVED)), 0);
    assert_true(str_starts(c->send.url, STR(API "gettoken?")));
    case_free(c);
}

static void token_is_cached_until_it_expires(void **state)
{
    static const struct {
        const char *answer;
        int64_t ms;
    } cases[] = {
        {"{\"access_token\":\"t\"}", 7200000},
        {"{\"access_token\":\"t\",\"expires_in\":60}", 60000},
        {"{\"access_token\":\"t\",\"expires_in\":999999999999}", 7200000},
        {"{\"access_token\":\"t\",\"expires_in\":-1}", 7200000},
        {"{\"access_token\":\"t\",\"expires_in\":\"soon\"}", 7200000},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_case *c = build("{" ENTRY "}", CASE_FIRING);

        assert_int_equal(case_answer(c, 200, "", cases[i].answer).verdict, VERDICT_NEXT);
        c->env.now.mono_ms += cases[i].ms - 1;
        assert_str_eq(message_cache_get(&c->call), "t");
        c->env.now.mono_ms += 1;
        assert_str_eq(message_cache_get(&c->call), "");
        case_free(c);
    }
}

static void message_follows_the_configuration(void **state)
{
    (void)state;
    assert_sent_body("{" ENTRY ", message: '**{{ .Status }}**', message_type: markdown, to_party: "
                     "'{{ .CommonLabels.service }}', to_tag: x}",
                     CASE_RESOLVED,
                     "{\"text\":{\"content\":\"\"},\"touser\":\"@all\",\"toparty\":\"checkout\","
                     "\"totag\":\"x\",\"agentid\":\"7\",\"safe\":\"0\",\"msgtype\":\"markdown\","
                     "\"markdown\":{\"content\":\"**resolved**\"}}\n");
    assert_sent_body("{api_secret: s, corp_id: c, message: '{{ .CommonAnnotations.summary }}'}",
                     CASE_UNICODE,
                     "{\"text\":{\"content\":\"延迟 过高 🔥 e\xcc\x81 \\ufffd "
                     "\\u003cb\\u003e\\u0026\\\"'\"},\"safe\":\"0\",\"msgtype\":\"text\","
                     "\"markdown\":{\"content\":\"\"}}\n");
    assert_sent_body("{api_secret: s, corp_id: c, message: '{{ len .Alerts }}', to_user: "
                     "'{{ .CommonLabels.nobody }}'}",
                     CASE_MANY,
                     "{\"text\":{\"content\":\"120\"},\"safe\":\"0\",\"msgtype\":\"text\","
                     "\"markdown\":{\"content\":\"\"}}\n");
}

#define TEXT(content) \
    "{\"text\":{\"content\":\"" content "\"},\"touser\":\"@all\",\"agentid\":\"7\"," \
    "\"safe\":\"0\",\"msgtype\":\"text\",\"markdown\":{\"content\":\"\"}}\n"
#define ALERTS(title, n) \
    title "\\nLabels:\\n - alertname = HighLatency\\n - instance = web-" n \
          "\\n - service = checkout\\n - severity = critical\\nAnnotations:\\n" \
          " - runbook_url = https://runbooks.example.org/latency\\n - summary = Latency is high" \
          "\\nSource: http://prometheus.example.org/graph?g0.expr=latency\\n"
#define COMMON "https://runbooks.example.org/latency Latency is high\\n"
#define LINK "\\nAlertmanagerUrl:\\nhttp://am.example.org/#/alerts?receiver=team"

static void default_message_lists_the_alerts(void **state)
{
    (void)state;
    assert_sent_body("{" ENTRY "}", CASE_FIRING,
                     TEXT("[FIRING:1] HighLatency (web-1 checkout critical)\\n" COMMON ALERTS(
                         "Alerts Firing:", "1") "\\n" LINK));
    assert_sent_body("{" ENTRY "}", CASE_RESOLVED,
                     TEXT("[RESOLVED] HighLatency (web-1 checkout critical)\\n" COMMON
                          "\\n" ALERTS("Alerts Resolved:", "1") LINK));
    assert_sent_body("{" ENTRY "}", CASE_TWO,
                     TEXT("[FIRING:1] HighLatency (checkout critical)\\n" COMMON ALERTS(
                         "Alerts Firing:", "1") "\\n" ALERTS("Alerts Resolved:", "2") LINK));
    assert_sent_body("{" ENTRY "}", CASE_BARE,
                     TEXT("[FIRING:1] Bare \\n\\nAlerts Firing:\\nLabels:\\n - alertname = Bare\\n"
                          "Annotations:\\nSource: \\n\\n" LINK));
}

/* The text is truncated before sending, because WeChat truncates longer messages silently. */
static void text_is_limited_to_2048_bytes(void **state)
{
    struct integration_case *c =
        build("{" ENTRY ", message: '{{ .CommonAnnotations.summary }}'}", CASE_LONG);
    const char *text = labels_get(c->call.notice->common_annotations, STR("summary")).p;

    (void)state;
    assert_int_equal(give_token(c).verdict, VERDICT_NEXT);
    assert_str_eq(case_body(c), arena_fmt(c->arena, TEXT("%.2045s…"), text).p);
    case_free(c);
    c = build("{" ENTRY "}", CASE_MANY);
    assert_int_equal(give_token(c).verdict, VERDICT_NEXT);
    assert_true(str_contains(case_body(c), STR("more alerts\"}")));
    assert_true(str_starts(case_body(c), STR("{\"text\":{\"content\":\"[FIRING:120] ")));
    case_free(c);
}

static void assert_url_of(const char *entry, const char *global, const char *file, const char *want)
{
    struct integration_case *c = case_new("wechat", entry, global);

    if (file != NULL)
        case_set_file(c, "f", file);
    if (case_build(c, case_notice(c, CASE_FIRING)) < 0)
        assert_string_equal(c->err.text, want);
    else
        assert_str_eq(c->send.url, want);
    case_free(c);
}

static void assert_url(const char *entry, const char *file, const char *want)
{
    assert_url_of(entry, GLOBAL, file, want);
}

static void token_url_uses_the_configured_secret_and_api_url(void **state)
{
    (void)state;
    assert_url("{api_secret_file: f, corp_id: c}", " s\n", API "gettoken?corpid=c&corpsecret=s");
    assert_url("{api_secret_file: f, corp_id: '{{ .Status }}'}", "{{ .CommonLabels.service }}",
               API "gettoken?corpid=firing&corpsecret=checkout");
    assert_url("{api_secret_file: f, corp_id: c}", NULL, "secret file f has not been loaded");
    assert_url_of("{}",
                  "{wechat_api_url: '" API "', wechat_api_secret: gs, wechat_api_corp_id: gc}",
                  NULL, API "gettoken?corpid=gc&corpsecret=gs");
    assert_url_of("{}", "{wechat_api_secret_file: f, wechat_api_corp_id: gc}", "gs\n",
                  "https://qyapi.weixin.qq.com/cgi-bin/gettoken?corpid=gc&corpsecret=gs");
    assert_url("{api_secret: s, corp_id: c, api_url: 'https://x/y?z=1#f'}", NULL,
               "https://x/y/gettoken?z=1&corpid=c&corpsecret=s");
}

static void failed_template_does_not_prevent_sending(void **state)
{
    static const char *const names[] = {"to_user", "to_party", "to_tag", "agent_id", "message"};
    struct arena *a = arena_new(0);

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        struct sending s = {
            "wechat", arena_fmt(a, "{api_secret: s, corp_id: c, %s: '{{ .Nope }}'}", names[i]).p,
            GLOBAL, NULL};

        assert_request_not_built(&s, 0, NOPE_TEMPLATE_ERROR);
    }
    arena_free(a);
}

static void token_responses_are_classified(void **state)
{
    static const struct {
        int status;
        const char *body;
        enum verdict want;
        const char *error;
    } cases[] = {
        {200, "{\"access_token\":\"t\"}", VERDICT_NEXT, ""},
        {500, "{\"access_token\":\"t\"} and more", VERDICT_NEXT, ""},
        {200, "{\"errcode\":40001,\"errmsg\":\"invalid credential\"}", VERDICT_GIVE_UP,
         "invalid APISecret for CorpID: corp"},
        {200, "{\"errcode\":45009,\"errmsg\":\"api freq out of limit\"}", VERDICT_RETRY,
         "failed to get a WeChat access token: {\"errcode\":45009,\"errmsg\":\"api freq out of "
         "limit\"}"},
        {200, "{\"errcode\":-1}", VERDICT_RETRY,
         "failed to get a WeChat access token: {\"errcode\":-1}"},
        {200, "null", VERDICT_GIVE_UP, "invalid APISecret for CorpID: corp"},
        {200, "{\"access_token\":null}", VERDICT_GIVE_UP, "invalid APISecret for CorpID: corp"},
        {200, "[]", VERDICT_GIVE_UP, "the response is not a JSON object"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_case *c = build("{" ENTRY "}", CASE_FIRING);
        struct integration_result j = case_answer(c, cases[i].status, "", cases[i].body);

        assert_int_equal(j.verdict, cases[i].want);
        assert_str_eq(j.error, cases[i].error);
        case_free(c);
    }
    for (size_t i = 0; i < 2; i++) {
        struct integration_case *c = build("{" ENTRY "}", CASE_FIRING);

        assert_int_equal(
            case_answer(c, 502, "", i == 0 ? "<html>" : "{\"access_token\":1}").verdict,
            VERDICT_RETRY);
        assert_int_equal(case_connect_failure(c).verdict, VERDICT_RETRY);
        case_free(c);
    }
}

static void message_responses_are_classified(void **state)
{
    static const struct {
        int status;
        const char *body;
        enum verdict want;
        bool keeps_token;
        const char *reason, *error;
    } cases[] = {
        {200, "{\"errcode\":0,\"errmsg\":\"ok\"}", VERDICT_SENT, true, NULL, ""},
        {200, "{}", VERDICT_SENT, true, NULL, ""},
        {200, "{\"errcode\":42001,\"errmsg\":\"expired\"}", VERDICT_RETRY, false, "other",
         "expired"},
        {200, "{\"errcode\":40014,\"errmsg\":\"invalid\"}", VERDICT_RETRY, false, "other",
         "invalid"},
        {200, "{\"errcode\":81013,\"errmsg\":\"nobody\"}", VERDICT_GIVE_UP, true, "other",
         "nobody"},
        {200, "{\"errcode\":1}", VERDICT_GIVE_UP, true, "other", "WeChat returned error code 1"},
        {201, "{\"errcode\":0}", VERDICT_RETRY, true, "other", "unexpected status code 201"},
        {400, "", VERDICT_RETRY, true, "clientError", "unexpected status code 400"},
        {401, "", VERDICT_RETRY, true, "authError", "unexpected status code 401"},
        {429, "", VERDICT_RETRY, true, "rateLimited", "unexpected status code 429"},
        {503, "", VERDICT_RETRY, true, "serverError", "unexpected status code 503"},
        {200, "[]", VERDICT_RETRY, true, "other", "the response is not a JSON object"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_case *c = build("{" ENTRY "}", CASE_FIRING);
        struct integration_result j;

        assert_int_equal(give_token(c).verdict, VERDICT_NEXT);
        j = case_answer(c, cases[i].status, "application/json", cases[i].body);
        assert_int_equal(j.verdict, cases[i].want);
        assert_str_eq(j.error, cases[i].error);
        if (cases[i].reason != NULL)
            assert_string_equal(j.reason, cases[i].reason);
        assert_int_equal(message_cache_get(&c->call).n > 0, cases[i].keeps_token);
        case_free(c);
    }
}

static void malformed_responses_are_retried(void **state)
{
    static const char *const bodies[] = {"", "<html>", "{\"errcode\":0} x", "{\"errcode\":\"0\"}"};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(bodies); i++) {
        struct integration_case *c = build("{" ENTRY "}", CASE_FIRING);

        assert_int_equal(give_token(c).verdict, VERDICT_NEXT);
        assert_int_equal(case_answer(c, 200, "", bodies[i]).verdict, VERDICT_RETRY);
        case_free(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(token_is_fetched_and_cached),
        cmocka_unit_test(token_is_cached_until_it_expires),
        cmocka_unit_test(message_follows_the_configuration),
        cmocka_unit_test(default_message_lists_the_alerts),
        cmocka_unit_test(text_is_limited_to_2048_bytes),
        cmocka_unit_test(token_url_uses_the_configured_secret_and_api_url),
        cmocka_unit_test(failed_template_does_not_prevent_sending),
        cmocka_unit_test(token_responses_are_classified),
        cmocka_unit_test(message_responses_are_classified),
        cmocka_unit_test(malformed_responses_are_retried),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
