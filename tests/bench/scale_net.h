/* Connects up to about a thousand edge and global engines in one process, in virtual time. Each
 * node has a separate simulated CPU, which a step keeps busy for the CPU time that the step really
 * took. The network, disks and receivers have fixed latencies. TLS, HTTP and SQLite
 * are assumed to use no CPU. */
#pragma once

#include "common/base/heap.h"
#include "common/base/queue.h"
#include "common/core/engine/engine.h"

#define EDGES 2 /* Edges per site. */
#define NET_HOP_US 5000
#define NET_COMMIT_US 2000
#define NET_RECEIVER_US 20000

struct net_event;

struct net_node {
    struct engine *engine;
    struct identity identity;
    TAILQ_HEAD(, net_event) inbox;
    struct heap_node next; /* Time of the node's next step, in microseconds. */
    int64_t busy_us, wake_us, stored_us;
    bool is_down; /* The node takes no more steps, so requests to it time out. */
    /* Resource usage. */
    double cpu_s, step_s;
    uint64_t row_bytes, sent_bytes, timeouts;
};

struct net {
    struct net_node *nodes; /* The global nodes come first and are named g1, g2 and so on. */
    size_t globals_n, n;
    int64_t now_us;
    int64_t wall_offset_ms; /* If it is 0, the run begins at 08:00 UTC. */
    bool ignores_cpu;       /* Steps take no virtual time, so that a run is repeatable. */
    size_t confirmed;       /* The number of responses to net_post that had status 200. */
    void (*on_page)(struct net *net, struct str body, void *arg);
    void *arg;
    /* The remaining members are private. */
    struct heap events, ready;
    struct arena *arena;
    struct gossip_address *addresses;
    struct net_call *calls;
    uint64_t last_call;
    struct {
        struct net_stream *v;
        size_t n, cap;
    } streams;
};

struct gossip_address net_address(size_t node);
/* Initializes the network. The caller must then set each node's engine and identity. */
void net_init(struct net *net, size_t globals_n, size_t n);
void net_clear(struct net *net); /* Frees the network and any remaining engines. */

/* Runs one step on the node immediately. */
void net_step(struct net *net, size_t node, struct engine_input *in);
/* Queues a POST request, which the node handles when its CPU is free. */
void net_post(struct net *net, size_t node, struct str path, struct str body);
void net_run(struct net *net, int64_t us);
