/* Tests that standby pages and digests say which hosts they are about. */
#include "tests/unit/edge/standby_hosts.h"

#define TEXTS(digest) \
    FEDERATION "receivers:\n- name: phone\n  digest: " digest "\n" \
               "  webhook_configs:\n  - url: 'http://sms.example/'\n" \
               "    payload: {text: '{{ template \"twilio.default.text\" . }}'}\n" \
               "standby: {steps: [{notify: [{receiver: phone}], delay: 5m}]}\n"

static void fire_since(struct world *w, const char *name, const char *host, const char *time)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str body = arena_fmt(
        a,
        "[{\"labels\":{\"alertname\":\"%s\",\"instance\":\"%s\",\"severity\":\"critical\"},"
        "\"annotations\":{\"summary\":\"Failing\"},"
        "\"startsAt\":\"2025-12-31T%s:00Z\",\"endsAt\":\"2027-01-01T00:00:00Z\"}]",
        name, host, time);

    for (size_t i = 0; i < w->n; i++)
        (void)driver_request(cluster_net_node(w->net, i), "POST", "/api/v2/alerts", "", body.p);
    run(w, 5 * MS_PER_S);
}

static void a_page_says_which_alerts_are_new(void **state UNUSED)
{
    struct world w;

    start_standby(&w, TEXTS("false"));
    fire_since(&w, "DiskFull", "db1", "22:00");
    assert_contains(w.last_body, "DiskFull at fra1\\nFailing (db1)\\n");
    act(&w, "ack", "");
    run(&w, 10 * MS_PER_S);
    fire_since(&w, "DiskFull", "db2", "23:10");
    run(&w, 40 * MS_PER_S);
    assert_contains(w.last_body, "New since 31 Dec 23:10 UTC: db2\\n1 earlier alert is still");
    teardown(&w);
}

static void a_digest_names_the_hosts_of_each_incident(void **state UNUSED)
{
    struct world w;

    start_standby(&w, TEXTS("true"));
    fire_since(&w, "First", "db1", "22:00");
    fire_since(&w, "Slow", "db2", "22:01");
    fire_since(&w, "Down", "db3", "22:02");
    fire_since(&w, "Down", "db4", "22:03");
    run(&w, MS_PER_MIN);
    assert_contains(w.last_body,
                    "The site is cut off.\\n- Slow (db2) at fra1\\n- Down (db3, db4) at fra1\\n"
                    "Still unacknowledged: First (db1)");
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_page_says_which_alerts_are_new),
        cmocka_unit_test(a_digest_names_the_hosts_of_each_incident),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
