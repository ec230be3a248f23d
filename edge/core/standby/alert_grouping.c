#include "edge/core/standby/alert_grouping.h"

#include "common/base/vec.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/escalation/reopen.h"
#include "common/core/escalation/sender_ack.h"
#include "common/core/monitoring/heartbeat_monitors_load.h"
#include "edge/core/alerts/doubt.h"
#include "edge/core/alerts/suppression_changes.h"
#include "edge/core/cluster/alert_sharing.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/standby/alert_set.h"
#include "edge/core/standby/answers.h"
#include "edge/core/standby/global_incident_snapshot.h"
#include "edge/core/standby/page_deferrals.h"
#include "edge/core/standby/pages.h"
#include "edge/core/standby/record_store_merge.h"
#include "edge/core/standby/spool_rejected_alerts.h"
#include "edge/core/standby/standby_internal.h"
#include "edge/core/uplink/uplink.h"

/* The pause between reviews grows by 1 ms for this many alerts reviewed. */
#define REVIEWED_PER_MS 100
/* Cost of reviewing a mirror or an alert without a spool row, relative to an alert with one. */
#define PARSING_WEIGHT 10

/* A firing alert that is being reviewed. */
struct candidate {
    const struct alert *alert;
    const struct spool_row *row;
    char id[STANDBY_ID_N + 1];
    struct standby_verdict global;
    bool suppressed; /* This includes group_wait and holds, unlike standby_firing.suppressed. */
};

struct review {
    struct edge *e;
    struct standby *s;
    struct now now;
    struct out *out;
    size_t n;
};

static int64_t last_contact_mono(const struct review *v)
{
    return v->s->on ? v->s->lapsed_mono_ms - edge_config(v->e)->federation->lease_ms
                    : v->now.mono_ms;
}

/* ---- alerts ---- */

/* Returns whether an answer from either tier covers the firing. On standby, the edge flags the
 * firings that the global tier's answers cover, so that its peers learn of them. */
static bool review_coverage(const struct review *v, struct standby_incident *i,
                            struct standby_firing *f, const struct candidate *c)
{
    bool has_returned = c->global.returned_mono_ms != TIME_NEVER;
    bool is_global = c->global.ack != NULL && !(f->lapsed && c->global.incident.n == 0) &&
                     standby_answers_import(v->e, i, &c->global, v->now);

    if (is_global && v->s->on) {
        i->seen.coverage_grew |= !f->covered;
        f->returned = has_returned && (f->returned || !f->covered);
        f->covered = true;
    }
    if (is_global)
        i->seen.steady_mono_ms = min_i64(i->seen.steady_mono_ms, c->global.returned_mono_ms);
    standby_ack_review_firing(v->e, i, f, c->alert, v->now);
    if (f->covered && f->returned)
        (void)standby_alert_set_add(&i->refired, standby_firing_id(f->fp, f->last_starts_wall_ms),
                                    v->now);
    i->seen.has_covered |= is_global || f->covered;
    i->seen.has_covered_steady |= (is_global && !has_returned) || (f->covered && !f->returned);
    return is_global || f->covered;
}

/* While the incident is open or can reopen, a deferral of an alert's earlier firing also applies to
 * its current firing. */
static bool is_deferred(const struct review *v, struct standby_incident *i,
                        struct standby_firing *f, const struct candidate *c)
{
    f->deferred &= i->resolved_mono_ms == 0 ||
                   reopen_within_window(i->resolved_mono_ms, v->s->reopen_ms, v->now);
    f->deferred |= standby_alert_set_has(&i->deferred, standby_alert_firing_id(v->e, c->alert),
                                         c->row->first_seen_mono_ms);
    return f->deferred;
}

static void add_pageable(const struct review *v, struct standby_incident *i,
                         struct standby_firing *f, const struct candidate *c)
{
    bool is_paged = c->global.is_paged && v->s->on;
    int64_t due_ms = max_i64(c->global.due_mono_ms, v->now.mono_ms);

    REQUIRE(&v->s->violations, !f->covered);
    REQUIRE(&v->s->violations, i->seen.pageable < i->firing.n);
    if (is_paged)
        standby_defer(v->s, i, standby_alert_firing_id(v->e, c->alert), due_ms, v->now);
    if (is_deferred(v, i, f, c) && !is_paged)
        due_ms = max_i64(due_ms, i->deferred_until_mono_ms);
    facts_note_new_firing(&i->facts,
                          v->now.wall_ms - (v->now.mono_ms - standby_firing_counts_since(f)));
    /* Pages lead with these alerts, so the last alert changes places with an answered one. */
    i->firing.v[i->firing.n - 1] = i->firing.v[i->seen.pageable];
    i->firing.v[i->seen.pageable++] = f->fp;
    i->seen.oldest_pageable_mono_ms =
        min_i64(i->seen.oldest_pageable_mono_ms, standby_firing_counts_since(f));
    i->seen.steady_pageable_mono_ms =
        min_i64(i->seen.steady_pageable_mono_ms, c->row->chain.steady_mono_ms);
    i->seen.due_mono_ms = min_i64(i->seen.due_mono_ms, due_ms);
    i->seen.due_before_lapse |=
        max_i64(c->global.due_mono_ms, c->global.held_until_mono_ms) < v->s->lapsed_mono_ms;
    /* An alert that reached this edge late may have been paged through another edge. */
    i->seen.due_before_lapse |=
        !c->global.is_paged && paging_starts_wall_ms(v->e, c->alert) <
                                   v->now.wall_ms - (v->now.mono_ms - last_contact_mono(v));
}

/* A held alert counts as suppressed until its hold ends. Returns whether it is held. */
static bool hold(const struct review *v, struct candidate *c, int64_t until_ms)
{
    if (until_ms <= v->now.mono_ms)
        return false;
    c->suppressed = true;
    v->s->acks_end_mono_ms = min_i64(v->s->acks_end_mono_ms, until_ms);
    return true;
}

/* The edge knows of a sender's acknowledgement, and of its end, before the global tier does. */
static void apply_sender_ack(const struct review *v, struct standby_incident *i,
                             struct candidate *c)
{
    struct arena *a = out_arena(v->out);
    struct labels annotations = alert_annotations(c->alert, a);
    int64_t acked_ms = sender_ack_wall_ms(annotations);
    int64_t ends_ms = annotation_wall_ms(annotations, SENDER_UNACKED_ANNOTATION);
    int64_t timeout_ms = standby_ack_timeout_ms(v->e, c->id);

    if (c->global.ack != NULL && !str_starts(str_from(c->global.ack->id), STR(SENDER_ACK_PREFIX)))
        return;
    c->global.ack = NULL;
    if (acked_ms > 0) {
        if (standby_global_ack_is_revoked(v->s, c->id, sender_ack_id(acked_ms, a),
                                          STANDBY_LONG_AGO))
            return;
        ends_ms = acked_ms + timeout_ms;
    } else if (ends_ms == 0) {
        return; /* The sender has neither acknowledged nor unacknowledged the alert. */
    }
    ends_ms = ends_ms - v->now.wall_ms + v->now.mono_ms;
    if (acked_ms > 0 && hold(v, c, timeout_ms > 0 ? ends_ms : TIME_NEVER))
        i->seen.acked_by_sender = true;
    else if (ends_ms > v->now.mono_ms)
        v->s->acks_end_mono_ms = min_i64(v->s->acks_end_mono_ms, ends_ms);
    else if (ends_ms > last_contact_mono(v) && !c->suppressed)
        i->seen.unacked_mono_ms = max_i64(i->seen.unacked_mono_ms, ends_ms);
}

/* R6: the end of a snooze also ends the earlier answers to its firings. */
static bool is_replaced_by_snooze(const struct review *v, const struct standby_incident *i,
                                  const struct standby_firing *f,
                                  const struct standby_verdict *global)
{
    const struct ack_list *acks = global->acks;

    if (!i->r.ack.snoozed)
        return false;

    /* M3: a snooze that covered an unanswered firing does not shorten an earlier snooze. */
    if (i->r.ack.only_extends && global->snooze != NULL)
        return false;

    /* M3: a snooze belongs to its firings, and this is not one of them. */
    if (!f->covered && !f->lapsed)
        return false;

    /* The global tier has the snooze, so the verdict already accounts for it. */
    if (ack_list_find(acks, str_from(i->r.ack.id)) != NULL)
        return false;
    return standby_global_mono(v->s->global_state, ack_list_last(acks)->at_wall_ms) <
           i->ack_mono_ms;
}

/* Holds the alert for an answer that is not among the facts. Returns false if that has ended. */
static bool hold_answered(const struct review *v, struct standby_incident *i, struct candidate *c,
                          const struct standby_separate_answer *a)
{
    if (!hold(v, c, a->ends_mono_ms))
        return false;
    c->global.incident = STR_EMPTY;
    if (!i->seen.separate.exists || a->ends_mono_ms < i->seen.separate.ends_mono_ms)
        i->seen.separate = *a;
    return true;
}

/* M3: the end of a separate answer pages for its firing, even if the record's answer has named it.
 */
static void end_separate_answer(struct standby_incident *i, struct standby_firing *f,
                                int64_t ended_ms)
{
    if (i->ack_mono_ms >= ended_ms)
        return;
    standby_firing_lapse(i, f);
    f->covered_separately = false;
    f->lapsed = f->returned = true;
    f->joined_mono_ms = max_i64(f->joined_mono_ms, ended_ms);
}

/* The snooze also ends for an alert in a gap, which the record's answer would otherwise cover. */
static void review_earlier_snooze(const struct review *v, struct standby_incident *i,
                                  struct standby_firing *f)
{
    const struct standby_earlier_snooze *snooze = standby_snoozes_find(i, f->fp);

    if (snooze == NULL)
        return;
    if (snooze->ends_mono_ms > v->now.mono_ms)
        v->s->acks_end_mono_ms = min_i64(v->s->acks_end_mono_ms, snooze->ends_mono_ms);
    else if (ack_list_snooze(&i->facts.shared.acks) == NULL) /* No later snooze has extended it. */
        end_separate_answer(i, f, snooze->ends_mono_ms);
}

static bool apply_earlier_snooze(const struct review *v, struct standby_incident *i,
                                 const struct standby_firing *f, struct candidate *c)
{
    const struct standby_earlier_snooze *snooze = standby_snoozes_find(i, f->fp);
    struct standby_separate_answer a = {.exists = true, .is_snooze = true};

    if (snooze == NULL)
        return false;
    a.ends_mono_ms = snooze->ends_mono_ms;
    memcpy(a.by, snooze->ack.by, sizeof(a.by));
    c->global.ack = NULL;
    return hold_answered(v, i, c, &a);
}

/* M3, R6: the facts' answers all end together. A global answer stays out of them if another global
 * incident has the same standby ID, or if other alerts have a different snooze. */
static bool has_separate_answer(const struct review *v, const struct candidate *c)
{
    if (c->global.ack == NULL)
        return false;
    return standby_global_summary(v->e, c->id).is_shared ||
           c->global.snooze != ack_list_snooze(c->global.acks);
}

static bool apply_separate_answer(const struct review *v, struct standby_incident *i,
                                  struct standby_firing *f, struct candidate *c)
{
    struct standby_separate_answer a = {.exists = true};

    if (!has_separate_answer(v, c))
        return false;
    a.is_snooze = c->global.snooze != NULL;
    a.ends_mono_ms = c->global.expires_mono_ms;
    str_copy(a.by, sizeof(a.by), str_from(c->global.ack->user));
    if (c->global.returned_mono_ms != TIME_NEVER && !a.is_snooze)
        a.ends_mono_ms = min_i64(a.ends_mono_ms, c->global.returned_mono_ms + v->s->reopen_ms);
    c->global.ack = NULL;
    if (is_replaced_by_snooze(v, i, f, &c->global))
        return false;
    if (hold_answered(v, i, c, &a))
        return true;
    /* An answer that the global tier lacks renews a timeout, but only a snooze extends a snooze. */
    if (ack_list_find(c->global.acks, str_from(i->r.ack.id)) != NULL ||
        (a.is_snooze && !i->r.ack.snoozed))
        end_separate_answer(i, f, a.ends_mono_ms);
    return false;
}

static enum standby_standing review_standing(const struct review *v, struct standby_incident *i,
                                             const struct candidate *c)
{
    struct standby_firing *f;

    if (!c->suppressed || !standby_row_is_suppressed(c->row))
        return STANDBY_UNSUPPRESSED;
    f = standby_firing_find(i, c->row->fp);
    if (f != NULL && f->bystander && !f->ended)
        standby_ack_review_firing(v->e, i, f, c->alert, v->now);
    return standby_suppressed_standing(i, f, c->row, c->global.ack != NULL);
}

/* M9: the global tier does not know that the incident has resolved over the suppressed alert, which
 * ended its answer. */
static bool has_outlasted_global_answer(const struct review *v, const struct standby_firing *f,
                                        const struct candidate *c)
{
    if (c->global.ack == NULL || !f->lapsed || f->unsuppressed_wall_ms == 0)
        return false;
    return standby_global_mono(v->s->global_state, c->global.ack->at_wall_ms) <
           mono_of(f->unsuppressed_wall_ms, v->now);
}

static void add_alert(const struct review *v, struct standby_incident *i, struct candidate *c)
{
    struct standby_firing *f =
        standby_firing_observe(v->e, i, c->row, review_standing(v, i, c), v->now);
    struct standby_fingerprints *list = f->suppressed ? &i->suppressed : &i->firing;

    *VEC_PUSH(list) = f->fp;
    if (v->s->on || i->facts.paged.n > 0)
        alert_sharing_add(v->e, c->alert);
    if (f->bystander)
        return;
    i->seen.involved++;
    if (has_outlasted_global_answer(v, f, c))
        c->global.ack = NULL;
    if (v->s->on && alert_label(c->alert, STR("dedup_key")).n > 0)
        apply_sender_ack(v, i, c);
    f->covered_separately =
        v->s->on && (apply_earlier_snooze(v, i, f, c) || apply_separate_answer(v, i, f, c));
    if (v->s->on)
        (void)hold(v, c,
                   c->global.due_mono_ms == TIME_NEVER ? TIME_NEVER : c->global.held_until_mono_ms);
    i->seen.has_unsuppressed |= !c->suppressed;
    i->seen.oldest_mono_ms = min_i64(i->seen.oldest_mono_ms, standby_firing_counts_since(f));
    i->seen.steady_mono_ms =
        min_i64(i->seen.steady_mono_ms, max_i64(c->row->chain.steady_mono_ms, f->joined_mono_ms));
    if (!review_coverage(v, i, f, c) && !c->suppressed)
        add_pageable(v, i, f, c);
    if (v->s->on && c->global.incident.n == STANDBY_ID_N &&
        !(f->covered && c->global.ack != NULL)) {
        memcpy(i->global_id, c->global.incident.p, STANDBY_ID_N);
        i->seen.has_global_incident = true;
    }
}

/* Returns whether a forced resolve hides the alert. A sender may use a startsAt again, so the
 * resolve closes the pages only of a firing that had begun by then. */
static bool apply_forced_resolve(const struct review *v, struct standby_incident *i,
                                 const struct candidate *c)
{
    const struct standby_firing *f = i != NULL ? standby_firing_find(i, c->row->fp) : NULL;

    if (f == NULL || f->ended)
        return true;
    if (c->global.forced_mono_ms <= f->since_mono_ms)
        return v->s->on;
    i->seen.forced_wall_ms = v->now.wall_ms - (v->now.mono_ms - c->global.forced_mono_ms);
    return true;
}

/* Outside standby, only the existing incidents are kept up to date, for their follow-ups and links.
 */
static void review_alert(const struct review *v, struct candidate *c)
{
    struct str name = alert_label(c->alert, STR("alertname")), title;
    struct standby_incident *i;

    standby_make_id(c->id, edge_config(v->e)->federation->site, name,
                    alert_label(c->alert, STR("service")));
    i = standby_find(v->s, str_from(c->id));
    if (i == NULL && !v->s->on && HASH_COUNT(v->s->by_id) < STANDBY_INCIDENTS_MAX)
        return;
    c->global = (struct standby_verdict){.due_mono_ms = c->row->first_seen_mono_ms};
    if (c->row->seq != 0)
        c->global = standby_global_verdict(v->e, c->id, c->alert, c->row, last_contact_mono(v));
    if (c->global.is_forced && apply_forced_resolve(v, i, c))
        return;
    /* No page is due for the alert at any time, so it needs no standby incident. */
    if (i == NULL && c->global.due_mono_ms == TIME_NEVER)
        return;
    c->suppressed &= !c->global.overrides_suppression;
    title = monitor_title(i != NULL ? str_from(i->title) : STR_EMPTY, name,
                          alert_label(c->alert, STR("name")), out_arena(v->out));
    if (i == NULL) {
        i = standby_add_incident(v->s, str_from(c->id), title);
    } else if (!str_eq_c(title, i->title)) {
        free(i->title);
        i->title = xstrndup(title.p, title.n);
    }
    add_alert(v, i, c);
}

static void review_spool_row(const struct spool_row *row, void *arg)
{
    struct review *v = arg;
    struct candidate c = {.alert = alerts_find(edge_alerts(v->e), row->fp),
                          .row = row,
                          .suppressed = row->suppressed.n > 0};

    v->n++;
    if (c.alert != NULL && alert_fires_for_paging(c.alert))
        review_alert(v, &c);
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
        .suppressed = cause,
        .first_seen_mono_ms = since_mono_ms,
        .starts_wall_ms = paging_starts_wall_ms(v->e, a),
        .chain = {.steady_episode = episode, .steady_mono_ms = since_mono_ms}};

    v->n += PARSING_WEIGHT;
    review_alert(v, &(struct candidate){.alert = a, .row = &row, .suppressed = cause.n > 0});
}

/* ---- incidents ---- */

/* A step after cutoff_mono_ms is kept, because another edge may have paged for the current alerts
 * before this edge received them. */
void standby_begin_generation(struct standby_incident *i, int64_t cutoff_mono_ms, struct now now)
{
    i->cutoff_mono_ms = cutoff_mono_ms;
    if (i->r.steps > 0 && i->step_mono_ms > cutoff_mono_ms)
        return;
    i->r.generation++;
    i->r.steps = 0;
    i->r.paged = i->r.queued = false;
    i->notes.n = 0;
    digest_records_clear(&i->digests);
    (void)facts_add(&i->facts, &(struct new_fact){.kind = FACT_RESET}, now);
}

/* Treats the firing alerts as a new incident with the same standby ID. Steps and acknowledgements
 * from before the oldest of these alerts began are discarded. The cutoff is not the time of the
 * resolution, because a peer that missed the resolution may have kept escalating the previous
 * incident. */
static void begin_next_incident(struct standby_incident *i, struct now now)
{
    int64_t cutoff_mono_ms = i->seen.oldest_mono_ms - STANDBY_PROPAGATION_MS;

    standby_begin_generation(i, cutoff_mono_ms, now);
    STANDBY_EACH_FIRING (i, f)
        f->deferred = f->expired = false;
    i->flapping = false;
    /* Forget the global ID, so that a response to an old page cannot acknowledge the new
     * incident. */
    if (!i->seen.has_global_incident)
        i->global_id[0] = '\0';
    /* Keep an older acknowledgement if it covers a firing alert, because a peer's acknowledgement
     * can list an alert before this edge has received it. */
    if (i->ack_mono_ms > cutoff_mono_ms || i->seen.has_covered)
        return;
    VEC_EACH (&i->facts.shared.acks, const struct ack, a)
        facts_end_answer(&i->facts, a);
    facts_forget_ended_answers(&i->facts);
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

/* Records the End fact for a time in which none of the incident's alerts was firing. */
static void record_gap(const struct review *v, struct standby_incident *i)
{
    bool is_new = i->resolved_mono_ms != 0 && !i->seen.has_continued;
    struct gap_fact gap = {.notified =
                               is_new && i->has_fired && i->seen.oldest_mono_ms >= i->ends_mono_ms};

    i->flapping |= gap.notified;
    i->reopened_mono_ms = i->seen.steady_mono_ms;
    facts_add_gap(&i->facts, &gap);
    if (gap.notified &&
        standby_step_follows(v->e, i, min_i64(i->seen.oldest_mono_ms, i->ends_mono_ms)))
        facts_run_follows_gaps(&i->facts);
    /* Bystanders alone have not used up a generation. */
    if (!i->has_fired && !standby_has_record(i))
        return;
    if (is_new &&
        (i->facts.shared.forced ||
         !reopen_within_window(i->resolved_mono_ms, reopen_ms(v->e, v->s, i, v->now), v->now)))
        begin_next_incident(i, v->now);
}

/* An answer may arrive from elsewhere before or after a gap that it follows. */
static void place_answers(struct standby_incident *i)
{
    const struct shared_incident *shared = &i->facts.shared;

    VEC_EACH (&shared->acks, const struct ack, a) {
        if (i->seen.has_covered_steady || a->at_mono_ms > i->reopened_mono_ms)
            (void)facts_answer_follows(&i->facts, a, shared->ends.gaps);
        facts_age_answer(&i->facts, a, a->gaps < shared->ends.gaps,
                         a->gaps < shared->ends.notified && !i->seen.has_covered);
    }
}

static void update_firing_incident(const struct review *v, struct standby_incident *i)
{
    if (!i->seen.has_steady || i->restored)
        record_gap(v, i);
    place_answers(i);
    if (i->seen.unacked_mono_ms > i->restart_mono_ms + STANDBY_PROPAGATION_MS) {
        i->restart_mono_ms = i->seen.unacked_mono_ms;
        if (!standby_step_follows(v->e, i, i->restart_mono_ms))
            (void)facts_add(&i->facts,
                            &(struct new_fact){.kind = FACT_RESTART, .restart.skip = STR_EMPTY},
                            v->now);
    }
    standby_review_pause(i, v->now);
    /* M2: a new firing does not join a paused run. The run's own firings resume it. */
    i->is_paused =
        i->seen.pageable == 0 ||
        (i->is_paused && !standby_step_follows(v->e, i, i->seen.oldest_pageable_mono_ms));
    i->resolved_mono_ms = i->forced_wall_ms = 0;
    i->restored = false;
    i->has_fired = true;
}

static void update_incident(const struct review *v, struct standby_incident *i)
{
    int64_t now_ms = v->now.mono_ms;

    i->ready_mono_ms =
        i->seen.due_mono_ms > now_ms ? i->seen.due_mono_ms : min_i64(i->ready_mono_ms, now_ms);
    if (i->seen.pageable == 0) {
        standby_withdraw_pages(v->e, i, v->out);
        i->pageable_mono_ms = 0;
    } else if (i->pageable_mono_ms == 0) {
        i->pageable_mono_ms = now_ms;
    }
    if (i->seen.involved > 0)
        update_firing_incident(v, i);
    else if (i->seen.forced_wall_ms != 0)
        i->forced_wall_ms = i->seen.forced_wall_ms;
    facts_set_resolved(&i->facts, i->seen.involved == 0);
    facts_set_forced(&i->facts, i->forced_wall_ms != 0);
    i->facts.shared.new_alerts.n = i->seen.has_covered ? i->seen.pageable : i->seen.involved;
    i->facts.shared.new_alerts.since_mono_ms = i->pageable_mono_ms;
    standby_show_bystanders(v->s, i, v->now);
}

/* An episode that began and ended between two reviews also ends the incident's gap, and a peer may
 * have paged for it. */
static void review_missed_episode(const struct review *v, struct standby_incident *i,
                                  const struct standby_firing *f)
{
    const struct spool_resolve *last =
        spool_last_resolve(uplink_spool(edge_uplink(v->e)), f->fp, v->now);
    const struct alert *a = alerts_find(edge_alerts(v->e), f->fp);

    if (last == NULL || a == NULL || last->episode == f->last ||
        last->first_seen_mono_ms < i->resolved_mono_ms)
        return;
    f = standby_firing_observe(v->e, i,
                               &(struct spool_row){.seq = last->episode,
                                                   .fp = f->fp,
                                                   .episode = last->episode,
                                                   .first_seen_mono_ms = last->first_seen_mono_ms,
                                                   .starts_wall_ms = paging_starts_wall_ms(v->e, a),
                                                   .chain = last->chain},
                               STANDBY_UNSUPPRESSED, v->now);
    i->seen.oldest_mono_ms = f->since_mono_ms;
    i->seen.steady_mono_ms = last->chain.steady_mono_ms;
    if (!i->seen.has_steady)
        record_gap(v, i);
    i->resolved_mono_ms = i->forced_wall_ms = 0;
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

    if (standby_global_state_is_stale(e))
        v.n = PARSING_WEIGHT * standby_global_state_rebuild(e, now);
    s->acks_end_mono_ms = TIME_NEVER;
    TAILQ_FOREACH (i, &s->incidents, link) {
        standby_answers_import_ends(e, i);
        i->firing.n = i->suppressed.n = i->refired.n = 0;
        STANDBY_EACH_FIRING (i, f) {
            if (i->resolved_mono_ms != 0 && !f->suppressed)
                review_missed_episode(&v, i, f);
            review_earlier_snooze(&v, i, f);
            f->seen = false;
        }
        i->seen = STANDBY_NOTHING_SEEN;
    }
    spool_each_firing(uplink_spool(edge_uplink(e)), review_spool_row, &v);
    standby_overflow_each(e, s, review_overflow_alert, &v);
    TAILQ_FOREACH (i, &s->incidents, link) {
        /* The next incident begins without a record, which must replace the stored one too. */
        bool had_record = standby_has_record(i);

        standby_leave_suppressed(i, now);
        review_gaps(&v, i);
        update_incident(&v, i);
        if (i->seen.coverage_grew)
            standby_incident_changed(s, i, out);
        else if (had_record && (i->firings_changed || !standby_has_record(i)))
            standby_store_incident(i, out);
    }
    /* An alert that the spool rejected adds no row when it resolves, so keep reviewing for as long
     * as there are such alerts. */
    s->reviewed_high = s->overflow == NULL ? spool_high(uplink_spool(edge_uplink(e))) : 0;
    s->review_mono_ms = now.mono_ms + STANDBY_REVIEW_MS + (int64_t)(v.n / REVIEWED_PER_MS);
}
