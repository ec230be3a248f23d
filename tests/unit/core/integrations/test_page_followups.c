/* Tests the follow-ups that are sent after a page when the incident is acknowledged, reassigned or
 * resolved. Services with their own paging get the matching API action, with the deduplication key
 * of the original page. */
#include "tests/lib/integration_asserts.h"

#define PAGE_KEY "9f86d081884c7d659a2feaa0c55ad015"

static const struct str sites[] = {STR_INIT("ams1")};

static struct notice_page page_of(enum notice_event event)
{
    struct notice_page p = {.event = event,
                            .incident = STR("a844be45d77a7a480646b82b"),
                            .title = STR("HighLatency"),
                            .team = STR("web"),
                            .affected_sites = sites,
                            .affected_sites_n = 1,
                            .by = event == NOTICE_ACKNOWLEDGED ? STR("ann") : STR_EMPTY,
                            .reason = STR("step"),
                            .dedup_key = STR(PAGE_KEY),
                            .severity = STR("critical")};

    if (event != NOTICE_PAGE) {
        p.dedup_key = STR("another");
        p.key = STR(PAGE_KEY);
    }
    return p;
}

/* The expected request content for each integration when the event is a page, an acknowledgement, a
 * replacement by another page, a reassignment and a resolution. */
static const struct {
    const char *kind, *entry;
    const char *want[NOTICE_RESOLVED + 1];
} rows[] = {
#define PAGERDUTY(key, type, what) "\"" key "\":\"" PAGE_KEY "\",\"" type "\":\"" what "\""
#define V2(what) PAGERDUTY("dedup_key", "event_action", what)
#define V1(what) PAGERDUTY("incident_key", "event_type", what)
#define VICTOROPS(type) "\"entity_id\":\"" PAGE_KEY "\",\"message_type\":\"" type "\""
#define OPSGENIE(what) \
    "POST https://api.opsgenie.com/v2/alerts/" PAGE_KEY "/" what "?identifierType=alias\n"
#define CANCEL_PATH "/receipts/cancel_by_tag/a844be45d77a7a480646b82b-"
#define TITLE(text) "\"title\":\"" text "HighLatency at ams1\""
    {"pagerduty",
     "{routing_key: k}",
     {V2("trigger"), V2("acknowledge"), V2("resolve"), V2("resolve"), V2("resolve")}},
    {"pagerduty",
     "{service_key: k}",
     {V1("trigger"), V1("acknowledge"), V1("resolve"), V1("resolve"), V1("resolve")}},
    {"opsgenie",
     "{api_key: k}",
     {"\"alias\":\"" PAGE_KEY "\"", OPSGENIE("acknowledge"), OPSGENIE("close"), OPSGENIE("close"),
      OPSGENIE("close")}},
    {"victorops",
     "{api_key: k, routing_key: r}",
     {VICTOROPS("CRITICAL"), VICTOROPS("ACKNOWLEDGEMENT"), VICTOROPS("RECOVERY"),
      VICTOROPS("RECOVERY"), VICTOROPS("RECOVERY")}},
    {"slack",
     "{api_url: 'http://s/', channel: '#x'}",
     {TITLE("web: "), TITLE("Acknowledged by ann: "), TITLE("Replaced by a new page: "),
      TITLE("Reassigned to web: "), TITLE("Resolved: ")}},
    {"msteamsv2",
     "{webhook_url: 'http://t/'}",
     {"\"Attention\"", "\"Warning\"", "\"Warning\"", "\"Warning\"", "\"Good\""}},
    {"pushover",
     "{user_key: u, token: t}",
     {"priority=2", CANCEL_PATH, CANCEL_PATH, CANCEL_PATH, CANCEL_PATH}},
    {"twilio",
     "{account_sid: a, secret: s, to: '+49170', from: x}",
     {"Body=web%3A+HighLatency+at+ams1%0ALatency+is+high",
      "Body=Acknowledged+by+ann%3A+HighLatency+at+ams1", "Body=Replaced+by+a+new+page%3A+",
      "Body=Reassigned+to+web%3A+", "Body=Resolved%3A+HighLatency+at+ams1"}},
    {"webhook",
     "{url: 'http://w/'}",
     {"\"event\":\"page\"", "\"status\":\"acknowledged\"", "\"event\":\"replaced\"",
      "\"event\":\"reassigned\"", "\"key\":\"" PAGE_KEY "\""}},
};

static void each_event_maps_to_the_matching_service_action(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        for (int event = NOTICE_PAGE; event <= NOTICE_RESOLVED; event++) {
            struct integration_case *c = case_new(rows[i].kind, rows[i].entry, NULL);
            struct notice n =
                *case_notice(c, event == NOTICE_RESOLVED ? CASE_RESOLVED : CASE_FIRING);
            struct notice_page page = page_of((enum notice_event)event);
            const char *request;

            n.page = &page;
            n.resolved = event > NOTICE_ACKNOWLEDGED;
            assert_int_equal(case_build(c, &n), 0);
            request = case_request(c);
            if (strstr(request, rows[i].want[event]) == NULL)
                fail_msg("%s is not in %s", rows[i].want[event], request);
            case_free(c);
        }
    }
}

/* An acknowledgement first cancels the repeating emergency notification, so that the phone stops
 * ringing. The follow-up message is sent afterward. */
static void pushover_emergency_is_canceled_before_the_follow_up(void **state)
{
    struct integration_case *c = case_new("pushover", "{user_key: u, token: t}", NULL);
    struct notice n = *case_notice(c, CASE_FIRING);
    struct notice_page page = page_of(NOTICE_PAGE);
    char tag[64] = "";
    const char *at;

    (void)state;
    n.page = &page;
    page.target = STR("ann/push");
    assert_int_equal(case_build(c, &n), 0);
    at = strstr(case_request(c), "&tags=");
    assert_non_null(at);
    assert_int_equal(sscanf(at, "&tags=%60[^&]", tag), 1);
    page.event = NOTICE_ACKNOWLEDGED;
    assert_int_equal(case_build(c, &n), 0);
    assert_non_null(strstr(case_request(c), tag));
    assert_non_null(strstr(case_request(c), "\n\ntoken=t"));
    assert_int_equal(case_answer(c, 503, "", "").verdict, VERDICT_RETRY);
    assert_int_equal(case_answer(c, 404, "", "{\"status\":0}").verdict, VERDICT_NEXT);
    assert_non_null(strstr(case_request(c), "messages.json?"));
    assert_non_null(strstr(case_request(c), "priority=0"));
    assert_int_equal(case_answer(c, 200, "", "{\"status\":1}").verdict, VERDICT_SENT);
    case_free(c);
}

static void follow_ups_use_the_address_of_the_page(void **state)
{
#define BY_TEAM "'to-{{ .Incident.Team }}'"
    static const char *const cases[][2] = {
        {"pagerduty", "{routing_key: " BY_TEAM "}"},
        {"pagerduty", "{service_key: " BY_TEAM "}"},
        {"opsgenie", "{api_key: " BY_TEAM "}"},
        {"victorops", "{api_key: k, routing_key: " BY_TEAM "}"},
        {"pushover", "{user_key: u, token: " BY_TEAM "}"},
        {"jira", "{api_url: 'http://j/rest/api/2', issue_type: Bug, project: " BY_TEAM "}"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_case *c = case_new(cases[i][0], cases[i][1], NULL);
        struct notice n = *case_notice(c, CASE_FIRING);
        struct notice_page page = page_of(NOTICE_PAGE);
        char address[64];

        n.page = &page;
        assert_int_equal(case_build(c, &n), 0);
        (void)snprintf(address, sizeof(address), STR_FMT, STR_ARG(c->call.address));
        page = page_of(NOTICE_RESOLVED);
        page.team = STR("db");
        page.address = str_from(address);
        n.resolved = true;
        assert_int_equal(case_build(c, &n), 0);
        assert_non_null(strstr(case_request(c), "to-web"));
        case_free(c);
    }
}

static void firing_again_notice_is_not_an_emergency(void **state)
{
    struct integration_case *c = case_new("pushover", "{user_key: u, token: t}", NULL);
    struct notice n = *case_notice(c, CASE_FIRING);
    struct notice_page page = page_of(NOTICE_REOPENED);

    (void)state;
    n.page = &page;
    page.reason = STR("firing_again");
    page.by = STR("ann");
    assert_int_equal(case_build(c, &n), 0);
    assert_int_equal(case_answer(c, 200, "", "{\"status\":1}").verdict, VERDICT_NEXT);
    assert_non_null(strstr(case_request(c), "priority=1"));
    assert_non_null(strstr(case_request(c), "is+firing+again.+It+is+still+acknowledged+by+ann."));
    case_free(c);
}

/* The request names the user who acknowledged, because Opsgenie would otherwise attribute the
 * action to tocsin. */
static void opsgenie_ack_includes_the_user_and_comment(void **state)
{
    struct integration_case *c = case_new("opsgenie", "{api_key: k}", NULL);
    struct notice n = *case_notice(c, CASE_FIRING);
    struct notice_page page = page_of(NOTICE_ACKNOWLEDGED);

    (void)state;
    n.page = &page;
    page.comment = STR("on it");
    assert_int_equal(case_build(c, &n), 0);
    assert_non_null(strstr(case_request(c), ",\"user\":\"ann\",\"note\":\"on it\"}"));
    case_free(c);
}

/* A page fills in the service's native fields, such as severity, source and details. */
static void page_fills_in_the_native_fields_of_the_service(void **state)
{
    static const struct {
        const char *kind, *entry, *want[4];
    } cases[] = {
        {"pagerduty",
         "{routing_key: k}",
         {"\"source\":\"ams1\",\"severity\":\"critical\",\"class\":\"HighLatency\"",
          "\"group\":\"web\"", "\"since\":\"1 Jan 00:00 UTC\"", "\"team\":\"web\""}},
        {"pagerduty",
         "{routing_key: k, source: s, severity: info, details: {since: long}}",
         {"\"source\":\"s\",\"severity\":\"info\"", "\"since\":\"long\""}},
        {"opsgenie",
         "{api_key: k}",
         {"\"priority\":\"P1\"", "\"sites\":\"ams1\"", "\"instance\":\"web-1\""}},
        {"slack",
         "{api_url: 'http://s/'}",
         {"{\"title\":\"Severity\",\"value\":\"critical\",\"short\":true}",
          "\"text\":\"Latency is high (web-1)\\n\\u003chttps://runbooks.",
          "\"url\":\"http://g/#/incidents/a844\"", "\"footer\":\"Incident a844be45\""}},
        {"mattermost", "{webhook_url: 'http://m/'}", {"{\"title\":\"Step\",\"value\":\"1\""}},
        {"rocketchat", "{token: t, token_id: i}", {"\"title\":\"Started\"", "\"color\":\"red\""}},
        {"pushover", "{user_key: u, token: t}", {"url_title=Open+the+incident"}},
        {"email",
         "{to: a@b, from: a@b, smarthost: 'h:25'}",
         {"text/plain",
          "Latency is high (web-1)\r\n"
          "Severity: critical. Started 1 Jan 00:00 UTC. Step 1.",
          "text/html"}},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_case *c = case_new(cases[i].kind, cases[i].entry, NULL);
        struct notice n = *case_notice(c, CASE_FIRING);
        struct notice_page page = page_of(NOTICE_PAGE);
        const char *request;

        page.opened_wall_ms = INT64_C(1767225600000);
        page.url = STR("http://g/#/incidents/a844");
        n.page = &page;
        assert_int_equal(case_build(c, &n), 0);
        request = case_request(c);
        for (size_t k = 0; k < ARRAY_SIZE(cases[i].want) && cases[i].want[k] != NULL; k++) {
            if (strstr(request, cases[i].want[k]) == NULL)
                fail_msg("%s is not in %s", cases[i].want[k], request);
        }
        case_free(c);
    }
}

/* If the user configures the text, no default fields or buttons are added. */
static void page_with_custom_text_has_no_default_fields(void **state)
{
    struct integration_case *c = case_new("slack", "{api_url: 'http://s/', text: mine}", NULL);
    struct notice n = *case_notice(c, CASE_FIRING);
    struct notice_page page = page_of(NOTICE_PAGE);

    (void)state;
    page.url = STR("http://g/");
    n.page = &page;
    assert_int_equal(case_build(c, &n), 0);
    assert_false(str_contains(case_body(c), STR("\"fields\"")));
    assert_false(str_contains(case_body(c), STR("\"actions\"")));
    case_free(c);
}

/* A page is rejected if its address uses a contact that the user does not have, because it would
 * otherwise go to the receiver's default destination. */
static void page_is_rejected_if_the_user_lacks_the_contact(void **state)
{
    static const struct label email[] = {{STR_INIT("email"), STR_INIT("ann@example.org")}};
    static const struct user ann = {STR_INIT("ann"), {email, 1}};
    static const struct {
        const char *kind, *entry;
        bool is_sent;
    } cases[] = {
        {"slack", "{api_url: 'http://s/', channel: '{{ .User.slack }}'}", false},
        {"slack", "{api_url: 'http://s/', channel: '#x', text: 'Call {{ .User.phone }}'}", true},
        {"webhook", "{url: 'http://w/{{ .User.phone }}'}", false},
        {"webhook", "{url: 'http://w/', payload: {to: '{{ .User.phone }}'}}", false},
        {"webhook", "{url: 'http://w/', payload: {to: '{{ .User.email }}'}}", true},
        {"email", "{to: '{{ .User.mail }}', from: a@b, smarthost: 'h:25'}", false},
        {"email", "{to: '{{ .User.email }}', from: a@b, smarthost: 'h:25'}", true},
        {"pushover", "{user_key: '{{ .User.pushover }}', token: t}", false},
        {"request", "{url: 'http://g/', form: {to: '{{ .User.phone }}'}}", false},
        {"telegram", "{bot_token: t, chat_id: 1, message: '{{ .User.phone }}'}", true},
        {"twilio", "{account_sid: a, secret: s, from: x, to: '{{ .User.phone }}'}", false},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_case *c = case_new(cases[i].kind, cases[i].entry, NULL);
        struct notice n = *case_notice(c, CASE_FIRING);
        struct notice_page page = page_of(NOTICE_PAGE);
        int r;

        n.page = &page;
        n.user = &ann;
        r = case_build(c, &n);
        if ((r == 0) != cases[i].is_sent)
            fail_msg("%s: %d %s", cases[i].entry, r, c->err.text);
        if (r < 0 && strstr(c->err.text, "user ann has no contact ") == NULL)
            fail_msg("%s: %s", cases[i].entry, c->err.text);
        case_free(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_event_maps_to_the_matching_service_action),
        cmocka_unit_test(pushover_emergency_is_canceled_before_the_follow_up),
        cmocka_unit_test(follow_ups_use_the_address_of_the_page),
        cmocka_unit_test(firing_again_notice_is_not_an_emergency),
        cmocka_unit_test(opsgenie_ack_includes_the_user_and_comment),
        cmocka_unit_test(page_fills_in_the_native_fields_of_the_service),
        cmocka_unit_test(page_with_custom_text_has_no_default_fields),
        cmocka_unit_test(page_is_rejected_if_the_user_lacks_the_contact),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
