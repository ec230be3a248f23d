/* This node among the other global nodes: a cluster that sends each change of a mirror at once,
 * says who is there, and carries the question whether an ack holds where the incident is paged.
 *
 * It is the fast path and never the only one: mirrors also travel through the edges (directives.c),
 * the path that is tied to duty. What comes over the cluster is taken as from a journal: by its
 * seal. Each node sends its own registers only. How far another one's have been taken is known by
 * (epoch, ver); whoever has less than is there asks for the rest. */
#pragma once

#include "common/core/engine/cluster_driver.h"

#define CLUSTER_NODES_MAX 64            /* whose registers are followed */
#define CLUSTER_HAVE_MS (10 * MS_PER_S) /* how far ours go is said so often */
#define CLUSTER_CONFIRM_MS MS_PER_S     /* and so long after a change, whose packet may be lost */
#define CLUSTER_ASK_MS MS_PER_S         /* between two questions that have brought nothing */
#define CLUSTER_FULL_MS (60 * MS_PER_S) /* before more is asked for when there was no room */
#define CLUSTER_RETRY_MS 100            /* when gossip had no room for what we said */
#define CLUSTER_LOOK_MS MS_PER_S        /* between two looks at who is gone, while some are dead */
#define CLUSTER_PEER_MAX 255

struct api_status;
struct global;
struct global_cluster;

struct global_cluster *global_cluster_new(const struct cluster_options *options);
void global_cluster_free(struct global *g);

void global_cluster_start(struct global *g, const struct engine_start *start, struct out *out);

/* Around each step, as in common/core/engine/cluster_driver.h. What has become durable is sent at
 * the end of the step in which that is heard: the one in which a claim's pages leave. */
void global_cluster_begin(struct global *g, struct out *out);
void global_cluster_input(struct global *g, const struct engine_cluster_input *in);
void global_cluster_run(struct global *g, struct out *out); /* before the incidents' part */
int64_t global_cluster_end(struct global *g, struct out *out);

/* What the cluster knows of a global node, by its certificate's name. */
enum cluster_life { CLUSTER_LIFE_UNKNOWN, CLUSTER_LIFE_ALIVE, CLUSTER_LIFE_GONE };
enum cluster_life global_cluster_life(const struct global *g, struct str node);
/* Is this other global node alive to the cluster, or does some live edge report that it was
 * answered by it within PEER_ALIVE_MS? */
bool global_peer_alive(const struct global *g, struct str name);
/* Dead to the cluster, and no edge has been answered by it for PEER_ALIVE_MS: nobody waits for it.
 * The cluster alone does not say so much, for both of us may reach the edges while a cut is between
 * us. */
bool global_node_gone(const struct global *g, struct str node);
/* Returns whether this node runs the cluster protocol. */
bool global_cluster_enabled(const struct global *g);
/* Returns the number of other global nodes that have sent a message over the cluster. */
size_t global_cluster_node_count(const struct global *g);
/* Fills in the cluster's part of GET /api/v2/status. */
void global_cluster_status(const struct global *g, struct arena *a, struct api_status *s);

/* Asks the others whether the ack holds: the one that pages will say so, whichever that is. False:
 * nobody is there. */
bool global_cluster_ask_ack(struct global *g, struct str incident, struct str ack);
void global_cluster_answer_ack(struct global *g, struct str node, struct str incident,
                               struct str ack);

void global_cluster_metrics(const struct global *g, struct metrics *m);
