/* Sends the pages that pages.c has created, and records the providers' responses. */
#include "global/core/incidents/paging/pages.h"

#include "common/base/vec.h"
#include "common/core/metrics/metrics_writer.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/changed_names.h"
#include "global/core/config/config.h"
#include "global/core/incidents/firings/named_firings.h"
#include "global/core/incidents/paging/answers.h"
#include "global/core/incidents/paging/button_tokens.h"
#include "global/core/incidents/paging/duplicate_mark.h"
#include "global/core/incidents/paging/followups.h"
#include "global/core/incidents/paging/page_content.h"
#include "global/core/incidents/paging/page_records.h"
#include "global/core/incidents/paging/page_remarks.h"
#include "global/core/incidents/paging/pages_internal.h"
#include "global/core/incidents/paging/paging_node_selection.h"
#include "global/core/incidents/paging/phone_opt_outs.h"
#include "global/core/incidents/paging/reconcile.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/incidents/paging/unreachable_sites.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/timeline.h"
#include "global/core/incidents/record/urgency.h"

#define COMPONENT "pages"

static struct page *page_of(struct outbox_message *m)
{
    return CONTAINER_OF(m, struct page, outgoing);
}

enum digest_group digest_group_of(const struct global *g, const struct incident *i,
                                  const char *target, const struct receiver_integration *to)
{
    const struct person *person;

    if (to->limits.digest == DIGEST_NEVER)
        return DIGEST_GROUP_NONE;
    (void)target_receiver(node_config(g), str_from(target), &person);
    if (!integration_sends_digests(to, person != NULL))
        return DIGEST_GROUP_NONE;
    if (target_is_only_for_low_urgency(node_config(g), str_from(target)))
        return DIGEST_GROUP_LOW;
    return incident_is_low_urgency(g, i) &&
                   target_suits_low_urgency(node_config(g), str_from(target))
               ? DIGEST_GROUP_LOW
               : DIGEST_GROUP_HIGH;
}

static void give_up(struct global *g, struct page *p, const char *cause, struct out *out)
{
    struct incident *i = p->incident;
    struct step_page *step_page = step_page_of(p);

    page_add_ledger_row(out, LEDGER_PAGE_DROPPED, p, cause);
    attempt_log_lost(&page_outbox(g)->attempts, &p->outgoing.attempt,
                     "failed to send page; giving up", node_now(g), out);
    incident_add_entry(g, i, out, "page refused", str_from(p->target),
                       str_from(p->outgoing.attempt.error));
    opt_outs_on_rejection(g, p, out);
    if (attempt_may_have_arrived(&p->outgoing.attempt))
        page_record_unconfirmed(g, p, out);
    else
        page_record_result(g, p, MESSAGE_FAILED);
    page_free(g, p, out);
    if (step_page != NULL && !pages_exist_for(i, step_page))
        facts_page_finished(step_page, FAILURE_REJECTED);
    incident_changed(g, i);
}

/* Returns whether the receiver has the same settings in both configurations. Integrations are
 * identified by their index, which is comparable only if the receiver is unchanged. */
static bool same_receiver(const struct global_config *a, const struct global_config *b,
                          struct str name)
{
    const struct receiver *x = target_receiver(a, name, NULL);
    const struct receiver *y = target_receiver(b, name, NULL);

    return x != NULL && y != NULL && x->settings_hash == y->settings_hash;
}

void pages_on_config(const struct global *g, const struct global_config *old)
{
    struct changed_names changed = changed_names_between(old, node_config(g));

    for (struct incident *i = incident_first(g); i != NULL && changed.n > 0; i = incident_next(i)) {
        VEC_EACH (&i->facts.step_pages, struct step_page, step_page) {
            if (step_page->accepted_by == 0 ||
                !changed_names_affect(&changed, str_from(step_page->target)) ||
                same_receiver(old, node_config(g), str_from(step_page->target)))
                continue;
            step_page->accepted_by = 0;
            facts_page_in_doubt(step_page);
        }
    }
    VEC_CLEAR(&changed);
}

static const char *digest_remark(const struct page *p, struct arena *a)
{
    uint64_t id = p->outgoing.digest_id;

    return id != 0 ? arena_fmt(a, ", in digest " STR_FMT, STR_ARG(digest_id_text(id, a))).p : "";
}

static bool have_same_method(const struct page *a, const struct page *b)
{
    return a->outgoing.attempt.to == b->outgoing.attempt.to && strcmp(a->target, b->target) == 0;
}

/* R7: a page for a request shows its author and text, so its replacement must show them too. */
static bool preserves_request(const struct page *p, const struct page *old)
{
    const struct incident_action *request = page_request(p), *old_request = page_request(old);

    if (old_request == NULL)
        return true;
    return request != NULL && strcmp(request->by, old_request->by) == 0 &&
           strcmp(request->text, old_request->text) == 0;
}

/* Returns whether `p`, sent at `mono_ms`, makes the earlier page `old` unnecessary. Both wait for
 * the same contact method, and would show the same state of the incident. */
static bool replaces(const struct page *p, const struct page *old, int64_t mono_ms)
{
    if (old->outgoing.digest == DIGEST_GROUP_NONE || !have_same_method(p, old))
        return false;
    /* Only a page that is waiting for its digest can be replaced. */
    if (old->due_mono_ms > mono_ms || outbox_is_in_flight(&old->outgoing))
        return false;
    return preserves_request(p, old);
}

/* A replaced page stays pending until its replacement is accepted, because that page may still be
 * canceled. */
static bool has_replacement(const struct global *g, const struct page *old)
{
    for (const struct page *p = old; (p = TAILQ_NEXT(p, link)) != NULL;) {
        if (p->outgoing.queue != NULL && replaces(p, old, node_now(g).mono_ms))
            return true;
    }
    return false;
}

static void finish_replaced(struct global *g, const struct page *p, struct out *out)
{
    struct incident *i = p->incident;

    for (struct page *old = TAILQ_FIRST(&i->pages), *next; old != p; old = next) {
        struct step_page *step_page = step_page_of(old);

        next = TAILQ_NEXT(old, link);
        if (step_page == NULL || old->outgoing.is_sending ||
            !replaces(p, old, p->outgoing.attempt.began_mono_ms))
            continue;
        page_drop(g, old, "superseded", out);
        facts_page_tried(step_page, p->outgoing.attempt.began_mono_ms - i->step_mono_ms);
        step_page->partly_accepted = true;
        if (!pages_exist_for(i, step_page))
            facts_page_finished(step_page, FAILURE_NONE);
    }
}

static void accepted(struct global *g, struct page *p, struct out *out)
{
    struct incident *i = p->incident;
    struct step_page *step_page = step_page_of(p);
    struct str text =
        arena_fmt(out_arena(out), "%s%s%s%s%s%s", p->reason.text, digest_remark(p, out_arena(out)),
                  incident_is_low_urgency(g, i) ? PAGE_REMARK_LOW_URGENCY : "",
                  p->outgoing.call.continues_open_page ? PAGE_REMARK_CONTINUES : "",
                  p->outgoing.duplicate_cause[0] != '\0' ? ", possible duplicate: " : "",
                  p->outgoing.duplicate_cause);

    page_add_ledger_row(out, LEDGER_PAGED, p, p->outgoing.duplicate_cause);
    OUT_LOG(out, LOG_INFO, COMPONENT, "paged", KV("incident", incident_id(i)),
            KV("target", str_from(p->target)), KV("step", p->at.step + 1),
            KV("round", p->at.round + 1), KV("reason", str_from(p->reason.text)),
            KV("possible_duplicate", p->outgoing.duplicate_cause));
    incident_add_entry_at(g, i, out, ENTRY_PAGED, str_from(p->target), text, p->sent);
    page_record_result(g, p, MESSAGE_ACCEPTED);
    facts_page_accepted(
        &i->facts,
        &(struct page_outcome){str_from(p->dedup_key), p->target, p->reason,
                               (unsigned)p->integration},
        target_has_trait(node_config(g), str_from(p->target), TARGET_REPORTS_DELIVERY));
    sent_pages_add_own(g, p, out);
    finish_replaced(g, p, out);
    if (step_page != NULL && same_receiver(p->outgoing.config, node_config(g), str_from(p->target)))
        step_page->accepted_by |= page_integration_bit(p->integration);
    else if (step_page != NULL)
        facts_page_in_doubt(step_page);
    page_free(g, p, out);
    if (step_page != NULL) {
        step_page->partly_accepted = true;
        if (!pages_exist_for(i, step_page))
            facts_page_finished(step_page, FAILURE_NONE);
    }
    incident_changed(g, i);
}

static void on_retrying(void *g, struct outbox_message *m, struct out *out)
{
    struct page *p = page_of(m);

    if (!attempt_may_have_arrived(&m->attempt))
        page_record_result(g, p, MESSAGE_FAILED);
    if (p->incident->facts.resolved)
        page_drop(g, p, "resolved", out);
    else if (incident_acked(p->incident) ||
             (m->attempt.tries == 1 && m->digest != DIGEST_GROUP_NONE))
        incident_changed(g, p->incident); /* Cancels the retry, or replicates the first attempt. */
}

static bool is_expired(void *g, const struct outbox_message *m, struct now now UNUSED)
{
    const struct page *p = page_of(unconst(m));

    return incident_retries_expired(g, p->incident) && p->reason.kind != REASON_REQUEST;
}

static void on_finished(void *g, struct outbox_message *m, enum attempt_state result,
                        struct now now UNUSED, struct out *out)
{
    if (result == ATTEMPT_ACCEPTED)
        accepted(g, page_of(m), out);
    else
        give_up(g, page_of(m), result == ATTEMPT_REJECTED ? "permanent failure" : "policy ended",
                out);
}

/* Returns the earliest time at which the page may be sent. It is called again once the page has a
 * send slot.
 *
 * The first attempt waits until the claim is committed, so that the node still knows of the step
 * after a restart. The request is not queued in advance, because an acknowledgement, a resolve or
 * the end of paging duty during the wait must still stop the page. If the commit fails or takes too
 * long, the page is sent anyway. */
static int64_t not_before(struct global *g, struct page *p, struct out *out)
{
    struct str winner;

    if (p->due_mono_ms > node_now(g).mono_ms)
        return p->due_mono_ms;
    /* The preferred node is sending the page, or its failure has not been detected yet. */
    if (p->incident->claim != CLAIM_HERE &&
        escalate_pager(g, p->incident, &winner) == PAGER_OTHER &&
        !pager_is_absent(g, p->incident, winner))
        return node_now(g).mono_ms + PAGE_TAKEOVER_WAIT_MS;
    if (!escalate_may_send(g, p->incident)) {
        p->held_mono_ms = node_now(g).mono_ms;
        return node_now(g).mono_ms + DUTY_RECHECK_MS;
    }
    /* A page from before an outage may be for an alert whose resolve is about to arrive. */
    if (p->incident->claim != CLAIM_HERE && incident_backlog_mono(g, p->incident) != 0)
        return incident_backlog_mono(g, p->incident);
    if (p->txn != 0)
        return node_now(g).mono_ms;
    p->txn = max_i64(1, (int64_t)global_txn(g, out));
    if (!node_is_committing(g, p->txn))
        return node_now(g).mono_ms;
    return outbox_await_commit(page_outbox(g), &p->outgoing, p->txn, node_now(g));
}

/* Binds the page to its integration in the current configuration, so that a retry uses any settings
 * that a reload has fixed. Returns false if the receiver is gone or its list of integrations has
 * changed. */
static bool bind_integration(struct global *g, struct page *p, struct arena *a)
{
    struct str target = str_from(p->target);
    const struct receiver *old = target_receiver(p->outgoing.config, target, NULL);
    const struct receiver *new =
        p->outgoing.config == node_config(g) ? old : target_receiver(node_config(g), target, NULL);

    if (new == NULL || new->n != old->n ||
        new->v[p->integration].integration != old->v[p->integration].integration)
        return false;
    outbox_bind(page_outbox(g), &p->outgoing, node_config(g), target, &new->v[p->integration], a);
    return true;
}

/* Rechecks every condition for sending, in the order of the states in pages.h, because any of them
 * may have changed while the page was waiting. */
static int64_t prepare(void *g, struct outbox_message *m, struct now now, struct out *out)
{
    struct page *p = page_of(m);
    int64_t at;

    if (!decision_owes_page(g, p->incident, &p->reason)) {
        page_drop(g, p, incident_acked(p->incident) ? "acked" : "no longer due", out);
        return TIME_NEVER;
    }
    at = not_before(g, p, out);
    if (at > now.mono_ms)
        return at;
    if (!bind_integration(g, p, out_arena(out))) {
        /* Triggers a review, which creates pages for the receiver's new integrations. */
        incident_changed(g, p->incident);
        page_drop(g, p, "another receiver", out);
        return TIME_NEVER;
    }
    if (page_is_too_urgent(g, p->incident, p->target,
                           m->attempt.to)) { /* The urgency has dropped. */
        incident_changed(g, p->incident);
        page_drop(g, p, "low urgency", out);
        return TIME_NEVER;
    }
    if (incident_is_unreachable(g, p->incident))
        m->duplicate_cause = SITE_SILENT_CAUSE;
    else if (m->duplicate_cause[0] == '\0')
        m->duplicate_cause = doubt_name(doubt_since(g, p->incident, p->incident->step_mono_ms));
    m->attempt.repeats = p->incident->facts.shared.page_accepted;
    m->line_is_free = m->attempt.to->is_call &&
                      deliveries_latest_has_ended(&p->incident->facts, p->target, p->integration);
    m->digest = digest_group_of(g, p->incident, p->target, m->attempt.to);
    return now.mono_ms + (m->is_sending && has_replacement(g, p) ? DUTY_RECHECK_MS : 0);
}

static const struct notice *build(void *g, struct outbox_message *m, struct now now UNUSED,
                                  struct out *out UNUSED)
{
    struct page *p = page_of(m);
    const struct notice *ret = page_notice(g, p, m->call.arena);

    page_record_try(g, p, ret->page->key.n > 0 ? ret->page->key : ret->page->dedup_key);
    return ret;
}

/* Returns the incident whose page began this series of digests if that page still needs an answer,
 * and otherwise NULL. */
static struct incident *unanswered_opener(const struct global *g, const struct page *p)
{
    struct str id = outbox_series_opener(&p->outgoing), user = target_user(p->target);
    struct incident *i = id.n > 0 ? incident_get(g, id) : NULL;

    if (i == NULL || i->facts.resolved)
        return NULL;
    /* R7: a request still needs this user's answer after another user has acknowledged. */
    if (incident_acked(i) && !requests_await_user(&i->facts, user))
        return NULL;
    /* A digest does not mix urgencies. */
    if (incident_is_low_urgency(g, i) != incident_is_low_urgency(g, p->incident))
        return NULL;
    return answer_scope(g, i, (struct message_ref){.user = user}).outdated == NULL ? i : NULL;
}

/* The digest is recorded before it is sent, because its recipient may respond before the provider
 * does. */
static const struct notice *build_digest(void *g, struct outbox_message *const *v, size_t n,
                                         struct arena *a, struct now now, struct out *out)
{
    struct digest_entry *entries = ARENA_ARRAY(out_arena(out), struct digest_entry, n);
    struct incident *opener = unanswered_opener(g, page_of(v[0]));
    const struct notice *ret;
    char none[] = "";
    bool has_opener;

    for (size_t k = 0; k < n; k++)
        entries[k] = page_digest_entry(g, page_of(v[k]), a);
    ret = digest_for_target(g, entries, n, opener, a);
    has_opener = opener != NULL && ret->page->digest->opener != NULL;
    for (size_t k = 0; k < n + has_opener; k++) {
        struct page *p = page_of(v[k < n ? k : 0]);
        struct incident *i = k < n ? p->incident : opener;
        unsigned epoch = p->outgoing.attempt.to->has_buttons ? incident_button_epoch(i) : 0;
        const struct digest_record record = {.id = ret->page->digest->id,
                                             .count = ret->page->digest->count + has_opener,
                                             .at_wall_ms = now.wall_ms,
                                             .target = p->target,
                                             .reason = k < n ? p->reason.text : none,
                                             .key = k < n ? p->dedup_key : none,
                                             .integration = p->integration,
                                             .button_epoch = epoch};

        if (k < n)
            page_record_try(g, p, ret->page->incident);
        else
            named_record_reminder(g, i, p->target, ret->page->incident);
        if (digest_records_add(&i->digests, &record))
            incident_changed(g, i);
    }
    return ret;
}

static struct message_buttons buttons(void *g, struct outbox_message *m,
                                      const struct integration_call *call)
{
    return buttons_for_message(g, page_of(m)->incident, m->attempt.to, call);
}

static void on_sent(void *g, struct outbox_message *m, struct out *out)
{
    const struct page *p = page_of(m);
    struct step_page *step_page = step_page_of(p);
    int64_t after_ms = node_now(g).mono_ms - p->incident->step_mono_ms;

    /* The usual wait for the commit does not count, so that steps keep their configured times. */
    if (after_ms >= MS_PER_S && p->reason.kind == REASON_REQUEST)
        after_ms += incident_request_offset_ms(g, p->incident);
    else if (after_ms < MS_PER_S ||
             (step_page != NULL && !step_page->own && m->digest == DIGEST_GROUP_NONE))
        after_ms = 1;
    if (step_page != NULL)
        facts_page_tried(step_page, after_ms);
    page_add_ledger_row(out, LEDGER_PAGE_SENT, p, m->duplicate_cause);
}

/* Records the pages that may have arrived although a shutdown ends their attempts. The node that
 * sends them again then marks them as possible duplicates, and their recipients get follow-ups. */
static int64_t review_shutdown(void *g, struct now now UNUSED, struct out *out)
{
    struct outbox_message *sent;

    if (!node_context(g)->stopping)
        return TIME_NEVER;
    TAILQ_FOREACH (sent, &page_outbox(g)->messages, link) {
        struct page *p = page_of(sent);
        struct step_page *step_page = step_page_of(p);

        if (step_page == NULL || p->is_abandoned || !attempt_may_have_arrived(&sent->attempt))
            continue;
        /* The response may still arrive before the node stops. */
        if (outbox_is_in_flight(sent) && !node_context(g)->drain_expired)
            continue;
        facts_page_in_doubt(step_page);
        page_record_unconfirmed(g, p, out);
        p->is_abandoned = true;
    }
    return TIME_NEVER;
}

bool pages_are_catching_up(const struct global *g, const struct incident *i)
{
    const struct page *p;

    TAILQ_FOREACH (p, &i->pages, link) {
        const struct step_page *step_page = step_page_of(p);
        bool was_held_recently =
            p->held_mono_ms != 0 && node_now(g).mono_ms - p->held_mono_ms < FIRST_TRY_MAX_MS;

        /* Only this node's attempts are known, and a delayed page holds up no step. */
        if (step_page == NULL || !step_page->own || step_page->due_wall_ms != 0)
            continue;
        /* R9: the primary is tried before the backup. */
        if (was_held_recently && step_page_is_untried(step_page))
            return true;
    }
    return false;
}

bool pages_in_flight(const struct global *g)
{
    return outbox_has_requests(page_outbox(g));
}

bool pages_all_integrations_down(const struct global *g)
{
    return slots_all_down(&page_outbox(g)->attempts.slots);
}

static void write_metrics(const void *g, struct metrics *m)
{
    metrics_gauge(m, "tocsin_global_pages_under_way",
                  "Number of pages that a receiver has not accepted yet.",
                  (int64_t)page_outbox(g)->n);
    metrics_counter(m, "tocsin_global_page_attempts_total",
                    "Total number of attempts to send a page, including retries.",
                    page_outbox(g)->counts.sent);
    metrics_counter(m, "tocsin_global_pages_total", "Total number of pages accepted by a receiver.",
                    page_outbox(g)->counts.accepted);
    metrics_counter(m, "tocsin_global_page_failures_total",
                    "Total number of failed attempts to send a page.",
                    page_outbox(g)->counts.retried);
    metrics_counter(m, "tocsin_global_pages_given_up_total",
                    "Total number of pages that were abandoned because the receiver rejected them, "
                    "or because retries timed out after the escalation policy ended.",
                    page_outbox(g)->counts.given_up);
    metrics_counter(m, "tocsin_global_possible_duplicates_total",
                    "Total number of pages that were marked as possible duplicates.",
                    page_outbox(g)->counts.possible_duplicates);
    metrics_gauge(m, "tocsin_global_pages_queued",
                  "Number of pages that are waiting for a digest or for a provider's rate limit.",
                  (int64_t)page_outbox(g)->queued_n);
    metrics_counter(m, "tocsin_global_page_digests_total",
                    "Total number of digests of pages accepted by a receiver.",
                    page_outbox(g)->counts.digests);
    attempts_metrics(&page_outbox(g)->attempts, m);
}

const struct outbox_kind page_kind = {.component = COMPONENT,
                                      .about_key = "incident",
                                      .is_page = true,
                                      .review = review_shutdown,
                                      .prepare = prepare,
                                      .build = build,
                                      .build_digest = build_digest,
                                      .buttons = buttons,
                                      .sent = on_sent,
                                      .is_expired = is_expired,
                                      .retrying = on_retrying,
                                      .finished = on_finished,
                                      .metrics = write_metrics};
