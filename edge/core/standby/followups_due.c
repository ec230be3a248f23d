/* Periodically checks the state of the incidents that this edge has paged for, and decides which
 * follow-up each tracked page needs. */
#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/escalation/facts/shared_incident_json.h"
#include "common/core/escalation/followup.h"
#include "edge/core/cluster/alert_sharing.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/standby/followups_internal.h"
#include "edge/core/standby/pages.h"
#include "edge/core/standby/spool_rejected_alerts.h"
#include "edge/core/standby/standby_internal.h"
#include "edge/core/uplink/paging_duty_grant.h"
#include "edge/core/uplink/uplink.h"

#define SCAN_MS (5 * MS_PER_S)
/* The pause between scans grows by 1 ms for this many alerts scanned. */
#define SCANNED_PER_MS 100

struct scan {
    struct edge *e;
    struct standby *s;
    struct standby_followups *t;
    struct now now;
    struct out *out;
    size_t n;
};

static struct tracked_incident *incident_of(struct scan *scan, const struct alert *a)
{
    struct tracked_incident *i;
    char id[STANDBY_ID_N + 1];

    scan->n++;
    standby_make_id(id, edge_config(scan->e)->federation->site, alert_label(a, STR("alertname")),
                    alert_label(a, STR("service")));
    HASH_FIND_STR(scan->t->by_id, id, i);
    return i;
}

static void scan_resolve(const struct spool_resolve *r, void *arg)
{
    struct scan *scan = arg;
    const struct alert *a = r->end.in_doubt ? alerts_find(edge_alerts(scan->e), r->fp) : NULL;
    struct tracked_incident *i = a != NULL ? incident_of(scan, a) : NULL;

    if (i != NULL)
        i->doubt_ends_mono_ms = max_i64(i->doubt_ends_mono_ms, r->end.mono_ms + scan->s->reopen_ms);
}

static void note_firing(struct scan *scan, const struct alert *a, bool suppressed)
{
    struct tracked_incident *i =
        a != NULL && alert_fires_for_paging(a) ? incident_of(scan, a) : NULL;

    if (i != NULL) {
        i->firing = true;
        i->firing_fp = a->fp;
        alert_sharing_add(scan->e, a);
        i->unsuppressed |= !suppressed;
    }
}

static void scan_spool_row(const struct spool_row *row, void *arg)
{
    struct scan *scan = arg;

    note_firing(scan, alerts_find(edge_alerts(scan->e), row->fp), row->suppressed.n > 0);
}

static void scan_overflow_alert(const struct alert *a, int64_t since_mono_ms UNUSED, void *arg)
{
    note_firing(arg, a, false);
}

/* Returns whether the alert is in `ids`, the `forced_alerts` array of a mirror (see
 * global/core/incident/force_resolved_alerts.c). */
static bool is_listed(const struct scan *scan, const struct alert *a, const struct json_view *ids)
{
    struct str site = edge_config(scan->e)->federation->site;
    uint64_t own = standby_site_firing_id(site, a->fp, a->starts_wall_ms), id;

    JSON_VIEW_EACH (ids, it) {
        if (json_view_is(it, JSON_STRING) && str_to_hex_u64(it->text, &id) && id == own)
            return true;
    }
    return false;
}

/* Returns whether the page has firing alerts and all of them are listed in `ids`. A sender may
 * reuse a start time, so the page or the firing must also be older than `at_mono_ms`. */
static bool all_firing_are_listed(const struct scan *scan, const struct tracked_page *p,
                                  const struct json_view *ids, int64_t at_mono_ms)
{
    bool any = false;

    /* If the page's own alerts have resolved, a later alert keeps it open. */
    for (size_t n = 0; n < p->alerts_n + !any; n++) {
        const struct alert *a = alerts_find(
            edge_alerts(scan->e), n < p->alerts_n ? p->alerts[n] : p->incident->firing_fp);

        if (a == NULL || !alert_fires_for_paging(a))
            continue;
        if (!is_listed(scan, a, ids) ||
            at_mono_ms <= min_i64(p->at_mono_ms, a->changed_state_mono_ms))
            return false;
        any = true;
    }
    return any;
}

/* Applies a forced resolve found in a mirror. It closes the pages for its alerts, even though they
 * are still firing. */
static void scan_forced_resolve(struct scan *scan, const struct json_view *ids, int64_t at_ms)
{
    struct tracked_page *p;

    TAILQ_FOREACH (p, &scan->t->pages, age) {
        if (p->r.forced_wall_ms != 0 || !all_firing_are_listed(scan, p, ids, at_ms))
            continue;
        p->r.forced_wall_ms = scan->now.wall_ms - (scan->now.mono_ms - at_ms);
        tracked_page_store(p, scan->out);
    }
}

static void note_ack(struct tracked_incident *i, int64_t mono_ms, int64_t snooze_end_wall_ms,
                     const char *by, const char *comment)
{
    if (mono_ms < i->acked_mono_ms)
        return;
    i->acked_mono_ms = mono_ms;
    i->snooze_end_wall_ms = snooze_end_wall_ms;
    (void)snprintf(i->by, sizeof(i->by), "%s", by != NULL ? by : "");
    (void)snprintf(i->comment, sizeof(i->comment), "%s", comment != NULL ? comment : "");
}

/* Reads forced resolves and acknowledgements from a mirror. This is how the edge learns what users
 * did at the global tier after the site reconnected. */
static void scan_mirror(struct str incident UNUSED, struct str body, int64_t received_mono_ms,
                        void *arg)
{
    struct scan *scan = arg;
    const struct json_view *o = NULL, *keys = NULL, *forced = NULL;
    int64_t forced_ms = 0, to_mono_ms = scan->now.mono_ms - scan->now.wall_ms;
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct shared_incident mirror = {0};
    struct str state = STR_EMPTY;
    struct tracked_incident *i;

    if (!(str_contains(body, STR("\"forced_alerts\"")) ||
          str_contains(body, STR("\"acknowledged\""))) ||
        json_view_parse_object(body, scratch, &o, NULL) < 0 ||
        JSON_GET(o, NULL, INTO("state", &state), INTO_ARRAY("standby", &keys),
                 INTO_ARRAY("forced_alerts", &forced), INTO("resolved_at_ms", &forced_ms)) < 0)
        return;
    if (forced != NULL)
        scan_forced_resolve(scan, forced,
                            min_i64(standby_clamp_time(forced_ms) + to_mono_ms, received_mono_ms));
    if (!str_eq_c(state, "acknowledged") || !shared_incident_read_mirror(o, &mirror))
        keys = NULL;
    JSON_VIEW_EACH (keys, key) {
        struct str id = json_view_is(key, JSON_STRING) ? key->text : STR_EMPTY;

        HASH_FIND(hh, scan->t->by_id, id.p, id.n, i);
        VEC_EACH (&mirror.acks, const struct ack, a) {
            int64_t at_ms = standby_clamp_time(a->at_wall_ms);

            if (i != NULL && !a->revoked)
                note_ack(i, min_i64(at_ms + to_mono_ms, received_mono_ms),
                         a->snooze_ms > 0 ? at_ms + a->snooze_ms : 0, a->user, a->comment);
        }
    }
    shared_incident_clear(&mirror);
}

static void scan_standby_ack(const struct standby *s, struct tracked_incident *i)
{
    const struct standby_incident *from = standby_find(s, str_from(i->id));

    if (s->on && from != NULL && from->unsuppressed > 0 && !from->has_covered_alert)
        i->acked_mono_ms = STANDBY_LONG_AGO; /* The acknowledgement has expired or been revoked. */
    if (from != NULL && from->r.ack.id[0] != '\0' && from->has_covered_alert)
        note_ack(i, from->ack_mono_ms,
                 from->r.ack.snoozed ? standby_snooze_end_wall_ms(&from->r.ack) : 0, from->r.ack.by,
                 from->r.ack.comment);
}

static bool has_firing_alert(const struct edge *e, const struct tracked_page *p)
{
    for (size_t n = 0; n < p->alerts_n; n++) {
        const struct alert *a = alerts_find(edge_alerts(e), p->alerts[n]);

        if (a != NULL && alert_fires_for_paging(a))
            return true;
    }
    return false;
}

/* A peer's record can arrive before its alerts, whose absence then does not mean a resolve. */
static bool awaits_alerts(const struct tracked_page *p)
{
    return p->r.is_from_peer && p->alerts_n == 0;
}

static void scan_firing_alerts(struct edge *e, struct standby *s, struct scan *scan)
{
    struct standby_followups *t = scan->t;
    struct tracked_page *p;

    for (struct tracked_incident *i = t->by_id; i != NULL; i = i->hh.next) {
        i->was_in_doubt = i->doubt_ends_mono_ms > scan->now.mono_ms;
        i->firing = i->unsuppressed = false;
        i->doubt_ends_mono_ms = 0;
    }
    spool_each_resolve(uplink_spool(edge_uplink(e)), scan_resolve, scan);
    spool_each_firing(uplink_spool(edge_uplink(e)), scan_spool_row, scan);
    standby_overflow_each(e, s, scan_overflow_alert, scan);
    TAILQ_FOREACH (p, &t->pages, age) {
        if (awaits_alerts(p) && p->incident->firing && p->incident->firing_fp != 0) {
            p->alerts[p->alerts_n++] = p->incident->firing_fp;
            tracked_page_store(p, scan->out);
        }
        p->incident->firing |= has_firing_alert(e, p);
    }
    for (struct tracked_incident *i = t->by_id; i != NULL; i = i->hh.next) {
        if (i->firing)
            i->resolved_mono_ms = 0;
        else if (i->resolved_mono_ms == 0 || (i->was_in_doubt && i->doubt_ends_mono_ms == 0))
            i->resolved_mono_ms = scan->now.mono_ms;
    }
    t->high = spool_high(uplink_spool(edge_uplink(e)));
}

static bool is_replaced(const struct tracked_page *p)
{
    const struct tracked_page *later = p;

    while (p->r.key[0] != '\0' && (later = TAILQ_NEXT(later, link)) != NULL) {
        if (tracked_page_same_target(later, &p->r))
            return true;
    }
    return false;
}

bool tracked_page_is_acked(const struct tracked_page *p)
{
    return p->incident->acked_mono_ms > p->at_mono_ms;
}

bool tracked_page_can_reopen(const struct standby_followups *t, const struct tracked_page *p,
                             struct now now)
{
    return reopen_within_window(p->resolved_mono_ms, t->reopen_ms, now);
}

/* ---- incidents that fire again after the resolved notification ---- */

static bool is_in_current_step(const struct edge *e, const struct standby_incident *i,
                               const struct tracked_page *p)
{
    const struct standby_config *c = &edge_config(e)->federation->standby;
    const struct standby_step *step = &c->steps[(i->r.steps - 1) % c->steps_n];

    for (size_t n = 0; n < step->notify_n; n++) {
        if (str_eq_c(step->notify[n]->name, p->r.receiver))
            return true;
    }
    return false;
}

/* Returns the page's standby incident if the site is escalating it and the current step includes
 * the page's receiver. Otherwise returns NULL. */
static struct standby_incident *escalating_to(const struct scan *scan, const struct tracked_page *p)
{
    struct standby_incident *i = standby_find(scan->s, str_from(p->incident->id));

    if (!scan->s->on || i == NULL || i->unsuppressed == 0 || i->r.steps == 0 ||
        edge_config(scan->e)->federation->standby.steps_n == 0)
        return NULL;
    return is_in_current_step(scan->e, i, p) ? i : NULL;
}

static bool is_firing_after_resolved(const struct tracked_page *p)
{
    return p->r.last_sent == NOTICE_RESOLVED && p->incident->unsuppressed && !is_replaced(p) &&
           p->r.forced_wall_ms == 0;
}

/* Pages the current step again for an incident that is firing after its resolved notification. Does
 * nothing if a step was taken after the incident resolved, because that step has already paged its
 * receivers. */
static void page_again(struct scan *scan, const struct tracked_page *p)
{
    struct standby_incident *i = escalating_to(scan, p);
    struct tracked_page *other;

    if (i == NULL || (p->r.is_from_peer && uplink_duty(edge_uplink(scan->e))->turn_ms > 0) ||
        p->paged_again || !TAILQ_EMPTY(&i->pages) || i->step_mono_ms > p->resolved_mono_ms)
        return;
    TAILQ_FOREACH (other, &p->incident->pages, link)
        other->paged_again = true;
    standby_page_again(scan->e, scan->s, i, scan->now, scan->out);
}

/* Returns whether the receiver needs NOTICE_REOPENED, which goes only to receivers that will not be
 * paged again. standby_review decides who is paged and may see the alert a second later than this
 * scan, so the result is false until the review has seen it. */
static bool needs_reopened_notice(const struct scan *scan, const struct tracked_page *p)
{
    const struct standby_incident *i = standby_find(scan->s, str_from(p->incident->id));

    return is_firing_after_resolved(p) && !(scan->s->on && i != NULL && i->resolved_mono_ms != 0) &&
           escalating_to(scan, p) == NULL;
}

/* ---- choosing the next follow-up ---- */

static bool wants_resolved(const struct scan *scan, const struct tracked_page *p)
{
    const struct receiver_integration *to =
        tracked_page_integration(scan->e, p, out_arena(scan->out));

    return to != NULL && notice_is_wanted(to, NOTICE_RESOLVED);
}

/* Returns the follow-up that the page needs next, or NOTICE_PAGE if it needs none. Only the
 * resolved notification has a due time. The others are sent as soon as a periodic scan finds the
 * change. */
static enum notice_event next_followup(const struct scan *scan, const struct tracked_page *p,
                                       int64_t *ret_due_mono_ms)
{
    const struct tracked_incident *i = p->incident;
    bool forced = p->r.forced_wall_ms != 0;
    struct followup next = followup_next(&(struct followup_state){
        .last_sent = p->r.last_sent,
        .replaced = is_replaced(p),
        .resolved = forced || i->resolved_mono_ms != 0,
        .resolved_mono_ms = forced ? 0 : i->resolved_mono_ms,
        .forced = forced,
        .flapping = i->flapping,
        .wants_resolved = i->resolved_mono_ms != 0 && wants_resolved(scan, p),
        .reopen_window_ms = scan->t->reopen_ms,
        .acknowledged = tracked_page_is_acked(p),
        .reopened = needs_reopened_notice(scan, p)});

    if (next.event == NOTICE_RESOLVED && !forced) /* M1 */
        next.due_mono_ms = max_i64(next.due_mono_ms, i->doubt_ends_mono_ms);
    *ret_due_mono_ms = next.due_mono_ms;
    return next.event;
}

/* Schedules the page's next follow-up, and cancels a pending one that has become outdated. A
 * resolved or reopened notification that got no response is treated as sent, because it may have
 * arrived and closed or opened the alert in the service. */
static void update_followup(struct scan *scan, struct tracked_page *p)
{
    struct standby_followups *t = scan->t;
    int64_t due_ms;
    enum notice_event event = next_followup(scan, p, &due_ms);

    /* Nothing has changed, or a request is in flight and its response is needed first. */
    if (outbox_is_in_flight(&p->outgoing) || (event == p->event && due_ms == p->due_mono_ms))
        return;
    if (attempt_may_have_arrived(&p->outgoing.attempt) &&
        (p->event == NOTICE_REOPENED || (p->event == NOTICE_RESOLVED && p->incident->firing))) {
        tracked_page_mark_sent(p, scan->out);
        event = next_followup(scan, p, &due_ms);
    }
    outbox_cancel(&t->outbox, &p->outgoing, scan->out);
    p->outgoing.attempt.maybe_delivered = false;
    p->event = event;
    p->due_mono_ms = due_ms;
    p->outgoing.first_try_mono_ms = TIME_NEVER;
    p->outgoing.duplicate_cause = p->r.sending == event ? "restart" : "";
    if (event == NOTICE_RESOLVED) {
        p->resolved_mono_ms = p->incident->resolved_mono_ms;
        p->r.resolved_wall_ms = scan->now.wall_ms - (scan->now.mono_ms - p->resolved_mono_ms);
    }
    if (event != NOTICE_PAGE)
        outbox_schedule(&t->outbox, &p->outgoing, max_i64(due_ms, scan->now.mono_ms));
}

/* Returns whether the page needs no more follow-ups, because its resolved notification is done and
 * it cannot reopen. Alerts that fire again after reopen_window are a new incident. */
static bool is_finished(const struct scan *scan, const struct tracked_page *p)
{
    if (awaits_alerts(p))
        return scan->now.mono_ms > p->at_mono_ms + STANDBY_RETENTION_MS;
    return p->r.last_sent == NOTICE_RESOLVED && p->event == NOTICE_PAGE &&
           (is_replaced(p) || p->r.forced_wall_ms != 0 ||
            !tracked_page_can_reopen(scan->t, p, scan->now));
}

void standby_followups_scan(struct edge *e, struct standby *s, struct standby_followups *t,
                            struct now now, struct out *out)
{
    struct scan scan = {.e = e, .s = s, .t = t, .now = now, .out = out};
    struct tracked_page *p, *next;

    if (t->high != spool_high(uplink_spool(edge_uplink(e))) || s->overflow != NULL)
        scan_firing_alerts(e, s, &scan);
    uplink_each_mirror(edge_uplink(e), t->mirrors_mono_ms, scan_mirror, &scan);
    t->mirrors_mono_ms = now.mono_ms;
    t->reopen_ms = s->reopen_ms;
    for (struct tracked_incident *i = t->by_id; i != NULL; i = i->hh.next)
        scan_standby_ack(s, i);
    TAILQ_FOREACH_SAFE (p, &t->pages, age, next) {
        if (is_finished(&scan, p)) {
            tracked_page_drop(t, p, out);
            continue;
        }
        if (!awaits_alerts(p))
            update_followup(&scan, p);
        if (is_firing_after_resolved(p))
            page_again(&scan, p);
    }
    t->scan_mono_ms = now.mono_ms + SCAN_MS + (int64_t)(scan.n / SCANNED_PER_MS);
}
