/* Tables for people: columns as wide as their widest cell, nothing cut off. Control characters in a
 * cell are shown as '?', so that a label's value cannot drive the terminal. */
#pragma once

#include "common/base/buf.h"
#include "common/cli/lib/cli.h"

#include <stdarg.h>
#include <stdio.h>

struct table {
    const char *const *columns;
    size_t columns_n;
    struct table_cell {
        char *text;
        enum cli_colour colour;
    } * v;
    size_t n, cap;
};

void table_init(struct table *t, const char *const *columns, size_t columns_n); /* lends columns */
void table_clear(struct table *t);
void table_add(struct table *t, struct str cell); /* copies; row after row, left to right */
void table_add_coloured(struct table *t, struct str cell, enum cli_colour colour);
void table_print(const struct table *t, FILE *out);

void table_add_clean(struct buf *b, struct str s);           /* control characters become '?' */
void table_print_clean(const char *before, struct str line); /* the same as a line of stdout */
/* Prints one formatted line. Use it for every line that contains text from alerts or from a server.
 */
void table_print_line(FILE *out, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* For messages of several lines: it keeps newlines and tabs, and adds no newline. */
void table_vprint_clean(FILE *out, const char *fmt, va_list ap) PRINTF_LIKE(2, 0);
size_t table_width(const char *text); /* in runes: near enough for names and times */
