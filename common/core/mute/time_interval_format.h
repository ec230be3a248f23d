/* Weekday, month and field names shared by the code that loads and formats time intervals. */
#pragma once

#include "common/core/mute/time_interval.h"

extern const char *const interval_weekdays[7]; /* Index 0 is Sunday. */
extern const char *const interval_months[12];
extern const char *const interval_field_names[INTERVAL_FIELDS];
