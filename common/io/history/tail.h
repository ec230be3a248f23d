/* A history.db's blocks in the order in which they were written, for who copies them elsewhere. It
 * opens the file for itself and holds up nobody who writes. One thread at a time. */
#pragma once

#include "common/base/buf.h"
#include "common/base/err.h"

struct history_tail;

struct history_tail_block {
    int64_t number; /* rises; a file that was lost or restored gives numbers again */
    int64_t from_wall_ms, to_wall_ms;
    struct str text; /* lines of JSON, each with a newline; until the next call */
};

/* NULL in *ret: there is no file yet. */
MUST_CHECK int history_tail_open(const char *folder, struct history_tail **ret, struct err *err);
void history_tail_close(struct history_tail *t); /* NULL is fine */

/* The block with the least number from `from` on: 1; 0 when there is none. */
MUST_CHECK int history_tail_next(struct history_tail *t, int64_t from,
                                 struct history_tail_block *ret, struct err *err);
/* 0: there is none. */
MUST_CHECK int history_tail_last(struct history_tail *t, int64_t *ret, struct err *err);
