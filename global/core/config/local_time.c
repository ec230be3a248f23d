#include "global/core/config/local_time.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/time_text.h"
#include "common/core/template/gotime.h"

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
