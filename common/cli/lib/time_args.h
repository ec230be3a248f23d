/* Parses every time given on the command line. The accepted forms are:
 *  - RFC 3339, Unix time, and the formats of date(1), journalctl, Grafana, email and tocsinctl
 *  - a date with or without a time of day, such as 2026-01-31 13:00
 *  - a time of day, such as 03:10
 *  - a duration relative to the current time, such as 2h
 *
 * The only accepted zone abbreviations are UTC, GMT and those of the local time zone. */
#pragma once

#include "common/cli/lib/command_framework.h"
#include "common/core/template/gotime.h"
#include "common/io/sys/zoneinfo.h"

struct interval_zones;
struct template_zones;

/* Rules for interpreting a time that has no zone or no date. */
struct time_context {
    /* Option name for the note on stderr that shows which time and zone were assumed. If NULL, no
     * note is printed. */
    const char *flag;
    const char *zone; /* A valid name from the tz database, or NULL for the local time zone. */
    /* If true, a duration counts backward and a time of day means its most recent occurrence. */
    bool past;
    int64_t now_wall_ms;
    /* If nonzero, a time of day means its first occurrence after this time instead of after the
     * current time. */
    int64_t after_wall_ms;
};

MUST_CHECK int time_arg(const struct time_context *c, struct str text, struct go_time *ret,
                        struct err *err);

/* Appends the time in a form that the schedule API accepts. A time without a zone is passed on
 * without one, because the server interprets it in the schedule's time zone. */
MUST_CHECK int time_arg_for_schedule(const struct time_context *c, struct str text, struct buf *ret,
                                     bool *ret_has_zone, struct err *err);

/* Parses a time for files and certificates. The date is required, and the default zone is UTC. */
MUST_CHECK int time_arg_utc(struct str text, int64_t *ret_wall_ms, struct err *err);

int64_t time_wall_ms(struct go_time t);
/* Like time_arg, for the option c.flag and the current time. Leaves *ret unchanged if the option is
 * not set. */
MUST_CHECK int time_option(const struct cli_args *a, struct time_context c, struct go_time *ret,
                           struct err *err);

/* These functions return text in cli_arena. */
const char *cli_timestamp(int64_t wall_ms);
const char *cli_rfc3339(struct go_time t);
const char *cli_duration(int64_t ms);

/* These functions return the time zone database of the main thread. */
struct zoneinfo *cli_zones(void);
struct interval_zones cli_interval_zones(void);
struct template_zones cli_template_zones(void);
