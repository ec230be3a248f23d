/* Replicates mirrors over the cluster. Each global node sends only its own mirrors, and asks the
 * other nodes for the versions that it has missed. */
#pragma once

#include "common/base/str.h"

struct cluster_message;
struct cluster_node;
struct global;
struct out;

/* Whoever has joined may have sent things meanwhile, or we are the one who was away. */
void cluster_mirrors_joined(struct global *g, struct str peer);
void cluster_mirrors_take(struct global *g, struct cluster_node *n, const struct cluster_message *w,
                          struct out *out);
void cluster_mirrors_answer(struct global *g, struct cluster_node *n,
                            const struct cluster_message *w, struct out *out);
int64_t cluster_mirrors_send(struct global *g); /* at the end of a step; when to come again */
