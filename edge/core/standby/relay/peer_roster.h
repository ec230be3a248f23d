/* Shares the roster within an edge group. Each edge announces its version, and an edge with a
 * higher version responds with its roster. Gossip may be unencrypted, so these messages are
 * encrypted with the site key. docs/formats/gossip.md describes them. */
#pragma once

#include "common/base/now.h"

struct edge;
struct out;
struct peer_roster;
struct received_part;

struct peer_roster *peer_roster_new(void);
int64_t peer_roster_send(struct edge *e, struct now now, struct out *out);
int peer_roster_receive(struct edge *e, const struct received_part *in, struct out *out);
