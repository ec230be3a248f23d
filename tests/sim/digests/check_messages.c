/* Checks I14, which says that a person's messages are limited by time and leave no incident out. */
#include "tests/sim/digests/digests.h"

#define INTERVAL_MS MS_PER_MIN
#define DRIFT_MS 50             /* A node's clock may be fast by 0.05%. */
#define SLACK_MS (5 * MS_PER_S) /* A commit, pacing and the network. */
/* The time that a page may need after a fault begins or ends. Paging duty moves within 45 s, and
 * Prometheus resends its alerts within a minute. */
#define RECOVERY_MS (105 * MS_PER_S)
#define ANY (-1)

/* A page that a message must include. */
struct due_page {
    int alert;
    int64_t from;     /* A message counts if it is in flight at this time or later. */
    int64_t at;       /* When the page is due. */
    int user, method; /* ANY if every message counts. */
    int node;         /* The global node that took the step, or ANY. */
};

static double seconds(int64_t ms)
{
    return (double)ms / MS_PER_S;
}

bool dig_has_fault(const struct sim *s, int64_t from, int64_t to)
{
    VEC_EACH (&s->h.faults, const struct h_fault, f) {
        if (f->from <= to && f->to >= from)
            return true;
    }
    return false;
}

/* ---- The number of messages ---- */

/* Returns the previous message that counts against the same limit, or NULL. */
static const struct dig_message *previous_of(const struct digests *x, const struct dig_message *m)
{
    for (size_t n = (size_t)(m - x->messages.v); n > 0; n--) {
        const struct dig_message *p = &x->messages.v[n - 1];

        if (!p->refused && p->node == m->node && p->life == m->life && p->user == m->user &&
            p->method == m->method && p->class == m->class)
            return p;
    }
    return NULL;
}

static void check_interval(struct sim *s, const struct dig_message *m)
{
    const struct dig_message *p = previous_of(digests_of(s), m);

    if (m->refused || p == NULL || m->t - p->t >= INTERVAL_MS - DRIFT_MS)
        return;
    /* The policy sets the pace of messages that continue to escalate a single incident, but a call
     * must not overlap the previous one. */
    if (!dig_is_digest(m) && m->id == p->id && (m->method == DIG_SMS || p->reported_at <= m->t))
        return;
    history_violation(s, m->t, "I14", "%s sends message #%td to %s only %.1f s after #%td",
                      s->nodes[m->node].id, m - digests_of(s)->messages.v, dig_user_names[m->user],
                      seconds(m->t - p->t), p - digests_of(s)->messages.v);
}

/* ---- Deadlines ---- */

static bool is_for(const struct dig_message *m, const struct due_page *p)
{
    return m->class == DIG_PAGE && (p->user == ANY || (int)m->user == p->user) &&
           (p->method == ANY || (int)m->method == p->method);
}

/* Returns the deadline if nothing fails. The page waits only for the rest of the minute that began
 * with the recipient's last message. */
static int64_t normal_deadline(const struct sim *s, const struct due_page *p)
{
    int64_t at = p->at;

    VEC_EACH (&digests_of(s)->messages, const struct dig_message, m) {
        if (is_for(m, p) && m->t <= p->at + SLACK_MS)
            at = max_i64(at, m->t + INTERVAL_MS);
    }
    return at + SLACK_MS;
}

static int64_t extend(int64_t deadline, int64_t failed_at, int64_t recovery_ms)
{
    if (failed_at > deadline)
        return deadline;
    return max_i64(deadline, failed_at + recovery_ms + INTERVAL_MS + SLACK_MS);
}

/* `node` is -1 for a partition of a site. */
static bool is_failing(const struct sim *s, int node, int64_t t)
{
    VEC_EACH (&s->h.faults, const struct h_fault, f) {
        if (f->node == node && f->from <= t && t < f->to)
            return true;
    }
    return false;
}

/* Returns whether the node that took the step has failed, and no global node can take over. */
static bool has_no_sender(const struct sim *s, const struct due_page *p, int64_t t)
{
    if (p->node == ANY || !is_failing(s, p->node, t))
        return false;
    for (int node = sim_global(s, 0); node < s->nodes_n; node++) {
        if (!is_failing(s, node, t))
            return is_failing(s, -1, t);
    }
    return true;
}

/* The wait starts again whenever a fault begins or ends, or the provider refuses a message. */
static int64_t deadline_of(const struct sim *s, const struct due_page *p)
{
    int64_t deadline = normal_deadline(s, p), before;

    do {
        before = deadline;
        while (has_no_sender(s, p, deadline))
            deadline += MS_PER_S;
        VEC_EACH (&s->h.faults, const struct h_fault, f)
            deadline = extend(extend(deadline, f->from, RECOVERY_MS), f->to, RECOVERY_MS);
        VEC_EACH (&digests_of(s)->messages, const struct dig_message, m) {
            if (m->refused && is_for(m, p))
                deadline = extend(deadline, m->answered_at, 0);
        }
    } while (deadline != before);
    return deadline;
}

/* ---- Coverage ---- */

static bool includes(const struct dig_message *m, int alert)
{
    return m->class == DIG_PAGE && !m->refused && (m->alerts & DIG_ALERT(alert)) != 0;
}

/* A page from an edge replaces any page of the global tier, because standby has its own steps. */
static bool is_covered(const struct sim *s, const struct due_page *p, int64_t deadline)
{
    VEC_EACH (&digests_of(s)->messages, const struct dig_message, m) {
        if (includes(m, p->alert) && m->answered_at >= p->from && m->t <= deadline &&
            (is_for(m, p) || s->nodes[m->node].edge))
            return true;
    }
    return false;
}

static void check_due(struct sim *s, struct due_page p, const char *what)
{
    const struct sim_alert *a = &s->alerts.v[p.alert];
    int64_t deadline = deadline_of(s, &p);

    if (deadline > DIG_END_MS || (!a->firing && a->ends_at <= deadline) ||
        (dig_replied(s, deadline) & DIG_ALERT(p.alert)) != 0 || is_covered(s, &p, deadline))
        return;
    history_violation(s, deadline, "I14", "no message to %s includes %s of %s, due at %.1f s",
                      p.user == ANY ? "anyone" : dig_user_names[p.user], what, a->alertname,
                      seconds(p.at));
}

/* Checks that the incident is paged, and is paged again until someone replies. */
static void check_escalation(struct sim *s, int alert)
{
    const struct digests *x = digests_of(s);
    int64_t fired_at = s->alerts.v[alert].starts_at;

    check_due(s, (struct due_page){alert, fired_at, fired_at + SLACK_MS, ANY, ANY, ANY},
              "the first page");
    VEC_EACH (&x->messages, const struct dig_message, m) {
        int64_t due = m->t + x->plan.delay_ms + SLACK_MS;

        if (includes(m, alert))
            check_due(s, (struct due_page){alert, m->answered_at + 1, due, ANY, ANY, ANY},
                      "the next step");
    }
}

/* Nodes that cannot reach each other may take the same step, and its pages are needed only once. */
static int64_t first_taken_at(const struct sim *s, const struct h_ledger *step)
{
    const struct h_ledger *l = s->h.ledger.v;

    while (l->verdict != LEDGER_STEP_CLAIMED || l->incident != step->incident ||
           l->phase != step->phase || l->round != step->round || l->step != step->step)
        l++;
    return l->t;
}

/* Checks that the step reaches its user by both contact methods. */
static void check_step(struct sim *s, int alert, const struct h_ledger *step)
{
    const struct dig_plan *plan = &digests_of(s)->plan;
    int user = (int)dig_step_user(&s->alerts.v[alert], step->phase, step->step);
    int64_t from = first_taken_at(s, step);

    check_due(s, (struct due_page){alert, from, step->t, user, DIG_SMS, step->node}, "the SMS");
    check_due(
        s,
        (struct due_page){alert, from, step->t + plan->call_after_ms, user, DIG_CALL, step->node},
        "the call");
}

void dig_check_messages(struct sim *s)
{
    const struct digests *x = digests_of(s);

    VEC_EACH (&x->messages, const struct dig_message, m)
        check_interval(s, m);
    for (int alert = 0; alert < (int)s->alerts.n; alert++) {
        check_escalation(s, alert);
        VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
            if (l->verdict == LEDGER_STEP_CLAIMED && l->incident == x->incidents[alert] && !l->lost)
                check_step(s, alert, l);
        }
    }
}
