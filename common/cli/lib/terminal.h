/* Measures and wraps UTF-8 text for display on a terminal. All widths are in terminal columns, so a
 * CJK character counts as two and a combining mark counts as zero. */
#pragma once

#include "common/base/str.h"

#include <stdio.h>

/* Returns the width of the terminal that `out` writes to, or 0 if `out` is not a terminal. Returns
 * 120 if the terminal does not report its width. */
size_t terminal_width(FILE *out);

size_t terminal_text_width(struct str text);
/* Returns the width of the longest part of the text that has no place for a line break. */
size_t terminal_word_width(struct str text);

/* Removes the first line of at most `width` columns from *text and returns it. A line ends at a
 * space, after a comma, a slash or a wide character, and inside a word only if the word is too
 * long. At least one character is removed, so repeated calls always finish. */
struct str terminal_next_line(struct str *text, size_t width);
/* Prints the text and a newline, starting at column `at`. Further lines are indented by `indent`.
 */
void terminal_print_wrapped(FILE *out, struct str text, size_t at, size_t indent, size_t width);
