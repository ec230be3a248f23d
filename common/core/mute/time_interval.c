#include "common/core/mute/time_interval.h"

#include "common/base/calendar.h"
#include "common/base/text/time_text.h"

#include <assert.h>

struct civil { /* A local date and time. */
    int64_t year, weekday, minute;
    unsigned month, day;
};

static struct civil civil_at(int64_t wall_ms, int offset_s)
{
    int64_t minutes = floor_div(floor_div(wall_ms, MS_PER_S) + offset_s, 60);
    int64_t days = floor_div(minutes, MINUTES_PER_DAY);
    struct civil c = {.weekday = weekday_of(days), .minute = minutes - days * MINUTES_PER_DAY};

    civil_from_days(days, &c.year, &c.month, &c.day);
    return c;
}

/* ---- matching ---- */

static bool day_in(struct interval_range r, const struct civil *c)
{
    int64_t n = days_in_month(c->year, c->month);
    int64_t begin = r.begin < 0 ? n + r.begin + 1 : r.begin;
    int64_t end = r.end < 0 ? n + r.end + 1 : r.end;

    return begin <= n && c->day >= begin && c->day <= end;
}

/* A range such as friday:monday or november:february wraps around the end of the week or year. */
static bool in_cyclic_range(struct interval_range r, int64_t value)
{
    if (r.begin > r.end)
        return value >= r.begin || value <= r.end;
    return value >= r.begin && value <= r.end;
}

static bool range_matches(enum interval_field_id id, struct interval_range r, const struct civil *c)
{
    switch (id) {
    case INTERVAL_TIMES:
        return c->minute >= r.begin && c->minute < r.end &&
               (r.weekdays == 0 || (r.weekdays >> c->weekday & 1) != 0);
    case INTERVAL_WEEKDAYS:
        return in_cyclic_range(r, c->weekday);
    case INTERVAL_DAYS_OF_MONTH:
        return day_in(r, c);
    case INTERVAL_MONTHS:
        return in_cyclic_range(r, c->month);
    case INTERVAL_YEARS:
        return c->year >= r.begin && c->year <= r.end;
    case INTERVAL_FIELDS:
        break;
    }
    assert(false);
    return false;
}

static bool field_matches(const struct interval_field *f, enum interval_field_id id,
                          const struct civil *c)
{
    for (size_t i = 0; i < f->n; i++) {
        if (range_matches(id, f->v[i], c))
            return true;
    }
    return !f->present;
}

static bool is_utc(struct str location)
{
    return location.n == 0 || str_eq_c(location, "UTC");
}

int64_t interval_offset_ms(struct str location, int64_t wall_ms, struct interval_zones zones)
{
    return is_utc(location) ? 0 : zones.offset_s(location, wall_ms, zones.arg) * MS_PER_S;
}

static bool fields_match(const struct interval *i, const struct civil *c)
{
    for (unsigned id = 0; id < INTERVAL_FIELDS; id++) {
        if (!field_matches(&i->fields[id], (enum interval_field_id)id, c))
            return false;
    }
    return true;
}

bool interval_contains(const struct interval *i, int64_t wall_ms, struct interval_zones zones)
{
    int offset_s = (int)(interval_offset_ms(i->location, wall_ms, zones) / MS_PER_S);
    const struct interval_field *times = &i->fields[INTERVAL_TIMES];
    int64_t last_end = MINUTES_PER_DAY;

    for (size_t k = 0; k < times->n; k++)
        last_end = max_i64(last_end, times->v[k].end);
    /* A range may have begun on an earlier day, so also count the minutes from those days. */
    for (int64_t days = 0; days * MINUTES_PER_DAY < last_end; days++) {
        struct civil c = civil_at(wall_ms - days * MS_PER_DAY, offset_s);

        c.minute += days * MINUTES_PER_DAY;
        if (fields_match(i, &c))
            return true;
    }
    return false;
}

bool named_interval_contains(const struct named_interval *i, int64_t wall_ms,
                             struct interval_zones zones)
{
    for (size_t k = 0; k < i->n; k++) {
        if (interval_contains(&i->v[k], wall_ms, zones))
            return true;
    }
    return false;
}

/* Returns the next local time at which one of the time ranges starts or ends, or the next midnight
 * if that comes first. */
static int64_t next_local_ms(const struct interval_field *times, int64_t local_ms)
{
    int64_t day_ms = floor_div(local_ms, MS_PER_DAY) * MS_PER_DAY, next = day_ms + MS_PER_DAY;

    for (size_t i = 0; i < times->n; i++) {
        int64_t begin = day_ms + times->v[i].begin * MS_PER_MIN;
        int64_t end = day_ms + times->v[i].end % MINUTES_PER_DAY * MS_PER_MIN;

        next = begin > local_ms ? min_i64(next, begin) : next;
        next = end > local_ms ? min_i64(next, end) : next;
    }
    return next;
}

/* Returns the next time at which the interval's result can change, which is the next range boundary
 * or change of UTC offset. The offset is assumed to change at most once a day, so if it is equal at
 * both ends, it did not change in between. */
static int64_t interval_until(const struct interval *i, int64_t wall_ms,
                              struct interval_zones zones)
{
    int64_t offset_ms = interval_offset_ms(i->location, wall_ms, zones), from = wall_ms;
    int64_t local_ms = wall_ms + offset_ms;
    int64_t to = next_local_ms(&i->fields[INTERVAL_TIMES], local_ms) - offset_ms;

    if (interval_offset_ms(i->location, to, zones) == offset_ms)
        return to;
    while (to - from > 1) {
        int64_t middle = from + (to - from) / 2;

        if (interval_offset_ms(i->location, middle, zones) == offset_ms)
            from = middle;
        else
            to = middle;
    }
    return to;
}

int64_t named_interval_until(const struct named_interval *i, int64_t wall_ms,
                             struct interval_zones zones)
{
    int64_t until = INT64_MAX;

    for (size_t k = 0; k < i->n; k++)
        until = min_i64(until, interval_until(&i->v[k], wall_ms, zones));
    return until;
}

/* Counts the intervals in `v` that contain wall_ms, or every interval if `all` is set. Also stores
 * their names in `names` unless it is NULL. */
static size_t count_matching(const struct named_interval *const *v, size_t n, int64_t wall_ms,
                             struct interval_zones zones, bool all, struct str *names)
{
    size_t found = 0;

    for (size_t i = 0; i < n; i++) {
        if (all || named_interval_contains(v[i], wall_ms, zones)) {
            if (names != NULL)
                names[found] = v[i]->name;
            found++;
        }
    }
    return found;
}

bool interval_mutes(const struct interval_use *use, int64_t wall_ms, struct interval_zones zones,
                    struct arena *a, struct str_list *ret_names)
{
    size_t muting = count_matching(use->mute, use->mute_n, wall_ms, zones, false, NULL);
    bool inactive = use->active_n > 0 &&
                    count_matching(use->active, use->active_n, wall_ms, zones, false, NULL) == 0;

    if (ret_names != NULL && (muting > 0 || inactive)) {
        struct str *names = ARENA_ARRAY(a, struct str, muting > 0 ? muting : use->active_n);

        ret_names->v = names;
        ret_names->n =
            muting > 0 ? count_matching(use->mute, use->mute_n, wall_ms, zones, false, names)
                       : count_matching(use->active, use->active_n, wall_ms, zones, true, names);
    }
    return muting > 0 || inactive;
}

const struct named_interval *intervals_find(const struct named_intervals *intervals,
                                            struct str name)
{
    for (size_t i = 0; i < intervals->n; i++) {
        if (str_eq(intervals->v[i].name, name))
            return &intervals->v[i];
    }
    return NULL;
}

/* ---- intervals that can never match ---- */

/* Returns whether `days` matches any day of the given month in any year. */
static bool day_possible(const struct interval_field *days, unsigned month)
{
    for (int64_t year = 2000; year < 2002; year++) { /* Try one leap year and one common year. */
        struct civil c = {.year = year, .month = month};

        for (c.day = 1; c.day <= days_in_month(year, month); c.day++) {
            if (field_matches(days, INTERVAL_DAYS_OF_MONTH, &c))
                return true;
        }
    }
    return false;
}

bool interval_possible(const struct interval *i)
{
    for (unsigned id = 0; id < INTERVAL_FIELDS; id++) {
        if (i->fields[id].present && i->fields[id].n == 0)
            return false;
    }
    for (unsigned month = 1; month <= 12; month++) {
        struct civil c = {.month = month};

        if (field_matches(&i->fields[INTERVAL_MONTHS], INTERVAL_MONTHS, &c) &&
            day_possible(&i->fields[INTERVAL_DAYS_OF_MONTH], month))
            return true;
    }
    return false;
}

static bool years_have_passed(const struct interval_field *years, int64_t year)
{
    for (size_t i = 0; i < years->n; i++) {
        if (years->v[i].end >= year)
            return false;
    }
    return years->n > 0;
}

bool named_interval_has_ended(const struct named_interval *i, int64_t wall_ms)
{
    /* Use yesterday's year, because time zones west of UTC may still be on the previous day. */
    int64_t year = civil_at(wall_ms - MS_PER_DAY, 0).year;

    for (size_t k = 0; k < i->n; k++) {
        if (!years_have_passed(&i->v[k].fields[INTERVAL_YEARS], year))
            return false;
    }
    return i->n > 0;
}
