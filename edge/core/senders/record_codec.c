#include "edge/core/senders/record_codec.h"

#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "common/core/api/alert_truncate.h"
#include "common/core/gossip/wire/protobuf.h"
#include "common/core/model/labels_json.h"
#include "edge/core/senders/protocols/event.h"

#include <assert.h>

#define CONTENT_BYTES_MAX MIB(1)
#define TIME_MS_MAX (UINT64_C(1) << 48)
#define SEQ_MAX (UINT64_C(1) << 62)

enum {
    RECORD_SENDER = 1,
    RECORD_ID,
    RECORD_TRIGGER,
    RECORD_AGE,
    RECORD_WRITTEN,
    RECORD_RESOLVE_AGE,
    RECORD_EXPIRED
};
enum {
    TRIGGER_RUN = 1,
    TRIGGER_SEQ,
    TRIGGER_STARTS,
    TRIGGER_WALL,
    TRIGGER_AGE,
    TRIGGER_CONTENT,
    TRIGGER_DELAYED,
    TRIGGER_RANK
};

struct str record_content_encode(const struct alert_strings *alert, struct arena *a)
{
    struct json_writer *w = json_start(a);

    labels_put_json(w, "labels", alert->labels);
    labels_put_json(w, "annotations", alert->annotations);
    json_put_str(w, "url", alert->generator_url);
    return json_finish(w);
}

static bool read_labels(const struct json_view *o, struct arena *a, struct labels *ret)
{
    if (!json_view_is(o, JSON_OBJECT) || !labels_read_view(o, a, ret))
        return false;
    LABELS_EACH (ret, it) {
        if (it->value.n == 0 || !label_name_valid_classic(it->name))
            return false;
    }
    return true;
}

static bool read_content(struct str text, struct arena *a, struct alert_strings *ret)
{
    const struct json_view *o, *url;

    if (json_view_parse_object(text, a, &o, NULL) < 0)
        return false;
    url = json_view_find(o, STR("url"));
    ret->generator_url = json_view_is(url, JSON_STRING) ? url->text : STR_EMPTY;
    return read_labels(json_view_find(o, STR("labels")), a, &ret->labels) &&
           read_labels(json_view_find(o, STR("annotations")), a, &ret->annotations);
}

struct alert_strings record_content(const struct record_trigger *t, struct arena *a)
{
    struct alert_strings alert;
    bool valid = read_content(str_from(t->content), a, &alert);

    assert(valid);
    return alert;
}

static void add_ms(struct buf *b, uint32_t number, int64_t ms)
{
    pb_add_u64(b, number, (uint64_t)clamp_i64(ms, 0, TIME_MS_MAX));
}

static void encode_trigger(struct buf *b, const struct record_trigger *t, enum record_form form,
                           struct now now)
{
    size_t opened = pb_open(b, RECORD_TRIGGER);
    int64_t age_ms = now.mono_ms - t->mono_ms;

    pb_add_u64(b, TRIGGER_RUN, t->run);
    pb_add_u64(b, TRIGGER_SEQ, t->seq);
    if (t->content != NULL) {
        add_ms(b, TRIGGER_STARTS, t->starts_wall_ms);
        add_ms(b, TRIGGER_WALL, t->wall_ms);
        /* Rounding and clock drift must never make a trigger look older than it is. */
        add_ms(b, TRIGGER_AGE, form == RECORD_FOR_PEER ? age_ms - age_ms / 1000 - 2 : age_ms);
        pb_add_bytes(b, TRIGGER_CONTENT, str_from(t->content));
        pb_put_u64(b, TRIGGER_DELAYED, t->delayed);
        pb_put_u64(b, TRIGGER_RANK, t->rank);
    }
    pb_close(b, opened);
}

void record_encode(struct buf *b, const struct named_record *r, enum record_form form,
                   struct now now)
{
    pb_add_bytes(b, RECORD_SENDER, r->sender);
    pb_add_bytes(b, RECORD_ID, r->id);
    VEC_EACH (&r->record, const struct record_trigger, t)
        encode_trigger(b, t, form, now);
    add_ms(b, RECORD_AGE, now.mono_ms - r->record.changed_mono_ms);
    pb_put_u64(b, RECORD_EXPIRED, r->record.expired_seq);
    if (form != RECORD_FOR_STORE)
        return;
    add_ms(b, RECORD_WRITTEN, now.wall_ms);
    if (r->record.resolved_mono_ms != RECORD_NO_RESOLVE)
        add_ms(b, RECORD_RESOLVE_AGE, now.mono_ms - r->record.resolved_mono_ms);
}

static int64_t read_number(struct pb_reader *r, const struct pb_field *f, uint64_t max)
{
    if (f->type == PB_VARINT && f->value <= max)
        return (int64_t)f->value;
    pb_fail(r, f->at, "a number is out of range");
    return 0;
}

/* Sets mono_ms relative to the time of encoding. */
static struct record_trigger decode_trigger(struct pb_reader r, struct arena *a)
{
    struct record_trigger t = {0};
    struct pb_field f;

    while (pb_next(&r, &f)) {
        if (f.number == TRIGGER_RUN)
            (void)pb_get_u64(&f, &t.run);
        else if (f.number == TRIGGER_SEQ)
            t.seq = (uint64_t)read_number(&r, &f, SEQ_MAX);
        else if (f.number == TRIGGER_STARTS)
            t.starts_wall_ms = read_number(&r, &f, TIME_MS_MAX);
        else if (f.number == TRIGGER_WALL)
            t.wall_ms = read_number(&r, &f, TIME_MS_MAX);
        else if (f.number == TRIGGER_DELAYED)
            t.delayed = read_number(&r, &f, 1) != 0;
        else if (f.number == TRIGGER_RANK)
            t.rank = (unsigned)read_number(&r, &f, UINT16_MAX);
        else if (f.number == TRIGGER_AGE)
            t.mono_ms = -read_number(&r, &f, TIME_MS_MAX);
        else if (f.number == TRIGGER_CONTENT &&
                 (f.type != PB_BYTES || f.bytes.n > CONTENT_BYTES_MAX))
            pb_fail(&r, f.at, "the alert is too large or has the wrong type");
        else if (f.number == TRIGGER_CONTENT)
            t.content = memcpy(arena_alloc(a, f.bytes.n + 1), f.bytes.p, f.bytes.n);
    }
    return t;
}

/* Verifies that the trigger's alert belongs to the record, and sets its fingerprint. */
static bool check_content(const struct named_record *r, struct record_trigger *t, struct arena *a)
{
    struct alert_strings alert;

    if (!read_content(str_from(t->content), a, &alert))
        return false;
    t->fp = labels_fingerprint(alert.labels);
    return labels_copy_bytes(alert.labels) <= API_LABELS_BYTES_MAX &&
           str_eq(labels_get(alert.labels, STR("sender")), r->sender) &&
           str_eq(sender_alert_id(r->sender, labels_get(alert.labels, STR("dedup_key")), a), r->id);
}

int record_decode(struct str bytes, enum record_form form, struct now now, struct arena *a,
                  struct named_record *ret, struct err *err)
{
    struct named_record named = {.record.v =
                                     ARENA_ARRAY(a, struct record_trigger, RECORD_TRIGGERS_MAX)};
    int64_t encoded_mono_ms = now.mono_ms, age_ms = 0, resolve_age_ms = -1;
    struct sender_record *record = &named.record;
    struct pb_error fault = {0};
    struct pb_reader r = pb_reader(bytes, 0, &fault);
    struct pb_field f;

    while (pb_next(&r, &f)) {
        if (f.number == RECORD_SENDER)
            (void)pb_get_text(&r, &f, &named.sender);
        else if (f.number == RECORD_ID)
            (void)pb_get_text(&r, &f, &named.id);
        else if (f.number == RECORD_TRIGGER &&
                 (f.type != PB_BYTES || record->n == RECORD_TRIGGERS_MAX))
            pb_fail(&r, f.at, "the list of triggers is invalid");
        else if (f.number == RECORD_TRIGGER)
            record->v[record->n++] = decode_trigger(pb_within(&r, &f), a);
        else if (f.number == RECORD_AGE)
            age_ms = read_number(&r, &f, TIME_MS_MAX);
        else if (f.number == RECORD_EXPIRED)
            record->expired_seq = (uint64_t)read_number(&r, &f, SEQ_MAX);
        else if (f.number == RECORD_WRITTEN && form == RECORD_FOR_STORE)
            encoded_mono_ms =
                now.mono_ms - max_i64(now.wall_ms - read_number(&r, &f, TIME_MS_MAX), 0);
        else if (f.number == RECORD_RESOLVE_AGE && form == RECORD_FOR_STORE)
            resolve_age_ms = read_number(&r, &f, TIME_MS_MAX);
    }
    if (pb_result(&fault, "sender record", err) < 0)
        return -EINVAL;
    if (!sender_name_valid(named.sender) || !sender_alert_id_valid(named.id))
        return err_set(err, -EINVAL, "a sender record has an invalid sender or ID");
    record->changed_mono_ms = encoded_mono_ms - age_ms;
    record->resolved_mono_ms =
        resolve_age_ms < 0 ? RECORD_NO_RESOLVE : encoded_mono_ms - resolve_age_ms;
    VEC_EACH (record, struct record_trigger, t) {
        t->mono_ms += encoded_mono_ms;
        if (t->content != NULL && !check_content(&named, t, a))
            return err_set(err, -EINVAL, "a sender record has an invalid alert");
    }
    *ret = named;
    return 0;
}
