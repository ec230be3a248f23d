/* Receives the snapshots of the edges. A request here does not count as contact with the edge,
 * writes no row and raises no event, so it cannot affect paging.
 *
 * Records disappear when their edge removes them. Those of a lost edge or an earlier series stay
 * until a settled edge of the same group has sent a complete snapshot. */
#pragma once

#include "common/core/engine/engine.h"

#define SNAPSHOTS_MEMORY_MAX MIB(256)

struct global;
struct metrics;
struct snapshots;
struct stream;

struct snapshots *snapshots_new(void); /* Release it with free(). */
void snapshot_request(struct global *g, const struct engine_request *r, struct out *out);
/* If the edge does not share, forgets its snapshot and those of the silent edges of its group. */
void snapshots_on_heartbeat(struct global *g, struct stream *s);
/* Returns whether the edge is in contact, and has recently confirmed its snapshot. */
bool snapshot_is_fresh(const struct global *g, const struct stream *s);
/* Returns a number that changes whenever an edge changes the records, disconnects or reconnects. */
uint64_t snapshots_version(const struct global *g);
void snapshots_metrics(const struct global *g, struct metrics *m);
