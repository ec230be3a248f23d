#include "edge/core/standby/followups.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/integrations/earlier_messages.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/metrics/metrics_writer.h"
#include "edge/core/alerts/doubt.h"
#include "edge/core/node/node.h"
#include "edge/core/node/rows.h"
#include "edge/core/standby/followups_internal.h"
#include "edge/core/standby/pages.h"
#include "edge/core/standby/reconcile.h"
#include "edge/core/standby/standby_internal.h"

/* Maximum number of tracked pages. Beyond it, the oldest page gets no more follow-ups. */
#define PAGES_MAX 10000

static const struct json_field fields[] = {
    JSON_FIELD(struct tracked_page_row, "id", id),
    JSON_FIELD(struct tracked_page_row, "incident", incident),
    JSON_FIELD(struct tracked_page_row, "as", shown_id),
    JSON_FIELD(struct tracked_page_row, "title", title),
    JSON_FIELD(struct tracked_page_row, "self_repeating", self_repeating, .optional = true),
    JSON_FIELD(struct tracked_page_row, "to", receiver),
    JSON_FIELD(struct tracked_page_row, "entry", integration),
    JSON_FIELD(struct tracked_page_row, "key", key, .optional = true),
    JSON_FIELD(struct tracked_page_row, "at_ms", at_wall_ms),
    JSON_FIELD(struct tracked_page_row, "opened_at_ms", opened_wall_ms),
    JSON_FIELD(struct tracked_page_row, "step", step),
    JSON_FIELD(struct tracked_page_row, "generation", generation),
    JSON_FIELD(struct tracked_page_row, "heard", last_sent, .optional = true),
    JSON_FIELD(struct tracked_page_row, "begun", sending, .optional = true),
    JSON_FIELD(struct tracked_page_row, "resolved_at_ms", resolved_wall_ms, .optional = true),
    JSON_FIELD(struct tracked_page_row, "address", address, .optional = true),
    JSON_FIELD(struct tracked_page_row, "handle", handle, .optional = true),
    JSON_FIELD(struct tracked_page_row, "open_until_ms", open_until_wall_ms, .optional = true),
    JSON_FIELD(struct tracked_page_row, "reopens", reopens, .optional = true),
    JSON_FIELD(struct tracked_page_row, "flapping", flapping, .optional = true),
    JSON_FIELD(struct tracked_page_row, "forced_at_ms", forced_wall_ms, .optional = true),
    JSON_FIELD(struct tracked_page_row, "from_peer", is_from_peer, .optional = true),
};

/* ---- tracked pages ---- */

void tracked_page_drop(struct standby_followups *t, struct followup_message *p, struct out *out)
{
    outbox_remove(&t->outbox, &p->outgoing, out);
    if (out != NULL)
        out_delete(out, EDGE_ROW_FOLLOWUP, str_from(p->r.id));
    p->fact->message = NULL;
    facts_forget_sent_page(&p->incident->facts, p->fact);
    arena_free(p->arena);
    free(p);
}

void tracked_page_write(struct json_writer *w, const struct tracked_page_row *r)
{
    JSON_PUT_FIELDS(w, fields, r);
    json_key_array(w, "alerts");
    for (size_t n = 0; n < r->alerts_n; n++)
        json_add_hex(w, r->alerts[n]);
    json_close_array(w);
}

void tracked_page_store(const struct followup_message *p, struct out *out)
{
    struct json_writer w;
    struct buf b CLEARED = BUF_EMPTY;

    json_begin(&w, &b);
    tracked_page_write(&w, &p->r);
    out_put(out, EDGE_ROW_FOLLOWUP, str_from(p->r.id), json_end(&w));
}

void tracked_page_keep_messages(struct tracked_page_row *r, const struct followup_message *p,
                                const struct receiver_integration *to)
{
    if (to->limits.update_rate.interval_ms == 0)
        return;

    struct arena *a CLEARED_ARENA = arena_new(KIB(1));
    struct str list = earlier_messages_add(a, str_from(p->r.address), str_from(p->r.handle));

    /* A message that shows the incident as resolved is final. */
    str_copy(r->address, sizeof(r->address),
             p->fact->last_sent != NOTICE_RESOLVED ? list : STR_EMPTY);
}

/* The other services use handles for buttons, which standby pages do not have. */
void tracked_page_save_handle(struct tracked_page_row *r, const struct attempt *sent)
{
    if (sent->to->integration == &integration_slack && sent->call->handle.n > 0)
        str_copy(r->handle, sizeof(r->handle), sent->call->handle);
}

/* M8: if the incident reopened while the resolved notification was in flight, a page that is still
 * on its way corrects that notification, so the step is not repeated. */
static void record_pending_correction(const struct followup_message *p, struct now now)
{
    struct incident_facts *facts = &p->incident->facts;
    struct new_fact fact = {.kind = FACT_SENT_PAGE_REOPENED};

    if (p->event != NOTICE_RESOLVED || !standby_target_has_page(p->incident, p->r.receiver))
        return;
    while (facts->paged.v[fact.index] != p->fact)
        fact.index++;
    (void)facts_add(facts, &fact, now);
}

void tracked_page_record_sent(struct followup_message *p, struct now now, struct out *out)
{
    if (p->event == NOTICE_REOPENED) {
        bool is_answered = answers_stop_run(&p->incident->facts.shared);

        facts_reopening_sent(p->fact, "", is_answered, now);
        p->r.flapping = p->incident->flapping = true;
        p->r.reopens++;
        if (p->r.key[0] != '\0' && p->outgoing.attempt.to != NULL)
            p->r.open_until_wall_ms = now.wall_ms + p->outgoing.attempt.to->retrigger_ms;
    } else {
        facts_followup_sent(p->fact, p->event);
        record_pending_correction(p, now);
    }
    p->r.last_sent = p->fact->last_sent;
    p->r.sending = p->event = NOTICE_PAGE;
    tracked_page_store(p, out);
}

/* Records the Message fact for a row. It replaces an earlier page that the same follow-up serves.
 */
static struct followup_message *add_page(struct standby_followups *t, struct standby_incident *i,
                                         const struct tracked_page_row *r, int64_t at_mono_ms,
                                         struct out *out)
{
    struct sent_page *old = sent_page_find(&i->facts.paged, r->receiver, r->integration, r->key);
    struct followup_message *p = xcalloc(1, sizeof(*p));

    if (old == NULL) {
        old = sent_page_to_evict(&i->facts.paged);
        if (old == NULL && t->outbox.n >= PAGES_MAX)
            old = tracked_page_of(TAILQ_FIRST(&t->outbox.messages))->fact;
        t->count.forgotten += old != NULL;
    }
    if (old != NULL)
        tracked_page_drop(t, old->message, out);
    p->r = *r;
    p->incident = i;
    p->at_mono_ms = at_mono_ms;
    p->fact = facts_page_sent(&i->facts, &(struct sent_page_fact){.target = r->receiver,
                                                                  .integration = r->integration,
                                                                  .key = r->key,
                                                                  .by = ""});
    p->fact->message = p;
    facts_followup_sent(p->fact, r->last_sent);
    outbox_add(&t->outbox, &p->outgoing, str_from(p->r.shown_id));
    p->outgoing.attempt.repeats = true;
    return p;
}

static bool is_open_in_service(const struct followup_message *p, const struct standby_incident *i,
                               const struct receiver_integration *to, struct now now)
{
    /* A follow-up, whether sent or scheduled, changes the page's state in the service. */
    if (p->r.last_sent != NOTICE_PAGE || p->event != NOTICE_PAGE)
        return false;

    if (p->r.generation != i->r.generation)
        return false;

    /* A page that follows an answer is not a repeat, even if that answer has ended. */
    if (answers_stop_run(&i->facts.shared) || i->ack_mono_ms > p->at_mono_ms)
        return false;

    if (p->r.open_until_wall_ms <= now.wall_ms)
        return false;

    /* The end is too far ahead if the clock was set back or retrigger_after was shortened. */
    return p->r.open_until_wall_ms <= now.wall_ms + to->retrigger_ms;
}

void standby_followups_continue_page(const struct standby_incident *i,
                                     const struct standby_recipient *r,
                                     const struct receiver_integration *to, struct now now,
                                     struct notice_page *ret, struct arena *a)
{
    struct str integration = arena_fmt(a, "%s[%zu]", to->integration->name, to->index);
    const struct followup_message *last = NULL;

    VEC_EACH (&i->facts.paged, struct sent_page *, p) {
        if (str_eq_c(r->target, (*p)->target) && str_eq_c(integration, (*p)->integration))
            last = (*p)->message;
    }
    if (last == NULL || !is_open_in_service(last, i, to, now))
        return;
    ret->repeats_open = true;
    ret->key = arena_str(a, str_from(last->r.key));
    ret->address = arena_str(a, str_from(last->r.address));
}

struct tracked_page_row tracked_page_new_row(const struct edge *e, const struct standby_incident *i,
                                             const struct standby_recipient *r,
                                             const struct receiver_integration *to, int64_t wall_ms)
{
    struct tracked_page_row row = {.at_wall_ms = wall_ms,
                                   .opened_wall_ms = wall_ms,
                                   .step = i->r.steps,
                                   .generation = i->r.generation,
                                   .flapping = i->flapping};

    (void)snprintf(row.id, sizeof(row.id), "%016lx", rand_u64(&edge_standby(e)->rand));
    (void)snprintf(row.incident, sizeof(row.incident), "%s", i->r.id);
    (void)snprintf(row.shown_id, sizeof(row.shown_id), "%s", standby_display_id(i));
    str_copy(row.title, sizeof(row.title), str_sub(str_from(i->title), 0, sizeof(row.title) - 1));
    str_copy(row.receiver, sizeof(row.receiver), r->target);
    (void)snprintf(row.integration, sizeof(row.integration), "%s[%zu]", to->integration->name,
                   to->index);
    tracked_page_add_alerts(e, i, &row);
    return row;
}

void tracked_page_add_alerts(const struct edge *e, const struct standby_incident *i,
                             struct tracked_page_row *r)
{
    VEC_EACH (&i->firing, uint64_t, fp) {
        const struct alert *a = alerts_find(edge_alerts(e), *fp);

        if (a != NULL)
            r->opened_wall_ms = min_i64(r->opened_wall_ms, paging_starts_wall_ms(e, a));
        if (a != NULL && r->alerts_n < FOLLOWUP_ALERTS_MAX)
            r->alerts[r->alerts_n++] = *fp;
    }
}

void tracked_page_describe(const struct standby_incident *i, const struct outbox_message *message,
                           struct tracked_page_row *r)
{
    const struct attempt *page = &message->attempt;
    const struct receiver_integration *to = page->to;
    int64_t open_ms = attempt_open_ms(page);
    const struct sent_page *earlier;

    if (to->integration->keeps_pages)
        str_copy(r->key, sizeof(r->key), message_key(page->call));
    str_copy(r->address, sizeof(r->address), page->call->address);
    tracked_page_save_handle(r, page);
    r->self_repeating =
        r->handle[0] != '\0' || (!to->integration->keeps_pages && page->call->escalates_ms > 0);
    r->open_until_wall_ms = open_ms > 0 ? r->at_wall_ms + open_ms : 0;
    r->flapping = i->flapping;
    earlier = sent_page_find(&i->facts.paged, r->receiver, r->integration, r->key);
    if (earlier == NULL)
        return;
    if (page->call->continues_open_page || message->digest_id != 0)
        r->open_until_wall_ms = earlier->message->r.open_until_wall_ms;
    if (message->digest_id != 0) {
        memcpy(r->address, earlier->message->r.address, sizeof(r->address));
        memcpy(r->handle, earlier->message->r.handle, sizeof(r->handle));
    } else {
        tracked_page_keep_messages(r, earlier->message, to);
    }
    r->self_repeating |= earlier->message->r.self_repeating;
}

void tracked_page_add(struct standby *s, struct standby_incident *i,
                      const struct tracked_page_row *r, int64_t at_mono_ms, struct out *out)
{
    tracked_page_store(add_page(&s->followups, i, r, at_mono_ms, out), out);
}

bool tracked_page_read(const struct json_view *o, struct tracked_page_row *ret)
{
    const struct json_view *alerts = NULL;

    if (JSON_GET_FIELDS(o, fields, ret, NULL) != 0 || ret->incident[0] == '\0')
        return false;
    if (ret->last_sent > NOTICE_ACKNOWLEDGED && ret->last_sent != NOTICE_RESOLVED)
        return false;
    if (JSON_GET(o, NULL, INTO_ARRAY("alerts", &alerts)) != 0)
        return false;
    JSON_VIEW_EACH (alerts, it) {
        if (ret->alerts_n < FOLLOWUP_ALERTS_MAX && json_view_is(it, JSON_STRING) &&
            str_to_hex_u64(it->text, &ret->alerts[ret->alerts_n]))
            ret->alerts_n++;
    }
    return true;
}

static void restore_page(struct standby *s, struct str key, const struct json_view *o,
                         struct now now)
{
    struct tracked_page_row r = {0};
    struct standby_incident *i;
    struct followup_message *p;

    if (!tracked_page_read(o, &r) || !str_eq_c(key, r.id))
        return;
    i = standby_add_incident(s, str_from(r.incident), str_from(r.title));
    i->flapping |= r.flapping;
    p = add_page(&s->followups, i, &r, mono_of(r.at_wall_ms, now), NULL);
    p->resolved_mono_ms = mono_of(r.resolved_wall_ms, now);
}

void standby_followups_restore(struct standby *s, const struct row_op *row, struct now now)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;

    if (json_view_parse_object(row->value, scratch, &o, NULL) == 0)
        restore_page(s, row->key, o, now);
}

static void yield_recipient(struct edge *e, struct standby_incident *i,
                            const struct standby_recipient *r, struct out *out)
{
    struct standby_followups *t = &edge_standby(e)->followups;

    for (size_t n = i->facts.paged.n; n-- > 0;) {
        const struct sent_page *p = i->facts.paged.v[n];

        if (str_eq_c(r->target, p->target) &&
            (p->key[0] == '\0' || p->last_sent == NOTICE_RESOLVED))
            tracked_page_drop(t, p->message, out);
    }
    for (size_t n = 0; n < r->receiver->n && t->outbox.n < PAGES_MAX / 2; n++) {
        const struct receiver_integration *to = &r->receiver->v[n];
        struct tracked_page_row row;

        if (to->integration->keeps_pages || !standby_recipient_suits(r, to))
            continue;
        row = tracked_page_new_row(e, i, r, to, i->r.step_wall_ms);
        row.is_from_peer = true;
        tracked_page_add(edge_standby(e), i, &row, i->step_mono_ms, out);
    }
}

void standby_followups_yield(struct edge *e, struct standby_incident *i, struct out *out)
{
    const struct standby_config *c = &edge_config(e)->federation->standby;
    struct standby_recipients all;

    if (c->steps_n == 0 || i->r.steps == 0 || standby_is_own_step(e, i))
        return;
    all =
        standby_recipients_of(e, (i->r.steps - 1) % c->steps_n, i->r.step_wall_ms, out_arena(out));
    VEC_EACH (&all, const struct standby_recipient, r)
        yield_recipient(e, i, r, out);
}

void standby_followups_metrics(const struct standby_followups *t, struct metrics *m)
{
    metrics_family(
        m, "tocsin_standby_told_total", "counter",
        "Total number of follow-up notifications sent to recipients of standby pages, by event.");
    for (enum notice_event e = NOTICE_ACKNOWLEDGED; e <= NOTICE_REOPENED; e++)
        metrics_labeled(m, "tocsin_standby_told_total", "event", notice_event_name(e),
                        t->count.sent[e]);
    metrics_counter(m, "tocsin_standby_not_told_total",
                    "Total number of standby follow-up notifications that were rejected or could "
                    "not be delivered within an hour.",
                    t->outbox.counts.given_up);
    metrics_counter(m, "tocsin_standby_forgotten_total",
                    "Total number of standby pages that get no follow-up notifications because the "
                    "limit on tracked pages was reached.",
                    t->count.forgotten);
}
