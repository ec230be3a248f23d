/* Accesses history.db, which records this node's events as JSON lines in blocks of several hundred.
 * The file is separate from the main database, so losing it loses nothing but the record of past
 * events.
 *
 * A history_file must be used by one thread at a time. history_file_each opens a separate
 * connection and can run on any thread. */
#pragma once

#include "common/base/err.h"
#include "common/base/str.h"

#include <stddef.h>
#include <stdint.h>

#define HISTORY_FILE "history.db"
#define HISTORY_SCHEMA 2 /* Stored as SQLite's user_version. */

struct history_file;

struct history_block {
    int64_t n; /* Increasing block number, assigned by the database. */
    /* Earliest and latest time of the lines, which are stored in event order. */
    int64_t from_wall_ms, to_wall_ms;
    size_t lines;
    struct str text; /* The lines, each terminated by a newline. */
};

/* Opens the file, creating it if necessary. After a failure, a later attempt may succeed. This
 * function and those below return -EBADMSG if the file is damaged. In that case, close it and call
 * history_file_set_aside. */
MUST_CHECK int history_file_open(const char *directory, struct history_file **ret, struct err *err);
/* Renames a damaged history file so that a new one can be created. */
MUST_CHECK int history_file_set_aside(const char *directory, struct err *err);
void history_file_close(struct history_file *f);

MUST_CHECK int history_file_add(struct history_file *f, const struct history_block *b,
                                struct err *err);
/* Deletes the oldest blocks while they end before `before_wall_ms` or the file exceeds `bytes_max`.
 * The newest block is never deleted. */
MUST_CHECK int history_file_trim(struct history_file *f, int64_t before_wall_ms, uint64_t bytes_max,
                                 struct err *err);
uint64_t history_file_bytes(struct history_file *f);
/* Returns the time of the oldest line, or 0 if the file is empty. */
int64_t history_file_oldest_wall_ms(const struct history_file *f);

struct history_range { /* All limits are inclusive. */
    int64_t since_wall_ms, until_wall_ms;
    int64_t first, last; /* Range of block numbers. */
};
#define HISTORY_ALL ((struct history_range){.until_wall_ms = INT64_MAX, .last = INT64_MAX})

/* Calls on_block for each block in the range, newest first, until it returns false. The block's
 * text is valid only during the callback. A missing file is not an error. */
MUST_CHECK int history_file_each(const char *directory, struct history_range range,
                                 bool (*on_block)(const struct history_block *b, void *arg),
                                 void *arg, struct err *err);

/* Copies a consistent snapshot of the history to the new file `to`. The daemon can keep writing
 * meanwhile. Returns -ENOENT if there is no history file. */
MUST_CHECK int history_file_copy(const char *directory, const char *to, struct err *err);
