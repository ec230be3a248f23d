/* Checks that each escalation step pages the user who is on call when the step is taken. A schedule
 * applies immediately, and an override applies as soon as it can have reached the node.
 *
 * Another user may be paged only for a page that is still pending from an earlier step, or for new
 * alerts in an incident that this user has acknowledged. */
#include "tests/sim/checks/check.h"

#define CLOCK_SKEW_MS (5 * MS_PER_S) /* Maximum clock skew between two nodes. */
/* Time for an override to reach all nodes when there is no fault. */
#define REPLICATION_MS (5 * MS_PER_S)
/* Maximum delay of an override request. Its duration counts from its arrival. */
#define REQUEST_DELAY_MS (20 * MS_PER_S)

static int64_t known_at(const struct sim *s, const struct h_override *o, int node)
{
    int64_t at = o->answered_at;

    if (node == o->node)
        return at;
    if (check_replicated_at(s, at - CHECK_REPLICATION_MS) == at &&
        check_replicated_at(s, at) == at + CHECK_REPLICATION_MS)
        return at + REPLICATION_MS;
    return check_replicated_at(s, at);
}

/* Returns an override of the schedule that may be active at time t, or NULL. Sets *ret_certain if
 * the override is definitely active and must have reached the node. */
static const struct h_override *override_at(const struct sim *s, const char *schedule, int64_t t,
                                            int node, bool *ret_certain)
{
    VEC_EACH (&s->h.overrides, const struct h_override, o) {
        if ((o->status != 200 && o->status > 0) || strcmp(o->schedule, schedule) != 0 ||
            t < o->asked_at - CLOCK_SKEW_MS || t > o->to + CLOCK_SKEW_MS + REQUEST_DELAY_MS)
            continue;
        *ret_certain = o->status == 200 && t >= known_at(s, o, node) && t < o->to - CLOCK_SKEW_MS;
        return o;
    }
    *ret_certain = false;
    return NULL;
}

/* Returns whether the user may have been on call for the step at the time when it was claimed. */
static bool may_be_on_call(const struct sim *s, const struct h_page *p,
                           const struct h_ledger *claim, const char *user)
{
    const char *schedule = shifts_schedule(p, claim->phase, claim->step);
    bool certain;
    const struct h_override *o = override_at(s, schedule, claim->t, claim->node, &certain);

    if (o != NULL && strcmp(o->user, user) == 0)
        return true;
    return !certain && (strcmp(shifts_planned(schedule, claim->t - CLOCK_SKEW_MS), user) == 0 ||
                        strcmp(shifts_planned(schedule, claim->t + CLOCK_SKEW_MS), user) == 0);
}

static bool has_acked(const struct sim *s, const struct h_page *p, const char *user)
{
    VEC_EACH (&s->h.user_actions, const struct h_action, a) {
        char who[SHIFTS_USER_MAX];

        shifts_reader(s, &s->h.pages.v[a->page], who);
        if (a->incident == p->incident && a->asked_at < p->sent_at && strcmp(who, user) == 0)
            return true;
    }
    return false;
}

/* Returns whether p may be a late page for an earlier step, because it comes from a later
 * notification rule or because a fault has delayed it. */
static bool may_be_pending(const struct sim *s, const struct h_ledger *claim,
                           const struct h_page *p)
{
    return shifts_is_reminder(p) ||
           check_replicated_at(s, claim->t) > claim->t + CHECK_REPLICATION_MS;
}

static void check_step_page(struct sim *s, const struct h_page *p)
{
    const struct h_ledger *last = NULL;
    char user[SHIFTS_USER_MAX];

    shifts_reader(s, p, user);
    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        bool same = l->phase == p->phase && l->round == p->round && l->step == p->step;

        if (l->verdict != LEDGER_STEP_CLAIMED || l->incident != p->incident || l->t > p->sent_at)
            continue;
        if ((same || may_be_pending(s, l, p)) && may_be_on_call(s, p, l, user))
            return;
        if (same)
            last = l;
    }
    if (last == NULL || (strncmp(p->reason, "new_alerts:", 11) == 0 && has_acked(s, p, user)))
        return;
    history_violation(s, p->sent_at, "shifts",
                      "%s pages %s for step %u.%u.%u of %.8s, taken at %.1f s, when somebody else "
                      "was on call",
                      s->nodes[p->node].id, p->target, p->phase, p->round, p->step, p->incident,
                      (double)last->t / 1000);
}

/* Checks that a page for a shift change goes to a user who is on call when it is sent. */
static void check_shift_change_page(struct sim *s, const struct h_page *p)
{
    char user[SHIFTS_USER_MAX];

    shifts_reader(s, p, user);
    for (unsigned step = 0; step <= 1; step++) {
        if (may_be_on_call(s, p, &(struct h_ledger){.t = p->sent_at, .node = p->node, .step = step},
                           user))
            return;
    }
    history_violation(s, p->sent_at, "shifts",
                      "%s pages %s for a shift change in %.8s, but another person is on call",
                      s->nodes[p->node].id, p->target, p->incident);
}

/* ---- Coverage marks ---- */

static void mark_coverage(struct sim *s, const struct h_page *p)
{
    const char *schedule = shifts_schedule(p, p->phase, p->step);
    char user[SHIFTS_USER_MAX], other[SHIFTS_USER_MAX];
    bool certain;
    const struct h_override *o = override_at(s, schedule, p->sent_at, p->node, &certain);

    shifts_reader(s, p, user);
    if (certain && strcmp(o->user, user) == 0)
        history_mark(s, MARK_SHIFT_OVERRIDDEN);
    for (const struct h_page *q = s->h.pages.v; q < p; q++) {
        if (!q->page || s->nodes[q->node].edge || q->incident != p->incident ||
            q->phase != p->phase || q->step != p->step || q->round == p->round)
            continue;
        shifts_reader(s, q, other);
        if (strcmp(other, user) != 0) {
            history_mark(s, MARK_SHIFT_CHANGED);
            return;
        }
    }
}

void check_on_call_users(struct sim *s)
{
    VEC_EACH (&s->h.pages, const struct h_page, p) {
        if (!p->page || s->nodes[p->node].edge)
            continue;
        if (check_is_shift_change(p))
            check_shift_change_page(s, p);
        else
            check_step_page(s, p);
        mark_coverage(s, p);
    }
}
