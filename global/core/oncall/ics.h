/* Writes iCalendar properties (RFC 5545) to a buffer. Lines end in CRLF and are folded at 75
 * octets, never inside a UTF-8 character. */
#pragma once

#include "common/base/buf.h"

/* Appends a property without escaping its value. Use it for identifiers, times and numbers. */
void ics_add(struct buf *b, const char *name, struct str value);
/* Appends a property whose value is arbitrary text, and escapes the value. */
void ics_add_text(struct buf *b, const char *name, struct str text);
/* Appends a property whose value is a time, formatted in UTC. */
void ics_add_time(struct buf *b, const char *name, int64_t wall_ms);
