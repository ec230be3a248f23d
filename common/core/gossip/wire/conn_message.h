/* One side of a TCP conversation: a label (from the dialler only), then one message, plain or
 * compressed. Nothing says how long it is but the message itself, and nobody half-closes, so it is
 * read as it comes in, and is over when it is complete. Room grows with what has arrived, never
 * with what was announced. */
#pragma once

#include "common/base/arena.h"
#include "common/core/gossip/wire/messages.h"

#define CONN_NODES_MAX 4096
#define CONN_USER_STATE_MAX MIB(20)
#define CONN_USER_MESSAGE_MAX MIB(5)
#define CONN_COMPRESSED_MAX MIB(20)
#define CONN_EXPANDED_MAX MIB(40)
#define CONN_BYTES_MAX MIB(32) /* of one message as it arrives */
#define CONN_PIECE_MAX KIB(4)  /* of one map within it: a head, a record, a ping */

struct conn_reader {
    struct str label; /* lent */
    enum {
        CONN_AT_LABEL,
        CONN_AT_TYPE,
        CONN_AT_HEAD,
        CONN_AT_RECORDS,
        CONN_AT_REST,
        CONN_COMPLETE
    } stage;
    struct buf in, expanded;
    bool is_expanded;     /* positions below are in `expanded` */
    size_t begin, at;     /* of the message's type byte; of what is to be read next */
    size_t records, rest; /* still to come; bytes behind the last map */
    bool head_read;       /* a fault before that is answered with an error, by those who answer */
    bool foreign;         /* refused for its label only */
};

/* from_dialler: label, possibly empty, is what must stand in front; answers carry none. */
void conn_reader_init(struct conn_reader *r, bool from_dialler, struct str label);
void conn_reader_clear(struct conn_reader *r);

/* 1: the message is complete (more bytes are ignored); 0: not yet; -EINVAL with *why, a constant.
 */
MUST_CHECK int conn_reader_add(struct conn_reader *r, struct str bytes, const char **why);

struct conn_message {
    enum wire_type type;         /* PUSH_PULL, USER, PING, ACK or ERR */
    struct wire_message small;   /* PING, ACK, ERR */
    struct wire_push_pull head;  /* PUSH_PULL */
    struct wire_record *records; /* head.nodes of them, in the arena */
    struct str user;             /* USER: the message; PUSH_PULL: the state */
};

/* Of a complete one; texts point into the reader. */
MUST_CHECK int conn_reader_message(const struct conn_reader *r, struct arena *a,
                                   struct conn_message *ret, const char **why);

void conn_add_label(struct buf *b, struct str label); /* nothing when it is empty */
/* Head and records; head->user_state bytes are to follow. */
void conn_add_push_pull(struct buf *b, const struct wire_push_pull *head,
                        const struct wire_record *records);
void conn_add_user(struct buf *b, struct str message);
