/* Tests the Mattermost integration, which posts either one attachment built from the top-level
 * options or the configured list of attachments. */
#include "tests/lib/integration_asserts.h"

#include <errno.h>

#define HOOK "webhook_url: 'https://mm.example/hooks/k'"
#define POST \
    "POST https://mm.example/hooks/k\nContent-Type: application/json\n" \
    "User-Agent: Alertmanager/0.34.0\n\n"
#define SUBJECT "[FIRING:1] HighLatency (web-1 checkout critical)"
#define LINK "http://am.example.org/#/alerts?receiver=team"
#define NOTHING "username: '', text: '', fallback: '', color: '', title: '', title_link: ''"

static const struct sending plain = {"mattermost", "{" HOOK "}", NULL, NULL};

static void default_post_describes_the_alerts(void **state)
{
    static const struct sending brief = {"mattermost", "{" HOOK ", text: '{{ .Status }}'}", NULL,
                                         NULL};

    (void)state;
    assert_sends(
        &plain, CASE_FIRING,
        POST "{\"username\":\"Alertmanager\",\"attachments\":[{\"fallback\":\"" SUBJECT " | " LINK
             "\",\"color\":\"danger\",\"text\":\"\\n\\n# Alerts Firing:\\n\\nLabels:\\n  - "
             "alertname = HighLatency\\n  - instance = web-1\\n  - service = checkout\\n  - "
             "severity = critical\\n\\nAnnotations:\\n  - runbook_url = "
             "https://runbooks.example.org/latency\\n  - summary = Latency is high\\n\\nSource: "
             "http://prometheus.example.org/graph?g0.expr=latency\\n\\n\\n\\n\\n\","
             "\"title\":\"" SUBJECT "\",\"title_link\":\"" LINK "\"}]}\n");
    assert_body(&brief, CASE_RESOLVED,
                "{\"username\":\"Alertmanager\",\"attachments\":[{\"fallback\":\"[RESOLVED] "
                "HighLatency (web-1 checkout critical) | " LINK
                "\",\"color\":\"good\",\"text\":\"resolved\",\"title\":\"[RESOLVED] HighLatency "
                "(web-1 checkout critical)\",\"title_link\":\"" LINK "\"}]}");
    assert_body(&brief, CASE_MANY,
                "{\"username\":\"Alertmanager\",\"attachments\":[{\"fallback\":\"[FIRING:120] "
                "HighLatency (checkout critical) | " LINK
                "\",\"color\":\"danger\",\"text\":\"firing\",\"title\":\"[FIRING:120] HighLatency "
                "(checkout critical)\",\"title_link\":\"" LINK "\"}]}");
    assert_body(&brief, CASE_BARE,
                "{\"username\":\"Alertmanager\",\"attachments\":[{\"fallback\":\"[FIRING:1] Bare  "
                "| " LINK "\",\"color\":\"danger\",\"text\":\"firing\",\"title\":\"[FIRING:1] Bare "
                "\",\"title_link\":\"" LINK "\"}]}");
}

static void every_option_is_used(void **state)
{
    static const struct sending s = {
        "mattermost",
        "{" HOOK ", channel: 'ops-{{ .CommonLabels.service }}', username: u, text: '{{ "
        ".CommonAnnotations.summary }}', fallback: fb, color: '#123456', pretext: p, author_name: "
        "an, author_link: al, author_icon: ai, title: t, title_link: tl, fields: [{title: '{{ "
        ".Status }}', value: v}, {title: a, value: b, short: true}, {title: a, value: b, short: "
        "false}], thumb_url: th, footer: f, footer_icon: fi, image_url: im, icon_url: ic, "
        "icon_emoji: ie, type: '{{ .Status }}', props: {card: '{{ .Receiver }}'}, priority: "
        "{priority: '{{ \"URGENT\" }}', requested_ack: true, persistent_notifications: true}}",
        NULL, NULL};

    (void)state;
    assert_body(
        &s, CASE_UNICODE,
        "{\"channel\":\"ops-checkout\",\"username\":\"u\",\"icon_url\":\"ic\",\"icon_emoji\":"
        "\"ie\",\"attachments\":[{\"fallback\":\"fb\",\"color\":\"#123456\",\"pretext\":\"p\","
        "\"text\":\"延迟 过高 🔥 e\xcc\x81 \\ufffd \\u003cb\\u003e\\u0026\\\"'\","
        "\"author_name\":\"an\",\"author_link\":\"al\",\"author_icon\":\"ai\",\"title\":\"t\","
        "\"title_link\":\"tl\",\"fields\":[{\"title\":\"firing\",\"value\":\"v\"},{\"title\":\"a\","
        "\"value\":\"b\",\"short\":true},{\"title\":\"a\",\"value\":\"b\",\"short\":false}],"
        "\"thumb_url\":\"th\",\"footer\":\"f\",\"footer_icon\":\"fi\",\"image_url\":\"im\"}],"
        "\"type\":\"firing\",\"props\":{\"card\":\"team\"},\"priority\":{\"priority\":\"urgent\","
        "\"requested_ack\":true,\"persistent_notifications\":true}}");
}

static void configured_attachments_replace_the_default_one(void **state)
{
    static const struct sending s = {
        "mattermost",
        "{" HOOK ", text: '{{ .Status }}', color: '{{ .NotEvenRendered }}', attachments: ["
        "{fallback: fb, color: c, pretext: p, text: '{{ .Status }}', author_name: an, author_link: "
        "al, author_icon: ai, title: t, title_link: tl, fields: [{title: a, value: '{{ .Receiver "
        "}}'}], thumb_url: th, footer: f, footer_icon: fi, image_url: im}, {text: second}, {}]}",
        NULL, NULL};

    (void)state;
    assert_body(&s, CASE_FIRING,
                "{\"text\":\"firing\",\"username\":\"Alertmanager\",\"attachments\":[{\"fallback\":"
                "\"fb\",\"color\":\"c\",\"pretext\":\"p\",\"text\":\"firing\",\"author_name\":"
                "\"an\",\"author_link\":\"al\",\"author_icon\":\"ai\",\"title\":\"t\","
                "\"title_link\":\"tl\",\"fields\":[{\"title\":\"a\",\"value\":\"team\"}],"
                "\"thumb_url\":\"th\",\"footer\":\"f\",\"footer_icon\":\"fi\",\"image_url\":"
                "\"im\"},{\"text\":\"second\"},{}]}");
}

static void empty_fields_are_omitted(void **state)
{
    static const struct sending s = {
        "mattermost", "{" HOOK ", " NOTHING ", props: {card: ''}, priority: {requested_ack: true}}",
        NULL, NULL};
    static const struct sending card = {
        "mattermost", "{" HOOK ", " NOTHING ", props: {card: '{{ .CommonLabels.nothing }}'}}", NULL,
        NULL};

    (void)state;
    assert_body(&s, CASE_FIRING, "{\"attachments\":[{}]}");
    assert_body(&card, CASE_FIRING, "{\"attachments\":[{}],\"props\":{}}");
}

static void priority_keeps_only_the_options_it_supports(void **state)
{
    static const struct {
        const char *priority, *want;
    } cases[] = {
        {"urgent", "\"urgent\",\"requested_ack\":true,\"persistent_notifications\":true"},
        {"Important", "\"important\",\"requested_ack\":true"},
        {"standard", "\"standard\""},
        {"very high", "\"standard\""},
        {"{{ .CommonLabels.nothing }}", "\"standard\""},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char entry[400], want[200];
        const struct sending s = {"mattermost", entry, NULL, NULL};

        (void)snprintf(entry, sizeof(entry),
                       "{" HOOK ", " NOTHING ", priority: {priority: '%s', requested_ack: true, "
                       "persistent_notifications: true}}",
                       cases[i].priority);
        (void)snprintf(want, sizeof(want), "{\"attachments\":[{}],\"priority\":{\"priority\":%s}}",
                       cases[i].want);
        assert_body(&s, CASE_FIRING, want);
    }
}

/* Only the post's own text is truncated, not the text of its attachments. */
static void only_the_post_text_is_truncated(void **state)
{
    static const struct sending own = {
        "mattermost", "{" HOOK ", text: '{{ .CommonAnnotations.summary }}'}", NULL, NULL};
    static const struct sending listed = {
        "mattermost",
        "{" HOOK ", text: '{{ .CommonAnnotations.summary }}', attachments: [{text: '{{ "
        ".CommonAnnotations.summary }}'}]}",
        NULL, NULL};
    struct integration_case *c = sending_built(&own, CASE_LONG);
    struct str text;

    (void)state;
    assert_int_equal(sending_text(c, "attachments/0/text").n, 60000);
    assert_false(c->call.truncated);
    case_free(c);
    c = sending_built(&listed, CASE_LONG);
    text = sending_text(c, "text");
    assert_int_equal(text.n, 16382 + strlen("…"));
    assert_true(str_ends(text, STR("…")));
    assert_int_equal(sending_text(c, "attachments/0/text").n, 60000);
    assert_true(c->call.truncated);
    case_free(c);
}

static void url_can_come_from_a_file_or_the_global_section(void **state)
{
    static const struct sending s = {"mattermost", "{webhook_url_file: f, " NOTHING "}", NULL,
                                     "\thttps://mm.example/hooks/k\n"};
    static const struct sending global = {"mattermost", "{" NOTHING "}",
                                          "{mattermost_webhook_url_file: f}",
                                          "https://mm.example/hooks/k"};
    static const struct sending global_url = {
        "mattermost", "{" NOTHING "}", "{mattermost_webhook_url: 'https://mm.example/hooks/k'}",
        NULL};
    static const struct sending blank = {"mattermost", "{webhook_url_file: f, text: '{{ .X }}'}",
                                         NULL, " \n"};
    static const struct sending unread = {"mattermost", "{webhook_url_file: f}", NULL, NULL};

    (void)state;
    assert_sends(&s, CASE_FIRING, POST "{\"attachments\":[{}]}\n");
    assert_sends(&global, CASE_FIRING, POST "{\"attachments\":[{}]}\n");
    assert_sends(&global_url, CASE_FIRING, POST "{\"attachments\":[{}]}\n");
    assert_request_not_built(&blank, -EINVAL, "webhook url missing");
    assert_request_not_built(&unread, -ENOENT,
                             "read webhook_url_file: could not read f: no such file");
}

static void first_template_error_is_reported(void **state)
{
    static const char *const entries[] = {
        "text: '{{ .Nope }}', channel: '{{ .X }}'",
        "channel: '{{ .Nope }}', username: '{{ .X }}'",
        "icon_url: '{{ .Nope }}', icon_emoji: '{{ .X }}'",
        "type: '{{ .Nope }}', priority: {priority: '{{ .X }}'}",
        "priority: {priority: '{{ .Nope }}'}, props: {card: '{{ .X }}'}",
        "props: {card: '{{ .Nope }}'}, fallback: '{{ .X }}'",
        "fallback: '{{ .Nope }}', color: '{{ .X }}'",
        "image_url: '{{ .Nope }}', fields: [{title: '{{ .X }}', value: v}]",
        "attachments: [{pretext: '{{ .Nope }}', text: '{{ .X }}'}]",
        "attachments: [{fields: [{title: t, value: '{{ .Nope }}'}]}, {fallback: '{{ .X }}'}]",
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(entries); i++) {
        char entry[300];
        const struct sending s = {"mattermost", entry, NULL, NULL};

        (void)snprintf(entry, sizeof(entry), "{" HOOK ", %s}", entries[i]);
        assert_request_not_built(&s, 0, NOPE_TEMPLATE_ERROR);
    }
}

static const struct sending to_channel = {"mattermost", "{" HOOK ", channel: town-square}", NULL,
                                          NULL};

static void responses_are_classified(void **state)
{
    (void)state;
    assert_default_responses(&to_channel, "channel \"town-square\": ");
}

static void hostile_values_cannot_change_the_request(void **state)
{
#define EVIL "'{{ .CommonAnnotations.evil }}'"
#define PARTS \
    "text: " EVIL ", fallback: " EVIL ", color: " EVIL ", pretext: " EVIL ", author_name: " EVIL \
    ", author_link: " EVIL ", author_icon: " EVIL ", title: " EVIL ", title_link: " EVIL \
    ", fields: [{title: " EVIL ", value: " EVIL "}], thumb_url: " EVIL ", footer: " EVIL \
    ", footer_icon: " EVIL ", image_url: " EVIL
    static const struct sending own = {"mattermost",
                                       "{" HOOK ", channel: " EVIL ", username: " EVIL ", " PARTS
                                       ", icon_url: " EVIL ", icon_emoji: " EVIL ", type: " EVIL
                                       ", props: {card: " EVIL "}, priority: {priority: " EVIL "}}",
                                       NULL, NULL};
    static const struct sending listed = {
        "mattermost", "{" HOOK ", text: " EVIL ", attachments: [{" PARTS "}]}", NULL, NULL};

    (void)state;
    assert_hostile_strings_escaped(&plain, NULL);
    assert_hostile_strings_escaped(&own, NULL);
    assert_hostile_strings_escaped(&listed, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(default_post_describes_the_alerts),
        cmocka_unit_test(every_option_is_used),
        cmocka_unit_test(configured_attachments_replace_the_default_one),
        cmocka_unit_test(empty_fields_are_omitted),
        cmocka_unit_test(priority_keeps_only_the_options_it_supports),
        cmocka_unit_test(only_the_post_text_is_truncated),
        cmocka_unit_test(url_can_come_from_a_file_or_the_global_section),
        cmocka_unit_test(first_template_error_is_reported),
        cmocka_unit_test(responses_are_classified),
        cmocka_unit_test(hostile_values_cannot_change_the_request),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
