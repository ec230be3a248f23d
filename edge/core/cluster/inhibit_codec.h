/* Encodes and decodes the messages in which edges share their inhibition sources (the gossip part
 * PART_SOURCES). docs/formats/gossip.md describes the format. */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/core/model/labels.h"

/* Maximum number of sources that one edge shares. All of them must fit into one message. */
#define SOURCES_MAX 10000
#define SOURCES_BYTES_MAX MIB(3) /* maximum encoded size of all sources of one edge */
#define SOURCE_BYTES_MAX KIB(8)  /* maximum encoded size of one source */

enum sources_kind {
    SOURCES_DIFF = 1, /* The sources added and removed since the previous message, possibly none. */
    SOURCES_FULL_SET = 2, /* all sources of the sender, in response to SOURCES_REQUEST */
    SOURCES_REQUEST = 3   /* a request for all sources of the recipient */
};

struct sources_message {
    struct str peer; /* name of the sender */
    struct str site; /* site of the sender; empty if it has none */
    uint64_t kind;   /* an enum sources_kind; later versions may send other values */
    uint64_t boot;   /* random ID of the sender's process */
    /* Increases by one with each SOURCES_DIFF. A SOURCES_FULL_SET repeats the last value. */
    uint64_t seq;
    uint64_t request_id; /* request ID that pairs a SOURCES_FULL_SET with its SOURCES_REQUEST */
    uint64_t count;      /* total number of the sender's sources after this message */
    uint64_t digest;     /* sum of source_digest over all of the sender's sources */
    /* Fingerprints of the removed sources, SOURCE_FP_BYTES each (see source_fp_at). */
    struct str ended;
    struct labels *begun; /* labels of the added sources; each has at least one label */
    size_t begun_n;
    /* The removed sources that still inhibit pages, SOURCE_LINGER_BYTES each. */
    struct str lingering;
};

#define SOURCE_FP_BYTES 8
#define SOURCE_LINGER_BYTES 12

struct source_linger {
    uint64_t fp;
    int64_t left_ms;
};

/* Parses a message. Returns -EINVAL if it is malformed, or exceeds SOURCES_MAX or SOURCE_BYTES_MAX.
 * *ret points into `bytes` and into the arena. */
MUST_CHECK int sources_message_read(struct str bytes, struct arena *a, struct sources_message *ret,
                                    struct err *err);
/* Encodes all fields except `begun`. Append each added source afterwards with
 * sources_message_add_begun. */
void sources_message_add(struct buf *b, const struct sources_message *m);
void sources_message_add_begun(struct buf *b, struct labels l);

uint64_t source_fp_at(struct str fps, size_t i);
void source_fp_add(struct buf *b, uint64_t fp);
struct source_linger source_linger_at(struct str list, size_t i);
void source_linger_add(struct buf *b, struct source_linger l);
uint64_t source_digest(uint64_t fp);
