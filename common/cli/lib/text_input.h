/* Files of text that people hand to a command, as editors and Windows save them. */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"

/* The file as UTF-8 without a byte order mark, in the arena. What is no UTF-8 is warned of, and
 * read as it is. NULL: standard input. */
MUST_CHECK int text_input_read(const char *path, size_t bytes_max, struct arena *a, struct str *ret,
                               struct err *err);
