/* Reads and writes the data that one side sends on a gossip TCP connection. This is a cluster label
 * (only from the side that dialed) followed by one plain or compressed message.
 *
 * There is no overall length prefix and neither side half-closes the connection, so the reader
 * parses incrementally to find the end of the message. Its buffers grow only with the bytes
 * received, never with the sizes that a peer declares. */
#pragma once

#include "common/base/arena.h"
#include "common/core/gossip/wire/messages.h"

#define CONN_NODES_MAX 4096
#define CONN_USER_STATE_MAX MIB(20)
#define CONN_USER_MESSAGE_MAX MIB(5)
#define CONN_COMPRESSED_MAX MIB(20)
#define CONN_EXPANDED_MAX MIB(40)
#define CONN_BYTES_MAX MIB(32) /* Limit on one message as received, before decompression. */
/* Limit on one MessagePack map, such as a header, node record or ping. */
#define CONN_PIECE_MAX KIB(4)

struct conn_reader {
    struct str label; /* Expected cluster label. Borrowed. */
    enum {
        CONN_AT_LABEL,
        CONN_AT_TYPE,
        CONN_AT_HEAD,
        CONN_AT_RECORDS,
        CONN_AT_REST,
        CONN_COMPLETE
    } stage;
    struct buf in, expanded;
    bool is_expanded; /* True if the offsets below refer to `expanded` instead of `in`. */
    size_t begin, at; /* Offsets of the message's type byte and of the next byte to parse. */
    /* Node records still to read, and payload bytes that follow the last map. */
    size_t records, rest;
    /* True once a valid type byte was read. The accepting side replies to earlier errors with
     * WIRE_ERR. */
    bool head_read;
    bool foreign; /* True if the message was rejected because its cluster label differs. */
};

/* Initializes a reader. If the data comes from the side that dialed, it must start with `label` (or
 * have no label if `label` is empty). Replies never have a label. */
void conn_reader_init(struct conn_reader *r, bool from_dialer, struct str label);
void conn_reader_clear(struct conn_reader *r);

/* Feeds received bytes to the reader. Returns 1 if the message is complete, in which case further
 * bytes are ignored, or 0 if more data is needed. On error, returns -EINVAL and sets *why to a
 * static string. */
MUST_CHECK int conn_reader_add(struct conn_reader *r, struct str bytes, const char **why);

struct conn_message {
    enum wire_type type;         /* WIRE_PUSH_PULL, WIRE_USER, WIRE_PING, WIRE_ACK or WIRE_ERR. */
    struct wire_message small;   /* Set for WIRE_PING, WIRE_ACK and WIRE_ERR. */
    struct wire_push_pull head;  /* Set for WIRE_PUSH_PULL. */
    struct wire_record *records; /* Array of head.nodes records, allocated in the arena. */
    struct str user; /* The message for WIRE_USER, or the application state for WIRE_PUSH_PULL. */
};

/* Decodes the message once it is complete. Strings in *ret point into the reader's buffers. */
MUST_CHECK int conn_reader_message(const struct conn_reader *r, struct arena *a,
                                   struct conn_message *ret, const char **why);

/* Appends the cluster label, or nothing if it is empty. */
void conn_add_label(struct buf *b, struct str label);
/* Appends a push/pull header and its node records. The caller must then append head->user_state
 * bytes of state. */
void conn_add_push_pull(struct buf *b, const struct wire_push_pull *head,
                        const struct wire_record *records);
void conn_add_user(struct buf *b, struct str message);
