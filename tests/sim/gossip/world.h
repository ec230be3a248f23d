/* Internal state of the gossip simulator, shared only by world.c, wire.c and node.c. */
#pragma once

#include "common/base/heap.h"
#include "common/base/queue.h"
#include "common/core/gossip/discovery.h"
#include "edge/core/edge.h"
#include "tests/sim/gossip/gossip_sim.h"

#define SEED_NODES 3 /* Number of seed nodes that every node is configured to join. */

enum event_kind { WAKE, PACKET, CONNECT, OPENED, BYTES, CLOSED, RESOLVED };

struct event {
    struct heap_node at;
    /* Links the event into an inbox or outbox while the node is starved. */
    TAILQ_ENTRY(event) link;
    enum event_kind what;
    size_t from, to;
    size_t conn;
    int end; /* The end of the connection that receives the event. */
    size_t n;
    char *data; /* Payload, allocated directly after the event. */
};
TAILQ_HEAD(events, event);

struct conn {
    size_t node[2];     /* The client and the server. */
    uint64_t id[2];     /* Connection ID at each end. The server's ID is 0 until it accepts. */
    int64_t last_ms[2]; /* Time of the last delivery to each end, used to preserve order. */
    bool over;
};

struct node {
    struct gossip_sim *cluster;
    struct event wake;
    bool up;
    unsigned side;
    int64_t ahead_ms; /* Offset of the node's wall clock. */
    enum gossip_sim_starved starved;
    struct events inbox, outbox; /* Messages that wait until the node runs again. */
    size_t inbox_packets;
    uint64_t lives; /* Number of starts, used to give each process a different seed. */
    uint64_t next_request;
    struct gossip *gossip; /* Set only for gossip-only nodes. */
    struct discovery *discovery;
    struct engine *engine; /* Set only for edge nodes. */
    int64_t engine_wake_ms;
};

struct gossip_sim {
    struct gossip_sim_options o;
    struct node v[GOSSIP_SIM_NODES_MAX];
    int64_t now_ms;
    struct rand net, plan;
    struct heap due;
    struct {
        struct conn *v;
        size_t n, cap;
    } conns;
    struct arena *arena;
    struct gossip_sim_traffic traffic;
};

/* ---- Network (wire.c) ---- */
struct gossip_address wire_address(size_t node);
void wire_packet(struct gossip_sim *m, size_t from, const struct gossip_packet *p);
void wire_conn(struct gossip_sim *m, size_t from, const struct gossip_conn_op *op);
void wire_accepted(struct gossip_sim *m, size_t conn, uint64_t id);
void wire_resolve(struct gossip_sim *m, size_t node);
/* Delivers the event and takes ownership of it. */
void wire_deliver(struct gossip_sim *m, struct event *e);
void wire_resume(struct gossip_sim *m, size_t node);
/* Discards the messages that wait in the node's inbox and outbox. */
void wire_forget(struct gossip_sim *m, size_t node);

/* ---- Nodes (node.c) ---- */
void node_start(struct gossip_sim *m, size_t node);
void node_stop(struct gossip_sim *m, size_t node);
void node_handle_event(struct gossip_sim *m, size_t node, const struct event *e);
