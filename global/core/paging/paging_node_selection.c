#include "global/core/paging/paging_node_selection.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "global/core/config/config.h"
#include "global/core/incident/firing_by_site.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/page_gate.h"
#include "global/core/incident/system_alert.h"
#include "global/core/incident/urgency.h"
#include "global/core/node/node.h"
#include "global/core/paging/reconcile.h"
#include "global/core/paging/unreachable_sites.h"
#include "global/core/replication/cluster.h"
#include "global/core/replication/mirrors.h"
#include "global/core/replication/node_status.h"
#include "global/core/sites/paging_duty_lease.h"
#include "global/core/sites/reported_alerts.h"
#include "global/core/sites/site_liveness.h"

#define SHARED_DUTY_WAIT_MS 1500
#define REOPENING_WAIT_MS (10 * MS_PER_MIN)

struct choice {
    struct str incident;
    struct str winner;
    uint64_t weight;
};

static void add_candidate(struct choice *c, struct str node)
{
    uint64_t w = rendezvous_weight(node, c->incident);

    if (c->winner.n == 0 || w > c->weight || (w == c->weight && str_cmp(node, c->winner) > 0)) {
        c->winner = node;
        c->weight = w;
    }
}

/* Returns whether the stale member is the only information about its alert, although other edges
 * of its group are live. The group is not unreachable then, so the node with paging duty pages. */
static bool is_only_report(const struct global *g, const struct member *m)
{
    const struct stream *s;

    if (m->doubted || group_silent(m->stream) || member_resolved_elsewhere(g, m) != NULL)
        return false;
    TAILQ_FOREACH (s, &m->stream->site->streams, site_link) {
        const struct member *same = stream_live(s) ? member_find(g, s, m->fp) : NULL;

        if (same != NULL && same->s.firing)
            return false;
    }
    return true;
}

static bool needs_paging(const struct global *g, const struct member *m)
{
    return member_holds_open(g, m) && member_may_page(m) &&
           (stream_live(m->stream) || is_only_report(g, m));
}

/* Iterates over one member that needs paging for each edge group of the site. Pass NULL as `after`
 * to start. */
static const struct member *next_group_to_page(const struct global *g,
                                               const struct firing_site *first,
                                               const struct member *after)
{
    const struct member *m = after != NULL ? firing_index_next_group(after) : first->member;

    while (m != NULL && !needs_paging(g, m))
        m = firing_index_next(m);
    return m;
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
        if (holder.n > 0 && !str_eq(holder, c->winner) && !str_eq_c(holder, node_name(g)))
            add_candidate(c, holder);
    }
    return self;
}

/* Adds the candidates for paging a system incident: this node and every other live node. */
static void add_live_candidates(const struct global *g, struct choice *c)
{
    add_candidate(c, str_from(node_name(g)));
    for (size_t n = 0; n < node_config(g)->nodes_n; n++) {
        struct str name = node_config(g)->nodes[n].name;

        if (!str_eq_c(name, node_name(g)) && global_peer_alive(g, name))
            add_candidate(c, name);
    }
}

/* Returns whether the mirror reports that all of the incident's alerts at the site have resolved.
 */
static bool reports_cleared(const struct mirror *m, const struct site *site)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL, *cleared = NULL;
    const struct stream *s;

    if (site == NULL || !m->has_cleared || json_view_parse_object(m->body, a, &o, NULL) < 0 ||
        JSON_GET(o, NULL, INTO_OBJECT("cleared", &cleared)) < 0 || cleared == NULL)
        return false;
    TAILQ_FOREACH (s, &site->streams, site_link) {
        if (json_view_find(cleared, str_from(s->uuid)) != NULL)
            return true;
    }
    return false;
}

/* Adds as candidates the nodes that also have the incident open, and that have paging duty for one
 * of its sites that this node cannot reach. */
static void add_remote_site_candidates(const struct global *g, const struct incident *i,
                                       struct choice *c)
{
    VEC_EACH (&i->sites, char *, name) {
        const struct node_status *f = NULL;

        if (node_hears_site(g, str_from(*name)))
            continue;
        while ((f = node_status_next_on_duty(g, str_from(*name), f)) != NULL) {
            const struct mirror *m = mirror_find(g, node_status_name(f), incident_id(i));

            if (m != NULL && m->ended_wall_ms == 0 &&
                !reports_cleared(m, site_find(g, str_from(*name))))
                add_candidate(c, node_status_name(f));
        }
    }
}

/* Adds the nodes that have taken over one of the incident's sites since this node lost contact with
 * it. Such a node has no mirror of the incident until it takes its first step. */
static void add_successor_candidates(const struct global *g, const struct incident *i,
                                     struct choice *c)
{
    VEC_EACH (&i->firing_sites, const struct firing_site, first) {
        struct str site = str_from(first->site->name);
        const struct node_status *f = NULL;

        if (first->site->duty || node_hears_site(g, site))
            continue;
        while ((f = node_status_next_on_duty(g, site, f)) != NULL) {
            if (mirror_find(g, node_status_name(f), incident_id(i)) == NULL)
                add_candidate(c, node_status_name(f));
        }
    }
}

/* Returns whether the node with paging duty may never have received the incident's alerts, because
 * it was down while their only edge was running. */
static bool is_unknown_to_holder(const struct global *g, const struct incident *i)
{
    if (node_context(g)->stopping || !pager_has_only_stale_alerts(i))
        return false;
    VEC_EACH (&i->firing_sites, const struct firing_site, first) {
        struct str holder = duty_holder(g, first->site);

        if (next_group_to_page(g, first, NULL) != NULL)
            return holder.n > 0 && !str_eq_c(holder, node_name(g)) &&
                   mirror_find(g, holder, incident_id(i)) == NULL;
    }
    return false;
}

bool pager_has_only_stale_alerts(const struct incident *i)
{
    const struct member *m;

    TAILQ_FOREACH (m, &i->holding, holding_link) {
        if (stream_live(m->stream))
            return false;
    }
    return !TAILQ_EMPTY(&i->holding);
}

/* Each node decides from its own information, because seeking agreement would delay the page for as
 * long as any node fails to respond. Nodes with the same information choose the same node. If their
 * information differs, two nodes may page and mark the pages as possible duplicates
 * (pager_may_be_duplicated), but at least one node always pages. */
enum pager escalate_pager(const struct global *g, const struct incident *i, struct str *ret_winner)
{
    struct choice c = {.incident = incident_id(i)};
    bool self = false;

    if (i->system != NULL) {
        self = !node_context(g)->stopping;
        if (system_alert_local(i->system))
            add_candidate(&c, str_from(node_name(g)));
        else
            add_live_candidates(g, &c);
    }
    VEC_EACH (&i->firing_sites, const struct firing_site, first) {
        for (const struct member *m = NULL; (m = next_group_to_page(g, first, m)) != NULL;)
            self |= add_group_candidates(g, m->stream, &c);
    }
    if (self && i->system == NULL) {
        add_candidate(&c, str_from(node_name(g)));
        add_remote_site_candidates(g, i, &c);
        add_successor_candidates(g, i, &c);
    } else if (incident_is_unreachable(g, i)) {
        c.winner = STR_EMPTY;
        add_remote_site_candidates(g, i, &c);
        self = c.winner.n == 0 && !node_context(g)->stopping;
        if (self)
            c.winner = unreachable_pager(g, i);
    } else if (!self) {
        self = is_unknown_to_holder(g, i);
    }
    *ret_winner = c.winner;
    if (!self)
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
 * duty, so the node waits for DUTY_LEASE_MS after startup instead, except for a manual incident
 * that was created after the startup. */
static bool has_caught_up(const struct global *g, const struct incident *i)
{
    if (node_config(g)->nodes_n > 1 && node_now(g).mono_ms < node_context(g)->caught_up_mono_ms)
        return false;
    return system_alert_local(i->system) || node_config(g)->nodes_n <= 1 ||
           (system_alert_is_manual(i->system) && i->begun_mono_ms > 0) ||
           node_now(g).mono_ms - node_context(g)->started_mono_ms >= DUTY_LEASE_MS;
}

bool escalate_may_send(const struct global *g, const struct incident *i)
{
    if (i->system != NULL)
        return !node_context(g)->stopping && has_caught_up(g, i);
    VEC_EACH (&i->firing_sites, const struct firing_site, first) {
        for (const struct member *m = NULL; (m = next_group_to_page(g, first, m)) != NULL;) {
            if (duty_allows_send(g, m->stream))
                return true;
        }
    }
    return (!node_context(g)->stopping && incident_is_unreachable(g, i)) ||
           is_unknown_to_holder(g, i);
}

/* Returns whether another node may be entitled to page the incident too. A system incident needs no
 * paging duty, and the incident's sites or edge groups may have granted their duty to different
 * nodes. */
static bool others_may_page(const struct global *g, const struct incident *i)
{
    if (i->system != NULL)
        return !system_alert_local(i->system);
    VEC_EACH (&i->firing_sites, const struct firing_site, first) {
        for (const struct member *m = first->member; m != NULL; m = firing_index_next_group(m)) {
            if (duty_until_for_group(g, m->stream) <= node_now(g).mono_ms)
                return true;
        }
    }
    return false;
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

static bool merges_sites(const struct incident *i)
{
    return i->system == NULL && i->rule != NULL && i->rule->mode == RULE_MERGE && i->rule->dedup;
}

static bool is_in_cluster(const struct global *g, struct str node)
{
    return str_eq_c(node, node_name(g)) ||
           (global_cluster_liveness(g, node) != CLUSTER_NODE_DEAD && global_peer_alive(g, node));
}

static bool lacks_node(const struct global *g)
{
    for (size_t n = 0; n < node_config(g)->nodes_n; n++) {
        if (!is_in_cluster(g, node_config(g)->nodes[n].name))
            return true;
    }
    return false;
}

/* Returns whether this node receives the site's alerts neither directly nor through a peer. */
static bool lacks_site(const struct global *g, const struct site *s)
{
    const struct node_status *f = NULL;

    if (site_connected(g, s) && !duty_has_lapsed(g, s))
        return false;
    do
        f = node_status_next_on_duty(g, str_from(s->name), f);
    while (f != NULL && !is_in_cluster(g, node_status_name(f)));
    return f == NULL;
}

/* Returns whether this node has lost both another node and a site. They may be on the other side of
 * a partition, and page there for the same incidents. */
static bool may_have_other_side(const struct global *g)
{
    for (const struct site *s = lacks_node(g) ? site_first(g) : NULL; s != NULL; s = site_next(s)) {
        if (lacks_site(g, s))
            return true;
    }
    return false;
}

static bool was_last_holder(const struct global *g, const struct site *site)
{
    const struct stream *s;

    TAILQ_FOREACH (s, &site->streams, site_link) {
        if (s->last_heard_mono_ms == site->last_heard_mono_ms)
            return strcmp(s->holder, node_name(g)) == 0;
    }
    return false;
}

bool pager_may_miss_reopening(const struct global *g, const struct incident *i)
{
    if (i->system != NULL || i->forced || !lacks_node(g) ||
        (i->ended_site != NULL && i->ended_site->duty) ||
        node_now(g).mono_ms - i->resolved_mono_ms >= REOPENING_WAIT_MS)
        return false;
    VEC_EACH (&i->sites, char *const, name) {
        const struct site *s = site_find(g, str_from(*name));

        if (s != NULL && lacks_site(g, s) && !was_last_holder(g, s))
            return true;
    }
    return false;
}

bool pager_may_be_partitioned(const struct global *g, const struct incident *i)
{
    return (others_may_page(g, i) && pager_unreachable_node(g).n > 0) ||
           (merges_sites(i) && site_count(g) > 1 && may_have_other_side(g));
}

/* Returns whether the live edges in the stream's site and group disagree about who has paging duty,
 * so that two nodes may page. This is the case if one edge grants duty to this node, while another
 * reports a different holder or has been silent for DUTY_LEASE_MS. A holder reported by an edge
 * that does not grant duty itself is ignored, because it is only an older copy of the granting
 * edge's decision. */
static bool site_is_split(const struct global *g, const struct stream *of)
{
    bool here = false, elsewhere = false;
    const struct stream *s;

    TAILQ_FOREACH (s, &of->site->streams, site_link) {
        if (!stream_same_group(s, of) || !stream_live(s))
            continue;
        if (duty_for_stream(g, s))
            here = true;
        else if (node_now(g).mono_ms - s->last_heard_mono_ms >= DUTY_LEASE_MS ||
                 (s->holder[0] != '\0' && strcmp(s->holder, node_name(g)) != 0 &&
                  !duty_granted_by_other_edge(s)))
            elsewhere = true;
    }
    return here && elsewhere;
}

static bool is_split(const struct global *g, const struct incident *i)
{
    bool alone = true;

    for (size_t n = 0; n < node_config(g)->nodes_n && alone; n++) {
        struct str name = node_config(g)->nodes[n].name;

        alone = str_eq_c(name, node_name(g)) || !global_peer_alive(g, name);
    }
    if (alone)
        return false;
    VEC_EACH (&i->firing_sites, const struct firing_site, first) {
        const struct stream *checked = NULL;

        for (const struct member *m = first->member; m != NULL; m = firing_index_next(m)) {
            if (m->stream == checked || !needs_paging(g, m))
                continue;
            checked = m->stream;
            if (site_is_split(g, checked))
                return true;
        }
    }
    return false;
}

/* Returns whether another node may be opening the same incident for a site that this node cannot
 * reach. Neither node would learn of the other before both have paged the first step, so the node
 * with the lower rendezvous weight marks its pages as possible duplicates. */
static bool may_be_opened_elsewhere(const struct global *g, const struct incident *i)
{
    uint64_t weight = rendezvous_weight(str_from(node_name(g)), incident_id(i));
    const struct node_status *f = NULL;

    if (i->at.step >= 0 || !merges_sites(i))
        return false;
    while ((f = node_status_next_with_unheard_site(g, f)) != NULL) {
        if (rendezvous_weight(node_status_name(f), incident_id(i)) > weight)
            return true;
    }
    return false;
}

/* Returns whether another node may have paged for an alert of this incident that has since
 * resolved, while that node had paging duty for the alert's site. Its mirror may still be in
 * transit, or may arrive late because the node is down. */
static bool may_have_unreported_page(const struct global *g, const struct incident *i)
{
    bool any_gone = pager_unreachable_node(g).n > 0;
    const struct member *m;

    if (i->at.step >= 0 || node_config(g)->nodes_n <= 1)
        return false;
    TAILQ_FOREACH (m, &i->members, incident_link) {
        const struct site *site = m->stream->site;

        if (!member_holds_open(g, m) && !member_suppressed(m) &&
            (any_gone || node_now(g).mono_ms - m->opened_mono_ms < DUTY_TAKEOVER_TOLERANCE_MS) &&
            (!site->duty || site->duty_since_mono_ms > m->opened_mono_ms))
            return true;
    }
    return false;
}

/* Returns whether this node has just regained a site, while the node that has been paging still has
 * another one. That node may not know yet that it must yield. */
static bool has_just_rejoined(const struct global *g, const struct incident *i)
{
    int64_t since_ms = TIME_NEVER;

    if (i->claim != CLAIM_OTHER || i->at.step < 0 || i->system != NULL)
        return false;
    VEC_EACH (&i->firing_sites, const struct firing_site, first)
        since_ms =
            first->site->duty ? min_i64(since_ms, first->site->duty_since_mono_ms) : since_ms;
    return since_ms != TIME_NEVER && node_now(g).mono_ms - since_ms < NODE_STATUS_INTERVAL_MS &&
           others_may_page(g, i);
}

/* Returns whether another node may page the next step too, because neither node learns of the
 * other's claim in time. The pages are then marked as possible duplicates (dc_split). Call it
 * before advancing the position, because two of the checks apply only before the first step. */
bool pager_may_be_duplicated(const struct global *g, const struct incident *i)
{
    return may_be_opened_elsewhere(g, i) || may_have_unreported_page(g, i) || is_split(g, i) ||
           has_just_rejoined(g, i) || pager_may_be_partitioned(g, i);
}

/* Returns whether the previous holder of paging duty may have claimed the step that was due at
 * `due_mono_ms`, without this node learning of it. */
bool pager_may_have_missed_claim(const struct global *g, const struct incident *i,
                                 int64_t due_mono_ms)
{
    /* If a step has already been claimed, the previous holder must have known of the alert. */
    int64_t known_mono_ms = i->at.step >= 0 ? 0 : i->step_received_mono_ms;
    const struct member *m;

    TAILQ_FOREACH (m, &i->holding, holding_link) {
        if (needs_paging(g, m) &&
            duty_may_have_unreported_page(g, m->stream->site, due_mono_ms, known_mono_ms))
            return true;
    }
    return false;
}

bool pager_fires_at_remote_site(const struct global *g, const struct incident *i)
{
    struct choice c = {.incident = incident_id(i)};

    if (i->system == NULL && !i->forced)
        add_remote_site_candidates(g, i, &c);
    return c.winner.n > 0;
}

bool pager_escalates_elsewhere(const struct global *g, const struct incident *i)
{
    struct choice c = {.incident = incident_id(i)};

    VEC_EACH (&i->acks, const struct ack, a) {
        if (!a->revoked && a->lap >= i->at.lap)
            return false;
    }
    if (incident_acked(i) && !i->at.to_acker)
        add_remote_site_candidates(g, i, &c);
    return c.winner.n > 0 && mirror_find(g, c.winner, incident_id(i))->is_triggered;
}

bool pager_is_absent(const struct global *g, const struct incident *i, struct str winner)
{
    const struct mirror *m = mirror_find(g, winner, incident_id(i));

    return global_node_gone(g, winner) || (m != NULL && m->yields);
}

/* The edges are asked too, because a node's status is outdated just after a partition. */
static bool pages_for_other_site(const struct global *g, struct str node)
{
    for (const struct site *s = site_first(g); s != NULL; s = site_next(s)) {
        if (!s->duty && str_eq(duty_holder(g, s), node) && !global_node_gone(g, node))
            return true;
    }
    return node_status_shares_duty(g, node);
}

#define BACKLOG_WAIT_MS MS_PER_S

int64_t pager_backlog_mono(const struct global *g, const struct incident *i)
{
    bool is_from_backup =
        node_context(g)->regressed && i->step_received_mono_ms <= node_context(g)->started_mono_ms;
    const struct member *m;

    TAILQ_FOREACH (m, &i->holding, holding_link) {
        const struct stream *s = m->stream;
        int64_t until_ms = s->site->duty_since_mono_ms +
                           (s->last_heard_mono_ms < 0 ? TAKEOVER_MS : BACKLOG_WAIT_MS);

        if (s->site->duty && until_ms > node_now(g).mono_ms &&
            (is_from_backup || (s->high_epoch == s->at.epoch && s->high > s->at.cursor) ||
             member_resolved_elsewhere(g, m) != NULL))
            return until_ms;
    }
    return 0;
}

int64_t pager_first_step_mono(const struct global *g, const struct incident *i)
{
    uint64_t own;

    if ((i->at.step >= 0 && i->reopened_mono_ms != i->begun_mono_ms) || i->begun_mono_ms == 0 ||
        !merges_sites(i) || node_config(g)->nodes_n <= 1)
        return 0;
    own = rendezvous_weight(str_from(node_name(g)), incident_id(i));
    for (size_t n = 0; n < node_config(g)->nodes_n; n++) {
        struct str name = node_config(g)->nodes[n].name;

        if (rendezvous_weight(name, incident_id(i)) > own && pages_for_other_site(g, name))
            return i->begun_mono_ms + SHARED_DUTY_WAIT_MS;
    }
    return 0;
}

bool pager_lacks_alarm(const struct global *g, const struct incident *i)
{
    struct str winner;

    return i->system != NULL && !system_alert_is_manual(i->system) &&
           incident_is_low_urgency(g, i) && escalate_pager(g, i, &winner) == PAGER_OTHER &&
           global_cluster_liveness(g, winner) == CLUSTER_NODE_ALIVE &&
           mirror_other_of(g, incident_id(i)) == NULL;
}

bool pager_ignores_snoozes(const struct global *g, struct str winner)
{
    return winner.n > 0 && !str_eq_c(winner, node_name(g)) &&
           !node_status_supports(g, winner, CAN_SNOOZE);
}
