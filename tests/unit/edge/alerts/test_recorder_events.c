/* Tests the exact format of each Alertmanager-compatible event, and that no events are produced
 * unless an output is configured. */
#include "tests/lib/edge_setup.h"
#include "tests/lib/test.h"

#define ROUTES \
    "route: {receiver: team, group_by: [alertname], group_wait: 1s, group_interval: 2s, " \
    "repeat_interval: 1500ms, routes: [{receiver: team, matchers: ['zone=\"y\"']}]}\n" \
    "receivers: [{name: team, webhook_configs: [{url: 'http://team.example/hook'}]}]\n" \
    "inhibit_rules: [{name: big, source_matchers: [severity=critical], target_matchers: " \
    "[severity=~low], equal: [zone, alertname]}]\n"
#define RECORDED ROUTES "event_recorder: {stdout_outputs: [{}]}\n"

#define ALERT(severity, ends) \
    "[{\"labels\":{\"alertname\":\"Disk\",\"severity\":\"" severity "\",\"zone\":\"y\"}," \
    "\"startsAt\":\"2026-01-01T00:00:00.5Z\",\"endsAt\":\"" ends "\"}]"
#define LATER "2026-02-01T00:00:00Z"

/* JSON fragments that several events share. */
#define LABEL(name, value) "{\"key\":\"" name "\",\"value\":\"" value "\"}"
#define LABELS(severity) \
    "{\"labels\":[" LABEL("alertname", "Disk") "," LABEL("severity", severity) "," LABEL("zone", \
                                                                                         "y") "]}"
#define GROUP \
    "\"groupInfo\":{\"groupKey\":\"{}/{zone=\\\"y\\\"}:{alertname=\\\"Disk\\\"}\"," \
    "\"groupLabels\":{\"labels\":[" LABEL("alertname", "Disk") "]},\"groupId\":\""
#define MATCHER(type, name, op, value) \
    "{\"type\":\"TYPE_" type "\",\"name\":\"" name "\",\"pattern\":\"" value \
    "\",\"rendered\":\"" name op "\\\"" value "\\\"\"}"

struct fixture {
    struct driver d;
    struct buf events;
};

static void on_event(const struct engine_event *event, void *arg)
{
    struct fixture *s = arg;

    buf_add_fmt(&s->events, "%s " STR_FMT "\n", event->type, STR_ARG(event->json));
}

static void start_edge(struct fixture *s, const char *config)
{
    *s = (struct fixture){.events = BUF_EMPTY};
    edge_setup(&s->d, config, NULL);
    s->d.on_event = on_event;
    s->d.event_arg = s;
}

static void stop_edge(struct fixture *s)
{
    edge_teardown(&s->d);
    buf_clear(&s->events);
}

static int setup(void **state)
{
    (void)state;
    edge_setup_options.record_events = true;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    edge_setup_options.record_events = false;
    return 0;
}

static void no_events_are_produced_without_an_output(void **state)
{
    struct fixture s;

    (void)state;
    start_edge(&s, ROUTES);
    assert_int_equal(edge_post(&s.d, ALERT("low", LATER)), 200);
    assert_string_equal(s.events.p, "");
    edge_reconfigure(&s.d, RECORDED, NULL);
    assert_int_equal(edge_post(&s.d, ALERT("low", LATER)), 200);
    assert_true(str_starts(buf_str(&s.events), STR("alert_grouped {")));
    stop_edge(&s);
}

static void alert_lifecycle_produces_the_expected_events(void **state)
{
    struct fixture s;

    (void)state;
    start_edge(&s, RECORDED);
    assert_int_equal(edge_post(&s.d, ALERT("low", LATER)), 200);
    assert_contains(s.events.p, "alert_created {\"@timestamp\":\"2026-01-01T00:00:00Z\",");
    assert_contains(s.events.p, "\"data\":{\"alertCreated\":{\"alert\":{\"fingerprint\":\"");
    assert_contains(s.events.p,
                    "\",\"name\":\"Disk\",\"labels\":" LABELS(
                        "low") ",\"annotations\":{},"
                               "\"startsAt\":\"2026-01-01T00:00:00.500Z\",\"endsAt\":\"" LATER
                               "\"}}}}\n");
    assert_contains(s.events.p, "alert_grouped {");
    assert_contains(s.events.p, "}}," GROUP);
    assert_contains(s.events.p, "\",\"receiverName\":\"team\"}}}}\n");
    buf_reset(&s.events);
    driver_advance(&s.d, 2000);
    driver_deliver(&s.d, driver_open_send(&s.d, 0)->id, 200);
    assert_true(str_starts(buf_str(&s.events), STR("notification {")));
    assert_contains(s.events.p,
                    "\"endsAt\":\"0001-01-01T00:00:00Z\"}}],\"firingAlerts\":[{\"hash\"");
    assert_contains(s.events.p,
                    "\"matchers\":[" MATCHER("EQUAL", "zone", "=", "y") "],\"groupUuid\"");
    assert_contains(s.events.p,
                    "\"},\"repeatInterval\":\"1.500s\",\"reason\":\"NOTIFY_REASON_FIRST_"
                    "NOTIFICATION\",\"flushId\":\"1\",\"integration\":{\"name\":"
                    "\"webhook\"}}}}\n");
    assert_int_equal(edge_post(&s.d, ALERT("low", "2026-01-01T00:00:01Z")), 200);
    buf_reset(&s.events);
    driver_advance(&s.d, 2000);
    driver_deliver(&s.d, driver_open_send(&s.d, 0)->id, 200);
    assert_contains(s.events.p, "\"endsAt\":\"2026-01-01T00:00:01Z\",\"resolved\":true}}],"
                                "\"resolvedAlerts\":[{\"hash\":\"");
    assert_contains(s.events.p, "NOTIFY_REASON_ALL_ALERTS_RESOLVED\",\"flushId\":\"2\"");
    assert_contains(s.events.p, "\nalert_resolved {");
    stop_edge(&s);
}

static void mute_events_name_the_silence_or_inhibition_rule(void **state)
{
    struct fixture s;

    (void)state;
    start_edge(&s, RECORDED);
    assert_int_equal(
        edge_call_api(&s.d, "POST", "/api/v2/silences", "",
                      "{\"matchers\":[{\"name\":\"zone\",\"value\":\"x|y\",\"isRegex\":true}],"
                      "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"" LATER "\","
                      "\"createdBy\":\"ann\",\"comment\":\"why\"}")
            ->status,
        200);
    assert_true(str_starts(buf_str(&s.events), STR("silence_created {")));
    assert_contains(
        s.events.p,
        "\"matchers\":[" MATCHER(
            "REGEXP", "zone", "=~",
            "x|y") "],"
                   "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"" LATER "\","
                   "\"updatedAt\":\"2026-01-01T00:00:00Z\",\"createdBy\":\"ann\",\"comment\":"
                   "\"why\",\"matcherSets\":[{\"matchers\":[");
    assert_int_equal(edge_post(&s.d, ALERT("critical", LATER)), 200);
    assert_int_equal(edge_post(&s.d, ALERT("low", LATER)), 200);
    buf_reset(&s.events);
    driver_advance(&s.d, 2000);
    assert_true(str_starts(buf_str(&s.events), STR("inhibition_muted_alert {")));
    assert_contains(
        s.events.p,
        "\"inhibitRules\":[{\"sourceMatchers\":[" MATCHER(
            "EQUAL", "severity", "=",
            "critical") "],\"targetMatchers\":[" MATCHER("REGEXP", "severity", "=~",
                                                         "low") "],\"equalLabels\":[\"alertname\","
                                                                "\"zone\"],\"name\":\"big\"}],"
                                                                "\"mutedAlert\":{"
                                                                "\"labels\":" LABELS("low"));
    assert_contains(s.events.p, "\"inhibitingFingerprints\":[\"");
    assert_contains(s.events.p, "\nsilence_muted_alert {");
    assert_contains(s.events.p,
                    "\"mutedAlert\":{\"labels\":" LABELS("critical") ",\"fingerprint\":\"");
    stop_edge(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_events_are_produced_without_an_output),
        cmocka_unit_test(alert_lifecycle_produces_the_expected_events),
        cmocka_unit_test(mute_events_name_the_silence_or_inhibition_rule),
    };

    return cmocka_run_group_tests(tests, setup, teardown);
}
