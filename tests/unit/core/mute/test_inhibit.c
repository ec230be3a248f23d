/* Tests inhibition rules, with source alerts from this node and from other nodes. */
#include "common/base/rand.h"
#include "common/core/mute/inhibit.h"
#include "tests/lib/test.h"

#define RULES_MAX 8

struct fixture {
    struct arena *a;
    struct inhibit_rule rules[RULES_MAX];
    size_t n;
    struct inhibit *ih;
};

static int setup(void **state)
{
    static struct fixture f;

    f = (struct fixture){.a = arena_new(0)};
    *state = &f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    inhibit_free(f->ih);
    for (size_t i = 0; i < f->n; i++) {
        matchers_clear(&f->rules[i].source);
        matchers_clear(&f->rules[i].target);
    }
    arena_free(f->a);
    return 0;
}

/* Adds an inhibition rule. equal is a single label name, or NULL if the rule has no equal list. */
static void add_rule(struct fixture *f, const char *source, const char *target, const char *equal)
{
    struct inhibit_rule *r = &f->rules[f->n++];
    struct str *names = ARENA_NEW(f->a, struct str);

    assert_int_equal(matchers_parse(str_from(source), MATCHER_UTF8, f->a, &r->source, NULL), 0);
    assert_int_equal(matchers_parse(str_from(target), MATCHER_UTF8, f->a, &r->target, NULL), 0);
    if (equal != NULL) {
        *names = str_from(equal);
        r->equal = names;
        r->equal_n = 1;
    }
}

/* Parses a label set of the form "a=b,c=d". */
static struct labels parse_labels(struct fixture *f, const char *text)
{
    struct label *v = ARENA_ARRAY(f->a, struct label, 8);
    struct str rest = arena_str(f->a, str_from(text)), part;
    size_t n = 0;

    while (str_split(&rest, ',', &part)) {
        size_t eq = str_find_char(part, '=');

        v[n++] =
            (struct label){.name = str_sub(part, 0, eq), .value = str_sub(part, eq + 1, part.n)};
    }
    return (struct labels){.v = v, .n = labels_sort(v, n)};
}

static uint64_t fire_at(struct fixture *f, uint64_t origin, const char *text)
{
    struct labels l = parse_labels(f, text);

    inhibit_put(f->ih, origin, labels_fingerprint(l), l);
    return labels_fingerprint(l);
}

static uint64_t fire(struct fixture *f, const char *text)
{
    return fire_at(f, INHIBIT_ORIGIN_LOCAL, text);
}

/* Returns the fingerprint of the alert that inhibits the given labels, or 0 if they are not
 * inhibited. */
static uint64_t inhibited_by(struct fixture *f, const char *text)
{
    struct inhibit_result v = {0};

    return inhibit_decide(f->ih, parse_labels(f, text), &v) ? v.source_fp : 0;
}

static void start(struct fixture *f)
{
    f->ih = inhibit_new(f->rules, f->n);
}

static void source_inhibits_targets_with_equal_labels(void **state)
{
    struct fixture *f = *state;
    uint64_t fp;

    add_rule(f, "s=\"crit\"", "s=\"warn\"", "dc");
    start(f);
    assert_int_equal(inhibited_by(f, "s=warn,dc=a"), 0);
    fp = fire(f, "s=crit,dc=a");
    assert_true(inhibited_by(f, "s=warn,dc=a") == fp);
    assert_int_equal(inhibited_by(f, "s=warn,dc=b"), 0);
    assert_int_equal(inhibited_by(f, "s=warn"), 0);
    assert_int_equal(inhibited_by(f, "s=info,dc=a"), 0);
    assert_int_equal(inhibited_by(f, "s=crit,dc=a"), 0);
    assert_true(inhibit_drop(f->ih, INHIBIT_ORIGIN_LOCAL, fp));
    assert_false(inhibit_drop(f->ih, INHIBIT_ORIGIN_LOCAL, fp));
    assert_int_equal(inhibited_by(f, "s=warn,dc=a"), 0);
}

static void label_missing_on_both_sides_counts_as_equal(void **state)
{
    struct fixture *f = *state;

    add_rule(f, "s=\"crit\"", "s=\"warn\"", "dc");
    start(f);
    assert_true(fire(f, "s=crit") == inhibited_by(f, "s=warn"));
    assert_int_equal(inhibited_by(f, "s=warn,dc=a"), 0);
}

static void rule_without_equal_inhibits_all_targets(void **state)
{
    struct fixture *f = *state;

    add_rule(f, "s=\"crit\"", "s=\"warn\"", NULL);
    start(f);
    assert_true(fire(f, "s=crit,dc=a") == inhibited_by(f, "s=warn,dc=b"));
}

static void inhibition_lasts_until_the_last_source_is_dropped(void **state)
{
    struct fixture *f = *state;
    uint64_t a, b;

    add_rule(f, "s=\"crit\"", "s=\"warn\"", "dc");
    start(f);
    a = fire(f, "s=crit,dc=a,n=1");
    b = fire(f, "s=crit,dc=a,n=2");
    assert_true(inhibited_by(f, "s=warn,dc=a") == a);
    (void)fire(f, "s=crit,dc=a,n=1"); /* Sending an alert again changes nothing. */
    assert_int_equal(inhibit_stats(f->ih).sources, 2);
    inhibit_drop(f->ih, INHIBIT_ORIGIN_LOCAL, a);
    assert_true(inhibited_by(f, "s=warn,dc=a") == b);
    inhibit_drop(f->ih, INHIBIT_ORIGIN_LOCAL, b);
    assert_int_equal(inhibited_by(f, "s=warn,dc=a"), 0);
    assert_int_equal(inhibit_stats(f->ih).sources, 0);
}

static void two_sided_alerts_do_not_mute_each_other(void **state)
{
    struct fixture *f = *state;
    uint64_t two, one;

    add_rule(f, "a=\"1\"", "b=\"1\"", NULL);
    start(f);
    two = fire(f, "a=1,b=1,n=1");
    assert_int_equal(inhibited_by(f, "a=1,b=1,n=1"), 0); /* An alert does not inhibit itself. */
    assert_int_equal(inhibited_by(f, "a=1,b=1,n=2"), 0);
    assert_true(inhibited_by(f, "b=1") ==
                two); /* An alert that matches only the target side is inhibited. */
    one = fire(f, "a=1");
    /* A source that matches only the source side still inhibits, even though a two-sided source was
     * added first. */
    assert_true(inhibited_by(f, "a=1,b=1,n=1") == one);
    assert_true(inhibited_by(f, "b=1") == two);
}

static void first_matching_rule_is_reported(void **state)
{
    struct fixture *f = *state;
    struct inhibit_result v;

    add_rule(f, "x=\"1\"", "s=\"warn\"", NULL);
    f->rules[f->n++].never = true;
    add_rule(f, "y=\"1\"", "", NULL);
    add_rule(f, "z=~\"1|2\"", "s=~\"w.*\"", NULL);
    start(f);
    (void)fire(f, "z=2");
    (void)fire(f, "y=1");
    assert_true(inhibit_decide(f->ih, parse_labels(f, "s=warn"), &v));
    assert_int_equal(v.rule, 2);
    inhibit_drop(f->ih, INHIBIT_ORIGIN_LOCAL, labels_fingerprint(parse_labels(f, "y=1")));
    assert_true(inhibit_decide(f->ih, parse_labels(f, "s=warn"), &v));
    assert_int_equal(v.rule, 3);
    (void)fire(f, "x=1");
    assert_true(inhibit_decide(f->ih, parse_labels(f, "s=warn"), &v));
    assert_int_equal(v.rule, 0);
}

/* ---- source alerts from other nodes ---- */

static void sources_are_tracked_per_origin(void **state)
{
    struct fixture *f = *state;
    uint64_t fp;

    add_rule(f, "s=\"crit\"", "s=\"warn\"", "dc");
    start(f);
    fp = fire_at(f, 7, "s=crit,dc=a");
    assert_true(inhibited_by(f, "s=warn,dc=a") == fp);
    assert_int_equal(inhibited_by(f, "s=warn,dc=b"), 0);
    (void)fire(f, "s=crit,dc=a"); /* The same alert also fires locally and on a third node. */
    (void)fire_at(f, 8, "s=crit,dc=a");
    assert_int_equal(inhibit_stats(f->ih).sources, 3);
    assert_int_equal(inhibit_stats(f->ih).remote_sources, 2);
    assert_true(inhibit_drop(f->ih, 7, fp));
    assert_false(inhibit_drop(f->ih, 7, fp));
    assert_true(inhibited_by(f, "s=warn,dc=a") == fp);
    assert_true(inhibit_drop(f->ih, INHIBIT_ORIGIN_LOCAL, fp));
    assert_true(inhibited_by(f, "s=warn,dc=a") == fp);
    assert_true(inhibit_has(f->ih, 8, fp));
    assert_true(inhibit_drop(f->ih, 8, fp));
    assert_int_equal(inhibited_by(f, "s=warn,dc=a"), 0);
    assert_int_equal(inhibit_stats(f->ih).remote_sources, 0);
}

/* An alert that matches both sides of a rule and is reported by another node inhibits neither its
 * local copy nor any other alert that matches both sides. */
static void two_sided_alerts_of_other_origins_do_not_mute_each_other(void **state)
{
    struct fixture *f = *state;
    uint64_t two;

    add_rule(f, "a=\"1\"", "b=\"1\"", NULL);
    start(f);
    (void)fire(f, "a=1,b=1,n=1");
    two = fire_at(f, 7, "a=1,b=1,n=1");
    (void)fire_at(f, 7, "a=1,b=1,n=2");
    assert_int_equal(inhibited_by(f, "a=1,b=1,n=1"), 0);
    assert_int_equal(inhibited_by(f, "a=1,b=1,n=2"), 0);
    assert_true(inhibited_by(f, "b=1") == two);
}

static void remote_alert_that_matches_no_local_rule_is_ignored(void **state)
{
    struct fixture *f = *state;

    add_rule(f, "s=\"crit\"", "s=\"warn\"", NULL);
    start(f);
    (void)fire_at(f, 7, "s=info");
    assert_int_equal(inhibited_by(f, "s=warn"), 0);
    assert_int_equal(inhibit_stats(f->ih).alerts, 0);
}

/* ---- comparison with a naive implementation ---- */

static bool equal_labels_match(const struct inhibit_rule *r, struct labels a, struct labels b)
{
    for (size_t i = 0; i < r->equal_n; i++) {
        if (!str_eq(labels_get(a, r->equal[i]), labels_get(b, r->equal[i])))
            return false;
    }
    return true;
}

static bool rule_mutes(const struct inhibit_rule *r, struct labels source, struct labels l)
{
    bool both = matchers_match(&r->source, l) && matchers_match(&r->target, source);

    return matchers_match(&r->source, source) && matchers_match(&r->target, l) &&
           equal_labels_match(r, source, l) && !both;
}

static void verdicts_match_a_naive_implementation(void **state)
{
    struct fixture *f = *state;
    struct labels alerts[27];
    bool firing[27] = {0};
    struct rand r;

    add_rule(f, "a=\"1\"", "b=\"1\"", "c");
    add_rule(f, "a=~\"1|2\"", "a=\"2\"", "b");
    add_rule(f, "c=\"2\"", "c!=\"2\"", "a");
    add_rule(f, "", "a=\"2\",b=\"2\"", "c");
    start(f);
    for (size_t i = 0; i < 27; i++) {
        char text[40];

        snprintf(text, sizeof(text), "a=%zu,b=%zu,c=%zu,z=z", i % 3, i / 3 % 3, i / 9);
        alerts[i] = parse_labels(f, text);
    }
    rand_seed(&r, 5);
    for (int round = 0; round < 2000; round++) {
        size_t i = rand_below(&r, 27), t = rand_below(&r, 27), want = RULES_MAX;
        struct inhibit_result v = {.rule = RULES_MAX};
        uint64_t fp = labels_fingerprint(alerts[i]);

        if (firing[i])
            inhibit_drop(f->ih, INHIBIT_ORIGIN_LOCAL, fp);
        else
            inhibit_put(f->ih, INHIBIT_ORIGIN_LOCAL, fp, alerts[i]);
        firing[i] = !firing[i];
        for (size_t k = f->n; k-- > 0;) {
            for (size_t s = 0; s < 27; s++) {
                if (firing[s] && rule_mutes(&f->rules[k], alerts[s], alerts[t]))
                    want = k;
            }
        }
        (void)inhibit_decide(f->ih, alerts[t], &v);
        assert_int_equal(v.rule, want);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(source_inhibits_targets_with_equal_labels, setup, teardown),
        cmocka_unit_test_setup_teardown(label_missing_on_both_sides_counts_as_equal, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(rule_without_equal_inhibits_all_targets, setup, teardown),
        cmocka_unit_test_setup_teardown(inhibition_lasts_until_the_last_source_is_dropped, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(two_sided_alerts_do_not_mute_each_other, setup, teardown),
        cmocka_unit_test_setup_teardown(first_matching_rule_is_reported, setup, teardown),
        cmocka_unit_test_setup_teardown(sources_are_tracked_per_origin, setup, teardown),
        cmocka_unit_test_setup_teardown(two_sided_alerts_of_other_origins_do_not_mute_each_other,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(remote_alert_that_matches_no_local_rule_is_ignored, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(verdicts_match_a_naive_implementation, setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
