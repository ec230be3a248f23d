/* Tests when new firings page (M2), and whom a run pages (M4). */
#include "tests/unit/global/incident_world.h"

#define RECEIVER(name) \
    "- {name: to-" name ", digest: false, webhook_configs: [{url: 'http://" name \
    "/', send_resolved: false}]}\n"
#define USER(name) "- {name: " name ", notify: [{receiver: to-" name "}]}\n"
#define EVERYONE(entry) entry("ann") entry("bob") entry("cleo") entry("rita") entry("sam")
#define STEP(user) "{notify: [{user: " user "}], delay: 15m}"
#define THREE_STEPS "{notify: [{schedule: day}], delay: 15m}, " STEP("bob") ", " STEP("cleo")
#define PLAIN "steps: [" THREE_STEPS "]"
#define WAITS "steps: [{wait: true, delay: 2m}, " THREE_STEPS "]"
#define SHARED "steps: [{notify: [{schedule: day}, {user: cleo}], delay: 15m}, " STEP("bob") "]"
#define STOPS "on_exhausted: stop, "
#define WINDOW_S 300
#define STEP_S 900

static struct world w;
static uint64_t seq;
static struct {
    uint64_t episode;
    int64_t starts_wall_ms;
} alerts[8];
static char pages[512];
static int64_t checked_wall_ms;
static int provider_status;

/* Responds to the pages in flight, and notes each as "USER REASON +SECONDS". */
static void receive_pages(void)
{
    for (size_t n = 0; n < w.sent.n; n++) {
        const char *user = w.sent.v[n].url + strlen("http://");
        const char *reason = strstr(w.sent.v[n].body, "\"reason\":\"");
        size_t at = strlen(pages);

        if (w.sent.v[n].done || w.sent.v[n].cancelled)
            continue;
        if (reason != NULL && strstr(w.sent.v[n].body, "\"alertname\":\"A\"") != NULL) {
            reason += strlen("\"reason\":\"");
            (void)snprintf(pages + at, sizeof(pages) - at, "%s%.*s %.*s +%ld", at > 0 ? ", " : "",
                           (int)strcspn(user, "/"), user, (int)strcspn(reason, "\""), reason,
                           (w.now.wall_ms - checked_wall_ms) / MS_PER_S);
        }
        deliver(&w, n, SEND_ANSWERED, provider_status);
    }
}

static void run(int seconds)
{
    receive_pages();
    for (int n = 0; n < seconds; n++) {
        if (n % 10 == 0)
            grant(&w, fra_e1, UUID_A);
        advance(&w, MS_PER_S);
        receive_pages();
    }
}

/* Lets the time pass, and compares the pages since the previous check. */
#define EXPECT(seconds, expected) \
    do { \
        run(seconds); \
        assert_string_equal(pages, expected); \
        pages[0] = '\0'; \
        checked_wall_ms = w.now.wall_ms; \
    } while (0)

static void send_row(uint64_t fp, bool firing, const char *more)
{
    char row[1024];

    (void)snprintf(row, sizeof(row),
                   "{\"seq\":%lu,\"kind\":\"episode\",\"fp\":\"%016lx\",\"episode\":%lu,"
                   "\"state\":\"%s\",\"reason\":\"%s\",\"labels\":{\"alertname\":\"A\","
                   "\"severity\":\"critical\"},\"starts_at_ms\":%ld,\"first_seen_ms\":%ld,"
                   "\"ends_at_ms\":%ld,\"transitions\":%d,\"age_ms\":%ld%s}",
                   ++seq, fp, alerts[fp].episode, firing ? "firing" : "resolved",
                   firing ? "open" : "explicit", alerts[fp].starts_wall_ms,
                   alerts[fp].starts_wall_ms, firing ? 0 : w.now.wall_ms, firing ? 1 : 2,
                   w.now.wall_ms - alerts[fp].starts_wall_ms, more);
    (void)world_batch(&w, fra_e1, UUID_A, 1, "backlog", false, seq, seq, row, "");
}

static void fire(uint64_t fp)
{
    alerts[fp].episode = seq + 1;
    alerts[fp].starts_wall_ms = w.now.wall_ms;
    send_row(fp, true, "");
}

static void resolve(uint64_t fp)
{
    send_row(fp, false, ",\"resolved_age_ms\":0");
}

static void miss_scrape(uint64_t fp)
{
    send_row(fp, false, ",\"resolved_age_ms\":0,\"in_doubt\":true");
    run(20);
    fire(fp);
}

static void act(const char *user, const char *verb)
{
    uint64_t request = incident_action_as(&w, user, verb);

    edges_confirm_mirrors(&w);
    assert_answer(&w, request, 200, "");
}

/* Fires the first alert for a team with this policy. ann is on call, and sam is in no policy. */
static void begin(const char *policy)
{
    static char config[4096];

    (void)snprintf(config, sizeof(config),
                   "receivers:\n%susers:\n%s"
                   "schedules: [{name: day, time_zone: UTC, layers: [{users: [ann], start: "
                   "2023-11-13, every: 1w}]}]\n"
                   "escalation_policies: [{name: root, steps: [%s]}, {name: db, %s}]\n"
                   "teams: [{name: root, escalation_policy: root},\n"
                   "  {name: db, owns: ['alertname=\"A\"'], escalation_policy: db}]\n",
                   EVERYONE(RECEIVER), EVERYONE(USER), STEP("rita"), policy);
    seq = 0;
    pages[0] = '\0';
    provider_status = 200;
    world_init_config(&w, "g1", config);
    EXPECT(2 * WINDOW_S, "");
    fire(1);
}

static void begin_acknowledged(const char *policy, const char *user)
{
    begin(policy);
    EXPECT(10, "ann step +0");
    act(user, "ack");
}

static void begin_second_run(const char *policy, const char *acknowledger)
{
    begin_acknowledged(policy, acknowledger);
    fire(2);
    EXPECT(30, "ann new_alerts:1 +30");
}

static int teardown(void **state UNUSED)
{
    world_clear(&w);
    return 0;
}

/* ---- new firings ---- */

static void a_run_ends_with_its_firings_beside_an_acknowledged_alert(void **state UNUSED)
{
    begin_second_run(PLAIN, "ann");
    EXPECT(STEP_S + 10, "bob step +900");
    resolve(2);
    EXPECT(STEP_S, "");
    world_restart(&w);
    fire(3);
    EXPECT(60, "ann new_alerts:2 +30");
}

static void a_run_outlasts_a_gap_beside_an_acknowledged_alert(void **state UNUSED)
{
    begin_second_run(PLAIN, "sam");
    resolve(2);
    run(WINDOW_S - 10);
    fire(2);
    EXPECT(STEP_S, "bob step +900");
}

static void an_unnamed_firing_pages_the_primary_and_the_run_keeps_its_place(void **state UNUSED)
{
    begin(PLAIN);
    EXPECT(STEP_S + 10, "ann step +0, bob step +900");
    fire(2);
    resolve(1);
    run(60);
    fire(3);
    send_row(2, true, ",\"suppressed\":\"silence:1\"");
    world_restart(&w);
    EXPECT(STEP_S, "ann step +30, ann step +300, cleo step +890");
}

static void a_step_about_only_unnamed_firings_also_pages_the_primary(void **state UNUSED)
{
    begin(PLAIN);
    EXPECT(STEP_S - 10, "ann step +0");
    fire(2);
    resolve(1);
    EXPECT(STEP_S + 10, "bob step +10, ann step +10, cleo step +910");
}

static void a_step_about_only_unnamed_firings_pages_each_person_once(void **state UNUSED)
{
    begin("steps: [" STEP("ann") ", {notify: [{user: ann}, {user: bob}], delay: 15m}]");
    EXPECT(STEP_S - 10, "ann step +0");
    fire(2);
    resolve(1);
    EXPECT(60, "ann step +10, bob step +10");
}

static void an_escalation_for_only_unnamed_firings_does_not_page_its_author(void **state UNUSED)
{
    begin(PLAIN);
    EXPECT(10, "ann step +0");
    fire(2);
    resolve(1);
    act("ann", "escalate");
    EXPECT(60, "bob step +0");
}

static void an_unnamed_firing_pages_the_assignee(void **state UNUSED)
{
    begin(PLAIN);
    run(10);
    (void)incident_request(&w, newest(&w), "reassign", "{\"user\":\"sam\"}");
    EXPECT(10, "ann step +0, sam given:1 +10");
    fire(2);
    run(60);
    resolve(1);
    EXPECT(60, "sam step +63");
}

static void a_missed_scrape_or_a_joint_recovery_pages_no_unnamed_firing(void **state UNUSED)
{
    begin(PLAIN);
    run(10);
    fire(2);
    run(60);
    miss_scrape(1);
    run(60);
    resolve(1);
    run(2);
    resolve(2);
    EXPECT(60, "ann step +0");
}

/* Fires an alert that has a certain gap every 100 seconds. */
static void flap(uint64_t fp, int seconds)
{
    fire(fp);
    for (int n = 0; n < seconds; n += 100) {
        run(90);
        resolve(fp);
        run(5);
        fire(fp);
        run(5);
    }
}

static void begin_third_run(void)
{
    begin_second_run(PLAIN, "ann");
    act("ann", "ack");
    run(10);
    fire(3);
    EXPECT(240, "ann new_alerts:2 +250");
    act("ann", "ack");
}

static void a_lasting_firing_does_not_wait_for_the_spacing(void **state UNUSED)
{
    begin_third_run();
    fire(4);
    run(100);
    miss_scrape(4);
    world_restart(&w);
    EXPECT(120, "ann new_alerts:3 +240");
    act("ann", "ack");
    fire(5);
    run(230);
    fire(6);
    resolve(5);
    EXPECT(240, "ann new_alerts:4 +470");
}

static void a_firing_also_lasts_while_it_is_silenced(void **state UNUSED)
{
    begin_second_run(PLAIN, "ann");
    act("ann", "ack");
    fire(3);
    fire(4);
    send_row(4, true, ",\"suppressed\":\"silence:1\"");
    EXPECT(250, "ann new_alerts:2 +240");
    act("ann", "ack");
    run(10);
    send_row(4, true, "");
    EXPECT(30, "ann new_alerts:3 +40");
}

static void a_lasting_firing_follows_a_finished_run(void **state UNUSED)
{
    begin(STOPS "steps: [" STEP("ann") "]");
    run(10);
    fire(2);
    EXPECT(40, "ann step +0, ann step +40");
    fire(3);
    EXPECT(STEP_S, "ann step +240");
}

static void a_rejected_page_for_a_lasting_firing_is_not_repeated_immediately(void **state UNUSED)
{
    begin(PLAIN);
    EXPECT(10, "ann step +0");
    provider_status = 401;
    fire(2);
    resolve(1);
    EXPECT(600, "ann step +30, ann step +270, ann step +510");
}

static void the_spacing_starts_again_after_the_resolved_notification(void **state UNUSED)
{
    begin_third_run();
    for (uint64_t fp = 1; fp <= 3; fp++)
        resolve(fp);
    run(20);
    fire(1);
    EXPECT(10, "ann reopened +20");
    act("ann", "ack");
    world_restart(&w);
    fire(4);
    EXPECT(30, "ann new_alerts:3 +30");
}

static void the_spacing_starts_again_after_an_hour_without_a_new_firing(void **state UNUSED)
{
    begin_third_run();
    EXPECT(3360, "");
    fire(4);
    EXPECT(30, "ann new_alerts:3 +30");
    act("ann", "ack");
    flap(5, 300);
    EXPECT(0, "ann new_alerts:4 +300");
}

static void a_brief_new_firing_keeps_the_spacing(void **state UNUSED)
{
    begin_third_run();
    run(1800);
    fire(6);
    resolve(6);
    world_restart(&w);
    EXPECT(1800, "");
    fire(4);
    EXPECT(30, "ann new_alerts:3 +30");
    act("ann", "ack");
    flap(5, 1200);
    EXPECT(0, "ann new_alerts:4 +1200");
}

static void a_firing_that_returns_and_lasts_follows_a_finished_run(void **state UNUSED)
{
    begin(STOPS "steps: [" STEP("ann") "]");
    run(10);
    miss_scrape(1);
    run(2 * WINDOW_S);
    for (int n = 0; n < 3; n++) {
        run(WINDOW_S - 10);
        resolve(1);
        run(10);
        fire(1);
    }
    EXPECT(0, "ann step +0");
    run(60);
    miss_scrape(1);
    world_restart(&w);
    EXPECT(3 * STEP_S, "ann step +300");
}

static void only_a_long_pause_begins_a_new_run(void **state UNUSED)
{
    begin(WAITS);
    EXPECT(130 + STEP_S, "ann step +120, bob step +1020");
    send_row(1, true, ",\"suppressed\":\"silence:1\"");
    EXPECT(WINDOW_S - 10, "");
    send_row(1, true, "");
    EXPECT(10, "bob suppression_ended +0");
    send_row(1, true, ",\"suppressed\":\"silence:2\"");
    run(WINDOW_S - 60);
    world_restart(&w);
    EXPECT(70, "");
    send_row(1, true, "");
    EXPECT(STEP_S, "ann suppression_ended +0, bob step +900");
}

static void the_wait_step_comes_before_the_page_to_the_acknowledger(void **state UNUSED)
{
    begin(WAITS);
    EXPECT(130, "ann step +120");
    act("ann", "ack");
    fire(2);
    run(45);
    resolve(2);
    EXPECT(WINDOW_S, "");
    fire(3);
    EXPECT(120 + STEP_S, "ann new_alerts:1 +120, bob step +1020");
}

/* ---- the first person of a run ---- */

static void begin_with_page_to_acknowledger(void)
{
    begin(SHARED);
    EXPECT(10, "ann step +0, cleo step +0");
    act("ann", "ack");
    fire(2);
    EXPECT(30, "ann new_alerts:1 +30");
}

static void the_only_user_of_the_first_step_is_paged_once(void **state UNUSED)
{
    begin("steps: [{notify: [{user: ann}, {receiver: to-sam}], delay: 15m}, " STEP("bob") "]");
    EXPECT(10, "ann step +0, sam step +0");
    act("ann", "ack");
    fire(2);
    EXPECT(30 + STEP_S, "ann new_alerts:1 +30, sam new_alerts:1 +30, bob step +930");
}

static void an_acknowledger_who_shares_the_first_step_is_paged_before_it(void **state UNUSED)
{
    begin_with_page_to_acknowledger();
    EXPECT(STEP_S, "ann new_alerts:1 +900, cleo new_alerts:1 +900");
}

static void a_backup_who_acknowledged_is_not_paged_first(void **state UNUSED)
{
    begin_second_run(PLAIN, "bob");
    EXPECT(STEP_S, "bob step +900");
}

static void an_absent_acknowledger_is_not_paged_first(void **state UNUSED)
{
    begin("steps: [{notify: [{user: ann}, {user: bob}], delay: 15m}]");
    EXPECT(10, "ann step +0, bob step +0");
    act("ann", "ack");
    (void)web(&w, "POST", "/api/v1/overrides", "",
              "{\"absence\":{\"user\":\"ann\",\"from\":\"2023-11-14T00:00:00Z\","
              "\"until\":\"2023-11-20T00:00:00Z\"},\"overrides\":[]}");
    fire(2);
    EXPECT(30, "ann new_alerts:1 +30, bob new_alerts:1 +30");
}

static void a_shift_change_ends_the_wait_for_the_acknowledger(void **state UNUSED)
{
    begin_with_page_to_acknowledger();
    run(10);
    (void)web(&w, "POST", "/api/v1/schedules/day/overrides", "",
              "{\"user\":\"sam\",\"until\":\"2023-11-20T00:00:00Z\"}");
    EXPECT(STEP_S, "sam new_alerts:1 +10, cleo new_alerts:1 +10, bob step +910");
}

/* ---- requests to escalate ---- */

static void the_acknowledger_escalates_to_the_backup(void **state UNUSED)
{
    begin_with_page_to_acknowledger();
    act("ann", "escalate");
    EXPECT(STEP_S, "bob step +0, rita step +900");
}

static void an_assignee_escalates_past_their_own_step(void **state UNUSED)
{
    begin(PLAIN);
    run(10);
    (void)incident_request(&w, newest(&w), "reassign", "{\"user\":\"bob\"}");
    EXPECT(10, "ann step +0, bob given:1 +10");
    act("bob", "escalate");
    EXPECT(60, "cleo step +0");
}

static void an_escalation_never_pages_only_its_author(void **state UNUSED)
{
    begin(PLAIN);
    EXPECT(10, "ann step +0");
    act("bob", "escalate");
    EXPECT(60, "cleo step +0");
    assert_answer(&w, incident_action_as(&w, "rita", "escalate"), 409, "no one but you");
    EXPECT(60, "");
}

static void the_only_user_of_a_finished_policy_escalates_to_the_root_team(void **state UNUSED)
{
    begin_acknowledged(STOPS "steps: [" STEP("ann") "]", "ann");
    act("ann", "escalate");
    EXPECT(60, "rita ack_ended +0");
}

/* ---- steps that reached no one ---- */

static void reach_only_the_last_step(void)
{
    begin(STOPS PLAIN);
    provider_status = 401;
    run(40);
    provider_status = 200;
    EXPECT(20, "ann step +0, bob step +30, cleo step +60");
}

static void a_policy_retries_its_failed_steps_before_it_stops(void **state UNUSED)
{
    reach_only_the_last_step();
    EXPECT(4 * STEP_S, "ann step +900, bob step +1800");
}

static void a_policy_stops_even_if_its_retries_fail(void **state UNUSED)
{
    reach_only_the_last_step();
    provider_status = 401;
    run(STEP_S + 10);
    world_restart(&w);
    EXPECT(2 * STEP_S, "ann step +900, bob step +930");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_run_ends_with_its_firings_beside_an_acknowledged_alert,
                                  teardown),
        cmocka_unit_test_teardown(a_run_outlasts_a_gap_beside_an_acknowledged_alert, teardown),
        cmocka_unit_test_teardown(an_unnamed_firing_pages_the_primary_and_the_run_keeps_its_place,
                                  teardown),
        cmocka_unit_test_teardown(a_step_about_only_unnamed_firings_also_pages_the_primary,
                                  teardown),
        cmocka_unit_test_teardown(a_step_about_only_unnamed_firings_pages_each_person_once,
                                  teardown),
        cmocka_unit_test_teardown(an_escalation_for_only_unnamed_firings_does_not_page_its_author,
                                  teardown),
        cmocka_unit_test_teardown(an_unnamed_firing_pages_the_assignee, teardown),
        cmocka_unit_test_teardown(a_missed_scrape_or_a_joint_recovery_pages_no_unnamed_firing,
                                  teardown),
        cmocka_unit_test_teardown(a_lasting_firing_does_not_wait_for_the_spacing, teardown),
        cmocka_unit_test_teardown(a_firing_also_lasts_while_it_is_silenced, teardown),
        cmocka_unit_test_teardown(a_lasting_firing_follows_a_finished_run, teardown),
        cmocka_unit_test_teardown(a_rejected_page_for_a_lasting_firing_is_not_repeated_immediately,
                                  teardown),
        cmocka_unit_test_teardown(the_spacing_starts_again_after_the_resolved_notification,
                                  teardown),
        cmocka_unit_test_teardown(the_spacing_starts_again_after_an_hour_without_a_new_firing,
                                  teardown),
        cmocka_unit_test_teardown(a_brief_new_firing_keeps_the_spacing, teardown),
        cmocka_unit_test_teardown(a_firing_that_returns_and_lasts_follows_a_finished_run, teardown),
        cmocka_unit_test_teardown(only_a_long_pause_begins_a_new_run, teardown),
        cmocka_unit_test_teardown(the_wait_step_comes_before_the_page_to_the_acknowledger,
                                  teardown),
        cmocka_unit_test_teardown(the_only_user_of_the_first_step_is_paged_once, teardown),
        cmocka_unit_test_teardown(an_acknowledger_who_shares_the_first_step_is_paged_before_it,
                                  teardown),
        cmocka_unit_test_teardown(a_backup_who_acknowledged_is_not_paged_first, teardown),
        cmocka_unit_test_teardown(an_absent_acknowledger_is_not_paged_first, teardown),
        cmocka_unit_test_teardown(a_shift_change_ends_the_wait_for_the_acknowledger, teardown),
        cmocka_unit_test_teardown(the_acknowledger_escalates_to_the_backup, teardown),
        cmocka_unit_test_teardown(an_assignee_escalates_past_their_own_step, teardown),
        cmocka_unit_test_teardown(an_escalation_never_pages_only_its_author, teardown),
        cmocka_unit_test_teardown(the_only_user_of_a_finished_policy_escalates_to_the_root_team,
                                  teardown),
        cmocka_unit_test_teardown(a_policy_retries_its_failed_steps_before_it_stops, teardown),
        cmocka_unit_test_teardown(a_policy_stops_even_if_its_retries_fail, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
