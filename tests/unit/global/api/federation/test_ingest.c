/* Tests how a global node validates, applies and confirms batches of rows from edges. */
#include "global/core/api/federation/ingest.h"
#include "global/core/api/metrics.h"
#include "global/core/cluster/node/rejected_requests.h"
#include "global/core/state_digest.h"
#include "tests/unit/global/fixture.h"

#include "common/base/rand.h"

static void test_receipt_follows_commit(void **state)
{
    struct world w;
    uint64_t id;

    (void)state;
    world_init(&w);
    w.manual_commit = true;
    id = world_send_row(&w, fra_e1, UUID_A, 1, 7, "firing");
    assert_int_equal(world_status(&w, id), 0);
    /* The in-memory state changes before the commit. */
    assert_true(world_report(&w, UUID_A, 7)->s.firing);
    /* Like a receipt, a heartbeat response reports only committed rows. The exception is
     * "taken". */
    id = world_heartbeat(&w, fra_e1, UUID_A, 1, "");
    assert_answer(&w, id, 200, "\"epoch\":0,\"cursor\":0,\"taken\":1,");
    world_commit(&w);
    assert_answer(&w, 1, 200, "{\"v\":1,\"epoch\":1,\"cursor\":1,\"kinds\":[\"episode\"");
    id = world_heartbeat(&w, fra_e1, UUID_A, 1, "");
    assert_answer(&w, id, 200, "\"epoch\":1,\"cursor\":1");
    world_clear(&w);
}

/* A heartbeat response never reports a lower cursor than an earlier receipt, even while more rows
 * are waiting for a commit. */
static void test_position_never_falls_behind_a_receipt(void **state)
{
    struct world w;
    struct engine_input stored = {.kind = ENGINE_STORED};
    uint64_t id;

    (void)state;
    world_init(&w);
    w.manual_commit = true;
    id = world_send_row(&w, fra_e1, UUID_A, 1, 7, "firing");
    stored.stored.txn = w.newest_txn;
    (void)world_send_row(&w, fra_e1, UUID_A, 2, 7, "resolved");
    world_step(&w, &stored);
    assert_answer(&w, id, 200, "\"cursor\":1");
    assert_answer(&w, world_heartbeat(&w, fra_e1, UUID_A, 2, ""), 200, "\"cursor\":1");
    /* Queue more commits than the stream tracks positions for. */
    for (uint64_t seq = 3; seq < 100; seq++)
        (void)world_send_row(&w, fra_e1, UUID_A, seq, 7, "firing");
    world_commit(&w);
    assert_answer(&w, world_heartbeat(&w, fra_e1, UUID_A, 2, ""), 200, "\"cursor\":99");
    world_clear(&w);
}

/* If a batch is resent while its commit is in progress, the response waits for that commit. */
static void test_resent_batch_waits_for_the_commit(void **state)
{
    struct world w;
    uint64_t id;

    (void)state;
    world_init(&w);
    w.manual_commit = true;
    (void)world_send_row(&w, fra_e1, UUID_A, 1, 7, "firing");
    id = world_send_row(&w, fra_e1, UUID_A, 1, 7, "firing");
    assert_int_equal(world_status(&w, id), 0);
    world_commit(&w);
    assert_answer(&w, id, 200, "\"cursor\":1");
    assert_int_equal(heard.changes[REPORT_OPENED], 1);
    assert_int_equal(w.ledger[LEDGER_DUPLICATE], 1);
    world_clear(&w);
}

static void test_failed_commit_sends_no_receipt(void **state)
{
    struct world w;
    uint64_t first, second;

    (void)state;
    world_init(&w);
    w.manual_commit = true;
    first = world_send_row(&w, fra_e1, UUID_A, 1, 7, "firing");
    world_fail(&w, STORE_FULL);
    assert_answer(&w, first, 503, "not_stored");
    /* The alert is processed anyway, so it can be paged. */
    assert_int_equal(heard.changes[REPORT_OPENED], 1);
    second = world_send_row(&w, fra_e1, UUID_A, 1, 7, "firing");
    assert_int_equal(world_status(&w, second), 0);
    world_fail(&w, STORE_UNKNOWN);
    assert_answer(&w, second, 503, "not_stored");
    assert_answer(&w, world_heartbeat(&w, fra_e1, UUID_A, 1, ""), 200, "\"cursor\":0");
    second = world_send_row(&w, fra_e1, UUID_A, 1, 7, "firing");
    world_commit(&w);
    assert_answer(&w, second, 200, "\"cursor\":1");
    world_restart(&w);
    assert_true(world_report(&w, UUID_A, 7)->s.firing);
    world_clear(&w);
}

static void test_gap_in_rows_returns_need_base(void **state)
{
    struct world w;

    (void)state;
    world_init(&w);
    (void)world_send_row(&w, fra_e1, UUID_A, 1, 7, "firing");
    assert_answer(&w, world_send_row(&w, fra_e1, UUID_A, 3, 8, "firing"), 409,
                  "\"error\":\"need_base\",\"epoch\":1,\"cursor\":1");
    assert_null(world_report(&w, UUID_A, 8));
    assert_answer(&w, world_batch(&w, fra_e1, UUID_A, 1, "backlog", false, 2, 3, "", "[2,3]"), 200,
                  "\"cursor\":3");
    world_clear(&w);
}

static void test_old_epoch_is_fenced_and_new_epoch_starts_at_row_1(void **state)
{
    struct world w;
    struct buf row;

    (void)state;
    world_init(&w);
    buf_init(&row, 0);
    row_text(&row, 1, 7, 1, "firing");
    assert_answer(&w, world_batch(&w, fra_e1, UUID_A, 5, "backlog", false, 1, 1, row.p, ""), 200,
                  "\"epoch\":5,\"cursor\":1");
    assert_answer(&w, world_batch(&w, fra_e1, UUID_A, 4, "backlog", false, 2, 2, "", "[2,2]"), 409,
                  "\"error\":\"fenced\",\"epoch\":5");
    /* A new epoch must start with its first row. */
    assert_answer(&w, world_batch(&w, fra_e1, UUID_A, 6, "backlog", false, 9, 9, "", "[9,9]"), 409,
                  "\"error\":\"need_base\",\"epoch\":6,\"cursor\":0");
    assert_answer(&w, world_batch(&w, fra_e1, UUID_A, 5, "backlog", false, 2, 2, "", "[2,2]"), 200,
                  "\"epoch\":5,\"cursor\":2");
    buf_reset(&row);
    row_text(&row, 1, 7, 1, "resolved");
    assert_answer(&w, world_batch(&w, fra_e1, UUID_A, 6, "backlog", false, 1, 1, row.p, ""), 200,
                  "\"epoch\":6,\"cursor\":1");
    assert_false(world_report(&w, UUID_A, 7)->s.firing);
    buf_clear(&row);
    world_clear(&w);
}

/* The edge was restored from an old backup and resends an alert that has since resolved. */
static void test_row_from_a_backup_does_not_undo_a_newer_resolve(void **state)
{
    static const struct {
        const char *more;
        bool firing;
    } cases[] = {
        {",\"was_epoch\":1,\"was_seq\":1", false}, /* Older than the resolve at epoch 1, row 2. */
        {",\"was_epoch\":1,\"was_seq\":3", true},  /* A later firing that this node missed. */
        {"", true},                                /* Freshly reported by the alert's sender. */
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct world w;
        struct buf row CLEARED = BUF_EMPTY;

        world_init(&w);
        (void)world_send_row(&w, fra_e1, UUID_A, 1, 7, "firing");
        (void)world_send_row(&w, fra_e1, UUID_A, 2, 7, "resolved");
        row_text(&row, 1, 7, 1, "firing");
        row.n--; /* Remove the closing brace. */
        buf_add_fmt(&row, "%s}", cases[i].more);
        assert_answer(&w, world_batch(&w, fra_e1, UUID_A, 2, "backlog", false, 1, 1, row.p, ""),
                      200, "\"epoch\":2,\"cursor\":1");
        assert_int_equal(world_report(&w, UUID_A, 7)->s.firing, cases[i].firing);
        world_clear(&w);
    }
}

static uint64_t live(struct world *w, bool start, uint64_t seq, uint64_t fp, const char *state)
{
    struct buf row;
    uint64_t id;

    buf_init(&row, 0);
    row_text(&row, seq, fp, seq, state);
    id = world_batch(w, fra_e1, UUID_A, 1, "live", start, seq, seq, row.p, "");
    buf_clear(&row);
    return id;
}

static void test_live_window_runs_ahead_of_the_backlog(void **state)
{
    struct world w;

    (void)state;
    world_init(&w);
    (void)world_send_row(&w, fra_e1, UUID_A, 1, 1, "firing");
    assert_answer(&w, live(&w, false, 10, 10, "firing"), 409, "need_base");
    assert_answer(&w, live(&w, true, 10, 10, "firing"), 200, "\"cursor\":1,\"live\":[10,10]");
    assert_answer(&w, live(&w, false, 11, 11, "firing"), 200, "\"live\":[10,11]");
    /* A late duplicate of the window's first batch must not shrink the window. */
    assert_answer(&w, live(&w, true, 10, 10, "firing"), 200, "\"live\":[10,11]");
    assert_answer(&w, live(&w, false, 13, 13, "firing"), 409, "need_base");
    /* A new window replaces the old one. The old window's rows are sent again and have no
     * effect. */
    assert_answer(&w, live(&w, true, 20, 11, "resolved"), 200, "\"cursor\":1,\"live\":[20,20]");
    assert_int_equal(heard.changes[REPORT_OPENED], 3);
    assert_answer(&w, world_batch(&w, fra_e1, UUID_A, 1, "backlog", false, 2, 9, "", "[2,9]"), 200,
                  "\"cursor\":9,\"live\":[20,20]");
    (void)world_send_row(&w, fra_e1, UUID_A, 10, 10, "firing");
    (void)world_send_row(&w, fra_e1, UUID_A, 11, 11, "firing");
    assert_int_equal(heard.changes[REPORT_OPENED], 3);
    assert_false(world_report(&w, UUID_A, 11)->s.firing);
    world_restart(&w);
    /* When the backlog reaches the window, the cursor jumps to the end of the window. */
    assert_answer(&w, world_batch(&w, fra_e1, UUID_A, 1, "backlog", false, 12, 19, "", "[12,19]"),
                  200, "{\"v\":1,\"epoch\":1,\"cursor\":20,");
    assert_answer(&w, live(&w, true, 21, 21, "firing"), 200, "\"cursor\":21,");
    world_clear(&w);
}

static void test_stream_of_another_edge_is_rejected(void **state)
{
    struct world w;
    uint64_t digest;

    (void)state;
    world_init(&w);
    (void)world_send_row(&w, fra_e1, UUID_A, 1, 7, "firing");
    digest = global_digest_alerts(world_global(&w));
    assert_answer(&w, world_send_row(&w, ams_e1, UUID_A, 2, 7, "resolved"), 403, "foreign_stream");
    assert_answer(&w, world_send_row(&w, fra_e2, UUID_A, 2, 7, "resolved"), 403, "foreign_stream");
    assert_answer(&w, world_heartbeat(&w, ams_e1, UUID_A, 1, ""), 403, "foreign_stream");
    assert_true(global_digest_alerts(world_global(&w)) == digest);
    assert_int_equal(rejection_count(world_global(&w), REJECTED_FOREIGN_STREAM), 3);
    assert_int_equal(w.ledger[LEDGER_REJECTED], 3);
    world_restart(&w); /* The stream stays bound to its edge. */
    assert_answer(&w, world_send_row(&w, ams_e1, UUID_A, 2, 7, "resolved"), 403, "foreign_stream");
    world_clear(&w);
}

static void test_site_comes_from_the_certificate(void **state)
{
    static const char row[] = "{\"seq\":1,\"kind\":\"episode\",\"fp\":\"0000000000000007\","
                              "\"episode\":1,\"state\":\"firing\",\"labels\":{\"alertname\":\"A\","
                              "\"site\":\"ams1\"}}";
    struct world w;

    (void)state;
    world_init(&w);
    assert_answer(&w, world_batch(&w, fra_e1, UUID_A, 1, "backlog", false, 1, 1, row, ""), 200, "");
    assert_str_eq(report_site(world_report(&w, UUID_A, 7)), "fra1");
    assert_int_equal(world_metric(&w, "tocsin_global_site_overwritten_total"), 1);
    world_clear(&w);
}

static void test_wrong_identity_method_or_path_is_rejected(void **state)
{
    struct world w;
    struct engine_input in = {.kind = ENGINE_REQUEST};

    (void)state;
    world_init(&w);
    in.request = (struct engine_request){.id = 900,
                                         .listener = LISTENER_FEDERATION,
                                         .method = STR("POST"),
                                         .path = STR("/federation/v1/batches")};
    world_step(&w, &in);
    assert_answer(&w, 900, 401, "identity");
    in.request.id = 901;
    in.request.who.kind = PRINCIPAL_PEER;
    in.request.who.identity.kind = IDENTITY_GLOBAL;
    world_step(&w, &in);
    assert_answer(&w, 901, 403, "identity");
    assert_answer(&w, world_request(&w, fra_e1, "GET", "/federation/v1/batches", "", ""), 405, "");
    assert_answer(&w, world_post(&w, fra_e1, "nothing", ""), 404, "not_found");
    world_clear(&w);
}

#define ROW_OK \
    "{\"seq\":1,\"kind\":\"episode\",\"fp\":\"0000000000000007\",\"episode\":1," \
    "\"state\":\"firing\",\"labels\":{}}"

static void test_bad_batches_change_nothing(void **state)
{
    static const struct {
        const char *rows, *voids;
        uint64_t from, to;
        int status;
    } cases[] = {
        {ROW_OK, "", 1, 2, 400},
        {ROW_OK, "[1,1]", 1, 1, 400},
        {ROW_OK, "[3,3]", 1, 3, 400},
        {ROW_OK, "[2,9]", 1, 3, 400},
        {ROW_OK, "[2,-1]", 1, 3, 400},
        {ROW_OK, "[2]", 1, 2, 400},
        {ROW_OK, "[2,18446744073709551615]", 1, 2, 400},
        {ROW_OK, "", 2, 1, 400},
        {ROW_OK, "", 0, 1, 400},
        {ROW_OK "," ROW_OK, "", 1, 2, 400},
        {ROW_OK ",7", "", 1, 2, 400},
        {ROW_OK ",{\"seq\":2,\"kind\":\"episode\",\"fp\":\"7\",\"episode\":1,\"state\":\"firing\"}",
         "", 1, 2, 400},
        {ROW_OK ",{\"seq\":2,\"kind\":\"episode\",\"fp\":\"0000000000000007\",\"episode\":1,"
                "\"state\":\"maybe\"}",
         "", 1, 2, 400},
        {ROW_OK ",{\"seq\":2,\"kind\":\"episode\",\"fp\":\"0000000000000007\",\"episode\":1,"
                "\"state\":\"firing\",\"labels\":{\"a\":1}}",
         "", 1, 2, 400},
        {ROW_OK ",{\"seq\":2,\"kind\":\"heartache\"}", "", 1, 2, 422},
    };
    struct world w;

    (void)state;
    world_init(&w);
    (void)world_heartbeat(&w, fra_e1, UUID_A, 0, "");
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        uint64_t digest = global_digest_alerts(world_global(&w)), id;

        id = world_batch(&w, fra_e1, UUID_A, 1, "backlog", false, cases[i].from, cases[i].to,
                         cases[i].rows, cases[i].voids);
        if (world_status(&w, id) != cases[i].status)
            fail_msg("case %zu: %d %s", i, world_status(&w, id), world_answer(&w, id)->body);
        assert_true(global_digest_alerts(world_global(&w)) == digest);
    }
    assert_answer(&w, world_post(&w, fra_e1, "batches", "[1]"), 400, "bad_request");
    assert_answer(&w, world_post(&w, fra_e1, "batches", "{\"v\":2}"), 400, "bad_request");
    assert_answer(&w, world_post(&w, fra_e1, "batches", "{\"v\":1,\"stream\":\"X\"}"), 400, "");
    assert_int_equal(heard.changes[REPORT_OPENED], 0);
    world_clear(&w);
}

/* A valid alert is never rejected because of its size. */
static void test_long_labels_and_annotations_are_truncated(void **state)
{
    struct world w;
    struct buf row;
    struct report *report;
    struct str v;

    (void)state;
    world_init(&w);
    buf_init(&row, 0);
    buf_add_fmt(&row, "{\"seq\":1,\"kind\":\"episode\",\"fp\":\"0000000000000007\",\"episode\":1,"
                      "\"state\":\"firing\",\"labels\":{\"a\":\"");
    for (int i = 0; i < 1000; i++)
        buf_add(&row, "\xc3\xa9", 2);
    buf_add_fmt(&row, "\",\"severity\":\"critical\"");
    for (int i = 0; i < 200; i++)
        buf_add_fmt(&row, ",\"l%03d\":\"v\"", i);
    buf_add_fmt(&row, "},\"annotations\":{\"x\":\"");
    for (int i = 0; i < 100000; i++)
        buf_add_char(&row, 'y');
    buf_add_fmt(&row, "\"}}");
    assert_answer(&w, world_batch(&w, fra_e1, UUID_A, 1, "backlog", false, 1, 1, row.p, ""), 200,
                  "\"cursor\":1");
    report = world_report(&w, UUID_A, 7);
    assert_str_eq(labels_get(report->s.labels, STR("severity")), "critical");
    assert_int_equal(report->s.labels.n, REPORT_LABELS_MAX + 1); /* Plus the site label. */
    v = labels_get(report->s.labels, STR("a"));
    assert_true(v.n <= REPORT_LABEL_MAX && str_ends(v, STR("é…")));
    v = labels_get(report->s.annotations, STR("x"));
    assert_int_equal(v.n, REPORT_ANNOTATION_MAX);
    assert_true(world_metric(&w, "tocsin_global_texts_cut_total") > 100);
    buf_clear(&row);
    world_clear(&w);
}

static void test_number_of_reports_is_limited(void **state)
{
    struct world w;

    (void)state;
    world_init(&w);
    world_global(&w)->context.limits.reports_max = 1;
    (void)world_send_row(&w, fra_e1, UUID_A, 1, 7, "firing");
    assert_answer(&w, world_send_row(&w, fra_e1, UUID_A, 2, 8, "firing"), 503, "too_many_members");
    assert_answer(&w, world_send_row(&w, fra_e1, UUID_A, 2, 7, "resolved"), 200, "\"cursor\":2");
    world_clear(&w);
}

static void test_metrics_count_rows_streams_and_reports(void **state)
{
    static const char *const want[] = {
        "tocsin_global_rows_total{result=\"applied\"} 1\n",
        "tocsin_global_rows_total{result=\"duplicate\"} 1\n",
        "tocsin_global_refused_total{cause=\"foreign_stream\"} 1\n",
        "tocsin_global_streams{state=\"live\"} 1\n",
        "tocsin_global_members{state=\"firing\"} 1\n",
        "# TYPE tocsin_global_duty_streams gauge\ntocsin_global_duty_streams 0\n",
    };
    struct world w;
    struct buf b;

    (void)state;
    world_init(&w);
    (void)world_send_row(&w, fra_e1, UUID_A, 1, 7, "firing");
    (void)world_send_row(&w, fra_e1, UUID_A, 1, 7, "firing");
    (void)world_send_row(&w, ams_e1, UUID_A, 2, 7, "firing");
    buf_init(&b, 0);
    global_metrics(world_global(&w), &b);
    for (size_t i = 0; i < ARRAY_SIZE(want); i++) {
        if (strstr(b.p, want[i]) == NULL)
            fail_msg("no %s in %s", want[i], b.p);
    }
    buf_clear(&b);
    world_clear(&w);
}

/* ---- Replay and ordering ---- */

#define TOTAL_ROWS 60

struct batch_range {
    uint64_t from, to;
    bool live, start;
};

static void add_rows(struct buf *rows, uint64_t from, uint64_t to)
{
    for (uint64_t seq = from; seq <= to; seq++)
        row_text(rows, seq, seq % 7, seq, seq / 7 % 2 == 0 ? "firing" : "resolved");
}

static int send_range(struct world *w, struct batch_range p)
{
    struct buf rows;
    uint64_t id;

    buf_init(&rows, 0);
    add_rows(&rows, p.from, p.to);
    id = world_batch(w, fra_e1, UUID_A, 1, p.live ? "live" : "backlog", p.start, p.from, p.to,
                     rows.p, "");
    buf_clear(&rows);
    return world_status(w, id);
}

static uint64_t digest_of_ordered_batch(void)
{
    struct world w;
    uint64_t digest;

    world_init(&w);
    assert_int_equal(send_range(&w, (struct batch_range){1, TOTAL_ROWS, false, false}), 200);
    digest = global_digest_alerts(world_global(&w));
    world_clear(&w);
    return digest;
}

/* Sends overlapping and repeated batches in random order, with restarts in between. Once the whole
 * backlog has been sent, the state must equal the result of a single ordered batch. */
static void test_batch_order_does_not_affect_the_result(void **state)
{
    uint64_t want = digest_of_ordered_batch();
    struct rand r;

    (void)state;
    rand_seed(&r, 42);
    for (int round = 0; round < 60; round++) {
        struct world w;

        world_init(&w);
        for (int i = 0; i < 40; i++) {
            struct batch_range p = {.from = 1 + rand_below(&r, TOTAL_ROWS)};

            p.to = p.from + rand_below(&r, TOTAL_ROWS - p.from + 1);
            p.live = rand_chance(&r, 6000);
            p.start = p.live && rand_chance(&r, 5000);
            (void)send_range(&w, p);
            if (rand_chance(&r, 500))
                world_restart(&w);
        }
        for (uint64_t seq = 1; seq <= TOTAL_ROWS; seq++)
            assert_int_equal(send_range(&w, (struct batch_range){seq, seq, false, false}), 200);
        assert_true(global_digest_alerts(world_global(&w)) == want);
        assert_int_equal(stream_find(world_global(&w), STR(UUID_A))->at.cursor, TOTAL_ROWS);
        world_clear(&w);
    }
}

/* Every row that was confirmed by a receipt survives a crash. */
static void test_confirmed_rows_survive_a_crash(void **state)
{
    struct rand r;

    (void)state;
    rand_seed(&r, 7);
    for (int round = 0; round < 40; round++) {
        struct world w;
        uint64_t cursor = 0;

        world_init(&w);
        w.manual_commit = true;
        for (uint64_t seq = 1; seq <= TOTAL_ROWS; seq++) {
            if (send_range(&w, (struct batch_range){seq, seq, false, false}) == 0 &&
                rand_chance(&r, 4000)) {
                world_commit(&w);
                cursor = seq;
            }
            if (rand_chance(&r, 800)) {
                world_restart(&w);
                assert_int_equal(
                    cursor > 0 ? stream_find(world_global(&w), STR(UUID_A))->at.cursor : 0, cursor);
                seq = cursor;
            }
        }
        world_commit(&w);
        w.manual_commit = false;
        assert_true(global_digest_alerts(world_global(&w)) == digest_of_ordered_batch());
        world_clear(&w);
    }
}

/* A batch from another site waits for only one slice of a large batch, not for all of it. */
static void test_large_batch_is_applied_in_slices(void **state)
{
    struct world w;
    struct buf rows;
    uint64_t storm, live, slices = 0;

    (void)state;
    world_init(&w);
    w.manual_commit = true;
    buf_init(&rows, 0);
    for (uint64_t seq = 1; seq <= 1900; seq++)
        row_text(&rows, seq, seq, seq, "firing");
    storm = world_batch(&w, fra_e1, UUID_A, 1, "backlog", false, 1, 2000, rows.p, "[1901,2000]");
    assert_in_range(report_count(world_global(&w)), 1, 999);
    live = world_send_row(&w, ams_e1, UUID_B, 1, 7, "firing");
    assert_non_null(world_report(&w, UUID_B, 7));
    while (world_status(&w, storm) == 0) {
        const struct stream *s = stream_find(world_global(&w), STR(UUID_A));

        assert_int_equal(s->at.cursor < 1900 ? s->at.cursor : 1900, s->reports_by_fp.n);
        world_commit(&w);
        slices++;
        assert_int_equal(world_status(&w, live), 200);
    }
    assert_true(slices > 2);
    assert_answer(&w, storm, 200, "\"cursor\":2000");
    assert_int_equal(report_count(world_global(&w)), 1901);
    /* If the client disconnects, the rows that were already applied are kept. */
    storm = world_batch(&w, fra_e2, UUID_C, 1, "backlog", false, 1, 1900, rows.p, "");
    world_step(&w, &(struct engine_input){.kind = ENGINE_CLIENT_GONE, .request_id = storm});
    world_commit(&w);
    world_commit(&w);
    assert_int_equal(world_status(&w, storm), 0);
    assert_true(stream_find(world_global(&w), STR(UUID_C))->at.cursor > 0);
    assert_int_equal(ingest_job_count(world_global(&w)), 0);
    buf_clear(&rows);
    world_clear(&w);
}

static void keep_report(struct global *g UNUSED, struct report *report UNUSED,
                        struct out *out UNUSED)
{
}

/* This test disables the eviction of resolved reports, so they accumulate. */
static void test_number_of_resolved_reports_is_limited(void **state)
{
    struct world w;
    uint64_t seq = 2;

    (void)state;
    world_init(&w);
    world_global(&w)->context.limits.reports_max = 1;
    test_events.drop_report = keep_report;
    (void)world_send_row(&w, fra_e1, UUID_A, 1, 1, "firing");
    while (seq < 2 * (uint64_t)BATCH_ROWS_MAX &&
           world_status(&w, world_send_row(&w, fra_e1, UUID_A, seq, seq, "resolved")) == 200)
        seq++;
    assert_int_equal(report_count(world_global(&w)),
                     2 + BATCH_ROWS_MAX + 1); /* Twice the limit, plus one batch. */
    assert_answer(&w, world_send_row(&w, fra_e1, UUID_A, seq, seq, "resolved"), 503,
                  "too_many_members");
    assert_answer(&w, world_send_row(&w, fra_e1, UUID_A, seq, 1, "resolved"), 200, "cursor");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_receipt_follows_commit),
        cmocka_unit_test(test_position_never_falls_behind_a_receipt),
        cmocka_unit_test(test_resent_batch_waits_for_the_commit),
        cmocka_unit_test(test_failed_commit_sends_no_receipt),
        cmocka_unit_test(test_gap_in_rows_returns_need_base),
        cmocka_unit_test(test_old_epoch_is_fenced_and_new_epoch_starts_at_row_1),
        cmocka_unit_test(test_row_from_a_backup_does_not_undo_a_newer_resolve),
        cmocka_unit_test(test_live_window_runs_ahead_of_the_backlog),
        cmocka_unit_test(test_large_batch_is_applied_in_slices),
        cmocka_unit_test(test_stream_of_another_edge_is_rejected),
        cmocka_unit_test(test_site_comes_from_the_certificate),
        cmocka_unit_test(test_wrong_identity_method_or_path_is_rejected),
        cmocka_unit_test(test_bad_batches_change_nothing),
        cmocka_unit_test(test_long_labels_and_annotations_are_truncated),
        cmocka_unit_test(test_number_of_reports_is_limited),
        cmocka_unit_test(test_metrics_count_rows_streams_and_reports),
        cmocka_unit_test(test_batch_order_does_not_affect_the_result),
        cmocka_unit_test(test_confirmed_rows_survive_a_crash),
        cmocka_unit_test(test_number_of_resolved_reports_is_limited),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
