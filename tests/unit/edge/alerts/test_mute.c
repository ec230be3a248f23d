/* Tests muting by silences, inhibition rules and time intervals through the edge's engine. */
#include "tests/lib/edge_setup.h"
#include "tests/lib/test.h"

#define CONFIG_PLAIN \
    "route: {receiver: team, group_by: [alertname], group_wait: 1s, group_interval: 1s, " \
    "repeat_interval: 1m}\n" \
    "receivers:\n" \
    "- {name: team, webhook_configs: [{url: 'http://team.example/hook'}]}\n"

#define ALERT(name) \
    "[{\"labels\":{\"alertname\":\"" name "\",\"job\":\"j\"},\"endsAt\":\"2026-02-01T00:00:00Z\"}" \
    "]"
#define RESOLVED(name) \
    "[{\"labels\":{\"alertname\":\"" name \
    "\",\"job\":\"j\"},\"startsAt\":\"2026-01-01T00:00:00Z\"," \
    "\"endsAt\":\"2026-01-01T00:00:00.001Z\"}]"
#define SILENCE(matcher, starts, ends) \
    "{\"matchers\":[" matcher "],\"startsAt\":\"" starts "\",\"endsAt\":\"" ends "\"," \
    "\"createdBy\":\"me\",\"comment\":\"why\"}"
#define NAMED(name) "{\"name\":\"alertname\",\"value\":\"" name "\",\"isRegex\":false}"
#define JOB "{\"name\":\"job\",\"value\":\"j\",\"isRegex\":false}"
#define NOW_ "2026-01-01T00:00:00Z"

static const struct driver_reply *send_request(struct driver *d, const char *method,
                                               const char *path, const char *query,
                                               const char *body)
{
    uint64_t id = driver_request(d, method, path, query, body);
    const struct driver_reply *r = driver_reply(d, id);

    assert_non_null(r);
    return r;
}

/* Creates a silence, asserts that it is accepted and returns its ID. */
static const char *create_silence(struct driver *d, const char *body, char ret[37])
{
    const struct driver_reply *r = send_request(d, "POST", "/api/v2/silences", "", body);
    const char *id;

    if (r->status != 200)
        print_error("%s\n", r->body.p);
    assert_int_equal(r->status, 200);
    id = strstr(r->body.p, "\"silenceID\":\"");
    assert_non_null(id);
    memcpy(ret, id + strlen("\"silenceID\":\""), 36);
    ret[36] = '\0';
    return ret;
}

static int expire_silence(struct driver *d, const char *id)
{
    char path[80];

    (void)snprintf(path, sizeof(path), "/api/v2/silence/%s", id);
    return send_request(d, "DELETE", path, "", "")->status;
}

static size_t accept_all(struct driver *d)
{
    size_t n = 0;

    while (driver_open_sends(d) > 0) {
        driver_deliver(d, driver_open_send(d, 0)->id, 200);
        n++;
    }
    return n;
}

static void active_silence_mutes_and_is_shown_in_the_alert_list(void **state)
{
    struct driver d;
    char id[37], want[120];
    const struct driver_reply *r;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    create_silence(&d, SILENCE(NAMED("A"), NOW_, "2026-01-01T01:00:00Z"), id);
    assert_int_equal(edge_post(&d, ALERT("A")), 200);
    assert_int_equal(edge_post(&d, ALERT("B")), 200);
    r = send_request(&d, "GET", "/api/v2/alerts", "filter=alertname%3D%22A%22", "");
    (void)snprintf(want, sizeof(want),
                   "\"mutedBy\":[],\"silencedBy\":[\"%s\"],\"state\":\"suppressed\"", id);
    assert_contains(r->body.p, want);
    r = send_request(&d, "GET", "/api/v2/alerts", "silenced=false", "");
    assert_null(strstr(r->body.p, "\"alertname\":\"A\""));
    assert_contains(r->body.p, "\"alertname\":\"B\"");
    r = send_request(&d, "GET", "/api/v2/alerts", "active=false", "");
    assert_contains(r->body.p, "\"alertname\":\"A\"");
    assert_null(strstr(r->body.p, "\"alertname\":\"B\""));
    driver_advance(&d, 1000);
    assert_int_equal(driver_open_sends(&d), 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "\"alertname\":\"B\"");
    assert_int_equal(driver_ledger_count(&d, LEDGER_SUPPRESSED), 1);
    accept_all(&d);
    r = send_request(&d, "GET", "/metrics", "", "");
    assert_contains(r->body.p, "alertmanager_notifications_suppressed_total{reason=\"silence\"} 1");
    assert_contains(r->body.p, "alertmanager_alerts{state=\"suppressed\"} 1");
    assert_contains(r->body.p, "alertmanager_alerts{state=\"active\"} 1");
    assert_contains(r->body.p, "alertmanager_silences{state=\"active\"} 1");
    edge_teardown(&d);
}

static void flush_notifies_as_soon_as_the_silence_expires(void **state)
{
    struct driver d;
    char id[37];

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    create_silence(&d, SILENCE(NAMED("A"), NOW_, "2026-01-01T00:00:10Z"), id);
    edge_post(&d, ALERT("A"));
    driver_advance(&d, 9999);
    assert_int_equal(driver_open_sends(&d), 0);
    /* The flush at exactly endsAt is not muted, because endsAt is exclusive. */
    driver_advance(&d, 1);
    assert_int_equal(accept_all(&d), 1);
    edge_teardown(&d);
}

static void manually_expired_silence_stops_muting(void **state)
{
    struct driver d;
    char id[37];

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    create_silence(&d, SILENCE(NAMED("A"), NOW_, "2026-01-01T01:00:00Z"), id);
    edge_post(&d, ALERT("A"));
    driver_advance(&d, 2500);
    assert_int_equal(driver_open_sends(&d), 0);
    assert_int_equal(expire_silence(&d, id), 200);
    assert_int_equal(expire_silence(&d, id), 200); /* Expiring it twice is not an error. */
    driver_advance(&d, 499);
    assert_int_equal(driver_open_sends(&d), 0);
    driver_advance(&d, 1);
    assert_int_equal(accept_all(&d), 1);
    assert_contains(send_request(&d, "GET", "/api/v2/silences", "", "")->body.p,
                    "\"state\":\"expired\"");
    assert_string_equal(send_request(&d, "GET", "/api/v2/silences", "expired=false", "")->body.p,
                        "[]\n");
    edge_teardown(&d);
}

static void silence_response_waits_for_the_disk(void **state)
{
    struct driver d;
    uint64_t id;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    d.manual_store = true;
    id = driver_request(&d, "POST", "/api/v2/silences", "",
                        SILENCE(NAMED("A"), NOW_, "2026-01-01T01:00:00Z"));
    assert_null(driver_reply(&d, id));
    /* The silence mutes alerts immediately. Only the HTTP response waits for the disk. */
    edge_post(&d, ALERT("A"));
    driver_advance(&d, 1000);
    assert_int_equal(driver_open_sends(&d), 0);
    driver_stored(&d, d.txn, STORE_OK);
    assert_int_equal(driver_reply(&d, id)->status, 200);
    id = driver_request(&d, "POST", "/api/v2/silences", "",
                        SILENCE(NAMED("B"), NOW_, "2026-01-01T01:00:00Z"));
    driver_stored(&d, d.txn, STORE_FULL);
    assert_int_equal(driver_reply(&d, id)->status, 503);
    edge_teardown(&d);
}

static void silences_survive_a_restart(void **state)
{
    struct driver d;
    char id[37], pending[37];
    const struct driver_reply *r;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    create_silence(&d, SILENCE(NAMED("A"), NOW_, "2026-01-01T00:01:00Z"), id);
    create_silence(&d, SILENCE(NAMED("B"), "2026-01-01T00:00:30Z", "2026-01-01T00:01:00Z"),
                   pending);
    edge_restart(&d, CONFIG_PLAIN, NULL);
    r = send_request(&d, "GET", "/api/v2/silences", "", "");
    assert_contains(r->body.p, id);
    assert_contains(r->body.p, pending);
    edge_post(&d, ALERT("A"));
    edge_post(&d, ALERT("B"));
    driver_advance(&d, 1000);
    assert_int_equal(accept_all(&d), 1); /* B is sent because its silence is still pending. */
    driver_advance(&d, 59 * MS_PER_S);
    assert_int_equal(accept_all(&d), 1); /* A is sent when its silence expires. */
    edge_teardown(&d);
}

static void silence_is_deleted_after_its_retention_period(void **state)
{
    struct driver d;
    char id[37];
    size_t rows;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    rows = d.rows.n;
    create_silence(&d, SILENCE(NAMED("A"), NOW_, "2026-01-01T01:00:00Z"), id);
    assert_int_equal(d.rows.n, rows + 1);
    driver_advance(&d, 121 * MS_PER_H - 1);
    assert_int_equal(d.rows.n, rows + 1);
    driver_advance(&d, 1);
    assert_int_equal(d.rows.n, rows);
    assert_string_equal(send_request(&d, "GET", "/api/v2/silences", "", "")->body.p, "[]\n");
    /* If the retention period ends while the edge is down, the silence is deleted at the next
     * start. */
    create_silence(&d, SILENCE(NAMED("A"), "2026-01-06T01:00:00Z", "2026-01-06T02:00:00Z"), id);
    d.now.wall_ms += 200 * MS_PER_H;
    edge_restart(&d, CONFIG_PLAIN, NULL);
    assert_int_equal(d.rows.n, rows);
    edge_teardown(&d);
}

static void silence_api_errors_match_alertmanager(void **state)
{
    static const struct {
        const char *method, *path, *body;
        int status;
        const char *answer;
    } cases[] = {
        {"POST", "/api/v2/silences", SILENCE(NAMED("A"), NOW_, NOW_), 400,
         "\"Failed to create silence: start time must be before end time\"\n"},
        {"POST", "/api/v2/silences",
         SILENCE(NAMED("A"), "2025-01-01T00:00:00Z", "2025-12-31T00:00:00Z"), 400,
         "\"Failed to create silence: end time can't be in the past\"\n"},
        {"POST", "/api/v2/silences", SILENCE(NAMED(""), NOW_, "2026-01-02T00:00:00Z"), 400,
         "\"invalid silence: matcher set 0: at least one matcher must not match the empty "
         "string\"\n"},
        {"POST", "/api/v2/silences", SILENCE("", NOW_, "2026-01-02T00:00:00Z"), 422,
         "{\"code\":612,\"message\":\"matchers in body should have at least 1 items\"}\n"},
        {"POST", "/api/v2/silences",
         "{\"id\":\"0a0a0a0a-0000-4000-8000-000000000000\",\"matchers\":[" NAMED(
             "A") "],\"startsAt\":\"" NOW_ "\",\"endsAt\":\"2026-01-02T00:00:00Z\","
                  "\"createdBy\":\"\",\"comment\":\"\"}",
         404, "\"silence not found\"\n"},
        {"GET", "/api/v2/silence/0a0a0a0a-0000-4000-8000-000000000000", "", 404, ""},
        {"DELETE", "/api/v2/silence/0a0a0a0a-0000-4000-8000-000000000000", "", 404, ""},
        {"GET", "/api/v2/silence/x", "", 422,
         "{\"code\":601,\"message\":\"silenceID in path must be of type uuid: \\\"x\\\"\"}\n"},
        {"PUT", "/api/v2/silences", "", 405,
         "{\"code\":405,\"message\":\"method PUT is not allowed, but [GET,POST] are\"}\n"},
        {"GET", "/api/v2/silence/", "", 404,
         "{\"code\":404,\"message\":\"path /api/v2/silence/ was not found\"}\n"},
    };
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct driver_reply *r =
            send_request(&d, cases[i].method, cases[i].path, "", cases[i].body);

        assert_int_equal(r->status, cases[i].status);
        assert_string_equal(r->body.p != NULL ? r->body.p : "", cases[i].answer);
    }
    edge_teardown(&d);
}

/* If a silence stayed active after a 503, each retry would leave behind a silence that the client
 * does not know about. */
static void silence_that_is_not_stored_does_not_mute(void **state)
{
    static const char body[] = SILENCE(NAMED("A"), NOW_, "2026-01-01T01:00:00Z");
    struct driver d;
    uint64_t id;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    edge_post(&d, ALERT("A"));
    d.manual_store = true;
    id = driver_request(&d, "POST", "/api/v2/silences", "", body);
    driver_stored(&d, d.txn, STORE_FULL);
    assert_int_equal(driver_reply(&d, id)->status, 503);
    assert_string_equal(send_request(&d, "GET", "/api/v2/silences", "expired=false", "")->body.p,
                        "[]\n");
    for (int i = 0; i < 3; i++)
        assert_int_equal(send_request(&d, "POST", "/api/v2/silences", "", body)->status, 503);
    assert_string_equal(send_request(&d, "GET", "/api/v2/silences", "expired=false", "")->body.p,
                        "[]\n");
    driver_advance(&d, 1000);
    assert_int_equal(accept_all(&d), 1);
    driver_stored(&d, d.txn, STORE_OK);
    d.manual_store = false;
    driver_stored(&d, d.txn, STORE_OK);
    assert_int_equal(send_request(&d, "POST", "/api/v2/silences", "", body)->status, 200);
    edge_teardown(&d);
}

/* An edit expires the silence that it replaces. The new silence must stay active even if it cannot
 * be stored, or else the alert would be unmuted. */
static void edited_silence_mutes_even_if_it_is_not_stored(void **state)
{
    char id[37], body[512];
    struct driver d;
    uint64_t post;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    create_silence(&d, SILENCE(NAMED("A"), NOW_, "2026-01-01T01:00:00Z"), id);
    (void)snprintf(body, sizeof(body), "{\"id\":\"%s\",%s", id,
                   &SILENCE(NAMED("A") "," JOB, NOW_, "2026-01-01T01:00:00Z")[1]);
    d.manual_store = true;
    post = driver_request(&d, "POST", "/api/v2/silences", "", body);
    driver_stored(&d, d.txn, STORE_FULL);
    assert_int_equal(driver_reply(&d, post)->status, 503);
    edge_post(&d, ALERT("A"));
    driver_advance(&d, 2000);
    assert_int_equal(driver_open_sends(&d), 0);
    edge_teardown(&d);
}

/* Deletes all rows from the simulated disk. */
static void drop_all_rows(struct driver *d)
{
    for (size_t i = 0; i < d->rows.n; i++) {
        free(d->rows.v[i].key.p);
        free(d->rows.v[i].value.p);
    }
    d->rows.n = 0;
}

static void rejected_silence_row_is_written_again(void **state)
{
    struct driver d;
    char id[37];
    size_t rows;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    create_silence(&d, SILENCE(NAMED("A"), NOW_, "2026-01-02T00:00:00Z"), id);
    rows = d.rows.n;
    assert_int_equal(rows, 1);
    d.manual_store = true;
    drop_all_rows(&d);
    driver_stored(&d, d.txn, STORE_FULL);
    assert_int_equal(d.rows.n, 0);
    driver_stored(&d, d.txn, STORE_OK);
    assert_int_equal(d.rows.n, rows);
    edge_restart(&d, CONFIG_PLAIN, NULL);
    assert_contains(send_request(&d, "GET", "/api/v2/silences", "", "")->body.p, "\"value\":\"A\"");
    edge_teardown(&d);
}

/* By default, as in Alertmanager, a muted resolved notification is dropped even though the team
 * received the firing notification. */
static void muted_resolve_is_dropped_unless_configured_to_be_kept(void **state)
{
    (void)state;
    for (int keep = 0; keep < 2; keep++) {
        struct driver d;
        char id[37];

        edge_setup_options.keep_muted_resolved = keep == 1;
        edge_setup(&d, CONFIG_PLAIN, NULL);
        edge_post(&d, ALERT("A"));
        driver_advance(&d, 1000);
        assert_int_equal(accept_all(&d), 1);
        create_silence(&d, SILENCE(NAMED("A"), NOW_, "2026-01-01T00:10:00Z"), id);
        edge_post(&d, RESOLVED("A"));
        driver_advance(&d, 60 * MS_PER_S);
        assert_int_equal(driver_open_sends(&d), 0);
        edge_restart(&d, CONFIG_PLAIN, NULL);
        driver_advance(&d, 60 * MS_PER_S);
        assert_int_equal(expire_silence(&d, id), 200);
        driver_advance(&d, 60 * MS_PER_S);
        assert_int_equal(driver_open_sends(&d), keep);
        if (keep == 1)
            assert_contains(driver_open_send(&d, 0)->body.p, "all alerts resolved");
        edge_teardown(&d);
    }
    edge_setup_options.keep_muted_resolved = false;
}

static void kept_resolve_survives_a_long_mute(void **state)
{
    struct driver d;
    char id[37];

    (void)state;
    edge_setup_options.keep_muted_resolved = true;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    edge_post(&d, ALERT("A"));
    driver_advance(&d, 1000);
    assert_int_equal(accept_all(&d), 1);
    create_silence(&d, SILENCE(NAMED("A"), NOW_, "2026-01-02T00:00:00Z"), id);
    driver_advance(&d, MS_PER_H); /* Wait for many repeat intervals. */
    edge_post(&d, RESOLVED("A"));
    driver_advance(&d, MS_PER_MIN);
    assert_int_equal(driver_open_sends(&d), 0);
    assert_int_equal(expire_silence(&d, id), 200);
    driver_advance(&d, MS_PER_MIN);
    assert_int_equal(driver_open_sends(&d), 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "all alerts resolved");
    edge_teardown(&d);
    edge_setup_options.keep_muted_resolved = false;
}

#define ALERT_FOR_JOB(job, ends) \
    "[{\"labels\":{\"alertname\":\"A\",\"job\":\"" job \
    "\"},\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"" ends "\"}]"

/* With keep_muted_resolved, a muted resolve is sent later even if the rest of the group has already
 * been notified as "all alerts resolved". */
static void kept_resolve_is_sent_even_after_all_alerts_resolved(void **state)
{
    (void)state;
    for (int keep = 0; keep < 2; keep++) {
        struct driver d;
        char id[37];

        edge_setup_options.keep_muted_resolved = keep == 1;
        edge_setup(&d, CONFIG_PLAIN, NULL);
        edge_post(&d, ALERT_FOR_JOB("j", "2026-02-01T00:00:00Z"));
        edge_post(&d, ALERT_FOR_JOB("k", "2026-02-01T00:00:00Z"));
        driver_advance(&d, 1000);
        assert_int_equal(accept_all(&d), 1);
        create_silence(&d,
                       SILENCE("{\"name\":\"job\",\"value\":\"k\",\"isRegex\":false}", NOW_,
                               "2026-01-01T00:10:00Z"),
                       id);
        edge_post(&d, ALERT_FOR_JOB("j", "2026-01-01T00:00:01Z"));
        driver_advance(&d, 1000);
        assert_contains(driver_open_send(&d, 0)->body.p, "all alerts resolved");
        assert_int_equal(accept_all(&d), 1);
        edge_post(&d, ALERT_FOR_JOB("k", "2026-01-01T00:00:02Z"));
        driver_advance(&d, 10 * MS_PER_S);
        assert_int_equal(expire_silence(&d, id), 200);
        /* Resend the resolve, as Prometheus does. */
        edge_post(&d, ALERT_FOR_JOB("k", "2026-01-01T00:00:02Z"));
        driver_advance(&d, 10 * MS_PER_S);
        assert_int_equal(accept_all(&d), keep);
        edge_teardown(&d);
    }
    edge_setup_options.keep_muted_resolved = false;
}

/* At the restart the silence has expired, and the resolved alert is still in the database. */
static void muted_resolve_is_not_sent_after_a_restart(void **state)
{
    (void)state;
    for (int others = 0; others < 2; others++) {
        /* In the second run, the group has another alert, which is notified as "all alerts
         * resolved" during the silence. */
        struct driver d;
        char id[37];

        edge_setup(&d, CONFIG_PLAIN, NULL);
        edge_post(&d, ALERT_FOR_JOB("k", "2026-02-01T00:00:00Z"));
        if (others == 1)
            edge_post(&d, ALERT_FOR_JOB("j", "2026-02-01T00:00:00Z"));
        driver_advance(&d, 1000);
        assert_int_equal(accept_all(&d), 1);
        create_silence(&d,
                       SILENCE("{\"name\":\"job\",\"value\":\"k\",\"isRegex\":false}", NOW_,
                               "2026-01-01T00:10:00Z"),
                       id);
        edge_post(&d, ALERT_FOR_JOB("k", "2026-01-01T00:00:01Z"));
        driver_advance(&d, 2 * MS_PER_S);
        if (others == 1)
            edge_post(&d, ALERT_FOR_JOB("j", "2026-01-01T00:00:02Z"));
        driver_advance(&d, 2 * MS_PER_S);
        assert_int_equal(accept_all(&d), others);
        assert_int_equal(expire_silence(&d, id), 200);
        edge_restart(&d, CONFIG_PLAIN, NULL);
        driver_advance(&d, MS_PER_MIN);
        if (accept_all(&d) != 0)
            fail_msg("told, others %d", others);
        edge_teardown(&d);
    }
}

/* The ways in which the next test mutes an alert that is notified, resolves and then fires
 * again. */
enum mute_kind { BY_SILENCE, BY_INHIBITION, BY_MUTE_TIME, BY_ACTIVE_TIME, MUTE_KINDS };

#define CONFIG_LONG_REPEAT \
    "route: {receiver: team, group_by: [alertname], group_wait: 1s, group_interval: 10s, " \
    "repeat_interval: 168h, routes: [\n" \
    "  {matchers: [alertname = M], mute_time_intervals: [late]},\n" \
    "  {matchers: [alertname = T], active_time_intervals: [early]},\n" \
    "  {matchers: [alertname = S], receiver: nobody}]}\n" \
    "time_intervals:\n" \
    "- name: early\n" \
    "  time_intervals: [{times: [{start_time: '00:00', end_time: '00:10'}, " \
    "{start_time: '00:20', end_time: '24:00'}]}]\n" \
    "- name: late\n" \
    "  time_intervals: [{times: [{start_time: '00:10', end_time: '00:20'}]}]\n" \
    "inhibit_rules: [{source_matchers: [alertname = S], target_matchers: [alertname = I]}]\n" \
    "receivers:\n" \
    "- {name: nobody}\n" \
    "- {name: team, webhook_configs: [{url: 'http://team.example/hook'}]}\n"

static void post_named(struct driver *d, const char *name, bool fires)
{
    char body[200];

    (void)snprintf(body, sizeof(body),
                   "[{\"labels\":{\"alertname\":\"%s\"},\"startsAt\":\"2026-01-01T00:00:00Z\","
                   "\"endsAt\":\"2026-0%c-01T00:00:00.001Z\"}]",
                   name, fires ? '2' : '1');
    assert_int_equal(edge_post(d, body), 200);
}

/* Advances to 00:11 and makes sure that the alert is muted. The mute starts at 00:10 at the
 * earliest and lasts until about 00:20. */
static void mute(struct driver *d, enum mute_kind by)
{
    char id[37];

    driver_advance(d, 10 * MS_PER_MIN);
    if (by == BY_SILENCE)
        create_silence(d, SILENCE(NAMED("A"), NOW_, "2026-01-01T00:20:00Z"), id);
    else if (by == BY_INHIBITION)
        post_named(d, "S", true);
    driver_advance(d, MS_PER_MIN);
}

static void unmute(struct driver *d, enum mute_kind by)
{
    driver_advance(d, 8 * MS_PER_MIN);
    if (by == BY_INHIBITION)
        post_named(d, "S", false);
    driver_advance(d, 2 * MS_PER_MIN);
}

/* An alert that resolves while it is muted is notified when it fires again. This applies to every
 * kind of mute, whether the alert fires again before or after the mute ends. The resolved
 * notification is sent only with keep_muted_resolved. */
static void alert_resolved_while_muted_is_notified_when_it_refires(void **state)
{
    static const char *const names[MUTE_KINDS] = {"A", "I", "M", "T"};

    (void)state;
    for (unsigned i = 0; i < MUTE_KINDS * 2 * 2 * 2; i++) {
        enum mute_kind by = (enum mute_kind)(i / 8);
        bool early = i % 2 == 1, restart = i / 2 % 2 == 1, keep = i / 4 % 2 == 1;
        struct driver d;
        size_t ends = 0;

        edge_setup_options.keep_muted_resolved = keep;
        edge_setup(&d, CONFIG_LONG_REPEAT, NULL);
        post_named(&d, names[by], true);
        driver_advance(&d, MS_PER_S);
        assert_int_equal(accept_all(&d), 1);
        mute(&d, by);
        post_named(&d, names[by], false);
        driver_advance(&d, 30 * MS_PER_S);
        if (restart)
            edge_restart(&d, CONFIG_LONG_REPEAT, NULL);
        if (early)
            post_named(&d, names[by], true);
        driver_advance(&d, 30 * MS_PER_S);
        assert_int_equal(driver_open_sends(&d), 0);
        unmute(&d, by);
        if (!early) {
            ends = accept_all(&d);
            post_named(&d, names[by], true);
            driver_advance(&d, 10 * MS_PER_S);
        }
        if (ends != (keep && !early) || driver_open_sends(&d) != 1)
            fail_msg("%s%s%s%s: %zu ends, %zu told", names[by], early ? ", early" : "",
                     restart ? ", restarted" : "", keep ? ", kept" : "", ends,
                     driver_open_sends(&d));
        assert_contains(driver_open_send(&d, 0)->body.p, "\"status\":\"firing\"");
        (void)accept_all(&d);
        driver_advance(&d, MS_PER_H); /* The notification is sent only once. */
        assert_int_equal(driver_open_sends(&d), 0);
        edge_teardown(&d);
    }
    edge_setup_options.keep_muted_resolved = false;
}

static void long_silence_list_is_sent_in_slices(void **state)
{
    struct driver d;
    const char *at;
    char id[37], body[700];
    uint64_t request;
    size_t found = 0;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    for (int i = 0; i < 700; i++) {
        (void)snprintf(body, sizeof(body),
                       "{\"matchers\":[{\"name\":\"alertname\",\"value\":\"N%d\",\"isRegex\":"
                       "false}],\"startsAt\":\"" NOW_ "\",\"endsAt\":\"2026-01-02T00:00:00Z\","
                       "\"createdBy\":\"me\",\"comment\":\"%0300d\"}",
                       i, i);
        create_silence(&d, body, id);
    }
    request = driver_request(&d, "GET", "/api/v2/silences", "", "");
    assert_true(driver_reply(&d, request)->more);
    /* A silence that expires during the listing is still listed, with its current state. */
    assert_int_equal(expire_silence(&d, id), 200);
    driver_more(&d, request);
    assert_false(driver_reply(&d, request)->more);
    at = driver_reply(&d, request)->body.p;
    assert_int_equal(at[0], '[');
    assert_non_null(strstr(at, "}]\n"));
    assert_null(strstr(at, "}{"));
    while ((at = strstr(at, "\"updatedAt\"")) != NULL) {
        found++;
        at++;
    }
    assert_int_equal(found, 700);
    /* The client abandons this listing. */
    request = driver_request(&d, "GET", "/api/v2/silences", "", "");
    assert_true(driver_reply(&d, request)->more);
    edge_teardown(&d);
}

/* ---- Inhibition ---- */

#define CONFIG_INHIBIT \
    "route: {receiver: team, group_by: [alertname], group_wait: 1s, group_interval: 1s, " \
    "repeat_interval: 1m}\n" \
    "inhibit_rules:\n" \
    "- source_matchers: [alertname = JobDown]\n" \
    "  target_matchers: [alertname = InstanceDown]\n" \
    "  equal: [job]\n" \
    "receivers:\n" \
    "- {name: team, webhook_configs: [{url: 'http://team.example/hook'}]}\n"
#define ALERT_IN_ZONE(name, job, zone) \
    "[{\"labels\":{\"alertname\":\"" name "\",\"job\":\"" job "\",\"zone\":\"" zone \
    "\"},\"endsAt\":\"2026-02-01T00:00:00Z\"}]"
#define ENDED(name, job, zone) \
    "[{\"labels\":{\"alertname\":\"" name "\",\"job\":\"" job "\",\"zone\":\"" zone \
    "\"},\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-01-01T00:00:00Z\"}]"

static void source_inhibits_its_targets_until_it_resolves(void **state)
{
    struct driver d;
    const struct driver_reply *r;

    (void)state;
    edge_setup(&d, CONFIG_INHIBIT, NULL);
    edge_post(&d, ALERT_IN_ZONE("JobDown", "j1", "aa"));
    edge_post(&d, ALERT_IN_ZONE("InstanceDown", "j1", "aa"));
    edge_post(&d, ALERT_IN_ZONE("InstanceDown", "j2", "aa"));
    driver_advance(&d, 1000);
    /* One notification is for JobDown, and the other is for InstanceDown of job j2. */
    assert_int_equal(driver_open_sends(&d), 2);
    assert_null(strstr(driver_open_send(&d, 1)->body.p, "\"job\":\"j1\",\"zone\":\"aa\"},\"ann"));
    accept_all(&d);
    r = send_request(&d, "GET", "/api/v2/alerts", "filter=job%3Dj1&active=false", "");
    assert_contains(r->body.p, "\"inhibitedBy\":[\"");
    assert_contains(r->body.p, "\"state\":\"suppressed\"");
    assert_null(strstr(send_request(&d, "GET", "/api/v2/alerts", "inhibited=false", "")->body.p,
                       "\"alertname\":\"InstanceDown\",\"job\":\"j1\""));
    driver_advance(&d, 500);
    edge_post(&d, ENDED("JobDown", "j1", "aa"));
    driver_advance(&d, 499);
    assert_int_equal(driver_open_sends(&d), 0);
    driver_advance(&d, 1);
    assert_int_equal(driver_open_sends(&d), 2);
    assert_contains(driver_open_send(&d, 0)->body.p, "\"status\":\"resolved\"");
    assert_contains(driver_open_send(&d, 1)->body.p, "new alerts added");
    edge_teardown(&d);
}

static void target_stays_inhibited_until_both_sources_resolve(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_INHIBIT, NULL);
    edge_post(&d, ALERT_IN_ZONE("JobDown", "j1", "aa"));
    edge_post(&d, ALERT_IN_ZONE("JobDown", "j1", "bb"));
    edge_post(&d, ALERT_IN_ZONE("InstanceDown", "j1", "cc"));
    driver_advance(&d, 1000);
    assert_int_equal(accept_all(&d), 1);
    edge_post(&d, ENDED("JobDown", "j1", "aa"));
    driver_advance(&d, 1000);
    assert_int_equal(accept_all(&d), 1);
    driver_advance(&d, 10 * MS_PER_S);
    assert_int_equal(driver_open_sends(&d), 0);
    edge_post(&d, ENDED("JobDown", "j1", "bb"));
    driver_advance(&d, 1000);
    assert_int_equal(accept_all(&d), 2);
    edge_teardown(&d);
}

/* The source and the target resolve at the same time. The target never had a firing notification,
 * so it gets no resolved notification. */
static void always_inhibited_alert_gets_no_resolved_notification(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_INHIBIT, NULL);
    edge_post(&d, ALERT_IN_ZONE("JobDown", "j1", "aa"));
    edge_post(&d, ALERT_IN_ZONE("InstanceDown", "j1", "aa"));
    driver_advance(&d, 2500);
    assert_int_equal(accept_all(&d), 1);
    edge_post(&d, ENDED("JobDown", "j1", "aa"));
    edge_post(&d, ENDED("InstanceDown", "j1", "aa"));
    driver_advance(&d, 10 * MS_PER_S);
    assert_int_equal(driver_open_sends(&d), 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "\"alertname\":\"JobDown\"");
    edge_teardown(&d);
}

static void reload_applies_inhibit_rules_before_the_next_flush(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_PLAIN, NULL);
    edge_post(&d, ALERT_IN_ZONE("JobDown", "j1", "aa"));
    edge_post(&d, ALERT_IN_ZONE("InstanceDown", "j1", "aa"));
    driver_advance(&d, 999);
    edge_reconfigure(&d, CONFIG_INHIBIT, NULL);
    driver_advance(&d, 1);
    assert_int_equal(driver_open_sends(&d), 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "\"alertname\":\"JobDown\"");
    edge_teardown(&d);
}

/* ---- Time intervals ---- */

#define CONFIG_INTERVALS \
    "route:\n" \
    "  receiver: team\n" \
    "  group_by: [alertname]\n" \
    "  group_wait: 1s\n" \
    "  group_interval: 1m\n" \
    "  routes:\n" \
    "  - {matchers: [alertname = Muted], mute_time_intervals: [early]}\n" \
    "  - {matchers: [alertname = Active], active_time_intervals: [early]}\n" \
    "time_intervals:\n" \
    "- name: early\n" \
    "  time_intervals: [{times: [{start_time: '00:00', end_time: '00:10'}]}]\n" \
    "receivers:\n" \
    "- {name: team, webhook_configs: [{url: 'http://team.example/hook'}]}\n"

static void time_intervals_are_evaluated_at_flush_time(void **state)
{
    struct driver d;
    const struct driver_reply *r;

    (void)state;
    edge_setup(&d, CONFIG_INTERVALS, NULL);
    edge_post(&d, ALERT_IN_ZONE("Muted", "j", "aa"));
    edge_post(&d, ALERT_IN_ZONE("Active", "j", "aa"));
    driver_advance(&d, 1000);
    assert_int_equal(driver_open_sends(&d), 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "\"alertname\":\"Active\"");
    accept_all(&d);
    r = send_request(&d, "GET", "/metrics", "", "");
    assert_contains(r->body.p,
                    "alertmanager_notifications_suppressed_total{reason=\"mute_time_interval\"} 1");
    assert_contains(r->body.p, "alertmanager_alerts{state=\"suppressed\"} 1");
    driver_advance(&d, 9 * MS_PER_MIN); /* Advance to 00:09:01. */
    assert_int_equal(driver_open_sends(&d), 0);
    /* This alert is not sent, because its route is inactive at the 00:10:01 flush. */
    edge_post(&d, ALERT_IN_ZONE("Active", "j", "bb"));
    driver_advance(&d, MS_PER_MIN);
    assert_int_equal(driver_open_sends(&d), 1);
    assert_contains(driver_open_send(&d, 0)->body.p, "\"alertname\":\"Muted\"");
    accept_all(&d);
    r = send_request(&d, "GET", "/metrics", "", "");
    assert_contains(
        r->body.p,
        "alertmanager_notifications_suppressed_total{reason=\"active_time_interval\"} 2");
    assert_contains(r->body.p, "alertmanager_alerts{state=\"suppressed\"} 2");
    edge_teardown(&d);
}

/* ---- Unmuting a group whose next flush is far away ---- */

#define CONFIG_LONG_INTERVAL \
    "route:\n" \
    "  {receiver: team, group_by: [alertname], group_wait: 1s, group_interval: 1d,\n" \
    "   routes: [{matchers: [alertname=Timed], mute_time_intervals: [night]}]}\n" \
    "receivers:\n" \
    "- {name: team, webhook_configs: [{url: 'http://team.example/hook'}]}\n" \
    "inhibit_rules:\n" \
    "- {source_matchers: [alertname=Source], target_matchers: [alertname=Target], equal: [job]}\n" \
    "time_intervals:\n" \
    "- {name: night, time_intervals: [{times: [{start_time: '00:00', end_time: '06:00'}]}]}\n"

static void alert_is_sent_soon_after_its_silence_expires(void **state)
{
    struct driver d;
    char id[37];

    (void)state;
    edge_setup(&d, CONFIG_LONG_INTERVAL, NULL);
    create_silence(&d, SILENCE(NAMED("A"), NOW_, "2026-01-01T01:00:00Z"), id);
    create_silence(&d, SILENCE(NAMED("B"), NOW_, "2026-01-01T03:00:00Z"), id);
    assert_int_equal(edge_post(&d, ALERT("A")), 200);
    assert_int_equal(edge_post(&d, ALERT("B")), 200);
    driver_advance(&d, MS_PER_H + 29 * MS_PER_S);
    assert_int_equal(d.sends.n, 0);
    driver_advance(&d, MS_PER_S);
    assert_int_equal(accept_all(&d), 1);
    assert_int_equal(expire_silence(&d, id), 200);
    driver_advance(&d, 30 * MS_PER_S);
    assert_int_equal(accept_all(&d), 1);
    edge_teardown(&d);
}

static void alert_is_sent_soon_after_its_mute_interval_ends(void **state)
{
    struct driver d;

    (void)state;
    edge_setup(&d, CONFIG_LONG_INTERVAL, NULL);
    assert_int_equal(edge_post(&d, ALERT("Timed")), 200);
    driver_advance(&d, 6 * MS_PER_H);
    assert_int_equal(d.sends.n, 0);
    driver_advance(&d, 30 * MS_PER_S);
    assert_int_equal(accept_all(&d), 1);
    edge_teardown(&d);
}

/* When a mute ends, there is no early flush for an alert that was already notified. There is also
 * none for an inhibited alert, because it often resolves soon after its source. */
static void unmuting_does_not_flush_notified_or_inhibited_alerts(void **state)
{
    struct driver d;
    char id[37];

    (void)state;
    edge_setup(&d, CONFIG_LONG_INTERVAL, NULL);
    assert_int_equal(edge_post(&d, ALERT("Source")), 200);
    assert_int_equal(edge_post(&d, ALERT("Target")), 200);
    driver_advance(&d, MS_PER_S);
    assert_int_equal(accept_all(&d), 1);
    create_silence(&d, SILENCE(NAMED("Source"), NOW_, "2026-01-03T00:00:00Z"), id);
    driver_advance(&d, MS_PER_DAY); /* One flush omits the silenced alert. */
    assert_int_equal(expire_silence(&d, id), 200);
    assert_int_equal(edge_post(&d, RESOLVED("Source")), 200);
    driver_advance(&d, MS_PER_H);
    assert_int_equal(d.sends.n, 1);
    edge_teardown(&d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(active_silence_mutes_and_is_shown_in_the_alert_list),
        cmocka_unit_test(flush_notifies_as_soon_as_the_silence_expires),
        cmocka_unit_test(manually_expired_silence_stops_muting),
        cmocka_unit_test(silence_response_waits_for_the_disk),
        cmocka_unit_test(silences_survive_a_restart),
        cmocka_unit_test(silence_is_deleted_after_its_retention_period),
        cmocka_unit_test(silence_api_errors_match_alertmanager),
        cmocka_unit_test(silence_that_is_not_stored_does_not_mute),
        cmocka_unit_test(edited_silence_mutes_even_if_it_is_not_stored),
        cmocka_unit_test(rejected_silence_row_is_written_again),
        cmocka_unit_test(muted_resolve_is_dropped_unless_configured_to_be_kept),
        cmocka_unit_test(kept_resolve_survives_a_long_mute),
        cmocka_unit_test(kept_resolve_is_sent_even_after_all_alerts_resolved),
        cmocka_unit_test(muted_resolve_is_not_sent_after_a_restart),
        cmocka_unit_test(alert_resolved_while_muted_is_notified_when_it_refires),
        cmocka_unit_test(long_silence_list_is_sent_in_slices),
        cmocka_unit_test(source_inhibits_its_targets_until_it_resolves),
        cmocka_unit_test(target_stays_inhibited_until_both_sources_resolve),
        cmocka_unit_test(always_inhibited_alert_gets_no_resolved_notification),
        cmocka_unit_test(reload_applies_inhibit_rules_before_the_next_flush),
        cmocka_unit_test(time_intervals_are_evaluated_at_flush_time),
        cmocka_unit_test(alert_is_sent_soon_after_its_silence_expires),
        cmocka_unit_test(alert_is_sent_soon_after_its_mute_interval_ends),
        cmocka_unit_test(unmuting_does_not_flush_notified_or_inhibited_alerts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
