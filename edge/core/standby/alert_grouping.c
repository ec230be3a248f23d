#include "edge/core/standby/alert_grouping.h"

#include "common/base/vec.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/escalation/reopen.h"
#include "common/core/escalation/sender_ack.h"
#include "common/core/monitoring/heartbeat_monitors_load.h"
#include "edge/core/alerts/suppression_changes.h"
#include "edge/core/cluster/alert_sharing.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/standby/ack_coverage.h"
#include "edge/core/standby/alert_set.h"
#include "edge/core/standby/global_incident_snapshot.h"
#include "edge/core/standby/page_deferrals.h"
#include "edge/core/standby/pages.h"
#include "edge/core/standby/record_store_merge.h"
#include "edge/core/standby/spool_rejected_alerts.h"
#include "edge/core/standby/standby_internal.h"
#include "edge/core/uplink/status.h"
#include "edge/core/uplink/uplink.h"

/* The pause between reviews grows by 1 ms for this many alerts reviewed. */
#define REVIEWED_PER_MS 100
/* Cost of reviewing an alert without a spool row, relative to an alert with one. */
#define OVERFLOW_WEIGHT 10

struct candidate { /* A firing alert that either needs a page at some point or has been
                      acknowledged. */
    const struct alert *alert;
    const struct spool_row *row; /* Valid only while the row is being reviewed. */
    int64_t since_mono_ms;       /* When this edge first saw the alert firing. */
    int64_t due_mono_ms;         /* When a page for the alert is due. May be in the past. */
    bool suppressed;
    bool paged; /* A global node has already paged for the alert. */
    /* The global tier's acknowledgement that covers the alert, or NULL. */
    const struct standby_global_ack *ack;
    bool acked_by_sender;
    int64_t restart_mono_ms; /* When the sender's acknowledgement ended during the outage, or 0. */
};

struct review {
    struct edge *e;
    struct standby *s;
    struct now now;
    struct out *out;
    size_t n;
    struct {
        struct refired_alert { /* An alert that is firing again after an earlier firing was
                                  acknowledged. */
            struct standby_incident *incident;
            struct standby_firing *firing;
            struct candidate f;
            int64_t ends_mono_ms; /* When that acknowledgement expires. */
        } * v;
        size_t n, cap;
    } refired;
};

static void make_id(const struct review *v, const struct alert *a, char ret[STANDBY_ID_N + 1])
{
    standby_make_id(ret, edge_config(v->e)->federation->site, alert_label(a, STR("alertname")),
                    alert_label(a, STR("service")));
}

/* Copies the global tier's acknowledgement into the record. Its `seq` stays 0, so no alert is
 * covered by row number. */
static void adopt_global_ack(const struct edge *e, struct standby_incident *i,
                             const struct standby_global_ack *from, struct now now)
{
    const struct spool *spool = uplink_spool(edge_uplink(e));
    struct standby_ack *to = &i->r.ack;

    standby_ack_renew(i, now);
    *to = (struct standby_ack){
        .at_wall_ms = from->at_wall_ms, .epoch = spool_epoch(spool), .snoozed = from->snoozed};
    i->ack_mono_ms = now.mono_ms - max_i64(now.wall_ms - from->at_wall_ms, 0);
    if (from->ends_mono_ms != TIME_NEVER)
        to->timeout_ms = from->ends_mono_ms - i->ack_mono_ms;
    str_copy(to->id, sizeof(to->id), from->id);
    str_copy(to->by, sizeof(to->by), from->by);
    str_copy(to->comment, sizeof(to->comment), from->comment);
    str_copy(to->stream, sizeof(to->stream), spool_stream(spool));
    if (i->r.steps == 0)
        str_copy(i->r.by, sizeof(i->r.by), edge_options(e)->node);
}

/* Returns whether an acknowledgement from either tier covers the alert, and if so adds the alert to
 * i->covered, which is sent to the peers. They need that list because a restarted edge may lack
 * recent acknowledgements from the global tier, and because the edge that accepted an
 * acknowledgement may not have received the alert yet. */
static bool is_covered(const struct review *v, struct standby_incident *i,
                       struct standby_firing *firing, const struct candidate *f)
{
    if (f->ack != NULL) {
        v->s->acks_end_mono_ms = min_i64(v->s->acks_end_mono_ms, f->ack->ends_mono_ms);
        if (i->r.ack.id[0] == '\0' || i->ack_timed_out)
            adopt_global_ack(v->e, i, f->ack, v->now);
        i->coverage_grew |= !firing->covered;
        firing->covered = true;
        firing->returned = false;
    }
    standby_ack_review_firing(v->e, i, firing, f->alert, v->now);
    return firing->covered && !i->ack_timed_out;
}

/* Returns whether the incident is still open or can reopen. If so, a deferral of an alert's earlier
 * firing also applies to its current firing. */
static bool is_continuing(const struct review *v, const struct standby_incident *i)
{
    return !i->restored && !i->resumed &&
           (i->resolved_mono_ms == 0 ||
            reopen_within_window(i->resolved_mono_ms, v->s->reopen_ms, v->now));
}

static bool is_deferred(const struct review *v, struct standby_incident *i,
                        const struct candidate *f)
{
    return (is_continuing(v, i) && standby_alert_set_has_any_firing(&i->deferred, f->alert)) ||
           standby_alert_set_has(&i->deferred, f->alert, f->since_mono_ms);
}

static int64_t last_contact_mono(const struct review *v)
{
    return v->s->lapsed_mono_ms - edge_config(v->e)->federation->lease_ms;
}

/* Counts an unacknowledged alert toward the incident's next page, unless the alert is
 * suppressed. */
static void add_due(const struct review *v, struct standby_incident *i, const struct candidate *f)
{
    int64_t due_ms = max_i64(f->due_mono_ms, v->now.mono_ms);

    i->acked_by_sender |= f->acked_by_sender;
    if (f->suppressed)
        return;
    i->restart_mono_ms = max_i64(i->restart_mono_ms, f->restart_mono_ms);
    if (standby_is_restarting(i))
        due_ms = v->now.mono_ms;
    else if (f->paged)
        standby_defer(v->s, i, f->alert, due_ms, v->now);
    else if (is_deferred(v, i, f))
        due_ms = max_i64(due_ms, i->deferred_until_mono_ms);
    i->unsuppressed++;
    i->due_mono_ms = min_i64(i->due_mono_ms, due_ms);
    i->due_before_lapse |= f->due_mono_ms < v->s->lapsed_mono_ms;
    /* An alert that reached this edge late may have been paged through another edge. */
    i->due_before_lapse |=
        !f->paged &&
        f->alert->starts_wall_ms < v->now.wall_ms - (v->now.mono_ms - last_contact_mono(v));
}

static bool was_notification_due(const struct standby_incident *i)
{
    return i->resolved_mono_ms != 0 && !i->has_continued_firing &&
           i->oldest_mono_ms >= i->ends_mono_ms;
}

static struct standby_incident *add_alert(struct review *v, const char *id, struct candidate *f)
{
    struct standby *s = v->s;
    struct standby_incident *i = standby_find(s, str_from(id));
    struct standby_firing *firing;
    struct str title = monitor_title(i != NULL ? str_from(i->title) : STR_EMPTY,
                                     alert_label(f->alert, STR("alertname")),
                                     alert_label(f->alert, STR("name")), out_arena(v->out));

    if (i == NULL)
        i = standby_add_incident(s, str_from(id), title);
    if (!str_eq_c(title, i->title) && strcmp(i->r.id, id) == 0) {
        /* The overflow incident has a different ID and keeps its title. */
        free(i->title);
        i->title = xstrndup(title.p, title.n);
    }
    firing = standby_firing_observe(v->e, i, f->row);
    *VEC_PUSH(&i->firing) = f->alert->fp;
    alert_sharing_add(v->e, f->alert);
    i->oldest_mono_ms = min_i64(i->oldest_mono_ms, firing->since_mono_ms);
    if (!is_covered(v, i, firing, f)) {
        /* The resolved notification has ended the acknowledgement. */
        if (firing->lapsed && !i->ack_timed_out && i->step_mono_ms <= i->ack_mono_ms &&
            is_continuing(v, i) && was_notification_due(i))
            f->restart_mono_ms = v->now.mono_ms;
        add_due(v, i, f);
    } else if (firing->returned) {
        *VEC_PUSH(&v->refired) = (struct refired_alert){.incident = i, .firing = firing, .f = *f};
    } else {
        i->has_covered_alert = true;
    }
    return i;
}

/* Returns when the incident last reopened after a gap that was not in doubt, or 0. That time is not
 * stored, so a restart counts as a reopening. */
static int64_t reopened_mono(const struct standby_incident *i, struct now now)
{
    return i->has_steady_firing && !i->restored ? i->reopened_mono_ms : now.mono_ms;
}

/* Returns when acknowledgements from before the incident reopened expire. Returns TIME_NEVER if the
 * incident has not reopened or an acknowledged firing is still active. */
static int64_t acks_end_mono(const struct review *v, const struct standby_incident *i)
{
    int64_t reopened_ms = reopened_mono(i, v->now);

    if (i->has_covered_alert || reopened_ms == 0 || i->r.ack.snoozed)
        return TIME_NEVER;
    return reopen_ack_ends_mono(reopened_ms, v->s->reopen_ms);
}

/* Decides for each alert that fired again whether its earlier acknowledgement still applies. This
 * runs after all alerts have been collected, because the result depends on whether any acknowledged
 * firing of the incident is still active. */
static void review_refired_alerts(struct review *v)
{
    VEC_EACH (&v->refired, struct refired_alert, a)
        a->ends_mono_ms = acks_end_mono(v, a->incident);
    VEC_EACH (&v->refired, struct refired_alert, a) {
        if (a->ends_mono_ms > v->now.mono_ms) {
            a->incident->has_covered_alert = true;
            (void)standby_alert_set_add_id(
                &a->incident->refired,
                standby_firing_id(a->firing->fp, a->firing->last_starts_wall_ms), v->now);
            v->s->acks_end_mono_ms = min_i64(v->s->acks_end_mono_ms, a->ends_mono_ms);
        } else {
            standby_firing_lapse(a->incident, a->firing);
            add_due(v, a->incident, &a->f);
        }
    }
    VEC_CLEAR(&v->refired);
}

/* The edge knows of a sender's acknowledgement, and of its end, before the global tier does. */
static void apply_sender_ack(const struct review *v, const char *id, struct candidate *f)
{
    struct arena *a = out_arena(v->out);
    struct labels annotations = alert_annotations(f->alert, a);
    int64_t acked_ms = sender_ack_wall_ms(annotations);
    int64_t ends_ms = annotation_wall_ms(annotations, SENDER_UNACKED_ANNOTATION);
    int64_t timeout_ms = standby_ack_timeout_ms(v->e, v->s, id);

    if (f->ack != NULL && !str_starts(f->ack->id, STR(SENDER_ACK_PREFIX)))
        return;
    if (f->ack != NULL)
        f->due_mono_ms = f->since_mono_ms;
    f->ack = NULL;
    if (acked_ms > 0
            ? standby_global_ack_is_revoked(v->s->global_state, id, sender_ack_id(acked_ms, a))
            : ends_ms == 0)
        return;
    ends_ms = (acked_ms > 0 ? acked_ms + timeout_ms : ends_ms) - v->now.wall_ms + v->now.mono_ms;
    f->acked_by_sender = acked_ms > 0 && (timeout_ms == 0 || ends_ms > v->now.mono_ms);
    f->suppressed |= f->acked_by_sender;
    if (ends_ms > v->now.mono_ms)
        v->s->acks_end_mono_ms = min_i64(v->s->acks_end_mono_ms, ends_ms);
    else if (ends_ms > last_contact_mono(v))
        f->restart_mono_ms = ends_ms;
}

/* A held alert counts as suppressed until its hold ends. */
static void apply_hold(const struct review *v, int64_t until_ms, struct candidate *f)
{
    f->due_mono_ms = max_i64(f->due_mono_ms, until_ms);
    if (until_ms <= v->now.mono_ms)
        return;
    f->suppressed = true;
    v->s->acks_end_mono_ms = min_i64(v->s->acks_end_mono_ms, until_ms);
}

/* Returns whether the alert resolved during the network partition and fired again soon enough to
 * continue the same global incident. */
static bool refired_within_window(const struct review *v, const struct spool_row *row)
{
    return row->chain.first_episode != row->episode &&
           row->first_seen_mono_ms - last_contact_mono(v) < v->s->reopen_ms;
}

/* Discards the global tier's acknowledgement of the alert if a snooze on standby has ended since.
 */
static void drop_ack_ended_by_snooze(const struct review *v, const char *id, struct candidate *f)
{
    const struct standby_incident *i = f->ack != NULL ? standby_find(v->s, str_from(id)) : NULL;

    if (i == NULL || !i->r.ack.snoozed || !i->ack_timed_out ||
        f->ack->at_mono_ms >= standby_ack_ends_mono(i))
        return;
    f->ack = NULL;
    f->due_mono_ms = standby_ack_ends_mono(i);
}

/* Gaps in doubt change nothing that the global tier has decided (M3). */
static struct spool_row without_gaps_in_doubt(const struct spool_row *row)
{
    struct spool_row ret = *row;

    ret.episode = row->chain.steady_episode;
    ret.first_seen_mono_ms = row->chain.steady_mono_ms;
    return ret;
}

static bool was_covered_on_standby(const struct standby *s, const char *id, uint64_t fp)
{
    const struct standby_incident *i = standby_find(s, str_from(id));
    const struct standby_firing *f = i != NULL ? standby_firing_find(i, fp) : NULL;

    return f != NULL && (f->covered || f->lapsed);
}

/* Applies the global tier's acknowledgement to an alert that has returned during the outage. */
static void apply_gap_ack(const struct review *v, const char *id, struct candidate *f)
{
    bool is_limited = false;
    const struct standby_global_ack *ack = standby_global_gap_ack(
        v->s->global_state, uplink_spool(edge_uplink(v->e)), f->row, &is_limited);
    struct standby_global_ack *copy;

    if (ack == NULL || was_covered_on_standby(v->s, id, f->row->fp))
        return;
    copy = ARENA_NEW(out_arena(v->out), struct standby_global_ack);
    *copy = *ack;
    if (is_limited)
        copy->ends_mono_ms = min_i64(
            ack->ends_mono_ms, reopen_ack_ends_mono(f->row->chain.steady_mono_ms, v->s->reopen_ms));
    if (copy->ends_mono_ms > v->now.mono_ms)
        f->ack = copy;
}

/* Reviews one firing alert from the spool. Its page is due when the global tier would page next, or
 * immediately if no global node has received the alert. */
static void review_spool_row(const struct spool_row *row, void *arg)
{
    struct review *v = arg;
    struct candidate f = {.alert = alerts_find(edge_alerts(v->e), row->fp),
                          .row = row,
                          .since_mono_ms = row->first_seen_mono_ms,
                          .due_mono_ms = row->first_seen_mono_ms,
                          .suppressed = row->suppressed.n > 0};
    struct str global_id = STR_EMPTY;
    struct spool_row at_site = without_gaps_in_doubt(row);
    bool is_known;
    struct standby_incident *i;
    char id[STANDBY_ID_N + 1];

    v->n++;
    if (f.alert == NULL || !alert_fires_for_paging(f.alert))
        return;
    is_known = standby_global_knows_from_peer(v->s->global_state, f.alert, &at_site,
                                              last_contact_mono(v)) ||
               uplink_row_is_delivered(edge_uplink(v->e), at_site.episode);
    f.due_mono_ms = at_site.first_seen_mono_ms;
    if ((f.alert->from_peer || is_known ||
         uplink_row_is_delivered(edge_uplink(v->e), row->chain.unbroken_episode)) &&
        standby_global_is_forced(v->s->global_state, edge_config(v->e)->federation->site, f.alert,
                                 row))
        return;
    if (f.suppressed && is_known)
        f.suppressed = !standby_global_overrides_suppression(
            v->s->global_state, row->fp, uplink_row_is_delivered(edge_uplink(v->e), row->seq));
    make_id(v, f.alert, id);
    if (is_known)
        standby_global_alert_due(v->s->global_state, id, f.alert, uplink_spool(edge_uplink(v->e)),
                                 &at_site, v->now, &f.due_mono_ms, &f.ack, &global_id);
    else if (refired_within_window(v, &at_site))
        (void)standby_global_refired_due(v->s->global_state, id, &f.due_mono_ms);
    if (f.ack == NULL && global_id.n == 0)
        apply_gap_ack(v, id, &f);
    drop_ack_ended_by_snooze(v, id, &f);
    if (alert_label(f.alert, STR("dedup_key")).n > 0)
        apply_sender_ack(v, id, &f);
    f.paged = f.due_mono_ms != at_site.first_seen_mono_ms;
    if (is_known)
        apply_hold(
            v, standby_global_held_until_mono(v->s->global_state, &at_site, last_contact_mono(v)),
            &f);
    else if (refired_within_window(v, &at_site) && !was_covered_on_standby(v->s, id, row->fp))
        apply_hold(v,
                   standby_global_refired_ack_ends_mono(v->s->global_state, edge_uplink(v->e),
                                                        &at_site, v->s->reopen_ms),
                   &f);
    if (f.due_mono_ms == TIME_NEVER && f.ack == NULL)
        return;
    i = add_alert(v, id, &f);
    if (global_id.n == STANDBY_ID_N) {
        memcpy(i->global_id, global_id.p, global_id.n);
        i->has_global_incident = true;
    }
}

static void review_overflow_alert(const struct alert *a, int64_t since_mono_ms, void *arg)
{
    struct review *v = arg;
    struct str cause = edge_suppress_cause(v->e, a, STR_EMPTY, v->now, out_arena(v->out));
    /* The time of arrival takes the place of an episode number. */
    uint64_t episode = (uint64_t)max_i64(since_mono_ms, 1);
    const struct spool_row row = {
        .fp = a->fp,
        .episode = episode,
        .first_seen_mono_ms = since_mono_ms,
        .starts_wall_ms = a->starts_wall_ms,
        .chain = {.steady_episode = episode, .steady_mono_ms = since_mono_ms}};
    struct candidate f = {.alert = a,
                          .row = &row,
                          .since_mono_ms = since_mono_ms,
                          .due_mono_ms = since_mono_ms,
                          .suppressed = cause.n > 0};
    char id[STANDBY_ID_N + 1];

    v->n += OVERFLOW_WEIGHT;
    make_id(v, a, id);
    (void)add_alert(v, id, &f);
}

/* A step after cutoff_mono_ms is kept, because another edge may have paged for the current alerts
 * before this edge received them. */
void standby_begin_generation(struct standby_incident *i, int64_t cutoff_mono_ms)
{
    i->cutoff_mono_ms = cutoff_mono_ms;
    if (i->r.steps > 0 && i->step_mono_ms > cutoff_mono_ms)
        return;
    i->r.generation++;
    i->r.steps = 0;
    i->r.paged = i->r.queued = i->any_accepted = i->all_rejected = false;
    i->notes.n = 0;
    digest_records_clear(&i->digests);
    i->due_since_mono_ms = 0;
}

/* Treats the firing alerts as a new incident with the same standby ID. Steps and acknowledgements
 * from before the oldest of these alerts began are discarded. The cutoff is not the time of the
 * resolution, because a peer that missed the resolution may have kept escalating the previous
 * incident. */
static void begin_next_incident(struct standby_incident *i)
{
    int64_t cutoff_mono_ms = i->oldest_mono_ms - STANDBY_PROPAGATION_MS;

    standby_begin_generation(i, cutoff_mono_ms);
    standby_alert_set_drop_any_firing(&i->deferred);
    i->reopened_mono_ms = 0;
    i->flapping = false;
    /* Forget the global ID, so that a response to an old page cannot acknowledge the new
     * incident. */
    if (!i->has_global_incident)
        i->global_id[0] = '\0';
    /* Keep an older acknowledgement if it covers a firing alert, because a peer's acknowledgement
     * can list an alert before this edge has received it. */
    if (i->ack_mono_ms <= cutoff_mono_ms && !i->has_covered_alert)
        standby_ack_clear(i);
}

/* Returns the reopen window for the incident. It is 0 for a restored incident whose alerts were not
 * sent again soon after the restart, because that incident may have resolved long ago. */
static int64_t reopen_ms(const struct edge *e, const struct standby *s,
                         const struct standby_incident *i, struct now now)
{
    return i->restored && now.mono_ms > edge_started_at(e).mono_ms + STANDBY_ALERT_RESEND_MS
               ? 0
               : s->reopen_ms;
}

static void update_incident(struct edge *e, struct standby *s, struct standby_incident *i,
                            struct now now, struct out *out)
{
    i->ready_mono_ms =
        i->due_mono_ms > now.mono_ms ? i->due_mono_ms : min_i64(i->ready_mono_ms, now.mono_ms);
    if (i->unsuppressed == 0)
        standby_drop_pages(e, s, i, PAGES_ALL, out);
    /* Keep the due time if no alert is firing, because the incident may reopen and continue from
     * its last step. */
    if (i->unsuppressed == 0 && i->firing.n > 0)
        i->due_since_mono_ms = 0;
    if (i->firing.n == 0)
        return;
    /* A step of an earlier standby period counts only if a current alert was firing then. */
    if (i->resumed && !i->has_covered_alert)
        begin_next_incident(i);
    i->resumed = false;
    i->flapping |= was_notification_due(i);
    if (i->resolved_mono_ms != 0 && !i->has_continued_firing &&
        !reopen_within_window(i->resolved_mono_ms, reopen_ms(e, s, i, now), now))
        begin_next_incident(i);
    else if (i->resolved_mono_ms != 0 || i->refired.n > 0)
        i->reopened_mono_ms = reopened_mono(i, now);
    i->resolved_mono_ms = 0;
    i->restored = false;
    if (i->unsuppressed > 0 && (i->due_since_mono_ms == 0 || i->due_since_mono_ms > i->due_mono_ms))
        i->due_since_mono_ms = i->due_mono_ms;
}

/* An answer during a gap counts (M3). */
static void review_gaps(const struct review *v, struct standby_incident *i)
{
    standby_firings_review_gaps(v->e, i, v->now);
    STANDBY_EACH_FIRING (i, f) {
        if (!f->seen && !f->ended)
            standby_ack_review_firing(v->e, i, f, NULL, v->now);
    }
    i->covered_at_peers.n = 0;
}

void standby_review(struct edge *e, struct standby *s, struct now now, struct out *out)
{
    struct review v = {.e = e, .s = s, .now = now, .out = out};
    struct standby_incident *i;

    s->acks_end_mono_ms = TIME_NEVER;
    TAILQ_FOREACH (i, &s->incidents, link) {
        standby_ack_follow_global_snooze(s, i);
        i->ack_timed_out = standby_ack_ends_mono(i) <= now.mono_ms;
        if (!i->ack_timed_out)
            s->acks_end_mono_ms = min_i64(s->acks_end_mono_ms, standby_ack_ends_mono(i));
        i->firing.n = i->refired.n = 0;
        i->unsuppressed = 0;
        i->due_mono_ms = i->oldest_mono_ms = TIME_NEVER;
        i->restart_mono_ms = 0;
        i->has_covered_alert = i->due_before_lapse = i->acked_by_sender = false;
        i->coverage_grew = i->has_global_incident = false;
        i->has_continued_firing = i->has_steady_firing = false;
        STANDBY_EACH_FIRING (i, f)
            f->seen = false;
    }
    spool_each_firing(uplink_spool(edge_uplink(e)), review_spool_row, &v);
    standby_overflow_each(e, s, review_overflow_alert, &v);
    review_refired_alerts(&v);
    TAILQ_FOREACH (i, &s->incidents, link) {
        review_gaps(&v, i);
        update_incident(e, s, i, now, out);
        if (i->coverage_grew)
            standby_incident_changed(s, i, out);
        else if (i->firings_changed && standby_has_record(i))
            standby_store_incident(i, out);
    }
    /* An alert that the spool rejected adds no row when it resolves, so keep reviewing for as long
     * as there are such alerts. */
    s->reviewed_high = s->overflow == NULL ? spool_high(uplink_spool(edge_uplink(e))) : 0;
    s->review_mono_ms = now.mono_ms + STANDBY_REVIEW_MS + (int64_t)(v.n / REVIEWED_PER_MS);
    s->due_mono_ms = now.mono_ms;
}
