/* Tests how edges accept, share and use rosters. */
#include "tests/unit/edge/standby_world.h"

#include "edge/core/standby/roster/stored_roster.h"

#define PHONE "+491715550100"
#define STEPS \
    "receivers: [{name: text, digest: false, webhook_configs: [{url: 'http://sms/{{ .User.phone " \
    "}}'}]}]\n" \
    "standby:\n  steps:\n" \
    "  - {notify: [{schedule: site, receiver: text}], delay: 1m}\n" \
    "  - {notify: [{receiver: boss}], delay: 1m}\n"
#define ROSTER(site, until_ms, shifts) \
    "{'site':'" site "','users':[{'name':'ann','contacts':{'phone':'" PHONE "'}},{'name':'bob'}]," \
    "'schedules':[{'name':'site','until_ms':" until_ms ",'shifts':" shifts "}]}"
#define FUTURE "4000000000000"

/* Sends the first edge a roster that is written with single quotes. */
static void send_roster(struct world *w, const char *text)
{
    struct buf b CLEARED = BUF_EMPTY;

    buf_add_str(&b, STR(SITE_KEY("a") ",\"roster_at_ms\":1,\"roster\":\""));
    for (const char *c = text; *c != '\0'; c++)
        buf_add_str(&b, *c == '\'' ? STR("\\\"") : (struct str){c, 1});
    buf_add_char(&b, '"');
    free(w->g[0].mirrors);
    w->g[0].mirrors = xstrndup(b.p, b.n);
    w->g[0].mirrors_upto++;
    run(w, 10 * MS_PER_S);
}

static void assert_first_page(struct world *w, const char *want)
{
    set_partitioned(w, true);
    run(w, LAPSE_MS + 10 * MS_PER_S);
    fire(w, "DiskFull", true);
    assert_paged(w, MS_PER_S, want);
}

static void standby_fails_open_without_a_delay(void **state UNUSED)
{
    static const char *const cases[][2] = {
        {ROSTER("fra1", FUTURE, "[[0,'bob','ann']]"), "sms@0 "},
        {ROSTER("fra1", FUTURE, "[[0,'bob']]"), "boss@0 "},           /* Bob has no phone. */
        {ROSTER("fra1", FUTURE, "[[0,'ann'],[5]]"), "boss@0 "},       /* A gap. */
        {ROSTER("fra1", "9", "[[0,'bob'],[2,'ann'],[5]]"), "sms@0 "}, /* Expired. */
        {ROSTER("ams1", FUTURE, "[[0,'ann']]"), "boss@0 "},
    };
    struct world w;

    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        setup(&w, 1, FEDERATION STEPS);
        send_roster(&w, cases[n][0]);
        assert_first_page(&w, cases[n][1]);
        assert_paged(&w, 55 * MS_PER_S, "");
        assert_paged(&w, 10 * MS_PER_S, "boss@0 ");
        teardown(&w);
    }
}

static void a_malformed_roster_leaves_the_stored_one(void **state UNUSED)
{
    struct world w;

    setup(&w, 1, FEDERATION STEPS);
    send_roster(&w, ROSTER("fra1", FUTURE, "[[0,'ann']]"));
    send_roster(&w, ROSTER("fra1", FUTURE, "[[5],[0]]"));
    assert_first_page(&w, "sms@0 ");
    fire(&w, "DiskFull", false);
    run(&w, 6 * MS_PER_MIN);
    assert_string_equal(w.followups, "sms@0:resolved ");
    teardown(&w);
}

static void only_a_peer_with_the_site_key_can_read_the_roster(void **state UNUSED)
{
    static const char *const keys[] = {SITE_KEY("a"), SITE_KEY("a"), SITE_KEY("b")};
    struct world w;

    setup_keys(&w, 3, FEDERATION STEPS, keys);
    cluster_net_hold(w.net, 0, PHONE);
    send_roster(&w, ROSTER("fra1", FUTURE, "[[0,'ann']]"));
    assert_int_equal(cluster_net_held(w.net), 0);
    assert_non_null(edge_roster((struct edge *)cluster_net_node(w.net, 1)->engine));
    assert_null(edge_roster((struct edge *)cluster_net_node(w.net, 2)->engine));
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(standby_fails_open_without_a_delay),
        cmocka_unit_test(a_malformed_roster_leaves_the_stored_one),
        cmocka_unit_test(only_a_peer_with_the_site_key_can_read_the_roster),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
