/* In every fourth seed, each site has an alert that another alert inhibits. Prometheus sends the
 * source alert to only one edge of the site, so the other edges must learn of it from that edge. */
#include "tests/sim/sim.h"

#include <stdio.h>

const char inhibitions_yml[] =
    "inhibit_rules:\n"
    "- {source_matchers: ['alertname=~\"Upstream.*\"'],\n"
    "   target_matchers: ['alertname=~\"Behind.*\"'], equal: [service]}\n";

bool inhibitions_enabled(const struct sim *s)
{
    return !s->o.quiet && s->o.seed % 4 == 2;
}

static struct sim_alert *add(struct sim *s, int site, const char *name, const char *severity)
{
    char full[sizeof(s->alerts.v->alertname)];

    (void)snprintf(full, sizeof(full), "%s-%.12s", name, s->site_names[site]);
    work_schedule(s, s->alerts.n,
                  s->now + rand_between(&s->rand.work, 30 * MS_PER_S, 8 * MS_PER_MIN));
    return work_alert(s, site, full, "uplink", "platform", severity);
}

void inhibitions_start(struct sim *s)
{
    for (int site = 0; inhibitions_enabled(s) && site < s->sites_n; site++) {
        struct sim_alert *a = add(s, site, "Upstream", "warning");

        a->edge = (int)rand_below(&s->rand.work, (uint64_t)s->edges_n);
        /* The target must directly follow its source in sim.alerts. */
        a = add(s, site, "Behind", "critical");
        a->muted = a->inhibited = true;
    }
}
