/* Formats times for people, in the format that pages and the web interface also use. */
#pragma once

#include "common/base/arena.h"

/* Returns a text such as "4 Jan 09:00 CET". `zone` is the abbreviation of the zone that is
 * `offset_s` east of UTC, or "" for UTC. */
struct str readable_time(struct arena *a, int64_t wall_ms, int offset_s, struct str zone);
