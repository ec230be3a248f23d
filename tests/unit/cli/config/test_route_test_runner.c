/* Tests the runner for routing test cases, including its failure reports and its errors for invalid
 * case files. */
#include "tests/lib/test.h"

#include "common/cli/config/route_test_runner.h"

static const char config[] =
    "receivers: [{name: desk}, {name: db}, {name: sre}]\n"
    "time_intervals:\n"
    "- {name: nights, time_intervals: [{times: [{start_time: '20:00', end_time: '24:00'}], "
    "location: Test/Zone}]}\n"
    "route:\n"
    "  receiver: desk\n"
    "  group_by: [alertname]\n"
    "  routes:\n"
    "  - {matchers: [team=db], receiver: db, continue: true, mute_time_intervals: [nights]}\n"
    "  - {matchers: [severity=critical], receiver: sre, group_by: [alertname, site]}\n";

static int offset_s(struct str location, int64_t wall_ms, void *arg)
{
    (void)location;
    (void)wall_ms;
    return *(int *)arg;
}

static bool zone_is_known(struct str location, void *arg)
{
    (void)arg;
    return str_eq_c(location, "Test/Zone");
}

static int run(const char *cases, struct buf *out, struct err *err)
{
    static int east_s = 3600;
    struct route_tests t = {.name = STR("cases.yml"),
                            .zones = {.offset_s = offset_s, .arg = &east_s},
                            .known = zone_is_known};
    struct config_report report;
    struct am_config *c = NULL;
    int rc;

    config_report_init(&report, STR("am.yml"));
    assert_int_equal(am_config_parse(str_from(config), MATCHER_FALLBACK, &c, &report), 0);
    config_report_clear(&report);
    buf_init(out, 0);
    rc = route_tests_run(&t, str_from(cases), c, out, err);
    am_config_free(c);
    return rc;
}

static void assert_passes(const char *cases)
{
    struct err err = {0};
    struct buf out;
    int rc = run(cases, &out, &err);

    if (rc != 0)
        fail_msg("%d: %s%s", rc, err.text, out.p);
    assert_true(str_ends(buf_str(&out), STR(" test cases passed\n")) ||
                str_eq_c(buf_str(&out), "1 test case passed\n"));
    buf_clear(&out);
}

static void assert_fails(const char *cases, const char *want)
{
    struct err err = {0};
    struct buf out;

    assert_int_equal(run(cases, &out, &err), 1);
    assert_str_eq(buf_str(&out), want);
    buf_clear(&out);
}

static void assert_rejected(const char *cases, const char *want)
{
    struct err err = {0};
    struct buf out;

    assert_int_equal(run(cases, &out, &err), -EINVAL);
    assert_string_equal(err.text, want);
    assert_int_equal(out.n, 0);
    buf_clear(&out);
}

static void correct_cases_pass(void **state)
{
    (void)state;
    assert_passes("- {labels: {alertname: A}, receivers: [desk], group: {alertname: A}}\n"
                  "- {labels: {alertname: A, team: db}, receivers: [db]}\n"
                  "- labels: {alertname: A, team: db, severity: critical, site: x}\n"
                  "  receivers: [db, sre]\n"
                  "  groups: [{alertname: A}, {alertname: A, site: x}]\n");
    assert_passes("- {labels: {}, receivers: [desk], group: {}}\n");
}

/* The mute interval starts at 20:00 in the test time zone, which is 19:00 UTC. */
static void mute_intervals_use_their_time_zone(void **state)
{
    (void)state;
    assert_passes(
        "- {labels: {team: db}, time: 2026-01-01T18:59:59Z, receivers: [db]}\n"
        "- {labels: {team: db}, time: '2026-01-01T19:00:00Z', receivers: []}\n"
        "- {labels: {team: db, severity: critical}, time: 2026-01-01T19:00:00Z, receivers: [sre]}\n"
        "- {labels: {team: db}, receivers: [db]}\n");
}

static void receiver_mismatch_is_reported(void **state)
{
    (void)state;
    assert_fails("- name: the desk takes it\n"
                 "  labels: {team: db, alertname: A}\n"
                 "  time: 2026-01-01T21:00:00Z\n"
                 "  receivers: [db, nobody]\n"
                 "- {labels: {}, receivers: [desk]}\n",
                 "FAILED cases.yml:1: the desk takes it\n"
                 "  labels     {alertname=\"A\", team=\"db\"}\n"
                 "  time       2026-01-01T21:00:00Z\n"
                 "- receivers  db, nobody\n"
                 "+ receivers  (none)\n"
                 "  note       receiver \"nobody\" is not defined in the configuration\n"
                 "  muted      db (nights)\n"
                 "\n"
                 "1 of 2 test cases failed\n");
    assert_fails("- {labels: {team: db, severity: critical}, receivers: [sre, db]}\n",
                 "FAILED cases.yml:1\n"
                 "  labels     {severity=\"critical\", team=\"db\"}\n"
                 "- receivers  sre, db\n"
                 "+ receivers  db, sre\n"
                 "\n"
                 "1 of 1 test cases failed\n");
}

static void group_label_mismatch_is_reported(void **state)
{
    (void)state;
    assert_fails("- labels: {alertname: A, severity: critical, site: x}\n"
                 "  receivers: [sre]\n"
                 "  group: {alertname: A}\n",
                 "FAILED cases.yml:1\n"
                 "  labels     {alertname=\"A\", severity=\"critical\", site=\"x\"}\n"
                 "  group labels for receiver sre\n"
                 "- group      {alertname=\"A\"}\n"
                 "+ group      {alertname=\"A\", site=\"x\"}\n"
                 "\n"
                 "1 of 1 test cases failed\n");
}

static void errors_in_case_files_include_the_line(void **state)
{
    (void)state;
    assert_rejected("", "cases.yml:1: the file contains no test cases");
    assert_rejected("a: b\n", "cases.yml:1: the test file must be a list, not a map");
    assert_rejected("- {labels: {a: b}}\n", "cases.yml:1: missing receivers in case");
    assert_rejected("- {labels: {a: b}, receivers: [desk], tiem: x}\n",
                    "cases.yml:1: field tiem not found in case; did you mean time?");
    assert_rejected(
        "- {labels: {a: b}, receivers: [desk],\n   time: soon}\n",
        "cases.yml:2: \"soon\" is not a valid time; use a format such as 2026-01-31T13:00:00Z, "
        "\"2026-01-31 13:00\" or \"Sat, 31 Jan 2026 13:00:00 +0100\", or a Unix timestamp");
    assert_rejected("- {labels: {a: [b]}, receivers: [desk]}\n",
                    "cases.yml:1: a label value must be a single value, not a list");
    assert_rejected("- {labels: {a: b}, receivers: [db, sre], groups: [{}]}\n",
                    "cases.yml:1: \"groups\" must have one entry for each entry in \"receivers\"");
    assert_rejected("- {labels: {a: b}, receivers: [db], groups: [{}], group: {}}\n",
                    "cases.yml:1: \"group\" and \"groups\" are mutually exclusive");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(correct_cases_pass),
        cmocka_unit_test(mute_intervals_use_their_time_zone),
        cmocka_unit_test(receiver_mismatch_is_reported),
        cmocka_unit_test(group_label_mismatch_is_reported),
        cmocka_unit_test(errors_in_case_files_include_the_line),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
