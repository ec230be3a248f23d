/* Tests which differences between two edges show that one of them has missed a post. */
#include "common/base/json/json_output.h"
#include "common/base/now.h"
#include "common/core/monitoring/post_sample.h"
#include "tests/lib/test.h"

static struct post_sample transmit(const struct post_sample *s)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct json_writer *w = json_start(a);
    const struct json_view *probe;
    struct post_sample received;

    post_sample_write(w, s);
    assert_int_equal(json_view_parse_object(json_finish(w), a, &probe, NULL), 0);
    assert_true(post_sample_read(probe, &received));
    return received;
}

static void only_a_post_that_should_have_arrived_is_missed(void **state)
{
    static const struct {
        const char *name;
        uint64_t fp, last_fp;
        int64_t ends_ms, uptime_ms, peer_age_ms;
        bool missed;
    } cases[] = {
        {"the same post", 7, UINT64_MAX, 300000, 90000, 20000, false},
        {"the previous post", 7, UINT64_MAX, 240000, 90000, 20000, true},
        {"a post in transit", 7, UINT64_MAX, 240000, 90000, 1000, false},
        {"a post before the start", 7, UINT64_MAX, 240000, 10000, 20000, false},
        {"a later resolve", 7, UINT64_MAX, TIME_NEVER, 90000, 20000, false},
        {"a missing alert", 3, UINT64_MAX, 300000, 90000, 20000, true},
        {"an alert outside the sample", 3, 3, 300000, 90000, 20000, false},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct post_sample peer = {.v = {{7, 300000, cases[i].peer_age_ms}}, .n = 1};
        const struct post_sample sent = {.v = {{cases[i].fp, cases[i].ends_ms, 0}},
                                         .n = 1,
                                         .last_fp = cases[i].last_fp,
                                         .uptime_ms = cases[i].uptime_ms};
        const struct post_sample edge = transmit(&sent);

        if (post_sample_has_missed(&edge, &peer) != cases[i].missed)
            fail_msg("wrong result for %s", cases[i].name);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_post_that_should_have_arrived_is_missed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
