/* Encodes and decodes google.protobuf.Timestamp, as used in Alertmanager's records. */
#pragma once

#include "common/base/text/time_text.h"
#include "common/core/gossip/wire/protobuf.h"

/* A time since the Unix epoch, in the years 1 to 9999. An absent timestamp is zero, which equals
 * the epoch. */
struct pb_time {
    int64_t seconds;
    int32_t nanos; /* 0 to 999,999,999, added to `seconds` even if it is negative. */
};

/* Decodes a timestamp field. Returns false if the field is not a message. Records an error if the
 * time is out of range. */
bool pb_get_time(struct pb_reader *r, const struct pb_field *f, struct pb_time *ret);
/* Writes the field even if the time is zero. */
void pb_add_time(struct buf *b, uint32_t number, struct pb_time t);
/* Writes the original timestamp `precise` if it still matches `ms`, and `ms` otherwise. */
void pb_add_ms(struct buf *b, uint32_t number, int64_t ms, struct pb_time precise);

int64_t pb_time_ms(struct pb_time t); /* Truncates to milliseconds. */
int64_t pb_time_us(struct pb_time t);
struct pb_time pb_time_of_ms(int64_t ms); /* Clamps the result to the years 1 to 9999. */
struct pb_time pb_time_of_us(int64_t us);

#define PB_TIME_YEAR_1_S INT64_C(-62135596800) /* Go's zero time, which means "not set". */
