#define WRITES_FACTS
#include "common/core/escalation/facts/internal.h"

#include "common/base/vec.h"

/* ---- marks ---- */

struct str target_user(const char *text)
{
    struct str target = str_from(text);
    size_t slash = str_find_char(target, '/');

    return slash < target.n ? str_sub(target, 0, slash) : STR_EMPTY;
}

struct mark *mark_find(const struct marks *l, struct str target, const struct reason *reason)
{
    VEC_EACH (l, struct mark, m) {
        if (str_eq_c(target, m->target) && reason_eq(reason, &m->reason))
            return m;
    }
    return NULL;
}

bool mark_precedes_step(const struct incident_facts *f, const struct mark *m)
{
    return mark_is_delayed(m) && m->due_wall_ms < f->step_wall_ms;
}

bool mark_outlasts_steps(const struct incident_facts *f, const struct mark *m)
{
    return mark_is_requested(m) && !request_is_done(f, &m->reason);
}

struct mark *marks_add(struct marks *l, struct str target, const struct reason *reason)
{
    if (l->n >= INCIDENT_MARKS_MAX)
        return NULL;
    *VEC_PUSH(l) = (struct mark){.target = xstrndup(target.p, target.n), .reason = *reason};
    return &l->v[l->n - 1];
}

void marks_remove(struct marks *l, struct mark *m)
{
    free(m->target);
    VEC_REMOVE(l, (size_t)(m - l->v));
}

void facts_cancel_pending_pages(struct incident_facts *f)
{
    for (size_t n = f->marks.n; n-- > 0;) {
        if (mark_is_pending(&f->marks.v[n]) && !mark_is_requested(&f->marks.v[n]))
            marks_remove(&f->marks, &f->marks.v[n]);
    }
}

void facts_page_tried(struct mark *m, int64_t after_ms)
{
    if (m->tried_after_ms == 0)
        m->tried_after_ms = max_i64(1, after_ms);
}

void facts_page_in_doubt(struct mark *m)
{
    m->maybe_sent = true;
}

void facts_page_deferred(struct mark *m)
{
    m->done = false;
    m->maybe_sent = true;
}

void facts_page_finished(struct mark *m, enum page_failure failure)
{
    m->done = m->done || m->partly_accepted || failure == FAILURE_NONE;
    m->failed = !m->done;
    m->failure = m->failed ? failure : FAILURE_NONE;
}

/* The earlier time wins, and an acceptance outweighs a failure. */
static bool merge_mark(struct mark *m, const struct mark *other, int64_t tried_after_ms)
{
    bool changed =
        tried_after_ms > 0 && (m->tried_after_ms == 0 || tried_after_ms < m->tried_after_ms);

    if (changed)
        m->tried_after_ms = tried_after_ms;
    if (!m->own && other->due_wall_ms < m->due_wall_ms) {
        m->due_wall_ms = other->due_wall_ms;
        m->due_mono_ms = 0;
    }
    m->maybe_sent |= other->maybe_sent && mark_is_pending(m);
    changed |= RAISE(m->done, other->done);
    if (m->done)
        m->failed = false;
    else
        changed |= RAISE(m->failed, other->failed);
    return changed;
}

bool marks_merge(struct incident_facts *f, const struct marks *other, bool is_same_step)
{
    bool changed = false;

    VEC_EACH (other, const struct mark, from) {
        struct str target = str_from(from->target);
        struct mark *m = mark_find(&f->marks, target, &from->reason);

        if (target.n == 0 || !(is_same_step || mark_outlasts_steps(f, from)))
            continue;
        if (!mark_is_requested(from)) /* Older releases have no separate list. */
            (void)notified_add(&f->notified, target, from->done);
        if (m == NULL && (m = marks_add(&f->marks, target, &from->reason)) != NULL) {
            m->due_wall_ms = from->due_wall_ms;
            changed = true;
        }
        if (m != NULL)
            changed |=
                merge_mark(m, from, is_same_step ? from->tried_after_ms : from->tried_after_ms > 0);
        f->page_accepted |= from->done;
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
