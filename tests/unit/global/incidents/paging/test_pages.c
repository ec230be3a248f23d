/* Tests how pages are sent, retried and canceled, including after disk failures, restarts and
 * reloads. */
#include "tests/unit/global/incident_world.h"

static void setup(struct world *w)
{
    world_init_config(w, "g1", ONE_NODE_CONFIG);
    grant(w, fra_e1, UUID_A);
}

static void a_page_waits_until_its_claim_is_committed(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    w.manual_commit = true;
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    tick(&w);
    assert_int_equal(w.sent.n, 0);
    world_commit(&w);
    assert_int_equal(w.sent.n, 1);
    assert_non_null(strstr(last_page(&w)->body, "\"possible_duplicate\":\"\""));
    world_clear(&w);
}

static void a_full_or_hanging_disk_does_not_block_pages(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    w.manual_commit = true;
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    tick(&w);
    world_fail(&w, STORE_FULL);
    assert_int_equal(w.sent.n, 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .name = "B");
    tick(&w);
    /* The disk is already failing, so the page does not wait for a commit. */
    assert_int_equal(w.sent.n, 2);
    world_commit(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .fp = 3, .episode = 3, .name = "C");
    advance(&w, OUTBOX_COMMIT_WAIT_MS - 1);
    assert_int_equal(w.sent.n, 2);
    advance(&w, 1);
    assert_int_equal(w.sent.n, 3);
    world_clear(&w);
}

static size_t count_occurrences(const char *text, const char *word)
{
    size_t n = 0;

    while ((text = strstr(text, word)) != NULL) {
        text++;
        n++;
    }
    return n;
}

static void an_alert_reported_by_two_edges_is_listed_once(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, fra_e2, UUID_B, .seq = 1);
    SEND_ALERT(&w, ams_e1, UUID_C, .seq = 1);
    grant(&w, fra_e1, UUID_A);
    assert_int_equal(w.sent.n, 1);
    assert_int_equal(count_occurrences(last_page(&w)->body, "\"fingerprint\":"),
                     2); /* One alert per site. */
    assert_int_equal(count_occurrences(last_page(&w)->body, "\"truncatedAlerts\":0"), 1);
    world_clear(&w);
}

/* No page is sent if the incident is acknowledged or resolved, or the paging duty term runs out,
 * before the commit. */
static void a_page_canceled_before_the_commit_is_not_sent(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    w.manual_commit = true;
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    tick(&w);
    (void)incident_request(&w, newest(&w), "ack", "");
    world_commit(&w);
    assert_int_equal(w.sent.n, 0);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .name = "B");
    tick(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .fp = 2, .episode = 2, .name = "B",
               .state = "resolved");
    world_commit(&w);
    assert_int_equal(w.sent.n, 0);
    advance(&w, 23000); /* The rest of the term is shorter than the send timeout. */
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 4, .fp = 4, .episode = 4, .name = "C");
    world_commit(&w);
    assert_int_equal(w.sent.n, 0);
    w.manual_commit = false;
    grant(&w, fra_e1, UUID_A);
    advance(&w, 1000);
    assert_int_equal(w.sent.n, 1);
    world_clear(&w);
}

static void a_page_is_retried_until_accepted(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver(&w, 0, SEND_NOT_SENT, 0);
    advance(&w, 1000);
    assert_int_equal(w.sent.n, 2);
    deliver(&w, 1, SEND_AMBIGUOUS, 0);
    advance_with_duty(&w, fra_e1, UUID_A, 10000);
    assert_int_equal(w.sent.n, 3);
    assert_non_null(strstr(last_page(&w)->body, "\"possible_duplicate\":\"ambiguous_send\""));
    deliver(&w, 2, SEND_ANSWERED, 200);
    advance_with_duty(&w, fra_e1, UUID_A, 60000);
    assert_int_equal(w.sent.n, 3);
    assert_true(newest(&w)->facts.step_pages.v[0].done);
    world_clear(&w);
}

/* A slow request is not canceled early, because a retry would duplicate the page. */
static void each_integration_uses_its_configured_timeout(void **state)
{
    static const char config[] =
        "receivers:\n"
        "- {name: sre, webhook_configs: [{url: 'http://plain/'}, {url: 'http://slow/', timeout: "
        "45s}]}\n"
        "teams: [{name: root, escalation_policy: sre, roles: {primary: sre}}]\n"
        "escalation_policies: [{name: sre, steps: [{notify: [{role: primary}], delay: 5m}]}]\n";
    struct world w;

    (void)state;
    world_init_config(&w, "g1", config);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    assert_int_equal(w.sent.n, 2);
    assert_int_equal(w.sent.v[0].timeout_ms, 30 * MS_PER_S);
    assert_int_equal(w.sent.v[1].timeout_ms, 45 * MS_PER_S);
    advance(&w, 44 * MS_PER_S); /* The paging duty term expires during this time. */
    assert_false(w.sent.v[1].cancelled);
    deliver(&w, 1, SEND_ANSWERED, 200);
    assert_int_equal(pages_to(&w, "http://slow/"), 1);
    world_clear(&w);
}

/* A queued page gets its full timeout when it is sent. If its incident resolves while it is queued,
 * it is never sent. */
static void a_page_waits_for_a_free_slot(void **state)
{
    static const char *const names[] = {"A", "B", "C", "D", "E", "F", "G", "H", "I", "J", "K"};
    struct world w;

    (void)state;
    setup(&w);
    for (size_t n = 0; n < ARRAY_SIZE(names); n++)
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = n + 1, .fp = n + 1, .episode = n + 1,
                   .name = names[n]);
    assert_int_equal(w.sent.n, SLOTS_EACH);
    advance(&w, 9000);
    assert_int_equal(w.sent.n, SLOTS_EACH);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 12, .fp = 9, .episode = 9, .name = "I",
               .state = "resolved");
    deliver(&w, 0, SEND_ANSWERED, 200);
    deliver(&w, 1, SEND_ANSWERED, 200);
    assert_int_equal(w.sent.n, SLOTS_EACH + 2);
    assert_int_equal(last_page(&w)->timeout_ms, OUTBOX_RESPONSE_TIMEOUT_MS);
    assert_non_null(strstr(last_page(&w)->body, "\"K\""));
    assert_int_equal(world_metric(&w, "tocsin_global_page_failures_total"), 0);
    deliver_all(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 60000);
    assert_int_equal(pages_to(&w, "http://pager/"), SLOTS_EACH + 2);
    world_clear(&w);
}

/* Without this priority, repeated pages could saturate a slow receiver, and it would never be
 * notified of new incidents. */
static void the_first_page_of_an_incident_has_priority(void **state)
{
    struct world w;
    char name[8];

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .fp = 1, .severity = "warning");
    deliver(&w, 0, SEND_ANSWERED, 200);
    for (size_t n = 2; n <= SLOTS_EACH + 1; n++) {
        (void)snprintf(name, sizeof(name), "N%zu", n);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = n, .fp = n, .episode = n, .name = name);
    }
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 10, .fp = 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 11, .fp = 11, .episode = 11, .name = "New");
    assert_int_equal(w.sent.n, 1 + SLOTS_EACH);
    deliver(&w, 1, SEND_ANSWERED, 200);
    assert_non_null(strstr(last_page(&w)->body, "\"New\""));
    deliver(&w, 2, SEND_ANSWERED, 200);
    assert_non_null(strstr(last_page(&w)->body, "\"reason\":\"severity\""));
    world_clear(&w);
}

/* A page that is still queued when the paging duty term runs out is left to the next node. */
static void a_queued_page_still_needs_paging_duty(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    advance(&w, 20000);
    for (size_t n = 1; n <= SLOTS_EACH + 1; n++) {
        char name[8];

        (void)snprintf(name, sizeof(name), "N%zu", n);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = n, .fp = n, .episode = n, .name = name);
    }
    assert_int_equal(w.sent.n, SLOTS_EACH);
    advance(&w, 3000); /* Too little of the term is left to send a page. */
    deliver(&w, 0, SEND_ANSWERED, 200);
    advance(&w, 1000);
    assert_int_equal(w.sent.n, SLOTS_EACH);
    grant(&w, fra_e1, UUID_A);
    advance(&w, 1000);
    assert_int_equal(w.sent.n, SLOTS_EACH + 1);
    world_clear(&w);
}

/* The page is retried within 90 seconds even if the receiver's Retry-After is one hour. */
static void a_long_retry_after_is_capped(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_after(&w, 0, SEND_ANSWERED, 503, MS_PER_H);
    advance_with_duty(&w, fra_e1, UUID_A, 90000);
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    world_clear(&w);
}

static void the_next_step_follows_soon_if_all_pages_are_rejected(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver(&w, 0, SEND_ANSWERED, 400);
    assert_true(newest(&w)->facts.step_pages.v[0].failed);
    advance_with_duty(&w, fra_e1, UUID_A, 30000);
    assert_int_equal(pages_to(&w, "http://lead/"), 1);
    world_clear(&w);
}

/* The receiver has two integrations. The page succeeds if either one accepts it. */
static void one_integration_of_a_receiver_is_enough(void **state)
{
    static const int answers[][2] = {{200, 400}, {400, 200}};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(answers); n++) {
        struct world w;

        setup(&w);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .team = "quiet");
        assert_int_equal(w.sent.n, 2);
        deliver(&w, 0, SEND_ANSWERED, answers[n][0]);
        deliver(&w, 1, SEND_ANSWERED, answers[n][1]);
        assert_true(newest(&w)->facts.step_pages.v[0].done);
        assert_false(newest(&w)->facts.step_pages.v[0].failed);
        world_clear(&w);
    }
}

/* One integration accepts the page and the other is down. If the alert flaps or is briefly silenced
 * during the retries, the first integration is not paged again. */
static void an_integration_that_has_accepted_is_not_paged_again(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .team = "quiet");
    deliver(&w, 0, SEND_ANSWERED, 200);
    deliver(&w, 1, SEND_ANSWERED, 503);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .team = "quiet", .state = "resolved");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .team = "quiet", .episode = 3);
    assert_int_equal(count(&w), 1);
    assert_int_equal(pages_to(&w, "http://one/"), 1);
    assert_int_equal(pages_to(&w, "http://two/"), 2);
    deliver(&w, 2, SEND_ANSWERED, 503);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 4, .team = "quiet", .episode = 3,
               .suppressed = "silence:1");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 5, .team = "quiet", .episode = 3);
    assert_int_equal(pages_to(&w, "http://one/"), 1);
    assert_int_equal(pages_to(&w, "http://two/"), 3);
    deliver(&w, 3, SEND_ANSWERED, 200);
    assert_true(newest(&w)->facts.step_pages.v[0].done);
    world_clear(&w);
}

/* The page that follows the unacknowledgement is a new page, not a retry of the canceled one. */
static void a_page_that_is_accepted_after_the_ack_is_recorded(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    (void)incident_request(&w, newest(&w), "ack", "");
    assert_false(w.sent.v[0].cancelled);
    deliver_all(&w);
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200, "\"what\":\"paged\"");
    assert_answer(&w, incident_request(&w, newest(&w), "unack", ""), 200, "");
    tick(&w);
    assert_int_equal(w.sent.n, 2);
    assert_contains(last_page(&w)->body, "\"reason\":\"ack_ended\"");
    assert_contains(last_page(&w)->body, "\"possible_duplicate\":\"\"");
    world_clear(&w);
}

static void a_silence_suspends_retries(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver(&w, 0, SEND_NOT_SENT, 0);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .suppressed = "silence:1");
    advance_with_duty(&w, fra_e1, UUID_A, 30000);
    assert_int_equal(w.sent.n, 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3);
    assert_int_equal(w.sent.n, 2);
    world_clear(&w);
}

static void a_restart_resends_only_the_page_in_flight(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .name = "B");
    world_restart(&w); /* The page for B is in flight. */
    advance_with_duty(&w, fra_e1, UUID_A, 110000);
    assert_int_equal(w.sent.n, 3);
    assert_non_null(strstr(last_page(&w)->body, "\"possible_duplicate\":\"restart\""));
    assert_non_null(strstr(last_page(&w)->body, "\"B\""));
    deliver(&w, 2, SEND_ANSWERED, 200);
    advance_with_duty(&w, fra_e1, UUID_A,
                      20000); /* Both incidents continue with their second step. */
    assert_int_equal(pages_to(&w, "http://lead/"), 2);
    world_clear(&w);
}

/* The node crashes before the step's claim is written to disk. After the restart, the page is
 * repeated and flagged as a possible duplicate. */
static void an_uncommitted_step_is_flagged_after_a_restart(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    w.manual_commit = true;
    advance_with_duty(&w, fra_e1, UUID_A, 130000);
    assert_int_equal(pages_to(&w, "http://lead/"), 1);
    assert_non_null(strstr(last_page(&w)->body, "\"possible_duplicate\":\"\""));
    w.manual_commit = false;
    world_restart(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 10000);
    assert_int_equal(pages_to(&w, "http://lead/"), 2);
    assert_non_null(strstr(last_page(&w)->body, "\"possible_duplicate\":\"restart\""));
    deliver_all(&w);
    advance_with_duty(&w, fra_e1, UUID_A,
                      200000); /* The next step becomes due after the restart. */
    assert_non_null(strstr(last_page(&w)->body, "\"possible_duplicate\":\"\""));
    world_clear(&w);
}

/* The node crashes before the incident is written to disk, so its page is repeated and flagged as a
 * possible duplicate. An incident that starts after the restart is not flagged. */
static void an_uncommitted_incident_is_flagged_after_a_restart(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    w.manual_commit = true;
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    advance(&w, OUTBOX_COMMIT_WAIT_MS);
    assert_int_equal(w.sent.n, 1);
    w.manual_commit = false;
    world_restart(&w);
    advance(&w, MS_PER_S);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    advance_with_duty(&w, fra_e1, UUID_A, 60000);
    assert_int_equal(w.sent.n, 2);
    assert_non_null(strstr(last_page(&w)->body, "\"possible_duplicate\":\"restart\""));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .name = "B",
               .first_seen_ms = w.now.wall_ms);
    assert_int_equal(w.sent.n, 3);
    assert_non_null(strstr(last_page(&w)->body, "\"possible_duplicate\":\"\""));
    world_clear(&w);
}

/* If a reload fixes the receiver, the next attempt uses the new settings. If a reload removes the
 * receiver, the target fails and the next step follows. */
static void a_reload_can_fix_or_remove_a_receiver(void **state)
{
    struct world w;
    size_t sre;
    struct engine_input in = {.kind = ENGINE_CONFIG};
    static const char fixed[] =
        "receivers:\n"
        "- {name: sre, webhook_configs: [{url: 'http://sre/'}]}\n"
        "- {name: pager, webhook_configs: [{url: 'http://new/'}]}\n"
        "teams:\n"
        "- {name: root, escalation_policy: sre, roles: {primary: sre}}\n"
        "- {name: plat, parent: root, owns: ['team=\"plat\"'], roles: {primary: pager}}\n"
        "escalation_policies:\n"
        "- {name: sre, steps: [{notify: [{role: primary}], delay: 5m}]}\n";
    static const char removed[] =
        "receivers: [{name: sre, webhook_configs: [{url: 'http://sre/'}]}]\n"
        "teams: [{name: root, escalation_policy: sre, roles: {primary: sre}}]\n"
        "escalation_policies:\n"
        "- {name: sre, steps: [{notify: [{role: primary}], delay: 5m}]}\n";

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver(&w, 0, SEND_NOT_SENT, 0);
    w.config_text = fixed;
    in.global_config = world_config(&w);
    world_step(&w, &in);
    advance(&w, 1000);
    assert_int_equal(pages_to(&w, "http://new/"), 1);
    w.config_text = removed; /* Removes the team and its receiver. */
    in.global_config = world_config(&w);
    world_step(&w, &in);
    deliver(&w, 1, SEND_ANSWERED, 200);
    advance_with_duty(&w, fra_e1, UUID_A, 300000);
    /* Root is paged immediately, and again after the step's delay. */
    sre = pages_to(&w, "http://sre/");
    assert_true(sre >= 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .name = "B");
    assert_int_equal(pages_to(&w, "http://sre/"), sre + 1);
    world_clear(&w);
}

static void reload(struct world *w, const char *text)
{
    struct engine_input in = {.kind = ENGINE_CONFIG};

    w->config_text = text;
    in.global_config = world_config(w);
    world_step(w, &in);
}

/* The integrations that accepted a page are recorded by their index in the receiver, and a reload
 * can change the indexes. */
static void a_reload_does_not_confuse_integrations(void **state)
{
    static const char only_two[] =
        "receivers:\n"
        "- {name: sre, webhook_configs: [{url: 'http://sre/'}]}\n"
        "- {name: pair, webhook_configs: [{url: 'http://two/'}]}\n"
        "teams: [{name: root, escalation_policy: sre, roles: {primary: sre}},\n"
        "  {name: quiet, parent: root, owns: ['team=\"quiet\"'], roles: {primary: pair}}]\n"
        "escalation_policies:\n"
        "- {name: sre, steps: [{notify: [{role: primary}], delay: 5m}]}\n";

    (void)state;
    for (int late = 0; late < 2; late++) {
        /* If `late` is set, the first integration accepts after the reload. */
        struct world w;

        setup(&w);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .team = "quiet");
        if (!late)
            deliver(&w, 0, SEND_ANSWERED, 200);
        reload(&w, ONE_NODE_CONFIG);
        if (late)
            deliver(&w, 0, SEND_ANSWERED, 200);
        deliver(&w, 1, SEND_ANSWERED, 503);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .team = "quiet", .state = "resolved");
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .team = "quiet", .episode = 3);
        /* The reload did not change the receiver. */
        assert_int_equal(pages_to(&w, "http://one/"), 1);
        assert_int_equal(pages_to(&w, "http://two/"), 2);
        deliver(&w, 2, SEND_ANSWERED, 503);
        reload(&w, only_two);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 4, .team = "quiet", .state = "resolved");
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 5, .team = "quiet", .episode = 5);
        assert_int_equal(pages_to(&w, "http://two/"), 3);
        assert_non_null(strstr(last_page(&w)->body, "ambiguous_send"));
        assert_false(newest(&w)->facts.step_pages.v[0].done);
        world_clear(&w);
    }
}

/* If the request for a receiver cannot be built, the page fails immediately so that the next step
 * follows soon. */
static void a_page_that_cannot_be_built_fails_immediately(void **state)
{
    struct world w;

    (void)state;
    world_init_config(
        &w, "g1",
        "receivers:\n"
        "- {name: pager, webhook_configs: [{url: 'http://pager/', payload: [.nan]}]}\n"
        "- {name: lead, webhook_configs: [{url: 'http://lead/'}]}\n"
        "teams: [{name: root, escalation_policy: p, roles: {primary: pager, secondary: lead}}]\n"
        "escalation_policies:\n"
        "- {name: p, steps: [{notify: [{role: primary}], delay: 30m}, {notify: [{role: "
        "secondary}]}]}\n");
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    assert_true(newest(&w)->facts.step_pages.v[0].failed);
    advance_with_duty(&w, fra_e1, UUID_A, 60000);
    assert_int_equal(pages_to(&w, "http://lead/"), 1);
    world_clear(&w);
}

/* A missing token file does not fail the page. The next attempt uses the file once it exists. */
static void a_page_waits_for_a_missing_secret_file(void **state)
{
    struct secret_file f = {.path = STR("token"), .content = STR("42:ABC\n")};
    struct engine_input in = {.kind = ENGINE_FILES};
    struct world w;

    (void)state;
    world_init_config(
        &w, "g1",
        "receivers: [{name: pager, telegram_configs: [{bot_token_file: token, chat_id: 7}]}]\n"
        "teams: [{name: root, escalation_policy: p, roles: {primary: pager}}]\n"
        "escalation_policies: [{name: p, steps: [{notify: [{role: primary}], delay: 30m}]}]\n");
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    assert_false(newest(&w)->facts.step_pages.v[0].failed);
    assert_int_equal(w.sent.n, 0);
    in.files = secret_files_new(&f, 1);
    world_step(&w, &in);
    advance(&w, 5000);
    assert_int_equal(pages_to(&w, "https://api.telegram.org/bot42:ABC/sendMessage"), 1);
    world_clear(&w);
}

/* Completes the most recent page, an email, with an SMTP result that defers one of the
 * recipients. */
static void defer_recipient(struct world *w, const char *answer)
{
    struct engine_input in = {.kind = ENGINE_DELIVERED};
    struct page_sent *s = &w->sent.v[w->sent.n - 1];

    s->done = true;
    in.delivery = (struct engine_delivery){.send_id = s->id,
                                           .outcome = SEND_ANSWERED,
                                           .status = 250,
                                           .content_type = STR("application/json"),
                                           .body = str_from(answer)};
    world_step(w, &in);
}

static void a_deferred_email_is_not_retried_after_the_resolve(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1",
                      "receivers: [{name: pager, email_configs: [{to: 'a@example.org, "
                      "b@example.org', from: t@example.org, smarthost: 'mail:25', "
                      "send_resolved: false}]}]\n"
                      "teams: [{name: root, escalation_policy: p, roles: {primary: pager}}]\n"
                      "escalation_policies: [{name: p, steps: [{notify: [{role: primary}], delay: "
                      "30m}]}]\n");
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    assert_int_equal(w.sent.n, 1);
    defer_recipient(&w, "{\"refused\":[{\"to\":1,\"code\":451,\"text\":\"greylisted\"}]}");
    advance_with_duty(&w, fra_e1, UUID_A, 10000);
    assert_int_equal(w.sent.n, 2);
    defer_recipient(&w, "{\"refused\":[{\"to\":0,\"code\":451,\"text\":\"greylisted\"}]}");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    advance_with_duty(&w, fra_e1, UUID_A, 4 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 2);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3);
    assert_int_equal(w.sent.n, 3);
    /* The new firing has its own run, so its page is no copy (M4). */
    assert_int_equal(world_metric(&w, "tocsin_global_possible_duplicates_total"), 0);
    world_clear(&w);
}

/* Uses more incidents than the node reviews in one engine step. */
static void startup_resumes_all_incidents_without_rewriting_them(void **state)
{
    const size_t n = 450;
    struct world w;

    (void)state;
    setup(&w);
    for (size_t i = 1; i <= n; i++) {
        char name[16];

        (void)snprintf(name, sizeof(name), "A%zu", i);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = i, .fp = i, .episode = i, .name = name);
        deliver(&w, i - 1, SEND_ANSWERED, 200);
    }
    w.manual_commit = true;
    world_restart(&w);
    assert_non_null(incident_first_restored(global_of_world(&w)));
    advance(&w, 1);
    assert_null(incident_first_restored(global_of_world(&w)));
    for (size_t i = 0; i < w.queued.n; i++)
        assert_int_not_equal(w.queued.v[i].kind, GLOBAL_ROW_INCIDENT);
    w.manual_commit = false;
    world_commit(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 130000);
    assert_int_equal(world_metric(&w, "tocsin_global_steps_claimed_total"), n);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_page_waits_until_its_claim_is_committed),
        cmocka_unit_test(a_full_or_hanging_disk_does_not_block_pages),
        cmocka_unit_test(an_alert_reported_by_two_edges_is_listed_once),
        cmocka_unit_test(a_page_canceled_before_the_commit_is_not_sent),
        cmocka_unit_test(a_page_is_retried_until_accepted),
        cmocka_unit_test(a_long_retry_after_is_capped),
        cmocka_unit_test(each_integration_uses_its_configured_timeout),
        cmocka_unit_test(a_page_waits_for_a_free_slot),
        cmocka_unit_test(the_first_page_of_an_incident_has_priority),
        cmocka_unit_test(a_queued_page_still_needs_paging_duty),
        cmocka_unit_test(the_next_step_follows_soon_if_all_pages_are_rejected),
        cmocka_unit_test(one_integration_of_a_receiver_is_enough),
        cmocka_unit_test(an_integration_that_has_accepted_is_not_paged_again),
        cmocka_unit_test(a_page_waits_for_a_missing_secret_file),
        cmocka_unit_test(a_deferred_email_is_not_retried_after_the_resolve),
        cmocka_unit_test(a_page_that_cannot_be_built_fails_immediately),
        cmocka_unit_test(a_page_that_is_accepted_after_the_ack_is_recorded),
        cmocka_unit_test(a_silence_suspends_retries),
        cmocka_unit_test(a_restart_resends_only_the_page_in_flight),
        cmocka_unit_test(an_uncommitted_step_is_flagged_after_a_restart),
        cmocka_unit_test(an_uncommitted_incident_is_flagged_after_a_restart),
        cmocka_unit_test(a_reload_can_fix_or_remove_a_receiver),
        cmocka_unit_test(a_reload_does_not_confuse_integrations),
        cmocka_unit_test(startup_resumes_all_incidents_without_rewriting_them),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
