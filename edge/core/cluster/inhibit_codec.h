/* What edges tell each other of the sources of inhibition that they know: the data of a part
 * PART_SOURCES. docs/formats/gossip.md has the bytes. */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/core/model/labels.h"

/* Of one edge. All of them fit into one message. */
#define SOURCES_MAX 10000
#define SOURCES_BYTES_MAX MIB(3) /* as they are written */
#define SOURCE_BYTES_MAX KIB(8)  /* one, likewise */

enum sources_kind {
    SOURCES_DIFF = 1,  /* what has begun and ended, perhaps nothing; after it they are as stated */
    SOURCES_WHOLE = 2, /* all of them, as the answer to a question */
    SOURCES_ASK = 3    /* a question for all of them */
};

struct sources_message {
    struct str peer;      /* who speaks */
    uint64_t kind;        /* others than those above are a later version's */
    uint64_t boot;        /* a number of the speaker's process */
    uint64_t seq;         /* rises by one; of a whole: that of the last message */
    uint64_t question;    /* of ASK and WHOLE */
    uint64_t count;       /* sources of the speaker, what is stated here included */
    uint64_t digest;      /* of them: the sum of source_digest */
    struct str ended;     /* fingerprints of SOURCE_FP_BYTES each, see source_fp_at */
    struct labels *begun; /* each at least one label */
    size_t begun_n;
};

#define SOURCE_FP_BYTES 8

/* -EINVAL; ret lends from bytes and the arena. Nothing of it is more than the bounds above. */
MUST_CHECK int sources_message_read(struct str bytes, struct arena *a, struct sources_message *ret,
                                    struct err *err);
/* Everything but what has begun; that is to be added one by one. */
void sources_message_add(struct buf *b, const struct sources_message *m);
void sources_message_add_begun(struct buf *b, struct labels l);

uint64_t source_fp_at(struct str fps, size_t i);
void source_fp_add(struct buf *b, uint64_t fp);
uint64_t source_digest(uint64_t fp);
