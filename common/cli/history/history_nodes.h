/* Discovers and queries the nodes that may have history for an alert. These are an edge, its peers
 * and the global nodes. */
#pragma once

#include "common/cli/history/history.h"
#include "common/cli/lib/am_client.h"

struct am_config;

struct history_source {
    struct str name; /* Display name, such as "edge e1" or "global node g1". */
    bool global;
    struct cli_http http;
    struct str unavailable_reason; /* Reason why the node is unavailable, or "" if no query to it
                                      has failed. */
};

struct history_sources {
    const struct am *am;
    struct {
        struct history_source *v;
        size_t n, cap;
    } all; /* The edge given on the command line, if any, comes first. */
    /* Configuration of the edge given on the command line, or NULL if unavailable. */
    struct am_config *config;
    /* Reason why the edge cannot reach any global node, or "" if it can or has none configured. */
    struct str partition_reason;
};

/* The merged history of all nodes. */
struct merged_history {
    struct json_object *lines;  /* Newest first. The "node" field of each line names its source. */
    struct json_object *alerts; /* Alert labels, keyed by fingerprint. */
};

/* Discovers the nodes by asking the edge for its peers and one global node for the other global
 * nodes. Fails if there is no node to query. Call history_sources_clear only if this succeeds. */
MUST_CHECK int history_sources_find(const struct cli_args *a, struct am *am,
                                    struct history_sources *ret, struct err *err);
void history_sources_clear(struct history_sources *w);

/* Sends the query to every available node and merges the results. Fails if no node responds. Call
 * merged_history_clear afterwards, even on failure. */
MUST_CHECK int history_sources_query(struct history_sources *w, const struct history_request *q,
                                     struct merged_history *ret, struct err *err);
void merged_history_clear(struct merged_history *t);
