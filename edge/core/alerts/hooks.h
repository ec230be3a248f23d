/* Callbacks from the modules in this directory to the cluster and to standby, which depend on these
 * modules and therefore cannot be called directly. edge.c sets all of them. They are called
 * synchronously, because the order of operations within a step determines what is stored and
 * sent. */
#pragma once

#include "common/base/now.h"
#include "common/core/alerts/alert_table.h"

struct alert;
struct arena;
struct edge;
struct out;
struct silence;

struct alert_hooks {
    /* Called when a local alert becomes an inhibition source, and when it stops being one. */
    void (*on_source_begun)(struct edge *e, const struct alert *a, struct arena *scratch);
    void (*on_source_ended)(struct edge *e, uint64_t fp);
    /* Called when a global silence has been added or changed at this edge. */
    void (*on_org_silence)(struct edge *e, const struct silence *s);
    /* Called after the database has rejected a transaction, when all rows must be written again. */
    void (*on_rows_lost)(struct edge *e, struct out *out);
    /* Called when a firing alert could not be forwarded because the spool is full. */
    void (*on_spool_full)(struct edge *e, const struct alert *a, struct now now);
    /* Called when an earlier post has become a resolve, before it is forwarded. */
    void (*on_delayed_resolve)(struct edge *e, struct alert *a, enum alert_change change,
                               struct now now, struct out *out);
    /* Returns this edge's position in the cluster, or 0 without a cluster. */
    size_t (*cluster_position)(const struct edge *e);
    /* Returns the global tier's reopen_window. */
    int64_t (*reopen_window_ms)(const struct edge *e);
};
