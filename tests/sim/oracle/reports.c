#include "tests/sim/oracle/reports.h"

/* After an edge restarts or resumes, senders have this long to repeat their alerts. */
#define GRACE_PERIOD_S 300
/* M1: A replica that has not posted for this long has missed two resends. */
#define AWAITED_S 135
#define NOTICE_DUE_S 15

/* The posts of one replica that have the same startsAt. */
struct report {
    unsigned replica;
    int starts, expires, grace_ends;
    unsigned interrupted; /* The edges that have been down since they last received it. */
    unsigned edges;       /* The edges that may have it as firing. */
    int awaited_until;    /* After another replica has resolved the alert. Otherwise, it is 0. */
    bool is_withdrawn;    /* The replica has posted a resolve. */
    bool is_resolved;     /* An edge has accepted that resolve. */
};

struct alert {
    bool is_repeated;
    int ends; /* When it expires, or when its current gap began. */
    int gap;  /* The length of its last gap. */
    unsigned holders;
    struct {
        struct report *v;
        size_t n, cap;
    } reports;
};

static struct report *report_of(struct alert *a, const struct event *post)
{
    VEC_EACH (&a->reports, struct report, r) {
        if (!a->is_repeated || (r->replica == post->replicas && r->starts == post->starts))
            return r;
    }
    *VEC_PUSH(&a->reports) = (struct report){.replica = post->replicas, .starts = post->starts};
    return &a->reports.v[a->reports.n - 1];
}

/* Returns whether the post is the first of its report. */
static bool fire(struct alert *a, const struct event *post)
{
    struct report *r = report_of(a, post);
    bool is_first = r->expires == 0 || !a->is_repeated;

    if (post->response > ACCEPTED)
        return false;
    r->expires = a->is_repeated ? post->t + EXPIRES_S : NEVER;
    r->edges |= a->is_repeated ? post->nodes : sites_of(post->nodes);
    r->interrupted &= ~post->nodes;
    r->is_withdrawn = r->is_resolved = false;
    r->awaited_until = 0;
    if (post->response == ACCEPTED) {
        /* M1: A new startsAt ends the wait for the replica's old one. */
        VEC_EACH (&a->reports, struct report, old) {
            if (old->replica == r->replica)
                old->awaited_until = (int)min_i64(old->awaited_until, post->t);
        }
        a->gap = a->ends > post->t ? a->gap : post->t - a->ends;
        a->holders = (a->ends > post->t ? a->holders : 0) | post->nodes;
        a->ends = r->expires;
    }
    return is_first;
}

/* M1: A resolve that a replica repeats has no further effect. */
static void resolve(struct alert *a, const struct event *post)
{
    struct report *r = report_of(a, post);

    VEC_EACH (&a->reports, struct report, other) {
        if (!r->is_resolved && other->replica != r->replica && other->awaited_until == 0)
            other->awaited_until = other->expires - EXPIRES_S + AWAITED_S;
    }
    if (!r->is_resolved)
        a->ends = (int)min_i64(a->ends, post->t);
    r->is_withdrawn = true;
    if (post->response == ACCEPTED) {
        r->is_resolved = true;
        r->edges &= ~post->nodes;
    }
}

static void describe(struct alert *a, const struct second *s, int t, int index,
                     struct reported *ret)
{
    a->holders &= ~s->wiped;
    ret->holders[index] = (uint8_t)a->holders;
    VEC_EACH (&a->reports, struct report, r) {
        if ((r->edges & ~s->up) && t < max_i64(r->expires, r->grace_ends)) {
            r->interrupted |= r->edges & ~s->up;
            r->grace_ends = t + GRACE_PERIOD_S;
            r->awaited_until = r->awaited_until >= t ? t + AWAITED_S : r->awaited_until;
        }
        if (!r->is_withdrawn && t == r->awaited_until && t < a->ends && a->gap > NOTICE_DUE_S)
            ret->renewed |= (uint8_t)ONE(index);
    }
    if (t < a->ends) {
        ret->firing |= (uint8_t)ONE(index);
        return;
    }
    VEC_EACH (&a->reports, struct report, r) {
        /* An edge passes a resolve that is posted only once to its peer. */
        EACH_IN (a->is_repeated ? 0 : r->edges, edge)
            r->edges &= s->steady[edge] & EDGES & ~r->edges ? ~ONE(edge) : ~0U;
        if (r->expires > 0)
            ret->reporters[index] = (uint8_t)(r->is_resolved ? 0 : r->edges);
        if (r->is_withdrawn && t < r->expires && (!r->is_resolved || (r->edges & s->up)))
            ret->stale |= (uint8_t)ONE(index);
        if (!r->is_withdrawn && t < r->grace_ends && (r->interrupted & s->up))
            ret->stale |= (uint8_t)ONE(index);
        if (r->awaited_until != 0 && t >= r->awaited_until)
            continue;
        if (!r->is_withdrawn && r->expires > 0 && r->expires >= a->ends &&
            t < a->ends + REOPEN_WINDOW_S)
            ret->in_doubt |= (uint8_t)ONE(index);
    }
}

struct reports *reports_new(const struct paths *p, const struct event *declared)
{
    struct reports *all = xcalloc(1, sizeof(*all));

    for (int i = 0; i < ALERTS; i++) {
        struct alert a = {.is_repeated = declared->verb == DECLARE && !declared->once};
        const struct event *e = p->record->events.v, *end = e + p->record->events.n;

        for (int t = 0; t <= p->record->end; t++) {
            for (; e < end && e->t <= t; e++) {
                if (e->incident != declared->incident || e->verb == SILENCE ||
                    !(e->verb == CREATE ? i == 0 : HAS(e->alerts, i)))
                    continue;
                if (e->verb == RESOLVE)
                    resolve(&a, e);
                else if (fire(&a, e))
                    all->at[t].started |= (uint8_t)ONE(i);
            }
            describe(&a, &p->at[t], t, i, &all->at[t]);
        }
        VEC_CLEAR(&a.reports);
    }
    return all;
}

struct reports *reports_of_cause(const struct paths *p)
{
    VEC_EACH (&p->record->events, const struct event, e) {
        if (e->verb == DECLARE && e->kind == KIND_CAUSE)
            return reports_new(p, e);
    }
    return xcalloc(1, sizeof(struct reports));
}
