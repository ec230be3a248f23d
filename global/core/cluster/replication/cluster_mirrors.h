/* Replicates mirrors over the cluster. Each global node sends only its own mirrors, and requests
 * the versions that it has missed from the other nodes. */
#pragma once

#include "common/base/str.h"

struct cluster_message;
struct cluster_node;
struct global;
struct mirror_wire;
struct out;

/* Requests mirrors from a peer that has joined the cluster, because this node may have missed
 * changes while the two were disconnected. */
void cluster_mirrors_joined(struct global *g, struct str peer);
void cluster_mirrors_receive(struct global *g, struct cluster_node *n,
                             const struct cluster_message *w, struct out *out);
void cluster_mirrors_answer(struct global *g, struct cluster_node *n,
                            const struct cluster_message *w, struct out *out);
/* Sends the changes, announcements and requests that are due. Call it at the end of each step.
 * Returns the next wake-up time. */
int64_t cluster_mirrors_send(struct global *g);
/* Returns whether the origin is alive in the cluster, and has yet to deliver this version. */
bool cluster_mirrors_expect(const struct global *g, const struct mirror_wire *w);
