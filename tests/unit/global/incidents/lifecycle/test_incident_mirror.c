/* Tests how two global nodes share an incident's state through mirrors, including failovers and the
 * loss of a database. */
#include "global/core/cluster/replication/mirror_kind.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/incidents/paging/paging_node_selection.h"
#include "tests/unit/global/incidents/lifecycle/mirror_pair.h"

static void nodes_agree_on_the_id_and_take_over_the_position(void **state)
{
    struct pair p;

    (void)state;
    pair_init(&p);
    BOTH(&p, .seq = 1);
    assert_string_equal(newest(&p.a)->id, newest(&p.b)->id);
    deliver_all(&p.a);
    relay_both_ways(&p);
    assert_int_equal(newest(&p.b)->facts.shared.at.step, 0);
    assert_true(newest(&p.b)->facts.step_pages.v[0].done);
    fail_over(&p);
    assert_int_equal(p.b.sent.n, 0); /* g2 knows that the page of step 1 was accepted. */
    advance_with_duty(&p.b, fra_e1, UUID_A, 80000);
    assert_int_equal(pages_to(&p.b, "http://lead/"), 1); /* Step 2 is paged when it is due. */
    assert_int_equal(pages_to(&p.b, "http://pager/"), 0);
    pair_clear(&p);
}

static void a_pending_page_is_sent_by_the_next_node(void **state)
{
    struct pair p;

    (void)state;
    pair_init(&p);
    BOTH(&p, .seq = 1); /* The page has not been accepted yet. */
    relay_both_ways(&p);
    assert_int_equal(p.b.sent.n, 0);
    fail_over(&p);
    assert_int_equal(pages_to(&p.b, "http://pager/"), 1);
    assert_non_null(strstr(last_page(&p.b)->body, "\"possible_duplicate\":\"takeover\""));
    pair_clear(&p);
}

static void a_pending_page_is_sent_even_if_the_next_step_is_overdue(void **state UNUSED)
{
    struct pair p;

    pair_init(&p);
    BOTH(&p, .seq = 1);
    relay_both_ways(&p);
    world_run_to(&p.b, p.b.now.mono_ms + 25000);
    for (int n = 0; n < 5; n++) {
        (void)world_heartbeat(&p.b, fra_e1, UUID_A, 1, "");
        world_run_to(&p.b, p.b.now.mono_ms + 25000);
    }
    grant(&p.b, fra_e1, UUID_A);
    advance_with_duty(&p.b, fra_e1, UUID_A, 1000);
    assert_int_equal(pages_to(&p.b, "http://lead/"), 1);
    assert_int_equal(pages_to(&p.b, "http://pager/"), 1);
    pair_clear(&p);
}

/* The policy has on_exhausted: stop, and g1 crashes after paging. If every integration rejected the
 * page, the node that takes over pages root. */
static void the_next_node_knows_that_a_page_was_rejected(void **state)
{
    static const struct {
        int one, two; /* HTTP statuses returned by the two integrations. */
        size_t sre;
    } cases[] = {{404, 404, 1}, {404, 200, 0}, {200, 200, 0}};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct pair p;

        pair_init(&p);
        BOTH(&p, .seq = 1, .team = "quiet");
        relay_both_ways(&p);
        deliver(&p.a, 0, SEND_ANSWERED, cases[n].one);
        deliver(&p.a, 1, SEND_ANSWERED, cases[n].two);
        relay_both_ways(&p);
        fail_over(&p);
        advance_with_duty(&p.b, fra_e1, UUID_A, 5 * MS_PER_MIN - 45 * MS_PER_S);
        assert_int_equal(pages_to(&p.b, "http://one/"), 0);
        assert_int_equal(pages_to(&p.b, "http://sre/"), cases[n].sre);
        assert_int_equal(newest(&p.b)->terminal == NULL, cases[n].sre > 0);
        pair_clear(&p);
    }
}

/* A send has an unknown outcome and is then canceled by a silence. g1 crashes before the retry
 * completes. */
static void the_next_node_flags_a_page_that_may_have_arrived(void **state)
{
    struct pair p;

    (void)state;
    pair_init(&p);
    BOTH(&p, .seq = 1);
    deliver(&p.a, 0, SEND_AMBIGUOUS, 0);
    BOTH(&p, .seq = 2, .suppressed = "silence:1");
    BOTH(&p, .seq = 3);
    relay_both_ways(&p);
    fail_over(&p);
    assert_int_equal(pages_to(&p.b, "http://pager/"), 1);
    assert_non_null(strstr(last_page(&p.b)->body, "\"possible_duplicate\":\"ambiguous_send\""));
    pair_clear(&p);
}

static void an_ack_returns_200_once_replicated_and_survives_failover(void **state)
{
    struct pair p;
    uint64_t id;

    (void)state;
    pair_init(&p);
    BOTH(&p, .seq = 1);
    deliver_all(&p.a);
    relay_both_ways(&p);
    id = incident_request(&p.a, newest(&p.a), "ack", "{\"comment\":\"mine\"}");
    assert_int_equal(world_status(&p.a, id), 0);
    relay_both_ways(&p);
    assert_answer(&p.a, id, 200, "\"effective\":true");
    assert_true(incident_acked(newest(&p.b)));
    assert_string_equal(newest(&p.b)->facts.shared.acks.v[0].user, "alice");
    fail_over(&p);
    advance_with_duty(&p.b, fra_e1, UUID_A, 600000);
    assert_int_equal(p.b.sent.n, 0);
    world_restart(&p.b);
    advance_with_duty(&p.b, fra_e1, UUID_A, 300000);
    assert_int_equal(p.b.sent.n, 0);
    pair_clear(&p);
}

/* g1 revokes its ack while it cannot reach g2. A user acknowledges on g2 before the revocation
 * arrives there. */
static void a_new_ack_survives_the_late_revocation_of_an_older_ack(void **state)
{
    struct pair p;

    (void)state;
    pair_init(&p);
    BOTH(&p, .seq = 1);
    deliver_all(&p.a);
    relay_both_ways(&p);
    (void)incident_request(&p.a, newest(&p.a), "ack", "");
    relay_both_ways(&p);
    advance(&p.a, 41000);
    fail_over(&p);
    assert_answer(&p.a, incident_request(&p.a, newest(&p.a), "unack", ""), 200, "");
    assert_true(incident_acked(newest(&p.b)));
    (void)incident_request(&p.b, newest(&p.b), "ack", "");
    relay_both_ways(&p);
    assert_int_equal(newest(&p.b)->facts.shared.acks.n, 2);
    assert_true(newest(&p.b)->facts.shared.acks.v[0].revoked);
    assert_true(incident_acked(newest(&p.b)));
    pair_clear(&p);
}

static void an_unconfirmed_ack_returns_202(void **state)
{
    struct pair p;
    uint64_t id;

    (void)state;
    pair_init(&p);
    BOTH(&p, .seq = 1);
    id = incident_request(&p.a, newest(&p.a), "ack", "");
    advance(&p.a, 2999);
    assert_int_equal(world_status(&p.a, id), 0);
    advance(&p.a, 1);
    assert_answer(&p.a, id, 202, "\"effective\":false");
    assert_int_equal(world_metric(&p.a, "tocsin_global_acks_in_transit_total"), 1);
    pair_clear(&p);
}

/* The node's paging duty term expires while the ack waits for confirmation, so the ack stays
 * unconfirmed. */
static void an_ack_returns_202_if_paging_duty_expires(void **state)
{
    struct pair p;
    uint64_t id;

    (void)state;
    pair_init(&p);
    BOTH(&p, .seq = 1);
    advance(&p.a, 29000);
    id = incident_request(&p.a, newest(&p.a), "ack", "");
    advance(&p.a, 500);
    assert_int_equal(world_status(&p.a, id), 0);
    advance(&p.a, 2500);
    assert_answer(&p.a, id, 202, "\"effective\":false");
    pair_clear(&p);
}

static void a_node_that_does_not_page_returns_421_or_503(void **state)
{
    struct pair p;

    (void)state;
    pair_init(&p);
    BOTH(&p, .seq = 1);
    assert_answer(&p.b, incident_request(&p.b, newest(&p.b), "ack", ""), 421, "https://g1:9193");
    assert_answer(&p.b, incident_request(&p.b, newest(&p.b), "unack", ""), 503, "https://g1:9193");
    assert_answer(&p.b, incident_request(&p.b, newest(&p.b), "resolve", ""), 503,
                  "\"node\":\"g1\"");
    assert_int_equal(newest(&p.b)->facts.shared.acks.n, 0);
    pair_clear(&p);
}

/* If a node does not know which node pages, it keeps the ack. The ack takes effect when it is
 * replicated to the paging node. */
static void an_ack_is_kept_if_the_paging_node_is_unknown(void **state)
{
    struct pair p;

    (void)state;
    pair_init(&p);
    BOTH(&p, .seq = 1);
    deliver_all(&p.a);
    relay_both_ways(&p);
    advance(&p.b, 40000); /* The edge's report that g1 has paging duty expires. */
    assert_answer(&p.b, incident_request(&p.b, newest(&p.b), "ack", ""), 202, "false");
    relay_both_ways(&p);
    assert_true(incident_acked(newest(&p.a)));
    advance_with_duty(&p.a, fra_e1, UUID_A, 300000);
    assert_int_equal(p.a.sent.n, 1);
    pair_clear(&p);
}

static void comments_are_replicated_to_all_nodes(void **state)
{
    struct pair p;

    (void)state;
    pair_init(&p);
    BOTH(&p, .seq = 1);
    deliver_all(&p.a);
    relay_both_ways(&p);
    (void)incident_request(&p.a, newest(&p.a), "ack", "{\"comment\":\"on my way\"}");
    relay_both_ways(&p);
    (void)incident_request(&p.a, newest(&p.a), "resolve",
                           "{\"force\":true,\"comment\":\"a test\"}");
    world_restart(&p.a);
    relay_both_ways(&p);
    for (int n = 0; n < 2; n++) {
        struct world *w = n == 0 ? &p.a : &p.b;

        assert_answer(w, incident_request(w, newest(w), "", ""), 200,
                      "\"what\":\"acknowledged\",\"who\":\"alice\",\"text\":\"on my way\"");
        assert_answer(w, incident_request(w, newest(w), "", ""), 200,
                      "\"what\":\"resolved\",\"who\":\"alice\",\"text\":\"a test\"");
    }
    pair_clear(&p);
}

/* g1 missed that the alert resolved and fired again. Generation 1 and its ack must not suppress
 * generation 2. */
static void nodes_converge_on_the_highest_generation(void **state)
{
    struct pair p;

    (void)state;
    pair_init(&p);
    BOTH(&p, .seq = 1);
    deliver_all(&p.a);
    relay_both_ways(&p);
    (void)incident_request(&p.a, newest(&p.a), "ack", "");
    relay_both_ways(&p);
    SEND_ALERT(&p.b, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    advance_with_duty(&p.b, fra_e1, UUID_A, 400000);
    grant(&p.b, fra_e1, UUID_A);
    SEND_ALERT(&p.b, fra_e1, UUID_A, .seq = 3, .episode = 3);
    assert_int_equal(newest(&p.b)->generation, 2);
    relay_both_ways(&p);
    assert_int_equal(newest(&p.a)->generation, 2);
    assert_string_equal(newest(&p.a)->id, newest(&p.b)->id);
    assert_false(incident_acked(newest(&p.a)));
    assert_int_equal(world_metric(&p.a, "tocsin_global_incidents_open"), 1);
    assert_int_equal(newest(&p.a)->reports_n, 1);
    world_restart(&p.a);
    assert_int_equal(newest(&p.a)->reports_n, 1);
    pair_clear(&p);
}

/* Sends a row for an alert that either resolved one second after the Unix epoch or, if `firing` is
 * set, started an hour after it. The gap is far longer than reopen_window. */
static void send_episode(struct world *w, struct peer peer, const char *uuid, uint64_t seq,
                         bool firing)
{
    char row[512];

    (void)snprintf(row, sizeof(row),
                   "{\"seq\":%lu,\"kind\":\"episode\",\"fp\":\"0000000000000001\",\"episode\":%lu,"
                   "\"state\":\"%s\",\"reason\":\"%s\",\"starts_at_ms\":%ld,\"ends_at_ms\":%ld,"
                   "\"labels\":{\"alertname\":\"A\",\"severity\":\"critical\",\"team\":\"plat\"}}",
                   seq, firing ? seq : 1, firing ? "firing" : "resolved",
                   firing ? "open" : "explicit", firing ? MS_PER_H : 1, firing ? 0 : MS_PER_S);
    assert_answer(w, world_batch(w, peer, uuid, 1, "backlog", false, seq, seq, row, ""), 200,
                  "cursor");
}

/* g2 was unreachable while the alert resolved, fired again and was acknowledged. It receives the
 * mirror of the new incident first, and then each edge's rows about the earlier resolve. Those rows
 * must not open yet another generation, which would be paged. */
static void a_returning_node_adopts_the_generation_of_its_peers(void **state)
{
    const struct {
        struct peer peer;
        const char *uuid;
    } edges[] = {{fra_e1, UUID_A}, {fra_e2, UUID_B}};

    (void)state;
    for (size_t edges_n = 1; edges_n <= ARRAY_SIZE(edges); edges_n++) {
        struct pair p;

        pair_init(&p);
        for (size_t e = 0; e < edges_n; e++) {
            SEND_ALERT(&p.a, edges[e].peer, edges[e].uuid, .seq = 1);
            SEND_ALERT(&p.b, edges[e].peer, edges[e].uuid, .seq = 1);
        }
        deliver_all(&p.a);
        relay_both_ways(&p);
        for (uint64_t seq = 2; seq <= 3; seq++) {
            for (size_t e = 0; e < edges_n; e++)
                send_episode(&p.a, edges[e].peer, edges[e].uuid, seq, seq == 3);
            advance_with_duty(&p.a, fra_e1, UUID_A, 400000);
        }
        deliver_all(&p.a);
        (void)incident_request(&p.a, newest(&p.a), "ack", "");
        relay_both_ways(&p);
        assert_int_equal(newest(&p.b)->generation, 2);
        for (size_t e = 0; e < edges_n; e++) {
            send_episode(&p.b, edges[e].peer, edges[e].uuid, 2, false);
            send_episode(&p.b, edges[e].peer, edges[e].uuid, 3, true);
        }
        relay_both_ways(&p);
        assert_int_equal(newest(&p.b)->generation, 2);
        assert_string_equal(newest(&p.a)->id, newest(&p.b)->id);
        fail_over(&p);
        for (size_t n = 0; n < 2; n++)
            advance_with_duty(&p.b, edges[n % edges_n].peer, edges[n % edges_n].uuid,
                              5 * MS_PER_MIN);
        assert_string_equal(incident_state(newest(&p.b)), "acknowledged");
        assert_int_equal(p.b.sent.n, 0);
        pair_clear(&p);
    }
}

/* The alert fired and resolved while g1 was unreachable, and no one was paged. When it fires again,
 * both nodes must use the same generation, whether g2 first receives the alert or g1's mirror. */
static void an_unpaged_incident_does_not_use_up_a_generation(void **state)
{
    (void)state;
    for (int mirror_first = 0; mirror_first < 2; mirror_first++) {
        const struct incident *i;
        struct pair p;

        pair_init(&p);
        send_episode(&p.b, fra_e1, UUID_A, 1, true);
        send_episode(&p.b, fra_e1, UUID_A, 2, false);
        assert_true(newest(&p.b)->facts.resolved);
        advance(&p.b, 10 * MS_PER_MIN);
        heartbeat_with_holder(&p.b, fra_e1, UUID_A, "g1", "");
        advance_with_duty(&p.a, fra_e1, UUID_A, 10 * MS_PER_MIN);
        (void)world_batch(&p.a, fra_e1, UUID_A, 1, "backlog", false, 1, 2, "", "[1,2]");
        send_episode(&p.a, fra_e1, UUID_A, 3, true);
        deliver_all(&p.a);
        if (!mirror_first)
            send_episode(&p.b, fra_e1, UUID_A, 3, true);
        relay_both_ways(&p);
        (void)incident_request(&p.a, newest(&p.a), "ack", "");
        relay_both_ways(&p);
        if (mirror_first)
            send_episode(&p.b, fra_e1, UUID_A, 3, true);
        i = world_report(&p.b, UUID_A, 1)->incident;
        assert_string_equal(i->id, newest(&p.a)->id);
        assert_string_equal(incident_state(i), "acknowledged");
        assert_int_equal(i->sites.n, 1);
        fail_over(&p);
        advance_with_duty(&p.b, fra_e1, UUID_A, 10 * MS_PER_MIN);
        assert_int_equal(pages_to(&p.b, "http://pager/"), 0);
        pair_clear(&p);
    }
}

/* When a generation number is reused, the incident lists exactly the sites where the alert fires
 * again, regardless of the sites that it had before. */
static void a_reused_generation_lists_only_its_current_sites(void **state)
{
    const struct incident *i;
    struct pair p;

    (void)state;
    pair_init(&p);
    for (uint64_t seq = 1; seq <= 2; seq++) {
        send_episode(&p.b, fra_e1, UUID_A, seq, seq == 1);
        send_episode(&p.b, ams_e1, UUID_B, seq, seq == 1);
    }
    i = newest(&p.b);
    assert_true(i->facts.resolved);
    assert_int_equal(i->sites.n, 2);
    advance(&p.b, 10 * MS_PER_MIN);
    send_episode(&p.b, ams_e1, UUID_B, 3, true);
    assert_ptr_equal(newest(&p.b), i);
    assert_int_equal(i->sites.n, 1);
    send_episode(&p.b, fra_e1, UUID_A, 3, true);
    assert_int_equal(i->sites.n, 2);
    pair_clear(&p);
}

/* If another node has just claimed a step and its page is in flight, this node does not send a
 * second page. */
static void a_step_just_claimed_by_another_node_is_not_repeated(void **state)
{
    struct pair p;
    struct str winner;

    (void)state;
    pair_init(&p);
    BOTH(&p, .seq = 1);
    relay_both_ways(&p); /* g2 knows of the step, but not that its page was accepted. */
    grant(&p.b, fra_e1, UUID_A);
    assert_true(escalate_pager(global_of_world(&p.b), newest(&p.b), &winner) == PAGER_SELF);
    tick(&p.b);
    assert_int_equal(p.b.sent.n, 0);
    deliver_all(&p.a);
    relay_both_ways(&p);
    advance_with_duty(&p.b, fra_e1, UUID_A, 20000);
    assert_int_equal(p.b.sent.n, 0);
    pair_clear(&p);
}

/* The clock of the node that claimed the step is hours behind. The other node must not take over
 * early. */
static void a_wrong_clock_does_not_cause_a_takeover(void **state)
{
    enum pager who = PAGER_NONE;
    struct str winner;
    struct pair p;

    (void)state;
    /* Find an alert for which g1 is the preferred node. */
    for (uint64_t fp = 1; who != PAGER_OTHER; fp++) {
        char name[16];

        if (fp > 1)
            pair_clear(&p);
        assert_true(fp < 30);
        (void)snprintf(name, sizeof(name), "N%lu", fp);
        pair_init(&p);
        p.a.now.wall_ms -= 5 * MS_PER_H;
        grant(&p.a, fra_e1, UUID_A);
        grant(&p.b, ams_e1, UUID_B);
        BOTH(&p, .seq = 1, .fp = fp, .name = name, .team = "plat");
        SEND_ALERT(&p.b, ams_e1, UUID_B, .seq = 1, .fp = fp, .name = name, .team = "plat");
        deliver_all(&p.a);
        relay_both_ways(&p);
        heartbeat_with_holder(&p.b, fra_e1, UUID_A, "g1", "");
        who = escalate_pager(global_of_world(&p.b), newest(&p.b), &winner);
    }
    assert_int_equal(pages_to(&p.a, "http://pager/"), 1);
    for (int n = 0; n < 3; n++) {
        grant(&p.b, ams_e1, UUID_B);
        heartbeat_with_holder(&p.b, fra_e1, UUID_A, "g1", "");
        assert_int_equal(escalate_pager(global_of_world(&p.b), newest(&p.b), &winner), PAGER_OTHER);
        advance(&p.b, 10000);
        assert_int_equal(p.b.sent.n, 0);
    }
    pair_clear(&p);
}

/* g1 is the preferred node for the incident but has lost paging duty. g2 learns of g1's step
 * late. */
static void a_step_does_not_wait_for_a_node_that_lost_paging_duty(void **state)
{
    enum pager who = PAGER_NONE;
    struct str winner;
    struct pair p;

    (void)state;
    for (uint64_t fp = 1; who != PAGER_OTHER; fp++) {
        char name[16];

        if (fp > 1)
            pair_clear(&p);
        assert_true(fp < 30);
        (void)snprintf(name, sizeof(name), "N%lu", fp);
        pair_init(&p);
        SEND_ALERT(&p.a, fra_e1, UUID_A, .seq = 1, .fp = fp, .name = name, .team = "plat");
        deliver_all(&p.a);
        advance(&p.b, 80000);
        heartbeat_with_holder(&p.b, fra_e1, UUID_A, "g1", "");
        grant(&p.b, ams_e1, UUID_B);
        SEND_ALERT(&p.b, fra_e1, UUID_A, .seq = 1, .fp = fp, .name = name, .team = "plat");
        SEND_ALERT(&p.b, ams_e1, UUID_B, .seq = 1, .fp = fp, .name = name, .team = "plat");
        relay_both_ways(&p);
        who = escalate_pager(global_of_world(&p.b), newest(&p.b), &winner);
    }
    advance_with_duty(&p.b, ams_e1, UUID_B, 30000);
    assert_int_equal(p.b.sent.n, 0);
    advance_with_duty(&p.b, ams_e1, UUID_B, 20000);
    assert_int_equal(pages_to(&p.b, "http://lead/"), 1);
    pair_clear(&p);
}

/* The mirror of an incident with very many sites is truncated, but it still carries the position
 * and the acks. */
static void an_oversized_mirror_is_truncated(void **state)
{
    struct pair p;
    char site[64];

    (void)state;
    pair_init(&p);
    BOTH(&p, .seq = 1);
    deliver_all(&p.a);
    for (int n = 0; n < 1500; n++) {
        (void)snprintf(site, sizeof(site), "a-site-with-quite-a-long-name-in-the-middle-%d", n);
        (void)incident_add_site(newest(&p.a), str_from(site));
    }
    (void)incident_request(&p.a, newest(&p.a), "ack", "");
    relay_both_ways(&p);
    assert_true(incident_acked(newest(&p.b)));
    assert_true(world_metric(&p.a, "tocsin_global_mirror_bodies_cut_total") > 0);
    pair_clear(&p);
}

/* g1 was down and lost its database when its incident was resolved. An edge delivers g1's old
 * mirror after the newer mirror of g2. The old mirror must not revive the incident, and its ack
 * must not cover an alert that fires later. */
static void an_old_own_mirror_does_not_override_newer_state(void **state)
{
    char id[INCIDENT_ID_N + 1];
    struct pair p;

    (void)state;
    pair_init(&p);
    BOTH(&p, .seq = 1);
    deliver_all(&p.a);
    relay_both_ways(&p);
    (void)incident_request(&p.a, newest(&p.a), "ack", "");
    relay_both_ways(&p);
    SEND_ALERT(&p.b, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    memcpy(id, newest(&p.b)->id, sizeof(id));
    world_clear(&p.a);
    world_init_config(&p.a, "g1", TWO_NODE_CONFIG);
    p.a.now.wall_ms = p.b.now.wall_ms + 10 * MS_PER_MIN;
    grant(&p.a, fra_e1, UUID_A);
    relay_mirror(&p.a, mirror_find(global_of_world(&p.b), STR("g2"), str_from(id)));
    relay_mirror(&p.a, mirror_find(global_of_world(&p.b), STR("g1"), str_from(id)));
    assert_int_equal(count(&p.a), 0);
    SEND_ALERT(&p.a, fra_e1, UUID_A, .seq = 1, .episode = 3); /* Row numbers start again at 1. */
    assert_int_equal(pages_to(&p.a, "http://pager/"), 1);
    assert_int_equal(newest(&p.a)->generation, 2);
    assert_false(incident_acked(newest(&p.a)));
    pair_clear(&p);
}

/* The node that accepted an ack is permanently gone. A new node learns from g2 that the incident is
 * resolved, and then receives the last mirror of the lost node from an edge. */
static void an_ack_from_a_removed_node_does_not_cover_new_alerts(void **state)
{
    for (int long_after = 0; long_after < 2; long_after++) {
        char id[INCIDENT_ID_N + 1];
        struct pair p;

        (void)state;
        pair_init(&p);
        BOTH(&p, .seq = 1);
        deliver_all(&p.a);
        relay_both_ways(&p);
        (void)incident_request(&p.a, newest(&p.a), "ack", "");
        relay_both_ways(&p);
        SEND_ALERT(&p.b, fra_e1, UUID_A, .seq = 2, .state = "resolved");
        memcpy(id, newest(&p.b)->id, sizeof(id));
        world_clear(&p.a);
        world_init_config(&p.a, "g3", TWO_NODE_CONFIG);
        p.a.now.wall_ms = p.b.now.wall_ms + (long_after ? 721 : 1) * MS_PER_H;
        grant(&p.a, fra_e1, UUID_A);
        if (!long_after) /* After 721 hours, g2 has purged the incident. */
            relay_mirror(&p.a, mirror_find(global_of_world(&p.b), STR("g2"), str_from(id)));
        relay_mirror(&p.a, mirror_find(global_of_world(&p.b), STR("g1"), str_from(id)));
        world_restart(&p.a);
        grant(&p.a, fra_e1, UUID_A);
        SEND_ALERT(&p.a, fra_e1, UUID_A, .seq = 1, .episode = 3);
        assert_int_equal(pages_to(&p.a, "http://pager/"), 1);
        assert_int_equal(newest(&p.a)->generation, long_after ? 1 : 2);
        assert_false(incident_acked(newest(&p.a)));
        pair_clear(&p);
    }
}

/* g1 loses its database long after an ack, and the ack comes back from an edge. It covers an alert
 * that has been firing the whole time, but not a much later alert that gets the same incident
 * ID. */
static void a_recovered_ack_covers_only_alerts_that_kept_firing(void **state)
{
    (void)state;
    for (int started_later = 0; started_later < 2; started_later++) {
        char id[INCIDENT_ID_N + 1];
        int64_t began_wall_ms;
        struct pair p;

        pair_init(&p);
        began_wall_ms = p.a.now.wall_ms + (started_later ? 720 * MS_PER_H : 0);
        BOTH(&p, .seq = 1);
        deliver_all(&p.a);
        (void)incident_request(&p.a, newest(&p.a), "ack", "");
        relay_both_ways(&p);
        memcpy(id, newest(&p.a)->id, sizeof(id));
        world_clear(&p.a);
        world_init_config(&p.a, "g1", TWO_NODE_CONFIG);
        p.a.now.wall_ms = p.b.now.wall_ms + 721 * MS_PER_H;
        SEND_ALERT(&p.a, fra_e1, UUID_A, .seq = 1, .first_seen_ms = began_wall_ms);
        relay_mirror(&p.a, mirror_find(global_of_world(&p.b), STR("g1"), str_from(id)));
        assert_int_equal(incident_acked(newest(&p.a)), !started_later);
        pair_clear(&p);
    }
}

/* g2 acknowledges without ever having received alert 2, which is resolved and later fires again. */
static void nodes_agree_that_an_ack_covers_a_resolved_alert(void **state UNUSED)
{
    struct pair p;

    pair_init(&p);
    BOTH(&p, .seq = 1);
    SEND_ALERT(&p.a, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2);
    SEND_ALERT(&p.a, fra_e1, UUID_A, .seq = 3, .fp = 2, .episode = 2, .state = "resolved");
    (void)world_batch(&p.b, fra_e1, UUID_A, 1, "backlog", false, 2, 3, "", "[2,3]");
    deliver_all(&p.a);
    advance(&p.b, 40000); /* g2 accepts the ack once it does not know the paging node. */
    (void)incident_request(&p.b, newest(&p.b), "ack", "");
    relay_both_ways(&p);
    BOTH(&p, .seq = 4, .fp = 2, .episode = 4, .first_episode = 2);
    assert_true(incident_acked(newest(&p.a)));
    assert_int_equal(newest(&p.a)->facts.shared.new_alerts.n, 0);
    assert_int_equal(newest(&p.b)->facts.shared.new_alerts.n, 0);
    pair_clear(&p);
}

static size_t count_incident_mirrors(struct world *w)
{
    size_t n = 0;

    for (struct mirror *m = mirror_other_first(global_of_world(w)); m != NULL;
         m = mirror_other_next(m))
        n += !m->kind->singleton;
    return n;
}

/* g2 receives mirrors of two incidents that it does not have. One of them is resolved. */
static void an_orphaned_resolved_mirror_is_purged_after_retention(void **state)
{
    struct pair p;

    (void)state;
    pair_init(&p);
    SEND_ALERT(&p.a, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&p.a, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .name = "B");
    deliver_all(&p.a);
    SEND_ALERT(&p.a, fra_e1, UUID_A, .seq = 3, .state = "resolved");
    relay_both_ways(&p);
    assert_int_equal(count_incident_mirrors(&p.b), 2);
    p.b.now.wall_ms += 720 * MS_PER_H;
    advance(&p.b, 11 * MS_PER_MIN);
    assert_int_equal(count_incident_mirrors(&p.b), 1);
    advance(&p.b, 25 * MS_PER_H);
    assert_int_equal(count_incident_mirrors(&p.b), 1); /* As far as g2 knows, B is still firing. */
    SEND_ALERT(&p.b, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .name = "B");
    assert_int_equal(newest(&p.b)->facts.shared.at.step, 0);
    pair_clear(&p);
}

static void malformed_mirror_bodies_are_ignored(void **state)
{
    static const char *const bodies[] = {
        "{}",
        "{\"dedup_key\":5}",
        "{\"dedup_key\":\"0123456789abcdef0123456789abcdef\",\"generation\":0}",
        "{\"dedup_key\":\"0123456789abcdef0123456789abcdef\",\"generation\":1,\"step\":99}",
        "{\"dedup_key\":\"0123456789abcdef0123456789abcdef\",\"generation\":1,\"phase\":2}",
        ("{\"dedup_key\":\"0123456789abcdef0123456789abcdef\",\"generation\":1,\"acks\":[5,null,{}]"
         ","
         "\"revoked\":[5],\"pages\":[null,7,{\"target\":\"\"}],\"step\":0}"),
    };
    struct pair p;

    (void)state;
    pair_init(&p);
    BOTH(&p, .seq = 1);
    for (size_t n = 0; n < ARRAY_SIZE(bodies); n++) {
        struct mirror *m = mirror_find(global_of_world(&p.a), STR("g1"), incident_id(newest(&p.a)));
        const char *original = m->body.p;

        m->body = str_from(bodies[n]); /* A malformed body with a valid signature. */
        m->epoch += 1;
        mirror_sign(global_of_world(&p.a), m);
        relay_mirror(&p.b, m);
        m->body = str_from(original);
    }
    assert_int_equal(newest(&p.b)->facts.shared.acks.n, 0);
    assert_int_equal(newest(&p.b)->facts.shared.at.step, -1);
    assert_int_equal(mirrors_bad_body_count(global_of_world(&p.b)), ARRAY_SIZE(bodies));
    pair_clear(&p);
}

static const struct mirror *own_mirror(struct world *w)
{
    return mirror_find(global_of_world(w), str_from(w->options.node), incident_id(newest(w)));
}

static void a_claim_is_repeated_only_after_a_result_an_ack_or_a_timeout(void **state)
{
    enum { RESULT, ACK, TIMEOUT, CAUSES };

    (void)state;
    for (int cause = 0; cause < CAUSES; cause++) {
        struct pair p;

        pair_init(&p);
        BOTH(&p, .seq = 1);
        relay_both_ways(&p);
        assert_int_equal(newest(&p.b)->facts.shared.at.step, 0);
        assert_null(own_mirror(&p.b));
        if (cause == RESULT) {
            deliver_all(&p.a);
            relay_both_ways(&p);
        } else if (cause == ACK) {
            (void)incident_request(&p.a, newest(&p.a), "ack", "");
            relay_both_ways(&p);
        } else {
            advance(&p.b, THROTTLE_PUBLISH_MAX_MS);
        }
        assert_non_null(own_mirror(&p.b));
        pair_clear(&p);
    }
}

static void an_earlier_opening_time_is_adopted_without_a_new_version(void **state)
{
    struct pair p;
    uint64_t ver;

    (void)state;
    pair_init(&p);
    advance(&p.a, 5);
    BOTH(&p, .seq = 1);
    deliver_all(&p.a);
    assert_true(newest(&p.a)->opened_wall_ms > newest(&p.b)->opened_wall_ms);
    ver = own_mirror(&p.a)->ver;
    relay_both_ways(&p);
    assert_int_equal(newest(&p.a)->opened_wall_ms, newest(&p.b)->opened_wall_ms);
    assert_int_equal(own_mirror(&p.a)->ver, ver);
    world_restart(&p.a);
    assert_int_equal(newest(&p.a)->opened_wall_ms, newest(&p.b)->opened_wall_ms);
    pair_clear(&p);
}

static void a_claim_that_is_stored_only_in_its_mirror_survives_a_crash(void **state)
{
    struct pair p;

    (void)state;
    pair_init(&p);
    BOTH(&p, .seq = 1);
    relay_both_ways(&p);
    assert_null(own_mirror(&p.b));
    world_restart(&p.b);
    assert_int_equal(newest(&p.b)->facts.shared.at.step, 0);
    assert_int_equal(newest(&p.b)->claim, CLAIM_OTHER);
    assert_int_equal(newest(&p.b)->facts.step_pages.n, 1);
    pair_clear(&p);
}

/* Other nodes need this time to recognize a firing that began after the incident. */
static void a_recovered_incident_replicates_the_end_time_of_its_alerts(void **state UNUSED)
{
    struct pair p;
    const char *field = "\"ended_at_ms\":12345";

    pair_init(&p);
    SEND_ALERT(&p.a, fra_e1, UUID_A, .seq = 1);
    deliver_all(&p.a);
    (void)incident_request(&p.a, newest(&p.a), "ack", "");
    (void)world_batch(&p.a, fra_e1, UUID_A, 1, "backlog", false, 2, 2,
                      "{\"seq\":2,\"kind\":\"episode\",\"fp\":\"0000000000000001\",\"episode\":1,"
                      "\"state\":\"resolved\",\"starts_at_ms\":1,\"ends_at_ms\":12345}",
                      "");
    relay_mirror(&p.b, own_mirror(&p.a));
    advance(&p.b, MS_PER_H);
    assert_true(newest(&p.b)->recovered);
    assert_non_null(strstr(mirror_body(own_mirror(&p.b), p.b.arena).p, field));
    pair_clear(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nodes_agree_on_the_id_and_take_over_the_position),
        cmocka_unit_test(a_pending_page_is_sent_by_the_next_node),
        cmocka_unit_test(a_pending_page_is_sent_even_if_the_next_step_is_overdue),
        cmocka_unit_test(the_next_node_knows_that_a_page_was_rejected),
        cmocka_unit_test(the_next_node_flags_a_page_that_may_have_arrived),
        cmocka_unit_test(an_ack_returns_200_once_replicated_and_survives_failover),
        cmocka_unit_test(a_new_ack_survives_the_late_revocation_of_an_older_ack),
        cmocka_unit_test(an_unconfirmed_ack_returns_202),
        cmocka_unit_test(an_ack_returns_202_if_paging_duty_expires),
        cmocka_unit_test(a_node_that_does_not_page_returns_421_or_503),
        cmocka_unit_test(an_ack_is_kept_if_the_paging_node_is_unknown),
        cmocka_unit_test(comments_are_replicated_to_all_nodes),
        cmocka_unit_test(nodes_converge_on_the_highest_generation),
        cmocka_unit_test(a_returning_node_adopts_the_generation_of_its_peers),
        cmocka_unit_test(an_unpaged_incident_does_not_use_up_a_generation),
        cmocka_unit_test(a_reused_generation_lists_only_its_current_sites),
        cmocka_unit_test(a_step_just_claimed_by_another_node_is_not_repeated),
        cmocka_unit_test(a_wrong_clock_does_not_cause_a_takeover),
        cmocka_unit_test(a_step_does_not_wait_for_a_node_that_lost_paging_duty),
        cmocka_unit_test(an_oversized_mirror_is_truncated),
        cmocka_unit_test(an_old_own_mirror_does_not_override_newer_state),
        cmocka_unit_test(an_ack_from_a_removed_node_does_not_cover_new_alerts),
        cmocka_unit_test(a_recovered_ack_covers_only_alerts_that_kept_firing),
        cmocka_unit_test(nodes_agree_that_an_ack_covers_a_resolved_alert),
        cmocka_unit_test(an_orphaned_resolved_mirror_is_purged_after_retention),
        cmocka_unit_test(malformed_mirror_bodies_are_ignored),
        cmocka_unit_test(a_claim_is_repeated_only_after_a_result_an_ack_or_a_timeout),
        cmocka_unit_test(an_earlier_opening_time_is_adopted_without_a_new_version),
        cmocka_unit_test(a_claim_that_is_stored_only_in_its_mirror_survives_a_crash),
        cmocka_unit_test(a_recovered_incident_replicates_the_end_time_of_its_alerts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
