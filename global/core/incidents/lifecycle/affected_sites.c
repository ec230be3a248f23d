#include "global/core/incidents/lifecycle/affected_sites.h"

#include "common/base/vec.h"
#include "common/core/model/cert_identity.h"
#include "global/core/cluster/node/node.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"

static void note_new_site(struct global *g, struct incident *i, struct str site, struct out *out)
{
    bool urgent = i->throttle.urgent;

    if (system_alert_is_outage(i->system)) {
        free(i->outage.joined_site);
        i->outage.joined_site = xstrndup(site.p, site.n);
        i->outage.joined_wall_ms = node_now(g).wall_ms;
    }
    incident_add_entry(g, i, out, "site affected", site, STR_EMPTY);
    /* Unlike other timeline entries, a new site does not bypass the throttle. */
    i->throttle.urgent = urgent;
    incident_log(i, out, "joined");
}

void incident_affect_site(struct global *g, struct incident *i, struct str reporting,
                          struct str site, struct out *out)
{
    size_t reporting_n = i->sites.n;

    if (incident_add_sites(i, reporting, site))
        note_new_site(g, i, site, out);
    else if (i->sites.n > reporting_n)
        incident_changed(g, i);
}

void incident_merge_sites(struct global *g, struct incident *i, const struct incident *remote,
                          struct out *out)
{
    if (remote->has_alert_sites)
        incident_separate_sites(i);
    VEC_EACH (&remote->sites, char *const, name) {
        struct str site = str_from(*name);

        if (!identity_name_valid(site))
            continue;
        if (!remote->has_alert_sites)
            incident_affect_site(g, i, site, site, out);
        else if (site_list_add(&i->sites, site))
            incident_changed(g, i);
    }
    VEC_EACH (&remote->alert_sites, char *const, name) {
        if (identity_name_valid(str_from(*name)) && site_list_add(&i->alert_sites, str_from(*name)))
            note_new_site(g, i, str_from(*name), out);
    }
}
