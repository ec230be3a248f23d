/* Reads the blocks of history.db in the order in which they were written, for exporting them
 * elsewhere. It uses a separate database connection and does not block the writer. A history_tail
 * must be used by one thread at a time. */
#pragma once

#include "common/base/buf.h"
#include "common/base/err.h"

struct history_tail;

struct history_tail_block {
    /* Increasing block number. Numbers are reused after the file is lost or restored. */
    int64_t number;
    int64_t from_wall_ms, to_wall_ms;
    struct str text; /* JSON lines, each terminated by a newline. Valid until the next call. */
};

/* Opens the history for reading. Sets *ret to NULL if the file does not exist yet. */
MUST_CHECK int history_tail_open(const char *directory, struct history_tail **ret, struct err *err);
void history_tail_close(struct history_tail *t); /* Accepts NULL. */

/* Reads the first block whose number is at least `from`. Returns 1 if there is one, and 0 if
 * not. */
MUST_CHECK int history_tail_next(struct history_tail *t, int64_t from,
                                 struct history_tail_block *ret, struct err *err);
/* Sets *ret to the number of the newest block, or to 0 if there are no blocks. */
MUST_CHECK int history_tail_last(struct history_tail *t, int64_t *ret, struct err *err);
