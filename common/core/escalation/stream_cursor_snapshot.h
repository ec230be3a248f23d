/* A snapshot of the rows that a node had received from each stream. For each stream, it consists of
 * all rows up to a cursor, and of windows beyond the cursor, because new alerts can overtake a
 * backlog. An ack records such a snapshot, so that every node can determine which alerts the user
 * could see when acknowledging. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_arena_tree.h"

#define STREAM_UUID_MAX 36
#define CURSORS_MAX 8192
/* Maximum number of windows per stream. Beyond that, the lowest window is dropped and its alerts
 * are paged again. */
#define CURSOR_WINDOWS_MAX 32

/* The rows of a stream that a node has received. */
struct stream_position {
    uint64_t epoch;  /* 0 if nothing has been received yet. */
    uint64_t cursor; /* All rows up to and including this one have been received. */
    /* Range of rows received ahead of the cursor. `live_to` is 0 if there is none. */
    uint64_t live_from, live_to;
};

struct cursor_window {
    uint64_t from, to;
};

struct stream_cursor {
    char uuid[STREAM_UUID_MAX + 1];
    uint64_t epoch, cursor;
    struct {
        struct cursor_window
            *v; /* Sorted, not adjacent to each other, and all beyond the cursor. */
        size_t n, cap;
    } windows;
};

struct stream_cursors {
    struct stream_cursor *v; /* Sorted by uuid. */
    size_t n, cap;
};

void stream_cursors_clear(struct stream_cursors *k);
/* Adds the rows covered by a stream's position, and keeps the rows that were already known. Ignores
 * new streams once there are CURSORS_MAX. */
void stream_cursors_add(struct stream_cursors *k, struct str uuid,
                        const struct stream_position *at);
void stream_cursors_add_row(struct stream_cursors *k, struct str uuid, uint64_t epoch,
                            uint64_t seq);
/* Returns whether the limit on the stream's windows, or on streams, has been reached. Adding a row
 * that is not adjacent to the known rows would then lose information. */
bool stream_cursors_is_full(const struct stream_cursors *k, struct str uuid);
void stream_cursors_add_all(struct stream_cursors *k, const struct stream_cursors *more);
/* Returns whether the snapshot includes row `seq` of the stream's epoch `epoch`. */
bool stream_cursors_has(const struct stream_cursors *k, const char *uuid, uint64_t epoch,
                        uint64_t seq);
bool stream_cursors_has_all(const struct stream_cursors *k, const struct stream_cursors *less);

/* Writes and reads the JSON form {"<stream>":[epoch,cursor,from,to,from,to,…]}, with one from,to
 * pair per window. Reading skips malformed entries. */
void stream_cursors_write(struct json_writer *w, const char *key, const struct stream_cursors *k);
void stream_cursors_read(const struct json_view *o, struct stream_cursors *k);
