/* Tests that the remaining global nodes open an incident for a node that has died. */
#include "tests/unit/global/cluster_pair.h"

#define SILENT_MS (90 * MS_PER_S)
/* Time for gossip to confirm a change, plus the check interval. */
#define DETECTION_MS (20 * MS_PER_S)

static void kill_second(struct cluster_pair *p)
{
    engine_free(p->v[1].engine);
    p->v[1].engine = NULL;
}

/* Returns g1's open TocsinNodeSilent incident for g2, or NULL if there is none. */
static const struct incident *silent_node_incident(struct cluster_pair *p)
{
    const struct incident *i;

    for (i = incident_first(global_of_world(&p->v[0])); i != NULL; i = incident_next(i)) {
        if (strcmp(i->title, "TocsinNodeSilent g2") == 0 && !i->facts.resolved)
            return i;
    }
    return NULL;
}

static void a_dead_node_opens_an_incident_until_it_returns(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);

    (void)state;
    pair_run(p, 10 * MS_PER_MIN);
    assert_int_equal(count(&p->v[0]), 0);
    kill_second(p);
    pair_run(p, SILENT_MS - 10 * MS_PER_S);
    assert_null(silent_node_incident(p));
    pair_run(p, DETECTION_MS + 10 * MS_PER_S);
    assert_non_null(silent_node_incident(p));
    assert_int_equal(pages_to(&p->v[0], "http://sre/"), 1);
    assert_non_null(strstr(last_page(&p->v[0])->body, "is unreachable from g1 and from all edges"));
    pair_start(p, 1, "b007b007b007b00a", false);
    pair_run(p, DETECTION_MS);
    assert_null(silent_node_incident(p));
    assert_int_equal(count(&p->v[0]), 1);
    pair_free(p);
}

static void a_node_that_edges_can_reach_is_not_silent(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);

    (void)state;
    p->partitioned = true;
    for (int i = 0; i < 30; i++) {
        heartbeat_with_last_contact(&p->v[0], fra_e1, UUID_A, "g2", 9);
        pair_run(p, 10 * MS_PER_S);
    }
    assert_null(silent_node_incident(p));
    for (int i = 0; i < 10; i++) {
        heartbeat_with_last_contact(&p->v[0], fra_e1, UUID_A, "g2", i * 10000);
        pair_run(p, 10 * MS_PER_S);
    }
    assert_non_null(silent_node_incident(p));
    pair_free(p);
}

/* After a restart, g1 knows from its database that g2 was silent, but not whether it still is. */
static void a_restart_neither_resolves_nor_repeats_the_incident(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);

    (void)state;
    kill_second(p);
    pair_run(p, SILENT_MS + DETECTION_MS);
    assert_non_null(silent_node_incident(p));
    engine_free(p->v[0].engine);
    pair_start(p, 0, "b007b007b007b00a", false);
    pair_run(p, 10 * MS_PER_S);
    assert_non_null(silent_node_incident(p));
    pair_run(p, SILENT_MS + DETECTION_MS);
    assert_int_equal(count(&p->v[0]), 1);
    pair_start(p, 1, "b007b007b007b00b", false);
    pair_run(p, DETECTION_MS);
    assert_null(silent_node_incident(p));
    pair_free(p);
}

static void removing_the_node_from_the_config_resolves_the_incident(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
    struct engine_input in = {.kind = ENGINE_CONFIG};

    (void)state;
    kill_second(p);
    pair_run(p, SILENT_MS + DETECTION_MS);
    assert_non_null(silent_node_incident(p));
    p->v[0].config_text = ONE_NODE_CONFIG "cluster: {secret_file: key}\n";
    in.global_config = world_config(&p->v[0]);
    world_step(&p->v[0], &in);
    pair_run(p, DETECTION_MS);
    assert_null(silent_node_incident(p));
    pair_free(p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_dead_node_opens_an_incident_until_it_returns),
        cmocka_unit_test(a_node_that_edges_can_reach_is_not_silent),
        cmocka_unit_test(a_restart_neither_resolves_nor_repeats_the_incident),
        cmocka_unit_test(removing_the_node_from_the_config_resolves_the_incident),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
