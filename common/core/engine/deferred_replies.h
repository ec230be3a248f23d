/* Holds HTTP replies that may only be sent once a database transaction is durable.
 *
 * STORE_OK releases, in order, all replies waiting for that transaction or an earlier one. If the
 * transaction fails, those replies are replaced by 503 with Retry-After, so success is never
 * reported for data that may not be on disk. */
#pragma once

#include "common/core/engine/engine.h"

/* The queue needs no limit because the number of concurrent requests is limited elsewhere. */
struct deferred;

struct deferred *deferred_new(void);
void deferred_free(struct deferred *d);
size_t deferred_count(const struct deferred *d);

/* Copies the reply and holds it until `txn` is durable. If txn is 0 or already durable, the reply
 * is sent immediately. */
void deferred_reply(struct deferred *d, struct out *out, uint64_t txn,
                    const struct engine_reply *reply);

/* Drops the reply for a client that has disconnected. */
void deferred_gone(struct deferred *d, uint64_t request_id);
void deferred_stored(struct deferred *d, struct out *out, uint64_t txn, enum store_result result);
/* Returns the newest transaction known to be durable. */
uint64_t deferred_stored_txn(const struct deferred *d);
