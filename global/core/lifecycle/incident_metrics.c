#include "global/core/lifecycle/incident_metrics.h"

#include "common/core/metrics/metrics_writer.h"
#include "global/core/incident/incident_table.h"
#include "global/core/lifecycle/lifecycle_internal.h"
#include "global/core/lifecycle/retention.h"
#include "global/core/node/node.h"
#include "global/core/paging/escalate.h"
#include "global/core/replication/mirrors.h"

void incident_metrics(const struct global *g, struct metrics *m)
{
    const struct lifecycle *t = node_lifecycle(g);
    const struct escalation_counts *steps = escalation_counts(g);

    metrics_gauge(m, "tocsin_global_incidents", "Incidents kept.", (int64_t)incident_count(g));
    metrics_gauge(m, "tocsin_global_incident_retention_seconds",
                  "Effective retention of resolved incidents.",
                  incidents_retention_ms(g) / MS_PER_S);
    metrics_gauge(m, "tocsin_global_incidents_open", "Incidents not resolved.", (int64_t)t->open_n);
    metrics_counter(m, "tocsin_global_incidents_opened_total", "Incidents opened.",
                    t->counts.opened);
    metrics_counter(m, "tocsin_global_incidents_reopened_total",
                    "Incidents that fired again within the window.", t->counts.reopened);
    metrics_counter(m, "tocsin_global_incidents_resolved_total", "Incidents resolved.",
                    t->counts.resolved);
    metrics_counter(m, "tocsin_global_steps_claimed_total",
                    "Escalation steps claimed by this node.", steps->claims);
    metrics_counter(m, "tocsin_global_new_alert_rounds_total",
                    "Policies begun anew for alerts that no ack covers.", steps->new_alerts_laps);
    metrics_counter(m, "tocsin_global_owner_changes_total",
                    "Open incidents whose owner followed the configuration.",
                    t->counts.owners_changed);
    metrics_counter(m, "tocsin_global_rounds_in_vain_total",
                    "Rounds of a policy in which nobody was on call.", steps->empty_rounds);
    metrics_counter(m, "tocsin_global_takeovers_total", "Steps claimed because their node did not.",
                    steps->takeovers);
    metrics_counter(m, "tocsin_global_acks_total", "Acks taken by this node.", t->counts.acks);
    metrics_counter(m, "tocsin_global_acks_in_transit_total", "Acks answered 202.",
                    t->counts.acks_in_transit);
    metrics_counter(m, "tocsin_global_members_forgotten_total",
                    "Ended members forgotten early, as the table fills.",
                    t->counts.members_forgotten);
    metrics_counter(m, "tocsin_global_terminal_total",
                    "Incidents whose policy ended without an ack.", steps->terminal);
    metrics_counter(m, "tocsin_global_incidents_superseded_total",
                    "Incidents closed because another node has the next generation open.",
                    t->counts.superseded);
    metrics_counter(m, "tocsin_global_mirror_bodies_refused_total",
                    "Mirrors of other nodes that were not understood.", mirrors_bad_body_count(g));
    metrics_counter(m, "tocsin_global_mirror_bodies_cut_total",
                    "Mirrors that left out sites or pages to stay within their bound.",
                    t->counts.mirrors_cut);
}
