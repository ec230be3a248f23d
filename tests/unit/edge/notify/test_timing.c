/* Runs the scenarios from Alertmanager's acceptance tests for sending, inhibition and silences in
 * virtual time, with millisecond precision. A scenario lists timed inputs and exactly the
 * notifications that must result from them. */
#include "common/base/json/json.h"
#include "common/base/text/time_text.h"
#include "tests/lib/edge_setup.h"
#include "tests/lib/test.h"

#define NONE (-1)

/* An alert that a sender posts. Times are in milliseconds since the start of the scenario, or NONE
 * if the post omits them. */
struct alert_post {
    int64_t at;
    const char *labels; /* Labels in the form a=1,b=2. */
    int64_t starts, ends;
    const char *annotation; /* Value of the annotation "ann", or NULL to omit it. */
};

struct action {
    int64_t at;
    enum { ACTION_NONE, ACTION_SILENCE, ACTION_EXPIRE, ACTION_RELOAD } kind;
    const char *matcher; /* JSON matcher, used only to create a silence. */
    int64_t starts, ends;
};

struct notification {
    int64_t at;
    const char *hook;
    /* The alerts in order, each as labels[starts-ends]. `ends` is omitted for a firing alert. */
    const char *alerts;
};

struct scenario {
    const char *config;
    struct alert_post posts[12];
    struct action actions[4];
    struct notification expected[10];
    int64_t ends;
};

struct fixture {
    struct driver d;
    struct arena *a;
    char silence[37];
    struct buf log; /* One line for each notification. */
};

static struct str format_time(struct arena *a, int64_t ms)
{
    struct buf b;
    struct str s;

    buf_init(&b, 0);
    time_add_rfc3339_ms(&b, DRIVER_WALL_START + ms);
    s = arena_str(a, buf_str(&b));
    buf_clear(&b);
    return s;
}

static void post_alert(struct fixture *fx, const struct alert_post *s)
{
    struct str rest = str_from(s->labels), pair, name;
    struct json_writer w;
    struct buf b;

    buf_init(&b, 0);
    json_writer_init(&w, &b);
    json_open_array(&w);
    json_open_object(&w);
    json_key(&w, "labels");
    json_open_object(&w);
    while (rest.n > 0 && str_split(&rest, ',', &pair) && str_split(&pair, '=', &name)) {
        json_key_str(&w, name);
        json_add_str(&w, pair);
    }
    json_close_object(&w);
    if (s->annotation != NULL) {
        json_key(&w, "annotations");
        json_open_object(&w);
        json_put_str(&w, "ann", str_from(s->annotation));
        json_close_object(&w);
    }
    if (s->starts != NONE)
        json_put_str(&w, "startsAt", format_time(fx->a, s->starts));
    if (s->ends != NONE)
        json_put_str(&w, "endsAt", format_time(fx->a, s->ends));
    json_close_object(&w);
    json_close_array(&w);
    assert_int_equal(edge_post(&fx->d, b.p), 200);
    buf_clear(&b);
}

static void apply_action(struct fixture *fx, const struct action *action, const char *config)
{
    uint64_t id;
    const char *found;

    if (action->kind == ACTION_RELOAD) {
        edge_reconfigure(&fx->d, config, NULL);
    } else if (action->kind == ACTION_SILENCE) {
        id = driver_request(&fx->d, "POST", "/api/v2/silences", "",
                            arena_fmt(fx->a,
                                      "{\"matchers\":[%s],\"startsAt\":\"%s\",\"endsAt\":\"%s\","
                                      "\"createdBy\":\"\",\"comment\":\"\"}",
                                      action->matcher, format_time(fx->a, action->starts).p,
                                      format_time(fx->a, action->ends).p)
                                .p);
        assert_int_equal(driver_reply(&fx->d, id)->status, 200);
        found = strstr(driver_reply(&fx->d, id)->body.p, ":\"");
        memcpy(fx->silence, found + 2, 36);
    } else {
        id = driver_request(&fx->d, "DELETE", arena_fmt(fx->a, "/api/v2/silence/%s", fx->silence).p,
                            "", "");
        assert_int_equal(driver_reply(&fx->d, id)->status, 200);
    }
}

/* ---- Recording and checking notifications ---- */

static int64_t time_of(struct json_object *o, const char *key)
{
    struct str text = STR_EMPTY;
    int64_t ms;
    struct err err;

    assert_int_equal(json_get_str(o, key, &text, &err), 0);
    assert_int_equal(time_parse(text, &ms, &err), 0);
    return ms - DRIVER_WALL_START;
}

static void add_object(struct buf *b, struct json_object *o)
{
    const char *comma = "";

    json_object_object_foreach(o, key, value)
    {
        buf_add_fmt(b, "%s%s=%s", comma, key, json_object_get_string(value));
        comma = ",";
    }
}

static void record_notification(struct fixture *fx, const struct driver_send *s, int64_t at)
{
    struct json_object *body, *alerts;
    struct err err;

    assert_int_equal(
        json_parse(str_from(s->body.p), (struct json_opt){.ignore_trailing = true}, &body, &err),
        0);
    alerts = json_find_nocase(body, "alerts");
    buf_add_fmt(&fx->log, "%lld %s", (long long)at, s->url.p);
    for (size_t i = 0; i < json_object_array_length(alerts); i++) {
        struct json_object *a = json_object_array_get_idx(alerts, i);

        buf_add_char(&fx->log, ' ');
        add_object(&fx->log, json_find_nocase(a, "labels"));
        buf_add_fmt(&fx->log, "[%lld-", (long long)time_of(a, "startsAt"));
        if (strcmp(json_object_get_string(json_find_nocase(a, "status")), "resolved") == 0)
            buf_add_fmt(&fx->log, "%lld", (long long)time_of(a, "endsAt"));
        buf_add_char(&fx->log, ']');
        add_object(&fx->log, json_find_nocase(a, "annotations"));
    }
    buf_add_char(&fx->log, '\n');
    json_object_put(body);
}

static void run_scenario(const struct scenario *p)
{
    struct fixture fx = {.a = arena_new(0)};
    struct buf want;

    buf_init(&fx.log, 0);
    buf_init(&want, 0);
    edge_setup(&fx.d, p->config, NULL);
    for (int64_t at = 0; at <= p->ends; at++) {
        if (at > 0)
            driver_advance(&fx.d, 1);
        for (size_t i = 0; i < ARRAY_SIZE(p->posts) && p->posts[i].labels != NULL; i++) {
            if (p->posts[i].at == at)
                post_alert(&fx, &p->posts[i]);
        }
        for (size_t i = 0; i < ARRAY_SIZE(p->actions); i++) {
            if (p->actions[i].kind != ACTION_NONE && p->actions[i].at == at)
                apply_action(&fx, &p->actions[i], p->config);
        }
        while (driver_open_sends(&fx.d) > 0) {
            record_notification(&fx, driver_open_send(&fx.d, 0), at);
            driver_deliver(&fx.d, driver_open_send(&fx.d, 0)->id, 200);
        }
    }
    for (size_t i = 0; i < ARRAY_SIZE(p->expected) && p->expected[i].hook != NULL; i++)
        buf_add_fmt(&want, "%lld http://%s/ %s\n", (long long)p->expected[i].at,
                    p->expected[i].hook, p->expected[i].alerts);
    assert_string_equal(fx.log.n > 0 ? fx.log.p : "", want.n > 0 ? want.p : "");
    edge_teardown(&fx.d);
    buf_clear(&fx.log);
    buf_clear(&want);
    arena_free(fx.a);
}

#define CONFIG(grouping, wait, interval, repeat, more) \
    "route: {receiver: r, group_by: " grouping ", group_wait: " wait ", group_interval: " interval \
    ", repeat_interval: " repeat "}\n" \
    "receivers: [{name: r, webhook_configs: [{url: 'http://h/'}]}]\n" more

/* ---- Sending ---- */

static void posts_of_the_same_alert_are_merged(void **state)
{
    static const struct scenario scenario = {
        .config = CONFIG("[alertname]", "1s", "1s", "1ms", ""),
        /* The earliest start wins, even if it is posted later. */
        .posts = {{1000, "alertname=test", 1100, NONE, NULL},
                  {1200, "alertname=test", 1000, NONE, NULL},
                  {2100, "alertname=test", 2000, NONE, "v1"},
                  {3600, "alertname=test", 1500, NONE, "v2"}, /* The newest annotations win. */
                  {4600, "alertname=test", 3000, 4500, "v2"}, /* The latest of several ends wins. */
                  {4800, "alertname=test", 2900, 4800, "v3"},
                  {4800, "alertname=test", 2900, 4100, "v3"},
                  /* A new firing is not merged with the resolved one. */
                  {5300, "alertname=test", NONE, NONE, NULL}},
        .expected = {{2000, "h", "alertname=test[1000-]"},
                     {3000, "h", "alertname=test[1000-]ann=v1"},
                     {4000, "h", "alertname=test[1000-]ann=v2"},
                     {5000, "h", "alertname=test[1000-4800]ann=v3"},
                     {6300, "h", "alertname=test[5300-]"}},
        .ends = 7000,
    };

    (void)state;
    run_scenario(&scenario);
}

static void notification_repeats_until_the_alert_resolves(void **state)
{
    static const struct scenario scenario = {
        .config = CONFIG("[alertname]", "1s", "1s", "1ms", ""),
        .posts = {{1000, "alertname=test", 1000, NONE, NULL},
                  {3500, "alertname=test", 1000, 3000, NULL}},
        .expected = {{2000, "h", "alertname=test[1000-]"},
                     {3000, "h", "alertname=test[1000-]"},
                     {4000, "h", "alertname=test[1000-3000]"}},
        .ends = 12000,
    };

    (void)state;
    run_scenario(&scenario);
}

static void alerts_are_sent_in_batches(void **state)
{
    static const struct scenario scenario = {
        .config = CONFIG("[]", "1s", "1s", "4900ms", ""),
        .posts = {{1100, "alertname=test1", 1000, NONE, NULL},
                  {1700, "alertname=test5", 1000, NONE, NULL},
                  {3300, "alertname=test2", 1500, NONE, NULL},
                  {3300, "alertname=test3", 1500, NONE, NULL},
                  {3300, "alertname=test4", 1600, NONE, NULL}},
        .expected = {{2100, "h", "alertname=test1[1000-] alertname=test5[1000-]"},
                     {4100, "h",
                      "alertname=test1[1000-] alertname=test2[1500-] alertname=test3[1500-] "
                      "alertname=test4[1600-] alertname=test5[1000-]"},
                     {9100, "h",
                      "alertname=test1[1000-] alertname=test2[1500-] alertname=test3[1500-] "
                      "alertname=test4[1600-] alertname=test5[1000-]"}},
        .ends = 14000,
    };

    (void)state;
    run_scenario(&scenario);
}

static void alerts_resolve_after_resolve_timeout(void **state)
{
    static const struct scenario scenario = {
        .config = CONFIG("[alertname]", "1s", "5s", "4h", "global: {resolve_timeout: 10s}\n"),
        .posts = {{1000, "alertname=test,lbl=v1", NONE, NONE, NULL},
                  {1000, "alertname=test,lbl=v2", NONE, NONE, NULL},
                  {1000, "alertname=test,lbl=v3", NONE, NONE, NULL}},
        .expected = {{2000, "h",
                      "alertname=test,lbl=v1[1000-] alertname=test,lbl=v2[1000-] "
                      "alertname=test,lbl=v3[1000-]"},
                     {12000, "h",
                      "alertname=test,lbl=v1[1000-11000] alertname=test,lbl=v2[1000-11000] "
                      "alertname=test,lbl=v3[1000-11000]"}},
        .ends = 30000,
    };

    (void)state;
    run_scenario(&scenario);
}

/* The second webhook has send_resolved disabled, but its notification log entry must still record
 * resolved alerts. */
static void send_resolved_false_omits_resolved_alerts(void **state)
{
    static const struct scenario scenario = {
        .config =
            "global: {resolve_timeout: 10s}\n"
            "route: {receiver: r, group_by: [alertname], group_wait: 1s, group_interval: 5s}\n"
            "receivers:\n"
            "- name: r\n"
            "  webhook_configs:\n"
            "  - {url: 'http://all/', send_resolved: true}\n"
            "  - {url: 'http://firing/', send_resolved: false}\n",
        .posts = {{1000, "alertname=test,lbl=v1", NONE, NONE, NULL},
                  {1000, "alertname=test,lbl=v2", NONE, NONE, NULL},
                  {3000, "alertname=test,lbl=v1", 1000, 4000, NULL},
                  {3000, "alertname=test,lbl=v3", NONE, NONE, NULL},
                  {8000, "alertname=test,lbl=v3", 3000, NONE, NULL}},
        .expected = {{2000, "all", "alertname=test,lbl=v1[1000-] alertname=test,lbl=v2[1000-]"},
                     {2000, "firing", "alertname=test,lbl=v1[1000-] alertname=test,lbl=v2[1000-]"},
                     {7000, "all",
                      "alertname=test,lbl=v1[1000-4000] alertname=test,lbl=v2[1000-] "
                      "alertname=test,lbl=v3[3000-]"},
                     {7000, "firing", "alertname=test,lbl=v2[1000-] alertname=test,lbl=v3[3000-]"},
                     {12000, "all",
                      "alertname=test,lbl=v2[1000-11000] alertname=test,lbl=v3[3000-]"}},
        .ends = 12500,
    };

    (void)state;
    run_scenario(&scenario);
}

/* Alertmanager restarts the group interval at a reload. In the edge, a group whose route is
 * unchanged keeps its timer. */
static void reload_repeats_nothing_and_delays_nothing(void **state)
{
    static const struct scenario scenario = {
        .config = CONFIG("[]", "1s", "6s", "10m", ""),
        .posts = {{1000, "alertname=test1", NONE, NONE, NULL},
                  {4000, "alertname=test2", NONE, NONE, NULL}},
        .actions = {{.at = 3000, .kind = ACTION_RELOAD}},
        .expected = {{2000, "h", "alertname=test1[1000-]"},
                     {8000, "h", "alertname=test1[1000-] alertname=test2[4000-]"}},
        .ends = 20000,
    };

    (void)state;
    run_scenario(&scenario);
}

static void nothing_is_sent_during_the_start_delay(void **state)
{
    static const struct scenario scenario = {
        .config = CONFIG("[]", "1s", "6s", "10m", ""),
        .posts = {{1000, "alertname=test1", NONE, NONE, NULL},
                  {3000, "alertname=test2", NONE, NONE, NULL},
                  {4500, "alertname=test3", NONE, NONE, NULL}},
        .expected = {{5000, "h",
                      "alertname=test1[1000-] alertname=test2[3000-] alertname=test3[4500-]"}},
        .ends = 10000,
    };

    (void)state;
    edge_setup_options.start_delay_ms = 5000;
    run_scenario(&scenario);
    edge_setup_options.start_delay_ms = 0;
}

#define CONFIG_TWO \
    "route: {receiver: r, group_by: [alertname], group_wait: 1s, group_interval: 1s, " \
    "repeat_interval: 3s}\n" \
    "receivers:\n" \
    "- {name: r, webhook_configs: [{url: 'http://good/'}, {url: 'http://bad/'}]}\n"

/* The working webhook is notified once. The failing webhook is retried until it accepts the
 * notification. */
static void only_the_failing_webhook_is_retried(void **state)
{
    struct driver d;
    size_t good = 0, bad = 0;
    int64_t accepted = 0;

    (void)state;
    edge_setup(&d, CONFIG_TWO, NULL);
    driver_advance(&d, 1000);
    edge_post(&d, "[{\"labels\":{\"alertname\":\"test1\"}}]");
    for (int64_t at = 1001; accepted == 0 && at < 7000; at++) {
        driver_advance(&d, 1);
        while (driver_open_sends(&d) > 0) {
            const struct driver_send *s = driver_open_send(&d, 0);
            bool works = strcmp(s->url.p, "http://good/") == 0 || at >= 4500;

            good += strcmp(s->url.p, "http://good/") == 0;
            bad += strcmp(s->url.p, "http://bad/") == 0;
            if (works && strcmp(s->url.p, "http://bad/") == 0)
                accepted = at;
            if (good + bad <= 2)
                assert_int_equal(at, 2000);
            driver_deliver(&d, s->id, works ? 200 : 500);
        }
    }
    assert_int_equal(good, 1);
    assert_true(bad >= 4);        /* The backoff is 500 ms × 1.5ⁿ ± 50%. */
    assert_true(accepted < 6500); /* The last backoff is at most 1.7 s ± 50%. */
    driver_advance(&d, 6000);
    /* This is the repeat notification. */
    assert_string_equal(driver_open_send(&d, 0)->url.p, "http://good/");
    edge_teardown(&d);
}

static void timed_out_webhook_is_retried(void **state)
{
    struct driver d;
    const struct driver_send *s;

    (void)state;
    edge_setup(&d,
               "route: {receiver: r, group_wait: 1s, group_interval: 1m}\n"
               "receivers: [{name: r, webhook_configs: [{url: 'http://h/', timeout: 500ms}]}]\n",
               NULL);
    edge_post(&d, "[{\"labels\":{\"alertname\":\"test1\"}}]");
    driver_advance(&d, 1000);
    s = driver_open_send(&d, 0);
    assert_int_equal(s->timeout_ms, 500);
    driver_advance(&d, 500);
    driver_deliver_full(&d, &(struct engine_delivery){.send_id = s->id,
                                                      .outcome = SEND_AMBIGUOUS,
                                                      .retry_after_ms = -1,
                                                      .error = STR("timed out")});
    /* The retry is due 500 ms ± 50% after the start of the first attempt. */
    driver_advance(&d, 250);
    assert_int_equal(driver_open_sends(&d), 1);
    edge_teardown(&d);
}

/* ---- Inhibition ---- */

#define RULES \
    "inhibit_rules:\n" \
    "- {source_match: {alertname: JobDown}, target_match: {alertname: InstanceDown}, " \
    "equal: [job, zone]}\n"

static void inhibited_alert_is_sent_after_the_source_resolves(void **state)
{
    static const struct scenario scenario = {
        .config = CONFIG("[]", "1s", "1s", "1s", RULES),
        .posts = {{1000, "alertname=test1,job=j,zone=aa", NONE, NONE, NULL},
                  {1000, "alertname=InstanceDown,job=j,zone=aa", NONE, NONE, NULL},
                  {1000, "alertname=InstanceDown,job=j,zone=ab", NONE, NONE, NULL},
                  {2200, "alertname=JobDown,job=j,zone=aa", NONE, NONE, NULL},
                  {3600, "alertname=JobDown,job=j,zone=aa", 2200, 3600, NULL}},
        .expected = {{2000, "h",
                      "alertname=InstanceDown,job=j,zone=aa[1000-] "
                      "alertname=InstanceDown,job=j,zone=ab[1000-] "
                      "alertname=test1,job=j,zone=aa[1000-]"},
                     {3000, "h",
                      "alertname=InstanceDown,job=j,zone=ab[1000-] "
                      "alertname=JobDown,job=j,zone=aa[2200-] "
                      "alertname=test1,job=j,zone=aa[1000-]"},
                     {4000, "h",
                      "alertname=InstanceDown,job=j,zone=aa[1000-] "
                      "alertname=InstanceDown,job=j,zone=ab[1000-] "
                      "alertname=JobDown,job=j,zone=aa[2200-3600] "
                      "alertname=test1,job=j,zone=aa[1000-]"}},
        .ends = 4500,
    };

    (void)state;
    run_scenario(&scenario);
}

static void source_and_target_resolve_in_one_notification(void **state)
{
    static const struct scenario scenario = {
        .config = CONFIG("[]", "1s", "1s", "1s", RULES),
        .posts = {{1000, "alertname=InstanceDown,job=j,zone=aa", NONE, NONE, NULL},
                  {1000, "alertname=JobDown,job=j,zone=aa", NONE, NONE, NULL},
                  {2600, "alertname=JobDown,job=j,zone=aa", 1000, 2600, NULL},
                  {2600, "alertname=InstanceDown,job=j,zone=aa", 1000, 2600, NULL}},
        .expected = {{2000, "h", "alertname=JobDown,job=j,zone=aa[1000-]"},
                     {3000, "h",
                      "alertname=InstanceDown,job=j,zone=aa[1000-2600] "
                      "alertname=JobDown,job=j,zone=aa[1000-2600]"}},
        .ends = 6000,
    };

    (void)state;
    run_scenario(&scenario);
}

static void empty_rule_inhibits_nothing(void **state)
{
    static const struct scenario scenario = {
        .config = CONFIG("[]", "1s", "1s", "1m", "inhibit_rules: [null]\n"),
        .posts = {{1000, "alertname=test1", NONE, NONE, NULL},
                  {1000, "alertname=test2", NONE, NONE, NULL}},
        .expected = {{2000, "h", "alertname=test1[1000-] alertname=test2[1000-]"}},
        .ends = 5000,
    };

    (void)state;
    run_scenario(&scenario);
}

/* ---- Silences ---- */

static void silence_mutes_while_it_is_active(void **state)
{
    static const struct scenario scenario = {
        .config = CONFIG("[]", "1s", "1s", "1ms", ""),
        .posts = {{1000, "alertname=test1", 1000, NONE, NULL},
                  {1000, "alertname=test2", 1000, NONE, NULL}},
        .actions = {{2300, ACTION_SILENCE,
                     "{\"name\":\"alertname\",\"value\":\"test1\",\"isRegex\":false}", 2500, 4500}},
        .expected = {{2000, "h", "alertname=test1[1000-] alertname=test2[1000-]"},
                     {3000, "h", "alertname=test2[1000-]"},
                     {4000, "h", "alertname=test2[1000-]"},
                     {5000, "h", "alertname=test1[1000-] alertname=test2[1000-]"}},
        .ends = 5500,
    };

    (void)state;
    run_scenario(&scenario);
}

static void deleted_silence_stops_muting(void **state)
{
    static const struct scenario scenario = {
        .config = CONFIG("[]", "1s", "1s", "1ms", ""),
        .posts = {{1000, "alertname=test1", 1000, NONE, NULL},
                  {1000, "alertname=test2", 1000, NONE, NULL}},
        .actions = {{1300, ACTION_SILENCE,
                     "{\"name\":\"alertname\",\"value\":\".+\",\"isRegex\":true}", 1500, 100000},
                    {.at = 3500, .kind = ACTION_EXPIRE}},
        .expected = {{4000, "h", "alertname=test1[1000-] alertname=test2[1000-]"}},
        .ends = 4500,
    };

    (void)state;
    run_scenario(&scenario);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(posts_of_the_same_alert_are_merged),
        cmocka_unit_test(notification_repeats_until_the_alert_resolves),
        cmocka_unit_test(alerts_are_sent_in_batches),
        cmocka_unit_test(alerts_resolve_after_resolve_timeout),
        cmocka_unit_test(send_resolved_false_omits_resolved_alerts),
        cmocka_unit_test(reload_repeats_nothing_and_delays_nothing),
        cmocka_unit_test(nothing_is_sent_during_the_start_delay),
        cmocka_unit_test(only_the_failing_webhook_is_retried),
        cmocka_unit_test(timed_out_webhook_is_retried),
        cmocka_unit_test(inhibited_alert_is_sent_after_the_source_resolves),
        cmocka_unit_test(source_and_target_resolve_in_one_notification),
        cmocka_unit_test(empty_rule_inhibits_nothing),
        cmocka_unit_test(silence_mutes_while_it_is_active),
        cmocka_unit_test(deleted_silence_stops_muting),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
