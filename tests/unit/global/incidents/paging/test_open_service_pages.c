/* Tests pages to services that do their own escalation, such as PagerDuty. */
#include "tests/unit/global/incident_world.h"

#define CONFIG_WITH(entry, policy) \
    "receivers:\n" \
    "- {name: service, " entry "}\n" \
    "teams:\n" \
    "- {name: root, escalation_policy: p}\n" \
    "- {name: plat, parent: root, owns: ['team=\"plat\"'], escalation_policy: p}\n" \
    "- {name: db, parent: root, owns: ['team=\"db\"'], escalation_policy: p}\n" \
    "escalation_policies:\n" \
    "- {name: p, steps: [{notify: [{receiver: service}], delay: 10m}], repeat: 9" policy "}\n"
#define CONFIG(entry) CONFIG_WITH(entry, "")
#define CLUSTER \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"

#define BY_TEAM "'SECRET-{{ .Incident.Team }}'"
#define PAGERDUTY "pagerduty_configs: [{routing_key: " BY_TEAM ", url: 'http://pd/'}]"
#define OPSGENIE "opsgenie_configs: [{api_key: " BY_TEAM ", api_url: 'http://og/'}]"
#define VICTOROPS \
    "victorops_configs: [{api_key: k, routing_key: " BY_TEAM ", api_url: 'http://vo/'}]"
#define PUSHOVER(more) "pushover_configs: [{token: t, user_key: " BY_TEAM more "}]"

#define TRIGGER "\"trigger\""
#define RESOLVE "\"resolve\""

/* Strings that identify each kind of request to each service. */
static const struct service_case {
    const char *config, *opens, *acknowledges, *closes, *key;
} services[] = {
    {CONFIG_WITH(PAGERDUTY, ", ack_timeout: 5m"), TRIGGER, "\"acknowledge\"", RESOLVE,
     "\"dedup_key\":\""},
    {CONFIG_WITH(OPSGENIE, ", ack_timeout: 5m"), "\"alias\":", "/acknowledge", "/close",
     "\"alias\":\""},
    {CONFIG_WITH(VICTOROPS, ", ack_timeout: 5m"), "\"CRITICAL\"", "\"ACKNOWLEDGEMENT\"",
     "\"RECOVERY\"", "\"entity_id\":\""},
};

static void run(struct world *w, int64_t ms)
{
    for (; ms > 0; ms -= 10000) {
        grant(w, fra_e1, UUID_A);
        advance(w, min_i64(ms, 10000));
        deliver_all(w);
    }
}

static void setup(struct world *w, const char *config, const char *severity)
{
    world_init_config(w, "g1", config);
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1, .severity = severity);
    deliver_all(w);
}

static bool request_contains(const struct page_sent *s, const char *text)
{
    return strstr(s->url, text) != NULL || strstr(s->body, text) != NULL;
}

static size_t count_requests(const struct world *w, const char *text, const char *other_text)
{
    size_t n = 0;

    VEC_EACH (&w->sent, const struct page_sent, s)
        n += request_contains(s, text) && request_contains(s, other_text);
    return n;
}

/* Returns the number of distinct keys sent, which is how often the service started to escalate. */
static size_t alerts_opened(const struct world *w, const struct service_case *c)
{
    const char *last = "";
    size_t n = 0;

    VEC_EACH (&w->sent, const struct page_sent, s) {
        const char *key = request_contains(s, c->opens) ? strstr(s->body, c->key) : NULL;

        if (key == NULL)
            continue;
        n += strncmp(key, last, strlen(c->key) + DEDUP_KEY_N) != 0;
        last = key;
    }
    return n;
}

static void repeats_leave_the_open_page_alone_for_an_hour(void **state)
{
    (void)state;
    for (const struct service_case *c = services; c < services + ARRAY_SIZE(services); c++) {
        struct world w;

        setup(&w, c->config, NULL);
        run(&w, 25 * MS_PER_MIN);
        world_restart(&w);
        run(&w, 30 * MS_PER_MIN);
        assert_int_equal(alerts_opened(&w, c), 1);
        assert_int_equal(count_requests(&w, c->closes, ""), 0);
        run(&w, 20 * MS_PER_MIN);
        assert_int_equal(alerts_opened(&w, c), 2);
        assert_int_equal(count_requests(&w, c->closes, ""), 1);
        world_clear(&w);
    }
}

static void the_end_of_an_acknowledgement_triggers_again(void **state)
{
    (void)state;
    for (const struct service_case *c = services; c < services + ARRAY_SIZE(services); c++) {
        struct world w;

        setup(&w, c->config, NULL);
        (void)incident_request(&w, newest(&w), "ack", "");
        run(&w, MS_PER_MIN);
        (void)incident_request(&w, newest(&w), "unack", "");
        run(&w, 20000);
        assert_int_equal(alerts_opened(&w, c), 2);
        (void)incident_request(&w, newest(&w), "ack", "");
        run(&w, 5 * MS_PER_MIN + 20000); /* The ack_timeout expires. */
        assert_int_equal(alerts_opened(&w, c), 3);
        assert_int_equal(count_requests(&w, c->acknowledges, ""), 2);
        assert_int_equal(count_requests(&w, c->closes, ""), 2);
        world_clear(&w);
    }
}

static void a_higher_severity_or_a_manual_escalation_triggers_again(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG(PAGERDUTY), "warning");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2);
    run(&w, 15 * MS_PER_MIN);
    assert_int_equal(alerts_opened(&w, &services[0]), 2);
    (void)incident_request(&w, newest(&w), "escalate", "");
    run(&w, 20000);
    assert_int_equal(alerts_opened(&w, &services[0]), 3);
    world_clear(&w);
}

static void a_repeat_to_another_address_is_a_new_page(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG("pagerduty_configs: [{routing_key: 'round-{{ .Incident.Round }}'}]"), NULL);
    run(&w, 11 * MS_PER_MIN);
    assert_int_equal(alerts_opened(&w, &services[0]), 2);
    assert_int_equal(count_requests(&w, RESOLVE, "round-1"), 1);
    world_clear(&w);
}

static void pushover_is_not_repeated_while_an_emergency_message_rings(void **state)
{
    static const struct {
        const char *config;
        size_t messages;
    } cases[] = {
        {CONFIG(PUSHOVER(", retry: 2m")), 1},
        {CONFIG(PUSHOVER(", expire: 25m")), 2},
        {CONFIG(PUSHOVER(", priority: '1'")), 6},
        {CONFIG(PUSHOVER(", retrigger_after: 0s")), 6},
    };

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world w;

        setup(&w, cases[n].config, NULL);
        run(&w, 55 * MS_PER_MIN);
        assert_int_equal(w.sent.n, cases[n].messages);
        world_clear(&w);
    }
}

/* The policy repeats every 10 minutes, and the message would expire after an hour. */
static void pushover_rings_again_after_its_50_retries(void **state)
{
    static const struct {
        const char *config;
        int64_t next_page_min;
    } cases[] = {
        {CONFIG(PUSHOVER(", retry: 30s")), 30},
        {CONFIG(PUSHOVER(", retry: 1s")), 30}, /* Pushover's minimum is 30 seconds. */
        {CONFIG(PUSHOVER(", retry: 45s")), 40},
        {CONFIG(PUSHOVER("")), 50},
    };

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world w;

        setup(&w, cases[n].config, NULL);
        run(&w, (cases[n].next_page_min - 1) * MS_PER_MIN);
        assert_int_equal(count_requests(&w, "priority=2", ""), 1);
        run(&w, 2 * MS_PER_MIN);
        assert_int_equal(count_requests(&w, "priority=2", ""), 2);
        world_clear(&w);
    }
}

static void pushover_rings_again_after_an_acknowledgement_has_ended(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG(PUSHOVER("")), NULL);
    (void)incident_request(&w, newest(&w), "ack", "");
    run(&w, MS_PER_MIN);
    assert_int_equal(count_requests(&w, "cancel_by_tag", ""), 1);
    (void)incident_request(&w, newest(&w), "unack", "");
    run(&w, 20000);
    assert_int_equal(count_requests(&w, "priority=2", ""), 2);
    world_clear(&w);
}

static void follow_ups_go_to_the_address_of_their_page(void **state)
{
    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(services); n += 2) {
        /* Skip Opsgenie, whose key is in a header. */
        const struct service_case *c = &services[n];
        struct world w;

        setup(&w, c->config, NULL);
        world_restart(&w);
        run(&w, MS_PER_MIN);
        (void)incident_request(&w, newest(&w), "reassign", "{\"team\":\"db\"}");
        run(&w, MS_PER_MIN);
        assert_int_equal(count_requests(&w, c->opens, "SECRET-db"), 1);
        assert_int_equal(count_requests(&w, c->closes, "SECRET-plat"), 1);
        assert_int_equal(count_requests(&w, c->closes, "SECRET-db"), 0);
        world_clear(&w);
    }
}

static const char *mirror_of(struct world *w)
{
    return mirror_body(mirror_find(global_of_world(w), STR("g1"), incident_id(newest(w))), w->arena)
        .p;
}

static void the_address_is_replicated_but_hidden_from_edges(void **state)
{
    static const char config[] =
        CONFIG("pagerduty_configs: [{routing_key: 'SECRET-{{ .Status }}'}]") CLUSTER;
    struct relay ab = {0};
    struct world a, b;

    (void)state;
    setup(&a, config, NULL);
    assert_null(strstr(mirror_of(&a), "SECRET"));
    world_init_config(&b, "g2", config);
    heartbeat_with_holder(&b, fra_e1, UUID_A, "g1", "");
    SEND_ALERT(&b, fra_e1, UUID_A, .seq = 1);
    for (int n = 0; n < 3; n++)
        relay(&ab, &a, &b, fra_e1, UUID_A);
    run(&b, 15 * MS_PER_MIN);
    assert_int_equal(count_requests(&b, TRIGGER, ""), 1);
    assert_int_equal(count_requests(&b, RESOLVE, ""), 0);
    SEND_ALERT(&b, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    run(&b, 30000);
    assert_int_equal(count_requests(&b, RESOLVE, "SECRET-firing"), 1);
    world_clear(&a);
    world_clear(&b);
}

static void without_a_cluster_secret_the_address_stays_out_of_the_mirror(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG(PAGERDUTY));
    node_config(global_of_world(&w))->secret = STR_EMPTY;
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    assert_non_null(strstr(mirror_of(&w), "pagerduty[0]"));
    assert_null(strstr(mirror_of(&w), "SECRET"));
    world_restart(&w);
    (void)incident_request(&w, newest(&w), "reassign", "{\"team\":\"db\"}");
    run(&w, MS_PER_MIN);
    assert_int_equal(count_requests(&w, RESOLVE, "SECRET-plat"), 1);
    world_clear(&w);
}

#define FIXED(key) CONFIG("pagerduty_configs: [{routing_key: " key ", url: 'http://pd/'}]")

static void follow_ups_go_to_both_keys_after_a_fixed_key_has_changed(void **state)
{
    static const int old_key_status[] = {202, 400, 500};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(old_key_status); n++) {
        struct world w;

        setup(&w, FIXED("SECRET-old"), NULL);
        assert_null(strstr(mirror_of(&w), "SECRET"));
        w.config_text = FIXED("SECRET-new");
        world_restart(&w);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
        for (int second = 0; second < 240; second++) {
            advance_with_duty(&w, fra_e1, UUID_A, MS_PER_S);
            for (size_t k = 0; k < w.sent.n; k++) {
                if (!w.sent.v[k].done)
                    deliver(&w, k, SEND_ANSWERED,
                            request_contains(&w.sent.v[k], "SECRET-old") ? old_key_status[n] : 202);
            }
        }
        assert_true(count_requests(&w, RESOLVE, "SECRET-old") >= 1);
        assert_int_equal(count_requests(&w, RESOLVE, "SECRET-new"), 1);
        assert_answer(&w, web(&w, "GET", "/metrics", "", ""), 200,
                      "tocsin_global_paged_not_told_total 0\n");
        world_clear(&w);
    }
}

static void a_repeat_after_a_key_change_resolves_the_old_page(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FIXED("SECRET-old"), NULL);
    w.config_text = FIXED("SECRET-new");
    world_restart(&w);
    run(&w, 11 * MS_PER_MIN);
    assert_int_equal(alerts_opened(&w, &services[0]), 2);
    assert_int_equal(count_requests(&w, TRIGGER, "SECRET-new"), 1);
    assert_int_equal(count_requests(&w, RESOLVE, "SECRET-old"), 1);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(repeats_leave_the_open_page_alone_for_an_hour),
        cmocka_unit_test(the_end_of_an_acknowledgement_triggers_again),
        cmocka_unit_test(a_higher_severity_or_a_manual_escalation_triggers_again),
        cmocka_unit_test(a_repeat_to_another_address_is_a_new_page),
        cmocka_unit_test(pushover_is_not_repeated_while_an_emergency_message_rings),
        cmocka_unit_test(pushover_rings_again_after_its_50_retries),
        cmocka_unit_test(pushover_rings_again_after_an_acknowledgement_has_ended),
        cmocka_unit_test(follow_ups_go_to_the_address_of_their_page),
        cmocka_unit_test(the_address_is_replicated_but_hidden_from_edges),
        cmocka_unit_test(without_a_cluster_secret_the_address_stays_out_of_the_mirror),
        cmocka_unit_test(follow_ups_go_to_both_keys_after_a_fixed_key_has_changed),
        cmocka_unit_test(a_repeat_after_a_key_change_resolves_the_old_page),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
