/* Tests the handling of service limits: oversized messages, temporary rejections and retry
 * delays. */
#include "common/base/rand.h"
#include "common/core/integrations/service_limits.h"
#include "common/core/integrations/services/registry.h"
#include "tests/lib/integration_asserts.h"

#define ALERTS 500

static const struct sending chats[] = {
    {"discord", "{webhook_url: 'https://d/'}", NULL, NULL},
    {"mattermost", "{webhook_url: 'https://m/', attachments: [{text: x}]}", NULL, NULL},
    {"msteams", "{webhook_url: 'https://t/'}", NULL, NULL},
    {"msteamsv2", "{webhook_url: 'https://t/'}", NULL, NULL},
    {"rocketchat",
     "{api_url: 'https://r/', token: t, token_id: i, channel: c, "
     "text: '{{ template \"__text_alert_list\" .Alerts }}'}",
     NULL, NULL},
    {"slack",
     "{api_url: 'https://s/', channel: c, text: '{{ template \"__text_alert_list\" .Alerts }}'}",
     NULL, NULL},
    {"telegram", "{bot_token: t, chat_id: 1}", NULL, NULL},
    {"webex", "{room_id: r, http_config: {authorization: {credentials: x}}}", NULL, NULL},
    {"webhook", "{url: 'https://w/'}", NULL, NULL},
};

/* Returns a notice with n firing alerts for the pods of one deployment. */
static const struct notice *pod_alerts(struct integration_case *c, size_t n)
{
    struct notice *ret = ARENA_NEW(c->arena, struct notice);
    struct notice_alert *v = ARENA_ARRAY(c->arena, struct notice_alert, n);

    *ret = *case_notice(c, CASE_FIRING);
    for (size_t i = 0; i < n; i++) {
        struct label *l = ARENA_ARRAY(c->arena, struct label, 3);

        l[0] = (struct label){STR("alertname"), STR("HighLatency")};
        l[1] = (struct label){STR("namespace"), STR("checkout")};
        l[2] = (struct label){STR("pod"), arena_fmt(c->arena, "checkout-%04zu", i)};
        v[i] = ret->alerts[0];
        v[i].labels = (struct labels){l, 3};
        v[i].fp = labels_fingerprint(v[i].labels);
    }
    ret->alerts = v;
    ret->alerts_n = n;
    ret->common_labels = notice_common_labels(v, n, c->arena);
    return ret;
}

static size_t count(struct str text, const char *what)
{
    size_t ret = 0;

    for (size_t i = 0; i < text.n; i++)
        ret += str_starts(str_sub(text, i, text.n), str_from(what));
    return ret;
}

/* Asserts that the message contains only complete alerts and states how many were omitted. */
static void assert_reports_omitted_alerts(struct integration_case *c)
{
    struct str body = case_body(c);
    char missing[64];
    size_t listed = count(body, "pod = checkout-");

    (void)snprintf(missing, sizeof(missing), "\\n\\n… and %zu more alerts\"",
                   c->call.omitted_alerts);
    assert_int_equal(listed + c->call.omitted_alerts, ALERTS);
    assert_int_equal(count(body, "Source: http://prometheus.example.org/graph?g0.expr=latency"),
                     listed);
    assert_int_equal(count(body, missing), 1);
    assert_false(c->call.truncated);
}

static void every_integration_has_service_limits(void **state)
{
    size_t n;
    const struct integration *const *all = integrations_all(&n);

    (void)state;
    for (size_t i = 0; i < n; i++)
        assert_string_equal(service_find(all[i]->name)->name, all[i]->name);
    assert_string_equal(service_find("another")->name, "");
}

static void alert_list_fills_the_size_limit_of_the_service(void **state)
{
    static const struct {
        const char *kind, *text;
        /* The service's size limit, and the minimum size that the message must reach. */
        size_t limit, min_size;
    } cases[] = {
        {"discord", "embeds/0/description", 4096, 3600},
        {"telegram", "text", 4096, 3600},
        {"webex", "markdown", 7439, 6500},
        {"slack", "attachments/0/text", 8000, 7000},
        {"msteams", NULL, 20000, 17500},
        {"msteamsv2", NULL, 20000, 17500},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        for (size_t k = 0; k < ARRAY_SIZE(chats); k++) {
            struct integration_case *c;
            size_t n;

            if (strcmp(cases[i].kind, chats[k].kind) != 0)
                continue;
            c = case_new(chats[k].kind, chats[k].entry, NULL);
            assert_int_equal(case_build(c, pod_alerts(c, ALERTS)), 0);
            n = cases[i].text != NULL ? sending_text(c, cases[i].text).n : case_body(c).n;
            if (n > cases[i].limit + 2 || n < cases[i].min_size)
                fail_msg("%s: %zu", cases[i].kind, n);
            assert_reports_omitted_alerts(c);
            case_free(c);
        }
    }
}

static void one_long_annotation_does_not_displace_other_alerts(void **state)
{
    struct integration_case *c = case_new("discord", chats[0].entry, NULL);
    struct notice n = *pod_alerts(c, 5);
    struct notice_alert *v = ARENA_ARRAY(c->arena, struct notice_alert, 5);
    char trace[6000];
    struct label description = {STR("description"), {trace, sizeof(trace)}};

    (void)state;
    memset(trace, 'x', sizeof(trace));
    memcpy(v, n.alerts, 5 * sizeof(*v));
    v[1].annotations = (struct labels){&description, 1};
    n.alerts = v;
    assert_int_equal(case_build(c, &n), 0);
    assert_int_equal(c->call.omitted_alerts, 0);
    assert_int_equal(count(case_body(c), "pod = checkout-"), 5);
    assert_true(str_contains(case_body(c), STR("xxx…\\nSource: ")));
    assert_true(c->call.truncated);
    case_free(c);
}

static void empty_required_text_falls_back_to_the_title(void **state)
{
    static const struct {
        struct sending s;
        const char *text;
    } cases[] = {
        {{"discord", "{webhook_url: 'https://d/', title: '', message: ' '}", NULL, NULL},
         "embeds/0/title"},
        {{"msteams", "{webhook_url: 'https://t/', summary: '', text: ''}", NULL, NULL}, "summary"},
        {{"telegram", "{bot_token: t, chat_id: 1, message: '{{ if false }}x{{ end }}'}", NULL,
          NULL},
         "text"},
        {{"telegram", "{bot_token: t, chat_id: 1, message: ' ', parse_mode: ''}", NULL, NULL},
         "text"},
        {{"webex", "{room_id: r, message: ' ', http_config: {authorization: {credentials: x}}}",
          NULL, NULL},
         "markdown"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_case *c = sending_built(&cases[i].s, CASE_FIRING);

        assert_str_eq(sending_text(c, cases[i].text),
                      "[FIRING:1] HighLatency (web-1 checkout critical)");
        case_free(c);
    }
}

/* A long text that does not list alerts is truncated, because dropping alerts would not shorten
 * it. */
static void long_text_without_an_alert_list_is_truncated(void **state)
{
    struct integration_case *c = case_new(
        "discord",
        "{webhook_url: 'https://d/', message: '{{ len .Alerts }} {{ .CommonAnnotations.summary "
        "}}'}",
        NULL);
    struct notice n = *pod_alerts(c, ALERTS);
    char story[6000];
    struct label summary = {STR("summary"), {story, sizeof(story)}};

    (void)state;
    memset(story, 'x', sizeof(story));
    n.common_annotations = (struct labels){&summary, 1};
    assert_int_equal(case_build(c, &n), 0);
    assert_true(str_starts(sending_text(c, "embeds/0/description"), STR("500 xxx")));
    assert_int_equal(sending_text(c, "embeds/0/description").n, 4095 + strlen("…"));
    assert_int_equal(c->call.omitted_alerts, 0);
    assert_true(c->call.truncated);
    case_free(c);
}

/* The title counts all alerts, including those omitted from the list. */
static void title_counts_omitted_alerts(void **state)
{
    struct integration_case *c = case_new("msteamsv2", "{webhook_url: 'https://t/'}", NULL);

    (void)state;
    assert_int_equal(case_build(c, pod_alerts(c, ALERTS)), 0);
    assert_str_eq(sending_text(c, "attachments/0/content/body/0/text"),
                  "[FIRING:500] HighLatency (checkout)");
    case_free(c);
}

/* The message shrinks within one attempt until the service stops rejecting its size. A retry starts
 * with the reduced size. */
static void status_413_causes_a_smaller_message(void **state)
{
    (void)state;
    for (size_t k = 0; k < ARRAY_SIZE(chats); k++) {
        struct integration_case *c = case_new(chats[k].kind, chats[k].entry, NULL);
        size_t before, left_out;

        assert_int_equal(case_build(c, pod_alerts(c, 40)), 0);
        do {
            before = case_body(c).n;
            assert_int_equal(case_answer(c, 413, "text/plain", "too large").verdict, VERDICT_NEXT);
            assert_true(case_body(c).n < before);
        } while (case_body(c).n > 3000);
        left_out = c->call.omitted_alerts;
        if (strcmp(chats[k].kind, "mattermost") != 0)
            assert_true(left_out >= 30);
        assert_int_equal(case_answer(c, 503, "text/plain", "").verdict, VERDICT_RETRY);
        arena_reset(c->call.arena);
        c->call.flow = NULL;
        assert_int_equal(integration_build(c->to->integration, &c->call, &c->send, &c->err), 0);
        assert_int_equal(c->call.omitted_alerts, left_out);
        case_free(c);
    }
}

static const struct sending *chat(const char *kind)
{
    size_t i = 0;

    while (strcmp(chats[i].kind, kind) != 0)
        i++;
    return &chats[i];
}

static void truncated_413_response_also_causes_a_smaller_message(void **state)
{
    struct integration_case *c = case_new("webhook", "{url: 'https://w/'}", NULL);
    struct engine_delivery d = {.outcome = SEND_AMBIGUOUS, .status = 413, .retry_after_ms = -1};
    struct engine_send next;

    (void)state;
    assert_int_equal(case_build(c, pod_alerts(c, 2)), 0);
    assert_int_equal(integration_handle_response(c->to->integration, &c->call, &d, &next).verdict,
                     VERDICT_NEXT);
    assert_true(str_ends(next.body, STR("\"truncatedAlerts\":1}\n")));
    case_free(c);
}

static void temporary_errors_are_retried(void **state)
{
#define SLOW_DOWN \
    "{\"success\":false,\"error\":\"Error, too many requests. Please slow down. You must wait 47 " \
    "seconds before trying this endpoint again. [error-too-many-requests]\"}"
    static const struct response_row rocketchat[] = {
        {429, SLOW_DOWN, VERDICT_RETRY, "rateLimited",
         "channel \"c\": unexpected status code 429: " SLOW_DOWN, NULL, 0, 47000},
        {400, SLOW_DOWN, VERDICT_RETRY, "clientError",
         "channel \"c\": unexpected status code 400: " SLOW_DOWN, NULL, 0, 47000},
    };
    static const struct response_row slack[] = {
        {200, "{\"ok\":false,\"error\":\"internal_error\"}", VERDICT_RETRY, "serverError",
         "channel \"c\": error response from Slack: internal_error"},
        {200, "{\"ok\":false,\"error\":\"ratelimited\"}", VERDICT_RETRY, "serverError",
         "channel \"c\": error response from Slack: ratelimited", NULL, 30, 30000},
        {200, "{\"ok\":false,\"error\":\"channel_not_found\"}", VERDICT_GIVE_UP, "clientError",
         "channel \"c\": error response from Slack: channel_not_found"},
    };

    (void)state;
    assert_responses(chat("rocketchat"), rocketchat, ARRAY_SIZE(rocketchat));
    assert_responses(chat("slack"), slack, ARRAY_SIZE(slack));
}

static struct integration_result respond_429(struct integration_case *c, int64_t retry_after_ms,
                                             const char *body)
{
    struct engine_delivery d = {.outcome = SEND_ANSWERED,
                                .status = 429,
                                .retry_after_ms = retry_after_ms,
                                .body = str_from(body)};
    struct engine_send next;

    return integration_handle_response(c->to->integration, &c->call, &d, &next);
}

/* For URLs without an API version, Discord sends Retry-After in milliseconds, which would be read
 * as seconds. The delay is therefore taken from the body. */
static void discord_retry_delay_is_read_from_the_body(void **state)
{
    static const struct {
        int64_t retry_after_ms;
        const char *body;
        int64_t want_ms;
    } cases[] = {
        {2000 * MS_PER_S, "{\"retry_after\": 1.337, \"global\": false}", 1337},
        {2000 * MS_PER_S, "{\"retry_after\": 2}", 2000},
        {2000 * MS_PER_S, "{\"retry_after\": 2000}", 2000},
        {65 * MS_PER_S, "{\"retry_after\": 64.57}", 64570},
        {3 * MS_PER_S, "error code: 1015", 3000},
        {0, "", 0},
        {-1, "{\"retry_after\": \"soon\"}", 0},
        {-1, "{\"retry_after\": -1}", 0},
    };
    struct integration_case *c = sending_built(chat("discord"), CASE_FIRING);

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_result j = respond_429(c, cases[i].retry_after_ms, cases[i].body);

        assert_int_equal(j.verdict, VERDICT_RETRY);
        assert_int_equal(j.delay_ms, cases[i].want_ms);
    }
    case_free(c);
}

static void retry_delays_are_jittered(void **state)
{
    struct integration_case *c = sending_built(chat("discord"), CASE_FIRING);
    struct rand r;
    int64_t earliest = INT64_MAX, latest = 0;

    (void)state;
    rand_seed(&r, 1);
    c->env.rand = &r;
    for (int i = 0; i < 100; i++) {
        int64_t ms = respond_429(c, -1, "{\"retry_after\": 2.0}").delay_ms;

        earliest = min_i64(earliest, ms);
        latest = max_i64(latest, ms);
    }
    assert_in_range(earliest, 2000, 2100);
    assert_in_range(latest, 3900, 4000);
    case_free(c);
}

/* A request without a session may be redirected to a login page that returns 200, which is not a
 * delivery. A redirect to other content counts as delivered, because Google Apps Script, for
 * example, responds to every message with a redirect. */
static void redirect_to_a_web_page_is_not_a_delivery(void **state)
{
    static const struct {
        bool elsewhere;
        int status;
        const char *type, *body;
        enum verdict want;
    } cases[] = {
        {true, 200, "text/html; charset=utf-8", "\r\n<!DOCTYPE html><title>Sign in</title>",
         VERDICT_GIVE_UP},
        {true, 200, "application/xhtml+xml", "<?xml version=\"1.0\"?><html/>", VERDICT_GIVE_UP},
        {true, 200, "Text/HTML", "<html>", VERDICT_GIVE_UP},
        {false, 200, "text/html", "<html>thanks</html>", VERDICT_SENT},
        /* Some frameworks label every response as text/html. */
        {true, 200, "text/html", "ok", VERDICT_SENT},
        {true, 200, "text/html", "", VERDICT_SENT},
        {true, 200, "text/plain", "<done>", VERDICT_SENT},
        {true, 200, "application/json", "{}", VERDICT_SENT},
        {true, 503, "text/html", "<html>down</html>", VERDICT_RETRY},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_case *c = sending_built(chat("webhook"), CASE_FIRING);
        struct engine_delivery d = {.outcome = SEND_ANSWERED,
                                    .status = cases[i].status,
                                    .redirected_to_other_page = cases[i].elsewhere,
                                    .content_type = str_from(cases[i].type),
                                    .body = str_from(cases[i].body),
                                    .retry_after_ms = -1};
        struct engine_send next;
        struct integration_result j =
            integration_handle_response(c->to->integration, &c->call, &d, &next);

        assert_int_equal(j.verdict, cases[i].want);
        if (j.verdict == VERDICT_GIVE_UP) {
            assert_string_equal(j.reason, "authError");
            assert_str_eq(j.error, "the request was redirected to a web page, probably a login "
                                   "form, so the message was not delivered");
        }
        case_free(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_integration_has_service_limits),
        cmocka_unit_test(alert_list_fills_the_size_limit_of_the_service),
        cmocka_unit_test(one_long_annotation_does_not_displace_other_alerts),
        cmocka_unit_test(long_text_without_an_alert_list_is_truncated),
        cmocka_unit_test(empty_required_text_falls_back_to_the_title),
        cmocka_unit_test(title_counts_omitted_alerts),
        cmocka_unit_test(status_413_causes_a_smaller_message),
        cmocka_unit_test(truncated_413_response_also_causes_a_smaller_message),
        cmocka_unit_test(temporary_errors_are_retried),
        cmocka_unit_test(discord_retry_delay_is_read_from_the_body),
        cmocka_unit_test(retry_delays_are_jittered),
        cmocka_unit_test(redirect_to_a_web_page_is_not_a_delivery),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
