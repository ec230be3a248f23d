/* Tests when a firing ends (M1), that each firing is paged (M2), and what an answer covers (M3). */
#include "common/core/escalation/firing_token.h"
#include "global/core/incidents/firings/viewed_firings.h"
#include "global/core/incidents/lifecycle/acknowledge.h"
#include "tests/unit/global/incident_world.h"

#define CONFIG \
    "receivers: [{name: push, webhook_configs: [{url: 'http://push/', send_resolved: true}]}]\n" \
    "users: [{name: ann, notify: [{receiver: push}]}]\n" \
    "escalation_policies:\n" \
    "- {name: p, steps: [{notify: [{role: primary}], delay: 1m}], repeat: 1, on_exhausted: " \
    "stop}\n" \
    "teams: [{name: root, escalation_policy: p, roles: {primary: ann}}]\n"
#define WINDOW_MS (5 * MS_PER_MIN)
#define ALERTS_MAX 100

static struct world w;
static uint64_t seq;
static struct {
    uint64_t episode;
    int64_t starts_wall_ms;
} alerts[ALERTS_MAX];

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
    deliver_all(&w);
}

static void fire(uint64_t fp)
{
    alerts[fp].episode = seq + 1;
    alerts[fp].starts_wall_ms = w.now.wall_ms;
    send_row(fp, true, "");
}

static void resolve(uint64_t fp, bool in_doubt)
{
    send_row(fp, false,
             in_doubt ? ",\"resolved_age_ms\":0,\"in_doubt\":true" : ",\"resolved_age_ms\":0");
}

static void run(int64_t ms)
{
    for (; ms > 0; ms -= MS_PER_S) {
        grant(&w, fra_e1, UUID_A);
        advance(&w, min_i64(ms, MS_PER_S));
        deliver_all(&w);
    }
}

static void restart(void)
{
    world_restart(&w);
    grant(&w, fra_e1, UUID_A);
}

static size_t messages_with(const char *text)
{
    size_t ret = 0;

    for (size_t n = 0; n < w.sent.n; n++)
        ret += strstr(w.sent.v[n].body, text) != NULL;
    return ret;
}

/* Uses the link in the message with the given index. */
static uint64_t answer(size_t message, const char *verb, const char *body)
{
    const char *key = strstr(w.sent.v[message].body, "?key=");
    struct engine_input in = {.kind = ENGINE_REQUEST};
    char path[128];

    assert_non_null(key);
    (void)snprintf(path, sizeof(path), "/api/v1/incidents/%s/%s", newest(&w)->id, verb);
    in.request = (struct engine_request){.id = w.next_request++,
                                         .listener = LISTENER_WEB,
                                         .query = {key + 1, strcspn(key + 1, "\"")},
                                         .method = STR("POST"),
                                         .path = str_from(path),
                                         .body = str_from(body)};
    world_step(&w, &in);
    edges_confirm_mirrors(&w);
    return in.request.id;
}

static void acknowledge(size_t message)
{
    assert_answer(&w, answer(message, "ack", ""), 200, "");
}

static int setup(void **state UNUSED)
{
    seq = 0;
    world_init_config(&w, "g1", CONFIG);
    run(2 * WINDOW_MS);
    fire(1);
    assert_int_equal(w.sent.n, 1);
    return 0;
}

static int teardown(void **state UNUSED)
{
    world_clear(&w);
    return 0;
}

static void an_alert_is_new_after_the_window_even_across_a_restart(void **state UNUSED)
{
    fire(2);
    (void)incident_request(&w, newest(&w), "ack", "");
    resolve(2, false);
    run(WINDOW_MS - MS_PER_S);
    fire(2);
    restart();
    run(2 * WINDOW_MS);
    assert_int_equal(w.sent.n, 1);
    resolve(2, false);
    run(WINDOW_MS);
    restart();
    fire(2);
    run(30 * MS_PER_S);
    assert_int_equal(messages_with("new_alerts:1"), 1);
}

/* The first edge keeps the start time of one replica, and the second edge takes the other's. */
static void a_gap_in_doubt_does_not_contradict_another_edge(void **state UNUSED)
{
    const struct report *other;

    run(MS_PER_MIN);
    SEND_ALERT(&w, fra_e2, UUID_B, .seq = 1);
    other = world_report(&w, UUID_B, 1);
    resolve(1, true);
    run(2 * MS_PER_S);
    alerts[1].episode = seq + 1;
    alerts[1].starts_wall_ms = w.now.wall_ms;
    send_row(1, true, ",\"first_episode\":1,\"gap_ms\":2000,\"gap_in_doubt\":true");
    assert_false(report_is_contradicted(other));
}

static void a_link_covers_only_the_firings_of_its_own_page(void **state UNUSED)
{
    run(MS_PER_S);
    fire(2);
    run(MS_PER_MIN);
    assert_int_equal(w.sent.n, 2);
    restart();
    acknowledge(0);
    assert_int_equal(newest(&w)->facts.shared.new_alerts.n, 1);
    acknowledge(1);
    assert_int_equal(newest(&w)->facts.shared.new_alerts.n, 0);
}

static void a_page_does_not_name_an_alert_in_a_gap(void **state UNUSED)
{
    run(5 * MS_PER_S);
    fire(2);
    resolve(2, false);
    run(MS_PER_MIN);
    fire(2);
    acknowledge(1);
    assert_int_equal(newest(&w)->facts.shared.new_alerts.n, 1);
}

static void the_first_page_does_not_stand_for_the_rest_of_a_burst(void **state UNUSED)
{
    for (uint64_t fp = 2; fp < ALERTS_MAX; fp++)
        fire(fp);
    acknowledge(0);
    assert_int_equal(newest(&w)->facts.shared.new_alerts.n, ALERTS_MAX - 2);
}

static void an_answer_during_a_gap_counts(void **state UNUSED)
{
    run(5 * MS_PER_S);
    resolve(1, false);
    run(5 * MS_PER_S);
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200, "\"may_return\":true");
    acknowledge(0);
    fire(1);
    run(WINDOW_MS - MS_PER_S);
    assert_int_equal(w.sent.n, 1);
    run(2 * MS_PER_S);
    assert_int_equal(w.sent.n, 2);
}

static void an_answer_after_a_short_gap_lasts(void **state UNUSED)
{
    run(5 * MS_PER_S);
    resolve(1, false);
    run(4 * MS_PER_S);
    fire(1);
    acknowledge(0);
    run(2 * WINDOW_MS);
    assert_int_equal(w.sent.n, 1);
}

static void the_page_of_an_ended_firing_cannot_be_answered(void **state UNUSED)
{
    run(5 * MS_PER_S);
    resolve(1, false);
    run(16 * MS_PER_S);
    assert_answer(&w, answer(0, "ack", ""), 409, "already resolved");
    fire(1);
    assert_int_equal(w.sent.n, 3);
    assert_answer(&w, answer(0, "ack", ""), 409, "fired again");
    acknowledge(2);
    assert_int_equal(newest(&w)->facts.shared.new_alerts.n, 0);
}

static void a_gap_in_doubt_sends_nothing_even_across_a_restart(void **state UNUSED)
{
    acknowledge(0);
    run(MS_PER_MIN);
    resolve(1, true);
    run(MS_PER_MIN);
    restart();
    run(MS_PER_MIN);
    fire(1);
    run(2 * WINDOW_MS);
    assert_int_equal(w.sent.n, 1);
    resolve(1, true);
    run(WINDOW_MS - MS_PER_S);
    assert_int_equal(w.sent.n, 1);
    run(2 * MS_PER_S);
    assert_int_equal(messages_with("\"reason\":\"resolved\""), 1);
}

static void the_last_replica_ends_the_doubt(void **state UNUSED)
{
    acknowledge(0);
    resolve(1, true);
    run(MS_PER_MIN);
    resolve(1, false);
    run(14 * MS_PER_S);
    assert_int_equal(w.sent.n, 1);
    run(2 * MS_PER_S);
    assert_int_equal(messages_with("\"reason\":\"resolved\""), 1);
    fire(1);
    assert_string_equal(incident_state(newest(&w)), "triggered");
}

static void a_forced_resolve_lasts_as_long_as_the_firing(void **state UNUSED)
{
    (void)incident_request(&w, newest(&w), "resolve", "{\"force\":true}");
    for (int n = 0; n < 4; n++) {
        run(MS_PER_MIN);
        resolve(1, n % 2 == 0);
        run(n % 2 == 0 ? MS_PER_MIN : 14 * MS_PER_S);
        fire(1);
        assert_int_equal(count(&w), 1);
    }
    run(MS_PER_MIN);
    resolve(1, false);
    run(15 * MS_PER_S);
    fire(1);
    assert_int_equal(count(&w), 2);
}

static void a_new_firing_starts_a_finished_policy_again(void **state UNUSED)
{
    run(WINDOW_MS);
    assert_int_equal(w.sent.n, 2);
    fire(2);
    run(29 * MS_PER_S);
    assert_int_equal(w.sent.n, 2);
    run(MS_PER_S);
    assert_int_equal(messages_with("\"reason\":\"step\""), 3);
    run(WINDOW_MS);
    /* Neither a gap nor a restart makes a named firing new. */
    resolve(2, false);
    run(MS_PER_MIN);
    fire(2);
    restart();
    /* M2: a firing that returns is not new before it has lasted for reopen_window. */
    run(WINDOW_MS - MS_PER_S);
    assert_int_equal(w.sent.n, 4);
}

/* The rows have no ages, so their wall times show the gap within an outage. */
static void a_backlog_without_ages_shows_a_long_gap(void **state UNUSED)
{
    char row[256];

    acknowledge(0);
    (void)snprintf(row, sizeof(row),
                   "{\"seq\":2,\"kind\":\"episode\",\"fp\":\"0000000000000001\",\"episode\":1,"
                   "\"state\":\"resolved\",\"reason\":\"explicit\",\"ends_at_ms\":%ld}",
                   w.now.wall_ms + MS_PER_MIN);
    advance(&w, 2 * WINDOW_MS);
    (void)world_batch(&w, fra_e1, UUID_A, 1, "backlog", false, 2, 2, row, "");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3, .starts_ms = w.now.wall_ms - MS_PER_MIN,
               .first_seen_ms = w.now.wall_ms - MS_PER_MIN);
    assert_int_equal(world_report(&w, UUID_A, 1)->incident->generation, 2);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

static void a_page_for_a_second_alert_awaits_its_answer_during_a_gap(void **state UNUSED)
{
    run(5 * MS_PER_S);
    acknowledge(0);
    fire(2);
    run(35 * MS_PER_S);
    acknowledge(0); /* The next answer must not count as a retry of this one. */
    resolve(2, false);
    assert_true(incident_awaits_ack(global_of_world(&w), newest(&w), STR("ann")));
    acknowledge(1);
    assert_false(incident_awaits_ack(global_of_world(&w), newest(&w), STR("ann")));
    fire(2);
    run(2 * WINDOW_MS);
    assert_int_equal(w.sent.n, 2);
}

static void answer_from_view(struct str token, struct arena *a)
{
    struct str body = arena_fmt(a, "{\"force\":true,\"viewed\":\"" STR_FMT "\"}", STR_ARG(token));

    assert_answer(&w, answer(0, "ack", body.p), 200, "");
}

/* One alert is silenced while the view is shown, and another one joins afterward. */
static void check_view_of(uint64_t listed)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str token;

    run(8 * MS_PER_S);
    for (uint64_t fp = 2; fp <= listed + 1; fp++)
        fire(fp);
    send_row(listed + 1, true, ",\"suppressed\":\"silence:1\"");
    token = viewed_token(global_of_world(&w), newest(&w), a);
    run(MS_PER_S);
    send_row(listed + 1, true, "");
    fire(listed + 2);
    restart();
    answer_from_view(token, a);
    assert_int_equal(newest(&w)->facts.shared.new_alerts.n, 2);
    resolve(listed + 1, false);
    resolve(listed + 2, false);
    run(WINDOW_MS);
    assert_int_equal(w.sent.n, 1);
}

static void an_answer_covers_exactly_the_alerts_in_its_view(void **state UNUSED)
{
    check_view_of(2);
}

static void a_view_of_many_alerts_uses_cursors(void **state UNUSED)
{
    check_view_of(90);
}

static void an_invalid_view_covers_no_later_alert(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct firing_set future = {0};

    run(8 * MS_PER_S);
    stream_cursors_add(&future.rows, STR(UUID_A),
                       &(struct stream_position){.epoch = 1, .cursor = 99});
    answer_from_view(firing_token_write(a, &future), a);
    firing_set_clear(&future);
    fire(2);
    answer_from_view(STR("cut-off"), a);
    run(30 * MS_PER_S);
    assert_int_equal(messages_with("new_alerts:1"), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_alert_is_new_after_the_window_even_across_a_restart),
        TEST(a_gap_in_doubt_does_not_contradict_another_edge),
        TEST(a_link_covers_only_the_firings_of_its_own_page),
        TEST(a_page_does_not_name_an_alert_in_a_gap),
        TEST(the_first_page_does_not_stand_for_the_rest_of_a_burst),
        TEST(an_answer_during_a_gap_counts),
        TEST(an_answer_after_a_short_gap_lasts),
        TEST(the_page_of_an_ended_firing_cannot_be_answered),
        TEST(a_gap_in_doubt_sends_nothing_even_across_a_restart),
        TEST(the_last_replica_ends_the_doubt),
        TEST(a_forced_resolve_lasts_as_long_as_the_firing),
        TEST(a_new_firing_starts_a_finished_policy_again),
        TEST(a_backlog_without_ages_shows_a_long_gap),
        TEST(a_page_for_a_second_alert_awaits_its_answer_during_a_gap),
        TEST(an_answer_covers_exactly_the_alerts_in_its_view),
        TEST(a_view_of_many_alerts_uses_cursors),
        TEST(an_invalid_view_covers_no_later_alert),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
