/* Tests receivers that reject messages with too many alerts. A machine receiver such as a webhook
 * gets every alert, in as many messages as necessary. A receiver for people gets one message that
 * says how many alerts were omitted. */
#include "tests/lib/cluster_net.h"
#include "tests/lib/test.h"

#define CONFIG_OF(entry) \
    "route: {receiver: r, group_wait: 0s, group_interval: 1m, repeat_interval: 4h}\n" \
    "receivers: [{name: r, " entry "}]\n"
#define CONFIG CONFIG_OF("webhook_configs: [{url: 'http://r/'}]")
#define CHAT CONFIG_OF("discord_configs: [{webhook_url: 'http://r/'}]")
#define ALERTS 6

struct hook {
    struct driver d;
    size_t max_alerts;    /* Maximum number of alerts in a message. */
    bool loses_responses; /* True if it accepts messages but its responses are lost. */
    bool firing[ALERTS], resolved[ALERTS]; /* Last status received for each alert. */
    bool all_resolved; /* True if the last message reported all alerts as resolved. */
    char last[4096];
    unsigned messages, firing_count[ALERTS], resolved_count[ALERTS];
};

static size_t count(const char *text, const char *what)
{
    size_t n = 0;

    while ((text = strstr(text, what)) != NULL) {
        text += strlen(what);
        n++;
    }
    return n;
}

static void record_message(struct hook *r, const char *body)
{
    char text[100];

    r->messages++;
    (void)snprintf(r->last, sizeof(r->last), "%s", body);
    r->all_resolved = strstr(body, "\"status\":\"resolved\",\"alerts\"") != NULL;
    for (int i = 0; i < ALERTS; i++) {
        (void)snprintf(text, sizeof(text), "{\"status\":\"firing\",\"labels\":{\"job\":\"j%d\"}",
                       i);
        if (strstr(body, text) != NULL) {
            r->firing[i] = true;
            r->resolved[i] = false;
            r->firing_count[i]++;
        }
        (void)snprintf(text, sizeof(text), "{\"status\":\"resolved\",\"labels\":{\"job\":\"j%d\"}",
                       i);
        if (strstr(body, text) != NULL) {
            r->firing[i] = false;
            r->resolved[i] = true;
            r->resolved_count[i]++;
        }
    }
}

static void respond(struct hook *r, struct driver *d)
{
    while (driver_open_sends(d) > 0) {
        const struct driver_send *s = driver_open_send(d, 0);
        size_t alerts = count(s->body.p, "\"fingerprint\"") + count(s->body.p, "Labels:");
        bool fits = alerts <= r->max_alerts;

        if (fits)
            record_message(r, s->body.p);
        if (fits && r->loses_responses)
            driver_deliver_full(d, &(struct engine_delivery){.send_id = s->id,
                                                             .outcome = SEND_AMBIGUOUS,
                                                             .retry_after_ms = -1});
        else
            driver_deliver(d, s->id, fits ? 200 : 413);
    }
}

static void run_flushes(struct hook *r, unsigned flushes)
{
    respond(r, &r->d);
    for (unsigned i = 0; i < flushes; i++) {
        driver_advance(&r->d, MS_PER_MIN);
        respond(r, &r->d);
    }
}

/* Posts n alerts in one request, so that they are notified together. */
static void post(struct driver *d, int first, int n, bool resolved)
{
    char text[ALERTS * 200];
    int at = 0;

    for (int i = first; i < first + n; i++)
        at += snprintf(text + at, sizeof(text) - (size_t)at,
                       "%s{\"labels\":{\"job\":\"j%d\"},\"startsAt\":\"2026-01-01T00:00:00Z\","
                       "\"endsAt\":\"%s\"}",
                       i == first ? "[" : ",", i,
                       resolved ? "2026-01-01T00:00:01Z" : "2026-02-01T00:00:00Z");
    (void)snprintf(text + at, sizeof(text) - (size_t)at, "]");
    assert_int_equal(edge_post(d, text), 200);
}

static void start_and_post(struct hook *r, const char *config, size_t max_alerts, int alerts)
{
    *r = (struct hook){.max_alerts = max_alerts};
    edge_setup(&r->d, config, NULL);
    post(&r->d, 0, alerts, false);
    run_flushes(r, 1);
}

/* The alerts are split into the smallest possible number of messages. */
static void webhook_is_notified_of_every_alert(void **state)
{
    (void)state;
    for (size_t max_alerts = 1; max_alerts <= ALERTS; max_alerts++) {
        unsigned messages = (unsigned)((ALERTS + max_alerts - 1) / max_alerts);
        struct hook r;

        start_and_post(&r, CONFIG, max_alerts, ALERTS);
        run_flushes(&r, 10);
        for (int i = 0; i < ALERTS; i++)
            assert_true(r.firing[i]);
        assert_int_equal(r.messages, messages);
        post(&r.d, 0, ALERTS, true);
        run_flushes(&r, 10);
        for (int i = 0; i < ALERTS; i++)
            assert_true(r.resolved[i]);
        assert_int_equal(r.messages, 2 * messages);
        edge_teardown(&r.d);
    }
}

static void resolve_is_sent_while_other_alerts_fire(void **state)
{
    struct hook r;

    (void)state;
    start_and_post(&r, CONFIG, 1, 3);
    assert_true(r.firing[0] && r.firing[1] && !r.firing[2]);
    post(&r.d, 0, 1, true);
    run_flushes(&r, 1);
    assert_true(r.firing[2] && !r.resolved[0]);
    edge_restart(&r.d, CONFIG, NULL); /* The pending resolved notification survives a restart. */
    run_flushes(&r, 10);
    assert_true(r.resolved[0] && r.firing[1] && r.firing[2]);
    assert_false(r.all_resolved);
    assert_int_equal(r.messages, 4);
    edge_teardown(&r.d);
}

/* Every message with the status "firing" includes a firing alert, because templates rely on
 * that. */
static void every_firing_message_contains_a_firing_alert(void **state)
{
    struct hook r;

    (void)state;
    start_and_post(&r, CONFIG, ALERTS, ALERTS);
    r.max_alerts = 3;
    post(&r.d, 0, ALERTS - 1, true);
    for (unsigned i = 0; i < 3; i++) {
        run_flushes(&r, 1);
        assert_non_null(strstr(r.last, "\"status\":\"firing\",\"labels\":{\"job\":\"j5\"}"));
    }
    run_flushes(&r, 10);
    for (int i = 0; i < ALERTS - 1; i++)
        assert_true(r.resolved[i]);
    assert_int_equal(r.messages, 4);
    edge_teardown(&r.d);
}

static void pending_resolves_survive_a_restart(void **state)
{
    struct hook r;

    (void)state;
    start_and_post(&r, CONFIG, 3, ALERTS);
    post(&r.d, 0, ALERTS, true);
    run_flushes(&r, 1);
    assert_int_equal(r.messages, 3);
    edge_restart(&r.d, CONFIG, NULL);
    run_flushes(&r, 10);
    for (int i = 0; i < ALERTS; i++)
        assert_true(r.resolved[i]);
    assert_int_equal(r.messages, 4);
    edge_teardown(&r.d);
}

static void no_resolves_are_sent_with_send_resolved_false(void **state)
{
    struct hook r;

    (void)state;
    start_and_post(&r, CONFIG_OF("webhook_configs: [{url: 'http://r/', send_resolved: false}]"), 2,
                   ALERTS);
    assert_int_equal(r.messages, 2);
    post(&r.d, 0, 1, true);
    run_flushes(&r, 10);
    for (int i = 0; i < ALERTS; i++)
        assert_int_equal(r.firing_count[i], 1);
    post(&r.d, 1, ALERTS - 1, true);
    run_flushes(&r, 10);
    assert_int_equal(r.messages, 3);
    edge_teardown(&r.d);
}

/* A message without a response may have been delivered, so its alert gets a resolved notification.
 * The alerts that did not fit into the message get none. */
static void only_alerts_in_an_unanswered_message_get_a_resolve(void **state)
{
    struct hook r = {.max_alerts = 1, .loses_responses = true};

    (void)state;
    edge_setup(&r.d, CONFIG, NULL);
    post(&r.d, 0, 3, false);
    run_flushes(&r, 0);
    driver_advance(&r.d, MS_PER_S);
    post(&r.d, 0, 3, true);
    r.loses_responses = false;
    run_flushes(&r, 10);
    assert_true(r.resolved[0]);
    assert_int_equal(r.resolved_count[1] + r.resolved_count[2], 0);
    edge_teardown(&r.d);
}

/* If the receiver was not notified of the resolve, it needs no second firing notification. */
static void refiring_before_the_resolve_is_sent_notifies_nothing(void **state)
{
    struct hook r;

    (void)state;
    start_and_post(&r, CONFIG, 1, 2);
    assert_true(r.firing[0] && r.firing[1]);
    post(&r.d, 0, 2, true);
    run_flushes(&r, 1);
    assert_true(r.resolved[0] && r.firing[1]);
    post(&r.d, 1, 1, false);
    run_flushes(&r, 10);
    assert_true(r.firing[1]);
    assert_int_equal(r.firing_count[1], 1);
    edge_teardown(&r.d);
}

static void assert_last_message(const struct hook *r, const char *title, const char *job,
                                const char *more)
{
    if (strstr(r->last, title) == NULL || strstr(r->last, job) == NULL ||
        strstr(r->last, more) == NULL)
        fail_msg("not \"%s\", \"%s\" and \"%s\": %s", title, job, more, r->last);
}

/* A message for people lists new firing alerts first, followed by those that were already
 * notified. */
static void chat_receiver_gets_one_message_per_change(void **state)
{
    struct hook r;

    (void)state;
    start_and_post(&r, CHAT, 1, 3);
    run_flushes(&r, 10);
    assert_int_equal(r.messages, 1);
    assert_last_message(&r, "[FIRING:3]", "job = j0", "and 2 more alerts");
    post(&r.d, 0, 1, true);
    run_flushes(&r, 10);
    assert_int_equal(r.messages, 2);
    assert_last_message(&r, "[FIRING:2]", "job = j1", "and 2 more alerts");
    post(&r.d, 1, 2, true);
    run_flushes(&r, 10);
    assert_int_equal(r.messages, 3);
    assert_last_message(&r, "[RESOLVED]", "job = j1", "and 1 more alert");
    edge_teardown(&r.d);
}

/* A resolved alert is included in the message even if other alerts are still firing. */
static void chat_message_includes_a_newly_resolved_alert(void **state)
{
    struct hook r;

    (void)state;
    start_and_post(&r, CHAT, 3, ALERTS);
    assert_last_message(&r, "[FIRING:6]", "job = j2", "and 3 more alerts");
    post(&r.d, 1, 1, true);
    run_flushes(&r, 10);
    assert_last_message(&r, "[FIRING:5]", "Alerts Resolved:\\nLabels:\\n - job = j1",
                        "and 3 more alerts");
    assert_int_equal(r.messages, 2);
    edge_teardown(&r.d);
}

/* Each status change is sent once, regardless of which edge sends it. */
static void cluster_sends_each_status_change_once(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);
    struct hook r = {.max_alerts = 1};

    (void)state;
    cluster_net_start_all(net);
    for (int t = 0; t < 12 * 60; t++) {
        for (size_t i = 0; i < 2; i++) {
            struct driver *d = cluster_net_node(net, i);

            if (t == 0)
                post(d, 0, 3, false);
            else if (t == 90)
                post(d, 0, 1, true);
            else if (t == 330)
                post(d, 1, 2, true);
            respond(&r, d);
        }
        cluster_net_advance(net, MS_PER_S);
    }
    for (int i = 0; i < 3; i++)
        assert_true(r.firing_count[i] == 1 && r.resolved_count[i] == 1);
    assert_int_equal(r.messages, 6);
    cluster_net_free(net);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(webhook_is_notified_of_every_alert),
        cmocka_unit_test(resolve_is_sent_while_other_alerts_fire),
        cmocka_unit_test(every_firing_message_contains_a_firing_alert),
        cmocka_unit_test(pending_resolves_survive_a_restart),
        cmocka_unit_test(no_resolves_are_sent_with_send_resolved_false),
        cmocka_unit_test(only_alerts_in_an_unanswered_message_get_a_resolve),
        cmocka_unit_test(refiring_before_the_resolve_is_sent_notifies_nothing),
        cmocka_unit_test(chat_receiver_gets_one_message_per_change),
        cmocka_unit_test(chat_message_includes_a_newly_resolved_alert),
        cmocka_unit_test(cluster_sends_each_status_change_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
