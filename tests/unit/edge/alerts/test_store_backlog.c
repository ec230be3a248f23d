/* Tests the edge with a slow database. Only work that needs durability waits for the database, and
 * no data is lost. */
#include "common/base/buf.h"
#include "common/core/alerts/alert_table.h"
#include "edge/core/node/node.h"
#include "edge/core/node/rows.h"
#include "tests/lib/edge_setup.h"
#include "tests/lib/fake_global.h"
#include "tests/lib/test.h"

#define CONFIG \
    "route: {receiver: team, group_wait: 30s, group_by: [alertname]}\n" \
    "receivers: [{name: team, webhook_configs: [{url: 'http://team.example/'}]}]\n"
#define FEDERATION \
    "version: 1\n" \
    "site: fra1\n" \
    "uplink:\n" \
    "  trust_domain: example.org\n" \
    "  tls: {cert_file: edge.pem, key_file: edge.key, ca_file: ca.pem}\n" \
    "  globals: [{name: g1, url: 'https://g1:9195'}]\n"
#define POST_ALERTS 50
#define POST_BYTES KIB(40) /* upper limit for the row size of one post */
#define DAY_END "2026-01-02T00:00:00Z"
#define ENDED "2026-01-01T00:00:00Z"

static void setup(struct driver *d, const char *federation, size_t queue_max)
{
    edge_setup_options.store_queue_bytes = queue_max;
    edge_setup(d, CONFIG, federation);
    d->queue_max = queue_max;
}

/* Posts n alerts, numbered from `from`, in one request and returns the request ID. */
static uint64_t post(struct driver *d, const char *severity, unsigned from, unsigned n,
                     const char *ends)
{
    struct buf b;
    uint64_t id;

    buf_init(&b, 0);
    for (unsigned i = from; i < from + n; i++)
        buf_add_fmt(&b,
                    "%s{\"labels\":{\"alertname\":\"A%u\",\"severity\":\"%s\",\"instance\":"
                    "\"host-%u.example.org\"},\"annotations\":{\"summary\":\"the %uth of many\"},"
                    "\"startsAt\":\"2025-12-31T00:00:00Z\",\"endsAt\":\"%s\"}",
                    i > from ? "," : "[", i % 10, severity, i, i, ends);
    buf_add_str(&b, STR("]"));
    id = driver_request(d, "POST", "/api/v2/alerts", "", b.p);
    buf_clear(&b);
    return id;
}

static int status(const struct driver *d, uint64_t id)
{
    const struct driver_reply *r = driver_reply(d, id);

    return r != NULL ? r->status : 0;
}

static void post_burst(struct driver *d, const char *severity, unsigned from, unsigned n,
                       const char *ends)
{
    for (unsigned i = 0; i < n; i += POST_ALERTS)
        assert_int_equal(status(d, post(d, severity, from + i, POST_ALERTS, ends)), 200);
}

static void commit_all(struct driver *d)
{
    do
        driver_settle(d);
    while (driver_commit(d));
}

static size_t count_rows(const struct driver *d, uint32_t kind)
{
    size_t n = 0;

    for (size_t i = 0; i < d->rows.n; i++)
        n += d->rows.v[i].kind == kind;
    return n;
}

static size_t count_alerts(const struct driver *d)
{
    return alerts_stats(edge_alerts(edge_of(d->engine))).count;
}

static void assert_metric(struct driver *d, const char *line)
{
    const struct driver_reply *r = edge_call_api(d, "GET", "/metrics", "", "");

    if (strstr(r->body.p, line) == NULL)
        print_error("wanted: %s\nin: %s\n", line, r->body.p);
    assert_non_null(strstr(r->body.p, line));
}

static void burst_of_warnings_uses_a_quarter_of_the_queue(void **state)
{
    struct driver d;

    (void)state;
    setup(&d, NULL, MIB(1));
    /* Posts of warnings do not wait for the database. */
    post_burst(&d, "warning", 0, 5000, DAY_END);
    assert_true(d.queue_peak > KIB(200));
    assert_true(d.queue_peak < KIB(256) + POST_BYTES);
    assert_metric(&d, "tocsin_store_behind_total 1\n");
    driver_advance(&d, 31 * MS_PER_S); /* Notifications do not wait for the database either. */
    assert_int_equal(driver_open_sends(&d), 10);
    while (driver_open_sends(&d) > 0)
        driver_deliver(&d, driver_open_send(&d, 0)->id, 200);
    assert_true(d.queue_peak < KIB(256) + POST_BYTES);
    assert_int_equal(edge_stored_alerts(&d), 0);
    commit_all(&d);
    assert_true(d.queue_peak < KIB(256) + POST_BYTES);
    assert_int_equal(d.rejected, 0);
    assert_int_equal(edge_stored_alerts(&d), 5000);
    assert_int_equal(count_rows(&d, EDGE_ROW_GROUP), 10);
    assert_int_equal(count_rows(&d, EDGE_ROW_NFLOG), 10);
    assert_metric(&d, "tocsin_rows_late{kind=\"alerts\"} 0\n");
    assert_metric(&d, "tocsin_store_unconfirmed_bytes 0\n");
    edge_restart(&d, CONFIG, NULL);
    assert_int_equal(count_alerts(&d), 5000);
    driver_advance(&d, MS_PER_MIN); /* The restart does not repeat any notification. */
    assert_int_equal(driver_open_sends(&d), 0);
    edge_teardown(&d);
}

/* A crash before the database has caught up loses only the most recent alerts. */
static void crash_during_a_backlog_keeps_the_stored_alerts(void **state)
{
    struct driver d;

    (void)state;
    setup(&d, NULL, MIB(1));
    post_burst(&d, "warning", 0, 500, DAY_END);
    commit_all(&d);
    post_burst(&d, "warning", 500, 5000, DAY_END);
    edge_restart(&d, CONFIG, NULL);
    assert_int_equal(count_alerts(&d), 500);
    edge_teardown(&d);
}

/* While their rows are waiting to be written, some alerts resolve and are garbage collected, and
 * some of these fire again. */
static void alert_collected_during_a_backlog_leaves_no_row(void **state)
{
    struct driver d;

    (void)state;
    edge_setup_options.alerts_gc_ms = 10 * MS_PER_MIN;
    setup(&d, NULL, MIB(1));
    post_burst(&d, "warning", 0, 1000, DAY_END);
    driver_advance(&d, 31 * MS_PER_S);
    while (driver_open_sends(&d) > 0)
        driver_deliver(&d, driver_open_send(&d, 0)->id, 200);
    commit_all(&d);
    post_burst(&d, "warning", 1000, 3000, DAY_END);
    post_burst(&d, "warning", 0, 500, ENDED);
    post_burst(&d, "warning", 2000, 500, ENDED); /* These alerts have no rows yet. */
    for (int i = 0; i < 8; i++) {
        driver_advance(&d, 5 * MS_PER_MIN);
        while (driver_open_sends(&d) > 0)
            driver_deliver(&d, driver_open_send(&d, 0)->id, 200);
    }
    assert_int_equal(count_alerts(&d), 3000);
    post_burst(&d, "warning", 0, 50, DAY_END);
    commit_all(&d);
    assert_int_equal(d.rejected, 0);
    assert_int_equal(edge_stored_alerts(&d), 3050);
    edge_restart(&d, CONFIG, NULL);
    assert_int_equal(count_alerts(&d), 3050);
    edge_teardown(&d);
    edge_setup_options.alerts_gc_ms = 0;
}

#define SILENCES 8
#define SILENCE_PATH_BYTES 64

static void make_silence(struct driver *d, char ret_path[SILENCE_PATH_BYTES])
{
    uint64_t id = driver_request(
        d, "POST", "/api/v2/silences", "",
        "{\"matchers\":[{\"name\":\"a\",\"value\":\"b\",\"isRegex\":false}],\"startsAt\":"
        "\"2026-01-01T00:00:00Z\",\"endsAt\":\"" DAY_END
        "\",\"createdBy\":\"me\",\"comment\":\"c\"}");

    commit_all(d);
    (void)snprintf(ret_path, SILENCE_PATH_BYTES, "/api/v2/silence/%.36s",
                   driver_reply(d, id)->body.p + strlen("{\"silenceID\":\""));
}

/* Critical alerts may use the whole write queue. When it is full, they are rejected before they
 * have any effect. */
static void full_queue_rejects_critical_alerts_without_effect(void **state)
{
    struct driver d;
    unsigned n = 0;
    uint64_t id, first;
    char silences[SILENCES][SILENCE_PATH_BYTES];
    size_t known;

    (void)state;
    setup(&d, FEDERATION, MIB(1));
    for (size_t i = 0; i < SILENCES; i++)
        make_silence(&d, silences[i]);
    post_burst(&d, "warning", 0, 3000, DAY_END);
    first = post(&d, "critical", 0, 1, DAY_END);
    assert_int_equal(status(&d, first), 0); /* The response waits for the disk. */
    do {
        known = count_alerts(&d);
        id = post(&d, "critical", 10000 + n++, 1, DAY_END);
    } while (status(&d, id) == 0);
    assert_int_equal(status(&d, id), 503);
    assert_non_null(strstr(driver_reply(&d, id)->headers.p, "Retry-After: 5"));
    assert_true(n > 100 && d.queue_peak > KIB(900));
    assert_int_equal(count_alerts(&d), known);
    for (size_t i = 0; i < SILENCES; i++) /* The first deletions may still fit into the queue. */
        id = driver_request(&d, "DELETE", silences[i], "", "");
    assert_int_equal(status(&d, id), 503);
    post_burst(&d, "warning", 5000, 1000, DAY_END); /* Warnings are still accepted. */
    assert_int_equal(d.rejected, 0);
    assert_metric(&d, "tocsin_posts_refused_total{reason=\"store_queue\"} 1\n");
    commit_all(&d);
    assert_int_equal(status(&d, first), 200);
    id = post(&d, "critical", 10000 + n, 1, DAY_END);
    (void)driver_commit(&d);
    assert_int_equal(status(&d, id), 200);
    commit_all(&d);
    assert_int_equal(d.rejected, 0);
    edge_restart(&d, CONFIG, FEDERATION);
    assert_int_equal(count_alerts(&d), 4000 + 1 + n);
    edge_teardown(&d);
}

/* The firing notification is sent while writes to the notification log are deferred, and then the
 * resolve is stored. The log entry must be stored with it, because only that row shows that a
 * resolved notification is due. */
static void resolve_is_sent_even_if_log_writes_were_deferred(void **state)
{
    struct driver d;
    uint64_t id;
    size_t notified = 0;

    (void)state;
    setup(&d, FEDERATION, MIB(1));
    (void)post(&d, "critical", 0, 1, DAY_END);
    commit_all(&d);
    driver_advance(&d, 30 * MS_PER_S);
    assert_int_equal(driver_open_sends(&d), 1);
    post_burst(&d, "warning", 1, 3000, DAY_END);
    driver_deliver(&d, driver_open_send(&d, 0)->id, 200);
    id = post(&d, "critical", 0, 1, ENDED);
    assert_true(driver_commit(&d));
    assert_int_equal(status(&d, id), 200);
    assert_int_equal(count_rows(&d, EDGE_ROW_NFLOG), 1);
    edge_restart(&d, CONFIG, FEDERATION);
    driver_advance(&d, 5 * MS_PER_MIN);
    for (size_t i = 0; i < driver_open_sends(&d); i++)
        notified += strstr(driver_open_send(&d, i)->body.p,
                           "{\"status\":\"resolved\",\"labels\":{\"alertname\":\"A0\","
                           "\"instance\":\"host-0.") != NULL;
    assert_int_equal(notified, 1);
    edge_teardown(&d);
}

/* A hanging database must not prevent notifications, so critical alerts are processed but answered
 * with 503. The database rejects more rows than fit into its queue, and all of them are written
 * again later. */
static void writes_rejected_by_a_stuck_database_are_retried(void **state)
{
    struct driver d;
    uint64_t id = 0, last = 0;

    (void)state;
    setup(&d, FEDERATION, KIB(256));
    commit_all(&d);
    last = post(&d, "critical", 0, 1, DAY_END);
    assert_int_equal(status(&d, last), 0);
    driver_advance(&d, 11 * MS_PER_S);
    for (unsigned i = 0; i < 1000; i += 10)
        last = post(&d, "critical", i, 10, DAY_END);
    assert_true(d.rejected > 20);
    assert_int_equal(status(&d, last), 503);
    assert_int_equal(count_alerts(&d), 1000);
    /* The database makes progress again, but the rejected rows are not durable yet. */
    assert_true(driver_commit(&d));
    id = post(&d, "critical", 990, 10, DAY_END);
    assert_int_equal(status(&d, id), 503);
    commit_all(&d);
    id = post(&d, "critical", 0, 1000, DAY_END);
    assert_int_equal(status(&d, id), 200);
    assert_int_equal(edge_stored_alerts(&d), 1000);
    assert_int_equal(count_rows(&d, EDGE_ROW_SPOOL), 1000);
    edge_restart(&d, CONFIG, FEDERATION);
    assert_int_equal(count_alerts(&d), 1000);
    edge_teardown(&d);
}

/* Alerts resolve while the database rejects all writes, and the global node confirms the resolves.
 * Their spool rows must be deleted later, or else the next start would report them as firing. */
static void deletes_rejected_by_a_stuck_database_are_retried(void **state)
{
    struct fake_global g;
    struct driver d;

    (void)state;
    fake_global_init(&g, "g1");
    setup(&d, FEDERATION, KIB(256));
    (void)post(&d, "critical", 0, 10, DAY_END);
    commit_all(&d);
    fake_globals_run(&g, 1, &d, MS_PER_S);
    assert_int_equal(fake_global_firing(&g), 10);
    commit_all(&d);
    assert_int_equal(count_rows(&d, EDGE_ROW_SPOOL), 10);

    (void)post(&d, "critical", 10, 1, DAY_END);
    fake_globals_run(&g, 1, &d, 11 * MS_PER_S);
    for (unsigned i = 11; i < 1000; i++)
        (void)post(&d, "critical", i, 1, DAY_END);
    assert_true(d.rejected > 100);
    (void)post(&d, "critical", 0, 10, ENDED);
    fake_globals_run(&g, 1, &d, 10 * MS_PER_S);
    assert_int_equal(fake_global_firing(&g), 990);
    commit_all(&d);
    assert_int_equal(count_rows(&d, EDGE_ROW_SPOOL), 990);
    edge_teardown(&d);
    fake_global_clear(&g);
}

/* If the silences to rewrite exceed the size of the write queue, they are written in batches. */
static void many_silences_are_rewritten_in_batches(void **state)
{
    static char comment[KIB(50)];
    struct driver d;
    struct buf b;

    (void)state;
    memset(comment, 'x', sizeof(comment) - 1);
    setup(&d, NULL, MIB(1));
    buf_init(&b, 0);
    buf_add_fmt(&b,
                "{\"matchers\":[{\"name\":\"a\",\"value\":\"b\",\"isRegex\":false}],\"startsAt\":"
                "\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-01-02T00:00:00Z\",\"createdBy\":\"me\","
                "\"comment\":\"%s\"}",
                comment);
    for (int i = 0; i < 30; i++) {
        uint64_t id = driver_request(&d, "POST", "/api/v2/silences", "", b.p);

        commit_all(&d);
        assert_int_equal(status(&d, id), 200);
    }
    driver_stored(&d, d.txn, STORE_FULL);
    d.queue_peak = 0;
    driver_stored(&d, d.txn, STORE_OK);
    for (int i = 0; i < 20; i++) {
        driver_settle(&d);
        (void)driver_commit(&d);
    }
    assert_int_equal(d.rejected, 0);
    assert_in_range(d.queue_peak, KIB(100), KIB(400));
    assert_metric(&d, "tocsin_rows_late{kind=\"silences\"} 0\n");
    buf_clear(&b);
    edge_teardown(&d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(burst_of_warnings_uses_a_quarter_of_the_queue),
        cmocka_unit_test(crash_during_a_backlog_keeps_the_stored_alerts),
        cmocka_unit_test(alert_collected_during_a_backlog_leaves_no_row),
        cmocka_unit_test(full_queue_rejects_critical_alerts_without_effect),
        cmocka_unit_test(resolve_is_sent_even_if_log_writes_were_deferred),
        cmocka_unit_test(writes_rejected_by_a_stuck_database_are_retried),
        cmocka_unit_test(deletes_rejected_by_a_stuck_database_are_retried),
        cmocka_unit_test(many_silences_are_rewritten_in_batches),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
