/* Tests the lint warnings for configurations that are valid but probably wrong. */
#include "tests/lib/config_text.h"
#include "tests/lib/integration_case.h"
#include "tests/lib/test.h"

#include "common/base/buf.h"
#include "common/core/config/lint.h"
#include "common/core/config/lint_receivers.h"

#define NOW_MS 1797724800000 /* 2026-12-20 */

static struct arena *arena;

static const char *lint_with(const char *text, struct lint_options options)
{
    struct config_report report;
    struct am_config *c = NULL;
    struct error_list found;
    const char *warning;

    config_report_init(&report, STR("am.yml"));
    if (am_config_parse(str_from(text), MATCHER_FALLBACK, &c, &report) < 0)
        fail_msg("%s", config_errors_text(arena, &report.errors));
    error_list_init(&found);
    config_lint(c, options, &found);
    warning = config_errors_text(arena, &found);
    error_list_clear(&found);
    config_report_clear(&report);
    am_config_free(c);
    return warning;
}

static const char *lint(const char *text)
{
    return lint_with(text, (struct lint_options){.wall_ms = NOW_MS});
}

#define BASE "receivers: [{name: a}]\n"
#define ROUTE BASE "route: {receiver: a}\n"

static void typical_configuration_has_no_warnings(void **state)
{
    (void)state;
    assert_string_equal(lint("receivers: [{name: a}, {name: b}]\n"
                             "route:\n"
                             "  receiver: a\n"
                             "  routes:\n"
                             "  - {matchers: [severity=page], receiver: b, continue: true}\n"
                             "  - {matchers: [severity=page, team=x]}\n"
                             "  - {matchers: [team=x]}\n"
                             "  - {matchers: ['team=~\"x|y\"']}\n"
                             "inhibit_rules:\n"
                             "- {source_matchers: [a=b], target_matchers: [a=c], equal: [a]}\n"
                             "- source_matchers: [severity=critical]\n"
                             "  target_matchers: ['severity=~\"warning|info\"']\n"
                             "  equal: [namespace, alertname]\n"
                             "- source_matchers: [alertname=InfoInhibitor]\n"
                             "  target_matchers: [severity=info]\n"
                             "  equal: [namespace]\n"
                             "time_intervals:\n"
                             "- {name: t, time_intervals: [{weekdays: [monday]}]}\n"),
                        "");
}

static void warns_if_both_sides_can_lack_the_equal_labels(void **state)
{
    (void)state;
    static const struct {
        const char *source, *target;
        bool warns;
    } cases[] = {
        {"x=y", "z=y", true},
        {"job=y", "z=y", false},
        {"x=y", "job=y", false},
        {"x=y", "'job!=\"\"'", false},
        {"x=y", "'job=~\".+\"'", false},
        {"x=y", "'job=~\".*\"'", true},
        {"x=y", "job!=y", true},
        {"x=y", "'job!~\".*\"'", false},
        {"x=y", "'job=\"\"'", true},
        {"x=y", "instance=y", false}, /* The target always has another label from the equal list. */
        {"x=y", "alertname=y", false},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const char *warning =
            lint(arena_fmt(arena,
                           ROUTE "inhibit_rules:\n- {source_matchers: [%s], "
                                 "target_matchers: [%s], equal: [job, instance]}\n",
                           cases[i].source, cases[i].target)
                     .p);

        if (cases[i].warns != (strstr(warning, "4: missing labels count as equal") == warning))
            fail_msg("%s, %s: %s", cases[i].source, cases[i].target, warning);
    }
}

static void warns_if_repeat_is_not_a_multiple_of_group_interval(void **state)
{
    (void)state;
    assert_string_equal(lint(BASE "route:\n"
                                  "  receiver: a\n"
                                  "  group_interval: 7m\n"
                                  "  routes:\n"
                                  "  - {matchers: [b=c]}\n"
                                  "  - {matchers: [c=d], repeat_interval: 2m}\n"
                                  "  - {matchers: [d=e], repeat_interval: 14m}\n"),
                        "3: repeat_interval 4h is not a multiple of group_interval 7m, so "
                        "notifications are actually repeated every 4h5m\n"
                        "7: repeat_interval 2m is not a multiple of group_interval 7m, so "
                        "notifications are actually repeated every 7m\n");
}

static void warns_about_shadowed_routes(void **state)
{
    (void)state;
    static const struct {
        const char *earlier, *later;
        bool shadowed;
    } cases[] = {
        {"{matchers: [a=b]}", "{matchers: [a=b, c=d]}", true},
        {"{matchers: [a=b, c=d]}", "{matchers: [a=b]}", false},
        {"{matchers: [a=b], continue: true}", "{matchers: [a=b, c=d]}", false},
        {"{}", "{matchers: [a=b]}", true},
        {"{matchers: ['a=~\"b|c\"']}", "{matchers: [a=b]}", true},
        {"{matchers: ['a=~\"b|c\"']}", "{matchers: [a=x]}", false},
        {"{matchers: ['a=~\"b|c\"']}", "{matchers: ['a=~\"b|c\"', d!=e]}", true},
        {"{matchers: [a!=b]}", "{matchers: [a=c]}", true},
        {"{matchers: [a!=b]}", "{matchers: [c=d]}", false},
        {"{matchers: ['a=\"\"']}", "{matchers: [b=c]}", false},
        {"{match: {a: b}}", "{matchers: [a=b], match_re: {c: d}}", true},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const char *warning = lint(arena_fmt(arena,
                                             BASE "route:\n  receiver: a\n  routes:\n"
                                                  "  - {matchers: [other=one]}\n  - %s\n  - %s\n",
                                             cases[i].earlier, cases[i].later)
                                       .p);
        bool found =
            strcmp(warning, "7: this route is unreachable, because the route on line 6 matches all "
                            "of its alerts first and does not set \"continue: true\"\n") == 0;

        if (found != cases[i].shadowed)
            fail_msg("%s, %s: %s", cases[i].earlier, cases[i].later, warning);
    }
}

static void warns_about_siblings_with_equal_group_keys(void **state)
{
    (void)state;
    assert_string_equal(lint(BASE "route:\n"
                                  "  receiver: a\n"
                                  "  routes:\n"
                                  "  - {matchers: [a=b, c=d], continue: true}\n"
                                  "  - {match: {c: d}, matchers: [a=b], group_wait: 1s}\n"),
                        "6: this route has the same matchers and receiver as the route on line 5, "
                        "but other settings, so one can suppress the other's notifications; merge "
                        "the routes or use different receivers\n");
    /* Routes with equal settings share their groups. */
    assert_string_equal(lint(BASE "route:\n"
                                  "  receiver: a\n"
                                  "  routes:\n"
                                  "  - {matchers: [a=b, c=d], continue: true}\n"
                                  "  - {match: {c: d}, matchers: [a=b], group_wait: 30s}\n"),
                        "");
    assert_contains(lint(BASE "route:\n"
                              "  receiver: a\n"
                              "  routes:\n"
                              "  - {routes: [{matchers: [a=b]}], continue: true}\n"
                              "  - {routes: [{matchers: [a=b], group_wait: 1s}]}\n"),
                    "6: this route has the same matchers and receiver as the route on line 5");
    /* Equal matchers with different receivers are the usual way to send an alert to two receivers,
     * so there is no warning. */
    assert_string_equal(lint("receivers: [{name: a}, {name: b}, {name: c}]\n"
                             "route:\n"
                             "  receiver: a\n"
                             "  routes:\n"
                             "  - {matchers: [x=y], receiver: b, continue: true}\n"
                             "  - {matchers: [x=y], receiver: c}\n"),
                        "");
}

/* Returns the lint warnings for a receiver "a" with the given integration, or "" if there are
 * none. */
static const char *lint_integration(const char *kind, const char *entry)
{
    return lint(arena_fmt(arena,
                          "route: {receiver: a}\n"
                          "global: {opsgenie_api_key: k}\n"
                          "receivers: [{name: a, %s_configs: [%s]}]\n",
                          kind, entry)
                    .p);
}

static void warns_about_webhooks_to_incompatible_services(void **state)
{
    static const struct {
        /* The expected warning, in which * stands for any text. NULL if no warning is expected. */
        const char *entry, *warning;
    } cases[] = {
        {"{url: 'https://discord.com/api/webhooks/1/x'}", "discord.com* use discord_configs"},
        {"{url: 'https://hooks.slack.com/services/T/B/x'}", "hooks.slack.com* use slack_configs"},
        {"{url: 'https://Acme.Webhook.Office.com/webhookb2/1'}", "* use msteamsv2_configs"},
        {"{url: 'https://oapi.dingtalk.com/robot/send?access_token=1'}",
         "* set \"payload\" to the format that the service expects"},
        {"{url: 'https://discord.com/api/webhooks/1/x', payload: {content: x}}", NULL},
        {"{url: 'https://notdiscord.com/api/webhooks/1/x'}", NULL},
        {"{url: 'https://hooks.slack.com/workflows/T/x'}", NULL},
        {"{url: 'https://hooks.example.org/v1/json/prometheus?apiKey=1'}", NULL},
        {"{url: '{{ .CommonLabels.hook }}'}", NULL},
        {"{url_file: /run/hook}", NULL},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const char *warning = lint_integration("webhook", cases[i].entry);
        const char *end = cases[i].warning != NULL ? strchr(cases[i].warning, '*') : NULL;

        if (end == NULL) {
            assert_string_equal(warning, "");
            continue;
        }
        assert_non_null(strstr(warning, end + 1));
        assert_non_null(strstr(
            warning, arena_fmt(arena, "%.*s", (int)(end - cases[i].warning), cases[i].warning).p));
    }
}

static void warns_about_receivers_that_cannot_deliver(void **state)
{
    (void)state;
    assert_string_equal(
        lint_integration("pagerduty", "{routing_key: '$(PD_KEY)'}, {routing_key: '$x'}"),
        "3: receiver \"a\": pagerduty[0]: routing_key looks like an unexpanded variable; tocsin "
        "does not expand variables, so the value is used literally\n");
    assert_string_equal(
        lint_integration("msteams", "{webhook_url: 'http://x'}, {webhook_url: 'http://y'}"),
        "3: receiver \"a\" uses msteams_configs, but Microsoft has retired Office 365 connectors; "
        "use msteamsv2_configs instead\n");
}

#define MAIL "to: a@example.org, from: b@example.org, "

static void notes_when_a_service_ends_and_what_replaces_it(void **state)
{
    static const struct {
        const char *kind, *entry, *date, *replacement; /* `date` is NULL if there is no note. */
    } cases[] = {
        {"opsgenie", "{api_key: k}", "2027-04-05", "api.atlassian.com/jsm/ops/integration/"},
        {"opsgenie", "{api_key: k, api_url: 'https://api.eu.opsgenie.com'}", "2027-04-05", "Jira"},
        {"opsgenie", "{api_key: k, api_url: 'https://api.atlassian.com/jsm/ops/integration/'}"},
        {"webhook", "{url: 'https://api.opsgenie.com/v2/heartbeats/a/ping'}", "2027-04-05", "Jira"},
        {"webhook", "{url: 'https://example.org/opsgenie.com'}"},
        {"webhook", "{url_file: f}"},
        {"msteamsv2", "{webhook_url: 'https://prod-7.northeurope.logic.azure.com:443/workflows/1'}",
         "2025-11-30", "api.powerplatform.com"},
        {"msteamsv2", "{webhook_url: 'https://acme.webhook.office.com/webhookb2/1'}", "May 2026",
         "workflow"},
        {"msteamsv2", "{webhook_url: 'https://a.environment.api.powerplatform.com:443/1'}"},
        {"email",
         "{" MAIL "smarthost: 'SMTP.Office365.com:587', auth_username: u, auth_password_file: f}",
         "December 2026", "auth_oauth2"},
        {"email", "{" MAIL "smarthost: 'smtp.office365.com:587', auth_username: u, auth_oauth2: "
                  "{client_id: c, client_secret: s, token_url: 'https://login.example.org/'}}"},
        {"email",
         "{" MAIL "smarthost: 'mail.example.org:587', auth_username: u, auth_password: p}"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_case *c = case_new(cases[i].kind, cases[i].entry, NULL);
        struct error_list found = {0};

        lint_receiver(&c->receivers.v[0], &found);
        assert_int_equal(found.n, cases[i].date != NULL);
        assert_int_equal(found.notes, found.n); /* A warning would make --strict fail. */
        if (cases[i].date != NULL) {
            assert_contains(found.v[0].text, cases[i].date);
            assert_contains(found.v[0].text, cases[i].replacement);
        }
        error_list_clear(&found);
        case_free(c);
    }
}

static void warns_about_suspicious_matchers(void **state)
{
    static const struct {
        const char *matcher, *warning;
    } cases[] = {
        {"alertname=\"*\"", "alertname=\"*\" compares the value literally, not as a pattern; to "
                            "use a regular expression, write alertname=~\".*\""},
        {"a!=\"b|c\"", "a!=\"b|c\" compares the value literally, not as a pattern; to use a "
                       "regular expression, write a!~\"b|c\""},
        {"a=Node.*", "a=\"Node.*\" compares the value literally, not as a pattern; to use a "
                     "regular expression, write a=~\"Node.*\""},
        {"a=web-*", "a=\"web-*\" compares the value literally, not as a pattern; to use a regular "
                    "expression, write a=~\"web-.*\""},
        {"a=\"\\\"b\\\"\"",
         "a=\"\\\"b\\\"\" has extra quotes that are treated as part of the value; write a=\"b\""},
        {"a=\"b\u00a0c\"",
         "a=\"b\u00a0c\" contains a non-breaking space (U+00A0); remove or retype that character"},
        {"a=\u201cb\u201d", "a=\"\u201cb\u201d\" contains a typographic quote (U+201C); remove or "
                            "retype that character"},
        {"a=~\"b.*|c\"", NULL},
        {"a=b.example.com", NULL},
        {"a=\"K\u00fcche\"", NULL},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const char *text =
            arena_fmt(arena, BASE "route:\n  receiver: a\n  routes:\n  - {matchers: ['%s']}\n",
                      cases[i].matcher)
                .p;
        const char *want =
            cases[i].warning != NULL ? arena_fmt(arena, "5: %s\n", cases[i].warning).p : "";

        assert_string_equal(lint(text), want);
    }
}

static void warns_about_unreachable_receivers(void **state)
{
    (void)state;
    static const char text[] = "receivers:\n- name: a\n- name: b\nroute: {receiver: a}\n";

    assert_string_equal(lint(text), "3: receiver \"b\" is not used by any reachable route\n");
    assert_string_equal(lint_with(text, (struct lint_options){.receivers_elsewhere = true}), "");
    assert_string_equal(lint("receivers: [{name: a}, {name: b}, {name: c}]\n"
                             "route:\n"
                             "  receiver: a\n"
                             "  routes:\n"
                             "  - {matchers: [x=y], receiver: b}\n"
                             "  - matchers: [x=y, z=z]\n"
                             "    routes: [{matchers: [u=v], receiver: c}]\n"),
                        "1: receiver \"c\" is not used by any reachable route\n"
                        "6: this route is unreachable, because the route on line 5 matches all of "
                        "its alerts first and does not set \"continue: true\"\n");
}

static void warns_about_intervals_that_never_match(void **state)
{
    (void)state;
    const char *warning =
        lint(ROUTE "time_intervals:\n"
                   "- name: february\n"
                   "  time_intervals: [{months: [february], days_of_month: ['30']}]\n"
                   "- {name: none, time_intervals: []}\n"
                   "- {name: empty, time_intervals: [{times: []}]}\n"
                   "- {name: always, time_intervals: [{}]}\n");

    assert_string_equal(warning, "4: time interval \"february\" never matches, so a route that is "
                                 "active only during this interval is always muted\n"
                                 "6: time interval \"none\" never matches, so a route that is "
                                 "active only during this interval is always muted\n"
                                 "7: time interval \"empty\" never matches, so a route that is "
                                 "active only during this interval is always muted\n");
}

static void warns_about_routes_active_only_in_past_years(void **state)
{
    (void)state;
    static const char text[] =
        BASE "route:\n"
             "  receiver: a\n"
             "  routes:\n"
             "  - {matchers: [a=b], active_time_intervals: [old]}\n"
             "  - {matchers: [b=c], active_time_intervals: [old, now]}\n"
             "  - {matchers: [c=d], mute_time_intervals: [old]}\n"
             "time_intervals:\n"
             "- {name: old, time_intervals: [{years: ['2020:2024', '2025']}]}\n"
             "- {name: now, time_intervals: [{years: ['2025']}, {years: ['2026']}]}\n";

    assert_string_equal(lint(text), "5: this route is always muted, because all of its "
                                    "active_time_intervals are limited to past years\n");
    assert_string_equal(
        lint_with(text, (struct lint_options){.wall_ms = NOW_MS - 353 * MS_PER_DAY}),
        ""); /* It is still 2025 in some time zones. */
}

/* This test would take hours if the linter compared every pair of sibling routes. */
static void thousands_of_siblings_are_checked_quickly(void **state)
{
    (void)state;
    struct buf b;

    buf_init(&b, 0);
    buf_add_str(&b, STR(BASE "route:\n  receiver: a\n  routes:\n"));
    for (int i = 0; i < 5000; i++)
        buf_add_fmt(&b, "  - {matchers: [severity=page, team=t%d]}\n", i);
    buf_add_str(&b, STR("  - {matchers: [severity=page, team=t7, x=y]}\n"));
    assert_string_equal(lint(buf_str(&b).p),
                        "5005: this route is unreachable, because the route on line 12 matches all "
                        "of its alerts first and does not set \"continue: true\"\n");
    buf_clear(&b);
}

static int setup(void **state)
{
    (void)state;
    arena = arena_new(0);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    arena_free(arena);
    return 0;
}

static void warns_about_unlikely_label_names(void **state)
{
    static const struct {
        const char *names, *suggestion; /* meant is the suggested list, or NULL if there is none. */
    } cases[] = {
        {"a, b", "a, b"}, {"alertname cluster", "alertname, cluster"},
        {"a|b", "a, b"},  {"alertname ", "alertname"},
        {"'a'", "a"},     {"[a, b.c]", "a, b.c"},
        {"*", "'...'"},   {"{{ .x }}", NULL},
        {"a=b", NULL},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const char *group =
            arena_fmt(arena, BASE "route: {receiver: a, group_by: [\"%s\"]}\n", cases[i].names).p;
        const char *equal = arena_fmt(arena,
                                      ROUTE "inhibit_rules: [{source_matchers: [a=b], "
                                            "target_matchers: [a=c], equal: [\"%s\"]}]\n",
                                      cases[i].names)
                                .p;
        const char *expected = "is an unusual label name";

        if (cases[i].suggestion != NULL)
            expected = arena_fmt(arena, "; did you mean [%s]?", cases[i].suggestion).p;
        if (strstr(lint(group), expected) == NULL ||
            (strcmp(cases[i].names, "*") != 0 && strstr(lint(equal), expected) == NULL))
            fail_msg("%s: %s%s", cases[i].names, lint(group), lint(equal));
    }
    assert_string_equal(lint(BASE "route: {receiver: a, group_by: [a.b, c-d/e, 'ü', _f]}\n"), "");
}

static void warns_about_contradictory_matchers(void **state)
{
    (void)state;
    assert_string_equal(lint(BASE "route:\n"
                                  "  receiver: a\n"
                                  "  routes:\n"
                                  "  - {matchers: [b=c, b=d]}\n"
                                  "  - {matchers: [b=c, b=c, b!=d], continue: true}\n"
                                  "  - {matchers: [b=c, 'b=~\"d|e\"']}\n"
                                  "inhibit_rules:\n"
                                  "- {source_matchers: [x=y, x=z], target_matchers: [x=y]}\n"),
                        "5: no alert can match both b=\"c\" and b=\"d\"; to match any of several "
                        "values, use =~\"a|b\"\n"
                        "7: no alert can match both b=\"c\" and b=~\"d|e\"; to match any of "
                        "several values, use =~\"a|b\"\n"
                        "9: no alert can match both x=\"y\" and x=\"z\"; to match any of several "
                        "values, use =~\"a|b\"\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(warns_about_contradictory_matchers),
        cmocka_unit_test(warns_about_unlikely_label_names),
        cmocka_unit_test(typical_configuration_has_no_warnings),
        cmocka_unit_test(warns_if_both_sides_can_lack_the_equal_labels),
        cmocka_unit_test(warns_if_repeat_is_not_a_multiple_of_group_interval),
        cmocka_unit_test(warns_about_shadowed_routes),
        cmocka_unit_test(warns_about_siblings_with_equal_group_keys),
        cmocka_unit_test(warns_about_webhooks_to_incompatible_services),
        cmocka_unit_test(warns_about_receivers_that_cannot_deliver),
        cmocka_unit_test(notes_when_a_service_ends_and_what_replaces_it),
        cmocka_unit_test(warns_about_suspicious_matchers),
        cmocka_unit_test(warns_about_unreachable_receivers),
        cmocka_unit_test(warns_about_intervals_that_never_match),
        cmocka_unit_test(warns_about_routes_active_only_in_past_years),
        cmocka_unit_test(thousands_of_siblings_are_checked_quickly),
    };

    return cmocka_run_group_tests(tests, setup, teardown);
}
