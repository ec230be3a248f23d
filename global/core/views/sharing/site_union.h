/* Combines the snapshots of a site's edges, and says how far the result can be trusted. */
#pragma once

#include "global/core/cluster/sites/edge_snapshot.h"

struct global;
struct site;
struct stream;

struct site_record {
    const struct snapshot_entry *entry;
    const struct stream *stream;
};

struct site_union {
    struct site_record *v; /* Sorted by key. Valid until a snapshot changes. */
    size_t n;
};

/* A later state is a better source for the alerts of an edge group. */
enum sharing_state {
    SHARING_OFF,
    SHARING_NO_DATA,
    SHARING_OVER_LIMIT,
    SHARING_STALE,
    SHARING_PARTIAL, /* The edge is not settled or still sending, or another group has no data. */
    SHARING_CURRENT
};

struct sharing_status {
    enum sharing_state state;
    int64_t age_ms; /* -1 if there is no data. */
};

/* Returns each record once. An alert is active if it is active at any connected edge. If none of
 * its edges is connected, the latest report applies. */
struct site_union site_union_of(const struct site *site, struct arena *a);
struct sharing_status edge_sharing_status(const struct global *g, const struct stream *s);
struct sharing_status site_sharing_status(const struct global *g, const struct site *site);
const char *sharing_state_name(enum sharing_state state);
/* Returns the address of the edge's web interface, or "" if it is unknown. */
struct str edge_web_url(const struct stream *s);
/* Returns false if one of the matchers rejects the site's name as the `site` label. */
bool site_name_may_match(struct str site, const struct matchers *m);
/* Returns false if the matchers reject every alert that the site can report. */
bool site_may_match(const struct global *g, const struct site *site, const struct matchers *m);
