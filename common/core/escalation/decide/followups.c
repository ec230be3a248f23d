/* The rules for the follow-ups to earlier recipients.
 *
 * If an incident reopens after its resolved notification, the recipients believe that the problem
 * is gone. An unanswered incident pages again, and each recipient who gets no such page gets
 * NOTICE_REOPENED. */
#include "common/core/escalation/decide/rules.h"

#include "common/base/vec.h"
#include "common/core/escalation/reopen.h"

static bool sent_page_is(const struct decide_input *in, const struct sent_page *p,
                         enum sent_page_trait trait)
{
    return in->lookups->sent_page_is(in->of, p, trait);
}

/* ---- reopening ---- */

bool believes_resolved(const struct decide_input *in, const struct sent_page *p)
{
    if (in->facts->resolved)
        return false;
    /* M8: a resolved notification that another node may have sent counts as sent. */
    if (p->last_sent != NOTICE_RESOLVED && p->maybe_resolved_n != p->page_count)
        return false;
    /* The recipient has a newer page. */
    if (sent_page_is_replaced(&in->facts->paged, p))
        return false;
    /* This receiver sends no resolved notifications. */
    if (!sent_page_is(in, p, SENT_PAGE_WANTS_RESOLVED))
        return false;
    /* If a person has closed the page in the service, no notification has misled them. */
    return !sent_page_is(in, p, SENT_PAGE_WAS_CLOSED);
}

static bool step_has_followed(const struct sent_page *p)
{
    return p->reopened_n >= p->page_count;
}

static bool step_may_have_paged(const struct incident_facts *f, const char *target)
{
    VEC_EACH (&f->step_pages, const struct step_page, page) {
        if (!page->done && !page->maybe_sent)
            continue;
        /* A request's page belongs to the step only if the step is the assignee's. */
        if (step_page_is_requested(page) && !f->shared.at.to_assignee)
            continue;
        if (strcmp(page->target, target) == 0)
            return true;
    }
    return false;
}

bool step_is_misinformed(const struct decide_input *in)
{
    VEC_EACH (&in->facts->paged, struct sent_page *, p) {
        if (step_has_followed(*p))
            continue;
        if (believes_resolved(in, *p) && step_may_have_paged(in->facts, (*p)->target))
            return true;
    }
    return false;
}

bool decide_owes_reopening(const struct decide_input *in)
{
    if (in->facts->resolved || is_answered(in))
        return false;
    /* The first step is still to come, and pages anyway. */
    if (in->facts->shared.at.step < 0)
        return false;
    return run_has_lost_firings(&in->facts->shared) || step_is_misinformed(in);
}

/* The retry of an unconfirmed page does not count, because its receiver may drop it as a duplicate.
 */
static bool has_pending_page(const struct incident_facts *f, const char *target)
{
    VEC_EACH (&f->step_pages, const struct step_page, page) {
        if (step_page_is_pending(page) && !page->maybe_sent && strcmp(page->target, target) == 0)
            return true;
    }
    return false;
}

/* A notification during the `wait` step would reopen the alert at a service that wakes people. */
static bool is_waiting(const struct decide_input *in)
{
    const struct position *at = &in->facts->shared.at;

    if (!in->policies[0].waits)
        return false;
    /* The run is before or after the team's policy. */
    if (at->to_acker || at->phase != 0)
        return false;
    /* The run has already paged someone, for example in an earlier round. */
    if (in->facts->notified.n > 0)
        return false;
    return position_step(at, true) == 0;
}

static int64_t reopened_notice_ms(const struct decide_input *in, const struct sent_page *p)
{
    if (!believes_resolved(in, p) || in->firings.is_suppressed)
        return NOT_DUE;
    /* R6: the answers are about to end, which may begin a new run. */
    if (!in->firings.is_one_problem && answers_precede_end(&in->facts->shared))
        return NOT_DUE;
    if (is_answered(in))
        return in->firings.reopened_ms;
    if (is_waiting(in) || has_pending_page(in->facts, p->target))
        return NOT_DUE;
    return step_has_followed(p) ? in->firings.reopened_ms : in->now_ms + REOPENED_NOTICE_WAIT_MS;
}

/* ---- answers, reassignments and resolves ---- */

/* Returns whether the recipient is notified of the answer. */
static bool must_learn_of(const struct decide_input *in, const struct sent_page *p,
                          const struct ack *a)
{
    /* A requested responder must still respond. */
    if (requests_await_target(in->facts, p->target))
        return false;
    /* The page stays open in a service until the service is notified. */
    if (p->key[0] != '\0')
        return true;
    if (a->user[0] == '\0' || !str_eq_c(target_user(p->target), a->user))
        return true;
    /* The user who answered needs a notification only to remove the button. */
    return sent_page_is(in, p, SENT_PAGE_SHOWS_BUTTON);
}

/* Returns whether the incident has a new owner that does not include the recipient. */
static bool was_relieved(const struct decide_input *in, const struct sent_page *p)
{
    const struct incident_owner *owner = &in->facts->shared.owner;
    struct contacts team CLEARED_CONTACTS = {.rules = CONTACTS_ALL};
    struct str target = str_from(p->target);

    if (owner->n <= p->owner)
        return false;
    if (owner->user[0] != '\0')
        return !str_eq_c(str_sub(target, 0, str_find_char(target, '/')), owner->user);
    add_steps(in, 0, POLICY_STEPS_MAX, &team);
    return !contacts_have(&team, p->target);
}

/* A forced resolve needs no delay, because the incident cannot reopen. If the recipient does not
 * accept resolved notifications, its page stays open for as long as the incident can reopen. */
static int64_t resolved_notice_ms(const struct decide_input *in, const struct sent_page *p)
{
    bool flapping = in->resolve.is_flapping || sent_pages_have_reopened(&in->facts->paged);
    int64_t ms = in->resolve.at_ms - (flapping ? in->resolve.backlog_ms : 0);

    REQUIRE(in->violations, in->facts->resolved);
    if (in->facts->shared.forced)
        return ms;
    ms += reopen_resolved_delay_ms(flapping || !sent_page_is(in, p, SENT_PAGE_WANTS_RESOLVED),
                                   in->reopen_window_ms);
    /* M1: the resolved notification waits while a resolve is in doubt. */
    return max_i64(ms, in->resolve.doubt_until_ms);
}

struct followup decide_followup(const struct decide_input *in, const struct sent_page *p)
{
    const struct followup none = {NOTICE_PAGE, 0};
    const struct incident_facts *f = in->facts;
    const struct ack *a = is_answered(in) ? ack_list_last(&f->shared.acks) : NULL;
    bool is_in_service = p->key[0] != '\0';

    /* Recipients other than services get the resolved notification even after a reassignment. */
    if (p->last_sent == NOTICE_REASSIGNED && f->resolved && !is_in_service && in->resolve.is_recent)
        return (struct followup){NOTICE_RESOLVED, resolved_notice_ms(in, p)};
    if (notice_event_closes(p->last_sent)) {
        int64_t reopened_ms = reopened_notice_ms(in, p);

        if (reopened_ms != NOT_DUE && !was_relieved(in, p))
            return (struct followup){NOTICE_REOPENED, reopened_ms};
        return none;
    }
    if (is_in_service && sent_page_is_replaced(&f->paged, p))
        return (struct followup){NOTICE_REPLACED, 0};
    if (was_relieved(in, p))
        return (struct followup){NOTICE_REASSIGNED, 0};
    if (f->resolved)
        return (struct followup){NOTICE_RESOLVED, resolved_notice_ms(in, p)};
    if (p->last_sent == NOTICE_PAGE && a != NULL && must_learn_of(in, p, a))
        return (struct followup){NOTICE_ACKNOWLEDGED, max_i64(0, a->at_mono_ms)};
    return none;
}
