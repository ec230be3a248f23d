/* Tests the moment when one edge reaches a global node again and grants it paging duty while
 * another edge is still on standby. Only one of the two tiers may page a step that is due at that
 * moment. */
#include "tests/unit/edge/standby_world.h"

#define STEP_MS (5 * MS_PER_MIN)
#define NEAR_MS 400 /* time for a packet to arrive and the global node to page */

/* Reconnects e0 to g1 before_ms before the second step is due, and lets g1 store the journal 2 s
 * later. Returns when e0 granted duty and when an edge paged, or TIME_NEVER if it did not happen.
 * e1's turn to page comes 2 s after e0's. */
static void reconnect_one_edge(int64_t before_ms, int64_t *ret_grant_ms, int64_t *ret_page_ms)
{
    struct world w;
    size_t echoes;

    setup(&w, 2, FEDERATION STANDBY);
    fire(&w, "DiskFull", true);
    set_partitioned(&w, true);
    for (int64_t t = 0; w.pages[0] == '\0'; t += 100) {
        assert_true(t < 2 * MS_PER_MIN);
        run(&w, 100);
    }
    assert_paged(&w, STEP_MS - before_ms, "sms@0 ");
    w.g[0].mode = FAKE_FULL;
    assert_paged(&w, 2 * MS_PER_S, "");
    w.g[0].mode = FAKE_HEALTHY;
    echoes = w.g[0].echoes;
    *ret_grant_ms = *ret_page_ms = TIME_NEVER;
    for (int64_t t = 0; t < 30 * MS_PER_S; t += 100) {
        run(&w, 100);
        if (*ret_grant_ms == TIME_NEVER && w.g[0].echoes > echoes)
            *ret_grant_ms = t;
        if (*ret_page_ms == TIME_NEVER && w.pages[0] != '\0')
            *ret_page_ms = t;
    }
    teardown(&w);
}

static void no_edge_pages_at_the_moment_of_a_grant(void **state)
{
    size_t paged_first = 0, left_to_global = 0;

    (void)state;
    for (int64_t before_ms = 2800; before_ms < 4000; before_ms += 100) {
        int64_t grant_ms, page_ms;

        reconnect_one_edge(before_ms, &grant_ms, &page_ms);
        assert_true(page_ms == TIME_NEVER || page_ms <= grant_ms - NEAR_MS);
        assert_true(grant_ms < TIME_NEVER);
        paged_first += page_ms < grant_ms;
        left_to_global += page_ms == TIME_NEVER;
    }
    assert_true(paged_first > 0 &&
                left_to_global > 0); /* Both outcomes occurred, so the runs covered the race. */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_edge_pages_at_the_moment_of_a_grant),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
