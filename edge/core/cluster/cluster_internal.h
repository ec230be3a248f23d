/* The state of the edge's cluster. Only the files in this directory and their tests include it. */
#pragma once

#include "common/core/engine/cluster_driver.h"
#include "common/core/notify/peer_turns.h"
#include "edge/core/alerts/am_import.h"
#include "edge/core/cluster/other_sites.h"

struct edge_sources;
struct gossip_part_type;
struct turns;

enum cluster_channel { CLUSTER_SILENCES, CLUSTER_NFLOG, CLUSTER_CHANNELS };

/* Maximum number of peers whose last paging duty message is remembered. */
#define DUTY_SENDERS_MAX 64

/* The last paging duty message from one peer. `id` is a hash of the peer's name, or 0 if the slot
 * is unused. */
struct duty_sender {
    uint64_t id, seq;
    int64_t at_mono_ms;
};

struct edge_cluster_duty {
    struct duty_sender senders[DUTY_SENDERS_MAX];
    char granter[255]; /* cluster name of the peer that grants the duty instead of this edge */
    size_t granter_n;
    bool listens;
    char logged[IDENTITY_NAME_MAX + 1]; /* the granting edge that was logged last */
    uint64_t sent, received, ignored, splits_logged;
};

struct queued_announcement {
    uint64_t group;
    size_t order;
    enum turn_event event;
};

struct edge_cluster {
    struct cluster base; /* base.gossip is NULL before the start, and without a cluster */
    const struct gossip_part_type *parts;
    size_t parts_n;
    struct turns *turns; /* NULL without a cluster */
    /* Shared inhibition sources (inhibit_internal.h). NULL without a cluster, or if sharing is
     * disabled. */
    struct edge_sources *sources;
    struct { /* Announcements of notification attempts that this step has queued, in order. */
        struct queued_announcement *v;
        size_t n, cap;
    } announcements;
    /* last sequence number used for a turn announcement or a paging duty message */
    uint64_t message_seq;
    /* When the Alertmanager peers were last asked for their notification logs, or 0 if never. */
    int64_t asked_mono_ms;
    struct edge_cluster_duty duty;
    struct other_sites other_sites;
    /* During shutdown, the deadline for leaving the cluster even if gossip is still unsent. 0 until
     * all notifications have finished. */
    int64_t leave_mono_ms;
    bool peers_changed; /* the set of peers has changed, and `turns` has not been updated yet */
    bool waits_changed; /* Notifications that wait for a peer must recompute how long to wait. */
    /* This edge has no configured peers but has had peers anyway. Stored as EDGE_ROW_CLUSTER. */
    bool had_peers;
    /* Per channel, the records that are collected into one large message because the packet queue
     * is already long. */
    struct {
        struct buf data;
        size_t n;
        int64_t at_mono_ms; /* when to send the records, or TIME_NEVER if there are none */
    } bulk[CLUSTER_CHANNELS];
    /* Number of records that did not fit into a full state exchange in this step. */
    uint64_t left_out[CLUSTER_CHANNELS];
    struct {
        /* records received from peers, by result */
        uint64_t records[CLUSTER_CHANNELS][IMPORT_RESULTS];
        uint64_t sent[CLUSTER_CHANNELS];    /* records that this edge has broadcast */
        uint64_t unsent[CLUSTER_CHANNELS];  /* records dropped because the queue was full */
        uint64_t in_bulk[CLUSTER_CHANNELS]; /* the part of `sent` that went in bulk messages */
        uint64_t relayed[CLUSTER_CHANNELS]; /* messages relayed to other peers */
        /* sent and dropped messages that were too large for a packet */
        uint64_t long_sent[CLUSTER_CHANNELS], long_dropped[CLUSTER_CHANNELS];
        /* failed deliveries of large messages, one per peer */
        uint64_t long_failed[CLUSTER_CHANNELS];
        /* records that did not fit into a full state exchange */
        uint64_t left_out[CLUSTER_CHANNELS];
        uint64_t states_truncated; /* steps in which a full state was truncated */
        uint64_t bad_parts, unknown_parts;
        /* Announcements sent and received, counted per group. */
        uint64_t turns_sent[TURN_EVENTS], turns_received[TURN_EVENTS];
        uint64_t asked; /* state exchanges requested from Alertmanagers */
    } count;
};
