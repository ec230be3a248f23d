/* Tests which runbook and graph URLs become links. */
#include "tests/lib/test.h"

#include "common/core/page_text/alert_links.h"

static void only_complete_web_urls_without_credentials_become_links(void **state UNUSED)
{
    static const char *const cases[][2] = {
        {" HTTPS://wiki.example/a?b=c+d&e=%3D#f\n", "https://wiki.example/a?b=c+d&e=%3D#f"},
        {"http://[2001:db8::1]:9090/graph", "http://[2001:db8::1]:9090/graph"},
        {"https://ann:p@ss@wiki.example:8443", "https://wiki.example:8443"},
        {"http://a.example/b c)|>\"é", "http://a.example/b%20c%29%7C%3E%22%C3%A9"},
        {"https://ann:pa/ss@wiki.example/", ""},
        {"https://a.example\\@b.example/", ""},
        {"https://a.example>b/", ""},
        {"https://a.example/\nThen restart it.", ""},
        {"https://a.example/trunc…", ""},
        {"javascript:alert(1)", ""},
        {"/graph?g0.expr=up", ""},
        {"https://", ""},
        {"", ""},
    };
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str longest = arena_fmt(a, "http://a/%0*d", ALERT_URL_BYTES_MAX - 9, 0);

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_str_eq(alert_graph_url(a, str_from(cases[i][0])), cases[i][1]);
    assert_str_eq(alert_graph_url(a, longest), longest.p);
    assert_str_eq(alert_graph_url(a, arena_fmt(a, "%s0", longest.p)), "");
}

static void an_incident_has_the_first_links_for_its_leading_problem(void **state UNUSED)
{
    const struct label other = {STR("alertname"), STR("Other")};
    const struct label both[] = {{STR("runbook"), STR("http://a")},
                                 {STR("runbook_url"), STR("http://b")}};
    const struct label one[] = {{STR("runbook"), STR("http://c")},
                                {STR("runbook_url"), STR("none")}};
    const struct notice_alert alerts[] = {
        {.generator_url = STR("/graph")},
        {.labels = {&other, 1}, .annotations = {both, 2}, .generator_url = STR("http://d")},
        {.annotations = {one, 2}, .generator_url = STR("http://e")}};
    struct arena *a CLEARED_ARENA = arena_new(0);

    assert_str_eq(alert_runbook_url(a, alerts[1].annotations), "http://b");
    assert_str_eq(alerts_runbook_url(a, alerts, 3), "http://c");
    assert_str_eq(alerts_graph_url(a, alerts, 3), "http://e");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_complete_web_urls_without_credentials_become_links),
        cmocka_unit_test(an_incident_has_the_first_links_for_its_leading_problem),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
