/* Tests the `access` section of global.yml, and how logins and roles work with team files. */
#include "tests/lib/config_text.h"
#include "tests/lib/memory_files.h"
#include "tests/lib/test.h"

#include "global/core/config/logins.h"
#include "global/core/config/permissions.h"

#define ROOT \
    "receivers: [{name: hook, webhook_configs: [{url: 'http://hook/'}]}]\n" \
    "users: [{name: ann, logins: [Ann@example.org, a.n], notify: [{receiver: hook}]}]\n" \
    "user_files: [users/*.yml]\n" \
    "escalation_policies: [{name: top, steps: [{notify: [{user: ann}]}]}]\n" \
    "teams:\n" \
    "- {name: root, escalation_policy: top}\n" \
    "- {name: db, owns: [team=db], delegate: db/team.yml}\n" \
    "- {name: net, owns: [team=net], members: [ann@example.org]}\n"
#define DB "team: db\nescalation_policy: top\nteams: [{name: pg, owns: [service=pg]}]\n"
#define USER(settings) "users: [{notify: [{receiver: hook}], " settings "}]\n"
#define HEX "00112233445566778899aabbccddeeff"
#define HASH "hash: 'sha256:" HEX HEX "'"
#define TOKEN(more) "{tokens: [{name: t, expires: never, " HASH ", " more "}]}"
#define OIDC(more) "{oidc: {issuer: 'https://id.example', client_id: c, " more "}}"
#define ISSUER(url) "{oidc: {client_id: c, issuer: '" url "'}}"

static struct memory_files files;
static struct global_config *config;
static struct config_report report;
static struct arena *arena;

static void set(const char *path, const char *text)
{
    memory_files_set(&files, str_from(path), str_from(text));
}

/* Returns the errors of global.yml. `access` is NULL to omit the section. */
static const char *load(const char *access)
{
    set("global.yml", access != NULL ? arena_fmt(arena, ROOT "access: %s\n", access).p : ROOT);
    global_config_unref(config);
    config_report_clear(&report);
    config_report_init(&report, STR("global.yml"));
    buf_clear(&files.last_good);
    config = memory_files_load(&files, &report);
    return config_errors_text(arena, &report.errors);
}

static int setup(void **state UNUSED)
{
    arena = arena_new(0);
    files = (struct memory_files){.last_good = BUF_EMPTY};
    set("global.yml", ROOT); /* It must be the first file. */
    set("db/team.yml", DB USER("name: bob") "members: [bob]\n");
    return 0;
}

static int teardown(void **state UNUSED)
{
    global_config_unref(config);
    config = NULL;
    config_report_clear(&report);
    buf_clear(&files.last_good);
    arena_free(arena);
    return 0;
}

static struct str owner(const char *login)
{
    return login_owner(config, str_from(login), arena);
}

static enum role role(const char *user, const char *group, const char *team)
{
    struct subject s = {str_from(user), granted_group_tag(config, str_from(group))};

    return subject_role(config, s, global_config_find_team(config, str_from(team)));
}

static const char *file_errors(void)
{
    struct buf b = BUF_EMPTY;

    for (size_t i = 0; i < config->files_n; i++)
        buf_add_str(&b, config->files[i]->error);
    return arena_str(arena, buf_take(&b, arena)).p;
}

static void logins_belong_to_one_user(void **state UNUSED)
{
    static const char *const cases[][2] = {
        {"ann", "ann"},          {"Ann", ""},      {"ANN@EXAMPLE.ORG", "ann"},
        {"a.n", "ann"},          {"lead", "lead"}, {"b@x.example", "bob"},
        {"gone@x.example", ""},  {"", ""},         {"Bob@corp.example", "bob"},
        {"bob@example.org", ""}, {"bob@", ""},     {"lead@corp.example", ""},
        {"@corp.example", ""},   {"token:t", ""},  {"bob@x@corp.example", ""}};

    assert_string_equal(load("{accounts: [lead], login_domains: [corp.example], "
                             "logins: {b@x.example: bob, gone@x.example: gone}}"),
                        "");
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_str_eq(owner(cases[i][0]), cases[i][1]);
    assert_contains(config_errors_text(arena, &report.warnings), "\"gone\" is not listed");
}

static void roles_apply_to_a_team_and_the_teams_below_it(void **state UNUSED)
{
    assert_string_equal(load("{accounts: [lead], grants: [{role: admin, team: db, users: [lead], "
                             "groups: [dba]}, {role: admin, team: none, users: [ann]}]}"),
                        "");
    assert_contains(config_errors_text(arena, &report.warnings), "team \"none\" is not defined");
    assert_int_equal(role("lead", "", "pg"), ROLE_ADMIN);
    assert_int_equal(role("lead", "", "root"), ROLE_NONE);
    assert_int_equal(role("bob", "", "pg"), ROLE_RESPONDER);
    assert_int_equal(role("bob", "", "net"), ROLE_NONE);
    assert_int_equal(role("ann", "", "net"), ROLE_RESPONDER);
    assert_int_equal(role("ann", "DBA", "db"), ROLE_NONE);
    assert_int_equal(role("ann", "dba", "db"), ROLE_ADMIN);
    assert_int_equal(role("guest", "dba", "db"), ROLE_NONE);
}

static void an_unlisted_login_is_an_admin_only_without_the_section(void **state UNUSED)
{
    assert_string_equal(load(NULL), "");
    assert_int_equal(role("anyone", "", "root"), ROLE_ADMIN);
    assert_int_equal(role("bob", "", "root"), ROLE_NONE);
    assert_string_equal(load(""), "");
    assert_int_equal(role("anyone", "", "root"), ROLE_NONE);
}

static void a_team_file_cannot_take_over_an_identity(void **state UNUSED)
{
    static const char *const cases[][2] = {
        {DB USER("name: lead"), "already defined"},
        {DB USER("name: a.n"), "already defined"},
        {DB USER("name: 'token:t'"), "invalid user name"},
        {DB USER("name: bob, logins: [boss@example.org]"), "cannot define \"logins\""},
        {DB "user_files: [people.yml]\n", "cannot define \"logins\""},
        {DB "access: {accounts: [bob]}\n", "field access not found"}};

    set("db/people.yml", USER("name: bob, logins: [boss@example.org]"));
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        set("db/team.yml", cases[i][0]);
        assert_string_equal(load("{accounts: [lead]}"), "");
        assert_contains(file_errors(), cases[i][1]);
        assert_str_eq(owner("a.n"), "ann");
        assert_str_eq(owner("boss@example.org"), "");
        assert_null(global_config_find_user(config, STR("lead")));
    }
}

static void a_team_file_cannot_give_a_role_to_a_token_or_a_stranger(void **state UNUSED)
{
    set("db/team.yml", DB "members: ['token:t', stranger]\n");
    assert_string_equal(load(TOKEN("role: viewer")), "");
    assert_int_equal(role("token:t", "", "db"), ROLE_VIEWER);
    assert_int_equal(role("stranger", "", "db"), ROLE_NONE);
}

static void a_user_file_of_the_root_can_add_only_unused_logins(void **state UNUSED)
{
    static const char *const conflicts[] = {USER("name: cat, logins: [ann]"),
                                            USER("name: cat, logins: [ann@example.org]"),
                                            USER("name: cat, logins: [lead]"), USER("name: lead")};

    set("users/cat.yml", USER("name: cat, logins: [cat@example.org]"));
    assert_string_equal(load("{accounts: [lead]}"), "");
    assert_str_eq(owner("cat@example.org"), "cat");
    for (size_t i = 0; i < ARRAY_SIZE(conflicts); i++) {
        set("users/cat.yml", conflicts[i]);
        assert_string_equal(load("{accounts: [lead]}"), "");
        assert_contains(file_errors(), "already defined");
        assert_str_eq(owner("ann@example.org"), "ann");
        assert_str_eq(owner("lead"), "lead");
    }
}

static void each_error_is_reported(void **state UNUSED)
{
    static const char *const cases[][2] = {
        {"[a]", "9: "},
        {"{roles: {}}", "field roles not found"},
        {"{grants: [{role: admin, team: db}]}", "a grant needs \"users\" or \"groups\""},
        {"{grants: [{role: root, team: db, users: [ann]}]}", "unknown role \"root\""},
        {"{grants: [{team: db, users: [ann]}]}", "role"},
        {"{grants: [{role: admin, users: [ann]}]}", "team"},
        {"{grants: [{role: admin, team: db, sites: [fra1], users: [ann]}]}", "cannot be combined"},
        {"{grants: [{sites: ['*'], users: [ann]}]}", "invalid site name"},
        {"{accounts: [ann]}", "already defined"},
        {"{accounts: [lead, lead]}", "already defined"},
        {"{accounts: ['']}", "invalid login"},
        {"{accounts: [\"a\\tb\"]}", "invalid login"},
        {"{accounts: [a" HEX HEX HEX HEX "]}", "invalid login"},
        {"{accounts: ['token:t']}", "invalid login"},
        {"{logins: {ANN@example.org: bob}}", "already defined"},
        {"{session_lifetime: 0s}", "session_lifetime"},
        {"{session_lifetime: 91d}", "session_lifetime"},
        {"{tokens: [{name: t, role: admin, expires: never}]}", "hash"},
        {"{tokens: [{name: t, role: admin, " HASH "}]}", "expires"},
        {"{tokens: [{name: t, role: admin, expires: soon, " HASH "}]}", "must be a date"},
        {"{tokens: [{name: 'a b', role: admin, expires: never, " HASH "}]}", "invalid token name"},
        {"{tokens: [{name: t, role: admin, expires: never, hash: tocsin_t_x}]}", "64 hexadecimal"},
        {"{tokens: [&t {name: t, role: admin, expires: never, " HASH "}, *t]}", "same name or"},
        {TOKEN(""), "needs either a role or a purpose"},
        {TOKEN("role: admin, purpose: metrics"), "needs either a role or a purpose"},
        {TOKEN("purpose: all"), "unknown purpose"},
        {TOKEN("purpose: metrics, team: db"), "\"team\" requires a role"},
        {TOKEN("role: admin, heartbeats: [a]"), "requires the purpose heartbeats"},
        {TOKEN("purpose: alerts"), "alerts are sent to the edges"},
        {"{oidc: {client_id: c}}", "issuer"},
        {"{oidc: {issuer: 'https://id.example'}}", "client_id"},
        {ISSUER("http://id.example"), "must be an https:// URL"},
        {ISSUER("http://localhost.example"), "must be an https:// URL"},
        {ISSUER("http://localhost:80@id.example"), "must be an https:// URL"},
        {ISSUER("https://id.example/?a"), "without a query"},
        {OIDC("client_secret: s, client_secret_file: f"), "client_secret_file"},
        {OIDC("device_client_secret: s"), "requires \"device_client_id\""},
        {OIDC("client_auth: jwt"), "client_auth"},
        {OIDC("login_claim: ''"), "must not be empty"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const char *errors = load(cases[i][0]);

        if (strstr(errors, cases[i][1]) == NULL)
            fail_msg("%s: expected \"%s\", got \"%s\"", cases[i][0], cases[i][1], errors);
        assert_lacks(errors, "tocsin_t_x");
    }
    assert_string_equal(load(ISSUER("http://[::1]:8080/realms/a")), "");
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(logins_belong_to_one_user),
        TEST(roles_apply_to_a_team_and_the_teams_below_it),
        TEST(an_unlisted_login_is_an_admin_only_without_the_section),
        TEST(a_team_file_cannot_take_over_an_identity),
        TEST(a_team_file_cannot_give_a_role_to_a_token_or_a_stranger),
        TEST(a_user_file_of_the_root_can_add_only_unused_logins),
        TEST(each_error_is_reported),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
