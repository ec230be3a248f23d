#include "global/core/api/federation/relay_message.h"

#include "common/base/json/json_fields.h"
#include "common/core/escalation/standby_record.h"
#include "global/core/cluster/node/previous_release.h"
#include "global/core/cluster/sites/reported_alert_row.h"

#include <errno.h>

static const struct json_field request_fields[] = {
    JSON_FIELD_HEX(struct relay_request, "token_boot", token.boot),
    JSON_FIELD(struct relay_request, "token_ms", token.mono_ms),
    JSON_FIELD_HEX(struct relay_request, "boot", peer_boot),
    JSON_FIELD(struct relay_request, "revision", revision),
    JSON_FIELD_HEX(struct relay_request, "listed_hash", listed_hash),
    JSON_FIELD_HEX(struct relay_request, "streams_hash", streams_hash),
};

static const struct json_field cursor_fields[] = {
    JSON_FIELD(struct relay_cursor, "stream", uuid),
    JSON_FIELD(struct relay_cursor, "epoch", epoch),
    JSON_FIELD(struct relay_cursor, "cursor", cursor),
    JSON_FIELD(struct relay_cursor, "probe", probe, .optional = true),
};

static const struct json_field response_fields[] = {
    JSON_FIELD_HEX(struct relay_response, "token_boot", token.boot),
    JSON_FIELD(struct relay_response, "token_ms", token.mono_ms),
    JSON_FIELD_HEX(struct relay_response, "boot", boot),
    JSON_FIELD(struct relay_response, "revision", revision),
    JSON_FIELD_HEX(struct relay_response, "streams_hash", streams_hash),
};

static const struct json_field stream_fields[] = {
    JSON_FIELD(struct relay_stream, "stream", uuid),
    JSON_FIELD(struct relay_stream, "site", edge.site),
    JSON_FIELD(struct relay_stream, "group", edge.group),
    JSON_FIELD(struct relay_stream, "node", edge.node),
    JSON_FIELD(struct relay_stream, "silent", silent, .optional = true),
    JSON_FIELD(struct relay_stream, "heard_ago_ms", heard_ago_ms),
    JSON_FIELD(struct relay_stream, "holder", holder, .optional = true),
    JSON_FIELD(struct relay_stream, "granter", granter, .optional = true),
    JSON_FIELD(struct relay_stream, "standby", standby, .optional = true),
    JSON_FIELD(struct relay_stream, "standby_url", standby_url, .optional = true),
    JSON_FIELD(struct relay_stream, "settled", settled, .optional = true),
    JSON_FIELD(struct relay_stream, "high_epoch", high_epoch, .optional = true),
    JSON_FIELD(struct relay_stream, "high", high, .optional = true),
    JSON_FIELD(struct relay_stream, "firing", firing, .optional = true),
    JSON_FIELD(struct relay_stream, "epoch", epoch, .optional = true),
    JSON_FIELD(struct relay_stream, "cursor", cursor, .optional = true),
};

/* The fields of a row that report_row_read does not read. */
static const struct json_field row_fields[] = {
    JSON_FIELD_HEX(struct relay_row, "fp", fp),
    JSON_FIELD(struct relay_row, "epoch", state.epoch),
    JSON_FIELD(struct relay_row, "ended_ms", state.ended_elsewhere_wall_ms, .optional = true),
};

static const struct json_field override_fields[] = {
    JSON_FIELD_HEX(struct relay_override, "fp", fp),
    JSON_FIELD(struct relay_override, "epoch", epoch),
    JSON_FIELD(struct relay_override, "seq", seq),
    JSON_FIELD(struct relay_override, "ended_ms", ended_wall_ms, .optional = true),
    JSON_FIELD(struct relay_override, "silenced_ms", silenced_ms, .optional = true),
};

/* ---- encoding ---- */

void relay_request_write(struct buf *b, const struct relay_request *r)
{
    struct json_writer w;

    json_begin(&w, b);
    JSON_PUT_FIELDS(&w, request_fields, r);
    JSON_PUT_STRUCTS(&w, "streams", cursor_fields, r->cursors, r->cursors_n);
    json_close_object(&w);
}

static void write_row(struct json_writer *w, const struct relay_row *row)
{
    const struct report_state *s = &row->state;

    json_open_object(w);
    JSON_PUT_FIELDS(w, row_fields, row);
    report_row_write(w, s);
    JSON_PUT(w, KV("age_ms", s->age_ms), KV("resolved_age_ms", s->resolved_age_ms),
             KV("gap_ms", s->gap_ms), KV("first_episode", s->first_episode),
             kv_bool("gap_in_doubt", s->gap_in_doubt), kv_bool("new_firing", s->new_firing));
    json_close_object(w);
}

size_t relay_row_size(const struct relay_row *row)
{
    struct buf b CLEARED = BUF_EMPTY;

    write_row(&(struct json_writer){.out = &b}, row);
    return b.n;
}

static void write_stream(struct json_writer *w, const struct relay_stream *s)
{
    json_open_object(w);
    JSON_PUT_FIELDS(w, stream_fields, s);
    edge_report_write(w, s->reported);
    previous_release_put_edge_flags(w);
    json_key_array(w, "rows");
    for (size_t n = 0; n < s->rows_n; n++)
        write_row(w, &s->rows[n]);
    json_close_array(w);
    JSON_PUT_STRUCTS(w, "overrides", override_fields, s->overrides, s->overrides_n);
    json_close_object(w);
}

void relay_response_write(struct buf *b, const struct relay_response *r)
{
    struct json_writer w;

    json_begin(&w, b);
    JSON_PUT_FIELDS(&w, response_fields, r);
    json_key_array(&w, "streams");
    for (size_t n = 0; n < r->streams_n; n++)
        write_stream(&w, &r->streams[n]);
    json_close_array(&w);
    json_close_object(&w);
}

/* ---- decoding ---- */

/* Reads an optional array of at most `max` objects. */
static bool read_list(const struct json_view *o, const char *key, size_t max,
                      const struct json_view **ret)
{
    if (JSON_GET(o, NULL, INTO_ARRAY(key, ret)) < 0 || json_view_count(*ret) > max)
        return false;
    JSON_VIEW_EACH (*ret, it) {
        if (!json_view_is(it, JSON_OBJECT))
            return false;
    }
    return true;
}

int relay_request_read(struct str text, struct arena *a, struct relay_request *ret)
{
    const struct json_view *o = NULL, *list = NULL;
    struct relay_request r = {0};

    if (json_view_parse_object(text, a, &o, NULL) < 0 ||
        JSON_GET_FIELDS(o, request_fields, &r, NULL) < 0 || r.token.mono_ms > INT64_MAX / 2 ||
        !read_list(o, "streams", RELAY_STREAMS_MAX, &list))
        return -EINVAL;
    r.cursors = ARENA_ARRAY(a, struct relay_cursor, json_view_count(list) + 1);
    JSON_VIEW_EACH (list, it) {
        struct relay_cursor *c = &r.cursors[r.cursors_n++];

        if (JSON_GET_FIELDS(it, cursor_fields, c, NULL) < 0 || !stream_uuid_valid(c->uuid))
            return -EINVAL;
    }
    *ret = r;
    return 0;
}

static bool read_row(const struct json_view *o, struct str site, struct arena *a,
                     struct relay_row *ret)
{
    if (report_row_read(o, site, a, &ret->state, &(struct report_row_limits){0}, NULL) < 0 ||
        JSON_GET_FIELDS(o, row_fields, ret, NULL) < 0)
        return false;
    ret->state.ended_elsewhere_wall_ms = standby_clamp_time(ret->state.ended_elsewhere_wall_ms);
    ret->state.is_relayed = true;
    return true;
}

static bool read_stream(const struct json_view *o, struct arena *a, struct relay_stream *s)
{
    const struct json_view *rows = NULL, *overrides = NULL;

    *s = (struct relay_stream){
        .heard_ago_ms = -1, .standby_url = STR_EMPTY, .reported = edge_report_read(o, 0)};
    if (JSON_GET_FIELDS(o, stream_fields, s, NULL) < 0 || !stream_uuid_valid(s->uuid) ||
        !identity_name_valid(str_from(s->edge.site)) ||
        !identity_name_valid(str_from(s->edge.group)) ||
        !identity_name_valid(str_from(s->edge.node)) ||
        !read_list(o, "rows", RELAY_ROWS_MAX, &rows) ||
        !read_list(o, "overrides", RELAY_OVERRIDES_MAX, &overrides))
        return false;
    s->rows = ARENA_ARRAY(a, struct relay_row, json_view_count(rows) + 1);
    s->overrides = ARENA_ARRAY(a, struct relay_override, json_view_count(overrides) + 1);
    JSON_VIEW_EACH (rows, it) {
        if (!read_row(it, str_from(s->edge.site), a, &s->rows[s->rows_n++]))
            return false;
    }
    JSON_VIEW_EACH (overrides, it) {
        if (JSON_GET_FIELDS(it, override_fields, &s->overrides[s->overrides_n++], NULL) < 0)
            return false;
    }
    return true;
}

int relay_response_read(struct str text, struct arena *a, struct relay_response *ret)
{
    const struct json_view *o = NULL, *list = NULL;
    struct relay_response r = {0};

    if (json_view_parse_object(text, a, &o, NULL) < 0 ||
        JSON_GET_FIELDS(o, response_fields, &r, NULL) < 0 ||
        !read_list(o, "streams", RELAY_STREAMS_MAX, &list))
        return -EINVAL;
    r.streams = ARENA_ARRAY(a, struct relay_stream, json_view_count(list) + 1);
    JSON_VIEW_EACH (list, it) {
        if (!read_stream(it, a, &r.streams[r.streams_n++]))
            return -EINVAL;
    }
    *ret = r;
    return 0;
}
