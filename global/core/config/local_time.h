/* Parses and formats local times. The functions are pure, and the caller provides the time zone
 * database. */
#pragma once

#include "common/core/calendar/local_instant.h"

/* Formats an instant as RFC 3339 in the zone's local time, for example
 * 2026-01-05T09:00:00+01:00. */
struct str zone_rfc3339(struct arena *a, struct str zone, int64_t wall_ms,
                        struct interval_zones zones);
/* Formats an instant in the zone's local time for people to read or hear in a phone call, for
 * example "Mon 5 Jan 09:00 CET". */
struct str zone_format_readable(struct arena *a, struct str zone, int64_t wall_ms,
                                const struct template_zones *zones);
/* Parses a local time without an offset, such as "2026-01-05 09:00". Seconds may be added, and the
 * time of day may be omitted. */
bool local_time_parse(struct str text, int64_t *ret_local_ms);
/* Formats a local time as local_time_parse reads it. */
struct str local_time_format(int64_t local_ms, struct arena *a);
