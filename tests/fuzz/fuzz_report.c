/* Fuzzes the reader of history entries for reports, and the calculation that follows it. */
#include "global/core/views/report/records.h"
#include "global/core/views/report/response.h"

#include "tests/fuzz/fuzz.h"

#include <assert.h>

#define CONFIG \
    "receivers: [{name: push, webhook_configs: [{url: 'http://r/'}]}]\n" \
    "users: [{name: ann, notify: [{receiver: push}]}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{user: ann}]}]}]\n" \
    "teams: [{name: root, escalation_policy: p}]\n"

static int utc(struct str location UNUSED, int64_t wall_ms UNUSED, void *arg UNUSED)
{
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct interval_zones zones = {.offset_s = utc};
    struct report_request request = {.arena = arena_new(0),
                                     .until_wall_ms = MS_PER_DAY,
                                     .now_wall_ms = MS_PER_DAY,
                                     .csv_table = STR("alerts")};
    struct config_report messages = {0};
    struct buf b CLEARED = BUF_EMPTY;
    struct report_records records;
    struct report_figures figures;

    if (global_config_parse(STR(CONFIG), MATCHER_FALLBACK, &request.config, &messages) < 0)
        abort();
    config_report_clear(&messages);
    request.team = request.config->root;
    report_records_init(&records, &request);
    report_records_add(&records, (struct str){(const char *)data, size}, 0);
    report_records_finish(&records);
    figures = report_figures_compute(&request, records.incidents.v, records.incidents.n, zones);
    report_write(&b, &request, &figures, zones);
    assert(b.n > 0 && strstr(b.p, "\n\"=") == NULL && strstr(b.p, ",=") == NULL);
    report_figures_clear(&figures);
    report_records_clear(&records);
    report_request_clear(&request);
    return 0;
}
