#include "common/base/text/time_text.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/calendar.h"
#include "common/base/text/search.h"

#include <assert.h>
#include <errno.h>
#include <stdckdint.h>

#define WALL_YEAR_1 INT64_C(-62135596800000) /* Go's zero time, 0001-01-01T00:00:00Z. */
#define WALL_YEAR_9999_END INT64_C(253402300799999)
#define NS_PER_MS 1000000

void civil_from_days(int64_t days, int64_t *ret_y, unsigned *ret_m, unsigned *ret_d)
{
    int64_t era;
    unsigned doe, yoe, doy, mp;

    days += 719468;
    era = (days >= 0 ? days : days - 146096) / 146097;
    doe = (unsigned)(days - era * 146097);
    yoe = (doe - doe / 1460 + doe / 36524 - doe / 146096) / 365;
    doy = doe - (365 * yoe + yoe / 4 - yoe / 100);
    mp = (5 * doy + 2) / 153;
    *ret_d = doy - (153 * mp + 2) / 5 + 1;
    *ret_m = mp < 10 ? mp + 3 : mp - 9;
    *ret_y = (int64_t)yoe + era * 400 + (*ret_m <= 2);
}

/* ---- Parsing timestamps ---- */

static bool parse_digits(struct str *c, size_t count, unsigned *ret)
{
    unsigned v = 0;

    if (c->n < count)
        return false;
    for (size_t i = 0; i < count; i++) {
        if (c->p[i] < '0' || c->p[i] > '9')
            return false;
        v = v * 10 + (unsigned)(c->p[i] - '0');
    }
    *c = str_sub(*c, count, c->n);
    *ret = v;
    return true;
}

static bool parse_date(struct str *c, int64_t *ret_days)
{
    unsigned y, m, d;

    if (!parse_digits(c, 4, &y) || !str_consume(c, '-') || !parse_digits(c, 2, &m) ||
        !str_consume(c, '-') || !parse_digits(c, 2, &d))
        return false;
    if (m < 1 || m > 12 || d < 1 || d > days_in_month(y, m))
        return false;
    *ret_days = days_from_civil(y, m, d);
    return true;
}

/* Parses an optional fraction of a second, such as ".123456". Like Go, it also accepts a comma. */
static bool parse_fraction(struct str *c, int64_t *ret_ms)
{
    int64_t ms = 0, weight = 100;
    size_t digits = 0;
    unsigned digit;

    *ret_ms = 0;
    if (!str_consume(c, '.') && !str_consume(c, ','))
        return true;
    for (; parse_digits(c, 1, &digit); digits++, weight /= 10)
        ms += digit * weight;
    *ret_ms = ms;
    return digits != 0;
}

/* Parses Z, ±hh:mm or ±hhmm. Like Go, it accepts offsets of up to 24 hours and 60 minutes. */
static bool parse_zone(struct str *c, int64_t *ret_ms)
{
    unsigned h, m;
    bool west;

    *ret_ms = 0;
    if (str_consume(c, 'Z'))
        return true;
    west = str_consume(c, '-');
    if (!west && !str_consume(c, '+'))
        return false;
    if (!parse_digits(c, 2, &h))
        return false;
    (void)str_consume(c, ':');
    if (!parse_digits(c, 2, &m) || h > 24 || m > 60)
        return false;
    *ret_ms = (west ? -1 : 1) * (h * MS_PER_H + m * MS_PER_MIN);
    return true;
}

/* Parses the part after the date, which is either a T and a time with an optional zone, or a space
 * and a time without a zone. */
static bool parse_time_of_day(struct str *c, int64_t *ret_ms)
{
    bool space = str_consume(c, ' ');
    unsigned h, m, s = 0;
    int64_t fraction = 0, zone = 0;
    bool with_seconds;

    if (!space && !str_consume(c, 'T'))
        return false;
    if (!parse_digits(c, 2, &h) && !parse_digits(c, 1, &h)) /* Go accepts a single-digit hour. */
        return false;
    if (!str_consume(c, ':') || !parse_digits(c, 2, &m))
        return false;
    with_seconds = str_consume(c, ':');
    if (with_seconds && (!parse_digits(c, 2, &s) || !parse_fraction(c, &fraction)))
        return false;
    if (h > 23 || m > 59 || s > 59 || (space && (!with_seconds || c->n != 0)))
        return false;
    if (c->n != 0 && (with_seconds ? !parse_zone(c, &zone) : !str_consume(c, 'Z')))
        return false;
    *ret_ms = h * MS_PER_H + m * MS_PER_MIN + s * MS_PER_S + fraction - zone;
    return true;
}

int time_parse(struct str text, int64_t *ret_wall_ms, struct err *err)
{
    struct str c = text;
    int64_t days, ms = 0;

    if (text.n == 0) {
        *ret_wall_ms = 0;
        return 0;
    }
    if (!parse_date(&c, &days) || (c.n != 0 && !parse_time_of_day(&c, &ms)) || c.n != 0)
        return err_set(err, -EINVAL, "\"%.*s\" is not a valid RFC 3339 timestamp",
                       (int)(text.n < 64 ? text.n : 64), text.p);
    ms += days * MS_PER_DAY;
    *ret_wall_ms = ms == WALL_YEAR_1 ? WALL_ABSENT : ms;
    return 0;
}

/* ---- Formatting timestamps ---- */

static inline void put_two_digits(char *at, unsigned v)
{
    at[0] = (char)('0' + v / 10);
    at[1] = (char)('0' + v % 10);
}

void time_add_rfc3339_ms(struct buf *b, int64_t wall_ms)
{
    char spare[sizeof("0000-00-00T00:00:00.000Z")];
    bool fits = sizeof(spare) <= b->cap - b->n && !b->overflow;
    char *text = fits ? b->p + b->n : spare;
    uint64_t since = (uint64_t)(clamp_i64(wall_ms, WALL_YEAR_1, WALL_YEAR_9999_END) - WALL_YEAR_1);
    unsigned ms = (unsigned)(since % MS_PER_DAY), s = ms / 1000, month, day;
    int64_t year;

    civil_from_days((int64_t)(since / MS_PER_DAY) + WALL_YEAR_1 / MS_PER_DAY, &year, &month, &day);
    memcpy(text, "0000-00-00T00:00:00.000Z", sizeof(spare));
    put_two_digits(text, (unsigned)year / 100);
    put_two_digits(text + 2, (unsigned)year % 100);
    put_two_digits(text + 5, month);
    put_two_digits(text + 8, day);
    put_two_digits(text + 11, s / 3600);
    put_two_digits(text + 14, s / 60 % 60);
    put_two_digits(text + 17, s % 60);
    text[20] = (char)('0' + ms % 1000 / 100);
    put_two_digits(text + 21, ms % 100);
    if (fits)
        b->n += sizeof(spare) - 1;
    else
        buf_add(b, spare, sizeof(spare) - 1);
}

struct str time_rfc3339_ms(struct arena *a, int64_t wall_ms)
{
    struct buf b = BUF_EMPTY;

    time_add_rfc3339_ms(&b, wall_ms);
    return buf_take(&b, a);
}

/* ---- Durations ---- */

/* Prometheus duration units, largest first, which is also the order in which they must appear. A
 * unit marked `exact` is written only if the value is a multiple of it. */
static const struct {
    const char *name;
    int64_t ms;
    bool exact;
} prom_units[] = {
    {"y", 365 * MS_PER_DAY, true},
    {"w", 7 * MS_PER_DAY, true},
    {"d", MS_PER_DAY, false},
    {"h", MS_PER_H, false},
    {"m", MS_PER_MIN, false},
    {"s", MS_PER_S, false},
    {"ms", 1, false},
};

/* Removes the leading digits from *rest and returns them. */
static struct str take_digits(struct str *rest)
{
    struct str all = *rest;

    while (rest->n > 0 && ascii_is_digit(rest->p[0]))
        *rest = str_sub(*rest, 1, rest->n);
    return str_sub(all, 0, all.n - rest->n);
}

/* Splits a number and its unit off the front of *rest. For example, "12h3m" gives "12" and "h", and
 * leaves "3m". */
static void split_unit(struct str *rest, struct str *ret_number, struct str *ret_unit)
{
    size_t n = 0;

    *ret_number = take_digits(rest);
    while (n < rest->n && !ascii_is_digit(rest->p[n]))
        n++;
    *ret_unit = str_sub(*rest, 0, n);
    *rest = str_sub(*rest, n, rest->n);
}

/* Truncates user input so that it can be quoted in an error message. */
static struct str excerpt(struct str text)
{
    return str_sub(text, 0, 128);
}

static int not_a_duration(struct str text, struct err *err)
{
    struct str rest = text;
    const char *hint =
        take_digits(&rest).n > 0 && rest.n == 0 ? "; add a unit such as s, m or h" : "";

    return err_set(err, -EINVAL, "not a valid duration string: \"" STR_FMT "\"%s",
                   STR_ARG(excerpt(text)), hint);
}

/* Reports an unknown unit. For a fraction such as 1.5h, the error suggests 1h30m instead. */
static int unknown_unit(struct str text, struct str unit, struct err *err)
{
    struct buf hint CLEARED = BUF_EMPTY, as_hours CLEARED = BUF_EMPTY;
    int64_t hours = str_ends(text, STR("w")) ? 7 * 24 : str_ends(text, STR("d")) ? 24 : 1, ms;

    buf_add_str(&as_hours, excerpt(text));
    if (hours > 1)
        as_hours.p[as_hours.n - 1] = 'h';
    if (str_eq_c(unit, ".") && go_duration_parse(buf_str(&as_hours), &ms, NULL) == 0 && ms > 0) {
        buf_add_str(&hint, STR("; fractions are not supported, so use "));
        duration_add(&hint, ms * hours);
    }
    return err_set(err, -EINVAL, "unknown unit \"" STR_FMT "\" in duration \"" STR_FMT "\"" STR_FMT,
                   STR_ARG(excerpt(unit)), STR_ARG(excerpt(text)), STR_ARG(buf_str(&hint)));
}

int duration_parse(struct str text, int64_t *ret_ms, struct err *err)
{
    /* Go stores durations as nanoseconds, which limits them to about 292 years. */
    const uint64_t ns_max = INT64_MAX;
    struct str rest = text, number, unit;
    size_t next = 0, i;
    uint64_t total_ns = 0, v, ns;

    if (text.n == 0)
        return err_set(err, -EINVAL, "empty duration string");
    if (str_eq_c(text, "0")) {
        *ret_ms = 0;
        return 0;
    }
    while (rest.n != 0) {
        split_unit(&rest, &number, &unit);
        if (unit.n == 0 || !str_to_u64(number, &v))
            return not_a_duration(text, err);
        for (i = 0; i < ARRAY_SIZE(prom_units) && !str_eq_c(unit, prom_units[i].name); i++)
            ;
        if (i == ARRAY_SIZE(prom_units))
            return unknown_unit(text, unit, err);
        if (i < next)
            return not_a_duration(text, err);
        next = i + 1;
        if (ckd_mul(&ns, v, (uint64_t)prom_units[i].ms * NS_PER_MS) ||
            ckd_add(&total_ns, total_ns, ns) || total_ns > ns_max)
            return err_set(err, -EINVAL, "duration out of range");
    }
    *ret_ms = (int64_t)(total_ns / NS_PER_MS);
    return 0;
}

void duration_add(struct buf *b, int64_t ms)
{
    uint64_t left = ms < 0 ? -(uint64_t)ms : (uint64_t)ms;

    if (ms == 0)
        buf_add_str(b, STR("0s"));
    if (ms < 0)
        buf_add_char(b, '-');
    for (size_t i = 0; i < ARRAY_SIZE(prom_units); i++) {
        uint64_t unit = (uint64_t)prom_units[i].ms;

        assert(unit > 0);
        if (left < unit || (prom_units[i].exact && left % unit != 0))
            continue;
        buf_add_u64(b, left / unit);
        buf_add_str(b, str_from(prom_units[i].name));
        left %= unit;
    }
}

static const struct go_unit {
    const char *name;
    uint64_t ns;
} go_units[] = {
    {"ns", 1},
    {"us", 1000},
    {"\xC2\xB5s", 1000}, /* U+00B5 micro sign */
    {"\xCE\xBCs", 1000}, /* U+03BC Greek mu */
    {"ms", NS_PER_MS},
    {"s", UINT64_C(1000) * NS_PER_MS},
    {"m", UINT64_C(60000) * NS_PER_MS},
    {"h", UINT64_C(3600000) * NS_PER_MS},
};

static int bad_go_duration(struct str text, struct err *err)
{
    text = excerpt(text);
    return err_set(err, -EINVAL, "time: invalid duration \"" STR_FMT "\"", STR_ARG(text));
}

/* Parses one number and unit, such as "1.5h", from the front of *rest and adds it to *total_ns. */
static int parse_go_component(struct str *rest, struct str text, uint64_t *total_ns,
                              struct err *err)
{
    struct str whole = take_digits(rest), unit;
    struct str part = str_consume(rest, '.') ? take_digits(rest) : STR_EMPTY;
    uint64_t v = 0, ns, fraction = 0, scale = 1;
    const struct go_unit *known;
    size_t j = 0;

    if (whole.n + part.n == 0 || (whole.n != 0 && !str_to_u64(whole, &v)))
        return bad_go_duration(text, err);
    while (j < rest->n && rest->p[j] != '.' && !ascii_is_digit(rest->p[j]))
        j++;
    unit = str_sub(*rest, 0, j);
    *rest = str_sub(*rest, j, rest->n);
    if (unit.n == 0)
        return err_set(err, -EINVAL, "time: missing unit in duration \"" STR_FMT "\"",
                       STR_ARG(excerpt(text)));
    known = TABLE_FIND(go_units, name, unit);
    if (known == NULL)
        return err_set(err, -EINVAL,
                       "time: unknown unit \"" STR_FMT "\" in duration \"" STR_FMT "\"",
                       STR_ARG(excerpt(unit)), STR_ARG(excerpt(text)));
    if (ckd_mul(&ns, v, known->ns))
        return bad_go_duration(text, err);
    for (j = 0; j < part.n && j < 15; j++, scale *= 10)
        fraction = fraction * 10 + (uint64_t)(part.p[j] - '0');
    if (ckd_add(&ns, ns, (uint64_t)((unsigned __int128)fraction * known->ns / scale)))
        return bad_go_duration(text, err);
    if (ckd_add(total_ns, *total_ns, ns) || *total_ns > INT64_MAX)
        return bad_go_duration(text, err);
    return 0;
}

int go_duration_parse(struct str text, int64_t *ret_ms, struct err *err)
{
    struct str rest = text;
    uint64_t total_ns = 0;
    bool negative = str_consume(&rest, '-');

    if (!negative)
        (void)str_consume(&rest, '+');
    if (str_eq_c(rest, "0")) {
        *ret_ms = 0;
        return 0;
    }
    if (rest.n == 0)
        return bad_go_duration(text, err);
    while (rest.n != 0) {
        int r = parse_go_component(&rest, text, &total_ns, err);

        if (r < 0)
            return r;
    }
    *ret_ms = (negative ? -1 : 1) * (int64_t)(total_ns / NS_PER_MS);
    return 0;
}

/* ---- Sizes ---- */

int size_parse(struct str text, uint64_t *ret_bytes, struct err *err)
{
    static const struct size_unit {
        const char *name;
        uint64_t bytes;
    } units[] = {
        {"", 1},         {"B", 1},        {"KB", 1000},       {"MB", 1000000}, {"GB", 1000000000},
        {"KiB", KIB(1)}, {"MiB", MIB(1)}, {"GiB", MIB(1024)},
    };
    struct str rest = text, number, unit;
    const struct size_unit *known;
    uint64_t v;

    split_unit(&rest, &number, &unit);
    known = TABLE_FIND(units, name, unit);
    if (rest.n > 0 || known == NULL || !str_to_u64(number, &v))
        return err_set(err, -EINVAL,
                       "invalid size \"" STR_FMT "\": expected an integer with an optional unit "
                       "(B, KB, MB, GB, KiB, MiB or GiB)",
                       STR_ARG(excerpt(text)));
    if (ckd_mul(&v, v, known->bytes))
        return err_set(err, -ERANGE, "size \"" STR_FMT "\" is out of range",
                       STR_ARG(excerpt(text)));
    *ret_bytes = v;
    return 0;
}
