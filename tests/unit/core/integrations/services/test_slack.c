/* Tests the Slack integration: posting through a webhook or as a bot, and updating a message
 * instead of posting it again. */
#include "tests/lib/integration_asserts.h"

#include "common/base/arrays.h"

#include <errno.h>

#define BOT "https://slack.com/api/chat.postMessage"
#define SUBJECT "[FIRING:1] HighLatency (web-1 checkout critical)"
#define LINK "http://am.example.org/#/alerts?receiver=team"
#define MARKDOWN "\"mrkdwn_in\":[\"fallback\",\"pretext\",\"text\"]"
#define ATTACHMENT(subject, color) \
    "{\"title\":\"" subject "\",\"title_link\":\"" LINK "\",\"text\":\"\",\"fallback\":\"" subject \
    " | " LINK "\",\"callback_id\":\"\",\"footer\":\"\",\"color\":\"" color "\"," MARKDOWN "}"

static const struct sending plain = {
    "slack", "{api_url: 'https://hooks.example/s', channel: '#ops'}", NULL, NULL};
static const struct sending updating = {
    "slack", "{api_url: '" BOT "', channel: '#ops', update_message: true, title: '{{ .Status }}'}",
    NULL, NULL};

static void default_message_describes_the_alerts(void **state)
{
    (void)state;
    assert_sends(&plain, CASE_FIRING,
                 "POST https://hooks.example/s\nContent-Type: application/json\n"
                 "User-Agent: Alertmanager/0.34.0\n\n"
                 "{\"channel\":\"#ops\",\"username\":\"Alertmanager\",\"attachments\":[" ATTACHMENT(
                     SUBJECT, "danger") "]}\n");
    assert_body(&plain, CASE_RESOLVED,
                "{\"channel\":\"#ops\",\"username\":\"Alertmanager\",\"attachments\":[" ATTACHMENT(
                    "[RESOLVED] HighLatency (web-1 checkout critical)", "good") "]}");
    assert_body(&plain, CASE_TWO,
                "{\"channel\":\"#ops\",\"username\":\"Alertmanager\",\"attachments\":[" ATTACHMENT(
                    "[FIRING:1] HighLatency (checkout critical)", "danger") "]}");
    assert_body(&plain, CASE_MANY,
                "{\"channel\":\"#ops\",\"username\":\"Alertmanager\",\"attachments\":[" ATTACHMENT(
                    "[FIRING:120] HighLatency (checkout critical)", "danger") "]}");
    assert_body(&plain, CASE_BARE,
                "{\"channel\":\"#ops\",\"username\":\"Alertmanager\",\"attachments\":[" ATTACHMENT(
                    "[FIRING:1] Bare ", "danger") "]}");
}

static void every_option_is_used(void **state)
{
    static const struct sending s = {
        "slack",
        "{api_url: 'https://hooks.example/s', channel: '@{{ .CommonLabels.service }}', username: "
        "u, color: '#123456', title: t, title_link: 'http://l', pretext: p, text: '{{ "
        ".CommonAnnotations.summary }}', message_text: '{{ .Status }}', fields: [{title: '{{ "
        ".Status }}', value: '{{ len .Alerts }}'}, {title: a, value: b, short: false}], "
        "short_fields: true, footer: f, fallback: fb, callback_id: c, icon_emoji: ':x:', icon_url: "
        "'http://i', image_url: 'http://im', thumb_url: 'http://th', link_names: true, mrkdwn_in: "
        "[text, '{{ x'], actions: [{type: button, text: '{{ .Status }}', url: 'http://u', style: "
        "danger, name: dropped}, {type: button, text: b, name: n, value: '{{ .Receiver }}', "
        "confirm: {text: '{{ .Status }}', title: ct, ok_text: ok, dismiss_text: no}}], timeout: "
        "1500ms}",
        NULL, NULL};
    struct integration_case *c = sending_built(&s, CASE_UNICODE);

    (void)state;
    assert_str_eq(
        case_body(c),
        "{\"channel\":\"@checkout\",\"username\":\"u\",\"icon_emoji\":\":x:\",\"icon_url\":"
        "\"http://i\",\"link_names\":true,\"text\":\"firing\",\"attachments\":[{\"title\":\"t\","
        "\"title_link\":\"http://l\",\"pretext\":\"p\",\"text\":\"延迟 过高 🔥 e\xcc\x81 \\ufffd "
        "\\u003cb\\u003e\\u0026\\\"'\",\"fallback\":\"fb\",\"callback_id\":\"c\",\"fields\":[{"
        "\"title\":\"firing\",\"value\":\"1\",\"short\":true},{\"title\":\"a\",\"value\":\"b\","
        "\"short\":false}],\"actions\":[{\"type\":\"button\",\"text\":\"firing\",\"url\":"
        "\"http://u\",\"style\":\"danger\"},{\"type\":\"button\",\"text\":\"b\",\"name\":\"n\","
        "\"value\":\"team\",\"confirm\":{\"text\":\"firing\",\"title\":\"ct\",\"ok_text\":\"ok\","
        "\"dismiss_text\":\"no\"}}],\"image_url\":\"http://im\",\"thumb_url\":\"http://th\","
        "\"footer\":\"f\",\"color\":\"#123456\",\"mrkdwn_in\":[\"text\",\"{{ x\"]}]}\n");
    assert_int_equal(c->send.timeout_ms, 1500);
    case_free(c);
}

static void long_fields_are_truncated(void **state)
{
    static const struct sending s = {
        "slack",
        "{api_url: 'https://h/', title: '{{ .CommonAnnotations.summary }}', text: '{{ "
        ".CommonAnnotations.summary }}'}",
        NULL, NULL};
    struct integration_case *c = sending_built(&s, CASE_LONG);
    struct str title = sending_text(c, "attachments/0/title");

    (void)state;
    assert_int_equal(title.n, 1023 + strlen("…"));
    assert_true(str_ends(title, STR("…")));
    assert_int_equal(sending_text(c, "attachments/0/text").n, 7999 + strlen("…"));
    case_free(c);
}

/* If the template of the main text fails, a fallback lists the alerts and describes the error. The
 * other fields are rendered normally. */
static void failed_template_does_not_prevent_sending(void **state)
{
    static const struct sending s = {
        "slack",
        "{api_url: 'https://h/', channel: c, username: '', title: t, title_link: '', text: "
        "'so far {{ .Nope }} lost', fallback: f, footer: ft, color: '', fields: [{title: a, value: "
        "b}]}",
        NULL, NULL};
    static const struct sending in_confirm = {
        "slack",
        "{api_url: 'https://h/', username: '', title: '', title_link: '', fallback: '', color: '', "
        "actions: [{type: b, text: x, name: n, confirm: {text: ct, title: 'so far {{ .Nope }}'}}, "
        "{type: b, text: y, name: m}]}",
        NULL, NULL};
    static const char *const parts[] = {
        "\"title\":\"t\"",    "\"text\":\"[firing] alertname=HighLatency",
        "\"fallback\":\"f\"", "Template error in this receiver: template: :1:10: executing",
        "\"footer\":\"ft\"",  "\"title\":\"a\",\"value\":\"b\""};
    struct integration_case *c = sending_built(&s, CASE_FIRING);

    (void)state;
    assert_str_eq(c->call.ignored_error,
                  "template: :1:10: executing \"\" at <.Nope>: can't evaluate field Nope in type "
                  "*template.Data");
    for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
        if (!str_contains(case_body(c), str_from(parts[i])))
            fail_msg(STR_FMT " lacks %s", STR_ARG(case_body(c)), parts[i]);
    }
    case_free(c);
    c = sending_built(&in_confirm, CASE_FIRING);
    assert_true(str_contains(case_body(c), STR("\"title\":\"so far \"")));
    assert_true(str_contains(case_body(c), STR("\"name\":\"m\"")));
    case_free(c);
}

static void blank_message_falls_back_to_the_default_title(void **state)
{
    static const struct sending s = {
        "slack", "{api_url: 'https://h/', title: '', text: '{{ .CommonLabels.none }} '}", NULL,
        NULL};
    struct integration_case *c = sending_built(&s, CASE_FIRING);

    (void)state;
    assert_str_eq(sending_text(c, "attachments/0/title"),
                  "[FIRING:1] HighLatency (web-1 checkout critical)");
    case_free(c);
}

#define BRIEF "username: '', title: t, title_link: '', fallback: '', color: ''"
#define BRIEF_BODY \
    "{\"attachments\":[{\"title\":\"t\",\"text\":\"\",\"fallback\":\"\",\"callback_id\":\"\"," \
    "\"footer\":\"\"," MARKDOWN "}]}\n"

static void url_and_token_may_be_in_files(void **state)
{
    static const char to_webhook[] = "POST https://h/f\nContent-Type: application/json\n"
                                     "User-Agent: Alertmanager/0.34.0\n\n" BRIEF_BODY;
    static const char by_bot[] = "POST " BOT "\nContent-Type: application/json\n"
                                 "Authorization: Bearer xoxb-1\n"
                                 "User-Agent: Alertmanager/0.34.0\n\n" BRIEF_BODY;
    static const struct sending cases[] = {
        {"slack", "{api_url_file: f, " BRIEF "}", NULL, " https://h/f\n"},
        {"slack", "{" BRIEF "}", "{slack_api_url_file: f}", "https://h/f"},
        {"slack", "{" BRIEF "}", "{slack_api_url: 'https://h/f'}", NULL},
        {"slack", "{app_token: xoxb-1, " BRIEF "}", NULL, NULL},
        {"slack", "{app_token_file: f, " BRIEF "}", NULL, "xoxb-1\n"},
        {"slack", "{" BRIEF "}", "{slack_app_token: xoxb-1}", NULL},
        {"slack", "{" BRIEF "}", "{slack_app_token_file: f}", "xoxb-1\n"},
    };
    static const struct sending elsewhere = {
        "slack", "{app_token: xoxb-1, app_url: 'https://gov.example/post', " BRIEF "}", NULL, NULL};
    static const struct sending no_url = {"slack", "{api_url_file: f}", NULL, NULL};
    static const struct sending no_token = {"slack", "{app_token_file: f}", NULL, NULL};
    static const struct sending global_elsewhere = {"slack", "{app_token: xoxb-1, " BRIEF "}",
                                                    "{slack_app_url: 'https://gov.example/global'}",
                                                    NULL};
    struct integration_case *c = sending_built(&elsewhere, CASE_FIRING);

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_sends(&cases[i], CASE_FIRING, i < 3 ? to_webhook : by_bot);
    assert_str_eq(c->send.url, "https://gov.example/post");
    case_free(c);
    c = sending_built(&global_elsewhere, CASE_FIRING);
    assert_str_eq(c->send.url, "https://gov.example/global");
    case_free(c);
    assert_request_not_built(&no_url, -ENOENT, "could not read f: no such file");
    assert_request_not_built(&no_token, -EAGAIN, "could not read f: no such file");
}

/* ---- update_message ---- */

static void assert_posts(struct integration_case *c, const char *url, const char *channel,
                         const char *ts)
{
    assert_int_equal(case_build(c, case_notice(c, CASE_FIRING)), 0);
    assert_str_eq(c->send.url, url);
    assert_str_eq(sending_text(c, "channel"), channel);
    if (ts != NULL)
        assert_str_eq(sending_text(c, "ts"), ts);
    else
        assert_false(str_contains(case_body(c), STR("\"ts\"")));
}

static void posted_message_is_updated(void **state)
{
    struct integration_case *c = case_new(updating.kind, updating.entry, NULL);
    struct integration_result j;

    (void)state;
    assert_posts(c, BOT, "#ops", NULL);
    j = case_answer(c, 200, "application/json; charset=utf-8",
                    "{\"ok\":true,\"channel\":\"C024\",\"ts\":\"1503435956.000247\"}");
    assert_int_equal(j.verdict, VERDICT_SENT);
    assert_int_equal(c->call.receiver_data.n, 2);
    assert_posts(c, "https://slack.com/api/chat.update", "C024", "1503435956.000247");
    /* An error names the channel that the request was sent to. */
    j = case_answer(c, 200, "application/json", "{\"ok\":false,\"error\":\"invalid_auth\"}");
    assert_int_equal(j.verdict, VERDICT_GIVE_UP);
    assert_str_eq(j.error, "channel \"C024\": error response from Slack: invalid_auth");
    c->call.receiver_data =
        (struct labels){0}; /* Simulate the first notification of a new incident. */
    assert_posts(c, BOT, "#ops", NULL);
    case_free(c);
}

/* If a message cannot be updated, a new one is posted. Alertmanager would keep failing until the
 * incident is resolved. */
static void message_that_cannot_be_updated_is_posted_again(void **state)
{
    struct label both[] = {{STR("channelId"), STR("C024")}, {STR("threadTs"), STR("1.2")}};
    static const char *const errors[] = {"message_not_found",  "cant_update_message",
                                         "edit_window_closed", "channel_not_found",
                                         "is_inactive",        "update_failed"};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(errors); i++) {
        struct integration_case *c = case_new(updating.kind, updating.entry, NULL);
        struct integration_result j;
        char body[100];

        (void)snprintf(body, sizeof(body), "{\"ok\":false,\"error\":\"%s\"}", errors[i]);
        c->call.receiver_data = (struct labels){both, 2};
        assert_posts(c, "https://slack.com/api/chat.update", "C024", "1.2");
        j = case_answer(c, 200, "application/json", body);
        assert_int_equal(j.verdict, VERDICT_NEXT);
        assert_str_eq(c->send.url, BOT);
        assert_str_eq(sending_text(c, "channel"), "#ops");
        assert_false(str_contains(case_body(c), STR("\"ts\"")));
        /* The same error for the new post is final, so there is no endless loop. */
        j = case_answer(c, 200, "application/json", body);
        assert_int_equal(j.verdict, VERDICT_GIVE_UP);
        j = case_answer(c, 200, "application/json",
                        "{\"ok\":true,\"channel\":\"C9\",\"ts\":\"3.4\"}");
        assert_int_equal(j.verdict, VERDICT_SENT);
        assert_str_eq(labels_get(c->call.receiver_data, STR("threadTs")), "3.4");
        case_free(c);
    }
}

static void size_rejection_causes_a_smaller_message(void **state)
{
    static const struct {
        int status;
        const char *type, *body;
    } cases[] = {
        {200, "application/json", "{\"ok\":false,\"error\":\"attachment_payload_limit_exceeded\"}"},
        {200, "application/json", "{\"ok\":false,\"error\":\"msg_too_long\"}"},
        {400, "text/html", "attachment_payload_limit_exceeded"},
    };
    static const struct sending s = {
        "slack",
        "{api_url: 'https://s/', channel: c, text: '{{ range .Alerts }}{{ .Labels.instance }} {{ "
        "end }}'}",
        NULL, NULL};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_case *c = sending_built(&s, CASE_MANY);

        assert_int_equal(case_answer(c, cases[i].status, cases[i].type, cases[i].body).verdict,
                         VERDICT_NEXT);
        assert_true(c->call.omitted_alerts > 0);
        case_free(c);
    }
}

static void migrating_channel_is_retried(void **state)
{
    static const char moving[] = "{\"ok\":false,\"error\":\"external_channel_migrating\"}";
    struct integration_case *c = sending_built(&updating, CASE_FIRING);

    (void)state;
    assert_int_equal(case_answer(c, 200, "application/json", moving).verdict, VERDICT_RETRY);
    case_free(c);
}

#define LONG_ID /* Too long to be stored and replicated. */ \
    "0123456789012345678901234567890123456789012345678901234567890123456789" \
    "01234567890123456789012345678901234567890123456789012345678"

static void update_needs_both_channel_id_and_timestamp(void **state)
{
    struct integration_case *c = case_new(updating.kind, updating.entry, NULL);
    struct label half[] = {{STR("threadTs"), STR("1.2")}};
    static const char *const bodies[] = {
        "{\"ok\":true,\"channel\":\"C024\"}", "{\"ok\":true,\"ts\":\"1.2\"}",
        "{\"ok\":true,\"ts\":\"1.2\",\"channel\":\"\"}",
        "{\"ok\":true,\"channel\":\"C024\",\"ts\":\"" LONG_ID "\"}"};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(bodies); i++) {
        assert_posts(c, BOT, "#ops", NULL);
        assert_int_equal(case_answer(c, 200, "application/json", bodies[i]).verdict, VERDICT_SENT);
        assert_int_equal(c->call.receiver_data.n, 0);
    }
    c->call.receiver_data = (struct labels){half, 1};
    assert_posts(c, BOT, "#ops", NULL);
    case_free(c);
}

static void no_state_is_saved_without_update_message(void **state)
{
    struct integration_case *c = case_new(plain.kind, plain.entry, NULL);
    struct label both[] = {{STR("channelId"), STR("C024")}, {STR("threadTs"), STR("1.2")}};

    (void)state;
    c->call.receiver_data = (struct labels){both, 2};
    assert_posts(c, "https://hooks.example/s", "#ops", NULL);
    c->call.receiver_data = (struct labels){0};
    assert_int_equal(
        case_answer(c, 200, "application/json", "{\"ok\":true,\"channel\":\"C\",\"ts\":\"1\"}")
            .verdict,
        VERDICT_SENT);
    assert_int_equal(c->call.receiver_data.n, 0);
    case_free(c);
}

/* ---- responses ---- */

static void responses_are_classified(void **state)
{
    static const struct response_row rows[] = {
        {200, "ok", VERDICT_SENT, NULL, NULL, "text/html"},
        {200, "ok", VERDICT_SENT, NULL, NULL, ""},
        {200, "ok\n", VERDICT_GIVE_UP, "clientError",
         "channel \"#ops\": received an error response from Slack: ok\n", "text/plain"},
        {200, "no_text", VERDICT_GIVE_UP, "clientError",
         "channel \"#ops\": received an error response from Slack: no_text", "text/plain"},
        {200, "{\"ok\":true}", VERDICT_GIVE_UP, "clientError",
         "channel \"#ops\": received an error response from Slack: {\"ok\":true}", "text/plain"},
        {200, "{\"ok\":true}", VERDICT_SENT},
        {200, "{\"OK\":true,\"error\":null}", VERDICT_SENT},
        {200, "{\"ok\":false,\"error\":\"channel_not_found\"}", VERDICT_GIVE_UP, "clientError",
         "channel \"#ops\": error response from Slack: channel_not_found"},
        {200, "null", VERDICT_GIVE_UP, "clientError",
         "channel \"#ops\": error response from Slack: "},
        {200, "ok", VERDICT_RETRY, "clientError",
         "channel \"#ops\": could not unmarshal JSON response \"ok\": invalid JSON at byte 0: "
         "unexpected character"},
        {200, "{\"ok\":1}", VERDICT_RETRY, "clientError",
         "channel \"#ops\": could not unmarshal JSON response \"{\\\"ok\\\":1}\": field \"ok\" has "
         "an unexpected type"},
    };

    (void)state;
    assert_responses(&plain, rows, ARRAY_SIZE(rows));
    assert_default_error_responses(&plain, "channel \"#ops\": ");
}

static void errors_quote_the_rendered_channel(void **state)
{
    static const struct sending s = {
        "slack", "{api_url: 'https://h/', channel: \"#{{ .Status }}\\\"\\x01\"}", NULL, NULL};
    static const struct response_row rows[] = {
        {500, "", VERDICT_RETRY, "serverError",
         "channel \"#firing\\\"\\x01\": unexpected status code 500"}};

    (void)state;
    assert_responses(&s, rows, ARRAY_SIZE(rows));
}

static void hostile_values_cannot_change_the_request(void **state)
{
#define EVIL "'{{ .CommonAnnotations.evil }}'"
    static const struct sending all = {
        "slack",
        "{api_url: 'https://h/', channel: " EVIL ", username: " EVIL ", color: " EVIL
        ", title: " EVIL ", title_link: " EVIL ", pretext: " EVIL ", text: " EVIL
        ", message_text: " EVIL ", fields: [{title: " EVIL ", value: " EVIL "}], footer: " EVIL
        ", fallback: " EVIL ", callback_id: " EVIL ", icon_emoji: " EVIL ", icon_url: " EVIL
        ", image_url: " EVIL ", thumb_url: " EVIL ", actions: [{type: " EVIL ", text: " EVIL
        ", style: " EVIL ", name: " EVIL ", value: " EVIL ", confirm: {text: " EVIL ", title: " EVIL
        ", ok_text: " EVIL ", dismiss_text: " EVIL "}}]}",
        NULL, NULL};

    (void)state;
    assert_hostile_strings_escaped(&plain, NULL);
    assert_hostile_strings_escaped(&all, NULL);
}

static enum verdict answer_ok(struct integration_case *c, const char *ts)
{
    struct str body = arena_fmt(c->arena, "{\"ok\":true,\"channel\":\"C7\",\"ts\":\"%s\"}", ts);

    return case_answer(c, 200, "application/json", body.p).verdict;
}

static void assert_replies(struct integration_case *c, const char *ts)
{
    assert_str_eq(c->send.url, BOT);
    assert_str_eq(sending_text(c, "channel"), "C7");
    assert_str_eq(sending_text(c, "thread_ts"), ts);
}

static void updates_go_to_the_thread(void **state UNUSED)
{
    struct integration_case *c =
        case_new("slack", "{app_token: t, channel: '#ops', post_updates_to_thread: true}", NULL);

    assert_posts(c, BOT, "#ops", NULL);
    assert_int_equal(answer_ok(c, "1.1"), VERDICT_SENT);
    for (int i = 0; i < 2; i++) {
        assert_posts(c, BOT, "C7", NULL);
        assert_replies(c, "1.1");
        assert_int_equal(answer_ok(c, "2.2"), VERDICT_SENT);
    }
    assert_posts(c, BOT, "C7", NULL);
    assert_int_equal(
        case_answer(c, 200, "application/json", "{\"ok\":false,\"error\":\"channel_not_found\"}")
            .verdict,
        VERDICT_NEXT);
    assert_str_eq(sending_text(c, "channel"), "#ops");
    assert_false(str_contains(case_body(c), STR("thread_ts")));
    case_free(c);
}

static void an_updated_message_has_its_history_in_the_thread(void **state UNUSED)
{
    struct integration_case *c =
        case_new("slack", "{channel: '#ops', update_message: true, post_updates_to_thread: true}",
                 "{slack_api_url: '" BOT "'}");

    assert_posts(c, BOT, "#ops", NULL);
    assert_int_equal(answer_ok(c, "1.1"), VERDICT_NEXT);
    assert_replies(c, "1.1");
    /* If the copy in the thread fails, the notification still counts as sent, because a retry would
     * repeat the message in the channel. */
    assert_int_equal(case_answer(c, 503, "text/plain", "busy").verdict, VERDICT_SENT);

    assert_posts(c, "https://slack.com/api/chat.update", "C7", "1.1");
    assert_int_equal(answer_ok(c, "1.1"), VERDICT_NEXT);
    assert_replies(c, "1.1");
    assert_int_equal(answer_ok(c, "3.3"), VERDICT_SENT);
    assert_str_eq(labels_get(c->call.receiver_data, STR("threadTs")), "1.1");
    case_free(c);
}

/* ---- follow-ups ---- */

#define UPDATE "https://slack.com/api/chat.update"
#define AS_BOT(more) "{app_token: t, channel: '#ops'" more "}"

/* Builds a message for an incident whose latest page has the timestamp 1.1. */
static struct integration_case *built_after_page(const char *entry, enum notice_event event,
                                                 unsigned retries)
{
    struct integration_case *c = case_new("slack", entry, NULL);
    struct notice *n = arena_copy(c->arena, case_notice(c, CASE_FIRING), sizeof(*n));
    const struct notice_page page = {.event = event, .url = STR("https://tocsin.example/")};

    n->page = arena_copy(c->arena, &page, sizeof(page));
    c->call = (struct integration_call){.config = c->to->config,
                                        .notice = n,
                                        .env = &c->env,
                                        .arena = c->call.arena,
                                        .retries = retries,
                                        .page_handle = STR("C7 1.1")};
    assert_int_equal(integration_build(c->to->integration, &c->call, &c->send, &c->err), 0);
    return c;
}

static void assert_starts_message(struct integration_case *c)
{
    assert_str_eq(c->send.url, BOT);
    assert_str_eq(sending_text(c, "channel"), "#ops");
    assert_false(str_contains(case_body(c), STR("\"1.1\"")));
    assert_int_equal(answer_ok(c, "2.2"), VERDICT_SENT);
    assert_str_eq(c->call.handle, "C7 2.2");
    assert_int_equal(c->call.receiver_data.n, 0);
}

static void pages_are_new_messages_and_followups_are_not(void **state UNUSED)
{
    static const struct {
        const char *entry;
        bool updates, replies;
    } cases[] = {
        {AS_BOT(""), true, false},
        {AS_BOT(", update_message: true"), true, false},
        {AS_BOT(", post_updates_to_thread: true"), false, true},
        {AS_BOT(", post_updates_to_thread: true, update_message: true"), true, true},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        for (enum notice_event e = NOTICE_PAGE; e <= NOTICE_REOPENED; e++) {
            struct integration_case *c = built_after_page(cases[i].entry, e, 0);

            if (e == NOTICE_PAGE || e == NOTICE_REOPENED) {
                assert_starts_message(c);
                case_free(c);
                continue;
            }
            if (cases[i].updates) {
                assert_str_eq(c->send.url, UPDATE);
                assert_str_eq(sending_text(c, "ts"), "1.1");
                assert_int_equal(answer_ok(c, "1.1"),
                                 cases[i].replies ? VERDICT_NEXT : VERDICT_SENT);
            }
            if (cases[i].replies) {
                assert_replies(c, "1.1");
                assert_int_equal(answer_ok(c, "3.3"), VERDICT_SENT);
            }
            assert_int_equal(c->call.handle.n, 0);
            case_free(c);
        }
    }
}

static void a_failed_followup_becomes_a_new_message(void **state UNUSED)
{
    static const char *const entries[] = {AS_BOT(""), AS_BOT(", post_updates_to_thread: true")};
    static const struct {
        const char *error;
        int status;
        enum verdict verdict;
    } cases[] = {
        {"message_not_found", 200, VERDICT_NEXT}, {"no_permission", 200, VERDICT_NEXT},
        {"msg_too_long", 200, VERDICT_NEXT},      {"blocked by a proxy", 403, VERDICT_NEXT},
        {"internal_error", 200, VERDICT_RETRY},   {"ratelimited", 429, VERDICT_RETRY},
        {"unavailable", 503, VERDICT_RETRY},
    };

    for (size_t k = 0; k < ARRAY_SIZE(entries); k++) {
        struct integration_case *c = built_after_page(entries[k], NOTICE_RESOLVED, 3);

        assert_starts_message(c);
        case_free(c);
        for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
            struct str body;

            c = built_after_page(entries[k], NOTICE_RESOLVED, 2);
            body = arena_fmt(c->arena, "{\"ok\":false,\"error\":\"%s\"}", cases[i].error);
            assert_int_equal(case_answer(c, cases[i].status, "application/json", body.p).verdict,
                             cases[i].verdict);
            if (cases[i].verdict == VERDICT_NEXT)
                assert_starts_message(c);
            case_free(c);
        }
    }
}

static void a_reload_to_a_webhook_posts_the_followup(void **state UNUSED)
{
    struct integration_case *c = built_after_page(plain.entry, NOTICE_RESOLVED, 0);

    assert_str_eq(c->send.url, "https://hooks.example/s");
    assert_false(str_contains(case_body(c), STR("\"1.1\"")));
    assert_int_equal(case_answer(c, 404, "text/plain", "no_service").verdict, VERDICT_GIVE_UP);
    case_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(default_message_describes_the_alerts),
        cmocka_unit_test(every_option_is_used),
        cmocka_unit_test(long_fields_are_truncated),
        cmocka_unit_test(failed_template_does_not_prevent_sending),
        cmocka_unit_test(blank_message_falls_back_to_the_default_title),
        cmocka_unit_test(url_and_token_may_be_in_files),
        cmocka_unit_test(posted_message_is_updated),
        cmocka_unit_test(message_that_cannot_be_updated_is_posted_again),
        cmocka_unit_test(update_needs_both_channel_id_and_timestamp),
        cmocka_unit_test(size_rejection_causes_a_smaller_message),
        cmocka_unit_test(migrating_channel_is_retried),
        cmocka_unit_test(no_state_is_saved_without_update_message),
        cmocka_unit_test(responses_are_classified),
        cmocka_unit_test(errors_quote_the_rendered_channel),
        cmocka_unit_test(hostile_values_cannot_change_the_request),
        cmocka_unit_test(updates_go_to_the_thread),
        cmocka_unit_test(an_updated_message_has_its_history_in_the_thread),
        cmocka_unit_test(pages_are_new_messages_and_followups_are_not),
        cmocka_unit_test(a_failed_followup_becomes_a_new_message),
        cmocka_unit_test(a_reload_to_a_webhook_posts_the_followup),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
