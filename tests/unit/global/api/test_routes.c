/* Tests the HTTP API of a global node: authentication, routing, errors, incident actions and alert
 * listings. */
#include "global/core/cluster/node/rejected_requests.h"
#include "global/core/incidents/lifecycle/write_confirmation.h"
#include "tests/unit/global/incident_world.h"

static void setup(struct world *w)
{
    world_init_config(w, "g1", ONE_NODE_CONFIG);
    grant(w, fra_e1, UUID_A);
}

static uint64_t web_as(struct world *w, struct principal who, const char *method, const char *path,
                       const char *origin)
{
    struct engine_input in = {.kind = ENGINE_REQUEST};

    in.request = (struct engine_request){.id = w->next_request++,
                                         .listener = LISTENER_WEB,
                                         .who = who,
                                         .method = str_from(method),
                                         .path = str_from(path),
                                         .origin = str_from(origin)};
    world_step(w, &in);
    return in.request.id;
}

static void only_health_endpoints_work_without_credentials(void **state)
{
    static const char *const closed[] = {"/api/v1/incidents",
                                         "/api/v1/sites",
                                         "/api/v1/teams",
                                         "/api/v2/alerts",
                                         "/metrics",
                                         "/api/v2/status",
                                         "/api/v1/incidents/abcdef/ack"};
    struct principal anonymous = {.kind = PRINCIPAL_NONE};
    struct principal edge = {.kind = PRINCIPAL_PEER};
    struct world w;

    (void)state;
    setup(&w);
    for (size_t n = 0; n < ARRAY_SIZE(closed); n++) {
        assert_answer(&w, web_as(&w, anonymous, "GET", closed[n], ""), 401,
                      "authentication required");
        assert_answer(&w, web_as(&w, edge, "POST", closed[n], ""), 403,
                      "requires a user certificate");
    }
    assert_int_equal(rejection_count(global_of_world(&w), REJECTED_IDENTITY), ARRAY_SIZE(closed));
    assert_answer(&w, web_as(&w, anonymous, "GET", "/-/healthy", ""), 200, "OK");
    assert_answer(&w, web_as(&w, anonymous, "GET", "/-/ready", ""), 200, "OK");
    world_clear(&w);
}

static void a_suppressed_incident_reports_the_cause(void **state)
{
    static const char *const causes[][2] = {
        {"silence:1b9c", "silenced"}, {"inhibited:9f", "inhibited"}, {"muted:night", "muted"}};
    const struct answer *a;
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    for (uint64_t n = 0; n < ARRAY_SIZE(causes); n++) {
        char text[64];

        SEND_ALERT(&w, fra_e1, UUID_A, .seq = n + 2, .suppressed = causes[n][0]);
        (void)snprintf(text, sizeof(text), "\"state\":\"triggered\",\"suppressed\":\"%s\"",
                       causes[n][1]);
        assert_answer(&w, web(&w, "GET", "/api/v1/incidents", "", ""), 200, text);
    }
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 5, .state = "resolved", .suppressed = "silence:1b9c");
    a = world_answer(&w, web(&w, "GET", "/api/v1/incidents", "", ""));
    assert_null(strstr(a->body, "\"suppressed\":\""));
    world_clear(&w);
}

static void an_incident_lists_the_next_recipients(void **state)
{
    const char *next = "\"next\":[\"lead\",\"chat\",\"sre\"]";
    const struct answer *a;
    char path[128], ack[128];
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    (void)snprintf(path, sizeof(path), "/api/v1/incidents/%s", newest(&w)->id);
    (void)snprintf(ack, sizeof(ack), "%s/ack", path);
    assert_answer(&w, web(&w, "GET", path, "", ""), 200, next);
    assert_answer(&w, web(&w, "POST", ack, "", ""), 200, "\"effective\":true");
    assert_answer(&w, web(&w, "GET", path, "", ""), 200, next);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    a = world_answer(&w, web(&w, "GET", path, "", ""));
    assert_null(strstr(a->body, "\"next\""));
    world_clear(&w);
}

static void each_route_returns_the_expected_status(void **state)
{
    static const struct {
        const char *method, *path, *query, *body;
        int status;
        const char *text;
    } cases[] = {
        {"GET", "/api/v1/incidents", "", "", 200, "\"matching\":1"},
        {"GET", "/api/v1/incidents", "state=open&team=plat&site=fra1", "", 200, "\"matching\":1"},
        {"GET", "/api/v1/incidents", "site=ams1", "", 200, "\"matching\":0"},
        {"GET", "/api/v1/incidents", "", "", 200, "\"node\":\"g1\",\"globals\":[]"},
        {"GET", "/api/v1/incidents", "state=acknowledged", "", 200, "\"incidents\":[]"},
        {"GET", "/api/v1/incidents", "state=odd", "", 400, "\\\"state\\\" must be one of"},
        {"GET", "/api/v1/incidents", "limit=0", "", 400, "limit"},
        {"GET", "/api/v1/incidents", "limit=10001", "", 400, "limit"},
        {"PUT", "/api/v1/incidents", "", "", 405, "not allowed"},
        {"GET", "/api/v1/incidents/ffffffff", "", "", 404, "incident ffffffff not found"},
        {"GET", "/api/v1/sites", "", "", 200, "\"duty_here\":true"},
        {"GET", "/api/v1/teams", "", "", 200, "\"name\":\"plat\""},
        {"GET", "/api/v2/alerts", "", "", 200, "\"site\":\"fra1\""},
        {"GET", "/api/v2/alerts", "filter=site%3D%22ams1%22", "", 200, "[]"},
        {"GET", "/api/v2/alerts", "filter=%7Bsite%3D%22ams1%22%7D", "", 200, "[]"},
        {"GET", "/api/v2/alerts", "filter=%7B", "", 400, ""},
        {"GET", "/api/v2/status", "", "", 200, "versionInfo"},
        {"GET", "/metrics", "", "", 200, "tocsin_global_incidents_open 1"},
        {"GET", "/metrics", "", "", 200, "tocsin_global_site_duty{site=\"fra1\",holder=\"g1\"} 1"},
        {"GET", "/metrics", "", "", 200, "tocsin_global_site_silent{site=\"fra1\"} 0"},
        {"GET", "/nowhere", "", "", 404, "path not found"},
        {"DELETE", "/api/v2/alerts", "", "", 405, "not allowed"},
    };
    static const struct {
        const char *method, *verb, *body;
        int status;
        const char *text;
    } actions[] = {
        {"GET", "", "", 200, "\"members_left_out\":0"},
        {"POST", "", "", 405, "not allowed"},
        {"GET", "/ack", "", 405, "not allowed"},
        {"PUT", "/ack", "", 405, "not allowed"},
        {"DELETE", "/resolve", "", 405, "not allowed"},
        {"POST", "/odd", "", 404, "path not found"},
        {"POST", "/ack", "5", 400, "must be a JSON object"},
        {"POST", "/ack", "{\"comment\":5}", 400, "comment"},
        {"POST", "/unack", "", 409, "triggered"},
        {"POST", "/resolve", "", 409, "force"},
        {"POST", "/ack", "null", 200, "\"effective\":true"},
        {"POST", "/unack", "", 200, "\"effective\":true"},
        {"POST", "/resolve", "{\"force\":true}", 200, "\"effective\":true"},
        {"POST", "/resolve", "{\"force\":true}", 409, "resolved"},
        {"POST", "/ack", "", 409, "resolved"},
    };
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++)
        assert_answer(&w, web(&w, cases[n].method, cases[n].path, cases[n].query, cases[n].body),
                      cases[n].status, cases[n].text);
    for (size_t n = 0; n < ARRAY_SIZE(actions); n++) {
        char path[128];

        (void)snprintf(path, sizeof(path), "/api/v1/incidents/%.8s%s", newest(&w)->id,
                       actions[n].verb); /* Uses a unique prefix of the ID. */
        assert_answer(&w, web(&w, actions[n].method, path, "", actions[n].body), actions[n].status,
                      actions[n].text);
    }
    world_clear(&w);
}

static void a_405_lists_the_allowed_methods(void **state)
{
    static const struct {
        const char *method, *path, *allow;
    } cases[] = {
        {"PUT", "/api/v1/incidents", "GET, POST"},
        {"PUT", "/api/v1/incidents/", "GET, POST"},
        {"POST", "/api/v1/incidents/abcdef", "GET"},
        {"GET", "/api/v1/incidents/abcdef/ack", "POST"},
        {"PUT", "/metrics", "GET"},
        {"GET", "/metricsabc", ""},
        {"GET", "/api/v1/incidents/a/ack/b", ""},
    };
    struct principal anonymous = {.kind = PRINCIPAL_NONE};
    struct world w;

    (void)state;
    setup(&w);
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        uint64_t id = web(&w, cases[n].method, cases[n].path, "", "");

        assert_int_equal(world_status(&w, id), cases[n].allow[0] != '\0' ? 405 : 404);
        assert_string_equal(world_answer(&w, id)->allow, cases[n].allow);
    }
    assert_answer(&w, web_as(&w, anonymous, "OPTIONS", "/-/ready", ""), 200, "OK");
    world_clear(&w);
}

static void cross_origin_actions_are_rejected(void **state)
{
    static const struct {
        const char *origin;
        int status;
    } cases[] = {{"https://evil.example", 403},
                 {"https://g1", 403},
                 {"https://g1:91", 403},
                 {"null", 403},
                 {"https://g1:9193", 200}};
    struct principal alice = {.kind = PRINCIPAL_USER, .user = STR("alice")};
    struct world w;
    char path[128];

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    (void)snprintf(path, sizeof(path), "/api/v1/incidents/%s/ack", newest(&w)->id);
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        uint64_t id = web_as(&w, alice, "POST", path, cases[n].origin);

        edges_confirm_mirrors(&w);
        assert_answer(&w, id, cases[n].status, "");
    }
    world_clear(&w);
}

static void an_ack_waits_for_the_commit_and_reports_a_failure(void **state)
{
    struct world w;
    uint64_t id;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    w.manual_commit = true;
    id = incident_request(&w, newest(&w), "ack", "");
    advance(&w, 10000);
    assert_int_equal(world_status(&w, id), 0);
    world_fail(&w, STORE_FULL);
    assert_answer(&w, id, 503, "not_stored");
    id = incident_request(&w, newest(&w), "ack", "");
    assert_answer(&w, id, 503, "not_stored");
    world_commit(&w);
    id = incident_request(&w, newest(&w), "ack", "");
    assert_int_equal(world_status(&w, id), 0);
    world_commit(&w);
    edges_confirm_mirrors(&w);
    assert_answer(&w, id, 200, "true");
    id = incident_request(&w, newest(&w), "ack", ""); /* A repeated ack needs no write. */
    assert_answer(&w, id, 200, "true");
    world_clear(&w);
}

/* An ack or a forced resolve is rolled back if it cannot be stored, so escalation continues. */
static void an_action_that_cannot_be_stored_is_rolled_back(void **state)
{
    static const struct {
        const char *verb, *body;
    } cases[] = {{"ack", ""}, {"resolve", "{\"force\":true}"}};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world w;
        uint64_t id;

        setup(&w);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        deliver_all(&w);
        w.manual_commit = true;
        id = incident_request(&w, newest(&w), cases[n].verb, cases[n].body);
        assert_string_not_equal(incident_state(newest(&w)), "triggered");
        world_fail(&w, STORE_UNKNOWN);
        assert_answer(&w, id, 503, "not_stored");
        assert_string_equal(incident_state(newest(&w)), "triggered");
        id = incident_request(&w, newest(&w), cases[n].verb,
                              cases[n].body); /* The disk is still failing. */
        assert_answer(&w, id, 503, "not_stored");
        assert_string_equal(incident_state(newest(&w)), "triggered");
        world_commit(&w);
        w.manual_commit = false;
        advance_with_duty(&w, fra_e1, UUID_A, 130000);
        assert_int_equal(pages_to(&w, "http://lead/"), 1);
        assert_int_equal(count(&w), 1);
        world_clear(&w);
    }
}

/* A new alert opens the next generation before the forced resolve fails to be stored. All alerts
 * then belong to that generation, even after a restart. */
static void a_failed_resolve_moves_its_alerts_to_the_next_generation(void **state)
{
    struct world w;
    uint64_t id;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2);
    w.manual_commit = true;
    id = incident_request(&w, newest(&w), "resolve", "{\"force\":true}");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .fp = 3, .episode = 3);
    assert_int_equal(count(&w), 2);
    world_fail(&w, STORE_UNKNOWN);
    assert_answer(&w, id, 503, "not_stored");
    world_commit(&w);
    w.manual_commit = false;
    world_restart(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 4, .state = "resolved");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 5, .fp = 3, .episode = 3, .state = "resolved");
    advance_with_duty(&w, fra_e1, UUID_A, 60000);
    assert_int_equal(count(&w), 2);
    assert_string_equal(incident_state(newest(&w)), "triggered");
    world_clear(&w);
}

/* Repeating an ack that is already stored succeeds even while the disk is failing. */
static void a_stored_ack_stays_active_while_the_disk_fails(void **state)
{
    struct world w;
    uint64_t id;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    assert_answer(&w, incident_request(&w, newest(&w), "ack", ""), 200, "true");
    w.manual_commit = true;
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .name = "B");
    world_fail(&w, STORE_FULL);
    id = incident_request(&w, incident_first(global_of_world(&w)), "ack", "");
    assert_answer(&w, id, 200, "true");
    id = incident_request(&w, incident_first(global_of_world(&w)), "unack", "");
    assert_answer(&w, id, 503, "not_stored");
    assert_true(incident_acked(incident_first(global_of_world(&w))));
    world_clear(&w);
}

static size_t json_array_length(const char *body)
{
    struct json_object *o = NULL;
    size_t n;

    assert_int_equal(json_parse(str_from(body), (struct json_opt){0}, &o, NULL), 0);
    n = json_object_array_length(o);
    json_object_put(o);
    return n;
}

static void fire_many(struct world *w, uint64_t n)
{
    char name[16];

    for (uint64_t k = 1; k <= n; k++) {
        (void)snprintf(name, sizeof(name), "N%lu", k);
        SEND_ALERT(w, fra_e1, UUID_A, .seq = k, .fp = k, .episode = k, .name = name);
    }
}

static void request_next_slice(struct world *w, uint64_t id)
{
    struct engine_input in = {.kind = ENGINE_MORE, .request_id = id};

    world_step(w, &in);
}

static void a_long_alert_list_is_sent_in_slices(void **state)
{
    struct world w;
    uint64_t id;
    size_t slices = 1;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    fire_many(&w, 2500);
    id = web(&w, "GET", "/api/v2/alerts", "", "");
    while (world_answer(&w, id)->more) {
        size_t had = strlen(world_answer(&w, id)->body);

        if (slices++ == 1) { /* An alert that resolves between slices must not abort the listing. */
            SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2501, .fp = 2500, .episode = 2500,
                       .name = "N2500", .state = "resolved");
            w.now.wall_ms += 721 * MS_PER_H;
            advance(&w, 1);
        }
        request_next_slice(&w, id);
        assert_true(strlen(world_answer(&w, id)->body) - had < KIB(200));
    }
    assert_true(slices > 3);
    assert_int_equal(json_array_length(world_answer(&w, id)->body), 2499);
    id = web(&w, "GET", "/api/v2/alerts", "filter=alertname%3D%22N2400%22", "");
    while (world_answer(&w, id)->more)
        request_next_slice(&w, id);
    assert_int_equal(json_array_length(world_answer(&w, id)->body), 1);
    world_clear(&w);
}

static void listings_are_limited_and_freed_on_disconnect(void **state)
{
    struct world w;
    uint64_t first = 0, id;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    fire_many(&w, 600);
    for (int n = 0; n < 16; n++) {
        id = web(&w, "GET", "/api/v2/alerts", "", "");
        assert_true(world_answer(&w, id)->more);
        if (n == 0)
            first = id;
    }
    assert_answer(&w, web(&w, "GET", "/api/v2/alerts", "", ""), 503,
                  "requests to list alerts (maximum 16)");
    {
        struct engine_input in = {.kind = ENGINE_CLIENT_GONE, .request_id = first};

        world_step(&w, &in);
    }
    request_next_slice(&w, first); /* Has no effect, because the client is gone. */
    id = web(&w, "GET", "/api/v2/alerts", "", "");
    assert_true(world_answer(&w, id)->more);
    world_clear(&w); /* Frees the node while listings are in progress. */
}

static void an_alert_from_two_edges_is_listed_once_per_site(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, fra_e2, UUID_B, .seq = 1);
    SEND_ALERT(&w, ams_e1, UUID_C, .seq = 1);
    assert_int_equal(
        json_array_length(world_answer(&w, web(&w, "GET", "/api/v2/alerts", "", ""))->body), 2);
    world_clear(&w);
}

/* Until an edge has a copy, the ack would be lost together with this node's database. */
static void an_ack_is_in_transit_until_an_edge_has_it(void **state)
{
    struct world w;
    char path[128];
    uint64_t id;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    (void)snprintf(path, sizeof(path), "/api/v1/incidents/%s/ack", newest(&w)->id);
    world_restart(&w);
    id = web_as(&w, (struct principal){.kind = PRINCIPAL_USER, .user = STR("alice")}, "POST", path,
                "https://g1:9193");
    advance(&w, ACK_WAIT_MS - 1);
    assert_int_equal(world_status(&w, id), 0);
    advance(&w, 1);
    assert_answer(&w, id, 202, "\"effective\":false");
    assert_answer(&w, incident_request(&w, newest(&w), "ack", ""), 200, "\"effective\":true");
    world_clear(&w);
}

/* The edges of a partitioned site cannot receive the ack, so they keep paging. */
static void an_ack_response_lists_partitioned_sites(void **state)
{
    const struct incident *i;
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1);
    i = newest(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 100 * MS_PER_S);
    assert_answer(&w, incident_request(&w, i, "ack", ""), 202,
                  "\"effective\":false,\"cut_off\":[\"ams1\"]");
    assert_string_equal(incident_state(i), "acknowledged");
    assert_answer(&w, incident_request(&w, i, "resolve", "{\"force\":true}"), 202,
                  "\"cut_off\":[\"ams1\"]");
    world_clear(&w);
}

static void an_ack_response_omits_a_site_with_no_firing_alerts(void **state)
{
    const struct incident *i;
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1);
    i = newest(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 100 * MS_PER_S);
    /* The edges of ams1 have nothing left to page. */
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 2, .state = "resolved");
    assert_answer(&w, incident_request(&w, i, "ack", ""), 200, "\"effective\":true");
    world_clear(&w);
}

static void health_checks_ignore_a_trailing_slash(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    w.manual_commit = true;
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    world_fail(&w, STORE_FULL);
    assert_int_equal(world_status(&w, web(&w, "GET", "/-/ready/", "", "")), 503);
    assert_answer(&w, web(&w, "GET", "/-/healthy/", "", ""), 200, "OK");
    world_clear(&w);
}

static void site_deletion_ignores_a_trailing_slash(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    advance(&w, 3 * MS_PER_MIN);
    assert_answer(&w, web(&w, "DELETE", "/api/v1/sites/fra1/", "", ""), 200, "\"site\":\"fra1\"");
    world_clear(&w);
}

static void a_truncated_list_keeps_the_alerts_that_still_fire(void **state)
{
    uint64_t seq = 1;
    struct world w;

    (void)state;
    setup(&w);
    for (; seq <= 1002; seq++)
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = seq, .fp = seq, .episode = seq);
    for (uint64_t fp = 1; fp <= 2; fp++)
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = seq++, .fp = fp, .episode = fp, .state = "resolved");
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200, "\"00000000000003ea\"");
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200, "\"alerts_left_out\":2,");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_health_endpoints_work_without_credentials),
        cmocka_unit_test(a_suppressed_incident_reports_the_cause),
        cmocka_unit_test(an_incident_lists_the_next_recipients),
        cmocka_unit_test(each_route_returns_the_expected_status),
        cmocka_unit_test(a_405_lists_the_allowed_methods),
        cmocka_unit_test(cross_origin_actions_are_rejected),
        cmocka_unit_test(an_ack_waits_for_the_commit_and_reports_a_failure),
        cmocka_unit_test(an_action_that_cannot_be_stored_is_rolled_back),
        cmocka_unit_test(a_failed_resolve_moves_its_alerts_to_the_next_generation),
        cmocka_unit_test(a_stored_ack_stays_active_while_the_disk_fails),
        cmocka_unit_test(an_ack_is_in_transit_until_an_edge_has_it),
        cmocka_unit_test(an_ack_response_lists_partitioned_sites),
        cmocka_unit_test(an_ack_response_omits_a_site_with_no_firing_alerts),
        cmocka_unit_test(a_long_alert_list_is_sent_in_slices),
        cmocka_unit_test(listings_are_limited_and_freed_on_disconnect),
        cmocka_unit_test(an_alert_from_two_edges_is_listed_once_per_site),
        cmocka_unit_test(health_checks_ignore_a_trailing_slash),
        cmocka_unit_test(site_deletion_ignores_a_trailing_slash),
        cmocka_unit_test(a_truncated_list_keeps_the_alerts_that_still_fire),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
