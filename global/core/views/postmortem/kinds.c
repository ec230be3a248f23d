/* Classifies events by their type, which every release stores, and by their order. */
#include "common/base/arrays.h"
#include "common/base/text/search.h"
#include "global/core/views/postmortem/postmortem.h"

static const struct event_type {
    const char *what;
    enum postmortem_kind kind;
    bool explains_next_step; /* The next step is not caused by an unanswered page. */
} types[] = {
    {"alert firing", POSTMORTEM_ALERT, false},
    {"opened", POSTMORTEM_OPENED, true},
    {"step", POSTMORTEM_STEP, false},
    {"paged", POSTMORTEM_PAGE, false},
    {"page unconfirmed", POSTMORTEM_PAGE, false},
    {"page refused", POSTMORTEM_FAILURE, false},
    {"not delivered", POSTMORTEM_FAILURE, false},
    {"nobody", POSTMORTEM_FAILURE, false},
    {"exhausted", POSTMORTEM_FAILURE, false},
    {"told", POSTMORTEM_FOLLOWUP, false},
    {"not told", POSTMORTEM_FOLLOWUP, false},
    {"acknowledged", POSTMORTEM_ANSWER, true},
    {"note", POSTMORTEM_NOTE, false},
    {"update", POSTMORTEM_NOTE, false},
    {"cause", POSTMORTEM_NOTE, false},
    {"attached", POSTMORTEM_NOTE, false},
    {"detached", POSTMORTEM_NOTE, false},
    {"released", POSTMORTEM_NOTE, false},
    {"escalated", POSTMORTEM_REQUEST, true},
    {"reassigned", POSTMORTEM_REQUEST, true},
    {"responder", POSTMORTEM_REQUEST, false},
    {"site unreachable", POSTMORTEM_SITE, false},
    {"site reachable", POSTMORTEM_SITE, false},
    {"resolved", POSTMORTEM_RESOLVED, false},
    {"superseded", POSTMORTEM_RESOLVED, false},
    {"unacknowledged", POSTMORTEM_OTHER, true},
    {"new alerts", POSTMORTEM_OTHER, true},
    {"owner", POSTMORTEM_OTHER, true},
};

enum postmortem_kind postmortem_kind_of(struct str what)
{
    const struct event_type *type = TABLE_FIND(types, what, what);

    return type != NULL ? type->kind : POSTMORTEM_OTHER;
}

struct str postmortem_person(const struct postmortem_event *e)
{
    bool is_message = e->kind == POSTMORTEM_PAGE || e->kind == POSTMORTEM_FAILURE ||
                      e->kind == POSTMORTEM_FOLLOWUP;

    return is_message ? str_sub(e->who, 0, str_find_char(e->who, '/')) : e->who;
}

static bool has_new_recipient(const struct postmortem_event *page,
                              const struct postmortem_event *since)
{
    for (const struct postmortem_event *e = since; e < page; e++) {
        if (e->kind == POSTMORTEM_PAGE && str_eq(postmortem_person(e), postmortem_person(page)))
            return false;
    }
    return true;
}

void postmortem_mark_escalations(struct postmortem *p, size_t from)
{
    bool has_tried = false, is_later_step = false;

    for (size_t n = from; n < p->events.n; n++) {
        struct postmortem_event *e = &p->events.v[n];
        const struct event_type *type = TABLE_FIND(types, what, e->what);

        if (type != NULL && type->explains_next_step) {
            from = n;
            has_tried = is_later_step = false;
        } else if (e->kind == POSTMORTEM_STEP) {
            is_later_step = has_tried;
        } else if (e->kind == POSTMORTEM_REQUEST) { /* The next page is for the added responder. */
            is_later_step = false;
        } else if (e->kind == POSTMORTEM_FAILURE) {
            has_tried = true;
        } else if (e->kind == POSTMORTEM_PAGE) {
            e->is_escalation =
                is_later_step && !e->on_standby && has_new_recipient(e, &p->events.v[from]);
            has_tried = true;
        }
    }
}
