/* Checks that each edge's ledger has exactly one final verdict for each firing of an alert and each
 * integration that it is routed to, and that this verdict matches the reference model. */
#include "tests/sim/workloads/verdicts.h"
#include "tests/sim/checks/check.h"

#include <stdio.h>

/* Time for a new firing to reach the edges. No group is flushed during it. */
#define DELIVERY_MS (5 * MS_PER_S)
#define FAILURE_DETECTION_MS (30 * MS_PER_S)

struct found {
    enum v_verdict verdict;
    /* Number of rows that record that no notification is needed. At most one is allowed. */
    unsigned skipped;
    bool ended;    /* A row records that the alert resolved before the flush. */
    bool notified; /* This edge sent the notification. */
    bool has_peers;
};

static enum v_verdict verdict_of(const struct h_verdict *l)
{
    switch (l->verdict) {
    case LEDGER_NOTIFIED:
    case LEDGER_SENT_BY_PEER:
        return l->firing ? V_NOTIFIED : V_NONE;
    case LEDGER_NOTIFY_FAILED:
        return l->firing ? V_FAILED : V_NONE;
    case LEDGER_SUPPRESSED:
        return V_MUTED;
    default:
        return strcmp(l->cause, NOT_NOTIFIED_ALREADY_SENT) == 0 ? V_KNOWN : V_ENDED;
    }
}

/* Returns whether the row applies to the integration. A row that names only the receiver applies to
 * all of its integrations. */
static bool is_for_integration(const struct h_verdict *l, int route, int hook)
{
    char receiver[8], entry[32];

    (void)snprintf(receiver, sizeof(receiver), "r%d", route);
    (void)snprintf(entry, sizeof(entry), "%s/webhook[%d]", receiver, hook);
    return strcmp(l->target, receiver) == 0 || strcmp(l->target, entry) == 0;
}

static struct found find_verdict(const struct sim *s, int node, const struct v_expected *e,
                                 int64_t to)
{
    const struct h_transition *t = &s->h.transitions.v[e->transition];
    uint64_t fp = s->alerts.v[t->alert].fp;
    struct found f = {.has_peers = s->edges_n > 1};

    VEC_EACH (&s->h.alert_verdicts, const struct h_verdict, l) {
        enum v_verdict v;

        if (l->node != node || l->fp != fp || l->t <= t->t + DELIVERY_MS || l->t > to ||
            !is_for_integration(l, e->route, e->hook))
            continue;
        v = verdict_of(l);
        f.verdict = v > f.verdict ? v : f.verdict;
        f.skipped += l->verdict == LEDGER_NOT_NOTIFIED;
        f.notified |= l->verdict == LEDGER_NOTIFIED && l->firing;
        f.ended |= v == V_ENDED;
    }
    return f;
}

static bool has_died(const struct sim *s, int node, int64_t by)
{
    VEC_EACH (&s->h.lives, const struct h_life, l) {
        if (l->node == node && l->to >= 0 && l->to <= by)
            return true;
    }
    return false;
}

/* Returns whether the source of the row's inhibition has resolved since its peer crashed. */
static bool has_unconfirmed_source(const struct sim *s, const struct h_verdict *l)
{
    int peer = 1 - l->node;
    char cause[32];

    if (s->edges_n < 2 || has_died(s, peer, l->t - FAILURE_DETECTION_MS))
        return false;
    VEC_EACH (&s->h.transitions, const struct h_transition, t) {
        if (t->firing || t->t > l->t || !has_died(s, peer, t->t))
            continue;
        (void)snprintf(cause, sizeof(cause), "inhibited:%016lx", s->alerts.v[t->alert].fp);
        if (strcmp(l->cause, cause) == 0)
            return true;
    }
    return false;
}

/* R1: the alerts that a crashed peer has shared keep inhibiting until its failure is detected. */
static bool is_muted_by_dead_peer(const struct sim *s, int node, const struct v_expected *e,
                                  int64_t to)
{
    const struct h_transition *t = &s->h.transitions.v[e->transition];

    VEC_EACH (&s->h.alert_verdicts, const struct h_verdict, l) {
        if (l->node == node && l->fp == s->alerts.v[t->alert].fp && l->t > t->t && l->t <= to &&
            is_for_integration(l, e->route, e->hook) && has_unconfirmed_source(s, l))
            return true;
    }
    return false;
}

/* Returns whether an edge's verdict is compatible with the model's. With two edges, the later one
 * may find that its peer has already notified the resolve, or has repeated an alert that the
 * receiver already knew. */
static bool is_as_expected(const struct found *f, enum v_verdict expected, bool others_notified)
{
    if (f->verdict == expected)
        return true;
    if (f->verdict == V_KNOWN && expected == V_NOTIFIED)
        return others_notified;
    return f->has_peers && (f->verdict == V_KNOWN || f->verdict == V_ENDED) &&
           (expected == V_KNOWN || expected == V_ENDED);
}

static void report_mismatch(struct sim *s, const struct v_expected *e, int node, const char *what,
                            enum v_verdict verdict)
{
    const struct h_transition *t = &s->h.transitions.v[e->transition];

    history_violation(s, t->t, "verdict", "%s at r%d/webhook[%d]: the ledger of %s %s %s, not %s",
                      s->alerts.v[t->alert].aid, e->route, e->hook, s->nodes[node].id, what,
                      v_verdict_names[verdict], v_verdict_names[e->verdict]);
}

/* Returns the time until which ledger rows belong to the firing that starts with `transition`. */
static int64_t end_of(const struct sim *s, size_t transition)
{
    const struct h_transition *v = s->h.transitions.v;

    for (size_t i = transition + 1; i < s->h.transitions.n; i++) {
        if (v[i].alert == v[transition].alert && v[i].firing)
            return v[i].t + DELIVERY_MS;
    }
    return s->h.end_at;
}

static void check_one(struct sim *s, const struct v_expected *e)
{
    struct found found[SIM_EDGES_MAX];
    int64_t to = end_of(s, e->transition);
    int notified = 0, dead = 0;

    for (int i = 0; i < s->edges_n; i++) {
        found[i] = find_verdict(s, i, e, to);
        notified += found[i].notified;
    }
    for (int i = 0; i < s->edges_n; i++) {
        const struct found *f = &found[i];

        if (has_died(s, i, to))
            dead++;
        else if (!is_as_expected(f, e->verdict, notified > f->notified) &&
                 !(f->verdict == V_MUTED && is_muted_by_dead_peer(s, i, e, to)))
            report_mismatch(s, e, i, "says", f->verdict);
        else if (f->skipped > 1 || (f->ended && f->verdict != V_ENDED))
            report_mismatch(s, e, i, "says more than one thing besides", f->verdict);
    }
    if (e->verdict == V_NOTIFIED && notified + dead == 0)
        report_mismatch(s, e, 0, "and of the others say that another one has", V_NOTIFIED);
    if (e->verdict != V_NONE)
        history_mark(s, (enum mark_kind)(MARK_VERDICT_MUTED + (int)e->verdict - V_MUTED));
}

void check_verdicts(struct sim *s)
{
    size_t n;
    struct v_expected *all = verdicts_expect(s, &n);

    for (size_t i = 0; i < n; i++)
        check_one(s, &all[i]);
    free(all);
}
