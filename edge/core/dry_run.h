/* Runs an edge engine in virtual time, to find out what it would forward to the global tier.
 *
 * The edge has no uplink, peers, standby or health checks, and notifies no receiver. Every commit
 * succeeds immediately. The caller takes the place of the uplink and receives the spool's rows. */
#pragma once

#include "edge/core/dry_run_groups.h"
#include "edge/core/edge.h"

struct edge;
struct edge_dry_run;

struct edge_dry_run_options {
    struct edge_config *config; /* Must have a federation. The dry run holds its own reference. */
    struct interval_zones zones;
    int64_t start_wall_ms;
    int64_t reopen_window_ms; /* The value that a global node would send. */
    /* Receives a JSON object with the `rows` of a batch (docs/formats/federation.md). */
    void (*on_batch)(struct str batch, void *arg);
    void *arg;
    struct dry_run_observer notifications; /* Optional. */
};

struct edge_dry_run *edge_dry_run_new(const struct edge_dry_run_options *options);
void edge_dry_run_free(struct edge_dry_run *d); /* Accepts NULL. */

/* Returns the wall-clock time at which edge_dry_run_tick is due. */
int64_t edge_dry_run_next_ms(const struct edge_dry_run *d);
/* These functions set the clock to `wall_ms`, which must neither decrease nor pass that time. They
 * reset `scratch`. */
void edge_dry_run_tick(struct edge_dry_run *d, int64_t wall_ms, struct arena *scratch);
/* Posts a JSON array of alerts as Prometheus does. Fails if the edge rejects any of them. */
MUST_CHECK int edge_dry_run_post(struct edge_dry_run *d, int64_t wall_ms, struct str alerts,
                                 struct arena *scratch, struct err *err);

const struct edge *edge_dry_run_node(const struct edge_dry_run *d);
