/* Tests direct replication between clustered global nodes. Changes reach the other node immediately
 * without an edge, and an ack takes effect on whichever node receives it. */
#include "global/core/cluster/replication/cluster_internal.h"
#include "global/core/incidents/lifecycle/write_confirmation.h"
#include "global/core/incidents/paging/paging_node_selection.h"
#include "tests/unit/global/cluster_pair.h"

#include "common/core/gossip/wire/state_parts.h"
#include "global/core/cluster/replication/cluster_message.h"

#define SOON_MS 20

static struct global_cluster *cluster_of(struct cluster_pair *p, int i)
{
    return node_modules(global_of_world(&p->v[i]))->cluster;
}

/* Returns the number of mirrors on node `i`, excluding the mirrors that describe the nodes. */
static size_t mirrors_of_incidents(struct cluster_pair *p, int i)
{
    size_t n = 0;

    for (const struct mirror *m = mirror_first(global_of_world(&p->v[i])); m != NULL;
         m = mirror_next(m))
        n += !str_starts(m->incident, STR("node"));
    return n;
}

static void nodes_discover_each_other(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
    uint64_t id = web(&p->v[0], "GET", "/api/v2/status", "", "");

    (void)state;
    assert_answer(&p->v[0], id, 200, "{\"address\":\"10.0.0.2:9194\",\"name\":\"g2\"}");
    assert_true(global_peer_alive(global_of_world(&p->v[0]), STR("g2")));
    assert_int_equal(global_cluster_liveness(global_of_world(&p->v[1]), STR("g1")),
                     CLUSTER_NODE_ALIVE);
    assert_int_equal(global_cluster_liveness(global_of_world(&p->v[1]), STR("g3")),
                     CLUSTER_NODE_UNKNOWN);
    id = web(&p->v[0], "GET", "/metrics", "", "");
    assert_answer(&p->v[0], id, 200, "alertmanager_cluster_members 2");
    pair_free(p);
}

static void a_claim_is_sent_with_the_page(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);

    (void)state;
    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    assert_int_equal(p->v[0].sent.n, 1);
    pair_run(p, CLUSTER_DELAY_MS);
    assert_int_equal(newest(&p->v[1])->facts.shared.at.step, 0);
    assert_int_equal(p->v[1].sent.n, 0);
    deliver_all(&p->v[0]);
    pair_run(p, CLUSTER_DELAY_MS);
    assert_true(newest(&p->v[1])->facts.step_pages.v[0].done);
    pair_free(p);
}

/* ---- Acks ---- */

static void an_ack_at_the_non_paging_node_takes_effect(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
    uint64_t id;

    (void)state;
    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    deliver_all(&p->v[0]);
    pair_confirm_mirrors(p);
    pair_run(p, SOON_MS);
    id = incident_request(&p->v[1], newest(&p->v[1]), "ack", "{\"comment\":\"on it\"}");
    pair_run(p, SOON_MS);
    /* The paging node has the ack, but its edge does not yet. */
    assert_true(incident_acked(newest(&p->v[0])));
    assert_int_equal(world_status(&p->v[1], id), 0);
    pair_confirm_mirrors(p);
    pair_run(p, SOON_MS);
    assert_answer(&p->v[1], id, 200, "\"effective\":true");
    advance_with_duty(&p->v[0], fra_e1, UUID_A, 300000);
    assert_int_equal(pages_to(&p->v[0], "http://pager/"), 1);
    pair_free(p);
}

/* g2 does not know which node pages, because no edge has reported it. The paging node confirms the
 * ack anyway. */
static void an_ack_takes_effect_if_the_paging_node_is_unknown(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
    uint64_t id;

    (void)state;
    grant(&p->v[0], fra_e1, UUID_A);
    PAIR_SEND_ALERT(p, .seq = 1);
    pair_run(p, SOON_MS);
    id = incident_request(&p->v[1], newest(&p->v[1]), "ack", "");
    pair_run(p, SOON_MS);
    pair_confirm_mirrors(p);
    pair_run(p, SOON_MS);
    assert_answer(&p->v[1], id, 200, "\"effective\":true");
    pair_free(p);
}

/* The configuration does not list the global nodes, for example because it was written for a single
 * node. */
static void an_ack_waits_for_a_paging_node_that_is_not_configured(void **state)
{
    struct cluster_pair *p = pair_new(ONE_NODE_CONFIG "cluster: {secret_file: key}\n", NULL);
    uint64_t id;

    (void)state;
    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    pair_run(p, SOON_MS);
    id = incident_request(&p->v[1], newest(&p->v[1]), "ack", "");
    pair_run(p, SOON_MS);
    assert_int_equal(world_status(&p->v[1], id), 0);
    pair_confirm_mirrors(p);
    pair_run(p, SOON_MS);
    assert_answer(&p->v[1], id, 200, "\"effective\":true");
    pair_free(p);
}

static void an_unconfirmed_ack_is_kept(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
    uint64_t id;

    (void)state;
    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    pair_run(p, SOON_MS);
    id = incident_request(&p->v[1], newest(&p->v[1]), "ack", "");
    pair_run(p, ACK_WAIT_MS - 1);
    assert_int_equal(world_status(&p->v[1], id), 0);
    pair_run(p, 1);
    assert_answer(&p->v[1], id, 202,
                  "\"effective\":false,\"node\":\"g1\",\"url\":\"https://g1:9193\"");
    assert_true(incident_acked(newest(&p->v[0])));
    pair_run(p, SOON_MS);
    assert_int_equal(pending_writes_count(global_of_world(&p->v[0])), 0);
    pair_free(p);
}

static void an_ack_during_a_partition_is_replicated_later(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
    uint64_t id;

    (void)state;
    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    pair_run(p, SOON_MS);
    p->partitioned = true;
    id = incident_request(&p->v[1], newest(&p->v[1]), "ack", "");
    pair_run(p, INT64_C(2) * ACK_WAIT_MS);
    assert_answer(&p->v[1], id, 202, "false");
    assert_false(incident_acked(newest(&p->v[0])));
    p->partitioned = false;
    pair_run(p, CLUSTER_ANNOUNCE_MS + MS_PER_S);
    assert_true(incident_acked(newest(&p->v[0])));
    pair_free(p);
}

/* Every action works on any node as long as the paging node is reachable. */
static void any_node_can_unacknowledge_and_resolve(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
    struct world *g1 = &p->v[0], *g2 = &p->v[1];
    uint64_t id;

    (void)state;
    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    pair_run(p, SOON_MS);
    (void)incident_request(g1, newest(g1), "ack", "");
    pair_run(p, SOON_MS);
    id = incident_request(g2, newest(g2), "unack", "");
    pair_run(p, SOON_MS);
    assert_answer(g2, id, 200, "true");
    assert_false(incident_acked(newest(g1)));
    id = incident_request(g2, newest(g2), "resolve", "{\"force\":true}");
    pair_run(p, SOON_MS);
    assert_answer(g2, id, 200, "true");
    assert_true(newest(g1)->facts.resolved);
    pair_free(p);
}

static void unack_and_resolve_need_the_paging_node_during_a_partition(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
    struct world *g2 = &p->v[1];

    (void)state;
    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    pair_run(p, SOON_MS);
    p->partitioned = true;
    for (int n = 0; n < 3; n++) {
        pair_grant_duty(p);
        pair_run(p, 10 * MS_PER_S);
    }
    assert_answer(g2, incident_request(g2, newest(g2), "unack", ""), 503, "https://g1:9193");
    assert_answer(g2, incident_request(g2, newest(g2), "resolve", ""), 503, "\"node\":\"g1\"");
    pair_free(p);
}

/* ---- Catching up ---- */

/* Uses more incidents than fit in one message. */
static void a_reconnected_node_fetches_all_missed_mirrors(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
    enum { MANY = CLUSTER_MESSAGE_MIRRORS_MAX + 100 };
    char name[16];

    (void)state;
    pair_grant_duty(p);
    p->partitioned = true;
    for (uint64_t fp = 1; fp <= MANY; fp++) {
        (void)snprintf(name, sizeof(name), "N%lu", fp);
        SEND_ALERT(&p->v[0], fra_e1, UUID_A, .seq = fp, .fp = fp, .name = name);
    }
    assert_int_equal(mirrors_of_incidents(p, 0), MANY);
    assert_int_equal(mirrors_of_incidents(p, 1), 0);
    p->partitioned = false;
    pair_run(p, 2 * CLUSTER_ANNOUNCE_MS);
    assert_int_equal(mirrors_of_incidents(p, 1), MANY);
    pair_run(p, 100); /* The node is still paging, so the latest records are in transit. */
    assert_int_equal(cluster_of(p, 1)->nodes[0].upto, mirrors_sent_ver(global_of_world(&p->v[0])));
    pair_free(p);
}

/* The node restarts with an empty database before its peer notices the outage, and immediately gets
 * the mirrors back. */
static void a_restarted_node_fetches_mirrors_immediately(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);

    (void)state;
    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    pair_run(p, SOON_MS);
    engine_free(p->v[1].engine);
    rows_drop(&p->v[1].disk);
    pair_start(p, 1, "b007b007b007b00a", false);
    pair_run(p, MS_PER_S);
    assert_int_equal(mirrors_of_incidents(p, 1), 1);
    pair_free(p);
}

enum { EARLIER_INCIDENTS = 3 * PEER_POSITION_INTERVAL };

static void open_at_g1(struct cluster_pair *p, uint64_t fp)
{
    char name[24];

    (void)snprintf(name, sizeof(name), "N%lu", fp);
    SEND_ALERT(&p->v[0], fra_e1, UUID_A, .seq = fp, .fp = fp, .name = name);
}

/* Returns the number of mirrors that g1 sends after g2 has crashed and missed one incident. */
static uint64_t mirrors_sent_for_restart(bool regressed)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
    uint64_t sent;

    pair_grant_duty(p);
    for (uint64_t fp = 1; fp <= EARLIER_INCIDENTS; fp++)
        open_at_g1(p, fp);
    pair_run(p, 3 * MS_PER_S);
    p->partitioned = true;
    open_at_g1(p, EARLIER_INCIDENTS + 1);
    pair_run(p, SOON_MS);
    assert_int_equal(mirrors_of_incidents(p, 1), EARLIER_INCIDENTS);
    p->partitioned = false;
    sent = cluster_of(p, 0)->count.mirrors_sent;
    engine_free(p->v[1].engine);
    pair_start(p, 1, "b007b007b007b00a", regressed);
    pair_run(p, MS_PER_S);
    assert_int_equal(mirrors_of_incidents(p, 1), EARLIER_INCIDENTS + 1);
    assert_int_equal(mirrors_epoch(global_of_world(&p->v[0])), 1);
    sent = cluster_of(p, 0)->count.mirrors_sent - sent;
    pair_free(p);
    return sent;
}

static void a_restarted_node_fetches_only_recent_mirrors(void **state)
{
    (void)state;
    assert_in_range(mirrors_sent_for_restart(false), 1, PEER_POSITION_INTERVAL + 1);
}

static void a_node_that_has_lost_rows_fetches_all_mirrors(void **state)
{
    (void)state;
    assert_true(mirrors_sent_for_restart(true) > EARLIER_INCIDENTS);
}

static void a_database_loss_starts_a_new_epoch(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);

    (void)state;
    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    deliver_all(&p->v[0]);
    pair_run(p, SOON_MS);
    engine_free(p->v[0].engine);
    rows_drop(&p->v[0].disk);
    pair_start(p, 0, "b007b007b007b00a", false);
    pair_run(p, 2 * CLUSTER_ANNOUNCE_MS);
    assert_int_equal(mirrors_epoch(global_of_world(&p->v[0])), 2);
    pair_grant_duty(p);
    SEND_ALERT(&p->v[0], fra_e1, UUID_A, .seq = 1, .fp = 7, .name = "Other");
    pair_run(p, SOON_MS);
    assert_int_equal(cluster_of(p, 1)->nodes[0].epoch, 2);
    assert_non_null(
        mirror_find(global_of_world(&p->v[1]), STR("g1"), incident_id(newest(&p->v[0]))));
    pair_free(p);
}

/* ---- Message validation ---- */

static void messages_signed_with_another_key_are_rejected(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, "another0another0another0another0");

    (void)state;
    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    pair_run(p, 2 * CLUSTER_ANNOUNCE_MS);
    assert_int_equal(mirrors_of_incidents(p, 1), 0);
    assert_int_equal(cluster_of(p, 1)->nodes_n, 0);
    assert_true(cluster_of(p, 1)->count.rejected[CLUSTER_REJECTED_MAC] > 0);
    pair_free(p);
}

/* Sends `data` to node `to` as a gossip message from the other node. */
static void send_gossip(struct cluster_pair *p, int to, struct str data)
{
    struct cluster *from = &cluster_of(p, 1 - to)->base;
    struct arena *a = arena_new(0);

    gossip_output_init(&from->out, a);
    assert_true(cluster_send_all(from, STR(PART_MIRRORS), data));
    pair_on_cluster(&p->v[1 - to], &(struct engine_cluster){.packets = from->out.packets,
                                                            .packets_n = from->out.packets_n});
    arena_free(a);
    pair_run(p, SOON_MS);
}

static void invalid_messages_are_ignored(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
    struct cluster_message w = {.node = STR("g1"),
                                .peer = STR("g1"),
                                .kind = CLUSTER_MESSAGE_ASK,
                                .epoch = UINT64_MAX,
                                .since = UINT64_MAX,
                                .incident = STR_EMPTY,
                                .ack = STR_EMPTY};
    const uint64_t *rejected = cluster_of(p, 1)->count.rejected;
    struct buf b;

    (void)state;
    send_gossip(p, 1, STR("\x0a\xff"));
    assert_int_equal(rejected[CLUSTER_REJECTED_MALFORMED], 1);
    buf_init(&b, 0);
    cluster_message_add(global_of_world(&p->v[0]), &b, &w);
    send_gossip(p, 1, buf_str(&b));
    assert_int_equal(mirrors_epoch(global_of_world(&p->v[1])),
                     1); /* The impossible epoch is ignored. */
    b.p[b.n - 1] ^= 1;
    send_gossip(p, 1, buf_str(&b));
    assert_int_equal(rejected[CLUSTER_REJECTED_MAC], 1);
    buf_reset(&b);
    w.node = STR("g2"); /* The recipient's own name. */
    cluster_message_add(global_of_world(&p->v[0]), &b, &w);
    send_gossip(p, 1, buf_str(&b));
    assert_int_equal(rejected[CLUSTER_REJECTED_FULL], 1);
    buf_reset(&b);
    w = (struct cluster_message){.node = STR("g1"),
                                 .peer = STR("g1"),
                                 .kind = CLUSTER_MESSAGE_ACK_ASK,
                                 .incident = STR("none"),
                                 .ack = STR("none")};
    cluster_message_add(global_of_world(&p->v[0]), &b, &w);
    send_gossip(p, 1, buf_str(&b));
    assert_int_equal(pending_writes_count(global_of_world(&p->v[1])), 0);
    buf_clear(&b);
    pair_free(p);
}

/* ---- Takeover ---- */

/* Runs for 30 seconds in which fra1 grants paging duty to g1, and ams1 reports g2 as its holder.
 * Unless `g2_answers` is set, ams1 reports no response from g2 during that time. */
static void run_30_seconds(struct cluster_pair *p, bool g2_answers)
{
    for (int s = 0; s <= 30; s += 5) {
        grant(&p->v[0], fra_e1, UUID_A);
        heartbeat_with_last_contact(&p->v[0], ams_e1, UUID_B, "g2", g2_answers ? 9 : s * 1000);
        if (s < 30)
            pair_run(p, 5 * MS_PER_S);
    }
}

/* Opens incidents that span both sites until g2 is the preferred node for one. Returns the number
 * of pages that g1 sent for that incident. */
static size_t pages_for_g2s_incident(struct cluster_pair *p)
{
    struct world *w = &p->v[0];
    struct str winner;
    char name[16];
    size_t before;

    for (uint64_t fp = 1;; fp++) {
        before = w->sent.n;
        (void)snprintf(name, sizeof(name), "N%lu", fp);
        SEND_ALERT(w, ams_e1, UUID_B, .seq = fp, .fp = fp, .name = name);
        SEND_ALERT(w, fra_e1, UUID_A, .seq = fp, .fp = fp, .name = name);
        if (escalate_pager(global_of_world(w), newest(w), &winner) == PAGER_OTHER)
            return w->sent.n - before;
    }
}

static void an_unreachable_node_is_taken_over_immediately(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);

    (void)state;
    engine_free(p->v[1].engine);
    p->v[1].engine = NULL;
    run_30_seconds(p, false);
    assert_true(global_node_gone(global_of_world(&p->v[0]), STR("g2")));
    assert_int_equal(pages_for_g2s_incident(p), 1);
    assert_non_null(strstr(last_page(&p->v[0])->body, "\"possible_duplicate\":\"takeover\""));
    pair_free(p);
}

/* The edges can still reach g2, so g1 leaves the paging to it. */
static void a_partition_between_nodes_causes_no_takeover(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);

    (void)state;
    p->partitioned = true;
    run_30_seconds(p, true);
    assert_int_equal(global_cluster_liveness(global_of_world(&p->v[0]), STR("g2")),
                     CLUSTER_NODE_DEAD);
    assert_false(global_node_gone(global_of_world(&p->v[0]), STR("g2")));
    assert_int_equal(pages_for_g2s_incident(p), 0);
    pair_free(p);
}

static void reordered_messages_cause_at_most_one_request(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
    uint64_t requests = cluster_of(p, 1)->count.requests_out;

    (void)state;
    pair_grant_duty(p);
    pair_run(p, SOON_MS);
    for (uint64_t seq = 1; seq <= 5; seq++) {
        char name[] = {(char)('A' + seq), '\0'};
        struct pair_event *claim;

        PAIR_SEND_ALERT(p, .seq = seq, .fp = seq, .name = name);
        claim = TAILQ_FIRST(&p->events);
        assert_non_null(claim);
        TAILQ_REMOVE(&p->events, claim, link);
        deliver_all(&p->v[0]);
        TAILQ_INSERT_TAIL(&p->events, claim, link); /* The page's result overtakes its claim. */
        pair_run(p, SOON_MS);
        assert_int_equal(cluster_of(p, 1)->nodes[0].upto,
                         mirrors_sent_ver(global_of_world(&p->v[0])));
    }
    assert_int_equal(cluster_of(p, 1)->count.requests_out, requests + 1);
    pair_free(p);
}

static void a_request_covers_only_the_gap(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
    uint64_t sent;

    (void)state;
    pair_grant_duty(p);
    pair_run(p, 2 * CLUSTER_REQUEST_MS);
    sent = cluster_of(p, 0)->count.mirrors_sent;
    p->partitioned = true;
    SEND_ALERT(&p->v[0], fra_e1, UUID_A, .seq = 1, .fp = 1, .name = "Lost");
    pair_run(p, SOON_MS);
    p->partitioned = false;
    SEND_ALERT(&p->v[0], fra_e1, UUID_A, .seq = 2, .fp = 2, .name = "Early");
    pair_run(p, SOON_MS);
    assert_int_equal(mirrors_of_incidents(p, 1), 2);
    assert_int_equal(cluster_of(p, 0)->count.mirrors_sent, sent + 3);
    pair_free(p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nodes_discover_each_other),
        cmocka_unit_test(a_claim_is_sent_with_the_page),
        cmocka_unit_test(an_ack_at_the_non_paging_node_takes_effect),
        cmocka_unit_test(an_ack_takes_effect_if_the_paging_node_is_unknown),
        cmocka_unit_test(an_ack_waits_for_a_paging_node_that_is_not_configured),
        cmocka_unit_test(an_unconfirmed_ack_is_kept),
        cmocka_unit_test(an_ack_during_a_partition_is_replicated_later),
        cmocka_unit_test(any_node_can_unacknowledge_and_resolve),
        cmocka_unit_test(unack_and_resolve_need_the_paging_node_during_a_partition),
        cmocka_unit_test(a_reconnected_node_fetches_all_missed_mirrors),
        cmocka_unit_test(a_restarted_node_fetches_mirrors_immediately),
        cmocka_unit_test(a_restarted_node_fetches_only_recent_mirrors),
        cmocka_unit_test(a_node_that_has_lost_rows_fetches_all_mirrors),
        cmocka_unit_test(a_database_loss_starts_a_new_epoch),
        cmocka_unit_test(messages_signed_with_another_key_are_rejected),
        cmocka_unit_test(invalid_messages_are_ignored),
        cmocka_unit_test(an_unreachable_node_is_taken_over_immediately),
        cmocka_unit_test(a_partition_between_nodes_causes_no_takeover),
        cmocka_unit_test(reordered_messages_cause_at_most_one_request),
        cmocka_unit_test(a_request_covers_only_the_gap),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
