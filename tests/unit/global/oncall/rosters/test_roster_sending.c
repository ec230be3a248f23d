/* Tests which global nodes may replace an edge's roster. */
#include "tests/unit/global/incident_world.h"

#include "global/core/cluster/sites/stream_site_tables.h"

#define CONFIG TWO_NODE_CONFIG "access: {}\nrosters: [{sites: [fra1]}]\n"

static bool offers_roster(const char *config, bool has_duty)
{
    struct world w;
    const struct site *site;
    bool is_due;

    world_init_config(&w, "g1", config);
    advance(&w, 20 * MS_PER_S); /* The node stops waiting for its peer's edits. */
    if (has_duty)
        grant(&w, fra_e1, UUID_A);
    (void)world_heartbeat(&w, fra_e1, UUID_A, 0, ",\"roster\":\"0000000000000000\"");
    site = site_first(global_of_world(&w));
    assert_int_equal(site->duty, has_duty);
    is_due = TAILQ_FIRST(&site->streams)->roster.is_due;
    world_clear(&w);
    return is_due;
}

static void only_the_node_with_paging_duty_sends_a_roster(void **state UNUSED)
{
    assert_true(offers_roster(CONFIG, true));
    assert_false(offers_roster(CONFIG, false));
}

static void a_node_that_may_lack_edits_sends_no_roster(void **state UNUSED)
{
    assert_false(offers_roster(CONFIG "editing: {users: true}\n", true));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_node_with_paging_duty_sends_a_roster),
        cmocka_unit_test(a_node_that_may_lack_edits_sends_no_roster),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
