#include "edge/core/standby/standby.h"

#include "common/base/vec.h"
#include "common/core/escalation/stale_state.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/core/notify/digest.h"
#include "edge/core/cluster/alert_sharing.h"
#include "edge/core/cluster/cluster.h"
#include "edge/core/node/node.h"
#include "edge/core/node/rows.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/standby/ack_coverage.h"
#include "edge/core/standby/alert_grouping.h"
#include "edge/core/standby/firings.h"
#include "edge/core/standby/followups.h"
#include "edge/core/standby/global_incident_snapshot.h"
#include "edge/core/standby/gossip.h"
#include "edge/core/standby/outbox_adapter.h"
#include "edge/core/standby/pages.h"
#include "edge/core/standby/record_store_merge.h"
#include "edge/core/standby/spool_rejected_alerts.h"
#include "edge/core/standby/standby_internal.h"
#include "edge/core/uplink/paging_duty_grant.h"
#include "edge/core/uplink/uplink.h"

#define COMPONENT "standby"
/* ID of the overflow incident, which collects all further alerts once there are
 * STANDBY_INCIDENTS_MAX incidents. */
#define OVERFLOW_ID "more"

struct standby *standby_new(struct edge *e)
{
    struct standby *s = xcalloc(1, sizeof(*s));

    s->reopen_ms = STANDBY_REOPEN_MS;
    TAILQ_INIT(&s->incidents);
    outbox_init(&s->pages, &standby_page_kind, &edge_outbox_host, e, &s->rand);
    s->pages.attempts.outages->row_kind = EDGE_ROW_OUTAGE;
    s->followups = standby_followups_new(e, &s->rand);
    return s;
}

/* ---- incidents ---- */

struct standby_incident *standby_find(const struct standby *s, struct str id)
{
    struct standby_incident *i;

    HASH_FIND(hh, s->by_id, id.p, id.n, i);
    return i;
}

struct standby_incident *standby_add_incident(struct standby *s, struct str id, struct str title)
{
    struct standby_incident *i;

    if (HASH_COUNT(s->by_id) >= STANDBY_INCIDENTS_MAX && !str_eq_c(id, OVERFLOW_ID)) {
        i = standby_find(s, STR(OVERFLOW_ID));
        return i != NULL ? i
                         : standby_add_incident(
                               s, STR(OVERFLOW_ID),
                               STR("Additional alerts (standby incident limit reached)"));
    }
    i = xcalloc(1, sizeof(*i));
    memcpy(i->r.id, id.p, id.n);
    i->title = xstrndup(title.p, title.n);
    i->duplicate_cause = "";
    i->due_mono_ms = TIME_NEVER;
    i->ack_mono_ms = i->covered_mono_ms = i->cutoff_mono_ms = STANDBY_LONG_AGO;
    TAILQ_INIT(&i->pages);
    TAILQ_INSERT_TAIL(&s->incidents, i, link);
    HASH_ADD(hh, s->by_id, r.id, id.n, i);
    return i;
}

static void drop_incident(struct edge *e, struct standby *s, struct standby_incident *i,
                          struct out *out)
{
    standby_drop_pages(e, s, i, PAGES_ALL, out);
    if (out != NULL && standby_has_record(i))
        out_delete(out, EDGE_ROW_STANDBY, str_from(i->r.id));
    HASH_DELETE(hh, s->by_id, i);
    TAILQ_REMOVE(&s->incidents, i, link);
    VEC_CLEAR(&i->firing);
    standby_firings_clear(i);
    message_facts_clear(&i->messages);
    firing_set_clear(&i->answered);
    VEC_CLEAR(&i->covered_at_peers);
    VEC_CLEAR(&i->notes);
    VEC_CLEAR(&i->covered);
    VEC_CLEAR(&i->refired);
    VEC_CLEAR(&i->deferred);
    VEC_CLEAR(&i->page_log);
    digest_records_clear(&i->digests);
    free(i->title);
    free(i);
}

static void drop_all(struct edge *e, struct standby *s, struct out *out)
{
    struct standby_incident *i;

    while ((i = TAILQ_FIRST(&s->incidents)) != NULL)
        drop_incident(e, s, i, out);
}

void standby_free(struct edge *e, struct standby *s)
{
    if (s == NULL)
        return;
    drop_all(e, s, NULL);
    standby_followups_free(s->followups);
    standby_global_state_free(s->global_state);
    standby_overflow_clear(s);
    outbox_clear(&s->pages);
    pacer_clear(&s->pacer);
    free(s);
}

/* ---- escalation steps ---- */

static const struct standby_step *last_step(const struct edge *e, const struct standby_incident *i)
{
    const struct standby_config *c = &edge_config(e)->federation->standby;

    return &c->steps[(i->r.steps - 1) % c->steps_n];
}

static bool is_own_step(const struct edge *e, const struct standby_incident *i)
{
    return str_eq_c(edge_options(e)->node, i->r.by);
}

/* Returns when this edge should resend the pages of the last step, because another edge did not get
 * them accepted or this edge restarted before sending them. Returns TIME_NEVER if there is no step,
 * or its pages were accepted, were rejected or are already queued here. */
static int64_t resend_mono(const struct edge *e, const struct standby_incident *i)
{
    if (i->r.steps == 0 || i->r.paged || i->all_rejected || standby_step_has_pages(i))
        return TIME_NEVER;
    if (is_own_step(e, i))
        return i->step_seen_mono_ms;
    return i->step_seen_mono_ms + STANDBY_TAKEOVER_MS +
           (i->r.queued && edge_cluster_edge_count(e) > 1 && edge_peers_missing(e) == 0
                ? DIGEST_INTERVAL_MS
                : 0);
}

/* M1: a firing that returns from a gap is not new to the step that has paged for it. */
static bool only_returned_from_gaps(const struct standby_incident *i)
{
    STANDBY_EACH_FIRING (i, f) {
        if (f->seen && !f->covered &&
            (f->lapsed || f->first == f->last || f->since_mono_ms > i->step_mono_ms))
            return false;
    }
    return i->step_mono_ms > i->ack_mono_ms;
}

int64_t standby_next_mono(const struct edge *e, const struct standby_incident *i)
{
    int64_t delay_ms;

    /* Do not wait for the last step's delay if there is no such step, the acknowledgement has timed
     * out, or a new alert has fired after the acknowledgement. A peer may have paged for that alert
     * just before this edge saw it. */
    if (i->r.steps == 0 || edge_config(e)->federation->standby.steps_n == 0 ||
        standby_is_restarting(i) ||
        (i->r.ack.id[0] != '\0' && !i->ack_timed_out &&
         i->due_since_mono_ms >
             i->step_mono_ms + (i->step_mono_ms > i->ack_mono_ms && !is_own_step(e, i)
                                    ? STANDBY_PROPAGATION_MS
                                    : 0) &&
         !only_returned_from_gaps(i)))
        return i->due_since_mono_ms;
    delay_ms = last_step(e, i)->delay_ms;
    delay_ms = i->all_rejected ? min_i64(delay_ms, STANDBY_REJECTED_DELAY_MS) : delay_ms;
    if (i->r.queued && !i->r.paged && !i->all_rejected) /* The delay starts with the digest. */
        delay_ms += DIGEST_INTERVAL_MS;
    /* A global node may have paged since the last standby step, so also wait until that node's next
     * step would be due. */
    return max_i64(i->step_mono_ms + delay_ms, i->unsuppressed > 0 ? i->ready_mono_ms : 0);
}

/* Returns the reason why the pages of a new step may be duplicates, or "" if there is none. */
static const char *duplicate_cause_of(const struct edge *e, const struct standby *s,
                                      const struct standby_incident *i)
{
    /* An edge that is missing from the cluster may have granted paging duty to a global node, or
     * may be paging too. The same applies if this edge has no peers but a global node has reported
     * another edge at the site, or the cluster had one. */
    if (edge_peers_missing(e) > 0 ||
        (edge_cluster_edge_count(e) <= 1 &&
         (s->had_peers || uplink_duty(edge_uplink(e))->lowest.node[0] != '\0')))
        return "dc_split";
    /* An edge that comes earlier in the order has not reported this step. */
    if (uplink_duty(edge_uplink(e))->turn_ms > 0)
        return "takeover";
    /* An unreachable global node may have sent this page before its term expired. */
    return i->due_before_lapse && i->step_mono_ms < s->begun_mono_ms ? "takeover" : "";
}

/* Takes the incident's next step, or sends the pages of its current step again if `resend` is set.
 * The record is stored before the pages are sent, so that the step is still known after a
 * restart. */
static void take_step(struct edge *e, struct standby *s, struct standby_incident *i, bool resend,
                      struct now now, struct out *out)
{
    bool is_takeover = !is_own_step(e, i);

    standby_drop_pages(e, s, i, PAGES_SUPERSEDED, out);
    if (resend) {
        /* Without a restart, the global tier has had the duty since this edge took the step. */
        i->duplicate_cause =
            is_takeover || i->step_mono_ms > edge_started_at(e).mono_ms ? "takeover" : "restart";
        s->count.takeovers += is_takeover;
    } else {
        size_t steps_n = edge_config(e)->federation->standby.steps_n;

        /* Skip the rest of the round, so that the escalation restarts at the first step. */
        if (standby_is_restarting(i))
            i->r.steps += (steps_n - i->r.steps % steps_n) % steps_n;
        i->duplicate_cause = duplicate_cause_of(e, s, i);
        i->r.steps++;
        i->r.step_wall_ms = now.wall_ms;
        i->r.next_ms = last_step(e, i)->delay_ms;
        i->step_mono_ms = now.mono_ms;
        s->count.steps++;
    }
    i->step_seen_mono_ms = now.mono_ms;
    i->r.paged = i->r.queued = i->any_accepted = i->all_rejected = false;
    str_copy(i->r.by, sizeof(i->r.by), edge_options(e)->node);
    standby_incident_changed(s, i, out);
    standby_page_all(e, s, i, now, out);
}

/* Returns the earliest time at which to page after standby has begun. An edge with peers waits
 * briefly, because they may send it an acknowledgement that it lacks. */
static int64_t listen_end_mono(const struct edge *e, const struct standby *s)
{
    return s->begun_mono_ms + (edge_cluster_edge_count(e) > 1 ? STANDBY_LISTEN_MS : 0);
}

static int64_t run_incident(struct edge *e, struct standby *s, struct standby_incident *i,
                            struct now now, struct out *out)
{
    int64_t turn_ms = uplink_duty(edge_uplink(e))->turn_ms, resend_ms = resend_mono(e, i), next_ms;

    if (i->unsuppressed == 0) {
        i->pageable_mono_ms = 0;
        return TIME_NEVER;
    }
    if (i->pageable_mono_ms == 0)
        i->pageable_mono_ms = now.mono_ms;
    /* Add turn_ms so that edges earlier in the order page first, even for a step that was already
     * overdue when standby began or the alert fired again. */
    next_ms =
        max_i64(max_i64(standby_next_mono(e, i), listen_end_mono(e, s)), i->pageable_mono_ms) +
        turn_ms;
    /* Without the site key, this edge knows no acknowledgements or holds and can create no links,
     * so it leaves the step to a peer that has the key and the alerts. The wait is limited unless
     * the peer has sent a record of the incident. */
    if (next_ms <= now.mono_ms && s->key[0] == '\0' && s->peer_has_key &&
        alert_sharing_reaches_peers(e))
        next_ms =
            min_i64(i->r.by[0] != '\0' && !is_own_step(e, i) ? TIME_NEVER
                                                             : next_ms + UNCONFIRMED_INHIBITION_MS,
                    now.mono_ms + STANDBY_REVIEW_MS);
    if (next_ms <= now.mono_ms) {
        take_step(e, s, i, false, now, out);
        return standby_next_mono(e, i) + turn_ms;
    }
    if (resend_ms == TIME_NEVER)
        return next_ms;
    if (!is_own_step(e, i))
        resend_ms += turn_ms;
    if (resend_ms <= now.mono_ms) {
        take_step(e, s, i, true, now, out);
        return next_ms;
    }
    /* No event reports that the edge which holds the pages has failed. */
    return min_i64(min_i64(resend_ms, next_ms), now.mono_ms + STANDBY_REVIEW_MS);
}

static void run_steps(struct edge *e, struct standby *s, struct now now, struct out *out)
{
    struct standby_incident *i;

    s->due_mono_ms = max_i64(s->due_mono_ms, listen_end_mono(e, s));
    s->due_mono_ms = max_i64(s->due_mono_ms, s->paused_until_mono_ms);
    if (now.mono_ms < s->due_mono_ms)
        return;
    s->due_mono_ms = TIME_NEVER;
    TAILQ_FOREACH (i, &s->incidents, link)
        s->due_mono_ms = min_i64(s->due_mono_ms, run_incident(e, s, i, now, out));
}

/* ---- entering and leaving standby ---- */

static void update_global_responds(const struct edge *e, struct standby *s, struct now now)
{
    bool responds = edge_duty_has_usable_node(uplink_duty(edge_uplink(e)));

    if (responds == s->global_responds)
        return;
    s->global_responds = responds;
    s->responds_changed_mono_ms = now.mono_ms;
}

/* A global node that responds normally gets paging duty within seconds and then pages alone, so the
 * edges wait longer in that case. They still enter standby eventually, because the node may fail to
 * get the duty. */
int64_t standby_begins_mono(const struct edge *e, const struct standby *s)
{
    int64_t lapses_ms = edge_duty_lapses_ms(uplink_duty(edge_uplink(e)));

    return s->global_responds
               ? max_i64(lapses_ms + STANDBY_GRANT_WAIT_MS,
                         s->responds_changed_mono_ms + STANDBY_DUTY_WAIT_MS)
               : max_i64(lapses_ms, s->responds_changed_mono_ms + STANDBY_NO_RESPONSE_MS);
}

/* Updates an incident from an earlier standby period with what the global tier has done since. If a
 * global node has taken a step, the edges' earlier steps are discarded. An acknowledgement stays
 * unless the global tier has revoked it. */
static void apply_global_progress(const struct standby *s, struct standby_incident *i,
                                  int64_t cutoff_ms)
{
    int64_t stepped_ms = standby_global_last_step_mono(s->global_state, i->r.id);

    if (standby_global_ack_is_revoked(s->global_state, i->r.id, str_from(i->r.ack.id)))
        standby_ack_clear(i);
    if (i->global_position != STANDBY_POSITION_UNKNOWN) {
        if (standby_global_position_hash(s->global_state, i->r.id) != i->global_position)
            standby_begin_generation(i, cutoff_ms);
    } else if (i->r.steps > 0 &&
               stepped_ms > i->step_mono_ms) { /* The saved position was lost in a restart, so
                                                  compare the times of the steps. */
        standby_begin_generation(i, stepped_ms);
    }
    i->resumed = s->handback_mono_ms != 0 && standby_has_record(i);
    if (i->receipts != 0) /* A global node has received the page log, so it can be cleared. */
        i->page_log.n = 0;
}

static void enter_standby(struct edge *e, struct standby *s, struct now now, struct out *out)
{
    const struct edge_duty *d = uplink_duty(edge_uplink(e));
    struct standby_incident *i;
    int64_t cutoff_ms;

    s->global_state = standby_global_state_new(e, now);
    s->begun_mono_ms = now.mono_ms;
    s->sync_requests = 0;
    s->had_peers = false;
    s->lapsed_mono_ms = edge_duty_lapses_ms(d);
    standby_overflow_find_all(e, s, now);
    s->reviewed_high = 0;
    s->acks_end_mono_ms = TIME_NEVER;
    s->count.begun++;
    /* Steps before this time belong to the previous standby period. Peers may have left standby
     * slightly after the last term began, and may have entered it again before this edge. A global
     * node had paging duty for a whole term in between, so the middle of that term separates the
     * two periods. */
    cutoff_ms = max_i64(d->begun_ms + edge_duty_term_ms(d->lease_ms) / 2, d->confirmed_ms);
    TAILQ_FOREACH (i, &s->incidents, link) {
        if (i->global_position == STANDBY_POSITION_UNKNOWN ||
            (s->handback_mono_ms != 0 && (i->r.steps == 0 || i->step_mono_ms < cutoff_ms)))
            apply_global_progress(s, i, cutoff_ms);
    }
    s->handback_mono_ms = 0;
    OUT_LOG(out, LOG_WARN, COMPONENT,
            "entering standby because no global node can page for this site; escalating according "
            "to standby.steps",
            KV("site", edge_config(e)->federation->site));
}

/* Leaves standby and cancels all unsent pages. Pages in flight may still be delivered, and the
 * journal reports their results to the global nodes. */
static void leave_standby(struct edge *e, struct standby *s, struct now now, struct out *out)
{
    struct standby_incident *i;

    s->ended_mono_ms = now.mono_ms;
    TAILQ_FOREACH (i, &s->incidents, link) {
        standby_drop_pages(e, s, i, PAGES_UNSENT, out);
        i->global_position = standby_global_position_hash(s->global_state, i->r.id);
    }
    standby_global_state_free(s->global_state);
    s->global_state = NULL;
    standby_overflow_clear(s);
    OUT_LOG(out, LOG_INFO, COMPONENT, "leaving standby; this edge has stopped escalating incidents",
            KV("site", edge_config(e)->federation->site),
            KV("incidents", (uint64_t)HASH_COUNT(s->by_id)));
}

/* Runs while the edge is not on standby. Keeps the incidents for STANDBY_RETENTION_MS after a
 * global node has regained paging duty, so that a global node that restarts can be sent their
 * records again. Returns the next wake-up time. */
static int64_t run_inactive(struct edge *e, struct standby *s, struct now now, struct out *out)
{
    if (TAILQ_EMPTY(&s->incidents))
        return TIME_NEVER;
    if (s->handback_mono_ms == 0 && s->global_responds &&
        edge_duty_lapses_ms(uplink_duty(edge_uplink(e))) > now.mono_ms)
        s->handback_mono_ms = now.mono_ms;
    if (s->handback_mono_ms == 0)
        return TIME_NEVER; /* The uplink triggers the next run when paging duty is granted. */
    if (now.mono_ms < s->handback_mono_ms + STANDBY_RETENTION_MS)
        return s->handback_mono_ms + STANDBY_RETENTION_MS;
    drop_all(e, s, out);
    return TIME_NEVER;
}

void standby_update_duty(struct edge *e, const struct standby *s)
{
    uplink_duty(edge_uplink(e))->peers_may_page = edge_config(e)->federation->standby.steps_n > 0 &&
                                                  s->key[0] != '\0' &&
                                                  edge_cluster_edge_count(e) > 1;
}

void standby_restore(struct edge *e, struct standby *s, const struct row_op *row, struct now now)
{
    if (row->kind == EDGE_ROW_FOLLOWUP)
        (void)standby_followups_restore(s->followups, row, now);
    else if (row->kind == EDGE_ROW_OUTAGE)
        (void)outages_restore(s->pages.attempts.outages, row, now);
    else
        (void)standby_restore_record(e, s, row, now);
    spool_set_reopen_window(uplink_spool(edge_uplink(e)), s->reopen_ms);
}

void standby_start(struct standby *s, uint64_t seed, struct now now)
{
    if (s->started) /* A configuration reload must not restart the wait for the global nodes. */
        return;
    s->started = true;
    rand_seed(&s->rand, seed);
    s->responds_changed_mono_ms = now.mono_ms;
}

static int64_t escalate(struct edge *e, struct standby *s, struct now now, struct out *out)
{
    int64_t begins_ms, wake;
    bool on;

    if (edge_config(e)->federation->standby.steps_n == 0 && !s->on && TAILQ_EMPTY(&s->incidents))
        return TIME_NEVER;
    update_global_responds(e, s, now);
    begins_ms = standby_begins_mono(e, s);
    on = now.mono_ms >= begins_ms && edge_cluster_ready(e) &&
         edge_config(e)->federation->standby.steps_n > 0;
    if (on != s->on) {
        s->on = on;
        if (on)
            enter_standby(e, s, now, out);
        else
            leave_standby(e, s, now, out);
    }
    if (!on) {
        /* If standby is overdue, the cluster triggers the next run when it becomes ready. */
        wake = begins_ms > now.mono_ms ? begins_ms : TIME_NEVER;
        if (standby_is_sending(s, now))
            wake = min_i64(wake, s->ended_mono_ms + STANDBY_HAND_OVER_MS);
        wake = min_i64(wake, run_inactive(e, s, now, out));
        return min_i64(wake, standby_gossip_send(e, s, now));
    }
    wake = TIME_NEVER;
    if (s->reviewed_high != spool_high(uplink_spool(edge_uplink(e))) ||
        now.mono_ms >= s->acks_end_mono_ms) {
        if (now.mono_ms >= s->review_mono_ms)
            standby_review(e, s, now, out);
        else
            wake = s->review_mono_ms;
    }
    run_steps(e, s, now, out);
    wake = min_i64(wake, max_i64(s->acks_end_mono_ms, s->review_mono_ms));
    outbox_run(&s->pages, now, out);
    wake = min_i64(wake, min_i64(s->due_mono_ms, outbox_next_ms(&s->pages)));
    return min_i64(wake, standby_gossip_send(e, s, now));
}

int64_t standby_run(struct edge *e, struct standby *s, struct now now, struct out *out)
{
    int64_t wake = escalate(e, s, now, out);

    spool_set_reopen_window(uplink_spool(edge_uplink(e)), s->reopen_ms);
    return min_i64(wake, standby_followups_run(e, s->followups, now, out));
}

bool standby_delivered(struct standby *s, const struct engine_delivery *d, struct now now,
                       struct out *out)
{
    return outbox_delivered(&s->pages, d, now, out) ||
           standby_followups_delivered(s->followups, d, now, out);
}

/* ---- metrics and state digest ---- */

int64_t standby_reopen_window_ms(const struct standby *s)
{
    return s->reopen_ms;
}

bool standby_is_on(const struct standby *s)
{
    return s->on;
}

void standby_metrics(const struct standby *s, struct metrics *m)
{
    metrics_gauge(m, "tocsin_standby_active",
                  "Whether the site is on standby, which means that its edges send pages because "
                  "no global node can.",
                  s->on);
    metrics_gauge(m, "tocsin_standby_incidents",
                  "Number of standby incidents tracked by this edge.",
                  (int64_t)HASH_COUNT(s->by_id));
    metrics_counter(m, "tocsin_standby_acks_total",
                    "Total number of acknowledgements accepted by this edge while on standby.",
                    s->count.acks);
    metrics_counter(m, "tocsin_standby_snoozes_total",
                    "Total number of snoozes accepted by this edge while on standby.",
                    s->count.snoozes);
    metrics_counter(m, "tocsin_standby_notes_total",
                    "Total number of incident notes accepted by this edge while on standby.",
                    s->count.notes);
    metrics_counter(m, "tocsin_standby_unsigned_total",
                    "Total number of standby messages from other edges that were ignored because "
                    "they were not signed with the site key.",
                    s->count.forged);
    metrics_counter(m, "tocsin_standby_links_refused_total",
                    "Total number of rejected requests made through acknowledgement links, for "
                    "example because the link was invalid or expired.",
                    s->count.links_rejected);
    metrics_counter(m, "tocsin_standby_begun_total",
                    "Total number of times this edge entered standby.", s->count.begun);
    metrics_counter(m, "tocsin_standby_steps_total",
                    "Total number of escalation steps started by this edge while on standby.",
                    s->count.steps);
    metrics_counter(
        m, "tocsin_standby_takeovers_total",
        "Total number of standby escalation steps that this edge took over from another edge.",
        s->count.takeovers);
    metrics_counter(m, "tocsin_standby_pages_total",
                    "Total number of standby pages accepted by a receiver.",
                    s->pages.counts.accepted);
    metrics_counter(m, "tocsin_standby_digests_total",
                    "Total number of digests of standby pages accepted by a receiver.",
                    s->pages.counts.digests);
    metrics_counter(m, "tocsin_standby_pages_refused_total",
                    "Total number of standby pages permanently rejected by a receiver.",
                    s->pages.counts.given_up);
    standby_followups_metrics(s->followups, m);
}

uint64_t standby_digest(const struct standby *s)
{
    const struct standby_incident *i;
    uint64_t h = s->on;

    TAILQ_FOREACH (i, &s->incidents, link)
        h = hash_mix(h, hash_mix(str_hash(str_from(i->r.id)), hash_mix(i->r.steps, i->r.paged)));
    return h;
}
