/* Replicates records to the other edges (docs/formats/sender-records.md). For each peer, an edge
 * sends its records in the order of their last change, one confirmed batch at a time. A full state
 * exchange is the same process, started from the first change. */
#pragma once

#include "common/base/now.h"

/* How long a response waits for a peer. After that, the peer is ignored until it answers again. */
#define SENDER_PEER_WAIT_MS (2 * MS_PER_S)

struct edge;
struct out;
struct received_part;
struct sender_sync;

struct sender_sync *sender_sync_new(void);
void sender_sync_free(struct sender_sync *sync);

/* The callbacks of the gossip part (see cluster/gossip_dispatch.h). */
int sender_sync_receive(struct edge *e, const struct received_part *in, struct out *out);
int64_t sender_sync_send(struct edge *e, struct now now, struct out *out);

enum sender_sync_state { SYNC_CONFIRMED, SYNC_PENDING, SYNC_TIMED_OUT };
/* Returns whether the present peers have all changes up to `change`. */
enum sender_sync_state sender_sync_state(const struct edge *e, uint64_t change, struct now now);

/* An edge that starts with open alerts must not forward them before it has asked its peers, because
 * they may have been resolved. sender_sync_startup_wait_ms returns when that wait ends, which is in
 * the past if the edge is not waiting. */
void sender_sync_begin_startup_wait(struct edge *e, struct now now);
int64_t sender_sync_startup_wait_ms(const struct edge *e);
