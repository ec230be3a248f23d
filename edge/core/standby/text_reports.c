#include "edge/core/standby/text_reports.h"

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/escalation/facts/record.h"
#include "common/core/escalation/standby_record.h"
#include "common/core/integrations/services/sms_gateway.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/roster/recipients.h"

#define TEXTS_MAX 64 /* Further texts of a step count as delivered. */

uint64_t standby_text_destination(struct str target, const struct receiver_integration *to)
{
    return xxh64(target.p, target.n, to->index);
}

static struct standby_text *find(const struct standby_texts *l, uint64_t destination)
{
    VEC_EACH (l, struct standby_text, text) {
        if (text->destination == destination)
            return text;
    }
    return NULL;
}

bool standby_texts_report(struct standby_texts *l, const struct standby_text *report)
{
    struct standby_text *known = find(l, report->destination);
    bool changed;

    if (known == NULL || known->sent_wall_ms != report->sent_wall_ms)
        return false;
    changed = RAISE(known->tried_wall_ms, report->tried_wall_ms);
    changed |= RAISE(known->delivered, report->delivered);
    changed |= RAISE(known->undelivered, report->undelivered);
    return changed;
}

bool standby_texts_add(struct standby_texts *l, const struct standby_text *text)
{
    struct standby_text *known = find(l, text->destination);

    if (known != NULL && known->sent_wall_ms >= text->sent_wall_ms)
        return standby_texts_report(l, text);
    if (known == NULL && l->n == TEXTS_MAX)
        return false;
    if (known == NULL)
        known = VEC_PUSH(l);
    *known = *text;
    return true;
}

/* ---- failed pages ---- */

/* A missing report must not cause a resend, so it never begins another round. */
static bool may_time_out(const struct edge *e, const struct incident_facts *facts, struct now now,
                         struct arena *a)
{
    size_t next = (size_t)facts->shared.at.step + 1;

    return standby_recipients_from(e, next, now.wall_ms, a).step >= next;
}

/* Returns when all integrations of the recipient have failed, or TIME_NEVER. */
static int64_t fails_wall_ms(const struct standby_texts *l, const struct standby_recipient *r,
                             bool times_out)
{
    int64_t ret = TIME_NEVER, last_ms = 0;

    VEC_EACH (r->receiver, const struct receiver_integration, to) {
        const struct sms_gateway *gw = sms_gateway_of(to->integration, to->config);
        const struct standby_text *text = find(l, standby_text_destination(r->target, to));
        int64_t timeout_ms = times_out ? sms_gateway_report_timeout_ms(gw) : 0;

        if (!standby_recipient_suits(r, to))
            continue;
        if (gw == NULL || text == NULL || text->delivered)
            return TIME_NEVER;
        if (!text->undelivered && timeout_ms == 0)
            return TIME_NEVER;
        if (!text->undelivered)
            last_ms = max_i64(last_ms, standby_clamp_time(text->tried_wall_ms) + timeout_ms);
        ret = last_ms;
    }
    return ret;
}

int64_t standby_texts_review(const struct edge *e, const struct standby_texts *l,
                             struct incident_facts *facts, bool is_own_step, struct now now,
                             struct out *out)
{
    int64_t wake_ms = TIME_NEVER;

    if (l->n == 0)
        return TIME_NEVER;
    VEC_EACH (&facts->step_pages, struct step_page, page) {
        struct standby_recipient r;
        int64_t wall_ms;

        if (!page->done || !standby_recipient_find(e, str_from(page->target), &r))
            continue;
        wall_ms = fails_wall_ms(l, &r, is_own_step && may_time_out(e, facts, now, out_arena(out)));
        if (wall_ms <= now.wall_ms) {
            OUT_LOG(out, LOG_WARN, "standby",
                    "a page has failed because the SMS gateway did not confirm its delivery",
                    KV("target", r.target));
            facts_page_deferred(
                page); /* Withdraws the acceptance, which would outweigh a failure. */
            facts_page_finished(page, FAILURE_REJECTED);
        } else if (wall_ms != TIME_NEVER) {
            wake_ms = min_i64(wake_ms, now.mono_ms + wall_ms - now.wall_ms);
        }
    }
    return wake_ms;
}

/* ---- the record ---- */

void standby_texts_write(struct json_writer *w, const struct standby_texts *l)
{
    if (l->n == 0)
        return;
    json_key_array(w, "texts");
    VEC_EACH (l, const struct standby_text, text) {
        json_open_object(w);
        JSON_PUT(w, KV_HEX("to", text->destination), KV("at_ms", text->sent_wall_ms),
                 KV("tried_ms", text->tried_wall_ms), kv_bool("delivered", text->delivered),
                 kv_bool("undelivered", text->undelivered));
        json_close_object(w);
    }
    json_close_array(w);
}

bool standby_texts_merge(struct standby_texts *l, const struct json_view *record)
{
    const struct json_view *list = NULL;
    bool changed = false;

    if (JSON_GET(record, NULL, INTO_ARRAY("texts", &list)) < 0)
        return false;
    JSON_VIEW_EACH (list, it) {
        struct standby_text text = {0};

        if (JSON_GET(it, NULL, INTO_HEX("to", &text.destination), INTO("at_ms", &text.sent_wall_ms),
                     INTO("tried_ms", &text.tried_wall_ms), INTO("delivered", &text.delivered),
                     INTO("undelivered", &text.undelivered)) == 0)
            changed |= standby_texts_add(l, &text);
    }
    return changed;
}
