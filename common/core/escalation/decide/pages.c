/* The rules for the pages of a step. */
#include "common/core/escalation/decide/rules.h"

#include "common/base/vec.h"

/* R7: the pages of an open request are owed even if the policy may not page. */
bool decide_owes_page(const struct incident_facts *f, const struct reason *reason, bool is_held)
{
    if (f->resolved || f->shared.at.step < 0)
        return false;
    if (is_held || answers_stop_run(&f->shared) || restart_is_pending(&f->shared))
        return request_of_page(f, reason) != NULL;
    return !request_is_done(f, reason);
}

/* ---- taking a step ---- */

static struct reason reason_for(const struct decide_input *in, const struct next_step *next)
{
    static const enum reason_kind kinds[] = {[CAUSE_ANSWER_ENDED] = REASON_ACK_ENDED,
                                             [CAUSE_UNNAMED_FIRING] = REASON_STEP,
                                             [CAUSE_ASSIGNEE_REMOVED] = REASON_SHIFT_CHANGE,
                                             [CAUSE_URGENCY] = REASON_URGENCY,
                                             [CAUSE_SUPPORT_HOURS] = REASON_SUPPORT_HOURS,
                                             [CAUSE_FIRED_AGAIN] = REASON_FIRED_AGAIN,
                                             [CAUSE_FIRING_IN_PAUSE] = REASON_STEP,
                                             [CAUSE_LONG_PAUSE] = REASON_SUPPRESSION_ENDED,
                                             [CAUSE_REPORTED_RESOLVED] = REASON_FIRED_AGAIN,
                                             [CAUSE_UNTRIED] = REASON_STEP,
                                             [CAUSE_RESUMED] = REASON_SUPPRESSION_ENDED};
    const struct incident_facts *f = in->facts;
    bool is_later_run = f->shared.at.step < 0 && f->shared.at.run > 0;

    if (next->cause == CAUSE_FIRED_AGAIN && !decide_step_was_running(in, in->now_ms))
        return reason_of(REASON_REOPENED);
    if (kinds[next->cause] != REASON_UNKNOWN)
        return reason_of(kinds[next->cause]);
    if (next->cause == CAUSE_UNCOVERED_FIRING)
        return reason_with_number(REASON_NEW_ALERTS, f->shared.new_alerts.rounds + 1);
    if (next->at.is_escalated)
        return reason_of(REASON_STEP);
    /* The step after the acknowledger's page has the same reason. */
    if (f->shared.at.to_acker && f->shared.new_alerts.rounds > 0 &&
        (!f->shared.at.to_assignee || answers_exist(&f->shared)))
        return reason_with_number(REASON_NEW_ALERTS, f->shared.new_alerts.rounds);
    if (follows_team_change(f, &next->at) ||
        (is_later_run && f->shared.owner.run == f->shared.at.run))
        return reason_of(REASON_OWNER);
    return reason_of(is_later_run ? REASON_REOPENED : REASON_STEP);
}

/* Returns whether the step's own page would repeat this unsent page to a successor. */
static bool is_repeated(const struct decide_input *in, const struct step_page *page,
                        const struct contacts *next)
{
    if (page->reason.kind != REASON_SHIFT_CHANGE)
        return false;
    /* Only the process that has recorded a page can be sure that it is unsent. */
    if (!step_page_is_untried(page) || !page->own)
        return false;
    VEC_EACH (next, const struct contact, c) {
        int64_t due_ms = c->after_ms > 0 ? in->now_ms + c->after_ms : 0;

        if (str_eq_c(c->target, page->target) && page->due_mono_ms == due_ms)
            return true;
    }
    return false;
}

/* Returns whether a page of the policy stays owed when the step with the recipients `next` begins.
 */
static bool is_carried(const struct decide_input *in, const struct step_page *page,
                       const struct contacts *next)
{
    if (!step_page_is_pending(page))
        return false;
    /* A request keeps its own pages for as long as it is open. */
    if (step_page_is_requested(page))
        return false;
    if (is_repeated(in, page, next))
        return false;
    /* Another process has recorded the page, and may never have tried it. */
    if (!page->own)
        return true;
    /* A user's notification rules continue in the next step. */
    if (target_is(in, page->target, TARGET_IS_PERSONAL))
        return true;
    /* The page may still be waiting for a digest. */
    return target_is(in, page->target, TARGET_GETS_DIGESTS);
}

static const bool *carried_pages(const struct decide_input *in, const struct contacts *next,
                                 struct new_facts *ret)
{
    const struct step_pages *pages = &in->facts->step_pages;
    bool *carried = ARENA_ARRAY(new_facts_arena(ret), bool, pages->n + 1);

    for (size_t n = 0; n < pages->n; n++)
        carried[n] = is_carried(in, &pages->v[n], next);
    return carried;
}

/* R1: returns whether the step is in the one round that the root team gets for stale alerts. */
static bool is_in_last_silent_round(const struct decide_input *in, const struct position *next)
{
    const struct position *at = &in->facts->shared.at;

    if (!in->sites.are_unreachable)
        return false;
    /* The step is not part of the root team's policy. */
    if (!in->policies[next->phase].is_root || next->to_acker)
        return false;
    if (in->facts->shared.last_silent_round)
        return true;
    /* The round must be complete, so it counts only from its first step. */
    return at->step < 0 || next->phase != at->phase || next->round != at->round;
}

static struct step_fact step_for(const struct decide_input *in, const struct next_step *next)
{
    const struct incident_facts *f = in->facts;
    const struct decide_policy *p = &in->policies[next->at.phase];
    struct step_fact ret = {.at = next->at,
                            .is_low_urgency = in->urgency.is_low,
                            .is_last_silent_round = is_in_last_silent_round(in, &next->at),
                            .is_spaced = next->cause == CAUSE_UNNAMED_FIRING ||
                                         next->cause == CAUSE_UNCOVERED_FIRING};

    ret.at.first_paging_step = 1 + p->waits;
    if (follows_team_change(f, &next->at) && !next->at.to_assignee)
        ret.at.step = first_step_of_new_team(in);
    return ret;
}

/* M4: returns whether the step pages no one on purpose, to give an alert time to resolve. */
static bool waits(const struct decide_input *in, const struct position *at,
                  const struct reason *reason)
{
    if (!in->policies[at->phase].waits)
        return false;
    /* Only the policy's first step can be a `wait` step. */
    if (at->to_acker || at->step != 0)
        return false;
    /* After a reassignment, and for an alarm or a manual incident, it counts as an empty step. */
    return reason->kind != REASON_OWNER && !in->is_alarm;
}

static bool is_escalating(const struct decide_input *in, struct str user)
{
    const struct decide_request r = request_of(in);

    return r.kind == REQUEST_ESCALATION && user.n > 0 && str_eq_c(user, r.by);
}

/* M2: without these pages, only a later step would ever learn of the firings. */
void decide_add_first_recipients(const struct decide_input *in, const struct next_step *next,
                                 struct contacts *ret)
{
    const struct reason reason = reason_of(REASON_STEP);
    const struct position *at = &in->facts->shared.at;
    struct contacts first CLEARED_CONTACTS = {.n = 0};
    size_t own_n = ret->n;

    if (!in->firings.only_unnamed.is_set || next->at.run != at->run ||
        waits(in, &next->at, &reason))
        return;
    first = decide_first_recipients(in);
    if (ret->strings == NULL)
        ret->strings = arena_new(0);
    VEC_EACH (&first, struct contact, c) {
        const struct contacts own = {.v = ret->v, .n = own_n};

        c->target = arena_str(ret->strings, c->target);
        c->user = arena_str(ret->strings, c->user);
        if (contacts_have_user(&own, c->user) || contacts_have(&own, c->target.p))
            continue;
        /* M4: a request to escalate does not page its author. */
        if (is_escalating(in, c->user))
            continue;
        *VEC_PUSH(ret) = *c;
    }
}

static void add_extent(struct new_facts *l, unsigned severity, uint64_t sites)
{
    struct new_fact *fact = add_fact(l, FACT_EXTENT);

    fact->extent.severity = severity;
    fact->extent.sites = sites;
}

/* A request pages the assignee for its own run, and for a later run if its page has not left yet.
 */
static bool request_pages_assignee(const struct incident_facts *f, enum step_cause cause)
{
    const struct incident_action *d = run_assignment(f);

    if (d == NULL)
        return false;
    VEC_EACH (&f->step_pages, const struct step_page, page) {
        if (request_has_page(d, &page->reason) && step_page_is_untried(page) &&
            !step_page_is_delayed(page))
            return true;
    }
    return !cause_interrupts(cause);
}

static void finish_step(const struct decide_input *in, enum step_cause cause, struct new_facts *ret)
{
    const struct incident_facts *f = in->facts;

    for (size_t n = 0; n < f->paged.n; n++) {
        if (believes_resolved(in, f->paged.v[n]) && in->lookups->is_confirmed(in->of))
            add_indexed(ret, FACT_SENT_PAGE_REOPENED, n);
    }
    /* An interruption cancels all pending pages, so their recipients do not count as paged. */
    VEC_EACH (&f->step_pages, const struct step_page, page) {
        if (cause_interrupts(cause) && step_page_is_pending(page) && !step_page_is_requested(page))
            change_page(ret, FACT_PAGE_CANCELED, page)->leaves_run = true;
    }
}

struct new_facts decide_step(const struct decide_input *in, const struct next_step *next)
{
    const struct incident_facts *f = in->facts;
    const struct reason reason = reason_for(in, next);
    struct new_facts ret = {.rule = RULE_STEP};
    struct step_fact step = step_for(in, next);
    struct contacts all CLEARED_CONTACTS = decide_recipients(in, &step.at);
    size_t own_n;

    REQUIRE(in->violations, next->exists);
    if (step.at.to_assignee && request_pages_assignee(f, next->cause))
        all.n = 0;
    else if (all.n == 0 && !waits(in, &step.at, &reason))
        step.empty_steps = f->shared.empty_steps + 1;
    own_n = all.n;
    decide_add_first_recipients(in, next, &all);
    if (step.at.run == f->shared.at.run && next->cause != CAUSE_ANSWER_ENDED &&
        !cause_interrupts(next->cause))
        step.carried = carried_pages(in, &all, &ret);
    finish_step(in, next->cause, &ret);
    add_fact(&ret, FACT_STEP)->step = step;
    if (step.at.is_escalated)
        skip_recipients(in, &step.at, &ret);
    add_extent(&ret, in->lookups->severity(in->of, f->shared.severity_paged), in->sites.affected);
    VEC_EACH (&all, const struct contact, c) {
        struct page_fact *page = add_contact(&ret, c, &reason);

        /* R9: only the step's own pages start its delay. */
        page->is_delayed |= (size_t)(c - all.v) >= own_n;
        /* R8: the new team does not page the targets that the run has already reached. */
        if (follows_team_change(f, &step.at) && notified_find(&f->notified, c->target) != NULL) {
            page->done = deliveries_target_reached(f, c->target);
            page->maybe_sent = !page->done;
        }
    }
    return ret;
}

/* ---- firings that no page has named ---- */

/* Returns whether a pending page uses the same contact method at least as soon. */
static bool is_under_way(const struct decide_input *in, const struct contact *c)
{
    VEC_EACH (&in->facts->step_pages, const struct step_page, page) {
        if (step_page_is_pending(page) && str_eq_c(c->target, page->target) &&
            page->due_mono_ms <= in->now_ms + c->after_ms)
            return true;
    }
    return false;
}

/* M2: the run keeps its place. The number in the reason gives these pages their own keys. */
void rule_unnamed_firings(const struct decide_input *in, struct new_facts *ret)
{
    const struct reason reason =
        reason_with_number(REASON_STEP, in->facts->shared.new_alerts.rounds + 1);
    struct contacts all CLEARED_CONTACTS = decide_first_recipients(in);

    if (decide(in).unnamed_page_ms > in->now_ms)
        return;
    (void)add_fact(ret, FACT_SPACED_PAGE);
    VEC_EACH (&all, const struct contact, c) {
        if (!is_under_way(in, c))
            add_contact(ret, c, &reason)->is_delayed = true;
    }
}

struct contacts decide_next_recipients(const struct decide_input *in, const struct decision *d)
{
    struct contacts ret;

    if (d->unnamed_page_ms != NOT_DUE)
        return decide_first_recipients(in);
    ret = decide_recipients(in, &d->next.at);
    decide_add_first_recipients(in, &d->next, &ret);
    return ret;
}

/* ---- incidents that grow ---- */

/* Pages the current recipients again, without their delayed rules. `again` is the reason for a
 * target that already has such a page in this step. */
static void page_again(const struct decide_input *in, struct reason again, struct new_facts *ret)
{
    const struct reason reason = reason_of(again.kind);
    struct contacts all CLEARED_CONTACTS = no_contacts(in);
    struct position at = in->facts->shared.at;

    REQUIRE(in->violations, !in->facts->resolved);
    REQUIRE(in->violations, at.step >= 0);
    if (run_assignment(in->facts) != NULL && in->has_assignee)
        at.to_acker = at.to_assignee = true;
    else if (position_pages_acker(&at) && !answers_exist(&in->facts->shared))
        return; /* The first step is about to follow. */
    add_position(in, &at, &all);
    VEC_EACH (&all, const struct contact, c) {
        if (c->user.n > 0 && !run_knows_user(in, c->user) &&
            !requests_await_user(in->facts, c->user))
            (void)add_contact(ret, c, &reason);
        else if (c->after_ms == 0 && c->reminder == 0)
            (void)add_contact(ret, c, contact_has_step_page(in, c, &reason) ? &again : &reason);
    }
}

/* R10: a higher severity pages again. */
void rule_severity(const struct decide_input *in, struct new_facts *ret)
{
    unsigned severity;

    if (is_answered(in) || is_interrupted(in))
        return;
    severity = in->lookups->severity(in->of, in->facts->shared.severity_paged);
    if (severity == in->facts->shared.severity_paged)
        return;
    add_extent(ret, severity, 0);
    page_again(in, reason_with_detail(REASON_SEVERITY, in->lookups->severity_name(severity)), ret);
}

void rule_threshold(const struct decide_input *in, struct new_facts *ret)
{
    const struct decide_sites *s = &in->sites;
    bool has_crossed = false;

    for (size_t n = 0; n < s->thresholds_n; n++)
        has_crossed |=
            s->thresholds[n] > in->facts->shared.sites_paged && s->affected >= s->thresholds[n];
    if (!has_crossed || is_answered(in) || is_interrupted(in))
        return;
    add_extent(ret, 0, s->affected);
    page_again(in, reason_with_number(REASON_THRESHOLD, (unsigned)s->affected), ret);
}
