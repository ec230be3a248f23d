/* Finds names in prose, and puts prose on one line. */
#pragma once

#include "common/base/buf.h"

/* Returns the index of the first occurrence of `name` that is not part of a longer name or of a
 * URL, or text.n if there is none. For example, "db1" is not found in "db10" or "db1-old". */
size_t words_find(struct str text, struct str name);
/* Appends the trimmed text, with one space for each run of white space and control characters. */
void words_add_line(struct buf *b, struct str text);
