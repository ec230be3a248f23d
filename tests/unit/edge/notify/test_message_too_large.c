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
    size_t room; /* Maximum number of alerts in a message. */
    bool silent; /* True if it accepts messages but its responses are lost. */
    bool firing[ALERTS], ended[ALERTS]; /* Last status received for each alert. */
    bool over; /* True if the last message reported all alerts as resolved. */
    char last[4096];
    unsigned messages, said_firing[ALERTS], said_ended[ALERTS];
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

static void take(struct hook *r, const char *body)
{
    char text[100];

    r->messages++;
    (void)snprintf(r->last, sizeof(r->last), "%s", body);
    r->over = strstr(body, "\"status\":\"resolved\",\"alerts\"") != NULL;
    for (int i = 0; i < ALERTS; i++) {
        (void)snprintf(text, sizeof(text), "{\"status\":\"firing\",\"labels\":{\"job\":\"j%d\"}",
                       i);
        if (strstr(body, text) != NULL) {
            r->firing[i] = true;
            r->ended[i] = false;
            r->said_firing[i]++;
        }
        (void)snprintf(text, sizeof(text), "{\"status\":\"resolved\",\"labels\":{\"job\":\"j%d\"}",
                       i);
        if (strstr(body, text) != NULL) {
            r->firing[i] = false;
            r->ended[i] = true;
            r->said_ended[i]++;
        }
    }
}

static void answer(struct hook *r, struct driver *d)
{
    while (driver_open_sends(d) > 0) {
        const struct driver_send *s = driver_open_send(d, 0);
        size_t alerts = count(s->body.p, "\"fingerprint\"") + count(s->body.p, "Labels:");
        bool fits = alerts <= r->room;

        if (fits)
            take(r, s->body.p);
        if (fits && r->silent)
            driver_deliver_full(d, &(struct engine_delivery){.send_id = s->id,
                                                             .outcome = SEND_AMBIGUOUS,
                                                             .retry_after_ms = -1});
        else
            driver_deliver(d, s->id, fits ? 200 : 413);
    }
}

static void pass(struct hook *r, unsigned flushes)
{
    answer(r, &r->d);
    for (unsigned i = 0; i < flushes; i++) {
        driver_advance(&r->d, MS_PER_MIN);
        answer(r, &r->d);
    }
}

/* Posts n alerts in one request, so that they are notified together. */
static void post(struct driver *d, int first, int n, bool ended)
{
    char text[ALERTS * 200];
    int at = 0;

    for (int i = first; i < first + n; i++)
        at += snprintf(text + at, sizeof(text) - (size_t)at,
                       "%s{\"labels\":{\"job\":\"j%d\"},\"startsAt\":\"2026-01-01T00:00:00Z\","
                       "\"endsAt\":\"%s\"}",
                       i == first ? "[" : ",", i,
                       ended ? "2026-01-01T00:00:01Z" : "2026-02-01T00:00:00Z");
    (void)snprintf(text + at, sizeof(text) - (size_t)at, "]");
    assert_int_equal(edge_post(d, text), 200);
}

static void begin(struct hook *r, const char *config, size_t room, int alerts)
{
    *r = (struct hook){.room = room};
    edge_setup(&r->d, config, NULL);
    post(&r->d, 0, alerts, false);
    pass(r, 1);
}

/* The alerts are split into the smallest possible number of messages. */
static void a_program_is_notified_of_each_alert(void **state)
{
    (void)state;
    for (size_t room = 1; room <= ALERTS; room++) {
        unsigned messages = (unsigned)((ALERTS + room - 1) / room);
        struct hook r;

        begin(&r, CONFIG, room, ALERTS);
        pass(&r, 10);
        for (int i = 0; i < ALERTS; i++)
            assert_true(r.firing[i]);
        assert_int_equal(r.messages, messages);
        post(&r.d, 0, ALERTS, true);
        pass(&r, 10);
        for (int i = 0; i < ALERTS; i++)
            assert_true(r.ended[i]);
        assert_int_equal(r.messages, 2 * messages);
        edge_teardown(&r.d);
    }
}

static void an_end_is_owed_while_others_fire(void **state)
{
    struct hook r;

    (void)state;
    begin(&r, CONFIG, 1, 3);
    assert_true(r.firing[0] && r.firing[1] && !r.firing[2]);
    post(&r.d, 0, 1, true);
    pass(&r, 1);
    assert_true(r.firing[2] && !r.ended[0]);
    edge_restart(&r.d, CONFIG, NULL); /* The pending resolved notification survives a restart. */
    pass(&r, 10);
    assert_true(r.ended[0] && r.firing[1] && r.firing[2]);
    assert_false(r.over);
    assert_int_equal(r.messages, 4);
    edge_teardown(&r.d);
}

/* Every message with the status "firing" includes a firing alert, because templates rely on
 * that. */
static void something_fires_in_each_message_of_what_fires(void **state)
{
    struct hook r;

    (void)state;
    begin(&r, CONFIG, ALERTS, ALERTS);
    r.room = 3;
    post(&r.d, 0, ALERTS - 1, true);
    for (unsigned i = 0; i < 3; i++) {
        pass(&r, 1);
        assert_non_null(strstr(r.last, "\"status\":\"firing\",\"labels\":{\"job\":\"j5\"}"));
    }
    pass(&r, 10);
    for (int i = 0; i < ALERTS - 1; i++)
        assert_true(r.ended[i]);
    assert_int_equal(r.messages, 4);
    edge_teardown(&r.d);
}

static void what_is_owed_when_all_is_over_outlives_a_restart(void **state)
{
    struct hook r;

    (void)state;
    begin(&r, CONFIG, 3, ALERTS);
    post(&r.d, 0, ALERTS, true);
    pass(&r, 1);
    assert_int_equal(r.messages, 3);
    edge_restart(&r.d, CONFIG, NULL);
    pass(&r, 10);
    for (int i = 0; i < ALERTS; i++)
        assert_true(r.ended[i]);
    assert_int_equal(r.messages, 4);
    edge_teardown(&r.d);
}

static void who_wants_no_ends_is_owed_none(void **state)
{
    struct hook r;

    (void)state;
    begin(&r, CONFIG_OF("webhook_configs: [{url: 'http://r/', send_resolved: false}]"), 2, ALERTS);
    assert_int_equal(r.messages, 2);
    post(&r.d, 0, 1, true);
    pass(&r, 10);
    for (int i = 0; i < ALERTS; i++)
        assert_int_equal(r.said_firing[i], 1);
    post(&r.d, 1, ALERTS - 1, true);
    pass(&r, 10);
    assert_int_equal(r.messages, 3);
    edge_teardown(&r.d);
}

/* A message without a response may have been delivered, so its alert gets a resolved notification.
 * The alerts that did not fit into the message get none. */
static void a_message_without_an_answer_has_begun_what_it_says(void **state)
{
    struct hook r = {.room = 1, .silent = true};

    (void)state;
    edge_setup(&r.d, CONFIG, NULL);
    post(&r.d, 0, 3, false);
    pass(&r, 0);
    driver_advance(&r.d, MS_PER_S);
    post(&r.d, 0, 3, true);
    r.silent = false;
    pass(&r, 10);
    assert_true(r.ended[0]);
    assert_int_equal(r.said_ended[1] + r.said_ended[2], 0);
    edge_teardown(&r.d);
}

/* If the receiver was not notified of the resolve, it needs no second firing notification. */
static void what_fires_again_before_its_end_is_sent_has_not_ended(void **state)
{
    struct hook r;

    (void)state;
    begin(&r, CONFIG, 1, 2);
    assert_true(r.firing[0] && r.firing[1]);
    post(&r.d, 0, 2, true);
    pass(&r, 1);
    assert_true(r.ended[0] && r.firing[1]);
    post(&r.d, 1, 1, false);
    pass(&r, 10);
    assert_true(r.firing[1]);
    assert_int_equal(r.said_firing[1], 1);
    edge_teardown(&r.d);
}

static void assert_says(const struct hook *r, const char *title, const char *job, const char *more)
{
    if (strstr(r->last, title) == NULL || strstr(r->last, job) == NULL ||
        strstr(r->last, more) == NULL)
        fail_msg("not \"%s\", \"%s\" and \"%s\": %s", title, job, more, r->last);
}

/* A message for people lists new firing alerts first, followed by those that were already
 * notified. */
static void people_are_notified_once(void **state)
{
    struct hook r;

    (void)state;
    begin(&r, CHAT, 1, 3);
    pass(&r, 10);
    assert_int_equal(r.messages, 1);
    assert_says(&r, "[FIRING:3]", "job = j0", "and 2 more alerts");
    post(&r.d, 0, 1, true);
    pass(&r, 10);
    assert_int_equal(r.messages, 2);
    assert_says(&r, "[FIRING:2]", "job = j1", "and 2 more alerts");
    post(&r.d, 1, 2, true);
    pass(&r, 10);
    assert_int_equal(r.messages, 3);
    assert_says(&r, "[RESOLVED]", "job = j1", "and 1 more alert");
    edge_teardown(&r.d);
}

/* A resolved alert is included in the message even if other alerts are still firing. */
static void people_read_what_has_ended(void **state)
{
    struct hook r;

    (void)state;
    begin(&r, CHAT, 3, ALERTS);
    assert_says(&r, "[FIRING:6]", "job = j2", "and 3 more alerts");
    post(&r.d, 1, 1, true);
    pass(&r, 10);
    assert_says(&r, "[FIRING:5]", "Alerts Resolved:\\nLabels:\\n - job = j1", "and 3 more alerts");
    assert_int_equal(r.messages, 2);
    edge_teardown(&r.d);
}

/* Each status change is sent once, regardless of which edge sends it. */
static void edges_of_a_cluster_owe_the_same(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);
    struct hook r = {.room = 1};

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
            answer(&r, d);
        }
        cluster_net_advance(net, MS_PER_S);
    }
    for (int i = 0; i < 3; i++)
        assert_true(r.said_firing[i] == 1 && r.said_ended[i] == 1);
    assert_int_equal(r.messages, 6);
    cluster_net_free(net);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_program_is_notified_of_each_alert),
        cmocka_unit_test(an_end_is_owed_while_others_fire),
        cmocka_unit_test(something_fires_in_each_message_of_what_fires),
        cmocka_unit_test(what_is_owed_when_all_is_over_outlives_a_restart),
        cmocka_unit_test(who_wants_no_ends_is_owed_none),
        cmocka_unit_test(a_message_without_an_answer_has_begun_what_it_says),
        cmocka_unit_test(what_fires_again_before_its_end_is_sent_has_not_ended),
        cmocka_unit_test(people_are_notified_once),
        cmocka_unit_test(people_read_what_has_ended),
        cmocka_unit_test(edges_of_a_cluster_owe_the_same),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
