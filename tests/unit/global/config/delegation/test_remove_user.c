/* Property test: removing any one user leaves every file loaded, and ends all of that user's
 * access.
 *
 * Each seed defines users in random files, and refers to them from random rotations, steps, roles
 * and member lists. The file that loses the user is valid in one run, and has another error in the
 * next. */
#define PHONE_SETTINGS ", digest: false"
#include "tests/unit/global/phone_world.h"

#include "global/core/api/webhooks/button_users.h"
#include "global/core/incidents/paging/ack_links.h"
#include "tests/lib/memory_files.h"

#define USERS 6
#define SEEDS 12

enum { ROOT, SHARED_USERS, TEAM, TEAM_USERS, SUBTEAM, FILES };

static const char *const paths[FILES] = {"global.yml", "users.yml", "a/team.yml", "a/users.yml",
                                         "a/b/team.yml"};

struct plan {
    uint64_t seed;
    int removed; /* The user who is left out, or -1. */
    bool has_error;
    struct rand rand;
    int file_of[USERS];
};

/* Returns a user whom the file can refer to. */
static int any_user(struct plan *p, int file)
{
    for (;;) {
        int user = (int)rand_below(&p->rand, USERS);

        if (p->file_of[user] <= file + 1)
            return user;
    }
}

static void add_references(struct buf *b, struct plan *p, int file)
{
    int u[6];

    for (size_t i = 0; i < ARRAY_SIZE(u); i++)
        u[i] = any_user(p, file);
    buf_add_fmt(b,
                "schedules: [{name: s%d, time_zone: UTC, layers: [{start: '2020-01-06 09:00', "
                "users: [u%d, u%d, u%d], leaves: {u%d: 2040-01-01}}]}]\n",
                file, u[0], u[1], u[2], u[2]);
    buf_add_fmt(b,
                "escalation_policies: [{name: p, steps: [{notify: [{schedule: s%d}, {user: u%d}, "
                "{role: lead}]}]}]\n",
                file, u[3]);
    if (file == ROOT)
        buf_add_fmt(b,
                    "teams: [{name: root, escalation_policy: p, roles: {lead: u%d}, members: "
                    "[u%d]}, {name: a, owns: [team=plat], delegate: a/team.yml}]\n",
                    u[4], u[5]);
    else
        buf_add_fmt(b, "escalation_policy: p\nroles: {lead: u%d}\nmembers: [u%d]\n", u[4], u[5]);
}

static struct str file_text(struct plan *p, int file, struct arena *a)
{
    static const char root[] = PHONE_RECEIVERS
        "user_files: [users.yml]\naccess: {accounts: [admin], login_domains: [example.org], "
        "grants: [{role: admin, team: root, users: [admin, u0, u1, u2, u3, u4, u5]}]}\n";
    static const char team[] = "team: a\nuser_files: [users.yml]\nteams: [{name: b, owns: "
                               "[alertname=A], delegate: b/team.yml}]\n";
    static const char *const heads[FILES] = {root, "", team, "", "team: b\n"};
    const char *key = "users:\n";
    struct buf b = BUF_EMPTY;

    buf_add_str(&b, str_from(heads[file]));
    for (int n = 0; n < USERS; n++) {
        if (p->file_of[n] != file || n == p->removed)
            continue;
        buf_add_fmt(&b,
                    "%s- {name: u%d, contacts: {phone: '+49%d', telegram: '%d'}, notify: "
                    "[{receiver: sms}]}\n",
                    key, n, n, n);
        key = "";
    }
    if (file != SHARED_USERS && file != TEAM_USERS)
        add_references(&b, p, file);
    if (p->has_error && p->file_of[p->removed] == file)
        buf_add_str(&b, STR("misspelled: 1\n"));
    return buf_take(&b, a);
}

static void reload(struct world *w, struct memory_files *files, struct plan *p, struct arena *a)
{
    struct engine_input in = {.kind = ENGINE_CONFIG};
    struct config_report report;

    rand_seed(&p->rand, p->seed);
    for (int n = 0; n < USERS; n++)
        p->file_of[n] = (int)rand_below(&p->rand, n == 0 ? TEAM : FILES);
    for (int file = 0; file < FILES; file++)
        memory_files_set(files, str_from(paths[file]), file_text(p, file, a));
    config_report_init(&report, STR("global.yml"));
    in.global_config = memory_files_load(files, &report);
    config_report_clear(&report);
    if (in.global_config == NULL) {
        assert_true(p->has_error && p->file_of[p->removed] == ROOT);
        assert_int_equal(
            config_lock_out_removed(unconst(node_config(world_global(w))), files->v[0].text), 1);
        return;
    }
    assert_int_equal(in.global_config->files_n, FILES - 1);
    for (size_t i = 0; i < in.global_config->files_n; i++)
        assert_in_range(in.global_config->files[i]->state, CONFIG_FILE_CURRENT,
                        p->has_error ? CONFIG_FILE_LAST_GOOD : CONFIG_FILE_CURRENT);
    assert_int_equal(global_config_set_secret(in.global_config, str_from(w->secret), NULL), 0);
    world_step(w, &in);
}

/* The request is anonymous if `login` is NULL. */
static const struct answer *call(struct world *w, const char *login, const char *method,
                                 struct str path, struct str query, struct str body)
{
    struct engine_input in = {
        .kind = ENGINE_REQUEST,
        .request = {.id = w->next_request++,
                    .listener = LISTENER_WEB,
                    .who = {.kind = login != NULL ? PRINCIPAL_USER : PRINCIPAL_NONE,
                            .user = str_from(login)},
                    .method = str_from(method),
                    .path = path,
                    .query = query,
                    .body = body}};

    world_step(w, &in);
    return world_answer(w, in.request.id);
}

static struct str query_in(const char *text, struct arena *a)
{
    const char *query = strchr(text, '?') + 1;
    const char *escape = strstr(query, "\\u0026");

    if (escape == NULL)
        return arena_str(a, (struct str){query, strcspn(query, "\"")});
    return arena_fmt(a, "%.*s&%.*s", (int)(escape - query), query, (int)strcspn(escape + 6, "\""),
                     escape + 6);
}

static bool is_acked_by(const struct incident *i, const char *name)
{
    VEC_EACH (&i->facts.shared.acks, const struct ack, ack) {
        if (strcmp(ack->user, name) == 0)
            return true;
    }
    return false;
}

/* The user gets a page, a link and a calendar URL, and tries to use them after the change. */
static void check_access(struct plan change, int user, bool by_call)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const char *name = arena_fmt(a, "u%d", user).p;
    struct memory_files files = {.allows_missing_users = true};
    bool allowed = user != change.removed;
    struct str path, link, calendar;
    const struct person *person;
    struct incident *i;
    struct world w;

    world_init_config(&w, "g1", PHONES);
    reload(&w, &files, &(struct plan){.seed = change.seed, .removed = -1}, a);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    i = world_report(&w, UUID_A, 1)->incident;
    path = arena_fmt(a, "/api/v1/incidents/%s", i->id);
    (void)call(&w, "admin", "POST", arena_fmt(a, "%s/responders", path.p), STR(""),
               arena_fmt(a, "{\"user\":\"%s\"}", name));
    deliver_all(&w);
    person = global_config_find_user(node_config(world_global(&w)), str_from(name));
    link = query_in(link_url(world_global(&w), "incidents", incident_id(i), person, false, a).p, a);
    calendar = query_in(
        call(&w, name, "GET", arena_fmt(a, "/api/v1/users/%s/calendar", name), STR(""), STR(""))
            ->body,
        a);

    reload(&w, &files, &change, a);
    assert_int_equal(call(&w, name, "GET", path, STR(""), STR(""))->status == 200, allowed);
    assert_int_equal(
        call(&w, arena_fmt(a, "%s@example.org", name).p, "GET", path, STR(""), STR(""))->status ==
            200,
        allowed);
    assert_int_equal(call(&w, NULL, "GET", path, link, STR(""))->status == 200, allowed);
    assert_int_equal(call(&w, NULL, "GET", STR("/calendar.ics"), calendar, STR(""))->status == 200,
                     allowed);
    assert_int_equal(button_users_find(node_config(world_global(&w)),
                                       (struct digest_members){.v = &i, .n = 1}, STR("telegram"),
                                       str_from(name + 1), &person),
                     allowed);
    if (by_call)
        (void)POST(&w, arena_fmt(a, "incident=%s&user=%s", i->id, name).p,
                   {"CallSid", CA("1"), "Digits", "1", NULL});
    else
        (void)TEXT(&w, arena_fmt(a, "+49%d", user).p, SM("1"), arena_fmt(a, "ack %.8s", i->id).p);
    assert_int_equal(is_acked_by(i, name), allowed);
    world_clear(&w);
    buf_clear(&files.last_good);
}

static void only_the_removed_user_loses_access(void **state UNUSED)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        for (int n = 0; n < 2 * USERS; n++) {
            const struct plan change = {.seed = seed, .removed = n / 2, .has_error = n % 2 != 0};

            check_access(change, change.removed, seed % 2 != 0);
            check_access(change, (change.removed + 1) % USERS, seed % 2 != 0);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_removed_user_loses_access),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
