#include "edge/core/uplink/metrics.h"

#include "edge/core/spool/spool_query.h"
#include "edge/core/uplink/fast_failover.h"
#include "edge/core/uplink/mirror_cache.h"
#include "edge/core/uplink/paging_duty_grant.h"
#include "edge/core/uplink/status.h"
#include "edge/core/uplink/uplink_internal.h"

/* The order must match the values in node_metrics. */
static const struct {
    const char *name, *type, *help;
} node_families[] = {
    {"tocsin_uplink_reachable", "gauge",
     "Whether the global node responded to the most recent request."},
    {"tocsin_uplink_cursor", "gauge",
     "Sequence number up to which the global node has stored all alert updates from this edge."},
    {"tocsin_uplink_duty_holder", "gauge",
     "Whether the global node currently has the paging duty lease for this site."},
    {"tocsin_uplink_batches_total", "counter",
     "Total number of batches of alert updates sent to the global node."},
    {"tocsin_uplink_rows_total", "counter",
     "Total number of alert updates sent to the global node, including retries."},
    {"tocsin_uplink_receipts_total", "counter",
     "Total number of responses in which the global node confirmed new alert updates."},
    {"tocsin_uplink_heartbeats_failed_total", "counter",
     "Total number of failed heartbeats to the global node."},
    {"tocsin_uplink_grants_total", "counter",
     "Total number of heartbeats that assigned or renewed paging duty."},
    {"tocsin_uplink_digests_total", "counter",
     "Total number of consistency checks (digests of the firing alerts) sent to the global node."},
    {"tocsin_uplink_digest_mismatches_total", "counter",
     "Total number of consistency checks in which the global node's firing alerts differed from "
     "this edge's."},
};

static void node_metrics(const struct uplink *u, struct metrics *m, struct now now)
{
    for (size_t k = 0; k < ARRAY_SIZE(node_families); k++) {
        metrics_family(m, node_families[k].name, node_families[k].type, node_families[k].help);
        for (size_t i = 0; i < u->nodes_n; i++) {
            const struct uplink_node *n = u->nodes[i];
            bool is_holder = str_eq_c(uplink_holder(u, now), n->name);
            const uint64_t values[ARRAY_SIZE(node_families)] = {n->reachable,
                                                                n->cursor,
                                                                is_holder,
                                                                n->count.batches,
                                                                n->count.rows,
                                                                n->count.receipts,
                                                                n->count.heartbeats_failed,
                                                                n->count.grants,
                                                                n->count.digests,
                                                                n->count.mismatches};

            metrics_labeled(m, node_families[k].name, "node", n->name, values[k]);
        }
    }
}

static void rejection_metrics(const struct uplink *u, struct metrics *m)
{
    static const char name[] = "tocsin_uplink_refusals_total";

    metrics_family(
        m, name, "counter",
        "Total number of batches of alert updates rejected by the global node, by cause.");
    for (size_t i = 0; i < u->nodes_n; i++) {
        const struct uplink_node *n = u->nodes[i];
        const struct {
            const char *cause;
            uint64_t value;
        } causes[] = {{"need_base", n->count.need_base},
                      {"fenced", n->count.fenced},
                      {"foreign_stream", n->count.foreign},
                      {"unknown_kind", n->count.unknown_kind},
                      {"bad_request", n->count.bad_request},
                      {"not_stored", n->count.not_stored},
                      {"other", n->count.other}};

        for (size_t k = 0; k < ARRAY_SIZE(causes); k++) {
            struct metric_label labels[] = {{"node", str_from(n->name)},
                                            {"cause", str_from(causes[k].cause)}};

            metrics_u64(m, name, labels, ARRAY_SIZE(labels), causes[k].value);
        }
    }
}

static void spool_metrics(const struct uplink *u, struct metrics *m, struct now now)
{
    struct spool_stats s = spool_stats(u->spool);
    int64_t age =
        s.oldest_pending_mono_ms == TIME_NEVER ? 0 : now.mono_ms - s.oldest_pending_mono_ms;

    metrics_gauge(
        m, "tocsin_spool_pending_rows",
        "Number of alert updates in the spool that at least one global node has not yet confirmed.",
        (int64_t)s.pending);
    metrics_gauge(
        m, "tocsin_spool_rows",
        "Number of alert updates in the spool, including the latest update of each firing alert.",
        (int64_t)s.rows);
    metrics_gauge(m, "tocsin_spool_bytes",
                  "Memory used by the alert updates in the spool, in bytes.", (int64_t)s.bytes);
    metrics_gauge(m, "tocsin_spool_max_bytes",
                  "Maximum size of the spool in bytes (spool.max_bytes).",
                  (int64_t)(s.bytes_max < INT64_MAX ? s.bytes_max : INT64_MAX));
    metrics_gauge(m, "tocsin_spool_firing", "Number of forwarded alerts that are firing.",
                  (int64_t)s.firing);
    metrics_family(m, "tocsin_spool_oldest_pending_seconds", "gauge",
                   "Age of the oldest pending alert update in the spool, in seconds.");
    metrics_milli(m, "tocsin_spool_oldest_pending_seconds", NULL, 0, age);
    metrics_counter(m, "tocsin_spool_accepted_total",
                    "Total number of alert updates added to the spool.", s.accepted);
    metrics_counter(m, "tocsin_spool_coalesced_total",
                    "Total number of pending alert updates that were replaced by a newer update of "
                    "the same alert.",
                    s.coalesced);
    metrics_counter(m, "tocsin_spool_freed_total",
                    "Total number of alert updates released from the spool, normally because all "
                    "global nodes have confirmed them.",
                    s.freed);
    metrics_counter(
        m, "tocsin_spool_damaged_total",
        "Total number of alert updates in the spool that could not be loaded from the database.",
        s.damaged);
}

void uplink_metrics(const struct uplink *u, struct metrics *m, struct now now)
{
    struct edge_mirrors_stats mirrors = edge_mirrors_stats(u->mirrors);

    node_metrics(u, m, now);
    rejection_metrics(u, m);
    metrics_gauge(m, "tocsin_uplink_down",
                  "Whether this edge is unable to forward critical alerts to the global tier.",
                  uplink_is_down(u, now));
    metrics_counter(
        m, "tocsin_uplink_epochs_raised_total",
        "Total number of times this edge started a full resynchronization with the global nodes.",
        u->count.epochs_raised);
    metrics_counter(m, "tocsin_uplink_refreshed_total",
                    "Total number of alert updates resent because a consistency check found them "
                    "missing on a global node.",
                    u->count.refreshed);
    metrics_counter(m, "tocsin_uplink_denied_total",
                    "Total number of alerts that this edge resolved on the global nodes because a "
                    "consistency check showed them firing there but not here.",
                    u->count.denied);
    metrics_gauge(m, "tocsin_uplink_grants_duty",
                  "Whether this edge is responsible for assigning paging duty for its site.",
                  !edge_duty_grant_is_urgent(&u->duty, now.mono_ms) && u->duty.granter[0] == '\0');
    metrics_gauge(m, "tocsin_uplink_fast_failover_ready",
                  "Whether this edge could move paging duty within seconds if its holder failed.",
                  failover_is_ready(&u->duty, now.mono_ms));
    metrics_counter(
        m, "tocsin_uplink_fast_failovers_total",
        "Total number of times this edge moved paging duty after a short lease expired.",
        u->duty.fast.moves);
    metrics_counter(
        m, "tocsin_uplink_duty_suspicions_total",
        "Total number of times the global node with a short lease did not respond in time.",
        u->duty.fast.suspicions);
    metrics_counter(m, "tocsin_uplink_duty_splits_total",
                    "Total number of times another edge at this site had assigned paging duty to a "
                    "different global node (dc_split).",
                    u->duty.splits);
    metrics_counter(m, "tocsin_uplink_bad_answers_total",
                    "Total number of responses from global nodes that could not be parsed.",
                    u->count.bad_answers);
    metrics_counter(m, "tocsin_spool_freed_early_total",
                    "Total number of alert updates dropped from a full spool before all global "
                    "nodes had confirmed them.",
                    u->count.freed_early);
    spool_metrics(u, m, now);
    metrics_gauge(
        m, "tocsin_mirrors_registers",
        "Number of replicated state records that this edge stores to relay between global nodes.",
        (int64_t)mirrors.registers);
    metrics_counter(
        m, "tocsin_mirrors_taken_total",
        "Total number of new or updated replicated state records received from global nodes.",
        mirrors.taken);
    metrics_counter(m, "tocsin_mirrors_refused_total",
                    "Total number of replicated state records that could not be parsed.",
                    mirrors.refused);
    metrics_counter(
        m, "tocsin_mirrors_left_out_total",
        "Total number of replicated state records skipped because a global node rejected them.",
        u->count.mirrors_left_out);
    metrics_counter(
        m, "tocsin_mirrors_dropped_total",
        "Total number of replicated state records evicted because the limit was reached.",
        mirrors.dropped);
}
