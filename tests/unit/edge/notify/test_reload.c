/* Tests reloads that fix a failing receiver. Pending notifications are sent with the new
 * settings. */
#include "tests/lib/edge_setup.h"
#include "tests/lib/test.h"

#define RECEIVERS(hook) \
    "receivers:\n" \
    "- name: team\n" \
    "  webhook_configs: [{url: 'http://team.example/" hook "'}]\n"
#define CONFIG(hook) \
    "route: {receiver: team, group_by: [alertname], group_wait: 1s, group_interval: " \
    "5m}\n" RECEIVERS(hook)
#define TIMED(wait, interval, repeat) \
    "route: {receiver: team, group_by: [alertname], group_wait: " wait ",\n" \
    "        group_interval: " interval ", repeat_interval: " repeat "}\n" RECEIVERS("wrong")
#define WRONG "http://team.example/wrong"
#define RIGHT "http://team.example/right"

#define ALERT(name, instance) \
    "[{\"labels\":{\"alertname\":\"" name "\",\"instance\":\"" instance "\"}," \
    "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-02-01T00:00:00Z\"}]"

static void start_and_post(struct driver *d)
{
    edge_setup(d, CONFIG("wrong"), NULL);
    assert_int_equal(edge_post(d, ALERT("Down", "a")), 200);
    driver_advance(d, MS_PER_S);
}

static void respond(struct driver *d, const char *url, int status)
{
    assert_int_equal(driver_open_sends(d), 1);
    assert_string_equal(driver_open_send(d, 0)->url.p, url);
    driver_deliver(d, driver_open_send(d, 0)->id, status);
}

static void rejected_notification_is_resent_right_after_a_fix(void **state)
{
    struct driver d;

    (void)state;
    start_and_post(&d);
    respond(&d, WRONG, 400); /* A 400 is a permanent failure. */
    edge_reconfigure(&d, CONFIG("wrong"), NULL);
    /* There is no retry, because unchanged settings would fail again. */
    assert_int_equal(driver_open_sends(&d), 0);
    edge_reconfigure(&d, CONFIG("right"), NULL);
    respond(&d, RIGHT, 200);
    driver_advance(&d, MS_PER_H);
    assert_int_equal(d.sends.n, 2);
    edge_teardown(&d);
}

static void resend_after_a_fix_survives_a_crash(void **state)
{
    struct driver d;

    (void)state;
    start_and_post(&d);
    respond(&d, WRONG, 400);
    driver_advance(&d, 10 * MS_PER_S);
    edge_reconfigure(&d, CONFIG("right"), NULL);
    assert_int_equal(driver_open_sends(&d), 1); /* The edge crashes before the response arrives. */
    edge_restart(&d, CONFIG("right"), NULL);
    driver_advance(&d, MS_PER_S);
    respond(&d, RIGHT, 200);
    edge_teardown(&d);
}

static void retry_uses_the_new_url(void **state)
{
    struct driver d;

    (void)state;
    start_and_post(&d);
    respond(&d, WRONG, 503);
    edge_reconfigure(&d, CONFIG("right"), NULL);
    respond(&d, RIGHT, 200);
    driver_advance(&d, MS_PER_H);
    assert_int_equal(d.sends.n, 2);
    edge_teardown(&d);
}

/* An in-flight request may have been delivered, so the edge waits briefly for its response after a
 * reload. */
static void in_flight_request_can_succeed_after_a_reload(void **state)
{
    struct driver d;

    (void)state;
    start_and_post(&d);
    edge_reconfigure(&d, CONFIG("right"), NULL);
    driver_advance(&d, MS_PER_S);
    respond(&d, WRONG, 200);
    driver_advance(&d, MS_PER_H);
    assert_int_equal(d.sends.n, 1);
    edge_teardown(&d);
}

static void in_flight_request_that_fails_is_resent_to_the_new_url(void **state)
{
    struct driver d;

    (void)state;
    start_and_post(&d);
    edge_reconfigure(&d, CONFIG("right"), NULL);
    respond(&d, WRONG, 503);
    respond(&d, RIGHT, 200);
    driver_advance(&d, MS_PER_H);
    assert_int_equal(d.sends.n, 2);
    edge_teardown(&d);
}

static void hanging_request_is_canceled_after_a_reload(void **state)
{
    struct driver d;

    (void)state;
    start_and_post(&d);
    edge_reconfigure(&d, CONFIG("right"), NULL);
    driver_advance(&d, 10 * MS_PER_S);
    assert_true(d.sends.v[0].cancelled);
    respond(&d, RIGHT, 200);
    driver_advance(&d, MS_PER_H);
    assert_int_equal(d.sends.n, 2);
    edge_teardown(&d);
}

static void canceled_request_is_resent_even_if_the_reload_is_undone(void **state)
{
    struct driver d;

    (void)state;
    start_and_post(&d);
    edge_reconfigure(&d, CONFIG("right"), NULL);
    edge_reconfigure(&d, CONFIG("wrong"), NULL);
    driver_advance(&d, 10 * MS_PER_S);
    assert_true(d.sends.v[0].cancelled);
    respond(&d, WRONG, 200);
    driver_advance(&d, MS_PER_H);
    assert_int_equal(d.sends.n, 2);
    edge_teardown(&d);
}

/* Changed intervals apply only to later flushes, so an in-flight notification is not sent again. */
static void changed_intervals_do_not_duplicate_an_in_flight_request(void **state)
{
    struct driver d;

    (void)state;
    start_and_post(&d);
    assert_int_equal(edge_post(&d, ALERT("Down", "b")), 200);
    edge_reconfigure(&d, TIMED("9s", "4m", "2h"), NULL);
    driver_advance(&d, 10 * MS_PER_S);
    assert_int_equal(d.sends.n, 1);
    respond(&d, WRONG, 200);
    driver_advance(&d, 4 * MS_PER_MIN - 11 * MS_PER_S);
    assert_int_equal(d.sends.n, 1);
    driver_advance(&d, MS_PER_S);
    respond(&d, WRONG, 200); /* This notification adds instance b. */
    edge_teardown(&d);
}

/* Reloads do not flush a group that has nothing pending or whose group_interval has not elapsed. */
static void reload_sends_nothing_if_nothing_is_pending(void **state)
{
    struct driver d;

    (void)state;
    start_and_post(&d);
    respond(&d, WRONG, 200);
    assert_int_equal(edge_post(&d, ALERT("Down", "b")), 200);
    for (int i = 0; i < 100; i++) {
        edge_reconfigure(&d, i % 2 == 0 ? CONFIG("right") : CONFIG("wrong"), NULL);
        driver_advance(&d, MS_PER_S);
    }
    assert_int_equal(d.sends.n, 1);
    driver_advance(&d, 5 * MS_PER_MIN - 100 * MS_PER_S);
    respond(&d, WRONG, 200);
    edge_teardown(&d);
}

/* ---- Configuration borrowed by an in-flight notification ---- */

#define FALLBACK_CONFIG \
    "route: {receiver: chat, group_wait: 0s, group_interval: 10m, labels: {team: 'a team'},\n" \
    "        routes: [{matchers: [alertname=TocsinUplinkDown], receiver: nobody}]}\n" \
    "receivers:\n" \
    "- {name: nobody}\n" \
    "- {name: chat, webhook_configs: [{url: 'http://chat'}]}\n" \
    "- {name: mail, webhook_configs: [{url: 'http://mail'}]}\n"
#define FALLBACK_FEDERATION \
    "version: 1\nsite: fra1\n" \
    "uplink: {trust_domain: example.org, tls: {cert_file: c, key_file: k, ca_file: a},\n" \
    "         globals: [{name: g1, url: 'https://g1:9195'}]}\n" \
    "fallback: {chat: {receiver: mail, after: 2m}}\n"

/* Fails every notification until the fallback has been tried `times` times. */
static void fail_until_mail(struct driver *d, size_t times)
{
    size_t attempts = 0;

    for (int i = 0; i < 1000 && attempts < times; i++) {
        const struct driver_send *s = driver_open_send(d, 0);

        if (s == NULL) {
            driver_advance(d, MS_PER_S);
            continue;
        }
        if (strcmp(s->url.p, "http://mail") == 0) {
            assert_non_null(strstr(s->body.p, "\"routeLabels\":{\"team\":\"a team\"}"));
            attempts++;
        }
        driver_deliver(d, s->id, 503);
    }
    assert_int_equal(attempts, times);
}

static void fallback_survives_a_reload_of_its_configuration(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, FALLBACK_CONFIG, FALLBACK_FEDERATION);
    assert_int_equal(edge_post(&d, ALERT("Down", "a")), 200);
    driver_settle(&d);
    assert_int_equal(driver_open_sends(&d), 1);
    edge_reconfigure(&d, FALLBACK_CONFIG, FALLBACK_FEDERATION);
    fail_until_mail(&d, 1);
    edge_reconfigure(&d, FALLBACK_CONFIG, FALLBACK_FEDERATION);
    fail_until_mail(&d, 2);
    edge_teardown(&d);
}

/* ---- Templates ---- */

#define CONFIG_TITLE \
    "route: {receiver: team, group_wait: 1s, group_interval: 5m}\n" \
    "receivers:\n" \
    "- name: team\n" \
    "  webhook_configs: [{url: 'http://team.example/right',\n" \
    "                     payload: ['{{ template \"own\" . }}']}]\n"

static void reconfigure_with(struct driver *d, const char *template)
{
    struct template_file file = {.name = STR("own.tmpl"), .text = str_from(template)};
    struct engine_input in = {.kind = ENGINE_CONFIG};
    struct config_report report;

    config_report_init(&report, STR("alertmanager.yml"));
    assert_int_equal(edge_config_parse(STR(CONFIG_TITLE), NULL, MATCHER_FALLBACK, &in.edge_config,
                                       &report, NULL),
                     0);
    edge_config_set_templates(in.edge_config, template_set_load(&file, 1, &report.errors));
    config_report_clear(&report);
    driver_step(d, &in);
}

static void fixed_template_resends_the_failed_notification(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_TITLE, NULL);
    reconfigure_with(&d, "{{ define \"own\" }}.nan{{ end }}"); /* NaN cannot be encoded as JSON. */
    assert_int_equal(edge_post(&d, ALERT("Down", "a")), 200);
    driver_advance(&d, MS_PER_S);
    assert_int_equal(driver_ledger_count(&d, LEDGER_NOTIFY_FAILED), 1);
    assert_int_equal(d.sends.n, 0);
    reconfigure_with(&d, "{{ define \"own\" }}fine{{ end }}");
    respond(&d, RIGHT, 200);
    edge_teardown(&d);
}

static void reload_sends_only_the_notifications_that_it_makes_due(void **state UNUSED)
{
    struct driver d;

    edge_setup(&d,
               CONFIG("right") "inhibit_rules: [{source_matchers: [alertname=Down], "
                               "target_matchers: [alertname=Slow]}]\n",
               NULL);
    assert_int_equal(edge_post(&d, ALERT("Down", "a")), 200);
    assert_int_equal(edge_post(&d, ALERT("Slow", "a")), 200);
    driver_advance(&d, MS_PER_S);
    respond(&d, RIGHT, 200);
    edge_reconfigure(&d, CONFIG("right"), NULL);
    assert_contains(d.sends.v[d.sends.n - 1].body.p, "Slow");
    respond(&d, RIGHT, 200);
    edge_reconfigure(&d, CONFIG("right'}, {url: 'http://added/"), NULL);
    assert_int_equal(d.sends.n, 4);
    for (size_t i = 0; i < 2; i++)
        assert_string_equal(driver_open_send(&d, i)->url.p, "http://added/");
    edge_teardown(&d);
}

static void retry_omits_a_resolved_alert_that_fires_again(void **state UNUSED)
{
    struct driver d;

    start_and_post(&d);
    respond(&d, WRONG, 200);
    assert_int_equal(edge_post(&d, "[{\"labels\":{\"alertname\":\"Down\",\"instance\":\"a\"},"
                                   "\"endsAt\":\"2026-01-01T00:00:01Z\"}]"),
                     200);
    assert_int_equal(edge_post(&d, ALERT("Down", "b")), 200);
    driver_advance(&d, 5 * MS_PER_MIN);
    assert_contains(driver_open_send(&d, 0)->body.p, "\"status\":\"resolved\"");
    respond(&d, WRONG, 503);
    assert_int_equal(edge_post(&d, ALERT("Down", "a")), 200);
    driver_advance(&d, 5 * MS_PER_S);
    assert_null(strstr(driver_open_send(&d, 0)->body.p, "\"status\":\"resolved\""));
    edge_teardown(&d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rejected_notification_is_resent_right_after_a_fix),
        cmocka_unit_test(resend_after_a_fix_survives_a_crash),
        cmocka_unit_test(retry_uses_the_new_url),
        cmocka_unit_test(in_flight_request_can_succeed_after_a_reload),
        cmocka_unit_test(in_flight_request_that_fails_is_resent_to_the_new_url),
        cmocka_unit_test(hanging_request_is_canceled_after_a_reload),
        cmocka_unit_test(canceled_request_is_resent_even_if_the_reload_is_undone),
        cmocka_unit_test(changed_intervals_do_not_duplicate_an_in_flight_request),
        cmocka_unit_test(reload_sends_nothing_if_nothing_is_pending),
        cmocka_unit_test(fallback_survives_a_reload_of_its_configuration),
        cmocka_unit_test(fixed_template_resends_the_failed_notification),
        cmocka_unit_test(reload_sends_only_the_notifications_that_it_makes_due),
        cmocka_unit_test(retry_omits_a_resolved_alert_that_fires_again),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
