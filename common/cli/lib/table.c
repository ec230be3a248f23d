#include "common/cli/lib/table.h"

#include "common/base/text/printable.h"
#include "common/base/utf8.h"
#include "common/base/vec.h"
#include "common/cli/lib/terminal.h"

#include <assert.h>

void table_init(struct table *t, const char *const *columns, size_t columns_n)
{
    *t = (struct table){
        .columns = columns, .kinds = xcalloc(columns_n, sizeof(*t->kinds)), .columns_n = columns_n};
}

void table_clear(struct table *t)
{
    VEC_EACH (t, struct table_cell, cell)
        free(cell->text);
    VEC_CLEAR(t);
    free(t->kinds);
    t->kinds = NULL;
}

void table_add_clean(struct buf *b, struct str s)
{
    printable_add(b, s);
}

void table_print_clean(const char *before, struct str line)
{
    struct buf clean CLEARED = BUF_EMPTY;

    table_add_clean(&clean, line);
    printf("%s" STR_FMT "\n", before, STR_ARG(buf_str(&clean)));
}

void table_vprint_clean(FILE *out, const char *fmt, va_list ap)
{
    struct buf text CLEARED = BUF_EMPTY, clean CLEARED = BUF_EMPTY;

    buf_add_vfmt(&text, fmt, ap);
    for (size_t from = 0, to = 0; to <= text.n; to++) {
        if (to < text.n && text.p[to] != '\n' && text.p[to] != '\t')
            continue;
        table_add_clean(&clean, str_sub(buf_str(&text), from, to));
        buf_add_str(&clean, str_sub(buf_str(&text), to, to + 1));
        from = to + 1;
    }
    (void)fwrite(clean.p, 1, clean.n, out);
}

void table_print_line(FILE *out, const char *fmt, ...)
{
    struct buf text CLEARED = BUF_EMPTY, clean CLEARED = BUF_EMPTY;
    va_list ap;

    va_start(ap, fmt);
    buf_add_vfmt(&text, fmt, ap);
    va_end(ap);
    table_add_clean(&clean, buf_str(&text));
    (void)fprintf(out, "%s\n", clean.p);
}

void table_add_colored(struct table *t, struct str cell, enum cli_color color)
{
    struct table_cell *c = VEC_PUSH(t);
    struct buf clean CLEARED = BUF_EMPTY;

    table_add_clean(&clean, cell);
    *c = (struct table_cell){.text = xstrndup(clean.p, clean.n), .color = color};
}

void table_add(struct table *t, struct str cell)
{
    table_add_colored(t, cell, CLI_PLAIN);
}

size_t table_width(const char *text)
{
    size_t n = 0;

    for (; *text != '\0'; text++)
        n += ((unsigned char)*text & 0xc0) != 0x80;
    return n;
}

static void print_cell(FILE *out, const char *text, size_t width, bool last)
{
    fputs(text, out);
    if (last)
        return;
    for (size_t n = table_width(text); n < width + 2; n++)
        fputc(' ', out);
}

static void print_unchanged(const struct table *t, FILE *out)
{
    size_t *widths = xcalloc(t->columns_n, sizeof(*widths));

    for (size_t i = 0; i < t->columns_n; i++)
        widths[i] = table_width(t->columns[i]);
    for (size_t i = 0; i < t->n; i++) {
        size_t width = table_width(t->v[i].text), column = i % t->columns_n;

        if (width > widths[column])
            widths[column] = width;
    }
    for (size_t i = 0; i < t->columns_n; i++)
        print_cell(out, t->columns[i], widths[i], i + 1 == t->columns_n);
    fputc('\n', out);
    for (size_t i = 0; i < t->n; i++) {
        bool last = (i + 1) % t->columns_n == 0;

        print_cell(out, t->v[i].text, widths[i % t->columns_n], last);
        if (last)
            fputc('\n', out);
    }
    free(widths);
}

void table_print(const struct table *t, FILE *out)
{
    size_t width = terminal_width(out);

    assert(t->n % t->columns_n == 0);
    if (width > 0)
        table_print_fitted(t, width, out);
    else
        print_unchanged(t, out);
}
