/* Implements the methods of Go's Time, Duration, Month and Weekday that templates can use. */
#include "common/core/template/exec.h"
#include "common/core/template/format.h"
#include "common/core/template/funcs.h"

static int time_format(struct tv_call *c)
{
    go_time_format(&c->text, c->args[0].s, *c->self.time);
    return exec_return_text(c);
}

int method_string(struct tv_call *c)
{
    (void)format_stringer(&c->text, c->self);
    return exec_return_text(c);
}

int exec_locate(struct tv_call *c, struct str location, struct go_time *t)
{
    const struct template_zones *zones = &c->x->env->zones;
    struct err err = {0};
    struct str zone = STR_EMPTY;
    int offset_s = 0;

    t->location = STR_EMPTY;
    if (location.n == 0 || str_eq_c(location, "UTC") || zones->at == NULL) {
        if (go_zone(location, &t->offset_s, &t->zone, &err) < 0)
            return tv_fail(c, "%s", err.text);
        return 0;
    }
    if (!zones->at(location, t->sec, &offset_s, &zone, zones->arg))
        return tv_fail(c, "unknown time zone " STR_FMT, STR_ARG(location));
    t->offset_s = offset_s;
    t->zone = arena_str(c->arena, zone);
    t->location = location;
    return 0;
}

/* Implements .UTC (variant 0) and .Local (variant 1). */
static int time_in(struct tv_call *c)
{
    struct go_time t = *c->self.time;
    int rc = exec_locate(c, c->variant == 0 ? STR("UTC") : STR("Local"), &t);

    if (rc == 0)
        c->ret = tv_time(c->arena, t);
    return rc;
}

/* Returns the Unix time in units of `variant` nanoseconds. It wraps on overflow, as Go's UnixNano
 * does outside the years 1678 to 2262. */
static int time_unix(struct tv_call *c)
{
    uint64_t whole = (uint64_t)c->self.time->sec * (uint64_t)(NS_PER_S / c->variant);

    c->ret = tv_int_as(TVT_INT64, (int64_t)(whole + (uint64_t)(c->self.time->nsec / c->variant)));
    return 0;
}

enum { YEAR, MONTH, DAY, HOUR, MINUTE, SECOND, NANOSECOND, YEARDAY, WEEKDAY };

static int time_part(struct tv_call *c)
{
    struct go_civil v = go_time_civil(*c->self.time);
    const int64_t parts[] = {
        v.year,    v.month,  v.day, v.hour, v.minute, v.second, c->self.time->nsec,
        v.yearday, v.weekday};
    enum tv_type type = c->variant == MONTH     ? TVT_MONTH
                        : c->variant == WEEKDAY ? TVT_WEEKDAY
                                                : TVT_INT;

    c->ret = tv_int_as(type, parts[c->variant]);
    return 0;
}

static int time_is_zero(struct tv_call *c)
{
    c->ret = tv_bool(c->self.time->sec == GO_TIME_ZERO_SEC && c->self.time->nsec == 0);
    return 0;
}

/* Times are limited to about 200,000 years from 1970, so that formatting and arithmetic cannot
 * overflow. */
#define YEARS_MAX_SEC (INT64_C(200000) * 366 * 86400)

static int return_time(struct tv_call *c, struct go_time t)
{
    if (t.sec > YEARS_MAX_SEC || t.sec < -YEARS_MAX_SEC)
        return tv_fail(c, "time out of range");
    if (t.location.n > 0) {
        /* Look up the offset again, because the time may have crossed a daylight saving change. */
        int rc = exec_locate(c, t.location, &t);

        if (rc < 0)
            return rc;
    }
    c->ret = tv_time(c->arena, t);
    return 0;
}

static int time_add(struct tv_call *c)
{
    return return_time(c, go_time_add(*c->self.time, c->args[0].i));
}

static int time_add_date(struct tv_call *c)
{
    struct go_time t = *c->self.time;
    struct go_civil v = go_time_civil(t);
    int64_t local;
    int rc = 0;

    for (size_t i = 0; i < 3; i++) {
        if (c->args[i].i > 100000000 || c->args[i].i < -100000000)
            return tv_fail(c, "time out of range");
    }
    local = go_civil_seconds(v.year + c->args[0].i, v.month + c->args[1].i, v.day + c->args[2].i,
                             v.hour, v.minute, v.second);
    for (size_t i = 0; rc == 0 && t.location.n > 0 && i < 2; i++) {
        /* The first pass estimates the UTC offset, and the second almost always finds the right
         * one. */
        t.sec = i == 0 ? local : local - t.offset_s;
        rc = exec_locate(c, t.location, &t);
    }
    t.sec = local - t.offset_s;
    return rc < 0 ? rc : return_time(c, t);
}

static int time_sub(struct tv_call *c)
{
    c->ret = tv_int_as(TVT_DURATION, go_time_sub(*c->self.time, *c->args[0].time));
    return 0;
}

static int time_is(struct tv_call *c)
{
    int order = go_time_cmp(*c->self.time, *c->args[0].time);

    c->ret = tv_bool(c->variant == (order < 0    ? ORDER_LESS
                                    : order == 0 ? ORDER_EQUAL
                                                 : ORDER_GREATER));
    return 0;
}

static int time_compare(struct tv_call *c)
{
    c->ret = tv_int(go_time_cmp(*c->self.time, *c->args[0].time));
    return 0;
}

/* Returns the nanoseconds since the last multiple of `unit`, counting from Go's zero time. */
static int64_t time_remainder(struct go_time t, int64_t unit)
{
    __int128 ns = ((__int128)t.sec - GO_TIME_ZERO_SEC) * 1000000000 + t.nsec;
    int64_t rest = (int64_t)(ns % unit);

    return rest < 0 ? rest + unit : rest;
}

static int time_truncate(struct tv_call *c)
{
    int64_t unit = c->args[0].i;

    if (unit <= 0)
        return return_time(c, *c->self.time);
    return return_time(c, go_time_add(*c->self.time, -time_remainder(*c->self.time, unit)));
}

static int time_round(struct tv_call *c)
{
    int64_t unit = c->args[0].i, rest;

    if (unit <= 0)
        return return_time(c, *c->self.time);
    rest = time_remainder(*c->self.time, unit);
    return return_time(c, go_time_add(*c->self.time, rest < unit - rest ? -rest : unit - rest));
}

static int time_multiple_results(struct tv_call *c)
{
    return tv_fail(c, "function has several return values; should be 1 or 2");
}

const struct tv_func methods_time[] = {
    {"Format", {PARAM_STRING}, 1, false, time_format},
    {"UTC", {0}, 0, false, time_in, 0},
    {"Local", {0}, 0, false, time_in, 1},
    {"Unix", {0}, 0, false, time_unix, NS_PER_S},
    {"UnixMilli", {0}, 0, false, time_unix, 1000000},
    {"UnixMicro", {0}, 0, false, time_unix, 1000},
    {"UnixNano", {0}, 0, false, time_unix, 1},
    {"Year", {0}, 0, false, time_part, YEAR},
    {"Month", {0}, 0, false, time_part, MONTH},
    {"Day", {0}, 0, false, time_part, DAY},
    {"Hour", {0}, 0, false, time_part, HOUR},
    {"Minute", {0}, 0, false, time_part, MINUTE},
    {"Second", {0}, 0, false, time_part, SECOND},
    {"Nanosecond", {0}, 0, false, time_part, NANOSECOND},
    {"YearDay", {0}, 0, false, time_part, YEARDAY},
    {"Weekday", {0}, 0, false, time_part, WEEKDAY},
    {"IsZero", {0}, 0, false, time_is_zero},
    {"Add", {PARAM_DURATION}, 1, false, time_add},
    {"AddDate", {PARAM_INT, PARAM_INT, PARAM_INT}, 3, false, time_add_date},
    {"Sub", {PARAM_TIME}, 1, false, time_sub},
    {"After", {PARAM_TIME}, 1, false, time_is, ORDER_GREATER},
    {"Before", {PARAM_TIME}, 1, false, time_is, ORDER_LESS},
    {"Equal", {PARAM_TIME}, 1, false, time_is, ORDER_EQUAL},
    {"Compare", {PARAM_TIME}, 1, false, time_compare},
    {"Truncate", {PARAM_DURATION}, 1, false, time_truncate},
    {"Round", {PARAM_DURATION}, 1, false, time_round},
    {"String", {0}, 0, false, method_string},
    {"Clock", {0}, 0, false, time_multiple_results},
    {"Date", {0}, 0, false, time_multiple_results},
    {"ISOWeek", {0}, 0, false, time_multiple_results},
    {"Zone", {0}, 0, false, time_multiple_results},
    {0},
};

/* Returns the duration as a float, in units of `variant` nanoseconds. */
static int duration_float(struct tv_call *c)
{
    int64_t d = c->self.i, whole = d / c->variant;

    c->ret = tv_float((double)whole + (double)(d % c->variant) / (double)c->variant);
    return 0;
}

static int duration_whole(struct tv_call *c)
{
    c->ret = tv_int_as(TVT_INT64, c->self.i / c->variant);
    return 0;
}

static int duration_round(struct tv_call *c)
{
    c->ret = tv_int_as(TVT_DURATION, go_duration_round(c->self.i, c->args[0].i));
    return 0;
}

static int duration_truncate(struct tv_call *c)
{
    c->ret = tv_int_as(TVT_DURATION, go_duration_truncate(c->self.i, c->args[0].i));
    return 0;
}

static int duration_abs(struct tv_call *c)
{
    int64_t d = c->self.i;

    c->ret = tv_int_as(TVT_DURATION, d >= 0 ? d : d == INT64_MIN ? INT64_MAX : -d);
    return 0;
}

const struct tv_func methods_duration[] = {
    {"Hours", {0}, 0, false, duration_float, 3600 * NS_PER_S},
    {"Minutes", {0}, 0, false, duration_float, 60 * NS_PER_S},
    {"Seconds", {0}, 0, false, duration_float, NS_PER_S},
    {"Milliseconds", {0}, 0, false, duration_whole, 1000000},
    {"Microseconds", {0}, 0, false, duration_whole, 1000},
    {"Nanoseconds", {0}, 0, false, duration_whole, 1},
    {"Round", {PARAM_DURATION}, 1, false, duration_round},
    {"Truncate", {PARAM_DURATION}, 1, false, duration_truncate},
    {"Abs", {0}, 0, false, duration_abs},
    {"String", {0}, 0, false, method_string},
    {0},
};

const struct tv_func methods_named_int[] = {{"String", {0}, 0, false, method_string}, {0}};
