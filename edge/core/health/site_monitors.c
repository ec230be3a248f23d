#include "edge/core/health/site_monitors.h"

#include "common/base/text/short_list.h"
#include "common/base/vec.h"
#include "common/core/monitoring/findings.h"
#include "edge/core/config/config.h"

#include <stdio.h>

/* Only a federated edge can have a rule with `per_site`. */
static const struct hub_sites *hub_of(const struct edge_config *c)
{
    return &c->federation->reports_for;
}

struct monitor_rules site_monitors_expand(const struct edge_config *c, struct arena *a)
{
    struct monitor_rules ret = {.n = 0};
    size_t most = 1;

    VEC_EACH (&c->watch.heartbeats, const struct monitor_rule, r)
        most += r->per_site ? hub_of(c)->sites_n : 1;
    ret.v = ARENA_ARRAY(a, struct monitor_rule, most);
    VEC_EACH (&c->watch.heartbeats, const struct monitor_rule, r) {
        if (!r->per_site)
            ret.v[ret.n++] = *r;
        for (size_t i = 0; r->per_site && i < hub_of(c)->sites_n; i++) {
            ret.v[ret.n] = *r;
            ret.v[ret.n++].name =
                arena_fmt(a, STR_FMT "." STR_FMT, STR_ARG(r->name), STR_ARG(hub_of(c)->sites[i]));
        }
    }
    return ret;
}

bool site_monitor_name(const struct edge_config *c, const struct monitor_rule *configured,
                       struct labels alert, char ret[MONITOR_NAME_MAX + 1])
{
    struct str site = configured->per_site ? hub_sites_of_alert(hub_of(c), alert) : STR_EMPTY;

    (void)snprintf(ret, MONITOR_NAME_MAX + 1, STR_FMT "%s" STR_FMT, STR_ARG(configured->name),
                   site.n > 0 ? "." : "", STR_ARG(site));
    return site.n > 0 || !configured->per_site;
}

/* A site's name has no period. */
struct str site_monitor_site(const struct monitor_rule *r)
{
    size_t at = r->name.n;

    while (r->per_site && at > 0 && r->name.p[at - 1] != '.')
        at--;
    return str_sub(r->name, at, r->name.n);
}

struct str site_monitor_base_name(const struct monitor_rule *r)
{
    return r->per_site ? str_sub(r->name, 0, r->name.n - site_monitor_site(r).n - 1) : r->name;
}

static bool is_monitored(const struct edge_config *c, struct str site)
{
    VEC_EACH (&c->watch.heartbeats, const struct monitor_rule, r) {
        if (r->per_site)
            return true;
        VEC_EACH (&r->matchers, const struct matcher, m) {
            if (m->op == MATCH_EQ && str_eq(m->name, hub_of(c)->label) && str_eq(m->value, site))
                return true;
        }
    }
    return false;
}

void site_monitors_findings(const struct edge_config *c, struct findings *f)
{
    struct str first = STR_EMPTY;
    size_t n = 0;

    for (size_t i = 0; i < hub_of(c)->sites_n; i++) {
        struct str site = hub_of(c)->sites[i];

        if (!str_eq(site, c->federation->site) && !is_monitored(c, site) && n++ == 0)
            first = site;
    }
    if (n > 0)
        findings_add(f, CHECK_SENDERS, CHECK_WARNING,
                     "In federation.yml, set \"per_site: true\" on the monitor for Watchdog.",
                     "Hub " STR_FMT " has no heartbeat monitor for site " STR_FMT
                     "%s. If such a site is lost, its alerts expire and no one is paged.",
                     STR_ARG(c->federation->site), STR_ARG(first),
                     short_list_suffix(f->arena, n, 1));
}
