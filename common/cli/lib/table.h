/* Prints human-readable tables. Control characters are replaced with '?', so that a label value
 * cannot control the terminal.
 *
 * In a pipe or a file, each row is one line with all columns and values unchanged, because scripts
 * depend on them. On a terminal, the table is fitted to the width of the window. It is also compact
 * unless the user gave -o extended: timestamps and incident IDs are shortened, and internal columns
 * are hidden. */
#pragma once

#include "common/base/buf.h"
#include "common/cli/lib/command_framework.h"

#include <stdarg.h>
#include <stdio.h>

/* How a column appears in a compact table. */
enum table_kind {
    TABLE_TEXT,        /* Unchanged, except that a timestamp is shown to the minute. */
    TABLE_EVENT_TIME,  /* A timestamp that is shown to the second. */
    TABLE_INCIDENT_ID, /* Shortened to the prefix that pages show. */
    TABLE_INTERNAL,    /* Hidden. Not allowed for the first column. */
};

struct table {
    const char *const *columns;
    enum table_kind *kinds; /* One for each column, initially TABLE_TEXT. */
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

/* Terminal output (table_terminal.c). table_set_extended applies -o extended to all tables. */
void table_set_extended(bool on);
bool table_is_compact(FILE *out);
void table_print_fitted(const struct table *t, size_t width, FILE *out);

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
/* Returns the number of code points, which is the width that amtool uses to align columns. */
size_t table_width(const char *text);
