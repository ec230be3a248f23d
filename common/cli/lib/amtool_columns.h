/* Lays out text in columns in the same way as amtool. Every cell, including the last one of a line,
 * is padded to the widest cell of its column plus two spaces. A column spans adjacent lines that
 * have a cell at that position. The tail of a line is not part of any column. Widths are measured
 * in Unicode code points. */
#pragma once

#include "common/base/buf.h"
#include "common/cli/lib/command_framework.h"

struct tabbed {
    struct tabbed_line {
        size_t first, n; /* Range of this line's cells in `cells`. */
        char *tail;
    } * v;
    size_t n, cap;
    struct {
        struct tabbed_cell {
            char *text;
            size_t width;
            enum cli_color color;
        } * v;
        size_t n, cap;
    } cells;
    size_t open; /* Number of cells in the unfinished line. */
};

void tabbed_clear(struct tabbed *t);
/* Adds a copy of the cell to the current line. Control characters are replaced with '?', so that a
 * label value cannot control the terminal or break the line. */
void tabbed_add(struct tabbed *t, struct str cell, enum cli_color color);
/* Ends the current line with the unaligned text `tail`. */
void tabbed_end(struct tabbed *t, struct str tail);
void tabbed_write(struct tabbed *t, struct buf *out);
void tabbed_print(struct tabbed *t); /* Writes the lines to stdout. */
