#include "edge/core/standby/reconcile.h"

#include "common/core/escalation/stale_state.h"
#include "common/core/notify/digest.h"
#include "edge/core/cluster/alert_sharing.h"
#include "edge/core/cluster/cluster.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/standby/alert_grouping.h"
#include "edge/core/standby/answers.h"
#include "edge/core/standby/decision.h"
#include "edge/core/standby/followups.h"
#include "edge/core/standby/messages.h"
#include "edge/core/standby/page_records.h"
#include "edge/core/standby/pages.h"
#include "edge/core/standby/standby_internal.h"
#include "edge/core/uplink/paging_duty_grant.h"
#include "edge/core/uplink/uplink.h"

/* After an outcome, the next pass waits 1 ms for this many incidents, so that a storm shares it. */
#define INCIDENTS_PER_MS 100

/* ---- who sends ---- */

/* Without the site key, this edge knows no acknowledgements or holds and can create no links, so it
 * leaves the step to a peer that has the key and the alerts. */
static bool yields_to_peer(const struct edge *e, const struct standby *s)
{
    return s->key[0] == '\0' && s->peer_has_key && alert_sharing_reaches_peers(e);
}

/* Returns when it is this edge's turn to send a page that is due at `due_ms`. The turns also apply
 * to a page that was overdue when standby began or its alert became pageable. An edge with peers
 * first listens briefly, because they may send it an acknowledgement that it lacks. */
static int64_t turn_mono(const struct edge *e, const struct standby_incident *i, int64_t due_ms,
                         struct now now)
{
    const struct standby *s = edge_standby(e);
    int64_t listens_ms =
        s->begun_mono_ms + (edge_cluster_edge_count(e) > 1 ? STANDBY_LISTEN_MS : 0);
    int64_t ms = max_i64(max_i64(due_ms, listens_ms), i->pageable_mono_ms) +
                 uplink_duty(edge_uplink(e))->turn_ms;

    if (ms <= now.mono_ms && yields_to_peer(e, s)) {
        bool has_peer_record = i->r.by[0] != '\0' && !standby_is_own_step(e, i);
        /* The wait is limited unless the peer has shown that it knows the incident. */
        int64_t limit_ms = has_peer_record ? TIME_NEVER : ms + UNCONFIRMED_INHIBITION_MS;

        ms = min_i64(limit_ms, now.mono_ms + STANDBY_REVIEW_MS);
    }
    return max_i64(ms, s->paused_until_mono_ms);
}

/* Returns whether the current step has a page that no receiver has accepted or rejected, and that
 * is not in this edge's outbox. */
static bool lacks_pages(const struct standby_incident *i)
{
    VEC_EACH (&i->facts.step_pages, const struct step_page, page) {
        if (step_page_is_pending(page) && decide_owes_page(&i->facts, &page->reason, false))
            return !i->r.paged && !standby_step_has_pages(i);
    }
    return false;
}

static int64_t takeover_mono(const struct edge *e, const struct standby_incident *i)
{
    bool awaits_digest =
        i->r.queued && edge_cluster_edge_count(e) > 1 && edge_peers_missing(e) == 0;

    if (standby_is_own_step(e, i))
        return i->step_seen_mono_ms;
    return i->step_seen_mono_ms + STANDBY_TAKEOVER_MS + (awaits_digest ? DIGEST_INTERVAL_MS : 0);
}

/* Returns the reason why the pages of a new step may be duplicates, or "" if there is none. */
static const char *duplicate_cause_of(const struct edge *e, const struct standby *s,
                                      const struct standby_incident *i)
{
    /* An edge that is missing from the cluster may have granted paging duty to a global node, or
     * may be paging too. */
    if (edge_peers_missing(e) > 0)
        return "dc_split";

    /* The same applies if this edge is alone, but the cluster had another edge or a global node has
     * reported one. */
    if (edge_cluster_edge_count(e) <= 1 &&
        (s->had_peers || uplink_duty(edge_uplink(e))->lowest.node[0] != '\0'))
        return "dc_split";

    /* An edge that comes earlier in the order has not reported this step. */
    if (uplink_duty(edge_uplink(e))->turn_ms > 0)
        return "takeover";

    /* An unreachable global node may have sent this page before its term expired. */
    if (i->seen.due_before_lapse && i->step_mono_ms < s->begun_mono_ms)
        return "takeover";
    return "";
}

/* ---- steps ---- */

static void record(struct standby_incident *i, const struct new_facts *facts, struct now now)
{
    VEC_EACH (facts, struct new_fact, fact) {
        /* The outbox keeps an earlier step's pages that wait for a digest (pages.h). */
        if (fact->kind == FACT_STEP) {
            fact->step.carried = NULL;
            fact->step.is_spaced = false; /* M6: only extra pages are spaced. */
        }
        (void)facts_add(&i->facts, fact, now);
    }
}

/* The record is stored before the pages are sent, so that the step is known after a restart. */
static void send_step(struct edge *e, struct standby_incident *i, const char *duplicate_cause,
                      struct now now, struct out *out)
{
    struct standby *s = edge_standby(e);

    REQUIRE(&s->violations, s->on);
    REQUIRE(&s->violations, i->seen.pageable > 0);
    i->began_mono_ms = i->step_seen_mono_ms = now.mono_ms;
    i->r.paged = i->r.queued = i->is_paused = i->only_unnamed.is_set = false;
    i->pause = (struct standby_pause){0};
    i->texts.n = 0;
    str_copy(i->r.by, sizeof(i->r.by), edge_options(e)->node);
    standby_incident_changed(s, i, out);
    standby_page_all(e, i, duplicate_cause, now, out);
}

/* Steps without recipients are never recorded, so no edge has to wait for its turn to skip them. */
static struct next_step skip_empty_steps(const struct edge *e, struct next_step next,
                                         struct now now, struct arena *a)
{
    int step;

    if (!edge_config(e)->federation->standby.needs_roster)
        return next;
    step = (int)standby_recipients_from(e, (size_t)next.at.step, now.wall_ms, a).step;
    next.at.round += step < next.at.step;
    next.at.step = step;
    return next;
}

static void take_step(struct edge *e, struct standby_incident *i, const struct next_step *next,
                      struct now now, struct out *out)
{
    struct standby *s = edge_standby(e);
    const struct next_step step = skip_empty_steps(e, *next, now, out_arena(out));
    struct standby_input of;
    struct new_facts facts CLEARED_FACTS = decide_step(standby_input(&of, e, i, now), &step);
    const char *duplicate_cause = duplicate_cause_of(e, s, i);

    REQUIRE(&s->violations, next->due_mono_ms <= now.mono_ms);
    record(i, &facts, now);
    standby_drop_pages(e, i, PAGES_SUPERSEDED, out);
    standby_export_step(e, i, now);
    s->count.steps++;
    send_step(e, i, duplicate_cause, now, out);
}

/* Without a restart or another edge, the global tier has had the duty since the step was taken. */
static void take_over(struct edge *e, struct standby_incident *i, struct now now, struct out *out)
{
    bool is_own = standby_is_own_step(e, i);

    REQUIRE(&edge_standby(e)->violations, !i->r.paged);
    edge_standby(e)->count.takeovers += !is_own;
    standby_import_step(e, i, now);
    send_step(e, i,
              is_own && i->step_mono_ms <= edge_started_at(e).mono_ms ? "restart" : "takeover", now,
              out);
}

/* Returns when to look at the incident's steps again. */
static int64_t reconcile_step(struct edge *e, struct standby_incident *i, struct now now,
                              struct out *out)
{
    const struct next_step next = standby_decision(e, i, now).next;
    int64_t next_ms, takeover_ms;

    if (next.due_mono_ms == NOT_DUE)
        return TIME_NEVER;
    next_ms = turn_mono(e, i, next.due_mono_ms, now);
    if (next_ms <= now.mono_ms) {
        take_step(e, i, &next, now, out);
        return standby_decision(e, i, now).next.due_mono_ms;
    }
    if (!lacks_pages(i))
        return next_ms;
    takeover_ms = turn_mono(e, i, takeover_mono(e, i), now);
    if (takeover_ms <= now.mono_ms) {
        take_over(e, i, now, out);
        return next_ms;
    }
    /* No event reports that the edge which holds the pages has failed. */
    return min_i64(min_i64(takeover_ms, next_ms), now.mono_ms + STANDBY_REVIEW_MS);
}

/* M2: sends the extra page for firings that no page has named. Returns when that page is due. */
static int64_t reconcile_unnamed(struct edge *e, struct standby_incident *i, struct now now,
                                 struct out *out)
{
    int64_t due_ms;

    due_ms = i->only_unnamed.is_set ? standby_decision(e, i, now).unnamed_page_ms : NOT_DUE;
    if (due_ms == NOT_DUE)
        return TIME_NEVER;
    due_ms = turn_mono(e, i, due_ms, now);
    if (due_ms > now.mono_ms)
        return due_ms;
    (void)facts_add(&i->facts, &(struct new_fact){.kind = FACT_SPACED_PAGE}, now);
    i->only_unnamed.is_set = false;
    standby_incident_changed(edge_standby(e), i, out);
    standby_page_first_step(e, i, duplicate_cause_of(e, edge_standby(e), i), now, out);
    return TIME_NEVER;
}

static int64_t reconcile_pages(struct edge *e, struct standby_incident *i, struct now now,
                               struct out *out)
{
    int64_t step_ms;

    if (!edge_standby(e)->on || i->seen.pageable == 0)
        return TIME_NEVER;
    step_ms = standby_texts_review(e, &i->texts, &i->facts, standby_is_own_step(e, i), now, out);
    standby_unnamed_review(e, i, now);
    step_ms = min_i64(step_ms, reconcile_step(e, i, now, out));
    return min_i64(step_ms, reconcile_unnamed(e, i, now, out));
}

/* ---- answers ---- */

/* Returns whether the answers have ended now. Otherwise it schedules a review for their end. */
static bool end_answers(struct edge *e, struct standby_incident *i, struct now now)
{
    const struct decision d = standby_decision(e, i, now);
    int64_t last_ms = min_i64(d.answers_expire_ms, d.answers_outlived_ms);
    int64_t ends_ms =
        last_ms == NOT_DUE ? NOT_DUE : min_i64(last_ms, standby_answers_first_expiry(e, i));
    const struct now then = {.mono_ms = max_i64(now.mono_ms, last_ms)};
    struct new_facts facts CLEARED_FACTS = {.n = 0};
    struct standby_input of;

    if (ends_ms > now.mono_ms) {
        edge_standby(e)->acks_end_mono_ms = min_i64(edge_standby(e)->acks_end_mono_ms, ends_ms);
        return false;
    }
    facts = decide_facts(standby_input(&of, e, i, then), RULES_AT_WAKE_UP);
    record(i, &facts, now);
    standby_answers_uncover(i);
    i->restart_mono_ms = ends_ms;
    if (standby_step_follows_answer(i) && standby_step_follows(e, i, ends_ms))
        standby_import_step(e, i, now);
    return true;
}

static void review(struct edge *e, struct standby *s, struct now now, struct out *out)
{
    struct standby_incident *i;

    for (bool have_ended = true; have_ended;) {
        have_ended = false;
        standby_review(e, s, now, out);
        TAILQ_FOREACH (i, &s->incidents, link) {
            have_ended |= answers_exist(&i->facts.shared) && end_answers(e, i, now);
            i->wake_mono_ms = s->due_mono_ms = now.mono_ms;
        }
    }
}

/* ---- all incidents ---- */

void standby_reconcile_soon(struct standby *s, struct standby_incident *i, struct now now)
{
    i->wake_mono_ms = now.mono_ms;
    s->due_mono_ms = min_i64(s->due_mono_ms, now.mono_ms + HASH_COUNT(s->by_id) / INCIDENTS_PER_MS);
}

static void reconcile_due(struct edge *e, struct standby *s, struct now now, struct out *out)
{
    struct standby_incident *i;

    s->due_mono_ms = TIME_NEVER;
    TAILQ_FOREACH (i, &s->incidents, link) {
        if (i->wake_mono_ms <= now.mono_ms) {
            int64_t step_ms;

            standby_page_records_recover(s, i, out);
            step_ms = reconcile_pages(e, i, now, out);
            i->wake_mono_ms = min_i64(step_ms, standby_followups_review(e, i, now, out));
        }
        s->due_mono_ms = min_i64(s->due_mono_ms, i->wake_mono_ms);
    }
}

static bool needs_review(const struct edge *e, const struct standby *s)
{
    return standby_global_state_is_stale(e) ||
           s->reviewed_high != spool_high(uplink_spool(edge_uplink(e)));
}

void standby_update(struct edge *e, struct standby *s, struct now now, struct out *out)
{
    if (s->global_state != NULL && needs_review(e, s))
        review(e, s, now, out);
}

static int64_t review_due_mono(const struct edge *e, const struct standby *s)
{
    return needs_review(e, s) ? s->review_mono_ms : max_i64(s->review_mono_ms, s->acks_end_mono_ms);
}

int64_t standby_reconcile(struct edge *e, struct standby *s, struct now now, struct out *out)
{
    int64_t wake = TIME_NEVER;

    if (review_due_mono(e, s) <= now.mono_ms)
        review(e, s, now, out);
    if (s->due_mono_ms <= now.mono_ms)
        reconcile_due(e, s, now, out);
    if (s->on) {
        outbox_run(&s->pages, now, out);
        wake = outbox_next_ms(&s->pages);
    }
    outbox_run(&s->followups.outbox, now, out);
    wake = min_i64(wake, outbox_next_ms(&s->followups.outbox));
    return min_i64(wake, min_i64(s->due_mono_ms, review_due_mono(e, s)));
}
