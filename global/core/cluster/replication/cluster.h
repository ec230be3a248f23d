/* Connects this node to the other global nodes in a gossip cluster. The cluster replicates mirror
 * changes immediately, reports which nodes are alive, and lets a node ask whether an ack has
 * reached the paging node.
 *
 * The cluster is only the fast path. Mirrors also travel through the edges
 * (federation/mirror_exchange.c), and that is the path on which paging duty depends. On both paths
 * a mirror is accepted only if its MAC is valid.
 *
 * This module owns the gossip state and the table of other nodes. Each node sends only its own
 * mirrors. For every other node it records the (epoch, ver) up to which it has received that node's
 * mirrors, and it requests the rest when it finds that it is behind. */
#pragma once

#include "common/core/engine/cluster_driver.h"
#include "global/core/cluster/replication/cluster_message.h"

#define CLUSTER_NODES_MAX 64 /* Maximum number of other nodes to replicate from. */
/* Interval at which this node announces its latest mirror version. */
#define CLUSTER_ANNOUNCE_MS (10 * MS_PER_S)
/* Delay between sending a change and announcing the latest version again, in case the packet was
 * lost. */
#define CLUSTER_REANNOUNCE_MS MS_PER_S
/* Minimum interval between requests for mirrors, except for the rest of a truncated message. */
#define CLUSTER_REQUEST_MS MS_PER_S
/* Delay before requesting mirrors again after the local mirror table was found full. */
#define CLUSTER_FULL_MS (60 * MS_PER_S)
/* Delay before resending a message that did not fit in the gossip queue. */
#define CLUSTER_RETRY_MS 100
/* Interval between checks for nodes that are gone, while the cluster reports a dead node. */
#define CLUSTER_CHECK_MS MS_PER_S
#define CLUSTER_PEER_MAX 255

struct api_status;
struct global;
struct global_cluster;

struct global_cluster *global_cluster_new(const struct cluster_options *options);
void global_cluster_free(struct global *g);

void global_cluster_start(struct global *g, const struct engine_start *start, struct out *out);

/* The next four functions are called during each engine step, in the order described in
 * common/core/engine/cluster_driver.h. A mirror is sent at the end of the step in which its commit
 * is reported, which is also when the pages of a claimed escalation step are sent. */
void global_cluster_begin(struct global *g, struct out *out);
void global_cluster_input(struct global *g, const struct engine_cluster_input *in);
/* Processes cluster events. Call it before incidents are escalated. */
void global_cluster_run(struct global *g, struct out *out);
int64_t global_cluster_end(struct global *g, struct out *out);

/* The state of a global node according to the cluster. Nodes are identified by the name in their
 * certificate. */
enum cluster_liveness { CLUSTER_NODE_UNKNOWN, CLUSTER_NODE_ALIVE, CLUSTER_NODE_DEAD };
enum cluster_liveness global_cluster_liveness(const struct global *g, struct str node);
/* Returns whether another global node is alive according to the cluster, or has responded to any
 * edge within PEER_ALIVE_MS. */
bool global_peer_alive(const struct global *g, struct str name);
/* Returns whether the storage of this node or of a live peer in the cluster is failing. */
bool global_storage_is_failing(const struct global *g, struct str name);
/* Returns whether the node is dead according to the cluster and has not responded to any edge for
 * PEER_ALIVE_MS. There is no need to wait for such a node. The cluster's view alone is not enough,
 * because two nodes that are partitioned from each other may both still reach the edges. */
bool global_node_gone(const struct global *g, struct str node);
/* Returns whether this node runs the cluster protocol. */
bool global_cluster_enabled(const struct global *g);
const struct gossip *global_cluster_gossip(const struct global *g); /* NULL without a cluster. */
/* Returns whether a live node can be reached only through the edges. A suspected node does not
 * count, because the usual cause is overload, which more traffic would make worse. */
bool global_cluster_is_partitioned(const struct global *g);
/* Returns the number of other global nodes that have sent a message over the cluster. */
size_t global_cluster_node_count(const struct global *g);
/* Fills in the cluster section of the GET /api/v2/status response. */
void global_cluster_status(const struct global *g, struct arena *a, struct api_status *s);

/* Asks all other nodes whether the ack has taken effect. The node that pages for the incident
 * replies. Returns false if the request could not be sent to any node. */
bool global_cluster_ask_ack(struct global *g, struct str incident, struct str ack);
void global_cluster_answer_ack(struct global *g, struct str node, struct str incident,
                               struct str ack);

/* Sends this node's report for a status check, or asks for the node's report if `report` is empty.
 * Returns false if the node cannot be reached. */
bool global_cluster_send_status(struct global *g, struct str node, uint64_t check,
                                struct str report);

/* Notifies all other nodes that a test page was sent or confirmed. */
void global_cluster_send_test_page(struct global *g, uint64_t id, bool confirmed);

/* Sends a message of the relay (federation/relay.h). Returns false if the node cannot be reached.
 */
bool global_cluster_send_relay(struct global *g, struct str node, enum cluster_message_kind kind,
                               struct str text);

/* Sends a message about edits (oncall/edit_store/edit_sync.h). Returns false if the node cannot be
 * reached. */
bool global_cluster_send_edits(struct global *g, struct str node, struct str text);

void global_cluster_metrics(const struct global *g, struct metrics *m);
