#include "global/core/views/report/response.h"

#include "common/base/vec.h"
#include "global/core/config/local_time.h"
#include "global/core/views/report/csv.h"

static void put_durations(struct json_writer *w, const struct report_row *row)
{
    static const char *const keys[REPORT_DURATIONS] = {"time_to_acknowledge", "time_to_resolve"};

    for (size_t d = 0; d < REPORT_DURATIONS; d++) {
        const struct percentiles *p = &row->durations[d];

        json_key_object(w, keys[d]);
        json_put_u64(w, "count", p->count);
        if (p->count > 0) {
            JSON_PUT(w, KV("median", p->median_s), KV("p90", p->p90_s));
        } else {
            json_put_raw(w, "median", STR("null"));
            json_put_raw(w, "p90", STR("null"));
        }
        json_close_object(w);
    }
}

static void put_paging(struct json_writer *w, const struct report_row *row)
{
    JSON_PUT(w, KV("pages", row->pages), KV("night_pages", row->night_pages),
             KV("wakeups", row->wake_ups), KV("messages", row->messages),
             KV("night_messages", row->night_messages), KV("paged_incidents", row->paged_incidents),
             KV("night_incidents", row->night_incidents));
}

static void put_totals(struct json_writer *w, const struct report_row *row)
{
    JSON_PUT(w, KV("incidents", row->incidents),
             KV("high_urgency", row->incidents - row->low_urgency),
             KV("low_urgency", row->low_urgency),
             KV("acknowledged", row->durations[TIME_TO_ACKNOWLEDGE].count),
             KV("resolved", row->durations[TIME_TO_RESOLVE].count), KV("escalated", row->escalated),
             KV("attached", row->attached));
    put_paging(w, row);
    put_durations(w, row);
}

static int by_start(const void *pa, const void *pb)
{
    const struct report_gap *a = pa, *b = pb;

    if (a->from_wall_ms != b->from_wall_ms)
        return a->from_wall_ms < b->from_wall_ms ? -1 : 1;
    return str_cmp(a->text, b->text);
}

static void put_gaps(struct json_writer *w, struct report_request *r)
{
    if (r->gaps.n > 0)
        qsort(r->gaps.v, r->gaps.n, sizeof(*r->gaps.v), by_start);
    json_put_bool(w, "complete", r->gaps.n == 0);
    json_key_array(w, "gaps");
    for (size_t n = 0; n < r->gaps.n && n < REPORT_GAPS_MAX; n++) {
        const struct report_gap *gap = &r->gaps.v[n];

        JSON_OBJECT(w, KV("kind", gap->kind), KV("text", gap->text),
                    KV_TIME("from", gap->from_wall_ms), KV_TIME("until", gap->until_wall_ms));
    }
    json_close_array(w);
}

static void put_people(struct json_writer *w, const struct report_rows *people)
{
    json_key_array(w, "people");
    VEC_EACH (people, const struct report_row, row) {
        int64_t hundredths = (row->on_call_ms * 100 + MS_PER_H / 2) / MS_PER_H;

        json_open_object(w);
        JSON_PUT(w, KV("user", row->name),
                 KV("time_zone", row->time_zone.n > 0 ? row->time_zone : STR("UTC")),
                 KV("acknowledged", row->acknowledged));
        put_paging(w, row);
        json_key(w, "on_call_hours");
        json_add_double(w, (double)hundredths / 100);
        json_close_object(w);
    }
    json_close_array(w);
}

static void put_alerts(struct json_writer *w, const struct report_rows *alerts)
{
    json_key_array(w, "alerts");
    for (size_t n = 0; n < alerts->n && n < REPORT_ALERTS_MAX; n++) {
        const struct report_row *row = &alerts->v[n];

        json_open_object(w);
        JSON_PUT(w, KV("name", row->name), KV("team", row->team), KV("incidents", row->incidents),
                 KV("flaps", row->flaps));
        put_paging(w, row);
        json_close_object(w);
    }
    json_close_array(w);
    json_put_u64(w, "alerts_total", alerts->n);
}

static void put_report(struct json_writer *w, struct report_request *r,
                       const struct report_figures *f, struct interval_zones zones)
{
    JSON_PUT(w, KV("v", 1), KV("team", r->team->name), KV_TIME("since", r->since_wall_ms),
             KV_TIME("until", r->until_wall_ms), KV("time_zone", r->time_zone));
    put_gaps(w, r);
    json_key_object(w, "summary");
    put_totals(w, &f->summary);
    json_close_object(w);
    JSON_PUT(w, KV("bucket", f->bucket));
    json_key_array(w, "series");
    VEC_EACH (&f->series, const struct report_row, row) {
        json_open_object(w);
        json_put_str(w, "start", zone_rfc3339(r->arena, r->time_zone, row->start_wall_ms, zones));
        put_totals(w, row);
        json_close_object(w);
    }
    json_close_array(w);
    json_key_array(w, "teams");
    VEC_EACH (&f->teams, const struct report_row, row) {
        json_open_object(w);
        json_put_str(w, "team", row->name);
        put_totals(w, row);
        json_close_object(w);
    }
    json_close_array(w);
    put_people(w, &f->people);
    put_alerts(w, &f->alerts);
}

void report_write(struct buf *b, struct report_request *r, const struct report_figures *f,
                  struct interval_zones zones)
{
    struct buf json CLEARED = BUF_EMPTY;
    const struct json_view *report = NULL;
    struct json_writer w = {.out = r->csv_table.n > 0 ? &json : b};

    json_open_object(&w);
    put_report(&w, r, f, zones);
    json_close_object(&w);
    if (r->csv_table.n > 0 && json_view_parse_object(buf_str(&json), r->arena, &report, NULL) == 0)
        report_csv_write(b, report, r->csv_table);
}
