/* Tests how delivery reports affect escalation. A person counts as reached unless the provider
 * reports a failure. */
#include "tests/unit/global/cluster_pair.h"
#include "tests/unit/global/phone_world.h"

#define BOB "+491712"
#define ROOT "http://root/"
#define STEP(user) "{notify: [{user: " user "}], delay: 10m}"
#define SMS "{receiver: sms}"
#define CALL "{receiver: call}"
/* Team db owns every alert, and its policy stops after its last round. */
#define STOPPING(ann, policy) \
    PHONE_RECEIVERS \
    "- {name: root, webhook_configs: [{url: '" ROOT "'}]}\n" \
    "- {name: push, webhook_configs: [{url: 'http://push/'}]}\n" \
    "- {name: each, digest: false, twilio_configs: [{" ACCOUNT ", way: call}]}\n" \
    "- {name: both, twilio_configs: [{" ACCOUNT "}, {" ACCOUNT ", way: call}]}\n" \
    "users:\n" \
    "- {name: ann, contacts: {phone: '" ANN "'}, notify: [" ann "]}\n" \
    "- {name: bob, contacts: {phone: '" BOB "'}, notify: [" SMS "]}\n" \
    "schedules: [{name: s, time_zone: UTC, layers: [{users: [ann]}]}]\n" \
    "teams:\n" \
    "- {name: root, escalation_policy: top}\n" \
    "- {name: db, parent: root, owns: ['alertname=~\".+\"'], escalation_policy: db}\n" \
    "escalation_policies:\n" \
    "- {name: top, steps: [{notify: [{receiver: root}], delay: 1h}]}\n" \
    "- {name: db, on_exhausted: stop, " policy "}\n"
#define ONE_STEP(ann) STOPPING(ann, "steps: [" STEP("ann") "]")
#define TWO_STEPS(ann) STOPPING(ann, "steps: [" STEP("ann") ", " STEP("bob") "]")
#define NODES \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"

static void open_incident(struct world *w, const char *config)
{
    world_init_config(w, "g1", config);
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1);
}

static void setup(struct world *w, const char *config)
{
    open_incident(w, config);
    deliver_all(w);
}

/* Advances the time while every provider accepts every page. */
static void run_seconds(struct world *w, int seconds)
{
    for (int s = 0; s < seconds; s += 5) {
        advance_with_duty(w, fra_e1, UUID_A, 5 * MS_PER_S);
        deliver_all(w);
    }
}

static bool is_call(const struct world *w, size_t n)
{
    return strstr(w->sent.v[n].url, "/Calls.json") != NULL;
}

static void report_to(struct world *to, const struct world *from, size_t n, const char *status)
{
    char query[1024];

    assert_true(n < from->sent.n);
    assert_true(report_query(from, n, query)[0] != '\0');
    assert_int_equal(
        world_status(to, is_call(from, n)
                             ? POST(to, query, {"CallSid", CA("1"), "CallStatus", status})
                             : POST(to, query, {"MessageStatus", status})),
        204);
}

static void report(struct world *w, size_t n, const char *status)
{
    report_to(w, w, n, status);
    deliver_all(w);
}

static void root_is_paged_if_the_only_page_is_undelivered(void **state)
{
    static const struct {
        const char *config, *status;
        size_t root_pages;
    } cases[] = {
        {ONE_STEP(SMS), "undelivered", 1}, {ONE_STEP(SMS), "failed", 1},
        {ONE_STEP(SMS), "delivered", 0},   {ONE_STEP(CALL), "no-answer", 1},
        {ONE_STEP(CALL), "completed", 1},  {ONE_STEP(CALL), "failed", 1},
    };

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world w;

        setup(&w, cases[n].config);
        assert_non_null(newest(&w)->terminal);
        report(&w, 0, cases[n].status);
        run_seconds(&w, 25);
        assert_int_equal(w.sent.n, 1);
        run_seconds(&w, 10);
        assert_int_equal(pages_to(&w, ROOT), cases[n].root_pages);
        assert_int_equal(newest(&w)->terminal == NULL, cases[n].root_pages);
        world_clear(&w);
    }
}

static void a_report_may_arrive_before_the_acceptance(void **state)
{
    struct world w;

    (void)state;
    open_incident(&w, ONE_STEP(SMS));
    report(&w, 0, "failed");
    run_seconds(&w, 35);
    assert_int_equal(pages_to(&w, ROOT), 1);
    world_clear(&w);
}

static void a_late_report_resumes_a_stopped_policy(void **state)
{
    struct world w;

    (void)state;
    setup(&w, TWO_STEPS(SMS));
    run_seconds(&w, 605);
    report(&w, 1, "undelivered");
    world_restart(&w);
    run_seconds(&w, 1200);
    report(&w, 2, "undelivered"); /* M4: the second step is retried once. */
    run_seconds(&w, 60);
    assert_int_equal(pages_to(&w, ROOT), 0); /* Ann still counts as reached. */
    report(&w, 0, "undelivered");
    assert_int_equal(pages_to(&w, ROOT), 1);
    world_clear(&w);
}

static void a_failure_does_not_count_for_another_step(void **state)
{
    struct world w;

    (void)state;
    setup(&w, STOPPING(SMS, "steps: [" STEP("ann") ", " STEP("ann") ", " STEP("bob") "]"));
    run_seconds(&w, 605);
    report(&w, 0, "undelivered");
    run_seconds(&w, 500);
    assert_int_equal(w.sent.n, 2);
    world_clear(&w);
}

static void only_the_last_round_lets_a_policy_stop(void **state)
{
    struct world w;

    (void)state;
    setup(&w, STOPPING("{receiver: push}", "repeat: 1, steps: [" STEP("ann") "]"));
    advance_with_duty(&w, fra_e1, UUID_A, 605 * MS_PER_S);
    deliver(&w, 1, SEND_ANSWERED, 400);
    run_seconds(&w, 35);
    assert_int_equal(pages_to(&w, ROOT), 1);
    world_clear(&w);
}

static void an_earlier_step_of_the_round_lets_a_policy_stop(void **state)
{
    struct world w;

    (void)state;
    setup(&w, TWO_STEPS("{receiver: push}"));
    run_seconds(&w, 605);
    world_restart(&w);
    report(&w, 1, "undelivered");
    run_seconds(&w, 1200);
    assert_int_equal(pages_to(&w, ROOT), 0);
    world_clear(&w);
}

static void a_receiver_fails_when_all_its_integrations_fail(void **state)
{
    struct world w;

    (void)state;
    setup(&w, ONE_STEP("{receiver: both}"));
    report(&w, 0, "undelivered");
    run_seconds(&w, 60);
    assert_int_equal(w.sent.n, 2);
    report(&w, 1, "no-answer");
    assert_int_equal(pages_to(&w, ROOT), 1);
    world_clear(&w);
}

static void voicemail_is_followed_by_the_next_method_and_step(void **state)
{
    struct world w;

    (void)state;
    setup(&w, TWO_STEPS(CALL ", {receiver: sms, after: 5m}, {receiver: call, after: 8m}"));
    report(&w, 0, "completed");
    assert_int_equal(w.sent.n, 2);
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200, "voicemail");
    report(&w, 1, "undelivered");
    assert_int_equal(w.sent.n, 3);
    report(&w, 2, "completed");
    run_seconds(&w, 35);
    assert_int_equal(w.sent.n, 4);
    assert_contains(w.sent.v[3].body, "To=%2B491712");
    world_clear(&w);
}

static void a_reminder_does_not_delay_the_next_step(void **state)
{
    struct world w;

    (void)state;
    setup(&w, TWO_STEPS(SMS ", {receiver: sms, after: 5m}"));
    report(&w, 0, "undelivered");
    run_seconds(&w, 35);
    assert_int_equal(w.sent.n, 2);
    assert_contains(w.sent.v[1].body, "To=%2B491712");
    run_seconds(&w, 270);
    assert_int_equal(w.sent.n, 3);
    assert_contains(w.sent.v[2].body, "To=%2B491711");
    world_clear(&w);
}

static void any_keypress_shows_that_a_person_was_reached(void **state)
{
    static const char *const keys[] = {"1", "7"};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(keys); n++) {
        struct world w;
        char query[64];

        setup(&w, ONE_STEP(CALL));
        (void)snprintf(query, sizeof(query), "incident=%s&user=ann", newest(&w)->id);
        (void)POST(&w, query, {"CallSid", CA("1"), "Digits", keys[n]});
        world_restart(&w);
        report(&w, 0, "completed");
        run_seconds(&w, 60);
        assert_int_equal(w.sent.n, 1);
        assert_int_equal(world_metric(&w, "tocsin_global_pages_undelivered_total"), 0);
        world_clear(&w);
    }
}

static void a_busy_line_is_called_once_more(void **state)
{
    struct world w;

    (void)state;
    setup(&w, TWO_STEPS(CALL));
    run_seconds(&w, 10);
    report(&w, 0, "busy");
    run_seconds(&w, 25);
    assert_int_equal(w.sent.n, 1);
    world_restart(&w);
    run_seconds(&w, 60);
    assert_int_equal(w.sent.n, 2);
    assert_true(is_call(&w, 1));
    report(&w, 1, "busy");
    run_seconds(&w, 120);
    assert_int_equal(w.sent.n, 3);
    assert_contains(w.sent.v[2].body, "To=%2B491712");
    world_clear(&w);
}

static void a_busy_line_is_called_again_after_the_round_has_ended(void **state)
{
    struct world w;

    (void)state;
    setup(&w, STOPPING(CALL,
                       "repeat: 1, steps: [" STEP("bob") ", {notify: [{user: ann}], delay: 10s}]"));
    (void)incident_request(&w, newest(&w), "escalate", "");
    run_seconds(&w, 20);
    assert_int_equal(w.sent.n, 3);
    report(&w, 1, "busy");
    run_seconds(&w, 35);
    assert_int_equal(w.sent.n, 4);
    assert_true(is_call(&w, 3));
    world_clear(&w);
}

static void a_busy_reminder_is_called_once_more(void **state)
{
    struct world w;

    (void)state;
    setup(&w, TWO_STEPS(CALL ", {receiver: call, after: 1m}"));
    run_seconds(&w, 65);
    report(&w, 1, "busy");
    run_seconds(&w, 35);
    assert_int_equal(w.sent.n, 3);
    assert_true(is_call(&w, 2));
    world_clear(&w);
}

static void only_the_busy_integration_of_a_receiver_is_retried(void **state)
{
    struct world w;

    (void)state;
    setup(&w, TWO_STEPS("{receiver: both}"));
    report(&w, 1, "busy");
    run_seconds(&w, 60);
    assert_int_equal(w.sent.n, 3);
    assert_true(is_call(&w, 2));
    world_clear(&w);
}

static void an_acknowledgement_cancels_the_redial(void **state)
{
    struct world w;

    (void)state;
    setup(&w, TWO_STEPS(CALL));
    report(&w, 0, "busy");
    (void)incident_request(&w, newest(&w), "ack", "");
    run_seconds(&w, 60);
    assert_int_equal(w.sent.n, 1);
    world_clear(&w);
}

static void a_responder_is_redialed_and_paged_by_the_next_method(void **state)
{
    struct world w;
    size_t call;

    (void)state;
    setup(&w, STOPPING(CALL ", {receiver: push, after: 5m}", "steps: [" STEP("bob") "]"));
    (void)incident_request(&w, newest(&w), "ack", "");
    deliver_all(&w);
    call = w.sent.n;
    (void)incident_request(&w, newest(&w), "responders", "{\"user\":\"ann\"}");
    deliver_all(&w);
    report(&w, call, "busy");
    assert_int_equal(pages_to(&w, "http://push/"), 1);
    run_seconds(&w, 35);
    assert_int_equal(w.sent.n, call + 3);
    assert_true(is_call(&w, call + 2));
    world_clear(&w);
}

static void a_page_before_an_ended_acknowledgement_does_not_count(void **state)
{
    struct world w;
    size_t page;

    (void)state;
    setup(&w, ONE_STEP(SMS));
    report(&w, 0, "delivered");
    (void)incident_request(&w, newest(&w), "ack", "");
    run_seconds(&w, 10);
    page = w.sent.n;
    (void)incident_request(&w, newest(&w), "unack", "");
    run_seconds(&w, 10);
    report(&w, page, "undelivered");
    run_seconds(&w, 35);
    assert_int_equal(pages_to(&w, ROOT), 1);
    world_clear(&w);
}

static struct cluster_pair *setup_pair(const char *config)
{
    struct cluster_pair *p = pair_new(config, NULL);

    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    pair_confirm_mirrors(p);
    pair_run(p, 100);
    deliver_all(&p->v[0]);
    pair_run(p, MS_PER_S);
    return p;
}

static void run_pair_seconds(struct cluster_pair *p, int duty, int seconds)
{
    for (int s = 0; s < seconds; s++) {
        grant(&p->v[duty], fra_e1, UUID_A);
        if (duty == 0)
            heartbeat_with_holder(&p->v[1], fra_e1, UUID_A, "g1", "");
        pair_confirm_mirrors(p);
        pair_run(p, MS_PER_S);
        deliver_all(&p->v[duty]);
    }
}

static void a_responders_next_method_is_tried_after_a_policy_restart(void **state)
{
    struct world w;

    (void)state;
    setup(&w, STOPPING(SMS ", {receiver: call, after: 5m}, {receiver: push, after: 9m}",
                       "steps: [" STEP("bob") "]"));
    (void)incident_request(&w, newest(&w), "responders", "{\"user\":\"ann\"}");
    deliver_all(&w);
    report(&w, 1, "undelivered");
    assert_true(is_call(&w, 2));
    (void)incident_request(&w, newest(&w), "ack", "");
    (void)incident_request(&w, newest(&w), "unack", "");
    run_seconds(&w, 5);
    report(&w, 2, "no-answer");
    assert_int_equal(pages_to(&w, "http://push/"), 1);
    world_clear(&w);
}

static void a_report_to_another_node_pages_root_once(void **state)
{
    struct cluster_pair *p = setup_pair(ONE_STEP(SMS) NODES);

    (void)state;
    report_to(&p->v[1], &p->v[0], 0, "undelivered");
    run_pair_seconds(p, 0, 60);
    assert_int_equal(pages_to(&p->v[0], ROOT), 1);
    assert_int_equal(p->v[1].sent.n, 0);
    pair_free(p);
}

/* The report arrives after the paging node has become unreachable and before the next node has
 * paging duty. */
static void the_node_that_takes_over_reacts_to_the_report(void **state)
{
    struct cluster_pair *p = setup_pair(ONE_STEP(SMS ", {receiver: call, after: 9m}") NODES);

    (void)state;
    p->partitioned = true;
    report_to(&p->v[1], &p->v[0], 0, "undelivered");
    run_pair_seconds(p, 1, 30);
    assert_int_equal(p->v[1].sent.n, 1);
    report(&p->v[1], 0, "completed");
    run_pair_seconds(p, 1, 10);
    assert_int_equal(pages_to(&p->v[1], ROOT), 1);
    pair_free(p);
}

static void a_former_duty_holder_leaves_the_report_to_its_successor(void **state)
{
    struct cluster_pair *p = setup_pair(ONE_STEP(SMS ", {receiver: call, after: 9m}") NODES);

    (void)state;
    for (int s = 0; s < 60; s += 10) {
        heartbeat_with_holder(&p->v[0], fra_e1, UUID_A, "g2", "");
        run_pair_seconds(p, 1, 10);
    }
    report_to(&p->v[0], &p->v[0], 0, "undelivered");
    run_pair_seconds(p, 1, 10);
    assert_int_equal(p->v[1].sent.n, 1);
    assert_true(is_call(&p->v[1], 0));
    pair_free(p);
}

static void failures_seen_by_partitioned_nodes_start_the_next_method(void **state)
{
    struct cluster_pair *p =
        setup_pair(ONE_STEP(SMS ", " CALL ", {receiver: push, after: 9m}") NODES);
    struct world *g1 = &p->v[0], *g2 = &p->v[1];

    (void)state;
    assert_int_equal(g1->sent.n, 2);
    p->partitioned = true; /* Both nodes page for the unreachable site. */
    pair_run(p, 2 * MS_PER_MIN);
    report_to(g1, g1, is_call(g1, 0) ? 0 : 1, "no-answer");
    report_to(g2, g1, is_call(g1, 0) ? 1 : 0, "undelivered");
    pair_run(p, 10 * MS_PER_S);
    assert_int_equal(pages_to(g1, "http://push/") + pages_to(g2, "http://push/"), 0);
    p->partitioned = false;
    run_pair_seconds(p, 0, 30);
    assert_int_equal(pages_to(g1, "http://push/") + pages_to(g2, "http://push/"), 1);
    pair_free(p);
}

static void a_failed_step_keeps_its_age_across_a_restart(void **state)
{
    struct world w;

    (void)state;
    setup(&w, TWO_STEPS(SMS));
    report(&w, 0, "undelivered");
    w.now.wall_ms += 5 * MS_PER_MIN; /* The node is down. */
    world_restart(&w);
    assert_true(node_now(global_of_world(&w)).mono_ms - newest(&w)->step_mono_ms >= 5 * MS_PER_MIN);
    world_clear(&w);
}

static void a_report_waits_for_the_mirror_of_the_node_that_sent_the_page(void **state)
{
    struct cluster_pair *p =
        setup_pair(STOPPING(SMS ", {receiver: call, after: 9m}", "steps: [" STEP("bob") "]") NODES);
    struct world *g1 = &p->v[0], *g2 = &p->v[1];
    struct incident *i = newest(g2);
    size_t page, calls = 0;

    (void)state;
    p->partitioned = true; /* Both nodes page for the unreachable site. */
    pair_run(p, 2 * MS_PER_MIN);
    deliver_all(g2);
    page = g2->sent.n;
    (void)incident_request(g2, i, "responders", "{\"user\":\"ann\"}");
    pair_run(p, MS_PER_S);
    deliver_all(g2);
    report_to(g1, g2, page, "undelivered");
    p->partitioned = false;
    run_pair_seconds(p, 0, 60);
    for (size_t n = 0; n < g1->sent.n; n++)
        calls += is_call(g1, n);
    assert_int_equal(calls, 1);
    pair_free(p);
}

static void the_number_of_delivery_records_is_limited(void **state)
{
    struct world w;

    (void)state;
    setup(&w, ONE_STEP(SMS));
    for (int n = 0; n <= DELIVERIES_MAX; n++) {
        char key[16];

        (void)snprintf(key, sizeof(key), "%d", n);
        facts_page_reported(
            &newest(&w)->facts,
            &(struct page_outcome){str_from(key), "bob/sms", reason_of(REASON_STEP)},
            REPORTED_UNDELIVERED, w.now);
    }
    assert_int_equal(newest(&w)->facts.deliveries.n, DELIVERIES_MAX);
    assert_int_equal(newest(&w)->facts.deliveries.v[0].order, 2);
    world_clear(&w);
}

/* Resolves the alert, waits for the resolved notification, and fires the alert again. Returns the
 * index of the new page, which is still in flight. */
static size_t flap(struct world *w, uint64_t seq)
{
    size_t before = w->sent.n;

    SEND_ALERT(w, fra_e1, UUID_A, .seq = seq, .episode = seq / 2, .state = "resolved");
    run_seconds(w, 20);
    assert_true(w->sent.n > before);
    before = w->sent.n;
    SEND_ALERT(w, fra_e1, UUID_A, .seq = seq + 1, .episode = seq / 2 + 1);
    assert_int_equal(w->sent.n, before + 1);
    return before;
}

static void a_page_before_the_resolved_notification_does_not_count(void **state)
{
    static const struct {
        /* If `status` is NULL, there is no delivery report and only `response` counts. */
        const char *config, *status;
        int response;
        size_t root_pages;
    } cases[] = {
        {ONE_STEP(SMS), "undelivered", 201, 1},
        {ONE_STEP(SMS), "delivered", 201, 0},
        {ONE_STEP(SMS), NULL, 400, 1},
        {ONE_STEP("{receiver: push}"), NULL, 400, 1},
        {ONE_STEP("{receiver: push}"), NULL, 200, 0},
    };

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world w;
        size_t page;

        setup(&w, cases[n].config);
        run_seconds(&w, 40);
        page = flap(&w, 2);
        advance_with_duty(&w, fra_e1, UUID_A, 5 * MS_PER_S);
        assert_int_equal(pages_to(&w, ROOT), 0); /* The new page is still in flight. */
        deliver(&w, page, SEND_ANSWERED, cases[n].response);
        if (cases[n].status != NULL) {
            world_restart(&w);
            report(&w, page, cases[n].status);
        }
        run_seconds(&w, 60);
        assert_int_equal(pages_to(&w, ROOT), cases[n].root_pages);
        world_clear(&w);
    }
}

static void a_failed_page_after_a_flap_starts_the_next_method_and_step(void **state)
{
    (void)state;
    for (int called_before = 0; called_before < 2; called_before++) {
        struct world w;
        size_t page;

        setup(&w, TWO_STEPS(SMS ", {receiver: call, after: 5m}"));
        run_seconds(&w, called_before ? 310 : 10);
        page = flap(&w, 2);
        deliver_all(&w);
        report(&w, page, "undelivered");
        run_seconds(&w, 40);
        assert_int_equal(w.sent.n, page + 2);
        assert_true(is_call(&w, page + 1));
        report(&w, page + 1, "no-answer");
        assert_int_equal(w.sent.n, page + 3);
        assert_contains(w.sent.v[page + 2].body, "491712");
        report(&w, page + 2, "undelivered");
        run_seconds(&w, 35);
        assert_int_equal(pages_to(&w, ROOT), 1);
        world_clear(&w);
    }
}

#define SCHEDULE(more) "steps: [{notify: [{schedule: s}" more "], delay: 10m}"

static void a_page_to_a_person_who_went_off_call_does_not_count(void **state)
{
    static const struct {
        const char *config, *status;
        int step, phase;
    } cases[] = {
        {STOPPING(SMS, SCHEDULE("") "]"), "undelivered", 0, 1},
        {STOPPING(SMS, SCHEDULE("") "]"), "delivered", 0, 0},
        {STOPPING("{receiver: push}", SCHEDULE("") "]"), "undelivered", 0, 1},
        {STOPPING(SMS, SCHEDULE(", {receiver: push}") "]"), "undelivered", 0, 0},
        {STOPPING(SMS, SCHEDULE("") ", {notify: [{receiver: push}], delay: 1h}]"), "failed", 1, 0},
    };

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world w;
        char query[1024];
        size_t page;

        setup(&w, cases[n].config);
        page = w.sent.n;
        run_seconds(&w, 5);
        assert_answer(&w,
                      web(&w, "POST", "/api/v1/schedules/s/overrides", "",
                          "{\"user\":\"bob\",\"for\":\"2h\"}"),
                      200, "bob");
        run_seconds(&w, 5);
        while (page < w.sent.n && strstr(report_query(&w, page, query), "shift_change") == NULL)
            page++;
        report(&w, page, cases[n].status);
        run_seconds(&w, 35);
        assert_int_equal(newest(&w)->facts.shared.at.step, cases[n].step);
        assert_int_equal(newest(&w)->facts.shared.at.phase, cases[n].phase);
        world_clear(&w);
    }
}

static void a_redial_counts_from_the_report_if_paging_duty_comes_later(void **state)
{
    struct world w;

    (void)state;
    setup(&w, TWO_STEPS(CALL));
    world_restart(&w);
    report(&w, 0, "busy");
    advance(&w, 25 * MS_PER_S);
    run_seconds(&w, 10);
    assert_true(w.sent.n >= 2 && is_call(&w, 1));
    world_clear(&w);
}

static void each_step_gets_its_own_redial(void **state)
{
    struct world w;

    (void)state;
    setup(&w, STOPPING("{receiver: each}",
                       "steps: [{notify: [{user: ann}], delay: 20s}, " STEP("ann") "]"));
    run_seconds(&w, 5);
    report(&w, 0, "busy");
    run_seconds(&w, 40);
    assert_int_equal(w.sent.n, 3); /* Step 1, step 2, and the redial for step 1. */
    report(&w, 1, "busy");
    run_seconds(&w, 35);
    assert_int_equal(w.sent.n, 4);
    assert_true(is_call(&w, 3));
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(root_is_paged_if_the_only_page_is_undelivered),
        cmocka_unit_test(a_report_may_arrive_before_the_acceptance),
        cmocka_unit_test(a_late_report_resumes_a_stopped_policy),
        cmocka_unit_test(a_failure_does_not_count_for_another_step),
        cmocka_unit_test(only_the_last_round_lets_a_policy_stop),
        cmocka_unit_test(an_earlier_step_of_the_round_lets_a_policy_stop),
        cmocka_unit_test(a_receiver_fails_when_all_its_integrations_fail),
        cmocka_unit_test(voicemail_is_followed_by_the_next_method_and_step),
        cmocka_unit_test(a_reminder_does_not_delay_the_next_step),
        cmocka_unit_test(any_keypress_shows_that_a_person_was_reached),
        cmocka_unit_test(a_busy_line_is_called_once_more),
        cmocka_unit_test(a_busy_line_is_called_again_after_the_round_has_ended),
        cmocka_unit_test(a_busy_reminder_is_called_once_more),
        cmocka_unit_test(only_the_busy_integration_of_a_receiver_is_retried),
        cmocka_unit_test(an_acknowledgement_cancels_the_redial),
        cmocka_unit_test(a_responder_is_redialed_and_paged_by_the_next_method),
        cmocka_unit_test(a_page_before_an_ended_acknowledgement_does_not_count),
        cmocka_unit_test(a_responders_next_method_is_tried_after_a_policy_restart),
        cmocka_unit_test(a_report_to_another_node_pages_root_once),
        cmocka_unit_test(the_node_that_takes_over_reacts_to_the_report),
        cmocka_unit_test(a_former_duty_holder_leaves_the_report_to_its_successor),
        cmocka_unit_test(failures_seen_by_partitioned_nodes_start_the_next_method),
        cmocka_unit_test(a_failed_step_keeps_its_age_across_a_restart),
        cmocka_unit_test(a_report_waits_for_the_mirror_of_the_node_that_sent_the_page),
        cmocka_unit_test(the_number_of_delivery_records_is_limited),
        cmocka_unit_test(a_page_before_the_resolved_notification_does_not_count),
        cmocka_unit_test(a_failed_page_after_a_flap_starts_the_next_method_and_step),
        cmocka_unit_test(a_page_to_a_person_who_went_off_call_does_not_count),
        cmocka_unit_test(a_redial_counts_from_the_report_if_paging_duty_comes_later),
        cmocka_unit_test(each_step_gets_its_own_redial),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
