/* Tests outages in a fleet in which each team has long had a host that is down and acknowledged. */
#include "tests/unit/global/incidents/causes/outage_world.h"

#define ALARM "TocsinOutageAcrossTeams"
#define WITH_ALARM COMPANY "outage_alarm: {enabled: true}\n"
#define TWO_HOURS_S 7200
#define SILENCE_OF(name, value) \
    "{\"matchers\":[{\"name\":\"" name "\",\"value\":\"" value "\",\"isRegex\":false}]," \
    "\"startsAt\":\"2023-11-01T00:00:00Z\",\"endsAt\":\"2023-11-16T00:00:00Z\",\"createdBy\":" \
    "\"alice\",\"comment\":\"repair\"}"

enum { OLD_DB = OTHER_HOST + 1, OLD_WEB, OLD_APP, OLD_SWITCH, QUEUE, LATE };

/* The incidents Database, Shop and Queue are open and acknowledged. */
static void start_fleet(struct world *w, const char *config)
{
    static const char *const old[][2] = {{"Database", "db"}, {"Shop", "web"}, {"Queue", "app"}};

    start(w, config);
    for (size_t n = 0; n < ARRAY_SIZE(old); n++) {
        fire(w, OLD_DB + n, old[n][0], old[n][1]);
        run(w, 5);
        (void)act(w, old[n][0], "ack", "");
        run(w, 400);
    }
    run(w, TWO_HOURS_S);
}

static void break_switch(struct world *w)
{
    fire(w, SWITCH, "Switch", "net");
    fire(w, DATABASE, "Database", "db");
    fire(w, SHOP, "Shop", "web");
    fire(w, QUEUE, "Queue", "app");
    run(w, 45);
}

static void start_attached_fleet(struct world *w, const char *more)
{
    start_fleet(w, COMPANY);
    break_switch(w);
    assert_answer(w, attach(w, "Switch", "Database Shop Queue", more), 200, "\"attached\":3");
    run(w, 5);
}

/* Repairs the switch and all hosts except the database. */
static void repair(struct world *w)
{
    resolve(w, SWITCH);
    resolve(w, SHOP);
    resolve(w, QUEUE);
}

/* Asserts that this many pages are sent in that time, and that all go to the database's primary. */
static void assert_db_pages(struct world *w, int seconds, size_t n)
{
    size_t all = sent(w, "", PAGE), own = sent(w, "//db/", PAGE);

    run(w, seconds);
    assert_int_equal(sent(w, "//db/", PAGE), own + n);
    assert_int_equal(sent(w, "", PAGE), all + n);
}

static bool is_covered(struct world *w, uint64_t host)
{
    return world_report(w, UUID_A, host)->covered;
}

static const char *related(struct world *w, const char *title, const char *other)
{
    char path[96];
    static char row[4096];

    (void)snprintf(path, sizeof(path), "/api/v1/incidents/%s/related", named(w, title)->id);
    const char *body = world_answer(w, web(w, "GET", path, "", ""))->body;
    const char *from = strstr(body, named(w, other)->id);
    const char *to = from != NULL ? strstr(from, "\"preselected\":") : NULL;

    (void)snprintf(row, sizeof(row), "%.19s", to != NULL ? to : "absent");
    return row;
}

static void a_repair_without_a_survivor_pages_no_one(void **state UNUSED)
{
    struct world w;

    start_attached_fleet(&w, "");
    repair(&w);
    resolve(&w, DATABASE);
    assert_db_pages(&w, 900, 0);
    assert_null(attachment_snooze(&named(&w, "Database")->facts));
    assert_true(is_covered(&w, OLD_DB));
    assert_answer(&w, act(&w, "Database", "", ""), 200, "\"what\":\"released\"");
    fire(&w, OTHER_HOST, "Database", "db");
    assert_db_pages(&w, 25, 0);
    assert_db_pages(&w, 15, 1);
    world_clear(&w);
}

static void a_survivor_pages_and_the_old_answer_stays(void **state UNUSED)
{
    struct world w;

    start_attached_fleet(&w, "");
    repair(&w);
    assert_db_pages(&w, 295, 0);
    assert_db_pages(&w, 10, 1);
    assert_true(is_covered(&w, OLD_DB));
    resolve(&w, DATABASE);
    assert_db_pages(&w, 900, 0);
    world_clear(&w);
}

static void an_answer_for_an_unrelated_host_does_not_hide_a_survivor(void **state UNUSED)
{
    struct world w;

    start_attached_fleet(&w, "");
    run(&w, 600);
    fire(&w, OTHER_HOST, "Database", "db");
    assert_db_pages(&w, 40, 1);
    assert_answer(&w, act(&w, "Database", "ack", ""), 200, "stays attached");
    resolve(&w, OTHER_HOST);
    (void)act(&w, "Switch", "update", "{\"comment\":\"booting\"}");
    repair(&w);
    assert_db_pages(&w, 305, 1);
    assert_int_equal(sent(&w, "//db/", "booting"), 1);
    world_clear(&w);
}

static void a_survivor_pages_once_it_fires_unsuppressed(void **state UNUSED)
{
    for (int is_silenced = 0; is_silenced <= 1; is_silenced++) {
        struct world w;

        start_attached_fleet(&w, "");
        run(&w, 600);
        (void)act(&w, "Database", "ack", "");
        repair(&w);
        run(&w, 280);
        hosts[DATABASE].suppressed = is_silenced ? "silence:1" : NULL;
        hosts[DATABASE].state = is_silenced ? NULL : "resolved";
        send_host(&w, DATABASE);
        assert_db_pages(&w, 60, 0);
        hosts[DATABASE].suppressed = NULL;
        if (is_silenced)
            send_host(&w, DATABASE);
        else
            fire(&w, DATABASE, "Database", "db");
        assert_db_pages(&w, 40, 1);
        world_clear(&w);
    }
}

static void an_expired_attachment_pages_only_for_survivors_and_names_the_cause(void **state UNUSED)
{
    struct world w;

    start_attached_fleet(&w, ",\"duration\":\"10m\"");
    resolve(&w, SHOP);
    resolve(&w, QUEUE);
    assert_db_pages(&w, 590, 0);
    assert_db_pages(&w, 10, 1);
    assert_contains(last_page(&w)->body, "the attachment to its cause Switch has expired");
    assert_true(is_covered(&w, OLD_DB) && is_covered(&w, OLD_WEB));
    run(&w, 180);
    assert_int_equal(sent(&w, "//backup/", "Also open at this site: Switch."), 1);
    world_clear(&w);
}

static void a_snoozed_old_host_does_not_keep_new_hosts_from_being_attached(void **state UNUSED)
{
    struct world w;

    start_fleet(&w, COMPANY);
    (void)act(&w, "Database", "snooze", "{\"duration\":\"3d\"}");
    run(&w, TWO_HOURS_S);
    break_switch(&w);
    assert_answer(&w, attach(&w, "Switch", "Database Shop Queue", ""), 200, "\"attached\":3");
    repair(&w);
    assert_db_pages(&w, 305, 1);
    assert_true(is_covered(&w, OLD_DB));
    world_clear(&w);
}

static void an_answer_that_covers_later_alerts_is_never_old(void **state UNUSED)
{
    struct world w;

    start(&w, "rules: [{name: all, matchers: ['team=\"db\"'], ack_covers: incident}]\n"
              "receivers: [{name: db, digest: false, webhook_configs: [{url: 'http://db/'}]}]\n"
              "teams: [{name: root, escalation_policy: p}]\n"
              "escalation_policies: [{name: p, steps: [{notify: [{receiver: db}], delay: 1h}]}]\n");
    fire(&w, OLD_DB, "Database", "db");
    (void)act(&w, "Database", "ack", "");
    run(&w, TWO_HOURS_S);
    fire(&w, SWITCH, "Switch", "net");
    fire(&w, DATABASE, "Database", "db");
    (void)attach(&w, "Switch", "Database", "");
    resolve(&w, SWITCH);
    assert_db_pages(&w, 305, 1);
    world_clear(&w);
}

static void an_old_alert_in_the_cause_does_not_keep_the_attachment(void **state UNUSED)
{
    struct world w;

    start(&w, COMPANY);
    fire(&w, OLD_SWITCH, "Switch", "net");
    (void)act(&w, "Switch", "ack", "");
    run(&w, TWO_HOURS_S);
    fire(&w, OLD_WEB, "Shop", "web");
    (void)act(&w, "Shop", "ack", "");
    run(&w, TWO_HOURS_S);
    break_switch(&w);
    (void)attach(&w, "Switch", "Database Shop Queue", "");
    assert_db_pages(&w, 600, 0);
    repair(&w);
    assert_db_pages(&w, 295, 0);
    assert_db_pages(&w, 10, 1);
    assert_contains(last_page(&w)->body, "its cause Switch has only older alerts left");
    world_clear(&w);
}

static void new_hosts_in_old_incidents_raise_the_alarm_once(void **state UNUSED)
{
    struct world w;

    start_fleet(&w, WITH_ALARM);
    assert_int_equal(sent(&w, "//root/", PAGE), 0);
    break_switch(&w);
    assert_int_equal(sent(&w, "//root/", "at fra1 within 5 minutes: app, db, net, web."), 1);
    assert_answer(&w, attach(&w, "Switch", "Database Shop Queue " ALARM, ""), 200,
                  "\"attached\":4");
    assert_true(incident_acked(named(&w, ALARM)));
    run(&w, 600);
    resolve(&w, SWITCH);
    run(&w, 600);
    assert_false(named(&w, ALARM)->facts.resolved);
    resolve(&w, SHOP);
    run(&w, 5);
    assert_true(named(&w, ALARM)->facts.resolved);
    assert_int_equal(sent(&w, "//root/", PAGE), 1);
    assert_int_equal(sent(&w, "//root/", "Cause found"), 1);
    world_clear(&w);
}

static void a_flapping_host_does_not_raise_an_answered_alarm_again(void **state UNUSED)
{
    struct world w;

    start_fleet(&w, WITH_ALARM);
    break_switch(&w);
    (void)attach(&w, "Switch", "Database Shop Queue " ALARM, "");
    resolve(&w, SWITCH);
    resolve(&w, SHOP);
    run(&w, 20);
    assert_true(named(&w, ALARM)->facts.resolved);
    fire(&w, SHOP, "Shop", "web");
    run(&w, 120);
    assert_int_equal(sent(&w, "//root/", PAGE), 1);
    world_clear(&w);
}

static void standing_alerts_raise_no_alarm_when_they_first_arrive(void **state UNUSED)
{
    static const char *const teams[] = {"net", "db", "web"};
    struct world w;

    start(&w, WITH_ALARM);
    for (size_t n = 0; n < ARRAY_SIZE(teams); n++) {
        hosts[n + 1] = (struct test_alert){.name = teams[n],
                                           .team = teams[n],
                                           .fp = n + 1,
                                           .episode = last_row + 1,
                                           .starts_ms = w.now.wall_ms - 2 * MS_PER_H,
                                           .first_seen_ms = w.now.wall_ms};
        send_host(&w, n + 1);
    }
    run(&w, 60);
    assert_int_equal(sent(&w, "", PAGE), 3);
    assert_int_equal(sent(&w, "//root/", PAGE), 0);
    world_clear(&w);
}

static void alerts_count_from_the_end_of_their_silence(void **state UNUSED)
{
    static const char *const teams[] = {"net", "db", "web"};
    struct world w;

    start(&w, WITH_ALARM);
    for (size_t n = 0; n < ARRAY_SIZE(teams); n++) {
        hosts[n + 1] = (struct test_alert){.name = teams[n],
                                           .team = teams[n],
                                           .fp = n + 1,
                                           .episode = last_row + 1,
                                           .suppressed = "silence:1"};
        send_host(&w, n + 1);
        run(&w, 600);
    }
    for (size_t n = 0; n < ARRAY_SIZE(teams); n++) {
        hosts[n + 1].suppressed = NULL;
        send_host(&w, n + 1);
    }
    run(&w, 10);
    assert_int_equal(sent(&w, "//root/", PAGE), 1);
    world_clear(&w);
}

static void
only_incidents_whose_unanswered_alerts_are_all_related_are_preselected(void **state UNUSED)
{
    struct world w;

    start_fleet(&w, WITH_ALARM);
    fire(&w, OTHER_HOST, "Queue", "app");
    fire(&w, LATE, "Backup", "db");
    run(&w, 400);
    break_switch(&w);
    (void)act(&w, "Shop", "ack", "");
    assert_contains(related(&w, "Switch", "Database"), "true");
    assert_contains(related(&w, "Switch", ALARM), "true");
    assert_contains(related(&w, ALARM, "Database"), "true");
    assert_contains(related(&w, "Switch", "Shop"), "false");
    assert_contains(related(&w, "Switch", "Queue"), "false");
    assert_contains(related(&w, "Switch", "Backup"), "absent");
    world_clear(&w);
}

static void a_late_symptom_names_the_outage_at_its_site_and_offers_its_cause(void **state UNUSED)
{
    struct world w;

    start_attached_fleet(&w, "");
    run(&w, 600);
    fire(&w, LATE, "Backup", "db");
    run(&w, 5);
    assert_contains(last_page(&w)->body, "Also open at this site: Switch.");
    assert_answer(&w, act(&w, "Backup", "", ""), 200, "\"open_causes\":1");
    assert_contains(related(&w, "Backup", "Switch"), "false");
    grant(&w, ams_e1, UUID_B);
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1, .name = "Elsewhere", .team = "app");
    run(&w, 5);
    assert_int_equal(sent(&w, "", "Elsewhere"), 1);
    assert_int_equal(sent(&w, "", "Also open"), 1);
    world_clear(&w);
}

static void messages_name_the_responder_the_site_and_the_readers_incidents(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct world w;

    start_fleet(&w, COMPANY);
    break_switch(&w);
    (void)incident_action_as(&w, "net-1", "ack"); /* The switch is the newest incident. */
    (void)attach(&w, "Switch", "Database Shop", ",\"comment\":\"switch 3 is dead\"");
    run(&w, 5);
    assert_int_equal(sent(&w, "",
                          "alice: switch 3 is dead\\nnet-1 is handling it at fra1, with 2 attached "
                          "incidents. Attached until"),
                     3);
    assert_int_equal(sent(&w, "//db/", " UTC: Database. Alerts"), 1);
    assert_int_equal(
        sent(&w, "//db/",
             arena_fmt(a, "page.\\nhttps://g1:9193/#/incidents/%s", named(&w, "Switch")->id).p),
        1);
    assert_answer(&w, web(&w, "GET", "/api/v1/sites", "", ""), 200,
                  "\"attached_incidents\":2,\"acked_by\":\"net-1\",\"sites\":[\"fra1\"],\"update\":"
                  "{\"text\":\"switch 3 is dead\"");
    world_clear(&w);
}

static void attaching_a_late_symptom_notifies_only_its_team(void **state UNUSED)
{
    struct world w;

    start_attached_fleet(&w, "");
    run(&w, 600);
    fire(&w, LATE, "Backup", "db");
    run(&w, 5);
    assert_answer(&w, attach(&w, "Switch", "Backup", ""), 200, "\"attached\":1");
    run(&w, 5);
    assert_int_equal(sent(&w, "//db/", "Cause found"), 2);
    assert_int_equal(sent(&w, "//web/", "Cause found"), 1);
    world_clear(&w);
}

static void attaching_acknowledges_the_new_alert_of_an_old_cause(void **state UNUSED)
{
    struct world w;

    start(&w, COMPANY);
    fire(&w, OLD_SWITCH, "Switch", "net");
    (void)act(&w, "Switch", "ack", "");
    run(&w, TWO_HOURS_S);
    fire(&w, SWITCH, "Switch", "net");
    fire(&w, DATABASE, "Database", "db");
    run(&w, 5);
    (void)attach(&w, "Switch", "Database", "");
    assert_db_pages(&w, 600, 0);
    world_clear(&w);
}

static void a_silence_for_the_cause_warns_that_its_symptoms_will_page(void **state UNUSED)
{
    struct world w;

    start_attached_fleet(&w, "");
    assert_answer(
        &w, web(&w, "POST", "/api/v1/silences/preview", "", SILENCE_OF("alertname", "Switch")), 200,
        "3 attached incidents will page");
    assert_null(strstr(world_answer(&w, web(&w, "POST", "/api/v1/silences/preview", "",
                                            SILENCE_OF("site", "fra1")))
                           ->body,
                       "will page"));
    world_clear(&w);
}

static void a_cause_from_the_dialog_pages_no_one(void **state UNUSED)
{
    struct world w;

    start(&w, COMPANY);
    (void)web(&w, "POST", "/api/v1/incidents", "",
              "{\"title\":\"Power\",\"team\":\"net\",\"as_cause\":true}");
    run(&w, 600);
    assert_true(incident_acked(named(&w, "Power")));
    assert_int_equal(sent(&w, "", PAGE), 0);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_repair_without_a_survivor_pages_no_one),
        cmocka_unit_test(a_survivor_pages_and_the_old_answer_stays),
        cmocka_unit_test(an_answer_for_an_unrelated_host_does_not_hide_a_survivor),
        cmocka_unit_test(a_survivor_pages_once_it_fires_unsuppressed),
        cmocka_unit_test(an_expired_attachment_pages_only_for_survivors_and_names_the_cause),
        cmocka_unit_test(a_snoozed_old_host_does_not_keep_new_hosts_from_being_attached),
        cmocka_unit_test(an_answer_that_covers_later_alerts_is_never_old),
        cmocka_unit_test(an_old_alert_in_the_cause_does_not_keep_the_attachment),
        cmocka_unit_test(new_hosts_in_old_incidents_raise_the_alarm_once),
        cmocka_unit_test(a_flapping_host_does_not_raise_an_answered_alarm_again),
        cmocka_unit_test(standing_alerts_raise_no_alarm_when_they_first_arrive),
        cmocka_unit_test(alerts_count_from_the_end_of_their_silence),
        cmocka_unit_test(only_incidents_whose_unanswered_alerts_are_all_related_are_preselected),
        cmocka_unit_test(a_late_symptom_names_the_outage_at_its_site_and_offers_its_cause),
        cmocka_unit_test(messages_name_the_responder_the_site_and_the_readers_incidents),
        cmocka_unit_test(attaching_a_late_symptom_notifies_only_its_team),
        cmocka_unit_test(attaching_acknowledges_the_new_alert_of_an_old_cause),
        cmocka_unit_test(a_silence_for_the_cause_warns_that_its_symptoms_will_page),
        cmocka_unit_test(a_cause_from_the_dialog_pages_no_one),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
