/* Tests how the edge handles rejections from a global node, and the uplink's metrics. */
#include "common/base/text/time_text.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool.h"
#include "edge/core/uplink/uplink.h"
#include "tests/unit/edge/uplink_world.h"

static const char *metrics(struct world *w)
{
    return driver_reply(&w->d, driver_request(&w->d, "GET", "/metrics", "", ""))->body.p;
}

static void assert_metric(struct world *w, const char *line)
{
    const char *text = metrics(w);

    if (strstr(text, line) == NULL)
        print_error("wanted: %s\nin: %s\n", line, text);
    assert_non_null(strstr(text, line));
}

/* Rejected rows are kept and retried with backoff until the node accepts them. */
static void rejected_rows_are_kept_and_retried(void **state)
{
    static const struct {
        int status;
        const char *body, *cause;
    } cases[] = {
        {422, "{\"error\":\"unknown_kind\",\"seq\":1}", "unknown_kind"},
        {400, "{\"error\":\"bad_request\",\"detail\":\"rows\"}", "bad_request"},
        {403, "{\"error\":\"foreign_stream\"}", "foreign_stream"},
        {400, "", "bad_request"},
        {403, "<html>", "foreign_stream"},
        {404, "[]", "other"},
        {409, "{\"error\":\"need_base\"}", "need_base"},
        {409, "{\"error\":7}", "other"},
        {503, "{\"error\":\"not_stored\"}", "not_stored"},
        {500, "{}", "other"},
        {413, "{\"error\":\"too_large\"}", "other"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct world w;
        char line[128], none[140];
        size_t batches;

        setup(&w, FED);
        run(&w, 100);
        w.g[0].batch_status = cases[i].status;
        w.g[0].batch_body = cases[i].body;
        assert_int_equal(post(&w, 0, 1, true), 200);
        run(&w, 30000);
        (void)snprintf(line, sizeof(line),
                       "tocsin_uplink_refusals_total{node=\"g1\",cause=\"%s\"} ", cases[i].cause);
        assert_metric(&w, line);
        (void)snprintf(none, sizeof(none), "%s0\n", line);
        assert_null(strstr(metrics(&w), none));
        batches = w.g[0].batches;
        assert_true(batches >= 1 && batches < 30); /* The edge does not retry in a busy loop. */
        assert_int_equal(fake_global_firing(&w.g[0]), 0);
        run(&w, 31000);
        assert_true(has_alarm(&w, "TocsinUplinkDown"));
        w.g[0].batch_status = 0;
        run(&w, 61000);
        assert_int_equal(fake_global_firing(&w.g[0]), 1);
        assert_false(has_alarm(&w, "TocsinUplinkDown"));
        teardown(&w);
    }
}

/* If a node rejects one row, it still receives all other rows, and the edge raises an alarm. */
static void rejected_row_does_not_block_other_rows(void **state)
{
    static const struct {
        int status;
        const char *body;
    } cases[] = {{422, "{\"error\":\"unknown_kind\",\"seq\":3}"},
                 {400, "{\"error\":\"bad_request\",\"detail\":\"rows\"}"}};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct world w;

        setup(&w, FED);
        run(&w, 100);
        w.g[0].batch_status = cases[i].status;
        w.g[0].batch_body = cases[i].body;
        w.g[0].rejected_row = "\"instance\":\"2\"";
        assert_int_equal(post(&w, 0, 8, true), 200);
        run(&w, 1000);
        assert_int_equal(fake_global_firing(&w.g[0]), 7);
        assert_int_equal(post(&w, 100, 1, true), 200);
        run(&w, 1000);
        assert_int_equal(fake_global_firing(&w.g[0]), 8);
        run(&w, 2 * MS_PER_MIN);
        assert_true(has_alarm(&w, "TocsinUplinkDown"));
        w.g[0].batch_status = 0; /* Simulate an upgrade of g1 that accepts the row. */
        run(&w, 5 * MS_PER_MIN);
        assert_int_equal(fake_global_firing(&w.g[0]), 9);
        assert_false(has_alarm(&w, "TocsinUplinkDown"));
        teardown(&w);
    }
}

static const struct engine_ops *edge_ops;

static int64_t step_with_weather_row(struct engine *e, const struct engine_input *in,
                                     struct out *out)
{
    const struct spool_change c = {.kind = STR("weather"),
                                   .fp = 7,
                                   .firing = true,
                                   .reason = "open",
                                   .suppressed = STR_EMPTY,
                                   .starts_wall_ms = WALL_ABSENT,
                                   .ends_wall_ms = WALL_ABSENT};

    e->ops = edge_ops;
    (void)spool_append(uplink_spool(edge_uplink(edge_of(e))), &c, in->now, out);
    return e->ops->step(e, in, out);
}

static void append_weather_row(struct world *w)
{
    struct engine_input in = {.kind = ENGINE_TICK};
    struct engine_ops ops = *w->d.engine->ops;

    edge_ops = w->d.engine->ops;
    ops.step = step_with_weather_row;
    w->d.engine->ops = &ops;
    driver_step(&w->d, &in);
}

/* A row of a kind that the node does not support is kept across a restart, and it is never treated
 * as an alert. */
static void node_gets_a_new_row_kind_once_it_supports_it(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    append_weather_row(&w);
    assert_int_equal(post(&w, 0, 3, true), 200);
    run(&w, 2 * MS_PER_MIN);
    assert_int_equal(w.g[0].cursor, 4);
    assert_int_equal(w.g[0].rows_of_kind, 0);
    assert_int_equal(fake_global_firing(&w.g[0]), 3);
    assert_metric(&w, "tocsin_spool_firing 3\n");
    edge_restart(&w.d, AM, FED);
    w.g[0].kind = "weather"; /* Simulate an upgrade of g1 that supports this kind. */
    run(&w, 2 * MS_PER_MIN);
    assert_int_equal(w.g[0].rows_of_kind, 1);
    assert_int_equal(w.g[0].mismatches, 0);
    assert_int_equal(fake_global_firing(&w.g[0]), 3);
    assert_false(has_alarm(&w, "TocsinUplinkDown"));
    teardown(&w);
}

static void oversized_batch_is_halved(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    w.g[0].mode = FAKE_UNREACHABLE;
    assert_int_equal(post(&w, 0, 300, true), 200);
    run(&w, 1000);
    w.g[0].mode = FAKE_HEALTHY;
    w.g[0].batch_rows_max = 40;
    run(&w, 10000);
    assert_int_equal(fake_global_firing(&w.g[0]), 300);
    assert_true(w.g[0].rows_of_last <= 40);
    teardown(&w);
}

static void metrics_reflect_the_uplink_state(void **state)
{
    static const char *const lines[] = {
        "tocsin_uplink_reachable{node=\"g1\"} 1\n",
        "tocsin_uplink_cursor{node=\"g1\"} 3\n",
        "tocsin_uplink_batches_total{node=\"g1\"} 1\n",
        "tocsin_uplink_rows_total{node=\"g1\"} 3\n",
        "tocsin_uplink_receipts_total{node=\"g1\"} 1\n",
        "tocsin_uplink_refusals_total{node=\"g1\",cause=\"need_base\"} 0\n",
        "tocsin_uplink_down 0\n",
        "tocsin_uplink_epochs_raised_total 0\n",
        "tocsin_spool_pending_rows 0\n",
        "tocsin_spool_rows 3\n",
        "tocsin_spool_firing 3\n",
        "tocsin_spool_accepted_total 3\n",
        "tocsin_spool_oldest_pending_seconds 0",
        "tocsin_spool_freed_early_total 0\n",
        "tocsin_mirrors_registers 0\n",
        "tocsin_mirrors_dropped_total 0\n",
        "tocsin_episodes_opened_total 3\n",
    };
    struct world w;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    assert_int_equal(post(&w, 0, 3, true), 200);
    run(&w, 100);
    for (size_t i = 0; i < ARRAY_SIZE(lines); i++)
        assert_metric(&w, lines[i]);
    w.g[0].mode = FAKE_UNREACHABLE;
    assert_int_equal(post(&w, 10, 1, true), 200);
    run(&w, 61000);
    assert_metric(&w, "tocsin_uplink_reachable{node=\"g1\"} 0\n");
    assert_metric(&w, "tocsin_uplink_down 1\n");
    assert_metric(&w, "tocsin_spool_pending_rows 1\n");
    assert_metric(&w, "tocsin_spool_oldest_pending_seconds 61");
    teardown(&w);
}

/* Above the limit, mirrors of resolved incidents are evicted first, and each eviction is
 * counted. */
static void number_of_mirrors_is_limited(void **state)
{
    struct world w;
    struct buf b;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    buf_init(&b, 0);
    for (unsigned part = 0; part < 2; part++) {
        unsigned n = part == 0 ? 10000 : 5; /* Send EDGE_MIRRORS_MAX mirrors and then five more. */

        buf_reset(&b);
        buf_add_char(&b, '[');
        for (unsigned i = 0; i < n; i++)
            buf_add_fmt(&b,
                        "%s{\"incident\":\"%08x%016x\",\"origin\":\"g1\",\"epoch\":5,\"ver\":1,"
                        "\"body\":\"{\\\"state\\\":\\\"%s\\\"}\",\"mac\":\"%064x\"}",
                        i > 0 ? "," : "", part, i, i < 3 ? "resolved" : "triggered", i);
        buf_add_char(&b, ']');
        free(w.g[0].mirrors);
        w.g[0].mirrors = xstrndup(b.p, b.n);
        w.g[0].mirrors_upto = part + 1;
        run(&w, 2000);
    }
    assert_metric(&w, "tocsin_mirrors_registers 10000\n");
    assert_metric(&w, "tocsin_mirrors_dropped_total 5\n");
    assert_metric(&w, "tocsin_mirrors_refused_total 0\n");
    buf_clear(&b);
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rejected_rows_are_kept_and_retried),
        cmocka_unit_test(rejected_row_does_not_block_other_rows),
        cmocka_unit_test(node_gets_a_new_row_kind_once_it_supports_it),
        cmocka_unit_test(oversized_batch_is_halved),
        cmocka_unit_test(metrics_reflect_the_uplink_state),
        cmocka_unit_test(number_of_mirrors_is_limited),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
