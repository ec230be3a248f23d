/* A snapshot of the rows that a node had received from each stream. For each stream, it consists of
 * all rows up to a cursor, and of windows beyond the cursor, because new alerts can overtake a
 * backlog. An ack records such a snapshot, so that every node can determine which alerts the user
 * could see when acknowledging. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_view.h"
#include "global/core/sites/streams.h"

#define KNOWN_STREAMS_MAX 8192
/* Maximum number of windows per stream. Beyond that, the lowest window is dropped and its alerts
 * are paged again. */
#define KNOWN_WINDOWS_MAX 32

struct known_window {
    uint64_t from, to;
};

struct known_stream {
    char uuid[STREAM_UUID_MAX + 1];
    uint64_t epoch, cursor;
    struct {
        struct known_window *v; /* Sorted, not adjacent to each other, and all beyond the cursor. */
        size_t n, cap;
    } windows;
};

struct known {
    struct known_stream *v; /* Sorted by uuid. */
    size_t n, cap;
};

void known_clear(struct known *k);
/* Adds the rows covered by a stream's position, and keeps the rows that were already known. Ignores
 * new streams once there are KNOWN_STREAMS_MAX. */
void known_add(struct known *k, struct str uuid, const struct stream_position *at);
void known_add_row(struct known *k, struct str uuid, uint64_t epoch, uint64_t seq);
/* Returns whether the limit on the stream's windows, or on streams, has been reached. Adding a row
 * that is not adjacent to the known rows would then lose information. */
bool known_is_full(const struct known *k, struct str uuid);
void known_add_all(struct known *k, const struct known *more);
/* Returns whether the snapshot includes row `seq` of the stream's epoch `epoch`. */
bool known_has(const struct known *k, const char *uuid, uint64_t epoch, uint64_t seq);
bool known_has_all(const struct known *k, const struct known *less);

/* Writes and reads the JSON form {"<stream>":[epoch,cursor,from,to,from,to,…]}, with one from,to
 * pair per window. Reading skips malformed entries. */
void known_write(struct json_writer *w, const char *key, const struct known *k);
void known_read(const struct json_view *o, struct known *k);
