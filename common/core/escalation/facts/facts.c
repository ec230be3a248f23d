/* Copies and merges the facts of an incident. */
#define WRITES_FACTS
#include "common/core/escalation/facts/internal.h"

#include "common/base/vec.h"

void facts_clear(struct incident_facts *f)
{
    shared_incident_clear(&f->shared);
    VEC_EACH (&f->step_pages, struct step_page, page)
        free(page->target);
    VEC_CLEAR(&f->step_pages);
    notified_clear(&f->notified);
    shifts_clear(&f->shifts);
    VEC_CLEAR(&f->actions);
    message_facts_clear(&f->messages);
    deliveries_clear(&f->deliveries);
    sent_pages_clear(&f->paged);
}

bool facts_have_paged(const struct incident_facts *f, struct str user)
{
    for (size_t n = 0; n < f->paged.n; n++) {
        if (user.n > 0 && str_eq(target_user(f->paged.v[n]->target), user))
            return true;
    }
    /* A page may arrive before the receiver has confirmed it. */
    for (size_t n = 0; n < f->step_pages.n; n++) {
        if (user.n > 0 && str_eq(target_user(f->step_pages.v[n].target), user))
            return true;
    }
    return false;
}

/* ---- timers ---- */

void facts_start_timers(struct incident_facts *f, struct now now)
{
    VEC_EACH (&f->step_pages, struct step_page, page) {
        if (step_page_is_delayed(page) && page->due_mono_ms == 0)
            page->due_mono_ms = now.mono_ms + (clamp_i64(page->due_wall_ms, now.wall_ms,
                                                         now.wall_ms + PAGE_DELAY_MAX_MS) -
                                               now.wall_ms);
    }
    VEC_EACH (&f->deliveries, struct delivery, d) {
        if (d->failed && d->known_mono_ms == 0)
            d->known_mono_ms = now.mono_ms;
    }
}

void facts_start_spacing(struct incident_facts *f, struct now now)
{
    f->shared.new_alerts.mono_ms =
        now.mono_ms - (now.wall_ms - clamp_i64(f->shared.new_alerts.wall_ms, 0, now.wall_ms));
}

/* ---- merging ---- */

static unsigned merge_step(struct incident_facts *f, const struct incident_facts *other, int order)
{
    unsigned run = f->shared.at.run, changes;
    bool changed;

    if (order > 0)
        facts_leave_step(f, NULL);
    changes = shared_incident_merge_step(&f->shared, &other->shared, order);
    if (other->shared.at.step >= 0)
        facts_raise_rounds(f, other->shared.at.round);
    if (f->shared.at.run != run)
        notified_clear(&f->notified);
    /* A page that no receiver has accepted may have been canceled, so the later step decides. */
    for (size_t n = f->notified.n; order > 0 && n-- > 0;)
        notified_withdraw(&f->notified, str_from(f->notified.v[n].name));
    VEC_EACH (&other->notified, const struct notified_receiver, r) {
        if (other->shared.at.run == f->shared.at.run && (r->accepted || order >= 0))
            (void)notified_add(&f->notified, str_from(r->name), r->accepted);
    }
    changed = step_pages_merge(f, &other->step_pages, order >= 0 && other->shared.at.step >= 0);
    VEC_EACH (&other->shifts, const struct shift_fact, s)
        changed |= order >= 0 &&
                   shifts_add(&f->shifts, str_from(s->schedule), str_from(s->users), s->changes);
    return changes | (changed ? SHARED_PAGES : 0);
}

static unsigned merge_messages(struct incident_facts *f, const struct incident_facts *other)
{
    bool changed = sent_pages_merge(&f->paged, &other->paged);

    changed |= message_facts_merge(&f->messages, &other->messages);
    changed |= deliveries_merge(f, other);
    return changed ? SHARED_PAGES : 0;
}

unsigned facts_merge(struct incident_facts *f, const struct incident_facts *other, struct now now)
{
    unsigned changes =
        shared_incident_holder_cmp(&other->shared, &f->shared) > 0 ? SHARED_OWNER : 0;
    unsigned gaps = f->shared.ends.gaps, spaced_runs = f->shared.new_alerts.rounds;
    int order = shared_incident_step_cmp(&other->shared, &f->shared);

    VEC_EACH (&other->actions, const struct incident_action, d)
        changes |= facts_add_action(f, d) ? SHARED_PAGES : 0;
    changes |= merge_step(f, other, order);
    if (other->shared.owner.n > 0)
        shared_incident_merge_owner(&f->shared, &other->shared);
    VEC_EACH (&other->shared.acks, const struct ack, a)
        changes |= facts_add_answer(f, a, now) ? SHARED_ACKS : 0;
    changes |= shared_incident_merge_progress(&f->shared, &other->shared);
    changes |= merge_messages(f, other);
    if (changes & SHARED_RESTART)
        f->shared.restart.mono_ms = now.mono_ms;
    if (f->shared.new_alerts.rounds > spaced_runs)
        facts_start_spacing(f, now);
    facts_start_timers(f, now);
    return changes | (f->shared.ends.gaps > gaps ? SHARED_ENDS : 0);
}

/* ---- copying ---- */

static void copy_shared(struct shared_incident *ret, const struct shared_incident *s)
{
    *ret = *s;
    ret->team_name = NULL;
    ret->acks = (struct ack_list){0};
    VEC_EACH (&s->acks.groups, const struct answered_group, group)
        *VEC_PUSH(&ret->acks.groups) = *group;
    ret->notified_known = ret->ends.rows = (struct stream_cursors){0};
    fact_set_text(&ret->team_name, s->team_name);
    (void)shared_incident_merge(ret, s);
    VEC_EACH (&ret->acks, struct ack, a) {
        const struct ack *from = ack_list_find(&s->acks, str_from(a->id));

        a->at_mono_ms = from->at_mono_ms;
        a->outlived = from->outlived;
        a->lapsed = from->lapsed;
        a->by_user = from->by_user;
    }
}

void facts_copy(struct incident_facts *ret, const struct incident_facts *f)
{
    *ret = (struct incident_facts){.resolved = f->resolved};
    copy_shared(&ret->shared, &f->shared);
    VEC_EACH (&f->actions, const struct incident_action, d)
        *VEC_PUSH(&ret->actions) = *d;
    VEC_EACH (&f->step_pages, const struct step_page, from) {
        struct step_page *page = VEC_PUSH(&ret->step_pages);

        *page = *from;
        page->target = xstrdup(from->target);
    }
    (void)merge_step(ret, f, 0);
    (void)merge_messages(ret, f);
}
