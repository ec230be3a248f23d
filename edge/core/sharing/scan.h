/* Builds the edge's snapshot (common/core/sharing/snapshot.h), in slices so that no page waits.
 *
 * If the alerts exceed the limits, a second pass gives each combination of name, severity and state
 * an equal quota and counts the rest. It takes the lowest fingerprints, so that edges with the same
 * alerts list the same ones. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

struct edge;
struct snapshot_scan;

struct encoded_record {
    uint64_t key;
    uint64_t hash; /* Covers everything except an alert's summary. */
    uint64_t text_hash;
    struct str json;
};

struct encoded_snapshot {
    struct arena *arena;      /* NULL if there is no snapshot. */
    struct encoded_record *v; /* Sorted by key. */
    size_t n, cap;
    size_t alerts, omitted_alerts, bytes;
    bool settled; /* The edge was settled when the scan began. */
};

void encoded_snapshot_clear(struct encoded_snapshot *s);

struct snapshot_scan *snapshot_scan_new(const struct edge *e, bool settled, struct now now);
void snapshot_scan_free(struct snapshot_scan *s);
/* Scans one slice. After the last one, replaces *snapshot and returns true. */
bool snapshot_scan_run(struct snapshot_scan *s, const struct edge *e, struct now now,
                       struct encoded_snapshot *snapshot);
