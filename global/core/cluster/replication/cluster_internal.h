/* The private state of the cluster. Only cluster.c, cluster_mirrors.c and peer_positions.c may
 * access it. */
#pragma once

#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/replication/peer_positions.h"

enum cluster_rejection {
    CLUSTER_REJECTED_MALFORMED,
    CLUSTER_REJECTED_MAC,
    CLUSTER_REJECTED_FULL, /* The node table or the mirror table is full. */
    CLUSTER_REJECTIONS
};

#define CLUSTER_EARLY_RANGES_MAX 32

struct version_range { /* The versions above `since`, up to and including `upto`. */
    uint64_t since, upto;
};

struct cluster_node { /* Another global node, as described by its own messages. */
    char name[IDENTITY_NAME_MAX + 1];
    char peer[CLUSTER_PEER_MAX + 1];
    /* This node has received the other node's mirrors over the cluster up to this epoch and
     * version. */
    uint64_t epoch, upto;
    /* Versions of `epoch` that arrived after a gap. Gaps are common under load, because a short
     * message in a packet overtakes a long one that needs a connection. */
    struct version_range early[CLUSTER_EARLY_RANGES_MAX];
    size_t early_n;
    /* True if the node's mirrors must be requested, because its latest version may differ from
     * (epoch, upto). The node is either ahead or has lost data. */
    bool needs_request;
    int64_t request_mono_ms; /* Earliest time for the next request to the node. */
    bool storage_failing;
    bool gone; /* Cached result of global_node_gone. */
    /* The `since` value of the node's last answered request. A repeat of that request is ignored
     * until `answer_mono_ms`. */
    uint64_t answered_since;
    int64_t answer_mono_ms;
};

struct global_cluster {
    struct cluster_options options; /* The strings in the options point to `name` and `label`. */
    char *name, *label;
    struct cluster base; /* base.gossip is NULL if clustering is disabled. */
    struct cluster_node *nodes;
    size_t nodes_n;
    struct {
        struct peer_position *v;
        size_t n, cap;
    } positions; /* The positions in the database. */
    /* This node's mirrors have been broadcast up to this epoch and version. */
    uint64_t sent_epoch, sent_ver;
    bool sent_storage_failing;
    int64_t announce_mono_ms; /* When to announce this node's latest mirror version. */
    int64_t retry_mono_ms;
    int64_t check_mono_ms; /* When to check again which nodes are gone. */
    struct {
        uint64_t messages_in, messages_out, requests_in, requests_out;
        uint64_t mirrors_sent, mirrors_accepted;
        uint64_t rejected[CLUSTER_REJECTIONS], unknown_parts, unsent;
    } count;
};
