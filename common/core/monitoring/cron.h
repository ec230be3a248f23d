/* Parses cron expressions and calculates when they fire, following the rules of Debian's cron.
 *
 * If both the day of the month and the day of the week are restricted, a day that matches either
 * field matches. If one of the two fields starts with "*", a day must match both.
 *
 * A fixed-time expression, in which neither the minute nor the hour starts with "*", fires once
 * when the clocks change. It fires at the end of a skipped hour, and only in the first pass of a
 * repeated hour. Any other expression fires whenever the local time matches. */
#pragma once

#include "common/core/mute/time_interval.h"

#define CRON_TEXT_MAX 255

enum cron_field { CRON_MINUTE, CRON_HOUR, CRON_DAY, CRON_MONTH, CRON_WEEKDAY, CRON_FIELDS };

struct cron {
    uint64_t values[CRON_FIELDS]; /* Bit N is set if the value N matches. Sunday is 0. */
    bool either_day;              /* A day needs to match only one of the two day fields. */
    bool fixed_time;
};

/* Parses five fields or a shortcut such as @daily. Returns -EINVAL if the text is invalid, or if no
 * date matches it. */
MUST_CHECK int cron_parse(struct str text, struct cron *ret, struct err *err);

/* Returns the first time after `after_wall_ms` at which the expression fires in the time zone.
 * Returns TIME_NEVER if the clock changes of the zone skip every matching time. */
int64_t cron_next(const struct cron *c, struct str zone, int64_t after_wall_ms,
                  struct interval_zones zones);
