/* Tests notes and manual escalation, and their replication to all nodes. */
#include "global/core/cluster/replication/cluster.h"
#include "global/core/incidents/lifecycle/write_confirmation.h"
#include "tests/unit/global/cluster_pair.h"

#define SOON_MS 20

static struct cluster_pair *paged_pair(void)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);

    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    pair_run(p, SOON_MS);
    deliver_all(&p->v[0]);
    pair_run(p, SOON_MS);
    return p;
}

static bool view_contains(struct cluster_pair *p, int i, const char *text)
{
    uint64_t id = incident_request(&p->v[i], newest(&p->v[i]), "", "");

    return strstr(world_answer(&p->v[i], id)->body, text) != NULL;
}

static size_t count_in_view(struct cluster_pair *p, int i, const char *text)
{
    const char *at =
        world_answer(&p->v[i], incident_request(&p->v[i], newest(&p->v[i]), "", ""))->body;
    size_t n = 0;

    while ((at = strstr(at, text)) != NULL) {
        at += strlen(text);
        n++;
    }
    return n;
}

/* ---- Notes ---- */

static void a_note_is_shown_by_all_nodes(void **state)
{
    struct cluster_pair *p = paged_pair();
    uint64_t id =
        incident_request(&p->v[1], newest(&p->v[1]), "note", "{\"comment\":\"disk in row 4\"}");

    (void)state;
    pair_run(p, SOON_MS);
    assert_answer(&p->v[1], id, 200, "{\"v\":1,\"effective\":true}");
    for (int i = 0; i < 2; i++)
        assert_true(view_contains(
            p, i, "\"what\":\"note\",\"who\":\"alice\",\"text\":\"disk in row 4\",\"id\":"));
    /* A client that received no response retries at the other node. */
    (void)incident_request(&p->v[0], newest(&p->v[0]), "note", "{\"comment\":\"disk in row 4\"}");
    pair_run(p, SOON_MS);
    for (int i = 0; i < 2; i++)
        assert_int_equal(count_in_view(p, i, "row 4"), 1);
    pair_free(p);
}

static void a_note_can_be_added_to_a_resolved_incident(void **state)
{
    struct cluster_pair *p = paged_pair();
    uint64_t id;

    (void)state;
    PAIR_SEND_ALERT(p, .seq = 2, .state = "resolved");
    pair_run(p, SOON_MS);
    id = incident_request(&p->v[1], newest(&p->v[1]), "note", "{\"comment\":\"it was the fan\"}");
    pair_run(p, SOON_MS);
    assert_answer(&p->v[1], id, 200, "true");
    assert_true(view_contains(p, 0, "it was the fan"));
    assert_string_equal(incident_state(newest(&p->v[0])), "resolved");
    pair_free(p);
}

static void a_note_added_during_a_partition_is_replicated_later(void **state)
{
    struct cluster_pair *p = paged_pair();
    uint64_t id;

    (void)state;
    p->partitioned = true;
    id = incident_request(&p->v[1], newest(&p->v[1]), "note", "{\"comment\":\"called ann\"}");
    pair_run(p, INT64_C(2) * ACK_WAIT_MS);
    assert_answer(&p->v[1], id, 202, "\"effective\":false,\"node\":\"g1\"");
    assert_false(view_contains(p, 0, "called ann"));
    p->partitioned = false;
    pair_run(p, CLUSTER_ANNOUNCE_MS + MS_PER_S);
    assert_true(view_contains(p, 0, "called ann"));
    pair_free(p);
}

/* Notes survive both a restart and the loss of a node's database. */
static void notes_survive_a_restart_and_a_database_loss(void **state)
{
    (void)state;
    for (int lost = 0; lost < 2; lost++) {
        struct cluster_pair *p = paged_pair();

        (void)incident_request(&p->v[1], newest(&p->v[1]), "note", "{\"comment\":\"first\"}");
        pair_run(p, SOON_MS);
        (void)incident_request(&p->v[0], newest(&p->v[0]), "note", "{\"comment\":\"second\"}");
        pair_run(p, SOON_MS);
        engine_free(p->v[1].engine);
        if (lost)
            rows_drop(&p->v[1].disk);
        pair_start(p, 1, "b007b007b007b00a", false);
        pair_run(p, MS_PER_S);
        heartbeat_with_holder(&p->v[1], fra_e1, UUID_A, "g1", "");
        if (lost)
            SEND_ALERT(&p->v[1], fra_e1, UUID_A, .seq = 1);
        pair_run(p, MS_PER_S);
        assert_int_equal(count_in_view(p, 1, "\"text\":\"first\""), 1);
        assert_int_equal(count_in_view(p, 1, "\"text\":\"second\""), 1);
        pair_free(p);
    }
}

/* A single node loses its database. An edge returns the mirror with its notes, either before or
 * after the alerts. */
static void notes_are_recovered_from_edges(void **state)
{
    (void)state;
    for (int alerts_first = 0; alerts_first < 2; alerts_first++) {
        char name[64];
        struct world w, again;

        world_init_config(&w, "g1", ONE_NODE_CONFIG "cluster: {secret_file: key}\n");
        world_init_config(&again, "g1", ONE_NODE_CONFIG "cluster: {secret_file: key}\n");
        grant(&w, fra_e1, UUID_A);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        (void)incident_request(&w, newest(&w), "note", "{\"comment\":\"first\"}");
        (void)snprintf(name, sizeof(name), ACTIONS_KEY "%s", newest(&w)->id);
        grant(&again, fra_e1, UUID_A);
        if (alerts_first)
            SEND_ALERT(&again, fra_e1, UUID_A, .seq = 1);
        relay_mirror(&again, mirror_find(global_of_world(&w), STR("g1"), str_from(name)));
        if (!alerts_first)
            SEND_ALERT(&again, fra_e1, UUID_A, .seq = 1);
        assert_answer(&again, incident_request(&again, newest(&again), "", ""), 200,
                      "\"text\":\"first\"");
        assert_non_null(mirror_find(global_of_world(&again), STR("g1"), str_from(name)));
        world_clear(&w);
        world_clear(&again);
    }
}

/* The mirror with the notes is marked as resolved so that edges can drop it. All nodes delete it
 * when the incident is purged. */
static void notes_are_purged_with_their_incident(void **state)
{
    struct cluster_pair *p = paged_pair();
    char name[64];

    (void)state;
    (void)incident_request(&p->v[1], newest(&p->v[1]), "note", "{\"comment\":\"first\"}");
    pair_run(p, SOON_MS);
    PAIR_SEND_ALERT(p, .seq = 2, .state = "resolved");
    pair_run(p, SOON_MS);
    (void)snprintf(name, sizeof(name), ACTIONS_KEY "%s", newest(&p->v[0])->id);
    for (int i = 0; i < 2; i++)
        assert_true(
            str_contains(mirror_find(global_of_world(&p->v[i]), STR("g1"), str_from(name))->body,
                         STR("\"state\":\"resolved\"")));
    for (int i = 0; i < 2; i++)
        p->v[i].now.wall_ms += 721 * MS_PER_H;
    pair_run(p, 11 * MS_PER_MIN);
    for (int i = 0; i < 2; i++) {
        assert_null(mirror_find(global_of_world(&p->v[i]), STR("g1"), str_from(name)));
        assert_null(mirror_find(global_of_world(&p->v[i]), STR("g2"), str_from(name)));
    }
    pair_free(p);
}

static void note_length_and_count_are_limited(void **state)
{
    static char long_note[ACTION_TEXT_MAX + 32];
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    (void)snprintf(long_note, sizeof(long_note), "{\"comment\":\"%0*d\"}", ACTION_TEXT_MAX + 1, 1);
    assert_answer(
        &w, incident_request(&w, newest(&w), "note", long_note), 400,
        "the request body must be a JSON object with a \\\"comment\\\" of 1 to 1000 bytes");
    assert_answer(&w, incident_request(&w, newest(&w), "note", ""), 400, "1 to 1000 bytes");
    assert_answer(&w, incident_request(&w, newest(&w), "note", "{\"comment\":5}"), 400,
                  "1 to 1000 bytes");
    assert_answer(&w, web(&w, "POST", "/api/v1/incidents/123456/note", "", "{\"comment\":\"a\"}"),
                  404, "incident 123456 not found");
    for (int n = 0; n < INCIDENT_ACTIONS_MAX + 5; n++) {
        char note[ACTION_TEXT_MAX + 32];

        (void)snprintf(note, sizeof(note), "{\"comment\":\"%*d\"}", ACTION_TEXT_MAX, n);
        assert_answer(&w, incident_request(&w, newest(&w), "note", note), 200, "true");
    }
    assert_int_equal(newest(&w)->facts.actions.n, INCIDENT_ACTIONS_MAX);
    /* The timeline still has the oldest note. */
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200, " 0\"");
    world_clear(&w);
}

/* ---- Manual escalation ---- */

static void escalating_pages_the_next_step_immediately(void **state)
{
    (void)state;
    for (int acked = 0; acked < 2; acked++) {
        struct cluster_pair *p = paged_pair();
        uint64_t id;

        if (acked)
            (void)incident_request(&p->v[0], newest(&p->v[0]), "ack", "");
        pair_run(p, SOON_MS);
        assert_int_equal(p->v[0].sent.n, 1);
        id = incident_request(&p->v[1], newest(&p->v[1]), "escalate", "{\"comment\":\"no idea\"}");
        pair_run(p, SOON_MS);
        assert_answer(&p->v[1], id, 200, "true");
        assert_int_equal(pages_to(&p->v[0], "http://lead/"), 1);
        assert_contains(last_page(&p->v[0])->body, "\"by\":\"alice\",\"comment\":\"no idea\"");
        assert_int_equal(p->v[1].sent.n, 0);
        for (int i = 0; i < 2; i++) {
            assert_true(view_contains(
                p, i, "\"what\":\"escalated\",\"who\":\"alice\",\"text\":\"no idea\""));
            assert_string_equal(incident_state(newest(&p->v[i])), "triggered");
            assert_int_equal(newest(&p->v[i])->facts.shared.at.step, 1);
        }
        /* The response was lost, so the client retries. */
        (void)incident_request(&p->v[0], newest(&p->v[0]), "escalate", "{\"comment\":\"no idea\"}");
        pair_run(p, SOON_MS);
        assert_int_equal(newest(&p->v[0])->facts.shared.at.step, 1);
        pair_free(p);
    }
}

/* After a manual escalation, the following step waits for the usual delay, and an ack cancels
 * it. */
static void the_policy_continues_after_a_manual_escalation(void **state)
{
    (void)state;
    for (int acked = 0; acked < 2; acked++) {
        struct world w;

        world_init_config(&w, "g1", ONE_NODE_CONFIG);
        grant(&w, fra_e1, UUID_A);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        deliver_all(&w);
        assert_answer(&w, incident_request(&w, newest(&w), "escalate", ""), 200, "true");
        assert_int_equal(w.sent.n, 4);
        deliver_all(&w);
        if (acked)
            (void)incident_request(&w, newest(&w), "ack", "");
        advance_with_duty(&w, fra_e1, UUID_A, 170000);
        assert_int_equal(w.sent.n, 4);
        advance_with_duty(&w, fra_e1, UUID_A, 20000);
        assert_int_equal(w.sent.n, acked ? 4 : 5);
        world_clear(&w);
    }
}

static void escalating_after_the_last_step_pages_the_root_team(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .team = "quiet");
    deliver_all(&w);
    assert_answer(&w, incident_request(&w, newest(&w), "escalate", ""), 200, "\"paging\":\"sre\"");
    assert_int_equal(pages_to(&w, "http://sre/"), 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .team = "quiet", .suppressed = "silence:1");
    assert_answer(&w, incident_request(&w, newest(&w), "escalate", "{\"comment\":\"again\"}"), 200,
                  "sre");
    assert_int_equal(pages_to(&w, "http://sre/"), 2);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .team = "quiet", .state = "resolved");
    assert_answer(&w, incident_request(&w, newest(&w), "escalate", ""), 409, "is already resolved");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_note_is_shown_by_all_nodes),
        cmocka_unit_test(a_note_can_be_added_to_a_resolved_incident),
        cmocka_unit_test(a_note_added_during_a_partition_is_replicated_later),
        cmocka_unit_test(notes_survive_a_restart_and_a_database_loss),
        cmocka_unit_test(notes_are_recovered_from_edges),
        cmocka_unit_test(notes_are_purged_with_their_incident),
        cmocka_unit_test(note_length_and_count_are_limited),
        cmocka_unit_test(escalating_pages_the_next_step_immediately),
        cmocka_unit_test(the_policy_continues_after_a_manual_escalation),
        cmocka_unit_test(escalating_after_the_last_step_pages_the_root_team),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
