/* Decodes text files in the encodings that editors, Windows tools and spreadsheets produce. */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"

/* Sets *ret to the file's contents as UTF-8 without a byte order mark. The result points into
 * `text`, or is a converted copy in the arena if the byte order mark indicates UTF-16. A file
 * without a byte order mark must be UTF-8.
 *
 * Returns -EILSEQ for any other encoding. The error names the likely encoding and the fix, and
 * *ret_line is the line where the problem was found. */
MUST_CHECK int text_file_decode(struct str text, struct arena *a, struct str *ret, int *ret_line,
                                struct err *err);
