/* Parses and formats timestamps, durations and sizes. Wall times are milliseconds since the Unix
 * epoch. WALL_ABSENT represents Go's zero time, which means that no time is set. */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/err.h"

#define WALL_ABSENT INT64_MIN

/* Parses a timestamp in any format that Alertmanager's API accepts: RFC 3339 with any number of
 * fractional digits and an offset with or without a colon, "YYYY-MM-DDTHH:MMZ", "YYYY-MM-DD
 * HH:MM:SS" or "YYYY-MM-DD". A time without a zone is UTC. The empty string is the epoch, and
 * 0001-01-01T00:00:00Z is WALL_ABSENT. Fractions are truncated to milliseconds. */
MUST_CHECK int time_parse(struct str text, int64_t *ret_wall_ms, struct err *err);

/* Appends a timestamp such as 2006-01-02T15:04:05.000Z. WALL_ABSENT is written as year 1. */
void time_add_rfc3339_ms(struct buf *b, int64_t wall_ms);
struct str time_rfc3339_ms(struct arena *a, int64_t wall_ms);

/* Converts days since the epoch to a date. January is month 1. */
void civil_from_days(int64_t days, int64_t *ret_y, unsigned *ret_m, unsigned *ret_d);

/* Parses a Prometheus duration, which is "0" or [Ny][Nw][Nd][Nh][Nm][Ns][Nms] in that order. A year
 * is 365 days. */
MUST_CHECK int duration_parse(struct str text, int64_t *ret_ms, struct err *err);
/* Appends a duration in Prometheus format, such as 1h30m, 5m or 0s. */
void duration_add(struct buf *b, int64_t ms);

/* Parses a Go duration as used in flags, such as "1h30m", "500ms", "1.5s" or "0". The units are ns,
 * us, µs, ms, s, m and h. The result is truncated to milliseconds. */
MUST_CHECK int go_duration_parse(struct str text, int64_t *ret_ms, struct err *err);

/* Parses a size, which is an integer directly followed by an optional unit: B, KB, MB or GB (powers
 * of 1000), or KiB, MiB or GiB (powers of 1024). */
MUST_CHECK int size_parse(struct str text, uint64_t *ret_bytes, struct err *err);
