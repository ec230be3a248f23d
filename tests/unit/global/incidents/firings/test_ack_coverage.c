/* Tests which alerts an acknowledgement covers, and who is paged for the alerts that it does not
 * cover. */
#define WRITES_FACTS
#include "tests/unit/global/incident_world.h"

/* Starts g1 with paging duty for two sites. An alert fires in fra1 and is paged and
 * acknowledged. */
static void setup(struct world *w, const char *config)
{
    world_init_config(w, "g1", config);
    grant(w, fra_e1, UUID_A);
    grant(w, ams_e1, UUID_B);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1);
    deliver_all(w);
    assert_int_equal(w->sent.n, strstr(config, "{user: alice}") != NULL ? 2 : 1);
    (void)incident_request(w, newest(w), "ack", "");
    assert_string_equal(incident_state(newest(w)), "acknowledged");
}

/* Advances the time while both sites renew g1's paging duty and every receiver accepts every
 * page. */
static void run(struct world *w, int64_t ms)
{
    for (; ms > 0; ms -= 10000) {
        grant(w, fra_e1, UUID_A);
        grant(w, ams_e1, UUID_B);
        advance(w, min_i64(ms, 10000));
        deliver_all(w);
    }
}

/* Asserts that the page lists the new alerts before the acknowledged alert. */
static void assert_new_alerts_first(const char *body)
{
    const char *old = strstr(body, "\"fingerprint\":\"0000000000000001\"");

    assert_non_null(old);
    assert_true(strstr(body, "\"fingerprint\":\"0000000000000002\"") < old);
    assert_true(strstr(body, "\"fingerprint\":\"0000000000000007\"") < old);
}

static void an_ack_covers_only_the_alerts_its_node_knew(void **state)
{
    struct world w;

    (void)state;
    setup(&w, ONE_NODE_CONFIG);
    run(&w, 60000);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2);
    run(&w, 10000);
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1, .fp = 7);
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    run(&w, 19999);
    assert_int_equal(w.sent.n, 1);
    /* 30 s after the first new alert, the policy's first step gets one page for both alerts. */
    run(&w, 1);
    assert_int_equal(w.sent.n, 2);
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    assert_non_null(strstr(last_page(&w)->body, "\"reason\":\"new_alerts:1\""));
    assert_non_null(strstr(last_page(&w)->body, "ams1"));
    assert_new_alerts_first(last_page(&w)->body);
    assert_non_null(strstr(last_page(&w)->body, "\"possible_duplicate\":\"\""));
    assert_string_equal(incident_state(newest(&w)), "triggered");
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200, "\"new_alerts\":2,");
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200,
                  "\"suppressed\":\"\",\"covered\":true,");
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200,
                  "\"suppressed\":\"\",\"covered\":false,");
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200,
                  "\"holds\":true,\"covers\":\"alerts\"}");
    run(&w, 2 * MS_PER_MIN); /* The second step is due. */
    assert_int_equal(pages_to(&w, "http://lead/"), 1);
    assert_answer(&w, incident_request(&w, newest(&w), "ack", ""), 200, "true");
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    run(&w, 10 * MS_PER_MIN);
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    world_clear(&w);
}

/* A later run continues to the end of the policy like the first run, and no two pages have the same
 * dedup key. */
static void a_new_run_runs_the_whole_policy(void **state)
{
    struct world w;

    (void)state;
    setup(&w, ONE_NODE_CONFIG);
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1, .fp = 7);
    run(&w, 30000 + 10 * MS_PER_MIN - 1);
    assert_int_equal(pages_to(&w, "http://pager/"), 3); /* The original page plus two rounds. */
    assert_int_equal(newest(&w)->facts.shared.at.phase, 0);
    run(&w, 1);
    assert_int_equal(newest(&w)->facts.shared.at.phase, 1);
    assert_int_equal(newest(&w)->facts.shared.at.run, 1);
    for (size_t a = 0; a < w.sent.n; a++) {
        const char *key = strstr(w.sent.v[a].body, "\"dedup_key\":\"");

        assert_non_null(key);
        for (size_t b = a + 1; b < w.sent.n; b++)
            assert_int_not_equal(strncmp(key, strstr(w.sent.v[b].body, "\"dedup_key\":\""), 45), 0);
    }
    world_clear(&w);
}

/* An alert is identified by its site and fingerprint. It stays covered no matter which edge reports
 * it or how often it flaps while the incident is open. */
static void a_known_alert_stays_covered(void **state)
{
    struct world w;

    (void)state;
    setup(&w, ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e2, UUID_C, .seq = 1);
    SEND_ALERT(&w, fra_e2, UUID_C, .seq = 2, .fp = 2, .episode = 2);
    run(&w, 10000);
    assert_int_equal(newest(&w)->facts.shared.new_alerts.n, 1);
    /* The second ack also covers the new alert. */
    assert_answer(&w, incident_request(&w, newest(&w), "ack", ""), 200, "true");
    assert_int_equal(newest(&w)->facts.shared.new_alerts.n, 0);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    SEND_ALERT(&w, fra_e2, UUID_C, .seq = 3, .state = "resolved");
    run(&w, 60000);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3);
    run(&w, 60000);
    world_restart(&w);
    for (int n = 0; n < 2; n++) {
        (void)world_heartbeat(&w, fra_e2, UUID_C, 1, "");
        run(&w, 5 * MS_PER_MIN);
    }
    assert_int_equal(count(&w), 1);
    assert_int_equal(w.sent.n, 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 4, .fp = 4, .episode = 4);
    run(&w, 30000);
    assert_int_equal(w.sent.n, 2);
    world_clear(&w);
}

static void send_live_row(struct world *w, uint64_t seq)
{
    char row[256];

    (void)snprintf(row, sizeof(row),
                   "{\"seq\":%lu,\"kind\":\"episode\",\"fp\":\"%016lx\",\"episode\":%lu,"
                   "\"state\":\"firing\",\"reason\":\"open\",\"labels\":{\"alertname\":\"A\","
                   "\"severity\":\"critical\",\"team\":\"plat\"}}",
                   seq, seq, seq);
    assert_answer(w, world_batch(w, fra_e1, UUID_A, 1, "live", true, seq, seq, row, ""), 200, "");
}

/* During an alert storm, an edge sends some rows ahead of its backlog, each in a separate window.
 * An ack covers every row that has arrived, but not the rows in the gaps between them. */
static void rows_sent_ahead_of_the_backlog_are_covered(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    send_live_row(&w, 15);
    send_live_row(&w, 19);
    deliver_all(&w);
    assert_int_equal(newest(&w)->reports_n, 3);
    assert_answer(&w, incident_request(&w, newest(&w), "ack", ""), 200, "true");
    assert_int_equal(newest(&w)->facts.shared.new_alerts.n, 0);
    world_restart(&w);
    assert_int_equal(newest(&w)->facts.shared.new_alerts.n, 0);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2);
    assert_int_equal(newest(&w)->facts.shared.new_alerts.n, 1);
    world_clear(&w);
}

static void a_new_alert_that_resolves_quickly_is_not_paged(void **state)
{
    struct world w;

    (void)state;
    setup(&w, ONE_NODE_CONFIG);
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1);
    run(&w, 20000);
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 2, .state = "resolved");
    run(&w, 60000);
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 3, .fp = 3, .episode = 3, .suppressed = "silence:1");
    run(&w, 60000);
    assert_int_equal(w.sent.n, 1);
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 4, .fp = 3, .episode = 3);
    run(&w, 30000);
    assert_int_equal(w.sent.n, 2);
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 5, .fp = 3, .episode = 3, .state = "resolved");
    assert_string_equal(incident_state(newest(&w)),
                        "acknowledged"); /* The first ack covers the remaining alert. */
    run(&w, 10 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 2);
    world_clear(&w);
}

/* Each new alert fires after the previous one has been paged and acknowledged, and has a gap every
 * minute. `apart_min` lists the expected minutes between consecutive pages. */
static void the_interval_between_runs_increases(void **state)
{
    static const int64_t apart_min[] = {5, 10, 20, 40, 60, 60};
    struct world w;
    uint64_t seq = 2, brief = 2;

    (void)state;
    setup(&w, ONE_NODE_CONFIG);
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1);
    run(&w, 30000);
    for (size_t n = 0; n < ARRAY_SIZE(apart_min); n++, seq++) {
        size_t sent = w.sent.n;

        assert_answer(&w, incident_request(&w, newest(&w), "ack", ""), 200, "true");
        SEND_ALERT(&w, ams_e1, UUID_B, .seq = seq, .fp = n + 2, .episode = seq);
        for (int64_t min = 1; min < apart_min[n]; min++, seq += 2) {
            run(&w, MS_PER_MIN);
            if (min == 30) { /* The spacing would start again after an hour without a new firing. */
                SEND_ALERT(&w, fra_e1, UUID_A, .seq = brief, .fp = 100 + n, .episode = brief);
                SEND_ALERT(&w, fra_e1, UUID_A, .seq = brief + 1, .fp = 100 + n, .episode = brief,
                           .state = "resolved");
                brief += 2;
            }
            SEND_ALERT(&w, ams_e1, UUID_B, .seq = seq + 1, .fp = n + 2, .episode = seq,
                       .state = "resolved");
            SEND_ALERT(&w, ams_e1, UUID_B, .seq = seq + 2, .fp = n + 2, .episode = seq + 2);
            if (min % 15 == 0) /* Keep the ack from timing out. */
                newest(&w)->facts.shared.acks.v[newest(&w)->facts.shared.acks.n - 1].at_mono_ms =
                    w.now.mono_ms;
        }
        run(&w, MS_PER_MIN - 1);
        assert_int_equal(w.sent.n, sent);
        run(&w, 1);
        assert_int_equal(w.sent.n, sent + 1);
        if (n == 1)
            world_restart(&w);
    }
    world_clear(&w);
}

static void a_higher_severity_skips_the_interval_between_runs(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    grant(&w, fra_e1, UUID_A);
    for (uint64_t n = 1; n < 4; n++) {
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = n, .fp = n, .episode = n,
                   .severity = n < 3 ? "warning" : "critical");
        run(&w, 30000);
        assert_int_equal(w.sent.n, n);
        assert_answer(&w, incident_request(&w, newest(&w), "ack", ""), 200, "true");
    }
    world_clear(&w);
}

/* Each comment is recorded as an ack. Even at the limit, a new ack takes effect and the alerts of
 * the earliest acks stay covered. */
static void a_new_ack_takes_effect_at_the_ack_limit(void **state)
{
    struct world w;

    (void)state;
    setup(&w, ONE_NODE_CONFIG);
    for (int n = 0; n < INCIDENT_ACKS_MAX + 5; n++)
        (void)incident_request(&w, newest(&w), "ack", "{\"comment\":\"still at it\"}");
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1, .fp = 7);
    run(&w, MS_PER_MIN);
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    assert_answer(&w, incident_request(&w, newest(&w), "ack", ""), 200, "true");
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    assert_int_equal(newest(&w)->facts.shared.new_alerts.n, 0);
    run(&w, 10 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 2);
    assert_int_equal(newest(&w)->facts.shared.acks.n, INCIDENT_ACKS_MAX);
    world_clear(&w);
}

static void a_rule_can_make_acks_cover_the_whole_incident(void **state)
{
    struct world w;

    (void)state;
    setup(&w, RECEIVERS TEAMS POLICIES "rules: [{name: whole, ack_covers: incident}]\n");
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1);
    run(&w, 15 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 1);
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200, "\"covers\":\"incident\"}");
    world_clear(&w);
}

/* ---- The user who acknowledged is paged first ---- */

#define ALICE \
    "- {name: push, webhook_configs: [{url: 'http://push/', send_resolved: false}]}\n" \
    "- {name: call, webhook_configs: [{url: 'http://call/', send_resolved: false}]}\n" \
    "users:\n- {name: alice, notify: [{receiver: push}, {receiver: call, after: 1m}]}\n"
#define ALICE_AND_BOB \
    "- {name: push, webhook_configs: [{url: 'http://push/', send_resolved: false}]}\n" \
    "users: [{name: alice, notify: [{receiver: push}]}, {name: bob, notify: [{receiver: " \
    "lead}]}]\n"
#define ALICE_ONCE "users:\n- {name: alice, notify: [{receiver: lead}]}\n"
/* M4: only a recipient of the first step is paged first, and only if that step has another user. */
#define ALICE_IN_POLICY \
    "- {name: pat, notify: [{receiver: pager}]}\n" \
    "teams: [{name: root, escalation_policy: p}]\n" \
    "escalation_policies:\n" \
    "- {name: p, steps: [{notify: [{user: pat}, {user: alice}], delay: 2m},\n" \
    "   {notify: [{receiver: lead}], delay: 3m}]}\n"
#define ONE_ALICE RECEIVERS ALICE ALICE_IN_POLICY
#define TWO_ALICE \
    ONE_ALICE \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"

static void escalating_pages_the_announced_recipients(void **state UNUSED)
{
    struct world w;

    setup(&w, ONE_ALICE);
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1);
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200, "\"escalates_to\":\"lead");
    (void)incident_request(&w, newest(&w), "escalate", "{}");
    run(&w, MS_PER_S);
    assert_int_equal(pages_to(&w, "http://lead/"), 1);
    assert_int_equal(pages_to(&w, "http://push/"), 1);
    world_clear(&w);
}

static void the_acknowledging_user_is_paged_first(void **state)
{
    struct world w;

    (void)state;
    setup(&w, ONE_ALICE);
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1);
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200, "\"next\":[\"alice\"]");
    run(&w, 29999);
    assert_int_equal(w.sent.n, 2);
    run(&w, 1);
    assert_int_equal(pages_to(&w, "http://push/"), 2);
    assert_non_null(strstr(last_page(&w)->body, "\"reason\":\"new_alerts:1\""));
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200,
                  "\"next\":[\"pat\",\"alice\"]");
    run(&w, MS_PER_MIN); /* Alice's notification rules apply. */
    assert_int_equal(pages_to(&w, "http://call/"), 1);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    assert_answer(&w, incident_request(&w, newest(&w), "ack", ""), 200, "true");
    run(&w, 10 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 4);
    world_clear(&w);
}

/* If the user acknowledged while on call and their shift has ended, their successor is paged
 * instead. A user who acknowledged without being on call is not paged either (M4). */
static void the_next_on_call_user_is_paged_after_a_shift_change(void **state)
{
    static const char config[] = RECEIVERS ALICE_AND_BOB
        "schedules:\n" /* Alice's shift ends about seven minutes into the test. */
        "- {name: s, time_zone: UTC, layers: [{users: [%s], start: 2023-11-13 22:20, every: 1d}]}\n"
        "escalation_policies: [{name: p, steps: [{notify: [{role: primary}], delay: 2m}]}]\n"
        "teams: [{name: root, escalation_policy: p, roles: {primary: s}}]\n" RULES;

    (void)state;
    for (int volunteer = 0; volunteer < 2; volunteer++) {
        char text[sizeof(config) + 16];
        struct world w;

        (void)snprintf(text, sizeof(text), config, volunteer ? "bob" : "alice, bob");
        setup(&w, text);
        run(&w, 8 * MS_PER_MIN);
        SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1);
        run(&w, 30000);
        assert_int_equal(w.sent.n, 2);
        assert_int_equal(pages_to(&w, "http://push/"), 1 - volunteer);
        assert_int_equal(pages_to(&w, "http://lead/"), 1 + volunteer);
        assert_non_null(strstr(last_page(&w)->body, "\"reason\":\"new_alerts:1\""));
        assert_non_null(strstr(last_page(&w)->body, "bob"));
        world_clear(&w);
    }
}

/* If the user who acknowledged does not respond within the delay of the first step, that step is
 * paged, even after a restart. */
static void the_policy_starts_if_the_acker_does_not_respond(void **state)
{
    (void)state;
    for (int restart = 0; restart < 2; restart++) {
        struct world w;

        setup(&w, ONE_ALICE);
        SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1);
        run(&w, 30000);
        if (restart)
            world_restart(&w);
        run(&w, 2 * MS_PER_MIN - 1);
        assert_int_equal(pages_to(&w, "http://pager/"), 1);
        run(&w, 1);
        assert_int_equal(pages_to(&w, "http://pager/"), 2);
        assert_int_equal(pages_to(&w, "http://lead/"), 0);
        assert_non_null(strstr(last_page(&w)->body, "\"reason\":\"new_alerts:1\""));
        run(&w, 2 * MS_PER_MIN);
        assert_int_equal(pages_to(&w, "http://lead/"), 1);
        assert_int_equal(pages_to(&w, "http://push/"), 3);
        assert_int_equal(pages_to(&w, "http://call/"), 2);
        world_clear(&w);
    }
}

static void the_policy_starts_sooner_if_the_acker_is_unreachable(void **state)
{
    struct world w;

    (void)state;
    setup(&w, RECEIVERS ALICE_ONCE ALICE_IN_POLICY);
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1);
    advance_with_duty(&w, fra_e1, UUID_A, 30000);
    assert_int_equal(pages_to(&w, "http://lead/"), 2);
    deliver(&w, w.sent.n - 1, SEND_ANSWERED, 400);
    run(&w, 30000);
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    world_clear(&w);
}

/* ---- Multiple nodes ---- */

static void relay_all(struct relay *r, struct world *from, struct world *to)
{
    for (int n = 0; n < 3; n++)
        relay(r, from, to, fra_e1, UUID_A);
}

/* g1 has paging duty for fra1, accepts an ack and then crashes. Both nodes know the firing
 * alert. */
static void the_next_node_knows_what_an_ack_covers(void **state)
{
    struct world a, b;
    struct relay ab = {0};

    (void)state;
    world_init_config(&a, "g1", TWO_NODE_CONFIG);
    world_init_config(&b, "g2", TWO_NODE_CONFIG);
    grant(&a, fra_e1, UUID_A);
    for (int n = 0; n < 2; n++)
        SEND_ALERT(n == 0 ? &a : &b, fra_e1, UUID_A, .seq = 1);
    deliver_all(&a);
    (void)incident_request(&a, newest(&a), "ack", "");
    relay_all(&ab, &a, &b);
    SEND_ALERT(&b, fra_e2, UUID_C, .seq = 1);
    SEND_ALERT(&b, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2);
    assert_int_equal(newest(&b)->facts.shared.new_alerts.n, 1);
    advance(&b, 31000);
    assert_int_equal(b.sent.n, 0);
    advance_with_duty(&b, fra_e1, UUID_A, 10000);
    assert_int_equal(b.sent.n, 1);
    assert_non_null(strstr(last_page(&b)->body, "\"reason\":\"new_alerts:1\""));
    world_clear(&a);
    world_clear(&b);
}

/* g2 starts with an empty database, so it receives only the second firing of the covered alert. */
static void a_refired_alert_stays_covered_after_a_database_loss(void **state)
{
    struct world a, b;
    struct relay ab = {0};

    (void)state;
    world_init_config(&a, "g1", TWO_NODE_CONFIG);
    world_init_config(&b, "g2", TWO_NODE_CONFIG);
    grant(&a, fra_e1, UUID_A);
    SEND_ALERT(&a, fra_e1, UUID_A, .seq = 1);
    deliver_all(&a);
    (void)incident_request(&a, newest(&a), "ack", "");
    SEND_ALERT(&b, fra_e1, UUID_A, .seq = 1, .fp = 9, .state = "resolved");
    SEND_ALERT(&b, fra_e1, UUID_A, .seq = 2, .episode = 2, .first_episode = 1);
    relay_all(&ab, &a, &b);
    assert_true(incident_has_ack(newest(&b)));
    assert_int_equal(newest(&b)->facts.shared.new_alerts.n, 0);
    world_restart(&b);
    assert_int_equal(newest(&b)->facts.shared.new_alerts.n, 0);
    SEND_ALERT(&b, fra_e1, UUID_A, .seq = 3, .fp = 2, .episode = 3);
    assert_int_equal(newest(&b)->facts.shared.new_alerts.n, 1);
    world_clear(&a);
    world_clear(&b);
}

/* Lets g1 start a new run and crash. g2 (world `b`) takes over and continues until its next step is
 * due. */
static void take_over(const char *config, struct world *b)
{
    struct relay ab = {0};
    struct world a;

    world_init_config(&a, "g1", config);
    world_init_config(b, "g2", config);
    grant(&a, fra_e1, UUID_A);
    for (uint64_t seq = 1; seq < 3; seq++) {
        for (int n = 0; n < 2; n++)
            SEND_ALERT(n == 0 ? &a : b, fra_e1, UUID_A, .seq = seq, .fp = seq, .episode = seq);
        advance_with_duty(&a, fra_e1, UUID_A, 30000);
        deliver_all(&a);
        if (seq == 1)
            (void)incident_request(&a, newest(&a), "ack", "");
        advance(b, 30000);
        relay_all(&ab, &a, b);
    }
    assert_non_null(strstr(last_page(&a)->body, "\"reason\":\"new_alerts:1\""));
    assert_int_equal(newest(b)->facts.shared.at.run, 1);
    assert_int_equal(newest(b)->facts.shared.new_alerts.rounds, 1);
    assert_string_equal(incident_state(newest(b)), "triggered");
    world_clear(&a);
    advance_with_duty(b, fra_e1, UUID_A, 119000);
    assert_int_equal(pages_to(b, "http://pager/") + pages_to(b, "http://lead/"), 0);
    advance_with_duty(b, fra_e1, UUID_A, 1000);
}

static void the_next_node_continues_a_run(void **state)
{
    struct world b;

    (void)state;
    take_over(TWO_NODE_CONFIG, &b);
    assert_int_equal(pages_to(&b, "http://lead/"), 1);
    world_clear(&b);
    take_over(TWO_ALICE, &b); /* g1 has paged only Alice, not a step of the policy. */
    assert_int_equal(pages_to(&b, "http://push/"), 1);
    assert_int_equal(pages_to(&b, "http://call/"), 1);
    assert_int_equal(pages_to(&b, "http://lead/"), 0);
    assert_int_equal(pages_to(&b, "http://pager/"), 1);
    world_clear(&b);
}

/* The mirror of g2 is shortened, so it has both its own acks and those of other nodes without the
 * stream positions that they cover. */
static void an_ack_without_positions_covers_everything(void **state)
{
    (void)state;
    for (int own = 0; own < 2; own++) {
        const struct incident *i;
        char body[512];
        struct world w;

        setup(&w, TWO_NODE_CONFIG);
        i = newest(&w);
        (void)snprintf(body, sizeof(body),
                       "{\"dedup_key\":\"%s\",\"generation\":1,\"state\":\"acknowledged\","
                       "\"step\":0,\"acks\":[{\"id\":\"%s\",\"user\":\"bob\",\"at_ms\":%ld}]}",
                       i->dedup_key, own ? "fedcba9876543210" : i->facts.shared.acks.v[0].id,
                       w.now.wall_ms);
        relay_mirror_body(&w, "g2", 1, i->id, body);
        assert_int_equal(i->facts.shared.acks.n, own ? 2 : 1);
        SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1);
        run(&w, 60000);
        assert_int_equal(w.sent.n, own ? 1 : 2);
        world_clear(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_ack_covers_only_the_alerts_its_node_knew),
        cmocka_unit_test(a_new_run_runs_the_whole_policy),
        cmocka_unit_test(a_known_alert_stays_covered),
        cmocka_unit_test(rows_sent_ahead_of_the_backlog_are_covered),
        cmocka_unit_test(a_new_alert_that_resolves_quickly_is_not_paged),
        cmocka_unit_test(the_interval_between_runs_increases),
        cmocka_unit_test(a_higher_severity_skips_the_interval_between_runs),
        cmocka_unit_test(a_new_ack_takes_effect_at_the_ack_limit),
        cmocka_unit_test(a_rule_can_make_acks_cover_the_whole_incident),
        cmocka_unit_test(escalating_pages_the_announced_recipients),
        cmocka_unit_test(the_acknowledging_user_is_paged_first),
        cmocka_unit_test(the_next_on_call_user_is_paged_after_a_shift_change),
        cmocka_unit_test(the_policy_starts_if_the_acker_does_not_respond),
        cmocka_unit_test(the_policy_starts_sooner_if_the_acker_is_unreachable),
        cmocka_unit_test(the_next_node_knows_what_an_ack_covers),
        cmocka_unit_test(a_refired_alert_stays_covered_after_a_database_loss),
        cmocka_unit_test(the_next_node_continues_a_run),
        cmocka_unit_test(an_ack_without_positions_covers_everything),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
