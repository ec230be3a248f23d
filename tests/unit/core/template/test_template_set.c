/* Tests template sets: the output of the built-in templates, and how a user's template files
 * override them. */
#include "tests/lib/test.h"

#include "common/base/text/time_text.h"
#include "common/core/template/data.h"
#include "common/core/template/template.h"

#define NOW INT64_C(1767225600000) /* 2026-01-01T00:00:00Z */

static const struct label cpu[] = {{STR_INIT("alertname"), STR_INIT("Cpu")},
                                   {STR_INIT("host"), STR_INIT("<a>")},
                                   {STR_INIT("severity"), STR_INIT("warning")}};
static const struct label ram[] = {{STR_INIT("alertname"), STR_INIT("Ram")},
                                   {STR_INIT("host"), STR_INIT("b")},
                                   {STR_INIT("severity"), STR_INIT("critical")}};
static const struct label group[] = {{STR_INIT("site"), STR_INIT("x 1")}};
static const struct label common[] = {{STR_INIT("site"), STR_INIT("x 1")},
                                      {STR_INIT("tier"), STR_INIT("db")}};
static const struct label note[] = {{STR_INIT("hint"), STR_INIT("see & do")}};

static const struct notice_alert mixed[] = {
    {.labels = {cpu, 3},
     .annotations = {note, 1},
     .starts_wall_ms = NOW - 5000,
     .ends_wall_ms = WALL_ABSENT,
     .generator_url = STR_INIT("http://p/?a=1&b=2")},
    {.labels = {ram, 3}, .starts_wall_ms = NOW - 9000, .ends_wall_ms = NOW, .resolved = true},
};

static const struct str sites[] = {STR_INIT("ams1"), STR_INIT("fra1"), STR_INIT("lis1")};

#define PAGE_FIELDS \
    .incident = STR_INIT("a844be45d77a7a480646b82b"), .title = STR_INIT("DiskFull"), \
    .url = STR_INIT("http://g/#/incidents/a844?key=x"), .opened_wall_ms = NOW - 3600000, \
    .team = STR_INIT("storage"), .reason = STR_INIT("step"), .severity = STR_INIT("critical"), \
    .affected_sites = sites

static const struct notice_page page = {PAGE_FIELDS, .affected_sites_n = 1};
static const struct notice_page repeated_page = {
    PAGE_FIELDS, .affected_sites_n = 3, .step = 1,
    .round = 6,  .first_round = 4,      .possible_duplicate = STR_INIT("takeover")};
static const struct notice_page acked = {PAGE_FIELDS, .affected_sites_n = 2,
                                         .event = NOTICE_ACKNOWLEDGED, .by = STR_INIT("ann"),
                                         .comment = STR_INIT("# on *it*")};
static const struct notice_page reassigned = {PAGE_FIELDS, .affected_sites_n = 2,
                                              .event = NOTICE_REASSIGNED};
static const struct notice_page resolved_page = {
    PAGE_FIELDS, .affected_sites_n = 1, .event = NOTICE_RESOLVED, .ended_wall_ms = NOW - 1000};
static const struct label contacts[] = {{STR_INIT("email"), STR_INIT("ann@example.org")}};
static const struct user ann = {STR_INIT("ann"), {contacts, 1}};

static const struct label shifts[] = {{STR_INIT("alertname"), STR_INIT("You are on call: disks")},
                                      {STR_INIT("override"), STR_INIT("4f1c")}};
static const struct label arranged[] = {
    {STR_INIT("summary"), STR_INIT("ann has arranged that. <3")}};

#define PAGED(page_, ...) \
    { \
        .receiver = STR_INIT("r"), .group_labels = {group, 1}, .common_labels = {common, 2}, \
        .alerts = mixed, .external_url = STR_INIT("http://g"), .page = (page_), __VA_ARGS__ \
    }

static const struct notice notices[] = {
    {.receiver = STR_INIT("a b.c"),
     .group_labels = {group, 1},
     .common_labels = {common, 2},
     .common_annotations = {note, 1},
     .alerts = mixed,
     .alerts_n = 2,
     .external_url = STR_INIT("http://t")},
    {.receiver = STR_INIT("r"),
     .group_labels = {group, 1},
     .common_labels = {group, 1},
     .alerts = mixed + 1,
     .alerts_n = 1,
     .resolved = true,
     .external_url = STR_INIT("http://t")},
    {.receiver = STR_INIT("r"),
     .common_labels = {cpu, 3},
     .alerts = mixed,
     .alerts_n = 1,
     .external_url = STR_INIT("http://t")},
    PAGED(&page, .alerts_n = 1, .user = &ann),
    PAGED(&repeated_page, .alerts_n = 1),
    PAGED(&acked, .alerts_n = 1),
    PAGED(&reassigned, .alerts_n = 1),
    PAGED(&resolved_page, .alerts_n = 2, .resolved = true),
    {.receiver = STR_INIT("r"),
     .group_labels = {shifts, 1},
     .common_labels = {shifts, 2},
     .common_annotations = {arranged, 1},
     .alerts = mixed,
     .alerts_n = 1,
     .external_url = STR_INIT("http://t"),
     .reason = STR_INIT("on call")},
};
enum { MIXED, RESOLVED, UNGROUPED, PAGE, PAGE_AGAIN, ACKED, REASSIGNED, PAGE_RESOLVED, SHIFTS };

#define FIRING_LIST \
    "Labels:\n - alertname = Cpu\n - host = <a>\n - severity = warning\nAnnotations:\n" \
    " - hint = see & do\nSource: http://p/?a=1&b=2\n"
#define RESOLVED_LIST \
    "Labels:\n - alertname = Ram\n - host = b\n - severity = critical\nAnnotations:\nSource: \n"
#define FIRING_MARKDOWN \
    "\nLabels:\n  - alertname = Cpu\n  - host = <a>\n  - severity = warning\n\nAnnotations:\n" \
    "  - hint = see & do\n\nSource: http://p/?a=1&b=2\n\n"
#define RESOLVED_MARKDOWN \
    "\nLabels:\n  - alertname = Ram\n  - host = b\n  - severity = critical\n\nAnnotations:\n" \
    "\nSource: \n\n"
#define BOTH_LISTS "\nAlerts Firing:\n" FIRING_LIST "\n\n\nAlerts Resolved:\n" RESOLVED_LIST "\n\n"

static struct str render(const struct template_set *set, size_t which, const char *text,
                         enum template_mode mode, struct arena *a)
{
    struct template_env env = {.now.wall_ms = NOW};
    struct tv data = data_from_notice(a, &notices[which], (struct labels){0});
    struct str got = STR_EMPTY;
    struct err err = {0};

    if (template_execute(set, mode, str_from(text), data, &env, a, &got, &err) < 0)
        fail_msg("%s: %s", text, err.text);
    return got;
}

static void default_templates_match_alertmanager(void **state)
{
    static const struct {
        const char *name;
        size_t notice;
        const char *want;
    } cases[] = {
        {"__alertmanager", MIXED, "Alertmanager"},
        {"__alertmanagerURL", MIXED, "http://t/#/alerts?receiver=a+b%5C.c"},
        {"__subject", MIXED, "[FIRING:1] x 1 (db)"},
        {"__subject", RESOLVED, "[RESOLVED] x 1 "},
        {"__subject", UNGROUPED, "[FIRING:1]  (Cpu <a> warning)"},
        {"__description", MIXED, ""},
        {"discord.default.content", MIXED, ""},
        {"discord.default.message", MIXED, "\n" BOTH_LISTS},
        {"discord.default.title", RESOLVED, "[RESOLVED] x 1 "},
        {"email.default.subject", MIXED, "[FIRING:1] x 1 (db)"},
        {"jira.default.description", RESOLVED,
         "\n\n\n# Alerts Resolved:\n" RESOLVED_MARKDOWN "\n\n"},
        {"jira.default.priority", MIXED, "Medium"},
        {"jira.default.priority", RESOLVED, "High"},
        {"jira.default.summary", RESOLVED, "[RESOLVED] x 1 "},
        {"mattermost.default.color", MIXED, "danger"},
        {"mattermost.default.fallback", RESOLVED, "[RESOLVED] x 1  | http://t/#/alerts?receiver=r"},
        {"mattermost.default.text", MIXED,
         "\n\n# Alerts Firing:\n" FIRING_MARKDOWN "\n\n\n# Alerts Resolved:\n" RESOLVED_MARKDOWN
         "\n\n"},
        {"mattermost.default.title", RESOLVED, "[RESOLVED] x 1 "},
        {"mattermost.default.titlelink", RESOLVED, "http://t/#/alerts?receiver=r"},
        {"mattermost.default.username", MIXED, "Alertmanager"},
        {"msteams.default.summary", RESOLVED, "[RESOLVED] x 1 "},
        {"msteams.default.text", RESOLVED, "\n\n\n# Alerts Resolved:\n" RESOLVED_MARKDOWN "\n\n"},
        {"msteams.default.title", RESOLVED, "[RESOLVED] x 1 "},
        {"msteamsv2.default.text", RESOLVED, "\n\n\n# Alerts Resolved:\n" RESOLVED_MARKDOWN "\n\n"},
        {"msteamsv2.default.title", RESOLVED, "[RESOLVED] x 1 "},
        {"opsgenie.default.description", MIXED,
         "see & do\nAlerts Firing:\n" FIRING_LIST "\nAlerts Resolved:\n" RESOLVED_LIST},
        {"opsgenie.default.description", RESOLVED, "\n\nAlerts Resolved:\n" RESOLVED_LIST},
        {"opsgenie.default.message", RESOLVED, "[RESOLVED] x 1 "},
        {"opsgenie.default.source", RESOLVED, "http://t/#/alerts?receiver=r"},
        {"pagerduty.default.client", MIXED, "Alertmanager"},
        {"pagerduty.default.clientURL", RESOLVED, "http://t/#/alerts?receiver=r"},
        {"pagerduty.default.description", RESOLVED, "[RESOLVED] x 1 "},
        {"pushover.default.message", MIXED, "see & do\n" BOTH_LISTS},
        {"pushover.default.title", RESOLVED, "[RESOLVED] x 1 "},
        {"pushover.default.url", RESOLVED, "http://t/#/alerts?receiver=r"},
        {"rocketchat.default.alias", MIXED, "Alertmanager"},
        {"rocketchat.default.emoji", MIXED, ""},
        {"rocketchat.default.iconurl", MIXED, ""},
        {"rocketchat.default.text", MIXED, ""},
        {"rocketchat.default.title", RESOLVED, "[RESOLVED] x 1 "},
        {"rocketchat.default.titlelink", RESOLVED, "http://t/#/alerts?receiver=r"},
        {"slack.default.callbackid", MIXED, ""},
        {"slack.default.color", MIXED, "danger"},
        {"slack.default.color", RESOLVED, "good"},
        {"slack.default.fallback", MIXED,
         "[FIRING:1] x 1 (db) | http://t/#/alerts?receiver=a+b%5C.c"},
        {"slack.default.footer", MIXED, ""},
        {"slack.default.iconemoji", MIXED, ""},
        {"slack.default.iconurl", MIXED, ""},
        {"slack.default.pretext", MIXED, ""},
        {"slack.default.text", MIXED, ""},
        {"slack.default.title", MIXED, "[FIRING:1] x 1 (db)"},
        {"slack.default.titlelink", RESOLVED, "http://t/#/alerts?receiver=r"},
        {"slack.default.username", MIXED, "Alertmanager"},
        {"sns.default.message", MIXED, "see & do\n" BOTH_LISTS},
        {"sns.default.subject", RESOLVED, "[RESOLVED] x 1 "},
        {"telegram.default.message", UNGROUPED, "\n\nAlerts Firing:\n" FIRING_LIST "\n\n\n"},
        {"twilio.default.speech", MIXED, "On-call alert. x 1 (db). "},
        {"victorops.default.entity_display_name", RESOLVED, "[RESOLVED] x 1 "},
        {"victorops.default.monitoring_tool", MIXED, "Alertmanager"},
        {"victorops.default.state_message", RESOLVED, "\n\nAlerts Resolved:\n" RESOLVED_LIST},
        {"webex.default.message", MIXED, "see & do\n" BOTH_LISTS},
        {"wechat.default.agent_id", MIXED, ""},
        {"wechat.default.message", RESOLVED,
         "[RESOLVED] x 1 \n\n\nAlerts Resolved:\n" RESOLVED_LIST
         "\nAlertmanagerUrl:\nhttp://t/#/alerts?receiver=r"},
        {"wechat.default.to_party", MIXED, ""},
        {"wechat.default.to_tag", MIXED, ""},
        {"wechat.default.to_user", MIXED, ""},
    };
    struct template_set *set = template_set_load(NULL, 0, NULL);

    (void)state;
    assert_non_null(set);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct arena *a = arena_new(0);
        struct str text = arena_fmt(a, "{{ template \"%s\" . }}", cases[i].name);

        assert_str_eq(render(set, cases[i].notice, text.p, TEMPLATE_TEXT, a), cases[i].want);
        arena_free(a);
    }
    template_set_free(set);
}

static void default_templates_accept_the_same_data_as_alertmanager(void **state)
{
    static const char text[] = "{{ range .Alerts }}{{ template \"__alertmanager\" . }} {{ template "
                               "\"slack.default.text\" . }}"
                               "{{ template \"slack.default.footer\" .Status }}{{ end }}";
    struct template_set *set = template_set_load(NULL, 0, NULL);
    struct arena *a = arena_new(0);

    (void)state;
    for (enum template_mode mode = TEMPLATE_TEXT; mode <= TEMPLATE_HTML; mode++)
        assert_str_eq(render(set, MIXED, text, mode, a), "Alertmanager Alertmanager ");
    arena_free(a);
    template_set_free(set);
}

#define LINE "Severity: critical. Started 31 Dec 23:00 UTC."
#define CPU "Cpu <a> warning"
#define URL "http://g/?i=a844.x"
#define SPLIT_CPU "Cpu <\u200ba> warning"
#define GRAPH "http://p/?a=1&b=2"
#define ESCAPED_GRAPH "http://p/?a=1&amp;b=2"

static void page_shows_team_problem_and_sites(void **state)
{
    static const struct {
        size_t which;
        const char *name, *want;
    } cases[] = {
        {PAGE, "__subject", "storage: DiskFull at ams1"},
        {PAGE_AGAIN, "slack.default.title", "storage, round 3: DiskFull at ams1, fra1, lis1"},
        {ACKED, "email.default.subject", "Acknowledged by ann: DiskFull at ams1, fra1"},
        {REASSIGNED, "discord.default.title", "Reassigned to storage: DiskFull at ams1, fra1"},
        {PAGE_RESOLVED, "pushover.default.title", "Resolved: DiskFull at ams1"},
        {PAGE, "pushover.default.message",
         CPU "\n" LINE " Step 1. Incident a844be45.\nGraph: " GRAPH},
        {PAGE_AGAIN, "pushover.default.message",
         CPU "\n"
             "This incident is unacknowledged.\n" LINE
             " Step 2, round 3. Incident a844be45 (possible duplicate: "
             "failover).\nGraph: " GRAPH},
        {ACKED, "pushover.default.message",
         "ann: # on *it*\n" CPU "\n" LINE " Incident a844be45.\nGraph: " GRAPH},
        {PAGE_RESOLVED, "pushover.default.message",
         "- " CPU "\n- Ram b critical\n" LINE " Resolved after 59m 59s. Incident a844be45."},
        {PAGE, "slack.default.text", "Cpu &lt;a&gt; warning\n<" ESCAPED_GRAPH "|Graph>"},
        {PAGE_AGAIN, "slack.default.text",
         "Cpu &lt;a&gt; warning\n"
         "This incident is unacknowledged.\n<" ESCAPED_GRAPH "|Graph>"},
        {PAGE, "slack.default.footer", "Incident a844be45"},
        {PAGE_RESOLVED, "slack.default.color", "good"},
        {ACKED, "slack.default.color", "warning"},
        {PAGE, "slack.default.titlelink", URL},
        {PAGE, "telegram.default.message",
         "storage: DiskFull at ams1\n" CPU "\n" LINE
         " Step 1. Incident a844be45.\nOpen the incident: " URL "\nGraph: " GRAPH},
        {PAGE, "msteamsv2.default.text",
         SPLIT_CPU "\n\n" LINE " Step 1. Incident a844be45.\n\n"
                   "[Open the incident](" URL ")\n\n[Graph](" GRAPH ")"},
        {ACKED, "discord.default.message",
         "ann: \\# on \\*it\\*\nCpu \\<a\\> warning\n" LINE " Incident a844be45.\n"
         "[Open the incident](" URL ")\n[Graph](" GRAPH ")"},
        {PAGE, "pagerduty.default.description", "storage: DiskFull at ams1 - " CPU},
        {PAGE, "pagerduty.default.client", "tocsin"},
    };
    struct template_set *set = template_set_load(NULL, 0, NULL);

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct arena *a = arena_new(0);
        struct str text = arena_fmt(a, "{{ template \"%s\" . }}", cases[i].name);

        assert_str_eq(render(set, cases[i].which, text.p, TEMPLATE_TEXT, a), cases[i].want);
        arena_free(a);
    }
    template_set_free(set);
}

/* The title of a shift notification is a plain sentence without a prefix or suffix. */
static void shift_notifications_are_short(void **state)
{
    struct template_set *set = template_set_load(NULL, 0, NULL);
    struct arena *a = arena_new(0);

    (void)state;
    assert_str_eq(render(set, SHIFTS, "{{ template \"__subject\" . }}", TEMPLATE_TEXT, a),
                  "You are on call: disks");
    assert_contains(
        render(set, SHIFTS, "{{ template \"email.default.html\" . }}", TEMPLATE_HTML, a).p,
        "<p>ann has arranged that. &lt;3</p>\n<p><a href=\"" ESCAPED_GRAPH
        "\">Open tocsin</a></p>\n</body>");
    arena_free(a);
    template_set_free(set);
}

/* A page gives its reason briefly in the title and as a sentence in the body. Otherwise a user who
 * has already acknowledged the incident would mistake the page for a repeat. */
static void repeated_page_states_its_reason(void **state)
{
    static const struct {
        const char *reason, *title, *sentence;
        unsigned step, round, phase;
    } cases[] = {
        {"step", "storage: ", ""},
        {"step", "storage, step 2: ", "This incident is unacknowledged.\n", .step = 1},
        {"step", "storage, round 2: ", "This incident is unacknowledged.\n", .round = 1},
        {"new_alerts:2", "storage, new alerts: ", "New alerts have joined this incident.\n"},
        {"reopened",
         "storage, reopened: ", "This incident was reopened and must be acknowledged again.\n"},
        {"owner", "storage, reassigned: ", "This incident was reassigned to storage.\n"},
        {"responder:1", "storage, help requested: ", "You were added as a responder.\n"},
        {"given:1", "storage, assigned to you: ", "This incident was assigned to you.\n"},
        {"step", "storage, escalated: ", "Team storage has not acknowledged this incident.\n",
         .phase = 1},
        {"step", "storage, round 2: ", "Team storage has not acknowledged this incident.\n",
         .phase = 1, .round = 1},
        {"severity:critical", "storage, now critical: ", "The severity has increased.\n"},
        {"threshold", "storage, more sites: ", "This incident now affects 2 sites.\n"},
        {"standby", "storage, step 2: ",
         "Sent directly by the site because it cannot reach a global node.\n", .step = 1},
        {"a later one", "storage: ", "Reason: a later one.\n"},
    };
    struct template_set *set = template_set_load(NULL, 0, NULL);
    struct arena *a = arena_new(0);

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct notice_page p = page;
        struct notice n = notices[PAGE];
        struct template_env env = {.now.wall_ms = NOW};
        struct str got = STR_EMPTY, want;
        struct err err = {0};

        p.reason = str_from(cases[i].reason);
        p.step = cases[i].step;
        p.round = cases[i].round;
        p.phase = cases[i].phase;
        p.affected_sites_n = 2;
        n.page = &p;
        assert_int_equal(
            template_execute(set, TEMPLATE_TEXT, STR("{{ template \"sns.default.message\" . }}"),
                             data_from_notice(a, &n, (struct labels){0}), &env, a, &got, &err),
            0);
        want = arena_fmt(a,
                         "%sDiskFull at ams1, fra1\n" CPU "\n"
                         "%sSeverity: critical. Started ",
                         cases[i].title, cases[i].sentence);
        assert_str_eq(str_sub(got, 0, want.n), want.p);
    }
    arena_free(a);
    template_set_free(set);
}

/* The warnings precede the summaries, because a long speech is truncated at the end. */
static void phones_report_an_unreachable_site_but_no_possible_duplicate(void **state)
{
#define SPEECH "{{ template \"twilio.default.speech\" . }}"
#define TEXT "{{ template \"twilio.default.text\" . }}"
#define GATEWAY "{{ template \"sms.default.text\" . }}"
#define TITLE "storage, step 2: DiskFull at ams1"
#define FACTS "\n" LINE " Step 2. Incident a844be45.\n" URL
#define INTRO "On-call alert. " TITLE "."
#define REASON "This incident is unacknowledged."
    static const struct {
        const char *cause, *text, *want;
    } cases[] = {
        {"", SPEECH, INTRO "\n\n" CPU ".\n" REASON},
        {"ambiguous_send", SPEECH, INTRO "\n\n" CPU ".\n" REASON},
        {"restart", SPEECH, INTRO "\n\n" CPU ".\n" REASON},
        {"takeover", SPEECH, INTRO "\n\n" CPU ".\n" REASON},
        {"dc_split", SPEECH, INTRO "\n\n" CPU ".\n" REASON},
        {"site_silent", SPEECH, INTRO " The site is unreachable.\n\n" CPU ".\n" REASON},
        {"dc_split", TEXT, TITLE "\n" CPU "\n" REASON FACTS},
        {"site_silent", TEXT, TITLE "\n" CPU "\nThe site is unreachable. " REASON FACTS},
        {"dc_split", GATEWAY, TITLE ": <a>. " CPU ". " REASON},
        {"site_silent", GATEWAY, TITLE ": <a>. The site is unreachable. " CPU ". " REASON},
        {"site_silent", "{{ template \"rocketchat.default.text\" . }}",
         SPLIT_CPU "\nThe site is unreachable. " REASON "\n[Graph](" GRAPH ")"},
        {"dc_split", "{{ template \"sns.default.message\" . }}", TITLE "\n" CPU "\n" REASON FACTS},
    };
    struct template_set *set = template_set_load(NULL, 0, NULL);
    struct arena *a = arena_new(0);

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct notice_page p = page;
        struct notice n = notices[PAGE];
        struct template_env env = {.now.wall_ms = NOW};
        struct str got = STR_EMPTY;
        struct err err = {0};

        p.step = 1;
        p.possible_duplicate = str_from(cases[i].cause);
        n.page = &p;
        assert_int_equal(template_execute(set, TEMPLATE_TEXT, str_from(cases[i].text),
                                          data_from_notice(a, &n, (struct labels){0}), &env, a,
                                          &got, &err),
                         0);
        assert_str_eq(got, cases[i].want);
    }
    arena_free(a);
    template_set_free(set);
}

/* Incidents about tocsin itself have no sites. Their titles are not truncated as early, because the
 * distinguishing part is at the end. */
static void title_without_sites_can_be_longer(void **state)
{
    struct template_set *set = template_set_load(NULL, 0, NULL);
    struct template_env env = {.now.wall_ms = NOW};
    struct notice_page p = page;
    struct notice n = notices[PAGE];
    struct arena *a = arena_new(0);
    struct str got = STR_EMPTY;
    struct err err = {0};

    (void)state;
    p.title = STR("TocsinNobodyOnCall storage 2026-12-21");
    p.affected_sites_n = 0;
    n.page = &p;
    assert_int_equal(template_execute(set, TEMPLATE_TEXT, STR("{{ template \"__subject\" . }}"),
                                      data_from_notice(a, &n, (struct labels){0}), &env, a, &got,
                                      &err),
                     0);
    assert_str_eq(got, "storage: TocsinNobodyOnCall storage 2026-12-21");
    arena_free(a);
    template_set_free(set);
}

/* The count of unlisted alerts includes those that were dropped to make the message fit. */
static void long_alert_list_is_truncated_with_a_count(void **state)
{
    static const struct label full[] = {{STR_INIT("description"), STR_INIT("Full")}};
    static const struct label same[] = {{STR_INIT("summary"), STR_INIT("Full")}};
    struct notice_alert many[7];
    struct template_set *set = template_set_load(NULL, 0, NULL);
    struct template_env env = {.now.wall_ms = NOW};
    struct notice n = notices[PAGE_AGAIN];
    struct arena *a = arena_new(0);
    struct str got = STR_EMPTY;
    struct err err = {0};
    bool counted = false;

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(many); i++) {
        struct labels labels =
            labels_with(a, (struct labels){0}, STR("instance"), arena_fmt(a, "db%zu", i));

        many[i] = (struct notice_alert){.labels = labels, .annotations = {full, 1}};
    }
    n.alerts = many;
    n.alerts_n = ARRAY_SIZE(many);
    n.truncated_alerts = 90;
    env.counted = &counted;
    assert_int_equal(
        template_execute(set, TEMPLATE_TEXT, STR("{{ template \"__tocsin_content_and_facts\" . }}"),
                         data_from_notice(a, &n, (struct labels){0}), &env, a, &got, &err),
        0);
    assert_true(
        str_starts(got, STR("- Full (db0)\n- Full (db1)\n- Full (db2)\n- Full (db3)\n- Full (db4)\n"
                            "and 92 more alerts\n"
                            "This incident is unack")));
    assert_true(counted);
    n.common_annotations = (struct labels){same, 1}; /* A common summary is shown only once. */
    assert_int_equal(
        template_execute(set, TEMPLATE_TEXT, STR("{{ template \"__tocsin_content_and_facts\" . }}"),
                         data_from_notice(a, &n, (struct labels){0}), &env, a, &got, &err),
        0);
    assert_true(str_starts(got, STR("Full\n97 alerts: db0, db1, db2, db3, db4 and 92 more\n"
                                    "This incident is unack")));
    arena_free(a);
    template_set_free(set);
}

static struct str render_notice(const struct notice *n, const char *name, enum template_mode mode,
                                struct arena *a)
{
    struct template_set *set = template_set_load(NULL, 0, NULL);
    struct template_env env = {0};
    struct str got = STR_EMPTY;
    struct err err = {0};

    if (template_execute(set, mode, arena_fmt(a, "{{ template \"%s\" . }}", name),
                         data_from_notice(a, n, (struct labels){0}), &env, a, &got, &err) < 0)
        fail_msg("%s", err.text);
    template_set_free(set);
    return got;
}

#define TEN(text) text text text text text text text text text text

static void a_description_replaces_a_summary_that_repeats_the_title(void **state UNUSED)
{
    static const struct {
        const char *title, *summary, *description, *start;
        size_t alerts;
    } cases[] = {
        {"On battery (0a1b2c3d)", "On battery", "Device:\n\n *ups3*\n", "Device: \\*ups3\\*\n", 1},
        {"On battery (0a1b2c3d)", "On battery", "ups3", "- ups3\n- ups3\n", 2},
        {"On battery (0a1b2c3d)", "On battery", " ", "On battery\nSeverity", 1},
        {"Ups", "On battery", "ups3", "On battery\nups3\nSeverity", 1},
        {"UpsOnBattery", "On battery", "ups3", "On battery\n2 alerts", 2},
        {"Ü", "Ü", TEN(TEN("äöü")) "x", TEN(TEN("äöü")) "..\n", 1},
        {TEN("Battery") "…", TEN("Battery") " low", "ups3", TEN("Battery") " low - ups3\n", 1},
    };
    struct arena *a CLEARED_ARENA = arena_new(0);

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct label texts[] = {{STR("description"), str_from(cases[i].description)},
                                      {STR("summary"), str_from(cases[i].summary)}};
        const struct notice_alert alerts[] = {{.annotations = {texts, 2}},
                                              {.annotations = {texts, 2}}};
        struct notice_page p = page;
        const struct notice n = {.page = &p,
                                 .alerts = alerts,
                                 .alerts_n = cases[i].alerts,
                                 .common_annotations = {texts, 2}};
        struct str got;

        p.title = str_from(cases[i].title);
        got = render_notice(&n, "discord.default.message", TEMPLATE_TEXT, a);
        if (!str_starts(got, str_from(cases[i].start)))
            fail_msg("case %zu: " STR_FMT, i, STR_ARG(got));
    }
}

static void a_test_email_shows_its_code_below_the_heading(void **state UNUSED)
{
    const struct label summary = {STR("summary"), STR("Enter code 12345678.")};
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct notice n = notices[MIXED];

    n.reason = STR("test");
    n.common_annotations = (struct labels){&summary, 1};
    assert_true(str_contains(render_notice(&n, "email.default.html", TEMPLATE_HTML, a),
                             STR("from tocsin</strong></p>\n<p>Enter code 12345678.</p>\n<p><a ")));
}

static void the_title_has_whole_names(void **state)
{
    static const struct str long_sites[] = {STR_INIT("a-site-with-a-very-long-name"), STR_INIT("b"),
                                            STR_INIT("c"), STR_INIT("d"), STR_INIT("e")};
    const struct notice_page p = {.incident = STR("a844be45d77a7a480646b82b"),
                                  .title = STR("KubePersistentVolumeFillingUpInNamespace"),
                                  .team = STR("platform-infrastructure-storage"),
                                  .affected_sites = long_sites,
                                  .affected_sites_n = 5};
    struct template_set *set = template_set_load(NULL, 0, NULL);
    struct notice n = notices[PAGE];
    struct arena *a = arena_new(0);
    struct template_env env = {0};
    struct str got = STR_EMPTY;
    struct err err = {0};

    (void)state;
    n.page = &p;
    assert_int_equal(template_execute(set, TEMPLATE_TEXT, STR("{{ template \"__subject\" . }}"),
                                      data_from_notice(a, &n, (struct labels){0}), &env, a, &got,
                                      &err),
                     0);
    assert_str_eq(got, "platform-infrastructure-storage: KubePersistentVolumeFillingUpInNamespace "
                       "at a-site-with-a-very-long-name, b, c and 2 more sites");
    arena_free(a);
    template_set_free(set);
}

static void templates_see_the_incident_and_the_user(void **state)
{
    static const struct {
        size_t which;
        /* If want starts with "!", the rest is a substring of the expected error. */
        const char *text, *want;
        enum template_mode mode;
    } cases[] = {
        {PAGE, "<a href=\"{{ template \"__alertmanagerURL\" . }}\">", "<a href=\"" URL "\">",
         TEMPLATE_HTML},
        {PAGE_AGAIN,
         "{{ with .Incident }}{{ .ID }} {{ .Title }} {{ .URL }} {{ join \"+\" .Sites }} {{ .Team "
         "}} "
         "{{ .Severity }} {{ .OpenedAt }} {{ .Step }} {{ .Round }} {{ .Reason }}{{ end }}",
         "a844be45d77a7a480646b82b DiskFull " URL " ams1+fra1+lis1 storage critical "
         "2025-12-31 23:00:00 +0000 UTC 2 3 step"},
        {PAGE_AGAIN, "{{ .PossibleDuplicate }}", "takeover"},
        {PAGE, "{{ template \"telegram.default.message\" . }}",
         "<b>storage: DiskFull at ams1</b>\nCpu &lt;a&gt; warning\n" LINE
         " Step 1. Incident a844be45.\n"
         "<a href=\"" URL "\">Open the incident</a>\n<a href=\"" ESCAPED_GRAPH "\">Graph</a>",
         TEMPLATE_HTML},
        {MIXED,
         "({{ if .Incident }}page{{ end }}{{ .Incident.Title }}{{ .PossibleDuplicate }}"
         "{{ len .Incident.Sites }}{{ .User.phone }}{{ .User.name }})",
         "(0)"},
        {PAGE, "{{ .User.name }} {{ .User.email }} ({{ index .User \"phone\" }})",
         "ann ann@example.org ()"},
        {PAGE, "{{ .User.phone }}", "!user ann has no contact named \"phone\""},
        {PAGE, "{{ .Incident.Sitse }}", "!can't evaluate field Sitse in type template.Incident"},
        {MIXED, "{{ .Incident.Sitse }}", "!can't evaluate field Sitse in type template.Incident"},
        {PAGE, "{{ .Status }}", "firing"},
        {ACKED, "{{ .Status }} {{ .Incident.By }} {{ .Incident.Comment }}",
         "acknowledged ann # on *it*"},
        {PAGE_RESOLVED, "{{ .Status }}", "resolved"},
        {PAGE, "{{ len (toJson .) | lt 0 }} {{ toJson . | match \"a844be45\" }}", "true false"},
    };
    struct template_set *set = template_set_load(NULL, 0, NULL);

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct template_env env = {.now.wall_ms = NOW};
        struct arena *a = arena_new(0);
        struct tv data = data_from_notice(a, &notices[cases[i].which], (struct labels){0});
        struct str got = STR_EMPTY;
        struct err err = {0};
        int rc = template_execute(set, cases[i].mode, str_from(cases[i].text), data, &env, a, &got,
                                  &err);

        if (cases[i].want[0] == '!')
            assert_true(rc < 0 && strstr(err.text, cases[i].want + 1) != NULL);
        else
            assert_str_eq(got, cases[i].want);
        arena_free(a);
    }
    template_set_free(set);
}

static void list_templates_accept_a_list_of_alerts(void **state)
{
    struct template_set *set = template_set_load(NULL, 0, NULL);
    struct arena *a = arena_new(0);

    (void)state;
    assert_str_eq(render(set, MIXED,
                         "{{ template \"pagerduty.default.instances\" .Alerts.Firing }}",
                         TEMPLATE_TEXT, a),
                  FIRING_LIST);
    assert_str_eq(
        render(set, MIXED, "{{ template \"__text_alert_list_markdown\" .Alerts }}", TEMPLATE_TEXT,
               a),
        "\nLabels:\n  - alertname = Cpu\n  - host = <a>\n  - severity = warning\n\n"
        "Annotations:\n  - hint = see & do\n\nSource: http://p/?a=1&b=2\n" RESOLVED_MARKDOWN);
    arena_free(a);
    template_set_free(set);
}

static void html_email_lists_and_escapes_every_alert(void **state)
{
    static const struct {
        size_t notice;
        const char *has, *has_not;
    } cases[] = {
        {MIXED, "<title>[FIRING:1] x 1 (db)</title>", "<a>"},
        {MIXED, "<a href=\"http://t/#/alerts?receiver=a&#43;b%5C.c\" class=\"btn-primary\"", NULL},
        {MIXED, "alert alert-warning", "alert alert-good"},
        {MIXED, "\n              2 alerts for \n                site=x 1\n              \n", NULL},
        {MIXED, "[1] Firing</strong>", NULL},
        {MIXED, "[1] Resolved</strong>", NULL},
        {MIXED, "host = &lt;a&gt;<br", NULL},
        {MIXED, "hint = see &amp; do<br", NULL},
        {MIXED, "<a href=\"http://p/?a=1&amp;b=2\"", NULL},
        {MIXED, "<hr style=", NULL},
        {RESOLVED, "alert alert-good", "Firing</strong>"},
        {RESOLVED, "1 alert for ", "<hr"},
        {RESOLVED, "site=x 1 \n", "Annotations"},
        {UNGROUPED, "1 alert for \n            </td>", "Resolved"},
        {PAGE, "<title>storage: DiskFull at ams1</title>", "<a>"},
        {PAGE, "<a href=\"" URL "\"", "View in"},
        {PAGE, ">Cpu &lt;a&gt; warning</p>", NULL},
        {PAGE, "word-break: break-word; color: #fff;", NULL}, /* The heading wraps on a phone. */
        {PAGE_RESOLVED, "Resolved: DiskFull at ams1</h1>", "#b3261e"},
    };
    struct template_set *set = template_set_load(NULL, 0, NULL);

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct arena *a = arena_new(0);
        struct str got = render(set, cases[i].notice, "{{ template \"email.default.html\" . }}",
                                TEMPLATE_HTML, a);

        if (!str_contains(got, str_from(cases[i].has)))
            fail_msg("%s is not in " STR_FMT, cases[i].has, STR_ARG(got));
        if (cases[i].has_not != NULL && str_contains(got, str_from(cases[i].has_not)))
            fail_msg("%s is in " STR_FMT, cases[i].has_not, STR_ARG(got));
        arena_free(a);
    }
    template_set_free(set);
}

static void later_files_override_earlier_definitions(void **state)
{
    static const struct template_file files[] = {
        {STR_INIT("/etc/t/a.tmpl"),
         STR_INIT("{{ define \"__subject\" }}S{{ end }}{{ define \"own\" }}1{{ end }}rest")},
        {STR_INIT("b.tmpl"),
         STR_INIT("{{ define \"own\" }}2{{ template \"slack.default.title\" . }}"
                  "{{ end }}{{ define \"slack.default.text\" }} {{ end }}"
                  "{{ define \"__text_alert_list\" }}L{{ end }}")},
    };
    static const struct {
        const char *text, *want;
    } cases[] = {
        {"{{ template \"own\" . }}", "2S"},
        {"{{ template \"a.tmpl\" }}", "rest"},
        {"{{ template \"slack.default.text\" . }}", ""},
        {"{{ template \"opsgenie.default.description\" . }}",
         "see & do\nAlerts Firing:\nL\nAlerts Resolved:\nL"},
        {"{{ define \"__subject\" }}T{{ end }}{{ template \"slack.default.fallback\" . }}",
         "T | http://t/#/alerts?receiver=a+b%5C.c"},
    };
    struct template_set *set = template_set_load(files, ARRAY_SIZE(files), NULL);

    (void)state;
    assert_non_null(set);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct arena *a = arena_new(0);

        assert_str_eq(render(set, MIXED, cases[i].text, TEMPLATE_TEXT, a), cases[i].want);
        arena_free(a);
    }
    template_set_free(set);
}

static void every_broken_file_is_reported(void **state)
{
    static const struct template_file files[] = {
        {STR_INIT("t/good.tmpl"), STR_INIT("{{ define \"x\" }}{{ end }}")},
        {STR_INIT("t/one.tmpl"), STR_INIT("a\n{{ if }}")},
        {STR_INIT("t/two.tmpl"), STR_INIT("{{ nope }}")},
    };
    struct error_list m;

    (void)state;
    error_list_init(&m);
    assert_null(template_set_load(files, ARRAY_SIZE(files), &m));
    assert_int_equal(m.n, 2);
    assert_string_equal(m.v[0].text, "t/one.tmpl: template: one.tmpl:2:6: missing value for if");
    assert_string_equal(m.v[1].text,
                        "t/two.tmpl: template: two.tmpl:1:3: function \"nope\" not defined");
    error_list_clear(&m);
}

static void too_many_or_oversized_files_are_rejected(void **state)
{
    struct template_file *files = xcalloc(TEMPLATE_FILES_MAX + 1, sizeof(*files));
    char *large = xmalloc(TEMPLATE_TEXT_BYTES_MAX + 1);
    struct error_list m;

    (void)state;
    error_list_init(&m);
    for (size_t i = 0; i <= TEMPLATE_FILES_MAX; i++)
        files[i] = (struct template_file){.name = STR("f"), .text = STR("x")};
    assert_null(template_set_load(files, TEMPLATE_FILES_MAX + 1, &m));
    assert_non_null(strstr(m.v[0].text, "too many template files (1001, maximum 1000)"));
    error_list_clear(&m);
    error_list_init(&m);
    memset(large, 'x', TEMPLATE_TEXT_BYTES_MAX + 1);
    files[0].text = (struct str){.p = large, .n = TEMPLATE_TEXT_BYTES_MAX + 1};
    assert_null(template_set_load(files, 1, &m));
    assert_non_null(
        strstr(m.v[0].text, "the template is too large (1048577 bytes, maximum 1048576)"));
    error_list_clear(&m);
    free(large);
    free(files);
}

static void empty_and_unparsable_templates_produce_no_output(void **state)
{
    struct template_set *set = template_set_load(NULL, 0, NULL);
    struct arena *a = arena_new(0);
    struct template_env env = {0};
    struct err err = {0};
    struct str got = STR("x");

    (void)state;
    assert_int_equal(
        template_execute(set, TEMPLATE_HTML, STR_EMPTY, (struct tv){0}, &env, a, &got, &err), 0);
    assert_int_equal(got.n, 0);
    got = STR("x");
    assert_true(template_execute(set, TEMPLATE_TEXT, STR("a{{ if }}"), (struct tv){0}, &env, a,
                                 &got, &err) < 0);
    assert_int_equal(got.n, 0);
    assert_true(template_execute(set, TEMPLATE_TEXT, STR("a{{ index nil 1 }}"), (struct tv){0},
                                 &env, a, &got, &err) < 0);
    assert_str_eq(got, "a");
    arena_free(a);
    template_set_free(set);
}

/* ---- time zones ---- */

/* Implements a fake time zone at UTC+1 that switches to UTC+2 at 2026-07-01T00:00Z. */
static bool fake_zone_at(struct str location, int64_t epoch_s, int *ret_offset_s,
                         struct str *ret_abbreviation, void *arg)
{
    bool summer = epoch_s >= INT64_C(1782864000);

    (void)arg;
    if (!str_eq_c(location, "Town/Hall") && !str_eq_c(location, "Local"))
        return false;
    *ret_offset_s = summer ? 7200 : 3600;
    *ret_abbreviation = summer ? STR("TST") : STR("TT");
    return true;
}

static void times_keep_their_time_zone(void **state)
{
    static const struct {
        /* If want starts with "!", the rest is a substring of the expected error. */
        const char *text, *want;
    } cases[] = {
        {"{{ now }}", "2026-01-01 01:00:00 +0100 TT"},
        {"{{ now.UTC }}", "2026-01-01 00:00:00 +0000 UTC"},
        {"{{ now.UTC.Local.Hour }}", "1"},
        {"{{ now | tz \"Town/Hall\" | date \"15:04 MST -07:00\" }}", "01:00 TT +01:00"},
        {"{{ now | tz \"UTC\" }}{{ now | tz \"\" }}",
         "2026-01-01 00:00:00 +0000 UTC2026-01-01 00:00:00 +0000 UTC"},
        {"{{ (now.AddDate 0 7 0) }}", "2026-08-01 01:00:00 +0200 TST"},
        {"{{ ((now.AddDate 0 7 0).AddDate 0 -7 0) }}", "2026-01-01 01:00:00 +0100 TT"},
        {"{{ (now.Add 15768000e9) }}", "2026-07-02 14:00:00 +0200 TST"},
        {"{{ (now.UTC.AddDate 0 7 0) }}", "2026-08-01 00:00:00 +0000 UTC"},
        {"{{ (now.AddDate 0 7 0).Truncate 86400e9 }}", "2026-07-31 02:00:00 +0200 TST"},
        {"{{ since now }}", "0s"},
        {"{{ (index .Alerts 0).StartsAt }}", "2025-12-31 23:59:55 +0000 UTC"},
        {"{{ now | tz \"Nowhere\" }}", "!error calling tz: unknown time zone Nowhere"},
    };
    struct template_set *set = template_set_new();

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct template_env env = {.now.wall_ms = NOW, .zones.at = fake_zone_at};
        struct arena *a = arena_new(0);
        struct tv data = data_from_notice(a, &notices[MIXED], (struct labels){0});
        struct str got = STR_EMPTY;
        struct err err = {0};
        int rc = template_execute(set, TEMPLATE_TEXT, str_from(cases[i].text), data, &env, a, &got,
                                  &err);

        if (cases[i].want[0] == '!')
            assert_true(rc < 0 && strstr(err.text, cases[i].want + 1) != NULL);
        else
            assert_str_eq(got, cases[i].want);
        arena_free(a);
    }
    template_set_free(set);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(default_templates_match_alertmanager),
        cmocka_unit_test(default_templates_accept_the_same_data_as_alertmanager),
        cmocka_unit_test(page_shows_team_problem_and_sites),
        cmocka_unit_test(repeated_page_states_its_reason),
        cmocka_unit_test(phones_report_an_unreachable_site_but_no_possible_duplicate),
        cmocka_unit_test(shift_notifications_are_short),
        cmocka_unit_test(title_without_sites_can_be_longer),
        cmocka_unit_test(long_alert_list_is_truncated_with_a_count),
        cmocka_unit_test(a_description_replaces_a_summary_that_repeats_the_title),
        cmocka_unit_test(a_test_email_shows_its_code_below_the_heading),
        cmocka_unit_test(the_title_has_whole_names),
        cmocka_unit_test(templates_see_the_incident_and_the_user),
        cmocka_unit_test(list_templates_accept_a_list_of_alerts),
        cmocka_unit_test(html_email_lists_and_escapes_every_alert),
        cmocka_unit_test(later_files_override_earlier_definitions),
        cmocka_unit_test(every_broken_file_is_reported),
        cmocka_unit_test(too_many_or_oversized_files_are_rejected),
        cmocka_unit_test(empty_and_unparsable_templates_produce_no_output),
        cmocka_unit_test(times_keep_their_time_zone),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
