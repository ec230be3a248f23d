/* Confirms a drill with a text reply or a typed code, and reports the latest confirmation. */
#include "common/core/api/response.h"
#include "common/core/integrations/services/sms_code.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/core/sms/inbox.h"
#include "edge/core/standby/drill/drill_internal.h"

static bool is_confirmed(const struct drill_record *r)
{
    return r->confirmed.id == r->sent.id;
}

/* Returns false if the drill was already confirmed. */
static bool confirm(struct edge *e, const struct drill_recipient *by, struct now now,
                    struct out *out)
{
    struct drill_record *r = &drill_of(e)->record;

    if (is_confirmed(r))
        return false;
    r->confirmed = (struct drill_confirmation){.id = r->sent.id, .wall_ms = now.wall_ms};
    str_copy(r->confirmed.by, sizeof(r->confirmed.by), str_from(by->name));
    drill_save(e, out);
    OUT_LOG(out, LOG_INFO, "standby", "drill confirmed", KV("recipient", str_from(by->name)));
    return true;
}

/* ---- text replies: a message's `object` is its drill_recipient ---- */

static struct str open_title(const struct sms_request *q, const struct sms_message *m UNUSED)
{
    return is_confirmed(&drill_of(q->engine)->record) ? STR_EMPTY : STR("Standby drill");
}

static bool answer(const struct sms_request *q, const struct sms_message *m)
{
    if (!confirm(q->engine, m->object, q->now, q->out)) {
        sms_respond(q, arena_fmt(out_arena(q->out), "The drill was already confirmed by %s.",
                                 drill_of(q->engine)->record.confirmed.by));
        return false;
    }
    sms_respond_when_stored(q, STR("The drill is confirmed."), out_txn(q->out));
    return true;
}

static void report(const struct sms_request *q, const struct sms_message *m, bool delivered)
{
    OUT_LOG(q->out, LOG_INFO, "standby", "received a delivery report for the drill",
            KV("recipient", m->phone->name), kv_bool("delivered", delivered));
}

void drill_list_message(struct sms_request *q, const struct sms_phone *phone)
{
    static const struct sms_subject_kind kind = {open_title, answer, report};
    struct sent_drill *sent = &drill_of(q->engine)->record.sent;

    for (struct drill_recipient *to = sent->v; to < sent->v + sent->n; to++) {
        if (to->target_hash == drill_target_hash(phone->recipient))
            sms_add_message(
                q, (struct sms_message){&kind, phone, STR(DRILL_SUBJECT), sent->wall_ms, to});
    }
}

/* ---- typed codes ---- */

static const struct drill_recipient *find_code(const struct sent_drill *sent, struct str code,
                                               struct now now)
{
    if (sent->wall_ms <= now.wall_ms - SMS_CODE_LIFETIME_MS)
        return NULL;
    for (size_t n = 0; n < sent->n; n++) {
        if (str_eq_c(code, sent->v[n].code))
            return &sent->v[n];
    }
    return NULL;
}

void drill_confirm_post(struct edge *e, const struct engine_request *r, struct now now,
                        struct out *out)
{
    const struct drill_recipient *by;
    const struct json_view *body;
    struct json_writer *w;

    if (!str_eq_c(r->method, "POST")) {
        out_reply_error(out, r->id, 405, "method_not_allowed");
        return;
    }
    if (json_view_parse_object(r->body, out_arena(out), &body, NULL) < 0) {
        out_reply_error(out, r->id, 400, "the body must be a JSON object with a \"code\"");
        return;
    }
    by = find_code(&drill_of(e)->record.sent, str_trim(json_view_text(body, "code")), now);
    if (by == NULL) {
        out_reply_error(out, r->id, 400,
                        "the code does not match this site's latest drill, or has expired; check "
                        "the code, or send a new drill");
        return;
    }
    (void)confirm(e, by, now, out);
    w = response_begin(out);
    drill_write_status(e, w);
    out_reply_json(out, r->id, 200, json_finish(w));
}

/* ---- status ---- */

void drill_write_status(const struct edge *e, struct json_writer *w)
{
    const struct drill_record *r = &drill_of(e)->record;

    if (r->sent.id == 0)
        return;
    json_key_object(w, "drill");
    json_put_time(w, "sent_at", r->sent.wall_ms);
    JSON_PUT(w, kv_bool("confirmed", is_confirmed(r)));
    if (r->confirmed.id != 0) {
        json_put_time(w, "last_confirmed_at", r->confirmed.wall_ms);
        json_put_str(w, "last_confirmed_by", str_from(r->confirmed.by));
    }
    json_close_object(w);
}

void drill_metrics(const struct edge *e, struct metrics *m)
{
    if (edge_is_federated(e))
        metrics_gauge(m, "tocsin_standby_drill_confirmed_timestamp_seconds",
                      "Time at which a standby drill was last confirmed, or 0 if none has been.",
                      drill_of(e)->record.confirmed.wall_ms / MS_PER_S);
}
