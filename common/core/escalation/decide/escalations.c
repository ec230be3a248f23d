/* M4: finds the step that a request to escalate takes. The user asks for someone else's help, so
 * that is not always the next step. */
#include "common/core/escalation/decide/rules.h"

#include "common/base/vec.h"

static bool pages_someone_else(const struct decide_input *in, const struct position *at,
                               const char *user)
{
    struct contacts all CLEARED_CONTACTS = decide_recipients(in, at);

    VEC_EACH (&all, const struct contact, c) {
        if (c->user.n == 0 || !str_eq_c(c->user, user))
            return true;
    }
    return false;
}

/* Returns whether the user is the acknowledger or an assignee whom the current step has paged. */
static bool was_paged_first(const struct decide_input *in, struct str user)
{
    struct contacts assignees CLEARED_CONTACTS = {.rules = CONTACTS_ALL};

    REQUIRE(in->violations, in->facts->shared.at.to_acker);
    if (in->facts->shared.at.to_assignee) {
        add_recipients(in, (struct addressee){.kind = TO_ASSIGNEE}, &assignees);
        return contacts_have_user(&assignees, user);
    }
    VEC_EACH (&in->facts->step_pages, const struct step_page, page) {
        if (!step_page_is_requested(page) && str_eq(target_user(page->target), user))
            return true;
    }
    return false;
}

static int step_after_first_person(const struct decide_input *in)
{
    for (int step = 0; step < in->policies[0].steps_n; step++) {
        struct contacts all CLEARED_CONTACTS = {.rules = CONTACTS_ALL};

        add_step(in, 0, step, &all);
        VEC_EACH (&all, const struct contact, c) {
            if (c->user.n > 0 && was_paged_first(in, c->user))
                return step + 1;
        }
    }
    return 0;
}

/* These functions advance `at` until it pages someone other than the user, and return whether there
 * is such a step. */
static bool find_in_round(const struct decide_input *in, const char *user, struct position *at)
{
    for (; at->step < in->policies[at->phase].steps_n; at->step++) {
        if (pages_someone_else(in, at, user))
            return true;
    }
    return false;
}

static bool find_in_run(const struct decide_input *in, const char *user, struct position *at)
{
    const struct decide_policy *p = &in->policies[at->phase];

    if (find_in_round(in, user, at))
        return true;
    if (p->is_root || at->round - at->first_round < p->repeat) {
        at->round++;
        at->step = 0;
        if (find_in_round(in, user, at))
            return true;
    }
    rule_begin_phase(&in->facts->shared, at, 1);
    return find_in_round(in, user, at);
}

struct position decide_escalation(const struct decide_input *in, struct position next,
                                  const char *user)
{
    struct position at = next;

    if (in->facts->shared.at.to_acker && next.run == in->facts->shared.at.run)
        at.step = step_after_first_person(in);
    else if (pages_someone_else(in, &next, user))
        return next;
    at.to_acker = at.to_assignee = at.skips_wait = false;
    at.is_escalated = true;
    return find_in_run(in, user, &at) ? at : next;
}

/* Without these facts, the users of the skipped steps would be paged as successors (R8). */
void skip_recipients(const struct decide_input *in, const struct position *at,
                     struct new_facts *ret)
{
    struct contacts all CLEARED_CONTACTS = no_contacts(in);

    REQUIRE(in->violations, at->is_escalated);
    add_steps_up_to(in, at, &all);
    VEC_EACH (&all, const struct contact, c) {
        if (c->user.n > 0 && (in->facts->shared.at.to_acker || has_escalated(in->facts, c->user)))
            add_fact(ret, FACT_PAGE_SKIPPED)->page.target =
                arena_str(new_facts_arena(ret), c->target);
    }
}

bool has_escalated(const struct incident_facts *f, struct str user)
{
    VEC_EACH (&f->actions, const struct incident_action, d) {
        if (action_is(d, ACTION_ESCALATED) && d->at.run == f->shared.at.run &&
            str_eq_c(user, d->by))
            return user.n > 0;
    }
    return false;
}
