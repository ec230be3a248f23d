#include "global/core/views/report/csv.h"

#include "common/base/utf8.h"

/* Spreadsheets may refer to columns by position, so new columns go at the end. */
#define MESSAGES " messages night_messages paged_incidents night_incidents"
#define TOTALS \
    "incidents high_urgency low_urgency acknowledged resolved escalated pages night_pages " \
    "wakeups time_to_acknowledge.median time_to_acknowledge.p90 time_to_resolve.median " \
    "time_to_resolve.p90" MESSAGES " attached"

static const struct csv_table {
    const char *name;
    const char *columns;
} tables[] = {
    {"summary", "team since until complete " TOTALS},
    {"series", "start " TOTALS},
    {"teams", "team " TOTALS},
    {"people", "user time_zone pages night_pages wakeups acknowledged on_call_hours" MESSAGES},
    {"alerts", "name team incidents pages night_pages wakeups" MESSAGES " flaps"},
};

static const struct csv_table *find_table(struct str name)
{
    for (size_t n = 0; n < ARRAY_SIZE(tables); n++) {
        if (str_eq_c(name, tables[n].name))
            return &tables[n];
    }
    return NULL;
}

bool report_csv_has_table(struct str name)
{
    return find_table(name) != NULL;
}

/* ---- cells ---- */

/* Spreadsheets in East Asian locales also accept the full-width forms. */
static bool starts_formula(uint32_t rune)
{
    if (rune > 0xff00 && rune < 0xff5f)
        rune -= 0xff00 - ' ';
    return rune == '=' || rune == '+' || rune == '-' || rune == '@';
}

/* Returns whether a spreadsheet may skip the character at the start of a cell. */
static bool is_skipped(uint32_t rune)
{
    return rune == ' ' || rune == '"' || rune == 0xa0 || (rune >= 0x2000 && rune <= 0x202f) ||
           rune == 0x3000 || rune == 0xfeff;
}

/* A spreadsheet that expects another delimiter ignores the quotes, so a cell can also start after
 * any delimiter in the text. */
void csv_add_text(struct buf *b, struct str text)
{
    bool at_start = true;

    buf_add_char(b, '"');
    while (text.n > 0) {
        uint32_t rune;

        text = str_sub(text, utf8_decode(text, &rune), text.n);
        if (rune < ' ' || (rune >= 0x7f && rune < 0xa0))
            rune = ' ';
        if (at_start && starts_formula(rune))
            buf_add_char(b, '\'');
        if (rune == '"')
            buf_add_char(b, '"');
        utf8_encode(b, rune);
        at_start = rune == ',' || rune == ';' || (at_start && is_skipped(rune));
    }
    buf_add_char(b, '"');
}

const struct json_view *report_field(const struct json_view *o, struct str path)
{
    struct str key;

    while (o != NULL && str_split(&path, '.', &key))
        o = json_view_find(o, key);
    return o;
}

static void add_value(struct buf *b, const struct json_view *v)
{
    if (json_view_is(v, JSON_STRING))
        csv_add_text(b, v->text);
    else if (json_view_is(v, JSON_NUMBER))
        buf_add_str(b, v->text);
    else if (json_view_is(v, JSON_BOOL))
        buf_add_str(b, v->truth ? STR("true") : STR("false"));
}

/* ---- rows ---- */

static void add_header(struct buf *b, const struct csv_table *t)
{
    struct str column;

    for (struct str rest = str_from(t->columns); str_split(&rest, ' ', &column);) {
        size_t dot = str_find_char(column, '.');

        buf_add_str(b, str_sub(column, 0, dot));
        if (dot < column.n)
            buf_add_fmt(b, "_" STR_FMT "_seconds", STR_ARG(str_sub(column, dot + 1, column.n)));
        buf_add_str(b, rest.p != NULL ? STR(",") : STR("\r\n"));
    }
}

/* Takes the columns that `row` lacks from `defaults`, which may be NULL. */
static void add_row(struct buf *b, const struct csv_table *t, const struct json_view *row,
                    const struct json_view *defaults)
{
    struct str column;

    for (struct str rest = str_from(t->columns); str_split(&rest, ' ', &column);) {
        const struct json_view *v = report_field(row, column);

        add_value(b, v != NULL ? v : report_field(defaults, column));
        buf_add_str(b, rest.p != NULL ? STR(",") : STR("\r\n"));
    }
}

void report_csv_write(struct buf *b, const struct json_view *report, struct str table)
{
    const struct csv_table *t = find_table(table);
    const struct json_view *rows = json_view_find(report, table);

    if (t == NULL)
        return;
    add_header(b, t);
    if (json_view_is(rows, JSON_OBJECT)) {
        add_row(b, t, rows, report);
        return;
    }
    JSON_VIEW_EACH (rows, row)
        add_row(b, t, row, NULL);
}
