#include "global/core/incidents/paging/unreachable_sites.h"

#include "common/base/vec.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/incidents/record/firing_by_site.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/page_gate.h"

/* While a site is out of contact, the other nodes' paging duty and liveness are checked at this
 * interval. */
#define RECHECK_MS (2 * MS_PER_S)

struct unreachable_sites {
    bool any;              /* False if no group is unreachable. */
    int64_t check_mono_ms; /* When unreachable_run has to check the sites again. */
};

struct unreachable_sites *unreachable_sites_new(void)
{
    return xcalloc(1, sizeof(struct unreachable_sites));
}

/* ---- detecting unreachable sites ---- */

/* Returns when the stream's group becomes silent, which is the latest deadline of its live streams.
 * Those deadlines already allow for a restart or a pause of this node. */
static int64_t silent_mono(const struct stream *of)
{
    const struct stream *s;
    int64_t at = INT64_MIN / 2;

    TAILQ_FOREACH (s, &of->site->streams, site_link) {
        if (stream_live(s) && stream_same_group(s, of))
            at = max_i64(at, s->silence.at_ms);
    }
    return at;
}

/* Returns when the group will have been out of contact for a whole term of paging duty. After
 * startup, a node waits for at least one term, so that it learns of acknowledgements before it
 * pages. */
static int64_t unreachable_mono(const struct global *g, const struct stream *of)
{
    int64_t earlier_ms = max_i64(0, silent_after_ms(g) - DUTY_LEASE_MS);

    return max_i64(silent_mono(of) - earlier_ms, node_context(g)->started_mono_ms + DUTY_LEASE_MS);
}

static bool is_live(const struct global *g, struct str node)
{
    return str_eq_c(node, node_name(g)) || global_peer_alive(g, node);
}

static struct str first_live_node(const struct global *g)
{
    struct str first = str_from(node_name(g));

    for (size_t n = 0; n < node_config(g)->nodes_n; n++) {
        struct str name = node_config(g)->nodes[n].name;

        if (str_cmp(name, first) < 0 && is_live(g, name))
            first = name;
    }
    return first;
}

static struct str last_holder(const struct stream *of)
{
    const struct stream *s, *last = NULL;

    TAILQ_FOREACH (s, &of->site->streams, site_link) {
        if (s->holder[0] != '\0' && stream_same_group(s, of) &&
            (last == NULL || s->last_heard_mono_ms > last->last_heard_mono_ms))
            last = s;
    }
    return last != NULL ? str_from(last->holder) : STR_EMPTY;
}

/* Records which node pages for the stream's unreachable group. An empty `pager` means that the
 * group is reachable. */
static void set_pager(struct global *g, const struct stream *of, struct str pager, struct out *out)
{
    struct site *site = of->site;
    bool changed = false;
    struct stream *s;

    TAILQ_FOREACH (s, &site->streams, site_link) {
        if (!stream_same_group(s, of) || str_eq_c(pager, s->unreachable_pager))
            continue;
        str_copy(s->unreachable_pager, sizeof(s->unreachable_pager), pager);
        changed = true;
    }
    if (!changed)
        return;
    node_modules(g)->unreachable_sites->any |= pager.n > 0;
    if (pager.n > 0 && site->has_groups)
        OUT_LOG(out, LOG_WARN, "sites", "edge group is unreachable from all global nodes",
                KV("site", site->name), KV("group", of->group), KV("paged_by", pager));
    else if (pager.n > 0)
        OUT_LOG(out, LOG_WARN, "sites", "site is unreachable from all global nodes",
                KV("site", site->name), KV("paged_by", pager));
    node_events(g)->on_duty_change(g, site, out);
}

static struct str choose_pager(const struct global *g, const struct stream *of, struct str fallback)
{
    struct str holder = last_holder(of);
    const struct stream *s;

    TAILQ_FOREACH (s, &of->site->streams, site_link) {
        if (stream_same_group(s, of) && node_status_peer_contact_ago(g, s->site, s) != TIME_NEVER)
            return STR("");
    }
    if (node_status_group_on_duty(g, of))
        return STR("");
    return holder.n > 0 && is_live(g, holder) ? holder : fallback;
}

int64_t unreachable_run(struct global *g, struct out *out)
{
    struct unreachable_sites *t = node_modules(g)->unreachable_sites;
    struct str fallback;
    bool any = false;

    if (site_first(g) == NULL)
        return TIME_NEVER;
    if (node_now(g).mono_ms < t->check_mono_ms)
        return t->check_mono_ms;
    fallback = first_live_node(g);
    t->check_mono_ms = node_now(g).mono_ms + min_i64(DUTY_LEASE_MS, silent_after_ms(g));
    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        int64_t at;

        if (!stream_is_first_of_group(s))
            continue;
        at = unreachable_mono(g, s);
        if (at <= node_now(g).mono_ms) {
            set_pager(g, s, choose_pager(g, s, fallback), out);
            at = node_now(g).mono_ms + RECHECK_MS;
        }
        any |= s->unreachable_pager[0] != '\0';
        t->check_mono_ms = min_i64(t->check_mono_ms, at);
    }
    t->any = any;
    return t->check_mono_ms;
}

/* Marks the stream's group as reachable. Its edges may still have an acknowledgement to report, so
 * no more pages are sent until they grant paging duty. */
void unreachable_on_contact(struct global *g, const struct stream *s, struct out *out)
{
    if (node_modules(g)->unreachable_sites->any)
        set_pager(g, s, STR(""), out);
}

/* ---- incidents at unreachable sites ---- */

/* Iterates over one unsuppressed report for each edge group of the site. Pass NULL as `after` to
 * start. */
static const struct report *next_group(const struct firing_site *first, const struct report *after)
{
    const struct report *report = after != NULL ? firing_index_next_group(after) : first->report;

    while (report != NULL && !report_may_page(report))
        report = firing_index_next(report);
    return report;
}

/* Returns a stream of the incident's first group with unsuppressed alerts if all such groups are
 * unreachable. Otherwise returns NULL. The first group is chosen by site and group name, so that
 * all nodes choose the same one. */
static const struct stream *first_unreachable_group(const struct global *g,
                                                    const struct incident *i)
{
    const struct stream *found = NULL;

    if (!node_modules(g)->unreachable_sites->any)
        return NULL;
    VEC_EACH (&i->firing_sites, const struct firing_site, first) {
        for (const struct report *report = NULL; (report = next_group(first, report)) != NULL;) {
            if (report->stream->unreachable_pager[0] == '\0')
                return NULL;
            if (found == NULL ||
                (found->site == first->site && strcmp(report->stream->group, found->group) < 0))
                found = report->stream;
        }
    }
    return found;
}

bool incident_is_unreachable(const struct global *g, const struct incident *i)
{
    return first_unreachable_group(g, i) != NULL;
}

/* After a restart, a node does not remember the last duty holder, but it knows whether it claimed
 * the current step. If it did, it pages the incident itself. Otherwise this node and the others
 * could each wait for the other to page. */
struct str unreachable_pager(const struct global *g, const struct incident *i)
{
    const struct stream *s = first_unreachable_group(g, i);

    return str_from(i->claim == CLAIM_RESTORED && last_holder(s).n == 0 ? node_name(g)
                                                                        : s->unreachable_pager);
}

int64_t unreachable_silent_mono(const struct incident *i)
{
    int64_t at = 0;

    VEC_EACH (&i->firing_sites, const struct firing_site, first) {
        for (const struct report *report = NULL; (report = next_group(first, report)) != NULL;)
            at = max_i64(at, silent_mono(report->stream));
    }
    return at;
}

bool unreachable_needs_relay(const struct global *g, const struct incident *i)
{
    bool reaches_none = i->firing_sites.n > 0;

    VEC_EACH (&i->firing_sites, const struct firing_site, first)
        reaches_none = reaches_none && !node_hears_site(g, str_from(first->site->name));
    /* While another node pages for the sites, only the actions of users are news to it. */
    if (!incident_is_unreachable(g, i) &&
        !(reaches_none && (i->facts.shared.acks.n > 0 || i->facts.actions.n > 0)))
        return false;
    for (size_t n = 0; n < node_config(g)->nodes_n; n++) {
        struct str name = node_config(g)->nodes[n].name;

        if (!str_eq_c(name, node_name(g)) &&
            global_cluster_liveness(g, name) != CLUSTER_NODE_ALIVE && global_peer_alive(g, name))
            return true;
    }
    return false;
}
