#include "global/core/incidents/paging/followups.h"

#include "common/base/vec.h"
#include "common/core/escalation/facts/attachments.h"
#include "common/core/escalation/reopen.h"
#include "common/core/metrics/metrics_writer.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/outboxes.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/incidents/firings/named_firings.h"
#include "global/core/incidents/firings/unrelayed_peers.h"
#include "global/core/incidents/paging/button_tokens.h"
#include "global/core/incidents/paging/open_service_pages.h"
#include "global/core/incidents/paging/page_content.h"
#include "global/core/incidents/paging/pages.h"
#include "global/core/incidents/paging/paging_node_selection.h"
#include "global/core/incidents/paging/reconcile.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/incidents/record/gaps.h"
#include "global/core/incidents/record/grouping.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/timeline.h"

#define COMPONENT "paged"
/* How long a follow-up is retried with the page's former service key, which may have been
 * revoked. */
#define FORMER_KEY_RETRY_MS MS_PER_MIN

struct followup_message {
    struct incident *incident;
    struct sent_page *to;
    enum notice_event event; /* The event that this follow-up reports. */
    uint64_t pages_n;        /* The recipient's page count at the last try. */
    int64_t due_mono_ms;
    struct timeline_place sent; /* When the last try began. */
    /* The send to the page's former service key has finished, so the current key is next
     * (pinned_destination.h). */
    bool to_current_key;
    struct outbox_message outgoing;
};

struct global_followups {
    struct {
        uint64_t sent[NOTICE_REOPENED + 1], given_up, forgotten;
    } counts;
};

struct global_followups *global_followups_new(void)
{
    return xcalloc(1, sizeof(struct global_followups));
}

static struct outbox *outbox(const struct global *g)
{
    return outbox_of(g, &followup_kind);
}

static struct followup_message *message_of(struct outbox_message *outgoing)
{
    return CONTAINER_OF(outgoing, struct followup_message, outgoing);
}

/* ---- the list of sent pages ---- */

static void free_message(struct global *g, struct followup_message *m, struct out *out)
{
    outbox_remove(outbox(g), &m->outgoing, out);
    m->to->message = NULL;
    free(m);
}

void followups_cancel(struct global *g, struct incident *i, struct out *out)
{
    VEC_EACH (&i->facts.paged, struct sent_page *, p) {
        if ((*p)->message != NULL)
            free_message(g, (*p)->message, out);
    }
}

static void prepare_eviction(struct global *g, struct incident *i, struct out *out)
{
    struct sent_page *p = sent_page_to_evict(&i->facts.paged);

    if (p != NULL && p->last_sent <= NOTICE_ACKNOWLEDGED) {
        node_modules(g)->followups->counts.forgotten++;
        OUT_LOG(out, LOG_WARN, COMPONENT,
                "incident has too many recipients; the oldest one will not receive follow-up "
                "notifications",
                KV("incident", incident_id(i)), KV("target", str_from(p->target)));
    }
    if (p != NULL && p->message != NULL)
        free_message(g, p->message, out);
}

static const char *integration_name(const struct receiver_integration *to, struct out *out)
{
    return arena_fmt(out_arena(out), "%s[%zu]", to->integration->name, to->index).p;
}

struct sent_page *sent_pages_add(struct global *g, struct incident *i, struct sent_page_fact page,
                                 const struct receiver_integration *to, struct str key,
                                 struct out *out)
{
    page.integration = integration_name(to, out);
    page.key = to->integration->keeps_pages ? arena_str(out_arena(out), key).p : "";
    page.self_repeating &= page.key[0] == '\0';
    if (sent_page_find(&i->facts.paged, page.target, page.integration, page.key) == NULL)
        prepare_eviction(g, i, out);
    incident_changed(g, i);
    return facts_page_sent(&i->facts, &page);
}

void sent_pages_add_own(struct global *g, const struct page *page, struct out *out)
{
    struct str key = page->outgoing.call.continues_open_page ? page->outgoing.call.notice->page->key
                                                             : str_from(page->dedup_key);
    bool begins = !page->outgoing.call.continues_open_page && page->outgoing.digest_id == 0;
    const struct sent_page_fact sent = {
        .target = page->target,
        .by = node_name(g),
        .sent_wall_ms = page->sent.at_wall_ms,
        .self_repeating =
            begins && (page->outgoing.call.escalates_ms > 0 || page->outgoing.call.handle.n > 0)};
    const struct receiver_integration *to = page->outgoing.attempt.to;
    const struct sent_page *previous =
        sent_page_find(&page->incident->facts.paged, page->target, integration_name(to, out), "");
    struct str earlier = service_page_earlier_messages(g, previous, to, out_arena(out));
    struct sent_page *p = sent_pages_add(g, page->incident, sent, to, key, out);

    if (begins) {
        service_page_begin(g, page, p);
        service_page_set_earlier_messages(g, p, to, earlier);
    }
    service_page_set_handle(g, p, page->outgoing.call.handle, out_arena(out));
}

static bool was_paged_by_this_node(const struct global *g, const struct sent_page *p)
{
    return str_eq_c(str_from(p->by), node_name(g));
}

/* Returns whether a peer's resolved notification in `other` would replace this node's open page. */
static bool merge_would_close(const struct global *g, const struct sent_page *p,
                              const struct sent_page *other)
{
    if (other->last_sent != NOTICE_RESOLVED || p->last_sent != NOTICE_PAGE)
        return false;
    if (!was_paged_by_this_node(g, p) || strcmp(p->by, other->by) == 0)
        return false;
    return sent_page_supersedes(other, p);
}

/* M1: a page that may have followed the peer's resolved notification needs one of its own. */
static bool may_follow_resolve(const struct sent_page *p, const struct sent_page *other,
                               const struct incident *remote)
{
    /* After a reopening, the peer's time is only that of its latest resolve. */
    bool was_reopened = other->reopened_n >= other->page_count;

    if (!remote->facts.resolved || p->sent_wall_ms <= other->sent_wall_ms)
        return false;
    return p->sent_wall_ms > remote->resolved_wall_ms || was_reopened;
}

void sent_pages_keep_later(struct global *g, struct incident *i, const struct incident *remote)
{
    VEC_EACH (&remote->facts.paged, struct sent_page *, it) {
        const struct sent_page *other = *it;
        struct sent_page *p =
            sent_page_find(&i->facts.paged, other->target, other->integration, other->key);

        if (p != NULL && merge_would_close(g, p, other) && may_follow_resolve(p, other, remote)) {
            facts_page_follows(p, other);
            incident_changed(g, i);
        }
    }
}

/* ---- scheduling follow-ups ---- */

/* No event reports that this node has caught up with an edge, so the caller must check again. */
static bool reopen_notice_may_send(struct global *g, struct incident *i, const struct sent_page *p)
{
    if (!incident_is_known_to_fire(g, i))
        return false;
    if (pager_role(g, i) == PAGER_SELF && cause_interrupts(decision_of(g, i).next.cause) &&
        decide_owes_reopening(DECISION_INPUT(g, i, INPUT_POLICY))) {
        reconcile_schedule(g, i);
        return false;
    }
    return decide_followup(DECISION_INPUT(g, i, INPUT_FOLLOWUPS), p).event == NOTICE_REOPENED;
}

/* Returns whether this node comes first among the live nodes other than `failed`. */
static bool is_preferred_live_node(const struct global *g, const struct incident *i,
                                   struct str failed)
{
    uint64_t own = rendezvous_weight(str_from(node_name(g)), incident_id(i));

    for (size_t n = 0; n < node_config(g)->nodes_n; n++) {
        struct str name = node_config(g)->nodes[n].name;

        if (!str_eq_c(name, node_name(g)) && !str_eq(name, failed) && global_peer_alive(g, name) &&
            rendezvous_weight(name, incident_id(i)) > own)
            return false;
    }
    return true;
}

bool sent_page_belongs_here(const struct global *g, const struct incident *i,
                            const struct sent_page *p)
{
    return was_paged_by_this_node(g, p) || (!global_peer_alive(g, str_from(p->by)) &&
                                            is_preferred_live_node(g, i, str_from(p->by)));
}

/* Returns whether any site of the incident has given its paging duty to a node other than
 * `node`. */
static bool has_lost_duty(const struct global *g, const struct incident *i, struct str node)
{
    VEC_EACH (&i->sites, char *const, name) {
        const struct site *site = site_find(g, str_from(*name));
        struct str holder = site != NULL ? duty_holder(g, site) : STR_EMPTY;

        if (holder.n > 0 && !str_eq(holder, node))
            return true;
    }
    return false;
}

/* Returns whether another node has the incident open because of a firing that has not reached
 * this node yet. */
static bool has_reopened_elsewhere(const struct global *g, const struct incident *i)
{
    bool hears_all = true;

    REQUIRE(node_violations(g), i->facts.resolved);
    VEC_EACH (&i->sites, char *const, name)
        hears_all = hears_all &&
                    (site_find(g, str_from(*name)) == NULL || node_hears_site(g, str_from(*name)));
    for (const struct mirror *m = mirror_other_of(g, incident_id(i)); m != NULL;
         m = mirror_other_of_next(m)) {
        bool is_later = i->facts.shared.reopenings.last_wall_ms > incident_end_wall_ms(i);

        if (m->ended_wall_ms != 0 || i->facts.shared.forced)
            continue;
        /* R1: a failed node's last mirror counts only after a reopening, and only while this node
         * lacks contact with a site. */
        if (!global_peer_alive(g, m->origin) && (!is_later || hears_all))
            continue;
        VEC_EACH (&i->facts.paged, struct sent_page *, p)
            is_later |= (*p)->sent_wall_ms > i->resolved_wall_ms && str_eq_c(m->origin, (*p)->by);
        if (is_later)
            return true;
    }
    return false;
}

/* Returns when the sites' backlogs, which may reopen the incident, have had the time to arrive. */
static int64_t backlogs_received_mono(const struct global *g, const struct incident *i)
{
    int64_t ret = 0;

    VEC_EACH (&i->sites, char *const, name) {
        const struct site *site = site_find(g, str_from(*name));

        if (site != NULL && site->outage_end_mono_ms != 0)
            ret = max_i64(ret, site->outage_end_mono_ms + TAKEOVER_MS);
    }
    return ret;
}

/* Returns the earliest time at which this node may send the follow-up. The node that sent the page
 * goes first. After startup, a node waits for DUTY_LEASE_MS, so that the other nodes can report the
 * follow-ups that they sent while it was down. A node that has claimed a step has already caught
 * up. */
static int64_t earliest_send_mono_ms(const struct global *g, const struct incident *i,
                                     const struct sent_page *p, int64_t due_mono_ms)
{
    struct str by = str_from(p->by);

    if ((node_config(g)->nodes_n > 1 || i->recovered) && i->claim != CLAIM_HERE)
        due_mono_ms = max_i64(due_mono_ms, node_context(g)->started_mono_ms + DUTY_LEASE_MS);
    due_mono_ms = max_i64(due_mono_ms, node_context(g)->caught_up_mono_ms);
    if (i->facts.resolved && !i->facts.shared.forced && node_config(g)->nodes_n > 1)
        due_mono_ms = max_i64(due_mono_ms, backlogs_received_mono(g, i));
    /* This node has seen only some of the alerts resolve, so it waits for the node that knows more.
     */
    if (i->facts.resolved && (unrelayed_firing_peer(g, i).n > 0 || has_reopened_elsewhere(g, i)))
        return max_i64(due_mono_ms, node_now(g).mono_ms) + FOLLOWUP_TAKEOVER_MS;
    if (i->facts.resolved && unrelayed_site_awaits_contact(g, i))
        return max_i64(due_mono_ms, node_now(g).mono_ms) + FOLLOWUP_TAKEOVER_MS;
    if (was_paged_by_this_node(g, p))
        return due_mono_ms;
    if (i->facts.resolved && unrelayed_peer_may_reopen(g, i))
        return max_i64(due_mono_ms, node_now(g).mono_ms) + FOLLOWUP_TAKEOVER_MS;
    /* The cluster and the edges both notice a failure long before PEER_ALIVE_MS has passed. */
    if ((global_peer_alive(g, by) &&
         !(global_cluster_liveness(g, by) == CLUSTER_NODE_DEAD && has_lost_duty(g, i, by))) ||
        !is_preferred_live_node(g, i, by))
        return max_i64(due_mono_ms, node_now(g).mono_ms) + FOLLOWUP_TAKEOVER_MS;
    if (global_node_gone(g, by) || i->claim == CLAIM_HERE || has_lost_duty(g, i, by))
        return due_mono_ms + TAKEOVER_MS;
    return due_mono_ms + FOLLOWUP_TAKEOVER_MS;
}

/* Returns when to check the follow-up again. It is checked periodically, because this node's turn
 * comes sooner if the node that sent the page fails, and no event reports that failure. */
static int64_t wake_mono_ms(const struct global *g, const struct followup_message *m)
{
    int64_t recheck_mono_ms = max_i64(m->due_mono_ms, node_now(g).mono_ms) + TAKEOVER_MS;

    return min_i64(earliest_send_mono_ms(g, m->incident, m->to, m->due_mono_ms), recheck_mono_ms);
}

/* Records that the recipient's page is open again. A service such as PagerDuty has opened a new
 * alert, so it still needs a separate follow-up for any acknowledgement. */
static void record_reopened(const struct global *g, const struct incident *i, struct sent_page *p)
{
    facts_reopening_sent(p, node_name(g), incident_acked(i), node_now(g));
    service_page_resume(g, i, p, 0);
}

static const char *duplicate_cause_of(const struct global *g, const struct followup_message *m)
{
    if (!was_paged_by_this_node(g, m->to))
        return "takeover";
    return (node_context(g)->crashed || m->incident->recovered) &&
                   m->incident->claim != CLAIM_HERE &&
                   m->due_mono_ms <= node_context(g)->started_mono_ms
               ? "restart"
               : "";
}

/* Returns whether the incident has reopened after an unreachable node was due to send `m`. */
static bool may_have_notified_elsewhere(const struct global *g, const struct followup_message *m)
{
    const struct incident_reopenings *r = &m->incident->facts.shared.reopenings;
    bool is_overdue_elsewhere =
        !was_paged_by_this_node(g, m->to) && m->due_mono_ms < node_now(g).mono_ms;
    bool has_reopened = !m->incident->facts.resolved && r->last_flap_wall_ms > m->to->sent_wall_ms;

    return has_reopened && is_overdue_elsewhere &&
           global_cluster_liveness(g, str_from(m->to->by)) != CLUSTER_NODE_ALIVE;
}

/* Cancels an outdated follow-up. If an attempt got no response, the follow-up may have arrived
 * anyway, so the record is updated as if the service had closed or reopened its alert. */
static void withdraw(struct global *g, struct followup_message *m, enum notice_event next,
                     struct out *out)
{
    struct sent_page *p = m->to;

    REQUIRE(node_violations(g), !outbox_is_in_flight(&m->outgoing));
    if (attempt_may_have_arrived(&m->outgoing.attempt) && m->event == NOTICE_RESOLVED &&
        !notice_event_closes(next)) {
        facts_followup_sent(p, m->event);
        incident_changed(g, m->incident);
    } else if (attempt_may_have_arrived(&m->outgoing.attempt) && m->event == NOTICE_REOPENED) {
        record_reopened(g, m->incident, p);
        incident_changed(g, m->incident);
    } else if (m->event == NOTICE_RESOLVED && may_have_notified_elsewhere(g, m)) {
        facts_resolved_in_doubt(p);
        incident_changed(g, m->incident);
    }

    free_message(g, m, out);
}

static bool is_outdated(const struct followup_message *m, const struct followup *owed)
{
    if (owed->event != m->event)
        return true;
    /* A retry keeps its backoff. */
    if (m->outgoing.attempt.tries != 0)
        return false;
    /* M1: only a resolved notification can be postponed, for example by a resolve in doubt. */
    if (owed->event == NOTICE_RESOLVED)
        return owed->due_mono_ms != m->due_mono_ms;
    return owed->due_mono_ms < m->due_mono_ms;
}

void followups_review(struct global *g, struct incident *i, struct out *out)
{
    const struct decide_input *in;

    if (!node_context(g)->started || i->facts.paged.n == 0 || i->history_only)
        return;
    in = DECISION_INPUT(g, i, INPUT_FOLLOWUPS);
    VEC_EACH (&i->facts.paged, struct sent_page *, it) {
        struct sent_page *p = *it;
        struct followup o = decide_followup(in, p);

        if (p->message != NULL && outbox_is_in_flight(&p->message->outgoing))
            continue; /* Wait for the response before changing this follow-up. */
        if (p->message != NULL && is_outdated(p->message, &o)) {
            withdraw(g, p->message, o.event, out);
            o = decide_followup(in, p);
        }
        if (o.event == NOTICE_PAGE || p->message != NULL)
            continue;
        p->message = xcalloc(1, sizeof(*p->message));
        *p->message = (struct followup_message){
            .incident = i, .to = p, .event = o.event, .due_mono_ms = o.due_mono_ms};
        outbox_add(outbox(g), &p->message->outgoing, incident_id(i));
        p->message->outgoing.attempt.repeats = true;
        p->message->outgoing.duplicate_cause = duplicate_cause_of(g, p->message);
        outbox_schedule(outbox(g), &p->message->outgoing,
                        max_i64(node_now(g).mono_ms, wake_mono_ms(g, p->message)));
    }
}

/* ---- sending follow-ups ---- */

/* Records the follow-up as finished and frees it, whether it was accepted, skipped or given up. */
static void finish(struct global *g, struct followup_message *m, struct out *out)
{
    struct incident *i = m->incident;

    if (m->event == NOTICE_REOPENED)
        record_reopened(g, i, m->to);
    /* The follow-up does not count if a page was sent since the last try, because that page may
     * have reopened the service's alert. */
    else if (m->to->key[0] == '\0' || m->to->page_count == m->pages_n)
        facts_followup_sent(m->to, m->event);
    free_message(g, m, out);
    incident_changed(g, i); /* Triggers a review, which schedules the next follow-up. */
}

/* If the follow-up was posted as a new message, later follow-ups update that message too. */
static void save_handle(const struct global *g, const struct followup_message *m, struct arena *a)
{
    const struct receiver_integration *to = m->outgoing.attempt.to;

    if (m->outgoing.call.handle.n == 0)
        return;
    service_page_set_earlier_messages(g, m->to, to, service_page_earlier_messages(g, m->to, to, a));
    service_page_set_handle(g, m->to, m->outgoing.call.handle, a);
}

static void on_accepted(struct global *g, struct followup_message *m, struct out *out)
{
    struct str what = str_from(notice_event_name(m->event));

    node_modules(g)->followups->counts.sent[m->event]++;
    if (m->to->page_count == m->pages_n) /* Otherwise, a later page has the latest handle. */
        save_handle(g, m, out_arena(out));
    OUT_LOG(out, LOG_INFO, COMPONENT, "follow-up notification sent",
            KV("incident", incident_id(m->incident)), KV("target", str_from(m->to->target)),
            KV("what", what), KV("possible_duplicate", m->outgoing.duplicate_cause));
    if (m->event != NOTICE_REPLACED)
        incident_add_entry_at(
            g, m->incident, out, ENTRY_FOLLOWUP_SENT, str_from(m->to->target),
            arena_fmt(out_arena(out), STR_FMT "%s%s", STR_ARG(what),
                      m->outgoing.duplicate_cause[0] != '\0' ? ", possible duplicate: " : "",
                      m->outgoing.duplicate_cause),
            m->sent);
    finish(g, m, out);
}

static void give_up(struct global *g, struct followup_message *m, struct str why, struct out *out)
{
    node_modules(g)->followups->counts.given_up++;
    incident_add_entry(
        g, m->incident, out, "not told", str_from(m->to->target),
        arena_fmt(out_arena(out), "%s: " STR_FMT, notice_event_name(m->event), STR_ARG(why)));
    finish(g, m, out);
}

static bool goes_to_former_key(const struct followup_message *m)
{
    return m->outgoing.call.to_former_key && !m->to_current_key;
}

static bool is_expired(void *g UNUSED, const struct outbox_message *outgoing, struct now now)
{
    return now.mono_ms - outgoing->first_try_mono_ms >
           (goes_to_former_key(message_of(unconst(outgoing))) ? FORMER_KEY_RETRY_MS
                                                              : FOLLOWUP_RETRY_MS);
}

/* Reviews the incident, because the follow-up may have become outdated while it was in flight. */
static void on_retrying(void *g, struct outbox_message *outgoing, struct out *out)
{
    followups_review(g, message_of(outgoing)->incident, out);
}

static void on_finished(void *g, struct outbox_message *outgoing, enum attempt_state result,
                        struct now now, struct out *out)
{
    struct followup_message *m = message_of(outgoing);

    if (goes_to_former_key(m)) {
        m->to_current_key = true;
        /* Lets withdraw() know that the follow-up has arrived under the former key. */
        m->outgoing.attempt.maybe_delivered |= result == ATTEMPT_ACCEPTED;
        outbox_schedule(outbox(g), outgoing, now.mono_ms);
        followups_review(g, m->incident, out);
    } else if (result == ATTEMPT_ACCEPTED) {
        on_accepted(g, m, out);
    } else {
        attempt_log_lost(&outbox(g)->attempts, &m->outgoing.attempt,
                         "failed to send follow-up notification; giving up", now, out);
        give_up(g, m, str_from(m->outgoing.attempt.error), out);
    }
}

const struct receiver_integration *sent_page_integration(const struct global *g,
                                                         const struct sent_page *p)
{
    return target_integration(g, p->target, p->integration);
}

bool sent_page_wants_resolved(const struct global *g, const struct sent_page *p)
{
    const struct receiver_integration *to = sent_page_integration(g, p);

    return to != NULL && notice_is_wanted(to, NOTICE_RESOLVED);
}

bool sent_pages_await_resolved(const struct global *g, const struct sent_page_list *l)
{
    VEC_EACH (l, struct sent_page *, p) {
        if ((*p)->last_sent <= NOTICE_ACKNOWLEDGED && sent_page_wants_resolved(g, *p))
            return true;
    }
    return false;
}

static const struct notice *build(void *g, struct outbox_message *outgoing, struct now now UNUSED,
                                  struct out *out UNUSED)
{
    struct followup_message *m = message_of(outgoing);

    m->sent = timeline_reserve(g, m->incident);
    if (m->event == NOTICE_REOPENED)
        (void)named_record_message(g, m->incident, m->to->target, str_from(m->to->key), NULL, 0);
    outgoing->call.page_handle = service_page_handle(g, m->to, outgoing->call.arena);
    return followup_notice(g, m->incident, m->to, m->event, m->outgoing.duplicate_cause,
                           m->to_current_key, m->outgoing.call.arena);
}

static const struct notice *build_digest(void *g, struct outbox_message *const *v, size_t n,
                                         struct arena *a, struct now now UNUSED, struct out *out)
{
    struct digest_entry *entries = ARENA_ARRAY(out_arena(out), struct digest_entry, n);

    for (size_t k = 0; k < n; k++) {
        struct followup_message *m = message_of(v[k]);

        m->sent = timeline_reserve(g, m->incident);
        entries[k] =
            followup_digest_entry(g, m->incident, m->to, m->event, v[k]->duplicate_cause, a);
    }
    return digest_for_target(g, entries, n, NULL, a);
}

static struct message_buttons buttons(void *g, struct outbox_message *outgoing,
                                      const struct integration_call *call)
{
    return buttons_for_message(g, message_of(outgoing)->incident, outgoing->attempt.to, call);
}

/* Returns the key of the open next occurrence if the follow-up would give a person a false
 * all-clear for it, and otherwise NULL. A page that stays open in a service is closed anyway. */
static const struct dedup *still_firing_as(const struct global *g, const struct followup_message *m,
                                           struct arena *a)
{
    const struct incident *i = m->incident;
    const struct report *any = TAILQ_FIRST(&i->reports);
    const struct dedup *d;

    if (m->event != NOTICE_RESOLVED || m->to->key[0] != '\0' || m->to->self_repeating ||
        target_user(m->to->target).n == 0)
        return NULL;
    /* A reload may have given the alerts another key. */
    d = dedup_find(g, any != NULL ? incident_key_of(g, any, a) : str_from(i->dedup_key));
    if (d != NULL && d->last == NULL)
        d = dedup_linked(g, d);
    if (d == NULL || d->last == NULL || d->last->standings.had_only_bystanders)
        return NULL;
    /* M9: the next incident has only the inhibited alerts that a forced resolve has spared. */
    if (i->forced_alerts.spared.n > 0 && d->last->inhibition.active)
        return NULL;
    return (d->last != i
                ? !d->last->facts.resolved
                : i->facts.shared.forced && d->mirror_open && d->mirror_generation > i->generation)
               ? d
               : NULL;
}

/* One update announces all attached incidents. A page that stays open or is updated in place still
 * needs its own follow-up. */
static bool is_replaced_by_update(const struct followup_message *m)
{
    const struct ack *a = ack_list_last(&m->incident->facts.shared.acks);

    if (m->event != NOTICE_ACKNOWLEDGED || m->to->key[0] != '\0' || m->to->self_repeating)
        return false;
    return a != NULL && ack_is_from_attaching(a);
}

static int64_t prepare(void *g, struct outbox_message *outgoing, struct now now, struct out *out)
{
    struct followup_message *m = message_of(outgoing);
    int64_t at = earliest_send_mono_ms(g, m->incident, m->to, m->due_mono_ms);
    const struct receiver_integration *to = sent_page_integration(g, m->to);
    const struct dedup *next = still_firing_as(g, m, out_arena(out));

    m->pages_n = m->to->page_count;
    /* Call reopen_notice_may_send before checking `at`, because it may page the current step again,
     * and that page must not wait for this node's turn to send follow-ups. */
    if (node_context(g)->stopping ||
        (m->event == NOTICE_REOPENED && !reopen_notice_may_send(g, m->incident, m->to)) ||
        at > now.mono_ms)
        return max_i64(wake_mono_ms(g, m), now.mono_ms + MS_PER_S);
    if (to == NULL) {
        give_up(g, m, STR("the receiver was removed from the configuration"), out);
        return TIME_NEVER;
    }
    if (!notice_is_wanted(to, m->event) || is_replaced_by_update(m) ||
        (next != NULL && next->last != m->incident &&
         sent_page_find(&next->last->facts.paged, m->to->target, m->to->integration, "") != NULL)) {
        finish(g, m, out);
        return TIME_NEVER;
    }
    if (next != NULL)
        return now.mono_ms + RESOLVED_DELAY_MS;
    if (outgoing->attempt.tries == 0) /* Another node may have paged the recipient since. */
        outgoing->duplicate_cause = duplicate_cause_of(g, m);
    outbox_bind(outbox(g), outgoing, node_config(g), str_from(m->to->target), to, out_arena(out));
    outgoing->updates =
        m->event != NOTICE_REOPENED ? service_page_updates(g, m->to, to, out_arena(out)) : 0;
    outgoing->digest = m->to->self_repeating ? DIGEST_GROUP_NONE
                                             : digest_group_of(g, m->incident, m->to->target, to);
    return now.mono_ms;
}

static void write_metrics(const void *g, struct metrics *m)
{
    const struct global_followups *s = node_modules(g)->followups;

    metrics_family(m, "tocsin_global_paged_told_total", "counter",
                   "Total number of follow-up notifications sent to the recipients of earlier "
                   "pages, by event.");
    for (enum notice_event e = NOTICE_ACKNOWLEDGED; e <= NOTICE_REOPENED; e++)
        metrics_labeled(m, "tocsin_global_paged_told_total", "event", notice_event_name(e),
                        s->counts.sent[e]);
    metrics_counter(m, "tocsin_global_paged_not_told_total",
                    "Total number of follow-up notifications that were rejected or could not be "
                    "sent within an hour.",
                    s->counts.given_up);
    metrics_counter(m, "tocsin_global_paged_forgotten_total",
                    "Total number of recipients that get no follow-up notifications because their "
                    "incident had too many recipients.",
                    s->counts.forgotten);
}

const struct outbox_kind followup_kind = {.component = COMPONENT,
                                          .about_key = "incident",
                                          .prepare = prepare,
                                          .build = build,
                                          .build_digest = build_digest,
                                          .buttons = buttons,
                                          .is_expired = is_expired,
                                          .retrying = on_retrying,
                                          .finished = on_finished,
                                          .metrics = write_metrics};
