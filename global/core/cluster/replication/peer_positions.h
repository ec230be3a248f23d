/* Stores how far this node has received each other node's mirrors over the cluster, so that it does
 * not request all of them again after a restart. A position is never written before the mirrors
 * that it covers. */
#pragma once

#include "common/core/model/cert_identity.h"

#define PEER_POSITION_ROW_PREFIX "peer/"
/* A position is stored whenever it has advanced by this many versions. */
#define PEER_POSITION_INTERVAL 100

struct global;
struct json_view;
struct out;

struct peer_position {
    char node[IDENTITY_NAME_MAX + 1];
    uint64_t epoch, upto;
};

bool peer_position_restore(struct global *g, struct str key, const struct json_view *row);
/* Deletes the restored positions if the database may have lost mirrors. */
void peer_positions_start(struct global *g, struct out *out);
/* Returns the stored position, whose epoch and version are 0 if there is none. */
struct peer_position peer_position_of(const struct global *g, struct str node);
void peer_position_advance(struct global *g, struct str node, uint64_t epoch, uint64_t upto,
                           struct out *out);
