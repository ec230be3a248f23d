/* What global nodes say to each other over their cluster (docs/formats/gossip.md, "Among global
 * nodes"): mirrors as they are sealed, how far a node's own go, and questions about both. */
#pragma once

#include "common/base/arena.h"

#define CLUSTER_MESSAGE_MIRRORS_MAX 2000

struct buf;
struct err;
struct global;
struct mirror;
struct mirror_wire;

enum cluster_message_kind {
    CLUSTER_MESSAGE_HAVE =
        1, /* the node's registers changed in (since, upto]; it has given up to last */
    CLUSTER_MESSAGE_ASK,      /* what comes after (epoch, since) of the reader's registers? */
    CLUSTER_MESSAGE_ACK_ASK,  /* does this ack hold where the incident is paged? */
    CLUSTER_MESSAGE_ACK_HOLDS /* it does */
};

struct cluster_message {
    struct str node; /* who speaks, as in its certificate */
    struct str peer; /* its name in the cluster */
    uint64_t kind;   /* others than those above are of a later version */
    uint64_t epoch, since, upto, last;
    struct str incident, ack;
    struct str seal;
    const struct mirror_wire *mirrors;
    size_t mirrors_n;
};

/* What it says but for the mirrors, of which it only counts how many there are. -EINVAL for what is
 * not understood. Lends. */
MUST_CHECK int cluster_message_read(struct str data, struct cluster_message *ret, struct err *err);
/* Whether a global node has said that: one with the shared key. */
bool cluster_message_is_sealed(const struct global *g, const struct cluster_message *w);
/* Then the mirrors; the array lies in the arena. They have seals of their own. */
MUST_CHECK int cluster_message_read_mirrors(struct str data, struct arena *a,
                                            struct cluster_message *w, struct err *err);

/* All but the mirrors, which cluster_message_add_mirror adds behind it; the seal is made here. */
void cluster_message_add(const struct global *g, struct buf *b, const struct cluster_message *w);
void cluster_message_add_mirror(struct buf *b, const struct mirror *m);
