/* What a node knew of streams at some time: all rows up to a cursor, and windows ahead of it, as
 * new alerts pass those that wait. An ack records it, so that every node can tell which alerts
 * whoever gave it had before them. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_view.h"
#include "global/core/sites/streams.h"

#define KNOWN_STREAMS_MAX 8192
#define KNOWN_WINDOWS_MAX 32 /* a stream; of more the lowest is forgotten, and paged once more */

struct known_window {
    uint64_t from, to;
};

struct known_stream {
    char uuid[STREAM_UUID_MAX + 1];
    uint64_t epoch, cursor;
    struct {
        struct known_window
            *v; /* in order, with gaps between them, all of them behind the cursor */
        size_t n, cap;
    } windows;
};

struct known {
    struct known_stream *v; /* by uuid */
    size_t n, cap;
};

void known_clear(struct known *k);
/* What was known before stays known. Beyond KNOWN_STREAMS_MAX nothing is added. */
void known_add(struct known *k, struct str uuid, const struct stream_position *at);
void known_add_row(struct known *k, struct str uuid, uint64_t epoch, uint64_t seq);
/* Another row, not next to those that it knows, would take the place of one. */
bool known_is_full(const struct known *k, struct str uuid);
void known_add_all(struct known *k, const struct known *more);
/* Was the row with that number, in that epoch of the stream, known? */
bool known_has(const struct known *k, const char *uuid, uint64_t epoch, uint64_t seq);
bool known_has_all(const struct known *k, const struct known *less);

/* {"<stream>":[epoch,cursor]}, with windows [epoch,cursor,from,to,from,to …]. What is not
 * understood is left out. */
void known_write(struct json_writer *w, const char *key, const struct known *k);
void known_read(const struct json_view *o, struct known *k);
