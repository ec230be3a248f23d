#include "common/cli/backtest/input/csv.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json_arena_tree.h"
#include "common/base/text/text_encoding.h"
#include "common/base/text/time_text.h"
#include "common/cli/backtest/input/csv_rows.h"
#include "common/cli/backtest/input/csv_times.h"
#include "common/cli/lib/time_args.h"

#define TITLE_LINES_MAX 50
#define HEADER_BYTES_MAX KIB(64)
#define NO_COLUMN SIZE_MAX
/* From this value on, start_s is a Unix time instead of an offset. */
#define UNIX_TIME_MIN_MS (1000000000 * MS_PER_S)
/* The period continues this long after the start of a row without an end, so that it can page. */
#define OPEN_ROW_MS MS_PER_H

struct reader {
    struct trace *trace;
    const struct input_options *options;
    struct arena *arena, *row_arena;
    struct csv_row header;
    struct csv_cursor body;
    size_t start, end, record, site, labels; /* Columns. */
    bool has_seconds, is_saved, assumed_critical;
    struct csv_style style;
    size_t rows, instant_rows;
    int64_t first_ms, last_ms; /* The extent of the rows. */
    int64_t origin_wall_ms;    /* The time of second 0. */
};

/* ---- The header ---- */

/* Converts a title such as "Alert Name" or "Start (s)". Other titles are label names as written. */
static struct str column_name(struct str title)
{
    static const char *const names[][2] = {
        {"start", "start"},       {"starttime", "start"},     {"startsat", "start"},
        {"end", "end"},           {"endtime", "end"},         {"endsat", "end"},
        {"starts", "start_s"},    {"ends", "end_s"},          {"record", "record"},
        {"labels", "labels"},     {"alertname", "alertname"}, {"site", "site"},
        {"instance", "instance"}, {"severity", "severity"},   {"job", "job"},
        {"team", "team"},         {"service", "service"},     {"namespace", "namespace"},
        {"cluster", "cluster"}};
    struct buf key CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < title.n; i++) {
        if (strchr(" _-()", title.p[i]) == NULL)
            buf_add_char(&key, ascii_lower(title.p[i]));
    }
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        if (str_eq_c(buf_str(&key), names[i][0]))
            return str_from(names[i][1]);
    }
    return title;
}

static size_t find_column(const struct reader *r, const char *name)
{
    for (size_t i = 0; i < r->header.n; i++) {
        if (str_eq_c(r->header.cells[i], name))
            return i;
    }
    return NO_COLUMN;
}

static bool find_columns(struct reader *r)
{
    for (size_t i = 0; i < r->header.n; i++)
        r->header.cells[i] = column_name(r->header.cells[i]);
    r->has_seconds = find_column(r, "start_s") != NO_COLUMN;
    r->start = find_column(r, r->has_seconds ? "start_s" : "start");
    r->end = find_column(r, r->has_seconds ? "end_s" : "end");
    r->record = find_column(r, "record");
    r->site = find_column(r, "site");
    r->labels = find_column(r, "labels");
    r->is_saved = r->record != NO_COLUMN && r->labels != NO_COLUMN;
    return r->start != NO_COLUMN && r->end != NO_COLUMN;
}

static int check_header(const struct reader *r, struct err *err)
{
    for (size_t i = 0; i < r->header.n; i++) {
        struct str name = r->header.cells[i];

        if (str_find_char(name, '\0') < name.n)
            return err_set(err, -EINVAL, "the name of column %zu contains a NUL byte", i + 1);
        if (name.n > 0 && str_is_among(name, r->header.cells, i))
            return err_set(err, -EINVAL, "column %zu has the same name as an earlier column",
                           i + 1);
    }
    if (!r->is_saved && find_column(r, "alertname") == NO_COLUMN)
        return err_set(err, -EINVAL, "the header has no alertname column");
    return 0;
}

/* Finds the header and its delimiter. Titles and Excel's "sep=" line can come before it. */
static int read_header(struct reader *r, struct str text, struct err *err)
{
    for (int line = 1; line <= TITLE_LINES_MAX; line++) {
        struct str candidate = str_sub(text, 0, HEADER_BYTES_MAX);

        candidate.n = str_find_any(candidate, 0, "\r\n");
        text = str_sub(text, candidate.n, text.n);
        str_consume(&text, '\r');
        str_consume(&text, '\n');
        for (const char *delimiter = ",;\t|"; *delimiter != '\0'; delimiter++) {
            struct csv_cursor c = {.rest = candidate, .delimiter = *delimiter};
            int rc = csv_read_row(&c, r->arena, &r->header, err);

            if (!find_columns(r))
                continue;
            r->body = (struct csv_cursor){text, *delimiter, line};
            return rc < 0 || check_header(r, err) < 0 ? err_wrap(err, "line %d", line) : 0;
        }
    }
    return err_set(err, -EINVAL,
                   "no header row found; expected the columns start, end and alertname, or "
                   "start_s, end_s and alertname");
}

/* ---- Rows ---- */

static int visit_rows(struct reader *r,
                      int (*visit)(struct reader *, const struct csv_row *, struct err *),
                      struct err *err)
{
    struct csv_cursor c = r->body;
    struct csv_row row;

    while (c.rest.n > 0) {
        arena_reset(r->row_arena);
        if (csv_read_row(&c, r->row_arena, &row, err) < 0)
            return err_wrap(err, "line %d", row.line);
        if (row.n == 0 || (row.n == 1 && str_starts(row.cells[0], STR("#"))))
            continue;
        if (visit(r, &row, err) < 0)
            return err_wrap(err, "line %d", row.line);
    }
    return 0;
}

static int learn_style(struct reader *r, const struct csv_row *row, struct err *err)
{
    void (*learn)(struct csv_style *, struct str) =
        r->has_seconds ? csv_learn_seconds : csv_learn_date;

    learn(&r->style, csv_cell(row, r->start));
    learn(&r->style, csv_cell(row, r->end));
    if (++r->rows > TRACE_FIRINGS_MAX)
        return err_set(err, -E2BIG, "too many rows (maximum %d); split the file",
                       TRACE_FIRINGS_MAX);
    return 0;
}

static int read_time(const struct reader *r, const struct csv_row *row, size_t column,
                     int64_t *ret_ms, struct err *err)
{
    struct str cell = csv_cell(row, column);
    int rc = r->has_seconds ? csv_parse_seconds(&r->style, cell, ret_ms, err)
                            : csv_parse_date(&r->style, cell, r->options->zone, ret_ms, err);

    if (rc < 0)
        return err_wrap(err, STR_FMT, STR_ARG(r->header.cells[column]));
    *ret_ms += r->origin_wall_ms;
    return 0;
}

static int read_times(const struct reader *r, const struct csv_row *row, struct trace_firing *ret,
                      struct err *err)
{
    *ret = (struct trace_firing){.end_wall_ms = TIME_NEVER};
    if (read_time(r, row, r->start, &ret->start_wall_ms, err) < 0)
        return -EINVAL;
    if (csv_cell(row, r->end).n > 0 && read_time(r, row, r->end, &ret->end_wall_ms, err) < 0)
        return -EINVAL;
    if (ret->end_wall_ms < ret->start_wall_ms)
        return err_set(err, -EINVAL, "the end is before the start");
    return 0;
}

static int extend_period(struct reader *r, const struct csv_row *row, struct err *err)
{
    struct trace_firing f;

    if (read_times(r, row, &f, err) < 0)
        return -EINVAL;
    if (f.end_wall_ms == TIME_NEVER) /* A saved trace has a record for its period. */
        f.end_wall_ms = f.start_wall_ms + (r->is_saved ? 1 : OPEN_ROW_MS);
    r->first_ms = min_i64(r->first_ms, f.start_wall_ms);
    r->last_ms = max_i64(r->last_ms, f.end_wall_ms);
    return 0;
}

static int add_firing(struct reader *r, const struct csv_row *row, struct labels labels,
                      struct err *err)
{
    struct trace_firing f;
    struct str site;

    if (read_times(r, row, &f, err) < 0)
        return -EINVAL;
    if (f.start_wall_ms == f.end_wall_ms) {
        r->instant_rows++;
        return 0;
    }
    labels = input_apply_options(r->options, r->row_arena, labels, &site);
    if (labels.n == 0)
        return err_set(err, -EINVAL, "the alert has no labels");
    if (r->is_saved && r->options->site_label == NULL && !r->options->is_hub)
        site = csv_cell(row, r->site);
    if (!r->is_saved && labels_get(labels, STR("severity")).n == 0) {
        labels = labels_with(r->row_arena, labels, STR("severity"), STR("critical"));
        r->assumed_critical = true;
    }
    return trace_add(r->trace, site, labels, f.start_wall_ms, f.end_wall_ms, err);
}

static int add_table_row(struct reader *r, const struct csv_row *row, struct err *err)
{
    struct label *v = ARENA_ARRAY(r->row_arena, struct label, row->n);
    struct labels labels = {.v = v};

    for (size_t i = 0; i < row->n; i++) {
        if (i == r->start || i == r->end || row->cells[i].n == 0)
            continue;
        if (csv_cell(&r->header, i).n == 0)
            return err_set(err, -EINVAL,
                           "column %zu has a value but no name; name it in the header, or quote "
                           "the cell that contains the delimiter",
                           i + 1);
        v[labels.n++] = (struct label){r->header.cells[i], row->cells[i]};
    }
    labels.n = labels_sort(v, labels.n);
    if (labels_get(labels, STR("alertname")).n == 0)
        return err_set(err, -EINVAL, "alertname is empty");
    return add_firing(r, row, labels, err);
}

static int read_saved_labels(struct str cell, struct arena *a, struct labels *ret, struct err *err)
{
    const struct json_view *object;
    struct label *v;

    if (json_view_parse_object(cell, a, &object, err) < 0)
        return -EINVAL;
    if (object->n > TRACE_LABELS_MAX)
        return err_set(err, -E2BIG, "too many labels (maximum %d)", TRACE_LABELS_MAX);
    v = ARENA_ARRAY(a, struct label, object->n);
    for (size_t i = 0; i < object->n; i++) {
        if (object->v[i].kind != JSON_STRING || object->v[i].key.n == 0)
            return err_set(err, -EINVAL, "each label needs a name and a value in quotes");
        v[i] = (struct label){object->v[i].key, object->v[i].text};
    }
    *ret = (struct labels){v, labels_sort(v, object->n)};
    return 0;
}

static int add_saved_row(struct reader *r, const struct csv_row *row, struct err *err)
{
    struct str record = csv_cell(row, r->record);
    struct labels labels = {0};
    struct trace_firing times;

    if (read_saved_labels(csv_cell(row, r->labels), r->row_arena, &labels, err) < 0)
        return err_wrap(err, "labels");
    if (str_eq_c(record, "firing"))
        return add_firing(r, row, labels, err);
    if (read_times(r, row, &times, err) < 0)
        return -EINVAL;
    if (str_eq_c(record, "note"))
        trace_add_note(r->trace, STR_FMT, STR_ARG(labels_get(labels, STR("text"))));
    else if (str_eq_c(record, "gap"))
        trace_add_gap(r->trace, (struct trace_gap){times.start_wall_ms, times.end_wall_ms,
                                                   labels_get(labels, STR("source"))});
    else if (!str_eq_c(record, "period"))
        return err_set(err, -EINVAL, "record must be period, note, gap or firing");
    return 0;
}

/* ---- The period ---- */

/* By default, second 0 is the latest midnight that puts all rows in the past. */
static int choose_origin(struct reader *r, struct err *err)
{
    const struct input_options *o = r->options;
    struct time_context c = {
        .zone = o->zone, .past = true, .now_wall_ms = o->now_wall_ms - r->last_ms};
    bool has_dates = !r->has_seconds || r->first_ms >= UNIX_TIME_MIN_MS;
    struct go_time midnight;

    if (has_dates && o->start_wall_ms != 0)
        return err_set(err, -EINVAL,
                       "--start cannot be used, because the rows have dates; use "
                       "--since to select a period");
    r->origin_wall_ms = o->start_wall_ms;
    if (has_dates || o->start_wall_ms != 0)
        return 0;
    if (time_arg(&c, STR("00:00"), &midnight, err) < 0)
        return -EINVAL;
    r->origin_wall_ms = time_wall_ms(midnight);
    trace_add_note(r->trace, "The file has no dates, so its seconds count from a recent midnight. "
                             "Use --start to get the real nights and shifts.");
    return 0;
}

static int set_period(struct reader *r, struct err *err)
{
    const struct input_options *o = r->options;
    int64_t first_ms = r->origin_wall_ms + r->first_ms, last_ms = r->origin_wall_ms + r->last_ms;
    int64_t until_ms = o->until_wall_ms != 0 ? o->until_wall_ms : last_ms;

    if (trace_set_period(r->trace, max_i64(first_ms, o->since_wall_ms), until_ms, err) < 0)
        return err_wrap(err, "the rows are from %s to %s", time_rfc3339_ms(r->arena, first_ms).p,
                        time_rfc3339_ms(r->arena, last_ms).p);
    return 0;
}

int trace_read_csv(struct trace *t, struct str bytes, const struct input_options *o,
                   struct err *err)
{
    struct arena *arena CLEARED_ARENA = arena_new(0), *row_arena CLEARED_ARENA = arena_new(0);
    struct reader r = {
        .trace = t, .options = o, .arena = arena, .row_arena = row_arena, .first_ms = INT64_MAX};
    struct str text;
    int line;

    if (str_starts(bytes, STR("PK\x03\x04")) || str_starts(bytes, STR("\xd0\xcf\x11\xe0")))
        return err_set(err, -EINVAL, "this is a workbook or an archive; save the table as CSV");
    if (text_file_decode(bytes, arena, &text, &line, err) < 0)
        return err_wrap(err, "line %d", line);
    if (read_header(&r, text, err) < 0 || visit_rows(&r, learn_style, err) < 0)
        return err->code;
    if (r.rows == 0)
        return err_set(err, -ENODATA, "the file has no rows below its header");
    if (visit_rows(&r, extend_period, err) < 0 || choose_origin(&r, err) < 0)
        return err->code;
    if (set_period(&r, err) < 0 ||
        visit_rows(&r, r.is_saved ? add_saved_row : add_table_row, err) < 0)
        return err->code;
    if (r.assumed_critical)
        trace_add_note(t, "Rows without a severity count as critical.");
    if (r.instant_rows > 0)
        trace_add_note(t, "Rows whose end equals their start are left out (%zu of %zu).",
                       r.instant_rows, r.rows);
    return 0;
}
