/* Tests that a global silence never covers more teams than it did when it was created. */
#include "global/core/cluster/node/rows.h"
#include "global/core/incidents/silences/edge_matcher_sets.h"
#include "global/core/incidents/silences/silence_teams.h"
#include "global/core/incidents/silences/silences.h"
#include "tests/unit/global/cluster_pair.h"

#define CONFIG(root, plat, quiet) \
    RECEIVERS "teams:\n" \
              "- {name: root, escalation_policy: sre, roles: {primary: sre}, " root "}\n" \
              "- {name: plat, owns: ['team=\"plat\"'], roles: {primary: pager}, " plat "}\n" \
              "- {name: quiet, owns: ['team=\"quiet\"'], roles: {primary: pair}, " quiet \
              "}\n" POLICIES "rules: []\n"
#define PAT_IN_PLAT CONFIG("members: [rita]", "members: [pat]", "members: [quinn]")
#define PAT_IN_QUIET CONFIG("members: [rita]", "members: []", "members: [quinn, pat]")
#define PAT_IN_ROOT CONFIG("members: [rita, pat]", "members: []", "members: [quinn]")

#define MATCHER(name, value) "{\"name\":\"" name "\",\"value\":\"" value "\",\"isRegex\":false}"
#define SITE MATCHER("site", "fra1")
#define WEEKLY ",\"annotations\":{\"repeat_every\":\"1w\"}"

/* How the edges' copies of a silence for site="fra1" appear in its mirror. */
#define COPIES_PLAT "\"at_edges\":[[[\"=\",\"site\",\"fra1\"],[\"=\",\"team\",\"plat\"]]]"
#define COPIES_ALL "\"at_edges\":[[[\"=\",\"site\",\"fra1\"]]]"
#define COPIES_NONE "\"at_edges\":[]"

#define OLD_ID "11111111-1111-4111-8111-111111111111"

static uint64_t request_as(struct world *w, const char *login, const char *method, const char *path,
                           const char *body)
{
    struct engine_input in = {.kind = ENGINE_REQUEST};

    in.request = (struct engine_request){.id = w->next_request++,
                                         .listener = LISTENER_WEB,
                                         .who = {.kind = PRINCIPAL_USER, .user = str_from(login)},
                                         .method = str_from(method),
                                         .path = str_from(path),
                                         .content_type = STR("application/json"),
                                         .body = str_from(body)};
    world_step(w, &in);
    return in.request.id;
}

/* Returns the JSON for a silence that covers the first hour of the test. The string is valid until
 * the next call. */
static const char *silence_json(const char *matchers, const char *fields)
{
    static char body[512];

    (void)snprintf(body, sizeof(body),
                   "{\"matchers\":[%s],\"startsAt\":\"2023-11-14T22:13:20Z\",\"endsAt\":"
                   "\"2023-11-14T23:13:20Z\",\"createdBy\":\"\",\"comment\":\"racks\"%s}",
                   matchers, fields);
    return body;
}

static uint64_t post(struct world *w, const char *login, const char *matchers, const char *fields)
{
    return request_as(w, login, "POST", "/api/v2/silences", silence_json(matchers, fields));
}

/* Creates a silence and returns the JSON "id" field that a later request needs to edit it. */
static const char *create(struct world *w, const char *login, const char *matchers,
                          const char *fields)
{
    static char id_field[64];
    uint64_t request = post(w, login, matchers, fields);

    assert_answer(w, request, 200, "\"silenceID\":\"");
    (void)snprintf(id_field, sizeof(id_field), ",\"id\":\"%.36s\"",
                   strstr(world_answer(w, request)->body, "\"silenceID\":\"") + 13);
    return id_field;
}

static void reload(struct world *w, const char *text)
{
    struct engine_input in = {.kind = ENGINE_CONFIG};

    w->config_text = text;
    in.global_config = world_config(w);
    world_step(w, &in);
}

static bool mutes(struct world *w, const char *team)
{
    struct label v[] = {{STR("site"), STR("fra1")}, {STR("team"), str_from(team)}};

    return global_silences_mute(global_of_world(w), (struct labels){.v = v, .n = ARRAY_SIZE(v)},
                                ALERT_FROM_EDGE, NULL);
}

static const struct mirror *last_mirror(struct world *w)
{
    const struct mirror *m = mirror_own_last(global_of_world(w));

    while (m != NULL && !str_starts(m->incident, STR(GLOBAL_SILENCE_KEY)))
        m = TAILQ_PREV(m, mirror_list, link);
    assert_non_null(m);
    return m;
}

static void assert_covers_only_plat(struct world *w, bool plat)
{
    assert_int_equal(mutes(w, "plat"), plat);
    assert_false(mutes(w, "quiet"));
    assert_false(mutes(w, "unowned"));
    assert_non_null(strstr(last_mirror(w)->body.p, plat ? COPIES_PLAT : COPIES_NONE));
}

static void configuration_changes_add_no_teams(void **state)
{
    static const struct {
        const char *config;
        bool plat;
    } cases[] = {
        {PAT_IN_QUIET, false},
        {PAT_IN_ROOT, true},
        /* While root has no members, a user who is in no team has permission for all teams. */
        {CONFIG("members: []", "members: []", "members: [quinn]"), true},
        {CONFIG("members: [rita]", "members: [pat]", "members: [pat]"), true},
        {CONFIG("members: [rita]", "members: [pat]", "parent: plat"), true},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct world w;

        world_init_config(&w, "g1", PAT_IN_PLAT);
        (void)create(&w, "pat", SITE, "");
        reload(&w, cases[i].config);
        assert_covers_only_plat(&w, cases[i].plat);
        world_restart(&w);
        assert_covers_only_plat(&w, cases[i].plat);
        grant(&w, fra_e1, UUID_A);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .team = "quiet");
        advance_with_duty(&w, fra_e1, UUID_A, 20 * MS_PER_S);
        assert_int_equal(pages_to(&w, "http://one/"), 1);
        world_clear(&w);
    }
}

static void a_silence_for_all_teams_shrinks_with_its_author(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", PAT_IN_ROOT);
    (void)create(&w, "pat", SITE, "");
    world_restart(&w);
    assert_true(mutes(&w, "quiet"));
    assert_null(strstr(last_mirror(&w)->body.p, SILENCE_TEAMS));
    reload(&w, PAT_IN_PLAT);
    assert_covers_only_plat(&w, true);
    world_clear(&w);
}

#define WITH_PEER \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"

static void
a_change_that_is_reverted_before_the_nodes_agree_narrows_the_silence(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", WITH_PEER PAT_IN_QUIET);
    (void)world_heartbeat(&w, fra_e1, UUID_A, 0, ",\"globals\":[{\"name\":\"g2\",\"heard_ms\":0}]");
    reload(&w, WITH_PEER PAT_IN_PLAT);
    (void)create(&w, "pat", SITE, "");
    reload(&w, WITH_PEER PAT_IN_QUIET);
    advance(&w, MS_PER_MIN);
    assert_covers_only_plat(&w, false);
    world_clear(&w);
}

#define WITH_USERS(users) \
    PAT_IN_PLAT \
    "access: {oidc: {issuer: 'https://id.example.org', client_id: c, client_secret: s},\n" \
    "  grants: [{role: responder, team: plat, groups: [ops]}]}\nusers: [" users "]\n"

static void removing_a_user_who_may_be_in_a_group_counts_as_a_change(void **state UNUSED)
{
    struct world w;
    uint64_t before;

    world_init_config(&w, "g1", WITH_USERS("{name: dave, notify: [{receiver: pager}]}"));
    before = node_config(global_of_world(&w))->ownership_hash;
    reload(&w, WITH_USERS(""));
    assert_int_not_equal(node_config(global_of_world(&w))->ownership_hash, before);
    world_clear(&w);
}

static void edits_add_no_teams(void **state)
{
    struct world w;
    const char *id;

    (void)state;
    world_init_config(&w, "g1", PAT_IN_PLAT);
    id = create(&w, "pat", SITE, "");
    id = create(&w, "rita", SITE, id);
    assert_covers_only_plat(&w, true);
    assert_answer(&w, post(&w, "rita", MATCHER("team", "quiet"), id), 403, "create a new silence");
    (void)create(&w, "rita", SITE "," MATCHER("rack", ""), id); /* Replaces the silence. */
    assert_true(mutes(&w, "plat"));
    assert_false(mutes(&w, "quiet"));
    world_clear(&w);
}

static void moving_to_another_team_does_not_allow_edits_for_it(void **state)
{
    struct world w;
    const char *id;

    (void)state;
    world_init_config(&w, "g1", PAT_IN_PLAT);
    id = create(&w, "pat", SITE, "");
    reload(&w, PAT_IN_QUIET);
    assert_answer(&w, post(&w, "pat", SITE, id), 403, "create a new silence");
    assert_covers_only_plat(&w, false);
    world_clear(&w);
}

/* An exported silence keeps its teams when it is imported. */
static void a_client_can_only_narrow_the_teams(void **state)
{
    static const char *const logins[] = {"pat", "rita"};
    static const char *const fields[] = {",\"annotations\":{\"" SILENCE_TEAMS
                                         "\":\"root,plat,quiet\"}",
                                         ",\"annotations\":{\"" SILENCE_TEAMS "\":\"plat\"}"};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(logins); i++) {
        struct world w;

        world_init_config(&w, "g1", PAT_IN_PLAT);
        (void)create(&w, logins[i], SITE, fields[i]);
        reload(&w, PAT_IN_ROOT);
        assert_covers_only_plat(&w, true);
        world_clear(&w);
    }
}

static void a_recurring_silence_keeps_its_teams(void **state)
{
    (void)state;
    for (int edit_once = 0; edit_once < 2; edit_once++) {
        struct world w;
        const char *id;

        world_init_config(&w, "g1", PAT_IN_PLAT);
        id = create(&w, "pat", SITE, WEEKLY);
        reload(&w, PAT_IN_ROOT);
        if (edit_once)
            (void)create(&w, "pat", SITE, id);
        advance(&w, 7 * MS_PER_DAY + MS_PER_MIN);
        assert_covers_only_plat(&w, true);
        world_clear(&w);
    }
}

static void a_recurrence_follows_team_changes_made_during_downtime(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", PAT_IN_PLAT);
    (void)create(&w, "pat", SITE, WEEKLY);
    w.now.wall_ms += MS_PER_DAY;
    w.now.mono_ms += MS_PER_DAY;
    w.config_text = PAT_IN_QUIET;
    world_restart(&w);
    assert_covers_only_plat(&w, false);
    world_clear(&w);
}

static void preview_response_and_list_report_the_same_teams(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", PAT_IN_PLAT);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .team = "quiet");
    assert_answer(
        &w, request_as(&w, "pat", "POST", "/api/v1/silences/preview", silence_json(SITE, "")), 200,
        "\"alerts\":0,\"of_other_teams\":1,\"at_edges\":true,\"incidents\":[],\"next\":[]"
        ",\"teams\":[\"plat\"]");
    assert_answer(
        &w, post(&w, "pat", SITE, ""), 200,
        "1 matching alert is not silenced, because this silence covers only these teams: plat");
    assert_answer(&w, request_as(&w, "rita", "GET", "/api/v1/silences", ""), 200,
                  "\"teams\":[\"plat\"]");
    reload(&w, PAT_IN_QUIET);
    assert_answer(&w, request_as(&w, "rita", "GET", "/api/v1/silences", ""), 200, "\"teams\":[]");
    world_clear(&w);
}

static void a_silence_recovered_from_an_edge_survives_a_restart(void **state)
{
    struct world lost, w;

    (void)state;
    world_init_config(&lost, "g1", PAT_IN_PLAT);
    (void)create(&lost, "pat", SITE, "");
    world_init_config(&w, "g1", PAT_IN_PLAT);
    relay_mirror(&w, last_mirror(&lost));
    world_restart(&w);
    assert_covers_only_plat(&w, true);
    world_clear(&w);
    world_clear(&lost);
}

/* ---- Stored silences without a record of their teams ---- */

/* Returns the mirror body of a silence created by pat. The string is valid until the next call. */
static const char *mirror_without_teams(const char *copies)
{
    static char body[1024];

    (void)snprintf(body, sizeof(body),
                   "{\"v\":1,\"id\":\"" OLD_ID "\",\"sets\":[[[\"=\",\"site\",\"fra1\"]]],"
                   "\"starts_ms\":1700000000000,\"ends_ms\":1700003600000,"
                   "\"updated_us\":1700000000000000,\"expires_ms\":1700435600000,"
                   "\"created_by\":\"pat\",\"comment\":\"racks\",\"annotations\":{},"
                   "\"whole\":true,%s,\"gone\":[]}",
                   copies);
    return body;
}

static void store_own_mirror(struct world *w, const char *body)
{
    struct mirror m = {.origin = STR("g1"),
                       .incident = STR(GLOBAL_SILENCE_KEY OLD_ID),
                       .epoch = 1,
                       .ver = 1,
                       .body = str_from(body)};
    char key[] = "g1\n" GLOBAL_SILENCE_KEY OLD_ID;
    struct json_writer json;
    struct buf b;

    mirror_sign(global_of_world(w), &m);
    json_begin(&json, &b);
    mirror_write(&json, &m);
    json_key_array(&json, "sites");
    json_close_array(&json);
    (void)json_end(&json);
    rows_apply(&w->disk, &(struct row_copy){.kind = GLOBAL_ROW_MIRROR,
                                            .key = key,
                                            .key_n = strlen(key),
                                            .value = b.p,
                                            .value_n = b.n});
    buf_clear(&b);
}

static void teams_are_recorded_for_a_stored_silence_without_them(void **state)
{
    static const struct {
        const char *copies, *config_at_start;
        bool plat;
    } cases[] = {
        {COPIES_PLAT, PAT_IN_PLAT, true},
        {COPIES_ALL, PAT_IN_PLAT, true},
        {COPIES_PLAT, PAT_IN_QUIET, false},
        {COPIES_PLAT, PAT_IN_ROOT, false},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct world w;

        world_init_config(&w, "g1", cases[i].config_at_start);
        store_own_mirror(&w, mirror_without_teams(cases[i].copies));
        world_restart(&w);
        assert_covers_only_plat(&w, cases[i].plat);
        w.config_text = PAT_IN_ROOT;
        world_restart(&w);
        assert_covers_only_plat(&w, cases[i].plat);
        world_clear(&w);
    }
}

/* Compiles a silence for site="sN", which has a different copy for each `n`. */
static bool compile_for_site(struct edge_matchers *t, struct world *w, int n)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct matchers set = {0};
    struct silence s = {.id = STR(OLD_ID), .created_by = STR("rita"), .sets = &set, .sets_n = 1};

    matchers_add(
        &set,
        (struct matcher){.op = MATCH_EQ, .name = STR("site"), .value = arena_fmt(a, "s%d", n)}, a);
    return edge_matchers_compile(t, node_config(global_of_world(w)), &s);
}

static void each_copy_counts_once_toward_the_limit(void **state)
{
    struct edge_matchers t = {0};
    struct world w;

    (void)state;
    world_init_config(&w, "g1", PAT_IN_PLAT);
    for (int n = 1; n <= EDGE_MATCHERS_SETS_MAX; n++)
        assert_true(compile_for_site(&t, &w, n));
    assert_false(compile_for_site(&t, &w, EDGE_MATCHERS_SETS_MAX));
    assert_true(edge_matchers_complete(&t, STR(OLD_ID)));
    assert_true(compile_for_site(&t, &w, 1));
    assert_true(edge_matchers_complete(&t, STR(OLD_ID)));
    assert_true(compile_for_site(&t, &w, EDGE_MATCHERS_SETS_MAX + 1));
    assert_false(edge_matchers_complete(&t, STR(OLD_ID)));
    edge_matchers_clear(&t);
    world_clear(&w);
}

static void a_site_grant_covers_only_alerts_from_edges(void **state UNUSED)
{
    const struct label site = {STR("site"), STR("fra1")};
    struct world w;

    world_init_config(
        &w, "g1", PAT_IN_PLAT "access: {accounts: [pat], grants: [{sites: [fra1], users: [pat]}]}");
    (void)create(&w, "pat", SITE, "");
    assert_true(mutes(&w, "quiet"));
    assert_true(str_contains(last_mirror(&w)->body, STR(COPIES_ALL)));
    assert_false(global_silences_mute(global_of_world(&w), (struct labels){&site, 1},
                                      ALERT_FROM_GLOBAL, NULL));
    reload(&w, PAT_IN_PLAT "access: {accounts: [pat], grants: [{sites: [ams1], users: [pat]}]}");
    assert_false(mutes(&w, "quiet"));
    assert_true(mutes(&w, "plat"));
    world_clear(&w);
}

static void a_later_site_grant_does_not_widen_a_silence(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", PAT_IN_PLAT "access: {accounts: [pat]}");
    (void)create(&w, "pat", SITE, ",\"annotations\":{\"covered_teams_at_site\":\"(all)\"}");
    reload(&w, PAT_IN_PLAT "access: {accounts: [pat], grants: [{sites: [fra1], users: [pat]}]}");
    assert_false(mutes(&w, "quiet"));
    world_clear(&w);
}

#define SITE_GRANT(users) \
    PAT_IN_PLAT \
    "access: {accounts: [rita, pat, quinn, hands], grants: [{sites: [fra1], users: [" users "]}]}"

static void an_editor_without_the_grant_keeps_only_their_own_teams(void **state UNUSED)
{
    struct world w;
    const char *id;

    world_init_config(&w, "g1", SITE_GRANT("hands"));
    id = create(&w, "hands", SITE, "");
    reload(&w, SITE_GRANT("quinn"));
    (void)create(&w, "pat", SITE, id);
    reload(&w, SITE_GRANT("pat"));
    assert_true(mutes(&w, "plat"));
    assert_false(mutes(&w, "quiet"));
    world_clear(&w);
}

static void a_root_members_edit_keeps_all_teams_at_the_site(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", SITE_GRANT("hands"));
    (void)create(&w, "rita", SITE, create(&w, "hands", SITE, ""));
    assert_true(mutes(&w, "quiet"));
    assert_lacks(world_answer(&w, request_as(&w, "rita", "GET", "/api/v1/silences", ""))->body,
                 "\"teams\"");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_site_grant_covers_only_alerts_from_edges),
        cmocka_unit_test(an_editor_without_the_grant_keeps_only_their_own_teams),
        cmocka_unit_test(a_root_members_edit_keeps_all_teams_at_the_site),
        cmocka_unit_test(a_later_site_grant_does_not_widen_a_silence),
        cmocka_unit_test(configuration_changes_add_no_teams),
        cmocka_unit_test(a_silence_for_all_teams_shrinks_with_its_author),
        cmocka_unit_test(preview_response_and_list_report_the_same_teams),
        cmocka_unit_test(a_silence_recovered_from_an_edge_survives_a_restart),
        cmocka_unit_test(a_change_that_is_reverted_before_the_nodes_agree_narrows_the_silence),
        cmocka_unit_test(removing_a_user_who_may_be_in_a_group_counts_as_a_change),
        cmocka_unit_test(edits_add_no_teams),
        cmocka_unit_test(moving_to_another_team_does_not_allow_edits_for_it),
        cmocka_unit_test(a_client_can_only_narrow_the_teams),
        cmocka_unit_test(a_recurring_silence_keeps_its_teams),
        cmocka_unit_test(a_recurrence_follows_team_changes_made_during_downtime),
        cmocka_unit_test(teams_are_recorded_for_a_stored_silence_without_them),
        cmocka_unit_test(each_copy_counts_once_toward_the_limit),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
