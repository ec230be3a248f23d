/* Checks I11: every row is accounted for. At an edge, each accepted row must be replaced or freed
 * exactly once by the end of the run. A global node applies each row at most once per database, and
 * does not drop a row that it has never applied. */
#include "tests/sim/checks/check.h"

struct count {
    struct {
        const char *stream;
        uint64_t epoch, seq;
        int64_t node;
        uint64_t store_life;
    } key;
    uint64_t fp;
    unsigned accepted, ended, applied, duplicate;
    int64_t t;
    UT_hash_handle hh;
};

static struct count *count_of(struct count **table, const struct h_ledger *l)
{
    struct count probe = {0}, *c;

    probe.key.stream = l->stream;
    probe.key.epoch = l->epoch;
    probe.key.seq = l->seq;
    probe.key.node = l->node;
    probe.key.store_life = l->store_life;
    HASH_FIND(hh, *table, &probe.key, sizeof(probe.key), c);
    if (c == NULL) {
        c = xcalloc(1, sizeof(*c));
        c->key = probe.key;
        c->fp = l->fp;
        c->t = l->t;
        HASH_ADD(hh, *table, key, sizeof(c->key), c);
    }
    return c;
}

static void count_rows(struct sim *s, struct count **table)
{
    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        if (l->lost)
            continue;
        switch (l->verdict) {
        case LEDGER_ACCEPTED:
            count_of(table, l)->accepted++;
            break;
        case LEDGER_COALESCED:
        case LEDGER_FREED:
            count_of(table, l)->ended++;
            break;
        case LEDGER_APPLIED:
            count_of(table, l)->applied++;
            break;
        case LEDGER_DUPLICATE:
            count_of(table, l)->duplicate++;
            break;
        default:
            break;
        }
    }
}

/* Returns how often the row was accepted before the database was rolled back. A rolled-back
 * database keeps its older rows, so a row can be accepted before the rollback and freed after
 * it. */
static unsigned accepted_before(const struct count *table, const struct count *c)
{
    struct count probe = {.key = c->key}, *before;

    while (probe.key.store_life > 0) {
        probe.key.store_life--;
        HASH_FIND(hh, table, &probe.key, sizeof(probe.key), before);
        if (before != NULL && before->accepted > 0)
            return before->accepted;
    }
    return 0;
}

static void check_edge_row(struct sim *s, const struct count *table, const struct count *c)
{
    const struct sim_node *n = &s->nodes[c->key.node];
    unsigned accepted = c->accepted > 0 ? c->accepted : accepted_before(table, c);

    if (c->key.store_life != n->store_life || strcmp(c->key.stream, n->uuid) != 0)
        return; /* The row belongs to a database that has been lost. */
    if (accepted != 1 || c->ended > 1)
        history_violation(s, c->t, "I11", "row %lu/%lu of %s: accepted %u times, ended %u times",
                          c->key.epoch, c->key.seq, n->id, accepted, c->ended);
    else if (c->ended == 0)
        history_violation(s, c->t, "I11", "row %lu/%lu of %s has come to no end", c->key.epoch,
                          c->key.seq, n->id);
}

static void check_global_row(struct sim *s, const struct count *c)
{
    const struct sim_node *n = &s->nodes[c->key.node];

    if (c->applied > 1)
        history_violation(s, c->t, "I11", "%s applied row %lu/%lu of %.8s %u times", n->id,
                          c->key.epoch, c->key.seq, c->key.stream, c->applied);
}

/* The newest row that a global node has applied for an alert. A row may be dropped as a duplicate
 * only if it, or a newer row for the same alert, was already applied. */
struct newest {
    struct {
        const char *stream;
        uint64_t fp;
        int64_t node;
    } key;
    uint64_t epoch, seq;
    bool ended;                       /* The row resolved the alert. */
    const struct h_ledger *overruled; /* The last row that the node correctly ignored, or NULL. */
    UT_hash_handle hh;
};

/* Returns whether the edge had already replaced the row with a newer one. The global node then
 * received a void for the row before a delayed copy of it arrived. The newer row is checked
 * separately. */
static bool was_replaced(const struct sim *s, const struct h_ledger *row)
{
    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        if (l->t > row->t)
            break;
        if (l->verdict == LEDGER_COALESCED && l->stream == row->stream && l->fp == row->fp &&
            l->epoch == row->epoch && l->seq == row->seq)
            return true;
    }
    return false;
}

/* Returns whether the node correctly ignored a firing row from an edge with a rolled-back database.
 * The node either knows that the alert has resolved since, or has never seen the alert and knows
 * that another node resolved its incident. */
static bool is_overruled(const struct newest *known, const struct h_ledger *row)
{
    return (known->ended || known->epoch == 0) && strcmp(row->cause, "overruled") == 0;
}

/* The edge sends an ignored row again if it gets no receipt. */
static bool is_same_row(const struct h_ledger *a, const struct h_ledger *b)
{
    return a != NULL && a->epoch == b->epoch && a->seq == b->seq;
}

static void check_dropped_rows(struct sim *s)
{
    struct newest *table = NULL, *w, *next;

    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        struct newest probe = {0};

        if (l->lost || (l->verdict != LEDGER_APPLIED && l->verdict != LEDGER_DUPLICATE))
            continue;
        probe.key.stream = l->stream;
        probe.key.fp = l->fp;
        probe.key.node = l->node;
        HASH_FIND(hh, table, &probe.key, sizeof(probe.key), w);
        if (w == NULL) {
            w = xcalloc(1, sizeof(*w));
            w->key = probe.key;
            HASH_ADD(hh, table, key, sizeof(w->key), w);
        }
        if (l->verdict == LEDGER_APPLIED &&
            (l->epoch > w->epoch || (l->epoch == w->epoch && l->seq > w->seq))) {
            w->epoch = l->epoch;
            w->seq = l->seq;
            w->ended = strcmp(l->cause, "resolved") == 0;
        }
        if (is_overruled(w, l))
            w->overruled = l;
        if (l->verdict == LEDGER_DUPLICATE &&
            (l->epoch > w->epoch || (l->epoch == w->epoch && l->seq > w->seq)) &&
            !was_replaced(s, l) && !is_same_row(w->overruled, l))
            history_violation(s, l->t, "I11", "%s dropped row %lu/%lu of %.8s unapplied",
                              s->nodes[l->node].id, l->epoch, l->seq, l->stream);
    }
    HASH_ITER (hh, table, w, next) {
        HASH_DEL(table, w);
        free(w);
    }
}

void check_conservation(struct sim *s)
{
    struct count *table = NULL, *c, *next;

    check_dropped_rows(s);
    count_rows(s, &table);
    for (c = table; c != NULL; c = c->hh.next) {
        if (s->nodes[c->key.node].edge) {
            if (!s->o.quiet)
                check_edge_row(s, table, c);
        } else {
            check_global_row(s, c);
        }
    }
    HASH_ITER (hh, table, c, next) {
        HASH_DEL(table, c);
        free(c);
    }
}
