/* Sends every kind of message through every service, with the default templates. The first test
 * fails if an integration, an outbox or a topic has no row here. */
#include "tests/lib/integration_asserts.h"

#include "common/base/arrays.h"
#include "common/base/ascii_and_encodings.h"
#include "common/base/text/search.h"
#include "common/base/text/time_text.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/model/notice_topic.h"
#include "common/core/monitoring/retest.h"
#include "common/core/notify/digest.h"
#include "common/core/sms/responses.h"
#include "global/core/health/status/test_page.h"
#include "global/core/incidents/paging/followups.h"
#include "global/core/incidents/paging/pages.h"
#include "global/core/message_kinds.h"
#include "global/core/oncall/user_notices.h"

#define LINK "https://tocsin.example.org/#/view/a_b"
#define RUNBOOK "https://wiki.example.org/disk_full#steps"
#define GRAPH "https://prometheus.example.org/graph?g0.expr=free&g0.tab=1"
#define DESCRIPTION "Writes will fail within the hour."
#define CODE "4711"
#define HOSTILE "<!channel> @all [a](//e) <a href=e> <//e|b> [~c] !d!"

/* ---- services ---- */

/* How a service reads text. */
struct syntax {
    const char *active[7]; /* The parts of HOSTILE that it would interpret. */
    bool has_backslashes, has_entities;
};

static const struct syntax plain = {{NULL}};
static const struct syntax html = {{"<!channel", "<a href=e", "<//e"}, .has_entities = true};
static const struct syntax mentions = {{"@all"}};
static const struct syntax tags = {{"<!channel", "<a href=e", "<//e", "@all"},
                                   .has_entities = true};
static const struct syntax cards = {{"<a href=e", "[a]("}};
static const struct syntax wiki = {{"[a", "[~c", "!d!"}, .has_backslashes = true};
static const struct syntax markdown = {
    {"<!channel", "<a href=e", "<//e", "@all", "[a]("}, true, true};

enum audience {
    READER,  /* Gets the description and all links. */
    TEXT,    /* Gets the link for answering. */
    GATEWAY, /* Gets one SMS with a reply code. */
    CALL,
    PROGRAM,
};

#define HOOK "{webhook_url: 'http://x'}"
#define TWILIO "{account_sid: AC1, secret: s, from: '+14155550100', to: '+14155550101'"
#define TELEGRAM "{chat_id: 1, bot_token: t"
#define WECHAT "{api_secret: s, corp_id: c, to_user: u, agent_id: '7'"
#define JIRA(version) "{api_url: 'http://x/rest/api/" version "', project: P, issue_type: Bug}"
#define SNS "{sigv4: {region: eu-west-1, access_key: a, secret_key: s}, "
#define TOKEN "{\"errcode\":0,\"access_token\":\"t\",\"expires_in\":7200}"
#define ISSUES "{\"issues\":[]}"

static const struct service_row {
    const char *name, *entry;
    enum audience audience;
    const struct syntax *syntax;
    const char *fields;         /* The JSON members or form fields that people see. */
    const char *neutral;        /* The color of a message that is not about an incident. */
    const char *first_response; /* The response to a request that precedes the message. */
} services[] = {
    {"slack", "{api_url: 'http://x'}", READER, &tags, "title title_link text value footer",
     "#808080"},
    {"discord", HOOK, READER, &markdown, "title description", "8421504"},
    {"mattermost", HOOK, READER, &markdown, "title title_link text value", "#808080"},
    {"rocketchat", "{token: t, token_id: i}", READER, &markdown, "title title_link text value",
     "#808080"},
    {"msteams", HOOK, READER, &cards, "title text", "808080"},
    {"msteamsv2", HOOK, READER, &cards, "text", "Default"},
    {"webex", "{room_id: r, http_config: {authorization: {credentials: t}}}", READER, &markdown,
     "markdown"},
    {"telegram", TELEGRAM "}", READER, &tags, "text"},
    {"telegram", TELEGRAM ", parse_mode: MarkdownV2}", READER, &mentions, "text parse_mode"},
    {"wechat", WECHAT "}", READER, &cards, "content", .first_response = TOKEN},
    {"wechat", WECHAT ", message_type: markdown}", READER, &cards, "content",
     .first_response = TOKEN},
    {"ntfy", "{url: 'http://x', topic: t}", READER, &plain, "title message click"},
    {"pushover", "{user_key: u, token: t}", READER, &plain, "title message url"},
    {"pushover", "{user_key: u, token: t, html: true}", READER, &html, "message url"},
    {"email", "{to: a@x, from: b@x, smarthost: 'x:25'}", READER, &html},
    {"jira", JIRA("2"), READER, &wiki, "description", .first_response = ISSUES},
    {"jira", JIRA("3"), READER, &plain, "text", .first_response = ISSUES},
    {"opsgenie", "{api_key: k}", READER, &html, "description"},
    {"victorops", "{api_key: k, routing_key: r}", READER, &plain, "state_message"},
    {"pagerduty", "{routing_key: k}", TEXT, &plain, "summary client_url"},
    {"sns", SNS "topic_arn: 'arn:aws:sns:eu-west-1:1:t'}", TEXT, &plain, "Message"},
    {"sns", SNS "phone_number: '+14155550101'}", TEXT, &plain, "Message"},
    {"twilio", TWILIO "}", TEXT, &plain, "Body"},
    {"twilio", TWILIO ", way: call}", CALL, &html, "Twiml"},
    {"request",
     "{url: 'http://x', form: {text: '{{ .SMS.Text }}'}, sms: {to: '+14155550101', "
     "code_prefix: QQ, callback_secret: sixteen-characters}}",
     GATEWAY, &plain, "text"},
    {"webhook", "{url: 'http://x'}", PROGRAM, &plain, "summary"},
    {"incidentio", "{url: 'http://x', alert_source_token: t}", PROGRAM, &plain, "summary"},
};

/* ---- kinds of message ---- */

static const struct kind_row {
    const char *name;
    const struct outbox_kind *outbox;
    enum notice_event event;
    enum notice_topic topic;
    bool is_digest, is_verbatim, is_resolved;
} kinds[] = {
    {"page", &page_kind, NOTICE_PAGE},
    {"digest", &page_kind, NOTICE_PAGE, .is_digest = true},
    {"acknowledged", &followup_kind, NOTICE_ACKNOWLEDGED},
    {"replaced", &followup_kind, NOTICE_REPLACED, .is_resolved = true},
    {"reassigned", &followup_kind, NOTICE_REASSIGNED, .is_resolved = true},
    {"resolved", &followup_kind, NOTICE_RESOLVED, .is_resolved = true},
    {"reopened", &followup_kind, NOTICE_REOPENED},
    {"digest of updates", &followup_kind, NOTICE_ACKNOWLEDGED, .is_digest = true},
    {"test page or drill", &test_page_kind, .topic = NOTICE_TEST},
    {"end of a test", &test_page_kind, .topic = NOTICE_TEST, .is_resolved = true},
    {"contact code", &test_page_kind, .topic = NOTICE_TEST, .is_verbatim = true},
    {"receiver test", &retest_kind, .topic = NOTICE_TEST},
    {"response to a reply", &sms_response_kind, .is_verbatim = true},
    {"silence reminder", &user_notice_kind, .topic = USER_NOTICE_SILENCE},
    {"edit", &user_notice_kind, .topic = USER_NOTICE_EDIT},
    {"shift or handover", &user_notice_kind, .topic = USER_NOTICE_ON_CALL},
    {"no answer", &user_notice_kind, .topic = USER_NOTICE_NO_ANSWER},
    {"standby acknowledgement", &user_notice_kind, .topic = USER_NOTICE_STANDBY},
    {"update", &user_notice_kind, .topic = USER_NOTICE_UPDATE},
};

static bool is_about_incident(const struct kind_row *k)
{
    return k->outbox == &page_kind || k->outbox == &followup_kind;
}

/* If a new event stops this switch from compiling, also add a row to `kinds`. */
static bool needs_context(const struct kind_row *k)
{
    switch (k->event) {
    case NOTICE_PAGE:
    case NOTICE_ACKNOWLEDGED:
    case NOTICE_REASSIGNED:
    case NOTICE_REOPENED:
        return is_about_incident(k) && !k->is_digest;
    case NOTICE_REPLACED:
    case NOTICE_RESOLVED:
        break;
    }
    return false;
}

struct content {
    const char *name; /* The alert's name and severity, and the acting user's full name. */
    const char *summary, *description, *runbook, *graph;
};

static const struct content ordinary = {"DiskFull", "Disk " CODE " is full", DESCRIPTION, RUNBOOK,
                                        GRAPH};

static struct notice_page *page_of(const struct kind_row *k, const struct content *t,
                                   const char *id, struct arena *a)
{
    static const struct str site = STR_INIT("fra1");
    const struct notice_page p = {.event = k->event,
                                  .incident = str_from(id),
                                  .dedup_key = str_from(id),
                                  .title = str_from(t->name),
                                  .severity = str_from(t->name),
                                  .url = STR(LINK),
                                  .affected_sites = &site,
                                  .affected_sites_n = 1,
                                  .by = STR("ann"),
                                  .by_name = str_from(t->name),
                                  .opened_wall_ms = MS_PER_DAY,
                                  .reason = k->event == NOTICE_PAGE ? STR("step")
                                            : k->event == NOTICE_REOPENED
                                                ? STR("firing_again")
                                                : str_from(notice_event_name(k->event))};

    return arena_copy(a, &p, sizeof(p));
}

static const struct notice *notice_for(const struct kind_row *k, const struct content *t,
                                       struct arena *a)
{
    const struct label name = {STR("alertname"), str_from(t->name)};
    const struct label texts[] = {{STR("description"), str_from(t->description)},
                                  {STR("runbook_url"), str_from(t->runbook)},
                                  {STR("summary"), str_from(t->summary)}};
    const struct notice_alert alert = {
        .labels = labels_copy(a, (struct labels){&name, 1}),
        .annotations = labels_copy(a, is_about_incident(k) ? (struct labels){texts, 3}
                                                           : (struct labels){&texts[2], 1}),
        .ends_wall_ms = WALL_ABSENT,
        .resolved = k->is_resolved,
        .generator_url = str_from(is_about_incident(k) ? t->graph : LINK)};
    struct notice *n = ARENA_NEW(a, struct notice);

    *n = (struct notice){.receiver = STR("team"),
                         .group_key = STR("key"),
                         .group_labels = alert.labels,
                         .common_labels = alert.labels,
                         .common_annotations = alert.annotations,
                         .alerts = arena_copy(a, &alert, sizeof(alert)),
                         .alerts_n = 1,
                         .resolved = k->is_resolved,
                         .external_url = STR("http://node.internal"),
                         .reason = notice_topic_reason(k->topic),
                         .reply.response = str_from(k->is_verbatim ? t->summary : "")};
    if (k->is_digest) {
        struct digest_entry v[] = {{.page = page_of(k, t, "a1", a),
                                    .labels = alert.labels,
                                    .annotations = alert.annotations},
                                   {.page = page_of(k, t, "b2", a),
                                    .labels = alert.labels,
                                    .annotations = alert.annotations}};
        struct notice_page *page;

        return digest_notice(v, ARRAY_SIZE(v), NULL, n, &page, a);
    }
    if (is_about_incident(k)) {
        n->page = page_of(k, t, "a1", a);
        n->reason = n->page->reason;
    }
    return n;
}

/* ---- reading a request ---- */

static struct str replaced(struct str s, const char *from, const char *to, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    for (size_t at; (at = str_find(s, str_from(from))) < s.n;
         s = str_sub(s, at + strlen(from), s.n))
        buf_add_fmt(&b, STR_FMT "%s", STR_ARG(str_sub(s, 0, at)), to);
    buf_add_str(&b, s);
    return buf_take(&b, a);
}

static bool is_shown(const struct service_row *s, struct str field)
{
    for (struct str rest = str_from(s->fields), name; str_split(&rest, ' ', &name);) {
        if (str_eq(name, field))
            return true;
    }
    return false;
}

static void add_json(struct buf *b, const struct service_row *s, const char *name,
                     struct json_object *o)
{
    if (json_object_is_type(o, json_type_object)) {
        json_object_object_foreach(o, key, value)
        {
            add_json(b, s, key, value);
        }
    } else if (json_object_is_type(o, json_type_array)) {
        for (size_t i = 0; i < json_object_array_length(o); i++)
            add_json(b, s, name, json_object_array_get_idx(o, i));
    } else if (is_shown(s, str_from(name))) {
        buf_add_fmt(b, STR_FMT "\n", STR_ARG(json_str(o)));
    }
}

static void add_form(struct buf *b, const struct service_row *s, struct str form)
{
    size_t error_at;

    for (struct str value, name; str_split(&form, '&', &value);) {
        if (str_split(&value, '=', &name) && is_shown(s, name)) {
            assert_true(url_unescape(b, value, true, &error_at));
            buf_add_char(b, '\n');
        }
    }
}

static struct str fields_of(const struct service_row *s, const struct engine_send *send,
                            struct arena *a)
{
    struct str body = send->body, url = send->url;
    struct buf b = BUF_EMPTY;
    struct json_object *o;
    struct err err;

    if (send->mail != NULL) {
        body = replaced(replaced(body, "=\r\n", "", a), "=3D", "=", a);
        return str_sub(body, str_find(body, STR("<html")), body.n);
    }
    if (str_starts(body, STR("{"))) {
        assert_int_equal(json_parse_object(body, &o, &err), 0);
        add_json(&b, s, "", o);
        json_object_put(o);
    } else {
        add_form(&b, s, body.n > 0 ? body : str_sub(url, str_find_char(url, '?') + 1, url.n));
    }
    return buf_take(&b, a);
}

/* One kind of message on one service. */
struct cell {
    const struct service_row *service;
    const struct kind_row *kind;
    struct integration_case *c;
    struct str markup;  /* The fields without the characters that a backslash escapes. */
    struct str visible; /* The fields with all escapes undone. */
};

static void read_request(struct cell *x)
{
    static const char *const entities[][2] = {{"&lt;", "<"}, {"&gt;", ">"}, {"&amp;", "&"}};
    struct arena *a = x->c->call.arena;
    struct str raw = fields_of(x->service, &x->c->send, a);
    struct buf markup = BUF_EMPTY, visible = BUF_EMPTY;

    for (size_t i = 0; i < raw.n; i++) {
        buf_add_char(&markup, raw.p[i]);
        i += x->service->syntax->has_backslashes && raw.p[i] == '\\';
        buf_add_char(&visible, raw.p[i]);
    }
    x->markup = buf_take(&markup, a);
    x->visible = replaced(buf_take(&visible, a), "\xe2\x80\x8b", "", a);
    for (size_t i = 0; x->service->syntax->has_entities && i < ARRAY_SIZE(entities); i++)
        x->visible = replaced(x->visible, entities[i][0], entities[i][1], a);
}

#define EXPECT(x, condition) expect((x), (condition), #condition)

static void expect(const struct cell *x, bool holds, const char *condition)
{
    if (!holds)
        fail_msg("%s on %s %s: expected %s %s in\n" STR_FMT, x->kind->name, x->service->name,
                 x->service->entry, condition, x->c->err.text,
                 STR_ARG(str_sub(x->markup, 0, 3000)));
}

static void build(struct cell *x, const struct content *t)
{
    struct integration_case *c = x->c;
    const char *response = x->service->first_response;

    arena_free(c->call.arena);
    c->call = (struct integration_call){.arena = arena_new(0)};
    c->memory.until_mono_ms = 0;
    x->markup = STR_EMPTY;
    EXPECT(x, case_build(c, notice_for(x->kind, t, c->call.arena)) == 0);
    if (str_contains(c->send.url, STR("cancel_by_tag")))
        response = "{\"status\":1}";
    if (response != NULL)
        EXPECT(x, case_answer(c, 200, "application/json", response).verdict == VERDICT_NEXT);
    assert_str_eq(c->call.ignored_error, "");
    read_request(x);
}

static bool shows(const struct cell *x, const char *text)
{
    return str_contains(x->visible, str_from(text));
}

/* A service that tracks incidents gets no digests, and an update only changes its record's state
 * (see test_page_followups.c). */
static bool has_text(const struct cell *x)
{
    const struct integration *in = x->c->to->integration;
    const struct kind_row *k = x->kind;

    if (k->outbox == &sms_response_kind)
        return x->service->audience == GATEWAY;
    return !(in->keeps_pages || in->tracks_incidents) ||
           !(k->is_digest || k->is_resolved || k->event == NOTICE_ACKNOWLEDGED);
}

static void each_cell(void (*check)(struct cell *x))
{
    for (const struct service_row *s = services; s < services + ARRAY_SIZE(services); s++) {
        struct cell x = {.service = s, .c = case_new(s->name, s->entry, NULL)};

        for (x.kind = kinds; x.kind < kinds + ARRAY_SIZE(kinds); x.kind++) {
            if (has_text(&x))
                check(&x);
        }
        case_free(x.c);
    }
}

/* ---- checks ---- */

static void the_tables_are_complete(void **state UNUSED)
{
    bool topics[NOTICE_TOPICS] = {false};
    size_t n;
    const struct integration *const *all = integrations_all(&n);

    for (size_t i = 0; i < n; i++) {
        if (TABLE_FIND(services, name, str_from(all[i]->name)) == NULL)
            fail_msg("add a row for %s to `services`", all[i]->name);
    }
    for (size_t i = 0; global_message_kinds[i] != NULL; i++) {
        bool found = false;

        for (size_t k = 0; k < ARRAY_SIZE(kinds); k++) {
            found |= kinds[k].outbox == global_message_kinds[i];
            topics[kinds[k].topic] = true;
        }
        if (!found)
            fail_msg("add a row for global_message_kinds[%zu] to `kinds`", i);
    }
    for (enum notice_topic t = 0; t < NOTICE_TOPICS; t++) {
        if (!topics[t])
            fail_msg("add a row for \"%s\" to `kinds`", notice_topic_reason(t).p);
    }
}

static void check_answerable(const struct cell *x)
{
    enum audience audience = x->service->audience;

    if (audience == READER || (audience == TEXT && is_about_incident(x->kind)))
        EXPECT(x, str_contains(x->markup, STR(LINK)));
    if (audience == GATEWAY && x->kind->outbox == &page_kind)
        EXPECT(x, str_starts(x->visible, STR("QQ")));
    EXPECT(x, shows(x, x->kind->is_digest ? "DiskFull" : CODE));
}

static void check_complete(struct cell *x)
{
    build(x, &ordinary);
    check_answerable(x);
    EXPECT(x, x->kind->is_digest || shows(x, ordinary.summary));
    EXPECT(x, !shows(x, "FIRING") && !shows(x, "Labels:") && !shows(x, "node.internal"));
    EXPECT(x, !shows(x, "Markdown") && !str_contains(x->c->send.body, STR("Alertmanager")));
    if (x->service->audience == READER && needs_context(x->kind))
        EXPECT(x, shows(x, DESCRIPTION) && shows(x, RUNBOOK) && shows(x, GRAPH));
    else
        EXPECT(x, !shows(x, RUNBOOK) && !shows(x, GRAPH));
    if (x->service->neutral != NULL)
        EXPECT(x, str_contains(x->c->send.body, str_from(x->service->neutral)) !=
                      is_about_incident(x->kind));
}

static void every_message_has_its_text_code_and_links(void **state UNUSED)
{
    each_cell(check_complete);
}

static void check_hostile(struct cell *x)
{
    build(x, &(struct content){HOSTILE, "S " HOSTILE, "D " HOSTILE, "javascript:alert(1)",
                               "https://user:password@g/)[a](//e)><!channel>"});
    for (const char *const *active = x->service->syntax->active; *active != NULL; active++)
        EXPECT(x, !str_contains(x->markup, str_from(*active)));
    EXPECT(x, !shows(x, "javascript") && !shows(x, "password"));
    EXPECT(x, shows(x, x->service->audience == GATEWAY ? "<!channel> @all" : HOSTILE));
}

static void hostile_text_stays_text(void **state UNUSED)
{
    each_cell(check_hostile);
}

static const char *padded(const struct cell *x, const char *start, const char *unit, size_t bytes)
{
    struct buf b = BUF_EMPTY;

    buf_add_str(&b, str_from(start));
    while (b.n < bytes)
        buf_add_str(&b, str_from(unit));
    return buf_take(&b, x->c->arena).p;
}

static void check_urls_are_whole(const struct cell *x, const struct content *t)
{
    struct str rest = x->visible;
    const char *urls[] = {LINK, t->runbook, t->graph, RUNBOOK};

    for (size_t i = 0; i < ARRAY_SIZE(urls); i++)
        rest = replaced(rest, urls[i], "", x->c->call.arena);
    EXPECT(x, !str_contains(rest, STR("http")));
}

static void check_oversized(struct cell *x)
{
    struct content t = ordinary;

    t.summary = padded(x, t.summary, " <*> " RUNBOOK, 40000);
    t.runbook = padded(x, RUNBOOK, "r", 1500);
    build(x, &t);
    check_answerable(x);
    if (x->service->audience == READER)
        check_urls_are_whole(x, &t);
}

static void an_oversized_message_keeps_its_link_and_code(void **state UNUSED)
{
    each_cell(check_oversized);
}

static void the_graph_is_dropped_first_and_then_the_description(void **state UNUSED)
{
    static const struct {
        const char *name;
        size_t limit;
    } limits[] = {{"pushover", 1024}, {"wechat", 2048}, {"ntfy", 2500},
                  {"discord", 4096},  {"webex", 7439},  {"slack", 8000}};

    for (size_t i = 0; i < ARRAY_SIZE(limits); i++) {
        const struct service_row *s = TABLE_FIND(services, name, str_from(limits[i].name));
        struct cell x = {.service = s, .kind = kinds, .c = case_new(s->name, s->entry, NULL)};
        struct content t = ordinary;

        t.description = padded(&x, DESCRIPTION, "d", 300);
        t.graph = padded(&x, GRAPH, "g", 300);
        for (size_t dropped = 0; dropped <= 3; dropped++) {
            t.summary = padded(&x, ordinary.summary, "s", limits[i].limit + 300 * dropped - 880);
            build(&x, &t);
            check_answerable(&x);
            check_urls_are_whole(&x, &t);
            EXPECT(&x, shows(&x, t.graph) == (dropped < 1));
            EXPECT(&x, shows(&x, t.description) == (dropped < 2));
            EXPECT(&x, shows(&x, t.summary) == (dropped < 3));
            EXPECT(&x, shows(&x, RUNBOOK));
        }
        case_free(x.c);
    }
}

static void a_rejected_message_is_shortened_in_the_same_order(void **state UNUSED)
{
    struct cell x = {
        .service = services, .kind = kinds, .c = case_new(services->name, services->entry, NULL)};

    build(&x, &ordinary);
    for (int rejections = 1; rejections <= 2; rejections++) {
        EXPECT(&x, case_answer(x.c, 413, "text/plain", "").verdict == VERDICT_NEXT);
        read_request(&x);
        check_answerable(&x);
        EXPECT(&x, !shows(&x, GRAPH) && shows(&x, RUNBOOK));
        EXPECT(&x, shows(&x, DESCRIPTION) == (rejections == 1));
    }
    case_free(x.c);
}

static void a_shift_notice_is_no_emergency_on_pushover(void **state UNUSED)
{
    const struct service_row *s = TABLE_FIND(services, name, STR("pushover"));
    struct cell x = {.service = s,
                     .kind = TABLE_FIND(kinds, name, STR("shift or handover")),
                     .c = case_new(s->name, s->entry, NULL)};

    build(&x, &ordinary);
    x.c->call.is_informational = x.kind->outbox->is_informational;
    assert_int_equal(integration_build(&integration_pushover, &x.c->call, &x.c->send, &x.c->err),
                     0);
    assert_contains(case_request(x.c), "&priority=0&");
    case_free(x.c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_tables_are_complete),
        cmocka_unit_test(every_message_has_its_text_code_and_links),
        cmocka_unit_test(hostile_text_stays_text),
        cmocka_unit_test(an_oversized_message_keeps_its_link_and_code),
        cmocka_unit_test(the_graph_is_dropped_first_and_then_the_description),
        cmocka_unit_test(a_rejected_message_is_shortened_in_the_same_order),
        cmocka_unit_test(a_shift_notice_is_no_emergency_on_pushover),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
