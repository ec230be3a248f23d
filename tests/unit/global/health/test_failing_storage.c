/* Tests the alarms and the choice of the paging node while a node cannot write to its disk. */
#include "global/core/incidents/paging/paging_node_selection.h"
#include "tests/unit/global/cluster_pair.h"

static void report_health(struct world *w, bool store_failing)
{
    struct engine_input in = {.kind = ENGINE_HEALTH,
                              .health = {.cert_ends_wall_ms = TIME_NEVER,
                                         .ca_ends_wall_ms = TIME_NEVER,
                                         .crl_ends_wall_ms = TIME_NEVER,
                                         .store_failing = store_failing}};

    world_step(w, &in);
}

static void fill_disk(struct world *w)
{
    w->manual_commit = true;
    report_health(w, true);
    world_fail(w, STORE_FULL);
}

static unsigned alarm_severity(struct world *w)
{
    assert_contains(newest(w)->title, "TocsinStoreFailing");
    return incident_severity(global_of_world(w), newest(w));
}

static void a_single_node_raises_a_critical_alarm(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    w.options.storage_path = "/var/lib/db";
    world_restart(&w);
    fill_disk(&w);
    assert_int_equal(alarm_severity(&w), SEVERITY_CRITICAL);
    assert_contains(last_page(&w)->body, "g1 cannot write to the disk of /var/lib/db");
    world_commit(&w);
    report_health(&w, false);
    assert_true(newest(&w)->facts.resolved);
    world_clear(&w);
}

static void an_alarm_that_was_not_stored_is_marked_after_a_restart(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    fill_disk(&w);
    assert_contains(last_page(&w)->body, "\"possible_duplicate\":\"\"");
    world_restart(&w);
    fill_disk(&w);
    assert_contains(last_page(&w)->body, "\"possible_duplicate\":\"restart\"");
    world_clear(&w);
}

static void the_alarm_pages_again_if_no_peer_takes_over(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", TWO_NODE_CONFIG);
    grant(&w, fra_e1, UUID_A);
    fill_disk(&w);
    deliver_all(&w);
    assert_int_equal(alarm_severity(&w), SEVERITY_WARNING);
    advance_with_duty(&w, fra_e1, UUID_A, 2 * MS_PER_MIN);
    report_health(&w, true);
    assert_int_equal(alarm_severity(&w), SEVERITY_CRITICAL);
    advance(&w, 5 * MS_PER_S);
    assert_contains(last_page(&w)->body, "its pages cannot be acknowledged");
    world_clear(&w);
}

/* The edge leaves paging duty with the failing node. */
static void pages_that_cannot_be_replicated_raise_no_alarm(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);

    (void)state;
    pair_grant_duty(p);
    fill_disk(&p->v[0]);
    PAIR_SEND_ALERT(p, .seq = 1);
    for (int n = 0; n < 6 * 20; n++) {
        pair_grant_duty(p);
        deliver_all(&p->v[0]);
        pair_run(p, 10 * MS_PER_S);
    }
    assert_true(pages_to(&p->v[0], "http://pager/") > 0);
    for (int n = 0; n < 2; n++)
        assert_int_equal(world_metric(&p->v[n], "tocsin_global_alerts_not_paged"), 0);
    pair_free(p);
}

static void the_healthy_node_pages_incidents_without_alerts(void **state)
{
    (void)state;
    for (int failing = 0; failing < 2; failing++) {
        struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);

        pair_grant_duty(p);
        fill_disk(&p->v[failing]);
        pair_run(p, 2 * MS_PER_MIN);
        for (int n = 0; n < 2; n++) {
            assert_contains(newest(&p->v[n])->title, "TocsinSiteSilent");
            assert_int_equal(pager_role(global_of_world(&p->v[n]), newest(&p->v[n])),
                             n == failing ? PAGER_OTHER : PAGER_SELF);
        }
        pair_free(p);
    }
}

static void the_last_status_of_a_failing_node_does_not_hide_a_site_outage(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);
    const struct incident *i;

    (void)state;
    pair_grant_duty(p);
    pair_run(p, 15 * MS_PER_S);
    fill_disk(&p->v[0]);
    pair_run(p, 20 * MS_PER_S);
    heartbeat_with_holder(&p->v[0], fra_e1, UUID_A, "g2", "");
    heartbeat_with_holder(&p->v[1], fra_e1, UUID_A, "g2", "");
    PAIR_SEND_ALERT(p, .seq = 1);
    i = newest(&p->v[1]);
    pair_run(p, 2 * MS_PER_MIN);
    assert_int_equal(pager_role(global_of_world(&p->v[1]), i), PAGER_SELF);
    pair_free(p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_single_node_raises_a_critical_alarm),
        cmocka_unit_test(an_alarm_that_was_not_stored_is_marked_after_a_restart),
        cmocka_unit_test(the_alarm_pages_again_if_no_peer_takes_over),
        cmocka_unit_test(pages_that_cannot_be_replicated_raise_no_alarm),
        cmocka_unit_test(the_healthy_node_pages_incidents_without_alerts),
        cmocka_unit_test(the_last_status_of_a_failing_node_does_not_hide_a_site_outage),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
