#include "global/core/incidents/lifecycle/incident_metrics.h"

#include "common/core/metrics/metrics_writer.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/incidents/inhibition/inhibition.h"
#include "global/core/incidents/lifecycle/lifecycle_internal.h"
#include "global/core/incidents/lifecycle/retention.h"
#include "global/core/incidents/paging/reconcile.h"
#include "global/core/incidents/record/incident_table.h"

void incident_metrics(const struct global *g, struct metrics *m)
{
    uint64_t violations = node_violations(g)->total;
    const struct lifecycle *t = node_modules(g)->lifecycle;
    const struct escalation_counts *steps = node_modules(g)->escalation_counts;
    const struct {
        const char *name;
        uint64_t value;
        const char *help;
    } counters[] = {
        {"tocsin_global_incidents_opened_total", t->counts.opened,
         "Total number of incidents opened."},
        {"tocsin_global_incidents_reopened_total", t->counts.reopened,
         "Total number of incidents that were reopened because an alert fired again within "
         "reopen_window."},
        {"tocsin_global_incidents_resolved_total", t->counts.resolved,
         "Total number of incidents resolved."},
        {"tocsin_global_steps_claimed_total", steps->claims,
         "Total number of escalation steps started by this node."},
        {"tocsin_global_new_alert_rounds_total", steps->new_alerts_runs,
         "Total number of times that an escalation policy restarted because of new alerts in an "
         "acknowledged incident."},
        {"tocsin_global_owner_changes_total", t->counts.owners_changed,
         "Total number of open incidents that moved to another team because of a configuration "
         "change."},
        {"tocsin_global_rounds_in_vain_total", steps->empty_rounds,
         "Total number of escalation rounds in which no one was on call."},
        {"tocsin_global_takeovers_total", steps->takeovers,
         "Total number of escalation steps that this node took over because the responsible node "
         "did not run them."},
        {"tocsin_global_invariant_violations_total", violations,
         "Total number of times that an incident was found in an inconsistent state."},
        {"tocsin_global_acks_total", t->counts.acks,
         "Total number of acknowledgements accepted by this node."},
        {"tocsin_global_snoozes_total", t->counts.snoozes,
         "Total number of snoozes accepted by this node."},
        {"tocsin_global_acks_in_transit_total", t->counts.acks_in_transit,
         "Total number of acknowledgements that were saved but not confirmed by the paging node in "
         "time (HTTP 202)."},
        {"tocsin_global_members_forgotten_total", t->counts.reports_forgotten,
         "Total number of resolved alerts that were evicted early because the alert table was "
         "nearly full."},
        {"tocsin_global_terminal_total", steps->terminal,
         "Total number of incidents whose escalation policy ended without an acknowledgement."},
        {"tocsin_global_incidents_superseded_total", t->counts.superseded,
         "Total number of incidents that were resolved because another node had opened a later "
         "occurrence."},
        {"tocsin_global_mirror_bodies_refused_total", mirrors_bad_body_count(g),
         "Total number of replicated updates from other global nodes that were rejected as "
         "invalid."},
        {"tocsin_global_mirror_bodies_cut_total", t->counts.mirrors_cut,
         "Total number of times that sites or pages were omitted from an incident's replicated "
         "state to stay within the size limit."},
    };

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
    for (size_t n = 0; n < ARRAY_SIZE(counters); n++)
        metrics_counter(m, counters[n].name, counters[n].help, counters[n].value);
}
