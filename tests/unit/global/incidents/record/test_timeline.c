/* Tests that an incident's timeline is identical on all nodes, even after restarts, network
 * partitions and the loss of a database. */
#include "common/base/hash.h"
#include "tests/unit/global/cluster_pair.h"

/* Returns the incident's API response from the timeline onward. The caller frees the string. */
static char *timeline_at(struct world *w, const char *id)
{
    char path[64];
    const struct answer *a;
    const char *from;

    (void)snprintf(path, sizeof(path), "/api/v1/incidents/%s", id);
    a = world_answer(w, web(w, "GET", path, "", ""));
    assert_non_null(a);
    assert_int_equal(a->status, 200);
    from = strstr(a->body, "\"timeline\":");
    assert_non_null(from);
    return xstrdup(from);
}

static void assert_same_timeline(struct cluster_pair *p, const char *id, const char *with)
{
    char *a = timeline_at(&p->v[0], id), *b = timeline_at(&p->v[1], id);

    assert_string_equal(a, b);
    if (strstr(a, with) == NULL)
        fail_msg("%s is not in %s", with, a);
    free(a);
    free(b);
}

static size_t count_in_timeline(struct cluster_pair *p, const char *id, const char *what)
{
    char *text = timeline_at(&p->v[0], id);
    size_t n = 0;

    for (const char *at = text; (at = strstr(at, what)) != NULL; at++)
        n++;
    free(text);
    return n;
}

static void settle(struct cluster_pair *p)
{
    pair_confirm_mirrors(p);
    pair_run(p, 3 * MS_PER_S);
}

static struct cluster_pair *setup(char id[INCIDENT_ID_N + 1])
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);

    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    deliver_all(&p->v[0]);
    settle(p);
    memcpy(id, newest(&p->v[0])->id, INCIDENT_ID_N + 1);
    return p;
}

static void all_nodes_show_the_same_timeline(void **state)
{
    char id[INCIDENT_ID_N + 1];
    struct cluster_pair *p = setup(id);

    (void)state;
    assert_same_timeline(p, id,
                         "\"what\":\"paged\",\"who\":\"pager\",\"text\":\"step\",\"node\":\"g1\"");
    (void)incident_request(&p->v[1], newest(&p->v[1]), "ack", "{\"comment\":\"on my way\"}");
    settle(p);
    (void)incident_request(&p->v[0], newest(&p->v[0]), "note", "{\"comment\":\"a new disk\"}");
    settle(p);
    (void)incident_request(&p->v[1], newest(&p->v[1]), "unack", "");
    settle(p);
    (void)incident_request(&p->v[0], newest(&p->v[0]), "resolve",
                           "{\"force\":true,\"comment\":\"a test\"}");
    settle(p);
    assert_same_timeline(p, id, "\"text\":\"on my way\",\"node\":\"g2\"");
    assert_same_timeline(p, id, "\"text\":\"a new disk\"");
    assert_same_timeline(p, id, "\"text\":\"a test\"");
    assert_int_equal(count_in_timeline(p, id, "\"opened\""), 1);
    assert_int_equal(count_in_timeline(p, id, "\"acknowledged\""), 1);
    assert_int_equal(count_in_timeline(p, id, "\"unacknowledged\""), 1);
    assert_int_equal(count_in_timeline(p, id, "\"resolved\""), 1);
    assert_int_equal(count_in_timeline(p, id, "\"note\""), 1);
    pair_free(p);
}

/* Each node detects the resolve and the reopen independently. */
static void each_resolve_and_reopen_is_listed_once(void **state)
{
    char id[INCIDENT_ID_N + 1];
    struct cluster_pair *p = setup(id);

    (void)state;
    for (uint64_t seq = 2; seq < 6; seq++) {
        PAIR_SEND_ALERT(p, .seq = seq, .episode = seq,
                        .state = seq % 2 == 0 ? "resolved" : "firing");
        settle(p);
    }
    assert_same_timeline(p, id, "\"reopened\"");
    assert_int_equal(count_in_timeline(p, id, "\"resolved\""), 2);
    assert_int_equal(count_in_timeline(p, id, "\"reopened\""), 2);
    pair_free(p);
}

static void clock_skew_does_not_put_an_ack_before_its_page(void **state)
{
    char id[INCIDENT_ID_N + 1];
    struct cluster_pair *p = setup(id);
    char *text;

    (void)state;
    p->v[1].now.wall_ms -= MS_PER_H;
    (void)incident_request(&p->v[1], newest(&p->v[1]), "ack", "");
    settle(p);
    assert_same_timeline(p, id, "\"acknowledged\"");
    text = timeline_at(&p->v[0], id);
    assert_true(strstr(text, "\"acknowledged\"") > strstr(text, "\"paged\""));
    free(text);
    pair_free(p);
}

/* Creates more entries than fit in an incident's mirror, and more than a timeline keeps. */
static void a_long_timeline_is_the_same_on_all_nodes(void **state)
{
    char id[INCIDENT_ID_N + 1];
    struct cluster_pair *p = setup(id);

    (void)state;
    for (int n = 0; n < 230; n++) {
        struct world *w = &p->v[n % 2];

        (void)incident_request(w, newest(w), "ack", "{\"comment\":\"c\"}");
        pair_run(p, 300);
        (void)incident_request(w, newest(w), "unack", "");
        pair_run(p, 300);
        if (n % 40 == 39) {
            settle(p);
            assert_same_timeline(p, id, "\"opened\"");
        }
    }
    assert_true(count_in_timeline(p, id, "\"what\"") <= TIMELINE_MAX);
    assert_same_timeline(p, id, "\"timeline_left_out\":");
    pair_free(p);
}

/* Sends g1's earlier mirrors back to it as an edge would, using the copies that g2 has. */
static void return_own_mirrors(struct cluster_pair *p)
{
    for (const struct mirror *m = mirror_other_first(global_of_world(&p->v[1])); m != NULL;
         m = mirror_other_next(m))
        relay_mirror(&p->v[0], m);
}

static void lose_database_of_g1(struct cluster_pair *p)
{
    engine_free(p->v[0].engine);
    rows_drop(&p->v[0].disk);
    pair_start(p, 0, "b007b007b007b00a", false);
    p->down[0] = (struct relay){0};
    SEND_ALERT(&p->v[0], fra_e1, UUID_A, .seq = 1);
}

static void the_timeline_is_recovered_after_a_database_loss(void **state)
{
    char id[INCIDENT_ID_N + 1];
    struct cluster_pair *p = setup(id);
    char *before, *after;

    (void)state;
    for (int n = 0; n < 25; n++) {
        (void)incident_request(&p->v[0], newest(&p->v[0]), "ack", "{\"comment\":\"c\"}");
        (void)incident_request(&p->v[0], newest(&p->v[0]), "unack", "");
    }
    settle(p);
    before = timeline_at(&p->v[1], id);
    lose_database_of_g1(p);
    pair_run(p, 5 * MS_PER_S);
    return_own_mirrors(p);
    settle(p);
    after = timeline_at(&p->v[0], id);
    assert_string_equal(before, after);
    free(before);
    free(after);
    pair_free(p);
}

/* The newest entries come back first, and the node publishes them before it has the others. */
static void entries_that_are_recovered_late_reach_the_other_nodes(void **state UNUSED)
{
    char id[INCIDENT_ID_N + 1];
    struct cluster_pair *p = setup(id);

    while (newest(&p->v[0])->timeline.n < 36) {
        (void)incident_request(&p->v[0], newest(&p->v[0]), "ack", "{\"comment\":\"c\"}");
        (void)incident_request(&p->v[0], newest(&p->v[0]), "unack", "");
    }
    settle(p);
    lose_database_of_g1(p);
    relay_mirror(&p->v[0], mirror_find(global_of_world(&p->v[1]), STR("g1"), str_from(id)));
    return_own_mirrors(p);
    pair_run(p, MS_PER_MIN);
    assert_same_timeline(p, id, "\"paged\"");
    pair_free(p);
}

/* The incident was resolved long before the node restarted with an empty database. */
static void a_resolved_incident_is_recovered_without_paging(void **state)
{
    char id[INCIDENT_ID_N + 1];
    struct cluster_pair *p = setup(id);
    size_t sent;

    (void)state;
    (void)incident_request(&p->v[1], newest(&p->v[1]), "note", "{\"comment\":\"a new disk\"}");
    PAIR_SEND_ALERT(p, .seq = 2, .state = "resolved");
    pair_run(p, 2 * MS_PER_H);
    engine_free(p->v[0].engine);
    rows_drop(&p->v[0].disk);
    pair_start(p, 0, "b007b007b007b00a", false);
    pair_run(p, 15 * MS_PER_MIN);
    return_own_mirrors(p);
    sent = pages_to(&p->v[0], "http://pager/");
    assert_same_timeline(p, id, "\"text\":\"a new disk\"");
    assert_string_equal(incident_state(newest(&p->v[0])), "resolved");
    world_restart(&p->v[0]);
    pair_run(p, MS_PER_H);
    assert_int_equal(pages_to(&p->v[0], "http://pager/"), sent); /* No one is notified again. */
    pair_free(p);
}

/* Runs random user actions on either node, mixed with network partitions and restarts. */
static void timelines_converge_after_a_partition(void **state)
{
    static const char *const verbs[] = {"ack", "unack", "note", "escalate"};

    (void)state;
    for (uint64_t seed = 1; seed <= 6; seed++) {
        char id[INCIDENT_ID_N + 1], comment[48];
        struct cluster_pair *p = setup(id);
        uint64_t random = seed, seq = 1;

        for (int n = 0; n < 40; n++) {
            struct world *w;

            random = hash_mix(random, (uint64_t)n);
            w = &p->v[random % 2];
            (void)snprintf(comment, sizeof(comment), "{\"comment\":\"%lu.%d\"}", seed, n);
            if (random / 2 % 8 == 0)
                p->partitioned = !p->partitioned;
            else if (random / 2 % 8 == 1)
                world_restart(w);
            else if (random / 2 % 8 == 2 && ++seq > 0)
                PAIR_SEND_ALERT(p, .seq = seq, .episode = seq,
                                .state = seq % 2 == 0 ? "resolved" : "firing");
            else
                (void)incident_request(w, newest(w), verbs[random / 16 % ARRAY_SIZE(verbs)],
                                       comment);
            deliver_all(&p->v[0]);
            deliver_all(&p->v[1]);
            pair_run(p, (int64_t)(random / 64 % 5000));
        }
        p->partitioned = false;
        pair_run(p, MS_PER_MIN);
        settle(p);
        assert_same_timeline(p, id, "\"opened\"");
        pair_free(p);
    }
}

static void a_full_timeline_evicts_pages_before_state_changes(void **state UNUSED)
{
    struct world w;
    char *timeline;

    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3);
    for (int n = 0; n < TIMELINE_MAX; n++) {
        deliver_all(&w);
        advance_with_duty(&w, fra_e1, UUID_A, 5 * MS_PER_MIN);
    }
    assert_true(newest(&w)->timeline.next > TIMELINE_MAX);
    assert_true(newest(&w)->timeline.n <= TIMELINE_MAX);
    timeline = timeline_at(&w, newest(&w)->id);
    assert_contains(timeline, "\"what\":\"opened\"");
    assert_contains(timeline, "\"what\":\"reopened\"");
    free(timeline);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_nodes_show_the_same_timeline),
        cmocka_unit_test(each_resolve_and_reopen_is_listed_once),
        cmocka_unit_test(clock_skew_does_not_put_an_ack_before_its_page),
        cmocka_unit_test(a_long_timeline_is_the_same_on_all_nodes),
        cmocka_unit_test(the_timeline_is_recovered_after_a_database_loss),
        cmocka_unit_test(entries_that_are_recovered_late_reach_the_other_nodes),
        cmocka_unit_test(a_resolved_incident_is_recovered_without_paging),
        cmocka_unit_test(timelines_converge_after_a_partition),
        cmocka_unit_test(a_full_timeline_evicts_pages_before_state_changes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
