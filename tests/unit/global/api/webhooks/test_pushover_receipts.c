/* Tests reading acknowledgements from Pushover's receipts. */
#include "global/core/api/webhooks/pushover_receipts.h"
#include "tests/unit/global/api/webhooks/button_world.h"

#define PUSHOVER "pushover_configs: [{token: app, user_key: key, read_receipts: true}]"
#define CONFIG PAGED_BY(PUSHOVER)
#define WAITING "{\"status\":1,\"acknowledged\":0}"
#define ACKNOWLEDGED "{\"status\":1,\"acknowledged\":1,\"acknowledged_at\":1700000005}"

/* Answers the open polls whose URL contains `receipt`, and returns their number. */
static size_t answer_polls(struct world *w, const char *receipt, int status, const char *body)
{
    size_t answered = 0, end = w->sent.n;

    for (size_t n = 0; n < end; n++) {
        if (!w->sent.v[n].done && is_poll(&w->sent.v[n]) &&
            strstr(w->sent.v[n].url, receipt) != NULL) {
            respond(w, n, status, body);
            answered++;
        }
    }
    return answered;
}

static void polling_is_paced_and_continues_after_errors_and_a_restart(void **state UNUSED)
{
    struct world w;

    start_paged(&w, CONFIG);
    run(&w, PUSHOVER_POLL_MS);
    assert_int_equal(answer_polls(&w, "R0.json?token=app", 200, WAITING), 1);
    run(&w, PUSHOVER_POLL_MS - MS_PER_S);
    assert_int_equal(answer_polls(&w, "", 200, WAITING), 0);
    run(&w, MS_PER_S);
    assert_int_equal(answer_polls(&w, "", 500, ACKNOWLEDGED), 1);
    run(&w, PUSHOVER_POLL_MS);
    assert_int_equal(answer_polls(&w, "", 200, "<html>"), 1);
    assert_states(&w, "t");
    world_restart(&w);
    run(&w, PUSHOVER_POLL_MS);
    assert_int_equal(answer_polls(&w, "", 200, ACKNOWLEDGED), 1);
    assert_states(&w, "a");
    assert_string_equal(newest(&w)->facts.shared.acks.v[0].user, "ann");
    run(&w, MS_PER_MIN);
    assert_int_equal(answer_polls(&w, "", 200, WAITING), 0);
    world_clear(&w);
}

static void an_old_receipt_does_not_acknowledge_again(void **state UNUSED)
{
    struct world w;

    start_paged(&w, CONFIG);
    run(&w, PUSHOVER_POLL_MS);
    (void)incident_action_as(&w, "ann", "ack");
    (void)incident_action_as(&w, "ann", "unack");
    assert_int_equal(answer_polls(&w, "R0.", 200, ACKNOWLEDGED), 1);
    accept_messages(&w);
    world_restart(&w);
    run(&w, 6 * MS_PER_MIN);
    assert_int_equal(answer_polls(&w, "R0.", 200, ACKNOWLEDGED), 0);
    assert_states(&w, "t");
    assert_int_equal(answer_polls(&w, "", 200, ACKNOWLEDGED), 1);
    assert_states(&w, "a");
    world_clear(&w);
}

static void another_node_polls_after_a_failover(void **state UNUSED)
{
    struct cluster_pair *p = start_paged_pair(CONFIG CLUSTER);
    const struct mirror *m =
        mirror_find(world_global(&p->v[0]), STR("g1"), incident_id(newest(&p->v[0])));

    assert_false(str_contains(m->body, STR("R0 ")));
    pair_run(p, 2 * PUSHOVER_POLL_MS);
    assert_int_equal(p->v[1].sent.n, 0);
    p->partitioned = true;
    pair_run(p, MS_PER_MIN);
    assert_int_equal(answer_polls(&p->v[1], "R0.", 200, ACKNOWLEDGED), 1);
    assert_states(&p->v[1], "a");
    pair_free(p);
}

static void the_receipt_of_a_digest_acknowledges_exactly_its_incidents(void **state UNUSED)
{
    struct world w;

    start_paged(&w, CONFIG);
    fire(&w, 2, 3);
    run(&w, PUSHOVER_POLL_MS);
    assert_int_equal(answer_polls(&w, "", 200, "{\"status\":1,\"expired\":1}"), 1);
    run(&w, MS_PER_MIN + PUSHOVER_POLL_MS);
    fire(&w, 4, 4);
    assert_int_equal(answer_polls(&w, "", 200, ACKNOWLEDGED), 1);
    assert_states(&w, "aaat");
    world_clear(&w);
}

static void concurrent_requests_are_limited_and_take_turns(void **state UNUSED)
{
    struct world w;

    start_paged(&w, PAGED_BY(PUSHOVER ", digest: false"));
    fire(&w, 2, 4);
    run(&w, PUSHOVER_POLL_MS);
    assert_int_equal(answer_polls(&w, "", 200, WAITING), 1);
    assert_int_equal(answer_polls(&w, "", 200, ACKNOWLEDGED), 1);
    assert_states(&w, "ttat");
    world_clear(&w);
}

static void receipts_are_not_read_by_default(void **state UNUSED)
{
    struct world w;

    start_paged(&w, PAGED_BY("pushover_configs: [{token: app, user_key: key}]"));
    run(&w, MS_PER_MIN);
    assert_int_equal(w.sent.n, 1);
    world_clear(&w);
}

static void a_rejected_request_is_not_repeated(void **state UNUSED)
{
    for (int status = 400; status <= 404; status++) {
        struct world w;

        start_paged(&w, CONFIG);
        run(&w, PUSHOVER_POLL_MS);
        assert_int_equal(answer_polls(&w, "", 429, ""), 1);
        run(&w, PUSHOVER_POLL_MS);
        assert_int_equal(answer_polls(&w, "", status, "{\"status\":0}"), 1);
        run(&w, 2 * MS_PER_MIN);
        assert_int_equal(answer_polls(&w, "", 200, WAITING), 0);
        world_clear(&w);
    }
}

static void the_receipt_of_a_removed_user_does_not_acknowledge(void **state UNUSED)
{
    struct world w;
    struct person *ann;

    start_paged(&w, CONFIG);
    run(&w, PUSHOVER_POLL_MS);
    ann = unconst(global_config_find_user(node_config(world_global(&w)), STR("ann")));
    ann->is_locked_out = true;
    assert_int_equal(answer_polls(&w, "R0.", 200, ACKNOWLEDGED), 1);
    assert_states(&w, "t");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(polling_is_paced_and_continues_after_errors_and_a_restart),
        cmocka_unit_test(an_old_receipt_does_not_acknowledge_again),
        cmocka_unit_test(another_node_polls_after_a_failover),
        cmocka_unit_test(the_receipt_of_a_digest_acknowledges_exactly_its_incidents),
        cmocka_unit_test(concurrent_requests_are_limited_and_take_turns),
        cmocka_unit_test(receipts_are_not_read_by_default),
        cmocka_unit_test(a_rejected_request_is_not_repeated),
        cmocka_unit_test(the_receipt_of_a_removed_user_does_not_acknowledge),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
