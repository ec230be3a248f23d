#define WRITES_FACTS
#include "common/core/escalation/facts/internal.h"

#include "common/base/vec.h"

/* ---- step pages ---- */

struct str target_user(const char *text)
{
    struct str target = str_from(text);
    size_t slash = str_find_char(target, '/');

    return slash < target.n ? str_sub(target, 0, slash) : STR_EMPTY;
}

struct step_page *step_page_find(const struct step_pages *l, struct str target,
                                 const struct reason *reason)
{
    VEC_EACH (l, struct step_page, page) {
        if (str_eq_c(target, page->target) && reason_eq(reason, &page->reason))
            return page;
    }
    return NULL;
}

bool step_page_precedes_step(const struct incident_facts *f, const struct step_page *page)
{
    return step_page_is_delayed(page) && page->due_wall_ms < f->shared.step_wall_ms;
}

bool step_page_outlasts_steps(const struct incident_facts *f, const struct step_page *page)
{
    return step_page_is_requested(page) && !request_is_done(f, &page->reason);
}

struct step_page *step_pages_add(struct step_pages *l, struct str target,
                                 const struct reason *reason)
{
    if (l->n >= INCIDENT_STEP_PAGES_MAX)
        return NULL;
    *VEC_PUSH(l) = (struct step_page){.target = xstrndup(target.p, target.n), .reason = *reason};
    return &l->v[l->n - 1];
}

void step_pages_remove(struct step_pages *l, struct step_page *page)
{
    free(page->target);
    VEC_REMOVE(l, (size_t)(page - l->v));
}

void facts_cancel_pending_pages(struct incident_facts *f)
{
    for (size_t n = f->step_pages.n; n-- > 0;) {
        if (step_page_is_pending(&f->step_pages.v[n]) &&
            !step_page_is_requested(&f->step_pages.v[n]))
            step_pages_remove(&f->step_pages, &f->step_pages.v[n]);
    }
}

void facts_page_tried(struct step_page *page, int64_t after_ms)
{
    if (page->tried_after_ms == 0)
        page->tried_after_ms = max_i64(1, after_ms);
}

void facts_page_in_doubt(struct step_page *page)
{
    page->maybe_sent = true;
}

void facts_page_deferred(struct step_page *page)
{
    page->done = false;
    page->maybe_sent = true;
}

void facts_page_finished(struct step_page *page, enum page_failure failure)
{
    page->done = page->done || page->partly_accepted || failure == FAILURE_NONE;
    page->failed = !page->done;
    page->failure = page->failed ? failure : FAILURE_NONE;
}

/* The earlier time wins, and an acceptance outweighs a failure. */
static bool merge_step_page(struct step_page *page, const struct step_page *other,
                            int64_t tried_after_ms)
{
    bool changed =
        tried_after_ms > 0 && (page->tried_after_ms == 0 || tried_after_ms < page->tried_after_ms);

    if (changed)
        page->tried_after_ms = tried_after_ms;
    if (!page->own && other->due_wall_ms < page->due_wall_ms) {
        page->due_wall_ms = other->due_wall_ms;
        page->due_mono_ms = 0;
    }
    page->maybe_sent |= other->maybe_sent && step_page_is_pending(page);
    changed |= RAISE(page->done, other->done);
    if (page->done)
        page->failed = false;
    else
        changed |= RAISE(page->failed, other->failed);
    return changed;
}

bool step_pages_merge(struct incident_facts *f, const struct step_pages *other, bool is_same_step)
{
    bool changed = false;

    VEC_EACH (other, const struct step_page, from) {
        struct str target = str_from(from->target);
        struct step_page *page = step_page_find(&f->step_pages, target, &from->reason);

        if (target.n == 0 || !(is_same_step || step_page_outlasts_steps(f, from)))
            continue;
        if (!step_page_is_requested(from)) /* A shortened mirror has no separate list. */
            (void)notified_add(&f->notified, target, from->done);
        if (page == NULL &&
            (page = step_pages_add(&f->step_pages, target, &from->reason)) != NULL) {
            page->due_wall_ms = from->due_wall_ms;
            changed = true;
        }
        if (page != NULL)
            changed |= merge_step_page(
                page, from, is_same_step ? from->tried_after_ms : from->tried_after_ms > 0);
        f->shared.page_accepted |= from->done;
    }
    return changed;
}

/* ---- the targets of the run ---- */

struct notified_receiver *notified_find(const struct notified *t, struct str receiver)
{
    VEC_EACH (t, struct notified_receiver, r) {
        if (str_eq_c(receiver, r->name))
            return r;
    }
    return NULL;
}

bool notified_has_user(const struct notified *t, struct str user)
{
    VEC_EACH (t, const struct notified_receiver, r) {
        if (str_eq(target_user(r->name), user))
            return true;
    }
    return false;
}

bool notified_add(struct notified *t, struct str receiver, bool accepted)
{
    struct notified_receiver *r = notified_find(t, receiver);

    if (r != NULL)
        return RAISE(r->accepted, accepted);
    if (t->n >= NOTIFIED_MAX)
        return false;
    *VEC_PUSH(t) = (struct notified_receiver){xstrndup(receiver.p, receiver.n), accepted};
    return true;
}

void notified_withdraw(struct notified *t, struct str receiver)
{
    const struct notified_receiver *r = notified_find(t, receiver);

    if (r == NULL || r->accepted)
        return;
    free(r->name);
    VEC_REMOVE(t, (size_t)(r - t->v));
}

void notified_clear(struct notified *t)
{
    VEC_EACH (t, struct notified_receiver, r)
        free(r->name);
    VEC_CLEAR(t);
}

/* ---- shifts ---- */

struct shift_fact *shift_find(const struct shift_facts *l, struct str schedule)
{
    VEC_EACH (l, struct shift_fact, s) {
        if (str_eq_c(schedule, s->schedule))
            return s;
    }
    return NULL;
}

bool shift_has_user(const struct shift_fact *s, struct str user)
{
    for (struct str rest = str_from(s->users); rest.n > 0;) {
        size_t end = str_find_char(rest, '/');

        if (str_eq(str_sub(rest, 0, end), user))
            return true;
        rest = str_sub(rest, end + 1, rest.n);
    }
    return false;
}

bool shifts_add(struct shift_facts *l, struct str schedule, struct str users, unsigned changes)
{
    struct shift_fact *s = shift_find(l, schedule);

    if (s == NULL && l->n >= SHIFTS_MAX)
        return false;
    if (s == NULL) {
        s = VEC_PUSH(l);
        *s = (struct shift_fact){.schedule = xstrndup(schedule.p, schedule.n)};
    } else if (changes != s->changes ? changes < s->changes
                                     : str_cmp(users, str_from(s->users)) <= 0) {
        return false;
    }
    free(s->users);
    s->users = xstrndup(users.p, users.n);
    s->changes = changes;
    return true;
}

void shifts_clear(struct shift_facts *l)
{
    VEC_EACH (l, struct shift_fact, s) {
        free(s->schedule);
        free(s->users);
    }
    VEC_CLEAR(l);
}
