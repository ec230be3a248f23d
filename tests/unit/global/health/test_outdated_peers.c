/* Tests the alarm for global nodes and edges that have not been upgraded. */
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/record/urgency.h"
#include "tests/unit/global/incident_world.h"

#define OUTDATED "" /* Release 0.8.0 reports no protocol. */
#define UPGRADED "," PROTOCOL_MEMBER
#define HEARS_G2 ",\"globals\":[{\"name\":\"g2\",\"heard_ms\":0}]"
#define STATUS(protocol) "{\"duty\":[],\"lost\":[],\"heard\":[]" protocol "}"
#define ALARM_MINUTES 62 /* An hour, and the interval of the checks before and after it. */

/* Runs while the edge of fra1 grants paging duty, with `members` in its heartbeats. */
static void run_minutes(struct world *w, int minutes, const char *members)
{
    char body[512];

    for (int n = 0; n < 6 * minutes; n++) {
        (void)snprintf(body, sizeof(body),
                       "{\"v\":1,\"stream\":\"" UUID_A "\",\"epoch\":1,\"boot\":\"9f\","
                       "\"settled\":true,\"echo\":{\"node\":\"g1\",\"boot\":\"%s\","
                       "\"mono_ms\":%ld}%s}",
                       node_context(global_of_world(w))->boot, w->now.mono_ms, members);
        assert_answer(w, world_post(w, fra_e1, "heartbeats", body), 200, "token");
        advance(w, 10 * MS_PER_S);
        deliver_all(w);
    }
}

static const struct incident *newest_alarm(struct world *w)
{
    const struct incident *i = newest(w);

    while (i != NULL && strcmp(i->title, "TocsinUpgradeIncomplete") != 0)
        i = incident_prev(i);
    return i;
}

static void assert_alarm_for(struct world *w, const char *names)
{
    const struct incident *i = newest_alarm(w);

    assert_non_null(i);
    assert_false(i->facts.resolved);
    assert_true(str_contains(i->system->summary, str_from(names)));
    assert_true(incident_is_low_urgency(global_of_world(w), i));
}

static void an_outdated_edge_raises_the_alarm_until_it_is_upgraded(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    run_minutes(&w, 59, OUTDATED);
    assert_null(newest_alarm(&w));
    run_minutes(&w, ALARM_MINUTES - 59, OUTDATED);
    assert_alarm_for(&w, "upgrade fra1/e1.");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    run_minutes(&w, 2, UPGRADED);
    assert_true(newest_alarm(&w)->facts.resolved);
    world_clear(&w);
}

static void an_outdated_global_node_raises_the_alarm_until_it_is_upgraded(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", TWO_NODE_CONFIG);
    relay_mirror_body(&w, "g2", 1, "node", STATUS(OUTDATED));
    run_minutes(&w, 59, UPGRADED HEARS_G2);
    assert_null(newest_alarm(&w));
    run_minutes(&w, ALARM_MINUTES - 59, UPGRADED HEARS_G2);
    assert_alarm_for(&w, "upgrade g2.");
    run_minutes(&w, 2, OUTDATED HEARS_G2);
    assert_true(str_contains(newest_alarm(&w)->system->summary, STR("fra1/e1")));
    relay_mirror_body(&w, "g2", 2, "node", STATUS(UPGRADED));
    run_minutes(&w, 2, UPGRADED HEARS_G2);
    assert_true(newest_alarm(&w)->facts.resolved);
    world_clear(&w);
}

static void the_hour_begins_again_after_a_finished_upgrade(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    run_minutes(&w, 40, OUTDATED);
    run_minutes(&w, 2, UPGRADED);
    run_minutes(&w, 40, OUTDATED);
    assert_null(newest_alarm(&w));
    world_clear(&w);
}

/* After a restart, the node does not know that its peer is alive until an edge reports that. */
static void a_restart_does_not_resolve_the_alarm(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", TWO_NODE_CONFIG);
    relay_mirror_body(&w, "g2", 1, "node", STATUS(OUTDATED));
    run_minutes(&w, ALARM_MINUTES, UPGRADED HEARS_G2);
    world_restart(&w);
    advance(&w, 10 * MS_PER_S);
    for (int n = 0; n < ALARM_MINUTES; n++) {
        assert_alarm_for(&w, "upgrade g2.");
        run_minutes(&w, 1, UPGRADED HEARS_G2);
    }
    assert_int_equal(newest_alarm(&w)->generation, 1);
    world_clear(&w);
}

static void a_configured_node_that_has_never_started_raises_no_alarm(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", TWO_NODE_CONFIG);
    run_minutes(&w, ALARM_MINUTES, UPGRADED);
    assert_null(newest_alarm(&w));
    run_minutes(&w, ALARM_MINUTES, UPGRADED HEARS_G2); /* Its status has not arrived. */
    assert_null(newest_alarm(&w));
    world_clear(&w);
}

static void unreachable_peers_raise_no_alarm(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", TWO_NODE_CONFIG);
    relay_mirror_body(&w, "g2", 1, "node", STATUS(OUTDATED));
    assert_answer(
        &w, world_post(&w, ams_e1, "heartbeats", "{\"v\":1,\"stream\":\"" UUID_B "\",\"epoch\":1}"),
        200, "token");
    run_minutes(&w, ALARM_MINUTES, UPGRADED);
    assert_null(newest_alarm(&w));
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_outdated_edge_raises_the_alarm_until_it_is_upgraded),
        cmocka_unit_test(an_outdated_global_node_raises_the_alarm_until_it_is_upgraded),
        cmocka_unit_test(the_hour_begins_again_after_a_finished_upgrade),
        cmocka_unit_test(a_restart_does_not_resolve_the_alarm),
        cmocka_unit_test(a_configured_node_that_has_never_started_raises_no_alarm),
        cmocka_unit_test(unreachable_peers_raise_no_alarm),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
