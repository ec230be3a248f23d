/* Keeps the outbox in line with the follow-ups that `decide` returns, and retries each one until it
 * is accepted, is rejected permanently, or expires. */
#include "common/core/integrations/earlier_messages.h"
#include "common/core/model/user_copy.h"
#include "common/core/notify/digest.h"
#include "edge/core/cluster/alert_sharing.h"
#include "edge/core/cluster/cluster.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/followups_internal.h"
#include "edge/core/standby/pages.h"
#include "edge/core/standby/reconcile.h"

#define COMPONENT "standby"
#define PEER_WAIT_MS (20 * MS_PER_S)
#define RETRY_PERIOD_MS MS_PER_H /* How long a follow-up is retried before the edge gives up. */

/* Completes the page's current follow-up, whether it was delivered, failed or was skipped. */
static void complete_followup(struct standby *s, struct followup_message *p, struct now now,
                              struct out *out)
{
    standby_reconcile_soon(s, p->incident, now);
    if (p->event == NOTICE_REPLACED)
        tracked_page_drop(&s->followups, p, out);
    else
        tracked_page_record_sent(p, now, out);
}

static bool is_expired(void *e UNUSED, const struct outbox_message *m, struct now now)
{
    return now.mono_ms - m->first_try_mono_ms > RETRY_PERIOD_MS;
}

static void on_finished(void *e, struct outbox_message *m, enum attempt_state result,
                        struct now now, struct out *out)
{
    struct standby_followups *t = &edge_standby(e)->followups;
    struct followup_message *p = tracked_page_of(m);

    if (result == ATTEMPT_ACCEPTED) {
        t->count.sent[p->event]++;
        if (m->call.handle.n > 0)
            tracked_page_keep_messages(&p->r, p, m->attempt.to);
        tracked_page_save_handle(&p->r, &m->attempt);
        OUT_LOG(out, LOG_INFO, COMPONENT, "follow-up notification sent",
                KV("incident", (const char *)p->r.shown_id),
                KV("target", (const char *)p->r.receiver), KV("what", notice_event_name(p->event)),
                KV("possible_duplicate", m->duplicate_cause));
    } else {
        attempt_log_lost(&t->outbox.attempts, &m->attempt, "giving up on a follow-up notification",
                         now, out);
    }
    complete_followup(edge_standby(e), p, now, out);
}

/* Returns the integration that received the page, or NULL if it can no longer reach the recipient.
 */
static const struct receiver_integration *integration_of(const struct edge *e,
                                                         const struct followup_message *p,
                                                         struct standby_recipient *ret)
{
    char entry[sizeof(p->r.receiver) + sizeof(p->r.integration)];
    const struct receiver_integration *to;

    if (!standby_recipient_find(e, str_from(p->r.receiver), ret))
        return NULL;
    (void)snprintf(entry, sizeof(entry), "%s/%s", p->r.receiver, p->r.integration);
    to = entry_integration(str_from(entry), ret->receiver);
    return to != NULL && standby_recipient_suits(ret, to) ? to : NULL;
}

/* The peer that sent a page also sends its follow-ups, if it still can. */
static bool is_left_to_peer(const struct edge *e, const struct followup_message *p)
{
    if (!p->r.is_from_peer)
        return false;

    /* That peer may have failed. */
    if (edge_cluster_edge_count(e) <= 1 || edge_peers_missing(e) != 0)
        return false;

    /* A peer that has lost its database no longer knows the page. */
    return alert_sharing_peer_replaced_mono(e) < p->at_mono_ms;
}

/* On standby, only a resolved notification updates messages. */
static unsigned count_updates(const struct followup_message *p,
                              const struct receiver_integration *to)
{
    if (p->event != NOTICE_RESOLVED || to->limits.update_rate.interval_ms == 0)
        return 0;
    return earlier_messages_count(str_from(p->r.address)) + (p->r.handle[0] != '\0');
}

static int64_t prepare(void *e, struct outbox_message *m, struct now now, struct out *out)
{
    struct standby_followups *t = &edge_standby(e)->followups;
    struct followup_message *p = tracked_page_of(m);
    struct standby_recipient recipient = {.person = NULL};
    const struct receiver_integration *to = integration_of(e, p, &recipient);
    bool left_to_peer = is_left_to_peer(e, p);

    m->digest = to == NULL || p->r.self_repeating ? DIGEST_GROUP_NONE
                                                  : standby_digest_group(&recipient, to);
    /* Wait until the peer must have sent its notification, or its failure would have been noticed.
     */
    if (left_to_peer && p->event == NOTICE_RESOLVED &&
        now.mono_ms < p->due_mono_ms + PEER_WAIT_MS +
                          (m->digest != DIGEST_GROUP_NONE ? DIGEST_INTERVAL_MS : 0))
        return now.mono_ms + MS_PER_S;
    if (p->r.is_from_peer)
        m->duplicate_cause = "takeover";
    if (left_to_peer || to == NULL || !notice_is_wanted(to, p->event)) {
        outbox_cancel(&t->outbox, m, out);
        complete_followup(edge_standby(e), p, now, out);
        return TIME_NEVER;
    }
    m->updates = count_updates(p, to);
    arena_free(p->arena);
    p->arena = recipient.person != NULL ? arena_new(256) : NULL;
    p->person = user_copy(p->arena, recipient.person);
    outbox_bind(&t->outbox, m, edge_config(e), str_from(p->r.receiver), to, out_arena(out));
    return now.mono_ms;
}

/* Records that sending has started, so that a resend after a restart is marked as a possible
 * duplicate. */
static void record_sending(struct followup_message *p, struct out *out)
{
    if (p->r.sending == p->event)
        return;
    p->r.sending = p->event;
    tracked_page_store(p, out);
}

static const struct notice *build(void *e, struct outbox_message *m, struct now now,
                                  struct out *out)
{
    record_sending(tracked_page_of(m), out);
    m->call.page_handle = arena_str(m->call.arena, str_from(tracked_page_of(m)->r.handle));
    return tracked_page_notice(e, tracked_page_of(m), now, m->call.arena);
}

static const struct notice *build_digest(void *e, struct outbox_message *const *v, size_t n,
                                         struct arena *a, struct now now, struct out *out)
{
    for (size_t k = 0; k < n; k++)
        record_sending(tracked_page_of(v[k]), out);
    return tracked_pages_digest(e, v, n, a, now);
}

/* The follow-up may have become outdated while its request was in flight. */
static void on_retrying(void *e, struct outbox_message *m, struct out *out UNUSED)
{
    standby_reconcile_soon(edge_standby(e), tracked_page_of(m)->incident, (struct now){0});
}

static void discard(void *e, struct outbox_message *m)
{
    tracked_page_drop(&edge_standby(e)->followups, tracked_page_of(m), NULL);
}

const struct outbox_kind standby_followup_kind = {.component = COMPONENT,
                                                  .about_key = "incident",
                                                  .prepare = prepare,
                                                  .build = build,
                                                  .build_digest = build_digest,
                                                  .is_expired = is_expired,
                                                  .retrying = on_retrying,
                                                  .finished = on_finished,
                                                  .discard = discard};

/* ---- the follow-ups owed ---- */

bool standby_page_wants_resolved(const struct edge *e, const struct sent_page *p)
{
    struct standby_recipient recipient;
    const struct receiver_integration *to = integration_of(e, p->message, &recipient);

    return to != NULL && notice_is_wanted(to, NOTICE_RESOLVED);
}

static bool is_scheduled(const struct followup_message *p, const struct followup *next)
{
    if (next->event != p->event)
        return false;

    /* Only a resolved notification can be postponed. */
    if (next->event == NOTICE_RESOLVED)
        return next->due_mono_ms == p->due_mono_ms;
    return next->due_mono_ms >= p->due_mono_ms;
}

/* Schedules the page's next follow-up, and cancels a pending one that has become outdated. A
 * resolved or reopened notification that got no response is treated as sent, because it may have
 * arrived and closed or opened the alert in the service. */
static void schedule(struct standby *s, const struct decide_input *in, struct followup_message *p,
                     struct now now, struct out *out)
{
    struct followup next = decide_followup(in, p->fact);

    /* The facts show a page as sent once one of its receiver's integrations has accepted it. */
    if (next.event == NOTICE_REOPENED && standby_target_has_page(p->incident, p->r.receiver))
        next.event = NOTICE_PAGE;
    if (outbox_is_in_flight(&p->outgoing) || is_scheduled(p, &next))
        return;
    if (attempt_may_have_arrived(&p->outgoing.attempt) &&
        (p->event == NOTICE_REOPENED || (p->event == NOTICE_RESOLVED && !in->facts->resolved))) {
        tracked_page_record_sent(p, now, out);
        next = decide_followup(in, p->fact);
    }
    outbox_cancel(&s->followups.outbox, &p->outgoing, out);
    p->outgoing.attempt.maybe_delivered = false;
    p->outgoing.attempt.tries = 0;
    p->event = next.event;
    /* Outside standby, no page can take the place of the notification. */
    p->due_mono_ms = next.event == NOTICE_REOPENED && !s->on ? STANDBY_LONG_AGO : next.due_mono_ms;
    p->outgoing.first_try_mono_ms = TIME_NEVER;
    p->outgoing.duplicate_cause = p->r.sending == next.event ? "restart" : "";
    if (next.event == NOTICE_RESOLVED) {
        p->resolved_mono_ms = p->incident->resolved_mono_ms;
        p->r.resolved_wall_ms = now.wall_ms - (now.mono_ms - p->resolved_mono_ms);
        p->r.forced_wall_ms = p->incident->forced_wall_ms;
    }
    if (next.event != NOTICE_PAGE)
        outbox_schedule(&s->followups.outbox, &p->outgoing, max_i64(p->due_mono_ms, now.mono_ms));
}

/* A peer's record can arrive before its alerts, whose absence then does not mean a resolve. */
static bool awaits_alerts(const struct followup_message *p)
{
    return p->r.is_from_peer && p->r.alerts_n == 0;
}

/* Returns when the page needs no more follow-ups, because it is closed and cannot reopen. */
static int64_t forgotten_mono(const struct standby *s, const struct followup_message *p)
{
    if (awaits_alerts(p))
        return p->at_mono_ms + STANDBY_RETENTION_MS;
    if (p->fact->last_sent != NOTICE_RESOLVED || p->event != NOTICE_PAGE)
        return TIME_NEVER;
    return p->resolved_mono_ms + (p->r.forced_wall_ms != 0 ? 0 : s->reopen_ms);
}

int64_t standby_followups_review(struct edge *e, struct standby_incident *i, struct now now,
                                 struct out *out)
{
    struct standby *s = edge_standby(e);
    struct standby_input of;
    const struct decide_input *in = standby_input(&of, e, i, now);
    int64_t wake = TIME_NEVER;

    /* Outside standby, this edge does not send the pending pages, so no follow-up waits for them.
     */
    VEC_EACH (&i->facts.step_pages, struct step_page, page) {
        if (!s->on)
            facts_page_in_doubt(page);
    }
    for (size_t n = 0; n < i->facts.paged.n;) {
        struct followup_message *p = i->facts.paged.v[n]->message;

        if (awaits_alerts(p) && i->firing.n > 0) {
            tracked_page_add_alerts(e, i, &p->r);
            tracked_page_store(p, out);
        }
        if (forgotten_mono(s, p) <= now.mono_ms) {
            tracked_page_drop(&s->followups, p, out);
            continue;
        }
        if (!awaits_alerts(p))
            schedule(s, in, p, now, out);
        wake = min_i64(wake, forgotten_mono(s, p));
        n++;
    }
    return wake;
}
