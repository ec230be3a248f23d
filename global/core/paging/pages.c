#include "global/core/paging/pages.h"

#include "common/base/vec.h"
#include "common/core/engine/deferred_replies.h"
#include "common/core/metrics/metrics.h"
#include "global/core/config/config.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/timeline.h"
#include "global/core/node/node.h"
#include "global/core/paging/deliveries.h"
#include "global/core/paging/escalate.h"
#include "global/core/paging/followups.h"
#include "global/core/paging/page_content.h"
#include "global/core/paging/paging_node.h"
#include "global/core/paging/phone_opt_outs.h"
#include "global/core/paging/responders.h"
#include "global/core/paging/targets.h"
#include "global/core/paging/undelivered.h"
#include "global/core/paging/unreachable_sites.h"
#include "global/core/replication/cluster.h"

#define COMPONENT "pages"
/* With so many pages owed, answers are stored together: a commit for every few would take a sixth
 * of the time, and hold up the rest. A crash then repeats those of so long, too. */
#define STORM_PAGES 200
#define STORM_WAIT_MS 4

struct pages {
    struct attempts attempts;
    const struct global_config *config; /* that receivers' answers are remembered of */
    struct heap next;                   /* pages that wait for their time */
    TAILQ_HEAD(, page) waiting; /* … for a commit, and no longer than COMMIT_WAIT_MS; by txn */
    struct rand rand;
    size_t n;
    struct {
        uint64_t sent, accepted, failed, given_up, possible_duplicates, dropped;
    } counts;
};

struct pages *pages_new(uint64_t seed)
{
    struct pages *p = xcalloc(1, sizeof(*p));

    heap_init(&p->next);
    TAILQ_INIT(&p->waiting);
    rand_seed(&p->rand, seed);
    attempts_init(&p->attempts, COMPONENT, "incident", &p->rand);
    return p;
}

void pages_free(struct global *g)
{
    struct pages *t = node_pages(g);

    heap_clear(&t->next);
    attempts_clear(&t->attempts);
    free(t);
}

static void stop_waiting(struct pages *t, struct page *p)
{
    if (p->waiting)
        TAILQ_REMOVE(&t->waiting, p, waiting_link);
    p->waiting = false;
}

/* out: what is on its way is cancelled. */
static void free_page(struct global *g, struct page *p, struct out *out)
{
    struct pages *t = node_pages(g);

    (void)attempt_stop(&t->attempts, &p->attempt, out);
    heap_remove(&t->next, &p->next);
    stop_waiting(t, p);
    TAILQ_REMOVE(&p->incident->pages, p, link);
    t->n--;
    global_retire(g, p->config);
    arena_free(p->call.arena);
    free(p->target);
    free(p->reason);
    free(p->entry);
    free(p);
}

static void tell(struct out *out, enum ledger_verdict verdict, const struct page *p,
                 const char *cause)
{
    out_ledger(out, &(struct ledger_row){.verdict = verdict,
                                         .incident = incident_id(p->incident),
                                         .generation = p->generation,
                                         .phase = p->at.phase,
                                         .round = p->at.round,
                                         .step = (unsigned)p->at.step,
                                         .target = str_from(p->target),
                                         .what = str_from(p->entry),
                                         .seq = p->attempt.tries,
                                         .reason = str_from(p->reason),
                                         .cause = str_from(cause)});
}

/* They are to hear how it goes on. */
static void note_paged(struct global *g, const struct page *p, struct out *out)
{
    paged_add_sent(g, p, out);
}

static void drop_page(struct global *g, struct page *p, const char *cause, struct out *out)
{
    struct mark *m = mark_find(p->incident, str_from(p->target), str_from(p->reason));

    if (m != NULL && (p->attempt.send_id != 0 || p->cause[0] != '\0'))
        m->unsure = true;
    if (out != NULL && attempt_may_have_arrived(&p->attempt))
        note_paged(g, p, out);
    if (out != NULL)
        tell(out, LEDGER_PAGE_DROPPED, p, cause);
    node_pages(g)->counts.dropped++;
    free_page(g, p, out);
}

/* An entry has the same name in both tiers' logs. */
static struct str entry_name(const char *target, const struct receiver_integration *to,
                             struct arena *a)
{
    return arena_fmt(a, "%s/%s[%zu]", target, to->integration->name, to->index);
}

static uint64_t integration_bit(size_t integration)
{
    return integration < 64 ? (uint64_t)1 << integration : 0;
}

static void unmark(const struct global *g, struct incident *i, struct str entry, struct arena *a)
{
    VEC_EACH (&i->marks, struct mark, m) {
        const struct receiver *r = target_receiver(node_config(g), str_from(m->target), NULL);

        for (size_t n = 0; r != NULL && n < r->n; n++) {
            if (!str_eq(entry_name(m->target, &r->v[n], a), entry))
                continue;
            m->by &= ~integration_bit(n);
            m->done = false;
            m->unsure = true;
        }
    }
}

/* Those whose mail was put off, be it in a step before this one, need not hear of it any more. If
 * it is due again, they do. */
static void forget_mail(struct global *g, struct incident *i, struct out *out)
{
    struct str entry;

    while ((entry = attempts_forget_late(&node_pages(g)->attempts, incident_id(i), out)).n > 0)
        unmark(g, i, entry, out_arena(out));
}

/* Is anybody to be notified? */
static bool is_live(const struct global *g, const struct incident *i)
{
    return !i->resolved && i->at.step >= 0 && !incident_suppressed(g, i);
}

/* … for that reason? */
static bool wanted(const struct global *g, const struct incident *i, const char *reason)
{
    bool step_is_over = incident_acked(i) || escalate_is_restarting(i);

    return is_live(g, i) &&
           (step_is_over ? responder_waits(i, reason) : !responder_is_done(i, reason));
}

/* What is on its way is cancelled as far as it can be. Should it be due again (the ack is taken
 * back), it is marked: the cancelled one may have arrived. */
void pages_drop(struct global *g, struct incident *i, const char *cause, struct out *out)
{
    bool spares = cause != NULL && strcmp(cause, "acked") == 0; /* whom that ack does not answer */
    struct page *p, *next;

    TAILQ_FOREACH_SAFE (p, &i->pages, link, next) {
        if (!spares || !responder_waits(i, p->reason))
            drop_page(g, p, cause, out);
    }
    if (out != NULL && incident_acked(i) && !responders_wait(i))
        forget_mail(g, i, out);
}

void pages_drop_waiting(struct global *g, struct incident *i, const char *cause, struct out *out)
{
    struct page *p, *next;

    TAILQ_FOREACH_SAFE (p, &i->pages, link, next) {
        if (p->attempt.send_id == 0 && !wanted(g, i, p->reason))
            drop_page(g, p, cause, out);
    }
    if (!responders_wait(i))
        forget_mail(g, i, out);
}

/* ---- making them ---- */

/* Why the page may have been sent before; "" when it can't have been. */
static const char *cause_of(const struct global *g, const struct incident *i, struct mark *m)
{
    if (mark_due_mono(g, m) > node_now(g).mono_ms)
        return "";
    if (m->unsure)
        return "ambiguous_send";
    if (i->claim == CLAIM_TAKEN_OVER || (!m->own && i->claim != CLAIM_RESTORED))
        return "takeover";
    if (!m->own || i->claim == CLAIM_HERE_AGAIN)
        return "restart";
    return i->split ? "dc_split" : "";
}

void page_key(const struct incident *i, const struct mark *m, size_t integration, struct arena *a,
              char ret[DEDUP_KEY_N + 1])
{
    char hex[2 * SHA256_BYTES + 1];
    struct str name =
        arena_fmt(a, "%s|%lu|%u|%u|%d|%.200s|%s|%zu", i->id, i->generation, i->at.phase,
                  i->at.round, i->at.step, m->target, m->reason, integration);

    sha256_hex(name.p, name.n, hex);
    memcpy(ret, hex, DEDUP_KEY_N);
    ret[DEDUP_KEY_N] = '\0';
}

static void make_page(struct global *g, struct incident *i, struct mark *m, size_t integration,
                      struct arena *a)
{
    struct page *p = xcalloc(1, sizeof(*p));
    int64_t at = node_now(g).mono_ms;

    /* Whoever claimed the step is sending by now: a page from here, too, would be one too many. */
    if (!m->own && i->claim == CLAIM_OTHER)
        at = max_i64(at, max_i64(i->heard_mono_ms, mark_due_mono(g, m)) + OWED_WAIT_MS);
    p->incident = i;
    p->generation = i->generation;
    p->at = i->at;
    p->target = xstrdup(m->target);
    p->reason = xstrdup(m->reason);
    p->integration = integration;
    p->cause = cause_of(g, i, m);
    p->due_mono_ms = mark_due_mono(g, m);
    p->config = global_config_ref(node_config(g));
    p->attempt = (struct attempt){.call = &p->call,
                                  .env = &p->env,
                                  .about = incident_id(i),
                                  .answer_ms = PAGE_ANSWER_MS,
                                  .deadline_mono_ms = TIME_NEVER,
                                  .must_arrive = true};
    page_key(i, m, integration, a, p->dedup_key);
    TAILQ_INSERT_TAIL(&i->pages, p, link);
    heap_set(&node_pages(g)->next, &p->next, max_i64(at, p->due_mono_ms));
    node_pages(g)->n++;
}

static bool has_pages(const struct incident *i, const struct mark *m)
{
    const struct page *p;

    TAILQ_FOREACH (p, &i->pages, link) {
        if (strcmp(p->target, m->target) == 0 && strcmp(p->reason, m->reason) == 0)
            return true;
    }
    return false;
}

void pages_drop_done(struct global *g, struct incident *i, struct out *out)
{
    struct page *p, *next;

    TAILQ_FOREACH_SAFE (p, &i->pages, link, next) {
        struct mark *m = mark_find(i, str_from(p->target), str_from(p->reason));

        if (m == NULL || m->done || m->failed ||
            (!incident_acked(i) && responder_is_done(i, p->reason)))
            drop_page(g, p, "superseded", out);
    }
}

static bool is_leaving(const struct incident *i, const struct mark *m)
{
    const struct page *p;

    TAILQ_FOREACH (p, &i->pages, link) {
        if (p->attempt.tries > 0 && strcmp(p->target, m->target) == 0 &&
            strcmp(p->reason, m->reason) == 0)
            return true;
    }
    return false;
}

/* We had claimed the step and crashed, and now its pages are not needed any more: they may have
 * arrived all the same, and whoever has them is to hear how it went on. */
static void note_before_crash(struct global *g, struct incident *i, struct out *out)
{
    if (!node_context(g)->crashed || i->claim != CLAIM_RESTORED)
        return;
    VEC_EACH (&i->marks, struct mark, m) {
        const struct receiver *r = target_receiver(node_config(g), str_from(m->target), NULL);

        if (m->own || m->done || m->failed || m->unsure || is_leaving(i, m) ||
            mark_due_mono(g, m) > node_context(g)->started_mono_ms)
            continue;
        for (size_t n = 0; r != NULL && n < r->n; n++) {
            char key[DEDUP_KEY_N + 1];

            page_key(i, m, n, out_arena(out), key);
            if ((m->by & integration_bit(n)) == 0)
                paged_add(g, i, str_from(m->target), &r->v[n], str_from(key), out);
        }
        m->unsure = true; /* should it be due again */
    }
}

/* Ends the pages that nobody is owed any more. False: there is nothing to be notified of. */
static bool drop_needless(struct global *g, struct incident *i, struct out *out)
{
    pages_drop_done(g, i, out);
    if (!node_context(g)
             ->started) /* rows that are still to be restored may say that it is acknowledged */
        return false;
    if (wanted(g, i, "step"))
        return true;
    note_before_crash(g, i, out);
    pages_drop_waiting(g, i,
                       i->resolved         ? "resolved"
                       : incident_acked(i) ? "acked"
                                           : "suppressed",
                       out);
    return is_live(g, i) && responders_wait(i);
}

/* Whom a mark names. NULL: the receiver has gone from the configuration, perhaps under another
 * name. Then the node that pages, as another one may have another configuration, notifies whoever
 * the step names instead. */
static const struct receiver *receiver_of(struct global *g, struct incident *i, size_t mark,
                                          enum pager who, struct out *out)
{
    struct str target = str_from(i->marks.v[mark].target);
    const struct receiver *r = target_receiver(node_config(g), target, NULL);
    bool replaced;

    if (r != NULL && r->n > 0)
        return r;
    if (who != PAGER_SELF)
        return NULL;
    replaced = targets_replace(g, i, target, str_from(i->marks.v[mark].reason));
    i->marks.v[mark].failed = true;
    if (replaced)
        OUT_LOG(out, LOG_WARN, COMPONENT, "a target is gone: those whom the step names are paged",
                KV("incident", incident_id(i)), KV("target", target));
    else
        OUT_LOG(out, LOG_ERROR, COMPONENT, "a target has no integration",
                KV("incident", incident_id(i)), KV("target", target));
    incident_changed(g, i);
    return NULL;
}

/* Brings the pages under way into line with what the incident owes. It may be called at any time
 * and any number of times: what is owed follows from the marks, and a mark that has pages gets no
 * more. */
void pages_review(struct global *g, struct incident *i, struct out *out)
{
    struct str winner;
    enum pager who;

    if (!drop_needless(g, i, out))
        return;
    /* Whoever has claimed the step sends its pages. Those that another node owes are made here,
     * too: should it be gone, they leave from here (not_before). */
    who = i->claim >= CLAIM_TAKEN_OVER ? PAGER_SELF : escalate_pager(g, i, &winner);
    if (who == PAGER_NONE)
        return;
    for (size_t k = 0; k < i->marks.n; k++) { /* more may come */
        struct mark *m = &i->marks.v[k];
        const struct receiver *r;

        if (m->done || m->failed || has_pages(i, m) || !wanted(g, i, m->reason))
            continue;
        r = receiver_of(g, i, k, who, out);
        for (size_t n = 0; r != NULL && n < r->n; n++) {
            if ((m->by & integration_bit(n)) == 0)
                make_page(g, i, m, n, out_arena(out));
        }
    }
}

/* ---- sending ---- */

static void give_up(struct global *g, struct page *p, const char *cause, struct out *out)
{
    struct incident *i = p->incident;
    struct mark *m = mark_find(i, str_from(p->target), str_from(p->reason));

    node_pages(g)->counts.given_up++;
    tell(out, LEDGER_PAGE_DROPPED, p, cause);
    attempt_say_lost(&node_pages(g)->attempts, &p->attempt, "page given up", node_now(g), out);
    incident_add_entry(g, i, out, "page refused", str_from(p->target), str_from(p->attempt.error));
    opt_outs_on_rejection(g, p, out);
    free_page(g, p, out);
    if (m != NULL && !has_pages(i, m)) {
        m->done = m->done || m->some;
        m->failed = !m->done;
    }
    if (m != NULL && m->failed)
        person_hurry(g, i, str_from(m->target), str_from(m->reason));
    incident_changed(g, i);
}

/* An integration is known by its index: only in the same receiver is it the same one. */
static bool same_receiver(const struct global_config *a, const struct global_config *b,
                          struct str name)
{
    const struct receiver *x = target_receiver(a, name, NULL);
    const struct receiver *y = target_receiver(b, name, NULL);

    return x != NULL && y != NULL && x->settings_hash == y->settings_hash;
}

void pages_on_config(const struct global *g, struct incident *i, const struct global_config *old)
{
    VEC_EACH (&i->marks, struct mark, m) {
        if (m->by == 0 || same_receiver(old, node_config(g), str_from(m->target)))
            continue;
        m->by = 0;
        m->unsure = true;
    }
}

static void accepted(struct global *g, struct page *p, struct out *out)
{
    struct incident *i = p->incident;
    struct mark *m = mark_find(i, str_from(p->target), str_from(p->reason));
    struct str text =
        arena_fmt(out_arena(out), "%s%s%s%s", p->reason,
                  p->call.left_open ? ", the service is still escalating the previous page" : "",
                  p->cause[0] != '\0' ? ", perhaps sent before: " : "", p->cause);

    node_pages(g)->counts.accepted++;
    tell(out, LEDGER_PAGED, p, p->cause);
    OUT_LOG(out, LOG_INFO, COMPONENT, "paged", KV("incident", incident_id(i)),
            KV("target", str_from(p->target)), KV("step", p->at.step + 1),
            KV("round", p->at.round + 1), KV("reason", str_from(p->reason)),
            KV("possible_duplicate", p->cause));
    incident_add_entry(g, i, out, "paged", str_from(p->target), text);
    i->page_accepted = true;
    deliveries_accept(g, i, p);
    notified_add(&i->notified, str_from(p->target), true);
    note_paged(g, p, out);
    if (m != NULL && same_receiver(p->config, node_config(g), str_from(p->target)))
        m->by |= integration_bit(p->integration);
    else if (m != NULL)
        m->unsure = true;
    free_page(g, p, out);
    if (m != NULL) {
        m->some = true;
        m->done = !has_pages(i, m);
    }
    incident_changed(g, i);
}

static void try_again(struct global *g, struct page *p, struct out *out)
{
    node_pages(g)->counts.failed++;
    if (p->attempt.unanswered) {
        p->cause = "ambiguous_send";
        node_pages(g)->counts.possible_duplicates++;
    }
    if (p->incident->resolved)
        drop_page(g, p, "resolved", out);
    else
        heap_set(&node_pages(g)->next, &p->next, p->attempt.again_mono_ms);
}

static void go_on(struct global *g, struct page *p, enum attempt_state state, struct out *out)
{
    if (state == ATTEMPT_ACCEPTED)
        accepted(g, p, out);
    else if (state == ATTEMPT_REFUSED)
        give_up(g, p, "permanent failure", out);
    else if (state == ATTEMPT_FAILED && escalate_is_long_over(g, p->incident) &&
             !is_responder_reason(p->reason))
        give_up(g, p, "policy ended", out);
    else if (state == ATTEMPT_FAILED)
        try_again(g, p, out);
}

/* When it may leave, as far as that is known; asked again when it has its slot. A first attempt
 * leaves after the claim's commit, so that a restart knows of the step; not through deferred_send,
 * as an ack, a resolve or the end of the term may come first. A commit that fails or takes too long
 * stops no page. */
static int64_t not_before(struct global *g, struct page *p, struct out *out)
{
    struct str winner;

    if (p->due_mono_ms > node_now(g).mono_ms)
        return p->due_mono_ms;
    if (p->incident->claim < CLAIM_TAKEN_OVER &&
        escalate_pager(g, p->incident, &winner) == PAGER_OTHER &&
        !global_node_gone(g, winner)) /* it sends, or has gone unseen */
        return node_now(g).mono_ms + OWED_WAIT_MS;
    if (!escalate_may_send(g, p->incident))
        return node_now(g).mono_ms + DUTY_RECHECK_MS;
    if (p->txn != 0)
        return node_now(g).mono_ms;
    p->txn = max_i64(1, (int64_t)global_txn(g, out));
    if (node_context(g)->failing || deferred_stored_txn(node_context(g)->deferred) >= p->txn)
        return node_now(g).mono_ms;
    p->waiting = true;
    TAILQ_INSERT_TAIL(&node_pages(g)->waiting, p, waiting_link);
    return node_now(g).mono_ms + COMMIT_WAIT_MS;
}

/* Finds the entry of the receiver that it is for. A new configuration may have mended that: what is
 * tried again goes by it. False: the receiver has other integrations, or none. */
static bool bind(struct global *g, struct page *p, struct arena *a)
{
    const struct receiver *old = target_receiver(p->config, str_from(p->target), NULL);
    const struct receiver *new = old;
    const struct receiver_integration *to;

    if (p->config != node_config(g)) {
        new = target_receiver(node_config(g), str_from(p->target), NULL);
        if (new == NULL || new->n != old->n ||
            new->v[p->integration].integration != old->v[p->integration].integration)
            return false;
        global_retire(g, p->config);
        p->config = global_config_ref(node_config(g));
    }
    to = &new->v[p->integration];
    if (p->attempt.to != to) {
        free(p->entry);
        p->entry = xstrdup(entry_name(p->target, to, a).p);
        p->attempt.entry = str_from(p->entry);
        p->attempt.to = to;
    }
    return true;
}

/* Whatever it has waited for is over, or the time to look again has come: so all of it is asked
 * again, in the order of the states in pages.h. */
static bool may_leave(struct global *g, struct page *p, struct out *out)
{
    int64_t at;

    if (!wanted(g, p->incident, p->reason)) {
        drop_page(g, p, incident_acked(p->incident) ? "acked" : "no longer due", out);
        return false;
    }
    at = not_before(g, p, out);
    if (at > node_now(g).mono_ms) {
        (void)attempt_stop(&node_pages(g)->attempts, &p->attempt, out);
        heap_set(&node_pages(g)->next, &p->next, at);
        return false;
    }
    if (!bind(g, p, out_arena(out))) {
        incident_changed(g, p->incident); /* what it has is paged instead */
        drop_page(g, p, "another receiver", out);
        return false;
    }
    return true;
}

/* Sends it once it has a slot. What it says is written for each attempt: more alerts may fire by
 * now, and the configuration may have mended what failed. */
static void try_send(struct global *g, struct page *p, struct out *out)
{
    struct attempts *m = &node_pages(g)->attempts;
    bool first = p->attempt.tries == 0;
    enum attempt_state state;

    if (!may_leave(g, p, out))
        return;
    if (incident_is_unreachable(g, p->incident))
        p->cause = SITE_SILENT_CAUSE;
    p->attempt.repeats = p->incident->page_accepted;
    if (!attempt_ask(m, &p->attempt, node_now(g)))
        return;
    if (p->call.arena == NULL)
        p->call.arena = arena_new(0);
    arena_reset(p->call.arena);
    p->env = (struct integration_env){.templates = p->config->templates,
                                      .zones = node_context(g)->zones,
                                      .host = str_from(node_context(g)->host),
                                      .aws = node_context(g)->aws};
    p->call.env = &p->env;
    p->call.config = p->attempt.to->config;
    p->call.notice = page_notice(g, p, p->call.arena);
    state = attempt_begin(m, &p->attempt, node_now(g), out);
    if (state == ATTEMPT_UNDER_WAY || state == ATTEMPT_ACCEPTED) {
        node_pages(g)->counts.possible_duplicates += first && p->cause[0] != '\0';
        node_pages(g)->counts.sent++;
        tell(out, LEDGER_PAGE_SENT, p, p->cause);
    }
    go_on(g, p, state, out);
}

/* The stop does not wait for them any longer: whoever pages next says that they may have arrived.
 */
static void hand_over(struct global *g)
{
    for (struct attempt *a = node_pages(g)->attempts.by_send; a != NULL; a = a->hh.next) {
        const struct page *p = CONTAINER_OF(a, struct page, attempt);
        struct mark *m = mark_find(p->incident, str_from(p->target), str_from(p->reason));

        if (m == NULL || m->unsure)
            continue;
        m->unsure = true;
        incident_changed(g, p->incident);
    }
}

int64_t pages_tick(struct global *g, struct out *out)
{
    struct pages *t = node_pages(g);
    struct heap_node *n;
    struct attempt *a;
    struct page *p;

    if (t->config != node_config(g) || t->attempts.files != node_context(g)->files) {
        slots_forget(&t->attempts.slots); /* what receivers answered before may be mended */
        t->config = node_config(g);
        t->attempts.files = node_context(g)->files;
    }
    if (node_context(g)->answers_over)
        hand_over(g);
    attempts_tick(&t->attempts, node_now(g), out);
    while ((p = TAILQ_FIRST(&t->waiting)) != NULL &&
           (node_context(g)->failing || deferred_stored_txn(node_context(g)->deferred) >= p->txn)) {
        stop_waiting(t, p);
        heap_set(&t->next, &p->next, node_now(g).mono_ms);
    }
    while ((n = heap_first(&t->next)) != NULL && n->at_ms <= node_now(g).mono_ms) {
        heap_remove(&t->next, n);
        p = CONTAINER_OF(n, struct page, next);
        stop_waiting(t, p);
        try_send(g, p, out);
    }
    while ((a = attempts_next(&t->attempts, node_now(g))) != NULL)
        try_send(g, CONTAINER_OF(a, struct page, attempt), out);
    return min_i64(heap_next_ms(&t->next), attempts_next_ms(&t->attempts));
}

/* ---- the answer ---- */

bool pages_on_delivered(struct global *g, const struct engine_delivery *d, struct out *out)
{
    struct attempt *a;
    enum attempt_state state =
        attempts_delivered(&node_pages(g)->attempts, d, &a, node_now(g), out);

    if (node_pages(g)->n > STORM_PAGES)
        out_let_rows_wait(out, STORM_WAIT_MS);
    if (state == ATTEMPT_UNKNOWN)
        return false;
    go_on(g, CONTAINER_OF(a, struct page, attempt), state, out);
    return true;
}

void page_make_due(struct global *g, struct page *p)
{
    p->due_mono_ms = node_now(g).mono_ms;
    heap_set(&node_pages(g)->next, &p->next, node_now(g).mono_ms);
}

bool pages_in_flight(const struct global *g)
{
    return node_pages(g)->attempts.by_send != NULL;
}

bool pages_reach_nobody(const struct global *g)
{
    return slots_reach_nobody(&node_pages(g)->attempts.slots);
}

void pages_metrics(const struct global *g, struct metrics *m)
{
    metrics_gauge(m, "tocsin_global_pages_under_way", "Pages not accepted yet.",
                  (int64_t)node_pages(g)->n);
    metrics_counter(m, "tocsin_global_page_attempts_total", "Pages sent, retries included.",
                    node_pages(g)->counts.sent);
    metrics_counter(m, "tocsin_global_pages_total", "Pages accepted by a receiver.",
                    node_pages(g)->counts.accepted);
    metrics_counter(m, "tocsin_global_page_failures_total", "Attempts that failed.",
                    node_pages(g)->counts.failed);
    metrics_counter(
        m, "tocsin_global_pages_given_up_total",
        "Pages refused finally, or not accepted long after a policy that stops had ended.",
        node_pages(g)->counts.given_up);
    metrics_counter(m, "tocsin_global_possible_duplicates_total",
                    "Pages that may have been sent before.",
                    node_pages(g)->counts.possible_duplicates);
    attempts_metrics(&node_pages(g)->attempts, m);
}
