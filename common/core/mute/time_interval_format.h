/* Weekday, month and field names for loading and formatting time intervals. time_interval_format.c
 * also writes intervals as YAML and JSON, through functions that time_interval.h declares. */
#pragma once

#include "common/core/mute/time_interval.h"

extern const char *const interval_weekdays[7]; /* Index 0 is Sunday. */
extern const char *const interval_months[12];
extern const char *const interval_field_names[INTERVAL_FIELDS];
