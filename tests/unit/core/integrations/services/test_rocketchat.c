/* Tests the Rocket.Chat integration, which calls chat.postMessage of the REST API. */
#include "tests/lib/integration_asserts.h"

#include <errno.h>

#define TOKENS "token_id: u-1, token: t-1"
#define POST \
    "POST https://open.rocket.chat/api/v1/chat.postMessage\nContent-Type: application/json\n" \
    "X-Auth-Token: t-1\nX-User-Id: u-1\nUser-Agent: Alertmanager/0.34.0\n\n"
#define SUBJECT "[FIRING:1] HighLatency (web-1 checkout critical)"
#define LINK "\"title_link\":\"http://am.example.org/#/alerts?receiver=team\""

static const struct sending plain = {"rocketchat", "{" TOKENS ", channel: '#ops'}", NULL, NULL};

static void default_message_describes_the_alerts(void **state)
{
    (void)state;
    assert_sends(&plain, CASE_FIRING,
                 POST "{\"channel\":\"#ops\",\"attachments\":[{\"title\":\"" SUBJECT "\"," LINK
                      ",\"color\":\"red\"}]}\n");
    assert_body(&plain, CASE_RESOLVED,
                "{\"channel\":\"#ops\",\"attachments\":[{\"title\":\"[RESOLVED] HighLatency (web-1 "
                "checkout critical)\"," LINK ",\"color\":\"green\"}]}");
    assert_body(&plain, CASE_MANY,
                "{\"channel\":\"#ops\",\"attachments\":[{\"title\":\"[FIRING:120] HighLatency "
                "(checkout critical)\"," LINK ",\"color\":\"red\"}]}");
    assert_body(&plain, CASE_BARE,
                "{\"channel\":\"#ops\",\"attachments\":[{\"title\":\"[FIRING:1] Bare \"," LINK
                ",\"color\":\"red\"}]}");
}

static void every_option_is_used(void **state)
{
    static const struct sending s = {
        "rocketchat",
        "{api_url: 'https://chat.example/sub//', " TOKENS ", channel: '@{{ .CommonLabels.service "
        "}}', color: '{{ .Status }}', title: '{{ .CommonAnnotations.summary }}', "
        "title_link: 'http://l', text: '{{ len .Alerts }}', fields: [{title: '{{ .Status }}', "
        "value: v}, {title: a, value: b, short: false}, {}], short_fields: true, emoji: ':x:', "
        "icon_url: 'http://i', image_url: 'http://im', thumb_url: 'http://th', link_names: true, "
        "actions: [{type: other, text: '{{ .Status }}', url: 'http://u', imageurl: i, iswebview: "
        "true, webviewheightratio: w, msg: '{{ .Receiver }}', msginchatwindow: true, "
        "msgprocessingtype: p}, {}]}",
        NULL, NULL};

    (void)state;
    assert_sends(
        &s, CASE_UNICODE,
        "POST https://chat.example/sub/api/v1/chat.postMessage\nContent-Type: application/json\n"
        "X-Auth-Token: t-1\nX-User-Id: u-1\nUser-Agent: Alertmanager/0.34.0\n\n"
        "{\"channel\":\"@checkout\",\"emoji\":\":x:\",\"avatar\":\"http://i\",\"attachments\":[{"
        "\"title\":\"延迟 过高 🔥 e\xcc\x81 \\ufffd \\u003cb\\u003e\\u0026\\\"'\","
        "\"title_link\":\"http://l\",\"text\":\"1\",\"image_url\":\"http://im\","
        "\"thumb_url\":\"http://th\",\"color\":\"firing\",\"fields\":[{\"short\":true,"
        "\"title\":\"firing\",\"value\":\"v\"},{\"short\":false,\"title\":\"a\",\"value\":\"b\"}"
        "],\"actions\":[{\"type\":\"button\",\"text\":\"firing\",\"url\":"
        "\"http://u\",\"is_webview\":false,\"msg\":\"team\",\"msg_in_chat_window\":false},"
        "{\"type\":\"button\",\"is_webview\":false,\"msg_in_chat_window\":false}]}]}\n");
}

static void empty_fields_are_omitted(void **state)
{
    static const struct sending s = {
        "rocketchat", "{" TOKENS ", title: '', title_link: '', color: ''}", NULL, NULL};

    (void)state;
    assert_body(&s, CASE_FIRING, "{\"attachments\":[{}]}");
}

/* Invalid URLs are omitted, because a single one would make Rocket.Chat reject the whole
 * message. */
static void invalid_urls_are_omitted(void **state)
{
    static const struct sending s = {
        "rocketchat",
        "{" TOKENS ", title: t, title_link: 'see the wiki', text: m, color: '', image_url: a.png, "
        "thumb_url: 'ftp://x/a.png', icon_url: bell, fields: [{title: team, value: '{{ "
        ".CommonLabels.none }}'}, {title: a, value: b}], actions: [{text: x, url: '{{ "
        ".CommonLabels.none }}/runbook'}]}",
        NULL, NULL};
    static const struct sending picture = {
        "rocketchat",
        "{" TOKENS ", title: t, title_link: '', text: '', color: '', icon_url: "
        "'/avatar/bell'}",
        NULL, NULL};

    (void)state;
    assert_body(&s, CASE_FIRING,
                "{\"attachments\":[{\"title\":\"t\",\"text\":\"m\",\"fields\":[{\"short\":false,"
                "\"title\":\"a\",\"value\":\"b\"}],\"actions\":[{\"type\":\"button\",\"text\":"
                "\"x\",\"is_webview\":false,\"msg_in_chat_window\":false}]}]}");
    assert_body(&picture, CASE_FIRING,
                "{\"avatar\":\"/avatar/bell\",\"attachments\":[{\"title\":\"t\"}]}");
}

/* Rocket.Chat rejects a message with an avatar unless the user has the message-impersonate
 * permission. The message is then resent without the avatar. */
static void forbidden_avatar_is_omitted(void **state)
{
    static const struct sending s = {
        "rocketchat", "{" TOKENS ", title: t, title_link: '', color: '', icon_url: 'http://i'}",
        NULL, NULL};
    static const char rejection[] = "{\"success\":false,\"error\":\"Not enough permission\"}";
    struct integration_case *c = sending_built(&s, CASE_FIRING);
    struct integration_result j;

    (void)state;
    assert_int_equal(case_answer(c, 400, "application/json", rejection).verdict, VERDICT_NEXT);
    assert_str_eq(case_body(c), "{\"attachments\":[{\"title\":\"t\"}]}\n");
    j = case_answer(c, 200, "application/json", "{\"success\":true}");
    assert_int_equal(j.verdict, VERDICT_SENT);
    assert_str_eq(j.config_warning, "icon_url was ignored because the Rocket.Chat user does not "
                                    "have the message-impersonate permission");
    case_free(c);
    c = sending_built(&s, CASE_FIRING);
    (void)case_answer(c, 400, "application/json", rejection);
    assert_int_equal(case_answer(c, 400, "application/json", rejection).verdict, VERDICT_GIVE_UP);
    case_free(c);
}

static void title_is_truncated_but_text_is_not(void **state)
{
    static const struct sending s = {"rocketchat",
                                     "{" TOKENS
                                     ", title: '{{ .CommonAnnotations.summary }}', text: '{{ "
                                     ".CommonAnnotations.summary }}'}",
                                     NULL, NULL};
    struct integration_case *c = sending_built(&s, CASE_LONG);
    struct str title = sending_text(c, "attachments/0/title");

    (void)state;
    assert_int_equal(title.n, 1023 + strlen("…"));
    assert_true(str_ends(title, STR("…")));
    assert_int_equal(sending_text(c, "attachments/0/text").n, 60000);
    case_free(c);
}

static void an_api_url_may_have_a_query(void **state)
{
    static const struct {
        const char *entry, *want;
    } cases[] = {
        {"{api_url: 'https://c', " TOKENS "}", "https://c/api/v1/chat.postMessage"},
        {"{api_url: 'https://c/a?b=c/', " TOKENS "}", "https://c/a/api/v1/chat.postMessage?b=c/"},
        {"{api_url: 'https://c?b', " TOKENS "}", "https://c/api/v1/chat.postMessage?b"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct sending s = {"rocketchat", cases[i].entry, NULL, NULL};
        struct integration_case *c = sending_built(&s, CASE_FIRING);

        assert_str_eq(c->send.url, cases[i].want);
        case_free(c);
    }
}

static void global_api_url_is_used(void **state)
{
    static const struct sending s = {"rocketchat", "{" TOKENS "}",
                                     "{rocketchat_api_url: 'https://own.example'}", NULL};
    struct integration_case *c = sending_built(&s, CASE_FIRING);

    (void)state;
    assert_str_eq(c->send.url, "https://own.example/api/v1/chat.postMessage");
    case_free(c);
}

static void token_files_are_read_and_retried_if_missing(void **state)
{
    static const struct sending token = {"rocketchat", "{token_id: u-1, token_file: f}", NULL,
                                         " t-1\n"};
    static const struct sending id = {"rocketchat", "{token_id_file: f}",
                                      "{rocketchat_token: t-1, rocketchat_token_id: other}",
                                      "u-1\n"};
    static const struct sending global_token = {
        "rocketchat", "{}", "{rocketchat_token_file: f, rocketchat_token_id: u-1}", "t-1\n"};
    static const struct sending global_id = {
        "rocketchat", "{}", "{rocketchat_token: t-1, rocketchat_token_id_file: f}", "u-1\n"};
    static const struct sending unread = {"rocketchat", "{token_id: u, token_file: f}", NULL, NULL};
    static const struct sending unread_id = {"rocketchat", "{token_id_file: f, token: t}", NULL,
                                             NULL};
    static const char want[] =
        POST "{\"attachments\":[{\"title\":\"" SUBJECT "\"," LINK ",\"color\":\"red\"}]}\n";

    (void)state;
    assert_sends(&token, CASE_FIRING, want);
    assert_sends(&id, CASE_FIRING, want); /* The file takes precedence over the global value. */
    assert_sends(&global_token, CASE_FIRING, want);
    assert_sends(&global_id, CASE_FIRING, want);
    assert_request_not_built(&unread, -EAGAIN, "could not read f: no such file");
    assert_request_not_built(&unread_id, -EAGAIN, "could not read f: no such file");
}

/* Templates are rendered in this order: title, the attachment's other strings, fields, actions,
 * channel, emoji and icon_url. */
static void first_template_error_is_reported(void **state)
{
    static const char *const entries[] = {
        "channel: '{{ .X }}', title: '{{ .Nope }}', color: '{{ .Y }}'",
        "channel: '{{ .X }}', color: '{{ .Nope }}', fields: [{title: '{{ .Y }}'}]",
        "channel: '{{ .X }}', fields: [{value: '{{ .Nope }}'}], actions: [{text: '{{ .Y }}'}]",
        "channel: '{{ .X }}', actions: [{msg: '{{ .Nope }}'}]",
        "channel: '{{ .Nope }}', emoji: '{{ .X }}'",
        "emoji: '{{ .Nope }}', icon_url: '{{ .X }}'",
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(entries); i++) {
        char entry[200];
        struct sending s = {"rocketchat", entry, NULL, NULL};

        (void)snprintf(entry, sizeof(entry), "{" TOKENS ", %s}", entries[i]);
        assert_request_not_built(&s, 0, NOPE_TEMPLATE_ERROR);
    }
}

static void responses_are_classified(void **state)
{
    static const struct response_row rows[] = {
        {200, "{\"success\":true,\"ts\":1}", VERDICT_SENT},
        {200, "{\"Success\":true}", VERDICT_SENT, NULL, NULL, "text/plain"},
        {200, "{\"success\":false,\"error\":\"[invalid-channel]\"}", VERDICT_GIVE_UP, "clientError",
         "channel \"#ops\": error response from Rocketchat: [invalid-channel]"},
        {200, "{}", VERDICT_GIVE_UP, "clientError",
         "channel \"#ops\": error response from Rocketchat: "},
        {200, "<html>\"", VERDICT_RETRY, "clientError",
         "channel \"#ops\": could not unmarshal JSON response \"<html>\\\"\": invalid JSON at byte "
         "0: "
         "unexpected character"},
        {200, "[true]", VERDICT_RETRY, "clientError",
         "channel \"#ops\": could not unmarshal JSON response \"[true]\": expected a JSON object"},
    };

    (void)state;
    assert_responses(&plain, rows, ARRAY_SIZE(rows));
    assert_default_error_responses(&plain, "channel \"#ops\": ");
}

static void hostile_values_cannot_change_the_request(void **state)
{
#define EVIL "'{{ .CommonAnnotations.evil }}'"
    static const struct sending all = {
        "rocketchat",
        "{" TOKENS ", channel: " EVIL ", color: " EVIL ", title: " EVIL ", title_link: " EVIL
        ", text: " EVIL ", fields: [{title: " EVIL ", value: " EVIL "}], emoji: " EVIL
        ", icon_url: " EVIL ", image_url: " EVIL ", thumb_url: " EVIL ", actions: [{text: " EVIL
        ", url: " EVIL ", msg: " EVIL "}]}",
        NULL, NULL};

    (void)state;
    assert_hostile_strings_escaped(&plain, NULL);
    assert_hostile_strings_escaped(&all, NULL);
}

static void message_text_sets_the_top_level_text(void **state UNUSED)
{
    static const struct sending s = {
        "rocketchat", "{token: t, token_id: i, text: below, message_text: 'is {{ .Status }}'}",
        NULL, NULL};
    struct integration_case *c = sending_built(&s, CASE_FIRING);

    assert_str_eq(sending_text(c, "text"), "is firing");
    assert_str_eq(sending_text(c, "attachments/0/text"), "below");
    case_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(default_message_describes_the_alerts),
        cmocka_unit_test(every_option_is_used),
        cmocka_unit_test(empty_fields_are_omitted),
        cmocka_unit_test(invalid_urls_are_omitted),
        cmocka_unit_test(forbidden_avatar_is_omitted),
        cmocka_unit_test(title_is_truncated_but_text_is_not),
        cmocka_unit_test(an_api_url_may_have_a_query),
        cmocka_unit_test(global_api_url_is_used),
        cmocka_unit_test(token_files_are_read_and_retried_if_missing),
        cmocka_unit_test(first_template_error_is_reported),
        cmocka_unit_test(responses_are_classified),
        cmocka_unit_test(hostile_values_cannot_change_the_request),
        cmocka_unit_test(message_text_sets_the_top_level_text),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
