/* Tests the hints about probable typos in labels given on the command line. */
#include "tests/lib/test.h"

#include "common/cli/config/label_typos.h"

#define CONFIG \
    "receivers: [{name: a}]\n" \
    "route:\n" \
    "  receiver: a\n" \
    "  group_by: [cluster]\n" \
    "  routes:\n" \
    "  - matchers: [severity=critical, 'team=~\"storage|network\"', host=web-1]\n" \
    "inhibit_rules:\n" \
    "- {source_matchers: [kind=outage], target_matchers: [alertname!=\"\"], equal: [region]}\n"

static const struct {
    const char *name, *value, *odd, *near;
} cases[] = {
    {"severity", "critical", "", ""},
    {"severity", "info", "", ""},
    {"instance", "web-1:9100", "", ""},
    {"severity ", "critical", "has whitespace or special characters in its name",
     "did you mean severity?"},
    {"severity", "\u201ccritical\u201d", "has a typographic quote (U+201C)", ""},
    {"severity", "critical ", "has whitespace or quotes around its value",
     "did you mean \"critical\"?"},
    {"severity", "\"critical\"", "has whitespace or quotes around its value", ""},
    {"severty", "critical", "", "no route uses the label severty; did you mean severity?"},
    {"Severity", "critical", "", "did you mean severity?"},
    {"sevreity", "critical", "", "did you mean severity?"},
    {"clusters", "x", "", "did you mean cluster?"},
    {"regoin", "x", "", "did you mean region?"},
    {"severity", "Critical", "", "no route uses severity=\"Critical\"; did you mean \"critical\"?"},
    {"severity", "critcal", "", "did you mean \"critical\"?"},
    {"team", "storge", "", "did you mean \"storage\"?"},
    {"team", "network", "", ""},
    {"tean", "x", "", "did you mean team?"},
    {"host", "web-2", "", ""}, /* A different number means another host, not a typo. */
    {"host", "web-12", "", ""},
    {"job", "x", "", ""},
};

static void suspicious_labels_produce_hints(void **state)
{
    struct config_report report;
    struct am_config *c = NULL;

    (void)state;
    config_report_init(&report, STR("am.yml"));
    assert_int_equal(am_config_parse(STR(CONFIG), MATCHER_FALLBACK, &c, &report), 0);
    config_report_clear(&report);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct label l = {.name = str_from(cases[i].name), .value = str_from(cases[i].value)};
        struct labels one = {.v = &l, .n = 1};
        struct buf odd, near;

        buf_init(&odd, 0);
        buf_init(&near, 0);
        label_hints_add_suspicious(&odd, one);
        label_hints_add_typos(&near, c, one);
        if ((odd.n > 0) != (cases[i].odd[0] != '\0') ||
            (near.n > 0) != (cases[i].near[0] != '\0') ||
            (odd.n > 0 && strstr(odd.p, cases[i].odd) == NULL) ||
            (near.n > 0 && strstr(near.p, cases[i].near) == NULL))
            fail_msg("%s=%s: %s%s", cases[i].name, cases[i].value, odd.n > 0 ? odd.p : "",
                     near.n > 0 ? near.p : "");
        buf_clear(&odd);
        buf_clear(&near);
    }
    am_config_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(suspicious_labels_produce_hints),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
