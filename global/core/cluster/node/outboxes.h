/* Manages the outboxes of a global node, one for each entry of the table in message_kinds.c.
 *
 * This module owns the outboxes and runs them in the order of the table, so a new kind of message
 * needs no changes here or in global.c. In the callbacks of a kind, `engine` is the struct global,
 * and a message's `config` is a struct global_config. */
#pragma once

#include "common/core/notify/outbox.h"

struct global;
struct outboxes;

/* Creates one outbox per kind. `kinds` is borrowed and terminated by NULL. `seed` determines the
 * retry jitter. */
struct outboxes *outboxes_new(struct global *g, const struct outbox_kind *const *kinds,
                              uint64_t seed);
void outboxes_free(struct global *g);
/* Replaces all requests with empty ones, which any response accepts. */
void outboxes_set_dry_run(struct global *g);

/* Returns the outbox for a kind, which must be in the table. */
__attribute__((pure, returns_nonnull)) struct outbox *outbox_of(const struct global *g,
                                                                const struct outbox_kind *kind);

/* Returns the integrations whose last message, of any kind, has failed. */
struct outages *outboxes_outages(const struct global *g);

/* Sends the messages that are due in all outboxes. */
void outboxes_run(struct global *g, struct out *out);
/* Returns when outboxes_run must be called next, on the monotonic clock. */
int64_t outboxes_next_ms(const struct global *g);
/* Passes the result of a request to the outbox that sent it. Other results are ignored. */
void outboxes_delivered(struct global *g, const struct engine_delivery *d, struct out *out);
void outboxes_metrics(const struct global *g, struct metrics *m);
