/* Tests pages from an edge on standby to a service that does its own escalation, such as
 * PagerDuty. */
#include "tests/unit/edge/standby_world.h"

#include "common/base/hash.h"

#define RECEIVER \
    "receivers:\n" \
    "- name: pd\n" \
    "  pagerduty_configs: [{routing_key: 'key-{{ .Status }}', url: 'http://pd.example/'}]\n"
#define PAGERDUTY \
    RECEIVER \
    "standby: {steps: [{notify: [{receiver: pd}], delay: 2m}]}\n"
#define KEY_FIELD "\"dedup_key\":\""

/* The events that PagerDuty has received, such as "trigger:1 resolve:1 ". Each number identifies a
 * dedup key. */
struct service {
    char keys[8][33];
    size_t keys_n;
    char events[400];
};

static void receive(struct service *pd, const char *body)
{
    const char *key = strstr(body, KEY_FIELD) + strlen(KEY_FIELD);
    const char *action = strstr(body, "\"event_action\":\"") + strlen("\"event_action\":\"");
    size_t n = 0, length = strlen(pd->events);

    assert_non_null(strstr(body, "\"routing_key\":\"key-firing\""));
    while (n < pd->keys_n && strncmp(pd->keys[n], key, 32) != 0)
        n++;
    assert_true(n < ARRAY_SIZE(pd->keys));
    if (n == pd->keys_n)
        (void)snprintf(pd->keys[pd->keys_n++], 33, "%s", key);
    (void)snprintf(pd->events + length, sizeof(pd->events) - length, "%.*s:%zu ",
                   (int)strcspn(action, "\""), action, n + 1);
}

static void expect_events(struct world *w, struct service *pd, int64_t ms, const char *events)
{
    const struct driver_send *s;

    /* Stop run() from answering the requests, because this function does that. */
    w->sms_hangs = true;
    for (; ms > 0; ms -= MS_PER_S) {
        run(w, MS_PER_S);
        while ((s = driver_open_send(cluster_net_node(w->net, 0), 0)) != NULL) {
            if (strstr(s->url.p, "pd.example") != NULL)
                receive(pd, s->body.p);
            driver_deliver(cluster_net_node(w->net, 0), s->id, 200);
        }
    }
    assert_string_equal(pd->events, events);
    pd->events[0] = '\0';
}

static void post_action(struct world *w, const char *action)
{
    char path[80], id[STANDBY_ID_N + 1];

    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    (void)snprintf(path, sizeof(path), INCIDENTS "/%s/%s", id, action);
    assert_int_equal(request_as(w, 0, "bob", "POST", path, "{\"user\":\"\"}")->status, 200);
}

static void start_and_page(struct world *w, struct service *pd)
{
    setup(w, 1, FEDERATION PAGERDUTY);
    set_partitioned(w, true);
    fire(w, "DiskFull", true);
    expect_events(w, pd, MS_PER_MIN, "trigger:1 ");
}

static void repeats_and_follow_ups_use_the_open_page(void **state)
{
    struct service pd = {0};
    struct world w;

    (void)state;
    start_and_page(&w, &pd);
    expect_events(&w, &pd, 2 * MS_PER_MIN, "trigger:1 ");
    cluster_net_kill(w.net, 0);
    cluster_net_start(w.net, 0);
    expect_events(&w, &pd, 2 * MS_PER_MIN, "trigger:1 ");
    fire(&w, "DiskFull", false);
    expect_events(&w, &pd, 30 * MS_PER_S, "resolve:1 ");
    fire(&w, "DiskFull", true);
    expect_events(&w, &pd, 10 * MS_PER_S, "trigger:2 ");
    teardown(&w);
}

static void service_follows_an_acknowledged_incident_that_reopens(void **state)
{
    struct service pd = {0};
    struct world w;

    (void)state;
    start_and_page(&w, &pd);
    post_action(&w, "ack");
    expect_events(&w, &pd, 10 * MS_PER_S, "acknowledge:1 ");
    fire(&w, "DiskFull", false);
    expect_events(&w, &pd, 30 * MS_PER_S, "resolve:1 ");
    fire(&w, "DiskFull", true);
    expect_events(&w, &pd, 20 * MS_PER_S, "trigger:2 ");
    teardown(&w);
}

static void acknowledgement_that_times_out_triggers_again(void **state)
{
    struct service pd = {0};
    struct world w;

    (void)state;
    setup(&w, 1,
          FEDERATION RECEIVER "standby:\n"
                              "  ack_timeout: 5m\n"
                              "  steps: [{notify: [{receiver: sms}], delay: 3m}, {notify: "
                              "[{receiver: pd}], delay: 1h}]\n");
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    expect_events(&w, &pd, 4 * MS_PER_MIN, "trigger:1 ");
    post_action(&w, "ack");
    expect_events(&w, &pd, 5 * MS_PER_MIN + 20 * MS_PER_S, "acknowledge:1 ");
    expect_events(&w, &pd, 3 * MS_PER_MIN, "trigger:2 resolve:1 ");

    /* An acknowledgement that has timed out does not apply to the reopened alert. */
    post_action(&w, "ack");
    expect_events(&w, &pd, 5 * MS_PER_MIN + 20 * MS_PER_S, "acknowledge:2 ");
    fire(&w, "DiskFull", false);
    expect_events(&w, &pd, 30 * MS_PER_S, "resolve:2 ");
    fire(&w, "DiskFull", true);
    expect_events(&w, &pd, 30 * MS_PER_S, "trigger:2 ");
    teardown(&w);
}

static void page_record_contains_the_dedup_key(void **state)
{
    char id[STANDBY_ID_N + 1];
    const struct standby_incident *i;
    struct service pd = {0};
    struct world w;

    (void)state;
    start_and_page(&w, &pd);
    expect_events(&w, &pd, 2 * MS_PER_MIN, "trigger:1 ");
    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    i = standby_find(edge_standby(edge_of(cluster_net_node(w.net, 0)->engine)), str_from(id));
    assert_int_equal(i->page_log.n, 2);
    assert_memory_equal(i->page_log.v[0].id, pd.keys[0], 16);
    assert_string_not_equal(i->page_log.v[1].id, i->page_log.v[0].id);
    teardown(&w);
}

/* Makes g1 report that a user forcibly resolved DiskFull ago_ms ago. starts_wall_ms identifies the
 * firing that was resolved. */
static void force_resolve(struct world *w, int64_t starts_wall_ms, int64_t ago_ms)
{
    const struct label labels[] = {{STR("alertname"), STR("DiskFull")},
                                   {STR("severity"), STR("critical")}};
    uint64_t fp = labels_fingerprint((struct labels){labels, ARRAY_SIZE(labels)});
    char text[200];

    (void)snprintf(text, sizeof(text),
                   ",\"state\":\"resolved\",\"forced\":true,\"resolved_at_ms\":%ld,"
                   "\"forced_alerts\":[\"%016lx\"]",
                   cluster_net_node(w->net, 0)->now.wall_ms - ago_ms,
                   fnv1a_64(standby_firing_id(fp, starts_wall_ms), "fra1", 4));
    send_mirror(w, text);
}

static void forced_resolve_closes_the_page(void **state)
{
    const int64_t starts_wall_ms = 1767139200000; /* the startsAt that fire() sends */
    struct service pd = {0};
    struct world w;

    (void)state;
    start_and_page(&w, &pd);
    set_partitioned(&w, false);
    expect_events(&w, &pd, MS_PER_MIN, "");
    force_resolve(&w, starts_wall_ms - 1, 0); /* A resolve of a different firing is ignored. */
    expect_events(&w, &pd, 30 * MS_PER_S, "");
    /* A resolve from before the page is ignored. */
    force_resolve(&w, starts_wall_ms, 10 * MS_PER_MIN);
    expect_events(&w, &pd, 30 * MS_PER_S, "");
    force_resolve(&w, starts_wall_ms, 0);
    expect_events(&w, &pd, 30 * MS_PER_S, "resolve:1 ");
    expect_events(&w, &pd, 2 * MS_PER_MIN, "");
    fire(&w, "DiskFull", false);
    expect_events(&w, &pd, MS_PER_MIN, "");
    teardown(&w);
}

static void a_repeat_after_retrigger_after_opens_a_new_page(void **state UNUSED)
{
    struct service pd = {0};
    struct world w;

    setup(&w, 1,
          FEDERATION
          "receivers:\n- name: pd\n  pagerduty_configs:\n"
          "  - {routing_key: key-firing, url: 'http://pd.example/', retrigger_after: 3m}\n"
          "standby: {steps: [{notify: [{receiver: pd}], delay: 2m}]}\n");
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    expect_events(&w, &pd, 3 * MS_PER_MIN, "trigger:1 trigger:1 ");
    expect_events(&w, &pd, 2 * MS_PER_MIN, "trigger:2 resolve:1 ");
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(acknowledgement_that_times_out_triggers_again),
        cmocka_unit_test(repeats_and_follow_ups_use_the_open_page),
        cmocka_unit_test(service_follows_an_acknowledged_incident_that_reopens),
        cmocka_unit_test(page_record_contains_the_dedup_key),
        cmocka_unit_test(forced_resolve_closes_the_page),
        cmocka_unit_test(a_repeat_after_retrigger_after_opens_a_new_page),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
