/* R8: if the people behind a step or a request change, their successors are paged. These rules
 * compare the recorded recipients with the current ones, so it does not matter whether a rotation,
 * an override or a reload has caused the change, or when.
 *
 * In this file, `request` is NULL for the pages of the policy. */
#include "common/core/escalation/decide/rules.h"

#include "common/base/vec.h"

/* Returns whether the people behind the policy's steps are expected to answer. Otherwise the next
 * step looks them up itself. */
static bool policy_awaits_answer(const struct decide_input *in)
{
    const struct incident_facts *f = in->facts;

    if (f->resolved || is_answered(in))
        return false;
    /* A new run is about to begin. */
    if (restart_is_pending(&f->shared))
        return false;
    /* An escalation or an assignment has replaced the current step. */
    if (actions_step_override(f) != NULL)
        return false;
    /* The step found no one on call, so the next step follows soon. */
    if (f->shared.empty_steps > 0)
        return false;
    /* An incident whose team was removed is about to move. */
    return !in->lacks_team;
}

/* ---- people who come on call ---- */

static bool has_come_on_call(const struct incident_facts *f, const struct contact *c)
{
    const struct shift_fact *known = shift_find(&f->shifts, c->schedule);

    return known != NULL && known->changes < SHIFT_CHANGES_MAX && !shift_has_user(known, c->user);
}

/* Returns the user's first page in this step or for this request that still counts, or NULL. */
static const struct step_page *current_page(const struct decide_input *in, struct str user,
                                            const struct incident_action *request)
{
    VEC_EACH (&in->facts->step_pages, const struct step_page, page) {
        if (page->failed || !str_eq(target_user(page->target), user))
            continue;
        if (request == NULL && step_page_is_requested(page))
            continue;
        if (request != NULL && !request_has_page(request, &page->reason))
            continue;
        if (!step_page_is_outdated(in, page))
            return page;
    }
    return NULL;
}

static void page_successor(const struct decide_input *in, const struct contact *c,
                           const struct incident_action *request, struct new_facts *ret)
{
    bool is_new = has_come_on_call(in->facts, c);
    const struct step_page *page;

    if (c->user.n == 0 || (!is_new && run_knows_user(in, c->user)))
        return;
    page = current_page(in, c->user, request);
    if (page == NULL) {
        const struct reason reason = request != NULL
                                         ? reason_with_number(REASON_REQUEST, request->n)
                                         : reason_of(REASON_SHIFT_CHANGE);

        (void)add_contact(ret, c, &reason);
        return;
    }
    if (!is_new || !page->done)
        return;
    /* A reminder or a redial does not begin a series of notification rules. */
    if (page->reason.reminder > 0 || page->reason.is_redial)
        return;
    /* The user has returned, so only their canceled notification rules start again. */
    if (!contact_has_step_page(in, c, &page->reason))
        add_contact(ret, c, &page->reason)->is_delayed = true;
}

static void record_shift(const struct incident_facts *f, const struct current_shift *now,
                         struct new_facts *ret)
{
    const struct shift_fact *known = shift_find(&f->shifts, now->schedule);
    struct new_fact *fact;

    if (known == NULL ? f->shifts.n >= SHIFTS_MAX
                      : known->changes >= SHIFT_CHANGES_MAX || str_eq_c(now->users, known->users))
        return;
    fact = add_fact(ret, FACT_SHIFT);
    fact->shift.schedule = now->schedule;
    fact->shift.users = arena_str(new_facts_arena(ret), now->users);
    fact->shift.changes = 0;
    if (known != NULL)
        fact->shift.changes = known->changes + 1;
}

static void page_successors(const struct decide_input *in, const struct incident_action *request,
                            struct new_facts *ret)
{
    struct contacts all CLEARED_CONTACTS =
        request != NULL ? decide_request_recipients(in, request) : no_contacts(in);

    if (request == NULL)
        add_steps_up_to(in, &in->facts->shared.at, &all);
    VEC_EACH (&all, const struct contact, c)
        page_successor(in, c, request, ret);
    VEC_EACH (&all.shifts, const struct current_shift, now)
        record_shift(in->facts, now, ret);
}

void rule_successors(const struct decide_input *in, struct new_facts *ret)
{
    if (policy_awaits_answer(in) && !in->facts->shared.at.to_acker && !is_interrupted(in))
        page_successors(in, NULL, ret);
    VEC_EACH (&in->facts->actions, const struct incident_action, d) {
        if (d->paged && request_waits(in->facts, d) && action_target(d) != NAMES_USER)
            page_successors(in, d, ret);
    }
}

/* ---- people who go off call ---- */

/* Returns whether the page's user is no longer among `ret`, which receives the possible recipients.
 */
static bool is_no_longer_named(const struct decide_input *in, const struct step_page *page,
                               struct contacts *ret)
{
    const struct incident_action *request = request_of_page(in->facts, &page->reason);
    struct str user = target_user(page->target);

    if (!step_page_is_pending(page) || user.n == 0)
        return false;
    /* The page's request is closed, or has not arrived yet. */
    if (step_page_is_requested(page) && request == NULL)
        return false;
    if (!step_page_is_requested(page) && !policy_awaits_answer(in))
        return false;
    if (request != NULL) {
        add_recipients(in, (struct addressee){.kind = TO_REQUEST, .request = request}, ret);
    } else {
        add_recipients(in, (struct addressee){.kind = TO_ASSIGNEE}, ret);
        add_policies(in, ret);
    }
    VEC_EACH (ret, const struct contact, c) {
        if (str_eq(c->user, user) || str_eq_c(c->target, page->target))
            return false;
    }
    return true;
}

/* A user who was not in a schedule keeps their pages until they have a successor. */
static bool is_off_call(const struct decide_input *in, const struct step_page *page)
{
    struct contacts all CLEARED_CONTACTS = {.rules = CONTACTS_ALL};

    if (!is_no_longer_named(in, page, &all))
        return false;
    VEC_EACH (&in->facts->step_pages, const struct step_page, other) {
        if (other->reason.kind == REASON_SHIFT_CHANGE && !step_page_is_requested(page))
            return true;
    }
    return all.shifts.n > 0;
}

void rule_off_call(const struct decide_input *in, struct new_facts *ret)
{
    VEC_EACH (&in->facts->step_pages, const struct step_page, page) {
        if (is_off_call(in, page))
            change_page(ret, FACT_PAGE_CANCELED, page)->leaves_run = true;
    }
}

/* ---- unsent pages whose recipient is gone ---- */

/* Pages the current recipients who have no such page. Returns whether there is a successor. */
static bool replace(const struct decide_input *in, const struct step_page *gone,
                    struct new_facts *ret)
{
    const struct incident_facts *f = in->facts;
    const struct incident_action *request = request_of_page(f, &gone->reason);
    const struct reason successor = reason_of(REASON_SHIFT_CHANGE);
    struct contacts all CLEARED_CONTACTS = request != NULL ? decide_request_recipients(in, request)
                                                           : decide_recipients(in, &f->shared.at);
    bool has_user = false;

    REQUIRE(in->violations, step_page_is_pending(gone));
    VEC_EACH (&all, const struct contact, c) {
        has_user |= c->user.n > 0;
        if (!contact_has_step_page(in, c, &gone->reason) &&
            !contact_has_step_page(in, c, &successor))
            add_contact(ret, c, &gone->reason)->maybe_sent = gone->maybe_sent;
    }
    return has_user || ret->n > 0;
}

static void cancel_rules_of(const struct decide_input *in, const struct step_page *first,
                            struct new_facts *ret)
{
    VEC_EACH (&in->facts->step_pages, const struct step_page, page) {
        /* R9: a page that was tried stays as a failed one, because it has started the delay. */
        bool has_begun_step = page->tried_after_ms > 0 && !step_page_is_delayed(page);

        if (step_page_is_pending(page) && !step_page_is_requested(page) &&
            str_eq(target_user(page->target), target_user(first->target)))
            change_page(ret, has_begun_step ? FACT_PAGE_FAILED : FACT_PAGE_CANCELED, page)
                ->leaves_run = true;
    }
}

void rule_replaced_recipient(const struct decide_input *in, struct new_facts *ret)
{
    /* The policy follows the person who is paged first, so that person needs no successor. */
    if (in->facts->shared.at.to_acker)
        return;
    VEC_EACH (&in->facts->step_pages, const struct step_page, page) {
        struct contacts all CLEARED_CONTACTS = {.rules = CONTACTS_ALL};

        /* Only the step's own immediate pages are replaced. */
        if (step_page_is_delayed(page) || step_page_is_requested(page))
            continue;
        if (page->reason.kind == REASON_SHIFT_CHANGE)
            continue;
        if (!is_no_longer_named(in, page, &all))
            continue;
        if ((!reason_is_growth(&page->reason) && replace(in, page, ret)) || is_off_call(in, page))
            cancel_rules_of(in, page, ret);
        if (ret->n > 0)
            return;
    }
}

/* A later notification rule is replaced by the user's corresponding new rule, and keeps its time.
 */
static void replace_rule(const struct decide_input *in, const struct step_page *gone,
                         struct new_facts *ret)
{
    struct contacts rules CLEARED_CONTACTS = no_contacts(in);
    const struct contact *found = NULL;

    REQUIRE(in->violations, step_page_is_delayed(gone));
    add_recipients(in, (struct addressee){.kind = TO_USER, .user = target_user(gone->target)},
                   &rules);
    VEC_EACH (&rules, const struct contact, c) {
        if (c->reminder != gone->reason.reminder)
            continue;
        /* The rule is not new, because this step or an earlier one has used it. */
        if (contact_has_step_page(in, c, &gone->reason))
            continue;
        if (c->reminder == 0 && notified_find(&in->facts->notified, c->target) != NULL)
            continue;
        /* An immediate rule is used only if there is no later one. */
        if (found == NULL || found->after_ms == 0)
            found = c;
    }
    if (found != NULL)
        add_page(ret, found->target, gone->reason)->is_delayed = true;
}

void rule_removed_receiver(const struct decide_input *in, struct new_facts *ret)
{
    VEC_EACH (&in->facts->step_pages, const struct step_page, page) {
        if (!step_page_is_pending(page))
            continue;
        /* Until the page is due, another reload may bring the receiver back. */
        if (!is_due(in, page))
            continue;
        if (target_is(in, page->target, TARGET_EXISTS))
            continue;
        if (!decide_owes_page(in->facts, &page->reason,
                              in->firings.is_suppressed || is_interrupted(in)))
            continue;
        (void)change_page(ret, FACT_PAGE_FAILED, page);
        if (step_page_is_delayed(page) && target_user(page->target).n > 0)
            replace_rule(in, page, ret);
        else
            (void)replace(in, page, ret);
        return;
    }
}
