/* Tests the uplink through the edge's engine, against fake global nodes that follow
 * docs/formats/federation.md. */
#include "tests/unit/edge/uplink_world.h"

#include "common/base/text/time_text.h"

#include <stdlib.h>

static void critical_alert_and_its_resolve_are_forwarded(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    assert_int_equal(post(&w, 1, 1, true), 200);
    run(&w, 100);
    assert_int_equal(fake_global_firing(&w.g[0]), 1);
    assert_string_equal(w.g[0].registers[0].reason, "open");
    assert_int_equal(driver_ledger_count(&w.d, LEDGER_ACCEPTED), 1);
    assert_int_equal(driver_ledger_count(&w.d, LEDGER_RECEIPTED), 1);
    assert_int_equal(driver_ledger_count(&w.d, LEDGER_FREED), 1);
    assert_int_equal(spool_rows(&w), 1); /* The spool keeps the newest row of a firing alert. */

    assert_int_equal(post(&w, 1, 1, true), 200); /* Resending the alert creates no row. */
    run(&w, 100);
    assert_int_equal(driver_ledger_count(&w.d, LEDGER_ACCEPTED), 1);

    assert_int_equal(post(&w, 1, 1, false), 200);
    run(&w, 100);
    assert_int_equal(fake_global_firing(&w.g[0]), 0);
    assert_string_equal(w.g[0].registers[0].reason, "explicit");
    assert_int_equal(w.g[0].registers[0].transitions, 2);
    assert_int_equal(spool_rows(&w), 0);
    assert_int_equal(w.g[0].need_bases, 0);
    teardown(&w);
}

static void warnings_are_not_forwarded(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    assert_int_equal(
        edge_post(&w.d, "[{\"labels\":{\"alertname\":\"W\",\"severity\":\"warning\"}}]"), 200);
    run(&w, 1000);
    assert_int_equal(w.g[0].batches, 0);
    teardown(&w);
}

static void nothing_is_sent_before_it_is_stored(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    w.d.manual_store = true;
    driver_request(&w.d, "POST", "/api/v2/alerts", "",
                   "[{\"labels\":{\"alertname\":\"A\",\"severity\":\"critical\"}}]");
    run(&w, 2900);
    assert_int_equal(w.g[0].batches, 0);
    driver_stored(&w.d, w.d.txn, STORE_OK);
    run(&w, 100);
    assert_int_equal(w.g[0].batches, 1);
    teardown(&w);
}

static void full_disk_does_not_stop_forwarding(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    w.d.manual_store = true;
    driver_request(&w.d, "POST", "/api/v2/alerts", "",
                   "[{\"labels\":{\"alertname\":\"A\",\"severity\":\"critical\"}}]");
    driver_stored(&w.d, w.d.txn, STORE_FULL);
    run(&w, 100);
    assert_int_equal(fake_global_firing(&w.g[0]), 1);
    teardown(&w);
}

/* The disk never reports a result, and the unwritten rows are lost in a crash. */
static void hanging_disk_does_not_stop_forwarding(void **state)
{
    const struct driver_reply *r;
    struct world w;
    uint64_t id;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    w.d.queue_max = MIB(1);
    id = driver_request(&w.d, "POST", "/api/v2/alerts", "",
                        "[{\"labels\":{\"alertname\":\"A\",\"severity\":\"critical\"}}]");
    run(&w, 2900);
    assert_int_equal(w.g[0].batches, 0);
    run(&w, 200);
    assert_int_equal(fake_global_firing(&w.g[0]), 1);
    r = driver_reply(&w.d, id);
    assert_true(r == NULL || r->status != 200); /* The alert is not durable on the edge. */

    w.d.queue_max = 0;
    edge_restart(&w.d, AM, FED);
    /* This alert reuses the sequence number of the lost row. */
    assert_int_equal(post(&w, 1, 1, true), 200);
    run(&w, 5000);
    assert_int_equal(w.g[0].epoch, 2);
    assert_int_equal(fake_global_firing(&w.g[0]), 2);
    teardown(&w);
}

/* The edge does not wait indefinitely for the row that records the granted node. */
static void hanging_disk_does_not_block_duty_failover(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED2);
    run(&w, 50 * MS_PER_S); /* The first grant is sent after a full term. */
    assert_string_equal(w.g[0].holder, "g1");
    assert_int_equal(w.g[1].echoes, 0);
    w.d.queue_max = MIB(1);
    w.g[0].mode = FAKE_UNREACHABLE;
    run(&w, 50 * MS_PER_S);
    assert_true(w.g[1].echoes > 0);
    assert_string_equal(w.g[1].holder, "g2");
    teardown(&w);
}

/* Fires 200 alerts and resolves half of them while g1 has the given fault. Asserts that g1 has the
 * correct state after it recovers. */
static void assert_recovers_from(enum fake_mode mood)
{
    struct world w;

    setup(&w, FED);
    run(&w, 100);
    w.g[0].mode = mood;
    for (unsigned i = 0; i < 20; i++) {
        assert_int_equal(post(&w, 10 * i, 10, true), 200);
        run(&w, 700);
    }
    for (unsigned i = 0; i < 10; i++) {
        assert_int_equal(post(&w, 10 * i, 10, false), 200);
        run(&w, 700);
    }
    w.g[0].mode = FAKE_HEALTHY;
    run(&w, 40000);
    assert_int_equal(fake_global_firing(&w.g[0]), 100);
    assert_int_equal(spool_rows(&w), 100);
    assert_int_equal(driver_ledger_count(&w.d, LEDGER_ACCEPTED),
                     driver_ledger_count(&w.d, LEDGER_COALESCED) +
                         driver_ledger_count(&w.d, LEDGER_FREED));
    teardown(&w);
}

static void lost_requests_and_responses_lose_no_rows(void **state)
{
    (void)state;
    assert_recovers_from(FAKE_UNREACHABLE);
    assert_recovers_from(FAKE_DROPS_REQUESTS);
    assert_recovers_from(FAKE_DROPS_RESPONSES);
    assert_recovers_from(FAKE_FULL);
}

static void backlog_does_not_delay_a_live_row(void **state)
{
    struct world w;
    int64_t posted;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    w.g[0].mode = FAKE_UNREACHABLE;
    for (unsigned i = 0; i < 60; i++)
        assert_int_equal(post(&w, 100 * i, 100, true), 200);
    run(&w, 40000);
    w.g[0].mode = FAKE_HEALTHY;
    while (w.g[0].backlog_batches == 0)
        fake_globals_run(w.g, 1, &w.d, 1);
    posted = w.d.now.mono_ms;
    assert_int_equal(post(&w, 9000, 1, true), 200);
    run(&w, 1000);
    assert_true(w.g[0].live_batches >= 1);
    assert_true(w.g[0].live_at_ms - posted <= 10);
    assert_true(w.g[0].backlog_batches >= 3);
    assert_int_equal(fake_global_firing(&w.g[0]), 6001);
    assert_int_equal(w.g[0].need_bases, 0);
    assert_int_equal(w.g[0].cursor, 6001);
    assert_int_equal(w.g[0].window_to, 0);
    teardown(&w);
}

/* The live lane overtakes a backlog that is stuck. */
static void live_lane_opens_a_window_ahead_of_the_cursor(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    w.g[0].mode = FAKE_UNREACHABLE;
    for (unsigned i = 0; i < 25; i++)
        assert_int_equal(post(&w, 100 * i, 100, true), 200);
    run(&w, 40000);
    w.g[0].mode = FAKE_HEALTHY;
    w.g[0].hold_backlog = true;
    run(&w, 3000);
    assert_int_equal(post(&w, 9000, 1, true), 200);
    run(&w, 100);
    assert_int_equal(w.g[0].cursor, 0);
    assert_int_equal(w.g[0].window_from, 2501);
    assert_int_equal(post(&w, 9001, 1, true), 200);
    run(&w, 100);
    assert_int_equal(w.g[0].window_to, 2502);
    assert_int_equal(fake_global_firing(&w.g[0]), 2);
    w.g[0].hold_backlog = false;
    run(&w, 10000);
    assert_int_equal(fake_global_firing(&w.g[0]), 2502);
    assert_int_equal(w.g[0].cursor, 2502);
    assert_int_equal(w.g[0].need_bases, 0);
    teardown(&w);
}

/* In the middle of a flood, another team's alert and a different alert of the flooding team are
 * sent ahead of it. */
static void new_alert_overtakes_an_ongoing_flood(void **state)
{
    static const char *const new_alerts[] = {
        "[{\"labels\":{\"alertname\":\"Down\",\"severity\":\"critical\",\"team\":\"db\"}}]",
        "[{\"labels\":{\"alertname\":\"DiskFull\",\"severity\":\"critical\"}}]"};
    struct world w;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    w.g[0].hold_backlog = true;
    for (unsigned i = 0; i < 60; i++) {
        assert_int_equal(post(&w, 100 * i, 100, true), 200);
        if (i == 20 || i == 40)
            assert_int_equal(edge_post(&w.d, new_alerts[i / 20 - 1]), 200);
    }
    run(&w, 100);
    assert_int_equal(w.g[0].registers[w.g[0].registers_n - 2].seq, 2101);
    assert_int_equal(w.g[0].registers[w.g[0].registers_n - 1].seq, 4102);
    assert_int_equal(w.g[0].window_from, 4102);
    w.g[0].hold_backlog = false;
    run(&w, 20000);
    assert_int_equal(fake_global_firing(&w.g[0]), 6002);
    assert_int_equal(w.g[0].cursor, 6002);
    assert_int_equal(w.g[0].need_bases, 0);
    teardown(&w);
}

/* New alerts during a flood are batched, because one request per alert would deliver the last one
 * too late. */
static void new_alerts_during_a_flood_are_batched(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    w.g[0].mode = FAKE_DROPS_RESPONSES;
    for (unsigned i = 0; i < 80; i++) {
        char text[160];

        assert_int_equal(post(&w, 100 * i, 100, true), 200);
        (void)snprintf(text, sizeof(text),
                       "[{\"labels\":{\"alertname\":\"New%u\",\"severity\":\"critical\","
                       "\"team\":\"db\"}}]",
                       i);
        if (i >= 40)
            assert_int_equal(edge_post(&w.d, text), 200);
    }
    w.g[0].mode = FAKE_HEALTHY;
    w.g[0].hold_backlog = true;
    run(&w, 6000); /* Wait for the first request to time out. */
    assert_in_range(w.g[0].live_batches, 1, 4);
    assert_int_equal(w.g[0].registers[w.g[0].registers_n - 1].seq, w.g[0].window_to);
    assert_true(fake_global_firing(&w.g[0]) >= 40);
    w.g[0].hold_backlog = false;
    run(&w, 20000);
    assert_int_equal(fake_global_firing(&w.g[0]), 8040);
    assert_int_equal(w.g[0].need_bases, 0);
    teardown(&w);
}

/* The batch size shrinks when batches time out, and it grows again when the link recovers. */
static void slow_link_gets_smaller_batches(void **state)
{
    struct world w;
    size_t batches;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    w.g[0].link_bytes_max = KIB(50);
    for (unsigned i = 0; i < 15; i++)
        assert_int_equal(post(&w, 100 * i, 100, true), 200);
    run(&w, 2 * MS_PER_MIN);
    assert_int_equal(fake_global_firing(&w.g[0]), 1500);
    w.g[0].link_bytes_max = 0;
    for (unsigned i = 0; i < 15; i++)
        assert_int_equal(post(&w, 100 * i, 100, false), 200);
    run(&w, MS_PER_MIN);
    assert_int_equal(fake_global_firing(&w.g[0]), 0);
    batches = w.g[0].batches;
    for (unsigned i = 0; i < 15; i++)
        assert_int_equal(post(&w, 100 * i, 100, true), 200);
    run(&w, MS_PER_MIN);
    assert_int_equal(fake_global_firing(&w.g[0]), 1500);
    assert_true(w.g[0].batches - batches <= 3);
    teardown(&w);
}

/* If the node's disk is slow, smaller batches would not help, because even more requests would wait
 * for that disk. */
static void slow_node_does_not_get_smaller_batches(void **state)
{
    struct world w;
    size_t batches;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    w.g[0].mode = FAKE_HANGING;
    for (unsigned i = 0; i < 15; i++)
        assert_int_equal(post(&w, 100 * i, 100, true), 200);
    run(&w, 5 * MS_PER_MIN);
    assert_int_equal(fake_global_firing(&w.g[0]), 1500);
    batches = w.g[0].batches;
    w.g[0].mode = FAKE_HEALTHY;
    run(&w, MS_PER_MIN);
    assert_int_equal(w.g[0].cursor, 1500);
    assert_true(w.g[0].batches - batches <= 3);
    teardown(&w);
}

/* The edge restarts while the global node has a window of rows ahead of its cursor. The live lane
 * resumes at the end of that window. */
static void window_survives_an_edge_restart(void **state)
{
    struct world w;
    size_t batches;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    w.g[0].mode = FAKE_UNREACHABLE;
    for (unsigned i = 0; i < 25; i++)
        assert_int_equal(post(&w, 100 * i, 100, true), 200);
    run(&w, 40000);
    w.g[0].mode = FAKE_HEALTHY;
    w.g[0].hold_backlog = true;
    run(&w, 3000);
    assert_int_equal(post(&w, 9000, 2, true), 200);
    run(&w, 100);
    assert_int_equal(w.g[0].window_to, 2502);
    edge_restart(&w.d, AM, FED);
    run(&w, 1000);
    assert_int_equal(post(&w, 9002, 1, true), 200);
    run(&w, 100);
    batches = w.g[0].batches;
    run(&w, 2000);
    assert_int_equal(w.g[0].batches, batches); /* The row was sent immediately and only once. */
    assert_int_equal(w.g[0].window_from, 2501);
    assert_int_equal(w.g[0].window_to, 2503);
    w.g[0].hold_backlog = false;
    run(&w, 10000);
    assert_int_equal(fake_global_firing(&w.g[0]), 2503);
    assert_int_equal(w.g[0].cursor, 2503);
    assert_int_equal(w.g[0].need_bases, 0);
    teardown(&w);
}

static void restart_resumes_at_the_cursor(void **state)
{
    struct world w;
    size_t rows;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    assert_int_equal(post(&w, 0, 50, true), 200);
    run(&w, 100);
    w.g[0].mode = FAKE_UNREACHABLE;
    assert_int_equal(post(&w, 50, 50, true), 200);
    assert_int_equal(post(&w, 0, 10, false), 200);
    run(&w, 1000);
    edge_restart(&w.d, AM, FED);
    w.g[0].mode = FAKE_HEALTHY;
    rows = w.g[0].rows;
    run(&w, 5000);
    assert_int_equal(fake_global_firing(&w.g[0]), 90);
    assert_int_equal(w.g[0].rows - rows, 60);
    assert_int_equal(w.g[0].epoch, 1);
    assert_int_equal(w.g[0].need_bases, 0);
    teardown(&w);
}

static void global_node_that_lost_its_data_is_resynchronized(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED2);
    run(&w, 100);
    assert_int_equal(post(&w, 0, 50, true), 200);
    assert_int_equal(post(&w, 0, 10, false), 200);
    run(&w, 1000);
    fake_global_lose_database(&w.g[1]);
    run(&w, 15000);
    assert_int_equal(fake_global_firing(&w.g[0]), 40);
    assert_int_equal(fake_global_firing(&w.g[1]), 40);
    teardown(&w);
}

static void fence_raises_the_epoch(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED2);
    run(&w, 100);
    assert_int_equal(post(&w, 0, 5, true), 200);
    run(&w, 100);
    w.g[0].fence = 7;
    assert_int_equal(post(&w, 3, 3, false), 200);
    run(&w, 2000);
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(w.g[i].epoch, 8);
        assert_int_equal(fake_global_firing(&w.g[i]), 3);
        assert_string_equal(w.g[i].registers[0].reason, "refresh");
        assert_string_equal(w.g[i].registers[4].reason, "explicit");
    }
    assert_int_equal(driver_ledger_count(&w.d, LEDGER_ACCEPTED),
                     driver_ledger_count(&w.d, LEDGER_COALESCED) +
                         driver_ledger_count(&w.d, LEDGER_FREED));
    teardown(&w);
}

/* The database has lost its newest rows, so the global node already has sequence numbers that the
 * edge is about to reuse. */
static void lost_rows_are_detected_from_the_cursor(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    assert_int_equal(post(&w, 0, 5, true), 200);
    run(&w, 100);
    for (size_t i = w.d.rows.n; i-- > 0;) {
        struct driver_row *r = &w.d.rows.v[i];

        if (r->kind != EDGE_ROW_SPOOL && r->kind != EDGE_ROW_ALERT &&
            !(r->kind == EDGE_ROW_NODE && strcmp(r->key.p, "floor") == 0))
            continue;
        free(r->key.p);
        free(r->value.p);
        VEC_REMOVE(&w.d.rows, i);
    }
    edge_restart(&w.d, AM, FED);
    w.d.now.mono_ms += 1;
    assert_int_equal(post(&w, 100, 7, true), 200); /* These alerts get sequence numbers 1 to 7. */
    run(&w, 5000);
    assert_int_equal(w.g[0].epoch, 2);
    assert_int_equal(fake_global_firing(&w.g[0]), 12);
    assert_int_equal(post(&w, 0, 5, true), 200);
    run(&w, 5000);
    for (size_t i = 0; i < w.g[0].registers_n; i++)
        assert_int_equal(w.g[0].registers[i].epoch, 2);
    teardown(&w);
}

static void reload_adds_and_removes_nodes(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    w.n = 2;
    run(&w, 1000);
    assert_int_equal(post(&w, 0, 5, true), 200);
    run(&w, 1000);
    edge_reconfigure(&w.d, AM, FED2);
    run(&w, 3000);
    /* The new node also receives alerts that were confirmed before it was added. */
    assert_int_equal(fake_global_firing(&w.g[1]), 5);
    assert_int_equal(w.g[1].mismatches, 0);
    edge_reconfigure(&w.d, AM, FED_OF("[" G2 "]"));
    w.g[0].mode = FAKE_UNREACHABLE;
    assert_int_equal(post(&w, 0, 5, false), 200);
    run(&w, 1000);
    assert_int_equal(spool_rows(&w), 0);
    edge_reconfigure(&w.d, AM, NULL);
    assert_int_equal(post(&w, 9, 1, true), 200);
    run(&w, 60000);
    w.g[0].mode = FAKE_HEALTHY;
    edge_reconfigure(&w.d, AM, FED2);
    /* g1 missed the resolves. Anti-entropy repairs this after the edge has settled. */
    run(&w, 9 * MS_PER_MIN);
    assert_int_equal(fake_global_firing(&w.g[0]), 1);
    assert_int_equal(fake_global_firing(&w.g[1]), 1);
    teardown(&w);
}

static void one_dead_node_keeps_rows_pending_for_it_only(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED2);
    run(&w, 100);
    w.g[1].mode = FAKE_UNREACHABLE;
    assert_int_equal(post(&w, 0, 5, true), 200);
    run(&w, 90000);
    assert_int_equal(post(&w, 0, 5, false), 200);
    /* The rows that were just posted have not waited long enough for an alarm. */
    assert_false(has_alarm(&w, "TocsinUplinkDown"));
    run(&w, 90000);
    assert_int_equal(w.g[0].cursor, 10);
    assert_int_equal(driver_ledger_count(&w.d, LEDGER_FREED), 0);
    assert_int_equal(spool_rows(&w), 5);
    assert_false(has_alarm(&w, "TocsinUplinkDown"));
    w.g[1].mode = FAKE_HEALTHY;
    run(&w, 10000);
    assert_int_equal(w.g[1].cursor, 10);
    assert_int_equal(spool_rows(&w), 0);
    teardown(&w);
}

static void alarm_fires_when_rows_cannot_be_forwarded(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    run(&w, 1000);
    w.g[0].mode = FAKE_DROPS_REQUESTS;
    run(&w, 90000);
    assert_false(has_alarm(&w, "TocsinUplinkDown")); /* No rows are pending. */
    assert_int_equal(post(&w, 0, 1, true), 200);
    run(&w, 1000);
    assert_true(has_alarm(&w, "TocsinUplinkDown"));
    w.g[0].mode = FAKE_HEALTHY;
    run(&w, 31000);
    assert_false(has_alarm(&w, "TocsinUplinkDown"));
    assert_int_equal(w.g[0].registers_n, 1); /* The alarm itself is not forwarded. */
    teardown(&w);
}

/* The alarm warns about an unreachable global tier before a critical alert arrives that could not
 * be escalated. */
static void alarm_fires_for_an_unreachable_tier_without_pending_rows(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED2);
    run(&w, 10 * MS_PER_MIN);
    w.g[0].mode = FAKE_UNREACHABLE;
    run(&w, 10 * MS_PER_MIN);
    assert_false(has_alarm(&w, "TocsinUplinkDown")); /* g2 still responds. */
    w.g[1].mode = FAKE_DROPS_REQUESTS;
    run(&w, 4 * MS_PER_MIN);
    assert_false(has_alarm(&w, "TocsinUplinkDown"));
    run(&w, 2 * MS_PER_MIN);
    assert_true(has_alarm(&w, "TocsinUplinkDown"));
    edge_restart(&w.d, AM, FED2);
    run(&w, 2 * MS_PER_MIN);
    /* No global node has responded since the restart. */
    assert_true(has_alarm(&w, "TocsinUplinkDown"));
    w.g[1].mode = FAKE_HEALTHY;
    run(&w, 31 * MS_PER_S);
    assert_false(has_alarm(&w, "TocsinUplinkDown"));
    teardown(&w);
}

static void count_failures(const struct log_record *r, void *arg)
{
    *(size_t *)arg += strcmp(r->msg, "request to a global node failed; will retry") == 0;
}

/* The cause of a failure is reported even if the node has never responded. */
static void node_that_never_responded_is_reported_with_the_cause(void **state)
{
    struct world w;
    uint64_t id;
    const char *status;
    size_t logged = 0;

    (void)state;
    setup(&w, FED2);
    w.d.on_log = count_failures;
    w.d.log_arg = &logged;
    w.g[0].mode = FAKE_UNREACHABLE;
    run(&w, 5000);
    id = driver_request(&w.d, "GET", "/api/v2/status", "", "");
    status = driver_reply(&w.d, id)->body.p;
    assert_non_null(strstr(status, "\"globalNodes\":[{\"name\":\"g1\",\"url\":\"https://g1:9195\","
                                   "\"answers\":false,\"error\":\"no\"},{\"name\":\"g2\","));
    assert_int_equal(logged, 1);
    w.g[0].mode = FAKE_HEALTHY;
    run(&w, 5000);
    id = driver_request(&w.d, "GET", "/api/v2/status", "", "");
    assert_null(strstr(driver_reply(&w.d, id)->body.p, "\"answers\":false"));
    teardown(&w);
}

static void rejected_batches_also_raise_the_uplink_alarm(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    run(&w, 1000);
    w.g[0].mode = FAKE_FULL;
    assert_int_equal(post(&w, 0, 1, true), 200);
    run(&w, 59000);
    assert_false(has_alarm(&w, "TocsinUplinkDown"));
    run(&w, 2000);
    assert_true(has_alarm(&w, "TocsinUplinkDown"));
    assert_true(w.g[0].batches < 60); /* The edge does not retry in a busy loop. */
    teardown(&w);
}

/* g1 answers heartbeats but rejects batches. It must lose duty, because it cannot page for alerts
 * that it does not have. */
static void duty_leaves_a_node_that_rejects_rows(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED2);
    run(&w, 20 * MS_PER_S);
    w.g[0].mode = FAKE_FULL;
    run(&w, 5 * MS_PER_MIN);
    assert_string_equal(w.g[1].holder, "g1"); /* g1 keeps duty while there are no rows to reject. */
    assert_int_equal(post(&w, 0, 1, true), 200);
    run(&w, 55 * MS_PER_S);
    assert_string_equal(w.g[1].holder, "g1");
    assert_int_equal(w.g[1].echoes, 0);
    run(&w, 50 * MS_PER_S);
    assert_string_equal(w.g[1].holder, "g2");
    assert_true(w.g[1].echoes > 0);
    run(&w, MS_PER_MIN);
    assert_false(has_alarm(&w, "TocsinUplinkDown"));
    w.g[0].mode = FAKE_HEALTHY;
    run(&w, 2 * MS_PER_MIN);
    assert_int_equal(fake_global_firing(&w.g[0]), 1);
    assert_string_equal(w.g[1].holder, "g2");
    teardown(&w);
}

/* g1 receives the rows but cannot store them. It pages from memory, so moving duty to g2 would page
 * twice. */
static void duty_stays_with_a_node_whose_disk_hangs(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED2);
    run(&w, 20 * MS_PER_S);
    w.g[0].mode = FAKE_HANGING;
    assert_int_equal(post(&w, 0, 1, true), 200);
    run(&w, 5 * MS_PER_MIN);
    assert_int_equal(fake_global_firing(&w.g[0]), 1);
    assert_int_equal(w.g[0].cursor, 0);
    assert_string_equal(w.g[1].holder, "g1");
    assert_int_equal(w.g[1].echoes, 0);
    assert_false(has_alarm(&w, "TocsinUplinkDown"));
    w.g[0].mode = FAKE_FULL; /* From here on, g1 rejects all rows. */
    assert_int_equal(post(&w, 1, 1, true), 200);
    run(&w, 2 * MS_PER_MIN);
    assert_string_equal(w.g[1].holder, "g2");
    teardown(&w);
}

/* g1 rejects the rows, and g2, which has them, becomes unreachable before it can get duty. */
static void alarm_fires_when_the_duty_holder_lacks_rows(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED2);
    run(&w, 20 * MS_PER_S);
    w.g[0].mode = FAKE_FULL;
    assert_int_equal(post(&w, 0, 1, true), 200);
    run(&w, 10 * MS_PER_S);
    assert_int_equal(fake_global_firing(&w.g[1]), 1);
    w.g[1].mode = FAKE_UNREACHABLE;
    run(&w, 100 * MS_PER_S);
    assert_false(has_alarm(&w, "TocsinUplinkDown"));
    run(&w, 15 * MS_PER_S);
    assert_true(has_alarm(&w, "TocsinUplinkDown"));
    assert_string_equal(w.g[0].holder, "g1");
    w.g[0].mode = FAKE_HEALTHY;
    run(&w, 31 * MS_PER_S);
    assert_false(has_alarm(&w, "TocsinUplinkDown"));
    teardown(&w);
}

static size_t count_in_flight(const struct world *w, const char *path)
{
    size_t n = 0;

    VEC_EACH (&w->d.sends, const struct driver_send, s)
        n += !s->done && !s->cancelled && strstr(s->url.p, path) != NULL;
    return n;
}

/* A node that got paging duty before the updates would page for alerts that have resolved. */
static void batch_from_an_outage_does_not_delay_the_updates(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    w.g[0].mode = FAKE_UNREACHABLE;
    run(&w, MS_PER_MIN);
    assert_int_equal(post(&w, 0, 1, true), 200);
    driver_advance(&w.d, 100);
    assert_int_equal(count_in_flight(&w, "batches"), 1);
    VEC_EACH (&w.d.sends, struct driver_send, s)
        s->done |= strstr(s->url.p, "batches") != NULL; /* The request hangs. */
    w.g[0].mode = FAKE_HEALTHY;
    for (int i = 0; i < 600 && count_in_flight(&w, "heartbeats") == 0; i++)
        driver_advance(&w.d, 100);
    run(&w, 100);
    assert_int_equal(fake_global_firing(&w.g[0]), 1);
    teardown(&w);
}

/* If a node with many edges responds slowly after an outage, all of its edges are probably
 * reconnecting at the same time. */
static void overloaded_node_gets_no_second_connection(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    w.g[0].mode = FAKE_UNREACHABLE;
    assert_int_equal(post(&w, 0, 10, true), 200);
    run(&w, MS_PER_MIN);
    w.g[0].mode = FAKE_HEALTHY;
    w.g[0].edges = 1000;
    for (int i = 0; i < 600 && count_in_flight(&w, "heartbeats") == 0; i++)
        driver_advance(&w.d, 100);
    driver_advance(&w.d, MS_PER_S);
    run(&w, MS_PER_S);
    assert_int_equal(fake_global_firing(&w.g[0]), 10);
    assert_int_equal(count_in_flight(&w, "directives"), 0);

    assert_int_equal(post(&w, 10, 1, true), 200); /* A new alert is still sent immediately. */
    run(&w, 100);
    assert_int_equal(fake_global_firing(&w.g[0]), 11);
    run(&w, 15 * MS_PER_S);
    assert_int_equal(count_in_flight(&w, "directives"), 1);
    teardown(&w);
}

/* Resolves must overtake the rejected rows, because they free up the capacity that the node needs
 * for those rows. */
static void resolves_overtake_rows_that_a_full_node_rejects(void **state)
{
    static const unsigned waiting[] = {1, 300, 2500};

    (void)state;
    for (size_t k = 0; k < ARRAY_SIZE(waiting); k++) {
        struct world w;

        setup(&w, FED);
        w.g[0].firing_max = 3000;
        run(&w, 100);
        assert_int_equal(post(&w, 0, 3000, true), 200);
        run(&w, MS_PER_S);
        assert_int_equal(post(&w, 3000, waiting[k], true), 200);
        run(&w, MS_PER_MIN);
        assert_int_equal(w.g[0].registers_n, 3000);
        assert_int_equal(post(&w, 0, 3000, false), 200);
        run(&w, MS_PER_MIN);
        assert_int_equal(fake_global_firing(&w.g[0]), waiting[k]);
        assert_int_equal(w.g[0].registers_n, 3000 + waiting[k]);
        assert_int_equal(spool_rows(&w), waiting[k]);
        teardown(&w);
    }
}

static void small_batch_overtakes_a_burst_that_a_full_node_rejects(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    w.g[0].firing_max = 1000;
    run(&w, 100);
    assert_int_equal(post(&w, 0, 900, true), 200);
    run(&w, MS_PER_S);
    assert_int_equal(post(&w, 900, 300, true), 200);
    run(&w, 3 * MS_PER_S);
    assert_int_equal(post(&w, 1200, 1, true), 200);
    run(&w, MS_PER_S);
    assert_int_equal(fake_global_firing(&w.g[0]), 901);
    assert_int_equal(post(&w, 1201, 200, true), 200);
    run(&w, 3 * MS_PER_S);
    assert_int_equal(post(&w, 1401, 1, true), 200);
    run(&w, MS_PER_S);
    assert_int_equal(fake_global_firing(&w.g[0]), 902);
    assert_int_equal(post(&w, 0, 900, false), 200);
    run(&w, MS_PER_MIN);
    assert_int_equal(fake_global_firing(&w.g[0]), 502);
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(critical_alert_and_its_resolve_are_forwarded),
        cmocka_unit_test(warnings_are_not_forwarded),
        cmocka_unit_test(nothing_is_sent_before_it_is_stored),
        cmocka_unit_test(full_disk_does_not_stop_forwarding),
        cmocka_unit_test(hanging_disk_does_not_stop_forwarding),
        cmocka_unit_test(hanging_disk_does_not_block_duty_failover),
        cmocka_unit_test(lost_requests_and_responses_lose_no_rows),
        cmocka_unit_test(backlog_does_not_delay_a_live_row),
        cmocka_unit_test(live_lane_opens_a_window_ahead_of_the_cursor),
        cmocka_unit_test(new_alert_overtakes_an_ongoing_flood),
        cmocka_unit_test(new_alerts_during_a_flood_are_batched),
        cmocka_unit_test(slow_link_gets_smaller_batches),
        cmocka_unit_test(slow_node_does_not_get_smaller_batches),
        cmocka_unit_test(window_survives_an_edge_restart),
        cmocka_unit_test(restart_resumes_at_the_cursor),
        cmocka_unit_test(global_node_that_lost_its_data_is_resynchronized),
        cmocka_unit_test(fence_raises_the_epoch),
        cmocka_unit_test(lost_rows_are_detected_from_the_cursor),
        cmocka_unit_test(reload_adds_and_removes_nodes),
        cmocka_unit_test(one_dead_node_keeps_rows_pending_for_it_only),
        cmocka_unit_test(alarm_fires_when_rows_cannot_be_forwarded),
        cmocka_unit_test(alarm_fires_for_an_unreachable_tier_without_pending_rows),
        cmocka_unit_test(node_that_never_responded_is_reported_with_the_cause),
        cmocka_unit_test(rejected_batches_also_raise_the_uplink_alarm),
        cmocka_unit_test(duty_leaves_a_node_that_rejects_rows),
        cmocka_unit_test(duty_stays_with_a_node_whose_disk_hangs),
        cmocka_unit_test(alarm_fires_when_the_duty_holder_lacks_rows),
        cmocka_unit_test(batch_from_an_outage_does_not_delay_the_updates),
        cmocka_unit_test(overloaded_node_gets_no_second_connection),
        cmocka_unit_test(resolves_overtake_rows_that_a_full_node_rejects),
        cmocka_unit_test(small_batch_overtakes_a_burst_that_a_full_node_rejects),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
