/* Prints human-readable tables. Each column is as wide as its widest cell, and nothing is
 * truncated. Control characters are replaced with '?', so that a label value cannot control the
 * terminal. */
#pragma once

#include "common/base/buf.h"
#include "common/cli/lib/command_framework.h"

#include <stdarg.h>
#include <stdio.h>

struct table {
    const char *const *columns;
    size_t columns_n;
    struct table_cell {
        char *text;
        enum cli_color color;
    } * v;
    size_t n, cap;
};

/* Initializes an empty table that borrows `columns`. */
void table_init(struct table *t, const char *const *columns, size_t columns_n);
void table_clear(struct table *t);
/* Appends a copy of the cell. Cells fill the table row by row, from left to right. */
void table_add(struct table *t, struct str cell);
void table_add_colored(struct table *t, struct str cell, enum cli_color color);
void table_print(const struct table *t, FILE *out);

/* Appends `s` with control characters replaced by '?'. */
void table_add_clean(struct buf *b, struct str s);
/* Prints `before` and then `line` to stdout, with control characters in `line` replaced by '?'. */
void table_print_clean(const char *before, struct str line);
/* Prints one formatted line with control characters replaced by '?'. Use it for every line that
 * contains text from alerts or from a server. */
void table_print_line(FILE *out, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* Prints a multi-line message with control characters replaced by '?'. Keeps newlines and tabs, and
 * does not add a final newline. */
void table_vprint_clean(FILE *out, const char *fmt, va_list ap) PRINTF_LIKE(2, 0);
/* Returns the number of code points, which approximates the display width well enough for names and
 * times. */
size_t table_width(const char *text);
