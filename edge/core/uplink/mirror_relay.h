/* Relays mirrors between global nodes: polls each node for new mirrors, and sends it a journal of
 * the mirrors and standby records that it lacks. */
#pragma once

#include "common/core/engine/engine.h"

struct channel;
struct out;
struct uplink;
struct uplink_node;

int64_t relay_run(struct uplink *u, struct uplink_node *n, struct now now, struct out *out);
void relay_poll_answered(struct uplink *u, struct uplink_node *n, const struct channel *sent,
                         const struct engine_delivery *d, struct now now, struct out *out);
void relay_journal_delivered(struct uplink *u, struct uplink_node *n,
                             const struct engine_delivery *d, struct now now, struct out *out);
void relay_stored(struct uplink_node *n, uint64_t txn, enum store_result result, struct now now);
/* Checks after a heartbeat whether the node's boot ID has changed, which means that it has
 * restarted. */
void relay_note_boot(struct uplink *u, struct uplink_node *n);
