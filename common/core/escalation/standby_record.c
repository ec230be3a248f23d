#include "common/core/escalation/standby_record.h"

#include "common/base/json/json_fields.h"

#include <errno.h>
#include <stdlib.h>

#define TITLE_MAX 200

static const struct json_field fields[] = {
    JSON_FIELD(struct standby_record, "incident", id),
    JSON_FIELD(struct standby_record, "generation", generation),
    JSON_FIELD(struct standby_record, "steps", steps),
    JSON_FIELD(struct standby_record, "step_at_ms", step_wall_ms),
    JSON_FIELD(struct standby_record, "next_ms", next_ms),
    JSON_FIELD(struct standby_record, "by", by),
    JSON_FIELD(struct standby_record, "paged", paged, .optional = true),
    JSON_FIELD(struct standby_record, "queued", queued, .optional = true),
    JSON_FIELD(struct standby_record, "step_ack", step_ack, .optional = true),
    JSON_FIELD(struct standby_record, "ack", ack.id, .optional = true),
    JSON_FIELD(struct standby_record, "ack_by", ack.by, .optional = true),
    JSON_FIELD(struct standby_record, "ack_by_user", ack.by_user, .optional = true),
    JSON_FIELD(struct standby_record, "ack_comment", ack.comment, .optional = true),
    JSON_FIELD(struct standby_record, "ack_at_ms", ack.at_wall_ms, .optional = true),
    JSON_FIELD(struct standby_record, "ack_timeout_ms", ack.timeout_ms, .optional = true),
    JSON_FIELD(struct standby_record, "ack_snoozed", ack.snoozed, .optional = true),
    JSON_FIELD(struct standby_record, "ack_only_extends", ack.only_extends, .optional = true),
    JSON_FIELD(struct standby_record, "ack_stream", ack.stream, .optional = true),
    JSON_FIELD(struct standby_record, "ack_epoch", ack.epoch, .optional = true),
    JSON_FIELD(struct standby_record, "ack_seq", ack.seq, .optional = true),
    JSON_FIELD(struct standby_record, "covered_at_ms", covered_wall_ms, .optional = true),
};

static const struct json_field snooze_fields[] = {
    JSON_FIELD(struct standby_ack, "id", id),
    JSON_FIELD(struct standby_ack, "by", by),
    JSON_FIELD(struct standby_ack, "by_user", by_user, .optional = true),
    JSON_FIELD(struct standby_ack, "comment", comment, .optional = true),
    JSON_FIELD(struct standby_ack, "for_ms", timeout_ms),
    JSON_FIELD(struct standby_ack, "only_extends", only_extends, .optional = true),
};

static const struct json_field paged_fields[] = {
    JSON_FIELD(struct standby_sent_page, "id", id),
    JSON_FIELD(struct standby_sent_page, "to", receiver),
    JSON_FIELD(struct standby_sent_page, "user", user, .optional = true),
    JSON_FIELD(struct standby_sent_page, "as", shown_id),
    JSON_FIELD(struct standby_sent_page, "at_ms", at_wall_ms),
    JSON_FIELD(struct standby_sent_page, "step", step),
    JSON_FIELD(struct standby_sent_page, "refused", rejected, .optional = true),
    JSON_FIELD(struct standby_sent_page, "earlier", earlier, .optional = true),
};

/* Reads an age in milliseconds from the member `key` and converts it to local wall time in
 * *wall_ms. If the member is missing, *wall_ms keeps the sender's timestamp. */
static int read_age(const struct json_view *o, const char *key, struct now now, int64_t *wall_ms,
                    struct err *err)
{
    int64_t ago_ms = -1;
    int r = JSON_GET(o, err, INTO(key, &ago_ms));

    if (r == 0 && ago_ms >= 0)
        *wall_ms = now.wall_ms - ago_ms;
    *wall_ms = standby_clamp_time(*wall_ms);
    return r;
}

static void read_plain_ack(const struct json_view *o, struct standby_ack *a)
{
    int64_t timeout_ms = -1;

    if (JSON_GET(o, NULL, INTO("ack_plain_ms", &timeout_ms)) < 0 || timeout_ms < 0)
        return;
    a->legacy_snooze_ms = clamp_i64(a->timeout_ms, 0, STANDBY_TIMEOUT_MAX_MS);
    a->timeout_ms = timeout_ms;
    a->snoozed = false;
}

static bool is_for_edges_only(const struct json_field *f)
{
    return f->offset == offsetof(struct standby_record, by) ||
           f->offset == offsetof(struct standby_record, covered_wall_ms);
}

static bool is_valid(const struct standby_record *r, bool at_edge, bool has_notes)
{
    if (r->id[0] == '\0' || r->next_ms < 0 || (r->steps == 0 && r->ack.id[0] == '\0' && !has_notes))
        return false;
    return !at_edge || (standby_id_valid(str_from(r->id)) && identity_name_valid(str_from(r->by)) &&
                        r->next_ms <= STANDBY_DELAY_MAX_MS);
}

int standby_record_read(const struct json_view *o, enum standby_reader reader, struct now now,
                        struct standby_record *ret, struct str *ret_title, struct err *err)
{
    bool at_edge = reader == STANDBY_READER_EDGE;
    struct standby_record r = {0};
    const struct json_view *notes = NULL;
    struct str title = STR_EMPTY;

    if (!json_view_is(o, JSON_OBJECT))
        return err_set(err, -EINVAL, "invalid standby record: expected a JSON object");
    for (const struct json_field *f = fields; f < fields + ARRAY_SIZE(fields); f++) {
        if ((at_edge || !is_for_edges_only(f)) && json_view_get_fields(o, f, 1, &r, err) < 0)
            return -EINVAL;
    }
    if (read_age(o, "step_ago_ms", now, &r.step_wall_ms, err) < 0 ||
        read_age(o, "ack_ago_ms", now, &r.ack.at_wall_ms, err) < 0)
        return -EINVAL;
    read_plain_ack(o, &r.ack);
    if (at_edge) {
        if (JSON_GET(o, err, INTO("title", &title)) < 0 ||
            read_age(o, "covered_ago_ms", now, &r.covered_wall_ms, err) < 0)
            return -EINVAL;
        r.ack.timeout_ms = clamp_i64(r.ack.timeout_ms, 0, STANDBY_TIMEOUT_MAX_MS);
    }
    (void)!JSON_GET(o, NULL, INTO_ARRAY("notes", &notes));
    if (!is_valid(&r, at_edge, json_view_count(notes) > 0))
        return err_set(err, -EINVAL, "invalid standby record: a field is missing or out of range");
    *ret = r;
    if (ret_title != NULL)
        *ret_title = title;
    return 0;
}

void standby_record_write(struct json_writer *w, const struct standby_record *r, struct str title)
{
    struct standby_record sent = *r;

    if (r->ack.legacy_snooze_ms > 0) {
        sent.ack.snoozed = true;
        sent.ack.timeout_ms = r->ack.legacy_snooze_ms;
        json_put_i64(w, "ack_plain_ms", r->ack.timeout_ms);
    }
    JSON_PUT_FIELDS(w, fields, &sent);
    json_put_str(w, "title", str_sub(title, 0, TITLE_MAX));
}

void standby_record_write_ages(struct json_writer *w, const struct standby_record *r,
                               struct standby_ages ages)
{
    if (r->steps > 0)
        json_put_i64(w, "step_ago_ms", ages.step_ms);
    if (r->ack.id[0] != '\0')
        json_put_i64(w, "ack_ago_ms", ages.ack_ms);
    if (r->covered_wall_ms != 0)
        json_put_i64(w, "covered_ago_ms", ages.covered_ms);
}

int standby_step_cmp(const struct standby_record *a, int64_t a_mono_ms,
                     const struct standby_record *b, int64_t b_mono_ms)
{
    if (a->steps > 0 && b->steps > 0) {
        if (llabs(a_mono_ms - b_mono_ms) > STANDBY_PROPAGATION_MS)
            return a_mono_ms > b_mono_ms ? 1 : -1;
        if (a->generation != b->generation)
            return a->generation > b->generation ? 1 : -1;
    }
    return a->steps > b->steps ? 1 : a->steps < b->steps ? -1 : 0;
}

bool standby_snooze_read(const struct json_view *o, const struct standby_ack *newest,
                         struct standby_ack *ret)
{
    struct standby_ack a = {.snoozed = true};
    int64_t before_ms = 0;

    if (!json_view_is(o, JSON_OBJECT) || JSON_GET_FIELDS(o, snooze_fields, &a, NULL) < 0)
        return false;
    if (JSON_GET(o, NULL, INTO("before_ms", &before_ms)) < 0 || a.id[0] == '\0' ||
        a.timeout_ms <= 0)
        return false;
    a.timeout_ms = min_i64(a.timeout_ms, STANDBY_TIMEOUT_MAX_MS);
    a.at_wall_ms =
        standby_clamp_time(newest->at_wall_ms - clamp_i64(before_ms, 0, STANDBY_TIMEOUT_MAX_MS));
    memcpy(a.stream, newest->stream, sizeof(a.stream));
    a.epoch = newest->epoch;
    *ret = a;
    return true;
}

void standby_snooze_write(struct json_writer *w, const struct standby_ack *a, int64_t before_ms)
{
    JSON_PUT_FIELDS(w, snooze_fields, a);
    json_put_i64(w, "before_ms", before_ms);
}

bool standby_sent_page_read(const struct json_view *o, struct standby_sent_page *ret)
{
    struct standby_sent_page p = {0};

    if (!json_view_is(o, JSON_OBJECT) || JSON_GET_FIELDS(o, paged_fields, &p, NULL) < 0 ||
        p.id[0] == '\0')
        return false;
    *ret = p;
    return true;
}

void standby_sent_page_write(struct json_writer *w, const struct standby_sent_page *p)
{
    json_open_object(w);
    JSON_PUT_FIELDS(w, paged_fields, p);
    json_close_object(w);
}
