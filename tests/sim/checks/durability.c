/* Checks I1: data is on disk before a node confirms it, and it reaches every global node. */
#include "tests/sim/checks/check.h"

/* The newest row that a node has for one alert of one stream. */
struct newest_row {
    struct {
        const char *stream;
        uint64_t fp;
        int node;
        int zero;
    } key;
    uint64_t epoch, seq;
    unsigned store_life;
    bool firing;
    UT_hash_handle hh;
};

static struct newest_row *find_row(struct newest_row **table, const char *stream, uint64_t fp,
                                   int node, bool make)
{
    struct newest_row probe = {.key = {.stream = stream, .fp = fp, .node = node}}, *w;

    HASH_FIND(hh, *table, &probe.key, sizeof(probe.key), w);
    if (w == NULL && make) {
        w = xcalloc(1, sizeof(*w));
        w->key = probe.key;
        HASH_ADD(hh, *table, key, sizeof(w->key), w);
    }
    return w;
}

static void record_row(struct newest_row **table, const struct h_ledger *l, int node, bool firing)
{
    struct newest_row *w = find_row(table, l->stream, l->fp, node, true);

    if (l->epoch < w->epoch || (l->epoch == w->epoch && l->seq < w->seq))
        return;
    w->epoch = l->epoch;
    w->seq = l->seq;
    w->store_life = l->store_life;
    w->firing = firing;
}

static bool is_resolve(const struct h_ledger *l)
{
    return strcmp(l->cause, "explicit") == 0 || strcmp(l->cause, "timeout") == 0 ||
           strcmp(l->cause, "anti_entropy") == 0;
}

static void check_replicated(struct sim *s, struct newest_row *accepted,
                             struct newest_row **applied)
{
    for (struct newest_row *w = accepted; w != NULL; w = w->hh.next) {
        const struct sim_node *edge = &s->nodes[w->key.node];

        if (w->store_life != edge->store_life || strcmp(w->key.stream, edge->uuid) != 0)
            continue; /* The row belongs to an earlier database of this edge. */
        for (int g = 0; g < s->globals_n; g++) {
            int node = sim_global(s, g);
            const struct newest_row *have =
                find_row(applied, w->key.stream, w->key.fp, node, false);
            bool forgot = have == NULL || have->store_life != s->nodes[node].store_life;

            /* The global node has lost its database since, and edges do not resend resolves. */
            if (!w->firing && forgot && s->nodes[node].store_life > 1)
                continue;
            if (have == NULL || have->epoch < w->epoch ||
                (have->epoch == w->epoch && have->seq < w->seq))
                history_violation(s, s->now, "I1", "fp %016lx seq %lu of %s never reached %s",
                                  w->key.fp, w->seq, edge->id, s->nodes[node].id);
        }
    }
}

void check_durability(struct sim *s)
{
    struct newest_row *accepted = NULL, *applied = NULL, *w, *next;

    VEC_EACH (&s->h.answers, const struct h_answer, a) {
        if (!a->durable)
            history_violation(s, a->t, "I1", "%s answered 200 for %s (%s) and has not stored it",
                              s->nodes[a->node].id, a->aid, a->firing ? "firing" : "resolved");
    }
    VEC_EACH (&s->h.receipts, const struct h_receipt, r) {
        if (r->disk_epoch < r->epoch || (r->disk_epoch == r->epoch && r->disk_cursor < r->cursor))
            history_violation(s, r->t, "I1", "%s receipted %lu of %.8s and has stored %lu",
                              s->nodes[r->node].id, r->cursor, r->stream, r->disk_cursor);
    }
    if (s->o.quiet)
        return;
    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        if (l->lost)
            continue;
        if (l->verdict == LEDGER_ACCEPTED)
            record_row(&accepted, l, l->node, !is_resolve(l));
        if (l->verdict == LEDGER_APPLIED)
            record_row(&applied, l, l->node, true);
    }
    check_replicated(s, accepted, &applied);
    HASH_ITER (hh, accepted, w, next) {
        HASH_DEL(accepted, w);
        free(w);
    }
    HASH_ITER (hh, applied, w, next) {
        HASH_DEL(applied, w);
        free(w);
    }
}
