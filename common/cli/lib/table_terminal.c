/* Fits a table to the width of a terminal. Text wraps within its column. If that is not enough,
 * some columns are printed below each row as "HEADING: value" lines, so no text is lost. */
#include "common/base/arena.h"
#include "common/base/text/time_text.h"
#include "common/cli/lib/table.h"
#include "common/cli/lib/terminal.h"

#include <time.h>

#define GAP 2
#define SHORT_ID_N 8
#define TEXT_WIDTH_MIN 20 /* Text is not wrapped to fewer columns than this. */
/* Words up to this width are not split. It is enough for a UUID or a certificate serial number. */
#define WORD_WIDTH_MAX 40
#define CELL_LINES_MAX 4   /* A narrow column that needs more lines is printed below the row. */
#define LONG_TEXT_WIDTH 26 /* Wider than any timestamp. */
#define BELOW_INDENT 2
#define BELOW_WRAP_INDENT 4

enum place { IN_ROW, BELOW_ROW, HIDDEN };

struct column {
    enum place place;
    bool empty;
    size_t min, max; /* The narrowest acceptable width, and the width without wrapping. */
    size_t width;
};

struct layout {
    const struct table *table;
    size_t width;
    struct column *columns;
    struct str *cells; /* The text to display for each cell of the table. */
    struct arena *arena;
};

static bool extended;

void table_set_extended(bool on)
{
    extended = on;
}

bool table_is_compact(FILE *out)
{
    return !extended && terminal_width(out) > 0;
}

static size_t larger(size_t a, size_t b)
{
    return a > b ? a : b;
}

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

/* ---- Cells ---- */

/* Returns the short form of an RFC 3339 timestamp, or an empty string for any other text. UTC is
 * converted to local time. Another offset is kept, because it is the time zone of a schedule. */
static struct str short_time(struct str text, bool seconds, struct arena *a)
{
    static const struct str minutes = STR_INIT("2006-01-02T15:04"), offset = STR_INIT("+07:00");
    size_t t_at = str_find_char(minutes, 'T');
    struct str zone = str_sub(text, text.n - smaller(text.n, offset.n), text.n);
    char local[64];
    int64_t ms = 0;
    struct tm tm;
    time_t t;

    if (text.n <= minutes.n || text.p[t_at] != 'T' || time_parse(text, &ms, NULL) < 0 || ms <= 0)
        return STR_EMPTY;
    if (zone.p[0] == '+' || zone.p[0] == '-')
        return arena_fmt(a, STR_FMT " " STR_FMT " " STR_FMT, STR_ARG(str_sub(text, 0, t_at)),
                         STR_ARG(str_sub(text, t_at + 1, minutes.n)), STR_ARG(zone));
    t = (time_t)(ms / MS_PER_S);
    if (!str_ends(text, STR("Z")) || localtime_r(&t, &tm) == NULL ||
        strftime(local, sizeof(local), seconds ? "%F %T %Z" : "%F %R %Z", &tm) == 0)
        return STR_EMPTY;
    return arena_str(a, str_from(local));
}

/* Sets the display text of cell `i`, and widens its column `k` as needed. */
static void measure_cell(struct layout *l, size_t i, size_t k)
{
    struct column *c = &l->columns[k];
    enum table_kind kind = l->table->kinds[k];
    struct str text = str_from(l->table->v[i].text);
    struct str time = extended ? STR_EMPTY : short_time(text, kind == TABLE_EVENT_TIME, l->arena);
    size_t width;

    if (time.n > 0)
        text = time;
    else if (kind == TABLE_INCIDENT_ID && !extended)
        text = str_sub(text, 0, SHORT_ID_N);
    l->cells[i] = text;
    width = terminal_text_width(text);
    c->empty &= text.n == 0;
    c->max = larger(c->max, width);
    c->min = larger(c->min, time.n > 0 ? width : smaller(width, TEXT_WIDTH_MIN));
    c->min = larger(c->min, smaller(terminal_word_width(text), WORD_WIDTH_MAX));
}

/* ---- Layout ---- */

/* Gives each column of the row its minimum width, and divides the remaining space so that the
 * narrowest columns grow first. Returns false if the minimum widths do not fit. */
static bool assign_widths(struct layout *l)
{
    size_t used = 0;

    for (size_t k = 0; k < l->table->columns_n; k++) {
        struct column *c = &l->columns[k];

        c->width = smaller(c->min, l->width);
        if (c->place == IN_ROW)
            used += c->width + (k > 0 ? GAP : 0);
    }
    for (; used < l->width; used++) {
        struct column *narrowest = NULL;

        for (struct column *c = l->columns; c < l->columns + l->table->columns_n; c++) {
            if (c->place == IN_ROW && c->width < c->max &&
                (narrowest == NULL || c->width < narrowest->width))
                narrowest = c;
        }
        if (narrowest == NULL)
            break;
        narrowest->width++;
    }
    return used <= l->width;
}

static bool is_too_tall(const struct layout *l, const struct column *c)
{
    return c->width < l->width / 3 && c->max > CELL_LINES_MAX * c->width;
}

/* Returns the next column to move below the row, or NULL if the layout is finished. Empty columns
 * go first, because they print nothing there. The widest column of long text is next, and then
 * the rightmost column. The first column identifies the row, so it always stays. */
static struct column *column_to_move(struct layout *l)
{
    bool fits = assign_widths(l);
    struct column *found = NULL;

    for (size_t k = 1; k < l->table->columns_n; k++) {
        struct column *c = &l->columns[k];

        if (c->place != IN_ROW || (fits && !is_too_tall(l, c)))
            continue;
        if (c->empty)
            return c;
        if (found == NULL || c->max >= found->max || found->max < LONG_TEXT_WIDTH)
            found = c;
    }
    return found;
}

static void lay_out(struct layout *l)
{
    const struct table *t = l->table;
    struct column *c;

    for (size_t k = 0; k < t->columns_n; k++) {
        size_t width = terminal_text_width(str_from(t->columns[k]));
        bool hidden = k > 0 && t->kinds[k] == TABLE_INTERNAL && !extended;

        l->columns[k] = (struct column){
            .place = hidden ? HIDDEN : IN_ROW, .empty = true, .min = width, .max = width};
        for (size_t i = k; i < t->n; i += t->columns_n)
            measure_cell(l, i, k);
    }
    while ((c = column_to_move(l)) != NULL)
        c->place = BELOW_ROW;
}

/* ---- Printing ---- */

static const char *color_start(enum cli_color color)
{
    return color != CLI_PLAIN ? cli_color(color) : "";
}

static const char *color_end(enum cli_color color)
{
    return color != CLI_PLAIN ? cli_color(CLI_PLAIN) : "";
}

/* Prints the next line of a row and removes it from `texts`. `cells` is NULL for the headings.
 * Returns whether the row has more lines. */
static bool print_row_line(const struct layout *l, struct str *texts,
                           const struct table_cell *cells, FILE *out)
{
    size_t padding = 0;
    bool more = false;

    for (size_t k = 0; k < l->table->columns_n; k++) {
        enum cli_color color = cells != NULL ? cells[k].color : CLI_BOLD;
        struct str line;

        if (l->columns[k].place != IN_ROW)
            continue;
        line = terminal_next_line(&texts[k], l->columns[k].width);
        if (line.n > 0) {
            (void)fprintf(out, "%*s%s" STR_FMT "%s", (int)padding, "", color_start(color),
                          STR_ARG(line), color_end(color));
            padding = 0;
        }
        padding += l->columns[k].width + GAP - terminal_text_width(line);
        more |= texts[k].n > 0;
    }
    (void)fputc('\n', out);
    return more;
}

static void print_row(const struct layout *l, struct str *texts, const struct table_cell *cells,
                      FILE *out)
{
    while (print_row_line(l, texts, cells, out))
        ;
    for (size_t k = 0; cells != NULL && k < l->table->columns_n; k++) {
        struct buf b CLEARED = BUF_EMPTY;

        if (l->columns[k].place != BELOW_ROW || texts[k].n == 0)
            continue;
        buf_add_fmt(&b, "%s: " STR_FMT, l->table->columns[k], STR_ARG(texts[k]));
        (void)fprintf(out, "%*s", BELOW_INDENT, "");
        terminal_print_wrapped(out, buf_str(&b), BELOW_INDENT, BELOW_WRAP_INDENT, l->width);
    }
}

void table_print_fitted(const struct table *t, size_t width, FILE *out)
{
    struct arena *a = arena_new(0);
    struct str *headings = ARENA_ARRAY(a, struct str, t->columns_n);
    struct layout l = {.table = t,
                       .width = width,
                       .columns = ARENA_ARRAY(a, struct column, t->columns_n),
                       .cells = ARENA_ARRAY(a, struct str, t->n + 1),
                       .arena = a};

    lay_out(&l);
    for (size_t k = 0; k < t->columns_n; k++)
        headings[k] = str_from(t->columns[k]);
    print_row(&l, headings, NULL, out);
    for (size_t i = 0; i < t->n; i += t->columns_n)
        print_row(&l, &l.cells[i], &t->v[i], out);
    arena_free(a);
}
