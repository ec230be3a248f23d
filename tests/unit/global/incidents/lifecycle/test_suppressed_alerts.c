/* Tests that a suppressed alert does not affect the pages for other alerts (M9). */
#include "tests/unit/global/incidents/lifecycle/mirror_pair.h"

#define CONFIG \
    "receivers: [{name: push, webhook_configs: [{url: 'http://push/', send_resolved: true}]}]\n" \
    "users: [{name: ann, notify: [{receiver: push}]}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{user: ann}], delay: 1h}]}]\n" \
    "teams: [{name: root, escalation_policy: p}]\n" \
    "rules: [{name: all, matchers: ['alertname=\"A\"'], on_sites: [2]}]\n"
#define WINDOW_MS (5 * MS_PER_MIN)
#define SILENCED "silence:maintenance"
#define MANY 200

static struct world w;
static uint64_t seq;
static struct {
    uint64_t episode;
    int64_t starts_wall_ms;
} alerts[MANY + 1];

static void report(uint64_t fp, bool firing, const char *suppressed)
{
    char row[1024];

    (void)snprintf(row, sizeof(row),
                   "{\"seq\":%lu,\"kind\":\"episode\",\"fp\":\"%016lx\",\"episode\":%lu,"
                   "\"state\":\"%s\",\"reason\":\"%s\",\"suppressed\":\"%s\","
                   "\"labels\":{\"alertname\":\"A\",\"severity\":\"critical\",\"host\":\"db%lu\"},"
                   "\"starts_at_ms\":%ld,\"first_seen_ms\":%ld,\"ends_at_ms\":%ld,"
                   "\"transitions\":2,\"age_ms\":%ld,\"resolved_age_ms\":0}",
                   ++seq, fp, alerts[fp].episode, firing ? "firing" : "resolved",
                   firing ? "open" : "explicit", suppressed, fp, alerts[fp].starts_wall_ms,
                   alerts[fp].starts_wall_ms, firing ? 0 : w.now.wall_ms,
                   w.now.wall_ms - alerts[fp].starts_wall_ms);
    (void)world_batch(&w, fra_e1, UUID_A, 1, "backlog", false, seq, seq, row, "");
    deliver_all(&w);
}

static void fire(uint64_t fp, const char *suppressed)
{
    alerts[fp].episode = seq + 1;
    alerts[fp].starts_wall_ms = w.now.wall_ms;
    report(fp, true, suppressed);
}

static void run(int64_t ms)
{
    for (; ms > 0; ms -= 5 * MS_PER_S) {
        grant(&w, fra_e1, UUID_A);
        advance(&w, min_i64(ms, 5 * MS_PER_S));
        deliver_all(&w);
    }
}

static void restart(void)
{
    world_restart(&w);
    run(MS_PER_S);
}

static size_t messages_with(const char *text)
{
    size_t ret = 0;

    for (size_t n = 0; n < w.sent.n; n++)
        ret += strstr(w.sent.v[n].body, text) != NULL;
    return ret;
}

#define PAGES messages_with("\"event\":\"page\"")
#define RESOLVES messages_with("\"event\":\"resolved\"")

static void act(const char *verb, const char *body)
{
    assert_answer(&w, incident_request(&w, newest(&w), verb, body), 200, "");
    run(10 * MS_PER_S);
}

/* db1 is silenced, and has opened the incident long before anything else happens. */
static int setup(void **state UNUSED)
{
    seq = 0;
    world_init_config(&w, "g1", CONFIG);
    run(WINDOW_MS);
    fire(1, SILENCED);
    run(2 * WINDOW_MS);
    return 0;
}

static int teardown(void **state UNUSED)
{
    world_clear(&w);
    return 0;
}

static void acknowledged_outage(uint64_t fp)
{
    size_t pages = PAGES;

    fire(fp, "");
    run(5 * MS_PER_S);
    assert_int_equal(PAGES, pages + 1);
    act("ack", "");
    report(fp, false, "");
    assert_true(newest(&w)->facts.resolved);
    run(MS_PER_MIN);
}

static void the_end_of_a_silence_reopens_the_incident(void **state UNUSED)
{
    acknowledged_outage(2);
    assert_int_equal(RESOLVES, 1);
    restart();
    report(1, true, "");
    run(MS_PER_S);
    assert_int_equal(PAGES, 2);
    act("ack", "");
    restart();
    run(2 * WINDOW_MS);
    assert_int_equal(PAGES, 2);
    assert_int_equal(count(&w), 1);
}

static void a_silenced_alert_moves_to_the_next_generation(void **state UNUSED)
{
    acknowledged_outage(2);
    restart();
    run(WINDOW_MS);
    assert_int_equal(newest(&w)->generation, 2);
    assert_string_equal(incident_state(newest(&w)), "triggered");
    assert_int_equal(PAGES, 1);
    report(1, true, "");
    assert_int_equal(PAGES, 2);
}

static void each_outage_pages_and_resolves(void **state UNUSED)
{
    acknowledged_outage(2);
    acknowledged_outage(2);
    run(WINDOW_MS);
    acknowledged_outage(3);
    assert_int_equal(RESOLVES, 3);
}

static void a_silenced_alert_that_flaps_fills_no_gap(void **state UNUSED)
{
    acknowledged_outage(2);
    for (int n = 0; n < 3; n++) {
        report(1, false, "");
        run(10 * MS_PER_S);
        fire(1, SILENCED);
        assert_true(newest(&w)->facts.resolved);
        run(MS_PER_MIN);
    }
    run(MS_PER_MIN);
    assert_int_equal(newest(&w)->generation, 2);
    assert_int_equal(PAGES, 1);
}

static void a_silence_by_itself_only_pauses_the_run(void **state UNUSED)
{
    fire(2, "");
    run(MS_PER_MIN);
    report(2, true, SILENCED);
    run(2 * WINDOW_MS);
    assert_false(newest(&w)->facts.resolved);
    report(2, false, "");
    run(MS_PER_MIN);
    assert_int_equal(RESOLVES, 1);
}

static void an_alert_in_group_wait_keeps_the_incident_open(void **state UNUSED)
{
    fire(2, "");
    fire(3, "muted:group_wait");
    report(2, false, "");
    assert_false(newest(&w)->facts.resolved);
}

static void answer_many(const char *verb, const char *body)
{
    for (uint64_t fp = 2; fp <= MANY; fp++)
        fire(fp, fp % 2 != 0 ? SILENCED : "");
    run(5 * MS_PER_S);
    act(verb, body);
    run(WINDOW_MS);
    assert_int_equal(PAGES, 1);
    for (uint64_t fp = 1; fp <= MANY; fp += 2)
        report(fp, true, "");
    restart();
    assert_int_equal(newest(&w)->facts.shared.new_alerts.n, MANY / 2);
    run(MS_PER_MIN);
    assert_int_equal(PAGES, 2);
    act("ack", "");
    assert_int_equal(newest(&w)->facts.shared.new_alerts.n, 0);
}

static void the_cursors_of_an_acknowledgement_leave_out_silenced_alerts(void **state UNUSED)
{
    answer_many("ack", "");
}

static void the_cursors_of_a_snooze_leave_out_silenced_alerts(void **state UNUSED)
{
    answer_many("snooze", "{\"duration\":\"1h\"}");
}

static void an_answer_outlasts_a_later_silence(void **state UNUSED)
{
    fire(2, "");
    act("ack", "");
    report(2, true, SILENCED);
    run(MS_PER_MIN);
    report(2, true, "");
    run(WINDOW_MS);
    assert_int_equal(PAGES, 1);
}

static void an_answer_by_id_covers_an_incident_that_is_all_suppressed(void **state UNUSED)
{
    act("ack", "");
    report(1, true, "");
    run(WINDOW_MS);
    assert_int_equal(PAGES, 0);
}

static void a_request_for_a_silenced_alert_outlasts_another_alert(void **state UNUSED)
{
    act("escalate", "");
    assert_int_equal(PAGES, 1);
    fire(2, "");
    report(2, false, "");
    assert_false(newest(&w)->facts.resolved);
}

static void a_requested_page_for_another_alert_leaves_out_the_silenced_one(void **state UNUSED)
{
    const struct message_facts *messages = &newest(&w)->facts.messages;

    fire(2, "");
    act("escalate", "");
    assert_int_equal(messages->n, 2);
    assert_false(firing_set_lists_alert(&messages->v[1].firings, firing_alert_id(STR("fra1"), 1)));
    assert_true(firing_set_lists_alert(&messages->v[1].firings, firing_alert_id(STR("fra1"), 2)));
}

static void a_relapse_pages_after_a_forced_resolve(void **state UNUSED)
{
    fire(2, "");
    act("resolve", "{\"force\":true}");
    report(2, false, "");
    run(MS_PER_MIN);
    fire(2, "");
    assert_int_equal(PAGES, 2);
}

static void a_silenced_site_does_not_count_toward_a_threshold(void **state UNUSED)
{
    fire(2, "");
    SEND_ALERT(&w, ams_e1, UUID_C, .seq = 1, .suppressed = SILENCED);
    run(5 * MS_PER_S);
    assert_int_equal(PAGES, 1);
    SEND_ALERT(&w, ams_e1, UUID_C, .seq = 2);
    run(5 * MS_PER_S);
    assert_int_equal(messages_with("\"reason\":\"threshold\""), 1);
}

/* g2 has received only the silenced alert, and then takes over. */
static void a_peer_follows_the_resolve_and_still_pages(void **state UNUSED)
{
    struct pair p;

    pair_init(&p);
    BOTH(&p, .seq = 1, .suppressed = SILENCED);
    relay_both_ways(&p);
    SEND_ALERT(&p.a, fra_e2, UUID_B, .seq = 1, .fp = 2);
    deliver_all(&p.a);
    (void)incident_action_as(&p.a, "ann", "ack");
    SEND_ALERT(&p.a, fra_e2, UUID_B, .seq = 2, .fp = 2, .state = "resolved");
    relay_both_ways(&p);
    assert_true(newest(&p.b)->facts.resolved);
    fail_over(&p);
    assert_int_equal(pages_to(&p.b, "http://pager/"), 0);
    SEND_ALERT(&p.b, fra_e1, UUID_A, .seq = 2);
    advance_with_duty(&p.b, fra_e1, UUID_A, 5 * MS_PER_S);
    assert_int_equal(pages_to(&p.b, "http://pager/"), 1);
    pair_clear(&p);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_end_of_a_silence_reopens_the_incident),
        TEST(a_silenced_alert_moves_to_the_next_generation),
        TEST(each_outage_pages_and_resolves),
        TEST(a_silenced_alert_that_flaps_fills_no_gap),
        TEST(a_silence_by_itself_only_pauses_the_run),
        TEST(an_alert_in_group_wait_keeps_the_incident_open),
        TEST(the_cursors_of_an_acknowledgement_leave_out_silenced_alerts),
        TEST(the_cursors_of_a_snooze_leave_out_silenced_alerts),
        TEST(an_answer_outlasts_a_later_silence),
        TEST(an_answer_by_id_covers_an_incident_that_is_all_suppressed),
        TEST(a_request_for_a_silenced_alert_outlasts_another_alert),
        TEST(a_requested_page_for_another_alert_leaves_out_the_silenced_one),
        TEST(a_relapse_pages_after_a_forced_resolve),
        TEST(a_silenced_site_does_not_count_toward_a_threshold),
        TEST(a_peer_follows_the_resolve_and_still_pages),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
