#include "global/core/api/federation/federation_metrics.h"

#include "common/core/metrics/metrics_writer.h"
#include "global/core/api/federation/federation_internal.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rejected_requests.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stream_site_tables.h"

#define NAME(rest) "tocsin_global_" rest

struct federation_counts *federation_counts_new(void)
{
    return xcalloc(1, sizeof(struct federation_counts));
}

static void ingest_metrics(const struct global *g, struct metrics *m)
{
    const struct federation_counts *c = node_modules(g)->federation_counts;

    metrics_counter(m, NAME("batches_total"),
                    "Total number of batches of alert updates accepted from edges.", c->batches);
    metrics_family(m, NAME("rows_total"), "counter",
                   "Total number of alert updates received from edges, by result.");
    metrics_labeled(m, NAME("rows_total"), "result", "applied", c->rows_applied);
    metrics_labeled(m, NAME("rows_total"), "result", "duplicate", c->rows_duplicate);
    metrics_counter(m, NAME("voids_total"),
                    "Total number of skipped sequence number ranges reported by edges, for example "
                    "for superseded alert updates.",
                    c->voids);
    metrics_family(m, NAME("refused_total"), "counter",
                   "Total number of rejected requests, paging duty assignments and replicated "
                   "state records, by cause.");
    for (enum rejection_cause why = 0; why < REJECTION_CAUSES; why++)
        metrics_labeled(m, NAME("refused_total"), "cause", rejection_name(why),
                        rejection_count(g, why));
    metrics_counter(
        m, NAME("texts_cut_total"),
        "Total number of labels and annotations that were truncated because they were too long.",
        c->strings_truncated);
    metrics_counter(m, NAME("site_overwritten_total"),
                    "Total number of alert updates whose site label was overwritten because it did "
                    "not match the edge's certificate.",
                    c->site_overwritten);
    metrics_counter(m, NAME("site_forbidden_total"),
                    "Total number of alert updates that an edge reported for a site without "
                    "permission. Such alerts belong to the edge's own site.",
                    c->site_forbidden);
}

static void mirror_metrics(const struct global *g, struct metrics *m)
{
    const struct federation_counts *c = node_modules(g)->federation_counts;

    metrics_family(m, NAME("digests_total"), "counter",
                   "Total number of consistency checks (digests of the firing alerts) received "
                   "from edges, by result.");
    metrics_labeled(m, NAME("digests_total"), "result", "match", c->digests_matched);
    metrics_labeled(m, NAME("digests_total"), "result", "differ", c->digests_differed);
    metrics_labeled(m, NAME("digests_total"), "result", "later", c->digests_deferred);
    mirrors_metrics(g, m);
    metrics_counter(
        m, NAME("journals_total"),
        "Total number of requests in which an edge delivered replicated state or standby records.",
        c->journals);
    metrics_counter(m, NAME("directive_polls_total"),
                    "Total number of requests in which an edge polled for replicated state.",
                    c->polls);
}

static void relay_metrics(const struct global *g, struct metrics *m)
{
    const struct federation_counts *c = node_modules(g)->federation_counts;
    int64_t relayed = 0;

    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s))
        relayed += stream_connected(s) && s->is_relayed;
    metrics_gauge(m, NAME("relayed_edges"),
                  "Number of edges that this node reaches only through another global node.",
                  relayed);
    metrics_counter(m, NAME("relay_requests_total"),
                    "Total number of requests to other global nodes for the alert updates of edges "
                    "that are out of contact.",
                    c->relay_requests);
    metrics_counter(
        m, NAME("relayed_updates_total"),
        "Total number of alert updates that were first received from another global node.",
        c->rows_relayed);
    metrics_counter(m, NAME("relays_deferred_total"),
                    "Total number of times that relayed alert updates were postponed because of "
                    "the alert limit.",
                    c->relays_deferred);
}

void federation_metrics(const struct global *g, struct metrics *m)
{
    ingest_metrics(g, m);
    relay_metrics(g, m);
    metrics_counter(m, NAME("heartbeats_total"),
                    "Total number of heartbeats from edges that this node responded to.",
                    node_modules(g)->federation_counts->heartbeats);
    metrics_counter(m, NAME("grants_total"),
                    "Total number of heartbeats in which an edge assigned or renewed paging duty "
                    "for this node.",
                    node_modules(g)->federation_counts->grants);
    metrics_gauge(m, NAME("duty_streams"),
                  "Number of edges that currently assign paging duty to this node.",
                  (int64_t)duty_count(g));
    mirror_metrics(g, m);
}
