#include "edge/core/alerts/alert_sites.h"

#include "common/base/arrays.h"
#include "common/core/alerts/alert_table.h"
#include "edge/core/node/node.h"

#include <stdlib.h>

/* Returns the alert's index in the hub's list, or the list's length for the edge's own site. */
static size_t index_of(const struct federation_config *f, const struct alert *a)
{
    const struct hub_sites *hub = &f->reports_for;
    const struct str *site =
        hub->sites_n > 0 ? hub_sites_find(hub, alert_label(a, hub->label)) : NULL;

    return site != NULL && !str_eq(*site, f->site) ? (size_t)(site - hub->sites) : hub->sites_n;
}

struct str edge_alert_other_site(const struct edge *e, const struct alert *a)
{
    const struct federation_config *f = edge_config(e)->federation;
    size_t at = index_of(f, a);

    return at < f->reports_for.sites_n ? f->reports_for.sites[at] : STR_EMPTY;
}

struct str edge_alert_site(const struct edge *e, const struct alert *a)
{
    struct str other = edge_alert_other_site(e, a);

    return other.n > 0 ? other : edge_config(e)->federation->site;
}

struct str_list edge_alert_sites(const struct edge *e, const uint64_t *fps, size_t n,
                                 struct arena *a)
{
    const struct federation_config *f = edge_config(e)->federation;
    size_t listed = f->reports_for.sites_n;
    struct str_list ret = {ARENA_ARRAY(a, struct str, (n < listed ? n : listed) + 1), 0};
    bool has[HUB_SITES_MAX + 1] = {false};

    for (size_t k = 0; k < n && listed > 0; k++) {
        const struct alert *alert = alerts_find(edge_alerts(e), fps[k]);

        if (alert != NULL)
            has[index_of(f, alert)] = true;
    }
    for (size_t at = 0; at < listed; at++) {
        if (has[at])
            ret.v[ret.n++] = arena_str(a, f->reports_for.sites[at]);
    }
    if (ret.n == 0 || has[listed])
        ret.v[ret.n++] = arena_str(a, f->site);
    qsort(ret.v, ret.n, sizeof(*ret.v), order_by_str);
    return ret;
}
