/* Edits on three nodes, with partitions, restarts, lost databases, restores and file changes. */
#include "tests/unit/global/oncall/edit_store/three_nodes.h"

#include "common/base/rand.h"
#include "global/core/config/edit_overlay/overlay.h"
#include "global/core/health/departed_users.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/oncall/edit_store/departure_records.h"
#include "global/core/oncall/edit_store/edit_sync.h"
#include "global/core/oncall/edit_store/edit_table.h"

#define CONFIG(more_users, rotation) \
    "globals: [{name: g1, url: 'https://g1'}, {name: g2, url: 'https://g2'},\n" \
    "          {name: g3, url: 'https://g3'}]\n" \
    "cluster: {secret_file: key}\n" \
    "editing: {users: true, schedules: true, teams: true}\n" \
    "access: {grants: [{role: admin, team: root, users: [ann, bob]}]}\n" \
    "receivers: [{name: hook, webhook_configs: [{url: 'http://hook/{{ .User.name }}'}]},\n" \
    "            {name: noc, webhook_configs: [{url: 'http://noc/'}]}]\n" \
    "users: [{name: ann, notify: &n [{receiver: hook}]}, {name: bob, notify: *n}" more_users "]\n" \
    "schedules: [{name: ops, time_zone: UTC, layers: [{users: [" rotation "]}]}]\n" \
    "escalation_policies: [{name: top, steps: [{notify: [{receiver: noc}], delay: 1h}]},\n" \
    "                      {name: ops, steps: [{notify: [{schedule: ops}], delay: 1h}]}]\n" \
    "teams: [{name: root, escalation_policy: top},\n" \
    "        {name: db, owns: [team=db], escalation_policy: ops}]\n"
#define LAYERS "schedule/ops/layers"
#define ONLY(user) "{\"value\":[{\"users\":[\"" user "\"]}]}"

static const char *const files[] = {CONFIG(", {name: cat, notify: *n}", "ann"), CONFIG("", "ann"),
                                    CONFIG(", {name: cat, notify: *n}", "bob")};
static const char *const settings[] = {LAYERS, "team/db/escalation", "user/cat/full_name"};
static struct world *const g1 = &net.nodes[0], *const g2 = &net.nodes[1], *const g3 = &net.nodes[2];
static struct arena *arena;

/* Resets the setting if `body` is empty. */
static uint64_t save(struct world *w, const char *author, const char *setting, const char *body)
{
    struct engine_input in = {
        .kind = ENGINE_REQUEST,
        .request = {.id = w->next_request++,
                    .listener = LISTENER_WEB,
                    .who = {.kind = PRINCIPAL_USER, .by = LOGIN_PASSWORD, .user = str_from(author)},
                    .method = body[0] != '\0' ? STR("PUT") : STR("DELETE"),
                    .path = arena_fmt(arena, "/api/v1/edits/%s", setting),
                    .query = STR_EMPTY,
                    .content_type = STR("application/json"),
                    .body = str_from(body)}};

    world_step(w, &in);
    return in.request.id;
}

static const char *value_at(struct world *w, const char *setting)
{
    struct edit_key key;

    assert_true(edit_key_parse(str_from(setting), &key));
    return config_setting_value(node_config(world_global(w)), key, arena).p;
}

static void load_file(struct world *w, const char *text)
{
    w->config_text = text;
    world_step(w, &(struct engine_input){.kind = ENGINE_CONFIG, .global_config = world_config(w)});
}

static size_t delivered(const char *recipient, const char *text)
{
    size_t n = 0;

    for (int i = 0; i < NODES; i++) {
        VEC_EACH (&net.nodes[i].sent, const struct page_sent, p)
            n += p->done && strstr(p->url, recipient) != NULL && strstr(p->body, text) != NULL;
    }
    return n;
}

static bool has_alarm(struct world *w, const char *name)
{
    for (const struct incident *i = incident_first(world_global(w)); i != NULL;
         i = incident_next(i)) {
        if (i->system != NULL && !i->system->resolved &&
            str_eq_c(labels_get(i->system->labels, STR("alertname")), name))
            return true;
    }
    return false;
}

static void isolate_g1(void)
{
    net.partitioned[0][1] = net.partitioned[0][2] = true;
}

static void fire_at_g1(void)
{
    grant(g1, fra_e1, UUID_A);
    SEND_ALERT(g1, fra_e1, UUID_A, .name = "DiskFull", .team = "db", .fp = 1, .episode = 1,
               .seq = 1);
}

static int setup(void **state UNUSED)
{
    arena = arena_new(0);
    net_start(files[0]);
    return 0;
}

static int teardown(void **state UNUSED)
{
    net_clear();
    arena_free(arena);
    return 0;
}

/* ---- single faults ---- */

static void status_200_waits_for_every_database(void **state UNUSED)
{
    uint64_t request;

    g3->manual_commit = true;
    request = save(g1, "ann", LAYERS, ONLY("bob"));
    net_run(MS_PER_S);
    assert_int_equal(world_status(g1, request), 0);
    world_commit(g3);
    net_run(100);
    assert_answer(g1, request, 200, "\"missing_nodes\":[]");
    request = save(g1, "ann", LAYERS, ONLY("cat"));
    net_run(4 * MS_PER_S);
    assert_answer(g1, request, 202, "\"missing_nodes\":[\"g3\"]");
}

static void a_node_forwards_the_edits_of_others(void **state UNUSED)
{
    net.partitioned[0][2] = true;
    (void)save(g1, "ann", LAYERS, ONLY("bob"));
    net_run(100);
    assert_contains(value_at(g3, LAYERS), "bob");
}

static void the_higher_version_wins_and_the_other_author_is_notified_once(void **state UNUSED)
{
    isolate_g1();
    (void)save(g1, "ann", LAYERS, ONLY("bob"));
    (void)save(g1, "ann", LAYERS, ONLY("cat"));
    net_run(30 * MS_PER_S);
    (void)save(g2, "bob", LAYERS, ONLY("bob"));
    net_reconnect();
    net_run(3 * MS_PER_MIN);
    assert_contains(value_at(g2, LAYERS), "cat");
    assert_int_equal(delivered("/bob", "was replaced"), 1);
    assert_int_equal(delivered("/ann", "was replaced"), 0);
}

static void stored_edits_apply_without_peers_and_with_a_new_secret(void **state UNUSED)
{
    (void)save(g2, "ann", LAYERS, ONLY("bob"));
    net_run(100);
    isolate_g1();
    g1->secret = "fedcba9876543210fedcba9876543210";
    net_restart(0, false);
    fire_at_g1();
    net_run(5 * MS_PER_S);
    assert_int_equal(delivered("/bob", "DiskFull"), 1);
}

static void an_empty_node_synchronizes_before_it_pages_or_saves(void **state UNUSED)
{
    (void)save(g2, "ann", LAYERS, ONLY("bob"));
    net_run(100);
    rows_drop(&g1->disk);
    net_restart(0, false);
    fire_at_g1();
    assert_answer(g1, save(g1, "ann", LAYERS, ONLY("cat")), 503, "has not received the edits");
    net_run(5 * MS_PER_S);
    assert_int_equal(delivered("/bob", "DiskFull"), 1);
    assert_int_equal(delivered("/ann", "DiskFull"), 0);
}

static void a_restored_node_without_peers_pages_after_ten_seconds(void **state UNUSED)
{
    isolate_g1();
    net_restart(0, true);
    fire_at_g1();
    net_run(EDIT_SYNC_WAIT_MS - 100);
    assert_int_equal(delivered("/ann", "DiskFull"), 0);
    grant_with_high(g1, fra_e1, UUID_A, 1);
    net_run(2 * MS_PER_S);
    assert_int_equal(delivered("/ann", "DiskFull"), 1);
    net_run(9 * MS_PER_MIN);
    assert_false(has_alarm(g1, "TocsinEditsNotSynchronized"));
    net_run(MS_PER_MIN);
    assert_true(has_alarm(g1, "TocsinEditsNotSynchronized"));
    net_run(2 * MS_PER_MIN);
    assert_true(delivered("noc", "TocsinEditsNotSynchronized") > 0);
    net_reconnect();
    net_run(MS_PER_MIN);
    for (int i = 0; i < NODES; i++)
        assert_false(has_alarm(&net.nodes[i], "TocsinEditsNotSynchronized"));
}

/* ---- users who leave ---- */

#define FULL_NAME "user/cat/full_name"
#define WITH_CAT files[0]
#define WITHOUT_CAT files[1]

static void load_everywhere(const char *text, int64_t then_ms)
{
    for (int i = 0; i < NODES; i++)
        load_file(&net.nodes[i], text);
    net_run(then_ms);
}

static void edit_cat(void)
{
    uint64_t request = save(g1, "ann", FULL_NAME, "{\"value\":\"Old Cat\"}");

    net_run(MS_PER_S);
    assert_int_equal(world_status(g1, request), 200);
}

static void assert_cat_has_left(bool has_left)
{
    for (struct world *w = net.nodes; w < net.nodes + NODES; w++) {
        assert_string_equal(value_at(w, FULL_NAME), has_left ? "null" : "\"Old Cat\"");
        assert_int_equal(departure_count(world_global(w), STR("cat"), arena) > 0, has_left);
        assert_int_equal(has_alarm(w, "TocsinEditUnusable"), has_left);
    }
}

static void an_edit_waits_for_confirmation_after_an_hour_of_absence(void **state UNUSED)
{
    edit_cat();
    load_everywhere(WITHOUT_CAT, DEPARTURE_MS / 2);
    for (int i = 0; i < NODES; i++) /* A restart does not start the hour again. */
        net_restart(i, false);
    net_run(DEPARTURE_MS / 2 + MS_PER_S);
    load_everywhere(WITH_CAT, MS_PER_S);
    rows_drop(&g3->disk);
    net_restart(2, false);
    net_run(MS_PER_MIN);
    assert_cat_has_left(true);
    assert_int_equal(delivered("/ann", "was replaced"), 0);
    edit_cat();
    net_run(MS_PER_MIN);
    for (struct world *w = net.nodes; w < net.nodes + NODES; w++) {
        assert_contains(value_at(w, FULL_NAME), "Old Cat");
        assert_false(has_alarm(w, "TocsinEditUnusable"));
    }
}

static void shorter_absences_change_nothing(void **state UNUSED)
{
    edit_cat();
    for (int n = 0; n < 2; n++) {
        load_everywhere(WITHOUT_CAT, DEPARTURE_MS - MS_PER_S);
        load_everywhere(WITH_CAT, MS_PER_MIN);
    }
    assert_cat_has_left(false);
}

static void outdated_files_on_one_node_are_no_departure(void **state UNUSED)
{
    edit_cat();
    load_file(g3, WITHOUT_CAT);
    net_run(DEPARTURE_MS + 5 * MS_PER_MIN);
    net_restart(2, false);
    net_run(5 * MS_PER_MIN);
    load_everywhere(WITH_CAT, MS_PER_MIN);
    assert_cat_has_left(false);
}

/* ---- random faults ---- */

#define STEPS 60

struct change {
    uint64_t id, request;
    int node;
    const char *setting, *author, *body;
    struct change *replaced; /* The change that the node had when this one was saved. */
    bool is_accounted_for;
};

struct run {
    struct rand rand;
    int durable; /* This node never loses its database. */
    struct rows backups[NODES];
    struct change changes[STEPS];
    size_t n;
};

static uint64_t id_at(int node, const char *setting)
{
    const struct stored_edit *e =
        edit_table_find(world_global(&net.nodes[node]), str_from(setting));

    return e != NULL ? e->record.id : 0;
}

static struct change *change_at(struct run *r, int node, const char *setting)
{
    for (size_t i = 0; i < r->n; i++) {
        if (r->changes[i].id == id_at(node, setting))
            return &r->changes[i];
    }
    return NULL;
}

static void save_at_random(struct run *r, int node)
{
    const struct str bodies[] = {
        arena_fmt(arena,
                  "{\"value\":[{\"users\":[\"bob\",\"cat\"],\"start\":\"2023-01-02 "
                  "09:00\",\"every\":\"%zud\"}]}",
                  r->n + 1),
        arena_fmt(arena,
                  "{\"value\":{\"steps\":[{\"notify\":[{\"user\":\"cat\"}],\"delay\":\"%zum\"}]}}",
                  r->n + 1),
        arena_fmt(arena, "{\"value\":\"Cat %zu\"}", r->n)};
    size_t which = rand_below(&r->rand, ARRAY_SIZE(settings));
    struct change c = {
        .node = node, .setting = settings[which], .replaced = change_at(r, node, settings[which])};
    uint64_t before = id_at(node, c.setting);

    c.author = rand_chance(&r->rand, 5000) ? "ann" : "bob";
    c.body = rand_chance(&r->rand, 2000) ? "" : bodies[which].p;
    c.request = save(&net.nodes[node], c.author, c.setting, c.body);
    c.id = id_at(node, c.setting);
    if (c.id != before)
        r->changes[r->n++] = c;
    else
        assert_true(world_status(&net.nodes[node], c.request) >= 400);
}

static void copy_rows(struct rows *to, const struct rows *from)
{
    rows_drop(to);
    for (size_t i = 0; i < from->n; i++)
        rows_apply(to, &from->v[i]);
}

static void random_step(struct run *r)
{
    int node = (int)rand_below(&r->rand, NODES);
    uint64_t action = rand_below(&r->rand, 20);
    struct world *w = &net.nodes[node];

    if (w->engine == NULL) {
        net_restart(node, false);
    } else if (action == 0) {
        net_kill(node);
    } else if (action == 1) {
        copy_rows(&r->backups[node], &w->disk);
    } else if (action == 2 && node != r->durable) {
        copy_rows(&w->disk, &r->backups[node]);
        net_restart(node, true);
    } else if (action == 3 && node != r->durable) {
        rows_drop(&w->disk);
        net_restart(node, false);
    } else if (action == 4) {
        load_file(w, files[rand_below(&r->rand, ARRAY_SIZE(files))]);
    } else if (action == 5 || action == 6) {
        net.partitioned[node][(node + 1) % NODES] = true;
    } else if (action == 7 || action == 8) {
        net_reconnect();
    } else {
        save_at_random(r, node);
    }
    net_run(rand_between(&r->rand, 0, rand_chance(&r->rand, 5000) ? 6 : 6 * MS_PER_S));
}

static void end_faults(struct run *r)
{
    const char *file = files[rand_below(&r->rand, ARRAY_SIZE(files))];

    net_reconnect();
    for (int i = 0; i < NODES; i++) {
        if (net.nodes[i].engine == NULL)
            net_restart(i, false);
        load_file(&net.nodes[i], file);
        rows_drop(&r->backups[i]);
    }
    net_run(150 * MS_PER_S);
}

/* A change also accounts for those that its author could see and chose to replace. */
static void account_for(struct change *c)
{
    for (; c != NULL; c = c->replaced)
        c->is_accounted_for = true;
}

/* Only resets can be equal, because every value is unique. */
static bool was_repeated(const struct run *r, const struct change *c)
{
    for (const struct change *other = r->changes; other < r->changes + r->n; other++) {
        if (other == c || other->setting != c->setting)
            continue;
        if (strcmp(other->author, c->author) == 0 && strcmp(other->body, c->body) == 0)
            return true;
    }
    return false;
}

static void check_nodes_agree(uint64_t seed)
{
    for (int i = 0; i < NODES; i++) {
        assert_true(edits_are_synchronized(world_global(&net.nodes[i])));
        for (size_t k = 0; k < ARRAY_SIZE(settings); k++) {
            if (id_at(i, settings[k]) != id_at(0, settings[k]) ||
                strcmp(value_at(&net.nodes[i], settings[k]), value_at(g1, settings[k])) != 0)
                fail_msg("seed %lu: the nodes disagree about %s", seed, settings[k]);
        }
    }
}

/* Returns the number of confirmed changes. */
static size_t check_no_silent_loss(struct run *r, uint64_t seed)
{
    size_t confirmed = 0;

    for (struct change *c = r->changes; c < r->changes + r->n; c++) {
        bool is_notified =
            delivered(c->author, arena_fmt(arena, OVERRULED_PREFIX "%016lx", c->id).p) > 0;

        if (c->id == id_at(0, c->setting) || is_notified || was_repeated(r, c))
            account_for(c);
    }
    for (const struct change *c = r->changes; c < r->changes + r->n; c++) {
        int status = world_status(&net.nodes[c->node], c->request);

        if (status != 200 && (status != 202 || c->node != r->durable))
            continue;
        if (!c->is_accounted_for)
            fail_msg("seed %lu: %s was not notified about the loss of %s", seed, c->author,
                     c->body);
        confirmed++;
    }
    return confirmed;
}

static void nodes_agree_and_lose_no_confirmed_edit_silently(void **state)
{
    const char *is_long = getenv("TOCSIN_LONG");
    uint64_t seeds = is_long != NULL && strcmp(is_long, "1") == 0 ? 200 : 6;
    size_t confirmed = 0, notices = 0;

    for (uint64_t seed = 1; seed <= seeds; seed++) {
        struct run r = {.durable = (int)(seed % NODES)};

        rand_seed(&r.rand, seed);
        (void)setup(state);
        for (int i = 0; i < STEPS; i++)
            random_step(&r);
        end_faults(&r);
        check_nodes_agree(seed);
        confirmed += check_no_silent_loss(&r, seed);
        notices += delivered("hook", "was replaced");
        (void)teardown(state);
    }
    print_message("%lu seeds, %zu confirmed changes, %zu notices\n", seeds, confirmed, notices);
    assert_true(confirmed > seeds && notices > 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(status_200_waits_for_every_database),
        TEST(a_node_forwards_the_edits_of_others),
        TEST(the_higher_version_wins_and_the_other_author_is_notified_once),
        TEST(stored_edits_apply_without_peers_and_with_a_new_secret),
        TEST(an_empty_node_synchronizes_before_it_pages_or_saves),
        TEST(a_restored_node_without_peers_pages_after_ten_seconds),
        TEST(an_edit_waits_for_confirmation_after_an_hour_of_absence),
        TEST(shorter_absences_change_nothing),
        TEST(outdated_files_on_one_node_are_no_departure),
        cmocka_unit_test(nodes_agree_and_lose_no_confirmed_edit_silently),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
