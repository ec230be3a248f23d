#include "common/core/template/gotime.h"

#include "common/base/arrays.h"
#include "common/base/ascii_and_encodings.h"
#include "common/base/text/search.h"
#include "common/base/text/time_text.h"

#include <stdckdint.h>

static const char *const months[] = {"January",   "February", "March",    "April",
                                     "May",       "June",     "July",     "August",
                                     "September", "October",  "November", "December"};
static const char *const weekdays[] = {"Sunday",   "Monday", "Tuesday", "Wednesday",
                                       "Thursday", "Friday", "Saturday"};

const char *go_month(int64_t month)
{
    return month >= 1 && month <= 12 ? months[month - 1] : NULL;
}

const char *go_weekday(int64_t day)
{
    return day >= 0 && day <= 6 ? weekdays[day] : NULL;
}

struct go_time go_time_zero(void)
{
    return (struct go_time){.sec = GO_TIME_ZERO_SEC, .zone = STR("UTC")};
}

static int64_t floor_div(int64_t a, int64_t b)
{
    return a / b - (a % b < 0);
}

struct go_time go_time_from_ms(int64_t wall_ms)
{
    int64_t sec;

    if (wall_ms == WALL_ABSENT)
        return go_time_zero();
    sec = floor_div(wall_ms, MS_PER_S);
    return (struct go_time){
        .sec = sec, .nsec = (int32_t)((wall_ms - sec * MS_PER_S) * 1000000), .zone = STR("UTC")};
}

/* Returns the number of days from 1970-01-01 to a date in the proleptic Gregorian calendar. `month`
 * must be 1 to 12. The algorithm uses 400-year eras that start on March 1. */
static int64_t days_from_civil(int64_t year, int64_t month, int64_t day)
{
    int64_t y = year - (month <= 2);
    int64_t era = floor_div(y, 400), yoe = y - era * 400;
    int64_t doy = (153 * (month + (month > 2 ? -3 : 9)) + 2) / 5 + day - 1;

    return era * 146097 + yoe * 365 + yoe / 4 - yoe / 100 + doy - 719468;
}

int64_t go_civil_seconds(int64_t year, int64_t month, int64_t day, int64_t hour, int64_t minute,
                         int64_t second)
{
    int64_t m = month - 1, y = year + floor_div(m, 12);

    m -= floor_div(m, 12) * 12;
    return (days_from_civil(y, m + 1, 1) + day - 1) * 86400 + hour * 3600 + minute * 60 + second;
}

struct go_civil go_time_civil(struct go_time t)
{
    int64_t local = t.sec + t.offset_s, days = floor_div(local, 86400), rest = local - days * 86400;
    struct go_civil c = {
        .hour = (int)(rest / 3600),
        .minute = (int)(rest / 60 % 60),
        .second = (int)(rest % 60),
        .weekday = (int)((days % 7 + 11) % 7),
    };

    unsigned month, day;

    civil_from_days(days, &c.year, &month, &day);
    c.month = (int)month;
    c.day = (int)day;
    c.yearday = (int)(days - days_from_civil(c.year, 1, 1)) + 1;
    return c;
}

/* --- layouts --- */

enum element {
    E_LITERAL,
    E_LONG_MONTH,
    E_MONTH,
    E_NUM_MONTH,
    E_ZERO_MONTH,
    E_LONG_WEEKDAY,
    E_WEEKDAY,
    E_DAY,
    E_UNDER_DAY,
    E_ZERO_DAY,
    E_UNDER_YEARDAY,
    E_ZERO_YEARDAY,
    E_HOUR,
    E_HOUR12,
    E_ZERO_HOUR12,
    E_MINUTE,
    E_ZERO_MINUTE,
    E_SECOND,
    E_ZERO_SECOND,
    E_LONG_YEAR,
    E_YEAR,
    E_PM,
    E_PM_LOWER,
    E_ZONE,
    E_OFFSET,
    E_FRACTION_0,
    E_FRACTION_9,
};

struct item {
    enum element e;
    size_t n;          /* Length of the element in the layout string. */
    bool z;            /* For E_OFFSET, UTC is written as "Z". */
    bool colon, secs;  /* For E_OFFSET, whether it has colons and seconds. */
    bool short_offset; /* For E_OFFSET, only the hours are included. */
};

/* The layout elements other than zone offsets and fractions, which next_item handles separately.
 * The first match wins, so longer elements come first. */
static const struct {
    const char *text;
    enum element e;
    bool not_lower; /* If true, the element does not match before a lowercase letter. */
} elements[] = {
    {"January", E_LONG_MONTH, false},
    {"Jan", E_MONTH, true},
    {"Monday", E_LONG_WEEKDAY, false},
    {"Mon", E_WEEKDAY, true},
    {"MST", E_ZONE, false},
    {"002", E_ZERO_YEARDAY, false},
    {"01", E_ZERO_MONTH, false},
    {"02", E_ZERO_DAY, false},
    {"03", E_ZERO_HOUR12, false},
    {"04", E_ZERO_MINUTE, false},
    {"05", E_ZERO_SECOND, false},
    {"06", E_YEAR, false},
    {"15", E_HOUR, false},
    {"1", E_NUM_MONTH, false},
    {"2006", E_LONG_YEAR, false},
    {"2", E_DAY, false},
    {"__2", E_UNDER_YEARDAY, false},
    {"_2", E_UNDER_DAY, false},
    {"3", E_HOUR12, false},
    {"4", E_MINUTE, false},
    {"5", E_SECOND, false},
    {"PM", E_PM, false},
    {"pm", E_PM_LOWER, false},
};

static const struct {
    const char *text; /* The part after the leading "-" or "Z". */
    bool colon, secs, short_offset;
} offsets[] = {
    {"070000", false, true, false}, {"07:00:00", true, true, false}, {"0700", false, false, false},
    {"07:00", true, false, false},  {"07", false, false, true},
};

static bool digit_at(struct str s, size_t i)
{
    return i < s.n && ascii_is_digit(s.p[i]);
}

static bool fraction_item(struct str s, struct item *ret)
{
    size_t n = 1;

    if (s.n < 2 || (s.p[0] != '.' && s.p[0] != ',') || (s.p[1] != '0' && s.p[1] != '9'))
        return false;
    while (n < s.n && s.p[n] == s.p[1])
        n++;
    if (digit_at(s, n))
        return false;
    *ret = (struct item){.e = s.p[1] == '0' ? E_FRACTION_0 : E_FRACTION_9, .n = n};
    return true;
}

/* Returns the layout element at the start of `s`, or a one-byte literal if there is none. */
static struct item next_item(struct str s)
{
    struct item item = {.e = E_LITERAL, .n = 1};

    if (str_starts(s, STR("_2006")))
        return item; /* This is a literal "_" followed by the year, not "_2". */
    for (size_t i = 0; i < ARRAY_SIZE(elements); i++) {
        struct str text = str_from(elements[i].text);

        if (!str_starts(s, text))
            continue;
        if (elements[i].not_lower && s.n > text.n && s.p[text.n] >= 'a' && s.p[text.n] <= 'z')
            continue;
        return (struct item){.e = elements[i].e, .n = text.n};
    }
    if (s.p[0] == '-' || s.p[0] == 'Z') {
        for (size_t i = 0; i < ARRAY_SIZE(offsets); i++) {
            if (str_starts(str_sub(s, 1, s.n), str_from(offsets[i].text)))
                return (struct item){.e = E_OFFSET,
                                     .n = 1 + strlen(offsets[i].text),
                                     .z = s.p[0] == 'Z',
                                     .colon = offsets[i].colon,
                                     .secs = offsets[i].secs,
                                     .short_offset = offsets[i].short_offset};
        }
    }
    (void)fraction_item(s, &item);
    return item;
}

static void add_offset(struct buf *b, int32_t offset_s, const struct item *item)
{
    int32_t n = offset_s < 0 ? -offset_s : offset_s;
    const char *colon = item->colon ? ":" : "";

    if (item->z && offset_s == 0) {
        buf_add_char(b, 'Z');
        return;
    }
    buf_add_fmt(b, "%c%02d", offset_s < 0 ? '-' : '+', n / 3600);
    if (!item->short_offset)
        buf_add_fmt(b, "%s%02d", colon, n / 60 % 60);
    if (item->secs)
        buf_add_fmt(b, "%s%02d", colon, n % 60);
}

static void add_fraction(struct buf *b, int32_t nsec, struct str layout, bool trim)
{
    char digits[16];
    size_t n = layout.n - 1;

    (void)snprintf(digits, sizeof(digits), "%09d", nsec);
    if (trim) {
        n = n > 9 ? 9 : n;
        while (n > 0 && digits[n - 1] == '0')
            n--;
        if (n == 0)
            return;
    }
    buf_add(b, layout.p, 1);
    for (size_t i = 0; i < n; i++)
        buf_add_char(b, (char)(i < 9 ? digits[i] : '0'));
}

static void add_zone(struct buf *b, struct go_time t)
{
    if (t.zone.n > 0)
        buf_add_str(b, t.zone);
    else
        add_offset(b, t.offset_s, &(struct item){.e = E_OFFSET});
}

/* Pads the number to the width of its layout element, such as "2", "02" or "_2". */
static void add_number(struct buf *b, struct str element, int v)
{
    buf_add_fmt(b, element.p[0] == '_' ? "%*d" : "%0*d", (int)element.n, v);
}

static void add_item(struct buf *b, const struct item *item, struct str text, struct go_time t,
                     const struct go_civil *c)
{
    switch (item->e) {
    case E_LITERAL:
        buf_add_str(b, text);
        break;
    case E_LONG_MONTH:
        buf_add_fmt(b, "%s", months[c->month - 1]);
        break;
    case E_MONTH:
        buf_add_fmt(b, "%.3s", months[c->month - 1]);
        break;
    case E_NUM_MONTH:
    case E_ZERO_MONTH:
        add_number(b, text, c->month);
        break;
    case E_LONG_WEEKDAY:
        buf_add_fmt(b, "%s", weekdays[c->weekday]);
        break;
    case E_WEEKDAY:
        buf_add_fmt(b, "%.3s", weekdays[c->weekday]);
        break;
    case E_DAY:
    case E_UNDER_DAY:
    case E_ZERO_DAY:
        add_number(b, text, c->day);
        break;
    case E_UNDER_YEARDAY:
    case E_ZERO_YEARDAY:
        add_number(b, text, c->yearday);
        break;
    case E_HOUR:
        add_number(b, text, c->hour);
        break;
    case E_HOUR12:
    case E_ZERO_HOUR12:
        add_number(b, text, c->hour % 12 == 0 ? 12 : c->hour % 12);
        break;
    case E_MINUTE:
    case E_ZERO_MINUTE:
        add_number(b, text, c->minute);
        break;
    case E_SECOND:
    case E_ZERO_SECOND:
        add_number(b, text, c->second);
        break;
    case E_LONG_YEAR:
        if (c->year < 0)
            buf_add_fmt(b, "-%04lld", (long long)-c->year);
        else
            buf_add_fmt(b, "%04lld", (long long)c->year);
        break;
    case E_YEAR:
        buf_add_fmt(b, "%02d", (int)((c->year % 100 + 100) % 100));
        break;
    case E_PM:
        buf_add_fmt(b, "%s", c->hour >= 12 ? "PM" : "AM");
        break;
    case E_PM_LOWER:
        buf_add_fmt(b, "%s", c->hour >= 12 ? "pm" : "am");
        break;
    case E_ZONE:
        add_zone(b, t);
        break;
    case E_OFFSET:
        add_offset(b, t.offset_s, item);
        break;
    case E_FRACTION_0:
    case E_FRACTION_9:
        add_fraction(b, t.nsec, text, item->e == E_FRACTION_9);
        break;
    }
}

void go_time_format(struct buf *b, struct str layout, struct go_time t)
{
    struct go_civil c = go_time_civil(t);

    while (layout.n > 0) {
        struct item item = next_item(layout);

        add_item(b, &item, str_sub(layout, 0, item.n), t, &c);
        layout = str_sub(layout, item.n, layout.n);
    }
}

void go_time_string(struct buf *b, struct go_time t)
{
    go_time_format(b, STR("2006-01-02 15:04:05.999999999 -0700 MST"), t);
}

void go_time_rfc3339(struct buf *b, struct go_time t)
{
    go_time_format(b, STR("2006-01-02T15:04:05.999999999Z07:00"), t);
}

int go_zone(struct str name, int32_t *ret_offset_s, struct str *ret_abbreviation, struct err *err)
{
    struct str rest;
    int64_t hours;
    bool west;

    if (name.n == 0 || str_eq_c(name, "UTC") || str_eq_c(name, "Local")) {
        *ret_offset_s = 0;
        *ret_abbreviation = STR("UTC");
        return 0;
    }
    rest = str_sub(name, 8, name.n);
    /* By POSIX convention, "+" means west of Greenwich. */
    west = str_starts(name, STR("Etc/GMT+"));
    if ((west || str_starts(name, STR("Etc/GMT-"))) && rest.n <= 2 && str_to_i64(rest, &hours) &&
        hours >= 0 && hours <= 14) {
        *ret_offset_s = (int32_t)(west ? -hours : hours) * 3600;
        *ret_abbreviation = STR_EMPTY;
        return 0;
    }
    return err_set(err, -EINVAL,
                   "unknown time zone " STR_FMT
                   " (no time zone database is available, so only UTC and Etc/GMT±n can be used)",
                   STR_ARG(name));
}

/* --- arithmetic --- */

int64_t go_time_sub(struct go_time a, struct go_time b)
{
    int64_t s, ns;

    if (ckd_sub(&s, a.sec, b.sec) || ckd_mul(&ns, s, NS_PER_S) ||
        ckd_add(&ns, ns, (int64_t)a.nsec - b.nsec))
        return a.sec < b.sec ? INT64_MIN : INT64_MAX;
    return ns;
}

struct go_time go_time_add(struct go_time t, int64_t ns)
{
    int64_t sec = ns / NS_PER_S, rest = t.nsec + ns % NS_PER_S;

    if (rest < 0) {
        rest += NS_PER_S;
        sec--;
    } else if (rest >= NS_PER_S) {
        rest -= NS_PER_S;
        sec++;
    }
    /* This cannot overflow, because `ns` is at most 292 years and template methods limit times to
     * about 200,000 years from 1970. */
    t.sec += sec;
    t.nsec = (int32_t)rest;
    return t;
}

int go_time_cmp(struct go_time a, struct go_time b)
{
    return a.sec != b.sec ? COMPARE(a.sec, b.sec) : COMPARE(a.nsec, b.nsec);
}

int64_t go_duration_truncate(int64_t ns, int64_t unit)
{
    return unit <= 0 ? ns : ns - ns % unit;
}

int64_t go_duration_round(int64_t ns, int64_t unit)
{
    int64_t rest, rounded;

    if (unit <= 0)
        return ns;
    rest = ns % unit;
    if (ns < 0) {
        if (-rest < unit - -rest)
            return ns - rest;
        return ckd_sub(&rounded, ns - rest, unit) ? INT64_MIN : rounded;
    }
    if (rest < unit - rest)
        return ns - rest;
    return ckd_add(&rounded, ns - rest, unit) ? INT64_MAX : rounded;
}

/* Appends n / 10^digits as a decimal without trailing zeros. */
static void add_scaled(struct buf *b, uint64_t n, unsigned digits)
{
    uint64_t unit = 1;
    char text[24];
    size_t len;

    for (unsigned i = 0; i < digits; i++)
        unit *= 10;
    buf_add_u64(b, n / unit);
    if (n % unit == 0)
        return;
    len =
        (size_t)snprintf(text, sizeof(text), "%0*llu", (int)digits, (unsigned long long)(n % unit));
    while (text[len - 1] == '0')
        len--;
    buf_add_char(b, '.');
    buf_add(b, text, len);
}

void go_duration_string(struct buf *b, int64_t ns)
{
    uint64_t u = ns < 0 ? 0 - (uint64_t)ns : (uint64_t)ns, s = u / 1000000000U;

    if (u == 0) {
        buf_add_str(b, STR("0s"));
        return;
    }
    if (ns < 0)
        buf_add_char(b, '-');
    if (u < 1000U) {
        buf_add_fmt(b, "%lluns", (unsigned long long)u);
    } else if (u < 1000000U) {
        add_scaled(b, u, 3);
        buf_add_str(b, STR("µs"));
    } else if (u < 1000000000U) {
        add_scaled(b, u, 6);
        buf_add_str(b, STR("ms"));
    } else {
        if (s >= 3600)
            buf_add_fmt(b, "%lluh", (unsigned long long)(s / 3600));
        if (s >= 60)
            buf_add_fmt(b, "%llum", (unsigned long long)(s / 60 % 60));
        add_scaled(b, u % 60000000000U, 9);
        buf_add_char(b, 's');
    }
}

/* --- parsing --- */

struct time_parser {
    struct str rest; /* The input that has not been parsed yet. */
    int64_t year, month, day, yearday, hour, minute, second, nsec;
    bool pm_set, pm;
    bool zone_set;
    int32_t offset_s;
    struct str zone;
    const char *range; /* Name of the field that is out of range, or NULL. */
};

/* Removes `prefix` from the start of *s. Returns false if *s does not start with it. */
static bool skip(struct str *s, struct str prefix)
{
    if (!str_starts(*s, prefix))
        return false;
    *s = str_sub(*s, prefix.n, s->n);
    return true;
}

static bool parse_digits(struct str *s, size_t min, size_t max, int64_t *ret)
{
    size_t n = 0;

    while (n < max && digit_at(*s, n))
        n++;
    if (n < min || !str_to_i64(str_sub(*s, 0, n), ret))
        return false;
    *s = str_sub(*s, n, s->n);
    return true;
}

static bool parse_name(struct str *s, const char *const *names, size_t n, size_t cut, int64_t *ret)
{
    for (size_t i = 0; i < n; i++) {
        struct str name = str_from(names[i]);

        if (cut > 0)
            name = str_sub(name, 0, cut);
        if (str_starts_nocase(*s, name)) {
            *s = str_sub(*s, name.n, s->n);
            *ret = (int64_t)i;
            return true;
        }
    }
    return false;
}

static bool parse_offset(struct time_parser *p, const struct item *item)
{
    struct str s = p->rest;
    int64_t h, m = 0, sec = 0;
    bool minus;

    if (item->z && skip(&p->rest, STR("Z"))) {
        p->zone_set = true;
        p->zone = STR("UTC");
        return true;
    }
    minus = skip(&s, STR("-"));
    if (!minus && !skip(&s, STR("+")))
        return false;
    if (!parse_digits(&s, 2, 2, &h))
        return false;
    for (int i = 0; i < (item->short_offset ? 0 : item->secs ? 2 : 1); i++) {
        if (item->colon && !skip(&s, STR(":")))
            return false;
        if (!parse_digits(&s, 2, 2, i == 0 ? &m : &sec))
            return false;
    }
    if (h > 24 || m > 60 || sec > 60)
        p->range = "time zone offset";
    p->offset_s = (int32_t)(h * 3600 + m * 60 + sec) * (minus ? -1 : 1);
    p->zone = p->offset_s == 0 ? STR("UTC") : STR_EMPTY;
    p->zone_set = true;
    p->rest = s;
    return true;
}

static bool parse_zone_name(struct time_parser *p)
{
    size_t n = 0;

    while (n < p->rest.n && n < 6 && p->rest.p[n] >= 'A' && p->rest.p[n] <= 'Z')
        n++;
    if (n < 3 || n > 5 || (n == 5 && p->rest.p[4] != 'T'))
        return false;
    if (n == 4 && p->rest.p[3] != 'T' && !str_starts(p->rest, STR("WITA")))
        return false;
    p->zone = str_sub(p->rest, 0, n);
    p->zone_set = true;
    p->rest = str_sub(p->rest, n, p->rest.n);
    return true;
}

static bool parse_fraction(struct time_parser *p, size_t min, size_t max)
{
    size_t n = 1;
    int64_t v = 0;

    while (digit_at(p->rest, n) && n - 1 < max)
        n++;
    if (p->rest.n == 0 || (p->rest.p[0] != '.' && p->rest.p[0] != ',') || n - 1 < min)
        return false;
    for (size_t i = 1; i <= 9; i++)
        v = v * 10 + (i < n ? p->rest.p[i] - '0' : 0);
    p->nsec = v;
    p->rest = str_sub(p->rest, n, p->rest.n);
    return true;
}

static bool check_range(struct time_parser *p, int64_t v, int64_t low, int64_t high,
                        const char *what)
{
    if (v < low || v > high)
        p->range = what;
    return true;
}

static bool parse_seconds(struct time_parser *p, size_t min, struct str layout_rest)
{
    struct item next = {0};

    if (!parse_digits(&p->rest, min, 2, &p->second))
        return false;
    check_range(p, p->second, 0, 59, "second");
    /* Like Go, accept fractional seconds even if the layout has none. */
    if (p->rest.n >= 2 && (p->rest.p[0] == '.' || p->rest.p[0] == ',') && digit_at(p->rest, 1) &&
        !fraction_item(layout_rest, &next))
        (void)parse_fraction(p, 1, SIZE_MAX);
    return true;
}

static bool parse_year(struct time_parser *p, bool whole)
{
    if (whole)
        return parse_digits(&p->rest, 4, 4, &p->year);
    if (!parse_digits(&p->rest, 2, 2, &p->year))
        return false;
    p->year += p->year >= 69 ? 1900 : 2000;
    return true;
}

static bool parse_pm(struct time_parser *p, bool upper)
{
    p->pm_set = true;
    p->pm = skip(&p->rest, upper ? STR("PM") : STR("pm"));
    return p->pm || skip(&p->rest, upper ? STR("AM") : STR("am"));
}

static bool parse_space_padded(struct time_parser *p, size_t max, int64_t *ret)
{
    while (max > 1 && skip(&p->rest, STR(" ")))
        max--;
    return parse_digits(&p->rest, 1, max, ret);
}

static bool parse_date(struct time_parser *p, enum element e)
{
    int64_t weekday;

    switch (e) {
    case E_LONG_MONTH:
    case E_MONTH:
        if (!parse_name(&p->rest, months, 12, e == E_MONTH ? 3 : 0, &p->month))
            return false;
        p->month++;
        return true;
    case E_NUM_MONTH:
    case E_ZERO_MONTH:
        return parse_digits(&p->rest, e == E_ZERO_MONTH ? 2 : 1, 2, &p->month) &&
               check_range(p, p->month, 1, 12, "month");
    case E_LONG_WEEKDAY:
    case E_WEEKDAY:
        return parse_name(&p->rest, weekdays, 7, e == E_WEEKDAY ? 3 : 0, &weekday);
    case E_UNDER_DAY:
        return parse_space_padded(p, 2, &p->day);
    case E_UNDER_YEARDAY:
        return parse_space_padded(p, 3, &p->yearday);
    case E_ZERO_YEARDAY:
        return parse_digits(&p->rest, 3, 3, &p->yearday);
    default:
        return parse_digits(&p->rest, e == E_ZERO_DAY ? 2 : 1, 2, &p->day);
    }
}

static bool parse_item(struct time_parser *p, const struct item *item, struct str text,
                       struct str layout_rest)
{
    switch (item->e) {
    case E_LITERAL:
        if (text.p[0] == ' ') {
            /* A run of spaces in the layout matches a run of spaces in the input. */
            if (p->rest.n > 0 && p->rest.p[0] != ' ')
                return false;
            p->rest = str_sub(p->rest, 1, p->rest.n);
            while (!str_starts(layout_rest, STR(" ")) && str_starts(p->rest, STR(" ")))
                p->rest = str_sub(p->rest, 1, p->rest.n);
            return true;
        }
        return skip(&p->rest, text);
    case E_HOUR:
        return parse_digits(&p->rest, 1, 2, &p->hour) && check_range(p, p->hour, 0, 23, "hour");
    case E_HOUR12:
    case E_ZERO_HOUR12:
        return parse_digits(&p->rest, item->e == E_HOUR12 ? 1 : 2, 2, &p->hour) &&
               check_range(p, p->hour, 0, 12, "hour");
    case E_MINUTE:
    case E_ZERO_MINUTE:
        return parse_digits(&p->rest, item->e == E_MINUTE ? 1 : 2, 2, &p->minute) &&
               check_range(p, p->minute, 0, 59, "minute");
    case E_SECOND:
    case E_ZERO_SECOND:
        return parse_seconds(p, item->e == E_SECOND ? 1 : 2, layout_rest);
    case E_LONG_YEAR:
    case E_YEAR:
        return parse_year(p, item->e == E_LONG_YEAR);
    case E_PM:
    case E_PM_LOWER:
        return parse_pm(p, item->e == E_PM);
    case E_ZONE:
        return parse_zone_name(p);
    case E_OFFSET:
        return parse_offset(p, item);
    case E_FRACTION_0:
        return parse_fraction(p, text.n - 1, text.n - 1);
    case E_FRACTION_9:
        (void)parse_fraction(p, 1, SIZE_MAX);
        return true;
    default:
        return parse_date(p, item->e);
    }
}

static int days_in(int64_t year, int64_t month)
{
    return (int)(days_from_civil(month == 12 ? year + 1 : year, month == 12 ? 1 : month + 1, 1) -
                 days_from_civil(year, month, 1));
}

static void resolve_date(struct time_parser *p)
{
    if (p->yearday >= 0) {
        int64_t left = p->yearday, m = 1;

        if (left < 1 ||
            left > days_from_civil(p->year + 1, 1, 1) - days_from_civil(p->year, 1, 1)) {
            p->range = "day-of-year";
            return;
        }
        while (left > days_in(p->year, m))
            left -= days_in(p->year, m++);
        p->month = m;
        p->day = left;
    }
    p->month = p->month < 0 ? 1 : p->month;
    p->day = p->day < 0 ? 1 : p->day;
    if (p->day < 1 || p->day > days_in(p->year, p->month))
        p->range = "day";
}

int go_time_parse(struct go_time *ret, struct str layout, struct str text, struct err *err)
{
    struct time_parser p = {.rest = text, .month = -1, .day = -1, .yearday = -1};
    struct str left = layout;

    while (left.n > 0 && p.range == NULL) {
        struct item item = next_item(left);
        struct str part = str_sub(left, 0, item.n);

        left = str_sub(left, item.n, left.n);
        if (!parse_item(&p, &item, part, left))
            return err_set(err, -EINVAL,
                           "parsing time \"" STR_FMT "\" as \"" STR_FMT
                           "\": cannot parse \"" STR_FMT "\" as \"" STR_FMT "\"",
                           STR_ARG(text), STR_ARG(layout), STR_ARG(p.rest), STR_ARG(part));
    }
    if (p.range == NULL && p.rest.n > 0)
        return err_set(err, -EINVAL, "parsing time \"" STR_FMT "\": extra text: \"" STR_FMT "\"",
                       STR_ARG(text), STR_ARG(p.rest));
    if (p.range == NULL)
        resolve_date(&p);
    if (p.range != NULL)
        return err_set(err, -EINVAL, "parsing time \"" STR_FMT "\": %s out of range", STR_ARG(text),
                       p.range);
    if (p.pm_set && p.pm && p.hour < 12)
        p.hour += 12;
    else if (p.pm_set && !p.pm && p.hour == 12)
        p.hour = 0;
    *ret = (struct go_time){
        .sec = go_civil_seconds(p.year, p.month, p.day, p.hour, p.minute, p.second) - p.offset_s,
        .nsec = (int32_t)p.nsec,
        .offset_s = p.offset_s,
        .zone = p.zone_set ? p.zone : STR("UTC"),
    };
    return 0;
}
