/* Tests when the steps of an escalation policy are due, when a policy stops, and which node
 * pages. */
#include "global/core/incidents/paging/paging_node_selection.h"
#include "tests/unit/global/incident_world.h"

#include "common/core/escalation/standby_id.h"

/* Starts g1 and gives it paging duty for fra1. */
static void setup(struct world *w, const char *config)
{
    world_init_config(w, "g1", config);
    grant(w, fra_e1, UUID_A);
}

static void escalation_runs_all_steps_and_rounds_then_pages_root(void **state)
{
    struct world w;

    (void)state;
    setup(&w, ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    deliver_all(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 119000);
    assert_int_equal(w.sent.n, 1);
    /* Step 2 pages the secondary, the chat and the first step of the parent team. */
    advance_with_duty(&w, fra_e1, UUID_A, 1000);
    assert_int_equal(w.sent.n, 4);
    assert_int_equal(pages_to(&w, "http://lead/"), 1);
    assert_int_equal(pages_to(&w, "http://chat/"), 1);
    assert_int_equal(pages_to(&w, "http://sre/"), 1);
    deliver_all(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 180000); /* Round 2 starts. */
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    deliver_all(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 120000);
    deliver_all(&w);
    /* The policy is exhausted, so root's policy repeats indefinitely. */
    advance_with_duty(&w, fra_e1, UUID_A, 180000);
    assert_int_equal(newest(&w)->facts.shared.at.phase, 1);
    assert_int_equal(pages_to(&w, "http://sre/"), 3);
    deliver_all(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 900000);
    assert_true(newest(&w)->facts.shared.at.round >= 2);
    assert_null(newest(&w)->terminal);
    world_clear(&w);
}

/* Only edge e2 reports the alert as unsuppressed, and e2 is silent when the step is due. Edge e1
 * keeps renewing the node's paging duty. */
static void the_current_step_is_paged_when_its_silent_edge_returns(void **state)
{
    struct world w;

    (void)state;
    setup(&w, ONE_NODE_CONFIG);
    grant(&w, fra_e2, UUID_B);
    SEND_ALERT(&w, fra_e2, UUID_B, .seq = 1);
    deliver_all(&w);
    assert_int_equal(w.sent.n, 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .suppressed = "silence:1");
    advance_with_duty(&w, fra_e1, UUID_A, 5 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 1);
    /* The edge has 70 seconds to receive the silence from its peer. */
    for (int tens = 0; tens <= 7; tens++) {
        assert_int_equal(w.sent.n, 1);
        grant(&w, fra_e2, UUID_B);
        advance_with_duty(&w, fra_e1, UUID_A, 10 * MS_PER_S);
    }
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    world_clear(&w);
}

static void on_exhausted_stop_records_the_reason(void **state)
{
    struct world w;

    (void)state;
    setup(&w, ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .team = "quiet");
    deliver_all(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 600000);
    assert_int_equal(w.sent.n, 2); /* One page to each of the receiver's two integrations. */
    assert_non_null(newest(&w)->terminal);
    assert_int_equal(w.ledger[LEDGER_TERMINAL], 1);
    world_clear(&w);
}

/* The policy stops without an acknowledgement, and the alert resolves before it fires again. */
static void refiring_after_the_policy_has_stopped_pages_again(void **state)
{
    struct world w;

    (void)state;
    setup(&w, ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .team = "quiet");
    deliver_all(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 3 * MS_PER_MIN);
    assert_non_null(newest(&w)->terminal);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .team = "quiet", .state = "resolved");
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_MIN);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3, .team = "quiet");
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_MIN);
    assert_int_equal(count(&w), 1);
    assert_int_equal(w.sent.n, 4);
    assert_non_null(strstr(last_page(&w)->body, "\"possible_duplicate\":\"\""));
    world_clear(&w);
}

/* The incident records why its policy stopped when a reload causes the stop. The reason is cleared
 * when another reload lets the policy continue. */
static void a_reload_can_stop_or_resume_a_policy(void **state)
{
    static const char repeating[] = RECEIVERS TEAMS
        "escalation_policies:\n"
        "- {name: sre, steps: [{notify: [{role: primary}]}]}\n"
        "- {name: default, steps: [{notify: [{role: primary}]}]}\n"
        "- {name: ends, steps: [{notify: [{role: primary}], delay: 2m}], repeat: 5}\n";
    struct world w;

    (void)state;
    setup(&w, repeating);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .team = "quiet");
    deliver_all(&w);
    for (int n = 0; n < 4; n++) {
        struct engine_input in = {.kind = ENGINE_CONFIG};

        assert_int_equal(newest(&w)->terminal != NULL, n % 2);
        w.config_text = n % 2 == 0 ? ONE_NODE_CONFIG : repeating;
        in.global_config = world_config(&w);
        world_step(&w, &in);
    }
    advance_with_duty(&w, fra_e1, UUID_A, 2 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 4);
    world_clear(&w);
}

/* If every integration rejects the page, no one was notified, so root is paged. */
static void a_policy_does_not_stop_if_every_page_is_rejected(void **state)
{
    struct world w;

    (void)state;
    setup(&w, ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .team = "quiet");
    assert_int_equal(w.sent.n, 2);
    deliver(&w, 0, SEND_ANSWERED, 400);
    deliver(&w, 1, SEND_ANSWERED, 400);
    advance_with_duty(&w, fra_e1, UUID_A, 60000);
    assert_int_equal(pages_to(&w, "http://sre/"), 1);
    assert_null(newest(&w)->terminal);
    world_clear(&w);
}

/* Fails every pending send with an unknown outcome, except that sends to `url` succeed. Then
 * advances the time by 10 seconds. */
static void run_without_responses(struct world *w, const char *url)
{
    for (size_t n = 0; n < w->sent.n; n++) {
        if (w->sent.v[n].done || w->sent.v[n].cancelled)
            continue;
        if (strcmp(w->sent.v[n].url, url) == 0)
            deliver(w, n, SEND_ANSWERED, 200);
        else
            deliver(w, n, SEND_AMBIGUOUS, 0);
    }
    advance_with_duty(w, fra_e1, UUID_A, 10000);
}

/* Without a response, it is unknown whether the page arrived, so root is paged. */
static void a_policy_does_not_stop_if_no_receiver_responds(void **state)
{
    size_t sent;
    struct world w;

    (void)state;
    setup(&w, ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .team = "quiet");
    for (int tens = 0; tens < 13; tens++)
        run_without_responses(&w, "http://sre/");
    assert_int_equal(pages_to(&w, "http://sre/"), 1);
    assert_null(newest(&w)->terminal);
    sent = pages_to(&w, "http://one/");
    for (int tens = 0; tens < 60; tens++)
        run_without_responses(&w, "http://sre/");
    assert_int_equal(pages_to(&w, "http://one/"), sent);
    world_clear(&w);
}

/* One of the two integrations accepts the page, so the policy stops. The other integration is
 * retried only for a limited time. */
static void pending_pages_of_a_stopped_policy_are_abandoned(void **state)
{
    size_t sent;
    struct world w;

    (void)state;
    setup(&w, ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .team = "quiet");
    for (int tens = 0; tens < 6 * 58; tens++)
        run_without_responses(&w, "http://one/");
    assert_non_null(newest(&w)->terminal);
    assert_int_equal(world_metric(&w, "tocsin_global_pages_given_up_total"), 0);
    for (int tens = 0; tens < 6 * 4; tens++)
        run_without_responses(&w, "http://one/");
    assert_int_equal(world_metric(&w, "tocsin_global_pages_given_up_total"), 1);
    sent = w.sent.n;
    for (int tens = 0; tens < 6 * 60; tens++)
        run_without_responses(&w, "http://one/");
    assert_int_equal(w.sent.n, sent);
    assert_int_equal(pages_to(&w, "http://one/"), 1);
    assert_int_equal(pages_to(&w, "http://sre/"), 0);
    world_clear(&w);
}

static void an_ack_stops_escalation_until_it_times_out(void **state)
{
    struct world w;

    (void)state;
    setup(&w, ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    assert_answer(&w, incident_request(&w, newest(&w), "ack", ""), 200, "\"effective\":true");
    w.now.wall_ms += MS_PER_DAY; /* A wall clock jump does not expire the ack. */
    advance_with_duty(&w, fra_e1, UUID_A, 20 * MS_PER_MIN - 1000);
    assert_int_equal(w.sent.n, 1);
    advance_with_duty(&w, fra_e1, UUID_A, 1000); /* The ack_timeout expires. */
    assert_int_equal(w.sent.n, 2);
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    assert_int_equal(newest(&w)->facts.shared.acks.v[0].revoked, true);
    world_clear(&w);
}

static void unack_restarts_the_policy_immediately(void **state)
{
    struct world w;

    (void)state;
    setup(&w, ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    (void)incident_request(&w, newest(&w), "ack", "");
    advance_with_duty(&w, fra_e1, UUID_A, 300000);
    assert_answer(&w, incident_request(&w, newest(&w), "unack", ""), 200, "effective");
    tick(&w);
    assert_int_equal(pages_to(&w, "http://lead/"), 0);
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    assert_answer(&w, incident_request(&w, newest(&w), "unack", ""), 409, "triggered");
    world_clear(&w);
}

/* This node is second in line for a step that the first node has not claimed, and its paging duty
 * term is about to expire. It must neither send the page nor busy-loop. */
static void an_expiring_duty_term_prevents_a_takeover(void **state)
{
    struct world w;
    struct str winner;

    (void)state;
    for (uint64_t fp = 1; fp < 30; fp++) {
        /* Find an incident for which g2 is the preferred node. */
        char name[16];

        world_init_config(&w, "g1", TWO_NODE_CONFIG);
        grant(&w, fra_e1, UUID_A);
        heartbeat_with_holder(&w, ams_e1, UUID_B, "g2", "");
        advance(&w, 20000);
        heartbeat_with_holder(&w, ams_e1, UUID_B, "g2", "");
        (void)snprintf(name, sizeof(name), "N%lu", fp);
        SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1, .fp = fp, .name = name);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .fp = fp, .name = name);
        if (escalate_pager(global_of_world(&w), newest(&w), &winner) == PAGER_OTHER)
            break;
        world_clear(&w);
    }
    assert_int_equal(w.sent.n, 0);
    advance(&w, 7000); /* The takeover is due, but only 3 s of the term are left. */
    assert_int_equal(w.sent.n, 0);
    grant(&w, fra_e1, UUID_A);
    advance(&w, 1000);
    assert_int_equal(w.sent.n, 1);
    assert_non_null(strstr(last_page(&w)->body, "\"possible_duplicate\":\"takeover\""));
    world_clear(&w);
}

/* An edge restarts with an older database and has forgotten that it granted paging duty to g2. g2
 * may still page until that term expires, so it remains the preferred node until then. */
static void a_duty_term_survives_a_restart_of_the_granting_edge(void **state)
{
    struct str winner;
    struct world w;

    (void)state;
    for (uint64_t fp = 1;; fp++) { /* Find an incident for which g2 is the preferred node. */
        char name[16];

        world_init_config(&w, "g1", TWO_NODE_CONFIG);
        grant(&w, fra_e1, UUID_A);
        heartbeat_with_holder(&w, ams_e1, UUID_B, "g2", "");
        (void)snprintf(name, sizeof(name), "N%lu", fp);
        SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1, .fp = fp, .name = name);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .fp = fp, .name = name);
        if (escalate_pager(global_of_world(&w), newest(&w), &winner) == PAGER_OTHER)
            break;
        world_clear(&w);
    }
    (void)world_post(&w, ams_e1, "heartbeats",
                     "{\"v\":1,\"stream\":\"" UUID_B "\",\"epoch\":1,\"boot\":\"a0\",\"high\":0,"
                     "\"settled\":true,\"firing\":0,\"holder\":\"\"," PROTOCOL_MEMBER "}");
    assert_int_equal(escalate_pager(global_of_world(&w), newest(&w), &winner), PAGER_OTHER);
    for (int n = 0; n < 3; n++) {
        grant(&w, fra_e1, UUID_A);
        advance(&w, 10000);
    }
    assert_int_equal(escalate_pager(global_of_world(&w), newest(&w), &winner), PAGER_SELF);
    world_clear(&w);
}

/* If two edges of one site grant paging duty to different nodes, both nodes may page, so their
 * pages are flagged as possible duplicates. An edge that leaves granting to another edge and names
 * a different holder is only out of date, which is not a split. */
static void pages_for_a_split_site_are_flagged_as_possible_duplicates(void **state)
{
    struct world w;

    (void)state;
    for (uint64_t fp = 1, round = 0; round < 3; fp++) {
        /* For each of the three cases, find an incident that this node pages for. */
        bool split = round == 1;
        char name[16];

        world_init_config(&w, "g1", TWO_NODE_CONFIG);
        grant(&w, fra_e1, UUID_A);
        (void)world_heartbeat(&w, fra_e1, UUID_A, 0,
                              ",\"globals\":[{\"name\":\"g2\",\"heard_ms\":9}]");
        if (round > 0)
            heartbeat_with_holder(&w, fra_e2, UUID_B, "g2", split ? "e2" : "e1");
        else
            grant(&w, fra_e2, UUID_B);
        (void)snprintf(name, sizeof(name), "N%lu", fp);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .fp = fp, .name = name);
        tick(&w);
        if (w.sent.n > 0) {
            assert_non_null(strstr(last_page(&w)->body, split
                                                            ? "\"possible_duplicate\":\"dc_split\""
                                                            : "\"possible_duplicate\":\"\""));
            round++;
        }
        world_clear(&w);
    }
}

/* The two sites reach different nodes, and the nodes cannot reach each other, so both nodes
 * continue to escalate. */
static void partitioned_nodes_flag_pages_that_both_may_send(void **state)
{
    struct world w;

    (void)state;
    for (uint64_t fp = 1;; fp++) { /* Find an incident for which this node is the preferred node. */
        char name[16];

        world_init_config(&w, "g1", TWO_NODE_CONFIG);
        grant(&w, fra_e1, UUID_A);
        heartbeat_with_last_contact(&w, fra_e1, UUID_A, "g1", 9);
        heartbeat_with_holder(&w, ams_e1, UUID_B, "g2", "");
        (void)snprintf(name, sizeof(name), "N%lu", fp);
        SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1, .fp = fp, .name = name);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .fp = fp, .name = name);
        tick(&w);
        if (w.sent.n > 0)
            break;
        world_clear(&w);
    }
    assert_non_null(strstr(last_page(&w)->body, "\"possible_duplicate\":\"dc_split\""));
    deliver_all(&w);
    while (pages_to(&w, "http://lead/") == 0)
        advance_with_duty(&w, fra_e1, UUID_A, 1000);
    assert_non_null(strstr(last_page(&w)->body, "\"possible_duplicate\":\"dc_split\""));
    world_clear(&w);
}

/* Another node had paging duty for the first site and may have crashed before it could replicate
 * the pages that it sent. */
static void a_page_is_flagged_if_another_sites_holder_may_have_sent_it(void **state)
{
    struct world w;

    (void)state;
    for (int holds_duty = 0; holds_duty < 2; holds_duty++) {
        world_init_config(&w, "g1", TWO_NODE_CONFIG);
        if (holds_duty == 1)
            grant(&w, fra_e1, UUID_A);
        else
            heartbeat_with_holder(&w, fra_e1, UUID_A, "g2", "");
        grant(&w, ams_e1, UUID_B);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .suppressed = holds_duty == 1 ? "silenced" : NULL);
        advance(&w, 1500);
        assert_int_equal(w.sent.n, 0);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
        SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1);
        tick(&w);
        advance(&w, 1500); /* The other holder gets the first turn. */
        assert_int_equal(w.sent.n, 1);
        assert_non_null(strstr(last_page(&w)->body, holds_duty == 1
                                                        ? "\"possible_duplicate\":\"\""
                                                        : "\"possible_duplicate\":\"dc_split\""));
        world_clear(&w);
    }
}

/* M8: the pages for alerts from before a takeover are marked, and so are the later steps for as
 * long as the previous holder is missing. */
static void pages_are_marked_after_a_failover(void **state)
{
    struct world w;
    char echo[256];

    (void)state;
    world_init_config(&w, "g1", TWO_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .name = "Old");
    heartbeat_with_last_contact(&w, fra_e1, UUID_A, "g2", 0);
    advance(&w, 20000);
    heartbeat_with_last_contact(&w, fra_e1, UUID_A, "g2", 20000);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .name = "New");
    advance(&w, 15000);
    (void)snprintf(echo, sizeof(echo),
                   ",\"echo\":{\"node\":\"g1\",\"boot\":\"%s\",\"mono_ms\":%ld},"
                   "\"globals\":[{\"name\":\"g2\",\"heard_ms\":35000}]",
                   node_context(global_of_world(&w))->boot, w.now.mono_ms);
    (void)world_heartbeat(&w, fra_e1, UUID_A, 0, echo);
    tick(&w);
    assert_int_equal(w.sent.n, 2);
    for (size_t i = 0; i < 2; i++)
        assert_contains(w.sent.v[i].body, "\"possible_duplicate\":\"takeover\"");
    advance_with_duty(&w, fra_e1, UUID_A, 130000);
    assert_true(w.sent.n > 2); /* The next step has been paged. */
    assert_contains(last_page(&w)->body, "\"possible_duplicate\":\"dc_split\"");
    world_clear(&w);
}

#define EMPTY_FIRST_STEP \
    "receivers: [{name: push, webhook_configs: [{url: 'http://push/'}]}]\n" \
    "users: [{name: ann, notify: [{receiver: push}]}]\n" \
    "schedules: [{name: late, time_zone: UTC, layers: [{users: [ann], start: 2030-01-01 " \
    "00:00}]}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{schedule: late}], delay: 1h},\n" \
    "                                        {notify: [{user: ann}], delay: 1h}]}]\n" \
    "teams: [{name: root, escalation_policy: p}]\n"

/* The site's edges may have just paged while on standby. The first step has no one on call, so the
 * second step follows immediately and its page is flagged as a takeover. */
static void the_takeover_flag_carries_over_an_empty_step(void **state)
{
    char id[STANDBY_ID_N + 1], body[400];
    struct world w;

    (void)state;
    world_init_config(&w, "g1", EMPTY_FIRST_STEP);
    standby_make_id(id, STR("fra1"), STR("A"), STR_EMPTY);
    (void)snprintf(body, sizeof(body),
                   "{\"v\":1,\"stream\":\"%s\",\"mirrors\":[],\"standby\":[{\"incident\":\"%s\","
                   "\"steps\":1,\"step_at_ms\":%ld,\"next_ms\":240000,\"by\":\"e1\"}]}",
                   UUID_A, id, w.now.wall_ms);
    assert_answer(&w, world_post(&w, fra_e1, "journal", body), 200, "true");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    grant(&w, fra_e1, UUID_A);
    advance(&w, 0);
    assert_int_equal(newest(&w)->facts.shared.at.step, 1);
    assert_non_null(strstr(last_page(&w)->body, "\"possible_duplicate\":\"takeover\""));
    world_clear(&w);
}

/* When a silence ends, the step is long overdue. The preferred node still gets five seconds to page
 * before this node takes over. */
static void the_end_of_a_silence_does_not_cause_an_early_takeover(void **state)
{
    struct world w;
    struct str winner;
    uint64_t fp;

    (void)state;
    for (fp = 1; fp < 30; fp++) {
        char name[16];

        world_init_config(&w, "g1", TWO_NODE_CONFIG);
        (void)snprintf(name, sizeof(name), "N%lu", fp);
        grant(&w, fra_e1, UUID_A);
        heartbeat_with_holder(&w, ams_e1, UUID_B, "g2", "");
        SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1, .fp = fp, .name = name, .suppressed = "silence:1");
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .fp = fp, .name = name, .suppressed = "silence:1");
        advance_with_duty(&w, fra_e1, UUID_A, 60000);
        heartbeat_with_holder(&w, ams_e1, UUID_B, "g2", "");
        grant(&w, fra_e1, UUID_A);
        assert_int_equal(w.sent.n, 0);
        SEND_ALERT(&w, ams_e1, UUID_B, .seq = 2, .fp = fp, .name = name);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = fp, .name = name);
        if (escalate_pager(global_of_world(&w), newest(&w), &winner) == PAGER_OTHER)
            break;
        world_clear(&w);
    }
    advance(&w, 4999);
    assert_int_equal(w.sent.n, 0);
    advance(&w, 1);
    assert_int_equal(w.sent.n, 1);
    world_clear(&w);
}

static void a_page_waits_until_the_node_has_paging_duty(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    advance(&w, 60000);
    assert_int_equal(w.sent.n, 0);
    grant(&w, fra_e1, UUID_A);
    tick(&w);
    assert_int_equal(w.sent.n, 1);
    world_clear(&w);
}

/* Paging for a silent site needs no paging duty. After a restart, the node therefore first gives
 * the edges time to report what happened to that incident while it was down. */
static void a_restarted_node_waits_before_paging_for_a_silent_site(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", TWO_NODE_CONFIG);
    (void)world_heartbeat(&w, ams_e1, UUID_B, 0, "");
    advance_with_duty(&w, fra_e1, UUID_A, 90000);
    tick(&w);
    assert_int_equal(pages_to(&w, "http://sre/"), 1);
    assert_non_null(strstr(last_page(&w)->body, "TocsinSiteSilent"));
    deliver_all(&w);
    w.now.mono_ms += 6 * MS_PER_MIN; /* The node is down until the second round is due. */
    w.now.wall_ms += 6 * MS_PER_MIN;
    world_restart(&w);
    advance(&w, 29999);
    assert_int_equal(w.sent.n, 1);
    advance(&w, DUTY_RECHECK_MS);
    assert_int_equal(w.sent.n, 2);
    world_clear(&w);
}

static void a_higher_severity_and_each_threshold_page_once(void **state)
{
    struct world w;
    static const struct peer lon = {"lon1", "e1"};

    (void)state;
    setup(&w, ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .name = "Wide", .severity = "warning");
    deliver_all(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .name = "Wide",
               .severity = "error");
    assert_int_equal(w.sent.n, 2);
    assert_non_null(strstr(last_page(&w)->body, "\"reason\":\"severity\""));
    deliver_all(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .fp = 3, .episode = 3, .name = "Wide");
    /* A second increase in severity during the same step is a separate page. */
    assert_int_equal(w.sent.n, 3);
    assert_non_null(strstr(last_page(&w)->body, "\"reason\":\"severity:critical\""));
    deliver_all(&w);
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1, .name = "Wide");
    assert_int_equal(w.sent.n, 4);
    assert_non_null(strstr(last_page(&w)->body, "\"reason\":\"threshold\""));
    deliver_all(&w);
    SEND_ALERT(&w, lon, UUID_C, .seq = 1, .name = "Wide");
    assert_int_equal(w.sent.n, 5);
    assert_non_null(strstr(last_page(&w)->body, "\"reason\":\"threshold:3\""));
    deliver_all(&w);
    SEND_ALERT(&w, lon, UUID_C, .seq = 2, .fp = 9, .episode = 2, .name = "Wide");
    assert_int_equal(w.sent.n, 5);
    world_clear(&w);
}

static void a_wait_delays_alerts_but_not_the_requests_of_people(void **state)
{
    struct world w;

    (void)state;
    setup(&w, RECEIVERS TEAMS
          "escalation_policies:\n"
          "- {name: sre, steps: [{notify: [{role: primary}]}]}\n"
          "- {name: default, repeat: 1, steps: [{wait: true}, {notify: [{role: primary}]}]}\n"
          "- {name: ends, on_exhausted: stop, steps: [{wait: true}]}\n");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    advance_with_duty(&w, fra_e1, UUID_A, 299000);
    assert_int_equal(w.sent.n, 0);
    advance_with_duty(&w, fra_e1, UUID_A, 1000);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    deliver_all(&w);
    (void)incident_request(&w, newest(&w), "escalate", "");
    advance_with_duty(&w, fra_e1, UUID_A, 1000);
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    deliver_all(&w);
    (void)web(&w, "POST", "/api/v1/incidents", "", "{\"title\":\"Help\",\"team\":\"plat\"}");
    advance_with_duty(&w, fra_e1, UUID_A, 1000);
    assert_int_equal(pages_to(&w, "http://pager/"), 3);
    deliver_all(&w);
    (void)web(&w, "POST", "/api/v1/incidents", "", "{\"title\":\"Anyone\",\"team\":\"quiet\"}");
    advance_with_duty(&w, fra_e1, UUID_A, 31000);
    assert_int_equal(pages_to(&w, "http://sre/"), 1);
    world_clear(&w);
}

static void an_overdue_step_waits_a_second_for_the_backlog(void **state)
{
    struct world w;

    (void)state;
    for (int resolves = 0; resolves < 2; resolves++) {
        setup(&w, ONE_NODE_CONFIG);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        deliver_all(&w);
        advance_with_duty(&w, fra_e1, UUID_A, 80000);
        advance(&w, 45000);
        grant_with_high(&w, fra_e1, UUID_A, 2);
        advance(&w, 500);
        if (resolves == 1)
            SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
        advance(&w, 500);
        assert_int_equal(pages_to(&w, "http://lead/"), 1 - resolves);
        world_clear(&w);
    }
}

static void an_alert_that_a_partition_has_delayed_waits_for_the_backlog(void **state UNUSED)
{
    struct world w;

    for (int resolves = 0; resolves < 2; resolves++) {
        setup(&w, ONE_NODE_CONFIG);
        advance(&w, 80000);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        advance(&w, 1500);
        grant_with_high(&w, fra_e1, UUID_A, 2);
        advance(&w, 500);
        if (resolves == 1)
            SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
        advance(&w, 500);
        assert_int_equal(pages_to(&w, "http://pager/"), 1 - resolves);
        world_clear(&w);
    }
}

static void alerts_that_replace_each_other_reach_the_backup_despite_group_wait(void **state)
{
    uint64_t seq = 1;
    struct world w;

    (void)state;
    setup(&w, ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = seq);
    for (uint64_t fp = 2, previous = 1; fp <= 3; fp++) {
        uint64_t episode = ++seq;

        deliver_all(&w);
        advance_with_duty(&w, fra_e1, UUID_A, 40 * MS_PER_S);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = seq, .fp = fp, .episode = episode,
                   .suppressed = "muted:group_wait");
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = ++seq, .fp = fp - 1, .episode = previous,
                   .state = "resolved");
        advance_with_duty(&w, fra_e1, UUID_A, 30 * MS_PER_S);
        assert_int_equal(pages_to(&w, "http://lead/"), 0);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = ++seq, .fp = fp, .episode = episode);
        previous = episode;
    }
    advance_with_duty(&w, fra_e1, UUID_A, 5 * MS_PER_S);
    assert_int_equal(pages_to(&w, "http://lead/"), 1);
    assert_int_equal(pages_to(&w, "http://pager/"), 3); /* M2: one is for each alert. */
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(escalation_runs_all_steps_and_rounds_then_pages_root),
        cmocka_unit_test(the_current_step_is_paged_when_its_silent_edge_returns),
        cmocka_unit_test(on_exhausted_stop_records_the_reason),
        cmocka_unit_test(refiring_after_the_policy_has_stopped_pages_again),
        cmocka_unit_test(a_reload_can_stop_or_resume_a_policy),
        cmocka_unit_test(a_policy_does_not_stop_if_every_page_is_rejected),
        cmocka_unit_test(a_policy_does_not_stop_if_no_receiver_responds),
        cmocka_unit_test(pending_pages_of_a_stopped_policy_are_abandoned),
        cmocka_unit_test(an_ack_stops_escalation_until_it_times_out),
        cmocka_unit_test(unack_restarts_the_policy_immediately),
        cmocka_unit_test(an_expiring_duty_term_prevents_a_takeover),
        cmocka_unit_test(a_duty_term_survives_a_restart_of_the_granting_edge),
        cmocka_unit_test(pages_for_a_split_site_are_flagged_as_possible_duplicates),
        cmocka_unit_test(partitioned_nodes_flag_pages_that_both_may_send),
        cmocka_unit_test(a_page_is_flagged_if_another_sites_holder_may_have_sent_it),
        cmocka_unit_test(pages_are_marked_after_a_failover),
        cmocka_unit_test(the_takeover_flag_carries_over_an_empty_step),
        cmocka_unit_test(the_end_of_a_silence_does_not_cause_an_early_takeover),
        cmocka_unit_test(a_page_waits_until_the_node_has_paging_duty),
        cmocka_unit_test(a_restarted_node_waits_before_paging_for_a_silent_site),
        cmocka_unit_test(a_higher_severity_and_each_threshold_page_once),
        cmocka_unit_test(a_wait_delays_alerts_but_not_the_requests_of_people),
        cmocka_unit_test(an_overdue_step_waits_a_second_for_the_backlog),
        cmocka_unit_test(an_alert_that_a_partition_has_delayed_waits_for_the_backlog),
        cmocka_unit_test(alerts_that_replace_each_other_reach_the_backup_despite_group_wait),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
