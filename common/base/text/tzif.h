/* Parses one zone of the tz database in TZif format (RFC 8536), version 2 or later. A zone consists
 * of the transitions at which its UTC offset changes, and a POSIX TZ rule for times after the last
 * transition. Leap seconds are ignored, because tocsin uses Unix time. */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"

#define TZIF_BYTES_MAX MIB(1)

struct tzif;

/* Parses TZif data into the arena, so the caller may free `bytes` afterward. Returns -EBADMSG if
 * the data is invalid. */
MUST_CHECK int tzif_parse(struct str bytes, struct arena *a, struct tzif **ret, struct err *err);
/* Creates a zone from a POSIX TZ rule alone, such as "CET-1CEST,M3.5.0,M10.5.0/3". */
MUST_CHECK int tzif_from_rule(struct str rule, struct arena *a, struct tzif **ret, struct err *err);

/* Returns the zone's offset, in seconds east of UTC, at the Unix time epoch_s. */
int tzif_offset_s(const struct tzif *z, int64_t epoch_s);
/* Works like tzif_offset_s, and also returns the zone's abbreviation at that time, such as "CEST"
 * or "-03". The abbreviation is borrowed from the zone's arena and may be empty. */
int tzif_at(const struct tzif *z, int64_t epoch_s, struct str *ret_abbreviation);
