/* Tests how two global nodes report differences between their configurations and between edges. */
#include "global/core/cluster/replication/file_hashes.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/health/file_alarms.h"
#include "global/core/incidents/record/system_alert.h"
#include "tests/lib/memory_files.h"
#include "tests/unit/global/cluster_pair.h"

#define BASE \
    RECEIVERS \
    "escalation_policies: [{name: p, steps: [{notify: [{receiver: sre}], delay: 1h}]}]\n" \
    "teams: [{name: root, escalation_policy: p}, {name: db, owns: [team=db], delegate: db.yml}]\n" \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"
#define WITH_ANN BASE "users: [{name: ann, notify: [{receiver: sre}]}]\n"
#define TEAM "team: db\nescalation_policy: p\n"
#define ALARM_S (int)(FILE_MISMATCH_ALARM_MS / MS_PER_S)
/* The hashes of the release, alertmanager.yml, federation.yml, the templates and the logins. */
#define EDGE(release, federation) \
    ",\"config\":\"0000000" release "aaaaaaaa0000000" federation "bbbbbbbbcccccccc\""

static struct memory_files disk;
static struct edge {
    struct peer peer;
    const char *uuid;
    const char *config; /* The member in the heartbeat, or NULL if the edge is down. */
    const struct world *unreachable;
} edges[3];

static void reload(struct world *w, const char *root, const char *team)
{
    struct engine_input in = {.kind = ENGINE_CONFIG};
    struct config_report report;

    memory_files_set(&disk, STR("global.yml"), str_from(root));
    memory_files_set(&disk, STR("db.yml"), str_from(team));
    config_report_init(&report, STR("global.yml"));
    in.global_config = memory_files_load(&disk, &report);
    config_report_clear(&report);
    buf_clear(&disk.last_good);
    assert_int_equal(global_config_set_secret(in.global_config, str_from(w->secret), NULL), 0);
    world_step(w, &in);
}

static void set_logins(struct world *w, uint64_t hash)
{
    world_step(w, &(struct engine_input){.kind = ENGINE_HEALTH,
                                         .health = {.cert_ends_wall_ms = TIME_NEVER,
                                                    .ca_ends_wall_ms = TIME_NEVER,
                                                    .crl_ends_wall_ms = TIME_NEVER,
                                                    .free_bytes = UINT64_MAX,
                                                    .logins = {STR("ann\n"), hash}}});
}

static void send_heartbeats(struct cluster_pair *p)
{
    pair_grant_duty(p);
    for (const struct edge *e = edges; e < edges + ARRAY_SIZE(edges); e++) {
        for (int node = 0; e->config != NULL && node < 2; node++) {
            if (&p->v[node] != e->unreachable)
                (void)world_heartbeat(&p->v[node], e->peer, e->uuid, 0, e->config);
        }
    }
}

static void run_seconds(struct cluster_pair *p, int seconds)
{
    for (int s = 0; s < seconds; s += 10) {
        send_heartbeats(p);
        pair_run(p, 10 * MS_PER_S);
        deliver_all(&p->v[0]);
        deliver_all(&p->v[1]);
    }
}

static struct cluster_pair *setup(void)
{
    struct cluster_pair *p = pair_new(WITH_ANN, NULL);

    edges[0] = (struct edge){{"ams1", "e1"}, UUID_B, EDGE("1", "1")};
    edges[1] = (struct edge){{"ams1", "e2"}, UUID_C, EDGE("1", "1")};
    edges[2] =
        (struct edge){{"ams1", "e3"}, "44444444-4444-4444-8444-444444444444", EDGE("1", "1")};
    for (int node = 0; node < 2; node++) {
        reload(&p->v[node], WITH_ANN, TEAM);
        set_logins(&p->v[node], 7);
    }
    run_seconds(p, 70);
    return p;
}

/* Describes the node's findings. The edge of fra1, which never reports hashes, is left out. */
static const char *findings(struct world *w)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct config_differences all = config_differences(global_of_world(w), a);
    struct buf b CLEARED = BUF_EMPTY;
    static char text[512];

    for (size_t i = 0; i < all.n; i++)
        buf_add_fmt(&b, "[%s: %s]", config_place_text(&all.v[i].place, a).p, all.v[i].text.p);
    for (size_t i = 0; i < all.uncompared_n; i++) {
        if (!str_eq_c(all.uncompared[i].site, "fra1"))
            buf_add_fmt(&b, "[" STR_FMT " not compared]", STR_ARG(all.uncompared[i].node));
    }
    (void)snprintf(text, sizeof(text), STR_FMT, STR_ARG(buf_str(&b)));
    return text;
}

static size_t pages_with(const struct cluster_pair *p, const char *text)
{
    size_t n = 0;

    for (int node = 0; node < 2; node++) {
        VEC_EACH (&p->v[node].sent, const struct page_sent, page)
            n += strstr(page->body, text) != NULL &&
                 strstr(page->body, "\"event\":\"page\"") != NULL;
    }
    return n;
}

static void assert_incidents(struct cluster_pair *p, size_t open, size_t resolved)
{
    for (int node = 0; node < 2; node++) {
        size_t n[2] = {0, 0};

        for (const struct incident *i = incident_first(global_of_world(&p->v[node])); i != NULL;
             i = incident_next(i))
            n[i->facts.resolved] += strcmp(i->rule_name, "config-mismatch") == 0;
        assert_int_equal(n[0], open);
        assert_int_equal(n[1], resolved);
    }
    assert_int_equal(pages_with(p, CONFIG_MISMATCH_ALERTNAME), open + resolved);
}

static void a_node_that_missed_a_change_opens_one_incident(void **state UNUSED)
{
    for (int stale = 0; stale < 2; stale++) {
        struct cluster_pair *p = setup();
        struct arena *a CLEARED_ARENA = arena_new(0);
        int64_t changed_ms = p->v[0].now.wall_ms;

        reload(&p->v[1 - stale], BASE, TEAM);
        pair_run(p, 500);
        for (int node = 0; node < 2; node++) {
            assert_string_equal(findings(&p->v[node]), "[global.yml: g1 differs from g2]");
            assert_int_equal(world_metric(&p->v[node], "tocsin_global_config_differences"), 1);
        }
        run_seconds(p, ALARM_S - 10);
        assert_incidents(p, 0, 0);
        assert_in_range(config_differences(global_of_world(&p->v[0]), a).v[0].since_wall_ms,
                        changed_ms, changed_ms + 11 * MS_PER_S);
        run_seconds(p, 120);
        assert_incidents(p, 1, 0);
        assert_int_equal(pages_with(p, "versions of global.yml: g1 differs from g2."), 1);
        assert_int_equal(pages_with(p, "\"urgency\":\"low\""), 1);
        reload(&p->v[stale], BASE, TEAM);
        run_seconds(p, 30);
        assert_incidents(p, 0, 1);
        pair_free(p);
    }
}

static void rolling_changes_open_no_incident(void **state UNUSED)
{
    struct cluster_pair *p = setup();

    for (int round = 0; round < 2; round++) {
        const char *root = round == 0 ? BASE : WITH_ANN;
        const char *edge = round == 0 ? EDGE("1", "2") : EDGE("1", "3");

        reload(&p->v[0], root, TEAM);
        edges[0].config = edge;
        run_seconds(p, ALARM_S - 60);
        reload(&p->v[1], root, TEAM);
        edges[1].config = edges[2].config = edge;
        run_seconds(p, 20);
        assert_string_equal(findings(&p->v[0]), "");
    }
    run_seconds(p, ALARM_S);
    assert_incidents(p, 0, 0);
    pair_free(p);
}

static void comments_and_node_settings_do_not_count_but_logins_do(void **state UNUSED)
{
    struct cluster_pair *p = setup();

    reload(&p->v[1],
           "# A comment.\nusers:\n- notify:\n  - receiver: 'sre'\n  name: ann\n" BASE
           "snitch: {url: 'http://snitch/g2'}\n",
           "# A comment.\n" TEAM);
    pair_run(p, 500);
    assert_string_equal(findings(&p->v[0]), "");
    set_logins(&p->v[1], 8);
    reload(&p->v[1], WITH_ANN, TEAM "members: [ann]\n");
    pair_run(p, 500);
    assert_string_equal(findings(&p->v[0]),
                        "[logins: g1 differs from g2][db.yml: g1 differs from g2]");
    pair_free(p);
}

static void a_different_global_yml_does_not_affect_team_files(void **state UNUSED)
{
    struct cluster_pair *p = setup();
    const struct global *g = global_of_world(&p->v[0]);
    uint64_t generation = file_hashes_generation(g);

    reload(&p->v[1], BASE, TEAM);
    run_seconds(p, 20);
    assert_int_equal(file_hashes_differing(g), 0);
    assert_int_equal(file_hashes_generation(g), generation);
    assert_true(file_hashes_agree_for(g, global_config_find_team(node_config(g), STR("db"))));
    pair_free(p);
}

static void edges_are_compared_within_their_group(void **state UNUSED)
{
    struct cluster_pair *p = setup();

    (void)world_heartbeat(&p->v[0], (struct peer){"ams1", "e1", "storage"},
                          "55555555-5555-4555-8555-555555555555", 0, EDGE("1", "9"));
    assert_string_equal(findings(&p->v[0]), "");
    edges[1].config = EDGE("1", "2");
    send_heartbeats(p);
    assert_string_equal(findings(&p->v[1]), "[federation.yml at ams1: e2 differs from e1, e3]");
    run_seconds(p, ALARM_S + 60);
    assert_incidents(p, 1, 0);
    assert_int_equal(pages_with(p, "federation.yml at ams1: e2 differs from e1, e3."), 1);
    edges[2].config = EDGE("1", "3");
    run_seconds(p, 20);
    assert_contains(findings(&p->v[0]), "e1 differs from e2 and from e3");
    edges[1].config = NULL; /* The edge restarts. */
    edges[2].config = EDGE("1", "1");
    run_seconds(p, 30);
    assert_incidents(p, 1, 0);
    edges[1].config = EDGE("1", "1");
    run_seconds(p, 30);
    assert_incidents(p, 0, 1);
    pair_free(p);
}

static void an_edge_that_only_one_node_reaches_is_reported_once(void **state UNUSED)
{
    for (int blind = 0; blind < 2; blind++) {
        struct cluster_pair *p = setup();

        edges[1].unreachable = &p->v[blind];
        edges[1].config = EDGE("1", "2");
        run_seconds(p, ALARM_S + 300);
        assert_string_equal(findings(&p->v[blind]), "");
        assert_int_equal(pages_with(p, CONFIG_MISMATCH_ALERTNAME), 1);
        pair_free(p);
    }
}

static void edges_of_other_releases_are_not_compared(void **state UNUSED)
{
    struct cluster_pair *p = setup();

    edges[1].config = "";
    edges[2].config = EDGE("2", "2");
    run_seconds(p, ALARM_S + 60);
    assert_string_equal(findings(&p->v[0]), "[e2 not compared][e3 not compared]");
    assert_incidents(p, 0, 0);
    pair_free(p);
}

static const char *own_mirror(struct world *w)
{
    return arena_str(w->arena,
                     mirror_find_own(global_of_world(w), &file_hashes_mirror_kind, STR_EMPTY)->body)
        .p;
}

static void published_hashes_depend_on_the_cluster_secret(void **state UNUSED)
{
    char plain[16], keyed[256];
    struct world w;

    (void)snprintf(plain, sizeof(plain), "%08x", (uint32_t)xxh64(TEAM, strlen(TEAM), 0));
    world_init_config(&w, "g1", BASE);
    reload(&w, BASE, TEAM);
    (void)snprintf(keyed, sizeof(keyed), "%s", own_mirror(&w));
    assert_lacks(keyed, plain);

    heartbeat_with_last_contact(&w, fra_e1, UUID_A, "g1", 0);
    relay_mirror_body(&w, "g2", 1, "node/files", keyed);
    assert_string_equal(findings(&w), "");

    w.secret = "another secret of the cluster";
    reload(&w, BASE, TEAM);
    assert_string_not_equal(own_mirror(&w), keyed);
    assert_string_equal(findings(&w), "[g2 not compared]");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_that_missed_a_change_opens_one_incident),
        cmocka_unit_test(rolling_changes_open_no_incident),
        cmocka_unit_test(comments_and_node_settings_do_not_count_but_logins_do),
        cmocka_unit_test(a_different_global_yml_does_not_affect_team_files),
        cmocka_unit_test(edges_are_compared_within_their_group),
        cmocka_unit_test(an_edge_that_only_one_node_reaches_is_reported_once),
        cmocka_unit_test(edges_of_other_releases_are_not_compared),
        cmocka_unit_test(published_hashes_depend_on_the_cluster_secret),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
