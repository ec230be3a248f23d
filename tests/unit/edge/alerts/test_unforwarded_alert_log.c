/* Tests the binary format of the alert log, and that a restart recovers the latest stored state of
 * each alert, regardless of when the crash happened and which writes the database rejected. */
#include "edge/core/node/node.h"

#include "common/base/rand.h"
#include "common/base/vec.h"
#include "edge/core/alerts/alert_persistence.h"
#include "edge/core/alerts/unforwarded_alert_log.h"
#include "edge/core/node/rows.h"
#include "tests/lib/edge_setup.h"
#include "tests/lib/test.h"

#define CONFIG \
    "route: {receiver: nobody, group_wait: 1s, group_interval: 1s, group_by: [alertname]}\n" \
    "receivers: [{name: nobody}]\n"
#define ALERTS 2500 /* more than a log rewrite handles in one step */
#define ENDED UINT32_MAX

/* ---- Binary format, as specified in docs/formats/edge-store.md ---- */

#define FP(last) "\0\0\0\0\0\0\0" last
#define FORM "F\1\1a\1x\1\1s\14disk 7 fails\3url"
/* An alert record that fires from 1000 to 1005 with 4 ms left. It has the label a="y", the
 * annotation s="disk 12 fails" and the URL from FORM. */
#define ALERT(fp) "A" FP(fp) "\1\xe8\7\5\4\0\13\7\2\16\5\2\1\6\0y12"
#define STATE(fp, left) "S" FP(fp) "\5\xe8\7\11" left

static void add_line(uint64_t fp, struct alert_row *row, void *arg)
{
    buf_add_fmt(arg, "%d " STR_FMT " " STR_FMT " " STR_FMT " %d-%d %d%s%s\n", (int)fp,
                STR_ARG(row->in.labels.v[0].value), STR_ARG(row->in.annotations.v[0].value),
                STR_ARG(row->in.generator_url), (int)row->in.starts_wall_ms,
                (int)row->in.ends_wall_ms, (int)row->left_ms, row->firing ? " fires" : "",
                row->repeated ? " repeated" : "");
}

static void newest_record_of_an_alert_wins(void **state)
{
    static const struct str newest_first[] = {
        STR_INIT("\1G" FP("\3") STATE("\2", "\7") STATE("\2", "\10") STATE("\11", "\1")),
        STR_INIT("\1" STATE("\2", "\1") FORM ALERT("\4") "G" FP("\4") "G" FP("\1") ALERT("\1")),
        STR_INIT("\1" FORM ALERT("\1") ALERT("\2") ALERT("\3"))};
    struct alert_log_reader r = {0};
    struct buf lines CLEARED = BUF_EMPTY;

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(newest_first); i++)
        assert_int_equal(alert_log_read(&r, newest_first[i], add_line, &lines, NULL), 0);
    assert_string_equal(lines.p, "1 y disk 12 fails url 1000-1005 4 fires\n"
                                 "2 y disk 12 fails url 1000-1009 8 fires repeated\n");
    alert_log_reader_clear(&r);
}

static void malformed_block_yields_the_records_before_the_error(void **state)
{
    static const struct {
        struct str block;
        bool yields_records;
    } cases[] = {
        {STR_INIT(""), false},
        {STR_INIT("\3" FORM ALERT("\1")), false},
        {STR_INIT("\2" FORM ALERT("\1")), false},
        {STR_INIT("\2\xff\xff\xff\xff\x7f\x10\1"), false},
        {STR_INIT("\2\2\x10\1"), false},
        {STR_INIT("\1" ALERT("\1")), false},
        {STR_INIT("\1F\2\1b\1x\1a\1x\0\0" ALERT("\1")), false},
        {STR_INIT("\1" FORM ALERT("\1") "X" FP("\2")), true},
        {STR_INIT("\1" FORM ALERT("\1") "G\0\0"), true},
        {STR_INIT("\1" FORM ALERT("\1") "A" FP("\2") "\1\1\1\1\0\2\1\7"), true},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct alert_log_reader r = {0};
        struct buf lines CLEARED = BUF_EMPTY;

        assert_int_equal(alert_log_read(&r, cases[i].block, add_line, &lines, NULL), -EINVAL);
        assert_int_equal(lines.n > 0, cases[i].yields_records);
        alert_log_reader_clear(&r);
    }
}

static void remove_equal_alert(uint64_t fp, struct alert_row *row, void *table)
{
    struct alert_strings words = {row->in.labels, row->in.annotations, row->in.generator_url};
    struct alert *a = alerts_find(table, fp);

    assert_int_equal(alert_text_compare(a->text, &words), ALERT_SAME_STRINGS);
    alerts_remove(table, a);
}

static void rules_with_few_alerts_share_a_form(void **state)
{
    static const struct {
        size_t rules, label_sets, forms;
    } cases[] = {{1, 1, 1}, {4, 1, 4}, {40, 1, 1}, {40, 2, 40}};

    (void)state;
    for (size_t c = 0; c < ARRAY_SIZE(cases); c++) {
        struct alert_log_block block = {.bytes = BUF_EMPTY};
        struct alert_log_reader reader = {0};
        struct alerts *table = alerts_new(40);
        struct arena *arena = arena_new(0);

        for (size_t i = 0; i < 40; i++) {
            struct label labels[] = {
                {STR("alertname"), arena_fmt(arena, "Rule%zu", i % cases[c].rules)},
                {arena_fmt(arena, "pod%zu", i % cases[c].label_sets),
                 arena_fmt(arena, "web-%zu", i)}};
            struct label note = {STR("summary"), arena_fmt(arena, "Pod web-%zu is down.", i)};
            struct alert_input in = {
                .labels = {labels, 2}, .annotations = {&note, 1}, .generator_url = STR_EMPTY};
            struct alert *a;

            assert_int_equal(alerts_restore(table, &in, true, 1000, (struct now){0}, &a), 0);
            alert_log_add_alert(&block, a, (struct now){0});
        }
        assert_int_equal(block.forms_n, cases[c].forms);
        assert_int_equal(
            alert_log_read(&reader, buf_str(&block.bytes), remove_equal_alert, table, NULL), 0);
        assert_int_equal(alerts_stats(table).count, 0);
        alert_log_reader_clear(&reader);
        alert_log_block_clear(&block);
        alerts_free(table);
        arena_free(arena);
    }
}

static void only_blocks_of_large_alerts_are_compressed(void **state)
{
    (void)state;
    for (int width = 10; width <= 2010; width += 2000) {
        struct alert_log_block block = {.bytes = BUF_EMPTY};
        struct alert_log_reader reader = {0};
        struct alerts *table = alerts_new(40);
        struct arena *arena CLEARED_ARENA = arena_new(0);
        struct str value;

        for (size_t i = 0; i < 40; i++) {
            struct label line = {STR("line"), arena_fmt(arena, "%0*zu", width, i)};
            struct alert_input in = {.labels = {&line, 1}, .generator_url = STR_EMPTY};
            struct alert *a;

            assert_int_equal(alerts_restore(table, &in, true, 1000, (struct now){0}, &a), 0);
            alert_log_add_alert(&block, a, (struct now){0});
        }
        value = alert_log_value(&block, arena);
        assert_int_equal(value.p[0], width > 10 ? 2 : 1);
        assert_int_equal(value.n<block.bytes.n, width> 10);
        assert_int_equal(alert_log_read(&reader, value, remove_equal_alert, table, NULL), 0);
        assert_int_equal(alerts_stats(table).count, 0);
        assert_int_equal(reader.bytes, block.bytes.n);
        alert_log_reader_clear(&reader);
        alert_log_block_clear(&block);
        alerts_free(table);
    }
}

/* Each block has `per_block` alerts of one rule. The rule's first alert has a long annotation. */
static size_t second_block_bytes(size_t per_block)
{
    struct alert_log_block block = {.bytes = BUF_EMPTY};
    struct alert_log_reader reader = {0};
    struct alerts *table = alerts_new(40);
    struct arena *arena = arena_new(0);
    size_t bytes;

    for (size_t i = 0; i < 2 * per_block; i++) {
        struct label label = {STR("id"), arena_fmt(arena, "%zu", i)};
        struct label note = {STR("line"), arena_fmt(arena, "%0*zu", i == 0 ? 1000 : 1, i)};
        struct alert_input in = {
            .labels = {&label, 1}, .annotations = {&note, 1}, .generator_url = STR("url")};
        struct alert *a;

        if (i == per_block)
            alert_log_next_block(&block);
        assert_int_equal(alerts_restore(table, &in, true, 1000, (struct now){0}, &a), 0);
        alert_log_add_alert(&block, a, (struct now){0});
    }
    bytes = block.bytes.n;
    assert_int_equal(
        alert_log_read(&reader, buf_str(&block.bytes), remove_equal_alert, table, NULL), 0);
    assert_int_equal(alerts_stats(table).count, per_block);
    alert_log_reader_clear(&reader);
    alert_log_block_clear(&block);
    alerts_free(table);
    arena_free(arena);
    return bytes;
}

static void values_of_a_rarely_used_form_are_omitted(void **state)
{
    (void)state;
    assert_in_range(second_block_bytes(2), 1, 100);
    assert_in_range(second_block_bytes(3), 1000, 1200);
}

/* ---- Crash recovery of an edge ---- */

struct world {
    struct driver d;
    struct rand rand;
    /* For each alert, the version number last posted in its annotation. It is 0 if the alert was
     * never posted and ENDED if it is resolved. */
    uint32_t posted[ALERTS];
    uint32_t stored[ALERTS]; /* Last version known to be in the database. */
    bool changed[ALERTS];    /* True if the alert was posted after `stored` was last updated. */
    uint32_t last_version;
    uint64_t rewrites;
};

static void post_random_alerts(struct world *w, size_t n)
{
    struct buf b CLEARED = BUF_EMPTY;
    size_t from = (size_t)rand_below(&w->rand, ALERTS);

    for (size_t k = 0; k < n; k++) {
        size_t i = (from + k) % ALERTS;
        bool fires = w->posted[i] != 0 && w->posted[i] != ENDED;
        bool ends = rand_chance(&w->rand, fires ? 7000 : 1000);

        w->changed[i] = true;
        /* Keep the version of an alert that continues to fire, because the edge does not write such
         * updates to disk. */
        if (ends || !fires)
            w->posted[i] = ends ? ENDED : ++w->last_version;
        buf_add_fmt(
            &b,
            "%c{\"labels\":{\"alertname\":\"A%zu\",\"n\":\"%zu\"},\"annotations\":{\"says\":"
            "\"%u\",\"why\":\"%0*d\"},\"startsAt\":\"2025-12-31T00:00:00Z\",\"endsAt\":\"%s\"}",
            k == 0 ? '[' : ',', i % 7, i, w->posted[i], (int)rand_below(&w->rand, 300), 1,
            ends    ? "2025-12-31T12:00:00Z"
            : k % 2 ? "2026-02-01T00:00:00Z"
                    : "2026-02-02T00:00:00Z");
    }
    buf_add_char(&b, ']');
    assert_int_equal(edge_post(&w->d, b.p), 200);
}

static void commit_all(struct world *w)
{
    do
        driver_settle(&w->d);
    while (driver_commit(&w->d));
    memcpy(w->stored, w->posted, sizeof(w->stored));
    memset(w->changed, 0, sizeof(w->changed));
}

static uint32_t parse_number(struct str text)
{
    uint64_t n = 0;

    assert_true(str_to_u64(text, &n));
    return (uint32_t)n;
}

/* Restarts the edge and checks the recovered alerts. An update that was not known to be stored may
 * be lost, but no alert may be older than its last stored version. */
static void crash_and_check(struct world *w)
{
    uint32_t found[ALERTS] = {0};
    const struct alerts *t;

    w->rewrites += edge_alert_rows_stats(edge_of(w->d.engine)).rewrites;
    edge_restart(&w->d, CONFIG, NULL);
    t = edge_alerts(edge_of(w->d.engine));
    for (const struct alert *a = alerts_from(t, 0); a != NULL; a = alerts_from(t, a->fp + 1)) {
        if (a->firing && alert_label(a, STR("n")).n > 0)
            found[parse_number(alert_label(a, STR("n")))] =
                parse_number(labels_get(alert_annotations(a, w->d.arena), STR("says")));
    }
    for (size_t i = 0; i < ALERTS; i++) {
        uint32_t stored = w->stored[i] == ENDED ? 0 : w->stored[i];

        if (!w->changed[i])
            assert_int_equal(found[i], stored);
        else
            assert_true(found[i] == 0 || found[i] >= stored);
        w->posted[i] = w->stored[i] = found[i];
        w->changed[i] = false;
    }
}

static size_t log_bytes(const struct driver *d)
{
    size_t n = 0;

    VEC_EACH (&d->rows, const struct driver_row, r)
        n += r->kind == EDGE_ROW_ALERT_LOG ? r->value.n : 0;
    return n;
}

static void run_workload(struct world *w, size_t queue_max, unsigned rejections_per_10000)
{
    edge_setup_options.store_queue_bytes = queue_max;
    edge_setup_options.alerts_gc_ms = 5 * MS_PER_S;
    edge_setup(&w->d, CONFIG, NULL);
    for (size_t round = 0; round < 400; round++) {
        w->d.queue_max = rand_chance(&w->rand, rejections_per_10000) ? 1 : queue_max;
        post_random_alerts(w, 1 + (size_t)rand_below(&w->rand, 300));
        if (rand_chance(&w->rand, 1000))
            driver_advance(&w->d, 3 * MS_PER_S);
        w->d.queue_max = queue_max;
        if (rand_chance(&w->rand, 3000))
            (void)driver_commit(&w->d);
        if (rand_chance(&w->rand, 1000))
            commit_all(w);
        if (rand_chance(&w->rand, 500))
            crash_and_check(w);
    }
    commit_all(w);
    assert_true(log_bytes(&w->d) < MIB(3));
    crash_and_check(w);
    assert_true(w->rewrites >= 2);
}

static void restart_recovers_the_latest_stored_state(void **state)
{
    static const struct {
        size_t queue_max;
        unsigned rejections_per_10000;
    } cases[] = {{MIB(64), 0}, {KIB(256), 0}, {MIB(1), 1500}};
    static struct world w;

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        memset(&w, 0, sizeof(w));
        rand_seed(&w.rand, i);
        run_workload(&w, cases[i].queue_max, cases[i].rejections_per_10000);
        assert_int_equal(w.d.rejected > 0, cases[i].rejections_per_10000 > 0);
        edge_teardown(&w.d);
    }
}

static void compaction_waits_for_the_commit_of_each_slice(void **state)
{
    static struct world w;
    const struct edge *e;

    (void)state;
    rand_seed(&w.rand, 1);
    edge_setup_options.store_queue_bytes = MIB(64);
    edge_setup(&w.d, CONFIG, NULL);
    w.d.queue_max = MIB(64);
    e = edge_of(w.d.engine);
    while (edge_alert_rows_stats(e).rewrites == 0) {
        commit_all(&w);
        post_random_alerts(&w, ALERTS);
    }
    driver_settle(&w.d);
    assert_int_equal(edge_alert_rows_waiting(e), 1);
    commit_all(&w);
    assert_int_equal(edge_alert_rows_waiting(e), 0);
    crash_and_check(&w);
    edge_teardown(&w.d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(newest_record_of_an_alert_wins),
        cmocka_unit_test(malformed_block_yields_the_records_before_the_error),
        cmocka_unit_test(rules_with_few_alerts_share_a_form),
        cmocka_unit_test(only_blocks_of_large_alerts_are_compressed),
        cmocka_unit_test(values_of_a_rarely_used_form_are_omitted),
        cmocka_unit_test(restart_recovers_the_latest_stored_state),
        cmocka_unit_test(compaction_waits_for_the_commit_of_each_slice),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
