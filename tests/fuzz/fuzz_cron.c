/* Fuzzes the parser of cron expressions, and the calculation of their run times. */
#include "tests/fuzz/fuzz.h"

#include "common/base/utf8.h"
#include "common/core/monitoring/cron.h"

#define START_MS INT64_C(1767225600000)

/* A zone whose clocks change by an hour every 3 days. */
static int offset_s(struct str location UNUSED, int64_t wall_ms, void *arg UNUSED)
{
    return (int)(wall_ms / (3 * MS_PER_DAY) % 2) * 3600;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct interval_zones zones = {.offset_s = offset_s};
    struct err err = {0};
    struct cron c;
    int64_t next;

    if (cron_parse(fuzz_text(data, size), &c, &err) < 0) {
        assert(err.text[0] != '\0' && utf8_valid(str_from(err.text)));
        return 0;
    }
    next = cron_next(&c, STR("UTC"), START_MS, zones);
    assert(next > START_MS && next != TIME_NEVER && next % MS_PER_MIN == 0);
    next = cron_next(&c, STR("Test/Zone"), START_MS, zones);
    assert(next > START_MS);
    assert(next == TIME_NEVER || cron_next(&c, STR("Test/Zone"), next - 1, zones) == next);
    return 0;
}
