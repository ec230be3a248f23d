#include "edge/core/alerts/forwarded_alert_row.h"

#include "common/base/json/json.h"
#include "common/base/utf8.h"
#include "common/core/model/labels_json.h"

#include <errno.h>

struct str alert_row_key(uint64_t fp, char ret[17])
{
    for (size_t i = 16; i-- > 0; fp >>= 4)
        ret[i] = "0123456789abcdef"[fp & 15];
    ret[16] = '\0';
    return (struct str){.p = ret, .n = 16};
}

/* ---- writing ---- */

static void add_number(struct buf *b, struct str key, int64_t v)
{
    buf_add_str(b, key);
    buf_add_i64(b, v);
}

static void add_flag(struct buf *b, struct str key, bool v)
{
    buf_add_str(b, key);
    buf_add_str(b, v ? STR("true") : STR("false"));
}

static void add_reports(struct buf *b, const struct row_reports *row)
{
    add_number(b, STR(",\"replicas\":{\"at_ms\":"), row->at_wall_ms);
    add_number(b, STR(",\"doubt\":"), row->state);
    add_number(b, STR(",\"left_ms\":"), row->left_ms);
    if (row->times.starts_wall_ms != 0)
        add_number(b, STR(",\"starts_ms\":"), row->times.starts_wall_ms);
    if (row->times.ends_wall_ms != 0)
        add_number(b, STR(",\"ends_ms\":"), row->times.ends_wall_ms);
    buf_add_str(b, STR(",\"reports\":["));
    for (size_t i = 0; i < row->reports.n; i++) {
        const struct replica_report *r = &row->reports.v[i];

        add_number(b, i > 0 ? STR(",[") : STR("["), r->sender);
        add_number(b, STR(","), r->state);
        add_number(b, STR(","), r->starts_wall_ms);
        add_number(b, STR(","), r->ends_wall_ms);
        add_number(b, STR(","), r->until_mono_ms);
        add_number(b, STR(","), r->two_resends_ms);
        add_number(b, STR(","), r->is_awaited);
        buf_add_char(b, ']');
    }
    buf_add_str(b, STR("]}"));
}

void alert_row_add(struct buf *b, const struct alert *a, const struct row_reports *reports,
                   struct now now, struct arena *scratch)
{
    struct alert_json json = alert_json(a, scratch);

    buf_add_str(b, STR("{\"labels\":"));
    buf_add_str(b, json.labels);
    buf_add_str(b, STR(",\"annotations\":"));
    buf_add_str(b, json.annotations);
    buf_add_str(b, STR(",\"generator_url\":"));
    buf_add_str(b, json.generator_url.n > 0 ? json.generator_url : STR("\"\""));
    add_number(b, STR(",\"starts_ms\":"), a->starts_wall_ms);
    add_number(b, STR(",\"ends_ms\":"), a->ends_wall_ms);
    add_number(b, STR(",\"left_ms\":"), a->firing ? a->until_mono_ms - now.mono_ms : 0);
    add_flag(b, STR(",\"firing\":"), a->firing);
    add_flag(b, STR(",\"timeout\":"), a->timeout);
    add_flag(b, STR(",\"repeated\":"), a->repeated);
    add_flag(b, STR(",\"forwarded\":"), a->forwarded);
    if (a->extended)
        add_flag(b, STR(",\"extended\":"), true);
    if (reports != NULL)
        add_reports(b, reports);
    buf_add_char(b, '}');
}

/* ---- reading ---- */

static int64_t read_clamped(struct json_reader *r, int64_t min, int64_t max)
{
    int64_t v = 0;

    if (!json_reader_get_i64(r, &v))
        json_reader_fail(r, "expected an integer");
    return clamp_i64(v, min, max);
}

static bool read_report(struct json_reader *r, struct replica_reports *to)
{
    int64_t v[7] = {0};

    if (json_reader_kind(r) != JSON_ARRAY)
        return false;
    json_reader_open(r);
    for (size_t i = 0; json_reader_more(r); i++) {
        if (i < ARRAY_SIZE(v))
            v[i] = read_clamped(r, INT64_MIN, INT64_MAX);
        else
            json_reader_skip(r);
    }
    if (to->n < REPLICA_REPORTS_MAX)
        to->v[to->n++] = (struct replica_report){
            .sender = (uint32_t)v[0],
            .state = (enum replica_state)clamp_i64(v[1], REPLICA_FIRING, REPLICA_RESOLVED),
            .starts_wall_ms = v[2],
            .ends_wall_ms = v[3],
            .until_mono_ms = clamp_i64(v[4], 0, ROW_DURATION_MAX_MS),
            .two_resends_ms = clamp_i64(v[5], 0, ROW_DURATION_MAX_MS),
            .is_awaited = v[6] != 0};
    return true;
}

static bool read_replicas(struct json_reader *r, struct arena *a, struct row_reports **ret)
{
    struct row_reports *row = *ret = ARENA_NEW(a, struct row_reports);
    struct str key;

    *row = (struct row_reports){0};
    if (json_reader_kind(r) != JSON_OBJECT)
        return false;
    for (json_reader_open(r); json_reader_key(r, &key);) {
        if (str_eq_c(key, "at_ms")) {
            row->at_wall_ms = read_clamped(r, 0, INT64_MAX);
        } else if (str_eq_c(key, "doubt")) {
            row->state = (enum doubt_state)read_clamped(r, DOUBT_NONE, DOUBT_KEPT_FIRING);
        } else if (str_eq_c(key, "left_ms")) {
            row->left_ms = read_clamped(r, -ROW_DURATION_MAX_MS, ROW_DURATION_MAX_MS);
        } else if (str_eq_c(key, "starts_ms")) {
            row->times.starts_wall_ms = read_clamped(r, 0, INT64_MAX);
        } else if (str_eq_c(key, "ends_ms")) {
            row->times.ends_wall_ms = read_clamped(r, 0, INT64_MAX);
        } else if (str_eq_c(key, "reports") && json_reader_kind(r) == JSON_ARRAY) {
            for (json_reader_open(r); json_reader_more(r);) {
                if (!read_report(r, &row->reports))
                    return false;
            }
        } else {
            json_reader_skip(r);
        }
    }
    return true;
}

static bool read_member(struct json_reader *r, struct str key, struct arena *a,
                        struct alert_row *row)
{
    /* The labels were written in sorted order, and the row's checksum protects them. */
    if (str_eq_c(key, "labels"))
        return labels_read_text(r, a, &row->in.labels);
    if (str_eq_c(key, "annotations"))
        return labels_read_text(r, a, &row->in.annotations);
    if (str_eq_c(key, "generator_url"))
        return json_reader_get_str(r, a, &row->in.generator_url);
    if (str_eq_c(key, "starts_ms"))
        return json_reader_get_i64(r, &row->in.starts_wall_ms);
    if (str_eq_c(key, "ends_ms"))
        return json_reader_get_i64(r, &row->in.ends_wall_ms);
    if (str_eq_c(key, "left_ms"))
        return json_reader_get_i64(r, &row->left_ms);
    if (str_eq_c(key, "firing"))
        return json_reader_get_bool(r, &row->firing);
    if (str_eq_c(key, "timeout"))
        return json_reader_get_bool(r, &row->in.timeout);
    if (str_eq_c(key, "repeated"))
        return json_reader_get_bool(r, &row->repeated);
    if (str_eq_c(key, "extended"))
        return json_reader_get_bool(r, &row->extended);
    if (str_eq_c(key, "forwarded"))
        return json_reader_get_bool(r, &row->forwarded);
    if (str_eq_c(key, "replicas"))
        return read_replicas(r, a, &row->reports);
    json_reader_skip(r);
    return true;
}

static int read_members(struct json_reader *r, struct arena *a, struct alert_row *row,
                        struct err *err)
{
    struct str key;

    if (json_reader_kind(r) != JSON_OBJECT)
        return err_set(err, -EINVAL, "expected a JSON object");
    for (json_reader_open(r); json_reader_key(r, &key);) {
        if (!read_member(r, key, a, row))
            return err_set(err, -EINVAL, "%s",
                           r->fault != NULL ? r->fault : "a JSON field has the wrong type");
    }
    if (r->fault == NULL && json_reader_has_more(r))
        json_reader_fail(r, "unexpected data after the JSON object");
    if (r->fault != NULL)
        return err_set(err, -EINVAL, "%s", r->fault);
    if (row->in.labels.n == 0 || row->in.starts_wall_ms == WALL_ABSENT ||
        row->in.ends_wall_ms == WALL_ABSENT)
        return err_set(err, -EINVAL, "the alert is missing its labels, start time or end time");
    return 0;
}

int alert_row_read(struct str value, struct arena *a, struct alert_row *ret, struct err *err)
{
    struct alert_row row = {.in = {.generator_url = STR_EMPTY,
                                   .starts_wall_ms = WALL_ABSENT,
                                   .ends_wall_ms = WALL_ABSENT}};
    struct json_reader r;
    int result;

    if (!utf8_valid(value))
        return err_set(err, -EILSEQ, "invalid UTF-8");
    json_reader_init(&r, value, false);
    result = read_members(&r, a, &row, err);
    json_reader_clear(&r);
    if (result == 0)
        *ret = row;
    return result;
}
