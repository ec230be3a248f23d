/* Reads text files that users pass to a command, including the encodings that Windows and some
 * editors produce. */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"

/* Reads the file, or standard input if `path` is NULL, into the arena as UTF-8 without a byte order
 * mark. If the content cannot be decoded, prints a warning and returns it unchanged. */
MUST_CHECK int text_input_read(const char *path, size_t bytes_max, struct arena *a, struct str *ret,
                               struct err *err);
