#include "global/core/federation/federation_metrics.h"

#include "common/core/metrics/metrics_writer.h"
#include "global/core/federation/federation_internal.h"
#include "global/core/node/node.h"
#include "global/core/node/rejected_requests.h"
#include "global/core/replication/mirrors.h"
#include "global/core/sites/paging_duty_lease.h"

#define NAME(rest) "tocsin_global_" rest

struct federation_counts *federation_counts_new(void)
{
    return xcalloc(1, sizeof(struct federation_counts));
}

void federation_counts_free(struct global *g)
{
    free(node_federation_counts(g));
}

static void write_labeled(struct metrics *m, const char *name, const char *label, const char *value,
                          uint64_t v)
{
    metrics_u64(m, name, &(struct metric_label){.name = label, .value = str_from(value)}, 1, v);
}

static void ingest_metrics(const struct global *g, struct metrics *m)
{
    const struct federation_counts *c = node_federation_counts(g);

    metrics_counter(m, NAME("batches_total"), "Batches taken in.", c->batches);
    metrics_family(m, NAME("rows_total"), "counter", "Rows of batches by what became of them.");
    write_labeled(m, NAME("rows_total"), "result", "applied", c->rows_applied);
    write_labeled(m, NAME("rows_total"), "result", "duplicate", c->rows_duplicate);
    metrics_counter(m, NAME("voids_total"), "Void ranges taken in.", c->voids);
    metrics_family(m, NAME("refused_total"), "counter",
                   "Requests, echoes and mirrors refused, by cause.");
    for (enum rejection_cause why = 0; why < REJECTION_CAUSES; why++)
        write_labeled(m, NAME("refused_total"), "cause", rejection_name(why),
                      rejection_count(g, why));
    metrics_counter(m, NAME("texts_cut_total"), "Labels and annotations cut to their bound.",
                    c->strings_truncated);
    metrics_counter(m, NAME("site_overwritten_total"),
                    "Rows whose site label was not the certificate's.", c->site_overwritten);
}

static void mirror_metrics(const struct global *g, struct metrics *m)
{
    const struct federation_counts *c = node_federation_counts(g);

    metrics_family(m, NAME("digests_total"), "counter", "Digests compared, by result.");
    write_labeled(m, NAME("digests_total"), "result", "match", c->digests_matched);
    write_labeled(m, NAME("digests_total"), "result", "differ", c->digests_differed);
    write_labeled(m, NAME("digests_total"), "result", "later", c->digests_deferred);
    mirrors_metrics(g, m);
    metrics_counter(m, NAME("journals_total"), "Journal requests taken in.", c->journals);
    metrics_counter(m, NAME("directive_polls_total"), "Directive polls.", c->polls);
}

void federation_metrics(const struct global *g, struct metrics *m)
{
    ingest_metrics(g, m);
    metrics_counter(m, NAME("heartbeats_total"), "Heartbeats answered.",
                    node_federation_counts(g)->heartbeats);
    metrics_counter(m, NAME("grants_total"), "Echoes that granted paging duty.",
                    node_federation_counts(g)->grants);
    metrics_gauge(m, NAME("duty_streams"), "Streams that grant paging duty to this node.",
                  (int64_t)duty_count(g));
    mirror_metrics(g, m);
}
