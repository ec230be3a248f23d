/* Runs many gossip nodes in one process in virtual time. The simulated network can be partitioned,
 * and it delays and drops packets pseudo-randomly from a seed. Tests set the fields of the nodes
 * and the network directly. */
#pragma once

#include "common/base/heap.h"
#include "common/base/rand.h"
#include "common/core/gossip/discovery.h"
#include "common/core/gossip/gossip.h"

#define GOSSIP_NET_NODES 32

struct gossip_net_conn;

struct gossip_node {
    struct gossip *g;
    struct discovery *discovery; /* NULL if the test joins the nodes manually. */
    bool up, paused;
    unsigned side; /* Nodes on different sides cannot reach each other. */
    bool drop_udp; /* All datagrams to and from the node are lost. */
    /* Bitmask of the nodes that this node's messages do not reach. The reverse direction still
     * works. */
    uint32_t blocked_to;
    /* State that the node shares through local_state. States are merged by bitwise OR. */
    uint64_t state;
    unsigned messages;      /* Number of user messages received, including duplicates. */
    bool knows_message[64]; /* User messages received, indexed by their first byte. */
    unsigned join_failed, left_done, only_tcp, accused;
};

struct gossip_net {
    struct gossip_node v[GOSSIP_NET_NODES];
    int n;
    struct rand rand;
    struct now now;
    struct heap wire;
    int64_t latency_min_ms, latency_max_ms;
    unsigned loss_per_10000; /* Applies only to datagrams. */
    struct gossip_net_conn *conns;
    size_t conns_n, conns_cap;
    struct arena *arena;
    bool allow_any_error; /* Disables the check that GOSSIP_REJECTED events are only caused by
                             timeouts. */
    /* Statistics for tests to check. */
    unsigned suspected, false_deaths, deaths, refuted, packets;
    int64_t first_death_ms, last_death_ms;
};

/* Creates n nodes that all join the first one. If `timing` is NULL, uses the default timing. */
struct gossip_net *gossip_net_new(uint64_t seed, int n, const struct gossip_timing *timing,
                                  bool no_awareness);
void gossip_net_free(struct gossip_net *net);
/* Enables peer discovery on every node. */
void gossip_net_with_peers(struct gossip_net *net);

/* Starts node i, either for the first time or after it was killed. The node does not join any
 * peer. */
void gossip_net_start(struct gossip_net *net, int i, const struct gossip_timing *timing,
                      bool no_awareness);
void gossip_net_join(struct gossip_net *net, int i, int to);
void gossip_net_kill(struct gossip_net *net, int i);
void gossip_net_run(struct gossip_net *net, int64_t for_ms);
/* Processes the output of a gossip function that the test called directly on the node. */
void gossip_net_apply_output(struct gossip_net *net, int node, const struct gossip_output *out);

/* Returns the name of node i, which is valid until the next call. */
const char *gossip_net_name(int i);
bool gossip_net_sees(const struct gossip_net *net, int a, int b, enum gossip_state state);
/* Returns the number of ordered pairs of live, connected nodes in which one does not see the other
 * as alive. */
unsigned gossip_net_unaware_pairs(const struct gossip_net *net);
/* Returns the number of live nodes that see node i as alive or suspect. */
unsigned gossip_net_count_seeing(const struct gossip_net *net, int i);
