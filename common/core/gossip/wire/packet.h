/* Encodes and decodes gossip datagrams. The optional envelopes (label, CRC, compression and
 * compound) must be nested in that order, each at most once, around the messages. memberlist would
 * accept repeated envelopes but never sends them. They are rejected here so that a datagram is
 * never decompressed twice. */
#pragma once

#include "common/base/arena.h"
#include "common/core/gossip/wire/messages.h"

#define PACKET_BYTES_MAX 65535 /* Limit both before and after decompression. */
#define PACKET_PARTS_MAX 255

struct packet {
    /* The messages, each starting with its type byte. They point into the datagram or the arena. */
    struct str v[PACKET_PARTS_MAX];
    size_t n;
    bool checked;  /* True if the datagram had a CRC. */
    bool expanded; /* True if the datagram was compressed. */
    bool compound;
    bool truncated; /* True if a compound message was truncated. v holds the complete parts. */
    /* True if the datagram was rejected because its cluster label differs. */
    bool foreign;
};

/* Splits a datagram into its messages. `label` is this cluster's label and may be empty. On error,
 * returns -EINVAL and sets *why to a static string. */
MUST_CHECK int packet_read(struct str datagram, struct str label, struct arena *a,
                           struct packet *ret, const char **why);

/* Appends a datagram with the label, an optional CRC and the messages. Several messages are wrapped
 * in a compound message. */
void packet_add(struct buf *b, struct str label, bool with_crc, const struct str *messages,
                size_t n);
