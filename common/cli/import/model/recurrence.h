/* Converts recurring calendar events (RFC 5545), which PagerDuty's shift-based schedules and
 * Grafana OnCall use, to rotations. All times are local. */
#pragma once

#include "common/cli/import/model/account.h"

#define RECURRENCE_FACTOR_MAX 10000 /* Limit for `interval` and `shifts_per_turn`. */
#define RECURRENCE_MONTH (31 * MS_PER_DAY)

struct recurrence {
    int64_t start_local_ms, duration_ms;
    int64_t last_local_ms; /* No shift starts after this time. 0 if there is no such limit. */
    int64_t unit_ms; /* An hour, a day, a week or RECURRENCE_MONTH. 0 if it is not supported. */
    int64_t interval;
    unsigned weekdays; /* Bit 0 is Sunday. 0 if no days are selected. */
    int week_start;
    int64_t shifts_per_turn;
    bool turn_per_week; /* A turn covers the selected days of one week, even in the first week. */
};

int64_t recurrence_unit(struct str frequency); /* For example "WEEKLY", in either case. */
int recurrence_weekday(struct str code);       /* Returns 0 for "SU", or -1 if it is invalid. */
int recurrence_weekday_at(int64_t local_ms);

/* Returns the start of the first shift at or after the time. */
int64_t recurrence_next(const struct recurrence *c, int64_t local_ms);

/* Adds rotations in which the turns of `base` take the shifts, or a note if that is impossible. */
void recurrence_add(struct account *a, struct import_schedule *s, struct import_rotation base,
                    struct recurrence c);
