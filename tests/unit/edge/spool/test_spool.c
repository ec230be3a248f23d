/* Tests the spool in isolation: compaction, row accounting, the size limit, complete coverage of
 * sequence numbers by batches, and recovery after a restart. */
#include "tests/lib/engine_driver.h"
#include "tests/lib/test.h"

#include "common/base/json/json.h"
#include "common/base/rand.h"
#include "edge/core/node/migration.h"
#include "edge/core/node/rows.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_batch.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/spool/spool_restore.h"

#include <stdlib.h>

/* A stub engine that runs a test's callback on the spool within one step. */
struct stub {
    struct engine engine;
    struct spool *spool;
    void (*callback)(struct spool *s, struct now now, struct out *out);
};

static int64_t stub_step(struct engine *e, const struct engine_input *in, struct out *out)
{
    struct stub *t = (struct stub *)(void *)e;

    if (in->kind == ENGINE_RESTORE)
        spool_restore(t->spool, &in->row, in->now);
    if (in->kind == ENGINE_START)
        spool_start(t->spool, &in->start, in->now, out);
    if (in->kind == ENGINE_STORED)
        (void)spool_stored(t->spool, in->stored.txn, in->stored.result);
    if (in->kind == ENGINE_TICK && t->callback != NULL)
        t->callback(t->spool, in->now, out);
    return TIME_NEVER;
}

static void stub_free(struct engine *e)
{
    struct stub *t = (struct stub *)(void *)e;

    spool_free(t->spool);
    free(t);
}

static uint64_t stub_digest(const struct engine *e)
{
    (void)e;
    return 0;
}

static const struct engine_ops ops = {stub_step, stub_free, stub_digest};
static struct driver d;

static struct engine *stub_new(void)
{
    struct stub *t = xcalloc(1, sizeof(*t));

    t->engine = (struct engine){.ops = &ops, .next_txn = 1};
    t->spool = spool_new(MIB(1));
    return &t->engine;
}

static struct spool *spool(void)
{
    return ((struct stub *)(void *)d.engine)->spool;
}

static void run_in_step(void (*callback_fn)(struct spool *s, struct now now, struct out *out))
{
    struct engine_input in = {.kind = ENGINE_TICK};

    ((struct stub *)(void *)d.engine)->callback = callback_fn;
    driver_step(&d, &in);
}

static void setup(void)
{
    driver_init(&d, stub_new());
    driver_restore_and_start(&d);
}

static void restart(void)
{
    driver_restart(&d, stub_new());
    driver_restore_and_start(&d);
}

static struct { /* Arguments for the do_append and do_free callbacks. */
    uint64_t fp, floor;
    int64_t ended_ago_ms;
    bool firing, in_doubt, new_firing;
    const char *suppressed;
} arg;

static void do_append(struct spool *s, struct now now, struct out *out)
{
    struct label label = {STR("alertname"), STR("a,\"labels\":b")};
    struct spool_change c = {.fp = arg.fp,
                             .firing = arg.firing,
                             .in_doubt = arg.in_doubt,
                             .new_firing = arg.new_firing,
                             .reason = arg.firing ? "open" : "explicit",
                             .suppressed = str_from(arg.suppressed),
                             .labels = {.v = &label, .n = 1},
                             .starts_wall_ms = now.wall_ms,
                             .ends_wall_ms = now.wall_ms - arg.ended_ago_ms};

    (void)spool_append(s, &c, now, out);
}

static void append(uint64_t fp, bool firing)
{
    arg.fp = fp;
    arg.firing = firing;
    run_in_step(do_append);
    arg.in_doubt = arg.new_firing = false;
}

static void do_free(struct spool *s, struct now now, struct out *out)
{
    (void)now;
    spool_free_to(s, arg.floor, out);
}

static void free_to(uint64_t floor)
{
    arg.floor = floor;
    run_in_step(do_free);
}

static void assert_conserved(void)
{
    struct spool_stats s = spool_stats(spool());

    assert_int_equal(s.accepted, s.coalesced + s.freed + s.pending);
    assert_int_equal(driver_ledger_count(&d, LEDGER_ACCEPTED), s.accepted);
    assert_int_equal(driver_ledger_count(&d, LEDGER_COALESCED), s.coalesced);
    assert_int_equal(driver_ledger_count(&d, LEDGER_FREED), s.freed);
}

static void newer_row_of_an_episode_replaces_the_pending_one(void **state)
{
    struct spool_row r;
    int64_t first;

    (void)state;
    setup();
    append(7, true);
    first = d.now.wall_ms;
    driver_advance(&d, 5000);
    arg.suppressed = "silence:\"x\",\"labels\":";
    append(7, true);
    arg.suppressed = NULL;
    assert_int_equal(spool_stats(spool()).rows, 1);
    assert_true(spool_newest(spool(), 7, &r));
    assert_str_eq(r.suppressed, "silence:\"x\",\"labels\":");
    append(7, false);
    assert_true(spool_newest(spool(), 7, &r));
    assert_int_equal(r.seq, 3);
    assert_int_equal(r.episode, 1);
    assert_int_equal(r.transitions, 3);
    assert_int_equal(r.first_seen_wall_ms, first);
    append(7, true); /* This starts a new episode. The last row of the previous episode is kept. */
    assert_int_equal(spool_stats(spool()).rows, 2);
    assert_true(spool_newest(spool(), 7, &r));
    assert_int_equal(r.episode, 4);
    assert_int_equal(r.transitions, 1);
    assert_conserved();
    free_to(4);
    assert_int_equal(spool_stats(spool()).rows, 1);
    assert_int_equal(spool_stats(spool()).pending, 0);
    assert_conserved();
    driver_clear(&d);
}

/* Builds a batch and asserts, as a global node would, that its rows and voids cover each sequence
 * number in its range exactly once. */
static void assert_covers(uint64_t from, uint64_t to, size_t rows_max)
{
    struct json_object *o = NULL, *rows = NULL, *voids = NULL;
    struct buf b;
    size_t n, row = 0, gap = 0;
    uint64_t end, pos = from;

    buf_init(&b, 0);
    buf_add_char(&b, '{');
    end = spool_write_batch(spool(), from, to, NULL, rows_max, MIB(1), d.now, &b, &n);
    buf_add_char(&b, '}');
    assert_true(n <= rows_max && end <= to && end >= from);
    assert_int_equal(json_parse(buf_str(&b), (struct json_opt){0}, &o, NULL), 0);
    assert_int_equal(json_get_array(o, "rows", &rows, NULL), 0);
    assert_int_equal(json_get_array(o, "voids", &voids, NULL), 0);
    assert_int_equal(json_object_array_length(rows), n);
    while (pos <= end) {
        struct json_object *r = json_object_array_get_idx(rows, row);
        uint64_t seq = 0;

        assert_true(r == NULL || json_get_u64(r, "seq", &seq, NULL) == 0);
        if (r != NULL && seq == pos) {
            row++;
            pos++;
            continue;
        }
        r = json_object_array_get_idx(voids, gap++);
        assert_non_null(r);
        assert_int_equal(json_object_get_int64(json_object_array_get_idx(r, 0)), pos);
        pos = (uint64_t)json_object_get_int64(json_object_array_get_idx(r, 1)) + 1;
    }
    assert_int_equal(pos, end + 1);
    assert_int_equal(gap, json_object_array_length(voids));
    json_object_put(o);
    buf_clear(&b);
}

static void batches_cover_every_sequence_number(void **state)
{
    struct rand r;
    bool firing[40] = {false};

    (void)state;
    setup();
    rand_seed(&r, 3);
    for (int i = 0; i < 3000; i++) {
        uint64_t fp = rand_below(&r, ARRAY_SIZE(firing)), high, from;

        firing[fp] = !firing[fp];
        append(fp, firing[fp]);
        high = spool_high(spool());
        if (rand_chance(&r, 500))
            free_to(spool_floor(spool()) + rand_below(&r, high - spool_floor(spool()) + 1));
        from = 1 + rand_below(&r, high);
        assert_covers(from, from + rand_below(&r, high - from + 1), 1 + rand_below(&r, 50));
        if (i % 500 == 499) {
            struct spool_stats before = spool_stats(spool());

            assert_conserved();
            restart();
            assert_int_equal(spool_high(spool()), high);
            assert_int_equal(spool_epoch(spool()), 1);
            assert_int_equal(spool_stats(spool()).rows, before.rows);
            assert_int_equal(spool_stats(spool()).pending, before.pending);
            assert_int_equal(spool_stats(spool()).firing, before.firing);
            assert_int_equal(spool_stats(spool()).bytes, before.bytes);
            /* Start over with an empty spool, because the restart has reset the counters. */
            driver_clear(&d);
            setup();
            memset(firing, 0, sizeof(firing));
        }
    }
    driver_clear(&d);
}

static void size_limit_blocks_only_new_episodes(void **state)
{
    uint64_t fp = 0;

    (void)state;
    setup();
    spool_set_bytes_max(spool(), KIB(64));
    while (spool_admits(spool(), 600))
        append(fp++, true);
    assert_in_range(fp, 64, 300);
    assert_true(spool_stats(spool()).bytes <= KIB(64));
    for (uint64_t i = 0; i < fp; i++)
        append(i, false); /* Rows of an existing episode are always admitted. */
    assert_in_range(spool_stats(spool()).bytes, 0, KIB(64) + 8 * fp);
    free_to(spool_high(spool()));
    assert_int_equal(spool_stats(spool()).bytes, 0);
    assert_true(spool_admits(spool(), KIB(64)));
    assert_false(spool_admits(spool(), KIB(64) + 1));
    driver_clear(&d);
}

static void rows_become_sendable_when_their_transaction_completes(void **state)
{
    (void)state;
    setup();
    d.manual_store = true;
    append(1, true);
    append(2, true);
    assert_int_equal(spool_sendable(spool()), 0);
    driver_stored(&d, d.txn - 1, STORE_OK);
    assert_int_equal(spool_sendable(spool()), 1);
    driver_stored(&d, d.txn, STORE_FULL);
    assert_int_equal(spool_sendable(spool()), 2);
    driver_clear(&d);
}

static void damaged_row_raises_the_epoch(void **state)
{
    struct spool_row r;

    (void)state;
    setup();
    for (uint64_t fp = 1; fp <= 5; fp++)
        append(fp, true);
    append(3, false);
    append(6, true);
    for (size_t i = 0; i < d.rows.n; i++) {
        if (d.rows.v[i].kind == EDGE_ROW_SPOOL &&
            (d.rows.v[i].key.p[7] == 1 || d.rows.v[i].key.p[7] == 7))
            d.rows.v[i].value.p[0] = 'x';
    }
    restart();
    assert_int_equal(spool_epoch(spool()), 2);
    assert_int_equal(spool_high(spool()), 4);
    assert_true(spool_newest(spool(), 3, &r));
    assert_false(r.firing);
    assert_int_equal(r.episode, r.seq);
    assert_covers(1, 4, 10);
    restart();
    assert_int_equal(spool_epoch(spool()), 2);
    assert_int_equal(spool_high(spool()), 4);
    driver_clear(&d);
}

/* Returns whether a batch with only the last row contains `text`. */
static bool last_row_has(const char *text)
{
    struct buf b CLEARED = BUF_EMPTY;
    uint64_t high = spool_high(spool());
    size_t n;

    (void)spool_write_batch(spool(), high, high, NULL, 1, MIB(1), d.now, &b, &n);
    return str_contains(buf_str(&b), str_from(text));
}

/* Removes the leading member resolved_ms, which releases up to 0.4.0 did not write, and converts
 * the row as the store does. */
static void convert_from_format_2(struct driver_row *r)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct row_op row = {.kind = r->kind, .key = {r->key.p, r->key.n}};

    assert_contains(r->value.p, "{\"resolved_ms\":");
    row.value = arena_fmt(a, "{%s", strchr(r->value.p, ',') + 1);
    edge_migrate_row(&(struct row_migration){.format = 2, .arena = a}, &row);
    free(r->value.p);
    r->value = (struct driver_text){xstrndup(row.value.p, row.value.n), row.value.n};
}

static void converted_resolve_has_the_end_time_of_its_sender(void **state UNUSED)
{
    setup();
    append(7, true);
    driver_advance(&d, 5000);
    arg.ended_ago_ms = 2000;
    append(7, false);
    arg.ended_ago_ms = 0;
    for (size_t i = 0; i < d.rows.n; i++) {
        if (d.rows.v[i].kind == EDGE_ROW_SPOOL)
            convert_from_format_2(&d.rows.v[i]);
    }
    restart();
    assert_true(last_row_has("\"age_ms\":5000,\"resolved_age_ms\":2000,"));
    assert_false(last_row_has("resolved_ms"));
    driver_clear(&d);
}

static void short_gaps_form_a_chain_across_restarts(void **state)
{
    (void)state;
    setup();
    append(7, true);
    assert_false(last_row_has("gap_ms"));
    for (int n = 0; n < 2; n++) {
        append(7, false);
        driver_advance(&d, 3000);
        append(7, false); /* A repeated resolve does not shorten the gap. */
        free_to(spool_high(spool()));
        driver_advance(&d, 1000);
        restart();
        append(7, true);
        driver_advance(&d, 2000);
        restart();
        assert_true(last_row_has("\"first_episode\":1,\"gap_ms\":4000,\"age_ms\":2000,"));
    }
    append(7, false);
    driver_advance(&d, SPOOL_REOPEN_MS);
    run_in_step(spool_expire_resolves);
    for (size_t i = 0; i < d.rows.n; i++)
        assert_int_not_equal(d.rows.v[i].kind, EDGE_ROW_RESOLVE);
    append(7, true);
    assert_false(last_row_has("first_episode"));
    driver_clear(&d);
}

static void first_seen_follows_a_clock_that_was_set(void **state)
{
    static const int64_t steps_ms[] = {4 * MS_PER_H, -4 * MS_PER_H, MS_PER_S};
    char expected[64];

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(steps_ms); n++) {
        int64_t first_seen_ms;

        setup();
        append(7, true);
        first_seen_ms = d.now.wall_ms + (steps_ms[n] == MS_PER_S ? 0 : steps_ms[n]);
        driver_advance(&d, 2000);
        d.now.wall_ms += steps_ms[n];
        (void)snprintf(expected, sizeof(expected), ",\"first_seen_ms\":%ld,\"transitions\":1,",
                       first_seen_ms);
        assert_true(last_row_has(expected));
        driver_clear(&d);
    }
}

static void certain_resolve_continues_an_episode_in_doubt(void **state)
{
    (void)state;
    for (uint64_t floor = 0; floor <= 2; floor += 2) {
        setup();
        append(7, true);
        arg.in_doubt = true;
        append(7, false);
        driver_advance(&d, 9000);
        assert_true(last_row_has("\"in_doubt\":true,\"age_ms\":9000,\"resolved_age_ms\":9000,"));
        free_to(floor);
        restart();
        append(7, false);
        assert_true(last_row_has("\"episode\":1,"));
        assert_true(last_row_has("\"age_ms\":9000,\"resolved_age_ms\":0,"));
        assert_false(last_row_has("in_doubt"));
        assert_int_equal(spool_stats(spool()).rows, 1);
        driver_clear(&d);
    }
}

static void gap_includes_the_downtime_of_the_edge(void **state UNUSED)
{
    static const struct {
        bool restarts;
        int64_t ended_ago_ms;
        const char *want;
    } cases[] = {
        {true, 9000, "\"first_episode\":1,\"gap_ms\":10000,"},
        {true, SPOOL_REOPEN_MS, "\"transitions\":1,\"age_ms\":0,"},
        {true, MS_PER_DAY, "\"gap_ms\":1000,"},
        {false, 9000, "\"gap_ms\":1000,"},
    };

    for (size_t n = 0; n < sizeof(cases) / sizeof(cases[0]); n++) {
        setup();
        append(7, true);
        driver_advance(&d, MS_PER_H);
        if (cases[n].restarts)
            restart();
        arg.ended_ago_ms = cases[n].ended_ago_ms;
        append(7, false);
        arg.ended_ago_ms = 0;
        driver_advance(&d, 1000);
        append(7, true);
        assert_true(last_row_has(cases[n].want));
        driver_clear(&d);
    }
}

static void new_firing_ends_a_chain(void **state)
{
    (void)state;
    setup();
    append(7, true);
    arg.in_doubt = true;
    append(7, false);
    append(7, true);
    assert_true(last_row_has("\"first_episode\":1,\"gap_ms\":0,\"gap_in_doubt\":true"));
    arg.new_firing = true;
    append(7, true);
    assert_true(last_row_has("\"transitions\":1,\"gap_ms\":0,\"new_firing\":true"));
    assert_conserved();
    driver_clear(&d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(newer_row_of_an_episode_replaces_the_pending_one),
        cmocka_unit_test(batches_cover_every_sequence_number),
        cmocka_unit_test(size_limit_blocks_only_new_episodes),
        cmocka_unit_test(rows_become_sendable_when_their_transaction_completes),
        cmocka_unit_test(damaged_row_raises_the_epoch),
        cmocka_unit_test(converted_resolve_has_the_end_time_of_its_sender),
        cmocka_unit_test(short_gaps_form_a_chain_across_restarts),
        cmocka_unit_test(first_seen_follows_a_clock_that_was_set),
        cmocka_unit_test(certain_resolve_continues_an_episode_in_doubt),
        cmocka_unit_test(gap_includes_the_downtime_of_the_edge),
        cmocka_unit_test(new_firing_ends_a_chain),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
