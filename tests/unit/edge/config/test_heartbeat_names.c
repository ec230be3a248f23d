/* Tests the validation of heartbeat monitor names. */
#include "tests/lib/config_text.h"
#include "tests/lib/test.h"

#include "edge/core/config/config.h"

static void a_name_with_a_nul_byte_is_rejected(void **state UNUSED)
{
    struct str am = STR("receivers: [{name: a}]\nroute: {receiver: a}\n");
    struct str federation = STR("version: 1\nsite: fra1\n"
                                "uplink:\n"
                                "  trust_domain: example.org\n"
                                "  tls: {cert_file: e.pem, key_file: e.key, ca_file: ca.pem}\n"
                                "  globals: [{name: g1, url: 'https://g1:9195'}]\n"
                                "heartbeats: [{name: \"a\\0b\", matchers: [x=y], every: 5m}]\n");
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct config_report am_report, report;
    struct edge_config *c;

    config_report_init(&am_report, STR("am.yml"));
    config_report_init(&report, STR("federation.yml"));
    assert_true(edge_config_parse(am, &federation, MATCHER_FALLBACK, &c, &am_report, &report) < 0);
    assert_contains(config_errors_text(a, &report.errors), "7: invalid heartbeat monitor name \"a");
    config_report_clear(&am_report);
    config_report_clear(&report);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_name_with_a_nul_byte_is_rejected)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
