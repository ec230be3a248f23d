/* Tests that a probe reaches only the nodes that support it, and leaves no trace at the edge. */
#include "edge/core/health/probe.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/uplink/uplink.h"
#include "tests/unit/edge/uplink_world.h"

static const struct spool *spool_of(struct world *w)
{
    return uplink_spool(edge_uplink(edge_of(w->d.engine)));
}

static void start(struct world *w, const char *fed)
{
    setup(w, fed);
    w->g[0].kind = "probe";
    run(w, 15 * MS_PER_S);
}

static void probe(struct world *w, uint64_t id)
{
    w->g[0].probe = id;
    run(w, 100);
}

static const char *pending_report(struct world *w, struct arena *a)
{
    struct spool_row row;

    assert_true(spool_newest(spool_of(w), PROBE_FP, &row));
    return arena_str(a, row.json).p;
}

static void a_node_that_does_not_accept_probes_gets_a_void(void **state)
{
    struct world w;

    (void)state;
    start(&w, FED2);
    probe(&w, 1);
    assert_int_equal(w.g[0].rows_of_kind, 1);
    assert_int_equal(w.g[1].rows_of_kind + w.g[1].registers_n, 0);
    assert_int_equal(w.g[1].cursor, 1);
    probe(&w, 1);
    assert_int_equal(w.g[0].rows_of_kind, 1);
    run(&w, 10 * MS_PER_S);
    assert_int_equal(spool_rows(&w), 0);
    teardown(&w);
}

static void probes_that_a_node_misses_do_not_accumulate(void **state)
{
    struct world w;

    (void)state;
    start(&w, FED2);
    w.g[1].mode = FAKE_UNREACHABLE;
    for (uint64_t id = 1; id <= 20; id++)
        probe(&w, id);
    assert_int_equal(w.g[0].rows_of_kind, 20);
    assert_int_equal(spool_rows(&w), 1);
    run(&w, 10 * MS_PER_S);
    assert_int_equal(spool_pending(spool_of(&w)), 0);
    teardown(&w);
}

/* An alert that waited this long would raise the alarm, which is critical. */
static void an_undelivered_probe_raises_no_alarm(void **state)
{
    struct world w;

    (void)state;
    start(&w, FED);
    w.g[0].batch_status = 503;
    probe(&w, 1);
    run(&w, 10 * MS_PER_MIN);
    assert_false(has_alarm(&w, "TocsinUplinkDown"));
    teardown(&w);
}

static void a_withdrawn_probe_does_not_look_like_data_loss(void **state)
{
    struct world w;

    (void)state;
    start(&w, FED2);
    w.g[1].mode = FAKE_UNREACHABLE;
    probe(&w, 1);
    run(&w, 10 * MS_PER_S);
    edge_restart(&w.d, AM, FED2);
    run(&w, 15 * MS_PER_S);
    assert_int_equal(spool_epoch(spool_of(&w)), 1);
    assert_int_equal(spool_pending(spool_of(&w)), 0);
    assert_int_equal(post(&w, 0, 1, true), 200);
    run(&w, 100);
    assert_int_equal(fake_global_firing(&w.g[0]), 1);
    assert_int_equal(spool_rows(&w), 1);
    teardown(&w);
}

static void a_probe_passes_only_if_a_route_forwards_it(void **state)
{
    static const struct {
        const char *route, *labels, *finding;
    } cases[] = {
        {"severity = critical", "", NULL},
        {"severity = page", "severity: page", NULL},
        {"severity = page", "team: db", "does not match the probe"},
        {"severity = page", "", "was not checked"},
    };
    struct arena *a CLEARED_ARENA = arena_new(0);

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct world w;
        const char *report;

        start(&w, FED);
        edge_reconfigure(
            &w.d,
            arena_fmt(a,
                      "route: {receiver: chat, routes: [{matchers: [%s], receiver: pager}]}\n"
                      "receivers: [{name: chat}, {name: pager}]\n",
                      cases[i].route)
                .p,
            arena_fmt(a, FED "forward: {receivers: [pager], probe_labels: {%s}}\n", cases[i].labels)
                .p);
        w.g[0].batch_status = 503; /* Keeps the probe in the spool. */
        probe(&w, 1);
        report = pending_report(&w, a);
        if (cases[i].finding != NULL)
            assert_non_null(strstr(report, cases[i].finding));
        else
            assert_null(strstr(report, "forward."));
        teardown(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_that_does_not_accept_probes_gets_a_void),
        cmocka_unit_test(probes_that_a_node_misses_do_not_accumulate),
        cmocka_unit_test(an_undelivered_probe_raises_no_alarm),
        cmocka_unit_test(a_withdrawn_probe_does_not_look_like_data_loss),
        cmocka_unit_test(a_probe_passes_only_if_a_route_forwards_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
