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
    VEC_EACH (next, const struct contact, c) {
        if (page->reason.kind == REASON_SHIFT_CHANGE && step_page_is_untried(page) && page->own &&
            str_eq_c(c->target, page->target) &&
            page->due_mono_ms == (c->after_ms > 0 ? in->now_ms + c->after_ms : 0))
            return true;
    }
    return false;
}

/* Users' notification rules continue in the next step, and so do pages that may never have been
 * tried. */
static const bool *carried_pages(const struct decide_input *in, const struct contacts *next,
                                 struct new_facts *ret)
{
    const struct step_pages *step_pages = &in->facts->step_pages;
    bool *carried = ARENA_ARRAY(new_facts_arena(ret), bool, step_pages->n + 1);

    VEC_EACH (step_pages, const struct step_page, page)
        carried[page - step_pages->v] =
            step_page_is_pending(page) && !step_page_is_requested(page) &&
            !is_repeated(in, page, next) &&
            (!page->own || target_is(in, page->target, TARGET_IS_PERSONAL) ||
             target_is(in, page->target, TARGET_GETS_DIGESTS));
    return carried;
}

static struct step_fact step_for(const struct decide_input *in, const struct next_step *next)
{
    const struct incident_facts *f = in->facts;
    const struct decide_policy *p = &in->policies[next->at.phase];
    bool begins_round = f->shared.at.step < 0 || next->at.phase != f->shared.at.phase ||
                        next->at.round != f->shared.at.round;
    struct step_fact ret = {
        .at = next->at,
        .is_low_urgency = in->urgency.is_low,
        .is_last_silent_round = in->sites.are_unreachable && p->is_root && !next->at.to_acker &&
                                (begins_round || f->shared.last_silent_round),
        .is_spaced = next->cause == CAUSE_UNNAMED_FIRING || next->cause == CAUSE_UNCOVERED_FIRING};

    ret.at.first_paging_step = 1 + p->waits;
    if (follows_team_change(f, &next->at) && !next->at.to_assignee)
        ret.at.step = first_step_of_new_team(in);
    return ret;
}

/* M4: a `wait` step gives an alert time to resolve. It counts as an empty step after a
 * reassignment, and for an alarm or a manual incident. */
static bool waits(const struct decide_input *in, const struct position *at,
                  const struct reason *reason)
{
    return !at->to_acker && at->step == 0 && in->policies[at->phase].waits &&
           reason->kind != REASON_OWNER && !in->is_alarm;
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

    VEC_EACH (&f->step_pages, const struct step_page, page) {
        if (d != NULL && request_has_page(d, &page->reason) && step_page_is_untried(page) &&
            !step_page_is_delayed(page))
            return true;
    }
    return d != NULL && !cause_interrupts(cause);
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

    if (step.at.to_assignee && request_pages_assignee(f, next->cause))
        all.n = 0;
    else if (all.n == 0 && !waits(in, &step.at, &reason))
        step.empty_steps = f->shared.empty_steps + 1;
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
    struct contacts all CLEARED_CONTACTS = no_contacts(in);

    if (decide(in).unnamed_page_ms > in->now_ms)
        return;
    add_recipients(in, (struct addressee){.kind = TO_ASSIGNEE}, &all);
    if (all.n == 0)
        add_first_paging_step(in, &all);
    (void)add_fact(ret, FACT_SPACED_PAGE);
    VEC_EACH (&all, const struct contact, c) {
        if (!is_under_way(in, c))
            add_contact(ret, c, &reason)->is_delayed = true;
    }
}

/* ---- incidents that grow ---- */

/* Pages the current recipients again, without their delayed rules. `again` is the reason for a
 * target that already has such a page in this step. */
static void page_again(const struct decide_input *in, struct reason again, struct new_facts *ret)
{
    const struct reason reason = reason_of(again.kind);
    struct contacts all CLEARED_CONTACTS = no_contacts(in);
    struct position at = in->facts->shared.at;

    if (run_assignment(in->facts) != NULL && in->has_assignee)
        at.to_acker = at.to_assignee = true;
    else if (at.to_acker && !at.to_assignee && !answers_exist(&in->facts->shared))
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
