/* Tests the Telegram integration, which calls a bot's sendMessage method and reads the result from
 * the response body. */
#include "common/core/integrations/html_truncate.h"
#include "tests/lib/integration_asserts.h"

#include <errno.h>

#define POST \
    "POST https://api.telegram.org/bot42:ABC/sendMessage\n" \
    "Content-Type: application/json\nUser-Agent: Go-http-client/1.1\n\n"

static const struct sending plain = {"telegram", "{bot_token: '42:ABC', chat_id: -1001}", NULL,
                                     NULL};

static void default_message_describes_the_alerts(void **state)
{
    (void)state;
    assert_sends(
        &plain, CASE_FIRING,
        POST "{\"chat_id\":\"-1001\",\"disable_web_page_preview\":\"true\",\"parse_mode\":\"HTML\","
             "\"text\":\"\\n\\nAlerts Firing:\\nLabels:\\n - alertname = HighLatency\\n - instance "
             "= web-1\\n - service = checkout\\n - severity = critical\\nAnnotations:\\n - "
             "runbook_url = https://runbooks.example.org/latency\\n - summary = Latency is "
             "high\\nSource: http://prometheus.example.org/graph?g0.expr=latency\\n\\n\\n\\n\"}\n");
}

static void every_option_is_used(void **state)
{
    static const struct sending s = {
        "telegram",
        "{api_url: 'https://t.example/', bot_token: '42:ABC', chat_id: 9223372036854775807, "
        "message_thread_id: 7, message: '{{ .Status }} {{ .CommonAnnotations.summary }}', "
        "disable_notifications: true, parse_mode: MarkdownV2}",
        NULL, NULL};

    (void)state;
    assert_sends(&s, CASE_UNICODE,
                 "POST https://t.example//bot42:ABC/sendMessage\n"
                 "Content-Type: application/json\nUser-Agent: Go-http-client/1.1\n\n"
                 "{\"chat_id\":\"9223372036854775807\",\"disable_notification\":\"true\","
                 "\"disable_web_page_preview\":\"true\",\"message_thread_id\":\"7\","
                 "\"parse_mode\":\"MarkdownV2\",\"text\":\"firing 延迟 过高 🔥 e\xcc\x81 \\ufffd "
                 "\\u003cb\\u003e\\u0026\\\"'\"}\n");
}

static void parse_mode_determines_escaping(void **state)
{
    static const struct sending html = {
        "telegram",
        "{bot_token: t, chat_id: 1, message: '<b>{{ .Status }}</b> {{ "
        ".CommonAnnotations.summary }}'}",
        NULL, NULL};
    static const struct sending none = {
        "telegram",
        "{bot_token: t, chat_id: 1, parse_mode: '', message: '<b>{{ .Status }}</b> {{ "
        ".CommonAnnotations.summary }}'}",
        NULL, NULL};

    (void)state;
    assert_body(&html, CASE_UNICODE,
                "{\"chat_id\":\"1\",\"disable_web_page_preview\":\"true\",\"parse_mode\":\"HTML\","
                "\"text\":\"\\u003cb\\u003efiring\\u003c/b\\u003e 延迟 过高 🔥 e\xcc\x81 \\ufffd "
                "\\u0026lt;b\\u0026gt;\\u0026amp;\\u0026#34;\\u0026#39;\"}");
    assert_body(&none, CASE_UNICODE,
                "{\"chat_id\":\"1\",\"disable_web_page_preview\":\"true\","
                "\"text\":\"\\u003cb\\u003efiring\\u003c/b\\u003e 延迟 过高 🔥 e\xcc\x81 \\ufffd "
                "\\u003cb\\u003e\\u0026\\\"'\"}");
    assert_body(&html, CASE_RESOLVED,
                "{\"chat_id\":\"1\",\"disable_web_page_preview\":\"true\",\"parse_mode\":\"HTML\","
                "\"text\":\"\\u003cb\\u003eresolved\\u003c/b\\u003e Latency is high\"}");
    assert_body(&none, CASE_BARE,
                "{\"chat_id\":\"1\",\"disable_web_page_preview\":\"true\","
                "\"text\":\"\\u003cb\\u003efiring\\u003c/b\\u003e \"}");
}

static void long_messages_are_truncated(void **state)
{
    static const struct sending markdown = {
        "telegram",
        "{bot_token: t, chat_id: 1, parse_mode: Markdown, message: '{{ .CommonAnnotations.summary "
        "}}'}",
        NULL, NULL};
    static const struct sending html = {
        "telegram",
        "{bot_token: t, chat_id: 1, message: '<b>{{ .Status }}</b> <a href=\"http://x/\"><i>{{ "
        ".CommonAnnotations.summary }}</i> &amp;</a>'}",
        NULL, NULL};
    struct integration_case *c = sending_built(&html, CASE_LONG);
    struct str text = sending_text(c, "text");

    (void)state;
    assert_true(str_starts(text, STR("<b>firing</b> <a href=\"http://x/\"><i>abc")));
    assert_true(str_ends(text, STR("…</i></a>")));
    assert_int_equal(html_text_size(text), 4096);
    assert_true(c->call.truncated);
    case_free(c);
    c = sending_built(&markdown, CASE_LONG);
    text = sending_text(c, "text");
    assert_int_equal(text.n, 4095 + strlen("…"));
    assert_true(str_ends(text, STR("…")));
    case_free(c);
}

static void html_of_4096_characters_fits(void **state)
{
    static const struct sending html = {
        "telegram", "{bot_token: t, chat_id: 1, message: '{{ .CommonAnnotations.summary }}'}", NULL,
        NULL};
    struct integration_case *c = case_new(html.kind, html.entry, NULL);
    struct notice notice = *case_notice(c, CASE_FIRING);
    struct label annotation = {STR("summary"), STR_EMPTY};
    char text[2 * 4097 + 1];

    (void)state;
    for (size_t i = 0; i < sizeof(text) - 1; i++)
        text[i] = "ж"[i % 2];
    notice.common_annotations = (struct labels){&annotation, 1};
    annotation.value = (struct str){text, 4096 * strlen("ж")};
    assert_int_equal(case_build(c, &notice), 0);
    assert_int_equal(sending_text(c, "text").n, 2 * 4096);
    annotation.value.n = 4097 * strlen("ж");
    assert_int_equal(case_build(c, &notice), 0);
    assert_int_equal(sending_text(c, "text").n, 4095 * strlen("ж") + strlen("…"));
    case_free(c);
}

static void token_and_chat_may_be_in_files(void **state)
{
    static const struct sending token = {"telegram", "{bot_token_file: f, chat_id: 1, message: m}",
                                         NULL, " 42:ABC\n"};
    static const struct sending global = {"telegram", "{chat_id: 1, message: m}",
                                          "{telegram_bot_token: '42:ABC'}", NULL};
    static const struct sending global_file = {"telegram", "{chat_id: 1, message: m}",
                                               "{telegram_bot_token_file: f}", "42:ABC\n"};
    static const struct sending chat = {
        "telegram", "{bot_token: '42:ABC', chat_id_file: f, message: m}", NULL, " -77\n"};
    static const char body[] = "{\"chat_id\":\"%s\",\"disable_web_page_preview\":\"true\","
                               "\"parse_mode\":\"HTML\",\"text\":\"m\"}\n";
    char want[400];

    (void)state;
    (void)snprintf(want, sizeof(want), POST "%s", "");
    (void)snprintf(want + strlen(want), sizeof(want) - strlen(want), body, "1");
    assert_sends(&token, CASE_FIRING, want);
    assert_sends(&global, CASE_FIRING, want);
    assert_sends(&global_file, CASE_FIRING, want);
    (void)snprintf(want, sizeof(want), POST "%s", "");
    (void)snprintf(want + strlen(want), sizeof(want) - strlen(want), body, "-77");
    assert_sends(&chat, CASE_FIRING, want);
}

static void global_api_url_is_used(void **state)
{
    static const struct sending s = {"telegram", "{bot_token: t, chat_id: 1}",
                                     "{telegram_api_url: 'https://t.example/api'}", NULL};
    struct integration_case *c = sending_built(&s, CASE_FIRING);

    (void)state;
    assert_str_eq(c->send.url, "https://t.example/api/bott/sendMessage");
    case_free(c);
}

static void file_errors_are_temporary_but_template_errors_are_not(void **state)
{
    static const struct sending token = {"telegram", "{bot_token_file: f, chat_id: 1}", NULL, NULL};
    static const struct sending chat = {"telegram", "{bot_token: t, chat_id_file: f}", NULL, NULL};
    static const struct sending invalid_chat_id = {"telegram", "{bot_token: t, chat_id_file: f}",
                                                   NULL, "my-chat\n"};
    static const struct sending bad = {
        "telegram", "{bot_token_file: f, chat_id: 1, message: '{{ .Nope }}'}", NULL, NULL};

    (void)state;
    assert_request_not_built(&token, -EAGAIN, "could not read f: no such file");
    assert_request_not_built(&chat, -EAGAIN, "could not read f: no such file");
    assert_request_not_built(&invalid_chat_id, -EAGAIN,
                             "could not parse chat_id from f: the file must contain an integer");
    assert_request_not_built(&bad, -EINVAL, NOPE_TEMPLATE_ERROR);
}

/* If a group has become a supergroup, the message is resent to the new chat ID immediately, and
 * later messages use that ID too. */
static void migrated_chat_is_followed(void **state)
{
    static const char moved[] =
        "{\"ok\":false,\"error_code\":400,\"description\":\"Bad Request: group chat was upgraded "
        "to "
        "a supergroup chat\",\"parameters\":{\"migrate_to_chat_id\":-1009876543210}}";
    struct integration_case *c = sending_built(&plain, CASE_FIRING);
    struct integration_result j;

    (void)state;
    for (int i = 0; i < 2; i++) {
        if (i == 0) {
            assert_str_eq(sending_text(c, "chat_id"), "-1001");
            assert_int_equal(case_answer(c, 400, "application/json", moved).verdict, VERDICT_NEXT);
        }
        assert_str_eq(sending_text(c, "chat_id"), "-1009876543210");
        j = case_answer(c, 200, "application/json", "{\"ok\":true}");
        assert_int_equal(j.verdict, VERDICT_SENT);
        assert_str_eq(j.config_warning,
                      "the Telegram chat has a new ID; set chat_id to -1009876543210");
        assert_int_equal(case_build(c, case_notice(c, CASE_TWO)), 0);
    }
    assert_int_equal(case_answer(c, 400, "application/json", moved).verdict, VERDICT_RETRY);
    case_free(c);
}

static void chat_migration_loop_is_stopped(void **state)
{
    struct integration_case *c = sending_built(&plain, CASE_FIRING);
    enum verdict v = VERDICT_NEXT;
    int n = 0;

    (void)state;
    for (; v == VERDICT_NEXT && n < 10; n++)
        v = case_answer(c, 400, "application/json",
                        n % 2 == 0 ? "{\"parameters\":{\"migrate_to_chat_id\":1}}"
                                   : "{\"parameters\":{\"migrate_to_chat_id\":2}}")
                .verdict;
    assert_int_equal(v, VERDICT_RETRY);
    assert_int_equal(n, 4);
    case_free(c);
}

#define REJECTION(words) \
    "{\"ok\":false,\"error_code\":400,\"description\":\"Bad Request: " words "\"}"

/* A message with invalid markup is resent as plain text, because Telegram would reject it on every
 * retry. */
static void invalid_markup_is_resent_as_plain_text(void **state)
{
    static const struct {
        struct sending s;
        const char *text, *ignored;
    } cases[] = {
        {{"telegram", "{bot_token: t, chat_id: 1, message: '<br>{{ .CommonAnnotations.summary }}'}",
          NULL, NULL},
         "<br>延迟 过高 🔥 e\xcc\x81 \xef\xbf\xbd <b>&\"'",
         "the message is not valid for parse_mode HTML and was sent as plain text: Bad Request: "
         "can't parse entities: x"},
        {{"telegram", "{bot_token: t, chat_id: 1, parse_mode: MarkdownV2, message: '*a.b*'}", NULL,
          NULL},
         "*a.b*",
         "the message is not valid for parse_mode MarkdownV2 and was sent as plain text: Bad "
         "Request: can't parse entities: x"},
    };
    static const char unparsed[] = REJECTION("can't parse entities: x");

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_case *c = sending_built(&cases[i].s, CASE_UNICODE);

        assert_int_equal(case_answer(c, 400, "application/json", unparsed).verdict, VERDICT_NEXT);
        assert_str_eq(sending_text(c, "text"), cases[i].text);
        assert_false(str_contains(case_body(c), STR("parse_mode")));
        assert_int_equal(case_answer(c, 200, "application/json", "{\"ok\":true}").verdict,
                         VERDICT_SENT);
        assert_str_eq(c->call.ignored_error, cases[i].ignored);
        /* The plain-text fallback is used only once, because there is no more markup to remove. */
        assert_int_equal(case_answer(c, 400, "application/json", unparsed).verdict, VERDICT_RETRY);
        case_free(c);
    }
}

static void missing_topic_falls_back_to_the_main_chat(void **state)
{
    static const struct sending s = {
        "telegram", "{bot_token: t, chat_id: 1, message_thread_id: 7, message: m}", NULL, NULL};
    static const char *const gone[] = {REJECTION("message thread not found"),
                                       REJECTION("TOPIC_CLOSED")};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(gone); i++) {
        struct integration_case *c = sending_built(&s, CASE_FIRING);
        struct integration_result j;

        assert_int_equal(case_answer(c, 400, "application/json", gone[i]).verdict, VERDICT_NEXT);
        assert_false(str_contains(case_body(c), STR("message_thread_id")));
        assert_str_eq(sending_text(c, "parse_mode"), "HTML");
        j = case_answer(c, 200, "application/json", "{\"ok\":true}");
        assert_int_equal(j.verdict, VERDICT_SENT);
        assert_str_eq(j.config_warning, "the Telegram topic with message_thread_id 7 is closed or "
                                        "does not exist, so the message was sent to the main chat");
        case_free(c);
    }
}

/* Link targets do not count toward the limit of 4,096 characters, but they count toward the 32 KiB
 * that Telegram reads. */
static void markup_counts_toward_the_byte_limit(void **state)
{
    static const struct sending s = {
        "telegram",
        "{bot_token: t, chat_id: 1, message: '{{ range .Alerts }}<a href=\"http://x/{{ range "
        "$.Alerts }}0{{ end }}{{ range $.Alerts }}0{{ end }}{{ range $.Alerts }}0{{ end }}\">{{ "
        ".Labels.alertname }}</a>{{ end }}'}",
        NULL, NULL};
    struct integration_case *c = sending_built(&s, CASE_MANY);
    size_t before = sending_text(c, "text").n;

    (void)state;
    assert_in_range(before, 16384, 32768);
    assert_true(c->call.omitted_alerts > 0);
    assert_int_equal(case_answer(c, 400, "application/json", REJECTION("text is too long")).verdict,
                     VERDICT_NEXT);
    assert_true(sending_text(c, "text").n < before);
    case_free(c);
}

static void responses_are_classified(void **state)
{
    static const struct response_row rows[] = {
        {200, "{\"ok\":true,\"result\":{\"message_id\":1}}", VERDICT_SENT},
        {500, "{\"OK\":true}", VERDICT_SENT}, /* The HTTP status is ignored. */
        {400, "{\"ok\":false,\"error_code\":400,\"description\":\"Bad Request: chat not found\"}",
         VERDICT_RETRY, "clientError", "telegram: chat not found (400)"},
        {401, "{\"ok\":false,\"error_code\":401,\"description\":\"Unauthorized\"}", VERDICT_RETRY,
         "authError", "telegram: Unauthorized (401)"},
        {403,
         "{\"ok\":false,\"error_code\":403,\"description\":\"Forbidden: bot was blocked by the "
         "user\"}",
         VERDICT_RETRY, "authError", "telegram: bot was blocked by the user (403)"},
        {429,
         "{\"ok\":false,\"error_code\":429,\"description\":\"Too Many Requests: retry after 5\","
         "\"parameters\":{\"retry_after\":5}}",
         VERDICT_RETRY, "rateLimited", "telegram: retry after 5 (429)", NULL, 0, 5000},
        {429, "{\"ok\":false,\"error_code\":429,\"description\":\"Too Many Requests\"}",
         VERDICT_RETRY, "rateLimited", "telegram: Too Many Requests (429)"},
        {429,
         "{\"ok\":false,\"error_code\":429,\"parameters\":{\"retry_after\":9223372036854775807}}",
         VERDICT_RETRY, "rateLimited", "telegram:  (429)", NULL, 0, 86400000},
        {429, "{\"ok\":false,\"error_code\":429,\"parameters\":{\"retry_after\":-5}}",
         VERDICT_RETRY, "rateLimited", "telegram:  (429)"},
        {200, "null", VERDICT_RETRY, "other", "telegram:  (0)"},
        {200, "{}", VERDICT_RETRY, "other", "telegram:  (0)"},
        {200, "[]", VERDICT_RETRY, "other",
         "telegram: cannot parse the response: expected a JSON object (status 200)"},
        {200, "{\"ok\":\"yes\"}", VERDICT_RETRY, "other",
         "telegram: cannot parse the response: field \"ok\" has an unexpected type (status 200)"},
        {502, "<html>", VERDICT_RETRY, "other",
         "telegram: cannot parse the response: invalid JSON at byte 0: unexpected character "
         "(status 502)",
         "text/html", 9, 9000},
    };

    (void)state;
    assert_responses(&plain, rows, ARRAY_SIZE(rows));
}

/* A rejected page is not retried, so that the user's next contact method does not have to wait for
 * an administrator to fix the chat. */
static void rejected_page_is_not_retried(void **state)
{
    static const struct {
        int code;
        enum verdict want;
    } cases[] = {
        {400, VERDICT_GIVE_UP}, {403, VERDICT_GIVE_UP}, {429, VERDICT_RETRY}, {500, VERDICT_RETRY}};
    struct notice_page page = {.dedup_key = STR("incident/step")};
    struct integration_case *c = case_new("telegram", "{bot_token: t, chat_id: 1}", NULL);
    struct notice n = *case_notice(c, CASE_FIRING);

    (void)state;
    n.page = &page;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct str body = arena_fmt(
            c->arena, "{\"ok\":false,\"error_code\":%d,\"description\":\"No\"}", cases[i].code);

        assert_int_equal(case_build(c, &n), 0);
        assert_int_equal(case_answer(c, cases[i].code, "application/json", body.p).verdict,
                         cases[i].want);
    }
    case_free(c);
}

/* Escapes a string in the same way as Go's html/template does between tags. */
static struct str escaped(struct str text, struct arena *a)
{
    static const struct {
        char c;
        const char *as;
    } rows[] = {{'<', "&lt;"},   {'>', "&gt;"},  {'&', "&amp;"},        {'"', "&#34;"},
                {'\'', "&#39;"}, {'+', "&#43;"}, {'\0', "\xef\xbf\xbd"}};
    struct buf b;
    struct str ret;

    buf_init(&b, 0);
    for (size_t i = 0; i < text.n; i++) {
        size_t k = 0;

        while (k < ARRAY_SIZE(rows) && rows[k].c != text.p[i])
            k++;
        if (k < ARRAY_SIZE(rows))
            buf_add_str(&b, str_from(rows[k].as));
        else
            buf_add_char(&b, text.p[i]);
    }
    ret = arena_str(a, buf_str(&b));
    buf_clear(&b);
    return ret;
}

static void hostile_values_cannot_change_the_request(void **state)
{
    static const struct sending marked = {
        "telegram", "{bot_token: t, chat_id: 1, message: '<b>{{ .CommonAnnotations.evil }}</b>'}",
        NULL, NULL};
    static const struct sending as_text = {
        "telegram",
        "{bot_token: t, chat_id: 1, parse_mode: Markdown, message: '*{{ .CommonAnnotations.evil "
        "}}*'}",
        NULL, NULL};

    (void)state;
    assert_hostile_strings_escaped(&plain, escaped);
    assert_hostile_strings_escaped(&marked, escaped);
    assert_hostile_strings_escaped(&as_text, NULL);
}

static void timeout_limits_the_request(void **state UNUSED)
{
    static const struct sending s = {"telegram", "{bot_token: t, chat_id: 1, timeout: 7s}", NULL,
                                     NULL};
    struct integration_case *c = sending_built(&s, CASE_FIRING);

    assert_int_equal(c->send.timeout_ms, 7000);
    case_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(default_message_describes_the_alerts),
        cmocka_unit_test(every_option_is_used),
        cmocka_unit_test(parse_mode_determines_escaping),
        cmocka_unit_test(long_messages_are_truncated),
        cmocka_unit_test(html_of_4096_characters_fits),
        cmocka_unit_test(token_and_chat_may_be_in_files),
        cmocka_unit_test(global_api_url_is_used),
        cmocka_unit_test(file_errors_are_temporary_but_template_errors_are_not),
        cmocka_unit_test(migrated_chat_is_followed),
        cmocka_unit_test(chat_migration_loop_is_stopped),
        cmocka_unit_test(invalid_markup_is_resent_as_plain_text),
        cmocka_unit_test(missing_topic_falls_back_to_the_main_chat),
        cmocka_unit_test(markup_counts_toward_the_byte_limit),
        cmocka_unit_test(responses_are_classified),
        cmocka_unit_test(rejected_page_is_not_retried),
        cmocka_unit_test(hostile_values_cannot_change_the_request),
        cmocka_unit_test(timeout_limits_the_request),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
