/* Implements the formatting, parsing and arithmetic of Go's time.Time and time.Duration. The module
 * never reads the clock.
 *
 * It has no tz database either. A time stores its UTC offset and zone abbreviation, and also the
 * name of its location, so that a caller with a tz database can look up the offset again after
 * changing the time. */
#pragma once

#include "common/base/buf.h"
#include "common/base/err.h"

struct go_time {
    int64_t sec; /* Seconds since 1970-01-01 UTC. */
    int32_t nsec;
    int32_t offset_s;    /* Seconds east of UTC. */
    struct str zone;     /* Zone abbreviation. If empty, the offset is shown instead. */
    struct str location; /* A tz database name or "Local". Empty if the offset is fixed. */
};

#define NS_PER_S INT64_C(1000000000)
#define GO_TIME_ZERO_SEC INT64_C(-62135596800) /* Go's zero time, 0001-01-01 00:00:00 UTC. */

/* Returns a time in UTC. WALL_ABSENT becomes Go's zero time. */
struct go_time go_time_from_ms(int64_t wall_ms);
struct go_time go_time_zero(void);

struct go_civil {
    int64_t year;
    int month, day, hour, minute, second; /* January is month 1. */
    int weekday;                          /* Sunday is 0. */
    int yearday;                          /* January 1 is day 1. */
};

/* Returns the calendar date and time of day in the zone of `t`. */
struct go_civil go_time_civil(struct go_time t);

/* Converts a date and time to seconds since 1970-01-01. Out-of-range values are normalized as in
 * Go's time.Date, so month 13 is January of the next year and day 0 is the last day of the previous
 * month. */
int64_t go_civil_seconds(int64_t year, int64_t month, int64_t day, int64_t hour, int64_t minute,
                         int64_t second);

void go_time_format(struct buf *b, struct str layout, struct go_time t);
void go_time_string(struct buf *b, struct go_time t); /* Formats `t` like Go's Time.String. */
/* Formats `t` for JSON, with only as many fractional digits as needed. */
void go_time_rfc3339(struct buf *b, struct go_time t);

/* Parses a time like Go's time.Parse. A time without a zone is in UTC. A zone abbreviation other
 * than UTC is kept but gets the offset 0, as in Go for unknown abbreviations. */
MUST_CHECK int go_time_parse(struct go_time *ret, struct str layout, struct str text,
                             struct err *err);

/* Resolves the zone names that need no tz database: UTC, Local (treated as UTC) and Etc/GMT±n. */
MUST_CHECK int go_zone(struct str name, int32_t *ret_offset_s, struct str *ret_abbreviation,
                       struct err *err);

/* Returns a - b in nanoseconds, saturating on overflow. */
int64_t go_time_sub(struct go_time a, struct go_time b);
struct go_time go_time_add(struct go_time t, int64_t ns);
int go_time_cmp(struct go_time a, struct go_time b);

/* Returns the name of a month (1 to 12), or NULL if it is out of range. */
const char *go_month(int64_t month);
const char *go_weekday(int64_t day);

void go_duration_string(struct buf *b, int64_t ns);
/* Rounds toward zero to a multiple of `unit`. Returns `ns` unchanged if `unit` is not positive. */
int64_t go_duration_truncate(int64_t ns, int64_t unit);
/* Rounds to the nearest multiple of `unit`, with ties away from zero. Saturates on overflow. */
int64_t go_duration_round(int64_t ns, int64_t unit);
