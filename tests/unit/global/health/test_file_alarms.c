/* Tests what two global nodes do when a team file is rejected or differs between them. */
#include "global/core/health/file_alarms.h"
#include "global/core/incidents/record/system_alert.h"
#include "tests/lib/memory_files.h"
#include "tests/unit/global/cluster_pair.h"

#define ROOT(app_owns) \
    RECEIVERS \
    "escalation_policies: [{name: p, steps: [{notify: [{receiver: sre}], delay: 1h}]}]\n" \
    "teams: [{name: root, escalation_policy: p}, {name: app, owns: [team=" app_owns "]},\n" \
    "        {name: db, owns: [team=db], delegate: db/team.yml}]\n" \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"
#define TEAM \
    "team: db\nescalation_policy: own\n" \
    "escalation_policies: [{name: own, steps: [{notify: [{receiver: pager}], delay: 1h}]}]\n"
#define WITH_SUBTEAM TEAM "teams: [{name: pg, owns: [alertname=A]}]\n"

static struct memory_files disks[2];

static void reload(struct cluster_pair *p, int node, const char *root, const char *team)
{
    struct engine_input in = {.kind = ENGINE_CONFIG};
    struct config_report report;

    memory_files_set(&disks[node], STR("global.yml"), str_from(root));
    memory_files_set(&disks[node], STR("db/team.yml"), str_from(team));
    config_report_init(&report, STR("global.yml"));
    in.global_config = memory_files_load(&disks[node], &report);
    config_report_clear(&report);
    assert_int_equal(global_config_set_secret(in.global_config, str_from(p->v[node].secret), NULL),
                     0);
    world_step(&p->v[node], &in);
}

static void run_seconds(struct cluster_pair *p, int seconds)
{
    for (int s = 0; s < seconds; s += 10) {
        pair_grant_duty(p);
        pair_run(p, 10 * MS_PER_S);
        deliver_all(&p->v[0]);
        deliver_all(&p->v[1]);
    }
}

static struct cluster_pair *setup(void)
{
    struct cluster_pair *p = pair_new(ROOT("app"), NULL);

    for (int node = 0; node < 2; node++)
        reload(p, node, ROOT("app"), TEAM);
    run_seconds(p, 70);
    return p;
}

static void teardown(struct cluster_pair *p)
{
    pair_free(p);
    for (int node = 0; node < 2; node++)
        buf_clear(&disks[node].last_good);
}

static size_t team_pages(const struct cluster_pair *p)
{
    return pages_to(&p->v[0], "http://pager/") + pages_to(&p->v[1], "http://pager/");
}

static void the_team_is_notified_once_of_its_rejected_file(void **state UNUSED)
{
    struct cluster_pair *p = setup();

    reload(p, 0, ROOT("app"), TEAM "oops: 1\n");
    run_seconds(p, 20);
    reload(p, 1, ROOT("app"), TEAM); /* The change has not reached this node yet. */
    reload(p, 1, ROOT("app"), TEAM "oops: 1\n");
    run_seconds(p, 11 * 60);
    assert_int_equal(team_pages(p), 1);
    assert_contains(last_to(&p->v[0], "http://pager/"), "db/team.yml:4: field oops not found");
    assert_contains(last_to(&p->v[0], "http://pager/"), "\"urgency\":\"low\"");
    assert_int_equal(world_metric(&p->v[1], "tocsin_global_team_files_rejected"), 1);
    for (int node = 0; node < 2; node++)
        reload(p, node, ROOT("app"), TEAM);
    run_seconds(p, 20);
    for (int node = 0; node < 2; node++)
        assert_true(count(&p->v[node]) == 1 && newest(&p->v[node])->facts.resolved);
    teardown(p);
}

static void the_parent_team_is_notified_if_the_last_good_version_is_lost(void **state UNUSED)
{
    struct cluster_pair *p = setup();

    for (int round = 0; round < 2; round++) {
        for (int node = 0; node < 2; node++) {
            reload(p, node, ROOT("app"), TEAM "oops: 1\n");
            buf_clear(&disks[node].last_good);
        }
        run_seconds(p, 30);
    }
    assert_int_equal(team_pages(p), 1);
    assert_contains(last_to(&p->v[0], "http://sre/"), "no usable earlier version");
    assert_true(incident_first(global_of_world(&p->v[0]))->facts.resolved);
    teardown(p);
}

static void a_lasting_difference_raises_an_alarm(void **state UNUSED)
{
    struct cluster_pair *p = setup();

    reload(p, 1, ROOT("app"), WITH_SUBTEAM);
    run_seconds(p, FILE_MISMATCH_ALARM_MS / MS_PER_S - 10);
    assert_int_equal(world_metric(&p->v[0], "tocsin_global_team_files_differing"), 1);
    assert_int_equal(team_pages(p), 0);
    run_seconds(p, 60);
    assert_int_equal(team_pages(p), 1);
    assert_contains(last_to(&p->v[0], "http://pager/"), FILE_MISMATCH_ALERTNAME);
    reload(p, 0, ROOT("app"), WITH_SUBTEAM);
    run_seconds(p, 20);
    for (int node = 0; node < 2; node++)
        assert_true(count(&p->v[node]) == 1 && newest(&p->v[node])->facts.resolved);
    teardown(p);
}

static void a_difference_holds_back_only_that_teams_change_of_owner(void **state UNUSED)
{
    struct cluster_pair *p = setup();
    const struct incident *db, *other;

    SEND_ALERT(&p->v[0], fra_e1, UUID_A, .seq = 1, .team = "db");
    db = newest(&p->v[0]);
    SEND_ALERT(&p->v[0], fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .team = "new");
    other = newest(&p->v[0]);
    reload(p, 0, ROOT("new"), WITH_SUBTEAM);
    reload(p, 1, ROOT("new"), TEAM);
    run_seconds(p, 30);
    assert_string_equal(other->facts.shared.team_name, "app");
    assert_string_equal(db->facts.shared.team_name, "db");
    reload(p, 1, ROOT("new"), WITH_SUBTEAM);
    run_seconds(p, 20);
    assert_string_equal(db->facts.shared.team_name, "pg");
    teardown(p);
}

static void an_alarm_that_only_one_node_raises_is_not_marked(void **state UNUSED)
{
    for (int node = 0; node < 2; node++) {
        struct cluster_pair *p = setup();

        reload(p, node, ROOT("app"), "");
        run_seconds(p, 60);
        assert_int_equal(team_pages(p), 1);
        assert_contains(last_to(&p->v[node], "http://pager/"), "\"possible_duplicate\":\"\"");
        teardown(p);
    }
}

static void an_alarm_during_the_startup_of_both_nodes_pages_once(void **state UNUSED)
{
    struct cluster_pair *p = pair_new(ROOT("app"), NULL);

    for (int node = 0; node < 2; node++) {
        reload(p, node, ROOT("app"), TEAM);
        reload(p, node, ROOT("app"), "");
    }
    for (int s = 0; s < 90; s++) {
        pair_run(p, MS_PER_S);
        deliver_all(&p->v[0]);
        deliver_all(&p->v[1]);
    }
    assert_int_equal(team_pages(p), 1);
    assert_int_equal(world_metric(&p->v[0], "tocsin_global_takeovers_total") +
                         world_metric(&p->v[1], "tocsin_global_takeovers_total"),
                     0);
    teardown(p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_team_is_notified_once_of_its_rejected_file),
        cmocka_unit_test(the_parent_team_is_notified_if_the_last_good_version_is_lost),
        cmocka_unit_test(a_lasting_difference_raises_an_alarm),
        cmocka_unit_test(a_difference_holds_back_only_that_teams_change_of_owner),
        cmocka_unit_test(an_alarm_that_only_one_node_raises_is_not_marked),
        cmocka_unit_test(an_alarm_during_the_startup_of_both_nodes_pages_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
