/* M7: an edge that cannot reach a global node gets that node's mirrors from the other edges of its
 * group. It therefore knows of acknowledgements if it later has to page on standby.
 *
 * The edge repeatedly asks its peers for the mirrors after the newest version that it has, so no
 * edge keeps any state about a peer. Messages are signed with the site key. docs/formats/gossip.md
 * describes them. */
#pragma once

#include "common/base/now.h"

#define PEER_MIRRORS_ASK_MS MS_PER_S
/* These two limits bound the traffic, even if someone replays a request. A response ends with the
 * mirror that exceeds the size. */
#define PEER_MIRRORS_RESPONSE_BYTES KIB(512)
#define PEER_MIRRORS_RESPONSES_PER_S 8

struct edge;
struct metrics;
struct out;
struct peer_mirrors;
struct received_part;

struct peer_mirrors *peer_mirrors_new(void);
void peer_mirrors_free(struct peer_mirrors *p);
int64_t peer_mirrors_send(struct edge *e, struct now now, struct out *out);
int peer_mirrors_receive(struct edge *e, const struct received_part *in, struct out *out);
void peer_mirrors_metrics(const struct edge *e, struct metrics *m);
