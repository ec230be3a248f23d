/* Tests how the global tier replaces an alert's `site` label, and that an edge's copies of a global
 * silence agree with the result (R16, R18). */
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

/* With another label, a copy may leave out an alert whose own `site` label is one of the hub's. */
static bool may_be_left_out(const struct hub_sites *hub, struct labels sent, struct str site,
                            struct str text)
{
    struct str own = labels_get(sent, STR("site"));

    if (labels_name_other_site(sent, site) && labels_get(sent, STR("exported_site")).n > 0)
        return true;
    return str_eq_c(hub->label, "dc") && str_contains(text, STR("exported_")) &&
           (str_eq_c(own, "fra1") || hub_sites_find(hub, own) != NULL);
}

static void check_copies(struct arena *a, const struct hub_sites *hub, struct str text)
{
    struct silence_copy_sets sets;
    struct matchers silence = {0};
    struct err err;

    assert_int_equal(matchers_parse(text, MATCHER_FALLBACK, a, &silence, &err), 0);
    assert_int_equal(silence_copy_translate(&silence, STR("fra1"), hub, a, &sets, &err), 0);
    for (size_t n = 0; n < LABEL_SETS * ARRAY_SIZE(sites); n++) {
        struct labels sent = labels_with(a, sent_labels(a, n % LABEL_SETS), STR("dc"),
                                         str_from(sites[n / LABEL_SETS]));
        struct str listed = hub_sites_of_alert(hub, sent);
        struct str site = listed.n > 0 ? listed : STR("fra1");
        bool is_silenced = matchers_match(&silence, labels_at_site(a, sent, site));
        bool is_muted = (sets.first.n > 0 && matchers_match(&sets.first, sent)) ||
                        (sets.second.n > 0 && matchers_match(&sets.second, sent));

        if (is_muted != is_silenced && (is_muted || !may_be_left_out(hub, sent, site, text)))
            fail_msg("the copies of " STR_FMT " are wrong for label set %zu", STR_ARG(text), n);
    }
    matchers_clear(&silence);
    matchers_clear(&sets.first);
    matchers_clear(&sets.second);
}

static void check_layouts(struct arena *a, struct str text)
{
    struct str listed[] = {STR_INIT("oslo"), STR_INIT("tromso"), STR_INIT("fra1")};

    check_copies(a, &(struct hub_sites){.label = STR_EMPTY}, text);
    for (size_t n = 1; n <= ARRAY_SIZE(listed); n++) {
        struct hub_sites hub = {.label = STR("site"), .sites = listed, .sites_n = n};

        hub_sites_finish(&hub);
        check_copies(a, &hub, text);
        hub.label = STR("dc");
        check_copies(a, &hub, text);
    }
}

static void copies_mute_what_the_global_silence_matches(void **state UNUSED)
{
    static const char *const matchers[] = {"alertname=\"Down\"",
                                           "site=\"fra1\"",
                                           "site=\"oslo\"",
                                           "site!=\"oslo\"",
                                           "site=~\"oslo|tromso\"",
                                           "site=\"bergen\"",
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
            check_layouts(a, arena_fmt(a, "{%s,%s}", matchers[i], matchers[k]));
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
