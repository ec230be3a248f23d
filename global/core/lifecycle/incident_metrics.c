#include "global/core/lifecycle/incident_metrics.h"

#include "common/core/metrics/metrics_writer.h"
#include "global/core/incident/incident_table.h"
#include "global/core/inhibition/inhibition.h"
#include "global/core/lifecycle/lifecycle_internal.h"
#include "global/core/lifecycle/retention.h"
#include "global/core/node/node.h"
#include "global/core/paging/escalate.h"
#include "global/core/replication/mirrors.h"

void incident_metrics(const struct global *g, struct metrics *m)
{
    const struct lifecycle *t = node_lifecycle(g);
    const struct escalation_counts *steps = escalation_counts(g);

    metrics_gauge(m, "tocsin_global_incidents",
                  "Number of incidents stored on this node, including resolved ones.",
                  (int64_t)incident_count(g));
    metrics_gauge(m, "tocsin_global_incident_retention_seconds",
                  "Effective retention period of resolved incidents, in seconds.",
                  incidents_retention_ms(g) / MS_PER_S);
    metrics_gauge(m, "tocsin_global_incidents_open", "Number of open incidents.",
                  (int64_t)t->open_n);
    metrics_gauge(m, "tocsin_global_incidents_inhibited",
                  "Number of incidents that are inhibited by a rule in global.yml.",
                  (int64_t)inhibited_count(g));
    metrics_counter(m, "tocsin_global_incidents_opened_total", "Total number of incidents opened.",
                    t->counts.opened);
    metrics_counter(m, "tocsin_global_incidents_reopened_total",
                    "Total number of incidents that were reopened because an alert fired again "
                    "within reopen_window.",
                    t->counts.reopened);
    metrics_counter(m, "tocsin_global_incidents_resolved_total",
                    "Total number of incidents resolved.", t->counts.resolved);
    metrics_counter(m, "tocsin_global_steps_claimed_total",
                    "Total number of escalation steps started by this node.", steps->claims);
    metrics_counter(m, "tocsin_global_new_alert_rounds_total",
                    "Total number of times that an escalation policy restarted because of new "
                    "alerts in an acknowledged incident.",
                    steps->new_alerts_laps);
    metrics_counter(m, "tocsin_global_owner_changes_total",
                    "Total number of open incidents that moved to another team because of a "
                    "configuration change.",
                    t->counts.owners_changed);
    metrics_counter(m, "tocsin_global_rounds_in_vain_total",
                    "Total number of escalation rounds in which no one was on call.",
                    steps->empty_rounds);
    metrics_counter(m, "tocsin_global_takeovers_total",
                    "Total number of escalation steps that this node took over because the "
                    "responsible node did not run them.",
                    steps->takeovers);
    metrics_counter(m, "tocsin_global_invariant_violations_total",
                    "Total number of times that an incident was found in an inconsistent state.",
                    t->counts.violations);
    metrics_counter(m, "tocsin_global_acks_total",
                    "Total number of acknowledgements accepted by this node.", t->counts.acks);
    metrics_counter(m, "tocsin_global_snoozes_total",
                    "Total number of snoozes accepted by this node.", t->counts.snoozes);
    metrics_counter(m, "tocsin_global_acks_in_transit_total",
                    "Total number of acknowledgements that were saved but not confirmed by the "
                    "paging node in time (HTTP 202).",
                    t->counts.acks_in_transit);
    metrics_counter(m, "tocsin_global_members_forgotten_total",
                    "Total number of resolved alerts that were evicted early because the alert "
                    "table was nearly full.",
                    t->counts.members_forgotten);
    metrics_counter(
        m, "tocsin_global_terminal_total",
        "Total number of incidents whose escalation policy ended without an acknowledgement.",
        steps->terminal);
    metrics_counter(m, "tocsin_global_incidents_superseded_total",
                    "Total number of incidents that were resolved because another node had opened "
                    "a later occurrence.",
                    t->counts.superseded);
    metrics_counter(
        m, "tocsin_global_mirror_bodies_refused_total",
        "Total number of replicated updates from other global nodes that were rejected as invalid.",
        mirrors_bad_body_count(g));
    metrics_counter(m, "tocsin_global_mirror_bodies_cut_total",
                    "Total number of times that sites or pages were omitted from an incident's "
                    "replicated state to stay within the size limit.",
                    t->counts.mirrors_cut);
}
