/* The rules for the requests to escalate, to reassign and to add a responder (R7). */
#include "common/core/escalation/decide/rules.h"

#include "common/base/vec.h"

/* ---- the effect on the next step ---- */

/* Returns the unanswered request that was made during the current step, or NULL. */
static const struct incident_action *open_override(const struct incident_facts *f)
{
    const struct incident_action *d = actions_step_override(f);

    return d != NULL && action_is_open(f, d) ? d : NULL;
}

/* Returns whether a request from before the current step still makes the run wait for its assignee.
 */
static bool still_awaits_assignee(const struct incident_facts *f, const struct incident_action *d)
{
    /* After the assignment of an older release, the run has continued. */
    if (!d->begins_run)
        return false;
    if (!request_waits(f, d))
        return false;
    /* The request is not for the current holder. */
    if (strcmp(d->name, f->shared.owner.user) != 0)
        return false;
    /* The paging node may have taken a step before the request reached it. */
    if (d->at.run == f->shared.at.run)
        return true;
    /* The assignee's own run is the next one. */
    return d->at.run + 1 == f->shared.at.run && f->shared.at.to_assignee;
}

const struct incident_action *run_assignment(const struct incident_facts *f)
{
    const struct incident_action *d = open_override(f);

    if (d == NULL) {
        d = actions_last_request(f);
        if (d == NULL || !still_awaits_assignee(f, d))
            return NULL;
    }
    return action_is(d, ACTION_REASSIGNED) ? d : NULL;
}

/* The request and the new holder are replicated separately, and the run needs both. */
static bool has_new_assignee(const struct incident_facts *f)
{
    const struct incident_action *d = run_assignment(f);

    if (d == NULL || !d->begins_run)
        return false;
    return d->at.run == f->shared.at.run && strcmp(d->name, f->shared.owner.user) == 0;
}

/* Returns whether a run for uncovered firings may have begun before the request ended the answer.
 */
static bool is_concurrent_with_run(const struct incident_facts *f, const struct incident_action *d)
{
    VEC_EACH (&f->shared.acks, const struct ack, a) {
        if (request_knew_answer(d, a) && a->gaps >= f->shared.ends.notified)
            return f->shared.new_alerts.rounds > 0;
    }
    return false;
}

/* Returns whether the request was made in the current run, or has begun it. */
static bool is_in_run(const struct incident_facts *f, const struct incident_action *d)
{
    if (d->at.run >= f->shared.at.run)
        return true;
    /* Only a request from the previous run can have begun this one. */
    if (d->at.run + 1 != f->shared.at.run)
        return false;
    /* M4: a rise in urgency begins a run, and so does the end of an answer. */
    if (d->urgent || f->shared.restart.run == f->shared.at.run)
        return true;
    return is_concurrent_with_run(f, d);
}

/* Returns whether the escalation has ended an answer, and this run has brought no new one. */
static bool leaves_run_unanswered(const struct incident_facts *f, const struct incident_action *d)
{
    /* Older releases do not record which answers a request has ended. */
    if (!d->outranks)
        return d->at.run == f->shared.at.run && f->shared.acks.n > 0;
    /* The incident had no answer to end. */
    if (d->acks[0] == '\0')
        return false;
    return action_is_open(f, d) && is_in_run(f, d);
}

/* Returns whether a request keeps the policy from stopping. */
static bool must_reach_root(const struct incident_facts *f)
{
    VEC_EACH (&f->actions, const struct incident_action, d) {
        if (action_is(d, ACTION_ESCALATED) && leaves_run_unanswered(f, d))
            return true;
    }
    /* A request from the current step still needs its own step. */
    return open_override(f) != NULL;
}

bool run_step_is_requested(const struct incident_facts *f)
{
    const struct incident_action *request = actions_step_override(f);

    if ((request != NULL && action_is(request, ACTION_ESCALATED)) || has_new_assignee(f))
        return true;
    if (restart_is_pending(&f->shared))
        return f->shared.restart.skip[0] != '\0';
    if (f->shared.at.step >= 0)
        return false;
    if (requests_wait(f))
        return true;
    /* A user has begun this run by reassigning the incident to the team. */
    return f->shared.at.run > 0 && f->shared.owner.run == f->shared.at.run;
}

const char *restarting_user(const struct incident_facts *f)
{
    const struct incident_action *d = open_override(f);

    if (restart_is_pending(&f->shared))
        return f->shared.restart.skip;
    return d != NULL && d->urgent ? d->by : "";
}

/* Returns the time from the beginning of the step to the first attempt to page the assignee. */
static int64_t assignee_paged_after_ms(const struct decide_input *in,
                                       const struct incident_action *d)
{
    const struct incident_facts *f = in->facts;
    int64_t from_ms =
        d->at.run == f->shared.at.run ? max_i64(0, d->received_mono_ms - in->step_began_ms) : 0;

    /* The request may be much older than it seems. */
    VEC_EACH (&f->step_pages, const struct step_page, page) {
        if (page->tried_after_ms > 1 && request_of_page(f, &page->reason) == d)
            from_ms = clamp_i64(page->tried_after_ms - in->request_offset_ms, 0, from_ms);
    }
    return first_try_ms(in, true, from_ms);
}

static bool has_failed(const struct incident_facts *f, const struct incident_action *d)
{
    VEC_EACH (&f->step_pages, const struct step_page, page) {
        if (request_has_page(d, &page->reason) && !step_page_reached_nobody(f, page))
            return false;
    }
    return d->paged;
}

struct decide_request request_of(const struct decide_input *in)
{
    const struct incident_facts *f = in->facts;
    const struct incident_action *d = actions_step_override(f), *assignment = run_assignment(f);
    struct decide_request ret = {.is_open = open_override(f) != NULL,
                                 .has_replaced_recipients = assignment != NULL,
                                 .must_reach_root = must_reach_root(f),
                                 .is_awaited = run_step_is_requested(f)};

    d = d != NULL ? d : assignment;
    if (d != NULL && has_new_assignee(f)) {
        ret.kind = REQUEST_NEW_ASSIGNEE;
        ret.after_ms = max_i64(0, d->received_mono_ms - in->step_began_ms);
    } else if (d != NULL && action_is(d, ACTION_REASSIGNED)) {
        ret.kind = REQUEST_ASSIGNMENT;
        ret.after_ms = assignee_paged_after_ms(in, d);
        ret.failed = has_failed(f, d);
    } else if (d != NULL) {
        ret.kind = REQUEST_ESCALATION;
        ret.raises_urgency = d->urgent && ret.is_open;
        ret.by = d->by;
        ret.after_ms = d->received_mono_ms - in->step_known_ms;
    }
    return ret;
}

/* ---- answers ---- */

/* Returns whether the acknowledgement answers the request. It must be newer than the request. A
 * person who was paged for the request can always answer it. Other members of the team or schedule
 * can too, unless they had acknowledged before the request, because they then bring no additional
 * help. Anyone can answer a reassignment or an escalation. */
static bool answers_request(const struct decide_input *in, const struct incident_action *d,
                            const struct ack *a)
{
    if (request_knew_answer(d, a))
        return false;
    if (!action_is(d, ACTION_RESPONDER) || request_pages_user(in->facts, d, str_from(a->user)))
        return true;
    VEC_EACH (&in->facts->shared.acks, const struct ack, b) {
        if (request_knew_answer(d, b) && strcmp(a->user, b->user) == 0)
            return false;
    }
    return in->lookups->is_in_group(in->of, d, str_from(a->user));
}

static void change_request(const struct decide_input *in, enum fact_kind kind,
                           const struct incident_action *d, struct new_facts *ret)
{
    add_indexed(ret, kind, (size_t)(d - in->facts->actions.v));
}

void rule_request_answered(const struct decide_input *in, struct new_facts *ret)
{
    VEC_EACH (&in->facts->actions, const struct incident_action, d) {
        /* An action such as a note expects no answer. */
        if (d->n == 0 && !d->outranks)
            continue;
        if (d->answered)
            continue;
        VEC_EACH (&in->facts->shared.acks, const struct ack, a) {
            if (!a->revoked && answers_request(in, d, a))
                change_request(in, FACT_REQUEST_ANSWERED, d, ret);
        }
    }
}

struct new_facts decide_lost_answer(const struct decide_input *in, const struct ack *a)
{
    struct new_facts ret = {.rule = RULE_REQUEST_ANSWERED};

    REQUIRE(in->violations, !a->revoked);
    VEC_EACH (&in->facts->actions, const struct incident_action, d) {
        if (d->answered && answers_request(in, d, a))
            change_request(in, FACT_REQUEST_UNANSWERED, d, &ret);
    }
    add_indexed(&ret, FACT_ANSWER_ENDED, (size_t)(a - in->facts->shared.acks.v));
    return ret;
}

/* ---- pages ---- */

static void page_request(const struct decide_input *in, enum fact_kind kind,
                         const struct incident_action *d, struct new_facts *ret)
{
    struct contacts all CLEARED_CONTACTS = decide_request_recipients(in, d);
    const struct reason reason = reason_with_number(REASON_REQUEST, d->n);

    REQUIRE(in->violations, d->n > 0);
    REQUIRE(in->violations, !d->paged);
    change_request(in, kind, d, ret);
    VEC_EACH (&all, const struct contact, c)
        add_contact(ret, c, &reason)->is_announcement = kind == FACT_REQUEST_ANNOUNCED;
}

void rule_request_pages(const struct decide_input *in, struct new_facts *ret)
{
    VEC_EACH (&in->facts->actions, const struct incident_action, d) {
        if (ret->n == 0 && !d->paged && request_waits(in->facts, d))
            page_request(in, FACT_REQUEST_PAGED, d, ret);
    }
}

struct new_facts decide_announcement(const struct decide_input *in,
                                     const struct incident_action *request)
{
    struct new_facts ret = {.rule = RULE_REQUEST_PAGES};

    page_request(in, FACT_REQUEST_ANNOUNCED, request, &ret);
    return ret;
}

static bool is_being_sent(const struct decide_input *in, const struct step_page *page)
{
    if (!is_due(in, page))
        return false;
    if (page->tried_after_ms > 0)
        return true;
    /* An immediate page leaves when its step begins, unless it waits for a digest. */
    return !step_page_is_delayed(page) && !target_is(in, page->target, TARGET_GETS_DIGESTS);
}

/* An escalation cancels the pages of its author. An assignment cancels the step's pages that are
 * not being sent yet. Later steps can page the same people again. */
static bool cancels(const struct decide_input *in, const struct incident_action *d,
                    const struct step_page *page)
{
    if (action_is(d, ACTION_ESCALATED))
        return str_eq_c(target_user(page->target), d->by);
    /* M2: this page for unnamed firings belongs to the assignee's own run. */
    if (page->reason.kind == REASON_STEP && page->reason.number > 0 &&
        d->at.run < in->facts->shared.at.run)
        return false;
    return !is_being_sent(in, page) &&
           (reason_is(&page->reason, REASON_STEP) || !str_eq_c(target_user(page->target), d->name));
}

void rule_request_cancels(const struct decide_input *in, struct new_facts *ret)
{
    const struct incident_action *d = run_assignment(in->facts);

    if (d == NULL)
        d = actions_step_override(in->facts);
    if (d == NULL)
        return;
    VEC_EACH (&in->facts->step_pages, const struct step_page, page) {
        if (step_page_is_pending(page) && !step_page_is_requested(page) && cancels(in, d, page))
            (void)change_page(ret, FACT_PAGE_CANCELED, page);
    }
}
