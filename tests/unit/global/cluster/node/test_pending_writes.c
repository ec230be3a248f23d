/* Changes of different kinds that wait for their transactions at the same time. */
#include "global/core/cluster/node/pending_writes.h"
#include "global/core/incidents/silences/silences.h"
#include "tests/unit/global/incident_world.h"

/* Starts a node with one incident. Transactions then wait for world_commit or world_fail. */
static void begin(struct world *w)
{
    world_init_config(w, "g1", ONE_NODE_CONFIG);
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1);
    w->manual_commit = true;
}

static uint64_t post_silence(struct world *w)
{
    return web(w, "POST", "/api/v2/silences", "",
               "{\"matchers\":[{\"name\":\"alertname\",\"value\":\"B\",\"isRegex\":false}],"
               "\"startsAt\":\"2023-11-14T22:13:20Z\",\"endsAt\":\"2023-11-14T23:13:20Z\","
               "\"createdBy\":\"bob\",\"comment\":\"new disks\"}");
}

static size_t active_silences(struct world *w)
{
    return silence_set_stats(global_silences_set(global_of_world(w)), w->now)
        .by_state[SILENCE_ACTIVE];
}

static void a_failed_transaction_rejects_and_undoes_every_change(void **state UNUSED)
{
    struct world w;
    uint64_t requests[5];

    begin(&w);
    requests[0] = incident_request(&w, newest(&w), "ack", "");
    requests[1] =
        incident_request(&w, newest(&w), "ack", ""); /* The repetition writes nothing itself. */
    requests[2] = post_silence(&w);
    requests[3] = incident_request(&w, newest(&w), "note", "{\"comment\":\"first\"}");
    requests[4] = incident_request(&w, newest(&w), "resolve", "{\"force\":true}");
    advance(&w, 5 * MS_PER_S); /* No deadline applies before the commit. */
    for (size_t n = 0; n < ARRAY_SIZE(requests); n++)
        assert_int_equal(world_status(&w, requests[n]), 0);
    assert_int_equal(active_silences(&w), 1);

    world_fail(&w, STORE_FULL);
    for (size_t n = 0; n < ARRAY_SIZE(requests); n++)
        assert_answer(&w, requests[n], 503, "not_stored");
    assert_false(newest(&w)->facts.resolved);
    assert_false(incident_acked(newest(&w)));
    assert_int_equal(active_silences(&w), 0);
    assert_int_equal(pending_writes_count(global_of_world(&w)), 0);
    world_clear(&w);
}

static void a_later_failure_does_not_undo_a_committed_ack(void **state UNUSED)
{
    struct world w;
    uint64_t ack, silence;

    begin(&w);
    ack = incident_request(&w, newest(&w), "ack", "");
    world_commit(&w);
    edges_confirm_mirrors(&w);
    assert_answer(&w, ack, 200, "\"effective\":true");
    silence = post_silence(&w);
    world_fail(&w, STORE_FULL);
    assert_answer(&w, silence, 503, "not_stored");
    assert_true(incident_acked(newest(&w)));
    world_restart(&w);
    assert_true(incident_acked(newest(&w)));
    world_clear(&w);
}

static void the_change_of_a_disconnected_client_is_still_undone(void **state UNUSED)
{
    struct engine_input gone = {.kind = ENGINE_CLIENT_GONE};
    struct world w;

    begin(&w);
    gone.request_id = incident_request(&w, newest(&w), "resolve", "{\"force\":true}");
    world_step(&w, &gone);
    assert_true(newest(&w)->facts.resolved);
    world_fail(&w, STORE_FULL);
    assert_false(newest(&w)->facts.resolved);
    assert_int_equal(world_status(&w, gone.request_id), 0);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failed_transaction_rejects_and_undoes_every_change),
        cmocka_unit_test(a_later_failure_does_not_undo_a_committed_ack),
        cmocka_unit_test(the_change_of_a_disconnected_client_is_still_undone),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
