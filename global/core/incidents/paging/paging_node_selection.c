#include "global/core/incidents/paging/paging_node_selection.h"

#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/config/config.h"
#include "global/core/incidents/firings/unrelayed_peers.h"
#include "global/core/incidents/paging/unreachable_sites.h"
#include "global/core/incidents/record/firing_by_site.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/page_gate.h"
#include "global/core/incidents/record/system_alert.h"

struct choice {
    struct str incident;
    struct str winner;
    uint64_t weight;
};

static void add_candidate(struct choice *c, struct str node)
{
    uint64_t w = rendezvous_weight(node, c->incident);

    if (node.n == 0)
        return;
    if (c->winner.n == 0 || w > c->weight || (w == c->weight && str_cmp(node, c->winner) > 0)) {
        c->winner = node;
        c->weight = w;
    }
}

/* Returns whether the stale report is the only information about its alert, although other edges
 * of its group are live. The group is not unreachable then, so the node with paging duty pages. */
static bool is_only_report(const struct report *report)
{
    if (report->doubted || group_silent(report->stream) ||
        report_resolved_elsewhere(report) != NULL)
        return false;
    for (const struct report *same = NULL; (same = report_next_of_alert(report, same)) != NULL;) {
        if (stream_live(same->stream) && same->s.firing)
            return false;
    }
    return true;
}

static bool needs_paging(const struct report *report)
{
    return report->holds_open && report_may_page(report) &&
           (stream_live(report->stream) || is_only_report(report));
}

/* Iterates over one report that needs paging for each edge group of the site. Pass NULL as `after`
 * to start. */
static const struct report *next_group_to_page(const struct firing_site *first,
                                               const struct report *after)
{
    const struct report *report = after != NULL ? firing_index_next_group(after) : first->report;

    while (report != NULL && !needs_paging(report))
        report = firing_index_next(report);
    return report;
}

/* Adds the nodes that may have paging duty for the stream's edge group. Returns whether this node
 * has it. */
static bool add_group_candidates(const struct global *g, const struct stream *of, struct choice *c)
{
    const struct stream *s;
    bool self = false;

    TAILQ_FOREACH (s, &of->site->streams, site_link) {
        struct str holder = duty_possible_holder(g, s);

        if (!stream_same_group(s, of))
            continue;
        self |= duty_for_stream(g, s);
        if (!str_eq(holder, c->winner) && !str_eq_c(holder, node_name(g)))
            add_candidate(c, holder);
    }
    return self;
}

/* M7: nodes that are in contact know the same alerts and leases, so they choose the same node. The
 * candidates are the holders of paging duty where the incident is firing. For an incident without
 * alerts, they are all live nodes, preferably those that can store an acknowledgement. */
enum pager escalate_pager(const struct global *g, const struct incident *i, struct str *ret_winner)
{
    struct choice c = {.incident = incident_id(i)}, healthy = c;
    bool self = i->system != NULL;

    for (size_t n = 0; self && !system_alert_local(i->system) && n < node_config(g)->nodes_n; n++) {
        struct str name = node_config(g)->nodes[n].name;

        if (!global_peer_alive(g, name))
            continue;
        add_candidate(&c, name);
        if (!global_storage_is_failing(g, name))
            add_candidate(&healthy, name);
    }
    if (self && !node_storage_is_failing(g))
        add_candidate(&healthy, str_from(node_name(g)));
    VEC_EACH (&i->firing_sites, const struct firing_site, first) {
        for (const struct report *report = NULL;
             (report = next_group_to_page(first, report)) != NULL;)
            self |= add_group_candidates(g, report->stream, &c);
    }
    if (self) {
        add_candidate(&c, str_from(node_name(g)));
        if (healthy.winner.n > 0)
            c = healthy;
        add_candidate(&c, unrelayed_firing_peer(g, i));
        if (unrelayed_peer_cannot_name(g, i, c.winner))
            c.winner = str_from(node_name(g));
    } else if (incident_is_unreachable(g, i)) {
        c.winner = unrelayed_firing_peer(g, i);
        self = c.winner.n == 0;
        c.winner = self ? unreachable_pager(g, i) : c.winner;
    } else {
        self = unrelayed_peer_may_lack(g, i, c.winner);
    }
    *ret_winner = c.winner;
    if (!self || node_context(g)->stopping)
        return PAGER_NONE;
    return str_eq_c(c.winner, node_name(g)) ? PAGER_SELF : PAGER_OTHER;
}

enum pager pager_role(const struct global *g, const struct incident *i)
{
    return escalate_pager(g, i, &(struct str){0});
}

/* Unreachable nodes count too, because the remaining nodes detect a failure at different times and
 * must still agree on their order. */
size_t pager_takeover_rank(const struct global *g, const struct incident *i)
{
    uint64_t own;
    size_t ahead = 0;

    if (i->system == NULL)
        return 0;
    own = rendezvous_weight(str_from(node_name(g)), incident_id(i));
    for (size_t n = 0; n < node_config(g)->nodes_n; n++)
        ahead += rendezvous_weight(node_config(g)->nodes[n].name, incident_id(i)) > own;
    return ahead > 0 ? ahead - 1 : 0;
}

/* Returns whether this node has been running long enough to page a system incident, which may have
 * been acknowledged or resolved while the node was down. For other incidents, an edge grants paging
 * duty only after the node has received the other nodes' updates. System incidents need no paging
 * duty, so the node waits for DUTY_LEASE_MS after startup instead. */
static bool has_caught_up(const struct global *g, const struct incident *i)
{
    REQUIRE(node_violations(g), i->system != NULL);
    if (node_config(g)->nodes_n <= 1)
        return true;
    if (node_now(g).mono_ms < node_context(g)->caught_up_mono_ms)
        return false;
    /* No other node pages for a local alarm. */
    if (system_alert_local(i->system))
        return true;
    /* The incident was created after the startup, so this node has missed nothing. */
    if (system_alert_is_manual(i->system) && i->begun_mono_ms > 0)
        return true;
    return node_now(g).mono_ms - node_context(g)->started_mono_ms >= DUTY_LEASE_MS;
}

bool escalate_may_send(const struct global *g, const struct incident *i)
{
    struct str winner;

    if (node_context(g)->awaits_edits)
        return false;
    if (i->system != NULL)
        return !node_context(g)->stopping && has_caught_up(g, i);
    VEC_EACH (&i->firing_sites, const struct firing_site, first) {
        for (const struct report *report = NULL;
             (report = next_group_to_page(first, report)) != NULL;) {
            if (duty_allows_send(g, report->stream))
                return true;
        }
    }
    return (!node_context(g)->stopping && incident_is_unreachable(g, i)) ||
           (escalate_pager(g, i, &winner) == PAGER_OTHER && unrelayed_peer_may_lack(g, i, winner));
}

struct str pager_unreachable_node(const struct global *g)
{
    for (size_t n = 0; n < node_config(g)->nodes_n; n++) {
        struct str name = node_config(g)->nodes[n].name;

        if (!str_eq_c(name, node_name(g)) && !global_peer_alive(g, name))
            return name;
    }
    return STR_EMPTY;
}

bool pager_is_absent(const struct global *g, const struct incident *i, struct str winner)
{
    const struct mirror *m = mirror_find(g, winner, incident_id(i));

    /* No lease reports the failure for an incident without alerts, so the cluster decides. */
    if (i->system != NULL && global_cluster_liveness(g, winner) == CLUSTER_NODE_DEAD &&
        pager_takeover_rank(g, i) == 0)
        return true;
    return global_node_gone(g, winner) || (m != NULL && m->yields);
}
