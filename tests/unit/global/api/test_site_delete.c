/* Tests deleting a site that has been permanently shut down. */
#include "tests/unit/global/incident_world.h"

#define FRA1 "/api/v1/sites/fra1"

static const struct incident *find_by_title(struct world *w, const char *title)
{
    const struct incident *i;

    for (i = incident_first(global_of_world(w)); i != NULL; i = incident_next(i)) {
        if (strcmp(i->title, title) == 0)
            return i;
    }
    return NULL;
}

/* Fires one alert at both edges of fra1 and another at ams1, and then lets fra1 go silent. */
static void setup(struct world *w, const char *config)
{
    world_init_config(w, "g1", config);
    grant(w, fra_e1, UUID_A);
    grant(w, fra_e2, UUID_C);
    grant(w, ams_e1, UUID_B);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1, .name = "Here");
    SEND_ALERT(w, fra_e2, UUID_C, .seq = 1, .name = "Here");
    SEND_ALERT(w, ams_e1, UUID_B, .seq = 1, .name = "There");
    advance_with_duty(w, ams_e1, UUID_B, 3 * MS_PER_MIN);
    deliver_all(w);
    assert_string_equal(incident_state(find_by_title(w, "TocsinSiteSilent fra1")), "triggered");
    assert_string_equal(incident_state(find_by_title(w, "Here")), "triggered");
}

static void deleting_a_site_resolves_its_incidents(void **state)
{
    struct world w;

    (void)state;
    setup(&w, ONE_NODE_CONFIG);
    assert_answer(&w, web(&w, "DELETE", "/api/v1/sites/par1", "", ""), 404,
                  "site \\\"par1\\\" not found");
    assert_answer(&w, web(&w, "DELETE", FRA1, "", ""), 200, "\"site\":\"fra1\"");
    for (int n = 0; n < 2; n++) {
        assert_null(site_find(global_of_world(&w), STR("fra1")));
        assert_int_equal(site_silent_count(global_of_world(&w)), 0);
        assert_string_equal(incident_state(find_by_title(&w, "TocsinSiteSilent fra1")), "resolved");
        assert_string_equal(incident_state(find_by_title(&w, "Here")), "resolved");
        assert_string_equal(incident_state(find_by_title(&w, "There")), "triggered");
        advance_with_duty(&w, ams_e1, UUID_B, 3 * MS_PER_MIN);
        world_restart(&w);
        advance_with_duty(&w, ams_e1, UUID_B, 3 * MS_PER_MIN);
    }
    assert_answer(&w, web(&w, "DELETE", FRA1, "", ""), 404, "site \\\"fra1\\\" not found");
    world_clear(&w);
}

/* The deleted site is part of an incident that is still firing at ams1. */
static void an_incident_stays_open_for_its_remaining_site(void **state)
{
    const struct incident *i;
    struct world w;

    (void)state;
    setup(&w, ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .name = "There");
    advance_with_duty(&w, ams_e1, UUID_B, 3 * MS_PER_MIN);
    i = find_by_title(&w, "There");
    assert_int_equal(i->sites.n, 2);
    assert_answer(&w, web(&w, "DELETE", FRA1, "", ""), 200, "\"site\":\"fra1\"");
    assert_answer(&w, incident_request(&w, i, "note", "{\"comment\":\"it goes on\"}"), 200,
                  "\"v\":1");
    advance_with_duty(&w, ams_e1, UUID_B, MS_PER_MIN);
    assert_answer(&w, incident_request(&w, i, "ack", "{}"), 200, "true");
    assert_string_equal(incident_state(i), "acknowledged");
    world_clear(&w);
}

static void a_returning_edge_recreates_the_site(void **state)
{
    struct world w;

    (void)state;
    setup(&w, ONE_NODE_CONFIG);
    assert_answer(&w, web(&w, "DELETE", FRA1, "", ""), 200, "\"v\":1");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .episode = 2, .name = "Again");
    assert_answer(&w, web(&w, "DELETE", FRA1, "", ""), 409, "site fra1 is still connected");
    advance_with_duty(&w, ams_e1, UUID_B, 3 * MS_PER_MIN);
    assert_string_equal(incident_state(find_by_title(&w, "TocsinSiteSilent fra1")), "triggered");
    world_clear(&w);
}

static void only_members_of_root_can_delete_a_site(void **state)
{
    struct world w;

    (void)state;
    setup(&w, RECEIVERS "teams:\n"
                        "- {name: root, escalation_policy: sre, roles: {primary: sre}, "
                        "members: [bob]}\n" POLICIES);
    assert_answer(&w, web(&w, "DELETE", FRA1, "", ""), 403, "alice is not a member of team root");
    assert_non_null(site_find(global_of_world(&w), STR("fra1")));
    world_clear(&w);
}

static void the_response_waits_for_the_commit(void **state)
{
    struct world w;
    uint64_t id;

    (void)state;
    for (int fails = 0; fails < 2; fails++) {
        setup(&w, ONE_NODE_CONFIG);
        w.manual_commit = true;
        id = web(&w, "DELETE", FRA1, "", "");
        assert_int_equal(world_status(&w, id), 0);
        if (fails)
            world_fail(&w, STORE_FULL);
        else
            world_commit(&w);
        assert_int_equal(world_status(&w, id), fails ? 503 : 200);
        world_clear(&w);
    }
}

static void a_missing_edge_is_reported_until_it_is_retired(void **state UNUSED)
{
    static const char title[] = "TocsinEdgeMissing fra1/e2", path[] = "/api/v1/edges/fra1/e2";
    struct world w;

    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    grant(&w, fra_e1, UUID_A);
    grant(&w, fra_e2, UUID_C);
    assert_answer(&w, web(&w, "DELETE", path, "", ""), 409, "in contact recently");
    assert_answer(&w, web(&w, "DELETE", "/api/v1/edges/fra1/e3", "", ""), 404, "edge not found");
    advance_with_duty(&w, fra_e1, UUID_A, 590 * MS_PER_S);
    assert_null(find_by_title(&w, title));
    advance_with_duty(&w, fra_e1, UUID_A, 20 * MS_PER_S);
    assert_string_equal(incident_state(find_by_title(&w, title)), "triggered");
    assert_answer(&w, web(&w, "DELETE", path, "", ""), 200, "fra1");
    assert_string_equal(incident_state(find_by_title(&w, title)), "resolved");
    world_restart(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 15 * MS_PER_MIN);
    assert_int_equal(count(&w), 1);
    assert_true(newest(&w)->facts.resolved);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(deleting_a_site_resolves_its_incidents),
        cmocka_unit_test(an_incident_stays_open_for_its_remaining_site),
        cmocka_unit_test(a_returning_edge_recreates_the_site),
        cmocka_unit_test(only_members_of_root_can_delete_a_site),
        cmocka_unit_test(the_response_waits_for_the_commit),
        cmocka_unit_test(a_missing_edge_is_reported_until_it_is_retired),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
