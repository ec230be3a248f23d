/* Tests how a global node acquires, keeps and releases paging duty through heartbeats. */
#include "global/core/cluster/node/rejected_requests.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "tests/unit/global/fixture.h"

static uint64_t send_echo(struct world *w, struct peer peer, const char *uuid, const char *node,
                          const char *boot, int64_t mono_ms)
{
    char more[256];

    (void)snprintf(more, sizeof(more),
                   ",\"echo\":{\"node\":\"%s\",\"boot\":\"%s\",\"mono_ms\":%ld}", node, boot,
                   mono_ms);
    return world_heartbeat(w, peer, uuid, 0, more);
}

static int64_t duty_of(struct world *w, const char *site)
{
    struct site *s = site_find(world_global(w), str_from(site));

    return s != NULL ? duty_until(world_global(w), s) : 0;
}

static void test_echoed_token_grants_duty_for_one_term(void **state)
{
    struct world w;
    int64_t t;
    char want[128];

    (void)state;
    world_init(&w);
    t = w.now.mono_ms;
    (void)snprintf(want, sizeof(want),
                   "\"token\":{\"node\":\"g1\",\"boot\":\"" BOOT "\",\"mono_ms\":%ld}", t);
    assert_answer(&w, world_heartbeat(&w, fra_e1, UUID_A, 0, ""), 200, want);
    assert_int_equal(duty_of(&w, "fra1"), 0);
    /* The term starts when the token was issued, regardless of when the echo arrives. */
    world_run_to(&w, t + 12000);
    (void)send_echo(&w, fra_e1, UUID_A, "g1", BOOT, t);
    assert_int_equal(duty_of(&w, "fra1"), t + DUTY_LEASE_MS);
    assert_int_equal(w.last_duty_until, t + DUTY_LEASE_MS);
    assert_int_equal(heard.duty, 1);
    assert_in_range(w.wake, t + 12001, t + DUTY_LEASE_MS);
    /* An older echo that arrives out of order does not shorten the term. */
    (void)send_echo(&w, fra_e1, UUID_A, "g1", BOOT, t + 10000);
    (void)send_echo(&w, fra_e1, UUID_A, "g1", BOOT, t + 5000);
    assert_int_equal(duty_of(&w, "fra1"), t + 10000 + DUTY_LEASE_MS);
    world_run_to(&w, t + 39999);
    assert_int_equal(duty_of(&w, "fra1"), t + 40000);
    assert_int_equal(heard.duty, 1);
    world_run_to(&w, t + 40000);
    assert_int_equal(duty_of(&w, "fra1"), 0);
    assert_int_equal(heard.duty, 2);
    assert_int_equal(duty_count(world_global(&w)), 0);
    world_clear(&w);
}

static uint64_t renew(struct world *w, const char *boot, int64_t mono_ms)
{
    char body[256];

    (void)snprintf(body, sizeof(body),
                   "{\"v\":1,\"stream\":\"" UUID_A
                   "\",\"epoch\":1,\"boot\":\"%s\",\"mono_ms\":%ld}",
                   boot, mono_ms);
    return world_post(w, fra_e1, "renewals", body);
}

static void test_delayed_renewal_does_not_restore_a_yielded_lease(void **state UNUSED)
{
    struct world w;
    char body[256];

    world_init(&w);
    int64_t t = w.now.mono_ms;

    world_run_to(&w, t + 2000);
    (void)snprintf(body, sizeof(body),
                   "{\"v\":1,\"stream\":\"" UUID_A "\",\"epoch\":1,\"yield\":true,\"boot\":\"" BOOT
                   "\",\"mono_ms\":%ld}",
                   t);
    assert_answer(&w, world_post(&w, fra_e1, "renewals", body), 200, "yielded");
    assert_answer(&w, renew(&w, BOOT, t), 409, "echo");
    assert_int_equal(duty_of(&w, "fra1"), 0);
    assert_answer(&w, renew(&w, BOOT, t + 2000), 200, "mono_ms");
    world_clear(&w);
}

static void test_renewal_grants_a_short_lease(void **state UNUSED)
{
    const struct stream *s;
    struct world w;
    int64_t t;

    world_init(&w);
    t = w.now.mono_ms;
    assert_answer(&w, renew(&w, "another", t), 409, "echo");
    assert_answer(&w, renew(&w, BOOT, t + 1), 409, "echo");
    assert_answer(&w, renew(&w, BOOT, t - DUTY_SHORT_LEASE_MS), 409, "echo");
    assert_int_equal(duty_of(&w, "fra1"), 0);
    world_run_to(&w, t + 2000);
    assert_answer(&w, renew(&w, BOOT, t), 200, "mono_ms");
    assert_int_equal(duty_of(&w, "fra1"), t + DUTY_SHORT_LEASE_MS);
    s = stream_find(world_global(&w), STR(UUID_A));
    assert_true(duty_allows_send(world_global(&w), s));
    world_run_to(&w, t + DUTY_SHORT_LEASE_MS - PAGE_SHORT_TERM_MS);
    (void)world_heartbeat(&w, fra_e1, UUID_A, 0, "");
    assert_false(duty_allows_send(world_global(&w), s));
    /* A short lease allows pages during the last seconds of a full lease, and does not shorten it.
     */
    (void)send_echo(&w, fra_e1, UUID_A, "g1", BOOT, t);
    world_run_to(&w, t + DUTY_LEASE_MS - PAGE_TERM_MS);
    (void)renew(&w, BOOT, w.now.mono_ms);
    assert_true(duty_allows_send(world_global(&w), s));
    assert_int_equal(duty_of(&w, "fra1"), t + DUTY_LEASE_MS);
    world_clear(&w);
}

static bool offers_short_lease(struct world *w, struct peer peer, const char *uuid, bool supported)
{
    uint64_t id = world_heartbeat(w, peer, uuid, 0, supported ? ",\"short_lease\":true" : "");

    return strstr(world_answer(w, id)->body, "\"short_lease\":true") != NULL;
}

static void test_short_lease_needs_all_live_edges(void **state UNUSED)
{
    struct world w;

    world_init(&w);
    assert_true(offers_short_lease(&w, fra_e1, UUID_A, true));
    assert_false(offers_short_lease(&w, fra_e2, UUID_B, false));
    assert_false(offers_short_lease(&w, fra_e1, UUID_A, true));
    world_run_to(&w, w.now.mono_ms + 2 * MS_PER_MIN);
    assert_true(offers_short_lease(&w, fra_e1, UUID_A, true));
    world_clear(&w);
}

static void test_invalid_echoes_grant_no_duty(void **state)
{
    struct world w;
    int64_t t;

    (void)state;
    world_init(&w);
    t = w.now.mono_ms;
    assert_answer(&w, send_echo(&w, fra_e1, UUID_A, "g2", BOOT, t), 200, "token");
    assert_answer(&w, send_echo(&w, fra_e1, UUID_A, "g1", "b007b007b007b00", t), 200, "token");
    assert_answer(&w, send_echo(&w, fra_e1, UUID_A, "g1", BOOT, t + 1), 200, "token");
    assert_answer(&w, send_echo(&w, fra_e1, UUID_A, "g1", BOOT, t - DUTY_LEASE_MS), 200, "token");
    assert_answer(&w, send_echo(&w, fra_e1, UUID_A, "g1", BOOT, -1), 200, "token");
    assert_answer(&w, send_echo(&w, fra_e1, UUID_A, "g1", BOOT, INT64_MAX), 200, "token");
    assert_int_equal(duty_of(&w, "fra1"), 0);
    assert_int_equal(w.ledger[LEDGER_DUTY], 0);
    assert_int_equal(rejection_count(world_global(&w), REJECTED_ECHO), 6);
    world_clear(&w);
}

static bool reports_vacant(struct world *w, struct peer peer, const char *uuid)
{
    uint64_t id = world_heartbeat(w, peer, uuid, 0, "");

    assert_answer(w, id, 200, "token");
    return strstr(world_answer(w, id)->body, "\"vacant\":true") != NULL;
}

static void test_vacant_means_no_duty_and_no_echo_in_flight(void **state)
{
    struct world w;
    int64_t t;

    (void)state;
    world_init(&w);
    t = w.now.mono_ms;
    assert_true(reports_vacant(&w, fra_e1, UUID_A));
    assert_true(reports_vacant(&w, fra_e2, UUID_B));
    /* e1 returns with a new database while its previous token can still be echoed. */
    assert_false(reports_vacant(&w, fra_e1, UUID_C));
    world_run_to(&w, t + DUTY_LEASE_MS);
    assert_true(reports_vacant(&w, fra_e1, UUID_C));
    (void)send_echo(&w, fra_e2, UUID_B, "g1", BOOT, w.now.mono_ms);
    assert_false(reports_vacant(&w, fra_e1, UUID_C));
    world_clear(&w);
}

static void test_duty_does_not_survive_a_restart(void **state)
{
    struct world w;

    (void)state;
    world_init(&w);
    (void)send_echo(&w, fra_e1, UUID_A, "g1", BOOT, w.now.mono_ms);
    assert_true(duty_of(&w, "fra1") > w.now.mono_ms);
    world_restart(&w);
    assert_int_equal(duty_of(&w, "fra1"), 0);
    (void)send_echo(&w, fra_e1, UUID_A, "g1", BOOT, w.now.mono_ms);
    assert_int_equal(duty_of(&w, "fra1"), 0);
    world_clear(&w);
}

/* An edge that runs on a copy of its database with an older epoch cannot grant paging duty. */
static void test_edge_with_an_old_epoch_cannot_grant_duty(void **state)
{
    struct world w;

    (void)state;
    world_init(&w);
    (void)world_batch(&w, fra_e1, UUID_A, 2, "backlog", false, 1, 1, "", "[1,1]");
    assert_answer(&w, send_echo(&w, fra_e1, UUID_A, "g1", BOOT, w.now.mono_ms), 200, "\"epoch\":2");
    assert_int_equal(duty_of(&w, "fra1"), 0);
    world_clear(&w);
}

static void test_shutdown_releases_duty(void **state)
{
    struct engine_input stop = {.kind = ENGINE_STOP};
    struct world w;
    int64_t t;

    (void)state;
    world_init(&w);
    t = w.now.mono_ms;
    assert_answer(&w, send_echo(&w, fra_e1, UUID_A, "g1", BOOT, t), 200, "\"released\":false");
    world_step(&w, &stop);
    assert_int_equal(duty_of(&w, "fra1"), 0);
    world_run_to(&w, w.now.mono_ms + MS_PER_S); /* The edge does not poll during this time. */
    assert_int_equal(heard.duty, 2);
    assert_answer(&w, send_echo(&w, fra_e1, UUID_A, "g1", BOOT, t), 200, "\"released\":true");
    assert_int_equal(duty_of(&w, "fra1"), 0);
    world_clear(&w);
}

static void test_heartbeats_report_the_holder_and_live_nodes(void **state)
{
    struct world w;
    struct global *g;

    (void)state;
    world_init(&w);
    (void)world_post(&w, fra_e2, "heartbeats",
                     "{\"v\":1,\"stream\":\"" UUID_B "\"," PROTOCOL_MEMBER
                     ",\"epoch\":1,\"holder\":\"g2\","
                     "\"globals\":[{\"name\":\"g2\",\"heard_ms\":24000},"
                     "{\"name\":\"g3\",\"heard_ms\":26000}]}");
    g = world_global(&w);
    assert_str_eq(duty_holder(g, site_find(g, STR("fra1"))), "g2");
    assert_answer(&w, world_heartbeat(&w, fra_e1, UUID_A, 0, ""), 200,
                  "\"streams\":[{\"node\":\"e2\",\"stream\":\"" UUID_B
                  "\",\"live\":true,\"holder\":\"g2\",\"grants\":false}]");
    assert_answer(&w, world_heartbeat(&w, ams_e1, UUID_C, 0, ""), 200, "\"streams\":[]");
    assert_true(global_peer_alive(g, STR("g2")));
    assert_false(global_peer_alive(g, STR("g3")));
    world_run_to(&w, w.now.mono_ms + 1001);
    assert_false(global_peer_alive(g, STR("g2")));
    /* The node's own grant takes precedence over what other edges report. */
    (void)send_echo(&w, fra_e1, UUID_A, "g1", BOOT, w.now.mono_ms);
    assert_str_eq(duty_holder(g, site_find(g, STR("fra1"))), "g1");
    /* The holder that a stream reported expires after one term. */
    world_run_to(&w, w.now.mono_ms + DUTY_LEASE_MS);
    assert_str_eq(duty_holder(g, site_find(g, STR("fra1"))), "");
    world_clear(&w);
}

static void test_heartbeats_report_the_granting_edge(void **state)
{
    struct world w;
    struct site *site;

    (void)state;
    world_init(&w);
    (void)world_heartbeat(&w, fra_e1, UUID_A, 0, "");
    site = site_find(world_global(&w), STR("fra1"));
    assert_str_eq(duty_granter(site), ""); /* The heartbeat has named no granter. */
    (void)world_heartbeat(&w, fra_e1, UUID_A, 0, ",\"granter\":\"e9\"");
    assert_str_eq(duty_granter(site), "e9");
    (void)world_heartbeat(&w, fra_e2, UUID_B, 0, ",\"granter\":\"e2\"");
    assert_str_eq(duty_granter(site), "e2"); /* An edge that names itself takes precedence. */
    (void)world_heartbeat(&w, fra_e2, UUID_B, 0, ",\"granter\":\"Not a name\"");
    assert_str_eq(duty_granter(site), "e9");
    world_clear(&w);
}

static void test_malformed_heartbeats_are_rejected(void **state)
{
    static const char *const bodies[] = {
        "{\"v\":1,\"stream\":\"" UUID_A "\",\"epoch\":-1}",
        "{\"v\":1,\"stream\":\"" UUID_A "\",\"echo\":[]}",
        "{\"v\":1,\"stream\":\"" UUID_A "\",\"globals\":[1]}",
        "{\"v\":1,\"stream\":\"" UUID_A "\",\"holder\":1}",
        "{\"v\":1,\"stream\":\"" UUID_A "\",\"granter\":1}",
        "{\"v\":1}",
        "",
    };
    struct world w;

    (void)state;
    world_init(&w);
    for (size_t i = 0; i < ARRAY_SIZE(bodies); i++)
        assert_answer(&w, world_post(&w, fra_e1, "heartbeats", bodies[i]), 400, "bad_request");
    assert_answer(&w,
                  world_post(&w, fra_e1, "heartbeats",
                             "{\"v\":1,\"stream\":\"" UUID_A "\",\"holder\":\"No Name\",\"boot\":"
                             "\"0123456789012345678901234567890123456789\"}"),
                  200, "token");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_echoed_token_grants_duty_for_one_term),
        cmocka_unit_test(test_delayed_renewal_does_not_restore_a_yielded_lease),
        cmocka_unit_test(test_renewal_grants_a_short_lease),
        cmocka_unit_test(test_short_lease_needs_all_live_edges),
        cmocka_unit_test(test_invalid_echoes_grant_no_duty),
        cmocka_unit_test(test_vacant_means_no_duty_and_no_echo_in_flight),
        cmocka_unit_test(test_duty_does_not_survive_a_restart),
        cmocka_unit_test(test_edge_with_an_old_epoch_cannot_grant_duty),
        cmocka_unit_test(test_shutdown_releases_duty),
        cmocka_unit_test(test_heartbeats_report_the_holder_and_live_nodes),
        cmocka_unit_test(test_heartbeats_report_the_granting_edge),
        cmocka_unit_test(test_malformed_heartbeats_are_rejected),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
