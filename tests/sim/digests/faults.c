/* Injects faults at a node that has just sent a page, either before the provider responds or while
 * further pages wait for the next digest. */
#include "tests/sim/digests/digests.h"

/* A node that is shutting down has exited after this time. */
#define OUTAGE_MIN_MS (15 * MS_PER_S)

/* FAULT_SITE partitions the site from the global tier, or reconnects it if an edge sent the page.
 */
enum fault_kind { FAULT_KILL, FAULT_STOP, FAULT_CUT, FAULT_SITE, FAULT_KINDS };

static size_t record_fault(struct sim *s, int node, int64_t for_ms)
{
    *VEC_PUSH(&s->h.faults) = (struct h_fault){.from = s->now,
                                               .to = min_i64(s->now + for_ms, DIG_FAULTS_END_MS),
                                               .node = node,
                                               .other = -1};
    return s->h.faults.n - 1;
}

/* ---- Sites ---- */

static void cut_site(struct sim *s, int site, bool on)
{
    sim_trace(s, "fault    %s %s", s->site_names[site], on ? "is partitioned" : "reconnects");
    for (int edge = 0; edge < s->edges_n; edge++) {
        for (int global = 0; global < s->globals_n; global++)
            fault_cut(s, sim_site_edge(s, site, edge), sim_global(s, global), on);
    }
}

static void reconnect_site(struct sim *s, int site)
{
    size_t *partition = &digests_of(s)->site_partition[site];

    s->h.faults.v[*partition - 1].to = s->now;
    *partition = 0;
    cut_site(s, site, false);
}

static void on_partition_ends(struct sim *s, struct sim_event *e)
{
    if (digests_of(s)->site_partition[e->a] == e->b)
        reconnect_site(s, (int)e->a);
}

void dig_partition_site(struct sim *s, int site, int64_t for_ms)
{
    size_t *partition = &digests_of(s)->site_partition[site];
    struct sim_event *e;

    if (*partition != 0)
        return;
    *partition = record_fault(s, -1, for_ms) + 1;
    cut_site(s, site, true);
    e = sim_schedule(s, s->h.faults.v[*partition - 1].to, on_partition_ends);
    e->a = (uint64_t)site;
    e->b = *partition;
}

/* ---- Nodes ---- */

static void cut_node(struct sim *s, int node, bool on)
{
    for (int other = 0; other < s->nodes_n; other++) {
        if (other != node)
            fault_cut(s, node, other, on);
    }
}

static void on_node_recovers(struct sim *s, struct sim_event *e)
{
    sim_trace(s, "fault    %s recovers", s->nodes[e->a].id);
    digests_of(s)->busy[e->a] = false;
    if (e->b == FAULT_CUT)
        cut_node(s, (int)e->a, false);
    else
        node_start(s, &s->nodes[e->a]);
}

/* An edge is down only briefly, because no node can page for a site whose edges are all down. */
static void fail_node(struct sim *s, struct sim_node *n, enum fault_kind kind, int64_t min_ms)
{
    static const char *const names[] = {"killed", "restarted", "partitioned"};
    int64_t max_ms = n->edge && kind != FAULT_CUT ? MS_PER_MIN : 5 * MS_PER_MIN;
    size_t fault = record_fault(s, n->index, fault_length(s, min_ms, max_ms));
    struct sim_event *e = sim_schedule(s, s->h.faults.v[fault].to, on_node_recovers);

    sim_trace(s, "fault    %s is %s", n->id, names[kind]);
    e->a = (uint64_t)n->index;
    e->b = kind;
    digests_of(s)->busy[n->index] = true;
    if (kind == FAULT_KILL)
        node_crash(s, n);
    else if (kind == FAULT_STOP)
        node_stop(s, n);
    else
        cut_node(s, n->index, true);
}

static void kill_global_tier(struct sim *s)
{
    history_mark(s, MARK_DIGEST_TIER_KILLED);
    for (int node = sim_global(s, 0); node < s->nodes_n; node++) {
        if (!digests_of(s)->busy[node])
            fail_node(s, &s->nodes[node], FAULT_KILL, 3 * MS_PER_MIN);
    }
}

/* ---- Aiming ---- */

/* Returns whether an alert has been firing at the site for seconds and no page has named it. */
static bool has_queued_pages(const struct sim *s, int site)
{
    uint64_t paged = 0;

    VEC_EACH (&digests_of(s)->messages, const struct dig_message, m)
        paged |= m->alerts;
    VEC_EACH (&s->alerts, const struct sim_alert, a) {
        if (a->site == site && a->firing && a->starts_at + 3 * MS_PER_S < s->now &&
            (paged & DIG_ALERT(a - s->alerts.v)) == 0)
            return true;
    }
    return false;
}

static void on_fault(struct sim *s, struct sim_event *e)
{
    struct digests *x = digests_of(s);
    const struct dig_message *m = &x->messages.v[e->a];
    struct sim_node *n = &s->nodes[m->node];
    int site = s->alerts.v[__builtin_ctzll(m->alerts)].site;
    enum fault_kind kind = (enum fault_kind)rand_below(&s->rand.nemesis, FAULT_KINDS);
    bool in_flight = s->now < m->answered_at && dig_is_digest(m);

    if (x->faults_left == 0 || x->busy[n->index] || s->now + OUTAGE_MIN_MS > DIG_FAULTS_END_MS ||
        (!in_flight && !has_queued_pages(s, site)) ||
        (kind == FAULT_SITE && n->edge != (x->site_partition[site] != 0)))
        return;
    x->faults_left--;
    history_mark(s, MARK_DIGEST_KILL_QUEUED + (2 * n->edge + in_flight) * FAULT_KINDS + kind);
    if (kind == FAULT_KILL && !n->edge && rand_chance(&s->rand.nemesis, 4000))
        kill_global_tier(s);
    else if (kind != FAULT_SITE)
        fail_node(s, n, kind, kind == FAULT_KILL ? MS_PER_S : OUTAGE_MIN_MS);
    else if (n->edge)
        reconnect_site(s, site);
    else
        dig_partition_site(s, site, fault_length(s, OUTAGE_MIN_MS, 6 * MS_PER_MIN));
}

void dig_aim_fault(struct sim *s, size_t message)
{
    const struct dig_message *m = &digests_of(s)->messages.v[message];
    struct sim_node *n = &s->nodes[m->node];
    struct rand *r = &s->rand.nemesis;

    /* Edges send fewer pages than global nodes, so more of their pages are followed by a fault. */
    if (rand_chance(r, n->edge ? 4000 : 800))
        sim_schedule_for(s, rand_between(r, m->t, m->answered_at - 1), on_fault, n)->a = message;
    if (rand_chance(r, n->edge ? 5000 : 1500))
        sim_schedule_for(s, m->t + rand_between(r, 5 * MS_PER_S, MS_PER_MIN), on_fault, n)->a =
            message;
}
