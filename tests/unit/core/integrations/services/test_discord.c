/* Tests the Discord integration, which posts an embed to a webhook within Discord's size limits. */
#include "tests/lib/integration_asserts.h"

#include <errno.h>

#define ENTRY "{webhook_url: 'https://discord.example/api/webhooks/1/t'}"

static const struct sending plain = {"discord", ENTRY, NULL, NULL};

static void default_embed_describes_the_alerts(void **state)
{
    (void)state;
    assert_sends(
        &plain, CASE_FIRING,
        "POST https://discord.example/api/webhooks/1/t\n"
        "Content-Type: application/json\n"
        "User-Agent: Alertmanager/0.34.0\n\n"
        "{\"content\":\"\",\"embeds\":[{\"title\":\"[FIRING:1] HighLatency (web-1 checkout "
        "critical)\",\"description\":\"\\n\\nAlerts Firing:\\nLabels:\\n - alertname = "
        "HighLatency\\n - instance = web-1\\n - service = checkout\\n - severity = "
        "critical\\nAnnotations:\\n - runbook_url = https://runbooks.example.org/latency\\n - "
        "summary = Latency is high\\nSource: "
        "http://prometheus.example.org/"
        "graph?g0.expr=latency\\n\\n\\n\\n\",\"color\":10038562}]}\n");
}

static void color_shows_firing_or_resolved(void **state)
{
    static const struct sending s = {
        "discord", "{webhook_url: 'https://d/', message: '{{ .Status }}'}", NULL, NULL};

    (void)state;
    assert_body(&s, CASE_FIRING,
                "{\"content\":\"\",\"embeds\":[{\"title\":\"[FIRING:1] HighLatency (web-1 checkout "
                "critical)\",\"description\":\"firing\",\"color\":10038562}]}");
    assert_body(&s, CASE_RESOLVED,
                "{\"content\":\"\",\"embeds\":[{\"title\":\"[RESOLVED] HighLatency (web-1 checkout "
                "critical)\",\"description\":\"resolved\",\"color\":3066993}]}");
    assert_body(&s, CASE_TWO,
                "{\"content\":\"\",\"embeds\":[{\"title\":\"[FIRING:1] HighLatency (checkout "
                "critical)\",\"description\":\"firing\",\"color\":10038562}]}");
    assert_body(&s, CASE_BARE,
                "{\"content\":\"\",\"embeds\":[{\"title\":\"[FIRING:1] Bare \","
                "\"description\":\"firing\",\"color\":10038562}]}");
}

static void every_option_is_used(void **state)
{
    static const struct sending s = {
        "discord",
        "{webhook_url: 'https://d/', content: '<@&7> {{ .CommonLabels.service }}', title: '', "
        "message: '{{ .CommonAnnotations.summary }}', username: '{{ x', "
        "avatar_url: 'https://pics.example.org/a.png'}",
        NULL, NULL};
    static const struct sending no_picture = {
        "discord", "{webhook_url: 'https://d/', title: t, message: m, avatar_url: 'no picture'}",
        NULL, NULL};

    (void)state;
    assert_body(&s, CASE_UNICODE,
                "{\"content\":\"\\u003c@\\u00267\\u003e checkout\",\"embeds\":[{\"title\":\"\","
                "\"description\":\"延迟 过高 🔥 e\xcc\x81 \\ufffd \\u003cb\\u003e\\u0026\\\"'\","
                "\"color\":10038562}],\"username\":\"{{ x\","
                "\"avatar_url\":\"https://pics.example.org/a.png\"}");
    /* An invalid avatar URL is omitted, because Discord would reject the whole message. */
    assert_body(&no_picture, CASE_FIRING,
                "{\"content\":\"\",\"embeds\":[{\"title\":\"t\",\"description\":\"m\","
                "\"color\":10038562}]}");
}

static size_t count_runes(struct str s)
{
    size_t n = 0;

    for (size_t i = 0; i < s.n; i++)
        n += ((uint8_t)s.p[i] & 0xC0) != 0x80;
    return n;
}

static void each_field_is_truncated_to_its_limit(void **state)
{
    static const struct sending s = {"discord",
                                     "{webhook_url: 'https://d/', content: '{{ "
                                     ".CommonAnnotations.summary }}', title: '{{ "
                                     ".CommonAnnotations.summary }}'}",
                                     NULL, NULL};
    struct integration_case *c = sending_built(&s, CASE_LONG);

    (void)state;
    assert_int_equal(count_runes(sending_text(c, "content")), 2000);
    assert_int_equal(count_runes(sending_text(c, "embeds/0/title")), 256);
    assert_int_equal(count_runes(sending_text(c, "embeds/0/description")), 4096);
    assert_true(str_ends(sending_text(c, "embeds/0/title"), STR("u…")));
    assert_true(c->call.truncated);
    case_free(c);
    c = sending_built(&plain, CASE_FIRING);
    assert_false(c->call.truncated);
    case_free(c);
}

static void url_can_be_read_from_a_file(void **state)
{
    (void)state;
    assert_webhook_url_file("discord");
}

static void template_error_is_reported_before_an_unreadable_url_file(void **state)
{
    static const struct sending s = {
        "discord", "{webhook_url_file: f, title: '{{ .Nope }}', message: '{{ .No }}'}", NULL, NULL};

    (void)state;
    assert_request_not_built(&s, -EINVAL, NOPE_TEMPLATE_ERROR);
}

static void username_that_discord_rejects_is_omitted(void **state)
{
#define N20 "12345678901234567890"
    static const struct {
        const char *name;
        bool accepted;
    } cases[] = {
        {"tocsin", true},
        {N20 N20 N20 "1234567890123456789ж", true},
        {" ", false},
        {N20 N20 N20 N20 "ж", false},
        {"My Discord Alerts", false},
        {"CLYDE", false},
    };
    static const char head[] = "{webhook_url: 'https://d/', title: t, message: m, username: '";

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char entry[300];
        const struct sending s = {"discord", entry, NULL, NULL};
        struct integration_case *c;

        (void)snprintf(entry, sizeof(entry), "%s%s'}", head, cases[i].name);
        c = sending_built(&s, CASE_FIRING);
        if (str_contains(case_body(c), STR("\"username\"")) != cases[i].accepted)
            fail_msg("%s", cases[i].name);
        case_free(c);
    }
}

/* Without wait=true, Discord does not report an error if it fails to save a message. */
static void discord_urls_get_the_wait_parameter(void **state)
{
    static const struct {
        struct sending s;
        const char *url;
    } cases[] = {
        {{"discord", "{webhook_url: 'https://discord.com/api/webhooks/1/t'}", NULL, NULL},
         "https://discord.com/api/webhooks/1/t?wait=true"},
        {{"discord", "{webhook_url: 'https://canary.discord.com/api/webhooks/1/t?thread_id=9'}",
          NULL, NULL},
         "https://canary.discord.com/api/webhooks/1/t?thread_id=9&wait=true"},
        {{"discord", "{webhook_url: 'https://discordapp.com/api/webhooks/1/t?wait=false'}", NULL,
          NULL},
         "https://discordapp.com/api/webhooks/1/t?wait=false"},
        {{"discord", "{webhook_url: 'https://relay.example/discord.com'}", NULL, NULL},
         "https://relay.example/discord.com"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_case *c = sending_built(&cases[i].s, CASE_FIRING);

        assert_str_eq(c->send.url, cases[i].url);
        case_free(c);
    }
}

static void responses_are_classified(void **state)
{
    (void)state;
    assert_default_responses(&plain, "");
}

static void hostile_values_cannot_change_the_request(void **state)
{
    static const struct sending all = {
        "discord",
        "{webhook_url: 'https://d/', content: 'c {{ .CommonAnnotations.evil }}', "
        "title: '{{ .CommonAnnotations.evil }}', message: '{{ .CommonLabels.severity }}'}",
        NULL, NULL};

    (void)state;
    assert_hostile_strings_escaped(&plain, NULL);
    assert_hostile_strings_escaped(&all, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(default_embed_describes_the_alerts),
        cmocka_unit_test(color_shows_firing_or_resolved),
        cmocka_unit_test(every_option_is_used),
        cmocka_unit_test(each_field_is_truncated_to_its_limit),
        cmocka_unit_test(url_can_be_read_from_a_file),
        cmocka_unit_test(template_error_is_reported_before_an_unreadable_url_file),
        cmocka_unit_test(username_that_discord_rejects_is_omitted),
        cmocka_unit_test(discord_urls_get_the_wait_parameter),
        cmocka_unit_test(responses_are_classified),
        cmocka_unit_test(hostile_values_cannot_change_the_request),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
