#include "common/cli/lib/local_zone.h"

#include "common/base/text/search.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/lib/time_args.h"
#include "common/io/sys/clock_and_entropy.h"

#include <limits.h>
#include <stdlib.h>
#include <time.h>

#define DAYS_COMPARED 366

/* This uses the C library, because TZ can contain a rule instead of a zone name. */
int local_zone_offset_s(int64_t wall_ms)
{
    time_t at = (time_t)(wall_ms / MS_PER_S);
    struct tm tm;

    tzset();
    return localtime_r(&at, &tm) != NULL ? (int)tm.tm_gmtoff : 0;
}

/* Returns whether local time stays `ahead_s` ahead of the zone during the next year. */
static bool follows_zone(const char *zone, int ahead_s)
{
    int64_t at_ms = clock_wall_ms();

    for (int day = 0; day < DAYS_COMPARED; day++, at_ms += MS_PER_DAY) {
        if (local_zone_offset_s(at_ms) !=
            zoneinfo_offset_s(str_from(zone), at_ms, cli_zones()) + ahead_s)
            return false;
    }
    return true;
}

bool local_zone_has_clock_changes(void)
{
    return !follows_zone("UTC", local_zone_offset_s(clock_wall_ms()));
}

static const char *after_text(const char *name, const char *text)
{
    const char *found = strstr(name, text);

    return found != NULL ? found + strlen(text) : name;
}

const char *local_zone_name(void)
{
    const char *name = getenv("TZ");
    char path[PATH_MAX];

    if (name == NULL)
        name = "/etc/localtime";
    name += name[0] == ':';
    if (name[0] == '/' && realpath(name, path) != NULL)
        name = path;
    name = after_text(after_text(name, "/zoneinfo/"), "posix/");
    if (STR_IS_ONE_OF(str_from(name), "", "Etc/UTC", "Local") ||
        !zoneinfo_known(str_from(name), cli_zones()))
        name = "UTC";
    return follows_zone(name, 0) ? cli_text("%s", name) : NULL;
}
