/* Tests the follow-ups that are sent to the recipients of a page. Each follow-up is sent once. */
#include "tests/unit/global/incident_world.h"

#define SERVICES \
    "receivers:\n" \
    "- {name: sre, webhook_configs: [{url: 'http://sre/'}]}\n" \
    "- name: pager\n" \
    "  pagerduty_configs: [{routing_key: k, url: 'http://pd/', retrigger_after: 0s}]\n" \
    "  webhook_configs:\n" \
    "  - {url: 'http://all/', send_acknowledged: true}\n" \
    "  - {url: 'http://usual/'}\n" \
    "  - {url: 'http://pages/', send_resolved: false}\n" \
    "- {name: lead, webhook_configs: [{url: 'http://lead/'}]}\n" \
    "teams:\n" \
    "- {name: root, escalation_policy: sre, roles: {primary: sre}}\n" \
    "- {name: plat, parent: root, owns: ['team=\"plat\"'], escalation_policy: default}\n" \
    "escalation_policies:\n" \
    "- {name: sre, steps: [{notify: [{role: primary}], delay: 5m}]}\n" \
    "- name: default\n" \
    "  steps: [{notify: [{receiver: pager}], delay: 2m}]\n" \
    "  repeat: 9\n"
#define SERVICES_TWO \
    SERVICES "cluster: {secret_file: key}\n" \
             "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"
#define WINDOW_MS (5 * MS_PER_MIN) /* The default reopen_window. */

/* Advances the time while every receiver accepts every notification. */
static void run(struct world *w, int64_t ms)
{
    for (; ms > 0; ms -= 10000) {
        grant(w, fra_e1, UUID_A);
        deliver_all(w);
        advance(w, min_i64(ms, 10000));
        deliver_all(w);
    }
}

static void setup(struct world *w, const char *config)
{
    world_init_config(w, "g1", config);
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1);
    deliver_all(w);
}

/* Returns the number of messages to `url` whose body contains the given string. */
static size_t count_messages(const struct world *w, const char *url, const char *text)
{
    size_t n = 0;

    for (size_t i = 0; i < w->sent.n; i++)
        n += strcmp(w->sent.v[i].url, url) == 0 && strstr(w->sent.v[i].body, text) != NULL;
    return n;
}

static const char *last_dedup_key(const struct world *w, const char *action,
                                  char ret[DEDUP_KEY_N + 1])
{
    ret[0] = '\0';
    for (size_t i = 0; i < w->sent.n; i++) {
        const char *at = strstr(w->sent.v[i].body, "\"dedup_key\":\"");

        if (strcmp(w->sent.v[i].url, "http://pd/") == 0 && strstr(w->sent.v[i].body, action))
            (void)snprintf(ret, DEDUP_KEY_N + 1, "%s", at + strlen("\"dedup_key\":\""));
    }
    return ret;
}

#define TRIGGER "\"event_action\":\"trigger\""
#define ACK "\"event_action\":\"acknowledge\""
#define RESOLVE "\"event_action\":\"resolve\""
#define EVENT(name) "\"event\":\"" name "\""

static void each_integration_gets_its_configured_follow_ups_once(void **state)
{
    char opened[DEDUP_KEY_N + 1], closed[DEDUP_KEY_N + 1];
    struct world w;

    (void)state;
    setup(&w, SERVICES);
    assert_int_equal(w.sent.n, 4);
    (void)incident_request(&w, newest(&w), "ack", "");
    run(&w, MS_PER_MIN);
    assert_int_equal(w.sent.n, 6);
    assert_int_equal(count_messages(&w, "http://pd/", ACK), 1);
    assert_int_equal(count_messages(&w, "http://all/", EVENT("acknowledged")), 1);
    assert_int_equal(count_messages(&w, "http://all/", "\"by\":\"alice\""), 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    run(&w, 30000);
    assert_int_equal(w.sent.n, 9);
    assert_int_equal(count_messages(&w, "http://pd/", RESOLVE), 1);
    assert_int_equal(count_messages(&w, "http://all/", EVENT("resolved")), 1);
    assert_int_equal(count_messages(&w, "http://usual/", EVENT("resolved")), 1);
    assert_int_equal(pages_to(&w, "http://pages/"), 1);
    assert_string_equal(last_dedup_key(&w, TRIGGER, opened), last_dedup_key(&w, RESOLVE, closed));
    run(&w, MS_PER_H);
    assert_int_equal(w.sent.n, 9);
    assert_answer(&w, web(&w, "GET", "/metrics", "", ""), 200,
                  "tocsin_global_paged_told_total{event=\"resolved\"} 3\n");
    world_clear(&w);
}

static void an_alert_from_two_edges_is_listed_once_when_resolved(void **state)
{
    const char *body = NULL;
    struct world w;

    (void)state;
    setup(&w, SERVICES);
    grant(&w, fra_e2, UUID_C);
    SEND_ALERT(&w, fra_e2, UUID_C, .seq = 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    SEND_ALERT(&w, fra_e2, UUID_C, .seq = 2, .state = "resolved");
    run(&w, WINDOW_MS + 10000);
    for (size_t i = 0; i < w.sent.n; i++) {
        if (strcmp(w.sent.v[i].url, "http://usual/") == 0)
            body = w.sent.v[i].body;
    }
    assert_non_null(body);
    assert_non_null(strstr(body, EVENT("resolved")));
    body = strstr(body, "\"fingerprint\":");
    assert_non_null(body);
    assert_null(strstr(body + 1, "\"fingerprint\":"));
    world_clear(&w);
}

static void resolve_and_notify(struct world *w)
{
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    run(w, 30000);
    assert_int_equal(count_messages(w, "http://pd/", RESOLVE), 1);
}

static void fire_again(struct world *w)
{
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 3, .episode = 3);
    run(w, 1000);
}

#define FIRING_AGAIN "\"reason\":\"firing_again\""

static void a_gap_of_a_few_seconds_is_not_reported(void **state)
{
    struct world w;

    (void)state;
    setup(&w, SERVICES);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    run(&w, 10000);
    fire_again(&w);
    run(&w, MS_PER_MIN);
    assert_int_equal(w.sent.n, 4);
    world_clear(&w);
}

static void an_unacknowledged_incident_that_reopens_is_paged_again(void **state)
{
    char opened[DEDUP_KEY_N + 1], closed[DEDUP_KEY_N + 1];
    struct world w;

    (void)state;
    setup(&w, SERVICES);
    resolve_and_notify(&w);
    fire_again(&w);
    assert_int_equal(count_messages(&w, "http://pd/", TRIGGER), 2);
    assert_int_equal(count_messages(&w, "http://usual/", FIRING_AGAIN), 1);
    assert_int_equal(count_messages(&w, "http://usual/", EVENT("page")), 2);
    world_restart(&w);
    run(&w, MS_PER_MIN);
    assert_int_equal(w.sent.n, 11);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 4, .episode = 3, .state = "resolved");
    run(&w, WINDOW_MS - 10000);
    assert_int_equal(w.sent.n, 11);
    run(&w, 20000);
    assert_int_equal(count_messages(&w, "http://usual/", EVENT("resolved")), 2);
    assert_string_equal(last_dedup_key(&w, TRIGGER, opened), last_dedup_key(&w, RESOLVE, closed));
    world_clear(&w);
}

static void an_acknowledged_incident_that_flaps_is_reported_once(void **state)
{
    struct world w;
    size_t sent;

    (void)state;
    setup(&w, SERVICES "rules: [{name: all, ack_covers: incident}]\n");
    (void)incident_request(&w, newest(&w), "ack", "");
    deliver_all(&w);
    resolve_and_notify(&w);
    fire_again(&w);
    assert_int_equal(count_messages(&w, "http://usual/", EVENT("page")), 1);
    assert_int_equal(count_messages(&w, "http://usual/", EVENT("reopened")), 1);
    assert_int_equal(count_messages(&w, "http://usual/", "\"by\":\"alice\""), 1);
    assert_int_equal(count_messages(&w, "http://usual/", "\"pager\",\"status\":\"firing\""), 2);
    assert_int_equal(count_messages(&w, "http://all/", EVENT("acknowledged")), 1);
    assert_int_equal(pages_to(&w, "http://pages/"), 1);
    assert_int_equal(count_messages(&w, "http://pd/", TRIGGER), 2);
    assert_int_equal(count_messages(&w, "http://pd/", ACK), 2);
    sent = w.sent.n;
    for (uint64_t seq = 4; seq <= 10; seq++) {
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = seq, .episode = seq - 1 + seq % 2,
                   .state = seq % 2 == 0 ? "resolved" : "firing");
        run(&w, 2 * MS_PER_MIN);
    }
    assert_int_equal(w.sent.n, sent);
    run(&w, WINDOW_MS);
    assert_int_equal(count_messages(&w, "http://pd/", RESOLVE), 2);
    world_clear(&w);
}

#define TWO_STEPS \
    "receivers:\n" \
    "- {name: pd, pagerduty_configs: [{routing_key: k, url: 'http://pd/'}]}\n" \
    "- {name: lead, webhook_configs: [{url: 'http://lead/'}]}\n" \
    "teams: [{name: root, escalation_policy: two}]\n" \
    "escalation_policies:\n" \
    "- name: two\n" \
    "  steps: [{notify: [{receiver: pd}], delay: 1m}, {notify: [{receiver: lead}], delay: 1h}]\n"

static void recipients_of_later_steps_learn_that_it_is_firing_again(void **state)
{
    struct world w;

    (void)state;
    setup(&w, TWO_STEPS);
    run(&w, 90000);
    resolve_and_notify(&w);
    fire_again(&w);
    assert_int_equal(count_messages(&w, "http://lead/", EVENT("page")), 1);
    assert_int_equal(count_messages(&w, "http://lead/", EVENT("reopened")), 1);
    assert_int_equal(count_messages(&w, "http://pd/", TRIGGER), 2);
    run(&w, 10 * MS_PER_MIN);
    assert_int_equal(count_messages(&w, "http://lead/", EVENT("page")), 2);
    assert_int_equal(w.sent.n, 7);
    world_clear(&w);
}

static void a_step_that_is_due_at_the_reopen_pages_only_once(void **state)
{
    struct world w;

    (void)state;
    setup(&w, SERVICES);
    resolve_and_notify(&w);
    run(&w, 3 * MS_PER_MIN);
    fire_again(&w);
    run(&w, MS_PER_MIN);
    assert_int_equal(count_messages(&w, "http://pd/", TRIGGER), 2);
    assert_int_equal(pages_to(&w, "http://usual/"), 3);
    world_clear(&w);
}

static void an_unanswered_resolved_notification_counts_as_sent(void **state)
{
    struct world w;

    (void)state;
    setup(&w, TWO_STEPS);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    advance_with_duty(&w, fra_e1, UUID_A, 20000);
    deliver(&w, 1, SEND_AMBIGUOUS, 0);
    fire_again(&w);
    assert_int_equal(count_messages(&w, "http://pd/", TRIGGER), 2);
    world_clear(&w);
}

static void an_incident_that_reopens_silenced_stays_quiet(void **state)
{
    struct world w;

    (void)state;
    setup(&w, TWO_STEPS);
    resolve_and_notify(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3, .suppressed = "silenced");
    run(&w, 2 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 2);
    world_clear(&w);
}

/* The follow-up is not delayed, because a manually resolved incident cannot reopen. */
static void a_manual_resolve_is_sent_immediately(void **state)
{
    struct world w;

    (void)state;
    setup(&w, SERVICES);
    (void)incident_request(&w, newest(&w), "resolve", "{\"force\":true}");
    advance(&w, 0);
    assert_int_equal(count_messages(&w, "http://pd/", RESOLVE), 1);
    assert_int_equal(count_messages(&w, "http://all/", "\"by\":\"alice\""), 1);
    world_clear(&w);
}

/* PagerDuty does not notify again for a repeated dedup key, so the next page uses a new key. The
 * previous page is resolved so that only one stays open. */
static void the_next_page_resolves_the_previous_page(void **state)
{
    char first[DEDUP_KEY_N + 1], second[DEDUP_KEY_N + 1], closed[DEDUP_KEY_N + 1];
    struct world w;

    (void)state;
    setup(&w, SERVICES);
    (void)last_dedup_key(&w, TRIGGER, first);
    run(&w, 2 * MS_PER_MIN + 20000);
    assert_int_equal(count_messages(&w, "http://pd/", TRIGGER), 2);
    assert_int_equal(count_messages(&w, "http://pd/", RESOLVE), 1);
    assert_string_not_equal(last_dedup_key(&w, TRIGGER, second), first);
    assert_string_equal(last_dedup_key(&w, RESOLVE, closed), first);
    (void)incident_request(&w, newest(&w), "ack", "");
    run(&w, 20000);
    assert_string_equal(last_dedup_key(&w, ACK, closed), second);
    assert_int_equal(count_messages(&w, "http://pd/", ACK), 1);
    assert_int_equal(count_messages(&w, "http://all/", EVENT("acknowledged")), 1);
    world_clear(&w);
}

static void a_second_ack_after_an_unack_is_sent_again(void **state)
{
    struct world w;

    (void)state;
    setup(&w, SERVICES);
    (void)incident_request(&w, newest(&w), "ack", "");
    run(&w, 20000);
    (void)incident_request(&w, newest(&w), "unack", "");
    run(&w, 2 * MS_PER_MIN);
    (void)incident_request(&w, newest(&w), "ack", "");
    run(&w, 20000);
    assert_int_equal(count_messages(&w, "http://pd/", ACK), 2);
    assert_int_equal(count_messages(&w, "http://all/", EVENT("acknowledged")), 2);
    world_clear(&w);
}

/* A follow-up is abandoned if it is rejected permanently or keeps failing for an hour. The incident
 * records the failure. */
static void an_undeliverable_follow_up_is_abandoned(void **state)
{
    struct world w;
    size_t sent;

    (void)state;
    setup(&w, SERVICES);
    (void)incident_request(&w, newest(&w), "ack", "");
    assert_int_equal(w.sent.n, 6);
    deliver(&w, 4, SEND_ANSWERED, 400);
    for (int n = 0; n < 3 * 360; n++) {
        if (!w.sent.v[w.sent.n - 1].done)
            deliver(&w, w.sent.n - 1, SEND_NOT_SENT, 0);
        advance_with_duty(&w, fra_e1, UUID_A, 10000);
    }
    sent = w.sent.n;
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_H);
    assert_int_equal(w.sent.n, sent);
    assert_int_equal(count_messages(&w, "http://all/", EVENT("acknowledged")), 1);
    assert_true(count_messages(&w, "http://pd/", ACK) > 1);
    world_clear(&w);
}

/* A follow-up is retried after its first failure, regardless of the node's uptime. */
static void a_follow_up_is_retried_after_one_failure(void **state)
{
    struct world w;
    size_t closing;

    (void)state;
    world_init_config(&w, "g1", SERVICES);
    grant(&w, fra_e1, UUID_A);
    advance_with_duty(&w, fra_e1, UUID_A, 2 * MS_PER_H);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    /* Wait until the page of the next step replaces the first page. */
    while (count_messages(&w, "http://pd/", RESOLVE) == 0) {
        advance_with_duty(&w, fra_e1, UUID_A, 10000);
        for (size_t i = 0; i < w.sent.n; i++) {
            if (!w.sent.v[i].done && strstr(w.sent.v[i].body, RESOLVE) == NULL)
                deliver(&w, i, SEND_ANSWERED, 200);
        }
    }
    for (closing = 0; strstr(w.sent.v[closing].body, RESOLVE) == NULL; closing++)
        continue;
    deliver(&w, closing, SEND_ANSWERED, 503);
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_MIN);
    assert_int_equal(count_messages(&w, "http://pd/", RESOLVE), 2);
    world_clear(&w);
}

/* The receiver is down for so long that the alert fires again before the resolved notification is
 * delivered. */
static void a_late_resolved_notification_reports_the_refiring(void **state)
{
    struct world w;

    (void)state;
    setup(&w, SERVICES);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    for (int64_t ms = 0; ms < WINDOW_MS + MS_PER_MIN; ms += 10000) {
        advance_with_duty(&w, fra_e1, UUID_A, 10000);
        for (size_t i = 0; i < w.sent.n; i++) {
            if (!w.sent.v[i].done)
                deliver(&w, i, SEND_ANSWERED, 503);
        }
    }
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3);
    run(&w, 2 * MS_PER_MIN);
    assert_int_equal(count_messages(&w, "http://usual/", "\"event\":\"page\""), 3);
    assert_int_equal(count_messages(&w, "http://usual/", "\"reason\":\"fires_again\""), 1);
    world_clear(&w);
}

/* The recipients are stored in the incident's row, so a restart neither repeats nor drops a
 * follow-up. */
static void recipients_survive_a_restart(void **state)
{
    struct world w;

    (void)state;
    setup(&w, SERVICES);
    (void)incident_request(&w, newest(&w), "ack", "");
    deliver_all(&w);
    world_restart(&w);
    run(&w, MS_PER_MIN);
    assert_int_equal(w.sent.n, 6);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    world_restart(&w);
    run(&w, WINDOW_MS + MS_PER_MIN);
    assert_int_equal(count_messages(&w, "http://pd/", RESOLVE), 1);
    assert_int_equal(count_messages(&w, "http://usual/", EVENT("resolved")), 1);
    world_restart(&w);
    run(&w, WINDOW_MS + MS_PER_MIN);
    assert_int_equal(w.sent.n, 9);
    world_clear(&w);
}

/* The pages arrive, but the node crashes before it receives the responses. */
static void unconfirmed_recipients_get_the_resolve_after_a_crash(void **state)
{
    char opened[DEDUP_KEY_N + 1], closed[DEDUP_KEY_N + 1];
    struct world w;

    (void)state;
    world_init_config(&w, "g1", SERVICES);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    assert_int_equal(w.sent.n, 4);
    for (size_t n = 0; n < 4; n++)
        w.sent.v[n].done = true;
    world_restart(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    run(&w, WINDOW_MS + MS_PER_MIN);
    assert_int_equal(count_messages(&w, "http://usual/", EVENT("resolved")), 1);
    assert_int_equal(count_messages(&w, "http://pd/", RESOLVE), 1);
    assert_string_equal(last_dedup_key(&w, TRIGGER, opened), last_dedup_key(&w, RESOLVE, closed));
    assert_int_equal(w.sent.n, 7); /* No page was repeated. */
    world_restart(&w);
    run(&w, WINDOW_MS + MS_PER_MIN);
    assert_int_equal(w.sent.n, 7);
    world_clear(&w);
}

/* A follow-up that was in flight during a crash may have arrived, so its retry is flagged as a
 * possible duplicate. */
static void a_follow_up_repeated_after_a_crash_is_flagged(void **state)
{
    struct world w;

    (void)state;
    setup(&w, SERVICES);
    (void)incident_request(&w, newest(&w), "ack", "");
    assert_int_equal(w.sent.n, 6);
    for (size_t n = 4; n < 6; n++)
        w.sent.v[n].done = true;
    world_restart(&w);
    run(&w, MS_PER_MIN);
    assert_int_equal(count_messages(&w, "http://all/", EVENT("acknowledged")), 2);
    assert_int_equal(count_messages(&w, "http://all/", "\"possible_duplicate\":\"restart\""), 1);
    world_clear(&w);
}

/* g1 pages and then crashes. When the alert resolves, g2 sends the resolved notifications. */
static void another_node_sends_the_resolved_notification(void **state)
{
    struct relay ab = {0};
    struct world a, b;

    (void)state;
    setup(&a, SERVICES_TWO);
    world_init_config(&b, "g2", SERVICES_TWO);
    heartbeat_with_holder(&b, fra_e1, UUID_A, "g1", "");
    SEND_ALERT(&b, fra_e1, UUID_A, .seq = 1);
    for (int n = 0; n < 3; n++)
        relay(&ab, &a, &b, fra_e1, UUID_A);
    assert_int_equal(newest(&b)->facts.paged.n, 4);
    SEND_ALERT(&b, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    run(&b, WINDOW_MS + 5 * MS_PER_MIN);
    assert_int_equal(count_messages(&b, "http://pd/", RESOLVE), 1);
    assert_int_equal(count_messages(&b, "http://usual/", "\"possible_duplicate\":\"takeover\""), 1);
    assert_int_equal(b.sent.n, 3);
    world_clear(&a);
    world_clear(&b);
}

/* Returns a copy of this node's mirror of its newest incident, as the edges store it. The caller
 * frees the copy. */
static char *copy_own_mirror(struct world *w, char ret_id[INCIDENT_ID_N + 1])
{
    const struct mirror *m = mirror_find(global_of_world(w), STR("g1"), incident_id(newest(w)));

    memcpy(ret_id, newest(w)->id, INCIDENT_ID_N + 1);
    return xstrdup(mirror_body(m, w->arena).p);
}

/* Restarts the node with an empty database, and has an edge send the saved mirror `body` back to
 * it. Frees `body`. */
static void lose_database(struct world *w, const char *id, char *body)
{
    int64_t wall_ms = w->now.wall_ms;

    world_clear(w);
    world_init_config(w, "g1", SERVICES);
    w->now.wall_ms = wall_ms;
    grant(w, fra_e1, UUID_A);
    relay_mirror_body(w, "g1", 9, id, body);
    free(body);
}

static void a_pending_resolve_is_sent_after_a_database_loss(void **state)
{
    char id[INCIDENT_ID_N + 1];
    struct world w;
    char *body;

    (void)state;
    setup(&w, SERVICES);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    run(&w, 5000);
    body = copy_own_mirror(&w, id);
    lose_database(&w, id, body);
    run(&w, 2 * MS_PER_MIN);
    assert_int_equal(count_messages(&w, "http://pd/", RESOLVE), 1);
    assert_int_equal(count_messages(&w, "http://usual/", "\"title\":\"A\""), 1);
    /* The incident's alerts were lost, but receivers expect at least one alert in the payload. */
    assert_int_equal(count_messages(&w, "http://usual/", "\"alerts\":[{\"status\":\"resolved\""),
                     1);
    run(&w, MS_PER_H);
    assert_int_equal(w.sent.n, 3);
    /* A second database loss does not repeat the resolved notifications. */
    body = copy_own_mirror(&w, id);
    lose_database(&w, id, body);
    run(&w, MS_PER_H);
    assert_int_equal(w.sent.n, 0);
    world_clear(&w);
}

static void an_incident_resolved_during_a_database_loss_is_reported(void **state)
{
    char id[INCIDENT_ID_N + 1];
    struct world w;

    (void)state;
    for (int fires = 0; fires < 2; fires++) {
        char *body;

        setup(&w, SERVICES);
        run(&w, MS_PER_MIN);
        body = copy_own_mirror(&w, id);
        lose_database(&w, id, body);
        if (fires)
            SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        run(&w, WINDOW_MS + 2 * MS_PER_MIN);
        assert_int_equal(count_messages(&w, "http://usual/", EVENT("resolved")), !fires);
        assert_int_equal(count_messages(&w, "http://all/", EVENT("resolved")), !fires);
        world_clear(&w);
    }
}

#define TWO_USERS \
    "receivers:\n" \
    "- {name: sms, webhook_configs: [{url: 'http://sms/', send_acknowledged: true}]}\n" \
    "- {name: push, webhook_configs: [{url: 'http://push/', send_acknowledged: true}]}\n" \
    "users: [{name: alice, notify: [{receiver: push}]}, {name: bob, notify: [{receiver: sms}]}]\n" \
    "escalation_policies: [{name: all, steps: [{notify: [{user: alice}, {user: bob}]}]}]\n" \
    "teams: [{name: root, escalation_policy: all}]\n"

/* The follow-up would only disturb the user to report their own action. */
static void the_acknowledging_user_gets_no_ack_follow_up(void **state)
{
    struct world w;

    (void)state;
    setup(&w, TWO_USERS);
    (void)incident_request(&w, newest(&w), "ack", "");
    run(&w, MS_PER_MIN);
    assert_int_equal(count_messages(&w, "http://push/", EVENT("acknowledged")), 0);
    assert_int_equal(count_messages(&w, "http://sms/", EVENT("acknowledged")), 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    run(&w, WINDOW_MS + 10000);
    assert_int_equal(count_messages(&w, "http://push/", EVENT("resolved")), 1);
    assert_int_equal(count_messages(&w, "http://sms/", EVENT("resolved")), 1);
    world_clear(&w);
}

/* Starts g2 in world `b` and relays g1's mirrors to it. On return, g2 has been running for longer
 * than one paging duty term. */
static void follow_g1(struct world *a, struct world *b)
{
    struct relay ab = {0};

    world_init_config(b, "g2", SERVICES_TWO);
    advance(b, MS_PER_MIN);
    heartbeat_with_holder(b, fra_e1, UUID_A, "g1", "");
    SEND_ALERT(b, fra_e1, UUID_A, .seq = 1);
    if (newest(a)->facts.resolved)
        SEND_ALERT(b, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    for (int n = 0; n < 3; n++)
        relay(&ab, a, b, fra_e1, UUID_A);
    (void)world_heartbeat(b, fra_e1, UUID_A, 0,
                          ",\"holder\":\"g1\",\"globals\":[{\"name\":\"g1\",\"heard_ms\":0}]");
}

static void follow_ups_are_taken_over_with_the_paging_duty(void **state)
{
    (void)state;
    for (int resolve = 0; resolve <= 1; resolve++) {
        struct world a, b;

        setup(&a, SERVICES_TWO);
        follow_g1(&a, &b);
        if (resolve)
            SEND_ALERT(&b, fra_e1, UUID_A, .seq = 2, .state = "resolved");
        advance(&b, 26000);
        assert_int_equal(b.sent.n, 0);
        grant(&b, fra_e1, UUID_A);
        if (!resolve)
            (void)incident_request(&b, newest(&b), "ack", "");
        run(&b, 10000);
        assert_int_equal(count_messages(&b, "http://pd/", resolve ? RESOLVE : ACK), 1);
        world_clear(&a);
        world_clear(&b);
    }
}

static void a_reopen_during_failover_is_paged_by_the_new_duty_holder(void **state)
{
    struct world a, b;

    (void)state;
    setup(&a, SERVICES_TWO);
    SEND_ALERT(&a, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    run(&a, 40000);
    assert_int_equal(count_messages(&a, "http://pd/", RESOLVE), 1);
    follow_g1(&a, &b);
    SEND_ALERT(&b, fra_e1, UUID_A, .seq = 3, .episode = 3);
    advance(&b, 24000);
    assert_int_equal(b.sent.n, 0);
    run(&b, 1000);
    assert_int_equal(count_messages(&b, "http://pd/", TRIGGER), 1);
    run(&b, 20000);
    assert_int_equal(count_messages(&b, "http://pd/", TRIGGER), 1);
    world_clear(&a);
    world_clear(&b);
}

static void a_stopping_node_leaves_follow_ups_for_its_restart(void **state UNUSED)
{
    struct world w;

    setup(&w, SERVICES);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    run(&w, 14 * MS_PER_S);
    world_step(&w, &(struct engine_input){.kind = ENGINE_STOP});
    advance(&w, 3 * MS_PER_S);
    assert_int_equal(count_messages(&w, "http://pd/", RESOLVE), 0);
    world_restart(&w);
    run(&w, MS_PER_MIN);
    assert_int_equal(count_messages(&w, "http://pd/", RESOLVE), 1);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_alert_from_two_edges_is_listed_once_when_resolved),
        cmocka_unit_test(each_integration_gets_its_configured_follow_ups_once),
        cmocka_unit_test(the_acknowledging_user_gets_no_ack_follow_up),
        cmocka_unit_test(a_gap_of_a_few_seconds_is_not_reported),
        cmocka_unit_test(an_unacknowledged_incident_that_reopens_is_paged_again),
        cmocka_unit_test(an_acknowledged_incident_that_flaps_is_reported_once),
        cmocka_unit_test(recipients_of_later_steps_learn_that_it_is_firing_again),
        cmocka_unit_test(a_step_that_is_due_at_the_reopen_pages_only_once),
        cmocka_unit_test(an_unanswered_resolved_notification_counts_as_sent),
        cmocka_unit_test(an_incident_that_reopens_silenced_stays_quiet),
        cmocka_unit_test(a_manual_resolve_is_sent_immediately),
        cmocka_unit_test(the_next_page_resolves_the_previous_page),
        cmocka_unit_test(a_second_ack_after_an_unack_is_sent_again),
        cmocka_unit_test(an_undeliverable_follow_up_is_abandoned),
        cmocka_unit_test(a_follow_up_is_retried_after_one_failure),
        cmocka_unit_test(a_late_resolved_notification_reports_the_refiring),
        cmocka_unit_test(recipients_survive_a_restart),
        cmocka_unit_test(unconfirmed_recipients_get_the_resolve_after_a_crash),
        cmocka_unit_test(a_follow_up_repeated_after_a_crash_is_flagged),
        cmocka_unit_test(another_node_sends_the_resolved_notification),
        cmocka_unit_test(a_pending_resolve_is_sent_after_a_database_loss),
        cmocka_unit_test(an_incident_resolved_during_a_database_loss_is_reported),
        cmocka_unit_test(follow_ups_are_taken_over_with_the_paging_duty),
        cmocka_unit_test(a_reopen_during_failover_is_paged_by_the_new_duty_holder),
        cmocka_unit_test(a_stopping_node_leaves_follow_ups_for_its_restart),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
