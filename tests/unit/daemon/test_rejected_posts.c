/* Tests tracking of senders whose alert posts are rejected. */
#include "common/daemon/rejected_posts.h"

#include "tests/lib/test.h"

#define ADDRESS STR("192.0.2.7")
#define PROMETHEUS STR("Prometheus/3.5.0")

static void a_rejected_sender_fails_until_a_post_is_accepted(void **state UNUSED)
{
    struct rejected_posts r = {0};

    rejected_posts_add(&r, ADDRESS, PROMETHEUS, 401, 0);
    assert_null(rejected_posts_failing(&r, REJECTED_POSTS_GRACE_MS - 1));
    assert_int_equal(rejected_posts_failing(&r, REJECTED_POSTS_GRACE_MS)->status, 401);
    assert_false(rejected_posts_accept(&r, ADDRESS, STR("curl/8.0"), MS_PER_MIN));
    assert_false(rejected_posts_accept(&r, STR("192.0.2.8"), PROMETHEUS, MS_PER_MIN));
    assert_string_equal(rejected_posts_failing(&r, MS_PER_MIN)->address, "192.0.2.7");
    assert_true(rejected_posts_accept(&r, ADDRESS, PROMETHEUS, MS_PER_MIN));
    assert_null(rejected_posts_failing(&r, MS_PER_MIN));
}

static void a_client_that_logs_in_after_each_challenge_never_fails(void **state UNUSED)
{
    struct rejected_posts r = {0};

    for (int64_t ms = 0; ms < MS_PER_MIN; ms += MS_PER_S) {
        rejected_posts_add(&r, ADDRESS, STR("Wget/1.21"), 401, ms);
        assert_null(rejected_posts_failing(&r, ms + 10));
        assert_true(rejected_posts_accept(&r, ADDRESS, STR("Wget/1.21"), ms + 10));
    }
}

static void a_sender_expires_after_its_last_post(void **state UNUSED)
{
    struct rejected_posts r = {0};

    rejected_posts_add(&r, ADDRESS, PROMETHEUS, 401, 0);
    rejected_posts_add(&r, ADDRESS, PROMETHEUS, 429, MS_PER_MIN);
    assert_int_equal(rejected_posts_failing(&r, REJECTED_POSTS_EXPIRY_MS)->status, 429);
    assert_null(rejected_posts_failing(&r, MS_PER_MIN + REJECTED_POSTS_EXPIRY_MS));
}

static void a_full_table_keeps_its_senders_and_counts_the_rest(void **state UNUSED)
{
    struct rejected_posts r = {0};

    rejected_posts_add(&r, ADDRESS, PROMETHEUS, 401, 0);
    for (char c = 0; c < 100; c++)
        rejected_posts_add(&r, STR("192.0.2.9"), (struct str){&c, 1}, 404, 1);
    assert_int_equal(r.n, REJECTED_POSTS_SENDERS_MAX);
    assert_int_equal(r.total, 101);
    assert_string_equal(rejected_posts_failing(&r, MS_PER_MIN)->address, "192.0.2.7");
}

static void accepted_posts_do_not_hide_another_server_at_the_address(void **state UNUSED)
{
    struct rejected_posts r = {0};
    int64_t last_ms = 5 * MS_PER_MIN;

    for (int64_t ms = 0; ms <= last_ms; ms += MS_PER_MIN) {
        rejected_posts_add(&r, ADDRESS, PROMETHEUS, 401, ms);
        assert_true(rejected_posts_accept(&r, ADDRESS, PROMETHEUS, ms + 10));
        assert_int_equal(rejected_posts_failing(&r, ms + 30 * MS_PER_S) != NULL, ms > 0);
    }
    assert_non_null(rejected_posts_failing(&r, last_ms + REJECTED_POSTS_QUIET_MS - 1));
    assert_null(rejected_posts_failing(&r, last_ms + REJECTED_POSTS_QUIET_MS));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_rejected_sender_fails_until_a_post_is_accepted),
        cmocka_unit_test(a_client_that_logs_in_after_each_challenge_never_fails),
        cmocka_unit_test(a_sender_expires_after_its_last_post),
        cmocka_unit_test(a_full_table_keeps_its_senders_and_counts_the_rest),
        cmocka_unit_test(accepted_posts_do_not_hide_another_server_at_the_address),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
