#include "global/core/incidents/paging/pages.h"

#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/outboxes.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/config/config.h"
#include "global/core/incidents/paging/duplicate_mark.h"
#include "global/core/incidents/paging/followups.h"
#include "global/core/incidents/paging/page_records.h"
#include "global/core/incidents/paging/pages_internal.h"
#include "global/core/incidents/paging/paging_node_selection.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/page_gate.h"
#include "global/core/incidents/record/timeline.h"
#include "global/core/incidents/record/urgency.h"

#define COMPONENT "pages"

struct outbox *page_outbox(const struct global *g)
{
    return outbox_of(g, &page_kind);
}

struct step_page *step_page_of(const struct page *p)
{
    return step_page_find(&p->incident->facts.step_pages, str_from(p->target), &p->reason);
}

void page_free(struct global *g, struct page *p, struct out *out)
{
    outbox_remove(page_outbox(g), &p->outgoing, out);
    TAILQ_REMOVE(&p->incident->pages, p, link);
    free(p->target);
    free(p);
}

void page_add_ledger_row(struct out *out, enum ledger_verdict verdict, const struct page *p,
                         const char *cause)
{
    out_ledger(out, &(struct ledger_row){.verdict = verdict,
                                         .incident = incident_id(p->incident),
                                         .generation = p->incident->generation,
                                         .phase = p->at.phase,
                                         .round = p->at.round,
                                         .step = (unsigned)p->at.step,
                                         .target = str_from(p->target),
                                         .what = p->outgoing.attempt.entry,
                                         .seq = p->outgoing.attempt.tries,
                                         .reason = str_from(p->reason.text),
                                         .cause = str_from(cause)});
}

void page_drop(struct global *g, struct page *p, const char *cause, struct out *out)
{
    struct step_page *step_page = step_page_of(p);

    if (step_page != NULL &&
        (outbox_is_in_flight(&p->outgoing) || attempt_may_have_arrived(&p->outgoing.attempt)))
        facts_page_in_doubt(step_page);
    if (step_page != NULL && p->outgoing.duplicate_cause[0] != '\0')
        step_page->duplicate_cause = p->outgoing.duplicate_cause;
    if (step_page != NULL && attempt_may_have_arrived(&p->outgoing.attempt))
        step_page->interrupted = false;
    if (out != NULL && attempt_may_have_arrived(&p->outgoing.attempt))
        page_record_unconfirmed(g, p, out);
    if (out != NULL)
        page_add_ledger_row(out, LEDGER_PAGE_DROPPED, p, cause);
    page_free(g, p, out);
}

/* Returns the integration's name, TARGET/TYPE[INDEX]. Both tiers use this format in their logs. */
static struct str entry_name(const char *target, const struct receiver_integration *to,
                             struct arena *a)
{
    return arena_fmt(a, "%s/%s[%zu]", target, to->integration->name, to->index);
}

uint64_t page_integration_bit(size_t integration)
{
    return integration < 64 ? (uint64_t)1 << integration : 0;
}

static void reset_step_pages(const struct global *g, struct incident *i, struct str entry,
                             struct arena *a)
{
    VEC_EACH (&i->facts.step_pages, struct step_page, step_page) {
        const struct receiver *r =
            target_receiver(node_config(g), str_from(step_page->target), NULL);

        for (size_t n = 0; r != NULL && n < r->n; n++) {
            if (!str_eq(entry_name(step_page->target, &r->v[n], a), entry))
                continue;
            step_page->accepted_by &= ~page_integration_bit(n);
            facts_page_deferred(step_page);
        }
    }
}

/* Cancels the retries for email recipients that the mail server deferred, including those from
 * earlier steps. The affected step pages become pending again, so the email is resent if paging
 * resumes. */
static void cancel_mail_retries(struct global *g, struct incident *i, struct out *out)
{
    struct str entry;

    while (
        (entry = attempts_cancel_any_mail_retry(&page_outbox(g)->attempts, incident_id(i), out)).n >
        0)
        reset_step_pages(g, i, entry, out_arena(out));
}

bool page_is_owed(const struct global *g, const struct incident *i,
                  const struct step_page *step_page)
{
    return step_page_is_pending(step_page) && decision_owes_page(g, i, &step_page->reason);
}

/* Drops the incident's pages and cancels their requests as far as possible. A canceled request may
 * still have arrived. If the page becomes due again, for example after the incident is
 * unacknowledged, it is therefore marked as a possible duplicate. */
void pages_drop(struct global *g, struct incident *i, const char *cause, struct out *out)
{
    struct page *p, *next;

    TAILQ_FOREACH_SAFE (p, &i->pages, link, next)
        page_drop(g, p, cause, out);
    if (out != NULL && incident_acked(i) && !requests_wait(&i->facts))
        cancel_mail_retries(g, i, out);
}

void pages_drop_waiting(struct global *g, struct incident *i, const char *cause, struct out *out)
{
    struct page *p, *next;

    TAILQ_FOREACH_SAFE (p, &i->pages, link, next) {
        if (!outbox_is_in_flight(&p->outgoing) && !decision_owes_page(g, i, &p->reason))
            page_drop(g, p, cause, out);
    }
    if (!requests_wait(&i->facts))
        cancel_mail_retries(g, i, out);
}

/* ---- creating pages ---- */

/* Returns the reason why the page may be a duplicate, or "" if it cannot have been sent before. */
static const char *duplicate_cause_of(const struct global *g, const struct incident *i,
                                      struct step_page *step_page)
{
    if (step_page->due_mono_ms > node_now(g).mono_ms)
        return "";
    if (step_page->maybe_sent)
        return "ambiguous_send";
    if (step_page->duplicate_cause != NULL)
        return step_page->duplicate_cause;
    if (!step_page->own)
        return doubt_name(i->claim == CLAIM_RESTORED ? DOUBT_RESTART : DOUBT_TAKEOVER);
    return doubt_name(i->claim == CLAIM_HERE ? i->step_doubt : DOUBT_NONE);
}

/* Computes the deduplication key of a page, which is the same on every node. */
static void page_key(const struct global *g, const struct incident *i,
                     const struct step_page *step_page, size_t integration, struct arena *a,
                     char ret[DEDUP_KEY_N + 1])
{
    char hex[2 * SHA256_BYTES + 1];
    struct str name =
        arena_fmt(a, "%s|%lu|%u|%u|%d|%.200s|%s|%zu", i->id, i->generation,
                  i->facts.shared.at.phase, i->facts.shared.at.round, i->facts.shared.at.step,
                  step_page->target, step_page->reason.text, integration);

    /* Partitioned nodes can use the same round number in different runs. */
    if (i->facts.shared.at.run > 0 && node_config(g)->nodes_n > 1)
        name = arena_fmt(a, STR_FMT "|%u", STR_ARG(name), i->facts.shared.at.run);
    sha256_hex(name.p, name.n, hex);
    memcpy(ret, hex, DEDUP_KEY_N);
    ret[DEDUP_KEY_N] = '\0';
}

/* Returns whether a page with this key may have arrived, alone or in a digest. */
static bool key_was_sent(const struct incident *i, const char *key)
{
    VEC_EACH (&i->facts.messages, const struct message_fact, sent) {
        bool has_key = strcmp(sent->key, key) == 0;

        VEC_EACH (&i->digests, const struct digest_record, d)
            has_key |= d->at_wall_ms == sent->sent_wall_ms && strcmp(d->key, key) == 0 &&
                       strcmp(d->target, sent->recipient) == 0;
        if (has_key && !sent->failed)
            return true;
    }
    return false;
}

static void make_page(struct global *g, struct incident *i, struct step_page *step_page,
                      size_t integration, struct arena *a)
{
    struct page *p = xcalloc(1, sizeof(*p));
    const struct incident_action *request = request_of_page(&i->facts, &step_page->reason);
    int64_t known_ms =
        max_i64(i->step_received_mono_ms,
                request != NULL && i->system != NULL ? request->received_mono_ms : 0);
    int64_t at = node_now(g).mono_ms;

    REQUIRE(node_violations(g), (step_page->accepted_by & page_integration_bit(integration)) == 0);
    /* Another node created the step page and is probably sending it, so wait to avoid a
     * duplicate. */
    if (!step_page->own && i->claim == CLAIM_OTHER)
        at = max_i64(at, max_i64(known_ms, step_page->due_mono_ms) + PAGE_TAKEOVER_WAIT_MS);
    else if (!step_page->own && !step_page->interrupted && pager_role(g, i) == PAGER_OTHER)
        at = max_i64(at, step_page->due_mono_ms) + PAGE_TAKEOVER_WAIT_MS;
    p->incident = i;
    p->at = i->facts.shared.at;
    p->target = xstrdup(step_page->target);
    p->reason = step_page->reason;
    p->integration = integration;
    p->due_mono_ms = step_page->due_mono_ms;
    outbox_add(page_outbox(g), &p->outgoing, incident_id(i));
    outbox_bind(page_outbox(g), &p->outgoing, node_config(g), STR_EMPTY, NULL, a);
    p->outgoing.duplicate_cause = duplicate_cause_of(g, i, step_page);
    page_key(g, i, step_page, integration, a, p->dedup_key);
    /* M8: the same page was canceled in flight, together with its step page. */
    if (p->outgoing.duplicate_cause[0] == '\0' && step_page_is_untried(step_page) &&
        key_was_sent(i, p->dedup_key))
        p->outgoing.duplicate_cause = "ambiguous_send";
    TAILQ_INSERT_TAIL(&i->pages, p, link);
    outbox_schedule(page_outbox(g), &p->outgoing, max_i64(at, p->due_mono_ms));
}

struct page *pages_next_of(const struct incident *i, const struct step_page *step_page,
                           const struct page *after)
{
    struct page *p = after != NULL ? TAILQ_NEXT(after, link) : TAILQ_FIRST(&i->pages);

    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): page_free unlinks a page before it is freed */
    while (p != NULL && (strcmp(p->target, step_page->target) != 0 ||
                         !reason_eq(&p->reason, &step_page->reason)))
        p = TAILQ_NEXT(p, link);
    return p;
}

bool pages_exist_for(const struct incident *i, const struct step_page *step_page)
{
    return pages_next_of(i, step_page, NULL) != NULL;
}

bool page_is_sent_from_here(const struct incident *i, const struct step_page *step_page)
{
    return step_page->interrupted ||
           ((step_page->own || i->claim != CLAIM_OTHER) && pages_exist_for(i, step_page));
}

static bool is_superseded(const struct incident *i, const struct page *p)
{
    const struct step_page *step_page = step_page_of(p);

    if (step_page == NULL || !step_page_is_pending(step_page))
        return true;
    /* In these states, pages_drop_waiting decides, and keeps the pages that are in flight. */
    if (incident_acked(i) || i->facts.resolved)
        return false;
    return request_is_done(&i->facts, &p->reason);
}

static void pages_drop_done(struct global *g, struct incident *i, struct out *out)
{
    struct page *p, *next;

    TAILQ_FOREACH_SAFE (p, &i->pages, link, next) {
        if (is_superseded(i, p))
            page_drop(g, p, "superseded", out);
        else if (p->outgoing.queue != NULL && !outbox_is_in_flight(&p->outgoing) &&
                 incident_is_low_urgency(g, i) &&
                 !target_suits_low_urgency(node_config(g), str_from(p->target)))
            page_drop(g, p, "low urgency", out);
    }
}

static void page_record_interrupted(struct global *g, struct incident *i,
                                    struct step_page *step_page, struct out *out)
{
    const struct sent_page_fact sent = {
        .target = step_page->target, .by = node_name(g), .sent_wall_ms = node_now(g).wall_ms};
    const struct receiver *r;
    bool interrupted = step_page->interrupted && node_context(g)->crashed;

    step_page->interrupted = false;
    for (struct page *p = NULL; (p = pages_next_of(i, step_page, p)) != NULL;)
        interrupted &= p->outgoing.attempt.tries == 0;
    if (!interrupted || !step_page_is_pending(step_page) ||
        step_page->due_mono_ms > node_context(g)->started_mono_ms)
        return;
    /* If the page becomes due again, it is a possible duplicate. */
    step_page->duplicate_cause = "restart";
    if (page_record_is_adopted(i, step_page->target))
        return;
    r = target_receiver(node_config(g), str_from(step_page->target), NULL);
    for (size_t n = 0; r != NULL && n < r->n; n++) {
        char key[DEDUP_KEY_N + 1];

        page_key(g, i, step_page, n, out_arena(out), key);
        if ((step_page->accepted_by & page_integration_bit(n)) == 0)
            sent_pages_add(g, i, sent, &r->v[n], str_from(key), out);
    }
}

void pages_record_interrupted(struct global *g, struct incident *i, struct out *out)
{
    VEC_EACH (&i->facts.step_pages, struct step_page, step_page)
        page_record_interrupted(g, i, step_page, out);
}

void pages_leave_step(struct global *g, struct incident *i, const bool *carried, struct out *out)
{
    struct page *p, *next;

    if (carried == NULL)
        pages_record_interrupted(g, i, out);
    TAILQ_FOREACH_SAFE (p, &i->pages, link, next) {
        const struct step_page *step_page = step_page_of(p);

        if (step_page == NULL || !(step_page_outlasts_steps(&i->facts, step_page) ||
                                   (carried != NULL && carried[step_page - i->facts.step_pages.v])))
            page_drop(g, p, "superseded", out);
    }
}

void pages_before_fact(struct global *g, struct incident *i, const struct new_fact *fact,
                       struct out *out)
{
    struct step_page *step_page = NULL;

    if (fact->kind == FACT_STEP || fact->kind == FACT_RESET)
        pages_leave_step(g, i, fact->kind == FACT_STEP ? fact->step.carried : NULL, out);
    else if (fact->kind == FACT_PAGE_ADVANCED || fact->kind == FACT_PAGE_CANCELED ||
             fact->kind == FACT_PAGE_FAILED)
        step_page = step_page_find(&i->facts.step_pages, fact->page.target, &fact->page.reason);
    if (step_page == NULL)
        return;
    if (fact->kind != FACT_PAGE_ADVANCED) {
        page_record_interrupted(g, i, step_page, out);
        return;
    }
    for (struct page *p = NULL; (p = pages_next_of(i, step_page, p)) != NULL;) {
        p->due_mono_ms = node_now(g).mono_ms;
        outbox_schedule(page_outbox(g), &p->outgoing, p->due_mono_ms);
    }
}

static const char *unneeded_cause(const struct global *g, const struct incident *i)
{
    if (i->facts.resolved)
        return "resolved";
    if (incident_acked(i))
        return "acked";
    if (incident_step_is_interrupted(i) && !incident_suppressed(g, i))
        return "superseded";
    return "suppressed";
}

/* Drops the pages that are no longer needed. Returns false if no new pages should be created. */
static bool drop_unneeded(struct global *g, struct incident *i, struct out *out)
{
    pages_drop_done(g, i, out);
    /* During startup, rows that are not restored yet may contain an acknowledgement. */
    if (!node_context(g)->started)
        return false;
    if (decision_owes_page(g, i, &(struct reason){.kind = REASON_STEP}))
        return true;
    pages_record_interrupted(g, i, out);
    pages_drop_waiting(g, i, unneeded_cause(g, i), out);
    return i->facts.shared.at.step >= 0 && requests_wait(&i->facts);
}

bool page_is_too_urgent(const struct global *g, const struct incident *i, const char *target,
                        const struct receiver_integration *to)
{
    return incident_is_low_urgency(g, i) &&
           (to->is_call || !target_suits_low_urgency(node_config(g), str_from(target)));
}

/* Finishes a step page whose remaining integrations are reserved for high urgency. */
static void skip_calls(struct global *g, struct incident *i, struct step_page *step_page,
                       struct out *out)
{
    REQUIRE(node_violations(g), !pages_exist_for(i, step_page));
    facts_page_finished(step_page, FAILURE_TOO_URGENT);
    if (step_page->failed &&
        receiver_only_calls(target_receiver(node_config(g), str_from(step_page->target), NULL))) {
        incident_add_entry(g, i, out, "page refused", str_from(step_page->target),
                           STR("a low-urgency incident never makes a phone call"));
        OUT_LOG(out, LOG_WARN, COMPONENT,
                "skipped a phone call because the incident has low urgency",
                KV("incident", incident_id(i)), KV("target", str_from(step_page->target)));
    }
    incident_changed(g, i);
}

static void make_pages(struct global *g, struct incident *i, struct step_page *step_page,
                       enum pager who, struct out *out)
{
    const struct receiver *r = target_receiver(node_config(g), str_from(step_page->target), NULL);
    bool skipped = false;

    REQUIRE(node_violations(g), node_context(g)->started);
    REQUIRE(node_violations(g), who != PAGER_NONE);
    REQUIRE(node_violations(g), step_page_is_pending(step_page));
    for (size_t n = 0; r != NULL && n < r->n; n++) {
        if ((step_page->accepted_by & page_integration_bit(n)) != 0)
            continue;
        if (page_is_too_urgent(g, i, step_page->target, &r->v[n]))
            skipped = true;
        else
            make_page(g, i, step_page, n, out_arena(out));
    }
    if (skipped && who == PAGER_SELF && !pages_exist_for(i, step_page))
        skip_calls(g, i, step_page, out);
}

/* This function is idempotent and may be called at any time, because the required pages are derived
 * from the step pages, and a step page that is already in the outbox is not added again. */
void pages_review(struct global *g, struct incident *i, struct out *out)
{
    enum pager who;

    if (!drop_unneeded(g, i, out))
        return;
    /* The node that claimed the step sends its pages. Other nodes with paging duty also create
     * them, but send them only if that node fails (see page_sending.c). */
    who = i->claim == CLAIM_HERE ? PAGER_SELF : pager_role(g, i);
    if (who == PAGER_NONE)
        return;
    VEC_EACH (&i->facts.step_pages, struct step_page, step_page) {
        if (!pages_exist_for(i, step_page) && page_is_owed(g, i, step_page))
            make_pages(g, i, step_page, who, out);
    }
}
