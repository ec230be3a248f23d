#include "global/core/api/metrics.h"
#include "common/core/sms/inbox.h"
#include "global/core/api/access/oidc_exchange.h"

#include "common/core/engine/deferred_replies.h"
#include "common/core/metrics/metrics_writer.h"
#include "global/core/api/alerts_overview_api.h"
#include "global/core/api/federation/federation_metrics.h"
#include "global/core/api/profiles/contact_codes.h"
#include "global/core/api/webhooks/button_press.h"
#include "global/core/api/webhooks/pagerduty_acks.h"
#include "global/core/api/webhooks/pushover_receipts.h"
#include "global/core/api/webhooks/twilio_acks.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/outboxes.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/sites/clock_skew.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/health/file_alarms.h"
#include "global/core/health/job_heartbeats.h"
#include "global/core/health/oncall_gaps.h"
#include "global/core/health/safety_net.h"
#include "global/core/health/snitch.h"
#include "global/core/health/status/requests.h"
#include "global/core/incidents/causes/watch.h"
#include "global/core/incidents/handover/shift_notices.h"
#include "global/core/incidents/lifecycle/incident_metrics.h"
#include "global/core/incidents/lifecycle/manual_incidents.h"
#include "global/core/incidents/record/action_log.h"
#include "global/core/incidents/silences/silences.h"
#include "global/core/oncall/absence_notices.h"
#include "global/core/oncall/edit_store/edit_sync.h"
#include "global/core/oncall/edit_store/edit_table.h"
#include "global/core/oncall/overrides.h"
#include "global/core/oncall/rosters/rosters.h"
#include "global/core/views/sharing/receive.h"
#include "global/core/views/simulation/simulate_api.h"

#define NAME(rest) "tocsin_global_" rest

/* Writes the site metrics. The per-site metrics have a site label because alerting rules use them
 * and need to name the site. */
static void site_metrics(const struct global *g, struct metrics *m)
{
    metrics_gauge(m, NAME("sites"), "Number of sites known to this node.", (int64_t)site_count(g));
    metrics_gauge(m, NAME("silent_sites"), "Number of sites that are unreachable.",
                  (int64_t)site_silent_count(g));
    metrics_family(
        m, NAME("site_silent"), "gauge",
        "Whether the site is unreachable (1) or at least one of its edges is reachable (0).");
    for (const struct site *s = site_first(g); s != NULL; s = site_next(s))
        metrics_labeled(m, NAME("site_silent"), "site", s->name, s->silent);
    metrics_family(m, NAME("site_duty"), "gauge",
                   "Whether a global node has paging duty for the site.");
    for (const struct site *s = site_first(g); s != NULL; s = site_next(s)) {
        struct metric_label labels[] = {{"site", str_from(s->name)}, {"holder", duty_holder(g, s)}};

        metrics_u64(m, NAME("site_duty"), labels, ARRAY_SIZE(labels), labels[1].value.n > 0);
    }
}

static void alerting_metrics(const struct global *g, struct metrics *m)
{
    job_heartbeats_metrics(g, m);
    twilio_acks_metrics(g, m);
    sms_inbox_metrics(node_modules(g)->sms_inbox, m);
    global_snitch_metrics(g, m);
    pagerduty_metrics(g, m);
    button_presses_metrics(g, m);
    pushover_receipts_metrics(g, m);
    oncall_gaps_metrics(g, m);
    file_alarms_metrics(g, m);
    edit_table_metrics(g, m);
    contact_codes_metrics(g, m);
    edit_sync_metrics(g, m);
    safety_net_metrics(g, m);
    status_metrics(g, m);
    incident_metrics(g, m);
    cause_watch_metrics(g, m);
    manual_incidents_metrics(g, m);
    outboxes_metrics(g, m);
    global_silences_metrics(g, m);
    overrides_metrics(g, m);
    rosters_metrics(g, m);
    shift_notices_metrics(g, m);
    absence_notices_metrics(g, m);
    actions_metrics(g, m);
    simulations_metrics(g, m);
}

void global_metrics(const struct global *g, struct buf *b)
{
    struct metrics m;
    size_t live = 0, firing = 0;

    metrics_init(&m, b);
    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        live += !s->silent && s->last_heard_mono_ms >= 0;
        firing += s->firing_n;
    }
    metrics_family(&m, NAME("streams"), "gauge", "Number of edges known to this node, by state.");
    metrics_labeled(&m, NAME("streams"), "state", "live", live);
    metrics_labeled(&m, NAME("streams"), "state", "silent", stream_count(g) - live);
    metrics_counter(&m, NAME("streams_forgotten_total"),
                    "Total number of inactive edges that were evicted to stay within the limit.",
                    stream_evicted_count(g));
    site_metrics(g, &m);
    metrics_family(&m, NAME("members"), "gauge",
                   "Number of alerts known to this node, by state. An alert counts once for each "
                   "edge that reports it.");
    metrics_labeled(&m, NAME("members"), "state", "firing", firing);
    metrics_labeled(&m, NAME("members"), "state", "resolved", report_count(g) - firing);
    metrics_gauge(&m, NAME("members_max"),
                  "Maximum number of alerts that this node keeps (--alerts.max).",
                  (int64_t)node_context(g)->limits.reports_max);
    federation_metrics(g, &m);
    metrics_gauge(
        &m, NAME("replies_waiting"),
        "Number of responses and outgoing requests that are waiting for a database commit.",
        (int64_t)deferred_count(node_context(g)->deferred));
    metrics_counter(&m, NAME("store_failures_total"),
                    "Total number of database transactions that failed.",
                    node_context(g)->store_failures);
    metrics_counter(&m, NAME("store_rows_damaged_total"),
                    "Total number of corrupt database records that were skipped at startup.",
                    node_context(g)->rows_damaged);
    global_cluster_metrics(g, &m);
    clocks_metrics(g, &m);
    alerts_view_metrics(g, &m);
    snapshots_metrics(g, &m);
    if (node_config(g) == NULL)
        return;
    alerting_metrics(g, &m);
    oidc_metrics(g, &m);
    api_tokens_metrics(node_config(g)->access != NULL ? &node_config(g)->access->tokens
                                                      : &(struct api_tokens){.n = 0},
                       &m);
}

void metrics_show(struct global *g, const struct engine_request *r, struct out *out)
{
    struct buf b = BUF_EMPTY;

    global_metrics(g, &b);
    out_reply(out, &(struct engine_reply){.request_id = r->id,
                                          .status = 200,
                                          .content_type = METRICS_CONTENT_TYPE,
                                          .body = buf_take(&b, out_arena(out)),
                                          .io_metrics = true});
}
