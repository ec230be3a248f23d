/* Finds the people and receivers behind steps and requests (R8). */
#include "common/core/escalation/decide/rules.h"

#include "common/base/vec.h"

void contacts_clear(struct contacts *c)
{
    arena_free(c->strings);
    VEC_CLEAR(&c->shifts);
    VEC_CLEAR(c);
}

/* A low-urgency run that has reached someone stays in its team. */
struct contacts no_contacts(const struct decide_input *in)
{
    return (struct contacts){
        .rules = in->urgency.is_low ? CONTACTS_LOW_URGENCY : CONTACTS_HIGH_URGENCY,
        .skip_parent = in->urgency.is_low && deliveries_run_reached(in->facts)};
}

bool contacts_have(const struct contacts *l, const char *target)
{
    VEC_EACH (l, const struct contact, c) {
        if (str_eq_c(c->target, target))
            return true;
    }
    return false;
}

bool contacts_have_user(const struct contacts *l, struct str user)
{
    VEC_EACH (l, const struct contact, c) {
        if (user.n > 0 && str_eq(c->user, user))
            return true;
    }
    return false;
}

bool contact_has_step_page(const struct decide_input *in, const struct contact *c,
                           const struct reason *reason)
{
    const struct reason of_rule = reason_of_reminder(reason, c->reminder);

    return step_page_find(&in->facts->step_pages, c->target, &of_rule) != NULL;
}

/* ---- steps and requests ---- */

void add_recipients(const struct decide_input *in, struct addressee who, struct contacts *ret)
{
    in->lookups->add_contacts(in->of, who, ret);
}

void add_step(const struct decide_input *in, unsigned phase, int step, struct contacts *ret)
{
    add_recipients(in, (struct addressee){.kind = TO_STEP, .phase = phase, .step = step}, ret);
}

void add_steps(const struct decide_input *in, unsigned phase, int steps_n, struct contacts *ret)
{
    for (int step = 0; step < steps_n && step < in->policies[phase].steps_n; step++)
        add_step(in, phase, step, ret);
}

void add_first_paging_step(const struct decide_input *in, struct contacts *ret)
{
    size_t n = ret->n;

    for (int step = 0; ret->n == n && step < in->policies[0].steps_n; step++)
        add_step(in, 0, step, ret);
}

void add_steps_up_to(const struct decide_input *in, const struct position *at, struct contacts *ret)
{
    for (unsigned phase = 0; phase <= at->phase; phase++)
        add_steps(in, phase, phase < at->phase ? POLICY_STEPS_MAX : step_index(in, at) + 1, ret);
}

void add_policies(const struct decide_input *in, struct contacts *ret)
{
    for (unsigned phase = 0; phase <= in->facts->shared.at.phase; phase++)
        add_steps(in, phase, POLICY_STEPS_MAX, ret);
}

int step_index(const struct decide_input *in, const struct position *at)
{
    return (int)max_i64(0, position_step(at, in->policies[at->phase].waits));
}

struct str last_acker(const struct decide_input *in)
{
    const struct ack *a = ack_list_last(&in->facts->shared.acks);

    return a != NULL && user_is(in, str_from(a->user), USER_EXISTS) ? str_from(a->user) : STR_EMPTY;
}

bool user_may_go_first(const struct decide_input *in, struct str user)
{
    struct contacts all CLEARED_CONTACTS = {.rules = CONTACTS_ALL};

    if (user.n == 0)
        return false;
    add_recipients(in, (struct addressee){.kind = TO_ASSIGNEE}, &all);
    add_first_paging_step(in, &all);
    return contacts_have_user(&all, user) && !user_is(in, user, USER_IS_ABSENT);
}

void add_position(const struct decide_input *in, const struct position *at, struct contacts *ret)
{
    if (at->to_assignee)
        add_recipients(in, (struct addressee){.kind = TO_ASSIGNEE}, ret);
    else if (at->to_acker)
        add_recipients(in, (struct addressee){.kind = TO_USER, .user = last_acker(in)}, ret);
    else
        add_step(in, at->phase,
                 (int)min_i64(step_index(in, at), in->policies[at->phase].steps_n - 1), ret);
}

struct contacts decide_recipients(const struct decide_input *in, const struct position *at)
{
    struct contacts ret = no_contacts(in);

    ret.skip_parent &= at->run <= in->facts->shared.at.run;
    add_position(in, at, &ret);
    return ret;
}

struct contacts decide_request_recipients(const struct decide_input *in,
                                          const struct incident_action *request)
{
    struct contacts ret = no_contacts(in);

    add_recipients(in, (struct addressee){.kind = TO_REQUEST, .request = request}, &ret);
    return ret;
}

struct contacts decide_first_recipients(const struct decide_input *in)
{
    struct contacts ret = no_contacts(in);

    add_recipients(in, (struct addressee){.kind = TO_ASSIGNEE}, &ret);
    if (ret.n == 0)
        add_first_paging_step(in, &ret);
    return ret;
}

bool decide_policy_includes(const struct decide_input *in, const char *target)
{
    struct contacts all CLEARED_CONTACTS = {.rules = CONTACTS_ALL};

    add_policies(in, &all);
    return in->facts->shared.at.to_acker || contacts_have(&all, target);
}

bool run_knows_user(const struct decide_input *in, struct str user)
{
    const struct incident_facts *f = in->facts;

    VEC_EACH (&f->actions, const struct incident_action, d) {
        if (d->urgent && d->at.run + 1 == f->shared.at.run && str_eq_c(user, d->by))
            return true;
    }
    if (notified_has_user(&f->notified, user))
        return true;
    /* A full list may lack anyone. */
    if (f->notified.n >= NOTIFIED_MAX)
        return true;
    /* M4: the run has skipped the user who unacknowledged. */
    return f->shared.restart.run == f->shared.at.run && str_eq_c(user, f->shared.restart.skip);
}

/* ---- changes of the holder ---- */

bool follows_team_change(const struct incident_facts *f, const struct position *at)
{
    return f->shared.at.step < 0 && at->run == f->shared.at.run && f->notified.n > 0;
}

/* Returns whether the team's step immediately pages a target that the run has not paged, or with
 * `must_reach`, has not reached. */
static bool has_new_target(const struct decide_input *in, int step, bool must_reach)
{
    struct contacts all CLEARED_CONTACTS = no_contacts(in);

    add_step(in, 0, step, &all);
    VEC_EACH (&all, const struct contact, c) {
        if (c->after_ms == 0 &&
            (must_reach ? !deliveries_target_reached(in->facts, c->target)
                        : notified_find(&in->facts->notified, c->target) == NULL))
            return true;
    }
    return false;
}

/* R8: the new team's policy continues from the same position if its steps so far would have paged
 * no one else. */
bool decide_new_team_restarts(const struct decide_input *in)
{
    const struct decide_policy *p = &in->policies[0];
    const struct position *at = &in->facts->shared.at;
    bool is_past_round = at->phase > 0 || at->round > at->first_round;

    for (int step = 0; step < p->steps_n && (is_past_round || step <= step_index(in, at)); step++) {
        if (has_new_target(in, step, false))
            return true;
    }
    if (at->step < 0)
        return true;
    /* An incident from the root team may have had more rounds than the new policy allows. */
    return at->phase == 0 && !p->is_root && at->round - at->first_round > p->repeat;
}

int first_step_of_new_team(const struct decide_input *in)
{
    int step = 0;

    while (step + 1 < in->policies[0].steps_n && !has_new_target(in, step, true))
        step++;
    return step;
}

/* M4: a run that a user has asked for skips the first steps that page only that user. */
static int first_step_without(const struct decide_input *in, struct str user)
{
    for (int step = 0; user.n > 0 && step < in->policies[0].steps_n; step++) {
        struct contacts all CLEARED_CONTACTS = {.rules = CONTACTS_ALL};

        add_step(in, 0, step, &all);
        VEC_EACH (&all, const struct contact, c) {
            if (!str_eq(c->user, user))
                return step;
        }
    }
    return 0;
}

/* M4: returns whether a run would begin with this user and no other. A page ahead of that step
 * would only delay the backup. */
static bool run_begins_with_only(const struct decide_input *in, struct str user)
{
    struct contacts all CLEARED_CONTACTS = {.rules = CONTACTS_ALL};

    if (in->has_assignee)
        return false;
    add_first_paging_step(in, &all);
    VEC_EACH (&all, const struct contact, c) {
        if (c->user.n > 0 && !str_eq(c->user, user))
            return false;
    }
    return contacts_have_user(&all, user);
}

struct decide_holder holder_of(const struct decide_input *in, const char *skip)
{
    const struct incident_facts *f = in->facts;
    const struct decide_policy *policy = &in->policies[0];
    struct str acker = last_acker(in);
    struct decide_holder ret = {.restart_step = first_step_without(in, str_from(skip)),
                                .inherits_run = follows_team_change(f, &f->shared.at),
                                .has_assignee = in->has_assignee,
                                .has_acker = acker.n > 0};

    if (policy->waits) {
        ret.has_leading_wait = policy->steps_n > 1;
        ret.wait_ms = policy->delays_ms[0];
    }
    if (ret.inherits_run)
        ret.assignee_was_paged = facts_have_paged(f, str_from(f->shared.owner.user));
    if (ret.has_acker)
        ret.assignee_is_acker = str_eq_c(acker, f->shared.owner.user);
    /* Only a run for uncovered firings needs this lookup. */
    if (f->shared.new_alerts.n > 0 && is_answered(in))
        ret.acker_goes_first = user_may_go_first(in, acker) && !run_begins_with_only(in, acker);
    return ret;
}
