/* Tests the corrections that are suggested for matchers that were probably written incorrectly. */
#include "tests/lib/test.h"

#include "common/core/model/matcher_suggest.h"
#include "common/core/model/matcher_warnings.h"

static const struct {
    const char *written, *want; /* want is NULL if no suggestion is expected. */
} cases[] = {
    {"team=web severity=critical", "team=\"web\", severity=\"critical\""},
    {"team=\"web\" severity=\"critical\"", "team=\"web\", severity=\"critical\""},
    {"{team='web' and severity='critical'}", "team=\"web\", severity=\"critical\""},
    {"a=b && c=~d|e", "a=\"b\", c=~\"d|e\""},
    {"severity==critical", "severity=\"critical\""},
    {"severity === critical", "severity=\"critical\""},
    {"severity='critical'", "severity=\"critical\""},
    {"severity=`critical`", "severity=\"critical\""},
    {"\"severity=critical\"", "severity=\"critical\""},
    {"severity: critical", "severity=\"critical\""},
    {"severity:critical", "severity=\"critical\""},
    {"severity = ~critical", "severity=~\"critical\""},
    {"severity <> info", "severity!=\"info\""},
    {"severity=!info", "severity!=\"info\""},
    {"severity!==info", "severity!=\"info\""},
    {"severity!=~info|none", "severity!~\"info|none\""},
    {"severity='critical|warning'", "severity=~\"critical|warning\""},
    {"severity=critical,warning", "severity=~\"critical|warning\""},
    {"severity=critical or severity=warn*", "severity=~\"critical|warn.*\""},
    {"host=a.b or host=c", "host=~\"a\\\\.b|c\""},
    {"severity=critical or team=web", NULL},
    {"severity=~*", "severity=~\".*\""},
    {"severity=a|b(", "severity=~\"a|b\\\\(\""},
    {"severity=''", "severity=\"\""},
    {"alertname=Disk Full", "alertname=\"Disk Full\""},
    {"summary=it's late", "summary=\"it's late\""},
    {"url=http://x/?a=b&c=d", "url=\"http://x/?a=b&c=d\""},
    {"severity='critical", NULL},
    {"severity", NULL},
    {"=critical", NULL},
    {"", NULL},
};

static void common_errors_get_a_suggestion(void **state)
{
    struct buf b;

    (void)state;
    buf_init(&b, 0);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        buf_reset(&b);
        if (matchers_add_suggestion(&b, str_from(cases[i].written)) != (cases[i].want != NULL))
            fail_msg("%s: %s", cases[i].written, b.n > 0 ? b.p : "nothing");
        assert_str_eq(buf_str(&b), cases[i].want != NULL ? cases[i].want : "");
    }
    buf_clear(&b);
}

/* Every suggestion must parse and must not cause a warning itself. */
static void suggestions_are_valid_and_cause_no_warnings(void **state)
{
    struct arena *a = arena_new(0);
    struct buf b;

    (void)state;
    buf_init(&b, 0);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct matchers m = {0};

        if (cases[i].want == NULL)
            continue;
        assert_int_equal(matchers_parse(str_from(cases[i].want), MATCHER_FALLBACK, a, &m, NULL), 0);
        for (size_t k = 0; k < m.n; k++) {
            assert_int_equal(m.v[k].note, MATCHER_FINE);
            assert_false(matcher_add_warning(&b, &m.v[k]));
        }
        matchers_clear(&m);
    }
    buf_clear(&b);
    arena_free(a);
}

/* A quoted value is a single value, even if it contains spaces or operators. */
static void quoted_values_are_not_split(void **state)
{
    struct arena *a = arena_new(0);
    struct matcher m;
    struct buf b;

    (void)state;
    buf_init(&b, 0);
    assert_int_equal(matcher_parse(STR("a=\"b|c d=e\""), MATCHER_FALLBACK, a, &m, NULL), 0);
    assert_true(matcher_add_suggestion(&b, &m));
    assert_str_eq(buf_str(&b), "a=~\"b|c d=e\"");
    matcher_clear(&m);
    buf_clear(&b);
    arena_free(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(common_errors_get_a_suggestion),
        cmocka_unit_test(suggestions_are_valid_and_cause_no_warnings),
        cmocka_unit_test(quoted_values_are_not_split),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
