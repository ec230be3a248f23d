#include "global/core/config/local_time.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/time_text.h"
#include "common/core/template/gotime.h"

#define UTC_OFFSET_MAX_MS (26 * MS_PER_H) /* Upper limit on any zone's offset from UTC. */

/* Assumes that the offset changes at most once within UTC_OFFSET_MAX_MS on either side. For a
 * repeated local time, the first occurrence uses the offset before the change. For a skipped local
 * time, the result is the instant of the change. */
int64_t zone_instant_of_local(struct str zone, int64_t local_ms, struct interval_zones zones)
{
    int64_t before_ms = interval_offset_ms(zone, local_ms - UTC_OFFSET_MAX_MS, zones);
    int64_t after_ms = interval_offset_ms(zone, local_ms + UTC_OFFSET_MAX_MS, zones);
    int64_t from = local_ms - after_ms, to = local_ms - before_ms;

    if (before_ms == after_ms || interval_offset_ms(zone, to, zones) == before_ms)
        return to;
    if (interval_offset_ms(zone, from, zones) == after_ms)
        return from;
    while (to - from > 1) {
        int64_t middle = from + (to - from) / 2;

        if (interval_offset_ms(zone, middle, zones) == after_ms)
            to = middle;
        else
            from = middle;
    }
    return to;
}

static int offset_s(struct str location, int64_t wall_ms, void *arg)
{
    const struct template_zones *zones = arg;
    int64_t s = wall_ms / MS_PER_S - (wall_ms % MS_PER_S < 0);
    struct str name;
    int ret = 0;

    return zones->at != NULL && zones->at(location, s, &ret, &name, zones->arg) ? ret : 0;
}

struct interval_zones zones_of_templates(const struct template_zones *zones)
{
    union { /* Casts away const. The callback only reads the zones. */
        const struct template_zones *zones;
        void *arg;
    } u = {.zones = zones};

    return (struct interval_zones){.offset_s = offset_s, .arg = u.arg};
}

struct str zone_rfc3339(struct arena *a, struct str zone, int64_t wall_ms,
                        struct interval_zones zones)
{
    struct go_time t = go_time_from_ms(wall_ms - wall_ms % MS_PER_S);
    struct buf b CLEARED = BUF_EMPTY;

    t.offset_s = (int32_t)(interval_offset_ms(zone, wall_ms, zones) / MS_PER_S);
    go_time_rfc3339(&b, t);
    return arena_str(a, buf_str(&b));
}

struct str zone_format_readable(struct arena *a, struct str zone, int64_t wall_ms,
                                const struct template_zones *zones)
{
    struct go_time t = go_time_from_ms(wall_ms);
    struct str name = STR_EMPTY;
    struct buf b CLEARED = BUF_EMPTY;
    int offset = 0;

    if (zones->at != NULL && zones->at(zone, t.sec, &offset, &name, zones->arg)) {
        t.offset_s = offset;
        t.zone = name;
    }
    go_time_format(&b, STR("Mon 2 Jan 15:04 MST"), t);
    return arena_str(a, buf_str(&b));
}

bool local_time_parse(struct str text, int64_t *ret_local_ms)
{
    static const char pattern[] = "0000-00-00 00:00:00";
    char whole[] = "0000-00-00 00:00:00";
    int64_t ms = 0;

    if (text.n != 10 && text.n != 16 && text.n != 19)
        return false;
    for (size_t i = 0; i < text.n; i++) {
        bool digit = pattern[i] == '0', t = i == 10 && text.p[i] == 'T';

        if (digit ? !ascii_is_digit(text.p[i]) : !t && text.p[i] != pattern[i])
            return false;
        whole[i] = (char)(t ? ' ' : text.p[i]);
    }
    if (time_parse(str_from(whole), &ms, NULL) < 0 || ms <= 0)
        return false;
    *ret_local_ms = ms;
    return true;
}

struct str local_time_format(int64_t local_ms, struct arena *a)
{
    struct go_civil t = go_time_civil(go_time_from_ms(local_ms));

    return arena_fmt(a, "%04d-%02d-%02d %02d:%02d%s", (int)t.year, t.month, t.day, t.hour, t.minute,
                     t.second != 0 ? arena_fmt(a, ":%02d", t.second).p : "");
}
