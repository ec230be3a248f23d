/* Checks that the edges of a site converge on the same version of each silence. It must be the
 * latest version, unless the edge that accepted that version has lost its database since. An
 * expired silence that becomes active again is detected as an older version. */
#include "tests/sim/checks/check.h"

static const struct h_silence *view_of(const struct sim *s, int node, const char *id)
{
    VEC_EACH (&s->h.silence_views, const struct h_silence, v) {
        if (v->node == node && v->id == id)
            return v;
    }
    return NULL;
}

static bool was_partitioned(const struct sim *s, int site, int64_t t)
{
    return check_site_fault(s, site, t, t,
                            BIT(MARK_FAULT_EDGES_CUT) | BIT(MARK_FAULT_EDGES_ONE_WAY) |
                                BIT(MARK_FAULT_EDGES_CLOG));
}

/* Checks that every edge of the site has this version of the silence or a later one. */
static void check_version(struct sim *s, const struct h_silence *v)
{
    int site = v->node / s->edges_n;

    if (check_store_lost(s, v->node, v->t, s->h.end_at))
        return;
    for (int k = 0; k < s->edges_n; k++) {
        int node = sim_site_edge(s, site, k);
        const struct h_silence *has = view_of(s, node, v->id);

        if (has == NULL)
            history_violation(s, s->h.end_at, "silence", "%s has not heard of silence %.8s of %s",
                              s->nodes[node].id, v->id, s->nodes[v->node].id);
        else if (has->updated_ms < v->updated_ms)
            history_violation(s, s->h.end_at, "silence",
                              "%s has an older silence %.8s (%s) than %s made at %.3f (%s)",
                              s->nodes[node].id, v->id, has->comment, s->nodes[v->node].id,
                              (double)v->t / 1000, v->comment);
    }
    history_mark(s, was_partitioned(s, site, v->t) ? MARK_CLUSTER_SILENCE_APART
                                                   : MARK_CLUSTER_SILENCE_TRAVELLED);
}

/* Checks that all edges of the site return the same version of the silence. */
static void check_agreement(struct sim *s, const struct h_silence *v)
{
    for (int k = 0; k < s->edges_n; k++) {
        int node = sim_site_edge(s, v->node / s->edges_n, k);
        const struct h_silence *has = view_of(s, node, v->id);

        if (has == NULL || has->updated_ms != v->updated_ms || has->comment != v->comment ||
            has->ends_ms != v->ends_ms)
            history_violation(s, s->h.end_at, "silence", "%s and %s do not agree about %.8s",
                              s->nodes[node].id, s->nodes[v->node].id, v->id);
    }
}

void check_silence_convergence(struct sim *s)
{
    if (!cluster_is_on(s))
        return;
    VEC_EACH (&s->h.silences, const struct h_silence, v)
        check_version(s, v);
    VEC_EACH (&s->h.silence_views, const struct h_silence, v)
        check_agreement(s, v);
}
