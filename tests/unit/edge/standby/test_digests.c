/* Tests digests and bulk actions at the edges of a site on standby. */
#include "tests/lib/edge_setup.h"
#include "tests/unit/edge/standby_world.h"

#include "common/core/notify/digest.h"

#define DIGESTS \
    "receivers:\n- name: phone\n  digest: true\n" \
    "  webhook_configs: [{url: 'http://sms.example/', send_acknowledged: true}]\n" \
    "standby:\n  steps:\n" \
    "  - {notify: [{receiver: phone}], delay: 5m}\n" \
    "  - {notify: [{receiver: boss}], delay: 10m}\n"

/* Puts two edges on standby, and fires five alerts a second apart. Only the first is paged yet. */
static void start_storm(struct world *w)
{
    static const char *const names[] = {"A", "B", "C", "D", "E"};

    setup(w, 2, FEDERATION DIGESTS);
    set_partitioned(w, true);
    run(w, LAPSE_MS + 5 * MS_PER_S);
    for (size_t n = 0; n < ARRAY_SIZE(names); n++) {
        fire(w, names[n], true);
        run(w, MS_PER_S);
    }
    assert_paged(w, 30 * MS_PER_S, "sms@0 ");
}

static void digest_path(const struct world *w, const char *suffix, char ret[64])
{
    static const char before[] = "\"tocsin\":{\"incident\":\"";
    const char *at = strstr(w->last_body, before);

    assert_non_null(at);
    (void)snprintf(ret, 64, "/api/v1/digests/%.*s%s", DIGEST_ID_N, at + strlen(before), suffix);
}

static void one_edge_sends_the_digest_and_its_peer_acknowledges_it(void **state)
{
    struct world w;
    char path[64];

    (void)state;
    start_storm(&w);
    assert_paged(&w, 60 * MS_PER_S, "sms@0 ");
    assert_contains(w.last_body, "\"count\":4");
    digest_path(&w, "/ack", path);
    assert_int_equal(request_as(&w, 1, NULL, "POST", path, "")->status, 403);
    assert_contains(request_as(&w, 1, "bob", "POST", path, "")->body.p, "\"acknowledged\":5,");
    assert_paged(&w, 5 * MS_PER_MIN, ""); /* The answer also covers the first page. */
    assert_string_equal(w.followups, "sms@0:acknowledged ");
    teardown(&w);
}

static void the_confirmation_counts_an_alert_that_joined_after_the_digest(void **state UNUSED)
{
    struct world w;
    char path[64];

    start_storm(&w);
    assert_paged(&w, 60 * MS_PER_S, "sms@0 ");
    digest_path(&w, "/ack", path);
    fire(&w, "B\",\"instance\":\"db2", true);
    run(&w, 2 * MS_PER_S);
    assert_contains(request_as(&w, 0, "bob", "POST", path, "")->body.p,
                    "1 alert is still unacknowledged.");
    teardown(&w);
}

static void the_peer_sends_the_queued_pages_of_a_failed_edge(void **state)
{
    struct world w;

    (void)state;
    start_storm(&w);
    cluster_net_kill(w.net, 0);
    w.down[0] = true;
    assert_paged(&w, 60 * MS_PER_S, "sms@1 ");
    assert_contains(w.last_body, "4 incidents: ");
    assert_paged(&w, 60 * MS_PER_S, "");
    teardown(&w);
}

static void a_bulk_acknowledgement_cancels_the_queued_pages(void **state)
{
#define ACK(more) "{\"act\":\"ack\",\"matchers\":[\"alertname=~[A-D]\"]" more "}"
    struct world w;

    (void)state;
    start_storm(&w);
    assert_contains(
        request_as(&w, 1, "bob", "POST", INCIDENTS "/acts", ACK(",\"dry_run\":true"))->body.p,
        "\"matching\":4");
    assert_int_equal(
        request_as(&w, 1, "bob", "POST", INCIDENTS "/acts", ACK(",\"most\":3"))->status, 409);
    assert_int_equal(request_as(&w, 1, NULL, "POST", INCIDENTS "/acts", ACK(""))->status, 403);
    assert_int_equal(request_as(&w, 1, "bob", "POST", INCIDENTS "/acts",
                                "{\"act\":\"resolve\",\"matchers\":[\"alertname=A\"]}")
                         ->status,
                     405);
    assert_int_equal(request_as(&w, 1, "bob", "POST", INCIDENTS "/acts", ACK(""))->status, 200);
    assert_paged(&w, 30 * MS_PER_S, "sms@0 ");
    assert_contains(w.last_body, "\"alertname\":\"E\"");
    assert_null(strstr(w.last_body, "\"digest\":{"));
    teardown(&w);
}

static void a_digest_names_new_incidents_first(void **state UNUSED)
{
    struct world w;
    char more[128];

    setup(&w, 1, FEDERATION DIGESTS);
    fire(&w, "DiskFull", true);
    run(&w, 2 * MS_PER_S);
    (void)snprintf(more, sizeof(more), ",\"next_ms\":90000%s", standby_member());
    send_mirror(&w, more);
    run(&w, 3 * MS_PER_S);
    set_partitioned(&w, true);
    run(&w, 70 * MS_PER_S);
    fire(&w, "First", true);
    assert_paged(&w, 40 * MS_PER_S, "sms@0 ");
    fire(&w, "New", true);
    assert_paged(&w, 30 * MS_PER_S, "sms@0 ");
    assert_contains(w.last_body, "2 incidents: New, DiskFull");
    teardown(&w);
}

static void a_digest_is_complete_if_the_first_page_was_already_answered(void **state UNUSED)
{
    struct world w;
    char path[64];

    start_storm(&w);
    (void)request_as(&w, 0, "bob", "POST", INCIDENTS "/acts",
                     "{\"act\":\"ack\",\"matchers\":[\"alertname=A\"]}");
    assert_paged(&w, 60 * MS_PER_S, "sms@0 ");
    digest_path(&w, "/ack", path);
    assert_contains(request_as(&w, 1, "bob", "POST", path, "")->body.p, "\"missing\":0");
    teardown(&w);
}

static void a_digest_answers_a_second_host_during_its_gap(void **state UNUSED)
{
    static const char second[] = "A\",\"instance\":\"b";
    struct world w;
    char path[64];

    start_storm(&w);
    (void)request_as(&w, 0, "bob", "POST", INCIDENTS "/acts",
                     "{\"act\":\"ack\",\"matchers\":[\"alertname=A\"]}");
    fire(&w, second, true);
    for (int n = 0; n < 1000 && w.pages[0] == '\0'; n++)
        run(&w, 100);
    digest_path(&w, "/ack", path);
    fire(&w, second, false);
    assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
    assert_contains(request_as(&w, 0, "bob", "POST", path, "")->body.p,
                    "\"already_acknowledged\":0");
    fire(&w, second, true);
    assert_paged(&w, 10 * MS_PER_MIN, "");
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_edge_sends_the_digest_and_its_peer_acknowledges_it),
        cmocka_unit_test(the_confirmation_counts_an_alert_that_joined_after_the_digest),
        cmocka_unit_test(the_peer_sends_the_queued_pages_of_a_failed_edge),
        cmocka_unit_test(a_bulk_acknowledgement_cancels_the_queued_pages),
        cmocka_unit_test(a_digest_names_new_incidents_first),
        cmocka_unit_test(a_digest_is_complete_if_the_first_page_was_already_answered),
        cmocka_unit_test(a_digest_answers_a_second_host_during_its_gap),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
