/* Fuzzes the parsers of scenario files and of simulation requests, and runs what they accept. */
#include "tests/fuzz/fuzz.h"

#include "common/base/yaml/yaml.h"
#include "common/cli/lib/text_input.h"
#include "common/cli/simulate/scenario.h"
#include "global/core/config/config.h"

#define NOW_MS 1767603600000

static const char config_text[] =
    "receivers: [{name: hook, webhook_configs: [{url: 'http://hook/'}]}]\n"
    "users: [{name: bob, notify: [{receiver: hook}, {receiver: hook, after: 1d}]}]\n"
    "escalation_policies: [{name: p, steps: [{notify: [{user: bob}], delay: 1d}]}]\n"
    "rules: [{name: minor, matchers: ['severity=minor'], urgency: low}]\n"
    "teams: [{name: root, escalation_policy: p}, {name: db, owns: ['team=db']}]\n";

static struct global_config *config(void)
{
    static struct global_config *c;
    struct config_report report;

    if (c == NULL) {
        config_report_init(&report, STR("global.yml"));
        assert(global_config_parse(str_from(config_text), MATCHER_FALLBACK, &c, &report) == 0);
        config_report_clear(&report);
    }
    return c;
}

static void check_request(struct str text)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct simulation_request r;
    struct err err = {0};

    if (simulation_request_parse(text, NOW_MS, a, &r, &err) < 0)
        assert(err.text[0] != '\0');
    else
        assert(identity_name_valid(r.site) && str_eq(labels_get(r.labels, STR("site")), r.site));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct scenario_env env = {.config = config(), .now_wall_ms = NOW_MS};
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct buf out CLEARED = BUF_EMPTY;
    struct str text = fuzz_text(data, size);
    struct config_report report;
    int rc;

    check_request(text);
    config_report_init(&report, STR("scenarios.yml"));
    rc = scenarios_run(text, &env, &report, &out);
    assert((rc < 0) == (report.errors.n > 0) && (rc < 0) == (out.n == 0));
    assert(rc < 0 || yaml_find(text_input_peek(text, a), "scenarios") != NULL);
    config_report_clear(&report);
    return 0;
}
