/* Sends an application message to one peer without opening a connection. */
#pragma once

#include "common/core/gossip/gossip.h"

/* Immediately sends the message in one packet, which may be lost. Returns false if the peer is not
 * present, or if the message exceeds GOSSIP_SINGLE_PACKET_MAX. */
bool gossip_send_packet(struct gossip *g, struct str peer, struct str bytes,
                        struct gossip_output *out);
