/* Tests the throttling of reviews and mirror updates for incidents with many sites. */
#include "tests/unit/global/incident_world.h"

#include "common/core/escalation/stream_cursor_snapshot.h"

#define SITES 200 /* Enough sites that a mirror update is delayed longer than a review. */

static struct {
    char name[16], uuid[STREAM_UUID_MAX + 1];
} sites[SITES + 2];

static struct peer peer_of(size_t site)
{
    (void)snprintf(sites[site].name, sizeof(sites[site].name), "site%zu", site);
    (void)snprintf(sites[site].uuid, sizeof(sites[site].uuid), "%08zx-1111-4111-8111-111111111111",
                   site * 7919 % 1009);
    return (struct peer){sites[site].name, "e1"};
}

static void fire_at(struct world *w, size_t site, const char *severity)
{
    struct peer peer = peer_of(site);

    grant(w, peer, sites[site].uuid);
    SEND_ALERT(w, peer, sites[site].uuid, .seq = 1, .severity = severity);
}

static const struct mirror *own_mirror(struct world *w)
{
    return mirror_find(global_of_world(w), STR("g1"), incident_id(newest(w)));
}

/* Opens and pages an incident with `sites_n` sites. On return, its mirror has just been
 * published. */
static void setup(struct world *w, size_t sites_n)
{
    world_init_config(w, "g1", TWO_NODE_CONFIG);
    for (size_t site = 0; site + 1 < sites_n; site++)
        fire_at(w, site, "warning");
    deliver_all(w);
    advance(w, THROTTLE_PUBLISH_MAX_MS);
    fire_at(w, sites_n - 1, "warning");
    /* The first change after a quiet period is not delayed. */
    assert_int_equal(own_mirror(w)->sites_n, sites_n);
    assert_int_equal(w->sent.n, 1);
}

static void an_incident_with_few_sites_is_not_throttled(void **state)
{
    struct world w;

    (void)state;
    setup(&w, THROTTLE_SITES_MIN - 2);
    fire_at(&w, SITES, "critical");
    assert_int_equal(own_mirror(&w)->sites_n, THROTTLE_SITES_MIN - 1);
    assert_int_equal(w.sent.n, 2);
    world_clear(&w);
}

static void sites_that_join_together_share_one_mirror_update(void **state)
{
    struct world w;
    uint64_t before;

    (void)state;
    setup(&w, SITES);
    before = own_mirror(&w)->ver;
    fire_at(&w, SITES, "warning");
    fire_at(&w, SITES + 1, "warning");
    assert_int_equal(newest(&w)->sites.n, SITES + 2);
    advance(&w, THROTTLE_REVIEW_MAX_MS);
    assert_int_equal(own_mirror(&w)->ver, before);
    advance(&w, THROTTLE_PUBLISH_MAX_MS - THROTTLE_REVIEW_MAX_MS);
    assert_int_equal(own_mirror(&w)->sites_n, SITES + 2);
    assert_int_equal(throttle_next_ms(global_of_world(&w)), TIME_NEVER);
    world_clear(&w);
}

static void a_higher_severity_is_paged_within_a_second(void **state)
{
    struct world w;

    (void)state;
    setup(&w, SITES);
    fire_at(&w, SITES, "critical");
    advance(&w, MS_PER_S);
    assert_int_equal(w.sent.n, 2);
    assert_non_null(strstr(last_page(&w)->body, "\"reason\":\"severity\""));
    /* The mirror is published with the page, so no other node repeats it. */
    assert_int_equal(own_mirror(&w)->sites_n, SITES + 1);
    world_clear(&w);
}

static void an_ack_is_not_throttled(void **state)
{
    struct world w;

    (void)state;
    setup(&w, SITES);
    fire_at(&w, SITES, "warning");
    (void)incident_request(&w, newest(&w), "ack", "");
    assert_true(str_contains(own_mirror(&w)->body, STR("\"state\":\"acknowledged\"")));
    assert_int_equal(own_mirror(&w)->sites_n, SITES + 1);
    world_clear(&w);
}

static void a_resolve_is_not_throttled(void **state)
{
    struct world w;

    (void)state;
    setup(&w, SITES);
    for (size_t site = 0; site < SITES; site++)
        SEND_ALERT(&w, peer_of(site), sites[site].uuid, .seq = 2, .state = "resolved");
    assert_true(str_contains(mirror_body(own_mirror(&w), w.arena), STR("\"state\":\"resolved\"")));
    world_clear(&w);
}

/* Without the mirror, the site's edges would page for the incident themselves. */
static void shutdown_flushes_a_throttled_mirror_update(void **state)
{
    struct relay polls[SITES + 1] = {{0}};
    struct world w;

    (void)state;
    setup(&w, SITES);
    fire_at(&w, SITES, "warning");
    for (size_t site = 0; site <= SITES; site++)
        relay(&polls[site], &w, NULL, peer_of(site), sites[site].uuid);
    world_step(&w, &(struct engine_input){.kind = ENGINE_STOP});
    advance(&w, 100);
    assert_answer(&w, polls[SITES].request, 200, newest(&w)->id);
    world_clear(&w);
}

static void the_effect_of_a_refire_on_an_ack_is_stored_immediately(void **state)
{
    static const char again[] =
        "{\"seq\":2,\"kind\":\"episode\",\"fp\":\"0000000000000001\",\"episode\":1,"
        "\"state\":\"resolved\",\"starts_at_ms\":1,\"ends_at_ms\":1700000000000,\"resolved_age_"
        "ms\":10000},"
        "{\"seq\":3,\"kind\":\"episode\",\"fp\":\"0000000000000001\",\"episode\":3,"
        "\"state\":\"firing\",\"reason\":\"open\",\"starts_at_ms\":1700000010000,\"labels\":{"
        "\"alertname\":\"A\",\"severity\":\"warning\",\"team\":\"plat\"}}";
    struct world w;

    (void)state;
    setup(&w, SITES);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .severity = "warning");
    SEND_ALERT(&w, fra_e2, UUID_B, .seq = 1, .severity = "warning");
    for (size_t site = 0; site < SITES; site++)
        SEND_ALERT(&w, peer_of(site), sites[site].uuid, .seq = 2, .state = "resolved");
    grant(&w, fra_e1, UUID_A);
    (void)incident_request(&w, newest(&w), "ack", "");
    advance(&w, 10 * MS_PER_S);
    (void)world_batch(&w, fra_e1, UUID_A, 1, "backlog", false, 2, 3, again, "");
    (void)world_batch(&w, fra_e2, UUID_B, 1, "backlog", false, 2, 3, again, "");
    assert_true(newest(&w)->facts.shared.acks.v[0].outlived);
    world_restart(&w);
    assert_true(newest(&w)->facts.shared.acks.v[0].outlived);
    world_clear(&w);
}

static void throttled_changes_survive_a_crash(void **state)
{
    struct world w;

    (void)state;
    setup(&w, SITES);
    fire_at(&w, SITES, "critical");
    assert_int_equal(w.sent.n, 1);
    world_restart(&w);
    assert_true(incident_has_reporting_site(newest(&w), str_from(sites[SITES].name)));
    for (size_t site = 0; site <= SITES; site++)
        grant(&w, peer_of(site), sites[site].uuid);
    advance(&w, THROTTLE_PUBLISH_MAX_MS);
    assert_non_null(strstr(last_page(&w)->body, "\"reason\":\"severity\""));
    assert_int_equal(own_mirror(&w)->sites_n, SITES + 1);
    world_clear(&w);
}

static void stream_cursors_are_found_regardless_of_insertion_order(void **state)
{
    struct stream_cursors k = {.v = NULL};

    (void)state;
    for (size_t site = 0; site < SITES; site++) {
        (void)peer_of(site);
        stream_cursors_add(&k, str_from(sites[site].uuid),
                           &(struct stream_position){.epoch = 1, .cursor = site + 1});
    }
    for (size_t site = 0; site < SITES; site++) {
        assert_true(stream_cursors_has(&k, sites[site].uuid, 1, site + 1));
        assert_false(stream_cursors_has(&k, sites[site].uuid, 1, site + 2));
    }
    assert_false(stream_cursors_has(&k, UUID_C, 1, 1));
    stream_cursors_clear(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_incident_with_few_sites_is_not_throttled),
        cmocka_unit_test(sites_that_join_together_share_one_mirror_update),
        cmocka_unit_test(a_higher_severity_is_paged_within_a_second),
        cmocka_unit_test(an_ack_is_not_throttled),
        cmocka_unit_test(a_resolve_is_not_throttled),
        cmocka_unit_test(shutdown_flushes_a_throttled_mirror_update),
        cmocka_unit_test(the_effect_of_a_refire_on_an_ack_is_stored_immediately),
        cmocka_unit_test(throttled_changes_survive_a_crash),
        cmocka_unit_test(stream_cursors_are_found_regardless_of_insertion_order),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
