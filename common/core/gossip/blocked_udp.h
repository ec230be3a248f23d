/* Finds the peers that answer probes only over TCP. They stay in the cluster, but miss the messages
 * that are sent in packets. */
#pragma once

#include "common/core/gossip/gossip.h"

/* Returns the next such peer, or NULL. *at must be 0 for the first call. */
const struct gossip_peer *gossip_next_without_udp(const struct gossip *g, size_t *at);
