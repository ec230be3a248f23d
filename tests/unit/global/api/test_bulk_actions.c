/* Tests requests that apply one action to all matching incidents. */
#include "global/core/api/bulk_actions.h"
#include "global/core/incidents/lifecycle/write_confirmation.h"
#include "tests/unit/global/cluster_pair.h"

#define SOON_MS 20

static void three_incidents(struct world *w)
{
    world_init_config(w, "g1", ONE_NODE_CONFIG);
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1, .fp = 1, .name = "DiskFull");
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 2, .fp = 2, .name = "DiskFull", .team = "quiet");
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 3, .fp = 3, .name = "Other");
    deliver_all(w);
    assert_int_equal(count(w), 3);
}

static uint64_t post_bulk_action(struct world *w, const char *body)
{
    return web(w, "POST", "/api/v1/incidents/acts", "", body);
}

static size_t count_acked(struct world *w)
{
    struct incident *i;
    size_t n = 0;

    for (i = incident_first(global_of_world(w)); i != NULL; i = incident_next(i))
        n += incident_acked(i);
    return n;
}

static void all_matching_incidents_are_acknowledged(void **state)
{
    static const struct {
        const char *filter;
        size_t n;
    } cases[] = {
        {"\"matchers\":[\"alertname=\\\"DiskFull\\\"\"]", 2},
        {"\"matchers\":[\"alertname=~\\\"Disk.*|Other\\\"\"],\"team\":\"plat\"", 2},
        {"\"matchers\":[\"{alertname=\\\"DiskFull\\\",team=\\\"plat\\\"}\"]", 1},
        {"\"site\":\"fra1\"", 3},
        {"\"site\":\"ams1\"", 0},
        {"\"site\":\"fra1\",\"only\":[\"123456\"]", 0},
    };

    (void)state;
    for (size_t k = 0; k < ARRAY_SIZE(cases); k++) {
        char body[256];
        struct world w;
        uint64_t id;

        three_incidents(&w);
        (void)snprintf(body, sizeof(body), "{\"act\":\"ack\",%s,\"dry_run\":true}",
                       cases[k].filter);
        id = post_bulk_action(&w, body);
        (void)snprintf(body, sizeof(body), "\"matching\":%zu", cases[k].n);
        assert_answer(&w, id, 200, body);
        assert_int_equal(count_acked(&w), 0);
        (void)snprintf(body, sizeof(body), "{\"act\":\"ack\",%s,\"with\":{\"comment\":\"mine\"}}",
                       cases[k].filter);
        id = post_bulk_action(&w, body);
        assert_answer(&w, id, 200,
                      cases[k].n > 0 ? "\"status\":200,\"answer\":{\"v\":1,\"effective\":true}"
                                     : "\"incidents\":[]");
        assert_int_equal(count_acked(&w), cases[k].n);
        assert_int_equal(bulk_actions_count(global_of_world(&w)), 0);
        world_clear(&w);
    }
}

/* A failure for one incident does not stop the others, and the response reports each result. */
static void each_incident_has_its_own_result(void **state)
{
    struct world w;

    (void)state;
    three_incidents(&w);
    assert_answer(&w, post_bulk_action(&w, "{\"act\":\"escalate\",\"site\":\"fra1\"}"), 200,
                  "\"paging\":\"sre\"");
    assert_answer(&w, post_bulk_action(&w, "{\"act\":\"resolve\",\"site\":\"fra1\"}"), 409,
                  "\"status\":409,\"answer\":{\"error\":\"an alert is still firing");
    assert_int_equal(pages_to(&w, "http://lead/"), 2);
    assert_answer(
        &w,
        post_bulk_action(&w, "{\"act\":\"note\",\"site\":\"fra1\",\"with\":{\"comment\":\"a\"}}"),
        200, "true");
    world_clear(&w);
}

static void a_bulk_action_waits_for_the_paging_node(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
    uint64_t id;

    (void)state;
    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    pair_run(p, SOON_MS);
    p->partitioned = true;
    id = post_bulk_action(&p->v[1], "{\"act\":\"ack\",\"team\":\"plat\"}");
    pair_run(p, SOON_MS);
    assert_int_equal(world_status(&p->v[1], id), 0);
    pair_run(p, INT64_C(2) * ACK_WAIT_MS);
    assert_answer(&p->v[1], id, 202, "\"effective\":false,\"node\":\"g1\"");
    id = post_bulk_action(&p->v[1], "{\"act\":\"resolve\",\"team\":\"plat\"}");
    assert_answer(&p->v[1], id, 409, "\"url\":\"https://g1:9193\"");
    pair_free(p);
}

static void invalid_or_oversized_requests_are_rejected(void **state)
{
    static const struct {
        const char *body;
        int status;
        const char *message;
    } cases[] = {
        {"", 400, ""},
        {"{\"act\":\"ack\"}", 400, "no incidents were selected"},
        {"{\"act\":\"drop\",\"site\":\"fra1\"}", 400, "must be one of ack, snooze, unack"},
        {"{\"act\":\"ack\",\"site\":\"fra1\",\"most\":501}", 400, "from 1 to 500"},
        {"{\"act\":\"ack\",\"matchers\":[\"a=~\\\"(\\\"\"]}", 400, ""},
        {"{\"act\":\"ack\",\"matchers\":[5]}", 400, "each matcher must be a string"},
        {"{\"act\":\"ack\",\"team\":\"platt\"}", 400,
         "team \\\"platt\\\" is not defined in global.yml"},
        {"{\"act\":\"ack\",\"site\":\"fra1\",\"most\":2}", 409,
         "3 incidents match, which exceeds the limit of 2"},
    };
    struct world w;

    (void)state;
    three_incidents(&w);
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++)
        assert_answer(&w, post_bulk_action(&w, cases[n].body), cases[n].status, cases[n].message);
    assert_int_equal(count_acked(&w), 0);
    world_clear(&w);
}

#define RESOLVE "{\"act\":\"resolve\",\"team\":\"plat\","

static void a_misnamed_restriction_is_rejected(void **state UNUSED)
{
    static const struct {
        const char *body, *message;
    } cases[] = {
        {RESOLVE "\"with\":{\"force\":true},\"dryRun\":true}", "dryRun"},
        {RESOLVE "\"dry_run\":false,\"dry-run\":\"yes\"}", "dry-run"},
        {RESOLVE "\"with\":{\"force\":true,\"dry_run\":true}}", "top level"},
        {RESOLVE "\"matcher\":\"alertname=Other\"}", "matchers"},
        {RESOLVE "\"macthers\":[\"alertname=Other\"]}", "macthers"},
        {RESOLVE "\"Site\":\"ams1\"}", "Site"},
        {RESOLVE "\"ids\":[]}", "only"},
        {RESOLVE "\"limit\":1}", "most"},
        {"{\"act\":\"ack\",\"site\":\"fra1\",\"teams\":[\"plat\"]}", "teams"},
    };
    struct world w;
    struct incident *i;

    three_incidents(&w);
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++)
        assert_answer(&w, post_bulk_action(&w, cases[n].body), 400, cases[n].message);
    assert_answer(&w,
                  web(&w, "POST", "/api/v1/incidents/acts", "dry_run=true",
                      RESOLVE "\"with\":{\"force\":true}}"),
                  400, "request body");
    for (i = incident_first(global_of_world(&w)); i != NULL; i = incident_next(i))
        assert_string_equal(incident_state(i), "triggered");
    world_clear(&w);
}

static void harmless_extra_fields_are_ignored(void **state UNUSED)
{
    struct world w;

    three_incidents(&w);
    assert_answer(&w,
                  post_bulk_action(
                      &w,
                      "{\"v\":1,\"act\":\"ack\",\"team\":\"plat\",\"owner\":\"ci\",\"id\":7,"
                      "\"host\":\"ci-1\",\"ticket\":\"OPS-1\",\"dryRun\":false,\"filter\":null}"),
                  200, "\"effective\":true");
    assert_int_equal(count_acked(&w), 2);
    world_clear(&w);
}

static void only_an_answer_by_id_applies_to_a_suppressed_incident(void **state UNUSED)
{
    struct world w;

    three_incidents(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 4, .fp = 4, .name = "Quiet", .suppressed = "silence:1");
    assert_answer(&w, web(&w, "GET", "/api/v1/incidents", "state=triggered", ""), 200,
                  "\"matching\":4");
    assert_answer(&w, web(&w, "GET", "/api/v1/incidents", "suppressed=false", ""), 200,
                  "\"matching\":3");
    assert_answer(&w, web(&w, "GET", "/api/v1/incident-counts", "", ""), 200,
                  "\"triggered\":4,\"acknowledged\":0,\"triggered_suppressed\":1");
    assert_answer(&w,
                  post_bulk_action(&w, "{\"act\":\"resolve\",\"site\":\"fra1\",\"dry_run\":true}"),
                  200, "\"matching\":3");
    assert_answer(&w, post_bulk_action(&w, "{\"act\":\"note\",\"site\":\"fra1\",\"dry_run\":true}"),
                  200, "\"matching\":4");
    (void)post_bulk_action(&w, "{\"act\":\"ack\",\"site\":\"fra1\"}");
    assert_answer(&w, incident_request(&w, newest(&w), "ack", "{\"skip_suppressed\":true}"), 409,
                  "suppressed");
    assert_int_equal(count_acked(&w), 3);
    (void)incident_request(&w, newest(&w), "ack", "");
    assert_int_equal(count_acked(&w), 4);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_matching_incidents_are_acknowledged),
        cmocka_unit_test(each_incident_has_its_own_result),
        cmocka_unit_test(a_bulk_action_waits_for_the_paging_node),
        cmocka_unit_test(invalid_or_oversized_requests_are_rejected),
        cmocka_unit_test(a_misnamed_restriction_is_rejected),
        cmocka_unit_test(harmless_extra_fields_are_ignored),
        cmocka_unit_test(only_an_answer_by_id_applies_to_a_suppressed_incident),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
