/* Tests the abridged mirrors that most edges receive for an incident with many sites. */
#include "tests/unit/global/cluster_pair.h"

#include "global/core/cluster/replication/abridged_mirrors.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/incidents/record/timeline_mirror.h"

#define SITES 40 /* Enough for a separate timeline mirror. */
#define FULL 0   /* A site whose edge polls first. */
#define ABRIDGED (SITES - 1)

static struct site_edge {
    char name[16], uuid[STREAM_UUID_MAX + 1];
    char *mirrors; /* The end of the last poll response, from the key "mirrors" on. */
} edges[SITES];

static struct peer peer_of(size_t site)
{
    (void)snprintf(edges[site].name, sizeof(edges[site].name), "site%zu", site);
    (void)snprintf(edges[site].uuid, sizeof(edges[site].uuid), "%08zx-1111-4111-8111-111111111111",
                   site);
    return (struct peer){edges[site].name, "e1"};
}

static void fire_everywhere(struct world *w, bool has_duty)
{
    for (size_t site = 0; site < SITES; site++) {
        struct peer peer = peer_of(site);

        if (has_duty)
            grant(w, peer, edges[site].uuid);
        else
            heartbeat_with_holder(w, peer, edges[site].uuid, "g1", "");
        SEND_ALERT(w, peer, edges[site].uuid, .seq = 1);
    }
}

/* Lets each edge fetch all mirrors. Returns the number of edges that received abridged ones. */
static size_t poll_everywhere(struct world *w)
{
    size_t n = 0;

    for (size_t site = 0; site < SITES; site++) {
        struct relay r = {0};

        relay_poll(&r, w, peer_of(site), edges[site].uuid);
        assert_answer(w, r.request, 200, newest(w)->id);
        free(edges[site].mirrors);
        edges[site].mirrors = xstrdup(strstr(world_answer(w, r.request)->body, "\"mirrors\":"));
        n += strstr(edges[site].mirrors, "{\\\"abridged\\\":true") != NULL;
    }
    return n;
}

static void upload_expecting(struct world *w, size_t site, const char *response)
{
    struct buf b CLEARED = BUF_EMPTY;

    buf_add_fmt(&b, "{\"v\":1,\"stream\":\"%s\",%s", edges[site].uuid, edges[site].mirrors);
    assert_answer(w, world_post(w, peer_of(site), "journal", b.p), 200, response);
}

static void upload(struct world *w, size_t site)
{
    upload_expecting(w, site, "\"receipt\":true");
}

/* A node accepts partial mirrors only after it has noticed the partition. */
static void notice_partition(struct cluster_pair *p)
{
    upload_expecting(&p->v[0], ABRIDGED, "\"receipt\":false");
    while (global_cluster_liveness(global_of_world(&p->v[0]), STR("g2")) == CLUSTER_NODE_ALIVE)
        pair_run(p, MS_PER_S);
}

static int forget_mirrors(void **state)
{
    (void)state;
    for (size_t site = 0; site < SITES; site++) {
        free(edges[site].mirrors);
        edges[site].mirrors = NULL;
    }
    return 0;
}

/* Opens an incident at all sites, delivers its page and publishes the result. */
static void open_alone(struct world *w, const char *config)
{
    world_init_config(w, "g1", config);
    fire_everywhere(w, true);
    deliver_all(w);
    advance(w, MS_PER_S);
}

static struct cluster_pair *open_in_pair(void)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG, NULL);

    fire_everywhere(&p->v[0], true);
    deliver_all(&p->v[0]);
    fire_everywhere(&p->v[1], false);
    pair_run(p, MS_PER_S);
    return p;
}

#define SIGNING_NODE_CONFIG ONE_NODE_CONFIG "cluster: {secret_file: key}\n"

static void lose_database(struct world *w)
{
    rows_drop(&w->disk);
    world_restart(w);
}

static void assert_abridged(const char *body, const char *want)
{
    struct buf b CLEARED = BUF_EMPTY;

    mirror_abridge(str_from(body), &b);
    assert_string_equal(b.p, want);
}

static void only_a_manual_resolution_keeps_the_paged_rows(void **state)
{
    (void)state;
    assert_abridged("{\"sites\":[\"a\"],\"forced\":false,\"known\":{\"s\":[1,2]},"
                    "\"acks\":[{\"known\":{\"s\":[1,1]}}],\"log\":[]}",
                    "{\"abridged\":true,\"forced\":false,\"acks\":[{\"known\":{\"s\":[1,1]}}]}");
    assert_abridged("{\"forced\":true,\"known\":{\"s\":[1,2]}}",
                    "{\"abridged\":true,\"forced\":true,\"known\":{\"s\":[1,2]}}");
}

static void only_a_few_edges_receive_the_other_sites(void **state)
{
    struct world w;

    (void)state;
    open_alone(&w, ONE_NODE_CONFIG);
    assert_int_equal(poll_everywhere(&w), SITES - FULL_MIRROR_COPIES);
    assert_non_null(strstr(edges[FULL].mirrors, "site17"));
    assert_non_null(strstr(edges[FULL].mirrors, TIMELINE_KEY));
    assert_null(strstr(edges[ABRIDGED].mirrors, "site17"));
    assert_null(strstr(edges[ABRIDGED].mirrors, TIMELINE_KEY));
    /* Each version has its own full copies, and a resolved timeline reaches every edge. */
    for (size_t site = 0; site < SITES; site++)
        SEND_ALERT(&w, peer_of(site), edges[site].uuid, .seq = 2, .state = "resolved");
    assert_int_equal(poll_everywhere(&w), SITES - FULL_MIRROR_COPIES);
    assert_non_null(strstr(edges[ABRIDGED].mirrors, TIMELINE_KEY));
    world_clear(&w);
}

static void standby_receives_its_hint_and_what_a_manual_resolution_covers(void **state)
{
    struct world w;

    (void)state;
    open_alone(&w, ONE_NODE_CONFIG);
    (void)poll_everywhere(&w);
    assert_non_null(strstr(edges[ABRIDGED].mirrors, "\\\"step\\\":0"));
    assert_non_null(strstr(edges[ABRIDGED].mirrors, "\\\"alerts\\\":[\\\"0000000000000001\\\"]"));
    (void)incident_request(&w, newest(&w), "resolve", "{\"force\":true}");
    assert_true(newest(&w)->facts.shared.forced);
    assert_int_equal(poll_everywhere(&w), SITES - FULL_MIRROR_COPIES);
    assert_non_null(strstr(edges[ABRIDGED].mirrors, edges[ABRIDGED].uuid));
    assert_null(strstr(edges[ABRIDGED].mirrors, edges[FULL].uuid));
    assert_non_null(strstr(edges[ABRIDGED].mirrors, "forced_alerts\\\":[\\\""));
    world_clear(&w);
}

static void the_edges_restore_an_ack_after_a_database_loss(void **state)
{
    struct world w;
    size_t sent;

    (void)state;
    open_alone(&w, SIGNING_NODE_CONFIG);
    (void)incident_request(&w, newest(&w), "ack", "");
    deliver_all(&w);
    assert_int_equal(poll_everywhere(&w), SITES - FULL_MIRROR_COPIES);
    lose_database(&w);
    sent = w.sent.n;
    upload(&w, ABRIDGED);
    upload(&w, FULL);
    upload(&w, ABRIDGED - 1);
    fire_everywhere(&w, true);
    advance(&w, 10 * MS_PER_S);
    assert_true(incident_acked(newest(&w)));
    assert_int_equal(newest(&w)->facts.shared.new_alerts.n, 0);
    assert_int_equal(w.sent.n, sent);
    world_clear(&w);
}

static void a_full_mirror_restores_the_sites_in_either_order(void **state)
{
    (void)state;
    for (int full_first = 0; full_first < 2; full_first++) {
        struct world w;
        size_t sent;

        open_alone(&w, SIGNING_NODE_CONFIG);
        (void)poll_everywhere(&w);
        lose_database(&w);
        sent = w.sent.n;
        upload(&w, full_first ? FULL : ABRIDGED);
        upload(&w, full_first ? ABRIDGED : FULL);
        grant(&w, peer_of(FULL), edges[FULL].uuid);
        SEND_ALERT(&w, peer_of(FULL), edges[FULL].uuid, .seq = 1);
        assert_int_equal(newest(&w)->sites.n, SITES);
        assert_int_equal(w.sent.n, sent);
        world_clear(&w);
    }
}

static void an_abridged_mirror_carries_an_ack_across_a_new_partition(void **state)
{
    struct cluster_pair *p = open_in_pair();
    struct world *g1 = &p->v[0], *g2 = &p->v[1];
    const struct mirror *m;

    (void)state;
    p->partitioned = true;
    (void)incident_request(g2, newest(g2), "ack", "");
    assert_int_equal(poll_everywhere(g2), SITES - FULL_MIRROR_COPIES);
    notice_partition(p);
    assert_false(incident_acked(newest(g1)));
    upload(g1, ABRIDGED);
    assert_true(incident_acked(newest(g1)));
    assert_int_equal(newest(g1)->facts.shared.new_alerts.n, SITES - 1);
    for (size_t site = FULL_MIRROR_COPIES; site < SITES; site++)
        upload(g1, site);
    assert_int_equal(newest(g1)->facts.shared.new_alerts.n, FULL_MIRROR_COPIES);
    m = mirror_find(global_of_world(g1), STR("g2"), incident_id(newest(g1)));
    assert_true(mirror_is_abridged(m->body));
    upload(g1, FULL);
    assert_int_equal(newest(g1)->facts.shared.new_alerts.n, 0);
    assert_false(mirror_is_abridged(m->body));
    upload(g1, ABRIDGED);
    assert_false(mirror_is_abridged(m->body));
    pair_free(p);
}

static void the_part_of_a_manual_resolution_pages_for_no_other_site(void **state)
{
    struct cluster_pair *p = open_in_pair();
    struct world *g1 = &p->v[0], *g2 = &p->v[1];
    size_t sent = g1->sent.n;

    (void)state;
    p->partitioned = true;
    (void)incident_request(g2, newest(g2), "resolve", "{\"force\":true}");
    (void)poll_everywhere(g2);
    notice_partition(p);
    upload(g1, ABRIDGED);
    advance(g1, 2 * MS_PER_S);
    assert_int_equal(g1->sent.n, sent);
    upload(g1, FULL);
    assert_true(newest(g1)->facts.shared.forced);
    assert_int_equal(newest(g1)->generation, 1);
    pair_free(p);
}

static void every_edge_receives_full_mirrors_during_a_known_partition(void **state)
{
    struct cluster_pair *p = open_in_pair();

    (void)state;
    p->partitioned = true;
    pair_run(p, 30 * MS_PER_S);
    assert_int_equal(global_cluster_liveness(global_of_world(&p->v[0]), STR("g2")),
                     CLUSTER_NODE_DEAD);
    /* A node that no edge can reach does not need them. */
    (void)poll_everywhere(&p->v[0]); /* The edges reconnect, which publishes a new version. */
    assert_int_equal(poll_everywhere(&p->v[0]), SITES);
    heartbeat_with_last_contact(&p->v[0], peer_of(FULL), edges[FULL].uuid, "g1", 0);
    assert_int_equal(poll_everywhere(&p->v[0]), 0);
    pair_free(p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_manual_resolution_keeps_the_paged_rows),
        cmocka_unit_test(only_a_few_edges_receive_the_other_sites),
        cmocka_unit_test(standby_receives_its_hint_and_what_a_manual_resolution_covers),
        cmocka_unit_test(the_edges_restore_an_ack_after_a_database_loss),
        cmocka_unit_test(a_full_mirror_restores_the_sites_in_either_order),
        cmocka_unit_test(an_abridged_mirror_carries_an_ack_across_a_new_partition),
        cmocka_unit_test(the_part_of_a_manual_resolution_pages_for_no_other_site),
        cmocka_unit_test(every_edge_receives_full_mirrors_during_a_known_partition),
    };

    return cmocka_run_group_tests(tests, NULL, forget_mirrors);
}
