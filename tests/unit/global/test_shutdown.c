/* Tests a graceful shutdown while pages are in flight. */
#include "tests/unit/global/incident_world.h"

#include "global/core/shutdown.h"

static void page_and_stop(struct world *w)
{
    world_init_config(w, "g1", TWO_NODE_CONFIG);
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1);
    assert_int_equal(w->sent.n, 1);
    world_step(w, &(struct engine_input){.kind = ENGINE_STOP});
}

static bool has_released_duty(struct world *w)
{
    uint64_t id = world_heartbeat(w, fra_e1, UUID_A, 0, "");

    return strstr(world_answer(w, id)->body, "\"released\":true") != NULL;
}

static void duty_is_released_after_the_delivery_is_replicated(void **state)
{
    struct world w;

    (void)state;
    page_and_stop(&w);
    advance(&w, 5000);
    assert_false(has_released_duty(&w));
    w.manual_commit = true;
    deliver(&w, 0, SEND_ANSWERED, 200);
    assert_false(has_released_duty(&w)); /* No other node can know of the delivery yet. */
    world_commit(&w);
    advance(&w, SHUTDOWN_FLUSH_MS); /* The edge does not poll during this time. */
    assert_true(has_released_duty(&w));
    assert_int_equal(w.sent.n, 1);
    world_clear(&w);
}

static void waiting_for_a_response_times_out(void **state)
{
    struct world w;

    (void)state;
    page_and_stop(&w);
    advance(&w, SHUTDOWN_DRAIN_MS - 1);
    assert_false(has_released_duty(&w));
    assert_false(newest(&w)->facts.step_pages.v[0].maybe_sent);
    w.now.mono_ms += 3; /* The timer fires late. */
    w.manual_commit = true;
    tick(&w);
    /* The next node will flag this page as a possible duplicate. */
    assert_true(newest(&w)->facts.step_pages.v[0].maybe_sent);
    advance(&w, 100);
    /* The node keeps paging duty until the next node can learn of the unconfirmed page. */
    assert_false(has_released_duty(&w));
    world_commit(&w);
    advance(&w, SHUTDOWN_FLUSH_MS); /* The edge does not poll during this time. */
    assert_true(has_released_duty(&w));
    assert_false(w.sent.v[0].cancelled);
    world_clear(&w);
}

static void failed_page_is_not_retried_during_shutdown(void **state)
{
    struct world w;

    (void)state;
    page_and_stop(&w);
    deliver(&w, 0, SEND_ANSWERED, 503);
    advance(&w, MS_PER_MIN);
    assert_int_equal(w.sent.n, 1);
    assert_true(has_released_duty(&w));
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(duty_is_released_after_the_delivery_is_replicated),
        cmocka_unit_test(waiting_for_a_response_times_out),
        cmocka_unit_test(failed_page_is_not_retried_during_shutdown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
