/* Derives the delivery status of the current step from the outcomes of its pages. */
#include "common/core/escalation/decide/rules.h"

#include "common/base/vec.h"

/* ---- the first attempt (R9) ---- */

/* Returns whether the page was due when its step or request began, and was not skipped. */
static bool begins_step(const struct step_page *page)
{
    return !reason_is_growth(&page->reason) && !step_page_is_delayed(page) &&
           (!page->failed || page->tried_after_ms > 0);
}

bool run_step_is_untried(const struct incident_facts *f)
{
    bool any = false;

    VEC_EACH (&f->step_pages, const struct step_page, page) {
        if (step_page_is_requested(page) || !begins_step(page))
            continue;
        if (!step_page_is_untried(page) || !page->own)
            return false;
        any = true;
    }
    return any;
}

static bool is_for_assignee(const struct incident_facts *f, const struct step_page *page)
{
    const struct incident_action *request = request_of_page(f, &page->reason);

    return request != NULL && action_is(request, ACTION_REASSIGNED);
}

/* A page whose attempts are not known counts as tried, unless it may be waiting for a digest. */
static int64_t tried_after_ms(const struct decide_input *in, const struct step_page *page)
{
    if (page->tried_after_ms > 1)
        return page->tried_after_ms - (step_page_is_requested(page) ? in->request_offset_ms : 0);
    if (!step_page_is_untried(page))
        return 0;
    if (!page->own && !target_is(in, page->target, TARGET_GETS_DIGESTS))
        return 0;
    return in->now_ms - in->step_began_ms;
}

int64_t first_try_ms(const struct decide_input *in, bool of_assignee, int64_t from_ms)
{
    int64_t last_ms = INT64_MIN, successor_ms = INT64_MAX;

    VEC_EACH (&in->facts->step_pages, const struct step_page, page) {
        if (!begins_step(page))
            continue;
        if (step_page_is_requested(page) && !(of_assignee && is_for_assignee(in->facts, page)))
            continue;
        if (page->reason.kind == REASON_SHIFT_CHANGE)
            successor_ms = min_i64(successor_ms, tried_after_ms(in, page));
        else
            last_ms = max_i64(last_ms, tried_after_ms(in, page));
    }
    /* A successor's page counts only if it has replaced all pages of the step. */
    if (last_ms == INT64_MIN && successor_ms != INT64_MAX)
        last_ms = successor_ms;
    /* No page can be sent while the incident is resolved. */
    return clamp_i64(last_ms, from_ms,
                     max_i64(from_ms, in->firings.reopened_ms - in->step_began_ms) +
                         FIRST_TRY_MAX_MS);
}

int64_t decide_first_try_ms(const struct decide_input *in)
{
    return first_try_ms(in, true, 0);
}

/* ---- who has been reached ---- */

static bool target_awaits_page(const struct incident_facts *f, struct str target)
{
    VEC_EACH (&f->step_pages, const struct step_page, page) {
        if (step_page_is_pending(page) && str_eq_c(target, page->target))
            return true;
    }
    return false;
}

static bool has_left(const struct decide_input *in, const char *target)
{
    return target_is(in, target, TARGET_IS_PERSONAL) && !decide_policy_includes(in, target);
}

bool step_page_is_outdated(const struct decide_input *in, const struct step_page *page)
{
    return page->done && !step_page_is_requested(page) && has_left(in, page->target);
}

/* Returns whether the page is a reason to give the current step its full delay. */
static bool may_reach_someone(const struct decide_input *in, const struct step_page *page)
{
    /* The page belongs to a request or to an earlier step. */
    if (step_page_is_requested(page) || step_page_precedes_step(in->facts, page))
        return false;
    if (step_page_reached_nobody(in->facts, page) || step_page_is_outdated(in, page))
        return false;
    if (page->done || is_due(in, page))
        return true;
    /* Of the pages that are not due yet, only a redial and a user's first rule count. */
    if (page->reason.is_redial)
        return true;
    return page->reason.reminder == 0 && target_is(in, page->target, TARGET_IS_FIRST_RULE);
}

static bool step_has_failed(const struct decide_input *in)
{
    bool any = false;

    VEC_EACH (&in->facts->step_pages, const struct step_page, page)
        any |= !step_page_is_requested(page) && step_page_reached_nobody(in->facts, page);
    VEC_EACH (&in->facts->step_pages, const struct step_page, page)
        any = any && !may_reach_someone(in, page);
    return any;
}

/* Works like deliveries_round_reached, but ignores outdated deliveries. */
static bool round_is_still_reached(const struct decide_input *in)
{
    const struct incident_facts *f = in->facts;

    VEC_EACH (&f->deliveries, const struct delivery, d) {
        if (!d->accepted || d->failed)
            continue;
        /* The recipient has since been notified that the incident is resolved. */
        if (d->outdated)
            continue;
        /* Only the policy's own pages in this round count. */
        if (!delivery_is_in_round(f, d) || d->reason.kind == REASON_REQUEST)
            continue;
        if (!has_left(in, d->target))
            return true;
    }
    if (!round_has_flag(f, f->deliveries.reached))
        return false;
    /* The flag does not say who was reached, so any recipient who could have set it counts. */
    VEC_EACH (&f->notified, const struct notified_receiver, r) {
        if (r->accepted && !target_is(in, r->name, TARGET_REPORTS_DELIVERY) &&
            !has_left(in, r->name))
            return true;
    }
    return false;
}

/* Returns whether the step's schedules had no one on call, and its other targets, such as a chat or
 * a mailbox, cannot wake anyone. */
static bool woke_no_one(const struct decide_input *in)
{
    const struct position *at = &in->facts->shared.at;
    struct contacts all CLEARED_CONTACTS = {.rules = CONTACTS_ALL};
    bool any = false;

    VEC_EACH (&in->facts->step_pages, const struct step_page, page) {
        if (step_page_is_requested(page))
            continue;
        if (target_is(in, page->target, TARGET_WAKES) ||
            target_is(in, page->target, TARGET_IS_PERSONAL) ||
            !target_is(in, page->target, TARGET_EXISTS))
            return false;
        any = true;
    }
    if (any && !at->to_acker && step_index(in, at) < in->policies[at->phase].steps_n)
        add_position(in, at, &all);
    return all.shifts.n > 0;
}

/* Returns whether the position before the policy exists only for added responders, or its user has
 * gone off call. */
static bool is_abandoned(const struct decide_input *in)
{
    const struct incident_facts *f = in->facts;

    if (!position_pages_acker(&f->shared.at))
        return false;
    /* The answer ended just as this run began. */
    if (f->shared.at.run > 0 && f->shared.acks.n > 0 && !answers_exist(&f->shared))
        return true;
    VEC_EACH (&f->step_pages, const struct step_page, page) {
        if (!step_page_is_requested(page) && user_may_go_first(in, target_user(page->target)))
            return false;
    }
    return f->shared.acks.n > 0 ? !is_answered(in) : !in->has_assignee;
}

/* A user who has escalated knows of the incident, even if that has canceled their pages. */
static bool step_reached_no_one(const struct decide_input *in, int step)
{
    const struct incident_facts *f = in->facts;
    struct contacts all CLEARED_CONTACTS = {.rules = CONTACTS_ALL};
    bool was_taken = false;

    add_step(in, f->shared.at.phase, step, &all);
    VEC_EACH (&all, const struct contact, c) {
        if (deliveries_target_reached(f, c->target) || target_awaits_page(f, c->target) ||
            has_escalated(f, c->user))
            return false;
        was_taken |= notified_find(&f->notified, c->target) != NULL;
    }
    return was_taken;
}

static uint64_t unreached_steps(const struct decide_input *in)
{
    const struct decide_policy *p = &in->policies[in->facts->shared.at.phase];
    uint64_t steps = 0;

    for (int step = 0; p->stops && step < p->steps_n; step++)
        steps |= (uint64_t)step_reached_no_one(in, step) << step;
    return steps;
}

struct decide_outcome outcome_of(const struct decide_input *in)
{
    const struct incident_facts *f = in->facts;
    struct decide_outcome ret = {.began_ms = in->step_began_ms};

    if (f->shared.at.step < 0)
        return ret;
    ret.first_try_ms = first_try_ms(in, f->shared.at.to_assignee, 0);
    ret.failed = step_has_failed(in);
    ret.woke_no_one = woke_no_one(in);
    ret.is_abandoned = is_abandoned(in);
    ret.is_untried = run_step_is_untried(f);
    VEC_EACH (&f->step_pages, const struct step_page, page)
        ret.has_pages_left |= step_page_is_pending(page) && !step_page_is_requested(page);
    /* An outdated delivery counts until the step fails, so that its replacement can arrive. */
    if (in->policies[f->shared.at.phase].stops)
        ret.round_reached = f->shared.empty_steps > 0 || ret.failed ? round_is_still_reached(in)
                                                                    : deliveries_round_reached(f);
    /* M4: failed retries do not undo the pages that arrived before them. */
    ret.round_reached |= f->shared.at.is_retry && deliveries_run_reached(f);
    ret.unreached_steps = unreached_steps(in);
    ret.run_reached = in->urgency.is_low && deliveries_run_reached(f);
    return ret;
}
