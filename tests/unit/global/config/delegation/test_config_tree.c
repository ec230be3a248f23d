/* Tests how team files and user files are loaded, and what happens when one of them is broken. */
#include "tests/lib/config_text.h"
#include "tests/lib/memory_files.h"
#include "tests/lib/test.h"

#include "global/core/config/permissions.h"
#include "global/core/incidents/silences/team_scope_matchers.h"

#define DB "db/team.yml"
#define NET "net/team.yml"
#define ROOT(more) \
    "global: {opsgenie_api_key: k, smtp_smarthost: 'm:25', smtp_from: a@b.org, " \
    "smtp_auth_password: p}\n" \
    "receivers:\n" \
    "- {name: hook, webhook_configs: [{url: 'http://hook/'}]}\n" \
    "- {name: any, webhook_configs: [{url: '{{ .User.url }}', http_config: {bearer_token: t}}]}\n" \
    "users: [{name: ann, notify: [{receiver: hook}]}]\n" \
    "user_files: [users/*.yml]\n" \
    "escalation_policies: [{name: top, steps: [{notify: [{user: ann}]}]}]\n" \
    "teams:\n" \
    "- {name: root, escalation_policy: top, members: [ann]}\n" \
    "- {name: db, owns: [team=db], delegate: " DB "}\n" \
    "- {name: net, owns: [team=net], delegate: " NET "}\n" \
    "- {name: app, owns: [team=app]}\n" \
    "- {name: cache, parent: app, owns: [service=cache]}\n" more
#define USER(name) "users: [{name: " name ", notify: [{receiver: hook}]}]\n"
#define TEAM(name, user) \
    "team: " name "\nescalation_policy: own\n" USER( \
        user) "escalation_policies: [{name: own, steps: [{notify: [{user: " user "}]}]}]\n"
#define GOOD_DB TEAM("db", "bob") /* It has four lines. */

static struct memory_files files;
static struct global_config *config;
static struct config_report report;
static struct arena *arena;

static void set(const char *path, const char *text)
{
    memory_files_set(&files, str_from(path), str_from(text));
}

static void load(void)
{
    global_config_unref(config);
    config_report_clear(&report);
    config_report_init(&report, STR("global.yml"));
    config = memory_files_load(&files, &report);
}

static int setup(void **state UNUSED)
{
    arena = arena_new(0);
    files = (struct memory_files){.last_good = BUF_EMPTY};
    set("global.yml", ROOT(""));
    set(DB, GOOD_DB);
    set(NET, TEAM("net", "nia"));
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

static const struct config_file *file(const char *name)
{
    assert_string_equal(config_errors_text(arena, &report.errors), "");
    for (size_t i = 0; i < config->files_n; i++) {
        if (str_eq_c(config->files[i]->name, name))
            return config->files[i];
    }
    fail_msg("%s is not part of the configuration", name);
    abort();
}

static struct labels alert(const char *team, const char *service)
{
    struct label *v = ARENA_ARRAY(arena, struct label, 2);

    v[0] = (struct label){STR("service"), str_from(service)};
    v[1] = (struct label){STR("team"), str_from(team)};
    return (struct labels){v, 2};
}

static struct str first_paged(const char *team)
{
    return team_owner(config, alert(team, "x"))->policy->steps[0].targets[0].person->user.name;
}

static void a_team_file_configures_its_team_and_subteams(void **state UNUSED)
{
    set(DB, GOOD_DB "members: [bob]\n"
                    "teams: [{name: pg, owns: [service=pg], delegate: pg/team.yml}]\n"
                    "rules: [{name: wide, by: [service]}]\n"
                    "heartbeats: [{name: backup, every: 1h, labels: {team: db}}]\n");
    set("db/pg/team.yml", "team: pg\nescalation_policy: own\nroles: {lead: ann}\n");
    load();
    assert_str_eq(file("db/pg/team.yml")->error, "");
    assert_str_eq(first_paged("db"), "bob");
    assert_str_eq(first_paged("net"), "nia");
    assert_str_eq(team_owner(config, alert("db", "pg"))->name, "pg");
    assert_str_eq(team_owner(config, alert("net", "pg"))->name, "net");
    assert_str_eq(rule_for(config, alert("db", "pg"))->name, "wide");
    assert_str_eq(rule_for(config, alert("net", "pg"))->name, "default");
    assert_int_equal(config->heartbeats.n, 1);
    assert_true(login_is_authorized(config, (struct subject){STR("bob")},
                                    global_config_find_team(config, STR("pg"))));
    assert_false(login_is_authorized(config, (struct subject){STR("bob")},
                                     global_config_find_team(config, STR("net"))));
}

/* In global.yml, team cache is deeper than team db, so db's file never gets its alerts. */
static void a_deep_subteam_cannot_take_alerts_from_outside(void **state UNUSED)
{
    struct matchers *sets;
    size_t n;

    set(DB, GOOD_DB
        "teams: [{name: a, owns: [service=~.+]}, {name: b, parent: a, owns: [service=~.+]}]\n");
    load();
    assert_str_eq(team_owner(config, alert("db", "cache"))->name, "cache");
    assert_str_eq(team_owner(config, alert("db", "x"))->name, "b");
    set(DB, GOOD_DB "members: [bob]\nteams: [{name: a, owns: [service!=y]}, {name: b, parent: a, "
                    "owns: [service!=z]}]\n");
    load();
    assert_true(silence_scope(config,
                              login_authorized_teams(config, (struct subject){STR("bob")}, arena),
                              &(struct matchers){0}, arena, &sets, &n));
    assert_true(n > 0);
    for (size_t i = 0; i < n; i++)
        assert_false(matchers_match(&sets[i], alert("db", "cache")));
}

static void each_bad_file_is_rejected_with_its_line_and_affects_no_other_team(void **state UNUSED)
{
#define RECEIVER(settings) GOOD_DB "receivers: [{name: r, " settings "}]\n"
    static const char *const cases[][2] = {
        {"", DB ":1: the file must contain \"team: db\""},
        {"team: db\n", "missing escalation_policy"},
        {"team: db\nusers: [{name: b", DB ":"},
        {TEAM("net", "bob"), DB ":1: the file must contain \"team: db\""},
        {TEAM("db", "ann"), DB ":3: user \"ann\" is already defined at global.yml:5"},
        {TEAM("db", "nia"), DB ":3: user \"nia\" is already defined at " NET ":3"},
        {GOOD_DB "roles: {lead: nia}\n", DB ":5: role \"lead\": undefined"},
        {GOOD_DB "cluster: {secret_file: x}\n", DB ":5: field cluster not found"},
        {GOOD_DB "teams: [{name: x, owns: [team=net]}]\n",
         DB ":5: team \"x\" matches only alerts outside"},
        {GOOD_DB "teams: [{name: x, parent: app, owns: [a=b]}]\n",
         DB ":5: team \"x\": the parent must be"},
        {GOOD_DB "teams: [{name: root, owns: [a=b]}]\n", DB ":5: team \"root\" is already defined"},
        {GOOD_DB "teams: [{name: x, owns: [a=b], delegate: team.yml}]\n", "which is a loop"},
        {GOOD_DB "teams: [{name: x, owns: [a=b], delegate: ../global.yml}]\n", DB ":5: the path"},
        {GOOD_DB "rules: [{name: x, matchers: [team=net]}]\n", DB ":5: rule \"x\" matches only"},
        {GOOD_DB "inhibit_rules: [{source_matchers: [a=b], target_matchers: [team=net]}]\n",
         "outside"},
        {GOOD_DB "heartbeats: [{name: x, every: 1h}]\n",
         DB ":5: heartbeat monitor \"x\" would page"},
        {GOOD_DB "templates: [/etc/*]\n", DB ":5: the path"},
        {GOOD_DB "templates: [none.tmpl]\n", DB ":5: no such file"},
        {GOOD_DB "receivers: [{name: nia/hook}]\n", DB ":5: invalid receiver name"},
        {RECEIVER("webhook_configs: [{url_file: ../key}]"), DB ":5: the path \"../key\""},
        {RECEIVER(
             "webhook_configs: [{url: 'http://x/', http_config: {tls_config: {ca_file: /ca}}}]"),
         DB ":5: the path"},
        {RECEIVER("opsgenie_configs: [{api_url: 'http://x/'}]"),
         DB ":5: opsgenie: cannot set api_url"},
        {RECEIVER("opsgenie_configs: [{http_config: {proxy_url: 'http://x/'}}]"),
         "cannot set http_config"},
        {RECEIVER("email_configs: [{to: a@b.org, smarthost: 'x:25'}]"), "smtp_auth_password"},
        {RECEIVER("sns_configs: [{topic_arn: t}]"), "the node's AWS credentials"},
        {RECEIVER("twilio_configs: [{account_sid: AC1, secret: s, from: '+1', to: '+2', "
                  "answer_url: 'https://x/api/v1/twilio'}]"),
         "only global.yml can set answer_url"},
        {RECEIVER("request_configs: [{url: 'http://x/', http_config: {}, sms: {to: '+4917155501', "
                  "code_prefix: G, callback_secret: sixteen-characters}}]"),
         "only global.yml can set sms"},
        {"team: db\nescalation_policy: top\nusers: [{name: b, notify: [{receiver: any}]}]\n",
         DB ":3: user \"b\" cannot use receiver \"any\""},
    };

    load();
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        set(DB, cases[i][0]);
        load();
        assert_contains(file(DB)->error.n > 0 ? file(DB)->error.p : cases[i][0], cases[i][1]);
        assert_int_equal(file(DB)->state, CONFIG_FILE_LAST_GOOD);
        assert_int_equal(file(NET)->state, CONFIG_FILE_CURRENT);
        assert_str_eq(first_paged("db"), "bob");
        assert_str_eq(first_paged("net"), "nia");
    }
    set(DB, RECEIVER("opsgenie_configs: [{}, {api_url: 'http://x/', api_key: k}], webhook_configs: "
                     "[{url_file: url}]"));
    load();
    assert_str_eq(file(DB)->error, "");
}

static void no_integration_sends_the_global_http_credentials_elsewhere(void **state UNUSED)
{
    static const char *const receivers[] = {
        RECEIVER("webhook_configs: [{url_file: url}]"),
        RECEIVER("webhook_configs: [{url: 'http://x/', http_config: null}]"),
        RECEIVER("request_configs: [{url: 'http://x/'}]"),
        RECEIVER("slack_configs: [{api_url: 'http://x/'}]"),
        RECEIVER("incidentio_configs: [{url: 'http://x/'}]"),
        RECEIVER(
            "sns_configs: [{api_url: x, topic_arn: a, sigv4: {access_key: a, secret_key: b}}]")};

    set("global.yml",
        arena_fmt(arena, "global: {http_config: {bearer_token: t}}%s", strchr(ROOT(""), '\n')).p);
    for (size_t i = 0; i < ARRAY_SIZE(receivers); i++) {
        set(DB, receivers[i]);
        load();
        assert_contains(file(DB)->error.n > 0 ? file(DB)->error.p : receivers[i], "inherits the");
    }
    set(DB, RECEIVER("webhook_configs: [{url: 'http://x/', http_config: {}}]"));
    load();
    assert_str_eq(file(DB)->error, "");
}

static void the_parent_policy_applies_without_a_good_version(void **state UNUSED)
{
    set(DB, GOOD_DB "members: [bob]\nteams: [{name: x}]\n");
    load();
    assert_int_equal(file(DB)->state, CONFIG_FILE_NOT_LOADED);
    assert_str_eq(first_paged("db"), "ann");
    assert_null(global_config_find_user(config, STR("bob")));
    assert_int_equal(config->logins_n, 1);
}

static void the_last_good_version_includes_templates_and_user_files(void **state UNUSED)
{
    uint64_t hash;

    set(DB, "team: db\nescalation_policy: own\nuser_files: [u/*.yml]\ntemplates: ['*.tmpl']\n"
            "escalation_policies: [{name: own, steps: [{notify: [{user: bob}]}]}]\n"
            "receivers: [{name: r, webhook_configs: [{url: 'http://r/'}]}]\n");
    set("db/u/bob.yml", USER("bob"));
    set("db/a.tmpl", "{{ define \"x\" }}one{{ end }}");
    load();
    hash = file(DB)->hash;
    assert_ptr_not_equal(receivers_find(&config->receivers, STR("r"))->v[0].templates,
                         config->templates);
    assert_null(receivers_find(&config->receivers, STR("hook"))->v[0].templates);
    set("db/a.tmpl", "{{ define ");
    set("db/u/bob.yml", "users: [{name: bob}]");
    load();
    assert_contains(file(DB)->error.p, DB ":3: db/u/bob.yml:1: missing notify");
    assert_int_equal(file(DB)->hash, hash);
    assert_str_eq(first_paged("db"), "bob");
}

static void a_broken_user_file_does_not_block_global_yml(void **state UNUSED)
{
    set("users/cy.yml", USER("cy"));
    set("global.yml", ROOT("- {name: x, owns: [team=x], roles: {lead: cy}}\n"));
    set(DB, GOOD_DB "roles: {lead: cy}\n");
    load();
    assert_str_eq(file(DB)->error, "");
    set("users/cy.yml", "users: [");
    set("users/dup.yml", USER("bob"));
    load();
    assert_int_equal(file("users/cy.yml")->state, CONFIG_FILE_LAST_GOOD);
    assert_contains(file("users/dup.yml")->error.p, "already defined at " DB);
    assert_str_eq(file(DB)->error, "");
    buf_clear(&files.last_good);
    load();
    assert_null(config);
    assert_contains(config_errors_text(arena, &report.errors), "users/cy.yml:");
}

static void a_user_can_move_between_files_in_one_reload(void **state UNUSED)
{
    load();
    set(DB, TEAM("db", "nia"));
    set(NET, TEAM("net", "bob"));
    load();
    assert_str_eq(first_paged("db"), "nia");
    assert_str_eq(first_paged("net"), "bob");
}

static void a_file_cannot_use_up_a_limit_that_another_file_needs(void **state UNUSED)
{
    struct buf text CLEARED = BUF_EMPTY;

    set(NET, TEAM("net", "nia") "heartbeats: [{name: n, every: 1h, labels: {team: net}}]\n");
    load();
    buf_add_str(&text, STR(GOOD_DB "heartbeats:\n"));
    for (int i = 0; i < MONITORS_MAX; i++)
        buf_add_fmt(&text, "- {name: h%d, every: 1h, labels: {team: db}}\n", i);
    set(DB, text.p);
    load();
    assert_contains(file(DB)->error.p, "too many heartbeat monitors");
    assert_int_equal(file(NET)->state, CONFIG_FILE_CURRENT);
}

static void a_file_in_a_shared_directory_can_use_no_other_file(void **state UNUSED)
{
    set("global.yml", ROOT("- {name: x, owns: [team=x], delegate: x.yml}\n"
                           "- {name: y, owns: [team=y], delegate: db/y.yml}\n"));
    set("x.yml", TEAM("x", "xi") "receivers: [{name: r, webhook_configs: [{url_file: key}]}]\n");
    set("db/y.yml", TEAM("y", "yu"));
    set(DB, GOOD_DB "templates: [y.yml]\n");
    load();
    assert_contains(file("x.yml")->error.p, "shares its directory");
    assert_contains(file(DB)->error.p, "shares its directory");
    assert_str_eq(first_paged("y"), "yu");
}

static void global_yml_cannot_depend_on_a_team_file(void **state UNUSED)
{
    static const char *const cases[][2] = {
        {ROOT("- {name: x, owns: [team=x], roles: {lead: bob}}\n"), "undefined"},
        {ROOT("- {name: x, parent: db, owns: [service=x]}\n"), "subteams belong in " DB},
        {ROOT("- {name: x, owns: [team=x], delegate: " DB "}\n"), "the same file"},
        {ROOT("- {name: x, owns: [team=x], delegate: x.yml, members: [a]}\n"), "move the other"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        set("global.yml", cases[i][0]);
        load();
        assert_null(config);
        assert_contains(config_errors_text(arena, &report.errors), cases[i][1]);
    }
}

static void the_versions_below_a_rejected_file_are_kept(void **state UNUSED)
{
#define NESTED GOOD_DB "teams: [{name: pg, owns: [service=pg], delegate: pg/team.yml}]\n"
    set(DB, NESTED "roles: {lead: cy}\n");
    set("users/cy.yml", USER("cy"));
    set("db/pg/team.yml", TEAM("pg", "pat"));
    load();
    set("users/cy.yml", USER("dee"));
    load();
    assert_int_equal(file(DB)->state, CONFIG_FILE_NOT_LOADED);
    set(DB, NESTED);
    set("db/pg/team.yml", "");
    load();
    assert_int_equal(file("db/pg/team.yml")->state, CONFIG_FILE_LAST_GOOD);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_team_file_configures_its_team_and_subteams),
        TEST(a_deep_subteam_cannot_take_alerts_from_outside),
        TEST(each_bad_file_is_rejected_with_its_line_and_affects_no_other_team),
        TEST(no_integration_sends_the_global_http_credentials_elsewhere),
        TEST(the_parent_policy_applies_without_a_good_version),
        TEST(the_last_good_version_includes_templates_and_user_files),
        TEST(a_broken_user_file_does_not_block_global_yml),
        TEST(a_user_can_move_between_files_in_one_reload),
        TEST(a_file_cannot_use_up_a_limit_that_another_file_needs),
        TEST(a_file_in_a_shared_directory_can_use_no_other_file),
        TEST(global_yml_cannot_depend_on_a_team_file),
        TEST(the_versions_below_a_rejected_file_are_kept),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
