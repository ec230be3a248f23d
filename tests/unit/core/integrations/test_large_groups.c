/* Tests that a notification is still sent if its group is too large to fit in the message. */
#include "tests/lib/integration_asserts.h"
#include "tests/lib/test.h"

#define ALERTS 1100

/* Returns a notice with ALERTS alerts, of which only the last one is firing. Each has a summary of
 * summary_bytes bytes. */
static const struct notice *large_group(struct integration_case *c, size_t summary_bytes)
{
    struct notice *n = ARENA_NEW(c->arena, struct notice);
    struct notice_alert *v = ARENA_ARRAY(c->arena, struct notice_alert, ALERTS);
    struct label *summary = ARENA_NEW(c->arena, struct label);
    char *text = arena_alloc(c->arena, summary_bytes);

    memset(text, 'x', summary_bytes);
    *summary = (struct label){STR("summary"), {.p = text, .n = summary_bytes}};
    *n = *case_notice(c, CASE_TWO);
    for (size_t i = 0; i < ALERTS; i++) {
        v[i] = n->alerts[i + 1 < ALERTS];
        v[i].annotations = (struct labels){summary, 1};
    }
    n->alerts = v;
    n->alerts_n = ALERTS;
    n->common_annotations = (struct labels){0};
    return n;
}

static struct integration_case *build_large_group(const char *kind, const char *entry,
                                                  const char *global, size_t summary_bytes)
{
    struct integration_case *c = case_new(kind, entry, global);

    if (case_build(c, large_group(c, summary_bytes)) != 0)
        fail_msg("%s: %s", kind, c->err.text);
    return c;
}

/* A template's output is limited to 16 MiB, so it is rendered with fewer alerts. */
static void a_template_is_given_fewer_alerts(void **state UNUSED)
{
    static const struct {
        const char *kind, *entry, *global;
    } cases[] = {
        {"email", "{to: a@x}", "{smtp_smarthost: 'm:25', smtp_from: f@x}"},
        {"jira", "{api_url: 'http://x', project: p, issue_type: t}", NULL},
        {"opsgenie", "{api_key: k}", NULL},
        {"slack", "{api_url: 'http://x', text: '{{ .Alerts | toJson }}'}", NULL},
        {"telegram", "{bot_token: t, chat_id: 1}", NULL},
        {"webhook", "{url: 'http://x', payload: ['{{ .Alerts | toJson }}']}", NULL},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_case *c =
            build_large_group(cases[i].kind, cases[i].entry, cases[i].global, 20000);

        if (c->call.omitted_alerts == 0 || c->call.omitted_alerts >= ALERTS)
            fail_msg("%s: %zu", cases[i].kind, c->call.omitted_alerts);
        assert_int_equal(c->call.notice->alerts_n, ALERTS);
        case_free(c);
    }
}

/* The channel is set correctly even though it is rendered after the text that is too large. */
static void slack_keeps_its_channel_when_alerts_are_dropped(void **state UNUSED)
{
    static const char entry[] =
        "{api_url: 'https://slack.com/api/chat.postMessage', "
        "channel: '#ops', update_message: true, text: '{{ .Alerts | toJson }}'}";
    size_t left_out;
    struct label both[] = {{STR("channelId"), STR("C024")}, {STR("threadTs"), STR("1.2")}};
    struct integration_case *c = case_new("slack", entry, NULL);

    c->call.receiver_data = (struct labels){both, 2};
    assert_int_equal(case_build(c, large_group(c, 20000)), 0);
    assert_str_eq(sending_text(c, "channel"), "C024");
    left_out = c->call.omitted_alerts;
    assert_true(left_out > 0);
    assert_int_equal(
        case_answer(c, 200, "application/json", "{\"ok\":false,\"error\":\"message_not_found\"}")
            .verdict,
        VERDICT_NEXT);
    assert_str_eq(sending_text(c, "channel"), "#ops");
    assert_int_equal(c->call.omitted_alerts, left_out);
    case_free(c);
}

static void fields_of_a_single_oversized_alert_are_truncated(void **state UNUSED)
{
    static const char entry[] = "{api_url: 'http://x', title: t, "
                                "text: '{{ range .Alerts }}{{ .Annotations.summary }}!{{ end }}'}";
    struct integration_case *c = build_large_group("slack", entry, NULL, MIB(17));
    struct str text = sending_text(c, "attachments/0/text");

    assert_str_eq(sending_text(c, "attachments/0/title"), "t");
    assert_true(str_ends(text, STR("xx…!\n\n… and 1099 more alerts")));
    assert_true(c->call.truncated);
    assert_int_equal(c->call.ignored_error.n, 0);
    assert_int_equal(c->call.omitted_alerts, ALERTS - 1);
    case_free(c);
}

static void webhook_reports_the_number_of_omitted_alerts(void **state UNUSED)
{
    struct integration_case *c = build_large_group("webhook", "{url: 'http://x'}", NULL, KIB(64));

    assert_int_equal(c->call.omitted_alerts, 100);
    assert_true(str_ends(case_body(c), STR("\"truncatedAlerts\":100}\n")));
    /* Firing alerts are listed first, so the group's status stays firing. */
    assert_true(str_starts(
        case_body(c),
        STR("{\"receiver\":\"team\",\"status\":\"firing\",\"alerts\":[{\"status\":\"firing\"")));
    case_free(c);
}

static void pagerduty_counts_all_alerts(void **state UNUSED)
{
    struct integration_case *c = build_large_group("pagerduty", "{routing_key: k}", NULL, 20000);

    assert_true(str_contains(case_body(c), STR("\"event_action\":\"trigger\"")));
    assert_true(str_contains(case_body(c), STR("\"num_firing\":1,\"num_resolved\":1099,")));
    assert_true(c->call.omitted_alerts > 0 && c->call.omitted_alerts < ALERTS - 1);
    case_free(c);
}

/* The group must be reported as firing even if only resolved alerts fit. Otherwise the service
 * would resolve an incident that is still firing. */
static void group_stays_firing_if_only_resolved_alerts_fit(void **state UNUSED)
{
    static const struct {
        const char *kind, *entry, *want;
    } cases[] = {
        {"webhook", "{url: 'http://x'}", "{\"receiver\":\"team\",\"status\":\"firing\""},
        {"incidentio", "{url: 'http://x', alert_source_token: t}",
         "{\"receiver\":\"team\",\"status\":\"firing\""},
        {"pagerduty", "{routing_key: k}", "\"event_action\":\"trigger\""},
        {"opsgenie", "{api_key: k}", "\"message\":"},
        {"victorops", "{api_key: k, routing_key: r}", "\"message_type\":\"CRITICAL\""},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_case *c = case_new(cases[i].kind, cases[i].entry, NULL);
        struct notice n = *large_group(c, 1);
        size_t *order = ARENA_ARRAY(c->arena, size_t, ALERTS);

        for (size_t k = 0; k < ALERTS; k++)
            order[k] = k; /* The firing alert comes last. */
        n.order = order;
        assert_int_equal(case_build(c, &n), 0);
        assert_int_equal(case_answer(c, 413, "text/plain", "").verdict, VERDICT_NEXT);
        assert_true(c->call.omitted_alerts > 0);
        if (!str_contains(case_body(c), str_from(cases[i].want)))
            fail_msg("%s: %.200s", cases[i].kind, case_body(c).p);
        case_free(c);
    }
}

/* A retry starts with the number of alerts that fit before, because building the full message again
 * would be as expensive as the first attempt. */
static void retry_starts_with_the_reduced_alert_count(void **state UNUSED)
{
    struct integration_case *c = build_large_group("webhook", "{url: 'http://x'}", NULL, KIB(64));
    size_t first = arena_bytes(c->call.arena);

    arena_reset(c->call.arena);
    assert_int_equal(integration_build(c->to->integration, &c->call, &c->send, &c->err), 0);
    assert_int_equal(c->call.omitted_alerts, 100);
    assert_true(str_ends(case_body(c), STR("\"truncatedAlerts\":100}\n")));
    assert_true(arena_bytes(c->call.arena) < first);
    case_free(c);
}

static void other_errors_are_not_retried_with_fewer_alerts(void **state UNUSED)
{
    struct integration_case *c = case_new("webhook", "{url: 'http://x/{{ .Nothing }}'}", NULL);

    assert_int_equal(case_build(c, large_group(c, 1)), -EINVAL);
    assert_int_equal(c->call.omitted_alerts, 0);
    case_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_template_is_given_fewer_alerts),
        cmocka_unit_test(slack_keeps_its_channel_when_alerts_are_dropped),
        cmocka_unit_test(fields_of_a_single_oversized_alert_are_truncated),
        cmocka_unit_test(webhook_reports_the_number_of_omitted_alerts),
        cmocka_unit_test(pagerduty_counts_all_alerts),
        cmocka_unit_test(group_stays_firing_if_only_resolved_alerts_fit),
        cmocka_unit_test(retry_starts_with_the_reduced_alert_count),
        cmocka_unit_test(other_errors_are_not_retried_with_fewer_alerts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
