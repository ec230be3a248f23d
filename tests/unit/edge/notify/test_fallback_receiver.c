/* Tests the fallback receiver, which is notified when the primary receiver fails. */
#include "tests/lib/edge_setup.h"
#include "tests/lib/test.h"

/* No global node responds in these tests, so TocsinUplinkDown is routed to an empty receiver. */
#define AM \
    "route: {receiver: chat, group_by: [alertname], group_wait: 0s, group_interval: 10m,\n" \
    "        repeat_interval: 4h,\n" \
    "        routes: [{matchers: [alertname=TocsinUplinkDown], receiver: nobody}]}\n" \
    "receivers:\n" \
    "- {name: nobody}\n" \
    "- {name: chat, webhook_configs: [{url: 'http://chat/1'}, {url: 'http://chat/2'}]}\n" \
    "- {name: mail, webhook_configs: [{url: 'http://mail'}]}\n"
#define FEDERATION \
    "version: 1\nsite: fra1\n" \
    "uplink: {trust_domain: example.org, tls: {cert_file: c, key_file: k, ca_file: a},\n" \
    "         globals: [{name: g1, url: 'https://g1:9195'}]}\n" \
    "fallback: {chat: {receiver: mail, after: 2m}}\n"
#define FIRING(name) "[{\"labels\":{\"alertname\":\"" name "\"}}]"
#define FIRING_LONG(name) \
    "[{\"labels\":{\"alertname\":\"" name \
    "\"},\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-01-02T00:00:00Z\"}]"
#define ENDED(name) \
    "[{\"labels\":{\"alertname\":\"" name \
    "\"},\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-01-01T00:00:01Z\"}]"

static void begin(struct driver *d, const char *post)
{
    edge_setup(d, AM, FEDERATION);
    edge_post(d, post);
    driver_settle(d);
    assert_int_equal(driver_open_sends(d), 2);
}

/* Responds with `status` to the in-flight notification for `url`. */
static void answer(struct driver *d, const char *url, int status)
{
    for (size_t i = 0; i < driver_open_sends(d); i++) {
        if (strcmp(driver_open_send(d, i)->url.p, url) == 0) {
            driver_deliver(d, driver_open_send(d, i)->id, status);
            driver_settle(d);
            return;
        }
    }
    fail_msg("nothing is under way to %s", url);
}

static size_t sent_to(const struct driver *d, const char *url)
{
    size_t n = 0;

    for (size_t i = 0; i < d->sends.n; i++)
        n += strcmp(d->sends.v[i].url.p, url) == 0;
    return n;
}

static void one_that_gives_up_is_told_for_at_once(void **state)
{
    struct driver d;

    (void)state;
    begin(&d, FIRING_LONG("Down"));
    answer(&d, "http://chat/1", 200);
    assert_int_equal(sent_to(&d, "http://mail"), 0);
    answer(&d, "http://chat/2", 404);
    assert_int_equal(sent_to(&d, "http://mail"), 1);
    assert_non_null(strstr(driver_open_send(&d, 0)->body.p, "{\"receiver\":\"mail\",\"status\":"
                                                            "\"firing\""));
    answer(&d, "http://mail", 200);
    driver_advance(&d, 10 * MS_PER_MIN); /* The next flush tries the primary receiver again. */
    answer(&d, "http://chat/2", 404);
    assert_int_equal(sent_to(&d, "http://mail"), 1); /* The fallback is not notified twice. */
    edge_teardown(&d);
}

static void both_entries_that_fail_tell_it_once(void **state)
{
    struct driver d;

    (void)state;
    begin(&d, FIRING_LONG("Down"));
    answer(&d, "http://chat/1", 400);
    answer(&d, "http://chat/2", 400);
    assert_int_equal(sent_to(&d, "http://mail"), 1);
    edge_teardown(&d);
}

static void one_that_fails_for_long_is_told_for_while_it_is_tried(void **state)
{
    struct driver d;

    (void)state;
    begin(&d, FIRING_LONG("Down"));
    answer(&d, "http://chat/1", 200);
    answer(&d, "http://chat/2", 503);
    for (int i = 0; i < 1000 && sent_to(&d, "http://mail") == 0; i++) {
        driver_advance(&d, MS_PER_S);
        if (driver_open_sends(&d) > 0 && sent_to(&d, "http://mail") == 0)
            answer(&d, "http://chat/2", 503);
    }
    assert_int_equal(sent_to(&d, "http://mail"), 1);
    assert_in_range(d.now.mono_ms - DRIVER_MONO_START, 2 * MS_PER_MIN, 4 * MS_PER_MIN);
    answer(&d, "http://mail", 200);
    driver_advance(&d, 90 * MS_PER_S);
    /* The primary receiver is still being retried, and now it recovers. */
    answer(&d, "http://chat/2", 200);
    driver_advance(&d, 10 * MS_PER_MIN);
    assert_int_equal(driver_open_sends(&d), 0);
    edge_teardown(&d);
}

static void one_that_never_answers_is_told_for_in_time(void **state)
{
    struct driver d;

    (void)state;
    begin(&d, FIRING_LONG("Down"));
    answer(&d, "http://chat/1", 200);
    driver_advance(&d, 2 * MS_PER_MIN - 1);
    assert_int_equal(sent_to(&d, "http://mail"), 0);
    driver_advance(&d, 1);
    assert_int_equal(sent_to(&d, "http://mail"), 1);
    /* While the receiver is failing, new groups do not wait for the fallback delay. */
    edge_post(&d, FIRING_LONG("Other"));
    driver_settle(&d);
    answer(&d, "http://chat/2", 503);
    edge_teardown(&d);
}

static void an_outage_is_known_to_the_next_group(void **state)
{
    struct driver d;

    (void)state;
    begin(&d, FIRING_LONG("Down"));
    answer(&d, "http://chat/1", 200);
    driver_advance(&d, 2 * MS_PER_MIN);
    answer(&d, "http://mail", 200);
    driver_advance(&d, 8 * MS_PER_MIN); /* The receiver never responds, so the flush fails. */
    assert_int_equal(sent_to(&d, "http://mail"), 1);
    edge_post(&d, FIRING_LONG("Other"));
    driver_settle(&d);
    assert_int_equal(sent_to(&d, "http://mail"), 2);
    edge_teardown(&d);
}

/* Counts of the log lines for the start and the end of an outage, and the last logged reason. */
struct said {
    unsigned begins, ends;
    char reason[200];
};

static void on_log(const struct log_record *r, void *arg)
{
    struct said *said = arg;

    said->ends += strcmp(r->msg, "receiver accepts again, its fallback is not needed") == 0;
    if (strcmp(r->msg, "receiver fails, telling its fallback") != 0)
        return;
    said->begins++;
    for (size_t i = 0; i < r->kv_n; i++) {
        if (strcmp(r->kv[i].key, "err") == 0)
            (void)snprintf(said->reason, sizeof(said->reason), STR_FMT, STR_ARG(r->kv[i].s));
    }
}

/* Every group's flush notifies the fallback, but only the start and the end of the outage are
 * logged. */
static void the_log_tells_begin_and_end_of_an_outage(void **state)
{
    struct said said = {0};
    struct driver d;

    (void)state;
    begin(&d, FIRING_LONG("Down"));
    d.on_log = on_log;
    d.log_arg = &said;
    answer(&d, "http://chat/1", 200);
    driver_advance(&d, 2 * MS_PER_MIN);
    answer(&d, "http://mail", 200);
    assert_int_equal(said.begins, 1);
    assert_string_equal(said.reason, "no answer for 120 s");
    driver_advance(&d, 8 * MS_PER_MIN);
    edge_post(&d, FIRING_LONG("Other"));
    driver_settle(&d);
    assert_int_equal(sent_to(&d, "http://mail"), 2);
    assert_int_equal(said.begins, 1);
    assert_int_equal(said.ends, 0);
    answer(&d, "http://chat/2", 200);
    assert_int_equal(said.ends, 1);
    edge_post(&d, FIRING_LONG("Third"));
    driver_settle(&d);
    answer(&d, "http://chat/2", 404);
    /* Also fail the notification for Down, which was still in flight. */
    answer(&d, "http://chat/2", 404);
    assert_int_equal(said.begins, 2);
    edge_teardown(&d);
}

/* An old outage does not count if no notification since then has confirmed it. */
static void an_outage_of_long_ago_is_forgotten(void **state)
{
    struct driver d;

    (void)state;
    begin(&d, FIRING_LONG("Down"));
    answer(&d, "http://chat/1", 200);
    answer(&d, "http://chat/2", 404);
    answer(&d, "http://mail", 200);
    driver_advance(&d, 2 * MS_PER_S);
    edge_post(&d, ENDED("Down"));
    driver_advance(&d, 10 * MS_PER_MIN);
    answer(&d, "http://chat/1", 200);
    answer(&d, "http://mail", 200);
    driver_advance(&d, MS_PER_H);
    edge_post(&d, FIRING_LONG("Other"));
    driver_settle(&d);
    driver_advance(&d, MS_PER_S);
    assert_int_equal(sent_to(&d, "http://mail"), 2);
    edge_teardown(&d);
}

static void the_end_is_sent_as_well(void **state)
{
    struct driver d;

    (void)state;
    begin(&d, FIRING_LONG("Down"));
    answer(&d, "http://chat/1", 200);
    answer(&d, "http://chat/2", 404);
    answer(&d, "http://mail", 200);
    /* The edge remembers across a restart that the fallback was notified. */
    edge_restart(&d, AM, FEDERATION);
    driver_advance(&d, 2 * MS_PER_S);
    edge_post(&d, ENDED("Down"));
    driver_advance(&d, 10 * MS_PER_MIN);
    /* chat/2 never accepted the firing notification, so it gets no resolved one. */
    assert_int_equal(driver_open_sends(&d), 2);
    assert_non_null(strstr(driver_open_send(&d, 1)->body.p, "{\"receiver\":\"mail\",\"status\":"
                                                            "\"resolved\""));
    answer(&d, "http://chat/1", 200);
    answer(&d, "http://mail", 200);
    driver_advance(&d, MS_PER_H);
    assert_int_equal(driver_open_sends(&d), 0);
    edge_teardown(&d);
}

/* Runs for `ms`, accepts every notification and asserts that none goes to the fallback. */
static void let_pass(struct driver *d, int64_t ms)
{
    for (int64_t i = 0; i < ms; i += MS_PER_MIN) {
        driver_advance(d, MS_PER_MIN);
        while (driver_open_sends(d) > 0) {
            assert_string_not_equal(driver_open_send(d, 0)->url.p, "http://mail");
            driver_deliver(d, driver_open_send(d, 0)->id, 200);
        }
    }
}

static void the_end_is_sent_however_late(void **state)
{
    struct driver d;

    (void)state;
    begin(&d, FIRING_LONG("Down"));
    answer(&d, "http://chat/1", 200);
    answer(&d, "http://chat/2", 404);
    answer(&d, "http://mail", 200);
    let_pass(&d, 12 * MS_PER_H); /* Wait for more than twice repeat_interval. */
    edge_post(&d, ENDED("Down"));
    driver_advance(&d, 10 * MS_PER_MIN);
    answer(&d, "http://chat/1", 200);
    answer(&d, "http://chat/2", 200);
    answer(&d, "http://mail", 200);
    edge_teardown(&d);
}

static void without_a_fallback_nobody_is_notified(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, AM, NULL);
    edge_post(&d, FIRING("Down"));
    driver_settle(&d);
    answer(&d, "http://chat/1", 400);
    answer(&d, "http://chat/2", 400);
    assert_int_equal(sent_to(&d, "http://mail"), 0);
    edge_teardown(&d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_that_gives_up_is_told_for_at_once),
        cmocka_unit_test(both_entries_that_fail_tell_it_once),
        cmocka_unit_test(one_that_fails_for_long_is_told_for_while_it_is_tried),
        cmocka_unit_test(one_that_never_answers_is_told_for_in_time),
        cmocka_unit_test(an_outage_is_known_to_the_next_group),
        cmocka_unit_test(the_log_tells_begin_and_end_of_an_outage),
        cmocka_unit_test(an_outage_of_long_ago_is_forgotten),
        cmocka_unit_test(the_end_is_sent_as_well),
        cmocka_unit_test(the_end_is_sent_however_late),
        cmocka_unit_test(without_a_fallback_nobody_is_notified),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
