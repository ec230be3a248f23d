/* Encodes and decodes memberlist messages as Alertmanager uses them. A message is a type byte
 * followed by a MessagePack map, or by arbitrary bytes for a user message. docs/formats/gossip.md
 * specifies the format. packet.h handles the framing for UDP, and conn_message.h for TCP.
 *
 * Strings in a decoded message point into the input. A string with a NULL pointer was nil or absent
 * on the wire, and is encoded differently from an empty string. Decoding checks field types and
 * sizes, but not the meaning of the message. */
#pragma once

#include "common/base/buf.h"
#include "common/core/gossip/wire/msgpack.h"

enum wire_type {
    WIRE_PING = 0,
    WIRE_INDIRECT_PING = 1,
    WIRE_ACK = 2,
    WIRE_SUSPECT = 3,
    WIRE_ALIVE = 4,
    WIRE_DEAD = 5,
    WIRE_PUSH_PULL = 6,
    WIRE_COMPOUND = 7,
    WIRE_USER = 8,
    WIRE_COMPRESS = 9,
    WIRE_ENCRYPT = 10,
    WIRE_NACK = 11,
    WIRE_CRC = 12,
    WIRE_ERR = 13,
    WIRE_LABEL = 244
};

/* Number of version bytes. They hold the minimum, maximum and current protocol version, followed by
 * the same three values for the delegate protocol. */
#define WIRE_VERSIONS 6
#define WIRE_NAME_MAX 255
#define WIRE_META_MAX 512
#define WIRE_LABEL_MAX 255
#define WIRE_PAIRS_MAX 32 /* Maximum number of entries in one map. */
#define WIRE_KEY_MAX 64   /* Maximum length of a map key in bytes. */

struct wire_ping {
    uint32_t seq;
    uint16_t source_port;      /* 0 if absent. */
    struct str node;           /* Name of the intended recipient. If empty, any node may answer. */
    struct str source_address; /* 4 or 16 bytes, or empty if absent. */
    struct str source_node;
};

struct wire_indirect_ping {
    uint32_t seq; /* The requester's sequence number. */
    uint16_t port, source_port;
    bool nack; /* True if the requester wants a nack when the target does not answer. */
    struct str node, target;
    struct str source_address, source_node;
};

struct wire_ack {
    uint32_t seq;
    struct str payload;
};

struct wire_nack {
    uint32_t seq;
};

/* A suspect or dead message. A dead message in which `from` equals `node` means that the node has
 * left. */
struct wire_accusation {
    uint32_t incarnation;
    struct str node, from;
};

struct wire_alive {
    uint32_t incarnation;
    uint16_t port;
    struct str node, address, meta, versions;
};

struct wire_record { /* One node's entry in a push/pull message. */
    uint32_t incarnation;
    uint16_t port;
    uint8_t state; /* 0 is alive, 1 is suspect, 2 is dead and 3 is left. */
    struct str name, address, meta, versions;
};

/* Header of a push/pull message. It is followed by `nodes` records and then `user_state` bytes of
 * application state. */
struct wire_push_pull {
    bool join;
    uint32_t nodes, user_state;
};

struct wire_user_head { /* Header of a user message on TCP. It is followed by `size` bytes. */
    uint32_t size;
};

struct wire_compress {
    uint8_t algorithm; /* Only 0 (LZW) is supported. */
    struct str bytes;
};

struct wire_err {
    struct str text;
};

struct wire_message {
    enum wire_type type;
    union {
        struct wire_ping ping;
        struct wire_indirect_ping indirect;
        struct wire_ack ack;
        struct wire_nack nack;
        struct wire_accusation accusation; /* Used for WIRE_SUSPECT and WIRE_DEAD. */
        struct wire_alive alive;
        struct wire_compress compress;
        struct wire_err err;
        struct str user; /* For WIRE_USER, all bytes after the type byte. */
    };
};

/* Decodes one message, starting at its type byte. As in memberlist, any bytes after the map are
 * ignored. Push/pull, compound, CRC, label and encrypted messages are not supported here. On error,
 * returns -EINVAL and sets *why to a static string. */
MUST_CHECK int wire_read(struct str bytes, struct wire_message *ret, const char **why);
void wire_add(struct buf *b, const struct wire_message *m);

/* These functions read and write the bare maps, without a type byte, that are used on TCP
 * connections. The readers advance `m` and record errors in it. */
void wire_read_push_pull(struct msgpack *m, struct wire_push_pull *ret);
void wire_read_record(struct msgpack *m, struct wire_record *ret);
void wire_read_user_head(struct msgpack *m, struct wire_user_head *ret);
void wire_read_compress(struct msgpack *m, struct wire_compress *ret);
void wire_add_push_pull(struct buf *b, const struct wire_push_pull *p);
void wire_add_record(struct buf *b, const struct wire_record *r);
void wire_add_user_head(struct buf *b, const struct wire_user_head *h);
