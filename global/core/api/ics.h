/* Writing iCalendar (RFC 5545): lines end in CRLF and are folded at 75 octets, between characters.
 * Pure. */
#pragma once

#include "common/base/buf.h"

/* A property whose value is as the format wants it: an identifier, a time, a number. */
void ics_add(struct buf *b, const char *name, struct str value);
/* … whose value is anybody's text. */
void ics_add_text(struct buf *b, const char *name, struct str text);
void ics_add_time(struct buf *b, const char *name, int64_t wall_ms); /* in UTC */
