/* Runs an engine's cluster membership. It owns the gossip and peer discovery state, advances both
 * during each engine step, and logs membership changes. The engine defines the messages that peers
 * exchange and handles the events in the order in which they arrive.
 *
 * In each step, the engine calls:
 *
 *   cluster_begin, cluster_input, cluster_run, cluster_next_event (repeatedly), cluster_end
 *
 * All of these except cluster_begin require clustering to be enabled (`gossip` is not NULL). */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/gossip/discovery.h"

struct metrics;

struct cluster {
    struct gossip *gossip; /* NULL before cluster_start, or if clustering is disabled. */
    struct discovery *discovery;
    struct now now;             /* Time of the current step. */
    struct gossip_output out;   /* Gossip output of the current step. */
    size_t seen;                /* Number of events in `out` already returned to the engine. */
    struct engine_cluster step; /* Cluster part of the current step's engine output. */
    bool leaving, left;
    bool settled_logged, join_failed_logged;
    uint64_t only_tcp; /* Number of times that a peer responded over TCP but not over UDP. */
};

struct cluster_options { /* An interval of 0 selects the default from gossip.h or discovery.h. */
    struct str name, label;
    struct gossip_address at; /* Address that this node advertises to peers. */
    /* Scheme, port and prefix of this node's API, advertised to peers in the form
     * "https:9093/prefix". Empty if the API is not advertised. */
    struct str web;
    size_t peers_n; /* Number of configured peers. */
    struct gossip_timing timing;
    int64_t reconnect_interval_ms, reconnect_timeout_ms;
    int64_t settle_timeout_ms; /* If 0 or negative, the node does not wait for peers. */
    size_t expected; /* Expected number of tocsin nodes including this one, or 0 for any number. */
    /* True if the node had peers in its previous run. They may reconnect to it even if it has no
     * peers configured. */
    bool had_peers;
    uint64_t seed; /* The engine's random seed, from which gossip's seed is derived. */
    void (*local_state)(struct buf *b, const struct gossip_peer *peer, void *arg);
    void *arg;
};

/* Starts gossip and discovery. Logs an error and returns false if the name or address is
 * invalid. */
bool cluster_start(struct cluster *m, const struct cluster_options *options, struct now now,
                   struct out *out);
void cluster_clear(struct cluster *m);

void cluster_begin(struct cluster *m, struct now now, struct out *out);
void cluster_input(struct cluster *m, const struct engine_cluster_input *in);
void cluster_run(struct cluster *m); /* Runs the gossip and discovery timers that are due. */
/* Fetches the next gossip event of this step, and logs it if it concerns a peer. Returns false if
 * there are no more events. Handling an event may add further events. */
bool cluster_next_event(struct cluster *m, struct gossip_event *ret, struct out *out);
/* Returns true once each time the cluster has settled, which happens at startup and can happen
 * again after the process was paused. */
bool cluster_has_settled(struct cluster *m);
/* Announces to the peers that this node is leaving. Messages queued earlier are still sent to the
 * remaining peers. */
void cluster_leave(struct cluster *m);
/* Adds the cluster's output to `out` and returns the next wake-up time. */
int64_t cluster_end(struct cluster *m, struct out *out);

/* Sends one keyed message (a part, see common/core/gossip/wire/state_parts.h) to every live tocsin
 * peer. The message goes out immediately in a packet, which may be lost, or over connections if it
 * is too long for a packet. Returns false if there is no room to queue it. */
bool cluster_send_all(struct cluster *m, struct str key, struct str data);
/* Sends one keyed message to a single peer over a connection. Returns false if the peer is not live
 * or there are too many connections. */
bool cluster_send(struct cluster *m, struct str peer, struct str key, struct str data);

/* Returns true if the cluster has settled or clustering is disabled. */
bool cluster_settled(const struct cluster *m);
/* Returns true if the configured peer names have only resolved to this node so far. Returns false
 * if clustering is disabled. */
bool cluster_found_no_peers(const struct cluster *m);
void cluster_metrics(const struct cluster *m, struct metrics *metrics, struct arena *a);
