/* Text files as editors, Windows and spreadsheets save them. */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"

/* The text as UTF-8 without a byte order mark: a piece of it, or, when its mark says UTF-16, a copy
 * in the arena. -EILSEQ when it is neither: the error says what it looks like and the cure,
 * *ret_line where that is seen. Nothing is guessed: what has no mark is UTF-8. */
MUST_CHECK int text_file_decode(struct str text, struct arena *a, struct str *ret, int *ret_line,
                                struct err *err);
