/* Tests the Jira integration: searching for, creating, updating and transitioning issues. */
#include "tests/lib/integration_asserts.h"
#include "tests/lib/test.h"

#include <errno.h>

#define API "https://jira.example.org/rest/api/2"
#define HEADERS \
    "\nContent-Type: application/json\nAccept-Language: en\nUser-Agent: Alertmanager/0.34.0\n\n"
#define ENTRY "{api_url: '" API "', project: OPS, issue_type: Bug"
#define SHORT ", summary: s, description: d, priority: p"
#define LABEL "ALERT{" SENDING_HASH "}"
#define SEARCH(what) \
    "{\"fields\":[\"status\"],\"jql\":\"" what " and project=\\\"OPS\\\" and labels=\\\"" LABEL \
    "\\\" order by status ASC,resolutiondate DESC\"," \
    "\"maxResults\":2}\n"
#define OPEN_ONLY SEARCH("statusCategory != Done")
#define FOUND(category) \
    "{\"issues\":[{\"id\":\"1\",\"key\":\"OPS-7\",\"fields\":{\"status\":{\"name\":\"x\"," \
    "\"statusCategory\":{\"key\":\"" category "\"}}}},{\"key\":\"OPS-8\"}],\"total\":2}"
#define NONE "{\"issues\":[]}"
#define TRANSITIONS \
    "{\"transitions\":[{\"id\":\"11\",\"name\":\"Close\"},{\"id\":\"21\",\"name\":\"Reopen\"}]}"
#define FIELDS(description, labels, priority, summary) \
    "{\"fields\":{" description "\"issuetype\":{\"name\":\"Bug\"},\"labels\":[" labels \
    "]," priority "\"project\":{\"key\":\"OPS\"}" summary "}}\n"
#define SHORT_FIELDS \
    FIELDS("\"description\":\"d\",", "\"" LABEL "\"", "\"priority\":{\"name\":\"p\"},", \
           ",\"summary\":\"s\"")

static struct integration_case *begin(const char *entry, const char *global, enum case_notice which)
{
    struct integration_case *c = case_new("jira", entry, global);

    if (case_build(c, case_notice(c, which)) != 0)
        fail_msg("%s", c->err.text);
    return c;
}

static void assert_continues(struct integration_case *c, int status, const char *body)
{
    assert_response(c, &(struct response_row){status, body, VERDICT_NEXT, NULL, NULL});
}

static void assert_sent(struct integration_case *c, int status, const char *body)
{
    assert_response(c, &(struct response_row){status, body, VERDICT_SENT, NULL, NULL});
}

static void __attribute__((unused))
assert_gives_up(struct integration_case *c, int status, const char *body, const char *reason,
                const char *error)
{
    assert_response(c, &(struct response_row){status, body, VERDICT_GIVE_UP, reason, error});
}

/* ---- searching for an issue ---- */

static void assert_search(const char *entry, const char *global, enum case_notice which,
                          const char *want)
{
    assert_sends(&(struct sending){"jira", entry, global, NULL}, which, want);
}

static void an_issue_is_searched_for(void **state UNUSED)
{
    assert_search(ENTRY "}", NULL, CASE_FIRING, "POST " API "/search" HEADERS OPEN_ONLY);
    assert_search(ENTRY "}", NULL, CASE_RESOLVED, "POST " API "/search" HEADERS OPEN_ONLY);
    assert_search(ENTRY ", reopen_transition: Reopen, reopen_duration: 90m}", NULL, CASE_FIRING,
                  "POST " API "/search" HEADERS SEARCH(
                      "(resolutiondate is EMPTY OR resolutiondate \\u003e= -90m)"));
    assert_search(ENTRY ", reopen_transition: Reopen, reopen_duration: 90m}", NULL, CASE_RESOLVED,
                  "POST " API "/search" HEADERS OPEN_ONLY);
    assert_search(ENTRY ", reopen_transition: Reopen, reopen_duration: 59s}", NULL, CASE_FIRING,
                  "POST " API "/search" HEADERS OPEN_ONLY);
    assert_search(ENTRY ", reopen_duration: 90m}", NULL, CASE_FIRING,
                  "POST " API "/search" HEADERS OPEN_ONLY);
    assert_search(ENTRY ", wont_fix_resolution: 'Won''t \"Do\"'}", NULL, CASE_TWO,
                  "POST " API "/search" HEADERS SEARCH(
                      "(resolution is EMPTY or resolution != \\\"Won't \\\\\\\"Do\\\\\\\"\\\") and "
                      "statusCategory != Done"));
}

static void jira_cloud_uses_the_v3_search_endpoint(void **state UNUSED)
{
    static const struct {
        const char *url, *type, *want;
    } cases[] = {
        {"https://x.atlassian.net/rest/api/2", "auto",
         "https://x.atlassian.net/rest/api/3/search/jql"},
        {"https://x.atlassian.net/rest/api/3/", "auto",
         "https://x.atlassian.net/rest/api/3/search/jql"},
        {"https://x.atlassian.net:443/rest/api/2", "auto",
         "https://x.atlassian.net:443/rest/api/3/search/jql"},
        {"https://api.atlassian.com/ex/jira/11111111-2222/rest/api/2", "auto",
         "https://api.atlassian.com/ex/jira/11111111-2222/rest/api/3/search/jql"},
        {"https://api.atlassian.com.example/rest/api/2", "auto",
         "https://api.atlassian.com.example/rest/api/2/search"},
        {"https://x.atlassian.net/rest/api/2/", "datacenter",
         "https://x.atlassian.net/rest/api/2/search"},
        {"https://jira/rest/api/2", "cloud", "https://jira/rest/api/3/search/jql"},
        {"https://jira/rest/api/2", "auto", "https://jira/rest/api/2/search"},
        {"https://jira/a//b/../rest/api/2?k=v", "cloud",
         "https://jira/a/rest/api/3/search/jql?k=v"},
    };
    struct arena *a = arena_new(0);

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_case *c =
            begin(arena_fmt(a, "{api_url: '%s', api_type: %s, project: OPS, issue_type: Bug}",
                            cases[i].url, cases[i].type)
                      .p,
                  NULL, CASE_FIRING);

        assert_str_eq(c->send.url, cases[i].want);
        case_free(c);
    }
    arena_free(a);
}

/* A label value cannot change the structure of the JQL query. At worst, Jira rejects the query. */
static void project_name_is_escaped_in_jql(void **state UNUSED)
{
    static const char *const pairs[] = {
        "project", "X\" or project = \"SECRET\\\" \r\n\t\x01\xff {{ .Status }} <é>\xe2\x80\xa8",
        NULL};
    struct integration_case *c = case_new(
        "jira", "{api_url: '" API "', project: '{{ .CommonLabels.project }}', issue_type: Bug}",
        NULL);

    assert_int_equal(case_build(c, notice_of(c, pairs)), 0);
    assert_true(str_contains(
        case_body(c),
        STR(" and project=\\\"X\\\\\\\" or project = \\\\\\\"SECRET\\\\\\\\\\\\\\\" \\\\r\\\\n\\\\t"
            "\\\\x01\\\\xff {{ .Status }} \\u003cé\\u003e\\\\u2028\\\" and labels=\\\"ALERT{")));
    case_free(c);
}

/* ---- creating issues ---- */

#define ISSUE "POST " API "/issue" HEADERS
#define TEXT(n, summary) \
    "\\nLabels:\\n  - alertname = HighLatency\\n  - instance = web-" n \
    "\\n  - service = checkout\\n  - severity = critical\\n\\nAnnotations:\\n" \
    "  - runbook_url = https://runbooks.example.org/latency\\n  - summary = " summary \
    "\\n\\nSource: http://prometheus.example.org/graph?g0.expr=latency\\n\\n\\n"
#define DESCRIPTION(text) "\"description\":\"\\n\\n" text "\\n\","
#define HIGH "\"priority\":{\"name\":\"High\"},"
#define TITLE(title) ",\"summary\":\"" title "\""
#define UNICODE_TEXT "延迟 过高 🔥 e\xcc\x81 \\ufffd \\u003cb\\u003e\\u0026\\\"'"

static void assert_created(const char *entry, const char *global, enum case_notice which,
                           const char *want)
{
    struct integration_case *c = begin(entry, global, which);

    assert_continues(c, 200, NONE);
    if (strcmp(case_request(c), want) != 0)
        fail_msg("%s\ngot  %s\nwant %s", entry, case_request(c), want);
    assert_sent(c, 201, "{\"key\":\"OPS-9\"}");
    case_free(c);
}

static void issues_are_created(void **state UNUSED)
{
    static const struct {
        enum case_notice notice;
        const char *want;
    } cases[] = {
        {CASE_FIRING,
         ISSUE FIELDS(DESCRIPTION("# Alerts Firing:\\n" TEXT("1", "Latency is high") "\\n"),
                      "\"" LABEL "\"", HIGH,
                      TITLE("[FIRING:1] HighLatency (web-1 checkout critical)"))},
        {CASE_TWO,
         ISSUE FIELDS(
             DESCRIPTION("# Alerts Firing:\\n" TEXT(
                 "1", "Latency is high") "\\n\\n# Alerts Resolved:\\n" TEXT("2",
                                                                            "Latency is high")),
             "\"" LABEL "\"", HIGH, TITLE("[FIRING:1] HighLatency (checkout critical)"))},
        {CASE_UNICODE,
         ISSUE FIELDS(DESCRIPTION("# Alerts Firing:\\n" TEXT("1", UNICODE_TEXT) "\\n"),
                      "\"" LABEL "\"", HIGH,
                      TITLE("[FIRING:1] HighLatency (web-1 checkout critical)"))},
        {CASE_BARE,
         ISSUE FIELDS(DESCRIPTION("# Alerts Firing:\\n\\nLabels:\\n  - alertname = Bare\\n\\n"
                                  "Annotations:\\n\\nSource: \\n\\n\\n\\n"),
                      "\"" LABEL "\"", "", TITLE("[FIRING:1] Bare "))},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_created(ENTRY "}", NULL, cases[i].notice, cases[i].want);
}

static void every_option_is_used(void **state UNUSED)
{
    assert_created(
        "{project: '{{ .CommonLabels.severity | toUpper }}', issue_type: '{{ .Status }}', "
        "summary: {template: 's {{ .Receiver }}', enable_update: false}, "
        "description: {template: 'd {{ .Receiver }}'}, priority: '{{ .CommonLabels.none }}', "
        "labels: [z, '{{ .CommonLabels.alertname }}', 'B b', ''], "
        "fields: {customfield_1: {value: '{{ .CommonLabels.service }}'}, "
        "customfield_2: '{{ .Alerts | len }}', '{{ .Status }}': ['{{ .Status }}', '12'], "
        "issuetype: {id: '10001'}, 10: x, summary2: ~}}",
        "{jira_api_url: 'https://jira.example.org/'}", CASE_FIRING,
        "POST https://jira.example.org/issue" HEADERS
        "{\"fields\":{\"10\":\"x\",\"customfield_1\":{\"value\":\"checkout\"},"
        "\"customfield_2\":1,\"description\":\"d team\",\"issuetype\":{\"id\":10001},"
        "\"labels\":[\"" LABEL "\",\"B_b\",\"HighLatency\",\"z\"],"
        "\"project\":{\"key\":\"CRITICAL\"},\"summary\":\"s team\",\"summary2\":null,"
        "\"{{ .Status }}\":[\"firing\",12]}}\n");
    /* A configured field replaces the generated one, even for labels. Empty strings are omitted. */
    assert_created(
        "{api_url: '" API "', project: P, issue_type: '{{ .CommonLabels.none }}', summary: '', "
        "description: '', priority: '', fields: {labels: [x]}}",
        NULL, CASE_FIRING,
        ISSUE "{\"fields\":{\"issuetype\":{},\"labels\":[\"x\"],\"project\":{\"key\":\"P\"},"
              "\"summary\":\"[FIRING:1] HighLatency (web-1 checkout critical)\"}}\n");
    assert_created(
        "{api_url: 'https://jira/rest/api/3//', project: P, issue_type: T, summary: s, "
        "priority: '', description: \" {\\\"type\\\": \\\"doc\\\", \\\"x\\\": "
        "[ \\\"<{{ .Status }}>\\\", 1.0 ] }\\n\"}",
        NULL, CASE_FIRING,
        "POST https://jira/rest/api/3/issue" HEADERS
        "{\"fields\":{\"description\":{\"type\":\"doc\",\"x\":[\"\\u003cfiring\\u003e\",1.0]},"
        "\"issuetype\":{\"name\":\"T\"},\"labels\":[\"" LABEL "\"],\"project\":{\"key\":\"P\"},"
        "\"summary\":\"s\"}}\n");
    assert_created("{api_url: 'https://jira/rest/api/3', project: P, issue_type: T, summary: s, "
                   "priority: '', description: ' {{ .CommonLabels.none }} '}",
                   NULL, CASE_FIRING,
                   "POST https://jira/rest/api/3/issue" HEADERS
                   "{\"fields\":{\"issuetype\":{\"name\":\"T\"},\"labels\":[\"" LABEL "\"],"
                   "\"project\":{\"key\":\"P\"},\"summary\":\"s\"}}\n");
}

/* Each project defines its own priorities. If Jira rejects the priority, the issue is created
 * without one, which is better than no issue. */
static void rejected_priority_is_omitted(void **state UNUSED)
{
    static const char no[] =
        "{\"errorMessages\":[],\"errors\":{\"priority\":\"The priority selected "
        "is invalid.\"}}";
    struct integration_case *c =
        begin(ENTRY ", priority: Page, summary: \"s\\nt\", description: d}", NULL, CASE_FIRING);

    assert_continues(c, 200, NONE);
    assert_true(str_contains(case_body(c), STR("\"priority\":{\"name\":\"Page\"},")));
    assert_continues(c, 400, no);
    assert_string_equal(case_request(c),
                        ISSUE FIELDS("\"description\":\"d\",", "\"" LABEL "\"", "", TITLE("s t")));
    assert_int_equal(case_answer(c, 400, "application/json", no).verdict, VERDICT_GIVE_UP);
    case_free(c);
}

/* A JSON description is shortened by dropping alerts, because truncating it would make it
 * invalid. */
static void long_json_description_drops_alerts(void **state UNUSED)
{
    struct integration_case *c =
        begin("{api_url: 'https://jira/rest/api/3', project: P, issue_type: T, description: "
              "'{\"type\":\"doc\",\"a\":{{ .Alerts | toJson }}}'}",
              NULL, CASE_MANY);

    assert_continues(c, 200, NONE);
    assert_true(c->call.omitted_alerts > 0 && c->call.omitted_alerts < 119);
    assert_true(str_contains(case_body(c), STR("\"description\":{\"type\":\"doc\",\"a\":[{")));
    case_free(c);
}

static void status_410_switches_to_the_cloud_search_endpoint(void **state UNUSED)
{
    struct integration_case *c = begin(ENTRY "}", NULL, CASE_FIRING);

    assert_continues(c, 410, "{\"errorMessages\":[\"The requested API has been removed.\"]}");
    assert_true(str_ends(c->send.url, STR("/rest/api/3/search/jql")));
    assert_true(str_contains(case_body(c), STR("\"jql\"")));
    assert_continues(c, 200, NONE);
    assert_true(str_ends(c->send.url, STR("/rest/api/2/issue")));
    case_free(c);
}

/* Jira Cloud's search finds a newly created issue only if its ID is passed in reconcileIssues. */
static void cloud_search_finds_a_newly_created_issue(void **state UNUSED)
{
    struct integration_case *c = case_new(
        "jira", "{api_url: 'https://x.atlassian.net/rest/api/2', project: P, issue_type: T}", NULL);

    assert_int_equal(case_build(c, case_notice(c, CASE_FIRING)), 0);
    assert_false(str_contains(case_body(c), STR("reconcileIssues")));
    assert_continues(c, 200, NONE);
    assert_sent(c, 201, "{\"id\":\"10042\",\"key\":\"P-1\",\"self\":\"x\"}");
    assert_int_equal(case_build(c, case_notice(c, CASE_RESOLVED)), 0);
    assert_true(str_ends(case_body(c), STR(",\"maxResults\":2,\"reconcileIssues\":[10042]}\n")));
    /* If the issue has been deleted, the search is repeated without its ID. */
    assert_continues(c, 400, "{\"errorMessages\":[\"no such issue\"]}");
    assert_true(str_ends(case_body(c), STR(",\"maxResults\":2}\n")));
    assert_sent(c, 200, NONE);
    assert_int_equal(c->call.receiver_data.n, 0);
    case_free(c);
}

static void long_fields_are_truncated(void **state UNUSED)
{
    struct integration_case *c = begin(ENTRY ", summary: '{{ .CommonAnnotations.summary }}', "
                                             "description: '{{ .CommonAnnotations.summary }}'}",
                                       NULL, CASE_LONG);

    assert_continues(c, 200, NONE);
    /* The description is cut after 32,766 letters (at "f") and the summary after 254 (at "t"). Both
     * end with an ellipsis. */
    assert_true(str_contains(case_body(c), STR("cdef…\",\"issuetype\"")));
    assert_true(str_contains(case_body(c), STR("qrst…\"}}\n")));
    assert_true(case_body(c).n < 33500);
    case_free(c);
}

/* Jira counts UTF-16 code units, so the emoji counts as two characters. */
static void length_is_counted_in_utf16_code_units(void **state UNUSED)
{
    struct integration_case *c = begin(ENTRY ", summary: '🔥{{ .CommonAnnotations.summary }}', "
                                             "description: d}",
                                       NULL, CASE_LONG);

    assert_continues(c, 200, NONE);
    assert_int_equal(sending_text(c, "fields/summary").n, strlen("🔥") + 252 + strlen("…"));
    case_free(c);
}

static void large_group_is_sent_up_to_the_size_limit(void **state UNUSED)
{
    struct integration_case *c = begin(ENTRY "}", NULL, CASE_MANY);

    assert_continues(c, 200, NONE);
    assert_true(str_contains(case_body(c), STR("[FIRING:120]")));
    assert_true(str_contains(case_body(c), STR("web-100")));
    case_free(c);
}

static void no_issue_is_created_for_a_resolved_group(void **state UNUSED)
{
    struct integration_case *c = begin(ENTRY "}", NULL, CASE_RESOLVED);

    assert_sent(c, 200, NONE);
    case_free(c);
    /* The templates of a resolved group are not rendered either, so this invalid one does no
     * harm. */
    c = begin(ENTRY ", description: '{{ .X }}'}", NULL, CASE_RESOLVED);
    assert_sent(c, 200, "{\"issues\":null}");
    case_free(c);
    c = begin(ENTRY "}", NULL, CASE_RESOLVED);
    assert_sent(c, 200, "null");
    case_free(c);
}

/* ---- updating existing issues ---- */

static void issues_are_updated(void **state UNUSED)
{
    struct integration_case *c = begin(ENTRY SHORT "}", NULL, CASE_FIRING);

    assert_continues(c, 200, FOUND("indeterminate"));
    assert_string_equal(case_request(c), "PUT " API "/issue/OPS-7" HEADERS SHORT_FIELDS);
    assert_sent(c, 204, "");
    case_free(c);

    c = begin(ENTRY ", priority: '', summary: {template: s, enable_update: false}, "
                    "description: {template: d, enable_update: false}}",
              NULL, CASE_FIRING);
    assert_continues(c, 200, FOUND("new"));
    assert_string_equal(case_request(c),
                        "PUT " API "/issue/OPS-7" HEADERS FIELDS("", "\"" LABEL "\"", "", ""));
    assert_sent(c, 204, "");
    case_free(c);

    /* enable_update does not apply to a summary that is set in `fields`. */
    c = begin(ENTRY
              ", priority: '', summary: {template: s, enable_update: false}, description: '', "
              "fields: {summary: other}}",
              NULL, CASE_FIRING);
    assert_continues(c, 200, FOUND("new"));
    assert_string_equal(case_request(c), "PUT " API "/issue/OPS-7" HEADERS FIELDS(
                                             "", "\"" LABEL "\"", "", TITLE("other")));
    case_free(c);
}

static void an_issue_is_reopened_or_resolved(void **state UNUSED)
{
    static const char names[] = ", reopen_transition: Reopen, resolve_transition: Close}";
    static const struct {
        enum case_notice notice;
        const char *category, *id; /* id is NULL if no transition is expected. */
    } cases[] = {
        {CASE_FIRING, "done", "21"},
        {CASE_FIRING, "new", NULL},
        {CASE_TWO, "done", "21"},
        {CASE_RESOLVED, "done", NULL},
        {CASE_RESOLVED, "indeterminate", "11"},
        {CASE_RESOLVED, "", "11"},
    };
    struct arena *a = arena_new(0);
    struct integration_case *c;

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const char *entry = arena_fmt(a, "%s%s%s", ENTRY, SHORT, names).p;

        c = begin(entry, NULL, cases[i].notice);
        assert_continues(c, 200,
                         arena_fmt(a,
                                   "{\"issues\":[{\"key\":\"OPS-7\",\"fields\":{\"status\":{"
                                   "\"statusCategory\":{\"key\":\"%s\"}}}}]}",
                                   cases[i].category)
                             .p);
        assert_string_equal(case_request(c), "PUT " API "/issue/OPS-7" HEADERS SHORT_FIELDS);
        if (cases[i].id == NULL) {
            assert_sent(c, 204, "");
        } else {
            assert_continues(c, 204, "");
            assert_string_equal(case_request(c), "GET " API "/issue/OPS-7/transitions" HEADERS);
            assert_continues(c, 200, TRANSITIONS);
            assert_string_equal(case_request(c),
                                arena_fmt(a,
                                          "POST " API "/issue/OPS-7/transitions" HEADERS
                                          "{\"transition\":{\"id\":\"%s\"}}\n",
                                          cases[i].id)
                                    .p);
            assert_sent(c, 204, "");
        }
        case_free(c);
    }
    arena_free(a);
}

static void no_transition_is_made_without_a_name_or_a_status(void **state UNUSED)
{
    struct integration_case *c = begin(ENTRY "}", NULL, CASE_RESOLVED);

    assert_continues(c, 200, FOUND("new"));
    assert_sent(c, 204, "");
    case_free(c);
    c = begin(ENTRY ", resolve_transition: Close}", NULL, CASE_RESOLVED);
    assert_continues(c, 200, "{\"issues\":[{\"key\":\"OPS-7\",\"fields\":{}}]}");
    assert_sent(c, 204, "");
    case_free(c);
    c = begin(ENTRY ", resolve_transition: Close}", NULL, CASE_RESOLVED);
    assert_continues(c, 200, "{\"issues\":[{\"key\":\"OPS-7\"}]}");
    assert_sent(c, 204, "");
    case_free(c);
}

static void issue_key_is_escaped_in_the_url(void **state UNUSED)
{
    struct integration_case *c = begin(ENTRY "}", NULL, CASE_FIRING);

    assert_continues(c, 200, "{\"issues\":[{\"key\":\"../../x?y#z\\r\\n\"}]}");
    assert_str_eq(c->send.url, API "/issue/..%2F..%2Fx%3Fy%23z%0D%0A");
    assert_gives_up(
        c, 404, "no", "clientError",
        "failed to PUT request to \"issue/../../x?y#z\\r\\n\": unexpected status code 404: no");
    case_free(c);
}

/* ---- failures ---- */

#define LOOK_UP "failed to look up existing issues: "
#define NO_JSON "Jira returned a response in an unexpected format"

static void search_failures_are_classified(void **state UNUSED)
{
    static const struct sending g = {"jira", ENTRY "}", NULL, NULL};
    static const struct response_row cases[] = {
        {400, "bad JQL", VERDICT_GIVE_UP, "clientError",
         LOOK_UP "HTTP request to JIRA API: unexpected status code 400: bad JQL"},
        {401, "", VERDICT_GIVE_UP, "authError",
         LOOK_UP "HTTP request to JIRA API: unexpected status code 401"},
        {302, "", VERDICT_GIVE_UP, "other",
         LOOK_UP "HTTP request to JIRA API: unexpected status code 302"},
        {429, "", VERDICT_RETRY, "rateLimited",
         LOOK_UP "HTTP request to JIRA API: unexpected status code 429"},
        {503, "x", VERDICT_RETRY, "serverError",
         LOOK_UP "HTTP request to JIRA API: unexpected status code 503: x"},
        {200, "", VERDICT_GIVE_UP, "other", LOOK_UP NO_JSON},
        {200, "<html>", VERDICT_GIVE_UP, "other", LOOK_UP NO_JSON},
        {200, "[]", VERDICT_GIVE_UP, "other", LOOK_UP NO_JSON},
        {200, "{} x", VERDICT_GIVE_UP, "other", LOOK_UP NO_JSON},
        {200, "{\"issues\":{}}", VERDICT_GIVE_UP, "other", LOOK_UP NO_JSON},
        {200, "{\"issues\":[1]}", VERDICT_GIVE_UP, "other", LOOK_UP NO_JSON},
        {200, "{\"issues\":[null]}", VERDICT_GIVE_UP, "other", LOOK_UP NO_JSON},
        {200, "{\"issues\":[{\"key\":7}]}", VERDICT_GIVE_UP, "other", LOOK_UP NO_JSON},
        {200, "{\"issues\":[{\"key\":\"\"}]}", VERDICT_GIVE_UP, "other", LOOK_UP NO_JSON},
        {200, "{\"issues\":[{\"key\":\"..\"}]}", VERDICT_GIVE_UP, "other", LOOK_UP NO_JSON},
        {200, "{\"issues\":[{\"key\":\"A-1\",\"fields\":[]}]}", VERDICT_GIVE_UP, "other",
         LOOK_UP NO_JSON},
        {200, "{\"issues\":[{\"key\":\"A-1\",\"fields\":{\"status\":\"x\"}}]}", VERDICT_GIVE_UP,
         "other", LOOK_UP NO_JSON},
        {200, "{\"issues\":[{\"key\":\"A-1\",\"fields\":{\"status\":{\"statusCategory\":[]}}}]}",
         VERDICT_GIVE_UP, "other", LOOK_UP NO_JSON},
        {200,
         "{\"issues\":[{\"key\":\"A-1\",\"fields\":{\"status\":{\"statusCategory\":{\"key\":1}}}}]"
         "}",
         VERDICT_GIVE_UP, "other", LOOK_UP NO_JSON},
        {200, "{\"ISSUES\":[]}", VERDICT_NEXT, NULL, NULL},
    };

    assert_responses(&g, cases, ARRAY_SIZE(cases));
}

static void failures_after_the_search_are_classified(void **state UNUSED)
{
    struct integration_case *c = begin(ENTRY ", reopen_transition: 'Re\"open'}", NULL, CASE_FIRING);

    assert_continues(c, 200, NONE);
    assert_gives_up(
        c, 400, "{\"errors\":{}}", "clientError",
        "failed to POST request to \"issue\": unexpected status code 400: {\"errors\":{}}");
    assert_response(
        c, &(struct response_row){500, "", VERDICT_RETRY, "serverError",
                                  "failed to POST request to \"issue\": unexpected status code "
                                  "500"});
    assert_int_equal(case_build(c, c->call.notice), 0); /* A retry starts again with the search. */
    assert_true(str_ends(c->send.url, STR("/search")));
    assert_continues(c, 200, FOUND("done"));
    assert_response(
        c, &(struct response_row){429, "", VERDICT_RETRY, "rateLimited",
                                  "failed to PUT request to \"issue/OPS-7\": unexpected status "
                                  "code 429"});
    assert_continues(c, 204, "");
    assert_response(c, &(struct response_row){500, "x", VERDICT_RETRY, "serverError",
                                              "unexpected status code 500: x"});
    assert_gives_up(c, 200, TRANSITIONS, "other", "can't find transition Re\"open for issue OPS-7");
    assert_gives_up(c, 200, "{}", "other", "can't find transition Re\"open for issue OPS-7");
    assert_gives_up(c, 200, "{\"transitions\":[{\"id\":1,\"name\":\"x\"}]}", "other", NO_JSON);
    assert_gives_up(c, 200, "{\"transitions\":7}", "other", NO_JSON);
    assert_gives_up(c, 200, "", "other", NO_JSON);
    assert_continues(c, 200, "{\"transitions\":[null,{\"name\":\"Re\\\"open\",\"id\":\"\\\"x\"}]}");
    assert_str_eq(case_body(c), "{\"transition\":{\"id\":\"\\\"x\"}}\n");
    assert_gives_up(c, 409, "", "clientError", "unexpected status code 409");
    assert_response(c, &(struct response_row){503, "", VERDICT_RETRY, "serverError",
                                              "unexpected status code 503"});
    case_free(c);
}

static void only_the_search_is_retried_without_a_response(void **state UNUSED)
{
    struct integration_case *c = begin(ENTRY "}", NULL, CASE_FIRING);

    assert_int_equal(case_connect_failure(c).verdict, VERDICT_RETRY);
    assert_continues(c, 200, NONE);
    assert_int_equal(case_connect_failure(c).verdict, VERDICT_GIVE_UP);
    case_free(c);
}

static void template_errors_are_reported(void **state UNUSED)
{
    static const struct {
        const char *more, *error;
    } cases[] = {
        {", summary: '{{ .A }}', priority: '{{ .B }}'}",
         "summary template: template: :1:3: executing \"\" "
         "at <.A>: can't evaluate field A in type "
         "*template.Data"},
        {", description: '{{ .A }}', labels: ['{{ .B }}']}",
         "description template: template: :1:3: executing \"\" at <.A>: can't evaluate field A in "
         "type "
         "*template.Data"},
        {", labels: [x, '{{ .A }}'], priority: '{{ .B }}'}",
         "labels[1] template: template: :1:3: executing \"\" at <.A>: can't evaluate field A in "
         "type "
         "*template.Data"},
        {", priority: '{{ .A }}'}", "priority template: template: :1:3: executing \"\" at <.A>: "
                                    "can't evaluate field A in type "
                                    "*template.Data"},
        {", fields: {x: ['{{ .A }}']}, description: '{{ .B }}'}",
         "fields template: template: :1:3: executing \"\" at <.A>: can't evaluate field A in type "
         "*template.Data"},
    };
    struct arena *a = arena_new(0);

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_case *c =
            begin(arena_fmt(a, "%s%s", ENTRY, cases[i].more).p, NULL, CASE_FIRING);

        assert_true(c->call.ignored_error.n > 0);
        assert_true(str_ends(str_from(cases[i].error), c->call.ignored_error));
        assert_continues(c, 200, NONE); /* The issue is created without the failed field. */
        case_free(c);
    }

    struct integration_case *nan = begin(ENTRY ", fields: {x: .nan}}", NULL, CASE_FIRING);

    assert_gives_up(nan, 200, NONE, "other",
                    "failed to POST request to \"issue\": json: unsupported value: NaN");
    case_free(nan);
    assert_request_not_built(
        &(struct sending){"jira",
                          "{api_url: '" API "', project: '{{ .A }}', issue_type: '{{ .B }}'}", NULL,
                          NULL},
        0,
        LOOK_UP
        "invalid project template or value: template: :1:3: executing \"\" at <.A>: can't evaluate "
        "field A in type *template.Data");
    arena_free(a);
}

static void api_v3_requires_a_json_description(void **state UNUSED)
{
    struct integration_case *c =
        begin("{api_url: 'https://jira/rest/api/3', project: P, issue_type: T}", NULL, CASE_FIRING);

    assert_gives_up(c, 200, NONE, "other", "description template: invalid JSON for API v3");
    case_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_issue_is_searched_for),
        cmocka_unit_test(jira_cloud_uses_the_v3_search_endpoint),
        cmocka_unit_test(project_name_is_escaped_in_jql),
        cmocka_unit_test(issues_are_created),
        cmocka_unit_test(every_option_is_used),
        cmocka_unit_test(rejected_priority_is_omitted),
        cmocka_unit_test(long_json_description_drops_alerts),
        cmocka_unit_test(status_410_switches_to_the_cloud_search_endpoint),
        cmocka_unit_test(cloud_search_finds_a_newly_created_issue),
        cmocka_unit_test(long_fields_are_truncated),
        cmocka_unit_test(length_is_counted_in_utf16_code_units),
        cmocka_unit_test(large_group_is_sent_up_to_the_size_limit),
        cmocka_unit_test(no_issue_is_created_for_a_resolved_group),
        cmocka_unit_test(issues_are_updated),
        cmocka_unit_test(an_issue_is_reopened_or_resolved),
        cmocka_unit_test(no_transition_is_made_without_a_name_or_a_status),
        cmocka_unit_test(issue_key_is_escaped_in_the_url),
        cmocka_unit_test(search_failures_are_classified),
        cmocka_unit_test(failures_after_the_search_are_classified),
        cmocka_unit_test(only_the_search_is_retried_without_a_response),
        cmocka_unit_test(template_errors_are_reported),
        cmocka_unit_test(api_v3_requires_a_json_description),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
