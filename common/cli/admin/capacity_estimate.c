/* The capacity model, which combines a load with the measured unit costs (see capacity.h). */
#include "common/cli/admin/capacity.h"

#include <math.h>

#define HOUR_S 3600.0
#define US 1e6
/* Fill level of a global node's alert table above which TocsinAlertTableFills fires. */
#define FIRING_SHARE 0.8
/* Hours for which an edge holds a resolved alert. Prometheus resends it for 15 minutes, and the
 * edge keeps it for another 5. */
#define RESOLVED_KEPT_H (20.0 / 60)

/* Returns the notifications per hour. Changes arrive at random, so a group can have several in one
 * group interval, and these produce a single notification. */
static double messages_hour(const struct capacity_load *l)
{
    double intervals = HOUR_S / l->interval_s;
    /* Mean number of changes per group and interval. */
    double changes = 2 * l->begun / l->groups / intervals;

    return l->groups * intervals * (1 - exp(-changes));
}

/* Returns the number of commits or requests needed for the given number of changes per hour. Alerts
 * that start in the same second share one, and so do alerts that resolve in the same second. */
static double batches_per_hour(double changes)
{
    return 2 * HOUR_S * (1 - exp(-changes / 2 / HOUR_S));
}

/* Returns the mean number of incidents that one critical alert opens, and later resolves. It is
 * usually below 1 because the alert may join an open incident.
 *
 * The number of alerts per possible incident is modeled as a Poisson distribution. Bisection finds
 * its mean, `all`, from `each`, the mean among open incidents. The probability that an alert's
 * incident is not open yet is then exp(-all). */
static double incidents_per_alert(const struct capacity_load *l)
{
    double each, low = 0, high;

    if (l->critical == 0)
        return 0;
    each = high = l->critical / l->incidents;
    /* There are more incidents than one site has alerts, so some are specific to a site. */
    if (each <= 1)
        return 1 / each;
    for (int i = 0; i < 50; i++) {
        double all = (low + high) / 2;

        if (all < each * (1 - exp(-all)))
            low = all;
        else
            high = all;
    }
    return exp(-high);
}

/* Returns an upper bound on the fraction of incidents that involve a given site. The site's edges
 * receive updates only for those incidents. */
static double share_of_site(const struct capacity_load *l)
{
    return l->incidents > l->critical ? l->critical / l->incidents : 1;
}

/* Returns the mean number of other sites in an incident that involves a given site. */
static double sites_joined(const struct capacity_load *l)
{
    return fmax(l->sites * share_of_site(l) - 1, 0);
}

static double edge_size(const struct capacity_load *l, const struct capacity_edge_size_costs *c,
                        double rows)
{
    double alerts = l->alerts + l->begun * fmin(RESOLVED_KEPT_H, l->retention_h);

    return c->node + alerts * c->alert + l->groups * c->group + l->silences * c->silence +
           rows * c->row + (alerts + rows) * l->text_bytes * c->text +
           l->incidents * share_of_site(l) * l->globals * c->incident;
}

static double edge_work(const struct capacity_load *l, const struct capacity_edge_work_costs *c,
                        double messages, double reports, double incidents)
{
    return HOUR_S * (c->second + l->alerts / l->resend_s * c->repeat +
                     (l->groups * c->flush + l->alerts * c->look) / l->interval_s) +
           2 * l->begun * c->change + batches_per_hour(2 * l->begun) * c->commit +
           messages * (c->message + l->alerts / l->groups * c->told) + reports * c->report +
           batches_per_hour(reports) * c->batch +
           incidents * share_of_site(l) * l->globals * (c->incident + sites_joined(l) * c->joined);
}

static double global_size(const struct capacity_load *l, const struct capacity_global_size_costs *c,
                          double alerts, double incidents)
{
    return c->node + l->sites * l->edges * c->edge + alerts * (c->alert + l->text_bytes * c->text) +
           incidents * c->incident;
}

/* What a global node keeps of resolved alerts and incidents. */
struct resolved_counts {
    double reports, incidents, mirrors;
};

static struct resolved_counts count_resolved(const struct capacity_load *l,
                                             const struct capacity_needs *n, double incidents)
{
    double mirrors_max = CAPACITY_MIRRORS_MAX + n->reports_max - CAPACITY_REPORTS_MAX;
    double reports = fmin(n->reports, n->reports_max * CAPACITY_EVICTION_SHARE),
           peers = l->globals - 1;

    return (struct resolved_counts){
        .reports = fmax(reports - l->critical * l->sites * l->edges, 0),
        .incidents = fmax(incidents - l->incidents, 0),
        .mirrors = fmax(fmin(incidents * peers, mirrors_max) - l->incidents * peers, 0)};
}

static double resolved_size(const struct capacity_load *l, const struct capacity_resolved_costs *c,
                            struct resolved_counts kept)
{
    return kept.reports / l->edges * (c->alert + l->text_bytes * c->text) +
           kept.reports * (c->report + l->text_bytes * c->report_text) +
           kept.incidents * c->incident + kept.mirrors * c->mirror;
}

static double global_work(const struct capacity_load *l, const struct capacity_global_work_costs *c,
                          double reports, double incidents)
{
    return HOUR_S * c->second +
           l->sites * l->edges *
               (HOUR_S * c->edge + reports * c->report + batches_per_hour(reports) * c->batch) +
           incidents * c->incident;
}

/* Returns the bytes on one link for incident updates. An edge relays each global node's updates
 * about its site's incidents to the other global nodes. */
static double link_incident_bytes(const struct capacity_load *l,
                                  const struct capacity_link_costs *c, double incidents)
{
    return incidents * share_of_site(l) *
           (c->incident + (l->globals - 1) * c->carried + sites_joined(l) * c->joined);
}

static void set_history_size(struct capacity_node *n, double retention_h)
{
    n->history = fmin(n->history_hour * retention_h, CAPACITY_HISTORY_MAX);
}

void capacity_estimate(const struct capacity_load *l, const struct capacity_costs *c,
                       struct capacity_needs *ret)
{
    double each = incidents_per_alert(l);
    /* Critical alerts that start per hour, and during the partition. */
    double begun = l->begun * l->critical / l->alerts, cut = begun * l->cut_h;
    double reports = 2 * begun, waited = cut + fmin(cut, l->critical);
    double firing = l->critical * l->sites * l->edges, incidents;
    struct resolved_counts kept;
    struct capacity_needs n = {.messages_hour = messages_hour(l)};

    n.spool_rows = l->critical + cut;
    n.spool = n.spool_rows * (c->edge_memory.row + l->text_bytes * c->edge_memory.text);
    n.edge.memory = edge_size(l, &c->edge_memory, n.spool_rows);
    n.edge.store = edge_size(l, &c->edge_store, n.spool_rows);
    n.edge.cpu = edge_work(l, &c->edge_cpu, n.messages_hour, reports, reports * each) / HOUR_S / US;
    n.edge.history_hour = edge_work(l, &c->edge_history, n.messages_hour, reports, reports * each);
    set_history_size(&n.edge, l->retention_h);

    /* Every edge reports all critical alerts of its site. Resolved alerts are kept as long as their
     * incident. */
    n.reports = (l->critical + begun * l->retention_h) * l->sites * l->edges;
    n.reports_max = fmax(ceil(firing / FIRING_SHARE), CAPACITY_REPORTS_MAX);
    incidents = l->incidents + begun * l->retention_h * each;
    n.incidents = ceil(incidents);
    incidents = fmin(incidents, l->incidents_max);
    n.retention_h = l->retention_h;
    if (n.incidents > l->incidents_max && begun * each > 0)
        n.retention_h = fmax(incidents - l->incidents, 0) / (begun * each);
    kept = count_resolved(l, &n, incidents);
    n.global.memory = global_size(l, &c->global_memory, firing, l->incidents) +
                      resolved_size(l, &c->resolved_memory, kept);
    n.global.store = global_size(l, &c->global_store, firing, l->incidents) +
                     resolved_size(l, &c->resolved_store, kept);
    n.global.cpu = global_work(l, &c->global_cpu, reports, reports * each) / HOUR_S / US;
    n.global.history_hour = global_work(l, &c->global_history, reports, reports * each);
    set_history_size(&n.global, l->retention_h);

    n.link_bytes_hour = HOUR_S * c->way.second + batches_per_hour(reports) * c->way.batch +
                        reports * (c->way.report + l->text_bytes * c->way.text) +
                        link_incident_bytes(l, &c->way, reports * each);
    n.link_bytes_after_cut = waited * (c->way.waited + l->text_bytes * c->way.text) +
                             link_incident_bytes(l, &c->way, waited * each);
    *ret = n;
}
