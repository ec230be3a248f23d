/* history.db: what happened at this node, as lines of JSON in blocks of hundreds. A file of its
 * own, apart from the store: it may be lost, and then nothing but the memory of past days is.
 *
 * Used by one thread at a time, but history_file_each, which opens the file for itself. */
#pragma once

#include "common/base/err.h"
#include "common/base/str.h"

#include <stddef.h>
#include <stdint.h>

#define HISTORY_FILE "history.db"
#define HISTORY_SCHEMA 2 /* user_version */

struct history_file;

struct history_block {
    int64_t n;                        /* given by the file, rising */
    int64_t from_wall_ms, to_wall_ms; /* of its lines, which are in the order of what happened */
    size_t lines;
    struct str text; /* each ends with a newline */
};

/* Makes the file when absent. Fails when it cannot be used; another try may work. -EBADMSG, of this
 * and of what follows: it is damaged. Close it and set it aside. */
MUST_CHECK int history_file_open(const char *folder, struct history_file **ret, struct err *err);
/* Renames it, so that a new one can begin. */
MUST_CHECK int history_file_set_aside(const char *folder, struct err *err);
void history_file_close(struct history_file *f);

MUST_CHECK int history_file_add(struct history_file *f, const struct history_block *b,
                                struct err *err);
/* Forgets the oldest blocks: those that end before that time, and as many as are beyond the size.
 * Not the newest one. */
MUST_CHECK int history_file_trim(struct history_file *f, int64_t before_wall_ms, uint64_t bytes_max,
                                 struct err *err);
uint64_t history_file_bytes(struct history_file *f);
int64_t history_file_oldest_wall_ms(const struct history_file *f); /* 0: it is empty */

struct history_range { /* ends included */
    int64_t since_wall_ms, until_wall_ms;
    int64_t first, last; /* blocks by their n */
};
#define HISTORY_ALL ((struct history_range){.until_wall_ms = INT64_MAX, .last = INT64_MAX})

/* The newest block first, until on_block returns false. The text lives for the call. No file is no
 * error. */
MUST_CHECK int history_file_each(const char *folder, struct history_range range,
                                 bool (*on_block)(const struct history_block *b, void *arg),
                                 void *arg, struct err *err);

/* Makes it one of schema 1, while no daemon runs. No file is no error. */
MUST_CHECK int history_file_downgrade(const char *folder, struct err *err);

/* Copies it, as it is at some moment of the call, to the file `to`, which is new, while a daemon
 * goes on writing. -ENOENT when there is none. */
MUST_CHECK int history_file_copy(const char *folder, const char *to, struct err *err);
