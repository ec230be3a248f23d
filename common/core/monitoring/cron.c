#include "common/core/monitoring/cron.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/time_text.h"

#include <errno.h>

/* The longest clock change that cron treats as daylight saving time, in minutes. */
#define CLOCK_CHANGE_MAX 180
/* February 29 can take 40 years to fall on the same day of the week again. */
#define SEARCH_MINUTES (MINUTES_PER_DAY * 366 * 41)

static bool has(const struct cron *c, enum cron_field field, int64_t value)
{
    return (c->values[field] >> value & 1) != 0;
}

/* ---- parsing ---- */

static const struct field {
    const char *title;
    uint64_t min, max;
    const char *names; /* Three letters for each value, starting at `min`. */
    const char *allowed;
} fields[CRON_FIELDS] = {
    {"minute", 0, 59, "", "0 to 59"},
    {"hour", 0, 23, "", "0 to 23"},
    {"day of the month", 1, 31, "", "1 to 31"},
    {"month", 1, 12, "janfebmaraprmayjunjulaugsepoctnovdec", "1 to 12, or jan to dec"},
    {"day of the week", 0, 7, "sunmontuewedthufrisat", "0 to 7, or sun to sat"},
};

static const struct {
    const char *name, *expression;
} shortcuts[] = {
    {"@hourly", "0 * * * *"},   {"@daily", "0 0 * * *"},   {"@midnight", "0 0 * * *"},
    {"@weekly", "0 0 * * 0"},   {"@monthly", "0 0 1 * *"}, {"@yearly", "0 0 1 1 *"},
    {"@annually", "0 0 1 1 *"},
};

static int parse_value(const struct field *f, struct str text, uint64_t *ret, struct err *err)
{
    struct str names = str_from(f->names);

    for (size_t i = 0; 3 * i < names.n; i++) {
        if (str_eq_nocase(text, str_sub(names, 3 * i, 3 * i + 3))) {
            *ret = f->min + i;
            return 0;
        }
    }
    if (str_to_u64(text, ret) && *ret >= f->min && *ret <= f->max)
        return 0;
    return err_set(err, -EINVAL, "\"" STR_FMT "\" is not a valid %s; use %s",
                   STR_ARG(str_sub(text, 0, 20)), f->title, f->allowed);
}

static int parse_range(const struct field *f, struct str text, uint64_t *ret_first,
                       uint64_t *ret_last, struct err *err)
{
    size_t dash = str_find_char(text, '-');

    if (parse_value(f, str_sub(text, 0, dash), ret_first, err) < 0 ||
        parse_value(f, dash < text.n ? str_sub(text, dash + 1, text.n) : text, ret_last, err) < 0)
        return -EINVAL;
    if (*ret_first > *ret_last)
        return err_set(err, -EINVAL,
                       "the range \"" STR_FMT "\" for the %s ends before it starts; use a list "
                       "such as 22-23,0-5 or fri-sat,sun",
                       STR_ARG(str_sub(text, 0, 20)), f->title);
    return 0;
}

/* Parses one item of a list, and adds its values to *values. */
static int parse_item(const struct field *f, struct str text, uint64_t *values, struct err *err)
{
    size_t slash = str_find_char(text, '/');
    struct str range = str_sub(text, 0, slash);
    uint64_t first = f->min, last = f->max, step = 1;
    bool is_star = str_eq_c(range, "*");

    if (!is_star && parse_range(f, range, &first, &last, err) < 0)
        return -EINVAL;
    if (slash < text.n && (!str_to_u64(str_sub(text, slash + 1, text.n), &step) || step == 0))
        return err_set(err, -EINVAL, "the step for the %s must be a number greater than 0",
                       f->title);
    if (slash < text.n && !is_star && str_find_char(range, '-') == range.n)
        return err_set(err, -EINVAL,
                       "the step for the %s must follow * or a range, such as %lu-%lu/%lu",
                       f->title, first, f->max, step);
    for (uint64_t value = first; value <= last; value++) {
        if ((value - first) % step == 0)
            *values |= UINT64_C(1) << value;
    }
    return 0;
}

static int split_fields(struct str text, struct str ret[CRON_FIELDS], struct err *err)
{
    size_t n = 0;

    for (text = str_trim(text); text.n > 0; n++) {
        size_t end = 0;

        while (end < text.n && !ascii_is_space(text.p[end]))
            end++;
        if (n < CRON_FIELDS)
            ret[n] = str_sub(text, 0, end);
        text = str_trim(str_sub(text, end, text.n));
    }
    if (n != CRON_FIELDS)
        return err_set(err, -EINVAL,
                       "expected 5 fields (minute, hour, day of the month, month and day of the "
                       "week), but found %zu",
                       n);
    return 0;
}

static int expand_shortcut(struct str *text, struct err *err)
{
    for (size_t i = 0; i < ARRAY_SIZE(shortcuts); i++) {
        if (str_eq_c(*text, shortcuts[i].name)) {
            *text = str_from(shortcuts[i].expression);
            return 0;
        }
    }
    return err_set(err, -EINVAL,
                   "unsupported shortcut; use @hourly, @daily, @midnight, @weekly, @monthly, "
                   "@yearly or @annually");
}

static int check_characters(struct str text, struct err *err)
{
    if (text.n > CRON_TEXT_MAX)
        return err_set(err, -EINVAL, "the expression is longer than %d bytes", CRON_TEXT_MAX);
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] != '\t' && (text.p[i] < ' ' || text.p[i] > '~'))
            return err_set(err, -EINVAL, "the expression must be one line of printable ASCII");
    }
    return 0;
}

/* Ignores the day of the week, because every date falls on each of them in some year. */
static bool matches_any_date(const struct cron *c)
{
    static const int8_t days[] = {31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    int first_day = __builtin_ctzll(c->values[CRON_DAY]);

    for (int month = 1; month <= 12; month++) {
        if (has(c, CRON_MONTH, month) && (c->either_day || first_day <= days[month - 1]))
            return true;
    }
    return false;
}

int cron_parse(struct str text, struct cron *ret, struct err *err)
{
    struct str parts[CRON_FIELDS] = {0}, item;
    struct cron c = {0};

    text = str_trim(text);
    if (check_characters(text, err) < 0 ||
        (str_starts(text, STR("@")) && expand_shortcut(&text, err) < 0) ||
        split_fields(text, parts, err) < 0)
        return -EINVAL;
    for (size_t i = 0; i < CRON_FIELDS; i++) {
        for (struct str rest = parts[i]; str_split(&rest, ',', &item);) {
            if (parse_item(&fields[i], item, &c.values[i], err) < 0)
                return -EINVAL;
        }
    }
    c.values[CRON_WEEKDAY] |= c.values[CRON_WEEKDAY] >> 7; /* Both 0 and 7 mean Sunday. */
    c.either_day =
        !str_starts(parts[CRON_DAY], STR("*")) && !str_starts(parts[CRON_WEEKDAY], STR("*"));
    c.fixed_time =
        !str_starts(parts[CRON_MINUTE], STR("*")) && !str_starts(parts[CRON_HOUR], STR("*"));
    if (!matches_any_date(&c))
        return err_set(err, -EINVAL,
                       "the job would never run, because none of the selected months has the "
                       "selected day");
    *ret = c;
    return 0;
}

/* ---- calculating run times, in minutes since the epoch ---- */

static bool matches_day(const struct cron *c, int64_t days)
{
    bool weekday = has(c, CRON_WEEKDAY, (days + 4) % 7);
    unsigned month, day;
    int64_t year;

    civil_from_days(days, &year, &month, &day);
    return has(c, CRON_MONTH, month) &&
           (c->either_day ? weekday || has(c, CRON_DAY, day) : weekday && has(c, CRON_DAY, day));
}

/* Returns the first matching local time in [from, to), or `to` if there is none. */
static int64_t first_match(const struct cron *c, int64_t from, int64_t to)
{
    while (from < to) {
        if (!matches_day(c, from / MINUTES_PER_DAY))
            from += MINUTES_PER_DAY - from % MINUTES_PER_DAY;
        else if (!has(c, CRON_HOUR, from % MINUTES_PER_DAY / 60))
            from += 60 - from % 60;
        else if (!has(c, CRON_MINUTE, from % 60))
            from++;
        else
            return from;
    }
    return to;
}

struct zone {
    struct str name;
    struct interval_zones database;
};

static int64_t offset_at(const struct zone *z, int64_t at)
{
    return interval_offset_ms(z->name, at * MS_PER_MIN, z->database) / MS_PER_MIN;
}

/* Returns when the offset changes from its value at `from`, but at most one day later. */
static int64_t offset_until(const struct zone *z, int64_t from)
{
    int64_t offset = offset_at(z, from), to = from + MINUTES_PER_DAY;

    if (offset_at(z, to) == offset)
        return to;
    while (to - from > 1) {
        int64_t middle = from + (to - from) / 2;

        if (offset_at(z, middle) == offset)
            from = middle;
        else
            to = middle;
    }
    return to;
}

/* Returns whether the clocks move forward at `at`, past a time that matches. */
static bool skips_match(const struct cron *c, const struct zone *z, int64_t at)
{
    int64_t from = at + offset_at(z, at - 1), to = at + offset_at(z, at);

    return to - from <= CLOCK_CHANGE_MAX && first_match(c, from, to) < to;
}

/* Returns whether the local time at `at` has already occurred, because the clocks moved back. */
static bool is_repeated(const struct zone *z, int64_t at)
{
    int64_t before = offset_at(z, at - CLOCK_CHANGE_MAX), change = before - offset_at(z, at);

    return change > 0 && change <= CLOCK_CHANGE_MAX && offset_at(z, at - change) == before;
}

int64_t cron_next(const struct cron *c, struct str zone, int64_t after_wall_ms,
                  struct interval_zones zones)
{
    const struct zone z = {zone, zones};
    /* The lower limit keeps local times positive. */
    int64_t at = max_i64(after_wall_ms / MS_PER_MIN + 1, MINUTES_PER_DAY);

    for (int64_t limit = at + SEARCH_MINUTES; at < limit;) {
        int64_t offset = offset_at(&z, at), until = offset_until(&z, at);

        if (c->fixed_time && skips_match(c, &z, at))
            return at * MS_PER_MIN;
        at = first_match(c, at + offset, until + offset) - offset;
        if (at == until)
            continue;
        if (!c->fixed_time || !is_repeated(&z, at))
            return at * MS_PER_MIN;
        at++;
    }
    return TIME_NEVER;
}
