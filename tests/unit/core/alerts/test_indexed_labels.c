/* Tests that a label name is indexed on its first lookup, in incremental steps, while alerts are
 * added and removed. */
#include "common/core/alerts/indexed_labels.h"

#include "common/base/rand.h"
#include "tests/lib/test.h"

#define ALERTS ((size_t)3 * INDEXED_LABELS_SLICE)
#define RACKS 500

struct world {
    struct alerts *table;
    struct alert *v[ALERTS]; /* NULL if the alert is not in the table. */
    struct rand rand;
};

static struct str number(char ret[16], size_t n)
{
    return (struct str){ret, (size_t)snprintf(ret, 16, "%zu", n)};
}

static struct alert *put(struct alerts *t, const struct label *v, size_t n)
{
    struct alert_input in = {.labels = {.v = v, .n = n}, .ends_wall_ms = 1000};
    enum alert_change change;
    struct alert *a;

    assert_int_equal(alerts_put(t, &in, (struct now){0}, &a, &change), 0);
    return a;
}

static void toggle_alert(struct world *w, size_t i)
{
    char n[16], rack[16];
    struct label v[] = {{STR("n"), number(n, i)}, {STR("rack"), number(rack, i % RACKS)}};

    if (w->v[i] != NULL)
        alerts_remove(w->table, w->v[i]);
    w->v[i] = w->v[i] == NULL ? put(w->table, v, ARRAY_SIZE(v)) : NULL;
}

static void toggle_random_alerts(struct world *w)
{
    for (size_t i = 0; i < 2000; i++)
        toggle_alert(w, (size_t)rand_below(&w->rand, ALERTS));
}

static bool is_indexed(const struct alerts *t, struct str name)
{
    const uint64_t *v;
    size_t n;

    return alerts_with_label(t, name, STR("1"), &v, &n);
}

static void assert_all_found(const struct world *w)
{
    for (size_t i = 0; i < ALERTS; i++) {
        const uint64_t *v;
        size_t n, k = 0;
        char rack[16];

        assert_true(alerts_with_label(w->table, STR("rack"), number(rack, i % RACKS), &v, &n));
        while (w->v[i] != NULL && k < n && v[k] != w->v[i]->fp)
            k++;
        assert_true(w->v[i] == NULL || k < n);
    }
}

static void lookup_succeeds_once_all_alerts_are_indexed(void **state)
{
    static struct world w;
    size_t slices = 0, before;

    (void)state;
    w.table = alerts_new(ALERTS);
    rand_seed(&w.rand, 3);
    for (size_t i = 0; i < ALERTS; i++)
        toggle_alert(&w, i);
    before = alerts_stats(w.table).index_bytes;
    assert_true(is_indexed(w.table, STR("alertname")));
    assert_false(alerts_index_more(w.table));
    do {
        assert_false(is_indexed(w.table, STR("rack")));
        toggle_random_alerts(&w);
        slices++;
    } while (alerts_index_more(w.table));
    assert_in_range(slices, 2, 4);
    assert_true(alerts_stats(w.table).index_bytes > before);
    assert_all_found(&w);
    toggle_random_alerts(&w);
    assert_all_found(&w);
    alerts_free(w.table);
}

static void unused_names_do_not_block_indexing_of_others(void **state)
{
    struct alerts *t = alerts_new(1);
    struct label job = {STR("job"), STR("1")};
    static char long_name[INDEXED_LABEL_NAME_MAX + 1];
    char name[16];

    (void)state;
    (void)put(t, &job, 1);
    for (size_t i = 0; i < (size_t)3 * INDEXED_LABELS_MAX; i++) {
        (void)is_indexed(t, number(name, i));
        assert_false(alerts_index_more(t));
    }
    assert_false(is_indexed(t, job.name));
    assert_false(is_indexed(t, (struct str){long_name, sizeof(long_name)}));
    assert_false(alerts_index_more(t));
    assert_true(is_indexed(t, job.name));
    assert_false(is_indexed(t, (struct str){long_name, sizeof(long_name)}));
    alerts_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lookup_succeeds_once_all_alerts_are_indexed),
        cmocka_unit_test(unused_names_do_not_block_indexing_of_others),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
