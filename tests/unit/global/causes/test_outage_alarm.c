/* Tests the alarm for an outage across teams, and the counts of related incidents. */
#include "tests/unit/global/causes/outage_world.h"

#define ALARM "TocsinOutageAcrossTeams"
#define WITH_ALARM COMPANY "outage_alarm: {enabled: true}\n"

static void the_alarm_is_off_by_default(void **state UNUSED)
{
    struct world w;

    start_outage(&w, COMPANY);
    assert_int_equal(sent(&w, "//root/", ""), 0);
    world_clear(&w);
}

static void the_root_team_gets_one_page_with_the_site_and_the_teams(void **state UNUSED)
{
    struct world w;

    start_outage(&w, WITH_ALARM);
    assert_int_equal(sent(&w, "//root/", "at fra1 within 5 minutes: db, net, web."), 1);
    fire(&w, OTHER_HOST, "Queue", "app");
    run(&w, 900);
    world_restart(&w);
    resolve(&w, SWITCH);
    resolve(&w, DATABASE);
    run(&w, 60);
    assert_false(named(&w, ALARM)->facts.resolved);
    assert_answer(&w, attach(&w, ALARM, "Shop", ""), 409, "create a manual incident");
    resolve(&w, REPLICA);
    run(&w, 5);
    assert_true(named(&w, ALARM)->facts.resolved);
    assert_int_equal(sent(&w, "//root/", PAGE), 1);
    world_clear(&w);
}

static void the_number_of_teams_is_configurable(void **state UNUSED)
{
    struct world w;

    start_outage(&w, COMPANY "outage_alarm: {enabled: true, min_teams: 4}\n");
    assert_int_equal(sent(&w, "//root/", PAGE), 0);
    fire(&w, OTHER_HOST, "Queue", "app");
    run(&w, 10);
    assert_int_equal(sent(&w, "//root/", PAGE), 1);
    world_clear(&w);
}

static void only_urgent_alerts_at_one_site_and_time_count(void **state UNUSED)
{
    struct world w;

    start(&w, WITH_ALARM);
    fire(&w, SWITCH, "Switch", "net");
    run(&w, 310);
    fire(&w, DATABASE, "Database", "db");
    fire(&w, SHOP, "Shop", "web");
    fire(&w, OTHER_HOST, "Low", "app");
    (void)web(&w, "POST", "/api/v1/incidents", "", "{\"title\":\"Manual\",\"team\":\"app\"}");
    grant(&w, ams_e1, UUID_B);
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1, .name = "Elsewhere", .team = "app");
    run(&w, 20);
    assert_int_equal(sent(&w, "//app/", PAGE), 3);
    assert_int_equal(sent(&w, "//root/", ""), 0);
    assert_answer(&w, act(&w, "Shop", "", ""), 200, "\"related_incidents\":2,");
    world_clear(&w);
}

static void several_sites_give_one_alarm(void **state UNUSED)
{
    struct world w;

    start_outage(&w, WITH_ALARM);
    grant(&w, ams_e1, UUID_B);
    for (uint64_t host = SWITCH; host <= SHOP; host++)
        (void)send_alert_row(&w, ams_e1, UUID_B, hosts[host]);
    run(&w, 10);
    assert_answer(&w, act(&w, ALARM, "", ""), 200, "at ams1, fra1 within");
    assert_int_equal(sent(&w, "//root/", PAGE), 1);
    world_clear(&w);
}

static void the_next_outage_pages_after_a_manual_resolve(void **state UNUSED)
{
    struct world w;

    start_outage(&w, WITH_ALARM);
    (void)act(&w, ALARM, "resolve", "");
    run(&w, 900);
    assert_int_equal(sent(&w, "//root/", PAGE), 1);
    fire(&w, OTHER_HOST, "Router", "net");
    fire(&w, OTHER_HOST + 1, "Cache", "db");
    fire(&w, OTHER_HOST + 2, "Queue", "app");
    run(&w, 10);
    assert_int_equal(sent(&w, "//root/", PAGE), 2);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_alarm_is_off_by_default),
        cmocka_unit_test(the_root_team_gets_one_page_with_the_site_and_the_teams),
        cmocka_unit_test(the_number_of_teams_is_configurable),
        cmocka_unit_test(only_urgent_alerts_at_one_site_and_time_count),
        cmocka_unit_test(several_sites_give_one_alarm),
        cmocka_unit_test(the_next_outage_pages_after_a_manual_resolve),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
