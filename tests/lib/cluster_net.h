/* Runs a cluster of edges on an in-memory network in virtual time. Each cluster message is
 * delivered after a short delay. Tests can kill nodes and partition the network. */
#pragma once

#include "tests/lib/edge_setup.h"

#define CLUSTER_NET_NODES 8
#define CLUSTER_NET_DELAY_MS 2
#define CLUSTER_NET_PEER_TIMEOUT_MS (15 * MS_PER_S)

struct cluster_net;

/* Creates n edges named e0, e1 and so on, with the Alertmanager configuration `am`. Each edge has
 * all edges as its peers. The edges are not started. */
struct cluster_net *cluster_net_new(size_t n, const char *am);
void cluster_net_free(struct cluster_net *net);
/* Sets the federation configuration for the edges that are started later. Borrows the string. */
void cluster_net_federate(struct cluster_net *net, const char *federation);

/* Starts node i, either for the first time or after it was killed. */
void cluster_net_start(struct cluster_net *net, size_t i);
/* Makes node i keep its inhibition source alerts to itself. Call it before starting the node. */
void cluster_net_disable_inhibit_sharing(struct cluster_net *net, size_t i);
/* Gives node i no configured peers, although the other nodes still list it. Call it before starting
 * the node. */
void cluster_net_set_no_peers(struct cluster_net *net, size_t i);
/* Gives node i a new address, to which the peer names then resolve. Call it before starting the
 * node. */
void cluster_net_move(struct cluster_net *net, size_t i);
/* Makes the peer names resolve only to nodes whose /-/ready returns 200. */
void cluster_net_resolve_ready_only(struct cluster_net *net);
/* Starts all nodes and runs until the cluster has settled. */
void cluster_net_start_all(struct cluster_net *net);
void cluster_net_kill(struct cluster_net *net, size_t i);
/* Pauses or resumes node i. While it is paused, incoming messages queue up in its sockets. */
void cluster_net_pause(struct cluster_net *net, size_t i, bool paused);
/* Simulates suspending the machine of node i, and advances time by `ms`. */
void cluster_net_suspend(struct cluster_net *net, size_t i, int64_t ms);
/* Sets how far the wall clock of node i is ahead of the other nodes' clocks. */
void cluster_net_set_clock(struct cluster_net *net, size_t i, int64_t ahead_ms);
/* Sends ENGINE_STOP to node i, which keeps running. */
void cluster_net_stop(struct cluster_net *net, size_t i);
/* Partitions node i from all other nodes, or reconnects it. */
void cluster_net_partition(struct cluster_net *net, size_t i, bool cut);
/* Starts holding back the packets and connection writes of node i that contain `text`. Pass NULL to
 * stop. Held connection writes are lost, but held packets can be released later. */
void cluster_net_hold(struct cluster_net *net, size_t i, const char *text);
/* Returns the total number of packets and connection writes that were held back. */
size_t cluster_net_held(const struct cluster_net *net);
void cluster_net_release_held(struct cluster_net *net); /* Delivers the held packets immediately. */
void cluster_net_drop_held(struct cluster_net *net);    /* Discards the held packets. */
void cluster_net_reverse_held(
    struct cluster_net *net); /* Reverses the order of the held packets. */
bool cluster_net_left(const struct cluster_net *net, size_t i);
struct driver *cluster_net_node(struct cluster_net *net, size_t i);
void cluster_net_advance(struct cluster_net *net, int64_t ms);
/* Returns the total number of requests that the nodes have sent. */
size_t cluster_net_sends(const struct cluster_net *net);
/* Delivers a gossip user message to node i, in a datagram from an address outside the cluster. */
void cluster_net_inject_message(struct cluster_net *net, size_t i, struct str user_message);
/* Announces to node i an Alertmanager peer with this name that never responds. The node declares
 * the peer dead after a few seconds unless the announcement is repeated. */
void cluster_net_introduce(struct cluster_net *net, size_t i, const char *name);
