/* The rules for pages that did not reach their recipient. */
#include "common/core/escalation/decide/rules.h"

#include "common/base/vec.h"

/* A rejected page takes its later reminders with it. Of several reminders that are due together,
 * only the last is sent. */
void rule_reminders(const struct decide_input *in, struct new_facts *ret)
{
    VEC_EACH (&in->facts->step_pages, const struct step_page, later) {
        if (later->reason.reminder == 0 || later->failed)
            continue;
        VEC_EACH (&in->facts->step_pages, const struct step_page, page) {
            if (strcmp(page->target, later->target) != 0 ||
                !reason_is_later_reminder(&later->reason, &page->reason))
                continue;
            if (page->failed && !later->done && target_is(in, page->target, TARGET_EXISTS))
                (void)change_page(ret, FACT_PAGE_FAILED, later);
            else if (step_page_is_pending(page) && is_due(in, page) && is_due(in, later))
                (void)change_page(ret, FACT_PAGE_CANCELED, page);
        }
    }
}

/* ---- the next contact method ---- */

/* Returns whether `page` can take the place of the failed page to `target`. */
static bool is_alternative(const struct decide_input *in, const struct step_page *page,
                           const char *target, const struct reason *reason)
{
    /* The alternative must be another contact method of the same user. */
    if (strcmp(page->target, target) == 0)
        return false;
    if (!str_eq(target_user(page->target), target_user(target)))
        return false;
    if (!reasons_share_rules(&page->reason, reason)) {
        /* Only a page about new sites or a higher severity falls back to other pending pages,
         * because it starts no delayed notification rules for a user whom the run has paged. */
        if (!reason_is_growth(reason) || !step_page_is_pending(page))
            return false;
    }
    if (!target_is(in, page->target, TARGET_IS_PERSONAL))
        return false;
    /* This method has failed too. */
    if (step_page_reached_nobody(in->facts, page))
        return false;
    return !step_page_is_outdated(in, page);
}

/* Makes the user's next contact method due, and prefers one that can wake them. None is needed if
 * such a method is already due. */
static void use_next_method(const struct decide_input *in, const char *target,
                            const struct reason *reason, bool must_wake, struct new_facts *ret)
{
    const struct step_page *next = NULL;
    bool next_wakes = false;

    VEC_EACH (&in->facts->step_pages, const struct step_page, page) {
        bool wakes;

        if (!is_alternative(in, page, target, reason))
            continue;
        wakes = target_is(in, page->target, TARGET_WAKES);
        if (wakes && is_due(in, page))
            return;
        if (is_due(in, page))
            continue;
        if (next_wakes && !wakes)
            continue;
        /* Of two equally suitable methods, the earlier one is used. */
        if (next != NULL && wakes == next_wakes && page->due_mono_ms >= next->due_mono_ms)
            continue;
        next = page;
        next_wakes = wakes;
    }
    if (next != NULL && (next_wakes || !must_wake))
        (void)change_page(ret, FACT_PAGE_ADVANCED, next);
}

/* The urgency has dropped, so the user is notified in another way. A delayed rule needs no
 * replacement if an earlier one has reached the user. */
static void avoid_call(const struct decide_input *in, const struct step_page *page,
                       struct new_facts *ret)
{
    struct contacts rules CLEARED_CONTACTS = no_contacts(in);
    struct str user = target_user(page->target);

    REQUIRE(in->violations, page->failure == FAILURE_TOO_URGENT);
    VEC_EACH (&in->facts->notified, const struct notified_receiver, r) {
        if (step_page_is_delayed(page) && str_eq(target_user(r->name), user) &&
            deliveries_target_reached(in->facts, str_from(r->name)))
            return;
    }
    if (user_is(in, user, USER_HAS_LOW_URGENCY_RULE))
        add_recipients(in, (struct addressee){.kind = TO_USER, .user = user}, &rules);
    else
        use_next_method(in, page->target, &page->reason, false, ret);
    VEC_EACH (&rules, const struct contact, c)
        (void)add_contact(ret, c, &page->reason);
}

void rule_rejected_page(const struct decide_input *in, struct new_facts *ret)
{
    VEC_EACH (&in->facts->step_pages, const struct step_page, page) {
        if (page->failure == FAILURE_NONE)
            continue;
        (void)change_page(ret, FACT_FAILURE_HANDLED, page);
        if (page->failure == FAILURE_TOO_URGENT)
            avoid_call(in, page, ret);
        else
            use_next_method(in, page->target, &page->reason, false, ret);
        return;
    }
}

/* ---- delivery reports ---- */

/* Calls a busy line once more, through the same integration only. */
static void redial(const struct decide_input *in, const struct delivery *d, struct new_facts *ret)
{
    struct reason reason = reason_of_redial(&d->reason, d->integration, false);
    const struct step_page *earlier =
        step_page_find(&in->facts->step_pages, str_from(d->target), &reason);
    struct page_fact *page;

    REQUIRE(in->violations, !d->reason.is_redial);
    if (earlier != NULL && earlier->done) /* That was the redial of the previous step. */
        reason = reason_of_redial(&d->reason, d->integration, true);
    page = add_page(ret, str_from(d->target), reason);
    page->is_delayed = true;
    page->after_ms = max_i64(0, d->known_mono_ms + REDIAL_AFTER_MS - in->now_ms);
    if (d->accepted && d->integration < 64)
        page->skipped_integrations = ~((uint64_t)1 << d->integration);
}

static bool still_matters(const struct decide_input *in, const struct delivery *d)
{
    if (d->reason.kind == REASON_REQUEST)
        return request_of_page(in->facts, &d->reason) != NULL;
    return !is_answered(in) && d->run == in->facts->shared.at.run;
}

static void react(const struct decide_input *in, const struct delivery *d, struct new_facts *ret)
{
    const struct step_page *page =
        step_page_find(&in->facts->step_pages, str_from(d->target), &d->reason);

    REQUIRE(in->violations, d->failed);
    if (d->handled) {
        /* M8: the first reaction may have relied on a method whose failure was not known yet. */
        if (page != NULL && step_page_reached_nobody(in->facts, page) && still_matters(in, d))
            use_next_method(in, d->target, &d->reason, true, ret);
        return;
    }
    /* The delivery report has arrived before its page. */
    if (!d->accepted && page == NULL)
        return;
    add_indexed(ret, FACT_DELIVERY_HANDLED, (size_t)(d - in->facts->deliveries.v));
    if (!still_matters(in, d))
        return;
    use_next_method(in, d->target, &d->reason, false, ret);
    if (d->busy && !d->reason.is_redial)
        redial(in, d, ret);
}

void rule_undelivered_page(const struct decide_input *in, struct new_facts *ret)
{
    VEC_EACH (&in->facts->deliveries, const struct delivery, d) {
        if (ret->n == 0 && d->failed)
            react(in, d, ret);
    }
}
