/* Computes which nodes can reach each other at a given time, and the resulting deadlines for
 * replication and paging. */
#include "tests/sim/escalation/checks.h"

static const struct esc_topology *topology_at(const struct esc_incident *i, int64_t t)
{
    const struct escalation *x = i->s->escalation;
    size_t n = x->topologies.n - 1;

    while (n > 0 && x->topologies.v[n].from > t)
        n--;
    return &x->topologies.v[n];
}

static const struct esc_topology *last_change(const struct esc_incident *i, int64_t t)
{
    const struct esc_topology *top = topology_at(i, t);

    while ((top->changed & (i->edges | i->globals)) == 0)
        top--;
    return top;
}

int64_t esc_last_change(const struct esc_incident *i, int64_t t)
{
    return last_change(i, t)->from;
}

unsigned esc_running(const struct esc_incident *i, unsigned nodes, int64_t t)
{
    return nodes & topology_at(i, t)->up;
}

unsigned esc_connected(const struct esc_incident *i, int64_t t)
{
    const struct esc_topology *top = topology_at(i, t);
    unsigned edges = 0;

    for (int g = sim_global(i->s, 0); g < i->s->nodes_n; g++)
        edges |= top->links[g] & i->edges;
    return edges;
}

int64_t esc_last_connected(const struct esc_incident *i, int64_t t)
{
    while (esc_connected(i, t) == 0)
        t = esc_last_change(i, t) - 1;
    return t;
}

int64_t esc_received_at(const struct esc_incident *i, unsigned nodes)
{
    int64_t first = ESC_NEVER;

    for (int n = 0; n < i->s->nodes_n; n++) {
        if ((nodes & BIT(n)) != 0)
            first = min_i64(first, i->received_at[n]);
    }
    return first;
}

/* Returns whether the two nodes can replicate to each other. Two global nodes can also replicate
 * through an edge that reaches both. */
static bool replicates(const struct esc_incident *i, const struct esc_topology *top, int a, int b)
{
    if ((top->links[a] & BIT(b)) != 0)
        return true;
    return (i->globals & BIT(a)) != 0 && (i->globals & BIT(b)) != 0 &&
           (top->links[a] & top->links[b] & i->edges) != 0;
}

static int64_t arrives_at(const struct esc_incident *i, int from, int64_t t, int to)
{
    if (from == to)
        return t;
    for (int64_t at = t + ESC_SLACK_MS; at < i->ended_at; at += MS_PER_S) {
        const struct esc_topology *top = last_change(i, at);

        if (at >= top->from + ESC_DUTY_MS && replicates(i, top, from, to))
            return at;
    }
    return ESC_NEVER;
}

int64_t esc_known_at(const struct esc_incident *i, int from, int64_t t, unsigned nodes)
{
    int64_t last = t;

    for (int n = 0; n < i->s->nodes_n; n++) {
        if ((nodes & BIT(n)) != 0)
            last = max_i64(last, arrives_at(i, from, t, n));
    }
    return last;
}

bool esc_is_isolated_page(const struct esc_incident *i, const struct esc_page *p, int64_t t)
{
    const struct esc_topology *top = topology_at(i, t);

    for (int g = sim_global(i->s, 0); g < i->s->nodes_n; g++) {
        if ((top->links[g] & i->edges) != 0 && arrives_at(i, p->node, p->t, g) <= t)
            return false;
    }
    return esc_connected(i, t) != 0;
}

/* Returns whether the site became unreachable while nothing else changed, which means that its last
 * duty holder is still running. */
static bool keeps_last_holder(const struct esc_incident *i, const struct esc_topology *top)
{
    return (top->changed & i->globals) == 0 && esc_connected(i, top->from - 1) != 0 &&
           esc_last_change(i, top->from - 1) + ESC_DUTY_MS <= top->from;
}

bool esc_must_page(const struct esc_incident *i, enum esc_duty duty, int64_t t)
{
    const struct esc_topology *top = last_change(i, t);
    unsigned edges = esc_connected(i, t);
    int64_t steady_ms = t - top->from;

    if (edges != 0)
        return steady_ms >= ESC_DUTY_MS && esc_received_at(i, edges) + ESC_SLACK_MS <= t;
    if (esc_received_at(i, i->globals & top->up) > t || (duty == ESC_POLICY && i->plan->hold))
        return false;
    if (duty == ESC_REQUEST && keeps_last_holder(i, top))
        return steady_ms >= ESC_DUTY_MS;
    return steady_ms >= i->plan->silent_after_ms + ESC_DUTY_MS;
}

/* Returns whether the global node has reached neither the site nor its peers for so long that it
 * must page by itself. */
static bool is_alone(const struct esc_incident *i, int node, int64_t t)
{
    return esc_running(i, i->globals & BIT(node), t) != 0 && topology_at(i, t)->links[node] == 0 &&
           i->received_at[node] <= t &&
           t - esc_last_change(i, t) >= i->plan->silent_after_ms + ESC_DUTY_MS;
}

int64_t esc_deadline(const struct esc_incident *i, enum esc_duty duty, int node, int64_t stored_at,
                     int64_t due)
{
    int64_t known_at[SIM_NODES_MAX];

    for (int g = sim_global(i->s, 0); g < i->s->nodes_n; g++)
        known_at[g] = arrives_at(i, node, stored_at, g);
    for (int64_t t = due + ESC_SLACK_MS; t < i->ended_at; t += MS_PER_S) {
        bool known = true;

        for (int g = sim_global(i->s, 0); g < i->s->nodes_n; g++)
            known &= esc_running(i, BIT(g), t) == 0 || known_at[g] <= t;
        if (esc_must_page(i, duty, t) &&
            (known || (esc_connected(i, t) == 0 && is_alone(i, node, t))))
            return t;
    }
    return ESC_NEVER;
}
