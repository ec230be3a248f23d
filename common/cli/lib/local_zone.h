/* Identifies this machine's time zone, for settings that other machines interpret. */
#pragma once

#include <stdint.h>

/* Returns the local time zone's offset from UTC at the given time. */
int local_zone_offset_s(int64_t wall_ms);
/* Returns whether the local time zone changes its offset during the next year. */
bool local_zone_has_clock_changes(void);
/* Returns the IANA name of the local time zone. Returns NULL if the name is unknown, for example
 * because TZ contains a rule or /etc/localtime is a copy. */
const char *local_zone_name(void);
