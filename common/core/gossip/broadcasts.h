/* Queue of messages to broadcast by gossip. Each message is transmitted a limited number of times.
 * Messages with the fewest transmissions go first, with ties going to the largest size class and
 * then the newest. A named message replaces any queued message with the same name.
 *
 * Messages are kept in lists by transmission count and size class, so the cost of filling a packet
 * does not depend on the queue length. The queue has a size limit and does no I/O. */
#pragma once

#include "common/base/arena.h"

struct broadcasts;

#define BROADCAST_BYTES_MAX 1400
#define BROADCAST_TIERS_MAX 64

/* Creates a queue for up to `max` messages. On overflow, the most transmitted one is dropped. */
struct broadcasts *broadcasts_new(size_t max);
void broadcasts_free(struct broadcasts *b);

/* Queues a copy of a message of at most BROADCAST_BYTES_MAX bytes. A message with an empty name
 * does not replace any other. */
void broadcasts_put(struct broadcasts *b, struct str name, struct str bytes);
bool broadcasts_has(const struct broadcasts *b, struct str name);
void broadcasts_drop(struct broadcasts *b, struct str name); /* Removes an outdated message. */
size_t broadcasts_count(const struct broadcasts *b);
/* Returns whether any queued message has not been transmitted yet. */
bool broadcasts_unsent(const struct broadcasts *b);
/* Returns the number of messages dropped because the queue was full. */
uint64_t broadcasts_dropped(const struct broadcasts *b);

/* Selects messages that fit in *budget bytes, counting `overhead` extra bytes for each, and stores
 * arena copies in `ret`, up to its capacity. Adds `times` to each message's transmission count and
 * removes messages that reach `limit`. Returns the number selected and leaves the remaining space
 * in *budget. */
size_t broadcasts_fill(struct broadcasts *b, size_t *budget, size_t overhead, size_t times,
                       size_t limit, struct arena *a, struct str *ret, size_t capacity);
