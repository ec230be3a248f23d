/* Tests the check that finds errors in a configuration's templates by rendering them with sample
 * alerts. */
#include "tests/lib/config_text.h"
#include "tests/lib/test.h"

#include "common/core/config/am_config.h"
#include "common/core/config/template_check.h"

static struct arena *arena;
static size_t texts_max;

/* Returns the template errors in the configuration `text`. `file` is the content of a template file
 * that is loaded with it. */
static const char *template_errors_with_file(const char *file, const char *text)
{
    const struct template_file files = {.name = STR("own.tmpl"), .text = str_from(file)};
    struct config_report report;
    struct am_config *c = NULL;
    struct template_check_input s = {.now = {.wall_ms = 1797724800000}, .text = str_from(text)};
    struct template_set *set;
    struct error_list found;
    const char *errors;

    config_report_init(&report, STR("am.yml"));
    if (am_config_parse(s.text, MATCHER_FALLBACK, &c, &report) < 0)
        fail_msg("%s", config_errors_text(arena, &report.errors));
    set = template_set_load(&files, 1, &report.errors);
    assert_non_null(set);
    error_list_init(&found);
    s.receivers = &c->receivers;
    s.routes = c->root;
    s.templates = set;
    s.texts_max = texts_max;
    template_check_config(&s, &found);
    errors = config_errors_text(arena, &found);
    error_list_clear(&found);
    template_set_free(set);
    config_report_clear(&report);
    am_config_free(c);
    return errors;
}

#define ROUTE "route: {receiver: r}\n"
#define SLACK(text) \
    ROUTE "receivers:\n- name: r\n  slack_configs:\n  - api_url: 'http://x/'\n    text: '" text \
          "'\n"
#define AT "6: receiver \"r\": slack[0]: text"

#define NO_FIELD "executing \"\" at <.No>: can't evaluate field No in type *template.Data\n"

static const char *template_errors(const char *text)
{
    return template_errors_with_file("", text);
}

/* The default templates of every integration type render without errors. */
static void default_templates_have_no_errors(void **state)
{
    (void)state;
    assert_string_equal(
        template_errors(
            ROUTE
            "receivers:\n"
            "- name: r\n"
            "  discord_configs: [{webhook_url: 'http://x/'}]\n"
            "  email_configs: [{to: a@x, from: b@x, smarthost: 'x:25'}]\n"
            "  incidentio_configs: [{url: 'http://x/', alert_source_token: t}]\n"
            "  jira_configs: [{api_url: 'http://x/', project: P, issue_type: Bug, http_config: "
            "{basic_auth: {username: u, password: p}}}]\n"
            "  mattermost_configs: [{webhook_url: 'http://x/'}]\n"
            "  msteams_configs: [{webhook_url: 'http://x/'}]\n"
            "  msteamsv2_configs: [{webhook_url: 'http://x/'}]\n"
            "  opsgenie_configs: [{api_key: k}]\n"
            "  pagerduty_configs: [{routing_key: k}]\n"
            "  pushover_configs: [{user_key: u, token: t}]\n"
            "  rocketchat_configs: [{token: t, token_id: i, channel: c}]\n"
            "  slack_configs: [{api_url: 'http://x/'}]\n"
            "  sns_configs: [{topic_arn: 'arn:aws:sns:eu-west-1:1:t', sigv4: {region: "
            "eu-west-1}}]\n"
            "  telegram_configs: [{bot_token: t, chat_id: 1}]\n"
            "  victorops_configs: [{api_key: k, routing_key: r}]\n"
            "  webex_configs: [{room_id: r, http_config: {authorization: {credentials: c}}}]\n"
            "  webhook_configs: [{url: 'http://x/'}]\n"
            "  wechat_configs: [{api_secret: s, corp_id: c}]\n"),
        "");
}

static void unconditional_errors_are_reported_with_their_line(void **state)
{
    static const char *const cases[][2] = {
        {"{{ template \"chat.text\" . }}", ": template: :1:3: executing \"\" at <template>: "
                                           "template \"chat.text\" not defined\n"},
        {"{{ .CommonLabels.team | upper }}", ": template: :1:24: function \"upper\" not defined\n"},
        {"{{ range .Alerts }}", ": template: :1:19: unexpected EOF\n"},
        {"{{ .Labels.team }}", ": template: :1:3: executing \"\" at <.Labels.team>: can't evaluate "
                               "field Labels in type *template.Data\n"},
        {"{{ if .CommonLabels.team }}{{ template \"x\" }}{{ end }}",
         ": template: :1:30: executing \"\" at <template>: template \"x\" not defined\n"},
        {"{{ if not .CommonLabels.team }}{{ template \"x\" }}{{ end }}",
         ": template: :1:34: executing \"\" at <template>: template \"x\" not defined\n"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const char *text = arena_fmt(arena, SLACK("%s"), cases[i][0]).p;
        const char *want = arena_fmt(arena, AT "%s", cases[i][1]).p;

        assert_string_equal(template_errors(text), want);
    }
}

static void errors_that_depend_on_the_alerts_are_reported(void **state)
{
    (void)state;
    assert_string_equal(
        template_errors(
            SLACK("{{ (index .Alerts.Firing 0).Labels.job }}") "    send_resolved: true\n"),
        AT " (when all alerts are resolved): template: :1:4: executing \"\" at <index>: error "
           "calling index: index out of range: 0\n");
    assert_string_equal(template_errors(SLACK("{{ (index .Alerts.Firing 0).Labels.job }}")), "");
    assert_string_equal(template_errors(SLACK("{{ (index .CommonLabels.SortedPairs 0).Value }}")),
                        AT " (when the alerts have no common labels): template: :1:4: executing "
                           "\"\" at <index>: error calling index: index out of range: 0\n");
}

/* Label values are unknown at check time, so errors that depend on a value are not reported. */
static void errors_that_depend_on_label_values_are_not_reported(void **state)
{
    static const char *const fine[] = {
        "{{ slice .CommonLabels.commit 0 8 }}",
        "{{ .CommonLabels.after | humanizeDuration }}",
        "{{ range .Alerts }}{{ .StartsAt | tz .Labels.zone }}{{ end }}",
        "{{ range .Alerts }}{{ mustToDate \"2006-01-02\" .Annotations.day }}{{ end }}",
        "{{ if gt (len .Alerts.Firing) 0 }}{{ (index .Alerts.Firing 0).Labels.job }}{{ end }}",
        "{{ routeLabels \"channel\" }}",
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(fine); i++)
        assert_string_equal(template_errors(arena_fmt(arena, SLACK("%s"), fine[i]).p), "");
}

static void templates_in_all_field_types_are_checked(void **state)
{
    (void)state;
    assert_string_equal(
        template_errors(
            ROUTE "receivers:\n"
                  "- name: r\n"
                  "  webhook_configs:\n"
                  "  - url: 'http://x/{{ .No }}'\n"
                  "    payload:\n"
                  "      a: [{b: '{{ .No }}'}]\n"
                  "  email_configs:\n"
                  "  - {to: a@x, from: b@x, smarthost: 'x:25',\n"
                  "     headers: {Subject: '{{ .No }}'},\n"
                  "     html: '<a href={{ if .No }}>'}\n"
                  "  jira_configs:\n"
                  "  - {api_url: 'http://x/', project: P, issue_type: Bug,\n"
                  "     summary: {template: '{{ .No }}'}, fields: {x: '{{ .No }}'}}\n"
                  "  telegram_configs:\n"
                  "  - {bot_token: t, chat_id: 1, parse_mode: '', message: '<a {{ .Status }}'}\n"),
        "5: receiver \"r\": webhook[0]: url: template: :1:12: " NO_FIELD
        "7: receiver \"r\": webhook[0]: payload: template: :1:3: " NO_FIELD
        "10: receiver \"r\": email[0]: headers: template: :1:3: " NO_FIELD
        "11: receiver \"r\": email[0]: html: template: :1:21: unexpected EOF\n"
        "14: receiver \"r\": jira[0]: summary: template: :1:3: " NO_FIELD
        "14: receiver \"r\": jira[0]: fields: template: :1:3: " NO_FIELD);
}

static void route_label_templates_are_checked(void **state)
{
    (void)state;
    assert_string_equal(
        template_errors("receivers: [{name: r}]\n"
                        "route:\n"
                        "  receiver: r\n"
                        "  labels: {channel: '#{{ .CommonLabels.team }}'}\n"
                        "  routes:\n"
                        "  - labels: {page: '{{ routeLabels \"channel\" }}', x: '{{ .No }}'}\n"),
        "6: route label x: template: :1:3: " NO_FIELD);
}

/* A template that many receivers share is rendered once, but its error is reported for each
 * receiver. */
static void thousands_of_receivers_are_checked_quickly(void **state)
{
    struct buf b;

    (void)state;
    buf_init(&b, 0);
    buf_add_fmt(&b, "route: {receiver: r0}\nreceivers:\n");
    for (int i = 0; i < 5000; i++)
        buf_add_fmt(&b,
                    "- {name: r%d, slack_configs: [{api_url: 'http://x/%d', text: '{{ .No }}'}]}\n",
                    i, i);
    assert_true(str_contains(str_from(template_errors(b.p)),
                             STR("102: receiver \"r99\": slack[0]: text: ")));
    buf_clear(&b);
}

static void number_of_checked_templates_can_be_limited(void **state)
{
    const char *errors;

    (void)state;
    texts_max = 1;
    errors = template_errors(
        ROUTE "receivers:\n"
              "- name: r\n"
              "  webhook_configs: [{url: 'http://x/{{ .No }}'}, {url: 'http://y/{{ .No }}'}]\n");
    texts_max = 0;
    assert_string_equal(errors, "0: only the first 1 templates were checked; run \"tocsinctl "
                                "check-config\" to check all of them\n"
                                "4: receiver \"r\": webhook[0]: url: template: :1:12: " NO_FIELD);
}

static void definitions_from_template_files_are_checked(void **state)
{
    (void)state;
    assert_string_equal(template_errors_with_file("{{ define \"t\" }}{{ .Status }}{{ end }}",
                                                  SLACK("{{ template \"t\" . }}")),
                        "");
    assert_string_equal(
        template_errors_with_file("{{ define \"t\" }}{{ .No }}{{ end }}",
                                  SLACK("{{ template \"t\" . }}")),
        AT ": template: own.tmpl:1:19: executing \"t\" at <.No>: can't evaluate field No in type "
           "*template.Data\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(default_templates_have_no_errors),
        cmocka_unit_test(unconditional_errors_are_reported_with_their_line),
        cmocka_unit_test(errors_that_depend_on_the_alerts_are_reported),
        cmocka_unit_test(errors_that_depend_on_label_values_are_not_reported),
        cmocka_unit_test(templates_in_all_field_types_are_checked),
        cmocka_unit_test(route_label_templates_are_checked),
        cmocka_unit_test(thousands_of_receivers_are_checked_quickly),
        cmocka_unit_test(number_of_checked_templates_can_be_limited),
        cmocka_unit_test(definitions_from_template_files_are_checked),
    };
    int r;

    arena = arena_new(0);
    r = cmocka_run_group_tests(tests, NULL, NULL);
    arena_free(arena);
    return r;
}
