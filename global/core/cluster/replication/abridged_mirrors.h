/* Abridges the mirrors of incidents that span many sites. Parts of such a mirror grow with the
 * number of sites, so sending it to every edge would cost traffic quadratic in that number.
 *
 * An abridged mirror has the name and version of the full one, and its own MAC. It contains
 * everything that standby and a failover need. The full mirror goes over the cluster and to a few
 * edges, and replaces the abridged one at a node that receives both. */
#pragma once

#include "common/base/base.h"
#include "common/base/str.h"

#define FULL_MIRROR_COPIES 8 /* Number of edges that receive each version in full. */
/* The second member of an abridged body that is for one site (federation/partial_mirrors.h). */
#define PARTIAL_MEMBER "\"partial\":true"

struct arena;
struct buf;
struct global;
struct mirror;
struct mirror_wire;

bool mirror_is_abridged(struct str body);
bool mirror_is_partial(struct str body);
/* Appends the abridged form of `body`, which must be a JSON object. */
void mirror_abridge(struct str body, struct buf *b);
/* Returns whether `abridged` is the abridged form of `body`. */
bool mirror_abridges(struct str abridged, struct str body);

/* Returns whether all other nodes support abridged mirrors, and none of them depends on the edges
 * for the full ones. */
bool mirrors_may_be_abridged(const struct global *g);
/* Returns the form of this node's mirror that the next edge receives. The result points into `m`
 * or the arena. */
struct mirror_wire mirror_for_next_edge(const struct global *g, struct mirror *m, bool may_abridge,
                                        struct arena *a);
