#include "common/cli/lib/time_args.h"

#include "common/base/text/time_text.h"
#include "common/cli/lib/local_zone.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/zoneinfo.h"
#include "global/core/config/local_time.h"

#include <errno.h>
#include <stdio.h>
#include <time.h>

/* Accepted time layouts in Go syntax, each annotated with a tool or standard that produces it. */
static const char *const layouts[] = {
    "2006-01-02T15:04:05Z07:00",       /* RFC 3339; date -Is; Grafana's JSON */
    "2006-01-02 15:04:05Z07:00",       /* date --rfc-3339=seconds */
    "2006-01-02T15:04Z07:00",          /* date -Iminutes */
    "2006-01-02 15:04Z07:00",          /* date -Iminutes, with a space */
    "2006-01-02T15:04:05Z0700",        /* journalctl -o short-iso */
    "2006-01-02 15:04:05 Z07:00",      /* PostgreSQL and others */
    "2006-01-02 15:04:05Z0700",        /* PostgreSQL and others */
    "2006-01-02 15:04:05Z07",          /* PostgreSQL, for a whole number of hours */
    "2006-01-02T15:04:05Z07",          /* ISO 8601, for a whole number of hours */
    "2006-01-02 15:04:05 -0700",       /* git log --date=iso */
    "2006-01-02 15:04:05 -0700 MST",   /* Go's time.Time */
    "2006-01-02 15:04:05 MST",         /* tocsinctl and amtool */
    "2006-01-02 15:04 Z07:00",         /* tocsinctl's tables on a terminal */
    "2006-01-02 15:04 MST",            /* tocsinctl's tables on a terminal */
    "Mon 2006-01-02 15:04:05 MST",     /* systemctl, journalctl -o short-full */
    "Mon, 2 Jan 2006 15:04:05 -0700",  /* date -R */
    "Mon, 2 Jan 2006 15:04:05 MST",    /* HTTP */
    "Mon Jan _2 15:04:05 MST 2006",    /* date */
    "Mon Jan _2 03:04:05 PM MST 2006", /* date, in American English */
    "Mon _2 Jan 2006 15:04:05 MST",    /* date, in British English */
    "Mon _2 Jan 2006 03:04:05 PM MST", /* date, in British English, 12-hour clock */
    "Mon Jan _2 15:04:05 2006 -0700",  /* git log */
};

/* Parses a Unix timestamp. Ten digits are seconds, and thirteen digits are milliseconds. */
static bool read_unix(struct str text, struct go_time *ret)
{
    struct str rest = str_starts(text, STR("@")) ? str_sub(text, 1, text.n) : text, whole;
    size_t point = str_find_char(rest, '.');
    uint64_t n;

    whole = str_sub(rest, 0, point);
    if (!str_to_u64(whole, &n) || (whole.n != 10 && (whole.n != 13 || point < rest.n)))
        return false;
    for (size_t i = point + 1; i < rest.n; i++) {
        if (rest.p[i] < '0' || rest.p[i] > '9')
            return false;
    }
    *ret = go_time_from_ms((int64_t)n * (whole.n == 10 ? 1000 : 1));
    return true;
}

/* Applies the offset of the zone abbreviation to *t, which was parsed as if it were UTC. Returns
 * false unless the abbreviation is UTC, GMT or belongs to the local time zone, because other
 * abbreviations are ambiguous. */
static bool resolve_zone_abbreviation(struct go_time *t)
{
    struct go_civil c = go_time_civil(*t);

    if (t->offset_s != 0 || t->zone.n == 0 || str_eq_c(t->zone, "UTC") || str_eq_c(t->zone, "GMT"))
        return true;
    for (int dst = 0; dst < 2; dst++) {
        struct tm tm = {.tm_year = (int)c.year - 1900,
                        .tm_mon = c.month - 1,
                        .tm_mday = c.day,
                        .tm_hour = c.hour,
                        .tm_min = c.minute,
                        .tm_sec = c.second,
                        .tm_isdst = dst};
        time_t sec = mktime(&tm);

        if (sec != (time_t)-1 && tm.tm_isdst == dst && str_eq_c(t->zone, tm.tm_zone)) {
            t->sec = sec;
            t->offset_s = (int32_t)tm.tm_gmtoff;
            return true;
        }
    }
    return false;
}

enum time_form { FORM_EXACT, FORM_DATE, FORM_TIME_OF_DAY, FORM_DURATION };

struct parsed_time {
    enum time_form form;
    struct go_time t; /* For FORM_DATE and FORM_TIME_OF_DAY, parsed as if the zone were UTC. */
    int64_t duration_ms;
};

static bool parse_any(const char *const *forms, size_t n, struct str text, struct go_time *ret)
{
    for (size_t i = 0; i < n; i++) {
        if (go_time_parse(ret, str_from(forms[i]), text, NULL) == 0)
            return true;
    }
    return false;
}

#define NOT_A_TIME \
    "\"" STR_FMT "\" is not a valid time; use a format such as 2026-01-31T13:00:00Z, " \
    "\"2026-01-31 13:00\" or \"Sat, 31 Jan 2026 13:00:00 +0100\""

/* Reports an unparsable time. For text that looks like a duration, such as 1.5h, uses the more
 * helpful error of the duration parser. */
static int not_a_time_or_duration(struct str text, struct err *err)
{
    int64_t ms;
    struct err why;

    if (text.n > 1 && text.p[0] >= '0' && text.p[0] <= '9' && !str_contains(text, STR(" ")) &&
        str_contains(STR("smhdwy"), str_sub(text, text.n - 1, text.n)) &&
        duration_parse(text, &ms, &why) < 0)
        return err_set(err, -EINVAL, "%s", why.text);
    return err_set(err, -EINVAL, NOT_A_TIME ", a Unix timestamp, or a duration such as 1h30m",
                   STR_ARG(str_sub(text, 0, 100)));
}

static int parse(struct str text, struct parsed_time *ret, struct err *err)
{
    static const char *const dates[] = {"2006-01-02 15:04", "2006-01-02 15:04:05",
                                        "2006-01-02T15:04", "2006-01-02T15:04:05", "2006-01-02"};
    static const char *const times_of_day[] = {"15:04", "15:04:05"};

    text = str_trim(text);
    *ret = (struct parsed_time){.form = FORM_EXACT};
    if (read_unix(text, &ret->t))
        return 0;
    if (parse_any(layouts, ARRAY_SIZE(layouts), text, &ret->t)) {
        if (resolve_zone_abbreviation(&ret->t))
            return 0;
        return err_set(err, -EINVAL,
                       "\"" STR_FMT "\": the time zone abbreviation " STR_FMT
                       " is ambiguous; use a numeric offset, as in 2026-01-31T13:00:00+01:00",
                       STR_ARG(text), STR_ARG(ret->t.zone));
    }
    if (parse_any(dates, ARRAY_SIZE(dates), text, &ret->t))
        ret->form = FORM_DATE;
    else if (parse_any(times_of_day, ARRAY_SIZE(times_of_day), text, &ret->t))
        ret->form = FORM_TIME_OF_DAY;
    else if (duration_parse(text, &ret->duration_ms, NULL) == 0)
        ret->form = FORM_DURATION;
    else
        return not_a_time_or_duration(text, err);
    return 0;
}

int64_t time_wall_ms(struct go_time t)
{
    return t.sec * MS_PER_S + t.nsec / 1000000;
}

/* Returns the zone's UTC offset in seconds at the given time. */
static int offset_s(struct str zone, int64_t wall_ms, void *arg)
{
    return str_eq_c(zone, "Local") ? local_zone_offset_s(wall_ms)
                                   : zoneinfo_offset_s(zone, wall_ms, arg);
}

static int64_t nearest_time_of_day(const struct time_context *c, struct go_time t, struct str zone,
                                   struct interval_zones zones)
{
    struct go_civil civil = go_time_civil(t);
    int64_t from_ms = c->after_wall_ms != 0 ? c->after_wall_ms : c->now_wall_ms;
    int64_t today_ms = from_ms + interval_offset_ms(zone, from_ms, zones);
    int64_t local_ms = today_ms - today_ms % MS_PER_DAY + civil.hour * MS_PER_H +
                       civil.minute * MS_PER_MIN + civil.second * MS_PER_S;
    int64_t ms = zone_instant_of_local(zone, local_ms, zones);

    if (c->past == (ms <= from_ms))
        return ms;
    return zone_instant_of_local(zone, local_ms + (c->past ? -MS_PER_DAY : MS_PER_DAY), zones);
}

static struct go_time place_in_zone(const struct time_context *c, const struct parsed_time *p)
{
    struct interval_zones zones = {.offset_s = offset_s, .arg = cli_zones()};
    struct str zone = str_from(c->zone != NULL ? c->zone : "Local");
    int64_t ms = p->form == FORM_DATE ? zone_instant_of_local(zone, time_wall_ms(p->t), zones)
                                      : nearest_time_of_day(c, p->t, zone, zones);
    struct go_time t = go_time_from_ms(ms);

    t.offset_s = offset_s(zone, ms, zones.arg);
    t.zone = STR_EMPTY;
    return t;
}

static struct go_time resolve_time(const struct time_context *c, const struct parsed_time *p)
{
    struct buf shown CLEARED = BUF_EMPTY;
    struct go_time t;

    if (p->form == FORM_EXACT)
        return p->t;
    if (p->form == FORM_DURATION)
        return go_time_from_ms(c->now_wall_ms + (c->past ? -p->duration_ms : p->duration_ms));
    t = place_in_zone(c, p);
    go_time_format(&shown, STR("2006-01-02 15:04:05 -07:00"), t);
    if (c->flag != NULL)
        (void)fprintf(stderr, "--%s: using %s (%s)\n", c->flag, shown.p,
                      c->zone != NULL ? c->zone : "local time zone");
    return t;
}

int time_arg(const struct time_context *c, struct str text, struct go_time *ret, struct err *err)
{
    struct parsed_time p;

    if (parse(text, &p, err) < 0)
        return -EINVAL;
    *ret = resolve_time(c, &p);
    return 0;
}

int time_option(const struct cli_args *a, struct time_context c, struct go_time *ret,
                struct err *err)
{
    c.now_wall_ms = clock_wall_ms();
    if (cli_get(a, c.flag) != NULL && time_arg(&c, str_from(cli_get(a, c.flag)), ret, err) < 0)
        return err_wrap(err, "--%s", c.flag);
    return 0;
}

int time_arg_for_schedule(const struct time_context *c, struct str text, struct buf *ret,
                          bool *ret_has_zone, struct err *err)
{
    struct parsed_time p;

    if (parse(text, &p, err) < 0)
        return -EINVAL;
    *ret_has_zone = p.form == FORM_EXACT || p.form == FORM_DURATION;
    if (*ret_has_zone) {
        go_time_rfc3339(ret, resolve_time(c, &p));
        return 0;
    }
    go_time_format(ret,
                   p.form == FORM_TIME_OF_DAY ? STR("15:04")
                   : p.t.sec % 60 == 0        ? STR("2006-01-02 15:04")
                                              : STR("2006-01-02 15:04:05"),
                   p.t);
    return 0;
}

int time_arg_utc(struct str text, int64_t *ret_wall_ms, struct err *err)
{
    struct parsed_time p;

    if (parse(text, &p, NULL) < 0 || (p.form != FORM_EXACT && p.form != FORM_DATE))
        return err_set(err, -EINVAL, NOT_A_TIME ", or a Unix timestamp",
                       STR_ARG(str_sub(text, 0, 100)));
    *ret_wall_ms = time_wall_ms(p.t);
    return 0;
}

const char *cli_timestamp(int64_t wall_ms)
{
    return time_rfc3339_ms(cli_arena(), wall_ms).p;
}

const char *cli_rfc3339(struct go_time t)
{
    struct buf b = BUF_EMPTY;

    go_time_rfc3339(&b, t);
    return buf_take(&b, cli_arena()).p;
}

const char *cli_duration(int64_t ms)
{
    struct buf b = BUF_EMPTY;

    duration_add(&b, ms);
    return buf_take(&b, cli_arena()).p;
}

struct zoneinfo *cli_zones(void)
{
    static struct zoneinfo *zones;

    if (zones == NULL)
        zones = zoneinfo_new(NULL);
    return zones;
}

struct interval_zones cli_interval_zones(void)
{
    return (struct interval_zones){.offset_s = zoneinfo_offset_s, .arg = cli_zones()};
}

struct template_zones cli_template_zones(void)
{
    return (struct template_zones){.at = zoneinfo_at, .arg = cli_zones()};
}
