/* Tests the parsing and validation of teams, escalation policies, rules and cluster settings in
 * global.yml. */
#include "tests/lib/config_text.h"
#include "tests/lib/test.h"

#include "global/core/config/config.h"

static struct arena *arena;
static struct config_report report;

#define RECEIVERS \
    "receivers: [{name: sre, webhook_configs: &w [{url: 'http://r/'}]}, {name: dumb}, " \
    "{name: plat, webhook_configs: *w}, {name: lead, webhook_configs: *w}, " \
    "{name: chat, webhook_configs: *w}]\n"
#define POLICIES \
    "escalation_policies:\n" \
    "- {name: sre, steps: [{notify: [{role: primary}]}], on_exhausted: stop}\n" \
    "- name: default\n" \
    "  steps:\n" \
    "  - {notify: [{role: primary}], delay: 1m}\n" \
    "  - {notify: [{role: secondary}, {receiver: chat}], delay: 10m}\n" \
    "  - {notify: [{team: parent}]}\n" \
    "  repeat: 2\n" \
    "  ack_timeout: 30m\n"
#define ROOT "- {name: root, escalation_policy: sre, roles: {primary: sre}}\n"
#define TEAMS \
    "teams:\n" \
    "- {name: storage, parent: platform, owns: ['team=\"storage\"']}\n" ROOT \
    "- {name: platform, parent: root, owns: ['team=~\"platform|infra|storage\"'],\n" \
    "   escalation_policy: default, roles: {primary: plat, secondary: lead}}\n"

static int parse(const char *text, struct global_config **ret)
{
    config_report_clear(&report);
    config_report_init(&report, STR("global.yml"));
    return global_config_parse(str_from(text), MATCHER_FALLBACK, ret, &report);
}

static const char *config_errors(const char *text)
{
    struct global_config *c = NULL;

    if (parse(text, &c) == 0)
        global_config_unref(c);
    return config_errors_text(arena, &report.errors);
}

static struct labels labels(const char *text)
{
    struct matchers m = {0};

    assert_int_equal(matchers_parse(str_from(text), MATCHER_CLASSIC, arena, &m, NULL), 0);

    struct label *v = ARENA_ARRAY(arena, struct label, m.n);

    for (size_t i = 0; i < m.n; i++)
        v[i] = (struct label){m.v[i].name, m.v[i].value};
    return (struct labels){v, labels_sort(v, m.n)};
}

static void teams_policies_and_roles_are_linked(void **state)
{
    (void)state;
    struct global_config *c;

    assert_string_equal(config_errors(RECEIVERS POLICIES TEAMS), "");
    assert_int_equal(parse(RECEIVERS POLICIES TEAMS, &c), 0);

    const struct team *storage = global_config_find_team(c, STR("storage"));
    const struct team *platform = global_config_find_team(c, STR("platform"));

    assert_ptr_equal(storage->parent, platform);
    assert_ptr_equal(platform->parent, c->root);
    assert_null(c->root->parent);
    assert_int_equal(storage->depth, 2);
    assert_str_eq(storage->policy->name, "default");
    assert_str_eq(c->root->policy->name, "sre");
    assert_str_eq(team_role_holder(team_role(storage, STR("secondary"))), "lead");
    assert_str_eq(team_role_holder(team_role(c->root, STR("primary"))), "sre");
    assert_null(team_role(c->root, STR("secondary")));
    assert_null(global_config_find_team(c, STR("nobody")));

    const struct policy *p = platform->policy;

    assert_int_equal(p->steps_n, 3);
    assert_int_equal(p->steps[0].delay_ms, 60000);
    assert_int_equal(p->steps[1].targets[0].kind, TARGET_ROLE);
    assert_int_equal(p->steps[1].targets[1].kind, TARGET_RECEIVER);
    assert_str_eq(p->steps[1].targets[1].receiver->name, "chat");
    assert_int_equal(p->steps[2].targets[0].kind, TARGET_PARENT);
    assert_int_equal(p->steps[2].delay_ms, STEP_DELAY_MS_DEFAULT);
    assert_int_equal(p->repeat, 2);
    assert_int_equal(p->ack_timeout_ms, 30 * MS_PER_MIN);
    assert_int_equal(p->on_exhausted, EXHAUSTED_ROOT);
    assert_int_equal(c->root->policy->on_exhausted, EXHAUSTED_STOP);

    assert_int_equal(c->reopen_window_ms, 5 * MS_PER_MIN);
    assert_int_equal(c->retention_ms, 720 * MS_PER_H);
    assert_int_equal(c->silent_after_ms, 90 * MS_PER_S);
    global_config_unref(c);
}

static void the_deepest_matching_team_owns_an_alert_or_else_root(void **state)
{
    (void)state;
    struct global_config *c;
    static const struct {
        const char *labels, *owner;
    } cases[] = {
        {"team=storage", "storage"},
        {"team=infra,severity=critical", "platform"},
        {"team=platfor", "root"},
        {"x=y", "root"},
        {"", "root"},
    };

    assert_int_equal(parse(RECEIVERS POLICIES TEAMS, &c), 0);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_str_eq(team_owner(c, labels(cases[i].labels))->name, cases[i].owner);
    global_config_unref(c);
}

static void the_first_matching_rule_applies_or_else_the_default(void **state)
{
    (void)state;
    struct global_config *c;

    assert_int_equal(parse(RECEIVERS POLICIES TEAMS
                           "rules:\n"
                           "- {name: disks, matchers: [alertname=Disk], by: [team, alertname],\n"
                           "   mode: per-site}\n"
                           "- {name: loud, matchers: [alertname=~\"Net.*\"], on_sites: [2, 5]}\n"
                           "- {name: each, matchers: [x=y], dedup: false}\n"
                           "- {name: empty, matchers: [x=z], dedup: }\n",
                           &c),
                     0);

    const struct rule *disks = rule_for(c, labels("alertname=Disk"));
    const struct rule *loud = rule_for(c, labels("alertname=NetDown,x=y"));
    const struct rule *rest = rule_for(c, labels("alertname=Q"));

    assert_str_eq(disks->name, "disks");
    assert_int_equal(disks->mode, RULE_PER_SITE);
    assert_str_eq(disks->by[0], "alertname");
    assert_str_eq(disks->by[1], "team");
    assert_str_eq(loud->name, "loud");
    assert_int_equal(loud->on_sites_n, 2);
    assert_int_equal(loud->on_sites[1], 5);
    assert_str_eq(loud->by[1], "service");
    assert_true(loud->dedup);
    assert_false(rule_for(c, labels("x=y"))->dedup);
    assert_true(rule_for(c, labels("x=z"))->dedup);
    assert_str_eq(rest->name, "default");
    assert_int_equal(rest->by_n, 2);
    assert_int_equal(rest->index, 4);
    global_config_unref(c);
}

/* Otherwise a chat channel would show the incident as firing forever. */
static void send_resolved_defaults_to_true(void **state)
{
    struct global_config *c = NULL;
    const struct receiver *r;

    (void)state;
    assert_int_equal(
        parse("receivers:\n- name: sre\n  slack_configs:\n"
              "  - {api_url: 'http://s/'}\n"
              "  - {api_url: 'http://s/', send_resolved: false}\n"
              "escalation_policies: [{name: sre, steps: [{notify: [{role: primary}]}]}]\n"
              "teams:\n" ROOT,
              &c),
        0);
    r = receivers_find(&c->receivers, STR("sre"));
    assert_true(r->v[0].send_resolved);
    assert_false(r->v[1].send_resolved);
    global_config_unref(c);
}

static void the_cluster_secret_is_validated_and_trimmed(void **state)
{
    (void)state;
    struct global_config *c;
    struct err err;

    assert_int_equal(parse(RECEIVERS POLICIES TEAMS
                           "globals: [{name: g1, url: 'http://g1:9193/'}, {name: g2, url: "
                           "'https://g2/x'}]\ncluster: {secret_file: k}\n",
                           &c),
                     0);
    assert_str_eq(c->secret_file, "k");
    assert_str_eq(global_config_find_node(c, STR("g1"))->url, "http://g1:9193");
    assert_null(global_config_find_node(c, STR("g3")));
    assert_true(global_config_set_secret(c, STR("0123456789abcde\n"), &err) < 0);
    assert_int_equal(global_config_set_secret(c, STR("0123456789abcdef\n"), &err), 0);
    assert_str_eq(c->secret, "0123456789abcdef");

    struct global_config *again = global_config_ref(c);

    global_config_unref(c);
    assert_str_eq(again->secret, "0123456789abcdef");
    global_config_unref(again);
}

#define REST RECEIVERS POLICIES

static void errors_include_line_numbers(void **state)
{
    (void)state;
    static const struct {
        const char *text, *want;
    } cases[] = {
        {"", "0: the root team is missing; add a team named \"root\" to handle alerts that no "
             "other team owns\n"},
        {REST "teams: []\n", "11: the root team is missing; add a team named \"root\" to handle "
                             "alerts that no other team owns\n"},
        {RECEIVERS "teams: [{name: root}]\n",
         "2: the root team must have an escalation_policy, because other teams fall back to it\n"},
        {REST "teams:\n- {name: root, escalation_policy: nix, roles: {p: who, 'a b': sre}}\n",
         "12: role \"p\": undefined receiver, user or schedule \"who\"\n"
         "12: invalid role name \"a b\"; use 1 to 63 letters, digits, periods, underscores or "
         "hyphens\n"
         "12: undefined escalation policy \"nix\"\n"
         "12: the root team must have an escalation_policy, because other teams fall back to it\n"},
        {REST "teams:\n- {name: root, escalation_policy: sre, roles: {primary: who}}\n"
              "- {name: a, owns: [x=y]}\n",
         "12: role \"primary\": undefined receiver, user or schedule \"who\"\n"},
        {RECEIVERS "escalation_policies: [{name: p, steps: [{notify: [{receiver: dumb}]}]}]\n"
                   "teams: [{name: root, escalation_policy: p, roles: {x: dumb}}]\n",
         "2: receiver \"dumb\" has no integrations, so it cannot page anyone\n"
         "3: role \"x\": receiver \"dumb\" has no integrations, so it cannot page anyone\n"},
        {REST "teams:\n" ROOT "- {name: a}\n- {name: a, owns: [x=y], parent: zz}\n",
         "13: team \"a\" owns no alerts; add at least one matcher to \"owns\"\n"
         "14: team \"a\" is defined more than once\n"
         "14: team \"a\": undefined parent team \"zz\"\n"},
        {REST "teams:\n" ROOT "- {name: a, owns: [x=y], parent: b}\n"
              "- {name: b, owns: [x=z], parent: a}\n",
         "13: team \"a\" is its own ancestor; remove the cycle in the \"parent\" settings\n"},
        {REST "teams:\n" ROOT "- {name: a, owns: [x=y], parent: no}\n"
              "- {name: b, owns: [x=z], parent: never}\n- {name: c, owns: [x=y], parent: d}\n"
              "- {name: d, owns: [x=y], parent: c}\n- {name: e, owns: [x=y], parent: d}\n"
              "- {name: f, owns: [x=v], escalation_policy: default}\n"
              "- {name: g, owns: [x=v]}\n",
         "13: team \"a\": undefined parent team \"no\"\n14: team \"b\": undefined parent team "
         "\"never\"\n"
         "15: team \"c\" is its own ancestor; remove the cycle in the \"parent\" settings\n"
         "18: team \"f\" does not define or inherit the role \"secondary\", which is required by "
         "step 2 of its escalation policy \"default\"\n"
         "19: teams \"f\" and \"g\" are at the same level and could both own the same alert; make "
         "their \"owns\" matchers require different values for the same label\n"},
        {REST "teams:\n- {name: a, owns: [x=y]}\n- {name: b, owns: [x=z], parent: no}\n",
         "12: the root team is missing; add a team named \"root\" to handle alerts that no other "
         "team owns\n"
         "13: team \"b\": undefined parent team \"no\"\n"},
        {REST "teams:\n- {name: root, escalation_policy: default, roles: {primary: sre}}\n",
         "12: team \"root\" does not define or inherit the role \"secondary\", which is required "
         "by step 2 of its escalation policy \"default\"\n"
         "12: the root team cannot use escalation policy \"default\", because step 3 pages the "
         "parent team and the root team has no parent\n"},
        {REST "teams:\n- {name: root, escalation_policy: sre, roles: {primary: sre}, owns: [a=b], "
              "parent: x}\nusers: [a]\nschedules: {}\n",
         "12: the root team cannot have a parent\n"
         "12: the root team cannot set \"owns\", because it automatically owns all alerts that no "
         "other team owns\n"
         "13: user must be a map, not a single value\n14: schedules must be a list, not a map\n"},
        {RECEIVERS "escalation_policies:\n- {name: sre, steps: []}\n- {name: sre, steps: "
                   "[{notify: []}], on_exhausted: x}\n- name: p\n  repeat: -1\n  ack_timeout: 31d\n"
                   "  steps:\n  - {notify: [{role: a, receiver: sre}], delay: 10ms}\n"
                   "  - {notify: [{receiver: q}, {team: x}, {user: u}]}\nteams:\n" ROOT,
         "3: steps must have between 1 and 50 entries\n"
         "4: notify must have between 1 and 50 entries\n4: on_exhausted must be root or stop\n"
         "4: escalation policy \"sre\" is defined more than once\n6: repeat must be in the range 0 "
         "to 100\n"
         "7: ack_timeout must be in the range 0s to 30d\n"
         "9: each item in \"notify\" must set exactly one of role, receiver, user, schedule or "
         "team\n"
         "9: delay must be in the range 1s to 1w\n"
         "10: undefined receiver \"q\"\n"
         "10: \"team\" in a step must be \"members\" or \"parent\"; to page a specific team's "
         "responders, use a user, schedule or receiver\n"
         "10: undefined user \"u\"\n"},
        {REST TEAMS "rules:\n- {name: default, by: []}\n- {name: a, by: [severity, x, x, '']}\n"
                    "- {name: a, mode: x, ack_covers: x, on_sites: [1]}\n- {name: b, mode: "
                    "per-site, on_sites: "
                    "[3, 3]}\n- {name: c, mode: per-site, on_sites: [3]}\n",
         "17: \"by\" must list between 1 and 32 labels\n"
         "17: the rule name \"default\" is reserved for the built-in catch-all rule; choose "
         "another name\n"
         "18: \"by\" must not include the label \"severity\", because the severity of an incident "
         "can change\n"
         "18: invalid label name \"\" in \"by\"\n18: duplicate label \"x\" in \"by\"\n"
         "19: mode must be merge or per-site\n19: ack_covers must be alerts or incident\n"
         "19: the numbers in on_sites must be at least 2 and in increasing order\n"
         "19: rule \"a\" is defined more than once\n"
         "20: the numbers in on_sites must be at least 2 and in increasing order\n"
         "21: on_sites cannot be used with \"mode: per-site\", because each incident then affects "
         "only one site\n"},
        {REST TEAMS "globals: [{name: a, url: 'http://a'}, {name: b, url: 'http://b'}]\n",
         "16: cluster.secret_file is required with more than one global node, because the nodes "
         "use the secret to sign their messages\n"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_string_equal(config_errors(cases[i].text), cases[i].want);
}

static void overlapping_teams_at_the_same_depth_are_rejected(void **state)
{
    (void)state;
    static const struct {
        const char *a, *b;
        bool tie;
    } cases[] = {
        {"[team=a]", "[team=b]", false},
        {"[team=a]", "[team=a]", true},
        {"[team=a]", "[service=a]", true},
        {"[team=a, x=1]", "[service=a, x=2]", false},
        {"['team=~\"a|b\"']", "['team=~\"c|d\"']", false},
        {"['team=~\"a|b\"']", "['team=~\"(b|c)\"']", true},
        {"['team=~\"(?:a|b)\"']", "['team=~\"c\"']", false},
        {"['team=~\"db-.*\"']", "['team=~\"web-.*\"']", false},
        {"['team=~\"db-.*\"']", "['team=~\"db-x.*\"']", true},
        {"['team=~\"db-.*\"']", "[team=db-x]", true},
        {"['team=~\"db-[0-9]+\"']", "[team=db-x]", false},
        {"['team=~\"a*\"']", "['team=~\"b\"']", false},
        {"['team=~\"ab*\"']", "['team=~\"ac*\"']", true},
        {"['team=~\"a.*|b.*\"']", "['team=~\"c.*|bd\"']", true},
        /* This pattern is too complex to analyze, so an overlap is assumed. */
        {"['team=~\"(a|b).*\"']", "['team=~\"c.*\"']", true},
        {"['team=~\"(a|b).*\"']", "[team=c]", false},
        {"['team=~\"(?i)A\"']", "['team=~\"b.*\"']", true},
        {"[team=a]", "['team!=a']", false},
        {"[team=a]", "['team!=b']", true},
        {"['team=~\"a|b\"']", "['team!~\"a|b|c\"']", false},
        {"['team!=a']", "['team!=b']", true},
        {"['team=~\"a\\\\.x\"']", "['team=~\"a.x\"']", true},
        {"['team=~\"\"']", "['team=~\".+\"']", false},
        {"['team=~\"|a\"']", "['team=~\"b|\"']", true},
        {"['team=~\"Σ*x\"']", "[team=x]", true},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct str text = arena_fmt(arena,
                                    REST "teams:\n" ROOT "- {name: a, owns: %s}\n"
                                         "- {name: b, owns: %s}\n",
                                    cases[i].a, cases[i].b);
        const char *got = config_errors(text.p);

        if (cases[i].tie)
            assert_non_null(strstr(got, "14: teams \"a\" and \"b\" are at the same level"));
        else
            assert_string_equal(got, "");
    }
    assert_string_equal(config_errors(REST "teams:\n" ROOT "- {name: a, owns: [x=y]}\n"
                                           "- {name: b, parent: a, owns: [x=y]}\n"),
                        ""); /* Teams at different depths do not tie. */
}

static void thousands_of_teams_load_quickly(void **state)
{
    (void)state;
    struct buf b;
    struct global_config *c;

    buf_init(&b, 0);
    buf_add_str(&b, STR(REST "teams:\n" ROOT));
    for (int i = 0; i < 2000; i++)
        buf_add_fmt(&b, "- {name: t%d, owns: ['team=~\"x%d|y%d\"']}\n", i, i, i);
    assert_int_equal(parse(arena_str(arena, buf_str(&b)).p, &c), 0);
    assert_str_eq(team_owner(c, labels("team=y1999"))->name, "t1999");
    global_config_unref(c);
    buf_clear(&b);
}

static int setup(void **state)
{
    (void)state;
    arena = arena_new(0);
    config_report_init(&report, STR("global.yml"));
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    config_report_clear(&report);
    arena_free(arena);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(teams_policies_and_roles_are_linked),
        cmocka_unit_test(the_deepest_matching_team_owns_an_alert_or_else_root),
        cmocka_unit_test(the_first_matching_rule_applies_or_else_the_default),
        cmocka_unit_test(send_resolved_defaults_to_true),
        cmocka_unit_test(the_cluster_secret_is_validated_and_trimmed),
        cmocka_unit_test(errors_include_line_numbers),
        cmocka_unit_test(overlapping_teams_at_the_same_depth_are_rejected),
        cmocka_unit_test(thousands_of_teams_load_quickly),
    };

    return cmocka_run_group_tests(tests, setup, teardown);
}
