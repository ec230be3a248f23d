#include "common/base/text/tzif.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/big_endian.h"
#include "common/base/calendar.h"
#include "common/base/text/time_text.h"

#include <errno.h>

#define S_PER_H 3600
#define S_PER_DAY 86400
#define OFFSET_S_MAX (26 * S_PER_H) /* RFC 8536 considers larger offsets unrealistic. */
#define HEADER_BYTES 44
#define TYPE_BYTES 6

enum rule_kind { RULE_MONTH, RULE_JULIAN, RULE_DAY };

struct rule_date { /* The yearly date on which summer time begins or ends. */
    enum rule_kind kind;
    /* RULE_MONTH uses month 1-12, week 1-5 (5 means the last) and weekday 0-6. RULE_JULIAN uses day
     * 1-365, and RULE_DAY uses day 0-365. */
    int month, week, day;
    int time_s; /* Seconds after local midnight. May be negative or exceed one day. */
};

struct rule {
    bool present, has_summer;
    int standard_s, summer_s;    /* Offsets in seconds east of UTC. */
    struct str standard, summer; /* Zone abbreviations. */
    struct rule_date begin, end;
};

struct time_type { /* One entry in the TZif table of local time types. */
    int offset_s;
    struct str name;
};

struct tzif {
    const int64_t *at_s;            /* Transition times in ascending order. */
    const struct time_type **kinds; /* Entry i is the time type that applies from at_s[i]. */
    size_t n;
    const struct time_type *first; /* Time type before the first transition. */
    struct rule rule;
};

/* ---- Calendar arithmetic ---- */

/* Returns the rule's date in the given year, in days since the epoch. */
static int64_t rule_date_to_days(const struct rule_date *d, int64_t year)
{
    int64_t first = days_from_civil(year, d->kind == RULE_MONTH ? (unsigned)d->month : 1, 1), day;

    if (d->kind == RULE_DAY)
        return first + d->day;
    if (d->kind == RULE_JULIAN) /* Julian days do not count February 29. */
        return first + d->day - 1 + (days_in_month(year, 2) == 29 && d->day >= 60);
    day = (d->day - weekday_of(first) + 7) % 7 + INT64_C(7) * (d->week - 1);
    while (day >= days_in_month(year, (unsigned)d->month))
        day -= 7;
    return first + day;
}

static bool rule_is_summer(const struct rule *r, int64_t t)
{
    int64_t year, begin, end;
    unsigned month, day;

    if (!r->has_summer)
        return false;
    civil_from_days(floor_div(t + r->standard_s, S_PER_DAY), &year, &month, &day);
    begin = rule_date_to_days(&r->begin, year) * S_PER_DAY + r->begin.time_s - r->standard_s;
    end = rule_date_to_days(&r->end, year) * S_PER_DAY + r->end.time_s - r->summer_s;
    if (begin < end)
        return t >= begin && t < end;
    return t < end || t >= begin; /* In the southern hemisphere, summer spans the new year. */
}

/* ---- Parsing POSIX TZ rules ---- */

static bool parse_name(struct str *s, struct str *ret)
{
    bool quoted = str_consume(s, '<');
    size_t n = 0;

    while (n < s->n && (quoted ? s->p[n] != '>' : ascii_is_letter(s->p[n])))
        n++;
    *ret = str_sub(*s, 0, n);
    *s = str_sub(*s, n, s->n);
    return (!quoted || str_consume(s, '>')) && n >= 3;
}

static bool parse_number(struct str *s, int min, int max, int *ret)
{
    int v = 0;
    size_t n = 0;

    while (n < s->n && n < 4 && ascii_is_digit(s->p[n]))
        v = v * 10 + (s->p[n++] - '0');
    if (n == 0 || v < min || v > max)
        return false;
    *s = str_sub(*s, n, s->n);
    *ret = v;
    return true;
}

/* Parses [+-]h[hh][:mm[:ss]] into seconds. */
static bool parse_time(struct str *s, int hours_max, int *ret)
{
    int h, m = 0, sec = 0;
    bool negative = str_consume(s, '-');

    if (!negative)
        (void)str_consume(s, '+');
    if (!parse_number(s, 0, hours_max, &h))
        return false;
    if (str_consume(s, ':') && !parse_number(s, 0, 59, &m))
        return false;
    if (str_consume(s, ':') && !parse_number(s, 0, 59, &sec))
        return false;
    *ret = (h * S_PER_H + m * 60 + sec) * (negative ? -1 : 1);
    return true;
}

static bool parse_date(struct str *s, struct rule_date *ret)
{
    *ret = (struct rule_date){.kind = RULE_DAY, .time_s = 2 * S_PER_H};
    if (!str_consume(s, ','))
        return false;
    if (str_consume(s, 'M')) {
        ret->kind = RULE_MONTH;
        if (!parse_number(s, 1, 12, &ret->month) || !str_consume(s, '.') ||
            !parse_number(s, 1, 5, &ret->week) || !str_consume(s, '.') ||
            !parse_number(s, 0, 6, &ret->day))
            return false;
    } else if (str_consume(s, 'J')) {
        ret->kind = RULE_JULIAN;
        if (!parse_number(s, 1, 365, &ret->day))
            return false;
    } else if (!parse_number(s, 0, 365, &ret->day)) {
        return false;
    }
    return !str_consume(s, '/') || parse_time(s, 167, &ret->time_s);
}

/* Parses a POSIX TZ rule. The abbreviations in *ret point into s. */
static bool rule_parse(struct str s, struct rule *ret)
{
    struct rule r = {.present = true};
    struct str default_dates = STR(",M3.2.0,M11.1.0");

    if (!parse_name(&s, &r.standard) || !parse_time(&s, 24, &r.standard_s))
        return false;
    r.standard_s = -r.standard_s; /* POSIX offsets are positive west of Greenwich. */
    r.has_summer = s.n > 0;
    if (r.has_summer) {
        r.summer_s = -r.standard_s - S_PER_H;
        if (!parse_name(&s, &r.summer) ||
            (s.n > 0 && s.p[0] != ',' && !parse_time(&s, 24, &r.summer_s)))
            return false;
        r.summer_s = -r.summer_s;
        if (s.n == 0)
            s = default_dates;
        if (!parse_date(&s, &r.begin) || !parse_date(&s, &r.end) || s.n > 0)
            return false;
    }
    *ret = r;
    return true;
}

int tzif_from_rule(struct str rule, struct arena *a, struct tzif **ret, struct err *err)
{
    struct tzif *z = ARENA_NEW(a, struct tzif);

    if (!rule_parse(arena_str(a, rule), &z->rule))
        return err_set(err, -EBADMSG, "invalid time zone rule \"" STR_FMT "\"",
                       STR_ARG(str_sub(rule, 0, 60)));
    *ret = z;
    return 0;
}

/* ---- Parsing TZif data ---- */

struct counts {
    size_t utc, std, leap, times, types, chars;
};

/* Parses a TZif header. The version byte is NUL for version 1, and '2' or higher otherwise. */
static bool parse_header(struct str *s, char *ret_version, struct counts *ret)
{
    if (s->n < HEADER_BYTES || !str_starts(*s, STR("TZif")))
        return false;
    *ret_version = s->p[4];
    *ret = (struct counts){.utc = get_be(s->p + 20, 4),
                           .std = get_be(s->p + 24, 4),
                           .leap = get_be(s->p + 28, 4),
                           .times = get_be(s->p + 32, 4),
                           .types = get_be(s->p + 36, 4),
                           .chars = get_be(s->p + 40, 4)};
    *s = str_sub(*s, HEADER_BYTES, s->n);
    return true;
}

/* Returns the size of a data block. The sum cannot overflow, because each count has 32 bits. */
static uint64_t block_bytes(const struct counts *c, size_t time_bytes)
{
    return (uint64_t)c->times * (time_bytes + 1) + (uint64_t)c->types * TYPE_BYTES + c->chars +
           (uint64_t)c->leap * (time_bytes + 4) + c->std + c->utc;
}

static const char *read_time_types(const char *types, const struct counts *c, struct arena *a,
                                   struct time_type **ret)
{
    struct str chars =
        arena_str(a, (struct str){.p = types + c->types * TYPE_BYTES, .n = c->chars});
    struct time_type *kinds = ARENA_ARRAY(a, struct time_type, c->types);

    for (size_t i = 0; i < c->types; i++) {
        const char *row = types + i * TYPE_BYTES;
        struct str name = str_sub(chars, (uint8_t)row[5], chars.n);

        kinds[i].offset_s = (int32_t)get_be(row, 4);
        kinds[i].name = str_sub(name, 0, str_find_char(name, '\0'));
        if (kinds[i].offset_s > OFFSET_S_MAX || kinds[i].offset_s < -OFFSET_S_MAX)
            return "a UTC offset is out of range";
    }
    *ret = kinds;
    return NULL;
}

static const char *read_block(struct str block, const struct counts *c, struct arena *a,
                              struct tzif *z)
{
    const char *index = block.p + c->times * 8, *error;
    int64_t *at = ARENA_ARRAY(a, int64_t, c->times);
    struct time_type *kinds;

    if (c->types == 0)
        return "no local time types are defined";
    error = read_time_types(index + c->times, c, a, &kinds);
    if (error != NULL)
        return error;
    z->kinds = ARENA_ARRAY(a, const struct time_type *, c->times);
    for (size_t i = 0; i < c->times; i++) {
        uint8_t type = (uint8_t)index[i];

        at[i] = (int64_t)get_be(block.p + i * 8, 8);
        if (i > 0 && at[i] <= at[i - 1])
            return "the transition times are out of order";
        if (type >= c->types)
            return "a transition refers to an undefined local time type";
        z->kinds[i] = &kinds[type];
    }
    z->at_s = at;
    z->n = c->times;
    z->first = &kinds[0];
    return NULL;
}

static const char *read_all(struct str s, struct arena *a, struct tzif *z)
{
    struct counts c;
    char version;
    const char *error;

    if (!parse_header(&s, &version, &c))
        return "the TZif header is missing or invalid";
    if (version < '2')
        return "TZif version 1 is not supported";
    if (block_bytes(&c, 4) > s.n)
        return "the file is truncated";
    /* Skip the version 1 block, which holds the same data with 32-bit times. */
    s = str_sub(s, block_bytes(&c, 4), s.n);
    if (!parse_header(&s, &version, &c))
        return "the second TZif header is missing or invalid";
    if (block_bytes(&c, 8) > s.n)
        return "the file is truncated";
    error = read_block(s, &c, a, z);
    if (error != NULL)
        return error;
    s = str_sub(s, block_bytes(&c, 8), s.n);
    if (s.n < 2 || s.p[0] != '\n' || s.p[s.n - 1] != '\n')
        return "the footer is missing";
    s = str_sub(s, 1, s.n - 1);
    if (s.n > 0 && !rule_parse(arena_str(a, s), &z->rule))
        return "the footer is not a valid time zone rule";
    return NULL;
}

int tzif_parse(struct str bytes, struct arena *a, struct tzif **ret, struct err *err)
{
    struct tzif *z = ARENA_NEW(a, struct tzif);
    const char *error = bytes.n <= TZIF_BYTES_MAX ? read_all(bytes, a, z) : "the file is too large";

    if (error != NULL)
        return err_set(err, -EBADMSG, "invalid time zone data: %s", error);
    *ret = z;
    return 0;
}

#define EPOCH_S_MAX INT64_C(100000000000) /* Year 5138. Clamping to it prevents overflow. */

int tzif_at(const struct tzif *z, int64_t epoch_s, struct str *ret_abbreviation)
{
    size_t from = 0, to = z->n;
    int64_t t = max_i64(-EPOCH_S_MAX, min_i64(epoch_s, EPOCH_S_MAX));
    const struct time_type *kind;

    while (from < to) { /* Binary search for the first transition after t. */
        size_t middle = from + (to - from) / 2;

        if (z->at_s[middle] <= t)
            from = middle + 1;
        else
            to = middle;
    }
    if (from == z->n && z->rule.present) {
        bool summer = rule_is_summer(&z->rule, t);

        *ret_abbreviation = summer ? z->rule.summer : z->rule.standard;
        return summer ? z->rule.summer_s : z->rule.standard_s;
    }
    kind = from > 0 ? z->kinds[from - 1] : z->first;
    *ret_abbreviation = kind->name;
    return kind->offset_s;
}

int tzif_offset_s(const struct tzif *z, int64_t epoch_s)
{
    struct str abbreviation;

    return tzif_at(z, epoch_s, &abbreviation);
}
