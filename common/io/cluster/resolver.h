/* Names of the cluster's configured peers into addresses, off the loop: a thread of its own for
 * each look-up, so that a name server that hangs holds up nothing, not even the end of the
 * process. */
#pragma once

#include "common/core/gossip/gossip.h"

#define RESOLVER_ADDRESSES_MAX 1024
#define RESOLVER_RETRY_MS (2 * MS_PER_S)

struct loop;
struct resolver;

struct resolver_options {
    const char *const *names; /* host:port; copied */
    size_t names_n;
    /* For so long from the first look-up one that found nothing is repeated after
     * RESOLVER_RETRY_MS. */
    int64_t patience_ms;
    /* All addresses of all names, without doubles; none when nothing was found. On the loop. */
    void (*on_resolved)(const struct gossip_address *v, size_t n, void *arg);
    void *arg;
};

struct resolver *resolver_new(struct loop *loop, const struct resolver_options *options);
void resolver_free(struct resolver *r);    /* a look-up under way ends unheard */
void resolver_look_up(struct resolver *r); /* no-op while one is under way */

struct resolver_stats {
    uint64_t lookups;
    uint64_t failures; /* names that were not found */
};
struct resolver_stats resolver_stats(const struct resolver *r);
