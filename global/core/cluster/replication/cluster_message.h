/* Encodes and decodes the messages that global nodes exchange over their cluster. A message carries
 * signed mirrors and the sender's latest version, requests missing mirrors, asks about or
 * confirms an ack, or belongs to a status check or the relay. See "Among global nodes" in
 * docs/formats/gossip.md. */
#pragma once

#include "common/base/arena.h"

#define CLUSTER_MESSAGE_MIRRORS_MAX 2000

struct buf;
struct err;
struct global;
struct mirror;
struct mirror_wire;

enum cluster_message_kind {
    /* Carries the sender's mirrors with versions in (since, upto]. `last` is the sender's latest
     * committed version. */
    CLUSTER_MESSAGE_HAVE = 1,
    CLUSTER_MESSAGE_ASK, /* Requests the recipient's mirrors that are newer than (epoch, since). */
    /* Asks whether an ack has taken effect on the node that pages for the incident. */
    CLUSTER_MESSAGE_ACK_ASK,
    CLUSTER_MESSAGE_ACK_CONFIRM, /* Confirms that an ack has taken effect on the paging node. */
    CLUSTER_MESSAGE_STATUS_ASK,  /* Asks for a report for the status check numbered `since`. */
    CLUSTER_MESSAGE_STATUS,      /* Carries that report in `incident`. */
    /* These carry an encrypted request or response of the relay in `incident`. */
    CLUSTER_MESSAGE_RELAY_ASK,
    CLUSTER_MESSAGE_RELAY,
    /* The test page whose ID is `since` was sent, or was confirmed if `upto` is 1. */
    CLUSTER_MESSAGE_TEST_PAGE,
    CLUSTER_MESSAGE_EDITS /* Carries an encrypted message of oncall/edit_store/edit_sync.h in
                             `incident`. */
};

struct cluster_message {
    struct str node; /* The sender's name in its certificate. */
    struct str peer; /* The sender's name in the gossip cluster. */
    uint64_t kind; /* A cluster_message_kind. Unknown values come from a later version of tocsin. */
    uint64_t epoch, since, upto, last;
    struct str incident, ack;
    struct str mac;
    const struct mirror_wire *mirrors;
    size_t mirrors_n;
};

/* Parses all fields of a message except its mirrors, which are only counted. The strings are
 * borrowed from `data`. Returns -EINVAL if the message is malformed. */
MUST_CHECK int cluster_message_read(struct str data, struct cluster_message *ret, struct err *err);
/* Returns whether the message has a valid MAC, which proves that its sender has the global nodes'
 * shared key. */
bool cluster_message_authentic(const struct global *g, const struct cluster_message *w);
/* Parses the mirrors of a message that cluster_message_read has already parsed into `w`. The array
 * is allocated in the arena. Each mirror has its own MAC, which this function does not verify. */
MUST_CHECK int cluster_message_read_mirrors(struct str data, struct arena *a,
                                            struct cluster_message *w, struct err *err);

/* Signs the message and appends it to `b`, without its mirrors. Call cluster_message_add_mirror
 * afterwards to append each mirror. */
void cluster_message_add(const struct global *g, struct buf *b, const struct cluster_message *w);
void cluster_message_add_mirror(struct buf *b, const struct mirror *m);
