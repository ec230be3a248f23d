/* Prints the times in (FROM, TO) at which each cron expression fires, for test_cron.py. The output
 * has one line per expression. All times are in minutes since the Unix epoch.
 *
 *     cron_probe ZONE FROM TO EXPRESSION... */
#include "common/core/monitoring/cron.h"
#include "common/io/sys/zoneinfo.h"

#include <assert.h>
#include <stdlib.h>

int main(int argc, char **argv)
{
    struct interval_zones zones = {.offset_s = zoneinfo_offset_s, .arg = zoneinfo_new(NULL)};

    assert(argc > 4);
    for (int i = 4; i < argc; i++) {
        int64_t at = strtoll(argv[2], NULL, 10) * MS_PER_MIN;
        int64_t to = strtoll(argv[3], NULL, 10) * MS_PER_MIN;
        struct cron c;

        if (cron_parse(str_from(argv[i]), &c, NULL) < 0)
            abort();
        while ((at = cron_next(&c, str_from(argv[1]), at, zones)) < to)
            (void)printf("%lld ", (long long)(at / MS_PER_MIN));
        (void)printf("\n");
    }
    zoneinfo_free(zones.arg);
    return 0;
}
