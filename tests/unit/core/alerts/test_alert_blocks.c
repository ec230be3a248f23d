/* Tests the block storage of alerts against a plain array, with random changes during iteration. */
#include "common/core/alerts/alert_blocks.h"

#include "common/base/rand.h"
#include "tests/lib/test.h"

#define WORLD_ALERTS_MAX 2000

struct world {
    struct alert_blocks blocks;
    struct alert *v[WORLD_ALERTS_MAX]; /* Each alert has a unique serial number as its fp. */
    size_t n;
    uint64_t next_fp;
    struct rand rand;
};

static void random_change(struct world *w)
{
    size_t i = w->n > 0 ? (size_t)rand_below(&w->rand, w->n) : 0;

    if (w->n == 0 ||
        (w->n < WORLD_ALERTS_MAX && rand_chance(&w->rand, w->next_fp / 5000 % 2 ? 3000 : 7000))) {
        w->v[w->n] = alert_blocks_add(&w->blocks);
        assert_int_equal(w->v[w->n]->fp, 0); /* A reused slot must be zeroed. */
        w->v[w->n++]->fp = ++w->next_fp;
        return;
    }
    alert_blocks_remove(&w->blocks, w->v[i]);
    w->v[i] = w->v[--w->n];
}

static void walk(struct world *w)
{
    static uint8_t seen[1000000];
    uint64_t before[WORLD_ALERTS_MAX], last = w->next_fp;
    size_t before_n = w->n, place = 0, n;
    struct alert *v[7];

    for (size_t i = 0; i < w->n; i++)
        before[i] = w->v[i]->fp;
    assert_true(last + WORLD_ALERTS_MAX < sizeof(seen));
    memset(seen, 0, sizeof(seen));
    do {
        n = alert_blocks_next(&w->blocks, &place, v, ARRAY_SIZE(v));
        for (size_t i = 0; i < n; i++)
            assert_true(v[i]->fp > last || seen[v[i]->fp]++ == 0);
        for (uint64_t i = rand_below(&w->rand, 5); i > 0; i--)
            random_change(w);
    } while (n == ARRAY_SIZE(v));
    for (size_t i = 0; i < w->n; i++) /* Mark the alerts that still exist. */
        seen[w->v[i]->fp] |= 2;
    for (size_t i = 0; i < before_n; i++)
        assert_int_not_equal(seen[before[i]], 2);
}

static void iteration_visits_each_remaining_alert_once(void **state)
{
    struct world w = {0};
    size_t left = 0;

    (void)state;
    alert_blocks_init(&w.blocks);
    rand_seed(&w.rand, 5);
    for (size_t round = 0; round < 60; round++) {
        for (size_t i = 0; i < 500; i++)
            random_change(&w);
        walk(&w);
    }
    while (w.n > 0)
        alert_blocks_remove(&w.blocks, w.v[--w.n]);
    for (size_t i = 0; i < w.blocks.n; i++)
        left += w.blocks.v[i] != NULL;
    assert_int_equal(left, 1); /* All other blocks have been freed. */
    alert_blocks_clear(&w.blocks);
}

static int64_t first_end(const struct world *w)
{
    int64_t first = TIME_NEVER;

    for (size_t i = 0; i < w->n; i++)
        first = min_i64(first, w->v[i]->until_mono_ms);
    return first;
}

static void earliest_end_time_matches_a_linear_scan(void **state)
{
    struct world w = {0};

    (void)state;
    alert_blocks_init(&w.blocks);
    rand_seed(&w.rand, 6);
    for (int64_t now_ms = 0; now_ms < 10000; now_ms++) {
        struct alert *a;

        random_change(&w);
        for (size_t i = 0; i < 3 && w.n > 0; i++)
            alert_blocks_set_end(&w.blocks, w.v[rand_below(&w.rand, w.n)],
                                 now_ms + rand_between(&w.rand, 0, 2000));
        while ((a = alert_blocks_first_end(&w.blocks, now_ms)) != NULL) {
            assert_true(a->until_mono_ms <= now_ms && a->until_mono_ms == first_end(&w));
            alert_blocks_set_end(&w.blocks, a, TIME_NEVER);
        }
        assert_true(first_end(&w) > now_ms);
        assert_int_equal(alert_blocks_next_end_ms(&w.blocks), first_end(&w));
    }
    alert_blocks_clear(&w.blocks);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(iteration_visits_each_remaining_alert_once),
                                       cmocka_unit_test(earliest_end_time_matches_a_linear_scan)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
