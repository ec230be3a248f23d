/* The callbacks through which this directory reaches the cluster and standby, which are built on
 * top of it. edge.c fills in all of them. They are called synchronously, because the order of
 * operations within a step determines what is stored and sent. */
#pragma once

#include "common/base/now.h"

struct alert;
struct arena;
struct edge;
struct out;
struct silence;

struct alert_hooks {
    /* A local alert has become a source of inhibition, or has stopped being one. */
    void (*on_source_begun)(struct edge *e, const struct alert *a, struct arena *scratch);
    void (*on_source_ended)(struct edge *e, uint64_t fp);
    /* A silence from the global tier has been added or changed at this edge. */
    void (*on_org_silence)(struct edge *e, const struct silence *s);
    /* The store has rejected a transaction, so every row has to be written again. */
    void (*on_rows_lost)(struct edge *e, struct out *out);
    /* A firing alert was not forwarded, because the spool is full. */
    void (*on_spool_full)(struct edge *e, const struct alert *a, struct now now);
    /* Returns this edge's position in the cluster, or 0 without a cluster. */
    size_t (*cluster_position)(const struct edge *e);
};
