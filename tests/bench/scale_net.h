/* Engines of both tiers, a thousand of them, joined in one process. Time is virtual, and each node
 * has a processor of its own: a step keeps it busy for as long as it has taken here. The network,
 * disks and receivers take a fixed time and lose nothing; TLS, HTTP and SQLite take no CPU. */
#pragma once

#include "common/base/heap.h"
#include "common/base/queue.h"
#include "common/core/engine/engine.h"

#define NET_HOP_US 5000
#define NET_COMMIT_US 2000
#define NET_RECEIVER_US 20000

struct net_event;

struct net_node {
    struct engine *engine;
    struct identity identity;
    TAILQ_HEAD(, net_event) inbox;
    struct heap_node next; /* in µs */
    int64_t busy_us, wake_us, stored_us;
    /* what it has taken */
    double cpu_s, step_s;
    uint64_t row_bytes, sent_bytes, timeouts;
};

struct net {
    struct net_node *nodes; /* the global ones first, named g1, g2 … */
    size_t globals_n, n;
    int64_t now_us;
    void (*on_page)(struct net *net, struct str body, void *arg);
    void *arg;
    /* its own */
    struct heap events, ready;
    struct arena *arena;
    struct net_call *calls;
    uint64_t last_call;
    struct {
        struct net_stream *v;
        size_t n, cap;
    } streams;
};

struct gossip_address net_address(size_t node);
void net_init(struct net *net, size_t globals_n,
              size_t n);         /* engines and identities are to be set */
void net_clear(struct net *net); /* engines that are left, too */

void net_step(struct net *net, size_t node, struct engine_input *in); /* at once */
void net_post_alerts(struct net *net, size_t node, struct str body);  /* when it has the time */
void net_run(struct net *net, int64_t us);
