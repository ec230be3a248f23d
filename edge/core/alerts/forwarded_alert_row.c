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

void alert_row_add(struct buf *b, const struct alert *a, struct now now, struct arena *scratch)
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
    buf_add_char(b, '}');
}

/* ---- reading ---- */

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
