/* The parser for every time on the command line. It accepts:
 *  - RFC 3339, Unix time, and what date, journalctl, Grafana, mail and this tool print;
 *  - a date with or without a time of day, such as 2026-01-31 13:00;
 *  - a time of day, such as 03:10;
 *  - a duration, such as 2h, which counts from now.
 * The only zone abbreviations are UTC, GMT and those of the local time zone. */
#pragma once

#include "common/core/template/gotime.h"

/* How to complete a time that has no zone or no date. */
struct time_context {
    const char
        *flag; /* named on stderr together with the zone that was used; NULL prints nothing */
    const char *zone; /* a known name of the tz database; NULL is the local time zone */
    bool past;        /* a duration counts back, and a time of day is the most recent one */
    int64_t now_wall_ms;
    int64_t
        after_wall_ms; /* a time of day is the first one after this instead of after now; or 0 */
};

MUST_CHECK int time_arg(const struct time_context *c, struct str text, struct go_time *ret,
                        struct err *err);

/* Appends the time in a form that the schedule API accepts. A time without a zone stays without
 * one, because the server reads it in the time zone of the schedule. */
MUST_CHECK int time_arg_for_schedule(const struct time_context *c, struct str text, struct buf *ret,
                                     bool *ret_has_zone, struct err *err);

/* For files and certificates: the date is required, and the default zone is UTC. */
MUST_CHECK int time_arg_utc(struct str text, int64_t *ret_wall_ms, struct err *err);
