/* The state of the cluster, which only cluster.c and cluster_mirrors.c may access. */
#pragma once

#include "global/core/replication/cluster.h"

enum cluster_refusal {
    CLUSTER_REFUSED_FORM,
    CLUSTER_REFUSED_SEAL,
    CLUSTER_REFUSED_ROOM, /* for a node, or for its mirrors */
    CLUSTER_REFUSALS
};

struct cluster_node { /* another global node, as it speaks of itself */
    char name[IDENTITY_NAME_MAX + 1];
    char peer[CLUSTER_PEER_MAX + 1];
    uint64_t epoch, upto;    /* of its registers that we have taken over the cluster */
    bool asking;             /* there is more, or it has less than it had */
    int64_t ask_mono_ms;     /* not before */
    bool gone;               /* see global_node_gone */
    uint64_t answered_since; /* of its last question; asked again, it waits */
    int64_t answer_mono_ms;
};

struct global_cluster {
    struct cluster_options options; /* its strings point to `name` and `label` */
    char *name, *label;
    struct cluster base; /* its gossip is NULL without a cluster */
    struct cluster_node *nodes;
    size_t nodes_n;
    uint64_t sent_epoch, sent_ver; /* our registers, up to there, have been sent */
    int64_t have_mono_ms;          /* when to say how far ours go */
    int64_t retry_mono_ms;
    int64_t look_mono_ms; /* who is gone */
    struct {
        uint64_t messages_in, messages_out, questions_in, questions_out;
        uint64_t mirrors_sent, mirrors_taken;
        uint64_t refused[CLUSTER_REFUSALS], unknown_parts, unsent;
    } count;
};
