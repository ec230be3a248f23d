#include "global/core/paging/unreachable_sites.h"

#include "common/base/vec.h"
#include "global/core/config/config.h"
#include "global/core/incident/firing_by_site.h"
#include "global/core/incident/incident.h"
#include "global/core/node/events.h"
#include "global/core/node/node.h"
#include "global/core/replication/cluster.h"
#include "global/core/replication/node_status.h"
#include "global/core/sites/paging_duty_lease.h"
#include "global/core/sites/reported_alerts.h"
#include "global/core/sites/site_liveness.h"
#include "global/core/sites/stream_site_tables.h"

#include <stdio.h>

/* While a site is out of contact, the other nodes' paging duty and liveness are checked at this
 * interval. */
#define RECHECK_MS (2 * MS_PER_S)

struct unreachable_sites {
    size_t n;
    int64_t check_mono_ms; /* When unreachable_run has to check the sites again. */
};

struct unreachable_sites *unreachable_sites_new(void)
{
    return xcalloc(1, sizeof(struct unreachable_sites));
}

void unreachable_sites_free(struct global *g)
{
    free(node_unreachable_sites(g));
}

/* ---- detecting unreachable sites ---- */

/* Returns when the site becomes silent, which is the latest deadline of its live streams. Those
 * deadlines already allow for a restart or a pause of this node. */
static int64_t silent_mono(const struct site *site)
{
    const struct stream *s;
    int64_t at = INT64_MIN / 2;

    TAILQ_FOREACH (s, &site->streams, site_link) {
        if (stream_live(s))
            at = max_i64(at, s->silence.at_ms);
    }
    return at;
}

/* Returns when the site will have been out of contact for a whole term of paging duty. After
 * startup, a node waits for at least one term, so that it learns of acknowledgements before it
 * pages. */
static int64_t unreachable_mono(const struct global *g, const struct site *site)
{
    int64_t earlier_ms = max_i64(0, silent_after_ms(g) - DUTY_LEASE_MS);

    return max_i64(silent_mono(site) - earlier_ms,
                   node_context(g)->started_mono_ms + DUTY_LEASE_MS);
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

static struct str last_holder(const struct site *site)
{
    const struct stream *s, *last = NULL;

    TAILQ_FOREACH (s, &site->streams, site_link) {
        if (s->holder[0] != '\0' &&
            (last == NULL || s->last_heard_mono_ms > last->last_heard_mono_ms))
            last = s;
    }
    return last != NULL ? str_from(last->holder) : STR_EMPTY;
}

/* Records which node pages for the unreachable site. An empty `pager` means that the site is
 * reachable. */
static void set_pager(struct global *g, struct site *site, struct str pager, struct out *out)
{
    if (str_eq_c(pager, site->unreachable_pager))
        return;
    node_unreachable_sites(g)->n += pager.n > 0;
    node_unreachable_sites(g)->n -= site->unreachable_pager[0] != '\0';
    (void)snprintf(site->unreachable_pager, sizeof(site->unreachable_pager), STR_FMT,
                   STR_ARG(pager));
    if (pager.n > 0)
        OUT_LOG(out, LOG_WARN, "sites", "site is unreachable from all global nodes",
                KV("site", site->name), KV("paged_by", pager));
    node_events(g)->on_duty_change(g, site, out);
}

static struct str choose_pager(const struct global *g, const struct site *site, struct str fallback)
{
    struct str holder = last_holder(site);

    if (node_status_next_on_duty(g, str_from(site->name), NULL) != NULL)
        return STR("");
    return holder.n > 0 && is_live(g, holder) ? holder : fallback;
}

int64_t unreachable_run(struct global *g, struct out *out)
{
    struct unreachable_sites *t = node_unreachable_sites(g);
    struct str fallback;

    if (site_first(g) == NULL)
        return TIME_NEVER;
    if (node_now(g).mono_ms < t->check_mono_ms)
        return t->check_mono_ms;
    fallback = first_live_node(g);
    t->check_mono_ms = node_now(g).mono_ms + min_i64(DUTY_LEASE_MS, silent_after_ms(g));
    for (struct site *site = site_first(g); site != NULL; site = site_next(site)) {
        int64_t at = unreachable_mono(g, site);

        if (TAILQ_EMPTY(&site->streams)) { /* The site has been deleted. */
            set_pager(g, site, STR(""), out);
            continue;
        }
        if (at <= node_now(g).mono_ms) {
            set_pager(g, site, choose_pager(g, site, fallback), out);
            at = node_now(g).mono_ms + RECHECK_MS;
        }
        t->check_mono_ms = min_i64(t->check_mono_ms, at);
    }
    return t->check_mono_ms;
}

/* Marks the site as reachable. Its edges may still have an acknowledgement to report, so no more
 * pages are sent until they grant paging duty. */
void unreachable_on_contact(struct global *g, struct site *site, struct out *out)
{
    set_pager(g, site, STR(""), out);
}

/* ---- incidents at unreachable sites ---- */

static bool has_unsuppressed(const struct firing_site *first)
{
    for (const struct member *m = first->member; m != NULL; m = firing_index_next(m)) {
        if (!member_suppressed(m))
            return true;
    }
    return false;
}

/* Returns the incident's first site with unsuppressed alerts if all such sites are unreachable.
 * Otherwise returns NULL. */
static const struct site *first_unreachable_site(const struct global *g, const struct incident *i)
{
    const struct site *found = NULL;

    if (node_unreachable_sites(g)->n == 0)
        return NULL;
    VEC_EACH (&i->firing_sites, const struct firing_site, first) {
        if (!has_unsuppressed(first))
            continue;
        if (first->site->unreachable_pager[0] == '\0')
            return NULL;
        found = found != NULL ? found : first->site;
    }
    return found;
}

bool incident_is_unreachable(const struct global *g, const struct incident *i)
{
    return first_unreachable_site(g, i) != NULL;
}

/* After a restart, a node does not remember the last duty holder, but it knows whether it claimed
 * the current step. If it did, it pages the incident itself. Otherwise this node and the others
 * could each wait for the other to page. */
struct str unreachable_pager(const struct global *g, const struct incident *i)
{
    const struct site *site = first_unreachable_site(g, i);

    return str_from(i->claim == CLAIM_RESTORED && last_holder(site).n == 0
                        ? node_name(g)
                        : site->unreachable_pager);
}

int64_t unreachable_silent_mono(const struct incident *i)
{
    int64_t at = 0;

    VEC_EACH (&i->firing_sites, const struct firing_site, first) {
        if (has_unsuppressed(first))
            at = max_i64(at, silent_mono(first->site));
    }
    return at;
}

bool unreachable_needs_relay(const struct global *g, const struct incident *i)
{
    if (!incident_is_unreachable(g, i))
        return false;
    for (size_t n = 0; n < node_config(g)->nodes_n; n++) {
        struct str name = node_config(g)->nodes[n].name;

        if (!str_eq_c(name, node_name(g)) &&
            global_cluster_liveness(g, name) != CLUSTER_NODE_ALIVE && global_peer_alive(g, name))
            return true;
    }
    return false;
}
