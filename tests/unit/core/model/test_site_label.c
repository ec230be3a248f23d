/* Tests how the global tier replaces an alert's `site` label, and that an edge's copies of a global
 * silence agree with the result (R16). */
#include "common/core/model/site_label.h"
#include "common/core/mute/global_silence_copy.h"

#include "tests/lib/test.h"

static const char *const sites[] = {"", "fra1", "oslo", "bergen"};
#define LABEL_SETS (ARRAY_SIZE(sites) * ARRAY_SIZE(sites) * 2)

/* Returns each combination of the labels that concern the site. */
static struct labels sent_labels(struct arena *a, size_t n)
{
    struct labels l = labels_with(a, (struct labels){0}, STR("alertname"), STR("Down"));

    l = labels_with(a, l, STR("site"), str_from(sites[n % ARRAY_SIZE(sites)]));
    n /= ARRAY_SIZE(sites);
    l = labels_with(a, l, STR("exported_site"), str_from(sites[n % ARRAY_SIZE(sites)]));
    n /= ARRAY_SIZE(sites);
    return labels_with(a, l, STR("exported_exported_site"), n > 0 ? STR("oslo") : STR_EMPTY);
}

static void no_label_is_lost_and_the_fingerprint_stays(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);

    for (size_t n = 0; n < LABEL_SETS; n++) {
        struct labels sent = sent_labels(a, n), global = labels_at_site(a, sent, STR("fra1"));
        struct labels replaced = labels_with(a, sent, STR("site"), STR("fra1"));

        assert_int_equal(global.n, replaced.n + labels_name_other_site(sent, STR("fra1")));
        LABELS_EACH (&replaced, l)
            assert_true(str_eq(labels_get(global, l->name), l->value));
        assert_true(labels_eq(labels_at_site(a, global, STR("fra1")), global));
        assert_true(labels_eq(labels_without_sites(a, global), labels_without_sites(a, sent)));
        assert_int_equal(labels_fingerprint_at_site(global, labels_fingerprint(sent)),
                         labels_fingerprint(replaced));
    }
}

static void check_copies(struct arena *a, struct str text)
{
    struct matchers silence = {0}, first = {0}, second = {0};
    struct err err;
    bool applies;

    assert_int_equal(matchers_parse(text, MATCHER_FALLBACK, a, &silence, &err), 0);
    assert_int_equal(silence_matchers_for_site(&silence, STR("fra1"), a, &first, &applies, &err),
                     0);
    if (applies)
        assert_int_equal(silence_matchers_for_exported(&first, STR("fra1"), a, &second, &err), 0);
    for (size_t n = 0; n < LABEL_SETS; n++) {
        struct labels sent = sent_labels(a, n);
        bool is_silenced = matchers_match(&silence, labels_at_site(a, sent, STR("fra1")));
        bool is_muted = applies && (matchers_match(&first, sent) ||
                                    (second.n > 0 && matchers_match(&second, sent)));
        bool repeats_prefix = labels_name_other_site(sent, STR("fra1")) &&
                              labels_get(sent, STR("exported_site")).n > 0;

        if (is_muted != is_silenced && (is_muted || !repeats_prefix))
            fail_msg("the copies of " STR_FMT " are wrong for label set %zu", STR_ARG(text), n);
    }
    matchers_clear(&silence);
    matchers_clear(&first);
    matchers_clear(&second);
}

static void copies_mute_what_the_global_silence_matches(void **state UNUSED)
{
    static const char *const matchers[] = {"alertname=\"Down\"",
                                           "site=\"fra1\"",
                                           "site=\"oslo\"",
                                           "site!=\"oslo\"",
                                           "exported_site=\"oslo\"",
                                           "exported_site!=\"oslo\"",
                                           "exported_site=\"\"",
                                           "exported_site=~\".+\"",
                                           "exported_site=\"fra1\"",
                                           "exported_site!~\"oslo|fra1\"",
                                           "exported_exported_site=\"\"",
                                           "exported_exported_site=\"oslo\""};
    struct arena *a CLEARED_ARENA = arena_new(0);

    for (size_t i = 0; i < ARRAY_SIZE(matchers); i++) {
        for (size_t k = 0; k < ARRAY_SIZE(matchers); k++)
            check_copies(a, arena_fmt(a, "{%s,%s}", matchers[i], matchers[k]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_label_is_lost_and_the_fingerprint_stays),
        cmocka_unit_test(copies_mute_what_the_global_silence_matches),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
