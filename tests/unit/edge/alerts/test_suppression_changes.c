/* Tests that the uplink reports when a forwarded alert becomes suppressed or unsuppressed, and
 * why. */
#include "edge/core/alerts/forward.h"
#include "edge/core/alerts/suppression_index.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/uplink/uplink.h"
#include "tests/lib/edge_setup.h"
#include "tests/lib/test.h"

#define CONFIG_OF(more) \
    "route:\n" \
    "  receiver: team\n" \
    "  group_by: [alertname]\n" \
    "  routes:\n" \
    "  - {matchers: [team = night], mute_time_intervals: [early]}\n" \
    "time_intervals:\n" \
    "- {name: early, time_intervals: [{times: [{start_time: '00:05', end_time: '00:10'}]}]}\n" \
    "inhibit_rules:\n" \
    "- {source_matchers: [alertname = Root], target_matchers: [severity = critical], equal: " \
    "[dc]}\n" \
    "receivers: [{name: team, webhook_configs: [{url: 'http://team.example/'}]}]\n" more
#define CONFIG CONFIG_OF("")
#define FEDERATION \
    "version: 1\n" \
    "site: fra1\n" \
    "uplink:\n" \
    "  trust_domain: example.org\n" \
    "  tls: {cert_file: edge.pem, key_file: edge.key, ca_file: ca.pem}\n" \
    "  globals: [{name: g1, url: 'https://g1:9195'}]\n"
#define ALERT(name, rest) \
    "{\"labels\":{\"alertname\":\"" name "\",\"dc\":\"d\"" rest \
    "},\"endsAt\":\"2026-02-01T00:00:00Z\"}"
#define CRITICAL ",\"severity\":\"critical\""
#define ENDED(name) \
    "[{\"labels\":{\"alertname\":\"" name \
    "\",\"dc\":\"d\"},\"startsAt\":\"2026-01-01T00:00:00Z\"," \
    "\"endsAt\":\"2026-01-01T00:00:00Z\"}]"

static const struct alert *find_alert(struct driver *d, const char *name)
{
    const struct edge *e = edge_of(d->engine);
    const struct alert *a = alerts_from(edge_alerts(e), 0);

    while (a != NULL && !str_eq_c(alert_label(a, STR("alertname")), name))
        a = alerts_from(edge_alerts(e), a->fp + 1);
    assert_non_null(a);
    return a;
}

/* Asserts the reason and the suppression cause in the alert's newest spool row. */
static void assert_transition(struct driver *d, const char *name, const char *reason,
                              const char *cause)
{
    const struct edge *e = edge_of(d->engine);
    struct spool_row row;
    char want[160];

    assert_true(spool_newest(uplink_spool(edge_uplink(e)), find_alert(d, name)->fp, &row));
    (void)snprintf(want, sizeof(want), "\"reason\":\"%s\",\"suppressed\":\"%s\"", reason, cause);
    if (memmem(row.json.p, row.json.n, want, strlen(want)) == NULL)
        print_error("wanted %s in " STR_FMT "\n", want, STR_ARG(row.json));
    assert_true(memmem(row.json.p, row.json.n, want, strlen(want)) != NULL);
    assert_true(str_eq_c(row.suppressed, cause));
}

static const char *create_silence(struct driver *d, const char *name, const char *starts,
                                  char ret[37])
{
    char body[400];
    uint64_t id;

    (void)snprintf(body, sizeof(body),
                   "{\"matchers\":[{\"name\":\"alertname\",\"value\":\"%s\",\"isRegex\":false}],"
                   "\"startsAt\":\"%s\",\"endsAt\":\"2026-01-01T01:00:00Z\",\"createdBy\":\"me\","
                   "\"comment\":\"\"}",
                   name, starts);
    id = driver_request(d, "POST", "/api/v2/silences", "", body);
    assert_int_equal(driver_reply(d, id)->status, 200);
    memcpy(ret, strstr(driver_reply(d, id)->body.p, ":\"") + 2, 36);
    ret[36] = '\0';
    return ret;
}

static void expire_silence(struct driver *d, const char *id)
{
    char path[80];

    (void)snprintf(path, sizeof(path), "/api/v2/silence/%s", id);
    assert_int_equal(driver_reply(d, driver_request(d, "DELETE", path, "", ""))->status, 200);
}

static void silence_start_and_expiry_are_reported(void **state)
{
    struct driver d;
    char id[37], cause[60];

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    edge_post(&d, "[" ALERT("A", CRITICAL) "," ALERT("B", CRITICAL) "]");
    assert_transition(&d, "A", "open", "");
    create_silence(&d, "A", "2026-01-01T00:00:00Z", id);
    (void)snprintf(cause, sizeof(cause), "silence:%s", id);
    assert_transition(&d, "A", "suppressed", cause);
    assert_transition(&d, "B", "open", "");
    expire_silence(&d, id);
    assert_transition(&d, "A", "unsuppressed", "");
    create_silence(&d, "A", "2026-01-01T00:01:00Z", id); /* This silence starts in one minute. */
    driver_advance(&d, MS_PER_MIN - 1);
    assert_transition(&d, "A", "unsuppressed", "");
    driver_advance(&d, 1);
    (void)snprintf(cause, sizeof(cause), "silence:%s", id);
    assert_transition(&d, "A", "suppressed", cause);
    driver_advance(&d, 59 * MS_PER_MIN);
    assert_transition(&d, "A", "unsuppressed", "");
    edge_teardown(&d);
}

static void already_silenced_alert_opens_as_suppressed(void **state)
{
    struct driver d;
    char id[37], cause[60];

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    create_silence(&d, "A", "2026-01-01T00:00:00Z", id);
    edge_post(&d, "[" ALERT("A", CRITICAL) "]");
    (void)snprintf(cause, sizeof(cause), "silence:%s", id);
    assert_transition(&d, "A", "open", cause);
    edge_restart(&d, CONFIG, FEDERATION); /* A restart does not create a new transition. */
    driver_settle(&d);
    assert_transition(&d, "A", "open", cause);
    edge_teardown(&d);
}

static void another_silence_takes_over_without_a_gap(void **state)
{
    struct driver d;
    char first[37], second[37], cause[60];

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    edge_post(&d, "[" ALERT("A", CRITICAL) "]");
    create_silence(&d, "A", "2026-01-01T00:00:00Z", first);
    create_silence(&d, "A", "2026-01-01T00:00:00Z", second);
    (void)snprintf(cause, sizeof(cause), "silence:%s", first);
    /* The first silence remains the reported cause. */
    assert_transition(&d, "A", "suppressed", cause);
    expire_silence(&d, first);
    (void)snprintf(cause, sizeof(cause), "silence:%s", second);
    assert_transition(&d, "A", "suppressed", cause);
    edge_teardown(&d);
}

static void inhibition_is_reported_regardless_of_the_order_in_a_post(void **state)
{
    struct driver d;
    char cause[40];

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    edge_post(&d, "[" ALERT("A", CRITICAL) "," ALERT("Root", "") "]");
    (void)snprintf(cause, sizeof(cause), "inhibited:%016llx",
                   (unsigned long long)find_alert(&d, "Root")->fp);
    assert_transition(&d, "A", "suppressed", cause);
    /* The inhibiting alert is restored from the database too. */
    edge_restart(&d, CONFIG, FEDERATION);
    driver_settle(&d);
    assert_transition(&d, "A", "suppressed", cause);
    edge_post(&d, ENDED("Root"));
    driver_advance(&d, MS_PER_MIN);
    assert_transition(&d, "A", "unsuppressed", "");
    edge_teardown(&d);
}

static void reload_rechecks_all_alerts_against_the_new_rules(void **state)
{
    struct driver d;
    struct str sent_cause;

    (void)state;
    edge_setup(&d, "route: {receiver: team}\nreceivers: [{name: team}]\n", FEDERATION);
    edge_post(&d, "[" ALERT("Root", "") "," ALERT("A", CRITICAL) "]");
    assert_transition(&d, "A", "open", "");
    edge_reconfigure(&d, CONFIG, FEDERATION);
    driver_settle(&d);
    assert_true(forward_last_sent(edge_of(d.engine), find_alert(&d, "A"), &sent_cause));
    assert_true(str_starts(sent_cause, STR("inhibited:")));
    edge_reconfigure(&d, "route: {receiver: team}\nreceivers: [{name: team}]\n", FEDERATION);
    driver_settle(&d);
    assert_transition(&d, "A", "unsuppressed", "");
    edge_teardown(&d);
}

static void time_interval_suppresses_an_alert_with_no_other_route(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG, FEDERATION);
    edge_post(&d, "[" ALERT("A", CRITICAL ",\"team\":\"night\"") "," ALERT("B", CRITICAL) "]");
    driver_advance(&d, 5 * MS_PER_MIN - 1);
    assert_transition(&d, "A", "open", "");
    driver_advance(&d, 1);
    assert_transition(&d, "A", "suppressed", "muted:early");
    assert_transition(&d, "B", "open", "");
    driver_advance(&d, 5 * MS_PER_MIN);
    assert_transition(&d, "A", "unsuppressed", "");
    edge_teardown(&d);
}

/* ---- Suppression index ---- */

static struct labels make_labels(struct label v[2], const char *name, const char *value)
{
    v[0] = (struct label){.name = STR("job"), .value = STR("all")};
    v[1] = (struct label){.name = str_from(name), .value = str_from(value)};
    return (struct labels){.v = v, .n = 2};
}

static size_t drain(struct suppress *s, uint64_t *ret_sum)
{
    uint64_t fp;
    size_t n = 0;

    *ret_sum = 0;
    while (suppress_next(s, &fp)) {
        *ret_sum += fp;
        n++;
    }
    return n;
}

static void index_uses_the_most_selective_equality_matcher(void **state)
{
    static const struct {
        const char *matchers;
        size_t affected;
        uint64_t sum;
    } cases[] = {
        {"{team=\"a\"}", 2, 1 + 2},
        {"{job=\"all\",team=\"b\"}", 1, 3},
        {"{team=~\"a|b\"}", 3, 1 + 2 + 3},
        {"{team=\"nobody\"}", 0, 0},
        {"{job=\"all\",team=\"nobody\"}", 0, 0},
        {"{team=~\"a.*\"}", 4, 1 + 2 + 3 + 4}, /* The index cannot narrow down this matcher. */
        {"{team!=\"a\"}", 4, 1 + 2 + 3 + 4},
        {"{team=\"\"}", 4, 1 + 2 + 3 + 4},
        {"{}", 4, 1 + 2 + 3 + 4},
    };
    struct suppress *s = suppress_new();
    struct arena *a = arena_new(0);
    struct label v[2];
    uint64_t sum;

    (void)state;
    suppress_watch(s, 1, make_labels(v, "team", "a"));
    suppress_watch(s, 2, make_labels(v, "team", "a"));
    suppress_watch(s, 3, make_labels(v, "team", "b"));
    suppress_watch(s, 4, make_labels(v, "other", "c"));
    assert_int_equal(drain(s, &sum), 4); /* Each newly watched alert is queued for a check. */
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct matchers m = {0};
        struct err err;

        assert_int_equal(matchers_parse(str_from(cases[i].matchers), MATCHER_FALLBACK, a, &m, &err),
                         0);
        suppress_queue_matching(s, &m, NULL, 0);
        suppress_queue_matching(s, &m, NULL, 0); /* No alert is queued twice. */
        assert_int_equal(drain(s, &sum), cases[i].affected);
        assert_int_equal(sum, cases[i].sum);
        matchers_clear(&m);
    }
    suppress_queue_matching(s, &(struct matchers){0},
                            &(struct label){.name = STR("team"), .value = STR("b")}, 1);
    assert_int_equal(drain(s, &sum), 1);
    suppress_unwatch(s, 3);
    assert_int_equal(suppress_watched(s), 3);
    suppress_queue_if(s, NULL, NULL);
    assert_int_equal(drain(s, &sum), 3);
    suppress_free(s);
    arena_free(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(silence_start_and_expiry_are_reported),
        cmocka_unit_test(already_silenced_alert_opens_as_suppressed),
        cmocka_unit_test(another_silence_takes_over_without_a_gap),
        cmocka_unit_test(inhibition_is_reported_regardless_of_the_order_in_a_post),
        cmocka_unit_test(reload_rechecks_all_alerts_against_the_new_rules),
        cmocka_unit_test(time_interval_suppresses_an_alert_with_no_other_route),
        cmocka_unit_test(index_uses_the_most_selective_equality_matcher),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
