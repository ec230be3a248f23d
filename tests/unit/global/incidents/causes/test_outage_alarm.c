/* Tests the alarm for an outage across teams, and the counts of related incidents. */
#include "tests/unit/global/cluster_pair.h"
#include "tests/unit/global/incidents/causes/outage_world.h"
#include "tests/unit/global/phone_world.h"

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
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1, .name = "Elsewhere", .team = "app",
               .starts_ms = w.now.wall_ms);
    run(&w, 20);
    assert_int_equal(sent(&w, "//app/", PAGE), 3);
    assert_int_equal(sent(&w, "//root/", ""), 0);
    assert_answer(&w, act(&w, "Shop", "", ""), 200, "\"related_incidents\":2,");
    world_clear(&w);
}

static void run_both_sites(struct world *w, int seconds)
{
    for (int n = 0; n < seconds; n += 5) {
        grant(w, ams_e1, UUID_B);
        run(w, 5);
    }
}

static void fail_ams1(struct world *w)
{
    SEND_ALERT(w, ams_e1, UUID_B, .seq = 1, .fp = 1, .name = "Router", .team = "net",
               .starts_ms = w->now.wall_ms);
    SEND_ALERT(w, ams_e1, UUID_B, .seq = 2, .fp = 2, .name = "Cache", .team = "db",
               .starts_ms = w->now.wall_ms);
    SEND_ALERT(w, ams_e1, UUID_B, .seq = 3, .fp = 3, .name = "Queue", .team = "app",
               .starts_ms = w->now.wall_ms);
}

static void fail_fra1_again(struct world *w)
{
    fire(w, OTHER_HOST, "Router", "net");
    fire(w, OTHER_HOST + 1, "Cache", "db");
    fire(w, OTHER_HOST + 2, "Queue", "app");
}

static void several_sites_give_one_alarm(void **state UNUSED)
{
    struct world w;

    start_outage(&w, WITH_ALARM);
    fail_ams1(&w);
    run_both_sites(&w, 60);
    assert_answer(&w, act(&w, ALARM, "", ""), 200, "at ams1, fra1 within");
    (void)act(&w, ALARM, "ack", "");
    run_both_sites(&w, 600);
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
    fail_fra1_again(&w);
    run(&w, 10);
    assert_int_equal(sent(&w, "//root/", PAGE), 2);
    world_clear(&w);
}

static void a_new_site_pages_once_after_any_answer(void **state UNUSED)
{
    static const char *const verbs[] = {"ack", "attach", "resolve"};

    for (size_t n = 0; n < ARRAY_SIZE(verbs); n++) {
        struct world w;

        start_outage(&w, WITH_ALARM);
        if (strcmp(verbs[n], "attach") == 0)
            (void)attach(&w, "Switch", ALARM, "");
        else
            (void)act(&w, ALARM, verbs[n], "");
        run(&w, 20);
        fail_ams1(&w);
        run_both_sites(&w, 45);
        assert_int_equal(sent(&w, "//root/", PAGE), 2);
        assert_contains(last_page(&w)->body, "at ams1, fra1 within");
        (void)act(&w, ALARM, "ack", "");
        advance(&w, 1);
        world_restart(&w);
        run_both_sites(&w, 900);
        assert_int_equal(sent(&w, "//root/", PAGE), 2);
        world_clear(&w);
    }
}

static void a_later_outage_at_the_same_site_pages_again(void **state UNUSED)
{
    for (int delay_s = 120; delay_s <= 600; delay_s += 480) {
        struct world w;

        start_outage(&w, WITH_ALARM);
        (void)act(&w, ALARM, "ack", "");
        run(&w, delay_s);
        fail_fra1_again(&w);
        run(&w, 45);
        (void)act(&w, ALARM, "ack", "");
        run(&w, 600);
        assert_int_equal(sent(&w, "//root/", PAGE), delay_s > 300 ? 2 : 1);
        world_clear(&w);
    }
}

/* Opens and acknowledges incidents of three teams at fra1. Much later, their alerts fire at ams1.
 */
static size_t root_pages_after_spreading(int fra1_interval_s, int ams1_interval_s)
{
    static const char *const teams[] = {"net", "db", "web"};
    struct world w;
    size_t pages;

    start(&w, WITH_ALARM);
    for (size_t n = 0; n < ARRAY_SIZE(teams); n++) {
        fire(&w, n + 1, teams[n], teams[n]);
        run(&w, fra1_interval_s);
        (void)act(&w, teams[n], "ack", "");
    }
    run(&w, 900);
    pages = sent(&w, "//root/", PAGE);
    if (pages > 0)
        (void)act(&w, ALARM, "ack", "");
    for (size_t n = 0; n < ARRAY_SIZE(teams); n++) {
        SEND_ALERT(&w, ams_e1, UUID_B, .seq = n + 1, .fp = n + 1, .name = teams[n],
                   .team = teams[n], .starts_ms = w.now.wall_ms);
        run_both_sites(&w, ams1_interval_s);
    }
    run_both_sites(&w, 90);
    pages = sent(&w, "//root/", PAGE) - pages;
    world_clear(&w);
    return pages;
}

static void an_open_incident_counts_from_its_first_page_for_each_site(void **state UNUSED)
{
    assert_int_equal(root_pages_after_spreading(400, 5), 1);
    assert_int_equal(root_pages_after_spreading(5, 5), 1);
    assert_int_equal(root_pages_after_spreading(5, 400), 0);
}

/* Returns the number of pages that the root team has received so far. */
static size_t run_pair(struct cluster_pair *p, int seconds)
{
    for (int n = 0; n < seconds; n++) {
        pair_grant_duty(p);
        grant(&p->v[1], ams_e1, UUID_B);
        heartbeat_with_holder(&p->v[0], ams_e1, UUID_B, "g2", "");
        pair_run(p, MS_PER_S);
        deliver_all(&p->v[0]);
        deliver_all(&p->v[1]);
    }
    return sent(&p->v[0], "//root/", PAGE) + sent(&p->v[1], "//root/", PAGE);
}

static void two_nodes_page_once_for_a_new_site(void **state UNUSED)
{
    struct cluster_pair *p = pair_new(WITH_ALARM TWO_NODES, NULL);

    PAIR_SEND_ALERT(p, .seq = 1, .fp = 1, .name = "Switch", .team = "net",
                    .starts_ms = p->v[0].now.wall_ms);
    PAIR_SEND_ALERT(p, .seq = 2, .fp = 2, .name = "Database", .team = "db",
                    .starts_ms = p->v[0].now.wall_ms);
    PAIR_SEND_ALERT(p, .seq = 3, .fp = 3, .name = "Shop", .team = "web",
                    .starts_ms = p->v[0].now.wall_ms);
    assert_int_equal(run_pair(p, 40), 1);
    (void)act(&p->v[0], ALARM, "ack", "");
    fail_ams1(&p->v[0]);
    fail_ams1(&p->v[1]);
    assert_int_equal(run_pair(p, 45), 2);
    (void)act(&p->v[1], ALARM, "ack", "");
    assert_int_equal(run_pair(p, 120), 2);
    pair_free(p);
}

/* Ann is on call for all teams, and gets digests by text message. */
#define SMALL_TEAM(name) "- {name: " name ", owns: ['team=\"" name "\"'], roles: {primary: ann}}\n"
#define ONE_PHONE \
    PHONE_RECEIVERS \
    "users: [{name: ann, contacts: {phone: '+491711'}, notify: [{receiver: sms}]}]\n" \
    "outage_alarm: {enabled: true}\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{user: ann}], delay: 1h}]}]\n" \
    "teams:\n- {name: root, escalation_policy: p}\n" EACH_TEAM(SMALL_TEAM)

static void a_reply_covers_only_the_sites_in_its_page(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct world w;

    start_outage(&w, ONE_PHONE "group_wait: 2s\n");
    run(&w, 120);
    fail_ams1(&w);
    run_both_sites(&w, 70);
    (void)TEXT(&w, ANN, SM("1"), arena_fmt(a, "%.8s", named(&w, ALARM)->id).p);
    assert_true(incident_acked(named(&w, ALARM)));
    run_both_sites(&w, 40);
    assert_int_equal(sent(&w, "", "have+now+been+paged+at+ams1"), 1);
    world_clear(&w);
}

static void a_digest_lists_the_alarm_first_and_names_its_teams(void **state UNUSED)
{
    struct world w;

    start_outage(&w, ONE_PHONE "group_wait: 2s\n");
    fire(&w, OTHER_HOST, "Queue", "app");
    run(&w, 70);
    assert_contains(last_page(&w)->body, "including+" ALARM);
    assert_contains(last_page(&w)->body, "Teams+paged+at+fra1");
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
        cmocka_unit_test(a_new_site_pages_once_after_any_answer),
        cmocka_unit_test(a_later_outage_at_the_same_site_pages_again),
        cmocka_unit_test(an_open_incident_counts_from_its_first_page_for_each_site),
        cmocka_unit_test(two_nodes_page_once_for_a_new_site),
        cmocka_unit_test(a_reply_covers_only_the_sites_in_its_page),
        cmocka_unit_test(a_digest_lists_the_alarm_first_and_names_its_teams),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
