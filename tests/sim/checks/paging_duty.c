/* Checks I5: at any instant of simulation time, at most one global node holds paging duty for a
 * stream. The same applies to a site, as long as its edges can reach each other. A site is never
 * without a duty holder for long while one edge and one global node are healthy and connected. */
#include "tests/sim/checks/check.h"

/* Maximum time without a duty holder. An edge that was already running needs a lease, a heartbeat
 * and a round trip. An edge that has just started first waits a whole term, then waits for a global
 * node that may return, and then for that node to confirm what it has received. */
#define NO_HOLDER_MAX_MS (75 * MS_PER_S)
/* For this long after a partition between edges, two global nodes may hold paging duty for their
 * site. */
#define AFTER_PARTITION_MS (60 * MS_PER_S)

/* ---- At most one holder per stream and site ---- */

struct hold {
    struct {
        const char *of; /* A stream ID or a site name. */
        int64_t node;
    } key;
    unsigned life;
    int64_t until;
    UT_hash_handle hh;
};

static struct hold *hold_of(struct hold **table, const char *of, int node)
{
    struct hold probe = {.key = {.of = of, .node = node}}, *h;

    HASH_FIND(hh, *table, &probe.key, sizeof(probe.key), h);
    if (h == NULL) {
        h = xcalloc(1, sizeof(*h));
        h->key = probe.key;
        HASH_ADD(hh, *table, key, sizeof(h->key), h);
    }
    return h;
}

static void free_holds(struct hold *table)
{
    struct hold *h, *next;

    HASH_ITER (hh, table, h, next) {
        HASH_DEL(table, h);
        free(h);
    }
}

static int64_t held_until(const struct sim *s, const struct hold *h)
{
    return h->life == 0 ? 0 : min_i64(h->until, check_stopped_at(s, (int)h->key.node, h->life));
}

static void extend_hold(const struct h_ledger *l, struct hold *h)
{
    if (h->life != l->life || strcmp(l->cause, "yielded") == 0)
        h->until = 0;
    h->life = l->life;
    h->until = max_i64(h->until, l->until);
}

static void check_streams(struct sim *s)
{
    struct hold *table = NULL, *h;

    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        if (l->verdict != LEDGER_DUTY)
            continue;
        for (int g = 0; g < s->globals_n; g++) {
            int other = sim_global(s, g);

            if (other == l->node)
                continue;
            h = hold_of(&table, l->stream, other);
            if (h->life == 0)
                continue;
            if (held_until(s, h) > l->t)
                history_violation(s, l->t, "I5",
                                  "%s takes duty for %s (%.8s) while %s holds it until %.3f",
                                  s->nodes[l->node].id, l->site, l->stream, s->nodes[other].id,
                                  (double)h->until / 1000);
            else if (h->until != 0)
                history_mark(s, MARK_DUTY_MOVED);
            h->life = 0;
        }
        extend_hold(l, hold_of(&table, l->stream, l->node));
    }
    free_holds(table);
}

/* Returns whether the row records paging duty granted by a real edge, not by the adversary. */
static bool is_real_duty_row(const struct h_ledger *l)
{
    return l->verdict == LEDGER_DUTY && strncmp(l->stream, "aaaaaaaa", 8) != 0;
}

static int site_of(const struct sim *s, const char *name)
{
    int site = 0;

    while (site < s->sites_n - 1 && strcmp(s->site_names[site], name) != 0)
        site++;
    return site;
}

/* Returns whether a fault kept the site's edges from reaching each other at time t or shortly
 * before. */
static bool were_partitioned(const struct sim *s, int site, int64_t t)
{
    int first = sim_site_edge(s, site, 0), last = sim_site_edge(s, site, s->edges_n - 1);

    if (!cluster_is_on(s))
        return true;
    VEC_EACH (&s->h.faults, const struct h_fault, f) {
        bool between = (f->kind >= MARK_FAULT_EDGES_CUT && f->kind <= MARK_FAULT_EDGES_CLOG) ||
                       f->kind == MARK_FAULT_PAUSE || f->kind == MARK_FAULT_LOSS;

        if (between && f->node >= first && f->node <= last && f->from <= t &&
            f->to + AFTER_PARTITION_MS > t)
            return true;
    }
    return false;
}

static void check_sites(struct sim *s)
{
    struct hold *table = NULL;

    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        if (!is_real_duty_row(l))
            continue;
        for (int g = 0; g < s->globals_n; g++) {
            int other = sim_global(s, g);
            const struct hold *h = hold_of(&table, l->site, other);

            if (other == l->node || held_until(s, h) <= l->t)
                continue;
            if (were_partitioned(s, site_of(s, l->site), l->t))
                history_mark(s, MARK_DUTY_SPLIT);
            else
                history_violation(s, l->t, "I5",
                                  "%s takes duty for %s, whose edges hear each other, while %s "
                                  "holds it until %.3f",
                                  s->nodes[l->node].id, l->site, s->nodes[other].id,
                                  (double)held_until(s, h) / 1000);
        }
        extend_hold(l, hold_of(&table, l->site, l->node));
    }
    free_holds(table);
}

/* ---- No long period without a holder ---- */

/* Returns whether the fault can keep the edge and the global node from establishing paging duty.
 * Packet loss at any global node counts, because a node that loses half of its messages may be
 * granted duty again each time it responds. */
static bool affects_pair(const struct sim *s, const struct h_fault *f, int edge, int global)
{
    switch (f->kind) {
    case MARK_FAULT_CUT:
    case MARK_FAULT_ONE_WAY:
        return (f->node == edge && f->other == global) || (f->node == global && f->other == edge);
    case MARK_FAULT_CUT_SITE:
    case MARK_FAULT_OUTAGE:
        return f->other == edge / s->edges_n;
    case MARK_FAULT_CLOG:
        return f->node == global && (f->other < 0 || f->other == edge);
    case MARK_FAULT_CRASH:
    case MARK_FAULT_STOP:
    case MARK_FAULT_PAUSE:
    case MARK_FAULT_ISOLATE:
    case MARK_FAULT_DISK_FULL:
    case MARK_FAULT_DISK_ERROR:
    case MARK_FAULT_DISK_SLOW:
    case MARK_FAULT_REGRESS:
    case MARK_FAULT_WIPE:
        return f->node == edge || f->node == global;
    case MARK_FAULT_LOSS:
        return f->node == edge || !s->nodes[f->node].edge;
    default:
        return false;
    }
}

/* Returns whether the edge and the global node were both healthy and connected for NO_HOLDER_MAX_MS
 * without interruption in [from, to]. */
static bool were_healthy(const struct sim *s, int edge, int global, int64_t from, int64_t to)
{
    bool moved = true;

    while (moved) {
        moved = false;
        VEC_EACH (&s->h.faults, const struct h_fault, f) {
            if (f->from <= from + NO_HOLDER_MAX_MS && f->to > from &&
                affects_pair(s, f, edge, global)) {
                from = f->to;
                moved = true;
            }
        }
    }
    return from + NO_HOLDER_MAX_MS < to;
}

static void check_gap(struct sim *s, int site, int64_t from, int64_t to)
{
    if (to - from <= NO_HOLDER_MAX_MS)
        return;
    for (int k = 0; k < s->edges_n; k++) {
        for (int g = 0; g < s->globals_n; g++) {
            int edge = sim_site_edge(s, site, k), global = sim_global(s, g);

            if (!were_healthy(s, edge, global, from, to))
                continue;
            history_violation(
                s, to, "I5", "nobody held duty for %s from %.3f on, though %s reached %s",
                s->site_names[site], (double)from / 1000, s->nodes[edge].id, s->nodes[global].id);
            return;
        }
    }
}

static void check_held(struct sim *s, int site)
{
    const char *stream = NULL;
    int64_t held = 0;

    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        if (!is_real_duty_row(l) || strcmp(l->site, s->site_names[site]) != 0)
            continue;
        if (stream != NULL && l->stream != stream)
            history_mark(s, MARK_DUTY_TAKEN_OVER);
        stream = l->stream;
        check_gap(s, site, held, l->t);
        held = max_i64(held, min_i64(l->until, check_stopped_at(s, l->node, l->life)));
    }
    check_gap(s, site, held, s->h.end_at);
}

void check_paging_duty(struct sim *s)
{
    check_streams(s);
    check_sites(s);
    for (int i = 0; i < s->sites_n && !s->o.quiet; i++)
        check_held(s, i);
}
