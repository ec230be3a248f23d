/* Tests inhibition across sites. The edge of fra1 and the edge of ams1 both grant paging duty. */
#include "tests/unit/global/cluster_pair.h"
#include "tests/unit/global/phone_world.h"

#include "global/core/incidents/inhibition/inhibition.h"
#include "global/core/incidents/inhibition/rule_index.h"
#include "global/core/incidents/inhibition/source_state.h"
#include "global/core/incidents/record/system_alert.h"

#define RULE(source, target, more) \
    "{source_matchers: ['alertname=~\"" source "\"'], target_matchers: ['alertname=~\"" target \
    "\"']" more "}"
#define CONFIG_WITH(rules, team_rules) \
    PHONE_RECEIVERS \
    "- {name: pager, webhook_configs: [{url: 'http://pager/', send_resolved: false}]}\n" \
    "- {name: chat, slack_configs: [{api_url: 'http://chat/', channel: c}]}\n" \
    "users: [{name: ann, contacts: {phone: '+491711'}, notify: [{receiver: sms}]}]\n" \
    "escalation_policies:\n" \
    "- {name: repeats, steps: [{notify: [{role: primary}], delay: 2m}], ack_timeout: 10m}\n" \
    "- name: stops\n" \
    "  steps: [{notify: [{role: primary}], delay: 2m}]\n" \
    "  repeat: 1\n" \
    "  on_exhausted: stop\n" \
    "teams:\n" \
    "- {name: root, escalation_policy: repeats, roles: {primary: pager}}\n" \
    "- {name: plat, owns: ['team=~\"plat|db\"'], inhibit_rules: [" team_rules "]}\n" \
    "- {name: db, parent: plat, owns: ['team=\"db\"']}\n" \
    "- {name: stops, owns: ['team=\"stops\"'], escalation_policy: stops}\n" \
    "- {name: phone, owns: ['team=\"phone\"'], roles: {primary: ann}}\n" \
    "- {name: chat, owns: ['team=\"chat\"'], roles: {primary: chat}}\n" \
    "inhibit_rules: [" rules "]\n"
#define CONFIG(rules) CONFIG_WITH(rules, "")
#define BASIC CONFIG(RULE("Source", "Target.*", ", name: backbone"))
#define TWO_NODES \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"

struct alert {
    const char *name, *team, *target_site, *instance, *suppressed;
    bool resolved;
};

static uint64_t last_seq[2];

static void add_row(struct buf *b, uint64_t seq, struct alert a)
{
    struct buf labels CLEARED = BUF_EMPTY;

    buf_add_fmt(&labels, "\"alertname\":\"%s\",\"severity\":\"critical\",\"team\":\"%s\"", a.name,
                a.team != NULL ? a.team : "other");
    if (a.instance != NULL)
        buf_add_fmt(&labels, ",\"instance\":\"%s\"", a.instance);
    if (a.target_site != NULL)
        buf_add_fmt(&labels, ",\"target_site\":\"%s\"", a.target_site);
    buf_add_fmt(b,
                "%s{\"seq\":%lu,\"kind\":\"episode\",\"fp\":\"%016lx\",\"episode\":1,"
                "\"state\":\"%s\",\"reason\":\"%s\",\"suppressed\":\"%s\",\"labels\":{%s},"
                "\"annotations\":{},\"starts_at_ms\":1,\"ends_at_ms\":%d,\"first_seen_ms\":1,"
                "\"transitions\":1}",
                b->n > 0 ? "," : "", seq, xxh64(labels.p, labels.n, 0),
                a.resolved ? "resolved" : "firing", a.resolved ? "explicit" : "open",
                a.suppressed != NULL ? a.suppressed : "", labels.p, a.resolved ? 2 : 0);
}

/* Sends the alerts in one batch to each of the nodes. */
static void send_batch(struct world *nodes, size_t nodes_n, bool from_ams, const struct alert *v,
                       size_t n)
{
    struct buf rows CLEARED = BUF_EMPTY;
    uint64_t from = last_seq[from_ams] + 1;

    for (size_t i = 0; i < n; i++)
        add_row(&rows, ++last_seq[from_ams], v[i]);
    for (struct world *w = nodes; w < nodes + nodes_n; w++) {
        (void)world_batch(w, from_ams ? ams_e1 : fra_e1, from_ams ? UUID_B : UUID_A, 1, "backlog",
                          false, from, last_seq[from_ams], rows.p, "");
        advance(w, 0);
    }
}

#define SEND(nodes, nodes_n, from_ams, ...) \
    send_batch(nodes, nodes_n, from_ams, (struct alert[]){__VA_ARGS__}, \
               sizeof((struct alert[]){__VA_ARGS__}) / sizeof(struct alert))
#define FRA(w, ...) SEND(w, 1, false, __VA_ARGS__)
#define AMS(w, ...) SEND(w, 1, true, __VA_ARGS__)

static void grant_both(struct world *w)
{
    grant_with_high(w, fra_e1, UUID_A, last_seq[0]);
    grant_with_high(w, ams_e1, UUID_B, last_seq[1]);
}

static void setup(struct world *w, const char *config)
{
    last_seq[0] = last_seq[1] = 0;
    world_init_config(w, "g1", config);
    grant_both(w);
}

static void accept_pages(struct world *w)
{
    deliver_all(w);
    advance(w, 0);
}

static void run(struct world *w, int64_t ms)
{
    for (; ms > 0; ms -= 5000) {
        grant_both(w);
        advance(w, min_i64(ms, 5000));
        accept_pages(w);
    }
}

static void reload(struct world *w, const char *config)
{
    struct engine_input in = {.kind = ENGINE_CONFIG};

    w->config_text = config;
    in.global_config = world_config(w);
    world_step(w, &in);
    advance(w, 0);
}

static struct incident *named(struct world *w, const char *title)
{
    struct incident *i = newest(w);

    while (i != NULL && strcmp(i->title, title) != 0)
        i = incident_prev(i);
    assert_non_null(i);
    return i;
}

static size_t pages(struct world *w, const char *title)
{
    const char *id = named(w, title)->id;
    size_t n = 0;

    VEC_EACH (&w->sent, const struct page_sent, p)
        n += strstr(p->body, id) != NULL;
    return n;
}

static size_t entries(struct world *w, const char *title, const char *what)
{
    size_t n = 0;

    VEC_EACH (&named(w, title)->timeline, const struct timeline_entry, e)
        n += str_eq_c(timeline_read_entry(e).what, what);
    return n;
}

static uint64_t inhibited(struct world *w)
{
    return world_metric(w, "tocsin_global_incidents_inhibited");
}

static void setup_inhibited(struct world *w, const char *source_team)
{
    setup(w, BASIC);
    FRA(w, {"Source", source_team});
    accept_pages(w);
    AMS(w, {"Target"});
    assert_int_equal(inhibited(w), 1);
    assert_int_equal(pages(w, "Target"), 0);
}

static void assert_released(struct world *w)
{
    advance(w, 0);
    assert_int_equal(pages(w, "Target"), 1);
    assert_int_equal(inhibited(w), 0);
    assert_int_equal(entries(w, "Target", "inhibited"), 1);
    assert_int_equal(entries(w, "Target", "uninhibited"), 1);
    world_clear(w);
}

static void assert_released_after_a_minute(struct world *w)
{
    run(w, INHIBITION_LINGER_MS - MS_PER_S);
    assert_int_equal(pages(w, "Target"), 0);
    run(w, MS_PER_S);
    assert_released(w);
}

/* ---- the source condition ---- */

static void an_inhibition_outlasts_rounds_acks_reloads_and_restarts(void **state UNUSED)
{
    struct world w;

    setup_inhibited(&w, NULL);
    run(&w, 5 * MS_PER_MIN);
    assert_int_equal(pages(&w, "Source"), 3);
    reload(&w, BASIC);
    world_restart(&w);
    run(&w, MS_PER_MIN);
    (void)incident_request(&w, named(&w, "Source"), "ack", "");
    run(&w, 11 * MS_PER_MIN);
    assert_false(incident_acked(named(&w, "Source")));
    assert_int_equal(pages(&w, "Target"), 0);
    assert_answer(&w, incident_request(&w, named(&w, "Target"), "", ""), 200,
                  "(Source) under rule backbone");
    FRA(&w, {"Source", .resolved = true});
    world_restart(&w);
    assert_released_after_a_minute(&w);
}

static void a_silenced_source_releases_its_target(void **state UNUSED)
{
    struct world w;

    setup_inhibited(&w, NULL);
    FRA(&w, {"Source", .suppressed = "silence:1"});
    assert_released(&w);
}

static void a_source_that_another_edge_resolved_releases_its_target(void **state UNUSED)
{
    struct buf firing CLEARED = BUF_EMPTY, resolved CLEARED = BUF_EMPTY;
    struct world w;

    setup_inhibited(&w, NULL);
    add_row(&firing, 1, (struct alert){"Source"});
    add_row(&resolved, 2, (struct alert){"Source", .resolved = true});
    (void)world_batch(&w, fra_e2, UUID_C, 1, "backlog", false, 1, 1, firing.p, "");
    (void)incident_request(&w, named(&w, "Source"), "ack", "");
    assert_int_equal(inhibited(&w), 1);
    (void)world_batch(&w, fra_e2, UUID_C, 1, "backlog", false, 2, 2, resolved.p, "");
    assert_false(named(&w, "Source")->facts.resolved);
    assert_released_after_a_minute(&w);
}

static void a_manual_incident_is_no_source(void **state UNUSED)
{
    struct world w;

    setup(&w, CONFIG("{source_matchers: [site=fra1], target_matchers: [site=ams1]}"));
    (void)web(&w, "POST", "/api/v1/incidents", "",
              "{\"title\":\"Help\",\"team\":\"plat\",\"labels\":{\"site\":\"fra1\"}}");
    accept_pages(&w);
    AMS(&w, {"Target"});
    assert_int_equal(pages(&w, "Help"), 1);
    assert_int_equal(pages(&w, "Target"), 1);
    world_clear(&w);
}

static void a_stopped_policy_releases_its_target(void **state UNUSED)
{
    struct world w;

    setup_inhibited(&w, "stops");
    run(&w, 2 * MS_PER_MIN - 1);
    assert_int_equal(pages(&w, "Target"), 0);
    run(&w, 1);
    assert_released(&w);
}

static void an_undelivered_page_releases_its_target(void **state UNUSED)
{
    struct world w;
    char query[1024];

    setup_inhibited(&w, "phone");
    (void)POST(&w, report_query(&w, 0, query),
               {"MessageSid", SM("1"), "MessageStatus", "undelivered", "To", ANN, NULL});
    assert_released(&w);
}

static void a_reload_releases_the_target(void **state UNUSED)
{
    static const char *const configs[] = {CONFIG(""), CONFIG(RULE("Source", "Other", ""))};

    for (size_t n = 0; n < ARRAY_SIZE(configs); n++) {
        struct world w;

        setup_inhibited(&w, NULL);
        reload(&w, configs[n]);
        assert_released(&w);
    }
}

static void a_source_that_no_node_escalates_releases_its_target(void **state UNUSED)
{
    struct world w;

    setup_inhibited(&w, NULL);
    for (int64_t ms = 0; ms < 2 * MS_PER_MIN + SOURCE_OVERDUE_MS; ms += 5000) {
        assert_int_equal(pages(&w, "Target"), 0);
        (void)world_heartbeat(&w, fra_e1, UUID_A, last_seq[0], "");
        grant_with_high(&w, ams_e1, UUID_B, last_seq[1]);
        advance(&w, 5000);
    }
    assert_released(&w);
}

static void a_message_to_a_chat_does_not_count_as_reaching_a_person(void **state UNUSED)
{
    struct world w;

    setup(&w, BASIC);
    FRA(&w, {"Source", "chat"});
    accept_pages(&w);
    AMS(&w, {"Target"});
    assert_int_equal(pages(&w, "Target"), 1);
    world_clear(&w);
}

/* ---- waiting for the source's first page ---- */

static void targets_in_the_same_batch_wait_for_the_first_page(void **state UNUSED)
{
    struct world w;

    setup(&w, BASIC);
    FRA(&w, {"Target"}, {"Source"}, {"Target2"}, {"Unrelated"});
    advance(&w, INHIBITION_WAIT_MS - 1);
    assert_int_equal(w.sent.n, 2);
    assert_int_equal(inhibited(&w), 0);
    accept_pages(&w);
    run(&w, MS_PER_MIN);
    assert_int_equal(w.sent.n, 2);
    assert_int_equal(inhibited(&w), 2);
    world_clear(&w);
}

static void the_wait_is_bounded_and_ends_with_a_failure(void **state UNUSED)
{
    struct world w;

    setup(&w, BASIC);
    FRA(&w, {"Target"}, {"Source"});
    deliver(&w, 0, SEND_ANSWERED, 503);
    advance(&w, INHIBITION_WAIT_MS - 1);
    assert_int_equal(pages(&w, "Target"), 0);
    advance(&w, 1);
    assert_int_equal(pages(&w, "Target"), 1);
    world_clear(&w);

    setup(&w, BASIC);
    FRA(&w, {"Target"}, {"Source"});
    deliver(&w, 0, SEND_ANSWERED, 400);
    advance(&w, 0);
    assert_int_equal(pages(&w, "Target"), 1);
    world_clear(&w);
}

/* ---- targets ---- */

static void every_unsuppressed_alert_must_be_inhibited(void **state UNUSED)
{
    struct world w;

    setup(&w, CONFIG(RULE("Source", "Target", ", equal: [instance]")));
    FRA(&w, {"Source", .instance = "a"});
    accept_pages(&w);
    AMS(&w, {"Target", .instance = "a"}, {"Target", .instance = "b", .suppressed = "silence:1"});
    assert_int_equal(inhibited(&w), 1);
    AMS(&w, {"Target", .instance = "c"});
    assert_released(&w);
}

static void a_team_inhibits_only_its_own_incidents(void **state UNUSED)
{
    struct world w;

    setup(&w, CONFIG_WITH("", RULE("Source", "Target.*", "")));
    FRA(&w, {"Source"});
    accept_pages(&w);
    AMS(&w, {"Target1", "plat"}, {"Target2", "db"}, {"Target3"}, {"Target4", "stops"});
    assert_int_equal(pages(&w, "Target1") + pages(&w, "Target2"), 0);
    assert_int_equal(pages(&w, "Target3") + pages(&w, "Target4"), 2);
    world_clear(&w);
}

static void an_added_responder_is_paged_anyway(void **state UNUSED)
{
    struct world w;

    setup_inhibited(&w, NULL);
    (void)incident_request(&w, named(&w, "Target"), "responders", "{\"user\":\"ann\"}");

    accept_pages(&w);
    run(&w, 5 * MS_PER_MIN);
    assert_int_equal(pages(&w, "Target"), 1);
    assert_int_equal(inhibited(&w), 1);
    world_clear(&w);
}

static void a_reassignment_outranks_an_inhibition(void **state UNUSED)
{
    static const char *const bodies[] = {"{\"user\":\"ann\"}", "{\"team\":\"plat\"}"};
    struct world w;

    for (size_t n = 0; n < ARRAY_SIZE(bodies); n++) {
        setup_inhibited(&w, NULL);
        assert_answer(&w, incident_request(&w, named(&w, "Target"), "reassign", bodies[n]), 200,
                      "paging");
        assert_released(&w);
    }
}

static void a_manual_incident_is_paged_anyway(void **state UNUSED)
{
    struct world w;

    setup(&w, CONFIG("{source_matchers: [alertname=Source]}"));
    FRA(&w, {"Source"});
    accept_pages(&w);
    (void)web(&w, "POST", "/api/v1/incidents", "", "{\"title\":\"Help\",\"team\":\"plat\"}");
    AMS(&w, {"Target"});
    assert_int_equal(pages(&w, "Help"), 1);
    assert_int_equal(pages(&w, "Target"), 0);
    world_clear(&w);
}

static void an_unreachable_site_inhibits_alerts_about_it(void **state UNUSED)
{
    struct world w;

    setup(&w, CONFIG(RULE("TocsinSiteSilent", "Target.*", ", equal: [target_site]")));
    for (int n = 0; n < 10; n++) {
        advance_with_duty(&w, ams_e1, UUID_B, 10 * MS_PER_S);
        accept_pages(&w);
    }
    AMS(&w, {"Target", .target_site = "fra1"}, {"Target2", .target_site = "nyc1"});
    assert_int_equal(pages(&w, "Target"), 0);
    assert_int_equal(pages(&w, "Target2"), 1);
    run(&w, INHIBITION_LINGER_MS);
    assert_int_equal(pages(&w, "Target"), 1);
    world_clear(&w);
}

/* ---- chains and cycles ---- */

static void an_inhibited_incident_is_no_source(void **state UNUSED)
{
    struct world w;

    setup(&w, CONFIG(RULE("A", "B", "") "," RULE("B", "C", "")));
    FRA(&w, {"B"}, {"C"});
    accept_pages(&w);
    assert_int_equal(pages(&w, "C"), 0);
    AMS(&w, {"A"});
    run(&w, 3 * MS_PER_MIN);
    assert_int_equal(pages(&w, "A"), 2);
    assert_int_equal(pages(&w, "B"), 1);
    assert_int_equal(pages(&w, "C"), 2);
    world_clear(&w);
}

static void incidents_that_inhibit_each_other_are_all_paged(void **state UNUSED)
{
    static const char *const configs[] = {
        CONFIG(RULE("A", "B|C", "") "," RULE("B", "A", "")),
        CONFIG(RULE("A", "B", "") "," RULE("B", "C", "") "," RULE("C", "A", "")),
        CONFIG(RULE("A|B|C", "A|B|C", "")), CONFIG("{}")};

    for (size_t n = 0; n < ARRAY_SIZE(configs); n++) {
        struct world w;

        setup(&w, configs[n]);
        FRA(&w, {"A"}, {"B"}, {"C"});
        assert_int_equal(w.sent.n, 3);
        run(&w, 3 * MS_PER_MIN);
        assert_int_equal(w.sent.n, 6);
        world_clear(&w);
    }
}

static void the_first_incident_of_a_cycle_inhibits_the_second(void **state UNUSED)
{
    struct world w;

    setup(&w, CONFIG(RULE("Source", "Target", "") "," RULE("Target", "Source", "")));
    FRA(&w, {"Source"});
    accept_pages(&w);
    AMS(&w, {"Target"});
    run(&w, 5 * MS_PER_MIN);
    assert_int_equal(pages(&w, "Source"), 3);
    FRA(&w, {"Source", .resolved = true});
    assert_released_after_a_minute(&w);
}

static void an_incident_is_not_its_own_source(void **state UNUSED)
{
    struct world w;

    setup(&w, CONFIG("{source_matchers: [instance=a], target_matchers: [instance=b]},"
                     "{source_matchers: [instance=b], target_matchers: [instance=a]}"));
    FRA(&w, {"A", .instance = "a"}, {"A", .instance = "b"});
    run(&w, 3 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 2);
    assert_int_equal(entries(&w, "A", "inhibited"), 0);
    world_clear(&w);
}

/* ---- two nodes ---- */

/* g1 has paging duty for fra1, and g2 has it for ams1. */
static void run_pair(struct cluster_pair *p, int64_t ms, bool g2_reaches_fra)
{
    for (; ms > 0; ms -= 1000) {
        grant_with_high(&p->v[0], fra_e1, UUID_A, last_seq[0]);
        heartbeat_with_holder(&p->v[0], ams_e1, UUID_B, "g2", "");
        grant_with_high(&p->v[1], ams_e1, UUID_B, last_seq[1]);
        if (g2_reaches_fra)
            heartbeat_with_holder(&p->v[1], fra_e1, UUID_A, "g1", "");
        deliver_all(&p->v[0]);
        deliver_all(&p->v[1]);
        pair_run(p, 1000);
    }
}

static struct cluster_pair *setup_pair(void)
{
    struct cluster_pair *p = pair_new(BASIC TWO_NODES, NULL);

    last_seq[0] = last_seq[1] = 0;
    run_pair(p, 15 * MS_PER_S, true);
    SEND(p->v, 2, false, {"Source"});
    SEND(p->v, 2, true, {"Target"});
    run_pair(p, MS_PER_MIN, true);
    assert_int_equal(pages(&p->v[0], "Source"), 1);
    assert_int_equal(p->v[0].sent.n + p->v[1].sent.n, 1);
    assert_int_equal(inhibited(&p->v[1]), 1);
    return p;
}

static void nodes_with_different_rules_send_the_page(void **state UNUSED)
{
    struct cluster_pair *p = setup_pair();

    reload(&p->v[0], CONFIG("") TWO_NODES);
    run_pair(p, INHIBITION_DISAGREEMENT_MS - MS_PER_S, true);
    assert_int_equal(pages(&p->v[1], "Target"), 0);
    run_pair(p, 2 * INHIBITION_RECHECK_MS, true);
    assert_int_equal(pages(&p->v[1], "Target"), 1);
    pair_free(p);
}

static void a_node_that_cannot_see_the_source_sends_the_page(void **state UNUSED)
{
    struct cluster_pair *p = setup_pair();

    /* M7: g2 still sees the source for as long as g1 relays it. */
    run_pair(p, 90 * MS_PER_S + INHIBITION_RECHECK_MS, false);
    assert_int_equal(pages(&p->v[1], "Target"), 0);
    p->partitioned = true;
    run_pair(p, UNCONFIRMED_INHIBITION_MS + INHIBITION_RECHECK_MS, false);
    assert_true(pages(&p->v[1], "Target") > 0);
    pair_free(p);
}

/* ---- cost ---- */

static void count_target(struct index_entry *e UNUSED, void *n)
{
    ++*(size_t *)n;
}

/* Sources come and go one at a time, either with a target each or all with the same targets. */
static void a_change_visits_only_the_targets_that_it_affects(void **state UNUSED)
{
    enum { N = 10000 };
    static const char *const configs[] = {CONFIG(RULE("Source", "Target", "")),
                                          CONFIG(RULE("Source", "Target", ", equal: [instance]"))};

    for (size_t c = 0; c < ARRAY_SIZE(configs); c++) {
        struct global_config *config =
            world_config(&(struct world){.config_text = configs[c], .secret = DIGITS});
        struct rule_index *ix = rule_index_new(config);
        struct arena *a CLEARED_ARENA = arena_new(0);
        struct index_entry *v = ARENA_ARRAY(a, struct index_entry, (size_t)2 * N);
        size_t visited = 0;

        for (size_t n = 0; n < (size_t)2 * N; n++) {
            struct label l[] = {{STR("alertname"), n < N ? STR("Target") : STR("Source")},
                                {STR("instance"), arena_fmt(a, "%zu", n % N)}};

            v[n].incident = ARENA_NEW(a, struct incident);
            v[n].incident->team = config->root;
            v[n].incident->system = ARENA_NEW(a, struct system_alert);
            v[n].incident->system->labels = labels_copy(a, (struct labels){l, ARRAY_SIZE(l)});
            rule_index_update(NULL, ix, &v[n], true);
            rule_index_set_rank(ix, &v[n], RANK_ACTIVE);
            rule_index_take_changes(ix, count_target, &visited);
        }
        for (size_t n = 0; n < N; n++)
            assert_true(rule_index_covers(&v[n], BIT(RANK_ACTIVE), NULL));
        for (size_t n = (size_t)2 * N; n-- > 0;) {
            rule_index_remove(ix, &v[n]);
            rule_index_take_changes(ix, count_target, &visited);
        }
        assert_in_range(visited, 2 * N, 4 * N);
        rule_index_free(ix);
        global_config_unref(config);
    }
}

/* ---- check-config ---- */

static void assert_report(const char *config, const char *text)
{
    struct global_config *c = NULL;
    struct config_report report;
    struct buf b CLEARED = BUF_EMPTY;

    config_report_init(&report, STR("global.yml"));
    (void)!global_config_parse(str_from(config), MATCHER_FALLBACK, &c, &report);
    config_report_add_errors(&b, &report);
    config_report_add_warnings(&b, &report);
    if (text != NULL)
        assert_contains(b.p, text);
    else
        assert_int_equal(b.n, 0);
    config_report_clear(&report);
    global_config_unref(c);
}

static void invalid_and_circular_rules_are_reported(void **state UNUSED)
{
    struct buf many CLEARED = BUF_EMPTY;

    assert_report(CONFIG(RULE("A", "B", "") "," RULE("B", "C", "") "," RULE("A", "C", "")), NULL);
    assert_report(CONFIG(RULE("A", "A|B", "")), "can match both sides");
    assert_report(CONFIG_WITH(RULE("A", "B", "") "," RULE("B", "C", ""), RULE("C", "A", "")),
                  "global.yml:15: this inhibition rule and the rule on line 20 can form a cycle");
    assert_report(CONFIG_WITH("", RULE("A", "(", "")), "global.yml:15: ");
    assert_report(CONFIG("{source: A}"), "global.yml:20: ");
    buf_add_str(&many, str_sub(STR(CONFIG("")), 0, strlen(CONFIG("")) - strlen("]\n")));
    for (int n = 0; n <= GLOBAL_INHIBIT_RULES_MAX; n++)
        buf_add_str(&many, STR(RULE("A", "B", "") ","));
    buf_add_char(&many, ']');
    assert_report(many.p, "too many inhibition rules");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_inhibition_outlasts_rounds_acks_reloads_and_restarts),
        cmocka_unit_test(a_silenced_source_releases_its_target),
        cmocka_unit_test(a_source_that_another_edge_resolved_releases_its_target),
        cmocka_unit_test(a_manual_incident_is_no_source),
        cmocka_unit_test(a_stopped_policy_releases_its_target),
        cmocka_unit_test(an_undelivered_page_releases_its_target),
        cmocka_unit_test(a_reload_releases_the_target),
        cmocka_unit_test(a_source_that_no_node_escalates_releases_its_target),
        cmocka_unit_test(a_message_to_a_chat_does_not_count_as_reaching_a_person),
        cmocka_unit_test(targets_in_the_same_batch_wait_for_the_first_page),
        cmocka_unit_test(the_wait_is_bounded_and_ends_with_a_failure),
        cmocka_unit_test(every_unsuppressed_alert_must_be_inhibited),
        cmocka_unit_test(a_team_inhibits_only_its_own_incidents),
        cmocka_unit_test(an_added_responder_is_paged_anyway),
        cmocka_unit_test(a_reassignment_outranks_an_inhibition),
        cmocka_unit_test(a_manual_incident_is_paged_anyway),
        cmocka_unit_test(an_unreachable_site_inhibits_alerts_about_it),
        cmocka_unit_test(an_inhibited_incident_is_no_source),
        cmocka_unit_test(incidents_that_inhibit_each_other_are_all_paged),
        cmocka_unit_test(the_first_incident_of_a_cycle_inhibits_the_second),
        cmocka_unit_test(an_incident_is_not_its_own_source),
        cmocka_unit_test(nodes_with_different_rules_send_the_page),
        cmocka_unit_test(a_node_that_cannot_see_the_source_sends_the_page),
        cmocka_unit_test(a_change_visits_only_the_targets_that_it_affects),
        cmocka_unit_test(invalid_and_circular_rules_are_reported),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
