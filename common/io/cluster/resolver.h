/* Resolves the host names of the configured cluster peers without blocking the event loop. Each
 * lookup runs on a detached thread, so a hanging name server delays nothing, not even process
 * exit. */
#pragma once

#include "common/core/gossip/gossip.h"

#define RESOLVER_ADDRESSES_MAX 1024
#define RESOLVER_RETRY_MS (2 * MS_PER_S)

struct loop;
struct resolver;

struct resolver_options {
    const char *const *names; /* Peers as host:port. The strings are copied. */
    size_t names_n;
    /* For this long after the first lookup, a lookup that finds no address is retried after
     * RESOLVER_RETRY_MS. */
    int64_t retry_period_ms;
    /* Called on the event loop with the deduplicated addresses of all names. `n` is 0 if no address
     * was found. */
    void (*on_resolved)(const struct gossip_address *v, size_t n, void *arg);
    void *arg;
};

struct resolver *resolver_new(struct loop *loop, const struct resolver_options *options);
/* Frees the resolver. The result of a running lookup is discarded. */
void resolver_free(struct resolver *r);
void resolver_look_up(struct resolver *r); /* Starts a lookup, unless one is already running. */

struct resolver_stats {
    uint64_t lookups;
    uint64_t failures; /* Number of times that a name failed to resolve. */
};
struct resolver_stats resolver_stats(const struct resolver *r);
