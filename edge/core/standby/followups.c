#include "edge/core/standby/followups.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/escalation/followup.h"
#include "common/core/metrics/metrics_writer.h"
#include "edge/core/node/node.h"
#include "edge/core/node/rows.h"
#include "edge/core/standby/followups_internal.h"
#include "edge/core/standby/outbox_adapter.h"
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
    JSON_FIELD(struct tracked_page_row, "open_until_ms", open_until_wall_ms, .optional = true),
    JSON_FIELD(struct tracked_page_row, "reopens", reopens, .optional = true),
    JSON_FIELD(struct tracked_page_row, "flapping", flapping, .optional = true),
    JSON_FIELD(struct tracked_page_row, "forced_at_ms", forced_wall_ms, .optional = true),
    JSON_FIELD(struct tracked_page_row, "from_peer", is_from_peer, .optional = true),
};

struct standby_followups *standby_followups_new(struct edge *e, struct rand *rand)
{
    struct standby_followups *t = xcalloc(1, sizeof(*t));

    t->rand = rand;
    TAILQ_INIT(&t->pages);
    outbox_init(&t->outbox, &standby_followup_kind, &edge_outbox_host, e, rand);
    return t;
}

/* ---- tracked pages ---- */

void tracked_page_drop(struct standby_followups *t, struct tracked_page *p, struct out *out)
{
    struct tracked_incident *i = p->incident;

    outbox_remove(&t->outbox, &p->outgoing, out);
    if (out != NULL)
        out_delete(out, EDGE_ROW_FOLLOWUP, str_from(p->r.id));
    TAILQ_REMOVE(&i->pages, p, link);
    TAILQ_REMOVE(&t->pages, p, age);
    t->n--;
    if (TAILQ_EMPTY(&i->pages)) {
        HASH_DELETE(hh, t->by_id, i);
        free(i);
    }
    free(p);
}

void standby_followups_free(struct standby_followups *t)
{
    struct tracked_page *p;

    while ((p = TAILQ_FIRST(&t->pages)) != NULL)
        tracked_page_drop(t, p, NULL);
    outbox_clear(&t->outbox);
    free(t);
}

void tracked_page_store(const struct tracked_page *p, struct out *out)
{
    struct json_writer w;
    struct buf b CLEARED = BUF_EMPTY;

    json_begin(&w, &b);
    JSON_PUT_FIELDS(&w, fields, &p->r);
    json_key_array(&w, "alerts");
    for (size_t n = 0; n < p->alerts_n; n++)
        json_add_hex(&w, p->alerts[n]);
    json_close_array(&w);
    out_put(out, EDGE_ROW_FOLLOWUP, str_from(p->r.id), json_end(&w));
}

void tracked_page_mark_sent(struct tracked_page *p, struct out *out)
{
    if (p->event == NOTICE_REOPENED) {
        p->r.last_sent = followup_after_reopened(tracked_page_is_acked(p), p->r.key[0] != '\0');
        p->r.flapping = p->incident->flapping = true;
        p->r.reopens++;
        if (p->r.key[0] != '\0' && p->outgoing.attempt.to != NULL)
            p->r.open_until_wall_ms =
                p->outgoing.attempt.env->now.wall_ms + p->outgoing.attempt.to->retrigger_ms;
    } else {
        p->r.last_sent = p->event;
    }
    p->event = NOTICE_PAGE;
    p->r.sending = NOTICE_PAGE;
    p->paged_again = false;
    tracked_page_store(p, out);
}

static struct tracked_page *add_page(struct standby_followups *t, const struct tracked_page_row *r,
                                     int64_t at_mono_ms)
{
    struct tracked_page *p = xcalloc(1, sizeof(*p));
    struct tracked_incident *i;

    HASH_FIND_STR(t->by_id, r->incident, i);
    if (i == NULL) {
        i = xcalloc(1, sizeof(*i));
        memcpy(i->id, r->incident, sizeof(i->id));
        i->acked_mono_ms = STANDBY_LONG_AGO;
        TAILQ_INIT(&i->pages);
        HASH_ADD_STR(t->by_id, id, i);
    }
    p->r = *r;
    p->incident = i;
    i->flapping |= r->flapping;
    p->at_mono_ms = at_mono_ms;
    outbox_add(&t->outbox, &p->outgoing, str_from(p->r.shown_id));
    p->outgoing.attempt.repeats = true;
    TAILQ_INSERT_TAIL(&i->pages, p, link);
    TAILQ_INSERT_TAIL(&t->pages, p, age);
    t->n++;
    t->high = t->scan_mono_ms = 0;
    return p;
}

bool tracked_page_same_target(const struct tracked_page *p, const struct tracked_page_row *r)
{
    return strcmp(p->r.receiver, r->receiver) == 0 && strcmp(p->r.integration, r->integration) == 0;
}

static bool is_open_in_service(const struct tracked_page *p, const struct standby_incident *i,
                               const struct receiver_integration *to, struct now now)
{
    return p->r.last_sent == NOTICE_PAGE && p->event == NOTICE_PAGE &&
           p->r.generation == i->r.generation && !tracked_page_is_acked(p) &&
           i->ack_mono_ms <= p->at_mono_ms && p->r.open_until_wall_ms > now.wall_ms &&
           p->r.open_until_wall_ms <= now.wall_ms + to->retrigger_ms;
}

void standby_followups_continue_page(const struct standby_followups *t,
                                     const struct standby_incident *i, const struct receiver *r,
                                     const struct receiver_integration *to, struct now now,
                                     struct notice_page *ret, struct arena *a)
{
    struct str integration = arena_fmt(a, "%s[%zu]", to->integration->name, to->index);
    const struct tracked_page *p, *last = NULL;
    struct tracked_incident *incident;

    HASH_FIND_STR(t->by_id, i->r.id, incident);
    if (incident == NULL)
        return;
    TAILQ_FOREACH (p, &incident->pages, link) {
        if (str_eq_c(r->name, p->r.receiver) && str_eq_c(integration, p->r.integration))
            last = p;
    }
    if (last == NULL || !is_open_in_service(last, i, to, now))
        return;
    ret->repeats_open = true;
    ret->key = arena_str(a, str_from(last->r.key));
    ret->address = arena_str(a, str_from(last->r.address));
}

static struct tracked_page_row new_row(struct standby_followups *t,
                                       const struct standby_incident *i, const struct receiver *r,
                                       const struct receiver_integration *to, int64_t wall_ms)
{
    struct tracked_page_row row = {.at_wall_ms = wall_ms,
                                   .opened_wall_ms = wall_ms,
                                   .step = i->r.steps,
                                   .generation = i->r.generation};

    (void)snprintf(row.id, sizeof(row.id), "%016lx", rand_u64(t->rand));
    (void)snprintf(row.incident, sizeof(row.incident), "%s", i->r.id);
    (void)snprintf(row.shown_id, sizeof(row.shown_id), "%s", standby_display_id(i));
    str_copy(row.title, sizeof(row.title), str_sub(str_from(i->title), 0, sizeof(row.title) - 1));
    str_copy(row.receiver, sizeof(row.receiver), r->name);
    (void)snprintf(row.integration, sizeof(row.integration), "%s[%zu]", to->integration->name,
                   to->index);
    return row;
}

static void add_alerts(const struct edge *e, struct tracked_page *p,
                       const struct standby_incident *i)
{
    VEC_EACH (&i->firing, uint64_t, fp) {
        const struct alert *a = alerts_find(edge_alerts(e), *fp);

        if (a != NULL)
            p->r.opened_wall_ms = min_i64(p->r.opened_wall_ms, a->starts_wall_ms);
        if (a != NULL && p->alerts_n < FOLLOWUP_ALERTS_MAX)
            p->alerts[p->alerts_n++] = *fp;
    }
}

void standby_followups_track(struct edge *e, struct standby_followups *t,
                             const struct standby_incident *i, const struct receiver *r,
                             const struct outbox_message *message, struct now now, struct out *out)
{
    const struct attempt *page = &message->attempt;
    const struct receiver_integration *to = page->to;
    int64_t open_ms = attempt_open_ms(page);
    struct tracked_page_row row = new_row(t, i, r, to, now.wall_ms);
    struct tracked_incident *incident;
    struct tracked_page *p, *next;

    if (to->integration->keeps_pages)
        str_copy(row.key, sizeof(row.key), message_key(page->call));
    str_copy(row.address, sizeof(row.address), page->call->address);
    row.self_repeating = !to->integration->keeps_pages && page->call->escalates_ms > 0;
    row.open_until_wall_ms = open_ms > 0 ? now.wall_ms + open_ms : 0;
    HASH_FIND_STR(t->by_id, row.incident, incident);
    row.flapping = incident != NULL && incident->flapping;
    for (p = incident != NULL ? TAILQ_FIRST(&incident->pages) : NULL; p != NULL; p = next) {
        next = TAILQ_NEXT(p, link);
        row.flapping |= p->r.last_sent == NOTICE_RESOLVED && tracked_page_can_reopen(t, p, now);
        if (!tracked_page_same_target(p, &row) || strcmp(p->r.key, row.key) != 0)
            continue;
        if (page->call->continues_open_page || message->digest_id != 0)
            row.open_until_wall_ms = p->r.open_until_wall_ms;
        if (message->digest_id != 0)
            memcpy(row.address, p->r.address, sizeof(row.address));
        row.self_repeating |= p->r.self_repeating;
        /* The new page takes over, because one follow-up serves both pages. */
        tracked_page_drop(t, p, out);
    }
    if (t->n >= PAGES_MAX) {
        t->count.forgotten++;
        tracked_page_drop(t, TAILQ_FIRST(&t->pages), out);
    }
    p = add_page(t, &row, now.mono_ms);
    add_alerts(e, p, i);
    tracked_page_store(p, out);
}

bool standby_followups_restore(struct standby_followups *t, const struct row_op *row,
                               struct now now)
{
    struct json_object *o = NULL, *alerts = NULL;
    struct tracked_page_row r = {0};
    struct tracked_page *p;
    bool ok = json_parse_object(row->value, &o, NULL) == 0 &&
              JSON_GET_FIELDS(o, fields, &r, NULL) == 0 && str_eq_c(row->key, r.id) &&
              r.incident[0] != '\0' &&
              (r.last_sent <= NOTICE_ACKNOWLEDGED || r.last_sent == NOTICE_RESOLVED) &&
              json_get_array(o, "alerts", &alerts, NULL) == 0;

    if (ok) {
        p = add_page(t, &r, now.mono_ms - max_i64(now.wall_ms - r.at_wall_ms, 0));
        p->resolved_mono_ms = now.mono_ms - max_i64(now.wall_ms - r.resolved_wall_ms, 0);
        JSON_EACH (alerts, it) {
            if (p->alerts_n < FOLLOWUP_ALERTS_MAX && json_object_is_type(it.o, json_type_string) &&
                str_to_hex_u64(json_str(it.o), &p->alerts[p->alerts_n]))
                p->alerts_n++;
        }
    }
    json_object_put(o);
    return ok;
}

/* Replaces this edge's page to the integration with the later page of a peer. */
static void track_peer_page(struct edge *e, struct standby_followups *t,
                            const struct standby_incident *i, struct tracked_page_row row,
                            struct out *out)
{
    struct tracked_incident *incident;
    struct tracked_page *p, *next;

    HASH_FIND_STR(t->by_id, i->r.id, incident);
    for (p = incident != NULL ? TAILQ_FIRST(&incident->pages) : NULL; p != NULL; p = next) {
        next = TAILQ_NEXT(p, link);
        if (tracked_page_same_target(p, &row))
            tracked_page_drop(t, p, out);
    }
    if (t->n >= PAGES_MAX / 2)
        return;
    p = add_page(t, &row, i->step_mono_ms);
    p->r.is_from_peer = true;
    add_alerts(e, p, i);
    tracked_page_store(p, out);
}

void standby_followups_yield(struct edge *e, struct standby_followups *t,
                             const struct standby_incident *i, struct out *out)
{
    const struct standby_config *c = &edge_config(e)->federation->standby;
    const struct standby_step *step;

    if (c->steps_n == 0 || i->r.steps == 0 || str_eq_c(edge_options(e)->node, i->r.by))
        return;
    step = &c->steps[(i->r.steps - 1) % c->steps_n];
    for (size_t n = 0; n < step->notify_n; n++) {
        const struct receiver *r = step->notify[n];

        for (size_t k = 0; k < r->n; k++) {
            if (!r->v[k].integration->keeps_pages)
                track_peer_page(e, t, i, new_row(t, i, r, &r->v[k], i->r.step_wall_ms), out);
        }
    }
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
