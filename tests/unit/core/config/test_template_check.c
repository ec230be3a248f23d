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
static const char *faults_with(const char *file, const char *text)
{
    const struct template_file files = {.name = STR("own.tmpl"), .text = str_from(file)};
    struct config_report report;
    struct am_config *c = NULL;
    struct template_subject s = {.now = {.wall_ms = 1797724800000}, .text = str_from(text)};
    struct template_set *set;
    struct mistakes found;
    const char *said;

    config_report_init(&report, STR("am.yml"));
    if (am_config_parse(s.text, MATCHER_FALLBACK, &c, &report) < 0)
        fail_msg("%s", config_text_mistakes(arena, &report.mistakes));
    set = template_set_load(&files, 1, &report.mistakes);
    assert_non_null(set);
    mistakes_init(&found);
    s.receivers = &c->receivers;
    s.routes = c->root;
    s.templates = set;
    s.texts_max = texts_max;
    template_faults_find(&s, &found);
    said = config_text_mistakes(arena, &found);
    mistakes_clear(&found);
    template_set_free(set);
    config_report_clear(&report);
    am_config_free(c);
    return said;
}

#define ROUTE "route: {receiver: r}\n"
#define SLACK(text) \
    ROUTE "receivers:\n- name: r\n  slack_configs:\n  - api_url: 'http://x/'\n    text: '" text \
          "'\n"
#define AT "6: receiver \"r\": slack[0]: text"

#define NO_FIELD "executing \"\" at <.No>: can't evaluate field No in type *template.Data\n"

static const char *faults(const char *text)
{
    return faults_with("", text);
}

/* The default templates of every integration type render without errors. */
static void the_defaults_are_fine(void **state)
{
    (void)state;
    assert_string_equal(
        faults(ROUTE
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

static void what_always_fails_is_found_in_its_line(void **state)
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

        assert_string_equal(faults(text), want);
    }
}

static void what_fails_for_some_alerts_is_found(void **state)
{
    (void)state;
    assert_string_equal(
        faults(SLACK("{{ (index .Alerts.Firing 0).Labels.job }}") "    send_resolved: true\n"),
        AT " once all alerts have ended: template: :1:4: executing \"\" at <index>: error calling "
           "index: index out of range: 0\n");
    assert_string_equal(faults(SLACK("{{ (index .Alerts.Firing 0).Labels.job }}")), "");
    assert_string_equal(faults(SLACK("{{ (index .CommonLabels.SortedPairs 0).Value }}")),
                        AT " for alerts without common labels: template: :1:4: executing \"\" at "
                           "<index>: error calling index: index out of range: "
                           "0\n");
}

/* Label values are unknown at check time, so errors that depend on a value are not reported. */
static void labels_may_say_what_a_function_wants(void **state)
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
        assert_string_equal(faults(arena_fmt(arena, SLACK("%s"), fine[i]).p), "");
}

static void texts_of_every_shape_are_tried(void **state)
{
    (void)state;
    assert_string_equal(
        faults(ROUTE
               "receivers:\n"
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

static void labels_of_routes_are_tried(void **state)
{
    (void)state;
    assert_string_equal(
        faults("receivers: [{name: r}]\n"
               "route:\n"
               "  receiver: r\n"
               "  labels: {channel: '#{{ .CommonLabels.team }}'}\n"
               "  routes:\n"
               "  - labels: {page: '{{ routeLabels \"channel\" }}', x: '{{ .No }}'}\n"),
        "6: the route's label x: template: :1:3: " NO_FIELD);
}

/* A template that many receivers share is rendered once, but its error is reported for each
 * receiver. */
static void many_receivers_take_no_time(void **state)
{
    struct buf b;

    (void)state;
    buf_init(&b, 0);
    buf_add_fmt(&b, "route: {receiver: r0}\nreceivers:\n");
    for (int i = 0; i < 5000; i++)
        buf_add_fmt(&b,
                    "- {name: r%d, slack_configs: [{api_url: 'http://x/%d', text: '{{ .No }}'}]}\n",
                    i, i);
    assert_true(
        str_contains(str_from(faults(b.p)), STR("102: receiver \"r99\": slack[0]: text: ")));
    buf_clear(&b);
}

static void a_daemon_tries_no_more_than_it_has_time_for(void **state)
{
    const char *said;

    (void)state;
    texts_max = 1;
    said = faults(
        ROUTE "receivers:\n"
              "- name: r\n"
              "  webhook_configs: [{url: 'http://x/{{ .No }}'}, {url: 'http://y/{{ .No }}'}]\n");
    texts_max = 0;
    assert_string_equal(said,
                        "0: only the first 1 templates have been tried: check-config tries all\n"
                        "4: receiver \"r\": webhook[0]: url: template: :1:12: " NO_FIELD);
}

static void files_of_templates_count(void **state)
{
    (void)state;
    assert_string_equal(
        faults_with("{{ define \"t\" }}{{ .Status }}{{ end }}", SLACK("{{ template \"t\" . }}")),
        "");
    assert_string_equal(
        faults_with("{{ define \"t\" }}{{ .No }}{{ end }}", SLACK("{{ template \"t\" . }}")),
        AT ": template: own.tmpl:1:19: executing \"t\" at <.No>: can't evaluate field No in type "
           "*template.Data\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_defaults_are_fine),
        cmocka_unit_test(what_always_fails_is_found_in_its_line),
        cmocka_unit_test(what_fails_for_some_alerts_is_found),
        cmocka_unit_test(labels_may_say_what_a_function_wants),
        cmocka_unit_test(texts_of_every_shape_are_tried),
        cmocka_unit_test(labels_of_routes_are_tried),
        cmocka_unit_test(many_receivers_take_no_time),
        cmocka_unit_test(a_daemon_tries_no_more_than_it_has_time_for),
        cmocka_unit_test(files_of_templates_count),
    };
    int r;

    arena = arena_new(0);
    r = cmocka_run_group_tests(tests, NULL, NULL);
    arena_free(arena);
    return r;
}
