/* Tests the matchers that edges receive for a user's silence, using random team trees and random
 * matchers. They must match all silenced alerts of the user's teams and none of any other team. */
#include "common/base/rand.h"
#include "common/core/mute/global_silence_copy.h"
#include "global/core/config/config.h"
#include "global/core/config/permissions.h"
#include "global/core/incidents/silences/team_scope_matchers.h"
#include "tests/lib/test.h"

#define HEAD \
    "receivers: [{name: r, webhook_configs: [{url: 'http://r/'}]}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{receiver: r}]}]}]\n" \
    "teams:\n" \
    "- {name: root, escalation_policy: p"
#define TEAMS_N 12
#define LABELS_N 5

static const char *const names[LABELS_N] = {"alertname", "env", "service", "site", "team"};
static const char *const values[] = {"", "a", "b", "c", "ab", "a.b"};
static const char *const patterns[] = {"a|b",   "a.*", ".*b",  "b?",      "(a|c)", "[ab]+",
                                       "a\\.b", ".+",  "|a|c", "(?i)A|b", ".*",    "ab|a.b"};

static bool parse(const char *text, struct global_config **ret)
{
    struct config_report report;
    int rc;

    config_report_init(&report, STR("global.yml"));
    rc = global_config_parse(str_from(text), MATCHER_FALLBACK, ret, &report);
    config_report_clear(&report);
    return rc == 0;
}

#define ANY(r, of) ((of)[rand_below((r), ARRAY_SIZE(of))])

static void add_matcher(struct buf *b, struct rand *r)
{
    const char *name = ANY(r, names);

    if (rand_chance(r, 5000))
        buf_add_fmt(b, "'%s%s\"%s\"'", name, rand_chance(r, 7000) ? "=" : "!=", ANY(r, values));
    else
        buf_add_fmt(b, "'%s%s\"%s\"'", name, rand_chance(r, 7000) ? "=~" : "!~", ANY(r, patterns));
}

/* Appends a random team tree to the configuration. Teams at the same depth must not overlap, so
 * each depth has one label in which its teams differ. */
static void add_tree(struct buf *b, struct rand *r)
{
    static const char *const label_by_depth[] = {"", "team", "service", "env", "site"};
    size_t depth[TEAMS_N] = {0}, used[ARRAY_SIZE(label_by_depth)] = {0};

    buf_add_str(b, STR(HEAD));
    buf_add_str(b, rand_chance(r, 9000) ? STR(", members: [boss]}\n") : STR("}\n"));
    for (size_t i = 1; i < TEAMS_N; i++) {
        size_t parent = (size_t)rand_below(r, i);

        while (depth[parent] + 1 == ARRAY_SIZE(label_by_depth) || used[depth[parent] + 1] == 5)
            parent = (parent + 1) % i;
        depth[i] = depth[parent] + 1;
        buf_add_fmt(b, "- {name: t%zu, members: [u%zu, v%zu], owns: ['%s=\"%s\"'", i, i, i / 3,
                    label_by_depth[depth[i]], values[++used[depth[i]]]);
        while (rand_chance(r, 3000)) {
            buf_add_char(b, ',');
            add_matcher(b, r);
        }
        buf_add_char(b, ']');
        if (parent > 0)
            buf_add_fmt(b, ", parent: t%zu", parent);
        buf_add_str(b, STR("}\n"));
    }
}

static struct matchers random_matchers(struct rand *r, struct arena *a)
{
    struct matchers m = {0};
    struct err err;

    do {
        bool text = rand_chance(r, 5000);
        struct matcher one;

        assert_int_equal(matcher_make(text ? (rand_chance(r, 7000) ? MATCH_EQ : MATCH_NE)
                                           : (rand_chance(r, 7000) ? MATCH_RE : MATCH_NRE),
                                      str_from(ANY(r, names)),
                                      str_from(text ? ANY(r, values) : ANY(r, patterns)), a, &one,
                                      &err),
                         0);
        matchers_add(&m, one, a);
    } while (rand_chance(r, 4000));
    return m;
}

/* Returns random alert labels as a global node sees them. They include `site` (index 3 in `names`),
 * which the alert does not have at its edge. */
static struct labels random_alert(struct rand *r, struct label v[LABELS_N])
{
    size_t n = 0;

    for (size_t i = 0; i < LABELS_N; i++) {
        const char *value = i == 3 ? (rand_chance(r, 5000) ? "a" : "b") : ANY(r, values);

        if (value[0] != '\0')
            v[n++] = (struct label){.name = str_from(names[i]), .value = str_from(value)};
    }
    return (struct labels){.v = v, .n = n};
}

static struct labels without_site(struct labels l, struct label v[LABELS_N])
{
    size_t n = 0;

    LABELS_EACH (&l, it) {
        if (!str_eq_c(it->name, "site"))
            v[n++] = *it;
    }
    return (struct labels){.v = v, .n = n};
}

/* The matcher sets that the edges of one site receive. */
struct at_site {
    struct matchers v[SILENCE_SCOPE_SETS_MAX];
    size_t n;
};

static void send_to(struct at_site *to, struct str site, const struct matchers *sets, size_t n,
                    struct arena *a)
{
    to->n = 0;
    for (size_t i = 0; i < n; i++) {
        struct silence_copy_sets copies;
        struct err err;

        assert_int_equal(
            silence_copy_translate(&sets[i], site, &(struct hub_sites){0}, a, &copies, &err), 0);
        assert_int_equal(copies.second.n, 0);
        if (copies.first.n > 0)
            to->v[to->n++] = copies.first;
    }
}

static bool silenced_at(const struct at_site *site, struct labels l)
{
    struct label room[LABELS_N];
    struct labels edge_labels = without_site(l, room);

    for (size_t i = 0; i < site->n; i++) {
        if (matchers_match(&site->v[i], edge_labels))
            return true;
    }
    return false;
}

struct stats {
    size_t trees, silences, whole, silenced, spared;
};

static void try_silence(const struct global_config *c, struct rand *r, struct stats *stats)
{
    struct arena *a = arena_new(0);
    struct matchers m = random_matchers(r, a), *sets;
    struct at_site sites[2];
    char login[8];
    size_t n;
    bool whole;

    (void)snprintf(login, sizeof(login), "%c%d", rand_chance(r, 5000) ? 'u' : 'v',
                   (int)rand_below(r, TEAMS_N));
    whole = silence_scope(c, login_authorized_teams(c, (struct subject){str_from(login)}, a), &m, a,
                          &sets, &n);
    assert_true(n <= SILENCE_SCOPE_SETS_MAX && (whole || n == 0));
    for (int i = 0; i < 2; i++)
        send_to(&sites[i], i == 0 ? STR("a") : STR("b"), sets, n, a);
    stats->silences++;
    stats->whole += whole;
    for (int i = 0; i < 40; i++) {
        struct label v[LABELS_N];
        struct labels l = random_alert(r, v);
        bool matches = matchers_match(&m, l);
        bool mine =
            matches && login_is_authorized(c, (struct subject){str_from(login)}, team_owner(c, l));
        bool silenced_there = silenced_at(&sites[str_eq_c(labels_get(l, STR("site")), "b")], l);

        if (silenced_there && !mine)
            fail_msg("%s silences what team " STR_FMT " owns", login,
                     STR_ARG(team_owner(c, l)->name));
        if (whole && mine && !silenced_there && labels_get(l, STR("alertname")).n > 0)
            fail_msg("%s does not silence what is theirs", login);
        stats->silenced += silenced_there;
        stats->spared += matches && !mine;
    }
    for (int i = 0; i < 2; i++) {
        for (size_t k = 0; k < sites[i].n; k++)
            matchers_clear(&sites[i].v[k]);
    }
    matchers_clear(&m);
    arena_free(a);
}

static void a_silence_never_matches_another_teams_alerts(void **state)
{
    const char *text = getenv("TOCSIN_LONG"); /* tests/run sets this to 0 or 1. */
    int trees = text != NULL && strcmp(text, "1") == 0 ? 10000 : 400;
    struct stats stats = {0};
    struct rand r;

    (void)state;
    rand_seed(&r, 14);
    for (int i = 0; i < trees; i++) {
        struct global_config *c;
        struct buf b;

        buf_init(&b, 0);
        add_tree(&b, &r);
        if (parse(b.p, &c)) {
            stats.trees++;
            for (int k = 0; k < 10; k++)
                try_silence(c, &r, &stats);
            global_config_unref(c);
        }
        buf_clear(&b);
    }
    print_message("%zu trees, %zu silences, %zu whole; alerts: %zu silenced, %zu of others\n",
                  stats.trees, stats.silences, stats.whole, stats.silenced, stats.spared);
    assert_true(stats.trees > 200 && stats.whole > stats.silences / 2);
    assert_true(stats.silenced > 1000 && stats.spared > 1000);
}

/* ---- Shape of the matcher sets ---- */

#define TREE \
    HEAD ", members: [boss]}\n" \
         "- {name: plat, members: [ann], owns: ['team=~\"plat|infra\"']}\n" \
         "- {name: disks, parent: plat, members: [bob], owns: ['team=\"disks\"']}\n" \
         "- {name: tapes, parent: plat, members: [bob], owns: ['team=\"tapes\"']}\n" \
         "- {name: web, owns: ['team=\"web\"']}\n" \
         "- {name: west, parent: web, owns: ['team=\"west\"']}\n" \
         "- {name: shop, parent: west, owns: ['service=\"shop\"', 'env=\"prod\"']}\n"

static void matcher_sets_are_few_and_simple(void **state)
{
    static const struct {
        const char *login, *silence, *sets;
    } cases[] = {
        {"boss", "{alertname=\"A\"}", "{alertname=\"A\"}"},
        {"nobody", "{alertname=\"A\"}", ""},
        {"bob", "{team=\"disks\"}",
         "{service!=\"shop\",team=\"disks\"}{env!=\"prod\",team=\"disks\"}"},
        {"bob", "{team=\"web\"}", ""},
        {"bob", "{env=\"test\"}", "{env=\"test\",team=~\"disks|tapes\"}"},
        {"ann", "{env=\"test\",team=\"infra\"}", "{env=\"test\",team=\"infra\"}"},
    };
    struct global_config *c;
    struct arena *a = arena_new(0);

    (void)state;
    assert_true(parse(TREE, &c));
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct matchers m = {0}, *sets;
        struct err err;
        struct buf b;
        size_t n;

        assert_int_equal(matchers_parse(str_from(cases[i].silence), MATCHER_FALLBACK, a, &m, &err),
                         0);
        assert_true(silence_scope(
            c, login_authorized_teams(c, (struct subject){str_from(cases[i].login)}, a), &m, a,
            &sets, &n));
        buf_init(&b, 0);
        for (size_t k = 0; k < n; k++)
            matchers_add_text(&b, &sets[k]);
        assert_string_equal(b.n > 0 ? b.p : "", cases[i].sets);
        buf_clear(&b);
        matchers_clear(&m);
    }
    arena_free(a);
    global_config_unref(c);
}

static void members_have_permission_for_descendant_teams(void **state)
{
    static const struct {
        const char *login, *team;
        bool may;
    } cases[] = {
        {"boss", "shop", true}, {"ann", "disks", true}, {"bob", "plat", false},
        {"bob", "tapes", true}, {"ann", "web", false},  {"nobody", "web", false},
    };
    struct global_config *c;

    (void)state;
    assert_true(parse(TREE, &c));
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_int_equal(login_is_authorized(c, (struct subject){str_from(cases[i].login)},
                                             global_config_find_team(c, str_from(cases[i].team))),
                         cases[i].may);
    global_config_unref(c);
    assert_true(parse(HEAD "}\n- {name: web, members: [eve], owns: ['team=\"web\"']}\n", &c));
    assert_true(login_is_authorized(c, (struct subject){STR("anybody")}, c->root));
    assert_false(login_is_authorized(c, (struct subject){STR("eve")}, c->root));
    global_config_unref(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_silence_never_matches_another_teams_alerts),
        cmocka_unit_test(matcher_sets_are_few_and_simple),
        cmocka_unit_test(members_have_permission_for_descendant_teams),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
