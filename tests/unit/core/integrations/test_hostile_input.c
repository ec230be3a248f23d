/* Tests injection attempts through label values, in every templated field of the integrations that
 * open incidents. Each request must still parse and have the same structure as with a harmless
 * label. */
#include "tests/lib/integration_asserts.h"
#include "tests/lib/test.h"

#include "common/core/integrations/message_url.h"

static const char *const pieces[] = {
    "\"",
    "\\",
    "\\\"",
    "'",
    "`",
    "\r\n",
    "\r\nX-Evil: 1\r\n\r\n",
    "\n",
    "\t",
    "\x01",
    "\x1b[31m",
    "\x7f",
    "\xff",
    "\xc3",
    "\xed\xa0\x80",
    "\xf4\x90\x80\x80",
    "\xe2\x80\xa8",
    "\xef\xbb\xbf",
    "\xe2\x80\xae",
    "<script>alert(1)</script>",
    "</textarea><!--",
    "&amp;&lt;",
    "{{ .Status }}",
    "{{",
    "}}",
    "{{ template \"x\" }}",
    "%00%0a%",
    "%s%n",
    "../../..",
    "/",
    "?a=b&c=d#e",
    "@evil.example",
    ":80",
    "${x}",
    "$(id)",
    "*bold* _x_",
    "\" OR project = \"SECRET",
    "\" or 1=1 order by key --",
    "\\\" and x=\\\"",
    "};alert(1);{",
    "]]>",
    "a, b; c|d",
    "- list\n- items",
    "a: b\nc: d",
    "[1, 2",
    "{\"a\":1}",
    "&a [*a]",
    "!!binary x",
    "|\n x",
    "🔥e\xcc\x81延",
};

/* Every templated string field is set to the hostile label. Payloads and details are tested
 * separately, because their structure is allowed to vary. */
#define X "'{{ .CommonLabels.x }}'"
static const struct {
    const char *kind, *entry;
} texts[] = {
    {"webhook", "{url: 'http://x'}"},
    {"incidentio", "{url: 'http://x', alert_source_token: T}"},
    {"pagerduty",
     "{routing_key: " X ", client: " X ", client_url: " X ", description: " X ", source: " X
     ", severity: " X ", class: " X ", component: " X ", group: " X ", images: [{src: " X
     ", alt: " X ", href: " X "}], links: [{href: " X ", text: " X "}], details: {firing: 1, "
     "resolved: 1, num_firing: 1, num_resolved: 1}}"},
    {"pagerduty", "{service_key: " X ", client: " X ", client_url: " X ", description: " X
                  ", details: {firing: 1, resolved: 1, num_firing: 1, num_resolved: 1}}"},
    {"opsgenie", "{api_key: K, message: " X ", description: " X ", source: " X ", entity: " X
                 ", note: " X ", priority: " X ", details: {a: " X "}, responders: [{id: " X
                 ", name: " X ", username: " X ", type: 'u{{ .CommonLabels.x }}'}]}"},
    {"victorops",
     "{api_key: K, routing_key: " X ", message_type: " X ", state_message: " X
     ", entity_display_name: " X ", monitoring_tool: " X ", custom_fields: {a: " X "}}"},
    {"jira", "{api_url: 'https://jira/rest/api/2', project: " X ", issue_type: " X ", summary: " X
             ", description: " X ", labels: [" X ", b], priority: " X "}"},
};

static const struct {
    const char *kind, *entry;
} values[] = {
    {"webhook", "{url: 'http://x', payload: " X "}"},
    {"webhook", "{url: 'http://x', payload: {a: " X ", " X ": [" X "]}}"},
    {"pagerduty", "{routing_key: R, details: {a: " X ", b: {" X ": " X "}}}"},
    {"pagerduty", "{service_key: R, details: {a: " X ", b: {" X ": " X "}}}"},
    {"jira", "{api_url: 'https://jira/rest/api/2', project: P, issue_type: T, description: '', "
             "fields: {a: " X ", b: {" X ": " X "}}}"},
};

/* Appends the structure of a JSON value, which consists of its keys, its array elements and the
 * types of its scalars, but not their values. */
static void add_shape(struct buf *b, struct json_object *o)
{
    switch (json_object_get_type(o)) {
    case json_type_object:
        buf_add_char(b, '{');
        json_object_object_foreach(o, key, value)
        {
            buf_add_fmt(b, "%s:", key);
            add_shape(b, value);
        }
        buf_add_char(b, '}');
        break;
    case json_type_array:
        buf_add_char(b, '[');
        for (size_t i = 0; i < json_object_array_length(o); i++)
            add_shape(b, json_object_array_get_idx(o, i));
        buf_add_char(b, ']');
        break;
    default:
        buf_add_fmt(b, "%s,", json_type_to_name(json_object_get_type(o)));
    }
}

static struct json_object *parse_body(const struct integration_case *c)
{
    struct json_object *o = NULL;
    struct err err = {0};

    if (json_parse(case_body(c), (struct json_opt){0}, &o, &err) < 0)
        fail_msg(STR_FMT ": %s", STR_ARG(case_body(c)), err.text);
    return o;
}

static void assert_url_is_escaped(struct str url)
{
    for (size_t i = 0; i < url.n; i++)
        assert_true((uint8_t)url.p[i] > 0x20 && (uint8_t)url.p[i] < 0x7f);
    assert_int_equal(str_find_char(url, '#'), url.n);
}

/* Returns a notice whose label x contains the piece. Form 0 is the piece alone, 1 puts it at the
 * end, 2 puts it at the start, and 3 puts it twice in the middle. */
static const struct notice *hostile_notice(struct integration_case *c, const char *piece,
                                           size_t form)
{
    const char *before = form == 1 || form == 3 ? "a" : "", *after = form >= 2 ? "z" : "";
    const char *pairs[] = {
        "x", arena_fmt(c->arena, "%s%s%s%s", before, piece, form == 3 ? piece : "", after).p, NULL};

    return notice_of(c, pairs);
}

static struct str shape_of(struct integration_case *c)
{
    struct json_object *o = parse_body(c);
    struct str ret;
    struct buf b;

    buf_init(&b, 0);
    add_shape(&b, o);
    ret = arena_str(c->arena, buf_str(&b));
    buf_clear(&b);
    json_object_put(o);
    return ret;
}

static void requests_keep_their_shape(void **state UNUSED)
{
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        struct integration_case *c = case_new(texts[i].kind, texts[i].entry, NULL);
        struct str first, second = STR_EMPTY, url;
        bool jira = strcmp(texts[i].kind, "jira") == 0;

        assert_int_equal(case_build(c, hostile_notice(c, "harmless", 0)), 0);
        first = shape_of(c);
        url = url_authority(c->send.url);
        if (jira) {
            assert_int_equal(case_answer(c, 200, "", "{}").verdict, VERDICT_NEXT);
            second = shape_of(c);
        }
        for (size_t k = 0; k < ARRAY_SIZE(pieces) * 4; k++) {
            if (case_build(c, hostile_notice(c, pieces[k / 4], k % 4)) != 0)
                fail_msg("%s: %s", texts[i].kind, c->err.text);
            assert_url_is_escaped(c->send.url);
            assert_true(str_eq(url_authority(c->send.url), url));
            if (!str_eq(shape_of(c), first))
                fail_msg("%s %s: " STR_FMT, texts[i].kind, pieces[k / 4], STR_ARG(case_body(c)));
            if (!jira)
                continue;
            assert_int_equal(case_answer(c, 200, "", "{}").verdict, VERDICT_NEXT);
            assert_true(str_eq(shape_of(c), second));
        }
        case_free(c);
    }
}

static void payloads_and_details_are_always_valid_json(void **state UNUSED)
{
    for (size_t i = 0; i < ARRAY_SIZE(values); i++) {
        struct integration_case *c = case_new(values[i].kind, values[i].entry, NULL);

        for (size_t k = 0; k < ARRAY_SIZE(pieces) * 4; k++) {
            if (case_build(c, hostile_notice(c, pieces[k / 4], k % 4)) != 0)
                fail_msg("%s: %s", values[i].kind, c->err.text);
            if (strcmp(values[i].kind, "jira") == 0)
                assert_int_equal(case_answer(c, 200, "", "{}").verdict, VERDICT_NEXT);
            json_object_put(parse_body(c));
        }
        case_free(c);
    }
}

/* The quoted project name in a Jira query never contains an unescaped quote. */
static void jira_queries_stay_correctly_quoted(void **state UNUSED)
{
    static const struct str head = STR_INIT("statusCategory != Done and project=\"");
    static const struct str tail = STR_INIT("\" and labels=\"ALERT{" SENDING_HASH
                                            "}\" order by status ASC,resolutiondate DESC");
    struct integration_case *c = case_new(
        "jira", "{api_url: 'https://jira/rest/api/2', project: " X ", issue_type: T}", NULL);

    for (size_t k = 0; k < ARRAY_SIZE(pieces) * 4; k++) {
        struct json_object *o;
        struct str jql = STR_EMPTY, middle;

        assert_int_equal(case_build(c, hostile_notice(c, pieces[k / 4], k % 4)), 0);
        o = parse_body(c);
        assert_int_equal(json_get_str(o, "jql", &jql, NULL), 0);
        assert_true(str_starts(jql, head) && str_ends(jql, tail));
        middle = str_sub(jql, head.n, jql.n - tail.n);
        for (size_t i = 0; i < middle.n; i++) {
            assert_true(middle.p[i] != '"' && (uint8_t)middle.p[i] >= 0x20);
            if (middle.p[i] == '\\')
                assert_true(++i < middle.n);
        }
        json_object_put(o);
    }
    case_free(c);
}

/* A Pushover request has exactly the expected parameters, each of them once. */
static void pushover_parameters_cannot_be_injected(void **state UNUSED)
{
    static const char *const names[] = {
        "device=", "expire=", "html=",  "message=", "priority=",  "retry=",
        "sound=",  "title=",  "token=", "url=",     "url_title=", "user="};
    struct integration_case *c =
        case_new("pushover",
                 "{token: " X ", user_key: " X ", title: " X
                 ", message: '<b>{{ .CommonLabels.x }}</b>', url: " X ", url_title: " X
                 ", device: " X ", sound: " X ", priority: " X ", html: true}",
                 NULL);

    for (size_t k = 0; k < ARRAY_SIZE(pieces) * 4; k++) {
        struct str rest, piece;
        size_t n = 0;

        assert_int_equal(case_build(c, hostile_notice(c, pieces[k / 4], k % 4)), 0);
        assert_url_is_escaped(c->send.url);
        assert_true(str_starts(c->send.url, STR("https://api.pushover.net/1/messages.json?")));
        rest = str_sub(c->send.url, str_find_char(c->send.url, '?') + 1, c->send.url.n);
        for (; str_split(&rest, '&', &piece); n++)
            assert_true(n < ARRAY_SIZE(names) && str_starts(piece, str_from(names[n])));
        assert_int_equal(n, ARRAY_SIZE(names));
        /* The only markup in the message comes from the configuration. */
        assert_false(str_contains(c->send.url, STR("message=%3Cb%3E%3C")));
        assert_int_equal(case_body(c).n, 0);
    }
    case_free(c);
}

/* A hostile value reaches the service unchanged in fields where it cannot affect the structure. */
static void hostile_values_arrive_unchanged(void **state UNUSED)
{
#define EVIL "'{{ .CommonAnnotations.evil }}'"
#define FIXED "details: {firing: 1, resolved: 1, num_firing: 1, num_resolved: 1}"
    static const struct sending cases[] = {
        {"webhook", "{url: 'http://x'}", NULL, NULL},
        {"incidentio", "{url: 'http://x', alert_source_token: T}", NULL, NULL},
        {"pagerduty",
         "{routing_key: " EVIL ", client: " EVIL ", client_url: " EVIL
         ", description: d, source: 's{{ .CommonAnnotations.evil }}', severity: " EVIL
         ", class: " EVIL ", component: " EVIL ", group: " EVIL ", images: [{src: " EVIL
         ", alt: " EVIL ", href: " EVIL "}], links: [{href: " EVIL ", text: " EVIL "}], " FIXED "}",
         NULL, NULL},
        {"pagerduty",
         "{service_key: " EVIL ", client: " EVIL ", client_url: " EVIL ", description: d, " FIXED
         "}",
         NULL, NULL},
        {"opsgenie",
         "{api_key: K, message: m, description: " EVIL ", source: " EVIL ", entity: " EVIL
         ", note: " EVIL ", priority: " EVIL ", details: {a: " EVIL "}, responders: [{id: " EVIL
         ", name: " EVIL ", username: " EVIL ", type: user}]}",
         NULL, NULL},
        {"victorops",
         "{api_key: K, routing_key: r, state_message: " EVIL ", entity_display_name: " EVIL
         ", monitoring_tool: " EVIL ", custom_fields: {a: " EVIL "}}",
         NULL, NULL},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_hostile_strings_escaped(&cases[i], NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests_keep_their_shape),
        cmocka_unit_test(payloads_and_details_are_always_valid_json),
        cmocka_unit_test(jira_queries_stay_correctly_quoted),
        cmocka_unit_test(pushover_parameters_cannot_be_injected),
        cmocka_unit_test(hostile_values_arrive_unchanged),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
