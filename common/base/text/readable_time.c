#include "common/base/text/readable_time.h"

#include "common/base/now.h"
#include "common/base/text/time_text.h"

struct str readable_time(struct arena *a, int64_t wall_ms, int offset_s, struct str zone)
{
    static const char *const months[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                         "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
    const int64_t s_per_day = MS_PER_DAY / MS_PER_S;
    int64_t local_s = wall_ms / MS_PER_S + offset_s, year = 0;
    int of_day_s = (int)((local_s % s_per_day + s_per_day) % s_per_day);
    unsigned month = 1, day = 1;

    civil_from_days((local_s - of_day_s) / s_per_day, &year, &month, &day);
    return arena_fmt(a, "%u %s %02d:%02d " STR_FMT, day, months[month - 1], of_day_s / 3600,
                     of_day_s / 60 % 60, STR_ARG(zone.n > 0 ? zone : STR("UTC")));
}
