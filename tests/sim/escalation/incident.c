/* Answers queries about the acknowledgements and the escalation state of one incident, and runs the
 * checkers on each incident. */
#include "tests/sim/escalation/checks.h"

/* ---- Acknowledgements ---- */

/* Returns whether the node knows the acknowledgement's timeout. An edge receives a policy's
 * ack_timeout from the global tier, together with the incident. */
static bool knows_timeout(const struct esc_incident *i, const struct esc_action *ack, int node)
{
    if (i->plan->standby_timeout || (i->globals & (BIT(node) | BIT(ack->node))) != 0)
        return true;
    VEC_EACH (&i->pages, const struct esc_page, p) {
        if (esc_is_step(p))
            return esc_known_at(i, p->node, p->t, BIT(node) | BIT(ack->node)) <= ack->asked_at;
    }
    return false;
}

/* Returns when the acknowledgement ends at the latest if no user ends it. A later snooze extends
 * it, and a plain acknowledgement may also inherit the end of an earlier snooze. */
static int64_t own_end_at(const struct esc_incident *i, const struct esc_action *ack, int node)
{
    int64_t at = ack->answered_at + (ack->snooze_ms > 0 ? ack->snooze_ms : i->plan->ack_timeout_ms);

    if (ack->snooze_ms == 0 && (i->plan->ack_timeout_ms == 0 || !knows_timeout(i, ack, node)))
        return ESC_NEVER;
    VEC_EACH (&i->actions, const struct esc_action, a) {
        if (a->snooze_ms > 0 && esc_may_apply(a, ESC_ACK) && a->asked_at <= at &&
            (ack->snooze_ms == 0 || a->asked_at > ack->asked_at))
            at = max_i64(at, a->answered_at + a->snooze_ms);
    }
    return min_i64(ESC_NEVER, at);
}

static int64_t ack_ended_at(const struct esc_incident *i, const struct esc_action *ack, int node)
{
    int64_t at = own_end_at(i, ack, node);

    VEC_EACH (&i->actions, const struct esc_action, a) {
        /* The end of a later snooze also ends this acknowledgement. */
        if (a->snooze_ms > 0 && esc_accepted(a) && a->asked_at > ack->answered_at &&
            esc_known_at(i, ack->node, ack->answered_at, BIT(a->node)) <= a->asked_at)
            at = min_i64(at, max_i64(a->answered_at + a->snooze_ms,
                                     esc_known_at(i, a->node, a->answered_at, BIT(node))));
        if ((a->verb == ESC_UNACK || a->verb == ESC_ESCALATE) && esc_accepted(a) &&
            a->asked_at > ack->answered_at && a->asked_at < at &&
            esc_known_at(i, ack->node, ack->answered_at, BIT(a->node)) <= a->asked_at)
            at = min_i64(at, esc_known_at(i, a->node, a->answered_at, BIT(node)));
    }
    return at;
}

int64_t esc_ack_ended_at(const struct esc_incident *i, const struct esc_action *ack, unsigned nodes)
{
    int64_t last = 0;

    for (int n = 0; n < i->s->nodes_n; n++) {
        if ((nodes & BIT(n)) != 0)
            last = max_i64(last, ack_ended_at(i, ack, n));
    }
    return last;
}

bool esc_may_be_acked(const struct esc_incident *i, int64_t from, int64_t to,
                      const struct esc_action *except)
{
    VEC_EACH (&i->actions, const struct esc_action, a) {
        if (a == except || !esc_may_apply(a, ESC_ACK) || a->asked_at > to)
            continue;
        if (esc_ack_ended_at(i, a, i->globals) + ESC_SLACK_MS >= from)
            return true;
        /* An acknowledgement made during a partition takes effect at the reconnect, even if it has
         * already ended. */
        if (esc_last_connected(i, to) >= from &&
            esc_known_at(i, a->node, a->answered_at, i->globals) >= from)
            return true;
    }
    return false;
}

bool esc_may_have_acted(const struct esc_incident *i, enum esc_verb verb, unsigned users,
                        int64_t from, int64_t to)
{
    VEC_EACH (&i->actions, const struct esc_action, a) {
        if (esc_may_apply(a, verb) && (users & BIT(a->user)) != 0 && a->asked_at <= to &&
            esc_known_at(i, a->node, a->answered_at, i->globals) >= from)
            return true;
    }
    return false;
}

unsigned esc_answerers(const struct esc_incident *i, struct esc_target responder)
{
    int index = responder.kind == ESC_TO_TEAM ? ESC_BACK : responder.index;
    unsigned users = 0;

    if (responder.kind == ESC_TO_USER)
        return BIT(index);
    for (int v = 0; v <= (i->plan->changed_at != ESC_NEVER); v++) {
        const struct esc_schedule *schedule = &i->plan->versions[v].schedules[index];

        for (int k = 0; k < schedule->shifts_n; k++)
            users |= BIT(schedule->shifts[k].user);
    }
    return users;
}

/* ---- Steps ---- */

const struct esc_step *esc_step_of(const struct esc_incident *i, const struct esc_page *p)
{
    return &esc_version_at(i->plan, p->t)->policies[p->phase].steps[p->step];
}

unsigned esc_step_users(const struct esc_incident *i, const struct esc_step *step, int64_t from,
                        int64_t to)
{
    unsigned users = 0;

    for (int k = 0; k < step->targets_n; k++)
        users |= esc_target_users(i->plan, step->targets[k], from, to);
    return users;
}

const struct esc_page *esc_last_step(const struct esc_incident *i, int64_t t)
{
    const struct esc_page *last = NULL;

    VEC_EACH (&i->pages, const struct esc_page, p) {
        if (p->t <= t && esc_is_step(p))
            last = p;
    }
    return last;
}

/* Returns the time of the last acknowledgement whose end must restart the policy. An escalate
 * request also ends an acknowledgement, but it continues with the next step instead. */
static int64_t restarted_after(const struct esc_incident *i, int64_t t)
{
    int64_t last = 0;

    VEC_EACH (&i->actions, const struct esc_action, a) {
        if (a->verb == ESC_ACK && esc_accepted(a) && a->asked_at <= t &&
            esc_known_at(i, a->node, a->answered_at, esc_running(i, i->globals, t)) <= t &&
            !esc_may_have_acted(i, ESC_ESCALATE, ~0U, a->asked_at,
                                esc_ack_ended_at(i, a, i->globals)))
            last = a->asked_at;
    }
    return last;
}

const struct esc_page *esc_final_step(const struct esc_incident *i, int64_t t)
{
    const struct esc_policy *policy = &i->plan->versions[0].policies[ESC_OWNER];
    const struct esc_page *final = NULL, *previous = NULL;
    int64_t from;
    int rounds = 0;

    if (!i->plan->stop)
        return NULL;
    from = restarted_after(i, t);
    VEC_EACH (&i->pages, const struct esc_page, p) {
        if (!esc_is_step(p) || p->t < from || p->t > t)
            continue;
        if (p->phase == ESC_ROOT) {
            /* A partitioned node can page root for a round that another node has replaced. */
            if (final != NULL && esc_known_at(i, final->node, final->t, BIT(p->node)) <= p->t)
                final = NULL;
        } else if (p->step == policy->steps_n - 1) {
            rounds += previous == NULL || !esc_same_round(previous, p);
            previous = p;
            final = rounds > policy->repeat ? p : NULL;
        }
    }
    return final;
}

bool esc_silent_round_ended(const struct esc_incident *i, int64_t t)
{
    const struct esc_page *p = esc_last_step(i, t);

    return esc_connected(i, t) == 0 && p != NULL && p->phase == ESC_ROOT &&
           p->step == i->plan->versions[0].policies[ESC_ROOT].steps_n - 1 &&
           p->duplicate[0] != '\0' && p->t >= restarted_after(i, t);
}

int64_t esc_failure_known_at(const struct esc_incident *i, const struct esc_page *p, int64_t t)
{
    if (p->reported_at > t)
        return ESC_NEVER;
    return esc_known_at(i, p->reported_to, p->reported_at, esc_running(i, i->globals, t));
}

/* ---- Checking a run ---- */

static void find_times(struct esc_incident *i, size_t alert)
{
    const struct history *h = &i->s->h;
    uint64_t fp = i->s->alerts.v[alert].fp;

    VEC_EACH (&h->transitions, const struct h_transition, t) {
        if (t->alert == alert)
            *(t->firing ? &i->fired_at : &i->ended_at) = t->t;
    }
    for (int n = 0; n < SIM_NODES_MAX; n++)
        i->received_at[n] = ESC_NEVER;
    VEC_EACH (&h->answers, const struct h_answer, a) {
        if (a->fp == fp && a->firing)
            i->received_at[a->node] = min_i64(i->received_at[a->node], a->t);
    }
    VEC_EACH (&h->ledger, const struct h_ledger, l) {
        if (l->verdict == LEDGER_APPLIED && l->fp == fp && !l->lost)
            i->received_at[l->node] = min_i64(i->received_at[l->node], l->t);
    }
}

/* Numbers the policy restarts. One restart can cause several pages with the reason ack_ended, for
 * example after a takeover. */
static void count_restarts(struct esc_incident *i)
{
    int64_t restarted_at = 0;
    int restarts = 0;

    VEC_EACH (&i->pages, struct esc_page, p) {
        if (esc_is_step(p) && strcmp(p->reason, "ack_ended") == 0 && p->t > restarted_at &&
            (restarts == 0 || esc_may_have_acted(i, ESC_ACK, ~0U, restarted_at, p->t))) {
            restarted_at = p->t;
            restarts++;
        }
        p->restarts = restarts;
    }
}

/* If the shift changes while an inhibition holds back a step's pages, the step's first page goes to
 * the incoming user and has the reason shift_change. Counts such a page as the start of its step.
 */
static void find_delayed_steps(struct esc_incident *i)
{
    VEC_EACH (&i->pages, struct esc_page, p) {
        const struct esc_page *first = i->pages.v;

        while (first < p && (first->user < 0 || !esc_same_step(first, p)))
            first++;
        if (first == p)
            p->shift_change = false;
    }
}

static struct esc_incident collect_incident(struct sim *s, int alert)
{
    const struct sim_alert *a = &s->alerts.v[alert];
    struct esc_incident i = {.s = s,
                             .plan = &s->escalation->plan,
                             .name = a->aid,
                             .site = a->site,
                             .edges = esc_edges(s, a->site),
                             .globals = esc_globals(s),
                             .ended_at = s->h.end_at};

    find_times(&i, (size_t)alert);
    VEC_EACH (&s->escalation->pages, const struct esc_page, p) {
        if (p->alert == alert)
            *VEC_PUSH(&i.pages) = *p;
    }
    VEC_EACH (&s->escalation->actions, const struct esc_action, action) {
        if (action->alert == alert)
            *VEC_PUSH(&i.actions) = *action;
    }
    count_restarts(&i);
    if (s->o.inhibition)
        find_delayed_steps(&i);
    return i;
}

void esc_check(struct sim *s)
{
    struct esc_incident all[ESC_ALERTS_MAX] = {0};
    size_t n = s->alerts.n;

    for (size_t i = 0; i < n; i++)
        all[i] = collect_incident(s, (int)i);
    if (s->o.inhibition)
        esc_check_inhibition(all, n);
    for (struct esc_incident *i = all; i < all + n && !s->o.inhibition; i++) {
        esc_check_due(i);
        esc_check_answers(i);
        esc_check_acks(i);
        esc_check_rules(i);
        esc_check_silent(i);
    }
    for (size_t i = 0; i < n; i++) {
        VEC_CLEAR(&all[i].pages);
        VEC_CLEAR(&all[i].actions);
    }
}
