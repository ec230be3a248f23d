/* Tests nodes and edges that lose their database or restore an old backup while their peers keep
 * the current state. */
#include "common/core/escalation/reopen.h"
#include "tests/unit/global/incident_world.h"

/* Sends a firing row from the edge of fra1, which has been restored from an old backup. `more`
 * holds extra JSON fields to insert before the labels. */
static void send_stale_row(struct world *w, const char *more)
{
    char row[600];

    (void)snprintf(row, sizeof(row),
                   "{\"seq\":1,\"kind\":\"episode\",\"fp\":\"%016x\",\"episode\":1,"
                   "\"state\":\"firing\",\"reason\":\"refresh\",\"suppressed\":\"\"%s,\"labels\":{"
                   "\"alertname\":\"A\",\"severity\":\"critical\",\"team\":\"plat\"},"
                   "\"annotations\":{},\"starts_at_ms\":1,\"first_seen_ms\":1,\"transitions\":1}",
                   1, more);
    assert_answer(w, world_batch(w, fra_e1, UUID_A, 2, "backlog", false, 1, 1, row, ""), 200,
                  "\"epoch\":2,\"cursor\":1");
}

/* g1 has lost its database and the edge runs on an old backup, so only g2 remembers that the alert
 * resolved. */
static void a_resolve_survives_if_one_node_remembers_it(void **state)
{
    static const struct {
        const char *more;
        bool opens;
    } cases[] = {{",\"was_epoch\":1,\"was_seq\":1", false}, {"", true}};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world g1, g2, again;
        struct relay there = {0}, back = {0};

        world_init_config(&g1, "g1", TWO_NODE_CONFIG);
        world_init_config(&g2, "g2", TWO_NODE_CONFIG);
        world_init_config(&again, "g1", TWO_NODE_CONFIG);
        grant(&g1, fra_e1, UUID_A);
        SEND_ALERT(&g1, fra_e1, UUID_A, .seq = 1);
        SEND_ALERT(&g2, fra_e1, UUID_A, .seq = 1);
        deliver_all(&g1);
        relay(&there, &g1, &g2, fra_e1, UUID_A);
        SEND_ALERT(&g2, fra_e1, UUID_A, .seq = 2, .state = "resolved");
        relay(&back, &g2, &again, fra_e1, UUID_A);
        send_stale_row(&again, cases[n].more);
        assert_int_equal(count(&again) > 0 && !newest(&again)->facts.resolved, cases[n].opens);
        world_clear(&g1);
        world_clear(&g2);
        world_clear(&again);
    }
}

/* The node may have paged the second step without replicating it. It then restarts with an empty
 * database. */
static void a_page_after_a_database_loss_is_flagged_as_a_duplicate(void **state)
{
    struct world before, after;
    struct relay back = {0};

    (void)state;
    world_init_config(&before, "g1", ONE_NODE_CONFIG);
    world_init_config(&after, "g1", ONE_NODE_CONFIG);
    grant(&before, fra_e1, UUID_A);
    SEND_ALERT(&before, fra_e1, UUID_A, .seq = 1);
    deliver_all(&before);
    after.now.mono_ms += 130 * MS_PER_S;
    after.now.wall_ms += 130 * MS_PER_S;
    rows_drop(&after.disk);
    world_restart(&after);
    relay(&back, &before, &after, fra_e1, UUID_A);
    SEND_ALERT(&after, fra_e1, UUID_A, .seq = 1);
    advance_with_duty(&after, fra_e1, UUID_A, MS_PER_MIN);
    assert_int_equal(pages_to(&after, "http://lead/"), 1);
    assert_non_null(strstr(last_to(&after, "http://lead/"), "\"possible_duplicate\":\"restart\""));
    world_clear(&before);
    world_clear(&after);
}

/* The edge returns the node's old mirror either before or after the alert that it refers to. */
static void an_ack_is_recovered_before_or_after_its_alert(void **state)
{
    (void)state;
    for (int first = 0; first < 2; first++) {
        struct world before, after;
        struct relay back = {0};

        world_init_config(&before, "g1", TWO_NODE_CONFIG);
        world_init_config(&after, "g1", TWO_NODE_CONFIG);
        grant(&before, fra_e1, UUID_A);
        SEND_ALERT(&before, fra_e1, UUID_A, .seq = 1);
        deliver_all(&before);
        (void)incident_request(&before, newest(&before), "ack", "");
        if (first == 0)
            SEND_ALERT(&after, fra_e1, UUID_A, .seq = 1);
        relay(&back, &before, &after, fra_e1, UUID_A);
        if (first == 1)
            SEND_ALERT(&after, fra_e1, UUID_A, .seq = 1);
        grant(&after, fra_e1, UUID_A);
        assert_true(incident_acked(newest(&after)));
        assert_int_equal(after.sent.n, 0);
        world_clear(&before);
        world_clear(&after);
    }
}

static void send_alert(struct world *w, uint64_t epoch, uint64_t seq, uint64_t episode,
                       const char *reason, int64_t starts_ms)
{
    char row[600];

    (void)snprintf(row, sizeof(row),
                   "{\"seq\":%lu,\"kind\":\"episode\",\"fp\":\"%016x\",\"episode\":%lu,"
                   "\"state\":\"%s\",\"reason\":\"%s\",\"suppressed\":\"\",\"labels\":{"
                   "\"alertname\":\"A\",\"severity\":\"critical\",\"team\":\"plat\"},"
                   "\"annotations\":{},\"starts_at_ms\":%ld,\"first_seen_ms\":%ld,"
                   "\"transitions\":1}",
                   seq, 1, episode, strcmp(reason, "open") == 0 ? "firing" : "resolved", reason,
                   starts_ms, w->now.wall_ms);
    assert_answer(w, world_batch(w, fra_e1, UUID_A, epoch, "backlog", false, seq, seq, row, ""),
                  200, "cursor");
}

static void force_resolve(struct world *w)
{
    deliver_all(w);
    (void)incident_request(w, newest(w), "resolve", "{\"force\":true}");
    assert_true(newest(w)->facts.shared.forced);
}

static void a_forced_resolve_survives_the_restore_of_the_edge(void **state)
{
    (void)state;
    for (int is_same = 0; is_same < 2; is_same++) {
        struct world w;

        world_init_config(&w, "g1", ONE_NODE_CONFIG);
        grant(&w, fra_e1, UUID_A);
        send_alert(&w, 1, 1, 1, "open", 5000);
        force_resolve(&w);
        world_restart(&w);
        grant(&w, fra_e1, UUID_A);
        if (is_same)
            send_alert(&w, 2, 1, 1, "anti_entropy", 5000);
        send_alert(&w, 2, 1 + is_same, 1 + is_same, "open", is_same ? 5000 : 9000);
        assert_int_equal(pages_to(&w, "http://pager/"), is_same ? 1 : 2);
        if (is_same) { /* After a real resolve, the same startsAt pages again. */
            send_alert(&w, 2, 3, 2, "explicit", 5000);
            advance(&w, RESOLVED_DELAY_MS);
            send_alert(&w, 3, 1, 1, "open", 5000);
            assert_int_equal(pages_to(&w, "http://pager/"), 2);
        }
        world_clear(&w);
    }
}

/* The restored node gets the alert and the other node's mirror in either order. */
static void a_forced_resolve_survives_the_restore_of_a_global_node(void **state)
{
    (void)state;
    for (int mirror_first = 0; mirror_first < 2; mirror_first++) {
        struct world g2, restored;
        struct relay back = {0};

        world_init_config(&g2, "g2", TWO_NODE_CONFIG);
        world_init_config(&restored, "g1", TWO_NODE_CONFIG);
        grant(&g2, fra_e1, UUID_A);
        send_alert(&g2, 1, 1, 1, "open", 5000);
        force_resolve(&g2);
        send_alert(&g2, 1, 2, 1, "explicit", 5000);
        advance(&g2, RESOLVED_DELAY_MS);
        send_alert(&g2, 1, 3, 3, "open", 9000);
        force_resolve(&g2);
        assert_int_equal(newest(&g2)->generation, 2);
        if (mirror_first)
            relay(&back, &g2, &restored, fra_e1, UUID_A);
        send_alert(&restored, 2, 1, 1, "open", 9000);
        relay(&back, &g2, &restored, fra_e1, UUID_A);
        advance_with_duty(&restored, fra_e1, UUID_A, MS_PER_MIN);
        assert_int_equal(pages_to(&restored, "http://pager/"), 0);
        assert_int_equal(world_metric(&restored, "tocsin_global_incidents_open"), 0);
        world_clear(&g2);
        world_clear(&restored);
    }
}

/* Restores a backup that has a firing alert of the site's first edge, with an overdue step. */
static void restore_with_overdue_step(struct world *w)
{
    world_init_config(w, "g1", ONE_NODE_CONFIG);
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1);
    deliver_all(w);
    engine_free(w->engine);
    w->now.mono_ms += 130 * MS_PER_S;
    w->now.wall_ms += 130 * MS_PER_S;
    world_start(w, "00000000000000b2", true);
}

/* The site's second edge grants paging duty before the first one has reported whether the alert
 * still fires. A heartbeat of the first edge says nothing about that. */
static void a_step_from_a_backup_waits_for_the_edge_of_its_alert(void **state)
{
    (void)state;
    for (int has_heartbeat = 0; has_heartbeat < 2; has_heartbeat++) {
        for (int resolves = 0; resolves < 2; resolves++) {
            struct world w;

            restore_with_overdue_step(&w);
            if (has_heartbeat)
                (void)world_heartbeat(&w, fra_e1, UUID_A, 2, "");
            grant(&w, fra_e2, UUID_B);
            advance(&w, 4 * MS_PER_S);
            if (resolves)
                SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
            advance(&w, 1300);
            assert_int_equal(pages_to(&w, "http://lead/"), !resolves);
            world_clear(&w);
        }
    }
}

static void a_step_from_a_backup_does_not_wait_after_a_matching_digest(void **state)
{
    struct world w;
    char body[200];

    (void)state;
    restore_with_overdue_step(&w);
    (void)snprintf(body, sizeof(body),
                   "{\"v\":1,\"stream\":\"" UUID_A
                   "\",\"epoch\":1,\"high\":1,\"total\":\"%016lx\"}",
                   hash_mix(1, 1));
    assert_answer(&w, world_post(&w, fra_e1, "digests", body), 200, "\"match\":true");
    grant(&w, fra_e2, UUID_B);
    advance(&w, 300);
    assert_int_equal(pages_to(&w, "http://lead/"), 1);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_resolve_survives_if_one_node_remembers_it),
        cmocka_unit_test(an_ack_is_recovered_before_or_after_its_alert),
        cmocka_unit_test(a_page_after_a_database_loss_is_flagged_as_a_duplicate),
        cmocka_unit_test(a_forced_resolve_survives_the_restore_of_the_edge),
        cmocka_unit_test(a_forced_resolve_survives_the_restore_of_a_global_node),
        cmocka_unit_test(a_step_from_a_backup_waits_for_the_edge_of_its_alert),
        cmocka_unit_test(a_step_from_a_backup_does_not_wait_after_a_matching_digest),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
