/* Tests acknowledging, adding notes to and viewing incidents at an edge on standby, and the links
 * in its pages. */
#include "edge/core/node/node.h"
#include "edge/core/standby/standby_internal.h"
#include "tests/lib/edge_setup.h"
#include "tests/unit/edge/standby_world.h"

static void ack_at_one_edge_applies_at_all_edges(void **state)
{
    const struct driver_reply *r;
    char path[120], id[STANDBY_ID_N + 1];
    struct world w;

    (void)state;
    setup(&w, 2, FEDERATION STANDBY);
    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    (void)snprintf(path, sizeof(path), INCIDENTS "/%.8s/ack", id);
    assert_int_equal(request_as(&w, 1, "bob", "POST", path, "")->status, 404);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS + 5 * MS_PER_S, "sms@0 ");
    r = request_as(&w, 1, NULL, "GET", INCIDENTS, "");
    assert_non_null(strstr(r->body.p, id));
    assert_non_null(strstr(r->body.p, "\"state\":\"triggered\""));
    /* An anonymous user cannot acknowledge. */
    assert_int_equal(request_as(&w, 1, NULL, "POST", path, "")->status, 403);
    assert_int_equal(request_as(&w, 1, "bob", "POST", path, "{\"comment\":7}")->status, 400);
    assert_int_equal(request_as(&w, 1, "bob", "PUT", path, "")->status, 405);
    assert_int_equal(request_as(&w, 1, "bob", "POST", path, "{\"comment\":\"on it\"}")->status,
                     200);
    run(&w, 5 * MS_PER_S);
    r = request_as(&w, 0, NULL, "GET", INCIDENTS, "");
    assert_non_null(strstr(r->body.p, "\"acked_by\":\"bob\""));
    assert_paged(&w, 30 * MS_PER_MIN, "");
    /* The ack does not cover an alert that starts firing later. */
    fire(&w, "DiskFull\",\"instance\":\"b", true);
    assert_paged(&w, MS_PER_MIN, "sms@0 ");
    assert_int_equal(request_as(&w, 1, "eve", "POST", path, "")->status, 200);
    assert_paged(&w, 30 * MS_PER_MIN, "");
    /* After the partition, the edge sends the ack to g1 before it grants duty. */
    set_partitioned(&w, false);
    run(&w, 30 * MS_PER_S);
    assert_non_null(w.g[0].journal);
    assert_non_null(strstr(w.g[0].journal, "\"ack_by\":\"eve\""));
    teardown(&w);
}

/* Any host that can reach the cluster port could forge an ack, so peers accept only acks that are
 * signed with their site key. */
static void peers_ignore_an_ack_without_a_valid_signature(void **state)
{
    static const char *const forged[] = {SITE_KEY("a"), SITE_KEY("b")};
    char path[120], id[STANDBY_ID_N + 1];
    struct world w;

    (void)state;
    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    (void)snprintf(path, sizeof(path), INCIDENTS "/%s/ack", id);
    setup_keys(&w, 2, FEDERATION STANDBY, forged);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    run(&w, LAPSE_MS + 5 * MS_PER_S);
    w.pages[0] = '\0';
    assert_int_equal(request_as(&w, 1, "eve", "POST", path, "")->status, 200);
    assert_paged(&w, 5 * MS_PER_MIN, "boss@0 ");
    teardown(&w);
    /* A global node without a cluster secret sends no site key. */
    setup_keys(&w, 2, FEDERATION STANDBY, NULL);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS + 5 * MS_PER_S, "sms@0 ");
    assert_int_equal(request_as(&w, 1, "bob", "POST", path, "")->status, 202);
    assert_paged(&w, 5 * MS_PER_MIN, "boss@0 ");
    teardown(&w);
}

static void note_is_replicated_to_peers_and_the_global_tier(void **state)
{
    const struct driver_reply *r;
    char note[120], show[120], id[STANDBY_ID_N + 1];
    struct world w;

    (void)state;
    setup(&w, 2, FEDERATION STANDBY);
    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    (void)snprintf(note, sizeof(note), INCIDENTS "/%s/note", id);
    (void)snprintf(show, sizeof(show), INCIDENTS "/%s", id);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS + 5 * MS_PER_S, "sms@0 ");
    assert_int_equal(request_as(&w, 1, NULL, "POST", note, "{\"comment\":\"x\"}")->status, 403);
    assert_int_equal(request_as(&w, 1, "bob", "POST", note, "{}")->status, 400);
    assert_int_equal(request_as(&w, 1, "bob", "POST", note, "{\"comment\":\"row 4\"}")->status,
                     200);
    assert_int_equal(request_as(&w, 0, "ann", "POST", note, "{\"comment\":\"new disk\"}")->status,
                     200);
    run(&w, 5 * MS_PER_S);
    for (size_t i = 0; i < 2; i++) {
        r = request_as(&w, i, NULL, "GET", show, "");
        assert_non_null(strstr(r->body.p, "\"who\":\"bob\",\"text\":\"row 4\""));
        assert_non_null(strstr(r->body.p, "\"who\":\"ann\",\"text\":\"new disk\""));
    }
    cluster_net_kill(w.net, 1);
    cluster_net_start(w.net, 1);
    assert_paged(&w, 5 * MS_PER_MIN, "boss@0 "); /* A note does not acknowledge the incident. */
    r = request_as(&w, 1, NULL, "GET", show, "");
    assert_non_null(strstr(r->body.p, "row 4"));
    set_partitioned(&w, false);
    run(&w, 30 * MS_PER_S);
    assert_non_null(strstr(w.g[1].journal, "\"by\":\"ann\""));
    teardown(&w);
}

static void link_with_a_global_id_works_before_the_edge_is_on_standby(void **state UNUSED)
{
    char mirror[100], key[512];
    const char *at;
    struct world w;

    setup(&w, 1, FEDERATION LINKED);
    fire(&w, "DiskFull", true);
    run(&w, 2 * MS_PER_S);
    (void)snprintf(mirror, sizeof(mirror), ",\"next_ms\":60000%s", standby_member());
    send_mirror(&w, mirror);
    run(&w, 3 * MS_PER_S);
    set_partitioned(&w, true);
    assert_paged(&w, 65 * MS_PER_S, "sms@0 ");
    at = strstr(w.last_body, INCIDENT "?key=");
    assert_non_null(at);
    at += strlen(INCIDENT "?key=");
    (void)snprintf(key, sizeof(key), "%.*s", (int)strcspn(at, "\""), at);
    cluster_net_kill(w.net, 0);
    cluster_net_start(w.net, 0);
    run(&w, 2 * MS_PER_S);
    assert_int_equal(request_as(&w, 0, "mia", "POST", INCIDENTS "/" INCIDENT "/ack", "")->status,
                     503);
    assert_int_equal(request_with_key(&w, 0, key, "POST", INCIDENT, "/ack")->status, 202);
    assert_paged(&w, 30 * MS_PER_MIN, "");
    teardown(&w);
}

static void link_in_a_page_acknowledges_at_any_edge(void **state)
{
    char id[STANDBY_ID_N + 1], want[200], key[512];
    const struct driver_reply *r;
    const char *at;
    struct world w;

    (void)state;
    setup(&w, 2, FEDERATION LINKED);
    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS + 5 * MS_PER_S, "sms@0 ");
    (void)snprintf(want, sizeof(want),
                   "\"url\":\"https://fra1.example/act/#/incidents/%s?key=", id);
    at = strstr(w.last_body, want);
    assert_non_null(at);
    at += strlen(want);
    (void)snprintf(key, sizeof(key), "%.*s", (int)strcspn(at, "\""), at);
    r = request_with_key(&w, 1, key, "GET", id, "");
    assert_int_equal(r->status, 200);
    assert_non_null(strstr(r->body.p, "\"alertname\":\"DiskFull\""));
    assert_non_null(strstr(r->body.p, "\"you\":\"ann_b\",\"by_link\":true,\"standby\":true"));
    assert_int_equal(request_with_key(&w, 1, "", "GET", id, "")->status, 403);
    assert_int_equal(
        request_with_key(&w, 1, key, "POST", "0123456789abcdef01234567", "/ack")->status, 403);
    assert_int_equal(request_with_key(&w, 1, key, "POST", id, "/ack")->status, 200);
    assert_paged(&w, 30 * MS_PER_MIN, "");
    r = request_as(&w, 0, NULL, "GET", INCIDENTS, "");
    assert_non_null(strstr(r->body.p, "\"acked_by\":\"ann_b\""));
    key[9] = key[9] == '1' ? '2' : '1';
    for (int n = 0; n < 100; n++)
        assert_int_equal(request_with_key(&w, 1, key, "POST", id, "/ack")->status, 403);
    assert_int_equal(request_with_key(&w, 1, key, "POST", id, "/ack")->status, 429);
    teardown(&w);
}

static void page_to_a_shared_receiver_has_no_link_key(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS + 5 * MS_PER_S, "sms@0 ");
    assert_non_null(strstr(w.last_body, "/#/incidents/"));
    assert_null(strstr(w.last_body, "key="));
    teardown(&w);
}

static int ack_by_id(struct world *w, const char *id)
{
    char path[120];

    (void)snprintf(path, sizeof(path), INCIDENTS "/%s/ack", id);
    return request_as(w, 0, "bob", "POST", path, "")->status;
}

/* bob uses the ID from a page for an earlier incident with the same alert name. */
static void old_page_cannot_acknowledge_a_new_incident(void **state)
{
    char id[STANDBY_ID_N + 1];
    struct world w;

    (void)state;
    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    fire_and_partition(&w, ",\"next_ms\":20000");
    assert_paged(&w, LAPSE_MS, "sms@0 ");
    assert_non_null(strstr(w.last_body, "\"incident\":\"" INCIDENT "\""));
    fire(&w, "DiskFull", false);
    run(&w, 7 * MS_PER_MIN);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
    assert_int_equal(ack_by_id(&w, INCIDENT), 404);
    assert_int_equal(ack_by_id(&w, id), 200);
    teardown(&w);
}

/* A person who was paged may look up the incident before the edge is on standby. */
static void edge_reports_when_standby_will_begin(void **state)
{
    const struct driver_reply *r;
    char show[120], id[STANDBY_ID_N + 1];
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    (void)snprintf(show, sizeof(show), INCIDENTS "/%s", id);
    r = request_as(&w, 0, NULL, "GET", show, "");
    assert_int_equal(r->status, 404);
    assert_non_null(strstr(r->body.p, "use a global node to manage its incidents"));
    assert_non_null(
        strstr(request_as(&w, 0, NULL, "GET", INCIDENTS, "")->body.p, "\"idle\":\"this site"));
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    run(&w, 20 * MS_PER_S);
    r = request_as(&w, 0, NULL, "GET", show, "");
    assert_int_equal(r->status, 503);
    assert_non_null(strstr(r->body.p, "is not on standby yet"));
    assert_non_null(strstr(r->body.p, "\"begins_at\":\"20"));
    assert_non_null(
        strstr(request_as(&w, 0, NULL, "GET", INCIDENTS, "")->body.p, "\"begins_at\":"));
    assert_paged(&w, LAPSE_MS - 15 * MS_PER_S, "sms@0 ");
    r = request_as(&w, 0, NULL, "GET", show, "");
    assert_int_equal(r->status, 200);
    assert_null(strstr(r->body.p, "idle"));
    assert_int_equal(request_as(&w, 0, NULL, "GET", INCIDENTS "/ffffffff", "")->status, 404);
    teardown(&w);
}

/* Links in old pages must keep working, even after the standby steps are removed from the
 * configuration. */
static void incident_survives_removal_of_the_standby_steps(void **state)
{
    char path[80], id[STANDBY_ID_N + 1];
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, MS_PER_MIN, "sms@0 ");
    edge_reconfigure(cluster_net_node(w.net, 0), AM, FEDERATION);
    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    (void)snprintf(path, sizeof(path), INCIDENTS "/%s", id);
    assert_non_null(strstr(request_as(&w, 0, "bob", "GET", path, "")->body.p, "DiskFull"));
    teardown(&w);
}

static void page_history_is_stored_and_sent_to_the_global_tier(void **state)
{
#define PAGED_SMS "\"what\":\"paged\",\"who\":\"sms\",\"text\":\"standby, step 1\""
    const struct driver_reply *r;
    char show[120], id[STANDBY_ID_N + 1];
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    (void)snprintf(show, sizeof(show), INCIDENTS "/%s", id);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS + 5 * MS_PER_S, "sms@0 ");
    w.sms_fails = true;
    assert_paged(&w, 15 * MS_PER_MIN, "boss@0 sms@0 ");
    r = request_as(&w, 0, NULL, "GET", show, "");
    assert_non_null(strstr(r->body.p, PAGED_SMS));
    assert_non_null(strstr(r->body.p, "\"what\":\"page refused\",\"who\":\"sms\""));
    cluster_net_kill(w.net, 0);
    cluster_net_start(w.net, 0);
    run(&w, MS_PER_MIN);
    assert_non_null(strstr(request_as(&w, 0, NULL, "GET", show, "")->body.p, PAGED_SMS));
    set_partitioned(&w, false);
    run(&w, 30 * MS_PER_S);
    assert_non_null(strstr(w.g[0].journal, "\"pages\":[{\"id\":\""));
    assert_non_null(strstr(w.g[0].journal, "\"to\":\"sms\",\"as\":\""));
    teardown(&w);
}

static void a_full_page_log_still_counts_every_page(void **state UNUSED)
{
    const struct standby_incident *i;
    size_t pages = 0;
    struct world w;

    setup(&w, 1, FEDERATION "standby: {steps: [{notify: [{receiver: sms}], delay: 10s}]}\n");
    set_partitioned(&w, true);
    run(&w, LAPSE_MS + 5 * MS_PER_S);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
    for (int n = 1; n < 54; n++)
        assert_paged(&w, 10 * MS_PER_S, "sms@0 ");
    i = TAILQ_FIRST(&edge_standby(edge_of(cluster_net_node(w.net, 0)->engine))->incidents);
    for (size_t n = 0; n < i->page_log.n; n++)
        pages += 1 + i->page_log.v[n].earlier;
    assert_int_equal(i->page_log.n, STANDBY_PAGE_LOG_MAX);
    assert_int_equal(pages, 54);
    teardown(&w);
}

static void a_slow_response_does_not_delay_the_next_step(void **state UNUSED)
{
    struct world w;

    setup(&w, 1, FEDERATION STANDBY);
    set_partitioned(&w, true);
    run(&w, LAPSE_MS + 5 * MS_PER_S);
    w.sms_hangs = true;
    fire(&w, "DiskFull", true);
    run(&w, 9 * MS_PER_S);
    w.sms_hangs = false;
    assert_paged(&w, 289 * MS_PER_S, "sms@0 ");
    assert_paged(&w, 4 * MS_PER_S, "boss@0 ");
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(edge_reports_when_standby_will_begin),
        cmocka_unit_test(incident_survives_removal_of_the_standby_steps),
        cmocka_unit_test(page_history_is_stored_and_sent_to_the_global_tier),
        cmocka_unit_test(ack_at_one_edge_applies_at_all_edges),
        cmocka_unit_test(old_page_cannot_acknowledge_a_new_incident),
        cmocka_unit_test(peers_ignore_an_ack_without_a_valid_signature),
        cmocka_unit_test(note_is_replicated_to_peers_and_the_global_tier),
        cmocka_unit_test(link_in_a_page_acknowledges_at_any_edge),
        cmocka_unit_test(link_with_a_global_id_works_before_the_edge_is_on_standby),
        cmocka_unit_test(page_to_a_shared_receiver_has_no_link_key),
        cmocka_unit_test(a_full_page_log_still_counts_every_page),
        cmocka_unit_test(a_slow_response_does_not_delay_the_next_step),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
