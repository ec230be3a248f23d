#include "common/cli/backtest/html/html.h"

#include "common/base/arrays.h"
#include "common/base/text/time_text.h"
#include "common/cli/lib/time_args.h"
#include "common/core/template/template.h"
#include "common/io/sys/files.h"
#include "global/core/views/report/wake_ups.h"

#include <inttypes.h>

#define OPEN_ROWS 8
#define HTML_ROWS_MAX 500 /* More than the days of the longest period. */

/* ccache notices a change to an embedded file only because this comment mentions __TIME__. */
static const unsigned char report_tmpl[] = {
#embed "report.tmpl" suffix(, )
    0};

struct dict {
    struct tv_entry *v;
    size_t n, cap;
};

static void put(struct arena *a, struct dict *d, const char *key, struct tv value)
{
    *ARENA_PUSH(a, d) = (struct tv_entry){arena_str(a, str_from(key)), value};
}

static struct tv finish(struct dict *d)
{
    return (struct tv){.type = TVT_DICT, .map = {d->v, d->n > 0 ? tv_map_sort(d->v, d->n) : 0}};
}

static int64_t integer(const struct json_view *v)
{
    int64_t n;

    return v != NULL && json_view_i64(v, &n) ? n : 0;
}

static struct str with_commas(struct arena *a, int64_t n)
{
    if (n < 1000)
        return arena_fmt(a, "%" PRId64, n);
    return arena_fmt(a, "%s,%03" PRId64, with_commas(a, n / 1000).p, n % 1000);
}

static struct tv convert_number(struct arena *a, int64_t n)
{
    struct dict d = {0};

    put(a, &d, "n", tv_int(n));
    put(a, &d, "text", tv_str(with_commas(a, n)));
    put(a, &d, "s", tv_str(n == 1 ? STR_EMPTY : STR("s")));
    return finish(&d);
}

/* Returns a round number whose half is also round. */
static int64_t axis_top(int64_t highest)
{
    int64_t step = 2;

    for (int64_t unit = 10; highest > 2 * unit; unit *= 10)
        step = highest > 10 * unit ? 2 * unit : unit;
    return max_i64((highest + step - 1) / step, 1) * step;
}

static struct tv convert(struct arena *a, const struct json_view *v);

static struct tv convert_list(struct arena *a, const struct json_view *list)
{
    size_t n = list->n < HTML_ROWS_MAX ? list->n : HTML_ROWS_MAX;
    size_t open_n = n < OPEN_ROWS ? n : OPEN_ROWS;
    struct tv *rows = ARENA_ARRAY(a, struct tv, n);
    struct dict d = {0};
    int64_t highest = 0;

    for (size_t i = 0; i < n; i++) {
        const struct json_view *pages = json_view_find(&list->v[i], STR("pages"));

        rows[i] = convert(a, &list->v[i]);
        highest = max_i64(highest, integer(pages != NULL ? pages : &list->v[i]));
    }
    put(a, &d, "all", tv_list(TVT_LIST, rows, n));
    put(a, &d, "open", tv_list(TVT_LIST, rows, open_n));
    put(a, &d, "folded", tv_list(TVT_LIST, rows + open_n, n - open_n));
    put(a, &d, "omitted", convert_number(a, (int64_t)(list->n - n)));
    put(a, &d, "top", convert_number(a, axis_top(highest)));
    put(a, &d, "half", convert_number(a, axis_top(highest) / 2));
    if (n > 0)
        put(a, &d, "last", rows[n - 1]);
    return finish(&d);
}

/* Templates cannot calculate, so numbers and lists become the objects that report.tmpl describes.
 */
static struct tv convert(struct arena *a, const struct json_view *v)
{
    struct dict d = {0};

    switch (v->kind) {
    case JSON_NUMBER:
        return convert_number(a, integer(v));
    case JSON_STRING:
        return tv_str(v->text);
    case JSON_ARRAY:
        return convert_list(a, v);
    case JSON_OBJECT:
        JSON_VIEW_EACH (v, member) {
            struct tv value = convert(a, member);

            *ARENA_PUSH(a, &d) = (struct tv_entry){member->key, value};
        }
        return finish(&d);
    default:
        return tv_bool(v->kind == JSON_BOOL && v->truth);
    }
}

static int64_t local_day(struct str zone, int64_t wall_ms)
{
    return (wall_ms + zoneinfo_offset_s(zone, wall_ms, cli_zones()) * MS_PER_S) / MS_PER_DAY;
}

/* Returns the set of dates for which some data is missing. */
static struct tv find_gap_dates(struct arena *a, const struct json_view *report)
{
    const struct json_view *gaps = json_view_find(report, STR("gaps"));
    struct str zone = json_view_text(report, "time_zone");
    struct dict d = {0};

    JSON_VIEW_EACH (gaps, gap) {
        int64_t start_ms, end_ms;

        if (time_parse(json_view_text(gap, "start"), &start_ms, NULL) < 0 ||
            time_parse(json_view_text(gap, "end"), &end_ms, NULL) < 0)
            continue;
        for (int64_t day = local_day(zone, start_ms); day <= local_day(zone, end_ms - 1); day++)
            put(a, &d, arena_fmt(a, "%.10s", time_rfc3339_ms(a, day * MS_PER_DAY).p).p,
                tv_bool(true));
    }
    return finish(&d);
}

static void put_unpaged(struct arena *a, struct dict *d, struct json_view list,
                        size_t nonpaging_rows)
{
    list.n -= nonpaging_rows;
    put(a, d, "missed", convert_list(a, &list));
    if (nonpaging_rows == 0)
        return;
    list.v += list.n;
    list.n = nonpaging_rows;
    put(a, d, "nonpaging", convert_list(a, &list));
}

int backtest_html_write(const char *path, const struct json_view *report, size_t nonpaging_rows,
                        struct err *err)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct template_env env = {.zones = cli_template_zones()};
    struct template_set *set = template_set_new();
    struct dict data = {0};
    struct str html;
    int rc;

    put(a, &data, "report", convert(a, report));
    put_unpaged(a, &data, *json_view_find(report, STR("unpaged")), nonpaging_rows);
    put(a, &data, "gap_dates", find_gap_dates(a, report));
    put(a, &data, "night_from", tv_int(NIGHT_FROM_H));
    put(a, &data, "night_until", tv_int(NIGHT_UNTIL_H));
    rc = template_execute(set, TEMPLATE_HTML, str_from((const char *)report_tmpl), finish(&data),
                          &env, a, &html, err);
    template_set_free(set);
    if (rc == 0)
        rc = file_write_atomic(path, html, 0644, err);
    return rc < 0 ? err_wrap(err, "cannot write the HTML report") : 0;
}
