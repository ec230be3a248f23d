/* Simulates a cluster of up to 128 nodes in one process and in virtual time, using the production
 * gossip code. The seed determines network delays and packet loss. Experiments can also partition
 * the network and stall nodes.
 *
 * A node is either the gossip layer alone (common/core/gossip with peer discovery), so that each
 * event can be observed and features can be disabled, or a whole edge that is queried through its
 * API. There is no disk, so a restarted node has no state. */
#pragma once

#include "common/base/buf.h"
#include "common/base/rand.h"
#include "common/core/gossip/gossip.h"

#define GOSSIP_SIM_NODES_MAX 128
#define GOSSIP_SIM_WALL_START INT64_C(1767225600000) /* 2026-01-01T00:00:00Z */

struct gossip_sim;

struct gossip_sim_options {
    uint64_t seed;
    size_t nodes;
    bool edges;
    struct gossip_timing timing; /* Members that are 0 use their defaults. */
    bool no_awareness;           /* Disables health awareness. Not allowed together with `edges`. */
    /* Packet loss rate. Datagrams are dropped, and TCP data is retransmitted later. */
    unsigned loss_per_10000;
    /* on_event is called for each event of a gossip-only node, and on_step after a node has handled
     * an input. Neither callback may change the cluster. */
    void (*on_event)(struct gossip_sim *m, size_t node, const struct gossip_event *e, void *arg);
    void (*on_step)(struct gossip_sim *m, size_t node, void *arg);
    void *arg;
};

/* Creates a cluster. All nodes start within the first second and join the first three nodes. */
struct gossip_sim *gossip_sim_new(const struct gossip_sim_options *o);
void gossip_sim_free(struct gossip_sim *m);

void gossip_sim_run(struct gossip_sim *m, int64_t ms);
/* Runs until the callback returns true, calling it every `every_ms`. Returns false if that does not
 * happen within max_ms. */
bool gossip_sim_run_until(struct gossip_sim *m, bool (*is_done)(struct gossip_sim *m, void *arg),
                          void *arg, int64_t every_ms, int64_t max_ms);
/* Runs until every node sees all other nodes, and then for ten more seconds. Asserts that the
 * cluster converges within 15 minutes. */
void gossip_sim_warm_up(struct gossip_sim *m);
int64_t gossip_sim_now_ms(const struct gossip_sim *m); /* Returns the monotonic time. */
/* Returns the random generator for experiments, which is separate from the network's generator. */
struct rand *gossip_sim_rand(struct gossip_sim *m);

/* ---- Faults ---- */

/* Kills the node's process. Its host stays up and refuses connections. */
void gossip_sim_kill(struct gossip_sim *m, size_t node);
void gossip_sim_start(struct gossip_sim *m, size_t node);
bool gossip_sim_is_up(const struct gossip_sim *m, size_t node);
/* Assigns the node to one side of a network partition. Nodes on different sides cannot reach each
 * other. */
void gossip_sim_set_side(struct gossip_sim *m, size_t node, unsigned side);
void gossip_sim_set_clock(struct gossip_sim *m, size_t node, int64_t ahead_ms);
void gossip_sim_set_loss(struct gossip_sim *m, unsigned per_10000);

enum gossip_sim_starved {
    GOSSIP_SIM_RUNS,
    /* The process gets no CPU, so messages wait in its sockets and its timers fire late. */
    GOSSIP_SIM_HALTED,
    /* The process's timers run, but its incoming and outgoing messages are held back. */
    GOSSIP_SIM_HELD
};
void gossip_sim_starve(struct gossip_sim *m, size_t node, enum gossip_sim_starved how);

/* ---- Queries ---- */

/* Returns the node's name, which is valid until the next call. */
const char *gossip_sim_name(size_t node);
size_t gossip_sim_node_named(struct str name);
/* Returns the node's gossip instance, or NULL if the node is down or is a whole edge. */
struct gossip *gossip_sim_gossip(const struct gossip_sim *m, size_t node);
/* Returns the number of cluster members that the node sees. */
size_t gossip_sim_present(struct gossip_sim *m, size_t node);
/* Sends a request to an edge, which must respond immediately. Returns the HTTP status, and appends
 * the response body to ret unless ret is NULL. */
int gossip_sim_request(struct gossip_sim *m, size_t node, const char *method, const char *path,
                       const char *body, struct buf *ret);
/* Returns the time on the node's wall clock. */
int64_t gossip_sim_wall_ms(const struct gossip_sim *m, size_t node);

/* Total traffic sent by all nodes, excluding IP, UDP and TCP headers. */
struct gossip_sim_traffic {
    uint64_t packets, packet_bytes, conns, conn_bytes;
    /* Datagrams dropped because the socket buffer of a stalled process was full. */
    uint64_t overrun;
};
struct gossip_sim_traffic gossip_sim_traffic(const struct gossip_sim *m);
